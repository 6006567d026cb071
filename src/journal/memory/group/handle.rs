//! One node's connection to the simulated shared store, from its start to its stop.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use parking_lot::{Mutex, MutexGuard};
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_journal::recovery::{self, RecoverableStore, ResendResult, Tail};
use syncline_journal::share::{Share, ShareRequest};
use syncline_journal::{
    Append, AppendResult, CompactionCounts, EntitySnapshot, EntityStore, Error, ExceptionFilter, Grant,
    IndexRow, JournalHead, OperationsStore, OutboxStore, QueueDepth, ShardOwnership, StoredHistory,
    TimerStore,
};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_model::time::Timestamp;
use tokio::sync::watch;

use super::{GroupReply, GroupServer, ReplicaGroup, StoreNetwork};

/// The error text for a shard in doubt.
const IN_DOUBT: &str = "the store has changed: what was acknowledged is being looked for";

/// A handle to a group's store for one run of a node.
#[derive(Debug)]
pub struct GroupHandle {
    group: ReplicaGroup,
    way: Arc<dyn StoreNetwork>,
    boot: u64,
    /// The node that acquired shards through this handle.
    node: Mutex<Option<NodeId>>,
    held: Mutex<BTreeMap<ShardId, Epoch>>,
    doubted: Mutex<BTreeSet<ShardId>>,
    heard: Mutex<BTreeMap<ShardId, Epoch>>,
    tail: Mutex<Tail<Append>>,
    met: Mutex<u64>,
    changes: watch::Sender<u64>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

fn doubt_error<T>() -> Result<T, Error> {
    Err(Error::Unavailable(IN_DOUBT.to_owned()))
}

impl GroupHandle {
    /// Opens the store for run `boot` of a node.
    ///
    /// # Panics
    /// If called outside of a tokio runtime.
    pub fn open(group: &ReplicaGroup, boot: u64, way: Arc<dyn StoreNetwork>) -> Arc<Self> {
        let met = group.lock().identity;
        let handle = Arc::new(Self {
            group: group.clone(),
            way,
            boot,
            node: Mutex::default(),
            held: Mutex::default(),
            doubted: Mutex::default(),
            heard: Mutex::default(),
            tail: Mutex::default(),
            met: Mutex::new(met),
            changes: watch::Sender::new(0),
        });
        tokio::spawn(recovery::recover_on_change(Arc::downgrade(&handle), handle.changes.subscribe()));
        handle
    }

    /// Notes which server answered. If it changed, every shard held is in doubt.
    fn note_server(&self, identity: u64) {
        if std::mem::replace(&mut *lock(&self.met), identity) != identity {
            self.doubt_held();
        }
    }

    fn doubt_held(&self) {
        let held: Vec<_> = lock(&self.held).keys().copied().collect();
        lock(&self.doubted).extend(held);
        self.changes.send_modify(|changes| *changes += 1);
    }

    /// Checks the store's answer before it is passed on. A store that only knows an earlier epoch of a shard held here has lost its last
    /// writes, even if the server is the same.
    fn check_answer<T>(&self, shard: ShardId, said: Result<T, Error>) -> Result<T, Error> {
        if let Err(Error::Fenced { current, held, .. }) = &said
            && current < held
            && lock(&self.held).get(&shard) == Some(held)
        {
            self.doubt_held();
        }
        if self.is_doubted(shard) { doubt_error() } else { said }
    }

    fn is_doubted(&self, shard: ShardId) -> bool {
        lock(&self.doubted).contains(&shard)
    }

    /// Sends a call to the store and returns its result. The call is carried out even if its caller no longer waits.
    async fn call<T: Send + 'static>(
        &self,
        what: &'static str,
        work: impl FnOnce(&ReplicaGroup) -> GroupReply<T> + Send + 'static,
    ) -> Result<T, Error> {
        let (way, group) = (self.way.clone(), self.group.clone());
        let landing = tokio::spawn(async move {
            way.carry_call(what).await?;
            Ok::<_, Error>(work(&group))
        });
        let landed = landing.await.expect("no call panics")?;
        if self.group.waits {
            tokio::time::sleep_until(landed.replicated).await;
        }
        self.way.carry_answer(what).await?;
        let (identity, met) = (self.group.lock().identity, *lock(&self.met));
        self.note_server(identity);
        // Another server took over before the replica was known to have the write, or it was already noticed and recovered from before this
        // answer came.
        if identity != landed.identity && (self.group.waits || met != landed.identity) {
            return Err(Error::Unavailable("the connection broke".to_owned()));
        }
        Ok(landed.outcome)
    }

