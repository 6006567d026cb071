//! Registers counters and histograms at zero before their first event.
//!
//! `rate()` and `increase()` compare two readings of a series. A series that first appears at 200 shows no increase, so an alert would
//! miss the very burst that created it. All names in the integration are known when a node starts, so their series are registered then.

use super::catalog::{
    BATCH_ITEMS, BATCHES, CONFLICTS, DRIFT, EFFECT_AGE, EFFECT_ATTEMPTS, EFFECT_DURATION, EFFECTS, FENCED,
    FORWARDED, HTTP_REQUESTS, INGRESS_EVENTS, INTAKE, JOURNAL_DURATION, MESSAGE_DURATION, MESSAGES,
    MILESTONES, MOVED, OUTDATED, PANICS, PROCESS_DURATION, PROCESSES_BEGUN, PROCESSES_ENDED, RECONCILED,
    REPLAYS, ROOM_FULL, SPANS,
};
use super::metric::Metric;
use super::series;

/// The label values of an integration.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Labels {
    /// The processes.
    pub processes: Vec<ProcessLabels>,
    /// The systems that are called.
    pub connectors: Vec<ConnectorLabels>,
    /// The systems that send.
    pub sources: Vec<SourceLabels>,
}

/// The label values of a process.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ProcessLabels {
    /// Its name.
    pub name: String,
    /// Its milestones.
    pub milestones: Vec<String>,
    /// Each system that owns a field, with the word of the field's policy.
    pub owners: Vec<(String, &'static str)>,
}

/// The label values of a connector.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConnectorLabels {
    /// Its name.
    pub name: String,
    /// Its operations.
    pub operations: Vec<String>,
    /// The processes whose records are compared with it.
    pub reconciles: Vec<String>,
}

/// The label values of a source.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SourceLabels {
    /// Its name.
    pub name: String,
    /// The types of its messages.
    pub types: Vec<String>,
    /// The processes that it sends to.
    pub processes: Vec<String>,
    /// True if it has an intake.
    pub has_intake: bool,
}

/// Outcomes of messages that were refused before their type was known.
const REFUSED: [&str; 4] = ["bad_signature", "stale", "invalid", "throttled"];
const TAKEN: [&str; 6] = ["accepted", "duplicate", "ignored", "invalid", "throttled", "quarantined"];
const DRIFT_KINDS: [&str; 7] =
    ["new_field", "missing_field", "type_change", "new_enum_value", "other", "notation", "unread"];
const ATTEMPTS: [&str; 9] =
    ["ok", "failed", "unreadable", "refused", "throttled", "uncertain", "busy", "unsent", "lost"];

/// The routes on which messages arrive, and the answers that alerts and boards ask about.
const MESSAGE_ROUTES: [&str; 3] = ["/hooks/{source}", "/v1/commands", "/v1/events"];
const STATUSES: [&str; 4] = ["200", "202", "500", "503"];

/// Registers the counters and histograms of everything that `labels` names, at zero.
pub fn register_counters(labels: &Labels) {
    FENCED.add(&[], 0);
    super::catalog::DISK_STALLED.register_histogram(&[]);
    super::catalog::ARCHIVE_FAILURES.register(&[], &["read", "write"]);
    REPLAYS.register(&[], &["manual", "bulk", "auto"]);
    FORWARDED.register(&[], &["answered", "elsewhere", "refused"]);
    MOVED.register(&[], &["taken", "given"]);
    ROOM_FULL.register(&[], &["connections", "peers", "arriving", "messages"]);
    INGRESS_EVENTS.register(&["unknown", "unknown"], &["bad_signature"]);
    INGRESS_EVENTS.register(&["events", "unknown"], &TAKEN);
    SPANS.register(&[], &["exported", "failed", "dropped"]);
    for outcome in ["ok", "fenced", "failed"] {
        JOURNAL_DURATION.register_histogram(&["append", outcome]);
    }
    for route in MESSAGE_ROUTES {
        for status in STATUSES {
            HTTP_REQUESTS.register_histogram(&[route, "POST", status]);
        }
    }
    labels.processes.iter().for_each(register_process);
    labels.connectors.iter().for_each(register_connector);
    labels.sources.iter().for_each(register_source);
}

fn register_process(process: &ProcessLabels) {
    let name = process.name.as_str();
    PROCESSES_BEGUN.add(&[name], 0);
    PANICS.add(&[name], 0);
    super::catalog::ARCHIVED.register(&[name], &["archived", "returned", "skipped"]);
    PROCESS_DURATION.register_histogram(&[name]);
    MESSAGE_DURATION.register_histogram(&[name]);
    PROCESSES_ENDED.register(&[name], &["completed", "cancelled", "failed"]);
    MESSAGES.register(&[name], &["applied", "deferred", "ignored", "rejected"]);
    for milestone in &process.milestones {
        MILESTONES.register(&[name, milestone], &["in_time", "missed", "reached_late"]);
    }
    for (owner, policy) in &process.owners {
        CONFLICTS.add(&[name, owner, policy], 0);
    }
}

