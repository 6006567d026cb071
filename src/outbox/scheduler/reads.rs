//! Gives [direct reads](crate::direct_read) their turns. They use no reserve of urgent effects, wait for those, and alternate with others.

use syncline_model::time::Timestamp;

use super::budget::WaitReason;
use super::{Scheduler, SchedulerContext, WorkerAction};
use crate::direct_read::ReadReport;

impl Scheduler {
    /// Takes the number of reads that wait for a turn.
    pub(crate) fn on_reads_waiting(&mut self, count: usize) {
        self.reads_waiting = count;
    }

    /// Takes the end of a read.
    pub(crate) fn on_read_ended(&mut self, report: ReadReport, now: Timestamp) {
        self.running -= 1;
        self.patient -= 1;
        // Callers choose the input, so their failures must not open the breaker for the processes.
        self.budget.record_end(report.sound.filter(|is_sound| *is_sound), report.throttled.as_ref(), now);
        self.record_daily_end(report.sound, report.throttled);
    }

    fn is_read_next(&self, now: Timestamp) -> bool {
        self.reads_waiting > 0 && self.has_patient_slot(now) && !self.ready.has_turn(self.was_read_last)
    }

    pub(super) fn next_read(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        if !self.is_read_next(now.at) || self.find_wait_reason(now).is_some() {
            return None;
        }
        self.budget.record_start(now.at);
        if let Some(daily) = &mut self.daily {
            daily.record_start(now.at);
        }
        self.running += 1;
        self.patient += 1;
        self.reads_waiting -= 1;
        self.was_read_last = true;
        Some(WorkerAction::StartRead)
    }

    /// Returns when the next read can start, unless that needs an event.
    pub(super) fn next_read_at(&self, now: &SchedulerContext<'_>) -> Option<Timestamp> {
        match self.is_read_next(now.at).then(|| self.find_wait_reason(now))? {
            None => Some(now.at),
            Some(WaitReason::Until(until)) => Some(until),
            Some(WaitReason::ForNow) => None,
        }
    }
}
