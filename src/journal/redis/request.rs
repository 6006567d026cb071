//! Converts calls of the journal into function calls, and their answers into values.

use std::collections::BTreeMap;

use redis::Value;
use syncline_base::codec::{self, FrameSchema};
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, OutboxRow};
use syncline_model::time::Timestamp;

use super::functions::FunctionCall;
use super::{names, reply};
use crate::archive::ScannedHead;
use crate::index::encode_list;
use crate::rows::{self, StoredEffect, StoredHead};
use crate::share::{Share, ShareRate, ShareRequest};
use crate::{Append, Error, QueueDepth, ShardOwnership, StoredHistory, keys};

/// Number of bytes before the part of a stored effect that is the same in all stores: the flags uncertain and called off.
const FLAGS: usize = 2;

/// Builds the call of `append`. Fails if a row is too large for a frame.
pub(super) fn build_append(lease: String, append: &Append) -> Result<FunctionCall, Error> {
    let entity = names::entity(&append.entity);
    let answer = codec::encode(FrameSchema::Answer, &append.answer).map_err(rows::encode_error)?;
    let mut call = FunctionCall::writing_fenced("append", lease, append.epoch.0).with_retry_flag();
    // No record precedes the first one, so no record can match for `seq` 0.
    call.push(append.seq.checked_sub(1).unwrap_or(u64::MAX).to_be_bytes())
        .push(append.seq.to_be_bytes())
        .push(append.prev.0)
        .push(append.hash.0)
        .push(&append.frame)
        .push(rows::encode_head(append))
        .push(&entity)
        .push(append.entity.kind());
    push_time(&mut call, append.at);
    call.push(if append.ended { "1" } else { "0" });
    call.push_number(append.dedup.len());
    for key in &append.dedup {
        call.push(names::dedup_name(&key.scope, &key.id)).push(rows::encode_dedup(key.expires, &answer));
        call.push(key.expires.map_or_else(String::new, |expires| expires.0.to_string()));
    }
    push_rows(&mut call, append)?;
    call.push_number(append.terms.len());
    for term in &append.terms {
        call.push([keys::term(term), keys::entity(&append.entity)].concat());
    }
    call.push_number(append.rows.tallies.len());
    for key in &append.rows.tallies {
        call.push(key);
    }
    call.push_number(usize::from(append.index.is_some()));
    if let Some(entries) = &append.index {
        call.push(encode_list(&append.entity, entries));
    }
    call.push_number(append.rows.counts.len());
    for key in &append.rows.counts {
        call.push(key);
    }
    Ok(call)
}

/// Returns the entity of a call that is kept for a failover, and the head that it writes.
pub(super) fn read_position(call: &FunctionCall) -> Result<(&[u8], StoredHead), Error> {
    let (entity, head) = if call.name() == super::archive::REINSTATE { (0, 1) } else { (6, 5) };
    Ok((call.read_argument(entity), StoredHead::read(call.read_argument(head))?))
}

/// Returns the record in a call of `append`.
pub(super) fn read_sent_frame(call: &FunctionCall) -> &[u8] {
    call.read_argument(4)
}

fn push_rows(call: &mut FunctionCall, append: &Append) -> Result<(), Error> {
    let rows = &append.rows;
    push_effects(call, &rows.settled);
    call.push_number(rows.emitted.len());
    for row in &rows.emitted {
        let connector = row.lane();
        let fixed = rows::encode_value(FrameSchema::OutboxRow, row)?;
        let mut value = vec![u8::from(row.progress.uncertain), u8::from(row.progress.called_off)];
        value.extend(rows::encode_effect(&connector, &row.progress, &fixed)?);
        call.push(names::effect(row.effect.id)).push(&connector).push_number(row.progress.due.0).push(value);
    }
    push_effects(call, &rows.called_off);
    call.push_number(rows.timers_cleared.len());
    for name in &rows.timers_cleared {
        call.push(name.as_bytes());
    }
    call.push_number(rows.timers_set.len());
    for row in &rows.timers_set {
        call.push(row.name.as_bytes()).push_number(row.due.0).push(rows::encode_timer_value(row)?);
    }
    call.push_number(rows.closed.len());
    for number in &rows.closed {
        call.push(format!("{}#{number}", append.entity));
    }
    call.push_number(rows.opened.len());
    for row in &rows.opened {
        call.push(row.id()).push(rows::encode_value(FrameSchema::ExceptionRow, row)?);
    }
    Ok(())
}

