//! Reconciliation on a whole node: records are read back and classified, then repaired, adopted or held. Also
//! covers a crash during a run.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::api::{
    ActivityQuery, ApprovalRequest, ApprovalVerdict, ExceptionQuery, Principal, ReconcileRequest,
    Reconciliation, Side, TakeSideRequest,
};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::id::EntityId;

use super::build_node;
use crate::support::net::client;

const PROCESS: &str = r#"
process: part
version: 1
title: Part
owner: {team: stock, escalate: stock-desk}
initial: new
fields: {price: number, bin: text}
messages:
  part.priced: {is: event, starts: true}
  part.moved: {is: event}
  part.gone: {is: event}
effects: {}
states:
  new:
    on:
      part.priced: {set: {price: "dec(data.price)", bin: data.bin}, to: live}
  live:
    on:
      part.priced: {set: {price: "dec(data.price)"}}
      part.moved: {set: {bin: data.bin}}
      part.gone: {to: gone}
  gone: {end: completed}
"#;

const CONNECTOR: &str = r#"
connector: depot
owner: {team: depot-team, escalate: depot-team-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
limits: {concurrency: 4}
retry: {base: 20ms, cap: 100ms, within: 1h, attempts_max: 1000}
operations:
  get:
    method: GET
    path: "/parts/{input.id}"
    outcomes:
      - {when: "status == 200", is: ok, result: {absent: false, price: body.price, bin: body.bin}}
      - {when: "status == 404", is: ok, result: {absent: true}}
  list:
    method: GET
    path: /parts
    query: {after: "default(input.cursor, '')"}
    outcomes:
      - {when: "status == 200", is: ok, result: {items: body.items, next: body.next}}
  put:
    method: PUT
    path: "/parts/{input.id}"
    body: {price: input.price, bin: input.bin}
    idempotency: natural
reconcile:
  part:
    policy: apply
    read: get
    with: {id: entity.key}
    absent: result.absent
    fields:
      price: {ours: part.price, theirs: result.price}
      bin: {ours: part.bin, theirs: result.bin, owner: them}
    repair: {call: put, with: {id: entity.key, price: part.price, bin: "default(result.bin, part.bin)"}}
    take: {event: part.moved, map: {bin: result.bin}}
    list: {call: list, items: result.items, key: item.id, cursor: result.next}
"#;

const SOURCE: &str = r"
source: parts
owner: {team: stock, escalate: stock-desk}
batch: {message: priced}
messages:
  priced:
    send:
      - event: part.priced
        to: {process: part, key: body.id}
        map: {price: body.price, bin: body.bin}
";

#[derive(Debug, Default)]
struct Depot {
    parts: Mutex<BTreeMap<String, Value>>,
    puts: AtomicUsize,
    reads: AtomicUsize,
    pause: Mutex<Duration>,
    /// Whether the last page of the list leads to the second.
    circles: AtomicBool,
}

impl Depot {
    fn answer(&self, request: &WireRequest) -> (u16, Value) {
        let mut parts = self.parts.lock().unwrap();
        let path = request.url.trim_start_matches("http://127.0.0.1:7700/parts");
        let path = &path.replace("%40", "@").replace("%3A", ":");
        let id = path.trim_start_matches('/').to_owned();
        if request.method == http::Method::PUT {
            self.puts.fetch_add(1, Ordering::SeqCst);
            parts.insert(id, serde_json::from_slice(&request.body).unwrap());
            return (204, Value::Null);
        }
        if path.starts_with('/') {
            self.reads.fetch_add(1, Ordering::SeqCst);
            return parts.get(&id).map_or_else(|| (404, json!({})), |part| (200, part.clone()));
        }
        let after = path.split("after=").nth(1).and_then(|text| text.parse().ok()).unwrap_or(0);
        let items: Vec<_> = parts.keys().skip(after).take(40).map(|id| json!({"id": id})).collect();
        let end = after + items.len();
        let next = if end < parts.len() {
            Value::from(end.to_string())
        } else if self.circles.load(Ordering::SeqCst) {
            Value::from("40")
        } else {
            Value::Null
        };
        (200, json!({"items": items, "next": next}))
    }
}

#[async_trait]
impl Wire for Depot {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let pause = *self.pause.lock().unwrap();
        tokio::time::sleep(pause).await;
        let (status, body) = self.answer(&request);
        let body = if body.is_null() { String::new() } else { body.to_string() };
        Ok(WireResponse { status, headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

async fn start(directory: &Path, depot: &Arc<Depot>) -> Node {
    start_node(directory, depot, &[]).await
}

async fn start_node(directory: &Path, depot: &Arc<Depot>, more: &[&str]) -> Node {
    start_node_with(directory, depot, more, |_| {}).await
}

async fn start_node_with(
    directory: &Path,
    depot: &Arc<Depot>,
    more: &[&str],
    change: impl FnOnce(&mut Files),
) -> Node {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let mut files = Files::from([
        file("processes/part.yaml", PROCESS),
        file("connectors/depot.yaml", CONNECTOR),
        file("sources/parts.yaml", SOURCE),
    ]);
    change(&mut files);
    build_node(directory, &files).set(more).wire(depot.clone()).start().await
}

/// Creates `count` parts, on all of which the depot agrees.
async fn create_parts(node: &Node, depot: &Depot, count: usize) {
    create_parts_with_prefix(node, depot, "", count).await;
}

/// Like `stocked`, with keys that start with `beginning`.
async fn create_parts_with_prefix(node: &Node, depot: &Depot, beginning: &str, count: usize) {
    let id = |n: usize| format!("{beginning}P-{n:04}");
    let part = |n: usize| json!({"id": id(n), "price": format!("{n}.10"), "bin": "A"});
    let rows: Vec<String> = (0..count).map(|n| part(n).to_string()).collect();
    let url = format!("http://{}/v1/batches/parts?format=ndjson&file=f1{beginning}", node.address());
    let sent = client().post(url).body(rows.join("\n")).send().await.unwrap();
    assert_eq!(sent.status(), 200, "{}", sent.text().await.unwrap());
    let mut parts = depot.parts.lock().unwrap();
    for n in 0..count {
        parts.insert(id(n), json!({"price": format!("{n}.1"), "bin": "A"}));
    }
}

async fn begin(node: &Node, dry_run: bool) -> String {
    let ask = ReconcileRequest { dry_run, ..ReconcileRequest::default() };
    node.operate().reconcile(&Principal::from("ada"), ask).await.unwrap().items.remove(0)
}

async fn over(node: &Node, run: &str) -> Reconciliation {
    for _ in 0..2_400 {
        let page = node.operate().reconciliations(10).await.unwrap();
        let found = page.items.into_iter().find(|found| found.id == run);
        if let Some(found) = found.filter(|found| found.ended || found.status == "drifted") {
            return found;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("{run} does not end: {:?}", node.operate().reconciliations(10).await);
}

#[tokio::test]
async fn differences_are_classified_and_repaired_adopted_or_held() {
    let directory = tempfile::tempdir().unwrap();
    let depot = Arc::new(Depot::default());
    let node = start(directory.path(), &depot).await;
    create_parts(&node, &depot, 120).await;
    {
        let mut parts = depot.parts.lock().unwrap();
        parts.get_mut("P-0003").unwrap()["price"] = json!("99");
        parts.get_mut("P-0004").unwrap()["bin"] = json!("B");
        parts.remove("P-0077");
        parts.insert("X-1".to_owned(), json!({"price": "1", "bin": "A"}));
    }
    let run = over(&node, &begin(&node, true).await).await;
    let counts =
        |run: &Reconciliation| [run.checked, run.equal, run.differs, run.missing, run.unknown, run.stale];
    assert_eq!(counts(&run), [120, 117, 2, 1, 1, 0], "{run:?}");
    assert_eq!(
        (run.repaired, run.taken, depot.puts.load(Ordering::SeqCst)),
        (0, 0, 0),
        "a dry run changes nothing"
    );
    assert_eq!(run.by_field, BTreeMap::from([("bin".to_owned(), 1), ("price".to_owned(), 1)]));
    assert!(node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.is_empty());

    let run = over(&node, &begin(&node, false).await).await;
    assert_eq!(counts(&run), [120, 117, 2, 1, 1, 0], "{run:?}");
    assert_eq!((run.repaired, run.taken, run.unrepaired, &*run.status), (2, 1, 1, "drifted"), "{run:?}");
    let held = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    assert_eq!((held.len(), &*held[0].owner, &*held[0].entity), (1, "depot-team", &*run.id), "{held:?}");
    {
        let parts = depot.parts.lock().unwrap();
        assert_eq!((&parts["P-0003"]["price"], &parts["P-0077"]["price"]), (&json!(3.10), &json!(77.10)));
        assert_eq!(parts["P-0004"]["bin"], "B", "what the system owns is never overwritten");
    }
    let moved = super::fields(&node, "part/P-0004").await.unwrap();
    assert!(moved.contains(r#""bin":"B""#), "{moved}");

    depot.parts.lock().unwrap().remove("X-1");
    let run = over(&node, &begin(&node, false).await).await;
    assert_eq!((counts(&run), &*run.status), ([120, 120, 0, 0, 0, 0], "done"), "{run:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_person_takes_one_side_or_has_it_approved() {
    let directory = tempfile::tempdir().unwrap();
    let depot = Arc::new(Depot::default());
    let rights = "rights:\n  - {name: two people correct dear parts, processes: [part], actions: [reconcile], when: record.price > 4, second_person: true}\n";
    let files = |files: &mut Files| {
        files.insert("rights/rights.yaml".into(), rights.into());
        files.insert("people/people.yaml".into(), "people: {ada: [], bob: []}\n".into());
        let depot = files.get_mut("connectors/depot.yaml").unwrap();
        *depot = depot.replace("policy: apply", "policy: propose");
    };
    let node = start_node_with(directory.path(), &depot, &[], files).await;
    create_parts(&node, &depot, 10).await;
    for (part, price) in [("P-0002", "99"), ("P-0003", "98"), ("P-0005", "97")] {
        depot.parts.lock().unwrap().get_mut(part).unwrap()["price"] = json!(price);
    }
    over(&node, &begin(&node, true).await).await;
    let operate = node.operate();
    let list = async || operate.differences().await.unwrap().remove(0);
    let found = list().await;
    assert_eq!((found.checked, found.different, &*found.sides), (10, 3, &[Side::Ours, Side::Theirs][..]));
    let mut fields: Vec<_> =
        found.items.iter().map(|item| (&*item.key, item.fields[0].theirs.get())).collect();
    fields.sort_unstable();
    assert_eq!(fields, [("P-0002", "\"99\""), ("P-0003", "\"98\""), ("P-0005", "\"97\"")]);

    let state_of = async |key: &str| {
        let item = list().await.items.into_iter().find(|item| item.key == key);
        item.map_or_default(|item| item.state)
    };
    let take = async |who: &str, key: &str, side: Side| {
        let (system, process) = ("depot".to_owned(), "part".to_owned());
        let ask = TakeSideRequest {
            system,
            process,
            keys: vec![key.to_owned()],
            side,
            reason: "a slip".to_owned(),
        };
        operate.take_side(&Principal::from(who), ask).await
    };
    let run = take("ada", "P-0002", Side::Ours).await.unwrap().runs.remove(0);
    over(&node, &run).await;
    assert_eq!(depot.parts.lock().unwrap()["P-0002"]["price"], json!(2.10));
    assert_eq!(state_of("P-0002").await, "done");
    let of_parts = ActivityQuery { process: Some("part".into()), limit: 10, ..ActivityQuery::default() };
    let acts = operate.activity(&of_parts).await.unwrap().items;
    assert!(acts.iter().any(|act| act.what == "sent our values to depot"), "{acts:?}");
    let again = take("bob", "P-0002", Side::Theirs).await.unwrap_err().to_string();
    assert!(again.contains("ada has chosen a side for part/P-0002 already"), "{again}");
    depot.parts.lock().unwrap().get_mut("P-0003").unwrap()["price"] = json!("96");
    let run = take("ada", "P-0003", Side::Ours).await.unwrap().runs.remove(0);
    over(&node, &run).await;
    assert_eq!(depot.parts.lock().unwrap()["P-0003"]["price"], "96", "nobody has seen this value");
    assert_eq!(state_of("P-0003").await, "failed");
    let nothing = take("ada", "P-0007", Side::Ours).await.unwrap_err().to_string();
    assert!(nothing.contains("part/P-0007 does not differ in depot"), "{nothing}");

    let proposed = take("ada", "P-0005", Side::Ours).await.unwrap().proposed.remove(0);
    assert_eq!(depot.parts.lock().unwrap()["P-0005"]["price"], "97", "nothing has happened yet");
    let approval = operate.approval(&Principal::from("bob"), &proposed).await.unwrap();
    assert_eq!(approval.summary, "Send our values of part/P-0005 to depot");
    assert_eq!((approval.changes[0].old.get(), approval.changes[0].new.get()), ("\"97\"", "5.10"));
    let ask = ApprovalRequest { id: approval.id, hash: approval.hash, reason: String::new() };
    let done = operate.decide_approval(&Principal::from("bob"), ApprovalVerdict::Approve, ask).await.unwrap();
    assert_eq!(done.status, "done");
    super::polls::until("the correction", async || {
        (depot.parts.lock().unwrap()["P-0005"]["price"] == json!(5.10)).then_some(())
    })
    .await;
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_list_that_leads_back_to_a_page_of_its_own_ends_the_run_with_an_exception() {
    let directory = tempfile::tempdir().unwrap();
    let depot = Arc::new(Depot::default());
    let node = start(directory.path(), &depot).await;
    create_parts(&node, &depot, 130).await;
    depot.circles.store(true, Ordering::SeqCst);
    let run = over(&node, &begin(&node, false).await).await;
    assert_eq!((run.equal, run.unread, &*run.status), (130, 1, "drifted"), "{run:?}");
    assert!(run.drift.get().contains("was read before"), "{run:?}");
    depot.circles.store(false, Ordering::SeqCst);
    let run = over(&node, &begin(&node, false).await).await;
    assert_eq!((run.equal, run.unread, &*run.status), (130, 0, "done"), "{run:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_run_resumes_after_a_crash() {
    let directory = tempfile::tempdir().unwrap();
    let depot = Arc::new(Depot::default());
    let first = start(directory.path(), &depot).await;
    create_parts(&first, &depot, 160).await;
    depot.parts.lock().unwrap().get_mut("P-0150").unwrap()["price"] = json!("99");
    *depot.pause.lock().unwrap() = Duration::from_millis(30);
    let run = begin(&first, false).await;
    for _ in 0..2_400 {
        if depot.reads.load(Ordering::SeqCst) >= 60 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    first.crash().await;
    *depot.pause.lock().unwrap() = Duration::ZERO;
    let again = start(directory.path(), &depot).await;
    let run = over(&again, &run).await;
    assert_eq!((run.checked, run.equal, run.differs, run.repaired), (160, 159, 1, 1), "each once: {run:?}");
    assert_eq!(depot.puts.load(Ordering::SeqCst), 1);
    assert!(again.stop().await);
}

/// Returns a run's timeline and fields as text, to search for entity names.
async fn dump_run(node: &Node, run: &str) -> String {
    let id = EntityId::parse(run).unwrap();
    let timeline = node.operate().timeline(&id, 1, 1_000).await.unwrap();
    serde_json::to_string(&timeline.items).unwrap() + &super::fields(node, run).await.unwrap()
}

#[tokio::test]
async fn entities_bound_to_a_region_are_reconciled_by_a_run_of_that_region() {
    let directory = tempfile::tempdir().unwrap();
    let depot = Arc::new(Depot::default());
    let node = start_node(directory.path(), &depot, &super::EU).await;
    create_parts(&node, &depot, 60).await;
    create_parts_with_prefix(&node, &depot, "@eu:", 70).await;
    {
        let mut parts = depot.parts.lock().unwrap();
        parts.get_mut("@eu:P-0003").unwrap()["price"] = json!("99");
        for unknown in ["X-1", "@eu:X-2"] {
            parts.insert(unknown.to_owned(), json!({"price": "1", "bin": "A"}));
        }
    }
    let ask = ReconcileRequest { dry_run: true, ..ReconcileRequest::default() };
    let begun = node.operate().reconcile(&Principal::from("ada"), ask).await.unwrap().items;
    let [unbound, bound] = &begun[..] else { panic!("{begun:?}") };
    assert!(bound.starts_with("reconcile/@eu:"), "{bound}");
    let counts = |run: &Reconciliation| [run.checked, run.equal, run.differs, run.unknown, run.skipped];
    let (first, second) = (over(&node, unbound).await, over(&node, bound).await);
    assert_eq!((counts(&first), counts(&second)), ([60, 60, 0, 1, 0], [70, 69, 1, 1, 0]));
    let (first, second) = (dump_run(&node, unbound).await, dump_run(&node, bound).await);
    assert!(first.contains("P-0059") && !first.contains("@eu:P-") && !first.contains("@eu:X-2"));
    assert!(second.contains("@eu:P-0069") && second.contains("@eu:X-2") && !second.contains("\"P-0059\""));
    let listed = node.operate().reconciliations(10).await.unwrap().items;
    assert_eq!(listed.len(), 2, "{listed:?}");
    assert!(node.stop().await);
}
