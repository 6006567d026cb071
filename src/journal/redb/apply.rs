//! The journal's write operations on redb. Several calls may share one group; each makes all its checks before it writes.

use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::AttemptProgress;
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;

use super::TransactionFailure;
use super::prepared::{DedupRow, EffectRow, PreparedAppend};
use super::read::find_first_record;
use super::tables::{TableBatch, TableName};
use crate::index::read_list;
use crate::rows::{self, StoredEffect, StoredHead};
use crate::rules::{call_off, definition_changed_error, merge_progress};
use crate::{AppendResult, CompactionCounts, EntitySnapshot, Error, Grant, keys};

/// Maximum number of rows deleted by one part of a compaction, so that appends do not wait long.
const COMPACTED_MAX: usize = 512;

pub(super) fn acquire(
    tables: &mut TableBatch,
    shards: &[ShardId],
    node: &NodeId,
) -> Result<Vec<Grant>, TransactionFailure> {
    let mut grants = Vec::with_capacity(shards.len());
    for shard in shards {
        let epoch = Epoch(read_epoch(tables, *shard)?.0.0 + 1);
        tables.put(TableName::Epochs, &keys::shard(*shard), &keys::encode_epoch(epoch, Some(node)));
        grants.push(Grant { shard: *shard, epoch });
    }
    Ok(grants)
}

pub(super) fn release(tables: &mut TableBatch, grants: &[Grant]) -> Result<(), TransactionFailure> {
    for Grant { shard, epoch } in grants {
        if read_epoch(tables, *shard)? == (*epoch, true) {
            let next = keys::encode_epoch(Epoch(epoch.0 + 1), None);
            tables.put(TableName::Epochs, &keys::shard(*shard), &next);
        }
    }
    Ok(())
}

fn read_epoch(tables: &mut TableBatch, shard: ShardId) -> Result<(Epoch, bool), TransactionFailure> {
    let stored = tables.get(TableName::Epochs, &keys::shard(shard), keys::read_epoch)?;
    stored
        .map_or(Ok((Epoch(0), false)), |epoch| epoch.ok_or_else(|| rows::corruption_error("an epoch").into()))
}

pub(super) fn check_held(
    tables: &mut TableBatch,
    shard: ShardId,
    held: Epoch,
) -> Result<(), TransactionFailure> {
    super::check_epoch(shard, held, read_epoch(tables, shard)?).map_err(TransactionFailure::from)
}

pub(super) fn append(
    tables: &mut TableBatch,
    prepared: &PreparedAppend,
) -> Result<AppendResult, TransactionFailure> {
    let append = &prepared.append;
    check_held(tables, append.entity.shard(), append.epoch)?;
    let mut expired = Vec::with_capacity(prepared.dedup.len());
    for row in &prepared.dedup {
        match find_dedup(tables, &row.key, append.at)? {
            DedupEntry::Nothing => expired.push(None),
            DedupEntry::Expired(ended) => expired.push(Some(ended)),
            DedupEntry::Answer(answer) => {
                if let Some(ended) = expired.first() {
                    store_dedup(tables, &prepared.dedup[0].with_answer(&answer), *ended)?;
                }
                return Ok(AppendResult::Duplicate(rows::read_answer(&answer)?));
            }
        }
    }
    let head = read_head(tables, &prepared.head_key)?;
    head.iter().try_for_each(|head| head.check_present(&append.entity))?;
    let (seq, hash) = head.as_ref().map_or((0, Hash([0; 32])), |head| (head.seq, head.hash));
    if append.seq != seq + 1 || append.prev != hash {
        let expected = append.seq.saturating_sub(1);
        return Err(Error::Conflict { entity: append.entity.clone(), expected, found: seq }.into());
    }
    debug_assert_eq!(expired.len(), prepared.dedup.len(), "every deduplication key must be stored");
    for (row, ended) in prepared.dedup.iter().zip(expired) {
        store_dedup(tables, row, ended)?;
    }
    write(tables, prepared, head.as_ref())?;
    Ok(AppendResult::Written)
}

/// Applies appends in order, up to the first that writes no record.
pub(super) fn append_run(
    tables: &mut TableBatch,
    run: &[PreparedAppend],
) -> Result<Vec<AppendResult>, TransactionFailure> {
    let mut results = Vec::with_capacity(run.len());
    for prepared in run {
        match append(tables, prepared) {
            Ok(result) => results.push(result),
            Err(TransactionFailure::Refused(_)) if !results.is_empty() => break,
            Err(failure) => return Err(failure),
        }
        if results.last() != Some(&AppendResult::Written) {
            break;
        }
    }
    Ok(results)
}

