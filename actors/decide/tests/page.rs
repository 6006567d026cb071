//! Tests the head and actions of an entity's page, confirmations, and inputs for amounts.

use syncline_model::envelope::{Body, Command, OutcomeClass};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{hold, load};
use crate::decide::{EnteredChoice, list_actions, list_head, preview_choice, tell_history};
use crate::testing::{TestEntity, json, problems};

const BILL: &str = r##"
process: bill
version: 1
owner: {team: desk, escalate: "#desk"}
initial: new
fields: {customer: text, currency: text, open: number, credit: number, note: text}
messages:
  bill.issued: {is: event, starts: true}
  bill.credit: {is: command}
  bill.dispute: {is: command}
effects:
  write_credit: {call: erp.credit, with: {amount: bill.credit}, failure: exception}
head:
  Customer: bill.customer
  Open: money(bill.open, bill.currency)
  Note: bill.note
actions:
  Credit:
    when: bill.open > 0
    command: bill.credit
    ask: {amount: {currency: bill.currency, max: bill.open}}
    confirm:
      books: [write_credit]
      amount: money(data.amount, bill.currency)
      text: "system + ' credits ' + amount + ' to ' + bill.customer"
  Dispute: {command: bill.dispute}
states:
  new:
    on:
      bill.issued: {set: {customer: data.customer, currency: data.currency, open: data.total}, to: open}
  open:
    waits_for: [bill.credit]
    on:
      bill.credit: {set: {credit: data.amount, open: bill.open - data.amount}, to: crediting}
      bill.dispute: {to: disputed}
  disputed:
    hold:
      reason: "'disputed'"
      fix: {credit: {currency: bill.currency}}
      choices:
        Settle:
          to: crediting
          confirm: {amount: "money(bill.credit, bill.currency)", text: "'Settle with ' + amount"}
  crediting: {call: [write_credit], on: {write_credit.ok: [{when: bill.open < 0, to: over}, {to: open}]}}
  over: {end: completed}
"##;

fn cases(currency: &str, steps: &str) {
    let issued = format!("{{customer: Acme, currency: {currency}, total: 2975}}");
    let case = format!("  - name: it\n    key: B-1\n    steps:\n      - when: bill.issued\n{steps}");
    hold(BILL, &format!("process: bill\ndata:\n  bill.issued: {issued}\ncases:\n{case}"));
}

