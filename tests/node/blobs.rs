//! The example in config/examples/scans, over a real node and real HTTP: files are stored once, passed by reference and streamed out.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::routing::post;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde_json::json;
use syncline::api::{ExceptionInfo, ExceptionQuery};
use syncline::clock::{Clock as _, SystemClock};
use syncline::integration::{self, Files};
use syncline::journal::SharedJournal;
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::node::Node;
use syncline::outbox::wire::HttpWire;
use syncline_actors::blob::Blob;
use syncline_actors::id::EntityId;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use super::{build_node, fields, start};
use crate::support::net::client;

const AS_JSON: (&str, &str) = ("kind: multipart", "kind: json");
const WITHIN: Duration = Duration::from_mins(1);

/// Returns a file of three chunks that differ, larger than `http.body_max`.
fn make_scan() -> Blob {
    Blob::new((0..300_000_u32).flat_map(u32::to_le_bytes).collect(), None, None)
}

/// Starts an archive whose stamp is a `!`. Returns the example with `changes`, and the bodies that are uploaded to the archive.
async fn start_archive(changes: &[(&str, &str)]) -> (Files, UnboundedReceiver<Bytes>) {
    let (uploaded, uploads) = unbounded_channel();
    let routes = Router::new()
        .route("/stamps", post(|body: Bytes| async move { [&body[..], b"!"].concat() }))
        .route("/documents", post(move |body: Bytes| async move { drop(uploaded.send(body)) }))
        .layer(DefaultBodyLimit::disable());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { axum::serve(listener, routes).await });
    let mut files =
        integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/scans"))
            .unwrap();
    for (old, new) in changes.iter().chain(&[("127.0.0.1:7300", &*address), ("MAILROOM_", "PARTNER_")]) {
        let text = files.values_mut().find(|text| text.contains(old)).expect(old);
        *text = text.replace(old, new);
    }
    (files, uploads)
}

async fn send(node: &Node, body: impl Into<reqwest::Body>) -> u16 {
    let request = client().post(format!("http://{}/hooks/mailroom", node.address()));
    request.basic_auth("partner", Some("hush")).body(body).send().await.unwrap().status().as_u16()
}

fn write_form(id: &str, scan: &Blob) -> Vec<u8> {
    let part = "--cut\r\nContent-Disposition: form-data; name=";
    let head = format!(
        "{part}\"id\"\r\n\r\n{id}\r\n{part}\"type\"\r\n\r\nscanned\r\n{part}\"scan\"; filename=\"a.html\"\r\nContent-Type: text/html\r\n\r\n"
    );
    [head.as_bytes(), &scan.content, b"\r\n--cut--\r\n"].concat()
}

async fn download(node: &Node, id: &str, scan: &Blob) -> reqwest::Response {
    client()
        .get(format!("http://{}/v1/entities/scan/{id}/files/{}", node.address(), scan.reference.hash))
        .send()
        .await
        .unwrap()
}

async fn count_evidence_bytes(node: &Node, id: &EntityId) -> usize {
    node.operate().timeline(id, 1, 100).await.unwrap().items.iter().map(|entry| entry.evidence_bytes).sum()
}

async fn wait_for_exception(node: &Node) -> ExceptionInfo {
    wait_for_reason(node, "").await
}

async fn retry(node: &Node, open: &ExceptionInfo) {
    let request = client().post(format!("http://{}/v1/exceptions/retry", node.address()));
    let answer = request.json(&json!({"id": open.id, "reason": "corrected"})).send().await.unwrap();
    assert_eq!(answer.status(), 200, "{:?}", answer.text().await);
}

