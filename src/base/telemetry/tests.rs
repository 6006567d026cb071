use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::catalog::METRICS;
use super::metric::MetricKind;
use super::*;

fn snapshot() -> GaugeSnapshot {
    let connector = ConnectorGauges {
        waiting: 3,
        oldest: Duration::from_secs(90),
        paused: true,
        daily: Some([5_000, 500, 120, 4_700]),
        ..Default::default()
    };
    GaugeSnapshot {
        tie_outs: [("de".to_owned(), [2, 1])].into(),
        instances: BTreeMap::from([(("order".to_owned(), "taxing".to_owned()), 7)]),
        exceptions: BTreeMap::from([(("order".to_owned(), "hold".to_owned()), 1)]),
        exception_ages: BTreeMap::from([(("order".to_owned(), "hold".to_owned()), Duration::from_hours(1))]),
        connectors: BTreeMap::from([("erp".to_owned(), connector)]),
        polls: BTreeMap::from([("accounts".to_owned(), true)]),
        files: BTreeMap::from([("prices".to_owned(), 2)]),
        queues: BTreeMap::from([("orders".to_owned(), 12)]),
        balance: BTreeMap::from([(
            "crm".to_owned(),
            BalanceGauges { received: 9, applied: 7, ..BalanceGauges::default() },
        )]),
        unread_intakes: vec!["bank".to_owned()],
        intakes: BTreeMap::from([(
            "shop".to_owned(),
            IntakeGauges { requests: 4, ..IntakeGauges::default() },
        )]),
        shards: 85,
        cluster: Some(ClusterGauges {
            down: 1,
            members: 3,
            suspect: 1,
            namesakes: 2,
            calls: [("answered", 5), ("unknown", 1), ("not_sent", 0), ("busy", 0), ("refused", 0)],
            ..ClusterGauges::default()
        }),
        lease_age: Duration::from_millis(1_500),
        lease_margin: Duration::from_secs(1),
        highest_epoch: 7,
        is_deletion_paused: true,
        damage: 2,
        store_memory: vec![("used", 700), ("limit", 900)],
        ages: vec![("store", Duration::from_secs(3))],
        residents: 12,
        in_flight_bytes: 4096,
        config_hash: "ab12".to_owned(),
        oldest: BTreeMap::from([(("order".to_owned(), "taxing".to_owned()), Duration::from_mins(2))]),
        late: BTreeMap::from([("order".to_owned(), 2)]),
        slos: BTreeMap::from([(
            "order-booked".to_owned(),
            SloGauges { good: 19, bad: 1, open: 3, target: 0.9, budget_remaining: 0.5 },
        )]),
    }
}

