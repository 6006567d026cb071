use syncline_model::document::{Place, Reader};

use super::*;
use crate::process::parse;

const PROCESS: &str = "
process: payment
version: 1
owner: {team: treasury}
initial: waiting
amount: {field: amount, currency: currency}
fields: {amount: number, currency: text, entity: text}
messages:
  payment.asked: {is: event, starts: true}
  payment.approve: {is: command}
effects: {}
states:
  waiting:
    on:
      payment.approve: {to: done}
  done: {end: completed}
";

fn catalog() -> Catalog {
    let reader = Reader::default();
    let node = reader.read("payment.yaml", PROCESS).unwrap();
    let mut catalog = Catalog::default();
    catalog
        .add(parse::parse(&node, PROCESS, &reader).unwrap_or_else(|| panic!("{}", reader.into_problems())));
    catalog
}

fn read(text: &str) -> (Rights, String) {
    let (reader, mut rights) = (Reader::default(), Rights::default());
    let node = reader.read("rights.yaml", text).unwrap();
    rights.read(&Item::root(&node, &reader), &catalog());
    (rights, reader.into_problems().to_string())
}

fn check(
    rights: &Rights,
    groups: &[&str],
    kind: ActionKind,
    entity: &str,
    records: &[&str],
) -> Result<(), String> {
    let groups: Vec<String> = groups.iter().map(ToString::to_string).collect();
    let caller = Caller { name: "anna", role: "operator", groups: &groups };
    let records: Vec<Value> =
        records.iter().map(|json| Value::from_json(json.as_bytes(), 1_000).unwrap()).collect();
    let entity = EntityId::parse(entity).ok();
    let request = ActionRequest {
        kind,
        what: "",
        entity: entity.as_ref(),
        state: "waiting",
        exception: None,
        records: &records.iter().collect::<Vec<_>>(),
    };
    rights.check(&caller, &request).map_err(|denial| denial.to_string())
}

const RULES: &str = "
rights:
  - name: only treasury touches payments
    processes: [payment]
    only: \"'treasury' in who.groups\"
  - name: large payments are for the board
    actions: [decide, correct, send]
    processes: [payment]
    when: record.amount >= 10000
    only: \"'board' in who.groups\"
  - name: the data of Europe stays there
    when: region == 'eu'
    only: \"'europe' in who.groups\"
";

