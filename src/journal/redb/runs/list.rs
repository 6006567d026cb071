//! The list of a table's runs, and the choice of those to merge. No I/O.
//!
//! Runs are merged by size. Large runs of heads are merged early (leveled), because every append asks each of them, and so are those of
//! message ids once their filters no longer fit into memory.

use std::ops::Range;

use super::checksum::{append_checksum, strip_checksum};
use crate::keys;
use crate::redb::table_name::TableName;

/// The most memory for the filters of message ids, which every append asks.
pub(super) const ID_BUDGET_BYTES: usize = 64 << 20;

/// The number of message ids whose filters fit into their budget. An id takes less than a byte and a half.
pub(super) const CACHED_IDS_MAX: u64 = ID_BUDGET_BYTES as u64 * 2 / 3;

/// The most runs in one merge, as each of its steps reads a block of every one.
const SOURCES_MAX: usize = 32;

/// All runs are merged when one in this many of their rows is a removal. Only then is the space of the removed rows freed.
const REMOVALS_SHARE: u64 = 4;

/// A run with more rows is large: its filters, above 2.5 MB, are among the first to leave memory. Asking it then costs several times as much.
const SMALL_ROWS_MAX: u64 = 1 << 21;

/// Under [`MergePolicy::is_leveled`], a large run is merged when the newer large ones reach one part in this many of its size.
const LEVEL_RATIO: u64 = 4;

/// How a table trades the cost of its merges against that of its look-ups.
#[derive(Debug, Clone, Copy)]
pub(super) struct MergePolicy {
    /// The number of runs of similar size at which they are merged (size-tiered compaction).
    width: usize,
    /// True if each large run is kept several times as large as all newer ones, so that there are very few (leveled compaction).
    is_leveled: bool,
    /// The bytes that may be merged for each byte that is added to the table, while it has few runs.
    factor: u64,
}

impl MergePolicy {
    /// Returns the policy for the table `name` while it has the runs in `list`.
    pub(super) fn of(name: TableName, list: &RunList) -> Self {
        match name {
            // With all filters in memory another run costs little, so a merge is neither early nor urgent.
            TableName::Dedup if list.count_rows() <= CACHED_IDS_MAX => {
                Self { width: 4, is_leveled: false, factor: 8 }
            }
            // Every append looks into each of these runs. Their rows are small: a look-up in a large run costs as much as merging ten.
            TableName::Dedup | TableName::Heads => Self { width: 4, is_leveled: true, factor: 16 },
            // Most of the bytes, and only a load reads them.
            TableName::Records => Self { width: 8, is_leveled: false, factor: 4 },
            _ => Self { width: 4, is_leveled: false, factor: 4 },
        }
    }

    /// Returns the most bytes to merge for `added` bytes. It grows with the number of runs, so that merges keep up at any size.
    pub(super) fn allow_bytes(self, added: u64, runs: usize) -> u64 {
        added * self.factor.max(runs as u64 / 2)
    }
}

/// A sorted run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct SortedRun {
    /// Unique within its table, and never 0.
    pub(super) id: u64,
    /// Number of rows, including the removals.
    pub(super) rows: u64,
    pub(super) removals: u64,
    /// Size of its rows before compression.
    pub(super) bytes: u64,
    /// True once it gets no more segments.
    pub(super) is_complete: bool,
    /// The run into which it is being merged.
    pub(super) target: Option<u64>,
    /// Rows with smaller keys have moved to the target, and must not be read here.
    pub(super) first: Vec<u8>,
}

impl SortedRun {
    /// Returns true if it has so many rows that its filters may not stay in memory.
    fn is_large(&self) -> bool {
        self.rows > SMALL_ROWS_MAX
    }
}

/// The runs of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct RunList {
    last_id: u64,
    /// Newest first. The target of a merge stands directly before its sources.
    pub(super) runs: Vec<SortedRun>,
}

