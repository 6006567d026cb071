//! Tests values entered by hand, steps that need a second person, and field types, with cases as users write them.

use syncline_model::decision::{Rejection, Verdict};
use syncline_model::document::{Reader, Severity};
use syncline_model::envelope::{Action, Migration};
use syncline_model::value::Value;

use super::{hold, load, read_shipped};
use crate::process::{Process, check, parse};
use crate::testing::TestEntity;

const PAYOUT: &str = r##"
process: payout
version: 1
title: Payout
owner: {team: treasury, escalate: "#treasury"}
initial: new
fields:
  account: text
  amount: number
  lines: list
  note: text
  asked_by: text
  approved_by: text
messages:
  payout.asked: {is: command, starts: true}
  payout.told: {is: event, starts: true}
  payout.noted: {is: event, out_of_turn: ignore}
  payout.approve: {is: command, out_of_turn: defer}
effects:
  check: {call: bank.check, with: {account: "payout.account"}, keep: {amount: "result.amount"}, failure: exception}
  pay: {call: bank.pay, with: {account: "payout.account", amount: "payout.amount"}, failure: exception}
states:
  new:
    on:
      payout.asked: {set: {account: "data.account", asked_by: "message.person"}, to: checking}
      payout.told: {set: {account: "data.account", asked_by: "data.by", lines: "default(data.lines, [])"}, to: checking}
  checking:
    call: [check]
    on:
      check.ok: {to: waiting}
  waiting:
    hold: {reason: "'a payout needs a second person; ' + default(payout.note, '') + default(payout.approved_by, '') + string(default(payout.lines, []))"}
    on:
      payout.approve: {second_person: payout.asked_by, set: {approved_by: "message.person"}, to: paying}
      payout.noted: {set: {note: "data.note"}}
      retry: {to: checking}
  paying:
    call: [pay]
    on:
      pay.ok: {to: paid}
  paid: {end: completed}
"##;

fn cases(steps: &str) {
    let people = "people: {anna: [anna@acme.example], boris: []}";
    let file = format!("process: payout\n{people}\ncases:\n  - name: it\n    key: P-1\n    steps:\n{steps}");
    hold(PAYOUT, &file);
}

#[test]
fn a_call_that_was_applied_with_another_amount_is_not_repeated_blindly_and_keeps_its_result() {
    cases(
        r#"
      - {when: payout.asked, from: "api:anna", data: {account: A}}
      - {when: check.dead, result: {unconfirmed: {amount: 4}, repeatable: true}}
      - {when: resolve, then: {verdict: rejected, fields: {amount: null}}}
      - {when: retry, then: {calls: [check]}}
      - {when: check.ok, result: {amount: 5}}
      - {when: payout.approve, from: "api:boris", then: {state: paying}}
      - {when: pay.dead, result: {unconfirmed: {id: 7}, repeatable: false}}
      - {when: retry, then: {verdict: rejected, calls: []}}
      - {when: resolve, then: {state: paid}}
"#,
    );
}

#[test]
fn whoever_asked_cannot_agree_and_somebody_else_can() {
    cases(
        r#"
      - {when: payout.asked, from: "api:anna", data: {account: A}, then: {state: checking, fields: {asked_by: anna}}}
      - {when: check.ok, result: {amount: 5}, then: {state: waiting}}
      - {when: payout.approve, from: "api:anna", then: {state: waiting, verdict: deferred}}
      - {when: payout.noted, from: "api:boris", data: {note: hm}, then: {state: waiting}}
      - {when: payout.approve, from: "api:boris", then: {state: paying, verdict: applied, fields: {approved_by: boris}}}
"#,
    );
}

#[test]
fn an_agreement_that_waited_for_its_turn_is_still_its_senders() {
    cases(
        r#"
      - {when: payout.asked, from: "api:anna", data: {account: A}}
      - {when: payout.approve, from: "api:boris", then: {state: checking, verdict: deferred}}
      - {when: check.ok, result: {amount: 5}, then: {state: paying, fields: {approved_by: boris}}}
"#,
    );
}

#[test]
fn what_a_second_person_agrees_to_is_written_by_no_hand() {
    cases(
        r#"
      - {when: payout.told, from: "api:boris", data: {account: B, by: anna}, then: {verdict: rejected}}
      - {when: payout.told, from: "event:bank", data: {account: B, by: anna}, then: {verdict: rejected}}
      - {when: payout.told, from: bank, data: {account: A, by: anna@acme.example}, then: {state: checking, fields: {account: A}}}
      - {when: check.dead, then: {exceptions: [{class: dead_letter}]}}
      - {when: resolve, result: {amount: 900}, then: {verdict: rejected, state: checking, fields: {amount: null}}}
      - {when: retry, set: {note: x}, then: {verdict: rejected, calls: []}}
      - {when: retry, then: {calls: [check]}}
      - {when: check.ok, result: {amount: 5}, then: {state: waiting}}
      - {when: retry, set: {account: B}, then: {verdict: rejected, state: waiting, fields: {account: A}}}
      - {when: retry, set: {amount: 900}, then: {verdict: rejected, state: waiting, fields: {amount: 5}}}
      - {when: retry, set: {note: again}, then: {verdict: applied, state: checking, fields: {note: again}}}
"#,
    );
}

