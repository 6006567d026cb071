//! Checks a store that no node has open, without changing it.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use ::redb::backends::InMemoryBackend;
use ::redb::{Builder, Database, ReadableDatabase as _, StorageBackend};

use super::TransactionFailure;
use super::check;
use super::control::{ControlFileState, ExpectedFiles, find_mismatch};
use super::layers::{Layer, PendingLayers, StoreView};
use super::log::{GroupRemains, WriteAheadLog, describe_lost_end};
use super::open::{self, SharedStore};
use super::refusal::{refuse, refuse_missing};
use super::runs::RunCache;
use super::tables::TableName;
use super::untouched::CopyOnWriteFile;
use crate::{CheckCursor, CheckProgress, DamageFinding, Error};

/// The result of a check.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct VerifyReport {
    /// Number of entities checked.
    pub entities: u64,
    /// The damage found, sorted by entity.
    pub damage: Vec<DamageFinding>,
}

/// A store opened for reading only, and the damage to its files.
pub(super) struct OfflineStore {
    /// `None` if the database cannot be opened at all.
    pub(super) database: Option<Database>,
    /// The groups of the log that the database lacks.
    pub(super) log: Vec<GroupRemains>,
    pub(super) damage: Vec<DamageFinding>,
    /// The missing parts of the files, whose contents are unknown.
    pub(super) missing: Vec<String>,
    /// True if the database itself is damaged, not only its log.
    pub(super) are_tables_damaged: bool,
}

/// Checks the store at `path` and its log: every frame, chain, list and checksum. Reads everything and writes nothing.
///
/// # Errors
/// [`Error::Open`] if there is no store, or another process has it open. Damage is not an error but part of the result.
pub fn verify(path: &Path) -> Result<VerifyReport, Error> {
    let OfflineStore { database, log, mut damage, missing, .. } = open(path)?;
    damage.extend(missing.into_iter().map(damage_of_store));
    let mut entities = 0;
    if let Some(database) = database {
        let mut rows = Layer::default();
        for group in log {
            rows.absorb(group.rows);
        }
        let shared = SharedStore::read_only(database, rows);
        let mut place = Some(CheckCursor::default());
        while let Some(from) = place {
            let checked = check::check_part(&shared, &from).unwrap_or_else(|failure| CheckProgress {
                damage: vec![damage_of_store(format!("a part of the store cannot be read: {failure}"))],
                next: from.next_table(TableName::ALL.len()),
                ..CheckProgress::default()
            });
            entities += checked.entities;
            damage.extend(checked.damage);
            place = checked.next;
        }
        match shared.read(check::check_counters) {
            Ok(found) => damage.extend(found),
            Err(failure) => {
                damage.push(damage_of_store(format!("the counters cannot be compared: {failure}")));
            }
        }
        // Closing it may panic, as reading may.
        let _ = catch_panic(|| {
            drop(shared);
            Ok(())
        });
    }
    let damage: BTreeSet<DamageFinding> = damage.into_iter().collect();
    Ok(VerifyReport { entities, damage: damage.into_iter().collect() })
}

fn damage_of_store(problem: String) -> DamageFinding {
    DamageFinding { entity: None, problem }
}

/// Returns true if there is a store at `path`, or another of its files.
pub fn exists(path: &Path) -> bool {
    path.is_file() || !open::find_files_beside(path).is_empty()
}

/// Opens the files of a store for reading, as far as possible.
pub(super) fn open(path: &Path) -> Result<OfflineStore, Error> {
    let is_empty = |path: &Path| path.metadata().map_or(0, |found| found.len()) == 0;
    let (mut damage, mut missing) = (Vec::new(), Vec::new());
    let beside = open::find_files_beside(path);
    if !path.exists() && !beside.is_empty() && is_empty(&open::log_path(path)) {
        return Err(refuse_missing(path, &beside));
    }
    // Without the tables, the log still has what was acknowledged last.
    let database = if is_empty(path) && !is_empty(&open::log_path(path)) {
        missing.push(format!("{} is missing, and with it everything that is not in the log", path.display()));
        None
    } else {
        open_tables(path, &mut damage)?
    };
    let stated =
        database.as_ref().map(|database| catch_panic(|| open::read_expected_files(database))).transpose();
    let stated = stated.unwrap_or_else(|failure| {
        damage.push(damage_of_store(format!("{}: {failure}", path.display())));
        None
    });
    let are_tables_damaged = !damage.is_empty();
    if let Some(Ok(Some(reason))) =
        database.as_ref().filter(|_| !are_tables_damaged).map(open::find_later_format)
    {
        return Err(refuse(path, &reason));
    }
    let log = read_log(path, stated, &mut damage, &mut missing)?;
    Ok(OfflineStore { database, log, damage, missing, are_tables_damaged })
}

/// Opens the database first with all checksums; then, damaged or not, without them, so that the damage can be described.
fn open_tables(path: &Path, damage: &mut Vec<DamageFinding>) -> Result<Option<Database>, Error> {
    if let Err(how) = open_database(path, true)? {
        damage.push(damage_of_store(format!("{} is damaged: {how}", path.display())));
    }
    Ok(match open_database(path, false)? {
        Ok(database) => Some(database),
        Err(how) => {
            damage.push(damage_of_store(format!("{} cannot be opened: {how}", path.display())));
            None
        }
    })
}

