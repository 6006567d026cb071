use serde_json::{Value, json};

use super::*;
use crate::telemetry::{self, ConnectorGauges, GaugeSnapshot, IntakeGauges, Metrics};

const BEFORE: &str = include_str!("before.txt");
const AFTER: &str = include_str!("after.txt");

/// Returns the view of two scrapes that are two seconds apart.
fn compare(before: &str, after: &str) -> Value {
    let (before, after) = (Scrape::parse(before).unwrap(), Scrape::parse(after).unwrap());
    serde_json::to_value(TopView::compare(&before, &after, Duration::from_secs(2))).unwrap()
}

fn list_column(rows: &Value, key: &str) -> Value {
    rows.as_array().unwrap().iter().map(|row| row[key].clone()).collect()
}

#[test]
fn rates_and_percentiles_cover_only_the_interval() {
    let view = compare(BEFORE, AFTER);
    assert_eq!(view["restarted"], false);
    assert_eq!(view["messages"]["per_second"], 49.5);
    assert_eq!(view["messages"]["p50"], json!({"above_seconds": 0.01, "at_most_seconds": 0.025}));
    // Since the start, it is in the bucket up to 0.25.
    assert_eq!(view["appends"]["p99"], json!({"above_seconds": 0.05, "at_most_seconds": 0.075}));
    assert_eq!(list_column(&view["sources"], "name"), json!(["crm", "shop", "erp"]));
    assert_eq!(list_column(&view["sources"], "per_second"), json!([4.5, 2.5, 1.5]));
    assert_eq!(list_column(&view["connectors"], "failed_per_second"), json!([1.0, 3.0, 1.0, 0.0]));
}

#[test]
fn an_idle_node_has_no_latency() {
    let none = json!({"per_second": 0.0, "mean_seconds": null, "p50": null, "p99": null});
    assert_eq!(compare(AFTER, AFTER)["messages"], none);
}

#[test]
fn after_a_restart_every_counter_counts_from_zero() {
    let refused = r#"syncline_room_full_total{room="messages"}"#;
    let before = format!("syncline_fenced_total 2\n{refused} 4");
    for reset in ["syncline_fenced_total 1", ""] {
        let view = compare(&before, &format!("{reset}\n{refused} 6"));
        assert_eq!(view["restarted"], true);
        assert_eq!(view["refused_per_second"], 3.0);
    }
}

#[test]
fn missing_series_and_unreadable_lines_are_left_out() {
    let text =
        "syncline_residents 3\nsyncline_shards_owned NaN\nsyncline_queue_depth{connector=\"a\nsyncline_";
    let view = compare(text, text);
    assert_eq!(json!([view["in_memory"], view["shards"], view["connectors"]]), json!([3, null, []]));
    assert!(Scrape::parse("<html>ok</html>").is_none());
}

#[test]
fn a_label_may_contain_the_signs_of_the_format() {
    let (_, labels, _) = parse_line(r#"syncline_x{a="/{b}, \"c\"\n\\",d="e"} 1"#).unwrap();
    assert_eq!(json!(labels), json!({"a": "/{b}, \"c\"\n\\", "d": "e"}));
}

/// Fails if a metric or a label that the view reads is no longer written.
#[test]
fn the_view_reads_what_a_node_writes_and_puts_trouble_first() {
    let metrics = Metrics::local();
    let before = metrics.render(&GaugeSnapshot::default());
    metrics.record_during(|| {
        let took = Duration::from_secs(64);
        for _ in 0..4 {
            telemetry::count_ingress_event("busy", "a", "accepted");
            telemetry::record_effect_attempt("busy", "a probe", "absent", took);
        }
        telemetry::count_ingress_event("forged", "unknown", "bad_signature");
        telemetry::record_effect_attempt("failing", "a", "lost", took);
        telemetry::record_answer_time("order", took);
        telemetry::record_journal_call("append", "fenced", took);
        telemetry::record_journal_call("load", "failed", took);
        telemetry::count_limit_reached("messages");
    });
    let idle = ConnectorGauges::default();
    let oldest = Duration::from_secs(9);
    let connectors = [
        ("held", ConnectorGauges { paused: true, waiting: 7, in_flight: 8, oldest, ..idle }),
        ("down", ConnectorGauges { breaker_open: true, waiting: 1, ..idle }),
        ("slow", ConnectorGauges { late: true, ..idle }),
    ];
    let after = metrics.render(&GaugeSnapshot {
        connectors: connectors.into_iter().map(|(name, gauges)| (name.to_owned(), gauges)).collect(),
        exceptions: BTreeMap::from([(("order".to_owned(), "hold".to_owned()), 1)]),
        shards: 2,
        residents: 3,
        in_flight_bytes: 4,
        ..GaugeSnapshot::default()
    });
    let view = compare(&before, &after);
    let gauges = ["exceptions_open", "shards", "in_memory", "in_flight_bytes"].map(|key| view[key].clone());
    assert_eq!(json!(gauges), json!([1, 2, 3, 4]));
    assert_eq!(view["refused_per_second"], 0.5);
    assert_eq!(view["appends_failed_per_second"], 0.5);
    assert_eq!(view["appends"]["mean_seconds"], 64.0);
    assert_eq!(view["messages"]["p99"], json!({"above_seconds": 10.0, "at_most_seconds": null}));
    assert_eq!(list_column(&view["sources"], "outcomes"), json!([{"bad_signature": 0.5}, {"accepted": 2.0}]));
    let connectors = &view["connectors"];
    assert_eq!(list_column(connectors, "name"), json!(["held", "down", "slow", "failing", "busy"]));
    assert_eq!(
        list_column(connectors, "state"),
        json!(["paused", "not responding", "late", "running", "running"])
    );
    let queue = ["waiting", "in_flight", "oldest_seconds"].map(|key| connectors[0][key].clone());
    assert_eq!(json!(queue), json!([7, 8, 9]));
}

#[test]
fn the_view_lists_the_intakes_in_use_and_puts_a_refusing_one_first() {
    let metrics = Metrics::local();
    let before = metrics.render(&GaugeSnapshot::default());
    metrics.record_during(|| {
        for (outcome, count) in [("accepted", 8), ("refused", 2), ("drained", 4)] {
            telemetry::count_intake("shop", outcome, count);
            telemetry::count_intake("idle", outcome, 0);
            telemetry::count_intake("removed", outcome, 0);
        }
    });
    let (oldest, drain_in) = (Duration::from_secs(9), Some(Duration::from_secs(3)));
    let intakes = [
        ("idle", IntakeGauges::default()),
        ("removed", IntakeGauges { requests: 1, oldest: oldest * 2, ..IntakeGauges::default() }),
        ("shop", IntakeGauges { requests: 6, bytes: 70, bytes_max: 80, oldest, drain_in }),
    ];
    let intakes = intakes.into_iter().map(|(name, gauges)| (name.to_owned(), gauges)).collect();
    let view = compare(&before, &metrics.render(&GaugeSnapshot { intakes, ..GaugeSnapshot::default() }));
    let shop = json!({
        "name": "shop", "accepted_per_second": 4.0, "refused_per_second": 1.0, "drained_per_second": 2.0,
        "waiting": 6, "bytes": 70, "limit_bytes": 80, "oldest_seconds": 9, "drain_seconds": 3,
    });
    assert_eq!(view["intakes"][0], shop);
    assert_eq!(list_column(&view["intakes"], "drain_seconds"), json!([3, null]));
}
