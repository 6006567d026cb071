//! Converts messages in Avro or Protobuf to JSON before anything else looks at them. One that cannot be converted goes to quarantine with its
//! original bytes, and is converted when it is retried.
//!
//! These two are not among the pure formats, because they may need a schema from the network.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::http::{HeaderMap, HeaderName};
use bytes::Bytes;
use syncline_base::deliver::DeliverError;
use syncline_expr::LazyVariable;
use syncline_model::envelope::{Evidence, RawBytes};
use syncline_model::value::Value;

use super::receiver::SourceReceiver;
use super::replay::to_header_map;
use super::{IngressStep, UNTYPED, VerifiedRequest, WebhookContext};
use crate::identify::{MessageIdentity, RawMessage};
use crate::{Ingress, ReplayError, ReplayInput, traceparent};

/// The header that says from which language a body was converted. Only converted messages have it.
pub const SCHEMA_TYPE: HeaderName = HeaderName::from_static("schema-type");

/// Time to wait after a failure of the registry.
const PAUSE: Duration = Duration::from_secs(1);

/// A message to convert.
#[derive(Debug, Clone, Copy)]
pub struct EncodedMessage<'m> {
    /// The name of its source.
    pub source: &'m str,
    /// Its properties and headers.
    pub headers: &'m HeaderMap,
    /// Its content; empty for a tombstone.
    pub body: &'m Bytes,
    /// Maximum size of the JSON, in bytes.
    pub bytes_max: usize,
    /// True if somebody retries it, who may just have registered its schema.
    pub is_retry: bool,
}

/// The reason why a message was not converted.
#[derive(Debug, thiserror::Error)]
pub enum DecodeFailure {
    /// Its schema cannot be fetched now; the message must wait.
    #[error("{0}")]
    Unavailable(String),
    /// The message or its schema is at fault. The text ends with the fix.
    #[error("{0}")]
    Unreadable(String),
}

/// Converts the messages of the sources that have an `encoding`.
#[async_trait]
pub trait MessageDecoder: fmt::Debug + Send + Sync + 'static {
    /// Returns the headers to set, among them [`SCHEMA_TYPE`], and the body as JSON. An empty body stays empty.
    async fn decode(&self, message: EncodedMessage<'_>) -> Result<(HeaderMap, Bytes), DecodeFailure>;
}

impl Ingress {
    /// Sets the decoder for Avro and Protobuf. Has an effect once, at the start.
    pub fn set_decoder(&self, decoder: Arc<dyn MessageDecoder>) {
        let _ = self.decoder.set(decoder);
    }

    fn find_decoder(&self, receiver: &SourceReceiver) -> Option<&Arc<dyn MessageDecoder>> {
        self.decoder.get().filter(|_| receiver.source.encoding.is_some())
    }

    /// Converts messages in place. Returns the reasons for those that stay as they are because they cannot be read, by their place.
    ///
    /// # Errors
    /// The reason why a schema cannot be fetched now, after a pause.
    pub(crate) async fn decode_queued(
        &self,
        receiver: &SourceReceiver,
        headers: &mut [HeaderMap],
        bodies: &mut [Bytes],
    ) -> Result<BTreeMap<usize, String>, String> {
        let mut reasons = BTreeMap::new();
        let Some(decoder) = self.find_decoder(receiver) else { return Ok(reasons) };
        let (source, bytes_max) = (&*receiver.source.name, self.body_max(receiver));
        for (place, (headers, body)) in headers.iter_mut().zip(bodies).enumerate() {
            headers.remove(SCHEMA_TYPE);
            if body.len() > bytes_max {
                continue;
            }
            match decoder.decode(EncodedMessage { source, headers, body, bytes_max, is_retry: false }).await {
                Ok((added, json)) => {
                    headers.extend(added);
                    *body = json;
                }
                Err(DecodeFailure::Unreadable(why)) => drop(reasons.insert(place, why)),
                Err(DecodeFailure::Unavailable(why)) => {
                    tokio::time::sleep(PAUSE).await;
                    return Err(why);
                }
            }
        }
        Ok(reasons)
    }

    /// Converts a quarantined message, and returns its new headers and evidence; `None` if it needs no conversion.
    pub(crate) async fn decode_quarantined(
        &self,
        receiver: &SourceReceiver,
        kept: &ReplayInput<'_>,
    ) -> Result<Option<(Value, Evidence)>, ReplayError> {
        let Some(decoder) = self.find_decoder(receiver) else { return Ok(None) };
        let bytes = &*kept.evidence.body.0;
        // JSON may have come by webhook, or before the source had an encoding.
        let is_json = || matches!(Value::from_json(bytes, bytes.len()), Ok(Value::Map(_) | Value::List(_)));
        if kept.headers.get(SCHEMA_TYPE.as_str()).is_some() || is_json() {
            return Ok(None);
        }
        let (headers, body) = (&to_header_map(kept.headers), &Bytes::copy_from_slice(bytes));
        let (source, bytes_max) = (&*receiver.source.name, self.body_max(receiver));
        let decoded =
            decoder.decode(EncodedMessage { source, headers, body, bytes_max, is_retry: true }).await;
        let (added, json) = decoded.map_err(|failure| match failure {
            DecodeFailure::Unavailable(why) => ReplayError::NotDelivered(DeliverError::Unavailable(why)),
            DecodeFailure::Unreadable(why) => ReplayError::NotUnderstood(why),
        })?;
        let added = receiver.headers(&added);
        let entries = [kept.headers, &added].into_iter().filter_map(Value::as_map).flatten();
        let headers = Value::map(entries.map(|(name, value)| (name.clone(), value.clone())));
        let (content_type, key_id) = (Some("application/json".into()), kept.evidence.key_id.clone());
        Ok(Some((headers, Evidence { content_type, key_id, body: RawBytes((&*json).into()) })))
    }
}

impl VerifiedRequest<'_> {
    /// Plans the step for a message that could not be converted.
    pub(crate) async fn prepare_undecoded(
        &self,
        body: &Bytes,
        reason: &str,
    ) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        let (event_type, mut step) = self.plan_undecoded(body, reason);
        if let IngressStep::Keep(message) = &mut step {
            self.ingress.store_blobs(vec![(message.region.as_deref(), &mut message.evidence)], &[]).await?;
        }
        Ok(vec![(event_type, step)])
    }

    fn plan_undecoded(&self, body: &Bytes, reason: &str) -> (Arc<str>, IngressStep) {
        let identity = self.identify_undecoded(body);
        let event_type: Arc<str> = identity.event_type.as_deref().unwrap_or(UNTYPED).into();
        if identity.event_type.is_some() && self.receiver.source.ignores(&event_type) {
            return (event_type, IngressStep::Ignore);
        }
        let headers = (self.receiver, self.headers);
        let context = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: traceparent(self.headers),
            content_type: Some("application/octet-stream".into()),
        };
        let id = identity.dedupe.clone();
        let message = RawMessage::whole(body, Ok(identity));
        let kept = self.build_quarantined(&id, &event_type, "schema", reason, &message, &context);
        (event_type, IngressStep::Keep(kept))
    }

    /// Identifies a message by its headers. If the source looks into the body for that, a hash stands for the id.
    fn identify_undecoded(&self, body: &Bytes) -> MessageIdentity {
        let headers = self.headers;
        let identify = || self.receiver.identifier.identify_parsed(headers, body, &Value::Null);
        self.receiver.source.identify_tombstone(headers).or_else(identify).unwrap_or_else(|| {
            let id = self.hash_unidentified(body);
            MessageIdentity { id: id.clone(), event_type: None, dedupe: id }
        })
    }
}
