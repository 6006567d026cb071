//! Retry policy for effects.

use std::time::Duration;

use rand::{Rng, RngExt as _};

use crate::time::Timestamp;

/// The two obsolete forms of an HTTP date, which recipients must still accept (RFC 9110, 5.6.7).
const OLD_DATES: [&str; 2] = ["%A, %d-%b-%y %H:%M:%S GMT", "%a %b %e %H:%M:%S %Y"];

/// A retry policy: exponential backoff with full jitter, limited in time and number of attempts.
///
/// Full jitter (Brooker, 2015): each pause is drawn uniformly from zero to `base * 2^attempts`, at most `cap`, so that calls that failed
/// together are not retried together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryPolicy {
    /// Maximum pause after the first attempt.
    pub base: Duration,
    /// Maximum pause after any attempt.
    pub cap: Duration,
    /// Time after which the effect is given up, counted from when it was first due.
    pub within: Duration,
    /// Number of attempts after which the effect is given up.
    pub attempts_max: u32,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self {
            base: Duration::from_millis(200),
            cap: Duration::from_mins(1),
            within: Duration::from_hours(24),
            attempts_max: 1_000,
        }
    }
}

/// The next step after an attempt that did not end the effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetryDecision {
    /// Retry, but not before this time.
    At(Timestamp),
    /// Give up: no attempts are left.
    TooMany,
    /// Give up: the time is over, or will be before the system accepts another call.
    TooLate,
}

impl RetryPolicy {
    /// Returns the maximum pause after this number of attempts.
    pub fn max_pause(&self, attempts: u32) -> Duration {
        let factor = 1_u32.checked_shl(attempts.saturating_sub(1)).unwrap_or(u32::MAX);
        self.base.saturating_mul(factor).min(self.cap)
    }

    /// Draws a pause uniformly from zero to the maximum after this number of attempts.
    pub fn draw_pause(&self, attempts: u32, rng: &mut impl Rng) -> Duration {
        let most = u64::try_from(self.max_pause(attempts).as_millis()).unwrap_or(u64::MAX);
        Duration::from_millis(rng.random_range(0..=most))
    }

    /// Decides what follows attempt number `attempts`, which ended at `now`, for an effect first due at `began`. `not_before` is the time
    /// requested by the system.
    ///
    /// Shortens the last pause so that a final attempt is made when the time runs out, but never before `not_before`.
    pub fn decide_next(
        &self,
        attempts: u32,
        began: Timestamp,
        now: Timestamp,
        not_before: Option<Timestamp>,
        rng: &mut impl Rng,
    ) -> RetryDecision {
        let pause = self.draw_pause(attempts, rng);
        if attempts >= self.attempts_max {
            return RetryDecision::TooMany;
        }
        let end = began.plus(self.within);
        if now >= end || not_before.is_some_and(|at| at > end) {
            return RetryDecision::TooLate;
        }
        let due = now.plus(pause).min(end).max(not_before.unwrap_or(now));
        debug_assert!((now..=end).contains(&due), "a retry must be due between now and its deadline");
        RetryDecision::At(due)
    }
}

/// Parses `Retry-After` (RFC 9110, 10.2.3): seconds, an HTTP date or RFC 3339. `None` if it is none of them. Of several numbers, as a
/// proxy makes of several headers, the largest counts.
pub fn parse_retry_time(text: &str, now: Timestamp) -> Option<Timestamp> {
    let mut latest: Option<Timestamp> = None;
    let mut rest = text;
    // A date has a comma too, so only numbers are split off.
    while let Some((first, after)) = rest.split_once(',')
        && first.trim().parse::<f64>().is_ok()
    {
        latest = latest.max(parse_single_time(first.trim(), now));
        rest = after;
    }
    latest.max(parse_single_time(rest.trim(), now))
}

