//! The host: runs the actors of the entities whose shards this node holds, and takes each message to its durable answer.
//!
//! ```text
//! Host::deliver ─► permit ─► table of the shard ─► entity actor: decide ─► append under the epoch ─► fold ─► hints ─► answer
//!                            │
//!                            shard actor: activates, lets go of and forgets entities, one actor each
//! node supervisor ───────────┘ renews the leases; 256 shards
//! ```
//! - Permits bound the mailboxes: a message from outside gets one at once or is refused with [`DeliverError::Busy`].
//! - An entity stays in memory while it is used. It leaves when idle, or when another needs the room, but never with a message unanswered.
//!   Deduplication keys are in the journal, so none are forgotten with it.
//! - Messages that wait for one entity share a flush, if the store can append them together.
//! - A panic loses nothing: the entity is rebuilt from the journal and receives its unanswered messages again, in order. A message that
//!   makes its actor panic twice goes into quarantine.
//! - A [`DeliverError`] is never an acknowledgement. It is always safe to deliver the same message again.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use ractor::{Actor as _, ActorRef};
use syncline_actors::decide::decide;
use syncline_actors::process::{Catalog, Process};
use syncline_base::clock::{Moment, SharedClock};
use syncline_base::codec;
use syncline_base::deliver::DeliverError;
use syncline_base::opaque::Opaque;
use syncline_journal::{EntityStore, Grant};
use syncline_model::decision::{Decision, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_model::placement::{Region, Regions};
use syncline_model::record::Record;
use tokio::sync::oneshot;
use tokio::time::Instant;

mod builtin;
mod core;
mod definitions;
mod deliver;
mod entity;
mod entity_table;
mod error;
mod loaded;
mod message;
mod node;
mod observer;
mod permits;
mod pipeline;
mod quarantine;
mod shard;
mod tally;
pub mod timer;

use self::core::Core;
use self::entity_table::LoadedEntity;
use self::error::{to_broken_error, to_deliver_error};
use self::message::ShardMessage;
pub use builtin::{
    BALANCE, DEPLOYMENT, DEPLOYMENT_REVIEW, NOTICE, POLL, RECONCILE, UPKEEP, WATCH_FINDING, add_builtin,
};
pub use definitions::{UnreadableVersions, parse_stored};
pub use error::Error;
pub use observer::{HostObserver, HostStats, KindStats, NoopObserver, WorkHints};
pub use syncline_actors::stream;
pub use syncline_model::outbox::QUARANTINE;
pub use tally::{is_received, source_label};

/// Pause before a release that has failed is repeated.
const RELEASE_PAUSE: Duration = Duration::from_millis(100);

/// The settings of a host. Every limit holds for the whole node unless it says otherwise.
#[derive(Debug, Clone)]
pub struct HostConfig {
    /// The node's name. It must stay the same over restarts.
    pub node: NodeId,
    /// Maximum number of entities in memory; above it the least recently used one is evicted.
    pub resident_max: usize,
    /// Approximate memory for the states of entities at rest, beyond what a small entity takes. Above it, the longest unused are evicted.
    pub resident_bytes_max: usize,
    /// Time after which an unused entity leaves memory.
    pub idle: Duration,
    /// Time after which an unused entity gives up its actor, which takes about 7 KB.
    pub rest_after: Duration,
    /// Maximum number of messages from outside in flight for one entity.
    pub entity_in_flight_max: usize,
    /// Maximum bytes of messages from outside in flight.
    pub bytes_in_flight_max: u32,
    /// Maximum number of messages from inside in flight: outcomes, timers, interventions.
    pub inside_in_flight_max: usize,
    /// Minimum number of records since the last snapshot for which an entity that leaves memory saves a new one.
    pub snapshot_tail: u64,
    /// Number of records after which an entity that stays in memory saves a snapshot.
    pub snapshot_every: u64,
    /// Maximum number of records kept of a live entity; older ones are only in its snapshot.
    pub records_max: u64,
    /// Interval at which leases are renewed.
    pub renew_every: Duration,
    /// Time after the last renewal during which this node still answers. Must be above `renew_every` and below the store's lease.
    pub lease: Duration,
    /// Time limit for one journal call. After a timeout the outcome is unknown, and the entity is rebuilt.
    pub journal_timeout: Duration,
    /// `Retry-After` when no permit is free.
    pub retry_after: Duration,
    /// Number of panics after which a message goes into quarantine.
    pub strikes_max: u8,
    /// True if the node takes all shards at its start, because there is no other node. Otherwise shards are claimed one by one.
    pub takes_all: bool,
    /// The regions that the cluster serves.
    pub regions: Arc<Regions>,
    /// The region of this node. It stores nothing for entities that are bound to another region, whoever sends it.
    pub region: Option<Region>,
    /// The streams that publish the business events of processes.
    pub streams: stream::Streams,
    /// The decision function; tests replace it.
    pub decide: Decide,
}

impl HostConfig {
    /// Returns the default settings for `node`.
    pub fn new(node: NodeId) -> Self {
        Self {
            node,
            resident_max: 50_000,
            resident_bytes_max: 48 << 20,
            idle: Duration::from_mins(1),
            rest_after: Duration::from_secs(3),
            entity_in_flight_max: 64,
            bytes_in_flight_max: 256 << 20,
            inside_in_flight_max: 1_024,
            snapshot_tail: 16,
            snapshot_every: 256,
            records_max: 100_000,
            renew_every: Duration::from_secs(1),
            lease: Duration::from_secs(5),
            journal_timeout: Duration::from_secs(10),
            retry_after: Duration::from_secs(1),
            strikes_max: 2,
            takes_all: true,
            regions: Arc::default(),
            region: None,
            streams: stream::Streams::new(),
            decide: Decide::default(),
        }
    }
}

type DecideFn = dyn Fn(&Process, &State, &Envelope) -> Result<Decision, Rejection> + Send + Sync;

/// The decision function: [`decide`], except in tests.
#[derive(Clone)]
pub struct Decide(pub Arc<DecideFn>);

impl Default for Decide {
    fn default() -> Self {
        Self(Arc::new(decide))
    }
}

impl fmt::Debug for Decide {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Decide")
    }
}

