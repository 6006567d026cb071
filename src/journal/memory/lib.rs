//! A journal in memory, for the simulation and for tests. It keeps the same promises as a store on disk, with plain ordered maps.
//!
//! It is written to be easy to read and independent of the other implementations, so that the conformance suite compares two separate
//! designs. All handles from [`MemoryJournal::without_faults`] use the same store, so a node may crash while its store remains. A handle from
//! [`MemoryJournal::with_fault`] fails, hangs or is slow where its hook says so.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_journal::share::{Share, ShareRequest};
use syncline_journal::{
    Append, AppendResult, CompactionCounts, DedupKey, EntitySnapshot, EntityStore, Error, ExceptionFilter,
    Grant, IndexRow, JournalHead, OperationsStore, OutboxStore, QueueDepth, ShardOwnership, StoredHistory,
    TimerStore,
};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;
use tokio::time::Instant;

mod group;
mod queues;
mod store;

pub use group::{FailoverLoss, GroupHandle, ReplicaGroup, StoreNetwork, StoreObserver};
use store::{MemoryStore, ShardFilter};

/// A single process uses the store, so it sees the rows of all shards.
const ALL: ShardFilter<'static> = &|_| true;

/// The fault injected into one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultAction {
    /// The call works normally.
    Proceed,
    /// Nothing is done; the call fails as unavailable.
    FailBefore,
    /// The call is carried out, but fails as unavailable.
    FailAfter,
    /// The call works after this delay on tokio's clock.
    Delay(Duration),
    /// Nothing is done, and no answer ever comes.
    HangBefore,
    /// The call is carried out, but no answer ever comes.
    HangAfter,
    /// No answer ever comes. A single append waits, as for a slow disk, and is carried out before the next one, or by
    /// [`MemoryJournal::flush`].
    Queue,
}

/// Chooses the fault for a call from the name of the trait's method. May hold state; called once for each call.
pub type FaultInjector = Arc<dyn Fn(&'static str) -> FaultAction + Send + Sync>;

/// A journal in memory. Clones are handles to the same store.
#[derive(Clone)]
pub struct MemoryJournal {
    store: Arc<Mutex<MemoryStore>>,
    queued: Arc<Mutex<Vec<Append>>>,
    fault: Option<FaultInjector>,
    /// The start of its clock.
    born: Instant,
}

impl Default for MemoryJournal {
    fn default() -> Self {
        Self { store: Arc::default(), queued: Arc::default(), fault: None, born: Instant::now() }
    }
}

impl fmt::Debug for MemoryJournal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MemoryJournal").field("faulty", &self.fault.is_some()).finish_non_exhaustive()
    }
}

/// Everything ever written and acknowledged, including records that compaction has deleted.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct WriteAudit {
    /// Records of each entity in the order in which they were written.
    pub records: BTreeMap<EntityId, Vec<WrittenRecord>>,
    /// Acknowledged appends, in the order in which their callers got the answer.
    pub acked: Vec<AckedAppend>,
    /// Grants in order, each with the node.
    pub grants: Vec<(Grant, NodeId)>,
}

/// A record as it was written.
#[derive(Debug, Clone, PartialEq)]
pub struct WrittenRecord {
    /// Its sequence number.
    pub seq: u64,
    /// The epoch under which it was written.
    pub epoch: Epoch,
    /// Hash of the previous record.
    pub prev: Hash,
    /// Its hash.
    pub hash: Hash,
    /// Its frame.
    pub frame: Bytes,
    /// Its deduplication keys.
    pub dedup: Vec<DedupKey>,
}

/// An append whose caller got an answer.
#[derive(Debug, Clone, PartialEq)]
pub struct AckedAppend {
    /// The entity.
    pub entity: EntityId,
    /// Sequence number of the record that the caller wanted to write.
    pub seq: u64,
    /// Its hash.
    pub hash: Hash,
    /// Its deduplication keys.
    pub dedup: Vec<DedupKey>,
    /// The answer to the caller.
    pub outcome: AppendResult,
}

impl MemoryJournal {
    /// Creates an empty store.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns another handle to the same store, without faults.
    #[must_use]
    pub fn without_faults(&self) -> Self {
        Self { fault: None, ..self.clone() }
    }

    /// Returns another handle to the same store, with the faults that `fault` chooses.
    #[must_use]
    pub fn with_fault(&self, fault: FaultInjector) -> Self {
        Self { fault: Some(fault), ..self.clone() }
    }

