//! Backups of a store: read while a node runs, sent as bytes, and written to a new file that gets its name only after a check.
//!
//! ```text
//! backup  magic "SYNB" | version u8 | part… | end
//! part    length u32 | rows as in the log | crc32c u32            (big endian)
//! end     0 u32 | number of rows u64 | crc32c u32
//! failure 0xffffffff | length u32 | reason                        (in place of the rest, before the connection is broken off)
//! ```

use std::fmt;
use std::fs::{File, OpenOptions};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ::redb::backends::FileBackend;
use ::redb::{Builder, Database, ReadTransaction};
use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::layers::{Layer, PendingLayers, StoreView, encode_row};
use super::offline::{self, VerifyReport};
use super::refusal::{explain_error, refuse};
use super::runs::RunCache;
use super::tables::{ID, LAYOUT, MARK, TableName, write};
use super::{RedbOptions, TransactionFailure, open};
use crate::{Error, keys};

const MAGIC: &[u8] = b"SYNB\x01";

/// Begins the reason why a backup has failed.
const FAILURE: &[u8] = &[0xff; 4];

/// Approximate size of a part, in bytes of rows.
const PART: usize = 256 << 10;

/// After each part the backup pauses for this many times as long as the part took, so it uses at most a third of a core.
const PAUSE_FACTOR: u32 = 2;

/// The time for which a part waits for its receiver. An abandoned backup would keep old pages in the store's file.
const PATIENCE: Duration = Duration::from_mins(1);

/// Size of a write to a new store, in bytes.
const BATCH: usize = 16 << 20;

/// The unused bytes that any file of a backup may have, and how often one with more is compacted.
const SLACK: u64 = 1 << 20;
const COMPACTIONS_MAX: u32 = 4;

/// A consistent view of a whole store at one moment.
pub(super) struct BackupView {
    disk: ReadTransaction,
    layers: PendingLayers,
}

impl fmt::Debug for BackupView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BackupView").finish_non_exhaustive()
    }
}

impl BackupView {
    pub(super) fn new(disk: ReadTransaction, frozen: Option<Arc<Layer>>) -> Self {
        Self { disk, layers: PendingLayers { active: Layer::default(), frozen } }
    }

    /// Sends the whole store, slowly enough not to disturb the node, until it is done or the receiver is dropped. Blocks.
    pub(super) fn send(self, out: &mpsc::Sender<Result<Bytes, Error>>) {
        if let Err(failure) = self.try_send(out) {
            tracing::warn!(%failure, "backup not finished");
            let _ = out.try_send(Err(failure.into_error()));
        }
    }

    fn try_send(self, out: &mpsc::Sender<Result<Bytes, Error>>) -> Result<(), TransactionFailure> {
        let cache = RunCache::default();
        let view = StoreView::new(self.disk, &self.layers, &cache);
        let (mut writer, mut began) = (BackupWriter::default(), Instant::now());
        visit_rows(&view, |name, key, value| {
            writer.put(name, key, value);
            if let Some(part) = writer.take_part() {
                send_part(out, part)?;
                std::thread::sleep(began.elapsed() * PAUSE_FACTOR);
                began = Instant::now();
            }
            Ok(())
        })?;
        send_part(out, writer.finish())
    }
}

/// Calls `see` for each row that belongs in a backup, table by table and in the order of the keys.
pub(super) fn visit_rows(
    view: &StoreView<'_>,
    mut see: impl FnMut(TableName, &[u8], &[u8]) -> Result<(), TransactionFailure>,
) -> Result<(), TransactionFailure> {
    for name in TableName::ALL {
        view.table(name)?.scan(&[], None, usize::MAX, |key, value| {
            if !(matches!(name, TableName::Meta) && [MARK, ID, LAYOUT].contains(&key)) {
                see(name, key, value)?;
            }
            Ok(None::<()>)
        })?;
    }
    Ok(())
}

/// Encodes rows as the bytes of a backup. Each key may be put once.
#[derive(Debug, Default)]
pub(crate) struct BackupWriter {
    payload: Vec<u8>,
    rows: u64,
    has_begun: bool,
}

impl BackupWriter {
    pub(crate) fn put(&mut self, name: TableName, key: &[u8], value: &[u8]) {
        encode_row(&mut self.payload, name, key, Some(value));
        self.rows += 1;
    }

    /// Returns the next bytes, once there are enough for a part.
    pub(crate) fn take_part(&mut self) -> Option<Vec<u8>> {
        (self.payload.len() >= PART).then(|| self.take_all())
    }

    fn take_all(&mut self) -> Vec<u8> {
        let mut bytes =
            if std::mem::replace(&mut self.has_begun, true) { Vec::new() } else { MAGIC.to_vec() };
        if !self.payload.is_empty() {
            add_part(&mut bytes, &self.payload);
            self.payload.clear();
        }
        bytes
    }

