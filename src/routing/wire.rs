//! The requests and answers between nodes, and their encoding.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use syncline_actors::class::ServiceClass;
use syncline_actors::decision::Answer;
use syncline_actors::entity::State;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_actors::inbox::{InboxOverview, OverviewQuery};
use syncline_actors::slo::CountsByProcess;
use syncline_actors::time::Timestamp;
use syncline_base::codec::{self, FrameSchema};
use syncline_base::deliver::{DeliverError, InFlightLimit, Priority, Reply};

use super::counts::LoadSample;
use super::totals::ExceptionTotals;

/// The first version of the protocol that has [`PeerRequest::ExceptionTotals`] and [`PeerRequest::Load`].
pub(super) const TOTALS_SINCE: u32 = 2;

/// A request from one node to another. The receiver never forwards it: it answers, or names the holder of the shard.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum PeerRequest {
    /// Deliver a message and return its durable answer.
    Deliver {
        /// True if it is internal and waits for its turn.
        inside: bool,
        /// The message.
        envelope: Box<Envelope>,
    },
    /// Return the state of an entity after all acknowledged messages.
    State(EntityId),
    /// Claim a shard that was handed over to you.
    Take(ShardId),
    /// Deliver a message of a class other than the default and return its durable answer.
    DeliverClassed {
        /// True if it is internal and waits for its turn.
        inside: bool,
        /// Its urgency and criticality.
        class: ServiceClass,
        /// The message.
        envelope: Box<Envelope>,
    },
    /// Return the counts of your entities.
    Board,
    /// Count the open exceptions of these shards, as far as you hold them.
    Exceptions {
        /// The shards.
        shards: BTreeSet<ShardId>,
        /// The filter and layout of the overview.
        query: Box<OverviewQuery>,
    },
    /// Return the totals of the open exceptions of these shards, as far as you hold them.
    ExceptionTotals(BTreeSet<ShardId>),
    /// Return the samples of your load.
    Load,
}

/// An answer between nodes.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum PeerResponse {
    /// The message is durable.
    Reply {
        /// The entity's answer.
        answer: Answer,
        /// True if the message had been delivered before.
        duplicate: bool,
    },
    /// The state of the entity; `None` if it never got a message.
    State(Option<Box<State>>),
    /// The answering node holds the shard now, under this epoch.
    Taken(Epoch),
    /// The answering node does not hold the shard; the holder, if it knows one. Nothing was done.
    Elsewhere(Option<(NodeId, Epoch)>),
    /// The request failed, or its result is not known.
    Refused(PeerDeliverError),
    /// The request is unknown, because it comes from a newer version. Nothing was done.
    NotUnderstood(String),
    /// The last counts and their time; `None` if nothing was counted yet.
    Board(Option<Timestamp>, CountsByProcess),
    /// The open exceptions of these shards.
    Exceptions {
        /// The shards that were counted.
        shards: BTreeSet<ShardId>,
        /// Their exceptions.
        overview: Box<InboxOverview>,
    },
    /// The shards that were counted, and the totals of their open exceptions.
    ExceptionTotals(BTreeSet<ShardId>, ExceptionTotals),
    /// The samples of the answering node's load.
    Load(Vec<LoadSample>),
}

/// A [`DeliverError`], as sent between nodes.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum PeerDeliverError {
    Busy { of_entity: bool, retry_ms: u64 },
    Unavailable(String),
    Stopping,
    UnknownKind(Arc<str>),
    MissingVersion(Arc<str>, u32),
    Broken(EntityId, String),
    Unstorable(String),
    Poisoned(EntityId),
    Region(String),
    InDoubt(ShardId, u64),
}

impl PeerRequest {
    pub(super) fn deliver(envelope: Envelope, priority: Priority) -> Self {
        let (inside, class, envelope) = (!priority.is_external(), priority.class(), Box::new(envelope));
        if class == ServiceClass::default() {
            Self::Deliver { inside, envelope }
        } else {
            Self::DeliverClassed { inside, class, envelope }
        }
    }

