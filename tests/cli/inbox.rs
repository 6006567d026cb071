//! Exceptions grouped by cause, exported as CSV, and handled in bulk.

use serde_json::{Value, json};

use super::fake::Fake;
use crate::support::program::{RunOutput, syncline};

fn ask(fake: &Fake, words: &[&str]) -> RunOutput {
    syncline(words).env("SYNCLINE_NODE", &fake.url()).run()
}

fn exception(key: &str) -> Value {
    json!({"id": format!("order/{key}#32"), "entity": format!("order/{key}"), "class": "hold", "state": "tax_hold",
        "summary": "=tax class, missing", "cause": "tax class", "detail": null, "owner": "tax-desk",
        "amount": {"value": "120.50", "currency": "EUR"}, "triage": {"assignee": "anna", "tags": ["vat", "old"]},
        "opened_at": "2026-11-23T10:00:00Z", "correlation_id": "flow-1"})
}

fn inbox() -> Value {
    json!({"as_of": "2026-11-23T12:00:00Z", "matched": 5018, "amounts": [{"value": "2892.00", "currency": "EUR"}],
        "views": {"all": 5018, "mine": 0, "unassigned": 0, "snoozed": 0}, "owners": {}, "processes": {},
        "groups": [{"key": "0123456789ab", "cause": "tax class missing on SKU-120", "process": "order", "class": "hold",
            "owners": ["tax-desk"], "count": 5018, "amounts": [{"value": "2892.00", "currency": "EUR"}],
            "oldest": "2026-11-23T10:00:00Z", "items": []}]})
}

#[test]
fn causes_are_listed_with_their_key_count_and_amount() {
    let fake = Fake::start(&[("GET /v1/inbox", 200, inbox())]);
    let ran = ask(&fake, &["exceptions", "causes", "--owner", "tax-desk", "--amount-from", "100"])
        .assert_exit_code(0);
    for text in [
        "0123456789ab",
        "5018",
        "2892.00 EUR",
        "tax class missing on SKU-120",
        "5018 exceptions, 2892.00 EUR",
    ] {
        assert!(ran.out.contains(text), "{text}: {}", ran.out);
    }
    assert_eq!(fake.only().line, "GET /v1/inbox?limit=1&owner=tax-desk&amount_from=100");
    let ran = ask(&fake, &["exceptions", "causes", "-o", "csv"]).assert_exit_code(0);
    let row =
        "0123456789ab,order,hold,tax class missing on SKU-120,5018,2892.00 EUR,2026-11-23T10:00:00Z,tax-desk";
    assert_eq!(ran.out.lines().skip(1).collect::<Vec<_>>(), [row]);
}

#[test]
fn a_list_shows_its_total_and_is_complete_as_csv() {
    let page = json!({"items": [exception("A")], "next": "order/A#32"});
    let fake = Fake::start(&[("GET /v1/exceptions", 200, page), ("GET /v1/inbox", 200, inbox())]);
    let ran = ask(&fake, &["exceptions", "list", "--limit", "1"]).assert_exit_code(0);
    assert!(ran.err.contains("1 of 5018 exceptions"), "{}", ran.err);
    let fake = Fake::start(&[("GET /v1/exceptions", 200, json!({"items": [exception("A")]}))]);
    let ran = ask(&fake, &["exceptions", "list", "-o", "csv"]).assert_exit_code(0);
    let row = "order/A#32,order,A,tax_hold,hold,tax class,\"'=tax class, missing\",tax-desk,120.50,EUR,2026-11-23T10:00:00Z,2026-11-23T10:00:00Z,anna,\"vat, old\",";
    assert_eq!(ran.out.lines().nth(1), Some(row));
    let ran = ask(&fake, &["connectors", "list", "-o", "csv"]).assert_exit_code(2);
    assert!(ran.err.contains("has no CSV output"), "{}", ran.err);
}

#[test]
fn an_exception_that_is_gone_does_not_stop_the_next() {
    let fake = Fake::start(&[("POST /v1/exceptions/triage", 409, json!({"detail": "gone"}))]);
    let ran =
        ask(&fake, &["exceptions", "assign", "order/A#32", "order/B#32", "--to", "me"]).assert_exit_code(1);
    assert!(ran.err.contains("not updated: order/A#32 (gone); order/B#32 (gone)"), "{}", ran.err);
}

