//! The write-ahead log: every group of writes is here, in order and on disk, before anyone gets an answer.
//!
//! Writing a group to the tables costs a page for each page that it touches; writing it here costs its bytes and one flush. The log is
//! written to the tables in large parts, so that one page write covers many rows. The file has two regions of equal size. One receives new
//! groups; when it is full, the other one does, while the contents of the first go into the tables.
//!
//! ```text
//! group   magic "SLOG" | generation u64 | number u64 | length u32 | payload | crc32c u32     (big endian), from a multiple of 512 on
//! ```
//! A generation is one filling of a region; its lowest bit selects the region. Group numbers have no gaps and continue over all
//! generations. A group is written after the previous one is flushed, and in sectors of its own. So an incomplete group at the end was
//! never acknowledged; if a complete group follows it, acknowledged data is damaged.

use std::fmt;

use ::redb::StorageBackend;

use super::TransactionFailure;
use super::layers::Layer;
use crate::keys;

mod remains;

pub(super) use remains::GroupRemains;

const MAGIC: [u8; 4] = *b"SLOG";
const HEADER: usize = 24;
const CHECKSUM: usize = 4;
/// The unit that a disk writes completely or not at all, in bytes.
const SECTOR: usize = 512;
/// Bytes searched at a time for unexpected groups, a multiple of a sector.
const SCANNED: usize = 1 << 20;
/// Growth step of the file in bytes, so that most writes do not change its length.
const GROWTH: u64 = 1 << 20;
/// The size of a region in the releases before sorted runs, in bytes.
const FORMER_REGION: u64 = 64 << 20;

/// The position up to which the log was applied to the tables: all generations up to `generation`, the last group of which is `number`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct LogMark {
    pub(super) generation: u64,
    pub(super) number: u64,
    /// Size of a region in bytes. Fixed while it holds anything.
    pub(super) region: u64,
    /// True if the log may hold writes that the tables lack.
    pub(super) in_use: bool,
}

impl LogMark {
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(25);
        for number in [self.generation, self.number, self.region] {
            bytes.extend_from_slice(&number.to_be_bytes());
        }
        bytes.push(u8::from(self.in_use));
        debug_assert_eq!(Self::read(&bytes), Some(self), "a mark must read back as it was written");
        bytes
    }

    pub(super) fn read(bytes: &[u8]) -> Option<Self> {
        let (generation, rest) = keys::read_number(bytes)?;
        let (number, rest) = keys::read_number(rest)?;
        let (region, rest) = keys::read_number(rest)?;
        Some(Self { generation, number, region, in_use: rest == [1] })
    }
}

/// The last group that was flushed, by which a log is recognised.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LastGroup {
    pub(super) number: u64,
    pub(super) checksum: u32,
}

/// The log of an open store.
pub(super) struct WriteAheadLog {
    file: Box<dyn StorageBackend>,
    length: u64,
    region: u64,
    /// The generation being written, and the offset of the next group in its region.
    generation: u64,
    place: u64,
    /// Number of the last group.
    number: u64,
    /// The group being written.
    frame: Vec<u8>,
    /// The bytes that compression has saved in that group, and in the region before it. They count towards the region's size, which also
    /// bounds the writes that wait in memory.
    frame_saved: u64,
    region_saved: u64,
}

impl fmt::Debug for WriteAheadLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WriteAheadLog")
            .field("generation", &self.generation)
            .field("number", &self.number)
            .finish_non_exhaustive()
    }
}

/// The writes in a log that the tables lack, by generation, each with the mark of its last group. At most two generations.
pub(super) type UnappliedWrites = Vec<(LogMark, Layer)>;

#[expect(clippy::needless_pass_by_value, reason = "it is given to `map_err`")]
fn io(error: std::io::Error) -> TransactionFailure {
    TransactionFailure::Io(format!("the log: {error}"))
}

impl WriteAheadLog {
    /// Returns the log in `file`, of tables that are applied up to `mark`. Reads nothing yet.
    pub(super) fn new(file: Box<dyn StorageBackend>, mark: LogMark) -> Result<Self, TransactionFailure> {
        let length = file.len().map_err(io)?;
        let (generation, number) = (mark.generation + 1, mark.number);
        let (region, frame) = (mark.region, Vec::new());
        Ok(Self {
            file,
            length,
            region,
            generation,
            place: 0,
            number,
            frame,
            frame_saved: 0,
            region_saved: 0,
        })
    }

