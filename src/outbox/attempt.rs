//! One attempt to carry out an effect: builds the request or probe, sends it, and interprets the answer.
//!
//! The order makes a call safe: build and sign the request, record the attempt if a blind repeat could apply the effect twice, and only
//! then send. A node that later finds that record asks the system before it tries again.

use std::sync::Arc;

use http::HeaderValue;
use http::header::CONTENT_LENGTH;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use syncline_actors::blob::BlobRef;
use syncline_actors::envelope::{Outcome, OutcomeClass};
use syncline_actors::expr::Scope;
use syncline_actors::outbox::{AttemptProgress, OutboxRow};
use syncline_actors::retry::RetryDecision;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::blobs::{BlobError, collect};
use syncline_journal as journal;
use syncline_journal::stream::is_event;

use super::DispatcherDeps;
use super::auth::{ConnectorCredentials, TokenNumber};
use super::blobs::{IN_MEMORY_MAX, RequestBlobs, load_base64, store_answer};
use super::classify::{
    AnsweredEffect, AttemptResult, ProbeResult, RetryAdvice, classify, classify_probe, clip,
};
use super::cloud::CloudService;
use super::contract::{ConnectorAuth, ConnectorDef, OperationDef, RequestTemplate, UncertaintyPolicy};
use super::registry::{RegistryError, SchemaRegistries};
use super::renewal::Signers;
use super::shards::{HeldShards, ShardView as _};
use super::spans;
use super::stream::mark_structured;
use super::template::{BodyTemplate, RelativeRequest};
use super::wire::{WireError, WireRequest, WireResponse};
use super::work::{PendingEffect, StepReport, StepResult, Throttle, build_outcome, first_due};

