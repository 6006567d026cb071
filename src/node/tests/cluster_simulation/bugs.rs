//! Cluster bugs that the simulation must find. Each is planted in a wrapper around the real code. Bugs that
//! must be planted inside it are patches under `mutants/`, which `scripts/mutants` applies to a copy of the
//! tree.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::{AttemptProgress, OutboxRow, TimerRow};
use syncline_actors::time::Timestamp;
use syncline_host::{Host, HostConfig};
use syncline_journal::share::{Share, ShareRequest};
use syncline_journal::{
    Append, AppendResult, EntitySnapshot, EntityStore, Error, Grant, OutboxStore, QueueDepth, ShardOwnership,
    StoredHistory, TimerStore,
};
use syncline_journal_memory::GroupHandle;
use syncline_outbox::EpochLookup;

use super::ground::Simulation;
use super::life::Life;
use super::spike::bugs::IntakeBug;

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    /// The store accepts appends from a former owner.
    NoEpochCheck,
    /// Epochs reported by other nodes are ignored: the store alone picks the next one.
    EpochFromTheStoreOnly,
    /// Appends that the store may have lost are not sent again.
    TailNotSentAgain,
    /// After the store has rolled back, the node reloads and keeps writing.
    RollbackTriedAgain,
    /// Shards that another node holds are treated as granted.
    HeldIsGranted,
    /// An acknowledgement claims to wait for the replica, but does not.
    AckBeforeReplica,
    /// The lease is not checked before an effect is sent.
    EffectWithoutLease,
    /// The lease is not checked before a strong read, or before anything else.
    ReadWithoutLease,
    /// A node announces itself at startup and never again.
    NoAnnouncement,
    /// A node that lost a shard to another carries on as if it still held it.
    FencedIsUnavailable,
    /// A message that finds no owner is acknowledged.
    NobodyIsAcked,
    /// A bug that only the runs with spikes can find.
    Intake(IntakeBug),
}

impl Bug {
    /// Bugs that the first seeds find. Each of the others has a test in `rare.rs`.
    pub(crate) const FOUND_BY_SEEDS: [Self; 6] = [
        Self::TailNotSentAgain,
        Self::RollbackTriedAgain,
        Self::HeldIsGranted,
        Self::EffectWithoutLease,
        Self::FencedIsUnavailable,
        Self::NobodyIsAcked,
    ];

    /// Returns the seed at which the search starts: one that finds the bug.
    pub(crate) fn first_seed(self) -> u64 {
        match self {
            Self::TailNotSentAgain => 7,
            Self::RollbackTriedAgain => 5,
            Self::EffectWithoutLease => 70,
            _ => 0,
        }
    }

    /// Plants the bug in the host's settings.
    pub(crate) fn in_config(self, mut config: HostConfig) -> HostConfig {
        if matches!(self, Self::ReadWithoutLease | Self::FencedIsUnavailable) {
            config.lease = Duration::from_hours(1);
        }
        config
    }

    /// Returns the lookup that tells the dispatcher which shards the node holds.
    pub(crate) fn in_epochs(self, host: &Host, give_up: Duration) -> EpochLookup {
        let host = host.clone();
        match self {
            Self::EffectWithoutLease => Arc::new(move |shard| {
                host.list_grants().iter().find(|grant| grant.shard == shard).map(|grant| grant.epoch)
            }),
            _ => Arc::new(move |shard| host.epoch(shard).filter(|_| host.lease_age() < give_up)),
        }
    }

    /// True if a node has stopped finding other nodes, `after` this long since its start.
    pub(crate) fn forgets_seeds(self, after: Duration) -> bool {
        self == Self::NoAnnouncement && after > Duration::from_secs(5)
    }
}

/// One incarnation's view of the store, with or without a bug.
#[derive(Debug)]
pub(crate) struct Store {
    pub(crate) ground: Arc<Simulation>,
    pub(crate) life: Arc<Life>,
    pub(crate) handle: Arc<GroupHandle>,
}

