//! Converts finished spans to the types of OpenTelemetry, and links the traces of one business transaction.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, SystemTime};

use opentelemetry::trace::{Link, SpanContext, SpanKind, Status, TraceState};
use opentelemetry::{InstrumentationScope, KeyValue, SpanId, TraceFlags, TraceId};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks};
use syncline_base::clock;
use syncline_base::telemetry::trace::{CORRELATION_ID, SpanRecord, SpanRole, SpanValue, TraceContext};
use tokio::time::Instant;

/// Number of correlation ids in each of the two generations that are remembered; both take about 8 MiB.
const FLOWS_MAX: usize = 50_000;

/// The difference from the machine's clock at which the times of spans are corrected.
const DRIFT_MAX: Duration = Duration::from_millis(10);

/// Converts finished spans to the types of OpenTelemetry.
#[derive(Debug)]
pub(super) struct SpanConverter {
    scope: InstrumentationScope,
    /// One moment on both clocks. It is kept between batches, so that a child never seems to end after its parent.
    anchor: (Instant, SystemTime),
    flows: RecentFlows,
}

impl SpanConverter {
    pub(super) fn new() -> Self {
        Self {
            scope: InstrumentationScope::builder("syncline").with_version(env!("CARGO_PKG_VERSION")).build(),
            anchor: (Instant::now(), clock::read_precise_time()),
            flows: RecentFlows::default(),
        }
    }

    pub(super) fn convert(&mut self, records: Vec<SpanRecord>) -> Vec<SpanData> {
        let now = (Instant::now(), clock::read_precise_time());
        let drift = now.1.duration_since(self.to_time(now.0)).unwrap_or_else(|behind| behind.duration());
        if drift > DRIFT_MAX {
            self.anchor = now;
        }
        records.into_iter().map(|record| self.convert_one(record)).collect()
    }

    fn to_time(&self, at: Instant) -> SystemTime {
        let (instant, time) = self.anchor;
        time + at.saturating_duration_since(instant) - instant.saturating_duration_since(at)
    }

    fn convert_one(&mut self, record: SpanRecord) -> SpanData {
        let mut links = SpanLinks::default();
        links.links.extend(self.flows.link(&record).map(|earlier| Link::with_context(to_context(earlier))));
        let SpanRecord { context, parent_id, role, details, began, ended } = record;
        let attributes = details.attributes.into_iter().map(|(key, value)| match value {
            SpanValue::Text(text) => KeyValue::new(key, text),
            SpanValue::Number(number) => KeyValue::new(key, number),
        });
        SpanData {
            span_context: to_context(context),
            parent_span_id: parent_id.map_or(SpanId::INVALID, SpanId::from),
            parent_span_is_remote: role == SpanRole::Server && parent_id.is_some(),
            span_kind: match role {
                SpanRole::Server => SpanKind::Server,
                SpanRole::Client => SpanKind::Client,
                SpanRole::Internal => SpanKind::Internal,
            },
            name: details.name.into(),
            start_time: self.to_time(began),
            end_time: self.to_time(ended),
            attributes: attributes
                .chain(details.failure.map(|word| KeyValue::new("error.type", word)))
                .collect(),
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links,
            status: details.failure.map_or(Status::Unset, Status::error),
            instrumentation_scope: self.scope.clone(),
        }
    }
}

fn to_context(context: TraceContext) -> SpanContext {
    let (trace_id, span_id) = (TraceId::from(context.trace_id), SpanId::from(context.span_id));
    SpanContext::new(trace_id, span_id, TraceFlags::SAMPLED, false, TraceState::default())
}

/// The latest span of each recent correlation id, by the id's hash. When the newer generation is full, the older one is forgotten.
#[derive(Debug, Default)]
struct RecentFlows {
    hasher: RandomState,
    newer: HashMap<u64, TraceContext>,
    older: HashMap<u64, TraceContext>,
}

impl RecentFlows {
    /// Remembers a span, and returns the previous one with its correlation id if that belongs to another trace.
    fn link(&mut self, record: &SpanRecord) -> Option<TraceContext> {
        let attributes = &record.details.attributes;
        let (_, SpanValue::Text(id)) = attributes.iter().find(|(key, _)| *key == CORRELATION_ID)? else {
            return None;
        };
        if self.newer.len() >= FLOWS_MAX {
            self.older = std::mem::take(&mut self.newer);
        }
        let key = self.hasher.hash_one(id);
        let earlier = self.newer.insert(key, record.context).or_else(|| self.older.remove(&key));
        earlier.filter(|earlier| earlier.trace_id != record.context.trace_id)
    }
}
