//! Rows of the search index as the stores keep them.
//!
//! A row is one key without a value: text, entity and field, each ended by a zero byte, so that rows sort by their text and are found by its
//! beginning. Beside them, each entity has the list of its rows, from which the store knows which ones to remove.

use std::collections::BTreeSet;

use syncline_model::entity::search::IndexEntry;
use syncline_model::id::EntityId;

use crate::{Error, keys, rows};

/// Prefix of the notes that say how far the index of a process is built.
pub const INDEX: &str = "index:";

/// A row of the search index.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexRow {
    /// Words in lower case, separated by spaces.
    pub text: String,
    /// The entity.
    pub entity: EntityId,
    /// The field that holds the text, as a dotted path; empty for the entity's own key.
    pub field: String,
}

impl IndexRow {
    /// Returns its key.
    pub(crate) fn key(&self) -> Vec<u8> {
        encode_key(&self.entity, &self.text, &self.field)
    }

    /// Reads a key.
    pub(crate) fn read(key: &[u8]) -> Result<Self, Error> {
        let parts = || {
            let (text, rest) = split_zero(key)?;
            let (entity, field) = split_zero(rest)?;
            let entity = EntityId::parse(entity).ok()?;
            Some(Self { text: text.to_owned(), entity, field: std::str::from_utf8(field).ok()?.to_owned() })
        };
        parts().ok_or_else(|| rows::corruption_error("the search index"))
    }
}

fn split_zero(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let end = bytes.iter().position(|byte| *byte == 0)?;
    Some((std::str::from_utf8(&bytes[..end]).ok()?, &bytes[end + 1..]))
}

fn encode_key(entity: &EntityId, text: &str, field: &str) -> Vec<u8> {
    [text.as_bytes(), &[0], &keys::entity(entity), field.as_bytes()].concat()
}

/// Encodes the rows of an entity as its list: each key with its length. Empty if there are none.
pub(crate) fn encode_list(entity: &EntityId, entries: &[IndexEntry]) -> Vec<u8> {
    let mut list = Vec::with_capacity(64 * entries.len());
    for entry in entries {
        let key = encode_key(entity, &entry.text, &entry.field);
        list.extend_from_slice(&u32::try_from(key.len()).expect("a key is far below 4 GiB").to_be_bytes());
        list.extend_from_slice(&key);
    }
    debug_assert!(
        read_list(&list).is_some_and(|keys| keys.len() == entries.len()),
        "the rows of {entity} in the search index read otherwise than they were written"
    );
    list
}

/// Reads the keys in the list of an entity.
pub(crate) fn read_list(mut list: &[u8]) -> Option<BTreeSet<&[u8]>> {
    let mut keys = BTreeSet::new();
    while !list.is_empty() {
        let (length, rest) = list.split_first_chunk()?;
        let (key, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        keys.insert(key);
        list = rest;
    }
    Some(keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_reads_as_it_was_written_and_sorts_by_its_text() {
        let row = |text: &str, entity: &str, field: &str| IndexRow {
            text: text.to_owned(),
            entity: EntityId::parse(entity).expect("it is an id"),
            field: field.to_owned(),
        };
        let rows = [
            row("so 1", "order/SO 1", ""),
            row("so 1", "order/SO 1", "number"),
            row("so 1", "supplier/a", "name"),
            row("so 1 a", "order/b", "name"),
            row("so 10", "order/a", "name"),
        ];
        assert!(rows.is_sorted_by_key(IndexRow::key), "exact texts come first");
        for row in rows {
            assert_eq!(IndexRow::read(&row.key()).expect("it is whole"), row);
        }
        for broken in [&b""[..], b"so", b"so\0order", b"so\0order/1", b"so\0order\0field"] {
            assert!(IndexRow::read(broken).is_err(), "{broken:?}");
        }
        assert_eq!(read_list(&[0, 0, 0, 2, 1]), None);
    }
}
