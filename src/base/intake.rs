//! [`IntakeStore`]: the part of a store that keeps acknowledged requests until their entities have taken them.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use syncline_model::id::ShardId;
use syncline_model::time::Timestamp;

/// The queue of one source, which all nodes share.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct IntakeQueue {
    /// The shard with whose data it is stored. The queues of a region share one, so that one call lists them.
    pub home: ShardId,
    /// The name of the source.
    pub source: Arc<str>,
}

/// Requests that are stored with one write. None of them was acknowledged before another arrived, so they have no order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IntakeBatch {
    /// Their number.
    pub requests: u32,
    /// The time at which the first arrived.
    pub oldest: Timestamp,
    /// The encoded requests.
    pub payload: Bytes,
}

/// The identity of a stored batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct IntakeBatchId {
    /// Its place in the queue: above zero, and above that of all earlier batches.
    pub position: u64,
    /// A hash of its content, because a store that has lost its last writes may give a position again.
    pub checksum: u64,
}

/// A batch as it was read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedBatch {
    /// Its identity.
    pub id: IntakeBatchId,
    /// Its content.
    pub batch: IntakeBatch,
    /// The reason why its payload can never be read again, if so.
    pub loss: Option<&'static str>,
}

/// The place of a push among those of its node. By it, a shared store notices a repeated push, and that it has lost earlier ones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PushMark {
    /// The name of the node.
    pub node: Arc<str>,
    /// Differs for each start of the node. The numbers begin anew with it.
    pub run: u64,
    /// The number of the last push that was acknowledged; zero if none was.
    pub after: u64,
    /// The number of this push, above that of all earlier attempts.
    pub number: u64,
}

/// The result of a push.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PushResult {
    /// The batch is durable, at this position or an earlier one.
    Stored(u64),
    /// The queue has no room for it. Nothing was written.
    Full,
    /// The store has lost the pushes after the one with this number. Nothing was written.
    Behind(u64),
}

/// The content of a queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct IntakeDepth {
    /// The number of waiting requests.
    pub requests: u64,
    /// Their size in the store.
    pub bytes: u64,
    /// The number of requests that have left the queue.
    pub drained: u64,
    /// The position of the first waiting batch, and the arrival of its first request.
    pub first: Option<(u64, Timestamp)>,
    /// The position of the newest batch, even if that has left.
    pub last: u64,
}

impl IntakeDepth {
    /// Returns true if a batch at `position` or before it still waits.
    pub fn has_up_to(&self, position: u64) -> bool {
        self.first.is_some_and(|(first, _)| first <= position)
    }
}

/// The backlog of a source in the whole cluster, as operators see it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IntakeBacklog {
    /// The number of waiting requests.
    pub requests: u64,
    /// Their size in the store.
    pub bytes: u64,
    /// The most bytes that may wait; zero if the source has no intake any more.
    pub bytes_max: u64,
    /// The arrival of the oldest waiting request, which may be in the spool of a node.
    pub oldest: Option<Timestamp>,
    /// The time that the waiting requests take at the recent pace; `None` if some wait and none has left lately.
    pub drain_in: Option<Duration>,
}

/// The content of one source's spool on this node.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpoolLevel {
    /// The name of the source.
    pub source: Arc<str>,
    /// The number of requests that are not processed yet.
    pub requests: u64,
    /// The arrival of the oldest of those.
    pub oldest: Option<Timestamp>,
    /// The space that all its batches take, also those that are only kept against a failover.
    pub bytes: u64,
    /// The most space that they may take.
    pub bytes_max: u64,
}

/// The news that a node gives the others while its spools have batches.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpoolReport {
    /// The id of the disk. A node that comes back with another one has lost the batches.
    pub disk: u64,
    /// The time at which the spools last began to fill, or the node started with them.
    pub began: Timestamp,
    /// The number of requests that are not processed yet.
    pub requests: u64,
    /// The arrival of the oldest of those.
    pub oldest: Option<Timestamp>,
}

/// The store did not answer. Whether anything was written is unknown.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct IntakeStoreError(pub String);

/// The store as the intake uses it. Writes have the durability of appends. None needs an epoch: any node may add to a queue, and a batch
/// that was delivered may be removed by anyone.
#[async_trait]
pub trait IntakeStore: fmt::Debug + Send + Sync + 'static {
    /// Adds a batch to the end of a queue, if that then has at most `bytes_max`. Without a batch, only checks `mark`.
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError>;

    /// Returns the batches after the position `after` in order, up to the one with which they reach `requests` or `bytes`.
    async fn read_batches(
        &self,
        queue: &IntakeQueue,
        after: u64,
        requests: u64,
        bytes: u64,
    ) -> Result<Vec<QueuedBatch>, IntakeStoreError>;

    /// Removes those of the batches that are still there.
    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError>;

    /// Returns the queues of these shards that have ever had a batch.
    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError>;

    /// Encrypts a payload for the spool of `node`; `None` if the store is not encrypted. Works while the store is away. Erasures wait from
    /// now on until [`Self::release_spool_key`].
    async fn seal_spooled(&self, _node: &str, _payload: &[u8]) -> Result<Option<Bytes>, IntakeStoreError> {
        Ok(None)
    }

    /// Decrypts such a payload; `None` if an erasure has destroyed its key.
    async fn open_spooled(&self, _sealed: &[u8]) -> Result<Option<Bytes>, IntakeStoreError> {
        Err(IntakeStoreError("they are encrypted: start the node with the keys that it had".to_owned()))
    }

    /// Lets erasures go on, because the spool of `node` is empty or given up.
    async fn release_spool_key(&self, _node: &str) -> Result<(), IntakeStoreError> {
        Ok(())
    }
}
