//! The entities of a shard that are in memory, and the messages waiting for them.
//!
//! Every message is queued here. If its entity has an actor, the message goes straight to it without passing through the shard's actor,
//! which is notified only when an actor has to be started. Order is kept: a new message never overtakes one that waits for an actor.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{Mutex, MutexGuard};
use ractor::ActorRef;
use syncline_base::deliver::{DeliverError, InFlightLimit};
use syncline_model::entity::State;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::record::Hash;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Duration, Instant};

use super::HostConfig;
use super::message::{EntityMessage, PendingMessage, ShardMessage};

/// A shard's table of entities and queues. It is closed when the shard's actor ends.
#[derive(Debug, Default)]
pub(super) struct EntityTable(Mutex<TableContent>);

/// Returned when the shard has ended or is fenced.
#[derive(Debug)]
pub(super) struct TableClosedError;

/// The entities of a shard that are in memory or being loaded.
#[derive(Debug, Default)]
pub(super) struct TableContent {
    pub(super) entries: BTreeMap<EntityId, EntitySlot>,
    order: LruOrder,
    closed: bool,
}

/// Entities in memory, least recently used first.
#[derive(Debug, Default)]
struct LruOrder {
    /// Entities with an actor, including one that is finishing.
    hot: BTreeMap<u64, EntityId>,
    /// Entities at rest. They leave memory before those in `hot`.
    at_rest: BTreeMap<u64, EntityId>,
    ticks: u64,
}

/// An entity that is in memory or being loaded.
#[derive(Debug)]
pub(super) struct EntitySlot {
    pub(super) phase: EntityPhase,
    /// Messages passed to its actor, in order. Some may be answered already.
    pub(super) given: VecDeque<Arc<PendingMessage>>,
    /// Messages that wait for its next actor, in order.
    pub(super) waiting: VecDeque<Arc<PendingMessage>>,
    /// Its key in the order of use.
    pub(super) tick: u64,
    used: Instant,
}

#[derive(Debug)]
pub(super) enum EntityPhase {
    /// Waits for room in memory, or for its actor to start.
    Waiting,
    /// Has an actor that accepts messages.
    Hot(ChildActor),
    /// Its actor processes its remaining messages, then leaves the entity's state here.
    ToRest(ChildActor),
    /// Is in memory without an actor.
    AtRest(Box<EntityAtRest>),
    /// Its actor processes its remaining messages, then the entity leaves memory. Dropping `_counted` ends its count as leaving.
    Leaving { child: ChildActor, _counted: CountGuard },
}

#[derive(Debug)]
pub(super) struct ChildActor {
    pub(super) actor: ActorRef<EntityMessage>,
    /// The entity's place in memory, freed when it leaves.
    pub(super) room: OwnedSemaphorePermit,
}

/// An entity kept in memory without an actor, so that it need not be rebuilt from the journal.
#[derive(Debug)]
pub(super) struct EntityAtRest {
    pub(super) resident: LoadedEntity,
    pub(super) room: OwnedSemaphorePermit,
    /// Counts its bytes against [`HostConfig::resident_bytes_max`].
    pub(super) _counted: CountGuard,
}

/// An entity's state and its place in the chain of its records.
#[derive(Debug, Clone)]
pub(super) struct LoadedEntity {
    pub(super) state: State,
    /// Hash of the last record.
    pub(super) hash: Hash,
    /// The last record in the stored snapshot.
    pub(super) saved: u64,
    /// The size of the stored snapshot.
    pub(super) saved_bytes: usize,
}

/// Increments a counter until it is dropped.
#[derive(Debug)]
pub(super) struct CountGuard(Arc<AtomicUsize>, usize);

impl CountGuard {
    pub(super) fn new(count: &Arc<AtomicUsize>) -> Self {
        Self::add(count, 1)
    }

    pub(super) fn add(count: &Arc<AtomicUsize>, amount: usize) -> Self {
        count.fetch_add(amount, Ordering::AcqRel);
        Self(count.clone(), amount)
    }
}

impl Drop for CountGuard {
    fn drop(&mut self) {
        self.0.fetch_sub(self.1, Ordering::AcqRel);
    }
}

/// A shard that this node holds, and how to reach it.
#[derive(Debug, Clone)]
pub(super) struct Route {
    pub(super) shard: ActorRef<ShardMessage>,
    pub(super) entity_table: Arc<EntityTable>,
    pub(super) epoch: Epoch,
}