impl RunList {
    /// Adds an empty run at `place`, and returns its id.
    pub(super) fn insert_run(&mut self, place: usize) -> u64 {
        self.last_id += 1;
        self.runs.insert(place, SortedRun { id: self.last_id, ..SortedRun::default() });
        self.last_id
    }

    /// Returns true if the run `id` was added after this version of the list.
    pub(super) fn is_older_than(&self, id: u64) -> bool {
        self.last_id < id
    }

    /// Returns the number of rows. Those of a merge are counted in its sources only.
    fn count_rows(&self) -> u64 {
        let targets = self.list_targets();
        self.runs.iter().filter(|run| !targets.contains(&run.id)).map(|run| run.rows).sum()
    }

    /// Starts every merge that is due.
    pub(super) fn start_merges(&mut self, policy: MergePolicy) {
        while let Some(sources) = self.choose_merge(policy) {
            let target = self.insert_run(sources.start);
            self.runs[sources.start + 1..=sources.end].iter_mut().for_each(|run| run.target = Some(target));
        }
    }

    /// Returns the targets of the merges under way, newest first.
    pub(super) fn list_targets(&self) -> Vec<u64> {
        let mut targets: Vec<_> = self.runs.iter().filter_map(|run| run.target).collect();
        targets.dedup();
        targets
    }

    /// Returns the places of the runs that are merged into `target`, which stands before the first.
    pub(super) fn find_sources(&self, target: u64) -> Option<Range<usize>> {
        let first = self.runs.iter().position(|run| run.id == target)? + 1;
        let count = self.runs[first..].iter().take_while(|run| run.target == Some(target)).count();
        (count > 0).then_some(first..first + count)
    }

    /// Returns about how many bytes the merges under way have yet to move.
    pub(super) fn count_unmerged_bytes(&self) -> u64 {
        let count_left = |sources: Range<usize>| {
            let moved = self.runs[sources.start - 1].bytes;
            self.runs[sources].iter().map(|run| run.bytes).sum::<u64>().saturating_sub(moved)
        };
        self.list_targets().into_iter().filter_map(|target| self.find_sources(target)).map(count_left).sum()
    }

    /// Returns true if the run at `place` is the target of a merge that has not reached `key` yet.
    pub(super) fn is_unreached_by_merge(&self, place: usize, key: &[u8]) -> bool {
        let next = self.runs.get(place + 1);
        next.is_some_and(|source| source.target == Some(self.runs[place].id) && *source.first <= *key)
    }

    /// Returns true if the run at `place` takes part in no merge.
    fn is_idle(&self, place: usize) -> bool {
        let run = &self.runs[place];
        run.target.is_none() && self.runs.get(place + 1).is_none_or(|next| next.target != Some(run.id))
    }

    fn choose_merge(&self, policy: MergePolicy) -> Option<Range<usize>> {
        self.choose_merge_by_removals()
            .or_else(|| self.choose_merge_by_size(policy.width))
            .or_else(|| self.choose_merge_by_level().filter(|_| policy.is_leveled))
    }

    /// Returns the oldest runs as the sources of a merge, if many of their rows are removals.
    fn choose_merge_by_removals(&self) -> Option<Range<usize>> {
        let end = self.runs.len();
        let start = (0..end).rev().take(SOURCES_MAX).take_while(|place| self.is_idle(*place)).last()?;
        let sum = |count: fn(&SortedRun) -> u64| self.runs[start..].iter().map(count).sum::<u64>();
        (sum(|run| run.removals) * REMOVALS_SHARE > sum(|run| run.rows)).then_some(start..end)
    }