#[test]
fn every_rule_that_concerns_an_action_must_allow_it() {
    let (rights, problems) = read(RULES);
    assert_eq!(problems, "");
    let (small, large) = (r#"{"amount": 9999.99}"#, r#"{"amount": 10000}"#);
    let payment = "payment/1";
    for (groups, kind, entity, record, rule) in [
        (&["treasury"][..], ActionKind::Decide, payment, small, None),
        (&[], ActionKind::Decide, payment, small, Some(1)),
        (&["treasury"], ActionKind::Decide, payment, large, Some(2)),
        (&["treasury", "board"], ActionKind::Decide, payment, large, None),
        (&["treasury"], ActionKind::Retry, payment, large, None),
        (&["treasury"], ActionKind::Correct, payment, large, Some(2)),
        (&["treasury"], ActionKind::Retry, "payment/@eu:1", small, Some(3)),
        (&["treasury", "europe"], ActionKind::Retry, "payment/@eu:1", small, None),
        (&[], ActionKind::Pause, "", "{}", None),
        (&[], ActionKind::Decide, "order/1", "{}", None),
    ] {
        let found = check(&rights, groups, kind, entity, &[record]);
        let number = found.as_ref().err().map(|why| why[5..6].parse::<usize>().unwrap());
        assert_eq!(number, rule, "{groups:?} {kind:?} {entity} {record}: {found:?}");
    }
}

#[test]
fn a_correction_does_not_get_anybody_around_a_rule() {
    let (rights, _) = read(RULES);
    let versions = [r#"{"amount": 50000}"#, r#"{"amount": 1}"#];
    for versions in [versions, [versions[1], versions[0]]] {
        let why = check(&rights, &["treasury"], ActionKind::Decide, "payment/1", &versions).unwrap_err();
        assert_eq!(
            why,
            "rule 2 “large payments are for the board” allows it only if `'board' in who.groups`"
        );
    }
}

#[test]
fn a_rule_that_cannot_be_evaluated_forbids() {
    let (rights, _) = read(RULES);
    for record in ["{}", r#"{"amount": null}"#, r#"{"amount": "many"}"#] {
        assert!(
            check(&rights, &["treasury"], ActionKind::Decide, "payment/1", &[record]).is_err(),
            "{record}"
        );
    }
}

#[test]
fn a_mistake_in_a_rule_is_told_with_the_fix() {
    for (rule, told) in [
        ("processes: [paiment], only: 'true'", "did you mean `payment`?"),
        ("processes: [payment], only: 'record.amuont < 1'", "did you mean `amount`?"),
        ("only: 'record.amount < 1'", "say of which: `processes: [order]`"),
        ("only: \"'a' in who.grops\"", "did you mean `groups`?"),
        ("only: \"'a' in whom.groups\"", "whom"),
        ("processes: [payment], only: \"record.amount == 'x'\"", "a number and text are never equal"),
        ("only: who.name", "not true or false"),
        ("actions: [decied], only: 'true'", "did you mean `decide`?"),
        (
            "actions: [decide], processes: [payment], only: 'record.amount < 1'",
            "could first change `amount` by hand",
        ),
        ("actions: [decide], only: 'exception.amount < 1'", "could first change `amount` by hand"),
        ("actions: [see], only: 'exception.owner in who.groups'", "cannot depend on `exception.owner`"),
        ("actions: [see], processes: [payment], second_person: true", "`see` cannot wait"),
        ("actions: [decide, correct], only: 'exception.amount < 1'", "`amount` with an event"),
        ("onyl: 'true'", "only"),
        ("processes: [payment]", "the rule demands nothing"),
        ("processes: [payment], only: 'true', second_person: true", "write two rules"),
        ("second_person: true", "say of which: `processes: [order]`"),
        (
            "actions: [connect], processes: [payment], second_person: true",
            "`connect` cannot wait for a second person",
        ),
        ("processes: [payment], second_person: true", "no people are listed"),
        ("processes: [payment], second_person: anybody", "neither `true` nor a map"),
        ("processes: [payment], second_person: {who: who.name}", "not true or false"),
        ("processes: [payment], second_person: {within: 1000d}", "90 days at most"),
    ] {
        let (_, problems) = read(&format!("rights: [{{name: x, {rule}}}]"));
        assert!(problems.contains(told), "{rule}: {problems}");
    }
}

#[test]
fn rules_are_tried_by_cases() {
    let (rights, _) = read(RULES);
    let case = |expected: &str| {
        let text = format!(
            "cases: [{{name: a, who: {{name: anna, groups: [treasury]}}, action: decide, entity: payment/1, record: {{amount: 10000}}, {expected}}}]"
        );
        let reader = Reader::default();
        let node = reader.read("rights.test.yaml", &text).unwrap();
        check_cases(&node, &reader);
        let results = run_cases(&node, &rights, &catalog());
        (reader.into_problems().to_string(), results)
    };
    let (problems, results) = case("forbidden_by: large payments are for the board");
    assert!(problems.is_empty() && results[0].failure.is_none(), "{problems}{results:?}");
    let failure = case("allowed: true").1[0].failure.clone().unwrap();
    assert_eq!(failure.differences, ["- allowed", "+ forbidden by “large payments are for the board”"]);
    assert_eq!(failure.place, Place { line: 1, column: 9, ..Place::start_of("rights.test.yaml") });
    let failure = case("second_person_by: x").1[0].failure.clone().unwrap();
    assert_eq!(failure.differences[0], "- needs a second person by “x”");
    for wrong in ["state: x", "allowed: true, forbidden_by: x"] {
        assert!(case(wrong).0.contains("the case expects nothing, or two things"), "{wrong}");
    }
}

#[test]
fn a_case_also_checks_the_actions_that_do_the_same() {
    let hold =
        "  waiting:\n    hold: {reason: \"'it is large'\", choices: {Approve: {command: payment.approve}}}\n";
    let text = PROCESS.replace("  waiting:\n", hold);
    let reader = Reader::default();
    let node = reader.read("payment.yaml", &text).unwrap();
    let mut catalog = Catalog::default();
    catalog.add(parse::parse(&node, &text, &reader).unwrap_or_else(|| panic!("{}", reader.into_problems())));
    let (rights, _) =
        read("rights: [{name: x, when: \"action == 'decide' && what == 'payment.approve'\", only: 'false'}]");
    for action in [
        "action: resolve, what: done, forbidden_by: x",
        "action: decide, what: Approve, forbidden_by: x",
        "action: send, what: payment.approve, forbidden_by: x",
        "action: resolve, what: cancel, allowed: true",
    ] {
        let text =
            format!("cases: [{{name: a, who: {{name: anna}}, entity: payment/1, state: waiting, {action}}}]");
        let node = Reader::default().read("rights.test.yaml", &text).unwrap();
        let results = run_cases(&node, &rights, &catalog);
        assert!(results[0].failure.is_none(), "{action}: {results:?}");
    }
}

fn ask<'r>(kind: ActionKind, entity: &'r EntityId, records: &'r [&'r Value]) -> ActionRequest<'r> {
    ActionRequest { kind, what: "", entity: Some(entity), state: "", exception: None, records }
}