impl Route {
    /// Queues a message for its entity: gives it to the entity's actor, or notifies the shard's actor if it has to start one. Answers
    /// [`DeliverError::Busy`] if too many messages from outside are in flight for this entity.
    pub(super) fn push(
        &self,
        config: &HostConfig,
        pending: Arc<PendingMessage>,
    ) -> Result<(), TableClosedError> {
        let mut table = self.entity_table.lock();
        let TableContent { entries, order, closed } = &mut *table;
        if *closed {
            return Err(TableClosedError);
        }
        let notice = if let Some(entry) = entries.get_mut(&pending.entity) {
            let is_bounded = pending.priority.is_external() && !pending.is_poisoned();
            if is_bounded && entry.in_flight() >= config.entity_in_flight_max {
                let (limit, retry_after) = (InFlightLimit::Entity, config.retry_after);
                pending.answer(Err(DeliverError::Busy { limit, retry_after }));
                return Ok(());
            }
            order.touch(&pending.entity, entry);
            if let EntityPhase::Hot(child) = &entry.phase {
                // An actor that has just panicked does not process it; its successor will.
                let _ = child.actor.send_message(EntityMessage::Process(pending.clone()));
                entry.given.push_back(pending);
                return Ok(());
            }
            let rests = matches!(entry.phase, EntityPhase::AtRest(_));
            let notice = rests.then(|| ShardMessage::Reactivate(pending.entity.clone()));
            entry.waiting.push_back(pending);
            notice
        } else {
            let id = pending.entity.clone();
            entries.insert(id.clone(), EntitySlot::new(pending));
            Some(ShardMessage::Begin(id))
        };
        drop(table);
        notice.map_or(Ok(()), |notice| self.shard.send_message(notice).map_err(|_ended| TableClosedError))
    }
}

impl EntityTable {
    pub(super) fn lock(&self) -> MutexGuard<'_, TableContent> {
        self.0.lock()
    }

    /// Returns up to `limit` of the unanswered messages that an entity's actor was given, in order; none if there is only one.
    pub(super) fn list_backlog(&self, id: &EntityId, limit: usize) -> Vec<Arc<PendingMessage>> {
        let mut table = self.lock();
        let Some(entry) = table.entries.get_mut(id) else { return Vec::new() };
        if entry.in_flight() > 1 { entry.given.iter().take(limit).cloned().collect() } else { Vec::new() }
    }

    /// Closes the table and returns its entries, with their unanswered messages.
    pub(super) fn close(&self) -> BTreeMap<EntityId, EntitySlot> {
        let mut table = self.lock();
        let entries = std::mem::take(&mut table.entries);
        *table = TableContent { closed: true, ..TableContent::default() };
        entries
    }
}

impl TableContent {
    /// Returns the number of entities in memory.
    pub(super) fn count_in_memory(&self) -> usize {
        let count = self.order.hot.len() + self.order.at_rest.len();
        debug_assert!(count <= self.entries.len(), "entities count as in memory that have left it");
        count
    }

