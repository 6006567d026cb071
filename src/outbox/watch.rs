//! Watch mode: a write is replaced by a look at whether somebody else has made it. Pure: the time is an argument.
//!
//! Each write belongs to one side for good. One that was decided before its record was handed over is the present integration's, and is never
//! sent without a person's word, however the file changes later: its row is marked at the first look.
//!
//! The handover follows from a time and a share in the file, so all nodes give a write to the same side, also after a restart.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use syncline_connector::contract::{ConnectorDef, WATCH_WITHIN_DEFAULT};
use syncline_journal::stream::is_event;
use syncline_model::builtin::BUILTIN;
use syncline_model::decision::Effect;
use syncline_model::envelope::OutcomeClass;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::work::{CallKind, ConnectorRules as _, EffectStep, PendingEffect, build_outcome, first_due};

/// Begins the stored sentence about a watched effect, and the detail of its outcome. It is in the sentence because earlier releases must be
/// able to read the row.
pub(crate) const WATCHED: &str = "watch mode";

/// The shortest and the longest time between two looks.
const LOOK_PAUSE_MIN: Duration = Duration::from_secs(30);
const LOOK_PAUSE_MAX: Duration = Duration::from_hours(6);

/// The result of watching one write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WatchVerdict {
    /// The present integration has done the same.
    Agreed,
    /// It has done it differently.
    Differs,
    /// It has not done it in time.
    Missing,
    /// The system's answers do not tell, e.g. because it has the document twice.
    Unclear,
    /// Nothing can show whether it was done; the process has gone on.
    Unseen,
    /// Nothing can show whether it was done, and the process needs the result.
    Blocked,
    /// The record was handed over, and Syncline has done it.
    Written,
    /// The process has called it off, so it is no longer missing.
    Cancelled,
}

impl WatchVerdict {
    /// Returns its name in the API, which is also the state of its finding.
    pub fn word(self) -> &'static str {
        match self {
            Self::Agreed => "agreed",
            Self::Differs => "differs",
            Self::Missing => "missing",
            Self::Unclear => "unclear",
            Self::Unseen => "unseen",
            Self::Blocked => "blocked",
            Self::Written => "written",
            Self::Cancelled => "cancelled",
        }
    }
}

/// A verdict about a write, with its evidence.
#[derive(Debug, Clone, Copy)]
pub struct WatchFinding<'f> {
    /// The verdict.
    pub verdict: WatchVerdict,
    /// A sentence for people; may be empty, and may repeat masked values.
    pub detail: &'f str,
    /// The result that was found; null if there is none.
    pub found: &'f Value,
}

/// Knows the processes behind watched writes, and keeps the findings. An error means that it cannot answer now.
#[async_trait]
pub trait WatchSink: fmt::Debug + Send + Sync + 'static {
    /// Stores a finding, which replaces an earlier one about the same write.
    async fn note(&self, row: &OutboxRow, finding: WatchFinding<'_>) -> Result<(), String>;
    /// Returns a result with which the process can go on although nothing was seen; `None` if it needs the real one.
    async fn find_stand_in(&self, row: &OutboxRow) -> Result<Option<Value>, String>;
    /// Returns the members of a subscriber's update that its `record` does not have yet.
    async fn list_differing(&self, row: &OutboxRow, record: &Value) -> Result<Vec<String>, String>;
}

/// The side that a write belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WatchStage {
    /// The present integration's.
    Looking,
    /// The present integration's, but that has stopped for this record: if it is missing, a person decides.
    HandingOver,
    /// Ours. It is probed first, in case the present integration has not stopped.
    Writing,
}

/// The part of an effect in memory that only watch mode needs.
#[derive(Debug, Clone)]
pub(crate) struct WatchedWrite {
    pub(crate) stage: WatchStage,
    /// The effect itself, while the row holds the read that stands in for it.
    pub(crate) original: Option<Effect>,
}

/// The result of one look.
#[derive(Debug)]
pub(crate) enum Sighting {
    /// It is done, with this result; `difference` says in what other way than ours.
    Found { result: Value, difference: Option<String> },
    /// It is not done. The text says what shows that.
    Absent(String),
    /// Nothing can show it. Steps that only read may have given a result.
    Blind(Option<Value>),
    /// The answers do not tell.
    Unclear(String),
    /// The system has not answered.
    Unanswered(String),
}

