//! Decides whether an entity is loaded on the caller's thread.
//!
//! A load from pages in memory takes less time than handing it to another thread and back. One that waits for the disk must not hold up
//! the runtime. Which of the two a load is shows only afterwards, so the loads before it decide.

use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::time::Duration;

/// A load that takes longer than this has probably waited for the disk.
const SLOW: Duration = Duration::from_micros(500);

/// The number of fast loads on other threads after which a slow one is forgotten.
const FAST_NEEDED: u32 = 16;

/// Counts the loads that run on callers' threads, and the fast ones that are still needed before the next may.
#[derive(Debug, Default)]
pub(super) struct InlineLoads {
    fast_needed: AtomicU32,
    running: AtomicUsize,
}

impl InlineLoads {
    /// Runs `load` at once if the latest loads were fast and another of the runtime's `workers` stays free. Otherwise returns `None`.
    pub(super) fn try_run<T>(&self, workers: usize, load: impl FnOnce() -> T) -> Option<T> {
        if self.fast_needed.load(Ordering::Relaxed) > 0 {
            return None;
        }
        let running = self.running.fetch_add(1, Ordering::Relaxed) + 1;
        let loaded = (running < workers).then(load);
        self.running.fetch_sub(1, Ordering::Relaxed);
        loaded
    }

    /// Notes how long a load took, on whichever thread.
    pub(super) fn note(&self, took: Duration) {
        if took > SLOW {
            self.fast_needed.store(FAST_NEEDED, Ordering::Relaxed);
        } else {
            let _ = self.fast_needed.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |n| n.checked_sub(1));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_slow_load_the_next_ones_leave_the_runtime_until_they_are_fast_again() {
        let loads = InlineLoads::default();
        assert_eq!(loads.try_run(2, || 1), Some(1));
        loads.note(SLOW * 2);
        for _ in 0..FAST_NEEDED {
            assert_eq!(loads.try_run(2, || 1), None);
            loads.note(SLOW / 2);
        }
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
