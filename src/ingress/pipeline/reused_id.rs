//! Finds messages that have a known id and other content. The store calls them duplicates, so they would be lost; they go to quarantine.
//!
//! Senders change attempt counters and time stamps when they deliver a message again, and a mapping may change between two deliveries. So
//! the content is another only if both the received bytes and the mapped data differ.

use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_model::builtin::letter::{Letter, XREF};
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::decision::Verdict;
use syncline_model::envelope::{Body, ERASED, Envelope, Evidence};
use syncline_model::id::EntityId;
use syncline_model::people::sender;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::VerifiedRequest;
use super::replay::ReplayError;
use crate::Ingress;

/// Follows the id of a message that is not the first with that id.
const OTHER: &str = "~other:";

/// A time that is this close to the receipt of a message is taken for the time of its delivery.
const DELIVERY_SPAN: Duration = Duration::from_mins(5);

/// Two deliveries under one id.
struct DeliveryPair<'d> {
    first: &'d Envelope,
    again: &'d Envelope,
    /// True if an erasure has removed values of the first. Only the others can be compared.
    is_erased: bool,
}

/// Returns the sender's id of a quarantined message, and true if an earlier message has it too.
pub(super) fn split_id(id: &str) -> (&str, bool) {
    id.rsplit_once(OTHER).map_or((id, false), |(own, _)| (own, true))
}

fn to_bytes(evidence: Option<&Evidence>) -> Option<&[u8]> {
    evidence.map(|evidence| &*evidence.body.0)
}

/// Returns an id that is the same whenever these bytes come under `id`.
fn name_other(id: &str, bytes: &[u8]) -> Arc<str> {
    format!("{id}{OTHER}{}", hex::encode(&Sha256::digest(bytes)[..8])).into()
}

/// Returns the message for the entity, also if a cross-reference forwards it. Its wrapper names the person who sent it.
fn unwrap_body(message: &Envelope) -> Body {
    let wrapper = message.body.data().filter(|_| message.subject.kind() == XREF);
    wrapper
        .and_then(|data| Letter::from_value(data).ok())
        .map_or_else(|| message.body.clone(), |one| one.body)
}

impl DeliveryPair<'_> {
    /// Returns the first difference for people, such as "another `total.amount`", or `None` for a true duplicate.
    fn describe_difference(&self) -> Option<String> {
        let [first, again] = [self.first, self.again].map(|one| to_bytes(one.evidence.as_ref()));
        if first.is_some() && first == again {
            return None;
        }
        let [first, again] = [self.first, self.again].map(unwrap_body);
        if first.name() != again.name() {
            return (self.is_one_channel() && !self.is_erased)
                .then(|| format!("the type `{}`", first.name()));
        }
        let mut path = self.find_difference(first.data()?, again.data()?)?;
        path.reverse();
        Some(if path.is_empty() { "other data".to_owned() } else { format!("another `{}`", path.join(".")) })
    }

    /// Returns false if only one is a webhook. A polled item or a row has a mapping of its own, so only their numbers are compared.
    fn is_one_channel(&self) -> bool {
        let is_signed = |one: &Envelope| Some(one.evidence.as_ref()?.key_id.is_some());
        is_signed(self.first).zip(is_signed(self.again)).is_none_or(|(first, again)| first == again)
    }

    /// Returns the path to the first difference, from the inside out.
    fn find_difference(&self, first: &Value, again: &Value) -> Option<Vec<String>> {
        let below = |step: &dyn ToString, first: Option<&Value>, again: Option<&Value>| {
            let mut path =
                self.find_difference(first.unwrap_or(&Value::Null), again.unwrap_or(&Value::Null))?;
            path.push(step.to_string());
            Some(path)
        };
        match (first, again) {
            _ if first == again => None,
            _ if self.is_erased && (*first == Value::Null || first.as_text() == Some(ERASED)) => None,
            (Value::Map(one), Value::Map(other)) => {
                one.keys().chain(other.keys()).find_map(|key| below(key, one.get(key), other.get(key)))
            }
            (Value::List(one), Value::List(other)) => {
                (0..one.len().max(other.len())).find_map(|at| below(&at, one.get(at), other.get(at)))
            }
            _ => (!self.is_alike(first, again)).then(Vec::new),
        }
    }

    /// Returns true if two unequal values say the same.
    fn is_alike(&self, first: &Value, again: &Value) -> bool {
        let to_time = |value: &Value| value.as_text().and_then(Timestamp::parse);
        if let Some((one, other)) = to_time(first).zip(to_time(again)) {
            let is_stamp = |time: Timestamp, of: &Envelope| {
                Some(time) == of.time || time.since(of.at).max(of.at.since(time)) <= DELIVERY_SPAN
            };
            return one == other || (is_stamp(one, self.first) && is_stamp(other, self.again));
        }
        // CSV and XML have numbers as text.
        let to_number =
            |value: &Value| value.as_text().map_or_else(|| Some(value.clone()), Value::parse_number);
        match (first.is_number() || again.is_number(), to_number(first), to_number(again)) {
            (true, Some(one), Some(other)) if one.is_number() && other.is_number() => one == other,
            _ => !self.is_one_channel(),
        }
    }
}

