//! Checks a store for consistency: frames, chains of records, snapshots, and every list derived from them.
//!
//! The check runs in parts, each short enough for a running node. Its reports contain no message data.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use syncline_base::codec::{self, FrameSchema};
use syncline_model::entity::State;
use syncline_model::id::{EffectId, EntityId};
use syncline_model::time::Timestamp;

use super::TransactionFailure;
use super::layers::{LayeredTable, StoreView};
use super::open::SharedStore;
use super::read::{find_first_record, read_head};
use super::tables::{TableName, read_count};
use crate::index::read_list;
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{CheckCursor, CheckProgress, DamageFinding, EntitySnapshot, History, IndexRow, keys};

/// Number of entities in one part, and of rows of other tables.
const ENTITIES: usize = 32;
const ROWS: usize = 64;

/// Number of records read at a time, because writers wait meanwhile.
const RECORDS: usize = 64;

/// Checks the part of the store that begins at `place`. Records in the control file whether the store is damaged.
pub(super) fn check_part(
    shared: &SharedStore,
    place: &CheckCursor,
) -> Result<CheckProgress, TransactionFailure> {
    let Some(name) = TableName::ALL.get(place.table) else { return Ok(CheckProgress::default()) };
    if *place == CheckCursor::default() {
        shared.begin_check();
    }
    let mut checked = CheckProgress::default();
    let next = match *name {
        TableName::Heads => check_entities(shared, &place.after, &mut checked),
        _ => shared.read(|view| check_table(view, *name, &place.after, &mut checked.damage)),
    };
    // If a table cannot be read further, continue with the next one.
    let next = next.or_else(|failure| match failure {
        TransactionFailure::Corrupt(why) => {
            let problem = format!("table `{}` cannot be read to its end: {why}", name.table_name());
            checked.damage.push(DamageFinding { entity: None, problem });
            Ok(None)
        }
        other => Err(other),
    })?;
    // A damaged tree may lead back to a place already checked.
    let next = next.filter(|next| {
        let goes_on = *next > place.after;
        if !goes_on {
            let problem = format!("the keys of table `{}` are out of order", name.table_name());
            checked.damage.push(DamageFinding { entity: None, problem });
        }
        goes_on
    });
    if !checked.damage.is_empty() {
        shared.set_damaged();
    }
    checked.next = match next {
        Some(after) => Some(CheckCursor { table: place.table, after }),
        None => place.next_table(TableName::ALL.len()),
    };
    if checked.next.is_none() {
        shared.end_check();
    }
    Ok(checked)
}

/// Checks the next entities with their records and lists. Returns where to continue, if there are more.
fn check_entities(
    shared: &SharedStore,
    after: &[u8],
    checked: &mut CheckProgress,
) -> Result<Option<Vec<u8>>, TransactionFailure> {
    let found = shared.read(|view| {
        view.table(TableName::Heads)?.scan(after, None, ENTITIES, |key, _| Ok(Some(key.to_vec())))
    })?;
    for key in &found {
        checked.entities += 1;
        let Some(id) = keys::read_entity(key) else {
            checked
                .damage
                .push(DamageFinding { entity: None, problem: "the name of an entity is damaged".to_owned() });
            continue;
        };
        // The entity may have changed between two reads, so check again: real damage remains.
        let problem = match check_entity(shared, &id)? {
            Some(_) => check_entity(shared, &id)?,
            None => None,
        };
        checked.damage.extend(problem.map(|problem| DamageFinding { entity: Some(id), problem }));
    }
    Ok(found.into_iter().next_back().filter(|_| checked.entities == ENTITIES as u64).map(next_key))
}

/// Returns the smallest key after `key`.
fn next_key(mut key: Vec<u8>) -> Vec<u8> {
    key.push(0);
    key
}

/// The stored data of one entity, without its records.
struct EntityRows {
    head: StoredHead,
    snapshot: Option<EntitySnapshot>,
    /// Number of the first stored record.
    first: Option<u64>,
    outbox: BTreeSet<EffectId>,
    timers: BTreeMap<String, (u64, Timestamp)>,
    exceptions: BTreeSet<u64>,
    is_listed_as_ended: bool,
}

