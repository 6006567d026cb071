//! One incarnation of the node: the real host, timers and dispatcher on the simulated store and wire.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use syncline_actors::decide::decide;
use syncline_actors::decision::{Answer, Verdict};
use syncline_actors::envelope::{Body, Envelope};
use syncline_actors::id::{EntityId, NodeId, ShardId};
use syncline_actors::time::Timestamp;
use syncline_base::blobs::BlobStore;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_host::timer::{self, TimerDriver};
use syncline_host::{Decide, Host, HostConfig, HostDeps, HostObserver};
use syncline_journal::{CompactionCounts, EntityStore, OutboxStore, TimerStore};
use syncline_outbox::wire::Wire;
use syncline_outbox::{Dispatcher, DispatcherDeps, NoopOutboxObserver};
use tokio::task::JoinHandle;

use super::bugs::{BuggyStore, BuggyWire};
use super::ground::Simulation;
use super::life::Life;
use super::parts::{CATALOG, CONNECTORS, DRAIN, HintForwarder, LivingHost, check_bounds};
use super::store::Store;
use super::vendor::Line;

/// One incarnation.
#[derive(Debug)]
pub(crate) struct Running {
    pub(crate) index: usize,
    pub(crate) life: Arc<Life>,
    host: Host,
    hints: Arc<HintForwarder>,
    timers: JoinHandle<()>,
    ground: Arc<Simulation>,
}

/// Counts the entities in memory, independently of the host.
#[derive(Debug)]
struct HostWatcher {
    ground: Arc<Simulation>,
    life: Arc<Life>,
    resident: AtomicUsize,
    /// Set when a shard is lost to another node. Its entities leave without notice, so the count is no longer
    /// valid.
    lost: AtomicBool,
}

impl HostWatcher {
    fn note_departure(&self) {
        self.resident.fetch_sub(1, Ordering::Relaxed);
    }
}

impl HostObserver for HostWatcher {
    fn on_activated(&self, _: &str) {
        let resident = self.resident.fetch_add(1, Ordering::Relaxed) + 1;
        let counts = !self.life.is_over() && !self.lost.load(Ordering::Relaxed);
        if resident > self.ground.temper.resident_max && counts {
            self.ground.record_violation(format!(
                "I13: {resident} entities are in memory, at most {} may",
                self.ground.temper.resident_max
            ));
        }
    }

    fn on_passivated(&self, kind: &str) {
        self.note_departure();
        if !self.life.is_over() {
            self.ground.count("passivated");
            self.ground.line(&format!("an entity of {kind} leaves"));
        }
    }

    fn on_panicked(&self, kind: &str) {
        self.note_departure();
        self.ground.count("panic");
        self.ground.line(&format!("an entity of {kind} panics"));
    }

    fn on_poisoned(&self, entity: &EntityId) {
        *self.ground.notes().poisoned.entry((self.life.number, entity.clone())).or_default() += 1;
        self.ground.line(&format!("a message of {entity} goes into quarantine"));
    }

    fn on_fenced(&self, shard: ShardId) {
        self.lost.store(true, Ordering::Relaxed);
        self.ground.count("shard lost");
        self.ground.line(&format!("shard {shard} is lost"));
    }

    fn on_broken(&self, entity: &EntityId, problem: &str) {
        self.ground.record_violation(format!("{entity} is closed: {problem}"));
    }
}

/// A host whose messages are sometimes delayed, so that others overtake them.
#[derive(Debug)]
struct SlowHost {
    ground: Arc<Simulation>,
    host: LivingHost,
}

#[async_trait]
impl Deliver for SlowHost {
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        let ground = &self.ground;
        if matches!(message.body, Body::Outcome(_))
            && ground.bug.is_some_and(|bug| bug.drops_outcome(ground, &message.subject, &message.id))
        {
            let answer = Answer { seq: 1, status: "".into(), verdict: Verdict::Applied };
            return Ok(Reply { answer, duplicate: false });
        }
        if ground.trouble("slow inside", ground.temper.network) {
            let pause = ground.chance("slow inside pause", |chance| chance.millis(0, 5_000));
            ground.count("slow inside");
            tokio::time::sleep(pause).await;
        }
        self.host.deliver(message, priority).await
    }
}

/// The store traits that a simulated node needs.
trait NodeStore: EntityStore + OutboxStore + TimerStore {}

impl<S: EntityStore + OutboxStore + TimerStore> NodeStore for S {}

fn journal(store: Store, hints: &Arc<HintForwarder>) -> Arc<dyn NodeStore> {
    match store.ground.bug {
        Some(bug) => Arc::new(BuggyStore {
            bug,
            store,
            hints: hints.clone(),
            unwritten: Arc::default(),
            loads: Mutex::default(),
        }),
        None => Arc::new(store),
    }
}

fn wire(line: Line) -> Arc<dyn Wire> {
    match line.ground.bug {
        Some(bug) => Arc::new(BuggyWire { bug, wire: line, calls: Mutex::default() }),
        None => Arc::new(line),
    }
}