    /// Like [`Self::call`], for one shard. Fails while the shard is in doubt.
    async fn call_trusted<T: Send + 'static>(
        &self,
        shard: ShardId,
        what: &'static str,
        work: impl FnOnce(&ReplicaGroup) -> GroupReply<Result<T, Error>> + Send + 'static,
    ) -> Result<T, Error> {
        if self.is_doubted(shard) {
            return doubt_error();
        }
        let outcome = self.call(what, work).await?;
        self.check_answer(shard, outcome)
    }

    async fn read<T: Send + 'static>(
        &self,
        what: &'static str,
        read: impl FnOnce(&GroupServer) -> T + Send + 'static,
    ) -> Result<T, Error> {
        self.call(what, |group| group.read(read)).await
    }

    /// Reads rows of the shards that are held here.
    async fn read_held<T: Send + 'static>(
        &self,
        what: &'static str,
        read: impl FnOnce(&GroupServer, &dyn Fn(ShardId) -> bool) -> T + Send + 'static,
    ) -> Result<T, Error> {
        let held = lock(&self.held).clone();
        self.read(what, move |server| read(server, &|shard| held.contains_key(&shard))).await
    }

    fn check_known_epoch(&self, shard: ShardId, held: Epoch) -> Result<(), Error> {
        match lock(&self.heard).get(&shard) {
            Some(&current) if current > held => Err(Error::Fenced { shard, held, current }),
            _ => Ok(()),
        }
    }

    async fn acquire_above(&self, shards: Vec<(ShardId, Epoch)>, node: NodeId) -> Result<Vec<Grant>, Error> {
        let by = (node, self.boot);
        let lease_ms = u64::try_from(self.group.lease.as_millis()).unwrap_or(u64::MAX);
        let work = move |group: &ReplicaGroup| {
            let (now, granted_to) = (group.now_ms(), by.clone());
            let landed = group.write(move |server| {
                let taken = shards.iter().filter_map(|(shard, above)| {
                    let epoch = server.acquire(*shard, &by, *above, now, lease_ms)?;
                    Some(Grant { shard: *shard, epoch })
                });
                taken.collect::<Vec<_>>()
            });
            for grant in &landed.outcome {
                group.witness.on_granted(*grant, &granted_to.0, granted_to.1);
            }
            landed
        };
        self.call("acquire", work).await
    }

    fn list_known_epochs(&self, shards: &[ShardId]) -> Vec<(ShardId, Epoch)> {
        let heard = lock(&self.heard);
        shards.iter().map(|shard| (*shard, heard.get(shard).copied().unwrap_or_default())).collect()
    }

    /// Returns this node's name and boot number; an error before it has acquired a shard.
    fn identify(&self) -> Result<(NodeId, u64), Error> {
        let node = lock(&self.node).clone();
        node.map(|node| (node, self.boot))
            .ok_or_else(|| Error::Unavailable("no shard was taken yet".to_owned()))
    }

    /// Writes an append at the store, and reports the result to the witness.
    fn write_append(
        group: &ReplicaGroup,
        append: Append,
        by: &(NodeId, u64),
        again: bool,
    ) -> GroupReply<Result<AppendResult, Error>> {
        let told = append.clone();
        let is_there = move |server: &GroupServer, append: &Append| {
            again && server.store.position(&append.entity) == (append.seq, append.hash)
        };
        let landed = group.write(move |server| {
            if is_there(server, &append) {
                return (Ok(AppendResult::Written), false);
            }
            let outcome = server.append(append.clone());
            let is_new = matches!(outcome, Ok(AppendResult::Written));
            (outcome, is_new)
        });
        let (outcome, is_new) = landed.outcome;
        match &outcome {
            Ok(AppendResult::Written) if is_new => group.witness.on_written(&told, (&by.0, by.1)),
            Ok(_) => group.witness.on_not_written(&told, "known"),
            Err(Error::Fenced { .. }) => group.witness.on_not_written(&told, "fenced"),
            Err(Error::Conflict { .. }) => group.witness.on_not_written(&told, "conflict"),
            Err(_) => group.witness.on_not_written(&told, "suspect"),
        }
        GroupReply { outcome, identity: landed.identity, replicated: landed.replicated }
    }
}

#[async_trait]
impl RecoverableStore for GroupHandle {
    type Append = Append;