/// Checks an entity and returns a description of the damage, if there is any.
pub(super) fn check_entity(
    shared: &SharedStore,
    id: &EntityId,
) -> Result<Option<String>, TransactionFailure> {
    let found = shared.read(|view| read_stored(view, id)).and_then(|stored| match stored {
        Some(stored) => Ok(check_records(shared, id, &stored)?.and_then(|last| check_lists(&last, &stored))),
        None => Ok(Ok(())),
    });
    match found {
        Ok(checked) => Ok(checked.err()),
        Err(TransactionFailure::Corrupt(why)) => Ok(Some(why)),
        Err(other) => Err(other),
    }
}

fn read_stored(view: &StoreView<'_>, id: &EntityId) -> Result<Option<EntityRows>, TransactionFailure> {
    // The data of a stub are checked with the archive.
    let Some(head) = read_head(view, id)?.filter(|head| head.place.is_none()) else {
        return Ok(None);
    };
    let owned = keys::owner_prefix(id, 0);
    let outbox = view
        .table(TableName::Outbox)?
        .scan_prefix(&owned, usize::MAX, |_, value| Ok(StoredEffect::read(value)?.into_row()?.effect.id))?;
    let timers = view.table(TableName::Timers)?.scan_prefix(&owned, usize::MAX, |_, value| {
        let row = rows::read_timer(value)?;
        Ok((row.name.to_string(), (row.token, row.due)))
    })?;
    // The key of another entity may begin with this one's and `#`, so skip rows whose rest is not a number.
    let exceptions = view.table(TableName::Exceptions)?.scan_prefix(
        format!("{id}#").as_bytes(),
        usize::MAX,
        |number, _| Ok(std::str::from_utf8(number).ok().and_then(|number| number.parse().ok())),
    )?;
    let records = view.table(TableName::Records)?;
    let first = find_first_record(&owned, 1..head.seq + 1, |key| records.get(key, |_| ()))?;
    let ended =
        view.table(TableName::Ended)?.get(&keys::time_key(head.updated_at, &keys::entity(id)), |_| ())?;
    Ok(Some(EntityRows {
        snapshot: view.table(TableName::Snapshots)?.get(&owned, rows::read_snapshot)?.transpose()?,
        first: (first <= head.seq).then_some(first),
        // No entity waits for the events of streams.
        outbox: outbox.into_iter().filter(|id| !crate::stream::is_event(*id)).collect(),
        timers: timers.into_iter().collect(),
        exceptions: exceptions.into_iter().flatten().collect(),
        is_listed_as_ended: ended.is_some(),
        head,
    }))
}

