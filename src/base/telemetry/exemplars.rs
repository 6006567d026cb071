//! Exemplars: for each bucket of a histogram, the latest trace whose duration fell into it. Only the `OpenMetrics` format can carry them.
//!
//! They are added to the rendered text, because the library for metrics supports neither exemplars nor that format.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use parking_lot::Mutex;

use super::catalog::METRICS;
use super::metric::{Metric, MetricKind};
use super::trace::TraceContext;
use crate::clock::{Clock as _, SystemClock};

/// The media type of [`to_open_metrics`].
pub const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The text of each exemplar, by the name and labels of its bucket as they are rendered. Bounded, since labels are.
static EXEMPLARS: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Makes a span the exemplar of the bucket for `took`, unless that would mean waiting for another thread.
pub(super) fn record(metric: &Metric, values: &[&str], took: Duration, span: TraceContext) {
    let MetricKind::Histogram(buckets) = metric.kind else { return };
    let seconds = took.as_secs_f64();
    let bound = buckets.iter().find(|bound| seconds <= **bound);
    let mut series = format!("{}_bucket{{", metric.name);
    for (label, value) in metric.labels.iter().zip(values) {
        let _ = write!(series, "{label}=\"{value}\",");
    }
    let _ = write!(series, "le=\"{}\"}}", bound.map_or_else(|| "+Inf".to_owned(), f64::to_string));
    let (trace_id, span_id, at_ms) = (span.format_trace_id(), span.format_span_id(), SystemClock.now().0);
    let exemplar = format!(
        " # {{trace_id=\"{trace_id}\",span_id=\"{span_id}\"}} {seconds} {}.{:03}",
        at_ms / 1000,
        at_ms % 1000
    );
    if let Some(mut exemplars) = EXEMPLARS.try_lock() {
        exemplars.insert(series, exemplar);
    }
}

/// Returns true if an `Accept` header asks for `OpenMetrics`.
pub fn is_open_metrics_accepted(accept: &str) -> bool {
    accept.split(',').any(|range| {
        let mut parts = range.split(';').map(str::trim);
        let is_refusal =
            |part: &str| part.strip_prefix("q=").is_some_and(|q| q.trim_matches(['0', '.']).is_empty());
        parts.next() == Some("application/openmetrics-text") && !parts.any(is_refusal)
    })
}

/// Converts the text format of Prometheus to `OpenMetrics` 1.0, and adds the exemplars of this process. All series keep their names.
pub fn to_open_metrics(text: &str) -> String {
    let exemplars = EXEMPLARS.lock();
    let mut converted = String::with_capacity(text.len());
    for line in text.lines().filter(|line| !line.is_empty()) {
        if let Some((name, help)) = line.strip_prefix("# HELP ").and_then(|rest| rest.split_once(' ')) {
            let _ = writeln!(converted, "# HELP {} {}", to_family(name), help.replace('"', "\\\""));
        } else if let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|rest| rest.split_once(' '))
        {
            let family = to_family(name);
            let kind = if kind == "counter" && family == name { "unknown" } else { kind };
            let _ = writeln!(converted, "# TYPE {family} {kind}");
        } else {
            let exemplar = line.rsplit_once(' ').and_then(|(series, _)| exemplars.get(series));
            let _ = writeln!(converted, "{line}{}", exemplar.map_or("", String::as_str));
        }
    }
    converted + "# EOF\n"
}

/// Returns the name of a metric's family, which for a counter lacks `_total`. If a gauge has that name, the counter keeps its own, and is
/// declared without a type.
fn to_family(name: &str) -> &str {
    let is_free = |family: &&str| METRICS.iter().all(|metric| metric.name != *family);
    name.strip_suffix("_total").filter(is_free).unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::super::catalog::MESSAGE_DURATION;
    use super::super::{GaugeSnapshot, Metrics, count_fenced, record_process_end};
    use super::*;

    #[test]
    fn an_exemplar_stands_at_the_bucket_of_its_duration_and_families_have_their_own_names() {
        let (metrics, took) = (Metrics::local(), Duration::from_millis(800));
        metrics.record_during(|| {
            MESSAGE_DURATION.record(&["exemplary"], took);
            record_process_end("order", "completed", took);
            count_fenced();
        });
        let span = TraceContext { trace_id: 10, span_id: 11, is_sampled: true };
        record(&MESSAGE_DURATION, &["exemplary"], took, span);
        let text = to_open_metrics(&metrics.render(&GaugeSnapshot::default()));
        let found: Vec<_> = text.lines().filter(|line| line.contains("trace_id")).collect();
        let expected = r#"syncline_message_duration_seconds_bucket{process="exemplary",le="1"} 1 # {trace_id="0000000000000000000000000000000a",span_id="000000000000000b"} 0.8 "#;
        assert!(matches!(found[..], [line] if line.starts_with(expected)), "{found:?}");
        assert!(text.contains("# TYPE syncline_fenced counter\nsyncline_fenced_total 1\n"), "{text}");
        assert!(text.contains("# TYPE syncline_process_instances_total unknown\n"), "{text}");
        assert!(text.ends_with("\n# EOF\n") && !text.contains("\n\n"), "{text}");
    }

    #[test]
    fn only_a_scraper_that_asks_for_open_metrics_gets_it() {
        assert!(is_open_metrics_accepted("application/openmetrics-text;version=1.0.0;q=0.75,*/*;q=0.1"));
        for other in ["*/*", "text/plain", "application/openmetrics-text; q=0.0"] {
            assert!(!is_open_metrics_accepted(other), "{other}");
        }
    }
}
