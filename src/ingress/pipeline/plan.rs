//! Splits a body into messages, checks and maps each, and returns the step for each. Nothing is stored yet.

use std::sync::Arc;

use axum::http::header;
use bytes::Bytes;
use syncline_base::deliver::DeliverError;
use syncline_expr::{LazyValue, LazyVariable};
use syncline_formats::{BodyFormat, CONVERTED, FormatError};
use syncline_model::budget::Budget;
use syncline_model::builtin::blob::sanitize_content_type;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::envelope::{Envelope, Evidence, RawBytes};
use syncline_model::value::{Oddity, ParsedBody, Value};

use super::gate::{GateError, ReceivedMessage, check_and_map_with, find_target};
use super::quarantine::QuarantineReason;
use super::shapes::{MessageAbsences, watch_mapping};
use super::{IngressStep, IntakeStage, UNTYPED, VerifiedRequest, WebhookContext};
use crate::drift::DriftLog;
use crate::identify::{IdentifyError, ListElement, MessageIdentity, RawMessage};
use crate::traceparent;

/// Maximum length of the content type that evidence keeps, in bytes.
const CONTENT_TYPE_MAX: usize = 128;

impl VerifiedRequest<'_> {
    /// Plans the steps for the messages of a body, each with its type. The files that they refer to are durable when this returns.
    pub(crate) async fn prepare(&self, body: &Bytes) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        if !self.needs_store(body) {
            let mut steps = self.receiver.turns.run(|| self.plan(body)).await;
            self.hold_foreign_references(&mut steps, &[]);
            Ok(steps)
        } else if self.format.has_statements() {
            Box::pin(self.prepare_statements(body)).await
        } else {
            Box::pin(self.prepare_with_blobs(body)).await
        }
    }

    /// Returns true if [`Self::prepare`] reads or writes the store for this body.
    pub(crate) fn needs_store(&self, body: &[u8]) -> bool {
        self.format.has_statements() || self.format.has_blobs() || body.len() > self.ingress.limits.body_max
    }

    /// Lends `plan` the facts that all messages of the request share.
    pub(super) fn with_context<T>(&self, plan: impl FnOnce(&WebhookContext<'_>) -> T) -> T {
        let headers = (self.receiver, self.headers);
        plan(&WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: traceparent(self.headers),
            content_type: self.content_type(),
        })
    }

    /// Splits a body into messages and returns the steps for each, with its type.
    pub(crate) fn plan(&self, body: &Bytes) -> Vec<(Arc<str>, IngressStep)> {
        self.with_context(|context| self.plan_body(body, context))
    }

    fn plan_body(&self, body: &Bytes, context: &WebhookContext<'_>) -> Vec<(Arc<str>, IngressStep)> {
        if let Some(identity) = self.receiver.source.identify_tombstone(self.headers) {
            return self.plan_message(&RawMessage::whole(&[], Ok(identity)), Some(&Value::Null), context);
        }
        if self.format.has_documents() {
            return self.plan_documents(body, context);
        }
        // Fast path: most requests hold one message, and the data parsed for the mapping are enough to identify it.
        let read = self.parse(body);
        if let Ok(ParsedBody { value, oddities }) = &read
            && oddities.is_empty()
            && let Some(identity) = self.receiver.identifier.identify_parsed(self.headers, body, value)
        {
            return self.plan_message(&RawMessage::whole(body, Ok(identity)), Some(value), context);
        }
        self.plan_each(body, &read, context)
    }

    /// Plans the steps for a request with several messages, or with one that needs the raw text to be identified.
    fn plan_each(
        &self,
        body: &Bytes,
        read: &Result<ParsedBody, FormatError>,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        // Pointers are resolved in the text, so it must be strict JSON.
        let mended = read.as_ref().ok().filter(|read| !read.oddities.is_empty() || !self.format.is_json());
        let mended = mended.map(|read| read.value.to_json());
        let json = mended.as_deref().map_or(&**body, str::as_bytes);
        let steps: Vec<_> = match self.receiver.identifier.find_messages_in(self.headers, body, json) {
            Ok(messages) => {
                let value = |message: &RawMessage<'_>| {
                    read.as_ref().ok().filter(|_| message.element.is_none()).map(|read| &read.value)
                };
                messages
                    .iter()
                    .flat_map(|message| self.plan_message(message, value(message), context))
                    .collect()
            }
            Err(unidentified) => {
                let unidentified = match (read, unidentified) {
                    (Err(error), IdentifyError::NotJson(_)) => {
                        IdentifyError::Unreadable(self.describe_unreadable("the body", error))
                    }
                    (_, unidentified) => unidentified,
                };
                self.plan_message(&RawMessage::whole(body, Err(unidentified)), None, context)
            }
        };
        if let (Ok(read), Some((event_type, _))) = (read, steps.first()) {
            self.record_oddities(event_type, &read.oddities);
        }
        steps
    }

    fn parse(&self, raw: &[u8]) -> Result<ParsedBody, FormatError> {
        let content_type = self.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        self.format.read(raw, raw.len(), content_type)
    }

    /// Parses a message. An element of a list is JSON, whatever the format of the request.
    pub(super) fn parse_message(&self, message: &RawMessage<'_>) -> Result<ParsedBody, FormatError> {
        if message.element.is_some() && !self.format.is_json() {
            return BodyFormat::json().read(message.raw, message.raw.len(), None);
        }
        self.parse(message.raw)
    }

    /// Records oddities of a message's text as schema drift. The message is accepted all the same.
    pub(super) fn record_oddities(&self, event_type: &str, oddities: &[Oddity]) {
        if let Some(log) = self.find_drift_log() {
            log.record_oddities(
                &self.receiver.source.name,
                self.metric_label(event_type),
                oddities,
                self.now,
            );
        }
    }

    fn find_drift_log(&self) -> Option<&DriftLog> {
        (self.stage != IntakeStage::Probing).then_some(self.ingress.schemas.drift())
    }

    /// Returns the steps for a message, each with its type. `json` is the parsed message, if it was parsed already.
    pub(crate) fn plan_message(
        &self,
        message: &RawMessage<'_>,
        json: Option<&Value>,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        let identity = match &message.identity {
            Ok(identity) => identity,
            Err(unidentified) => {
                let id = self.hash_unidentified(message.raw);
                let reason = self.describe_unidentified(unidentified);
                let kept = self.build_quarantined(&id, UNTYPED, "identity", &reason, message, context);
                return vec![(UNTYPED.into(), IngressStep::Keep(kept))];
            }
        };
        let event_type: Arc<str> = identity.event_type.as_deref().unwrap_or(UNTYPED).into();
        if self.receiver.source.ignores(&event_type) {
            return vec![(event_type, IngressStep::Ignore)];
        }
        let keep = |QuarantineReason { class, reason, drift, meant_for }| {
            let kept =
                self.build_quarantined(&identity.dedupe, &event_type, class, &reason, message, context);
            (event_type.clone(), IngressStep::Keep(QuarantinedMessage { meant_for, drift, ..kept }))
        };
        match self.interpret(identity, &event_type, (message, json), context) {
            Ok((envelopes, None, _)) if envelopes.is_empty() => vec![(event_type, IngressStep::Ignore)],
            Ok((envelopes, left_out, absences)) => {
                let deliver =
                    |envelope| (event_type.clone(), IngressStep::Deliver(envelope, absences.clone()));
                envelopes.into_iter().map(deliver).chain(left_out.map(keep)).collect()
            }
            Err(unread) => vec![keep(unread)],
        }
    }

    /// Checks and maps a message. Returns its envelopes, the reason if some of its items were left out, and the members that it lacks.
    fn interpret(
        &self,
        identity: &MessageIdentity,
        event_type: &str,
        (message, json): (&RawMessage<'_>, Option<&Value>),
        context: &WebhookContext<'_>,
    ) -> Result<(Vec<Envelope>, Option<QuarantineReason>, MessageAbsences), QuarantineReason> {
        let read = || match self.parse_message(message) {
            Ok(read) => {
                self.record_oddities(event_type, &read.oddities);
                Ok(read.value)
            }
            // An empty body is valid: the headers may hold all the data.
            Err(_) if message.raw.trim_ascii().is_empty() => Ok(Value::Null),
            Err(error) => Err(QuarantineReason::schema(self.describe_unreadable("the message", &error))),
        };
        let outer =
            message.element.as_ref().map(|element| LazyVariable::new(element, ListElement::read_outer));
        let received = ReceivedMessage {
            id: &identity.id,
            dedupe: &identity.dedupe,
            event_type,
            sender: &self.sender,
            body: &json.map_or_else(read, |json| Ok(json.clone()))?,
            outer: outer.as_ref().map(|outer| outer as &dyn LazyValue),
            headers: &context.headers,
            at: self.now,
            traceparent: context.traceparent.clone(),
            is_untyped: !self.format.is_json() || context.content_type.as_deref() == Some(CONVERTED),
            evidence: self.build_evidence(message, context),
        };
        let unread = |why: &GateError| {
            QuarantineReason::from_gate_error(why, find_target(&self.receiver.source, &received))
        };
        let source = &self.receiver.source;
        let map = || {
            Budget::MESSAGE.enforce(|| {
                check_and_map_with(source, &self.ingress.schemas, &received, self.find_drift_log())
            })
        };
        let watched = match self.stage {
            IntakeStage::Probing => Ok((map(), None)),
            _ => watch_mapping(source, event_type, (self.now, None), map),
        };
        let (understood, absences) = watched
            .map_err(|reason| QuarantineReason::from_change(reason, find_target(source, &received)))?;
        let understood = understood.map_err(|why| unread(&why))?;
        for (name, count) in understood.dropped.iter().filter(|_| self.stage != IntakeStage::Probing) {
            let items = format!("items `{name}` of {event_type}");
            self.ingress.ignored.add(&self.receiver.source.name, &items, *count);
        }
        Ok((understood.envelopes, understood.left_out.as_ref().map(unread), absences))
    }

    pub(super) fn content_type(&self) -> Option<Arc<str>> {
        let text = self.headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
        let text = sanitize_content_type(text);
        // The text of a header is ASCII, so it can be cut anywhere.
        Some(text.get(..CONTENT_TYPE_MAX).unwrap_or(text).into())
    }

    pub(super) fn build_evidence(&self, message: &RawMessage<'_>, context: &WebhookContext<'_>) -> Evidence {
        let is_converted = message.element.is_some() && !self.format.is_json();
        let content_type = if is_converted { Some(CONVERTED.into()) } else { context.content_type.clone() };
        let body = RawBytes((&*message.evidence).into());
        Evidence { content_type, key_id: self.verified.key_id.clone(), body }
    }
}
