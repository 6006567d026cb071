//! Salvages a damaged store: builds a consistent new one from everything readable, and lists the losses. The damaged store is not changed.
//!
//! First everything readable is gathered beside the new store: from the database, from its pages, and from the log. Then each entity is
//! rebuilt from its records and written as an append would write it, with all its lists, so that the new store is consistent whatever was
//! damaged.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use ::redb::Database;
use syncline_base::codec::{self, FrameSchema};
use syncline_model::decision::{Answer, Change, Verdict};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Envelope, Event};
use syncline_model::id::{EntityId, Epoch, SHARDS};
use syncline_model::outbox::cause::ExceptionContext;
use syncline_model::outbox::{ExceptionRow, RowChanges};
use syncline_model::record::{Hash, Record};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::backup::TargetStore;
use super::layers::{StoreView, split_row};
use super::offline::{self, OfflineStore, VerifyReport, catch_panic, read_tables};
use super::prepared::{DedupRow, EffectRow, PreparedAppend};
use super::tables::{TableBatch, TableName, read_count, write};
use super::{TransactionFailure, apply, pages, runs};
use crate::intake::{self, IntakeSummary};
use crate::rollback::{BACKUP_MARK, Rollback};
use crate::rows::{self, StoredEffect, StoredHead, decode_error};
use crate::{Append, DamageFinding, DedupKey, EntitySnapshot, Error, FLOW, History, INDEX, keys};

/// Number of rows read from a table at a time.
const ROWS: usize = 64;

/// Number of entities written at a time.
const ENTITIES: usize = 256;

/// Prefix of the keys under which a store remembers that it was salvaged, and why.
pub const SALVAGED: &str = "salvaged/";

/// An operator's request to salvage a store.
#[derive(Debug, Clone)]
pub struct SalvageRequest {
    /// The reason, which the new store keeps.
    pub reason: String,
    /// The time of the request.
    pub at: Timestamp,
    /// Entities that may start again from nothing if their state cannot be read. Others accept no messages.
    pub begin_anew: BTreeSet<EntityId>,
}

/// The result of a salvage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SalvageReport {
    /// The losses, sorted by entity.
    pub lost: Vec<DamageFinding>,
    /// The check of the new store. The damage that it lists are the entities that accept no messages.
    pub verified: VerifyReport,
}

/// Builds a store at `to` from everything readable in the store at `from`, which is not changed.
///
/// # Errors
/// [`Error::Open`] if a node has the store open, or `to` exists; [`Error::Unavailable`] if nothing can be written. Then there is nothing at
/// `to`.
pub fn salvage(from: &Path, to: &Path, order: &SalvageRequest) -> Result<SalvageReport, Error> {
    let opened = offline::open(from)?;
    let mut target = TargetStore::create(to)?;
    let gathered = scratch_path(to);
    let mut salvage = Salvage {
        found: TargetStore::create(&gathered)?,
        newest: BTreeMap::new(),
        rebuilt: BTreeSet::new(),
        lost: BTreeSet::new(),
    };
    let built = salvage.gather(from, opened, order).and_then(|()| salvage.build(&mut target, order));
    let Salvage { found, lost, .. } = salvage;
    drop(found);
    let _ = std::fs::remove_file(TargetStore::temporary_path(&gathered));
    if let Err(failure) = built {
        drop(target);
        let _ = std::fs::remove_file(TargetStore::temporary_path(to));
        return Err(failure.into_error());
    }
    if !lost.is_empty() {
        let mark = Rollback::make_mark(order.at, None);
        target
            .put(TableName::Meta, &keys::note(BACKUP_MARK), Some(mark.as_bytes()))
            .map_err(TransactionFailure::into_error)?;
    }
    Ok(SalvageReport { lost: lost.into_iter().collect(), verified: target.finish()? })
}

fn scratch_path(to: &Path) -> PathBuf {
    let mut name = to.as_os_str().to_owned();
    name.push(".gathered");
    PathBuf::from(name)
}

struct Salvage {
    /// Everything readable, in the same tables, without lists that can be derived from others.
    found: TargetStore,
    /// For rows that are overwritten in normal operation: the version of the newest copy found so far.
    newest: BTreeMap<(TableName, Vec<u8>), u64>,
    /// Hashes of the last records of the rebuilt entities.
    rebuilt: BTreeSet<[u8; 32]>,
    lost: BTreeSet<DamageFinding>,
}

