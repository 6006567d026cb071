//! Writes a full region of the log to the tables and then merges their runs, in small slices, at the pace at which the other region fills.
//!
//! Written at once, a region takes a whole core for seconds and ends with a large flush, behind which the flushes of the log wait. Slices
//! spread both over the time that there is. Only the region's last commit moves the mark, so after a crash the tables may have some of its
//! slices. That is harmless: the log still has the region, and writing its rows again gives the same tables. A crash during a merge only
//! loses its latest progress.

use std::fs::File;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ::redb::{Database, Durability, WriteTransaction};
use tokio::time::Instant;

use super::TransactionFailure;
use super::layers::Layer;
use super::log::LogMark;
use super::offline::catch_panic;
use super::runs::{self, MergePlan, SEGMENT_BYTES, TABLES_WITH_RUNS};
use super::tables::{TableName, settle, write, write_tree_rows};

/// The unit of progress: a whole region.
const WHOLE: u64 = 1 << 16;

/// The cost of a row in a B-tree besides its value. The unit of cost is the time that one byte of a run takes; a slice costs as much as a segment.
const TREE_ROW_COST: u64 = 768;

/// The cost of each byte of a value in a B-tree.
const TREE_BYTE_COST: u64 = 3;

/// While someone waits for the tables, a table is merged only if it has more runs than this.
const MANY_RUNS: usize = 32;

/// The slices are made durable after each such part (1/n) of a region. Until then their pages gather in the cache, the log waits while all
/// of them are flushed, and the pages that a merge has freed cannot be used again.
const FLUSHES_PER_REGION: u64 = 8;

/// At least this part (1/n) of the file's size lies between two durable commits, as each writes the map of all its free pages.
const FLUSHED_FILE_PART: u64 = 1024;

/// A slice is followed by a pause of at most this many times its duration, so that a region is also written when nothing else is.
const PAUSE_FACTOR: u32 = 8;

/// The interval at which a pause checks whether it must end.
const PAUSE_STEP: Duration = Duration::from_micros(500);

/// How full the region is that receives new groups. The log's writer sets it, and the thread that writes the tables keeps up with it.
#[derive(Debug, Default)]
pub(super) struct RegionFill(AtomicU64);

/// How a region's way into the tables compares with the filling of the other one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SettlePace {
    /// There is time for a pause.
    Ahead,
    /// There is time for a flush.
    Behind,
    /// The log's writer will soon have to wait, or does.
    Late,
}

impl RegionFill {
    /// Notes that `used` of the `size` bytes of the region are written.
    pub(super) fn set(&self, used: u64, size: u64) {
        self.0.store(used.saturating_mul(WHOLE) / size.max(1), Ordering::Relaxed);
    }

    /// Asks for the tables to be written as fast as possible, because someone waits for them.
    pub(super) fn hurry(&self) {
        self.0.store(2 * WHOLE, Ordering::Relaxed);
    }

    fn is_awaited(&self) -> bool {
        self.0.load(Ordering::Relaxed) > WHOLE
    }

    /// Returns the pace with `done` of `total` written. The plan is to end when the other region is two thirds full; the rest is the reserve
    /// for a rising load.
    fn compare(&self, done: u64, total: u64) -> SettlePace {
        let planned = self.0.load(Ordering::Relaxed) * 3 / 2;
        // `total` is an estimate, so more may be done.
        match planned.checked_sub(done.min(total).saturating_mul(WHOLE) / total.max(1)) {
            None => SettlePace::Ahead,
            Some(lag) if lag < WHOLE / 4 => SettlePace::Behind,
            Some(_) => SettlePace::Late,
        }
    }
}

/// Returns the cost of writing a row to its table.
fn estimate_cost(name: TableName, key: &[u8], value: Option<&[u8]>) -> u64 {
    if TABLES_WITH_RUNS.contains(&name) {
        return runs::weigh_row(key, value);
    }
    TREE_ROW_COST + TREE_BYTE_COST * value.map_or(0, |value| value.len() as u64)
}

