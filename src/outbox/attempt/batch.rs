//! One request for the calls of many effects. Each is recorded, judged and retried as if it had been sent alone.
//!
//! | the request | its items |
//! | --- | --- |
//! | is answered in parts | each gets its own answer |
//! | is answered without an item's part | a read goes alone; a write may have been applied |
//! | is refused | go again in halves, until the one at fault is alone |
//! | is lost, or answered with 5xx | each follows its `uncertain` |

use std::collections::BTreeMap;

use futures::future::join_all;
use syncline_connector::auth::TokenNumber;
use syncline_connector::batch::{BatchAnswer, BatchItem};
use syncline_connector::classify::{
    AnsweredEffect, AttemptResult, ProbeResult, RetryAdvice, classify, classify_probe, clip,
};
use syncline_connector::client::RequestError;
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_model::time::Timestamp;
use syncline_shapes::ReadLog;

use super::keep::MadeCall;
use super::shapes::AnswerReading;
use super::spans;
use crate::batch::NextCall;
use crate::context::ConnectorContext;
use crate::work::{CallKind, OperationRules as _, PendingEffect, StepReport, StepResult};

/// An effect in a batch.
#[derive(Debug)]
struct BatchMember {
    work: PendingEffect,
    call: NextCall,
    key: String,
    /// The number of this attempt.
    attempts: u32,
    /// True if an earlier attempt may have been applied.
    was_uncertain: bool,
}

/// The answer to a batch, with what is needed to follow it up.
#[derive(Clone, Copy)]
struct BatchExchange<'a> {
    /// The name in metrics.
    name: &'a str,
    answer: &'a WireResponse,
    /// True if the answer is the part of one member.
    is_own: bool,
    token: TokenNumber,
    started_at: Timestamp,
}

/// The meaning of a member's answer.
enum MemberVerdict {
    Call(AttemptResult),
    Probe(ProbeResult),
}

impl BatchMember {
    fn must_record(&self) -> bool {
        self.call.is_write() && (self.work.steps.is_some() || self.call.operation.must_record_attempts())
    }

    /// Returns the verdict that follows from the refusal or the failure of a whole batch.
    fn adopt(&self, whole: AttemptResult) -> MemberVerdict {
        match (self.call.as_probe(), whole) {
            (Some(_), AttemptResult::Refused { detail }) => {
                MemberVerdict::Probe(ProbeResult::Refused(detail))
            }
            (Some(_), AttemptResult::Retry(advice)) => MemberVerdict::Probe(ProbeResult::Unknown(advice)),
            (_, whole) => MemberVerdict::Call(whole),
        }
    }
}

impl ConnectorContext {
    /// Makes the next calls of effects of one group in one request, and returns a report for each.
    pub(crate) async fn call_batch(&self, works: Vec<PendingEffect>, kind: CallKind) -> Vec<StepReport> {
        let begin = |work: &PendingEffect| Some((work.key(), spans::begin_attempt(&work.row, kind)?));
        let spans: BTreeMap<_, _> = works.iter().filter_map(begin).collect();
        let (mut members, mut items, mut reports) = (Vec::new(), Vec::new(), Vec::new());
        for work in works {
            let member = self.to_member(work, kind);
            let NextCall { operation, input, .. } = &member.call;
            let single = member.call.as_probe().map_or(&operation.request, |probe| &probe.request);
            match BatchItem::new(single, operation, (input, &member.key), &member.work.row.correlation_id) {
                Some(item) => {
                    members.push(member);
                    items.push(item);
                }
                None => reports.push(regroup(member.work, 1, None)),
            }
        }
        if !members.is_empty() {
            reports.extend(self.send_batch(members, &items).await);
        }
        for (span, report) in
            reports.iter().filter_map(|report| Some((spans.get(&report.work.key())?, report)))
        {
            span.set_number("syncline.batch.size", items.len());
            if let StepResult::Settled(outcome) = &report.ended {
                span.set_text("syncline.effect.class", &outcome.class.word());
            }
        }
        join_all(reports.into_iter().map(|report| self.finish_look(report))).await
    }

    fn to_member(&self, work: PendingEffect, kind: CallKind) -> BatchMember {
        let call = NextCall::find(&self.contract, &work, kind).expect("an effect with a group has a call");
        let (row, key) = (&work.row, self.make_key(&work.row));
        let (key, attempts, was_uncertain) = match &work.steps {
            Some(running) => {
                (format!("{key}.{}", running.call.path), row.progress.attempts, row.progress.uncertain)
            }
            None => (
                key,
                row.progress.attempts.saturating_add(1),
                row.progress.uncertain || call.whole.may_have_been_tried(row, &*self.shards),
            ),
        };
        BatchMember { work, call, key, attempts, was_uncertain }
    }

