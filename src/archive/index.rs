//! The archive's index: a set of byte strings in sorted runs, as in an LSM tree. Runs of similar size are merged, so that there are few.
//!
//! A run is blocks of rows, and a directory with the place and the last row of each block. A look-up reads one block of each run, all
//! at the same time.
//!
//! The index is in the archive because an entity's search rows would take more room in the store than its stub.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use syncline_journal::Error;
use syncline_journal::archive::{BlockPlace, push_item, split_items};

use crate::cache::ArchiveCache;
use crate::objects::{ArchiveObjects, damage_error};
use crate::run_blocking;
use crate::segment::{BlockItems, SEGMENT_BYTES, SegmentSeal, read_block, read_blocks, write_segment};

/// The number of runs of similar size that are merged.
const MERGE_WIDTH: u64 = 8;

/// Runs with fewer rows count as equally small.
const SMALL_ROWS: u64 = 512;

/// Runs with more rows are not merged, which keeps a directory below a few megabytes.
const MERGED_ROWS_MAX: u64 = 1 << 21;

/// Number of blocks of each run that a merge reads at a time.
const READ_AHEAD: usize = 16;

/// Begins the rows of the search index. They sort after all terms, whose first byte is that of a length.
pub(crate) const SEARCH: u8 = 0xff;

/// Encodes a row of the search index. It counts only while its entity's stub names `segment`.
pub(crate) fn encode_search_row(key: &[u8], segment: u64) -> Bytes {
    [&[SEARCH][..], key, &[0], &segment.to_be_bytes()].concat().into()
}

/// A sorted run, as a head lists it.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct IndexRun {
    rows: u64,
    /// The place of its directory, in hexadecimal.
    pub(crate) directory: String,
}

/// A run that was written, with its segments.
pub(crate) type WrittenRun = (IndexRun, Vec<SegmentSeal>);

/// The rows that a look-up asks for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IndexQuery<'q> {
    pub(crate) prefix: &'q [u8],
    /// No row is below this.
    pub(crate) from: &'q [u8],
    /// Maximum number of keys. All rows of each are returned.
    pub(crate) keys_max: usize,
    /// The length of the end of a row that is no part of its key.
    pub(crate) suffix_bytes: usize,
}

impl IndexQuery<'_> {
    pub(crate) fn has_same_key(&self, one: &[u8], other: &[u8]) -> bool {
        let length = one.len().saturating_sub(self.suffix_bytes);
        one.len() == other.len() && one[..length] == other[..length]
    }
}

/// Returns the place and the last row of a block, from an entry of a directory that was checked.
fn split_entry(entry: &[u8]) -> (BlockPlace, &[u8]) {
    BlockPlace::read(entry).expect("the directory was checked")
}

impl IndexRun {
    /// Returns an entry for each block.
    async fn read_directory(
        &self,
        objects: &dyn ArchiveObjects,
        cache: &ArchiveCache,
    ) -> Result<BlockItems, Error> {
        cache.read_directory(&self.directory, self.fetch_directory(objects)).await
    }

    async fn fetch_directory(&self, objects: &dyn ArchiveObjects) -> Result<BlockItems, Error> {
        let malformed = || damage_error("the newest head", "names a malformed index");
        let place = hex::decode(&self.directory).ok().and_then(|place| Some(BlockPlace::read(&place)?.0));
        let entries = read_block(objects, place.ok_or_else(malformed)?).await?.first().and_then(split_items);
        let entries = entries.filter(|entries| entries.iter().all(|entry| BlockPlace::read(entry).is_some()));
        entries.map(BlockItems::from).ok_or_else(malformed)
    }

    /// Returns the rows that `query` asks for, in order.
    pub(crate) async fn scan(
        &self,
        objects: &dyn ArchiveObjects,
        cache: &ArchiveCache,
        query: IndexQuery<'_>,
    ) -> Result<Vec<Bytes>, Error> {
        let (directory, from) = (self.read_directory(objects, cache).await?, query.from.max(query.prefix));
        let (mut found, mut keys) = (Vec::<Bytes>::new(), 0);
        for entry in &directory[directory.partition_point(|entry| split_entry(entry).1 < from)..] {
            let rows = cache.read_rows(objects, split_entry(entry).0).await?;
            for row in &rows[rows.partition_point(|row| &row[..] < from)..] {
                keys += usize::from(found.last().is_none_or(|last| !query.has_same_key(last, row)));
                if keys > query.keys_max || !row.starts_with(query.prefix) {
                    return Ok(found);
                }
                found.push(row.clone());
            }
        }
        Ok(found)
    }
}

