//! The traits of a store. Calls without business data are passed on as they are. The search index is sorted by its stored texts.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_actors::search::IndexEntry;
use syncline_actors::time::Timestamp;
use syncline_base::intake::IntakeStore;
use syncline_journal::archive::{CountedPart, ScanPart, ScannedHead};
use syncline_journal::listed::ExceptionListBuilder;
use syncline_journal::{
    Append, AppendResult, CheckCursor, CheckProgress, CompactionCounts, EntitySnapshot, EntityStore, Error,
    ExceptionFilter, Grant, HoldingsSender, IndexRow, JournalHead, OperationsStore, OutboxStore, QueueDepth,
    ShardOwnership, StoreMemory, StoredHistory, TimerStore, next_page_start, share,
};
use tokio::sync::mpsc;

use super::intake::SealedIntake;
use super::keys::{blind_prefix, blind_term};
use super::{DEFINITION_PREFIX, SealedJournal};

/// Number of rows read at once, of a list that can be filtered only when it is decrypted.
const PAGE: usize = 256;

impl SealedJournal {
    fn open_timers(&self, mut rows: Vec<TimerRow>) -> Result<Vec<TimerRow>, Error> {
        for row in &mut rows {
            row.correlation_id = self.get_keys(&row.entity).open_words(&row.correlation_id)?;
        }
        Ok(rows)
    }
}

#[async_trait]
impl EntityStore for SealedJournal {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        let grants = self.inner.acquire(shards, node).await?;
        self.epochs.lock().extend(grants.iter().map(|grant| (grant.shard, grant.epoch)));
        Ok(grants)
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        self.inner.renew(grants).await
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        self.inner.release(grants).await
    }

    fn raise_epochs(&self, epochs: &[Grant]) {
        self.inner.raise_epochs(epochs);
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.inner.holdings().await
    }

    async fn send_holdings(&self, shards: &[ShardId], found: &HoldingsSender) -> Result<(), Error> {
        self.inner.send_holdings(shards, found).await
    }

    fn is_partitioned(&self) -> bool {
        self.inner.is_partitioned()
    }

    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        self.inner.mark_suspect(shard, why).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        Ok(self.write(vec![append], false).await?.remove(0))
    }

    fn can_append_runs(&self) -> bool {
        self.inner.can_append_runs()
    }

    async fn append_run(&self, appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        self.write(appends, true).await
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        self.open_history(entity).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        Ok(self.read_records(entity, from, limit).await?.into_iter().map(|record| record.frame).collect())
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let keys = self.get_keys(entity);
        let tip = self.find_tip(&keys, snapshot.seq, snapshot.hash).await?;
        if tip.generation < keys.mark.generation {
            // It may be the state from before an erasure.
            return Ok(());
        }
        self.inner.save_snapshot(epoch, entity, keys.seal_snapshot(&snapshot, tip.hash)?).await
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        self.inner.trim(epoch, entity, keep).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        let stored = self.inner.definitions().await?.into_iter();
        Ok(stored
            .map(|(version, text)| (version, text.trim_start_matches(DEFINITION_PREFIX).to_owned()))
            .collect())
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.inner.keep_definition(kind, version, &format!("{DEFINITION_PREFIX}{text}")).await
    }
}

#[async_trait]
impl OutboxStore for SealedJournal {
    async fn due_effects(&self, lane: &str, now: Timestamp, limit: usize) -> Result<Vec<OutboxRow>, Error> {
        self.open_effects(self.inner.due_effects(lane, now, limit).await?).await
    }

    async fn list_effects_from(
        &self,
        lane: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        self.open_effects(self.inner.list_effects_from(lane, from, limit).await?).await
    }

    async fn next_effect(&self, lane: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.inner.next_effect(lane, now).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.open_effects(self.inner.outbox_of(entity).await?).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        let progress = self.get_keys(entity).seal_progress(effect.seq, &progress);
        self.inner.save_progress(epoch, entity, effect, progress).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        self.inner.remove_event(epoch, entity, event).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.inner.depths().await
    }

    async fn read_all_depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.inner.read_all_depths().await
    }

    async fn share(&self, ask: &share::ShareRequest) -> Result<share::Share, Error> {
        self.inner.share(ask).await
    }
}

#[async_trait]
impl TimerStore for SealedJournal {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.open_timers(self.inner.due_timers(now, limit).await?)
    }

    async fn list_all_due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.open_timers(self.inner.list_all_due_timers(now, limit).await?)
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.inner.next_timer(now).await
    }
}