fn register_connector(connector: &ConnectorLabels) {
    let name = connector.name.as_str();
    EFFECT_AGE.register_histogram(&[name]);
    for operation in &connector.operations {
        EFFECT_DURATION.register_histogram(&[name, operation]);
        EFFECTS.register(&[name, operation], &["ok", "failed", "dead", "cancelled"]);
        EFFECT_ATTEMPTS.register(&[name, operation], &ATTEMPTS);
        BATCHES.add(&[name, operation], 0);
        BATCH_ITEMS.add(&[name, operation], 0);
    }
    for process in &connector.reconciles {
        RECONCILED.register(&[name, process], &["equal", "differs", "missing", "stale", "unknown"]);
    }
}

fn register_source(source: &SourceLabels) {
    let name = source.name.as_str();
    INGRESS_EVENTS.register(&[name, "unknown"], &REFUSED);
    INGRESS_EVENTS.register(&[name, "unknown"], &["ignored"]);
    if source.has_intake {
        INTAKE.register(&[name], &["accepted", "refused", "drained", "spooled"]);
    }
    for kind in &source.types {
        INGRESS_EVENTS.register(&[name, kind], &TAKEN);
        for drift in DRIFT_KINDS {
            DRIFT.register(&[name, kind, drift], &["accept", "hold"]);
        }
    }
    for process in &source.processes {
        OUTDATED.register(&[process, name], &["older", "same"]);
    }
}

impl Metric {
    /// Registers an empty series of a histogram.
    fn register_histogram(&self, labels: &[&str]) {
        series::with_histogram(self, labels, |_| {});
    }

    /// Registers a series for each value of the last label.
    fn register(&self, labels: &[&str], last: &[&str]) {
        for value in last {
            self.add(&[labels, &[value]].concat(), 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::catalog::METRICS;
    use super::super::metric::MetricKind;
    use super::super::{GaugeSnapshot, Metrics, register_access};
    use super::*;

    fn labels() -> Labels {
        let text = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        Labels {
            processes: vec![ProcessLabels {
                name: "order".to_owned(),
                milestones: text(&["booked"]),
                owners: vec![("erp".to_owned(), "hold")],
            }],
            connectors: vec![ConnectorLabels {
                name: "erp".to_owned(),
                operations: text(&["create_order"]),
                reconciles: text(&["customer"]),
            }],
            sources: vec![SourceLabels {
                name: "crm".to_owned(),
                types: text(&["opportunity.confirmed"]),
                processes: text(&["order"]),
                has_intake: true,
            }],
        }
    }

    #[test]
    fn every_counter_exists_before_its_first_event() {
        let metrics = Metrics::local();
        metrics.record_during(|| {
            register_counters(&labels());
            register_access(["http.tls"]);
        });
        let text = metrics.render(&GaugeSnapshot::default());
        // These are kept elsewhere and set at each reading, from the first one on.
        let kept_elsewhere = [
            "syncline_gossip_namesakes_total",
            "syncline_gossip_unauthentic_total",
            "syncline_peer_calls_total",
        ];
        for metric in METRICS {
            if metric.kind == MetricKind::Counter && !kept_elsewhere.contains(&metric.name) {
                let is_series =
                    |line: &&str| line.split(['{', ' ']).next() == Some(metric.name) && line.ends_with(" 0");
                assert!(
                    text.lines().find(is_series).is_some(),
                    "{} has no series at zero\n{text}",
                    metric.name
                );
            }
        }
        for line in [
            r#"syncline_milestones_total{process="order",milestone="booked",outcome="missed"} 0"#,
            r#"syncline_effects_total{connector="erp",operation="create_order",class="dead"} 0"#,
            r#"syncline_effect_attempts_total{connector="erp",operation="create_order",outcome="unsent"} 0"#,
            r#"syncline_effect_duration_seconds_bucket{connector="erp",operation="create_order",le="+Inf"} 0"#,
            r#"syncline_message_duration_seconds_count{process="order"} 0"#,
            r#"syncline_http_request_duration_seconds_count{route="/hooks/{source}",method="POST",status="503"} 0"#,
            r#"syncline_intake_total{source="crm",outcome="refused"} 0"#,
            r#"syncline_actor_panics_total{process="order"} 0"#,
            r#"syncline_ingress_events_total{source="crm",type="opportunity.confirmed",outcome="quarantined"} 0"#,
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is missing in\n{text}");
        }
    }
}
