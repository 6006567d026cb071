//! Slowly scans this node's entities to count the instances of each process and to wake stranded ones.
//!
//! The counts come from the store alone, so a restart or a move of shards makes them wrong for one round at most. A
//! round takes as long as needed to use only a small part of one core. Each node counts its own entities, and the
//! counts of all nodes are added up on request.
//!
//! The same pass finds instances that wait for nothing, left behind by an older program or by hand, and makes them open an exception.
//! Current decisions leave none behind.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::decide;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::process::BUILTIN;
use syncline_actors::slo::{self, CountsByProcess, ProcessCounts, Slo};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::Priority;
use syncline_host::Host;
use syncline_journal::{JournalHead, SharedJournal};
use syncline_routing::counts::BoardCounts;
use tokio::time::Instant;

/// Number of heads read from the store at once.
const PAGE: usize = 128;

/// The pause after each page is this many times as long as the page took, so that counting uses a fiftieth of a core.
const REST: u32 = 49;

/// Likewise for the first count, for which people wait: a fifth of a core.
const REST_FIRST: u32 = 4;

/// Shortest and longest pause after a page.
const REST_MIN: Duration = Duration::from_millis(5);
const REST_MAX: Duration = Duration::from_secs(10);

/// Minimum time between the starts of two rounds.
const ROUND: Duration = Duration::from_secs(10);

/// Number of rounds between two checks of built-in entities: there may be many, and none of them is counted.
const BUILTIN_EVERY: u64 = 360;

/// The task that counts.
#[derive(Debug)]
pub struct Monitor {
    pub host: Host,
    pub journal: SharedJournal,
    pub clock: SharedClock,
    pub board_counts: Arc<BoardCounts>,
    /// False on a node that only shows a backup.
    pub may_wake: bool,
}

impl Monitor {
    /// Counts the entities of the host again and again.
    pub async fn run(self) {
        for round in 0_u64.. {
            let (began, as_of) = (Instant::now(), self.clock.now());
            match self.count_all().await {
                Ok(board) => self.board_counts.write(board, as_of),
                Err(error) => {
                    tracing::debug!(%error, "instances not counted; trying again");
                }
            }
            if round.is_multiple_of(BUILTIN_EVERY) {
                self.check_builtin().await;
            }
            tokio::time::sleep(ROUND.saturating_sub(began.elapsed()).max(REST_MIN)).await;
        }
    }

    async fn count_all(&self) -> Result<CountsByProcess, syncline_journal::Error> {
        let mut board = CountsByProcess::new();
        let kinds: BTreeSet<Arc<str>> =
            self.host.catalog().iter().map(|process| process.name.clone()).collect();
        // In a shared store, even an empty list costs a look at every shard.
        let census = if self.journal.is_shared() { Some(self.journal.census().await?) } else { None };
        for kind in kinds.into_iter().filter(|kind| !BUILTIN.contains(&&**kind)) {
            let is_absent = census.as_ref().is_some_and(|all| all.keys().all(|(other, _)| **other != *kind));
            let tally = if is_absent { ProcessCounts::default() } else { self.count(&kind).await? };
            board.insert(kind, tally);
        }
        Ok(board)
    }

    /// Checks for built-in entities that wait for nothing.
    async fn check_builtin(&self) {
        for kind in BUILTIN {
            if let Err(error) = self.count(kind).await {
                tracing::debug!(kind, %error, "entities not checked; trying again");
            }
        }
    }

    async fn count(&self, kind: &str) -> Result<ProcessCounts, syncline_journal::Error> {
        let slos: Vec<Slo> =
            self.board_counts.slos().iter().filter(|slo| slo.process.value == kind).cloned().collect();
        let rest = if self.board_counts.read().as_of.is_none() { REST_FIRST } else { REST };
        let mut tally = ProcessCounts::default();
        let mut after: Option<String> = None;
        loop {
            let began = Instant::now();
            let heads = self.journal.heads(kind, after.as_deref(), PAGE).await?;
            for head in &heads {
                self.count_and_wake(&slos, head, &mut tally).await;
            }
            let Some(last) = heads.last().filter(|_| heads.len() == PAGE) else { return Ok(tally) };
            after = Some(last.entity.key().to_owned());
            tokio::time::sleep((began.elapsed() * rest).clamp(REST_MIN, REST_MAX)).await;
        }
    }

    /// Adds an instance to `tally`. Wakes it if it waits for nothing.
    async fn count_and_wake(&self, slos: &[Slo], head: &JournalHead, tally: &mut ProcessCounts) {
        let now = self.clock.now();
        let window = slos.iter().map(|slo| slo.window).fold(slo::WINDOW, Duration::max);
        let is_builtin = BUILTIN.contains(&head.entity.kind());
        let is_old = head.ended && (is_builtin || now.since(head.updated_at) > window);
        if is_old || !self.is_ours(&head.entity) {
            return;
        }
        // An entity whose shard moves meanwhile is counted by its new node.
        if let Ok(Some(state)) = self.host.state(&head.entity).await {
            tally.count_instance(slos, head.entity.key(), &state, head.updated_at, now);
            let is_unclaimed = !is_builtin && decide::is_unclaimed(&state, head.updated_at, now);
            self.wake_if_stranded(&head.entity, &state, is_unclaimed).await;
        }
    }

    /// Wakes an instance that waits for nothing, or that has not begun although messages have long waited for it, so that it opens an exception.
    async fn wake_if_stranded(&self, entity: &EntityId, state: &State, is_unclaimed: bool) {
        let process = self.host.catalog().find_governing(entity.kind(), state.version);
        if self.may_wake
            && (is_unclaimed || process.is_some_and(|process| decide::is_stranded(process, state)))
        {
            let look = decide::build_stranded_check(entity, state, self.clock.now());
            // One that cannot be reached now is found again in the next round.
            if let Err(error) = self.host.deliver(look, Priority::INSIDE).await {
                tracing::debug!(%entity, %error, "stranded instance not woken");
            }
        }
    }

    fn is_ours(&self, entity: &EntityId) -> bool {
        self.host.epoch(entity.shard()).is_some()
    }
}
