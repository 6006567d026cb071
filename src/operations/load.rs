//! Samples this node's load, and collects that of all nodes and of their store for the cluster's page.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use syncline_actors::figures::day_of;
use syncline_actors::id::ShardId;
use syncline_actors::process::BUILTIN;
use syncline_api::{ClusterLoad, KindCount, LoadPoint, MemoryDay, NodeLoad, Refusal};
use syncline_base::telemetry::measure_process;
use syncline_journal::Error;
use syncline_routing::counts::LoadSample;
use tokio::time::{sleep, timeout};

use super::{OperationsService, store_refusal};

/// The time between two samples. All nodes take theirs at its multiples, so that they can be added up.
const EVERY_MS: i64 = 15_000;

/// Number of samples between two readings of Redis' memory: one hour.
const MEMORY_EVERY: u64 = 240;

/// The time for which a sample waits for the store.
const STORE_PATIENCE: Duration = Duration::from_secs(2);

/// The note with Redis' memory, a line for each day, and the number of days in it.
const MEMORY_NOTE: &str = "memory:days";
const MEMORY_DAYS: usize = 30;

/// Returns the rate at which a count has grown between two samples. It has begun anew if it has fallen.
#[expect(clippy::cast_precision_loss, reason = "counts stay far below 2^53")]
fn measure_rate([before, after]: &[LoadSample; 2], read: impl Fn(&LoadSample) -> u64) -> f64 {
    read(after).saturating_sub(read(before)) as f64 / after.at.since(before.at).as_secs_f64().max(1.0)
}

/// Adds up the rates of all nodes. The last time is left out unless every node has reached it.
fn add_up(nodes: &[(String, Vec<LoadSample>)]) -> Vec<LoadPoint> {
    let to_slot = |sample: &LoadSample| (sample.at.0 + EVERY_MS / 2) / EVERY_MS * EVERY_MS;
    let mut points = BTreeMap::<i64, LoadPoint>::new();
    for pair in nodes.iter().flat_map(|(_, samples)| samples.array_windows()) {
        let at_ms = to_slot(&pair[1]);
        let point = points.entry(at_ms).or_insert_with(|| LoadPoint { at_ms, ..LoadPoint::default() });
        point.arrived_per_second += measure_rate(pair, |sample| sample.arrived);
        point.processed_per_second += measure_rate(pair, |sample| sample.processed);
        point.backlog = point.backlog.max(pair[1].backlog);
    }
    let complete = nodes.iter().filter_map(|(_, samples)| samples.last()).map(to_slot).min();
    points.into_values().filter(|point| Some(point.at_ms) <= complete).collect()
}

fn parse_days(note: Option<&String>) -> Vec<MemoryDay> {
    let parse = |line: &str| {
        let mut words = line.split(' ');
        Some(MemoryDay {
            day: words.next()?.to_owned(),
            bytes: words.next()?.parse().ok()?,
            records: words.next()?.parse().ok()?,
        })
    };
    note.into_iter().flat_map(|note| note.lines()).filter_map(parse).collect()
}

/// Adds a reading to the days, of which each keeps its highest figures.
fn add_reading(days: &mut Vec<MemoryDay>, reading: MemoryDay) {
    match days.last_mut().filter(|last| last.day == reading.day) {
        Some(last) => {
            (last.bytes, last.records) = (last.bytes.max(reading.bytes), last.records.max(reading.records));
        }
        None => days.push(reading),
    }
    days.drain(..days.len().saturating_sub(MEMORY_DAYS));
}

impl OperationsService {
    /// Samples the load of this node. With `may_write`, the holder of the first shard also notes Redis' memory. Never returns.
    #[doc(hidden)]
    pub async fn keep_sampling_load(self, may_write: bool) {
        for turn in 1..=u64::MAX {
            let ((arrived, processed), (cpu_ms, memory_bytes)) =
                (self.metrics.count_traffic(), measure_process());
            let at = self.clock.now();
            let backlogs =
                timeout(STORE_PATIENCE, self.ingress.load_backlogs()).await.ok().and_then(Result::ok);
            let backlog = backlogs.map(|all| all.into_values().map(|one| one.requests).sum());
            self.board_counts.add_sample(LoadSample {
                at,
                arrived,
                processed,
                backlog,
                cpu_ms,
                memory_bytes,
            });
            let is_scribe = may_write && self.journal.is_shared() && self.host().epoch(ShardId(0)).is_some();
            if is_scribe
                && turn.is_multiple_of(MEMORY_EVERY)
                && let Ok(Err(error)) = timeout(STORE_PATIENCE, self.note_memory()).await
            {
                tracing::debug!(%error, "memory of the store not noted");
            }
            // A sample that comes early is in the slot that it was meant for.
            let next = (at.0 + EVERY_MS / 2) / EVERY_MS * EVERY_MS + EVERY_MS;
            let pause_ms = (next - self.clock.now().0).clamp(EVERY_MS / 4, 2 * EVERY_MS);
            sleep(Duration::from_millis(pause_ms.unsigned_abs())).await;
        }
    }

