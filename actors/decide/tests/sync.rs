//! Tests what subscribers of a record are told when it changes while a call to them is under way.

use syncline_model::document::Reader;

use super::hold;
use crate::process::parse;
use crate::rehearse::cases;
use crate::testing::problems;

const BILL: &str = r##"
process: bill
version: 1
owner: {team: finance, escalate: "#finance"}
record: true
initial: new
fields: {open: number, ids: map}
messages:
  bill.written: {is: event, starts: true}
  bill.paid: {is: event}
  bill.dropped: {is: command}
effects: {}
states:
  new:
    on:
      bill.written: {set: {open: data.open}, to: sent}
  sent:
    waits_for: [bill.paid]
    on:
      bill.paid: {set: {open: "0"}}
      bill.dropped: {to: dropped}
  dropped: {end: cancelled}
"##;

const CASES: &str = r#"
process: bill
subscribers:
  card:
    when: "bill.open > 0 || default(bill.ids.card, '') != ''"
    create: ask
    operation: change
    with: {amount: bill.open}
    id: result.id
data:
  bill.written: {open: 12}
answers: {sync_card: {id: c1}}
cases:
  - name: what changed while the system made its record is told afterwards
    steps:
      - {when: bill.written, then: {calls: {sync_card: {amount: 12}}}}
      - {when: bill.paid, then: {calls: []}}
      - {when: sync_card.ok, then: {calls: {sync_card: {amount: 0, id: c1}}}}
      - {when: sync_card.ok, then: {calls: [], systems: {card: in_sync}}}
"#;

#[test]
fn a_change_during_the_first_call_reaches_the_system() {
    hold(BILL, CASES);
}

const PART: &str = r##"
process: part
version: 1
owner: {team: stock, escalate: "#stock"}
record: true
initial: ready
fields: {name: text, ids: map}
messages:
  part.changed: {is: event, starts: true}
  part.dropped: {is: command}
effects: {}
states:
  ready: {on: {out_of_sync: {to: changing}}}
  changing: {on: {in_sync: {to: ready}}}
  dropped: {end: cancelled}
anywhere:
  part.changed: {set: {name: data.name}}
  part.dropped: {to: dropped}
"##;

/// Runs a case that closes a failed update and expects `then`. Returns the problems of the process.
fn close_failed_update(text: &str, then: &str) -> String {
    let cases = format!(
        "process: part
subscribers: {{erp: {{operation: put, with: {{name: part.name}}}}}}
answers: {{sync_erp: {{}}}}
cases:
  - name: a person closes a failed update
    steps:
      - {{when: part.changed, data: {{name: A}}}}
      - {{when: sync_erp.failed}}
      - {{when: resolve, then: {then}}}
      - {{when: part.changed, data: {{name: B}}, then: {{calls: [sync_erp]}}}}
      - {{when: sync_erp.ok, then: {{state: ready}}}}"
    );
    let reader = Reader::default();
    let process = parse::parse(&reader.read("p.yaml", text).unwrap(), text, &reader).unwrap();
    let results = cases::run(&reader.read("p.test.yaml", &cases).unwrap(), &process);
    assert!(results.len() == 1 && results[0].failure.is_none(), "{results:#?}");
    problems(text)
}

#[test]
fn a_failed_update_can_be_closed_only_in_a_process_without_waits_for() {
    let warned = close_failed_update(PART, "{verdict: applied, state: changing, exceptions: []}");
    assert!(
        warned.contains("warning: states.ready") && warned.contains("leaves its system behind"),
        "{warned}"
    );

    let declared = PART.replace("ready: {on", "ready: {waits_for: [part.changed], on");
    let warned = close_failed_update(&declared, "{verdict: rejected, exceptions: [{class: failure}]}");
    assert!(!warned.contains("leaves its system behind"), "{warned}");
}
