//! Builds the entry for a message that goes to quarantine, with the reason and the fix.

use std::fmt::Display;
use std::sync::Arc;

use axum::http::header;
use sha2::{Digest as _, Sha256};
use syncline_expr::LazyValue as _;
use syncline_formats::FormatError;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::envelope::{Envelope, Evidence, RawBytes};
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::gate::GateError;
use super::{VerifiedRequest, WebhookContext};
use crate::drift::SchemaDrift;
use crate::identify::{IdentifyError, RawMessage};

/// Maximum weight of the content that is shown of a message in quarantine, so that its record always fits.
const CONTENT_MAX: usize = 4 << 20;

impl VerifiedRequest<'_> {
    /// Says why a message cannot be read. Ends with the fix, which is the format that its content type names if the source's file has another.
    pub(super) fn describe_unreadable(&self, what: &str, error: &FormatError) -> String {
        let name = self.format.kind.name();
        // SOAP is usually declared as XML.
        let is_alike = |key| key == self.format.kind.key() || (key == "xml" && name == "SOAP");
        let hint = self.content_format().filter(|(_, key)| !is_alike(*key)).map(|(declared, key)| {
            let source = &self.receiver.source.name;
            format!("; the sender declares {declared}: write `format: {key}` in config/sources/{source}.yaml, then retry it")
        });
        match hint {
            Some(hint) => format!("{what} is not {name}: {error}{hint}"),
            None => self.describe_damage(what, error),
        }
    }

    /// Describes a mistake in a message that has the expected format, and ends with the fix.
    pub(super) fn describe_damage(&self, what: &str, mistake: &dyn Display) -> String {
        let (name, source) = (self.format.kind.name(), &self.receiver.source.name);
        format!(
            "{what} is not {name}: {mistake}; ask the sender for a corrected one, \
             or correct `format` in config/sources/{source}.yaml and retry it"
        )
    }

    /// Says why a message has no id or type, and ends with the fix.
    pub(super) fn describe_unidentified(&self, error: &IdentifyError) -> String {
        if let IdentifyError::Unreadable(with_fix) = error {
            return with_fix.clone();
        }
        let source = &self.receiver.source.name;
        format!(
            "{error}; ask the sender for a corrected message, \
             or correct `identify` in config/sources/{source}.yaml and retry it"
        )
    }

    /// Returns the format that the request's content type names, unless it is JSON, and its key in a source's file.
    fn content_format(&self) -> Option<(&'static str, &'static str)> {
        let declared = self.headers.get(header::CONTENT_TYPE)?.to_str().ok()?.to_ascii_lowercase();
        let media_type = declared.split(';').next().unwrap_or_default().trim();
        match media_type {
            "application/x-www-form-urlencoded" => Some(("a form", "form")),
            "text/csv" => Some(("CSV", "csv")),
            "application/soap+xml" => Some(("SOAP", "soap")),
            "application/edi-x12" => Some(("X12", "x12")),
            "application/edifact" => Some(("EDIFACT", "edifact")),
            other if other.starts_with("multipart/") => Some(("a body in parts", "multipart")),
            other if other.ends_with("/xml") || other.ends_with("+xml") => Some(("XML", "xml")),
            _ => None,
        }
    }

    /// Returns the id in quarantine of a message that cannot be identified. In a queue, messages with equal bodies may be different ones.
    pub(crate) fn hash_unidentified(&self, raw: &[u8]) -> String {
        let mut hash = Sha256::new();
        if let Some(id) = self.headers.get("message-id").filter(|_| self.receiver.source.consume.is_some()) {
            hash.update(Sha256::digest(id.as_bytes()));
        }
        hex::encode(hash.chain_update(raw).finalize())
    }

    pub(crate) fn build_quarantined(
        &self,
        id: &str,
        event_type: &str,
        class: &'static str,
        reason: &str,
        message: &RawMessage<'_>,
        context: &WebhookContext<'_>,
    ) -> QuarantinedMessage {
        let source = &self.receiver.source;
        QuarantinedMessage {
            source: self.sender.clone(),
            message_id: id.into(),
            class,
            reason: reason.into(),
            owner: source.owner.team.clone(),
            kind: event_type.into(),
            region: source.region.clone(),
            subject: "".into(),
            meant_for: "".into(),
            drift: Value::Null,
            headers: context.headers.get().clone(),
            content: self.mask_content(&self.parse_message(message).map_or_default(|read| read.value)),
            evidence: Some(self.build_evidence(message, context)),
            correlation_id: "".into(),
            traceparent: context.traceparent.clone(),
            at: self.now,
            remember_ms: Some(u64::try_from(source.retention.as_millis()).unwrap_or(u64::MAX)),
        }
    }

    /// Masks the content that people see of a message in quarantine. The evidence has all of it.
    pub(super) fn mask_content(&self, content: &Value) -> Value {
        if content.weight() > CONTENT_MAX {
            return Value::Null;
        }
        self.receiver.source.mask.redact(content)
    }

    /// Builds the quarantine entry for a message that its entity will never accept. It may be one of several made from one message of the
    /// source; when that is replayed, the others are recognized as duplicates.
    pub(super) fn build_undeliverable(
        &self,
        envelope: Envelope,
        event_type: &str,
        reason: &str,
        id: Option<&str>,
    ) -> QuarantinedMessage {
        let region = envelope.subject.region().map(Arc::from);
        let nothing = || Evidence { content_type: None, key_id: None, body: RawBytes([].into()) };
        QuarantinedMessage {
            source: envelope.source,
            message_id: id.map_or(envelope.id, Arc::from),
            class: "undeliverable",
            reason: reason.into(),
            owner: self.receiver.source.owner.team.clone(),
            kind: event_type.into(),
            region: region.or_else(|| self.receiver.source.region.clone()),
            subject: "".into(),
            meant_for: envelope.subject.to_string().into(),
            drift: Value::Null,
            headers: self.receiver.headers(self.headers),
            content: self.mask_content(envelope.body.data().unwrap_or(&Value::Null)),
            evidence: Some(envelope.evidence.unwrap_or_else(nothing)),
            correlation_id: "".into(),
            traceparent: envelope.traceparent,
            at: self.now,
            remember_ms: Some(envelope.remember_ms.unwrap_or(u64::MAX)),
        }
    }
}

