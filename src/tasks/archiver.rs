//! Moves the due entities of this node's shards to the archive, in rounds, and brings resting ones back for their timers. A failure opens
//! an exception, which the next success closes.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use syncline_actors::decide;
use syncline_actors::hash::Hash;
use syncline_actors::id::{EntityId, NodeId};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_archive::{ArchivedJournal, FORKS, HAD_ENDED, RestRound, SALVAGED};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::DeliverError;
use syncline_base::telemetry;
use syncline_journal::archive::RestSummary;
use syncline_journal::rollback::Rollback;
use syncline_journal::{Error, JournalHead, OperationsStore as _, SharedJournal};
use syncline_routing::{ClusterMembership, Router};
use tokio::time::Instant;

use super::memory::MemoryWatch;
use super::rollbacks::FORK_KEY;
use super::upkeep::{self, ProblemWatch};

/// The time before the first round, and after a failed one.
const RETRY: Duration = Duration::from_mins(1);

/// The number of failed rounds in a row at which a person is told.
const FAILURES_MAX: u32 = 3;

/// The percentage of the store's memory from which a round starts at once, and the one down to which it moves entities early.
const SHORT_FROM: u64 = 70;
const SHORT_UNTIL: u64 = 60;

/// The time between two looks at that memory.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// After a round that moved nothing, memory starts the next only after this many times as long.
const FRUITLESS_PAUSE: u32 = 10;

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
    pub memory: Arc<MemoryWatch>,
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
        tokio::join!(self.follow_forks(&journal), self.keep_archiving(&journal), self.keep_waking(&journal));
    }

    async fn follow_forks(&self, journal: &SharedJournal) {
        while !matches!(close_mended_forks(journal, &self.router, self.clock.now()).await, Ok(false)) {
            tokio::time::sleep(self.every.min(RETRY)).await;
        }
    }

    async fn keep_archiving(&self, journal: &SharedJournal) {
        let mut watch = ProblemWatch::new(journal, &self.router, &self.clock, "archive");
        let (mut wait, mut pause, mut failures) = (self.every.min(RETRY), Duration::ZERO, 0);
        loop {
            let _is_due = tokio::time::timeout(wait, self.wait_for_shortage(pause)).await;
            let (began, outcome) = (Instant::now(), self.run_round().await);
            (wait, pause, failures) = match outcome {
                Ok(0) => (self.every, began.elapsed() * FRUITLESS_PAUSE, 0),
                Ok(_) => (self.every, Duration::ZERO, 0),
                Err(_) => (self.every.min(RETRY), RETRY / 6, failures + 1),
            };
            self.follow(&mut watch, failures, "archiving fails", outcome.err()).await;
        }
    }

    async fn wait_for_shortage(&self, pause: Duration) {
        if !self.journal.lets_rest() {
            return std::future::pending().await;
        }
        tokio::time::sleep(pause.max(LOOK_EVERY)).await;
        while !self.is_short(SHORT_FROM) {
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Returns true if the store uses at least `percent` of its memory, or refuses new messages for lack of it.
    fn is_short(&self, percent: u64) -> bool {
        let is_over = |used, limit| used >= limit / 100 * percent;
        self.router.find_refusal().is_some()
            || self
                .memory
                .read_last()
                .is_some_and(|memory| memory.limit.is_some_and(|limit| is_over(memory.used, limit)))
    }

    /// Runs even without `archive.rest`, because entities may rest from the time when it was set.
    async fn keep_waking(&self, journal: &SharedJournal) {
        let (mut watch, mut failures) = (ProblemWatch::new(journal, &self.router, &self.clock, "waking"), 0);
        loop {
            tokio::time::sleep(self.journal.wake_every()).await;
            let outcome =
                Box::pin(self.journal.wake_due(|| self.router.admit_return().map(Result::ok))).await;
            let failure = outcome.err().map(explain_failure);
            failures = failure.as_ref().map_or(0, |why| {
                tracing::error!(why, "resting entities not brought back; their timers wait");
                failures + 1
            });
            self.follow(&mut watch, failures, "the timers of resting records wait", failure).await;
        }
    }

    async fn follow(&self, watch: &mut ProblemWatch, failures: u32, what: &str, why: Option<String>) {
        if failures == 0 || failures >= FAILURES_MAX {
            let node = self.router.host().node();
            watch.follow(why.map(|why| format!("{what} on node `{node}`: {why}")).as_deref()).await;
        }
    }

    /// Returns the summary with which an entity rests; `None` if it has changed, or somebody may soon need it.
    async fn summarize(&self, head: JournalHead) -> Option<RestSummary> {
        let (host, kind) = (self.router.host(), head.entity.kind());
        // A sync loads all master data.
        if host.catalog().iter().any(|process| *process.name == *kind && process.is_master_data) {
            return None;
        }
        let state = host.state(&head.entity).await.ok()?.filter(|state| state.seq == head.seq)?;
        let is_idle = state.pending.is_empty()
            && state.exceptions.is_empty()
            && state.deferred.is_empty()
            && !decide::is_stranded(host.catalog().find_governing(kind, state.version)?, &state);
        let has_milestones =
            host.catalog().iter().any(|process| *process.name == *kind && !process.milestones.is_empty());
        is_idle.then(|| RestSummary::of(&state, head.updated_at, has_milestones))
    }

    async fn archive_due(&self) -> Result<u64, Error> {
        // A node without shards answers requests too.
        let mut nodes: Vec<NodeId> = Vec::new();
        if let Some(cluster) = &self.cluster {
            nodes.extend(cluster.members().iter().map(|member| member.card.node.clone()));
            self.journal.announce().await?;
            self.journal.check_nodes(nodes.clone()).await?;
        }
        let was_short = self.is_short(SHORT_FROM);
        let round = RestRound {
            epoch_of: &|shard| self.router.host().epoch(shard),
            summarize: &|head| self.summarize(head).boxed(),
            is_short: &|| was_short && self.is_short(SHORT_UNTIL),
            nodes,
        };
        // Ended entities are archived even while an older node keeps others from resting.
        let rested = self.journal.rest_idle(&round).await;
        Ok(self.journal.archive_due(round.epoch_of).await? + rested?)
    }

    async fn run_round(&self) -> Result<u64, String> {
        let entities = Box::pin(self.archive_due()).await.map_err(|error| {
            telemetry::count_archive_failures("write", 1);
            tracing::error!(%error, "archiving failed; due entities stay in the store");
            explain_failure(error)
        })?;
        if entities > 0 {
            tracing::info!(entities, "archived");
        }
        Ok(entities)
    }

    /// Opens the exceptions about what a restored store has found in its archive.
    async fn report_restore(&self) -> Result<(), String> {
        let mut notes = self.journal.notes().await.map_err(|error| error.to_string())?;
        for note in [UNLINKED, SALVAGED, FORKS] {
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

fn explain_failure(error: Error) -> String {
    match error {
        Error::Unavailable(why) | Error::Corrupt(why) => why,
        other => other.to_string(),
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
