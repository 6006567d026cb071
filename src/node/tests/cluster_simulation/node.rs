//! One incarnation of a node: the real host, cluster, timers and dispatcher on the simulated network and
//! store.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use syncline_actors::entity::State;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::{EntityId, NodeId, ShardId};
use syncline_actors::placement::Regions;
use syncline_actors::placement::planner;
use syncline_actors::time::Timestamp;
use syncline_base::blobs::BlobStore;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority, Reply};
use syncline_cluster::gossip::{GossipKey, KeyRing, Seed};
use syncline_host::timer::{self, TimerDriver};
use syncline_host::{Host, HostConfig, HostDeps, HostObserver};
use syncline_journal::{CompactionCounts, OperationsStore as _};
use syncline_journal_memory::GroupHandle;
use syncline_node::cluster::{self, ClusterMembership, Router};
use syncline_outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_outbox::{Dispatcher, DispatcherDeps, EpochLookup, NoopOutboxObserver};
use tokio::task::JoinHandle;

use super::bugs::{Bug, Store};
use super::ground::{Simulation, lock};
use super::life::Life;
use super::net::{SEEDS, Socket, Wires, address};
use super::parts::{CATALOG, CONNECTORS, DRAIN, HintForwarder, LivingHost, check_bounds};
use super::path::Path;
use super::spike::entrance::{Entrance, IntakeHost};
use super::vendor::Line;

/// How long after its last lease renewal a node still answers; the default setting.
pub(crate) const GIVE_UP: Duration = Duration::from_millis(2_500);

/// Node `index`'s name.
pub(crate) fn name(index: usize) -> NodeId {
    NodeId(format!("n{index}").into())
}

/// One incarnation.
#[derive(Debug)]
pub(crate) struct Running {
    pub(crate) index: usize,
    pub(crate) boot: u64,
    pub(crate) life: Arc<Life>,
    pub(crate) entrance: Option<Entrance>,
    host: Host,
    router: Router,
    cluster: ClusterMembership,
    handle: Arc<GroupHandle>,
    hints: Arc<HintForwarder>,
    timers: JoinHandle<()>,
    ground: Arc<Simulation>,
}

/// Observes a host's events.
#[derive(Debug)]
struct HostWatcher {
    ground: Arc<Simulation>,
    life: Arc<Life>,
    me: usize,
}

impl HostObserver for HostWatcher {
    fn on_passivated(&self, _: &str) {
        if !self.life.is_over() {
            self.ground.count("passivated");
        }
    }

    fn on_fenced(&self, shard: ShardId) {
        if !self.life.is_over() {
            self.ground.count("shard lost");
            self.ground.line(&format!("n{} has lost {shard}", self.me));
        }
    }

    fn on_broken(&self, entity: &EntityId, problem: &str) {
        if !self.life.is_over() {
            self.ground.record_violation(format!("I4: {entity} is closed on n{}: {problem}", self.me));
        }
    }
}

/// One incarnation's wire, which checks the lease in the store whenever a call is sent.
#[derive(Debug)]
struct Gate {
    line: Line,
    me: usize,
    boot: u64,
}

impl Gate {
    /// Notes a request under its key, and removes the mark of a restore from that: the book knows an effect by its place alone.
    fn note(&self, request: &mut WireRequest) {
        let ground = &self.line.ground;
        let Some(header) = request.headers.get_mut("idempotency-key") else { return };
        let key = header.to_str().unwrap().to_owned();
        if let Some((place, _)) = key.rsplit_once(":r") {
            *header = place.parse().unwrap();
            ground.forgive([place.to_owned()]);
        }
        if !request.operation.ends_with(" probe") {
            lock(&ground.requests).entry(key).or_default().insert(request.body.clone());
        }
    }

    /// Checks that no effect leaves a node whose lease is in doubt.
    fn check(&self, request: &WireRequest) -> Result<(), String> {
        let ground = &self.line.ground;
        let key = request.headers.get("idempotency-key").map_or_default(|key| key.to_str().unwrap());
        let Some(entity) = ground.book().effects.get(key).map(|known| known.entity.clone()) else {
            return Ok(());
        };
        let shard = entity.shard();
        let holding = ground.group().holding(shard);
        let held = holding.node == Some(name(self.me))
            && holding.boot == self.boot
            && holding.left.is_some_and(|left| !left.is_zero());
        if held || self.line.life.is_over() || ground.losses().is_unclear(shard, ground.now()) {
            return Ok(());
        }
        Err(format!(
            "I15: {}.{} of {entity} leaves n{}#{}, and its shard is held by {:?}#{}, {:?} left",
            request.connector,
            request.operation,
            self.me,
            self.boot,
            holding.node,
            holding.boot,
            holding.left
        ))
    }
}