/// The stored entry of a deduplication key.
enum DedupEntry {
    Nothing,
    /// An expired entry, with its expiry time.
    Expired(Timestamp),
    /// The first answer.
    Answer(Vec<u8>),
}

fn find_dedup(tables: &mut TableBatch, key: &[u8], at: Timestamp) -> Result<DedupEntry, TransactionFailure> {
    let found = tables.get(TableName::Dedup, key, |value| {
        let (expires, answer) = rows::read_dedup(value)?;
        Some(match expires {
            Some(ended) if ended < at => DedupEntry::Expired(ended),
            _ => DedupEntry::Answer(answer.to_vec()),
        })
    })?;
    found.map_or(Ok(DedupEntry::Nothing), |entry| {
        entry.ok_or_else(|| rows::corruption_error("a deduplication entry").into())
    })
}

pub(super) fn read_head(
    tables: &mut TableBatch,
    key: &[u8],
) -> Result<Option<StoredHead>, TransactionFailure> {
    Ok(tables.get(TableName::Heads, key, StoredHead::read)?.transpose()?)
}

pub(super) fn write(
    tables: &mut TableBatch,
    prepared: &PreparedAppend,
    before: Option<&StoredHead>,
) -> Result<(), TransactionFailure> {
    let append = &prepared.append;
    assert!(
        before.is_none_or(|head| head.seq + 1 == append.seq && head.hash == append.prev),
        "a record must continue its entity's hash chain"
    );
    tables.insert(TableName::Records, &prepared.record_key, &append.frame)?;
    tables.put(TableName::Heads, &prepared.head_key, &prepared.head);
    let status = &*append.answer.status;
    if before.is_none_or(|before| before.status != status) {
        tables.count(TableName::Census, keys::status(append.entity.kind(), status), 1);
        if let Some(before) = before {
            tables.count(TableName::Census, keys::status(append.entity.kind(), &before.status), -1);
        }
    }
    if let Some(before) = before.filter(|before| before.ended) {
        tables.remove(TableName::Ended, &keys::time_key(before.updated_at, &prepared.head_key));
    }
    if append.ended {
        tables.put(TableName::Ended, &keys::time_key(append.at, &prepared.head_key), &[]);
    }
    for term in &prepared.terms {
        tables.put(TableName::Terms, term, &[]);
    }
    if let Some(list) = &prepared.index {
        replace_index(tables, &append.entity, list)?;
    }
    for key in &prepared.counters {
        tables.count(TableName::Census, key.clone(), 1);
    }
    write_rows(tables, prepared)
}

/// Replaces the rows of an entity in the search index by those in `list`.
pub(super) fn replace_index(
    tables: &mut TableBatch,
    entity: &EntityId,
    list: &[u8],
) -> Result<(), TransactionFailure> {
    let broken = || rows::corruption_error("the search index");
    let key = keys::index_list(entity);
    let former = tables.get(TableName::Terms, &key, <[u8]>::to_vec)?.unwrap_or_default();
    let former = read_list(&former).ok_or_else(broken)?;
    let rows = read_list(list).ok_or_else(broken)?;
    for row in former.difference(&rows) {
        tables.remove_listed(TableName::Terms, &keys::index_key(row))?;
    }
    for row in rows.difference(&former) {
        tables.put(TableName::Terms, &keys::index_key(row), &[]);
    }
    if !rows.is_empty() {
        tables.put(TableName::Terms, &key, list);
    } else if !former.is_empty() {
        tables.remove(TableName::Terms, &key);
    }
    Ok(())
}

/// Replaces the rows of an entity in the search index, if its last record is number `seq`.
pub(super) fn index(
    tables: &mut TableBatch,
    entity: &EntityId,
    seq: u64,
    list: &[u8],
) -> Result<bool, TransactionFailure> {
    let head = read_head(tables, &keys::entity(entity))?;
    head.iter().try_for_each(|head| head.check_present(entity))?;
    if head.is_none_or(|head| head.seq != seq) {
        return Ok(false);
    }
    replace_index(tables, entity, list)?;
    Ok(true)
}

