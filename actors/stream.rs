//! Streams: the business events of chosen processes, as `CloudEvents` 1.0. Pure: the events follow from a record and the state before it.
//!
//! A stream is not part of a process, so it applies to instances of every version, and nothing that happens to its events reaches them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_model::class::Latency;
use syncline_model::decision::{Change, Effect, Verdict};
use syncline_model::entity::State;
use syncline_model::envelope::Body;
use syncline_model::id::EffectId;
use syncline_model::outbox::{AttemptProgress, FIRST_EVENT, OutboxRow};
use syncline_model::record::Record;
use syncline_model::value::Value;
use syncline_model::value::mask::{Mask, MaskedValues, Redactor};

/// Maximum size of the fields in an event, in bytes of JSON. Larger ones are left out: a topic would refuse the event for ever.
const FIELDS_BYTES_MAX: usize = 192 << 10;

/// The streams of each process that has any, by its name.
pub type Streams = BTreeMap<Arc<str>, Vec<ProcessStream>>;

/// The part of a stream that concerns one process.
#[derive(Debug, Clone)]
pub struct ProcessStream {
    /// The name of the stream.
    pub name: Arc<str>,
    /// The connector that publishes the events.
    pub connector: Arc<str>,
    /// The operation whose input is the event.
    pub operation: Arc<str>,
    /// The lane of the connector in which the events wait.
    pub latency: Latency,
    /// The attribute `source` of the events.
    pub source: Arc<str>,
    /// The states whose entry is published; `None` for all.
    pub states: Option<BTreeSet<String>>,
    /// True if changes within a state are published.
    pub has_updates: bool,
    /// The fields that events contain; `None` for all.
    pub fields: Option<BTreeSet<String>>,
    /// The masked names of all processes.
    pub mask: Mask,
}

/// A record with the states of its entity before and after it.
struct RecordedStep<'a> {
    before: &'a State,
    record: &'a Record,
    after: State,
}

/// Returns the events of `record` as rows of the outbox, in order. `before` is the state before it, and `mask` that of the entity's version
/// of its process. O(size of the state).
pub fn list_events(
    streams: &[ProcessStream],
    mask: &Mask,
    before: &State,
    record: &Record,
) -> Vec<OutboxRow> {
    let mut after = before.clone();
    after.fold(record);
    let step = RecordedStep { before, record, after };
    let mut rows = Vec::new();
    for stream in streams {
        let changed = stream.list_changed(&step);
        let moves = stream.list_moves(&step, !changed.is_empty());
        if moves.is_empty() {
            continue;
        }
        let (fields, changed) = (stream.show_fields(mask, &step.after), Value::list(changed));
        for (previous, entered) in moves {
            let count = u16::try_from(rows.len()).unwrap_or(u16::MAX);
            let id = EffectId { seq: record.seq, n: FIRST_EVENT.saturating_add(count) };
            let mut data = step.describe(previous, entered);
            data.set_path("changed", changed.clone());
            data.set_path("fields", fields.clone());
            rows.push(stream.build_row(record, id, stream.build_event(&step, id, entered, data)));
        }
    }
    rows
}

impl ProcessStream {
    fn has_field(&self, name: &str) -> bool {
        self.fields.as_ref().is_none_or(|fields| fields.contains(name))
    }

    /// Returns the names of the stream's fields that have changed, sorted.
    fn list_changed(&self, step: &RecordedStep<'_>) -> Vec<Value> {
        let (before, after) = (&step.before.fields, &step.after.fields);
        let maps = [before, after].into_iter().filter_map(Value::as_map);
        let names: BTreeSet<&str> = maps.flat_map(|map| map.keys().map(|name| &**name)).collect();
        let is_changed = |name: &&str| self.has_field(name) && before.get(name) != after.get(name);
        names.into_iter().filter(is_changed).map(Value::from).collect()
    }

