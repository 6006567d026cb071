//! The inbox of a whole node: exact totals and amounts, triage, and filters, all unchanged by a stop or a
//! crash.

use std::path::Path;

use serde_json::{Value, json};
use syncline::api::{
    ExceptionQuery, Inbox, InterventionRequest, Principal, RecordQuery, Refusal, TriageRequest,
};
use syncline::integration::Files;
use syncline::node::Node;
use syncline_actors::id::EntityId;
use tokio::time::Instant;

use super::{send, start};
use crate::support::net::client;

const PROCESS: &str = r##"
process: bill
version: 1
title: Bill
owner: {team: finance, escalate: "#finance"}
initial: new
amount: {field: total, currency: currency}
fields: {total: number, currency: text, code: text, sku: text}
messages:
  bill.told: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      bill.told: {set: {total: "dec(data.total)", currency: "data.currency", sku: "data.sku"}, to: lacking}
  lacking:
    hold:
      reason: "'no tax code for ' + bill.sku"
      cause: reason
      owner: tax-desk
      fix: {code: Tax code}
      choices:
        Save: {retry: true}
    on:
      retry: [{when: "bill.code == 'T1'", to: done}, {to: lacking}]
      bill.told: {set: {total: "dec(data.total)"}}
  done: {end: completed}
"##;

const SOURCE: &str = r#"
source: scanner
owner: {team: finance, escalate: finance-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: bill.told
        to: {process: bill, key: "body.key"}
        map: {total: "body.total", currency: "body.currency", sku: "body.sku"}
"#;

const SCHEMA: &str = r#"{"type": "object", "properties": {"key": {"type": "string"}, "total": {"type": "string"}, "currency": {"type": "string"},
    "sku": {"type": "string"}}, "required": ["key", "total", "currency", "sku"]}"#;

fn files() -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/bill.yaml", PROCESS),
        file("sources/scanner.yaml", SOURCE),
        file("schemas/seen.json", SCHEMA),
    ])
}

fn bill(key: &str, total: &str, currency: &str, sku: &str) -> Value {
    json!({"type": "seen", "key": key, "total": total, "currency": currency, "sku": sku})
}

/// A node with three bills that lack the code of one item, and one that lacks that of another.
async fn open(directory: &Path) -> Node {
    let node = start(directory, files()).await;
    for (key, total, currency, sku) in [
        ("B-1", "120.50", "EUR", "SKU-120"),
        ("B-2", "0.10", "EUR", "SKU-120"),
        ("B-3", "99", "USD", "SKU-120"),
        ("B-4", "7.00", "EUR", "SKU-7"),
    ] {
        assert_eq!(send(&node, key, &bill(key, total, currency, sku)).await, 200);
    }
    node
}

fn anna() -> Principal {
    Principal::from("anna")
}

async fn inbox(node: &Node, query: ExceptionQuery) -> Inbox {
    node.operate().inbox(&anna(), &query, 10).await.unwrap()
}

/// The causes, each with its count and amounts.
fn causes(inbox: &Inbox) -> Vec<(&str, u64, String)> {
    let sums = |amounts: &[syncline::api::Money]| {
        amounts
            .iter()
            .map(|money| format!("{} {}", money.value, money.currency))
            .collect::<Vec<_>>()
            .join(", ")
    };
    inbox.groups.iter().map(|group| (&*group.cause, group.count, sums(&group.amounts))).collect()
}

#[tokio::test]
async fn causes_have_true_totals_after_every_kind_of_restart() {
    let directory = tempfile::tempdir().unwrap();
    let mut node = open(directory.path()).await;
    assert_eq!(send(&node, "again", &bill("B-2", "0.20", "EUR", "SKU-120")).await, 200);
    for round in 0..3 {
        let shown = inbox(&node, ExceptionQuery::default()).await;
        let both = [
            ("no tax code for SKU-120", 3, "120.70 EUR, 99 USD".to_owned()),
            ("no tax code for SKU-7", 1, "7.00 EUR".to_owned()),
        ];
        assert_eq!(causes(&shown), both, "round {round}");
        assert_eq!((shown.matched, shown.owners["tax-desk"], shown.processes["bill"]), (4, 4, 4));
        if round == 0 {
            assert!(node.stop().await);
        } else {
            node.crash().await;
        }
        node = start(directory.path(), files()).await;
    }
    node.stop().await;
}

