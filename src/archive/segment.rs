//! Segments: objects that are named by their hash, and hold compressed blocks. A block is a list of items, and the unit of reading.
//!
//! ```text
//! segment = (length u32 | block)*        block = LZ4 of (length u32 | item)*
//! ```

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use syncline_journal::Error;
use syncline_journal::archive::{BlockPlace, push_item, split_items};
use syncline_model::record::Hash;

use crate::objects::{ArchiveObjects, access_error, damage_error, limit_wait, read_exact};
use crate::run_blocking;

/// The size of the items from which a block is full, in bytes.
const BLOCK_BYTES: usize = 64 << 10;

/// The size of the items from which a segment is full, in bytes.
pub(crate) const SEGMENT_BYTES: usize = 16 << 20;

/// The items of a block.
pub(crate) type BlockItems = Arc<[Bytes]>;

/// A segment as a head lists it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SegmentSeal {
    pub(crate) name: String,
    pub(crate) bytes: u64,
    pub(crate) sha256: String,
}

/// A segment that is in the archive, and was read back.
#[derive(Debug)]
pub(crate) struct WrittenSegment {
    pub(crate) seal: SegmentSeal,
    /// The block of each item, in order.
    pub(crate) places: Vec<BlockPlace>,
}

pub(crate) fn name_segment(id: u64) -> String {
    format!("segments/{:02x}/{id:016x}", id >> 56)
}

fn take_prefix<const N: usize>(hash: Hash) -> [u8; N] {
    *hash.0.first_chunk().expect("a hash has 32 bytes")
}

/// Returns the seal of a segment, and its blocks with their places; `None` if it is malformed.
fn survey(content: &Bytes) -> Option<(SegmentSeal, Vec<(BlockPlace, Bytes)>)> {
    let hash = Hash::of(content);
    let (segment, mut blocks, mut end) = (u64::from_be_bytes(take_prefix(hash)), Vec::new(), 0_u32);
    for block in split_items(content)? {
        let (offset, length) = (end.checked_add(4)?, u32::try_from(block.len()).ok()?);
        end = offset.checked_add(length)?;
        blocks.push((BlockPlace { segment, offset, length, digest: take_prefix(Hash::of(&block)) }, block));
    }
    Some((
        SegmentSeal { name: name_segment(segment), bytes: end.into(), sha256: hex::encode(hash.0) },
        blocks,
    ))
}

/// Builds a segment, and checks that it reads as `items`.
fn pack(items: &[Bytes]) -> (Bytes, WrittenSegment) {
    let (mut content, mut block) = (Vec::new(), Vec::new());
    for (index, item) in items.iter().enumerate() {
        push_item(&mut block, item);
        if block.len() >= BLOCK_BYTES || index + 1 == items.len() {
            push_item(&mut content, &lz4_flex::block::compress_prepend_size(&block));
            block.clear();
        }
    }
    let (content, mut places) = (Bytes::from(content), Vec::with_capacity(items.len()));
    let (seal, blocks) = survey(&content).expect("a segment is far below 4 GiB");
    for (place, block) in blocks {
        let read = unpack(place, &block).expect("a block must be readable");
        assert!(items[places.len()..].starts_with(&read), "a block must read back as it was written");
        places.resize(places.len() + read.len(), place);
    }
    assert_eq!(places.len(), items.len(), "a segment must have all its items");
    (content, WrittenSegment { seal, places })
}

/// Checks a block against its digest, and returns its items.
pub(crate) fn unpack(place: BlockPlace, block: &[u8]) -> Result<BlockItems, Error> {
    let is_intact = take_prefix::<16>(Hash::of(block)) == place.digest;
    let list = is_intact.then(|| lz4_flex::block::decompress_size_prepended(block).ok()).flatten();
    let items = list.and_then(|list| split_items(&list.into()));
    items.map(Arc::from).ok_or_else(|| damage_error(&name_segment(place.segment), "is damaged"))
}

/// Writes `items` as a segment, and reads it back.
pub(crate) async fn write_segment(
    objects: &dyn ArchiveObjects,
    items: Vec<Bytes>,
) -> Result<WrittenSegment, Error> {
    let (content, written) = run_blocking(move || pack(&items)).await?;
    let SegmentSeal { name, bytes, .. } = &written.seal;
    objects.create(name, content.clone()).await.map_err(access_error)?;
    if read_exact(objects, name, 0..*bytes).await? != content {
        return Err(access_error(format!("{name} reads otherwise than it was written; check the storage")));
    }
    Ok(written)
}

/// Reads a whole segment, and checks it against its seal.
pub(crate) async fn read_segment(
    objects: &dyn ArchiveObjects,
    seal: &SegmentSeal,
) -> Result<Vec<(BlockPlace, BlockItems)>, Error> {
    let content = read_exact(objects, &seal.name, 0..seal.bytes).await?;
    let found = survey(&content).filter(|(found, _)| found.sha256 == seal.sha256);
    let (_, blocks) = found.ok_or_else(|| damage_error(&seal.name, "is damaged"))?;
    blocks.into_iter().map(|(place, block)| Ok((place, unpack(place, &block)?))).collect()
}

/// Reads blocks that follow each other in one segment, with one request.
pub(crate) async fn read_blocks(
    objects: &dyn ArchiveObjects,
    places: &[BlockPlace],
) -> Result<Vec<BlockItems>, Error> {
    let Some((first, last)) = places.first().zip(places.last()) else { return Ok(Vec::new()) };
    let range = u64::from(first.offset)..u64::from(last.offset) + u64::from(last.length);
    let content = read_exact(objects, &name_segment(first.segment), range).await?;
    let cut = |place: &BlockPlace| {
        content.get(place.offset.checked_sub(first.offset)? as usize..)?.get(..place.length as usize)
    };
    places.iter().map(|place| unpack(*place, cut(place).unwrap_or_default())).collect()
}

/// Reads a block for which somebody waits.
pub(crate) async fn read_block(objects: &dyn ArchiveObjects, place: BlockPlace) -> Result<BlockItems, Error> {
    Ok(limit_wait(place.length.into(), read_blocks(objects, &[place])).await?.remove(0))
}
