//! Reads a node's metrics back, and computes from two scrapes what the node did between them. Pure: no I/O and no clock.
//!
//! `syncline top` shows the result. The code is here so that it names metrics by their declarations: removing one breaks the build.

use std::cmp::{Ordering, Reverse};
use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use super::catalog::{
    BREAKER, CALLS, DISK_STALLED, EFFECT_ATTEMPTS, EXCEPTIONS, IN_FLIGHT_BYTES, INGRESS_EVENTS, INTAKE,
    INTAKE_BYTES, INTAKE_DRAIN, INTAKE_LIMIT, INTAKE_OLDEST, INTAKE_REQUESTS, JOURNAL_DURATION, KEY_REFUSED,
    LATE, MESSAGE_DURATION, PAUSED, QUEUE_DEPTH, QUEUE_OLDEST, RESIDENTS, ROOM_FULL, SHARDS,
};
use super::metric::Metric;

/// Outcomes of messages that need nobody's attention.
const GOOD_MESSAGES: [&str; 3] = ["accepted", "duplicate", "ignored"];

/// Outcomes of calls that succeeded. The last two are answers to probes.
const GOOD_CALLS: [&str; 3] = ["ok", "found", "absent"];

/// The labels of a series, by name.
type LabelSet = BTreeMap<String, String>;

/// One reading of `/metrics`: values by name and labels.
#[derive(Debug, Clone, Default)]
pub struct Scrape(BTreeMap<String, BTreeMap<LabelSet, f64>>);

/// A node's work between two scrapes, and its state at the second. A gauge that the node does not report is none.
#[derive(Debug, Clone, Serialize)]
pub struct TopView {
    /// Time between the scrapes.
    pub interval_seconds: f64,
    /// True if the node has restarted between them. Rates then count only what it has done since.
    pub restarted: bool,
    /// Messages of all kinds, from their arrival at an entity to the answer.
    pub messages: TimingSummary,
    /// Appends to the journal, including the wait for the flush.
    pub appends: TimingSummary,
    /// Appends that failed or were fenced.
    pub appends_failed_per_second: f64,
    /// The time that slow flushes of the embedded store took.
    pub disk_stalled_seconds: f64,
    /// Messages that were refused or cut off because the node was full.
    pub refused_per_second: f64,
    /// Size of the messages in progress.
    pub in_flight_bytes: Option<u64>,
    /// Entities in memory.
    pub in_memory: Option<u64>,
    /// Exceptions that need a decision.
    pub exceptions_open: u64,
    /// Shards that the node serves.
    pub shards: Option<u64>,
    /// Sources: troubled ones first, then the busiest.
    pub sources: Vec<SourceRates>,
    /// Intakes that have a backlog or were used between the scrapes: refusing ones first, then the oldest backlog.
    pub intakes: Vec<IntakeRates>,
    /// Connectors: troubled ones first, then the busiest.
    pub connectors: Vec<ConnectorRates>,
}

/// The rate and duration of one kind of work. Durations are none if there was no such work.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct TimingSummary {
    /// The rate.
    pub per_second: f64,
    /// The exact mean.
    pub mean_seconds: Option<f64>,
    /// The bucket of the median.
    pub p50: Option<BucketBounds>,
    /// The bucket of the 99th percentile.
    pub p99: Option<BucketBounds>,
}

/// The bounds of a histogram's bucket. Percentiles are not interpolated: in the first bucket, that would invent a number.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct BucketBounds {
    /// The lower bound.
    pub above_seconds: f64,
    /// The upper bound; none for the last bucket.
    pub at_most_seconds: Option<f64>,
}

/// The messages of a source.
#[derive(Debug, Clone, Serialize)]
pub struct SourceRates {
    /// The source's name, as the node sent it.
    pub name: String,
    /// Messages of all outcomes.
    pub per_second: f64,
    /// Messages a second, by outcome.
    pub outcomes: BTreeMap<String, f64>,
}

