//! The actor of one shard. It starts and stops the actors of the shard's entities.
//!
//! An entity waits for room, is hot, rests, or leaves; its messages meanwhile wait on the [`EntityTable`]. An entity at rest is in memory without
//! an actor, because an actor takes several times the memory of most entities' state; its next message starts one. The table keeps each
//! message until it is answered: if an actor panics, its unanswered messages go to the next one in the same order.
//!
//! Only a few of the entities in memory are busy. So in a busy shard, an entity that was just loaded rests as soon as it has answered.

use std::collections::BTreeMap;
use std::sync::Arc;

use ractor::actor::messages::BoxedState;
use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, SupervisionEvent};
use syncline_base::deliver::DeliverError;
use syncline_model::id::{EntityId, Epoch, ShardId};
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::Duration;

use super::core::{ASKED_MAX, Core};
use super::entity::{EntityActor, EntityActorState, EntityArgs};
use super::entity_table::{
    ChildActor, EntityAtRest, EntityPhase, EntitySlot, EntityTable, LoadedEntity, Route, TableContent,
};
use super::message::{EntityMessage, PendingMessage, ShardMessage, StateReceiver};
use super::observer::count;

/// The actor of one shard.
pub(super) struct ShardActor;

/// Maximum number of sweeps within the time after which an unused entity rests.
const SWEEPS: u32 = 16;

/// Entities come to rest this much sooner while memory is tight, because only those at rest are counted and evicted.
const HASTE: u32 = 8;

/// With more actors than this in a shard, an entity that was just loaded rests as soon as it has answered. Most of those get no second
/// message soon, and their idle actors would take more memory than all states together.
const MANY_ACTORS: usize = 4;

/// The state of a shard's actor.
pub(super) struct ShardState {
    core: Arc<Core>,
    id: ShardId,
    epoch: Epoch,
    entity_table: Arc<EntityTable>,
    children: BTreeMap<ActorId, EntityId>,
    sweeping: bool,
    draining: Option<oneshot::Sender<()>>,
}

/// Closes the table however the actor ends, so that no sender waits forever for an answer.
impl Drop for ShardState {
    fn drop(&mut self) {
        self.entity_table.close();
    }
}

impl Actor for ShardActor {
    type Msg = ShardMessage;
    type State = ShardState;
    type Arguments = (Arc<Core>, ShardId, Epoch, Arc<EntityTable>);

    async fn pre_start(
        &self,
        _: ActorRef<ShardMessage>,
        (core, id, epoch, entity_table): Self::Arguments,
    ) -> Result<ShardState, ActorProcessingErr> {
        Ok(ShardState {
            core,
            id,
            epoch,
            entity_table,
            children: BTreeMap::new(),
            sweeping: false,
            draining: None,
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<ShardMessage>,
        message: ShardMessage,
        state: &mut ShardState,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            ShardMessage::Begin(entity) => Box::pin(state.request_room(&myself, entity)).await?,
            ShardMessage::Reactivate(entity) => Box::pin(state.reactivate(&myself, &entity)).await?,
            ShardMessage::Read(entity, reply) => state.read(&entity, reply),
            ShardMessage::Room { entity, room } => Box::pin(state.enter(&myself, entity, room)).await?,
            ShardMessage::MakeRoom { asked_max } => {
                if state.core.is_short_of_room() && !state.evict_one() {
                    state.core.make_room(state.id, asked_max);
                }
            }
            ShardMessage::MayLeave(entity) => state.evict_if_idle(&entity),
            ShardMessage::Sweep => state.sweep(&myself),
            ShardMessage::Fenced => state.stop_fenced(&myself),
            ShardMessage::Drain(done) => state.drain(done),
            ShardMessage::End => myself.stop(None),
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<ShardMessage>,
        event: SupervisionEvent,
        state: &mut ShardState,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            SupervisionEvent::ActorTerminated(child, left, _) => {
                Box::pin(state.handle_actor_end(&myself, child.get_id(), Ok(left))).await
            }
            SupervisionEvent::ActorFailed(child, panic) => {
                Box::pin(state.handle_actor_end(&myself, child.get_id(), Err(panic))).await
            }
            _ => Ok(()),
        }
    }
}

impl ShardState {
    fn read(&self, entity: &EntityId, reply: oneshot::Sender<Option<StateReceiver>>) {
        let (answer, awaited) = oneshot::channel();
        let asked = match self.entity_table.lock().entries.get(entity).map(|entry| &entry.phase) {
            Some(EntityPhase::Hot(child)) => child.actor.send_message(EntityMessage::Read(answer)).is_ok(),
            Some(EntityPhase::AtRest(rested)) => answer.send(Ok(rested.resident.to_state())).is_ok(),
            _ => false,
        };
        let _ = reply.send(asked.then_some(awaited));
    }

