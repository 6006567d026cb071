//! All metrics with their units, labels and help texts, and the format of logs.
//!
//! Names follow the conventions of Prometheus: prefix `syncline_`, base units, the unit at the end, `_total` for counters. Labels contain
//! only names from the integration (sources, processes, connectors, …), never ids of entities or messages: those are in the logs and in
//! the journal.

pub mod exemplars;
pub mod log;
pub mod sample;
pub mod scrape;
mod series;
pub mod trace;
pub mod zero;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use http::StatusCode;
use metrics::{Label, counter, gauge};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle, PrometheusRecorder};
use parking_lot::Mutex;

/// Buckets for durations of calls, in seconds: those of OpenTelemetry's stable HTTP metrics, continued down to 100 µs because most
/// messages are answered within a millisecond.
const CALL_BUCKETS: &[f64] = &[
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1.0, 2.5,
    5.0, 7.5, 10.0,
];

/// Buckets for durations of business processes, in seconds: from a second to a month.
const BUSINESS_BUCKETS: &[f64] =
    &[1.0, 10.0, 60.0, 300.0, 900.0, 3600.0, 14_400.0, 43_200.0, 86_400.0, 259_200.0, 604_800.0, 2_592_000.0];

/// The kind of a metric.
#[derive(Debug, Clone, Copy, PartialEq)]
enum MetricKind {
    /// Only grows.
    Counter,
    /// Goes up and down. It is set just before metrics are read.
    Gauge,
    /// A distribution, with the upper bounds of its buckets.
    Histogram(&'static [f64]),
}

/// One metric.
#[derive(Debug, Clone, Copy)]
struct Metric {
    name: &'static str,
    kind: MetricKind,
    labels: &'static [&'static str],
    help: &'static str,
}

