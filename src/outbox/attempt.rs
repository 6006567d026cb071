//! One attempt to carry out an effect: builds the request or probe, sends it, and interprets the answer.
//!
//! The order makes a call safe: build and sign the request, record the attempt if a blind repeat could apply the effect twice, and only
//! then send. A node that later finds that record asks the system before it tries again.
//!
//! Refused credentials are a failure of the connector, not of its calls: the effects wait, and the circuit breaker opens. Otherwise one
//! expired token would open hundreds of exceptions. [`crate::key_health`] decides which refusals are about the credentials.

mod batch;
mod catch_up;
pub(crate) mod keep;
pub(crate) mod post;
pub(crate) mod renewal;
mod retry;
pub(crate) mod review;
pub(crate) mod shapes;
pub(crate) mod spans;
pub(crate) mod steps;
mod stream;
mod watch;

use syncline_connector::api_end::ApiNotice;
use syncline_connector::auth::TokenNumber;
use syncline_connector::classify::{
    AnsweredEffect, AttemptResult, ProbeResult, RetryAdvice, classify, classify_probe,
};
use syncline_connector::client::{CallDeps, CallValues, RequestError, SignedCall};
use syncline_connector::contract::{OperationDef, RequestTemplate, UncertaintyPolicy};
use syncline_connector::http::blobs::store_answer;
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_journal as journal;
use syncline_journal::stream::is_event;
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::outbox::{AttemptProgress, OutboxRow};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_shapes::ReadLog;

use self::keep::MadeCall;
use self::shapes::AnswerReading;
use super::context::ConnectorContext;
use super::shards::ShardView as _;
use super::watch::{Sighting, is_withheld};
use super::work::{
    ConnectorRules as _, OperationRules as _, PendingEffect, StepReport, StepResult, Throttle, build_outcome,
    build_unconfirmed_outcome, first_due,
};

/// Adds the HTTP status of the answer to a settled outcome.
fn with_status(ended: StepResult, status: Option<u16>) -> StepResult {
    match ended {
        StepResult::Settled(outcome) => StepResult::Settled(Outcome { status, ..outcome }),
        ended => ended,
    }
}

impl ConnectorContext {
    /// Tries an effect, or an event of a stream, once.
    pub(super) async fn send(&self, work: PendingEffect) -> StepReport {
        let attempts = work.row.progress.attempts.saturating_add(1);
        let report = self.make_attempt(work).await;
        if is_event(report.work.row.effect.id) {
            Box::pin(self.keep_unaccepted(report, attempts)).await
        } else {
            report
        }
    }

