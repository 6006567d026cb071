//! Tests a whole node over its real store and real HTTP: acknowledged messages survive a stop and a crash.

mod activity;
mod approvals;
mod attacks;
mod backlogs;
mod balances;
mod batches;
mod blobs;
mod boards;
mod canaries;
mod catalog;
mod close;
mod decisions;
mod documents;
mod evidence;
mod figures;
mod files;
mod formats;
mod home;
mod inbox;
mod links;
mod notices;
mod parts;
mod places;
mod polls;
mod queues;
mod reconciliations;
mod retries;
mod rights;
mod search;
mod sight;
mod spreadsheets;
mod stalls;
mod tie_outs;
mod upkeep;
mod versions;

use std::path::Path;

use serde_json::{Value, json};
use syncline::api::{ExceptionQuery, InterventionRequest, Principal, Refusal};
use syncline::integration::Files;
use syncline::node::Node;
use syncline_actors::id::EntityId;

use crate::support::SECRET;
use crate::support::net::{client, nowhere};
use crate::support::node::{NodeBuilder, Sender};

/// The user and password of senders that sign nothing.
const CREDENTIALS: &str = "partner:hush";

const PROCESS: &str = r#"
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: post-desk}
initial: new
fields: {seen: list, weight: number}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.drop: {is: command}
effects: {}
states:
  new:
    on:
      parcel.seen:
        set: {seen: "[data.at]", weight: "dec(data.weight)"}
        to: moving
  moving:
    waits_for: [parcel.seen, parcel.drop]
    on:
      parcel.seen: {set: {seen: "parcel.seen + [data.at]"}}
      parcel.drop: {to: dropped}
  dropped: {end: cancelled}
"#;

const SOURCE: &str = r#"
source: scanner
owner: {team: post, escalate: post-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: parcel.seen
        to: {process: parcel, key: "body.parcel"}
        correlation: "default(body.flow, body.parcel)"
        map: {at: "body.at", weight: "dec(body.weight)"}
"#;

const SCHEMA: &str =
    r#"{"type": "object", "required": ["parcel", "at"], "properties": {"at": {"type": "string"}}}"#;

fn files() -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/parcel.yaml", PROCESS),
        file("sources/scanner.yaml", SOURCE),
        file("schemas/seen.json", SCHEMA),
    ])
}

/// Describes a node that has the secrets which the files of these tests name.
fn build_node(directory: &Path, files: &Files) -> NodeBuilder {
    NodeBuilder::new(directory, files)
        .env("SCANNER_SECRET", SECRET)
        .env("PARTNER_SECRET", CREDENTIALS)
        .env("NOTICE_KEY", "91d1c5b5b1e09b1c5a77")
        .env("ERP_URL", &nowhere())
}

async fn start(directory: &Path, files: Files) -> Node {
    build_node(directory, &files).start().await
}

/// Posts a signed webhook and returns the status.
async fn send(node: &Node, id: &str, body: &Value) -> u16 {
    send_to(node, "scanner", id, body).await
}

async fn send_to(node: &Node, source: &str, id: &str, body: &Value) -> u16 {
    post(node, source, id, body.to_string()).await
}

/// Like `send`, for a body that need not be JSON.
async fn send_text(node: &Node, id: &str, body: String) -> u16 {
    post(node, "scanner", id, body).await
}

async fn post(node: &Node, source: &str, id: &str, body: String) -> u16 {
    Sender { source, preset: "standard-webhooks", secret: SECRET }
        .post(node, &[("webhook-id", id)], body)
        .await
}

fn scan_event(parcel: &str, at: &str) -> Value {
    json!({"type": "seen", "parcel": parcel, "at": at, "weight": "1.250"})
}

async fn fields(node: &Node, id: &str) -> Option<String> {
    match node.operate().entity(&EntityId::parse(id).unwrap()).await {
        Ok(entity) => Some(entity.fields.get().to_owned()),
        Err(Refusal::NotFound(_)) => None,
        Err(other) => panic!("{other}"),
    }
}

