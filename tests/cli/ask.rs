//! Commands that call a node over HTTP.

use serde_json::{Value, json};

use super::fake::{Fake, problem};
use crate::support::net::nowhere;
use crate::support::program::{RunOutput, syncline};

/// Runs a command against the fake node.
fn ask(fake: &Fake, words: &[&str]) -> RunOutput {
    syncline(words).env("SYNCLINE_NODE", &fake.url()).run()
}

fn entity() -> Value {
    json!({
        "id": "order/SO-1", "status": "account_hold", "since": "2026-11-23T10:00:00Z", "version": 1, "seq": 2,
        "began_at": "2026-11-23T09:59:00Z", "correlation_id": "flow-1",
        "fields": {"amount": 100, "account_id": "ACC-1"},
        "pending": [{"effect": "1.0", "name": "check_account", "connector": "crm", "operation": "get_account",
            "idempotency_key": "k", "due": "2026-11-23T10:01:00Z", "attempts": 3, "last": "503"}],
        "steps": [{"name": "reserve_stock", "undone": true, "result": {"id": "R-1"}}],
        "timers": {"milestone.booked": "2026-11-23T14:00:00Z"},
        "reached": ["validated"], "missed": [], "waiting": ["shipment.confirmed"],
        "exceptions": [exception()],
    })
}

fn exception() -> Value {
    json!({"id": "order/SO-1#32", "entity": "order/SO-1", "class": "hold", "summary": "account ACC-1 is not active",
        "detail": {"missing": ["ACC-1"]}, "owner": "sales-operations", "opened_at": "2026-11-23T10:00:00Z",
        "correlation_id": "flow-1"})
}

fn outcome(verdict: &str) -> Value {
    json!({"entity": "order/SO-1", "seq": 3, "status": "account_check", "verdict": verdict, "duplicate": false})
}

fn connector(paused: bool) -> Value {
    json!({"name": "erp", "title": "NetSuite", "owner": "finance", "paused": paused, "breaker": "open",
        "in_flight": 2, "waiting": 7, "oldest": "2026-11-23T10:00:00Z"})
}

#[track_caller]
fn assert_says(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in\n{text}");
    }
}

#[test]
fn an_entity_that_is_bound_to_a_region_is_asked_for_by_its_id() {
    let fake = Fake::start(&[("GET /v1/entities/order/@eu:SO-1", 200, entity())]);
    ask(&fake, &["entity", "get", "order/@eu:SO-1"]).assert_exit_code(0);
}

#[test]
fn an_entity_is_shown_with_all_that_a_person_needs() {
    let fake = Fake::start(&[("GET /v1/entities/order/SO-1", 200, entity())]);
    let ran = ask(&fake, &["entity", "get", "order/SO-1"]).assert_exit_code(0);
    assert_says(
        &ran.out,
        &["order/SO-1", "account_hold", "flow-1", "account_id", "ACC-1", "milestone.booked"],
    );
    assert_says(
        &ran.out,
        &["order/SO-1#32", "sales-operations", "crm.get_account", "reserve_stock", "undone"],
    );
    assert_eq!(
        ask(&fake, &["entity", "get", "order/SO-1", "-o", "json"]).assert_exit_code(0).json(),
        entity()
    );
}

#[test]
fn money_is_shown_exactly() {
    let mut text = entity().to_string();
    text = text.replace("\"amount\":100", "\"amount\":1000000000000000.10");
    let fake = Fake::start_raw("GET /v1/entities/order/SO-1", 200, &text);
    for format in ["table", "json"] {
        let ran = ask(&fake, &["entity", "get", "order/SO-1", "-o", format]).assert_exit_code(0);
        assert_says(&ran.out, &["1000000000000000.10"]);
    }
}

#[test]
fn a_key_with_odd_characters_stays_one_key() {
    let fake = Fake::start(&[("GET /v1/entities/order/a%2Fb%20c%3F", 200, entity())]);
    ask(&fake, &["entity", "get", "order/a/b c?"]).assert_exit_code(0);
}

