//! Moves entities out of the embedded store and back.

use std::collections::BTreeMap;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_model::hash::Hash;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::time::Timestamp;

use super::apply::{self, CompactionCursor};
use super::layers::StoreView;
use super::prepared::DedupRow;
use super::read::{find_first_record, read_head};
use super::tables::{TableBatch, TableName};
use super::{Redb, TransactionFailure};
use crate::archive::{
    ArchivingStore, BUNDLE_BYTES_MAX, BlockPlace, EarlierCopies, EntityBundle, RestSummary, ScanPart,
    ScannedHead, WakeUp, read_term_owner,
};
use crate::rows::{self, StoredHead};
use crate::{CompactionCounts, Error, JournalHead, keys};

/// Number of rows, also removed ones, that one part of a scan looks at. The writer waits meanwhile.
const SCANNED_MAX: usize = 256;

#[async_trait]
impl ArchivingStore for Redb {
    async fn scan_ended(&self, cursor: Vec<u8>) -> Result<ScanPart<JournalHead>, Error> {
        Ok(self.read(move |view| scan_stored(view, &cursor)).await?.into_ended())
    }

    async fn read_bundle(&self, entity: &EntityId) -> Result<Option<EntityBundle>, Error> {
        let entity = entity.clone();
        Ok(self.read(move |view| read_bundle(view, entity)).await?.and_then(EntityBundle::into_ended))
    }

    async fn read_resting(
        &self,
        entity: &EntityId,
        summary: RestSummary,
    ) -> Result<Option<EntityBundle>, Error> {
        let entity = entity.clone();
        Ok(self.read(move |view| read_bundle(view, entity)).await?.map(|bundle| bundle.into_resting(summary)))
    }

    async fn evict(&self, epoch: Epoch, bundle: EntityBundle, place: BlockPlace) -> Result<bool, Error> {
        let weight = 512 + 128 * (bundle.records.len() + bundle.dedup.len()) + bundle.index.len();
        let wake_at = bundle.rest().and_then(RestSummary::wake_at);
        let outcome = self.write(weight, move |tables| evict(tables, epoch, &bundle, place)).await;
        self.first_wake.lower(wake_at).await;
        outcome
    }

    async fn list_waking(&self, until: Timestamp, limit: usize, _of_all: bool) -> Result<Vec<WakeUp>, Error> {
        self.scan_waking(until, limit).await
    }

    async fn find_earlier(&self, entity: &EntityId) -> Result<EarlierCopies, Error> {
        let entity = entity.clone();
        self.read(move |view| {
            read_head(view, &entity)?.iter().try_for_each(|head| head.check_present(&entity))?;
            let key = [&keys::owner_prefix(&entity, 0)[..], &EarlierCopies::key()].concat();
            Ok(EarlierCopies::read(view.table(TableName::Dedup)?.get(&key, <[u8]>::to_vec)?.as_deref())?)
        })
        .await
    }

    async fn find_resting_tip(&self, entity: &EntityId) -> Result<Option<(u64, Hash)>, Error> {
        let entity = entity.clone();
        self.read(move |view| Ok(read_head(view, &entity)?.and_then(StoredHead::into_resting_tip))).await
    }

    async fn has_entity(&self, entity: &EntityId) -> Result<bool, Error> {
        let entity = entity.clone();
        self.read(move |view| Ok(read_head(view, &entity)?.is_some())).await
    }

    async fn reinstate(&self, bundle: EntityBundle, place: BlockPlace) -> Result<(), Error> {
        self.write(bundle.weight(), move |tables| reinstate(tables, &bundle, place)).await
    }

    async fn relink(
        &self,
        bundle: EntityBundle,
        place: BlockPlace,
        counts: Vec<(u64, String)>,
    ) -> Result<bool, Error> {
        let wake_at = bundle.rest().and_then(RestSummary::wake_at);
        let outcome = self.write(512, move |tables| {
            let stored = apply::read_head(tables, &keys::entity(&bundle.entity))?;
            if stored.as_ref().is_some_and(|stored| !bundle.supersedes(stored)) {
                return Ok(false);
            }
            let known = stored.as_ref().map_or(0, |stored| stored.seq);
            for (_, counter) in counts.iter().filter(|(seq, _)| *seq > known) {
                tables.count(TableName::Census, keys::status(keys::COUNTS, counter), 1);
            }
            replace_head(tables, &bundle.entity, stored.as_ref(), &bundle.to_stub(place));
            Ok(true)
        });
        let outcome = outcome.await;
        self.first_wake.lower(wake_at).await;
        outcome
    }

    async fn find_place(&self, entity: &EntityId) -> Result<Option<BlockPlace>, Error> {
        let entity = entity.clone();
        self.read(move |view| Ok(read_head(view, &entity)?.and_then(|head| head.place))).await
    }

