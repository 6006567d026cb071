//! Decides whether an entity is loaded on the caller's thread.
//!
//! A load from pages in memory takes less time than handing it to another thread and back. One that waits for the disk must not hold up
//! the runtime. Which of the two a load is shows only afterwards, so the loads before it decide.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// Loads that take longer than this on average wait for the disk.
const SLOW: Duration = Duration::from_micros(250);

/// The average is over about this many loads. A single slow one says little: on a busy machine its thread may have lost its core.
const LOADS_AVERAGED: u64 = 32;

/// The most that one load counts for, so that the average recovers soon after a long stall.
const COUNTED_MAX: Duration = Duration::from_millis(4);

/// Tracks how long loads take, and how many run on their callers' threads.
#[derive(Debug, Default)]
pub(super) struct InlineLoads {
    /// A moving average, in nanoseconds.
    average: AtomicU64,
    running: AtomicUsize,
}

impl InlineLoads {
    /// Runs `load` at once if the latest loads were fast and another of the runtime's `workers` stays free. Otherwise returns `None`.
    pub(super) fn try_run<T>(&self, workers: usize, load: impl FnOnce() -> T) -> Option<T> {
        if Duration::from_nanos(self.average.load(Ordering::Relaxed)) > SLOW {
            return None;
        }
        let running = self.running.fetch_add(1, Ordering::Relaxed) + 1;
        let loaded = (running < workers).then(load);
        self.running.fetch_sub(1, Ordering::Relaxed);
        loaded
    }

    /// Notes how long a load took, on whichever thread.
    pub(super) fn note(&self, took: Duration) {
        let took = u64::from(took.min(COUNTED_MAX).subsec_nanos());
        let add = |average| Some((average * (LOADS_AVERAGED - 1) + took) / LOADS_AVERAGED);
        let _ = self.average.try_update(Ordering::Relaxed, Ordering::Relaxed, add);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_several_slow_loads_the_next_ones_leave_the_runtime_until_they_are_fast_again() {
        let loads = InlineLoads::default();
        loads.note(Duration::from_secs(1));
        assert_eq!(loads.try_run(2, || 1), Some(1), "one says little");
        (0..2).for_each(|_| loads.note(Duration::from_secs(1)));
        assert_eq!(loads.try_run(2, || 1), None);
        (0..LOADS_AVERAGED).for_each(|_| loads.note(SLOW / 5));
        assert_eq!(loads.try_run(2, || 1), Some(1));
    }

    #[test]
    fn loads_never_occupy_all_workers() {
        let loads = InlineLoads::default();
        assert_eq!(loads.try_run(1, || 1), None);
        assert_eq!(loads.try_run(2, || loads.try_run(2, || 1)), Some(None));
        assert_eq!(loads.try_run(3, || loads.try_run(3, || 1)), Some(Some(1)));
    }
}
