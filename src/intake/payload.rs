//! The stored form of the requests of a batch. They resemble each other, so together they compress well.
//!
//! ```text
//! payload   version u8 | LZ4 block with its length, of: (length u32, big endian | request)…
//! ```

use bytes::Bytes;

const VERSION: u8 = 1;

/// Encodes requests.
pub(crate) fn pack<'r>(requests: impl Iterator<Item = &'r [u8]> + Clone) -> Bytes {
    let mut plain = Vec::with_capacity(requests.clone().map(|request| 4 + request.len()).sum());
    for request in requests {
        plain.extend(u32::try_from(request.len()).expect("a request is far below 4 GiB").to_be_bytes());
        plain.extend_from_slice(request);
    }
    [&[VERSION][..], &lz4_flex::block::compress_prepend_size(&plain)].concat().into()
}

/// Decodes requests; `None` if this release does not know the form.
pub(crate) fn unpack(payload: &[u8]) -> Option<Vec<Bytes>> {
    let plain =
        Bytes::from(lz4_flex::block::decompress_size_prepended(payload.strip_prefix(&[VERSION])?).ok()?);
    let (mut requests, mut rest) = (Vec::new(), &plain[..]);
    while !rest.is_empty() {
        let (length, after) = rest.split_first_chunk()?;
        let (request, after) = after.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        requests.push(plain.slice_ref(request));
        rest = after;
    }
    Some(requests)
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &[u8] = b"\x01\x0a\0\0\0\xa0\0\0\0\x02ab\0\0\0\0";

    #[test]
    fn the_stored_form_stays_the_same() {
        assert_eq!(pack([&b"ab"[..], b""].into_iter()), STORED);
        assert_eq!(unpack(STORED).unwrap(), ["ab", ""]);
    }

    #[test]
    fn a_later_version_is_not_misread() {
        assert_eq!(unpack(&[&[2], &STORED[1..]].concat()), None);
    }
}
