//! Records, systems, and the calls and messages between them. Each step is taken by the test, so that any order can be played.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use syncline_expr::subscription::cross_reference;
use syncline_model::builtin::letter::{self, Letter};
use syncline_model::decision::{Effect, Exception, Verdict};
use syncline_model::envelope::{
    Action, Body, Command, Event, Intervention, Outcome, OutcomeClass, TakenChoice,
};
use syncline_model::id::{EffectId, EntityId};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::system::{Channel, FIELDS, PlayedSystem};
use crate::decide::tests::read_shipped;
use crate::process::Process;
use crate::testing::{TestEntity, json, process};

pub(super) const CUSTOMER: &str = r#"
process: customer
version: 1
owner: {team: sales}
record: true
initial: changing
fields:
  name: text
  phone: text
  billing: map
  archived: bool
  merged_into: text
  orders: list
  ids: map
messages:
  customer.changed: {is: event, starts: true}
  customer.ordered: {is: event}
effects: {}
states:
  changing: {on: {in_sync: {to: ready}}}
  ready: {waits_for: [customer.changed], on: {out_of_sync: {to: changing}}}
anywhere:
  customer.changed:
    set: {name: data.name, phone??: data.phone, billing?: data.billing, archived?: data.archived, "ids.*": data.ids}
  customer.ordered: {set: {orders: "default(customer.orders, []) + [message.sender]"}}
"#;

/// The process of the entities whose key has a colon.
static BRAKE: LazyLock<Process> = LazyLock::new(|| process(&read_shipped("builtin/record_brake.yaml")));

/// A message of a system that is on its way.
#[derive(Debug, Clone)]
pub(super) struct Notice {
    pub(super) system: usize,
    pub(super) id: String,
    /// Null for a deletion.
    record: Value,
}

/// A call of one entity.
pub(super) type CallId = (String, EffectId);

