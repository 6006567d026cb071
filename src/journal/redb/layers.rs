//! Layers: writes that are in the log but not yet in the tables. They are kept in memory, sorted as in the tables, and laid over their
//! contents.

use std::collections::BTreeMap;
use std::collections::btree_map;
use std::ops::{Bound, Range};
use std::sync::Arc;

use ::redb::{ReadOnlyTable, ReadTransaction};
use smallvec::SmallVec;

use super::TransactionFailure;
use super::cursor::{MergedRows, RowCursor};
use super::runs::{RunCache, RunReader, decode_block, encode_block};
use super::tables::TableName;
use crate::{keys, rows};

/// A key. Most fit into the tree's nodes: a search compares many keys, and would otherwise wait for memory at each.
pub(super) type LayerKey = SmallVec<u8, 64>;

/// Writes to one table.
type TableWrites = BTreeMap<LayerKey, RowWrite>;

/// A table, a key, and its value; `None`: the key was removed.
pub(super) type LayerRow<'l> = (TableName, &'l [u8], Option<&'l [u8]>);

/// The last write to a key.
#[derive(Debug)]
pub(super) enum RowWrite {
    /// A value for a key that is known not to exist below this layer.
    Insert(Box<[u8]>),
    /// A value for a key that may exist below this layer.
    Put(Box<[u8]>),
    Remove,
}

impl RowWrite {
    /// Returns the value; `None`: the key was removed.
    pub(super) fn value(&self) -> Option<&[u8]> {
        match self {
            Self::Insert(value) | Self::Put(value) => Some(value),
            Self::Remove => None,
        }
    }
}

/// Adds a write to those of a table. A row that comes and goes within one layer, as most effects and timers do, leaves nothing behind:
/// every search for what is due would have to step over its removal.
fn add_write(table: &mut TableWrites, key: LayerKey, later: RowWrite) {
    let mut earlier = match table.entry(key) {
        btree_map::Entry::Vacant(place) => {
            place.insert(later);
            return;
        }
        btree_map::Entry::Occupied(earlier) => earlier,
    };
    let is_new = matches!(earlier.get(), RowWrite::Insert(_));
    match later {
        RowWrite::Remove if is_new => earlier.remove(),
        RowWrite::Remove => earlier.insert(RowWrite::Remove),
        RowWrite::Insert(value) | RowWrite::Put(value) if is_new => earlier.insert(RowWrite::Insert(value)),
        RowWrite::Insert(value) | RowWrite::Put(value) => earlier.insert(RowWrite::Put(value)),
    };
}

/// A sequence of writes, reduced to the last one for each key.
#[derive(Debug, Default)]
pub(super) struct Layer {
    tables: [TableWrites; TableName::ALL.len()],
}

impl Layer {
    pub(super) fn is_empty(&self) -> bool {
        self.tables.iter().all(BTreeMap::is_empty)
    }

    /// Returns the writes to a table in the order of their keys; `None`: the key was removed.
    pub(super) fn iter_writes(&self, name: TableName) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        self.tables[name as usize].iter().map(|(key, value)| (key.as_slice(), value.value()))
    }

    /// Returns all writes, table by table in the order of their keys.
    pub(super) fn iter_rows(&self) -> impl Iterator<Item = LayerRow<'_>> {
        let rows_of = |name| self.iter_writes(name).map(move |(key, value)| (name, key, value));
        TableName::ALL.into_iter().flat_map(rows_of)
    }

    /// Returns the last write to `key`, if there is one.
    pub(super) fn get(&self, name: TableName, key: &[u8]) -> Option<&RowWrite> {
        self.tables[name as usize].get(key)
    }

    /// Writes a value, or removes the key.
    pub(super) fn put(&mut self, name: TableName, key: &[u8], value: Option<&[u8]>) {
        let write = value.map_or(RowWrite::Remove, |value| RowWrite::Put(value.into()));
        add_write(&mut self.tables[name as usize], LayerKey::from(key), write);
    }

    /// Writes a value for a key that does not exist.
    pub(super) fn insert(&mut self, name: TableName, key: &[u8], value: &[u8]) {
        add_write(&mut self.tables[name as usize], LayerKey::from(key), RowWrite::Insert(value.into()));
    }

    /// Adds later writes, which replace earlier ones.
    pub(super) fn absorb(&mut self, later: Self) {
        for (table, later) in self.tables.iter_mut().zip(later.tables) {
            if table.is_empty() {
                *table = later;
            } else {
                for (key, write) in later {
                    add_write(table, key, write);
                }
            }
        }
    }

    /// Appends the layer to `bytes`: for each write the table, the key, and the value or its absence, with their lengths. Returns the
    /// number of bytes that compression has saved.
    ///
    /// The lists of a busy node repeat their keys, and are half of what it writes. So they follow as one block. The records stay
    /// readable one by one, since a salvage needs those of a damaged group.
    pub(super) fn encode(&self, bytes: &mut Vec<u8>) -> usize {
        let mut start = bytes.len();
        for (name, key, value) in self.iter_rows() {
            encode_row(bytes, name, key, value);
            if name < TableName::Dedup {
                start = bytes.len();
            }
        }
        let lists = &bytes[start..];
        let block = (lists.len() >= PACKED_MIN).then(|| encode_block(lists));
        let Some(block) = block.filter(|block| block.len() < lists.len()) else { return 0 };
        let saved = lists.len() - block.len();
        bytes.truncate(start);
        bytes.extend(block);
        saved
    }

    /// Adds the writes that [`Layer::encode`] encoded.
    pub(super) fn decode(&mut self, bytes: &[u8]) -> Result<(), TransactionFailure> {
        let rest = self.decode_rows(bytes);
        if rest.is_empty() || decode_block(rest).is_some_and(|lists| self.decode_rows(&lists).is_empty()) {
            return Ok(());
        }
        Err(rows::corruption_error("a group of the log").into())
    }

    /// Adds the rows at the start of `bytes`, and returns the rest. A block is no row: no table has its first byte as its number.
    fn decode_rows<'b>(&mut self, mut bytes: &'b [u8]) -> &'b [u8] {
        while let Some(((name, key, value), rest)) = split_row(bytes) {
            self.put(name, key, value);
            bytes = rest;
        }
        bytes
    }
}

