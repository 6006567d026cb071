//! Tests forms and choices of holds, with cases as users write them.

use syncline_model::decision::{Rejection, Verdict};
use syncline_model::envelope::{Action, TakenChoice};
use syncline_model::value::Value;

use super::{hold, load};
use crate::decide::{build_form, find_changed};
use crate::testing::{TestEntity, problems};

const CLAIM: &str = r##"
process: claim
version: 1
title: Claim
owner: {team: claims, escalate: "#claims"}
initial: new
fields:
  lines: list
  rate: number
  urgent: bool
  shop: map
  account: text
  note: text
  asked_by: text
  because: text
messages:
  claim.made: {is: event, starts: true}
  claim.told: {is: event}
  claim.approve: {is: command}
  claim.refuse: {is: command}
effects:
  warn: {send: {to: {process: desk, key: "'claims'"}, command: desk.warn}, with: {about: "entity.key"}, failure: ignore}
  pay: {call: bank.pay, with: {account: "claim.account"}, failure: exception}
states:
  new:
    on:
      claim.made:
        set: {lines: "data.lines", rate: "data.rate", account: "data.account", shop: "data.shop", asked_by: "data.by"}
        to: checking
  checking:
    always:
      - {when: "claim.lines.all(line, default(line.kind, '') != '') && claim.rate != null", to: approval}
      - to: lacking
  lacking:
    hold:
      reason: "'it lacks something'"
      fix:
        "lines[].kind": {of: "item.sku", where: "default(item.kind, '') == ''", choices: "['new', 'used']"}
        rate: {label: Rate, choices: [7, 19], help: In percent}
        urgent: Is it urgent?
        shop.city: City
      choices:
        Save: {retry: true}
        Skip: {to: skipped, ask: reason}
        Warn the desk: {call: [warn]}
        Cancel: {cancel: true}
    on:
      claim.told: {set: {note: "default(data.note, '')", rate: "default(data.rate, claim.rate)"}}
      claim.refuse: {to: refused}
      retry: {to: checking}
  approval:
    hold:
      reason: "'approve ' + claim.account + default(claim.note, '')"
      choices:
        Approve: {command: claim.approve}
        Refuse: {command: claim.refuse, with: {code: "claim.rate"}, ask: {reason: Why?, again: {type: bool, label: May it come again?}}}
    on:
      claim.approve: {second_person: claim.asked_by, to: paying}
      claim.refuse: {set: {because: "data.reason + ' ' + string(data.code) + ' ' + string(data.again)"}, to: refused}
      claim.told: {set: {note: "default(data.note, '')", urgent: "true"}}
  paying: {call: [pay], on: {pay.ok: {to: paid}}}
  skipped: {always: [{when: "claim.urgent && claim.shop.city != ''", to: paid}, {to: refused}]}
  paid: {end: completed}
  refused: {end: cancelled}
"##;

fn cases(steps: &str) {
    hold(
        CLAIM,
        &format!(
            "process: claim\npeople: {{anna: [], boris: []}}\ndata:\n  claim.made: {{lines: [{{sku: A, kind: new, count: 2}}, {{sku: B, count: 1}}, {{sku: C}}], rate: 7, account: A-1, shop: {{}}, by: anna}}\ncases:\n  - name: it\n    key: C-1\n    steps:\n      - when: claim.made\n{steps}"
        ),
    );
}

#[test]
fn one_value_inside_a_list_is_set_alone_and_has_the_type_of_its_input() {
    cases(
        r#"
      - {decide: Save, set: {"lines[1].kind": used}, then: {state: lacking, fields: {lines: [{sku: A, kind: new, count: 2}, {sku: B, kind: used, count: 1}, {sku: C}]}}}
      - {decide: Save, set: {"lines[2].kind": broken}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[2]": {sku: C, kind: broken}}, then: {verdict: rejected}}
      - {when: retry, set: {lines: [{sku: C, kind: broken}]}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[3].kind": new}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[2].sku.x": new}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[2].knid": new}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[2].count": many}, then: {verdict: rejected}}
      - {decide: Save, set: {"lines[2].count": "3", rate: "19", urgent: true}, then: {state: lacking, fields: {lines: [{sku: A}, {sku: B}, {sku: C, count: 3}], rate: 19, urgent: true}}}
      - {decide: Save, set: {rate: 8}, then: {verdict: rejected, fields: {rate: 19}}}
      - {decide: Save, set: {shop.city: [Bonn]}, then: {verdict: rejected}}
      - {when: retry, set: {"lines[].kind": new, shop.city: Bonn}, then: {state: approval, fields: {lines: [{kind: new}, {kind: used}, {kind: new}], shop: {city: Bonn}}}}
"#,
    );
}

#[test]
fn a_choice_does_what_its_definition_says_and_needs_what_it_asks_for() {
    cases(
        r"
      - {decide: Warn the desk, then: {state: lacking, verdict: applied, calls: {warn: {to: desk/claims, command: desk.warn}}, exceptions: [{class: hold}]}}
      - {decide: Warn the desk, set: {rate: 19}, then: {verdict: rejected, calls: []}}
      - {decide: Skip, then: {state: lacking, verdict: rejected}}
      - {decide: Skip, reason: small, set: {urgent: true, shop.city: Bonn}, then: {state: paid, exceptions: []}}
",
    );
    cases("      - {decide: Cancel, then: {ended: cancelled}}\n");
}