fn parse_single_time(text: &str, now: Timestamp) -> Option<Timestamp> {
    if let Ok(seconds) = text.parse::<u64>() {
        return Some(now.plus(Duration::from_secs(seconds)));
    }
    // Some vendors send fractions of a second.
    if let Some((seconds, fraction)) = text.split_once('.')
        && fraction.bytes().all(|b| b.is_ascii_digit())
        && let Ok(seconds) = seconds.parse::<u64>()
    {
        return Some(now.plus(Duration::from_secs(seconds.saturating_add(1))));
    }
    if let Ok(date) = jiff::fmt::rfc2822::parse(text) {
        return Some(Timestamp(date.timestamp().as_millisecond()));
    }
    let old = OLD_DATES.into_iter().find_map(|pattern| jiff::civil::DateTime::strptime(pattern, text).ok());
    old.map_or_else(|| Timestamp::parse(text), |utc| Timestamp::parse_date(&utc.to_string()))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng as _;
    use rand::rngs::StdRng;

    use super::*;

    const RETRY: RetryPolicy = RetryPolicy {
        base: Duration::from_millis(200),
        cap: Duration::from_mins(1),
        within: Duration::from_hours(1),
        attempts_max: 5,
    };

    #[test]
    fn the_ceiling_doubles_up_to_the_cap() {
        let millis: Vec<_> = [1, 2, 3, 9, 10, 64, u32::MAX].map(|n| RETRY.max_pause(n).as_millis()).into();
        assert_eq!(millis, [200, 400, 800, 51_200, 60_000, 60_000, 60_000]);
    }

    #[test]
    fn pauses_fill_the_whole_span_and_repeat_under_one_seed() {
        let draw = |seed| {
            let mut rng = StdRng::seed_from_u64(seed);
            (0..1_000).map(|_| RETRY.draw_pause(4, &mut rng).as_millis()).collect::<Vec<_>>()
        };
        let pauses = draw(7);
        assert!(pauses.iter().all(|ms| *ms <= 1_600));
        assert!(pauses.iter().any(|ms| *ms < 100) && pauses.iter().any(|ms| *ms > 1_500), "full jitter");
        assert_eq!(pauses, draw(7));
        assert_ne!(pauses, draw(8));
    }

    #[test]
    fn it_ends_after_the_last_attempt_or_when_the_time_is_over() {
        let mut rng = StdRng::seed_from_u64(1);
        let mut next =
            |attempts, now| RETRY.decide_next(attempts, Timestamp(0), Timestamp(now), None, &mut rng);
        assert!(matches!(next(4, 1_000), RetryDecision::At(_)));
        assert_eq!(next(5, 1_000), RetryDecision::TooMany);
        assert_eq!(next(1, 3_600_000), RetryDecision::TooLate);
        assert!(matches!(next(4, 3_599_999), RetryDecision::At(at) if at <= Timestamp(3_600_000)));
    }

    #[test]
    fn what_the_system_asked_for_is_kept() {
        let mut rng = StdRng::seed_from_u64(1);
        let asked = Some(Timestamp(90_000));
        let next = RETRY.decide_next(1, Timestamp(0), Timestamp(10), asked, &mut rng);
        assert_eq!(next, RetryDecision::At(Timestamp(90_000)));
        let beyond = Some(Timestamp(3_600_001));
        assert_eq!(
            RETRY.decide_next(1, Timestamp(0), Timestamp(10), beyond, &mut rng),
            RetryDecision::TooLate
        );
    }

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let now = Timestamp::parse("2026-11-23T10:00:00Z").expect("a time");
        assert_eq!(parse_retry_time(" 120 ", now), Some(now.plus(Duration::from_mins(2))));
        assert_eq!(parse_retry_time("1.5", now), Some(now.plus(Duration::from_secs(2))));
        assert_eq!(
            parse_retry_time("Mon, 23 Nov 2026 10:02:00 GMT", now),
            Some(now.plus(Duration::from_mins(2)))
        );
        assert_eq!(parse_retry_time("8, 10", now), Some(now.plus(Duration::from_secs(10))));
        assert_eq!(parse_retry_time("soon", now), None);
        assert_eq!(parse_retry_time("-5", now), None);
        for date in ["Monday, 23-Nov-26 10:02:00 GMT", "Mon Nov 23 10:02:00 2026", "2026-11-23T10:02:00Z"] {
            assert_eq!(parse_retry_time(date, now), Some(now.plus(Duration::from_mins(2))), "{date}");
        }
    }

    #[test]
    fn a_retry_after_with_any_number_of_values_needs_no_stack() {
        assert_eq!(parse_retry_time(&"1,".repeat(200_000), Timestamp(0)), Some(Timestamp(1_000)));
    }
}
