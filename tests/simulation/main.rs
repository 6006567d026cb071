//! Tests of host, timers and outbox together, on simulated time and a store in memory.

mod connections;
mod letters;
mod simulation;
