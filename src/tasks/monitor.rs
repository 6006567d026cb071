//! Slowly scans this node's entities to count the instances of each process and to wake stranded ones.
//!
//! The counts come from the store alone, so a restart or a move of shards makes them wrong for one round at most. A
//! round takes as long as needed to use only a small part of one core. Each node counts its own entities, and the
//! counts of all nodes are added up on request.
//!
//! A round reads the heads of this node's shards, and loads only the entities that have changed since the round before. Resting entities are
//! never loaded: the store counts them.
//!
//! The same pass finds instances that wait for nothing, left behind by an older program or by hand, and makes them open an exception.
//! Current decisions leave none behind.

mod cache;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::decide;
use syncline_actors::entity::State;
use syncline_actors::process::BUILTIN;
use syncline_actors::slo::{self, CountsByProcess, InstanceProgress, ProcessCounts, Slo};
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::Priority;
use syncline_host::Host;
use syncline_journal::archive::{RestingCount, RestingGroup};
use syncline_journal::{JournalHead, SharedJournal};
use syncline_routing::counts::BoardCounts;
use tokio::time::Instant;

use cache::{CountCache, CountedFacts};

/// Number of heads and counters between two pauses.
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

/// The counts of one process in a round, and the objectives that they serve.
#[derive(Debug)]
struct ProcessTally {
    slos: Vec<Slo>,
    /// Ended instances whose last record is older than this count for nothing.
    window: Duration,
    counts: ProcessCounts,
}

impl ProcessTally {
    fn new(kind: &str, slos: &[Slo]) -> Self {
        let slos: Vec<Slo> = slos.iter().filter(|slo| slo.process.value == kind).cloned().collect();
        let window = slos.iter().map(|slo| slo.window).fold(slo::WINDOW, Duration::max);
        Self { slos, window, counts: ProcessCounts::default() }
    }

    fn add_resting(&mut self, RestingCount { day, ending, group, count, .. }: RestingCount, now: Timestamp) {
        match group {
            RestingGroup::State { status, is_late, has_missed } => {
                let is_late = if ending.is_some() { has_missed } else { is_late };
                self.counts.count_in_state((&status, ending, is_late), (day, ""), count, now);
            }
            RestingGroup::Progress { reached, missed } => {
                let progress = InstanceProgress { ending, reached, missed, ..InstanceProgress::default() };
                self.counts.count_in_scores(&self.slos, &progress, day, count, now);
            }
        }
    }
}

/// Pauses after each page of work.
#[derive(Debug)]
struct RoundPacer {
    rest: u32,
    began: Instant,
    done: usize,
}

impl RoundPacer {
    async fn step(&mut self) {
        self.done += 1;
        if self.done.is_multiple_of(PAGE) {
            tokio::time::sleep((self.began.elapsed() * self.rest).clamp(REST_MIN, REST_MAX)).await;
            self.began = Instant::now();
        }
    }
}

impl Monitor {
    /// Counts the entities of the host again and again.
    pub async fn run(self) {
        let names = self.host.catalog().names().into_iter().filter(|kind| !BUILTIN.contains(kind));
        let (counted, builtin): (Vec<_>, _) = (names.map(Arc::from).collect(), BUILTIN.map(Arc::from));
        let (mut cache, mut builtin_cache) = (CountCache::default(), CountCache::default());
        for round in 0..=u64::MAX {
            let (began, as_of) = (Instant::now(), self.clock.now());
            match self.count(&counted, &mut cache).await {
                Ok(board) => self.board_counts.write(board, as_of),
                Err(error) => tracing::debug!(%error, "instances not counted; trying again"),
            }
            if round.is_multiple_of(BUILTIN_EVERY)
                && let Err(error) = self.count(&builtin, &mut builtin_cache).await
            {
                tracing::debug!(%error, "built-in entities not checked; trying again");
            }
            tokio::time::sleep(ROUND.saturating_sub(began.elapsed()).max(REST_MIN)).await;
        }
    }

    /// Counts the entities of `kinds`, and wakes those that wait for nothing.
    async fn count(
        &self,
        kinds: &[Arc<str>],
        cache: &mut CountCache,
    ) -> Result<CountsByProcess, syncline_journal::Error> {
        let mut tallies: BTreeMap<_, _> = kinds
            .iter()
            .map(|kind| (kind.clone(), ProcessTally::new(kind, self.board_counts.slos())))
            .collect();
        let rest = if self.board_counts.read().as_of.is_none() { REST_FIRST } else { REST };
        let (mut pacer, mut cursor) = (RoundPacer { rest, began: Instant::now(), done: 0 }, Some(Vec::new()));
        while let Some(from) = cursor {
            let part = self.journal.scan_counted(kinds, from).await?;
            for head in &part.heads {
                if let Some(tally) = tallies.get_mut(head.entity.kind()) {
                    self.count_stored(head, tally, cache).await;
                }
                pacer.step().await;
            }
            for resting in part.resting {
                if let Some(tally) = tallies.get_mut(&resting.kind) {
                    tally.add_resting(resting, self.clock.now());
                }
                pacer.step().await;
            }
            cursor = part.next;
        }
        cache.end_round();
        Ok(tallies.into_iter().map(|(kind, tally)| (kind, tally.counts)).collect())
    }

    async fn count_stored(&self, head: &JournalHead, tally: &mut ProcessTally, cache: &mut CountCache) {
        let now = self.clock.now();
        let is_old = head.ended
            && (BUILTIN.contains(&head.entity.kind()) || now.since(head.updated_at) > tally.window);
        if is_old || self.host.epoch(head.entity.shard()).is_none() {
            return;
        }
        let facts = match cache.get(head, now) {
            Some(facts) => facts,
            None => self.load_and_wake(head, now, cache).await,
        };
        if let Some((progress, times)) = facts {
            tally.counts.count_progress(&tally.slos, head.entity.key(), &progress, times, now);
        }
    }

    /// Loads an entity. Wakes it if it is stranded, so that it opens an exception.
    async fn load_and_wake(
        &self,
        head: &JournalHead,
        now: Timestamp,
        cache: &mut CountCache,
    ) -> CountedFacts {
        // An entity whose shard moves meanwhile is counted by its new node.
        let state = self.host.state(&head.entity).await.ok()??;
        let facts = cache.extract_facts(head, &state);
        if self.may_wake && self.is_stranded(head, &state, now) {
            let look = decide::build_stranded_check(&head.entity, &state, self.clock.now());
            // It is not remembered, so one that cannot be reached now is found again in the next round.
            if let Err(error) = self.host.deliver(look, Priority::INSIDE).await {
                tracing::debug!(entity = %head.entity, %error, "stranded instance not woken");
            }
        } else {
            cache.insert(head, now, facts.clone());
        }
        facts
    }

    /// Returns true if an instance waits for nothing, or has not begun although messages have long waited for it.
    fn is_stranded(&self, head: &JournalHead, state: &State, now: Timestamp) -> bool {
        let kind = head.entity.kind();
        let process = self.host.catalog().find_governing(kind, state.version);
        (!BUILTIN.contains(&kind) && decide::is_unclaimed(state, head.updated_at, now))
            || process.is_some_and(|process| decide::is_stranded(process, state))
    }
}
