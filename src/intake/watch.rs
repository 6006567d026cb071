//! Looks at the queues of the store: tells the gates what waits, starts the drains of this node, and measures their pace.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use syncline_base::intake::{IntakeBacklog, IntakeDepth, IntakeQueue, IntakeStoreError, SpoolLevel};
use syncline_model::id::ShardId;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::deps::{IntakeDeps, IntakeReader, find_drain_shard, find_home, list_homes};
use crate::drain::QueueDrain;
use crate::gate::{BacklogGate, Passage};
use crate::pressure::SenderPressure;
use crate::source::{HOLD_MAX, SourceIntake};
use crate::spool::{self, SourceSpool};

/// The time between two regular looks. Requests are held back from one to the next at most.
const LOOK_EVERY: Duration = HOLD_MAX;

/// The same if no source has an intake. A backlog may be left from earlier files.
const LOOK_EVERY_UNUSED: Duration = Duration::from_secs(5);

/// The time between two looks while requests are held back.
const LOOK_EVERY_HELD: Duration = Duration::from_millis(10);

/// A node may take this fraction (1/n) of the store's room between two looks: the room is measured late, and other nodes take of it too.
const ROOM_PART: u64 = 16;

/// The number of looks over which the pace of a drain is measured.
const PACE_LOOKS: usize = 20;

/// A source that has an intake, or may have had one.
#[derive(Debug, Clone)]
pub struct IntakeSource {
    /// Its name.
    pub name: Arc<str>,
    /// The region that its requests must not leave.
    pub region: Option<Arc<str>>,
    /// The most bytes that may wait. With zero, the source is opened only if it has a backlog.
    pub bytes_max: u64,
    /// The most bytes that may wait on this node's disk while a shared store is away.
    pub spool_max: u64,
}

impl IntakeSource {
    fn locate_queue(&self) -> IntakeQueue {
        IntakeQueue { home: find_home(self.region.as_deref()), source: self.name.clone() }
    }
}

type QueueDepths = BTreeMap<IntakeQueue, IntakeDepth>;

/// The intake of a node.
#[derive(Debug)]
pub struct Intake {
    deps: Arc<IntakeDeps>,
    homes: Vec<ShardId>,
    sources: BTreeMap<Arc<str>, Arc<SourceIntake>>,
    /// The queues that belong to no source any more, and for which batches are left in a spool.
    stranded: Vec<Arc<SourceIntake>>,
    allowance: Arc<AtomicU64>,
    pressure: Arc<SenderPressure>,
    /// The number of drained requests at the last looks, for each queue with a backlog.
    progress: Mutex<BTreeMap<IntakeQueue, VecDeque<(Instant, u64)>>>,
}

impl Intake {
    /// Reads which sources have a backlog, so that no request overtakes it.
    ///
    /// # Errors
    /// If the store does not answer, or the folder of the spools cannot be used.
    pub async fn open(deps: IntakeDeps, sources: Vec<IntakeSource>) -> Result<Arc<Self>, IntakeStoreError> {
        let (homes, deps) = (list_homes(&deps.regions), Arc::new(deps));
        let depths: QueueDepths = deps.store.list_queues(&homes).await?.into_iter().collect();
        let allowance = Arc::new(AtomicU64::new(deps.site.measure_room() / ROOM_PART));
        let pressure = Arc::<SenderPressure>::default();
        let spooling = sources.iter().filter(|source| deps.is_shared && source.spool_max > 0);
        let limits = spooling.map(|source| (source.locate_queue(), source.spool_max)).collect();
        let mut spools = spool::open_spools(&deps, &limits).await?;
        let open = |queue: IntakeQueue, bytes_max: u64, spool: Option<SourceSpool>| {
            let depth = depths.get(&queue).copied().unwrap_or_default();
            Arc::new(SourceIntake::new(
                &deps,
                queue,
                bytes_max,
                &depth,
                allowance.clone(),
                pressure.clone(),
                spool,
            ))
        };
        let open_if_used = |source: IntakeSource| {
            let queue = source.locate_queue();
            let spool = spools.remove(&queue);
            let has_backlog =
                depths.iter().any(|(queue, depth)| queue.source == source.name && depth.first.is_some());
            let is_used = source.bytes_max > 0 || has_backlog || spool.is_some();
            is_used.then(|| (source.name, open(queue, source.bytes_max, spool)))
        };
        let sources = sources.into_iter().filter_map(open_if_used).collect();
        let stranded = spools.into_iter().map(|(queue, spool)| open(queue, 0, Some(spool))).collect();
        Ok(Arc::new(Self { deps, homes, sources, stranded, allowance, pressure, progress: Mutex::default() }))
    }

