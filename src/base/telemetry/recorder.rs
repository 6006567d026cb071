//! Keeps the values of all metrics, and renders them for Prometheus.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, OnceLock};

use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle, PrometheusRecorder};
use parking_lot::Mutex;

use super::catalog::METRICS;
use super::gauges::{GaugeSnapshot, Series};
use super::metric::{Metric, MetricKind};
use super::series;

/// The metrics of this process or of a test.
pub struct Metrics {
    recorder: Arc<PrometheusRecorder>,
    reader: PrometheusHandle,
    /// Series of gauges that were set before. One that is missing from a new snapshot is set to 0 instead of keeping its old value.
    seen: Mutex<BTreeSet<Series>>,
}

impl fmt::Debug for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Metrics").finish_non_exhaustive()
    }
}

impl Metrics {
    /// Creates separate metrics for a test. They count only what happens within [`Metrics::record_during`].
    pub fn local() -> Self {
        let mut builder = PrometheusBuilder::new();
        for metric in METRICS {
            if let MetricKind::Histogram(buckets) = metric.kind {
                let name = metrics_exporter_prometheus::Matcher::Full(metric.name.to_owned());
                builder = builder.set_buckets_for_metric(name, buckets).expect("there are buckets");
            }
        }
        let recorder = builder.build_recorder();
        let reader = recorder.handle();
        metrics::with_local_recorder(&recorder, || METRICS.iter().for_each(Metric::describe));
        Self { recorder: Arc::new(recorder), reader, seen: Mutex::default() }
    }

    /// Returns the metrics of this process. Counting starts with the first call.
    pub fn of_process() -> Arc<Self> {
        static INSTALLED: OnceLock<Arc<Metrics>> = OnceLock::new();
        let install = || {
            let metrics = Self::local();
            if metrics::set_global_recorder(metrics.recorder.clone()).is_err() {
                tracing::warn!("another metrics recorder is installed; /metrics shows only gauges");
            }
            series::enable_cache();
            Arc::new(metrics)
        };
        INSTALLED.get_or_init(install).clone()
    }

    /// Runs `f` and records its metrics here.
    pub fn record_during<T>(&self, f: impl FnOnce() -> T) -> T {
        metrics::with_local_recorder(&*self.recorder, || series::without_cache(f))
    }

    /// Renders all metrics in the text format of Prometheus, with the gauges from `snapshot`.
    pub fn render(&self, snapshot: &GaugeSnapshot) -> String {
        let gauges = snapshot.gauges();
        let mut seen = self.seen.lock();
        self.record_during(|| {
            for ((name, labels), (metric, value)) in &gauges {
                assert_eq!(*name, metric.name, "a series is of its metric");
                set(metric, labels, *value);
            }
            snapshot.set_total();
            for (name, labels) in seen.iter().filter(|series| !gauges.contains_key(series)) {
                let metric = METRICS.iter().find(|metric| metric.name == *name);
                set(metric.expect("only known metrics are set"), labels, 0.0);
            }
        });
        seen.extend(gauges.into_keys());
        self.reader.render()
    }

    /// Returns how many messages have come to this node since it started, and how many it has processed. The others wait in the intake.
    #[doc(hidden)]
    pub fn count_traffic(&self) -> (u64, u64) {
        super::scrape::Scrape::parse(&self.reader.render()).map_or_default(|scrape| scrape.count_traffic())
    }

    /// Compacts the recorded values. Call it every few seconds, or histograms keep each value until metrics are read.
    pub fn run_upkeep(&self) {
        self.reader.run_upkeep();
    }
}

fn set(metric: &Metric, labels: &[String], value: f64) {
    metric.set(&labels.iter().map(String::as_str).collect::<Vec<_>>(), value);
}
