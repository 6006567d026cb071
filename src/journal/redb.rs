//! The journal on one machine: an embedded database file with a write-ahead log beside it, one writing thread, and one flush for all
//! waiting writes (group commit).
//!
//! An answered write is durable: it survives the end of the process and a power failure, if the disk honours flushes. Writes go into the log
//! (`log`), are laid over the tables in memory (`layers`), and reach the tables a region of the log at a time (`paced`); the largest tables keep them in sorted `runs`. A third file (`control`) identifies the two, and
//! shows whether the log has lost its end. Keys and values are plain bytes (`journal::keys`, `rows`), so the database library does not determine
//! the stored format.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use syncline_base::intake::IntakeStore;
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_model::time::Timestamp;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::{
    Append, AppendResult, CheckCursor, CheckProgress, CompactionCounts, EntitySnapshot, EntityStore, Error,
    ExceptionFilter, Grant, IndexRow, JournalHead, NOTES_MAX, OperationsStore, OutboxStore, QueueDepth,
    ShardOwnership, StoredHistory, TimerStore, listed,
};
use crate::archive::{CountedPart, ScanPart, ScannedHead};
use crate::index::encode_list;
use crate::rules::{check_note, too_many_notes_error};

mod apply;
mod archive;
mod backup;
mod check;
mod control;
mod copy;
mod cursor;
mod inline;
mod intake;
mod layers;
mod log;
mod offline;
mod open;
mod paced;
mod pages;
mod prepared;
mod read;
mod readers;
mod refusal;
mod rest;
mod rewrite;
mod runs;
mod salvage;
pub mod side_file;
mod table_name;
mod tables;
mod untouched;
mod writer;

pub use backup::BackupFile;
pub(crate) use backup::BackupWriter;
pub use copy::{StoreFile, set_aside};
use inline::InlineLoads;
use layers::StoreView;
pub use offline::{VerifyReport, exists, verify};
use open::{OpenedStore, SharedStore};
use prepared::PreparedAppend;
use readers::ReaderThreads;
pub use rewrite::RewriteRows;
pub use salvage::{SALVAGED, SalvageReport, SalvageRequest, salvage};
use tables::TableBatch;
pub(crate) use tables::TableName;
use writer::{WriteWaiter, Writer, WriterMessage};

/// The time for which dropping the journal waits for its thread, so that the same process can open the file again.
const DROP_WAIT: Duration = Duration::from_secs(5);

/// Pause before the writer is asked again for a consistent view of the store.
const VIEW_PAUSE: Duration = Duration::from_millis(50);

/// Pause between two parts of a compaction. Without it, removals would fill the log faster than the tables take them, and appends would wait.
const COMPACTION_PAUSE: Duration = Duration::from_millis(10);

/// The settings with which a store is opened.
#[derive(Debug, Clone)]
pub struct RedbOptions {
    /// Size of the page cache, in bytes.
    pub cache_bytes: usize,
    /// Maximum number of writes waiting for the writing thread; further callers wait before they can queue theirs.
    pub queue_max: usize,
    /// The cluster to which the store must belong; a new store is marked with it. `None`: any.
    pub cluster: Option<String>,
    /// Opening verifies every checksum of a table file up to this size, which takes about a second for a gigabyte; of a larger one only if
    /// damage is known. 0: never.
    pub checked_bytes: u64,
    /// Size of each of the two regions of the log in bytes, a multiple of 512. Up to this much waits to be written to the tables, in memory
    /// too, and both regions are read at the start after a crash. A store that was not closed keeps its size.
    pub log_bytes: u64,
}

impl Default for RedbOptions {
    fn default() -> Self {
        Self {
            cache_bytes: 256 << 20,
            queue_max: 4_096,
            cluster: None,
            checked_bytes: 1 << 30,
            log_bytes: 32 << 20,
        }
    }
}

impl RedbOptions {
    /// Returns true if a table file of `length` bytes is verified when it is opened.
    fn should_verify(&self, length: u64, is_damaged: bool) -> bool {
        length <= self.checked_bytes || (is_damaged && self.checked_bytes > 0)
    }
}

