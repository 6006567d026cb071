//! Failures of the archive and of the store.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use syncline_audit::AuditKey;
use syncline_journal::redb::{self, SalvageRequest};
use syncline_journal::redis::{Redis, RedisOptions};
use syncline_model::entity::search::IndexEntry;
use tempfile::TempDir;

use crate::kit::{Chain, at, copy_store};
use crate::server::pair;
use crate::site::{ArchiveSite, ObjectFault, build_entry, build_late, open_embedded};

async fn open_site() -> (TempDir, ArchiveSite) {
    let place = tempfile::tempdir().unwrap();
    let site = ArchiveSite::new(open_embedded(&place.path().join("store"))).await;
    (place, site)
}

#[tokio::test]
#[ignore = "full: long"]
async fn a_round_that_ends_at_any_call_loses_nothing() {
    for calls in 0.. {
        let (_place, site) = open_site().await;
        // The fourth round also merges the index.
        for n in 0..4 {
            site.archive().await.unwrap();
            site.add(&format!("order/{n}")).await;
        }
        let before = site.read_all().await;
        *site.objects.fault.lock() = Some(ObjectFault::DownAfter(calls));
        let is_complete = site.archive().await.is_ok();
        *site.objects.fault.lock() = None;
        assert_eq!(site.read_all().await, before, "after {calls} calls");
        site.archive().await.unwrap();
        assert_eq!(site.read_all().await, before, "after {calls} calls and another round");
        assert!(site.store.find("key:B", 1).await.unwrap().is_empty());
        assert_eq!(site.list_problems().await, [""; 0]);
        if is_complete {
            return assert!(calls > 40);
        }
    }
}

#[tokio::test]
async fn nothing_leaves_for_a_storage_that_does_not_keep_it() {
    for (fault, text) in
        [(ObjectFault::Garbles, "reads otherwise"), (ObjectFault::Overwrites, "If-None-Match")]
    {
        let (_place, site) = open_site().await;
        let chain = site.add("order/1").await;
        *site.objects.fault.lock() = Some(fault);
        assert!(site.archive().await.unwrap_err().to_string().contains(text));
        assert_eq!(site.store.records(&chain.entity, 1, 9).await.unwrap().len(), 2);
    }
}

#[tokio::test]
async fn a_read_from_an_archive_that_hangs_ends_and_names_it() {
    let (_place, site) = open_site().await;
    let chain = site.add("order/1").await;
    site.archive().await.unwrap();
    *site.objects.fault.lock() = Some(ObjectFault::Hangs);
    let (journal, archived) = (site.open(), site.open_as("n1"));
    // A paused clock would jump while the store reads on a thread of its own.
    let reads = async { tokio::join!(journal.load(&chain.entity), archived.probe_status()) };
    let (record, status) = tokio::time::timeout(Duration::from_mins(1), reads).await.unwrap();
    for read in [record.map(drop), status.map(drop)] {
        assert!(read.unwrap_err().to_string().contains("the archive cannot be used: it has not answered"));
    }
    *site.objects.fault.lock() = None;
    journal.load(&chain.entity).await.unwrap();
}

#[tokio::test]
async fn without_its_archive_a_store_fails_only_for_archived_entities() {
    let (_place, site) = open_site().await;
    let chain = site.add("order/1").await;
    site.archive().await.unwrap();
    site.objects.files.lock().clear();
    let journal = site.open();
    for error in [
        journal.load(&chain.entity).await.unwrap_err(),
        journal.records(&chain.entity, 1, 1).await.unwrap_err(),
        journal.append(build_late(&chain, "refund", vec![])).await.unwrap_err(),
        journal.search("acme", None, 1).await.unwrap_err(),
        journal.find("key:B", 1).await.unwrap_err(),
        site.archive().await.unwrap_err(),
    ] {
        assert!(error.is_transient() && error.to_string().contains("the archive lacks"), "{error}");
    }
    Chain::new("order/2").write(&journal, "placed", 1, vec![]).await;
    assert!(site.objects.files.lock().is_empty(), "a new chain was begun");
}

