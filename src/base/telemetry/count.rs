//! Counts events and records durations. Other crates call these functions, and know no names of metrics.

use std::time::Duration;

use http::StatusCode;

use super::catalog::{
    BATCH_ITEMS, BATCHES, CONFLICTS, DRIFT, EFFECT_AGE, EFFECT_ATTEMPTS, EFFECT_DURATION, EFFECTS, FENCED,
    FORWARDED, HTTP_REQUESTS, INGRESS_EVENTS, INTAKE, JOURNAL_DURATION, KEY_REFUSED, MESSAGE_DURATION,
    MESSAGES, MILESTONES, MOVED, OUTDATED, PANICS, PROCESS_DURATION, PROCESSES_BEGUN, PROCESSES_ENDED,
    RECONCILED, RENEWALS, REPLAYS, ROOM_FULL, SPANS, STEP_DURATION, WRONG_TOKENS,
};
use super::sample;

/// Counts a message from `source`. `kind` is one of the source's types or `unknown`, so that senders cannot create labels.
/// `outcome` is one of `accepted`, `duplicate`, `ignored`, `bad_signature`, `stale`, `invalid`, `throttled`, `quarantined`.
pub fn count_ingress_event(source: &str, kind: &str, outcome: &'static str) {
    INGRESS_EVENTS.add(&[source, kind, outcome], 1);
}

/// Counts requests at the intake of `source`. `outcome` is one of `accepted`, `refused`, `drained`, `spooled`.
pub fn count_intake(source: &str, outcome: &'static str, count: u64) {
    INTAKE.add(&[source, outcome], count);
}

/// Counts a message of a known type that differs from its schema. `is_held` is true if it is held back for that.
pub fn count_drift(source: &str, kind_of_message: &str, kind: &'static str, is_held: bool) {
    DRIFT.add(&[source, kind_of_message, kind, if is_held { "hold" } else { "accept" }], 1);
}

/// Counts a record of `system` that was compared with its entity. `class` is one of `equal`, `differs`, `missing`, `stale`, `unknown`.
pub fn count_reconciled(system: &str, process: &str, class: &'static str) {
    RECONCILED.add(&[system, process, class], 1);
}

/// Records whether the system of `connector` refuses its key.
#[doc(hidden)]
pub fn record_key_refusal(connector: &str, is_refused: bool) {
    KEY_REFUSED.set(&[connector], f64::from(u8::from(is_refused)));
}

/// Records an answered request. `route` is the template, e.g. `/v1/entities/{kind}`; `unmatched` if there is none.
pub fn record_http_request(route: &str, method: &str, status: u16, took: Duration) {
    let method = match method {
        "GET" | "HEAD" | "POST" | "PUT" | "PATCH" | "DELETE" | "OPTIONS" => method,
        _ => "other",
    };
    let status = StatusCode::from_u16(status).ok();
    HTTP_REQUESTS.record(&[route, method, status.as_ref().map_or("other", StatusCode::as_str)], took);
}

/// Counts that a limit was reached and logs it, sampled. `room` is one of `connections`, `peers`, `arriving`, `messages`.
pub fn count_limit_reached(room: &'static str) {
    ROOM_FULL.add(&[room], 1);
    sample::sampled!(warn, room, room, "no room left; syncline_room_full_total counts how often");
}

/// Registers the counters of unknown tokens and of `renewals`, by name, at zero.
pub fn register_access<'n>(renewals: impl IntoIterator<Item = &'n str>) {
    WRONG_TOKENS.add(&[], 0);
    for name in renewals {
        RENEWALS.add(&[name, "renewed"], 0);
        RENEWALS.add(&[name, "failed"], 0);
    }
}

/// Counts a reload of replaced files. `name` is the setting or the source that they belong to.
pub fn count_renewal(name: &str, is_in_use: bool) {
    RENEWALS.add(&[name, if is_in_use { "renewed" } else { "failed" }], 1);
}

/// Counts a request with an unknown access token.
pub fn count_wrong_token() {
    WRONG_TOKENS.add(&[], 1);
}