/// The journal in one database file, which only one process at a time can open.
pub struct Redb {
    shared: Arc<SharedStore>,
    loads: Arc<InlineLoads>,
    readers: ReaderThreads,
    first_wake: rest::FirstWake,
    queue: Option<mpsc::Sender<WriterMessage>>,
    thread: Mutex<Option<JoinHandle<Result<(), Error>>>>,
    /// Disconnected when the thread ends.
    ended: Mutex<std::sync::mpsc::Receiver<()>>,
}

impl fmt::Debug for Redb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Redb").finish_non_exhaustive()
    }
}

/// The reason why a transaction failed.
#[derive(Debug, thiserror::Error)]
enum TransactionFailure {
    /// The call is refused. It has written nothing, and other calls of the group continue.
    #[error("{0}")]
    Refused(Error),
    /// The file could not be read or written.
    #[error("the store failed: {0}")]
    Io(String),
    /// Stored data is corrupt.
    #[error("{0}")]
    Corrupt(String),
}

impl From<Error> for TransactionFailure {
    fn from(error: Error) -> Self {
        match error {
            Error::Corrupt(text) => Self::Corrupt(text),
            Error::Unavailable(text) => Self::Io(text),
            refusal @ (Error::Fenced { .. }
            | Error::Conflict { .. }
            | Error::Suspect { .. }
            | Error::Archived { .. }
            | Error::Open(_)) => Self::Refused(refusal),
        }
    }
}

macro_rules! failure_from {
    ($($error:ty),*) => {$(
        impl From<$error> for TransactionFailure {
            fn from(error: $error) -> Self {
                match ::redb::Error::from(error) {
                    ::redb::Error::Corrupted(text) => Self::Corrupt(text),
                    other => Self::Io(other.to_string()),
                }
            }
        }
    )*};
}

failure_from!(::redb::StorageError, ::redb::TableError, ::redb::TransactionError, ::redb::CommitError);

impl TransactionFailure {
    fn from_panic(panic: &(dyn std::any::Any + Send)) -> Self {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("no message");
        Self::Corrupt(format!("the database library stopped: {text}"))
    }

    fn is_corrupt(&self) -> bool {
        matches!(self, Self::Corrupt(_))
    }

    fn into_error(self) -> Error {
        match self {
            Self::Refused(error) => error,
            Self::Corrupt(text) => Error::Corrupt(text),
            broken @ Self::Io(_) => Error::Unavailable(broken.to_string()),
        }
    }
}

/// Returns [`Error::Fenced`] unless `held` is the `current` epoch and the shard is still held.
fn check_epoch(shard: ShardId, held: Epoch, current: (Epoch, bool)) -> Result<(), Error> {
    if current == (held, true) { Ok(()) } else { Err(Error::Fenced { shard, held, current: current.0 }) }
}

impl Redb {
    /// Opens the store at `path`, or creates it. Blocks while the file is read.
    ///
    /// # Errors
    /// [`Error::Open`] names the path, the reason (locked, damaged, incomplete, not a store, no permission) and what to do. Nothing is
    /// deleted or overwritten.
    pub fn open(path: impl AsRef<Path>, options: RedbOptions) -> Result<Self, Error> {
        let path = path.as_ref().to_owned();
        let opened = open::open_file(&path, &options)?;
        Self::start(opened, options, move |options| open::open_file(&path, options))
    }

    /// Opens the store on the storage that `backend` returns for the tables, the log and the control file. It is called again after an I/O
    /// error. For tests that simulate power failures or full disks.
    pub fn open_on<B: ::redb::StorageBackend>(
        backend: impl Fn() -> [B; 3] + Send + Sync + 'static,
        options: RedbOptions,
    ) -> Result<Self, Error> {
        let open = move |options: &RedbOptions| open::open_backend(backend(), Path::new("backend"), options);
        Self::start(open(&options)?, options, open)
    }

