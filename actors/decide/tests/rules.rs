//! Checks the engine's part in typed rules, on the payout.

use syncline_model::builtin::approval::ProposedChange;
use syncline_model::decision::{Rejection, Verdict};
use syncline_model::envelope::{Action, Body, Command, OutcomeClass, TakenChoice};
use syncline_model::value::Value;

use crate::decide::{capture_basis, find_changed, find_outdated};
use crate::process::Process;
use crate::process::map::MapStep;
use crate::process::result_form::ResultForm;
use crate::testing::{TestEntity, json, problems, process};

const PAYOUT: &str = r#"
process: payout
version: 1
owner: {team: treasury}
initial: new
usual_path: [new, expected, booking, matched]
outside_close: it is a test
fields: {amount: money, date: date, gross: money, fees: money, other: money, provider: text, is_stated: bool, next: text, reason: text,
         converted: money, difference: money, decided: list, settled: map}
messages:
  payout.paid: {is: event, starts: true, data: {amount: money, date: date, fees?: money}}
  payout.received: {is: command, starts: true}
  payout.confirm: {is: command, data: {date: date}}
  payout.failed: {is: event, starts: true}
  payout.adjust: {is: command, data: {booked: number}}
rules:
  use: payout
  edition: 1
  given:
    prefix: "'de-'"
    can_sum: false
    can_book: true
    describe_unknown_fees: "'no fees'"
    describe_lines: "'lines of ' + gross"
    describe_no_booking: "'no booking'"
effects:
  sum_lines: {call: provider.sum, failure: exception}
  book_payout: {call: erp.book, failure: exception}
  book_difference: {call: erp.adjust, failure: exception}
  announce: {send: {to: {process: meeting, key: item}, event: meeting.paid}, failure: exception}
states:
  new: {}
  expected: {call: [announce], after: {7d: {due: arrival}}}
  missing: {interrupts: expected, hold: {reason: "'it is late'", choices: {Wait: {answer: keep_waiting}, Wrong: {answer: dealt_with}}}}
  summing: {interrupts: booking, call: [sum_lines]}
  unbooked: {interrupts: booking, hold: {reason: payout.reason, choices: {Book: {retry: true}}}}
  booking: {call: [book_payout]}
  converted: {interrupts: booking, hold: {reason: "'it was converted'", choices: {Done: {answer: booked_by_hand}}}}
  adjusting: {interrupts: booking, call: [book_difference]}
  failed: {hold: {reason: "'it has failed'", choices: {Done: {answer: dealt_with}}}}
  matched: {end: completed}
  booked_by_hand: {end: completed}
  given_up: {end: cancelled}
"#;

fn begin(process: &Process) -> TestEntity {
    let mut payout = TestEntity::new(process, "po_1");
    payout.event(
        process,
        "payout.paid",
        r#"{"amount": "97.00 EUR", "date": "2027-01-04", "fees": "3.00 EUR"}"#,
    );
    payout
}

fn find_exception(payout: &TestEntity) -> u64 {
    *payout.state.exceptions.keys().next().expect("one is open")
}

fn choose(payout: &mut TestEntity, process: &Process, choice: &str) -> Verdict {
    let (exception, at) = (find_exception(payout), payout.state.seq);
    let taken = TakenChoice { exception, choice: choice.into(), set: Value::Null, data: Value::Null, at };
    payout.act(process, Action::Decide(taken))
}

#[test]
fn a_file_that_does_not_fit_its_rules_is_refused_with_the_fix() {
    for (old, new, expected) in [
        ("use: payout", "use: payroll", "this program has no rules `payroll`"),
        ("edition: 1", "edition: 2", "only up to edition 1"),
        ("    can_sum: false\n", "", "the rules `payout` need `can_sum`"),
        ("prefix:", "prefx:", "did you mean `prefix`?"),
        ("' + gross", "' + payout.gross", "payout"),
        ("next: text", "next: text, note: text", "the rules `payout` do not know `note`"),
        ("  given_up: {end: cancelled}\n", "", "the rules `payout` need `given_up`"),
        ("  payout.failed:", "  payout.lost:", "the rules `payout` do not know `payout.lost`"),
        ("new: {}", "new: {on: {payout.paid: {to: expected}}}", "`on` has no effect, because `rules` decide"),
        ("erp.book,", "erp.book, with: {a: 1},", "`with` has no effect"),
        ("reason: payout.reason", "reason: rules.reason", "the rules compute no figure `reason`"),
        ("{due: arrival}", "{due: late}", "there is no due time `late`"),
        ("{due: arrival}", "{to: missing}", "due"),
        ("{answer: keep_waiting}", "{to: expected}", "`to` has no effect"),
        ("{answer: keep_waiting}", "{answer: wait}", "use one of: keep_waiting"),
        ("interrupts: expected", "interrupts: summing", "there is no usual step `summing`"),
    ] {
        let found = problems(&PAYOUT.replacen(old, new, 1));
        assert!(found.contains(expected), "{new}: {found}");
    }
    let without = problems(&PAYOUT.replace("\nrules:", "\nunused:"));
    assert!(without.contains("answer") && without.contains("interrupts"), "{without}");
}