/// The reason why a message goes to quarantine.
pub(super) struct QuarantineReason {
    pub(super) class: &'static str,
    pub(super) reason: String,
    pub(super) drift: Value,
    pub(super) meant_for: Arc<str>,
}

impl QuarantineReason {
    pub(super) fn schema(reason: String) -> Self {
        Self { class: "schema", reason, drift: Value::Null, meant_for: "".into() }
    }

    pub(super) fn from_change(reason: String, meant_for: Option<EntityId>) -> Self {
        let meant_for = meant_for.map_or_default(|entity| entity.to_string().into());
        Self { class: super::shapes::CHANGED, reason, drift: Value::Null, meant_for }
    }

    pub(super) fn from_gate_error(why: &GateError, meant_for: Option<EntityId>) -> Self {
        let drift = match why {
            GateError::Schema { drift, .. } => Value::list(drift.iter().map(SchemaDrift::to_value)),
            _ => Value::Null,
        };
        let meant_for = meant_for.map_or_default(|entity| entity.to_string().into());
        Self { class: quarantine_class(why), reason: why.to_string(), drift, meant_for }
    }
}

fn quarantine_class(not_understood: &GateError) -> &'static str {
    match not_understood {
        GateError::Type { .. } | GateError::Version { .. } | GateError::Schema { .. } => "schema",
        GateError::Mapping { .. } | GateError::Items { .. } | GateError::Key { .. } => "mapping",
    }
}
