//! Signs the heads of all chains regularly, and writes them to a folder outside the store. Each file has the records that changed since the
//! file before, and names that file. Every node of a cluster does so by itself, for the whole store.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::time::Timestamp;
use syncline_api::Refusal;
use syncline_audit::{ChainHead, hash_bytes};
use syncline_journal::JournalHead;
use syncline_tasks::upkeep::ProblemWatch;

use super::{EvidenceParts, Notary, OperationsService, RecordScan};

/// The longest time expected between the receipt of a message, which dates its entry, and the write of that entry.
pub(super) const LATE: Duration = Duration::from_mins(15);

/// The time before the first attempt, and after a failed one.
const RETRY: Duration = Duration::from_mins(5);

/// Number of heads read at the same time.
const READS: usize = 8;

impl OperationsService {
    /// Writes signed heads until the task is cancelled. A failure opens an exception, which the next success closes.
    pub async fn keep_signing_heads(self: Arc<Self>) {
        let every = self.notary.settings.heads_every;
        if every.is_zero() {
            return;
        }
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, "heads");
        let mut wait = every.min(RETRY);
        loop {
            tokio::time::sleep(wait).await;
            let failure = Box::pin(self.sign_heads()).await.err();
            wait = if failure.is_none() { every } else { every.min(RETRY) };
            if let Some(error) = &failure {
                tracing::error!(%error, "signed heads not written");
            }
            let node = self.host().node();
            watch
                .follow(failure.map(|error| format!("{node} cannot write signed heads: {error}")).as_deref())
                .await;
        }
    }

    async fn sign_heads(&self) -> Result<(), Refusal> {
        let (now, last) = (self.clock.now(), self.notary.run(Notary::list_heads).await?.pop());
        let mut manifest =
            self.build_manifest(format!("Heads at {now}"), &self.host().node().to_string(), now);
        let mut since = Timestamp(i64::MIN);
        if let Some((at, name)) = last {
            if at >= now {
                return Err(Refusal::Conflict(format!("{name} is dated in the future; check the clock")));
            }
            since = at.minus(LATE);
            let link = move |notary: &Notary| notary.read_heads(&name).map(|file| (name, hash_bytes(&file)));
            manifest.previous = Some(self.notary.run(link).await?);
        }
        let mut parts = EvidenceParts::new(&self.notary, manifest);
        self.add_heads(&mut parts, since).await?;
        if !parts.is_empty() {
            let file = Box::pin(parts.sign()).await?.content;
            let sha256 = self
                .notary
                .run(move |notary| notary.save_heads(now, &file).map(|()| hash_bytes(&file)))
                .await?;
            tracing::info!(at = %now, sha256, "signed heads written");
        }
        Ok(())
    }

    /// Adds the heads of the records that have changed since a time.
    pub(super) async fn add_heads(&self, parts: &mut EvidenceParts, since: Timestamp) -> Result<(), Refusal> {
        let mut scan = RecordScan::new(self, None);
        while let Some(mut heads) = scan.read_page(self).await? {
            heads.retain(|head| head.updated_at >= since);
            for some in heads.chunks(READS) {
                let reads: Vec<_> = some.iter().map(|head| self.read_head(head)).collect();
                for head in try_join_all(reads).await? {
                    let Some(head) = head else { continue };
                    parts.add_head(head).await?;
                }
            }
        }
        Ok(())
    }

    async fn read_head(&self, head: &JournalHead) -> Result<Option<ChainHead>, Refusal> {
        match self.read_entry(&head.entity, head.seq).await {
            // One damaged record must not leave all others unsigned. A check names it.
            Err(Refusal::Broken(error)) => {
                tracing::error!(error, "damaged record not signed");
                Ok(None)
            }
            read => Ok(read?.map(|(last, hash)| ChainHead {
                record: head.entity.to_string(),
                seq: last.seq,
                at: last.envelope.at.to_string(),
                hash: hash.to_string(),
            })),
        }
    }
}