impl Metric {
    const fn counter(name: &'static str, labels: &'static [&'static str], help: &'static str) -> Self {
        Self { name, kind: MetricKind::Counter, labels, help }
    }

    const fn gauge(name: &'static str, labels: &'static [&'static str], help: &'static str) -> Self {
        Self { name, kind: MetricKind::Gauge, labels, help }
    }

    const fn histogram(
        name: &'static str,
        buckets: &'static [f64],
        labels: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        Self { name, kind: MetricKind::Histogram(buckets), labels, help }
    }

    fn labels(&self, values: &[&str]) -> Vec<Label> {
        assert_eq!(self.labels.len(), values.len(), "{} has the labels {:?}", self.name, self.labels);
        self.labels.iter().zip(values).map(|(name, value)| Label::new(*name, (*value).to_owned())).collect()
    }

    fn add(&self, values: &[&str], count: u64) {
        series::with_counter(self, values, |counter| counter.increment(count));
    }

    /// Sets a counter that is counted elsewhere to its total since the start.
    fn set_total(&self, values: &[&str], total: u64) {
        counter!(self.name, self.labels(values)).absolute(total);
    }

    fn set(&self, values: &[&str], value: f64) {
        gauge!(self.name, self.labels(values)).set(value);
    }

    fn record(&self, values: &[&str], took: Duration) {
        series::with_histogram(self, values, |histogram| histogram.record(took.as_secs_f64()));
        if let Some(span) = trace::find_current() {
            exemplars::record(self, values, took, span.context());
        }
    }

    fn describe(&self) {
        match self.kind {
            MetricKind::Counter => metrics::describe_counter!(self.name, self.help),
            MetricKind::Gauge => metrics::describe_gauge!(self.name, self.help),
            MetricKind::Histogram(_) => metrics::describe_histogram!(self.name, self.help),
        }
    }
}

const INGRESS_EVENTS: Metric = Metric::counter(
    "syncline_ingress_events_total",
    &["source", "type", "outcome"],
    "Received messages, by source, type (`unknown` if the source does not define it) and outcome: accepted, duplicate, ignored, bad_signature, stale, invalid, throttled, quarantined",
);
const DRIFT: Metric = Metric::counter(
    "syncline_drift_total",
    &["source", "type", "kind", "verdict"],
    "Messages that differ from their schema, by kind (new_field, missing_field, type_change, new_enum_value, other, notation) and verdict (accept, hold)",
);
const HTTP_REQUESTS: Metric = Metric::histogram(
    "syncline_http_request_duration_seconds",
    CALL_BUCKETS,
    &["route", "method", "status"],
    "Time from a request's headers to its answer, by route template, method and status",
);
const ROOM_FULL: Metric = Metric::counter(
    "syncline_room_full_total",
    &["room"],
    "How often a limit was reached: connections (an idle one was closed, or the next one waits), peers (the same between nodes), arriving (an incomplete body was cut off), messages (a sender got a 429 or 503 because the node was full)",
);
const MESSAGES: Metric = Metric::counter(
    "syncline_messages_total",
    &["process", "verdict"],
    "Messages journaled by entities, by verdict: applied, deferred, ignored, rejected",
);
const PROCESSES_BEGUN: Metric =
    Metric::counter("syncline_process_begun_total", &["process"], "Process instances that began");
const PROCESSES_ENDED: Metric = Metric::counter(
    "syncline_process_instances_total",
    &["process", "outcome"],
    "Process instances that ended, by outcome: completed, cancelled, failed",
);
const PROCESS_DURATION: Metric = Metric::histogram(
    "syncline_process_duration_seconds",
    BUSINESS_BUCKETS,
    &["process"],
    "Time from the beginning of a process instance to its end",
);
const CONFLICTS: Metric = Metric::counter(
    "syncline_ownership_conflicts_total",
    &["process", "owner", "policy"],
    "Writes to fields by systems that do not own them, by process, owner of the field and policy: reject, hold, accept",
);
const OUTDATED: Metric = Metric::counter(
    "syncline_outdated_total",
    &["process", "source", "reason"],
    "Messages without effect because their source had already sent a newer revision (older) or the same one (same)",
);
const EFFECT_ATTEMPTS: Metric = Metric::counter(
    "syncline_effect_attempts_total",
    &["connector", "operation", "outcome"],
    "Calls to other systems, by outcome",
);
const EFFECT_DURATION: Metric = Metric::histogram(
    "syncline_effect_duration_seconds",
    CALL_BUCKETS,
    &["connector", "operation"],
    "Duration of a call to another system",
);
const EFFECTS: Metric = Metric::counter(
    "syncline_effects_total",
    &["connector", "operation", "class"],
    "Effects that ended, by outcome: ok, failed, dead, cancelled",
);
const EFFECT_AGE: Metric = Metric::histogram(
    "syncline_effect_age_seconds",
    BUSINESS_BUCKETS,
    &["connector"],
    "Time from the journaling of an effect to its end, including all attempts and waits",
);
const REPLAYS: Metric = Metric::counter(
    "syncline_replays_total",
    &["kind"],
    "Effects and messages that were retried after they had ended, by kind: manual, bulk, auto",
);
const MESSAGE_DURATION: Metric = Metric::histogram(
    "syncline_message_duration_seconds",
    CALL_BUCKETS,
    &["process"],
    "Time from a message's arrival at its entity to the answer, including the append to the journal",
);
const PANICS: Metric = Metric::counter(
    "syncline_actor_panics_total",
    &["process"],
    "Actors that panicked and were rebuilt from the journal; anything above 0 is a bug",
);
const INSTANCES: Metric =
    Metric::gauge("syncline_process_instances", &["process", "state"], "Process instances, by state");
const EXCEPTIONS: Metric = Metric::gauge(
    "syncline_exceptions_open",
    &["process", "class"],
    "Exceptions that need a decision, by class: hold, stalled, failure, dead_letter, late, compensation, conflict, mapping, quarantine, poison",
);
const EXCEPTION_AGE: Metric = Metric::gauge(
    "syncline_exceptions_oldest_seconds",
    &["process", "class"],
    "Age of the oldest open exception since it first opened, by process and class",
);
const MILESTONES: Metric = Metric::counter(
    "syncline_milestones_total",
    &["process", "milestone", "outcome"],
    "Milestones of process instances, by outcome: in_time, missed (counted when their time ran out), reached_late",
);
const STEP_DURATION: Metric = Metric::histogram(
    "syncline_step_duration_seconds",
    BUSINESS_BUCKETS,
    &["process", "step"],
    "Time that process instances spent in a state, counted when they leave it",
);
const STEP_OLDEST: Metric = Metric::gauge(
    "syncline_step_oldest_seconds",
    &["process", "step"],
    "Time that the oldest instance has been in a state, among the entities of this node",
);
const PROCESS_LATE: Metric = Metric::gauge(
    "syncline_process_late",
    &["process"],
    "Running instances that have missed a milestone and not reached it since, among the entities of this node",
);
const SLO_INSTANCES: Metric = Metric::gauge(
    "syncline_slo_instances",
    &["slo", "outcome"],
    "Instances in an objective's window, among the entities of this node: good, bad, open; sum over all nodes",
);
const SLO_TARGET: Metric = Metric::gauge(
    "syncline_slo_target_ratio",
    &["slo"],
    "Share of an objective's instances that should be good",
);
const SLO_BUDGET: Metric = Metric::gauge(
    "syncline_slo_error_budget_remaining_ratio",
    &["slo"],
    "Share of an objective's error budget that is left, for the entities of this node; below 0 if it is overspent",
);
const QUEUE_DEPTH: Metric =
    Metric::gauge("syncline_queue_depth", &["connector"], "Effects queued in the store for a connector");
const SOURCE_WAITING: Metric = Metric::gauge(
    "syncline_source_waiting",
    &["source"],
    "Messages that wait in the queue of a source, as the broker counts them",
);
const BALANCE: Metric = Metric::gauge(
    "syncline_balance_messages",
    &["source", "what"],
    "Messages answered with success (received, duplicate) and their outcomes in the store; summed over all nodes, received = applied + ignored + rejected + quarantined + deferred + duplicate",
);
const MISSING: Metric = Metric::gauge(
    "syncline_balance_missing",
    &["source"],
    "Messages that were answered with success but are not in the journal; must be 0",
);
const RECONCILED: Metric = Metric::counter(
    "syncline_reconciled_total",
    &["system", "process", "class"],
    "Records compared with their entities, by result: equal, differs, missing, stale, unknown",
);
const QUEUE_PATIENT: Metric = Metric::gauge(
    "syncline_queue_patient",
    &["connector"],
    "Effects queued in the store for a connector that are not urgent: those of batches, polls and reconciliation",
);
const LATE: Metric = Metric::gauge(
    "syncline_integration_late",
    &["kind", "name"],
    "1 while a connector or a polled source has failed for longer than its class tolerates",
);
const FILES: Metric =
    Metric::gauge("syncline_files_waiting", &["source"], "Files in a watched folder that are not stored yet");
const QUEUE_OLDEST: Metric = Metric::gauge(
    "syncline_queue_oldest_seconds",
    &["connector"],
    "Time since the oldest urgent effect was first due, over all its attempts; 0 if none is waiting",
);
const CALLS: Metric =
    Metric::gauge("syncline_effects_in_flight", &["connector"], "Calls to other systems in flight");
const PAUSED: Metric = Metric::gauge(
    "syncline_connector_paused",
    &["connector"],
    "1 while an operator has paused the connector",
);
const BREAKER: Metric = Metric::gauge(
    "syncline_connector_breaker_open",
    &["connector"],
    "1 while the connector's circuit breaker holds calls back because too many failed",
);
const JOURNAL_DURATION: Metric = Metric::histogram(
    "syncline_journal_duration_seconds",
    CALL_BUCKETS,
    &["call", "outcome"],
    "Duration of a call to the store, by operation and outcome: ok, fenced (another node holds the shard; nothing was written), failed",
);
const FENCED: Metric = Metric::counter(
    "syncline_fenced_total",
    &[],
    "Shards that another node took over while this one held them",
);
const SHARDS: Metric = Metric::gauge("syncline_shards_owned", &[], "Shards that this node serves");
const LEASE_AGE: Metric = Metric::gauge(
    "syncline_lease_age_seconds",
    &[],
    "Time since the oldest renewal among the leases of this node; at journal.lease.give_up the node stops answering",
);
const LEASE_MARGIN: Metric = Metric::gauge(
    "syncline_lease_margin_seconds",
    &[],
    "Shortest time left until a lease of this node must be renewed; at 0 it does not answer for some shard",
);
const HIGHEST_EPOCH: Metric = Metric::gauge(
    "syncline_shard_epoch_highest",
    &[],
    "Highest epoch of the shards of this node. It grows when a shard changes its node, and falls only if the store has lost its newest data",
);
const SUSPECT: Metric = Metric::gauge(
    "syncline_shards_suspect",
    &[],
    "Shards of the cluster that accept no messages because acknowledged records were lost, until an admin accepts the loss",
);
const FORWARDED: Metric = Metric::counter(
    "syncline_forwarded_total",
    &["outcome"],
    "Messages and queries forwarded to the node that holds their shard: answered, elsewhere (it no longer holds the shard), refused",
);
const MOVED: Metric = Metric::counter(
    "syncline_shards_moved_total",
    &["direction"],
    "Shards that this node took over from another one or handed over to it: taken, given",
);
const MEMBERS: Metric =
    Metric::gauge("syncline_cluster_members", &[], "Nodes that are up as seen by this one, including itself");
const MOVING: Metric =
    Metric::gauge("syncline_shards_moving", &[], "Shards that are moving from this node to others");
const NAMESAKES: Metric = Metric::counter(
    "syncline_gossip_namesakes_total",
    &[],
    "Datagrams from another process with this node's name; anything above 0 means that two nodes have the same name",
);
const UNAUTHENTIC: Metric = Metric::counter(
    "syncline_gossip_unauthentic_total",
    &[],
    "Datagrams that were encrypted with an unknown key or changed in transit",
);
const PEER_CALLS: Metric = Metric::counter(
    "syncline_peer_calls_total",
    &["outcome"],
    "Requests to other nodes: answered, unknown (no answer came), not_sent, busy, refused",
);
const RENEWALS: Metric = Metric::counter(
    "syncline_renewals_total",
    &["name", "outcome"],
    "Reloads of replaced certificate, token, secret and key files: renewed, or failed (the previous ones stay in use)",
);
const WRONG_TOKENS: Metric =
    Metric::counter("syncline_wrong_tokens_total", &[], "Requests with an unknown access token");
const SPANS: Metric = Metric::counter(
    "syncline_trace_spans_total",
    &["outcome"],
    "Spans of sampled traces: exported, failed (the collector did not take them), dropped (the queue was full)",
);
const DELETION_PAUSED: Metric = Metric::gauge(
    "syncline_deletion_paused",
    &[],
    "1 while expired data is not deleted because clocks disagree, until an admin confirms the date",
);
const DAMAGE: Metric = Metric::gauge(
    "syncline_store_damage",
    &[],
    "Entities and lists of the store that a check found damaged; must be 0",
);
const RESIDENTS: Metric = Metric::gauge("syncline_residents", &[], "Entities in memory");
const IN_FLIGHT_BYTES: Metric =
    Metric::gauge("syncline_in_flight_bytes", &[], "Size of the messages in progress");
const CONFIG: Metric = Metric::gauge(
    "syncline_config_info",
    &["hash"],
    "Always 1; the hash of the integration that the node runs with",
);
const BUILD: Metric = Metric::gauge("syncline_build_info", &["version"], "Always 1; the program's version");

/// All metrics.
const METRICS: &[Metric] = &[
    INGRESS_EVENTS,
    DRIFT,
    HTTP_REQUESTS,
    ROOM_FULL,
    MESSAGES,
    PROCESSES_BEGUN,
    PROCESSES_ENDED,
    PROCESS_DURATION,
    EFFECT_ATTEMPTS,
    EFFECT_DURATION,
    EFFECTS,
    EFFECT_AGE,
    REPLAYS,
    MESSAGE_DURATION,
    PANICS,
    CONFLICTS,
    OUTDATED,
    INSTANCES,
    EXCEPTIONS,
    EXCEPTION_AGE,
    BALANCE,
    MISSING,
    RECONCILED,
    MILESTONES,
    STEP_DURATION,
    STEP_OLDEST,
    PROCESS_LATE,
    SLO_INSTANCES,
    SLO_TARGET,
    SLO_BUDGET,
    QUEUE_DEPTH,
    QUEUE_PATIENT,
    SOURCE_WAITING,
    LATE,
    FILES,
    QUEUE_OLDEST,
    CALLS,
    PAUSED,
    BREAKER,
    JOURNAL_DURATION,
    FENCED,
    SHARDS,
    LEASE_AGE,
    LEASE_MARGIN,
    HIGHEST_EPOCH,
    SUSPECT,
    FORWARDED,
    MOVED,
    MEMBERS,
    MOVING,
    NAMESAKES,
    UNAUTHENTIC,
    PEER_CALLS,
    RENEWALS,
    WRONG_TOKENS,
    SPANS,
    DELETION_PAUSED,
    DAMAGE,
    RESIDENTS,
    IN_FLIGHT_BYTES,
    CONFIG,
    BUILD,
];

/// Returns the labels of the series with this name, or `None` if no node has it. A histogram has the series `_bucket`, `_count` and `_sum`.
pub fn find_labels(name: &str) -> Option<Vec<&'static str>> {
    METRICS.iter().find_map(|metric| {
        let is_histogram = matches!(metric.kind, MetricKind::Histogram(_));
        match (is_histogram, name.strip_prefix(metric.name)?) {
            (false, "") | (true, "_count" | "_sum") => Some(metric.labels.to_vec()),
            (true, "_bucket") => Some(metric.labels.iter().copied().chain(["le"]).collect()),
            _ => None,
        }
    })
}

/// Counts a message from `source`. `kind` is one of the source's types or `unknown`, so that senders cannot create labels.
/// `outcome` is one of `accepted`, `duplicate`, `ignored`, `bad_signature`, `stale`, `invalid`, `throttled`, `quarantined`.
pub fn count_ingress_event(source: &str, kind: &str, outcome: &'static str) {
    INGRESS_EVENTS.add(&[source, kind, outcome], 1);
}

/// Counts a message of a known type that differs from its schema. `is_held` is true if it is held back for that.
pub fn count_drift(source: &str, kind_of_message: &str, kind: &'static str, is_held: bool) {
    DRIFT.add(&[source, kind_of_message, kind, if is_held { "hold" } else { "accept" }], 1);
}

/// Counts a record of `system` that was compared with its entity. `class` is one of `equal`, `differs`, `missing`, `stale`, `unknown`.
pub fn count_reconciled(system: &str, process: &str, class: &'static str) {
    RECONCILED.add(&[system, process, class], 1);
}

/// Records an answered request. `route` is the template, e.g. `/v1/entities/{kind}`; `unmatched` if there is none.
pub fn record_http_request(route: &str, method: &str, status: u16, took: Duration) {
    let method = match method {
        "GET" | "HEAD" | "POST" | "PUT" | "PATCH" | "DELETE" | "OPTIONS" => method,
        _ => "other",
    };
    let status = StatusCode::from_u16(status).ok();
    HTTP_REQUESTS.record(&[route, method, status.as_ref().map_or("other", StatusCode::as_str)], took);
}

/// Counts that a limit was reached and logs it, sampled. `room` is one of `connections`, `peers`, `arriving`, `messages`.
pub fn count_limit_reached(room: &'static str) {
    ROOM_FULL.add(&[room], 1);
    sample::sampled!(warn, room, room, "no room left; syncline_room_full_total counts how often");
}

/// Registers the counters of unknown tokens and of `renewals`, by name, at zero.
pub fn register_access<'n>(renewals: impl IntoIterator<Item = &'n str>) {
    WRONG_TOKENS.add(&[], 0);
    for name in renewals {
        RENEWALS.add(&[name, "renewed"], 0);
        RENEWALS.add(&[name, "failed"], 0);
    }
}

