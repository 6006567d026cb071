//! Moves the due entities of this node's shards to the archive, in rounds. A failure opens an exception, which the next success closes.

use std::sync::Arc;
use std::time::Duration;

use syncline_archive::ArchivedJournal;
use syncline_base::clock::SharedClock;
use syncline_base::telemetry;
use syncline_host::UPKEEP;
use syncline_journal::{Error, OperationsStore as _};
use syncline_routing::{ClusterMembership, Router};

use super::upkeep;

/// The time before the first round, and after a failed one.
const RETRY: Duration = Duration::from_mins(1);

/// The number of failed rounds in a row at which a person is told.
const FAILURES_MAX: u32 = 3;

/// The note with the damage that a restored store has found in its archive, until an exception has it.
pub const UNLINKED: &str = "archive/unlinked";

/// The task that archives.
#[derive(Debug)]
pub struct Archiver {
    pub journal: Arc<ArchivedJournal>,
    pub router: Router,
    pub cluster: Option<Arc<ClusterMembership>>,
    pub clock: SharedClock,
    pub every: Duration,
}

impl Archiver {
    /// Runs until it is cancelled.
    pub async fn run(self) {
        if let Err(error) = self.journal.announce().await {
            tracing::error!(%error, "archive not opened");
        }
        let (mut wait, mut failures) = (self.every.min(RETRY), 0);
        loop {
            tokio::time::sleep(wait).await;
            let failure = self.run_round().await.err();
            (wait, failures) =
                if failure.is_some() { (self.every.min(RETRY), failures + 1) } else { (self.every, 0) };
            if (failures == 0 || failures >= FAILURES_MAX)
                && let Err(error) = self.report(failure).await
            {
                tracing::warn!(error, "exception about the archive not updated");
            }
        }
    }

    async fn archive_due(&self) -> Result<u64, Error> {
        // A node without shards answers requests too.
        if let Some(cluster) = &self.cluster {
            let nodes = cluster.members().iter().map(|member| member.card.node.clone()).collect();
            self.journal.announce().await?;
            self.journal.check_nodes(nodes).await?;
        }
        self.journal.archive_due(&|shard| self.router.host().epoch(shard)).await
    }

    async fn run_round(&self) -> Result<(), String> {
        let entities = Box::pin(self.archive_due()).await.map_err(|error| {
            telemetry::count_archive_failures("write", 1);
            tracing::error!(%error, "archiving failed; due entities stay in the store");
            match error {
                Error::Unavailable(why) | Error::Corrupt(why) => why,
                other => other.to_string(),
            }
        })?;
        if entities > 0 {
            tracing::info!(entities, "archived");
        }
        Ok(())
    }

    /// Opens or closes this node's exception, which may be from before its start.
    async fn report(&self, failure: Option<String>) -> Result<(), String> {
        let (node, now) = (self.router.host().node(), self.clock.now());
        let notes = self.journal.notes().await.map_err(|error| error.to_string())?;
        if let Some(problem) = notes.get(UNLINKED) {
            let key = format!("unlinked:{now}");
            upkeep::report(&self.router, &key, Some(problem.as_str()), now)
                .await
                .map_err(|error| error.to_string())?;
            self.journal.set_note(UNLINKED, None).await.map_err(|error| error.to_string())?;
        }
        let prefix = format!("archive:{node}:");
        let known =
            self.journal.heads(UPKEEP, Some(&prefix), usize::MAX).await.map_err(|error| error.to_string())?;
        let open = known.iter().find(|head| !head.ended && head.entity.key().starts_with(&prefix));
        let (key, problem) = match (open, failure) {
            (Some(open), None) => (open.entity.key().to_owned(), None),
            (None, Some(why)) => {
                (format!("{prefix}{now}"), Some(format!("archiving fails on node `{node}`: {why}")))
            }
            _ => return Ok(()),
        };
        upkeep::report(&self.router, &key, problem.as_deref(), now).await.map_err(|error| error.to_string())
    }
}