/// The dependencies of a host.
#[derive(Debug, Clone)]
pub struct HostDeps {
    /// The process definitions. The built-in ones are added.
    pub catalog: Catalog,
    /// The store.
    pub journal: Arc<dyn EntityStore>,
    /// The clock.
    pub clock: SharedClock,
    /// Receives hints of new work.
    pub hints: Arc<dyn WorkHints>,
    /// Receives events, e.g. for metrics.
    pub observer: Arc<dyn HostObserver>,
}

/// A handle to the actors of one node. Clones share the same actors.
#[derive(Debug, Clone)]
pub struct Host {
    core: Opaque<Arc<Core>>,
    node: Opaque<ActorRef<node::SupervisorMessage>>,
    /// The node that received the messages delivered through this handle from their senders.
    received_by: Arc<str>,
}

impl Host {
    /// Stores the process definitions, takes all shards if `takes_all` is set, and starts the actors.
    ///
    /// # Errors
    /// [`Error::Start`] if a definition was changed without a new version. [`Error::Unavailable`] if the journal does not answer.
    pub async fn start(config: HostConfig, mut deps: HostDeps) -> Result<Self, Error> {
        add_builtin(&mut deps.catalog);
        let refused = |error: syncline_journal::Error| match error {
            syncline_journal::Error::Unavailable(why) => Error::Unavailable(why),
            lasting => Error::Start(lasting.to_string()),
        };
        definitions::keep_all(&mut deps.catalog, &*deps.journal).await.map_err(refused)?;
        let unreadable = definitions::add_stored(&mut deps.catalog, &*deps.journal).await.map_err(refused)?;
        let shards: Vec<_> = ShardId::all().filter(|_| config.takes_all).collect();
        let began = Moment::now(&*deps.clock);
        let grants = deps.journal.acquire(&shards, &config.node).await.map_err(refused)?;
        let core = Arc::new(Core::new(config, deps, unreadable));
        let spawned =
            node::NodeSupervisor::spawn(None, node::NodeSupervisor, (core.clone(), grants, began)).await;
        let (node, _task) = spawned.map_err(|error| Error::Start(error.to_string()))?;
        let received_by = core.config.node.0.clone();
        Ok(Self { core: Opaque::new(core), node: Opaque::new(node), received_by })
    }

    /// Returns the stored definitions that it cannot run.
    pub fn list_unreadable(&self) -> &UnreadableVersions {
        &self.core.unreadable
    }

    /// Returns the state of an entity, including every message acknowledged before; `None` if it has no record. Does not load the entity
    /// into memory.
    pub async fn state(&self, entity: &EntityId) -> Result<Option<State>, DeliverError> {
        let shard = entity.shard();
        let route = self.core.find_leased_route(shard)?;
        let (reply, hot) = oneshot::channel();
        let asked = route.shard.send_message(ShardMessage::Read(entity.clone(), reply)).is_ok();
        if asked
            && let Ok(Some(awaited)) = hot.await
            && let Ok(state) = awaited.await
        {
            // The machine may have been suspended since: the state is current only while this node holds the lease.
            return if self.core.find_leased_route(shard)?.epoch == route.epoch {
                state
            } else {
                Err(DeliverError::NotOwner { shard })
            };
        }
        // The entity is not in memory, or has just left it. Everything acknowledged is in the journal, if the shard is still ours.
        let resident = Box::pin(LoadedEntity::load(&self.core, entity)).await?;
        if self.core.find_leased_route(shard)?.epoch != route.epoch {
            return Err(DeliverError::NotOwner { shard });
        }
        Ok((resident.state.seq > 0).then_some(resident.state))
    }

