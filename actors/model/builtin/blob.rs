//! Blobs: files and large bodies, stored once under their content hash and passed by reference.
//!
//! Business data hold only a [`BlobRef`]. The content is cut into chunks, and each chunk is the evidence of a message to an entity of the
//! built-in process `blob`. So blobs are fenced, replicated, backed up and expired like every other record, in every store.

use std::fmt::Write as _;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};

use crate::envelope::{Body, Envelope, Event, Evidence, RawBytes, SCHEDULE};
use crate::id::{EntityId, IdError};
use crate::time::Timestamp;
use crate::value::Value;

/// The kind of the entities that hold chunks: `blob/<hash>.<index>`.
pub const BLOB: &str = "blob";

/// The length of every chunk but the last, in bytes. Must never change: stored blobs are found by it.
pub const CHUNK_BYTES: usize = 512 << 10;

/// The content type of evidence that is only a reference to the bytes that were received.
const BY_REFERENCE: &str = "application/json; blob=true";

/// The members that a reference may have, besides the attributes of an XML element.
const MEMBERS: [&str; 6] = ["blob", "size", "type", "filename", "id", "base64"];

const DAY_MS: i64 = 86_400_000;

/// A reference to a blob. In business data it is the map `{blob, size, type, filename}`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlobRef {
    /// The SHA-256 of the content, as 64 lower-case hexadecimal digits.
    pub hash: String,
    /// The length of the content, in bytes.
    pub size: usize,
    /// The media type, as its sender named it.
    pub media_type: Option<String>,
    /// The name of the file, as its sender named it.
    pub filename: Option<String>,
}

/// A blob in memory, with its reference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Blob {
    /// The reference.
    pub reference: BlobRef,
    /// The content.
    pub content: Bytes,
}

/// A body to send, without the content of its blobs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BodyOutline {
    /// The bytes around the blobs.
    pub bytes: Vec<u8>,
    /// The blobs in order, each with the offset in `bytes` at which it is inserted.
    pub blobs: Vec<(usize, BlobRef)>,
}

impl Blob {
    /// Creates a blob by hashing its content. O(bytes).
    pub fn new(content: Bytes, media_type: Option<String>, filename: Option<String>) -> Self {
        let hash = Sha256::digest(&content).iter().fold(String::new(), |mut text, byte| {
            let _ = write!(text, "{byte:02x}");
            text
        });
        Self { reference: BlobRef { hash, size: content.len(), media_type, filename }, content }
    }

    /// Moves the bytes of `evidence` into a blob, and returns it with the evidence that refers to it.
    pub fn from_evidence(evidence: &Evidence) -> (Self, Evidence) {
        let media_type = evidence.content_type.as_deref().map(str::to_owned);
        let blob = Self::new(Bytes::from_owner(evidence.body.0.clone()), media_type, None);
        let body = RawBytes(blob.reference.to_value().to_json().into_bytes().into());
        (blob, Evidence { content_type: Some(BY_REFERENCE.into()), key_id: evidence.key_id.clone(), body })
    }
}

impl BlobRef {
    /// Reads a reference from business data; `None` if the value is anything else.
    pub fn from_value(value: &Value) -> Option<Self> {
        let text = |name| value.get(name).and_then(Value::as_text).map(str::to_owned);
        let hash = text("blob")?;
        let size = usize::try_from(value.get("size")?.as_int()?).ok()?;
        let is_hash = hash.len() == 64 && hash.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        let is_known = |name: &str| MEMBERS.contains(&name) || name.starts_with('@');
        let is_reference = is_hash && value.as_map()?.keys().all(|name| is_known(name));
        is_reference.then(|| Self { hash, size, media_type: text("type"), filename: text("filename") })
    }

    /// Reads the reference of evidence made by [`Blob::from_evidence`]; `None` if the evidence has its own bytes.
    pub fn from_evidence(evidence: &Evidence) -> Option<Self> {
        evidence.content_type.as_deref().filter(|kind| *kind == BY_REFERENCE)?;
        Self::from_value(&Value::from_json(&evidence.body.0, evidence.body.0.len()).ok()?)
    }