/// The lists of a group are compressed from this many bytes on. Less than a page would save no write.
const PACKED_MIN: usize = 4096;

/// The most bytes that an encoded row has besides its key and its value.
pub(super) const ROW_OVERHEAD: usize = 10;

/// Appends one write in the format of [`Layer::decode`]; `None`: the key was removed. Returns the place of the key in `bytes`.
pub(super) fn encode_row(
    bytes: &mut Vec<u8>,
    name: TableName,
    key: &[u8],
    value: Option<&[u8]>,
) -> Range<usize> {
    debug_assert_eq!(
        TableName::ALL.get(name as usize),
        Some(&name),
        "a row must be replayed into its own table"
    );
    bytes.push(name as u8);
    bytes.push(u8::from(value.is_some()));
    push(bytes, key);
    let key_place = bytes.len() - key.len()..bytes.len();
    if let Some(value) = value {
        push(bytes, value);
    }
    key_place
}

/// Reads a row that [`encode_row`] wrote at the start of `bytes`, and returns the rest too.
pub(super) fn split_row(bytes: &[u8]) -> Option<(LayerRow<'_>, &[u8])> {
    let [name, has_value, rest @ ..] = bytes else { return None };
    let name = *TableName::ALL.get(usize::from(*name))?;
    let (key, rest) = split_prefixed(rest)?;
    match *has_value {
        0 => Some(((name, key, None), rest)),
        _ => split_prefixed(rest).map(|(value, rest)| ((name, key, Some(value)), rest)),
    }
}

fn push(bytes: &mut Vec<u8>, part: &[u8]) {
    let length = u32::try_from(part.len()).expect("a row is far below 4 GiB");
    bytes.extend_from_slice(&length.to_be_bytes());
    bytes.extend_from_slice(part);
}

fn split_prefixed(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(u32::from_be_bytes(*length) as usize)
}

/// The writes that are not yet in the tables.
#[derive(Debug, Default)]
pub(super) struct PendingLayers {
    /// Receives new writes.
    pub(super) active: Layer,
    /// Is being written to the tables, if there is one.
    pub(super) frozen: Option<Arc<Layer>>,
}

/// A consistent view of the whole store.
pub(super) struct StoreView<'v> {
    disk: ReadTransaction,
    layers: &'v PendingLayers,
    cache: &'v RunCache,
}

impl<'v> StoreView<'v> {
    /// Creates a view. `disk` must have been started while `layers` could not change.
    pub(super) fn new(disk: ReadTransaction, layers: &'v PendingLayers, cache: &'v RunCache) -> Self {
        Self { disk, layers, cache }
    }

    /// Opens one table of the view.
    pub(super) fn table(&self, name: TableName) -> Result<LayeredTable<'v>, TransactionFailure> {
        let frozen = self.layers.frozen.as_deref();
        let layers = [None, Some(&self.layers.active), frozen];
        let layers = layers.map(|layer| layer.map(|layer| &layer.tables[name as usize]));
        let runs = RunReader::open(&self.disk, name, self.cache)?;
        Ok(LayeredTable { layers, runs, tree: self.disk.open_table(name.definition())? })
    }
}

