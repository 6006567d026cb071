//! The number of requests that reading takes. Each costs tens of milliseconds with a bucket.

use std::path::Path;
use std::sync::Arc;

use futures::future::try_join_all;
use syncline_archive::ArchivedJournal;
use syncline_journal::{Append, EntityStore as _, OperationsStore as _, SharedJournal, StoredHistory};
use syncline_model::decision::{Change, Ending};
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;

use crate::kit::Chain;
use crate::site::{ArchiveSite, ObjectFault, build_entry, build_late, open_embedded};

/// Number of orders in a segment. Each fills a block.
const BLOCKS: usize = 16;

type StoredOrders = Vec<(EntityId, StoredHistory)>;

/// Archives orders in segments of about two megabytes. Returns them in an order that changes the segment with each.
async fn fill(place: &Path, segments: usize) -> (ArchiveSite, StoredOrders) {
    let (site, mut orders) = (ArchiveSite::new(open_embedded(&place.join("store"))).await, Vec::new());
    let store: SharedJournal = site.store.clone();
    for segment in 0..segments {
        for block in 0..BLOCKS {
            let mut chain = Chain::new(&format!("order/{block:02}-{segment}"));
            let noise = (0..1_040).map(|n| Hash::of(format!("{block} {segment} {n}").as_bytes()).to_string());
            let ended = vec![Change::Ended { ending: Ending::Completed }];
            let append = Append { dedup: Vec::new(), ..chain.next(&noise.collect::<String>(), 1, ended) };
            chain.put(&store, append).await;
            orders.push((chain.entity.clone(), store.load(&chain.entity).await.unwrap()));
        }
        site.archive().await.unwrap();
    }
    orders.sort_by(|one, other| one.0.cmp(&other.0));
    (site, orders)
}

fn open_cached(site: &ArchiveSite, folder: &Path, bytes_max: u64) -> Arc<ArchivedJournal> {
    let journal = site.open_as("n1");
    journal.cache_segments_in(folder.to_owned(), bytes_max);
    journal
}

/// Loads the orders one after the other, and returns the number of requests.
async fn load_all(
    site: &ArchiveSite,
    journal: &ArchivedJournal,
    orders: &[(EntityId, StoredHistory)],
) -> usize {
    site.objects.take_reads();
    for (id, history) in orders {
        assert!(journal.load(id).await.unwrap() == *history, "{id}");
    }
    site.objects.take_reads().requests
}

#[tokio::test]
async fn reading_many_entities_takes_four_requests_a_segment_and_leaves_no_file() {
    let (place, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (site, orders) = fill(place.path(), 3).await;
    assert_eq!(load_all(&site, &site.open_as("n1"), &orders).await, 3 * BLOCKS);
    let journal = open_cached(&site, folder.path(), 1 << 30);
    assert_eq!(load_all(&site, &journal, &orders).await, 3 * 4);
    assert_eq!(folder.path().read_dir().unwrap().count(), 0);

    // Without a disk, one fetch is in vain.
    let gone = open_cached(&site, &folder.path().join("gone"), 1 << 30);
    assert_eq!(load_all(&site, &gone, &orders).await, 3 * BLOCKS + 1);
    let full = open_cached(&site, folder.path(), 1 << 10);
    assert_eq!(load_all(&site, &full, &orders).await, 3 * BLOCKS + 1);

    let journal = site.open_as("n1");
    try_join_all((0..9).map(|_| journal.load(&orders[0].0))).await.unwrap();
    assert_eq!(site.objects.take_reads().requests, 1, "readers of one block share a request");
}

#[tokio::test]
async fn a_cached_block_that_is_damaged_is_read_from_the_bucket() {
    let place = tempfile::tempdir().unwrap();
    let (site, orders) = fill(place.path(), 1).await;
    let (journal, intact) = (open_cached(&site, place.path(), 1 << 30), site.objects.files.lock().clone());
    site.objects.files.lock().values_mut().for_each(|file| *file = vec![0; file.len()].into());
    for (id, _) in &orders {
        assert!(journal.load(id).await.unwrap_err().to_string().contains("is damaged"));
    }
    *site.objects.files.lock() = intact;
    *site.objects.fault.lock() = Some(ObjectFault::DownAfter(0));
    assert!(journal.load(&orders[0].0).await.unwrap_err().is_transient());
    *site.objects.fault.lock() = None;
    assert_eq!(load_all(&site, &journal, &orders).await, BLOCKS);
}

#[tokio::test]
async fn a_full_cache_overwrites_only_segments_that_are_no_longer_read() {
    let place = tempfile::tempdir().unwrap();
    let (site, orders) = fill(place.path(), 8).await;
    let (first, second) = orders.split_at(8 * BLOCKS / 2);
    // It admits a segment only while it has room for the largest part: here, two.
    let journal = open_cached(&site, place.path(), 8 << 20);
    assert_eq!(load_all(&site, &journal, first).await, 2 * 4 + 6 * BLOCKS / 2);
    tokio::time::pause();
    tokio::time::advance(std::time::Duration::from_secs(30)).await;
    tokio::time::resume();
    let others: Vec<_> = second.iter().filter(|(id, _)| !id.key().ends_with(['0', '1'])).cloned().collect();
    assert!(load_all(&site, &journal, &others).await <= 2 * 4 + 4 * BLOCKS / 2);
    load_all(&site, &journal, &orders).await;
}

#[tokio::test]
async fn a_search_takes_one_round_however_often_a_buyer_has_left() {
    let place = tempfile::tempdir().unwrap();
    let site = ArchiveSite::new(open_embedded(&place.path().join("store"))).await;
    let (mut buyer, journal) = (site.add("order/buyer").await, site.open());
    site.add("order/other").await;
    for n in 0..20 {
        site.archive().await.unwrap();
        // It has had other names, whose rows come first.
        let index = Some(build_entry(&if n < 9 { format!("acme {n}") } else { "acme buyer".to_owned() }));
        buyer.put(&journal, Append { index, ..build_late(&buyer, &format!("order {n}"), vec![]) }).await;
    }
    site.archive().await.unwrap();
    let journal = site.open_as("n1");
    journal.announce().await.unwrap();
    site.objects.take_reads();
    let rows = journal.search("acme", None, 2).await.unwrap();
    assert_eq!(rows.iter().map(|row| &*row.text).collect::<Vec<_>>(), ["acme buyer", "acme order/other"]);
    assert_eq!(site.objects.take_reads().rounds, 2, "the directories of the runs, and a block of each");
    assert_eq!(journal.search("acme", rows.first(), 2).await.unwrap(), rows[1..]);
    assert_eq!(site.objects.take_reads().requests, 0);
}
