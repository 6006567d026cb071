//! Lets the messages that wait for one entity share a flush.
//!
//! A *run* is a sequence of messages that already wait for an entity. Each is decided on a copy of the state that includes the ones before
//! it, and the store gets their records in one call. It writes them in order and stops at the first duplicate, so no record and no answer
//! rests on a record that was not written. The entity itself changes only afterwards, by durable records.
//!
//! A run handles only the plain case. It ends before any other message, and answers nothing if the store fails. The messages that it leaves
//! unanswered are still in the actor's mailbox, in order.

use std::sync::Arc;

use syncline_actors::decide::decide_rejection;
use syncline_base::telemetry::trace::{self, TraceContext};
use syncline_journal::{self as journal, Append, AppendResult};
use syncline_model::decision::{Change, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::id::Epoch;
use syncline_model::outbox::RowChanges;
use syncline_model::record::{Hash, Record};
use tokio::time::Instant;

use super::core::Core;
use super::entity_table::{EntityTable, LoadedEntity};
use super::loaded::answer_duplicate;
use super::message::PendingMessage;

/// Maximum number of messages in a run.
const RUN_MAX: usize = 64;

/// A run ends once its records have this many bytes.
const RUN_BYTES_MAX: usize = 1 << 20;

/// Maximum number of items of the state that are copied for each message of a run.
const COPIED_MAX: usize = 256;

/// Forms and processes the runs of one entity.
pub(super) struct Pipeline {
    /// Maximum length of the next run. Grows by one with each new message, and falls to the written part of a run that ends early. So the
    /// decisions that are thrown away stay in proportion to the records written, even in a flood of duplicates.
    length_max: usize,
}

/// Returned when the records of a run may or may not have been written, or an earlier one was written late. The entity must be rebuilt.
pub(super) struct UnknownOutcomeError;

/// A message of a run with its record, which is not durable yet.
struct TentativeRecord<'run> {
    pending: &'run PendingMessage,
    message: Arc<Envelope>,
    record: Record,
    rows: RowChanges,
    hash: Hash,
}

impl Pipeline {
    pub(super) fn new() -> Self {
        Self { length_max: RUN_MAX }
    }

    /// Allows longer runs, after `new` messages were no duplicates.
    pub(super) fn widen(&mut self, new: usize) {
        self.length_max = (self.length_max + new).min(RUN_MAX);
    }

    /// Returns the run that begins with `first`; `None` if that message is better processed alone.
    pub(super) fn find_run(
        &self,
        table: &EntityTable,
        first: &Arc<PendingMessage>,
        state: &State,
    ) -> Option<Vec<Arc<PendingMessage>>> {
        let mut run = table.list_backlog(&first.entity, self.length_max);
        run.truncate(run.iter().take_while(|pending| may_join_run(pending)).count());
        let is_worthwhile = run.len() > 1 && count_items(state) <= run.len() * COPIED_MAX;
        (is_worthwhile && Arc::ptr_eq(&run[0], first)).then_some(run)
    }

    /// Stores and answers the messages of `run` in order, as far as it can.
    pub(super) async fn process(
        &mut self,
        (core, epoch): (&Core, Epoch),
        entity: &mut LoadedEntity,
        run: &[Arc<PendingMessage>],
    ) -> Result<(), UnknownOutcomeError> {
        let started_at = Instant::now();
        let length_max = std::mem::take(&mut self.length_max);
        let (records, appends) = decide_run((core, epoch), entity, run).await;
        if appends.is_empty() {
            return Ok(());
        }
        let results = match core.call_journal("append", core.journal.append_run(appends)).await {
            Ok(results) => results,
            // Nothing was written. The first message meets the same refusal alone, with the state that shows whether records are lost.
            Err(journal::Error::Fenced { .. } | journal::Error::Conflict { .. }) => return Ok(()),
            Err(_) => return Err(UnknownOutcomeError),
        };
        let written = results.iter().filter(|result| **result == AppendResult::Written).count();
        for (tentative, result) in records.into_iter().zip(results) {
            if matches!(&result, AppendResult::Duplicate(answer) if entity.is_behind(answer)) {
                return Err(UnknownOutcomeError);
            }
            tentative.answer(core, entity, result, started_at);
        }
        self.length_max = if written == run.len() { length_max } else { 0 };
        self.widen(written);
        Ok(())
    }
}