#[test]
fn what_is_sent_with_a_token_is_its_senders_word_by_whatever_door_it_comes() {
    // A row of a file of `bank`: Boris may not say what Anna has asked for, but he may ask for it himself.
    cases(
        r#"
      - {when: payout.told, from: "bank:boris", data: {account: B, by: anna}, then: {verdict: rejected}}
      - {when: payout.asked, from: "bank:boris", data: {account: B}, then: {state: checking, fields: {account: B, asked_by: boris}}}
      - {when: check.ok, result: {amount: 5}, then: {state: waiting}}
      - {when: payout.approve, from: "bank:boris", then: {state: waiting, verdict: deferred}}
      - {when: payout.approve, from: "event:anna", then: {state: waiting, verdict: deferred}}
      - {when: payout.approve, from: "bank:anna", then: {state: paying, fields: {approved_by: anna}}}
"#,
    );
}

#[test]
fn a_message_that_waited_is_still_its_senders_word() {
    let late =
        PAYOUT.replacen("payout.noted: {is: event, out_of_turn: ignore}", "payout.noted: {is: event}", 1);
    let late = late.replacen(
        "set: {note: \"data.note\"}",
        "set: {note: \"message.source + ' ' + message.id\", account: \"data.account\"}",
        1,
    );
    hold(
        &late,
        r#"
process: payout
people: {anna: [], boris: []}
cases:
  - name: it
    key: P-1
    steps:
      - {when: payout.asked, from: "api:anna", data: {account: A}}
      - {when: payout.noted, from: "bank:boris", data: {account: B}, then: {verdict: deferred}}
      - {when: check.ok, result: {amount: 5}, then: {state: waiting, fields: {account: A, note: null}}}
  - name: and a system's is the system's
    key: P-2
    steps:
      - {when: payout.asked, from: "api:anna", data: {account: A}}
      - {when: payout.noted, from: bank, data: {account: B}, then: {verdict: deferred}}
      - {when: check.ok, result: {amount: 5}, then: {state: waiting, fields: {account: B, note: "bank m-2"}}}
"#,
    );
}

#[test]
fn nobody_speaks_for_a_system_through_the_programs_own_entities() {
    hold(
        &read_shipped("builtin/xref.yaml"),
        r#"
process: xref
data:
  xref.linked: {entity: payout/P-1}
  xref.passed: {to: "xref/bank:payout:1", event: payout.noted, data: {account: A}, source: "bank:boris"}
cases:
  - name: what a person has sent is passed on as theirs, and nothing else in the name of a system
    key: "bank:payout:1"
    steps:
      - when: xref.linked
      - when: xref.passed
        then: {calls: {pass_on: {to: payout/P-1, event: payout.noted, data: {account: A}, source: "bank:boris"}}}
      - {when: pass_on.failed, then: {exceptions: [{class: failure}]}}
      - when: retry
        set: {message: {event: payout.told, data: {account: B}, source: bank}}
        then: {verdict: rejected, calls: []}
      - {when: resolve, result: {source: bank}, then: {verdict: rejected}}
      - {when: retry, then: {calls: [pass_on]}}
"#,
    );
}

#[test]
fn a_field_takes_what_it_is_declared_as_and_the_rest_waits() {
    cases(
        r#"
      - {when: payout.told, from: bank, data: {account: [1], by: anna}, then: {verdict: deferred, fields: {account: null}, exceptions: [{class: mapping, summary: "`payout.told` waits: field `account`: it holds text, not a list"}]}}
"#,
    );
    cases(
        r#"
      - {when: payout.asked, from: "api:anna", data: {account: true}, then: {verdict: rejected}}
      - {when: payout.asked, from: "api:anna", data: {account: 4711}, then: {fields: {account: "4711"}}}
      - {when: check.ok, result: {amount: abc}, then: {state: checking, fields: {amount: null}, exceptions: [{class: mapping, summary: "field `amount`: it holds a number, not text"}]}}
"#,
    );
    cases(
        r#"
      - {when: payout.asked, from: "api:anna", data: {account: A}}
      - {when: check.ok, result: {amount: "12.50"}, then: {state: waiting, fields: {amount: 12.50}}}
      - {when: retry, set: {lines: 7}, then: {verdict: rejected, state: waiting}}
      - {when: retry, set: {lines.0: 7}, then: {verdict: rejected, state: waiting}}
      - {when: retry, set: {lines: [7]}, then: {verdict: applied, fields: {lines: [7]}}}
"#,
    );
}

