//! The checksum at the end of a block, a filter or the list of runs.

pub(super) fn append_checksum(bytes: &mut Vec<u8>) {
    let checksum = crc32c::crc32c(bytes);
    bytes.extend_from_slice(&checksum.to_be_bytes());
}

/// Returns `bytes` without the checksum at their end; `None` if it does not match.
pub(super) fn strip_checksum(bytes: &[u8]) -> Option<&[u8]> {
    let (content, checksum) = bytes.split_last_chunk()?;
    (crc32c::crc32c(content).to_be_bytes() == *checksum).then_some(content)
}