    fn list_spools(&self) -> impl Iterator<Item = (&SourceIntake, &SourceSpool)> {
        let all = self.sources.values().chain(&self.stranded);
        all.filter_map(|source| Some((&**source, source.spool.as_ref()?)))
    }

    /// Returns the id of the disk with this node's spools; `None` if it has none.
    pub fn find_spool_disk(&self) -> Option<u64> {
        self.list_spools().next().map(|(_, spool)| spool.disk.id)
    }

    /// Returns the content of each spool of this node.
    pub fn measure_spools(&self) -> Vec<SpoolLevel> {
        self.list_spools().map(|(_, spool)| spool.measure()).collect()
    }

    /// Returns the intake of a source, if it has one.
    pub fn find_source(&self, name: &str) -> Option<&Arc<SourceIntake>> {
        self.sources.get(name)
    }

    /// Surveys the queues for which timers wait, while the store is full. That takes at most a tenth of the time.
    async fn keep_surveying(&self, reader: Arc<dyn IntakeReader>) {
        while self.deps.is_shared && !self.sources.is_empty() {
            let began = Instant::now();
            for source in self.sources.values() {
                let spooled = source.spool.as_ref().and_then(|spool| spool.measure().oldest);
                source.survey.renew(&self.deps, &reader, &source.queue, spooled).await;
            }
            tokio::time::sleep(Duration::from_secs(1).max(began.elapsed() * 9)).await;
        }
    }

    /// Watches and drains the queues until it is dropped, which is safe at any moment.
    pub async fn run(self: Arc<Self>, reader: Arc<dyn IntakeReader>) {
        let replays: Vec<_> =
            self.list_spools().map(|(source, spool)| spool::keep_replaying(source, spool)).collect();
        let releasing = spool::keep_releasing_key(self.list_spools().map(|(_, spool)| spool).collect());
        let surveying = self.keep_surveying(reader.clone());
        futures::join!(
            self.keep_looking(reader),
            surveying,
            self.keep_repairing(),
            join_all(replays),
            releasing
        );
    }

    async fn keep_repairing(&self) {
        while self.deps.is_shared && !self.sources.is_empty() {
            sleep(LOOK_EVERY).await;
            for source in self.sources.values() {
                source.repair().await;
            }
        }
    }

    async fn keep_looking(&self, reader: Arc<dyn IntakeReader>) {
        let (mut tasks, mut drains) = (JoinSet::new(), BTreeMap::<IntakeQueue, AbortHandle>::new());
        let mut is_idle = false;
        loop {
            self.allowance.store(self.deps.site.measure_room() / ROOM_PART, Ordering::Relaxed);
            if is_idle && self.sources.values().all(|source| source.read_passage() == Passage::Direct) {
                if self.sources.is_empty() {
                    return;
                }
                sleep(LOOK_EVERY).await;
                continue;
            }
            let began = Instant::now();
            let Some(mut backlogs) = self.look(BacklogGate::observe).await else {
                sleep(LOOK_EVERY).await;
                continue;
            };
            for source in self.sources.values() {
                source.sight.lock().observe(began, &backlogs.get(&source.queue).copied().unwrap_or_default());
            }
            backlogs.retain(|_, depth| depth.first.is_some());
            // Nobody else adds to a store that is not shared.
            is_idle = !self.deps.is_shared && backlogs.is_empty() && drains.is_empty();
            self.note_progress(&backlogs);
            while let Some(ended) = tasks.try_join_next() {
                if ended.is_err() {
                    tracing::error!(alarm = true, "the drain of an intake panicked, and begins again");
                }
            }
            drains.retain(|_, drain| !drain.is_finished());
            let is_used = !self.sources.is_empty() || !backlogs.is_empty();
            for queue in backlogs.into_keys() {
                let region = self.deps.regions.iter().find(|region| find_home(Some(region)) == queue.home);
                let shard = find_drain_shard(region.map(|region| &**region), &queue.source);
                if self.deps.site.holds(shard) {
                    let drain = QueueDrain::new(
                        self.deps.clone(),
                        reader.clone(),
                        self.pressure.clone(),
                        queue.clone(),
                        shard,
                    );
                    drains.entry(queue).or_insert_with(|| tasks.spawn(drain.run()));
                }
            }
            let next_at = Instant::now() + if is_used { LOOK_EVERY } else { LOOK_EVERY_UNUSED };
            self.follow_holds(next_at).await;
            sleep_until(next_at).await;
        }
    }

