//! The scheduler's event handlers: each updates the state of a connector's effects.

use syncline_journal::share::Share;
use syncline_journal::stream::is_event;
use syncline_model::builtin::letter::ENTITY;
use syncline_model::class::Latency;
use syncline_model::id::{EffectId, Epoch};
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

use super::{DuePage, EffectStage, NoAnswer, Scheduler, SchedulerContext};
use crate::daily::DayNotes;
use crate::party::TurnParty;
use crate::ready::QUEUE_MAX;
use crate::work::{CallKind, EffectKey, PendingEffect, StepReport, StepResult, Throttle, must_precede};

/// The number of waiting effects of one sender from which one read serves all its letters.
const MANY_LETTERS: usize = 8;

impl Scheduler {
    /// Takes an effect that was stored just now.
    pub(crate) fn on_hint(&mut self, mut work: PendingEffect, now: &SchedulerContext<'_>) {
        let (due, latency) = (work.row.progress.due, work.row.latency);
        work.is_follow_up = work.is_follow_up && self.find_older_ready(&work.row).is_none();
        let has_room =
            self.ready.count_kind(latency, work.is_follow_up) < QUEUE_MAX || self.may_pass_backlog(&work);
        if due > now.at {
            self.refill.remember_due(due);
            self.note_left(&work.row, due);
        } else if !has_room || self.known.contains_key(&work.key()) {
            // An effect in memory may have been issued again since; the store knows.
            self.refill.expect_more(latency);
            self.note_left(&work.row, due);
        } else {
            let first = (work.is_first && self.contract.ordered).then(|| work.key());
            self.admit(work, now);
            let is_ready = |key: &EffectKey| matches!(self.known.get(key), Some(EffectStage::Ready(_)));
            self.first_letters.extend(first.filter(is_ready));
        }
    }

    /// Returns the party under which an effect of an earlier record of the same entity waits for its turn. It is not to be overtaken.
    pub(super) fn find_older_ready(&self, row: &OutboxRow) -> Option<TurnParty> {
        let before = (row.entity.clone(), EffectId { n: 0, ..row.effect.id });
        match self.known.range(..before).next_back()? {
            (key, EffectStage::Ready(party)) if key.0 == row.entity => Some(*party),
            _ => None,
        }
    }

    /// Records that the store may have new effects of `latency` for which there was no hint.
    pub(crate) fn on_overflow(&mut self, latency: Latency) {
        self.refill.expect_more(latency);
        self.ahead[latency as usize].note_unseen();
    }

    /// Calls off an effect at its entity's request.
    pub(crate) fn on_called_off(&mut self, key: EffectKey, now: &SchedulerContext<'_>) {
        match self.known.get_mut(&key) {
            Some(EffectStage::Settling) => {}
            Some(EffectStage::Running { called_off, .. }) => *called_off = true,
            Some(EffectStage::Ready(_)) => {
                let taken = self.ready.remove(&key);
                self.readmit_called_off(taken, now);
            }
            Some(EffectStage::Parked) => {
                let works = self.parked.entry(key.0.clone()).or_default();
                let taken = works.iter().position(|work| work.key() == key).map(|at| works.remove(at));
                self.readmit_called_off(taken, now);
            }
            None => self.called_off.push_back(key),
        }
    }

    /// Takes the effects of an entity that called off `key`.
    pub(crate) fn on_called_off_read(
        &mut self,
        key: &EffectKey,
        epoch: Epoch,
        rows: Result<Vec<OutboxRow>, NoAnswer>,
        now: &SchedulerContext<'_>,
    ) {
        let Ok(rows) = rows else { return self.refill.pause(now.at) };
        let is_it = |row: &OutboxRow| row.effect.id == key.1 && row.effect.connector == self.contract.name;
        if let Some(mut row) = rows.into_iter().find(is_it) {
            row.progress.called_off = true;
            self.admit_called_off(PendingEffect::new(row, epoch), now);
        }
    }

    /// Takes a page of due effects.
    pub(crate) fn on_page(
        &mut self,
        page: DuePage,
        rows: Result<Vec<OutboxRow>, NoAnswer>,
        now: &SchedulerContext<'_>,
    ) {
        let Ok(rows) = rows else { return self.refill.pause(now.at) };
        let DuePage { latency, at, limit, held } = page;
        let mut more = rows.len() >= limit;
        let mut admitted = false;
        self.refill.begin_page(latency);
        for row in rows {
            if self.ready.count_kind(latency, false) >= QUEUE_MAX {
                more = true;
                break;
            }
            let key = (row.entity.clone(), row.effect.id);
            if let Some(epoch) = held.get(&key.0.shard())
                && !self.known.contains_key(&key)
            {
                self.admit(PendingEffect::new(row, *epoch), now);
                admitted |= self.known.contains_key(&key);
            }
        }
        self.refill.finish_page(latency, at, more, admitted);
        self.exhausted = (!more).then_some((latency, at));
    }

    /// Takes the time when the next effect in the store is due, if it has any. The outer
    pub(crate) fn on_next_due(
        &mut self,
        due: Result<Option<Timestamp>, NoAnswer>,
        now: &SchedulerContext<'_>,
    ) {
        match due {
            Ok(Some(due)) => self.refill.remember_due(due),
            Ok(None) => {}
            Err(NoAnswer) => self.refill.pause(now.at),
        }
    }