/// Counts a message that an entity has journaled. `verdict` is the word of its `Verdict`.
pub fn count_journaled(process: &str, verdict: &'static str) {
    MESSAGES.add(&[process, verdict], 1);
}

/// Counts a write to a field that another system owns. `policy` is the word of its `Policy`.
pub fn count_ownership_conflict(process: &str, owner: &str, policy: &'static str) {
    CONFLICTS.add(&[process, owner, policy], 1);
}

/// Counts a message without new content. `reason` is one of `older`, `same`.
pub fn count_outdated(process: &str, source: &str, reason: &'static str) {
    OUTDATED.add(&[process, source, reason], 1);
}

/// Counts a process instance that began.
pub fn count_process_start(process: &str) {
    PROCESSES_BEGUN.add(&[process], 1);
}

/// Records a process instance that ended `took` after it began. `outcome` is the word of its `Ending`.
pub fn record_process_end(process: &str, outcome: &'static str, took: Duration) {
    PROCESSES_ENDED.add(&[process, outcome], 1);
    PROCESS_DURATION.record(&[process], took);
}

/// Counts a milestone of an instance. `outcome` is one of `in_time`, `missed`, `reached_late`.
pub fn count_milestone(process: &str, milestone: &str, outcome: &'static str) {
    MILESTONES.add(&[process, milestone, outcome], 1);
}

/// Records how long an instance was in a state that it has left.
pub fn record_step_duration(process: &str, step: &str, lasted: Duration) {
    STEP_DURATION.record(&[process, step], lasted);
}

/// Records a call to another system. `outcome` is the word that the outbox has for it.
pub fn record_effect_attempt(connector: &str, operation: &str, outcome: &'static str, took: Duration) {
    EFFECT_ATTEMPTS.add(&[connector, operation, outcome], 1);
    EFFECT_DURATION.record(&[connector, operation], took);
}

/// Counts a request that joins `items` calls.
pub fn count_batch(connector: &str, operation: &str, items: u64) {
    BATCHES.add(&[connector, operation], 1);
    BATCH_ITEMS.add(&[connector, operation], items);
}

/// Records an effect that ended `age` after it was journaled. `class` is one of `ok`, `failed`, `dead`, `cancelled`.
pub fn record_effect_end(connector: &str, operation: &str, class: &'static str, age: Duration) {
    EFFECTS.add(&[connector, operation, class], 1);
    EFFECT_AGE.record(&[connector], age);
}

/// Counts effects or messages that are retried. `kind` is one of `manual`, `bulk`, `auto`.
pub fn count_replays(kind: &'static str, count: u64) {
    REPLAYS.add(&[kind], count);
}

/// Records a message that was answered `took` after it arrived at its entity.
pub fn record_answer_time(process: &str, took: Duration) {
    MESSAGE_DURATION.record(&[process], took);
}

/// Records a call to the store. `what` is the name of the call, `outcome` one of `ok`, `fenced`, `failed`.
pub fn record_journal_call(what: &'static str, outcome: &'static str, took: Duration) {
    JOURNAL_DURATION.record(&[what, outcome], took);
}

/// Counts a shard that another node took over while this one held it.
pub fn count_fenced() {
    FENCED.add(&[], 1);
}

/// Counts a message or query that was forwarded to another node. `outcome` is one of `answered`, `elsewhere`, `refused`.
pub fn count_forwarded(outcome: &'static str) {
    FORWARDED.add(&[outcome], 1);
}

/// Counts shards that moved as planned. `direction` is one of `taken`, `given`.
pub fn count_shard_moves(direction: &'static str, count: usize) {
    MOVED.add(&[direction], count as u64);
}

/// Counts finished spans. `outcome` is one of `exported`, `failed`, `dropped`.
pub fn count_spans(outcome: &'static str, count: u64) {
    SPANS.add(&[outcome], count);
}

/// Counts an actor that panicked.
pub fn count_actor_panic(process: &str) {
    PANICS.add(&[process], 1);
}