    /// Registers the new actor of an entity and passes it the waiting messages.
    pub(super) fn register_actor(&mut self, id: &EntityId, child: ChildActor) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        debug_assert!(
            matches!(entry.phase, EntityPhase::Waiting),
            "{id} gets a second actor, with a state of its own"
        );
        for pending in std::mem::take(&mut entry.waiting) {
            let _ = child.actor.send_message(EntityMessage::Process(pending.clone()));
            entry.given.push_back(pending);
        }
        entry.phase = EntityPhase::Hot(child);
        self.order.touch(id, entry);
    }

    /// Lets an entity's actor process its remaining messages and end, leaving its state here. Uses `drain`, because `stop` would drop
    /// queued messages.
    pub(super) fn deactivate(&mut self, id: &EntityId) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        match std::mem::replace(&mut entry.phase, EntityPhase::Waiting) {
            EntityPhase::Hot(child) => {
                let _ = child.actor.drain();
                entry.phase = EntityPhase::ToRest(child);
            }
            other => entry.phase = other,
        }
    }

    /// Removes the ended actor of an entity. Returns its last phase, its key in the order of use, and its unanswered messages.
    pub(super) fn remove_actor(
        &mut self,
        id: &EntityId,
    ) -> Option<(EntityPhase, u64, Vec<Arc<PendingMessage>>)> {
        let entry = self.entries.get_mut(id)?;
        let phase = std::mem::replace(&mut entry.phase, EntityPhase::Waiting);
        let given = std::mem::take(&mut entry.given);
        Some((phase, entry.tick, given.into_iter().filter(|pending| pending.is_open()).collect()))
    }

    /// Marks an entity as at rest. Returns true if messages are already waiting for it.
    pub(super) fn set_at_rest(&mut self, id: &EntityId, rested: EntityAtRest) -> bool {
        let Some(entry) = self.entries.get_mut(id) else { return false };
        entry.phase = EntityPhase::AtRest(Box::new(rested));
        self.order.at_rest.extend(self.order.hot.remove_entry(&entry.tick));
        !entry.waiting.is_empty()
    }

    /// Takes the stored state of an entity at rest, to start an actor with it; `None` if it is not at rest.
    pub(super) fn take_at_rest(&mut self, id: &EntityId) -> Option<EntityAtRest> {
        let entry = self.entries.get_mut(id)?;
        match std::mem::replace(&mut entry.phase, EntityPhase::Waiting) {
            EntityPhase::AtRest(rested) => Some(*rested),
            other => {
                entry.phase = other;
                None
            }
        }
    }

    /// Queues a message before all others that wait.
    pub(super) fn put_first(&mut self, id: &EntityId, pending: Arc<PendingMessage>) {
        if let Some(entry) = self.entries.get_mut(id) {
            entry.waiting.push_front(pending);
        }
    }

    /// Removes an entity if no message waits for it. Returns true if it was removed.
    pub(super) fn forget_unless_awaited(&mut self, id: &EntityId) -> bool {
        let idle = self.entries.get(id).is_none_or(|entry| entry.waiting.is_empty());
        if idle {
            self.entries.remove(id);
        }
        idle
    }

    /// Returns all entities in memory, least recently used first.
    pub(super) fn list_in_memory(&self) -> Vec<EntityId> {
        self.order.ids().cloned().collect()
    }

    /// Removes an entity from the order of use.
    pub(super) fn remove_from_order(&mut self, tick: u64) {
        self.order.hot.remove(&tick);
        self.order.at_rest.remove(&tick);
    }

    /// Returns the least recently used entity that has no message in flight.
    pub(super) fn find_least_used(&mut self) -> Option<EntityId> {
        let Self { entries, order, .. } = self;
        order.ids().find(|id| entries.get_mut(*id).is_some_and(EntitySlot::may_leave)).cloned()
    }

    /// Returns the entity that has been at rest for the longest time.
    pub(super) fn find_longest_at_rest(&self) -> Option<EntityId> {
        self.order.at_rest.values().next().cloned()
    }

    /// Returns the entities at rest that were unused for `time`, and how long until the next one will have been.
    pub(super) fn find_idle_at_rest(&mut self, time: Duration) -> (Vec<EntityId>, Duration) {
        find_unused(&self.order.at_rest, &mut self.entries, time)
    }

    /// Returns the entities with an actor that were unused for `time`, and how long until the next one will have been.
    pub(super) fn find_idle_hot(&mut self, time: Duration) -> (Vec<EntityId>, Duration) {
        find_unused(&self.order.hot, &mut self.entries, time)
    }
}

impl LruOrder {
    /// Returns the entities at rest and then those with an actor, each least recently used first.
    fn ids(&self) -> impl Iterator<Item = &EntityId> {
        self.at_rest.values().chain(self.hot.values())
    }

    /// Marks an entity as just used.
    fn touch(&mut self, id: &EntityId, entry: &mut EntitySlot) {
        entry.used = Instant::now();
        if let EntityPhase::Hot(_) = entry.phase {
            let kept = self.hot.remove(&entry.tick).or_else(|| self.at_rest.remove(&entry.tick));
            self.ticks += 1;
            entry.tick = self.ticks;
            self.hot.insert(self.ticks, kept.unwrap_or_else(|| id.clone()));
        }
    }
}

/// Returns the entities in `order` that were unused for `time` and have no message in flight, and how long until the next one will have
/// been unused that long.
fn find_unused(
    order: &BTreeMap<u64, EntityId>,
    entries: &mut BTreeMap<EntityId, EntitySlot>,
    time: Duration,
) -> (Vec<EntityId>, Duration) {
    let mut unused = Vec::new();
    for id in order.values() {
        let Some(entry) = entries.get_mut(id) else { continue };
        let age = entry.used.elapsed();
        if age < time {
            return (unused, time.saturating_sub(age));
        }
        if entry.may_leave() {
            unused.push(id.clone());
        }
    }
    (unused, time)
}

impl EntitySlot {
    fn new(pending: Arc<PendingMessage>) -> Self {
        let waiting = VecDeque::from([pending]);
        Self { phase: EntityPhase::Waiting, given: VecDeque::new(), waiting, tick: 0, used: Instant::now() }
    }

    /// Returns the number of unanswered messages.
    fn in_flight(&mut self) -> usize {
        while self.given.front().is_some_and(|pending| !pending.is_open()) {
            self.given.pop_front();
        }
        self.given.len() + self.waiting.len()
    }

    /// Returns true if the entity can leave memory now.
    pub(super) fn may_leave(&mut self) -> bool {
        matches!(self.phase, EntityPhase::Hot(_) | EntityPhase::AtRest(_)) && self.in_flight() == 0
    }
}