/// One connector with everything that its attempts need.
#[derive(Debug)]
pub(super) struct ConnectorContext {
    pub(super) contract: Arc<ConnectorDef>,
    /// The base URL, without a trailing slash.
    pub(super) base: String,
    pub(super) authority: Arc<ConnectorCredentials>,
    /// Set for the built-in connector that renews the tokens of these connectors.
    pub(super) signers: Option<Signers>,
    pub(super) registries: SchemaRegistries,
    pub(super) deps: Arc<DispatcherDeps>,
    pub(super) shards: Arc<HeldShards>,
    pub(super) rng: Mutex<StdRng>,
}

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
        let attempts = work.row.progress.attempts.saturating_add(1);
        let before = work.row.progress.uncertain || operation.may_have_been_tried(&work.row, &*self.shards);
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
                    spans::record_outcome("unsent");
                    self.deps.observer.on_attempt(
                        &self.contract.name,
                        &operation.name,
                        "unsent",
                        std::time::Duration::ZERO,
                    );
                    let ended =
                        self.retry_later(&work, &operation, attempts, before, None, &error.to_string()).await;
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
                self.observe(&operation.name, if lost { "lost" } else { "unsent" }, started_at);
                let ended = self
                    .retry_later(&work, &operation, attempts, before || lost, None, &error.to_string())
                    .await;
                return StepReport { work, ended, sound: Some(false), throttled: None };
            }
        };
        let attempt_result = {
            let key = work.row.effect.id.idempotency_key(&work.row.entity);
            classify(&operation, &answer, &self.to_answered_effect(&work.row, &key, attempts))
        };
        self.observe(&operation.name, outcome_label(&attempt_result), started_at);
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
            && (work.refused || !self.authority.can_renew());
        let sound = !refused && (answer.status < 500 || !matches!(attempt_result, AttemptResult::Retry(_)));
        let ended = match attempt_result {
            AttemptResult::Ok { result, detail } => settle(&work.row, OutcomeClass::Ok, result, &detail),
            AttemptResult::Failed { detail } => settle(&work.row, OutcomeClass::Failed, Value::Null, &detail),
            AttemptResult::Unreadable { detail } => {
                settle(&work.row, OutcomeClass::Dead, Value::Null, &detail)
            }
            AttemptResult::Refused { detail } if work.refused || !self.authority.can_renew() => {
                // The connector is at fault, not the entity: once somebody renews the credentials,
                // the effect is sent without further action.
                let attempts = work.row.progress.attempts;
                let why = format!("the credentials were refused: {detail}");
                let ended = self.retry_later(&work, operation, attempts, before, None, &why).await;
                with_status(ended, status)
            }
            AttemptResult::Refused { .. } => {
                self.authority.discard(token, &answer.headers).await;
                work.refused = true;
                work.row.progress.uncertain = before;
                StepResult::Next(work.clone())
            }
            AttemptResult::Retry(RetryAdvice { uncertain, throttled: slow, not_before, detail }) => {
                throttled = slow.then_some(Throttle { until: not_before });
                let attempts = work.row.progress.attempts;
                let ended = self
                    .retry_later(&work, operation, attempts, before || uncertain, not_before, &detail)
                    .await;
                with_status(ended, status)
            }
        };
        StepReport { work, ended, sound: Some(sound), throttled }
    }

    /// Asks the system whether the effect was applied.
    pub(super) async fn probe(&self, mut work: PendingEffect) -> StepReport {
        let Some((operation, probe)) =
            self.contract.operation(&work.row).and_then(|op| Some((op.clone(), op.probe.clone()?)))
        else {
            return StepReport::without_call(work, StepResult::Gone);
        };
        let name = format!("{} probe", operation.name);
        let attempts = work.row.progress.attempts.saturating_add(1);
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
                let ended =
                    self.retry_later(&work, &operation, attempts, true, None, &error.to_string()).await;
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
                self.observe(&name, "unknown", started_at);
                let text = format!("probe: {error}");
                let ended = self.retry_later(&work, &operation, attempts, true, None, &text).await;
                return StepReport { work, ended, sound: Some(false), throttled: None };
            }
        };
        let probe_result = {
            let key = work.row.effect.id.idempotency_key(&work.row.entity);
            classify_probe(
                &probe,
                &answer,
                &self.to_answered_effect(&work.row, &key, work.row.progress.attempts),
            )
        };
        self.observe(&name, probe_label(&probe_result), started_at);
        let status = Some(answer.status);
        let mut slow = None;
        let ended = match probe_result {
            ProbeResult::Found(result) => StepResult::Settled(build_outcome(
                &work.row,
                OutcomeClass::Ok,
                result,
                "found by probe",
                status,
            )),
            ProbeResult::Unreadable(detail) => StepResult::Settled(build_outcome(
                &work.row,
                OutcomeClass::Dead,
                Value::Null,
                &detail,
                status,
            )),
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
                let text = format!("probe: the credentials were refused: {detail}");
                self.retry_later(&work, &operation, attempts, true, None, &text).await
            }
            ProbeResult::Unknown { detail, throttled, not_before } => {
                slow = throttled.then_some(Throttle { until: not_before });
                self.retry_later(&work, &operation, attempts, true, not_before, &detail).await
            }
        };
        StepReport { work, ended, sound: Some(answer.status < 500), throttled: slow }
    }

    /// Handles an effect that was not applied: sends it again, or ends it if it was called off or has run out of attempts or time.
    fn resume_unapplied(&self, work: &PendingEffect) -> StepResult {
        let row = &work.row;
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

    /// Schedules the next attempt, or gives up.
    pub(super) async fn retry_later(
        &self,
        work: &PendingEffect,
        operation: &OperationDef,
        attempts: u32,
        uncertain: bool,
        not_before: Option<Timestamp>,
        detail: &str,
    ) -> StepResult {
        if is_event(work.row.effect.id) {
            return self.retry_event(work, attempts, not_before, detail).await;
        }
        let mut row = work.row.clone();
        row.progress.attempts = attempts;
        if uncertain && operation.uncertain == UncertaintyPolicy::Hold {
            return StepResult::Settled(self.contract.build_uncertain_outcome(&row, detail));
        }
        let now = self.deps.clock.now();
        let asks = uncertain && operation.uncertain != UncertaintyPolicy::Resend;
        let settled_at = operation.probe.as_ref().filter(|_| asks).map(|probe| now.plus(probe.after));
        let not_before = not_before.max(settled_at);
        let next = {
            let mut rng = self.rng.lock();
            self.contract.retry.decide_next(attempts, first_due(&row), now, not_before, &mut *rng)
        };
        let why = match next {
            RetryDecision::At(due) => {
                let called_off = row.progress.called_off;
                let progress = AttemptProgress { due, attempts, uncertain, called_off, last: clip(detail) };
                return self.store_progress(work, progress).await;
            }
            RetryDecision::TooMany => format!("gave up after {attempts} attempts"),
            RetryDecision::TooLate => {
                let within = humantime::format_duration(self.contract.retry.within);
                format!("gave up: its time of {within} is over after {attempts} attempts")
            }
        };
        let perhaps = if uncertain { "; it may have been applied" } else { "" };
        let text = format!("{why}{perhaps} ({detail})");
        StepResult::Settled(build_outcome(&row, OutcomeClass::Dead, Value::Null, &text, None))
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
    ) -> Result<(WireRequest, TokenNumber), RequestError> {
        let region = row.entity.region();
        // Boxed, like all work on files: an attempt's future is as large as its largest branch.
        let loaded = if template.reads_base64() { Some(Box::pin(self.load_files(row)).await?) } else { None };
        let mut built = {
            let key = Value::from(row.effect.id.idempotency_key(&row.entity));
            let correlation_id = Value::from(row.correlation_id.clone());
            let scope = Scope::new()
                .with("input", loaded.as_ref().unwrap_or(&row.effect.input))
                .with("key", &key)
                .with("correlation_id", &correlation_id);
            template.build(&scope, &self.authority.extras().body).map_err(RequestError::Template)?
        };
        if let BodyTemplate::Encoded(body) = &template.body {
            Box::pin(body.encode(&mut built.body, &mut built.headers, &self.registries, &*self.deps.wire))
                .await?;
        }
        let trace = row.traceparent.as_deref().and_then(|text| HeaderValue::from_str(text).ok());
        if let Some(trace) = trace {
            built.headers.insert("traceparent", trace);
        }
        if is_event(row.effect.id) {
            mark_structured(template, &mut built);
        }
        let blobs = std::mem::take(&mut built.blobs);
        let request = complete_request(built, &self.base, &self.contract, operation, name);
        let mut request = request.map_err(RequestError::Template)?;
        let cloud = CloudService::of_message(&self.contract, &self.base, template);
        if !blobs.is_empty() {
            let blobs =
                RequestBlobs { store: self.deps.blobs.clone(), region: region.map(str::to_owned), blobs };
            Box::pin(self.attach_files(&mut request, blobs, cloud.is_some())).await?;
        }
        if let Some(cloud) = cloud {
            cloud.wrap_message(&self.contract, &self.base, &mut request).map_err(RequestError::Template)?;
        }
        let signed = self.authority.sign(&mut request, &*self.deps.wire, &self.deps.clock).await;
        let token = signed.map_err(RequestError::Unavailable)?;
        Ok((request, token))
    }

    /// Returns the input of an effect with the content of its files in Base64.
    async fn load_files(&self, row: &OutboxRow) -> Result<Value, RequestError> {
        let files = BlobRef::find_all(&row.effect.input);
        check_fits_memory(files.iter().fold(0, |sum, file| file.size.saturating_add(sum)))?;
        Ok(load_base64(&self.deps.blobs, row.entity.region(), &row.effect.input).await?)
    }

    /// Adds files to a request. They are streamed, unless its protocol or its signature needs the whole body first.
    async fn attach_files(
        &self,
        request: &mut WireRequest,
        blobs: RequestBlobs,
        is_message: bool,
    ) -> Result<(), RequestError> {
        if request.url.starts_with("http")
            && !is_message
            && !matches!(self.contract.auth, ConnectorAuth::Aws { .. })
        {
            blobs.check().await?;
            request.headers.insert(CONTENT_LENGTH, HeaderValue::from(request.body.len() + blobs.size()));
            request.blobs = Some(Box::new(blobs));
        } else {
            check_fits_memory(blobs.size())?;
            request.body = collect(blobs.stream(&request.body)).await?;
        }
        Ok(())
    }

    /// Makes the call and returns the answer with the time at which the call started. The answer counts as lost if it is late, or if
    /// its files cannot be stored.
    async fn call(
        &self,
        request: WireRequest,
        row: &OutboxRow,
        template: &RequestTemplate,
    ) -> (Result<WireResponse, WireError>, Timestamp) {
        let started_at = self.deps.clock.now();
        tracing::debug!(connector = %self.contract.name, operation = %request.operation, "calling");
        let slack = std::time::Duration::from_millis(500);
        let timeout = request.timeout + slack;
        let mut answer = tokio::time::timeout(timeout, self.deps.wire.send(request)).await;
        if let Ok(Ok(answer)) = &answer {
            spans::record_status(answer.status);
        }
        if let Some(cloud) = CloudService::of_message(&self.contract, &self.base, template) {
            answer = answer.map(|answer| answer.map(|answer| cloud.unwrap_answer(answer)));
        }
        if let Ok(Ok(answer)) = &answer
            && template.answer.has_blobs()
            && !answer.cut
            && let Err(error) =
                Box::pin(store_answer(&self.deps.blobs, row.entity.region(), &template.answer, answer)).await
        {
            return (Err(WireError::Lost(format!("its file was not stored: {error}"))), started_at);
        }
        (answer.unwrap_or_else(|_| Err(WireError::Lost("timed out".to_owned()))), started_at)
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

/// The reason why a request could not be built.
enum RequestError {
    /// A part of the request has no value: the contract and the input do not match.
    Template(String),
    /// Its credentials, its files or its schema are not available now.
    Unavailable(WireError),
}

impl From<BlobError> for RequestError {
    fn from(error: BlobError) -> Self {
        match error {
            BlobError::Missing(_) => Self::Template(error.to_string()),
            BlobError::Store(error) => {
                Self::Unavailable(WireError::Unsent(format!("a file cannot be read: {error}")))
            }
        }
    }
}

impl From<RegistryError> for RequestError {
    fn from(error: RegistryError) -> Self {
        match error {
            RegistryError::Unusable(why) => Self::Template(why),
            RegistryError::Unavailable(why) => Self::Unavailable(WireError::Unsent(why)),
        }
    }
}

fn check_fits_memory(bytes: usize) -> Result<(), RequestError> {
    if bytes > IN_MEMORY_MAX {
        let why =
            format!("its files have {bytes} bytes, but a call that is not streamed may have {IN_MEMORY_MAX}");
        return Err(RequestError::Template(why));
    }
    Ok(())
}

/// Adds the address and the connector's settings to a request. Credentials are still missing. `name` identifies the request in logs and metrics.
pub(super) fn complete_request(
    built: RelativeRequest,
    base: &str,
    contract: &ConnectorDef,
    operation: &OperationDef,
    name: &str,
) -> Result<WireRequest, String> {
    Ok(WireRequest {
        connector: contract.name.clone(),
        operation: name.into(),
        url: built.url(base)?,
        method: built.method,
        headers: built.headers,
        body: built.body,
        timeout: operation.timeout.unwrap_or(contract.timeout),
        response_max: contract.response_max,
        allow_private: contract.allow_private,
        identity: None,
        blobs: None,
    })
}

/// Returns the word for the result of an attempt.
pub(super) fn outcome_label(attempt_result: &AttemptResult) -> &'static str {
    match attempt_result {
        AttemptResult::Ok { .. } => "ok",
        AttemptResult::Failed { .. } => "failed",
        AttemptResult::Unreadable { .. } => "unreadable",
        AttemptResult::Refused { .. } => "refused",
        AttemptResult::Retry(retry) if retry.throttled => "throttled",
        AttemptResult::Retry(retry) if retry.uncertain => "uncertain",
        AttemptResult::Retry(_) => "busy",
    }
}

fn probe_label(probe_result: &ProbeResult) -> &'static str {
    match probe_result {
        ProbeResult::Found(_) => "found",
        ProbeResult::Absent => "absent",
        ProbeResult::Unreadable(_) => "unreadable",
        ProbeResult::Refused(_) => "refused",
        ProbeResult::Unknown { .. } => "unknown",
    }
}