/// The intake of a source. Rates are those of the node, and the backlog is that of the whole cluster.
#[derive(Debug, Clone, Serialize)]
pub struct IntakeRates {
    /// The source's name, as the node sent it.
    pub name: String,
    /// Requests that were stored.
    pub accepted_per_second: f64,
    /// Requests that could not be stored.
    pub refused_per_second: f64,
    /// Requests that were passed to their entities.
    pub drained_per_second: f64,
    /// Requests that wait.
    pub waiting: Option<u64>,
    /// Their size.
    pub bytes: Option<u64>,
    /// The most bytes that may wait.
    pub limit_bytes: Option<u64>,
    /// The age of the oldest request.
    pub oldest_seconds: Option<u64>,
    /// The time that the backlog takes at the recent pace; none if no request has left lately.
    pub drain_seconds: Option<u64>,
}

/// The calls and the queue of a connector.
#[derive(Debug, Clone, Serialize)]
pub struct ConnectorRates {
    /// The connector's name, as the node sent it.
    pub name: String,
    /// One of `paused`, `not responding`, `late`, `running`.
    pub state: &'static str,
    /// Attempts that ended.
    pub calls_per_second: f64,
    /// Attempts that did not succeed, even if they will be retried.
    pub failed_per_second: f64,
    /// Calls queued in the store.
    pub waiting: Option<u64>,
    /// Calls in flight.
    pub in_flight: Option<u64>,
    /// Time since the oldest urgent call was due.
    pub oldest_seconds: Option<u64>,
}

impl Scrape {
    /// Parses the text format of Prometheus, and skips lines that it cannot read. Returns none if the text has no metric of a node.
    pub fn parse(text: &str) -> Option<Self> {
        let mut scrape = Self::default();
        let lines = text.lines().filter(|line| line.starts_with("syncline_"));
        for (name, labels, value) in lines.filter_map(parse_line) {
            scrape.0.entry(name.to_owned()).or_default().insert(labels, value);
        }
        (!scrape.0.is_empty()).then_some(scrape)
    }

    /// Returns the value of a counter. One that is missing has not counted anything yet.
    fn read_counter(&self, name: &str, labels: &LabelSet) -> f64 {
        self.0.get(name).and_then(|series| series.get(labels)).copied().unwrap_or_default()
    }

    /// Returns true if a counter has fallen or disappeared since `before`. All counters have then begun anew, also those that are higher.
    fn has_restarted_since(&self, before: &Self) -> bool {
        let mut counters = before.0.iter().filter(|(name, _)| is_cumulative(name));
        counters.any(|(name, series)| {
            series.iter().any(|(labels, value)| self.read_counter(name, labels) < *value)
        })
    }

    /// Returns the increase of counters and histograms since `before`, with the gauges unchanged.
    fn subtract(&self, before: &Self) -> Self {
        let mut change = self.clone();
        for (name, series) in change.0.iter_mut().filter(|(name, _)| is_cumulative(name)) {
            for (labels, value) in series {
                *value -= before.read_counter(name, labels);
            }
        }
        change
    }

    /// Sums the series that have all labels of `filter`, by the value of `label`.
    fn sum_by(&self, name: &str, filter: &[(&str, &str)], label: &str) -> BTreeMap<String, f64> {
        let mut sums: BTreeMap<String, f64> = BTreeMap::new();
        for (labels, value) in self.0.get(name).into_iter().flatten() {
            if filter.iter().all(|&(key, wanted)| labels.get(key).map(String::as_str) == Some(wanted)) {
                *sums.entry(labels.get(label).cloned().unwrap_or_default()).or_default() += *value;
            }
        }
        sums
    }

