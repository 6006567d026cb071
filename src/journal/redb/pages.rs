//! Finds rows and records in the bytes of a damaged database file, even if its tree no longer leads to them.
//!
//! A leaf page of redb 4 begins at a multiple of 4 KiB: type 1, a byte, number of rows u16, then the end of each key and of each value from
//! the page's beginning as u32 (little endian), the keys, the values. Freed pages keep their old rows until they are used again.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;

use syncline_base::codec;

const PAGE: u64 = 4096;
const LEAF: u8 = 1;

/// Maximum size of a leaf page: one row with the largest payload, which grows a little in a block if it does not compress.
const LEAF_MAX: usize = codec::PAYLOAD_MAX + (256 << 10);

/// Bytes searched at a time for records.
const SCANNED: usize = 1 << 20;

/// Calls `each` with every row in a leaf page of `file`. Rows may be outdated, and those of a damaged page may be nonsense.
pub(super) fn scan_rows(file: &File, mut each: impl FnMut(&[u8], &[u8])) -> io::Result<()> {
    let length = file.metadata()?.len();
    let mut page = Vec::new();
    for start in (0..length).step_by(usize::try_from(PAGE).expect("it is small")) {
        let mut begin = [0; 4];
        if start + PAGE > length {
            break;
        }
        file.read_exact_at(&mut begin, start)?;
        let count = usize::from(u16::from_le_bytes([begin[2], begin[3]]));
        if begin[0] != LEAF || count == 0 {
            continue;
        }
        let left = usize::try_from(length - start).unwrap_or(usize::MAX).min(LEAF_MAX);
        let first = 4 + 8 * count;
        page.resize(first.min(left), 0);
        file.read_exact_at(&mut page, start)?;
        let ends: Vec<usize> = page[4..]
            .as_chunks::<4>()
            .0
            .iter()
            .map(|end| u32::from_le_bytes([end[0], end[1], end[2], end[3]]) as usize)
            .collect();
        let (Some(keys), Some(values)) = (ends.get(..count), ends.get(count..)) else { continue };
        let Some(end) = ends.iter().copied().filter(|end| *end <= left).max() else { continue };
        page.resize(end.max(first), 0);
        file.read_exact_at(&mut page, start)?;
        let first_value = keys[count - 1];
        for row in 0..count.min(values.len()) {
            let before = |ends: &[usize], first| if row == 0 { first } else { ends[row - 1] };
            let key = page.get(before(keys, first)..keys[row]);
            let value = page.get(before(values, first_value)..values[row]);
            if let (Some(key), Some(value)) = (key, value) {
                each(key, value);
            }
        }
    }
    Ok(())
}

/// Calls `each` with every possible record frame in `bytes`, up to the length that it states.
pub(super) fn scan_records(bytes: &[u8], mut each: impl FnMut(&[u8])) {
    for start in find_frames(bytes, codec::RECORD) {
        let stated = bytes.get(start + 8..start + 12).and_then(|length| length.first_chunk());
        let length = stated.map_or(0, |length| u32::from_be_bytes(*length) as usize);
        if let Some(frame) = bytes.get(start..start + length + codec::OVERHEAD) {
            each(frame);
        }
    }
}

/// Calls `each` with every possible frame in `file` that begins with `magic`: records, or blocks of runs. Holds one in memory at a time.
pub(super) fn scan_file_frames(file: &File, magic: &[u8], mut each: impl FnMut(&[u8])) -> io::Result<()> {
    let length = file.metadata()?.len();
    let (mut part, mut frame) = (Vec::new(), Vec::new());
    for start in (0..length).step_by(SCANNED) {
        // A frame that begins at the very end is found because its header is read with this part.
        let left = usize::try_from(length - start).unwrap_or(usize::MAX);
        part.resize((SCANNED + codec::OVERHEAD).min(left), 0);
        file.read_exact_at(&mut part, start)?;
        for place in find_frames(&part, magic).take_while(|place| *place < SCANNED) {
            let Some(stated) = part.get(place + 8..place + 12).and_then(|length| length.first_chunk()) else {
                break;
            };
            let whole = u32::from_be_bytes(*stated) as usize + codec::OVERHEAD;
            if whole <= LEAF_MAX && whole <= left - place {
                frame.resize(whole, 0);
                file.read_exact_at(&mut frame, start + place as u64)?;
                each(&frame);
            }
        }
    }
    Ok(())
}

fn find_frames(bytes: &[u8], magic: &[u8]) -> impl Iterator<Item = usize> {
    bytes.windows(magic.len()).enumerate().filter(move |(_, window)| *window == magic).map(|(place, _)| place)
}
