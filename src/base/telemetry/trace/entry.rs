//! Decides which messages are traced, and joins them to the HTTP request that brought them.
//!
//! The span of a request is created only when its first message is delivered, and is dated back. So a request that is refused before that
//! costs no span, whatever its headers say.

use std::cell::RefCell;
use std::pin::Pin;

use syncline_model::envelope::Envelope;
use syncline_model::id::LETTER_PREFIX;
use tokio::time::Instant;

use super::{CORRELATION_ID, SpanRole, TRACER, TraceContext, TraceSpan, Tracer, begin_child, build_log_span};
use crate::clock;

/// Maximum number of messages that join the trace of one request. Further ones, e.g. the rows of a file, are sampled one by one.
pub(super) const JOINED_MAX: usize = 256;

tokio::task_local! {
    static REQUEST: RefCell<RequestTrace>;
}

/// The trace of the HTTP request that a task answers.
struct RequestTrace {
    began: Instant,
    /// Number of messages that the request has brought so far.
    messages: usize,
    /// The sender's context of the first message.
    parent: Option<TraceContext>,
    /// The span of the request, if the first message was sampled.
    span: Option<TraceSpan>,
}

/// Runs the handler of a request that arrived at `began`. Returns its output, and the span of the request if it brought a sampled message.
pub(crate) async fn follow_request<F: Future + Unpin>(
    began: Instant,
    mut handler: F,
) -> (F::Output, Option<TraceSpan>) {
    let find_span = || REQUEST.with(|request| request.borrow().span.clone());
    let request = RefCell::new(RequestTrace { began, messages: 0, parent: None, span: None });
    let handling = std::future::poll_fn(|task| {
        let _logs = find_span().map(|span| build_log_span(span.context()).entered());
        Pin::new(&mut handler).poll(task).map(|output| (output, find_span()))
    });
    REQUEST.scope(request, handling).await
}

/// Begins the span of a message's way to its entity and back, if it is sampled, and makes it the message's `traceparent`. Call it only for
/// messages whose sender is authenticated. A message from another entity only continues a trace.
#[inline]
pub fn begin_delivery(message: &mut Envelope) -> Option<TraceSpan> {
    TRACER.get()?.begin_delivery(message)
}

impl Tracer {
    pub(super) fn begin_delivery(&self, message: &mut Envelope) -> Option<TraceSpan> {
        let kind = message.subject.kind();
        let span = if message.id.starts_with(LETTER_PREFIX) {
            begin_child(message.traceparent.as_deref(), SpanRole::Internal, format_args!("deliver {kind}"))?
        } else {
            let sender = message.traceparent.as_deref().and_then(TraceContext::parse);
            let joined = REQUEST.try_with(|request| self.join(&mut request.borrow_mut(), sender));
            let Sampling::Below(parent) = joined.unwrap_or_else(|_no_request| self.sample(sender)) else {
                // Later steps follow the flag.
                if let Some(sender) = sender.filter(|sender| sender.is_sampled) {
                    let context = TraceContext { is_sampled: false, ..sender };
                    message.traceparent = Some(context.to_string().into());
                }
                return None;
            };
            TraceSpan::begin(parent, SpanRole::Internal, format_args!("deliver {kind}"), Instant::now())
        };
        span.describe_message(message);
        message.traceparent = Some(span.to_traceparent());
        Some(span)
    }

    /// Samples a message of a request. Messages with the same context as the first one share its decision and the request's span.
    fn join(&self, request: &mut RequestTrace, sender: Option<TraceContext>) -> Sampling {
        request.messages += 1;
        if request.messages == 1 {
            request.parent = sender;
            if let Sampling::Below(parent) = self.sample(sender) {
                let span = TraceSpan::begin(parent, SpanRole::Server, format_args!("HTTP"), request.began);
                request.span = Some(span);
            }
        }
        match &request.span {
            _ if request.parent != sender => self.sample(sender),
            _ if request.messages > JOINED_MAX => self.sample(None),
            Some(span) => Sampling::Below(Some(span.context())),
            None => Sampling::Skip,
        }
    }

    /// Follows the sender's decision, or draws one. The draw does not depend on the trace's id, which a sender could choose.
    fn sample(&self, sender: Option<TraceContext>) -> Sampling {
        let is_sampled = match sender {
            Some(sender) if self.follows_senders => sender.is_sampled,
            _ => draw_fraction() < self.ratio,
        };
        if is_sampled { Sampling::Below(sender) } else { Sampling::Skip }
    }
}

/// The decision whether to trace a message.
enum Sampling {
    /// Trace it below this span, or as a new trace.
    Below(Option<TraceContext>),
    Skip,
}

/// Returns a random number from 0 up to, but excluding, 1.
fn draw_fraction() -> f64 {
    let [a, b, c, d, ..] = clock::seed().to_le_bytes();
    f64::from(u32::from_le_bytes([a, b, c, d])) / (f64::from(u32::MAX) + 1.0)
}

impl TraceSpan {
    /// Sets the attributes that identify a message, the same as in its log lines.
    pub fn describe_message(&self, message: &Envelope) {
        self.set_text("syncline.entity", &message.subject);
        self.set_text(CORRELATION_ID, &message.correlation_id);
        // The rest of a source names a person.
        self.set_text("syncline.source", &message.source.split(':').next().unwrap_or_default());
        self.set_text("syncline.message.id", &message.id);
        self.set_text("syncline.message.name", &message.body.name());
    }

    /// Names the span of a request and sets its attributes. `route` is the template, since a path or a query may hold a secret.
    pub(crate) fn describe_request(&self, method: &str, route: &str, status: u16) {
        self.0.details.lock().name = super::clip(&format_args!("{method} {route}"));
        self.set_text("http.request.method", &method);
        self.set_text("http.route", &route);
        self.set_number("http.response.status_code", status);
        if status >= 500 {
            self.fail("server_error");
        }
    }
}
