//! The part of archiving that a store does. The archive itself is the crate `syncline-archive`.
//!
//! Of an archived entity, a store keeps only a *stub*: its head, with the place of its [`EntityBundle`]. Lists and counts include stubs.
//! A call that needs more fails with [`Error::Archived`], so that no caller can take the entity for a new one.
//!
//! Thanks to the stubs, creating, listing and counting entities never needs the archive.
//!
//! An entity leaves in one of two ways. One that ended long ago is *archived*. Any other that is idle can *rest*: its stub also has a
//! [`RestSummary`], and its bundle has its timers.

use async_trait::async_trait;
use syncline_model::hash::Hash;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::time::Timestamp;

use crate::{CompactionCounts, Error, IndexRow, Journal, JournalHead, keys};

mod bundle;
mod earlier;
mod reports;
mod rest;

pub use bundle::{EntityBundle, push_item, split_items};
#[doc(hidden)]
pub use earlier::EarlierCopies;
pub(crate) use reports::skip_other_kind;
#[doc(hidden)]
pub use reports::{CountedPart, list_changed_heads};
#[doc(hidden)]
pub use rest::{RestSummary, RestingCount, RestingGroup};

/// Maximum size of an entity that is archived, in bytes. It must come back in one write.
pub const BUNDLE_BYTES_MAX: usize = 32 << 20;

/// The place of a block in the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BlockPlace {
    /// The id of the segment.
    pub segment: u64,
    /// The block's start in the segment, in bytes.
    pub offset: u32,
    /// Its length in bytes.
    pub length: u32,
    /// The first half of its SHA-256.
    pub digest: [u8; 16],
}

impl BlockPlace {
    /// Encodes it in 32 bytes.
    pub fn encode(&self) -> Vec<u8> {
        let Self { segment, offset, length, digest } = self;
        [&segment.to_be_bytes()[..], &offset.to_be_bytes(), &length.to_be_bytes(), digest].concat()
    }

    /// Reads a place from the start of `bytes`, and returns the rest too.
    pub fn read(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (segment, rest) = keys::read_number(bytes)?;
        let (offset, rest) = rest.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (digest, rest) = rest.split_first_chunk()?;
        let (offset, length) = (u32::from_be_bytes(*offset), u32::from_be_bytes(*length));
        Some((Self { segment, offset, length, digest: *digest }, rest))
    }
}

/// One part of a scan. A scan begins at the empty cursor.
#[derive(Debug)]
pub struct ScanPart<T> {
    /// The items found; there may be none although the scan continues.
    pub items: Vec<T>,
    /// The cursor of the next part; `None` at the end.
    pub next: Option<Vec<u8>>,
}

/// An entity that [`crate::OperationsStore::scan_stored`] has found.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScannedHead {
    /// Its head.
    pub head: JournalHead,
    /// True if it has ended and is archived. Reports that count it must load it from there.
    pub is_archived: bool,
}

impl ScanPart<ScannedHead> {
    /// Keeps the entities that have ended and are not archived.
    pub(crate) fn into_ended(self) -> ScanPart<JournalHead> {
        let ended = self.items.into_iter().filter(|found| found.head.ended && !found.is_archived);
        ScanPart { items: ended.map(|found| found.head).collect(), next: self.next }
    }
}

/// Scans a store by its lists of heads. A cursor is the kind to read, and the last key read of it.
pub(crate) async fn scan_by_kind(
    store: &(impl crate::OperationsStore + ?Sized),
    cursor: &[u8],
) -> Result<ScanPart<ScannedHead>, Error> {
    const PAGE: usize = 256;
    let cursor = String::from_utf8_lossy(cursor);
    let (kind, after) = cursor.split_once('/').map_or((&*cursor, None), |(kind, key)| (kind, Some(key)));
    let heads = if kind.is_empty() { Vec::new() } else { store.heads(kind, after, PAGE).await? };
    let next = match heads.get(PAGE - 1) {
        Some(last) => Some(format!("{kind}/{}", last.entity.key())),
        None => store.census().await?.into_keys().map(|(other, _)| other).find(|other| **other > *kind),
    };
    let items = heads.into_iter().map(|head| ScannedHead { head, is_archived: false }).collect();
    Ok(ScanPart { items, next: next.map(String::into_bytes) })
}

/// A resting entity with a timer.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WakeUp {
    /// The time of its earliest timer.
    pub at: Timestamp,
    /// The entity.
    pub entity: EntityId,
}

