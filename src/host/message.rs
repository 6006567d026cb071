//! The messages that the actors of shards and entities exchange.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};

use parking_lot::{Mutex, MutexGuard};
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::id::EntityId;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::permits::Permit;

/// A message to a shard's actor.
pub(super) enum ShardMessage {
    /// The table has the first message for an entity that is not in memory.
    Begin(EntityId),
    /// The table has a message for an entity that is at rest, or was.
    Reactivate(EntityId),
    /// Requests an entity's state; the reply is `None` if the entity is not in memory.
    Read(EntityId, oneshot::Sender<Option<StateReceiver>>),
    /// Room was found for an entity that waits for it.
    Room { entity: EntityId, room: OwnedSemaphorePermit },
    /// Evict an entity, or pass the request on to at most `asked_max` more shards.
    MakeRoom { asked_max: u16 },
    /// An entity has finished a message while others wait for room.
    MayLeave(EntityId),
    /// Look for idle entities.
    Sweep,
    /// Another node owns the shard: stop.
    Fenced,
    /// Finish what is in flight, evict all entities, then reply.
    Drain(oneshot::Sender<()>),
    /// The shard was released.
    End,
}

/// A receiver for an entity's state.
pub(super) type StateReceiver = oneshot::Receiver<Result<Option<State>, DeliverError>>;

/// A message to an entity's actor.
pub(super) enum EntityMessage {
    /// Processes a business message and answers its sender.
    Process(Arc<PendingMessage>),
    /// Returns the entity's state; `None` before its first record.
    Read(oneshot::Sender<Result<Option<State>, DeliverError>>),
}

/// A message that awaits its answer. The shard keeps it until then, so that a panic loses no message.
#[derive(Debug)]
pub(super) struct PendingMessage {
    pub(super) entity: EntityId,
    pub(super) priority: Priority,
    /// The node that received it from its sender.
    pub(super) received_by: Arc<str>,
    /// The parts that are freed with the answer, even if the rest is kept longer.
    open: Mutex<Option<UnansweredMessage>>,
    /// True while an actor processes it: a panic then counts against this message.
    at_work: AtomicBool,
    strikes: AtomicU8,
    condemned: AtomicBool,
}

#[derive(Debug)]
struct UnansweredMessage {
    envelope: Arc<Envelope>,
    reply: oneshot::Sender<Result<Reply, DeliverError>>,
    /// Freed with the answer.
    _permit: Permit,
}

/// Receives the answer for the sender.
pub(super) type AwaitedAnswer = oneshot::Receiver<Result<Reply, DeliverError>>;

impl PendingMessage {
    pub(super) fn new(
        envelope: Envelope,
        priority: Priority,
        received_by: Arc<str>,
        permit: Permit,
    ) -> (Arc<Self>, AwaitedAnswer) {
        let (reply, answer) = oneshot::channel();
        let entity = envelope.subject.clone();
        let open = UnansweredMessage { envelope: Arc::new(envelope), reply, _permit: permit };
        let pending = Self {
            entity,
            priority,
            received_by,
            open: Mutex::new(Some(open)),
            at_work: AtomicBool::new(false),
            strikes: AtomicU8::new(0),
            condemned: AtomicBool::new(false),
        };
        (Arc::new(pending), answer)
    }

    /// Returns the message, or `None` once it is answered.
    pub(super) fn envelope(&self) -> Option<Arc<Envelope>> {
        self.lock().as_ref().map(|open| open.envelope.clone())
    }

    /// Marks the message as being processed and returns it; `None` if it is already answered.
    pub(super) fn begin(&self) -> Option<Arc<Envelope>> {
        let envelope = self.envelope()?;
        self.at_work.store(true, Ordering::Release);
        Some(envelope)
    }

    /// Marks the message as no longer being processed, although it has no answer yet.
    pub(super) fn set_aside(&self) {
        self.at_work.store(false, Ordering::Release);
    }

    /// Sends the answer and frees the permit. Only the first answer counts.
    pub(super) fn answer(&self, answer: Result<Reply, DeliverError>) {
        self.at_work.store(false, Ordering::Release);
        let open = self.lock().take();
        if let Some(open) = open {
            // The sender may have gone; the answer is durable all the same.
            let _ = open.reply.send(answer);
        }
    }

    pub(super) fn is_open(&self) -> bool {
        self.lock().is_some()
    }

    /// Adds a strike if the actor was processing this message when it panicked. Returns the number of strikes.
    pub(super) fn count_panic(&self) -> u8 {
        if self.at_work.swap(false, Ordering::AcqRel) {
            self.strikes.fetch_add(1, Ordering::AcqRel) + 1
        } else {
            self.strikes.load(Ordering::Acquire)
        }
    }

    /// Returns true if an actor has panicked while it processed this message.
    pub(super) fn has_strikes(&self) -> bool {
        self.strikes.load(Ordering::Acquire) > 0
    }

    /// Marks the message to be journaled as refused, without a decision.
    pub(super) fn mark_poisoned(&self) {
        self.condemned.store(true, Ordering::Release);
    }

    pub(super) fn is_poisoned(&self) -> bool {
        self.condemned.load(Ordering::Acquire)
    }

    fn lock(&self) -> MutexGuard<'_, Option<UnansweredMessage>> {
        self.open.lock()
    }
}