/// Counts a reload of replaced files. `name` is the setting or the source that they belong to.
pub fn count_renewal(name: &str, is_in_use: bool) {
    RENEWALS.add(&[name, if is_in_use { "renewed" } else { "failed" }], 1);
}

/// Counts a request with an unknown access token.
pub fn count_wrong_token() {
    WRONG_TOKENS.add(&[], 1);
}

/// Counts a message that an entity has journaled. `verdict` is the word of its `Verdict`.
pub fn count_journaled(process: &str, verdict: &'static str) {
    MESSAGES.add(&[process, verdict], 1);
}

/// Counts a write to a field that another system owns. `policy` is the word of its `Policy`.
pub fn count_ownership_conflict(process: &str, owner: &str, policy: &'static str) {
    CONFLICTS.add(&[process, owner, policy], 1);
}

/// Counts a message without new content. `reason` is one of `older`, `same`.
pub fn count_outdated(process: &str, source: &str, reason: &'static str) {
    OUTDATED.add(&[process, source, reason], 1);
}

/// Counts a process instance that began.
pub fn count_process_start(process: &str) {
    PROCESSES_BEGUN.add(&[process], 1);
}

/// Records a process instance that ended `took` after it began. `outcome` is the word of its `Ending`.
pub fn record_process_end(process: &str, outcome: &'static str, took: Duration) {
    PROCESSES_ENDED.add(&[process, outcome], 1);
    PROCESS_DURATION.record(&[process], took);
}

