//! Counts the bytes that other layouts of the embedded store's tables would take and write: `cargo bench --bench layout`.
//!
//! A model on redb alone, at a tenth of the size of `scripts/bench`: rows as large as those of `benches/load`, written a region of the log
//! at a time. The log itself is not counted. Nothing is timed, so the figures are the same on every machine.

#![expect(clippy::print_stdout, reason = "the table is the result")]

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use redb::backends::InMemoryBackend;
use redb::{Builder, StorageBackend, TableDefinition};

const MESSAGES: u64 = 240_000;
const MESSAGES_IN_REGION: u64 = 5_000;

/// Bytes of a record, of an entity's head, and of a first answer.
const RECORD: usize = 900;
const HEAD: usize = 56;
const ANSWER: usize = 40;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TableLayout {
    /// Records, heads and deduplication keys each have a table, as in the store.
    Separate,
    /// The three are in one table, by entity.
    SideBySide,
    /// Likewise, but the records are in the order of their arrival, and the entity's rows point to them.
    ByArrival,
}

/// A file in memory that counts the bytes written to it.
#[derive(Debug)]
struct MeteredFile {
    file: InMemoryBackend,
    written: Arc<AtomicU64>,
}

impl StorageBackend for MeteredFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read(offset, out)
    }
    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }
    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.written.fetch_add(data.len() as u64, Ordering::Relaxed);
        self.file.write(offset, data)
    }
}

/// Returns a number that looks random (`SplitMix64`).
fn scramble(number: u64) -> u64 {
    let mut x = number.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

/// Returns the table, the key and the size of the value of each row that message `number` writes.
fn list_rows(layout: TableLayout, number: u64, entities: u64) -> Vec<(&'static str, String, usize)> {
    let owner = format!("touch/LOAD-{:09}/", scramble(number) % entities);
    let id = format!("load-1a2b055fe4d-{number:09}");
    let table = |own| if layout == TableLayout::Separate { own } else { "entities" };
    let is_pointer = layout == TableLayout::ByArrival;
    let mut rows = vec![
        (table("records"), format!("{owner}r{number:07}"), if is_pointer { 8 } else { RECORD }),
        (table("heads"), format!("{owner}h"), HEAD),
        (table("dedup"), format!("{owner}d/load/{id}"), ANSWER),
        ("dedup_expiry", format!("{number:08}{owner}load/{id}"), 0),
        ("terms", format!("flow/{id}{owner}"), 0),
    ];
    rows.extend(is_pointer.then(|| ("arrivals", format!("{number:08}"), RECORD)));
    rows
}

/// Returns the bytes for a message: those of the pages in use at the end, and those written.
fn measure(layout: TableLayout, entities: u64) -> Result<(u64, u64), Box<dyn Error>> {
    let written = Arc::new(AtomicU64::new(0));
    let file = MeteredFile { file: InMemoryBackend::new(), written: written.clone() };
    let database = Builder::new().create_with_backend(file)?;
    for first in (0..MESSAGES / MESSAGES_IN_REGION).map(|region| region * MESSAGES_IN_REGION) {
        let mut tables: BTreeMap<&str, BTreeMap<String, usize>> = BTreeMap::new();
        for (name, key, size) in
            (first..first + MESSAGES_IN_REGION).flat_map(|n| list_rows(layout, n, entities))
        {
            tables.entry(name).or_default().insert(key, size);
        }
        let transaction = database.begin_write()?;
        for (name, rows) in tables {
            let mut table = transaction.open_table(TableDefinition::<&[u8], &[u8]>::new(name))?;
            for (key, size) in rows {
                table.insert(key.as_bytes(), &[0; RECORD][..size])?;
            }
        }
        transaction.commit()?;
    }
    let stats = database.begin_write()?.stats()?;
    let used = stats.allocated_pages() * stats.page_size() as u64;
    Ok((used / MESSAGES, written.load(Ordering::Relaxed) / MESSAGES))
}

fn main() -> Result<(), Box<dyn Error>> {
    println!(
        "| layout | entities | stored for a message | written for a message |\n| --- | ---: | ---: | ---: |"
    );
    for entities in [1_000, 100_000] {
        for layout in [TableLayout::Separate, TableLayout::SideBySide, TableLayout::ByArrival] {
            let (used, written) = measure(layout, entities)?;
            println!("| {layout:?} | {entities} | {used} B | {written} B |");
        }
    }
    Ok(())
}
