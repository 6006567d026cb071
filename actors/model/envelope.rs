//! Messages: an envelope with CloudEvents 1.0 attributes, correlation and a body.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::id::{EffectId, EntityId};
use crate::ownership::OPERATOR;
use crate::people::triage::TriageChange;
use crate::time::Timestamp;
use crate::value::Value;

mod change;

pub use change::{ApprovedChange, ProposedChange};

/// Stands for an erased text.
pub const ERASED: &str = "[erased]";

/// A message to one entity. Attribute names follow CloudEvents 1.0.2 and its correlation extension.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Envelope {
    /// Unique within `source` for as long as the sender retries; used to detect duplicates.
    pub id: Arc<str>,
    /// The sender: a configured source, a person (see [`sender`](crate::people::sender)), or an internal one (`delivery`, `timer`, `operator`).
    pub source: Arc<str>,
    /// The entity to which the message is addressed.
    pub subject: EntityId,
    /// The business transaction that it belongs to. Unlike a trace id it can live for weeks.
    pub correlation_id: Arc<str>,
    /// The id of the message that caused this one.
    pub causation_id: Option<Arc<str>>,
    /// W3C trace context: the sender's at first; if the trace is sampled, that of the latest span on the message's way, which effects and
    /// events continue.
    pub traceparent: Option<Arc<str>>,
    /// Time of the event, according to the sender.
    pub time: Option<Timestamp>,
    /// Time at which we received it. The only clock that a decision sees.
    pub at: Timestamp,
    /// The time for which the id is remembered, in milliseconds: at least as long as the sender retries. `None`: as long as the entity lives.
    pub remember_ms: Option<u64>,
    /// The content.
    pub body: Body,
    /// The original bytes, kept as evidence. Messages from the same request share them.
    pub evidence: Option<Evidence>,
}

/// The source of the program's own events, e.g. that a poll is due. No configured source may have this name.
pub(crate) const SCHEDULE: &str = "schedule";

impl Envelope {
    /// Creates a message from the program itself, which starts a business transaction of its own. Its id is remembered for as long as the
    /// entity lives.
    pub fn from_schedule(subject: EntityId, id: impl Into<Arc<str>>, body: Body, at: Timestamp) -> Self {
        Self {
            id: id.into(),
            source: SCHEDULE.into(),
            correlation_id: subject.to_string().into(),
            subject,
            causation_id: None,
            traceparent: None,
            time: None,
            at,
            remember_ms: None,
            body,
            evidence: None,
        }
    }
}

/// The content of a message.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Body {
    /// A request, which may be rejected.
    Command(Command),
    /// Something that happened outside.
    Event(Event),
    /// The end of an effect of this entity.
    Outcome(Outcome),
    /// A timer of this entity is due.
    Timer(TimerFired),
    /// An action by a person.
    Intervention(Intervention),
}

/// A request that the process may reject, e.g. `order.cancel`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Command {
    /// Its type, as the process names it.
    pub name: Arc<str>,
    /// Its canonical data.
    pub data: Value,
}

/// A fact from outside, e.g. `shipment.confirmed`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Event {
    /// Its type, as the process names it.
    pub name: Arc<str>,
    /// Its canonical data.
    pub data: Value,
}

/// The final outcome of an effect: no further attempt follows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// The effect.
    pub effect: EffectId,
    /// The kind of outcome.
    pub class: OutcomeClass,
    /// The result that the connector's contract extracted from the response; null if there is none.
    pub result: Value,
    /// An explanation for people. For `ok`, how the success was found out if not from a normal response (a duplicate, a probe).
    pub detail: Arc<str>,
    /// HTTP status of the last response, if there was one.
    pub status: Option<u16>,
    /// Number of attempts.
    pub attempts: u32,
}

/// Kinds of outcomes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum OutcomeClass {
    /// The call succeeded, in this or an earlier attempt.
    Ok,
    /// The system rejected the call, and would do so again.
    Failed,
    /// Attempts or time ran out: a dead letter.
    Dead,
    /// The call was cancelled before any attempt could have had an effect.
    Cancelled,
}

impl OutcomeClass {
    /// Returns the word used in definitions, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Failed => "failed",
            Self::Dead => "dead",
            Self::Cancelled => "cancelled",
        }
    }
}

