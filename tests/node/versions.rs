//! A running order keeps the functions with which it began, whatever the files say later.

use std::path::Path;

use serde_json::json;
use syncline::integration::{self, Files};
use syncline::node::Node;
use syncline_actors::id::EntityId;

use super::{build_node, files, send, start};

const FILE: &str = "processes/order.yaml";

/// Books an order, and books it again whenever its digest changes.
const ORDER: &str = r"
process: order
version: 1
owner: {team: post, escalate: post-desk}
initial: new
fields: {digest: text}
messages:
  order.seen: {is: event, starts: true}
effects:
  book: {call: erp.book, failure: exception}
states:
  new:
    on:
      order.seen: {set: {digest: order_digest(data)}, call: [book], to: booked}
  booked:
    waits_for: [order.seen]
    on:
      order.seen:
        - {when: data.at == 'home', to: done}
        - {when: order_digest(data) != order.digest, set: {digest: order_digest(data)}, call: [book]}
        - {to: booked}
  done: {end: completed}
";

/// Nothing listens there, so each call stays pending.
const ERP: &str = r#"
connector: erp
owner: {team: post, escalate: post-desk}
base_url: {ref: "env:ERP_URL"}
allow_private: true
auth: {scheme: none}
operations: {book: {method: PUT, path: /orders}}
"#;

const DIGEST: &str = "string(report.weight)";
const EDITED: &str = "string(report.weight) + report.at";

fn build_files(version: u32, digest: &str) -> Files {
    let mut files = files();
    files.remove("processes/parcel.yaml");
    let function =
        format!("functions: {{order_digest: {{takes: {{report: map}}, returns: text, is: {digest}}}}}");
    let added = [
        ("sources/scanner.yaml", files["sources/scanner.yaml"].replace(": parcel", ": order")),
        (FILE, ORDER.replace("version: 1", &format!("version: {version}"))),
        ("connectors/erp.yaml", ERP.to_owned()),
        ("functions/orders.yaml", function),
    ];
    files.extend(added.map(|(name, text)| (name.to_owned(), text)));
    files
}

fn build_untyped(digest: &str) -> Files {
    let mut files = build_files(1, digest);
    files.remove("functions/orders.yaml");
    files.insert("expressions/orders.yaml".into(), format!("expressions:\n  order_digest(report): {digest}"));
    files
}

/// Reports an order, and returns the number of calls that it has made so far.
async fn report(node: &Node, key: &str, at: &str) -> usize {
    let body = json!({"type": "seen", "parcel": key, "at": at, "weight": "2"});
    assert_eq!(send(node, &format!("{key}-{at}"), &body).await, 200);
    node.operate().entity(&EntityId::new("order", key).unwrap()).await.unwrap().pending.len()
}

async fn restart_and_report(directory: &Path, files: Files, at: &str) -> usize {
    let node = start(directory, files).await;
    let calls = report(&node, "old", at).await;
    node.crash().await;
    calls
}

#[tokio::test]
async fn editing_a_function_makes_no_call_for_a_running_order() {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(restart_and_report(directory.path(), build_files(1, DIGEST), "a").await, 1);
    assert_eq!(restart_and_report(directory.path(), build_files(2, EDITED), "b").await, 1);

    let mut kept = build_files(2, EDITED);
    kept.insert("processes/order.v1.yaml".into(), ORDER.into());
    let node = start(directory.path(), kept).await;
    assert_eq!(report(&node, "old", "c").await, 1);
    assert_eq!([report(&node, "new", "a").await, report(&node, "new", "b").await], [1, 2]);
    node.crash().await;

    let refusal = build_node(directory.path(), &build_files(1, EDITED)).try_start().await.unwrap_err();
    assert!(refusal.to_string().contains("has changed in function `order_digest`"), "{refusal}");
}

#[tokio::test]
async fn a_version_with_named_expressions_follows_their_edits_unless_its_file_is_sealed() {
    let (directory, first) = (tempfile::tempdir().unwrap(), build_untyped(DIGEST));
    let catalog = integration::read(&first, "").integration.unwrap().catalog;
    let process = catalog.newest("order").unwrap();
    assert_eq!(*process.text, first[FILE]);
    assert_eq!(restart_and_report(directory.path(), first, "a").await, 1);

    let mut sealed = build_files(2, EDITED);
    sealed.insert("processes/order.v1.yaml".into(), process.to_sealed_text());
    assert_eq!(restart_and_report(directory.path(), sealed, "b").await, 1);
    assert_eq!(restart_and_report(directory.path(), build_untyped(EDITED), "c").await, 2);
}
