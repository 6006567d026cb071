//! Service level objectives (SLOs) and progress counts, computed from the states of a process's instances.
//!
//! An objective states which share of the instances in a time window must reach a milestone in time. Objectives are written in a subset of
//! [OpenSLO](https://openslo.com) v1: one service and one objective per file, a ratio of a milestone's instances, a rolling window. Counts
//! are additive: each node counts its own entities.

pub mod keys;

use std::collections::{BTreeMap, BTreeSet};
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
    let (name, title) = top.map("metadata").map_or_default(parse_metadata);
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
    /// Time of entry and key of the instance that has been in the state longest. The key is empty if that instance rests in the archive.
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

/// The part of an instance's state by which it is counted, without its times. Many instances have the same.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct InstanceProgress {
    pub status: Arc<str>,
    pub ending: Option<Ending>,
    pub reached: BTreeSet<Arc<str>>,
    pub missed: BTreeSet<Arc<str>>,
}

impl InstanceProgress {
    /// Returns the progress of an instance; `None` before it has begun.
    pub fn of(state: &State) -> Option<Self> {
        state.has_begun().then(|| Self {
            status: state.status.clone(),
            ending: state.ending,
            reached: state.reached.clone(),
            missed: state.missed.clone(),
        })
    }

    /// Returns true if it is open and has yet to reach a milestone that it missed, or if it has ended and missed any.
    pub fn is_late(&self) -> bool {
        self.missed.iter().any(|missed| self.ending.is_some() || !self.reached.contains(missed))
    }
}

/// The times of an instance by which it is counted.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InstanceTimes {
    pub began_at: Timestamp,
    /// The time at which it entered its state, or that of its last record if it has ended.
    pub since: Timestamp,
}

impl InstanceTimes {
    /// Returns the times of an instance whose last record is dated `updated_at`.
    pub fn of(state: &State, updated_at: Timestamp) -> Self {
        Self {
            began_at: state.began_at,
            since: if state.ending.is_some() { updated_at } else { state.since },
        }
    }
}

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
        if let Some(progress) = InstanceProgress::of(state) {
            self.count_progress(slos, key, &progress, InstanceTimes::of(state, updated_at), now);
        }
    }

    /// Counts one instance that has begun.
    #[doc(hidden)]
    pub fn count_progress(
        &mut self,
        slos: &[Slo],
        key: &str,
        progress: &InstanceProgress,
        times: InstanceTimes,
        now: Timestamp,
    ) {
        self.count_in_state(
            (&progress.status, progress.ending, progress.is_late()),
            (times.since, key),
            1,
            now,
        );
        self.count_in_scores(slos, progress, times.began_at, 1, now);
    }

    /// Counts `count` instances by their state. The first of them has the [`InstanceTimes::since`] and the key given; resting instances
    /// have the start of their day and an empty key.
    #[doc(hidden)]
    pub fn count_in_state(
        &mut self,
        (status, ending, is_late): (&Arc<str>, Option<Ending>, bool),
        (since, key): (Timestamp, &str),
        count: u64,
        now: Timestamp,
    ) {
        let late = if is_late { count } else { 0 };
        match ending {
            None => {
                self.open += count;
                self.late += late;
                let here = self.states.entry(status.clone()).or_default();
                here.open += count;
                here.late += late;
                if here.oldest.as_ref().is_none_or(|oldest| (since, key) < (oldest.0, &*oldest.1)) {
                    here.oldest = Some((since, key.into()));
                }
            }
            Some(_) if now.since(since) > WINDOW => {}
            Some(Ending::Completed) => {
                self.completed += count;
                self.in_time += count - late;
            }
            Some(Ending::Cancelled) => self.cancelled += count,
            Some(Ending::Failed) => self.failed += count,
        }
    }

    /// Counts `count` instances towards the objectives in whose window they began. Their status does not matter.
    #[doc(hidden)]
    pub fn count_in_scores(
        &mut self,
        slos: &[Slo],
        progress: &InstanceProgress,
        began_at: Timestamp,
        count: u64,
        now: Timestamp,
    ) {
        for slo in slos.iter().filter(|slo| now.since(began_at) <= slo.window) {
            self.scores.entry(slo.name.clone()).or_default().add(rate_instances(slo, progress, count));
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

/// Rates `count` instances for an objective. One that was cancelled before the milestone does not count.
fn rate_instances(slo: &Slo, progress: &InstanceProgress, count: u64) -> Score {
    let milestone = slo.milestone.value.as_str();
    let (reached, missed) = (progress.reached.contains(milestone), progress.missed.contains(milestone));
    let (good, bad, open) = match (progress.ending, reached, missed) {
        (_, _, true) | (Some(Ending::Failed), false, false) => (0, count, 0),
        (_, true, false) => (count, 0, 0),
        (None, false, false) => (0, 0, count),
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
