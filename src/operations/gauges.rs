//! The gauges of a node. A scrape gets them from memory, so that metrics outlast a failure of the store.
//!
//! Each scrape asks a background task to read the store, and waits briefly for it. The store is thus not read while nobody scrapes, and
//! scrapes that come together share a read. A part that cannot be read keeps its last value, and the age of the gauges grows.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_actors::id::ShardId;
use syncline_actors::time::Timestamp;
use syncline_base::telemetry::{ConnectorGauges, GaugeSnapshot, record_key_refusal};
use syncline_outbox::{BreakerState, ConnectorStatus};
use syncline_routing::inbox::{self, ExceptionTotals};
use syncline_tasks::{polls, queues};
use tokio::sync::watch;
use tokio::time::Instant;

use super::OperationsService;
use super::view::{self, board};

/// The time for which a scrape waits for the store, unless the last read has failed.
const READ_PATIENCE: Duration = Duration::from_secs(1);

/// The gauges that need the store, as they were last read.
#[derive(Debug)]
pub struct GaugeCache {
    /// The number of scrapes so far.
    scrapes: watch::Sender<u64>,
    reading: watch::Sender<GaugeReading>,
    started_at: Instant,
}

#[derive(Debug, Clone, Default)]
struct GaugeReading {
    gauges: GaugeSnapshot,
    exceptions: ExceptionTotals,
    /// The number of scrapes before this read began.
    scrapes: u64,
    has_failed: bool,
    /// The start of the last read in which nothing failed.
    complete_at: Option<Instant>,
}

impl Default for GaugeCache {
    fn default() -> Self {
        Self {
            scrapes: watch::Sender::default(),
            reading: watch::Sender::default(),
            started_at: Instant::now(),
        }
    }
}

impl GaugeCache {
    /// Asks for a new reading. Returns it if it comes soon, and else the last one.
    async fn request_reading(&self) -> GaugeReading {
        self.scrapes.send_modify(|scrapes| *scrapes += 1);
        let (number, mut readings) = (*self.scrapes.borrow(), self.reading.subscribe());
        let fresh = readings.wait_for(|reading| reading.has_failed || reading.scrapes >= number);
        let _ = tokio::time::timeout(READ_PATIENCE, fresh).await.is_ok();
        self.reading.borrow().clone()
    }
}

impl OperationsService {
    /// Reads the gauges from the store whenever a scrape asks for that. Never returns.
    #[doc(hidden)]
    pub async fn keep_reading_gauges(self) {
        let (mut scrapes, mut reading) = (self.gauges.scrapes.subscribe(), GaugeReading::default());
        while scrapes.wait_for(|scrapes| *scrapes > reading.scrapes).await.is_ok() {
            reading.scrapes = *scrapes.borrow();
            Box::pin(self.read_gauges(&mut reading)).await;
            self.gauges.reading.send_replace(reading.clone());
        }
    }

    /// Replaces the parts of `reading` that can be read.
    async fn read_gauges(&self, reading: &mut GaugeReading) {
        let (began, gauges) = (Instant::now(), &mut reading.gauges);
        let (exceptions, instances, balance, connectors, intakes, sources, tie_outs) = tokio::join!(
            inbox::read_totals(&self.router, &self.exceptions, &self.journal),
            self.journal.census(),
            self.balance.load_gauges(),
            self.dispatcher.status(),
            self.load_intake_gauges(),
            self.read_source_gauges(),
            self.tie_outs.count_findings(),
        );
        (gauges.intakes, gauges.unread_intakes) = intakes;
        let now = self.clock.now();
        for status in &connectors {
            update_connector(gauges.connectors.entry(status.name.to_string()).or_default(), status, now);
        }
        // Sources and tie-outs leave out the entities that they cannot read.
        let has_leases = self.host().check_leases().is_ok();
        if has_leases {
            (gauges.polls, gauges.files, gauges.queues) = (sources.polls, sources.files, sources.queues);
            gauges.tie_outs = tie_outs;
        }
        let parts = [
            exceptions.map(|read| reading.exceptions = read).is_ok(),
            instances.map(|read| gauges.instances = read).is_ok(),
            balance.map(|read| gauges.balance = read).is_ok(),
            connectors.iter().all(|status| status.waiting.is_some()),
            gauges.unread_intakes.is_empty(),
            has_leases,
        ];
        reading.has_failed = parts.contains(&false);
        if !reading.has_failed {
            reading.complete_at = Some(began);
        }
    }