#[test]
fn a_rule_can_demand_a_second_person_and_say_who() {
    let (rights, _) = read(
        "
rights:
  - name: large payments need two people
    processes: [payment]
    when: record.amount >= 10000
    second_person: {who: \"'board' in who.groups\", within: 2d, owner: board}
  - name: retries need two people
    actions: [retry]
    processes: [payment]
    second_person: true
",
    );
    let caller = |name, groups| Caller { name, role: "operator", groups };
    let record = |amount: i64| Value::map([("amount", Value::Int(amount))]);
    let entity = EntityId::parse("payment/1").unwrap();
    let (small, large, anna) = (record(9999), record(10000), caller("anna", &[]));
    for (kind, records, rules) in [
        (ActionKind::Decide, &[&small][..], &[][..]),
        (ActionKind::Decide, &[&large], &["large payments need two people"]),
        (ActionKind::Decide, &[&small, &large], &["large payments need two people"]),
        (ActionKind::Retry, &[&small], &["retries need two people"]),
        (ActionKind::Retry, &[&large], &["large payments need two people", "retries need two people"]),
    ] {
        let found = rights.find_second_person(&anna, &ask(kind, &entity, records));
        assert_eq!(found.iter().map(|asked| &*asked.rule).collect::<Vec<_>>(), rules);
        assert_eq!(rights.check(&anna, &ask(kind, &entity, records)), Ok(()), "it forbids nothing");
    }
    let board = ["board".to_owned()];
    for (second, allowed) in [(caller("boris", &[]), false), (caller("carla", &board), true)] {
        let found = rights.check_second_person(&anna, &second, &ask(ActionKind::Retry, &entity, &[&large]));
        assert_eq!(found.is_ok(), allowed, "{found:?}");
        assert_eq!(
            rights.check_second_person(&anna, &second, &ask(ActionKind::Retry, &entity, &[&small])),
            Ok(())
        );
    }
}

#[test]
fn a_limit_reads_the_amount_that_the_process_names() {
    let only = "'treasury' in who.groups && exception.amount < 10000 && exception.currency == 'EUR'";
    let (rights, problems) = read(&format!("rights: [{{name: x, only: \"{only}\"}}]"));
    assert_eq!(problems, "");
    let small = r#"{"amount": 9999.99, "currency": "EUR"}"#;
    for (records, allowed) in [
        (&[small][..], true),
        (&[small, r#"{"amount": 10000, "currency": "EUR"}"#], false),
        (&[r#"{"amount": 1, "currency": "USD"}"#], false),
        (&[r#"{"currency": "EUR"}"#], false),
    ] {
        let found = check(&rights, &["treasury"], ActionKind::Decide, "payment/1", records);
        assert_eq!(found.is_ok(), allowed, "{records:?}");
    }
}

#[test]
fn only_rules_that_name_it_limit_reading_and_they_limit_changes_too() {
    assert_eq!(check(&read(RULES).0, &[], ActionKind::See, "payment/1", &["{}"]), Ok(()));
    let (rights, problems) =
        read("rights: [{name: x, actions: [see], processes: [payment], only: record.entity in who.groups}]");
    assert_eq!(problems, "");
    for (_, kind) in ActionKind::ALL {
        assert!(check(&rights, &["DE"], kind, "payment/1", &[r#"{"entity": "DE"}"#]).is_ok());
        assert!(check(&rights, &["DE"], kind, "payment/1", &[r#"{"entity": "FR"}"#]).is_err());
    }
}

#[test]
fn records_are_checked_one_by_one_only_if_the_answer_depends_on_them() {
    for (when, only, sight) in [
        ("true", "who.name == 'anna'", Sight::Everything),
        ("true", "who.name == 'boris'", Sight::Nothing),
        ("process == 'order'", "false", Sight::Everything),
        ("region == 'eu'", "who.name == 'anna'", Sight::Everything),
        ("region == 'eu'", "who.name == 'boris'", Sight::PerRecord),
        ("true", "who.name == 'anna' || record.amount < 5", Sight::Everything),
        ("true", "who.name == 'boris' || exception.amount < 5", Sight::PerRecord),
        ("true", "default(record.entity, 'DE') == 'DE'", Sight::PerRecord),
        ("true", "state != 'done'", Sight::PerRecord),
    ] {
        let (rights, problems) = read(&format!(
            "rights: [{{name: x, actions: [see], processes: [payment], when: \"{when}\", only: \"{only}\"}}]"
        ));
        let anna = Caller { name: "anna", role: "viewer", groups: &[] };
        assert!(rights.limits_sight(), "{problems}");
        assert_eq!(rights.find_sight(&anna, "payment"), sight, "{when}, {only}");
        assert_eq!(rights.find_sight(&anna, "order"), Sight::Everything);
    }
}