pub(super) struct SyncWorld {
    pub(super) process: Process,
    pub(super) systems: Vec<PlayedSystem>,
    pub(super) records: BTreeMap<String, TestEntity>,
    /// The key for each id; ids are unique across systems.
    pub(super) keys: BTreeMap<String, String>,
    /// The letters for ids that lead nowhere yet.
    waiting: BTreeMap<String, Vec<Body>>,
    pub(super) notices: Vec<Notice>,
    /// The answers of calls that were made.
    pub(super) answers: BTreeMap<CallId, (OutcomeClass, Value)>,
    created: BTreeMap<CallId, String>,
    /// The fields that were edited since their system was last read or polled, each with the record's id.
    unread: BTreeSet<(String, &'static str)>,
    /// Those of them that a write has overwritten. Only a conditional write prevents that.
    pub(super) raced: Vec<(String, &'static str)>,
    /// Each write: `tryton update name`.
    pub(super) writes: Vec<String>,
    pub(super) now: Timestamp,
    /// True to print every step.
    pub(super) is_traced: bool,
}

impl SyncWorld {
    pub(super) fn new(text: &str, systems: Vec<PlayedSystem>) -> Self {
        let mut process = process(text);
        let both = |system: &PlayedSystem| [system.subscribe(), cross_reference("customer", system.name)];
        process.subscribers = systems.iter().flat_map(both).map(Arc::new).collect();
        Self {
            process,
            systems,
            records: BTreeMap::new(),
            keys: BTreeMap::new(),
            waiting: BTreeMap::new(),
            notices: Vec::new(),
            answers: BTreeMap::new(),
            created: BTreeMap::new(),
            unread: BTreeSet::new(),
            raced: Vec::new(),
            writes: Vec::new(),
            now: Timestamp(1_800_000_000_000),
            is_traced: false,
        }
    }

    pub(super) fn send(&mut self, key: &str, (source, id): (&str, &str), body: Body) -> Verdict {
        self.now = self.now.plus(Duration::from_millis(100));
        let process = if key.contains(':') { &*BRAKE } else { &self.process };
        let entity = self.records.entry(key.to_owned()).or_insert_with(|| TestEntity::new(process, key));
        entity.now = self.now;
        let verdict = entity.take_from(process, (source, id), body);
        if self.is_traced {
            let (record, state) = (entity.journal.last().unwrap(), &entity.state);
            let data = match &record.envelope.body {
                Body::Outcome(outcome) => {
                    format!("{} {:?} {}", outcome.effect, outcome.class, outcome.result)
                }
                body => {
                    body.data().map_or_else(|| format!("{body:?}"), |data| format!("{} {data}", body.name()))
                }
            };
            let emitted = state.pending.values().filter(|effect| effect.id.seq == record.seq);
            let emitted: Vec<_> = emitted.map(|effect| format!("{} {}", effect.id, effect.name)).collect();
            let open: Vec<_> = state.exceptions.values().map(|open| &open.summary).collect();
            println!("{key} from {source}: {data}\n    {} {emitted:?} {open:?}", state.fields);
        }
        verdict
    }

    pub(super) fn command(&mut self, key: &str, name: &str, data: &str) -> Verdict {
        self.send(
            key,
            ("api:anna", "command"),
            Body::Command(Command { name: name.into(), data: json(data) }),
        )
    }

    pub(super) fn count_for_brake(&mut self, system: &str, records: i64) {
        let data = Value::map([("records", Value::Int(records))]);
        let body = Body::Event(Event { name: "record_brake.counted".into(), data });
        self.send(&format!("customer:{system}"), ("schedule", "counted"), body);
    }

    /// Types a new customer into a system, and reports it under `key`.
    pub(super) fn add(&mut self, system: usize, key: &str, name: &str) -> String {
        let id = self.systems[system].add_row();
        self.keys.insert(id.clone(), key.to_owned());
        self.edit(system, &id, "name", &name.into());
        id
    }

    pub(super) fn edit(&mut self, system: usize, id: &str, field: &'static str, value: &Value) {
        if self.is_traced {
            println!("{id}: somebody sets {field} to {value}");
        }
        self.systems[system].set(id, field, value);
        self.unread.insert((id.to_owned(), field));
        self.notify(system, id);
    }

    pub(super) fn notify(&mut self, system: usize, id: &str) {
        if self.systems[system].channel == Channel::Poll {
            self.notices.retain(|notice| notice.id != id); // a poll shows only the newest state
        }
        self.notices.push(Notice { system, id: id.to_owned(), record: self.systems[system].read(id) });
    }

    /// Delivers the message at this index, unless its id leads nowhere yet.
    pub(super) fn deliver(&mut self, index: usize) -> bool {
        let Some(key) = self.keys.get(&self.notices[index].id).cloned() else { return false };
        let Notice { system, id, mut record } = self.notices.remove(index);
        let system = &self.systems[system];
        let (name, data) = if record.is_null() {
            ("record.missing", Value::map([("id", Value::from(&*id))]))
        } else if system.is_read() {
            ("record.seen", Value::map([("record", record)]))
        } else {
            record.set_path(&format!("ids.{}", system.name), id.as_str().into());
            self.unread.retain(|(unread, field)| {
                *unread != id || record.path(field) != Some(&system.get(&id, field))
            });
            ("customer.changed", record)
        };
        let verdict = self.send(&key, (system.name, &id), Body::Event(Event { name: name.into(), data }));
        assert!(matches!(verdict, Verdict::Applied | Verdict::Ignored), "{verdict:?}");
        true
    }

    /// Returns the calls that can go on. Letters to one receiver keep their order.
    pub(super) fn list_calls(&self) -> Vec<(CallId, Effect)> {
        let mut calls = Vec::new();
        for (key, entity) in &self.records {
            let mut receivers = BTreeSet::new();
            let is_next =
                |effect: &&Effect| effect.input.get("to").is_none_or(|to| receivers.insert(to.to_json()));
            let pending = entity.state.pending.values().filter(is_next);
            calls.extend(pending.map(|effect| ((key.clone(), effect.id), effect.clone())));
        }
        calls
    }

    /// Makes a call, or delivers its answer if it was made.
    pub(super) fn advance(&mut self, call: &CallId, effect: &Effect) {
        if let Some((class, result)) = self.answers.remove(call) {
            let outcome =
                Outcome { effect: call.1, class, result, detail: "".into(), status: None, attempts: 1 };
            self.send(&call.0, ("delivery", "outcome"), Body::Outcome(outcome));
            return;
        }
        let answer = match self.systems.iter().position(|system| *system.name == *effect.connector) {
            Some(system) => self.call_system(system, call, effect),
            None => self.post(call, effect),
        };
        self.answers.insert(call.clone(), answer);
    }

    fn post(&mut self, call: &CallId, effect: &Effect) -> (OutcomeClass, Value) {
        let mut letter = Letter::from_value(&effect.input).unwrap();
        let mut key = letter.to.key().to_owned();
        let data = letter.body.data().cloned().unwrap_or_default();
        let id = key.rsplit(':').next().unwrap().to_owned();
        match letter.body.name() {
            "poll.catch_up" => {
                let is_polled =
                    |world: &Self, index: &usize| world.systems[world.notices[*index].system].name == key;
                while (0..self.notices.len())
                    .find(|index| is_polled(self, index) && self.keys.contains_key(&self.notices[*index].id))
                    .is_some_and(|index| self.deliver(index))
                {}
                return (OutcomeClass::Ok, Value::Null);
            }
            letter::LINKED => {
                let entity = EntityId::parse(data.get("entity").unwrap().as_text().unwrap()).unwrap();
                for waiting in self.waiting.remove(&id).unwrap_or_default() {
                    self.send(entity.key(), (letter::ENTITY, "passed"), waiting);
                }
                self.keys.insert(id, entity.key().to_owned());
                return (OutcomeClass::Ok, Value::Null);
            }
            letter::PASSED => {
                letter = Letter::from_value(&data).unwrap();
                let Some(linked) = self.keys.get(&id) else {
                    self.waiting.entry(id).or_default().push(letter.body);
                    return (OutcomeClass::Ok, json(r#"{"status": "unlinked"}"#));
                };
                key.clone_from(linked);
            }
            _ => {}
        }
        let is_passed = effect.operation.as_ref() == letter::PASSED;
        let id = letter::message_id(&self.records[&call.0].subject, call.1);
        let verdict = self.send(&key, (letter.source.as_deref().unwrap_or(letter::ENTITY), &id), letter.body);
        let class =
            if matches!(verdict, Verdict::Rejected(_)) { OutcomeClass::Failed } else { OutcomeClass::Ok };
        let status = if is_passed { "linked" } else { &*self.records[&key].state.status };
        (class, Value::map([("status", Value::from(status))]))
    }

    fn call_system(&mut self, index: usize, call: &CallId, effect: &Effect) -> (OutcomeClass, Value) {
        let (system, input, operation) = (&mut self.systems[index], &effect.input, &*effect.operation);
        let mut id = input.get("id").and_then(Value::as_text).unwrap_or_default().to_owned();
        let revision = system.rows.get(&id).map(|row| Value::Int(row.revision));
        let is_outdated = input.get("revision").is_some_and(|given| Some(given) != revision.as_ref());
        let mut written = Vec::new();
        if self.is_traced {
            println!("{} {} calls {} {operation} {input}", call.0, call.1, system.name);
        }
        match operation {
            "read" => {
                self.unread.retain(|(unread, _)| *unread != id);
                return (OutcomeClass::Ok, Value::map([("record", system.read(&id))]));
            }
            "create" if self.created.contains_key(call) => {
                return (OutcomeClass::Ok, Value::map([("id", Value::from(&*self.created[call]))]));
            }
            "delete" => drop(system.rows.remove(&id)),
            "create" => {
                id = system.add_row();
                self.created.insert(call.clone(), id.clone());
                written = FIELDS.to_vec();
            }
            _ if revision.is_none() || is_outdated || system.is_locked => {
                return (OutcomeClass::Failed, Value::Null);
            }
            "merge" => system.merge(&id, input.get("into").unwrap().as_text().unwrap()),
            _ => {
                let changed = input.get("changed").and_then(Value::as_list);
                written = FIELDS
                    .into_iter()
                    .filter(|field| changed.is_none_or(|all| all.contains(&(*field).into())))
                    .collect();
            }
        }
        for field in written.iter().filter(|field| **field != system.ignores).collect::<Vec<_>>() {
            system.set(&id, field, input.get(field).unwrap());
            let overwritten = self.unread.take(&(id.clone(), *field));
            self.raced.extend(overwritten.filter(|_| system.channel != Channel::Conditional));
        }
        let fields =
            if operation == "update" && system.is_read() { written.join(" ") } else { String::new() };
        self.writes.push(format!("{} {operation} {fields}", system.name).trim().to_owned());
        self.notify(index, &id);
        (OutcomeClass::Ok, Value::map([("id", Value::from(id))]))
    }

    /// Makes all calls, and delivers no message of a system.
    pub(super) fn run_calls(&mut self) {
        for _ in 0..10_000 {
            let Some((call, effect)) = self.list_calls().into_iter().next() else { return };
            self.advance(&call, &effect);
        }
        panic!("the calls do not end: {:?}", &self.writes[self.writes.len().saturating_sub(10)..]);
    }

    /// Makes all calls and delivers all messages.
    pub(super) fn settle(&mut self) {
        for _ in 0..1_000 {
            self.run_calls();
            if !(0..self.notices.len()).any(|index| self.deliver(index)) {
                return;
            }
        }
        panic!("the systems do not come to rest: {:?}", &self.writes[self.writes.len().saturating_sub(10)..]);
    }

    pub(super) fn wait(&mut self, hours: u64) {
        for entity in self.records.values_mut().filter(|entity| !entity.subject.key().contains(':')) {
            entity.now = self.now;
            entity.wait(&self.process, hours);
        }
        self.now = self.now.plus(Duration::from_hours(hours));
    }

    pub(super) fn list_exceptions(&self) -> Vec<(String, Exception)> {
        let of = |(key, entity): (&String, &TestEntity)| {
            entity.state.exceptions.values().map(|open| (key.clone(), open.clone())).collect::<Vec<_>>()
        };
        self.records.iter().flat_map(of).collect()
    }

    /// Decides an exception by `retry`, `resolve` or the name of a choice.
    pub(super) fn decide(&mut self, key: &str, exception: u64, choice: &str) -> Verdict {
        let (set, at) = (Value::Null, self.records[key].state.seq);
        let action = match choice {
            "retry" => Action::Retry { exception, set },
            "resolve" => Action::Resolve { exception, result: Value::Null },
            _ => Action::Decide(TakenChoice { exception, choice: choice.into(), set, data: Value::Null, at }),
        };
        let by = Intervention { by: "anna".into(), reason: "checked".into(), action };
        self.send(key, ("operator", "decision"), Body::Intervention(by))
    }

    pub(super) fn find_field(&self, key: &str, path: &str) -> Value {
        self.records[key].state.field(path).cloned().unwrap_or_default()
    }

    pub(super) fn find_id(&self, key: &str, system: usize) -> String {
        self.find_field(key, &format!("ids.{}", self.systems[system].name))
            .as_text()
            .unwrap_or_default()
            .to_owned()
    }
}