/// Checks the chain of an entity's records, and returns the state that they and the snapshot give.
fn check_records(
    shared: &SharedStore,
    id: &EntityId,
    stored: &EntityRows,
) -> Result<Result<State, String>, TransactionFailure> {
    let owned = keys::owner_prefix(id, 0);
    let folded = match stored.snapshot.as_ref().map(History::from_snapshot).transpose() {
        Ok(folded) => folded,
        Err(problem) => return Ok(Err(problem)),
    };
    // Starting with record 1, the records alone give the state; otherwise they continue from the snapshot.
    let mut history = History::default();
    let gives_state = stored.first == Some(1);
    let mut has_state = gives_state;
    if !gives_state {
        history.state.seq = stored.first.unwrap_or(stored.head.seq + 1) - 1;
    }
    if let Some(folded) =
        folded.as_ref().filter(|folded| !gives_state && folded.state.seq == history.state.seq)
    {
        (history.state, history.hash, has_state) = (folded.state.clone(), folded.hash, true);
    }
    let mut last = None;
    while history.state.seq < stored.head.seq {
        let (from, to) = (history.state.seq + 1, stored.head.seq + 1);
        let frames = shared.read(|view| {
            let (from, to) = (keys::record(&owned, from), keys::record(&owned, to));
            view.table(TableName::Records)?
                .scan(&from, Some(&to), RECORDS, |_, value| Ok(Some(value.to_vec())))
        })?;
        if frames.is_empty() {
            return Ok(Err(format!("record {from} is missing")));
        }
        for frame in frames {
            if last.is_none() && !has_state {
                match codec::decode_record(&frame) {
                    Ok(record) => history.hash = record.prev,
                    Err(error) => return Ok(Err(format!("record {from}: {error}"))),
                }
            }
            let followed = if has_state { history.follow(id, &frame) } else { history.pass(id, &frame) };
            let record = match followed {
                Ok(record) => record,
                Err(problem) => return Ok(Err(problem)),
            };
            if let Some(folded) = folded.as_ref().filter(|folded| folded.state.seq == record.seq) {
                let seq = record.seq;
                if folded.hash != history.hash {
                    return Ok(Err(format!(
                        "snapshot {seq} is of another record {seq} than the one that is kept"
                    )));
                }
                if gives_state && !is_same_state(&folded.state, &history.state) {
                    return Ok(Err(format!("snapshot {seq} is not what the records up to {seq} give")));
                }
                history.state.clone_from(&folded.state);
                has_state = true;
            }
            last = Some((record.answer.status, record.envelope.at));
        }
    }
    if let Some(folded) = folded.filter(|_| stored.first.is_none()) {
        history = folded;
    }
    Ok(check_head(history, last, stored))
}

/// Returns true if a snapshot holds the state that the records give. It may lack `is_touched`: snapshots before version 5 have no such
/// flag, and a state that continues from one of them is written without it.
fn is_same_state(snapshot: &State, records: &State) -> bool {
    // In an encrypted store, the fields of a snapshot are one sealed text.
    if snapshot.fields.as_text().is_some() {
        return *snapshot == State { fields: snapshot.fields.clone(), ..records.clone() };
    }
    snapshot == records || *snapshot == State { is_touched: false, ..records.clone() }
}

/// Compares the end of the records with the list of entities and the snapshot.
fn check_head(
    history: History,
    last: Option<(std::sync::Arc<str>, Timestamp)>,
    stored: &EntityRows,
) -> Result<State, String> {
    let head = &stored.head;
    let snapshot = stored.snapshot.as_ref().map(|snapshot| snapshot.seq);
    match (stored.first, snapshot) {
        (None, None) => return Err("neither a record nor a snapshot of it is there".to_owned()),
        (_, Some(seq)) if seq > head.seq => {
            return Err(format!("it is at record {}, and its snapshot at {seq}", head.seq));
        }
        (Some(first), _) if first > snapshot.unwrap_or(0) + 1 => {
            return Err("its first records are missing, and no snapshot holds them".to_owned());
        }
        _ => {}
    }
    if history.state.seq != head.seq {
        return Err(format!("it is at record {}, and only {} are there", head.seq, history.state.seq));
    }
    if history.hash != head.hash {
        return Err(format!("record {} is not the one that was written last", head.seq));
    }
    if last.is_some_and(|(status, at)| *status != *head.status || at != head.updated_at)
        || history.state.ending.is_some() != head.ended
    {
        return Err("the list of entities says something else of it than its last record".to_owned());
    }
    if stored.is_listed_as_ended != (head.ended && stored.first.is_some()) {
        return Err("the list of ended entities says something else of it than its last record".to_owned());
    }
    Ok(history.state)
}

/// Compares the lists of effects, exceptions and timers with the state.
fn check_lists(state: &State, stored: &EntityRows) -> Result<(), String> {
    check_same("effects", "wait", &state.pending.keys().copied().collect(), &stored.outbox)?;
    check_same("exceptions", "are open", &state.exceptions.keys().copied().collect(), &stored.exceptions)?;
    let timers: BTreeMap<_, _> =
        state.timers.iter().map(|(name, timer)| (name.to_string(), *timer)).collect();
    if timers == stored.timers {
        return Ok(());
    }
    let names: BTreeSet<&str> = timers.keys().chain(stored.timers.keys()).map(String::as_str).collect();
    let other = names.into_iter().filter(|name| timers.get(*name) != stored.timers.get(*name));
    Err(format!("the list of timers differs from its records: {}", other.collect::<Vec<_>>().join(", ")))
}

