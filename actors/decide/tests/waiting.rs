//! Tests that a running instance always waits for something definite, and that a person's decision lets it continue.

use std::collections::BTreeSet;
use std::time::Duration;

use syncline_model::decision::{Change, ExceptionClass, Rejection, Verdict, exception_number};
use syncline_model::envelope::{Action, Body, Event, Outcome, OutcomeClass};
use syncline_model::outbox::RowChanges;
use syncline_model::people::triage::TriageChange;
use syncline_model::value::Value;

use super::hold;
use crate::decide::{build_stranded_check, is_stranded, list_recovery_options, reject_undecidable};
use crate::process::Process;
use crate::testing::{TestEntity, json, process};

const PARCEL: &str = r##"
process: parcel
version: 1
owner: {team: post, escalate: "#post"}
initial: received
fields: {label: text, weight: number, note: text}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.noted: {is: event}
  parcel.approve: {is: command}
  parcel.drop: {is: command}
effects:
  print: {call: press.print, keep: {label: "result.label"}, undo: tear, failure: exception}
  tear: {call: press.tear, with: {label: "step.result.label"}, failure: exception}
  weigh: {call: scale.weigh, keep: {weight: "dec(result.weight)"}, failure: exception}
  remind: {call: chat.post, failure: ignore}
states:
  received:
    on:
      parcel.seen: {to: printing}
  printing:
    call: [print]
    on:
      print.ok: {to: weighing}
  weighing:
    call: [weigh]
    on:
      settled: {when: "default(parcel.weight, 0) > 0", to: resting}
  resting:
    waits_for: [parcel.noted]
    on:
      parcel.noted: {set: {note: "data.note"}, to: approval}
  approval:
    hold: {reason: "'approve ' + parcel.note", owner: desk}
    on:
      parcel.approve: {to: done}
      retry: {to: resting}
    after:
      1d: {call: [remind]}
  done: {end: completed}
  dropping:
    on:
      compensated: {to: dropped}
  dropped: {end: cancelled}
anywhere:
  parcel.drop: {except: [dropping], undo: "data.reason", to: dropping}
milestones:
  done: {reached_in: [done], within: 30d}
"##;

const CASES: &str = r#"
process: parcel
answers: {print: {label: L-1}, weigh: {weight: "2"}, remind: {}, tear: {}}
cases:
  - name: a step that is closed without a result would strand the parcel
    steps:
      - {when: parcel.seen}
      - {when: print.dead, then: {state: printing, exceptions: [{class: dead_letter}]}}
      - {when: resolve, then: {verdict: rejected, state: printing, exceptions: [{class: dead_letter}]}}
      - {when: resolve, result: {label: L-9}, then: {state: weighing, fields: {label: L-9}, exceptions: []}}
  - name: it is sent on to a state that follows, and to no other
    steps:
      - {when: parcel.seen}
      - {when: print.dead}
      - {when: resolve, to: done, then: {verdict: rejected, state: printing}}
      - {when: resolve, to: printing, then: {state: printing, calls: [print], exceptions: []}}
      - {when: print.dead}
      - {when: resolve, to: weighing, then: {state: weighing, calls: [weigh], exceptions: []}}
  - name: it is cancelled as a command would, and what was done is undone
    steps:
      - {when: parcel.seen}
      - {when: print.ok}
      - {when: weigh.dead}
      - {when: resolve, cancel: true, then: {state: dropping, calls: {tear: {label: L-1}}, exceptions: []}}
      - {run: true, then: {state: dropped, ended: cancelled}}
  - name: a call that may have been applied holds up the undoing until a person has found out, and is undone then
    steps:
      - {when: parcel.seen}
      - {when: print.dead}
      - {when: resolve, cancel: true, then: {state: dropping, exceptions: [{class: dead_letter}]}}
      - {when: retry, then: {state: dropping, calls: [print]}}
      - {when: print.ok, result: {label: L-7}, then: {calls: {tear: {label: L-7}}}}
      - {run: true, then: {state: dropped, ended: cancelled, exceptions: []}}
  - name: what was not applied needs no undoing
    steps:
      - {when: parcel.seen}
      - {when: print.dead}
      - {when: parcel.drop, data: {reason: lost}, then: {state: dropping, exceptions: [{class: dead_letter}]}}
      - {when: resolve, then: {state: dropped, ended: cancelled, exceptions: []}}
  - name: a call that may have been applied and has no undo is not sent again for what is cancelled
    steps:
      - {when: parcel.seen}
      - {when: print.ok}
      - {when: weigh.dead, then: {exceptions: [{class: dead_letter}]}}
      - {when: parcel.drop, data: {reason: lost}, then: {state: dropping, calls: [tear], exceptions: [{class: compensation}]}}
      - {run: true, then: {state: dropped, ended: cancelled, exceptions: [{class: compensation}]}}
      - {when: retry, then: {verdict: rejected, calls: [], exceptions: [{class: compensation}]}}
      - {when: resolve, then: {exceptions: []}}
  - name: an approval does not vanish, and nobody gives it who may only settle exceptions
    steps:
      - {when: parcel.seen}
      - {run: true, then: {state: resting}}
      - {when: parcel.noted, data: {note: heavy}, then: {state: approval, exceptions: [{class: hold, owner: desk}]}}
      - {when: resolve, then: {verdict: rejected, exceptions: [{class: hold}]}}
      - {when: resolve, to: done, then: {verdict: rejected, state: approval, exceptions: [{class: hold}]}}
      - {when: resolve, to: resting, then: {state: resting, exceptions: []}}
  - name: where no guard lets it on a person is told, and what leads on closes that
    steps:
      - {when: parcel.seen}
      - {when: print.ok}
      - {when: weigh.ok, result: {weight: "0"}, then: {state: weighing, exceptions: [{class: stalled, owner: post}]}}
      - {when: resolve, then: {verdict: rejected, exceptions: [{class: stalled}]}}
      - {when: resolve, to: weighing, then: {state: weighing, calls: [weigh], exceptions: []}}
      - {when: weigh.ok, result: {weight: "0"}, then: {exceptions: [{class: stalled}]}}
      - {when: parcel.drop, data: {reason: lost}, then: {state: dropping, exceptions: []}}
