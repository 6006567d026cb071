//! Watched folders on a whole node: every row is applied once despite crashes, and no file is moved before it
//! is stored.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use syncline::api::ExceptionQuery;
use syncline::integration::Files;
use syncline::node::Node;
use syncline::node::wires::SystemWire;

use super::polls::until;
use super::{PROCESS, SCHEMA, build_node, fields};

const CONNECTOR: &str = r#"
connector: depot
owner: {team: post, escalate: post-desk}
base_url: "file://FOLDER"
auth: {scheme: none}
operations:
  write_label: {put: "/labels/{input.name}.txt", body: input.text}
"#;

const SOURCE: &str = r#"
source: scans
owner: {team: post, escalate: post-desk}
watch: {connector: depot, folder: /in, files: "*.*", every: 1s, settled: 100ms}
batch: {message: seen}
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: parcel.seen
        to: {process: parcel, key: body.parcel}
        map: {at: body.at, weight: "dec(body.weight)"}
"#;

async fn start(directory: &Path, source: &str) -> Node {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let files = Files::from([
        file("processes/parcel.yaml", PROCESS),
        file("connectors/depot.yaml", &CONNECTOR.replace("FOLDER", directory.to_str().unwrap())),
        file("sources/scans.yaml", source),
        file("schemas/seen.json", SCHEMA),
    ]);
    fs::create_dir_all(directory.join("in")).unwrap();
    build_node(&directory.join("node"), &files).wire(Arc::new(SystemWire::new().unwrap())).start().await
}

async fn wait_for_file(path: &Path) {
    until(&path.display().to_string(), async || path.exists().then_some(())).await;
}

async fn list_exceptions(node: &Node) -> Vec<String> {
    let page = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap();
    page.items.into_iter().map(|open| open.summary).collect()
}

async fn list_parcels(node: &Node) -> Vec<(String, u64)> {
    let page = node.operate().entities("parcel", None, 10_000).await.unwrap();
    page.items.into_iter().map(|head| (head.id, head.seq)).collect()
}

#[tokio::test]
async fn each_row_of_a_file_is_stored_or_quarantined_with_its_line_and_the_file_is_archived() {
    let directory = tempfile::tempdir().unwrap();
    let (folder, archive) = (directory.path().join("in"), directory.path().join("in/archive"));
    let node = start(directory.path(), SOURCE).await;
    fs::write(folder.join("1.csv"), "parcel,parcel\nP-0,A\n").unwrap();
    let text = "parcel,at,weight\nP-1,A,1.10\nP-2,B\nP-3,C,x\nP-4,D,2\n";
    fs::write(folder.join("2.csv"), text).unwrap();
    fs::write(folder.join("3.ndjson"), r#"{"parcel":"P-5","at":"E","weight":"0.30"}"#).unwrap();
    wait_for_file(&archive.join("3.ndjson")).await;
    assert!(archive.join("2.csv").exists());
    assert!(folder.join("1.csv").exists(), "nothing of it could be read");
    let parcels = list_parcels(&node).await;
    assert_eq!(
        parcels.iter().map(|(id, _)| &**id).collect::<Vec<_>>(),
        ["parcel/P-1", "parcel/P-4", "parcel/P-5"]
    );
    let open = list_exceptions(&node).await.join("\n");
    for part in [
        "2.csv, line 3: it has 2 cells, but there are 3 columns",
        "1.csv: line 1, the column names: the column `parcel` is given twice",
    ] {
        assert!(open.contains(part), "{part}\n---\n{open}");
    }
    assert_eq!(open.lines().count(), 3, "{open}");
    // The same file comes again, under another name.
    fs::write(folder.join("4.csv"), text).unwrap();
    wait_for_file(&archive.join("4.csv")).await;
    assert_eq!(list_parcels(&node).await, parcels);
    let (again, others): (Vec<_>, Vec<_>) = list_exceptions(&node)
        .await
        .into_iter()
        .partition(|open| open.contains("4.csv: it equals an earlier file"));
    assert_eq!((again.len(), others.len()), (1, 3));
    // The broken one is corrected.
    fs::write(folder.join("1.csv"), "parcel,at,weight\nP-0,A,1\n").unwrap();
    wait_for_file(&archive.join("1.csv")).await;
    assert!(fields(&node, "parcel/P-0").await.is_some());
    let sources = node.operate().sources().await.unwrap().items;
    assert_eq!(sources[0].poll.as_ref().unwrap().call, "depot:/in/*.*");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_node_that_dies_in_the_middle_of_a_file_continues_it_and_duplicates_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), SOURCE).await;
    // Several parts, with few rows.
    let mut text = "parcel,at,weight,note\n".to_owned();
    for n in 0..900 {
        let _ = writeln!(text, "P-{n},A,1,{}", "x".repeat(2_000));
    }
    fs::write(directory.path().join("in/1.csv"), text).unwrap();
    until("some rows", async || (list_parcels(&node).await.len() > 300).then_some(())).await;
    node.crash().await;
    assert!(directory.path().join("in/1.csv").exists());
    let node = start(directory.path(), SOURCE).await;
    wait_for_file(&directory.path().join("in/archive/1.csv")).await;
    let parcels = list_parcels(&node).await;
    assert_eq!(parcels.len(), 900);
    assert!(parcels.iter().all(|(_, seq)| *seq == 1), "each is there once");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_file_may_be_one_message_or_a_list_in_any_format() {
    let directory = tempfile::tempdir().unwrap();
    let source = SOURCE.replace(
        "batch: {message: seen}",
        "format: {kind: xml, lists: [scan]}\nidentify: {each: \"json:/scans/scan\", id: [\"header:x-file-id\", \"json:/parcel\"], type: \"text:seen\"}",
    );
    let node = start(directory.path(), &source).await;
    let folder = directory.path().join("in");
    fs::write(folder.join("a.xml"), "<scans><scan><parcel>P-1</parcel><at>A</at><weight>1</weight></scan><scan><parcel>P-2</parcel><at>B</at><weight>2</weight></scan></scans>").unwrap();
    fs::write(folder.join("b.xml"), "<scans>\n<scan>").unwrap();
    wait_for_file(&folder.join("archive/b.xml")).await;
    assert_eq!(list_parcels(&node).await.len(), 2);
    let open = list_exceptions(&node).await;
    assert!(matches!(&open[..], [one] if one.contains("b.xml: ") && one.contains("line 2")), "{open:?}");
    assert!(node.stop().await);
}
