//! Tests of the actors around entities, on a store in memory.

mod golden_journal;
mod host;
