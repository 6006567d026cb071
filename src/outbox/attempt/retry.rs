//! Decides when an effect is tried again, or that it is given up.

use syncline_connector::classify::{RetryAdvice, clip};
use syncline_connector::contract::{OperationDef, UncertaintyPolicy};
use syncline_journal::stream::is_event;
use syncline_model::envelope::OutcomeClass;
use syncline_model::outbox::AttemptProgress;
use syncline_model::time::Timestamp;
use syncline_model::time::retry::{RetryDecision, RetryPolicy};
use syncline_model::value::Value;

use crate::context::ConnectorContext;
use crate::watch::Sighting;
use crate::work::{ConnectorRules as _, PendingEffect, StepResult, build_outcome, first_due};

/// Begins the stored sentence about an attempt whose answer was unclear, followed by the time of the first such answer in a row. The time
/// lives in the sentence because earlier releases must be able to read the row.
const UNCLEAR_SINCE: &str = "unclear since ";

/// Marks the stored sentence about an attempt whose key was refused, followed by the time of the first such attempt in a row.
pub(super) const REFUSED_SINCE: &str = "the credentials were refused since ";

/// Ends the stored sentence about an effect that has waited for a daily budget, followed by the time from which `retry.within` counts.
const WAITED_UNTIL: &str = "; it waits or has waited for the limit of calls until ";

impl ConnectorContext {
    /// Schedules the next attempt after one that got no usable answer, or gives up.
    pub(crate) async fn retry_later(
        &self,
        work: &PendingEffect,
        operation: &OperationDef,
        attempts: u32,
        uncertain: bool,
        not_before: Option<Timestamp>,
        detail: &str,
    ) -> StepResult {
        let advice =
            RetryAdvice { uncertain, throttled: false, not_before, patience: None, detail: detail.into() };
        self.follow_advice(work, operation, attempts, advice).await
    }

    /// Schedules the next attempt, or gives up.
    pub(super) async fn follow_advice(
        &self,
        work: &PendingEffect,
        operation: &OperationDef,
        attempts: u32,
        RetryAdvice { uncertain, throttled, not_before, patience, detail }: RetryAdvice,
    ) -> StepResult {
        if work.is_looking() {
            let sighting = if patience.is_some() { Sighting::Unclear } else { Sighting::Unanswered };
            return StepResult::Sighted(sighting(detail.to_string()));
        }
        if is_event(work.row.effect.id) {
            return self.retry_event(work, attempts, not_before, &detail).await;
        }
        // An effect waits for a valid key as long as `retry.within` allows, however few attempts it has.
        let is_refusal = find_refused_since(&detail).is_some();
        let attempts_max = if is_refusal { u32::MAX } else { self.contract.retry.attempts_max };
        let attempts =
            if is_refusal { attempts.min((self.contract.retry.attempts_max - 1).max(1)) } else { attempts };
        let mut row = work.row.clone();
        row.progress.attempts = attempts;
        if uncertain && operation.uncertain == UncertaintyPolicy::Hold {
            return StepResult::Settled(self.contract.build_uncertain_outcome(&row, &detail));
        }
        let now = self.deps.clock.now();
        let asks = uncertain && operation.uncertain != UncertaintyPolicy::Resend;
        let settled_at = operation.probe.as_ref().filter(|_| asks).map(|probe| now.plus(probe.after));
        let not_before = not_before.max(settled_at);
        let waited_until = self.contract.daily.as_ref().and_then(|_| {
            let before = if work.has_waited { Some(now) } else { find_waited_until(&row.progress.last) };
            before.max(throttled.then(|| not_before.unwrap_or(now)))
        });
        let next = {
            let began = first_due(&row).max(waited_until.unwrap_or(Timestamp(i64::MIN)));
            let mut rng = self.rng.lock();
            RetryPolicy { attempts_max, ..self.contract.retry }
                .decide_next(attempts, began, now, not_before, &mut *rng)
        };
        let unclear_since = || find_unclear_since(&row.progress.last).filter(|_| !work.has_waited);
        let unclear = patience.map(|patience| (unclear_since().unwrap_or(now), patience));
        let why = match (next, unclear) {
            (_, Some((_, patience))) if patience.is_zero() => "another attempt would not help".to_owned(),
            (_, Some((since, patience))) if now >= since.plus(patience) => {
                format!("gave up: no clear answer for {}", humantime::format_duration(patience))
            }
            (RetryDecision::At(due), _) => {
                let (due, last) = match unclear {
                    Some((since, patience)) => (
                        due.min(since.plus(patience)).max(not_before.unwrap_or(now)),
                        clip(&format!("{UNCLEAR_SINCE}{since}: {detail}")),
                    ),
                    None => (due, clip(&detail)),
                };
                let last = match waited_until {
                    Some(until) => format!("{last}{WAITED_UNTIL}{until}").into(),
                    None => last,
                };
                let called_off = row.progress.called_off;
                let progress = AttemptProgress { due, attempts, uncertain, called_off, last };
                return self.store_progress(work, progress).await;
            }
            (RetryDecision::TooMany, _) => format!("gave up after {attempts} attempts"),
            (RetryDecision::TooLate, _) => {
                let within = humantime::format_duration(self.contract.retry.within);
                format!("gave up: its time of {within} is over after {attempts} attempts")
            }
        };
        let is_unclear_read = unclear.is_some() && operation.is_read;
        let perhaps = if uncertain && !is_unclear_read { "; it may have been applied" } else { "" };
        let text = format!("{why}{perhaps} ({detail})");
        StepResult::Settled(build_outcome(&row, OutcomeClass::Dead, Value::Null, &text, None))
    }
}

fn find_waited_until(last: &str) -> Option<Timestamp> {
    Timestamp::parse(last.rsplit_once(WAITED_UNTIL)?.1)
}

pub(super) fn find_refused_since(last: &str) -> Option<Timestamp> {
    Timestamp::parse(last.split_once(REFUSED_SINCE)?.1.split_once(": ")?.0)
}

pub(super) fn is_unclear(last: &str) -> bool {
    last.starts_with(UNCLEAR_SINCE)
}

fn find_unclear_since(last: &str) -> Option<Timestamp> {
    Timestamp::parse(last.strip_prefix(UNCLEAR_SINCE)?.split_once(": ")?.0)
}
