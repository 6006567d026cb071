//! Writes a full region of the log to the tables in small slices, at the pace at which the other region fills.
//!
//! Written at once, a region takes a whole core for seconds and ends with a flush of hundreds of megabytes, behind which the flushes of the
//! log wait. Slices spread both over the time that there is. Only the last commit is durable, and only it moves the mark. Earlier slices
//! become durable too if the database is closed after a failure. That is harmless: the log still has the region, and writing its rows again
//! gives the same tables.

use std::fs::File;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use ::redb::{Database, Durability};
use tokio::time::Instant;

use super::TransactionFailure;
use super::layers::{Layer, LayerRow};
use super::log::LogMark;
use super::tables::{settle, write_rows};

/// The unit of progress: a whole region.
const WHOLE: u64 = 1 << 16;

/// The cost of a row besides its value, in bytes of a value that take as long to write.
const ROW_COST: u64 = 256;

/// The cost of a slice: about a millisecond of CPU.
const SLICE_COST: u64 = 96 << 10;

/// A slice is followed by a pause of at most this many times its duration, so that a region is also written when nothing else is.
const PAUSE_FACTOR: u32 = 4;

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

    /// Returns the pace with `done` of `total` written. The plan is to end when the other region is two thirds full; the rest is the reserve
    /// for a rising load.
    fn compare(&self, done: u64, total: u64) -> SettlePace {
        let planned = self.0.load(Ordering::Relaxed) * 3 / 2;
        match planned.checked_sub(done.saturating_mul(WHOLE) / total.max(1)) {
            None => SettlePace::Ahead,
            Some(lag) if lag < WHOLE / 4 => SettlePace::Behind,
            Some(_) => SettlePace::Late,
        }
    }
}

/// Writes `layer`, then the mark up to which the log is applied. Durable when it returns. `file` is the file of the tables, opened a second
/// time.
pub(super) fn settle_in_slices(
    database: &Database,
    file: Option<&File>,
    layer: &Layer,
    mark: LogMark,
    fill: &RegionFill,
) -> Result<(), TransactionFailure> {
    let cost = |(_, _, value): &LayerRow<'_>| ROW_COST + value.map_or(0, |value| value.len() as u64);
    let total: u64 = layer.iter_rows().map(|row| cost(&row)).sum();
    let slice_cost = SLICE_COST.min(mark.region / 8);
    let (mut rows, mut done) = (layer.iter_rows(), 0);
    while done < total {
        let (began, end) = (Instant::now(), done + slice_cost);
        let slice = std::iter::from_fn(|| {
            let row = (done <= end).then(|| rows.next())??;
            done += cost(&row);
            Some(row)
        });
        let mut transaction = database.begin_write()?;
        transaction.set_durability(Durability::None).expect("no savepoints are made here");
        write_rows(&transaction, slice)?;
        transaction.commit()?;
        let pause_max = began.elapsed() * PAUSE_FACTOR;
        if let Some(file) = file.filter(|_| fill.compare(done, total) != SettlePace::Late) {
            // Only to spread the disk's work. Linux reports a failure to each opening of a file, so the last commit meets it too.
            let _ = file.sync_data();
        }
        while began.elapsed() < pause_max && fill.compare(done, total) == SettlePace::Ahead {
            std::thread::sleep(PAUSE_STEP);
        }
    }
    settle(database, &Layer::default(), mark)
}

#[cfg(test)]
mod tests {
    use ::redb::backends::InMemoryBackend;
    use ::redb::{ReadableDatabase as _, ReadableTableMetadata as _};

    use super::*;
    use crate::redb::tables::{MARK, TableName};

    #[test]
    fn the_tables_are_planned_to_be_written_when_the_log_is_two_thirds_full() {
        let fill = RegionFill::default();
        fill.set(40, 100);
        let paces = [70, 50, 30].map(|done| fill.compare(done, 100));
        assert_eq!(paces, [SettlePace::Ahead, SettlePace::Behind, SettlePace::Late]);
        fill.hurry();
        assert_eq!(fill.compare(100, 100), SettlePace::Late, "nothing pauses while the writer waits");
    }

    #[test]
    fn every_row_of_every_slice_reaches_its_table() {
        let database = ::redb::Builder::new().create_with_backend(InMemoryBackend::new()).unwrap();
        let mut layer = Layer::default();
        let names = [TableName::Records, TableName::Heads, TableName::Timers];
        for (name, n) in names.into_iter().flat_map(|name| (0..100_u8).map(move |n| (name, n))) {
            layer.put(name, &[n], Some(&vec![n; usize::from(n) * 50]));
        }
        let mark = LogMark { generation: 1, number: 7, region: 32 << 10, in_use: true };
        settle_in_slices(&database, None, &layer, mark, &RegionFill::default()).unwrap();
        let read = database.begin_read().unwrap();
        let table = |name: TableName| read.open_table(name.definition()).unwrap();
        assert_eq!(names.map(|name| table(name).len().unwrap()), [100; 3]);
        assert_eq!(LogMark::read(table(TableName::Meta).get(MARK).unwrap().unwrap().value()), Some(mark));
    }
}
