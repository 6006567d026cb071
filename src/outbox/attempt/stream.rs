//! Publishes the events of streams. Unlike an effect, an event has no outcome and is never given up: it is sent again, whatever went wrong,
//! until it is accepted, and then it is removed from the store. Its entity learns nothing of that.

use syncline_connector::classify::clip;
use syncline_model::envelope::OutcomeClass;
use syncline_model::outbox::AttemptProgress;
use syncline_model::time::Timestamp;

use crate::context::ConnectorContext;
use crate::work::{ConnectorRules as _, PendingEffect, StepReport, StepResult};

impl ConnectorContext {
    /// Schedules another attempt for an event that ended without being accepted.
    pub(crate) async fn keep_unaccepted(&self, mut report: StepReport, attempts: u32) -> StepReport {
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
    pub(crate) async fn retry_event(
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