    /// Sums the series that have all labels of `filter`; none if there are none.
    fn sum(&self, name: &str, filter: &[(&str, &str)]) -> Option<f64> {
        self.sum_by(name, filter, "").into_values().next()
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "these gauges are counts")]
    fn read_gauge(&self, metric: &Metric, filter: &[(&str, &str)]) -> Option<u64> {
        self.sum(metric.name, filter).map(|value| value as u64)
    }

    /// Returns the messages that have arrived, and those that were processed.
    pub(super) fn count_traffic(&self) -> (u64, u64) {
        let read = |metric, filter: &[(&str, &str)]| self.read_gauge(metric, filter).unwrap_or(0);
        let processed = read(&INGRESS_EVENTS, &[]);
        let direct = processed.saturating_sub(read(&INTAKE, &[("outcome", "drained")]));
        (direct + read(&INTAKE, &[("outcome", "accepted")]), processed)
    }

    fn summarize_timing(&self, metric: &Metric, filter: &[(&str, &str)], seconds: f64) -> TimingSummary {
        let name = metric.name;
        let count = self.sum(&format!("{name}_count"), filter).unwrap_or_default();
        let buckets = self.sum_by(&format!("{name}_bucket"), filter, "le");
        let mut buckets: Vec<(f64, f64)> = buckets
            .into_iter()
            .filter_map(|(bound, within)| Some((bound.parse::<f64>().ok()?, within)))
            .collect();
        buckets.sort_by(|a, b| a.0.total_cmp(&b.0));
        let find_bucket = |percent: f64| {
            let at = buckets.iter().position(|bucket| count > 0.0 && bucket.1 * 100.0 >= count * percent)?;
            let bound = buckets[at].0;
            Some(BucketBounds {
                above_seconds: buckets[..at].last().map_or(0.0, |lower| lower.0),
                at_most_seconds: bound.is_finite().then_some(bound),
            })
        };
        let total = self.sum(&format!("{name}_sum"), filter).filter(|_| count > 0.0);
        TimingSummary {
            per_second: count / seconds,
            mean_seconds: total.map(|total| total / count),
            p50: find_bucket(50.0),
            p99: find_bucket(99.0),
        }
    }

    fn list_sources(&self, seconds: f64) -> Vec<SourceRates> {
        let mut sources = Vec::new();
        for (name, count) in self.sum_by(INGRESS_EVENTS.name, &[], "source") {
            let counts = self.sum_by(INGRESS_EVENTS.name, &[("source", name.as_str())], "outcome");
            let outcomes = counts.into_iter().map(|(outcome, count)| (outcome, count / seconds)).collect();
            sources.push(SourceRates { name, per_second: count / seconds, outcomes });
        }
        let rank = |row: &SourceRates| (sum_except(&row.outcomes, &GOOD_MESSAGES) > 0.0, row.per_second);
        sources.sort_by(|a, b| rank(b).partial_cmp(&rank(a)).unwrap_or(Ordering::Equal));
        sources
    }

    fn list_intakes(&self, seconds: f64) -> Vec<IntakeRates> {
        let mut names = self.sum_by(INTAKE_REQUESTS.name, &[], "source");
        names.extend(self.sum_by(INTAKE.name, &[], "source").into_iter().filter(|(_, count)| *count > 0.0));
        names.retain(|_, count| *count > 0.0);
        let mut intakes: Vec<_> = names.keys().map(|name| self.describe_intake(name, seconds)).collect();
        intakes.sort_by_key(|row| Reverse((row.refused_per_second > 0.0, row.oldest_seconds)));
        intakes
    }

    fn describe_intake(&self, name: &str, seconds: f64) -> IntakeRates {
        let own = [("source", name)];
        let counts = self.sum_by(INTAKE.name, &own, "outcome");
        let rate = |outcome: &str| counts.get(outcome).map_or(0.0, |count| count / seconds);
        IntakeRates {
            name: name.to_owned(),
            accepted_per_second: rate("accepted"),
            refused_per_second: rate("refused"),
            drained_per_second: rate("drained"),
            waiting: self.read_gauge(&INTAKE_REQUESTS, &own),
            bytes: self.read_gauge(&INTAKE_BYTES, &own),
            limit_bytes: self.read_gauge(&INTAKE_LIMIT, &own),
            oldest_seconds: self.read_gauge(&INTAKE_OLDEST, &own),
            drain_seconds: self.read_gauge(&INTAKE_DRAIN, &own),
        }
    }

    fn list_connectors(&self, seconds: f64) -> Vec<ConnectorRates> {
        let mut names = self.sum_by(QUEUE_DEPTH.name, &[], "connector");
        names.extend(self.sum_by(EFFECT_ATTEMPTS.name, &[], "connector"));
        let mut connectors: Vec<_> =
            names.keys().map(|name| self.describe_connector(name, seconds)).collect();
        let rank = |row: &ConnectorRates| {
            (row.state != "running", row.failed_per_second > 0.0, row.calls_per_second, row.waiting)
        };
        connectors.sort_by(|a, b| rank(b).partial_cmp(&rank(a)).unwrap_or(Ordering::Equal));
        connectors
    }

    fn describe_connector(&self, name: &str, seconds: f64) -> ConnectorRates {
        let own = [("connector", name)];
        let state = if self.read_gauge(&PAUSED, &own) == Some(1) {
            "paused"
        } else if self.read_gauge(&KEY_REFUSED, &own) == Some(1) {
            "not working"
        } else if self.read_gauge(&BREAKER, &own) == Some(1) {
            "not responding"
        } else if self.read_gauge(&LATE, &[("kind", "connector"), ("name", name)]) == Some(1) {
            "late"
        } else {
            "running"
        };
        let calls = self.sum_by(EFFECT_ATTEMPTS.name, &own, "outcome");
        ConnectorRates {
            name: name.to_owned(),
            state,
            calls_per_second: sum_except(&calls, &[]) / seconds,
            failed_per_second: sum_except(&calls, &GOOD_CALLS) / seconds,
            waiting: self.read_gauge(&QUEUE_DEPTH, &own),
            in_flight: self.read_gauge(&CALLS, &own),
            oldest_seconds: self.read_gauge(&QUEUE_OLDEST, &own),
        }
    }
}

