//! Runs against a map: whatever is written and however far the merges are, every read gives what the map gives.

use std::collections::BTreeMap;

use ::redb::backends::InMemoryBackend;
use ::redb::{Builder, Database, ReadableDatabase as _, ReadableTableMetadata as _};
use proptest::prelude::*;

use super::*;
use crate::redb::layers::{Layer, PendingLayers, StoreView};
use crate::redb::{RedbOptions, open, tables};

mod cached;

const NAME: TableName = TableName::Records;

type RowMap = BTreeMap<Vec<u8>, Vec<u8>>;

/// An owner, a number, and the length of the value or its removal.
type TestWrite = (u8, u8, Option<usize>);

fn build_owner(owner: u8) -> Vec<u8> {
    vec![0, 0, b'a' + owner, 0]
}

struct ModelStore {
    database: Database,
    cache: RunCache,
    model: RowMap,
    written: u64,
}

impl ModelStore {
    fn new() -> Self {
        let database = Builder::new().create_with_backend(InMemoryBackend::new()).unwrap();
        open::initialise(&database, &RedbOptions::default()).unwrap();
        Self { database, cache: RunCache::default(), model: RowMap::new(), written: 0 }
    }

    /// Returns `writes` as a layer, and applies them to the model. No two values are alike, and they hardly compress.
    fn build_layer(&mut self, writes: &[TestWrite]) -> Layer {
        let mut layer = Layer::default();
        for (owner, number, length) in writes {
            let key = keys::record(&build_owner(*owner), u64::from(*number));
            self.written += 1;
            let word =
                |n: usize| xxhash_rust::xxh3::xxh3_64_with_seed(&n.to_be_bytes(), self.written).to_be_bytes();
            let value: Option<Vec<u8>> = length.map(|length| (0..length / 8).flat_map(word).collect());
            layer.put(NAME, &key, value.as_deref());
            self.model.remove(&key);
            self.model.extend(value.map(|value| (key, value)));
        }
        layer
    }

    fn change<T>(&self, work: impl FnOnce(&WriteTransaction) -> Result<T, TransactionFailure>) -> T {
        let transaction = self.database.begin_write().unwrap();
        let result = work(&transaction).unwrap();
        transaction.commit().unwrap();
        result
    }

    fn add_run(&mut self, writes: &[TestWrite]) {
        let layer = self.build_layer(writes);
        let (mut rows, mut is_first) = (layer.iter_writes(NAME).peekable(), true);
        while rows.peek().is_some() {
            self.change(|write| add_segment(write, NAME, &mut rows, std::mem::take(&mut is_first), 5_000));
        }
    }

    /// Does one step of one of the merges. Returns false if there is none.
    fn merge(&self, choice: usize, bytes_max: u64) -> bool {
        let targets = self.change(|write| start_merges(write, NAME));
        let Some(target) = targets.get(choice % targets.len().max(1)) else { return false };
        self.change(|write| merge_segment(write, NAME, *target, bytes_max));
        true
    }

    fn compare(&self, disk: ::redb::ReadTransaction, model: &RowMap) {
        let layers = PendingLayers::default();
        let table = StoreView::new(disk, &layers, &self.cache).table(NAME).unwrap();
        let copy = |key: &[u8], value: &[u8]| Ok(Some((key.to_vec(), value.to_vec())));
        assert!(table.scan(&[], None, usize::MAX, copy).unwrap().into_iter().eq(model.clone()));
        for owner in (0..5).map(build_owner) {
            let (from, to) = (keys::record(&owner, 2), keys::prefix_end(&owner).unwrap());
            let found = table.scan(&from, Some(&to), usize::MAX, copy).unwrap();
            assert!(found.iter().map(|(key, value)| (key, value)).eq(model.range(from..to)), "{owner:?}");
            for key in (0..6).map(|number| keys::record(&owner, number)) {
                assert!(table.get(&key, <[u8]>::to_vec).unwrap().as_ref() == model.get(&key), "{key:?}");
            }
        }
    }

    fn count_stored(&self, definition: Definition) -> u64 {
        self.database.begin_read().unwrap().open_table(definition).unwrap().len().unwrap()
    }
}

fn any_writes() -> impl Strategy<Value = Vec<TestWrite>> {
    let length = prop::option::weighted(0.8, prop::sample::select(vec![0, 40, 40, 1_500, 6_000]));
    prop::collection::vec((0..5_u8, 0..6_u8, length), 0..12)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn runs_read_like_a_map_at_every_step_of_their_merges(
        old in any_writes(),
        rounds in prop::collection::vec((any_writes(), prop::collection::vec((0..3_usize, 0..4_000_u64), 0..5)), 1..24),
    ) {
        let mut store = ModelStore::new();
        let layer = store.build_layer(&old);
        tables::write(&store.database, &layer, None).unwrap();
        for (writes, steps) in rounds {
            let (earlier, earlier_model) = (store.database.begin_read().unwrap(), store.model.clone());
            store.add_run(&writes);
            for (choice, bytes_max) in steps {
                store.merge(choice, bytes_max);
                store.compare(store.database.begin_read().unwrap(), &store.model);
            }
            store.compare(earlier, &earlier_model);
        }
    }
}

