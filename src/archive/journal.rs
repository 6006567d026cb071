//! The journal's traits. A call goes to the store, and to the archive only if it meets a stub or searches.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_base::intake::IntakeStore;
use syncline_journal::archive::{CountedPart, ScanPart, ScannedHead};
use syncline_journal::{
    Append, AppendResult, CheckCursor, CheckProgress, CompactionCounts, EntitySnapshot, EntityStore, Error,
    ExceptionFilter, Grant, HoldingsSender, IndexRow, JournalHead, OperationsStore, OutboxStore, QueueDepth,
    ShardOwnership, StoreMemory, StoredHistory, TimerStore, share,
};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_model::time::Timestamp;
use tokio::sync::mpsc;

use crate::ArchivedJournal;

#[async_trait]
#[warn(clippy::missing_trait_methods)]
impl EntityStore for ArchivedJournal {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        self.store.acquire(shards, node).await
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        self.store.renew(grants).await
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        self.store.release(grants).await
    }

    fn raise_epochs(&self, epochs: &[Grant]) {
        self.store.raise_epochs(epochs);
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.store.holdings().await
    }

    async fn send_holdings(&self, shards: &[ShardId], found: &HoldingsSender) -> Result<(), Error> {
        self.store.send_holdings(shards, found).await
    }

    fn is_partitioned(&self) -> bool {
        self.store.is_partitioned()
    }

    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        self.store.mark_suspect(shard, why).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        // A new entity is not archived, so its append needs no copy.
        if append.seq == 1 {
            return self.store.append(append).await;
        }
        loop {
            match self.store.append(append.clone()).await {
                Err(Error::Archived { place, .. }) => {
                    if let Some(duplicate) = Box::pin(self.prepare_append(&append, *place)).await? {
                        return Ok(duplicate);
                    }
                }
                outcome => return outcome,
            }
        }
    }

    fn can_append_runs(&self) -> bool {
        self.store.can_append_runs()
    }

    async fn append_run(&self, appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        let Some(first) = appends.first().filter(|first| first.seq > 1) else {
            return self.store.append_run(appends).await;
        };
        loop {
            match self.store.append_run(appends.clone()).await {
                Err(Error::Archived { place, .. }) => {
                    if let Some(duplicate) = Box::pin(self.prepare_append(first, *place)).await? {
                        return Ok(vec![duplicate]);
                    }
                }
                outcome => return outcome,
            }
        }
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        match self.store.load(entity).await {
            Err(Error::Archived { place, .. }) => Box::pin(self.fetch(entity, *place)).await?.to_history(),
            outcome => outcome,
        }
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        self.read_records(entity, from, limit).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        self.store.save_snapshot(epoch, entity, snapshot).await
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        self.store.trim(epoch, entity, keep).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.store.definitions().await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.store.keep_definition(kind, version, text).await
    }

    async fn replace_definition(&self, kind: &str, version: u32, text: &str) -> Result<bool, Error> {
        self.store.replace_definition(kind, version, text).await
    }
}

#[async_trait]
#[warn(clippy::missing_trait_methods)]
impl OutboxStore for ArchivedJournal {
    async fn due_effects(&self, lane: &str, now: Timestamp, limit: usize) -> Result<Vec<OutboxRow>, Error> {
        self.store.due_effects(lane, now, limit).await
    }

    async fn list_effects_from(
        &self,
        lane: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        self.store.list_effects_from(lane, from, limit).await
    }

    async fn next_effect(&self, lane: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.store.next_effect(lane, now).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.store.outbox_of(entity).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        self.store.save_progress(epoch, entity, effect, progress).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        self.store.remove_event(epoch, entity, event).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.store.depths().await
    }

    async fn read_all_depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.store.read_all_depths().await
    }

    async fn share(&self, ask: &share::ShareRequest) -> Result<share::Share, Error> {
        self.store.share(ask).await
    }
}

#[async_trait]
#[warn(clippy::missing_trait_methods)]
impl TimerStore for ArchivedJournal {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.store.due_timers(now, limit).await
    }

    async fn list_all_due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.list_timers_in_both(now, limit).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.store.next_timer(now).await
    }
}

#[async_trait]
#[expect(clippy::missing_trait_methods, reason = "`search_exact` uses `search`, which reads the archive too")]
impl OperationsStore for ArchivedJournal {
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        self.store.clone().open_intake()
    }

    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        self.store.exceptions(filter).await
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        self.find_in_both(term, limit).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        self.search_both(prefix, after, limit).await
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        match self.store.index(entity, seq, entries).await {
            Err(Error::Archived { place, .. }) => self.index_archived(entity, *place, seq, entries).await,
            outcome => outcome,
        }
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        self.store.heads(kind, after, limit).await
    }

    async fn list_stored_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        self.store.list_stored_heads(kind, after, limit).await
    }

    async fn scan_stored(&self, cursor: Vec<u8>) -> Result<ScanPart<ScannedHead>, Error> {
        self.store.scan_stored(cursor).await
    }

    async fn scan_counted(&self, kinds: &[Arc<str>], cursor: Vec<u8>) -> Result<CountedPart, Error> {
        self.store.scan_counted(kinds, cursor).await
    }

    async fn find_newest_resting(&self, kind: Option<&str>) -> Result<Option<Timestamp>, Error> {
        self.store.find_newest_resting(kind).await
    }

    async fn read_whole_census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.store.read_whole_census().await
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.store.census().await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.store.tallies().await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.store.counts(month).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.store.notes().await
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        self.store.set_note(key, value).await
    }

    async fn set_note_once(&self, key: &str, value: &str) -> Result<(), Error> {
        self.store.set_note_once(key, value).await
    }

    async fn accept_data_loss(&self, shard: ShardId) -> Result<(), Error> {
        self.store.accept_data_loss(shard).await
    }

    fn is_shared(&self) -> bool {
        self.store.is_shared()
    }

    async fn time(&self) -> Result<Option<Timestamp>, Error> {
        self.store.time().await
    }

    async fn measure_servers(&self) -> Result<Vec<syncline_journal::ServerUsage>, Error> {
        self.store.measure_servers().await
    }

    async fn memory(&self) -> Result<Option<StoreMemory>, Error> {
        self.store.memory().await
    }

    async fn backup(&self) -> Result<mpsc::Receiver<Result<Bytes, Error>>, Error> {
        self.store.backup().await
    }

    async fn back_up_moment(&self) -> Result<Option<syncline_journal::BackupParts>, Error> {
        self.store.back_up_moment().await
    }

    fn is_damaged(&self) -> bool {
        self.store.is_damaged()
    }

    async fn check(&self, place: CheckCursor) -> Result<CheckProgress, Error> {
        self.store.check(place).await
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        self.store.compact_only(now, ended_before, &self.policy.exempt).await
    }

    async fn close(&self) -> Result<(), Error> {
        self.store.close().await
    }
}