/// Returns the side that an effect belongs to; `None` if it only reads, or has nothing to do with watch mode.
pub(crate) fn find_stage(contract: &ConnectorDef, row: &OutboxRow, now: Timestamp) -> Option<WatchStage> {
    let is_marked = row.progress.last.starts_with(WATCHED) && contract.built_in.is_none();
    if (contract.watch.is_none() && !is_marked) || contract.operation(row)?.is_read {
        return None;
    }
    let switch =
        contract.watch.as_ref().map_or(Some(Timestamp(i64::MIN)), |mode| mode.find_switch(&row.entity));
    Some(match switch {
        Some(from) if from <= first_due(row) && !is_marked => WatchStage::Writing,
        Some(from) if from <= now => WatchStage::HandingOver,
        _ => WatchStage::Looking,
    })
}

/// Returns true if the write of an effect must not be sent.
pub(crate) fn is_withheld(contract: &ConnectorDef, row: &OutboxRow, now: Timestamp) -> bool {
    find_stage(contract, row, now).is_some_and(|stage| stage != WatchStage::Writing)
}

/// Notes the stage of an effect that is taken into memory. A subscriber's update that is withheld becomes a read of its record.
pub(crate) fn begin_watching(contract: &ConnectorDef, work: &mut PendingEffect, now: Timestamp) {
    let Some(stage) = find_stage(contract, &work.row, now).filter(|_| work.watched.is_none()) else { return };
    let (kind, effect) = (work.row.entity.kind(), &work.row.effect);
    let is_update = contract
        .subscribes
        .get(kind)
        .is_some_and(|subscription| effect.name.starts_with(&*subscription.effect));
    let read = contract
        .find_read_back(kind, &effect.operation)
        .filter(|_| is_update && stage != WatchStage::Writing);
    let read = read.zip(effect.input.get("id").filter(|id| !id.is_null())).map(|(read, id)| Effect {
        operation: read.into(),
        input: Value::map([("id", id.clone())]),
        ..effect.clone()
    });
    let original = read.map(|read| std::mem::replace(&mut work.row.effect, read));
    work.watched = Some(Box::new(WatchedWrite { stage, original }));
}

/// Decides the next step for an effect whose write is withheld.
pub(crate) fn plan_look(contract: &ConnectorDef, row: &OutboxRow) -> EffectStep {
    let end = |class, text: &str| EffectStep::Settle(build_outcome(row, class, Value::Null, text, None));
    if is_event(row.effect.id) {
        end(OutcomeClass::Ok, "")
    } else if BUILTIN.contains(&row.entity.kind()) {
        // Nobody else makes a repair or a poll of ours.
        end(OutcomeClass::Failed, &contract.describe_refusal(&row.effect.operation))
    } else if row.progress.called_off && !row.progress.uncertain {
        end(OutcomeClass::Cancelled, "cancelled while it was watched")
    } else if contract.operation(row).is_some_and(|operation| operation.probe.is_some()) {
        EffectStep::Call(CallKind::Probe)
    } else {
        EffectStep::Call(CallKind::Send)
    }
}

/// Returns the time after which a write that is not found counts as missing.
pub(crate) fn find_deadline(contract: &ConnectorDef, row: &OutboxRow) -> Timestamp {
    first_due(row).plus(contract.watch.as_ref().map_or(WATCH_WITHIN_DEFAULT, |mode| mode.within))
}

/// Returns the time of the next look. Looks become rarer, since each costs a call; one falls on the deadline, and one on the handover.
pub(crate) fn find_next_look(contract: &ConnectorDef, row: &OutboxRow, now: Timestamp) -> Timestamp {
    let deadline = find_deadline(contract, row);
    let shortest = LOOK_PAUSE_MIN.min(deadline.since(first_due(row)) / 4);
    let pause = (now.since(first_due(row)) / 2).clamp(shortest, LOOK_PAUSE_MAX);
    let switch = contract.watch.as_ref().and_then(|mode| mode.find_switch(&row.entity));
    [Some(deadline), switch]
        .into_iter()
        .flatten()
        .filter(|at| *at > now)
        .fold(now.plus(pause), Timestamp::min)
}
