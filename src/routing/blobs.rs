//! Keeps the chunks of blobs in the journal, as records of the built-in process `blob`.

use bytes::Bytes;
use syncline_actors::blob::{build_chunk_message, build_renewal_message, extract_chunk};
use syncline_actors::class::Latency;
use syncline_actors::id::EntityId;
use syncline_base::blobs::{BlobStore, ChunkStore};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};

use super::Router;

/// The priority of chunks: they wait for capacity, and never delay urgent outcomes and timers.
const PRIORITY: Priority = Priority::Inside(Latency::Batch);

#[derive(Debug)]
struct JournalChunks {
    router: Router,
    clock: SharedClock,
}

/// Opens the blobs of the cluster that `router` reaches.
pub fn open(router: &Router, clock: &SharedClock) -> BlobStore {
    BlobStore::new(JournalChunks { router: router.clone(), clock: clock.clone() })
}

#[syncline_macros::async_impl]
impl ChunkStore for JournalChunks {
    async fn write_chunk(&self, chunk: &EntityId, content: &[u8]) -> Result<(), DeliverError> {
        let seq = self.router.state(chunk).await?.map_or(0, |state| state.seq);
        if seq > 0 {
            // In this order, a compaction cannot delete the content after it was found.
            self.router.deliver(build_renewal_message(chunk, self.clock.now()), PRIORITY).await?;
            if self.read_chunk(chunk).await?.is_some() {
                return Ok(());
            }
        }
        let message = build_chunk_message(chunk, seq, content, self.clock.now());
        self.router.deliver(message, PRIORITY).await.map(drop)
    }

    async fn read_chunk(&self, chunk: &EntityId) -> Result<Option<Bytes>, DeliverError> {
        let mut from = 1;
        while let Some(record) = self.router.host().timeline(chunk, from, 1).await?.pop() {
            from = record.seq + 1;
            if let Some(content) = extract_chunk(record.envelope) {
                return Ok(Some(content));
            }
        }
        Ok(None)
    }
}