    pub(super) fn encode(&self) -> Result<Bytes, codec::Error> {
        codec::encode(FrameSchema::Ask, self)
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, codec::Error> {
        codec::decode(FrameSchema::Ask, bytes)
    }
}

impl PeerResponse {
    /// Encodes the answer. If that fails, encodes the error instead.
    pub(super) fn encode(&self) -> Bytes {
        let unwritten = |error: codec::Error| {
            Self::Refused(PeerDeliverError::Unavailable(format!("the answer cannot be sent: {error}")))
        };
        codec::encode(FrameSchema::Told, self)
            .or_else(|error| codec::encode(FrameSchema::Told, &unwritten(error)))
            .unwrap_or_default()
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, codec::Error> {
        codec::decode(FrameSchema::Told, bytes)
    }
}

impl From<Reply> for PeerResponse {
    fn from(Reply { answer, duplicate }: Reply) -> Self {
        Self::Reply { answer, duplicate }
    }
}

impl From<&DeliverError> for PeerDeliverError {
    fn from(error: &DeliverError) -> Self {
        match error {
            DeliverError::Busy { retry_after, .. } => Self::Busy {
                of_entity: error.affects_one_entity(),
                retry_ms: u64::try_from(retry_after.as_millis()).unwrap_or(u64::MAX),
            },
            DeliverError::Stopping => Self::Stopping,
            DeliverError::UnknownKind { kind } => Self::UnknownKind(kind.clone()),
            DeliverError::MissingVersion { kind, version } => Self::MissingVersion(kind.clone(), *version),
            DeliverError::Broken { entity, problem } => Self::Broken(entity.clone(), problem.clone()),
            DeliverError::Unstorable(why) => Self::Unstorable(why.clone()),
            DeliverError::Poisoned { entity } => Self::Poisoned(entity.clone()),
            DeliverError::Region(why) => Self::Region(why.clone()),
            DeliverError::Unavailable(why) => Self::Unavailable(why.clone()),
            DeliverError::InDoubt { shard, age_ms } => Self::InDoubt(*shard, *age_ms),
            DeliverError::NotOwner { .. } | DeliverError::Id(_) => Self::Unavailable(error.to_string()),
        }
    }
}

impl From<PeerDeliverError> for DeliverError {
    fn from(trouble: PeerDeliverError) -> Self {
        match trouble {
            PeerDeliverError::Busy { of_entity, retry_ms } => {
                let limit = if of_entity { InFlightLimit::Entity } else { InFlightLimit::Owner };
                Self::Busy { limit, retry_after: Duration::from_millis(retry_ms) }
            }
            PeerDeliverError::Unavailable(why) => Self::Unavailable(why),
            PeerDeliverError::Stopping => Self::Stopping,
            PeerDeliverError::UnknownKind(kind) => Self::UnknownKind { kind },
            PeerDeliverError::MissingVersion(kind, version) => Self::MissingVersion { kind, version },
            PeerDeliverError::Broken(entity, problem) => Self::Broken { entity, problem },
            PeerDeliverError::Unstorable(why) => Self::Unstorable(why),
            PeerDeliverError::Poisoned(entity) => Self::Poisoned { entity },
            PeerDeliverError::Region(why) => Self::Region(why),
            PeerDeliverError::InDoubt(shard, age_ms) => Self::InDoubt { shard, age_ms },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entity() -> EntityId {
        EntityId::new("order", "SO-1").unwrap()
    }

    #[test]
    fn what_the_owner_refused_is_refused_with_the_same_words() {
        let retry_after = Duration::from_millis(250);
        for error in [
            DeliverError::Busy { limit: InFlightLimit::Entity, retry_after },
            DeliverError::Busy { limit: InFlightLimit::Owner, retry_after },
            DeliverError::Unavailable("the store is away".to_owned()),
            DeliverError::Stopping,
            DeliverError::UnknownKind { kind: "odrer".into() },
            DeliverError::MissingVersion { kind: "order".into(), version: 3 },
            DeliverError::Broken { entity: entity(), problem: "a gap".to_owned() },
            DeliverError::Unstorable("too long".to_owned()),
            DeliverError::Poisoned { entity: entity() },
            DeliverError::Region("not served".to_owned()),
            DeliverError::InDoubt { shard: ShardId(7), age_ms: 1300 },
        ] {
            let bytes = PeerResponse::Refused(PeerDeliverError::from(&error)).encode();
            let Ok(PeerResponse::Refused(trouble)) = PeerResponse::decode(&bytes) else {
                panic!("it is read")
            };
            assert_eq!(DeliverError::from(trouble), error);
        }
    }

    #[test]
    fn hostile_bytes_are_an_error() {
        assert!(PeerRequest::decode(b"").is_err() && PeerResponse::decode(b"SYNL and more").is_err());
        let bytes = PeerRequest::State(entity()).encode().unwrap();
        assert!(PeerResponse::decode(&bytes).is_err(), "a question is no answer");
        assert!(matches!(PeerRequest::decode(&bytes), Ok(PeerRequest::State(id)) if id == entity()));
    }
}
