//! Forms batches. Each member passes the checks of a single call; together they take one slot, one token and one call of the daily budget.

use std::collections::VecDeque;
use std::sync::Arc;

use syncline_model::class::Latency;
use syncline_model::id::Epoch;

use super::{EffectStage, Scheduler, SchedulerContext, WorkerAction};
use crate::attempt::steps::begin_steps;
use crate::batch::BatchGroup;
use crate::work::{CallKind, ConnectorRules as _, EffectKey, PendingEffect, StepReport};

/// A batch whose members are being checked. It exists only within a round.
#[derive(Debug, Default)]
pub(super) struct FormingBatch {
    candidates: VecDeque<PendingEffect>,
    members: Vec<(PendingEffect, CallKind)>,
}

impl Scheduler {
    /// Sets the group of an effect that is admitted. Its steps begin here, since the group depends on the first call.
    pub(super) fn assign_group(&self, work: &mut PendingEffect, kind: CallKind, now: &SchedulerContext<'_>) {
        if work.steps.is_none()
            && let Some(whole) = self.contract.operation(&work.row)
            && whole.steps.is_some()
            && whole.has_batch()
            && let Ok(running) = begin_steps(work, whole, now.shards.find_doubt(&work.row).is_some(), now.at)
        {
            work.steps = Some(running);
            work.row.progress.attempts = work.row.progress.attempts.saturating_add(1);
        }
        work.group = BatchGroup::find(&self.contract, work, kind).map(Arc::new);
    }

    /// Begins a batch with `first` and the effects that may join it, and returns the next action for it.
    pub(super) fn form_batch(
        &mut self,
        first: PendingEffect,
        now: &SchedulerContext<'_>,
    ) -> Option<WorkerAction> {
        let mut candidates = self.ready.take_companions(&first);
        candidates.push_front(first);
        self.forming = Some(FormingBatch { candidates, members: Vec::new() });
        self.next_member(now)
    }

    /// Checks the next members of the batch that is being formed, and starts it after the last.
    pub(super) fn next_member(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        while let Some(work) = self.forming.as_mut()?.candidates.pop_front() {
            if self.refill.pause_end(now.at).is_some() {
                self.ready.push_back(work);
            } else if let Some(action) = self.try_start(work, now) {
                return Some(action);
            }
        }
        let mut members = self.forming.take()?.members;
        if members.len() < 2 {
            let (work, kind) = members.pop()?;
            return self.start(work, kind, now);
        }
        let kind = members[0].0.group.as_ref()?.kind();
        for (place, (work, _)) in members.iter_mut().enumerate() {
            self.mark_running(work, place == 0, now);
        }
        Some(WorkerAction::CallBatch(members.into_iter().map(|(work, _)| work).collect(), kind))
    }

    /// Adds an effect that may start to the batch that is being formed.
    pub(super) fn join_batch(&mut self, work: PendingEffect, kind: CallKind, now: &SchedulerContext<'_>) {
        // While it waited, the system may have forgotten its key, so that it needs a probe now.
        let is_same = BatchGroup::find(&self.contract, &work, kind).as_ref() == work.group.as_deref();
        match self.forming.as_mut().filter(|_| is_same) {
            Some(forming) => forming.members.push((work, kind)),
            None => self.admit(work, now),
        }
    }

    /// Records that the call of an effect starts. `takes_slot` is false for all members of a batch but the first.
    pub(super) fn mark_running(
        &mut self,
        work: &mut PendingEffect,
        takes_slot: bool,
        now: &SchedulerContext<'_>,
    ) {
        let is_urgent = work.row.latency == Latency::Realtime;
        if takes_slot {
            self.budget.record_start(now.at);
            self.running += 1;
            self.patient += usize::from(!is_urgent);
            self.was_read_last &= is_urgent;
        }
        if let Some(daily) = &mut self.daily {
            work.has_waited |= daily.was_spent_since(work.row.progress.due, is_urgent);
            if takes_slot {
                daily.record_start(now.at);
            }
        }
        work.batch_max = None;
        let called_off = work.row.progress.called_off;
        self.known.insert(work.key(), EffectStage::Running { called_off, is_urgent, takes_slot });
    }

    /// Takes the results of a batch, which count as one call for the health of the connector.
    pub(crate) fn on_batch_ended(&mut self, reports: Vec<StepReport>, now: &SchedulerContext<'_>) {
        let sound = reports.iter().filter_map(|report| report.sound).max();
        let throttled =
            reports.iter().filter_map(|report| report.throttled).max_by_key(|throttle| throttle.until);
        self.record_end(sound, throttled, now.at);
        for report in reports {
            self.take_report(report, now);
        }
    }

    /// Records that the task of a batch panicked.
    pub(crate) fn on_batch_panic(&mut self, members: Vec<(EffectKey, Epoch)>, now: &SchedulerContext<'_>) {
        for (key, epoch) in members {
            self.on_panic(key, epoch, now);
        }
    }
}
