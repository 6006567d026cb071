//! The result of a decision: the changes to record, and the answer to the sender.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::envelope::{Body, OutcomeClass};
use crate::hash::Hash;
use crate::id::EffectId;
use crate::ownership::{ConflictPolicy, SyncStatus};
use crate::people::triage::TriageChange;
use crate::time::Timestamp;
use crate::value::Value;

/// The result of `decide`. Takes effect only when it is journaled.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Decision {
    /// Changes in order. Once journaled, `apply` folds them into the state.
    pub changes: Vec<Change>,
    /// Business keys of this message. A later message with the same scope and key is a duplicate.
    pub business_keys: Vec<BusinessKey>,
    /// The answer to the sender, repeated for every duplicate of the message.
    pub answer: Answer,
}

/// A business key (the order number on a confirmation, say): it marks a message as a duplicate even if its id differs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BusinessKey {
    /// The message type within which the key is unique.
    pub scope: Arc<str>,
    /// The key's value as text.
    pub key: Arc<str>,
}

/// The answer to the sender.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// Sequence number of the journal record that holds the message.
    pub seq: u64,
    /// The entity's status after the message.
    pub status: Arc<str>,
    /// The verdict on the message.
    pub verdict: Verdict,
}

/// The verdict on a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// The message took effect.
    Applied,
    /// The message came too early; it waits in the entity until a state accepts it.
    Deferred,
    /// The message came too late or is not needed. It is journaled without effect.
    Ignored,
    /// The message was rejected. This is an answer, not an error.
    Rejected(Rejection),
}

impl Verdict {
    /// Returns the word used in answers and metrics.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Applied => "applied",
            Self::Deferred => "deferred",
            Self::Ignored => "ignored",
            Self::Rejected(_) => "rejected",
        }
    }
}

/// Reasons why a message has no effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Rejection {
    /// The current state has no transition for the message.
    #[error("`{message}` is out of turn in state `{state}`")]
    OutOfTurn {
        /// The message's type.
        message: Arc<str>,
        /// The entity's state.
        state: Arc<str>,
    },
    /// The current state has transitions for the message, but no guard holds.
    #[error("`{message}` is not allowed in state `{state}`: no guard holds")]
    Guarded {
        /// The message's type.
        message: Arc<str>,
        /// The entity's state.
        state: Arc<str>,
    },
    /// The process does not know this message type.
    #[error("process `{process}` has no message `{message}`")]
    Unknown {
        /// The process.
        process: Arc<str>,
        /// The message's type.
        message: Arc<str>,
    },
    /// The entity does not exist, and this message cannot start one.
    #[error("`{message}` does not start a {process}, and none has this key")]
    NotBegun {
        /// The process.
        process: Arc<str>,
        /// The message's type.
        message: Arc<str>,
    },
    /// An expression failed; the text names it, its place and the cause.
    #[error("{0}")]
    Expression(Arc<str>),
    /// The entity has reached a size limit.
    #[error("{what} is at its limit of {limit}")]
    Limit {
        /// The quantity that is limited.
        what: Arc<str>,
        /// The limit.
        limit: u64,
    },
    /// The intervention refers to an exception that is not open.
    #[error("there is no open exception {0}")]
    NoException(u64),
    /// The entity no longer waits for this timer or outcome, or has changed since an intervention was checked. The only rejection that is not journaled.
    #[error("this answer is no longer expected")]
    Stale,
    /// The field belongs to another system, and only that system may write it.
    #[error("`{by}` may not write `{field}`: `{owner}` owns it; change it there")]
    NotOwner {
        /// The field.
        field: Arc<str>,
        /// The system of record.
        owner: Arc<str>,
        /// The system that tried to write it.
        by: Arc<str>,
    },
    /// A newer revision from the same source is already known.
    #[error("revision {revision} of `{source_name}` is older than {newest}, which was received before")]
    Outdated {
        /// The source.
        source_name: Arc<str>,
        /// The message's revision.
        revision: Arc<str>,
        /// The newest known revision from that source.
        newest: Arc<str>,
    },
    /// The same revision with the same content is already known.
    #[error("revision {revision} of `{source_name}` was received before")]
    Repeated {
        /// The source.
        source_name: Arc<str>,
        /// The message's revision.
        revision: Arc<str>,
    },
    /// The person may not do this, or not alone; the text says why.
    #[error("{0}")]
    Forbidden(Arc<str>),
    /// The decision would leave the instance with no way to continue.
    #[error("the process could not continue from state `{state}`: {choices}")]
    Stranded {
        /// The entity's state.
        state: Arc<str>,
        /// The alternatives, as a sentence for the person.
        choices: Arc<str>,
    },
}

