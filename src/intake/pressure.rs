//! Lets accepting go before draining: a sender gives up after seconds, while a request that is stored can wait.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Senders are pressing if this many requests are accepted within [`WINDOW`], and one of them has waited for [`WAITED_MIN`].
const REQUESTS_MIN: usize = 600;
const WINDOW: Duration = Duration::from_millis(250);
const WAITED_MIN: Duration = Duration::from_millis(20);

/// The time for which the drains then give way.
const LASTS: Duration = Duration::from_secs(1);

/// A spike ends after this time without pressure.
const CALM: Duration = Duration::from_secs(10);

/// A longer spike is the new load. Giving way to it would fill the intake, even if the node could keep up.
const SPIKE_MAX: Duration = Duration::from_mins(2);

/// Tells the drains of this node when to give way.
#[derive(Debug, Default)]
pub(crate) struct SenderPressure(Mutex<PressureHistory>);

#[derive(Debug, Default)]
struct PressureHistory {
    /// The beginning of the current window, its requests, and their longest wait.
    window: Option<(Instant, usize, Duration)>,
    /// The first and the last time at which senders were pressing in this spike.
    spike: Option<(Instant, Instant)>,
}

impl SenderPressure {
    /// Notes that `requests` were accepted together, of which the first has `waited`.
    pub(crate) fn note(&self, requests: usize, waited: Duration) {
        let (now, mut history) = (Instant::now(), self.0.lock());
        history.window.take_if(|(began, ..)| now - *began > WINDOW);
        let (_, count, longest) = history.window.get_or_insert((now, 0, waited));
        (*count, *longest) = (*count + requests, waited.max(*longest));
        if *count >= REQUESTS_MIN && *longest >= WAITED_MIN {
            let first = history.spike.filter(|(_, last)| now - *last < CALM).map_or(now, |(first, _)| first);
            history.spike = Some((first, now));
        }
    }

    pub(crate) fn is_high(&self) -> bool {
        self.0.lock().spike.is_some_and(|(first, last)| last.elapsed() < LASTS && last - first < SPIKE_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn drains_give_way_to_many_slow_answers_for_two_minutes_at_most() {
        let pressure = SenderPressure::default();
        for (seconds, rate, waited_ms, is_high) in [
            (5, 1_000, 90, false),
            (5, 9_000, 9, false),
            (110, 9_000, 30, true),
            (20, 9_000, 30, false),
            (11, 10, 1, false),
            (1, 9_000, 30, true),
            (2, 10, 1, false),
        ] {
            for _ in 0..seconds * 10 {
                tokio::time::advance(Duration::from_millis(100)).await;
                pressure.note(rate / 10, Duration::from_millis(waited_ms));
            }
            assert_eq!(pressure.is_high(), is_high, "{seconds} s at {rate}/s");
        }
    }
}
