//! A source that reads a queue, over a whole node and a broker in memory: order, bad messages, crashes, pauses, and the example in
//! config/examples/queue. `tests/servers` does the same with RabbitMQ.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::api::ExceptionQuery;
use syncline::integration::{self, Files};
use syncline::journal::SharedJournal;
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::node::Node;
use syncline::outbox::queue::{QueueOptions, QueueReader, QueuedMessage};
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::id::EntityId;

use super::polls::until;
use super::{PROCESS, SCHEMA, build_node, fields};
use crate::support::net::client;
use crate::support::program::syncline;
use crate::support::read_config;

const BROKER: &str = r#"
connector: broker
owner: {team: post, escalate: post-desk}
sandbox: true
base_url: amqp://127.0.0.1:5672
auth: {scheme: basic, username: guest, password: {ref: "env:BROKER_PASSWORD", default: guest}}
"#;

const SCANS: &str = r#"
source: scans
owner: {team: scan-team, escalate: scan-team-desk}
class: {failure_tolerance: 1s}
consume: {connector: broker, queue: scans, prefetch: 50}
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: parcel.seen
        to: {process: parcel, key: body.parcel}
        map: {at: body.at, weight: "dec(body.weight)"}
"#;

/// A broker with one queue.
#[derive(Debug, Default)]
struct Broker(Mutex<Depot>);

#[derive(Debug, Default)]
struct Depot {
    waiting: VecDeque<QueuedMessage>,
    /// Delivered, and neither settled nor returned.
    delivered: usize,
    refused: usize,
    is_read: bool,
    is_down: bool,
    /// The numbers of acknowledgements and of counts that get no answer.
    ignored_settles: usize,
    ignored_counts: usize,
    /// The most messages that were delivered at a time.
    delivered_max: usize,
    published: Vec<(String, Value)>,
}

#[derive(Debug)]
struct Reader {
    broker: Arc<Broker>,
    unsettled: Vec<QueuedMessage>,
}

impl Reader {
    /// Never returns if the counter is above 0, which it then lowers.
    async fn hang_if_ignored(&self, counter: fn(&mut Depot) -> &mut usize) {
        let is_ignored = {
            let mut depot = self.broker.0.lock().unwrap();
            let left = counter(&mut depot);
            std::mem::replace(left, left.saturating_sub(1)) > 0
        };
        if is_ignored {
            std::future::pending::<()>().await;
        }
    }
}

/// Requeues unsettled messages in their original order.
impl Drop for Reader {
    fn drop(&mut self) {
        let mut depot = self.broker.0.lock().unwrap();
        depot.is_read = false;
        depot.delivered -= self.unsettled.len();
        self.unsettled.drain(..).rev().for_each(|message| depot.waiting.push_front(message));
    }
}

