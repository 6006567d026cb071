//! Limits the memory of a parsed body relative to its text: a few bytes can expand to a map, and a table repeats its names in each row.

use super::FormatError;

/// The memory that even the smallest map takes, in bytes.
const MAP_BYTES: usize = 600;

/// Data may take this many bytes, and [`FACTOR`] more for each byte of their text.
const BASE_BYTES: usize = 16 << 20;
const FACTOR: usize = 64;

/// Checks that `maps` maps with `content_bytes` in them may be made of a text of `text_bytes`.
pub(super) fn check_growth(text_bytes: usize, maps: usize, content_bytes: usize) -> Result<(), FormatError> {
    if maps * MAP_BYTES + content_bytes > BASE_BYTES + FACTOR * text_bytes {
        return Err(FormatError::Unreadable(format!(
            "its data would be more than {FACTOR} times as large as its text: let the sender split it"
        )));
    }
    Ok(())
}