    /// Handles the stored effects of `work`'s entity: starts its call if none of them must be sent first, and otherwise parks it.
    pub(crate) fn on_earlier(
        &mut self,
        work: PendingEffect,
        kind: CallKind,
        rows: Result<Vec<OutboxRow>, NoAnswer>,
        now: &SchedulerContext<'_>,
    ) {
        let Ok(mut earlier) = rows else {
            self.refill.pause(now.at);
            return self.ready.push_front(work);
        };
        // An event may have been published and removed before its hint came.
        if is_event(work.row.effect.id) && !earlier.iter().any(|row| row.effect.id == work.row.effect.id) {
            self.forget(&work.key(), work.epoch, now);
            return self.unpark(&work.row.entity, now);
        }
        if *self.contract.name == *ENTITY && earlier.len() >= MANY_LETTERS {
            self.note_first_letters(&earlier, &work);
        }
        earlier.retain(|row| must_precede(&row.effect, &work.row.effect));
        let Some(first) = earlier.first().cloned() else {
            let call = self.start(work, kind, now);
            return self.decided.extend(call);
        };
        self.raise_urgency(earlier, &work, now);
        // After a long outage, parked effects may fill the memory. No page would then bring the ones that they wait for.
        let first = PendingEffect::new(first, work.epoch);
        if first.row.progress.due <= now.at && !self.known.contains_key(&first.key()) {
            self.admit(first, now);
        }
        self.park(work);
    }

    /// Spares the other letters of `work`'s sender their reads, each of which would return all `rows` again.
    fn note_first_letters(&mut self, rows: &[OutboxRow], work: &PendingEffect) {
        for row in rows.iter().filter(|row| row.effect.id != work.row.effect.id) {
            let key = (row.entity.clone(), row.effect.id);
            if matches!(self.known.get(&key), Some(EffectStage::Ready(_)))
                && !self.first_letters.contains(&key)
                && !rows.iter().any(|earlier| must_precede(&earlier.effect, &row.effect))
            {
                self.first_letters.insert(key);
            }
        }
    }

    /// Takes the result of a call.
    pub(crate) fn on_call_ended(&mut self, report: StepReport, now: &SchedulerContext<'_>) {
        self.record_end(report.sound, report.throttled, now.at);
        self.take_report(report, now);
    }

    /// Records the end of a request in the budgets.
    pub(super) fn record_end(&mut self, sound: Option<bool>, throttled: Option<Throttle>, now: Timestamp) {
        self.budget.record_end(sound, throttled.as_ref(), now);
        self.record_daily_end(sound, throttled);
    }

    pub(super) fn record_daily_end(&mut self, sound: Option<bool>, throttled: Option<Throttle>) {
        let Some(daily) = &mut self.daily else { return };
        if sound.is_none() {
            daily.record_unsent();
        }
        if let Some(until) = throttled.and_then(|throttle| throttle.until) {
            daily.record_throttle(until);
        }
    }

    /// Closes the circuit breaker, because the key was replaced.
    pub(crate) fn on_new_key(&mut self, now: Timestamp) {
        self.budget.record_end(Some(true), None, now);
    }

    /// Takes the number of calls that the system has left today.
    pub(crate) fn on_calls_left(&mut self, left: u32, now: Timestamp) {
        if let Some(daily) = &mut self.daily {
            daily.record_reading(left, now);
        }
    }

    /// Takes the counts of calls of all nodes; `None` if the store did not answer.
    pub(crate) fn on_counts(&mut self, notes: Option<DayNotes>, now: Timestamp) {
        if let Some(daily) = &mut self.daily {
            daily.finish_exchange(notes, now);
        }
    }

    pub(super) fn take_report(&mut self, report: StepReport, now: &SchedulerContext<'_>) {
        let was_called = report.sound.is_some();
        let StepReport { mut work, ended, .. } = report;
        let key = work.key();
        let called_off = matches!(self.finish(&key), Some(EffectStage::Running { called_off: true, .. }));
        match ended {
            StepResult::Settled(outcome) => self.settle(work, outcome),
            StepResult::Next(mut next) => {
                next.row.progress.called_off |= called_off;
                self.admit(next, now);
            }
            StepResult::Later(progress) => {
                self.doubtful.remove(&key);
                if called_off {
                    work.row.progress = progress;
                    work.row.progress.called_off = true;
                    self.admit_called_off(work, now);
                } else {
                    self.refill.remember_due(progress.due);
                    self.note_left(&work.row, progress.due);
                }
            }
            StepResult::Sighted(_) => unreachable!("a look is finished before it is reported"),
            StepResult::Gone => {
                self.doubtful.remove(&key);
                self.unpark(&key.0, now);
            }
            // The lease may only be in doubt, so an attempt that could not be recorded is not forgotten.
            StepResult::NotOurs => self.forget(&key, work.epoch, now),
            StepResult::StoreDown(_) => {
                self.note_left(&work.row, work.row.progress.due);
                if was_called {
                    self.doubtful.insert(key, work.epoch);
                }
                self.refill.pause(now.at);
            }
        }
    }

    /// Records that an outcome was delivered, or that its effect, read under `epoch`, belongs to another node now.
    pub(crate) fn on_settled(&mut self, key: &EffectKey, epoch: Epoch, now: &SchedulerContext<'_>) {
        self.finish(key);
        self.forget(key, epoch, now);
        self.doubtful.remove(key);
        self.unpark(&key.0, now);
    }

    /// Records that the task of a call or an outcome panicked. Its effect, read under `epoch`, is still in the store.
    pub(crate) fn on_panic(&mut self, key: EffectKey, epoch: Epoch, now: &SchedulerContext<'_>) {
        self.finish(&key);
        self.doubtful.insert(key, epoch);
        self.budget.record_abandoned();
        self.refill.pause(now.at);
    }

    /// Handles the store's answer to the budget request sent at `asked_at`. `None` means that there was no answer.
    pub(crate) fn on_share(&mut self, share: Option<&Share>, asked_at: Timestamp, now: Timestamp) {
        match share {
            Some(share) => self.budget.take_share(share, asked_at, now),
            None => self.budget.forget_request(),
        }
    }
}
