//! Records the spans of sampled messages and queues them for export.
//!
//! A trace begins where a message enters ([`begin_delivery`]), which is after its sender was authenticated. From there the envelope's
//! `traceparent` carries it to other nodes, into the journal and to other systems. Every function that begins a span returns `None` if
//! tracing is off or the message is not sampled, and has then neither allocated memory nor read a clock.
//!
//! Attributes hold only what logs may hold: names from the integration and ids, never a payload or a secret.
//!
//! Since a trace begins after authentication, a stranger can neither force sampling nor fill the queue. Since the envelope is its only
//! carrier, it survives restarts and moves of shards without a stored format of its own.
//!
//! Spans are a small type of our own, and only the exporter uses the `OpenTelemetry` libraries. So a request's span can be dated back, and
//! no other crate waits for those libraries in a build.

mod context;
mod entry;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::fmt::{self, Display};
use std::pin::Pin;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::config::TraceSettings;
pub use context::TraceContext;
pub use entry::begin_delivery;
pub(crate) use entry::follow_request;

/// The attribute that all spans of one business transaction share, whatever their traces.
pub const CORRELATION_ID: &str = "syncline.correlation_id";

/// Maximum length of a span's name and of an attribute's value, in characters.
const TEXT_MAX: usize = 256;

static TRACER: OnceLock<Tracer> = OnceLock::new();

thread_local! {
    /// The span whose work this thread does right now.
    static CURRENT: RefCell<Option<TraceSpan>> = const { RefCell::new(None) };
}

/// The sampling rules of this process and the queue of its finished spans.
#[derive(Debug)]
struct Tracer {
    ratio: f64,
    follows_senders: bool,
    queue: mpsc::Sender<SpanRecord>,
}

/// Turns tracing on for this process and returns the queue of finished spans; `None` if it is on already. Spans that do not fit into the
/// queue are dropped and counted.
pub fn start(settings: &TraceSettings) -> Option<mpsc::Receiver<SpanRecord>> {
    let (queue, finished) = mpsc::channel(settings.queue_max.get());
    let tracer = Tracer { ratio: settings.ratio, follows_senders: settings.follow_senders, queue };
    TRACER.set(tracer).ok().map(|()| finished)
}

/// Returns true if this process records spans.
#[inline]
pub fn is_on() -> bool {
    TRACER.get().is_some()
}

/// The part that a span plays in a trace; OpenTelemetry's span kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SpanRole {
    /// Answers a request.
    Server,
    /// Calls another system or node.
    Client,
    /// Works within this node.
    Internal,
}

/// The value of a span's attribute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SpanValue {
    /// A name or an id.
    Text(String),
    /// A count or a code.
    Number(i64),
}

/// A finished span.
#[derive(Debug)]
pub struct SpanRecord {
    /// Its trace and its own id.
    pub context: TraceContext,
    /// The id of its parent; `None` if it began the trace.
    pub parent_id: Option<u64>,
    /// Its part in the trace.
    pub role: SpanRole,
    /// Its name, attributes and result.
    pub details: SpanDetails,
    /// Its start.
    pub began: Instant,
    /// Its end.
    pub ended: Instant,
}

