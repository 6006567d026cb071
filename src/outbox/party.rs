//! Tells on whose behalf an effect is sent.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use syncline_model::outbox::OutboxRow;

/// The effects that share a turn: those of one process, which belongs to one company, on behalf of one source.
///
/// A row does not name its source, so it is read from the beginnings of the entity's key and of the correlation id: `outlet` for
/// `order/outlet-32`, and for the buyer that this order asks. The party is thus the same on every node, and after a restart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TurnParty(u64);

impl TurnParty {
    /// Returns the party of an effect.
    pub(super) fn of(row: &OutboxRow) -> Self {
        let flow = row.correlation_id.split_once('/').map_or(&*row.correlation_id, |(_, key)| key);
        let names = (row.entity.kind(), find_prefix(row.entity.key()), find_prefix(flow));
        Self(BuildHasherDefault::<DefaultHasher>::default().hash_one(names))
    }
}

/// Returns the name with which a key begins, after its region: `shop` of `shop-1001`, `shop:1001` and `shop1001`. Numbers, hashes and UUIDs
/// have none.
fn find_prefix(key: &str) -> Option<&str> {
    let key = key.strip_prefix('@').and_then(|key| key.split_once(':')).map_or(key, |(_, key)| key);
    let name = key.find(['-', ':']).map_or_else(
        || Some(key.trim_end_matches(|letter: char| letter.is_ascii_digit())).filter(|name| is_word(name)),
        |end| Some(&key[..end]),
    )?;
    let is_hash = name.len() >= 8 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_name = name.starts_with(|letter: char| letter.is_ascii_alphabetic()) && !is_hash;
    (is_name && key.len() > name.len() + usize::from(!is_word(name))).then_some(name)
}

fn is_word(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_names_its_source_and_a_number_or_a_hash_does_not() {
        for key in ["shop-1001", "shop:customer:7", "shop1001", "@eu:shop-A-1"] {
            assert_eq!(find_prefix(key), Some("shop"), "{key}");
        }
        assert_eq!(find_prefix("shop_2-1001"), Some("shop_2"));
        for key in
            ["", "1001", "2027-1", "shop", "b5fc85e55755f9e0", "deadbeef-0000-4000-8000-00000000cafe", "ä1"]
        {
            assert_eq!(find_prefix(key), None, "{key}");
        }
    }
}