impl TentativeRecord<'_> {
    /// Folds the record into `entity` if the store has written it, and answers its message.
    fn answer(self, core: &Core, entity: &mut LoadedEntity, result: AppendResult, started_at: Instant) {
        let Self { pending, message, record, rows, hash } = self;
        // A panic from here on counts against this message.
        pending.begin();
        let reply = match result {
            AppendResult::Written => entity.accept_record(core, record, &rows, hash),
            AppendResult::Duplicate(answer) => answer_duplicate(core, &message.subject, answer),
        };
        core.observer.on_answered(&message, &reply.answer, reply.duplicate, started_at.elapsed());
        pending.answer(Ok(reply));
    }
}

/// Decides on the messages of `run` in order, on a copy of `entity`. Stops before the first one that must be processed alone.
async fn decide_run<'run>(
    (core, epoch): (&Core, Epoch),
    entity: &LoadedEntity,
    run: &'run [Arc<PendingMessage>],
) -> (Vec<TentativeRecord<'run>>, Vec<Append>) {
    let mut copy = entity.clone();
    let (mut records, mut appends) = (Vec::with_capacity(run.len()), Vec::with_capacity(run.len()));
    let mut bytes = 0;
    for pending in run {
        let Some(message) = pending.begin() else { break };
        let step = advance_copy((core, epoch), &mut copy, &message, pending).await;
        pending.set_aside();
        let Some((record, append)) = step else { break };
        bytes += append.frame.len();
        records.push(TentativeRecord {
            pending,
            message,
            record,
            rows: append.rows.clone(),
            hash: append.hash,
        });
        appends.push(append);
        if bytes >= RUN_BYTES_MAX {
            break;
        }
    }
    (records, appends)
}

/// Decides on a message and folds its record into `copy`. Returns `None` if the message may get no record, or needs earlier records, which
/// may not be stored yet.
async fn advance_copy(
    (core, epoch): (&Core, Epoch),
    copy: &mut LoadedEntity,
    message: &Envelope,
    pending: &PendingMessage,
) -> Option<(Record, Append)> {
    if message.is_outdated(copy.state.seq) {
        return None;
    }
    let process = core.find_process(&message.subject, copy.version_for(message)).ok()?;
    let decision = match (core.config.decide.0)(process, &copy.state, message) {
        Ok(decision) if copy.is_in_vain(message, &decision) => return None,
        Ok(decision) => decision,
        Err(Rejection::Stale | Rejection::Limit { .. }) => return None,
        Err(rejection) => decide_rejection(&copy.state, rejection),
    };
    let (record, mut append) =
        copy.prepare_append((core, epoch), process, message, pending, decision).ok()?;
    if record.changes.iter().any(|change| matches!(change, Change::Resumed { .. })) {
        return None;
    }
    append.rows.tallies = copy.count_tallies(core, &record, pending).await.ok()?;
    copy.state.fold(&record);
    copy.hash = append.hash;
    Some((record, append))
}

/// Returns true unless the message has a span of its own or has caused a panic. A panic in a run may stem from a state that never becomes
/// real, so the message gets its next attempt alone.
fn may_join_run(pending: &PendingMessage) -> bool {
    let is_sampled = |message: Arc<Envelope>| {
        message.traceparent.as_deref().and_then(TraceContext::parse).is_some_and(|parent| parent.is_sampled)
    };
    let has_span = trace::is_on() && pending.envelope().is_some_and(is_sampled);
    !(has_span || pending.has_strikes() || pending.is_poisoned())
}

/// Returns the number of items in the lists of a state that can grow long. A copy shares all business data, whatever its size.
fn count_items(state: &State) -> usize {
    let State { pending, steps, parked, deferred, exceptions, troubles, .. } = state;
    pending.len() + steps.len() + parked.len() + deferred.len() + exceptions.len() + troubles.len()
}