/// Counts a milestone of an instance. `outcome` is one of `in_time`, `missed`, `reached_late`.
pub fn count_milestone(process: &str, milestone: &str, outcome: &'static str) {
    MILESTONES.add(&[process, milestone, outcome], 1);
}

/// Records how long an instance was in a state that it has left.
pub fn record_step_duration(process: &str, step: &str, lasted: Duration) {
    STEP_DURATION.record(&[process, step], lasted);
}

/// Records a call to another system. `outcome` is the word that delivery has for it.
pub fn record_effect_attempt(connector: &str, operation: &str, outcome: &'static str, took: Duration) {
    EFFECT_ATTEMPTS.add(&[connector, operation, outcome], 1);
    EFFECT_DURATION.record(&[connector, operation], took);
}

/// Records an effect that ended `age` after it was journaled. `class` is one of `ok`, `failed`, `dead`, `cancelled`.
pub fn record_effect_end(connector: &str, operation: &str, class: &'static str, age: Duration) {
    EFFECTS.add(&[connector, operation, class], 1);
    EFFECT_AGE.record(&[connector], age);
}

/// Counts effects or messages that are retried. `kind` is one of `manual`, `bulk`, `auto`.
pub fn count_replays(kind: &'static str, count: u64) {
    REPLAYS.add(&[kind], count);
}