    /// Returns the newest `width` or more runs in a row of which none is more than twice as large as the largest before it.
    fn choose_merge_by_size(&self, width: usize) -> Option<Range<usize>> {
        (0..self.runs.len()).find_map(|start| {
            let mut largest = self.runs[start].bytes;
            let similar = (start..self.runs.len()).take(SOURCES_MAX).take_while(|place| {
                let bytes = self.runs[*place].bytes;
                let is_similar = bytes <= 2 * largest;
                largest = largest.max(bytes);
                is_similar && self.is_idle(*place)
            });
            let count = similar.count();
            (count >= width).then_some(start..start + count)
        })
    }

    /// Returns a large run and the next older ones, as far as none is more than [`LEVEL_RATIO`] times as large as the newer ones together.
    fn choose_merge_by_level(&self) -> Option<Range<usize>> {
        (0..self.runs.len()).filter(|start| self.runs[*start].is_large()).find_map(|start| {
            let mut newer = 0;
            let close = (start..self.runs.len()).take(SOURCES_MAX).take_while(|place| {
                let bytes = self.runs[*place].bytes;
                let is_close = *place == start || bytes <= LEVEL_RATIO * newer;
                newer += bytes;
                is_close && self.is_idle(*place)
            });
            let count = close.count();
            (count > 1).then_some(start..start + count)
        })
    }