#[test]
fn a_choice_is_offered_on_its_condition_and_the_next_state_knows_which_was_taken() {
    let process = CLAIM
        .replace(
            "Skip: {to: skipped, ask: reason}",
            "Skip: {when: claim.rate == 19, to: skipped}\n        Drop: {to: skipped}",
        )
        .replace(
            "claim.urgent && claim.shop.city != ''",
            "message.choice == 'Skip' && has(claim.shop) && !has(claim.urgent)",
        );
    let steps = |steps: &str| format!("\n  - name: {steps:?}\n    steps: [{{when: claim.made}}, {steps}]");
    let cases = [
        "{decide: Skip, then: {verdict: rejected}}, {when: claim.told, data: {rate: 19}}, {decide: Skip, then: {state: paid}}",
        "{decide: Drop, then: {state: refused}}",
    ];
    let head = "process: claim\ndata: {claim.made: {lines: [{sku: A}], rate: 7, account: A-1, shop: {}, by: anna}}\ncases:";
    hold(&process, &format!("{head}{}", cases.map(steps).concat()));
}

#[test]
fn a_star_stands_for_each_effect_of_a_state_that_has_no_transition_of_its_own() {
    let process = CLAIM.replace(
        "{call: [pay], on: {pay.ok: {to: paid}}}",
        "{call: [pay, warn], on: {'*.ok': {to: paid}, warn.ok: {}}}",
    );
    let head = "process: claim\npeople: {anna: [], boris: []}\ncases:\n  - name: it\n    steps:";
    let steps = "
      - {when: claim.made, data: {lines: [], rate: 7, account: A-1, shop: {}, by: anna}}
      - {when: claim.approve, from: 'api:boris'}
      - {when: warn.ok, result: {verdict: applied}, then: {state: paying}}
      - {when: pay.ok, result: {}, then: {state: paid}}";
    hold(&process, &format!("{head}{steps}"));
}

#[test]
fn a_command_by_a_button_is_the_persons_own() {
    let ready = r#"
      - {decide: Save, set: {"lines[].kind": new}, then: {state: approval}}
"#;
    cases(&format!(
        "{ready}{}",
        r"
      - {decide: Approve, by: anna, then: {state: approval, verdict: rejected}}
      - {decide: Approve, by: carol, then: {state: approval, verdict: rejected}}
      - {decide: Approve, by: boris, data: {reason: x}, then: {state: approval, verdict: rejected}}
      - {decide: Approve, by: boris, then: {state: paying, calls: {pay: {account: A-1}}}}
"
    ));
    cases(&format!(
        "{ready}{}",
        r"
      - {decide: Refuse, reason: no, then: {verdict: rejected}}
      - {decide: Refuse, reason: no, data: {again: perhaps}, then: {verdict: rejected}}
      - {decide: Refuse, reason: no, data: {again: true}, then: {state: refused, fields: {because: no 7 true}}}
"
    ));
}

/// A claim that waits for approval, and one that lacks something.
fn made(process: &crate::process::Process, kind: &str) -> TestEntity {
    let mut claim = TestEntity::new(process, "C-1");
    let data = format!(
        r#"{{"lines": [{{"sku": "A"{kind}}}], "rate": 7, "account": "A-1", "shop": {{}}, "by": "anna"}}"#
    );
    claim.event(process, "claim.made", &data);
    claim
}

#[test]
fn a_form_shows_what_can_be_corrected_now() {
    let process = load("claim.yaml", CLAIM);
    let claim = made(&process, "");
    let open = claim.state.exceptions.values().next().expect("it is held");
    let shown = build_form(&process, &claim.subject, &claim.state, open, claim.now).expect("it is a hold");
    let [kind, rate, urgent, city] = &shown.inputs[..] else { panic!("{shown:?}") };
    assert_eq!((&*kind.label, &*kind.rows[0].path, &*kind.rows[0].of), ("Kind", "lines[0].kind", "A"));
    assert_eq!(kind.options.iter().map(|option| &*option.label).collect::<Vec<_>>(), ["new", "used"]);
    assert_eq!((&rate.rows[0].value, &*rate.help, rate.options.len()), (&Value::Int(7), "In percent", 2));
    assert_eq!((urgent.kind.word(), &*city.path, &city.rows[0].value), ("bool", "shop.city", &Value::Null));
    let names: Vec<&str> = shown.choices.iter().map(|choice| &*choice.name).collect();
    assert_eq!(names, ["Save", "Skip", "Warn the desk", "Cancel"]);
}

