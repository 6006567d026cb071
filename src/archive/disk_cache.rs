//! Keeps segments of a bucket on the node's disk while many of their entities are read, as by a month's close.
//!
//! A request to a bucket takes about as long for megabytes as for one block. So once a few blocks of a segment were asked for, the rest is
//! fetched at once: the whole segment, or a large one in parts. The parts go into one file, in which the newest overwrite the oldest.
//!
//! The file has no name, so no backup copies it, and it is gone when it is closed or the process dies. Each block that is read from it is
//! checked against its digest. Whatever fails here, the caller reads that block from the bucket.

use std::collections::{HashMap, VecDeque};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use lru::LruCache;
use parking_lot::Mutex;
use syncline_base::secret::private;
use syncline_base::{clock, telemetry};
use syncline_journal::archive::BlockPlace;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::objects::ArchiveObjects;
use crate::run_blocking;
use crate::segment::{BlockItems, name_segment, unpack};

/// The distance between the starts of a segment's parts, in bytes.
const PART_STEP: u64 = 4 << 20;

/// Maximum size of a part, in bytes. It overlaps the next, so that it has the whole of its last block unless that is huge.
const PART_MAX: u64 = PART_STEP + (256 << 10);

/// A part is fetched when this many of its blocks were asked for within [`MISSES_WITHIN`].
const MISSES_MIN: u32 = 4;
const MISSES_WITHIN: Duration = Duration::from_mins(1);

/// Maximum number of parts whose misses are counted.
const COUNTED_MAX: usize = 16_384;

/// Maximum number of parts that are fetched at the same time.
const FETCHES_MAX: usize = 8;

/// Readers wait for a part until this long after its fetch began, so that a slow line delays no message much.
const PATIENCE: Duration = Duration::from_secs(1);

/// A part that was used within this time is not overwritten. Otherwise a pass over more than fits would fetch each part many times.
const IN_USE: Duration = Duration::from_secs(30);

/// The file is closed when it was not used for this long. After a failure of the disk, none is opened for as long.
const IDLE: Duration = Duration::from_mins(10);

/// The id of a segment, and the start of a part in it.
type PartId = (u64, u64);

#[derive(Debug)]
struct CachedPart {
    /// Its start among all bytes that were ever written to the file.
    position: u64,
    length: u64,
    used_at: Instant,
}

/// The file, which is written as a ring buffer.
#[derive(Debug)]
struct CacheRing {
    file: Arc<File>,
    capacity: u64,
    /// The position of the next part.
    end: u64,
    parts: HashMap<PartId, CachedPart>,
    oldest_first: VecDeque<PartId>,
    used_at: Instant,
}

impl CacheRing {
    /// Creates the file. It leaves three quarters of the free space to others, such as the embedded store.
    fn create(folder: &Path, bytes_max: u64) -> io::Result<Self> {
        let capacity = telemetry::measure_disk(folder).map_or(bytes_max, |(_, free)| bytes_max.min(free / 4));
        if capacity < PART_MAX {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let path = folder.join(format!("archive-cache-{:x}", clock::seed()));
        let file = Arc::new(private::options().read(true).write(true).create_new(true).open(&path)?);
        fs::remove_file(path)?;
        let (parts, oldest_first) = Default::default();
        Ok(Self { file, capacity, end: 0, parts, oldest_first, used_at: Instant::now() })
    }

    fn find_oldest(&self) -> Option<&CachedPart> {
        self.parts.get(self.oldest_first.front()?)
    }

    fn has_room(&self) -> bool {
        self.find_oldest().is_none_or(|oldest| {
            self.end + PART_MAX <= oldest.position + self.capacity || oldest.used_at.elapsed() >= IN_USE
        })
    }

    /// Returns the position for a part, and forgets those that it will overwrite.
    fn allocate(&mut self, length: u64) -> u64 {
        let fits = self.end % self.capacity + length <= self.capacity;
        let position = if fits { self.end } else { self.end.next_multiple_of(self.capacity) };
        self.end = position + length;
        while self.find_oldest().is_some_and(|oldest| oldest.position + self.capacity < self.end) {
            self.parts.remove(&self.oldest_first.pop_front().expect("there is an oldest part"));
        }
        position
    }
}

#[derive(Debug)]
struct DiskCacheState {
    ring: Option<CacheRing>,
    /// For each part, the number of blocks that were asked for in vain, and the time of the first.
    misses: LruCache<PartId, (u32, Instant)>,
    /// The parts that are being fetched, each with a channel that closes at the end, and the time until which readers wait.
    fetches: HashMap<PartId, (watch::Receiver<()>, Instant)>,
    failed_at: Option<Instant>,
}

impl DiskCacheState {
    /// Counts a block that the file lacks. Returns true if its part should be fetched now.
    fn count_miss(&mut self, id: PartId) -> bool {
        let now = Instant::now();
        let misses = self.misses.get_or_insert_mut(id, || (0, now));
        *misses = if now - misses.1 < MISSES_WITHIN { (misses.0 + 1, misses.1) } else { (1, now) };
        let is_wanted = misses.0 >= MISSES_MIN
            && self.fetches.len() < FETCHES_MAX
            && self.failed_at.is_none_or(|at| now - at >= IDLE)
            && self.ring.as_ref().is_none_or(CacheRing::has_room);
        if is_wanted {
            self.misses.pop(&id);
        } else if self.misses.len() > COUNTED_MAX {
            self.misses.pop_lru();
        }
        is_wanted
    }
}

/// The parts of segments that lie on this node's disk.
#[derive(Debug)]
pub(crate) struct DiskCache {
    objects: Arc<dyn ArchiveObjects>,
    folder: PathBuf,
    bytes_max: u64,
    state: Mutex<DiskCacheState>,
}

impl DiskCache {
    pub(crate) fn new(objects: Arc<dyn ArchiveObjects>, folder: PathBuf, bytes_max: u64) -> Self {
        let misses = LruCache::unbounded();
        let state = DiskCacheState { ring: None, misses, fetches: HashMap::new(), failed_at: None };
        Self { objects, folder, bytes_max, state: Mutex::new(state) }
    }