    /// Looks often while requests are held back, and ends all holds at `until`.
    async fn follow_holds(&self, until: Instant) {
        while Instant::now() < until
            && self.sources.values().any(|source| source.read_passage() == Passage::Held)
        {
            sleep(LOOK_EVERY_HELD).await;
            self.look(BacklogGate::observe_held).await;
        }
        self.sources.values().for_each(|source| source.with_gate(BacklogGate::end_hold));
    }

    /// Reads the queues and shows each to its gate. Returns `None` if the store does not answer.
    async fn look(&self, observe: fn(&mut BacklogGate, Option<u64>, &IntakeDepth)) -> Option<QueueDepths> {
        let stamps: Vec<_> =
            self.sources.values().map(|source| source.with_gate(|gate| gate.stamp())).collect();
        let depths: QueueDepths = match self.deps.store.list_queues(&self.homes).await {
            Ok(depths) => depths.into_iter().collect(),
            Err(error) => {
                tracing::debug!(%error, "intake not read");
                return None;
            }
        };
        for (source, mut stamp) in self.sources.values().zip(stamps) {
            let depth = depths.get(&source.queue).copied().unwrap_or_default();
            if self.deps.is_shared && source.with_gate(|gate| gate.may_open(stamp, &depth)) {
                let confirming = async { source.writer.lock().await.confirm_drained(&depth).await };
                if timeout(LOOK_EVERY, confirming).await != Ok(true) {
                    stamp = None;
                }
            }
            source.with_gate(|gate| observe(gate, stamp, &depth));
        }
        Some(depths)
    }

    fn note_progress(&self, backlogs: &QueueDepths) {
        let mut progress = self.progress.lock();
        progress.retain(|queue, _| backlogs.contains_key(queue));
        for (queue, depth) in backlogs {
            let looks = progress.entry(queue.clone()).or_default();
            if looks.len() == PACE_LOOKS {
                looks.pop_front();
            }
            looks.push_back((Instant::now(), depth.drained));
        }
    }

    /// Returns the backlog of each source that has an intake or waiting requests.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn load_backlogs(&self) -> Result<BTreeMap<String, IntakeBacklog>, IntakeStoreError> {
        let mut backlogs = BTreeMap::new();
        for (name, source) in &self.sources {
            let (bytes_max, drain_in) = (source.bytes_max, Some(Duration::ZERO));
            // Other nodes do not say of which sources their requests are.
            let oldest = source.spool.as_ref().and_then(|spool| {
                spool.measure().oldest.into_iter().chain(self.deps.site.find_oldest_spooled()).min()
            });
            let backlog = IntakeBacklog { bytes_max, oldest, drain_in, ..IntakeBacklog::default() };
            backlogs.insert(name.to_string(), backlog);
        }
        for (queue, depth) in self.deps.store.list_queues(&self.homes).await? {
            let Some((_, oldest)) = depth.first else { continue };
            let backlog = backlogs.entry(queue.source.to_string()).or_default();
            backlog.requests += depth.requests;
            backlog.bytes += depth.bytes;
            backlog.oldest = Some(backlog.oldest.map_or(oldest, |other| other.min(oldest)));
            backlog.drain_in = self.estimate_drain(&queue, &depth);
        }
        Ok(backlogs)
    }

    fn estimate_drain(&self, queue: &IntakeQueue, depth: &IntakeDepth) -> Option<Duration> {
        let (since, before) = *self.progress.lock().get(queue)?.front()?;
        let drained = u32::try_from(depth.drained.checked_sub(before)?).ok()?;
        since.elapsed().checked_mul(u32::try_from(depth.requests).ok()?)?.checked_div(drained)
    }
}
