//! The host's errors. Those of messages are [`DeliverError`]s.

use syncline_base::deliver::DeliverError;
use syncline_journal as journal;
use syncline_model::id::EntityId;

/// The reason why a host cannot start. Nothing was started.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The journal does not answer.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The store does not match the process definitions; the text says what to do.
    #[error("cannot start: {0}")]
    Start(String),
}

impl Error {
    /// Returns true if the same start may succeed later without any change.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable(_))
    }
}

/// Converts a journal error that concerns `entity`.
pub(super) fn to_deliver_error(entity: &EntityId, error: &journal::Error) -> DeliverError {
    match error {
        journal::Error::Fenced { shard, .. } => DeliverError::NotOwner { shard: *shard },
        journal::Error::Corrupt(problem) => to_broken_error(entity, problem),
        journal::Error::Conflict { .. }
        | journal::Error::Suspect { .. }
        | journal::Error::Archived { .. }
        | journal::Error::Unavailable(_)
        | journal::Error::Open(_) => DeliverError::Unavailable(error.to_string()),
    }
}

pub(super) fn to_broken_error(entity: &EntityId, problem: &impl ToString) -> DeliverError {
    DeliverError::Broken { entity: entity.clone(), problem: problem.to_string() }
}