async fn wait_for_reason(node: &Node, reason: &str) -> ExceptionInfo {
    let opened = async {
        loop {
            if let Some(open) =
                node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.pop()
                && serde_json::to_string(&open).unwrap().contains(reason)
            {
                return open;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(WITHIN, opened).await.expect("an exception opens")
}

/// Waits for an upload, and checks that it has the scan, plain and stamped.
async fn expect_upload(uploads: &mut UnboundedReceiver<Bytes>, scan: &Blob) {
    let body = tokio::time::timeout(WITHIN, uploads.recv()).await.expect("the scan is archived").unwrap();
    for end in [&b"\r\n--part-"[..], b"!\r\n--part-"] {
        let part = [b"\r\n\r\n", &scan.content[..], end].concat();
        assert!(body.windows(part.len()).any(|window| window == part));
    }
}

#[tokio::test]
async fn a_file_is_stored_once_survives_a_crash_and_arrives_unchanged() {
    let ((files, mut uploads), scan) = (start_archive(&[]).await, make_scan());
    assert_eq!(integration::read(&files, "").problems.to_string(), "");
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files.clone()).await;
    let both = tokio::join!(send(&node, write_form("S-1", &scan)), send(&node, write_form("S-2", &scan)));
    assert_eq!(both, (200, 200));
    node.crash().await;

    let node = start(directory.path(), files).await;
    expect_upload(&mut uploads, &scan).await;
    assert_eq!(send(&node, write_form("S-3", &scan)).await, 200);
    let mut stored = 0;
    for index in 0..3 {
        stored += count_evidence_bytes(&node, &scan.reference.locate_chunk(None, index).unwrap()).await;
    }
    assert_eq!(stored, scan.content.len());
    assert!(count_evidence_bytes(&node, &EntityId::parse("scan/S-1").unwrap()).await < 500);

    let file = download(&node, "S-2", &scan).await;
    assert_eq!(file.headers()["content-type"], "application/octet-stream", "a browser does not run it");
    assert_eq!(Blob::new(file.bytes().await.unwrap(), None, None).reference, scan.reference);
    assert_eq!(send(&node, write_form("S-4", &Blob::new(Bytes::new(), None, None))).await, 200);
    assert_eq!(download(&node, "S-4", &scan).await.status(), 404, "it is the file of other records");
    assert!(node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.is_empty());
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_large_body_waits_in_quarantine_and_is_replayed_with_its_file() {
    let (files, _) =
        start_archive(&[("{kind: multipart, blobs: [scan]}", "json"), ("body.id", "body.number")]).await;
    let (directory, scan) = (tempfile::tempdir().unwrap(), make_scan());
    let node = start(directory.path(), files).await;
    let body = json!({"id": "S-1", "type": "scanned", "scan": STANDARD.encode(&scan.content)});
    assert_eq!(send(&node, body.to_string()).await, 200);
    let open = wait_for_exception(&node).await;
    assert!(count_evidence_bytes(&node, &EntityId::parse(&open.entity).unwrap()).await < 500);
    node.crash().await;

    let (files, mut uploads) = start_archive(&[AS_JSON]).await;
    let node = start(directory.path(), files).await;
    retry(&node, &open).await;
    expect_upload(&mut uploads, &scan).await;
    assert!(fields(&node, "scan/S-1").await.unwrap().len() < 500);
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_call_gets_a_file_in_base64_if_it_asks_for_that() {
    let changes =
        [("    format: multipart\n", ""), ("original: input.original", "original: input.original.base64")];
    let (files, mut uploads) = start_archive(&changes).await;
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files).await;
    assert_eq!(send(&node, write_form("S-1", &Blob::new("%PDF".into(), None, None))).await, 200);
    let body = tokio::time::timeout(WITHIN, uploads.recv()).await.unwrap().unwrap();
    assert_eq!(serde_json::from_slice::<serde_json::Value>(&body).unwrap()["original"], "JVBERg==");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_file_that_is_missing_or_cut_off_becomes_an_exception() {
    let missing = json!({"blob": "0".repeat(64), "size": i64::MAX});
    for (scan, reason) in [(missing, "is not stored"), (json!("JVBERg=="), "response_max")] {
        let (files, _) = start_archive(&[AS_JSON, ("25000000", "3")]).await;
        let directory = tempfile::tempdir().unwrap();
        let node = start(directory.path(), files).await;
        assert_eq!(send(&node, json!({"id": "S-1", "type": "scanned", "scan": scan}).to_string()).await, 200);
        if scan.is_object() {
            // A sender's own reference counts only after a person has allowed it.
            retry(&node, &wait_for_reason(&node, "a stored file that it did not bring").await).await;
        }
        wait_for_reason(&node, reason).await;
        assert!(node.stop().await);
    }
}

#[tokio::test]
async fn an_expired_file_is_stored_anew_when_it_arrives_again() {
    let ((files, mut uploads), scan) = (start_archive(&[]).await, make_scan());
    let directory = tempfile::tempdir().unwrap();
    let journal: SharedJournal =
        Arc::new(Redb::open(directory.path().join("j.redb"), RedbOptions::default()).unwrap());
    let wire = Arc::new(HttpWire::new().unwrap());
    let node = build_node(directory.path(), &files).wire(wire).journal(Some(journal.clone())).start().await;
    for id in ["S-1", "S-2"] {
        assert_eq!(send(&node, write_form(id, &scan)).await, 200);
        expect_upload(&mut uploads, &scan).await;
        assert_eq!(download(&node, "S-1", &scan).await.status(), 200);
        journal.compact(SystemClock.now(), SystemClock.now().plus(WITHIN)).await.unwrap();
        assert_eq!(download(&node, "S-1", &scan).await.status(), 404, "after {id}");
    }
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_source_accepts_no_more_than_its_limit_and_the_limit_must_fit_the_node() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), start_archive(&[("20 MiB", "1 KiB")]).await.0).await;
    assert_eq!(send(&node, vec![b' '; 1025]).await, 413);
    assert!(node.stop().await);
    let refused =
        build_node(directory.path(), &start_archive(&[("20 MiB", "33 MiB")]).await.0).try_start().await;
    assert!(refused.unwrap_err().to_string().contains("limits.in_flight_bytes"));
}

#[tokio::test]
async fn a_masked_file_cannot_be_downloaded_from_quarantine() {
    for (field, status) in
        [("original: map, file: map", 200), ("original: map, file: {type: map, mask: true}", 404)]
    {
        let changes =
            [("{kind: multipart, blobs: [scan]}", "blob"), ("body.scan", "body"), ("original: map", field)];
        let (directory, scan) = (tempfile::tempdir().unwrap(), Blob::new("%PDF".into(), None, None));
        let node = start(directory.path(), start_archive(&changes).await.0).await;
        assert_eq!(send(&node, scan.content).await, 200);
        let entity = wait_for_exception(&node).await.entity;
        let url = format!("http://{}/v1/entities/{entity}/files/{}", node.address(), scan.reference.hash);
        assert_eq!(client().get(url).send().await.unwrap().status(), status, "{field}");
        assert!(node.stop().await);
    }
}
