//! Remembers what the last round has counted of each entity, so that the next one loads only those that have changed. No I/O.

use std::collections::{BTreeSet, HashMap};
use std::hash::BuildHasher as _;
use std::sync::Arc;

use syncline_actors::decide::UNCLAIMED_MAX;
use syncline_actors::entity::State;
use syncline_actors::slo::{InstanceProgress, InstanceTimes};
use syncline_actors::time::Timestamp;
use syncline_journal::JournalHead;

/// Maximum number of entities that are remembered, in about 21 MB. Any further ones are loaded in each round.
const ENTITIES_MAX: usize = 400_000;

/// The facts by which an entity is counted; `None` before it has begun.
pub(super) type CountedFacts = Option<(Arc<InstanceProgress>, InstanceTimes)>;

/// The entities that were counted and did not need to be woken.
#[derive(Debug, Default)]
pub(super) struct CountCache {
    /// The facts by a hash of the head, each with true if this round has met it.
    entities: HashMap<u64, (CountedFacts, bool)>,
    /// One copy of each progress.
    shared: BTreeSet<Arc<InstanceProgress>>,
}

impl CountCache {
    fn hash(&self, head: &JournalHead, now: Timestamp) -> u64 {
        // Time alone makes an entity unclaimed, so one that has not begun is loaded once more.
        let is_overdue = head.status.is_empty() && now.since(head.updated_at) >= UNCLAIMED_MAX;
        // After a restore, another record can have the same number.
        self.entities.hasher().hash_one((&head.entity, head.seq, head.updated_at.0, is_overdue))
    }

    /// Returns the facts of an entity, unless it must be loaded.
    pub(super) fn get(&mut self, head: &JournalHead, now: Timestamp) -> Option<CountedFacts> {
        let hash = self.hash(head, now);
        let (facts, is_met) = self.entities.get_mut(&hash)?;
        *is_met = true;
        Some(facts.clone())
    }

    /// Returns the facts of a state.
    pub(super) fn extract_facts(&mut self, head: &JournalHead, state: &State) -> CountedFacts {
        let progress = InstanceProgress::of(state)?;
        let progress = self.shared.get(&progress).cloned().unwrap_or_else(|| Arc::new(progress));
        self.shared.insert(progress.clone());
        Some((progress, InstanceTimes::of(state, head.updated_at)))
    }

    /// Remembers the facts of an entity, if there is room.
    pub(super) fn insert(&mut self, head: &JournalHead, now: Timestamp, facts: CountedFacts) {
        if self.entities.len() < ENTITIES_MAX {
            self.entities.insert(self.hash(head, now), (facts, true));
        }
    }

    /// Forgets the entities that this round has not met.
    pub(super) fn end_round(&mut self) {
        self.entities.retain(|_, (_, is_met)| std::mem::take(is_met));
        self.entities.shrink_to(self.entities.len() * 2);
        self.shared.retain(|progress| Arc::strong_count(progress) > 1);
    }
}

#[cfg(test)]
mod tests {
    use syncline_actors::id::EntityId;

    use super::*;

    const NOW: Timestamp = Timestamp(1_795_000_000_000);

    fn head(status: &str, seq: u64) -> JournalHead {
        let entity = EntityId::new("order", "SO-1").unwrap();
        JournalHead { entity, seq, status: status.into(), ended: false, updated_at: NOW }
    }

    #[test]
    fn an_entity_is_loaded_again_when_it_has_changed_or_was_away_for_a_round() {
        let (mut cache, open) = (CountCache::default(), head("open", 1));
        let state = State { seq: 1, version: 1, status: "open".into(), ..State::default() };
        let facts = cache.extract_facts(&open, &state);
        cache.insert(&open, NOW, facts.clone());
        cache.end_round();
        assert_eq!(cache.get(&open, NOW.plus(UNCLAIMED_MAX)), Some(facts));
        assert_eq!(cache.get(&head("open", 2), NOW), None);
        assert_eq!(
            cache.get(&JournalHead { updated_at: Timestamp(NOW.0 + 1), ..head("open", 1) }, NOW),
            None
        );
        cache.end_round();
        cache.end_round();
        assert!(cache.get(&open, NOW).is_none() && cache.shared.is_empty());
    }

    #[test]
    fn an_entity_that_has_not_begun_is_loaded_again_when_it_may_be_unclaimed() {
        let (mut cache, waiting) = (CountCache::default(), head("", 1));
        cache.insert(&waiting, NOW, None);
        assert_eq!(cache.get(&waiting, NOW.plus(UNCLAIMED_MAX / 2)), Some(None));
        assert_eq!(cache.get(&waiting, NOW.plus(UNCLAIMED_MAX)), None);
    }
}