/// Stores a deduplication row. `ended` is the expiry time of an expired entry that it replaces.
pub(super) fn store_dedup(
    tables: &mut TableBatch,
    row: &DedupRow,
    ended: Option<Timestamp>,
) -> Result<(), TransactionFailure> {
    debug_assert!(
        rows::read_dedup(&row.value).is_none_or(|(expires, _)| expires == row.expires),
        "a deduplication key must be listed under its stored expiry"
    );
    tables.put(TableName::Dedup, &row.key, &row.value);
    if let Some(ended) = ended {
        tables.remove_listed(TableName::DedupExpiry, &keys::time_key(ended, &row.key))?;
    }
    if let Some(expires) = row.expires {
        tables.put(TableName::DedupExpiry, &keys::time_key(expires, &row.key), &[]);
    }
    Ok(())
}

/// Updates the lists. Removals come first: an effect that is settled and issued again in the same record must be waiting afterwards.
fn write_rows(tables: &mut TableBatch, prepared: &PreparedAppend) -> Result<(), TransactionFailure> {
    for key in &prepared.settled {
        remove_effect(tables, key)?;
    }
    for row in &prepared.emitted {
        insert_effect(tables, row)?;
    }
    for key in &prepared.called_off {
        if let Some(mut effect) = read_effect(tables, key)? {
            call_off(&mut effect.progress, prepared.append.at);
            rewrite_effect(tables, key, &effect)?;
        }
    }
    for key in &prepared.timers_cleared {
        clear_timer(tables, key)?;
    }
    for (key, due, value) in &prepared.timers_set {
        clear_timer(tables, key)?;
        debug_assert!(
            keys::read_time(value).is_some_and(|(stored, _)| stored == *due),
            "a timer must be listed under its stored time"
        );
        tables.insert(TableName::Timers, key, value)?;
        tables.insert(TableName::TimersDue, &keys::time_key(*due, key), &[])?;
    }
    for id in &prepared.closed {
        tables.remove(TableName::Exceptions, id.as_bytes());
    }
    for (id, value) in &prepared.opened {
        tables.put(TableName::Exceptions, id.as_bytes(), value);
    }
    Ok(())
}

/// A connector, and the key of one of its effects in the index of due effects.
type DueEffect = (String, Vec<u8>);

fn read_due(value: &[u8], key: &[u8]) -> Result<DueEffect, Error> {
    let (due, connector, _) =
        rows::read_effect_due(value).ok_or_else(|| rows::corruption_error("an effect that waits"))?;
    Ok((connector.to_owned(), keys::effect_due(connector, due, key)))
}

fn remove_effect(tables: &mut TableBatch, key: &[u8]) -> Result<(), TransactionFailure> {
    let old = tables.take(TableName::Outbox, key, |value| read_due(value, key))?.transpose()?;
    let Some((connector, due)) = old else { return Ok(()) };
    tables.remove_listed(TableName::OutboxDue, &due)?;
    tables.count(TableName::Depths, keys::connector(&connector), -1);
    Ok(())
}

pub(super) fn insert_effect(tables: &mut TableBatch, row: &EffectRow) -> Result<(), TransactionFailure> {
    debug_assert!(
        rows::read_effect_due(&row.value)
            .is_some_and(|(due, lane, _)| due == row.due && lane == row.connector),
        "an effect must be listed under its stored lane and time"
    );
    remove_effect(tables, &row.key)?;
    tables.insert(TableName::Outbox, &row.key, &row.value)?;
    tables.insert(TableName::OutboxDue, &keys::effect_due(&row.connector, row.due, &row.key), &[])?;
    tables.count(TableName::Depths, keys::connector(&row.connector), 1);
    Ok(())
}

fn read_effect(tables: &mut TableBatch, key: &[u8]) -> Result<Option<StoredEffect>, TransactionFailure> {
    Ok(tables.get(TableName::Outbox, key, StoredEffect::read)?.transpose()?)
}

/// Updates a waiting effect after a change of its progress.
fn rewrite_effect(
    tables: &mut TableBatch,
    key: &[u8],
    effect: &StoredEffect,
) -> Result<(), TransactionFailure> {
    if effect.due != effect.progress.due {
        tables.remove_listed(TableName::OutboxDue, &keys::effect_due(&effect.connector, effect.due, key))?;
        let due = keys::effect_due(&effect.connector, effect.progress.due, key);
        tables.insert(TableName::OutboxDue, &due, &[])?;
    }
    tables.put(TableName::Outbox, key, &effect.encode()?);
    Ok(())
}

