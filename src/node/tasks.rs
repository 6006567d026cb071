//! The work that a node does in the background. A [`TaskSet`] owns every task.

pub(crate) mod archiver;
pub(crate) mod balance;
pub(crate) mod clocks;
pub(crate) mod deployment;
pub(crate) mod findings;
pub(crate) mod indexer;
pub(crate) mod links;
pub(crate) mod maintenance;
pub(crate) mod memory;
pub(crate) mod monitor;
pub(crate) mod notices;
pub(crate) mod overrides;
pub(crate) mod polls;
pub(crate) mod reconcile;
pub(crate) mod results;
pub(crate) mod rollbacks;
mod set;
pub(crate) mod sync;
pub(crate) mod upkeep;
pub(crate) mod witness;

pub(crate) use set::TaskSet;