#[test]
fn an_answer_that_the_state_does_not_take_changes_nothing() {
    let process = process(PAYOUT);
    let mut payout = begin(&process);
    payout.wait(&process, 7 * 24);
    let refusal = Rejection::Expression("`Wrong` is not possible now".into());
    assert_eq!(choose(&mut payout, &process, "Wrong"), Verdict::Rejected(refusal));
    assert_eq!(choose(&mut payout, &process, "Wait"), Verdict::Applied);
    assert_eq!((&*payout.state.status, payout.state.exceptions.len()), ("expected", 0));
}

#[test]
fn a_decision_and_an_approval_are_stale_after_a_change_of_a_field_that_the_hold_does_not_show() {
    let process = process(PAYOUT);
    let mut payout = begin(&process);
    payout.event(&process, "payout.failed", r#"{"reason": "closed"}"#);
    let (seen, exception) = (payout.journal.len(), find_exception(&payout));
    let change =
        ProposedChange::Decide { exception, choice: "Done".into(), set: Value::Null, data: Value::Null };
    let basis = capture_basis(&process, &payout.subject, &payout.state, (&change, "salt"), payout.now);
    let mut changed = payout.state.clone();
    changed.fields.set_path("reason", "frozen".into());
    let outdated = |state| find_outdated(&process, &payout.subject, state, (&change, &basis), payout.now);
    assert_eq!(outdated(&payout.state), None);
    assert_eq!(outdated(&changed).as_deref(), Some("this has changed since it was proposed: reason"));

    payout.event(&process, "payout.failed", r#"{"reason": "frozen"}"#);
    assert_eq!(
        find_changed(&process, &payout.state, "Done", &payout.journal[seen..]),
        ["reason".to_owned()].into()
    );
}

#[test]
fn a_failed_call_is_made_again_from_the_corrected_fields() {
    let process = process(&PAYOUT.replace("can_sum: false", "can_sum: true"));
    let mut payout = TestEntity::new(&process, "po_1");
    payout.event(&process, "payout.paid", r#"{"amount": "97.00 EUR", "date": "2027-01-04"}"#);
    let confirm = Command { name: "payout.confirm".into(), data: json(r#"{"date": "2027-01-05"}"#) };
    payout.take(&process, Body::Command(confirm));
    payout.answer(&process, "sum_lines", OutcomeClass::Failed, "null");
    let exception = find_exception(&payout);
    assert!(ResultForm::of(&process, &payout.state, exception).is_some_and(|form| form.is_awaited));
    payout.act(&process, Action::Retry { exception, set: json(r#"{"next": "page 2"}"#) });
    let input = &payout.state.pending.values().next().expect("it is sent again").input;
    assert_eq!([input.get("after"), input.get("id")], [Some(&"page 2".into()), Some(&"po_1".into())]);
    let [gross, fees, other] =
        [100, 3, 0].map(|amount| format!(r#"{{"amount": {amount}, "currency": "EUR"}}"#));
    let sums = format!(r#"{{"gross": {gross}, "fees": {fees}, "other": {other}}}"#);
    payout.answer(&process, "sum_lines", OutcomeClass::Ok, &sums);
    payout.answer(&process, "book_payout", OutcomeClass::Ok, "{}");
    assert_eq!(&*payout.state.status, "matched");
}

#[test]
fn an_event_that_the_rules_cannot_read_waits_in_an_exception_that_names_the_member() {
    let process = process(PAYOUT);
    let mut payout = begin(&process);
    assert_eq!(payout.event(&process, "payout.failed", r#"{"reason": ["secret"]}"#), Verdict::Deferred);
    let open: Vec<_> = payout.state.exceptions.values().map(|open| &*open.summary).collect();
    assert_eq!(open, ["`payout.failed` waits: `data.reason`: it must be text, and is list"]);
    assert_eq!(payout.event(&process, "payout.failed", r#"{"reason": "closed"}"#), Verdict::Applied);
}

#[test]
fn the_map_shows_a_state_below_the_step_that_it_interrupts() {
    let describe = |step: MapStep| {
        step.below.iter().fold(step.state.to_string(), |text, branch| format!("{text} {}", branch.state))
    };
    let map: Vec<_> = process(PAYOUT).draw_map().into_iter().map(describe).collect();
    assert_eq!(
        map,
        [
            "new",
            "expected missing",
            "booking converted unbooked adjusting summing",
            "matched failed booked_by_hand given_up"
        ]
    );
}
