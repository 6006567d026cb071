//! The only place that reads the clock and draws random numbers. All other code receives them.

mod backoff;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use syncline_model::time::Timestamp;
use tokio::time::Instant;

pub use backoff::Backoff;

/// A source of the current time.
pub trait Clock: Debug + Send + Sync + 'static {
    /// Returns the current time, in UTC.
    fn now(&self) -> Timestamp;

    /// Returns how long the machine has been suspended since it started. `Instant` does not count that time, but it passes for every other
    /// machine.
    fn time_suspended(&self) -> Duration {
        Duration::ZERO
    }
}

/// A shared clock.
pub type SharedClock = Arc<dyn Clock>;

/// The machine's clock.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    #[expect(clippy::disallowed_methods, reason = "this is the one reader of the clock")]
    fn now(&self) -> Timestamp {
        let since = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .expect("the machine's clock is set after 1970");
        Timestamp(
            i64::try_from(since.as_millis()).expect("the machine's clock is set before the year 292,278,994"),
        )
    }

    #[cfg(target_os = "linux")]
    fn time_suspended(&self) -> Duration {
        use rustix::time::{ClockId, clock_gettime};
        let read = |clock| Duration::try_from(clock_gettime(clock)).unwrap_or_default();
        // In this order a pause between the two readings makes the result smaller, never larger.
        let with_suspension = read(ClockId::Boottime);
        with_suspension.saturating_sub(read(ClockId::Monotonic))
    }
}

/// A starting point for measuring elapsed time, including time during which the machine was suspended. Setting the clock back does not
/// affect it.
#[derive(Debug, Clone, Copy)]
pub struct Moment {
    at: Instant,
    suspended: Duration,
}

impl Moment {
    /// Returns the current moment.
    pub fn now(clock: &dyn Clock) -> Self {
        Self { at: Instant::now(), suspended: clock.time_suspended() }
    }

    /// Returns the time since this moment.
    pub fn age(&self, clock: &dyn Clock) -> Duration {
        self.at.elapsed() + clock.time_suspended().saturating_sub(self.suspended)
    }
}

/// Returns the machine's time with all its digits, for spans. Decisions take theirs from a [`Clock`].
#[expect(clippy::disallowed_methods, reason = "spans are shorter than the milliseconds of a timestamp")]
pub fn read_precise_time() -> std::time::SystemTime {
    std::time::SystemTime::now()
}

/// Returns a random seed, for values that only have to differ between processes, such as pauses between attempts.
#[expect(clippy::disallowed_methods, reason = "this is the one source of chance")]
pub fn seed() -> u64 {
    rand::random()
}

/// A clock that follows tokio's, so that tests and the simulation can pause and advance it.
#[derive(Debug, Clone, Copy)]
pub struct TokioClock {
    base: Timestamp,
    start: tokio::time::Instant,
}

impl TokioClock {
    /// Creates a clock that shows `base` now.
    pub fn starting_at(base: Timestamp) -> Self {
        Self { base, start: tokio::time::Instant::now() }
    }
}

impl Clock for TokioClock {
    fn now(&self) -> Timestamp {
        self.base.plus(self.start.elapsed())
    }
}

#[cfg(test)]
mod tests {

    use parking_lot::Mutex;

    use super::*;

    /// A clock whose suspended time the test sets.
    #[derive(Debug, Default)]
    struct Sleeper(Mutex<Duration>);

    impl Clock for Sleeper {
        fn now(&self) -> Timestamp {
            Timestamp(0)
        }

        fn time_suspended(&self) -> Duration {
            *self.0.lock()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn time_passes_also_while_the_machine_sleeps() {
        let clock = Sleeper::default();
        *clock.0.lock() = Duration::from_secs(100);
        let moment = Moment::now(&clock);
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!(moment.age(&clock), Duration::from_secs(1), "what it slept before does not count");
        *clock.0.lock() += Duration::from_secs(7);
        assert_eq!(moment.age(&clock), Duration::from_secs(8));
    }

    #[test]
    fn a_machine_that_is_awake_sleeps_no_further() {
        let before = SystemClock.time_suspended();
        assert!(SystemClock.time_suspended().abs_diff(before) < Duration::from_secs(1), "{before:?}");
    }
}
