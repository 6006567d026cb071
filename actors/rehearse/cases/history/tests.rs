use super::*;
use crate::testing::{TestEntity, json, process};

const REFUND: &str = r##"
process: refund
version: 1
owner: {team: finance, escalate: "#finance"}
initial: new
fields: {payee: text, iban: {type: text, mask: true}, parts: list, receipt: text, alias: text, asked_at: text}
personal: {fields: [alias]}
messages:
  refund.asked: {is: event, starts: true}
effects:
  pay: {call: bank.pay, each: refund.parts, with: {to: refund.payee, iban: refund.iban, amount: item}, failure: exception}
states:
  new:
    on:
      refund.asked:
        when: "data.first + ' ' + data.last == data.holder && data.email == data.login.lowerAscii() && data.kind == 'by hand'"
        set: {payee: data.holder, iban: data.iban, parts: data.parts, alias: data.nick, asked_at: string(now)}
        to: cooling
  cooling: {after: {2h: {to: paying}}}
  paying:
    call: [pay]
    on:
      pay.failed: {when: "error.status == 423 && error.detail.contains('locked')", to: locked}
      pay.ok: {set: {receipt: result.reciept}}
      settled: {to: done}
  locked: {end: failed}
  done: {end: completed}
"##;

const ASKED: &str = r#"{"first": "Wilma", "last": "Größer", "holder": "Wilma Größer", "email": "wilma@groesser.de",
    "login": "Wilma@Groesser.de", "iban": "DE89370400440532013000", "nick": "wilmchen", "kind": "by hand",
    "parts": [10.50, 7], "phone": "20240615", "birthday": "1971-03-04", "ref": "note/wilma@groesser.de"}"#;

fn write(own: &Process, newest: &Process, refund: &TestEntity) -> HistoryCase {
    let history =
        EntityHistory { own, newest, journal: &refund.journal, mask: &own.mask, files: &BTreeMap::new() };
    history.write_case(None).unwrap()
}

fn passes(case: &HistoryCase, process: &Process) -> bool {
    let results = crate::cases::run(&parse(&case.text).unwrap(), process);
    results.len() == 1 && results[0].failure.is_none()
}

fn ask(process: &Process) -> TestEntity {
    let mut refund = TestEntity::new(process, "wilma@groesser.de");
    refund.now = Timestamp::parse_date("2027-02-03").unwrap();
    assert_eq!(refund.event(process, "refund.asked", ASKED), Verdict::Applied);
    refund.wait(process, 3);
    refund
}

fn compile(version: u32, member: &str) -> Process {
    process(&REFUND.replace("version: 1", &format!("version: {version}")).replace("reciept", member))
}

#[test]
fn the_case_of_a_stuck_record_fails_before_the_fix_and_passes_after() {
    let (old, new) = (compile(1, "reciept"), compile(2, "receipt"));
    let mut refund = ask(&old);
    refund.answer(&old, "pay", OutcomeClass::Ok, r#"{"receipt": "Q-1"}"#);
    let exception = *refund.state.exceptions.keys().next().unwrap();
    refund.act(&old, Action::Retry { exception, set: Value::Null });
    let before = write(&old, &old, &refund);
    assert_eq!(
        (before.fails_on, before.passes_on, before.notes.len()),
        (Some(1), None, 0),
        "{}",
        before.text
    );
    assert!(!passes(&before, &old) && passes(&before, &new), "{}", before.text);
    let after = write(&old, &new, &refund);
    assert_eq!((after.fails_on, after.passes_on), (Some(1), Some(2)), "{}", after.text);
    assert!(
        after.text.contains("receipt: Q-1") && after.text.contains("2027-02-03T00:00:00"),
        "{}",
        after.text
    );
}

#[test]
fn a_case_has_no_personal_data_and_still_takes_the_same_way() {
    let process = compile(1, "receipt");
    let mut refund = ask(&process);
    let effect = *refund.state.pending.keys().nth(1).unwrap();
    let detail = "Account of Größer is locked; ask w.g@bank.de about GB33BUKB20201555555555".into();
    let refusal = syncline_model::envelope::Outcome {
        effect,
        class: OutcomeClass::Failed,
        result: Value::Null,
        detail,
        status: Some(423),
        attempts: 1,
    };
    refund.take(&process, Body::Outcome(refusal));
    let case = write(&process, &process, &refund);
    assert!(case.notes.is_empty() && passes(&case, &process), "{}", case.text);
    for kept in ["state: locked", "nth: 2", "status: 423", "Account of ", "parts: [10.50, 7]", "\"by hand\""]
    {
        assert!(case.text.contains(kept), "{kept} in {}", case.text);
    }
    let text = case.text.to_lowercase();
    for real in ["wilm", "größer", "groesser", "0532013000", "20240615", "1971", "w.g@", "bukb"] {
        assert!(!text.contains(real), "{real} in {text}");
    }
    assert!(!passes(&case, &crate::testing::process(&process.text.replace("423", "422"))));
}

#[test]
fn different_values_stay_different_and_an_iban_stays_valid() {
    let (process, files) = (compile(1, "receipt"), BTreeMap::new());
    let mut made_up = MadeUpData::new(&process, &process.mask, &files);
    let real = Value::map([("iban", Value::list((0..500).map(|n| Value::from(n.to_string()))))]);
    let bank = json(r#"{"iban": "DE89370400440532013000"}"#);
    made_up.learn_data("", &real);
    made_up.learn_data("", &bank);
    let made = made_up.replace(&real);
    let distinct: std::collections::BTreeSet<_> =
        made.get("iban").unwrap().as_list().unwrap().iter().map(Value::to_json).collect();
    assert_eq!((distinct.len(), made_up.replace(&real)), (500, made));
    let iban = made_up.replace(&bank).get("iban").unwrap().to_plain_text();
    let number: u128 = format!("{}1314{}", &iban[4..], &iban[2..4]).parse().unwrap();
    assert!(iban.starts_with("DE") && iban != "DE89370400440532013000" && number % 97 == 1, "{iban}");
}

#[test]
fn a_masked_amount_stays_money() {
    let (process, mask, files) = (compile(1, "receipt"), Mask::new(["salary"]), BTreeMap::new());
    let mut made_up = MadeUpData::new(&process, &mask, &files);
    for real in
        [r#"{"salary": {"amount": 54321.50, "currency": "EUR"}}"#, r#"{"salary": "54321.50 EUR"}"#].map(json)
    {
        made_up.learn_data("", &real);
        let made = made_up.replace(&real).to_json();
        assert!(made.contains("EUR") && !made.contains("54321"), "{made}");
    }
}
