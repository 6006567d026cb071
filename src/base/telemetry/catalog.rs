//! The declarations of all metrics.

use super::metric::{Metric, MetricKind};

/// Buckets for durations of calls, in seconds: those of OpenTelemetry's stable HTTP metrics, continued down to 100 µs because most
/// messages are answered within a millisecond.
const CALL_BUCKETS: &[f64] = &[
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1.0, 2.5,
    5.0, 7.5, 10.0,
];

/// Buckets for durations of business processes, in seconds: from a second to a month.
const BUSINESS_BUCKETS: &[f64] =
    &[1.0, 10.0, 60.0, 300.0, 900.0, 3600.0, 14_400.0, 43_200.0, 86_400.0, 259_200.0, 604_800.0, 2_592_000.0];

pub(super) const INGRESS_EVENTS: Metric = Metric::counter(
    "syncline_ingress_events_total",
    &["source", "type", "outcome"],
    "Received messages, by source, type (`unknown` if the source does not define it) and outcome: accepted, duplicate, ignored, bad_signature, stale, invalid, throttled, quarantined",
);
pub(super) const DRIFT: Metric = Metric::counter(
    "syncline_drift_total",
    &["source", "type", "kind", "verdict"],
    "Messages that differ from their schema, by kind (new_field, missing_field, type_change, new_enum_value, other, notation) and verdict (accept, hold)",
);
pub(super) const HTTP_REQUESTS: Metric = Metric::histogram(
    "syncline_http_request_duration_seconds",
    CALL_BUCKETS,
    &["route", "method", "status"],
    "Time from a request's headers to its answer, by route template, method and status",
);
pub(super) const ROOM_FULL: Metric = Metric::counter(
    "syncline_room_full_total",
    &["room"],
    "How often a limit was reached: connections (an idle one was closed, or the next one waits), peers (the same between nodes), arriving (an incomplete body was cut off), messages (a sender got a 429 or 503 because the node was full)",
);
pub(super) const INTAKE: Metric = Metric::counter(
    "syncline_intake_total",
    &["source", "outcome"],
    "Requests that this node stored in the intake (accepted), could not store (refused), passed from it to their entities (drained), or wrote to its spool first (spooled)",
);
pub(super) const INTAKE_REQUESTS: Metric = Metric::gauge(
    "syncline_intake_requests",
    &["source"],
    "Acknowledged requests that wait in the intake; every node reports those of the whole cluster",
);
pub(super) const INTAKE_BYTES: Metric =
    Metric::gauge("syncline_intake_bytes", &["source"], "Size of the requests that wait in the intake");
pub(super) const INTAKE_LIMIT: Metric = Metric::gauge(
    "syncline_intake_limit_bytes",
    &["source"],
    "Size of the intake from which requests are refused; 0 if the source no longer has an intake",
);
pub(super) const INTAKE_OLDEST: Metric = Metric::gauge(
    "syncline_intake_oldest_seconds",
    &["source"],
    "Time since the oldest request in the intake arrived; 0 if none is waiting",
);
pub(super) const INTAKE_DRAIN: Metric = Metric::gauge(
    "syncline_intake_drain_seconds",
    &["source"],
    "Time that the requests in the intake take at the recent pace; NaN if some wait and none has left lately",
);
pub(super) const SPOOL_REQUESTS: Metric = Metric::gauge(
    "syncline_spool_requests",
    &["source"],
    "Acknowledged requests in the spool of this node that are not processed yet",
);
pub(super) const SPOOL_OLDEST: Metric = Metric::gauge(
    "syncline_spool_oldest_seconds",
    &["source"],
    "Time since the oldest unprocessed request in the spool of this node arrived; 0 if there is none",
);
pub(super) const SPOOL_BYTES: Metric =
    Metric::gauge("syncline_spool_bytes", &["source"], "Space that the spool takes on the disk of this node");