fn check_same<T: Ord + Display>(
    what: &str,
    how: &str,
    of_state: &BTreeSet<T>,
    listed: &BTreeSet<T>,
) -> Result<(), String> {
    let names = |set: Vec<&T>| set.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let (lacking, extra) =
        (of_state.difference(listed).collect::<Vec<_>>(), listed.difference(of_state).collect::<Vec<_>>());
    match (lacking.is_empty(), extra.is_empty()) {
        (true, true) => Ok(()),
        (false, _) => Err(format!("{what} {how} by its records and are not in the list: {}", names(lacking))),
        (true, false) => Err(format!("{what} in the list do not {how} by its records: {}", names(extra))),
    }
}

/// Checks the next rows of a table other than the list of entities. Returns where to continue, if there are more.
fn check_table(
    view: &StoreView<'_>,
    name: TableName,
    after: &[u8],
    damage: &mut Vec<DamageFinding>,
) -> Result<Option<Vec<u8>>, TransactionFailure> {
    let rows = view.table(name)?;
    let tables = CheckedTables {
        heads: view.table(TableName::Heads)?,
        other: find_counterpart(name).map(|other| view.table(other)).transpose()?,
    };
    let mut check = |key: &[u8], value: &[u8]| {
        if let Err(problem) = check_row(&tables, name, key, value) {
            damage.push(DamageFinding { entity: read_owner(name, key), problem });
        }
    };
    if !matches!(name, TableName::Records | TableName::Snapshots) {
        let mut checked = rows.scan(after, None, ROWS, |key, value| {
            check(key, value);
            Ok(Some(key.to_vec()))
        })?;
        return Ok(checked.pop().filter(|_| checked.len() + 1 == ROWS).map(next_key));
    }
    // One row for each owner is enough to check that the entity is in the list. If its first record was deleted, it has a snapshot.
    let mut after = after.to_vec();
    for _ in 0..ROWS {
        let next = rows.seek(&after, None)?;
        let Some((last, value)) = next.row() else { return Ok(None) };
        if let Some(value) = value {
            check(last, value);
        }
        let next = match keys::read_owner(last) {
            Some((_, rest)) => {
                keys::prefix_end(&last[..last.len() - rest.len()]).expect("an owner's key ends in zero")
            }
            None => next_key(last.to_vec()),
        };
        if next <= after {
            return Err(TransactionFailure::Corrupt("its keys are out of order".to_owned()));
        }
        after = next;
    }
    Ok(Some(after))
}

struct CheckedTables<'v> {
    heads: LayeredTable<'v>,
    other: Option<LayeredTable<'v>>,
}

/// Returns the table that holds the same information as `name` in the other direction.
fn find_counterpart(name: TableName) -> Option<TableName> {
    match name {
        TableName::Dedup => Some(TableName::DedupExpiry),
        TableName::DedupExpiry => Some(TableName::Dedup),
        TableName::Outbox => Some(TableName::OutboxDue),
        TableName::OutboxDue => Some(TableName::Outbox),
        TableName::Timers => Some(TableName::TimersDue),
        TableName::TimersDue => Some(TableName::Timers),
        // The rows of the search index, and the list that each entity has of its own.
        TableName::Terms => Some(TableName::Terms),
        _ => None,
    }
}