    async fn make_attempt(&self, mut work: PendingEffect) -> StepReport {
        match (&self.contract.built_in, &self.signers) {
            (Some(operation), Some(signers)) => return Box::pin(self.renew(signers, operation, work)).await,
            (Some(operation), None) => return self.post(operation, work).await,
            (None, _) => {}
        }
        let Some(operation) = self.contract.operation(&work.row).cloned() else {
            return StepReport::without_call(work, StepResult::Gone);
        };
        if let Some(ended) = self.keep_holding(&work, &operation).await {
            return StepReport::without_call(work, ended);
        }
        if operation.steps.is_some() {
            return Box::pin(self.make_step(work, &operation)).await;
        }
        if work.is_looking() && !operation.is_read {
            return StepReport::without_call(work, StepResult::Sighted(Sighting::Blind(None)));
        }
        let attempts = work.row.progress.attempts.saturating_add(1);
        let before = work.row.progress.uncertain || operation.may_have_been_tried(&work.row, &*self.shards);
        let made = |started_at| MadeCall::new(&operation.name, &operation, attempts, started_at);
        let (request, token) =
            match self.build_request(&work.row, &operation.request, &operation, &operation.name).await {
                Ok(made) => made,
                Err(RequestError::Template(why)) => {
                    let text = format!("the call cannot be made: {why}");
                    let ended = StepResult::Settled(build_outcome(
                        &work.row,
                        OutcomeClass::Dead,
                        Value::Null,
                        &text,
                        None,
                    ));
                    return StepReport::without_call(work, ended);
                }
                Err(RequestError::Unavailable(error)) => {
                    let why = self.review_error(&work, &made(self.deps.clock.now()), &error).await;
                    let ended = self.retry_later(&work, &operation, attempts, before, None, &why).await;
                    return StepReport { work, ended, sound: Some(false), throttled: None };
                }
            };
        if operation.must_record_attempts()
            && !is_event(work.row.effect.id)
            && let Some(ended) = self.record_attempt(&work, &operation, attempts).await
        {
            return StepReport::without_call(work, ended);
        }
        // The node may have been suspended while it got credentials or recorded the attempt. Another node may own the shard by now, or have
        // owned it meanwhile, and this request would then arrive after that node's requests.
        if !self.still_owns(&work) {
            return StepReport::without_call(work, StepResult::NotOurs);
        }
        work.row.progress.attempts = attempts;
        let (answer, started_at) = self.call(request, &work.row, &operation.request).await;
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                let lost = matches!(error, WireError::Lost(_));
                let why = self.review_error(&work, &made(started_at), &error).await;
                let ended = self.retry_later(&work, &operation, attempts, before || lost, None, &why).await;
                return StepReport { work, ended, sound: Some(false), throttled: None };
            }
        };
        let mut reads = ReadLog::default();
        let attempt_result = self.trace_answer((&work.row, "", false), answer.status, &mut reads, || {
            let key = self.make_key(&work.row);
            classify(&operation, &answer, &self.to_answered_effect(&work.row, &key, attempts))
        });
        let attempt_result = self.review_answer(&work, &made(started_at), &answer, attempt_result).await;
        let reading = AnswerReading::of_attempt(&attempt_result);
        if let Some(held) =
            self.hold_if_changed(&work, &operation, &mut reads, reading, !operation.is_read).await
        {
            if matches!(attempt_result, AttemptResult::Ok { .. }) {
                Box::pin(self.keep_held(&held, &made(started_at), &answer)).await;
            }
            return held;
        }
        self.conclude(work, &operation, before, &answer, token, attempt_result).await
    }

    /// Turns the classified answer of an attempt into the effect's next step.
    async fn conclude(
        &self,
        mut work: PendingEffect,
        operation: &OperationDef,
        before: bool,
        answer: &WireResponse,
        token: TokenNumber,
        attempt_result: AttemptResult,
    ) -> StepReport {
        let status = Some(answer.status);
        let settle = |row: &OutboxRow, class, result, detail: &str| {
            StepResult::Settled(build_outcome(row, class, result, detail, status))
        };
        let mut throttled = None;
        // An answer that the contract reads as final is final, whatever its status.
        let refused = matches!(attempt_result, AttemptResult::Refused { .. })
            && (work.refused || !self.authority.can_renew())
            && self.key_health.lock().is_failing(self.deps.clock.now());
        let sound = !refused && (answer.status < 500 || !matches!(attempt_result, AttemptResult::Retry(_)));
        let ended = match attempt_result {
            AttemptResult::Ok { result, detail } => settle(&work.row, OutcomeClass::Ok, result, &detail),
            // An earlier attempt may have arrived after its probe, and be the reason for the refusal.
            AttemptResult::Failed { detail }
                if work.probed_absent
                    && work.row.progress.attempts > 1
                    && operation.uncertain == UncertaintyPolicy::Probe =>
            {
                work.refusal = Some(Box::new((detail, answer.status)));
                work.row.progress.uncertain = true;
                StepResult::Next(work.clone())
            }
            AttemptResult::Failed { detail } => settle(&work.row, OutcomeClass::Failed, Value::Null, &detail),
            AttemptResult::Unconfirmed(unconfirmed) => {
                StepResult::Settled(build_unconfirmed_outcome(&work.row, operation, unconfirmed, status))
            }
            AttemptResult::Unreadable { detail } => {
                settle(&work.row, OutcomeClass::Dead, Value::Null, &detail)
            }
            AttemptResult::Refused { detail } if work.refused || !self.authority.can_renew() => {
                // The connector is at fault, not the entity: once somebody renews the credentials,
                // the effect is sent without further action.
                let attempts = work.row.progress.attempts;
                let why = self.describe_refusal(&work, &detail);
                let ended = self.retry_later(&work, operation, attempts, before, None, &why).await;
                with_status(ended, status)
            }
            AttemptResult::Refused { .. } => {
                self.authority.discard(token, &answer.headers).await;
                work.refused = true;
                work.row.progress.uncertain = before;
                StepResult::Next(work.clone())
            }
            AttemptResult::Retry(advice) => {
                throttled = advice.throttled.then_some(Throttle { until: advice.not_before });
                let advice = RetryAdvice { uncertain: before || advice.uncertain, ..advice };
                with_status(
                    self.follow_advice(&work, operation, work.row.progress.attempts, advice).await,
                    status,
                )
            }
        };
        StepReport { work, ended, sound: Some(sound), throttled }
    }

    /// Asks the system whether the effect was applied.
    pub(super) async fn probe(&self, work: PendingEffect) -> StepReport {
        let Some((operation, probe)) =
            self.contract.operation(&work.row).and_then(|op| Some((op.clone(), op.probe.clone()?)))
        else {
            return StepReport::without_call(work, StepResult::Gone);
        };
        if let Some(ended) = self.keep_holding(&work, &operation).await {
            return StepReport::without_call(work, ended);
        }
        let name = format!("{} probe", operation.name);
        let attempts = work.row.progress.attempts.saturating_add(1);
        let made = |started_at| MadeCall {
            is_probe: true,
            ..MadeCall::new(&name, &operation, attempts, started_at)
        };
        let (request, token) = match self.build_request(&work.row, &probe.request, &operation, &name).await {
            Ok(made) => made,
            Err(RequestError::Template(why)) => {
                let ended = StepResult::Settled(
                    self.contract
                        .build_uncertain_outcome(&work.row, &format!("the probe cannot be made: {why}")),
                );
                return StepReport::without_call(work, ended);
            }
            Err(RequestError::Unavailable(error)) => {
                let why = self.review_error(&work, &made(self.deps.clock.now()), &error).await;
                let ended = self.retry_later(&work, &operation, attempts, true, None, &why).await;
                return StepReport { work, ended, sound: Some(false), throttled: None };
            }
        };
        if !self.still_owns(&work) {
            return StepReport::without_call(work, StepResult::NotOurs);
        }
        let (answer, started_at) = self.call(request, &work.row, &probe.request).await;
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                let text = format!("probe: {error}");
                self.finish_call(&work, &made(started_at), ("unknown", &text), None).await;
                let ended = self.retry_later(&work, &operation, attempts, true, None, &text).await;
                return StepReport { work, ended, sound: Some(false), throttled: None };
            }
        };
        let mut reads = ReadLog::default();
        let probe_result = self.trace_answer((&work.row, "", true), answer.status, &mut reads, || {
            let key = self.make_key(&work.row);
            classify_probe(
                &probe,
                &answer,
                &self.to_answered_effect(&work.row, &key, work.row.progress.attempts),
            )
        });
        let probe_result = self.review_probe(&work, &made(started_at), &answer, probe_result).await;
        let reading = AnswerReading::of_probe(&probe_result);
        if let Some(held) = self.hold_if_changed(&work, &operation, &mut reads, reading, true).await {
            return held;
        }
        self.conclude_probe(work, &operation, &answer, token, probe_result).await
    }

    /// Turns the classified answer of a probe into the effect's next step.
    async fn conclude_probe(
        &self,
        mut work: PendingEffect,
        operation: &OperationDef,
        answer: &WireResponse,
        token: TokenNumber,
        probe_result: ProbeResult,
    ) -> StepReport {
        let attempts = work.row.progress.attempts.saturating_add(1);
        let status = Some(answer.status);
        let settle = |row: &OutboxRow, class, result, detail: &str| {
            StepResult::Settled(build_outcome(row, class, result, detail, status))
        };
        let (mut slow, mut sound) = (None, answer.status < 500);
        let ended = match probe_result {
            ProbeResult::Absent if work.is_looking() => {
                StepResult::Sighted(Sighting::Absent("not found".to_owned()))
            }
            ProbeResult::Unconfirmed(found) if work.is_looking() => StepResult::Sighted(Sighting::Found {
                result: found.result,
                difference: Some(found.detail.to_string()),
            }),
            ProbeResult::Found(result) => settle(&work.row, OutcomeClass::Ok, result, "found by probe"),
            ProbeResult::Unreadable(detail) => settle(&work.row, OutcomeClass::Dead, Value::Null, &detail),
            ProbeResult::Unconfirmed(unconfirmed) => {
                StepResult::Settled(build_unconfirmed_outcome(&work.row, operation, unconfirmed, status))
            }
            ProbeResult::Absent => {
                work.row.progress.uncertain = false;
                work.probed_absent = true;
                self.resume_unapplied(&work)
            }
            ProbeResult::Refused(_) if !work.refused && self.authority.can_renew() => {
                self.authority.discard(token, &answer.headers).await;
                work.refused = true;
                StepResult::Next(work.clone())
            }
            ProbeResult::Refused(detail) => {
                sound &= !self.key_health.lock().is_failing(self.deps.clock.now());
                let text = self.describe_refusal(&work, &format!("probe: {detail}"));
                self.retry_later(&work, operation, attempts, true, None, &text).await
            }
            ProbeResult::Unknown(advice) => {
                slow = advice.throttled.then_some(Throttle { until: advice.not_before });
                self.follow_advice(&work, operation, attempts, RetryAdvice { uncertain: true, ..advice })
                    .await
            }
        };
        StepReport { work, ended, sound: Some(sound), throttled: slow }
    }

    /// Handles an effect that was not applied: sends it again, or ends it if it was refused, called off or has run out of attempts or time.
    fn resume_unapplied(&self, work: &PendingEffect) -> StepResult {
        let row = &work.row;
        if let Some((detail, status)) = work.refusal.as_deref() {
            return StepResult::Settled(build_outcome(
                row,
                OutcomeClass::Failed,
                Value::Null,
                detail,
                Some(*status),
            ));
        }
        if row.progress.called_off {
            let text = "cancelled; the system says that it was not applied";
            return StepResult::Settled(build_outcome(row, OutcomeClass::Cancelled, Value::Null, text, None));
        }
        let now = self.deps.clock.now();
        if row.progress.attempts >= self.contract.retry.attempts_max
            || now >= first_due(row).plus(self.contract.retry.within)
        {
            let text = format!(
                "gave up after {} attempts; not applied ({})",
                row.progress.attempts, row.progress.last
            );
            return StepResult::Settled(build_outcome(row, OutcomeClass::Dead, Value::Null, &text, None));
        }
        StepResult::Next(work.clone())
    }

    /// Returns the idempotency key of an effect.
    pub(super) fn make_key(&self, row: &OutboxRow) -> String {
        self.deps.rollbacks.make_key(&row.entity, &row.effect)
    }

    /// Returns true if this node holds the effect's shard, and has held it since the effect was read.
    pub(super) fn still_owns(&self, work: &PendingEffect) -> bool {
        self.shards.still_holds(work.row.entity.shard(), work.epoch)
    }

    /// Records an attempt before it starts. Returns how the step ended if it must not start.
    async fn record_attempt(
        &self,
        work: &PendingEffect,
        operation: &OperationDef,
        attempts: u32,
    ) -> Option<StepResult> {
        if !self.still_owns(work) {
            return Some(StepResult::NotOurs);
        }
        let after = operation.probe.as_ref().map_or_else(Default::default, |probe| probe.after);
        let timeout = operation.timeout.unwrap_or(self.contract.timeout);
        let progress = AttemptProgress {
            // Until then, a node that finds the record cannot know whether this attempt is still under way.
            due: self.deps.clock.now().plus(timeout).plus(after),
            attempts,
            uncertain: true,
            called_off: work.row.progress.called_off,
            last: format!("attempt {attempts} has begun").into(),
        };
        match self.store_progress(work, progress).await {
            StepResult::Later(_) => None,
            ended => Some(ended),
        }
    }

    /// Stores the progress of an effect. The store refuses it if another node has held the shard since the effect was read: that node knows
    /// more about the effect.
    pub(super) async fn store_progress(&self, work: &PendingEffect, progress: AttemptProgress) -> StepResult {
        let (entity, effect) = (&work.row.entity, work.row.effect.id);
        let kept = self.deps.journal.save_progress(work.epoch, entity, effect, progress.clone()).await;
        match kept {
            Ok(true) => StepResult::Later(progress),
            Ok(false) => StepResult::Gone,
            Err(journal::Error::Fenced { .. }) => StepResult::NotOurs,
            Err(error) => StepResult::StoreDown(error.to_string()),
        }
    }

    async fn build_request(
        &self,
        row: &OutboxRow,
        template: &RequestTemplate,
        operation: &OperationDef,
        name: &str,
    ) -> Result<(SignedCall, TokenNumber), RequestError> {
        let key = self.make_key(row);
        self.build_call(row, (&row.effect.input, &key), template, operation, name).await
    }

    /// Builds a call of an effect, with the input and key of the effect itself or of one of its steps.
    async fn build_call(
        &self,
        row: &OutboxRow,
        (input, key): (&Value, &str),
        template: &RequestTemplate,
        operation: &OperationDef,
        name: &str,
    ) -> Result<(SignedCall, TokenNumber), RequestError> {
        // The last guard of watch mode, whichever way has led here.
        let is_write = !operation.is_read && std::ptr::eq(template, &raw const operation.request);
        if is_write && is_withheld(&self.contract, row, self.deps.clock.now()) {
            return Err(RequestError::Template(self.contract.describe_refusal(&operation.name)));
        }
        let values = CallValues {
            input,
            key: Value::from(key),
            correlation_id: Value::from(row.correlation_id.clone()),
            traceparent: row.traceparent.as_deref(),
            region: row.entity.region(),
            is_event: is_event(row.effect.id),
        };
        let deps = CallDeps { wire: &*self.deps.wire, blobs: &self.deps.blobs, registries: &self.registries };
        self.client.build_call(template, operation, name, values, deps).await
    }

    /// Makes the call and returns the answer with the time at which the call started. The answer counts as lost if it is late, or if
    /// its files cannot be stored.
    async fn call(
        &self,
        request: SignedCall,
        row: &OutboxRow,
        template: &RequestTemplate,
    ) -> (Result<WireResponse, WireError>, Timestamp) {
        let started_at = self.deps.clock.now();
        let answer = self.exchange(request).await;
        if let Ok(answer) = &answer
            && template.answer.has_blobs()
            && !answer.cut
            && let Err(error) =
                Box::pin(store_answer(&self.deps.blobs, row.entity.region(), &template.answer, answer)).await
        {
            return (Err(WireError::Lost(format!("its file was not stored: {error}"))), started_at);
        }
        (answer, started_at)
    }

    /// Sends a request, and notes what its answer says about the calls that are left today, and about the end of the API.
    pub(super) async fn exchange(&self, request: SignedCall) -> Result<WireResponse, WireError> {
        tracing::debug!(connector = %self.contract.name, operation = %request.operation(), "calling");
        let slack = std::time::Duration::from_millis(500);
        let timeout = request.timeout() + slack;
        let daily =
            self.contract.daily.as_ref().map(|daily| (daily, self.calls_left.lock().number_request()));
        let operation = request.share_operation();
        let sent = self.client.send(request, &*self.deps.wire, spans::record_status);
        let answer = tokio::time::timeout(timeout, sent).await;
        if let (Some((daily, number)), Ok(Ok(answer))) = (daily, &answer)
            && let Some(left) = daily.read_left(answer)
        {
            self.calls_left.lock().offer(number, left);
        }
        if let Ok(Ok(answer)) = &answer {
            match ApiNotice::read(&answer.headers) {
                Some(notice) => drop(self.api_notices.lock().insert(operation, Some(notice))),
                None if answer.status < 300 => {
                    self.api_notices.lock().entry(operation).or_default();
                }
                None => {}
            }
        }
        answer.unwrap_or_else(|_| Err(WireError::Lost("timed out".to_owned())))
    }

    pub(super) fn observe(&self, operation: &str, word: &'static str, started_at: Timestamp) {
        let took = self.deps.clock.now().since(started_at);
        spans::record_outcome(word);
        self.deps.observer.on_attempt(&self.contract.name, operation, word, took);
    }

    fn to_answered_effect<'a>(&self, row: &'a OutboxRow, key: &'a str, attempts: u32) -> AnsweredEffect<'a> {
        AnsweredEffect { input: &row.effect.input, key, attempts, now: self.deps.clock.now() }
    }
}

fn probe_label(probe_result: &ProbeResult) -> &'static str {
    match probe_result {
        ProbeResult::Found(_) => "found",
        ProbeResult::Absent => "absent",
        ProbeResult::Unreadable(_) => "unreadable",
        ProbeResult::Unconfirmed(_) => "unconfirmed",
        ProbeResult::Refused(_) => "refused",
        ProbeResult::Unknown(_) => "unknown",
    }
}
