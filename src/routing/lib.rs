//! A cluster: the nodes that share a store. Tracks which nodes are up and which node holds which shard,
//! and sends each message to the right node.
//!
//! ```text
//! a message ─► Router ─► own host, or one hop ─► transport ─► Answers ─► host of the holder
//!                 ▲ Table: who holds what
//! gossip, store ─► Driver: Planner ─► claims, hand-overs
//! ```
//! Gossip and the table are only hints. The epoch in the store alone decides who may write.
#![expect(
    missing_docs,
    reason = "many fields and constructors are public only so that `node` can connect them"
)]

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use syncline_actors::id::{NodeId, ShardId};
use syncline_actors::placement::planner::{self, PlacementOverrides, Planner};
use syncline_actors::placement::{Error as Unplaced, Regions};
use syncline_base::clock::SharedClock;
use syncline_base::intake::SpoolReport;
use syncline_cluster::gossip::{self, Datagrams, Gossip, GossipMembers, KeyRing, NodeCard, Seed};
use syncline_cluster::transport::{self, Network, ProtocolVersions, TlsFiles, Transport, TransportLimits};
use syncline_host::Host;
use syncline_journal::EntityStore;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;

pub mod acks;
mod answers;
pub mod blobs;
mod card;
mod copies;
pub mod counts;
mod driver;
mod gate;
mod holdings;
pub mod inbox;
mod reserved;
mod router;
pub mod shards;
mod table;
mod totals;
mod wire;

use answers::PeerRequestHandler;
use card::OwnCard;
use counts::BoardCounts;
use driver::PlacementDriver;
#[doc(hidden)]
pub use gate::{GateTicket, GateVerdict, StoreGate};
use inbox::ExceptionCache;
use router::PeerClient;
pub use router::Router;
use table::HolderTable;

/// Version of the requests between nodes. Each node's card tells it, so that none is sent a request that it cannot read.
pub const PROTOCOL: u32 = 2;

/// A node's configuration in its cluster.
#[derive(Debug, Clone)]
pub struct MembershipConfig {
    /// The cluster's name.
    pub cluster: String,
    /// The number of this start of the node.
    pub boot: u64,
    /// The address on which it listens for other nodes.
    pub listen: SocketAddr,
    /// The same address as other nodes reach it.
    pub advertise: SocketAddr,
    /// The address of its API as other nodes reach it.
    pub http: SocketAddr,
    /// Nodes to contact first.
    pub seeds: Vec<Seed>,
    /// The keys that encrypt gossip.
    pub keys: KeyRing,
    /// Certificates for connections between nodes; `None` on loopback.
    pub tls: Option<TlsFiles>,
    /// Its weight when shards are distributed.
    pub weight: u16,
    /// The legal region in which it runs.
    pub region: Option<String>,
    /// The zone whose nodes fail together.
    pub zone: Option<String>,
    /// The rules for moving shards.
    pub placement: planner::PlannerSettings,
    /// The assignment of shards to regions.
    pub regions: Arc<Regions>,
    /// Time limit for finishing the work of a shard that is handed over.
    pub drain_for: Duration,
    /// The maximum age of the last store read for the node to be ready, and to be given shards.
    pub fresh_for: Duration,
}

/// The dependencies of a cluster node.
pub struct ClusterDeps {
    /// This node's host. It claims no shards by itself.
    pub host: Host,
    /// The shared store.
    pub journal: Arc<dyn EntityStore>,
    /// Sends and receives gossip.
    pub datagrams: Arc<dyn Datagrams>,
    /// Opens and accepts connections between nodes.
    pub network: Arc<dyn Network>,
    /// The clock for checking certificates.
    pub clock: SharedClock,
    /// Called after shards were acquired.
    pub gained: ShardsGainedHook,
    /// Called before a shard is handed over; returns when the node's calls for it have ended.
    pub leaving: HandOverHook,
    /// Operators' overrides of the placement.
    pub overrides: watch::Receiver<Arc<PlacementOverrides>>,
    /// The counts of this node's entities.
    pub board_counts: Arc<BoardCounts>,
    /// The open exceptions of this node's entities.
    pub exceptions: Arc<ExceptionCache>,
    /// Random seed, different in each process.
    pub seed: u64,
}

impl std::fmt::Debug for ClusterDeps {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ClusterDeps").field("host", &self.host).finish_non_exhaustive()
    }
}

/// Callback after shards were acquired: they may hold work that is not known yet.
pub type ShardsGainedHook = Arc<dyn Fn() + Send + Sync>;

/// Callback before a shard is handed over.
pub type HandOverHook = Arc<dyn Fn(ShardId) -> BoxFuture<'static, ()> + Send + Sync>;