/// Returns a board with one late order and an objective with `left` of its error budget.
fn board(left: f64) -> Value {
    let state = json!({"state": "tax_hold", "open": 3, "late": 1, "oldest": "order/SO-1001",
        "since": "2026-11-23T10:00:00Z", "seconds": 270_000});
    let process = json!({"process": "order", "title": "Order to cash", "owner": "order-management",
        "escalate": "#order-desk", "open": 3, "late": 1, "completed": 200, "in_time": 199, "cancelled": 2, "failed": 0,
        "states": [state]});
    let slo = json!({"name": "order-booked", "title": "Orders are booked in time", "process": "order",
        "milestone": "booked", "within_seconds": 14_400, "target": 0.95, "window_seconds": 2_419_200, "good": 185,
        "bad": 15, "open": 3, "ratio": 0.925, "budget_remaining": left, "owner": "order-management",
        "escalate": "#order-desk"});
    json!({"as_of": "2026-11-23T10:00:00Z", "silent": ["c"], "processes": [process], "slos": [slo]})
}

#[test]
fn processes_are_shown_by_step_and_silent_nodes_are_named() {
    let fake = Fake::start(&[("GET /v1/board", 200, board(0.5))]);
    let ran = ask(&fake, &["processes"]).assert_exit_code(0);
    assert_says(&ran.out, &["order", "200", "199", "tax_hold", "order/SO-1001"]);
    assert_says(&ran.err, &["without data from c, which did not answer"]);
    let json = ask(&fake, &["processes", "-o", "json"]).assert_exit_code(0).json();
    assert_eq!(json[0]["states"][0]["oldest"], "order/SO-1001");
}

#[test]
fn a_spent_error_budget_is_reported_to_scripts() {
    let fake = Fake::start(&[("GET /v1/board", 200, board(0.5))]);
    let ran = ask(&fake, &["slo"]).assert_exit_code(0);
    assert_says(&ran.out, &["order-booked", "95.00 %", "92.50 %", "50.00 %", "order-management #order-desk"]);
    let fake = Fake::start(&[("GET /v1/board", 200, board(-0.5))]);
    assert_says(&ask(&fake, &["slo"]).assert_exit_code(1).out, &["-50.00 %"]);
}

#[test]
fn a_timeline_shows_each_record_and_how_to_continue() {
    let entry = |seq: u64, verdict: &str| {
        json!({"seq": seq, "at": "2026-11-23T10:00:00.5Z", "source": "crm", "message_id": "m-1", "kind": "event",
            "name": "order.confirmed", "verdict": verdict, "problem": (verdict == "rejected").then_some("too late"),
            "status": "account_check", "changes": ["began on version 1", "entered account_check"],
            "correlation_id": "flow-1", "evidence_bytes": 12, "prev": "00"})
    };
    let page = json!({"items": [entry(1, "applied"), entry(2, "rejected")], "next": "3"});
    let call = json!({"at": "2026-11-23T10:00:01Z", "took_ms": 5_040, "effect": "1.0", "name": "book", "attempt": 1,
        "connector": "erp", "system": "The ERP", "operation": "create_order", "is_probe": false, "is_batched": false,
        "outcome": "lost"});
    let mut last = page.clone();
    last["next"] = Value::Null;
    let calls = ("GET /v1/entities/order/SO-1/calls", 200, json!({"items": [call], "is_partial": false}));
    let fake = Fake::start(&[("GET /v1/entities/order/SO-1/timeline", 200, last), calls]);
    let ran = ask(&fake, &["entity", "timeline", "order/SO-1"]).assert_exit_code(0);
    assert_says(&ran.out, &["No answer", "5.0 s", "The ERP: create order"]);

    let fake = Fake::start(&[("GET /v1/entities/order/SO-1/timeline", 200, page)]);
    let ran = ask(&fake, &["entity", "timeline", "order/SO-1", "--from", "1"]).assert_exit_code(0);
    assert_says(
        &ran.out,
        &["order.confirmed", "crm", "account_check", "began on version 1", "too late", "--from 3"],
    );
    assert_says(&ran.err, &["its calls could not be read"]);
    assert!(fake.requests()[0].line.contains("from=1"), "{:?}", fake.requests());
}

#[test]
fn entities_are_listed_in_pages() {
    let head = json!({"id": "order/SO-1", "status": "completed", "seq": 14, "ended": true, "updated_at": "2026-11-23T10:00:00Z"});
    let fake = Fake::start(&[(
        "GET /v1/records",
        200,
        json!({"items": [head], "total": 2340, "states": {"completed": 2340}, "processes": {}, "next": "7:order/SO-1"}),
    )]);
    let words =
        ["entity", "list", "order", "--state", "completed", "--older-than", "2d", "--after", "8:order/SO-0"];
    let ran = ask(&fake, &[&words[..], &["--limit", "1"]].concat()).assert_exit_code(0);
    assert_says(&ran.out, &["order/SO-1", "completed", "14", "1 of 2340", "--after 7:order/SO-1"]);
    let query = "process=order&state=completed&older_than=2d&limit=1&after=8%3Aorder%2FSO-0";
    assert_eq!(fake.only().line, format!("GET /v1/records?{query}"));
}