/// Opens the database without writing to its file. The inner error describes the damage.
fn open_database(path: &Path, with_checksums: bool) -> Result<Result<Database, String>, Error> {
    let file = CopyOnWriteFile::open(path).map_err(|error| match error.kind() {
        std::io::ErrorKind::ResourceBusy => {
            refuse(path, "a node has it open: stop it first, or ask it with `syncline store status`")
        }
        std::io::ErrorKind::NotFound => {
            refuse(path, "there is no store: name a node's data_dir, or the file")
        }
        _ => refuse(path, &error.to_string()),
    })?;
    if ::redb::StorageBackend::len(&file).is_ok_and(|length| length == 0) {
        return Err(refuse(path, "the file is empty, though a store never is: restore a backup"));
    }
    let opened = catch_unwind(AssertUnwindSafe(|| {
        Builder::new().set_check_integrity_on_open(with_checksums).create_with_backend(file)
    }));
    Ok(match opened {
        Ok(Ok(database)) => Ok(database),
        Ok(Err(error)) => Err(error.to_string()),
        Err(panic) => Err(TransactionFailure::from_panic(panic.as_ref()).to_string()),
    })
}

/// Runs `work` and turns a panic, which a damaged file may cause, into an error.
pub(super) fn catch_panic<T>(
    work: impl FnOnce() -> Result<T, TransactionFailure>,
) -> Result<T, TransactionFailure> {
    catch_unwind(AssertUnwindSafe(work))
        .unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())))
}

/// Reads the groups of the log that the tables lack. `stated` is the log's mark and id according to the tables, if they can be read.
fn read_log(
    path: &Path,
    stated: Option<ExpectedFiles>,
    damage: &mut Vec<DamageFinding>,
    missing: &mut Vec<String>,
) -> Result<Vec<GroupRemains>, Error> {
    let beside = open::log_path(path);
    let file: Box<dyn StorageBackend> = match CopyOnWriteFile::open(&beside) {
        Ok(file) => Box::new(file),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Box::new(InMemoryBackend::new()),
        Err(error) => return Err(refuse(&beside, &error.to_string())),
    };
    let mark = stated.and_then(|stated| stated.mark);
    let mut log =
        WriteAheadLog::new(file, mark.unwrap_or_default()).map_err(TransactionFailure::into_error)?;
    if mark.is_none() {
        log.guess_region(super::RedbOptions::default().log_bytes).map_err(TransactionFailure::into_error)?;
    }
    let control = ControlFileState::load(path);
    match stated {
        Some(stated) => {
            let problem =
                find_mismatch(path, stated, &log, control).map_err(TransactionFailure::into_error)?;
            missing.extend(problem.map(|problem| format!("{}: {problem}", path.display())));
            if log.is_empty() || mark.is_none_or(|mark| !mark.in_use) {
                return Ok(Vec::new());
            }
        }
        None if log.rewind().map_err(TransactionFailure::into_error)? => {}
        None => {
            // A node that was stopped leaves an empty log.
            if !log.is_empty() {
                missing.push(format!(
                    "{}: it has no groups, and nobody knows whether it had any",
                    beside.display()
                ));
            }
            return Ok(Vec::new());
        }
    }
    let last = control.contents().and_then(|contents| contents.last);
    let end = log.mark().number;
    let groups = match log.read_remains(last) {
        Ok(groups) => groups,
        Err(TransactionFailure::Corrupt(how)) => {
            missing.push(format!("{}: {how}", beside.display()));
            return Ok(Vec::new());
        }
        Err(failure) => return Err(failure.into_error()),
    };
    let end = groups.last().map_or(end, |group| group.number);
    missing.extend(describe_lost_end(end, last).map(|loss| format!("{}: {loss}", beside.display())));
    let acknowledged = last.map_or(0, |last| last.number);
    for group in groups.iter().filter(|group| !group.is_whole) {
        describe_group(group, group.number == end && end > acknowledged, damage);
    }
    Ok(groups)
}

/// Describes a group of the log that is not whole. One that is complete all the same loses no data, but the node does not start with it.
fn describe_group(group: &GroupRemains, may_be_cut_off: bool, damage: &mut Vec<DamageFinding>) {
    let number = group.number;
    damage.push(damage_of_store(if may_be_cut_off {
        format!("group {number} of the log, its last, is not whole: a crash cut it off, and then nobody was told of it, or it was damaged since")
    } else {
        format!("group {number} of the log is damaged, and it was acknowledged")
    }));
    let entities: BTreeSet<_> = TableName::ALL
        .iter()
        .flat_map(|name| group.rows.iter_writes(*name).filter_map(|(key, _)| check::read_owner(*name, key)))
        .collect();
    let of = |entity| DamageFinding {
        entity: Some(entity),
        problem: format!("group {number} of the log, which is not whole, changed it"),
    };
    damage.extend(entities.into_iter().map(of));
}

/// Reads `database` without any layers.
pub(super) fn read_tables<T>(
    database: &Database,
    work: impl FnOnce(&StoreView<'_>) -> Result<T, TransactionFailure>,
) -> Result<T, TransactionFailure> {
    catch_panic(|| {
        work(&StoreView::new(database.begin_read()?, &PendingLayers::default(), &RunCache::default()))
    })
}