/// Writes a run from rows in ascending order, with one segment in memory.
#[derive(Default)]
struct IndexRunWriter {
    waiting: Vec<Bytes>,
    waiting_bytes: usize,
    rows: u64,
    directory: Vec<u8>,
    seals: Vec<SegmentSeal>,
}

impl IndexRunWriter {
    async fn flush(&mut self, objects: &dyn ArchiveObjects) -> Result<(), Error> {
        let rows = std::mem::take(&mut self.waiting);
        debug_assert!(rows.is_sorted(), "a run must be sorted");
        let (written, mut end) = (write_segment(objects, rows.clone()).await?, 0);
        for block in written.places.chunk_by(PartialEq::eq) {
            end += block.len();
            push_item(&mut self.directory, &[&block[0].encode()[..], &rows[end - 1]].concat());
        }
        self.seals.push(written.seal);
        (self.rows, self.waiting_bytes) = (self.rows + rows.len() as u64, 0);
        Ok(())
    }

    async fn finish(mut self, objects: &dyn ArchiveObjects) -> Result<WrittenRun, Error> {
        self.flush(objects).await?;
        let written = write_segment(objects, vec![self.directory.into()]).await?;
        self.seals.push(written.seal);
        Ok((IndexRun { rows: self.rows, directory: hex::encode(written.places[0].encode()) }, self.seals))
    }
}

/// Writes a run of `rows`, which may be in any order; `None` if there are none.
pub(crate) async fn write_run(
    objects: &dyn ArchiveObjects,
    mut rows: Vec<Bytes>,
) -> Result<Option<WrittenRun>, Error> {
    if rows.is_empty() {
        return Ok(None);
    }
    let waiting = run_blocking(move || {
        rows.sort_unstable();
        rows
    });
    IndexRunWriter { waiting: waiting.await?, ..IndexRunWriter::default() }.finish(objects).await.map(Some)
}

/// Returns the runs that should be merged next.
pub(crate) fn choose_merge(runs: &[IndexRun]) -> Option<Vec<IndexRun>> {
    let mut tiers = BTreeMap::<u32, Vec<IndexRun>>::new();
    runs.iter().filter(|run| run.rows < MERGED_ROWS_MAX).find_map(|run| {
        let tier = tiers.entry(run.rows.max(SMALL_ROWS).ilog(MERGE_WIDTH)).or_default();
        tier.push(run.clone());
        (tier.len() as u64 == MERGE_WIDTH).then(|| tier.clone())
    })
}

/// A run that is read from start to end.
struct IndexRunReader {
    unread: Vec<BlockPlace>,
    rows: VecDeque<Bytes>,
}

impl IndexRunReader {
    async fn read_ahead(&mut self, objects: &dyn ArchiveObjects) -> Result<(), Error> {
        let count = self.unread.chunk_by(|a, b| a.segment == b.segment).next().map_or(0, <[_]>::len);
        let places: Vec<_> = self.unread.drain(..count.min(READ_AHEAD)).collect();
        for block in read_blocks(objects, &places).await? {
            self.rows.extend(block.iter().cloned());
        }
        Ok(())
    }
}

/// Writes a run with all rows of `runs`, each once.
pub(crate) async fn merge_runs(
    objects: &dyn ArchiveObjects,
    cache: &ArchiveCache,
    runs: &[IndexRun],
) -> Result<WrittenRun, Error> {
    let (mut readers, mut writer) = (Vec::new(), IndexRunWriter::default());
    for run in runs {
        let directory = run.read_directory(objects, cache).await?;
        let unread = directory.iter().map(|entry| split_entry(entry).0).collect();
        readers.push(IndexRunReader { unread, rows: VecDeque::new() });
    }
    cache.drop_directories(|place| runs.iter().any(|run| run.directory == place));
    loop {
        for reader in &mut readers {
            if reader.rows.is_empty() && !reader.unread.is_empty() {
                reader.read_ahead(objects).await?;
            }
        }
        let least = readers.iter().filter_map(|reader| reader.rows.front()).min().cloned();
        let Some(least) = least else { return writer.finish(objects).await };
        for reader in &mut readers {
            reader.rows.pop_front_if(|row| *row == least);
        }
        if writer.waiting_bytes >= SEGMENT_BYTES {
            writer.flush(objects).await?;
        }
        writer.waiting_bytes += least.len();
        writer.waiting.push(least);
        tokio::task::coop::consume_budget().await;
    }
}
