//! A team is notified of its exceptions by a real call, once, even after a crash, and again when all are
//! solved.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::api::{ExceptionQuery, InterventionRequest, Principal};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::id::EntityId;

use super::polls::until;
use super::{build_node, send};

const PROCESS: &str = r##"
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: "#post"}
initial: new
fields: {at: text, iban: {type: text, mask: true}}
messages:
  parcel.seen: {is: event, starts: true}
effects: {}
states:
  new:
    on:
      parcel.seen: {set: {at: data.at, iban: "'DE89370400440532013000'"}, to: lost}
  lost:
    hold:
      reason: "'the parcel of ' + masked(parcel.iban) + ' is lost at ' + parcel.at"
    on:
      retry: {to: found}
  found: {end: completed}
"##;

const CONNECTOR: &str = r##"
connector: pager
owner: {team: post, escalate: "#post"}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {base: 20ms, cap: 100ms, within: 1h, attempts_max: 1000}
operations:
  page:
    method: POST
    path: /page
    body: {to: input.to, text: input.text}
    idempotency: natural
"##;

const NOTICES: &str = r"
notices:
  call: pager.page
  with: {to: notice.to, text: notice.text}
  wait: 1s
  remind: 1h
";

/// A fake pager that records its messages. Refuses them while `refuses` is set.
#[derive(Debug, Default)]
struct Pager {
    sent: Mutex<Vec<String>>,
    refuses: Mutex<bool>,
}

#[async_trait]
impl Wire for Pager {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let body: Value = serde_json::from_slice(&request.body).unwrap_or_default();
        let refuses = *self.refuses.lock().unwrap();
        if !refuses {
            let text = |name: &str| body[name].as_str().unwrap_or_default().to_owned();
            self.sent.lock().unwrap().push(format!("{} {}", text("to"), text("text")));
        }
        let status = if refuses { 422 } else { 200 };
        Ok(WireResponse { status, headers: HeaderMap::new(), body: b"{}"[..].into(), cut: false })
    }
}

impl Pager {
    fn messages(&self) -> Vec<String> {
        self.sent.lock().unwrap().clone()
    }
}

async fn start(directory: &Path, pager: &Arc<Pager>) -> Node {
    let mut files: Files = super::files();
    files.insert("processes/parcel.yaml".into(), PROCESS.into());
    let source = files.get_mut("sources/scanner.yaml").unwrap();
    *source = source.replace(", weight: \"dec(body.weight)\"", "");
    files.insert("connectors/pager.yaml".into(), CONNECTOR.into());
    files.insert("notices/notices.yaml".into(), NOTICES.into());
    build_node(directory, &files).wire(pager.clone()).start().await
}

async fn retry_all(node: &Node) {
    let operate = node.operate();
    for open in operate.exceptions(&ExceptionQuery::default()).await.unwrap().items {
        let ask =
            InterventionRequest { id: open.id, reason: "found".into(), ..InterventionRequest::default() };
        operate.retry(&Principal::from("ana"), ask).await.unwrap();
    }
}

#[tokio::test]
async fn a_team_is_notified_once_even_after_a_crash_and_again_when_all_is_solved() {
    let (directory, pager) = (tempfile::tempdir().unwrap(), Arc::new(Pager::default()));
    let node = start(directory.path(), &pager).await;
    for parcel in ["P1", "P2"] {
        assert_eq!(send(&node, parcel, &json!({"type": "seen", "parcel": parcel, "at": "depot"})).await, 200);
    }
    let first = until("a message about both", async || pager.messages().first().cloned()).await;
    assert!(first.starts_with("#post New for post: 2 exceptions\n• 2 × parcel: the parcel of "), "{first}");
    assert!(first.ends_with("is lost at depot") && !first.contains("0532013"), "an IBAN is masked: {first}");
    node.crash().await;

    let node = start(directory.path(), &pager).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(pager.messages().len(), 1, "{:?}", pager.messages());
    retry_all(&node).await;
    let second = until("the end", async || pager.messages().get(1).cloned()).await;
    assert_eq!(second, "#post Solved: nothing waits for post any more");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_message_that_is_refused_is_an_exception_of_its_own() {
    let (directory, pager) = (tempfile::tempdir().unwrap(), Arc::new(Pager::default()));
    *pager.refuses.lock().unwrap() = true;
    let node = start(directory.path(), &pager).await;
    assert_eq!(send(&node, "m1", &json!({"type": "seen", "parcel": "P1", "at": "depot"})).await, 200);
    let entity = EntityId::parse("notice/post").unwrap();
    let operate = node.operate();
    let is_undelivered =
        async || operate.entity(&entity).await.ok().filter(|notice| notice.status == "undelivered");
    until("the exception", is_undelivered).await;
    let query = ExceptionQuery { kind: Some("notice".into()), ..ExceptionQuery::default() };
    let open = operate.exceptions(&query).await.unwrap().items;
    assert!(
        open.len() == 1 && open[0].summary.contains("a message to `#post` was not delivered"),
        "{open:?}"
    );
    assert!(node.stop().await);
}