    // ---- into memory ----

    /// Activates an entity at once if there is room. If not, asks for the least recently used one to be evicted, here or in another shard.
    async fn request_room(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: EntityId,
    ) -> Result<(), ActorProcessingErr> {
        if let Some(room) = self.take_room() {
            return self.enter(myself, id, room).await;
        }
        self.core.find_room(self.id, myself.clone(), id);
        if self.core.is_short_of_room() && !self.evict_one() {
            self.core.make_room(self.id, ASKED_MAX);
        }
        Ok(())
    }

    /// Returns free room, or that of an entity at rest in this shard, which needs no waiting. Entities that wait already come first.
    fn take_room(&self) -> Option<OwnedSemaphorePermit> {
        let take = || self.core.room.clone().try_acquire_owned().ok();
        take().or_else(|| {
            let mut table = self.entity_table.lock();
            let id = table.find_longest_at_rest().filter(|_| !self.core.is_room_awaited())?;
            self.evict(&mut table, &id);
            take()
        })
    }

    /// Activates an entity for which there is room.
    async fn enter(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: EntityId,
        room: OwnedSemaphorePermit,
    ) -> Result<(), ActorProcessingErr> {
        if self.entity_table.lock().entries.contains_key(&id) {
            self.core.observer.on_activated(id.kind());
            self.activate(myself, id, room, None).await?;
        }
        Ok(())
    }

    /// Starts an actor for an entity at rest.
    async fn reactivate(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: &EntityId,
    ) -> Result<(), ActorProcessingErr> {
        let rested = self.entity_table.lock().take_at_rest(id);
        match rested {
            Some(EntityAtRest { resident, room, .. }) => {
                Box::pin(self.activate(myself, id.clone(), room, Some(resident))).await
            }
            None => Ok(()),
        }
    }

    /// Starts the actor of an entity. Without `resident`, the actor rebuilds the entity from the journal.
    async fn activate(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: EntityId,
        room: OwnedSemaphorePermit,
        resident: Option<LoadedEntity>,
    ) -> Result<(), ActorProcessingErr> {
        let is_new_in_memory = resident.is_none();
        let arguments = EntityArgs {
            core: self.core.clone(),
            shard: myself.clone(),
            entity_table: self.entity_table.clone(),
            id: id.clone(),
            epoch: self.epoch,
            resident,
        };
        let (actor, _task) = Actor::spawn_linked(None, EntityActor, arguments, myself.get_cell()).await?;
        self.children.insert(actor.get_id(), id.clone());
        let entity_table = self.entity_table.clone();
        let mut table = entity_table.lock();
        table.register_actor(&id, ChildActor { actor, room });
        self.core.set_in_memory(self.id, table.count_in_memory());
        if self.draining.is_some() {
            self.evict(&mut table, &id);
        } else if is_new_in_memory && self.children.len() > MANY_ACTORS {
            table.deactivate(&id);
        }
        drop(table);
        let rest_after = self.core.config.rest_after.min(self.core.config.idle);
        self.schedule_sweep(myself, self.shorten(rest_after));
        Ok(())
    }

    // ---- out of memory ----