#[tokio::test]
async fn a_verification_names_each_object_that_is_changed_cut_or_missing() {
    let (_place, mut site) = open_site().await;
    let chain = site.add("order/1").await;
    let history = site.store.load(&chain.entity).await.unwrap();
    site.archive().await.unwrap();
    let intact = site.objects.files.lock().clone();
    for (name, file) in intact.iter().filter(|(name, _)| name.contains('/')) {
        let mut changed = file.to_vec();
        changed[file.len() / 2] ^= 1;
        for damaged in [Some(changed.into()), Some(file.slice(..file.len() - 1)), Some(Bytes::new()), None] {
            let mut files = intact.clone();
            files.remove(name);
            files.extend(damaged.map(|file| (name.clone(), file)));
            *site.objects.files.lock() = files;
            // Only the store knows that the last head is missing.
            let mut problems = site.list_problems().await;
            if !site.objects.files.lock().contains_key("heads/0000000002") {
                problems.push(site.archive().await.unwrap_err().to_string());
            }
            assert!(problems.len() == 1 && problems[0].contains(name), "{name}: {problems:?}");
            match site.open().load(&chain.entity).await {
                Ok(loaded) => assert_eq!(loaded, history),
                Err(error) => assert!(error.to_string().contains(name), "{error}"),
            }
        }
    }
    *site.objects.files.lock() = intact;
    site.key = AuditKey::generate_pem().unwrap();
    assert!(site.list_problems().await[0].contains("unknown key"));
    site.add("order/2").await;
    assert!(site.archive().await.unwrap_err().to_string().contains("another key has signed"));
}

#[tokio::test]
async fn an_index_of_many_blocks_is_merged_and_paged() {
    let ((_place, site), mut all) = (open_site().await, BTreeSet::new());
    for round in 0..8 {
        let entries: Vec<IndexEntry> =
            (0..600).flat_map(|n| build_entry(&format!("{:0200}", n * 8 + round))).collect();
        site.store.index(&site.add(&format!("order/{round}")).await.entity, 2, &entries).await.unwrap();
        all.extend(entries.into_iter().map(|entry| entry.text));
        site.archive().await.unwrap();
    }
    let (journal, mut rows) = (site.open(), Vec::new());
    for _ in 0..6 {
        rows.extend(journal.search("0", rows.last(), 1_000).await.unwrap());
    }
    assert!(rows.iter().map(|row| &row.text).eq(&all));
    assert_eq!(journal.search(&format!("{:0199}", 300), None, 99).await.unwrap().len(), 10);
}

#[tokio::test]
async fn a_salvage_keeps_stubs_and_the_archive_replaces_lost_ones() {
    let (place, mut site) = open_site().await;
    let path = |name: &str| place.path().join(name);
    site.add("order/1").await;
    site.archive().await.unwrap();
    copy_store(&path("store"), &path("older"));
    site.add("order/2").await;
    site.archive().await.unwrap();
    let before = site.read_all().await;

    let request = SalvageRequest { reason: "test".to_owned(), at: at(9), begin_anew: BTreeSet::new() };
    let salvaged = redb::salvage(&path("older"), &path("salvaged"), &request).unwrap().verified;
    assert_eq!((salvaged.entities, salvaged.damage), (1, vec![]));
    site.store = open_embedded(&path("salvaged"));
    site.relink(true).await;
    assert_eq!(site.read_all().await, before);
    site.store.close().await.unwrap();
    assert_eq!(redb::verify(&path("salvaged")).unwrap().damage, []);
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_failover_that_loses_the_return_of_an_entity_loses_no_message() {
    let (mut primary, replica) = pair();
    let options = RedisOptions { urls: vec![primary.url(), replica.url()], ..primary.options() };
    let site = ArchiveSite::new(Redis::open(options).await.unwrap()).await;
    let (mut chain, journal) = (site.add("order/1").await, site.open());
    site.archive().await.unwrap();
    primary.until_replicated(&replica);
    replica.cut_off();
    chain.put(&journal, build_late(&chain, "refund", vec![])).await;
    primary.kill();
    replica.say(&["REPLICAOF", "NO", "ONE"]);

    let recovered = tokio::time::timeout(Duration::from_secs(20), async {
        while journal.load(&chain.entity).await.is_err() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    recovered.await.unwrap();
    assert_eq!(journal.records(&chain.entity, 1, 9).await.unwrap().len(), 3);
    assert!(journal.holdings().await.unwrap().iter().all(|holding| holding.suspect.is_none()));
}