/// The rows of one table. A write in the layers hides those in the runs, and these hide the rows of the B-tree.
pub(super) struct LayeredTable<'v> {
    /// Newest first.
    layers: [Option<&'v TableWrites>; 3],
    runs: Option<RunReader<'v>>,
    tree: ReadOnlyTable<&'static [u8], &'static [u8]>,
}

impl<'v> LayeredTable<'v> {
    /// Returns the same rows with another layer on top.
    pub(super) fn with_layer<'l>(self, layer: &'l Layer, name: TableName) -> LayeredTable<'l>
    where
        'v: 'l,
    {
        let [_, active, frozen] = self.layers;
        let layers = [Some(&layer.tables[name as usize]), active, frozen];
        LayeredTable { layers, runs: self.runs, tree: self.tree }
    }

    /// Returns the value of `key`, converted by `make`.
    pub(super) fn get<R>(
        &self,
        key: &[u8],
        make: impl FnOnce(&[u8]) -> R,
    ) -> Result<Option<R>, TransactionFailure> {
        if let Some(written) = self.layers.iter().flatten().find_map(|layer| layer.get(key)) {
            return Ok(written.value().map(make));
        }
        if let Some(runs) = &self.runs
            && let Some(found) = runs.find(key)?
        {
            return Ok(found.row().and_then(|(_, value)| value).map(make));
        }
        Ok(self.tree.get(key)?.map(|value| make(value.value())))
    }

    /// Returns a cursor at the first write from `from` on, which may be a removal. From `to` on, what it shows is incomplete.
    pub(super) fn seek(&self, from: &[u8], to: Option<&[u8]>) -> Result<MergedRows<'_>, TransactionFailure> {
        let end = to.map_or(Bound::Unbounded, Bound::Excluded);
        let range = (Bound::Included(from), end);
        let layers = self.layers.iter().flatten();
        let mut cursors: Vec<_> =
            layers.map(|layer| RowCursor::from_layer(layer.range::<[u8], _>(range))).collect();
        if let Some(runs) = &self.runs {
            cursors.extend(runs.seek(from, to)?.into_iter().map(RowCursor::Run));
        }
        cursors.push(RowCursor::from_tree(self.tree.range::<&[u8]>(range)?)?);
        Ok(MergedRows::new(cursors))
    }

    /// Returns up to `limit` rows with keys from `from` up to but excluding `to`, converted by `make`. Rows for which it returns `None` are
    /// skipped.
    pub(super) fn scan<R>(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        limit: usize,
        mut make: impl FnMut(&[u8], &[u8]) -> Result<Option<R>, TransactionFailure>,
    ) -> Result<Vec<R>, TransactionFailure> {
        let mut made = Vec::new();
        if limit == 0 || to.is_some_and(|to| from >= to) {
            return Ok(made);
        }
        let mut rows = self.seek(from, to)?;
        while let Some((key, value)) = rows.row().filter(|(key, _)| to.is_none_or(|to| *key < to)) {
            made.extend(value.map(|value| make(key, value)).transpose()?.flatten());
            if made.len() == limit {
                break;
            }
            rows.advance()?;
        }
        Ok(made)
    }

    /// Returns up to `limit` rows whose keys begin with `prefix`. `make` gets the rest of the key.
    pub(super) fn scan_prefix<R>(
        &self,
        prefix: &[u8],
        limit: usize,
        mut make: impl FnMut(&[u8], &[u8]) -> Result<R, TransactionFailure>,
    ) -> Result<Vec<R>, TransactionFailure> {
        self.scan(prefix, keys::prefix_end(prefix).as_deref(), limit, |key, value| {
            make(&key[prefix.len()..], value).map(Some)
        })
    }
}

#[cfg(test)]
mod tests {
    use ::redb::ReadableDatabase as _;
    use proptest::prelude::*;

    use super::*;

    fn layer(writes: &[(u8, Option<u8>)]) -> Layer {
        let mut layer = Layer::default();
        for (key, value) in writes {
            layer.put(TableName::Records, &[*key], value.as_ref().map(std::slice::from_ref));
        }
        layer
    }

    #[test]
    fn a_row_that_comes_and_goes_leaves_nothing_behind() {
        let mut active = Layer::default();
        active.insert(TableName::Records, &[1], &[1]);
        active.absorb(layer(&[(1, Some(2))]));
        active.absorb(layer(&[(1, None)]));
        assert!(active.is_empty(), "{active:?}");
    }

