//! The gauges, which a node collects just before its metrics are read.

use std::collections::BTreeMap;
use std::time::Duration;

use super::catalog::{
    BALANCE, BREAKER, BUILD, CALLS, CONFIG, DAILY_CALLS, DAMAGE, DELETION_PAUSED, EXCEPTION_AGE, EXCEPTIONS,
    FILES, GAUGES_AGE, HIGHEST_EPOCH, IN_FLIGHT_BYTES, INSTANCES, INTAKE_BYTES, INTAKE_DRAIN, INTAKE_LIMIT,
    INTAKE_OLDEST, INTAKE_REQUESTS, LATE, LEASE_AGE, LEASE_MARGIN, MEMBERS, MISSING, MOVING, NAMESAKES,
    NODES_DOWN, PAUSED, PEER_CALLS, PROCESS_LATE, QUEUE_DEPTH, QUEUE_OLDEST, QUEUE_PATIENT, RESIDENTS,
    SHARDS, SLO_BUDGET, SLO_INSTANCES, SLO_TARGET, SOURCE_WAITING, STEP_OLDEST, STORE_MEMORY, SUSPECT,
    TIE_OUT, UNAUTHENTIC,
};
use super::metric::Metric;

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
    /// Its daily budget of calls, if it has one: the limit, the reserve, the calls used, and those left.
    pub daily: Option<[u32; 4]>,
}

/// The gauges of a source's intake, for the whole cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct IntakeGauges {
    /// Acknowledged requests that wait.
    pub requests: u64,
    /// Their size in the store.
    pub bytes: u64,
    /// The most bytes that may wait.
    pub bytes_max: u64,
    /// The age of the oldest request.
    pub oldest: Duration,
    /// The time that the requests take at the recent pace; `None` if some wait and none has left lately.
    pub drain_in: Option<Duration>,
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
    /// Nodes that have joined, have not stopped in order, and are not up.
    pub down: u64,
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
    /// The sources whose intake could not be read.
    pub unread_intakes: Vec<String>,
    /// Intakes by source.
    pub intakes: BTreeMap<String, IntakeGauges>,
    /// This node's part of the message counts, by source.
    pub balance: BTreeMap<String, BalanceGauges>,
    /// Shards served by this node.
    pub shards: u64,
    /// The open and the unchecked findings of the tie-outs that this node holds, by company.
    pub tie_outs: BTreeMap<String, [u64; 2]>,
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
    /// The bytes that the fullest Redis server uses, and those from which new messages are refused, by `used` and `limit`.
    pub store_memory: Vec<(&'static str, u64)>,
    /// The age of the gauges that are not current, by their origin: `store` or `reports`.
    pub ages: Vec<(&'static str, Duration)>,
    /// Entities in memory.
    pub residents: u64,
    /// Size of the messages in progress, in bytes.
    pub in_flight_bytes: u64,
    /// The hash of the integration.
    pub config_hash: String,
}

/// A time series of a gauge: its name and the values of its labels.
pub(super) type Series = (&'static str, Vec<String>);

impl ClusterGauges {
    fn list_gauges(&self) -> [(Metric, u64); 4] {
        [(MEMBERS, self.members), (NODES_DOWN, self.down), (MOVING, self.moving), (SUSPECT, self.suspect)]
    }
}

impl GaugeSnapshot {
    pub(super) fn gauges(&self) -> BTreeMap<Series, (Metric, f64)> {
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
            for (what, calls) in
                ["limit", "reserve", "used", "left"].iter().zip(connector.daily.iter().flatten())
            {
                put(DAILY_CALLS, &[name, what], f64::from(*calls));
            }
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
        for (company, [open, not_checked]) in &self.tie_outs {
            put(TIE_OUT, &[company, "open"], to_float(*open));
            put(TIE_OUT, &[company, "not_checked"], to_float(*not_checked));
        }
        for (source, waiting) in &self.files {
            put(FILES, &[source], to_float(*waiting));
        }
        for (name, waiting) in &self.queues {
            put(SOURCE_WAITING, &[name], to_float(*waiting));
        }
        self.put_intakes(&mut put);
        if let Some(cluster) = &self.cluster {
            for (metric, count) in cluster.list_gauges() {
                put(metric, &[], to_float(count));
            }
        }
        put(SHARDS, &[], to_float(self.shards));
        put(LEASE_AGE, &[], self.lease_age.as_secs_f64());
        put(LEASE_MARGIN, &[], self.lease_margin.as_secs_f64());
        put(HIGHEST_EPOCH, &[], to_float(self.highest_epoch));
        put(DELETION_PAUSED, &[], f64::from(u8::from(self.is_deletion_paused)));
        put(DAMAGE, &[], to_float(self.damage));
        for (kind, bytes) in &self.store_memory {
            put(STORE_MEMORY, &[kind], to_float(*bytes));
        }
        for (kind, age) in &self.ages {
            put(GAUGES_AGE, &[kind], age.as_secs_f64());
        }
        put(RESIDENTS, &[], to_float(self.residents));
        put(IN_FLIGHT_BYTES, &[], to_float(self.in_flight_bytes));
        put(CONFIG, &[&self.config_hash], 1.0);
        put(BUILD, &[env!("CARGO_PKG_VERSION")], 1.0);
        gauges
    }

    fn put_intakes(&self, mut put: impl FnMut(Metric, &[&str], f64)) {
        for source in &self.unread_intakes {
            for metric in [INTAKE_REQUESTS, INTAKE_BYTES, INTAKE_OLDEST, INTAKE_DRAIN] {
                put(metric, &[source], f64::NAN);
            }
        }
        for (source, intake) in &self.intakes {
            put(INTAKE_REQUESTS, &[source], to_float(intake.requests));
            put(INTAKE_BYTES, &[source], to_float(intake.bytes));
            put(INTAKE_LIMIT, &[source], to_float(intake.bytes_max));
            put(INTAKE_OLDEST, &[source], intake.oldest.as_secs_f64());
            // Not infinity: `max` over the nodes skips a NaN, so a node that has just started does not hide the others' estimate.
            put(INTAKE_DRAIN, &[source], intake.drain_in.map_or(f64::NAN, |time| time.as_secs_f64()));
        }
    }

    /// Copies the totals that gossip and transport count themselves into their metrics.
    pub(super) fn set_total(&self) {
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
