//! The queues of the intake in memory. They follow the rules of `redis/lua/intake.lua`.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, PushMark, PushResult, QueuedBatch,
};
use syncline_model::id::ShardId;
use syncline_model::record::Hash;

/// All queues that have ever had a batch.
#[derive(Debug, Default, Clone)]
pub(super) struct MemoryQueues {
    queues: BTreeMap<IntakeQueue, MemoryQueue>,
    /// The run and the number of the last push, by queue and node.
    marks: BTreeMap<(IntakeQueue, Arc<str>), (u64, u64)>,
}

#[derive(Debug, Default, Clone)]
struct MemoryQueue {
    batches: BTreeMap<IntakeBatchId, IntakeBatch>,
    drained: u64,
    last: u64,
}

impl MemoryQueue {
    fn measure(&self) -> IntakeDepth {
        IntakeDepth {
            requests: self.batches.values().map(|batch| u64::from(batch.requests)).sum(),
            bytes: self.batches.values().map(|batch| batch.payload.len() as u64).sum(),
            drained: self.drained,
            first: self.batches.first_key_value().map(|(id, batch)| (id.position, batch.oldest)),
            last: self.last,
        }
    }
}

impl MemoryQueues {
    /// Adds a batch, at `position_min` or later.
    pub(super) fn push(
        &mut self,
        queue: &IntakeQueue,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
        position_min: u64,
    ) -> PushResult {
        let depth = self.queues.get(queue).map_or_default(MemoryQueue::measure);
        let Some(batch) = batch else { return PushResult::Stored(depth.last) };
        if depth.bytes + batch.payload.len() as u64 > bytes_max {
            return PushResult::Full;
        }
        let position = position_min.max(depth.last + 1);
        let checksum =
            u64::from_be_bytes(*Hash::of(&batch.payload).0.first_chunk().expect("a hash has 32 bytes"));
        let queue = self.queues.entry(queue.clone()).or_default();
        queue.batches.insert(IntakeBatchId { position, checksum }, batch.clone());
        queue.last = position;
        PushResult::Stored(position)
    }

    /// Like [`Self::push`], for a store that may get a push twice, or lose one.
    pub(super) fn push_marked(
        &mut self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
        position_min: u64,
    ) -> PushResult {
        let writer = (queue.clone(), mark.node.clone());
        let known =
            self.marks.get(&writer).filter(|(run, _)| *run == mark.run).map_or(0, |(_, number)| *number);
        if known < mark.after {
            return PushResult::Behind(known);
        }
        let new = batch.filter(|_| known < mark.number);
        let pushed = self.push(queue, new, bytes_max, position_min);
        if new.is_some() && pushed != PushResult::Full {
            self.marks.insert(writer, (mark.run, mark.number));
        }
        pushed
    }

    pub(super) fn read(
        &self,
        queue: &IntakeQueue,
        after: u64,
        mut requests: u64,
        mut bytes: u64,
    ) -> Vec<QueuedBatch> {
        let batches = self.queues.get(queue).into_iter().flat_map(|queue| &queue.batches);
        let mut found = Vec::new();
        for (id, batch) in batches.filter(|(id, _)| id.position > after) {
            if requests == 0 || bytes == 0 {
                break;
            }
            requests = requests.saturating_sub(batch.requests.into());
            bytes = bytes.saturating_sub(batch.payload.len() as u64);
            found.push(QueuedBatch { id: *id, batch: batch.clone(), loss: None });
        }
        found
    }

    pub(super) fn remove(&mut self, queue: &IntakeQueue, ids: &[IntakeBatchId]) {
        let Some(queue) = self.queues.get_mut(queue) else { return };
        for batch in ids.iter().filter_map(|id| queue.batches.remove(id)) {
            queue.drained += u64::from(batch.requests);
        }
    }

    pub(super) fn list(&self, homes: &[ShardId]) -> Vec<(IntakeQueue, IntakeDepth)> {
        let wanted = self.queues.iter().filter(|(name, _)| homes.contains(&name.home));
        wanted.map(|(name, queue)| (name.clone(), queue.measure())).collect()
    }
}