    /// Returns a block if its part is on the disk, or is worth fetching.
    pub(crate) async fn read(self: &Arc<Self>, place: BlockPlace) -> Option<BlockItems> {
        let (skipped, length) = (u64::from(place.offset) % PART_STEP, u64::from(place.length));
        let id = (place.segment, u64::from(place.offset) - skipped);
        if skipped + length > PART_MAX {
            return None;
        }
        if let Some((mut ended, until)) = self.join_fetch(id) {
            let _ = tokio::time::timeout_at(until, ended.changed()).await;
        }
        let (file, start) = {
            let mut state = self.state.lock();
            let ring = state.ring.as_mut()?;
            let part = ring.parts.get_mut(&id).filter(|part| skipped + length <= part.length)?;
            (part.used_at, ring.used_at) = (Instant::now(), Instant::now());
            (ring.file.clone(), part.position % ring.capacity + skipped)
        };
        let read = move || {
            let mut block = vec![0; place.length as usize];
            file.read_exact_at(&mut block, start).ok()?;
            unpack(place, &block).ok()
        };
        run_blocking(read).await.ok()?
    }

    /// Returns the fetch of a part that the file lacks, and starts it if it is due. It goes on if its readers give up.
    fn join_fetch(self: &Arc<Self>, id: PartId) -> Option<(watch::Receiver<()>, Instant)> {
        let mut state = self.state.lock();
        let is_cached = state.ring.as_ref().is_some_and(|ring| ring.parts.contains_key(&id));
        if !is_cached && !state.fetches.contains_key(&id) && state.count_miss(id) {
            let (cache, (running, ended)) = (self.clone(), watch::channel(()));
            state.fetches.insert(id, (ended, Instant::now() + PATIENCE));
            tokio::spawn(async move {
                cache.fetch(id).await;
                cache.state.lock().fetches.remove(&id);
                drop(running);
            });
        }
        state.fetches.get(&id).cloned()
    }

    async fn fetch(self: &Arc<Self>, id @ (segment, start): PartId) {
        // The readers meet the same failure of the bucket, and report it.
        let read = self.objects.read(&name_segment(segment), start..start + PART_MAX).await;
        let Ok(Some(content)) = read else { return };
        let cache = self.clone();
        if let Ok(Err(error)) = run_blocking(move || cache.store(id, &content)).await {
            let folder = self.folder.display();
            tracing::warn!(%folder, %error, "archive not cached on disk; reading many records will be slow");
            self.state.lock().failed_at = Some(Instant::now());
            self.close().await;
        }
    }

    /// Writes a part to the file. It blocks.
    fn store(self: &Arc<Self>, id: PartId, content: &[u8]) -> io::Result<()> {
        if self.state.lock().ring.is_none() {
            let ring = CacheRing::create(&self.folder, self.bytes_max)?;
            self.state.lock().ring.get_or_insert_with(|| {
                tokio::spawn(close_when_idle(Arc::downgrade(self)));
                ring
            });
        }
        let length = content.len() as u64;
        let (file, position, capacity) = {
            let mut state = self.state.lock();
            let Some(ring) = &mut state.ring else { return Ok(()) };
            (ring.file.clone(), ring.allocate(length), ring.capacity)
        };
        file.write_all_at(content, position % capacity)?;
        let mut state = self.state.lock();
        if let Some(ring) = state.ring.as_mut().filter(|ring| Arc::ptr_eq(&ring.file, &file)) {
            // Writes may end in another order than they began.
            let place = ring.oldest_first.partition_point(|older| ring.parts[older].position < position);
            ring.oldest_first.insert(place, id);
            ring.parts.insert(id, CachedPart { position, length, used_at: Instant::now() });
        }
        Ok(())
    }

    /// Gives the file's space back, which may take seconds.
    async fn close(&self) {
        let ring = self.state.lock().ring.take();
        let _ = run_blocking(move || drop(ring)).await;
    }
}

async fn close_when_idle(cache: Weak<DiskCache>) {
    while let Some(cache) = cache.upgrade() {
        let Some(used_at) = cache.state.lock().ring.as_ref().map(|ring| ring.used_at) else { return };
        if used_at.elapsed() >= IDLE {
            return cache.close().await;
        }
        drop(cache);
        tokio::time::sleep_until(used_at + IDLE).await;
    }
}