fn push_effects(call: &mut FunctionCall, effects: &[EffectId]) {
    call.push_number(effects.len());
    for effect in effects {
        call.push(names::effect(*effect));
    }
}

/// Adds a time twice: as sortable bytes, and in milliseconds.
pub(super) fn push_time(call: &mut FunctionCall, time: Timestamp) {
    call.push(keys::time_bytes(time)).push_number(time.0);
}

pub(super) fn build_save_progress(
    lease: String,
    epoch: Epoch,
    entity: &EntityId,
    effect: EffectId,
    progress: &AttemptProgress,
) -> Result<FunctionCall, Error> {
    let mut call = FunctionCall::writing_fenced("progress", lease, epoch.0)
        .arg(names::entity(entity))
        .arg(names::effect(effect));
    push_time(&mut call, progress.due);
    call.push([u8::from(progress.uncertain)]).push([u8::from(progress.called_off)]);
    call.push(rows::encode_value(FrameSchema::Progress, progress)?);
    Ok(call)
}

/// Reads a waiting effect. Flags and due time come from the server's part, because the functions change them there.
pub(super) fn read_effect(value: &[u8]) -> Result<OutboxRow, Error> {
    let (flags, stored) =
        value.split_at_checked(FLAGS).ok_or_else(|| rows::corruption_error("an effect that waits"))?;
    let stored = StoredEffect::read(stored)?;
    let due = stored.due;
    let mut row = stored.into_row()?;
    row.progress.due = due;
    row.progress.called_off = flags[1] == 1;
    Ok(row)
}

pub(super) fn read_outbox(value: Value) -> Result<Vec<OutboxRow>, Error> {
    let mut found = BTreeMap::new();
    for (effect, row) in reply::into_pairs(reply::read_list("outbox", value)?) {
        found.insert(reply::read_bytes("outbox", effect)?, read_effect(&reply::read_bytes("outbox", row)?)?);
    }
    Ok(found.into_values().collect())
}

pub(super) fn read_holding(shard: ShardId, value: Value) -> Result<ShardOwnership, Error> {
    let mut parts = reply::read_list("holder", value)?.into_iter();
    let mut next = || parts.next().unwrap_or(Value::Nil);
    let epoch = Epoch(reply::read_number("holder", next())?);
    let node = reply::read_text("holder", next())?;
    let boot = reply::read_number("holder", next())?;
    let left_ms = reply::read_number("holder", next())?;
    let suspect = Some(reply::read_text("holder", next())?).filter(|why| !why.is_empty());
    let node = (!node.is_empty()).then(|| NodeId(node.into()));
    Ok(ShardOwnership {
        shard,
        epoch,
        node,
        boot,
        left: Some(std::time::Duration::from_millis(left_ms)),
        suspect,
    })
}

/// Reads a snapshot, the head and the records after the snapshot, and checks that none is missing.
pub(super) fn read_loaded(entity: &EntityId, value: Value) -> Result<StoredHistory, Error> {
    let mut parts = reply::read_list("load", value)?.into_iter();
    let mut next = || parts.next().unwrap_or(Value::Nil);
    let (snapshot, head) = (reply::read_bytes("load", next())?, reply::read_bytes("load", next())?);
    let tail = reply::read_list("load", next())?.into_iter().map(|frame| reply::read_frame("load", frame));
    let tail = tail.collect::<Result<Vec<_>, _>>()?;
    if head.is_empty() {
        return Ok(StoredHistory::default());
    }
    let head = StoredHead::read(&head)?;
    head.check_present(entity)?;
    let snapshot = if snapshot.is_empty() { None } else { Some(rows::read_snapshot(&snapshot)?) };
    let folded = snapshot.as_ref().map_or(0, |snapshot| snapshot.seq);
    if folded + tail.len() as u64 != head.seq {
        let seq = folded + 1;
        return Err(Error::Corrupt(format!(
            "record {seq} of {entity} is missing: keep the store as it is and restore a backup"
        )));
    }
    Ok(StoredHistory { snapshot, tail })
}