/// Records a message that was answered `took` after it arrived at its entity.
pub fn record_answer_time(process: &str, took: Duration) {
    MESSAGE_DURATION.record(&[process], took);
}

/// Records a call to the store. `what` is the name of the call, `outcome` one of `ok`, `fenced`, `failed`.
pub fn record_journal_call(what: &'static str, outcome: &'static str, took: Duration) {
    JOURNAL_DURATION.record(&[what, outcome], took);
}

/// Counts a shard that another node took over while this one held it.
pub fn count_fenced() {
    FENCED.add(&[], 1);
}

/// Counts a message or query that was forwarded to another node. `outcome` is one of `answered`, `elsewhere`, `refused`.
pub fn count_forwarded(outcome: &'static str) {
    FORWARDED.add(&[outcome], 1);
}

/// Counts shards that moved as planned. `direction` is one of `taken`, `given`.
pub fn count_shard_moves(direction: &'static str, count: usize) {
    MOVED.add(&[direction], count as u64);
}

/// Counts finished spans. `outcome` is one of `exported`, `failed`, `dropped`.
pub fn count_spans(outcome: &'static str, count: u64) {
    SPANS.add(&[outcome], count);
}

/// Counts an actor that panicked.
pub fn count_actor_panic(process: &str) {
    PANICS.add(&[process], 1);
}

