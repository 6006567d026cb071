//! The intake of one or two nodes on a paused clock. The simulation of a cluster, in `src/node/tests`, runs several.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod node;
mod spool;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::join_all;
use syncline_intake::IntakeRefusal;
use syncline_journal_memory::{FaultAction, MemoryJournal};
use tokio::time::{sleep, timeout};

use node::{BYTES_MAX, LookingNetwork, TestNode};

#[tokio::test(start_paused = true)]
async fn an_unreachable_shard_holds_up_only_its_own_messages_and_keeps_their_order() {
    let node = TestNode::start().await;
    node.scene().closed = "a";
    // These two share a batch.
    tokio::join!(node.queue("a1"), node.queue("b1"));
    node.queue("a2 b2").await;
    assert_eq!(node.settle().await, "b1 b2");
    node.queue("a3 b3").await;
    assert_eq!(node.settle().await, "b3");
    assert_eq!(node.load_backlog().await.requests, 4);
    assert!(node.source.must_queue().await);

    node.scene().closed = "";
    node.queue("a4").await;
    assert_eq!(node.settle().await, "a1 a2 a3 a4");
    assert_eq!(node.load_backlog().await.requests, 0);
    assert!(!node.source.must_queue().await);
}

#[tokio::test(start_paused = true)]
async fn an_archive_that_refuses_or_hangs_holds_up_only_its_entities_and_keeps_their_order() {
    for archived in [["a", ""], ["", "a"]] {
        let node = TestNode::start().await;
        node.scene().archived = archived;
        node.queue("a1 A1 a2").await;
        assert_eq!(node.settle().await, "A1", "{archived:?}");
        node.queue("a3 A2").await;
        assert_eq!(node.settle().await, "A2", "{archived:?}");
        node.scene().archived = ["", ""];
        assert_eq!(node.settle().await, "a1 a2 a3", "{archived:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_for_any_entity_overtakes_nothing_and_is_not_overtaken() {
    for (closed, before, after) in
        [("", "b2 a1 *3 *4 b5", ""), ("a", "b2", "a1 *3 *4 b5"), ("*", "b2 a1", "*3 *4 b5")]
    {
        let node = TestNode::start().await;
        node.scene().closed = closed;
        node.settle().await;
        node.queue("a1 b2 *3 *4 b5").await;
        assert_eq!(node.settle().await, before);
        node.scene().closed = "";
        assert_eq!(node.settle().await, after);
    }
}

#[tokio::test(start_paused = true)]
async fn an_unreadable_request_waits_with_all_after_it() {
    let node = TestNode::start().await;
    node.scene().unreadable = "a1";
    node.queue("a1 a2").await;
    assert_eq!(node.settle().await, "");
    node.scene().unreadable = "";
    assert_eq!(node.settle().await, "a1 a2");
}

#[tokio::test(start_paused = true)]
async fn a_failed_call_of_the_store_loses_and_repeats_nothing() {
    for failing in ["push_batch", "read_batches", "remove_batches"] {
        let has_failed = AtomicBool::new(false);
        let fail_once = move |call| {
            if call == failing && !has_failed.swap(true, Ordering::Relaxed) {
                FaultAction::FailBefore
            } else {
                FaultAction::Proceed
            }
        };
        let node = TestNode::start_on(Arc::new(MemoryJournal::new().with_fault(Arc::new(fail_once)))).await;
        node.queue("a1 a2").await;
        assert_eq!(node.settle().await, "a1 a2", "{failing}");
        assert_eq!(node.load_backlog().await.requests, 0, "{failing}");
    }
}

#[tokio::test(start_paused = true)]
async fn steady_traffic_goes_direct_again_though_its_latest_request_always_waits() {
    let node = TestNode::start().await;
    node.queue("a1").await;
    let send = async |(place, letter): (u64, char)| {
        sleep(Duration::from_millis(5 * place)).await;
        let must_queue = node.source.must_queue().await;
        if must_queue {
            node.queue(&format!("{letter}1")).await;
        }
        must_queue
    };
    let queued = join_all((0..600).zip(('a'..='z').cycle()).map(send)).await;
    assert!(queued[0] && !queued[400..].contains(&true), "{queued:?}");
}

#[tokio::test(start_paused = true)]
async fn a_full_queue_refuses_requests_until_it_is_drained() {
    let node = TestNode::start().await;
    node.scene().closed = "a";
    let mut accepted = 0;
    for _ in 0..BYTES_MAX {
        accepted += usize::from(node.offer("a1").await.is_ok());
    }
    assert_eq!(node.offer("a2").await, Err(IntakeRefusal::Full));
    assert!((BYTES_MAX - 20..=BYTES_MAX).contains(&node.load_backlog().await.bytes));
    node.scene().closed = "";
    assert_eq!(node.settle().await, vec!["a1"; accepted].join(" "));
    node.queue("a2").await;
}

#[tokio::test(start_paused = true)]
async fn a_store_without_room_takes_no_request_and_is_still_drained() {
    let node = TestNode::start().await;
    node.scene().closed = "a";
    node.queue("a1").await;
    node.scene().is_store_full = true;
    node.settle().await;
    assert_eq!(node.offer("a2").await, Err(IntakeRefusal::NoRoom));
    node.scene().closed = "";
    assert_eq!(node.settle().await, "a1");
    assert_eq!(node.offer("a3").await, Err(IntakeRefusal::NoRoom));
    assert!(!node.source.must_queue().await, "a refusal is no backlog");
    node.scene().is_store_full = false;
    node.settle().await;
    node.queue("a4").await;
    assert_eq!(node.settle().await, "a4");
}

#[tokio::test(start_paused = true)]
async fn batches_that_a_failover_lost_are_written_again_before_the_next() {
    let (node, group) = TestNode::start_unreplicated().await;
    node.queue("a1 a2").await;
    group.promote();
    node.queue("a3").await;
    node.scene().is_drained_elsewhere = false;
    assert_eq!(node.settle().await, "a1 a2 a3");
    assert!(node.scene().losses.is_empty());
}

#[tokio::test(start_paused = true)]
async fn no_request_overtakes_the_batches_that_a_failover_lost() {
    for delay_ms in (0..2_000).step_by(50) {
        let (node, group) = TestNode::start_unreplicated().await;
        node.queue("a1 a2").await;
        sleep(Duration::from_millis(delay_ms)).await;
        group.promote();
        for _ in 0..100 {
            assert!(node.source.must_queue().await, "a failover after {delay_ms} ms");
            sleep(Duration::from_millis(10)).await;
        }
        assert_eq!(node.load_backlog().await.requests, 2);
    }
}

#[tokio::test(start_paused = true)]
async fn a_loss_beyond_the_kept_batches_is_reported_once_also_by_an_idle_node() {
    for recent in ["a2", ""] {
        let (node, group) = TestNode::start_unreplicated().await;
        node.queue("a1").await;
        sleep(Duration::from_mins(1)).await;
        if !recent.is_empty() {
            node.queue(recent).await;
        }
        group.promote();
        node.scene().is_drained_elsewhere = false;
        assert_eq!(node.settle().await, recent);
        let losses = node.scene().losses.clone();
        assert!(matches!(&losses[..], [loss] if loss.contains("`shop`")), "{recent:?}: {losses:?}");
        assert!(!node.source.must_queue().await);
        node.queue("a3").await;
        assert_eq!(node.settle().await, "a3");
        assert_eq!(node.scene().losses, losses);
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_looks_fail_or_hang_does_not_overtake_the_backlog_of_another() {
    let hang = Duration::from_mins(1);
    for failures in [vec![Duration::ZERO; 100], vec![hang; 100], vec![hang]] {
        let network = Arc::<LookingNetwork>::default();
        let [first, second] = TestNode::start_pair(network.clone()).await;
        second.settle().await;
        *network.failures.lock() = failures;
        first.queue("a1").await;
        sleep(Duration::from_secs(1)).await;
        assert_eq!(timeout(Duration::from_secs(2), second.source.must_queue()).await, Ok(true));
    }
}

#[tokio::test(start_paused = true)]
async fn requests_share_a_look_of_their_own_only_while_the_regular_one_is_late() {
    for (failures, looks) in [(vec![], 0), (vec![Duration::from_mins(1)], 1)] {
        let network = Arc::<LookingNetwork>::default();
        let [_first, second] = TestNode::start_pair(network.clone()).await;
        *network.failures.lock() = failures;
        second.settle().await;
        *network.looks.lock() = 0;
        assert_eq!(join_all((0..20).map(|_| second.source.must_queue())).await, [false; 20]);
        assert_eq!(*network.looks.lock(), looks);
    }
}
