//! The rules that hold on both stores.

use std::time::Duration;

use syncline_base::config::ArchivedProcess;
use syncline_journal::archive::BlockPlace;
use syncline_journal::{Append, AppendResult, Error};
use syncline_model::decision::ExceptionClass;
use syncline_model::id::{Epoch, ShardId};

use crate::kit::{Chain, at, emit_effect, id, key, open_exception, timer};
use crate::site::{ArchiveSite, build_entry, build_late};

macro_rules! on_both_stores {
    ($($law:ident)*) => {
        mod embedded {
            $(#[tokio::test]
            async fn $law() {
                let place = tempfile::tempdir().unwrap();
                let store = crate::site::open_embedded(&place.path().join("store.redb"));
                super::$law(super::ArchiveSite::new(store).await).await;
            })*
        }
        mod redis {
            $(#[tokio::test]
            #[ignore = "full: redis"]
            async fn $law() {
                let server = crate::server::Server::start();
                let store = syncline_journal::redis::Redis::open(server.options_patient()).await.unwrap();
                super::$law(super::ArchiveSite::new(store).await).await;
            })*
        }
    };
}

pub(crate) use on_both_stores;

on_both_stores! {
    everything_reads_the_same_after_each_round
    a_late_message_brings_its_entity_back_and_a_duplicate_does_not
    an_entity_that_changes_meanwhile_stays
    only_due_entities_leave_and_retention_spares_the_rest
    an_archived_entity_is_indexed_anew
    two_nodes_extend_one_chain
    a_store_that_is_behind_gets_the_newest_stubs_and_counts_each_record_once
    heads_are_in_order_when_one_shard_has_them_all
}

async fn everything_reads_the_same_after_each_round(site: ArchiveSite) {
    // Each round adds two runs to the index, so the fourth merges them.
    for round in 0..5 {
        for n in 0..3 {
            site.add(&format!("order/{n}{}", "0".repeat(round))).await;
        }
        let before = site.read_all().await;
        assert_eq!(site.archive().await.unwrap(), 3);
        assert_eq!(site.read_all().await, before);
    }
    assert!(site.objects.files.lock().contains_key("heads/0000000011"), "no runs were merged");
    assert!(site.store.find("key:B", 9).await.unwrap().is_empty());
    assert!(site.store.search("", None, 9).await.unwrap().is_empty());
    assert!(matches!(site.store.load(&id("order/1")).await, Err(Error::Archived { .. })));
    let anew = site.store.append(Chain::new("order/1").next("anew", 5, vec![])).await;
    assert!(matches!(anew, Err(Error::Archived { .. })), "{anew:?}");
    assert!(site.store.holdings().await.unwrap().iter().all(|holding| holding.suspect.is_none()));
    assert_eq!(site.list_problems().await, [""; 0]);
}

async fn a_late_message_brings_its_entity_back_and_a_duplicate_does_not(site: ArchiveSite) {
    let (mut chain, journal) = (site.add("order/1").await, site.open());
    let before = site.read_all().await;
    site.archive().await.unwrap();
    let is_first = |result| matches!(result, AppendResult::Duplicate(answer) if answer.seq == 1);
    assert!(is_first(journal.append(build_late(&chain, "placed", vec![])).await.unwrap()));
    assert!(site.store.find_place(&chain.entity).await.unwrap().is_some());

    let mut same_business = build_late(&chain, "placed again", vec![]);
    same_business.dedup.push(key("business:order", "B", None));
    assert!(is_first(journal.append(same_business).await.unwrap()));
    assert_eq!(site.read_all().await, before);
    assert_eq!(site.archive().await.unwrap(), 1);

    chain
        .put(&journal, Append { index: Some(build_entry("initech")), ..build_late(&chain, "refund", vec![]) })
        .await;
    for moved in [1, 0] {
        assert_eq!(journal.records(&chain.entity, 1, 9).await.unwrap().len(), 3);
        let rows = journal.search("", None, 1).await.unwrap();
        assert_eq!(rows[0].text, "initech");
        assert!(is_first(journal.append(build_late(&chain, "placed again", vec![])).await.unwrap()));
        assert_eq!(site.archive().await.unwrap(), moved);
    }
    if journal.can_append_runs() {
        let results = journal.append_run(vec![build_late(&chain, "note", vec![])]).await.unwrap();
        assert_eq!(results, [AppendResult::Written]);
    }
}

async fn an_entity_that_changes_meanwhile_stays(site: ArchiveSite) {
    let (chain, store) = (site.add("order/1").await, &site.store);
    let place = BlockPlace { segment: 1, offset: 4, length: 9, digest: [0; 16] };
    let read = async || store.read_bundle(&chain.entity).await.unwrap().unwrap();
    let mut duplicate = build_late(&chain, "placed again", vec![]);
    duplicate.dedup.push(key("business:order", "B", None));
    for append in [duplicate, build_late(&chain, "refund", vec![])] {
        let bundle = read().await;
        store.append(append).await.unwrap();
        assert!(!store.evict(Epoch(1), bundle, place).await.unwrap());
    }
    let bundle = read().await;
    assert!(store.index(&chain.entity, 3, &[]).await.unwrap());
    assert!(!store.evict(Epoch(1), bundle, place).await.unwrap());
    crate::kit::take_all(&**store).await;
    assert!(matches!(store.evict(Epoch(1), read().await, place).await, Err(Error::Fenced { .. })));
    assert!(store.evict(Epoch(2), read().await, place).await.unwrap());
}