    /// Returns every reference in `value`, at any depth.
    pub fn find_all(value: &Value) -> Vec<Self> {
        match (Self::from_value(value), value) {
            (Some(reference), _) => vec![reference],
            (None, Value::Map(entries)) => entries.values().flat_map(Self::find_all).collect(),
            (None, Value::List(items)) => items.iter().flat_map(Self::find_all).collect(),
            (None, _) => Vec::new(),
        }
    }

    /// Converts the reference to business data.
    pub fn to_value(&self) -> Value {
        let size = Value::Int(i64::try_from(self.size).unwrap_or(i64::MAX));
        let texts = [
            ("blob", Some(&self.hash)),
            ("type", self.media_type.as_ref()),
            ("filename", self.filename.as_ref()),
        ];
        let texts = texts.into_iter().filter_map(|(name, text)| Some((name, Value::from(text?.as_str()))));
        Value::map(texts.chain([("size", size)]))
    }

    /// Returns the media type for a header: `application/octet-stream` if there is none that fits.
    pub fn content_type(&self) -> &str {
        let fits = |kind: &&str| !kind.is_empty() && kind.bytes().all(|byte| matches!(byte, b' '..=b'~'));
        self.media_type.as_deref().filter(fits).unwrap_or("application/octet-stream")
    }

    /// Returns the number of chunks. An empty blob has none.
    pub fn count_chunks(&self) -> usize {
        self.size.div_ceil(CHUNK_BYTES)
    }

    /// Returns the entity that holds chunk `index`, from 0, in a region or in none.
    ///
    /// # Errors
    /// The region is not a valid part of a key.
    pub fn locate_chunk(&self, region: Option<&str>, index: usize) -> Result<EntityId, IdError> {
        let prefix = region.map_or_default(|region| format!("@{region}:"));
        EntityId::new(BLOB, &format!("{prefix}{}.{index}", self.hash))
    }
}

/// Returns a sender's content type as evidence may keep it. Only [`Blob::from_evidence`] may mark evidence as a reference.
pub fn sanitize_content_type(declared: &str) -> &str {
    if declared == BY_REFERENCE { "application/json" } else { declared }
}

/// Builds the message that stores a chunk in an entity with `seq` records. Two writers at once build the same message, so one is stored.
pub fn build_chunk_message(chunk: &EntityId, seq: u64, content: &[u8], at: Timestamp) -> Envelope {
    assert!(content.len() <= CHUNK_BYTES, "a chunk has at most {CHUNK_BYTES} bytes");
    let evidence = Evidence { content_type: None, key_id: None, body: RawBytes(content.into()) };
    Envelope { evidence: Some(evidence), ..build_message(chunk, format!("content.{seq}"), at) }
}

/// Builds the message that restarts the retention period of a stored chunk. At most one a day is recorded.
pub fn build_renewal_message(chunk: &EntityId, at: Timestamp) -> Envelope {
    build_message(chunk, format!("renewal.{}", at.0 / DAY_MS), at)
}

/// Returns the chunk in a recorded message. Refused messages from outside are recorded too, and must never count as content.
pub fn extract_chunk(message: Envelope) -> Option<Bytes> {
    let evidence = message.evidence.filter(|_| &*message.source == SCHEDULE)?;
    Some(Bytes::from_owner(evidence.body.0))
}

fn build_message(chunk: &EntityId, id: String, at: Timestamp) -> Envelope {
    let event = Event { name: "blob.received".into(), data: Value::Null };
    Envelope::from_schedule(chunk.clone(), id, Body::Event(event), at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reference_names_the_sha_256_of_its_content() {
        let reference = Blob::new("abc".into(), Some("text/plain".into()), None).reference;
        assert_eq!(reference.hash, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        let data = Value::map([("scans", Value::list([Value::Null, reference.to_value()]))]);
        assert_eq!(BlobRef::find_all(&data), [reference]);
    }

    #[test]
    fn data_that_only_resemble_a_reference_are_none() {
        for (name, value) in
            [("blob", Value::from("../x")), ("size", Value::Int(-1)), ("order", Value::Int(7))]
        {
            let mut data = Blob::new("abc".into(), None, None).reference.to_value();
            data.set_path(name, value);
            assert_eq!(BlobRef::from_value(&data), None, "{name}");
        }
    }

    #[test]
    fn a_media_type_cannot_add_a_header() {
        let blob = Blob::new("abc".into(), Some("a/b\r\nX: y".into()), None);
        assert_eq!(blob.reference.content_type(), "application/octet-stream");
    }
}