impl Store {
    fn has(&self, bug: Bug) -> bool {
        self.ground.bug == Some(bug)
    }

    /// Adds grants for those of `shards` that other nodes hold.
    fn all_as_granted(&self, shards: &[ShardId], mut grants: Vec<Grant>) -> Vec<Grant> {
        for shard in shards {
            let holding = self.ground.group().holding(*shard);
            if holding.node.is_some() && !grants.iter().any(|grant| grant.shard == *shard) {
                grants.push(Grant { shard: *shard, epoch: holding.epoch });
            }
        }
        grants
    }
}

async fn append_under_any_epoch(
    ground: Arc<Simulation>,
    handle: Arc<GroupHandle>,
    append: Append,
) -> Result<AppendResult, Error> {
    match handle.append(append.clone()).await {
        Err(Error::Fenced { shard, .. }) => {
            handle.append(Append { epoch: ground.group().holding(shard).epoch, ..append }).await
        }
        appended => appended,
    }
}

#[async_trait]
impl EntityStore for Store {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        let grants = self.handle.acquire(shards, node).await?;
        Ok(if self.has(Bug::HeldIsGranted) { self.all_as_granted(shards, grants) } else { grants })
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let mut renewed = self.handle.renew(grants).await;
        if self.has(Bug::FencedIsUnavailable) || self.has(Bug::HeldIsGranted) {
            for one in renewed.iter_mut().filter(|one| matches!(one, Err(Error::Fenced { .. }))) {
                *one = Err(Error::Unavailable("no answer".to_owned()));
            }
        }
        renewed
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        self.handle.release(grants).await
    }

    fn raise_epochs(&self, epochs: &[Grant]) {
        if !self.has(Bug::EpochFromTheStoreOnly) {
            self.handle.raise_epochs(epochs);
        }
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.handle.holdings().await
    }

    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        self.handle.mark_suspect(shard, why).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        let appended = if self.has(Bug::NoEpochCheck) {
            // A store carries out a call even if its caller no longer waits.
            let call = append_under_any_epoch(self.ground.clone(), self.handle.clone(), append.clone());
            tokio::spawn(call).await.expect("no call panics")
        } else {
            self.handle.append(append.clone()).await
        };
        match appended {
            Ok(AppendResult::Written) => self.ground.losses().note_ack(&append, &self.life),
            Err(Error::Conflict { found, expected, .. })
                if found < expected && self.has(Bug::RollbackTriedAgain) =>
            {
                return Err(Error::Unavailable("it is read again".to_owned()));
            }
            Err(Error::Fenced { .. }) if self.has(Bug::FencedIsUnavailable) => {
                return Err(Error::Unavailable("it is tried again".to_owned()));
            }
            _ => {}
        }
        appended
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        self.handle.load(entity).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        self.handle.records(entity, from, limit).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let checked = self.ground.book().snapshot(entity, &snapshot);
        self.handle.save_snapshot(epoch, entity, snapshot).await?;
        self.ground.count("snapshot");
        if !self.ground.losses().is_unclear(entity.shard(), self.ground.now()) {
            self.ground.check(checked);
        }
        Ok(())
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.handle.definitions().await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.handle.keep_definition(kind, version, text).await
    }
}

#[async_trait]
impl OutboxStore for Store {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        self.handle.due_effects(connector, now, limit).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.handle.next_effect(connector, now).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.handle.outbox_of(entity).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        self.handle.save_progress(epoch, entity, effect, progress).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        self.handle.remove_event(epoch, entity, event).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.handle.depths().await
    }

    async fn share(&self, ask: &ShareRequest) -> Result<Share, Error> {
        self.handle.share(ask).await
    }
}

#[async_trait]
impl TimerStore for Store {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.handle.due_timers(now, limit).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.handle.next_timer(now).await
    }
}