fn clear_timer(tables: &mut TableBatch, key: &[u8]) -> Result<(), TransactionFailure> {
    let old = tables.take(TableName::Timers, key, |value| keys::read_time(value).map(|(due, _)| due))?;
    if let Some(due) = old {
        let due = due.ok_or_else(|| rows::corruption_error("a timer"))?;
        tables.remove_listed(TableName::TimersDue, &keys::time_key(due, key))?;
    }
    Ok(())
}

pub(super) fn save_progress(
    tables: &mut TableBatch,
    epoch: Epoch,
    entity: &EntityId,
    id: EffectId,
    progress: AttemptProgress,
) -> Result<bool, TransactionFailure> {
    check_held(tables, entity.shard(), epoch)?;
    let key = keys::effect(&keys::owner_prefix(entity, 0), id);
    let Some(mut effect) = read_effect(tables, &key)? else { return Ok(false) };
    effect.progress = merge_progress(&effect.progress, progress);
    rewrite_effect(tables, &key, &effect)?;
    Ok(true)
}

pub(super) fn remove_event(
    tables: &mut TableBatch,
    epoch: Epoch,
    entity: &EntityId,
    id: EffectId,
) -> Result<(), TransactionFailure> {
    debug_assert!(crate::stream::is_event(id), "only a record of {entity} may end its effect {id}");
    check_held(tables, entity.shard(), epoch)?;
    remove_effect(tables, &keys::effect(&keys::owner_prefix(entity, 0), id))
}

pub(super) fn save_snapshot(
    tables: &mut TableBatch,
    epoch: Epoch,
    entity: &EntityId,
    snapshot: &EntitySnapshot,
) -> Result<(), TransactionFailure> {
    check_held(tables, entity.shard(), epoch)?;
    let head = read_head(tables, &keys::entity(entity))?;
    if head.as_ref().is_some_and(|head| head.place.is_some()) {
        return Ok(());
    }
    let (seq, hash) = head.map_or((0, Hash([0; 32])), |head| (head.seq, head.hash));
    if snapshot.seq == 0 || snapshot.seq > seq || (snapshot.seq == seq && snapshot.hash != hash) {
        return Err(Error::Conflict { entity: entity.clone(), expected: snapshot.seq, found: seq }.into());
    }
    let key = keys::owner_prefix(entity, 0);
    if read_snapshot_seq(tables, &key)?.is_none_or(|kept| kept <= snapshot.seq) {
        tables.put(TableName::Snapshots, &key, &rows::encode_snapshot(snapshot));
    }
    Ok(())
}

/// Maximum number of records deleted in one write; the next trim continues.
const TRIMMED_MAX: usize = 1_024;

/// A trim first looks this many records back. With a snapshot and a trim every 64 records, the default, all older ones are gone already.
const TRIM_LOOK_BACK: u64 = 128;

pub(super) fn trim(
    tables: &mut TableBatch,
    epoch: Epoch,
    entity: &EntityId,
    keep: u64,
) -> Result<u64, TransactionFailure> {
    check_held(tables, entity.shard(), epoch)?;
    let Some(head) = read_head(tables, &keys::entity(entity))? else { return Ok(0) };
    let owned = keys::owner_prefix(entity, 0);
    let last = head.seq.saturating_sub(keep).min(read_snapshot_seq(tables, &owned)?.unwrap_or(0));
    let mut get = |key: &[u8]| tables.get(TableName::Records, key, |_| ());
    let mut first = last.saturating_sub(TRIM_LOOK_BACK).max(1);
    if get(&keys::record(&owned, first))?.is_some() {
        first = find_first_record(&owned, 1..first, get)?;
    }
    let (from, to) = (keys::record(&owned, first), keys::record(&owned, last + 1));
    let old = tables.keys(TableName::Records, &from, &to, TRIMMED_MAX)?;
    for key in &old {
        tables.remove(TableName::Records, key);
    }
    Ok(old.len() as u64)
}

fn read_snapshot_seq(tables: &mut TableBatch, key: &[u8]) -> Result<Option<u64>, TransactionFailure> {
    let seq = tables.get(TableName::Snapshots, key, |value| keys::read_number(value).map(|(seq, _)| seq))?;
    seq.map(|seq| seq.ok_or_else(|| rows::corruption_error("a snapshot").into())).transpose()
}

