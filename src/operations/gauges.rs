//! Reads the gauges of a node when its metrics are scraped.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_actors::outbox::ExceptionRow;
use syncline_base::telemetry::{ConnectorGauges, GaugeSnapshot};
use syncline_outbox::BreakerState;
use syncline_tasks::{polls, queues};

use super::view::{self, board};
use super::{OperationsService, paging};

impl OperationsService {
    pub(super) async fn take_snapshot(&self) -> GaugeSnapshot {
        let stats = self.host().stats();
        let now = self.clock.now();
        let mut exceptions: BTreeMap<(String, String), u64> = BTreeMap::new();
        let mut exception_ages: BTreeMap<(String, String), Duration> = BTreeMap::new();
        let count = |row: &ExceptionRow| {
            let of = (row.entity.kind().to_owned(), row.class().word().to_owned());
            let age = exception_ages.entry(of.clone()).or_default();
            *age = now.since(row.opened_at).max(*age);
            *exceptions.entry(of).or_default() += 1;
        };
        // If the store does not answer, the next scrape counts again.
        let _ = paging::for_each_exception(&*self.journal, None, count).await;
        let gauges = |status: &syncline_outbox::ConnectorStatus| ConnectorGauges {
            waiting: status.waiting.unwrap_or_default(),
            patient: status.patient.unwrap_or_default(),
            late: status.is_late(now),
            oldest: status.oldest.map_or(Duration::ZERO, |oldest| now.since(oldest)),
            in_flight: status.in_flight as u64,
            paused: status.paused,
            breaker_open: status.breaker != BreakerState::Closed,
            daily: status.daily.map(|daily| [daily.calls, daily.reserve, daily.used, daily.left]),
        };
        let connectors = self.dispatcher.status().await;
        let (mut polls, mut files, mut queues) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for source in self.ingress.sources().filter(|source| source.is_polled() || source.consume.is_some()) {
            // Each poll is reported by the node that holds it.
            let Some(poll) = source.locate_poll() else { continue };
            if let Ok(Some(state)) = self.host().state(&poll).await {
                polls.insert(source.name.to_string(), polls::is_late(&state));
                let waiting = self.ingress.files_waiting(&source.name);
                files.extend(waiting.map(|waiting| (source.name.to_string(), waiting)));
                queues
                    .extend(queues::count_waiting(&state).map(|waiting| (source.name.to_string(), waiting)));
            }
        }
        let (is_deletion_paused, damage) = self.maintenance.gauges();
        let (intakes, unread_intakes) = self.load_intake_gauges().await;
        let mut snapshot = GaugeSnapshot {
            is_deletion_paused,
            damage,
            store_memory: self.memory.gauges(),
            polls,
            files,
            queues,
            intakes,
            unread_intakes,
            tie_outs: self.tie_outs.count_findings().await,
            balance: self.balance.load_gauges().await.unwrap_or_default(),
            instances: self.journal.census().await.unwrap_or_default(),
            exceptions,
            exception_ages,
            connectors: connectors.iter().map(|status| (status.name.to_string(), gauges(status))).collect(),
            shards: stats.shards as u64,
            cluster: self
                .cluster
                .as_ref()
                .map(|cluster| view::to_cluster_gauges(cluster, self.list_down().len())),
            lease_age: self.host().lease_age(),
            lease_margin: self.host().lease_margin(),
            highest_epoch: self.host().highest_epoch().0,
            residents: stats.resident as u64,
            in_flight_bytes: stats.bytes_in_flight as u64,
            config_hash: self.config_hash.clone(),
            ..GaugeSnapshot::default()
        };
        board::add_gauges(&self.board_counts.read().board, self.board_counts.slos(), now, &mut snapshot);
        snapshot
    }
}
