//! Bugs of the intake that the simulation must find. They are planted around it: in its store, its steps and its caller.

use std::sync::Arc;

use async_trait::async_trait;
use syncline_actors::id::ShardId;
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_journal_memory::GroupHandle;

use crate::cluster_simulation::bugs::Bug;
use crate::cluster_simulation::ground::Simulation;

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntakeBug {
    /// A request is acknowledged while it is on its way to the store.
    AckBeforeDurable,
    /// A batch is removed as soon as it is read.
    RemovedBeforeDelivered,
    /// The store does not say that it lacks a node's last pushes.
    LostPushesNotNoticed,
    /// A new request tries its entity first, whatever waits.
    BacklogOvertaken,
    /// A node that starts again marks its pushes as before, so the store takes them for repetitions.
    RunReused,
    /// A step that has failed counts as delivered.
    FailedStepDropped,
    /// A message gets its id when it is drained.
    NewIdAtEachDrain,
    /// The batches of a round are delivered in reverse.
    NewestFirst,
    /// The first batch seems to wait for ever.
    EmptyQueueSeemsFull,
}

impl IntakeBug {
    pub(super) const ALL: [Self; 9] = [
        Self::AckBeforeDurable,
        Self::RemovedBeforeDelivered,
        Self::LostPushesNotNoticed,
        Self::BacklogOvertaken,
        Self::RunReused,
        Self::FailedStepDropped,
        Self::NewIdAtEachDrain,
        Self::NewestFirst,
        Self::EmptyQueueSeemsFull,
    ];

    /// Returns a seed that finds the bug, at which the search starts.
    pub(super) fn first_seed(self) -> u64 {
        match self {
            Self::FailedStepDropped => 8,
            _ => 5,
        }
    }

    pub(super) fn is_in(self, ground: &Simulation) -> bool {
        ground.bug == Some(Bug::Intake(self))
    }
}

/// One incarnation's view of the queues, with or without a bug.
#[derive(Debug)]
pub(super) struct QueueStore {
    pub(super) ground: Arc<Simulation>,
    pub(super) handle: Arc<GroupHandle>,
}

#[async_trait]
impl IntakeStore for QueueStore {
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let after = if IntakeBug::LostPushesNotNoticed.is_in(&self.ground) { 0 } else { mark.after };
        let pushed =
            self.handle.push_batch(queue, &PushMark { after, ..mark.clone() }, batch, bytes_max).await?;
        if let PushResult::Behind(_) = pushed {
            self.ground.count("intake: lost pushes noticed");
        }
        if batch.is_some() {
            self.ground.line(&format!("push {} of {}: {pushed:?}", mark.number, mark.node));
        }
        Ok(pushed)
    }

    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError> {
        let mut batches = self.handle.read_batches(queue, after, requests, bytes).await?;
        if IntakeBug::RemovedBeforeDelivered.is_in(&self.ground) {
            let ids: Vec<_> = batches.iter().map(|queued| queued.id).collect();
            self.handle.remove_batches(queue, &ids).await?;
        }
        if IntakeBug::NewestFirst.is_in(&self.ground) {
            batches.reverse();
        }
        Ok(batches)
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        let positions: Vec<_> = ids.iter().map(|id| id.position).collect();
        self.ground.line(&format!("remove {positions:?}"));
        self.handle.remove_batches(queue, ids).await
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        let mut queues = self.handle.list_queues(homes).await?;
        if IntakeBug::EmptyQueueSeemsFull.is_in(&self.ground) {
            for (_, depth) in &mut queues {
                depth.first = Some((1, self.ground.now()));
            }
        }
        Ok(queues)
    }
}
