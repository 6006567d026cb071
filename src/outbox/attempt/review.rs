//! Reviews each call that has ended: weighs what it shows about the connector's key, and has it counted and kept.

use syncline_connector::auth::NO_TOKEN;
use syncline_connector::auth::secrets::find_sign_in_refusal;
use syncline_connector::classify::{AttemptResult, ProbeResult, RetryAdvice, clip, outcome_label};
use syncline_connector::contract::OperationDef;
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_connector::key_sign::{KeySign, find_key_sign, is_login_page};
use syncline_model::outbox::AttemptProgress;
use syncline_model::time::Timestamp;

use super::keep::MadeCall;
use super::probe_label;
use super::retry::{REFUSED_SINCE, find_refused_since, is_unclear};
use crate::context::ConnectorContext;
use crate::key_health::RefusedCall;
use crate::work::PendingEffect;

/// Returns true if an effect waits only because the credentials were missing or refused.
pub(crate) fn waits_for_key(progress: &AttemptProgress) -> bool {
    find_refused_since(&progress.last).is_some() || lacks_token(progress)
}

/// Returns true if the last attempt of an effect was not sent because there was no token.
pub(crate) fn lacks_token(progress: &AttemptProgress) -> bool {
    progress.last.strip_prefix("not sent: ").is_some_and(|why| why.starts_with(NO_TOKEN))
}

impl ConnectorContext {
    /// Returns the result of a call as the outbox treats it.
    pub(super) async fn review_answer(
        &self,
        work: &PendingEffect,
        call: &MadeCall<'_>,
        answer: &WireResponse,
        result: AttemptResult,
    ) -> AttemptResult {
        let refusal = self.weigh_key(Some(work), (call.operation, call.started_at), answer, &result);
        let mut result = refusal.map_or(result, |detail| AttemptResult::Refused { detail });
        if let AttemptResult::Failed { detail } | AttemptResult::Retry(RetryAdvice { detail, .. }) =
            &mut result
        {
            *detail = self.authority.hide_secrets(detail).into();
        }
        self.finish_call(work, call, (outcome_label(&result), describe_trouble(&result)), Some(answer)).await;
        result
    }

    /// Returns the result of a probe as the outbox treats it.
    pub(super) async fn review_probe(
        &self,
        work: &PendingEffect,
        call: &MadeCall<'_>,
        answer: &WireResponse,
        result: ProbeResult,
    ) -> ProbeResult {
        let attempt = result.clone().into_attempt();
        let refusal = if let Some(attempt) = &attempt {
            self.weigh_key(Some(work), (call.operation, call.started_at), answer, attempt)
        } else {
            self.key_health.lock().record_success(&call.operation.name, call.started_at);
            None
        };
        let result = refusal.clone().map_or(result, ProbeResult::Refused);
        let detail =
            refusal.as_deref().or_else(|| attempt.as_ref().map(describe_trouble)).unwrap_or_default();
        self.finish_call(work, call, (probe_label(&result), detail), Some(answer)).await;
        result
    }

    /// Returns the sentence about a call that has no answer.
    pub(super) async fn review_error(
        &self,
        work: &PendingEffect,
        call: &MadeCall<'_>,
        error: &WireError,
    ) -> String {
        let (outcome, why) =
            (if matches!(error, WireError::Lost(_)) { "lost" } else { "unsent" }, error.to_string());
        let is_refusal = self.weigh_unsent(call.operation, error);
        self.finish_call(work, call, (outcome, &why), None).await;
        if is_refusal { self.describe_refusal(work, &why) } else { why }
    }

    /// Returns the sentence about a call that waits for a valid key.
    pub(super) fn describe_refusal(&self, work: &PendingEffect, detail: &str) -> String {
        let since = find_refused_since(&work.row.progress.last).unwrap_or_else(|| self.deps.clock.now());
        format!("{REFUSED_SINCE}{since}: {}", self.authority.hide_secrets(detail))
    }