#[async_trait]
impl Wire for Gate {
    async fn send(&self, mut request: WireRequest) -> Result<WireResponse, WireError> {
        let ground = &self.line.ground;
        if ground.net.sleeps(self.me) {
            // The node is suspended before it sends a byte, and the call has timed out when it resumes.
            ground.net.awake(self.me).await;
            return Err(WireError::Unsent("the node slept".to_owned()));
        }
        self.note(&mut request);
        ground.check(self.check(&request));
        let answer = self.line.send(request).await;
        ground.net.awake(self.me).await;
        answer
    }
}

fn host_config(ground: &Simulation, me: usize) -> HostConfig {
    let temper = &ground.temper;
    let config = HostConfig {
        resident_max: temper.resident_max,
        idle: temper.idle,
        // With an intake, a small spike is to overflow.
        entity_in_flight_max: if ground.receipts().has_intake { 3 } else { temper.entity_in_flight_max },
        bytes_in_flight_max: temper.bytes_in_flight_max,
        snapshot_tail: 3,
        snapshot_every: 7,
        renew_every: Duration::from_secs(1),
        lease: GIVE_UP,
        takes_all: false,
        ..HostConfig::new(name(me))
    };
    match ground.bug {
        Some(bug) => bug.in_config(config),
        None => config,
    }
}

fn cluster_config(ground: &Simulation, me: usize, boot: u64) -> cluster::MembershipConfig {
    let key = GossipKey::new([u8::try_from(ground.seed % 251).unwrap(); 32]);
    cluster::MembershipConfig {
        cluster: "simulated".to_owned(),
        boot,
        listen: address(me),
        advertise: address(me),
        http: address(me),
        seeds: vec![Seed::Name(SEEDS.to_owned())],
        keys: KeyRing::new(vec![key]).unwrap(),
        tls: None,
        weight: 100,
        region: None,
        zone: None,
        placement: planner::PlannerSettings::default(),
        regions: Arc::new(Regions::default()),
        drain_for: DRAIN,
        fresh_for: GIVE_UP,
    }
}

fn epochs(ground: &Simulation, host: &Host) -> EpochLookup {
    let held = host.clone();
    match ground.bug {
        Some(bug @ (Bug::EffectWithoutLease | Bug::ReadWithoutLease)) => bug.in_epochs(host, GIVE_UP),
        _ => Arc::new(move |shard| held.epoch(shard)),
    }
}

impl Running {
    /// Starts all components in the same order as a real node.
    pub(crate) async fn start(
        ground: &Arc<Simulation>,
        life: Arc<Life>,
        (me, boot): (usize, u64),
    ) -> Result<Self, String> {
        let hints = HintForwarder::new(life.clone());
        let path = Path { ground: ground.clone(), life: life.clone(), me };
        let handle = GroupHandle::open(ground.group(), boot, Arc::new(path));
        let journal = Arc::new(Store { ground: ground.clone(), life: life.clone(), handle: handle.clone() });
        let means = HostDeps {
            catalog: CATALOG.clone(),
            journal: journal.clone(),
            clock: Arc::new(ground.clock),
            hints: hints.clone(),
            observer: Arc::new(HostWatcher { ground: ground.clone(), life: life.clone(), me }),
        };
        let host = Host::start(host_config(ground, me), means).await.map_err(|error| error.to_string())?;
        let seed = ground.seed.wrapping_mul(10_007).wrapping_add(life.number);
        let cluster = join(ground, &life, (me, boot), &host, &journal, &hints, seed).await?;
        let entities = Arc::new(LivingHost { host: host.clone(), life: life.clone() });
        let line = Line { ground: ground.clone(), life: life.clone() };
        let outside = DispatcherDeps {
            rollbacks: ground.rollbacks.clone(),
            blobs: BlobStore::new(()),
            journal: journal.clone(),
            own_entities: entities.clone(),
            all_entities: entities.clone(),
            results: Arc::new(syncline_outbox::results::NoResultSink),
            states: Arc::new(syncline_outbox::NoStates),
            wire: Arc::new(Gate { line, me, boot }),
            clock: Arc::new(ground.clock),
            epochs: epochs(ground, &host),
            shared_as: Some(format!("{}#{boot}", name(me))),
            observer: Arc::new(NoopOutboxObserver),
            paused: BTreeSet::new(),
            seed,
        };
        let delivery =
            Dispatcher::start(CONNECTORS.clone(), &|_| None, outside).map_err(|error| error.to_string())?;
        *hints.delivery.lock().unwrap() = Some(Arc::new(delivery));
        let timers = TimerDriver::new(
            timer::TimerConfig::default(),
            journal,
            entities,
            Arc::new(ground.clock),
            hints.timers.clone(),
        );
        let timers = tokio::spawn(timers.run(std::future::pending()));
        let router = cluster.router();
        let intake = IntakeHost { ground: ground.clone(), life: life.clone(), router: router.clone(), me };
        Ok(Self {
            entrance: intake.open(handle.clone()).await?,
            index: me,
            boot,
            life,
            host,
            router,
            cluster,
            handle,
            hints,
            timers,
            ground: ground.clone(),
        })
    }