/// A timer that is due. Stale if the entity has cleared or reset it since.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TimerFired {
    /// Its name in the process.
    pub name: Arc<str>,
    /// Sequence number of the record that set it; distinguishes a stale firing from a current one.
    pub token: u64,
}

/// An action by a person on an entity, always with a name and a reason.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Intervention {
    /// The person.
    pub by: Arc<str>,
    /// The reason, in the person's words.
    pub reason: Arc<str>,
    /// The action.
    pub action: Action,
}

/// The actions that a person can take.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Action {
    /// Retry the subject of an exception: send its effect again with the same idempotency key, or take the hold's `retry` transition. `set`
    /// contains fields that the person corrects first.
    Retry {
        /// The exception's number.
        exception: u64,
        /// Corrected fields, as a map; null for none.
        set: Value,
    },
    /// Close an exception without a retry. For an effect, `result` counts as the system's response. Rejected if the instance could not
    /// continue afterwards.
    Resolve {
        /// The exception's number.
        exception: u64,
        /// The result entered by the person; null to close only.
        result: Value,
    },
    /// Migrate the instance to another version of its process.
    Migrate(Migration),
    /// Close an exception and move the instance to a state that the process could reach from the current one.
    SendOn {
        /// The exception's number.
        exception: u64,
        /// The target state.
        to: Arc<str>,
    },
    /// Close an exception and cancel the instance, as a cancelling message would.
    Cancel {
        /// The exception's number.
        exception: u64,
    },
    /// Take one of the choices that a hold offers.
    Decide(TakenChoice),
    /// Arrange who works on an exception, until when it can wait, its tags, or add a comment. Decides nothing.
    Triage {
        /// The exception's number.
        exception: u64,
        /// The changes.
        change: TriageChange,
    },
    /// Make a change that a second person has approved.
    Agreed(Box<ApprovedChange>),
}

/// A choice of a hold, as a person takes it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TakenChoice {
    /// The number of the hold's exception.
    pub exception: u64,
    /// The label of the button.
    pub choice: Arc<str>,
    /// Corrected data by path, as a map; null for none.
    pub set: Value,
    /// The values that the choice asks for, as a map; null for none.
    pub data: Value,
    /// Sequence number of the entity's newest record when the decision was compared with what the person saw. If there is a newer one, the
    /// decision is stale: compare it again.
    pub at: u64,
}

/// The migration of an instance to another version of its process.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Migration {
    /// The current version.
    pub from: u32,
    /// The target version.
    pub to: u32,
    /// Sequence number of the record on which the migration was computed. If there is a newer one, the migration is rejected.
    pub at: u64,
    /// The state in which the instance continues.
    pub state: Arc<str>,
    /// All of its fields, as a map.
    pub fields: Value,
    /// True to enter the state anew: its effects are emitted and its guards evaluated.
    pub enter: bool,
    /// True to start the timers of the state now, instead of at the time of its entry.
    pub restart_timers: bool,
    /// True to allow the migration while effects are pending.
    pub with_pending: bool,
}

/// The original request, kept as evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// Media type as received.
    pub content_type: Option<Arc<str>>,
    /// Id of the secret that signed it, or name of the token that sent it; never the secret itself.
    pub key_id: Option<Arc<str>>,
    /// The request body, byte for byte.
    pub body: RawBytes,
}

/// Immutable, shared bytes as received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RawBytes(pub Arc<[u8]>);

impl Serialize for RawBytes {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for RawBytes {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl serde::de::Visitor<'_> for Bytes {
            type Value = RawBytes;
            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<RawBytes, E> {
                Ok(RawBytes(bytes.into()))
            }
            fn visit_byte_buf<E: serde::de::Error>(self, bytes: Vec<u8>) -> Result<RawBytes, E> {
                Ok(RawBytes(bytes.into()))
            }
        }
        deserializer.deserialize_byte_buf(Bytes)
    }
}

impl Action {
    /// Returns the number of the exception concerned; `None` for a migration and for an approved command.
    pub fn exception(&self) -> Option<u64> {
        match self {
            Self::Retry { exception, .. }
            | Self::Resolve { exception, .. }
            | Self::SendOn { exception, .. }
            | Self::Cancel { exception }
            | Self::Triage { exception, .. } => Some(*exception),
            Self::Decide(taken) => Some(taken.exception),
            Self::Agreed(agreed) => agreed.change.exception(),
            Self::Migrate(_) => None,
        }
    }

