//! Tests runs: the messages that wait for one entity are appended together, and each is answered as if it had come alone.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::join_all;
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_host::Host;
use syncline_journal::EntityStore as _;
use syncline_journal_memory::FaultAction;
use syncline_model::envelope::Envelope;
use syncline_model::id::NodeId;
use syncline_model::value::Value;

use super::fixture::{World, parcel};

/// Begins the parcel `P1` on a host whose appends meet the fault that `choose` returns for their number, from 0. Also returns the count of
/// appends, in which a run is one.
async fn begin_parcel(
    world: &World,
    choose: impl Fn(usize) -> FaultAction + Send + Sync + 'static,
) -> (Host, Arc<AtomicUsize>) {
    let appends = Arc::new(AtomicUsize::new(0));
    let counter = appends.clone();
    let journal = world.memory.with_fault(Arc::new(move |call| match call {
        "append" => choose(counter.fetch_add(1, Ordering::SeqCst)),
        _ => FaultAction::Proceed,
    }));
    let host = world.host_on(Arc::new(journal)).await;
    host.deliver(world.begin_event("P1"), Priority::OUTSIDE).await.expect("taken in");
    (host, appends)
}

fn build_scans(world: &World, numbers: Range<i64>) -> Vec<Envelope> {
    numbers.map(|n| world.scan_event("P1", n)).collect()
}

/// Delivers all messages at once and returns their replies.
async fn deliver_all(host: &Host, messages: Vec<Envelope>) -> Vec<Reply> {
    let answers =
        join_all(messages.into_iter().map(|message| host.deliver(message, Priority::OUTSIDE))).await;
    answers.into_iter().map(|answer| answer.expect("taken in")).collect()
}

fn list_seqs(replies: &[Reply]) -> Vec<u64> {
    replies.iter().map(|reply| reply.answer.seq).collect()
}

#[tokio::test(start_paused = true)]
async fn messages_that_wait_for_one_entity_share_one_append() {
    let world = World::new();
    let (host, appends) = begin_parcel(&world, |_| FaultAction::Proceed).await;
    let replies = deliver_all(&host, build_scans(&world, 0..20)).await;
    assert_eq!(list_seqs(&replies), (2..22).collect::<Vec<u64>>());
    assert_eq!(world.read_scan_numbers("P1"), (0..20).collect::<Vec<_>>());
    assert_eq!(appends.load(Ordering::SeqCst), 2, "one for the beginning, one for the run");
    assert_eq!(host.stats().kinds["parcel"].recorded, 21);

    let hot = host.state(&parcel("P1")).await.expect("readable");
    host.crash().await;
    let host = world.host().await;
    assert_eq!(host.state(&parcel("P1")).await.expect("readable"), hot);
}

#[tokio::test(start_paused = true)]
async fn nothing_of_a_run_is_answered_or_counted_before_it_is_durable() {
    let world = World::new();
    let (host, _) = begin_parcel(&world, |_| FaultAction::Delay(Duration::from_millis(20))).await;
    let meanwhile = async {
        tokio::time::sleep(Duration::from_millis(10)).await;
        host.stats()
    };
    let (_, stats) = tokio::join!(deliver_all(&host, build_scans(&world, 0..5)), meanwhile);
    assert_eq!((stats.in_flight, stats.kinds["parcel"].recorded), (5, 1));
}

#[tokio::test(start_paused = true)]
async fn a_duplicate_within_a_run_gets_the_first_answer_and_the_others_keep_their_order() {
    let world = World::new();
    let (host, _) = begin_parcel(&world, |_| FaultAction::Proceed).await;
    let scan = |n| world.scan_event("P1", n);
    let book = |id| world.event("P1", id, "parcel.booked", Value::map([("booking", Value::from("B1"))]));
    let messages = vec![scan(0), scan(1), book("a"), scan(0), scan(2), book("b"), scan(3), scan(4)];
    let replies = deliver_all(&host, messages).await;
    assert_eq!(list_seqs(&replies), [2, 3, 4, 2, 5, 4, 6, 7]);
    let duplicates: Vec<bool> = replies.iter().map(|reply| reply.duplicate).collect();
    assert_eq!(duplicates, [false, false, false, true, false, true, false, false]);
    assert_eq!(world.read_scan_numbers("P1"), [0, 1, 2, 3, 4]);
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_duplicates_is_decided_at_most_twice() {
    let mut world = World::new();
    let decisions = Arc::new(AtomicUsize::new(0));
    let counter = decisions.clone();
    let host = world
        .host_that_decides(move |_| {
            counter.fetch_add(1, Ordering::SeqCst);
        })
        .await;
    host.deliver(world.begin_event("P1"), Priority::OUTSIDE).await.expect("taken in");
    deliver_all(&host, build_scans(&world, 0..30)).await;
    decisions.store(0, Ordering::SeqCst);
    let replies = deliver_all(&host, build_scans(&world, 0..30)).await;
    assert!(replies.iter().all(|reply| reply.duplicate));
    assert!(decisions.load(Ordering::SeqCst) <= 60, "{decisions:?}");
}

#[tokio::test(start_paused = true)]
async fn a_run_that_fails_or_hangs_before_or_after_writing_applies_each_message_once() {
    for fault in
        [FaultAction::FailBefore, FaultAction::FailAfter, FaultAction::HangBefore, FaultAction::HangAfter]
    {
        let world = World::new();
        let (host, _) =
            begin_parcel(&world, move |n| if n == 1 { fault } else { FaultAction::Proceed }).await;
        let replies = deliver_all(&host, build_scans(&world, 0..5)).await;
        assert_eq!(list_seqs(&replies), [2, 3, 4, 5, 6], "{fault:?}");
        assert_eq!(world.read_scan_numbers("P1"), [0, 1, 2, 3, 4], "{fault:?}");
        let state = host.state(&parcel("P1")).await.expect("readable").expect("it exists");
        assert_eq!(state.seq, 6, "{fault:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_fenced_run_acknowledges_nothing() {
    let world = World::new();
    let (host, _) = begin_parcel(&world, |_| FaultAction::Proceed).await;
    let shard = parcel("P1").shard();
    world.memory.acquire(&[shard], &NodeId("n2".into())).await.expect("no fault here");
    let answers = join_all((0..5).map(|n| host.deliver(world.scan_event("P1", n), Priority::OUTSIDE))).await;
    assert!(answers.iter().all(|answer| *answer == Err(DeliverError::NotOwner { shard })), "{answers:?}");
    assert_eq!(world.read_scan_numbers("P1"), [] as [i64; 0]);
}

#[tokio::test(start_paused = true)]
async fn a_panic_in_a_run_counts_only_against_the_message_that_caused_it() {
    let mut world = World::new();
    world.config.strikes_max = 1;
    let host = world
        .host_that_decides(|envelope| {
            assert!(envelope.body.name() != "parcel.seen" || &*envelope.id != "seen-3", "a bug");
        })
        .await;
    host.deliver(world.begin_event("P1"), Priority::OUTSIDE).await.expect("taken in");
    let replies = deliver_all(&host, build_scans(&world, 0..6)).await;
    assert_eq!(list_seqs(&replies), [2, 3, 4, 7, 5, 6], "only one went through quarantine");
    assert_eq!(host.stats().kinds["parcel"].panics, 1);
}
