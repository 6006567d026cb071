//! [`Deliver`]: the interface through which ingress, outbox, timers and operators send messages to entities.
//!
//! The host of a node delivers to the entities of that node, the router of a node to those of the whole cluster.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use syncline_model::class::{Criticality, Latency, ServiceClass};
use syncline_model::decision::{Answer, Verdict};
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::id::{EntityId, IdError, ShardId};
use syncline_model::value::Value;

use crate::outcome::MessageOutcome;

/// Delivers messages to entities.
#[async_trait]
pub trait Deliver: fmt::Debug + Send + Sync + 'static {
    /// Delivers a message and returns the entity's durable answer. Once this returns `Ok`, the message is never applied again.
    ///
    /// # Errors
    /// See [`DeliverError`]; none is an acknowledgement. It is always safe to deliver the same message again.
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError>;
}

/// Reads the current state of entities.
#[async_trait]
pub trait ReadState: fmt::Debug + Send + Sync + 'static {
    /// Returns the state of an entity after all acknowledged messages; `None` if it has no record.
    ///
    /// # Errors
    /// See [`DeliverError`].
    async fn read_state(&self, entity: &EntityId) -> Result<Option<State>, DeliverError>;

    /// Returns the values that a record of master data knows `system` to have; `None` if it knows none.
    #[doc(hidden)]
    async fn read_copy(&self, _entity: &EntityId, _system: &str) -> Result<Option<Value>, DeliverError> {
        Ok(None)
    }
}

/// The admission priority of a message: whether it waits for capacity, and which messages share that capacity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// An external message: admitted at once or refused. The class is that of its source.
    Outside(ServiceClass),
    /// An internal message (outcome, timer, intervention): waits for capacity. Less urgent messages never delay urgent ones.
    Inside(Latency),
}

impl Priority {
    /// From outside, of the default class.
    pub const OUTSIDE: Self = Self::Outside(ServiceClass {
        latency: Latency::Realtime,
        criticality: Criticality::Normal,
        tolerates: None,
    });

    /// From inside, urgent.
    pub const INSIDE: Self = Self::Inside(Latency::Realtime);

    /// Returns true for messages from outside.
    pub fn is_external(self) -> bool {
        matches!(self, Self::Outside(_))
    }

    /// Returns the urgency and criticality.
    pub fn class(self) -> ServiceClass {
        match self {
            Self::Outside(class) => class,
            Self::Inside(latency) => ServiceClass { latency, ..ServiceClass::default() },
        }
    }
}

/// Messages of more bytes than this may not fill a pool of memory.
const LARGE_BYTES: usize = 64 * 1024;

/// Returns the part of `room` that may be in use once a message of `bytes` is admitted. Large messages leave an eighth of it free. Each
/// source has only a limited number of messages in progress, so this keeps one with large messages from locking out the others.
pub fn limit_room(room: usize, bytes: usize) -> usize {
    if bytes > LARGE_BYTES { room - room / 8 } else { room }
}

/// The answer to a sender. The message is durable, now or since an earlier delivery.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reply {
    /// The result of the message.
    pub answer: Answer,
    /// True for a duplicate; the answer is then the first delivery's.
    pub duplicate: bool,
}

impl Reply {
    /// Returns the answer of `entity` as the API shows it.
    pub fn to_outcome(&self, entity: &EntityId) -> MessageOutcome {
        MessageOutcome {
            entity: entity.to_string(),
            seq: self.answer.seq,
            status: self.answer.status.to_string(),
            verdict: self.answer.verdict.word().to_owned(),
            problem: match &self.answer.verdict {
                Verdict::Rejected(rejection) => Some(rejection.to_string()),
                _ => None,
            },
            duplicate: self.duplicate,
            ..MessageOutcome::default()
        }
    }
}

