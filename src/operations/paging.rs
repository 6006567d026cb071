//! Pages through long lists, by size in bytes. A record may hold megabytes, so a part ends after a number of bytes and says where the next one starts.

use bytes::Bytes;
use syncline_actors::id::EntityId;
use syncline_actors::outbox::ExceptionRow;
use syncline_base::codec;
use syncline_journal::{Error, ExceptionFilter, Journal, next_page_start};

/// Size in bytes after which a part ends. An item is never cut, so a part has at least one.
pub(crate) const PART_BYTES: usize = 1 << 20;

/// Maximum number of records read from the store at once.
const STRIDE_MAX: usize = 32;

/// Maximum number of exceptions that are counted.
const COUNTED_MAX: usize = 10_000;

/// An entity's records in their stored form.
#[derive(Debug, Default)]
pub(crate) struct FramePage {
    pub(crate) frames: Vec<Bytes>,
    /// The number of the first record of the next part; `None` at the end.
    pub(crate) next: Option<u64>,
}

/// Reads an entity's records from number `from` on: at most `limit`, and none after [`PART_BYTES`] are full. The number read at once
/// depends on their size, so that memory holds little more than one part.
pub(crate) async fn read_frames(
    journal: &dyn Journal,
    entity: &EntityId,
    from: u64,
    limit: usize,
) -> Result<FramePage, Error> {
    let mut part = FramePage { frames: Vec::new(), next: Some(from.max(1)) };
    let (mut bytes, mut largest) = (0, PART_BYTES);
    while let Some(from) = part.next
        && part.frames.len() < limit
        && bytes < PART_BYTES
    {
        let stride = ((PART_BYTES - bytes) / largest).clamp(1, STRIDE_MAX).min(limit - part.frames.len());
        let read = journal.records(entity, from, stride).await?;
        let last = read.last().filter(|_| read.len() == stride).map(|frame| codec::decode_record(frame));
        let last = last
            .transpose()
            .map_err(|error| Error::Corrupt(format!("{entity} after record {from}: {error}")))?;
        part.next = last.map(|record| record.seq + 1);
        bytes += read.iter().map(Bytes::len).sum::<usize>();
        largest = read.iter().map(Bytes::len).max().unwrap_or(1).max(1);
        part.frames.extend(read);
    }
    Ok(part)
}

/// Calls `see` for each open exception, of one kind or of all, at most [`COUNTED_MAX`]. Only a part of them is in memory at a time.
pub(crate) async fn for_each_exception(
    journal: &dyn Journal,
    kind: Option<&str>,
    mut see: impl FnMut(&ExceptionRow) + Send,
) -> Result<(), Error> {
    let mut filter = ExceptionFilter {
        kind: kind.map(str::to_owned),
        limit: COUNTED_MAX,
        bytes: Some(16 * PART_BYTES),
        ..ExceptionFilter::default()
    };
    while filter.limit > 0 {
        let rows = journal.exceptions(&filter).await?;
        rows.iter().for_each(&mut see);
        let Some(next) = next_page_start(&filter, &rows) else { break };
        (filter.after, filter.limit) = (Some(next), filter.limit - rows.len());
    }
    Ok(())
}