/// One change to an entity. Do not rename or reorder variants: stored records contain them (see `codec`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Change {
    /// The entity was created under this version of its process.
    Began {
        /// The process version; the entity keeps it.
        version: u32,
    },
    /// A field without an owner was assigned.
    Assigned {
        /// Dotted path from the entity's root.
        field: Arc<str>,
        /// The new value.
        value: Value,
    },
    /// The entity entered a state.
    Entered {
        /// The state.
        state: Arc<str>,
    },
    /// An effect was emitted: the outbox must send it.
    Emitted(Effect),
    /// An effect ended.
    Settled {
        /// The effect.
        effect: EffectId,
        /// The class of its outcome.
        class: OutcomeClass,
        /// The result from the called system.
        result: Value,
    },
    /// The cancellation of an effect was requested. It succeeds only if no attempt can have reached the system; the outcome says so.
    CalledOff {
        /// The effect.
        effect: EffectId,
    },
    /// An effect that had ended is sent again with the same idempotency key.
    Reissued(Effect),
    /// A timer was set.
    TimerSet {
        /// Its name.
        name: Arc<str>,
        /// The due time.
        due: Timestamp,
    },
    /// A timer was cleared.
    TimerCleared {
        /// Its name.
        name: Arc<str>,
    },
    /// A compensation started: completed steps are undone, the last one first.
    Compensating {
        /// The reason.
        reason: Arc<str>,
    },
    /// The compensation is complete.
    Compensated,
    /// A milestone was reached.
    MilestoneReached {
        /// Its name.
        name: Arc<str>,
    },
    /// A milestone was not reached in time.
    MilestoneMissed {
        /// Its name.
        name: Arc<str>,
    },
    /// A message was deferred until a state accepts it.
    Deferred {
        /// Its id.
        id: Arc<str>,
        /// The message.
        body: Body,
    },
    /// A deferred message was processed or dropped.
    Resumed {
        /// Its id.
        id: Arc<str>,
    },
    /// An exception was opened: a person must act.
    Opened(Exception),
    /// An exception was closed.
    Closed {
        /// The exception's number.
        exception: u64,
        /// The person who closed it, or `process`.
        by: Arc<str>,
        /// The reason.
        reason: Arc<str>,
    },
    /// An effect that ended was kept, so that a person can retry it.
    Parked {
        /// The number of the exception about it.
        exception: u64,
        /// The effect, as it was emitted.
        effect: Effect,
    },
    /// A person entered the result of an effect, which then counts as successful.
    Resolved {
        /// The effect, as it was emitted.
        effect: Effect,
        /// The result, in the form in which the system would have returned it.
        result: Value,
    },
    /// The message had no effect, for this reason.
    Refused(Rejection),
    /// The instance ended.
    Ended {
        /// The way in which the instance ended.
        ending: Ending,
    },
    /// The instance was migrated to another version of its process.
    Migrated {
        /// The new version.
        version: u32,
        /// The state in which it continues. The time of entry is that of the previous state.
        state: Arc<str>,
        /// All of its fields, converted.
        fields: Value,
    },
    /// The steps completed so far became final: no compensation will undo them.
    Committed,
    /// A field with an owner was written.
    Written {
        /// Dotted path from the entity's root.
        field: Arc<str>,
        /// The new value.
        value: Value,
        /// The system that wrote it.
        by: Arc<str>,
        /// The message's revision at its source, if it has one.
        revision: Option<Value>,
        /// True if the field's owner wrote this value or an earlier one.
        owned: bool,
    },
    /// A system tried to write a field that belongs to another.
    Disputed {
        /// Dotted path from the entity's root.
        field: Arc<str>,
        /// The proposed value.
        value: Value,
        /// The system that proposed it.
        by: Arc<str>,
        /// The system that owns the field.
        owner: Arc<str>,
        /// The policy that was applied.
        policy: ConflictPolicy,
    },
    /// A message with a revision took effect.
    Revised {
        /// Its source.
        source: Arc<str>,
        /// The revision.
        revision: Value,
        /// Hash of the message's data.
        digest: Hash,
    },
    /// The source of a deferred message was recorded.
    WaitsFrom {
        /// The message's id.
        id: Arc<str>,
        /// Its source.
        source: Arc<str>,
    },
    /// The sync status of a subscriber of this record changed.
    Synced {
        /// The subscriber's system.
        system: Arc<str>,
        /// The new sync status.
        stand: SyncStatus,
        /// Hash of the last state that was sent to the system, or that it is known to have.
        digest: Hash,
    },
    /// An earlier step without undo was replaced by a newer one of the same effect.
    Superseded {
        /// The effect of the earlier step.
        effect: EffectId,
    },
    /// An old step without undo was dropped from the state, because enough newer ones of the same name exist.
    Forgotten {
        /// The effect of the step.
        effect: EffectId,
    },
    /// Records when the problem behind an exception was first noticed. Follows its `Opened`.
    Dated {
        /// The exception's number.
        exception: u64,
        /// The subject of the problem, e.g. `effect create_invoice`.
        about: Arc<str>,
        /// The time at which the first exception about it was opened.
        first_at: Timestamp,
    },
    /// The problem behind an exception persists although the exception is about to close: it is being retried, or reported in a new
    /// exception. Precedes its `Closed`.
    Lasts {
        /// The exception's number.
        exception: u64,
    },
    /// All problems without an open exception are solved.
    Recovered,
    /// A person has triaged the problem behind an exception, e.g. assigned it.
    Triaged {
        /// The exception's number.
        exception: u64,
        /// The person.
        by: Arc<str>,
        /// The change.
        change: TriageChange,
    },
    /// A part of a list was replaced. Only fields that are declared `large` get this change, because nodes of release 87e2d009 cannot
    /// read it.
    Spliced {
        /// The field.
        field: Arc<str>,
        /// The position of the part, from 0.
        at: usize,
        /// The number of items that it had.
        removed: usize,
        /// The list of its new items.
        value: Value,
    },
}

