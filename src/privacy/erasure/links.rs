//! Follows `personal.of` from a person to their entities, and finds what has come since their erasure.

use std::collections::BTreeSet;

use syncline_actors::envelope::{Body, Event};
use syncline_actors::id::EntityId;
use syncline_actors::process::personal::{ERASURE_EVENT, describe_erased, is_erased};
use syncline_api::{ErasureReport, PersonItemFate};
use syncline_journal::rollback::Rollback;
use syncline_journal::{Error, OperationsStore as _};

use super::mentions::{FreshIndex, IndexLink, IndexScope};
use super::{Eraser, ErasureCase};

impl Eraser {
    /// Adds all entities that belong to those in `own`, each after its owner.
    pub(super) async fn follow_links(
        &self,
        index: &FreshIndex<'_>,
        mut own: Vec<EntityId>,
    ) -> Result<Vec<EntityId>, Error> {
        let (mut known, mut next): (BTreeSet<_>, usize) = (own.iter().cloned().collect(), 0);
        while let Some(owner) = own.get(next).cloned() {
            for member in index.find_linked(IndexLink::Owner(&owner)).await? {
                let Some((_, rules)) = self.find_rules(member.kind()) else { continue };
                let state = self.store.load_history(&member).await?.state;
                if state.seq > 0
                    && rules.list_owners(&member, &state).contains(&owner)
                    && known.insert(member.clone())
                {
                    own.push(member);
                }
            }
            next += 1;
        }
        Ok(own)
    }

    /// Returns true if an entity exists, or one that belongs to it.
    pub async fn has_records(&self, entity: &EntityId) -> Result<bool, Error> {
        Ok(self.store.load_history(entity).await?.state.seq > 0
            || self.follow_links(&self.open_index(IndexScope::All).await?, vec![entity.clone()]).await?.len()
                > 1)
    }

    /// Brings the erased entities that a restore has taken back to the states in which they were erased. Needs the lock, and must come
    /// before they are erased again, which replaces those states.
    pub async fn catch_up(&self) -> Result<(), Error> {
        let restores = Rollback::list(&self.store.notes().await?)?.len();
        if restores == 0 {
            return Ok(());
        }
        for entity in self.list_cases().await?.iter().flat_map(|case| &case.entities) {
            if let Some(erased) = self.store.find_lost_state(entity).await? {
                let event = Body::Event(Event { name: ERASURE_EVENT.into(), data: describe_erased(&erased) });
                self.send(entity, format!("{ERASURE_EVENT}.restore.{restores}"), event).await?;
            }
        }
        Ok(())
    }

    /// Makes the erasures due for whose entities something has arrived since: those `among`, or all. Needs the lock.
    pub async fn schedule_late(&self, among: Option<&BTreeSet<EntityId>>) -> Result<(), Error> {
        if among.is_some_and(BTreeSet::is_empty) {
            return Ok(());
        }
        let (mut cases, mut seen) = (self.list_cases().await?, BTreeSet::new());
        cases.retain(|case| case.report.erased_at.is_some());
        if cases.is_empty() {
            return Ok(());
        }
        let index = self.open_index(IndexScope::Quarantine).await?;
        for mut case in cases {
            let known = case.late.len();
            for entity in &case.entities {
                if among.is_none_or(|among| among.contains(entity))
                    && seen.insert(entity.clone())
                    && !case.late.contains(entity)
                    && self.store.get_keys(entity).mark.is_closed
                    && (self.store.has_late_messages(entity).await?
                        || !self.list_quarantined(&index, entity).await?.is_empty())
                {
                    case.late.push(entity.clone());
                }
            }
            if case.late.len() > known {
                case.due = Some(self.clock.now());
                self.save(&case).await?;
            }
        }
        Ok(())
    }

    /// Returns the last erasure of each person who has a readable entity again, with the first such entity. New entities of a person
    /// whose record is reusable do not count.
    pub async fn list_returned(&self) -> Result<Vec<(ErasureReport, EntityId)>, Error> {
        let (mut cases, mut people, mut returned) = (self.list_cases().await?, BTreeSet::new(), Vec::new());
        cases.retain(|case| case.report.erased_at.is_some() && people.insert(case.report.person.clone()));
        if cases.is_empty() {
            return Ok(returned);
        }
        let index = self.open_index(IndexScope::Changed).await?;
        for ErasureCase { report, entities, .. } in cases {
            let may_return = entities.first().is_some_and(|person| self.is_reusable(person));
            let own = if may_return { entities } else { self.follow_links(&index, entities).await? };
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
