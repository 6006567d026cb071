//! One incarnation's view of the store. Every call takes time and may fail, hang, or take effect after its
//! caller has gone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::{AttemptProgress, OutboxRow, TimerRow};
use syncline_actors::time::Timestamp;
use syncline_journal::{
    Append, AppendResult, CompactionCounts, EntitySnapshot, EntityStore, Error, Grant, OperationsStore as _,
    OutboxStore, QueueDepth, ShardOwnership, StoredHistory, TimerStore,
};

use super::ground::Simulation;
use super::life::Life;

/// One incarnation's view of the store.
#[derive(Debug, Clone)]
pub(crate) struct Store {
    pub(crate) ground: Arc<Simulation>,
    pub(crate) life: Arc<Life>,
    /// True if a call may hang forever, so that only its host can end it.
    pub(crate) hangs: bool,
    /// Entities with an append whose outcome the host does not know: they must be loaded before the next one.
    doubtful: Arc<Mutex<BTreeSet<EntityId>>>,
}

/// The fault chosen for a call, if any.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StoreFault {
    Good,
    FailBefore,
    FailAfter,
    HangBefore,
    HangAfter,
}

impl Store {
    pub(crate) fn new(ground: Arc<Simulation>, life: Arc<Life>, hangs: bool) -> Self {
        Self { ground, life, hangs, doubtful: Arc::default() }
    }

    fn fate(&self) -> (StoreFault, Duration) {
        let trouble = self.ground.store_trouble();
        self.ground.chance("store fate", |chance| {
            let time = chance.millis(0, 4);
            if !trouble {
                return (StoreFault::Good, time);
            }
            let fates = [
                StoreFault::Good,
                StoreFault::FailBefore,
                StoreFault::FailAfter,
                StoreFault::HangBefore,
                StoreFault::HangAfter,
            ];
            let fate = chance.one(if self.hangs { &fates } else { &fates[..3] });
            // A hanging write lands late, when its caller may have given up or even restarted.
            let latest = if fate == StoreFault::HangAfter { 6_000 } else { 900 };
            (fate, chance.millis(0, latest))
        })
    }

    fn make_store_error(what: &str) -> Error {
        Error::Unavailable(format!("the simulated store failed at `{what}`"))
    }

    async fn read<T>(
        &self,
        what: &'static str,
        call: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        self.life.alive().await;
        let trouble = self.ground.trouble("store read", self.ground.temper.store / 2);
        if trouble {
            self.ground.count("store: read failed");
            self.ground.line(&format!("store {what} fails"));
            return Err(Self::make_store_error(what));
        }
        call.await
    }

    /// Performs a write that lands whether or not its caller still waits, as on another machine or thread.
    async fn write<T: Send + 'static>(
        &self,
        what: &'static str,
        call: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Result<T, Error> {
        self.life.point(what).await;
        let (fate, time) = self.fate();
        if fate != StoreFault::Good {
            self.ground.count(match fate {
                StoreFault::FailBefore => "store: write failed",
                StoreFault::FailAfter => "store: write done, answer lost",
                _ => "store: write hung",
            });
            self.ground.line(&format!("store {what} goes {fate:?}"));
        }
        match fate {
            StoreFault::FailBefore => return Err(Self::make_store_error(what)),
            StoreFault::HangBefore => std::future::pending().await,
            StoreFault::Good | StoreFault::FailAfter | StoreFault::HangAfter => {}
        }
        let landing = tokio::spawn(async move {
            tokio::time::sleep(time).await;
            call.await
        });
        let outcome = landing.await.expect("no write panics");
        self.life.point(what).await;
        match fate {
            StoreFault::FailAfter => Err(Self::make_store_error(what)),
            StoreFault::HangAfter => std::future::pending().await,
            _ => outcome,
        }
    }

    /// Deletes data that is past its retention.
    pub(crate) async fn compact(
        &self,
        now: Timestamp,
        ended_before: Timestamp,
    ) -> Result<CompactionCounts, Error> {
        self.read("compact", self.ground.memory.compact(now, ended_before)).await
    }
}

