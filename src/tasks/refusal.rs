//! Turns the errors of the store and of deliveries into answers of the operations API.

use syncline_api::Refusal;
use syncline_base::deliver::DeliverError;

/// Returns the API's answer to an error of the store.
pub fn store_refusal(error: &syncline_journal::Error) -> Refusal {
    if error.is_transient() {
        Refusal::Busy { what: error.to_string(), retry_after: 1 }
    } else {
        Refusal::Broken(error.to_string())
    }
}

/// Returns the API's answer to a message that was not delivered.
pub fn to_refusal(error: &DeliverError) -> Refusal {
    match error.retry_after() {
        Some(wait) => Refusal::Busy { what: error.to_string(), retry_after: wait.as_secs().max(1) },
        None if matches!(error, DeliverError::UnknownKind { .. } | DeliverError::Region(_)) => {
            Refusal::NotFound(error.to_string())
        }
        // During a migration: the node that holds the entity does not have the new definition yet.
        None if matches!(error, DeliverError::MissingVersion { .. }) => Refusal::Conflict(error.to_string()),
        None => Refusal::Broken(error.to_string()),
    }
}
