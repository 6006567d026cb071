//! The filters of a table's runs in memory, within a budget. No I/O.
//!
//! A filter is kept once a look-up has read it, so a start loads nothing and a small store takes little memory. A segment never changes, so
//! all transactions share its filter, also while its run grows or is merged. When the budget is spent, the oldest runs give way: they are the
//! largest, so each of their filters is asked least often.

use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};

use super::filter::KeyHash;
use super::list::{ID_BUDGET_BYTES, RunList, SortedRun};
use crate::redb::table_name::TableName;

/// The most memory for the filters of each other table.
const OTHER_BUDGET_BYTES: usize = 16 << 20;

/// A key with its first bytes as a number, which decides most comparisons without following a pointer.
#[derive(Debug, Clone, Copy)]
pub(super) struct AbbreviatedKey<B> {
    prefix: u128,
    pub(super) bytes: B,
}

impl<B: AsRef<[u8]>> AbbreviatedKey<B> {
    pub(super) fn new(bytes: B) -> Self {
        let (mut prefix, key) = ([0; 16], bytes.as_ref());
        let length = key.len().min(prefix.len());
        prefix[..length].copy_from_slice(&key[..length]);
        Self { prefix: u128::from_be_bytes(prefix), bytes }
    }

    fn compare(&self, other: &AbbreviatedKey<impl AsRef<[u8]>>) -> Ordering {
        self.prefix.cmp(&other.prefix).then_with(|| self.bytes.as_ref().cmp(other.bytes.as_ref()))
    }
}

/// The filter of a segment, which answers for all keys from `first` up to and including `last`.
#[derive(Debug)]
pub(super) struct SegmentFilter {
    first: AbbreviatedKey<Box<[u8]>>,
    last: AbbreviatedKey<Box<[u8]>>,
    bits: Box<[u8]>,
}

impl SegmentFilter {
    pub(super) fn new(first: &[u8], last: &[u8], bits: &[u8]) -> Self {
        let [first, last] = [first, last].map(|key| AbbreviatedKey::new(key.into()));
        Self { first, last, bits: bits.into() }
    }

    fn weigh(&self) -> usize {
        size_of::<Self>() + self.first.bytes.len() + self.last.bytes.len() + self.bits.len()
    }
}

/// The cached part of a run's filters.
#[derive(Debug, Default)]
struct RunFilters {
    /// Sorted by key, with gaps.
    segments: VecDeque<SegmentFilter>,
    bytes: usize,
    /// A number of rows, and the key from which the run has no segment as long as it has no more rows than that.
    end: Option<(u64, Vec<u8>)>,
}

impl RunFilters {
    fn remove(&mut self, place: usize) {
        self.bytes -= self.segments.remove(place).map_or(0, |filter| filter.weigh());
    }
}

/// The cached filters of one table.
#[derive(Debug)]
pub(super) struct FilterCache {
    runs: BTreeMap<u64, RunFilters>,
    pub(super) budget_bytes: usize,
}

impl FilterCache {
    pub(super) fn new(name: TableName) -> Self {
        let budget_bytes = if name == TableName::Dedup { ID_BUDGET_BYTES } else { OTHER_BUDGET_BYTES };
        Self { runs: BTreeMap::new(), budget_bytes }
    }

    pub(super) fn count_bytes(&self) -> usize {
        self.runs.values().map(|filters| filters.bytes).sum()
    }

    /// Returns whether `hash` passes the filter that `run` has for the key `from`; `None` if that filter is not cached.
    pub(super) fn ask(&self, run: &SortedRun, from: &AbbreviatedKey<&[u8]>, hash: KeyHash) -> Option<bool> {
        let RunFilters { segments, end, .. } = self.runs.get(&run.id)?;
        match segments.get(segments.partition_point(|filter| filter.last.compare(from).is_lt())) {
            Some(filter) if filter.first.compare(from).is_le() => Some(hash.may_be_in(&filter.bits)),
            _ => end.as_ref().filter(|(rows, end)| run.rows <= *rows && **end <= *from.bytes).map(|_| false),
        }
    }

    /// Returns true if `bytes` more fit into the budget, if need be in place of the filters of the `older` runs.
    pub(super) fn has_room(&self, bytes: usize, older: &[SortedRun]) -> bool {
        let evictable: usize = older.iter().filter_map(|run| Some(self.runs.get(&run.id)?.bytes)).sum();
        self.count_bytes() - evictable + bytes <= self.budget_bytes
    }

    /// Keeps a filter of `run`, if there is room for it or the `older` runs can make room.
    pub(super) fn insert(&mut self, run: &SortedRun, older: &[SortedRun], filter: SegmentFilter) {
        if !self.has_room(filter.weigh(), older) {
            return;
        }
        let filters = self.runs.entry(run.id).or_default();
        let found = filters.segments.binary_search_by(|known| known.last.compare(&filter.last));
        // Another reader may have brought it meanwhile, or for fewer keys because it saw a later step of a merge.
        let (Ok(place) | Err(place)) = found.inspect(|place| filters.remove(*place));
        filters.bytes += filter.weigh();
        filters.segments.insert(place, filter);
        for victim in older.iter().rev() {
            while self.count_bytes() > self.budget_bytes
                && let Some(filters) = self.runs.get_mut(&victim.id)
                && let Some(last) = filters.segments.len().checked_sub(1)
            {
                filters.remove(last);
            }
        }
    }

    /// Notes that `run`, with the rows that it has so far, has no segment for the keys from `end` on.
    pub(super) fn set_end(&mut self, run: &SortedRun, end: Vec<u8>) {
        self.runs.entry(run.id).or_default().end = Some((run.rows, end));
    }

    /// Drops the filters of the segments that `list` shows as merged. The list of an older transaction drops nothing that a newer one needs.
    pub(super) fn drop_merged(&mut self, list: &RunList) {
        self.runs.retain(|id, filters| {
            let Some(run) = list.runs.iter().find(|run| run.id == *id) else {
                return list.is_older_than(*id);
            };
            while filters.segments.front().is_some_and(|filter| *filter.last.bytes < *run.first) {
                filters.remove(0);
            }
            true
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn abbreviated_keys_are_ordered_like_their_bytes() {
        let build_keys = |length| [0, 1, 255].map(|last| [vec![0; length], vec![last]].concat());
        let keys: Vec<_> = (0..19).flat_map(build_keys).chain([Vec::new()]).collect();
        for (a, b) in keys.iter().flat_map(|a| keys.iter().map(move |b| (a, b))) {
            assert_eq!(AbbreviatedKey::new(a).compare(&AbbreviatedKey::new(b)), a.cmp(b), "{a:?} {b:?}");
        }
    }
}
