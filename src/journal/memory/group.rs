//! A store in memory that several nodes share, for the simulation of a cluster. It follows the rules of the Redis store
//! (`redis/lua`), including a replica that lags behind and a promotion that loses writes.
//!
//! Leases use the store's clock, which is tokio's. [`StoreNetwork`] simulates the network between a node and the store; [`StoreObserver`] observes what
//! the store does as it happens. Recovery after a promotion is the same code as for Redis.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use parking_lot::{Mutex, MutexGuard};
use syncline_journal::{Append, AppendResult, Error, Grant, ShardOwnership};
use syncline_model::id::{EntityId, Epoch, NodeId, ShardId};
use tokio::time::Instant;

use super::store::MemoryStore;

mod handle;

pub use handle::GroupHandle;

/// The network between a node and the store.
#[async_trait]
pub trait StoreNetwork: fmt::Debug + Send + Sync + 'static {
    /// Carries a call to the store, perhaps with a delay. An error means that it does not arrive.
    async fn carry_call(&self, call: &'static str) -> Result<(), Error>;
    /// Carries the answer back. An error means that it does not arrive, whatever was done.
    async fn carry_answer(&self, call: &'static str) -> Result<(), Error>;
    /// Returns true if the newest acknowledged appends are kept, to be sent again if the store loses them.
    fn keeps_tail(&self) -> bool {
        true
    }
}

/// Observes what the store does as it happens. Must not call the store.
pub trait StoreObserver: fmt::Debug + Send + Sync + 'static {
    /// A shard was granted to a run of a node.
    fn on_granted(&self, _grant: Grant, _node: &NodeId, _boot: u64) {}
    /// A run of a node wrote a record, perhaps again after it was lost.
    fn on_written(&self, _append: &Append, _by: (&NodeId, u64)) {}
    /// An append was not written; `why` is the reason.
    fn on_not_written(&self, _append: &Append, _why: &'static str) {}
    /// The replica took the place of the primary, whose last writes are lost.
    fn on_promoted(&self, _lost: &FailoverLoss) {}
    /// A shard was marked as suspect.
    fn on_suspected(&self, _shard: ShardId, _why: &str) {}
    /// An operator accepted the data loss of a shard.
    fn on_accepted(&self, _shard: ShardId) {}
}

/// The losses of a promotion.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FailoverLoss {
    /// Number of writes of any kind.
    pub writes: usize,
    /// Entities that have lost records, with the number of their last remaining record.
    pub entities: BTreeMap<EntityId, u64>,
    /// Shards whose latest epoch was lost, with the epoch still known.
    pub epochs: BTreeMap<ShardId, Epoch>,
}

/// The servers of a store. Clones refer to the same servers.
#[derive(Clone)]
pub struct ReplicaGroup {
    servers: Arc<Mutex<GroupServers>>,
    witness: Arc<dyn StoreObserver>,
    /// The start of its clock.
    born: Instant,
    /// Duration of a lease.
    lease: Duration,
    /// True if answers wait for replication.
    waits: bool,
}

impl fmt::Debug for ReplicaGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplicaGroup")
            .field("lease", &self.lease)
            .field("waits", &self.waits)
            .finish_non_exhaustive()
    }
}

type ReplicatedWrite = Box<dyn FnOnce(&mut GroupServer) + Send>;

struct GroupServers {
    primary: GroupServer,
    replica: GroupServer,
    /// Writes that the replica does not have yet, and when it will.
    behind: VecDeque<(Instant, ReplicatedWrite)>,
    lag: Duration,
    /// Identifies the server's process or history.
    identity: u64,
}

/// The data of one server.
#[derive(Debug, Clone, Default)]
struct GroupServer {
    store: MemoryStore,
    leases: BTreeMap<ShardId, StoredLease>,
}

#[derive(Debug, Clone, Default)]
struct StoredLease {
    epoch: Epoch,
    /// The node and its run.
    holder: Option<(NodeId, u64)>,
    /// In milliseconds by the store's clock.
    until: u64,
    suspect: Option<String>,
}

/// The result of a call at the store.
struct GroupReply<T> {
    outcome: T,
    /// Identity of the server that handled it.
    identity: u64,
    /// The time at which the replica will have the write.
    replicated: Instant,
}

impl ReplicaGroup {
    /// Creates a store. `lease`: duration of a shard's lease. `waits`: answers wait until the replica has the write.
    ///
    /// # Panics
    /// If called outside of a tokio runtime.
    pub fn new(lease: Duration, waits: bool, witness: Arc<dyn StoreObserver>) -> Self {
        let servers = GroupServers {
            primary: GroupServer::default(),
            replica: GroupServer::default(),
            behind: VecDeque::new(),
            lag: Duration::ZERO,
            identity: 0,
        };
        Self { servers: Arc::new(Mutex::new(servers)), witness, born: Instant::now(), lease, waits }
    }

    /// Sets how far the replica lags behind from now on.
    pub fn set_lag(&self, lag: Duration) {
        self.lock().lag = lag;
    }

    /// Restarts the server as another process, without losing data.
    pub fn restart(&self) {
        self.lock().identity += 1;
    }

    /// Promotes the replica to primary, and returns the lost writes.
    pub fn promote(&self) -> FailoverLoss {
        let lost = {
            let mut servers = self.lock();
            let lost = servers.primary.find_lost(&servers.replica, servers.behind.len());
            servers.behind.clear();
            servers.primary = servers.replica.clone();
            servers.identity += 1;
            lost
        };
        self.witness.on_promoted(&lost);
        lost
    }