    /// Reads the writes that the tables lack. `last` is the last group known to be flushed. Flushes the file: data that was only in the
    /// operating system's memory when the process ended may be reported as durable from now on. After that the log is never empty.
    ///
    /// # Errors
    /// [`TransactionFailure::Corrupt`] if a flushed group is damaged or missing, or the log belongs to another store. Then the file is not changed.
    pub(super) fn recover(&mut self, last: Option<LastGroup>) -> Result<UnappliedWrites, TransactionFailure> {
        debug_assert_eq!(self.place, 0, "recovery must begin at the start of a region");
        let mut held = UnappliedWrites::new();
        loop {
            let mut layer = Layer::default();
            self.replay(&mut layer, last)?;
            let (mark, next) = (self.mark(), self.generation + 1);
            let follows = self.read_header(next, 0)?.is_some_and(|(generation, _)| generation == next);
            if !layer.is_empty() || follows {
                held.push((mark, layer));
            }
            if !follows {
                // The first group of the next generation may be damaged.
                self.check_nothing_follows(next, 0)?;
            }
            if !follows || held.len() == 2 {
                break;
            }
            (self.generation, self.place) = (next, 0);
        }
        if let Some(loss) = describe_lost_end(self.number, last) {
            return Err(TransactionFailure::Corrupt(loss));
        }
        self.grow(1)?;
        self.file.sync_data().map_err(io)?;
        Ok(held)
    }

    /// Returns true if the file is empty, as it is when a node has closed its store.
    pub(super) fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// Changes the size of a region. The tables must have everything that the log holds.
    pub(super) fn set_region(&mut self, region: u64) {
        assert_eq!(self.place, 0, "a region must not be resized while it is in use");
        self.region = region;
    }

    /// Reads the groups of the current generation into `layer`.
    fn replay(&mut self, layer: &mut Layer, last: Option<LastGroup>) -> Result<(), TransactionFailure> {
        while let Some((payload, checksum)) = self.read_group()? {
            check_identity(LastGroup { number: self.number + 1, checksum }, last)?;
            layer.decode(&payload)?;
            self.number += 1;
            self.place += group_size(payload.len());
        }
        self.check_nothing_follows(self.generation, self.place)
    }

    /// Returns the payload and checksum of the next group; `None` if there is none or it is incomplete.
    fn read_group(&self) -> Result<Option<(Vec<u8>, u32)>, TransactionFailure> {
        let expected = (self.generation, self.number + 1);
        match self.read_header(self.generation, self.place)? {
            Some(found) if found == expected => self.read_payload(self.generation, self.place),
            _ => Ok(None),
        }
    }

    /// Returns the generation and number of the group at `place` in the region of `generation`, complete or not.
    fn read_header(&self, generation: u64, place: u64) -> Result<Option<(u64, u64)>, TransactionFailure> {
        let at = self.offset(generation, place);
        if place + SECTOR as u64 > self.region || at + SECTOR as u64 > self.length {
            return Ok(None);
        }
        let mut header = [0; HEADER];
        self.file.read(at, &mut header).map_err(io)?;
        Ok(parse_header(&header))
    }

    /// Returns the payload and checksum of the group at `place` in the region of `generation`, if it is complete.
    fn read_payload(
        &self,
        generation: u64,
        place: u64,
    ) -> Result<Option<(Vec<u8>, u32)>, TransactionFailure> {
        let at = self.offset(generation, place);
        let mut length = [0; 4];
        self.file.read(at + 20, &mut length).map_err(io)?;
        let length = u32::from_be_bytes(length) as usize;
        if place + group_size(length) > self.region || at + group_size(length) > self.length {
            return Ok(None);
        }
        let mut frame = vec![0; HEADER + length + CHECKSUM];
        self.file.read(at, &mut frame).map_err(io)?;
        let stored = frame.split_off(HEADER + length);
        let checksum = crc32c::crc32c(&frame);
        Ok((checksum.to_be_bytes() == *stored).then(|| (frame.split_off(HEADER), checksum)))
    }