#[tokio::test]
async fn triage_is_journaled_and_shown_in_every_list() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let operate = node.operate();
    let id = |key: &str| format!("bill/{key}#16");
    let ask = |key: &str| TriageRequest { id: id(key), ..TriageRequest::default() };
    let assign = TriageRequest { assignee: Some("me".into()), tag: vec!["vat".into()], ..ask("B-1") };
    for duplicate in [false, true] {
        let outcome = operate.triage(&anna(), assign.clone()).await.unwrap();
        assert_eq!((&*outcome.verdict, outcome.duplicate), ("applied", false), "{duplicate}");
    }
    operate.triage(&anna(), TriageRequest { snooze: Some("2d".into()), ..ask("B-2") }).await.unwrap();
    let comment = TriageRequest { comment: Some("asked the customer".into()), ..ask("B-1") };
    operate.triage(&anna(), comment).await.unwrap();

    let entity = operate.entity(&bill_id("B-1")).await.unwrap();
    let triage = entity.exceptions[0].triage.clone().unwrap();
    assert_eq!(
        (&*triage.assignee, &triage.tags[..], &*triage.comments[0].text),
        ("anna", &["vat".to_owned()][..], "asked the customer")
    );
    let timeline = operate.timeline(&bill_id("B-1"), 1, 10).await.unwrap();
    assert_eq!(timeline.items[1].name, "assigned to anna, tagged vat by anna");

    let all = ExceptionQuery::default;
    let some = |text: &str| Some(text.to_owned());
    for (query, keys) in [
        (all(), &["B-1", "B-3", "B-4"][..]),
        (ExceptionQuery { snoozed: some("yes"), ..all() }, &["B-2"]),
        (ExceptionQuery { snoozed: some("all"), ..all() }, &["B-1", "B-2", "B-3", "B-4"]),
        (ExceptionQuery { assignee: some("anna"), ..all() }, &["B-1"]),
        (ExceptionQuery { assignee: some("none"), amount_from: some("50"), ..all() }, &["B-3"]),
        (ExceptionQuery { cause: some("For SKU-120"), ..all() }, &["B-1", "B-3"]),
        (ExceptionQuery { state: some("lacking"), amount_to: some("7"), ..all() }, &["B-4"]),
        (ExceptionQuery { older_than: some("1h"), ..all() }, &[]),
        (ExceptionQuery { owner: some("sales"), ..all() }, &[]),
    ] {
        let listed = operate.exceptions(&query).await.unwrap().items;
        let listed: Vec<&str> = listed.iter().filter_map(|item| item.entity.strip_prefix("bill/")).collect();
        assert_eq!(listed, keys, "{query:?}");
        assert_eq!(inbox(&node, query.clone()).await.matched, keys.len() as u64, "{query:?}");
    }
    let views = inbox(&node, all()).await.views;
    assert_eq!((views.all, views.mine, views.unassigned, views.snoozed), (3, 1, 2, 1));
    for (query, told) in [
        (ExceptionQuery { older_than: some("soon"), ..all() }, "write e.g. `3d`"),
        (ExceptionQuery { amount_from: some("much"), ..all() }, "write a number"),
        (ExceptionQuery { snoozed: some("maybe"), ..all() }, "there are: no, yes, all"),
    ] {
        let refused = operate.exceptions(&query).await.unwrap_err();
        assert!(matches!(&refused, Refusal::Malformed(why) if why.contains(told)), "{refused:?}");
    }
    let wrong = TriageRequest { snooze: Some("later".into()), ..ask("B-1") };
    assert!(matches!(operate.triage(&anna(), wrong).await, Err(Refusal::Malformed(_))));
    let gone = operate
        .triage(&anna(), TriageRequest { assignee: some("x"), id: "bill/B-1#99".into(), ..ask("") })
        .await
        .unwrap();
    assert_eq!(gone.verdict, "rejected");
    node.stop().await;
}