    fn lock_held(&self) -> MutexGuard<'_, BTreeMap<ShardId, Epoch>> {
        lock(&self.held)
    }

    fn list_doubted(&self) -> Vec<ShardId> {
        lock(&self.doubted).iter().copied().collect()
    }

    fn trust(&self, shard: ShardId) {
        lock(&self.doubted).remove(&shard);
    }

    fn tail(&self) -> MutexGuard<'_, Tail<Append>> {
        lock(&self.tail)
    }

    fn is_ours(&self, stored: &ShardOwnership) -> bool {
        stored.node == *lock(&self.node) && stored.boot == self.boot
    }

    fn raise_epoch(&self, grant: Grant) {
        self.raise_epochs(&[grant]);
    }

    async fn holding(&self, shard: ShardId) -> Result<ShardOwnership, Error> {
        let holding = move |group: &ReplicaGroup| {
            let now = group.now_ms();
            group.read(move |server| server.holding(shard, now))
        };
        self.call("holder", holding).await
    }

    async fn retake(&self, shard: ShardId, above: Epoch) -> Result<Epoch, Error> {
        let (node, _) = self.identify()?;
        let taken = self.acquire_above(vec![(shard, above)], node).await?;
        let taken = taken.first().map(|grant| grant.epoch);
        taken.ok_or_else(|| Error::Unavailable(format!("shard {shard} cannot be taken again yet")))
    }

    async fn append_again(
        &self,
        shard: ShardId,
        epoch: Epoch,
        append: &Append,
    ) -> Result<ResendResult, Error> {
        let (by, again) = (self.identify()?, Append { epoch, ..append.clone() });
        let hash = append.hash;
        let before = self.position(&append.entity).await?;
        let landed = self.call("append", move |group| Self::write_append(group, again, &by, true)).await?;
        match landed {
            Ok(AppendResult::Written) if before.1 == hash => Ok(ResendResult::There),
            Ok(AppendResult::Written) => Ok(ResendResult::Written),
            Ok(AppendResult::Duplicate(_)) => {
                let read_from = |seq| {
                    let entity = append.entity.clone();
                    self.read("records", move |server| server.store.records(&entity, seq, 1).pop())
                };
                recovery::find_record(append.seq, &append.frame, read_from, self.has_reached(shard, append))
                    .await
            }
            Err(error @ (Error::Fenced { .. } | Error::Suspect { .. })) => Err(error),
            Err(error) => Ok(ResendResult::Misfit(format!("{shard}: {error}"))),
        }
    }

    async fn has_reached(&self, _: ShardId, append: &Append) -> Result<bool, Error> {
        Ok(self.position(&append.entity).await?.0 >= append.seq)
    }

    async fn give_back(&self, grant: Grant) -> Result<(), Error> {
        self.call("release", move |group| group.write(move |server| server.release(grant))).await
    }

    async fn record_suspicion(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        let why = why.to_owned();
        let mark = move |group: &ReplicaGroup| {
            let told = why.clone();
            let landed = group.write(move |server| server.suspect(shard, &why));
            group.witness.on_suspected(shard, &told);
            landed
        };
        self.call("suspect", mark).await
    }
}

impl GroupHandle {
    async fn position(&self, entity: &EntityId) -> Result<(u64, syncline_model::record::Hash), Error> {
        let entity = entity.clone();
        self.read("holder", move |server| server.store.position(&entity)).await
    }

    async fn renew_all(&self, grants: &[Grant]) -> Result<Vec<Result<(), Error>>, Error> {
        let (asked, lease) = (grants.to_vec(), self.group.lease);
        let renew = move |group: &ReplicaGroup| {
            let until = group.now_ms() + u64::try_from(lease.as_millis()).unwrap_or(u64::MAX);
            group.write(move |server| {
                asked.iter().map(|grant| server.renew(*grant, until)).collect::<Vec<_>>()
            })
        };
        self.call("renew", renew).await
    }

    /// Evaluates the renewal of a shard's lease. If it was refused, the shard is no longer held here.
    fn check_renewal(&self, grant: Grant, renewed: Result<(), Error>) -> Result<(), Error> {
        let renewed = self.check_answer(grant.shard, renewed);
        if let Err(Error::Fenced { .. }) = renewed {
            recovery::forget_grant(self, grant);
        }
        renewed
    }
}

