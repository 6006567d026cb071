//! A polled source on a whole node: pages, cursor, crashes, a system that is down, and one that returns
//! garbage.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::{HeaderMap, StatusCode};
use serde_json::json;
use syncline::api::{ExceptionQuery, InterventionRequest, Principal};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::id::EntityId;

use super::{PROCESS, SCHEMA, build_node};
use crate::support::net::client;
use crate::support::program::syncline;

const CONNECTOR: &str = r#"
connector: scans
owner: {team: post, escalate: post-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {base: 20ms, cap: 100ms, within: 1h, attempts_max: 1000}
breaker: {failures: 1000, open_for: 1s}
operations:
  list:
    method: GET
    path: /scans
    query: {after: input.cursor}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {items: body.items, next: body.next, more: body.more}}
      - {when: "status >= 500", is: busy}
"#;

fn source(every: &str, class: &str) -> String {
    format!(
        r#"
source: scans
owner: {{team: scan-team, escalate: scan-team-desk}}
class: {class}
poll:
  call: scans.list
  every: {every}
  start: "0"
  items: result.items
  cursor: result.next
  more: result.more
  message: seen
messages:
  seen:
    schemas: {{"1": seen.json}}
    send:
      - event: parcel.seen
        to: {{process: parcel, key: body.parcel}}
        map: {{at: body.at, weight: "dec(body.weight)"}}
"#
    )
}

/// A system that serves a list of scans, `page` at a time.
#[derive(Debug)]
struct Scans {
    listed: Mutex<Vec<serde_json::Value>>,
    page: usize,
    down: AtomicBool,
    nonsense: AtomicBool,
    calls: AtomicUsize,
}

impl Scans {
    fn new(count: usize, page: usize) -> Arc<Self> {
        let scans = (0..count)
            .map(|n| json!({"parcel": format!("P-{n}"), "at": format!("A-{n}"), "weight": "1.250"}));
        Arc::new(Self {
            listed: Mutex::new(scans.collect()),
            page,
            down: AtomicBool::new(false),
            nonsense: AtomicBool::new(false),
            calls: AtomicUsize::new(0),
        })
    }

    fn answer(&self, url: &str) -> (StatusCode, String) {
        self.calls.fetch_add(1, Ordering::SeqCst);
        if self.down.load(Ordering::SeqCst) {
            return (StatusCode::SERVICE_UNAVAILABLE, String::new());
        }
        if self.nonsense.load(Ordering::SeqCst) {
            return (StatusCode::OK, json!({"items": "many", "next": "7", "more": false}).to_string());
        }
        let after = url.split("after=").nth(1).and_then(|text| text.parse().ok()).unwrap_or(0);
        let scans = self.listed.lock().unwrap();
        let items: Vec<_> = scans.iter().skip(after).take(self.page).collect();
        let next = after + items.len();
        let body = json!({"items": items, "next": next.to_string(), "more": next < scans.len()});
        (StatusCode::OK, body.to_string())
    }
}

#[async_trait]
impl Wire for Scans {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let (status, body) = self.answer(&request.url);
        Ok(WireResponse { status: status.as_u16(), headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

fn files(every: &str, class: &str) -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/parcel.yaml", PROCESS),
        file("sources/scans.yaml", &source(every, class)),
        file("connectors/scans.yaml", CONNECTOR),
        file("schemas/seen.json", SCHEMA),
    ])
}

const USUAL: &str = "{latency: minutes, failure_tolerance: 1s}";

async fn node(directory: &std::path::Path, every: &str, scans: &Arc<Scans>) -> Node {
    build_node(directory, &files(every, USUAL)).wire(scans.clone()).start().await
}