    /// Notes, before a call of an effect that was refused, whether the key has worked since.
    pub(crate) fn check_refutation(&self, work: &mut PendingEffect) {
        let since = find_refused_since(&work.row.progress.last);
        work.refuted = since.filter(|since| self.key_health.lock().has_worked_since(*since));
    }

    /// Records a call that was not sent. Returns true if that is because the system gave no token or session for the key.
    pub(crate) fn weigh_unsent(&self, operation: &OperationDef, error: &WireError) -> bool {
        if matches!(error, WireError::Unsent(why) if why.starts_with(NO_TOKEN))
            && self.authority.person_grant().is_some()
        {
            // A person's sign-in has an exception of its own.
            self.key_health.lock().forget_refusals();
            return false;
        }
        let Some(why) = find_sign_in_refusal(error) else { return false };
        let (operation, answer) = (&operation.name, why.to_owned());
        let call = RefusedCall { operation, entity: None, sign: KeySign::Stated, answer, refuted: None };
        self.key_health.lock().record_refusal(call, self.deps.clock.now());
        true
    }

    /// Records what an answer shows about the key. Returns a description if the call counts as refused, whatever its result was. A direct
    /// read has no `work`.
    pub(crate) fn weigh_key(
        &self,
        work: Option<&PendingEffect>,
        (operation, started_at): (&OperationDef, Timestamp),
        answer: &WireResponse,
        result: &AttemptResult,
    ) -> Option<std::sync::Arc<str>> {
        let is_retry = matches!(result, AttemptResult::Retry(_));
        let is_page = is_retry && answer.status < 300 && is_login_page(answer);
        let found = find_key_sign(&operation.outcomes, answer, result);
        let Some(sign) = found.or_else(|| is_page.then_some(KeySign::Stated)) else {
            if !is_retry && !(300..400).contains(&answer.status) {
                self.key_health.lock().record_success(&operation.name, started_at);
            }
            return None;
        };
        let is_refused = matches!(result, AttemptResult::Refused { .. });
        let counts = match work {
            // The call is repeated at once with a new token.
            Some(work) if is_refused => work.refused || !self.authority.can_renew(),
            Some(work) => !work.is_looking() && !is_unclear(&work.row.progress.last),
            // Its caller has chosen the input, which may be the reason for anything but a clear refusal.
            None => is_refused && !self.authority.can_renew(),
        };
        if !counts {
            return None;
        }
        let call = RefusedCall {
            operation: &operation.name,
            entity: work.map(|work| &work.row.entity).filter(|entity| entity.kind() != "poll"),
            sign,
            answer: describe_status(answer.status, is_page),
            refuted: work.and_then(|work| work.refuted),
        };
        let said = call.answer.clone();
        let is_blamed = self.key_health.lock().record_refusal(call, self.deps.clock.now());
        // Whoever sent a page may have passed the call on, so that stays uncertain.
        (is_blamed && !is_refused && found.is_some())
            .then(|| clip(format!("{said} {}", String::from_utf8_lossy(&answer.body)).trim_end()))
    }
}

/// Returns the reason why a call did not succeed; empty if it did.
fn describe_trouble(result: &AttemptResult) -> &str {
    match result {
        AttemptResult::Ok { .. } => "",
        AttemptResult::Failed { detail }
        | AttemptResult::Unreadable { detail }
        | AttemptResult::Refused { detail } => detail,
        AttemptResult::Unconfirmed(found) => &found.detail,
        AttemptResult::Retry(advice) => &advice.detail,
    }
}

fn describe_status(status: u16, is_page: bool) -> String {
    match status {
        _ if is_page => format!("answered {status} with a sign-in page"),
        200..=299 => format!("answered {status} with an error"),
        300..=399 => format!("answered {status} with a redirect to a sign-in page"),
        _ => format!("answered {status}"),
    }
}
