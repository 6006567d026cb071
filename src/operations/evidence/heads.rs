//! Signs the heads of all chains regularly, and writes them to a folder outside the store. Each file has the records that changed since the
//! file before, and names that file. Every node of a cluster does so by itself, for the whole store.
//!
//! A node's first file leaves out the resting records that another series has signed: it would have to fetch the whole archive for them.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::time::Timestamp;
use syncline_api::Refusal;
use syncline_audit::{ChainHead, hash_bytes};
use syncline_journal::JournalHead;
use syncline_journal::archive::list_changed_heads;
use syncline_tasks::upkeep::ProblemWatch;

use super::{EvidenceParts, Notary, OperationsService, PAGE, RecordScan};
use crate::store_refusal;

/// The longest time expected between the receipt of a message, which dates its entry, and the write of that entry.
pub(super) const LATE: Duration = Duration::from_mins(15);

/// The time before the first attempt, and after a failed one.
const RETRY: Duration = Duration::from_mins(5);

/// Number of heads read at the same time.
const READS: usize = 8;

/// The key of the note with a time before which all last entries are signed, by whichever node. Only stores with resting records have it.
const SIGNED_BEFORE: &str = "audit/signed_before";

/// Stands before that time in the title of a first file that relies on it.
const WITHOUT_OLDER: &str = ", without archived records that were signed before ";

/// Returns the time before which a file with this title may lack heads that no earlier file has.
pub(super) fn read_left_out(title: &str) -> Option<Timestamp> {
    Timestamp::parse(title.split_once(WITHOUT_OLDER)?.1)
}

/// The heads that one pass over the store signs.
#[derive(Debug, Clone, Copy)]
enum HeadSelection {
    /// Those of all records that have changed since a time.
    Since(Timestamp),
    /// Those of the other records, unless they rest.
    StoredBefore(Timestamp),
}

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
        let has_resting =
            self.journal.find_newest_resting(None).await.map_err(|error| store_refusal(&error))?.is_some();
        let signed_before =
            if has_resting && last.is_none() { self.read_signed_before(now).await? } else { None };
        let left_out = signed_before.map_or_default(|at| format!("{WITHOUT_OLDER}{at}"));
        let mut manifest =
            self.build_manifest(format!("Heads at {now}{left_out}"), &self.host().node().to_string(), now);
        let mut since = signed_before.unwrap_or(Timestamp(i64::MIN));
        if let Some((at, name)) = last {
            if at >= now {
                return Err(Refusal::Conflict(format!("{name} is dated in the future; check the clock")));
            }
            since = at.minus(LATE);
            let link = move |notary: &Notary| notary.read_heads(&name).map(|file| (name, hash_bytes(&file)));
            manifest.previous = Some(self.notary.run(link).await?);
        }
        let mut parts = EvidenceParts::new(&self.notary, manifest);
        // In this order, a record that changes between the passes is not missed.
        if signed_before.is_some() {
            self.add_selected(&mut parts, HeadSelection::StoredBefore(since)).await?;
        }
        self.add_selected(&mut parts, HeadSelection::Since(since)).await?;
        if !parts.is_empty() {
            let file = Box::pin(parts.sign()).await?.content;
            let sha256 = self
                .notary
                .run(move |notary| notary.save_heads(now, &file).map(|()| hash_bytes(&file)))
                .await?;
            tracing::info!(at = %now, sha256, "signed heads written");
        }
        let note = now.minus(LATE).to_string();
        if has_resting && let Err(error) = self.journal.set_note(SIGNED_BEFORE, Some(&note)).await {
            tracing::debug!(%error, "time of the signed heads not stored");
        }
        Ok(())
    }

    async fn read_signed_before(&self, now: Timestamp) -> Result<Option<Timestamp>, Refusal> {
        let notes = self.journal.notes().await.map_err(|error| store_refusal(&error))?;
        Ok(notes.get(SIGNED_BEFORE).and_then(|text| Timestamp::parse(text)).filter(|at| *at <= now))
    }

    /// Adds the selected heads, whoever may see their records.
    async fn add_selected(&self, parts: &mut EvidenceParts, selection: HeadSelection) -> Result<(), Refusal> {
        for kind in RecordScan::new(self, None).kinds.iter().rev() {
            let mut last = None::<String>;
            loop {
                let (journal, after) = (&*self.journal, last.as_deref());
                let heads = match selection {
                    HeadSelection::Since(at) => list_changed_heads(journal, (kind, at), after, PAGE).await,
                    HeadSelection::StoredBefore(_) => journal.list_stored_heads(kind, after, PAGE).await,
                };
                let mut heads = heads.map_err(|error| store_refusal(&error))?;
                last = heads.get(PAGE - 1).map(|last| last.entity.key().to_owned());
                heads.retain(|head| match selection {
                    HeadSelection::Since(at) => head.updated_at >= at,
                    HeadSelection::StoredBefore(at) => head.updated_at < at,
                });
                self.add_page(parts, &heads).await?;
                if last.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Adds the heads of all records that the caller sees.
    pub(super) async fn add_heads(&self, parts: &mut EvidenceParts) -> Result<(), Refusal> {
        let mut scan = RecordScan::new(self, None);
        while let Some(heads) = scan.read_page(self).await? {
            self.add_page(parts, &heads).await?;
        }
        Ok(())
    }

    async fn add_page(&self, parts: &mut EvidenceParts, heads: &[JournalHead]) -> Result<(), Refusal> {
        for some in heads.chunks(READS) {
            let reads: Vec<_> = some.iter().map(|head| self.read_head(head)).collect();
            for head in try_join_all(reads).await?.into_iter().flatten() {
                parts.add_head(head).await?;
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