/// Polls `look` for up to two minutes and returns its first result.
pub(super) async fn until<T>(what: &str, mut look: impl AsyncFnMut() -> Option<T>) -> T {
    for _ in 0..2_400 {
        if let Some(found) = look().await {
            return found;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("{what} did not come in two minutes");
}

async fn poll(node: &Node) -> Option<(String, serde_json::Value)> {
    let entity = node.operate().entity(&EntityId::parse("poll/scans").unwrap()).await.ok()?;
    Some((entity.status.clone(), serde_json::from_str(entity.fields.get()).unwrap()))
}

async fn idle_at(node: &Node, cursor: &str) -> serde_json::Value {
    until(&format!("the cursor {cursor}"), async || {
        let (status, fields) = poll(node).await?;
        (status == "idle" && fields["cursor"] == cursor).then_some(fields)
    })
    .await
}

async fn command(node: &Node, name: &str, data: serde_json::Value) {
    let command = json!({"entity": "poll/scans", "command": name, "data": data});
    let url = format!("http://{}/v1/commands", node.address());
    let request = client().post(url).header("idempotency-key", name);
    let sent = request.json(&command).send().await.unwrap();
    assert!(sent.status().is_success(), "{}", sent.text().await.unwrap());
}

async fn parcels(node: &Node) -> Vec<(String, u64)> {
    let page = node.operate().entities("parcel", None, 10_000).await.unwrap();
    page.items.into_iter().map(|head| (head.id, head.seq)).collect()
}

#[tokio::test]
async fn every_item_of_every_page_becomes_one_message_and_the_cursor_follows() {
    let directory = tempfile::tempdir().unwrap();
    let scans = Scans::new(25, 10);
    let node = node(directory.path(), "1h", &scans).await;
    let fields = idle_at(&node, "25").await;
    assert_eq!((&fields["accepted"], &fields["page"]), (&json!(25), &json!(3)), "{fields}");
    let first = parcels(&node).await;
    assert_eq!(first.len(), 25);
    // Reading again from the beginning changes nothing.
    command(&node, "poll.rewind", json!({"cursor": "0"})).await;
    until("the second reading", async || {
        let (status, fields) = poll(&node).await?;
        (status == "idle" && fields["duplicate"] == 25).then_some(())
    })
    .await;
    assert_eq!(parcels(&node).await, first, "a page read twice changes nothing");
    // New items are found exactly once, and an invalid item blocks no other.
    {
        let mut scans = scans.listed.lock().unwrap();
        scans.push(json!({"parcel": "P-25"}));
        scans.push(json!({"parcel": "P-26", "at": "A-26", "weight": "0.1"}));
    }
    command(&node, "poll.now", json!({})).await;
    let fields = idle_at(&node, "27").await;
    assert_eq!((&fields["accepted"], &fields["quarantined"]), (&json!(1), &json!(1)), "{fields}");
    let held = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap();
    assert_eq!((held.items.len(), &*held.items[0].class), (1, "quarantine"), "{held:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_crash_in_the_middle_of_a_page_duplicates_and_loses_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let scans = Scans::new(1_200, 1_000);
    let first = node(directory.path(), "1h", &scans).await;
    until("the middle of the page", async || {
        let count = parcels(&first).await.len();
        (count >= 100).then_some(())
    })
    .await;
    let (_, fields) = poll(&first).await.unwrap();
    assert_eq!(fields["cursor"], "0", "it moves only after all of the page is journaled");
    first.crash().await;
    let again = node(directory.path(), "1h", &scans).await;
    let fields = idle_at(&again, "1200").await;
    assert!(fields["duplicate"].as_u64().unwrap() >= 100, "{fields}");
    let parcels = parcels(&again).await;
    assert_eq!(parcels.len(), 1_200);
    assert!(parcels.iter().all(|(_, seq)| *seq == 1), "each is there once: {parcels:?}");
    assert!(again.stop().await);
}

#[tokio::test]
async fn a_source_that_is_down_or_returns_garbage_is_an_exception_with_an_owner() {
    let directory = tempfile::tempdir().unwrap();
    let scans = Scans::new(3, 10);
    scans.down.store(true, Ordering::SeqCst);
    let node = node(directory.path(), "1s", &scans).await;
    let exceptions = async || node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    let late = until("the exception", async || exceptions().await.into_iter().next()).await;
    assert_eq!((&*late.entity, &*late.owner), ("poll/scans", "scan-team"));
    assert!(late.summary.contains("scans.list"), "{}", late.summary);
    scans.down.store(false, Ordering::SeqCst);
    idle_at(&node, "3").await;
    until("the end of the exception", async || exceptions().await.is_empty().then_some(())).await;

    scans.nonsense.store(true, Ordering::SeqCst);
    let failed = until("the exception", async || exceptions().await.into_iter().next()).await;
    assert!(failed.summary.contains("not a list") && *failed.owner == *"scan-team", "{}", failed.summary);
    scans.nonsense.store(false, Ordering::SeqCst);
    let asked =
        InterventionRequest { id: failed.id, reason: "mended".into(), ..InterventionRequest::default() };
    // The next poll may have closed the exception already.
    let _ = node.operate().retry(&Principal::from("ada"), asked).await;
    until("the end of the exception", async || exceptions().await.is_empty().then_some(())).await;
    let (_, fields) = poll(&node).await.unwrap();
    assert_eq!(fields["cursor"], "3", "nonsense moves no cursor");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_pause_takes_effect_when_the_call_in_flight_has_ended() {
    let directory = tempfile::tempdir().unwrap();
    let scans = Scans::new(30, 10);
    scans.down.store(true, Ordering::SeqCst);
    let node = node(directory.path(), "1h", &scans).await;
    let status = async |wanted: &str| {
        until(wanted, async || poll(&node).await.filter(|(status, _)| status == wanted)).await.1
    };
    status("late").await;
    command(&node, "poll.pause", json!({})).await;
    scans.down.store(false, Ordering::SeqCst);
    let fields = status("paused").await;
    assert_eq!(fields["cursor"], "10", "a page that has come is taken in: {fields}");
    assert!(node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.is_empty());
    command(&node, "poll.resume", json!({})).await;
    command(&node, "poll.now", json!({})).await;
    let fields = idle_at(&node, "30").await;
    assert_eq!((&fields["accepted"], &fields["page"]), (&json!(20), &json!(2)), "what was left: {fields}");
    assert!(node.stop().await);
}

/// Returns an address that leads to the node, and all that was sent to it.
async fn watch_requests(node: String) -> (String, tokio::sync::watch::Receiver<String>) {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (sent, requests) = tokio::sync::watch::channel(String::new());
    tokio::spawn(async move {
        loop {
            let (mut asked, mut answer) = listener.accept().await.unwrap().0.into_split();
            let (mut answered, mut ask) = tokio::net::TcpStream::connect(&node).await.unwrap().into_split();
            tokio::spawn(async move { tokio::io::copy(&mut answered, &mut answer).await });
            let (sent, mut buffer) = (sent.clone(), [0; 4096]);
            tokio::spawn(async move {
                while let Ok(count @ 1..) = asked.read(&mut buffer).await {
                    sent.send_modify(|sent| sent.push_str(&String::from_utf8_lossy(&buffer[..count])));
                    ask.write_all(&buffer[..count]).await.unwrap();
                }
            });
        }
    });
    (url, requests)
}

#[tokio::test]
async fn the_command_to_poll_waits_for_a_poll_that_is_under_way() {
    let directory = tempfile::tempdir().unwrap();
    let scans = Scans::new(3, 10);
    scans.down.store(true, Ordering::SeqCst);
    let files = files("1h", "{latency: minutes, failure_tolerance: 1h}");
    let node = build_node(directory.path(), &files).wire(scans.clone()).start().await;
    until("the first poll", async || poll(&node).await.filter(|(status, _)| status == "asking")).await;
    let (url, mut requests) = watch_requests(node.address().to_string()).await;
    let run = |verb| syncline(["source", verb, "scans", "--node", &url]).into_async().output();
    let recover = async {
        // The second request shows that the command has seen the poll.
        requests.wait_for(|sent| sent.matches("GET /v1/sources").count() > 1).await.unwrap();
        scans.down.store(false, Ordering::SeqCst);
    };
    let (ran, ()) = tokio::join!(run("poll"), recover);
    assert!(ran.as_ref().unwrap().status.success(), "{ran:?}");
    let fields = idle_at(&node, "3").await;
    assert_eq!((&fields["page"], &fields["read"]), (&json!(1), &json!(0)), "a second run: {fields}");

    assert!(run("pause").await.unwrap().status.success());
    let refused = String::from_utf8(run("poll").await.unwrap().stderr).unwrap();
    assert!(refused.contains("out of turn") && refused.contains("paused"), "{refused}");
    assert!(node.stop().await);
}

/// A system that lists what changed since a time, ten records a page. All of its records changed in the same second.
#[derive(Debug)]
struct ChangeFeed {
    /// True if the link to the next page leads back to the previous one.
    circles: bool,
}

const SECOND: &str = "2026-11-23T10:00:00Z";

impl ChangeFeed {
    fn answer(&self, url: &str) -> serde_json::Value {
        let asked = |name: &str| {
            let pairs = url.split(['?', '&']).filter_map(|pair| pair.split_once('='));
            pairs.filter(|(key, _)| *key == name).map(|(_, value)| value.to_owned()).next()
        };
        // Without an id, list everything since the time, inclusive.
        let after = asked("after").unwrap_or_default();
        let first = after.parse::<usize>().map_or(0, |id| id - 99);
        let items: Vec<_> = (first..25)
            .take(10)
            .map(|n| json!({"parcel": format!("P-{n}"), "at": SECOND, "weight": "1", "id": (100 + n).to_string()}))
            .collect();
        let next = if after == "a" { "b" } else { "a" };
        json!({"items": items, "more": self.circles || first + 10 < 25, "next": next})
    }
}

#[async_trait]
impl Wire for ChangeFeed {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let body = self.answer(&request.url).to_string();
        Ok(WireResponse { status: 200, headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

/// Returns the files of a source that polls with `query` and continues at `cursor`.
fn files_with_cursor(query: &str, start: &str, cursor: &str) -> Files {
    let mut files = files("1s", USUAL);
    let change = |files: &mut Files, name: &str, from: &str, to: &str| {
        let text = files.get_mut(name).unwrap();
        assert!(text.contains(from), "{from}");
        *text = text.replace(from, to);
    };
    change(&mut files, "connectors/scans.yaml", "{after: input.cursor}", query);
    change(&mut files, "sources/scans.yaml", "start: \"0\"", &format!("start: {start}"));
    change(&mut files, "sources/scans.yaml", "cursor: result.next", &format!("cursor: {cursor}"));
    files
}

async fn assert_poll_is_stuck(node: &Node) {
    let found = until("the exception", async || {
        node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.into_iter().next()
    })
    .await;
    assert_eq!((&*found.entity, &*found.owner), ("poll/scans", "scan-team"));
    assert!(found.summary.contains("read already") && found.summary.contains("last.id"), "{}", found.summary);
}

#[tokio::test]
async fn a_full_page_of_one_second_is_reported_and_read_with_a_cursor_of_time_and_id() {
    let directory = tempfile::tempdir().unwrap();
    let wire = Arc::new(ChangeFeed { circles: false });
    let plain = files_with_cursor("{since: input.cursor}", "\"2026-01-01T00:00:00Z\"", "last.at");
    let node = build_node(directory.path(), &plain).wire(wire.clone()).start().await;
    assert_poll_is_stuck(&node).await;
    assert_eq!(parcels(&node).await.len(), 10);
    assert!(node.stop().await);

    // With the file fixed, polling resumes by itself from the stored cursor.
    let start = "{since: \"2026-01-01T00:00:00Z\", after: \"\"}";
    let query = "{since: input.cursor.since, after: input.cursor.after}";
    let both = files_with_cursor(query, start, "{since: last.at, after: last.id}");
    let node = build_node(directory.path(), &both).wire(wire).start().await;
    let end = json!({"since": SECOND, "after": "124"});
    let at_end = async |what: &str, duplicates: u64| {
        until(what, async || {
            let (status, fields) = poll(&node).await?;
            (status == "idle" && fields["cursor"] == end && fields["duplicate"] == duplicates).then_some(())
        })
        .await;
    };
    at_end("the end of the list", 0).await;
    let all = parcels(&node).await;
    assert_eq!(all.len(), 25);
    assert!(all.iter().all(|(_, seq)| *seq == 1), "each once: {all:?}");
    assert!(node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.is_empty());

    // A person may give some parts of the cursor, or none.
    let rewind = async |key: &str, data: serde_json::Value| {
        let command = json!({"entity": "poll/scans", "command": "poll.rewind", "data": data});
        let url = format!("http://{}/v1/commands", node.address());
        let sent = client().post(url).header("idempotency-key", key).json(&command).send().await;
        let sent = sent.unwrap();
        (sent.status().as_u16(), sent.text().await.unwrap())
    };
    let (status, why) = rewind("k1", json!({"cursor": SECOND})).await;
    assert!(status == 400 && why.contains("its cursor has parts") && why.contains("since"), "{status} {why}");
    for (key, data) in [
        ("k2", json!({"cursor": format!("{{\"since\": \"{SECOND}\", \"after\": \"114\"}}")})),
        ("k3", json!({"cursor": {"after": "114"}})),
        ("k4", json!({})),
    ] {
        // A poll may be in progress.
        let key = async |n: u32| rewind(&format!("{key}-{n}"), data.clone()).await.0 == 200;
        let mut n = 0;
        until("the rewind", async || {
            n += 1;
            key(n).await.then_some(())
        })
        .await;
        until("a cursor that is at the end again", async || {
            let (status, fields) = poll(&node).await?;
            (status == "idle" && fields["cursor"] == end).then_some(())
        })
        .await;
    }
    assert_eq!(parcels(&node).await, all, "what is read again is known");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_next_page_that_leads_back_is_an_exception() {
    let directory = tempfile::tempdir().unwrap();
    let wire = Arc::new(ChangeFeed { circles: true });
    let files = files_with_cursor("{after: input.cursor}", "\"\"", "result.next");
    let node = build_node(directory.path(), &files).wire(wire).start().await;
    assert_poll_is_stuck(&node).await;
    assert_eq!(parcels(&node).await.len(), 10, "what came is taken all the same");
    assert!(node.stop().await);
}