    /// Returns up to `limit` records of an entity in order, starting with number `from`.
    pub async fn timeline(
        &self,
        entity: &EntityId,
        from: u64,
        limit: usize,
    ) -> Result<Vec<Record>, DeliverError> {
        let reading = self.core.journal.records(entity, from, limit);
        let frames = self
            .core
            .call_journal("records", reading)
            .await
            .map_err(|error| to_deliver_error(entity, &error))?;
        let decode = |frame| codec::decode_record(frame).map_err(|error| to_broken_error(entity, &error));
        frames.iter().map(|frame| decode(frame)).collect()
    }

    /// Checks that this node holds every shard, and is sure of the lease of at least one. The error gives the reason if not.
    pub fn check_ready(&self) -> Result<(), DeliverError> {
        if self.core.is_stopping() {
            return Err(DeliverError::Stopping);
        }
        if let Some(shard) = ShardId::all().find(|shard| self.core.route(*shard).is_none()) {
            return Err(DeliverError::NotOwner { shard });
        }
        if ShardId::all().any(|shard| self.epoch(shard).is_some()) { Ok(()) } else { self.check_leases() }
    }

    /// Checks that the node accepts messages and is sure of the lease of every shard that it holds. The error gives the reason if not.
    pub fn check_leases(&self) -> Result<(), DeliverError> {
        if self.core.is_stopping() {
            return Err(DeliverError::Stopping);
        }
        self.core.routes().try_for_each(|(shard, _)| match self.core.find_leased_route(shard) {
            Ok(_) | Err(DeliverError::NotOwner { .. }) => Ok(()),
            Err(error) => Err(error),
        })
    }

    /// Returns the epoch under which this node holds `shard`; `None` if it does not hold it or is not sure of its lease.
    pub fn epoch(&self, shard: ShardId) -> Option<Epoch> {
        self.core.find_leased_route(shard).ok().map(|route| route.epoch)
    }

    /// Returns the shards served here, in order.
    pub fn list_grants(&self) -> Vec<Grant> {
        self.core.routes().map(|(shard, route)| Grant { shard, epoch: route.epoch }).collect()
    }

    /// Takes the shards in `shards` that are free, starts serving them, and returns them.
    ///
    /// # Errors
    /// [`DeliverError::Unavailable`] if the store grants nothing and does not answer for some shards. Those that it may have granted
    /// nevertheless are free again when their lease runs out.
    pub async fn claim(&self, shards: &[ShardId]) -> Result<Vec<Grant>, DeliverError> {
        let wanted: Vec<_> =
            shards.iter().copied().filter(|shard| self.core.route(*shard).is_none()).collect();
        if wanted.is_empty() || self.core.is_stopping() {
            return Ok(Vec::new());
        }
        let parts: Vec<_> = self.core.split(&wanted).map(|part| self.claim_part(part)).collect();
        let (mut grants, mut problem) = (Vec::new(), None);
        for claimed in futures::future::join_all(parts).await {
            match claimed {
                Ok(part) => grants.extend(part),
                Err(error) => problem = Some(error),
            }
        }
        problem.filter(|_| grants.is_empty()).map_or(Ok(grants), Err)
    }

    async fn claim_part(&self, wanted: &[ShardId]) -> Result<Vec<Grant>, DeliverError> {
        let began = Moment::now(&*self.core.clock);
        let acquiring = self.core.journal.acquire(wanted, &self.core.config.node);
        let acquired = self.core.call_journal("acquire", acquiring).await;
        let grants = acquired.map_err(|error| DeliverError::Unavailable(error.to_string()))?;
        debug_assert!(
            grants.iter().all(|grant| wanted.contains(&grant.shard)),
            "a shard was granted that is served already"
        );
        let (done, begun) = oneshot::channel();
        let _ = self.node.send_message(node::SupervisorMessage::Begin(grants.clone(), began, done));
        begun.await.map_err(|_ended| DeliverError::Stopping)?;
        Ok(grants)
    }

