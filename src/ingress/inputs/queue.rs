//! Stores messages that were read from a broker's queue. They take the same path as a webhook, with their properties as headers, and are authentic because we
//! signed in to the broker.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use http::{HeaderMap, header};
use sha2::{Digest as _, Sha256};
use syncline_base::unpack::unpack;
use syncline_expr::LazyVariable;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::value::Value;

use crate::Ingress;
use crate::identify::{MessageIdentity, RawMessage};
use crate::pipeline::feed::FeedSender;
use crate::pipeline::receiver::SourceReceiver;
use crate::pipeline::{IngressStep, UNTYPED, VerifiedRequest, WebhookContext};

/// The steps for the messages to one entity, in order, each with the place of the message that it came from.
type EntitySteps = Vec<(usize, Arc<str>, IngressStep)>;

impl Ingress {
    /// Stores messages from the queue of `source`. Those for one entity keep their order. Returns for each message whether it is kept, in the
    /// journal or in quarantine, so that the broker may forget it. One that is not kept is too large, or for a region that is not served.
    ///
    /// # Errors
    /// Returns the reason if one could not be stored within some seconds, or its schema not be fetched. Others may be stored already: passing all of them again is safe.
    pub async fn store_queued(
        &self,
        source: &str,
        messages: Vec<(HeaderMap, Bytes)>,
    ) -> Result<Vec<bool>, String> {
        let receiver =
            self.receivers.get(source).ok_or_else(|| format!("source `{source}` is not served"))?;
        let (mut headers, mut bodies): (Vec<HeaderMap>, Vec<Bytes>) = messages
            .into_iter()
            .map(|(headers, body)| {
                let body = self.unpack_message(receiver, &headers, body);
                (headers, body)
            })
            .unzip();
        let undecoded = self.decode_queued(receiver, &mut headers, &mut bodies).await?;
        let (source, sender) = (&receiver.source, FeedSender { name: &receiver.source.name, by: None });
        let request =
            |headers| self.build_request(receiver, sender, (headers, &source.preset.format), source.class);
        let requests: Vec<_> = headers.iter().map(request).collect();
        let mut is_kept = vec![true; bodies.len()];
        let mut queues = BTreeMap::<String, EntitySteps>::new();
        for (place, (request, body)) in requests.iter().zip(&bodies).enumerate() {
            if body.len() > self.body_max(receiver) {
                is_kept[place] = false;
                let step = request.describe_oversized(body);
                queues.entry(format!("{place}")).or_default().push((place, UNTYPED.into(), step));
                continue;
            }
            let steps = match undecoded.get(&place) {
                Some(reason) => request.prepare_undecoded(body, reason).await,
                None => request.prepare(body).await,
            };
            for (event_type, mut step) in steps.map_err(|error| error.to_string())? {
                // A broker may deliver a message again after any time.
                let queue = match &mut step {
                    IngressStep::Deliver(envelope, _) => {
                        envelope.remember_ms = None;
                        envelope.subject.to_string()
                    }
                    IngressStep::Keep(message) => {
                        message.remember_ms = None;
                        format!("{place}")
                    }
                    IngressStep::Ignore => format!("{place}"),
                };
                queues.entry(queue).or_default().push((place, event_type, step));
            }
        }
        let stored = join_all(queues.into_values().map(|steps| store_steps(&requests, steps))).await;
        for refused in stored {
            for place in refused? {
                is_kept[place] = false;
                // A topic, stream or slot has no dead-letter queue, so nobody else would tell a person.
                if let Some(note) = requests[place].describe_refused() {
                    store_steps(&requests, vec![(place, UNTYPED.into(), note)]).await?;
                }
            }
        }
        Ok(is_kept)
    }