    /// Checks that no complete group follows `end` in the region of `generation`, where reading stopped. One that does proves that the
    /// missing group had been flushed, so the log is damaged.
    fn check_nothing_follows(&self, generation: u64, end: u64) -> Result<(), TransactionFailure> {
        debug_assert!(end.is_multiple_of(SECTOR as u64), "a search for groups must begin at a sector");
        let written = self.length.saturating_sub(self.offset(generation, 0)).min(self.region);
        let mut part = Vec::new();
        for from in (end..written).step_by(SCANNED) {
            part.resize(SCANNED.min(usize::try_from(written - from).unwrap_or(SCANNED)), 0);
            self.file.read(self.offset(generation, from), &mut part).map_err(io)?;
            for (place, sector) in (from..).step_by(SECTOR).zip(part.as_chunks::<SECTOR>().0) {
                if let Some((found, number)) = parse_header(sector)
                    && found == generation
                    && number > self.number + u64::from(place == end)
                    && self.read_payload(generation, place)?.is_some()
                {
                    return Err(TransactionFailure::Corrupt(format!(
                        "group {} of the log is damaged or missing, and group {number} after it is there",
                        self.number + 1
                    )));
                }
            }
        }
        Ok(())
    }

    fn offset(&self, generation: u64, place: u64) -> u64 {
        (generation & 1) * self.region + place
    }

    /// Encodes `layer` as the next group, to be written by [`WriteAheadLog::write`]. Returns false if it is too large even for an empty region.
    pub(super) fn prepare(&mut self, layer: &Layer) -> bool {
        self.frame.clear();
        self.frame.resize(HEADER, 0);
        self.frame_saved = layer.encode(&mut self.frame) as u64;
        self.measure_group() <= self.region && u32::try_from(self.frame.len()).is_ok()
    }

    /// Returns the part of a region that the prepared group uses up.
    fn measure_group(&self) -> u64 {
        group_size(self.frame.len() - HEADER) + self.frame_saved
    }

    /// Returns true if the current region has room for the prepared group.
    pub(super) fn has_room(&self) -> bool {
        self.place + self.region_saved + self.measure_group() <= self.region
    }

    /// Returns the bytes that are used up of the current region, and its size.
    pub(super) fn measure_region(&self) -> (u64, u64) {
        (self.place + self.region_saved, self.region)
    }

    /// Writes and flushes the prepared group, and returns its identity. After an error the log must be reopened.
    pub(super) fn write(&mut self) -> Result<LastGroup, TransactionFailure> {
        assert!(self.frame.starts_with(&[0; HEADER]), "a group must be prepared, and written only once");
        let length = u32::try_from(self.frame.len() - HEADER).expect("it fits into a region");
        self.frame[..4].copy_from_slice(&MAGIC);
        self.frame[4..12].copy_from_slice(&self.generation.to_be_bytes());
        self.frame[12..20].copy_from_slice(&(self.number + 1).to_be_bytes());
        self.frame[20..24].copy_from_slice(&length.to_be_bytes());
        let checksum = crc32c::crc32c(&self.frame);
        self.frame.extend_from_slice(&checksum.to_be_bytes());
        self.frame.resize(self.frame.len().next_multiple_of(SECTOR), 0);
        debug_assert_eq!(
            parse_header(&self.frame),
            Some((self.generation, self.number + 1)),
            "a group must have the header that recovery expects"
        );
        debug_assert_eq!(
            self.frame.len() as u64,
            group_size(length as usize),
            "a group must end where recovery looks for the next"
        );
        let at = self.offset(self.generation, self.place);
        let end = at + self.frame.len() as u64;
        assert!(
            self.place.is_multiple_of(SECTOR as u64),
            "a group that is cut off would damage the one before it"
        );
        assert!(
            self.place + self.frame.len() as u64 <= self.region,
            "a group would run over the other region of the log"
        );
        self.grow(end)?;
        debug_assert!(end <= self.length, "a group must lie within the file");
        self.file.write(at, &self.frame).map_err(io)?;
        self.file.sync_data().map_err(io)?;
        self.place += self.frame.len() as u64;
        self.region_saved += self.frame_saved;
        self.number += 1;
        Ok(LastGroup { number: self.number, checksum })
    }

