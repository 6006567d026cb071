//! Opens the store. Existing files are checked and never deleted, and every refusal says what to do.

use std::fmt;
use std::fs::File;
use std::io::Read as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use ::redb::backends::FileBackend;
use ::redb::{
    Builder, Database, DatabaseError, ReadTransaction, ReadableDatabase as _, StorageBackend,
    TableHandle as _,
};
use parking_lot::RwLock;
use syncline_base::clock;
use syncline_base::secret::private;
use syncline_base::telemetry::sample::sampled;
use syncline_model::id::SHARDS;

use super::backup::BackupView;
use super::control::{ControlFile, ControlFileState, ExpectedFiles, control_path, find_mismatch};
use super::layers::{Layer, PendingLayers, StoreView};
use super::log::{LastGroup, LogMark, UnappliedWrites, WriteAheadLog};
use super::offline::catch_panic;
use super::paced::{PacedWrite, RegionFill, merge_many_runs};
use super::refusal::{
    explain_damage, explain_error, explain_io_error, refuse, refuse_incomplete, refuse_missing,
};
use super::runs::{self, RunCache};
use super::tables::{ID, LAYOUT, MARK, TableName, make_durable, settle};
use super::{RedbOptions, TransactionFailure};
use crate::Error;

/// The version of the store's layout.
const FORMAT: u32 = 3;

/// The layouts before there were runs; the first had no log either. Their rows stay where they are, so such a store is upgraded when it is
/// opened.
const WITHOUT_RUNS: [u32; 2] = [1, 2];

type Opener = Box<dyn Fn() -> Result<OpenedStore, Error> + Send + Sync>;

/// A store that was just opened.
pub(super) struct OpenedStore {
    database: Database,
    /// The file of the tables, opened a second time to flush it.
    file: Option<File>,
    log: WriteAheadLog,
    held: UnappliedWrites,
    control: ControlFile,
    /// True if damage was found in it before.
    is_damaged: bool,
}

/// A store in use: the tables, and the writes that only the log holds.
struct LayeredStore {
    database: Arc<Database>,
    /// The file of the tables, opened a second time to flush it.
    file: Option<Arc<File>>,
    layers: PendingLayers,
    runs: RunCache,
    /// `None` in a store that is only read.
    control: Option<ControlFile>,
}

impl LayeredStore {
    fn new(
        database: Database,
        file: Option<File>,
        layers: PendingLayers,
        control: Option<ControlFile>,
    ) -> Self {
        Self {
            database: Arc::new(database),
            file: file.map(Arc::new),
            layers,
            runs: RunCache::default(),
            control,
        }
    }
}

/// The store shared by readers and the writer, and the function that reopens it after an I/O error.
pub(super) struct SharedStore {
    store: RwLock<Option<LayeredStore>>,
    opener: Opener,
    /// True if damage is known, also from before the start.
    damaged: AtomicBool,
    /// True if the running check of the whole store has found damage. Also true while no check runs.
    found_damage: AtomicBool,
}

impl fmt::Debug for SharedStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SharedStore").finish_non_exhaustive()
    }
}

impl SharedStore {
    /// Shares a store that was just opened; `opener` opens it again. Also returns the log and, if the last process ended while it was writing
    /// a part of the log to the tables, the mark up to which that part goes. Until it is written, that part is laid over the tables.
    pub(super) fn new(opened: OpenedStore, opener: Opener) -> (Self, WriteAheadLog, Option<LogMark>) {
        let OpenedStore { database, file, log, held, control, is_damaged } = opened;
        if is_damaged {
            tracing::error!(
                alarm = true,
                "the store is known to be damaged; `syncline store status` and `syncline store verify` name what is concerned"
            );
        }
        let (mut layers, mut under_way) = (PendingLayers::default(), None);
        for (mark, layer) in held {
            if mark.generation == log.mark().generation {
                layers.active = layer;
            } else {
                assert!(layers.frozen.is_none(), "at most one full region may wait for the tables");
                (layers.frozen, under_way) = (Some(Arc::new(layer)), Some(mark));
            }
        }
        let store = LayeredStore::new(database, file, layers, Some(control));
        (Self::from_store(store, opener, is_damaged), log, under_way)
    }

    fn from_store(store: LayeredStore, opener: Opener, is_damaged: bool) -> Self {
        let (damaged, found_damage) = (AtomicBool::new(is_damaged), AtomicBool::new(true));
        Self { store: RwLock::new(Some(store)), opener, damaged, found_damage }
    }

