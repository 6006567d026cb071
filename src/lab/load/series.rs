//! The results of each second of a run. A message counts in the second in which it was due, whenever it was answered.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;

use super::tally::{SendFailure, SendOutcome};

/// The results of the messages that were due in one second. Latencies count from the due time and have two significant digits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct LoadSecond {
    /// Seconds since the start of the measurement.
    pub second: u64,
    /// Messages that were due: the sum of the acknowledged, refused, failed and unsent ones.
    pub due: u64,
    /// Messages that left the generator: all that got a connection.
    pub sent: u64,
    /// Messages answered with 2xx.
    pub acknowledged: u64,
    /// Messages with another answer that has `Retry-After`.
    pub refused_with_retry_after: u64,
    /// Messages with another answer that has none.
    pub refused_without_retry_after: u64,
    /// Messages without an answer, including those for which connecting failed.
    pub failed: u64,
    /// Messages for which no connection was free in time.
    pub unsent: u64,
    /// Median latency of the acknowledged messages, in microseconds.
    pub acknowledged_p50_us: Option<u64>,
    /// Their 99th percentile.
    pub acknowledged_p99_us: Option<u64>,
    /// Median latency of the refused messages, in microseconds.
    pub refused_p50_us: Option<u64>,
    /// Their 99th percentile.
    pub refused_p99_us: Option<u64>,
    /// Memory of all measured processes at the end of the second, in bytes.
    pub rss_bytes: Option<u64>,
}

/// The counts of each second. Takes some kilobytes a second.
#[derive(Debug, Clone, Default)]
pub(super) struct LoadSeries(BTreeMap<u64, SecondTally>);

/// The counts of one second. Latencies are in microseconds.
#[derive(Debug, Clone)]
struct SecondTally {
    acknowledged: Histogram<u32>,
    refused: Histogram<u32>,
    /// Refusals with `Retry-After`.
    deferred: u64,
    /// Messages that were sent and not answered.
    unanswered: u64,
    /// Messages for which connecting failed.
    unconnected: u64,
    unsent: u64,
}

impl Default for SecondTally {
    fn default() -> Self {
        let empty = || Histogram::<u32>::new(2).expect("two digits are few");
        Self {
            acknowledged: empty(),
            refused: empty(),
            deferred: 0,
            unanswered: 0,
            unconnected: 0,
            unsent: 0,
        }
    }
}

impl LoadSeries {
    /// Records the result of a message that was due in `second`.
    pub(super) fn record(&mut self, second: u64, end: SendOutcome, latency: Duration) {
        let tally = self.0.entry(second).or_default();
        let us = u64::from(u32::try_from(latency.as_micros()).unwrap_or(u32::MAX));
        match end {
            SendOutcome::Answered(200..300) => tally.acknowledged.record(us).expect("the histogram grows"),
            SendOutcome::Answered(_) | SendOutcome::Deferred(_) => {
                tally.refused.record(us).expect("the histogram grows");
                tally.deferred += u64::from(matches!(end, SendOutcome::Deferred(_)));
            }
            SendOutcome::Failed(SendFailure::Connect) => tally.unconnected += 1,
            SendOutcome::Failed(_) => tally.unanswered += 1,
            SendOutcome::Unsent => tally.unsent += 1,
        }
    }

    /// Adds the counts of another thread.
    pub(super) fn add(&mut self, other: &Self) {
        for (second, more) in &other.0 {
            let tally = self.0.entry(*second).or_default();
            tally.acknowledged.add(&more.acknowledged).expect("the histogram grows");
            tally.refused.add(&more.refused).expect("the histogram grows");
            tally.deferred += more.deferred;
            tally.unanswered += more.unanswered;
            tally.unconnected += more.unconnected;
            tally.unsent += more.unsent;
        }
    }

    /// Returns a row for each entry of `rss`, which has the memory at the end of each second.
    pub(super) fn to_rows(&self, rss: &[Option<u64>]) -> Vec<LoadSecond> {
        let mut rows = Vec::with_capacity(rss.len());
        for (second, rss_bytes) in (0_u64..).zip(rss.iter().copied()) {
            let counts = self.0.get(&second).map_or_default(SecondTally::to_row);
            rows.push(LoadSecond { second, rss_bytes, ..counts });
        }
        rows
    }
}

impl SecondTally {
    fn to_row(&self) -> LoadSecond {
        let at =
            |of: &Histogram<u32>, quantile: f64| (!of.is_empty()).then(|| of.value_at_quantile(quantile));
        let sent = self.acknowledged.len() + self.refused.len() + self.unanswered;
        LoadSecond {
            due: sent + self.unconnected + self.unsent,
            sent,
            acknowledged: self.acknowledged.len(),
            refused_with_retry_after: self.deferred,
            refused_without_retry_after: self.refused.len() - self.deferred,
            failed: self.unanswered + self.unconnected,
            unsent: self.unsent,
            acknowledged_p50_us: at(&self.acknowledged, 0.5),
            acknowledged_p99_us: at(&self.acknowledged, 0.99),
            refused_p50_us: at(&self.refused, 0.5),
            refused_p99_us: at(&self.refused, 0.99),
            ..LoadSecond::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_message_is_in_one_count_of_its_second() {
        let mut one = LoadSeries::default();
        for (end, us) in [
            (SendOutcome::Answered(200), 100),
            (SendOutcome::Deferred(429), 20),
            (SendOutcome::Answered(500), 20),
            (SendOutcome::Failed(SendFailure::Timeout), 1),
            (SendOutcome::Failed(SendFailure::Connect), 1),
            (SendOutcome::Unsent, 1),
        ] {
            one.record(1, end, Duration::from_micros(us));
        }
        let mut both = one.clone();
        both.add(&one);
        let busy = LoadSecond {
            second: 1,
            due: 12,
            sent: 8,
            acknowledged: 2,
            refused_with_retry_after: 2,
            refused_without_retry_after: 2,
            failed: 4,
            unsent: 2,
            acknowledged_p50_us: Some(100),
            acknowledged_p99_us: Some(100),
            refused_p50_us: Some(20),
            refused_p99_us: Some(20),
            rss_bytes: Some(7),
        };
        assert_eq!(both.to_rows(&[None, Some(7)]), [LoadSecond::default(), busy]);
    }

    #[test]
    fn a_long_latency_is_not_cut_off() {
        let (mut one, mut total) = (LoadSeries::default(), LoadSeries::default());
        one.record(0, SendOutcome::Answered(200), Duration::from_secs(9));
        total.add(&one);
        let p99 = total.to_rows(&[None])[0].acknowledged_p99_us.expect("one was acknowledged");
        assert!(p99.abs_diff(9_000_000) < 90_000, "{p99}");
    }
}