#[test]
fn a_csv_list_contains_all_records() {
    let head = |id: &str| json!({"id": id, "status": "open", "seq": 1, "ended": false, "updated_at": "2026-11-23T10:00:00Z"});
    let page = json!({"items": [head("order/SO,1")], "total": 2, "states": {}, "processes": {}});
    let fake = Fake::start(&[("GET /v1/records", 200, page)]);
    let out = ask(&fake, &["entity", "list", "order", "-o", "csv"]).assert_exit_code(0).out;
    assert_eq!(out, "id,state,records,changed\n\"order/SO,1\",open,1,2026-11-23 10:00:00Z\n");
    assert_eq!(fake.only().line, "GET /v1/records?process=order&limit=1000");
    assert_says(
        &ask(&fake, &["connectors", "list", "-o", "csv"]).assert_exit_code(2).err,
        &["has no CSV output"],
    );
}

#[test]
fn a_search_without_results_exits_with_1() {
    let record = json!({"id": "order/SO-1", "title": "Order to cash", "status": "shipped", "field": "invoice_number", "value": "INV7"});
    let answer = json!({"items": [record], "more": true, "incomplete": ["order"]});
    let found = Fake::start(&[("GET /v1/search", 200, answer)]);
    let ran = ask(&found, &["search", "flow-1"]).assert_exit_code(0);
    assert_says(&ran.out, &["order/SO-1", "shipped", "invoice_number INV7", "and more"]);
    assert_says(&ran.err, &["still being built for order"]);
    assert_says(
        &ask(&found, &["search", "--correlation", "flow-1"]).assert_exit_code(0).out,
        &["order/SO-1"],
    );
    let lines: Vec<String> = found.requests().into_iter().map(|asked| asked.line).collect();
    assert_eq!(lines, ["GET /v1/search?q=flow-1", "GET /v1/search?correlation=flow-1"]);
    let nothing = Fake::start(&[("GET /v1/search", 200, json!({"items": []}))]);
    assert_says(&ask(&nothing, &["search", "flow-2"]).assert_exit_code(1).err, &["no results for `flow-2`"]);
    assert_eq!(
        ask(&nothing, &["search", "flow-2", "-o", "json"]).assert_exit_code(1).json(),
        json!({"items": []})
    );
}

#[test]
fn exceptions_are_listed_by_the_given_filter() {
    let fake = Fake::start(&[("GET /v1/exceptions", 200, json!({"items": [exception()]}))]);
    let ran = ask(&fake, &["exceptions", "list", "--kind", "order", "--class", "hold"]).assert_exit_code(0);
    assert_says(&ran.out, &["order/SO-1#32", "hold", "sales-operations", "account ACC-1 is not active"]);
    assert_eq!(fake.only().line, "GET /v1/exceptions?limit=100&kind=order&class=hold");
    let none = Fake::start(&[("GET /v1/exceptions", 200, json!({"items": []}))]);
    assert_eq!(ask(&none, &["exceptions", "list"]).assert_exit_code(0).out, "No open exceptions\n");
}