/// A valid row: its key, its value, and how new it is among rows with the same key.
type ValidRow = (Vec<u8>, Vec<u8>, u64);

/// Returns the row if it is valid, perhaps after repairing one flipped bit.
fn repair_row(name: TableName, key: &[u8], value: &[u8]) -> Option<ValidRow> {
    let owner = keys::read_owner(key);
    match name {
        TableName::Records => repair_record(value),
        TableName::Heads => {
            keys::read_entity(key)?;
            let head = StoredHead::read(value).ok()?;
            // A stub is newer than the head that it has replaced.
            Some((key.to_vec(), value.to_vec(), head.seq.saturating_mul(2) | u64::from(head.place.is_some())))
        }
        TableName::Snapshots => {
            let (owner, _) = owner.filter(|(_, rest)| rest.is_empty())?;
            let (hash, frame) = value.get(8..)?.split_first_chunk()?;
            let (frame, state) = decode_or_repair(frame, codec::decode_state::<State>)?;
            let snapshot = EntitySnapshot { seq: state.seq, hash: Hash(*hash), frame: frame.into() };
            Some((keys::owner_prefix(&owner, 0), rows::encode_snapshot(&snapshot), state.seq))
        }
        TableName::Dedup => {
            owner.filter(|(_, rest)| keys::read_text(rest).is_some())?;
            let (expires, answer) = rows::read_dedup(value).filter(|_| value[0] <= 1)?;
            let (answer, _) =
                decode_or_repair(answer, |frame| codec::decode::<Answer>(FrameSchema::Answer, frame))?;
            Some((key.to_vec(), rows::encode_dedup(expires, &answer), 0))
        }
        TableName::Outbox => {
            owner.and(StoredEffect::read(value).ok()?.into_row().ok())?;
            Some((key.to_vec(), value.to_vec(), 0))
        }
        TableName::Exceptions => {
            let (frame, row) = decode_or_repair(value, |frame| {
                codec::decode::<ExceptionRow>(FrameSchema::ExceptionRow, frame)
            })?;
            Some((row.id().into_bytes(), frame, 0))
        }
        TableName::Terms => {
            let (term, entity) = keys::read_text(key)?;
            (term.contains(':') && value.is_empty()).then(|| keys::read_entity(entity))??;
            Some((key.to_vec(), Vec::new(), 0))
        }
        TableName::Epochs => {
            let (epoch, _) = keys::read_holder(value).filter(|_| key.len() == 2)?;
            Some((key.to_vec(), keys::encode_epoch(epoch, None), epoch.0))
        }
        TableName::Definitions => {
            let (_, version) = keys::read_text(key)?;
            let text = std::str::from_utf8(value).ok()?;
            (version.len() == 4 && text.contains("process:")).then(|| (key.to_vec(), value.to_vec(), 0))
        }
        TableName::Census => {
            let is_counter = keys::is_own_counter(key) && value.len() == 8;
            is_counter.then(|| (key.to_vec(), value.to_vec(), read_count(value)))
        }
        TableName::Meta if intake::read_batch_key(key).is_some() => {
            intake::is_whole(value).then(|| (key.to_vec(), value.to_vec(), 0))
        }
        TableName::Meta if intake::read_summary_key(key).is_some() => {
            let summary = IntakeSummary::read(value)?;
            Some((key.to_vec(), value.to_vec(), summary.last.saturating_add(summary.drained)))
        }
        TableName::Meta => {
            // The search index is left out, so the node builds it anew.
            let is_ours = (key.starts_with(&keys::note("")) && !key.starts_with(&keys::note(INDEX)))
                || key == b"cluster";
            (is_ours && std::str::from_utf8(value).is_ok()).then(|| (key.to_vec(), value.to_vec(), 0))
        }
        // They are derived from other tables.
        TableName::DedupExpiry
        | TableName::OutboxDue
        | TableName::Timers
        | TableName::TimersDue
        | TableName::Ended
        | TableName::Depths => None,
    }
}

/// Returns a record as a row, if it is valid. Its key follows from its content.
fn repair_record(frame: &[u8]) -> Option<ValidRow> {
    let (frame, record) = decode_or_repair(frame, codec::decode_record)?;
    Some((keys::record(&keys::owner_prefix(&record.envelope.subject, 0), record.seq), frame, 0))
}