    /// Returns the gauges of polls, folders and queues. Each is reported by the node that holds it.
    async fn read_source_gauges(&self) -> GaugeSnapshot {
        let mut gauges = GaugeSnapshot::default();
        for source in self.ingress.sources().filter(|source| source.is_polled() || source.consume.is_some()) {
            let Some(poll) = source.locate_poll() else { continue };
            if let Ok(Some(state)) = self.host().state(&poll).await {
                let named = |waiting| (source.name.to_string(), waiting);
                gauges.polls.insert(source.name.to_string(), polls::is_late(&state));
                gauges.files.extend(self.ingress.files_waiting(&source.name).map(named));
                gauges.queues.extend(queues::count_waiting(&state).map(named));
            }
        }
        gauges
    }

    /// Counts the shards in which this node can work. It keeps a shard whose lease is in doubt, but does not serve it.
    fn count_served_shards(&self) -> u64 {
        if self.check_key_folder().is_err() {
            return 0;
        }
        ShardId::all().filter_map(|shard| self.host().epoch(shard)).count() as u64
    }

    /// Returns the last reading of the store, with the current values of the gauges that need no store.
    pub(super) async fn take_snapshot(&self) -> GaugeSnapshot {
        let reading = self.gauges.request_reading().await;
        let (stats, counts, now) = (self.host().stats(), self.board_counts.read(), self.clock.now());
        let (mut exceptions, mut exception_ages) = (BTreeMap::new(), BTreeMap::new());
        for ((kind, class), (count, oldest)) in reading.exceptions.0 {
            let labels = (kind.to_string(), class.word().to_owned());
            exceptions.insert(labels.clone(), count);
            exception_ages.insert(labels, now.since(oldest));
        }
        let overrides = self.overrides.current();
        for connector in self.dispatcher.list_contracts() {
            record_key_refusal(
                &connector.name,
                overrides.systems.find_key_refusal(&connector.name, now).is_some(),
            );
        }
        let (is_deletion_paused, damage) = self.maintenance.gauges();
        let started_at = self.gauges.started_at;
        let mut snapshot = GaugeSnapshot {
            is_deletion_paused,
            damage,
            store_memory: self.memory.gauges(),
            exceptions,
            exception_ages,
            shards: self.count_served_shards(),
            cluster: self
                .cluster
                .as_ref()
                .map(|cluster| view::to_cluster_gauges(cluster, self.list_down().len())),
            lease_age: self.host().lease_age(),
            lease_margin: self.host().lease_margin(),
            highest_epoch: self.host().highest_epoch().0,
            ages: vec![
                ("store", reading.complete_at.unwrap_or(started_at).elapsed()),
                ("reports", counts.as_of.map_or_else(|| started_at.elapsed(), |at| now.since(at))),
            ],
            residents: stats.resident as u64,
            in_flight_bytes: stats.bytes_in_flight as u64,
            config_hash: self.config_hash.clone(),
            ..reading.gauges
        };
        board::add_gauges(&counts.board, self.board_counts.slos(), now, &mut snapshot);
        snapshot
    }
}

/// Updates the gauges of a connector. Those of its queue stay as they are if the queue could not be read.
fn update_connector(gauges: &mut ConnectorGauges, status: &ConnectorStatus, now: Timestamp) {
    if let Some(waiting) = status.waiting {
        gauges.waiting = waiting;
        gauges.patient = status.patient.unwrap_or_default();
        gauges.late = status.is_late(now);
        gauges.oldest = status.oldest.map_or(Duration::ZERO, |oldest| now.since(oldest));
    }
    gauges.in_flight = status.in_flight as u64;
    gauges.paused = status.paused;
    gauges.breaker_open = status.breaker != BreakerState::Closed;
    gauges.daily = status.daily.map(|daily| [daily.calls, daily.reserve, daily.used, daily.left]);
}