    fn replace_store(&self, store: Option<LayeredStore>) -> Option<LayeredStore> {
        std::mem::replace(&mut *self.store.write(), store)
    }

    fn with_store<T>(
        &self,
        work: impl FnOnce(&LayeredStore) -> Result<T, TransactionFailure>,
    ) -> Result<T, TransactionFailure> {
        let store = self.store.read();
        work(store.as_ref().ok_or_else(not_open_error)?)
    }

    fn change_store<T>(&self, work: impl FnOnce(&mut LayeredStore) -> T) -> Result<T, TransactionFailure> {
        let mut store = self.store.write();
        store.as_mut().map(work).ok_or_else(not_open_error)
    }

    /// Runs `work` on a consistent view of the store. Writers wait meanwhile, so keep it short.
    pub(super) fn read<T>(
        &self,
        work: impl FnOnce(&StoreView<'_>) -> Result<T, TransactionFailure>,
    ) -> Result<T, TransactionFailure> {
        // The database library trusts pages that pass its own checks, and panics if their content is impossible.
        let read = || {
            self.with_store(|store| {
                work(&StoreView::new(store.database.begin_read()?, &store.layers, &store.runs))
            })
        };
        let outcome = catch_unwind(AssertUnwindSafe(read))
            .unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())));
        if outcome.as_ref().is_err_and(TransactionFailure::is_corrupt) {
            self.set_damaged();
        }
        outcome
    }

    /// Notes that damage was found. The next start knows it too.
    pub(super) fn set_damaged(&self) {
        self.found_damage.store(true, Ordering::Relaxed);
        if !self.damaged.swap(true, Ordering::Relaxed) {
            self.note_damage(true);
        }
    }

    /// Returns true if damage is known, also from before the start.
    pub(super) fn is_damaged(&self) -> bool {
        self.damaged.load(Ordering::Relaxed)
    }

    /// Begins a check of the whole store.
    pub(super) fn begin_check(&self) {
        self.found_damage.store(false, Ordering::Relaxed);
    }

    /// Ends a check of the whole store. If it has found nothing, earlier damage was repaired, or there was none.
    pub(super) fn end_check(&self) {
        if !self.found_damage.swap(true, Ordering::Relaxed) && self.damaged.swap(false, Ordering::Relaxed) {
            self.note_damage(false);
        }
    }

    fn note_damage(&self, is_damaged: bool) {
        let noted = self.with_store(|store| {
            store.control.as_ref().map_or(Ok(()), |control| control.note_damage(is_damaged))
        });
        if let Err(failure) = noted {
            tracing::warn!(%failure, is_damaged, "the next start will not know of the store's damage");
        }
    }

    /// Makes a group visible that is already in the log, as its `last` one.
    pub(super) fn publish(&self, group: Layer, last: LastGroup) -> Result<(), TransactionFailure> {
        self.with_store(|store| {
            if let Some(control) = &store.control {
                control.note_last_group(last);
            }
            Ok(())
        })?;
        self.change_store(|store| store.layers.active.absorb(group))
    }

    /// Freezes the layer over the tables, so that it can be written to them. New writes go into a new layer above it.
    pub(super) fn freeze(&self) -> Result<(), TransactionFailure> {
        self.change_store(|store| {
            assert!(store.layers.frozen.is_none(), "a part of the log is dropped that is not in the tables");
            store.layers.frozen = Some(Arc::new(std::mem::take(&mut store.layers.active)));
        })
    }

    /// Writes the frozen layer to the tables: everything that the log holds up to `mark`. Then merges runs. Keeps pace with `fill`.
    pub(super) fn settle_frozen(&self, mark: LogMark, fill: &RegionFill) -> Result<(), TransactionFailure> {
        let (database, file, frozen) = self.with_store(|store| {
            Ok((store.database.clone(), store.file.clone(), store.layers.frozen.clone()))
        })?;
        debug_assert!(frozen.is_some(), "a region must be frozen before it is marked as applied");
        let layer = frozen.unwrap_or_default();
        let mut work = PacedWrite::plan(&database, file.as_deref(), fill, &layer, mark)?;
        work.write_layer(&layer)?;
        self.change_store(|store| {
            let settled = store.layers.frozen.take();
            assert!(
                settled.is_none_or(|settled| Arc::ptr_eq(&settled, &layer)),
                "another part of the log is dropped than was written"
            );
        })?;
        drop(layer);
        if let Some(failure) = work.merge()? {
            sampled!(error, "", %failure, "damaged rows are left as they are; `syncline store verify` names what is concerned");
            self.set_damaged();
        }
        Ok(())
    }

    /// Writes `group` directly to the tables, which already have everything that the log holds.
    pub(super) fn settle_group(&self, group: &Layer, mark: LogMark) -> Result<(), TransactionFailure> {
        let database = self.with_store(|store| {
            let PendingLayers { active, frozen } = &store.layers;
            assert!(active.is_empty() && frozen.is_none(), "earlier writes would lie over later ones");
            Ok(store.database.clone())
        })?;
        settle(&database, group, mark)
    }

    /// Returns a consistent view of the whole store, which later writes do not change.
    pub(super) fn backup_view(&self) -> Result<BackupView, TransactionFailure> {
        self.with_store(|store| {
            debug_assert!(store.layers.active.is_empty(), "a backup would lack the newest writes");
            Ok(BackupView::new(store.database.begin_read()?, store.layers.frozen.clone()))
        })
    }

    /// Creates a store for reading only: `layer` is laid over the contents of `database`. It is not reopened when it fails.
    pub(super) fn read_only(database: Database, layer: Layer) -> Self {
        let layers = PendingLayers { active: layer, frozen: None };
        let store = LayeredStore::new(database, None, layers, None);
        Self::from_store(store, Box::new(|| Err(not_open_error().into_error())), false)
    }

    /// Returns true if the store is open. After an I/O error it may not be.
    pub(super) fn is_open(&self) -> bool {
        self.store.read().is_some()
    }

    /// Closes and reopens the store. After an I/O error the database library refuses all other calls, and only the files show what was
    /// written. The contents of the log go into the tables before anyone reads them: after a failed flush, the next one may report success
    /// without having written the data, so it must be written elsewhere.
    pub(super) fn reopen(&self) -> Option<WriteAheadLog> {
        drop(self.replace_store(None));
        let opened =
            (self.opener)().and_then(|OpenedStore { database, file, mut log, held, control, .. }| {
                for (mark, layer) in held {
                    settle(&database, &layer, mark).map_err(TransactionFailure::into_error)?;
                    merge_many_runs(&database, &layer, mark).map_err(TransactionFailure::into_error)?;
                }
                log.switch_region();
                Ok((LayeredStore::new(database, file, PendingLayers::default(), Some(control)), log))
            });
        match opened {
            Ok((store, log)) => {
                self.replace_store(Some(store));
                Some(log)
            }
            Err(error) => {
                sampled!(error, "", %error, "the store did not open again; the next call tries once more");
                None
            }
        }
    }

    /// Writes everything in the log to the tables, and closes the store for good.
    pub(super) fn shut(&self, log: Option<WriteAheadLog>) -> Result<(), Error> {
        let Some(LayeredStore { database, layers, .. }) = self.replace_store(None) else { return Ok(()) };
        let unclean = |how: String| Error::Unavailable(format!("the store did not close cleanly: {how}"));
        if let Some(log) = log {
            assert!(layers.frozen.is_none(), "the log is cleared, and a part of it is not in the tables");
            let mark = LogMark { in_use: false, ..log.mark() };
            let settled = catch_panic(|| {
                merge_many_runs(&database, &layers.active, mark)?;
                settle(&database, &layers.active, mark)
            });
            let cleared = settled.and_then(|()| log.clear());
            cleared.map_err(|failure| unclean(failure.to_string()))?;
        }
        let closed = Arc::into_inner(database).map_or(Ok(()), Database::close);
        closed.map_err(|error| unclean(error.to_string()))
    }
}