    /// Evicts an entity from memory once its actor has processed its remaining messages. Uses `drain`, because `stop` would drop queued
    /// messages.
    fn evict(&self, table: &mut TableContent, id: &EntityId) {
        let Some(entry) = table.entries.get_mut(id) else { return };
        let tick = entry.tick;
        match std::mem::replace(&mut entry.phase, EntityPhase::Waiting) {
            EntityPhase::Hot(child) => {
                // An actor that cannot be drained has already ended; the event that reports it is on its way.
                let _ = child.actor.drain();
                entry.phase = EntityPhase::Leaving { child, _counted: self.core.count_leaving() };
                self.remove_from_order(table, tick);
            }
            // An entity with waiting messages is about to get an actor.
            EntityPhase::AtRest(_) if entry.waiting.is_empty() => {
                self.remove_from_order(table, tick);
                table.entries.remove(id);
                self.reject_unanswered(id, Vec::new());
            }
            other => entry.phase = other,
        }
    }

    fn evict_if_idle(&self, id: &EntityId) {
        let mut table = self.entity_table.lock();
        if self.core.is_short_of_room() && table.entries.get_mut(id).is_some_and(EntitySlot::may_leave) {
            self.evict(&mut table, id);
        }
    }

    /// Evicts this shard's longest resting entities while those of all shards take too much memory.
    fn free_memory(&self) {
        while self.core.is_short_of_memory() {
            let mut table = self.entity_table.lock();
            let Some(id) = table.find_longest_at_rest() else { return };
            self.evict(&mut table, &id);
            if table.entries.contains_key(&id) {
                return; // a message has just come for it
            }
        }
    }

    fn remove_from_order(&self, table: &mut TableContent, tick: u64) {
        table.remove_from_order(tick);
        self.core.set_in_memory(self.id, table.count_in_memory());
    }

    /// Evicts the least recently used entity that has no message in flight. Returns true if there was one.
    fn evict_one(&self) -> bool {
        let mut table = self.entity_table.lock();
        let Some(id) = table.find_least_used() else { return false };
        self.evict(&mut table, &id);
        true
    }

    /// Evicts entities that were unused for `idle`, puts those unused for `rest_after` at rest, and schedules the next sweep.
    fn sweep(&mut self, myself: &ActorRef<ShardMessage>) {
        self.sweeping = false;
        let idle = self.core.config.idle;
        let rest_after = self.core.config.rest_after.min(idle);
        let entity_table = self.entity_table.clone();
        let mut table = entity_table.lock();
        let (leaving, leaves_in) = table.find_idle_at_rest(idle);
        let patience = self.shorten(rest_after);
        let (resting, rests_in) = table.find_idle_hot(patience);
        for id in &leaving {
            self.evict(&mut table, id);
        }
        for id in &resting {
            if rest_after < idle { table.deactivate(id) } else { self.evict(&mut table, id) }
        }
        if table.count_in_memory() > 0 {
            // Handle several entities in one sweep, but run soon enough for those that become hot meanwhile.
            self.schedule_sweep(myself, leaves_in.min(rests_in).clamp(rest_after / SWEEPS, patience));
        }
    }

    fn shorten(&self, rest_after: Duration) -> Duration {
        if self.core.is_memory_tight() { rest_after / HASTE } else { rest_after }
    }

    fn schedule_sweep(&mut self, myself: &ActorRef<ShardMessage>, after: Duration) {
        if !self.sweeping {
            self.sweeping = true;
            // One millisecond later, so that entities due at that time are past their limit.
            let _task = myself.send_after(after + Duration::from_millis(1), || ShardMessage::Sweep);
        }
    }

    /// Handles the end of an entity's actor, which came to rest, left memory or panicked.
    async fn handle_actor_end(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        child: ActorId,
        mut end: Result<Option<BoxedState>, ActorProcessingErr>,
    ) -> Result<(), ActorProcessingErr> {
        let Some(id) = self.children.remove(&child) else { return Ok(()) };
        let Some((phase, tick, unanswered)) = self.entity_table.lock().remove_actor(&id) else {
            return Ok(());
        };
        if let (EntityPhase::ToRest(child), Ok(left)) = (phase, &mut end)
            && unanswered.is_empty()
            && self.draining.is_none()
            && let Some(resident) = left.take().and_then(EntityActorState::take_entity)
        {
            let rested = EntityAtRest {
                _counted: self.core.count_resting(&resident.state),
                resident,
                room: child.room,
            };
            let awaited = self.entity_table.lock().set_at_rest(&id, rested);
            if awaited {
                return self.reactivate(myself, &id).await;
            }
            self.evict_if_idle(&id);
            self.free_memory();
            return Ok(());
        }
        self.remove_from_order(&mut self.entity_table.lock(), tick);
        match end {
            Err(_panic) => self.retry_after_panic(myself, &id, unanswered),
            Ok(_) => self.reject_unanswered(&id, unanswered),
        }
        self.restart_or_forget(myself, id).await
    }