#[async_trait]
impl OperationsStore for SealedJournal {
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        Some(Arc::new(SealedIntake { inner: self.inner.clone().open_intake()?, journal: self }))
    }

    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        let ExceptionFilter { kind, class, shards, after, .. } = filter.clone();
        let mut page =
            ExceptionFilter { kind, class, shards, after, limit: PAGE, ..ExceptionFilter::default() };
        let mut list = ExceptionListBuilder::new(filter);
        loop {
            let stored = self.inner.exceptions(&page).await?;
            page.after = next_page_start(&page, &stored);
            for row in stored {
                if !list.is_full()
                    && let Some(row) = self.open_exception(row).await?
                {
                    list.add(row);
                }
            }
            if list.is_full() || page.after.is_none() {
                return Ok(list.into_rows());
            }
        }
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        self.inner.find(&blind_term(&self.folder, term), limit).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let (place, mut found) = (blind_prefix(&self.folder, prefix), Vec::new());
        let mut after = after.cloned().map(|IndexRow { text, entity, field }| {
            let sealed =
                self.get_keys(&entity).seal_entries(&self.folder, &[IndexEntry { text, field }]).remove(0);
            IndexRow { text: sealed.text, entity, field: sealed.field }
        });
        loop {
            let stored = self.inner.search(&place, after.as_ref(), PAGE).await?;
            after = stored.get(PAGE - 1).cloned();
            for row in stored {
                if found.len() == limit {
                    return Ok(found);
                }
                let text = match self.get_keys(&row.entity).open_entry(&row.text) {
                    Ok(Some(text)) => Some(text),
                    _ => self.load_keys(&row.entity).await?.open_entry(&row.text)?,
                };
                found.extend(
                    text.filter(|text| text.starts_with(prefix)).map(|text| IndexRow { text, ..row }),
                );
            }
            if after.is_none() {
                return Ok(found);
            }
        }
    }

    async fn search_exact(&self, text: &str, limit: usize) -> Result<Vec<IndexRow>, Error> {
        let place = blind_prefix(&self.folder, text) + " ";
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let stored = self.inner.search(&place, after.as_ref(), PAGE).await?;
            after = stored.get(PAGE - 1).cloned();
            for row in stored {
                let own = match self.get_keys(&row.entity).open_entry(&row.text) {
                    Ok(Some(own)) => Some(own),
                    _ => self.load_keys(&row.entity).await?.open_entry(&row.text)?,
                };
                found.extend(own.filter(|own| own == text).map(|text| IndexRow { text, ..row }));
            }
            if after.is_none() || found.len() >= limit {
                found.truncate(limit);
                return Ok(found);
            }
        }
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        let keys = self.load_keys(entity).await?;
        if keys.mark.is_unfinished && !self.is_current(entity, seq).await? {
            // The entries may be of the state from before the erasure, which writes them itself.
            return Ok(true);
        }
        self.inner.index(entity, seq, &keys.seal_entries(&self.folder, entries)).await
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        self.inner.heads(kind, after, limit).await
    }

    async fn list_stored_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        self.inner.list_stored_heads(kind, after, limit).await
    }

    async fn scan_stored(&self, cursor: Vec<u8>) -> Result<ScanPart<ScannedHead>, Error> {
        self.inner.scan_stored(cursor).await
    }

    async fn scan_counted(&self, kinds: &[Arc<str>], cursor: Vec<u8>) -> Result<CountedPart, Error> {
        self.inner.scan_counted(kinds, cursor).await
    }

    async fn find_newest_resting(&self, kind: Option<&str>) -> Result<Option<Timestamp>, Error> {
        self.inner.find_newest_resting(kind).await
    }

    async fn read_whole_census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.inner.read_whole_census().await
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.inner.census().await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.inner.tallies().await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.inner.counts(month).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.inner.notes().await
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        self.inner.set_note(key, value).await
    }

    async fn set_note_once(&self, key: &str, value: &str) -> Result<(), Error> {
        self.inner.set_note_once(key, value).await
    }

    async fn accept_data_loss(&self, shard: ShardId) -> Result<(), Error> {
        self.inner.accept_data_loss(shard).await
    }

    fn is_shared(&self) -> bool {
        self.inner.is_shared()
    }

    async fn time(&self) -> Result<Option<Timestamp>, Error> {
        self.inner.time().await
    }

    async fn measure_servers(&self) -> Result<Vec<syncline_journal::ServerUsage>, Error> {
        self.inner.measure_servers().await
    }

    async fn memory(&self) -> Result<Option<StoreMemory>, Error> {
        self.inner.memory().await
    }

    async fn backup(&self) -> Result<mpsc::Receiver<Result<Bytes, Error>>, Error> {
        self.inner.backup().await
    }

    async fn back_up_moment(&self) -> Result<Option<syncline_journal::BackupParts>, Error> {
        self.inner.back_up_moment().await
    }

    fn is_damaged(&self) -> bool {
        self.inner.is_damaged()
    }

    async fn check(&self, place: CheckCursor) -> Result<CheckProgress, Error> {
        self.inner.check(place).await
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        self.inner.compact(now, ended_before).await
    }

    async fn close(&self) -> Result<(), Error> {
        self.inner.close().await
    }
}