"#;

#[test]
fn a_decision_of_a_person_leads_on_or_is_refused() {
    hold(PARCEL, CASES);
}

fn begun(process: &Process) -> TestEntity {
    let mut parcel = TestEntity::new(process, "P-1");
    parcel.event(process, "parcel.seen", "{}");
    parcel
}

fn newest(parcel: &TestEntity) -> u64 {
    *parcel.state.exceptions.keys().next_back().expect("one is open")
}

#[test]
fn a_refusal_lists_what_can_be_done_instead() {
    let process = process(PARCEL);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Dead, "null");
    let exception = newest(&parcel);
    let verdict = parcel.act(&process, Action::Resolve { exception, result: Value::Null });
    let Verdict::Rejected(refused) = verdict else { panic!("{verdict:?}") };
    let said = "the process could not continue from state `printing`: try it again, or give the step's result; \
                continue in one of `printing`, `weighing`; cancel it";
    assert_eq!(refused.to_string(), said);
    let offered = list_recovery_options(&process, &parcel.subject, &parcel.state, parcel.now);
    assert_eq!(offered.to.iter().map(|state| &**state).collect::<Vec<_>>(), ["printing", "weighing"]);
    assert!(offered.cancel);
}

#[test]
fn an_outcome_that_cannot_be_followed_is_kept_and_its_effect_waits_no_more() {
    // The hold after `settled` cannot be evaluated, because `note` is missing.
    let text = PARCEL.replace("on:\n      settled:", "on:\n      weigh.ok: {}\n      settled:");
    let text = text.replace("> 0\", to: resting", "> 0\", to: approval");
    let process = process(&text);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    let verdict = parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    assert_eq!(verdict, Verdict::Applied, "nobody is there to be told no");
    assert!(parcel.state.pending.is_empty(), "it would be told again for ever");
    let (exception, open) = parcel.state.exceptions.first_key_value().expect("a person looks");
    assert_eq!(open.class, ExceptionClass::Mapping);
    let set = json(r#"{"note": "fragile"}"#);
    parcel.act(&process, Action::Retry { exception: *exception, set });
    assert_eq!(&*parcel.state.status, "approval");
    assert_eq!(parcel.state.exceptions.len(), 1, "{:?}", parcel.state.exceptions);
}

#[test]
fn a_step_whose_undoing_cannot_be_said_is_in_a_persons_hands() {
    let process = process(PARCEL);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    // The result, as entered by a person, contains no label.
    parcel.state.steps[0].result = Value::Null;
    parcel.answer(&process, "weigh", OutcomeClass::Dead, "null");
    let exception = newest(&parcel);
    assert_eq!(parcel.act(&process, Action::Cancel { exception }), Verdict::Applied);
    assert_eq!(&*parcel.state.status, "dropping");
    let exception = newest(&parcel);
    assert_eq!(parcel.state.exceptions[&exception].class, ExceptionClass::Compensation);
    parcel.act(&process, Action::Retry { exception, set: Value::Null });
    assert_eq!(parcel.state.exceptions.len(), 1, "it still cannot be said, and nothing was sent");
    assert!(parcel.state.pending.is_empty());
    parcel.act(&process, Action::Resolve { exception: newest(&parcel), result: Value::Null });
    assert_eq!(&*parcel.state.status, "dropped", "a person has torn the label");
}

#[test]
fn an_outcome_that_nobody_can_decide_upon_is_a_dead_letter() {
    let process = process(PARCEL);
    let parcel = begun(&process);
    let effect = *parcel.state.pending.keys().next().expect("the press is asked");
    let (class, result) = (OutcomeClass::Ok, json(r#"{"label": "L-1"}"#));
    let outcome = Outcome { effect, class, result, detail: "ok".into(), status: None, attempts: 1 };
    let mut envelope = build_stranded_check(&parcel.subject, &parcel.state, parcel.now);
    envelope.body = Body::Outcome(outcome);
    let decision =
        reject_undecidable(&process, &parcel.state, &envelope, Rejection::Expression("a panic".into()));
    let mut state = parcel.state.clone();
    decision
        .changes
        .iter()
        .for_each(|change| syncline_model::entity::apply(&mut state, change, 2, parcel.now));
    assert!(state.pending.is_empty());
    assert!(!is_stranded(&process, &state));
    let open = state.exceptions.values().next().expect("a person looks");
    assert_eq!(open.class, ExceptionClass::DeadLetter);
    assert!(state.parked.contains_key(&open.number), "it can be tried again");
}

#[test]
fn what_an_older_program_left_stranded_is_found_once_and_leads_on() {
    let process = process(PARCEL);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Dead, "null");
    assert!(!is_stranded(&process, &parcel.state));
    let stale = build_stranded_check(&parcel.subject, &parcel.state, parcel.now).body;
    assert_eq!(parcel.take(&process, stale), Verdict::Rejected(Rejection::Stale), "it leaves no trace");
    // Simulates `resolve` without a result in an older version.
    parcel.state.exceptions.clear();
    parcel.state.parked.clear();
    assert!(is_stranded(&process, &parcel.state));
    let check = build_stranded_check(&parcel.subject, &parcel.state, parcel.now).body;
    assert_eq!(parcel.take(&process, check.clone()), Verdict::Applied);
    assert_eq!(parcel.state.exceptions[&newest(&parcel)].class, ExceptionClass::Stalled);
    assert_eq!(parcel.take(&process, check), Verdict::Rejected(Rejection::Stale), "it is known");
}

#[test]
fn a_hold_that_an_older_program_let_vanish_comes_back() {
    let process = process(PARCEL);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    parcel.event(&process, "parcel.noted", r#"{"note": "heavy"}"#);
    parcel.state.exceptions.clear();
    assert!(is_stranded(&process, &parcel.state), "its timer only reminds");
    let check = build_stranded_check(&parcel.subject, &parcel.state, parcel.now).body;
    parcel.take(&process, check);
    assert_eq!(parcel.state.exceptions[&newest(&parcel)].summary.as_ref(), "approve heavy");
}

#[test]
fn in_a_definition_without_waits_for_instances_rest_where_only_a_message_leads_on() {
    let text = PARCEL.replace("    waits_for: [parcel.noted]\n", "");
    let reader = syncline_model::document::Reader::default();
    let node = reader.read("old.yaml", &text).expect("it reads");
    let process = crate::process::parse::parse(&node, &text, &reader).expect("it compiles");
    let rests: Vec<&str> =
        process.states.iter().filter(|(_, state)| state.rests).map(|(name, _)| &**name).collect();
    assert_eq!(rests, ["approval", "received", "resting"]);
    let problems = crate::process::check::check(&process);
    let [problem] = &problems[..] else { panic!("{problems:?}") };
    assert_eq!(problem.message, "an instance can get stuck in state `resting`: it may never be left");
}

#[test]
fn exceptions_of_one_decision_have_numbers_of_their_own() {
    let text = PARCEL.replace("{note: \"data.note\"}", "{note: \"data.note\", weight: \"dec(data.note)\"}");
    let process = process(&text);
    let mut parcel = begun(&process);
    for _ in 0..40 {
        assert_eq!(parcel.event(&process, "parcel.noted", r#"{"note": "heavy"}"#), Verdict::Deferred);
    }
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    assert_eq!(parcel.state.exceptions.len(), 40, "each message that fails has its exception");
    let last = parcel.journal.last().expect("there are records");
    assert_eq!(RowChanges::of(last).opened.len(), 40);
}

#[test]
fn numbers_of_exceptions_never_meet() {
    let numbers = (1..200).flat_map(|seq| (0..200).map(move |nth| exception_number(seq, nth)));
    assert_eq!(numbers.collect::<BTreeSet<_>>().len(), 199 * 200);
    assert_eq!(exception_number(7, 2), 114, "as they are in stores");
}

#[test]
fn a_trouble_that_is_tried_again_keeps_its_age() {
    let process = process(PARCEL);
    let mut parcel = begun(&process);
    let began = parcel.now;
    parcel.answer(&process, "print", OutcomeClass::Dead, "null");
    for _ in 0..2 {
        parcel.now = parcel.now.plus(Duration::from_hours(5));
        let exception = newest(&parcel);
        parcel.act(&process, Action::Retry { exception, set: Value::Null });
        parcel.answer(&process, "print", OutcomeClass::Failed, "null");
    }
    let row = RowChanges::of(parcel.journal.last().expect("there are records")).opened.remove(0);
    assert_eq!((row.opened_at, row.first_opened_at), (parcel.now, Some(began)));
    let [trouble] = &parcel.state.troubles[..] else { panic!("{:?}", parcel.state.troubles) };
    assert_eq!((trouble.first_at, trouble.opened_at), (began, parcel.now));

    // After a recovery, the next problem counts as a new one.
    let exception = newest(&parcel);
    parcel.act(&process, Action::Retry { exception, set: Value::Null });
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    assert!(parcel.state.troubles.is_empty(), "{:?}", parcel.state.troubles);
    let recovered = |change: &Change| *change == Change::Recovered;
    assert!(parcel.journal.last().is_some_and(|record| record.changes.iter().any(recovered)));
}

#[test]
fn a_message_that_leads_back_to_a_hold_keeps_its_age_assignee_and_comments() {
    let text = PARCEL
        .replace(
            "      parcel.approve: {to: done}",
            "      parcel.approve: {to: done}\n      parcel.noted: {to: checking}",
        )
        .replace(
            "  done: {end:",
            "  checking: {call: [weigh], on: {weigh.ok: {to: approval}}}\n  done: {end:",
        );
    let process = process(&text);
    let mut parcel = begun(&process);
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    parcel.event(&process, "parcel.noted", r#"{"note": "glass"}"#);
    let (began, first) = (parcel.now, newest(&parcel));
    let (assignee, comment) = (Some("boris".into()), Some("asked".into()));
    let change = TriageChange { assignee, comment, ..TriageChange::default() };
    parcel.act(&process, Action::Triage { exception: first, change });

    parcel.now = parcel.now.plus(Duration::from_hours(5));
    parcel.event(&process, "parcel.noted", "{}");
    assert!(parcel.state.exceptions.is_empty(), "the hold is closed while the call waits");
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    let triage = parcel.state.triage_of(newest(&parcel)).expect("it is the same problem");
    assert_eq!((&*triage.assignee, &*triage.comments[0].text), ("boris", "asked"));
    let row = RowChanges::of(parcel.journal.last().expect("there are records")).opened.remove(0);
    assert_eq!(row.first_opened_at, Some(began));
}

#[test]
fn a_message_that_still_waits_when_its_instance_ends_is_recorded_as_without_effect() {
    let text = PARCEL
        .replace("parcel.noted: {is: event}", "parcel.noted: {is: event}\n  parcel.lost: {is: event}")
        .replace(
            "parcel.seen: {to: printing}",
            "parcel.seen: {to: printing}\n      parcel.lost: {to: printing}",
        )
        .replace("parcel.approve: {to: done}", "parcel.approve: {to: done}\n      parcel.seen: {to: done}");
    let process = process(&text);
    let mut parcel = begun(&process);
    assert_eq!(parcel.event(&process, "parcel.lost", "{}"), Verdict::Deferred);
    // This one waits until the approval, and ends the instance there.
    assert_eq!(parcel.event(&process, "parcel.seen", "{}"), Verdict::Deferred);
    parcel.answer(&process, "print", OutcomeClass::Ok, r#"{"label": "L-1"}"#);
    parcel.answer(&process, "weigh", OutcomeClass::Ok, r#"{"weight": 2}"#);
    parcel.event(&process, "parcel.noted", r#"{"note": "heavy"}"#);
    assert_eq!(&*parcel.state.status, "done");
    assert!(parcel.state.deferred.is_empty());
    let last = parcel.journal.last().expect("there are records");
    let refused: Vec<_> = (last.changes.iter())
        .filter_map(|change| match change {
            Change::Refused(why) => Some(why.to_string()),
            _ => None,
        })
        .collect();
    assert_eq!(refused.len(), 1, "{refused:?}");
    assert!(refused[0].contains("parcel.lost"), "{refused:?}");
    let resumed = last.changes.iter().filter(|change| matches!(change, Change::Resumed { .. }));
    assert_eq!(resumed.count(), 2, "each is resumed once, so the balance counts it once");
}

const NOTES: &str = r##"
process: parcel
version: 1
owner: {team: post, escalate: "#post"}
initial: received
fields: {notes: list}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.noted: {is: event, out_of_turn: defer}
  parcel.opened: {is: event}
  parcel.closed: {is: event}
effects: {}
states:
  received:
    on:
      parcel.seen: {set: {notes: "[]"}, to: shut}
  shut:
    waits_for: [parcel.opened]
    on:
      parcel.opened: {to: open}
  open:
    waits_for: [parcel.closed]
    on:
      parcel.noted: {set: {notes: "parcel.notes + [data.note]"}}
      parcel.closed: {to: done}
  done: {end: completed}
"##;

#[test]
fn two_systems_may_send_one_message_id_and_neither_message_is_lost() {
    let process = process(NOTES);
    let mut parcel = begun(&process);
    for source in ["crm", "erp"] {
        let data = json(&format!(r#"{{"note": "{source}"}}"#));
        let noted = Body::Event(Event { name: "parcel.noted".into(), data });
        assert_eq!(parcel.take_from(&process, (source, "1"), noted), Verdict::Deferred);
    }
    parcel.event(&process, "parcel.opened", "{}");
    assert_eq!(parcel.state.field("notes"), Some(&json(r#"["crm", "erp"]"#)));
}

const GIFT: &str = r##"
process: gift
version: 1
owner: {team: post, escalate: "#post"}
initial: received
messages:
  gift.seen: {is: event, starts: true}
  gift.drop: {is: command}
effects:
  thank: {call: chat.post, failure: exception}
states:
  received:
    on:
      gift.seen: {to: sent}
  sent:
    call: [thank]
    end: completed
  dropping:
    on:
      compensated: {to: dropped}
  dropped: {end: cancelled}
anywhere:
  gift.drop: {except: [dropping], undo: "data.reason", to: dropping}
"##;

#[test]
fn an_instance_that_has_ended_is_neither_sent_on_nor_cancelled() {
    hold(
        GIFT,
        r"
process: gift
cases:
  - name: its last call fails
    steps:
      - {when: gift.seen, then: {state: sent, ended: completed}}
      - {when: thank.failed, then: {exceptions: [{class: failure}]}}
      - {when: resolve, to: sent, then: {verdict: rejected, state: sent, calls: []}}
      - {when: resolve, cancel: true, then: {verdict: rejected, state: sent, ended: completed}}
      - {when: resolve, then: {exceptions: []}}
",
    );
}

const BELL: &str = r##"
process: bell
version: 1
owner: {team: tower, escalate: "#tower"}
initial: new
fields: {}
messages:
  bell.hung: {is: event, starts: true}
  bell.rung: {is: event}
  bell.melted: {is: command}
effects:
  ring: {call: tower.ring, failure: ignore}
states:
  new:
    on:
      bell.hung: {to: hanging}
  hanging:
    waits_for: [bell.rung]
    on:
      bell.rung: {call: [ring]}
      bell.melted: {to: gone}
  gone: {end: completed}
"##;

#[test]
fn an_event_that_finds_too_many_calls_under_way_waits_for_an_answer() {
    let process = process(BELL);
    let mut bell = TestEntity::new(&process, "B-1");
    bell.event(&process, "bell.hung", "{}");
    for _ in 0..256 {
        assert_eq!(bell.event(&process, "bell.rung", "{}"), Verdict::Applied);
    }
    assert_eq!(bell.event(&process, "bell.rung", "{}"), Verdict::Deferred);
    bell.answer(&process, "ring", OutcomeClass::Ok, "null");
    assert_eq!((bell.state.pending.len(), bell.state.deferred.len()), (256, 0), "its turn has come");
    assert!(bell.state.exceptions.is_empty());
}

#[test]
fn a_case_drops_a_message_whose_business_key_was_applied() {
    let cases = "
process: bell
cases:
  - name: it
    steps:
      - {when: bell.hung}
      - {when: bell.rung, data: {hour: 1}, then: {verdict: applied, calls: [ring]}}
      - {when: bell.rung, data: {hour: 1}, then: {verdict: duplicate, calls: []}}
      - {when: bell.rung, data: {hour: 2}, then: {verdict: applied, calls: [ring]}}
";
    hold(
        &BELL.replacen("bell.rung: {is: event}", "bell.rung: {is: event, business_key: data.hour}", 1),
        cases,
    );
}