    /// Hands a shard over: refuses new messages for it, finishes those in flight, saves snapshots and releases the shard, so that another
    /// node can take it at once. Returns true if all of this was done within `deadline`.
    pub async fn hand_over(&self, shard: ShardId, deadline: Duration) -> bool {
        let Some(route) = self.core.route(shard) else { return true };
        let grant = Grant { shard, epoch: route.epoch };
        // If this future is dropped, the host's drain releases the shard.
        self.core.unreleased.lock().insert(shard, grant.epoch);
        self.core.set_route(shard, None);
        let (done, all_gone) = oneshot::channel();
        let asked = route.shard.send_message(ShardMessage::Drain(done)).is_ok();
        let drained = asked && tokio::time::timeout(deadline, all_gone).await.is_ok();
        let (done, forgotten) = oneshot::channel();
        let _ = self.node.send_message(node::SupervisorMessage::Forget(grant, done));
        let _ = forgotten.await;
        let released = self.release(&[grant], deadline).await;
        self.core.unreleased.lock().retain(|other, epoch| (*other, *epoch) != (shard, grant.epoch));
        if let Err(error) = &released {
            tracing::warn!(%shard, %error, "shard not released; its lease will run out");
        }
        // Messages not finished in time are fenced by the next owner's epoch.
        let _ = route.shard.send_message(if drained { ShardMessage::End } else { ShardMessage::Fenced });
        drained && released.is_ok()
    }

    /// Releases `grants`. Repeats a failed call until `deadline`, but no longer than their leases would last anyway.
    async fn release(&self, grants: &[Grant], deadline: Duration) -> Result<(), syncline_journal::Error> {
        let until = Instant::now() + deadline.min(self.core.config.lease);
        loop {
            match self.core.call_journal("release", self.core.journal.release(grants)).await {
                Err(error) if error.is_transient() && Instant::now() < until => {
                    tokio::time::sleep(RELEASE_PAUSE).await;
                }
                outcome => return outcome,
            }
        }
    }

    /// The node's name.
    pub fn node(&self) -> &NodeId {
        &self.core.config.node
    }

    /// Returns the longest time since the lease of a shard held here was renewed; zero if none is held.
    pub fn lease_age(&self) -> Duration {
        let ages = self.core.routes().map(|(shard, _)| self.core.lease_age(shard));
        ages.max().unwrap_or_default()
    }

    /// Returns how long this node may continue without a renewal. At zero, the lease of a shard is in doubt, and the node no longer answers
    /// for that shard.
    pub fn lease_margin(&self) -> Duration {
        self.core.config.lease.saturating_sub(self.lease_age())
    }

    /// Returns the highest epoch under which a shard is held here; zero if none is.
    pub fn highest_epoch(&self) -> Epoch {
        self.core.routes().map(|(_, route)| route.epoch).max().unwrap_or_default()
    }

    /// Returns statistics of the host.
    pub fn stats(&self) -> HostStats {
        self.core.stats()
    }

    /// Returns the process definitions, including the built-in ones.
    pub fn catalog(&self) -> &Catalog {
        &self.core.catalog
    }

    /// Returns the streams of each process.
    pub fn streams(&self) -> &stream::Streams {
        &self.core.config.streams
    }

    /// Shuts down in order: refuses new messages, answers those in flight, saves snapshots and releases the shards. Returns true if all
    /// messages were answered within `deadline`; entities not finished are rebuilt from the journal when next needed.
    pub async fn drain(&self, deadline: Duration) -> bool {
        self.core.refuse_new();
        let mut drained = Vec::new();
        for (_, route) in self.core.routes() {
            let (done, all_gone) = oneshot::channel();
            if route.shard.send_message(ShardMessage::Drain(done)).is_ok() {
                drained.push(all_gone);
            }
        }
        let all = futures::future::join_all(drained);
        let in_time = tokio::time::timeout(deadline, all).await.is_ok();
        let mut grants = self.list_grants();
        grants.extend(self.core.unreleased.lock().iter().map(|(&shard, &epoch)| Grant { shard, epoch }));
        self.close();
        // A later start needs no lock to be free: a shard that is not released is taken over with a higher epoch.
        if let Err(error) = self.release(&grants, deadline).await {
            tracing::warn!(%error, "shards not released");
        }
        let _ = self.node.stop_and_wait(None, Some(deadline)).await;
        in_time
    }

    /// Stops at once, as a crash would: interrupts the actors, saves nothing and releases nothing. For simulations.
    pub async fn crash(&self) {
        self.core.refuse_new();
        self.close();
        let _ = self.node.kill_and_wait(None).await;
    }

    fn close(&self) {
        for shard in ShardId::all() {
            self.core.set_route(shard, None);
        }
        self.core.room.close();
    }
}