#[async_trait]
impl EntityStore for GroupHandle {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        *lock(&self.node) = Some(node.clone());
        let free: Vec<_> = shards.iter().copied().filter(|shard| !self.is_doubted(*shard)).collect();
        let grants = self.acquire_above(self.list_known_epochs(&free), node.clone()).await?;
        lock(&self.held).extend(grants.iter().map(|grant| (grant.shard, grant.epoch)));
        self.raise_epochs(&grants);
        Ok(grants)
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let ours: Vec<_> = grants.iter().copied().filter(|g| !self.is_doubted(g.shard)).collect();
        let mut renewed = match self.renew_all(&ours).await {
            Ok(renewed) => ours.into_iter().zip(renewed).collect::<Vec<_>>(),
            Err(error) => {
                let text = error.to_string();
                return grants.iter().map(|_| Err(Error::Unavailable(text.clone()))).collect();
            }
        };
        let answers = grants.iter().map(|grant| {
            self.check_known_epoch(grant.shard, grant.epoch)?;
            match renewed.iter().position(|(of, _)| of == grant) {
                Some(place) => self.check_renewal(*grant, renewed.swap_remove(place).1),
                None => doubt_error(),
            }
        });
        answers.collect()
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        for grant in grants {
            recovery::forget_grant(self, *grant);
        }
        let grants = grants.iter().filter(|grant| self.check_known_epoch(grant.shard, grant.epoch).is_ok());
        let released = join_all(grants.map(|grant| {
            let grant = *grant;
            self.call_trusted(grant.shard, "release", move |group| {
                group.write(move |server| {
                    server.release(grant);
                    Ok(())
                })
            })
        }));
        released.await.into_iter().collect()
    }

    fn raise_epochs(&self, epochs: &[Grant]) {
        let mut heard = lock(&self.heard);
        for Grant { shard, epoch } in epochs {
            let known = heard.entry(*shard).or_default();
            *known = (*known).max(*epoch);
        }
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        let holdings = |group: &ReplicaGroup| {
            let now = group.now_ms();
            group.read(|server| ShardId::all().map(|shard| server.holding(shard, now)).collect())
        };
        self.call("holdings", holdings).await
    }

    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        self.record_suspicion(shard, why).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        let shard = append.entity.shard();
        self.check_known_epoch(shard, append.epoch)?;
        // A node that never acquired a shard is refused like any other that does not hold it.
        let by = self.identify().unwrap_or_else(|_nobody| (NodeId("".into()), self.boot));
        let kept = append.clone();
        let land = move |group: &ReplicaGroup| Self::write_append(group, append, &by, false);
        let appended = self.call_trusted(shard, "append", land).await?;
        if appended == AppendResult::Written && self.way.keeps_tail() {
            lock(&self.tail).keep(shard, kept.frame.len(), kept);
        }
        Ok(appended)
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        let id = entity.clone();
        let load = move |group: &ReplicaGroup| group.read(|server| Ok(server.store.load(&id)));
        self.call_trusted(entity.shard(), "load", load).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        let id = entity.clone();
        let read =
            move |group: &ReplicaGroup| group.read(|server| Ok(server.store.records(&id, from, limit)));
        self.call_trusted(entity.shard(), "records", read).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let (shard, id) = (entity.shard(), entity.clone());
        self.check_known_epoch(shard, epoch)?;
        let save = move |group: &ReplicaGroup| {
            group.write(move |server| {
                server.check_trusted(shard, epoch)?;
                server.store.save_snapshot(epoch, &id, snapshot.clone())
            })
        };
        self.call_trusted(shard, "save_snapshot", save).await
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        let (shard, id) = (entity.shard(), entity.clone());
        self.check_known_epoch(shard, epoch)?;
        let trim = move |group: &ReplicaGroup| {
            group.write(move |server| {
                server.check_trusted(shard, epoch)?;
                server.store.trim(epoch, &id, keep)
            })
        };
        self.call_trusted(shard, "trim", trim).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.read("definitions", |server| server.store.definitions.clone()).await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        let (kind, text) = (kind.to_owned(), text.to_owned());
        let keep = move |group: &ReplicaGroup| {
            group.write(move |server| server.store.keep_definition(&kind, version, &text))
        };
        self.call("keep_definition", keep).await?
    }
}