#[test]
fn exceptions_are_assigned_by_id_or_by_cause() {
    let outcome = json!({"entity": "order/A", "seq": 3, "status": "tax_hold", "verdict": "applied", "duplicate": false});
    let fake = Fake::start(&[
        ("POST /v1/exceptions/triage", 200, outcome),
        ("GET /v1/exceptions", 200, json!({"items": [exception("A"), exception("B")]})),
    ]);
    ask(&fake, &["exceptions", "assign", "order/A#32", "--to", "me"]).assert_exit_code(0);
    let ran = ask(&fake, &["exceptions", "snooze", "--cause", "tax class", "--for", "2d", "--rate", "1000"])
        .assert_exit_code(0);
    assert!(ran.out.contains("2 exceptions updated"), "{}", ran.out);
    ask(&fake, &["exceptions", "comment", "order/A#32", "order/B#32", "--text", "asked"]).assert_exit_code(0);
    ask(&fake, &["exceptions", "tag", "order/A#32", "--add", "vat", "--remove", "old"]).assert_exit_code(0);
    let mut sent: Vec<String> = fake
        .requests()
        .into_iter()
        .filter(|asked| asked.line.starts_with("POST"))
        .map(|asked| asked.body)
        .collect();
    sent[1..3].sort();
    let a = |rest: &str| format!(r#"{{"id":"order/A#32",{rest}}}"#);
    let b = |rest: &str| format!(r#"{{"id":"order/B#32",{rest}}}"#);
    let (snooze, comment) = (r#""snooze":"2d""#, r#""comment":"asked""#);
    let tag = r#""tag":["vat"],"untag":["old"]"#;
    assert_eq!(sent, [a(r#""assignee":"me""#), a(snooze), b(snooze), a(comment), b(comment), a(tag)]);
    for words in [&["assign", "--to", "me"][..], &["tag", "order/A#32"], &["assign", "order/A#32"]] {
        assert!(
            ask(&fake, &[&["exceptions"], words].concat()).assert_exit_code(2).err.contains("required"),
            "{words:?}"
        );
    }
}

#[test]
fn one_choice_decides_all_exceptions_of_a_cause_each_as_it_was_read() {
    let entity = |key: &str, seq: u64| {
        json!({"id": format!("order/{key}"), "status": "tax_hold", "since": "", "version": 1, "seq": seq, "began_at": "",
            "correlation_id": "", "fields": {}, "pending": [], "steps": [], "timers": {}, "reached": [], "missed": [],
            "waiting": [], "exceptions": [exception(key)]})
    };
    let outcome =
        json!({"entity": "order/A", "seq": 3, "status": "tax", "verdict": "applied", "duplicate": false});
    let fake = Fake::start(&[
        ("GET /v1/exceptions", 200, json!({"items": [exception("A"), exception("B")]})),
        ("GET /v1/entities/order/A", 200, entity("A", 7)),
        ("GET /v1/entities/order/B", 200, entity("B", 9)),
        ("POST /v1/exceptions/decide", 200, outcome),
    ]);
    let words = ["exceptions", "decide", "--cause", "0123456789ab", "--choice", "Save", "--rate", "1000"];
    let ran = ask(&fake, &[&words[..], &["--dry-run"]].concat()).assert_exit_code(0);
    assert!(ran.out.contains("2 would be decided"), "{}", ran.out);
    let ran = ask(&fake, &[&words[..], &["--set", "lines[].tax_class=P0"]].concat()).assert_exit_code(0);
    assert!(ran.out.contains("2 exceptions decided: 2 moved on"), "{}", ran.out);
    let mut sent: Vec<String> = fake
        .requests()
        .into_iter()
        .filter(|asked| asked.line.starts_with("POST"))
        .map(|asked| asked.body)
        .collect();
    sent.sort();
    let body = |key: &str, seen: u64| {
        format!(
            r#"{{"id":"order/{key}#32","choice":"Save","seen":{seen},"set":{{"lines[].tax_class":"P0"}}}}"#
        )
    };
    assert_eq!(sent, [body("A", 7), body("B", 9)]);
    for words in [&["--cause", "x"][..], &["order/A#32"], &["order/A#32", "Save", "--cause", "x"]] {
        ask(&fake, &[&["exceptions", "decide"], words].concat()).assert_exit_code(2);
    }
}