/// The gauges of a connector.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ConnectorGauges {
    /// Effects queued in the store.
    pub waiting: u64,
    /// Queued effects that are not urgent.
    pub patient: u64,
    /// True if an urgent call has waited longer than its class tolerates.
    pub late: bool,
    /// The time for which the oldest urgent effect has been due.
    pub oldest: Duration,
    /// Calls in flight.
    pub in_flight: u64,
    /// True if an operator has paused it.
    pub paused: bool,
    /// True if its circuit breaker holds calls back.
    pub breaker_open: bool,
}

/// A node's part of the message counts of a source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BalanceGauges {
    /// Messages answered with success.
    pub received: u64,
    /// Number of these messages that were duplicates.
    pub duplicate: u64,
    /// Journaled messages that were applied.
    pub applied: u64,
    /// Journaled messages that were ignored.
    pub ignored: u64,
    /// Journaled messages that were rejected.
    pub rejected: u64,
    /// Journaled messages that were quarantined.
    pub quarantined: u64,
    /// Journaled messages that were deferred.
    pub deferred: u64,
    /// Deferred messages that were processed later, in a shard of this node.
    pub resumed: u64,
    /// Messages answered with success but not in the journal.
    pub missing: u64,
}

/// The gauges of a node in a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ClusterGauges {
    /// Nodes that are up, as seen by this one.
    pub members: u64,
    /// Shards that are moving away from it.
    pub moving: u64,
    /// Shards of the cluster that accept no messages until an admin accepts their data loss.
    pub suspect: u64,
    /// Datagrams from other processes with its name, since the start.
    pub namesakes: u64,
    /// Datagrams that were encrypted with an unknown key or changed, since the start.
    pub unauthentic: u64,
    /// Requests to other nodes by outcome, since the start.
    pub calls: [(&'static str, u64); 5],
}

/// The gauges of an objective, for the entities of this node.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct SloGauges {
    /// Instances that reached the milestone in time.
    pub good: u64,
    /// Instances that did not.
    pub bad: u64,
    /// Instances that still can.
    pub open: u64,
    /// The share of instances that should be good.
    pub target: f64,
    /// The share of the error budget that is left.
    pub budget_remaining: f64,
}