#[tokio::test]
async fn acknowledged_messages_survive_a_stop_and_a_crash() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files()).await;
    assert_eq!(send(&node, "m1", &scan_event("P 1/ü", "depot")).await, 200);
    assert!(node.stop().await, "everything ends in time");

    let node = start(directory.path(), files()).await;
    let one = r#"{"seen":["depot"],"weight":1.250}"#;
    assert_eq!(fields(&node, "parcel/P 1/ü").await.as_deref(), Some(one));
    assert_eq!(
        send(&node, "m1", &scan_event("P 1/ü", "depot")).await,
        200,
        "a duplicate is acknowledged too"
    );
    assert_eq!(send(&node, "m2", &scan_event("P 1/ü", "van")).await, 200);
    node.crash().await;

    let node = start(directory.path(), files()).await;
    let two = r#"{"seen":["depot","van"],"weight":1.250}"#;
    assert_eq!(fields(&node, "parcel/P 1/ü").await.as_deref(), Some(two));
    let id = EntityId::parse("parcel/P 1/ü").unwrap();
    let timeline = node.operate().timeline(&id, 1, 10).await.unwrap();
    let messages: Vec<_> = timeline.items.iter().map(|entry| &*entry.message_id).collect();
    assert_eq!(messages, ["m1", "m2"]);
    let other = json!({"type": "seen", "parcel": "P2", "at": "van", "weight": "1", "flow": "P 1/ü"});
    assert_eq!(send(&node, "m3", &other).await, 200);
    let flow = node.operate().search("P 1/ü", 10).await.unwrap();
    let flow: Vec<_> = flow.items.iter().map(|found| &*found.id).collect();
    assert_eq!(flow, ["parcel/P 1/ü", "parcel/P2"], "both are of one flow");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_message_that_is_not_understood_waits_until_the_mapping_is_fixed() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files()).await;
    let body = json!({"type": "seen", "parcel": "P1", "at": "depot", "grams": "1250"});
    assert_eq!(send(&node, "m1", &body).await, 200, "it is authentic, so it is kept and acknowledged");
    assert_eq!(fields(&node, "parcel/P1").await, None);
    let operate = node.operate();
    let open = operate.exceptions(&ExceptionQuery::default()).await.unwrap().items;
    let [exception] = &open[..] else { panic!("{open:?}") };
    for (kind, class, source, told) in [
        (None, Some("quarantine"), Some("scanner"), ""),
        (Some("quarantine"), None, None, ""),
        (None, Some("hold"), None, "none"),
        (Some("parcel"), None, None, "none"),
        (None, Some("held"), None, "there is no class of exceptions `held`; there are: hold, dead_letter,"),
        (Some("parsel"), None, None, "there is no process `parsel`; there are: "),
        (None, None, Some("scaner"), "there is no source `scaner`; there are: scanner"),
        (None, Some("hold"), Some("scanner"), "only messages in quarantine have a source"),
    ] {
        let [kind, class, source] = [kind, class, source].map(|name| name.map(str::to_owned));
        let query = ExceptionQuery { kind, class, source, ..ExceptionQuery::default() };
        match operate.exceptions(&query).await {
            Ok(page) => assert_eq!(page.items.is_empty(), told == "none", "{query:?}"),
            Err(refusal) => {
                let said = refusal.to_string();
                assert!(!told.is_empty() && said.contains(told), "{query:?}: {said}");
            }
        }
    }
    assert!(exception.summary.contains("weight"), "{}", exception.summary);
    let ask = || InterventionRequest {
        id: exception.id.clone(),
        reason: "try".into(),
        ..InterventionRequest::default()
    };
    let who = Principal::from("ana");
    let refused = operate.retry(&who, ask()).await.unwrap_err();
    assert!(matches!(&refused, Refusal::Conflict(why) if why.contains("still not understood")), "{refused}");
    assert!(node.stop().await);
    drop(operate);

    let mut mended = files();
    let source = mended.get_mut("sources/scanner.yaml").unwrap();
    *source =
        source.replace("weight: \"dec(body.weight)\"", "weight: \"dec(default(body.weight, body.grams))\"");
    let node = start(directory.path(), mended).await;
    let operate = node.operate();
    let released = operate.retry(&who, ask()).await.unwrap();
    assert_eq!((&*released.status, released.problem), ("released", None));
    assert_eq!(fields(&node, "parcel/P1").await.as_deref(), Some(r#"{"seen":["depot"],"weight":1250}"#));
    assert!(operate.exceptions(&ExceptionQuery::default()).await.unwrap().items.is_empty());
    assert_eq!(send(&node, "m1", &body).await, 200);
    assert_eq!(fields(&node, "parcel/P1").await.as_deref(), Some(r#"{"seen":["depot"],"weight":1250}"#));
    node.stop().await;
}

/// Sends a request and returns its status and its body, if that is JSON.
async fn ask(request: reqwest::RequestBuilder) -> (u16, Value) {
    let answer = request.send().await.unwrap();
    let status = answer.status().as_u16();
    (status, serde_json::from_slice(&answer.bytes().await.unwrap()).unwrap_or_default())
}

/// Posts a `parcel.seen` event to the API.
async fn post_scan(node: &Node, id: &str, subject: &str) -> (u16, Value) {
    let event = json!({"specversion": "1.0", "id": id, "source": "/hub", "type": "parcel.seen", "subject": subject,
        "data": {"at": "depot", "weight": "1"}});
    let request = client().post(format!("http://{}/v1/events", node.address()));
    ask(request.header("content-type", "application/cloudevents+json").body(event.to_string())).await
}

const EU: [&str; 2] = ["cluster.region=eu", "cluster.regions=[\"eu\"]"];

#[tokio::test]
async fn an_entity_bound_to_a_region_is_reachable_through_every_entry_point() {
    let directory = tempfile::tempdir().unwrap();
    let mut files = files();
    let source = files.get_mut("sources/scanner.yaml").unwrap();
    // As docs/reference/sources.md shows it.
    let key = "\"'@' + (body.country in ['US', 'CA'] ? 'us' : 'eu') + ':' + body.parcel\"";
    *source = source.replace("\"body.parcel\"}", &format!("{key}}}"));
    let node = build_node(directory.path(), &files).set(&EU).start().await;
    let body = |country| json!({"type": "seen", "parcel": "4711", "at": "depot", "weight": "1.250", "country": country});
    assert_eq!(send(&node, "m1", &body("IT")).await, 200);
    assert_eq!(send(&node, "m1", &body("CA")).await, 422, "that region is not served");
    assert_eq!(post_scan(&node, "e1", "parcel/@eu:4711").await.0, 200);
    let http = client();
    for path in ["/v1/entities/parcel/@eu:4711", "/v1/entities/parcel/%40eu%3A4711"] {
        let (status, entity) = ask(http.get(format!("http://{}{path}", node.address()))).await;
        assert_eq!((status, &entity["id"], &entity["seq"]), (200, &json!("parcel/@eu:4711"), &json!(2)));
    }
    for path in ["/entities/parcel/@eu:4711", "/entities/parcel/%40eu%3A4711"] {
        let page = http.get(format!("http://{}{path}", node.address())).send().await.unwrap();
        assert_eq!(page.status(), 200);
        assert!(page.text().await.unwrap().contains("Parcel 4711"));
    }
    let found = node.operate().search("@eu:4711", 10).await.unwrap();
    assert_eq!(found.items.iter().map(|found| &*found.id).collect::<Vec<_>>(), ["parcel/@eu:4711"]);
    let list = format!("http://{}/v1/entities/parcel?after=@eu:4710", node.address());
    assert_eq!(ask(http.get(list)).await.1["items"][0]["id"], "parcel/@eu:4711");
    let command = json!({"entity": "parcel/@eu:4711", "command": "parcel.drop"}).to_string();
    let commands = format!("http://{}/v1/commands", node.address());
    let (status, outcome) = ask(http.post(&commands).header("idempotency-key", "k1").body(command)).await;
    assert_eq!((status, &outcome["status"]), (200, &json!("dropped")));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_message_for_an_unserved_region_is_refused_at_every_entry_point_and_not_stored() {
    let directory = tempfile::tempdir().unwrap();
    let node = build_node(directory.path(), &files()).set(&EU).start().await;
    assert_eq!(send(&node, "m1", &scan_event("@us:1", "depot")).await, 422);
    let (status, problem) = post_scan(&node, "e1", "parcel/@us:1").await;
    assert_eq!((status, &problem["type"]), (422, &json!("https://syncline.dev/problems#region")));
    let why = "region `us` is not served here; list it in `cluster.regions` and start a node with `cluster.region` of that name";
    assert_eq!(problem["detail"], why);
    let command = json!({"entity": "parcel/@us:1", "command": "parcel.drop"}).to_string();
    let commands = client().post(format!("http://{}/v1/commands", node.address()));
    let (status, problem) = ask(commands.header("idempotency-key", "k1").body(command)).await;
    assert_eq!((status, &problem["type"]), (422, &json!("https://syncline.dev/problems#region")));
    let (status, problem) = post_scan(&node, "e2", "parcel/@us").await;
    assert_eq!((status, &problem["type"]), (400, &json!("https://syncline.dev/problems#malformed")));
    assert!(problem["detail"].as_str().unwrap().contains("write `@eu:4711`"), "{problem}");
    for kind in ["parcel", "quarantine"] {
        assert_eq!(node.operate().entities(kind, None, 10).await.unwrap().items.len(), 0, "{kind}");
    }
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_message_from_a_regional_source_is_quarantined_in_that_region() {
    let directory = tempfile::tempdir().unwrap();
    let mut bound = files();
    let source = bound.get_mut("sources/scanner.yaml").unwrap();
    *source = source.replace("preset:", "region: eu\npreset:");
    let refused = build_node(directory.path(), &bound).try_start().await.unwrap_err();
    assert!(
        refused.is_input() && refused.to_string().contains("source `scanner` is in region `eu`"),
        "{refused}"
    );
    let node = build_node(directory.path(), &bound).set(&EU).start().await;
    assert_eq!(send(&node, "m1", &json!({"type": "lost"})).await, 200);
    let kept = node.operate().entities("quarantine", None, 10).await.unwrap().items;
    assert!(kept.len() == 1 && kept[0].id.starts_with("quarantine/@eu:schema:"), "{kept:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_node_that_does_not_list_a_region_of_the_store_does_not_start() {
    let directory = tempfile::tempdir().unwrap();
    assert!(build_node(directory.path(), &files()).set(&EU).start().await.stop().await);
    let refused = build_node(directory.path(), &files()).try_start().await.unwrap_err();
    assert!(refused.is_input(), "{refused}");
    assert!(refused.to_string().contains("`cluster.regions`: `eu` was served before"), "{refused}");
    assert!(build_node(directory.path(), &files()).set(&EU).start().await.stop().await);
}