fn not_open_error() -> TransactionFailure {
    TransactionFailure::Io("the store is not open".to_owned())
}

/// Opens or creates the store at `path`.
pub(super) fn open_file(path: &Path, options: &RedbOptions) -> Result<OpenedStore, Error> {
    let database = open_tables(path, options)?;
    let open = |beside: &Path| -> Result<Box<dyn StorageBackend>, Error> {
        let opened = private::options().read(true).write(true).create(true).truncate(false).open(beside);
        let file = opened.map_err(|error| refuse(beside, &explain_io_error(beside, &error)))?;
        let file = FileBackend::new(file).map_err(|error| refuse(beside, &explain_error(beside, &error)))?;
        Ok(Box::new(file))
    };
    let (log, control) = (log_path(path), control_path(path));
    let files = [open(&log)?, open(&control)?];
    for file in [path, &log, &control] {
        // Earlier releases made these files readable for everybody. Where the permissions cannot be changed, the store works all the same.
        let _ = private::restrict(file);
    }
    flush_directory(path)?;
    // On other systems a flush through this file could hide a failure from the database library.
    let file = cfg!(target_os = "linux").then(|| File::open(path).ok()).flatten();
    Ok(OpenedStore { file, ..attach_log(path, database, files, options)? })
}

/// Returns the path of the log that belongs to the store at `path`.
pub(super) fn log_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".log");
    PathBuf::from(name)
}