/// Stores or removes a note. Notes are in the table `meta`, so that stores of any age have a place for them.
pub(super) fn set_note(tables: &mut TableBatch, key: &str, value: Option<&str>) {
    let key = keys::note(key);
    match value {
        Some(value) => tables.put(TableName::Meta, &key, value.as_bytes()),
        None => tables.remove(TableName::Meta, &key),
    }
}

pub(super) fn keep_definition(
    tables: &mut TableBatch,
    kind: &str,
    version: u32,
    text: &str,
) -> Result<(), TransactionFailure> {
    let key = keys::definition(kind, version);
    match tables.get(TableName::Definitions, &key, |kept| kept == text.as_bytes())? {
        Some(true) => {}
        Some(false) => return Err(definition_changed_error(kind, version).into()),
        None => tables.put(TableName::Definitions, &key, text.as_bytes()),
    }
    Ok(())
}

/// The position and result of a compaction.
#[derive(Debug, Clone, Default)]
pub(super) struct CompactionCursor {
    /// The next key in the index of expiring deduplication entries; `None` once all expired ones are deleted. Starting again at the first
    /// key would step over all removals that are not in the tables yet.
    pub(super) dedup: Option<Vec<u8>>,
    /// The next key in the index of ended entities; `None` at its end.
    pub(super) ended: Option<Vec<u8>>,
    /// The processes whose records may be deleted; `None` for all.
    pub(super) kinds: Option<Vec<String>>,
    /// The entries deleted so far.
    pub(super) compacted: CompactionCounts,
}

impl CompactionCursor {
    pub(super) fn start() -> Self {
        Self { dedup: Some(Vec::new()), ended: Some(Vec::new()), ..Self::default() }
    }

    pub(super) fn is_done(&self) -> bool {
        self.dedup.is_none() && self.ended.is_none()
    }
}

/// Runs one bounded part of a compaction, and returns where the next one starts.
pub(super) fn compact(
    tables: &mut TableBatch,
    now: Timestamp,
    ended_before: Timestamp,
    mut cursor: CompactionCursor,
) -> Result<CompactionCursor, TransactionFailure> {
    if let Some(from) = cursor.dedup.take() {
        let mut expired =
            tables.keys(TableName::DedupExpiry, &from, &keys::time_bytes(now), COMPACTED_MAX)?;
        for key in &expired {
            tables.remove(TableName::DedupExpiry, key);
            tables.remove(TableName::Dedup, &key[8..]);
        }
        cursor.compacted.dedup += expired.len() as u64;
        cursor.dedup = (expired.len() == COMPACTED_MAX).then(|| expired.pop()).flatten();
        return Ok(cursor);
    }
    let Some(from) = cursor.ended.take() else { return Ok(cursor) };
    let ended = tables.keys(TableName::Ended, &from, &keys::time_bytes(ended_before), COMPACTED_MAX / 16)?;
    let more = ended.len() == COMPACTED_MAX / 16;
    for key in &ended {
        cursor.compacted.records += compact_entity(tables, key, cursor.kinds.as_deref())?;
    }
    cursor.ended = ended.into_iter().next_back().filter(|_| more).map(|mut last| {
        last.push(0);
        last
    });
    Ok(cursor)
}

fn compact_entity(
    tables: &mut TableBatch,
    ended: &[u8],
    kinds: Option<&[String]>,
) -> Result<u64, TransactionFailure> {
    let entity = keys::read_entity(&ended[8..]).ok_or_else(|| rows::corruption_error("an ended entity"))?;
    if kinds.is_some_and(|kinds| kinds.iter().all(|kind| kind != entity.kind())) {
        return Ok(0);
    }
    let owned = keys::owner_prefix(&entity, 0);
    let head = read_head(tables, &ended[8..])?.ok_or_else(|| rows::corruption_error("an ended entity"))?;
    debug_assert!(head.ended, "{entity} is at work, and its records are to be deleted");
    if read_snapshot_seq(tables, &owned)? != Some(head.seq) {
        return Ok(0);
    }
    let end = keys::prefix_end(&owned).expect("an owner's key ends in zero");
    let first =
        find_first_record(&owned, 1..head.seq + 1, |key| tables.get(TableName::Records, key, |_| ()))?;
    let records = tables.keys(TableName::Records, &keys::record(&owned, first), &end, usize::MAX)?;
    for key in &records {
        tables.remove(TableName::Records, key);
    }
    tables.remove(TableName::Ended, ended);
    Ok(records.len() as u64)
}