pub(super) const SPOOL_LIMIT: Metric = Metric::gauge(
    "syncline_spool_limit_bytes",
    &["source"],
    "Size of the spool from which requests are refused; 0 if the source no longer has a spool",
);
pub(super) const MESSAGES: Metric = Metric::counter(
    "syncline_messages_total",
    &["process", "verdict"],
    "Messages journaled by entities, by verdict: applied, deferred, ignored, rejected",
);
pub(super) const PROCESSES_BEGUN: Metric =
    Metric::counter("syncline_process_begun_total", &["process"], "Process instances that began");
pub(super) const PROCESSES_ENDED: Metric = Metric::counter(
    "syncline_process_instances_total",
    &["process", "outcome"],
    "Process instances that ended, by outcome: completed, cancelled, failed",
);
pub(super) const PROCESS_DURATION: Metric = Metric::histogram(
    "syncline_process_duration_seconds",
    BUSINESS_BUCKETS,
    &["process"],
    "Time from the beginning of a process instance to its end",
);
pub(super) const CONFLICTS: Metric = Metric::counter(
    "syncline_ownership_conflicts_total",
    &["process", "owner", "policy"],
    "Writes to fields by systems that do not own them, by process, owner of the field and policy: reject, hold, accept",
);
pub(super) const OUTDATED: Metric = Metric::counter(
    "syncline_outdated_total",
    &["process", "source", "reason"],
    "Messages without effect because their source had already sent a newer revision (older) or the same one (same)",
);
pub(super) const EFFECT_ATTEMPTS: Metric = Metric::counter(
    "syncline_effect_attempts_total",
    &["connector", "operation", "outcome"],
    "Calls to other systems, by outcome",
);
pub(super) const BATCHES: Metric = Metric::counter(
    "syncline_batch_requests_total",
    &["connector", "operation"],
    "Requests that joined several calls to another system",
);
pub(super) const BATCH_ITEMS: Metric = Metric::counter(
    "syncline_batch_items_total",
    &["connector", "operation"],
    "Calls that shared a request with others",
);
pub(super) const EFFECT_DURATION: Metric = Metric::histogram(
    "syncline_effect_duration_seconds",
    CALL_BUCKETS,
    &["connector", "operation"],
    "Duration of a call to another system",
);
pub(super) const EFFECTS: Metric = Metric::counter(
    "syncline_effects_total",
    &["connector", "operation", "class"],
    "Effects that ended, by outcome: ok, failed, dead, cancelled",
);
pub(super) const EFFECT_AGE: Metric = Metric::histogram(
    "syncline_effect_age_seconds",
    BUSINESS_BUCKETS,
    &["connector"],
    "Time from the journaling of an effect to its end, including all attempts and waits",
);
pub(super) const REPLAYS: Metric = Metric::counter(
    "syncline_replays_total",
    &["kind"],
    "Effects and messages that were retried after they had ended, by kind: manual, bulk, auto",
);
pub(super) const MESSAGE_DURATION: Metric = Metric::histogram(
    "syncline_message_duration_seconds",
    CALL_BUCKETS,
    &["process"],
    "Time from a message's arrival at its entity to the answer, including the append to the journal",
);
pub(super) const PANICS: Metric = Metric::counter(
    "syncline_actor_panics_total",
    &["process"],
    "Actors that panicked and were rebuilt from the journal; anything above 0 is a bug",
);
pub(super) const INSTANCES: Metric =
    Metric::gauge("syncline_process_instances", &["process", "state"], "Process instances, by state");