/// Returns the files that exist of the store at `path`, without its tables.
pub(super) fn find_files_beside(path: &Path) -> Vec<PathBuf> {
    [log_path(path), control_path(path)].into_iter().filter(|file| file.exists()).collect()
}

/// Opens the log and the control file of `database`, checks that they belong to it and are complete, and marks the log as in use.
fn attach_log(
    path: &Path,
    database: Database,
    [log, control]: [Box<dyn StorageBackend>; 2],
    options: &RedbOptions,
) -> Result<OpenedStore, Error> {
    let refuse_failed = |failure: TransactionFailure| match failure {
        TransactionFailure::Io(how) => refuse(path, &format!("reading or writing it failed: {how}")),
        other => refuse_incomplete(path, &other.to_string()),
    };
    let stated = read_expected_files(&database).map_err(refuse_failed)?;
    let control = ControlFile::new(control);
    let found = control.read().map_err(refuse_failed)?;
    let mut log = WriteAheadLog::new(log, stated.mark.unwrap_or_default()).map_err(refuse_failed)?;
    if let Some(problem) = find_mismatch(path, stated, &log, found).map_err(refuse_failed)? {
        return Err(refuse_incomplete(path, &problem));
    }
    // The control file of a store that was never opened is left over from the one that was here before it.
    let contents = found.contents().filter(|_| stated.mark.is_some());
    // The size of an empty log can be changed.
    let mark = match stated.mark {
        Some(mark) if mark.in_use => mark,
        kept => LogMark { region: options.log_bytes, ..kept.unwrap_or_default() },
    };
    log.set_region(mark.region);
    let held = log.recover(contents.and_then(|contents| contents.last)).map_err(|failure| match failure {
        TransactionFailure::Corrupt(how) => {
            refuse_incomplete(path, &format!("{}: {how}", log_path(path).display()))
        }
        other => refuse_failed(other),
    })?;
    let id = stated.id.unwrap_or_else(clock::seed);
    if contents.is_none_or(|contents| contents.id != id) {
        if found != ControlFileState::Missing {
            let found = control_path(path);
            tracing::warn!(file = %found.display(), "control file of an earlier store, or damaged: replaced; nothing is lost");
        }
        control.create(id).map_err(refuse_failed)?;
    }
    // From here on the tables demand the control file.
    if !mark.in_use || stated.id.is_none() {
        let mut identity = Layer::default();
        identity.put(TableName::Meta, ID, Some(&id.to_be_bytes()));
        settle(&database, &identity, LogMark { in_use: true, ..mark }).map_err(refuse_failed)?;
    }
    let is_damaged = contents.is_some_and(|contents| contents.is_damaged);
    Ok(OpenedStore { database, file: None, log, held, control, is_damaged })
}

/// Reads the store's id and log mark from `database`; the log and the control file must match them.
pub(super) fn read_expected_files(database: &Database) -> Result<ExpectedFiles, TransactionFailure> {
    let meta = database.begin_read()?.open_table(TableName::Meta.definition())?;
    let damaged = || TransactionFailure::Corrupt("how far its log is applied cannot be read".to_owned());
    let mark = meta.get(MARK)?.map(|mark| LogMark::read(mark.value()).ok_or_else(damaged)).transpose()?;
    let id = meta.get(ID)?.map(|id| id.value().try_into().map(u64::from_be_bytes));
    Ok(ExpectedFiles { mark, id: id.transpose().map_err(|_length| damaged())? })
}

