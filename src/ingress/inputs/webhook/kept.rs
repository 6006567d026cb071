//! The form in which a verified request waits in the intake.
//!
//! ```text
//! request   arrival i64 | id of the secret | body | (name | value of a header)…     each text after its length u32; big endian
//! ```

use std::sync::Arc;

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue};
use syncline_model::time::Timestamp;

/// A request as it arrived, without its credentials.
#[derive(Debug, PartialEq)]
pub(super) struct KeptRequest {
    pub(super) at: Timestamp,
    /// The id of the secret that verified it.
    pub(super) key_id: Option<Arc<str>>,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

pub(super) fn encode<'h>(
    at: Timestamp,
    key_id: Option<&str>,
    headers: impl Iterator<Item = (&'h HeaderName, &'h HeaderValue)>,
    body: &[u8],
) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(body.len() + 512);
    bytes.extend(at.0.to_be_bytes());
    let mut push = |part: &[u8]| {
        bytes.extend(u32::try_from(part.len()).expect("a body is far below 4 GiB").to_be_bytes());
        bytes.extend_from_slice(part);
    };
    push(key_id.unwrap_or_default().as_bytes());
    push(body);
    for (name, value) in headers {
        push(name.as_ref());
        push(value.as_bytes());
    }
    bytes
}

pub(super) fn decode(bytes: &Bytes) -> Option<KeptRequest> {
    let (at, mut rest) = bytes.split_first_chunk()?;
    let key_id = Some(str::from_utf8(take_part(&mut rest)?).ok()?).filter(|id| !id.is_empty()).map(Arc::from);
    let (body, mut headers) = (bytes.slice_ref(take_part(&mut rest)?), HeaderMap::new());
    while !rest.is_empty() {
        let name = HeaderName::from_bytes(take_part(&mut rest)?).ok()?;
        headers.append(name, HeaderValue::from_maybe_shared(bytes.slice_ref(take_part(&mut rest)?)).ok()?);
    }
    Some(KeptRequest { at: Timestamp(i64::from_be_bytes(*at)), key_id, headers, body })
}

fn take_part<'b>(rest: &mut &'b [u8]) -> Option<&'b [u8]> {
    let (length, after) = rest.split_first_chunk()?;
    *rest = after;
    rest.split_off(..u32::from_be_bytes(*length) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_stays_the_same_and_keeps_repeated_and_odd_headers() {
        let stored = Bytes::from_static(
            b"\0\0\0\0\0\0\0\x07\0\0\0\x01k\0\0\0\x02{}\0\0\0\x01a\0\0\0\x01\xe4\0\0\0\x01a\0\0\0\0",
        );
        let mut headers = HeaderMap::new();
        headers.append("a", HeaderValue::from_bytes(b"\xe4").unwrap());
        headers.append("a", HeaderValue::from_static(""));
        assert_eq!(encode(Timestamp(7), Some("k"), headers.iter(), b"{}"), stored);
        assert_eq!(
            decode(&stored),
            Some(KeptRequest { at: Timestamp(7), key_id: Some("k".into()), headers, body: "{}".into() })
        );
        assert_eq!(decode(&stored.slice(..stored.len() - 1)), None);
    }
}
