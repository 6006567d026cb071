//! Quarantined messages are retried after a fix, however they arrived. Each is applied once, and the books
//! balance.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::api::{ExceptionInfo, ExceptionQuery, InterventionRequest, Principal};
use syncline::clock::{Clock as _, SystemClock};
use syncline::deliver::Priority;
use syncline::host::{Decide, Host, HostConfig, HostDeps, NoopObserver};
use syncline::integration::{self, Files};
use syncline::journal::SharedJournal;
use syncline::node::Node;
use syncline::outbox::wire::{HttpWire, Wire, WireError, WireRequest, WireResponse};
use syncline_actors::decide::decide;
use syncline_actors::envelope::{Body, Command, Envelope, Event};
use syncline_actors::id::{EntityId, NodeId};
use syncline_journal_memory::MemoryJournal;

use super::{PROCESS, build_node, fields};
use crate::support::net::client;

const CONNECTOR: &str = r#"
connector: scans
owner: {team: post, escalate: post-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
operations:
  list:
    method: GET
    path: /scans
    idempotency: natural
    outcomes: [{when: "status == 200", is: ok, result: {items: body.items, next: body.next, more: body.more}}]
"#;

/// Each entry point, by the name of its source.
const WAYS: [(&str, &str); 4] = [
    ("webhook", "{each: null, id: 'json:/id', type: 'json:/type'}"),
    ("list", "{each: 'json:', id: 'json:/id', type: 'json:/type', dedupe: ['json:/source', id]}"),
    ("file", "batch: {message: seen}"),
    (
        "polled",
        "poll: {call: scans.list, every: 1h, items: result.items, cursor: result.next, message: seen}",
    ),
];

fn files(weight: &str) -> Files {
    let process = PROCESS
        .replace(
            "parcel.drop: {is: command}",
            "parcel.drop: {is: command}\n  parcel.ask: {is: command, starts: true}",
        )
        .replacen(
            "states:\n  new:\n    on:\n",
            "states:\n  new:\n    on:\n      parcel.ask: {set: {seen: '[data.at]'}, to: moving}\n",
            1,
        );
    assert!(process.matches("parcel.ask").count() == 2, "{process}");
    let mut files = Files::from([
        ("processes/parcel.yaml".to_owned(), process),
        ("connectors/scans.yaml".to_owned(), CONNECTOR.to_owned()),
    ]);
    for (name, how) in WAYS {
        let how = if how.starts_with('{') {
            let identify = how.replace("each: null, ", "");
            format!(
                "verify: {{scheme: none, allow_unsigned: true}}\nidentify: {identify}\nretry_span: 1h\nretention: 7d"
            )
        } else {
            how.to_owned()
        };
        let meaning = |kind: &str, name: &str| {
            format!(
                "{{send: [{{{kind}: {name}, to: {{process: parcel, key: body.parcel}}, map: {{at: message.id, weight: \"{weight}\"}}}}]}}"
            )
        };
        let messages = format!(
            "  seen: {}\n  asked: {}",
            meaning("event", "parcel.seen"),
            meaning("command", "parcel.ask")
        );
        let text =
            format!("source: {name}\nowner: {{team: post, escalate: desk}}\n{how}\nmessages:\n{messages}\n");
        files.insert(format!("sources/{name}.yaml"), text);
    }
    files
}

/// A system that has one record.
#[derive(Debug)]
struct SingleRecordSystem;

#[async_trait]
impl Wire for SingleRecordSystem {
    async fn send(&self, _request: WireRequest) -> Result<WireResponse, WireError> {
        let body = json!({"items": [{"parcel": "polled", "weight": "1"}], "next": "1", "more": false});
        Ok(WireResponse { status: 200, headers: HeaderMap::new(), body: body.to_string().into(), cut: false })
    }
}

/// Sends a message through every entry point. Each parcel is named after its entry point.
async fn bring(node: &Node) {
    let one = |id: &str, kind: &str, parcel: &str| json!({"id": id, "source": "/hub", "type": kind, "parcel": parcel, "weight": "1"});
    let list = json!([one("1", "seen", "element-1"), one("2", "seen", "element-2")]).to_string();
    for (path, body) in [
        ("hooks/webhook", one("w1", "seen", "webhook").to_string()),
        ("hooks/webhook", one("w2", "asked", "command").to_string()),
        ("hooks/list", list),
        ("v1/batches/file?format=csv&file=f1", "parcel,weight\ncsv,1\n".to_owned()),
        ("v1/batches/file?format=ndjson&file=f2", r#"{"parcel": "ndjson", "weight": "1"}"#.to_owned()),
    ] {
        let request = client().post(format!("http://{}/{path}", node.address())).body(body);
        let answer = request.send().await.unwrap();
        assert!(answer.status().is_success(), "{path}: {}", answer.text().await.unwrap());
    }
    let command = json!({"entity": "poll/polled", "command": "poll.rewind"});
    let request = client().post(format!("http://{}/v1/commands", node.address())).json(&command);
    let key = SystemClock.now().to_string();
    // The first poll may be in progress; if so, it fetches the record.
    request.header("idempotency-key", key).send().await.unwrap();
}

async fn open(node: &Node, count: usize) -> Vec<ExceptionInfo> {
    for _ in 0..2_400 {
        let items = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
        if items.len() == count {
            return items;
        }
        assert!(items.len() < count, "{items:#?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("there are not {count} exceptions after half a minute");
}

async fn retry_all(node: &Node, exceptions: Vec<ExceptionInfo>) {
    for exception in exceptions {
        let ask = InterventionRequest {
            id: exception.id,
            reason: "mended".into(),
            ..InterventionRequest::default()
        };
        let released = node.operate().retry(&Principal::from("ana"), ask).await;
        let released = released.unwrap_or_else(|refusal| panic!("{}: {refusal}", exception.summary));
        assert_eq!(&*released.status, "released", "{released:?}");
    }
}

async fn parcels(node: &Node) -> Vec<(String, u64)> {
    let page = node.operate().entities("parcel", None, 100).await.unwrap();
    page.items.into_iter().map(|head| (head.id, head.seq)).collect()
}

async fn assert_the_books_balance(node: &Node) {
    for line in node.operate().balance().await.unwrap().items {
        let sum = line.applied + line.ignored + line.rejected + line.quarantined + line.open + line.duplicate;
        assert!(line.received + line.unanswered == sum && line.missing == 0, "{line:?}");
    }
}

#[tokio::test]
async fn messages_quarantined_by_a_bad_mapping_are_applied_once_however_they_arrived() {
    let directory = tempfile::tempdir().unwrap();
    let node = build_node(directory.path(), &files("dec(body.grams)"))
        .wire(Arc::new(SingleRecordSystem))
        .start()
        .await;
    bring(&node).await;
    let ids = ["command", "csv", "element-1", "element-2", "ndjson", "polled", "webhook"];
    let exceptions = open(&node, ids.len()).await;
    assert_eq!(parcels(&node).await, []);
    assert_the_books_balance(&node).await;
    assert!(node.stop().await);

    let node = build_node(directory.path(), &files("dec(body.weight)"))
        .wire(Arc::new(SingleRecordSystem))
        .start()
        .await;
    retry_all(&node, exceptions).await;
    let taken = ids.map(|id| (format!("parcel/{id}"), 1));
    assert_eq!(parcels(&node).await, taken);
    open(&node, 0).await;
    // The message keeps the sender's id, as at the first attempt.
    for (parcel, id) in
        [("webhook", "w1"), ("element-2", "2"), ("csv", "batch:f1:2"), ("ndjson", "batch:f2:1")]
    {
        let known = fields(&node, &format!("parcel/{parcel}")).await.unwrap();
        assert!(known.contains(&format!(r#"["{id}"]"#)), "{parcel}: {known}");
    }
    // Sending the messages again yields duplicates.
    bring(&node).await;
    let mut is_known = false;
    for _ in 0..2_400 {
        let poll: Value = serde_json::from_str(&fields(&node, "poll/polled").await.unwrap()).unwrap();
        is_known = poll["duplicate"] == 1;
        if is_known {
            break;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert!(is_known, "the record is read again, and known");
    assert_eq!(parcels(&node).await, taken);
    assert_the_books_balance(&node).await;
    assert!(node.stop().await);
}

/// Starts a host with a bug: it panics on messages for the parcel P1.
async fn with_a_bug(journal: &SharedJournal) -> Host {
    let decide = Decide(Arc::new(|process, state, envelope| {
        assert!(envelope.subject.to_string() != "parcel/P1", "a bug");
        decide(process, state, envelope)
    }));
    let means = HostDeps {
        catalog: integration::read(&files("dec(body.weight)"), "").integration.unwrap().catalog,
        journal: journal.clone(),
        clock: Arc::new(SystemClock),
        hints: Arc::new(NoopObserver),
        observer: Arc::new(NoopObserver),
    };
    let config = HostConfig { decide, ..HostConfig::new(NodeId("before".into())) };
    Host::start(config, means).await.unwrap()
}

#[tokio::test]
async fn a_message_that_crashed_an_actor_is_retried_alone_and_unchanged() {
    let journal: SharedJournal = Arc::new(MemoryJournal::new().without_faults());
    let host = with_a_bug(&journal).await;
    let data =
        syncline_actors::value::Value::from_json(br#"{"at": "depot", "weight": "1.250"}"#, 100).unwrap();
    let seen = || Body::Event(Event { name: "parcel.seen".into(), data: data.clone() });
    let ask = Body::Command(Command { name: "parcel.ask".into(), data: data.clone() });
    // A CloudEvent, a command, and two parts of one webhook.
    for (source, id, parcel, body) in [
        ("api:ana", "k1", "P1", ask),
        ("event:/hub", "e1", "P1", seen()),
        ("webhook", "w1", "P1", seen()),
        ("webhook", "w1#1", "P2", seen()),
    ] {
        let subject = EntityId::new("parcel", parcel).unwrap();
        let envelope = Envelope {
            id: id.into(),
            source: source.into(),
            correlation_id: subject.to_string().into(),
            subject,
            causation_id: None,
            traceparent: None,
            time: None,
            at: SystemClock.now(),
            remember_ms: None,
            body,
            evidence: None,
        };
        host.deliver(envelope, Priority::OUTSIDE).await.unwrap();
    }
    assert!(host.drain(Duration::from_secs(10)).await);

    let directory = tempfile::tempdir().unwrap();
    let wire = Arc::new(HttpWire::new().unwrap());
    let files = files("dec(body.weight)");
    let node = build_node(directory.path(), &files)
        .set(&["node.name=before"])
        .wire(wire)
        .journal(Some(journal))
        .start()
        .await;
    let mut exceptions = open(&node, 3).await;
    exceptions.sort_by_key(|exception| !exception.summary.contains("parcel.ask"));
    retry_all(&node, exceptions).await;
    let known: Value = serde_json::from_str(&fields(&node, "parcel/P1").await.unwrap()).unwrap();
    assert_eq!(known["seen"], json!(["depot", "depot", "depot"]));
    assert_eq!(fields(&node, "parcel/P2").await.unwrap().matches("depot").count(), 1, "it was taken before");
    assert_the_books_balance(&node).await;
    assert!(node.stop().await);
}

const BILL: &str = r"
process: bill
version: 1
title: Bill
owner: {team: billing, escalate: billing-desk}
initial: new
fields: {}
messages:
  bill.send: {is: command, starts: true}
effects:
  book: {call: scans.list, with: {}, failure: exception}
states:
  new:
    on:
      bill.send: {to: booking}
  booking:
    call: [book]
    on:
      book.ok: {to: booked}
  booked: {end: completed}
";

/// A system that refuses everything until it is fixed.
#[derive(Debug, Default)]
struct RefusingSystem {
    is_mended: AtomicBool,
}

#[async_trait]
impl Wire for RefusingSystem {
    async fn send(&self, _request: WireRequest) -> Result<WireResponse, WireError> {
        let status = if self.is_mended.load(Ordering::Relaxed) { 200 } else { 422 };
        let body = json!({"items": [], "next": "", "more": false}).to_string();
        Ok(WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

#[tokio::test]
async fn a_retry_says_whether_the_problem_has_recurred() {
    let directory = tempfile::tempdir().unwrap();
    let files = Files::from([
        ("processes/bill.yaml".to_owned(), BILL.to_owned()),
        ("connectors/scans.yaml".to_owned(), CONNECTOR.to_owned()),
    ]);
    let system = Arc::new(RefusingSystem::default());
    let node = build_node(directory.path(), &files).wire(system.clone()).start().await;
    let command = json!({"entity": "bill/B1", "command": "bill.send"});
    let request = client().post(format!("http://{}/v1/commands", node.address())).json(&command);
    assert_eq!(request.header("idempotency-key", "k1").send().await.unwrap().status(), 200);
    for is_mended in [false, true] {
        let id = open(&node, 1).await.remove(0).id;
        system.is_mended.store(is_mended, Ordering::Relaxed);
        let ask =
            InterventionRequest { id: id.clone(), reason: "mended".into(), ..InterventionRequest::default() };
        let outcome = node.operate().retry(&Principal::from("ana"), ask).await.unwrap();
        assert!(!outcome.under_way, "{outcome:?}");
        match outcome.again {
            Some(again) => {
                assert!(!is_mended && again.exception != id && again.reason.contains("422"), "{again:?}");
            }
            None => assert!(is_mended, "it is on hold again"),
        }
    }
    open(&node, 0).await;
    assert!(node.stop().await);
}

/// Starts a node whose process has `from` replaced by `to`.
async fn start_changed(directory: &std::path::Path, from: &str, to: &str) -> Node {
    let mut files = super::files();
    files.insert("processes/parcel.yaml".to_owned(), super::PROCESS.replace(from, to));
    super::start(directory, files).await
}

#[tokio::test]
async fn an_acknowledged_event_whose_record_is_too_large_is_shown_to_a_person() {
    let directory = tempfile::tempdir().unwrap();
    let copies = ["data.at"; 18].join(", ");
    let node = start_changed(directory.path(), "\"[data.at]\"", &format!("[{copies}]")).await;
    assert_eq!(super::send(&node, "m1", &super::scan_event("P", &"x".repeat(900_000))).await, 200);
    let held = open(&node, 1).await;
    assert!(held[0].summary.contains("parcel/P cannot apply `parcel.seen`"), "{}", held[0].summary);
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_rejected_event_stays_in_quarantine_until_it_is_applied_once() {
    let directory = tempfile::tempdir().unwrap();
    let node =
        start_changed(directory.path(), "starts: true", "starts: true, business_key: int(data.at)").await;
    for _ in 0..2 {
        assert_eq!(super::send(&node, "m1", &super::scan_event("P", "depot")).await, 200);
    }
    let held = open(&node, 1).await;
    let ask = InterventionRequest {
        id: held[0].id.clone(),
        reason: "hope".into(),
        ..InterventionRequest::default()
    };
    let refusal = node.operate().retry(&Principal::from("ana"), ask).await.unwrap_err().to_string();
    assert!(refusal.contains("cannot apply `parcel.seen`: record 2"), "{refusal}");
    assert!(node.stop().await);

    let node = start_changed(directory.path(), "version: 1", "version: 2").await;
    retry_all(&node, held).await;
    assert_eq!(super::send(&node, "m1", &super::scan_event("P", "depot")).await, 200);
    open(&node, 0).await;
    assert_eq!(fields(&node, "parcel/P").await.unwrap(), r#"{"seen":["depot"],"weight":1.250}"#);
    assert_the_books_balance(&node).await;
    assert!(node.stop().await);
}