/// Opens or creates the tables at `path`.
fn open_tables(path: &Path, options: &RedbOptions) -> Result<Database, Error> {
    // Another process may be creating the store at this moment. It creates the tables first, so look for them last.
    let beside = find_files_beside(path);
    if !path.exists() {
        if beside.is_empty() {
            return create(path, options);
        }
        return Err(refuse_missing(path, &beside));
    }
    let length = path.metadata().map_or(0, |found| if found.is_file() { found.len() } else { u64::MAX });
    if length == 0 {
        let problem =
            "the file is empty, though a store never is: if this node has never run, remove the file";
        return Err(refuse_incomplete(path, problem));
    }
    let is_damaged = ControlFileState::load(path).contents().is_some_and(|contents| contents.is_damaged);
    let is_checked = options.should_verify(length, is_damaged);
    if is_checked {
        read_ahead(path);
    }
    let database = open_database(path, || builder(options, is_checked).open(path))?;
    check_or_initialise(path, database, options)
}

/// Reads a file once from beginning to end. A check reads it in any order, which takes far longer if the file is not in memory.
fn read_ahead(path: &Path) {
    let mut part = vec![0; 1 << 20];
    if let Ok(mut file) = File::open(path) {
        while file.read(&mut part).is_ok_and(|read| read > 0) {}
    }
}

/// Creates a new store under a temporary name, so that a crash leaves either a complete store or none.
fn create(path: &Path, options: &RedbOptions) -> Result<Database, Error> {
    let mut name = path.as_os_str().to_owned();
    name.push(".new");
    let new = PathBuf::from(name);
    // The database library would make the file readable for everybody. Another process may be creating a store here too, so do not
    // truncate.
    private::options()
        .append(true)
        .create(true)
        .open(&new)
        .map_err(|error| refuse(path, &explain_io_error(path, &error)))?;
    let database = open_database(&new, || builder(options, true).create(&new))?;
    let database = check_or_initialise(&new, database, options)?;
    // Any other process creating a store must hold the lock on the new file, so this check and the renaming are one step.
    if path.exists() {
        drop(database);
        return open_tables(path, options);
    }
    let failed = |error: std::io::Error| refuse(path, &format!("it could not be created: {error}"));
    std::fs::rename(&new, path).map_err(failed)?;
    flush_directory(path)?;
    Ok(database)
}

/// Flushes the directory that contains `path`, so that the names of its files are durable.
pub(super) fn flush_directory(path: &Path) -> Result<(), Error> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(directory.unwrap_or_else(|| Path::new(".")))
        .and_then(|dir| dir.sync_all())
        .map_err(|error| refuse(path, &format!("it could not be created: {error}")))
}

/// Returns the settings of the database library. `is_checked`: verify every checksum.
fn builder(options: &RedbOptions, is_checked: bool) -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(options.cache_bytes).set_check_integrity_on_open(is_checked);
    builder
}

/// Opens the store on backends for the tables, the log and the control file, for tests that simulate power failures or full disks.
pub(super) fn open_backend<B: StorageBackend>(
    [tables, log, control]: [B; 3],
    place: &Path,
    options: &RedbOptions,
) -> Result<OpenedStore, Error> {
    let is_checked = options.should_verify(tables.len().unwrap_or(u64::MAX), false);
    let database = open_database(place, || builder(options, is_checked).create_with_backend(tables))?;
    let database = check_or_initialise(place, database, options)?;
    attach_log(place, database, [Box::new(log), Box::new(control)], options)
}

/// Opens a database and turns a panic into an error: the database library may panic on a file that was damaged.
fn open_database(
    path: &Path,
    open: impl FnOnce() -> Result<Database, DatabaseError>,
) -> Result<Database, Error> {
    match catch_unwind(AssertUnwindSafe(open)) {
        Ok(Ok(database)) => Ok(database),
        Ok(Err(error)) => Err(refuse(path, &explain_error(path, &error))),
        Err(panic) => Err(refuse(
            path,
            &explain_damage(path, &TransactionFailure::from_panic(panic.as_ref()).to_string()),
        )),
    }
}

/// Checks that `database` is a store of this program, or initialises it if it is empty.
fn check_or_initialise(path: &Path, database: Database, options: &RedbOptions) -> Result<Database, Error> {
    let outcome = catch_unwind(AssertUnwindSafe(|| find_problem(&database, options)))
        .unwrap_or_else(|panic| Err(TransactionFailure::from_panic(panic.as_ref())));
    match outcome {
        Ok(None) => Ok(database),
        Ok(Some(reason)) => Err(refuse(path, &reason)),
        Err(TransactionFailure::Io(how)) => {
            Err(refuse(path, &format!("reading or writing it failed: {how}")))
        }
        Err(failure) => Err(refuse(path, &explain_damage(path, &failure.to_string()))),
    }
}