#[test]
fn a_migration_gets_round_no_second_person() {
    let (old, new) = (load("v1", PAYOUT), load("v2", &PAYOUT.replacen("version: 1", "version: 2", 1)));
    let begin = || {
        let mut payout = TestEntity::new(&old, "P-1");
        payout.event(&old, "payout.told", r#"{"account": "A", "by": "anna"}"#);
        payout
    };
    let migrate = |state: &str, field: Option<(&str, Value)>| {
        let mut payout = begin();
        let mut fields = payout.state.fields.clone();
        if let Some((name, value)) = field {
            fields.set_path(name, value);
        }
        let at = payout.state.seq;
        let (enter, restart_timers, with_pending) = (false, false, true);
        let state = state.into();
        let migration = Migration { from: 1, to: 2, at, state, fields, enter, restart_timers, with_pending };
        payout.act(&new, Action::Migrate(migration))
    };
    assert_eq!(migrate("checking", None), Verdict::Applied);
    assert_eq!(migrate("checking", Some(("note", Value::from("moved")))), Verdict::Applied);
    for (state, field) in [
        ("checking", Some(("account", Value::from("B")))),
        ("checking", Some(("asked_by", Value::from("boris")))),
        ("paying", None),
    ] {
        let verdict = migrate(state, field);
        assert!(matches!(verdict, Verdict::Rejected(Rejection::Forbidden(_))), "{state}: {verdict:?}");
    }
    let verdict = migrate("checking", Some(("lines", Value::from("none"))));
    assert!(matches!(&verdict, Verdict::Rejected(Rejection::Expression(why)) if why.contains("`lines`")));
}

fn read(text: &str) -> (Process, String) {
    let reader = Reader::default();
    let node = reader.read("payout.yaml", text);
    let process = node.and_then(|node| parse::parse(&node, text, &reader)).expect("it is a process");
    for problem in check::check(&process) {
        reader.note(problem);
    }
    (process, reader.into_problems().to_string())
}

#[test]
fn comparisons_that_one_person_gets_round_are_told() {
    const SECOND: &str = "second_person: payout.asked_by";
    for (from, to, expected) in [
        (
            SECOND,
            "when: \"message.source != 'api:' + payout.asked_by\"",
            "write `second_person: payout.asked_by`",
        ),
        (SECOND, "when: \"message.person != payout.asked_by\"", "write `second_person: payout.asked_by`"),
        (SECOND, "when: \"message.source != payout.asked_by\"", "if it is about people"),
        (SECOND, "second_person: data.by", "`data.by` does not say who asked"),
        (SECOND, "second_person: \"'anna'\"", "does not say who asked"),
        (
            "check.ok: {to",
            "check.ok: {second_person: payout.asked_by, to",
            "no person sends what triggers this",
        ),
        ("asked_by: text", "asked_by: {type: text, by_hand: true}", "`asked_by` says who asked"),
        (
            "set: {approved_by: \"message.person\"}",
            "set: {account: \"data.account\"}",
            "`account` cannot be changed by hand",
        ),
        (
            "account: \"data.account\", asked_by: \"message.person\"",
            "account: \"data.account\", asked_by: \"data.by\"",
            "`account` cannot be changed by hand",
        ),
        // If the sender is not known, the name of whoever asked before would stay.
        (
            "account: \"data.account\", asked_by: \"message.person\"",
            "account: \"data.account\", \"asked_by?\": \"message.person\"",
            "`account` cannot be changed by hand",
        ),
    ] {
        assert!(PAYOUT.contains(from), "{from}");
        let (_, problems) = read(&PAYOUT.replacen(from, to, 1));
        assert!(problems.contains(expected), "{to}: {problems}");
    }
}

#[test]
fn a_comparison_of_the_source_with_a_name_loads_with_a_warning() {
    let check_guard = |guard| {
        let text = PAYOUT.replacen("second_person: payout.asked_by", &format!("when: \"{guard}\""), 1);
        let (process, problems) = read(&text);
        (check::check(&process).iter().any(|problem| problem.severity == Severity::Error), problems)
    };
    let (is_refused, problems) = check_guard("message.source != 'api:' + payout.asked_by");
    assert!(!is_refused && problems.contains("could approve their own request"), "{problems}");
    assert!(check_guard("message.person != payout.asked_by").0);
}

#[test]
fn a_comparison_of_old_protects_its_fields_too() {
    let text = PAYOUT.replacen(
        "second_person: payout.asked_by",
        "when: \"message.source != 'api:' + payout.asked_by\"",
        1,
    );
    let (process, _) = read(&text);
    let names: Vec<&str> = process.protected.names().collect();
    assert_eq!(names, ["account", "amount", "asked_by"]);
}
