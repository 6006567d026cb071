//! Signed integers of variable length in zigzag encoding, as Avro and the registry's header have them.

use prost_reflect::prost::encoding::{decode_varint, encode_varint};

use crate::Error;

/// Reads a number from the start of `bytes`.
pub(crate) fn read_long(bytes: &mut &[u8]) -> Result<i64, Error> {
    let zigzag = decode_varint(bytes).map_err(|_invalid| Error::new("a number is cut off or too long"))?;
    Ok((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
}

/// Appends a number.
pub(crate) fn write_long(number: i64, bytes: &mut Vec<u8>) {
    encode_varint(((number << 1) ^ (number >> 63)).cast_unsigned(), bytes);
}

/// Appends a length or an index.
pub(crate) fn write_count(count: usize, bytes: &mut Vec<u8>) {
    write_long(i64::try_from(count).unwrap_or(i64::MAX), bytes);
}

/// Reads a length or an index.
pub(crate) fn read_count(bytes: &mut &[u8]) -> Result<usize, Error> {
    usize::try_from(read_long(bytes)?).map_err(|_negative| Error::new("a length or an index is negative"))
}