#[async_trait]
impl OutboxStore for GroupHandle {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let connector = connector.to_owned();
        let due = move |server: &GroupServer, of: &dyn Fn(ShardId) -> bool| {
            server.store.due_effects(&connector, now, limit, of)
        };
        self.read_held("due_effects", due).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        let connector = connector.to_owned();
        self.read_held("next_effect", move |server, of| server.store.next_effect(&connector, now, of)).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        let id = entity.clone();
        let outbox = move |group: &ReplicaGroup| group.read(|server| Ok(server.store.outbox_of(&id)));
        self.call_trusted(entity.shard(), "outbox_of", outbox).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        let (shard, id) = (entity.shard(), entity.clone());
        self.check_known_epoch(shard, epoch)?;
        let keep = move |group: &ReplicaGroup| {
            group.write(move |server| {
                server.check_trusted(shard, epoch)?;
                server.store.save_progress(epoch, &id, effect, progress.clone())
            })
        };
        self.call_trusted(shard, "progress", keep).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        let (shard, id) = (entity.shard(), entity.clone());
        self.check_known_epoch(shard, epoch)?;
        let remove = move |group: &ReplicaGroup| {
            group.write(move |server| {
                server.check_trusted(shard, epoch)?;
                server.store.remove_event(epoch, &id, event)
            })
        };
        self.call_trusted(shard, "remove_event", remove).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.read_held("depths", |server, of| server.store.depths(of)).await
    }

    async fn share(&self, ask: &ShareRequest) -> Result<Share, Error> {
        let ask = ask.clone();
        let share = move |group: &ReplicaGroup| {
            let now = i64::try_from(group.now_ms()).unwrap_or(i64::MAX);
            group.write(move |server| server.store.share(&ask, now))
        };
        self.call("share", share).await
    }
}

#[async_trait]
impl TimerStore for GroupHandle {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.read_held("due_timers", move |server, of| server.store.due_timers(now, limit, of)).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.read_held("next_timer", move |server, of| server.store.next_timer(now, of)).await
    }
}

#[async_trait]
impl IntakeStore for GroupHandle {
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let (queue, mark, batch) = (queue.clone(), mark.clone(), batch.cloned());
        let push = move |group: &ReplicaGroup| {
            let now_us = group.now_ms() * 1_000;
            group.write(move |server| {
                server.store.queues.push_marked(&queue, &mark, batch.as_ref(), bytes_max, now_us)
            })
        };
        Ok(self.call("push_batch", push).await?)
    }

    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError> {
        let queue = queue.clone();
        let read = move |server: &GroupServer| server.store.queues.read(&queue, after, requests, bytes);
        Ok(self.read("read_batches", read).await?)
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        let (queue, ids) = (queue.clone(), ids.to_vec());
        let remove =
            move |group: &ReplicaGroup| group.write(move |server| server.store.queues.remove(&queue, &ids));
        Ok(self.call("remove_batches", remove).await?)
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        let homes = homes.to_vec();
        Ok(self.read("list_queues", move |server| server.store.queues.list(&homes)).await?)
    }
}

#[async_trait]
impl OperationsStore for GroupHandle {
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        Some(self)
    }

    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        let filter = filter.clone();
        self.read("exceptions", move |server| server.store.exceptions(&filter)).await
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let term = term.to_owned();
        self.read("find", move |server| server.store.find(&term, limit)).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let (prefix, after) = (prefix.to_owned(), after.cloned());
        self.read("search", move |server| server.store.search(&prefix, after.as_ref(), limit)).await
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        let (id, entries) = (entity.clone(), entries.to_vec());
        let index =
            move |group: &ReplicaGroup| group.write(move |server| Ok(server.store.index(&id, seq, &entries)));
        self.call_trusted(entity.shard(), "index", index).await
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        let (kind, after) = (kind.to_owned(), after.map(ToOwned::to_owned));
        self.read("heads", move |server| server.store.heads(&kind, after.as_deref(), limit)).await
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.read("census", |server| server.store.census()).await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.read("tallies", |server| server.store.tallies.clone()).await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        let month = month.to_owned();
        self.read("counts", move |server| server.store.counts(&month)).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.read("orders", |server| server.store.notes.clone()).await
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        let (key, value) = (key.to_owned(), value.map(ToOwned::to_owned));
        let order = move |group: &ReplicaGroup| {
            group.write(move |server| server.store.set_note(&key, value.as_deref()))
        };
        self.call("order", order).await?
    }

    async fn accept_data_loss(&self, shard: ShardId) -> Result<(), Error> {
        lock(&self.tail).forget(shard);
        let accept = move |group: &ReplicaGroup| {
            let landed = group.write(move |server| server.suspect(shard, ""));
            group.witness.on_accepted(shard);
            landed
        };
        self.call("suspect", accept).await
    }

    fn is_shared(&self) -> bool {
        true
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        let held = lock(&self.held).clone();
        let compact = move |group: &ReplicaGroup| {
            group.write(move |server| {
                server.store.compact(now, ended_before, &|shard| held.contains_key(&shard))
            })
        };
        self.call("compact", compact).await
    }
}
