//! Finds and reads archived entities, and brings them back.

use std::collections::BTreeSet;

use bytes::Bytes;
use futures::future::try_join_all;
use syncline_base::telemetry;
use syncline_journal::archive::{
    BlockPlace, EntityBundle, build_term_prefix, decode_index_row, encode_index_row, read_term_owner,
};
use syncline_journal::{Append, AppendResult, Error, IndexRow};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::EntityId;

use crate::ArchivedJournal;
use crate::objects::damage_error;
use crate::segment::name_segment;

/// Begins the rows of the search index. They sort after all terms, whose first byte is that of a length.
const SEARCH: u8 = 0xff;

/// Maximum number of rows that are compared with the store at once.
const ROWS_MAX: usize = 256;

/// Maximum number of entities that are back in the store only to be indexed anew.
const REINDEXED_MAX: usize = 1_000;

/// Encodes a row of the search index. It counts only while its entity's stub names `segment`.
pub(crate) fn encode_search_row(key: &[u8], segment: u64) -> Bytes {
    [&[SEARCH][..], key, &[0], &segment.to_be_bytes()].concat().into()
}

fn count_failure(_: &Error) {
    telemetry::count_archive_failures("read", 1);
}

impl ArchivedJournal {
    pub(crate) async fn fetch(&self, entity: &EntityId, place: BlockPlace) -> Result<EntityBundle, Error> {
        let items = self.blocks.read(self.objects()?, place).await.inspect_err(count_failure)?;
        let lacks = || damage_error(&name_segment(place.segment), &format!("lacks {entity}"));
        EntityBundle::find(&items, entity).ok_or_else(lacks)
    }

    /// Brings an entity back for an append. A duplicate gets its first answer instead, so that a repeated import does not fill the store.
    pub(crate) async fn prepare_append(
        &self,
        append: &Append,
        place: BlockPlace,
    ) -> Result<Option<AppendResult>, Error> {
        let bundle = self.fetch(&append.entity, place).await?;
        if let Some(answer) = bundle.find_answer(append)? {
            return Ok(Some(AppendResult::Duplicate(answer)));
        }
        self.reinstate(bundle, place).await.map(|()| None)
    }

    async fn reinstate(&self, bundle: EntityBundle, place: BlockPlace) -> Result<(), Error> {
        let entity = bundle.entity().clone();
        self.store.reinstate(bundle, place).await?;
        if self.store.find_place(&entity).await? == Some(place) {
            return Err(Error::Unavailable(format!("{entity} did not come back from the archive")));
        }
        telemetry::count_archived(entity.kind(), "returned");
        Ok(())
    }

    /// Replaces the search entries of an archived entity, by way of the store.
    pub(crate) async fn index_archived(
        &self,
        entity: &EntityId,
        place: BlockPlace,
        seq: u64,
        entries: &[IndexEntry],
    ) -> Result<bool, Error> {
        let bundle = self.fetch(entity, place).await?;
        if bundle.is_indexed_as(seq, entries) {
            return Ok(true);
        }
        let full =
            Some(self.reindexed.lock()).filter(|all| all.len() >= REINDEXED_MAX).map(|all| all.clone());
        if let Some(full) = full {
            Box::pin(self.archive_again(&full)).await?;
            self.reindexed.lock().clear();
        }
        self.reinstate(bundle, place).await?;
        self.reindexed.lock().push(entity.clone());
        match self.store.index(entity, seq, entries).await {
            Err(Error::Archived { .. }) => Ok(false),
            outcome => outcome,
        }
    }

    /// Returns up to `limit` rows of the archive's index that begin with `prefix`, from `from` on.
    async fn scan_index(&self, prefix: &[u8], from: &[u8], limit: usize) -> Result<Vec<Bytes>, Error> {
        let (source, range) = ((self.objects()?, &self.blocks), (prefix, from.max(prefix)));
        let tip = self.find_tip().await.inspect_err(count_failure)?;
        let scans: Vec<_> = tip.head.index.iter().map(|run| run.scan(source, range, limit)).collect();
        let rows: BTreeSet<_> =
            try_join_all(scans).await.inspect_err(count_failure)?.into_iter().flatten().collect();
        Ok(rows.into_iter().take(limit).collect())
    }

    /// Asks the store first, because a term is in the archive before it leaves the store.
    pub(crate) async fn find_in_both(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let mut found = BTreeSet::from_iter(self.store.find(term, limit).await?);
        let rows = self.scan_index(&build_term_prefix(term), &[], limit).await?;
        found.extend(rows.iter().filter_map(|row| read_term_owner(row)));
        Ok(found.into_iter().take(limit).collect())
    }

    pub(crate) async fn search_both(
        &self,
        text: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let mut stored = self.store.search(text, after, limit).await?;
        let (prefix, page) = ([&[SEARCH][..], text.as_bytes()].concat(), limit.min(ROWS_MAX));
        let mut from =
            after.map_or_else(Vec::new, |row| [&[SEARCH][..], &*encode_index_row(row), &[1]].concat());
        let (mut found, mut has_outdated) = (BTreeSet::new(), false);
        while found.len() < limit {
            let rows = self.scan_index(&prefix, &from, page).await?;
            let checks: Vec<_> = rows.iter().map(|row| self.read_if_current(row)).collect();
            let current = try_join_all(checks).await?;
            has_outdated |= current.contains(&None);
            found.extend(current.into_iter().flatten());
            let Some(last) = rows.last().filter(|_| rows.len() == page) else { break };
            from = [&last[..], &[0]].concat();
        }
        // An entity may have come back since the store was asked.
        if has_outdated {
            stored.extend(self.store.search(text, after, limit).await?);
        }
        found.extend(stored);
        Ok(found.into_iter().take(limit).collect())
    }

    /// Reads a row of the search index; `None` if it belongs to a copy of its entity that no longer counts.
    async fn read_if_current(&self, encoded: &[u8]) -> Result<Option<IndexRow>, Error> {
        let Some(([SEARCH, key @ .., 0], segment)) = encoded.split_last_chunk() else {
            return Err(damage_error("the index", "has a malformed row"));
        };
        let row = decode_index_row(key)?;
        let place = self.store.find_place(&row.entity).await?;
        Ok(place.is_some_and(|place| place.segment == u64::from_be_bytes(*segment)).then_some(row))
    }
}
