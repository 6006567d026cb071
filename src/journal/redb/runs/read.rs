//! Reads the runs of a table.

use std::sync::Arc;

use ::redb::{Range, ReadOnlyTable, ReadTransaction, ReadableTable, TableError};
use parking_lot::{Mutex, RwLock};

use super::cache::{AbbreviatedKey, FilterCache, SegmentFilter};
use super::checksum::strip_checksum;
use super::filter::KeyHash;
use super::list::{RunList, SortedRun};
use super::{KEY_PREFIX, LIST, RunItem, decode_block, find_owner, find_run_table, list_corruption_error};
use crate::redb::TransactionFailure;
use crate::redb::layers::split_row;
use crate::redb::open::is_without_runs;
use crate::redb::tables::TableName;
use crate::{keys, rows};

/// The parts of a table's runs that are kept in memory.
#[derive(Debug)]
pub(super) struct CachedRuns {
    /// The list of runs that was read last, encoded and decoded.
    list: Mutex<(Vec<u8>, Arc<RunList>)>,
    pub(super) filters: RwLock<FilterCache>,
    #[cfg(test)]
    pub(super) filter_reads: std::sync::atomic::AtomicUsize,
}

impl CachedRuns {
    /// Returns the list whose bytes are `encoded`.
    fn decode_list(&self, encoded: &[u8]) -> Option<Arc<RunList>> {
        let (known, list) = &mut *self.list.lock();
        if known != encoded || encoded.is_empty() {
            (*list, *known) = (Arc::new(RunList::decode(encoded)?), encoded.to_vec());
            self.filters.write().drop_merged(list);
        }
        Some(list.clone())
    }
}

/// The lists and filters of all tables. It belongs to one opening of a database: after a crash, ids of runs are used again.
#[derive(Debug)]
pub(crate) struct RunCache([CachedRuns; TableName::ALL.len()]);

impl Default for RunCache {
    fn default() -> Self {
        Self(TableName::ALL.map(|name| CachedRuns {
            list: Mutex::default(),
            filters: RwLock::new(FilterCache::new(name)),
            #[cfg(test)]
            filter_reads: 0.into(),
        }))
    }
}

impl RunCache {
    pub(super) fn table(&self, name: TableName) -> &CachedRuns {
        &self.0[name as usize]
    }
}

/// The runs of one table, as one transaction sees them.
pub(crate) struct RunReader<'c> {
    name: TableName,
    table: ReadOnlyTable<&'static [u8], &'static [u8]>,
    list: Arc<RunList>,
    cache: &'c CachedRuns,
}

impl<'c> RunReader<'c> {
    /// Opens the runs of a table; `None` if it has none.
    pub(crate) fn open(
        disk: &ReadTransaction,
        name: TableName,
        cache: &'c RunCache,
    ) -> Result<Option<Self>, TransactionFailure> {
        let Some(definition) = find_run_table(name) else { return Ok(None) };
        let table = match disk.open_table(definition) {
            Ok(table) => table,
            Err(TableError::TableDoesNotExist(_)) if is_without_runs(disk)? => return Ok(None),
            Err(TableError::TableDoesNotExist(_)) => return Err(list_corruption_error()),
            Err(error) => return Err(error.into()),
        };
        let cache = cache.table(name);
        let list = table.get(LIST)?.and_then(|list| cache.decode_list(list.value()));
        let list = list.ok_or_else(list_corruption_error)?;
        Ok((!list.runs.is_empty()).then_some(Self { name, table, list, cache }))
    }