    async fn send_batch(&self, members: Vec<BatchMember>, items: &[BatchItem]) -> Vec<StepReport> {
        let call = members[0].call.clone();
        let is_withheld = |member: &BatchMember| member.work.is_looking() && member.call.is_write();
        assert!(!members.iter().any(is_withheld), "a watched write is in a batch");
        let batch = call.find_batch().expect("an effect with a group has a batch");
        let name =
            format!("{}{}", call.operation.name, if call.as_probe().is_some() { " probe" } else { "" });
        let (label, half) = (format!("{name} batch"), members.len().div_ceil(2));
        let built =
            self.client.build_batch_call(batch, items, &call.operation, &label, &*self.deps.wire).await;
        let (request, token) = match built {
            Ok(built) => built,
            Err(RequestError::Template(_)) => {
                tracing::warn!(connector = %self.contract.name, operation = name, "batch cannot be built; halving it");
                return members.into_iter().map(|member| regroup(member.work, half, None)).collect();
            }
            Err(RequestError::Unavailable(error)) => {
                return self.retry_members(members, &name, &error, self.deps.clock.now()).await;
            }
        };
        let members = match self.record_members(members).await {
            Ok(members) => members,
            Err(reports) => return reports,
        };
        self.deps.observer.on_batch(&self.contract.name, &name, members.len());
        let (answer, started_at) = self.call(request, &members[0].work.row, &batch.whole.request).await;
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => return self.retry_members(members, &name, &error, started_at).await,
        };
        let exchange = BatchExchange { name: &name, answer: &answer, is_own: false, token, started_at };
        match batch.split(items, &answer, self.deps.clock.now()).await {
            BatchAnswer::Whole(AttemptResult::Failed { .. }) => {
                join_all(members.into_iter().map(|member| self.withdraw(member, half, Some(true)))).await
            }
            BatchAnswer::Whole(whole) => {
                let conclude = |member: BatchMember| {
                    let verdict = member.adopt(whole.clone());
                    self.conclude_member(member, verdict, exchange)
                };
                join_all(members.into_iter().map(conclude)).await
            }
            BatchAnswer::Items(answers) => {
                let lacking = answers.iter().filter(|answer| answer.is_err()).count();
                if lacking > 0 {
                    tracing::warn!(connector = %self.contract.name, operation = name, lacking, "answer to a batch lacks items");
                }
                let size = if answer.cut { half } else { 1 };
                let all = members.into_iter().zip(answers);
                join_all(all.map(|(member, own)| self.take_part(member, own, size, exchange))).await
            }
        }
    }

    /// Records the attempts of all members. If one of them must not be sent, the request is void, and the error has a report for each.
    async fn record_members(&self, members: Vec<BatchMember>) -> Result<Vec<BatchMember>, Vec<StepReport>> {
        let mut ends = join_all(members.iter().map(|member| async move {
            if !member.must_record() {
                return None;
            }
            self.record_attempt(&member.work, &member.call.operation, member.attempts).await
        }))
        .await;
        for (member, end) in members.iter().zip(&mut ends) {
            if end.is_none() && !self.still_owns(&member.work) {
                *end = Some(StepResult::NotOurs);
            }
        }
        if ends.iter().all(Option::is_none) {
            return Ok(members);
        }
        let size = members.len();
        Err(join_all(members.into_iter().zip(ends).map(|(member, end)| async move {
            match end {
                Some(ended) => StepReport::without_call(member.work, ended),
                None => self.withdraw(member, size, None).await,
            }
        }))
        .await)
    }

    /// Takes back an attempt that was not applied, so that a restart has no doubt about it. The effect goes again with fewer others.
    async fn withdraw(&self, member: BatchMember, size: usize, sound: Option<bool>) -> StepReport {
        if member.must_record() {
            let mut progress = member.work.row.progress.clone();
            progress.attempts = member.attempts - 1;
            match self.store_progress(&member.work, progress).await {
                StepResult::Later(_) => {}
                ended => return StepReport { work: member.work, ended, sound, throttled: None },
            }
        }
        regroup(member.work, size, sound)
    }

    /// Schedules the next attempts after a request that got no answer.
    async fn retry_members(
        &self,
        members: Vec<BatchMember>,
        name: &str,
        error: &WireError,
        started_at: Timestamp,
    ) -> Vec<StepReport> {
        let is_lost = matches!(error, WireError::Lost(_));
        let retry = |BatchMember { work, call, attempts, was_uncertain, .. }| async move {
            let made = to_made_call(&work, &call, (name, attempts), false, started_at);
            let detail = &self.review_error(&work, &made, error).await;
            let is_doubted = is_lost && call.is_write();
            let settled_at = (is_doubted && work.steps.is_some())
                .then(|| self.find_settled_time(&call.operation, started_at));
            let uncertain = was_uncertain || is_doubted;
            let ended = self.retry_later(&work, &call.whole, attempts, uncertain, settled_at, detail).await;
            StepReport { work, ended, sound: Some(false), throttled: None }
        };
        join_all(members.into_iter().map(retry)).await
    }

    /// Handles a member's own answer, or the lack of one. A read without an answer goes again in a batch of `size`.
    async fn take_part(
        &self,
        mut member: BatchMember,
        own: Result<WireResponse, String>,
        size: usize,
        exchange: BatchExchange<'_>,
    ) -> StepReport {
        let BatchMember { work, call, key, attempts, .. } = &mut member;
        let mut own_reads = ReadLog::default();
        let (step, reads) = match work.steps.as_deref_mut() {
            Some(running) => (&*running.call.path, &mut running.reads),
            None => ("", &mut own_reads),
        };
        let place = (&work.row, step, call.as_probe().is_some());
        let about =
            AnsweredEffect { input: &call.input, key, attempts: *attempts, now: self.deps.clock.now() };
        let verdict = match (&own, call.as_probe()) {
            (Ok(own), Some(probe)) => {
                MemberVerdict::Probe(
                    self.trace_answer(place, own.status, reads, || classify_probe(probe, own, &about)),
                )
            }
            (Ok(own), None) => MemberVerdict::Call(
                self.trace_answer(place, own.status, reads, || classify(&call.operation, own, &about)),
            ),
            (Err(_), _) if !call.is_write() => return regroup(member.work, size, Some(true)),
            (Err(why), _) => MemberVerdict::Call(AttemptResult::Retry(RetryAdvice {
                uncertain: true,
                throttled: false,
                not_before: None,
                patience: None,
                detail: clip(&format!("the answer to its batch does not tell: {why}")),
            })),
        };
        let reading = match &verdict {
            MemberVerdict::Call(result) => AnswerReading::of_attempt(result),
            MemberVerdict::Probe(result) => AnswerReading::of_probe(result),
        };
        let (work, whole) = (&member.work, &member.call.whole);
        if let Some(held) = self.hold_if_changed(work, whole, &mut own_reads, reading, !whole.is_read).await {
            return held;
        }
        let answer = own.as_ref().unwrap_or(exchange.answer);
        self.conclude_member(member, verdict, BatchExchange { answer, is_own: own.is_ok(), ..exchange }).await
    }

    async fn conclude_member(
        &self,
        BatchMember { mut work, call, attempts, was_uncertain, .. }: BatchMember,
        verdict: MemberVerdict,
        BatchExchange { name, answer, is_own, token, started_at }: BatchExchange<'_>,
    ) -> StepReport {
        let made = to_made_call(&work, &call, (name, attempts), is_own, started_at);
        let verdict = match verdict {
            MemberVerdict::Call(result) => {
                MemberVerdict::Call(self.review_answer(&work, &made, answer, result).await)
            }
            MemberVerdict::Probe(result) => {
                MemberVerdict::Probe(self.review_probe(&work, &made, answer, result).await)
            }
        };
        match (work.steps.take(), verdict) {
            (Some(running), verdict) => {
                let result = match verdict {
                    MemberVerdict::Call(result) => Some(result),
                    MemberVerdict::Probe(result) => result.into_attempt(),
                };
                self.conclude_step(work, &call.whole, running, result, (answer, token, started_at)).await
            }
            (None, MemberVerdict::Call(result)) => {
                work.row.progress.attempts = attempts;
                self.conclude(work, &call.whole, was_uncertain, answer, token, result).await
            }
            (None, MemberVerdict::Probe(result)) => {
                self.conclude_probe(work, &call.whole, answer, token, result).await
            }
        }
    }
}

fn to_made_call<'c>(
    work: &'c PendingEffect,
    call: &'c NextCall,
    (name, attempt): (&'c str, u32),
    is_own_answer: bool,
    started_at: Timestamp,
) -> MadeCall<'c> {
    MadeCall {
        is_probe: call.as_probe().is_some(),
        step: work.steps.as_ref().map(|running| (&*running.call.path, &call.input)),
        batch: Some(is_own_answer),
        ..MadeCall::new(name, &call.operation, attempt, started_at)
    }
}

/// Returns the report of an effect whose call is to be made again at once, in a batch of at most `size`.
fn regroup(work: PendingEffect, size: usize, sound: Option<bool>) -> StepReport {
    let ended = StepResult::Next(PendingEffect { batch_max: Some(size), ..work.clone() });
    StepReport { work, ended, sound, throttled: None }
}