async fn land(ground: Arc<Simulation>, append: Append) -> Result<AppendResult, Error> {
    let landed = ground.memory.append(append.clone()).await;
    let told = match &landed {
        Ok(AppendResult::Written) => "written",
        Ok(AppendResult::Duplicate(_)) => "known",
        Err(Error::Fenced { .. }) => "fenced",
        Err(Error::Conflict { .. }) => "conflict",
        Err(_) => "failed",
    };
    ground.count(match told {
        "written" => "append: written",
        "known" => "append: duplicate",
        "fenced" => "append: fenced",
        "conflict" => "append: conflict",
        _ => "append: failed",
    });
    ground.line(&format!("append {}#{} {} {told}", append.entity, append.seq, &append.hash.to_string()[..8]));
    if landed.as_ref().is_ok_and(|landed| *landed == AppendResult::Written) {
        let checked = {
            let ledger = ground.ledger();
            ground.book().note_record(&append, ground.now(), &|key| ledger.count_applied(key))
        };
        ground.check(checked);
    }
    landed
}

#[async_trait]
impl EntityStore for Store {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        let (ground, shards, node) = (self.ground.clone(), shards.to_vec(), node.clone());
        let call = async move {
            let grants = ground.memory.acquire(&shards, &node).await?;
            ground.line(&format!("acquired {} under {}", grants.len(), grants[0].epoch));
            let mut book = ground.book();
            let granted = grants.iter().try_for_each(|grant| book.note_grant(grant.shard, grant.epoch));
            drop(book);
            ground.check(granted);
            Ok(grants)
        };
        self.write("acquire", call).await
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let renewed = self.read("renew", async { Ok(self.ground.memory.renew(grants).await) }).await;
        renewed.unwrap_or_else(|_down| grants.iter().map(|_| Err(Self::make_store_error("renew"))).collect())
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        let (ground, grants) = (self.ground.clone(), grants.to_vec());
        self.write("release", async move { ground.memory.release(&grants).await }).await
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.read("holdings", self.ground.memory.holdings()).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        let entity = append.entity.clone();
        if !self.doubtful.lock().unwrap().insert(entity.clone()) {
            let seq = append.seq;
            self.ground.record_violation(format!(
                "{entity}#{seq} is appended after an unknown outcome, without a replay"
            ));
        }
        let outcome = self.write("append", land(self.ground.clone(), append)).await;
        if outcome.is_ok() {
            self.doubtful.lock().unwrap().remove(&entity);
        }
        outcome
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        self.life.point("load").await;
        self.doubtful.lock().unwrap().remove(entity);
        self.read("load", self.ground.memory.load(entity)).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        self.read("records", self.ground.memory.records(entity, from, limit)).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let (ground, entity) = (self.ground.clone(), entity.clone());
        let call = async move {
            let checked = ground.book().snapshot(&entity, &snapshot);
            let seq = snapshot.seq;
            let saved = ground.memory.save_snapshot(epoch, &entity, snapshot).await;
            if saved.is_ok() {
                ground.count("snapshot");
                ground.check(checked);
            }
            ground
                .line(&format!("snapshot {entity}#{seq} {}", if saved.is_ok() { "kept" } else { "refused" }));
            saved
        };
        self.write("save_snapshot", call).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.read("definitions", self.ground.memory.definitions()).await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.read("keep_definition", self.ground.memory.keep_definition(kind, version, text)).await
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
        self.read("due_effects", self.ground.memory.due_effects(connector, now, limit)).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.read("next_effect", self.ground.memory.next_effect(connector, now)).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.read("outbox_of", self.ground.memory.outbox_of(entity)).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        let (ground, entity) = (self.ground.clone(), entity.clone());
        let call = async move {
            let told = format!("{entity} {effect} {} uncertain {}", progress.attempts, progress.uncertain);
            let kept = ground.memory.save_progress(epoch, &entity, effect, progress).await;
            ground.line(&format!("progress {told} {}", matches!(kept, Ok(true))));
            kept
        };
        self.write("progress", call).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        let (ground, entity) = (self.ground.clone(), entity.clone());
        self.write("remove_event", async move { ground.memory.remove_event(epoch, &entity, event).await })
            .await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.read("depths", self.ground.memory.depths()).await
    }
}

#[async_trait]
impl TimerStore for Store {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.read("due_timers", self.ground.memory.due_timers(now, limit)).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.read("next_timer", self.ground.memory.next_timer(now)).await
    }
}
