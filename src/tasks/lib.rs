//! The work that a node does in the background. A [`TaskSet`] owns every task.
#![expect(
    missing_docs,
    reason = "many fields and constructors are public only so that `node` can connect them"
)]

pub mod api_ends;
pub mod archiver;
pub mod balance;
pub mod calls;
pub mod clocks;
pub mod deadlines;
pub mod deployment;
mod error;
pub mod findings;
pub mod indexer;
pub mod intake;
pub mod links;
pub mod maintenance;
pub mod memory;
pub mod monitor;
pub mod notices;
pub mod overrides;
pub mod polls;
pub mod queues;
pub mod reconcile;
pub mod refusal;
pub mod results;
pub mod rollbacks;
pub mod senders;
mod set;
pub mod shapes;
pub mod spools;
pub mod stalls;
pub mod sync;
pub mod system_notes;
pub mod tie_out;
pub mod upkeep;
pub mod witness;

pub use error::Error;
pub use set::TaskSet;