    fn reject_unanswered(&self, id: &EntityId, unanswered: Vec<Arc<PendingMessage>>) {
        self.core.count(id.kind(), |kind| count(&kind.passivated));
        self.core.observer.on_passivated(id.kind());
        for pending in unanswered {
            tracing::error!(alarm = true, entity = %id, "actor ended without answering a message");
            pending
                .answer(Err(DeliverError::Unavailable(format!("the actor of {id} left before it answered"))));
        }
    }

    /// Starts the next actor if messages wait, or forgets the entity.
    async fn restart_or_forget(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: EntityId,
    ) -> Result<(), ActorProcessingErr> {
        if self.entity_table.lock().forget_unless_awaited(&id) {
            self.reply_when_drained();
            return Ok(());
        }
        self.request_room(myself, id).await
    }

    /// Queues the unanswered messages of a panicked actor for the next one, in order. The message that it was processing gets a strike, and
    /// goes into quarantine once it has `strikes_max`.
    fn retry_after_panic(
        &mut self,
        myself: &ActorRef<ShardMessage>,
        id: &EntityId,
        unanswered: Vec<Arc<PendingMessage>>,
    ) {
        tracing::error!(entity = %id, "entity actor panicked; rebuilding it from the journal");
        self.core.count(id.kind(), |kind| count(&kind.panics));
        self.core.observer.on_panicked(id.kind());
        self.core.hints.on_missed_record(self.id);
        for pending in unanswered.into_iter().rev() {
            let strikes = pending.count_panic();
            if strikes < self.core.config.strikes_max {
                self.entity_table.lock().put_first(id, pending);
            } else if pending.is_poisoned() {
                pending.answer(Ok(super::quarantine::answer_given_up(id)));
            } else {
                let (shard, entity_table) = (myself.clone(), self.entity_table.clone());
                let route = Route { shard, entity_table, epoch: self.epoch };
                super::quarantine::quarantine_poisoned(self.core.clone(), route, pending);
            }
        }
    }

    // ---- the end ----

    /// Stops the shard, because another node owns it. Messages in flight here must not be acknowledged any more.
    fn stop_fenced(&mut self, myself: &ActorRef<ShardMessage>) {
        tracing::warn!(shard = %self.id, epoch = %self.epoch, "shard fenced: another node owns it");
        if self.core.route(self.id).is_some_and(|route| route.epoch == self.epoch) {
            self.core.set_route(self.id, None);
        }
        self.core.observer.on_fenced(self.id);
        self.core.set_in_memory(self.id, 0);
        for entry in self.entity_table.close().into_values() {
            for pending in entry.given.into_iter().chain(entry.waiting) {
                pending.answer(Err(DeliverError::NotOwner { shard: self.id }));
            }
            if let EntityPhase::Hot(child) | EntityPhase::ToRest(child) | EntityPhase::Leaving { child, .. } =
                entry.phase
            {
                child.actor.stop(Some("fenced".to_owned()));
            }
        }
        myself.stop(Some("fenced".to_owned()));
    }

    fn drain(&mut self, done: oneshot::Sender<()>) {
        self.draining = Some(done);
        let entity_table = self.entity_table.clone();
        let mut table = entity_table.lock();
        for id in table.list_in_memory() {
            self.evict(&mut table, &id);
        }
        drop(table);
        self.reply_when_drained();
    }

    fn reply_when_drained(&mut self) {
        if self.entity_table.lock().entries.is_empty()
            && let Some(done) = self.draining.take()
        {
            let _ = done.send(());
        }
    }
}
