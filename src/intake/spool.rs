//! The spool: keeps a source's batches on this node's disk while the store is away or full.
//!
//! A batch *waits* until it is replayed into the queue, and all later ones wait behind it. It is deleted once the queue has been drained
//! past it and no failover can lose it. A restart replays all batches that are left, and the entities recognize the duplicates.

pub(crate) mod disk;
mod replay;

use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::intake::{IntakeBatch, IntakeQueue, IntakeStoreError, SpoolLevel};
use tokio::sync::{Notify, RwLock};
use tokio::time::{Instant, timeout_at};

use crate::deps::IntakeDeps;
use disk::{SpoolFile, use_disk};
pub(crate) use replay::keep_replaying;

/// A new batch waits until this many are replayed, but no longer than this. Otherwise a disk that is faster than the store would keep the
/// spool in use for ever.
const HEAD_START: usize = 4;
const HEAD_START_MAX: Duration = Duration::from_millis(500);

/// The time after a refusal for which a spool counts as unusable.
const UNUSABLE_FOR: Duration = Duration::from_secs(10);

/// The time between two checks whether all spools are empty.
const RELEASE_EVERY: Duration = Duration::from_millis(500);

/// The part that all spools of a node share.
#[derive(Debug)]
pub(crate) struct SpoolDisk {
    deps: Arc<IntakeDeps>,
    /// Stays the same for as long as the disk keeps its files.
    pub(crate) id: u64,
    /// Read while a batch is on its way to the disk, and written while the key is released.
    writing: RwLock<()>,
    /// True if erasures may be waiting for this node.
    may_hold_key: AtomicBool,
}

/// The spool of one source on this node.
#[derive(Debug)]
pub(crate) struct SourceSpool {
    pub(crate) disk: Arc<SpoolDisk>,
    folder: PathBuf,
    source: Arc<str>,
    /// Zero if the source has no spool any more, and batches are left.
    bytes_max: u64,
    content: Mutex<SpoolContent>,
    /// Wakes the writer when a batch has been replayed.
    progress: Notify,
}

#[derive(Debug, Default)]
struct SpoolContent {
    waiting: VecDeque<Arc<SpoolFile>>,
    replayed: VecDeque<ReplayedFile>,
    /// The space that both take.
    bytes: u64,
    last_number: u64,
    refused_at: Option<Instant>,
    /// True if the last attempt to replay a batch has worked.
    is_replaying: bool,
}

#[derive(Debug)]
struct ReplayedFile {
    file: Arc<SpoolFile>,
    /// Its position in the queue, until it has been drained.
    position: Option<u64>,
    at: Instant,
}

/// Opens the spools for which `limits` has a size, and all in which batches are left.
pub(crate) async fn open_spools(
    deps: &Arc<IntakeDeps>,
    limits: &BTreeMap<IntakeQueue, u64>,
) -> Result<BTreeMap<IntakeQueue, SourceSpool>, IntakeStoreError> {
    let Some(root) = deps.site.find_spool_folder().filter(|root| !limits.is_empty() || root.exists()) else {
        return Ok(BTreeMap::new());
    };
    let wanted: Vec<_> = limits.keys().cloned().collect();
    let (id, found) = use_disk(&root, move |root| disk::open_folders(root, &wanted)).await?;
    let disk =
        Arc::new(SpoolDisk { deps: deps.clone(), id, writing: RwLock::new(()), may_hold_key: true.into() });
    if found.is_empty() {
        deps.store.release_spool_key(&deps.node).await?;
    }
    let open = |(queue, files): (IntakeQueue, Vec<SpoolFile>)| {
        let content = SpoolContent {
            bytes: files.iter().map(|file| file.bytes).sum(),
            last_number: files.last().map_or(0, |file| file.number),
            waiting: files.into_iter().map(Arc::new).collect(),
            ..SpoolContent::default()
        };
        let spool = SourceSpool {
            disk: disk.clone(),
            folder: disk::locate_folder(&root, &queue),
            source: queue.source.clone(),
            bytes_max: limits.get(&queue).copied().unwrap_or_default(),
            content: content.into(),
            progress: Notify::new(),
        };
        (queue, spool)
    };
    Ok(found.into_iter().map(open).collect())
}