    /// Encodes the list: the last id, then for each run its numbers and its first key, then a checksum.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = self.last_id.to_be_bytes().to_vec();
        for run in &self.runs {
            let (is_complete, target) = (u64::from(run.is_complete), run.target.unwrap_or(0));
            for number in
                [run.id, run.rows, run.removals, run.bytes, is_complete, target, run.first.len() as u64]
            {
                bytes.extend_from_slice(&number.to_be_bytes());
            }
            bytes.extend_from_slice(&run.first);
        }
        append_checksum(&mut bytes);
        debug_assert_eq!(Self::decode(&bytes).as_ref(), Some(self), "a list must read back as written");
        bytes
    }

    /// Decodes a list; `None` if it is damaged.
    pub(super) fn decode(encoded: &[u8]) -> Option<Self> {
        let (last_id, mut rest) = keys::read_number(strip_checksum(encoded)?)?;
        let mut runs = Vec::new();
        while !rest.is_empty() {
            let mut numbers = [0; 7];
            for number in &mut numbers {
                (*number, rest) = keys::read_number(rest)?;
            }
            let [id, rows, removals, bytes, is_complete, target, length] = numbers;
            let first = rest.split_off(..usize::try_from(length).ok()?)?.to_vec();
            let (is_complete, target) = (is_complete == 1, (target > 0).then_some(target));
            runs.push(SortedRun { id, rows, removals, bytes, is_complete, target, first });
        }
        Some(Self { last_id, runs })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the merges that start among runs with these rows and removals, newest first: the rows of each source.
    fn choose(runs: &[(u64, u64)]) -> Vec<Vec<u64>> {
        let mut list = RunList::default();
        for (place, (rows, removals)) in runs.iter().copied().enumerate() {
            let id = list.insert_run(place);
            list.runs[place] = SortedRun { id, rows, removals, bytes: rows, ..SortedRun::default() };
        }
        list.start_merges(MergePolicy::of(TableName::Heads, &list));
        let sources = list.list_targets().into_iter().map(|target| list.find_sources(target).unwrap());
        sources.map(|sources| list.runs[sources].iter().map(|run| run.rows).collect()).collect()
    }

    #[test]
    fn runs_of_similar_size_are_merged_and_a_larger_one_is_left_alone() {
        let by_size = |sizes: &[u64]| choose(&sizes.iter().map(|rows| (*rows, 0)).collect::<Vec<_>>());
        assert!(by_size(&[10, 10, 10, 40, 40, 40, 160]).is_empty());
        assert_eq!(by_size(&[10, 11, 1, 12, 40]), [[10, 11, 1, 12]]);
        assert_eq!(by_size(&[1, 10, 10, 10, 10, 40, 40, 40, 40]), [[10; 4], [40; 4]]);
    }

    #[test]
    fn a_large_run_is_merged_once_the_newer_large_ones_reach_a_quarter_of_it() {
        const UNIT: u64 = SMALL_ROWS_MAX + 1;
        assert!(choose(&[(UNIT - 1, 0), (UNIT, 0), (5 * UNIT, 0)]).is_empty());
        let sizes = [UNIT, UNIT, 5 * UNIT, 29 * UNIT];
        assert_eq!(choose(&sizes.map(|rows| (rows, 0))), [&sizes[..3]]);
    }

    /// Adds a run of 20,000 rows, and merges as much as the policy allows for it. Returns the rows merged.
    fn add_region(list: &mut RunList, policy: MergePolicy) -> u64 {
        let id = list.insert_run(0);
        list.runs[0] = SortedRun { id, rows: 20_000, bytes: 20_000, ..SortedRun::default() };
        let mut allowed = policy.allow_bytes(20_000, list.runs.len());
        let allowed_at_first = allowed;
        list.start_merges(policy);
        for target in list.list_targets() {
            let sources = list.find_sources(target).unwrap();
            let all: u64 = list.runs[sources.clone()].iter().map(|run| run.bytes).sum();
            let run = &mut list.runs[sources.start - 1];
            let moved = allowed.min(all - run.bytes);
            (run.rows, run.bytes, allowed) = (run.rows + moved, run.bytes + moved, allowed - moved);
            run.is_complete = run.bytes == all;
            if run.is_complete {
                list.runs.drain(sources);
            }
        }
        allowed_at_first - allowed
    }

    #[test]
    fn on_the_way_to_a_billion_message_ids_an_append_asks_few_large_runs_on_disk() {
        let (mut list, mut asked) = (RunList::default(), Vec::new());
        for _ in 0..50_000 {
            let policy = MergePolicy::of(TableName::Dedup, &list);
            add_region(&mut list, policy);
            let is_over_budget = list.count_rows() > CACHED_IDS_MAX;
            asked.push(
                list.runs.iter().filter(|run| is_over_budget && run.is_complete && run.is_large()).count(),
            );
        }
        let mean = |regions: usize| asked[..regions].iter().sum::<usize>().div_ceil(regions);
        assert!(mean(2_000) <= 2, "{} up to 40 million", mean(2_000));
        assert!(mean(50_000) <= 5, "{} up to a billion", mean(50_000));
    }

    #[test]
    fn message_ids_whose_filters_are_in_memory_are_merged_less_and_still_have_few_runs() {
        const REGIONS: usize = 2_000;
        let [cached, leveled] = [TableName::Dedup, TableName::Heads].map(|name| {
            let (mut list, mut merged, mut runs) = (RunList::default(), 0, 0);
            for _ in 0..REGIONS {
                let policy = MergePolicy::of(name, &list);
                merged += add_region(&mut list, policy);
                runs += list.runs.len() - list.list_targets().len();
            }
            (merged, runs)
        });
        assert!(cached.0 < leveled.0 * 4 / 5, "{} rows merged against {}", cached.0, leveled.0);
        assert!(cached.1 <= 10 * REGIONS, "{} runs on average", cached.1 / REGIONS);
    }

    #[test]
    fn the_bytes_left_to_merge_are_those_of_the_sources_less_what_has_moved() {
        let mut list = RunList::default();
        for bytes in [900, 10, 10, 10, 10] {
            list.insert_run(0);
            list.runs[0].bytes = bytes;
        }
        assert_eq!(list.count_unmerged_bytes(), 0);
        list.start_merges(MergePolicy::of(TableName::Dedup, &list));
        list.runs[0].bytes = 15;
        assert_eq!(list.count_unmerged_bytes(), 25);
    }

    #[test]
    fn all_runs_are_merged_once_many_rows_are_removals() {
        assert!(choose(&[(30, 30), (100, 0)]).is_empty());
        assert_eq!(choose(&[(40, 40), (100, 0)]), [[40, 100]]);
    }
}