    /// Delivers a message to its entity, on whichever node holds it.
    pub(crate) async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        self.ground.net.awake(self.index).await;
        let here = self.host.epoch(message.subject.shard()).is_some();
        let answer = self.router.deliver(message, priority).await;
        self.ground.net.awake(self.index).await;
        if answer.is_ok() && !here {
            self.ground.count("message forwarded");
        }
        match answer {
            Err(DeliverError::NotOwner { .. }) if self.ground.bug == Some(Bug::NobodyIsAcked) => {
                let answer = syncline_actors::decision::Answer {
                    seq: 1,
                    status: "".into(),
                    verdict: syncline_actors::decision::Verdict::Applied,
                };
                Ok(Reply { answer, duplicate: false })
            }
            answer => answer,
        }
    }

    /// A strong read.
    pub(crate) async fn state(&self, entity: &EntityId) -> Result<Option<State>, DeliverError> {
        self.ground.net.awake(self.index).await;
        let state = self.router.state(entity).await;
        self.ground.net.awake(self.index).await;
        state
    }

    /// Deletes data that is past its retention.
    pub(crate) async fn compact(&self) {
        let now = self.ground.now();
        if let Ok(CompactionCounts { records: 1.., .. }) =
            self.handle.compact(now, Timestamp(now.0 - 5_000)).await
        {
            self.ground.count("compaction of records");
            self.ground.line("records are only in snapshots now");
        }
    }

    pub(crate) fn host(&self) -> &Host {
        &self.host
    }

    pub(crate) fn cluster(&self) -> &ClusterMembership {
        &self.cluster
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
        self.cluster.crash().await;
        self.host.crash().await;
    }

    /// Shuts down gracefully. Returns true if everything drained in time.
    pub(crate) async fn drain(&self) -> bool {
        let given = self.cluster.drain(DRAIN).await;
        self.timers.abort();
        let delivered = self.hints.drain().await;
        self.cluster.leave(DRAIN).await;
        let drained = self.host.drain(DRAIN).await;
        self.life.end();
        self.hints.cut_off();
        given && delivered && drained
    }
}

/// Wakes a node's timers and dispatcher after it has acquired a shard.
fn look(hints: &HintForwarder) {
    if let Some(delivery) = hints.delivery() {
        delivery.request_refill();
    }
    hints.timers.wake();
}

async fn join(
    ground: &Arc<Simulation>,
    life: &Arc<Life>,
    (me, boot): (usize, u64),
    host: &Host,
    journal: &Arc<Store>,
    hints: &Arc<HintForwarder>,
    seed: u64,
) -> Result<ClusterMembership, String> {
    let (gained, leaving) = (hints.clone(), hints.clone());
    let deps = cluster::ClusterDeps {
        host: host.clone(),
        journal: journal.clone(),
        datagrams: Arc::new(Socket::open(ground.clone(), life.clone(), me)),
        network: Arc::new(Wires { ground: ground.clone(), life: life.clone(), me }),
        clock: Arc::new(ground.clock),
        gained: Arc::new(move || look(&gained)),
        leaving: Arc::new(move |shard| {
            let delivery = leaving.delivery();
            Box::pin(async move {
                if let Some(delivery) = delivery {
                    delivery.leave(shard, Duration::from_secs(2)).await;
                }
            })
        }),
        overrides: ground.orders.subscribe(),
        exceptions: Arc::default(),
        board_counts: Arc::default(),
        seed,
    };
    ClusterMembership::start(cluster_config(ground, me, boot), deps).await.map_err(|error| error.to_string())
}
