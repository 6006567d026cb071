//! Approvals and activity on the command line.

use serde_json::{Value, json};

use super::fake::Fake;
use crate::support::program::{RunOutput, syncline};

fn ask(fake: &Fake, words: &[&str]) -> RunOutput {
    syncline(words).env("SYNCLINE_NODE", &fake.url()).run()
}

fn approval(status: &str) -> Value {
    json!({"id": "1a2b", "hash": "89ab", "entity": "order/SO-1", "summary": "Cancel order/SO-1", "by": "anna", "reason": "they asked",
        "changes": [{"field": "state", "old": "open", "new": "cancelled"}], "at": "2026-11-23T10:00:00Z",
        "until": "2026-11-30T10:00:00Z", "rule": "two people", "owner": "desk", "status": status, "own": false})
}

#[test]
fn a_proposed_change_is_listed_shown_and_approved_by_its_hash() {
    let fake = Fake::start(&[
        ("GET /v1/approvals", 200, json!({"items": [approval("waiting")]})),
        ("GET /v1/approvals/1a2b", 200, approval("waiting")),
        ("POST /v1/approvals/approve", 200, approval("done")),
        ("POST /v1/approvals/reject", 200, approval("rejected")),
    ]);
    let ran = ask(&fake, &["approvals", "list"]).assert_exit_code(0);
    assert!(ran.out.contains("1a2b") && ran.out.contains("Cancel order/SO-1"), "{}", ran.out);
    let ran = ask(&fake, &["approvals", "show", "1a2b"]).assert_exit_code(0);
    for text in ["anna", "they asked", "two people", "cancelled", "89ab"] {
        assert!(ran.out.contains(text), "{text}: {}", ran.out);
    }
    let ran = ask(&fake, &["approvals", "approve", "1a2b"]).assert_exit_code(0);
    assert!(ran.out.contains("Cancel order/SO-1: done"), "{}", ran.out);
    ask(&fake, &["approvals", "approve", "1a2b", "--hash", "0000", "--reason", "checked"])
        .assert_exit_code(0);
    ask(&fake, &["approvals", "reject", "1a2b", "--reason", "no"]).assert_exit_code(0);
    assert!(ask(&fake, &["approvals", "reject", "1a2b"]).assert_exit_code(2).err.contains("--reason"));
    let sent = fake.requests().into_iter().filter(|asked| asked.line.starts_with("POST"));
    let sent: Vec<String> = sent.map(|asked| asked.body).collect();
    let expected = [
        r#"{"id":"1a2b","hash":"89ab"}"#,
        r#"{"id":"1a2b","hash":"0000","reason":"checked"}"#,
        r#"{"id":"1a2b","reason":"no"}"#,
    ];
    assert_eq!(sent, expected);
}

#[test]
fn a_change_that_could_not_be_carried_out_exits_with_an_error() {
    let mut failed = approval("failed");
    failed["trouble"] = json!("the order is booked");
    let fake = Fake::start(&[("POST /v1/approvals/approve", 200, failed)]);
    let ran = ask(&fake, &["approvals", "approve", "1a2b", "--hash", "89ab"]).assert_exit_code(1);
    assert!(ran.out.contains("the order is booked"), "{}", ran.out);
    let proposed = json!({"entity": "order/SO-1", "seq": 3, "status": "open", "verdict": "proposed", "approval": "1a2b", "duplicate": false});
    let fake = Fake::start(&[("POST /v1/exceptions/resolve", 200, proposed)]);
    let ran = ask(&fake, &["exceptions", "resolve", "order/SO-1#32", "--reason", "x", "--cancel"])
        .assert_exit_code(0);
    assert!(ran.out.contains("syncline approvals approve 1a2b"), "{}", ran.out);
}

#[test]
fn activity_is_shown_as_a_table_or_exported_in_full() {
    let act = json!({"at": "2026-11-23T10:00:00.000Z", "by": "anna", "verb": "retry", "what": "tried it again", "reason": "=1+1",
        "on": "order/SO-1", "verdict": "rejected", "record": "order/SO-1#7"});
    let fake = Fake::start(&[("GET /v1/activity", 200, json!({"items": [act]}))]);
    let ran = ask(&fake, &["activity", "--by", "anna", "--since", "7d"]).assert_exit_code(0);
    assert!(ran.out.contains("tried it again (refused)"), "{}", ran.out);
    let ran = ask(&fake, &["activity", "-o", "csv"]).assert_exit_code(0);
    let row =
        "2026-11-23T10:00:00.000Z,anna,retry,tried it again,order/SO-1,'=1+1,rejected,order/SO-1#7,,,,,,";
    assert_eq!(ran.out.lines().nth(1), Some(row));
    let asked: Vec<_> = fake.requests().into_iter().map(|asked| asked.line).collect();
    assert_eq!(asked, ["GET /v1/activity?by=anna&since=7d&limit=100", "GET /v1/activity?limit=1000"]);
}
