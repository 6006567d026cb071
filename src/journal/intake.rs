//! The rows of the intake. A batch is the same in every store; keys and summaries are those of the embedded store and of backups.
//!
//! ```text
//! "~intake" | home u16 | source                  requests u64 | bytes u64 | drained u64 | first position u64 | last position u64
//! "~queued" | home u16 | source | position u64   XXH3 of the rest u64 | requests u32 | arrival | payload            (big endian)
//! ```
//! They lie at the end of the table `meta`, so the formats of stores and backups stay as they are.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use syncline_base::intake::{IntakeBatch, IntakeBatchId, IntakeQueue, IntakeStoreError, QueuedBatch};
use syncline_model::id::ShardId;
use syncline_model::time::Timestamp;
use xxhash_rust::xxh3::xxh3_64;

use crate::{Error, keys};

/// Begins the keys of the summaries.
pub(crate) const SUMMARIES: &[u8] = b"~intake";

/// Begins the keys of the batches.
const BATCHES: &[u8] = b"~queued";

/// The bytes of a batch before its payload.
const HEADER: usize = 20;

impl From<Error> for IntakeStoreError {
    fn from(error: Error) -> Self {
        Self(error.to_string())
    }
}

/// The counts of a queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct IntakeSummary {
    pub(crate) requests: u64,
    pub(crate) bytes: u64,
    pub(crate) drained: u64,
    /// No batch lies before this position. A search begins there, so that it steps over no removed row.
    pub(crate) first: u64,
    pub(crate) last: u64,
}

impl IntakeSummary {
    pub(crate) fn encode(&self) -> Vec<u8> {
        [self.requests, self.bytes, self.drained, self.first, self.last].map(u64::to_be_bytes).concat()
    }

    pub(crate) fn read(value: &[u8]) -> Option<Self> {
        let (numbers, []) = value.as_chunks::<8>() else { return None };
        let [requests, bytes, drained, first, last] =
            <[[u8; 8]; 5]>::try_from(numbers).ok()?.map(u64::from_be_bytes);
        Some(Self { requests, bytes, drained, first, last })
    }

    /// Counts a batch at the end of the queue.
    pub(crate) fn add(&mut self, position: u64, value: &[u8]) {
        self.requests += u64::from(read_header(value).1);
        self.bytes += value.len() as u64;
        self.last = position;
    }
}

fn build_key(prefix: &[u8], queue: &IntakeQueue) -> Vec<u8> {
    let mut key = [prefix, &keys::shard(queue.home)].concat();
    keys::push_text(&mut key, &queue.source);
    key
}

fn read_key<'k>(prefix: &[u8], key: &'k [u8]) -> Option<(IntakeQueue, &'k [u8])> {
    let (home, rest) = key.strip_prefix(prefix)?.split_first_chunk()?;
    let (source, rest) = keys::read_text(rest)?;
    Some((IntakeQueue { home: ShardId(u16::from_be_bytes(*home)), source: source.into() }, rest))
}

pub(crate) fn build_summary_key(queue: &IntakeQueue) -> Vec<u8> {
    build_key(SUMMARIES, queue)
}

pub(crate) fn read_summary_key(key: &[u8]) -> Option<IntakeQueue> {
    read_key(SUMMARIES, key).map(|(queue, _)| queue)
}

pub(crate) fn build_batch_key(queue: &IntakeQueue, position: u64) -> Vec<u8> {
    [&build_key(BATCHES, queue)[..], &position.to_be_bytes()].concat()
}

pub(crate) fn read_batch_key(key: &[u8]) -> Option<(IntakeQueue, u64)> {
    let (queue, position) = read_key(BATCHES, key)?;
    Some((queue, u64::from_be_bytes(position.try_into().ok()?)))
}

pub(crate) fn encode_batch(IntakeBatch { requests, oldest, payload }: &IntakeBatch) -> Vec<u8> {
    let mut value = [&[0; 8][..], &requests.to_be_bytes(), &keys::time_bytes(*oldest), payload].concat();
    let checksum = xxh3_64(&value[8..]);
    value[..8].copy_from_slice(&checksum.to_be_bytes());
    value
}

/// Reads the checksum, the number of requests and the arrival of a batch, without checking them.
pub(crate) fn read_header(value: &[u8]) -> (u64, u32, Timestamp) {
    let read = || {
        let (checksum, rest) = keys::read_number(value)?;
        let (requests, rest) = rest.split_first_chunk()?;
        Some((checksum, u32::from_be_bytes(*requests), keys::read_time(rest)?.0))
    };
    read().unwrap_or((0, 0, Timestamp(0)))
}

/// Returns true if a batch has the right checksum.
pub(crate) fn is_whole(value: &[u8]) -> bool {
    value.len() >= HEADER && xxh3_64(&value[8..]) == read_header(value).0
}

pub(crate) fn read_batch(position: u64, value: &[u8]) -> QueuedBatch {
    let (checksum, requests, oldest) = read_header(value);
    let payload = Bytes::copy_from_slice(value.get(HEADER..).unwrap_or_default());
    let loss = (!is_whole(value)).then_some("the store is damaged");
    QueuedBatch {
        id: IntakeBatchId { position, checksum },
        batch: IntakeBatch { requests, oldest, payload },
        loss,
    }
}

/// Returns true if a row of `meta` belongs to the intake and is damaged.
pub(crate) fn is_damaged_row(key: &[u8], value: &[u8]) -> bool {
    if key.starts_with(SUMMARIES) {
        return read_summary_key(key).is_none() || IntakeSummary::read(value).is_none();
    }
    key.starts_with(BATCHES) && !(read_batch_key(key).is_some() && is_whole(value))
}

/// Makes the summaries among salvaged rows of `meta`, which are sorted, fit their batches. Returns the number of lost requests by source.
pub(crate) fn recount(rows: &mut Vec<(Vec<u8>, Vec<u8>)>) -> Vec<(Arc<str>, u64)> {
    let mut queues = BTreeMap::<IntakeQueue, (IntakeSummary, IntakeSummary)>::new();
    rows.retain(|(key, value)| {
        if let Some(queue) = read_summary_key(key) {
            queues.entry(queue).or_default().0 = IntakeSummary::read(value).unwrap_or_default();
            return false;
        }
        let Some((queue, position)) = read_batch_key(key) else { return true };
        let (stated, found) = queues.entry(queue).or_default();
        // A freed page may still have a batch that was drained long ago.
        let is_waiting = position >= stated.first;
        if is_waiting {
            found.add(position, value);
        }
        is_waiting
    });
    rows.extend(queues.iter().map(|(queue, (_, found))| (build_summary_key(queue), found.encode())));
    let short = queues.into_iter().filter(|(_, (stated, found))| found.requests < stated.requests);
    short.map(|(queue, (stated, found))| (queue.source, stated.requests - found.requests)).collect()
}
