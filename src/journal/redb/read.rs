//! The journal's read operations on redb. They see committed data only.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use syncline_base::codec::{self, FrameSchema};
use syncline_model::id::{EntityId, ShardId};
use syncline_model::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_model::time::Timestamp;

use super::TransactionFailure;
use super::layers::StoreView;
use super::tables::{TableName, read_count};
use crate::listed::ExceptionListBuilder;
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{
    Error, ExceptionFilter, Grant, IndexRow, JournalHead, QueueDepth, ShardOwnership, StoredHistory, keys,
};

/// Number of exceptions examined in one read.
const PART: usize = 256;

pub(super) fn require<T>(value: Option<T>, what: &str) -> Result<T, TransactionFailure> {
    value.ok_or_else(|| rows::corruption_error(what).into())
}

/// Reads the time at the start of `key`.
fn read_due(key: &[u8]) -> Result<Timestamp, TransactionFailure> {
    require(keys::read_time(key).map(|(due, _)| due), "what is due")
}

pub(super) fn renew(
    view: &StoreView<'_>,
    grants: &[Grant],
) -> Result<Vec<Result<(), Error>>, TransactionFailure> {
    let epochs = view.table(TableName::Epochs)?;
    let check = |Grant { shard, epoch }: &Grant| {
        let current = epochs.get(&keys::shard(*shard), keys::read_epoch)?;
        let current = current.map(|epoch| require(epoch, "an epoch")).transpose()?.unwrap_or_default();
        Ok(super::check_epoch(*shard, *epoch, current))
    };
    grants.iter().map(check).collect()
}

pub(super) fn holdings(view: &StoreView<'_>) -> Result<Vec<ShardOwnership>, TransactionFailure> {
    let epochs = view.table(TableName::Epochs)?;
    let held = |shard: ShardId| {
        let stored = epochs.get(&keys::shard(shard), keys::read_holder)?;
        let (epoch, node) = stored.map(|stored| require(stored, "an epoch")).transpose()?.unwrap_or_default();
        Ok(ShardOwnership { shard, epoch, node, boot: 0, left: None, suspect: None })
    };
    ShardId::all().map(held).collect()
}

pub(super) fn read_head(
    view: &StoreView<'_>,
    entity: &EntityId,
) -> Result<Option<StoredHead>, TransactionFailure> {
    Ok(view.table(TableName::Heads)?.get(&keys::entity(entity), StoredHead::read)?.transpose()?)
}

/// Returns the snapshot and later records of an entity. `is_damaged` is true if damage is known anywhere in the store.
pub(super) fn load(
    view: &StoreView<'_>,
    entity: &EntityId,
    is_damaged: bool,
) -> Result<StoredHistory, TransactionFailure> {
    let owned = keys::owner_prefix(entity, 0);
    let Some(head) = read_head(view, entity)? else {
        return match find_trace(view, &owned, is_damaged)? {
            None => Ok(StoredHistory::default()),
            Some(name) => Err(Error::Corrupt(format!(
                "the list of entities lacks {entity}, and table `{}` has something of it: see `syncline store salvage`",
                name.table_name()
            ))
            .into()),
        };
    };
    head.check_present(entity)?;
    let snapshot = view.table(TableName::Snapshots)?.get(&owned, rows::read_snapshot)?.transpose()?;
    let folded = snapshot.as_ref().map_or(0, |snapshot| snapshot.seq);
    let mut seq = folded;
    let end = keys::prefix_end(&owned);
    let records = view.table(TableName::Records)?;
    let tail =
        records.scan(&keys::record(&owned, folded + 1), end.as_deref(), usize::MAX, |key, value| {
            seq += 1;
            if key[owned.len()..] == seq.to_be_bytes() {
                return Ok(Some(Bytes::copy_from_slice(value)));
            }
            Err(missing_record(entity, seq))
        })?;
    if seq == head.seq { Ok(StoredHistory { snapshot, tail }) } else { Err(missing_record(entity, seq + 1)) }
}

