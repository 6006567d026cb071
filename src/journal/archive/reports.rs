//! Reads for periodic tasks, whose cost must not grow with the number of resting entities.

use std::sync::Arc;

use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::RestingCount;
use crate::{Error, JournalHead, OperationsStore};

/// One part of [`OperationsStore::scan_counted`].
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct CountedPart {
    /// Entities that do not rest.
    pub heads: Vec<JournalHead>,
    /// Entities that rest.
    pub resting: Vec<RestingCount>,
    /// The cursor of the next part; `None` at the end.
    pub next: Option<Vec<u8>>,
}

/// Returns a key just behind all entities of the kind of `entity`, unless that kind is one of `kinds`.
pub(crate) fn skip_other_kind(entity: &EntityId, kinds: &[Arc<str>]) -> Option<Vec<u8>> {
    let is_wanted = kinds.iter().any(|kind| **kind == *entity.kind());
    (!is_wanted).then(|| [entity.kind().as_bytes(), &[b'/' + 1]].concat())
}

/// Like [`OperationsStore::heads`], but leaves out the resting entities if the last records of all of them are dated before `since`.
///
/// # Errors
/// If the store does not answer.
#[doc(hidden)]
pub async fn list_changed_heads(
    store: &(impl OperationsStore + ?Sized),
    (kind, since): (&str, Timestamp),
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<JournalHead>, Error> {
    let can_skip = |newest: Option<Timestamp>| newest.is_some_and(|newest| newest < since);
    if can_skip(store.find_newest_resting(Some(kind)).await?) {
        let heads = store.list_stored_heads(kind, after, limit).await?;
        // A newer one may have left just before its shard was read.
        if can_skip(store.find_newest_resting(Some(kind)).await?) {
            return Ok(heads);
        }
    }
    store.heads(kind, after, limit).await
}