/// Decodes a frame with `read`, after repairing one flipped bit if necessary. Returns the valid frame and the value.
fn decode_or_repair<T>(
    frame: &[u8],
    read: impl Fn(&[u8]) -> Result<T, codec::Error>,
) -> Option<(Vec<u8>, T)> {
    if let Ok(value) = read(frame) {
        return Some((frame.to_vec(), value));
    }
    let repaired = codec::repair(frame)?;
    let value = read(&repaired).ok()?;
    Some((repaired, value))
}

impl Salvage {
    fn report_lost(&mut self, entity: Option<EntityId>, problem: String) {
        self.lost.insert(DamageFinding { entity, problem });
    }

    /// Stores a row if it is valid and not older than the one found under the same key.
    fn add_if_newer(&mut self, name: TableName, key: &[u8], value: &[u8]) -> Result<(), TransactionFailure> {
        let Some((key, value, age)) = repair_row(name, key, value) else { return Ok(()) };
        if age > 0 {
            let known = self.newest.entry((name, key.clone())).or_default();
            if age < *known {
                return Ok(());
            }
            *known = age;
        }
        self.found.put(name, &key, Some(&value))
    }

    // ---- everything readable ----

    fn gather(
        &mut self,
        from: &Path,
        opened: OfflineStore,
        order: &SalvageRequest,
    ) -> Result<(), TransactionFailure> {
        let OfflineStore { database, log, missing, are_tables_damaged, .. } = opened;
        for problem in missing {
            self.report_lost(None, problem);
        }
        let read_notes = |database: &Database| {
            read_tables(database, |view| {
                view.table(TableName::Meta)?.scan(&[], None, usize::MAX, |_, _| Ok(None::<()>))
            })
        };
        let has_notes = database.as_ref().is_some_and(|database| read_notes(database).is_ok());
        // The database's own checksums miss a damaged block if its page was written again since.
        let read_runs = |view: &StoreView<'_>| {
            let read = |name| view.table(name)?.scan(&[], None, usize::MAX, |_, _| Ok(None::<()>)).map(drop);
            runs::TABLES_WITH_RUNS.into_iter().try_for_each(read)
        };
        if are_tables_damaged
            || database.as_ref().is_some_and(|database| read_tables(database, read_runs).is_err())
        {
            self.gather_pages(from, order, has_notes)?;
        }
        if !has_notes {
            let what =
                "operators' overrides may include some that were withdrawn: see `syncline cluster status`";
            self.report_lost(None, what.to_owned());
        }
        // Rows that the database finds are the newest; those found only in its pages may be outdated.
        if let Some(database) = database {
            for name in TableName::ALL {
                if !self.gather_table(&database, name)? {
                    self.report_lost(
                        None,
                        format!("table `{}` could not be read to its end", name.table_name()),
                    );
                }
            }
            let _ = catch_panic(|| {
                drop(database);
                Ok(())
            });
        }
        for group in log {
            if !group.is_complete {
                self.report_lost(None, format!("group {} of the log is damaged", group.number));
                let mut found = Vec::new();
                pages::scan_records(&group.bytes, |frame| found.extend(repair_record(frame)));
                for (key, frame, _) in found {
                    self.found.put(TableName::Records, &key, Some(&frame))?;
                }
            }
            for name in TableName::ALL {
                for (key, value) in group.rows.iter_writes(name) {
                    match value {
                        Some(value) => self.add_if_newer(name, key, value)?,
                        None if group.is_complete => self.found.put(name, key, None)?,
                        None => {}
                    }
                }
            }
        }
        self.found.flush()
    }

    fn gather_pages(
        &mut self,
        from: &Path,
        order: &SalvageRequest,
        has_notes: bool,
    ) -> Result<(), TransactionFailure> {
        let io = |error: std::io::Error| TransactionFailure::Io(error.to_string());
        let file = File::open(from).map_err(io)?;
        let mut outcome = Ok(());
        let mut keep = |salvage: &mut Self, name, key: &[u8], value: &[u8]| {
            if outcome.is_ok() {
                outcome = salvage.add_if_newer(name, key, value);
            }
        };
        let is_forgotten =
            |value: &[u8]| rows::read_dedup(value).is_some_and(|(at, _)| at.is_some_and(|at| at < order.at));
        pages::scan_file_frames(&file, codec::RECORD, |frame| keep(self, TableName::Records, &[], frame))
            .map_err(io)?;
        let kinds = [
            TableName::Snapshots,
            TableName::Heads,
            TableName::Dedup,
            TableName::Terms,
            TableName::Epochs,
            TableName::Definitions,
            TableName::Census,
            TableName::Meta,
        ];
        pages::scan_rows(&file, |key, value| {
            // A row does not name its table, but only one table has rows of its form.
            let kind = kinds.into_iter().find(|name| repair_row(*name, key, value).is_some());
            let is_wanted = |name: &TableName| match name {
                TableName::Dedup => !is_forgotten(value),
                TableName::Meta => !has_notes,
                _ => true,
            };
            if let Some(name) = kind.filter(is_wanted) {
                keep(self, name, key, value);
            }
        })
        .map_err(io)?;
        pages::scan_file_frames(&file, runs::BLOCK_MAGIC, |block| {
            let block = runs::decode_block(block).or_else(|| runs::decode_block(&codec::repair(block)?));
            let mut rest = block.as_deref().unwrap_or_default();
            while let Some(((name, key, value), after)) = split_row(rest) {
                if let Some(value) = value.filter(|value| name != TableName::Dedup || !is_forgotten(value))
                    && runs::TABLES_WITH_RUNS.contains(&name)
                {
                    keep(self, name, key, value);
                }
                rest = after;
            }
        })
        .map_err(io)?;
        outcome?;
        self.found.flush()
    }

    /// Stores the rows that the database finds in a table. Returns true if the whole table was readable.
    fn gather_table(&mut self, database: &Database, name: TableName) -> Result<bool, TransactionFailure> {
        let (mut after, mut is_all) = (Vec::<u8>::new(), true);
        loop {
            let read = read_tables(database, |view| {
                view.table(name)?
                    .scan(&after, None, ROWS, |key, value| Ok(Some((key.to_vec(), value.to_vec()))))
            });
            let next = if let Ok(found) = read {
                for (key, value) in &found {
                    self.add_if_newer(name, key, value)?;
                }
                found.last().map(|(last, _)| [last.as_slice(), &[0]].concat())
            } else {
                is_all = false;
                // Continue with the next shard: its rows are in other pages.
                let shard = after.first_chunk().map_or(0, |shard| u16::from_be_bytes(*shard));
                (is_by_shard(name) && shard < SHARDS).then_some((shard + 1).to_be_bytes().to_vec())
            };
            match next {
                Some(next) if next > after => after = next,
                // A damaged tree may lead back to a place already read.
                Some(_) => return Ok(false),
                None => return Ok(is_all),
            }
        }
    }

    // ---- the new store ----

    fn build(&mut self, target: &mut TargetStore, order: &SalvageRequest) -> Result<(), TransactionFailure> {
        for name in [TableName::Meta, TableName::Epochs, TableName::Definitions, TableName::Census] {
            let mut rows = read_tables(&self.found.database, |view| {
                view.table(name)?
                    .scan(&[], None, usize::MAX, |key, value| Ok(Some((key.to_vec(), value.to_vec()))))
            })?;
            if name == TableName::Meta {
                for (source, count) in intake::recount(&mut rows) {
                    self.report_lost(
                        None,
                        format!("{count} requests of `{source}` that waited in the intake"),
                    );
                }
            }
            for (key, value) in rows {
                target.put(name, &key, Some(&value))?;
            }
        }
        let note =
            serde_json::json!({"at": order.at.to_string(), "reason": order.reason, "lost": self.lost.len()});
        target.put(
            TableName::Meta,
            &keys::note(&format!("{SALVAGED}{}", order.at)),
            Some(note.to_string().as_bytes()),
        )?;
        target.flush()?;
        let mut after = Vec::new();
        loop {
            let (entities, next) = read_tables(&self.found.database, |view| list_owners(view, &after))?;
            let found = read_tables(&self.found.database, |view| {
                entities.iter().map(|id| SalvagedEntity::load(view, id)).collect::<Result<Vec<_>, _>>()
            })?;
            let group = read_tables(&target.database, |view| {
                let mut tables = TableBatch::new(view);
                for found in found {
                    let id = found.id.clone();
                    for problem in found.write(&mut tables, order, &mut self.rebuilt)? {
                        self.report_lost(Some(id.clone()), problem);
                    }
                }
                tables.finish()
            })?;
            write(&target.database, &group, None)?;
            match next {
                Some(next) => after = next,
                None => return self.build_terms(target),
            }
        }
    }

    /// Writes the search terms of the entities that were rebuilt.
    fn build_terms(&mut self, target: &mut TargetStore) -> Result<(), TransactionFailure> {
        let mut after = Vec::new();
        loop {
            let terms = read_tables(&self.found.database, |view| {
                view.table(TableName::Terms)?.scan(&after, None, ROWS, |key, _| Ok(Some(key.to_vec())))
            })?;
            let Some(last) = terms.last() else { return target.flush() };
            after = [last.as_slice(), &[0]].concat();
            for term in terms {
                let entity = keys::read_text(&term).map_or_default(|(_, entity)| entity.to_vec());
                if read_tables(&target.database, |view| view.table(TableName::Heads)?.get(&entity, |_| ()))?
                    .is_some()
                {
                    target.put(TableName::Terms, &term, Some(&[]))?;
                } else {
                    self.report_lost(
                        keys::read_entity(&entity),
                        "nothing of it is left but a term to find it by".to_owned(),
                    );
                }
            }
        }
    }
}

