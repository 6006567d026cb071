//! One queue of the intake, with numbered batches.

use std::sync::Arc;

use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_journal::SharedJournal;
use syncline_model::id::ShardId;

use super::sim::Chance;
use crate::kit::at;

/// Returns a batch of `number` requests. All have the same size, and do not compress.
pub(super) fn make_batch(number: u32) -> IntakeBatch {
    let mut chance = Chance(number.into());
    let payload = (0..300).map(|_| u8::try_from(chance.below(256)).unwrap()).collect();
    IntakeBatch { requests: number, oldest: at(number.into()), payload }
}

/// Returns the numbers of batches, which must be whole.
pub(super) fn list_numbers(batches: &[QueuedBatch]) -> Vec<u32> {
    for QueuedBatch { batch, loss, .. } in batches {
        assert_eq!((batch, *loss), (&make_batch(batch.requests), None));
    }
    batches.iter().map(|queued| queued.batch.requests).collect()
}

pub(super) struct TestQueue {
    pub(super) store: Arc<dyn IntakeStore>,
    pub(super) name: IntakeQueue,
}

impl TestQueue {
    pub(super) fn open(journal: &SharedJournal, home: u16, source: &str) -> Self {
        let name = IntakeQueue { home: ShardId(home), source: source.into() };
        Self { store: journal.clone().open_intake().unwrap(), name }
    }

    pub(super) async fn try_push(&self, number: u32, bytes_max: u64) -> Result<PushResult, IntakeStoreError> {
        let mark = PushMark { node: "n1".into(), run: 1, after: 0, number: number.into() };
        self.store.push_batch(&self.name, &mark, Some(&make_batch(number)), bytes_max).await
    }

    /// Stores a batch, and returns its position.
    pub(super) async fn push(&self, number: u32) -> u64 {
        match self.try_push(number, u64::MAX).await {
            Ok(PushResult::Stored(position)) => position,
            other => panic!("{other:?}"),
        }
    }

    pub(super) async fn read_all(&self) -> Vec<QueuedBatch> {
        self.store.read_batches(&self.name, 0, u64::MAX, u64::MAX).await.unwrap()
    }

    pub(super) async fn list_ids(&self) -> Vec<IntakeBatchId> {
        self.read_all().await.iter().map(|queued| queued.id).collect()
    }

    /// Returns the numbers of the waiting batches, with which the depth must agree.
    pub(super) async fn list_waiting(&self) -> Vec<u32> {
        let (batches, depth) = (self.read_all().await, self.measure().await);
        let numbers = list_numbers(&batches);
        assert_eq!(depth.requests, numbers.iter().copied().map(u64::from).sum::<u64>());
        assert_eq!(depth.first, batches.first().map(|first| (first.id.position, first.batch.oldest)));
        assert_eq!(depth.bytes == 0, batches.is_empty());
        numbers
    }

    pub(super) async fn remove(&self, ids: &[IntakeBatchId]) {
        self.store.remove_batches(&self.name, ids).await.unwrap();
    }

    pub(super) async fn measure(&self) -> IntakeDepth {
        let queues = self.store.list_queues(&[self.name.home]).await.unwrap();
        queues.iter().find(|(name, _)| *name == self.name).map_or_default(|(_, depth)| *depth)
    }

    /// Stores the batches up to `last`, and removes the first and the third.
    pub(super) async fn leave_backlog(&self, last: u32) {
        for number in 1..=last {
            self.push(number).await;
        }
        let ids = self.list_ids().await;
        self.remove(&[ids[0], ids[2]]).await;
    }

    /// Describes all that a copy of the store must keep.
    pub(super) async fn describe(&self) -> String {
        format!("{:?} {:?} {}", self.list_waiting().await, self.list_ids().await, self.measure().await.bytes)
    }

    /// Asserts that a new batch goes behind the others, and that all can be removed.
    pub(super) async fn assert_usable(&self) {
        let before = self.list_waiting().await;
        self.push(9_999).await;
        assert_eq!(self.list_waiting().await, [before, vec![9_999]].concat());
        self.remove(&self.list_ids().await).await;
        assert!(self.list_waiting().await.is_empty());
    }
}