    /// Returns for each event the state before it, and the state that it enters, if any.
    fn list_moves<'a>(&self, step: &RecordedStep<'a>, has_changed: bool) -> Vec<(&'a str, Option<&'a str>)> {
        let mut moves = Vec::new();
        let mut previous: &str = &step.before.status;
        for change in &step.record.changes {
            let state: &str = match change {
                Change::Entered { state } => state,
                Change::Migrated { state, .. } if **state != *previous => state,
                _ => continue,
            };
            if self.states.as_ref().is_none_or(|states| states.contains(state)) {
                moves.push((previous, Some(state)));
            }
            previous = state;
        }
        let is_message = matches!(step.record.envelope.body, Body::Command(_) | Body::Event(_))
            && step.record.answer.verdict == Verdict::Applied;
        if moves.is_empty() && self.has_updates && (has_changed || is_message) {
            moves.push((&step.before.status, None));
        }
        moves
    }

    /// Returns the stream's fields, masked as on the pages; null if they are too large.
    fn show_fields(&self, own: &Mask, state: &State) -> Value {
        let all = state.fields.as_map().into_iter().flatten();
        let chosen = all.filter(|(name, _)| self.has_field(name));
        let mut fields = Value::map(chosen.map(|(name, value)| (name.clone(), value.clone())));
        if !self.mask.is_empty() || !own.is_empty() {
            let (mask, mut found) = (self.mask.clone().union(own), MaskedValues::of_replaced(state));
            mask.collect_masked(&state.fields, &mut found);
            fields = Redactor::new(&mask, &found).redact_value(&fields);
        }
        if fields.to_json().len() > FIELDS_BYTES_MAX { Value::Null } else { fields }
    }

    fn build_event(
        &self,
        step: &RecordedStep<'_>,
        id: EffectId,
        entered: Option<&str>,
        data: Value,
    ) -> Value {
        let envelope = &step.record.envelope;
        let (entity, kind) = (&envelope.subject, envelope.subject.kind());
        let event_type =
            entered.map_or_else(|| format!("{kind}.updated"), |state| format!("{kind}.entered.{state}"));
        let attributes = [
            ("specversion", Value::from("1.0")),
            ("id", Value::from(id.idempotency_key(entity))),
            ("source", Value::from(self.source.clone())),
            ("type", Value::from(event_type)),
            ("subject", Value::from(entity.key())),
            ("time", Value::from(envelope.at.to_string())),
            ("datacontenttype", Value::from("application/json")),
            ("partitionkey", Value::from(entity.to_string())),
            // With leading zeros, because the extension compares texts.
            ("sequence", Value::from(format!("{:012}.{:04}", id.seq, id.n - FIRST_EVENT))),
            ("correlationid", Value::from(step.after.correlation_id.clone())),
            ("data", data),
        ];
        let trace = envelope.traceparent.clone().map(|trace| ("traceparent", Value::from(trace)));
        Value::map(attributes.into_iter().chain(trace))
    }

    fn build_row(&self, record: &Record, id: EffectId, event: Value) -> OutboxRow {
        let envelope = &record.envelope;
        let effect = Effect {
            id,
            name: self.name.clone(),
            connector: self.connector.clone(),
            operation: self.operation.clone(),
            input: event,
            undoes: None,
            due: envelope.at,
        };
        let progress = AttemptProgress {
            due: envelope.at,
            attempts: 0,
            uncertain: false,
            called_off: false,
            last: Arc::default(),
        };
        OutboxRow {
            entity: envelope.subject.clone(),
            effect,
            correlation_id: envelope.correlation_id.clone(),
            traceparent: envelope.traceparent.clone(),
            since: envelope.at,
            progress,
            latency: self.latency,
        }
    }
}

impl RecordedStep<'_> {
    /// Returns the data of an event, without the fields.
    fn describe(&self, previous: &str, entered: Option<&str>) -> Value {
        let (entity, after) = (&self.record.envelope.subject, &self.after);
        let state = entered.unwrap_or(&after.status);
        let ending = after.ending.filter(|_| *state == *after.status);
        Value::map([
            ("process", Value::from(entity.kind())),
            ("version", Value::Int(i64::from(after.version))),
            ("key", Value::from(entity.key())),
            ("state", Value::from(state)),
            ("previous", if previous.is_empty() { Value::Null } else { Value::from(previous) }),
            ("ended", ending.map_or(Value::Null, |ending| Value::from(ending.word()))),
            ("cause", Value::from(self.describe_cause())),
        ])
    }

    /// Names what led to the record. Data of messages and names of people are left out: only fields are chosen and masked.
    fn describe_cause(&self) -> String {
        match &self.record.envelope.body {
            Body::Command(command) => command.name.to_string(),
            Body::Event(event) => event.name.to_string(),
            Body::Outcome(outcome) => {
                let name = self.before.pending.get(&outcome.effect).map_or("effect", |effect| &effect.name);
                format!("{name}.{}", outcome.class.word())
            }
            Body::Timer(_) => "timer".to_owned(),
            Body::Intervention(_) => "person".to_owned(),
        }
    }
}
