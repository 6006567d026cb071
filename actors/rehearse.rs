//! Runs a process without a node: on test cases, or on the journal of an entity.

pub mod cases;
#[doc(hidden)]
pub mod eval;
#[doc(hidden)]
pub mod newest;
pub mod whatif;