    /// Starts the writing thread. After an I/O error `open` opens the store again, without a check, because callers wait.
    fn start(
        opened: OpenedStore,
        options: RedbOptions,
        open: impl Fn(&RedbOptions) -> Result<OpenedStore, Error> + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let (queue_max, again) = (options.queue_max, RedbOptions { checked_bytes: 0, ..options });
        let (shared, log, under_way) = SharedStore::new(opened, Box::new(move || open(&again)));
        let shared = Arc::new(shared);
        let no_thread = |error| Error::Open(format!("no thread for the journal: {error}"));
        let readers = ReaderThreads::start().map_err(no_thread)?;
        let (queue, mut jobs) = mpsc::channel(queue_max);
        let (running, ended) = std::sync::mpsc::sync_channel(1);
        let thread = std::thread::Builder::new().name("journal".to_owned()).spawn({
            let shared = shared.clone();
            move || {
                let _running: std::sync::mpsc::SyncSender<()> = running;
                Writer::new(shared, log).run(under_way, &mut jobs)
            }
        });
        let thread = Mutex::new(Some(thread.map_err(no_thread)?));
        Ok(Self {
            shared,
            loads: Arc::default(),
            readers,
            first_wake: rest::FirstWake::default(),
            queue: Some(queue),
            thread,
            ended: Mutex::new(ended),
        })
    }

    fn queue(&self) -> &mpsc::Sender<WriterMessage> {
        self.queue.as_ref().expect("it is taken only when dropped")
    }

    async fn write<T: Send + 'static>(
        &self,
        weight: usize,
        work: impl FnOnce(&mut TableBatch) -> Result<T, TransactionFailure> + Send + 'static,
    ) -> Result<T, Error> {
        self.write_for(WriteWaiter::Caller, weight, work).await
    }

    async fn write_for<T: Send + 'static>(
        &self,
        waiter: WriteWaiter,
        weight: usize,
        work: impl FnOnce(&mut TableBatch) -> Result<T, TransactionFailure> + Send + 'static,
    ) -> Result<T, Error> {
        let (job, answer) = writer::new_job(weight, waiter, work);
        self.queue().send(WriterMessage::Job(job)).await.map_err(|_closed| store_closed_error())?;
        answer.await.map_err(|_dropped| store_closed_error())?
    }

    async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&StoreView<'_>) -> Result<T, TransactionFailure> + Send + 'static,
    ) -> Result<T, Error> {
        let shared = self.shared.clone();
        let read = self.readers.run(move || shared.read(work)).await;
        self.finish_read(read.map_err(|_dropped| store_closed_error())?)
    }

    /// Reads the rows of one entity, on the caller's thread while such reads are fast.
    async fn read_briefly<T: Send + 'static>(
        &self,
        work: impl Fn(&StoreView<'_>) -> Result<T, TransactionFailure> + Send + 'static,
    ) -> Result<T, Error> {
        let loads = self.loads.clone();
        let load = move |view: &StoreView<'_>| {
            let began = Instant::now();
            let loaded = work(view);
            loads.note(began.elapsed());
            loaded
        };
        tokio::task::coop::consume_budget().await;
        let workers = tokio::runtime::Handle::current().metrics().num_workers();
        match self.loads.try_run(workers, || self.shared.read(&load)) {
            Some(outcome) => self.finish_read(outcome),
            None => self.read(load).await,
        }
    }

    async fn compact_from(
        &self,
        mut cursor: apply::CompactionCursor,
        now: Timestamp,
        ended_before: Timestamp,
    ) -> Result<CompactionCounts, Error> {
        loop {
            cursor =
                self.write(1 << 20, move |tables| apply::compact(tables, now, ended_before, cursor)).await?;
            if cursor.is_done() {
                return Ok(cursor.compacted);
            }
            tokio::time::sleep(COMPACTION_PAUSE).await;
        }
    }

    /// Converts the outcome of a read, and has the store reopened if its file failed.
    fn finish_read<T>(&self, outcome: Result<T, TransactionFailure>) -> Result<T, Error> {
        if let Err(TransactionFailure::Io(_)) = outcome {
            // The writer reopens a failed store before it writes, even if the job writes nothing.
            let (job, _answer) = writer::new_job(0, WriteWaiter::Caller, |_| Ok(()));
            let _ = self.queue().try_send(WriterMessage::Job(job));
        }
        outcome.map_err(TransactionFailure::into_error)
    }
}

