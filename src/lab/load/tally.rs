//! Counts and latency histograms of the results. Every message has exactly one result: answered with a status, failed, or never
//! sent.

use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::Serialize;
use tokio::time::Instant;

use super::series::LoadSeries;

/// Longest latency in the histograms, in nanoseconds: an hour.
const LATENCY_MAX: u64 = 3_600_000_000_000;

/// The reasons why a message got no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SendFailure {
    /// No connection could be opened.
    Connect,
    /// The answer did not arrive in time. The message may have been received.
    Timeout,
    /// The connection closed before the answer. The message may have been received.
    Closed,
    /// The answer was not HTTP/1.1.
    Protocol,
}

/// The result of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SendOutcome {
    /// Answered with this status.
    Answered(u16),
    /// Refused with this status and a `Retry-After` header.
    Deferred(u16),
    /// Sent, or tried, without an answer.
    Failed(SendFailure),
    /// Due, but no connection was free in time.
    Unsent,
}

/// A latency histogram with three significant digits, from a nanosecond to an hour.
#[derive(Debug, Clone)]
pub(super) struct Latencies(Histogram<u64>);

/// Percentiles of the latencies, in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Percentiles {
    /// Half were faster.
    pub p50_us: f64,
    /// One in 10 was slower.
    pub p90_us: f64,
    /// One in 100 was slower.
    pub p99_us: f64,
    /// One in 1,000 was slower.
    pub p99_9_us: f64,
    /// The slowest.
    pub max_us: f64,
}

/// The counts of one worker, or of all.
#[derive(Debug, Clone, Default)]
pub(super) struct LoadTally {
    /// Answers by status.
    pub statuses: BTreeMap<u16, u64>,
    /// Messages without an answer, by reason.
    pub failures: BTreeMap<SendFailure, u64>,
    /// Messages that were due and never sent.
    pub unsent: u64,
    /// Refusals with `Retry-After`. They are also in `statuses`.
    pub deferred: u64,
    /// Messages of the warm-up. No other count includes them.
    pub warm_up: u64,
    /// Duplicates among the measured messages.
    pub duplicates: u64,
    /// Connections that had to be opened again.
    pub reconnects: u64,
    /// Connections at the end, including those that were added because all were busy.
    pub connections: usize,
    /// True if a message had to wait because all connections were busy and no more could be added.
    pub was_full: bool,
    /// Time from due to answered, for messages answered with 2xx.
    pub accepted: Latencies,
    /// Time from due to answered, for all other answers.
    pub refused: Latencies,
    /// The same from the time they were sent.
    pub refused_since_sent: Latencies,
    /// Time from due to the result, for all messages. For those never sent it is the time they waited, which is less than the true
    /// latency.
    pub all: Latencies,
    /// Time from due to sent: the wait for a free connection. A generator that waits for answers would leave it out.
    pub waited: Latencies,
    /// The time of the last result.
    pub last: Option<Instant>,
    /// The results of each second; empty unless the plan asks for them.
    pub series: LoadSeries,
}

impl SendFailure {
    /// Returns a description for people.
    pub fn name(self) -> &'static str {
        match self {
            Self::Connect => "no connection",
            Self::Timeout => "timed out",
            Self::Closed => "connection closed",
            Self::Protocol => "not HTTP",
        }
    }
}

impl Default for Latencies {
    fn default() -> Self {
        Self(
            Histogram::new_with_bounds(1, LATENCY_MAX, 3)
                .expect("the bounds are in order and three digits are few"),
        )
    }
}

impl Latencies {
    /// Adds a latency.
    pub(super) fn record(&mut self, latency: Duration) {
        self.0.saturating_record(u64::try_from(latency.as_nanos()).unwrap_or(LATENCY_MAX));
    }

    /// Adds all latencies of another histogram.
    pub(super) fn add(&mut self, other: &Self) {
        self.0.add(&other.0).expect("all histograms have the same bounds");
    }

    /// Returns the percentiles, or `None` if the histogram is empty.
    pub(super) fn percentiles(&self) -> Option<Percentiles> {
        let us = |nanoseconds: u64| super::to_f64(nanoseconds) / 1000.0;
        let at = |quantile| us(self.0.value_at_quantile(quantile));
        (!self.0.is_empty()).then(|| Percentiles {
            p50_us: at(0.5),
            p90_us: at(0.9),
            p99_us: at(0.99),
            p99_9_us: at(0.999),
            max_us: us(self.0.max()),
        })
    }
}

