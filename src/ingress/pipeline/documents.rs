//! Requests with documents of X12 or EDIFACT: each is a message of its own, and so is the receipt that its sender expects.
//!
//! Each document is stored as an interchange of its own. So a bad one does not affect the others, and can be read again like a new message
//! once its guide is corrected.

use std::sync::Arc;

use bytes::Bytes;
use syncline_expr::LazyVariable;
use syncline_formats::edi::EdiMessage;
use syncline_formats::{CONVERTED, FormatKind};
use syncline_model::builtin::quarantine::QuarantinedMessage;

use super::{IngressStep, UNTYPED, VerifiedRequest, WebhookContext};
use crate::identify::{IdentifyError, RawMessage};

impl VerifiedRequest<'_> {
    /// Plans the steps for each document. If the body as a whole cannot be used, it is kept.
    pub(super) fn plan_documents(
        &self,
        body: &Bytes,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        let messages = match self.format.split_documents(body, body.len()) {
            Ok(messages) => messages,
            Err(error) => {
                // Where an interchange is damaged, it does not matter what the sender declares.
                let header: &[u8] = if self.format.kind == FormatKind::X12 { b"ISA" } else { b"UN" };
                let said = if body.trim_ascii_start().starts_with(header) {
                    self.describe_damage("the body", &error)
                } else {
                    self.describe_unreadable("the body", &error)
                };
                let unidentified = IdentifyError::Unreadable(said);
                return self.plan_message(&RawMessage::whole(body, Err(unidentified)), None, context);
            }
        };
        // A receipt is made here, so it is kept as data of our own.
        let headers = (self.receiver, self.headers);
        let converted = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: context.traceparent.clone(),
            content_type: Some(CONVERTED.into()),
        };
        let plan = |message: &EdiMessage| {
            if message.is_receipt {
                self.plan_document(message, &converted)
            } else {
                self.plan_document(message, context)
            }
        };
        messages.iter().flat_map(plan).collect()
    }

    fn plan_document(
        &self,
        message: &EdiMessage,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        let EdiMessage { bytes, value, fault, is_held, oddities, .. } = message;
        let found = self.receiver.identifier.identify_parsed(self.headers, bytes, value);
        let identity = found
            .ok_or_else(|| IdentifyError::Missing("the control number or type of the document".to_owned()));
        let message = RawMessage::whole(bytes, identity);
        let show =
            |kept: QuarantinedMessage| QuarantinedMessage { content: self.mask_content(value), ..kept };
        if let (Some(fault), Ok(identity)) = (fault, &message.identity) {
            let event_type = identity.event_type.as_deref().unwrap_or(UNTYPED);
            if self.receiver.source.ignores(event_type) {
                return vec![(event_type.into(), IngressStep::Ignore)];
            }
            let reason = if *is_held { fault.clone() } else { self.describe_damage("the document", fault) };
            let kept =
                self.build_quarantined(&identity.dedupe, event_type, "schema", &reason, &message, context);
            return vec![(event_type.into(), IngressStep::Keep(show(kept)))];
        }
        let mut steps = self.plan_message(&message, Some(value), context);
        for (_, step) in &mut steps {
            if let IngressStep::Keep(kept) = step {
                *step = IngressStep::Keep(show(kept.clone()));
            }
        }
        if let Some((event_type, _)) = steps.first() {
            self.record_oddities(event_type, oddities);
        }
        steps
    }
}
