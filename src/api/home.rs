//! The figures of the home page. None of them reads records, so their cost does not grow with the store.

use std::collections::BTreeMap;
use std::fmt::Debug;

use async_trait::async_trait;

use super::{ClusterLoad, DayRange, EntitySummary, Refusal, TieOutStatus};

/// The outcomes of one process, and the others that have some.
#[derive(Debug, Clone, Default)]
pub struct Outcomes {
    /// The time at which the counters were read; none while that is still under way.
    pub as_of: Option<String>,
    /// The processes that can be chosen, the most important first.
    pub choices: Vec<FlowChoice>,
    /// The chosen process; none if the caller sees none.
    pub chosen: Option<ProcessOutcomes>,
}

/// A process whose records have a way to go.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FlowChoice {
    /// Its name.
    pub process: String,
    /// Its display name.
    pub title: String,
}

/// The words for those milestones of a process whose names would mislead, by name.
#[derive(Debug, Clone, Default)]
pub struct MilestoneWords(pub BTreeMap<String, String>);

impl MilestoneWords {
    /// Returns the words for a milestone, or for the successful end.
    pub fn name(&self, milestone: &str) -> String {
        let plain =
            || if milestone.is_empty() { "completed".to_owned() } else { milestone.replace('_', " ") };
        self.0.get(milestone).cloned().unwrap_or_else(plain)
    }
}

/// How the records of a process have fared. A milestone without a name is the successful end.
#[derive(Debug, Clone, Default)]
pub struct ProcessOutcomes {
    /// The name of the process.
    pub process: String,
    /// The words for its milestones.
    pub words: MilestoneWords,
    /// The records that began today.
    pub begun_today: u64,
    /// The milestones in order, up to the goal.
    pub flow: Vec<FlowMilestone>,
    /// The milestone at which a record is done.
    pub goal: String,
    /// The milestone to which times are measured.
    pub timed: String,
    /// The days of the period, which ends today.
    pub days: Vec<DailyOutcome>,
    /// The totals of the period.
    pub now: OutcomeTotals,
    /// The totals of as many days before.
    pub before: OutcomeTotals,
    /// The causes of the period's stops, the most frequent first.
    pub causes: Vec<StopCause>,
    /// The times to [`Self::timed`] in the period, the shortest first.
    pub bands: Vec<TimeBand>,
}

/// The records that have reached a milestone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FlowMilestone {
    /// Its name.
    pub name: String,
    /// Those that began today.
    pub today: u64,
    /// Those that reached it in the period.
    pub reached: u64,
    /// Number of these that needed no person until then.
    pub untouched: u64,
}

/// The records that were done on a day.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DailyOutcome {
    /// The day in UTC, e.g. `2026-12-23`.
    pub day: String,
    /// Their number.
    pub done: u64,
    /// Number of them that needed no person.
    pub untouched: u64,
}

/// The totals of a period.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OutcomeTotals {
    /// Records that began.
    pub begun: u64,
    /// Records that were done.
    pub done: u64,
    /// Number of them that needed no person.
    pub untouched: u64,
    /// How often a record stopped. A missed deadline is no stop.
    pub stops: u64,
    /// The time that half of the records did not exceed.
    pub median_ms: Option<u64>,
    /// The time that nine of ten did not exceed.
    pub slow_ms: Option<u64>,
}

/// A cause for which records have stopped.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StopCause {
    /// The cause as it is counted, e.g. `hold too_heavy`.
    pub key: String,
    /// Its name for people.
    pub title: String,
    /// Number of stops.
    pub count: u64,
}

/// The records that took at least one time, and less than another.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TimeBand {
    /// The lower bound.
    pub from_seconds: u64,
    /// The upper bound; none for the last band.
    pub to_seconds: Option<u64>,
    /// Their number.
    pub count: u64,
}

/// A figure whose records can be listed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CountedFigure {
    /// Records that began.
    Begun,
    /// Records that began, and reached this milestone.
    Reached(String),
    /// Records that began, and did not reach the second milestone. They did reach the first, if there is one.
    Short(Option<String>, String),
    /// Records that reached this milestone: with a person's help if true, else without.
    Touched(String, bool),
    /// Records that stopped for this cause, or for any.
    Stopped(Option<String>),
    /// Records that reached this milestone after at least so many seconds, and fewer than so many.
    Took(String, u64, Option<u64>),
}

/// Asks for the records behind a figure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedQuery {
    /// The process.
    pub process: String,
    /// The days on which they were counted.
    pub days: DayRange,
    /// The figure.
    pub figure: CountedFigure,
    /// [`CountedRecords::next`] of the page before.
    pub after: Option<String>,
    /// Maximum number of records.
    pub limit: usize,
}

/// One page of the records behind a figure, the last changed first.
#[derive(Debug, Clone, Default)]
pub struct CountedRecords {
    /// The records. There can be few or none although `next` is set, because a search ends after some seconds.
    pub items: Vec<EntitySummary>,
    /// The place from which the search continues; none at its end.
    pub next: Option<String>,
    /// Number of records whose history is deleted, so that nothing tells whether they were counted.
    pub unknown: u64,
    /// The words for the milestones of their process.
    pub words: MilestoneWords,
}

/// The state of the close that is due.
#[derive(Debug, Clone, Default)]
pub struct CloseProgress {
    /// Its name, e.g. `2026-12` or `2026-12:us`.
    pub name: String,
    /// The days since its month has ended; none while it lasts.
    pub days_since_end: Option<u64>,
    /// Each company's sources against its ledger.
    pub tie_outs: Vec<TieOutStatus>,
    /// The person who signed it off last.
    pub signed_by: Option<String>,
    /// The last months that were signed off, the oldest first, each with the days from its end to its first sign-off.
    pub durations: Vec<(String, u64)>,
}

/// The operations behind the home page and the cluster's page.
#[async_trait]
pub trait OperateOverview: Debug + Send + Sync {
    /// Returns the outcomes of the last 30 days, of `process` or else of the most important one.
    async fn load_outcomes(&self, process: Option<&str>) -> Result<Outcomes, Refusal>;
    /// Lists the records behind a figure.
    async fn list_counted(&self, query: &CountedQuery) -> Result<CountedRecords, Refusal>;
    /// Returns the state of the close that is due; none if the caller sees no close.
    async fn load_close_progress(&self) -> Result<Option<CloseProgress>, Refusal>;
    /// Returns the recent load of all nodes and of their store.
    async fn load_cluster_load(&self) -> Result<ClusterLoad, Refusal>;
}
