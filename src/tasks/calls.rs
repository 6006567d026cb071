//! Stores the calls of records, and reads them back. [`syncline_model::builtin::calls`] says where.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::blob::extract_chunk;
use syncline_actors::class::Latency;
use syncline_actors::envelope::{Body, Envelope, Event, Evidence, RawBytes};
use syncline_actors::id::EntityId;
use syncline_actors::outbox::OutboxRow;
use syncline_actors::value::Value;
use syncline_api::{CallInfo, CallMessage, RecordCalls};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};
use syncline_connector::shown::ShownMessage;
use syncline_host::NOTICE;
use syncline_model::builtin::calls::{KEPT_CALLS_MAX, locate_calls};
use syncline_outbox::limits::{Bucket, Rate};
use syncline_outbox::{CallSink, EndedCall};
use syncline_routing::Router;

use crate::overrides::OverrideStore;

/// The most successful calls that a node keeps, so that a request in a spike does not fill the store.
const SUCCESS_RATE: Rate = Rate { calls: 10, per: Duration::from_secs(1), burst: 2_000 };

/// Separates a call from its two bodies, which have no control characters. The bodies are not escaped again, so that an erasure finds
/// names in them.
const SEPARATOR: &str = " \u{1e} ";

/// The time for which the id of a call's message is remembered, in milliseconds.
const REMEMBER_MS: u64 = 60_000;

/// The [`CallSink`] of a node.
#[derive(Debug)]
pub struct CallRecorder {
    router: Router,
    overrides: Arc<OverrideStore>,
    clock: SharedClock,
    successes: Mutex<Bucket>,
    /// The number of calls so far, which tells those of one millisecond apart.
    count: AtomicU64,
}

impl CallRecorder {
    pub fn new(router: &Router, overrides: &Arc<OverrideStore>, clock: &SharedClock) -> Self {
        let successes = Mutex::new(Bucket::new(SUCCESS_RATE, clock.now()));
        Self {
            router: router.clone(),
            overrides: overrides.clone(),
            clock: clock.clone(),
            successes,
            count: AtomicU64::new(0),
        }
    }
}

#[syncline_macros::async_impl]
impl CallSink for CallRecorder {
    fn takes_success(&self, row: &OutboxRow) -> bool {
        let overrides = self.overrides.current();
        let Some(&end) = overrides.systems.kept_calls.values().max() else { return false };
        let now = self.clock.now();
        if end <= now {
            return false;
        }
        let is_asked = |subject: &str| overrides.systems.find_keeping(subject, now).is_some();
        (is_asked(&row.effect.connector) || is_asked(&row.entity.to_string()))
            && self.successes.lock().take(now).is_ok()
    }

    async fn keep(&self, row: &OutboxRow, call: EndedCall) -> Result<(), String> {
        // A notice has links by which people decide.
        if row.entity.kind() == NOTICE {
            return Ok(());
        }
        let id = format!("{}.{}", call.started_at.0, self.count.fetch_add(1, Ordering::Relaxed));
        let body = RawBytes(encode(to_info(row, call)).into_bytes().into());
        let event = Body::Event(Event { name: "call.ended".into(), data: Value::Null });
        let message = Envelope {
            evidence: Some(Evidence { content_type: None, key_id: None, body }),
            remember_ms: Some(REMEMBER_MS),
            ..Envelope::from_schedule(locate_calls(&row.entity), id, event, self.clock.now())
        };
        let sent = self.router.deliver(message, Priority::Inside(row.latency.max(Latency::Minutes))).await;
        sent.map(drop).map_err(|error| error.to_string())
    }
}

fn to_info(row: &OutboxRow, call: EndedCall) -> CallInfo {
    let to_message =
        |ShownMessage { line, headers, body, is_cut }| CallMessage { line, headers, body, is_cut };
    CallInfo {
        at: call.started_at.to_string(),
        took_ms: u64::try_from(call.took.as_millis()).unwrap_or(u64::MAX),
        effect: row.effect.id.to_string(),
        name: row.effect.name.to_string(),
        attempt: call.attempt,
        connector: row.effect.connector.to_string(),
        system: call.system,
        operation: call.operation,
        step: call.step,
        is_probe: call.is_probe,
        is_batched: call.is_batched,
        outcome: call.outcome.to_owned(),
        status: call.status,
        detail: call.detail,
        request: call.request.map(to_message),
        answer: call.answer.map(to_message),
    }
}

fn encode(mut call: CallInfo) -> String {
    let take = |message: &mut Option<CallMessage>| message.as_mut().map(|one| std::mem::take(&mut one.body));
    let [request, answer] = [take(&mut call.request), take(&mut call.answer)].map(Option::unwrap_or_default);
    [serde_json::to_string(&call).expect("a call is written as JSON"), request, answer].join(SEPARATOR)
}

fn decode(bytes: &[u8]) -> Option<CallInfo> {
    let mut parts = std::str::from_utf8(bytes).ok()?.split(SEPARATOR);
    let mut call: CallInfo = serde_json::from_str(parts.next()?).ok()?;
    for (message, body) in [&mut call.request, &mut call.answer].into_iter().zip(parts) {
        if let Some(message) = message {
            body.clone_into(&mut message.body);
        }
    }
    Some(call)
}

/// Returns the newest calls of a record, unmasked. Those that were erased are left out.
pub async fn load_calls(router: &Router, record: &EntityId) -> Result<RecordCalls, DeliverError> {
    let log = locate_calls(record);
    let Some(state) = router.state(&log).await?.filter(|state| state.seq > 0) else {
        return Ok(RecordCalls::default());
    };
    let from = state.seq.saturating_sub(KEPT_CALLS_MAX) + 1;
    let records =
        router.host().timeline(&log, from, usize::try_from(KEPT_CALLS_MAX).unwrap_or(usize::MAX)).await?;
    let mut items: Vec<_> =
        records.into_iter().filter_map(|record| decode(&extract_chunk(record.envelope)?)).collect();
    items.sort_by(|one, other| one.at.cmp(&other.at));
    Ok(RecordCalls { items, is_partial: from > 1, keeps_until: None })
}
