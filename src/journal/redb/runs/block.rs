//! A block: sorted rows, compressed together.
//!
//! ```text
//! magic "SYNR" | length of the rows u32 | length u32 | the rows as in the log, in LZ4 | crc32c u32     (big endian)
//! ```
//! Length and checksum are placed as in a frame of the codec, so that a salvage finds and repairs both in the same way.

use super::checksum::{append_checksum, strip_checksum};

/// The first bytes of every block.
pub(crate) const BLOCK_MAGIC: &[u8] = b"SYNR";

const HEADER: usize = 12;

/// LZ4 cannot make data smaller than this many times.
const RATIO_MAX: usize = 255;

/// Compresses encoded rows into a block.
pub(crate) fn encode_block(rows: &[u8]) -> Vec<u8> {
    let to_bytes = |length: usize| u32::try_from(length).expect("a block is far below 4 GiB").to_be_bytes();
    let mut block = vec![0; HEADER + lz4_flex::block::get_maximum_output_size(rows.len())];
    let length = lz4_flex::block::compress_into(rows, &mut block[HEADER..]).expect("it has the maximum size");
    block.truncate(HEADER + length);
    block[..4].copy_from_slice(BLOCK_MAGIC);
    block[4..8].copy_from_slice(&to_bytes(rows.len()));
    block[8..HEADER].copy_from_slice(&to_bytes(length));
    append_checksum(&mut block);
    debug_assert!(decode_block(&block).is_some_and(|read| read == rows), "a block must read back as written");
    block
}

/// Returns the encoded rows of a block; `None` if it is damaged.
pub(crate) fn decode_block(block: &[u8]) -> Option<Vec<u8>> {
    let (length, rest) = strip_checksum(block)?.strip_prefix(BLOCK_MAGIC)?.split_first_chunk()?;
    let (length, compressed) = (u32::from_be_bytes(*length) as usize, rest.get(4..)?);
    if length > compressed.len().saturating_mul(RATIO_MAX) {
        return None;
    }
    let mut rows = vec![0; length];
    (lz4_flex::block::decompress_into(compressed, &mut rows).ok()? == length).then_some(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_with_any_bit_flipped_is_refused_and_can_be_repaired() {
        let rows = b"order/SO-1 order/SO-2 order/SO-3".repeat(20);
        let block = encode_block(&rows);
        assert!(block.len() < rows.len() / 4, "{} bytes", block.len());
        for bit in 0..8 * block.len() {
            let mut flipped = block.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(decode_block(&flipped), None, "bit {bit}");
            assert_eq!(syncline_base::codec::repair(&flipped).as_ref(), Some(&block), "bit {bit}");
        }
    }

    #[test]
    fn the_largest_row_of_zeros_reads_back() {
        let rows = vec![0; syncline_base::codec::PAYLOAD_MAX];
        assert_eq!(decode_block(&encode_block(&rows)), Some(rows));
    }
}
