//! Tests of the actors around entities, on a store in memory.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod golden_journal;
mod host;