impl Ingress {
    /// Returns the message that `reply` repeats the answer to, if `reply` is that to a duplicate and the record can still be read.
    async fn read_first(&self, entity: &EntityId, reply: &Reply) -> Result<Option<Envelope>, DeliverError> {
        if !reply.duplicate {
            return Ok(None);
        }
        match self.messages.read(entity, reply.answer.seq).await {
            Err(error) if !error.is_transient() => Ok(None),
            read => read,
        }
    }

    /// Says how a duplicate differs from the first message with its id; `None` if it does not, or is no duplicate.
    pub(super) async fn describe_reuse(
        &self,
        again: &Envelope,
        reply: &Reply,
    ) -> Result<Option<String>, DeliverError> {
        // A duplicate by business key has an id of its own, and its process has declared it the same.
        let has_id = |first: &Envelope| {
            // The replay of a rejected message has `~` and a number behind its id.
            let is_attempt =
                |rest: &str| rest.strip_prefix('~').is_some_and(|seq| seq.parse::<u64>().is_ok());
            first.id.strip_prefix(&*again.id).is_some_and(|rest| rest.is_empty() || is_attempt(rest))
                && sender::system(&first.source) == sender::system(&again.source)
        };
        let first = self.read_first(&again.subject, reply).await?.filter(has_id);
        let difference = first.and_then(|first| {
            let is_erased = first.evidence.is_none()
                && first.body.data().is_some_and(|data| data.to_json().contains(ERASED));
            DeliveryPair { first: &first, again, is_erased }.describe_difference()
        });
        Ok(difference.map(|difference| {
            let (entity, seq) = (&again.subject, reply.answer.seq);
            format!("its id was used before: record {seq} of {entity} has the same id and {difference}")
        }))
    }

    /// Delivers a message whose id is taken under the next free one. However often it is replayed, it is applied once.
    ///
    /// # Errors
    /// [`ReplayError::Rejected`] also if the entity makes no use of it, so that it stays in quarantine.
    pub(super) async fn deliver_as_other(&self, message: &Envelope) -> Result<Reply, ReplayError> {
        let mut number = 0_u64;
        loop {
            number += 1;
            let other = Envelope { id: format!("{}{OTHER}{number}", message.id).into(), ..message.clone() };
            let reply = self.deliver_again(&other).await?;
            if self.describe_reuse(&other, &reply).await?.is_some() {
                continue;
            }
            let first = self.read_first(&other.subject, &reply).await?;
            if reply.answer.verdict == Verdict::Ignored
                || first.is_some_and(|first| !first.id.starts_with(&*other.id))
            {
                return Err(ReplayError::Rejected(format!(
                    "{} ignores a second `{}`: send it again with a key of its own, then resolve this one",
                    message.subject,
                    message.body.name()
                )));
            }
            return Ok(reply);
        }
    }
}

impl VerifiedRequest<'_> {
    /// Returns the quarantine entry for a duplicate with other content; `None` for any other message.
    pub(super) async fn check_duplicate(
        &self,
        (message, reply): (&Envelope, &Reply),
        event_type: &str,
        id: Option<&str>,
    ) -> Result<Option<Box<QuarantinedMessage>>, DeliverError> {
        if self.has_recognized_ids() {
            return Ok(None);
        }
        let Some(why) = self.ingress.describe_reuse(message, reply).await? else { return Ok(None) };
        let reason = format!("{why}; retry it if it is a message of its own, and otherwise resolve it");
        let kept = self.build_undeliverable(message.clone(), event_type, &reason, id);
        let message_id = match to_bytes(message.evidence.as_ref()) {
            Some(bytes) => name_other(&kept.message_id, bytes),
            None => name_other(&kept.message_id, kept.content.to_json().as_bytes()),
        };
        Ok(Some(Box::new(QuarantinedMessage { class: "reused_id", message_id, ..kept })))
    }

    /// Stores a message that was not understood. If the quarantine has other bytes under its id, it gets an entry of its own.
    pub(super) async fn keep_apart(&self, message: QuarantinedMessage) -> Result<Reply, DeliverError> {
        let reply = self.quarantine(message.clone(), self.priority).await?;
        let first = self.ingress.read_first(&message.entity()?, &reply).await?;
        let known = first.as_ref().and_then(|first| to_bytes(first.evidence.as_ref()));
        match known.zip(to_bytes(message.evidence.as_ref())) {
            Some((known, bytes)) if known != bytes && !self.has_recognized_ids() => {
                let message_id = name_other(&message.message_id, bytes);
                let reason = format!("{}; an earlier message in quarantine has the same id", message.reason);
                let other = QuarantinedMessage { message_id, reason: reason.into(), ..message };
                // The balance has counted it already.
                self.quarantine(other, Priority::INSIDE).await
            }
            _ => Ok(reply),
        }
    }

    /// Returns true for the lines of bank statements: their content was compared when they got their ids, and each format has other texts.
    fn has_recognized_ids(&self) -> bool {
        self.receiver.source.preset.format.has_statements()
    }
}