/// Returns true if the keys of the table begin with a shard.
fn is_by_shard(name: TableName) -> bool {
    matches!(name, TableName::Records | TableName::Snapshots | TableName::Dedup | TableName::Outbox)
}

/// Returns the next entities of which anything was found, in the order of their keys, and where to continue.
fn list_owners(
    view: &StoreView<'_>,
    after: &[u8],
) -> Result<(Vec<EntityId>, Option<Vec<u8>>), TransactionFailure> {
    let tables = [TableName::Records, TableName::Snapshots, TableName::Dedup, TableName::Outbox]
        .map(|name| view.table(name));
    let tables = tables.into_iter().collect::<Result<Vec<_>, _>>()?;
    let (mut found, mut after) = (Vec::new(), after.to_vec());
    // First the entities with any data besides a place in the list of entities, then those with only that.
    while found.len() < ENTITIES && after.first() != Some(&u8::MAX) {
        let mut least: Option<Vec<u8>> = None;
        for table in &tables {
            let first = table.scan(&after, None, 1, |key, _| Ok(Some(key.to_vec())))?;
            least = least.into_iter().chain(first).min();
        }
        let Some(key) = least else {
            after = vec![u8::MAX];
            break;
        };
        let (id, _) = keys::read_owner(&key).ok_or_else(|| rows::corruption_error("an owner"))?;
        after = keys::prefix_end(&keys::owner_prefix(&id, 0)).expect("an owner's key ends in zero");
        found.push(id);
    }
    if !found.is_empty() {
        return Ok((found, Some(after)));
    }
    let heads =
        view.table(TableName::Heads)?.scan(&after[1..], None, ENTITIES, |key, _| Ok(Some(key.to_vec())))?;
    let next = heads.last().map(|last| [&[u8::MAX][..], last, &[0]].concat());
    for id in heads.iter().filter_map(|key| keys::read_entity(key)) {
        let key = keys::owner_prefix(&id, 0);
        let mut others = 0;
        for table in &tables {
            others += table.scan_prefix(&key, 1, |_, _| Ok(()))?.len();
        }
        if others == 0 {
            found.push(id);
        }
    }
    Ok((found, next))
}

