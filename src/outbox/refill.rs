//! Decides when the worker of a connector reads due effects from the store: if it may hold some that were not announced or did not fit into memory, when
//! the next retry is due, and unprompted every [`SWEEP`]. Each latency has pages of its own.

use std::time::Duration;

use syncline_model::class::Latency;
use syncline_model::time::Timestamp;

/// Minimum time between two pages, so that retries due a millisecond apart share one.
const PAGE_PAUSE: Duration = Duration::from_millis(10);

/// Time between two unprompted reads of the store. They find effects left behind by a lost hint or a moved shard.
pub(super) const SWEEP: Duration = Duration::from_secs(15);

/// The time for which a connector waits after the store did not answer.
pub(super) const STORE_PAUSE: Duration = Duration::from_secs(1);

/// One value for each latency.
pub(super) type ByLatency<T> = [T; Latency::ALL.len()];

pub(super) const ALL_LATENCIES: ByLatency<bool> = [true; Latency::ALL.len()];

/// The times at which the store is read.
#[derive(Debug)]
pub(super) struct RefillSchedule {
    /// True if the store may hold more effects that are due.
    more: ByLatency<bool>,
    /// The earliest time of the next page.
    page_at: ByLatency<Timestamp>,
    /// The number of latencies that had their turn in this round.
    turns: usize,
    /// The time at which the next effect in the store is due, as far as known.
    next_due: Option<Timestamp>,
    sweep_at: Timestamp,
    paused_until: Timestamp,
}

impl RefillSchedule {
    /// Creates a schedule that reads everything at once.
    pub(super) fn new(now: Timestamp) -> Self {
        Self {
            more: ALL_LATENCIES,
            page_at: [now; Latency::ALL.len()],
            turns: 0,
            next_due: None,
            sweep_at: now.plus(SWEEP),
            paused_until: now,
        }
    }

    /// Records that the store may hold more effects of `latency` that are due.
    pub(super) fn expect_more(&mut self, latency: Latency) {
        self.more[latency as usize] = true;
    }

    /// Returns true if the store may hold more effects of `latency` that are due.
    pub(super) fn expects_more(&self, latency: Latency) -> bool {
        self.more[latency as usize]
    }

    /// Records that the store may hold more effects of any latency that are due.
    pub(super) fn expect_more_of_all(&mut self) {
        self.more = ALL_LATENCIES;
    }

    /// Records that an effect in the store will be due.
    pub(super) fn remember_due(&mut self, due: Timestamp) {
        self.next_due = Some(self.next_due.map_or(due, |next| next.min(due)));
    }

    /// Records that the store did not answer.
    pub(super) fn pause(&mut self, now: Timestamp) {
        self.paused_until = now.plus(STORE_PAUSE);
        self.more = ALL_LATENCIES;
    }

    /// Returns the end of the pause after the store did not answer; `None` if there is none.
    pub(super) fn pause_end(&self, now: Timestamp) -> Option<Timestamp> {
        Some(self.paused_until).filter(|until| *until > now)
    }

    /// Begins a round, in which each latency may get one page. Returns true if it is time for an unprompted read.
    pub(super) fn begin_round(&mut self, now: Timestamp) -> bool {
        self.turns = 0;
        if self.next_due.is_some_and(|due| due <= now) {
            self.next_due = None;
            self.more = ALL_LATENCIES;
        }
        let sweeps = now >= self.sweep_at;
        if sweeps {
            self.sweep_at = now.plus(SWEEP);
            self.more = ALL_LATENCIES;
        }
        sweeps
    }

    /// Returns the next latency in this round whose page is due, if more of its effects fit into memory.
    pub(super) fn next_page(
        &mut self,
        now: Timestamp,
        has_room: impl Fn(Latency) -> bool,
    ) -> Option<Latency> {
        while let Some(latency) = Latency::ALL.get(self.turns).copied() {
            self.turns += 1;
            if self.page_due(latency).is_some_and(|due| due <= now) && has_room(latency) {
                return Some(latency);
            }
        }
        None
    }

    /// Records that a page is being taken into memory. Whatever is expected from now on counts for the page after it.
    pub(super) fn begin_page(&mut self, latency: Latency) {
        self.more[latency as usize] = false;
    }

    /// Records that a page read at `read_at` is in memory. `more` is true if the store has further effects that are due, and `admitted` if the
    /// page brought any.
    pub(super) fn finish_page(&mut self, latency: Latency, read_at: Timestamp, more: bool, admitted: bool) {
        self.more[latency as usize] |= more;
        self.page_at[latency as usize] =
            read_at.plus(if admitted || !more { PAGE_PAUSE } else { STORE_PAUSE });
    }

    /// Returns when the store is read next, if nothing happens before.
    pub(super) fn wake_at(&self, has_room: impl Fn(Latency) -> bool) -> Timestamp {
        let pages = Latency::ALL.into_iter().filter(|latency| has_room(*latency));
        let pages = pages.filter_map(|latency| self.page_due(latency));
        pages.chain(self.next_due).fold(self.sweep_at, Timestamp::min)
    }

    /// Returns when the next page of `latency` may be read; `None` if the store holds no more effects, as far as known.
    fn page_due(&self, latency: Latency) -> Option<Timestamp> {
        let page = latency as usize;
        self.more[page].then(|| self.page_at[page].max(self.paused_until))
    }
}
