//! Encrypts the batches of the intake, and makes those in backups unreadable at an erasure.
//!
//! Nobody knows whose data a raw request has, so all batches share one key. An erasure replaces it, waits until the batches with the former
//! key have left, and destroys that. A push fails if the key was replaced meanwhile, so no acknowledged batch has the former key after that.
//!
//! The batches in spools have the same key. A node that has some keeps a file in the key folder, which it reaches without the store.
//! It writes the file before it reads the key, and an erasure looks for such files after it has replaced the key.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::id::{EntityId, ShardId};
use syncline_base::intake::{
    IntakeBatch, IntakeBatchId, IntakeDepth, IntakeQueue, IntakeStore, IntakeStoreError, PushMark,
    PushResult, QueuedBatch,
};
use syncline_journal::Error;
use tokio::time::Instant;

use super::SealedJournal;
use super::keys::{EntityKeys, SealPurpose};
use crate::KeyFolder;

/// The time for which an erasure waits for a backlog before it is put off.
const PATIENCE: Duration = Duration::from_secs(2);

/// Returns the name under which the keys of the intake are kept. It has a built-in kind, so it is no entity of a user's.
fn name_keys() -> EntityId {
    EntityId::new("upkeep", "intake").expect("it is a valid id")
}

/// The subfolder of the key folder that has a file for each node with batches in its spools.
const SPOOLS: &str = "spools";

/// Returns the file of a node. A dot would make it look incomplete.
fn name_spool_mark(node: &str) -> String {
    format!("{SPOOLS}/{}", node.replace('.', "%2E"))
}

/// Encrypts the payload of a batch.
pub(super) fn seal_payload(folder: &KeyFolder, payload: &[u8]) -> Bytes {
    EntityKeys::new(folder, &name_keys()).seal(SealPurpose::Record, 0, payload).into()
}

/// The intake of a sealed store.
#[derive(Debug)]
pub(super) struct SealedIntake {
    pub(super) inner: Arc<dyn IntakeStore>,
    pub(super) journal: Arc<SealedJournal>,
}

#[async_trait]
impl IntakeStore for SealedIntake {
    async fn push_batch(
        &self,
        queue: &IntakeQueue,
        mark: &PushMark,
        batch: Option<&IntakeBatch>,
        bytes_max: u64,
    ) -> Result<PushResult, IntakeStoreError> {
        let Some(batch) = batch else { return self.inner.push_batch(queue, mark, None, bytes_max).await };
        let generation = self.journal.load_keys(&name_keys()).await?.mark.generation;
        let sealed = IntakeBatch { payload: seal_payload(&self.journal.folder, &batch.payload), ..*batch };
        let pushed = self.inner.push_batch(queue, mark, Some(&sealed), bytes_max).await?;
        if self.journal.load_keys(&name_keys()).await?.mark.generation != generation {
            return Err(IntakeStoreError("an erasure has replaced the key of the intake".to_owned()));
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
        let mut batches = self.inner.read_batches(queue, after, requests, bytes).await?;
        let keys = self.journal.get_keys(&name_keys());
        for queued in batches.iter_mut().filter(|queued| queued.loss.is_none()) {
            match keys.open(&queued.batch.payload)? {
                Some(plain) => queued.batch.payload = plain.into(),
                None => queued.loss = Some("they stem from a backup that was taken before an erasure"),
            }
        }
        Ok(batches)
    }

    async fn remove_batches(
        &self,
        queue: &IntakeQueue,
        ids: &[IntakeBatchId],
    ) -> Result<(), IntakeStoreError> {
        self.inner.remove_batches(queue, ids).await
    }

    async fn list_queues(
        &self,
        homes: &[ShardId],
    ) -> Result<Vec<(IntakeQueue, IntakeDepth)>, IntakeStoreError> {
        self.inner.list_queues(homes).await
    }

    async fn seal_spooled(&self, node: &str, payload: &[u8]) -> Result<Option<Bytes>, IntakeStoreError> {
        let name = name_spool_mark(node);
        let mark = move |folder: &KeyFolder| {
            folder.read(&name).map(drop).or_else(|_absent| folder.write(&name, b""))
        };
        self.journal.folder.run(mark).await?;
        Ok(Some(self.journal.load_keys(&name_keys()).await?.seal(SealPurpose::Record, 0, payload).into()))
    }

    async fn open_spooled(&self, sealed: &[u8]) -> Result<Option<Bytes>, IntakeStoreError> {
        Ok(self.journal.get_keys(&name_keys()).open(sealed)?.map(Bytes::from))
    }

    async fn release_spool_key(&self, node: &str) -> Result<(), IntakeStoreError> {
        let name = name_spool_mark(node);
        let release = move |folder: &KeyFolder| {
            folder.discard(&name);
            folder.list(SPOOLS).map(|left| left.contains(&name))
        };
        if self.journal.folder.run(release).await? {
            let why = format!("{} cannot be deleted from the key folder", name_spool_mark(node));
            return Err(IntakeStoreError(why));
        }
        Ok(())
    }
}

impl SealedJournal {
    /// Returns the nodes that have batches in their spools, whether they are up or not.
    pub(crate) async fn list_spooling_nodes(&self) -> Result<Vec<String>, Error> {
        let marks = self.folder.run(|folder| folder.list(SPOOLS)).await?;
        Ok(marks.iter().map(|mark| mark[SPOOLS.len() + 1..].replace("%2E", ".")).collect())
    }