#[test]
fn removed_rows_leave_nothing_in_the_runs_or_in_the_tree() {
    let mut store = ModelStore::new();
    let all = |owner, length| (0..200).map(|number| (owner, number, length)).collect::<Vec<_>>();
    let layer = store.build_layer(&all(0, Some(80)));
    tables::write(&store.database, &layer, None).unwrap();
    store.add_run(&all(1, Some(80)));
    assert_eq!(store.count_stored(NAME.definition()), 200);
    store.add_run(&[all(0, None), all(1, None)].concat());
    while store.merge(0, 1_000) {}
    assert_eq!(store.count_stored(NAME.definition()), 0);
    assert_eq!(store.count_stored(find_run_table(NAME).unwrap()), 1, "only the list");
}

#[test]
fn a_large_record_is_in_no_run_and_its_space_is_free_without_a_merge() {
    let mut store = ModelStore::new();
    store.add_run(&[(0, 1, Some(100_000))]);
    assert_eq!(store.change(|write| count_runs(write, NAME)), 0);
    store.add_run(&[(0, 2, Some(8)), (0, 3, Some(100_000))]);
    store.compare(store.database.begin_read().unwrap(), &store.model);
    store.add_run(&[(0, 1, None), (0, 3, None)]);
    store.compare(store.database.begin_read().unwrap(), &store.model);
    assert_eq!(store.count_stored(NAME.definition()), 0);
}

#[test]
fn a_block_under_a_damaged_key_is_not_merged() {
    let mut store = ModelStore::new();
    store.add_run(&[(0, 1, Some(8)), (0, 5, Some(8))]);
    store.add_run(&[(0, 2, None), (0, 3, None)]);
    let key = |number| RunItem::Blocks.build_key(1, &keys::record(&build_owner(0), number));
    store.change(|write| {
        let mut table = write.open_table(find_run_table(NAME).unwrap())?;
        let block = table.remove(key(5).as_slice())?.unwrap().value().to_vec();
        Ok(table.insert(key(4).as_slice(), block.as_slice())?.is_some())
    });
    let target = store.change(|write| start_merges(write, NAME))[0];
    let write = store.database.begin_write().unwrap();
    assert!(merge_segment(&write, NAME, target, 0).is_err_and(|failure| failure.is_corrupt()));
}

#[test]
fn a_table_that_has_runs_gets_its_later_rows_as_runs_too() {
    let mut store = ModelStore::new();
    store.add_run(&[(0, 1, Some(8)), (0, 2, Some(8))]);
    let layer = store.build_layer(&[(0, 1, Some(16)), (0, 2, None)]);
    tables::write(&store.database, &layer, None).unwrap();
    store.compare(store.database.begin_read().unwrap(), &store.model);
}

#[test]
fn a_run_that_a_crash_left_unfinished_hides_nothing_and_is_merged_away() {
    let mut store = ModelStore::new();
    for owner in 0..4 {
        let writes: Vec<_> =
            (0..6).flat_map(|number| [(owner, number, Some(40)), (4, number, Some(40))]).collect();
        let layer = store.build_layer(&writes);
        for bytes_max in [100, u64::MAX] {
            store.change(|write| {
                add_segment(write, NAME, &mut layer.iter_writes(NAME).peekable(), true, bytes_max)
            });
        }
        store.compare(store.database.begin_read().unwrap(), &store.model);
    }
    while store.merge(0, 100) {
        store.compare(store.database.begin_read().unwrap(), &store.model);
    }
    assert_eq!(store.change(|write| count_runs(write, NAME)), 1);
}

#[test]
fn the_number_of_runs_grows_with_the_logarithm_of_the_rows() {
    let mut store = ModelStore::new();
    for number in 0..=255 {
        store.add_run(&[(0, number, Some(40)), (1, number, Some(40))]);
        while store.merge(0, 100_000) {}
        assert!(store.change(|write| count_runs(write, NAME)) <= 3 * 7, "after {number}");
    }
}

#[test]
fn a_damaged_filter_hides_no_row_and_a_lost_list_is_an_error() {
    let mut store = ModelStore::new();
    store.add_run(&[(0, 1, Some(8))]);
    let (key, definition) = (keys::record(&build_owner(0), 1), find_run_table(NAME).unwrap());
    store.change(|write| {
        let filter = RunItem::Filters.build_key(1, &key);
        assert!(write.open_table(definition)?.insert(filter.as_slice(), &[0; 7][..])?.is_some());
        Ok(())
    });
    store.compare(store.database.begin_read().unwrap(), &store.model);
    let is_corrupt = || {
        let (disk, layers) = (store.database.begin_read().unwrap(), PendingLayers::default());
        StoreView::new(disk, &layers, &store.cache).table(NAME).is_err_and(|failure| failure.is_corrupt())
    };
    store.change(|write| Ok(write.open_table(definition)?.remove(LIST)?.is_some()));
    assert!(is_corrupt());
    store.change(|write| Ok(write.delete_table(definition)?));
    assert!(is_corrupt());
}
