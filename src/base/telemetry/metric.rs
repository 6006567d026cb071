//! A metric: its declaration, and the ways to change it.

use std::time::Duration;

use metrics::{Label, counter, gauge};

use super::{exemplars, series, trace};

/// The kind of a metric.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum MetricKind {
    /// Only grows.
    Counter,
    /// Goes up and down. It is set just before metrics are read.
    Gauge,
    /// A distribution, with the upper bounds of its buckets.
    Histogram(&'static [f64]),
}

/// One metric.
#[derive(Debug, Clone, Copy)]
pub(super) struct Metric {
    pub(super) name: &'static str,
    pub(super) kind: MetricKind,
    pub(super) labels: &'static [&'static str],
    pub(super) help: &'static str,
}

impl Metric {
    pub(super) const fn counter(
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        Self { name, kind: MetricKind::Counter, labels, help }
    }

    pub(super) const fn gauge(
        name: &'static str,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        Self { name, kind: MetricKind::Gauge, labels, help }
    }

    pub(super) const fn histogram(
        name: &'static str,
        buckets: &'static [f64],
        labels: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        Self { name, kind: MetricKind::Histogram(buckets), labels, help }
    }

    pub(super) fn labels(&self, values: &[&str]) -> Vec<Label> {
        assert_eq!(self.labels.len(), values.len(), "{} has the labels {:?}", self.name, self.labels);
        self.labels.iter().zip(values).map(|(name, value)| Label::new(*name, (*value).to_owned())).collect()
    }

    pub(super) fn add(&self, values: &[&str], count: u64) {
        series::with_counter(self, values, |counter| counter.increment(count));
    }

    /// Sets a counter that is counted elsewhere to its total since the start.
    pub(super) fn set_total(&self, values: &[&str], total: u64) {
        counter!(self.name, self.labels(values)).absolute(total);
    }

    pub(super) fn set(&self, values: &[&str], value: f64) {
        gauge!(self.name, self.labels(values)).set(value);
    }

    pub(super) fn record(&self, values: &[&str], took: Duration) {
        series::with_histogram(self, values, |histogram| histogram.record(took.as_secs_f64()));
        if let Some(span) = trace::find_current() {
            exemplars::record(self, values, took, span.context());
        }
    }

    pub(super) fn describe(&self) {
        match self.kind {
            MetricKind::Counter => metrics::describe_counter!(self.name, self.help),
            MetricKind::Gauge => metrics::describe_gauge!(self.name, self.help),
            MetricKind::Histogram(_) => metrics::describe_histogram!(self.name, self.help),
        }
    }
}