    /// Returns the last bytes.
    pub(crate) fn finish(mut self) -> Vec<u8> {
        let end = [&[0; 4][..], &self.rows.to_be_bytes()].concat();
        [self.take_all(), end.clone(), crc32c::crc32c(&end).to_be_bytes().to_vec()].concat()
    }
}

fn add_part(bytes: &mut Vec<u8>, payload: &[u8]) {
    assert!(!payload.is_empty(), "only the end of a backup may have length zero");
    bytes.extend_from_slice(&u32::try_from(payload.len()).expect("a part is far below 4 GiB").to_be_bytes());
    bytes.extend_from_slice(payload);
    bytes.extend_from_slice(&crc32c::crc32c(payload).to_be_bytes());
}

fn send_part(out: &mpsc::Sender<Result<Bytes, Error>>, part: Vec<u8>) -> Result<(), TransactionFailure> {
    let (mut part, began) = (Ok(Bytes::from(part)), Instant::now());
    loop {
        part = match out.try_send(part) {
            Ok(()) => return Ok(()),
            Err(mpsc::error::TrySendError::Closed(_)) => {
                return Err(TransactionFailure::Io("nobody takes it any more".to_owned()));
            }
            Err(mpsc::error::TrySendError::Full(part)) if began.elapsed() < PATIENCE => part,
            Err(mpsc::error::TrySendError::Full(_)) => {
                return Err(TransactionFailure::Io("it was not taken in time".to_owned()));
            }
        };
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// A new store that gets its final name once it is complete. Only its owner may read it.
pub(super) struct TargetStore {
    path: PathBuf,
    new: PathBuf,
    pub(super) database: Database,
    batch: Layer,
    bytes: usize,
}

impl TargetStore {
    /// Creates a store that will be at `path`, where no file may exist yet.
    pub(super) fn create(path: &Path) -> Result<Self, Error> {
        let refused = |why: &str| Err(refuse(path, why));
        if path.exists() || !open::find_files_beside(path).is_empty() {
            return refused(
                "there is a store already, or other files of one with that name: name a new file",
            );
        }
        let new = Self::temporary_path(path);
        let file =
            OpenOptions::new().read(true).write(true).create(true).truncate(true).mode(0o600).open(&new);
        let backend = match file.map(FileBackend::new) {
            Ok(Ok(backend)) => backend,
            Ok(Err(error)) => return refused(&error.to_string()),
            Err(error) => return refused(&format!("it cannot be created: {error}")),
        };
        let database = Builder::new().set_cache_size(64 << 20).create_with_backend(backend);
        let database = database.map_err(|error| refuse(path, &explain_error(path, &error)))?;
        open::initialise(&database, &RedbOptions::default()).map_err(TransactionFailure::into_error)?;
        Ok(Self { path: path.to_owned(), new, database, batch: Layer::default(), bytes: 0 })
    }

    /// Returns the path of a store until it is complete.
    pub(super) fn temporary_path(path: &Path) -> PathBuf {
        let mut name = path.as_os_str().to_owned();
        name.push(".part");
        PathBuf::from(name)
    }

    /// Writes a row, or removes its key. It is in the store after [`TargetStore::flush`] at the latest.
    pub(super) fn put(
        &mut self,
        name: TableName,
        key: &[u8],
        value: Option<&[u8]>,
    ) -> Result<(), TransactionFailure> {
        self.batch.put(name, key, value);
        self.bytes += key.len() + value.map_or(0, <[u8]>::len) + 64;
        if self.bytes >= BATCH { self.flush() } else { Ok(()) }
    }

    pub(super) fn flush(&mut self) -> Result<(), TransactionFailure> {
        self.bytes = 0;
        write(&self.database, &std::mem::take(&mut self.batch), None)
    }

    /// Gives back the file's unused room, if that is much. A file grows by doubling, and one page near its end keeps all of that.
    fn shrink(&mut self) -> Result<(), TransactionFailure> {
        self.flush()?;
        let failed = |error: &dyn fmt::Display| TransactionFailure::Io(error.to_string());
        // A compaction may leave its own bookkeeping at the end. After one more commit, the next one puts that elsewhere.
        for _ in 0..COMPACTIONS_MAX {
            let transaction = self.database.begin_write()?;
            let stats = transaction.stats()?;
            let used = stats.allocated_pages() * stats.page_size() as u64;
            if self.new.metadata().map_err(|error| failed(&error))?.len() <= used + used / 8 + SLACK {
                return Ok(transaction.abort()?);
            }
            transaction.commit()?;
            self.database.compact().map_err(|error| failed(&error))?;
        }
        Ok(())
    }

    /// Closes the store, checks all of it and gives it its final name.
    pub(super) fn finish(mut self) -> Result<VerifyReport, Error> {
        self.flush().map_err(TransactionFailure::into_error)?;
        let failed = |why: String| refuse(&self.path, &why);
        self.database.close().map_err(|error| failed(error.to_string()))?;
        let verified = offline::verify(&self.new)?;
        File::open(&self.new)
            .and_then(|file| file.sync_all())
            .and_then(|()| std::fs::rename(&self.new, &self.path))
            .map_err(|error| failed(format!("it could not be finished: {error}")))?;
        open::flush_directory(&self.path)?;
        Ok(verified)
    }
}

/// Turns the bytes sent by [`OperationsStore::backup`](crate::OperationsStore::backup) into a store.
pub struct BackupFile {
    target: TargetStore,
    /// Received bytes that do not yet form a complete part.
    bytes: Vec<u8>,
    begun: bool,
    rows: u64,
    ended: bool,
}

impl fmt::Debug for BackupFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BackupFile")
            .field("path", &self.target.path)
            .field("rows", &self.rows)
            .finish_non_exhaustive()
    }
}