/// All gauges, collected just before metrics are read.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct GaugeSnapshot {
    /// Process instances by (process, state).
    pub instances: BTreeMap<(String, String), u64>,
    /// Open exceptions by (process, class).
    pub exceptions: BTreeMap<(String, String), u64>,
    /// Age of the oldest open exception, by (process, class).
    pub exception_ages: BTreeMap<(String, String), Duration>,
    /// The time for which the oldest instance has been in a state, by (process, state).
    pub oldest: BTreeMap<(String, String), Duration>,
    /// Late instances by process.
    pub late: BTreeMap<String, u64>,
    /// Objectives by name.
    pub slos: BTreeMap<String, SloGauges>,
    /// Connectors by name.
    pub connectors: BTreeMap<String, ConnectorGauges>,
    /// Sources polled by this node; true if one has failed for longer than its class tolerates.
    pub polls: BTreeMap<String, bool>,
    /// Files that wait in the folders that this node watches, by source.
    pub files: BTreeMap<String, u64>,
    /// Messages that wait in the queues that this node reads, by source.
    pub queues: BTreeMap<String, u64>,
    /// This node's part of the message counts, by source.
    pub balance: BTreeMap<String, BalanceGauges>,
    /// Shards served by this node.
    pub shards: u64,
    /// The gauges of the cluster, if the node belongs to one.
    pub cluster: Option<ClusterGauges>,
    /// Time since the oldest renewal among its leases.
    pub lease_age: Duration,
    /// Time left until a lease must be renewed.
    pub lease_margin: Duration,
    /// The highest epoch of its shards.
    pub highest_epoch: u64,
    /// True if expired data is not deleted, because clocks disagree.
    pub is_deletion_paused: bool,
    /// Damaged entities and lists in the store.
    pub damage: u64,
    /// Entities in memory.
    pub residents: u64,
    /// Size of the messages in progress, in bytes.
    pub in_flight_bytes: u64,
    /// The hash of the integration.
    pub config_hash: String,
}