#[async_trait]
impl QueueReader for Reader {
    async fn next(&mut self, max: usize) -> Result<Vec<QueuedMessage>, WireError> {
        loop {
            {
                let mut depot = self.broker.0.lock().unwrap();
                if depot.is_down {
                    return Err(WireError::Lost("the broker has gone".to_owned()));
                }
                let count = depot.waiting.len().min(max);
                if count > 0 {
                    self.unsettled = depot.waiting.drain(..count).collect();
                    depot.delivered += count;
                    depot.delivered_max = depot.delivered_max.max(depot.delivered);
                    return Ok(self.unsettled.clone());
                }
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    async fn settle(&mut self, is_kept: &[bool]) -> Result<(), WireError> {
        assert_eq!(is_kept.len(), self.unsettled.len());
        self.hang_if_ignored(|depot| &mut depot.ignored_settles).await;
        let mut depot = self.broker.0.lock().unwrap();
        depot.delivered -= self.unsettled.len();
        depot.refused += is_kept.iter().filter(|is_kept| !**is_kept).count();
        self.unsettled.clear();
        Ok(())
    }

    async fn count_waiting(&mut self) -> Result<u64, WireError> {
        self.hang_if_ignored(|depot| &mut depot.ignored_counts).await;
        Ok(self.broker.0.lock().unwrap().waiting.len() as u64)
    }
}

/// The nodes' connection to the broker.
#[derive(Debug, Clone, Default)]
struct Line(Arc<Broker>);

#[async_trait]
impl Wire for Line {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        assert!(request.headers["message-id"].to_str().unwrap().starts_with("order:"), "a stable id");
        let body = serde_json::from_slice(&request.body).unwrap();
        self.0.0.lock().unwrap().published.push((request.url, body));
        Ok(WireResponse { status: 200, headers: HeaderMap::new(), body: "{}".into(), cut: false })
    }

    async fn subscribe(
        &self,
        request: WireRequest,
        _: &QueueOptions,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        assert_eq!(request.headers["authorization"], "Basic Z3Vlc3Q6Z3Vlc3Q=");
        let mut depot = self.0.0.lock().unwrap();
        if depot.is_down {
            return Err(WireError::Unsent("nobody answers".to_owned()));
        }
        if std::mem::replace(&mut depot.is_read, true) {
            return Err(WireError::Unsent("somebody else reads the queue".to_owned()));
        }
        Ok(Box::new(Reader { broker: self.0.clone(), unsettled: Vec::new() }))
    }
}

impl Line {
    fn put(&self, id: &str, event_type: &str, body: &str) {
        let headers = [("message-id", id), ("type", event_type), ("routing-key", "any")];
        let headers = headers.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
        let message = QueuedMessage { headers: headers.into_iter().collect(), body: body.to_owned().into() };
        self.0.0.lock().unwrap().waiting.push_back(message);
    }

    /// Enqueues a scan of one of seven parcels.
    fn put_scan(&self, number: usize) {
        let body =
            json!({"parcel": format!("P-{}", number % 7), "at": format!("{number}"), "weight": "1.250"});
        self.put(&format!("m-{number}"), "seen", &body.to_string());
    }

    async fn until_empty(&self) {
        until("the end of the queue", async || {
            let depot = self.0.0.lock().unwrap();
            (depot.waiting.is_empty() && depot.delivered == 0).then_some(())
        })
        .await;
    }

    fn waiting(&self) -> usize {
        self.0.0.lock().unwrap().waiting.len()
    }
}

fn files() -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/parcel.yaml", PROCESS),
        file("sources/scans.yaml", SCANS),
        file("connectors/broker.yaml", BROKER),
        file("schemas/seen.json", SCHEMA),
    ])
}

async fn node(directory: &Path, line: &Line) -> Node {
    build_node(directory, &files()).wire(Arc::new(line.clone())).start().await
}

/// Returns each parcel's scans, in the order in which it saw them.
async fn scans(node: &Node) -> BTreeMap<usize, Vec<usize>> {
    let mut found = BTreeMap::new();
    for parcel in 0..7 {
        let Some(fields) = fields(node, &format!("parcel/P-{parcel}")).await else { continue };
        let fields: Value = serde_json::from_str(&fields).unwrap();
        let seen = fields["seen"].as_array().unwrap().iter();
        found.insert(parcel, seen.map(|at| at.as_str().unwrap().parse().unwrap()).collect());
    }
    found
}

/// Returns the expected result of `count` scans: each once and in order.
fn make_expected_scans(count: usize) -> BTreeMap<usize, Vec<usize>> {
    (0..7).map(|parcel| (parcel, (0..count).filter(|number| number % 7 == parcel).collect())).collect()
}

async fn command(node: &Node, name: &str, key: &str) {
    let url = format!("http://{}/v1/commands", node.address());
    let request = client().post(url).header("idempotency-key", key);
    let sent =
        request.json(&json!({"entity": "poll/scans", "command": name, "data": {}})).send().await.unwrap();
    assert!(sent.status().is_success(), "{}", sent.text().await.unwrap());
}

/// The example after replacing `from` by `to` in one of its files.
fn edit_example(file: &str, from: &str, to: &str) -> Files {
    let mut files = integration::read_files(&example()).unwrap();
    let text = files.get_mut(file).unwrap();
    assert!(text.contains(from), "{file} has no {from}");
    *text = text.replacen(from, to, 1);
    files
}

fn example() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/queue")
}

#[test]
fn mistakes_around_queues_are_reported_with_their_fix() {
    let (source, connector) = ("sources/webshop.yaml", "connectors/rabbitmq.yaml");
    for (file, from, to, expected) in [
        (source, "connector: rabbitmq", "connector: rabitmq", "did you mean `rabbitmq`?"),
        (source, "queue: orders", "queue: orders, prefetch: 0", "prefetch"),
        (source, "queue: orders", "qeue: orders", "queue"),
        (connector, "amqp://127.0.0.1:5672", "https://broker.example", "`publish` is for message brokers"),
        (connector, "amqp://127.0.0.1:5672", "https://broker.example", "`rabbitmq` is not a message broker"),
        (connector, "amqp://127.0.0.1:5672", "amqp://broker.example", "is not encrypted: use amqps"),
        (connector, "amqp://127.0.0.1:5672", "tls://broker.example", "write `natss://`"),
        (connector, "amqp://127.0.0.1:5672", "kafak://broker.example", "one of amqps, kafkas"),
        (connector, "publish: {key: orders}", "method: GET\n    path: /", "which takes messages only"),
        (connector, "publish: {key: orders}", "publish: {key: \"{inpt.id}\"}", "inpt"),
        (
            connector,
            "headers: {type: input.type}",
            "query: {type: input.type}",
            "neither `query` nor `follow`",
        ),
    ] {
        let found = integration::read(&edit_example(file, from, to), "").problems.to_string();
        assert!(found.contains(expected), "{expected}\n---\n{found}");
    }
    let mut twice = integration::read_files(&example()).unwrap();
    twice.insert("sources/other.yaml".into(), twice[source].replacen("source: webshop", "source: other", 1));
    let found = integration::read(&twice, "").problems.to_string();
    assert!(found.contains("source `other` reads the queue `orders` already"), "{found}");
}

