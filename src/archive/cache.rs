//! Keeps in memory what was read from the archive. Objects never change, so nothing here can be outdated.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use lru::LruCache;
use parking_lot::Mutex;
use syncline_journal::Error;
use syncline_journal::archive::BlockPlace;
use tokio::sync::OnceCell;

use crate::disk_cache::DiskCache;
use crate::objects::ArchiveObjects;
use crate::segment::{BlockItems, read_block};

/// The size of the blocks of entities that are kept, and again of those of the index, in bytes.
const CACHE_BYTES: usize = 32 << 20;

/// The size of a block that is not read yet, in bytes.
const ENTRY_BYTES: usize = 256;

/// Items that all their readers get from one request.
type SharedItems = Arc<OnceCell<BlockItems>>;

/// Blocks, each with its size.
type SizedBlocks = LruCache<BlockPlace, (SharedItems, usize)>;

/// The blocks that were read last, and the sum of their sizes.
#[derive(Debug)]
struct RecentBlocks(Mutex<(SizedBlocks, usize)>);

impl Default for RecentBlocks {
    fn default() -> Self {
        Self(Mutex::new((LruCache::unbounded(), 0)))
    }
}

impl RecentBlocks {
    async fn get_or_read<F: Future<Output = Result<BlockItems, Error>>>(
        &self,
        place: BlockPlace,
        read: impl FnOnce() -> F,
    ) -> Result<BlockItems, Error> {
        let entry = self.reserve(place, ENTRY_BYTES);
        if let Some(items) = entry.get() {
            return Ok(items.clone());
        }
        let items = entry.get_or_try_init(|| Box::pin(read())).await?;
        self.reserve(
            place,
            ENTRY_BYTES + size_of_val(&**items) + items.iter().map(Bytes::len).sum::<usize>(),
        );
        Ok(items.clone())
    }

    /// Returns the entry of a block, and makes room for at least `size` bytes of it.
    fn reserve(&self, place: BlockPlace, size: usize) -> SharedItems {
        let (blocks, total) = &mut *self.0.lock();
        let (entry, reserved) = blocks.get_or_insert_mut(place, Default::default);
        let (entry, more) = (entry.clone(), size.saturating_sub(*reserved));
        *reserved += more;
        *total += more;
        while *total > CACHE_BYTES {
            *total -= blocks.pop_lru().expect("the sum is that of the blocks").1.1;
        }
        entry
    }
}

/// The caches of an archive. The index has its own, so that reading a month of entities does not slow the next search.
#[derive(Debug, Default)]
pub(crate) struct ArchiveCache {
    entities: RecentBlocks,
    rows: RecentBlocks,
    /// The directories of all current runs, since each look-up needs them all. They take about a 400th of the index's size.
    directories: Mutex<HashMap<String, SharedItems>>,
    pub(crate) disk: OnceLock<Arc<DiskCache>>,
}

impl ArchiveCache {
    /// Returns a block of entities.
    pub(crate) async fn read(
        &self,
        objects: &dyn ArchiveObjects,
        place: BlockPlace,
    ) -> Result<BlockItems, Error> {
        let read = || async move {
            if let Some(disk) = self.disk.get()
                && let Some(items) = disk.read(place).await
            {
                return Ok(items);
            }
            read_block(objects, place).await
        };
        self.entities.get_or_read(place, read).await
    }

    /// Returns a block of the index.
    pub(crate) async fn read_rows(
        &self,
        objects: &dyn ArchiveObjects,
        place: BlockPlace,
    ) -> Result<BlockItems, Error> {
        self.rows.get_or_read(place, || read_block(objects, place)).await
    }

    /// Returns the entries of the directory at `place`.
    pub(crate) async fn read_directory(
        &self,
        place: &str,
        read: impl Future<Output = Result<BlockItems, Error>>,
    ) -> Result<BlockItems, Error> {
        let entry = self.directories.lock().entry(place.to_owned()).or_default().clone();
        entry.get_or_try_init(|| read).await.cloned()
    }

    /// Drops the directories of runs that were merged.
    pub(crate) fn drop_directories(&self, is_merged: impl Fn(&str) -> bool) {
        self.directories.lock().retain(|place, _| !is_merged(place));
    }
}