/// The work that one region of the log causes in the tables, and how much of it is done.
pub(super) struct PacedWrite<'w> {
    database: &'w Database,
    /// The file of the tables, opened a second time to flush it.
    file: Option<&'w File>,
    fill: &'w RegionFill,
    mark: LogMark,
    merges: Vec<(TableName, MergePlan)>,
    done: u64,
    total: u64,
    /// The value of `done` at the last durable commit.
    done_at_flush: u64,
    /// The cost of the slices between two durable commits.
    flush_cost: u64,
}

impl<'w> PacedWrite<'w> {
    /// Plans the work for `layer`, which is the log up to `mark`.
    pub(super) fn plan(
        database: &'w Database,
        file: Option<&'w File>,
        fill: &'w RegionFill,
        layer: &Layer,
        mark: LogMark,
    ) -> Result<Self, TransactionFailure> {
        let length = file.and_then(|file| file.metadata().ok()).map_or(0, |metadata| metadata.len());
        let flush_cost = (mark.region / FLUSHES_PER_REGION).max(length / FLUSHED_FILE_PART);
        let mut work = Self {
            database,
            file,
            fill,
            mark,
            merges: Vec::new(),
            done: 0,
            total: 0,
            done_at_flush: 0,
            flush_cost,
        };
        let transaction = database.begin_write()?;
        for name in TableName::ALL {
            let cost: u64 = layer.iter_writes(name).map(|(key, value)| estimate_cost(name, key, value)).sum();
            if let Some(plan) = runs::plan_merges(&transaction, name, cost, work.slice_cost())? {
                work.merges.push((name, plan));
            }
            work.total += cost;
        }
        transaction.abort()?;
        work.total += work.merges.iter().map(|(_, plan)| plan.expected).sum::<u64>();
        Ok(work)
    }

    fn slice_cost(&self) -> u64 {
        SEGMENT_BYTES.min(self.mark.region / 8)
    }

    /// Writes `layer`, then the mark. Durable when it returns.
    pub(super) fn write_layer(&mut self, layer: &Layer) -> Result<(), TransactionFailure> {
        let cost_max = self.slice_cost();
        // If a crash comes in between and the log is lost too, a salvage takes each entity as far as its snapshot and records go. So the
        // events that these caused must be in the outbox by then, and a snapshot must be there before the records that it replaces are gone.
        let mut names = TableName::ALL;
        names.sort_by_key(|name| (*name == TableName::Records, *name == TableName::Snapshots));
        for name in names {
            let (mut rows, mut is_first) = (layer.iter_writes(name).peekable(), true);
            while rows.peek().is_some() {
                self.write_slice(|transaction| {
                    if TABLES_WITH_RUNS.contains(&name) {
                        return runs::add_segment(transaction, name, &mut rows, is_first, cost_max);
                    }
                    let mut cost = 0;
                    let slice = std::iter::from_fn(|| {
                        let (key, value) = rows.next_if(|_| cost <= cost_max)?;
                        cost += estimate_cost(name, key, value);
                        Some((key, value))
                    });
                    write_tree_rows(transaction, name, slice).map(|()| cost)
                })?;
                is_first = false;
            }
        }
        settle(self.database, &Layer::default(), self.mark)
    }

    /// Merges runs as far as planned, the newest first. Returns the damage that it met: that merge stays unfinished, and the others go on.
    pub(super) fn merge(&mut self) -> Result<Option<TransactionFailure>, TransactionFailure> {
        let (cost_max, mut damage) = (self.slice_cost(), None);
        for (name, MergePlan { runs, allowed, .. }) in std::mem::take(&mut self.merges) {
            let end = self.done + allowed;
            for target in self.commit(|transaction| runs::start_merges(transaction, name))? {
                while self.done < end && (runs > MANY_RUNS || !self.fill.is_awaited()) {
                    let merge = |transaction: &WriteTransaction| {
                        runs::merge_segment(transaction, name, target, cost_max)
                    };
                    match catch_panic(|| self.write_slice(merge)) {
                        Ok(0) => break,
                        Ok(_) => {}
                        Err(failure) if failure.is_corrupt() => {
                            damage = Some(failure);
                            break;
                        }
                        Err(failure) => return Err(failure),
                    }
                }
            }
        }
        Ok(damage)
    }

