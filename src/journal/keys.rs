//! Keys and basic values for stores of plain bytes. Each function builds or reads one kind of entry.
//!
//! Keys of an entity begin with its shard, so that related data is stored together, and end with the part that orders it. Numbers are big
//! endian; times are shifted to be unsigned. Ids contain no control characters, so a zero byte ends them; free text is preceded by its
//! length.

use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::time::Timestamp;

/// Returns `order/SO-1001\0`. Keys sort like [`EntityId`], because `/` is below every character that a kind may contain.
pub(super) fn entity(entity: &EntityId) -> Vec<u8> {
    let mut key = Vec::with_capacity(entity.kind().len() + entity.key().len() + 2);
    push_entity(&mut key, entity);
    key
}

/// Returns the shard and [`entity`], the owner with which every key of an entity's data begins. Reserves `room` more bytes.
pub(super) fn owner_prefix(entity: &EntityId, room: usize) -> Vec<u8> {
    let mut key = Vec::with_capacity(2 + entity.kind().len() + entity.key().len() + 2 + room);
    key.extend_from_slice(&entity.shard().0.to_be_bytes());
    push_entity(&mut key, entity);
    key
}

/// Returns the [`owner_prefix`] with which `key` begins, without checking it.
pub(super) fn find_owner_prefix(key: &[u8]) -> Option<&[u8]> {
    key.get(..2 + key.get(2..)?.iter().position(|byte| *byte == 0)? + 1)
}

fn push_entity(key: &mut Vec<u8>, entity: &EntityId) {
    let has_zero = |text: &str| text.as_bytes().contains(&0);
    debug_assert!(
        !has_zero(entity.kind()) && !has_zero(entity.key()),
        "a zero ends the key of an entity too early"
    );
    key.extend_from_slice(entity.kind().as_bytes());
    key.push(b'/');
    key.extend_from_slice(entity.key().as_bytes());
    key.push(0);
}

/// Returns the key of a record: owner and sequence number.
pub(super) fn record(owned: &[u8], seq: u64) -> Vec<u8> {
    join(owned, &seq.to_be_bytes())
}

/// Returns the key of an effect: owner and effect id.
pub(super) fn effect(owned: &[u8], effect: EffectId) -> Vec<u8> {
    let mut key = join(owned, &effect.seq.to_be_bytes());
    key.extend_from_slice(&effect.n.to_be_bytes());
    key
}

/// Returns the key of a timer: owner and name.
pub(super) fn timer_key(owned: &[u8], name: &str) -> Vec<u8> {
    join(owned, name.as_bytes())
}

/// Returns the key of a deduplication entry: owner, scope and id.
pub(super) fn dedup(owned: &[u8], scope: &str, id: &str) -> Vec<u8> {
    let mut key = Vec::with_capacity(owned.len() + 4 + scope.len() + id.len());
    key.extend_from_slice(owned);
    push_text(&mut key, scope);
    key.extend_from_slice(id.as_bytes());
    key
}

/// Returns the key in an index by time: the time, then the key of the indexed row.
pub(super) fn time_key(time: Timestamp, key: &[u8]) -> Vec<u8> {
    join(&time_bytes(time), key)
}

/// Returns the prefix of the keys of a connector's waiting effects.
pub(super) fn connector(connector: &str) -> Vec<u8> {
    let mut key = Vec::with_capacity(4 + connector.len());
    push_text(&mut key, connector);
    key
}

/// Returns the key in the index of due effects: connector, time, and the effect's key.
pub(super) fn effect_due(connector: &str, time: Timestamp, effect: &[u8]) -> Vec<u8> {
    let mut key = Vec::with_capacity(4 + connector.len() + 8 + effect.len());
    push_text(&mut key, connector);
    key.extend_from_slice(&time_bytes(time));
    key.extend_from_slice(effect);
    key
}

/// Returns the prefix of the keys of a search term.
pub(super) fn term(term: &str) -> Vec<u8> {
    let mut key = Vec::with_capacity(4 + term.len());
    push_text(&mut key, term);
    key
}

/// Begins the keys of the search index. It sorts after all terms, whose first byte is that of a length.
pub(super) const INDEXED: u8 = 0xff;

/// Begins the keys of the lists that say which rows an entity has in the search index.
pub(super) const INDEX_LIST: u8 = 0xfe;

/// Returns the key under which a row of the search index is stored in the table of terms.
pub(super) fn index_key(row: &[u8]) -> Vec<u8> {
    join(&[INDEXED], row)
}

/// Returns the key of the list of an entity's rows in the search index, among the terms.
pub(super) fn index_list(entity: &EntityId) -> Vec<u8> {
    join(&[INDEX_LIST], &self::entity(entity))
}

/// Returns the key of a note, such as an operator's override, among the store's own properties.
pub(super) fn note(key: &str) -> Vec<u8> {
    [b"order:", key.as_bytes()].concat()
}

/// Reads a key written by [`note`].
pub(super) fn read_note(key: &[u8]) -> Option<&[u8]> {
    key.strip_prefix(b"order:")
}

/// Returns the key of a process definition: kind and version.
pub(super) fn definition(kind: &str, version: u32) -> Vec<u8> {
    let mut key = connector(kind);
    key.extend_from_slice(&version.to_be_bytes());
    key
}

/// Used in place of a kind for the counters of the balance. No kind contains this character.
pub(super) const TALLIES: &str = "~";

/// Used in place of a kind for the daily counters of processes.
pub(super) const COUNTS: &str = "~day";

/// Used in place of a kind for the counters of resting entities, which follow from their stubs.
pub(super) const RESTING: &str = "~rest";