    /// Returns Redis' memory on the last days and now, and its records that do not rest, by process.
    async fn read_memory(&self) -> Result<(Vec<MemoryDay>, BTreeMap<String, u64>), Error> {
        let (servers, mut stored) = (self.journal.measure_servers().await?, BTreeMap::<String, u64>::new());
        for ((kind, _), count) in servers.iter().flat_map(|server| &server.census) {
            *stored.entry(kind.clone()).or_default() += count;
        }
        let bytes = servers.iter().map(|server| server.memory.used).max().unwrap_or(0);
        let mut days = parse_days(self.journal.notes().await?.get(MEMORY_NOTE));
        add_reading(
            &mut days,
            MemoryDay { day: day_of(self.clock.now()), bytes, records: stored.values().sum() },
        );
        Ok((days, stored))
    }

    async fn note_memory(&self) -> Result<(), Error> {
        let (days, _) = self.read_memory().await?;
        let lines: Vec<String> =
            days.iter().map(|one| format!("{} {} {}", one.day, one.bytes, one.records)).collect();
        self.journal.set_note(MEMORY_NOTE, Some(&lines.join("\n"))).await
    }

    pub(super) async fn collect_load(&self) -> Result<ClusterLoad, Refusal> {
        let mut samples = self.router.collect_loads().await;
        samples.push((self.host().node().to_string(), self.board_counts.list_samples()));
        let to_load = |(node, samples): &(String, Vec<LoadSample>)| {
            let pair = samples.last_chunk()?;
            let (per_second, cpu_ms) =
                (measure_rate(pair, |one| one.processed), measure_rate(pair, |one| one.cpu_ms));
            Some((
                node.clone(),
                NodeLoad { per_second, cores: cpu_ms / 1_000.0, memory_bytes: pair[1].memory_bytes },
            ))
        };
        let (memory_days, stored) = if self.journal.is_shared() {
            Some(self.read_memory().await.map_err(|error| store_refusal(&error))?)
        } else {
            None
        }
        .unzip();
        let gauges = BTreeMap::from_iter(self.memory.gauges());
        Ok(ClusterLoad {
            nodes: samples.iter().filter_map(to_load).collect(),
            history: add_up(&samples),
            backlogs: self.list_backlogs().await?,
            memory_bytes: gauges.get("used").copied(),
            memory_bytes_max: gauges.get("limit").copied(),
            memory_days: memory_days.unwrap_or_default(),
            kinds: self.count_kinds(stored.as_ref()).await?,
        })
    }

    /// Counts the records of each process. `stored` are those that do not rest, if the store counts them.
    async fn count_kinds(&self, stored: Option<&BTreeMap<String, u64>>) -> Result<Vec<KindCount>, Refusal> {
        let mut all = BTreeMap::<String, u64>::new();
        for ((kind, _), count) in
            self.journal.read_whole_census().await.map_err(|error| store_refusal(&error))?
        {
            *all.entry(kind).or_default() += count;
        }
        all.retain(|kind, records| *records > 0 && !BUILTIN.contains(&&**kind) && self.sees_process(kind));
        let to_count = |(process, records): (String, u64)| KindCount {
            title: self.host().catalog().newest(&process).map_or(&process, |newest| &newest.title).clone(),
            resting: stored.map(|stored| records.saturating_sub(stored.get(&process).copied().unwrap_or(0))),
            records,
            process,
        };
        let mut kinds: Vec<KindCount> = all.into_iter().map(to_count).collect();
        kinds.sort_by_key(|kind| Reverse(kind.records));
        Ok(kinds)
    }
}

#[cfg(test)]
mod tests {
    use syncline_actors::time::Timestamp;

    use super::*;

    fn sample(at_ms: i64, processed: u64) -> LoadSample {
        LoadSample {
            at: Timestamp(at_ms),
            arrived: 2 * processed,
            processed,
            backlog: Some(processed),
            cpu_ms: 0,
            memory_bytes: None,
        }
    }

    #[test]
    fn the_rates_of_nodes_are_added_up_where_all_have_a_sample() {
        let one = vec![sample(0, 0), sample(15_000, 150), sample(30_000, 450), sample(45_000, 450)];
        let other = vec![sample(14_990, 0), sample(29_990, 15)];
        let points = add_up(&[("a".to_owned(), one), ("b".to_owned(), other)]);
        let shown: Vec<String> = points
            .iter()
            .map(|point| {
                format!(
                    "{} {} {} {:?}",
                    point.at_ms, point.processed_per_second, point.arrived_per_second, point.backlog
                )
            })
            .collect();
        assert_eq!(shown, ["15000 10 20 Some(150)", "30000 21 42 Some(450)"]);
    }

    #[test]
    fn a_day_keeps_its_highest_memory_and_old_days_are_dropped() {
        let note: Vec<String> = (1..=30).map(|day| format!("2026-12-{day:02} {day} 7")).collect();
        let mut days = parse_days(Some(&format!("of a later release\n{}", note.join("\n"))));
        let reading = |bytes, records| MemoryDay { day: "2026-12-31".to_owned(), bytes, records };
        add_reading(&mut days, reading(50, 1));
        add_reading(&mut days, reading(40, 2));
        assert_eq!((days.len(), &*days[0].day, &days[29]), (30, "2026-12-02", &reading(50, 2)));
    }
}