/// The parts of a span that may change until it ends.
#[derive(Debug, Default)]
pub struct SpanDetails {
    /// The name, which contains no ids.
    pub name: String,
    /// The attributes, each key once.
    pub attributes: Vec<(&'static str, SpanValue)>,
    /// One word for the failure, if the work failed.
    pub failure: Option<&'static str>,
}

/// A span of a sampled trace. It ends when its last clone is dropped, also if its work is cancelled.
#[derive(Debug, Clone)]
pub struct TraceSpan(Arc<OpenSpan>);

#[derive(Debug)]
struct OpenSpan {
    context: TraceContext,
    parent_id: Option<u64>,
    role: SpanRole,
    began: Instant,
    details: Mutex<SpanDetails>,
}

impl Drop for OpenSpan {
    fn drop(&mut self) {
        let Self { context, parent_id, role, began, .. } = *self;
        let details = std::mem::take(self.details.get_mut());
        let record = SpanRecord { context, parent_id, role, details, began, ended: Instant::now() };
        if TRACER.get().is_some_and(|tracer| tracer.queue.try_send(record).is_err()) {
            super::count_spans("dropped", 1);
        }
    }
}

/// Begins a child of the span that `traceparent` names, if its trace is sampled.
#[inline]
pub fn begin_child(traceparent: Option<&str>, role: SpanRole, name: fmt::Arguments<'_>) -> Option<TraceSpan> {
    let parent = find_sampled(traceparent)?;
    Some(TraceSpan::begin(Some(parent), role, name, Instant::now()))
}

/// Begins a child of the current span, if there is one.
#[inline]
pub fn begin_nested(role: SpanRole, name: fmt::Arguments<'_>) -> Option<TraceSpan> {
    let parent = find_current()?.context();
    Some(TraceSpan::begin(Some(parent), role, name, Instant::now()))
}

/// Returns the span within whose [`TraceSpan::run`] this code runs.
#[inline]
pub fn find_current() -> Option<TraceSpan> {
    if is_on() { CURRENT.with_borrow(Clone::clone) } else { None }
}

/// Returns a scope whose log lines carry the ids in `traceparent`, if its trace is sampled.
pub fn enter_logs(traceparent: Option<&str>) -> Option<tracing::span::EnteredSpan> {
    find_sampled(traceparent).map(|context| build_log_span(context).entered())
}

#[inline]
fn find_sampled(traceparent: Option<&str>) -> Option<TraceContext> {
    TraceContext::parse(traceparent.filter(|_| is_on())?).filter(|context| context.is_sampled)
}

/// Builds the scope for log lines. It has the highest level, so that no `log.level` hides the ids.
fn build_log_span(context: TraceContext) -> tracing::Span {
    let (trace_id, span_id) = (context.format_trace_id(), context.format_span_id());
    tracing::error_span!(parent: None, "trace", %trace_id, %span_id)
}

fn clip(text: &dyn Display) -> String {
    let mut text = text.to_string();
    if let Some((end, _)) = text.char_indices().nth(TEXT_MAX) {
        text.truncate(end);
        text.shrink_to_fit();
    }
    text
}

impl TraceSpan {
    /// Begins a span below `parent`, or a new trace.
    fn begin(parent: Option<TraceContext>, role: SpanRole, name: fmt::Arguments<'_>, began: Instant) -> Self {
        Self(Arc::new(OpenSpan {
            context: parent.map_or_else(TraceContext::draw_root, TraceContext::draw_child),
            parent_id: parent.map(|parent| parent.span_id),
            role,
            began,
            details: Mutex::new(SpanDetails { name: clip(&name), ..SpanDetails::default() }),
        }))
    }

    /// Returns its trace and its id.
    pub fn context(&self) -> TraceContext {
        self.0.context
    }

    /// Returns the `traceparent` that makes other spans its children.
    pub fn to_traceparent(&self) -> Arc<str> {
        self.context().to_string().into()
    }

    /// Sets an attribute to a name or an id.
    pub fn set_text(&self, key: &'static str, value: &dyn Display) {
        self.set(key, SpanValue::Text(clip(value)));
    }

    /// Sets an attribute to a count or a code.
    pub fn set_number(&self, key: &'static str, value: impl TryInto<i64>) {
        self.set(key, SpanValue::Number(value.try_into().unwrap_or(i64::MAX)));
    }

    fn set(&self, key: &'static str, value: SpanValue) {
        let attributes = &mut self.0.details.lock().attributes;
        attributes.retain(|(known, _)| *known != key);
        attributes.push((key, value));
    }

    /// Marks the span as failed. It takes a fixed word, because the text of an error may quote data.
    pub fn fail(&self, word: &'static str) {
        self.0.details.lock().failure = Some(word);
    }

    /// Runs `work` as the current span: its log lines carry the span's ids, and the durations that it records become exemplars.
    pub async fn run<F: Future + Unpin>(&self, mut work: F) -> F::Output {
        let logs = build_log_span(self.context());
        std::future::poll_fn(|task| logs.in_scope(|| self.call(|| Pin::new(&mut work).poll(task)))).await
    }

    /// Calls `work` with this span as the current one.
    pub(crate) fn call<T>(&self, work: impl FnOnce() -> T) -> T {
        let _outer = OuterSpan(CURRENT.replace(Some(self.clone())));
        work()
    }
}

/// Makes the previous span the current one again when it is dropped, also after a panic.
struct OuterSpan(Option<TraceSpan>);

impl Drop for OuterSpan {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}
