//! Sorted runs: how the tables that grow with every message or entity are stored.
//!
//! A B-tree writes a page for each row that has no changed neighbour, and its pages are about half full. So the rows of a full region of the
//! log are written side by side instead: sorted and compressed, as one *run* for each table. A reader looks through the runs from the newest
//! to the oldest, and last in the table's B-tree, which has the rows from before the first run, and large records. Runs are merged, so that
//! there are few (`list::MergePolicy`). This is a log-structured merge tree. It lives in a table of the database, which gives it
//! transactions, a cache and the reuse of space:
//!
//! ```text
//! (empty key)                               the list of runs
//! run u64 | 0 | last key of a segment       the segment's Bloom filter
//! run u64 | 1 | last key of a block         the block: compressed rows that fill a page
//! ```
//! A *segment* is what one transaction adds to a run. The runs are valid after every transaction, so a merge continues after a restart, and
//! deletes the blocks of its sources as it goes. Filters stay in memory within a budget (`cache`), so most look-ups of a new key read no run.
//!
//! Inside redb, runs need no files, recovery or backup of their own. A separate engine such as fjall would bring all three, and its merges
//! cannot be paced. Since the B-tree stays below the runs, a store of an earlier release, a backup and a salvaged store need no migration.
//! Tables that are queues have no runs, because a search for due rows would have to step over every removed one.

use ::redb::{ReadableTable, TableDefinition, WriteTransaction};

use super::TransactionFailure;
use super::table_name::{Definition, TableName};
use crate::{keys, rows};

mod block;
mod cache;
mod checksum;
mod filter;
mod list;
mod read;
mod write;

pub(super) use block::{BLOCK_MAGIC, decode_block, encode_block};
use list::RunList;
pub(super) use read::{RunCache, RunCursor, RunReader};
pub(super) use write::{MergePlan, add_segment, merge_segment, plan_merges, start_merges, weigh_row};

/// The tables that have runs. The others are small or used as queues, where a search would have to step over removed rows.
pub(super) const TABLES_WITH_RUNS: [TableName; 4] =
    [TableName::Records, TableName::Heads, TableName::Dedup, TableName::Terms];

/// The usual size of a segment's rows in bytes. Writing it takes about a millisecond of CPU.
pub(super) const SEGMENT_BYTES: u64 = 256 << 10;

/// The key of the list of runs.
const LIST: &[u8] = b"";

/// The two kinds of rows that a run has in the database.
#[derive(Debug, Clone, Copy)]
enum RunItem {
    Filters = 0,
    Blocks = 1,
}

impl RunItem {
    /// Returns the key of the filter or block of `run` that ends with the row `last`.
    fn build_key(self, run: u64, last: &[u8]) -> Vec<u8> {
        [&run.to_be_bytes()[..], &[self as u8], last].concat()
    }

    /// Returns the smallest key after all filters or blocks of `run`.
    fn build_end(self, run: u64) -> Vec<u8> {
        [&run.to_be_bytes()[..], &[self as u8 + 1]].concat()
    }
}

/// Bytes of a key in the database before the key of its last row.
const KEY_PREFIX: usize = 9;

/// Returns the table of the database that holds the runs of `name`, if it has any.
fn find_run_table(name: TableName) -> Option<Definition> {
    match name {
        TableName::Records => Some(TableDefinition::new("records.runs")),
        TableName::Heads => Some(TableDefinition::new("heads.runs")),
        TableName::Dedup => Some(TableDefinition::new("dedup.runs")),
        TableName::Terms => Some(TableDefinition::new("terms.runs")),
        _ => None,
    }
}

/// Returns the owner with which a key of `Records` begins. Filters know these owners too, so that a load skips the runs without its entity.
fn find_owner(name: TableName, key: &[u8]) -> Option<&[u8]> {
    (name == TableName::Records).then(|| keys::find_owner_prefix(key)).flatten()
}

fn list_corruption_error() -> TransactionFailure {
    rows::corruption_error("a list of runs").into()
}

fn read_list(
    table: &impl ReadableTable<&'static [u8], &'static [u8]>,
) -> Result<RunList, TransactionFailure> {
    table.get(LIST)?.and_then(|list| RunList::decode(list.value())).ok_or_else(list_corruption_error)
}

/// Returns the number of runs of a table.
pub(super) fn count_runs(
    transaction: &WriteTransaction,
    name: TableName,
) -> Result<usize, TransactionFailure> {
    let Some(definition) = find_run_table(name) else { return Ok(0) };
    Ok(read_list(&transaction.open_table(definition)?)?.runs.len())
}

/// Gives every table an empty list of runs, unless it has a list. From then on a missing list is damage.
pub(super) fn create_lists(transaction: &WriteTransaction) -> Result<(), TransactionFailure> {
    for definition in TABLES_WITH_RUNS.into_iter().filter_map(find_run_table) {
        let mut table = transaction.open_table(definition)?;
        if table.get(LIST)?.is_none() {
            table.insert(LIST, RunList::default().encode().as_slice())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
