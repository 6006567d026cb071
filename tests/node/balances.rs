//! The running balance of a whole node: it is correct after crashes, and opens an exception when something is
//! missing.

use std::time::Duration;

use syncline::api::{ExceptionQuery, SourceBalance};
use syncline::journal::OperationsStore as _;
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::node::Node;

use super::{files, scan_event, send, start};
use crate::support::delegate_to_own_process;

async fn line(node: &Node) -> SourceBalance {
    let page = node.operate().balance().await.unwrap();
    page.items.into_iter().find(|line| line.source == "scanner").unwrap_or_default()
}

fn adds_up(line: &SourceBalance) -> bool {
    let sum = line.applied + line.ignored + line.rejected + line.quarantined + line.open + line.duplicate;
    line.received + line.unanswered == sum && line.missing == 0
}

#[tokio::test]
async fn acknowledgements_add_up_after_crashes() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files()).await;
    for n in 0..10 {
        assert_eq!(send(&node, &format!("m{n}"), &scan_event(&format!("P-{n}"), "A")).await, 200);
    }
    assert_eq!(send(&node, "m0", &scan_event("P-0", "A")).await, 200);
    assert_eq!(send(&node, "odd", &serde_json::json!({"type": "seen", "parcel": "P-1"})).await, 200);
    let told = line(&node).await;
    assert_eq!((told.received, told.applied, told.duplicate, told.quarantined), (12, 10, 1, 1), "{told:?}");
    assert!(adds_up(&told), "{told:?}");
    let metrics = node.operate().metrics().await;
    assert!(
        metrics.contains(r#"syncline_balance_messages{source="scanner",what="received"} 12"#),
        "{metrics}"
    );
    assert!(metrics.contains(r#"syncline_balance_missing{source="scanner"} 0"#), "{metrics}");
    node.crash().await;

    let node = start(directory.path(), files()).await;
    let told = line(&node).await;
    assert_eq!((told.applied, told.quarantined), (10, 1), "what the store counted is exact: {told:?}");
    assert!(adds_up(&told), "{told:?}");
    assert_eq!(send(&node, "m10", &scan_event("P-10", "A")).await, 200);
    let told = line(&node).await;
    assert!(told.applied == 11 && adds_up(&told), "{told:?}");
    assert!(node.stop().await);

    // After a clean stop the duplicates are counted too.
    let node = start(directory.path(), files()).await;
    assert!(adds_up(&line(&node).await));
    assert!(
        node.operate()
            .exceptions(&ExceptionQuery::default())
            .await
            .unwrap()
            .items
            .iter()
            .all(|e| e.class == "quarantine" && e.entity.starts_with("quarantine/"))
    );
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_acknowledged_message_that_is_missing_opens_an_exception() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files()).await;
    assert_eq!(send(&node, "m1", &scan_event("P-1", "A")).await, 200);
    assert!(node.stop().await);
    // Simulate a node that recorded three answers while the store has rolled back to one message.
    let path = std::fs::read_dir(directory.path()).unwrap().map(|file| file.unwrap().path());
    let path = path.filter(|path| path.extension().is_some_and(|ending| ending == "redb")).last().unwrap();
    let store = Redb::open(path, RedbOptions::default()).unwrap();
    let (key, kept) =
        store.notes().await.unwrap().into_iter().find(|(key, _)| key.starts_with("balance:")).unwrap();
    store.set_note(&key, Some(&kept.replace("\"new\":1", "\"new\":3"))).await.unwrap();
    store.close().await.unwrap();
    drop(store);

    let node = start(directory.path(), files()).await;
    let mut held = Vec::new();
    for _ in 0..2_400 {
        held = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items;
        if !held.is_empty() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(held.len(), 1);
    assert!(
        held[0].summary.starts_with("2 messages of source `scanner`") && held[0].owner == "post",
        "{held:?}"
    );
    assert_eq!(line(&node).await.missing, 2);
    let metrics = node.operate().metrics().await;
    assert!(metrics.contains(r#"syncline_balance_missing{source="scanner"} 2"#), "{metrics}");
    assert!(node.stop().await);
}
