//! Counts of processes, and remaining error budgets.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// All processes and objectives, summed over all nodes.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Board {
    /// The time of the oldest count among the nodes; none if nothing has been counted yet.
    pub as_of: Option<String>,
    /// Nodes that did not answer; their entities are missing from the counts.
    pub silent: Vec<String>,
    /// The processes, by name.
    pub processes: Vec<ProcessInfo>,
    /// The objectives, by name.
    pub slos: Vec<SloInfo>,
}

/// The instances of one process. Ended ones are counted for 30 days.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessInfo {
    /// Its name.
    pub process: String,
    /// Its display name.
    pub title: String,
    /// The team responsible for it.
    pub owner: String,
    /// The team's contact for urgent cases.
    pub escalate: String,
    /// Running instances.
    pub open: u64,
    /// Running instances that have missed a milestone.
    pub late: u64,
    /// Instances that were completed.
    pub completed: u64,
    /// Completed instances that missed no milestone.
    pub in_time: u64,
    /// Instances that were cancelled.
    pub cancelled: u64,
    /// Instances that failed.
    pub failed: u64,
    /// The states of running instances, the one with the longest wait first.
    pub states: Vec<StateCountInfo>,
}

/// The instances in one state.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct StateCountInfo {
    /// The state.
    pub state: String,
    /// Number of instances.
    pub open: u64,
    /// Number of them that are late.
    pub late: u64,
    /// The instance that has been in the state longest, `kind/key`. Empty if it rests in the archive; `since` is then the start of the day.
    pub oldest: String,
    /// The time at which it entered the state.
    pub since: String,
    /// The time for which it has been there, in seconds.
    pub seconds: u64,
}

/// A service level objective.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SloInfo {
    /// Its name.
    pub name: String,
    /// Its display name.
    pub title: String,
    /// The process.
    pub process: String,
    /// The milestone that good instances reach in time.
    pub milestone: String,
    /// The time limit of the milestone, in seconds; none if the process no longer has it.
    pub within_seconds: Option<u64>,
    /// The share of instances that should be good.
    pub target: f64,
    /// The length of the window in seconds. Instances that began within it are counted.
    pub window_seconds: u64,
    /// Instances that reached the milestone in time.
    pub good: u64,
    /// Instances that did not.
    pub bad: u64,
    /// Instances that still can.
    pub open: u64,
    /// The share of good instances among good and bad ones; none if there are none.
    pub ratio: Option<f64>,
    /// The share of the error budget that is left; below 0 if it is overspent.
    pub budget_remaining: f64,
    /// The team responsible for it.
    pub owner: String,
    /// The team's contact for urgent cases.
    pub escalate: String,
}
