//! Service level objectives (SLOs) and progress counts, computed from the states of a process's instances.
//!
//! An objective states which share of the instances in a time window must reach a milestone in time. Objectives are written in a subset of
//! [OpenSLO](https://openslo.com) v1: one service and one objective per file, a ratio of a milestone's instances, a rolling window. Counts
//! are additive: each node counts its own entities.

pub mod keys;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_model::decision::Ending;
use syncline_model::document::{Fields, Item, Place, Spanned};
use syncline_model::entity::State;
use syncline_model::time::Timestamp;

use crate::process::Process;

/// Time for which ended instances are counted.
pub const WINDOW: Duration = Duration::from_hours(30 * 24);

/// Longest window of an objective; older data may be deleted.
const WINDOW_MAX: Duration = Duration::from_hours(90 * 24);

/// An objective: this share of a process's instances must reach a milestone in time.
#[derive(Debug, Clone)]
pub struct Slo {
    /// Its name.
    pub name: Arc<str>,
    /// A title for people.
    pub title: String,
    /// The process, OpenSLO's service.
    pub process: Spanned<String>,
    /// The milestone that good instances reach in time.
    pub milestone: Spanned<String>,
    /// The required share of good instances, between 0 and 1 (both excluded).
    pub target: f64,
    /// Only instances that began within this time are counted.
    pub window: Duration,
    /// Its position in the file.
    pub place: Place,
}

impl Slo {
    /// Returns the remaining error budget for `score`: 1 is untouched, 0 used up, negative overspent.
    pub fn budget_remaining(&self, score: &Score) -> f64 {
        score.ratio().map_or(1.0, |ratio| 1.0 - (1.0 - ratio) / (1.0 - self.target))
    }
}

/// Parses an objective. Mistakes go to the reader.
pub fn parse(item: &Item<'_>) -> Option<Slo> {
    let mut top = item.fields()?;
    top.choice("apiVersion", &[("openslo/v1", ())]);
    top.choice("kind", &[("SLO", ())]);
    let (name, title) = top.map("metadata").map(parse_metadata).unwrap_or_default();
    let spec = top.map("spec");
    top.finish();
    let mut spec = spec?;
    spec.optional_text("description");
    let process = spec.text("service");
    let milestone = spec.map("indicator").and_then(|indicator| parse_indicator(indicator, process.as_ref()));
    let window = parse_window(&mut spec);
    spec.choice("budgetingMethod", &[("Occurrences", ())]);
    let target = parse_target(&mut spec);
    spec.finish();
    let name = name?;
    Some(Slo {
        title: title.unwrap_or_else(|| name.value.clone()),
        name: name.value.into(),
        process: process?,
        milestone: milestone?,
        target: target?,
        window: window?,
        place: item.place().clone(),
    })
}

fn parse_metadata(mut fields: Fields<'_>) -> (Option<Spanned<String>>, Option<String>) {
    let (name, title) = (fields.text("name"), fields.optional_text("displayName").map(|title| title.value));
    let plain = |name: &str| {
        name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
    };
    if let Some(name) = name.as_ref().filter(|name| name.value.is_empty() || !plain(&name.value)) {
        let message = format!("`{}` is not the name of an objective", name.value);
        name.refuse(
            fields.item().reader(),
            message,
            "use lower-case letters, digits and `-`, e.g. `order-booked`",
        );
    }
    fields.optional("labels");
    fields.optional("annotations");
    fields.finish();
    (name, title)
}

/// Parses `{spec: {ratioMetric: {good: {…milestone}, total: {…process}}}}` and returns the milestone.
fn parse_indicator(mut indicator: Fields<'_>, process: Option<&Spanned<String>>) -> Option<Spanned<String>> {
    indicator.optional_map("metadata").map(parse_metadata);
    let spec = indicator.map("spec");
    indicator.finish();
    let mut spec = spec?;
    let ratio = spec.map("ratioMetric");
    spec.finish();
    let mut ratio = ratio?;
    let reader = ratio.item().reader();
    ratio.boolean("counter", true);
    let milestone = ratio.map("good").and_then(|good| parse_metric(good, "milestone"));
    let total = ratio.map("total").and_then(|total| parse_metric(total, "process"));
    ratio.finish();
    if let (Some(total), Some(process)) = (total, process)
        && total.value != process.value
    {
        let message =
            format!("the total is of process `{}`, the service is `{}`", total.value, process.value);
        total.refuse(reader, message, "let both name one process");
    }
    milestone
}

/// Parses `{metricSource: {type: syncline, spec: {<what>: …}}}`.
fn parse_metric(mut fields: Fields<'_>, what: &str) -> Option<Spanned<String>> {
    let source = fields.map("metricSource");
    fields.finish();
    let mut source = source?;
    source.choice("type", &[("syncline", ())]);
    let spec = source.map("spec");
    source.finish();
    let mut spec = spec?;
    let named = spec.text(what);
    spec.finish();
    named
}

/// Parses the rolling window; exactly one is allowed.
fn parse_window(spec: &mut Fields<'_>) -> Option<Duration> {
    let windows = spec.list("timeWindow")?;
    let [window] = &windows[..] else {
        spec.item().refuse(
            "an objective has one time window",
            "write `timeWindow: [{duration: 28d, isRolling: true}]`",
        );
        return None;
    };
    let mut fields = window.fields()?;
    let duration = fields.duration("duration");
    if !fields.boolean("isRolling", false) {
        window.refuse("only rolling windows are known", "write `{duration: 28d, isRolling: true}`");
    }
    fields.finish();
    let duration = duration?;
    if duration.value.is_zero() || duration.value > WINDOW_MAX {
        let fix = "write `duration: 28d`";
        duration.refuse(window.reader(), "a window must be longer than 0 and at most 90 days", fix);
        return None;
    }
    Some(duration.value)
}