#[tokio::test]
async fn one_form_decides_a_group_and_a_second_time_does_no_harm() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let key = inbox(&node, ExceptionQuery::default()).await.groups[0].key.clone();
    let http = client();
    let url = |path: &str| format!("http://{}{path}", node.address());
    let form =
        http.get(url(&format!("/exceptions/many?cause={key}"))).send().await.unwrap().text().await.unwrap();
    let each: Vec<&str> =
        form.split("name=\"each\" value=\"").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(each, ["1 bill/B-1#16", "1 bill/B-2#16", "1 bill/B-3#16"]);
    // One of them gets a comment after the form was rendered.
    let other = TriageRequest {
        id: "bill/B-2#16".into(),
        comment: Some("looks odd".into()),
        ..TriageRequest::default()
    };
    node.operate().triage(&anna(), other).await.unwrap();
    let sent = |code: &str| {
        let each = each.iter().map(|each| ("each", (*each).to_owned()));
        let rest = [("way", "choice"), ("choice", "Save"), ("set.code", code)]
            .map(|(name, value)| (name, value.to_owned()));
        each.chain(rest).collect::<Vec<_>>()
    };
    for (code, said) in [("T0", "3 decided: 3 are on hold again."), ("T1", "0 decided. Not decided: 3.")] {
        let answer = http.post(url("/exceptions/many/decide")).form(&sent(code)).send().await.unwrap();
        let page = answer.text().await.unwrap();
        assert!(page.contains(said), "{said}: {page}");
    }
    assert_eq!(inbox(&node, ExceptionQuery::default()).await.matched, 4);
    node.stop().await;
}

#[tokio::test]
async fn of_two_corrections_at_once_only_the_one_that_was_taken_is_confirmed() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let ask = |code: &str| InterventionRequest {
        id: "bill/B-1#16".into(),
        reason: "asked the buyer".into(),
        set: Some(serde_json::value::to_raw_value(&json!({"code": code})).unwrap()),
        ..InterventionRequest::default()
    };
    let (operate, anna, boris) = (node.operate(), anna(), Principal::from("boris"));
    let (first, second) = tokio::join!(operate.retry(&anna, ask("T1")), operate.retry(&boris, ask("T2")));
    let mut verdicts = [first.unwrap().verdict, second.unwrap().verdict];
    verdicts.sort();
    assert_eq!(verdicts, ["applied", "rejected"]);
    node.stop().await;
}

#[tokio::test]
async fn an_exception_that_is_gone_does_not_stop_the_assignment_of_the_others() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let form = [("id", "bill/B-1#16"), ("id", "bill/B-2#99"), ("id", "bill/B-3#16"), ("assignee", "anna")];
    let url = format!("http://{}/exceptions/triage", node.address());
    let page = client().post(url).form(&form).send().await.unwrap().text().await.unwrap();
    assert!(page.contains("Updated: 2 of 3. Not updated: bill/B-2#99"), "{page}");
    assert_eq!(inbox(&node, ExceptionQuery::default()).await.views.mine, 2);
    node.stop().await;
}