    /// Commits `change`, which returns its cost, and then pauses if there is time.
    fn write_slice(
        &mut self,
        change: impl FnOnce(&WriteTransaction) -> Result<u64, TransactionFailure>,
    ) -> Result<u64, TransactionFailure> {
        let began = Instant::now();
        let cost = self.commit(change)?;
        self.done += cost;
        if self.done - self.done_at_flush >= self.flush_cost {
            write(self.database, &Layer::default(), None)?;
            self.done_at_flush = self.done;
        }
        let pause_max = began.elapsed() * PAUSE_FACTOR;
        let pace = || self.fill.compare(self.done, self.total);
        if let Some(file) = self.file.filter(|_| pace() != SettlePace::Late) {
            // Only to spread the disk's work. Linux reports a failure to each opening of a file, so the next durable commit meets it too.
            let _ = file.sync_data();
        }
        while began.elapsed() < pause_max && pace() == SettlePace::Ahead {
            std::thread::sleep(PAUSE_STEP);
        }
        Ok(cost)
    }

    /// Runs `change` in a transaction that is not made durable.
    fn commit<T>(
        &self,
        change: impl FnOnce(&WriteTransaction) -> Result<T, TransactionFailure>,
    ) -> Result<T, TransactionFailure> {
        let mut transaction = self.database.begin_write()?;
        transaction.set_durability(Durability::None).expect("no savepoints are made here");
        let result = change(&transaction)?;
        transaction.commit()?;
        Ok(result)
    }
}

/// Merges runs at once where there are many. Closing and reopening each add a run with `layer`, so a store whose regions never fill must
/// merge then. Damage is left for the next check to report.
pub(super) fn merge_many_runs(
    database: &Database,
    layer: &Layer,
    mark: LogMark,
) -> Result<(), TransactionFailure> {
    let fill = RegionFill::default();
    fill.hurry();
    PacedWrite::plan(database, None, &fill, layer, mark)?.merge().map(drop)
}

#[cfg(test)]
mod tests {
    use ::redb::backends::InMemoryBackend;

    use super::*;
    use crate::redb::offline::read_tables;
    use crate::redb::tables::MARK;
    use crate::redb::{RedbOptions, open};

    #[test]
    fn the_tables_are_planned_to_be_written_when_the_log_is_two_thirds_full() {
        let fill = RegionFill::default();
        fill.set(40, 100);
        let paces = [70, 50, 30].map(|done| fill.compare(done, 100));
        assert_eq!(paces, [SettlePace::Ahead, SettlePace::Behind, SettlePace::Late]);
        fill.hurry();
        assert_eq!(fill.compare(100, 100), SettlePace::Late, "nothing pauses while the writer waits");
        assert_eq!(fill.compare(900, 100), SettlePace::Late, "nor if there is more work than was planned");
    }

    #[test]
    fn every_row_of_every_slice_reaches_its_table() {
        let database = ::redb::Builder::new().create_with_backend(InMemoryBackend::new()).unwrap();
        open::initialise(&database, &RedbOptions::default()).unwrap();
        let mut layer = Layer::default();
        let names = [TableName::Records, TableName::Heads, TableName::Timers];
        for (name, n) in names.into_iter().flat_map(|name| (0..100_u8).map(move |n| (name, n))) {
            layer.put(name, &[n], Some(&vec![n; usize::from(n) * 50]));
        }
        let mark = LogMark { generation: 1, number: 7, region: 32 << 10, in_use: true };
        let fill = RegionFill::default();
        PacedWrite::plan(&database, None, &fill, &layer, mark).unwrap().write_layer(&layer).unwrap();
        let count =
            |name| read_tables(&database, |view| view.table(name)?.scan_prefix(&[], 999, |_, _| Ok(())));
        assert_eq!(names.map(|name| count(name).unwrap().len()), [100; 3]);
        let stored = read_tables(&database, |view| view.table(TableName::Meta)?.get(MARK, LogMark::read));
        assert_eq!(stored.unwrap().flatten(), Some(mark));
    }
}