    async fn scan_archived_terms(&self, cursor: Vec<u8>) -> Result<ScanPart<Vec<u8>>, Error> {
        self.read(move |view| {
            let heads = view.table(TableName::Heads)?;
            let is_stub = |value: &[u8]| StoredHead::read(value).is_ok_and(|head| head.place.is_some());
            scan(view, TableName::Terms, &cursor, |key, _| {
                let Some(entity) = read_term_owner(key) else { return Ok(None) };
                Ok((heads.get(&keys::entity(&entity), is_stub)? == Some(true)).then(|| key.to_vec()))
            })
        })
        .await
    }

    async fn remove_terms(&self, terms: Vec<Vec<u8>>) -> Result<(), Error> {
        self.write(128 * terms.len(), move |tables| {
            for term in &terms {
                tables.remove(TableName::Terms, term);
            }
            Ok(())
        })
        .await
    }

    async fn compact_only(
        &self,
        now: Timestamp,
        ended_before: Timestamp,
        kinds: &[String],
    ) -> Result<CompactionCounts, Error> {
        let cursor = CompactionCursor { kinds: Some(kinds.to_vec()), ..CompactionCursor::start() };
        self.compact_from(cursor, now, ended_before).await
    }
}

pub(super) fn scan_stored(
    view: &StoreView<'_>,
    cursor: &[u8],
) -> Result<ScanPart<ScannedHead>, TransactionFailure> {
    scan(view, TableName::Heads, cursor, |key, value| {
        // The daily check reports a damaged head.
        let head = StoredHead::read(value).ok().filter(|head| head.rest.is_none());
        Ok(head.and_then(|head| Some(head.into_scanned(keys::read_entity(key)?))))
    })
}

/// Writes the head or the stub of an entity, and moves it from the counters of the former one to its own.
pub(super) fn replace_head(
    tables: &mut TableBatch<'_>,
    entity: &EntityId,
    former: Option<&StoredHead>,
    head: &StoredHead,
) {
    for (head, by) in former.map(|former| (former, -1)).into_iter().chain([(head, 1)]) {
        for key in head.list_census_keys(entity.kind()) {
            tables.count(TableName::Census, key, by);
        }
    }
    tables.put(TableName::Heads, &keys::entity(entity), &head.encode());
}

/// Scans a part of the heads or of the terms. Both sort before the keys of the search index.
pub(super) fn scan<T>(
    view: &StoreView<'_>,
    name: TableName,
    cursor: &[u8],
    mut select: impl FnMut(&[u8], &[u8]) -> Result<Option<T>, TransactionFailure>,
) -> Result<ScanPart<T>, TransactionFailure> {
    let (table, end) = (view.table(name)?, &[keys::INDEX_LIST][..]);
    let (mut rows, mut items, mut seen) = (table.seek(cursor, Some(end))?, Vec::new(), 0);
    while let Some((key, value)) = rows.row().filter(|(key, _)| *key < end) {
        if seen == SCANNED_MAX {
            return Ok(ScanPart { items, next: Some(key.to_vec()) });
        }
        items.extend(value.map(|value| select(key, value)).transpose()?.flatten());
        seen += 1;
        rows.advance()?;
    }
    Ok(ScanPart { items, next: None })
}

/// Returns true if an entity has an effect or an open exception. It gets neither without a new record.
fn is_waiting(view: &StoreView<'_>, entity: &EntityId, owned: &[u8]) -> Result<bool, TransactionFailure> {
    if !view.table(TableName::Outbox)?.scan_prefix(owned, 1, |_, _| Ok(()))?.is_empty() {
        return Ok(true);
    }
    // The key of another entity may begin with this one's and `#`.
    let (exceptions, prefix) = (view.table(TableName::Exceptions)?, format!("{entity}#"));
    let own = exceptions
        .scan_prefix(prefix.as_bytes(), usize::MAX, |rest, _| Ok(rest.iter().all(u8::is_ascii_digit)))?;
    Ok(own.contains(&true))
}

fn read_bundle(view: &StoreView<'_>, entity: EntityId) -> Result<Option<EntityBundle>, TransactionFailure> {
    let owned = keys::owner_prefix(&entity, 0);
    let Some(head) = read_head(view, &entity)?.filter(|head| head.place.is_none()) else {
        return Ok(None);
    };
    if is_waiting(view, &entity, &owned)? {
        return Ok(None);
    }
    let (table, copy) = (view.table(TableName::Records)?, Bytes::copy_from_slice);
    let first = find_first_record(&owned, 1..head.seq + 1, |key| table.get(key, |_| ()))?;
    let mut bytes = 0;
    let records = table.scan(
        &keys::record(&owned, first),
        keys::prefix_end(&owned).as_deref(),
        usize::MAX,
        |_, frame| {
            bytes += frame.len();
            Ok((bytes <= BUNDLE_BYTES_MAX).then(|| copy(frame)))
        },
    )?;
    let read_rows = |name| -> Result<BTreeMap<Bytes, Bytes>, TransactionFailure> {
        let rows =
            view.table(name)?.scan_prefix(&owned, usize::MAX, |key, value| Ok((copy(key), copy(value))))?;
        Ok(BTreeMap::from_iter(rows))
    };
    let bundle = EntityBundle {
        snapshot: view.table(TableName::Snapshots)?.get(&owned, copy)?.unwrap_or_default(),
        index: view.table(TableName::Terms)?.get(&keys::index_list(&entity), copy)?.unwrap_or_default(),
        dedup: read_rows(TableName::Dedup)?,
        timers: read_rows(TableName::Timers)?,
        rest: None,
        entity,
        head,
        records,
    };
    Ok((bytes.max(bundle.weight()) <= BUNDLE_BYTES_MAX).then_some(bundle))
}