fn store_closed_error() -> Error {
    Error::Unavailable("the store is closed".to_owned())
}

impl Drop for Redb {
    fn drop(&mut self) {
        drop(self.queue.take());
        let ended = self.ended.get_mut();
        let _ = ended.recv_timeout(DROP_WAIT);
    }
}

#[async_trait]
impl EntityStore for Redb {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        let (shards, node) = (shards.to_vec(), node.clone());
        self.write(32 * shards.len(), move |tables| apply::acquire(tables, &shards, &node)).await
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        let wanted = grants.to_vec();
        self.read(move |read| read::renew(read, &wanted)).await.unwrap_or_else(|error| {
            grants.iter().map(|_| Err(Error::Unavailable(error.to_string()))).collect()
        })
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        let grants = grants.to_vec();
        self.write(32 * grants.len(), move |tables| apply::release(tables, &grants)).await
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.read(read::holdings).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        // Encode in the caller's task, so that the single writing thread only moves bytes.
        let prepared = PreparedAppend::new(append)?;
        self.write_for(prepared.find_waiter(), prepared.weight(), move |tables| {
            apply::append(tables, &prepared)
        })
        .await
    }

    fn can_append_runs(&self) -> bool {
        true
    }

    async fn append_run(&self, appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        let run = appends.into_iter().map(PreparedAppend::new).collect::<Result<Vec<_>, _>>()?;
        let weight: usize = run.iter().map(PreparedAppend::weight).sum();
        let is_own = run.iter().all(|prepared| prepared.find_waiter() == WriteWaiter::Node);
        let waiter = if is_own { WriteWaiter::Node } else { WriteWaiter::Caller };
        self.write_for(waiter, weight, move |tables| apply::append_run(tables, &run)).await
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        let (entity, is_damaged) = (entity.clone(), self.shared.is_damaged());
        self.read_briefly(move |view| read::load(view, &entity, is_damaged)).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        let entity = entity.clone();
        self.read(move |read| read::records(read, &entity, from, limit)).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let entity = entity.clone();
        let weight = snapshot.frame.len();
        self.write(weight, move |tables| apply::save_snapshot(tables, epoch, &entity, &snapshot)).await
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        let entity = entity.clone();
        self.write(512, move |tables| apply::trim(tables, epoch, &entity, keep)).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.read(read::definitions).await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        let (kind, text) = (kind.to_owned(), text.to_owned());
        self.write(text.len(), move |tables| apply::keep_definition(tables, &kind, version, &text)).await
    }

    async fn replace_definition(&self, kind: &str, version: u32, text: &str) -> Result<bool, Error> {
        let (key, text) = (crate::keys::definition(kind, version), text.to_owned());
        self.write(text.len(), move |tables| {
            tables.put(TableName::Definitions, &key, text.as_bytes());
            Ok(true)
        })
        .await
    }
}

#[async_trait]
impl OutboxStore for Redb {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let connector = connector.to_owned();
        self.read(move |read| read::list_effects(read, &connector, (Timestamp(i64::MIN), now), limit)).await
    }

    async fn list_effects_from(
        &self,
        lane: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let lane = lane.to_owned();
        self.read(move |read| read::list_effects(read, &lane, (from, Timestamp(i64::MAX)), limit)).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        let connector = connector.to_owned();
        self.read(move |read| read::next_effect(read, &connector, now)).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        let entity = entity.clone();
        self.read_briefly(move |read| read::outbox_of(read, &entity)).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        let entity = entity.clone();
        self.write_for(WriteWaiter::Node, 512, move |tables| {
            apply::save_progress(tables, epoch, &entity, effect, progress)
        })
        .await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        let entity = entity.clone();
        self.write(128, move |tables| apply::remove_event(tables, epoch, &entity, event)).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.read(read::depths).await
    }
}

#[async_trait]
impl TimerStore for Redb {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.read(move |read| read::due_timers(read, now, limit)).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.read(move |read| read::next_timer(read, now)).await
    }
}