pub(super) const EXCEPTIONS: Metric = Metric::gauge(
    "syncline_exceptions_open",
    &["process", "class"],
    "Exceptions that need a decision, by class: hold, stalled, failure, dead_letter, late, compensation, conflict, mapping, quarantine, poison",
);
pub(super) const EXCEPTION_AGE: Metric = Metric::gauge(
    "syncline_exceptions_oldest_seconds",
    &["process", "class"],
    "Age of the oldest open exception since it first opened, by process and class",
);
pub(super) const MILESTONES: Metric = Metric::counter(
    "syncline_milestones_total",
    &["process", "milestone", "outcome"],
    "Milestones of process instances, by outcome: in_time, missed (counted when their time ran out), reached_late",
);
pub(super) const STEP_DURATION: Metric = Metric::histogram(
    "syncline_step_duration_seconds",
    BUSINESS_BUCKETS,
    &["process", "step"],
    "Time that process instances spent in a state, counted when they leave it",
);
pub(super) const STEP_OLDEST: Metric = Metric::gauge(
    "syncline_step_oldest_seconds",
    &["process", "step"],
    "Time that the oldest instance has been in a state, among the entities of this node",
);
pub(super) const PROCESS_LATE: Metric = Metric::gauge(
    "syncline_process_late",
    &["process"],
    "Running instances that have missed a milestone and not reached it since, among the entities of this node",
);
pub(super) const SLO_INSTANCES: Metric = Metric::gauge(
    "syncline_slo_instances",
    &["slo", "outcome"],
    "Instances in an objective's window, among the entities of this node: good, bad, open; sum over all nodes",
);
pub(super) const SLO_TARGET: Metric = Metric::gauge(
    "syncline_slo_target_ratio",
    &["slo"],
    "Share of an objective's instances that should be good",
);
pub(super) const SLO_BUDGET: Metric = Metric::gauge(
    "syncline_slo_error_budget_remaining_ratio",
    &["slo"],
    "Share of an objective's error budget that is left, for the entities of this node; below 0 if it is overspent",
);
pub(super) const QUEUE_DEPTH: Metric =
    Metric::gauge("syncline_queue_depth", &["connector"], "Effects queued in the store for a connector");
pub(super) const SOURCE_WAITING: Metric = Metric::gauge(
    "syncline_source_waiting",
    &["source"],
    "Messages that wait in the queue of a source, as the broker counts them",
);
pub(super) const BALANCE: Metric = Metric::gauge(
    "syncline_balance_messages",
    &["source", "what"],
    "Messages answered with success (received, duplicate) and their outcomes in the store; summed over all nodes, received = applied + ignored + rejected + quarantined + deferred + duplicate",
);
pub(super) const MISSING: Metric = Metric::gauge(
    "syncline_balance_missing",
    &["source"],
    "Messages that were answered with success but are not in the journal; must be 0",
);
pub(super) const RECONCILED: Metric = Metric::counter(
    "syncline_reconciled_total",
    &["system", "process", "class"],
    "Records compared with their entities, by result: equal, differs, missing, stale, unknown",
);
pub(super) const TIE_OUT: Metric = Metric::gauge(
    "syncline_tie_out_findings",
    &["company", "standing"],
    "Findings of the tie-outs of this month and the last that nothing explains: open, not_checked",
);
pub(super) const QUEUE_PATIENT: Metric = Metric::gauge(
    "syncline_queue_patient",
    &["connector"],
    "Effects queued in the store for a connector that are not urgent: those of batches, polls and reconciliation",
);
pub(super) const LATE: Metric = Metric::gauge(
    "syncline_integration_late",
    &["kind", "name"],
    "1 while a connector or a polled source has failed for longer than its class tolerates",
);
pub(super) const FILES: Metric =
    Metric::gauge("syncline_files_waiting", &["source"], "Files in a watched folder that are not stored yet");
pub(super) const QUEUE_OLDEST: Metric = Metric::gauge(
    "syncline_queue_oldest_seconds",
    &["connector"],
    "Time since the oldest urgent effect was first due, over all its attempts; 0 if none is waiting",
);
pub(super) const CALLS: Metric =
    Metric::gauge("syncline_effects_in_flight", &["connector"], "Calls to other systems in flight");
