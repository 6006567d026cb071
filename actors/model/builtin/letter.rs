//! Letters: messages from one entity to another, in the form stored in the sender's outbox.
//!
//! A letter is sent like any other effect: at least once, after the sender's record is durable. Its message id is determined by the sender
//! and the effect, so the receiver processes it only once.

use std::sync::Arc;

use crate::builtin::approval::{self, APPROVAL};
use crate::envelope::{Body, Command, Envelope, Event};
use crate::id::{EffectId, EntityId, IdError, LETTER_PREFIX};
use crate::outbox::OutboxRow;
use crate::time::Timestamp;
use crate::value::Value;

/// The connector name for messages to other entities, which the program delivers itself.
pub const ENTITY: &str = "entity";

/// The kind of the cross-reference entities, which forward messages addressed by a system's own id: `xref/<system>:<process>:<id>`.
pub const XREF: &str = "xref";

/// Tells a cross-reference which entity its id belongs to.
pub const LINKED: &str = "xref.linked";
/// Tells a cross-reference that the link of [`LINKED`] has ended.
pub const UNLINKED: &str = "xref.unlinked";

/// Gives a cross-reference a message to forward.
pub const PASSED: &str = "xref.passed";

/// The key of an approved change in a letter.
const AGREED: &str = "agreed";

/// A message to another entity.
#[derive(Debug, Clone, PartialEq)]
pub struct Letter {
    /// The receiver.
    pub to: EntityId,
    /// The content.
    pub body: Body,
    /// The original source, if the message is only forwarded.
    pub source: Option<Arc<str>>,
    /// The correlation id, if it differs from that of the sender's record.
    pub correlation_id: Option<Arc<str>>,
}

impl Letter {
    /// Converts it to the input of an effect: `{to, event: …, data}` or `{to, command: …, data}`, with further keys if it is forwarded. A
    /// change that a second person has approved is `{to, agreed: …}`.
    pub fn to_value(&self) -> Value {
        let text = |text: &Arc<str>| Value::from(&**text);
        let content = match &self.body {
            Body::Command(command) => [("command", text(&command.name)), ("data", command.data.clone())],
            Body::Intervention(by) => {
                [(AGREED, approval::write_approved(by).unwrap_or_default()), ("data", Value::Null)]
            }
            body => [("event", Value::from(body.name())), ("data", body.data().cloned().unwrap_or_default())],
        };
        let more = [("source", &self.source), ("correlation_id", &self.correlation_id)];
        let more = more.into_iter().filter_map(|(key, value)| Some((key, text(value.as_ref()?))));
        let to = ("to", Value::from(self.to.to_string()));
        let written = Value::map([to].into_iter().chain(content).chain(more));
        debug_assert!(
            Self::from_value(&written).as_ref() == Ok(self),
            "a letter to {} reads otherwise than it was written",
            self.to
        );
        written
    }

    /// Parses the output of [`Letter::to_value`].
    ///
    /// # Errors
    /// The text says what is missing.
    pub fn from_value(input: &Value) -> Result<Self, String> {
        let text = |key| input.get(key).and_then(Value::as_text);
        let to = text("to").ok_or("it is for no entity")?;
        let to = EntityId::parse(to).map_err(|error| format!("its `to`: {error}"))?;
        let data = input.get("data").cloned().unwrap_or_default();
        let body = match (text("event"), text("command"), input.get(AGREED)) {
            (Some(name), None, None) => Body::Event(Event { name: name.into(), data }),
            (None, Some(name), None) => Body::Command(Command { name: name.into(), data }),
            (None, None, Some(agreed)) => Body::Intervention(approval::read_approved(agreed)?),
            _ => return Err("it must be an `event` or a `command`".to_owned()),
        };
        let (source, correlation_id) = (text("source").map(Arc::from), text("correlation_id").map(Arc::from));
        Ok(Self { to, body, source, correlation_id })
    }

    /// Wraps `body`, from `source`, in a message to the cross-reference `alias`, which forwards it to the linked entity.
    pub fn wrap_for_forwarding(alias: EntityId, body: Body, source: &Arc<str>, correlation_id: &str) -> Body {
        let (source, correlation_id) = (Some(source.clone()), Some(correlation_id.into()));
        let data = Self { to: alias, body, source, correlation_id }.to_value();
        Body::Event(Event { name: PASSED.into(), data })
    }

    /// Checks the data residency rule: an entity bound to a region may only send within it.
    ///
    /// # Errors
    /// The text says why it is not allowed.
    pub fn check_residency(&self, from: &EntityId) -> Result<(), String> {
        match (from.region(), self.to.region()) {
            (Some(own), other) if other != Some(own) => {
                let there = other.map_or_else(|| "no region".to_owned(), |other| format!("region `{other}`"));
                Err(format!(
                    "{from} is bound to region `{own}` and may not send to {}, which is bound to {there}",
                    self.to
                ))
            }
            _ => Ok(()),
        }
    }

    /// Checks that only an approval sends changes in the name of people.
    ///
    /// # Errors
    /// The text says why it is not allowed.
    pub fn check_sender(&self, from: &EntityId) -> Result<(), String> {
        if matches!(self.body, Body::Intervention(_)) && from.kind() != APPROVAL {
            return Err(format!("{from} may not decide in the name of a person"));
        }
        Ok(())
    }

