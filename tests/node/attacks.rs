//! One sender cannot block the others: during each attack, signed messages are still answered.

use std::convert::Infallible;

use bytes::Bytes;
use futures::{StreamExt as _, stream};
use http_body_util::StreamBody;
use hyper::body::Frame;
use hyper_util::rt::{TokioExecutor, TokioIo};
use serde_json::{Value, json};
use syncline::api::ExceptionQuery;
use syncline::node::Node;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::polls::until;
use super::{build_node, files, scan_event, send, send_to};
use crate::support::net::client;
use crate::support::{PATIENCE, delegate_to_own_process};

/// Timeouts so long that they never end an attack during a test.
const PATIENT: [&str; 2] = ["http.header_timeout=10m", "http.request_timeout=10m"];

/// Runs `attack` against a node with small limits and long timeouts.
async fn node(more: &[&str], attack: impl AsyncFnOnce(&Node)) {
    let directory = tempfile::tempdir().unwrap();
    let set: Vec<_> = PATIENT.iter().chain(more).copied().collect();
    let node = build_node(directory.path(), &files()).set(&set).start().await;
    attack(&node).await;
    node.crash().await;
}

/// Sends messages one after the other, each on a connection of its own.
async fn messages_are_answered(node: &Node) {
    for number in 0..10 {
        let mut body = scan_event(&format!("P{number}"), "depot");
        // Every other body is too long to arrive together with its headers.
        body["remark"] = Value::from("x".repeat(number % 2 * 200_000));
        let began = tokio::time::Instant::now();
        let sent = timeout(PATIENCE, send(node, &format!("m{number}"), &body)).await;
        assert_eq!(sent.expect("it is answered while the attack lasts"), 200, "message {number}");
        eprintln!("message {number} is answered after {:?}", began.elapsed());
    }
}

async fn connect(node: &Node, said: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(node.address()).await.unwrap();
    stream.write_all(said).await.unwrap();
    stream
}

/// Returns the start of a request that announces `length` bytes of body and contains `sent` of them.
fn make_partial_request(path: &str, length: usize, sent: usize) -> Vec<u8> {
    let head = format!(
        "POST {path} HTTP/1.1\r\nHost: here\r\nIdempotency-Key: k\r\nContent-Type: application/cloudevents+json\r\nContent-Length: {length}\r\n\r\n"
    );
    [head.into_bytes(), vec![b'x'; sent]].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn announced_bodies_that_never_arrive_use_no_room() {
    if delegate_to_own_process() {
        return;
    }
    node(&[], async |node| {
        let mut attackers = Vec::new();
        for path in ["/hooks/scanner", "/hooks/nobody", "/v1/commands", "/v1/events"] {
            for sent in [0, 1] {
                for _ in 0..25 {
                    attackers.push(connect(node, &make_partial_request(path, 1_047_552, sent)).await);
                }
            }
        }
        messages_are_answered(node).await;
        // A body that stalls is dropped long before the request times out.
        let mut answer = vec![0; 12];
        let slow = attackers.get_mut(25).unwrap();
        timeout(PATIENCE, slow.read_exact(&mut answer)).await.expect("it is answered").unwrap();
        assert_eq!(answer, b"HTTP/1.1 408");
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unfinished_bodies_lose_their_room_first() {
    if delegate_to_own_process() {
        return;
    }
    let small = ["http.body_max=1MiB", "limits.in_flight_bytes=4MiB", "http.body_rate_min=1B"];
    node(&small, async |node| {
        let attack = async {
            let mut attackers = Vec::new();
            for _ in 0..30 {
                attackers
                    .push(connect(node, &make_partial_request("/hooks/scanner", 1_000_000, 900_000)).await);
            }
            std::future::pending::<()>().await;
        };
        let is_full = async || {
            let answer = client().get(format!("http://{}/metrics", node.address())).send().await.unwrap();
            answer.text().await.unwrap().contains("syncline_room_full_total{room=\"arriving\"}").then_some(())
        };
        tokio::select! {
            () = attack => {}
            () = async {
                until("the metric of the full room", is_full).await;
                messages_are_answered(node).await;
            } => {}
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_of_one_connection_take_no_room_either() {
    node(&[], async |node| {
        let stream = TcpStream::connect(node.address()).await.unwrap();
        let (mut client, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
        let connection = tokio::spawn(connection);
        for _ in 0..100 {
            let byte = Ok::<_, Infallible>(Frame::data(Bytes::from_static(b"x")));
            let body = StreamBody::new(stream::iter([byte]).chain(stream::pending()));
            let request = http::Request::post(format!("http://{}/hooks/scanner", node.address()))
                .header("content-length", "1047552")
                .body(body)
                .unwrap();
            tokio::spawn(client.send_request(request));
        }
        messages_are_answered(node).await;
        connection.abort();
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_connections_are_closed_to_make_room() {
    // The bytes that each attacker sends before it falls silent: nothing, half a request, a whole request whose
    // response it does not read, or an endless body.
    let asks = b"GET /console.css HTTP/1.1\r\nHost: here\r\n\r\n";
    let habits: [(&str, Vec<u8>); 5] = [
        ("silent", Vec::new()),
        ("slow headers", b"POST /hooks/scanner HTTP/1.1\r\nX-Slow: ".to_vec()),
        ("deaf", asks.repeat(200)),
        ("slow body", make_partial_request("/hooks/scanner", 1_000, 0)),
        ("half a preface", b"PRI * HTTP/2.0\r\n".to_vec()),
    ];
    for (habit, said) in habits {
        node(&["http.connections_max=16"], async |node| {
            let mut attackers = Vec::new();
            for _ in 0..100 {
                attackers.push(timeout(PATIENCE, connect(node, &said)).await.expect(habit));
            }
            messages_are_answered(node).await;
        })
        .await;
    }
}

/// Adds a second source whose mapping compares two lists, of a length that the sender chooses.
fn files_with_comparison() -> syncline::integration::Files {
    let mut files = files();
    let source = files["sources/scanner.yaml"]
        .replace("source: scanner", "source: counter")
        .replace("dec(body.weight)", "size(body.items.filter(a, !body.gone.exists(b, b == a)))");
    files.insert("sources/counter.yaml".to_owned(), source);
    files
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_that_would_take_minutes_to_map_are_quarantined_and_acknowledged() {
    let directory = tempfile::tempdir().unwrap();
    let node = build_node(directory.path(), &files_with_comparison()).set(&PATIENT).start().await;
    let (items, gone): (Vec<i64>, Vec<i64>) = ((0..7_000).collect(), (10_000..17_000).collect());
    let bomb = json!({"type": "seen", "parcel": "P", "at": "depot", "items": items, "gone": gone});
    let ids: Vec<_> = (0..4).map(|number| format!("bomb-{number}")).collect();
    let bombs = async {
        let first = send_to(&node, "counter", "bomb-0", &bomb).await;
        let more = futures::future::join_all(ids.iter().map(|id| send_to(&node, "counter", id, &bomb))).await;
        assert!(
            first == 200 && more.iter().all(|status| *status == 200),
            "its sender would send it again: {more:?}"
        );
    };
    tokio::join!(bombs, messages_are_answered(&node));
    let open = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
    assert_eq!(open.len(), ids.len(), "{open:?}");
    assert!(open.iter().all(|open| open.summary.contains("too many steps")), "{open:?}");
    assert!(node.stop().await);
}
