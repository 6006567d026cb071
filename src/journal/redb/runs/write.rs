//! Writes and merges runs, one segment at a time.

use std::iter::Peekable;

use ::redb::{Table, WriteTransaction};

use super::block::encode_block;
use super::filter::{KeyHash, encode_filter};
use super::list::{MergePolicy, SortedRun};
use super::{
    KEY_PREFIX, LIST, RunCursor, RunItem, find_owner, find_run_table, list_corruption_error, read_list,
};
use crate::redb::TransactionFailure;
use crate::redb::cursor::{MergedRows, RowCursor};
use crate::redb::layers::{ROW_OVERHEAD, encode_row};
use crate::redb::tables::TableName;

/// The most rows in a segment, so that its filter stays within a page.
const SEGMENT_ROWS: usize = 1_536;

/// The bytes that a page of the database has for one key and its value.
const PAGE_ROOM: usize = 4096 - 12;

/// Bytes of rows in the first block of a segment, if they fit into a page. Later blocks take what the one before suggests.
const BLOCK_GUESS: usize = 12 << 10;

/// The most bytes of rows in a block, unless it has only one. A read decompresses all of them.
const BLOCK_MAX: usize = 32 << 10;

/// Larger records, such as the chunks of files, go into the B-tree. They fill their pages there, no merge copies them, and their space is
/// free as soon as they are removed.
const RECORD_MAX: usize = 16 << 10;

type RunTable<'t> = Table<'t, &'static [u8], &'static [u8]>;

fn open_runs(transaction: &WriteTransaction, name: TableName) -> Result<RunTable<'_>, TransactionFailure> {
    Ok(transaction.open_table(find_run_table(name).expect("only tables with runs are written here"))?)
}

/// Returns the size of a row in a run before compression, in bytes.
pub(crate) fn weigh_row(key: &[u8], value: Option<&[u8]>) -> u64 {
    (ROW_OVERHEAD + key.len() + value.map_or(0, <[u8]>::len)) as u64
}

/// Sorted rows that are about to be added to a run.
struct RunSegment {
    name: TableName,
    rows: Vec<u8>,
    /// For each row: where it ends, and the place of its key.
    places: Vec<(usize, std::ops::Range<usize>)>,
    hashes: Vec<KeyHash>,
    removals: u64,
}

impl RunSegment {
    fn new(name: TableName) -> Self {
        Self { name, rows: Vec::new(), places: Vec::new(), hashes: Vec::new(), removals: 0 }
    }

    fn last_key(&self) -> Option<&[u8]> {
        self.places.last().map(|(_, key)| &self.rows[key.clone()])
    }

    fn push(&mut self, key: &[u8], value: Option<&[u8]>) {
        debug_assert!(self.last_key().is_none_or(|last| last < key), "the rows of a run must be sorted");
        let last_owner = self.last_key().and_then(|last| find_owner(self.name, last));
        let new_owner = find_owner(self.name, key).filter(|owner| last_owner != Some(owner));
        self.hashes.extend(new_owner.into_iter().chain([key]).map(KeyHash::new));
        let key_place = encode_row(&mut self.rows, self.name, key, value);
        self.places.push((self.rows.len(), key_place));
        self.removals += u64::from(value.is_none());
    }

    /// Writes the filter and the blocks at the end of `run`.
    fn write(&self, table: &mut RunTable<'_>, run: &mut SortedRun) -> Result<(), TransactionFailure> {
        let Some(last) = self.last_key() else { return Ok(()) };
        table.insert(
            RunItem::Filters.build_key(run.id, last).as_slice(),
            encode_filter(&self.hashes).as_slice(),
        )?;
        let (mut places, mut start, mut size) = (&self.places[..], 0, BLOCK_GUESS);
        while !places.is_empty() {
            let count = places.partition_point(|(end, _)| end - start <= size).max(1);
            let (end, last) = places[count - 1].clone();
            let block = encode_block(&self.rows[start..end]);
            let room = PAGE_ROOM.saturating_sub(KEY_PREFIX + last.len());
            // Aim a little below a full page, as a block that does not fit is compressed again with fewer rows.
            size = ((end - start) * room / block.len() * 31 / 32).min(BLOCK_MAX);
            if block.len() <= room || count == 1 {
                table.insert(
                    RunItem::Blocks.build_key(run.id, &self.rows[last]).as_slice(),
                    block.as_slice(),
                )?;
                (places, start) = (&places[count..], end);
            }
        }
        run.rows += self.places.len() as u64;
        run.removals += self.removals;
        run.bytes += self.rows.len() as u64;
        Ok(())
    }
}

