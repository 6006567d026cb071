//! Counts the filters that look-ups of message ids read from the database, and the memory that they take.

use std::sync::atomic::Ordering;

use ::redb::ReadTransaction;

use super::*;
use crate::redb::runs::cache::FilterCache;
use crate::redb::runs::list::CACHED_IDS_MAX;

const IDS: TableName = TableName::Dedup;

/// The segments of a run from `add_ids`, and the ids in each.
const SEGMENTS: usize = 8;
const SEGMENT_IDS: usize = 10;

/// A run from `add_ids` has every fifth id below this one.
const END: usize = 5 * SEGMENTS * SEGMENT_IDS;

fn build_id(number: usize) -> Vec<u8> {
    keys::dedup(&build_owner(0), "source:crm", &format!("{number:036}"))
}

fn weigh_segment() -> u64 {
    SEGMENT_IDS as u64 * weigh_row(&build_id(0), Some(&[])) - 1
}

impl ModelStore {
    fn with_ids(runs: usize) -> Self {
        let store = Self::new();
        (0..runs).for_each(|first| store.add_ids((first..END).step_by(5), weigh_segment(), || ()));
        store
    }

    fn add_ids(&self, ids: impl Iterator<Item = usize>, bytes_max: u64, mut after_segment: impl FnMut()) {
        let ids: Vec<_> = ids.map(build_id).collect();
        let (mut rows, mut is_first) = (ids.iter().map(|id| (&id[..], Some(&[][..]))).peekable(), true);
        while rows.peek().is_some() {
            self.change(|write| add_segment(write, IDS, &mut rows, std::mem::take(&mut is_first), bytes_max));
            after_segment();
        }
    }

    /// Merges as many ids as five segments have. Returns false if no merge is due.
    fn merge_ids(&self) -> bool {
        let target = self.change(|write| start_merges(write, IDS)).pop();
        target.is_some_and(|id| self.change(|write| merge_segment(write, IDS, id, 5 * weigh_segment())) > 0)
    }

    fn take_snapshot(&self) -> ReadTransaction {
        self.database.begin_read().unwrap()
    }

    /// Returns how many of `ids` are found, and how many filters were read for that.
    fn look_up(&self, disk: &ReadTransaction, ids: impl Iterator<Item = usize>) -> (usize, usize) {
        let reader = RunReader::open(disk, IDS, &self.cache).unwrap().unwrap();
        let found = ids.filter(|id| reader.find(&build_id(*id)).unwrap().is_some()).count();
        (found, self.cache.table(IDS).filter_reads.swap(0, Ordering::Relaxed))
    }

    /// Looks up all ids, in an order that leaves gaps between the cached filters.
    fn look_up_all(&self) -> (usize, usize) {
        self.look_up(&self.take_snapshot(), (0..END).map(|n| n * 173 % END))
    }

    fn count_cached_bytes(&self) -> usize {
        self.cache.table(IDS).filters.read().count_bytes()
    }
}

#[test]
fn each_filter_and_the_end_of_each_run_are_read_once() {
    let store = ModelStore::with_ids(3);
    assert_eq!(store.look_up_all(), (240, 3 * (SEGMENTS + 1)));
    assert_eq!(store.look_up_all(), (240, 0));
}

#[test]
fn after_a_restart_a_look_up_reads_only_one_filter_of_each_run() {
    let mut store = ModelStore::with_ids(4);
    store.merge_ids();
    store.look_up_all();
    store.cache = RunCache::default();
    assert_eq!(store.look_up(&store.take_snapshot(), 0..0), (0, 0));
    assert_eq!(store.count_cached_bytes(), 0);
    assert_eq!(store.look_up(&store.take_snapshot(), 204..205), (0, 4));
    assert_eq!(store.look_up_all().0, 320);
    assert_eq!(store.look_up_all(), (320, 0), "the filters of an unfinished merge are kept too");
}

#[test]
fn a_run_that_grows_shows_each_new_segment() {
    let (store, mut written) = (ModelStore::new(), 0);
    store.add_ids((0..END).step_by(5), weigh_segment(), || {
        written += SEGMENT_IDS;
        assert_eq!(store.look_up_all(), (written, 2), "the new filter and the new end");
    });
}

#[test]
fn a_merge_frees_the_filters_of_its_sources_as_it_goes() {
    let mut store = ModelStore::with_ids(4);
    store.look_up_all();
    let before = store.count_cached_bytes();
    while store.merge_ids() {
        let (found, reads) = store.look_up_all();
        assert!(found == 320 && reads <= 2, "{found} found with {reads} reads");
        assert!(store.count_cached_bytes() < before);
    }
    let after = store.count_cached_bytes();
    store.cache = RunCache::default();
    store.look_up_all();
    assert_eq!(store.count_cached_bytes(), after, "nothing is left of the sources");
}

#[test]
fn an_older_snapshot_finds_its_own_ids_and_costs_a_newer_one_no_reads() {
    let store = ModelStore::with_ids(3);
    let older = store.take_snapshot();
    store.add_ids((3..END).step_by(5), weigh_segment(), || ());
    while store.merge_ids() {
        assert_eq!(store.look_up_all().0, 320);
        assert_eq!(store.look_up(&older, 0..END).0, 240);
        assert_eq!(store.look_up_all(), (320, 0));
    }
}

#[test]
fn beyond_the_budget_the_oldest_run_gives_way_and_every_id_is_found() {
    let store = ModelStore::with_ids(2);
    store.look_up_all();
    let budget = store.count_cached_bytes();
    store.cache.table(IDS).filters.write().budget_bytes = budget;
    store.add_ids((2..END).step_by(5), weigh_segment(), || ());
    assert_eq!(store.look_up_all().0, 240);
    assert_eq!(store.count_cached_bytes(), budget);
    let look_up_run = |first| store.look_up(&store.take_snapshot(), (first..END).step_by(5));
    assert_eq!([0, 1, 2].map(look_up_run), [(80, 80), (80, 0), (80, 0)]);
}

#[test]
fn the_budget_holds_as_many_ids_as_the_merges_assume() {
    const COUNT: usize = 3_000;
    let store = ModelStore::new();
    store.add_ids(0..COUNT, SEGMENT_BYTES, || ());
    assert_eq!(store.look_up(&store.take_snapshot(), (0..COUNT).step_by(100)), (30, 2));
    let fitting = FilterCache::new(IDS).budget_bytes / store.count_cached_bytes() * COUNT;
    assert!(fitting as u64 >= CACHED_IDS_MAX, "{fitting}");
}
