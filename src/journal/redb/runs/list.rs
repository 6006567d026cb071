//! The list of a table's runs, and the choice of those to merge. No I/O.

use std::ops::Range;

use super::{append_checksum, strip_checksum};
use crate::keys;

/// The most runs in one merge, as each of its steps reads a block of every one.
const SOURCES_MAX: usize = 32;

/// All runs are merged when one in this many of their rows is a removal. Only then is the space of the removed rows freed.
const REMOVALS_SHARE: u64 = 4;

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

    /// Starts every merge that is due. A merge takes at least `width` runs, unless it is for their removals.
    pub(super) fn start_merges(&mut self, width: usize) {
        while let Some(sources) = self.choose_merge_by_removals().or_else(|| self.choose_merge_by_size(width))
        {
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

    /// Returns true if the run at `place` takes part in no merge.
    fn is_idle(&self, place: usize) -> bool {
        let run = &self.runs[place];
        run.target.is_none() && self.runs.get(place + 1).is_none_or(|next| next.target != Some(run.id))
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
        list.start_merges(4);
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
    fn all_runs_are_merged_once_many_rows_are_removals() {
        assert!(choose(&[(30, 30), (100, 0)]).is_empty());
        assert_eq!(choose(&[(40, 40), (100, 0)]), [[40, 100]]);
    }
}
