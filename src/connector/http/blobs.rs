//! Files in calls: streams blobs into requests, and stores those that answers bring.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use http::header::CONTENT_TYPE;
use http_body_util::StreamBody;
use hyper::body::Frame;
use parking_lot::Mutex;
use syncline_base::blobs::{BlobError, BlobStore, BlobStream};
use syncline_base::deliver::DeliverError;
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::builtin::blob::BlobRef;
use syncline_model::value::Value;

use super::wire::WireResponse;

/// Maximum bytes of files in one call that is built in memory.
pub(crate) const IN_MEMORY_MAX: usize = 64 << 20;

/// The blobs of a request, which are read while it is sent.
#[derive(Debug, Clone)]
pub struct RequestBlobs {
    pub(crate) store: BlobStore,
    /// The region of the entity that makes the call.
    pub(crate) region: Option<String>,
    /// The blobs in order, each with the offset in the request's body at which it is inserted.
    pub(crate) blobs: Vec<(usize, BlobRef)>,
}

impl RequestBlobs {
    /// Returns the length of all blobs together, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.blobs.iter().fold(0, |sum, (_, blob)| sum.saturating_add(blob.size))
    }

    /// Checks that all blobs are stored.
    pub(crate) async fn check(&self) -> Result<(), BlobError> {
        for (_, blob) in &self.blobs {
            self.store.check(self.region.as_deref(), blob).await?;
        }
        Ok(())
    }

    /// Streams `body` with the blobs inserted.
    pub(crate) fn stream(&self, body: &Bytes) -> BlobStream {
        let (mut parts, mut from) = (Vec::new(), 0);
        for (offset, blob) in &self.blobs {
            parts.push(stream::iter([Ok(body.slice(from..*offset))]).boxed());
            parts.push(self.store.stream(self.region.as_deref(), blob));
            from = *offset;
        }
        parts.push(stream::iter([Ok(body.slice(from..))]).boxed());
        stream::iter(parts).flatten().boxed()
    }

    /// Converts [`Self::stream`] to the body of an HTTP request.
    pub(crate) fn to_http_body(&self, body: &Bytes) -> reqwest::Body {
        // The client wants a body that is `Sync`.
        let frames = Mutex::new(self.stream(body).map_ok(Frame::data));
        reqwest::Body::wrap(StreamBody::new(stream::poll_fn(move |context| {
            frames.lock().poll_next_unpin(context)
        })))
    }
}

/// Returns `input` with the content of each blob added to its reference, as the member `base64`.
pub(crate) async fn load_base64(
    store: &BlobStore,
    region: Option<&str>,
    input: &Value,
) -> Result<Value, BlobError> {
    let mut contents = BTreeMap::new();
    for blob in BlobRef::find_all(input) {
        let content = STANDARD.encode(store.read(region, &blob).await?);
        contents.insert(blob.hash, Value::from(content));
    }
    let mut input = input.clone();
    insert_base64(&mut input, &contents);
    Ok(input)
}

fn insert_base64(value: &mut Value, contents: &BTreeMap<String, Value>) {
    match (BlobRef::from_value(value), value) {
        (Some(blob), value) => value.set_path("base64", contents[&blob.hash].clone()),
        (None, Value::Map(entries)) => {
            for member in Arc::make_mut(entries).values_mut() {
                insert_base64(member, contents);
            }
        }
        (None, Value::List(items)) => {
            for item in Arc::make_mut(items) {
                insert_base64(item, contents);
            }
        }
        (None, _) => {}
    }
}

/// Returns the format in which an answer is read. A system that cannot send a file explains why in JSON or text.
pub(crate) fn choose_format<'f>(declared: &'f BodyFormat, answer: &WireResponse) -> &'f BodyFormat {
    let is_error = declared.kind == FormatKind::Blob && !(200..300).contains(&answer.status);
    if is_error { BodyFormat::json() } else { declared }
}

/// Stores the files in an answer. One that cannot be read has none, and is reported when it is classified.
pub async fn store_answer(
    store: &BlobStore,
    region: Option<&str>,
    format: &BodyFormat,
    answer: &WireResponse,
) -> Result<(), DeliverError> {
    let content_type = answer.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let detached = choose_format(format, answer).detach(&answer.body, answer.body.len(), content_type);
    for blob in detached.map_or_default(|(_, blobs)| blobs) {
        store.write(region, &blob).await?;
    }
    Ok(())
}