/// A time series of a gauge: its name and the values of its labels.
type Series = (&'static str, Vec<String>);

impl GaugeSnapshot {
    fn gauges(&self) -> BTreeMap<Series, (Metric, f64)> {
        let mut gauges = BTreeMap::new();
        let mut put = |metric: Metric, labels: &[&str], value: f64| {
            let labels = labels.iter().map(|label| (*label).to_owned()).collect();
            gauges.insert((metric.name, labels), (metric, value));
        };
        for ((process, state), count) in &self.instances {
            put(INSTANCES, &[process, state], to_float(*count));
        }
        for ((process, class), count) in &self.exceptions {
            put(EXCEPTIONS, &[process, class], to_float(*count));
        }
        for ((process, class), age) in &self.exception_ages {
            put(EXCEPTION_AGE, &[process, class], age.as_secs_f64());
        }
        for ((process, state), age) in &self.oldest {
            put(STEP_OLDEST, &[process, state], age.as_secs_f64());
        }
        for (process, late) in &self.late {
            put(PROCESS_LATE, &[process], to_float(*late));
        }
        for (name, slo) in &self.slos {
            for (outcome, count) in [("good", slo.good), ("bad", slo.bad), ("open", slo.open)] {
                put(SLO_INSTANCES, &[name, outcome], to_float(count));
            }
            put(SLO_TARGET, &[name], slo.target);
            put(SLO_BUDGET, &[name], slo.budget_remaining);
        }
        for (name, connector) in &self.connectors {
            put(QUEUE_DEPTH, &[name], to_float(connector.waiting));
            put(QUEUE_PATIENT, &[name], to_float(connector.patient));
            put(LATE, &["connector", name], f64::from(u8::from(connector.late)));
            put(QUEUE_OLDEST, &[name], connector.oldest.as_secs_f64());
            put(CALLS, &[name], to_float(connector.in_flight));
            put(PAUSED, &[name], f64::from(u8::from(connector.paused)));
            put(BREAKER, &[name], f64::from(u8::from(connector.breaker_open)));
        }
        for (source, line) in &self.balance {
            for (what, count) in [
                ("received", line.received),
                ("duplicate", line.duplicate),
                ("applied", line.applied),
                ("ignored", line.ignored),
                ("rejected", line.rejected),
                ("quarantined", line.quarantined),
                ("deferred", line.deferred),
                ("resumed", line.resumed),
            ] {
                put(BALANCE, &[source, what], to_float(count));
            }
            put(MISSING, &[source], to_float(line.missing));
        }
        for (name, late) in &self.polls {
            put(LATE, &["source", name], f64::from(u8::from(*late)));
        }
        for (source, waiting) in &self.files {
            put(FILES, &[source], to_float(*waiting));
        }
        for (name, waiting) in &self.queues {
            put(SOURCE_WAITING, &[name], to_float(*waiting));
        }
        if let Some(cluster) = &self.cluster {
            put(MEMBERS, &[], to_float(cluster.members));
            put(MOVING, &[], to_float(cluster.moving));
            put(SUSPECT, &[], to_float(cluster.suspect));
        }
        put(SHARDS, &[], to_float(self.shards));
        put(LEASE_AGE, &[], self.lease_age.as_secs_f64());
        put(LEASE_MARGIN, &[], self.lease_margin.as_secs_f64());
        put(HIGHEST_EPOCH, &[], to_float(self.highest_epoch));
        put(DELETION_PAUSED, &[], f64::from(u8::from(self.is_deletion_paused)));
        put(DAMAGE, &[], to_float(self.damage));
        put(RESIDENTS, &[], to_float(self.residents));
        put(IN_FLIGHT_BYTES, &[], to_float(self.in_flight_bytes));
        put(CONFIG, &[&self.config_hash], 1.0);
        put(BUILD, &[env!("CARGO_PKG_VERSION")], 1.0);
        gauges
    }
}

impl GaugeSnapshot {
    /// Copies the totals that gossip and transport count themselves into their metrics.
    fn set_total(&self) {
        let Some(cluster) = &self.cluster else { return };
        NAMESAKES.set_total(&[], cluster.namesakes);
        UNAUTHENTIC.set_total(&[], cluster.unauthentic);
        for (outcome, total) in cluster.calls {
            PEER_CALLS.set_total(&[outcome], total);
        }
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; counts stay far below 2^53")]
fn to_float(count: u64) -> f64 {
    count as f64
}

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

    /// Compacts the recorded values. Call it every few seconds, or histograms keep each value until metrics are read.
    pub fn run_upkeep(&self) {
        self.reader.run_upkeep();
    }
}

fn set(metric: &Metric, labels: &[String], value: f64) {
    metric.set(&labels.iter().map(String::as_str).collect::<Vec<_>>(), value);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snapshot() -> GaugeSnapshot {
        let connector = ConnectorGauges {
            waiting: 3,
            oldest: Duration::from_secs(90),
            paused: true,
            ..Default::default()
        };
        GaugeSnapshot {
            instances: BTreeMap::from([(("order".to_owned(), "taxing".to_owned()), 7)]),
            exceptions: BTreeMap::from([(("order".to_owned(), "hold".to_owned()), 1)]),
            exception_ages: BTreeMap::from([(
                ("order".to_owned(), "hold".to_owned()),
                Duration::from_hours(1),
            )]),
            connectors: BTreeMap::from([("erp".to_owned(), connector)]),
            polls: BTreeMap::from([("accounts".to_owned(), true)]),
            files: BTreeMap::from([("prices".to_owned(), 2)]),
            queues: BTreeMap::from([("orders".to_owned(), 12)]),
            balance: BTreeMap::from([(
                "crm".to_owned(),
                BalanceGauges { received: 9, applied: 7, ..BalanceGauges::default() },
            )]),
            shards: 85,
            cluster: Some(ClusterGauges {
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
            ("rules.yml", include_str!("../../deploy/prometheus/rules.yml")),
            ("reports.md", include_str!("../../docs/reports.md")),
            ("monitoring.md", include_str!("../../docs/monitoring.md")),
            ("operating.md", include_str!("../../docs/operating.md")),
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
            r#"syncline_journal_duration_seconds_count{call="append",outcome="ok"} 1"#,
            r#"syncline_milestones_total{process="order",milestone="booked",outcome="missed"} 1"#,
            r#"syncline_step_duration_seconds_bucket{process="order",step="taxing",le="300"} 1"#,
            r#"syncline_step_oldest_seconds{process="order",step="taxing"} 120"#,
            r#"syncline_process_late{process="order"} 2"#,
            r#"syncline_slo_instances{slo="order-booked",outcome="bad"} 1"#,
            r#"syncline_slo_target_ratio{slo="order-booked"} 0.9"#,
            r#"syncline_slo_error_budget_remaining_ratio{slo="order-booked"} 0.5"#,
            "syncline_fenced_total 1",
            "syncline_shards_owned 85",
            r#"syncline_journal_duration_seconds_count{call="append",outcome="fenced"} 1"#,
            "syncline_lease_age_seconds 1.5",
            "syncline_lease_margin_seconds 1",
            "syncline_shard_epoch_highest 7",
            "syncline_shards_suspect 1",
            "syncline_cluster_members 3",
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
        assert!(
            metrics.render(&GaugeSnapshot::default()).contains("syncline_replays_total{kind=\"auto\"} 1")
        );
    }
}