#[async_trait]
impl OperationsStore for Redb {
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        Some(self)
    }

    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        let (mut filter, mut rows, mut after) = (filter.clone(), Vec::new(), None);
        loop {
            let part = filter.clone();
            let (found, next) =
                self.read(move |read| read::exceptions(read, &part, after.as_deref())).await?;
            filter = listed::narrow_to_rest(&filter, &found);
            rows.extend(found);
            after = next;
            if after.is_none() {
                return Ok(rows);
            }
        }
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let term = term.to_owned();
        self.read(move |read| read::find(read, &term, limit)).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let (prefix, after) = (prefix.to_owned(), after.cloned());
        self.read(move |read| read::search(read, &prefix, after.as_ref(), limit)).await
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        let (entity, list) = (entity.clone(), encode_list(entity, entries));
        self.write(512 + list.len(), move |tables| apply::index(tables, &entity, seq, &list)).await
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        let (kind, after) = (kind.to_owned(), after.map(str::to_owned));
        self.read(move |read| read::heads(read, &kind, after.as_deref(), limit)).await
    }

    async fn list_stored_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        self.list_awake(kind, after, limit).await
    }

    async fn scan_stored(&self, cursor: Vec<u8>) -> Result<ScanPart<ScannedHead>, Error> {
        self.read(move |view| archive::scan_stored(view, &cursor)).await
    }

    async fn scan_counted(&self, kinds: &[Arc<str>], cursor: Vec<u8>) -> Result<CountedPart, Error> {
        let kinds = kinds.to_vec();
        self.read(move |view| rest::scan_counted(view, &kinds, &cursor)).await
    }

    async fn find_newest_resting(&self, _kind: Option<&str>) -> Result<Option<Timestamp>, Error> {
        // This store does not keep that time.
        Ok((!self.read(rest::count_resting).await?.is_empty()).then_some(Timestamp(i64::MAX)))
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.read(read::census).await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.read(read::tallies).await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        let month = month.to_owned();
        self.read(move |view| read::counts(view, &month)).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        self.read(read::notes).await
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        check_note(key, value)?;
        if value.is_some() {
            let kept = self.notes().await?;
            if kept.len() >= NOTES_MAX && !kept.contains_key(key) {
                return Err(too_many_notes_error());
            }
        }
        let (key, value) = (key.to_owned(), value.map(str::to_owned));
        let weight = value.as_ref().map_or(0, String::len);
        self.write(weight, move |tables| {
            apply::set_note(tables, &key, value.as_deref());
            Ok(())
        })
        .await
    }

    async fn backup(&self) -> Result<mpsc::Receiver<Result<Bytes, Error>>, Error> {
        let view = loop {
            let (reply, answer) = oneshot::channel();
            self.queue().send(WriterMessage::View(reply)).await.map_err(|_closed| store_closed_error())?;
            match answer.await.map_err(|_dropped| store_closed_error())?? {
                Some(view) => break view,
                None => tokio::time::sleep(VIEW_PAUSE).await,
            }
        };
        let (parts, backup) = mpsc::channel(2);
        tokio::task::spawn_blocking(move || view.send(&parts));
        Ok(backup)
    }

    fn is_damaged(&self) -> bool {
        self.shared.is_damaged()
    }

    async fn check(&self, place: CheckCursor) -> Result<CheckProgress, Error> {
        let shared = self.shared.clone();
        let checked = tokio::task::spawn_blocking(move || check::check_part(&shared, &place)).await;
        checked
            .map_err(|error| Error::Unavailable(error.to_string()))?
            .map_err(TransactionFailure::into_error)
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        self.compact_from(apply::CompactionCursor::start(), now, ended_before).await
    }

    async fn close(&self) -> Result<(), Error> {
        let _ = self.queue().send(WriterMessage::Close).await;
        let Some(thread) = self.thread.lock().take() else {
            return Ok(());
        };
        let joined = tokio::task::spawn_blocking(move || thread.join()).await;
        joined.ok().and_then(Result::ok).unwrap_or_else(|| Err(store_closed_error()))
    }
}
