//! Holds an effect whose answer no longer has the shape that its mapping was written for.
//!
//! The effect stays in the outbox and uses up no attempts. It is made again when the suspicion has ended, and one of the effects that
//! can be repeated freely asks the system now and then whether the change is still there.

use std::sync::Arc;
use std::time::Duration;

use syncline_connector::classify::{AttemptResult, ProbeResult, clip};
use syncline_connector::contract::{OperationDef, UncertaintyPolicy};
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::outbox::{AttemptProgress, OutboxRow};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_shapes::{
    AnswerVerdict, AnsweredRecord, HeldDocument, MappingStage, ReadLog, Visit, hash_text, list_losses,
};

use crate::context::ConnectorContext;
use crate::work::{PendingEffect, StepReport, StepResult, build_outcome};

/// The stored sentence about a held effect is `held since <time>, because <system>'s answer has changed: <label>`. It has those two
/// facts because earlier releases must be able to read the row.
const HELD_SINCE: &str = "held since ";
const CHANGED: &str = "'s answer has changed: ";

/// Shortest and longest time between two looks at a held effect.
const LOOK_MIN: Duration = Duration::from_millis(500);
const LOOK_MAX: Duration = Duration::from_secs(20);

/// Returns true if an effect waits because its system's answers have changed.
pub fn is_held_for_change(row: &OutboxRow) -> bool {
    read_hold(row).is_some()
}

fn read_hold(row: &OutboxRow) -> Option<(Timestamp, &str)> {
    let (since, rest) = row.progress.last.strip_prefix(HELD_SINCE)?.split_once(", ")?;
    Some((Timestamp::parse(since)?, rest.rsplit_once(CHANGED)?.1))
}