/// A store from which entities can move to an archive. Scans cover the shards acquired through this handle.
#[async_trait]
pub trait ArchivingStore: Journal {
    /// Scans the entities that have ended and are not archived.
    async fn scan_ended(&self, cursor: Vec<u8>) -> Result<ScanPart<JournalHead>, Error>;
    /// Returns all data of an ended entity; `None` if it is archived, has an effect, a timer or an open exception, or is larger than
    /// [`BUNDLE_BYTES_MAX`].
    async fn read_bundle(&self, entity: &EntityId) -> Result<Option<EntityBundle>, Error>;
    /// Replaces an entity by its stub. Returns false and writes nothing if the store has anything of it that `bundle` lacks. Refused under
    /// an old epoch.
    async fn evict(&self, epoch: Epoch, bundle: EntityBundle, place: BlockPlace) -> Result<bool, Error>;
    /// Replaces a stub by its entity, if it still names `place`. Needs no epoch, because the entity reads the same before and after.
    async fn reinstate(&self, bundle: EntityBundle, place: BlockPlace) -> Result<(), Error>;
    /// Writes the stub of an entity that the store has lost, or of which it has an earlier stub, and returns true. Adds those of the daily
    /// `counts` whose record numbers are new to the store. An entity that is in the store itself stays as it is.
    async fn relink(
        &self,
        bundle: EntityBundle,
        place: BlockPlace,
        counts: Vec<(u64, String)>,
    ) -> Result<bool, Error>;
    /// Returns the place of an entity, if it is archived.
    async fn find_place(&self, entity: &EntityId) -> Result<Option<BlockPlace>, Error>;
    /// Scans the keys of the search terms whose entities are archived. No entity lists its terms, so they follow it later.
    async fn scan_archived_terms(&self, cursor: Vec<u8>) -> Result<ScanPart<Vec<u8>>, Error>;
    /// Removes search terms by their keys.
    async fn remove_terms(&self, terms: Vec<Vec<u8>>) -> Result<(), Error>;
    /// Like [`crate::OperationsStore::compact`], but deletes records only of the processes `kinds`.
    async fn compact_only(
        &self,
        now: Timestamp,
        ended_before: Timestamp,
        kinds: &[String],
    ) -> Result<CompactionCounts, Error>;
    /// Keeps releases from starting that would not see stubs.
    async fn exclude_older_releases(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Keeps releases from starting that would not see resting entities.
    #[doc(hidden)]
    async fn allow_resting(&self) -> Result<(), Error> {
        Ok(())
    }
    /// Like [`Self::read_bundle`], but for an entity that may be open and have timers. Its bundle leaves a stub with `summary`.
    #[doc(hidden)]
    async fn read_resting(&self, _: &EntityId, _summary: RestSummary) -> Result<Option<EntityBundle>, Error> {
        Ok(None)
    }
    /// Returns up to `limit` resting entities with a timer that is due by `until`: of the shards acquired through this handle, or of all.
    #[doc(hidden)]
    async fn list_waking(
        &self,
        _until: Timestamp,
        _limit: usize,
        _of_all: bool,
    ) -> Result<Vec<WakeUp>, Error> {
        Ok(Vec::new())
    }
    /// Returns the copies with the old records of an entity, or [`Error::Archived`].
    #[doc(hidden)]
    async fn find_earlier(&self, _: &EntityId) -> Result<EarlierCopies, Error> {
        Ok(EarlierCopies::default())
    }
    /// Returns the number and the hash of an entity's last record, if it rests.
    #[doc(hidden)]
    async fn find_resting_tip(&self, _: &EntityId) -> Result<Option<(u64, Hash)>, Error> {
        Ok(None)
    }
    /// Returns false if the store has neither an entity nor its stub.
    #[doc(hidden)]
    async fn has_entity(&self, _: &EntityId) -> Result<bool, Error> {
        Ok(true)
    }
    /// Leaves an archived entity out of [`crate::OperationsStore::scan_stored`] from now on, if that makes scans cheaper. Only after
    /// [`Self::allow_resting`].
    #[doc(hidden)]
    async fn set_aside(&self, _: &EntityId) -> Result<(), Error> {
        Ok(())
    }
}

/// Returns the prefix of the keys of a search term.
pub fn build_term_prefix(term: &str) -> Vec<u8> {
    keys::term(term)
}

/// Returns the entity in the key of a search term.
pub fn read_term_owner(key: &[u8]) -> Option<EntityId> {
    keys::read_entity(keys::read_text(key)?.1)
}

/// Returns the key of a row of the search index. Keys sort like rows.
pub fn encode_index_row(row: &IndexRow) -> Vec<u8> {
    row.key()
}

/// Reads a key written by [`encode_index_row`].
pub fn decode_index_row(key: &[u8]) -> Result<IndexRow, Error> {
    IndexRow::read(key)
}