/// Returns the entity that a row belongs to, if its key says so.
pub(super) fn read_owner(name: TableName, key: &[u8]) -> Option<EntityId> {
    let owned = |key: &[u8]| keys::read_owner(key).map(|(entity, _)| entity);
    match name {
        TableName::Records
        | TableName::Snapshots
        | TableName::Dedup
        | TableName::Outbox
        | TableName::Timers => owned(key),
        TableName::DedupExpiry | TableName::TimersDue => owned(key.get(8..)?),
        TableName::OutboxDue => owned(keys::read_text(key)?.1.get(8..)?),
        TableName::Terms => match key.split_first()? {
            (&keys::INDEXED, row) => Some(IndexRow::read(row).ok()?.entity),
            (&keys::INDEX_LIST, entity) => keys::read_entity(entity),
            _ => keys::read_entity(keys::read_text(key)?.1),
        },
        TableName::Ended => keys::read_entity(key.get(8..)?),
        TableName::Exceptions => EntityId::parse(std::str::from_utf8(key).ok()?.rsplit_once('#')?.0).ok(),
        _ => None,
    }
}

/// Checks one row; the error describes the damage.
fn check_row(tables: &CheckedTables<'_>, name: TableName, key: &[u8], value: &[u8]) -> Result<(), String> {
    let is_in_other = |key: &[u8], fits: &dyn Fn(&[u8]) -> bool| {
        let found = tables.other.as_ref().map(|other| other.get(key, fits)).transpose();
        found.map_err(|failure| failure.to_string()).map(|found| found.flatten() == Some(true))
    };
    let damaged = |what: &str| format!("{what} is damaged");
    let is_right = match name {
        TableName::Dedup => {
            let (expires, answer) = rows::read_dedup(value).ok_or_else(|| damaged("the id of a message"))?;
            rows::read_answer(answer).map_err(|_unread| damaged("the answer to a message"))?;
            expires.map_or(Ok(true), |at| is_in_other(&keys::time_key(at, key), &|_| true))?
        }
        TableName::DedupExpiry => {
            let expires = keys::read_time(key).map(|(at, _)| at);
            is_in_other(&key[8.min(key.len())..], &|value| {
                rows::read_dedup(value).is_some_and(|(at, _)| at.is_some() && at == expires)
            })?
        }
        TableName::Outbox => {
            let effect = StoredEffect::read(value).map_err(|_unread| damaged("an effect that waits"))?;
            effect.due == effect.progress.due
                && is_in_other(&keys::effect_due(&effect.connector, effect.due, key), &|_| true)?
        }
        TableName::OutboxDue => {
            let lane = keys::read_text(key).and_then(|(lane, rest)| Some((lane, keys::read_time(rest)?)));
            let (lane, (due, effect)) = lane.ok_or_else(|| damaged("a place in the list of due effects"))?;
            is_in_other(effect, &|value| {
                rows::read_effect_due(value).is_some_and(|(at, of, _)| (at, of) == (due, lane))
            })?
        }
        TableName::Timers => {
            let timer = rows::read_timer(value).map_err(|_unread| damaged("a timer"))?;
            is_in_other(&keys::time_key(timer.due, key), &|_| true)?
        }
        TableName::TimersDue => {
            let due = keys::read_time(key).map(|(at, _)| at);
            is_in_other(&key[8.min(key.len())..], &|value| keys::read_time(value).map(|(at, _)| at) == due)?
        }
        TableName::Exceptions => {
            let read: Result<syncline_model::outbox::ExceptionRow, _> =
                codec::decode(FrameSchema::ExceptionRow, value);
            read.map_err(|_unread| damaged("an exception"))?.id().as_bytes() == key
        }
        TableName::Terms => match key.split_first() {
            Some((&keys::INDEXED, row)) => {
                let entity = read_owner(name, key).ok_or_else(|| damaged("a row of the search index"))?;
                is_in_other(&keys::index_list(&entity), &|list| {
                    read_list(list).is_some_and(|rows| rows.contains(row))
                })?
            }
            Some((&keys::INDEX_LIST, _)) => {
                let rows = read_list(value).ok_or_else(|| damaged("a list of the search index"))?;
                let mut rows = rows.into_iter().map(|row| is_in_other(&keys::index_key(row), &|_| true));
                rows.try_fold(true, |all, row| row.map(|row| all && row))?
            }
            _ => true,
        },
        TableName::Meta if crate::intake::is_damaged_row(key, value) => {
            return Err(damaged("a row of the intake"));
        }
        TableName::Epochs => keys::read_holder(value).is_some() && key.len() == 2,
        TableName::Definitions => {
            std::str::from_utf8(value).is_ok()
                && keys::read_text(key).is_some_and(|(_, rest)| rest.len() == 4)
        }
        _ => true,
    };
    if !is_right {
        return Err(format!("a row of table `{}` does not fit the others", name.table_name()));
    }
    check_has_head(tables, name, key)
}