/// Lets erasures go on whenever all `spools` of the node are empty. Returns only if there are none.
pub(crate) async fn keep_releasing_key(spools: Vec<&SourceSpool>) {
    while let Some(SourceSpool { disk, .. }) = spools.first() {
        if let Ok(_no_writer) = disk.writing.try_write()
            && disk.may_hold_key.load(Ordering::Relaxed)
            && spools.iter().all(|spool| spool.content.lock().is_empty())
        {
            let released = disk.deps.store.release_spool_key(&disk.deps.node).await;
            disk.may_hold_key.store(released.is_err(), Ordering::Relaxed);
        }
        tokio::time::sleep(RELEASE_EVERY).await;
    }
}

impl SpoolContent {
    fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.replayed.is_empty()
    }
}

impl SourceSpool {
    /// Returns true if the source has asked for the spool.
    pub(crate) fn is_on(&self) -> bool {
        self.bytes_max > 0
    }

    /// Returns true if the spool is on, and has refused nothing lately.
    pub(crate) fn is_usable(&self) -> bool {
        self.is_on() && self.content.lock().refused_at.is_none_or(|at| at.elapsed() > UNUSABLE_FOR)
    }

    /// Returns true if a batch has not been replayed yet, so that new requests must go behind it.
    pub(crate) fn has_waiting(&self) -> bool {
        !self.content.lock().waiting.is_empty()
    }

    pub(crate) fn measure(&self) -> SpoolLevel {
        let content = self.content.lock();
        let queued = content.replayed.iter().filter(|one| one.position.is_some()).map(|one| &one.file);
        let open = queued.chain(&content.waiting);
        SpoolLevel {
            source: self.source.clone(),
            requests: open.clone().map(|file| u64::from(file.requests)).sum(),
            oldest: open.map(|file| file.oldest).min(),
            bytes: content.bytes,
            bytes_max: self.bytes_max,
        }
    }

    /// Lets a replay that makes progress get ahead.
    pub(crate) async fn wait_for_replay(&self) {
        let until = Instant::now() + HEAD_START_MAX;
        let goal = self.content.lock().waiting.len().saturating_sub(HEAD_START);
        loop {
            let progress = self.progress.notified();
            let must_wait = {
                let content = self.content.lock();
                content.is_replaying && content.waiting.len() > goal
            };
            if !must_wait || timeout_at(until, progress).await.is_err() {
                return;
            }
        }
    }

    /// Adds a batch, which is on the disk when this returns. One caller at a time.
    pub(crate) async fn add(&self, batch: &IntakeBatch) -> Result<(), IntakeStoreError> {
        let written = self.write(batch).await;
        self.content.lock().refused_at = written.is_err().then(Instant::now);
        written
    }

    async fn write(&self, batch: &IntakeBatch) -> Result<(), IntakeStoreError> {
        let (deps, _writing) = (&self.disk.deps, self.disk.writing.read().await);
        self.disk.may_hold_key.store(true, Ordering::Relaxed);
        let sealed = deps.store.seal_spooled(&deps.node, &batch.payload).await?;
        let (number, bytes) = {
            let mut content = self.content.lock();
            content.last_number += 1;
            (content.last_number, content.bytes)
        };
        let (file, encoded) = SpoolFile::plan(&self.folder, number, batch, sealed.as_deref());
        if bytes + file.bytes > self.bytes_max {
            let why = "the spool of this node would exceed its limit, `spool` in the source's file";
            return Err(IntakeStoreError(why.to_owned()));
        }
        use_disk(&file.path, move |path| disk::write_whole(path, &encoded)).await?;
        let mut content = self.content.lock();
        if content.waiting.is_empty() {
            tracing::warn!(source = %self.source, "the store is away or full; requests go to the spool");
        }
        content.bytes += file.bytes;
        content.waiting.push_back(Arc::new(file));
        Ok(())
    }
}