/// The reason why a message was not delivered. None of these acknowledges it: the sender must deliver it again, or a person must act.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeliverError {
    /// A limit was reached. Nothing was done: deliver again after `retry_after`.
    #[error("{limit} is full")]
    Busy {
        /// The limit.
        limit: InFlightLimit,
        /// The time to wait before a retry.
        retry_after: Duration,
    },
    /// This node does not hold the entity's shard, or no longer does. Deliver to its owner.
    #[error("shard {shard} is not owned here")]
    NotOwner {
        /// The shard.
        shard: ShardId,
    },
    /// This node holds the entity's shard, but has not been able to confirm its lease for a while. Nothing was done: try again in a moment,
    /// when the lease is renewed or another node holds the shard.
    #[error("the lease of shard {shard} was last renewed {age_ms} ms ago")]
    InDoubt {
        /// The shard.
        shard: ShardId,
        /// Time since its lease was last renewed, in milliseconds.
        age_ms: u64,
    },
    /// The journal or the actor did not answer; the message may have been applied. Deliver it again: if it was, it is recognized as a
    /// duplicate.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The node is shutting down. Nothing was done: deliver again, to another node or later.
    #[error("the node is stopping")]
    Stopping,
    /// No process is defined for this kind. Nothing was done: add the process, or correct the source's mapping.
    #[error("no process `{kind}` is defined: add it under processes/, or correct the kind")]
    UnknownKind {
        /// The kind.
        kind: Arc<str>,
    },
    /// The entity uses a version of its process that is not loaded. Nothing was done: restore that version.
    #[error("version {version} of process `{kind}` is in use but not loaded: bring its definition back")]
    MissingVersion {
        /// The kind.
        kind: Arc<str>,
        /// The version that the entity is on.
        version: u32,
    },
    /// The entity's stored records are broken, so it accepts no messages. A person must repair or restore it.
    #[error("{entity} is closed, its journal is broken: {problem}")]
    Broken {
        /// The entity.
        entity: EntityId,
        /// The problem and its place.
        problem: String,
    },
    /// The entity is bound to a region that is not served here. Nothing was done, and none of its data may be stored here: correct the key,
    /// or serve the region.
    #[error("{0}")]
    Region(String),
    /// The message is too large for a record. Nothing was done: send less data.
    #[error("the message cannot be stored: {0}")]
    Unstorable(String),
    /// The message repeatedly made its actor panic and could not be quarantined. Nothing was done: report it as a bug.
    #[error("the message makes {entity} panic")]
    Poisoned {
        /// The entity.
        entity: EntityId,
    },
    /// A text is not a valid id. Nothing was done: correct it.
    #[error(transparent)]
    Id(#[from] IdError),
}

/// A limit on the messages in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InFlightLimit {
    /// The number of messages for one entity.
    Entity,
    /// The bytes of all messages in this node.
    Node,
    /// A limit of another node, which holds the shard.
    Owner,
}

impl fmt::Display for InFlightLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Entity => "the entity's mailbox",
            Self::Node => "the node's memory for messages",
            Self::Owner => "the node that holds the shard",
        })
    }
}

/// The beginning of the reason in [`DeliverError::Unavailable`] when the store has no room for new work.
#[doc(hidden)]
pub const STORE_FULL: &str = "Redis is nearly full, so new messages are refused or queued";

impl DeliverError {
    /// Returns true if the store has no room for new work. Nothing was done, and entities that have begun may still take messages.
    #[doc(hidden)]
    pub fn is_store_full(&self) -> bool {
        matches!(self, Self::Unavailable(why) if why.starts_with(STORE_FULL))
    }

    /// Returns one word for the kind of error, for traces.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Busy { .. } => "busy",
            Self::NotOwner { .. } => "not_owner",
            Self::InDoubt { .. } => "in_doubt",
            Self::Unavailable(_) => "unavailable",
            Self::Stopping => "stopping",
            Self::UnknownKind { .. } => "unknown_kind",
            Self::MissingVersion { .. } => "missing_version",
            Self::Broken { .. } => "broken",
            Self::Region(_) => "region",
            Self::Unstorable(_) => "unstorable",
            Self::Poisoned { .. } => "poisoned",
            Self::Id(_) => "invalid_id",
        }
    }

    /// Returns true if only messages for this one entity are refused.
    pub fn affects_one_entity(&self) -> bool {
        matches!(self, Self::Busy { limit: InFlightLimit::Entity, .. })
    }

    /// Returns true if the entity is in the archive, which cannot be read now. Entities in the store are not affected.
    #[doc(hidden)]
    pub fn awaits_archive(&self) -> bool {
        // The text is all that nodes of release 0.4 send of such an error.
        matches!(self, Self::Unavailable(why) if why.starts_with("the archive"))
    }

    /// Returns true if the message only reached the wrong node. Nothing was done; the shard may be held here or elsewhere in a moment.
    pub fn is_misrouted(&self) -> bool {
        matches!(self, Self::NotOwner { .. } | Self::InDoubt { .. })
    }

    /// Returns true if the same message may succeed later without anyone's intervention.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Busy { .. }
            | Self::NotOwner { .. }
            | Self::InDoubt { .. }
            | Self::Unavailable(_)
            | Self::Stopping => true,
            Self::UnknownKind { .. }
            | Self::MissingVersion { .. }
            | Self::Broken { .. }
            | Self::Region(_)
            | Self::Unstorable(_)
            | Self::Poisoned { .. }
            | Self::Id(_) => false,
        }
    }

    /// Returns the time to wait before a retry; `None` if a retry is pointless.
    pub fn retry_after(&self) -> Option<Duration> {
        match self {
            Self::Busy { retry_after, .. } => Some(*retry_after),
            error => error.is_transient().then_some(Duration::from_secs(1)),
        }
    }
}
