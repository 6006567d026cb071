//! Passes calls to those who keep them for the timelines of records.

use std::time::Duration;

use syncline_connector::contract::OperationDef;
use syncline_connector::http::wire::WireResponse;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::shapes::is_held_for_change;
use crate::call_sink::{CallSink, EndedCall};
use crate::context::ConnectorContext;
use crate::work::{PendingEffect, StepReport, StepResult};

/// Maximum time for which an effect waits until its call is kept.
const KEEP_WITHIN: Duration = Duration::from_secs(2);

/// From this attempt on, a failure that repeats the last one is kept only at the powers of two.
const REPEATS_MAX: u32 = 4;

/// The number of characters by which two failures are compared. Later ones may be the id of a request.
const COMPARED: usize = 30;

/// Maximum length of the sentence about a call, in bytes.
const DETAIL_MAX: usize = 2 << 10;

/// One call of an effect.
#[derive(Debug, Clone, Copy)]
pub(super) struct MadeCall<'c> {
    /// Its name in metrics.
    pub(super) name: &'c str,
    /// The operation that is called or probed.
    pub(super) operation: &'c OperationDef,
    pub(super) is_probe: bool,
    /// The path and the input of its step, if it is one.
    pub(super) step: Option<(&'c str, &'c Value)>,
    /// Set in a batch: true if the answer is about this call alone.
    pub(super) batch: Option<bool>,
    pub(super) attempt: u32,
    pub(super) started_at: Timestamp,
}

impl<'c> MadeCall<'c> {
    /// Describes the only call of an attempt.
    pub(super) fn new(
        name: &'c str,
        operation: &'c OperationDef,
        attempt: u32,
        started_at: Timestamp,
    ) -> Self {
        Self { name, operation, is_probe: false, step: None, batch: None, attempt, started_at }
    }
}

impl ConnectorContext {
    /// Counts a call, and keeps it if it did not succeed, if it clears up one that did not, or if somebody has asked for it.
    pub(super) async fn finish_call(
        &self,
        work: &PendingEffect,
        call: &MadeCall<'_>,
        (outcome, detail): (&'static str, &str),
        answer: Option<&WireResponse>,
    ) {
        self.observe(call.name, outcome, call.started_at);
        let Some(sink) = self.deps.results.as_call_sink() else { return };
        let progress = &work.row.progress;
        let is_kept = match outcome {
            "found" | "absent" if progress.uncertain && !progress.last.is_empty() && !work.is_looking() => {
                true
            }
            "ok" | "found" | "absent" => sink.takes_success(&work.row),
            _ => {
                call.attempt <= REPEATS_MAX
                    || call.attempt.is_power_of_two()
                    || !progress.last.contains(&detail.chars().take(COMPARED).collect::<String>())
            }
        };
        if is_kept {
            Box::pin(self.keep_call(sink, &work.row, call, (outcome, detail), answer)).await;
        }
    }

    /// Keeps a successful call whose answer has changed its shape, when its effect is first held for that.
    pub(super) async fn keep_held(&self, held: &StepReport, call: &MadeCall<'_>, answer: &WireResponse) {
        let row = &held.work.row;
        if let (Some(sink), StepResult::Later(progress)) = (self.deps.results.as_call_sink(), &held.ended)
            && !is_held_for_change(row)
        {
            self.keep_call(sink, row, call, ("held", &progress.last), Some(answer)).await;
        }
    }

    async fn keep_call(
        &self,
        sink: &dyn CallSink,
        row: &OutboxRow,
        call: &MadeCall<'_>,
        (outcome, detail): (&'static str, &str),
        answer: Option<&WireResponse>,
    ) {
        let took = self.deps.clock.now().since(call.started_at);
        let probe = call.operation.probe.as_ref().filter(|_| call.is_probe);
        let template = probe.map_or(&call.operation.request, |probe| &probe.request);
        let (key, input) = match call.step {
            Some((path, input)) => (format!("{}.{path}", self.make_key(row)), input),
            None => (self.make_key(row), &row.effect.input),
        };
        let ids = [Value::from(key), Value::from(row.correlation_id.clone())];
        // The successful answer to a whole batch has the data of other records.
        let shown = answer.filter(|answer| call.batch != Some(false) || answer.status >= 300);
        let ended = EndedCall {
            system: self.contract.title.to_string(),
            operation: call.operation.name.to_string(),
            step: call.step.map(|(path, _)| path.to_owned()),
            is_probe: call.is_probe,
            is_batched: call.batch.is_some(),
            attempt: call.attempt,
            started_at: call.started_at,
            took,
            outcome,
            status: answer.map(|answer| answer.status),
            detail: self.client.clean_text(detail.as_bytes(), DETAIL_MAX),
            request: self.client.show_request((call.operation, template), input, ids.each_ref()),
            answer: shown.map(|answer| self.client.show_answer(answer)),
        };
        let kept = tokio::time::timeout(KEEP_WITHIN, sink.keep(row, ended)).await;
        if let Err(error) = kept.unwrap_or_else(|_| Err("it took too long".to_owned())) {
            tracing::warn!(connector = %self.contract.name, entity = %row.entity, error, "call not kept for the timeline");
        }
    }
}