    #[test]
    fn long_lists_are_compressed_and_their_damage_spares_the_records() {
        let mut written = layer(&[(1, Some(1)), (2, None)]);
        for number in 0..400 {
            let key = format!("order/webshop-{number}");
            written.put(TableName::Outbox, key.as_bytes(), (number % 2 == 0).then_some(b"call"));
        }
        let mut bytes = Vec::new();
        assert!(written.encode(&mut bytes) > bytes.len(), "less than half is left");
        let mut read = Layer::default();
        read.decode(&bytes).unwrap();
        assert_eq!(format!("{read:?}"), format!("{written:?}"));

        let mut remains = Layer::default();
        bytes[100] ^= 0xff;
        assert!(remains.decode(&bytes).is_err());
        assert_eq!(format!("{remains:?}"), format!("{:?}", layer(&[(1, Some(1)), (2, None)])));
    }

    proptest! {
        #[test]
        fn groups_with_inserts_read_the_same_in_memory_and_from_the_log(
            below in prop::collection::btree_map(0..4_u8, any::<u8>(), 0..4),
            groups in prop::collection::vec(prop::collection::vec((0..4_u8, any::<Option<u8>>()), 0..6), 0..6),
        ) {
            let (mut model, mut active, mut replayed) = (below.clone(), Layer::default(), Layer::default());
            for writes in groups {
                let (mut group, mut bytes) = (Layer::default(), Vec::new());
                for (key, value) in writes {
                    match (model.remove(&key), value) {
                        (None, Some(value)) => group.insert(TableName::Records, &[key], &[value]),
                        _ => group.put(TableName::Records, &[key], value.as_ref().map(std::slice::from_ref)),
                    }
                    model.extend(value.map(|value| (key, value)));
                }
                group.encode(&mut bytes);
                replayed.decode(&bytes).unwrap();
                active.absorb(group);
            }
            for (layer, key) in [&active, &replayed].into_iter().flat_map(|layer| (0..4).map(move |key| (layer, key))) {
                let written = layer.get(TableName::Records, &[key]).map(|write| write.value().map(|value| value[0]));
                prop_assert_eq!(written.unwrap_or_else(|| below.get(&key).copied()), model.get(&key).copied());
            }
        }

        #[test]
        fn what_is_laid_over_the_tables_reads_as_if_it_were_written_there(
            disk in prop::collection::vec((0..12_u8, any::<u8>()), 0..8),
            writes in prop::collection::vec(prop::collection::vec((0..12_u8, any::<Option<u8>>()), 0..8), 3),
            from in 0..12_u8, to in prop::option::of(0..13_u8), limit in 0..14_usize,
        ) {
            let database = ::redb::Builder::new()
                .create_with_backend(::redb::backends::InMemoryBackend::new()).unwrap();
            let write = database.begin_write().unwrap();
            crate::redb::runs::create_lists(&write).unwrap();
            let mut model: BTreeMap<u8, u8> = BTreeMap::new();
            {
                let mut table = write.open_table(TableName::Records.definition()).unwrap();
                for (key, value) in &disk {
                    table.insert(&[*key][..], &[*value][..]).unwrap();
                    model.insert(*key, *value);
                }
            }
            write.commit().unwrap();
            for (key, value) in writes.iter().flatten() {
                match value {
                    Some(value) => drop(model.insert(*key, *value)),
                    None => drop(model.remove(key)),
                }
            }
            let layers = PendingLayers { frozen: Some(Arc::new(layer(&writes[0]))), active: layer(&writes[1]) };
            let group = layer(&writes[2]);
            let cache = RunCache::default();
            let view = StoreView::new(database.begin_read().unwrap(), &layers, &cache);
            let rows = view.table(TableName::Records).unwrap().with_layer(&group, TableName::Records);
            let end = to.map(|to| vec![to]);
            let found = rows.scan(&[from], end.as_deref(), limit, |key, value| Ok(Some((key[0], value[0])))).unwrap();
            let expected: Vec<_> = model.iter().map(|(key, value)| (*key, *value))
                .filter(|(key, _)| *key >= from && to.is_none_or(|to| *key < to)).take(limit).collect();
            prop_assert_eq!(found, expected);
            for key in 0..12 {
                prop_assert_eq!(rows.get(&[key], |value| value[0]).unwrap(), model.get(&key).copied());
            }
        }

        #[test]
        fn a_layer_reads_as_it_was_written(writes in prop::collection::vec((any::<u8>(), any::<Option<u8>>()), 0..20), cut: prop::sample::Index) {
            let written = layer(&writes);
            let mut bytes = Vec::new();
            written.encode(&mut bytes);
            let mut read = Layer::default();
            read.decode(&bytes).unwrap();
            prop_assert_eq!(format!("{:?}", read), format!("{:?}", written));
            let _ = Layer::default().decode(&bytes[..cut.index(bytes.len() + 1)]);
        }
    }
}
