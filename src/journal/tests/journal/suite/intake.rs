//! The laws of the intake's queues.

use syncline_base::intake::{IntakeBatchId, IntakeDepth, PushMark, PushResult};
use syncline_journal::SharedJournal;
use syncline_model::id::ShardId;

use crate::journal::queue::{TestQueue, list_numbers, make_batch};

const ANY: u64 = u64::MAX;

pub(crate) async fn batches_are_read_in_order_up_to_a_size(journal: SharedJournal) {
    let queue = TestQueue::open(&journal, 7, "shop");
    assert_eq!(queue.read_all().await, []);
    let mut positions = vec![0];
    for number in 1..=20 {
        positions.push(queue.push(number).await);
    }
    assert!(positions.is_sorted_by(|one, next| one < next), "{positions:?}");
    assert_eq!(queue.list_waiting().await, (1..=20).collect::<Vec<_>>());
    let depth = queue.measure().await;
    assert_eq!((depth.last, depth.drained), (positions[20], 0));
    let size = depth.bytes / 20;
    for (after, requests, bytes, expected) in [
        (0, 3, ANY, &[1, 2][..]),
        (0, 4, ANY, &[1, 2, 3]),
        (5, 1, 1, &[6]),
        (5, ANY, 2 * size, &[6, 7]),
        (5, ANY, 2 * size + 1, &[6, 7, 8]),
        (19, ANY, ANY, &[20]),
        (20, ANY, ANY, &[]),
    ] {
        let read = queue.store.read_batches(&queue.name, positions[after], requests, bytes).await.unwrap();
        assert_eq!(list_numbers(&read), expected, "after {after}, {requests} requests, {bytes} bytes");
    }
}

pub(crate) async fn a_queue_takes_no_batch_beyond_its_limit(journal: SharedJournal) {
    let queue = TestQueue::open(&journal, 7, "shop");
    assert_eq!(queue.try_push(1, 10).await, Ok(PushResult::Full));
    queue.push(1).await;
    let before = queue.measure().await;
    let limit = 2 * before.bytes;
    assert_eq!(queue.try_push(2, limit - 1).await, Ok(PushResult::Full));
    assert_eq!(queue.measure().await, before);
    assert!(matches!(queue.try_push(2, limit).await, Ok(PushResult::Stored(_))));
    assert_eq!(queue.try_push(3, limit).await, Ok(PushResult::Full));
    queue.remove(&queue.list_ids().await[..1]).await;
    assert!(matches!(queue.try_push(4, limit).await, Ok(PushResult::Stored(_))));
    assert_eq!(queue.list_waiting().await, [2, 4]);
}

pub(crate) async fn a_batch_is_removed_once_and_only_by_its_checksum(journal: SharedJournal) {
    let queue = TestQueue::open(&journal, 7, "shop");
    for number in 1..=4 {
        queue.push(number).await;
    }
    let ids = queue.list_ids().await;
    queue.remove(&[IntakeBatchId { checksum: ids[1].checksum, ..ids[0] }, ids[2], ids[2]]).await;
    assert_eq!(queue.list_waiting().await, [1, 2, 4]);
    queue.remove(&[IntakeBatchId { checksum: ids[3].checksum, ..ids[2] }, ids[0]]).await;
    assert_eq!(queue.list_waiting().await, [2, 4]);
    queue.remove(&ids).await;
    let last = ids[3].position;
    assert_eq!(queue.measure().await, IntakeDepth { drained: 10, last, ..IntakeDepth::default() });
    assert!(queue.push(5).await > last, "an empty queue gives no position again");
    queue.remove(&ids).await;
    assert_eq!(queue.list_waiting().await, [5]);
}

pub(crate) async fn queues_are_separate_and_listed_by_their_home(journal: SharedJournal) {
    let queues = [(7, "shop"), (7, "shop2"), (8, "shop")]
        .map(|(home, source)| TestQueue::open(&journal, home, source));
    for queue in &queues {
        queue.push(1).await;
    }
    queues[0].remove(&queues[0].list_ids().await).await;
    for (queue, expected) in queues.iter().zip([&[][..], &[1], &[1]]) {
        assert_eq!(queue.list_waiting().await, expected);
    }
    for (homes, expected) in [([6, 7], &queues[..2]), ([7, 8], &queues[..]), ([0, 9], &[])] {
        let mut listed = queues[0].store.list_queues(&homes.map(ShardId)).await.unwrap();
        listed.sort_by_key(|(name, _)| name.clone());
        assert!(
            listed.iter().map(|(name, _)| name).eq(expected.iter().map(|queue| &queue.name)),
            "{listed:?}"
        );
    }
    assert!(journal.notes().await.unwrap().is_empty());
}

pub(crate) async fn only_a_shared_store_heeds_the_marks_of_pushes(journal: SharedJournal) {
    let queue = TestQueue::open(&journal, 7, "shop");
    for (what, (node, run, after, number), batch, behind) in [
        ("a check of an empty store", ("a", ANY, 1, 1), None, Some(0)),
        ("the first push", ("a", ANY, 0, 1), Some(1), None),
        ("its repetition", ("a", ANY, 0, 1), Some(1), None),
        ("a push after a failed attempt", ("a", ANY, 1, 3), Some(3), None),
        ("that attempt, arriving late", ("a", ANY, 1, 2), Some(2), None),
        ("another node", ("b", ANY, 0, 1), Some(4), None),
        ("a check", ("a", ANY, 3, 3), None, None),
        ("a check after a lost push", ("a", ANY, 4, 4), None, Some(3)),
        ("a push after a lost one", ("a", ANY, 4, 5), Some(5), Some(3)),
        ("a new run whose first push is lost", ("a", ANY - 1, 1, 2), Some(6), Some(0)),
        ("that first push", ("a", ANY - 1, 0, 1), Some(7), None),
    ] {
        let (mark, batch) = (PushMark { node: node.into(), run, after, number }, batch.map(make_batch));
        let pushed = queue.store.push_batch(&queue.name, &mark, batch.as_ref(), ANY).await.unwrap();
        let stored = PushResult::Stored(queue.measure().await.last);
        assert_eq!(
            pushed,
            behind.filter(|_| journal.is_shared()).map_or(stored, PushResult::Behind),
            "{what}"
        );
    }
    let expected: &[u32] = if journal.is_shared() { &[1, 3, 4, 7] } else { &[1, 1, 3, 2, 4, 5, 6, 7] };
    assert_eq!(queue.list_waiting().await, expected);
}