#[test]
fn a_message_of_a_queue_can_be_tested_without_a_broker() {
    let test = |files: &Files| {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = directory.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let ran = syncline([Path::new("test"), directory.path()]).run();
        (ran.code == 0, ran.out + &ran.err)
    };
    let (passed, told) = test(&integration::read_files(&example()).unwrap());
    assert!(passed && told.contains("5 cases passed, 0 failed"), "{told}");
    let (passed, told) =
        test(&edit_example("sources/webshop.yaml", "customer: body.customer", "customer: body.number"));
    assert!(!passed && told.contains("Anna") && told.contains("WEB-1"), "{told}");
    let (passed, told) =
        test(&edit_example("sources/webshop.test.yaml", "source: webshop", "source: webshp"));
    assert!(!passed && told.contains("there is no source `webshp`"), "{told}");
}

#[tokio::test]
async fn messages_of_one_entity_stay_in_order_and_a_bad_one_blocks_no_other() {
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    (0..150).for_each(|number| line.put_scan(number));
    line.put("bad-1", "seen", "no JSON");
    line.put("bad-2", "seen", r#"{"parcel": "P-1"}"#);
    line.put("large", "seen", &format!(r#"{{"parcel": "P-1", "at": "{}"}}"#, "x".repeat(2 << 20)));
    (150..300).for_each(|number| line.put_scan(number));
    // Delivered again, e.g. because an acknowledgement was lost.
    (290..300).for_each(|number| line.put_scan(number));
    let node = node(directory.path(), &line).await;
    line.until_empty().await;
    assert_eq!(scans(&node).await, make_expected_scans(300));
    let held = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    assert_eq!(held.len(), 3, "{held:?}");
    assert!(held.iter().all(|exception| exception.class == "quarantine"), "{held:?}");
    let refused = line.0.0.lock().unwrap().refused;
    assert_eq!(refused, 1, "only what is too large to be kept is refused");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_crash_in_the_middle_loses_and_duplicates_nothing() {
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    (0..1_000).for_each(|number| line.put_scan(number));
    for rest in [800, 500, 200] {
        let node = node(directory.path(), &line).await;
        until("a part of the queue", async || (line.waiting() < rest).then_some(())).await;
        node.crash().await;
    }
    let node = node(directory.path(), &line).await;
    line.until_empty().await;
    assert_eq!(scans(&node).await, make_expected_scans(1_000));
    let most = line.0.0.lock().unwrap().delivered_max;
    assert!(most <= 64, "{most} messages were in memory at a time");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_call_that_the_broker_never_answers_does_not_stop_the_source() {
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    *line.0.0.lock().unwrap() = Depot { ignored_settles: 1, ignored_counts: 1, ..Depot::default() };
    (0..140).for_each(|number| line.put_scan(number));
    let node = node(directory.path(), &line).await;
    for left in [1, 0] {
        until("a call without an answer", async || {
            let depot = line.0.0.lock().unwrap();
            (depot.ignored_counts + depot.ignored_settles == left).then_some(())
        })
        .await;
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(30)).await;
        tokio::time::resume();
    }
    line.until_empty().await;
    assert_eq!(scans(&node).await, make_expected_scans(140));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_queue_can_be_paused_and_one_that_fails_has_an_owner() {
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    let node = node(directory.path(), &line).await;
    let source = async || node.operate().sources().await.unwrap().items.remove(0).poll.unwrap();
    until("the queue", async || line.0.0.lock().unwrap().is_read.then_some(())).await;
    command(&node, "poll.pause", "a").await;
    until("the pause", async || (!line.0.0.lock().unwrap().is_read).then_some(())).await;
    (0..14).for_each(|number| line.put_scan(number));
    tokio::time::sleep(Duration::from_millis(600)).await;
    assert_eq!((line.waiting(), &*source().await.status), (14, "paused"));
    command(&node, "poll.resume", "b").await;
    line.until_empty().await;
    assert_eq!(scans(&node).await, make_expected_scans(14));

    line.0.0.lock().unwrap().is_down = true;
    let exceptions = async || node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    let held = until("an exception", async || exceptions().await.pop()).await;
    assert_eq!(held.owner, "scan-team", "{held:?}");
    assert!(held.summary.contains("the queue scans of broker is not read"), "{held:?}");
    assert!(source().await.late);
    (14..21).for_each(|number| line.put_scan(number));
    line.0.0.lock().unwrap().is_down = false;
    line.until_empty().await;
    until("the end of the exception", async || exceptions().await.is_empty().then_some(())).await;
    assert_eq!(scans(&node).await, make_expected_scans(21));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_queue_that_fails_is_shown_as_not_read_before_its_owner_is_told() {
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    line.0.0.lock().unwrap().is_down = true;
    let mut files = files();
    files.insert("sources/scans.yaml".into(), SCANS.replace("tolerance: 1s", "tolerance: 1h"));
    let node = build_node(directory.path(), &files).wire(Arc::new(line.clone())).start().await;
    let source = async || node.operate().sources().await.unwrap().items.remove(0).poll.unwrap();
    until("the failure", async || (source().await.status == "not read").then_some(())).await;
    let failing = source().await;
    assert_eq!((failing.late, &*failing.fields["trouble"]), (false, "nobody answers"));
    line.0.0.lock().unwrap().is_down = false;
    until("the reading", async || (source().await.status == "reading").then_some(())).await;
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_old_source_that_moves_to_a_stream_gets_the_version_that_can_be_rewound() {
    let (directory, id) = (tempfile::tempdir().unwrap(), EntityId::parse("poll/scans").unwrap());
    let journal: SharedJournal =
        Arc::new(Redb::open(directory.path().join("journal.redb"), RedbOptions::default()).unwrap());
    let old = read_config("builtin/poll.yaml").replace("\nversion: 5", "\nversion: 3");
    journal.keep_definition("poll", 3, &old).await.unwrap();
    let wire = Arc::new(Line::default());
    let node = build_node(directory.path(), &files()).wire(wire).journal(Some(journal)).start().await;
    let entity = until("the first count", async || {
        node.operate().entity(&id).await.ok().filter(|entity| entity.fields.get().contains("waiting"))
    })
    .await;
    let migration = json!({
        "entity": "poll/scans", "from": 5, "to": 3, "at": entity.seq, "state": "idle", "fields": entity.fields,
        "reason": "as in an older store",
    });
    let url = format!("http://{}/v1/migrations", node.address());
    client().post(url).json(&migration).send().await.unwrap();
    assert_eq!(node.operate().entity(&id).await.unwrap().version, 3);
    assert!(node.stop().await);

    let mut files = files();
    files.insert("connectors/broker.yaml".into(), BROKER.replace("amqp:", "nats:"));
    files.insert("sources/scans.yaml".into(), SCANS.replace("queue: scans", "stream: scans"));
    let node = build_node(directory.path(), &files).wire(Arc::new(Line::default())).start().await;
    until("version 5", async || node.operate().entity(&id).await.ok().filter(|entity| entity.version == 5))
        .await;
    let source = node.operate().sources().await.unwrap().items.remove(0).poll.unwrap();
    assert_eq!(source.queue_kind.as_deref(), Some("stream"));
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_order_comes_from_a_queue_and_its_status_is_published() {
    let files = integration::read_files(&example()).unwrap();
    assert_eq!(integration::read(&files, "").problems.to_string(), "");
    let (directory, line) = (tempfile::tempdir().unwrap(), Line::default());
    line.put("1", "order.placed", r#"{"number": "WEB-1", "customer": "Anna", "total": "49.90"}"#);
    line.put("2", "order.shipped", r#"{"number": "WEB-1", "tracking": "1Z999"}"#);
    let node = build_node(directory.path(), &files).wire(Arc::new(line.clone())).start().await;
    let published = until("both messages", async || {
        let published = line.0.0.lock().unwrap().published.clone();
        (published.len() == 2).then_some(published)
    })
    .await;
    let message = |status: &str| {
        let url = format!("amqp://127.0.0.1:5672/shop/order.{status}");
        (url, json!({"order": "WEB-1", "status": status}))
    };
    assert_eq!(published, [message("accepted"), message("shipped")]);
    assert!(node.stop().await);
}
