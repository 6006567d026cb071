//! Batch files on a whole node: every row is applied once, despite crashes and repeated uploads.

use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;

use serde_json::{Value, json};
use syncline::api::{ExceptionQuery, InterventionRequest, Principal};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::HttpWire;

use tokio::io::AsyncWriteExt as _;

use super::{PROCESS, SCHEMA, build_node, fields};
use crate::support::net::client;
use crate::support::program::syncline;

const SOURCE: &str = r#"
source: depot
owner: {team: post, escalate: post-desk}
class: {criticality: low}
batch: {message: seen}
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: parcel.seen
        to: {process: parcel, key: body.parcel}
        map: {at: body.at, weight: "dec(body.weight)"}
"#;

async fn start(directory: &Path) -> Node {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let files = Files::from([
        file("processes/parcel.yaml", PROCESS),
        file("sources/depot.yaml", SOURCE),
        file("schemas/seen.json", SCHEMA),
    ]);
    build_node(directory, &files).start().await
}

/// Uploads a batch and returns the status with the report or the problem.
async fn bring(node: &Node, query: &str, body: impl Into<reqwest::Body>) -> (u16, Value) {
    let url = format!("http://{}/v1/batches/depot?{query}", node.address());
    let Ok(answer) = client().post(url).body(body).send().await else {
        return (0, Value::Null);
    };
    (answer.status().as_u16(), answer.json().await.unwrap_or_default())
}

async fn parcels(node: &Node) -> Vec<(String, u64)> {
    let page = node.operate().entities("parcel", None, 10_000).await.unwrap();
    page.items.into_iter().map(|head| (head.id, head.seq)).collect()
}

fn csv(rows: usize) -> String {
    let mut text = "parcel,at,weight\n".to_owned();
    for n in 0..rows {
        let _ = writeln!(text, "P-{n},A-{n},{n}.10");
    }
    text
}