/// Parses the target; exactly one is allowed.
fn parse_target(spec: &mut Fields<'_>) -> Option<f64> {
    let objectives = spec.list("objectives")?;
    let [objective] = &objectives[..] else {
        spec.item().refuse(
            "a file holds one objective",
            "write `objectives: [{target: 0.99}]`, and a file for each",
        );
        return None;
    };
    let mut fields = objective.fields()?;
    fields.optional_text("displayName");
    let target = fields.number::<f64>("target");
    fields.finish();
    let target = target?;
    if !(target.value > 0.0 && target.value < 1.0) {
        let fix = "write a ratio, e.g. `target: 0.99`; at 1 there would be no error budget";
        target.refuse(objective.reader(), "a target lies between 0 and 1", fix);
        return None;
    }
    Some(target.value)
}

/// The instances that count towards an objective.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Score {
    /// Number of instances that reached the milestone in time.
    pub good: u64,
    /// Number of instances that missed it.
    pub bad: u64,
    /// Number of instances that can still reach it in time.
    pub open: u64,
}

impl Score {
    /// Returns the share of good instances; `None` while none is decided.
    #[expect(clippy::cast_precision_loss, reason = "counts stay far below 2^53")]
    pub fn ratio(&self) -> Option<f64> {
        let decided = self.good + self.bad;
        (decided > 0).then(|| self.good as f64 / decided as f64)
    }

    fn add(&mut self, other: Self) {
        self.good += other.good;
        self.bad += other.bad;
        self.open += other.open;
    }
}

/// The instances in one state.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct StateCount {
    /// Their number.
    pub open: u64,
    /// The number that are late.
    pub late: u64,
    /// Time of entry and key of the instance that has been in the state longest.
    pub oldest: Option<(Timestamp, Arc<str>)>,
}

/// Counts for the instances of one process.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct ProcessCounts {
    /// Instances that have not ended.
    pub open: u64,
    /// Open instances that missed a milestone and have not reached it since.
    pub late: u64,
    /// Instances completed within [`WINDOW`].
    pub completed: u64,
    /// Completed instances that missed no milestone.
    pub in_time: u64,
    /// Instances cancelled within [`WINDOW`].
    pub cancelled: u64,
    /// Instances that failed within [`WINDOW`].
    pub failed: u64,
    /// Open instances by state.
    pub states: BTreeMap<Arc<str>, StateCount>,
    /// The scores of its objectives, by name.
    pub scores: BTreeMap<Arc<str>, Score>,
}

/// The counts of all processes, by name.
pub type CountsByProcess = BTreeMap<Arc<str>, ProcessCounts>;

impl ProcessCounts {
    /// Counts one instance; `updated_at` is the time of its last record.
    pub fn count_instance(
        &mut self,
        slos: &[Slo],
        key: &str,
        state: &State,
        updated_at: Timestamp,
        now: Timestamp,
    ) {
        if !state.has_begun() {
            return;
        }
        match state.ending {
            None => self.count_open(key, state),
            Some(_) if now.since(updated_at) > WINDOW => {}
            Some(Ending::Completed) => {
                self.completed += 1;
                self.in_time += u64::from(state.missed.is_empty());
            }
            Some(Ending::Cancelled) => self.cancelled += 1,
            Some(Ending::Failed) => self.failed += 1,
        }
        for slo in slos.iter().filter(|slo| now.since(state.began_at) <= slo.window) {
            self.scores.entry(slo.name.clone()).or_default().add(rate_instance(slo, state));
        }
    }

    fn count_open(&mut self, key: &str, state: &State) {
        let is_late = state.missed.iter().any(|missed| !state.reached.contains(missed));
        self.open += 1;
        self.late += u64::from(is_late);
        let here = self.states.entry(state.status.clone()).or_default();
        here.open += 1;
        here.late += u64::from(is_late);
        if here.oldest.as_ref().is_none_or(|(since, _)| state.since < *since) {
            here.oldest = Some((state.since, key.into()));
        }
    }

    /// Adds the counts of another node.
    pub fn add(&mut self, other: &Self) {
        self.open += other.open;
        self.late += other.late;
        self.completed += other.completed;
        self.in_time += other.in_time;
        self.cancelled += other.cancelled;
        self.failed += other.failed;
        for (name, there) in &other.states {
            let here = self.states.entry(name.clone()).or_default();
            here.open += there.open;
            here.late += there.late;
            here.oldest = [here.oldest.take(), there.oldest.clone()].into_iter().flatten().min();
        }
        for (name, there) in &other.scores {
            self.scores.entry(name.clone()).or_default().add(*there);
        }
    }
}

/// Rates one instance for an objective. One that was cancelled before the milestone does not count.
fn rate_instance(slo: &Slo, state: &State) -> Score {
    let milestone = slo.milestone.value.as_str();
    let (reached, missed) = (state.reached.contains(milestone), state.missed.contains(milestone));
    let (good, bad, open) = match (state.ending, reached, missed) {
        (_, _, true) | (Some(Ending::Failed), false, false) => (0, 1, 0),
        (_, true, false) => (1, 0, 0),
        (None, false, false) => (0, 0, 1),
        (Some(_), false, false) => (0, 0, 0),
    };
    Score { good, bad, open }
}

/// Returns true if the process has the milestone of the objective, with a time limit.
pub fn has_milestone(process: &Process, slo: &Slo) -> bool {
    process.milestones.get(slo.milestone.value.as_str()).is_some_and(|milestone| milestone.within.is_some())
}

#[cfg(test)]
mod tests;
