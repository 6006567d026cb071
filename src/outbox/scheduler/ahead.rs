//! Reads past a backlog for the parties that have few effects in memory.

use syncline_model::class::Latency;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

use super::{
    DuePage, NoAnswer, PAGE, Scheduler, SchedulerContext, StoreRead, WorkerAction, has_room, limit_known,
};
use crate::party::TurnParty;
use crate::work::PendingEffect;

impl Scheduler {
    /// Returns true if the store has due effects of `latency` that the ordinary pages cannot bring now.
    fn has_backlog(&self, latency: Latency) -> bool {
        self.refill.expects_more(latency)
            && self.known.len() < limit_known(latency)
            && !has_room(&self.ready, self.known.len(), latency)
    }

    /// Returns true if an effect may enter a memory that other parties have filled. It must not overtake those of its own.
    pub(super) fn may_pass_backlog(&self, work: &PendingEffect) -> bool {
        self.ready.has_own_room(work.row.latency, work.party)
            && !self.ahead[work.row.latency as usize].has_earlier(work.party, work.row.progress.due)
    }

    pub(super) fn next_page_ahead(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        if self.refill.pause_end(now.at).is_some() {
            return None;
        }
        let (latency, at) =
            Latency::ALL.into_iter().filter(|one| self.has_backlog(*one)).find_map(|one| {
                let from =
                    self.ahead[one as usize].next_page(now.at, |party| self.ready.is_short(one, party));
                Some((one, from?))
            })?;
        let held = now.shards.list_held();
        Some(WorkerAction::Read(StoreRead::PageAhead(DuePage { latency, at, limit: PAGE, held })))
    }

    pub(super) fn next_page_ahead_at(&self, now: Timestamp) -> Option<Timestamp> {
        let times = Latency::ALL
            .into_iter()
            .filter(|one| self.has_backlog(*one))
            .filter_map(|one| self.ahead[one as usize].wake_at(|party| self.ready.is_short(one, party)));
        times.min().map(|at| at.max(self.refill.pause_end(now).unwrap_or(at)))
    }

    /// Takes a page of effects that are due at `page.at` or later.
    pub(crate) fn on_page_ahead(
        &mut self,
        page: &DuePage,
        rows: Result<Vec<OutboxRow>, NoAnswer>,
        now: &SchedulerContext<'_>,
    ) {
        let Ok(rows) = rows else { return self.refill.pause(now.at) };
        let lane = page.latency as usize;
        self.ahead[lane].pass_page(page.at, rows.last().map(|row| row.progress.due), now.at);
        for row in rows {
            let Some(epoch) = page.held.get(&row.entity.shard()) else { continue };
            let work = PendingEffect::new(row, *epoch);
            if self.known.contains_key(&work.key()) {
                continue;
            }
            if work.row.progress.due <= now.at && self.may_pass_backlog(&work) {
                self.admit(work, now);
            } else {
                self.note_left(&work.row, work.row.progress.due);
            }
        }
    }

    /// Records that an effect waits in the store, where it is due at `due`.
    pub(super) fn note_left(&mut self, row: &OutboxRow, due: Timestamp) {
        self.ahead[row.latency as usize].note_left(TurnParty::of(row), due);
    }
}
