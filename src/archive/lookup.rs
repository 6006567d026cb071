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
use crate::index::{IndexQuery, SEARCH};
use crate::mover::LeavingEntity;
use crate::objects::damage_error;
use crate::segment::name_segment;

/// Maximum number of rows that are compared with the store at once.
const ROWS_MAX: usize = 256;

/// Maximum number of entities that are back in the store only to be indexed anew.
const REINDEXED_MAX: usize = 1_000;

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

    pub(crate) async fn reinstate(&self, mut bundle: EntityBundle, place: BlockPlace) -> Result<(), Error> {
        let entity = bundle.entity().clone();
        bundle.shed_records(place)?;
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
        let rest = bundle.rest().map(|summary| (bundle.tip().0, summary.clone()));
        self.reinstate(bundle, place).await?;
        self.reindexed.lock().push(LeavingEntity { entity: entity.clone(), rest });
        match self.store.index(entity, seq, entries).await {
            Err(Error::Archived { .. }) => Ok(false),
            outcome => outcome,
        }
    }

    /// Returns the rows of the archive's index that `query` asks for, key by key.
    async fn scan_index(&self, query: IndexQuery<'_>) -> Result<Vec<Vec<Bytes>>, Error> {
        let (objects, tip) = (self.objects()?, self.find_tip().await.inspect_err(count_failure)?);
        let runs = &tip.head.index;
        self.blocks.drop_directories(|place| runs.iter().all(|run| run.directory != place));
        let scans: Vec<_> = runs.iter().map(|run| run.scan(objects, &self.blocks, query)).collect();
        let mut rows = try_join_all(scans).await.inspect_err(count_failure)?.concat();
        rows.sort();
        let keys = rows.chunk_by(|one, other| query.has_same_key(one, other));
        Ok(keys.take(query.keys_max).map(<[_]>::to_vec).collect())
    }

    /// Asks the store first, because a term is in the archive before it leaves the store.
    pub(crate) async fn find_in_both(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        let mut found = BTreeSet::from_iter(self.store.find(term, limit).await?);
        // After a restore, the index has terms of entities that began in the lost time.
        let (prefix, mut from, mut archived) = (build_term_prefix(term), Vec::new(), 0);
        while archived < limit {
            let page = (limit - archived).min(ROWS_MAX);
            let query = IndexQuery { prefix: &prefix, from: &from, keys_max: page, suffix_bytes: 0 };
            let rows: Vec<_> =
                self.scan_index(query).await?.into_iter().map(|mut same| same.swap_remove(0)).collect();
            let owners: Vec<_> = rows.iter().filter_map(|row| read_term_owner(row)).collect();
            let checks: Vec<_> = owners.iter().map(|owner| self.store.has_entity(owner)).collect();
            let exist = try_join_all(checks).await?;
            for (owner, _) in owners.into_iter().zip(exist).filter(|(_, exists)| *exists) {
                found.insert(owner);
                archived += 1;
            }
            let Some(last) = rows.last().filter(|_| rows.len() == page) else { break };
            from = [&last[..], &[0]].concat();
        }
        Ok(found.into_iter().take(limit).collect())
    }

    pub(crate) async fn search_both(
        &self,
        text: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        let mut stored = self.store.search(text, after, limit).await?;
        let (prefix, mut keys_max) = ([&[SEARCH][..], text.as_bytes()].concat(), limit.min(ROWS_MAX));
        let mut from =
            after.map_or_else(Vec::new, |row| [&[SEARCH][..], &*encode_index_row(row), &[1]].concat());
        let (mut found, mut has_outdated) = (BTreeSet::new(), false);
        while found.len() < limit {
            let query = IndexQuery { prefix: &prefix, from: &from, keys_max, suffix_bytes: size_of::<u64>() };
            let keys = self.scan_index(query).await?;
            let checks: Vec<_> = keys.iter().map(|rows| self.read_if_current(rows)).collect();
            let current = try_join_all(checks).await?;
            has_outdated |= current.contains(&None);
            found.extend(current.into_iter().flatten());
            let Some(last) = keys.get(keys_max - 1).and_then(|rows| rows.last()) else { break };
            (from, keys_max) = ([&last[..], &[0]].concat(), ROWS_MAX.min(keys_max * 4));
        }
        // An entity may have come back since the store was asked.
        if has_outdated {
            stored.extend(self.store.search(text, after, limit).await?);
        }
        found.extend(stored);
        Ok(found.into_iter().take(limit).collect())
    }

    /// Reads a row of the search index, of which each copy of its entity has added one; `None` if none of those copies counts.
    async fn read_if_current(&self, copies: &[Bytes]) -> Result<Option<IndexRow>, Error> {
        let Some(([SEARCH, key @ .., 0], _)) = copies[0].split_last_chunk::<{ size_of::<u64>() }>() else {
            return Err(damage_error("the index", "has a malformed row"));
        };
        let row = decode_index_row(key)?;
        let Some(place) = self.store.find_place(&row.entity).await? else { return Ok(None) };
        Ok(copies.iter().any(|copy| copy.ends_with(&place.segment.to_be_bytes())).then_some(row))
    }
}