fn evict(
    tables: &mut TableBatch,
    epoch: Epoch,
    bundle: &EntityBundle,
    place: BlockPlace,
) -> Result<bool, TransactionFailure> {
    let EntityBundle { entity, head, .. } = bundle;
    apply::check_held(tables, entity.shard(), epoch)?;
    let (name, owned) = (keys::entity(entity), keys::owner_prefix(entity, 0));
    let index = tables.get(TableName::Terms, &keys::index_list(entity), <[u8]>::to_vec)?.unwrap_or_default();
    if apply::read_head(tables, &name)?.as_ref() != Some(head) || bundle.index != index {
        return Ok(false);
    }
    // A duplicate by its business key adds its own id without a record.
    let end = keys::prefix_end(&owned).expect("an owner's key ends in zero");
    let mut ids = Vec::new();
    for key in tables.keys(TableName::Dedup, &owned, &end, usize::MAX)? {
        let Some(archived) = bundle.dedup.get(&key[owned.len()..]) else { return Ok(false) };
        if tables.get(TableName::Dedup, &key, |value| *archived == value)? != Some(true) {
            return Ok(false);
        }
        ids.push((key, read_expiry(archived)));
    }

    for (key, expires) in ids {
        tables.remove(TableName::Dedup, &key);
        if let Some(expires) = expires {
            tables.remove(TableName::DedupExpiry, &keys::time_key(expires, &key));
        }
    }
    for seq in bundle.first_seq()..=head.seq {
        tables.remove(TableName::Records, &keys::record(&owned, seq));
    }
    for (key, due, _) in list_timer_rows(bundle, &owned)? {
        tables.remove_listed(TableName::TimersDue, &due)?;
        tables.remove(TableName::Timers, &key);
    }
    tables.remove(TableName::Snapshots, &owned);
    tables.remove(TableName::Ended, &keys::time_key(head.updated_at, &name));
    apply::replace_index(tables, entity, &[])?;
    replace_head(tables, entity, Some(head), &bundle.to_stub(place));
    Ok(true)
}

fn reinstate(
    tables: &mut TableBatch,
    bundle: &EntityBundle,
    place: BlockPlace,
) -> Result<(), TransactionFailure> {
    let EntityBundle { entity, head, .. } = bundle;
    let (name, owned) = (keys::entity(entity), keys::owner_prefix(entity, 0));
    let Some(stub) = apply::read_head(tables, &name)?.filter(|stub| stub.place == Some(place)) else {
        return Ok(());
    };
    replace_head(tables, entity, Some(&stub), head);
    for (key, due, value) in list_timer_rows(bundle, &owned)? {
        tables.put(TableName::TimersDue, &due, &[]);
        tables.put(TableName::Timers, &key, &value);
    }
    for (seq, frame) in (bundle.first_seq()..).zip(&bundle.records) {
        tables.put(TableName::Records, &keys::record(&owned, seq), frame);
    }
    if head.ended && !bundle.records.is_empty() {
        tables.put(TableName::Ended, &keys::time_key(head.updated_at, &name), &[]);
    }
    if !bundle.snapshot.is_empty() {
        tables.put(TableName::Snapshots, &owned, &bundle.snapshot);
    }
    for (key, value) in &bundle.dedup {
        let row =
            DedupRow { key: [&owned[..], key].concat(), value: value.to_vec(), expires: read_expiry(value) };
        apply::store_dedup(tables, &row, None)?;
    }
    apply::replace_index(tables, entity, &bundle.index)
}

/// A timer's key, its key in the list by time, and its value.
type TimerKeys = (Vec<u8>, Vec<u8>, Bytes);

fn list_timer_rows(bundle: &EntityBundle, owned: &[u8]) -> Result<Vec<TimerKeys>, Error> {
    let timers = bundle.timers.iter().map(|(name, value)| {
        let (due, _) = keys::read_time(value).ok_or_else(|| rows::corruption_error("a timer"))?;
        let key = [owned, name].concat();
        Ok((key.clone(), keys::time_key(due, &key), value.clone()))
    });
    timers.collect()
}

fn read_expiry(dedup: &[u8]) -> Option<Timestamp> {
    rows::read_dedup(dedup)?.0
}