/// Returns true for the key of a counter that is not part of the census, and so cannot be recomputed from other data in the store.
pub(super) fn is_own_counter(key: &[u8]) -> bool {
    read_text(key).is_some_and(|(kind, _)| matches!(kind, TALLIES | COUNTS))
}

/// Returns the key of a counter: kind and status.
pub(super) fn status(kind: &str, status: &str) -> Vec<u8> {
    let mut key = connector(kind);
    key.extend_from_slice(status.as_bytes());
    key
}

/// Encodes the epoch and the holder of a shard.
pub(super) fn encode_epoch(epoch: Epoch, node: Option<&NodeId>) -> Vec<u8> {
    let mut value = epoch.0.to_be_bytes().to_vec();
    value.push(u8::from(node.is_some()));
    value.extend_from_slice(node.map_or(&[][..], |node| node.0.as_bytes()));
    debug_assert_eq!(read_epoch(&value), Some((epoch, node.is_some())), "an epoch must read back as written");
    value
}

/// Reads the epoch of a shard, and whether it is held.
pub(super) fn read_epoch(value: &[u8]) -> Option<(Epoch, bool)> {
    let (epoch, rest) = read_number(value)?;
    Some((Epoch(epoch), *rest.first()? == 1))
}

/// Reads the epoch and the holder of a shard.
pub(super) fn read_holder(value: &[u8]) -> Option<(Epoch, Option<NodeId>)> {
    let (epoch, rest) = read_number(value)?;
    let (held, name) = rest.split_first()?;
    let name = std::str::from_utf8(name).ok()?;
    Some((Epoch(epoch), (*held == 1).then(|| NodeId(name.into()))))
}

/// Returns the key of a shard's epoch.
pub(super) fn shard(shard: ShardId) -> [u8; 2] {
    shard.0.to_be_bytes()
}

/// Encodes a time as bytes that sort like the times.
pub(super) fn time_bytes(time: Timestamp) -> [u8; 8] {
    (time.0.cast_unsigned() ^ (1 << 63)).to_be_bytes()
}

/// Reads a time from the start of `bytes`, and returns the rest too.
pub(super) fn read_time(bytes: &[u8]) -> Option<(Timestamp, &[u8])> {
    let (shifted, rest) = read_number(bytes)?;
    Some((Timestamp((shifted ^ (1 << 63)).cast_signed()), rest))
}

/// Reads a number of 8 bytes from the start of `bytes`, and returns the rest too.
pub(super) fn read_number(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (first, rest) = bytes.split_first_chunk()?;
    Some((u64::from_be_bytes(*first), rest))
}

/// Reads a text with its length from the start of `bytes`, and returns the rest too.
pub(super) fn read_text(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (text, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    Some((std::str::from_utf8(text).ok()?, rest))
}

/// Reads a key written by [`entity`].
pub(super) fn read_entity(bytes: &[u8]) -> Option<EntityId> {
    EntityId::parse(std::str::from_utf8(bytes.strip_suffix(&[0])?).ok()?).ok()
}

/// Reads the owner from the start of a key that begins with [`owner_prefix`], and returns the rest too. `None` if it is invalid or in the wrong
/// shard.
pub(super) fn read_owner(bytes: &[u8]) -> Option<(EntityId, &[u8])> {
    let (shard, rest) = bytes.split_first_chunk()?;
    let end = rest.iter().position(|byte| *byte == 0)? + 1;
    let entity = read_entity(&rest[..end])?;
    (entity.shard().0 == u16::from_be_bytes(*shard)).then_some((entity, &rest[end..]))
}

/// Returns the smallest key above all keys that begin with `prefix`; `None` if there is none.
pub(super) fn prefix_end(prefix: &[u8]) -> Option<Vec<u8>> {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            return Some(end);
        }
    }
    None
}

/// Appends `text`, preceded by its length.
pub(super) fn push_text(bytes: &mut Vec<u8>, text: &str) {
    let length = u32::try_from(text.len()).expect("texts are far below 4 GiB");
    bytes.extend_from_slice(&length.to_be_bytes());
    bytes.extend_from_slice(text.as_bytes());
}

fn join(first: &[u8], second: &[u8]) -> Vec<u8> {
    let mut key = Vec::with_capacity(first.len() + second.len() + 2);
    key.extend_from_slice(first);
    key.extend_from_slice(second);
    key
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn id() -> impl Strategy<Value = EntityId> {
        let key = "(@[a-z-]{1,2}:)?[!-?A-~ä][!-~ä]{0,3}";
        ("[a-z][a-z0-9_]{0,3}", key).prop_map(|(kind, key)| EntityId::new(&kind, &key).expect("legal"))
    }

    proptest! {
        #[test]
        fn entities_sort_as_their_keys(a in id(), b in id()) {
            prop_assert_eq!(a.cmp(&b), entity(&a).cmp(&entity(&b)));
            prop_assert_eq!(read_entity(&entity(&a)), Some(a));
        }

        #[test]
        fn times_sort_as_their_bytes(a: i64, b: i64) {
            let (a, b) = (Timestamp(a), Timestamp(b));
            prop_assert_eq!(a.cmp(&b), time_bytes(a).cmp(&time_bytes(b)));
            let bytes = time_bytes(a);
            prop_assert_eq!(read_time(&bytes), Some((a, &[][..])));
        }

        #[test]
        fn the_end_of_a_prefix_is_above_all_that_begin_with_it(prefix: Vec<u8>, rest: Vec<u8>) {
            let mut key = prefix.clone();
            key.extend(rest);
            prop_assert!(prefix_end(&prefix).is_none_or(|end| key < end && !end.starts_with(&prefix)));
        }
    }
}