/// Writes about `bytes_max` of `rows` as the next segment of a table's newest run, and returns their size. `is_first` starts a new run.
pub(crate) fn add_segment<'r>(
    transaction: &WriteTransaction,
    name: TableName,
    rows: &mut Peekable<impl Iterator<Item = (&'r [u8], Option<&'r [u8]>)>>,
    is_first: bool,
    bytes_max: u64,
) -> Result<u64, TransactionFailure> {
    let mut tree = transaction.open_table(name.definition())?;
    let (mut segment, mut bytes) = (RunSegment::new(name), 0);
    while bytes <= bytes_max
        && segment.places.len() < SEGMENT_ROWS
        && let Some((key, value)) = rows.next()
    {
        match value {
            // A record is written only once, so no older run can hide it in the B-tree.
            Some(value) if name == TableName::Records && value.len() > RECORD_MAX => {
                tree.insert(key, value)?;
            }
            Some(_) => segment.push(key, value),
            None => {
                tree.remove(key)?;
                segment.push(key, None);
            }
        }
        bytes += weigh_row(key, value);
    }
    let mut table = open_runs(transaction, name)?;
    let mut list = read_list(&table)?;
    if is_first {
        list.insert_run(0);
    }
    let run = list.runs.first_mut().ok_or_else(list_corruption_error)?;
    assert!(!run.is_complete && run.target.is_none(), "only the run that is being written may grow");
    segment.write(&mut table, run)?;
    run.is_complete = rows.peek().is_none();
    list.runs.retain(|run| !run.is_complete || run.rows > 0);
    table.insert(LIST, list.encode().as_slice())?;
    Ok(bytes)
}

/// The number of bytes to merge in a table after a new run.
pub(crate) struct MergePlan {
    /// The number of runs before the new one.
    pub(crate) runs: usize,
    /// The most bytes to merge.
    pub(crate) allowed: u64,
    /// The part of them for which merges will be due.
    pub(crate) expected: u64,
}

/// Plans the merges that follow a new run of `added` bytes; `None` if the table has no runs yet. Even without new rows, merges go on as if
/// `added_min` bytes had come.
pub(crate) fn plan_merges(
    transaction: &WriteTransaction,
    name: TableName,
    added: u64,
    added_min: u64,
) -> Result<Option<MergePlan>, TransactionFailure> {
    let Some(definition) = find_run_table(name) else { return Ok(None) };
    let mut list = read_list(&transaction.open_table(definition)?)?;
    let (runs, policy) = (list.runs.len(), MergePolicy::of(name, &list));
    if added > 0 {
        list.insert_run(0);
        list.runs[0].bytes = added;
    }
    list.start_merges(policy);
    let allowed = policy.allow_bytes(added.max(added_min), runs);
    Ok((runs > 0).then(|| MergePlan { runs, allowed, expected: allowed.min(list.count_unmerged_bytes()) }))
}

/// Starts the merges that are due in a table. Returns the targets of all that are under way, newest first.
pub(crate) fn start_merges(
    transaction: &WriteTransaction,
    name: TableName,
) -> Result<Vec<u64>, TransactionFailure> {
    let mut table = open_runs(transaction, name)?;
    let mut list = read_list(&table)?;
    let before = list.runs.len();
    list.start_merges(MergePolicy::of(name, &list));
    if list.runs.len() > before {
        table.insert(LIST, list.encode().as_slice())?;
    }
    Ok(list.list_targets())
}

/// Moves about `bytes_max` of rows into the run `target` from its sources. Returns the bytes moved; 0 if the merge had already ended.
pub(crate) fn merge_segment(
    transaction: &WriteTransaction,
    name: TableName,
    target: u64,
    bytes_max: u64,
) -> Result<u64, TransactionFailure> {
    let mut table = open_runs(transaction, name)?;
    let mut list = read_list(&table)?;
    let Some(sources) = list.find_sources(target) else { return Ok(0) };
    let place = sources.start - 1;
    // A removal is kept only to hide rows in older runs. It was applied to the B-tree when it was written.
    let has_older = sources.end < list.runs.len();
    let cursors = list.runs[sources.clone()]
        .iter()
        .map(|run| RunCursor::seek(&table, run, &run.first).map(RowCursor::Run));
    let mut rows = MergedRows::new(cursors.collect::<Result<_, _>>()?);
    let (mut segment, mut bytes) = (RunSegment::new(name), 0);
    for _ in 0..SEGMENT_ROWS {
        let Some((key, value)) = rows.row().filter(|_| bytes <= bytes_max) else { break };
        if value.is_some() || has_older {
            segment.push(key, value);
        }
        bytes += weigh_row(key, value);
        rows.advance()?;
    }
    let next = rows.row().map(|(key, _)| key.to_vec());
    drop(rows);
    segment.write(&mut table, &mut list.runs[place])?;
    for source in &mut list.runs[sources.clone()] {
        delete_before(&mut table, source.id, next.as_deref())?;
        source.first = next.clone().unwrap_or_default();
    }
    if next.is_none() {
        list.runs[place].is_complete = true;
        let is_empty = list.runs[place].rows == 0;
        list.runs.drain(if is_empty { place } else { sources.start }..sources.end);
    }
    table.insert(LIST, list.encode().as_slice())?;
    Ok(bytes)
}

/// Deletes the filters and blocks of a run that have only keys before `next`; all of them if it is `None`.
fn delete_before(table: &mut RunTable<'_>, run: u64, next: Option<&[u8]>) -> Result<(), TransactionFailure> {
    for item in [RunItem::Filters, RunItem::Blocks] {
        let end = next.map_or_else(|| item.build_end(run), |next| item.build_key(run, next));
        table.retain_in(item.build_key(run, &[]).as_slice()..end.as_slice(), |_, _| false)?;
    }
    Ok(())
}