impl BackupFile {
    /// Creates a store that will be at `path`.
    ///
    /// # Errors
    /// [`Error::Open`] if `path` already exists or cannot be written.
    pub fn create(path: &Path) -> Result<Self, Error> {
        let target = TargetStore::create(path)?;
        Ok(Self { target, bytes: Vec::new(), begun: false, rows: 0, ended: false })
    }

    /// Adds the next bytes. Blocks while they are written.
    ///
    /// # Errors
    /// If the bytes are not a backup of a store, were changed on the way, or cannot be written.
    pub fn write_chunk(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.bytes.extend_from_slice(bytes);
        let mut read = 0;
        if !self.begun && self.bytes.len() >= MAGIC.len() && !self.bytes.starts_with(FAILURE) {
            if !self.bytes.starts_with(MAGIC) {
                return Err(Error::Corrupt(
                    "the node sends no backup that this program reads: use the program of the node's release"
                        .to_owned(),
                ));
            }
            (self.begun, read) = (true, MAGIC.len());
        }
        while self.begun && !self.ended && !self.bytes[read..].starts_with(FAILURE) {
            let Some(taken) = self.restore_part(read)? else { break };
            read += taken;
        }
        self.bytes.drain(..read);
        let reason = self.bytes.strip_prefix(FAILURE).and_then(keys::read_text);
        reason.map_or(Ok(()), |(reason, _)| Err(Error::Unavailable(reason.to_owned())))
    }

    /// Returns the bytes from which [`Self::write_chunk`] learns why a backup has failed. They follow a whole part.
    #[doc(hidden)]
    pub fn encode_failure(error: &Error) -> Vec<u8> {
        let mut bytes = FAILURE.to_vec();
        match error {
            Error::Unavailable(reason) => keys::push_text(&mut bytes, reason),
            other => keys::push_text(&mut bytes, &other.to_string()),
        }
        bytes
    }

    /// Writes the part that begins at `start` and returns its length; `None` if it is not complete yet.
    fn restore_part(&mut self, start: usize) -> Result<Option<usize>, Error> {
        let changed = || Error::Corrupt("the backup was changed on its way: take it again".to_owned());
        let Some((length, rest)) = self.bytes[start..].split_first_chunk() else { return Ok(None) };
        let length = u32::from_be_bytes(*length) as usize;
        if length == 0 {
            let Some(end) = self.bytes.get(start..start + 16) else { return Ok(None) };
            let (end, checksum) = end.split_at(12);
            if crc32c::crc32c(end).to_be_bytes() != *checksum || self.rows.to_be_bytes() != end[4..] {
                return Err(changed());
            }
            self.ended = true;
            return Ok(Some(16));
        }
        let Some(part) = rest.get(..length + 4) else { return Ok(None) };
        let (payload, checksum) = part.split_at(length);
        if crc32c::crc32c(payload).to_be_bytes() != *checksum {
            return Err(changed());
        }
        let mut layer = Layer::default();
        layer.decode(payload).map_err(TransactionFailure::into_error)?;
        for name in TableName::ALL {
            for (key, value) in layer.iter_writes(name) {
                self.rows += 1;
                self.target.put(name, key, value).map_err(TransactionFailure::into_error)?;
            }
        }
        Ok(Some(length + 8))
    }

    /// Stores a note in the new store, or removes it. Call it after the last bytes.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn set_note(&mut self, key: &str, value: Option<&str>) -> Result<(), Error> {
        self.target
            .put(TableName::Meta, &keys::note(key), value.map(str::as_bytes))
            .map_err(TransactionFailure::into_error)
    }

    /// Deletes the unfinished store.
    pub fn discard(self) {
        let unfinished = TargetStore::temporary_path(&self.target.path);
        drop(self);
        let _ = std::fs::remove_file(unfinished);
    }

    /// Checks the whole store and gives it its final name. Blocks for about as long as reading it takes.
    ///
    /// # Errors
    /// If the backup is incomplete or the check fails. Then there is nothing at the path.
    pub fn finish(mut self) -> Result<VerifyReport, Error> {
        if !self.ended {
            return Err(Error::Unavailable("the backup ended too early: take it again".to_owned()));
        }
        self.target.shrink().map_err(TransactionFailure::into_error)?;
        self.target.finish()
    }
}
