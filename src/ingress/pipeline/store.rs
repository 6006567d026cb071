//! Delivers planned messages to their entities or to the quarantine, and counts the outcomes.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_base::problem::{HttpProblem, Refusal as Denial};
use syncline_base::telemetry::{self, sample::sampled};
use syncline_model::builtin::letter::check_external_id;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::decision::Verdict;
use syncline_model::envelope::Envelope;
use syncline_model::people::ActionKind;

use super::fate::Fate;
use super::rejected::describe_unheard;
use super::shapes::CHANGED;
use super::{IngressStep, IntakeStage, VerifiedRequest};
use crate::to_problem;

/// Messages of one request that are delivered concurrently. Must be less than an entity accepts at a time, or a long list for one entity
/// would always be refused.
const CONCURRENT_MAX: usize = 32;

impl VerifiedRequest<'_> {
    /// Stores every message of the request, up to [`CONCURRENT_MAX`] at a time so that they share a flush of the store. Messages for one
    /// entity keep their order: each is in its queue before the next is delivered.
    ///
    /// # Errors
    /// At least one message was not stored; the sender must send the request again.
    pub(crate) async fn store(&self, body: &Bytes) -> Result<(), HttpProblem> {
        let mut steps = self.prepare(body).await.map_err(|error| to_problem(&error))?;
        if steps.len() == 1
            && let Some((event_type, step)) = steps.pop()
        {
            return self
                .store_message(event_type, step, None)
                .await
                .map(drop)
                .map_err(|error| to_problem(&error));
        }
        let mut steps = steps.into_iter();
        while steps.len() > 0 {
            let count = if self.stage == IntakeStage::Queued {
                count_distinct(steps.as_slice())
            } else {
                CONCURRENT_MAX
            };
            let some = steps
                .by_ref()
                .take(count)
                .map(|(event_type, step)| self.store_message(event_type, step, None));
            // Boxed, like the quarantine calls below: a request's future is as large as its largest branch.
            let stored = Box::pin(join_all(some)).await;
            if let Some(error) = stored.into_iter().find_map(Result::err) {
                return Err(to_problem(&error));
            }
        }
        Ok(())
    }

    /// Stores one message and returns its fate, with the reason if it was not accepted. `id` replaces the envelope's id in quarantine, for
    /// messages that do not carry their own.
    pub(crate) async fn store_message(
        &self,
        event_type: Arc<str>,
        step: IngressStep,
        id: Option<&str>,
    ) -> Result<(Fate, Option<String>), DeliverError> {
        let step = match step {
            IngressStep::Deliver(envelope, Some(absences)) => {
                match Box::pin(self.ingress.find_clearing(
                    &self.receiver.source,
                    (&envelope, &absences),
                    None,
                ))
                .await?
                {
                    Some(reason) => IngressStep::Keep(QuarantinedMessage {
                        class: CHANGED,
                        ..self.build_undeliverable(envelope, &event_type, &reason, id)
                    }),
                    None => IngressStep::Deliver(envelope, None),
                }
            }
            step => step,
        };
        let why;
        let (outcome, reply) = match step {
            IngressStep::Ignore => {
                self.count_ignored(&event_type);
                return Ok((Fate::Ignored, None));
            }
            IngressStep::Keep(message) => {
                why = Some(message.reason.to_string());
                ("quarantined", Box::pin(self.keep_apart(message)).await)
            }
            IngressStep::Deliver(envelope, _) => {
                if let Some(refused) = self.find_denial(&envelope).await? {
                    return Ok((Fate::Rejected, Some(refused)));
                }
                // Cheap: the clone shares its parts.
                let spare = envelope.clone();
                let entities = self
                    .ingress
                    .backlog_entities
                    .get()
                    .filter(|_| self.stage == IntakeStage::Queued)
                    .unwrap_or(&self.ingress.entities);
                let delivered = match check_external_id(&envelope.id) {
                    Ok(()) => entities.deliver(envelope, self.priority).await,
                    Err(reserved) => Err(reserved.into()),
                };
                let reused = match &delivered {
                    Ok(reply) if reply.duplicate => {
                        Box::pin(self.check_duplicate((&spare, reply), &event_type, id)).await?
                    }
                    _ => None,
                };
                why = match &delivered {
                    _ if reused.is_some() => reused.as_ref().map(|kept| kept.reason.to_string()),
                    // Also for a duplicate: the node may have crashed between the rejection and the quarantine.
                    Ok(reply) => describe_unheard(&spare, &reply.answer),
                    Err(error) => must_quarantine(error).then(|| error.to_string()),
                };
                match &why {
                    Some(reason) => {
                        let message = reused.map_or_else(
                            || self.build_undeliverable(spare, &event_type, reason, id),
                            |kept| *kept,
                        );
                        // The balance has counted a rejected message or a duplicate already.
                        let priority = if delivered.is_ok() { Priority::INSIDE } else { self.priority };
                        ("quarantined", Box::pin(self.quarantine(message, priority)).await)
                    }
                    None => ("accepted", delivered),
                }
            }
        };
        let outcome = match &reply {
            Ok(Reply { duplicate: true, .. }) => "duplicate",
            Ok(_) => outcome,
            Err(DeliverError::Region(why)) => {
                let source = &self.receiver.source.name;
                sampled!(warn, source, %source, "message refused and not kept: {why}");
                "invalid"
            }
            // The request is queued, or counted if that fails.
            Err(error) if error.is_transient() && self.stage != IntakeStage::Bypassing => {
                return Err(error.clone());
            }
            Err(_) => "throttled",
        };
        telemetry::count_ingress_event(&self.receiver.source.name, self.metric_label(&event_type), outcome);
        reply.map(|reply| match (&reply.answer.verdict, outcome) {
            (_, "duplicate") => (Fate::Duplicate, None),
            (_, "quarantined") => (Fate::Quarantined, why),
            (Verdict::Rejected(rejection), _) => (Fate::Rejected, Some(rejection.to_string())),
            _ => (Fate::Accepted, None),
        })
    }

    /// Counts a message that the source's file says to ignore.
    pub(crate) fn count_ignored(&self, event_type: &str) {
        let source = &self.receiver.source.name;
        telemetry::count_ingress_event(source, self.metric_label(event_type), "ignored");
        self.ingress.ignored.count(source, event_type);
    }

    /// Returns why the person who uploaded a message may not send it, if the rights forbid it.
    pub(super) async fn find_denial(&self, message: &Envelope) -> Result<Option<String>, DeliverError> {
        let Some(who) = self.by else { return Ok(None) };
        let name = message.body.name();
        match self.ingress.rights.check(who, ActionKind::Send, name, Some(&message.subject)).await {
            Ok(()) => Ok(None),
            Err(busy @ Denial::Busy { .. }) => Err(DeliverError::Unavailable(busy.to_string())),
            Err(refusal) => Ok(Some(refusal.to_string())),
        }
    }

    pub(super) async fn quarantine(
        &self,
        message: QuarantinedMessage,
        priority: Priority,
    ) -> Result<Reply, DeliverError> {
        tracing::warn!(source = %message.source, message_id = %message.message_id, class = message.class, "kept in quarantine: {}", message.reason);
        self.ingress.entities.deliver(message.into_envelope()?, priority).await
    }

    /// Returns the event type as a metric label; `unknown` for types that are not configured, so that a sender cannot inflate the metrics.
    pub(super) fn metric_label<'t>(&self, event_type: &'t str) -> &'t str {
        if self.receiver.source.messages.contains_key(event_type) { event_type } else { "unknown" }
    }
}

/// Returns the number of steps at the beginning that go to different entities. A queued message may first wait for its entity's timers,
/// so the next one for that entity could overtake it.
fn count_distinct(steps: &[(Arc<str>, IngressStep)]) -> usize {
    let mut seen = BTreeSet::new();
    let first = steps.iter().take(CONCURRENT_MAX);
    first
        .take_while(|(_, step)| match step {
            IngressStep::Deliver(message, _) => seen.insert(&message.subject),
            IngressStep::Keep(_) | IngressStep::Ignore => true,
        })
        .count()
}

/// Returns true if the message can never be delivered, but may be stored. Nothing may be stored of one for a region that is not served.
fn must_quarantine(error: &DeliverError) -> bool {
    !error.is_transient() && !matches!(error, DeliverError::Region(_))
}
