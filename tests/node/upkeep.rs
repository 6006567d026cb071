//! A node's automatic upkeep of its store, and whom it notifies.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use syncline::api::{ClockConfirmation, ExceptionQuery, Operate, Principal, Refusal};
use syncline::clock::{Clock, SystemClock};
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::journal::{EntityStore as _, OperationsStore as _};
use syncline::node::Node;
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;

use super::{build_node, files, scan_event, send};
use crate::support::delegate_to_own_process;

/// The machine's clock, moved ahead by this many days.
#[derive(Debug)]
pub(super) struct FutureClock(pub(super) u64);

impl Clock for FutureClock {
    fn now(&self) -> Timestamp {
        SystemClock.now().plus(Duration::from_hours(24 * self.0))
    }
}

async fn start(directory: &Path, days: u64) -> Node {
    build_node(directory, &files()).clock(Arc::new(FutureClock(days))).start().await
}

/// Waits until there are `count` exceptions about the store, and returns their summaries.
async fn exceptions(operate: &dyn Operate, count: usize) -> Vec<String> {
    let query = ExceptionQuery { kind: Some("upkeep".to_owned()), ..ExceptionQuery::default() };
    let looked = async {
        loop {
            let open = operate.exceptions(&query).await.unwrap().items;
            if open.len() == count {
                return open.into_iter().map(|exception| exception.summary).collect();
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(1), looked).await.expect("they come and go")
}

#[tokio::test]
async fn known_damage_is_shown_from_the_start() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), 0).await;
    assert_eq!(send(&node, "m1", &scan_event("P1", "depot")).await, 200);
    assert!(node.stop().await);

    // The list of entities loses one, and a reader notices.
    let path = directory.path().join("journal.redb");
    let database = redb::Database::open(&path).unwrap();
    let write = database.begin_write().unwrap();
    let heads: redb::TableDefinition<&[u8], &[u8]> = redb::TableDefinition::new("heads");
    assert!(write.open_table(heads).unwrap().remove(&b"parcel/P1\0"[..]).unwrap().is_some());
    write.commit().unwrap();
    drop(database);
    let journal = Redb::open(&path, RedbOptions::default()).unwrap();
    journal.load(&EntityId::new("parcel", "P1").unwrap()).await.unwrap_err();
    journal.close().await.unwrap();

    let node = start(directory.path(), 0).await;
    let operate = node.operate();
    assert!(!operate.store().await.unwrap().damage.is_empty());
    assert!(!operate.metrics().await.contains("\nsyncline_store_damage 0\n"));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_clock_that_is_ahead_pauses_deletion_and_an_admin_confirms_the_day() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), 0).await;
    assert_eq!(send(&node, "m1", &scan_event("P1", "depot")).await, 200);
    assert!(node.stop().await);

    let node = start(directory.path(), 401).await;
    let operate = node.operate();
    let summaries = exceptions(&*operate, 1).await;
    assert!(summaries[0].contains("was it off for so long?"), "{summaries:?}");
    assert!(operate.metrics().await.contains("\nsyncline_deletion_paused 1\n"));
    let confirm = |today: String| ClockConfirmation { today, reason: "it is set".to_owned() };
    let who = Principal::from("ana");
    let today = SystemClock.now().to_string()[..10].to_owned();
    let refused = operate.confirm_clock(&who, confirm(today.clone())).await.unwrap_err();
    assert!(matches!(&refused, Refusal::Conflict(why) if why.contains("set the clock first")), "{refused}");
    assert!(node.stop().await);
    drop(operate);

    let node = start(directory.path(), 0).await;
    let operate = node.operate();
    exceptions(&*operate, 1).await;
    let store = operate.confirm_clock(&who, confirm(today)).await.unwrap();
    assert_eq!(store.deletion_paused, None);
    exceptions(&*operate, 0).await;
    assert!(operate.metrics().await.contains("\nsyncline_deletion_paused 0\n"));
    assert!(node.stop().await);
}
