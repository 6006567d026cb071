//! Writes a node's batches to one queue, and writes the newest again if a failover of the store has lost them.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use syncline_base::intake::{IntakeBatch, IntakeDepth, IntakeQueue, IntakeStoreError, PushMark, PushResult};
use syncline_model::time::Timestamp;
use tokio::time::Instant;

use crate::deps::IntakeDeps;
use crate::spool::disk::SpoolFile;

/// The time for which a batch is kept so that it can be written again, as for appends.
pub(crate) const KEPT_FOR: Duration = Duration::from_secs(30);

/// Maximum size of the batches kept, in bytes.
const KEPT_BYTES_MAX: usize = 32 << 20;

/// The time between two checks once no batch is kept. A loss can then only be reported.
const CHECK_EVERY_IDLE: Duration = Duration::from_secs(5);

/// The pushes of this run of the node to one queue.
#[derive(Debug)]
pub(crate) struct QueueWriter {
    deps: Arc<IntakeDeps>,
    queue: IntakeQueue,
    /// The number of the last attempt.
    attempted: u64,
    /// The number of the last push that was acknowledged.
    acknowledged: u64,
    /// The position of that push; zero if it is lost.
    position: u64,
    checked_at: Instant,
    kept: VecDeque<KeptBatch>,
    kept_bytes: usize,
    /// The number and the time of the newest acknowledged batch that is no longer kept.
    dropped: Option<(u64, Timestamp)>,
    /// The time of the newest batch that is lost for good, until that is reported.
    pub(crate) lost_until: Option<Timestamp>,
}

#[derive(Debug)]
struct KeptBatch {
    at: Instant,
    number: u64,
    /// Without its payload if it has a `file`.
    batch: IntakeBatch,
    file: Option<Arc<SpoolFile>>,
}

impl QueueWriter {
    pub(crate) fn new(deps: Arc<IntakeDeps>, queue: IntakeQueue) -> Self {
        let kept = VecDeque::new();
        Self {
            deps,
            queue,
            attempted: 0,
            acknowledged: 0,
            position: 0,
            checked_at: Instant::now(),
            kept,
            kept_bytes: 0,
            dropped: None,
            lost_until: None,
        }
    }

    /// Stores a batch and returns its position; `None` if the queue is full. One that has a `file` in the spool is not kept in memory.
    pub(crate) async fn push(
        &mut self,
        batch: &IntakeBatch,
        file: Option<&Arc<SpoolFile>>,
        bytes_max: u64,
    ) -> Result<Option<u64>, IntakeStoreError> {
        self.attempted += 1;
        loop {
            match self.send(self.acknowledged, self.attempted, Some(batch), bytes_max).await? {
                PushResult::Stored(position) => {
                    self.position = position;
                    self.keep(batch, file);
                    return Ok(Some(position));
                }
                PushResult::Full => return Ok(None),
                PushResult::Behind(last) => self.write_again(last).await?,
            }
        }
    }

    /// Checks that the store has lost no push, and forgets the old batches.
    pub(crate) async fn check(&mut self) -> Result<(), IntakeStoreError> {
        if self.kept.is_empty() && (self.dropped.is_none() || self.checked_at.elapsed() < CHECK_EVERY_IDLE) {
            return Ok(());
        }
        if let PushResult::Behind(last) = self.send(self.acknowledged, self.acknowledged, None, 0).await? {
            self.write_again(last).await?;
        }
        self.checked_at = Instant::now();
        self.trim();
        Ok(())
    }

    /// Returns true if all batches had been drained when `depth` was read. That alone does not show it, because lost batches are gone too.
    pub(crate) async fn confirm_drained(&mut self, depth: &IntakeDepth) -> bool {
        self.check().await.is_ok() && self.position <= depth.last && !depth.has_up_to(self.position)
    }

    /// Returns the number of the first file in the spool that may have to be written again.
    pub(crate) fn find_first_spooled(&self) -> Option<u64> {
        self.kept.iter().find_map(|kept| Some(kept.file.as_ref()?.number))
    }

    async fn send(
        &self,
        after: u64,
        number: u64,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let mark = PushMark { node: self.deps.node.clone(), run: self.deps.run, after, number };
        self.deps.store.push_batch(&self.queue, &mark, batch, bytes_max).await
    }

    /// Writes the batches after number `last` again. They were acknowledged, so the limit of the queue does not count.
    async fn write_again(&mut self, mut last: u64) -> Result<(), IntakeStoreError> {
        tracing::error!(alarm = true, source = %self.queue.source, "store has lost acknowledged requests; writing them again");
        if let Some((_, time)) = self.dropped.take_if(|(number, _)| *number > last) {
            self.lost_until = Some(time);
        }
        self.position = 0;
        for place in self.kept.partition_point(|kept| kept.number <= last)..self.kept.len() {
            let KeptBatch { number, batch, file, .. } = &self.kept[place];
            let loaded = match file {
                Some(file) => file.load(&*self.deps.store).await?,
                None => Ok(batch.clone()),
            };
            let Ok(batch) = &loaded else {
                self.lost_until = Some(batch.oldest);
                continue;
            };
            let PushResult::Stored(position) = self.send(last, *number, Some(batch), u64::MAX).await? else {
                return Err(IntakeStoreError("the store has gone back once more".to_owned()));
            };
            (last, self.position) = (*number, position);
            self.kept[place].at = Instant::now();
        }
        self.acknowledged = last;
        Ok(())
    }

    fn keep(&mut self, batch: &IntakeBatch, file: Option<&Arc<SpoolFile>>) {
        self.acknowledged = self.attempted;
        if self.deps.is_shared {
            let payload = if file.is_some() { Bytes::new() } else { batch.payload.clone() };
            self.kept_bytes += payload.len();
            self.kept.push_back(KeptBatch {
                at: Instant::now(),
                number: self.attempted,
                batch: IntakeBatch { payload, ..*batch },
                file: file.cloned(),
            });
            self.trim();
        }
    }

    fn trim(&mut self) {
        while let Some(oldest) = self.kept.front()
            && (oldest.at.elapsed() > KEPT_FOR || (self.kept_bytes > KEPT_BYTES_MAX && self.kept.len() > 1))
        {
            self.kept_bytes -= oldest.batch.payload.len();
            self.dropped = Some((oldest.number, oldest.batch.oldest));
            self.kept.pop_front();
        }
    }
}
