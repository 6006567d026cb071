//! [`BlobStore`]: writes and reads files by their content hash, one chunk at a time.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use sha2::{Digest as _, Sha256};
use syncline_model::builtin::blob::{Blob, BlobRef, CHUNK_BYTES};
use syncline_model::envelope::{Evidence, RawBytes};
use syncline_model::id::EntityId;

use crate::deliver::DeliverError;

/// Chunks of one blob that are written at once, so that they share a group commit.
const CONCURRENT_MAX: usize = 4;

/// The content of a blob. The hash is checked before the last chunk is passed on, so nobody gets wrong content in full.
pub type BlobStream = BoxStream<'static, Result<Bytes, BlobError>>;

/// Stores the chunks of blobs.
#[async_trait]
pub trait ChunkStore: fmt::Debug + Send + Sync + 'static {
    /// Makes a chunk durable. One that is stored already is not written again, but kept for longer.
    async fn write_chunk(&self, chunk: &EntityId, content: &[u8]) -> Result<(), DeliverError>;

    /// Reads a chunk; `None` if it was never stored or has expired.
    async fn read_chunk(&self, chunk: &EntityId) -> Result<Option<Bytes>, DeliverError>;
}

/// Discards all chunks, for rehearsals.
#[async_trait]
impl ChunkStore for () {
    async fn write_chunk(&self, _: &EntityId, _: &[u8]) -> Result<(), DeliverError> {
        Ok(())
    }

    async fn read_chunk(&self, _: &EntityId) -> Result<Option<Bytes>, DeliverError> {
        Ok(None)
    }
}

/// The reason why a blob cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BlobError {
    /// No content has this hash and size. Trying again helps only after the file was received again.
    #[error(
        "file {0} is not stored: it never arrived in this region, or is older than `retention.ended`; have it sent again"
    )]
    Missing(String),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] DeliverError),
}

/// The blobs of a cluster. Cheap to clone.
#[derive(Debug, Clone)]
pub struct BlobStore(Arc<dyn ChunkStore>);

impl BlobStore {
    /// Creates a store that keeps its chunks in `chunks`.
    pub fn new(chunks: impl ChunkStore) -> Self {
        Self(Arc::new(chunks))
    }

    /// Makes a blob durable in a region, or in none.
    ///
    /// # Errors
    /// Some chunks are not stored. Writing the blob again is safe, and adds only those.
    pub async fn write(&self, region: Option<&str>, blob: &Blob) -> Result<(), DeliverError> {
        assert_eq!(blob.content.len(), blob.reference.size, "a blob has the size that its reference names");
        let chunks: Vec<_> = blob.content.chunks(CHUNK_BYTES).enumerate().collect();
        for group in chunks.chunks(CONCURRENT_MAX) {
            let mut writes = Vec::with_capacity(group.len());
            for &(index, content) in group {
                let chunk = blob.reference.locate_chunk(region, index)?;
                writes.push(async move { self.0.write_chunk(&chunk, content).await });
            }
            try_join_all(writes).await?;
        }
        Ok(())
    }

    /// Checks that the first and the last chunk of a blob are stored, so that no call starts sending a deleted file.
    pub async fn check(&self, region: Option<&str>, blob: &BlobRef) -> Result<(), BlobError> {
        let Some(last) = blob.count_chunks().checked_sub(1) else {
            return verify(blob, Sha256::new());
        };
        if last > 0 {
            self.read_chunk(region, blob, 0).await?;
        }
        self.read_chunk(region, blob, last).await.map(drop)
    }

    /// Streams a blob with one chunk in memory at a time.
    pub fn stream(&self, region: Option<&str>, blob: &BlobRef) -> BlobStream {
        let source = Arc::new((self.clone(), region.map(str::to_owned), blob.clone()));
        let chunks = stream::try_unfold((0, Sha256::new()), move |(index, mut hash)| {
            let source = source.clone();
            async move {
                let (store, region, blob) = &*source;
                if index == blob.count_chunks() {
                    return verify(blob, hash).map(|()| None);
                }
                let chunk = store.read_chunk(region.as_deref(), blob, index).await?;
                hash.update(&chunk);
                if index + 1 == blob.count_chunks() {
                    verify(blob, hash.clone())?;
                }
                Ok(Some((chunk, (index + 1, hash))))
            }
        });
        chunks.boxed()
    }

    /// Reads a whole blob into memory.
    pub async fn read(&self, region: Option<&str>, blob: &BlobRef) -> Result<Bytes, BlobError> {
        collect(self.stream(region, blob)).await
    }

    /// Returns evidence with the bytes that were received, also if they were moved to a blob.
    pub async fn load_evidence(
        &self,
        region: Option<&str>,
        evidence: &Evidence,
    ) -> Result<Evidence, BlobError> {
        let Some(blob) = BlobRef::from_evidence(evidence) else { return Ok(evidence.clone()) };
        let body = RawBytes(self.read(region, &blob).await?[..].into());
        Ok(Evidence { content_type: blob.media_type.map(Arc::from), key_id: evidence.key_id.clone(), body })
    }

    /// Reads a chunk from `region`, or else from those that are bound to no region.
    async fn read_chunk(
        &self,
        region: Option<&str>,
        blob: &BlobRef,
        index: usize,
    ) -> Result<Bytes, BlobError> {
        let locate = |region| blob.locate_chunk(region, index).map_err(DeliverError::from);
        let mut chunk = self.0.read_chunk(&locate(region)?).await?;
        if chunk.is_none() && region.is_some() {
            chunk = self.0.read_chunk(&locate(None)?).await?;
        }
        let length = CHUNK_BYTES.min(blob.size - index * CHUNK_BYTES);
        chunk.filter(|chunk| chunk.len() == length).ok_or_else(|| BlobError::Missing(blob.hash.clone()))
    }
}

/// Reads a stream to its end, into memory.
pub async fn collect(mut stream: BlobStream) -> Result<Bytes, BlobError> {
    let mut content = Vec::new();
    while let Some(chunk) = stream.try_next().await? {
        content.extend_from_slice(&chunk);
    }
    Ok(content.into())
}

fn verify(blob: &BlobRef, hash: Sha256) -> Result<(), BlobError> {
    if hex::encode(hash.finalize()) == blob.hash {
        Ok(())
    } else {
        Err(BlobError::Missing(blob.hash.clone()))
    }
}