/// An error in joining the cluster. Nothing was started.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Gossip cannot start.
    #[error(transparent)]
    Gossip(#[from] gossip::Error),
    /// Connections between nodes cannot start.
    #[error(transparent)]
    Transport(#[from] transport::StartError),
}

/// The driver's progress.
#[derive(Debug, Clone, Default)]
struct DriverProgress {
    /// The time at which the holder of any shard was last read from the store.
    seen: Option<Instant>,
    /// True once all shards have been held at one time since the start, except unknown ones and those of a region without a node.
    complete: bool,
    /// Shards for which the store does not answer.
    unknown: BTreeSet<ShardId>,
    /// Shards being handed over by this node.
    moving: usize,
    /// Shards that accept no messages until a person accepts their loss of data.
    suspect: usize,
    /// True if the node is draining and has handed over all shards that other nodes can take.
    drained: bool,
    /// Shards that no node may hold, with the reason.
    unplaced: BTreeMap<ShardId, Unplaced>,
}

/// This node's membership in its cluster.
#[derive(Debug)]
pub struct ClusterMembership {
    node: NodeId,
    card: Arc<OwnCard>,
    boot: u64,
    gossip: Gossip,
    transport: Transport,
    router: Router,
    progress: watch::Receiver<DriverProgress>,
    fresh_for: Duration,
    stop: watch::Sender<bool>,
    driver: Mutex<Option<JoinHandle<()>>>,
    /// The node is draining before it stops; no order can revoke that.
    leaves: AtomicBool,
    /// Becomes true when half of the time for that drain has passed.
    is_urgent: watch::Sender<bool>,
}

impl ClusterMembership {
    /// Joins the cluster, and starts to claim and hand over shards.
    ///
    /// # Errors
    /// If it cannot listen, or the configuration is invalid.
    ///
    /// # Panics
    /// Outside of a tokio runtime.
    pub async fn start(config: MembershipConfig, deps: ClusterDeps) -> Result<Self, Error> {
        let node = deps.host.node().clone();
        let card = build_card(&config, node.clone());
        let (table, (takes, taking)) = (Arc::new(HolderTable::default()), mpsc::unbounded_channel());
        let (stop, stopping) = watch::channel(false);
        let answers = Arc::new(PeerRequestHandler {
            host: deps.host.clone(),
            table: table.clone(),
            takes,
            board_counts: deps.board_counts,
            exceptions: deps.exceptions,
        });
        let world = transport::TransportDeps { network: deps.network, clock: deps.clock, seed: deps.seed };
        let over = wait_for_stop(stopping.clone());
        let transport =
            Transport::start(transport_config(&config, node.clone()), config.tls, world, answers, over)
                .await?;
        let gossip = gossip::GossipConfig {
            card: card.clone(),
            cluster: config.cluster,
            advertise: config.advertise,
            seeds: config.seeds,
            keys: config.keys,
            boot: config.boot,
        };
        let gossip = Gossip::start(gossip, deps.datagrams, deps.seed)?;
        let (progress, shown) = watch::channel(DriverProgress::default());
        let others = PeerClient {
            table: table.clone(),
            transport: transport.clone(),
            members: gossip.members(),
            progress: shown.clone(),
        };
        let router = Router::in_cluster(deps.host.clone(), config.regions.clone(), Arc::new(others));
        let is_urgent = watch::Sender::new(false);
        let driven = driver::DriverDeps {
            host: deps.host,
            boot: config.boot,
            weight: config.weight,
            journal: deps.journal,
            gossip: gossip.clone(),
            transport: transport.clone(),
            table,
            regions: config.regions.clone(),
            gained: deps.gained,
            leaving: deps.leaving,
            overrides: deps.overrides,
            drain_for: config.drain_for,
            fresh_for: config.fresh_for,
            is_urgent: is_urgent.subscribe(),
        };
        let planner = Planner::new(node.clone(), config.placement, (*config.regions).clone());
        let driver = PlacementDriver::new(driven, planner, taking, progress);
        let card = Arc::new(OwnCard::new(gossip.clone(), card));
        let (own, reads, weight, fresh_for) = (card.clone(), shown.clone(), config.weight, config.fresh_for);
        let driver = tokio::spawn(async move {
            tokio::select! {
                biased;
                () = driver.run(stopping) => {}
                () = own.follow_store_reads(weight, reads, fresh_for) => {}
            }
        });
        Ok(Self {
            node,
            card,
            boot: config.boot,
            gossip,
            transport,
            router,
            progress: shown,
            fresh_for,
            stop,
            driver: Mutex::new(Some(driver)),
            leaves: AtomicBool::new(false),
            is_urgent,
        })
    }

    /// Returns the router to the entities.
    pub fn router(&self) -> Router {
        self.router.clone()
    }

    /// Returns this node's name.
    pub fn node(&self) -> &NodeId {
        &self.node
    }

    /// Returns the boot number of the node, which grows with each start.
    pub fn boot(&self) -> u64 {
        self.boot
    }

    /// Returns the members that this node knows.
    pub fn members(&self) -> Arc<GossipMembers> {
        self.gossip.members().borrow().clone()
    }

    /// Tells the other nodes the content of this node's spools; `None` if they are empty.
    pub fn announce_spool(&self, report: Option<SpoolReport>) {
        self.gossip.announce_spool(report);
    }

    /// Returns the newest boot number of each node and the last report of its spools, also for nodes that went down within a day.
    pub fn list_spools(&self) -> Vec<(NodeId, u64, Option<SpoolReport>)> {
        self.gossip.list_spools()
    }

    /// Replaces the keys that encrypt gossip.
    ///
    /// # Errors
    /// If this node has left the cluster.
    pub fn replace_keys(&self, keys: KeyRing) -> Result<(), gossip::Error> {
        self.gossip.replace_keys(keys)
    }

    /// Reads the certificate files again. New connections between nodes use them.
    ///
    /// # Errors
    /// If they cannot be used. The previous ones stay in use.
    pub fn reload_certificates(&self) -> Result<(), transport::TlsError> {
        self.transport.reload().map(drop)
    }

    /// Returns the statistics of gossip and of requests between nodes.
    pub fn stats(&self) -> (gossip::GossipStats, transport::TransportStats) {
        (self.gossip.stats(), self.transport.stats())
    }

    /// Returns the number of shards that this node is handing over.
    pub fn count_moving(&self) -> usize {
        self.progress.borrow().moving
    }

    /// Returns the number of shards that accept no messages until a person accepts their loss of data.
    pub fn count_suspect(&self) -> usize {
        self.progress.borrow().suspect
    }

    /// Returns the reason why no node may hold `shard`, if there is one.
    pub fn find_unplaced_reason(&self, shard: ShardId) -> Option<Unplaced> {
        self.progress.borrow().unplaced.get(&shard).cloned()
    }

    /// Returns the shards that no node may hold now, with the reasons.
    pub fn list_unplaced(&self) -> BTreeMap<ShardId, Unplaced> {
        self.progress.borrow().unplaced.clone()
    }

    /// Returns true once the shards have found their nodes, even if the store has failed since.
    #[doc(hidden)]
    pub fn has_joined(&self) -> bool {
        self.progress.borrow().complete
    }

    /// Checks that this node can store messages. A takeover, or a part of the store that is away, does not count against it, because the
    /// other nodes could do no better.
    ///
    /// # Errors
    /// The reason, for people.
    pub fn check_ready(&self) -> Result<(), String> {
        let (host, progress) = (self.router.host(), self.progress.borrow());
        let mut held = host.list_grants();
        held.retain(|grant| !progress.unknown.contains(&grant.shard));
        // The store answers reads, but takes no writes.
        if !held.is_empty() && held.iter().all(|grant| host.epoch(grant.shard).is_none()) {
            host.check_leases().map_err(|error| error.to_string())?;
        }
        match progress.seen.map(|seen| seen.elapsed()) {
            None => Err("the store has not reported yet which node holds which shards".to_owned()),
            Some(age) if age > self.fresh_for => Err(format!(
                "the store has not reported for {} ms which node holds which shards",
                age.as_millis()
            )),
            Some(_) if !progress.complete => Err("not all shards have found a node yet".to_owned()),
            Some(_) => Ok(()),
        }
    }

    /// Announces whether this node is draining. A draining node hands over its shards and takes none.
    pub fn set_draining(&self, draining: bool) {
        if !self.leaves.load(Ordering::Acquire) {
            self.card.set_draining(draining);
        }
    }

    /// Hands over all shards to other nodes while still serving them. Returns true if that was done `within`
    /// the time, or if no other node takes any. After half of the time, all remaining shards move at once.
    pub async fn drain(&self, within: Duration) -> bool {
        self.leaves.store(true, Ordering::Release);
        self.card.set_draining(true);
        if self.wait_until_drained(within / 2).await {
            return true;
        }
        self.is_urgent.send_replace(true);
        self.wait_until_drained(within / 2).await
    }

    async fn wait_until_drained(&self, within: Duration) -> bool {
        let mut progress = self.progress.clone();
        let drained = progress.wait_for(|progress| progress.drained);
        tokio::time::timeout(within, drained).await.is_ok()
    }

    /// Leaves the cluster: informs the other nodes and stops answering them. Call [`Self::drain`] first.
    pub async fn leave(&self, within: Duration) {
        self.gossip.leave().await;
        self.transport.drain(within).await;
        self.stop.send_replace(true);
        if let Some(driver) = self.take_driver() {
            let _ = driver.await;
        }
    }

    /// Stops at once, like a crash.
    pub async fn crash(&self) {
        self.stop.send_replace(true);
        if let Some(driver) = self.take_driver() {
            driver.abort();
            let _ = driver.await;
        }
    }

    fn take_driver(&self) -> Option<JoinHandle<()>> {
        self.driver.lock().take()
    }
}

async fn wait_for_stop(mut stopping: watch::Receiver<bool>) {
    let _ = stopping.wait_for(|stop| *stop).await;
}

fn build_card(config: &MembershipConfig, node: NodeId) -> NodeCard {
    NodeCard {
        node,
        transport: config.advertise,
        http: config.http,
        weight: config.weight,
        region: config.region.clone(),
        zone: config.zone.clone(),
        protocol: PROTOCOL,
        draining: false,
    }
}

fn transport_config(config: &MembershipConfig, node: NodeId) -> transport::TransportConfig {
    transport::TransportConfig {
        node,
        cluster: config.cluster.clone(),
        boot: config.boot,
        listen: config.listen,
        versions: ProtocolVersions::OWN,
        limits: TransportLimits::default(),
    }
}