    /// Unpacks a compressed message. One that cannot be unpacked stays as it is, and goes to quarantine because it cannot be read.
    fn unpack_message(&self, receiver: &SourceReceiver, headers: &HeaderMap, body: Bytes) -> Bytes {
        let coding = headers.get(header::CONTENT_ENCODING).and_then(|coding| coding.to_str().ok());
        let packed = coding.filter(|coding| !matches!(*coding, "" | "identity" | "utf-8"));
        match packed.map(|coding| unpack(coding, &body, self.body_max(receiver))) {
            Some(Ok(unpacked)) => unpacked.into(),
            _ => body,
        }
    }
}

/// Stores the messages for one entity, one after the other. Returns the places of those that must not be stored.
async fn store_steps(requests: &[VerifiedRequest<'_>], steps: EntitySteps) -> Result<Vec<usize>, String> {
    let mut refused = Vec::new();
    for (place, event_type, step) in steps {
        match requests[place].store_patiently(event_type, step, None).await {
            Ok(_) => {}
            Err(error) if error.is_transient() => return Err(error.to_string()),
            Err(_) => refused.push(place),
        }
    }
    Ok(refused)
}

impl VerifiedRequest<'_> {
    /// Returns where a topic or stream keeps the message.
    fn read_position(&self) -> Option<&str> {
        let is_log = self.receiver.source.consume.as_ref()?.is_log();
        self.headers.get("broker-position").filter(|_| is_log)?.to_str().ok()
    }

    /// Returns the id and the table of a change in a replication slot.
    fn read_change(&self) -> Option<(&str, &str)> {
        let is_slot = self.receiver.source.consume.as_ref()?.is_slot();
        let id = self.headers.get("message-id").filter(|_| is_slot)?.to_str().ok()?;
        let table = self.headers.get("type").and_then(|table| str::from_utf8(table.as_bytes()).ok());
        Some((id, table.unwrap_or_default()))
    }

    /// Returns the step that reports a message that is too large to be stored.
    fn describe_oversized(&self, body: &Bytes) -> IngressStep {
        let (id, fate) = match (self.read_position(), self.read_change()) {
            (Some(position), _) => (
                position.to_owned(),
                format!("it is at {position}: raise the limit and rewind the source to read it"),
            ),
            (None, Some((id, table))) => (
                id.to_owned(),
                format!(
                    "this change of the table `{table}` was skipped: raise the limit and update the row again"
                ),
            ),
            (None, None) => (
                hex::encode(Sha256::digest(body)),
                "the broker has moved it to the dead-letter exchange of its queue, if there is one"
                    .to_owned(),
            ),
        };
        let reason = format!(
            "the message has {} bytes, more than `http.body_max` or `body_max` of its source; {fate}",
            body.len()
        );
        IngressStep::Keep(self.build_note(&id, "schema", &reason))
    }

    /// Returns the step that reports a message of which nothing may be stored here, not even its headers; `None` if its broker reports it.
    fn describe_refused(&self) -> Option<IngressStep> {
        let why =
            "was not stored, because its region is not served here or it cannot be kept; correct that and";
        let (id, reason) = if let Some(position) = self.read_position() {
            (position, format!("the message at {position} {why} rewind the source to read it"))
        } else {
            let (id, table) = self.read_change()?;
            (id, format!("a change of the table `{table}` {why} update the row again"))
        };
        let note = self.build_note(id, "undeliverable", &reason);
        Some(IngressStep::Keep(QuarantinedMessage { region: None, headers: Value::map::<&str>([]), ..note }))
    }

    /// Returns an entry for the quarantine that stands for a message without having its body.
    fn build_note(&self, id: &str, class: &'static str, reason: &str) -> QuarantinedMessage {
        let headers = (self.receiver, self.headers);
        let context = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: None,
            content_type: None,
        };
        // The message itself may go to quarantine after a rewind, and must not count as a duplicate of its note.
        let id = if self.read_position().is_some() { format!("note:{id}") } else { id.to_owned() };
        let identity = MessageIdentity { id: id.clone(), event_type: None, dedupe: id.clone() };
        let message = RawMessage::whole(&[], Ok(identity));
        self.build_quarantined(&id, UNTYPED, class, reason, &message, &context)
    }
}