/// The mapping's reading of an answer whose status reports success.
#[derive(Debug, Clone, Copy)]
pub(super) enum AnswerReading<'r> {
    /// The result of the whole effect, or none if a probe has found nothing.
    Mapped(Option<&'r Value>),
    /// A step's result, after which more steps follow.
    Stepped,
    /// Nothing, for this reason. A change may explain that.
    Unmapped(&'r str),
    /// A refusal or an error, which has a shape of its own.
    Other,
}

impl<'r> AnswerReading<'r> {
    pub(super) fn of_attempt(result: &'r AttemptResult) -> Self {
        match result {
            AttemptResult::Ok { result, .. } => Self::Mapped(Some(result)),
            AttemptResult::Unreadable { detail } => Self::Unmapped(detail),
            AttemptResult::Unconfirmed(found) => Self::Unmapped(&found.detail),
            AttemptResult::Retry(advice) if advice.patience.is_some_and(|patience| !patience.is_zero()) => {
                Self::Unmapped(&advice.detail)
            }
            _ => Self::Other,
        }
    }

    pub(super) fn of_step(ended: &'r StepResult) -> Self {
        match ended {
            StepResult::Settled(Outcome { class: OutcomeClass::Ok, result, .. }) => {
                Self::Mapped(Some(result))
            }
            StepResult::Settled(outcome) => Self::Unmapped(&outcome.detail),
            _ => Self::Stepped,
        }
    }

    pub(super) fn of_probe(result: &'r ProbeResult) -> Self {
        match result {
            ProbeResult::Found(result) => Self::Mapped(Some(result)),
            ProbeResult::Absent => Self::Mapped(None),
            ProbeResult::Unreadable(detail) => Self::Unmapped(detail),
            ProbeResult::Unconfirmed(found) => Self::Unmapped(&found.detail),
            ProbeResult::Unknown(advice) if advice.patience.is_some() => Self::Unmapped(&advice.detail),
            _ => Self::Other,
        }
    }
}

/// Names the answers to one call of an operation. An input `kind` tells documents apart, as in the role `ledger`.
fn name_stream(row: &OutboxRow, step: &str, is_probe: bool) -> Arc<str> {
    let mut name = row.effect.operation.to_string();
    let is_kind =
        |kind: &&str| kind.len() <= 24 && kind.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    let kind = row.effect.input.get("kind").and_then(Value::as_text).filter(is_kind);
    let steps = step.split('.').filter(|part| !part.bytes().all(|byte| byte.is_ascii_digit()));
    for part in kind.into_iter().chain(steps).chain(is_probe.then_some("probe")) {
        name.push(' ');
        name.push_str(part);
    }
    name.into()
}

impl ConnectorContext {
    /// Runs `classify`, and notes in `reads` what it reads of an answer with this status. `step` is empty without steps.
    pub(super) fn trace_answer<T>(
        &self,
        (row, step, is_probe): (&OutboxRow, &str, bool),
        status: u16,
        reads: &mut ReadLog,
        classify: impl FnOnce() -> T,
    ) -> T {
        if !self.contract.shapes.is_active() || !(200..300).contains(&status) {
            return classify();
        }
        reads.trace(Some(name_stream(row, step, is_probe)), classify)
    }

    /// Returns the report of an effect that must wait for what was read of its answers. `is_applied` is true if it has written.
    pub(super) async fn hold_if_changed(
        &self,
        work: &PendingEffect,
        whole: &OperationDef,
        reads: &mut ReadLog,
        reading: AnswerReading<'_>,
        is_applied: bool,
    ) -> Option<StepReport> {
        let (stage, result, problem) = match reading {
            _ if reads.documents.is_empty() || work.is_looking() || work.row.progress.called_off => {
                return None;
            }
            AnswerReading::Other => {
                reads.documents.iter_mut().for_each(|document| document.is_error |= document.is_fresh);
                return None;
            }
            AnswerReading::Mapped(result) => (MappingStage::Complete, result, None),
            AnswerReading::Stepped => (MappingStage::Partial, None, None),
            AnswerReading::Unmapped(problem) => (MappingStage::Failed, None, Some(problem)),
        };
        let (shapes, row) = (&self.contract.shapes, &work.row);
        if let Some(result) = result.filter(|_| whole.returns.is_none()) {
            reads.trace(None, || shapes.note_passed(row.entity.kind(), &row.effect.name, result));
        }
        let record = match self.find_synced_record(row, whole, result, reads).await {
            Ok(record) => record,
            Err(why) => {
                let later = self.retry_later(work, whole, row.progress.attempts, is_applied, None, &why);
                return Some(StepReport::without_call(work.clone(), Box::pin(later).await));
            }
        };
        let visit = Visit {
            now: self.deps.clock.now(),
            held_since: read_hold(row).map(|(since, _)| since),
            subject: hash_text(row.entity.key()),
            stage,
        };
        let ended = match shapes.judge_answers(reads, problem, record.as_ref(), visit) {
            AnswerVerdict::Fits => return None,
            AnswerVerdict::Held(held) => Box::pin(self.hold(work, whole, &held, is_applied)).await,
            AnswerVerdict::WithoutRecord => {
                let rest = result?.as_map()?.iter().filter(|(name, _)| *name != "record");
                let rest = Value::map(rest.map(|(name, value)| (name.clone(), value.clone())));
                StepResult::Settled(build_outcome(row, OutcomeClass::Ok, rest, "", None))
            }
        };
        Some(StepReport { work: work.clone(), ended, sound: Some(true), throttled: None })
    }

    /// Returns the record in a sync's result. If its mapping has missed a member, it is compared with the copy that the entity remembers.
    async fn find_synced_record<'r>(
        &self,
        row: &'r OutboxRow,
        whole: &OperationDef,
        result: Option<&Value>,
        reads: &ReadLog,
    ) -> Result<Option<AnsweredRecord<'r>>, String> {
        let subscription = self.contract.subscribes.get(row.entity.kind());
        let Some((record, subscription)) = result.and_then(|result| result.get("record")).zip(subscription)
        else {
            return Ok(None);
        };
        let mut losses = None;
        if let Some(absences) = self.contract.shapes.list_absences(reads) {
            let copy = Box::pin(self.deps.states.read_copy(&row.entity, &subscription.system)).await;
            losses =
                copy.map_err(|error| error.to_string())?.map(|copy| (absences, list_losses(record, &copy)));
        }
        Ok(Some(AnsweredRecord { id: &row.entity, is_read: whole.is_read, losses }))
    }

    /// Returns how a held effect goes on waiting; `None` if it is to be made.
    pub(super) async fn keep_holding(
        &self,
        work: &PendingEffect,
        whole: &OperationDef,
    ) -> Option<StepResult> {
        let (since, label) =
            read_hold(&work.row).filter(|_| work.steps.is_none() && !work.row.progress.called_off)?;
        let (now, may_try) =
            (self.deps.clock.now(), whole.is_read || whole.steps.is_some() || whole.probe.is_some());
        if work.probed_absent || !self.contract.shapes.keeps_holding(label, may_try, now) {
            return None;
        }
        let progress = AttemptProgress { due: plan_look(since, now), ..work.row.progress.clone() };
        Some(Box::pin(self.store_progress(work, progress)).await)
    }

    async fn hold(
        &self,
        work: &PendingEffect,
        whole: &OperationDef,
        held: &HeldDocument,
        is_applied: bool,
    ) -> StepResult {
        let (row, now, HeldDocument { label }) = (&work.row, self.deps.clock.now(), held);
        let title = &self.contract.title;
        // A cached answer is not judged again.
        whole.steps.iter().for_each(|steps| steps.clear_caches());
        if is_applied && whole.steps.is_none() && whole.uncertain == UncertaintyPolicy::Hold {
            let why = format!("the system did it, and cannot be asked again, but {title}{CHANGED}{label}");
            return StepResult::Settled(build_outcome(row, OutcomeClass::Dead, Value::Null, &why, None));
        }
        let since = read_hold(row).map_or(now, |(since, _)| since);
        let progress = AttemptProgress {
            due: plan_look(since, now),
            attempts: row.progress.attempts.saturating_sub(1).max(1),
            uncertain: is_applied,
            called_off: false,
            last: clip(&format!("{HELD_SINCE}{since}, because {title}{CHANGED}{label}")),
        };
        self.store_progress(work, progress).await
    }
}

fn plan_look(since: Timestamp, now: Timestamp) -> Timestamp {
    now.plus((now.since(since) / 4).clamp(LOOK_MIN, LOOK_MAX))
}