fn issue(process: &crate::process::Process) -> TestEntity {
    let mut bill = TestEntity::new(process, "B-1");
    bill.event(process, "bill.issued", r#"{"customer": "Acme", "currency": "EUR", "total": 2975}"#);
    bill
}

#[test]
fn an_action_sends_its_command_after_a_sentence_with_amount_and_system() {
    cases(
        "EUR",
        r"
      - {decide: Credit, data: {amount: 1200}, confirms: erp credits 1200.00 EUR to Acme, then: {state: crediting, calls: {write_credit: {amount: 1200}}}}
      - {decide: Credit, data: {amount: 1}, then: {verdict: rejected}}
",
    );
}

#[test]
fn an_amount_has_at_most_the_decimals_of_its_currency_and_its_maximum() {
    for (currency, amount, verdict) in [
        ("EUR", "1.205", "rejected"),
        ("EUR", "1.200", "applied"),
        ("EUR", "2975.01", "rejected"),
        ("EUR", "2975", "applied"),
        ("JPY", "1.5", "rejected"),
        ("KWD", "1.205", "applied"),
    ] {
        cases(
            currency,
            &format!(
                "      - {{decide: Credit, data: {{amount: {amount}}}, then: {{verdict: {verdict}}}}}\n"
            ),
        );
    }
}

#[test]
fn the_sentence_of_a_hold_has_the_corrected_values() {
    cases(
        "EUR",
        r"
      - {decide: Dispute, then: {state: disputed}}
      - {decide: Settle, set: {credit: 10.005}, then: {verdict: rejected}}
      - {decide: Settle, set: {credit: 10.5}, confirms: Settle with 10.50 EUR, then: {state: crediting}}
",
    );
}

#[test]
fn a_page_offers_what_the_state_accepts_and_shows_what_is_known() {
    let process = load("bill.yaml", BILL);
    let mut bill = issue(&process);
    let offered = |bill: &TestEntity| {
        let actions = list_actions(&process, &bill.subject, &bill.state, Timestamp(0));
        actions.iter().map(|action| (action.name.to_string(), action.confirms)).collect::<Vec<_>>()
    };
    assert_eq!(offered(&bill), [("Credit".to_owned(), true), ("Dispute".to_owned(), false)]);
    let head = list_head(&process, &bill.subject, &bill.state, Timestamp(0));
    let open = json(r#"{"amount": 2975.00, "currency": "EUR"}"#);
    assert_eq!(head, [("Customer".to_owned(), Value::from("Acme")), ("Open".to_owned(), open)]);
    bill.command(&process, "bill.dispute");
    assert_eq!(offered(&bill), []);
}

#[test]
fn a_sentence_that_cannot_be_computed_says_why() {
    let process =
        load("bill.yaml", &BILL.replace("amount: money(data.amount, bill.currency)", "amount: data.amount"));
    let (bill, data) = (issue(&process), json(r#"{"amount": 5}"#));
    let entered =
        EnteredChoice { exception: None, name: "Credit", reason: "", set: &Value::Null, data: &data };
    let preview =
        preview_choice(&process, (&bill.subject, &bill.state), entered, &str::to_owned, Timestamp(0));
    assert!(preview.unwrap().unwrap().text.unwrap_err().contains("`confirm.amount` is no money"));
}

#[test]
fn lint_finds_mistakes_in_heads_actions_and_confirmations() {
    assert_eq!(problems(BILL), "");
    for (right, wrong, told) in [
        ("Note: bill.note", "Note: bill.nose", "nose"),
        ("books: [write_credit]", "books: [write_debit]", "write_debit"),
        ("Dispute: {command: bill.dispute}", "Dispute: {to: open}", "an action can only send a command"),
        ("Dispute: {command: bill.dispute}", "Dispute: {command: bill.issued}", "bill.issued"),
        ("'Settle with ' + amount", "'Settle in ' + system", "system"),
        ("fix: {credit: {currency", "fix: {note: {currency", "this is for numbers"),
        ("          to: crediting\n", "          to: crediting\n          when: bill.nose\n", "nose"),
    ] {
        let found = problems(&BILL.replace(right, wrong));
        assert!(found.contains(told), "{wrong}: {found}");
    }
}

const PAGE: &str = r#"
page:
  party: bill.customer
  systems: {write_credit: {label: Credit note, amount: "money(input.amount, bill.currency)"}}
  history:
    bill.issued: "bill.customer + ' owes ' + string(bill.open)"
    write_credit.ok: "system + ' credited ' + money(input.amount, bill.currency) + ' by ' + result.number"
  undo: {Settle: Dispute}
"#;

#[test]
fn a_history_has_the_values_of_its_time_and_nothing_that_was_refused() {
    let process = crate::testing::process(&format!("{BILL}{PAGE}"));
    let mut bill = issue(&process);
    let credit = Body::Command(Command {
        name: "bill.credit".into(),
        data: json(r#"{"amount": 75, "reason": "late"}"#),
    });
    bill.take_from(&process, ("api:anna", "first"), credit.clone());
    bill.take_from(&process, ("api:boris", "refused"), credit);
    bill.answer(&process, "write_credit", OutcomeClass::Ok, r#"{"number": "CN1"}"#);
    let told = tell_history(&process, &bill.journal, &str::to_uppercase);
    let sentences: Vec<_> =
        told.sentences.iter().map(|sentence| (&*sentence.text, &*sentence.reason)).collect();
    assert_eq!(
        sentences,
        [("Acme owes 2975", ""), ("anna chose “Credit”.", "late"), ("ERP credited 75.00 EUR by CN1", "")]
    );
    assert_eq!(told.calls.len(), 1);

    let without_beginning = tell_history(&process, &bill.journal[1..], &str::to_uppercase);
    assert_eq!(without_beginning.sentences[1].text, "Recorded: write credit ok.");
}

#[test]
fn a_page_names_only_what_its_process_has() {
    assert_eq!(problems(&format!("{BILL}{PAGE}")), problems(BILL));
    for (from, to, expected) in [
        ("bill.issued:", "bill.isued:", "did you mean `bill.issued`"),
        ("write_credit.ok", "write_credt.ok", "did you mean `write_credit`"),
        ("{write_credit:", "{write_credt:", "did you mean `write_credit`"),
        ("Settle: Dispute", "Dispute: Settle", "there is no action `Settle`"),
        ("party: bill.customer", "party: data.customer", "is not available here"),
        ("amount: ", "ours: ", "nothing to compare"),
    ] {
        let found = problems(&format!("{BILL}{}", PAGE.replace(from, to)));
        assert!(found.contains(expected), "{to}: {found}");
    }
    let masked = BILL.replace("customer: text", "customer: {type: text, mask: true}");
    assert!(problems(&format!("{masked}{PAGE}")).contains("page: `bill.customer` is masked"));
}
