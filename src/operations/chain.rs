//! Finds the records that belong together, such as an order, its invoice and that invoice's payments.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use syncline_actors::decide::ViewedEntity;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::search::SearchQuery;
use syncline_api::Refusal;

use super::sight::AT_ONCE;
use super::{OperationsService, store_refusal};

/// Maximum number of records in a chain.
const CHAIN_MAX: usize = 200;

/// Maximum number of rows of the search index that are read for one text.
const ROWS_MAX: usize = 5_000;

/// A record and those that belong to it.
pub(super) struct Chain {
    /// The records that the caller may see, oldest first. They are not masked.
    pub(super) members: Vec<(EntityId, State)>,
    /// True if there are more than [`CHAIN_MAX`].
    pub(super) is_cut: bool,
}

impl OperationsService {
    /// Follows the links of a record, and theirs. Only its own links may lead into a process that the chain has already: an invoice has its
    /// payments, but not their other invoices.
    pub(super) async fn load_chain(&self, id: &EntityId) -> Result<Chain, Refusal> {
        let mut members = vec![(id.clone(), self.load_state(id).await?)];
        let (mut followed, mut is_cut) = (0, false);
        while followed < members.len() {
            let viewed = members[followed..].iter().filter_map(|(id, state)| self.view_entity(id, state));
            let mut linked: BTreeSet<EntityId> = viewed.flat_map(|viewed| viewed.list_related()).collect();
            linked.retain(|link| {
                link != id && (followed == 0 || members.iter().all(|(known, _)| known.kind() != link.kind()))
            });
            followed = members.len();
            is_cut |= linked.len() > CHAIN_MAX - followed;
            let linked: Vec<EntityId> = linked.into_iter().take(CHAIN_MAX - followed).collect();
            members.extend(self.load_existing(&linked).await?);
        }
        members.sort_by_key(|(_, state)| state.began_at);
        Ok(Chain { members, is_cut })
    }

    /// Loads those of `ids` that exist and that the caller may see.
    pub(super) async fn load_existing(&self, ids: &[EntityId]) -> Result<Vec<(EntityId, State)>, Refusal> {
        let mut loaded = Vec::new();
        for some in ids.chunks(AT_ONCE) {
            let loads: Vec<_> = some.iter().map(|id| self.load_if_served(id)).collect();
            loaded.extend(try_join_all(loads).await?.into_iter().flatten());
        }
        Ok(loaded)
    }

    async fn load_if_served(&self, id: &EntityId) -> Result<Option<(EntityId, State)>, Refusal> {
        match self.load_visible(id).await {
            // Its process is unknown, or its region is not served.
            Err(Refusal::NotFound(_)) => Ok(None),
            loaded => Ok(loaded?.map(|state| (id.clone(), state))),
        }
    }

    /// Returns the entities of a process that the search index has for a text, hidden ones too, and whether there may be more.
    pub(super) async fn search_process(
        &self,
        process: &str,
        text: &str,
    ) -> Result<(Vec<EntityId>, bool), Refusal> {
        let (mut found, mut is_cut, mask) = (BTreeSet::new(), false, self.mask());
        for prefix in list_prefixes(text) {
            let rows =
                self.journal.search(&prefix, None, ROWS_MAX).await.map_err(|error| store_refusal(&error))?;
            is_cut |= rows.len() >= ROWS_MAX;
            let rows = rows.into_iter().filter(|row| {
                row.entity.kind() == process
                    && !mask.covers(&row.field)
                    && !super::search::is_amount(&row.field)
            });
            found.extend(rows.map(|row| row.entity));
        }
        Ok((found.into_iter().collect(), is_cut))
    }

    /// Pairs an entity with its process; `None` if this node lacks that version.
    pub(super) fn view_entity<'v>(&'v self, id: &'v EntityId, state: &'v State) -> Option<ViewedEntity<'v>> {
        let process = self.host().catalog().find_governing(id.kind(), state.version)?;
        Some(ViewedEntity { process, id, state, at: self.clock.now() })
    }
}

/// Returns a text as the index has it, with umlauts in both spellings: banks write `MUELLER` for Müller.
fn list_prefixes(text: &str) -> BTreeSet<String> {
    let text = text.to_lowercase();
    let joined = text.replace("ae", "ä").replace("oe", "ö").replace("ue", "ü");
    let apart = text.replace('ä', "ae").replace('ö', "oe").replace('ü', "ue");
    [text, joined, apart]
        .iter()
        .filter_map(|text| SearchQuery::parse(text)?.prefixes().into_iter().next())
        .collect()
}