    /// Returns the message for the receiver. Identical for every attempt of `row`, except for `now`.
    pub fn to_envelope(self, row: &OutboxRow, now: Timestamp) -> Envelope {
        Envelope {
            id: message_id(&row.entity, row.effect.id).into(),
            source: self.source.unwrap_or_else(|| ENTITY.into()),
            subject: self.to,
            correlation_id: self.correlation_id.unwrap_or_else(|| row.correlation_id.clone()),
            causation_id: Some(row.effect.id.idempotency_key(&row.entity).into()),
            traceparent: row.traceparent.clone(),
            time: Some(row.since),
            at: now,
            // A person can make the sender repeat it at any time, so its id is never forgotten.
            remember_ms: None,
            body: self.body,
            evidence: None,
        }
    }
}

/// Returns the id of a letter: `entity:order/SO-1001#7.0`.
pub fn message_id(sender: &EntityId, effect: EffectId) -> String {
    format!("{LETTER_PREFIX}{sender}#{effect}")
}

/// Checks that the id of a message from outside cannot be taken for a letter's.
///
/// # Errors
/// [`IdError::Reserved`] if it can.
pub fn check_external_id(message_id: &str) -> Result<(), IdError> {
    if message_id.starts_with(LETTER_PREFIX) { Err(IdError::Reserved) } else { Ok(()) }
}

/// Returns the entity that sent the message with this id. `None` for external messages and forwarded ones.
pub fn parse_sender(message_id: &str) -> Option<&str> {
    let (sender, _) = message_id.strip_prefix(LETTER_PREFIX)?.rsplit_once('#')?;
    let is_passed_on = sender.split_once('/').is_some_and(|(kind, _)| kind == XREF);
    (!is_passed_on).then_some(sender)
}

/// Returns the cross-reference entity for the id that `system` uses for an entity of `process`. An id with a region prefix (`@eu:4711`)
/// belongs to that region.
///
/// # Errors
/// The id is not valid as a key.
pub fn alias(system: &str, process: &str, id: &str) -> Result<EntityId, IdError> {
    let id = EntityId::new(process, id)?;
    let Some(region) = id.region() else {
        return EntityId::new(XREF, &format!("{system}:{process}:{}", id.key()));
    };
    let own = id.key().split_once(':').map_or("", |(_, own)| own);
    EntityId::new(XREF, &format!("@{region}:{system}:{process}:{own}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builtin::approval::{ApprovedChange, ProposedChange};
    use crate::envelope::{Action, Intervention};

    fn id(text: &str) -> EntityId {
        EntityId::parse(text).expect("a legal id")
    }

    #[test]
    fn a_letter_reads_as_it_is_written() {
        let data = Value::map([("name", Value::from("Acme"))]);
        let told = Letter {
            to: id("customer/C-7"),
            body: Body::Event(Event { name: "customer.wanted".into(), data: data.clone() }),
            source: None,
            correlation_id: None,
        };
        assert_eq!(Letter::from_value(&told.to_value()), Ok(told));
        let passed_on = Letter {
            to: id("customer/@eu:C-7"),
            body: Body::Command(Command { name: "customer.close".into(), data }),
            source: Some("erp".into()),
            correlation_id: Some("flow-1".into()),
        };
        assert_eq!(Letter::from_value(&passed_on.to_value()), Ok(passed_on));
        for (input, problem) in [
            (Value::Null, "it is for no entity"),
            (Value::map([("to", Value::from("customer"))]), "its `to`: it is not an entity id"),
            (Value::map([("to", Value::from("customer/C-7"))]), "an `event` or a `command`"),
        ] {
            let told = Letter::from_value(&input).expect_err("it lacks something");
            assert!(told.contains(problem), "{told}");
        }
    }

    #[test]
    fn only_an_approval_speaks_for_people() {
        let change = ProposedChange::Cancel { exception: 7 };
        let agreed = ApprovedChange { approved_by: "boris".into(), change, basis: Value::Null };
        let by = Intervention {
            by: "anna".into(),
            reason: "she asked".into(),
            action: Action::Agreed(Box::new(agreed)),
        };
        let letter = Letter {
            to: id("order/1"),
            body: Body::Intervention(by),
            source: Some("operator".into()),
            correlation_id: None,
        };
        assert_eq!(Letter::from_value(&letter.to_value()).as_ref(), Ok(&letter));
        assert_eq!(letter.check_sender(&id("approval/1a2b")), Ok(()));
        assert!(letter.check_sender(&id("xref/erp:order:1")).is_err());
    }

    #[test]
    fn the_sender_stands_in_the_message_id() {
        for entity in ["order/SO-1001", "order/a#7.0", "order/@eu:SO-1"].map(id) {
            let message = message_id(&entity, EffectId { seq: 7, n: 2 });
            assert_eq!(parse_sender(&message), Some(entity.to_string().as_str()));
        }
        assert_eq!((parse_sender("order/SO-1001#7.0"), parse_sender("entity:")), (None, None));
    }

    #[test]
    fn what_is_bound_to_a_region_tells_nobody_beyond_it() {
        let may = |from: &str, to: &str| {
            let body = Body::Event(Event { name: "x".into(), data: Value::Null });
            Letter { to: id(to), body, source: None, correlation_id: None }.check_residency(&id(from)).is_ok()
        };
        assert!(may("order/1", "customer/1") && may("order/1", "customer/@eu:1"));
        assert!(may("order/@eu:1", "customer/@eu:1"));
        assert!(!may("order/@eu:1", "customer/@us:1") && !may("order/@eu:1", "customer/1"));
    }
}
