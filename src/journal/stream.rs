//! Events of streams in the outbox. They are written in the same append as their record, like effects, but their entity does not wait for
//! them: they are in no record and no state, and leave the outbox through [`OutboxStore::remove_event`](crate::OutboxStore::remove_event).
//!
//! An event is thus as durable and as ordered as an effect, without a cursor over all shards, and adds no outcome to its entity's history.

use syncline_model::id::EffectId;

pub use syncline_model::outbox::FIRST_EVENT;

/// Returns true if the row of the outbox with this id is an event of a stream.
pub fn is_event(id: EffectId) -> bool {
    id.n >= FIRST_EVENT
}
