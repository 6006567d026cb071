//! The example in config/examples/csv, over a real node: a partner's file from Excel, read by the command.

use std::path::Path;

use serde_json::{Value, json};
use syncline::integration::{self, Files};
use syncline::node::Node;

use super::{fields, start};
use crate::support::program::syncline;

fn example() -> Files {
    integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/csv")).unwrap()
}

async fn import(node: &Node) -> Value {
    let mut program = syncline(["batch"]).into_async();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/csv/orders.csv");
    program.arg(file).args(["--source", "initech", "--output", "json"]);
    let ran = program.args(["--node", &format!("http://{}", node.address())]).output().await.unwrap();
    serde_json::from_slice(&ran.stdout).unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&ran.stderr)))
}

#[test]
fn the_example_has_no_problems() {
    assert_eq!(integration::read(&example(), "").problems.to_string(), "");
}

#[tokio::test]
async fn a_file_from_excel_becomes_orders_with_exact_numbers() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), example()).await;
    let report = import(&node).await;
    assert_eq!((&report["rows"], &report["accepted"]), (&json!(3), &json!(3)), "{report}");
    assert_eq!(report["read_as"], "windows-1252, `;` between cells, column names in line 4", "{report}");
    let order: Value = serde_json::from_str(&fields(&node, "purchase/B-1001-1").await.unwrap()).unwrap();
    let expected = json!({"product": "Stühle \"Größe M\" (für 5 €)", "quantity": 1250.5, "price": 12.50, "due": "2026-12-15"});
    assert_eq!(order, expected);
    let report = import(&node).await;
    assert_eq!(report["duplicate"], 3, "the same orders in another file are known: {report}");
    assert!(node.stop().await);
}
