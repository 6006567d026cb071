//! Moves the due entities of this node's shards to the archive, in rounds. A failure opens an exception, which the next success closes.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_archive::{ArchivedJournal, FORKS, HAD_ENDED};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::DeliverError;
use syncline_base::telemetry;
use syncline_journal::rollback::Rollback;
use syncline_journal::{Error, OperationsStore as _, SharedJournal};
use syncline_routing::{ClusterMembership, Router};

use super::rollbacks::FORK_KEY;
use super::upkeep::{self, ProblemWatch};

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
        // No shard may have a node yet.
        while let Err(error) = self.report_restore().await {
            tracing::debug!(error, "exceptions about the restored store not opened yet");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        let journal: SharedJournal = self.journal.clone();
        tokio::join!(self.follow_forks(&journal), self.keep_archiving(&journal));
    }

    async fn follow_forks(&self, journal: &SharedJournal) {
        while !matches!(close_mended_forks(journal, &self.router, self.clock.now()).await, Ok(false)) {
            tokio::time::sleep(self.every.min(RETRY)).await;
        }
    }

    async fn keep_archiving(&self, journal: &SharedJournal) {
        let mut watch = ProblemWatch::new(journal, &self.router, &self.clock, "archive");
        let (mut wait, mut failures) = (self.every.min(RETRY), 0);
        loop {
            tokio::time::sleep(wait).await;
            let failure = self.run_round().await.err();
            (wait, failures) =
                if failure.is_some() { (self.every.min(RETRY), failures + 1) } else { (self.every, 0) };
            if failures == 0 || failures >= FAILURES_MAX {
                let node = self.router.host().node();
                watch
                    .follow(failure.map(|why| format!("archiving fails on node `{node}`: {why}")).as_deref())
                    .await;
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

    /// Opens the exceptions about what a restored store has found in its archive.
    async fn report_restore(&self) -> Result<(), String> {
        let mut notes = self.journal.notes().await.map_err(|error| error.to_string())?;
        for note in [UNLINKED, FORKS] {
            let Some(text) = notes.remove(note) else { continue };
            let problems = if note == FORKS { text.lines().map(explain_fork).collect() } else { vec![text] };
            for problem in problems {
                let kind = if note == FORKS { FORK_KEY } else { "unlinked:" };
                // Each node may report it, and a later restore may find the same again.
                let restores = Rollback::list(&notes).map_err(|error| error.to_string())?.len();
                let key = format!("{kind}{restores}:{:.16}", Hash::of(problem.as_bytes()).to_string());
                let reported = upkeep::report(&self.router, &key, Some(&problem), self.clock.now()).await;
                reported.map_err(|error| error.to_string())?;
            }
            self.journal.set_note(note, None).await.map_err(|error| error.to_string())?;
        }
        Ok(())
    }
}

fn explain_fork(fork: &str) -> String {
    format!(
        "{fork}. The restore has taken it back, and what is decided there now is carried out. This closes when it has reached the same end. If it cannot, close this with `exceptions resolve` or Try again"
    )
}

/// Returns the entities that the text of a fork names, each with the state in which it had ended.
fn read_ends(text: &str) -> Option<Vec<(EntityId, &str)>> {
    let forks = text.split("; ").map(|fork| {
        let (entity, rest) = fork.split_once(HAD_ENDED)?;
        Some((EntityId::parse(entity).ok()?, rest.split_once('`')?.0))
    });
    forks.collect()
}

/// Closes the exceptions about the forks whose entities have reached their former end again. Returns true if others are left.
///
/// # Errors
/// If the store or the node of an entity does not answer.
pub async fn close_mended_forks(
    journal: &SharedJournal,
    router: &Router,
    now: Timestamp,
) -> Result<bool, Error> {
    let to_error = |error: DeliverError| Error::Unavailable(error.to_string());
    let mut is_any_left = false;
    for fork in upkeep::list_open(journal, FORK_KEY).await? {
        let state = router.state(&fork).await.map_err(to_error)?.unwrap_or_default();
        let Some(ends) = state.field("problem").and_then(Value::as_text).and_then(read_ends) else {
            continue;
        };
        let mut is_mended = true;
        for (entity, end) in ends {
            let state = router.state(&entity).await.map_err(to_error)?;
            is_mended &= state.is_some_and(|state| state.ending.is_some() && *state.status == *end);
        }
        if is_mended {
            upkeep::report(router, fork.key(), None, now).await.map_err(to_error)?;
        }
        is_any_left |= !is_mended;
    }
    Ok(is_any_left)
}
