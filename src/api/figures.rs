//! API types for the key figures of processes, and for process maps with current counts.
//!
//! ```text
//! GET  /v1/figures        ?month= | ?week=  &process=   → FigureReport
//! GET  /v1/map/{process}                                → ProcessMap
//! ```

use std::fmt::Debug;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Number;

use super::{CloseBreakdown, CloseChecklist, CloseFigure, Principal, Refusal, SignOff, SignOffRequest};

/// The period and the processes that are wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq, JsonSchema)]
pub struct FigureQuery {
    /// A month, e.g. `2026-12`, or [`NOW`]. Without `month` and `week`, the current month.
    pub month: Option<String>,
    /// A day of a week, e.g. `2026-12-23`, or [`NOW`].
    pub week: Option<String>,
    /// Only this process.
    pub process: Option<String>,
}

/// The current month or week.
pub const NOW: &str = "now";

/// The figures of processes in a period, and in as many days of the period before.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FigureReport {
    /// The period; up to today, if it lasts.
    pub period: DayRange,
    /// The days to compare with.
    pub before: DayRange,
    /// The processes, by name.
    pub processes: Vec<ProcessFigures>,
}

/// A range of consecutive days, in UTC.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayRange {
    /// The first day, e.g. `2026-12-01`.
    pub first: String,
    /// The last day.
    pub last: String,
}

/// The figures of one process.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessFigures {
    /// Its name.
    pub process: String,
    /// Its display name.
    pub title: String,
    /// The figures, the most important first.
    pub figures: Vec<ProcessFigure>,
    /// Instances done on each day of the period, with those of the corresponding day before.
    pub days: Vec<DayCount>,
}

/// A figure in a period, and in the one before.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessFigure {
    /// Its name, e.g. `touch_free`. The documentation defines each.
    pub name: String,
    /// The milestone or cause that it is about, if it is about one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub of: String,
    /// Its name for people.
    pub title: String,
    /// Its unit.
    pub unit: FigureUnit,
    /// Its value; none if nothing happened from which to compute it.
    pub value: Option<Number>,
    /// Its value in the period before.
    pub before: Option<Number>,
}

/// The unit of a figure.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FigureUnit {
    /// A whole number.
    #[default]
    Count,
    /// A share between 0 and 1.
    Share,
    /// A time in seconds.
    Seconds,
}

impl FigureUnit {
    /// Returns its name.
    pub fn word(self) -> &'static str {
        match self {
            Self::Count => "count",
            Self::Share => "share",
            Self::Seconds => "seconds",
        }
    }

    /// Writes a value for programs and spreadsheets; empty if there is none.
    pub fn format(self, value: Option<&Number>) -> String {
        match (self, value.and_then(Number::as_f64)) {
            (_, None) => String::new(),
            (Self::Count, Some(value)) => format!("{value:.0}"),
            (Self::Share, Some(value)) => format!("{value:.4}"),
            (Self::Seconds, Some(value)) => format!("{value:.3}"),
        }
    }
}

/// The instances done on a day.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayCount {
    /// The day.
    pub day: String,
    /// Their number.
    pub done: u64,
    /// The number on the corresponding day before.
    pub before: u64,
}

impl FigureReport {
    /// Returns the head of the CSV file.
    pub const CSV_HEAD: [&str; 7] = ["process", "figure", "of", "unit", "value", "before", "title"];

    /// Returns the rows of the CSV file.
    pub fn csv_rows(&self) -> impl Iterator<Item = [String; 7]> {
        self.processes.iter().flat_map(|process| {
            process.figures.iter().map(|figure| {
                let unit = figure.unit;
                [
                    process.process.clone(),
                    figure.name.clone(),
                    figure.of.clone(),
                    unit.word().to_owned(),
                    unit.format(figure.value.as_ref()),
                    unit.format(figure.before.as_ref()),
                    figure.title.clone(),
                ]
            })
        })
    }
}

/// A process as a map: its steps, with the current number of instances in each.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessMap {
    /// Its name.
    pub process: String,
    /// Its display name.
    pub title: String,
    /// The team responsible for it.
    pub owner: String,
    /// The time of the oldest count among the nodes; none if nothing has been counted yet.
    pub as_of: Option<String>,
    /// Nodes that did not answer; their instances are missing.
    pub silent: Vec<String>,
    /// Running instances.
    pub open: u64,
    /// The steps, in order.
    pub steps: Vec<ProcessMapStep>,
    /// True if the process has no usual path, so that its steps need not follow one another.
    #[serde(default)]
    pub unordered: bool,
}

/// A step on a map.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessMapStep {
    /// The state.
    pub state: MapState,
    /// States that interrupt the step, or lead to it. Those in which a person must act come first.
    pub below: Vec<MapState>,
}

/// A state on a map.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MapState {
    /// Its name.
    pub state: String,
    /// Running instances in it.
    pub open: u64,
    /// Number of them that are late.
    pub late: u64,
    /// The time for which the first of them has been there, in seconds.
    pub seconds: u64,
    /// True if a person must act there.
    pub hold: bool,
    /// True if instances end there.
    pub end: bool,
}

/// The operations behind the figures. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateFigures: Debug + Send + Sync + 'static {
    /// Returns the figures of a period and of the one before, for all processes or one.
    async fn figures(&self, query: &FigureQuery) -> Result<FigureReport, Refusal>;
    /// Returns the close checklist of a month, e.g. `2026-12`, or `2026-12:us` for one company; by default the current one.
    async fn close_checklist(&self, month: Option<String>) -> Result<CloseChecklist, Refusal>;
    /// Returns the records behind a figure of a month's totals.
    async fn break_down(&self, _figure: &CloseFigure) -> Result<CloseBreakdown, Refusal> {
        Err(Refusal::NotFound("the figures have no records here".to_owned()))
    }
    /// Returns an error with the rule if the rights do not let `who` sign off a month.
    fn check_signer(&self, _who: &Principal, _month: &str) -> Result<(), Refusal> {
        Ok(())
    }
    /// Stores the figures of a month under the name of `who`, if they are still those that `who` has seen.
    async fn sign_off(&self, _who: &Principal, _ask: SignOffRequest) -> Result<SignOff, Refusal> {
        Err(Refusal::NotFound("months cannot be signed off here".to_owned()))
    }
    /// Asks for a run of the tie-out of each company in a close, and returns how they stand.
    async fn start_tie_out(
        &self,
        _who: &Principal,
        _ask: crate::TieOutRequest,
    ) -> Result<Vec<crate::TieOutStatus>, Refusal> {
        Err(Refusal::NotFound("no ledger can be read here".to_owned()))
    }
    /// Stores what `who` says about findings of a tie-out, and returns how the close's tie-outs then stand.
    async fn accept_findings(
        &self,
        _who: &Principal,
        _ask: crate::AcceptFindingsRequest,
    ) -> Result<Vec<crate::TieOutStatus>, Refusal> {
        Err(Refusal::NotFound("no ledger can be read here".to_owned()))
    }
    /// Returns name and title of each process with `as`, whose name is no word for people.
    fn list_aliased_titles(&self) -> Vec<(String, String)> {
        Vec::new()
    }
    /// Returns the map of a process with the current counts of its states.
    async fn map(&self, process: &str) -> Result<ProcessMap, Refusal>;
}
