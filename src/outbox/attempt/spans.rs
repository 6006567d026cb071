//! The span of one attempt to carry out an effect.

use syncline_base::telemetry::trace::{self, CORRELATION_ID, SpanRole, TraceSpan};
use syncline_model::outbox::OutboxRow;

use crate::context::ConnectorContext;
use crate::work::{CallKind, PendingEffect, StepReport, StepResult};

/// Begins the span of an attempt or a probe, if the message that caused the effect was sampled.
pub(crate) fn begin_attempt(row: &OutboxRow, kind: CallKind) -> Option<TraceSpan> {
    let (connector, operation) = (&row.effect.connector, &row.effect.operation);
    let suffix = if kind == CallKind::Probe { " probe" } else { "" };
    let parent = row.traceparent.as_deref();
    let span = trace::begin_child(parent, SpanRole::Client, format_args!("{connector} {operation}{suffix}"))?;
    span.set_text("syncline.entity", &row.entity);
    span.set_text(CORRELATION_ID, &row.correlation_id);
    span.set_text("syncline.connector", connector);
    span.set_text("syncline.operation", operation);
    span.set_text("syncline.effect", &row.effect.id);
    span.set_number(
        "syncline.attempt",
        row.progress.attempts.saturating_add(u32::from(kind == CallKind::Send)),
    );
    Some(span)
}

/// Adds the outcome of a call to the current span, if there is one. `word` is the same as in the metrics.
pub(crate) fn record_outcome(word: &'static str) {
    let Some(span) = trace::find_current() else { return };
    span.set_text("syncline.outcome", &word);
    if !matches!(word, "ok" | "found" | "absent") {
        span.fail(word);
    }
}

/// Adds the status of a system's answer to the current span, if there is one.
pub(crate) fn record_status(status: u16) {
    if let Some(span) = trace::find_current() {
        span.set_number("http.response.status_code", status);
    }
}

impl ConnectorContext {
    /// Makes an attempt or a probe within `span`. The system's spans and the outcome become its children; further attempts its siblings.
    pub(crate) async fn call_in_span(
        &self,
        span: TraceSpan,
        mut work: PendingEffect,
        kind: CallKind,
    ) -> StepReport {
        let parent = work.row.traceparent.replace(span.to_traceparent());
        let mut report = match kind {
            CallKind::Probe => span.run(Box::pin(self.probe(work))).await,
            CallKind::Send => span.run(Box::pin(self.send(work))).await,
        };
        match &mut report.ended {
            StepResult::Settled(outcome) => span.set_text("syncline.effect.class", &outcome.class.word()),
            StepResult::Next(next) => next.row.traceparent = parent,
            _ => report.work.row.traceparent = parent,
        }
        report
    }
}
