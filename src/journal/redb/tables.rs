//! Changes the tables of the store on disk, for a group of calls at a time.

use std::collections::BTreeMap;

use ::redb::{Database, Durability, WriteTransaction};

use super::TransactionFailure;
use super::layers::{Layer, LayeredTable, StoreView};
use super::log::LogMark;
use super::runs::{self, SEGMENT_BYTES};
pub(crate) use super::table_name::TableName;

/// The writes of one group of calls, laid over the store as it was before. Tables are opened at their first use; counters are summed up and
/// written once, at the end.
pub(super) struct TableBatch<'t> {
    view: &'t StoreView<'t>,
    open: [Option<LayeredTable<'t>>; TableName::ALL.len()],
    group: Layer,
    counters: BTreeMap<(TableName, Vec<u8>), i64>,
}

impl<'t> TableBatch<'t> {
    pub(super) fn new(view: &'t StoreView<'t>) -> Self {
        Self { view, open: Default::default(), group: Layer::default(), counters: BTreeMap::new() }
    }

    fn open_rows(&mut self, name: TableName) -> Result<&LayeredTable<'t>, TransactionFailure> {
        let place = &mut self.open[name as usize];
        if place.is_none() {
            *place = Some(self.view.table(name)?);
        }
        Ok(place.as_ref().expect("it was opened just now"))
    }

    /// Returns the value of `key`, converted by `read`.
    pub(super) fn get<R>(
        &mut self,
        name: TableName,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> R,
    ) -> Result<Option<R>, TransactionFailure> {
        match self.group.get(name, key) {
            Some(written) => Ok(written.value().map(read)),
            None => self.open_rows(name)?.get(key, read),
        }
    }

    /// Writes a value for a key that does not exist.
    pub(super) fn insert(
        &mut self,
        name: TableName,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), TransactionFailure> {
        let is_new = !cfg!(debug_assertions) || self.get(name, key, |_| ())?.is_none();
        debug_assert!(is_new, "a removal would leave the old row in table `{}`", name.table_name());
        self.group.insert(name, key, value);
        Ok(())
    }

    /// Writes a value.
    pub(super) fn put(&mut self, name: TableName, key: &[u8], value: &[u8]) {
        self.group.put(name, key, Some(value));
    }

    /// Removes `key` and returns its value, converted by `read`.
    pub(super) fn take<R>(
        &mut self,
        name: TableName,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> R,
    ) -> Result<Option<R>, TransactionFailure> {
        let old = self.get(name, key, read)?;
        if old.is_some() {
            self.remove(name, key);
        }
        Ok(old)
    }

    /// Removes `key`.
    pub(super) fn remove(&mut self, name: TableName, key: &[u8]) {
        self.group.put(name, key, None);
    }

    /// Removes a key that is there as long as another row names it.
    pub(super) fn remove_listed(&mut self, name: TableName, key: &[u8]) -> Result<(), TransactionFailure> {
        let is_there = !cfg!(debug_assertions) || self.get(name, key, |_| ())?.is_some();
        debug_assert!(is_there, "table `{}` lacks a key that another row names", name.table_name());
        self.remove(name, key);
        Ok(())
    }

    /// Returns up to `limit` keys from `from` up to but excluding `to`.
    pub(super) fn keys(
        &mut self,
        name: TableName,
        from: &[u8],
        to: &[u8],
        limit: usize,
    ) -> Result<Vec<Vec<u8>>, TransactionFailure> {
        let rows = self.view.table(name)?.with_layer(&self.group, name);
        rows.scan(from, Some(to), limit, |key, _| Ok(Some(key.to_vec())))
    }

    /// Adds `by` to a counter.
    pub(super) fn count(&mut self, name: TableName, key: Vec<u8>, by: i64) {
        debug_assert!(
            matches!(name, TableName::Census | TableName::Depths),
            "only tables of counters may be counted in"
        );
        *self.counters.entry((name, key)).or_default() += by;
    }

    /// Writes the counters and returns all writes of the group.
    pub(super) fn finish(mut self) -> Result<Layer, TransactionFailure> {
        for ((name, key), by) in std::mem::take(&mut self.counters) {
            if by == 0 {
                continue;
            }
            let before = self.get(name, &key, read_count)?.unwrap_or(0);
            let is_total = before.checked_add_signed(by).is_some();
            debug_assert!(
                is_total,
                "a counter of table `{}` is at {before} and changes by {by}",
                name.table_name()
            );
            match before.saturating_add_signed(by) {
                0 => self.remove(name, &key),
                after => self.put(name, &key, &after.to_be_bytes()),
            }
        }
        Ok(self.group)
    }
}

/// Reads the value of a counter.
pub(super) fn read_count(value: &[u8]) -> u64 {
    super::super::keys::read_number(value).map_or(0, |(count, _)| count)
}

/// Makes the commit of `transaction` durable, and lets the store open quickly after a crash.
pub(super) fn make_durable(transaction: &mut WriteTransaction) {
    transaction.set_durability(Durability::Immediate).expect("no savepoints are made here");
    transaction.set_quick_repair(true);
}

/// Writes `layer` and the mark up to which the log is applied: both or neither. Durable when it returns.
pub(super) fn settle(database: &Database, layer: &Layer, mark: LogMark) -> Result<(), TransactionFailure> {
    write(database, layer, Some(mark))
}

/// Writes `layer`, and `mark` if there is one: all or nothing. Durable when it returns.
pub(super) fn write(
    database: &Database,
    layer: &Layer,
    mark: Option<LogMark>,
) -> Result<(), TransactionFailure> {
    let mut transaction = database.begin_write()?;
    make_durable(&mut transaction);
    for name in TableName::ALL {
        let mut rows = layer.iter_writes(name).peekable();
        let mut is_first = true;
        // Only a full region starts the runs of a table. After that, its B-tree is for older rows.
        while rows.peek().is_some() {
            if runs::count_runs(&transaction, name)? == 0 {
                write_tree_rows(&transaction, name, &mut rows)?;
            } else {
                runs::add_segment(&transaction, name, &mut rows, is_first, SEGMENT_BYTES)?;
            }
            is_first = false;
        }
    }
    if let Some(mark) = mark {
        let mut meta = transaction.open_table(TableName::Meta.definition())?;
        let before = meta.insert(MARK, mark.to_bytes().as_slice())?;
        let before = before.and_then(|before| LogMark::read(before.value())).unwrap_or_default();
        let is_later = (mark.generation, mark.number) >= (before.generation, before.number);
        assert!(is_later, "what the tables have of the log would be applied a second time");
    }
    transaction.commit()?;
    Ok(())
}

/// Writes `rows` to the B-tree of a table.
pub(super) fn write_tree_rows<'r>(
    transaction: &WriteTransaction,
    name: TableName,
    rows: impl Iterator<Item = (&'r [u8], Option<&'r [u8]>)>,
) -> Result<(), TransactionFailure> {
    let mut table = transaction.open_table(name.definition())?;
    for (key, value) in rows {
        match value {
            Some(value) => drop(table.insert(key, value)?),
            None => drop(table.remove(key)?),
        }
    }
    Ok(())
}

/// The key in `meta` of the version of the store's layout. A backup gets that of the program which writes its file.
pub(super) const LAYOUT: &[u8] = b"format";

/// The key in `meta` that says how far the log is applied.
pub(super) const MARK: &[u8] = b"log";

/// The key in `meta` of the store's identity, which the control file states too. A backup has none: it becomes a store of its own.
pub(super) const ID: &[u8] = b"id";
