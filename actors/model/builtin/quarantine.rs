//! Quarantined messages: authentic ones that could not be understood or delivered, or that make their actor panic. Each becomes an entity
//! of the built-in process `quarantine`, with everything that was received and an exception for a person.

use std::sync::Arc;

use sha2::{Digest as _, Sha256};

use crate::envelope::{Body, Envelope, Event, Evidence};
use crate::id::{EntityId, IdError};
use crate::outbox::QUARANTINE;
use crate::people::sender;
use crate::time::Timestamp;
use crate::value::Value;

/// The rejection text for a message that makes its actor panic.
pub const POISON: &str = "the message makes its actor panic; it is held in quarantine";

/// A message for quarantine, with everything that was received.
#[derive(Debug, Clone, PartialEq)]
pub struct QuarantinedMessage {
    /// Its sender, by its name in [`sender`]. It stays with the message when that is tried again.
    pub source: Arc<str>,
    /// Its id at that source, or the hash of its bytes. Source and id are the deduplication key.
    pub message_id: Arc<str>,
    /// The reason as one word: `schema`, `mapping`, `identity`, `undeliverable`, `poison`.
    pub class: &'static str,
    /// The reason as a sentence, for the person who handles it.
    pub reason: Arc<str>,
    /// The team responsible for the fix; empty if unknown.
    pub owner: Arc<str>,
    /// The message type; empty if it was not understood.
    pub kind: Arc<str>,
    /// The region that the message must not leave, if any: that of its entity or of its source.
    pub region: Option<Arc<str>>,
    /// The entity that the message is for; empty if it was not understood.
    pub subject: Arc<str>,
    /// The intended entity, if only that was understood. It does not affect where the message is kept.
    pub meant_for: Arc<str>,
    /// Differences from the schema, as a list of `{kind, path, said}`; null for none.
    pub drift: Value,
    /// The transport headers as a map, without credentials; null for none.
    pub headers: Value,
    /// The parsed content; null for none.
    pub content: Value,
    /// The raw message as received.
    pub evidence: Option<Evidence>,
    /// The correlation id of the business flow; if empty, the quarantine entity's own id is used.
    pub correlation_id: Arc<str>,
    /// W3C trace context, as received.
    pub traceparent: Option<Arc<str>>,
    /// The time at which it was received.
    pub at: Timestamp,
    /// The time for which its id is remembered, in milliseconds. `None`: as long as the message is in quarantine.
    pub remember_ms: Option<u64>,
}

impl QuarantinedMessage {
    /// Returns the quarantine entry for a message that makes its entity's actor panic.
    pub fn of_poison(message: &Envelope, at: Timestamp) -> Self {
        let (name, subject) = (message.body.name(), &message.subject);
        Self {
            source: message.source.clone(),
            message_id: message.id.clone(),
            class: "poison",
            reason: format!("`{name}` makes {subject} panic; the log says where").into(),
            owner: "".into(),
            kind: name.into(),
            region: subject.region().map(Arc::from),
            subject: subject.to_string().into(),
            meant_for: "".into(),
            drift: Value::Null,
            headers: Value::Null,
            content: message.body.data().cloned().unwrap_or_default(),
            evidence: message.evidence.clone(),
            correlation_id: message.correlation_id.clone(),
            traceparent: message.traceparent.clone(),
            at,
            remember_ms: None,
        }
    }

    /// Returns the entity that keeps this message. It is the same for every delivery of the message.
    ///
    /// # Errors
    /// The region is not a valid part of a key.
    pub fn entity(&self) -> Result<EntityId, IdError> {
        let mut hash = Sha256::new();
        for part in [sender::system(&self.source), &self.message_id, &self.subject] {
            hash.update(u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
            hash.update(part.as_bytes());
        }
        let digest: [u8; 32] = hash.finalize().into();
        let first = *digest.first_chunk().expect("a digest has more than 16 bytes");
        let bound = self.region.as_ref().map_or_default(|region| format!("@{region}:"));
        EntityId::new(QUARANTINE, &format!("{bound}{}:{:032x}", self.class, u128::from_be_bytes(first)))
    }

    /// Returns the message that creates the quarantine entity.
    ///
    /// # Errors
    /// As those of [`Self::entity`].
    pub fn into_envelope(self) -> Result<Envelope, IdError> {
        let subject = self.entity()?;
        let content_type = self.evidence.as_ref().and_then(|evidence| evidence.content_type.clone());
        let of = if self.subject.is_empty() { &self.meant_for } else { &self.subject };
        let data = Value::map([
            ("source", Value::from(sender::system(&self.source))),
            ("message_id", Value::from(&*self.message_id)),
            ("class", Value::from(self.class)),
            ("reason", Value::from(&*self.reason)),
            ("owner", Value::from(&*self.owner)),
            ("kind", Value::from(&*self.kind)),
            ("subject", Value::from(&**of)),
            ("drift", self.drift),
            ("content_type", content_type.as_deref().map_or(Value::Null, Value::from)),
            ("headers", self.headers),
            ("content", self.content),
        ]);
        let flow =
            if self.correlation_id.is_empty() { subject.to_string().into() } else { self.correlation_id };
        Ok(Envelope {
            id: self.message_id,
            source: self.source,
            subject,
            correlation_id: flow,
            causation_id: None,
            traceparent: self.traceparent,
            time: None,
            at: self.at,
            remember_ms: self.remember_ms,
            body: Body::Event(Event { name: "quarantined".into(), data }),
            evidence: self.evidence,
        })
    }
}
