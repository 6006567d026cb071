//! Lets accepting go before draining: a sender gives up after seconds, while a request that is stored can wait.
//!
//! Answers become quick again because the drains give way. A drain that then resumed at full speed would delay them at once, and senders
//! would open thousands of connections. So it gains speed step by step, like TCP after a loss (additive increase).

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Senders are pressing if this many requests are accepted within [`WINDOW`], and one of them has waited for [`WAITED_MIN`].
const REQUESTS_MIN: usize = 600;
const WINDOW: Duration = Duration::from_millis(250);
const WAITED_MIN: Duration = Duration::from_millis(20);

/// A drain that gives way works in portions, with this pause after each.
pub(crate) const PORTION_PAUSE: Duration = Duration::from_millis(25);

/// The size of a portion under pressure, and its growth with each second without.
const PORTION_STEP: usize = 16;

/// The drains stop giving way once the requests have been few for this long.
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
    /// The last time at which a window had [`REQUESTS_MIN`].
    crowded_at: Option<Instant>,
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
        if *count < REQUESTS_MIN {
            return;
        }
        if *longest >= WAITED_MIN {
            let first = history.spike.filter(|(_, last)| now - *last < CALM).map_or(now, |(first, _)| first);
            history.spike = Some((first, now));
        }
        history.crowded_at = Some(now);
    }

    /// Returns the number of requests or entities after which a drain must pause; `None` if it need not give way.
    pub(crate) fn find_portion(&self) -> Option<usize> {
        let history = self.0.lock();
        let (first, last) = history.spike?;
        let calm = last.elapsed();
        let gives_way = calm < CALM && last - first < SPIKE_MAX && history.crowded_at?.elapsed() < LASTS;
        gives_way.then_some(PORTION_STEP * (1 + usize::try_from(calm.as_secs()).ok()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn drains_give_way_to_many_slow_answers_for_two_minutes_at_most_and_resume_step_by_step() {
        let pressure = SenderPressure::default();
        for (seconds, rate, waited_ms, portion) in [
            (6, 1_000, 90, None),
            (5, 9_000, 9, None),
            (110, 9_000, 30, Some(16)),
            (20, 9_000, 30, None),
            (11, 10, 1, None),
            (1, 9_000, 30, Some(16)),
            (2, 10, 1, None),
            (1, 9_000, 30, Some(16)),
            (4, 9_000, 9, Some(80)),
            (7, 9_000, 9, None),
        ] {
            for _ in 0..seconds * 10 {
                tokio::time::advance(Duration::from_millis(100)).await;
                pressure.note(rate / 10, Duration::from_millis(waited_ms));
            }
            assert_eq!(pressure.find_portion(), portion, "{seconds} s at {rate}/s");
        }
    }
}