pub(super) const PAUSED: Metric = Metric::gauge(
    "syncline_connector_paused",
    &["connector"],
    "1 while an operator has paused the connector",
);
pub(super) const BREAKER: Metric = Metric::gauge(
    "syncline_connector_breaker_open",
    &["connector"],
    "1 while the connector's circuit breaker holds calls back because too many failed",
);
pub(super) const KEY_REFUSED: Metric = Metric::gauge(
    "syncline_connector_key_refused",
    &["connector"],
    "1 while the connector's system refuses the key of any node",
);
pub(super) const DAILY_CALLS: Metric = Metric::gauge(
    "syncline_connector_daily_calls",
    &["connector", "what"],
    "The daily budget of calls of all nodes together: limit, reserve, used, left",
);
pub(super) const JOURNAL_DURATION: Metric = Metric::histogram(
    "syncline_journal_duration_seconds",
    CALL_BUCKETS,
    &["call", "outcome"],
    "Duration of a call to the store, by operation and outcome: ok, fenced (another node holds the shard; nothing was written), failed",
);
pub(super) const DISK_STALLED: Metric = Metric::histogram(
    "syncline_disk_stall_seconds",
    CALL_BUCKETS,
    &[],
    "Flushes of the embedded store's log that took 100 ms or more. Every message waits meanwhile",
);
pub(super) const FENCED: Metric = Metric::counter(
    "syncline_fenced_total",
    &[],
    "Shards that another node took over while this one held them",
);
pub(super) const SHARDS: Metric = Metric::gauge("syncline_shards_owned", &[], "Shards that this node serves");
pub(super) const LEASE_AGE: Metric = Metric::gauge(
    "syncline_lease_age_seconds",
    &[],
    "Time since the oldest renewal among the leases of this node; on Redis, the node stops answering at journal.lease.give_up",
);
pub(super) const LEASE_MARGIN: Metric = Metric::gauge(
    "syncline_lease_margin_seconds",
    &[],
    "Shortest time left until a lease of this node must be renewed; at 0 it does not answer for some shard",
);
pub(super) const HIGHEST_EPOCH: Metric = Metric::gauge(
    "syncline_shard_epoch_highest",
    &[],
    "Highest epoch of the shards of this node. It grows when a shard changes its node, and falls only if the store has lost its newest data",
);
pub(super) const SUSPECT: Metric = Metric::gauge(
    "syncline_shards_suspect",
    &[],
    "Shards of the cluster that accept no messages because acknowledged records were lost, until an admin accepts the loss",
);
pub(super) const FORWARDED: Metric = Metric::counter(
    "syncline_forwarded_total",
    &["outcome"],
    "Messages and queries forwarded to the node that holds their shard: answered, elsewhere (it no longer holds the shard), refused",
);
pub(super) const MOVED: Metric = Metric::counter(
    "syncline_shards_moved_total",
    &["direction"],
    "Shards that this node took over from another one or handed over to it: taken, given",
);
pub(super) const MEMBERS: Metric =
    Metric::gauge("syncline_cluster_members", &[], "Nodes that are up as seen by this one, including itself");
pub(super) const NODES_DOWN: Metric = Metric::gauge(
    "syncline_cluster_nodes_down",
    &[],
    "Nodes that have crashed or cannot be reached, as seen by this one",
);
pub(super) const MOVING: Metric =
    Metric::gauge("syncline_shards_moving", &[], "Shards that are moving from this node to others");
pub(super) const NAMESAKES: Metric = Metric::counter(
    "syncline_gossip_namesakes_total",
    &[],
    "Datagrams from another process with this node's name; anything above 0 means that two nodes have the same name",
);
pub(super) const UNAUTHENTIC: Metric = Metric::counter(
    "syncline_gossip_unauthentic_total",
    &[],
    "Datagrams that were encrypted with an unknown key or changed in transit",
);
pub(super) const PEER_CALLS: Metric = Metric::counter(
    "syncline_peer_calls_total",
    &["outcome"],
    "Requests to other nodes: answered, unknown (no answer came), not_sent, busy, refused",
);
pub(super) const RENEWALS: Metric = Metric::counter(
    "syncline_renewals_total",
    &["name", "outcome"],
    "Reloads of replaced certificate, token, secret and key files: renewed, or failed (the previous ones stay in use)",
);
pub(super) const WRONG_TOKENS: Metric =
    Metric::counter("syncline_wrong_tokens_total", &[], "Requests with an unknown access token");