    /// Returns the holder of a shard.
    pub fn holding(&self, shard: ShardId) -> ShardOwnership {
        let now = self.now_ms();
        self.lock().primary.holding(shard, now)
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.born.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn lock(&self) -> MutexGuard<'_, GroupServers> {
        let mut servers = self.servers.lock();
        servers.catch_up();
        servers
    }

    fn read<T>(&self, read: impl FnOnce(&GroupServer) -> T) -> GroupReply<T> {
        let servers = self.lock();
        GroupReply { outcome: read(&servers.primary), identity: servers.identity, replicated: Instant::now() }
    }

    /// Applies a change to the primary now, and to the replica after the lag.
    fn write<T>(&self, change: impl Fn(&mut GroupServer) -> T + Send + 'static) -> GroupReply<T> {
        let mut servers = self.lock();
        let outcome = change(&mut servers.primary);
        let replicated = Instant::now() + servers.lag;
        let again: ReplicatedWrite = Box::new(move |server| drop(change(server)));
        servers.behind.push_back((replicated, again));
        GroupReply { outcome, identity: servers.identity, replicated }
    }
}

impl GroupServers {
    /// Applies to the replica all changes that have reached it by now.
    fn catch_up(&mut self) {
        let now = Instant::now();
        while let Some((due, change)) = self.behind.pop_front() {
            if due > now {
                self.behind.push_front((due, change));
                return;
            }
            change(&mut self.replica);
        }
    }
}

impl GroupServer {
    /// Returns the writes that this server has and `replica` lacks.
    fn find_lost(&self, replica: &Self, writes: usize) -> FailoverLoss {
        let left = |id: &EntityId, seq: u64| {
            let (left, _) = replica.store.position(id);
            (left < seq).then_some(left)
        };
        let entities = self.store.positions().filter_map(|(id, (seq, _))| Some((id.clone(), left(id, seq)?)));
        let of = |shard: &ShardId| replica.leases.get(shard).map_or(Epoch(0), |lease| lease.epoch);
        let epochs = self.leases.iter().filter(|(shard, lease)| of(shard) < lease.epoch);
        FailoverLoss {
            writes,
            entities: entities.collect(),
            epochs: epochs.map(|(shard, _)| (*shard, of(shard))).collect(),
        }
    }

    fn holding(&self, shard: ShardId, now: u64) -> ShardOwnership {
        let StoredLease { epoch, holder, until, suspect } =
            self.leases.get(&shard).cloned().unwrap_or_default();
        let boot = holder.as_ref().map_or(0, |(_, boot)| *boot);
        let left = Some(Duration::from_millis(until.saturating_sub(now)));
        ShardOwnership { shard, epoch, node: holder.map(|(node, _)| node), boot, left, suspect }
    }

    /// Acquires a shard and returns its new epoch; `None` if another node, or a later run of the same one, holds it.
    fn acquire(
        &mut self,
        shard: ShardId,
        by: &(NodeId, u64),
        above: Epoch,
        now: u64,
        lease_ms: u64,
    ) -> Option<Epoch> {
        let lease = self.leases.entry(shard).or_default();
        if let Some((node, boot)) = &lease.holder
            && lease.until > now
            && !(*node == by.0 && by.1 >= *boot)
        {
            return None;
        }
        lease.epoch = Epoch(lease.epoch.max(above).0 + 1);
        lease.holder = Some(by.clone());
        lease.until = now + lease_ms;
        self.store.set_holder(shard, lease.epoch, Some(by.0.clone()));
        Some(lease.epoch)
    }

    /// Returns [`Error::Fenced`] unless the shard is held under `held`.
    fn check_epoch(&self, shard: ShardId, held: Epoch) -> Result<(), Error> {
        match self.leases.get(&shard) {
            Some(lease) if lease.epoch == held && lease.holder.is_some() => Ok(()),
            lease => {
                let current = lease.map_or(Epoch(0), |lease| lease.epoch);
                Err(Error::Fenced { shard, held, current })
            }
        }
    }

    /// Like [`Self::check_epoch`], and returns [`Error::Suspect`] if records of the shard are missing.
    fn check_trusted(&self, shard: ShardId, held: Epoch) -> Result<(), Error> {
        self.check_epoch(shard, held)?;
        match self.leases.get(&shard).and_then(|lease| lease.suspect.clone()) {
            Some(why) => Err(Error::Suspect { shard, why }),
            None => Ok(()),
        }
    }

    fn renew(&mut self, grant: Grant, until: u64) -> Result<(), Error> {
        self.check_epoch(grant.shard, grant.epoch)?;
        self.leases.entry(grant.shard).or_default().until = until;
        Ok(())
    }

    fn release(&mut self, grant: Grant) {
        if self.check_epoch(grant.shard, grant.epoch).is_ok() {
            let lease = self.leases.entry(grant.shard).or_default();
            lease.epoch = Epoch(grant.epoch.0 + 1);
            (lease.holder, lease.until) = (None, 0);
            self.store.set_holder(grant.shard, lease.epoch, None);
        }
    }

    fn append(&mut self, append: Append) -> Result<AppendResult, Error> {
        self.check_trusted(append.entity.shard(), append.epoch)?;
        debug_assert!(
            self.store.check_epoch(append.entity.shard(), append.epoch).is_ok(),
            "lease and store must agree on the epoch"
        );
        self.store.append(append)
    }

    fn suspect(&mut self, shard: ShardId, why: &str) {
        let lease = self.leases.entry(shard).or_default();
        lease.suspect = (!why.is_empty()).then(|| lease.suspect.take().unwrap_or_else(|| why.to_owned()));
    }
}

#[cfg(test)]
mod tests;
