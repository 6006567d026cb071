//! Reads the runs of a table.

use std::sync::{Arc, OnceLock};

use ::redb::{Range, ReadOnlyTable, ReadTransaction, ReadableTable, TableError};
use parking_lot::Mutex;

use super::filter::KeyHash;
use super::list::{RunList, SortedRun};
use super::{
    KEY_PREFIX, LIST, RunItem, decode_block, find_owner, find_run_table, list_corruption_error,
    strip_checksum,
};
use crate::redb::TransactionFailure;
use crate::redb::layers::split_row;
use crate::redb::open::is_without_runs;
use crate::redb::tables::TableName;
use crate::{keys, rows};

/// The filters of a run in the order of its segments, each after the last key of its segment.
type RunFilters = Vec<(Box<[u8]>, Box<[u8]>)>;

/// A decoded list of runs, with the filters of the small ones. Those of large runs are read through the page cache, so that memory does not
/// grow with the store.
#[derive(Debug, Default)]
struct CachedList {
    encoded: Vec<u8>,
    decoded: RunList,
    /// For each run. They are loaded at their first use; `None` if that failed.
    filters: Vec<Arc<OnceLock<Option<RunFilters>>>>,
}

/// For each table, the list of runs that was read last. It belongs to one opening of a database: after a crash, ids of runs are used again.
#[derive(Debug, Default)]
pub(crate) struct RunCache([Mutex<Arc<CachedList>>; TableName::ALL.len()]);

impl RunCache {
    /// Returns the list whose bytes are `encoded`. It keeps the filters of the runs that the list before it had too.
    fn decode_list(&self, name: TableName, encoded: &[u8]) -> Option<Arc<CachedList>> {
        let mut cached = self.0[name as usize].lock();
        if cached.encoded != encoded || encoded.is_empty() {
            let find_filters = |run: &SortedRun| {
                let place = cached.decoded.runs.iter().position(|known| known.id == run.id);
                place.map(|place| cached.filters[place].clone()).unwrap_or_default()
            };
            let decoded = RunList::decode(encoded)?;
            let filters = decoded.runs.iter().map(find_filters).collect();
            *cached = Arc::new(CachedList { encoded: encoded.to_vec(), decoded, filters });
        }
        Some(cached.clone())
    }
}

/// The runs of one table, as one transaction sees them.
pub(crate) struct RunReader {
    name: TableName,
    table: ReadOnlyTable<&'static [u8], &'static [u8]>,
    list: Arc<CachedList>,
}

impl RunReader {
    /// Opens the runs of a table; `None` if it has none.
    pub(crate) fn open(
        disk: &ReadTransaction,
        name: TableName,
        cache: &RunCache,
    ) -> Result<Option<Self>, TransactionFailure> {
        let Some(definition) = find_run_table(name) else { return Ok(None) };
        let table = match disk.open_table(definition) {
            Ok(table) => table,
            Err(TableError::TableDoesNotExist(_)) if is_without_runs(disk)? => return Ok(None),
            Err(TableError::TableDoesNotExist(_)) => return Err(list_corruption_error()),
            Err(error) => return Err(error.into()),
        };
        let list = table.get(LIST)?.and_then(|list| cache.decode_list(name, list.value()));
        let list = list.ok_or_else(list_corruption_error)?;
        Ok((!list.decoded.runs.is_empty()).then_some(Self { name, table, list }))
    }

    /// Returns a cursor that stands at the newest write to `key`, if any run has one.
    pub(crate) fn find(&self, key: &[u8]) -> Result<Option<RunCursor<'_>>, TransactionFailure> {
        let hash = KeyHash::new(key);
        for (place, run) in self.list.decoded.runs.iter().enumerate() {
            if *key >= *run.first && self.passes_filter(place, key, hash)? {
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
        for (place, run) in self.list.decoded.runs.iter().enumerate() {
            let from = from.max(&run.first);
            if to.is_none_or(|to| from < to)
                && owner.map_or(Ok(true), |hash| self.passes_filter(place, from, hash))?
            {
                cursors.push(RunCursor::seek(&self.table, run, from)?);
            }
        }
        Ok(cursors)
    }

    /// Returns false if the run at `place` certainly lacks the key or owner with `hash`. `from` selects the filter: it is the key, or the
    /// smallest key of the owner that is wanted.
    fn passes_filter(&self, place: usize, from: &[u8], hash: KeyHash) -> Result<bool, TransactionFailure> {
        if self.list.decoded.is_unreached_by_merge(place, from) {
            return Ok(false);
        }
        let (run, filters) = (&self.list.decoded.runs[place], &self.list.filters[place]);
        // Other transactions use the same copy, so it must be made while the run has all its segments.
        let can_load = run.is_complete && run.first.is_empty() && !run.is_large();
        let filters =
            if can_load { Some(filters.get_or_init(|| self.load_filters(run))) } else { filters.get() };
        if let Some(Some(filters)) = filters {
            let segment = filters.get(filters.partition_point(|(last, _)| **last < *from));
            return Ok(segment.is_some_and(|(_, bits)| hash.may_be_in(bits)));
        }
        let filter = iter_items(&self.table, run, RunItem::Filters, from)?.next().transpose()?;
        // If the filter is damaged, the blocks still give the answer.
        Ok(filter.is_some_and(|(_, filter)| {
            strip_checksum(filter.value()).is_none_or(|bits| hash.may_be_in(bits))
        }))
    }

    fn load_filters(&self, run: &SortedRun) -> Option<RunFilters> {
        let filters = iter_items(&self.table, run, RunItem::Filters, &[]).ok()?.map(|row| {
            let (key, filter) = row.ok()?;
            Some((key.value().get(KEY_PREFIX..)?.into(), strip_checksum(filter.value())?.into()))
        });
        filters.collect()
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
