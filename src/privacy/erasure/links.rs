//! Follows `personal.of` from a person to their entities.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::id::EntityId;
use syncline_actors::process::personal::is_erased;
use syncline_api::{ErasureReport, PersonItemFate};
use syncline_journal::Error;

use super::{Eraser, ErasureCase};

/// The entities that belong to each entity.
type OwnedEntities = BTreeMap<EntityId, Vec<EntityId>>;

/// Adds all entities that belong to those in `own`, each after its owner.
pub(super) fn follow_links(links: &OwnedEntities, mut own: Vec<EntityId>) -> Vec<EntityId> {
    let (mut known, mut next): (BTreeSet<_>, usize) = (own.iter().cloned().collect(), 0);
    while let Some(owner) = own.get(next) {
        let found = links.get(owner).cloned().unwrap_or_default();
        own.extend(found.into_iter().filter(|member| known.insert(member.clone())));
        next += 1;
    }
    own
}

impl Eraser {
    pub(super) async fn read_links(&self) -> Result<OwnedEntities, Error> {
        let mut links = OwnedEntities::new();
        for kind in self.catalog.names() {
            let Some((_, rules)) = self.find_rules(kind).filter(|(_, rules)| rules.of.is_some()) else {
                continue;
            };
            for entity in self.list_entities(kind).await? {
                for owner in rules.list_owners(&entity, &self.store.load_history(&entity).await?.state) {
                    links.entry(owner).or_default().push(entity.clone());
                }
                tokio::task::yield_now().await;
            }
        }
        Ok(links)
    }

    /// Returns true if an entity exists, or one that belongs to it.
    pub async fn has_records(&self, entity: &EntityId) -> Result<bool, Error> {
        Ok(self.store.load_history(entity).await?.state.seq > 0
            || self.read_links().await?.contains_key(entity))
    }

    /// Returns the last erasure of each person who has a readable entity again, with the first such entity. New entities of a person
    /// whose record is reusable do not count.
    pub async fn list_returned(&self) -> Result<Vec<(ErasureReport, EntityId)>, Error> {
        let (mut cases, mut people, mut returned) = (self.list_cases().await?, BTreeSet::new(), Vec::new());
        cases.retain(|case| case.report.erased_at.is_some() && people.insert(case.report.person.clone()));
        if cases.is_empty() {
            return Ok(returned);
        }
        let links = self.read_links().await?;
        for ErasureCase { report, entities, .. } in cases {
            let may_return = entities.first().is_some_and(|person| self.is_reusable(person));
            let own = if may_return { entities } else { follow_links(&links, entities) };
            for entity in own {
                let (record, state) = (entity.to_string(), self.store.load_history(&entity).await?.state);
                let is_retained = report
                    .items
                    .iter()
                    .any(|item| item.record == record && item.fate == PersonItemFate::Retained);
                if state.seq > 0 && !is_erased(&state) && !is_retained && !self.is_reusable(&entity) {
                    returned.push((report, entity));
                    break;
                }
            }
        }
        Ok(returned)
    }

    fn is_reusable(&self, entity: &EntityId) -> bool {
        self.find_rules(entity.kind()).is_some_and(|(_, rules)| rules.is_reusable)
    }
}
