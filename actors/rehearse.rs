//! Runs a process without a node: on test cases, or on the journal of an entity.

pub mod cases;
pub mod whatif;