/// Everything found of one entity.
struct SalvagedEntity {
    id: EntityId,
    head: Option<StoredHead>,
    snapshot: Option<EntitySnapshot>,
    records: BTreeMap<u64, Vec<u8>>,
    /// Deduplication entries: the key without the owner, and the value.
    dedup: Vec<(Vec<u8>, Vec<u8>)>,
    outbox: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Exceptions by number.
    exceptions: BTreeMap<u64, Vec<u8>>,
}

impl SalvagedEntity {
    fn load(view: &StoreView<'_>, id: &EntityId) -> Result<Self, TransactionFailure> {
        let owned = keys::owner_prefix(id, 0);
        let below = |name: TableName, prefix: &[u8]| {
            view.table(name)?.scan_prefix(prefix, usize::MAX, |key, value| Ok((key.to_vec(), value.to_vec())))
        };
        let records = below(TableName::Records, &owned)?.into_iter();
        let exceptions = below(TableName::Exceptions, format!("{id}#").as_bytes())?.into_iter();
        let number = |key: Vec<u8>| String::from_utf8(key).ok()?.parse::<u64>().ok();
        Ok(Self {
            id: id.clone(),
            head: view.table(TableName::Heads)?.get(&keys::entity(id), StoredHead::read)?.transpose()?,
            snapshot: view.table(TableName::Snapshots)?.get(&owned, rows::read_snapshot)?.transpose()?,
            records: records.filter_map(|(key, frame)| Some((keys::read_number(&key)?.0, frame))).collect(),
            dedup: below(TableName::Dedup, &owned)?,
            outbox: below(TableName::Outbox, &owned)?.into_iter().collect(),
            exceptions: exceptions.filter_map(|(key, value)| Some((number(key)?, value))).collect(),
        })
    }

