//! The backlog of an intake in a backup of the embedded store, and in a damaged store.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use syncline_journal::SharedJournal;
use syncline_journal::redb::{Redb, RedbOptions, verify};

use super::damage::run_salvage;
use super::queue::{TestQueue, make_batch};
use super::transfer::back_up;
use crate::kit::copy_store;

fn open(path: &Path) -> (SharedJournal, TestQueue) {
    let journal: SharedJournal = Arc::new(Redb::open(path, RedbOptions::default()).unwrap());
    let queue = TestQueue::open(&journal, 7, "shop");
    (journal, queue)
}

#[tokio::test]
async fn a_backlog_survives_a_backup_a_kill_and_a_salvage() {
    let place = tempfile::tempdir().unwrap();
    let [path, backup, killed, mended] =
        ["store", "backup", "killed", "mended"].map(|name| place.path().join(name));
    let (journal, queue) = open(&path);
    queue.leave_backlog(6).await;
    copy_store(&path, &killed);
    back_up(&journal, &backup).await;
    assert_eq!(run_salvage(&killed, &mended).lost, []);
    for path in [backup, killed, mended] {
        assert_eq!(verify(&path).unwrap().damage, []);
        let (_, copy) = open(&path);
        assert_eq!(copy.describe().await, queue.describe().await, "{}", path.display());
        copy.assert_usable().await;
    }
}

#[tokio::test]
async fn a_damaged_batch_is_found_and_salvage_counts_its_requests_and_saves_the_others() {
    let place = tempfile::tempdir().unwrap();
    let [path, damaged, mended] = ["store", "damaged", "mended"].map(|name| place.path().join(name));
    let (journal, queue) = open(&path);
    queue.leave_backlog(6).await;
    back_up(&journal, &damaged).await;
    let (mut bytes, payload) = (fs::read(&damaged).unwrap(), make_batch(5).payload);
    let start = bytes.windows(payload.len()).position(|window| window == payload).unwrap();
    bytes[start..start + 8].fill(0);
    fs::write(&damaged, bytes).unwrap();
    assert_ne!(verify(&damaged).unwrap().damage, []);

    let salvaged = run_salvage(&damaged, &mended);
    assert!(
        salvaged.lost.iter().any(|lost| lost.problem.starts_with("5 requests of `shop`")),
        "{salvaged:?}"
    );
    assert_eq!(salvaged.verified.damage, []);
    let (_, queue) = open(&mended);
    assert_eq!(queue.list_waiting().await, [2, 4, 6]);
    queue.assert_usable().await;
}
