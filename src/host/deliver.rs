//! The path of a message through the host: a permit, the queue of its entity, the entity's actor, the durable answer.

use std::sync::Arc;

use async_trait::async_trait;
use syncline_base::deliver::{Deliver, DeliverError, Priority, Reply};
use syncline_model::envelope::Envelope;
use syncline_model::id::NodeId;

use super::Host;
use super::core::Core;
use super::entity_table::TableClosedError;
use super::message::{AwaitedAnswer, PendingMessage};
use super::permits::Permit;

#[async_trait]
impl Deliver for Host {
    async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        // The inherent function, which callers that know the type use without another box.
        self.deliver(message, priority).await
    }
}

impl Host {
    /// Delivers a message to an entity of this node; see [`Deliver::deliver`].
    ///
    /// # Errors
    /// As those of [`Deliver::deliver`]. If the call is dropped, the message may or may not have been applied.
    pub async fn deliver(&self, message: Envelope, priority: Priority) -> Result<Reply, DeliverError> {
        let entity = message.subject.clone();
        let outcome = match self.core.admit(&message, priority).await {
            Ok(permit) => {
                let received_by = self.received_by.clone();
                self.core.send(PendingMessage::new(message, priority, received_by, permit)).await
            }
            Err(error) => Err(error),
        };
        if let Err(error) = &outcome {
            self.core.observer.on_refused(entity.kind(), priority, error);
        }
        outcome
    }

    /// Returns a handle for messages that the node `other` received and forwarded to this one. They count in the balance of that node.
    #[must_use]
    pub fn on_behalf_of(&self, other: &NodeId) -> Self {
        Self { received_by: other.0.clone(), ..self.clone() }
    }
}

impl Core {
    /// Returns a permit for a message that this node can take now.
    async fn admit(&self, message: &Envelope, priority: Priority) -> Result<Permit, DeliverError> {
        if self.is_stopping() {
            return Err(DeliverError::Stopping);
        }
        let kind = message.subject.kind();
        if self.catalog.newest(kind).is_none() {
            return Err(DeliverError::UnknownKind { kind: kind.into() });
        }
        self.permits.take(priority, message.weight()).await
    }

    /// Queues a message for its entity and waits for the answer.
    pub(super) async fn send(
        &self,
        (pending, answer): (Arc<PendingMessage>, AwaitedAnswer),
    ) -> Result<Reply, DeliverError> {
        self.check_region(&pending.entity)?;
        let shard = pending.entity.shard();
        let route = self.find_leased_route(shard)?;
        // The shard was released or fenced after the route was looked up, or its actor is being restarted.
        let gone = || match self.route(shard) {
            Some(now) if now.epoch == route.epoch => {
                DeliverError::Unavailable(format!("shard {shard} is being rebuilt"))
            }
            _ => DeliverError::NotOwner { shard },
        };
        route.push(&self.config, pending).map_err(|TableClosedError| gone())?;
        answer.await.unwrap_or_else(|_dropped| Err(gone()))
    }
}