impl TopView {
    /// Compares two scrapes of one node that were taken `interval` apart.
    pub fn compare(before: &Scrape, after: &Scrape, interval: Duration) -> Self {
        let seconds = interval.max(Duration::from_millis(1)).as_secs_f64();
        let restarted = after.has_restarted_since(before);
        let change = if restarted { after.clone() } else { after.subtract(before) };
        let append = [("call", "append")];
        let appends = change.sum_by(&format!("{}_count", JOURNAL_DURATION.name), &append, "outcome");
        let count_full = |room: &str| change.sum(ROOM_FULL.name, &[("room", room)]).unwrap_or_default();
        Self {
            interval_seconds: seconds,
            restarted,
            messages: change.summarize_timing(&MESSAGE_DURATION, &[], seconds),
            appends: change.summarize_timing(&JOURNAL_DURATION, &append, seconds),
            appends_failed_per_second: sum_except(&appends, &["ok"]) / seconds,
            disk_stalled_seconds: change.sum(&format!("{}_sum", DISK_STALLED.name), &[]).unwrap_or_default(),
            refused_per_second: (count_full("messages") + count_full("arriving")) / seconds,
            in_flight_bytes: change.read_gauge(&IN_FLIGHT_BYTES, &[]),
            in_memory: change.read_gauge(&RESIDENTS, &[]),
            // This gauge has no series until an exception opens.
            exceptions_open: change.read_gauge(&EXCEPTIONS, &[]).unwrap_or_default(),
            shards: change.read_gauge(&SHARDS, &[]),
            sources: change.list_sources(seconds),
            intakes: change.list_intakes(seconds),
            connectors: change.list_connectors(seconds),
        }
    }
}

/// Returns true for the series of counters and histograms, which only grow while a node runs.
fn is_cumulative(name: &str) -> bool {
    ["_total", "_bucket", "_count", "_sum"].into_iter().any(|end| name.ends_with(end))
}

fn sum_except(values: &BTreeMap<String, f64>, except: &[&str]) -> f64 {
    // Not `sum`, which returns -0 for no values.
    values.iter().filter(|(key, _)| !except.contains(&key.as_str())).fold(0.0, |sum, (_, value)| sum + *value)
}

/// Parses `name{label="value",…} number`.
fn parse_line(line: &str) -> Option<(&str, LabelSet, f64)> {
    let (name, mut rest) = line.split_at(line.find(['{', ' '])?);
    let mut labels = LabelSet::new();
    while let Some(pair) = rest.strip_prefix(['{', ',']) {
        let (label, quoted) = pair.split_once("=\"")?;
        let (mut value, mut chars) = (String::new(), quoted.chars());
        loop {
            match chars.next()? {
                '"' => break,
                '\\' => value.push(chars.next().map(|c| if c == 'n' { '\n' } else { c })?),
                c => value.push(c),
            }
        }
        labels.insert(label.to_owned(), value);
        rest = chars.as_str();
    }
    let value: f64 = rest.trim_start_matches('}').split_whitespace().next()?.parse().ok()?;
    value.is_finite().then_some((name, labels, value))
}

#[cfg(test)]
mod tests;