/// Returns the reason to refuse `database`, if there is one. Initialises an empty one.
fn find_problem(database: &Database, options: &RedbOptions) -> Result<Option<String>, TransactionFailure> {
    let read = database.begin_read()?;
    let tables: Vec<String> = read.list_tables()?.map(|table| table.name().to_owned()).collect();
    if tables.is_empty() {
        drop(read);
        return initialise(database, options).map(|()| None);
    }
    if !tables.iter().any(|table| table == "meta") {
        return Ok(Some("this is a database of another program: correct the path".to_owned()));
    }
    let meta = read.open_table(TableName::Meta.definition())?;
    let value = |name: &str| -> Result<Option<Vec<u8>>, TransactionFailure> {
        Ok(meta.get(name.as_bytes())?.map(|value| value.value().to_vec()))
    };
    let (format, is_older) = (value("format")?, is_without_runs(&read)?);
    if !is_older && format.as_deref() != Some(&FORMAT.to_be_bytes()[..]) {
        return Ok(Some(describe_format(&format.unwrap_or_default())));
    }
    let shards = value("shards")?.unwrap_or_default();
    if shards != SHARDS.to_be_bytes() {
        return Ok(Some(format!(
            "it was made for another number of shards ({shards:?}, this program has {SHARDS}): a store keeps its number for \
             life; use the program that made it"
        )));
    }
    let cluster = value("cluster")?.unwrap_or_default();
    match &options.cluster {
        Some(wanted) if !cluster.is_empty() && wanted.as_bytes() != cluster => Ok(Some(format!(
            "it belongs to cluster `{}`, not to `{wanted}`: correct the path or the cluster's name",
            String::from_utf8_lossy(&cluster)
        ))),
        _ if is_older => upgrade(database).map(|()| None),
        _ => Ok(None),
    }
}

fn describe_format(found: &[u8]) -> String {
    format!(
        "its store format is {found:?}, this program reads {FORMAT}: use the release that wrote it, or migrate it"
    )
}

/// Returns the reason to refuse a store that a later release wrote. Its rows may be in places that this one does not know.
pub(super) fn find_later_format(database: &Database) -> Result<Option<String>, TransactionFailure> {
    let format = database.begin_read()?.open_table(TableName::Meta.definition())?.get(LAYOUT)?;
    let later = format.filter(|format| *format.value() > FORMAT.to_be_bytes()[..]);
    Ok(later.map(|format| describe_format(format.value())))
}

/// Returns true if the store has a layout from before there were runs.
pub(super) fn is_without_runs(disk: &ReadTransaction) -> Result<bool, TransactionFailure> {
    let format = disk.open_table(TableName::Meta.definition())?.get(LAYOUT)?;
    Ok(format.is_some_and(|format| WITHOUT_RUNS.iter().any(|older| format.value() == older.to_be_bytes())))
}

/// Gives a store the current layout. Older releases refuse it from then on.
fn upgrade(database: &Database) -> Result<(), TransactionFailure> {
    let mut transaction = database.begin_write()?;
    make_durable(&mut transaction);
    runs::create_lists(&transaction)?;
    transaction.open_table(TableName::Meta.definition())?.insert(LAYOUT, &FORMAT.to_be_bytes()[..])?;
    Ok(transaction.commit()?)
}

pub(super) fn initialise(database: &Database, options: &RedbOptions) -> Result<(), TransactionFailure> {
    let mut transaction = database.begin_write()?;
    make_durable(&mut transaction);
    for name in TableName::ALL {
        transaction.open_table(name.definition())?;
    }
    runs::create_lists(&transaction)?;
    {
        let mut meta = transaction.open_table(TableName::Meta.definition())?;
        meta.insert(LAYOUT, &FORMAT.to_be_bytes()[..])?;
        meta.insert(&b"shards"[..], &SHARDS.to_be_bytes()[..])?;
        meta.insert(&b"cluster"[..], options.cluster.as_deref().unwrap_or_default().as_bytes())?;
    }
    transaction.commit()?;
    Ok(())
}
