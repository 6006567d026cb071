//! Moves a message that makes its actor panic to quarantine.

use std::sync::Arc;

use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_model::builtin::quarantine::{POISON, QuarantinedMessage};
use syncline_model::decision::{Answer, Rejection, Verdict};
use syncline_model::id::EntityId;
use syncline_model::outbox::QUARANTINE;

use super::core::Core;
use super::entity_table::Route;
use super::message::PendingMessage;

/// Quarantines a message that makes its actor panic, then journals it in its own entity as refused, so that later deliveries of it are
/// duplicates. Its sender is answered only after that. The quarantine message needs no permit, because the original holds one.
pub(super) fn quarantine_poisoned(core: Arc<Core>, owner: Route, pending: Arc<PendingMessage>) {
    tokio::spawn(async move {
        let Some(envelope) = pending.envelope() else { return };
        if envelope.subject.kind() == QUARANTINE {
            return pending.answer(Err(DeliverError::Poisoned { entity: envelope.subject.clone() }));
        }
        core.observer.on_poisoned(&envelope.subject);
        let quarantined = QuarantinedMessage::of_poison(&envelope, core.clock.now());
        drop(envelope);
        let stored = match quarantined.into_envelope() {
            Ok(envelope) => {
                let (received_by, permit) = (core.config.node.0.clone(), core.permits.issue_unpooled());
                let message = PendingMessage::new(envelope, Priority::INSIDE, received_by, permit);
                Box::pin(core.send(message)).await
            }
            Err(error) => Err(error.into()),
        };
        match stored {
            Ok(_) => {
                pending.mark_poisoned();
                if owner.push(&core.config, pending.clone()).is_err() {
                    pending.answer(Err(DeliverError::NotOwner { shard: pending.entity.shard() }));
                }
            }
            Err(error) => pending.answer(Err(error)),
        }
    });
}

/// Returns the answer for a message that is in quarantine but could not be journaled as refused.
pub(super) fn answer_given_up(entity: &EntityId) -> Reply {
    tracing::error!(alarm = true, %entity, "quarantined message could not be journaled as refused");
    let verdict = Verdict::Rejected(Rejection::Expression(POISON.into()));
    Reply { answer: Answer { seq: 0, status: "".into(), verdict }, duplicate: false }
}
