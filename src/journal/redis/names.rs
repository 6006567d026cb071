//! Names of keys in Redis. All keys of a shard have one hash tag, so that they are in one slot and one call may use all of them.
//! `lua/base.lua` lists their contents.

use std::sync::Arc;

use syncline_model::id::{EffectId, EntityId, ShardId};

/// Number of slots in a Redis Cluster.
pub(super) const SLOTS: u16 = 16_384;

/// Builds the names of one cluster's keys.
#[derive(Debug, Clone)]
pub(super) struct KeyNames {
    cluster: Arc<str>,
}

impl KeyNames {
    pub(super) fn new(cluster: &str) -> Self {
        Self { cluster: cluster.into() }
    }

    /// Returns the key of a shard's lease, with which every function is called.
    pub(super) fn lease(&self, shard: ShardId) -> String {
        self.shard_key(shard, "l")
    }

    /// Returns the Redis key of a shard for `what`.
    pub(super) fn shard_key(&self, shard: ShardId, what: &str) -> String {
        format!("{{{}.s{shard}}}:{what}", self.cluster)
    }

    /// Returns a key that belongs to no shard.
    pub(super) fn global_key(&self, what: &str) -> String {
        format!("{{{}}}:{what}", self.cluster)
    }

    /// Returns the slot of all keys of a shard.
    pub(super) fn slot(&self, shard: ShardId) -> u16 {
        slot_of(&format!("{}.s{shard}", self.cluster))
    }

    /// Returns the slot of the keys that belong to no shard.
    pub(super) fn global_slot(&self) -> u16 {
        slot_of(&self.cluster)
    }
}

fn slot_of(tag: &str) -> u16 {
    crc16::State::<crc16::XMODEM>::calculate(tag.as_bytes()) % SLOTS
}

/// Returns an entity's part of its keys: `order/SO-1001`.
pub(super) fn entity(entity: &EntityId) -> Vec<u8> {
    let mut name = Vec::with_capacity(entity.kind().len() + 1 + entity.key().len());
    name.extend_from_slice(entity.kind().as_bytes());
    name.push(b'/');
    name.extend_from_slice(entity.key().as_bytes());
    name
}

/// Returns the name of an effect within its entity. Names sort like the effects' numbers.
pub(super) fn effect(effect: EffectId) -> [u8; 10] {
    let mut name = [0; 10];
    name[..8].copy_from_slice(&effect.seq.to_be_bytes());
    name[8..].copy_from_slice(&effect.n.to_be_bytes());
    name
}

/// Returns the name of a deduplication entry within its entity: `d`, the scope with its length, the id.
pub(super) fn dedup_name(scope: &str, id: &str) -> Vec<u8> {
    let mut name = Vec::with_capacity(5 + scope.len() + id.len());
    name.push(b'd');
    crate::keys::push_text(&mut name, scope);
    name.extend_from_slice(id.as_bytes());
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_lies_in_one_slot() {
        // As Redis computes it: `CLUSTER KEYSLOT 123456789` is 12739.
        assert_eq!(slot_of("123456789"), 12_739);
        let names = KeyNames::new("prod");
        assert_eq!(names.lease(ShardId(17)), "{prod.s17}:l");
        assert_eq!(names.slot(ShardId(17)), slot_of("prod.s17"));
        assert!(
            ShardId::all().map(|shard| names.slot(shard)).collect::<std::collections::BTreeSet<_>>().len()
                > 250
        );
    }
}