/// A call to an operation of a connector, to be sent through the outbox.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Effect {
    /// Its id within the entity; determines the idempotency key.
    pub id: EffectId,
    /// Its name in the process.
    pub name: Arc<str>,
    /// The system to call.
    pub connector: Arc<str>,
    /// The operation of that system.
    pub operation: Arc<str>,
    /// The input for the operation, as mapped by the process.
    pub input: Value,
    /// The effect that this one compensates, if any.
    pub undoes: Option<EffectId>,
    /// Earliest time at which it is sent.
    pub due: Timestamp,
}

/// A problem that needs a person's attention, within one entity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Exception {
    /// Its number within the entity, never reused; see [`exception_number`].
    pub number: u64,
    /// The kind of problem.
    pub class: ExceptionClass,
    /// The effect concerned, if there is one.
    pub effect: Option<EffectId>,
    /// A plain sentence for the person who resolves the exception.
    pub summary: Arc<str>,
    /// Missing data and other useful details; null if there are none.
    pub detail: Value,
    /// The team responsible for the fix.
    pub owner: Arc<str>,
}

/// Returns the number of the `nth` exception (from 0) that record `seq` opens. The first sixteen of a record are numbered consecutively;
/// further ones get much higher numbers, so that they cannot collide with those of later records.
pub fn exception_number(seq: u64, nth: u64) -> u64 {
    (nth / 16) * EXCEPTION_ROW + seq * 16 + nth % 16
}

/// More than sixteen times the number of records that an entity can ever have, and easy to read.
const EXCEPTION_ROW: u64 = 1_000_000_000_000;

impl Exception {
    /// Returns the sequence number of the record that opened it.
    pub fn opening_seq(&self) -> u64 {
        self.number % EXCEPTION_ROW / 16
    }
}

/// Kinds of exceptions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ExceptionClass {
    /// The process waits for data or for a person.
    Hold,
    /// All attempts to send an effect failed: a dead letter.
    DeadLetter,
    /// A system rejected a call, and the process has no transition for that.
    Failure,
    /// A milestone was missed.
    Late,
    /// An expression failed on a message.
    Mapping,
    /// A step could not be undone.
    Compensation,
    /// An authentic message could not be parsed.
    Quarantine,
    /// A message made its actor panic twice.
    Poison,
    /// A system tried to change a field that another system owns.
    Conflict,
    /// The instance is stuck: it waits for nothing.
    Stalled,
}

impl ExceptionClass {
    /// Every class.
    pub const ALL: [Self; 10] = [
        Self::Hold,
        Self::DeadLetter,
        Self::Failure,
        Self::Late,
        Self::Mapping,
        Self::Compensation,
        Self::Quarantine,
        Self::Poison,
        Self::Conflict,
        Self::Stalled,
    ];

    /// Returns the class with this name; `None` if there is none.
    pub fn parse(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|class| class.word() == word)
    }

    /// Returns the name used in filters, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Hold => "hold",
            Self::DeadLetter => "dead_letter",
            Self::Failure => "failure",
            Self::Late => "late",
            Self::Mapping => "mapping",
            Self::Compensation => "compensation",
            Self::Quarantine => "quarantine",
            Self::Poison => "poison",
            Self::Conflict => "conflict",
            Self::Stalled => "stalled",
        }
    }
}

/// The ways in which an instance can end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Ending {
    /// It reached its goal.
    Completed,
    /// It was cancelled, and its steps were undone.
    Cancelled,
    /// It was given up.
    Failed,
}

impl Ending {
    /// Returns the word used in definitions, metrics and pages.
    pub fn word(self) -> &'static str {
        match self {
            Self::Completed => "completed",
            Self::Cancelled => "cancelled",
            Self::Failed => "failed",
        }
    }
}