/// Checks that the entity of a row is in the list of entities. Otherwise its next message would start it again from nothing.
fn check_has_head(tables: &CheckedTables<'_>, name: TableName, key: &[u8]) -> Result<(), String> {
    if matches!(
        name,
        TableName::Meta
            | TableName::Epochs
            | TableName::Heads
            | TableName::Census
            | TableName::Depths
            | TableName::Definitions
    ) {
        return Ok(());
    }
    let id =
        read_owner(name, key).ok_or_else(|| format!("a key of table `{}` is damaged", name.table_name()))?;
    match tables.heads.get(&keys::entity(&id), |_| ()) {
        Ok(Some(())) => Ok(()),
        Ok(None) => Err(format!(
            "the list of entities lacks it, and table `{}` has something of it",
            name.table_name()
        )),
        Err(failure) => Err(failure.to_string()),
    }
}

/// Compares the counters with the rows that they count. Only valid while nobody writes.
pub(super) fn check_counters(view: &StoreView<'_>) -> Result<Vec<DamageFinding>, TransactionFailure> {
    let mut counted: BTreeMap<(TableName, Vec<u8>), u64> = BTreeMap::new();
    view.table(TableName::Heads)?.scan(&[], None, usize::MAX, |key, value| {
        if let (Some(id), Ok(head)) = (keys::read_entity(key), StoredHead::read(value)) {
            for counter in head.list_census_keys(id.kind()) {
                *counted.entry((TableName::Census, counter)).or_default() += 1;
            }
        }
        Ok(None::<()>)
    })?;
    view.table(TableName::Outbox)?.scan(&[], None, usize::MAX, |_, value| {
        if let Some((_, lane, _)) = rows::read_effect_due(value) {
            *counted.entry((TableName::Depths, keys::connector(lane))).or_default() += 1;
        }
        Ok(None::<()>)
    })?;
    let mut kept = BTreeMap::new();
    for name in [TableName::Census, TableName::Depths] {
        view.table(name)?.scan(&[], None, usize::MAX, |key, value| {
            if !keys::is_own_counter(key) {
                kept.insert((name, key.to_vec()), read_count(value));
            }
            Ok(None::<()>)
        })?;
    }
    let places: BTreeSet<_> = counted.keys().chain(kept.keys()).collect();
    let differs = |place: &&(TableName, Vec<u8>)| counted.get(*place) != kept.get(*place);
    let to_damage = |place: &(TableName, Vec<u8>)| {
        let (what, rest) = keys::read_text(&place.1).unwrap_or_default();
        let count = |of: &BTreeMap<_, u64>| of.get(place).copied().unwrap_or(0);
        let what = format!("{what} {}", String::from_utf8_lossy(rest));
        let problem = match place.0 {
            TableName::Census => {
                format!("`{}`: {} are counted, and {} are there", what.trim(), count(&kept), count(&counted))
            }
            _ => format!(
                "`{}`: {} effects are counted, and {} wait",
                what.trim(),
                count(&kept),
                count(&counted)
            ),
        };
        DamageFinding { entity: None, problem }
    };
    Ok(places.into_iter().filter(differs).map(to_damage).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_may_lack_the_flag_that_older_builds_did_not_keep() {
        let older = State { seq: 15, status: "cancelled".into(), ..State::default() };
        let touched = State { is_touched: true, ..older.clone() };
        assert!(is_same_state(&older, &touched));
        assert!(!is_same_state(&touched, &older));
        assert!(!is_same_state(&older, &State { status: "paid".into(), ..touched }));
    }
}