    /// Rebuilds the newest state that the records and the snapshot give.
    fn rebuild_history(&self) -> Option<History> {
        let follow = |mut history: History| {
            while let Some(frame) = self.records.get(&(history.state.seq + 1)) {
                if history.follow(&self.id, frame).is_err() {
                    break;
                }
            }
            history
        };
        let from_first = follow(History::default());
        let from_snapshot = self.snapshot.as_ref().and_then(|snapshot| {
            let mut history = History::from_snapshot(snapshot).ok()?;
            // The hash stored with a snapshot has no checksum of its own, so prefer the one that the records give.
            let at = |seq| self.records.get(&seq);
            let next = at(snapshot.seq + 1)
                .and_then(|frame| codec::decode_record(frame).ok())
                .map(|record| record.prev);
            let own = at(snapshot.seq).and_then(|frame| codec::record_hash(frame).ok());
            history.hash = own.or(next).unwrap_or(history.hash);
            Some(follow(history))
        });
        let newest =
            from_snapshot.filter(|history| history.state.seq > from_first.state.seq).unwrap_or(from_first);
        (newest.state.seq > 0).then_some(newest)
    }

    /// Writes the entity as far as it can be rebuilt, and returns the losses.
    fn write(
        mut self,
        tables: &mut TableBatch<'_>,
        order: &SalvageRequest,
        rebuilt: &mut BTreeSet<[u8; 32]>,
    ) -> Result<Vec<String>, TransactionFailure> {
        let history = self.rebuild_history();
        // Rows of an archived entity are left over in unused pages, unless they show that it has come back.
        let reached = history.as_ref().map_or(0, |history| history.state.seq);
        if let Some(stub) = self.head.clone().filter(|head| head.place.is_some() && head.seq >= reached) {
            super::archive::replace_head(tables, &self.id, None, &stub);
            let mut lost = Vec::new();
            self.drop_later(stub.seq, &mut lost)?;
            return Ok(lost);
        }
        let Some(history) = history else { return self.leave_closed(tables, order, rebuilt) };
        rebuilt.insert(history.hash.0);
        let mut lost = Vec::new();
        let seq = history.state.seq;
        self.keep_linked(seq, &mut lost);
        self.drop_later(seq, &mut lost)?;
        let owned = keys::owner_prefix(&self.id, 0);
        let last = self
            .records
            .get(&seq)
            .map(|frame| codec::decode_record(frame))
            .transpose()
            .map_err(decode_error)?;
        let prepared = PreparedAppend::new(self.build_append(&history, last.as_ref()))?;
        apply::write(tables, &prepared, None)?;
        if last.is_none() {
            // Its records were deleted long after it ended.
            tables.remove(TableName::Records, &prepared.record_key);
            tables.remove(TableName::Ended, &keys::time_key(prepared.append.at, &prepared.head_key));
        }
        for (seq, frame) in &self.records {
            tables.put(TableName::Records, &keys::record(&owned, *seq), frame);
        }
        let frame = codec::encode_state(&history.state).map_err(rows::encode_error)?;
        tables.put(
            TableName::Snapshots,
            &owned,
            &rows::encode_snapshot(&EntitySnapshot { seq, hash: history.hash, frame }),
        );
        self.remember_ids(tables, order.at)?;
        // The progress of some effects was found. Events of streams are only in the outbox.
        let events = self
            .outbox
            .values()
            .filter_map(|value| Some(StoredEffect::read(value).ok()?.into_row().ok()?.effect.id));
        let events: Vec<_> = events.filter(|id| crate::stream::is_event(*id) && id.seq <= seq).collect();
        for id in history.state.pending.keys().chain(&events) {
            let key = keys::effect(&[], *id);
            let Some(value) = self.outbox.remove(&key) else { continue };
            let effect = StoredEffect::read(&value)?;
            let row = EffectRow {
                key: [&owned[..], &key].concat(),
                connector: effect.connector,
                due: effect.due,
                value,
            };
            apply::insert_effect(tables, &row)?;
        }
        for (number, value) in
            self.exceptions.iter().filter(|(number, _)| history.state.exceptions.contains_key(number))
        {
            tables.put(TableName::Exceptions, format!("{}#{number}", self.id).as_bytes(), value);
        }
        Ok(lost)
    }

