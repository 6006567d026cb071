//! MTOM: a SOAP envelope and its files as the parts of one body (`multipart/related`, W3C XOP).

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::FutureExt as _;
use futures_util::stream::iter;
use multer::Multipart;
use syncline_model::value::{ParsedBody, Value};

use super::mend_line_ends;
use crate::{BodyFormat, FormatError};

/// Maximum number of parts in a body.
const PARTS_MAX: usize = 1_000;

/// Returns true for the content type of a body in related parts.
pub(crate) fn is_related(content_type: &str) -> bool {
    content_type.split(';').next().is_some_and(|kind| kind.trim().eq_ignore_ascii_case("multipart/related"))
}

/// Reads the envelope as if it had been sent alone, with each included file in Base64.
pub(crate) fn read(bytes: &[u8], format: &BodyFormat, content_type: &str) -> Result<ParsedBody, FormatError> {
    let damaged = || FormatError::Unreadable("its parts (MTOM) are damaged or incomplete".to_owned());
    let boundary = find_parameter(content_type, "boundary").ok_or_else(damaged)?;
    let start = find_parameter(content_type, "start");
    let mut parts = Multipart::new(iter([Ok::<_, Infallible>(mend_line_ends(bytes, boundary))]), boundary);
    let (mut envelope, mut files) = (None, BTreeMap::new());
    for _ in 0..PARTS_MAX {
        // All bytes are there, so nothing waits.
        let next = parts.next_field().now_or_never().and_then(Result::ok).ok_or_else(damaged)?;
        let Some(part) = next else { break };
        let header = |name: &str| part.headers().get(name).and_then(|value| value.to_str().ok());
        let id = header("content-id").unwrap_or_default().trim_matches(['<', '>']).to_owned();
        let kind = header("content-type").filter(|kind| !is_related(kind)).map(str::to_owned);
        let is_base64 =
            header("content-transfer-encoding").is_some_and(|name| name.eq_ignore_ascii_case("base64"));
        let content = part.bytes().now_or_never().and_then(Result::ok).ok_or_else(damaged)?;
        if envelope.is_none() && start.is_none_or(|start| start == id) {
            envelope = Some(format.parse(&content, content.len(), kind.as_deref())?);
        } else if is_base64 {
            files.insert(id, String::from_utf8_lossy(&content).split_whitespace().collect::<String>());
        } else {
            files.insert(id, STANDARD.encode(&content));
        }
    }
    let mut envelope = envelope.ok_or_else(damaged)?;
    include_files(&mut envelope.value, &mut files).ok_or_else(damaged)?;
    Ok(envelope)
}

/// Returns a parameter of a header, without its quotes.
pub(crate) fn find_parameter<'t>(header: &'t str, wanted: &str) -> Option<&'t str> {
    let mut parameters = header.split(';').filter_map(|one| one.split_once('='));
    let (_, value) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case(wanted))?;
    Some(value.trim().trim_matches(['"', '<', '>']))
}

/// Replaces each `xop:Include` with its file. A file is used once, so a small body cannot become a large value.
fn include_files(value: &mut Value, files: &mut BTreeMap<String, String>) -> Option<()> {
    let included =
        value.as_map().into_iter().flatten().find(|(name, _)| name.rsplit(':').next() == Some("Include"));
    if let Some(id) = included.and_then(|(_, element)| element.get("@href")?.as_text()?.strip_prefix("cid:"))
    {
        let content = files.remove(id).or_else(|| files.remove(&decode_id(id)?))?;
        *value = Value::from(content);
        return Some(());
    }
    match value {
        Value::Map(members) => {
            Arc::make_mut(members).values_mut().try_for_each(|one| include_files(one, files))
        }
        Value::List(items) => Arc::make_mut(items).iter_mut().try_for_each(|one| include_files(one, files)),
        _ => Some(()),
    }
}

/// Decodes the escapes of a `cid:` address, such as `%40` (RFC 2392).
fn decode_id(address: &str) -> Option<String> {
    let mut pieces = address.split('%');
    let mut id = pieces.next()?.to_owned();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        id.push(char::from(u8::from_str_radix(digits, 16).ok()?));
        id.push_str(rest);
    }
    Some(id)
}