    /// Returns everything ever written and acknowledged. O(records), but frames are shared.
    pub fn audit(&self) -> WriteAudit {
        self.lock().audit.clone()
    }

    /// Carries out the appends that [`FaultAction::Queue`] has held back.
    pub fn flush(&self) {
        for append in self.queued.lock().drain(..) {
            let _ = self.lock().append(append);
        }
    }

    fn choose_fault(&self, operation: &'static str) -> FaultAction {
        self.fault.as_ref().map_or(FaultAction::Proceed, |fault| fault(operation))
    }

    fn lock(&self) -> MutexGuard<'_, MemoryStore> {
        self.store.lock()
    }

    async fn run<T>(
        &self,
        operation: &'static str,
        work: impl FnOnce(&mut MemoryStore) -> Result<T, Error> + Send,
    ) -> Result<T, Error> {
        self.run_with(self.choose_fault(operation), operation, work).await
    }

    async fn run_with<T>(
        &self,
        action: FaultAction,
        operation: &'static str,
        work: impl FnOnce(&mut MemoryStore) -> Result<T, Error> + Send,
    ) -> Result<T, Error> {
        match action {
            FaultAction::Proceed => {}
            FaultAction::Delay(time) => tokio::time::sleep(time).await,
            FaultAction::FailBefore => return Err(fault_error(operation, "before")),
            FaultAction::HangBefore | FaultAction::Queue => std::future::pending().await,
            FaultAction::FailAfter | FaultAction::HangAfter => {
                let _ = work(&mut self.lock());
                if action == FaultAction::HangAfter {
                    std::future::pending::<()>().await;
                }
                return Err(fault_error(operation, "after"));
            }
        }
        work(&mut self.lock())
    }
}

fn fault_error(operation: &str, when: &str) -> Error {
    Error::Unavailable(format!("a fault was injected {when} `{operation}`"))
}

/// Applies an append and returns its entry for the audit.
fn apply_append(store: &mut MemoryStore, append: Append) -> Result<AckedAppend, Error> {
    let (entity, seq, hash, dedup) = (append.entity.clone(), append.seq, append.hash, append.dedup.clone());
    Ok(AckedAppend { entity, seq, hash, dedup, outcome: store.append(append)? })
}

/// Applies appends in order, up to the first that writes no record.
fn apply_run(store: &mut MemoryStore, appends: Vec<Append>) -> Result<Vec<AckedAppend>, Error> {
    let mut acked: Vec<AckedAppend> = Vec::new();
    for append in appends {
        if acked.last().is_some_and(|last| last.outcome != AppendResult::Written) {
            break;
        }
        match apply_append(store, append) {
            Ok(entry) => acked.push(entry),
            Err(error) if acked.is_empty() => return Err(error),
            Err(_) => break,
        }
    }
    Ok(acked)
}

#[async_trait]
impl EntityStore for MemoryJournal {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        self.run("acquire", |store| Ok(store.acquire(shards, node))).await
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let check = |store: &mut MemoryStore| {
            Ok(grants.iter().map(|grant| store.check_epoch(grant.shard, grant.epoch)).collect())
        };
        self.run("renew", check).await.unwrap_or_else(|error: Error| {
            grants.iter().map(|_| Err(Error::Unavailable(error.to_string()))).collect()
        })
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        self.run("release", |store| {
            store.release(grants);
            Ok(())
        })
        .await
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.run("holdings", |store| Ok(store.holdings())).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        self.flush();
        let action = self.choose_fault("append");
        self.queued.lock().extend((action == FaultAction::Queue).then(|| append.clone()));
        let acked = self.run_with(action, "append", |store| apply_append(store, append)).await?;
        let outcome = acked.outcome.clone();
        self.lock().audit.acked.push(acked);
        Ok(outcome)
    }

    fn can_append_runs(&self) -> bool {
        true
    }

    /// Counts as one call of `append` for the choice of faults.
    async fn append_run(&self, appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        let acked = self.run("append", |store| apply_run(store, appends)).await?;
        let outcomes = acked.iter().map(|append| append.outcome.clone()).collect();
        self.lock().audit.acked.extend(acked);
        Ok(outcomes)
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        self.run("load", |store| Ok(store.load(entity))).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        self.run("records", |store| Ok(store.records(entity, from, limit))).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        self.run("save_snapshot", |store| store.save_snapshot(epoch, entity, snapshot)).await
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        self.run("trim", |store| store.trim(epoch, entity, keep)).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.run("definitions", |store| Ok(store.definitions.clone())).await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.run("keep_definition", |store| store.keep_definition(kind, version, text)).await
    }
}

