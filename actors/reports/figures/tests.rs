//! Facts are counted as people would count them.

use std::time::Duration;

use syncline_model::document::Reader;
use syncline_model::envelope::{Action, Body, Command, Envelope, Event, Intervention};
use syncline_model::id::EntityId;
use syncline_model::people::triage::TriageChange;
use syncline_model::record::{Hash, Record};
use syncline_model::value::Value;

use super::*;
use crate::process::{Process, parse};

const PROCESS: &str = r##"
process: order
version: 1
owner: {team: desk, escalate: "#desk"}
initial: new
fields: {why: text}
messages:
  order.placed: {is: event, starts: true}
  order.noted: {is: event}
  order.shipped: {is: event}
  order.cancel: {is: command}
effects: {}
states:
  new: {on: {order.placed: {to: blocked}}}
  blocked:
    hold: {reason: "'blocked: ' + default(order.why, 'nobody knows')"}
    on:
      order.noted: {set: {why: data.why}}
      retry: {to: packing}
      order.shipped: {to: lost}
  lost:
    hold: {reason: "'where is it?'"}
    on:
      retry: {to: gone}
  packing: {waits_for: [order.shipped], on: {order.shipped: {to: done}}}
  done: {end: completed}
  gone: {end: cancelled}
anywhere:
  order.cancel: {to: gone}
milestones:
  packed: {reached_in: [packing], within: 1h}
"##;

/// An order, and what its records count.
struct CountedOrder {
    process: Process,
    state: State,
    counted: Vec<String>,
}

impl CountedOrder {
    fn new() -> Self {
        let reader = Reader::default();
        let node = reader.read("order.yaml", PROCESS).unwrap();
        let process = parse::parse(&node, PROCESS, &reader).unwrap();
        Self { process, state: State::default(), counted: Vec::new() }
    }

    /// Takes a message at this minute, and returns what its record counts, without day and process.
    fn take(&mut self, minute: i64, source: &str, body: Body) -> Vec<String> {
        let envelope = Envelope {
            id: format!("m{}", self.state.seq).into(),
            source: source.into(),
            ..Envelope::from_schedule(
                EntityId::new("order", "1").unwrap(),
                "",
                body,
                Timestamp(1_764_000_000_000 + 60_000 * minute),
            )
        };
        let decision = crate::decide::decide(&self.process, &self.state, &envelope).unwrap();
        let record = Record {
            seq: self.state.seq + 1,
            epoch: syncline_model::id::Epoch(1),
            prev: Hash::default(),
            envelope,
            changes: decision.changes,
            answer: decision.answer,
        };
        let keys = list_counters(&self.state, &record);
        self.state.fold(&record);
        self.counted.extend(keys.iter().cloned());
        let strip = |key: &String| {
            let rest = key.strip_prefix(&format!("{}\0order\0", day_of(record.envelope.at)));
            let rest = rest.expect("it is of that day");
            rest.trim_end_matches('\0').replace('\0', " ")
        };
        keys.iter().map(strip).collect()
    }

    fn event(&mut self, minute: i64, name: &str) -> Vec<String> {
        let data = Value::map([("why", Value::from(format!("{minute}")))]);
        self.take(minute, "crm", Body::Event(Event { name: name.into(), data }))
    }

    fn act(&mut self, minute: i64, action: Action) -> Vec<String> {
        let body = Body::Intervention(Intervention { by: "ana".into(), reason: "".into(), action });
        self.take(minute, "operator", body)
    }
}

#[test]
fn a_problem_is_counted_once_however_often_its_exception_is_replaced() {
    let mut order = CountedOrder::new();
    assert_eq!(order.event(0, "order.placed"), ["begun", "opened hold blocked"]);
    assert_eq!(order.event(1, "order.noted"), [""; 0], "it says something else, and is the same hold");
    let exception = *order.state.exceptions.keys().next().unwrap();
    let retry = Action::Retry { exception, set: Value::Null };
    let counted = order.act(4, retry);
    let minutes = |n: u64| DurationBucket::of(Duration::from_mins(n)).0;
    assert_eq!(
        counted,
        [format!("reached packed t-{}", minutes(4)), format!("solved hold blocked {}", minutes(4))]
    );
    assert_eq!(order.event(9, "order.shipped"), [format!("ended completed t-{}", minutes(9))]);

    let mut figures = Figures::default();
    for key in &order.counted {
        let (day, process, fact) = Fact::parse_key(key).unwrap();
        assert_eq!((day, process), ("2025-11-24", "order"));
        figures.add(fact, 1);
    }
    assert_eq!((figures.begun, figures.completed.count, figures.completed.untouched), (1, 1, 0));
    assert_eq!(figures.milestones["packed"].count_in_time(), (1, 1));
    assert_eq!(
        (figures.problems["hold blocked"].opened, figures.problems["hold blocked"].solved.count()),
        (1, 1)
    );
    assert_eq!(figures.count_done(Some("packed")), figures.milestones["packed"].reached);
    assert_eq!(figures.count_done(Some("nowhere")).count, 0);
}

#[test]
fn a_problem_is_solved_when_another_hold_follows_or_its_entity_ends() {
    let mut order = CountedOrder::new();
    order.event(0, "order.placed");
    assert_eq!(order.event(0, "order.shipped"), ["solved hold blocked 0", "opened hold lost"]);
    let exception = *order.state.exceptions.keys().next().unwrap();
    let counted = order.act(0, Action::Retry { exception, set: Value::Null });
    assert_eq!(counted, ["ended cancelled t-0", "solved hold lost 0"]);
}

#[test]
fn an_arrival_on_a_later_day_is_also_counted_as_carried() {
    let mut order = CountedOrder::new();
    order.event(0, "order.placed");
    let exception = *order.state.exceptions.keys().next().unwrap();
    order.act(479, Action::Retry { exception, set: Value::Null });
    order.event(480, "order.shipped");
    let carried: Vec<_> = order.counted.iter().filter_map(|key| parse_carried_key(key)).collect();
    assert_eq!(carried, [("2025-11-25", "order", "")], "it was packed at 23:59, and done at midnight");
    assert_eq!(Fact::parse_key(order.counted.last().unwrap()), None, "earlier releases pass over it");
}

#[test]
fn only_what_a_person_decides_is_a_touch() {
    let cancel = || Body::Command(Command { name: "order.cancel".into(), data: Value::Null });
    for (source, is_touched) in [("crm", false), ("api:ana", true), ("operator", true), ("entity", false)] {
        let mut order = CountedOrder::new();
        order.event(0, "order.placed");
        let counted = order.take(0, source, cancel());
        let flag = if is_touched { 't' } else { '-' };
        assert_eq!(
            counted,
            [format!("ended cancelled {flag}-0"), "solved hold blocked 0".to_owned()],
            "{source}"
        );
    }
    let mut order = CountedOrder::new();
    order.event(0, "order.placed");
    let exception = *order.state.exceptions.keys().next().unwrap();
    let change = TriageChange { comment: Some("asked".into()), ..TriageChange::default() };
    order.act(1, Action::Triage { exception, change });
    assert!(!order.state.is_touched, "a note in the inbox changes nothing");
    order.event(2, "order.placed");
    assert!(!order.state.is_touched);
}

#[test]
fn a_counter_of_a_newer_program_is_left_alone() {
    assert_eq!(Fact::parse_key("2026-12-23\0order\0rested\0hold\0"), None);
    assert_eq!(Fact::parse_key("2026-12-23\0order\0ended\0completed\0"), None);
    assert_eq!(Fact::parse_key(""), None);
}