    /// Returns a cursor that stands at the newest write to `key`, if any run has one.
    pub(crate) fn find(&self, key: &[u8]) -> Result<Option<RunCursor<'_>>, TransactionFailure> {
        let (hash, from) = (KeyHash::new(key), AbbreviatedKey::new(key));
        for (place, run) in self.list.runs.iter().enumerate() {
            if *key >= *run.first && self.passes_filter(place, &from, hash)? {
                let cursor = RunCursor::seek(&self.table, run, key)?;
                if cursor.row().is_some_and(|(found, _)| found == key) {
                    return Ok(Some(cursor));
                }
            }
        }
        Ok(None)
    }

    /// Returns a cursor at `from` for each run that may have rows from there up to `to`, newest first.
    pub(crate) fn seek(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
    ) -> Result<Vec<RunCursor<'_>>, TransactionFailure> {
        let is_only_owner =
            |owner: &&[u8]| to.zip(keys::prefix_end(owner)).is_some_and(|(to, end)| *to <= *end);
        let owner = find_owner(self.name, from).filter(is_only_owner).map(KeyHash::new);
        let mut cursors = Vec::new();
        for (place, run) in self.list.runs.iter().enumerate() {
            let from = from.max(&run.first);
            if to.is_none_or(|to| from < to)
                && owner
                    .map_or(Ok(true), |hash| self.passes_filter(place, &AbbreviatedKey::new(from), hash))?
            {
                cursors.push(RunCursor::seek(&self.table, run, from)?);
            }
        }
        Ok(cursors)
    }

    /// Returns false if the run at `place` certainly lacks the key or owner with `hash`. `from` selects the filter: it is the key, or the
    /// smallest key of the owner that is wanted.
    fn passes_filter(
        &self,
        place: usize,
        from: &AbbreviatedKey<&[u8]>,
        hash: KeyHash,
    ) -> Result<bool, TransactionFailure> {
        if self.list.is_unreached_by_merge(place, from.bytes) {
            return Ok(false);
        }
        let cached = self.cache.filters.read().ask(&self.list.runs[place], from, hash);
        cached.map_or_else(|| self.ask_stored_filter(place, from.bytes, hash), Ok)
    }

    /// Answers [`Self::passes_filter`] from the database, and caches the filter if there is room.
    fn ask_stored_filter(
        &self,
        place: usize,
        from: &[u8],
        hash: KeyHash,
    ) -> Result<bool, TransactionFailure> {
        #[cfg(test)]
        self.cache.filter_reads.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let (run, older) = (&self.list.runs[place], &self.list.runs[place + 1..]);
        let stored = iter_items(&self.table, run, RunItem::Filters, from)?.next().transpose()?;
        let Some((key, filter)) = stored else {
            let end = self.find_segment_start(run, from)?;
            self.cache.filters.write().set_end(run, end);
            return Ok(false);
        };
        // If the filter is damaged, the blocks still give the answer.
        let Some((last, bits)) = key.value().get(KEY_PREFIX..).zip(strip_checksum(filter.value())) else {
            return Ok(true);
        };
        // The first key costs another read, so it is taken to be as long as the last one.
        if self
            .cache
            .filters
            .read()
            .has_room(size_of::<SegmentFilter>() + 2 * last.len() + 1 + bits.len(), older)
        {
            let filter = SegmentFilter::new(&self.find_segment_start(run, from)?, last, bits);
            self.cache.filters.write().insert(run, older, filter);
        }
        Ok(hash.may_be_in(bits))
    }

    /// Returns the smallest key that is known to select the same filter of `run` as `key` does.
    fn find_segment_start(&self, run: &SortedRun, key: &[u8]) -> Result<Vec<u8>, TransactionFailure> {
        let [start, end] = [&[], key].map(|key| RunItem::Filters.build_key(run.id, key));
        Ok(match self.table.range(start.as_slice()..end.as_slice())?.next_back().transpose()? {
            Some((before, _)) => [before.value().get(KEY_PREFIX..).unwrap_or(key), &[0]].concat(),
            // A merge may have deleted earlier segments, which an older transaction still sees.
            None => run.first.clone(),
        })
    }
}

/// Returns the filters or blocks of `run`, beginning with the one that has its first row from `from` on.
fn iter_items<'t>(
    table: &'t impl ReadableTable<&'static [u8], &'static [u8]>,
    run: &SortedRun,
    item: RunItem,
    from: &[u8],
) -> Result<Range<'t, &'static [u8], &'static [u8]>, TransactionFailure> {
    Ok(table.range(item.build_key(run.id, from).as_slice()..item.build_end(run.id).as_slice())?)
}

/// A position among the rows of a run.
pub(crate) struct RunCursor<'t> {
    blocks: Range<'t, &'static [u8], &'static [u8]>,
    /// The rows of the current block, and the offset of the current one. Empty after the last block.
    rows: Vec<u8>,
    place: usize,
}

impl<'t> RunCursor<'t> {
    /// Returns a cursor at the first row of `run` from `from` on.
    pub(super) fn seek(
        table: &'t impl ReadableTable<&'static [u8], &'static [u8]>,
        run: &SortedRun,
        from: &[u8],
    ) -> Result<Self, TransactionFailure> {
        let mut cursor =
            Self { blocks: iter_items(table, run, RunItem::Blocks, from)?, rows: Vec::new(), place: 0 };
        cursor.read_block()?;
        while cursor.row().is_some_and(|(key, _)| key < from) {
            cursor.advance()?;
        }
        Ok(cursor)
    }

    /// Returns the key and the value of the current row; no value: the key was removed. `None` at the end of the run.
    pub(crate) fn row(&self) -> Option<(&[u8], Option<&[u8]>)> {
        split_row(&self.rows[self.place..]).map(|((_, key, value), _)| (key, value))
    }

    /// Moves to the next row.
    pub(crate) fn advance(&mut self) -> Result<(), TransactionFailure> {
        let rest = split_row(&self.rows[self.place..]).map_or(0, |(_, rest)| rest.len());
        self.place = self.rows.len() - rest;
        if rest == 0 { self.read_block() } else { Ok(()) }
    }

    fn read_block(&mut self) -> Result<(), TransactionFailure> {
        let rows = match self.blocks.next().transpose()? {
            // No checksum covers the key. With a damaged one, a merge would delete the block before it has moved all its rows.
            Some((key, block)) => decode_block(block.value())
                .filter(|rows| find_last_key(rows) == key.value().get(KEY_PREFIX..))
                .ok_or_else(|| rows::corruption_error("a block of rows"))?,
            None => Vec::new(),
        };
        (self.rows, self.place) = (rows, 0);
        Ok(())
    }
}

/// Returns the key of the last of some encoded rows; `None` if they are malformed.
fn find_last_key(mut rows: &[u8]) -> Option<&[u8]> {
    loop {
        let ((_, key, _), rest) = split_row(rows)?;
        if rest.is_empty() {
            return Some(key);
        }
        rows = rest;
    }
}