    /// Waits a moment for the requests that are in the intake now. Returns the sources of which some are still there.
    pub(crate) async fn wait_for_intake(&self) -> Result<Vec<Arc<str>>, Error> {
        let Some(store) = self.inner.clone().open_intake() else { return Ok(Vec::new()) };
        let to_error = |error: IntakeStoreError| Error::Unavailable(error.0);
        let all: Vec<_> = ShardId::all().collect();
        let mut waiting = store.list_queues(&all).await.map_err(to_error)?;
        waiting.retain(|(_, depth)| depth.first.is_some());
        let began = Instant::now();
        while !waiting.is_empty() && began.elapsed() < PATIENCE {
            tokio::time::sleep(PATIENCE / 20).await;
            let homes: Vec<_> = waiting.iter().map(|(queue, _)| queue.home).collect();
            let now = store.list_queues(&homes).await.map_err(to_error)?;
            waiting.retain(|(queue, then)| {
                now.iter().any(|(same, depth)| same == queue && depth.has_up_to(then.last))
            });
        }
        Ok(waiting.into_iter().map(|(queue, _)| queue.source).collect())
    }

    /// Makes every request unreadable that has passed through the intake so far.
    ///
    /// # Errors
    /// [`Error::Unavailable`] if requests still wait. They stay readable, and the call can be repeated.
    pub(crate) async fn destroy_intake_keys(&self) -> Result<(), Error> {
        let keys = self.load_keys(&name_keys()).await?;
        let (shard, number, mut mark) = (keys.entity.shard(), keys.number, keys.mark);
        mark.generation += 1;
        let replace = move |folder: &KeyFolder| {
            folder.update(shard, |keys| {
                keys.erased.insert(number, mark);
                Ok(())
            })
        };
        self.folder.run(replace).await?;
        if let Some(node) = self.list_spooling_nodes().await?.first() {
            return Err(Error::Unavailable(format!("requests are still in the spool of node `{node}`")));
        }
        if let Some(source) = self.wait_for_intake().await?.first() {
            return Err(Error::Unavailable(format!("requests of `{source}` still wait in the intake")));
        }
        let former =
            keys.locate(0, SealPurpose::Record, 0)..keys.locate(mark.generation, SealPurpose::Record, 0);
        let destroy = move |folder: &KeyFolder| {
            folder.update(shard, |keys| {
                keys.tree.destroy(&former);
                Ok(())
            })
        };
        self.folder.run(destroy).await
    }
}