impl LoadTally {
    /// Records the result of a measured message: due at `intended`, sent at `sent`, ended at `ended`. `sent` is `None` if it was
    /// never sent.
    pub(super) fn record(
        &mut self,
        end: SendOutcome,
        intended: Instant,
        sent: Option<Instant>,
        ended: Instant,
    ) {
        let latency = ended.saturating_duration_since(intended);
        self.all.record(latency);
        if let Some(sent) = sent {
            self.waited.record(sent.saturating_duration_since(intended));
        }
        match end {
            SendOutcome::Answered(status) | SendOutcome::Deferred(status) => {
                *self.statuses.entry(status).or_default() += 1;
                self.deferred += u64::from(matches!(end, SendOutcome::Deferred(_)));
                if (200..300).contains(&status) {
                    self.accepted.record(latency);
                } else {
                    self.refused.record(latency);
                    self.refused_since_sent.record(ended.saturating_duration_since(sent.unwrap_or(intended)));
                }
            }
            SendOutcome::Failed(failure) => *self.failures.entry(failure).or_default() += 1,
            SendOutcome::Unsent => self.unsent += 1,
        }
        if end != SendOutcome::Unsent {
            self.last = self.last.max(Some(ended));
        }
    }

    /// Adds the counts of another worker.
    pub(super) fn add(&mut self, other: &Self) {
        other.statuses.iter().for_each(|(status, count)| *self.statuses.entry(*status).or_default() += count);
        other
            .failures
            .iter()
            .for_each(|(failure, count)| *self.failures.entry(*failure).or_default() += count);
        self.unsent += other.unsent;
        self.warm_up += other.warm_up;
        self.duplicates += other.duplicates;
        self.reconnects += other.reconnects;
        self.deferred += other.deferred;
        self.connections += other.connections;
        self.was_full |= other.was_full;
        self.series.add(&other.series);
        self.accepted.add(&other.accepted);
        self.refused.add(&other.refused);
        self.refused_since_sent.add(&other.refused_since_sent);
        self.all.add(&other.all);
        self.waited.add(&other.waited);
        self.last = self.last.max(other.last);
    }

    /// Returns the number of answered messages.
    pub(super) fn count_answered(&self) -> u64 {
        self.statuses.values().sum()
    }

    /// Returns the number of messages answered with 2xx.
    pub(super) fn count_acked(&self) -> u64 {
        self.statuses.range(200..300).map(|(_, count)| count).sum()
    }

    /// Returns the number of messages without an answer, except those never sent.
    pub(super) fn count_failed(&self) -> u64 {
        self.failures.values().sum()
    }

    /// Returns the number of messages that left the generator: all that got a connection.
    pub(super) fn count_sent(&self) -> u64 {
        let unconnected = self.failures.get(&SendFailure::Connect).copied().unwrap_or(0);
        self.count_answered() + self.count_failed() - unconnected
    }

    /// Returns the number of messages that were due.
    pub(super) fn count_intended(&self) -> u64 {
        self.count_answered() + self.count_failed() + self.unsent
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn near(value: f64, expected: f64) -> bool {
        (value / expected - 1.0).abs() < 0.002
    }

    #[test]
    fn percentiles_are_those_of_what_was_recorded() {
        let mut latencies = Latencies::default();
        assert_eq!(latencies.percentiles(), None);
        (1..=1000).for_each(|ms| latencies.record(ms * MS));
        let found = latencies.percentiles().expect("something was recorded");
        for (value, expected) in [
            (found.p50_us, 500e3),
            (found.p90_us, 900e3),
            (found.p99_us, 990e3),
            (found.p99_9_us, 999e3),
            (found.max_us, 1000e3),
        ] {
            assert!(near(value, expected), "{value}, expected {expected}");
        }
    }

    #[test]
    fn latency_runs_from_the_intended_time() {
        let due = Instant::now();
        let mut tally = LoadTally::default();
        tally.record(SendOutcome::Answered(200), due, Some(due + 30 * MS), due + 31 * MS);
        let [waited, accepted] =
            [&tally.waited, &tally.accepted].map(|latencies| latencies.percentiles().expect("one").max_us);
        assert!(near(waited, 30e3) && near(accepted, 31e3), "{waited} {accepted}");
    }

    #[test]
    fn every_message_is_in_one_count_and_sums_stay_so() {
        let due = Instant::now();
        let ends = [
            SendOutcome::Answered(200),
            SendOutcome::Answered(202),
            SendOutcome::Answered(503),
            SendOutcome::Failed(SendFailure::Timeout),
            SendOutcome::Unsent,
        ];
        let mut one = LoadTally::default();
        for end in ends {
            one.record(end, due, None, due + MS);
        }
        let mut both = one.clone();
        both.add(&one);
        assert_eq!(
            [one.count_intended(), one.count_answered(), one.count_acked(), one.count_failed(), one.unsent],
            [5, 3, 2, 1, 1]
        );
        assert_eq!(
            [
                both.count_intended(),
                both.count_answered(),
                both.count_acked(),
                both.count_failed(),
                both.unsent
            ],
            [10, 6, 4, 2, 2]
        );
        assert_eq!(both.last, Some(due + MS));
    }

    #[test]
    fn only_accepted_messages_make_the_accepted_latency() {
        let due = Instant::now();
        let mut tally = LoadTally::default();
        tally.record(SendOutcome::Answered(503), due, Some(due), due + MS);
        assert_eq!(tally.accepted.percentiles(), None);
        assert!(tally.all.percentiles().is_some());
    }
}
