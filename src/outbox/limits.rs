//! Rate, throttling and circuit breaker of a connector, as pure rules: the time is an argument.
//!
//! The token bucket is our own, because the crate `governor` owns its clock and its state. The scheduler must pass the time in, and read
//! how many tokens are left without taking one.

use std::time::Duration;

use syncline_model::time::Timestamp;

pub use syncline_connector::contract::{BreakerRule, Rate};

/// A token bucket (Turner, 1986). Counts in whole numbers and keeps remainders, so that no rate drifts.
#[derive(Debug, Clone)]
pub struct Bucket {
    rate: Rate,
    /// Tokens times `per` in milliseconds.
    level: u64,
    at: Timestamp,
}

impl Bucket {
    /// Creates a full bucket.
    pub fn new(rate: Rate, now: Timestamp) -> Self {
        let mut bucket = Self { rate, level: 0, at: now };
        bucket.level = bucket.capacity();
        bucket
    }

    /// Returns the size of one token in the bucket's internal units.
    fn token_cost(&self) -> u64 {
        u64::try_from(self.rate.per.as_millis()).unwrap_or(u64::MAX).max(1)
    }

    fn capacity(&self) -> u64 {
        self.token_cost().saturating_mul(u64::from(self.rate.burst.max(1)))
    }

    fn fill(&mut self, now: Timestamp) {
        let passed = u64::try_from(now.since(self.at).as_millis()).unwrap_or(u64::MAX);
        let gained = passed.saturating_mul(u64::from(self.rate.calls));
        // Keep the surplus above a full bucket that comes from waiting whole milliseconds, up to less than a token.
        let remainder = u64::from(self.rate.calls.saturating_sub(1)).min(self.token_cost() - 1);
        self.level = self.level.saturating_add(gained).min(self.capacity().saturating_add(remainder));
        self.at = self.at.max(now);
    }

    /// Takes a token. The error is the time when the next one is available.
    pub fn take(&mut self, now: Timestamp) -> Result<(), Timestamp> {
        self.fill(now);
        let token = self.token_cost();
        if self.level >= token {
            self.level -= token;
            return Ok(());
        }
        let missing = (token - self.level).div_ceil(u64::from(self.rate.calls.max(1)));
        Err(now.plus(Duration::from_millis(missing)))
    }

    /// Returns the number of calls that may start at once.
    pub fn tokens_left(&mut self, now: Timestamp) -> u32 {
        self.fill(now);
        u32::try_from(self.level / self.token_cost()).unwrap_or(u32::MAX)
    }
}

/// The breaker's answer to whether calls may start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BreakerGate {
    /// Calls may start.
    Open,
    /// One trial call may start; others wait for its end.
    Trial,
    /// No call may start before this time.
    Until(Timestamp),
    /// No call may start before the trial call has ended.
    Waiting,
}

/// A circuit breaker: it pauses a connector, never an entity.
#[derive(Debug, Clone)]
pub struct Breaker {
    rule: BreakerRule,
    failures: u32,
    open_until: Option<Timestamp>,
    trying: bool,
}

impl Breaker {
    /// Creates a closed breaker.
    pub fn new(rule: BreakerRule) -> Self {
        Self { rule, failures: 0, open_until: None, trying: false }
    }

    /// Returns whether a call may start.
    pub fn gate(&self, now: Timestamp) -> BreakerGate {
        match self.open_until {
            None => BreakerGate::Open,
            Some(_) if self.trying => BreakerGate::Waiting,
            Some(until) if now < until => BreakerGate::Until(until),
            Some(_) => BreakerGate::Trial,
        }
    }

    /// Records that a call started.
    pub fn record_start(&mut self) {
        self.trying = self.open_until.is_some();
    }

    /// Records that a call ended. `sound` is true if the system answered normally, whatever it said about the effect.
    pub fn record_end(&mut self, sound: bool, now: Timestamp) {
        self.trying = false;
        if sound {
            self.failures = 0;
            self.open_until = None;
            return;
        }
        self.failures = self.failures.saturating_add(1);
        if self.failures >= self.rule.failures {
            self.open_until = Some(now.plus(self.rule.open_for));
        }
    }

    /// Records that a call was given up without learning anything.
    pub fn record_abandoned(&mut self) {
        self.trying = false;
    }

    /// Opens the breaker because another node has opened it: no call may start before `until`.
    pub fn hold_open(&mut self, until: Timestamp) {
        self.open_until = self.open_until.max(Some(until));
    }

    /// Closes the breaker because another node has found that the system works again.
    pub fn close(&mut self) {
        if self.open_until.take().is_some() {
            self.failures = 0;
        }
    }

    /// Returns when the breaker lets a trial call through; `None` if it is closed.
    pub fn open_until(&self) -> Option<Timestamp> {
        self.open_until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(at: i64) -> Timestamp {
        Timestamp(at)
    }

    #[test]
    fn a_burst_then_the_rate() {
        let rate = Rate { calls: 50, per: Duration::from_secs(1), burst: 3 };
        let mut bucket = Bucket::new(rate, ms(0));
        assert_eq!((0..4).map(|_| bucket.take(ms(0)).is_ok()).collect::<Vec<_>>(), [true, true, true, false]);
        assert_eq!(bucket.take(ms(0)), Err(ms(20)));
        assert_eq!(bucket.take(ms(20)), Ok(()));
        assert_eq!(bucket.tokens_left(ms(1_000)), 3, "never more than the burst");
    }

    #[test]
    fn no_rate_drifts() {
        let rate = Rate { calls: 7, per: Duration::from_mins(1), burst: 1 };
        let mut bucket = Bucket::new(rate, ms(0));
        let mut now = ms(0);
        let mut taken = 0;
        while now <= ms(3_600_000) {
            match bucket.take(now) {
                Ok(()) => taken += 1,
                Err(at) => now = at,
            }
        }
        assert_eq!(taken, 7 * 60 + 1);
    }

    #[test]
    fn a_clock_that_steps_back_gives_nothing_away() {
        let mut bucket = Bucket::new(Rate { calls: 1, per: Duration::from_secs(1), burst: 1 }, ms(5_000));
        assert_eq!(bucket.take(ms(5_000)), Ok(()));
        assert!(bucket.take(ms(1_000)).is_err());
        assert!(bucket.take(ms(5_500)).is_err());
    }

    #[test]
    fn the_breaker_opens_lets_one_try_and_closes() {
        let mut breaker = Breaker::new(BreakerRule { failures: 2, open_for: Duration::from_secs(5) });
        breaker.record_end(false, ms(0));
        breaker.record_end(true, ms(0));
        breaker.record_end(false, ms(0));
        assert_eq!(breaker.gate(ms(0)), BreakerGate::Open, "only failures in a row count");
        breaker.record_end(false, ms(10));
        assert_eq!(breaker.gate(ms(11)), BreakerGate::Until(ms(5_010)));
        assert_eq!(breaker.gate(ms(5_010)), BreakerGate::Trial);
        breaker.record_start();
        assert_eq!(breaker.gate(ms(5_010)), BreakerGate::Waiting);
        breaker.record_end(false, ms(5_020));
        assert_eq!(breaker.gate(ms(5_021)), BreakerGate::Until(ms(10_020)));
        breaker.record_start();
        breaker.record_end(true, ms(10_030));
        assert_eq!(breaker.gate(ms(10_030)), BreakerGate::Open);
    }
}