pub(super) fn read_heads(value: Value) -> Result<Vec<ScannedHead>, Error> {
    let pairs = reply::into_pairs(reply::read_list("heads", value)?);
    pairs
        .map(|(entity, head)| {
            let entity = reply::read_entity("heads", &reply::read_bytes("heads", entity)?)?;
            Ok(StoredHead::read(&reply::read_bytes("heads", head)?)?.into_scanned(entity))
        })
        .collect()
}

pub(super) fn read_depths(value: Value) -> Result<Vec<(String, QueueDepth)>, Error> {
    let connectors = reply::read_list("depths", value)?.into_iter();
    connectors
        .map(|connector| {
            let mut parts = reply::read_list("depths", connector)?.into_iter();
            let mut next = || parts.next().unwrap_or(Value::Nil);
            let name = reply::read_text("depths", next())?;
            let waiting = reply::read_number("depths", next())?;
            let oldest = Some(read_score(next())?);
            Ok((name, QueueDepth { waiting, oldest }))
        })
        .collect()
}

/// Reads a time used as a score. Redis stores scores as floats: whole numbers up to 2^53 are exact, and times are far below.
pub(super) fn read_score(value: Value) -> Result<Timestamp, Error> {
    reply::read_number("a score", value).map(Timestamp)
}

pub(super) fn read_notes(value: Value) -> Result<BTreeMap<String, String>, Error> {
    const WHAT: &str = "orders";
    let pairs = reply::into_pairs(reply::read_list(WHAT, value)?);
    pairs.map(|(key, value)| Ok((reply::read_text(WHAT, key)?, reply::read_text(WHAT, value)?))).collect()
}

pub(super) fn build_share(key: String, ask: &ShareRequest) -> FunctionCall {
    let rate = ask.rate.unwrap_or(ShareRate { calls: 0, per_ms: 0, burst: 0 });
    let mut call = FunctionCall::writing("share", key).arg(&ask.node);
    call.push_number(rate.calls).push_number(rate.per_ms).push_number(rate.burst);
    call.push_number(ask.slots_max)
        .push_number(ask.tokens)
        .push_number(ask.back)
        .push_number(ask.using)
        .push_number(ask.want);
    call.push_number(ask.throttled_ms).push_number(ask.open_ms);
    call.push_number(u8::from(ask.closed)).push_number(u8::from(ask.tries)).push_number(ask.lease_ms);
    call.push_number(u8::from(ask.rate.is_some())).push_number(ask.spare);
    call
}

pub(super) fn read_share(value: Value) -> Result<Share, Error> {
    const WHAT: &str = "a share";
    let numbers =
        reply::read_list(WHAT, value)?.into_iter().map(|value| reply::read_number::<u64>(WHAT, value));
    let numbers = numbers.collect::<Result<Vec<_>, _>>()?;
    let [tokens, slots, closed_ms, broken, trial, token_in_ms] = numbers[..] else {
        return Err(Error::Corrupt(format!("redis answered {WHAT} with {} numbers", numbers.len())));
    };
    let small = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
    Ok(Share {
        tokens: small(tokens),
        slots: small(slots),
        closed_ms,
        broken: broken == 1,
        trial: trial == 1,
        token_in_ms,
    })
}

pub(super) fn read_definitions(value: Value) -> Result<BTreeMap<(String, u32), String>, Error> {
    const WHAT: &str = "definitions";
    let pairs = match value {
        Value::Map(pairs) => pairs,
        other => reply::into_pairs(reply::read_list(WHAT, other)?).collect(),
    };
    let mut found = BTreeMap::new();
    for (key, text) in pairs {
        let key = reply::read_bytes(WHAT, key)?;
        let parts = || {
            let (kind, version) = keys::read_text(&key)?;
            Some((kind.to_owned(), u32::from_be_bytes(version.try_into().ok()?)))
        };
        let name = parts().ok_or_else(|| rows::corruption_error("a definition"))?;
        found.insert(name, reply::read_text(WHAT, text)?);
    }
    Ok(found)
}