#[test]
fn a_retry_sends_its_reason_and_fields() {
    let fake = Fake::start(&[("POST /v1/exceptions/retry", 200, outcome("applied"))]);
    let words =
        ["exceptions", "retry", "order/SO-1#32", "--reason", "corrected", "--set", "account_id=ACC-2"];
    let more = ["--set", "amount=100.10", "--set", "note=\"7\""];
    let ran = ask(&fake, &[words.as_slice(), &more].concat()).assert_exit_code(0);
    assert_says(&ran.out, &["order/SO-1", "applied", "account_check"]);
    let body = fake.only().body;
    assert!(body.contains(r#""set":{"account_id":"ACC-2","amount":100.10,"note":"7"}"#), "{body}");
    assert!(body.contains(r#""id":"order/SO-1#32","reason":"corrected""#), "{body}");
}

#[test]
fn a_failed_retry_shows_the_reason_and_exits_with_1() {
    let mut back = outcome("applied");
    back["again"] = json!({"exception": "order/SO-1#48", "reason": "account ACC-1 is not active"});
    let fake = Fake::start(&[
        ("POST /v1/exceptions/retry", 200, back.clone()),
        ("GET /v1/exceptions", 200, json!({"items": [exception(), exception()]})),
    ]);
    let one = ["exceptions", "retry", "order/SO-1#32", "--reason", "x"];
    let said = "order/SO-1: retried, and on hold again: account ACC-1 is not active (order/SO-1#48)";
    assert_says(&ask(&fake, &one).assert_exit_code(1).out, &[said]);
    assert_eq!(ask(&fake, &[&one[..], &["-o", "json"]].concat()).assert_exit_code(1).json(), back);
    let many = ["exceptions", "retry", "--class", "hold", "--reason", "x", "--rate", "1000"];
    let said = "2 exceptions retried: 2 are on hold again";
    assert_says(
        &ask(&fake, &many).assert_exit_code(1).out,
        &["order/SO-1#48  account ACC-1 is not active", said],
    );
    let report = ask(&fake, &[&many[..], &["-o", "json"]].concat()).assert_exit_code(1).json();
    assert_eq!([&report["retried"], &report["moved_on"], &report["on_hold_again"]], [2, 0, 2], "{report}");
}

#[test]
fn a_reconciliation_is_waited_for_by_its_id_however_many_others_begin() {
    let run = json!({
        "id": "reconcile/1:erp:order", "system": "erp", "process": "order", "by": "ops", "began": "2026-11-23T10:00:00Z",
        "status": "done", "ended": true, "dry_run": false, "checked": 7, "skipped": 0, "equal": 7, "differs": 0,
        "missing": 0, "stale": 0, "unknown": 0, "unread": 0, "repaired": 0, "taken": 0, "unrepaired": 0,
        "by_field": {}, "drift": [],
    });
    let fake = Fake::start(&[
        ("POST /v1/reconciliations", 200, json!({"items": ["reconcile/1:erp:order"]})),
        ("GET /v1/reconciliations/1:erp:order", 200, run),
        ("GET /v1/reconciliations", 200, json!({"items": []})),
    ]);
    assert_says(&ask(&fake, &["reconcile"]).assert_exit_code(0).out, &["erp", "order", "7"]);
}

#[test]
fn an_option_that_would_be_ignored_is_refused() {
    let fake = Fake::start(&[]);
    let retry = ["exceptions", "retry", "--reason", "x"];
    for words in [
        &["--class", "hold", "--set", "a=1"][..],
        &["order/SO-1#32", "--dry-run"],
        &["order/SO-1#32", "--class", "hold"],
        &["order/SO-1#32", "--kind", "order"],
        &["order/SO-1#32", "--source", "crm"],
        &["order/SO-1#32", "--limit", "1"],
    ] {
        let ran = ask(&fake, &[&retry, words].concat()).assert_exit_code(2);
        assert_says(&ran.err, &["cannot be used with"]);
    }
    for words in [&["--kind", "order"][..], &["--dry-run"], &["--set", "a=1"]] {
        assert_says(&ask(&fake, &[&retry, words].concat()).assert_exit_code(2).err, &["required"]);
    }
    assert!(fake.requests().is_empty());
}

#[test]
fn a_bulk_action_is_counted_with_the_filter_of_the_list() {
    let fake = Fake::start(&[("GET /v1/exceptions", 200, json!({"items": [exception()]}))]);
    let filter = ["--class", "quarantine", "--source", "crm", "--type", "won", "--kind", "quarantine"];
    ask(&fake, &[&["exceptions", "list"], &filter[..]].concat()).assert_exit_code(0);
    ask(&fake, &[&["exceptions", "retry", "--dry-run", "--reason", "x"], &filter[..]].concat())
        .assert_exit_code(0);
    let asked: Vec<String> = fake.requests().into_iter().map(|asked| asked.line).collect();
    let same = "&kind=quarantine&class=quarantine&source=crm&type=won";
    assert_eq!(asked, [100, 500].map(|limit| format!("GET /v1/exceptions?limit={limit}{same}")));
}

#[test]
fn drift_of_an_unknown_source_is_an_error() {
    let sources = json!({"items": [{"name": "crm", "title": "CRM", "owner": "", "sends": true}]});
    let drift = json!({"node": "a", "items": []});
    let fake = Fake::start(&[("GET /v1/sources", 200, sources), ("GET /v1/drift", 200, drift)]);
    ask(&fake, &["drift", "--source", "crm"]).assert_exit_code(0);
    let ran = ask(&fake, &["drift", "--source", "crn"]).assert_exit_code(2);
    assert_says(&ran.err, &["there is no source `crn`; there are: crm"]);
}

#[test]
fn a_resolution_carries_its_result() {
    let fake = Fake::start(&[("POST /v1/exceptions/resolve", 200, outcome("applied"))]);
    let words =
        ["exceptions", "resolve", "order/SO-1#32", "--reason", "by hand", "--result", r#"{"id": "9.10"}"#];
    ask(&fake, &words).assert_exit_code(0);
    assert!(fake.only().body.contains(r#""result":{"id": "9.10"}"#), "{:?}", fake.only());
    let mut wrong = words;
    wrong[6] = "{";
    assert_says(&ask(&fake, &wrong).assert_exit_code(2).err, &["`{` is not JSON"]);
}

#[test]
fn a_resolution_may_name_a_state_or_cancel_but_not_both() {
    let words = ["exceptions", "resolve", "order/SO-1#32", "--reason", "by hand"];
    for (how, said) in
        [(&["--to", "booking"][..], r#""to":"booking"}"#), (&["--cancel"], r#""cancel":true}"#)]
    {
        let fake = Fake::start(&[("POST /v1/exceptions/resolve", 200, outcome("applied"))]);
        ask(&fake, &[&words, how].concat()).assert_exit_code(0);
        assert!(fake.only().body.ends_with(said), "{:?}", fake.only());
    }
    let fake = Fake::start(&[]);
    let ran = ask(&fake, &[&words[..], &["--to", "booking", "--cancel"]].concat()).assert_exit_code(2);
    assert_says(&ran.err, &["cannot be used with"]);
}

#[test]
fn a_command_is_sent_with_exact_numbers_and_its_own_idempotency_key() {
    let fake = Fake::start(&[("POST /v1/commands", 200, outcome("applied"))]);
    let send = ["entity", "send", "order/SO-1", "order.change"];
    assert_says(&ask(&fake, &send).assert_exit_code(0).out, &["order/SO-1", "applied"]);
    ask(&fake, &[&send[..], &["--data", r#"{"amount": 1.10}"#]].concat()).assert_exit_code(0);
    let asked = fake.requests();
    assert_eq!(asked[0].body, r#"{"entity":"order/SO-1","command":"order.change","data":{}}"#);
    assert!(asked[1].body.contains(r#""data":{"amount": 1.10}"#), "{}", asked[1].body);
    let keys: Vec<_> = asked.iter().map(|asked| asked.headers["idempotency-key"].clone()).collect();
    assert_ne!(keys[0], keys[1]);
    ask(&fake, &["command", "order/SO-1", "order.change"]).assert_exit_code(0);
    assert_eq!(fake.requests().last().unwrap().body, asked[0].body);
}

#[test]
fn records_are_listed_by_owner_and_amount() {
    let head = json!({"id": "order/1", "status": "open", "seq": 1, "ended": false, "updated_at": "2026-11-23T10:00:00Z"});
    let amounts = json!({"order/1": {"value": "7.50", "currency": "EUR"}});
    let page = json!({"items": [head], "total": 1, "states": {}, "processes": {}, "amounts": amounts});
    let fake = Fake::start(&[("GET /v1/records", 200, page)]);
    let words =
        ["entity", "list", "--owner", "sales", "--amount-from", "-5", "--amount-to", "9", "-o", "csv"];
    assert_says(&ask(&fake, &words).assert_exit_code(0).out, &["changed,amount,currency", "Z,7.50,EUR"]);
    assert_eq!(fake.only().line, "GET /v1/records?owner=sales&amount_from=-5&amount_to=9&limit=1000");
}

#[test]
fn a_rejection_is_an_answer_and_exit_code_1() {
    let mut rejected = outcome("rejected");
    rejected["problem"] = json!("the order is invoiced");
    let fake = Fake::start(&[("POST /v1/exceptions/retry", 200, rejected)]);
    let ran = ask(&fake, &["exceptions", "retry", "order/SO-1#32", "--reason", "x"]).assert_exit_code(1);
    assert_says(&ran.out, &["rejected", "the order is invoiced"]);
}

#[test]
fn connectors_are_listed_paused_and_resumed() {
    let fake = Fake::start(&[
        ("GET /v1/connectors", 200, json!({"items": [connector(false)]})),
        ("POST /v1/connectors/erp/pause", 200, connector(true)),
        ("POST /v1/connectors/erp/resume", 200, connector(false)),
    ]);
    assert_says(
        &ask(&fake, &["connectors", "list"]).assert_exit_code(0).out,
        &["erp", "NetSuite", "not responding", "7"],
    );
    let ran = ask(&fake, &["connectors", "pause", "erp", "--reason", "maintenance"]).assert_exit_code(0);
    assert_says(&ran.out, &["paused"]);
    assert_eq!(fake.requests()[1].body, r#"{"reason":"maintenance"}"#);
    ask(&fake, &["connectors", "resume", "erp", "--reason", "done"]).assert_exit_code(0);
}

#[test]
fn the_token_is_sent_and_accepted_only_as_a_reference() {
    let fake = Fake::start(&[("GET /v1/connectors", 200, json!({"items": []}))]);
    let list = ["connectors", "list", "--node", &fake.url()];
    let token = |asked: super::fake::RecordedRequest| {
        asked.headers.get("authorization").map(|value| value.to_str().unwrap().to_owned())
    };
    syncline([list.as_slice(), &["--token", "env:MINE"]].concat())
        .env("MINE", "s3cret")
        .run()
        .assert_exit_code(0);
    assert_eq!(token(fake.requests()[0].clone()).as_deref(), Some("Bearer s3cret"));
    syncline(list).env("SYNCLINE_TOKEN", "from-there").run().assert_exit_code(0);
    assert_eq!(token(fake.requests()[1].clone()).as_deref(), Some("Bearer from-there"));
    syncline(list).run().assert_exit_code(0);
    assert_eq!(token(fake.requests()[2].clone()), None);
    let ran = syncline([list.as_slice(), &["--token", "s3cret"]].concat()).run().assert_exit_code(2);
    assert_says(&ran.err, &["env:NAME"]);
    let ran = syncline([list.as_slice(), &["--token", "env:NOT_THERE"]].concat()).run().assert_exit_code(2);
    assert_says(&ran.err, &["the environment variable is not set"]);
    assert_eq!(fake.requests().len(), 3, "nothing was asked without the token");
}

#[test]
fn a_refusal_is_explained_with_what_to_do() {
    for (status, code, title, detail, said) in [
        (401, 3, "Not authenticated", "no token", "--token env:NAME"),
        (403, 3, "Not allowed", "`viewer` may not retry", "`viewer` may not retry"),
        (404, 1, "Not found", "there is no order/SO-9", "there is no order/SO-9"),
        (409, 1, "Not now", "it is closed already", "it is closed already"),
        (400, 2, "Invalid request", "`x` is not an exception id", "`x` is not an exception id"),
        (503, 3, "Too busy", "draining", "draining"),
        (500, 3, "Broken", "the log says more", "the log says more"),
    ] {
        let fake = Fake::start(&[("GET /v1/entities/order/SO-9", status, problem(status, title, detail))]);
        let ran = ask(&fake, &["entity", "get", "order/SO-9"]).assert_exit_code(code);
        assert!(ran.err.starts_with("error: ") && ran.err.contains(said), "{status}: {}", ran.err);
        assert!(!ran.err.contains('{'), "plain words: {}", ran.err);
        assert_eq!(ran.out, "");
    }
}

#[test]
fn a_response_from_something_other_than_a_node_is_reported() {
    let fake = Fake::start_raw("GET /v1/connectors", 200, "<html>welcome</html>");
    assert_says(
        &ask(&fake, &["connectors", "list"]).assert_exit_code(3).err,
        &["sent an answer that cannot be read"],
    );
    let fake = Fake::start_raw("GET /v1/connectors", 502, "<html>bad gateway</html>");
    assert_says(&ask(&fake, &["connectors", "list"]).assert_exit_code(3).err, &["502"]);
}

#[test]
fn an_unreachable_node_is_reported_with_how_to_start_one() {
    let ran = syncline(["exceptions", "list", "--node", &nowhere()]).run().assert_exit_code(3);
    assert_says(&ran.err, &["nothing answers at http://127.0.0.1:", "`syncline run`", "--node"]);
    for address in ["nonsense", "ftp://x", "http://"] {
        let ran = syncline(["exceptions", "list", "--node", address]).run().assert_exit_code(2);
        assert_says(&ran.err, &["is not an address"]);
    }
}

#[test]
fn an_invalid_id_is_reported_before_any_request() {
    let fake = Fake::start(&[]);
    assert_says(
        &ask(&fake, &["entity", "get", "SO-1"]).assert_exit_code(2).err,
        &["write kind/key, e.g. order/SO-1001"],
    );
    assert!(fake.requests().is_empty());
}
