//! The calls that are kept for a record's timeline.
//!
//! Each call is the evidence of a message to an entity of the built-in process `syncline_calls`, one for each record. So calls are fenced,
//! encrypted, archived, backed up and expired like all other data, in every store, and the record's own journal has only decisions.

use crate::id::EntityId;
use crate::record::Hash;

/// The kind of the entities that keep calls: `syncline_calls/<hash of the record's id>`.
pub const KEPT_CALLS: &str = "syncline_calls";

/// The number of a record's newest calls that are kept.
pub const KEPT_CALLS_MAX: u64 = 100;

/// Returns the entity that keeps the calls of `record`. It is in the same region.
pub fn locate_calls(record: &EntityId) -> EntityId {
    let region = record.region().map_or_default(|region| format!("@{region}:"));
    let hash = Hash::of(record.to_string().as_bytes()).to_string();
    EntityId::new(KEPT_CALLS, &format!("{region}{}", &hash[..32])).expect("a region and a hash are a key")
}