    /// Extends the file to at least `length` bytes.
    fn grow(&mut self, length: u64) -> Result<(), TransactionFailure> {
        if length > self.length {
            let length = length.next_multiple_of(GROWTH.min(self.region));
            self.file.set_len(length).map_err(io)?;
            self.length = length;
        }
        Ok(())
    }

    /// Deletes the contents. The tables must have all of it durably.
    pub(super) fn clear(self) -> Result<(), TransactionFailure> {
        self.file.set_len(0).map_err(io)
    }

    /// Returns the current end of the log, which is the tables' mark once they have all of it.
    pub(super) fn mark(&self) -> LogMark {
        LogMark { generation: self.generation, number: self.number, region: self.region, in_use: true }
    }

    /// Continues in the other region, whose contents must be in the tables.
    pub(super) fn switch_region(&mut self) {
        self.generation += 1;
        (self.place, self.region_saved) = (0, 0);
    }

    /// Assigns the next number to a group that goes directly into the tables.
    pub(super) fn skip_group(&mut self) {
        assert!(self.place == 0, "a number is left out between two groups, and the log would not open again");
        self.number += 1;
    }
}

impl WriteAheadLog {
    /// Sets the size of a region when the tables do not state it: `usual`, unless the log looks like one of an earlier release.
    pub(super) fn guess_region(&mut self, usual: u64) -> Result<(), TransactionFailure> {
        self.region = usual;
        let has_second = self.read_header(1, 0)?.is_some_and(|(generation, _)| generation & 1 == 1);
        if !has_second {
            // If only the first region is written, the larger size reads it just as well.
            self.region = FORMER_REGION;
        }
        Ok(())
    }

    /// Continues with the oldest group in the file, because it is unknown how far the tables are applied. Returns false if there is none.
    pub(super) fn rewind(&mut self) -> Result<bool, TransactionFailure> {
        let Some((generation, number)) = self.read_starts()?.first().copied() else { return Ok(false) };
        (self.generation, self.number) = (generation, number.saturating_sub(1));
        Ok(true)
    }

    /// Returns the last complete group in the file, whether the tables have it or not.
    pub(super) fn find_last_group(&self) -> Result<Option<LastGroup>, TransactionFailure> {
        let Some((generation, first)) = self.read_starts()?.last().copied() else { return Ok(None) };
        let (mut place, mut last) = (0, None);
        for number in first.. {
            if self.read_header(generation, place)? != Some((generation, number)) {
                break;
            }
            let Some((payload, checksum)) = self.read_payload(generation, place)? else { break };
            last = Some(LastGroup { number, checksum });
            place += group_size(payload.len());
        }
        Ok(last)
    }

    /// Returns the generation and first number of each region that is in use, the older one first.
    fn read_starts(&self) -> Result<Vec<(u64, u64)>, TransactionFailure> {
        let mut starts = Vec::new();
        for region in [0, 1] {
            starts.extend(self.read_header(region, 0)?.filter(|(generation, _)| generation & 1 == region));
        }
        starts.sort_unstable();
        Ok(starts)
    }