/// Returns the first table that holds data of an entity missing from the list of entities. Such an entity must not start again from
/// nothing.
///
/// Every entity that ever existed has its first record or a snapshot, so two look-ups are enough, once in an entity's life. If the store is
/// known to be damaged, other data counts too.
fn find_trace(
    view: &StoreView<'_>,
    owned: &[u8],
    is_damaged: bool,
) -> Result<Option<TableName>, TransactionFailure> {
    for (name, key) in [(TableName::Records, &*keys::record(owned, 1)), (TableName::Snapshots, owned)] {
        if view.table(name)?.get(key, |_| ())?.is_some() {
            return Ok(Some(name));
        }
    }
    let all = [TableName::Records, TableName::Dedup, TableName::Outbox, TableName::Timers];
    for name in all.into_iter().filter(|_| is_damaged) {
        if !view.table(name)?.scan_prefix(owned, 1, |_, _| Ok(()))?.is_empty() {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

fn missing_record(entity: &EntityId, seq: u64) -> TransactionFailure {
    Error::Corrupt(format!(
        "record {seq} of {entity} is missing: see `syncline store salvage`, or restore a backup"
    ))
    .into()
}

pub(super) fn records(
    view: &StoreView<'_>,
    entity: &EntityId,
    from: u64,
    limit: usize,
) -> Result<Vec<Bytes>, TransactionFailure> {
    let owned = keys::owner_prefix(entity, 0);
    let (records, end) = (view.table(TableName::Records)?, keys::prefix_end(&owned));
    let head = read_head(view, entity)?;
    head.iter().try_for_each(|head| head.check_present(entity))?;
    let numbers = from.max(1)..head.map_or(0, |head| head.seq + 1);
    let first = find_first_record(&owned, numbers, |key| records.get(key, |_| ()))?;
    records.scan(&keys::record(&owned, first), end.as_deref(), limit, |_, value| {
        Ok(Some(Bytes::copy_from_slice(value)))
    })
}

/// Returns the first of `numbers` under which an entity has a record, or their end if it has none. `get` looks up a key.
///
/// Only the oldest records are ever deleted, so it bisects. A scan would step over every removal that no merge has dropped yet.
pub(super) fn find_first_record(
    owned: &[u8],
    numbers: Range<u64>,
    mut get: impl FnMut(&[u8]) -> Result<Option<()>, TransactionFailure>,
) -> Result<u64, TransactionFailure> {
    let Range { start: mut low, end: mut high } = numbers;
    // Most entities have all their records.
    let mut probe = low;
    while low < high {
        match get(&keys::record(owned, probe))? {
            Some(()) => high = probe,
            None => low = probe + 1,
        }
        probe = low.midpoint(high);
    }
    Ok(low)
}

/// Lists the effects that are due between two times, both included.
pub(super) fn list_effects(
    view: &StoreView<'_>,
    connector: &str,
    (from, now): (Timestamp, Timestamp),
    limit: usize,
) -> Result<Vec<OutboxRow>, TransactionFailure> {
    let outbox = view.table(TableName::Outbox)?;
    let from = keys::effect_due(connector, from, &[]);
    let to = keys::prefix_end(&keys::effect_due(connector, now, &[]));
    view.table(TableName::OutboxDue)?.scan(&from, to.as_deref(), limit, |key, _| {
        let stored = outbox.get(&key[from.len()..], StoredEffect::read)?;
        let stored = require(stored, "an effect that waits")??;
        debug_assert!(stored.due <= now, "an effect is listed for another time than its own");
        Ok(Some(stored.into_row()?))
    })
}

pub(super) fn next_effect(
    view: &StoreView<'_>,
    connector: &str,
    now: Timestamp,
) -> Result<Option<Timestamp>, TransactionFailure> {
    let prefix = keys::connector(connector);
    let end = keys::prefix_end(&prefix);
    let Some(from) = keys::prefix_end(&keys::effect_due(connector, now, &[])) else { return Ok(None) };
    let next = view
        .table(TableName::OutboxDue)?
        .scan(&from, end.as_deref(), 1, |key, _| read_due(&key[prefix.len()..]).map(Some))?;
    Ok(next.first().copied())
}

pub(super) fn outbox_of(
    view: &StoreView<'_>,
    entity: &EntityId,
) -> Result<Vec<OutboxRow>, TransactionFailure> {
    view.table(TableName::Outbox)?.scan_prefix(&keys::owner_prefix(entity, 0), usize::MAX, |_, value| {
        Ok(StoredEffect::read(value)?.into_row()?)
    })
}

pub(super) fn depths(view: &StoreView<'_>) -> Result<BTreeMap<String, QueueDepth>, TransactionFailure> {
    let index = view.table(TableName::OutboxDue)?;
    let counts = view.table(TableName::Depths)?.scan_prefix(&[], usize::MAX, |key, value| {
        let (connector, _) = require(keys::read_text(key), "a depth")?;
        let oldest = index.scan_prefix(key, 1, |rest, _| read_due(rest))?;
        let oldest = oldest.first().copied();
        debug_assert_eq!(
            read_count(value) > 0,
            oldest.is_some(),
            "the effects of `{connector}` are counted wrongly"
        );
        Ok((connector.to_owned(), QueueDepth { waiting: read_count(value), oldest }))
    })?;
    Ok(counts.into_iter().collect())
}

pub(super) fn due_timers(
    view: &StoreView<'_>,
    now: Timestamp,
    limit: usize,
) -> Result<Vec<TimerRow>, TransactionFailure> {
    let timers = view.table(TableName::Timers)?;
    let to = keys::prefix_end(&keys::time_bytes(now));
    view.table(TableName::TimersDue)?.scan(&[], to.as_deref(), limit, |key, _| {
        let timer = require(timers.get(&key[8..], rows::read_timer)?, "a timer")??;
        debug_assert!(timer.due <= now, "timer `{}` is listed for another time than its own", timer.name);
        Ok(Some(timer))
    })
}

pub(super) fn next_timer(
    view: &StoreView<'_>,
    now: Timestamp,
) -> Result<Option<Timestamp>, TransactionFailure> {
    let Some(from) = keys::prefix_end(&keys::time_bytes(now)) else { return Ok(None) };
    let next = view.table(TableName::TimersDue)?.scan(&from, None, 1, |key, _| read_due(key).map(Some))?;
    Ok(next.first().copied())
}

/// Returns the matching exceptions in one part of the table, and the key after which the next part begins; `None` at the end. Each part
/// examines at most `PART` rows, however few match, because a read keeps the writer waiting.
pub(super) fn exceptions(
    view: &StoreView<'_>,
    filter: &ExceptionFilter,
    after: Option<&[u8]>,
) -> Result<(Vec<ExceptionRow>, Option<Vec<u8>>), TransactionFailure> {
    let prefix = filter.kind.as_ref().map_or_default(|kind| format!("{kind}/"));
    let after = after.or_else(|| filter.after.as_deref().map(str::as_bytes));
    let from = after.map_or_else(Vec::new, |after| [after, &[0]].concat()).max(prefix.clone().into_bytes());
    let to = keys::prefix_end(prefix.as_bytes());
    let (mut last, mut listed) = (None, ExceptionListBuilder::new(filter));
    let seen = view.table(TableName::Exceptions)?.scan(&from, to.as_deref(), PART, |key, value| {
        if !listed.is_full() {
            listed.add(codec::decode(FrameSchema::ExceptionRow, value).map_err(rows::decode_error)?);
            last = Some(key.to_vec());
        }
        Ok(Some(()))
    })?;
    let more = seen.len() == PART && !listed.is_full();
    Ok((listed.into_rows(), last.filter(|_| more)))
}

pub(super) fn find(
    view: &StoreView<'_>,
    term: &str,
    limit: usize,
) -> Result<Vec<EntityId>, TransactionFailure> {
    view.table(TableName::Terms)?
        .scan_prefix(&keys::term(term), limit, |entity, _| require(keys::read_entity(entity), "a term"))
}

pub(super) fn search(
    view: &StoreView<'_>,
    prefix: &str,
    after: Option<&IndexRow>,
    limit: usize,
) -> Result<Vec<IndexRow>, TransactionFailure> {
    let prefix = keys::index_key(prefix.as_bytes());
    let from =
        after.map_or_else(|| prefix.clone(), |after| [keys::index_key(&after.key()), vec![0]].concat());
    let to = keys::prefix_end(&prefix);
    view.table(TableName::Terms)?
        .scan(&from.max(prefix), to.as_deref(), limit, |key, _| Ok(Some(IndexRow::read(&key[1..])?)))
}

pub(super) fn heads(
    view: &StoreView<'_>,
    kind: &str,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<JournalHead>, TransactionFailure> {
    let prefix = format!("{kind}/").into_bytes();
    // The key of the entity `after` ends in zero, so one starts behind it.
    let from = after.map_or_else(|| prefix.clone(), |after| [&prefix, after.as_bytes(), &[1]].concat());
    let to = keys::prefix_end(&prefix);
    view.table(TableName::Heads)?.scan(&from, to.as_deref(), limit, |key, value| {
        let entity = require(keys::read_entity(key), "where an entity stands")?;
        Ok(Some(StoredHead::read(value)?.into_head(entity)))
    })
}

pub(super) fn census(view: &StoreView<'_>) -> Result<BTreeMap<(String, String), u64>, TransactionFailure> {
    let counts = view.table(TableName::Census)?.scan_prefix(&[], usize::MAX, |key, value| {
        let (kind, status) = require(keys::read_text(key), "the census")?;
        if kind == keys::RESTING || keys::is_own_counter(key) {
            return Ok(None);
        }
        let status = require(std::str::from_utf8(status).ok(), "the census")?;
        Ok(Some(((kind.to_owned(), status.to_owned()), read_count(value))))
    })?;
    Ok(counts.into_iter().flatten().collect())
}

/// Returns the counters of the balance of received messages.
pub(super) fn tallies(view: &StoreView<'_>) -> Result<BTreeMap<String, u64>, TransactionFailure> {
    read_counters(view, keys::TALLIES, "")
}

/// Returns the daily counters of processes in a month.
pub(super) fn counts(view: &StoreView<'_>, month: &str) -> Result<BTreeMap<String, u64>, TransactionFailure> {
    read_counters(view, keys::COUNTS, month)
}

/// Returns the counters under `of` whose keys begin with `prefix`.
fn read_counters(
    view: &StoreView<'_>,
    of: &str,
    prefix: &str,
) -> Result<BTreeMap<String, u64>, TransactionFailure> {
    let counts =
        view.table(TableName::Census)?.scan_prefix(&keys::status(of, prefix), usize::MAX, |key, value| {
            let key = require(std::str::from_utf8(key).ok(), "a counter")?;
            Ok((format!("{prefix}{key}"), read_count(value)))
        })?;
    Ok(counts.into_iter().collect())
}

pub(super) fn notes(view: &StoreView<'_>) -> Result<BTreeMap<String, String>, TransactionFailure> {
    let kept = view.table(TableName::Meta)?.scan_prefix(&keys::note(""), usize::MAX, |key, value| {
        let name = require(std::str::from_utf8(key).ok(), "an order")?;
        let value = require(std::str::from_utf8(value).ok(), "an order")?;
        Ok((name.to_owned(), value.to_owned()))
    })?;
    Ok(kept.into_iter().collect())
}

pub(super) fn definitions(
    view: &StoreView<'_>,
) -> Result<BTreeMap<(String, u32), String>, TransactionFailure> {
    let kept = view.table(TableName::Definitions)?.scan_prefix(&[], usize::MAX, |key, value| {
        let (kind, version) = require(keys::read_text(key), "a definition")?;
        let version = require(version.try_into().ok(), "a definition")?;
        let text = require(std::str::from_utf8(value).ok(), "a definition")?;
        Ok(((kind.to_owned(), u32::from_be_bytes(version)), text.to_owned()))
    })?;
    Ok(kept.into_iter().collect())
}