fn config(ground: &Arc<Simulation>, life: &Arc<Life>) -> HostConfig {
    let temper = &ground.temper;
    let (ground, life) = (ground.clone(), life.clone());
    HostConfig {
        resident_max: temper.resident_max,
        idle: temper.idle,
        entity_in_flight_max: temper.entity_in_flight_max,
        bytes_in_flight_max: temper.bytes_in_flight_max,
        snapshot_tail: temper.snapshot_tail,
        snapshot_every: temper.snapshot_every,
        renew_every: Duration::from_secs(2),
        lease: Duration::from_secs(9),
        journal_timeout: Duration::from_secs(3),
        decide: Decide(Arc::new(move |process, state, envelope| {
            if !life.is_over() && !ground.is_quiet() && panics(&ground) {
                // Unwind like a panic, but without printing a message.
                std::panic::resume_unwind(Box::new("a simulated panic"));
            }
            let decided = decide(process, state, envelope);
            match ground.bug {
                Some(bug) => bug.in_decision(state, envelope, decided),
                None => decided,
            }
        })),
        ..HostConfig::new(NodeId("n1".into()))
    }
}

fn panics(ground: &Simulation) -> bool {
    ground.chance("panic", |chance| chance.below(10_000) < ground.temper.panic)
}

impl Running {
    /// Starts all components in the same order as a real node.
    pub(crate) async fn start(
        ground: &Arc<Simulation>,
        life: Arc<Life>,
        (index, _boot): (usize, u64),
    ) -> Result<Self, String> {
        let hints = HintForwarder::new(life.clone());
        let store = |hangs| journal(Store::new(ground.clone(), life.clone(), hangs), &hints);
        let means = HostDeps {
            catalog: CATALOG.clone(),
            journal: store(true),
            clock: Arc::new(ground.clock),
            hints: hints.clone(),
            observer: Arc::new(HostWatcher {
                ground: ground.clone(),
                life: life.clone(),
                resident: AtomicUsize::new(0),
                lost: AtomicBool::new(false),
            }),
        };
        let mut config = config(ground, &life);
        if let Some(bug) = ground.bug {
            config = bug.in_config(config);
        }
        let host = Host::start(config, means).await.map_err(|error| error.to_string())?;
        let living = LivingHost { host: host.clone(), life: life.clone() };
        let entities = Arc::new(SlowHost { ground: ground.clone(), host: living });
        let epochs = host.clone();
        let outside = DispatcherDeps {
            rollbacks: syncline_outbox::RollbackLog::default(),
            blobs: BlobStore::new(()),
            journal: store(false),
            own_entities: entities.clone(),
            all_entities: entities.clone(),
            results: Arc::new(syncline_outbox::results::NoResultSink),
            states: Arc::new(syncline_outbox::NoStates),
            wire: wire(Line { ground: ground.clone(), life: life.clone() }),
            clock: Arc::new(ground.clock),
            epochs: Arc::new(move |shard| epochs.epoch(shard)),
            shared_as: None,
            observer: Arc::new(NoopOutboxObserver),
            paused: BTreeSet::new(),
            seed: ground.seed,
        };
        let delivery =
            Dispatcher::start(CONNECTORS.clone(), &|_| None, outside).map_err(|error| error.to_string())?;
        *hints.delivery.lock().unwrap() = Some(Arc::new(delivery));
        let (clock, waker) = (Arc::new(ground.clock), hints.timers.clone());
        let timers = TimerDriver::new(timer::TimerConfig::default(), store(false), entities, clock, waker);
        let timers = tokio::spawn(timers.run(std::future::pending()));
        Ok(Self { index, life, host, hints, timers, ground: ground.clone() })
    }

    pub(crate) async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        let answer = self.host.deliver(message, priority).await;
        match self.ground.bug {
            Some(bug) => bug.in_answer(answer),
            None => answer,
        }
    }

    /// Deletes data that is past its retention.
    pub(crate) async fn compact(&self) {
        let ground = &self.ground;
        let now = ground.now();
        let ended_before = Timestamp(now.0 - 5_000);
        let store = Store::new(self.ground.clone(), self.life.clone(), false);
        if let Ok(CompactionCounts { records: 1.., .. }) = store.compact(now, ended_before).await {
            ground.count("compaction of records");
            ground.line("records are only in snapshots now");
        }
    }

    pub(crate) fn host(&self) -> &Host {
        &self.host
    }

    /// Checks that the host stays within its limits.
    pub(crate) fn bounds(&self) {
        check_bounds(&self.ground, &self.host);
    }

    /// Crashes the node. Nothing that it does after its life has ended reaches the world.
    pub(crate) async fn crash(&self) {
        self.life.end();
        self.timers.abort();
        self.hints.cut_off();
        self.host.crash().await;
    }

    /// Shuts down gracefully. Returns true if everything drained in time.
    pub(crate) async fn drain(&self) -> bool {
        self.timers.abort();
        let delivered = self.hints.drain().await;
        let drained = self.host.drain(DRAIN).await;
        self.life.end();
        self.hints.cut_off();
        delivered && drained
    }
}