    /// Returns true if the action supplies the result of a step.
    pub fn enters_result(&self) -> bool {
        match self {
            Self::Resolve { .. } => true,
            Self::Agreed(agreed) => matches!(agreed.change, ProposedChange::Resolve { .. }),
            _ => false,
        }
    }

    /// Returns true if the process decides where the action leads. An instance may be stuck afterwards, as after any message.
    pub fn follows_process(&self) -> bool {
        use ProposedChange::{Command, Decide, Event, Retry};
        match self {
            Self::Retry { .. } | Self::Decide(_) => true,
            Self::Agreed(agreed) => {
                matches!(agreed.change, Retry { .. } | Decide { .. } | Command { .. } | Event { .. })
            }
            _ => false,
        }
    }
}

impl Body {
    /// Returns the message type as the process names it, or a fixed word for outcomes, timers and interventions.
    pub fn name(&self) -> &str {
        match self {
            Self::Command(command) => &command.name,
            Self::Event(event) => &event.name,
            Self::Outcome(_) => "effect.outcome",
            Self::Timer(_) => "timer.fired",
            Self::Intervention(_) => "operator.intervention",
        }
    }

    /// Returns the process version that decides on this message, for an instance of version `own`.
    pub fn governing_version(&self, own: u32) -> u32 {
        match self {
            Self::Intervention(Intervention { action: Action::Migrate(migration), .. }) => migration.to,
            Self::Intervention(Intervention { action: Action::Agreed(agreed), .. }) => match &agreed.change {
                ProposedChange::Migrate(migration) => migration.to,
                _ => own,
            },
            _ => own,
        }
    }

    /// Returns its data, if it has any.
    pub fn data(&self) -> Option<&Value> {
        match self {
            Self::Command(command) => Some(&command.data),
            Self::Event(event) => Some(&event.data),
            Self::Outcome(outcome) => Some(&outcome.result),
            Self::Timer(_) | Self::Intervention(_) => None,
        }
    }
}

impl Envelope {
    /// Returns true if this is a retry or a resolution whose rights were checked on another record than `newest`.
    pub fn is_outdated(&self, newest: u64) -> bool {
        self.find_checked_seq().is_some_and(|checked| checked != newest)
    }

    /// Returns the number of the record on which the rights for a retry or a resolution were checked. The node ends the id of such a message
    /// with `@` and that number.
    pub fn find_checked_seq(&self) -> Option<u64> {
        let Body::Intervention(Intervention { action, .. }) = &self.body else { return None };
        let is_bound = matches!(
            action,
            Action::Retry { .. } | Action::Resolve { .. } | Action::SendOn { .. } | Action::Cancel { .. }
        );
        let checked = self.id.rsplit_once('@').and_then(|(_, seq)| seq.parse::<u64>().ok());
        checked.filter(|_| is_bound && *self.source == *OPERATOR)
    }

    /// Returns its approximate size in memory, in bytes; permits and queue limits use it.
    pub fn weight(&self) -> usize {
        let evidence = self.evidence.as_ref().map_or(0, |evidence| evidence.body.0.len());
        let data = self.body.data().map_or(0, Value::weight);
        256 + self.id.len() + self.correlation_id.len() + self.subject.key().len() + evidence + data
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retry_is_bound_to_the_record_that_its_id_names() {
        let build = |id: &str, source: &str| {
            let action = Action::Retry { exception: 16, set: Value::Null };
            let body = Body::Intervention(Intervention { by: "anna".into(), reason: "".into(), action });
            let subject = EntityId::parse("order/A").unwrap();
            Envelope { source: source.into(), ..Envelope::from_schedule(subject, id, body, Timestamp(0)) }
        };
        assert!(build("retry#16-anna@acme.example@3", OPERATOR).is_outdated(4));
        assert!(!build("retry#16-anna@acme.example@3", OPERATOR).is_outdated(3));
        assert!(!build("retry#16", OPERATOR).is_outdated(4));
        assert!(!build("retry#16@3", SCHEDULE).is_outdated(4));
    }
}