    /// Handles an entity whose state cannot be rebuilt. Its remaining data is kept, so that it accepts no messages, unless the order lets
    /// it start again from nothing.
    fn leave_closed(
        self,
        tables: &mut TableBatch<'_>,
        order: &SalvageRequest,
        rebuilt: &BTreeSet<[u8; 32]>,
    ) -> Result<Vec<String>, TransactionFailure> {
        let has_nothing_else = self.records.is_empty() && self.dedup.is_empty() && self.snapshot.is_none();
        if has_nothing_else && self.head.as_ref().is_some_and(|head| rebuilt.contains(&head.hash.0)) {
            // Its name is damaged: this is the place of another entity, which was rebuilt.
            return Ok(Vec::new());
        }
        if order.begin_anew.contains(&self.id) {
            return Ok(vec![
                "its state is lost, and it begins anew with its next message, as ordered".to_owned(),
            ]);
        }
        let owned = keys::owner_prefix(&self.id, 0);
        for (seq, frame) in &self.records {
            tables.put(TableName::Records, &keys::record(&owned, *seq), frame);
        }
        self.remember_ids(tables, order.at)?;
        // Without a place in the list of entities it would look as if it had never existed.
        let last = self.records.keys().next_back().copied().unwrap_or(1);
        let head = self.head.unwrap_or_else(|| StoredHead {
            seq: last,
            hash: Hash::default(),
            updated_at: order.at,
            ended: false,
            status: "lost".to_owned(),
            place: None,
            rest: None,
        });
        super::archive::replace_head(tables, &self.id, None, &head);
        Ok(vec![format!(
            "its state is lost, so it takes nothing in; salvage again with `--begin-anew {}` to let it begin anew",
            self.id
        )])
    }

    /// Keeps the records that lead to `seq` without a gap. The snapshot covers earlier ones.
    fn keep_linked(&mut self, seq: u64, lost: &mut Vec<String>) {
        let mut first = seq + 1;
        while let Some(frame) = self.records.get(&(first - 1)) {
            let hash = codec::record_hash(frame).ok();
            let next = self
                .records
                .get(&first)
                .filter(|_| first <= seq)
                .and_then(|next| codec::decode_record(next).ok());
            if next.is_some_and(|next| Some(next.prev) != hash) {
                break;
            }
            first -= 1;
        }
        let earlier = self.records.range(..first).count();
        self.records = self.records.split_off(&first);
        if earlier > 0 {
            lost.push(format!("its timeline begins with record {first}: of those before it some are missing; its state holds them"));
        }
    }

    /// Drops everything after record `seq` and lists the messages concerned: their senders must send them again.
    fn drop_later(&mut self, seq: u64, lost: &mut Vec<String>) -> Result<(), TransactionFailure> {
        let newest = self.records.keys().next_back().copied().unwrap_or(0);
        let mut messages = BTreeSet::new();
        for (of, frame) in self.records.split_off(&(seq + 1)) {
            let DedupKey { scope, id, .. } =
                DedupKey::of(&codec::decode_record(&frame).map_err(decode_error)?.envelope);
            messages.insert((of, format!("{scope} {id}")));
        }
        let mut kept = Vec::new();
        for (key, value) in std::mem::take(&mut self.dedup) {
            let (_, answer) =
                rows::read_dedup(&value).ok_or_else(|| rows::corruption_error("the id of a message"))?;
            let of = rows::read_answer(answer)?.seq;
            if of <= seq {
                kept.push((key, value));
            } else if let Some((scope, id)) = keys::read_text(&key) {
                messages.insert((of, format!("{scope} {}", String::from_utf8_lossy(id))));
            }
        }
        self.dedup = kept;
        let known = self.head.as_ref().map_or(0, |head| head.seq);
        let last = messages.iter().map(|(of, _)| *of).max().unwrap_or(0).max(newest).max(known);
        if last > seq {
            let named: Vec<_> =
                messages.into_iter().map(|(of, message)| format!("record {of}: {message}")).collect();
            lost.push(format!(
                "records {} to {last} are lost, and it stands at record {seq}; {}",
                seq + 1,
                named.join(", ")
            ));
        }
        Ok(())
    }