#[tokio::test]
async fn records_are_filtered_by_amount_and_owner() {
    let directory = tempfile::tempdir().unwrap();
    let mut files = files();
    let other = PROCESS.replace("bill", "fee").replace("team: finance", "team: sales");
    files.insert("processes/fee.yaml".to_owned(), other);
    assert!(open(directory.path()).await.stop().await);
    let node = start(directory.path(), files).await;
    let (all, some) =
        (|| RecordQuery { limit: 10, ..RecordQuery::default() }, |text: &str| Some(text.to_owned()));
    for (query, total) in [
        (RecordQuery { amount_from: some("7"), ..all() }, Some(3)),
        (RecordQuery { amount_from: some("7.01"), amount_to: some("99.00"), ..all() }, Some(1)),
        (RecordQuery { amount_from: some("7"), state: some("done"), ..all() }, Some(0)),
        (RecordQuery { owner: some("finance"), ..all() }, Some(4)),
        (RecordQuery { owner: some("sales"), ..all() }, Some(0)),
        (RecordQuery { owner: some("finanse"), ..all() }, None),
        (RecordQuery { amount_to: some("much"), ..all() }, None),
    ] {
        assert_eq!(node.operate().list(&query).await.ok().map(|list| list.total), total, "{query:?}");
    }
    for (path, amount) in [("records", "€120.50"), ("records.csv", ",120.50,EUR")] {
        let text = read_page(&node, &format!("/{path}?owner=finance&amount_from=100")).await;
        assert!(text.contains(amount) && !text.contains("B-3"), "{text}");
    }
    node.stop().await;
}

async fn read_page(node: &Node, path: &str) -> String {
    client().get(format!("http://{}{path}", node.address())).send().await.unwrap().text().await.unwrap()
}

#[tokio::test]
async fn messages_with_one_problem_are_one_row_and_go_through_once_it_is_fixed() {
    let directory = tempfile::tempdir().unwrap();
    let mut strict = files();
    strict.insert(
        "schemas/seen.json".to_owned(),
        SCHEMA.replace(r#""currency": {"type": "string"}"#, r#""currency": {"enum": ["EUR"]}"#),
    );
    let node = start(directory.path(), strict).await;
    for key in ["B-1", "B-2"] {
        assert_eq!(send(&node, key, &bill(key, "1", "CHF", "SKU-7")).await, 200);
    }
    let page = read_page(&node, "/messages").await;
    assert_eq!(page.matches("Send through again").count(), 1, "{page}");
    assert!(page.contains("Send 2 messages") && page.contains("seen from scanner"), "{page}");
    let cause = page.split("name=\"cause\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let resend = async |node: &Node, said: &str| {
        let request = client().post(format!("http://{}/messages/retry", node.address()));
        let page = request
            .form(&[("cause", cause), ("reason", "fixed")])
            .send()
            .await
            .unwrap()
            .text()
            .await
            .unwrap();
        assert!(page.contains(said), "{page}");
    };
    resend(&node, "still not understood").await;
    node.stop().await;
    let node = start(directory.path(), files()).await;
    resend(&node, "2 moved on").await;
    resend(&node, "have been dealt with").await;
    assert!(read_page(&node, "/messages").await.contains("No messages are held back."));
    assert_eq!(inbox(&node, ExceptionQuery::default()).await.processes["bill"], 2);
    node.stop().await;
}

/// `cargo test --release --test slow node::inbox:: -- --ignored --nocapture` prints the times.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: long"]
async fn the_first_page_of_a_timeline_of_ten_thousand_records_shows_the_latest() {
    let directory = tempfile::tempdir().unwrap();
    let mut node = open(directory.path()).await;
    for (key, records) in [("B-1", 400), ("B-2", 10_000)] {
        for number in 2..=records {
            let ask = TriageRequest {
                id: format!("bill/{key}#16"),
                assignee: Some(format!("clerk-{number}")),
                ..TriageRequest::default()
            };
            assert_eq!(node.operate().triage(&anna(), ask).await.unwrap().seq, number);
        }
        // The slowest case: the entity is not in memory, and its snapshot is behind.
        node.crash().await;
        node = start(directory.path(), files()).await;
        let (http, url) = (client(), format!("http://{}/entities/bill/{key}/data", node.address()));
        let mut times = Vec::new();
        for _ in 0..21 {
            let began = Instant::now();
            let page = http.get(&url).send().await.unwrap().text().await.unwrap();
            times.push(began.elapsed());
            assert!(page.contains(&format!("assigned to clerk-{records}")), "{page}");
        }
        times.sort();
        println!("a timeline of {records} records: {:?} (median), {:?} (slowest)", times[10], times[20]);
    }
    node.stop().await;
}

fn bill_id(key: &str) -> EntityId {
    EntityId::new("bill", key).unwrap()
}