async fn only_due_entities_leave_and_retention_spares_the_rest(mut site: ArchiveSite) {
    site.add("order/without-records").await;
    assert_eq!(site.store.compact(at(9), at(9)).await.unwrap().records, 2);
    let after = Duration::from_hours(24 * 365 * 500);
    site.settings.processes = vec![ArchivedProcess { name: "bill".to_owned(), after }];
    (site.settings.except, site.settings.regions) = (vec!["cart".to_owned()], vec!["eu".to_owned()]);
    let journal = site.open();
    Chain::new("order/running").write(&journal, "placed", 1, vec![]).await;
    let waits = [timer("t", 99), emit_effect(3, 0, "erp", 99), open_exception(1, ExceptionClass::DeadLetter)];
    for (n, change) in waits.into_iter().enumerate() {
        let chain = site.add(&format!("order/waits-{n}")).await;
        journal.append(build_late(&chain, "more", vec![change])).await.unwrap();
    }
    for name in ["bill/1", "cart/1", "poll/1", "order/@us:1", "order/@eu:1", "blob/1"] {
        site.add(name).await;
    }
    assert_eq!(journal.compact(at(9), at(9)).await.unwrap().records, 4, "those of the cart and the poll");
    let before = site.read_all().await;
    assert_eq!(site.archive().await.unwrap(), 3);
    for name in ["order/without-records", "order/@eu:1", "blob/1"] {
        assert!(site.store.find_place(&id(name)).await.unwrap().is_some(), "{name}");
    }
    assert_eq!(site.read_all().await, before);
}

async fn an_archived_entity_is_indexed_anew(site: ArchiveSite) {
    let (chain, journal) = (site.add("order/1").await, site.open());
    site.archive().await.unwrap();
    for (text, moved) in [("acme order/1", 0), ("initech", 1)] {
        assert!(journal.index(&chain.entity, 2, &build_entry(text)).await.unwrap());
        assert_eq!(site.archive().await.unwrap(), moved);
        let rows = journal.search("", None, 9).await.unwrap();
        assert_eq!(rows.iter().map(|row| &row.text).collect::<Vec<_>>(), [text]);
    }
}

async fn two_nodes_extend_one_chain(site: ArchiveSite) {
    for n in 0..20 {
        site.add(&format!("order/{n}")).await;
    }
    let (a, b, before) = (site.open_as("n1"), site.open_as("n2"), site.read_all().await);
    let half = |rest: u16| move |shard: ShardId| (shard.0 % 2 == rest).then_some(Epoch(1));
    let (even, odd) = (half(0), half(1));
    assert!(b.archive_due(&odd).await.unwrap_err().to_string().contains("node `n1` has not opened it"));
    a.announce().await.unwrap();
    let moved = tokio::try_join!(a.archive_due(&even), b.archive_due(&odd)).unwrap();
    assert!(moved.0 > 0 && moved.1 > 0 && moved.0 + moved.1 == 20, "{moved:?}");
    assert_eq!(site.read_all().await, before);
    assert_eq!(site.list_problems().await, [""; 0]);
}

async fn heads_are_in_order_when_one_shard_has_them_all(site: ArchiveSite) {
    let all = (0..99_999).map(|n| id(&format!("order/{n:05}")));
    let ids: Vec<_> = all.filter(|id| id.shard() == ShardId(3)).take(12).collect();
    for entity in ids.iter().chain([&id("order/z")]) {
        site.add(&entity.to_string()).await;
    }
    site.archive().await.unwrap();
    let heads = site.store.heads("order", None, 10).await.unwrap();
    assert_eq!(heads.into_iter().map(|head| head.entity).collect::<Vec<_>>(), ids[..10]);
}

async fn a_store_that_is_behind_gets_the_newest_stubs_and_counts_each_record_once(mut site: ArchiveSite) {
    let place = tempfile::tempdir().unwrap();
    let ahead = ArchiveSite::new(crate::site::open_embedded(&place.path().join("ahead"))).await;
    (site.objects, site.key) = (ahead.objects.clone(), ahead.key.clone());
    let mut chain = ahead.add("order/1").await;
    for records in [2, 3] {
        ahead.archive().await.unwrap();
        site.relink(false).await;
        assert_eq!(site.read_all().await, ahead.read_all().await);
        assert_eq!(site.store.counts("2026-12").await.unwrap()["2026-12"], records);
        chain.put(&ahead.open(), build_late(&chain, &format!("late {records}"), vec![])).await;
    }
}
