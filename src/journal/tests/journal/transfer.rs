//! A store goes from a file into Redis and back, and answers the same in all three places.

use std::path::Path;
use std::sync::Arc;

use syncline_journal::redb::{BackupFile, Redb, RedbOptions, StoreFile};
use syncline_journal::redis::{Redis, RedisOptions};
use syncline_journal::{AppendResult, ExceptionFilter, SharedJournal};
use syncline_model::decision::{Change, ExceptionClass};
use syncline_model::entity::search::IndexEntry;

use super::damage::write_store;
use super::queue::TestQueue;
use crate::kit::{Chain, at, emit_effect, key, open_exception, take_all};
use crate::server::{Server, three_masters};

/// Returns a store with every kind of row.
pub(super) async fn write_rich_store(place: &tempfile::TempDir) -> SharedJournal {
    let journal: SharedJournal =
        Arc::new(Redb::open(write_store(place, 40).await, RedbOptions::default()).unwrap());
    let epoch = take_all(&*journal).await[0].epoch;
    for name in ["order/SO-1#2", "poll/crm", "blob/ab.0", "order/@eu:Müller & Söhne"] {
        let mut chain = Chain { epoch, ..Chain::new(name) };
        let begun = [Change::Began { version: 1 }, Change::Entered { state: "new".into() }];
        let changes =
            begun.into_iter().chain([open_exception(16, ExceptionClass::Hold), emit_effect(1, 0, "erp", 50)]);
        let mut first = chain.next("m1", 1, changes.collect());
        first.dedup.push(key("business:order", "for ever", None));
        first.terms.push("correlation:1".into());
        first.index = Some(vec![IndexEntry { text: "acme".into(), field: "name".into() }]);
        first.rows.tallies.push("n1/crm/applied".to_owned());
        first.rows.counts.push("2026-12-01/order/begun".to_owned());
        chain.put(&journal, first).await;
        // More records than are read at a time.
        for n in 2..70 {
            chain.write(&journal, &format!("m{n}"), n, vec![]).await;
        }
    }
    journal.set_note("connector/erp/paused", Some("yes")).await.unwrap();
    journal.keep_definition("order", 1, "process: order").await.unwrap();
    // More requests than are read at a time.
    TestQueue::open(&journal, 7, "shop").leave_backlog(100).await;
    TestQueue::open(&journal, 200, "crm").leave_backlog(5).await;
    journal
}

pub(super) async fn describe(journal: &SharedJournal) -> Vec<String> {
    take_all(&**journal).await;
    let mut seen = Vec::new();
    for kind in ["order", "poll", "blob"] {
        for head in journal.heads(kind, None, 999).await.unwrap() {
            let id = &head.entity;
            let rows =
                (journal.load(id).await, journal.records(id, 1, 999).await, journal.outbox_of(id).await);
            seen.push(format!("{head:?} {rows:?}"));
        }
    }
    let all = ExceptionFilter { limit: 999, ..ExceptionFilter::default() };
    for lane in ["erp", "tax"] {
        let mut due = journal.due_effects(lane, at(9_999), 999).await.unwrap();
        due.sort_by(|a, b| a.entity.cmp(&b.entity));
        seen.push(format!("{due:?}"));
    }
    let timers = journal.due_timers(at(9_999), 999).await.unwrap();
    seen.push(format!("{} {:?} {:?}", timers.len(), journal.depths().await, journal.exceptions(&all).await));
    seen.push(format!(
        "{:?} {:?}",
        journal.find("correlation:1", 99).await,
        journal.search("", None, 99).await
    ));
    seen.push(format!(
        "{:?} {:?} {:?}",
        journal.census().await,
        journal.tallies().await,
        journal.counts("2026-12").await
    ));
    seen.push(format!("{:?} {:?}", journal.notes().await, journal.definitions().await));
    for (home, source) in [(7, "shop"), (200, "crm"), (7, "stray")] {
        seen.push(TestQueue::open(journal, home, source).describe().await);
    }
    seen
}

pub(super) async fn back_up(journal: &SharedJournal, path: &Path) {
    let (mut file, mut parts) = (BackupFile::create(path).unwrap(), journal.backup().await.unwrap());
    while let Some(part) = parts.recv().await {
        file.write_chunk(&part.unwrap()).unwrap();
    }
    assert_eq!(file.finish().unwrap().damage, []);
}

async fn go_there_and_back(options: RedisOptions) {
    let place = tempfile::tempdir().unwrap();
    let (there, back) = (place.path().join("there.redb"), place.path().join("back.redb"));
    let original = write_rich_store(&place).await;
    let expected = describe(&original).await;
    back_up(&original, &there).await;

    let redis = Redis::open(options).await.unwrap();
    let shared: SharedJournal = redis.clone();
    assert!(redis.is_empty().await.unwrap());
    // Whatever was there goes, also what an interrupted import has left.
    take_all(&*shared).await;
    Chain::new("order/stray").write(&shared, "m1", 1, vec![emit_effect(1, 0, "erp", 5)]).await;
    shared.set_note("stray", Some("note")).await.unwrap();
    for source in ["shop", "stray"] {
        TestQueue::open(&shared, 7, source).push(1).await;
    }
    for _ in 0..2 {
        redis.replace_with(StoreFile::open(&there).unwrap()).await.unwrap();
    }
    assert_eq!(describe(&shared).await, expected);

    back_up(&shared, &back).await;
    let returned: SharedJournal = Arc::new(Redb::open(&back, RedbOptions::default()).unwrap());
    assert_eq!(describe(&returned).await, expected);
    let deleted = original.compact(at(9_999), at(9_999)).await.unwrap();
    for journal in [shared, returned] {
        let mut again = Chain::new("poll/crm").next("other", 1, vec![]);
        again.dedup.push(key("business:order", "for ever", None));
        again.epoch = take_all(&*journal).await[usize::from(again.entity.shard().0)].epoch;
        assert_eq!(journal.compact(at(9_999), at(9_999)).await.unwrap(), deleted);
        assert!(matches!(journal.append(again).await.unwrap(), AppendResult::Duplicate(_)));
        TestQueue::open(&journal, 7, "shop").assert_usable().await;
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_store_goes_into_redis_and_back_unchanged() {
    let server = Server::start();
    go_there_and_back(server.options_patient()).await;
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_store_goes_into_a_redis_cluster_and_back_unchanged() {
    let servers = three_masters();
    go_there_and_back(RedisOptions { cluster_mode: true, ..servers[0].options() }).await;
}