#[async_trait]
impl OutboxStore for MemoryJournal {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        self.run("due_effects", |store| Ok(store.due_effects(connector, now, limit, ALL))).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.run("next_effect", |store| Ok(store.next_effect(connector, now, ALL))).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.run("outbox_of", |store| Ok(store.outbox_of(entity))).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        self.run("progress", |store| store.save_progress(epoch, entity, effect, progress)).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        self.run("remove_event", |store| store.remove_event(epoch, entity, event)).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.run("depths", |store| Ok(store.depths(ALL))).await
    }

    async fn share(&self, ask: &ShareRequest) -> Result<Share, Error> {
        let now = i64::try_from(self.born.elapsed().as_millis()).unwrap_or(i64::MAX);
        self.run("share", |store| Ok(store.share(ask, now))).await
    }
}

#[async_trait]
impl TimerStore for MemoryJournal {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.run("due_timers", |store| Ok(store.due_timers(now, limit, ALL))).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.run("next_timer", |store| Ok(store.next_timer(now, ALL))).await
    }
}

#[async_trait]
impl IntakeStore for MemoryJournal {
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        _mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        Ok(self.run("push_batch", |store| Ok(store.queues.push(queue, batch, bytes_max, 0))).await?)
    }

    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError> {
        Ok(self.run("read_batches", |store| Ok(store.queues.read(queue, after, requests, bytes))).await?)
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        let remove = |store: &mut MemoryStore| {
            store.queues.remove(queue, ids);
            Ok(())
        };
        Ok(self.run("remove_batches", remove).await?)
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        Ok(self.run("list_queues", |store| Ok(store.queues.list(homes))).await?)
    }
}

#[async_trait]
impl OperationsStore for MemoryJournal {
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        Some(self)
    }

    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        self.run("exceptions", |store| Ok(store.exceptions(filter))).await
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        self.run("find", |store| Ok(store.find(term, limit))).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        self.run("search", |store| Ok(store.search(prefix, after, limit))).await
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        self.run("index", |store| Ok(store.index(entity, seq, entries))).await
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        self.run("heads", |store| Ok(store.heads(kind, after, limit))).await
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.run("census", |store| Ok(store.census())).await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.run("tallies", |store| Ok(store.tallies.clone())).await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.run("counts", |store| Ok(store.counts(month))).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.run("orders", |store| Ok(store.notes.clone())).await
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        self.run("order", |store| store.set_note(key, value)).await
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        self.run("compact", |store| Ok(store.compact(now, ended_before, ALL))).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failing(action: FaultAction) -> FaultInjector {
        Arc::new(move |operation| if operation == "acquire" { action } else { FaultAction::Proceed })
    }

    async fn epoch_after(action: FaultAction) -> (Result<Vec<Grant>, Error>, u64) {
        let memory = MemoryJournal::new();
        let node = NodeId("n1".into());
        let answer = memory.with_fault(failing(action)).acquire(&[ShardId(3)], &node).await;
        let next =
            memory.without_faults().acquire(&[ShardId(3)], &node).await.expect("no fault on this handle");
        (answer, next[0].epoch.0)
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_that_fails_before_leaves_nothing_and_one_that_fails_after_leaves_all() {
        let (answer, next) = epoch_after(FaultAction::FailBefore).await;
        assert!(answer.is_err_and(|error| error.is_transient()));
        assert_eq!(next, 1);
        let (answer, next) = epoch_after(FaultAction::FailAfter).await;
        assert!(answer.is_err_and(|error| error.is_transient()));
        assert_eq!(next, 2);
        let (answer, next) = epoch_after(FaultAction::Delay(Duration::from_secs(9))).await;
        assert!(answer.is_ok());
        assert_eq!(next, 2);
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_that_hangs_never_answers() {
        for action in [FaultAction::HangBefore, FaultAction::HangAfter] {
            let hung = tokio::time::timeout(Duration::from_hours(1), epoch_after(action)).await;
            assert!(hung.is_err(), "{action:?}");
        }
    }
}