    /// Writes the deduplication entries: those found, and those that follow from its records.
    fn remember_ids(&self, tables: &mut TableBatch<'_>, now: Timestamp) -> Result<(), TransactionFailure> {
        let owned = keys::owner_prefix(&self.id, 0);
        let mut all = BTreeMap::new();
        for frame in self.records.values() {
            let record = codec::decode_record(frame).map_err(decode_error)?;
            let DedupKey { scope, id, expires } = DedupKey::of(&record.envelope);
            if expires.is_none_or(|expires| expires >= now) {
                let answer =
                    codec::encode(FrameSchema::Answer, &record.answer).map_err(rows::encode_error)?;
                all.insert(keys::dedup(&[], &scope, &id), rows::encode_dedup(expires, &answer));
            }
        }
        all.extend(self.dedup.iter().cloned());
        for (key, value) in all {
            let expires = rows::read_dedup(&value).and_then(|(expires, _)| expires);
            let key = [&owned[..], &key].concat();
            apply::store_dedup(tables, &DedupRow { key, value, expires }, None)?;
        }
        Ok(())
    }

    /// Builds the append that restores an entity to the end of `history`. `last` is its last record, if that was found.
    fn build_append(&self, history: &History, last: Option<&Record>) -> Append {
        let state = &history.state;
        let stands = self.head.as_ref().filter(|head| head.seq == state.seq);
        let (at, status) = match (last, stands) {
            (Some(last), _) => (last.envelope.at, last.answer.status.clone()),
            (None, Some(head)) => (head.updated_at, head.status.as_str().into()),
            (None, None) => (state.since, state.status.clone()),
        };
        let answer = Answer { seq: state.seq, status, verdict: Verdict::Applied };
        let flow = &state.correlation_id;
        Append {
            entity: self.id.clone(),
            epoch: history.epoch,
            seq: state.seq,
            prev: Hash::default(),
            hash: history.hash,
            frame: self.records.get(&state.seq).cloned().unwrap_or_default().into(),
            at,
            dedup: Vec::new(),
            answer,
            ended: state.ending.is_some(),
            rows: build_rows(&self.id, state, at),
            terms: if flow.is_empty() { Vec::new() } else { vec![format!("{FLOW}{flow}").into()] },
            index: None,
        }
    }
}

/// Builds the list rows for an entity in this state. The progress of its effects is unknown, so the other systems are asked about them
/// first.
fn build_rows(id: &EntityId, state: &State, at: Timestamp) -> RowChanges {
    let effects = state.pending.values().cloned().map(Change::Reissued);
    let timers =
        state.timers.iter().map(|(name, (_, due))| Change::TimerSet { name: name.clone(), due: *due });
    let exceptions = state.exceptions.values().cloned().map(Change::Opened);
    let envelope = Envelope {
        id: "salvage".into(),
        source: "operator".into(),
        subject: id.clone(),
        correlation_id: state.correlation_id.clone(),
        causation_id: None,
        traceparent: None,
        time: None,
        at,
        remember_ms: None,
        body: Body::Event(Event { name: "salvage".into(), data: Value::Null }),
        evidence: None,
    };
    let mut rows = RowChanges::of(&Record {
        seq: state.seq,
        epoch: Epoch::default(),
        prev: Hash::default(),
        envelope,
        changes: effects.chain(timers).chain(exceptions).collect(),
        answer: Answer { seq: state.seq, status: state.status.clone(), verdict: Verdict::Applied },
    });
    for row in &mut rows.opened {
        let triage = state.triage_of(row.exception.number).cloned().map(Box::new);
        row.context =
            ExceptionContext { status: state.status.clone(), triage, ..ExceptionContext::default() };
    }
    for timer in &mut rows.timers_set {
        timer.token = state.timers[&timer.name].0;
    }
    rows
}