#[test]
fn names_follow_the_rules_of_prometheus() {
    let mut names = BTreeSet::new();
    for metric in METRICS {
        let name = metric.name;
        assert!(names.insert(name), "{name} is given twice");
        assert!(name.starts_with("syncline_"), "{name}: the prefix is missing");
        assert!(name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_'), "{name}: odd characters");
        assert_eq!(
            name.ends_with("_total"),
            metric.kind == MetricKind::Counter,
            "{name}: `_total` is for counters"
        );
        if let MetricKind::Histogram(buckets) = metric.kind {
            assert!(name.ends_with("_seconds"), "{name}: the unit is missing");
            assert!(buckets.is_sorted_by(|a, b| a < b), "{name}: {buckets:?}");
        }
        for unit in ["_ms", "_millis", "_minutes", "_kb", "_percent"] {
            assert!(!name.contains(unit), "{name}: not a base unit");
        }
        assert!(metric.help.len() > 10 && !metric.help.ends_with('.'), "{name}: {:?}", metric.help);
    }
}

#[test]
fn alerts_and_documents_name_metrics_that_are_there() {
    let texts = [
        ("rules.yml", include_str!("../../../deploy/prometheus/rules.yml")),
        ("reports.md", include_str!("../../../docs/guides/reports.md")),
        ("monitoring.md", include_str!("../../../docs/operating/monitoring.md")),
        ("operating.md", include_str!("../../../docs/operating/running.md")),
    ];
    for (file, text) in texts {
        let words = text.split(|c: char| !c.is_ascii_lowercase() && c != '_');
        let mut named = words.filter(|word| word.starts_with("syncline_")).peekable();
        assert!(named.peek().is_some(), "{file} names no metric");
        for name in named {
            let base = ["_bucket", "_count", "_sum"].iter().find_map(|end| name.strip_suffix(end));
            let is_there = |name: &str| METRICS.iter().any(|metric| metric.name == name);
            assert!(is_there(name) || base.is_some_and(is_there), "{file}: there is no metric {name}");
        }
    }
}

#[test]
fn no_label_can_take_the_value_of_an_id() {
    let bounded = [
        "source",
        "type",
        "outcome",
        "route",
        "method",
        "status",
        "process",
        "verdict",
        "direction",
        "room",
        "connector",
        "operation",
        "class",
        "kind",
        "state",
        "hash",
        "version",
        "call",
        "owner",
        "policy",
        "reason",
        "system",
        "name",
        "what",
        "milestone",
        "step",
        "slo",
        "company",
        "standing",
    ];
    for metric in METRICS {
        for label in metric.labels {
            assert!(bounded.contains(label), "{}: is the label {label} bounded?", metric.name);
        }
    }
}

#[test]
fn what_is_counted_is_read() {
    let metrics = Metrics::local();
    metrics.record_during(|| {
        count_batch("erp", "save_contact", 50);
        count_ingress_event("crm", "opportunity.confirmed", "accepted");
        count_ingress_event("crm", "opportunity.confirmed", "accepted");
        record_http_request("/hooks/{source}", "POST", 202, Duration::from_millis(20));
        record_http_request("/hooks/{source}", "BREW", 405, Duration::from_millis(1));
        count_journaled("order", "applied");
        count_process_start("order");
        record_process_end("order", "completed", Duration::from_secs(100));
        record_effect_attempt("erp", "create_order", "ok", Duration::from_millis(300));
        record_effect_end("erp", "create_order", "ok", Duration::from_secs(2));
        count_replays("bulk", 5);
        record_answer_time("order", Duration::from_millis(2));
        count_actor_panic("order");
        record_journal_call("append", "ok", Duration::from_millis(2));
        record_journal_call("append", "fenced", Duration::from_millis(2));
        count_fenced();
        count_milestone("order", "booked", "missed");
        record_step_duration("order", "taxing", Duration::from_secs(100));
    });
    let text = metrics.render(&snapshot());
    for line in [
        r#"syncline_ingress_events_total{source="crm",type="opportunity.confirmed",outcome="accepted"} 2"#,
        r#"syncline_http_request_duration_seconds_bucket{route="/hooks/{source}",method="POST",status="202",le="0.025"} 1"#,
        r#"syncline_http_request_duration_seconds_count{route="/hooks/{source}",method="other",status="405"} 1"#,
        r#"syncline_messages_total{process="order",verdict="applied"} 1"#,
        r#"syncline_process_begun_total{process="order"} 1"#,
        r#"syncline_process_instances_total{process="order",outcome="completed"} 1"#,
        r#"syncline_process_duration_seconds_bucket{process="order",le="300"} 1"#,
        r#"syncline_effect_attempts_total{connector="erp",operation="create_order",outcome="ok"} 1"#,
        r#"syncline_effects_total{connector="erp",operation="create_order",class="ok"} 1"#,
        r#"syncline_replays_total{kind="bulk"} 5"#,
        "syncline_message_duration_seconds_count{process=\"order\"} 1",
        r#"syncline_message_duration_seconds_bucket{process="order",le="0.0001"} 0"#,
        r#"syncline_message_duration_seconds_bucket{process="order",le="0.0025"} 1"#,
        r#"syncline_actor_panics_total{process="order"} 1"#,
        r#"syncline_process_instances{process="order",state="taxing"} 7"#,
        r#"syncline_exceptions_open{process="order",class="hold"} 1"#,
        r#"syncline_exceptions_oldest_seconds{process="order",class="hold"} 3600"#,
        r#"syncline_queue_depth{connector="erp"} 3"#,
        r#"syncline_queue_patient{connector="erp"} 0"#,
        r#"syncline_balance_messages{source="crm",what="applied"} 7"#,
        r#"syncline_balance_missing{source="crm"} 0"#,
        r#"syncline_integration_late{kind="connector",name="erp"} 0"#,
        r#"syncline_integration_late{kind="source",name="accounts"} 1"#,
        r#"syncline_source_waiting{source="orders"} 12"#,
        r#"syncline_queue_oldest_seconds{connector="erp"} 90"#,
        r#"syncline_files_waiting{source="prices"} 2"#,
        r#"syncline_connector_paused{connector="erp"} 1"#,
        r#"syncline_connector_daily_calls{connector="erp",what="left"} 4700"#,
        r#"syncline_batch_requests_total{connector="erp",operation="save_contact"} 1"#,
        r#"syncline_batch_items_total{connector="erp",operation="save_contact"} 50"#,
        r#"syncline_journal_duration_seconds_count{call="append",outcome="ok"} 1"#,
        r#"syncline_milestones_total{process="order",milestone="booked",outcome="missed"} 1"#,
        r#"syncline_step_duration_seconds_bucket{process="order",step="taxing",le="300"} 1"#,
        r#"syncline_step_oldest_seconds{process="order",step="taxing"} 120"#,
        r#"syncline_process_late{process="order"} 2"#,
        r#"syncline_slo_instances{slo="order-booked",outcome="bad"} 1"#,
        r#"syncline_slo_target_ratio{slo="order-booked"} 0.9"#,
        r#"syncline_slo_error_budget_remaining_ratio{slo="order-booked"} 0.5"#,
        r#"syncline_intake_requests{source="shop"} 4"#,
        r#"syncline_intake_requests{source="bank"} NaN"#,
        r#"syncline_intake_drain_seconds{source="shop"} NaN"#,
        "syncline_fenced_total 1",
        "syncline_shards_owned 85",
        r#"syncline_journal_duration_seconds_count{call="append",outcome="fenced"} 1"#,
        "syncline_lease_age_seconds 1.5",
        "syncline_lease_margin_seconds 1",
        "syncline_shard_epoch_highest 7",
        "syncline_shards_suspect 1",
        "syncline_cluster_members 3",
        "syncline_cluster_nodes_down 1",
        r#"syncline_gauges_age_seconds{kind="store"} 3"#,
        "syncline_residents 12",
        "syncline_in_flight_bytes 4096",
        r#"syncline_config_info{hash="ab12"} 1"#,
        "# TYPE syncline_queue_depth gauge",
        "# HELP syncline_queue_depth Effects queued in the store for a connector",
    ] {
        assert!(text.lines().any(|found| found == line), "{line} is missing in\n{text}");
    }
}

#[test]
fn a_gauge_that_is_no_longer_counted_falls_to_zero() {
    let metrics = Metrics::local();
    metrics.render(&snapshot());
    let text = metrics.render(&GaugeSnapshot::default());
    assert!(text.contains("syncline_process_instances{process=\"order\",state=\"taxing\"} 0"), "{text}");
    assert!(text.contains("syncline_config_info{hash=\"ab12\"} 0"), "{text}");
    assert!(!text.contains("} 7"), "{text}");
}

#[test]
fn a_process_has_one_set_of_metrics() {
    let metrics = Metrics::of_process();
    assert!(Arc::ptr_eq(&metrics, &Metrics::of_process()));
    count_replays("auto", 1);
    assert!(metrics.render(&GaugeSnapshot::default()).contains("syncline_replays_total{kind=\"auto\"} 1"));
}