#[tokio::test]
async fn rows_are_taken_held_or_refused_and_the_report_names_their_lines() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let text = "parcel,at,weight\nP-1,A,1000000000000000.10\n\nP-2,B\nP-3,\"C\nD\",x\nP-4,E,2\nP-1,F,3\n";
    let (status, report) = bring(&node, "format=csv&file=f1", text).await;
    assert_eq!(status, 200, "{report}");
    let counts = ["rows", "accepted", "duplicate", "quarantined", "rejected"]
        .map(|name| report[name].as_u64().unwrap());
    assert_eq!(counts, [5, 3, 0, 1, 1], "{report}");
    let lines: Vec<_> =
        report["lines"].as_array().unwrap().iter().map(|row| (&row["line"], &row["fate"])).collect();
    assert_eq!(lines, [(&json!(4), &json!("rejected")), (&json!(5), &json!("quarantined"))], "{report}");
    let kept = fields(&node, "parcel/P-1").await.unwrap();
    assert!(kept.contains("1000000000000000.10") && kept.contains(r#"["A","F"]"#), "{kept}");
    // Under another file name the rows are new; under the same name they are duplicates.
    assert_eq!(bring(&node, "format=csv&file=f1", text).await.1["duplicate"], 4);
    let lines = r#"{"parcel":"P-9","at":"A","weight":"0.30"}"#;
    assert_eq!(bring(&node, "format=ndjson&file=f2", lines).await.1["accepted"], 1);
    for (query, body, told) in [
        ("format=csv", "a\n", "`file=<hash or name>`"),
        ("file=f", "a\n", "`format=csv`"),
        ("format=csv&file=f&colour=red", "a\n", "no parameter `colour`"),
        ("format=csv&file=f&message=nothing", "a\n", "no message `nothing`"),
        ("format=csv&file=f", "a,a\n", "the column `a` is given twice"),
    ] {
        let (status, problem) = bring(&node, query, body).await;
        assert!(status == 400 && problem["detail"].as_str().unwrap().contains(told), "{query}: {problem}");
    }
    // A batch source has no webhook endpoint.
    let hook = format!("http://{}/hooks/depot", node.address());
    let sent = client().post(hook).body(lines).send().await.unwrap();
    assert_eq!(sent.status(), 401);
    assert!(node.stop().await);
}

#[tokio::test]
#[ignore = "full: long"]
async fn a_crash_in_the_middle_of_a_file_duplicates_and_loses_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let text = csv(3_000);
    let first = start(directory.path()).await;
    // The second half never arrives: the upload stalls in the middle of a row.
    let (half, _) = text.split_at(text.len() / 2);
    let mut sending = tokio::net::TcpStream::connect(first.address()).await.unwrap();
    let head = format!(
        "POST /v1/batches/depot?format=csv&file=f1 HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n",
        text.len()
    );
    sending.write_all(format!("{head}{half}").as_bytes()).await.unwrap();
    for _ in 0..2_400 {
        if parcels(&first).await.len() >= 200 {
            break;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
    assert!(parcels(&first).await.len() >= 200);
    first.crash().await;
    drop(sending);
    let again = start(directory.path()).await;
    let (status, report) = bring(&again, "format=csv&file=f1", text.clone()).await;
    assert_eq!((status, &report["rows"]), (200, &json!(3_000)), "{report}");
    let (accepted, duplicate) = (report["accepted"].as_u64().unwrap(), report["duplicate"].as_u64().unwrap());
    assert!(duplicate >= 200 && accepted + duplicate == 3_000, "{report}");
    let parcels = parcels(&again).await;
    assert_eq!(parcels.len(), 3_000);
    assert!(parcels.iter().all(|(_, seq)| *seq == 1), "each is there once");
    // Resume from the middle, with the file's own line numbers.
    let rows: Vec<&str> = text.lines().collect();
    let rest = format!("{}\n{}\n", rows[0], rows[2_000..].join("\n"));
    let (_, report) = bring(&again, "format=csv&file=f1&line=2001", rest).await;
    assert_eq!(report["duplicate"], json!(1_001), "{report}");
    assert!(again.stop().await);
}

/// Runs `syncline batch` on `text` and returns its exit code and report.
async fn command(node: &Node, name: &str, text: &str) -> (Option<i32>, Value) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(name);
    std::fs::write(&file, text).unwrap();
    let mut program = syncline(["batch"]).into_async();
    program.arg(&file).args(["--source", "depot", "--output", "json"]);
    let ran = program.args(["--node", &format!("http://{}", node.address())]).output().await.unwrap();
    let report = serde_json::from_slice(&ran.stdout);
    (ran.status.code(), report.unwrap_or_else(|_none| json!(String::from_utf8_lossy(&ran.stderr))))
}

/// Returns a report's row counts and the lines that it names.
fn sums(report: &Value) -> ([u64; 5], Vec<u64>) {
    let counts = ["rows", "accepted", "duplicate", "quarantined", "rejected"];
    let lines = report["lines"].as_array().map_or_default(Vec::as_slice);
    let lines = lines.iter().map(|row| row["line"].as_u64().unwrap()).collect();
    (counts.map(|name| report[name].as_u64().unwrap_or_else(|| panic!("{report}"))), lines)
}

#[tokio::test]
async fn a_row_that_cannot_be_read_is_named_and_stops_no_other() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let text = "parcel,at,weight\r\nP-1,PIPE 1/2\" STEEL,1.1\r\nP-2,\"PIPE,1\r\nP-3,A,1\r\nP-4,\"1\" PIPE\",1\r\nP-5,B\r\n\r\nP-6,C,1";
    let (status, report) = bring(&node, "format=csv&file=f1", text).await;
    assert_eq!((status, sums(&report)), (200, ([6, 3, 0, 0, 3], vec![3, 5, 6])), "{report}");
    assert!(fields(&node, "parcel/P-1").await.unwrap().contains(r#"PIPE 1/2\" STEEL"#));
    let (code, report) = command(&node, "same.csv", text).await;
    assert_eq!((code, sums(&report)), (Some(1), ([6, 3, 0, 0, 3], vec![3, 5, 6])), "{report}");

    let row = |parcel: &str| format!(r#"{{"parcel": "{parcel}", "at": "A", "weight": "1"}}"#);
    let text = format!("{}\n{{\"parcel\": \"P-8\n{}\nnothing\n{}", row("P-7"), row("P-9"), row("P-10"));
    let (status, report) = bring(&node, "format=ndjson&file=f3", text.clone()).await;
    assert_eq!((status, sums(&report)), (200, ([5, 3, 0, 0, 2], vec![2, 4])), "{report}");
    let (code, report) = command(&node, "same.ndjson", &text).await;
    assert_eq!((code, sums(&report)), (Some(1), ([5, 3, 0, 0, 2], vec![2, 4])), "{report}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_unclosed_quote_does_not_swallow_the_rest_of_a_file() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path()).await;
    let mut text = "parcel,at,weight\nP-0,A,1\nP-1,\"A,1\n".to_owned();
    for n in 2..402 {
        let _ = writeln!(text, "P-{n},{},1", "A".repeat(3_000));
    }
    let (status, problem) = bring(&node, "format=csv&file=f1", text.clone()).await;
    assert_eq!((status, &problem["line"]), (422, &json!(4)), "{problem}");
    assert_eq!(sums(&problem["report"]), ([1, 1, 0, 0, 0], vec![]), "{problem}");
    assert!(problem["detail"].as_str().unwrap().contains("row of line 3"), "{problem}");
    // The command has the whole file, so it reads the rows that follow.
    let (code, report) = command(&node, "long.csv", &text).await;
    assert_eq!((code, sums(&report)), (Some(1), ([402, 401, 0, 0, 1], vec![3])), "{report}");
    let (_, report) = command(&node, "long.csv", &text).await;
    assert_eq!(sums(&report), ([402, 0, 401, 0, 1], vec![3]), "{report}");
    assert!(node.stop().await);
}

/// Returns a payee process whose account cannot be set by hand. `iban` maps the account in the bank's files.
fn payees(iban: &str) -> Files {
    let process = r#"
process: payee
version: 1
title: Payee
owner: {team: treasury, escalate: treasury-desk}
initial: new
fields: {iban: {type: text, by_hand: false}, name: text}
messages:
  payee.told: {is: event, starts: true}
  payee.close: {is: command}
effects: {}
states:
  new:
    on:
      payee.told: {set: {iban: "data.iban", name: "data.name"}, to: known}
  known:
    waits_for: [payee.told, payee.close]
    on:
      payee.told: {set: {iban: "data.iban", name: "data.name"}}
      payee.close: {to: closed}
  closed: {end: completed}
"#;
    let source = r#"
source: bank
owner: {team: treasury, escalate: treasury-desk}
batch: {message: told}
messages:
  told: {send: [{event: payee.told, to: {process: payee, key: body.key}, map: {iban: "IBAN", name: body.name}}]}
"#;
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/payee.yaml", process),
        file("sources/bank.yaml", &source.replace("IBAN", iban)),
    ])
}

#[tokio::test]
async fn a_row_is_attributed_to_its_uploader_even_after_quarantine() {
    let directory = tempfile::tempdir().unwrap();
    let start = async |iban| {
        let wire = Arc::new(HttpWire::new().unwrap());
        build_node(directory.path(), &payees(iban)).wire(wire).start().await
    };
    let upload = async |node: &Node, file: &str, key: &str| {
        let url = format!("http://{}/v1/batches/bank?format=csv&file={file}", node.address());
        let body = format!("key,name,iban\n{key},Bolt,DE1\n");
        let answer = client().post(url).body(body).send().await.unwrap();
        answer.json::<Value>().await.unwrap()
    };
    let node = start("trim(body.nothing)").await;
    let report = upload(&node, "f1", "P1").await;
    assert_eq!(report["quarantined"], 1, "{report}");
    assert!(node.stop().await);

    let node = start("body.iban").await;
    let report = upload(&node, "f2", "P2").await;
    assert!(
        report["rejected"] == 1 && report.to_string().contains("`iban` cannot be changed by hand"),
        "{report}"
    );
    // A retry does not attribute the row to the bank. It stays in quarantine, because it was not applied.
    for _ in 0..2 {
        let open = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
        assert_eq!(open.len(), 1, "{open:?}");
        let ask = InterventionRequest {
            id: open[0].id.clone(),
            reason: "mended".into(),
            ..InterventionRequest::default()
        };
        let refusal = node.operate().retry(&Principal::from("boris"), ask).await.unwrap_err().to_string();
        assert!(refusal.contains("payee/P1 rejects it") && refusal.contains("by hand"), "{refusal}");
    }
    assert!(node.stop().await);
}