pub(super) const SPANS: Metric = Metric::counter(
    "syncline_trace_spans_total",
    &["outcome"],
    "Spans of sampled traces: exported, failed (the collector did not take them), dropped (the queue was full)",
);
pub(super) const ARCHIVED: Metric = Metric::counter(
    "syncline_archive_entities_total",
    &["process", "outcome"],
    "Entities that were archived, returned to the store, or were skipped in a round although due",
);
pub(super) const ARCHIVE_FAILURES: Metric = Metric::counter(
    "syncline_archive_failures_total",
    &["operation"],
    "Failures of the archive: read (a look-up), write (a round of archiving)",
);
pub(super) const DELETION_PAUSED: Metric = Metric::gauge(
    "syncline_deletion_paused",
    &[],
    "1 while expired data is not deleted because clocks disagree, until an admin confirms the date",
);
pub(super) const DAMAGE: Metric = Metric::gauge(
    "syncline_store_damage",
    &[],
    "Entities and lists of the store that a check found damaged; must be 0",
);
pub(super) const STORE_MEMORY: Metric = Metric::gauge(
    "syncline_store_memory_bytes",
    &["kind"],
    "Memory of the fullest Redis server; if it has a limit, new messages are refused when used and promised together reach limit",
);
pub(super) const GAUGES_AGE: Metric = Metric::gauge(
    "syncline_gauges_age_seconds",
    &["kind"],
    "Age of the gauges that are read from the store (store), and of the counts of late instances and objectives (reports)",
);
pub(super) const RESIDENTS: Metric = Metric::gauge("syncline_residents", &[], "Entities in memory");
pub(super) const IN_FLIGHT_BYTES: Metric =
    Metric::gauge("syncline_in_flight_bytes", &[], "Size of the messages in progress");
pub(super) const CONFIG: Metric = Metric::gauge(
    "syncline_config_info",
    &["hash"],
    "Always 1; the hash of the integration that the node runs with",
);
pub(super) const BUILD: Metric =
    Metric::gauge("syncline_build_info", &["version"], "Always 1; the program's version");

/// All metrics.
pub(super) const METRICS: &[Metric] = &[
    INGRESS_EVENTS,
    DRIFT,
    HTTP_REQUESTS,
    ROOM_FULL,
    INTAKE,
    INTAKE_REQUESTS,
    INTAKE_BYTES,
    INTAKE_LIMIT,
    INTAKE_OLDEST,
    INTAKE_DRAIN,
    SPOOL_REQUESTS,
    SPOOL_OLDEST,
    SPOOL_BYTES,
    SPOOL_LIMIT,
    MESSAGES,
    PROCESSES_BEGUN,
    PROCESSES_ENDED,
    PROCESS_DURATION,
    EFFECT_ATTEMPTS,
    BATCHES,
    BATCH_ITEMS,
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
    TIE_OUT,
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
    KEY_REFUSED,
    DAILY_CALLS,
    JOURNAL_DURATION,
    DISK_STALLED,
    FENCED,
    SHARDS,
    LEASE_AGE,
    LEASE_MARGIN,
    HIGHEST_EPOCH,
    SUSPECT,
    FORWARDED,
    MOVED,
    MEMBERS,
    NODES_DOWN,
    MOVING,
    NAMESAKES,
    UNAUTHENTIC,
    PEER_CALLS,
    RENEWALS,
    WRONG_TOKENS,
    SPANS,
    ARCHIVED,
    ARCHIVE_FAILURES,
    DELETION_PAUSED,
    STORE_MEMORY,
    DAMAGE,
    GAUGES_AGE,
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