#[test]
fn a_decision_is_stale_if_a_record_came_after_what_it_was_compared_with() {
    let process = load("claim.yaml", CLAIM);
    let mut claim = made(&process, "");
    let exception = *claim.state.exceptions.keys().next().expect("it is held");
    let cancel = |at| {
        let (set, data) = (Value::Null, Value::Null);
        Action::Decide(TakenChoice { exception, choice: "Cancel".into(), set, data, at })
    };
    claim.event(&process, "claim.told", r#"{"note": "hm"}"#);
    assert_eq!(claim.act(&process, cancel(1)), Verdict::Rejected(Rejection::Stale));
    assert_eq!((claim.journal.len(), claim.act(&process, cancel(2))), (2, Verdict::Applied));
}

#[test]
fn only_what_a_decision_concerns_makes_a_person_look_again() {
    let process = load("claim.yaml", CLAIM);
    let mut claim = made(&process, r#", "kind": "new""#);
    let since = |claim: &TestEntity, choice: &str| {
        let changed = find_changed(&process, &claim.state, choice, &claim.journal[1..]);
        changed.into_iter().collect::<Vec<_>>().join(" ")
    };
    claim.event(&process, "claim.told", "{}");
    assert_eq!(since(&claim, "Approve"), "note", "`urgent` is written too, and nobody looks at it");
    let mut lacking = made(&process, "");
    lacking.event(&process, "claim.told", r#"{"rate": 19}"#);
    assert_eq!(since(&lacking, "Save"), "note rate");
}

#[test]
fn mistakes_in_forms_and_choices_are_reported_with_a_fix() {
    assert_eq!(problems(CLAIM), "");
    for (from, to, said) in [
        (
            "rate: {label: Rate",
            "rtae: {label: Rate",
            "there is no field `rtae`\n    fix: did you mean `rate`?",
        ),
        (
            "urgent: Is it urgent?",
            "account: Account",
            "nobody may change `account` by hand\n    fix: delete the input",
        ),
        (
            "urgent: Is it urgent?",
            "lines: Lines",
            "`lines` is a list, which has no input of its own\n    fix: name a part: `\"lines[].PART\"`",
        ),
        ("shop.city: City", "shop: Shop", "`shop` is a map, which has no input of its own"),
        ("shop.city: City", "rate.city: City", "`rate` has no parts: it is a number"),
        ("shop.city: City", "\"shop[].city\": City", "`shop` is a map, not a list"),
        ("shop.city: City", "\"lines[0].city\": City", "names no field, and no part of a list's elements"),
        ("shop.city: City", "because: Because", "to correct `because` changes nothing"),
        ("choices: [7, 19]", "choices: [7, much]", "`much` is not a number"),
        ("choices: [7, 19]", "choices: []", "there is nothing to choose from"),
        ("choices: [7, 19]", "type: text, choices: [7, 19]", "`rate` has its type already"),
        ("help: In percent", "of: \"1\"", "this is for the elements of a list"),
        ("Save: {retry: true}", "Save: {}", "`Save` must do one thing"),
        ("Save: {retry: true}", "Save: {retry: true, cancel: true}", "`Save` must do one thing"),
        ("Save: {retry: true}", "Save: {retry: false}", "`retry: false` does nothing"),
        (
            "Skip: {to: skipped",
            "Skip: {to: skiped",
            "there is no state `skiped`\n    fix: did you mean `skipped`?",
        ),
        (
            "Skip: {to: skipped",
            "Skip: {to: paying",
            "state `paying` can only be entered when a second person approves",
        ),
        ("Warn the desk: {call: [warn]}", "Warn the desk: {call: [wran]}", "there is no effect `wran`"),
        (
            "Approve: {command: claim.approve}",
            "Approve: {command: claim.aprove}",
            "there is no command `claim.aprove`\n    fix: did you mean `claim.approve`?",
        ),
        (
            "Approve: {command: claim.approve}",
            "Approve: {command: claim.told}",
            "there is no command `claim.told`",
        ),
        (
            "Cancel: {cancel: true}",
            "Cancel: {command: claim.approve}",
            "state `lacking` does not accept `claim.approve`",
        ),
        ("Approve: {command: claim.approve}", "Approve: {retry: true}", "state `approval` has no `retry`"),
        ("ask: reason}", "ask: why}", "`Skip` asks for `why`, which nothing reads"),
        (
            "again: {type: bool",
            "agian: {type: bool",
            "`Refuse` asks for `agian`, which nothing reads\n    fix: did you mean `again`?",
        ),
        (
            "claim.refuse: {to: refused}",
            "claim.refuse: {to: skipped}",
            "nothing cancels the process in state `lacking`",
        ),
    ] {
        assert!(CLAIM.contains(from), "{from}");
        let found = problems(&CLAIM.replacen(from, to, 1));
        assert!(found.contains(said), "{to}\n--- said\n{found}\n--- not\n{said}");
    }
}

#[test]
fn a_correction_may_be_read_only_after_the_next_hold() {
    let unread = CLAIM.replace("shop.city: City", "because: Because");
    assert!(problems(&unread).contains("changes nothing"));
    let said = problems(&unread.replace("data.reason + ' '", "claim.because + data.reason + ' '"));
    assert!(!said.contains("changes nothing"), "{said}");
}
