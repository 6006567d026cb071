//! Tests of host, timers and outbox together, on simulated time and a store in memory.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod connections;
mod letters;
mod simulation;
