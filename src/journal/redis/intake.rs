//! The intake in Redis: a stream for each source. `intake.lua` has the functions.
//!
//! Its calls go on while shards are in doubt after a failover, because each push finds out by its mark whether earlier ones were lost.

use std::sync::Arc;

use async_trait::async_trait;
use redis::Value;
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_model::id::ShardId;

use super::functions::FunctionCall;
use super::{Redis, reply};
use crate::Error;
use crate::intake::{encode_batch, read_batch, read_header};

const WHAT: &str = "the intake";

#[async_trait]
impl IntakeStore for Redis {
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let mut call = FunctionCall::writing("intake_push", self.shared.names.lease(queue.home));
        call.push(&*queue.source).push(&*mark.node).push_number(mark.run);
        call.push_number(mark.after).push_number(mark.number).push_number(bytes_max);
        if let Some(batch) = batch {
            call.push(encode_batch(batch));
        }
        let mut parts = reply::read_list(WHAT, self.write_queue(queue, call).await?)?.into_iter();
        let mut next = || parts.next().unwrap_or(Value::Nil);
        match (reply::read_text(WHAT, next())?.as_str(), reply::read_number(WHAT, next())?) {
            ("OK", position) => Ok(PushResult::Stored(position)),
            ("BEHIND", number) => Ok(PushResult::Behind(number)),
            ("FULL", _) => Ok(PushResult::Full),
            (other, _) => Err(IntakeStoreError(format!("redis answered a push with {other}"))),
        }
    }

    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError> {
        let rows = self.read_queue(queue, after, requests, bytes).await?;
        Ok(rows.iter().map(|(position, value)| read_batch(*position, value)).collect())
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        let mut call =
            FunctionCall::writing("intake_remove", self.shared.names.lease(queue.home)).arg(&*queue.source);
        for id in ids {
            call.push_number(id.position).push(id.checksum.to_be_bytes());
        }
        Ok(self.write_queue(queue, call).await.map(drop)?)
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        let mut queues = Vec::new();
        for home in homes {
            for queue in self.call_reading(*home, "intake_list", &[]).await? {
                queues.push(read_depth(*home, queue)?);
            }
        }
        Ok(queues)
    }
}

impl Redis {
    async fn write_queue(&self, queue: &IntakeQueue, call: FunctionCall) -> Result<Value, Error> {
        self.write(self.shared.names.slot(queue.home), usize::from(queue.home.0), None, Arc::new(call), false)
            .await
    }

    /// Like [`IntakeStore::read_batches`], but returns the positions with the stored bytes.
    pub(super) async fn read_queue(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<(u64, Vec<u8>)>, Error> {
        let [after, requests, bytes] = [after, requests, bytes].map(|number| number.to_string());
        let arguments = [&*queue.source, &after, &requests, &bytes].map(str::as_bytes);
        let pairs = reply::into_pairs(self.call_reading(queue.home, "intake_read", &arguments).await?);
        pairs
            .map(|(position, value)| {
                Ok((reply::read_number(WHAT, position)?, reply::read_bytes(WHAT, value)?))
            })
            .collect()
    }
}

fn read_depth(home: ShardId, queue: Value) -> Result<(IntakeQueue, IntakeDepth), Error> {
    let mut parts = reply::read_list(WHAT, queue)?.into_iter();
    let mut next = || parts.next().unwrap_or(Value::Nil);
    let source = reply::read_text(WHAT, next())?.into();
    let mut number = || reply::read_number::<u64>(WHAT, next());
    let (requests, bytes, drained, last, first) = (number()?, number()?, number()?, number()?, number()?);
    let (_, _, oldest) = read_header(&reply::read_bytes(WHAT, next())?);
    let first = (first > 0).then_some((first, oldest));
    Ok((IntakeQueue { home, source }, IntakeDepth { requests, bytes, drained, first, last }))
}
