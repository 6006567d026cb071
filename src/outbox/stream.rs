//! Publishes the events of streams. Unlike an effect, an event has no outcome and is never given up: it is sent again, whatever went wrong,
//! until it is accepted, and then it is removed from the store. Its entity learns nothing of that.

use std::time::Duration;

use http::HeaderValue;
use http::header::CONTENT_TYPE;
use syncline_actors::envelope::OutcomeClass;
use syncline_actors::outbox::AttemptProgress;
use syncline_actors::time::Timestamp;
use syncline_journal as journal;

use super::DispatcherDeps;
use super::attempt::ConnectorContext;
use super::classify::clip;
use super::contract::{BodyTemplate, FormulaTree, RequestTemplate};
use super::template::RelativeRequest;
use super::work::{PendingEffect, StepReport, StepResult};

/// Pause between two tries to remove an event from the store.
const REMOVE_PAUSE: Duration = Duration::from_millis(500);

impl ConnectorContext {
    /// Schedules another attempt for an event that ended without being accepted.
    pub(super) async fn keep_unaccepted(&self, mut report: StepReport, attempts: u32) -> StepReport {
        let row = &report.work.row;
        let why = match &report.ended {
            StepResult::Settled(outcome) if outcome.class != OutcomeClass::Ok => outcome.detail.to_string(),
            StepResult::Gone if self.contract.operation(row).is_none() => {
                format!("there is no operation `{}`", row.effect.operation)
            }
            _ => return report,
        };
        if attempts.is_power_of_two() {
            // The reason is left out: a refusal may repeat the data.
            tracing::warn!(
                stream = %row.effect.name,
                entity = %row.entity,
                event = %row.effect.id,
                attempts,
                "event not accepted; later events of its entity wait for it"
            );
        }
        report.ended = self.retry_event(&report.work, attempts, None, &why).await;
        report
    }

    /// Schedules the next attempt to publish an event.
    pub(super) async fn retry_event(
        &self,
        work: &PendingEffect,
        attempts: u32,
        not_before: Option<Timestamp>,
        detail: &str,
    ) -> StepResult {
        let (retry, now) = (&self.contract.retry, self.deps.clock.now());
        let pause = retry.draw_pause(attempts, &mut *self.rng.lock());
        let asked = not_before.unwrap_or(now).min(now.plus(retry.within));
        let due = now.plus(pause).max(asked);
        let progress =
            AttemptProgress { due, attempts, uncertain: false, called_off: false, last: clip(detail) };
        self.store_progress(work, progress).await
    }
}

/// Removes an event that was published from the store. Gives up if its shard has moved: the next holder publishes it again.
pub(super) async fn remove_event(deps: &DispatcherDeps, work: &PendingEffect) {
    let row = &work.row;
    while (deps.epochs)(row.entity.shard()) == Some(work.epoch) {
        match deps.journal.remove_event(work.epoch, &row.entity, row.effect.id).await {
            Ok(()) => {
                let age = deps.clock.now().since(row.since);
                deps.observer.on_settled(&row.effect.connector, &row.effect.operation, OutcomeClass::Ok, age);
                return;
            }
            Err(journal::Error::Fenced { .. }) => return,
            Err(error) => {
                tracing::debug!(entity = %row.entity, event = %row.effect.id, %error, "event not removed yet");
                tokio::time::sleep(REMOVE_PAUSE).await;
            }
        }
    }
}

/// Marks a request as a structured `CloudEvent` if its body is the whole event, unless the operation names a type itself.
pub(super) fn mark_structured(template: &RequestTemplate, request: &mut RelativeRequest) {
    let is_whole =
        matches!(&template.body, BodyTemplate::Json(FormulaTree::Leaf(body)) if body.source() == "input");
    if is_whole && !template.headers.iter().any(|(name, _)| name == CONTENT_TYPE) {
        request.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/cloudevents+json"));
    }
}
