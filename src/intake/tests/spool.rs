//! The spool of one node, on a real folder.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use syncline_journal_memory::ReplicaGroup;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

use crate::node::{BrokenNetwork, TestNode, build_unreplicated};

const REFUSES: Option<Duration> = Some(Duration::from_millis(1));
const HANGS: Option<Duration> = Some(Duration::from_secs(5));

struct SpoolSite {
    group: ReplicaGroup,
    network: Arc<BrokenNetwork>,
    folder: TempDir,
}

impl SpoolSite {
    /// Starts a node, and then cuts it off from its store.
    async fn begin_outage(outage: Option<Duration>) -> (Self, TestNode) {
        let site =
            Self { group: build_unreplicated(), network: Arc::default(), folder: TempDir::new().unwrap() };
        let node = site.start().await;
        node.settle().await;
        site.set_outage(outage);
        (site, node)
    }

    async fn start(&self) -> TestNode {
        TestNode::start_spooling(&self.group, &self.network, self.folder.path()).await
    }

    fn set_outage(&self, outage: Option<Duration>) {
        *self.network.outage.lock() = outage;
    }

    fn list_files(&self) -> Vec<PathBuf> {
        let folders =
            fs::read_dir(self.folder.path()).unwrap().filter_map(|one| one.unwrap().path().read_dir().ok());
        let mut files: Vec<_> = folders.flatten().map(|file| file.unwrap().path()).collect();
        files.sort();
        files
    }
}

#[tokio::test(start_paused = true)]
async fn requests_wait_on_the_disk_while_the_store_is_away_and_new_ones_go_behind_them() {
    for outage in [REFUSES, HANGS] {
        let (site, node) = SpoolSite::begin_outage(outage).await;
        timeout(Duration::from_secs(2), node.queue("a1 a2 a3")).await.unwrap();
        sleep(Duration::from_mins(2)).await;
        assert_eq!(site.list_files().len(), 3);
        site.set_outage(None);
        assert!(node.source.must_queue().await);
        node.queue("a4").await;
        assert_eq!(node.settle().await, "a1 a2 a3 a4");
        assert!(!node.source.must_queue().await);
        assert!(site.list_files().len() >= 3, "a failover can still lose them");
        sleep(Duration::from_secs(30)).await;
        assert_eq!(site.list_files().len(), 0);
        node.queue("a5").await;
        assert_eq!((node.settle().await.as_str(), site.list_files().len()), ("a5", 0));
    }
}

#[tokio::test(start_paused = true)]
async fn a_spooled_request_counts_as_backlog_and_stays_on_the_disk_until_it_is_drained() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    node.scene().closed = "a";
    node.queue("a1").await;
    site.set_outage(None);
    let backlog = node.load_backlog().await;
    assert!(backlog.oldest.is_some(), "{backlog:?}");
    sleep(Duration::from_mins(1)).await;
    assert_eq!(site.list_files().len(), 1);
    node.scene().closed = "";
    assert_eq!((node.settle().await.as_str(), site.list_files().len()), ("a1", 0));
    assert_eq!(node.load_backlog().await.oldest, None);
}

#[tokio::test(start_paused = true)]
async fn steady_traffic_leaves_the_spool_though_the_disk_is_faster_than_the_store() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    node.queue("a1 a2 a3 a4 a5 a6 a7 a8").await;
    *site.network.latency.lock() = Duration::from_millis(80);
    site.set_outage(None);
    while node.load_backlog().await.requests == 0 {}
    // The spool has room for only two of these.
    let later = "a9 a10 a11 a12 a13 a14 a15";
    node.queue(later).await;
    assert!(node.settle().await.ends_with(later));
}

#[tokio::test(start_paused = true)]
async fn a_full_spool_refuses_requests_until_its_batches_are_deleted() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    let ten = "a1 a2 a3 a4 a5 a6 a7 a8 a9 a10";
    node.queue(ten).await;
    assert!(node.source.can_spool());
    assert!(node.offer("a11").await.unwrap_err().to_string().contains("`spool`"));
    assert!(!node.source.can_spool());
    site.set_outage(None);
    assert_eq!(node.settle().await, ten);
    sleep(Duration::from_secs(30)).await;
    site.set_outage(REFUSES);
    node.queue("a11").await;
}

#[tokio::test(start_paused = true)]
async fn a_store_that_had_no_room_when_it_went_away_gets_its_requests_later() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    node.scene().is_store_full = true;
    node.settle().await;
    node.queue("a1 a2").await;
    site.set_outage(None);
    assert_eq!(node.settle().await, "a1 a2");
}

#[tokio::test(start_paused = true)]
async fn requests_go_to_the_spool_while_the_store_has_no_room() {
    let (site, node) = SpoolSite::begin_outage(None).await;
    node.scene().is_store_full = true;
    node.settle().await;
    node.queue("a1 a2").await;
    assert_eq!(site.list_files().len(), 2);
    node.scene().is_store_full = false;
    node.queue("a3").await;
    assert_eq!(node.settle().await, "a1 a2 a3");
}

#[tokio::test(start_paused = true)]
async fn a_restart_replays_the_spool_forgets_a_torn_write_and_reports_damage() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    node.queue("a1 a2 a3 a4").await;
    drop(node);
    let files = site.list_files();
    let cut = |place: usize| fs::read(&files[place]).unwrap()[..9].to_vec();
    fs::write(&files[1], cut(1)).unwrap();
    fs::write(files[3].with_added_extension("part"), cut(3)).unwrap();
    fs::remove_file(&files[3]).unwrap();
    site.set_outage(None);
    let node = site.start().await;
    assert!(node.source.must_queue().await);
    node.queue("a5").await;
    assert_eq!(node.settle().await, "a1 a3 a5");
    let losses = node.scene().losses.clone();
    assert!(matches!(&losses[..], [loss] if loss.contains("damaged")), "{losses:?}");
    sleep(Duration::from_secs(30)).await;
    assert_eq!(site.list_files().len(), 0);
}

#[tokio::test(start_paused = true)]
async fn replayed_batches_that_a_failover_lost_are_read_from_the_disk_again() {
    let (site, node) = SpoolSite::begin_outage(REFUSES).await;
    node.scene().is_drained_elsewhere = true;
    node.queue("a1 a2").await;
    site.set_outage(None);
    node.settle().await;
    site.set_outage(REFUSES);
    sleep(Duration::from_mins(1)).await;
    site.group.promote();
    site.set_outage(None);
    node.queue("a3").await;
    node.scene().is_drained_elsewhere = false;
    assert_eq!(node.settle().await, "a1 a2 a3");
    assert!(node.scene().losses.is_empty());
}