    /// Returns true if the file contains any group, complete or not.
    pub(super) fn is_written(&self) -> Result<bool, TransactionFailure> {
        let mut found = [0; MAGIC.len()];
        for place in (0..self.length.saturating_sub(SECTOR as u64 - 1)).step_by(SECTOR) {
            self.file.read(place, &mut found).map_err(io)?;
            if found == MAGIC {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Describes the loss if a log ends with group `end` although `last` was flushed after it.
pub(super) fn describe_lost_end(end: u64, last: Option<LastGroup>) -> Option<String> {
    let last = last.filter(|last| last.number > end)?.number;
    Some(format!(
        "the log has lost its end, and with it the messages that were acknowledged last (groups {} to {last})",
        end + 1
    ))
}

/// Checks that `group`, if it has the number of `last`, is the same.
fn check_identity(group: LastGroup, last: Option<LastGroup>) -> Result<(), TransactionFailure> {
    match last {
        Some(last) if last.number == group.number && last != group => {
            Err(TransactionFailure::Corrupt(format!(
                "the log is that of another store: its group {} is not the one that was written here",
                group.number
            )))
        }
        _ => Ok(()),
    }
}

/// Returns the generation and number from the header at the start of `sector`, if there is one.
fn parse_header(sector: &[u8]) -> Option<(u64, u64)> {
    let (generation, rest) = keys::read_number(sector.strip_prefix(&MAGIC)?)?;
    Some((generation, keys::read_number(rest)?.0))
}

/// Returns the size in the file of a group with `payload` bytes.
fn group_size(payload: usize) -> u64 {
    (HEADER + payload + CHECKSUM).next_multiple_of(SECTOR) as u64
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use ::redb::backends::InMemoryBackend;

    use super::*;
    use crate::redb::tables::TableName;

    #[derive(Debug, Clone)]
    struct File(Arc<InMemoryBackend>);

    impl StorageBackend for File {
        fn len(&self) -> std::io::Result<u64> {
            self.0.len()
        }
        fn read(&self, offset: u64, out: &mut [u8]) -> std::io::Result<()> {
            self.0.read(offset, out)
        }
        fn set_len(&self, len: u64) -> std::io::Result<()> {
            self.0.set_len(len)
        }
        fn sync_data(&self) -> std::io::Result<()> {
            self.0.sync_data()
        }
        fn write(&self, offset: u64, data: &[u8]) -> std::io::Result<()> {
            self.0.write(offset, data)
        }
    }

    const REGION: u64 = 4096;

    /// The log in `file`, and what the tables lack of it.
    fn open(file: &File, mark: LogMark) -> Result<(WriteAheadLog, UnappliedWrites), TransactionFailure> {
        open_after(file, mark, None)
    }

    fn open_after(
        file: &File,
        mark: LogMark,
        last: Option<LastGroup>,
    ) -> Result<(WriteAheadLog, UnappliedWrites), TransactionFailure> {
        let mut log = WriteAheadLog::new(Box::new(file.clone()), mark)?;
        let held = log.recover(last)?;
        Ok((log, held))
    }

    fn fresh() -> LogMark {
        LogMark { region: REGION, ..LogMark::default() }
    }

    fn row(n: u8) -> Layer {
        let mut layer = Layer::default();
        layer.put(TableName::Records, &[n], Some(&[n; 100]));
        layer
    }

    /// Writes groups `numbers`, switching regions when one is full. Returns the last one.
    fn write(log: &mut WriteAheadLog, numbers: std::ops::RangeInclusive<u8>) -> Option<LastGroup> {
        let mut last = None;
        for n in numbers {
            assert!(log.prepare(&row(n)));
            if !log.has_room() {
                log.switch_region();
            }
            last = Some(log.write().unwrap());
        }
        last
    }

    fn keys(held: &UnappliedWrites) -> Vec<Vec<u8>> {
        held.iter()
            .map(|(_, layer)| layer.iter_writes(TableName::Records).map(|(key, _)| key[0]).collect())
            .collect()
    }

    #[test]
    fn what_the_tables_lack_is_read_again_and_nothing_else() {
        let file = File(Arc::new(InMemoryBackend::new()));
        let (mut log, held) = open(&file, fresh()).unwrap();
        assert!(held.is_empty());
        write(&mut log, 1..=11); // eight fill a region
        let (log, held) = open(&file, fresh()).unwrap();
        assert_eq!(keys(&held), [(1..=8).collect::<Vec<_>>(), (9..=11).collect()]);
        assert_eq!((log.mark().generation, log.mark().number), (2, 11));
        let (mut log, held) = open(&file, held[0].0).unwrap();
        assert_eq!(keys(&held), [(9..=11).collect::<Vec<_>>()]);
        write(&mut log, 12..=17);
        let applied = LogMark { number: 16, ..held[0].0 };
        let (_, held) = open(&file, applied).unwrap();
        assert_eq!(keys(&held), [[17]], "generation 3 overwrites the beginning of generation 1");
    }

    #[test]
    fn the_last_group_may_be_torn_and_one_before_it_may_not() {
        let file = File(Arc::new(InMemoryBackend::new()));
        let (mut log, _) = open(&file, fresh()).unwrap();
        write(&mut log, 1..=5);
        let at = REGION + 4 * SECTOR as u64 + 60;
        file.write(at, &[0xff; 8]).unwrap();
        let (mut log, held) = open(&file, fresh()).unwrap();
        assert_eq!(keys(&held), [[1, 2, 3, 4]]);
        write(&mut log, 5..=6);
        assert_eq!(keys(&open(&file, fresh()).unwrap().1), [[1, 2, 3, 4, 5, 6]]);
        for (place, damage) in [(2 * SECTOR as u64 + 60, &[0xff; 8]), (SECTOR as u64, &[0; 8])] {
            let mut was = [0; 8];
            file.read(REGION + place, &mut was).unwrap();
            file.write(REGION + place, damage).unwrap();
            let error = open(&file, fresh()).unwrap_err().to_string();
            assert!(error.contains("damaged or missing"), "{error}");
            file.write(REGION + place, &was).unwrap();
        }
    }

    #[test]
    fn a_log_that_begins_after_the_tables_end_is_refused() {
        let file = File(Arc::new(InMemoryBackend::new()));
        let (mut log, _) = open(&file, fresh()).unwrap();
        log.skip_group();
        write(&mut log, 2..=3);
        assert!(open(&file, fresh()).is_err(), "group 1 is nowhere");
        let (_, held) = open(&file, LogMark { number: 1, ..fresh() }).unwrap();
        assert_eq!(keys(&held), [[2, 3]]);
    }

    #[test]
    fn a_log_without_its_last_flushed_group_is_refused_and_one_with_more_is_not() {
        let file = File(Arc::new(InMemoryBackend::new()));
        let (mut log, _) = open(&file, fresh()).unwrap();
        let early = write(&mut log, 1..=6);
        let last = write(&mut log, 7..=11); // in both regions
        let whole = keys(&open_after(&file, fresh(), early).unwrap().1);
        assert_eq!((log.find_last_group().unwrap(), whole.concat().len()), (last, 11));
        assert_eq!(keys(&open_after(&file, fresh(), last).unwrap().1), whole);
        let other = early.map(|early| LastGroup { checksum: !early.checksum, ..early });
        let refused = open_after(&file, fresh(), other).unwrap_err().to_string();
        assert!(refused.contains("another store"), "{refused}");
        // Zeros from any group of the last region on: without `last` this looks like the end of a log after a crash.
        for from in (0..3 * SECTOR).step_by(SECTOR) {
            let (mut was, at) = (vec![0; 3 * SECTOR - from], from as u64);
            file.read(at, &mut was).unwrap();
            file.write(at, &vec![0; was.len()]).unwrap();
            assert!(open(&file, fresh()).is_ok());
            let refused = open_after(&file, fresh(), last).unwrap_err().to_string();
            assert!(refused.contains("has lost its end") && refused.contains("to 11)"), "{refused}");
            file.write(at, &was).unwrap();
        }
    }

    #[test]
    fn without_the_tables_a_log_is_read_with_the_usual_regions_or_with_the_former_ones() {
        for (region, generation) in [(REGION, 0), (REGION, 1), (FORMER_REGION, 0), (FORMER_REGION, 1)] {
            let file = File(Arc::new(InMemoryBackend::new()));
            let (mut log, _) = open(&file, LogMark { generation, region, ..LogMark::default() }).unwrap();
            let last = write(&mut log, 1..=3);
            let mut guessed = WriteAheadLog::new(Box::new(file), LogMark::default()).unwrap();
            guessed.guess_region(REGION).unwrap();
            assert_eq!(
                guessed.find_last_group().unwrap(),
                last,
                "{region} bytes, after generation {generation}"
            );
        }
    }

    #[test]
    fn a_group_larger_than_a_region_is_told() {
        let (mut log, _) = open(&File(Arc::new(InMemoryBackend::new())), fresh()).unwrap();
        let mut layer = Layer::default();
        layer.put(TableName::Records, b"k", Some(&[7; 5000]));
        assert!(!log.prepare(&layer));
    }
}
