//! Reads from the store who holds which shard, again and again.
//!
//! Each answer counts as soon as it arrives, and the next read asks for the shards that no earlier read still waits for. So a part of the
//! store that hangs does not delay the others. Its shards are *unknown*: they keep their last holder, and never count as free.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use syncline_actors::id::{SHARDS, ShardId};
use syncline_journal::{EntityStore, Error, HoldingsSender, ShardOwnership};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::table::HolderTable;

/// Time between two reads of the store if nothing else happens.
pub(super) const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Minimum time between two reads of the store: each reads every shard.
pub(super) const LOOK_PAUSE: Duration = Duration::from_millis(100);

/// The holders of the shards as the store last named them.
pub(super) struct HoldingsReader {
    journal: Arc<dyn EntityStore>,
    table: Arc<HolderTable>,
    /// The time after which a shard without an answer is unknown.
    fresh_for: Duration,
    last: BTreeMap<ShardId, ShardOwnership>,
    /// The shards whose last read has failed.
    failed: BTreeSet<ShardId>,
    /// The shards that wait for an answer, each with the start of its read.
    asked: BTreeMap<ShardId, Instant>,
    reads: FuturesUnordered<BoxFuture<'static, (Instant, Result<(), Error>)>>,
    found: HoldingsSender,
    answers: mpsc::UnboundedReceiver<Vec<ShardOwnership>>,
    /// The start of the last read.
    looked_at: Option<Instant>,
    /// The start of the last read that got an answer for any shard.
    seen_at: Option<Instant>,
    /// True if the holders are known to have changed since the last read.
    is_outdated: bool,
}

impl HoldingsReader {
    /// Creates a reader that also keeps `table` up to date.
    pub(super) fn new(journal: Arc<dyn EntityStore>, table: Arc<HolderTable>, fresh_for: Duration) -> Self {
        let (found, answers) = mpsc::unbounded_channel();
        Self {
            journal,
            table,
            fresh_for,
            last: BTreeMap::new(),
            failed: BTreeSet::new(),
            asked: BTreeMap::new(),
            reads: FuturesUnordered::new(),
            found,
            answers,
            looked_at: None,
            seen_at: None,
            is_outdated: false,
        }
    }

    /// Makes the next read start as soon as it may.
    pub(super) fn mark_outdated(&mut self) {
        self.is_outdated = true;
    }

    /// Reads the store until it answers or fails for some shards. May be cancelled at any time.
    pub(super) async fn wait_for_answer(&mut self) {
        loop {
            let pause = if self.is_outdated { LOOK_PAUSE } else { LOOK_EVERY };
            let due = self.looked_at.map_or_else(Instant::now, |at| at + pause);
            tokio::select! {
                biased;
                Some((asked_at, outcome)) = self.reads.next() => return self.end_read(asked_at, outcome),
                Some(part) = self.answers.recv() => return self.note_answers(part),
                () = tokio::time::sleep_until(due), if self.asked.len() < usize::from(SHARDS) => self.start_read(),
            }
        }
    }

    fn start_read(&mut self) {
        let now = Instant::now();
        let shards: Vec<_> = ShardId::all().filter(|shard| !self.asked.contains_key(shard)).collect();
        self.asked.extend(shards.iter().map(|shard| (*shard, now)));
        (self.looked_at, self.is_outdated) = (Some(now), false);
        let (journal, found) = (self.journal.clone(), self.found.clone());
        self.reads.push(async move { (now, journal.send_holdings(&shards, &found).await) }.boxed());
    }

    /// Notes `holdings`, and all further answers that have arrived.
    fn note_answers(&mut self, mut holdings: Vec<ShardOwnership>) {
        while let Ok(more) = self.answers.try_recv() {
            holdings.extend(more);
        }
        for holding in holdings {
            let Some(asked_at) = self.asked.remove(&holding.shard) else { continue };
            self.table.update(std::slice::from_ref(&holding), asked_at);
            self.seen_at = self.seen_at.max(Some(asked_at));
            self.failed.remove(&holding.shard);
            self.last.insert(holding.shard, holding);
        }
    }

    fn end_read(&mut self, asked_at: Instant, outcome: Result<(), Error>) {
        self.note_answers(Vec::new());
        let before = self.failed.len();
        self.failed.extend(self.asked.extract_if(.., |_, at| *at == asked_at).map(|(shard, _)| shard));
        if let Err(error) = outcome
            && self.failed.len() > before
        {
            tracing::warn!(shards = self.failed.len(), %error, "holders of shards unknown");
        }
    }

    /// Returns true once a read has ended for each shard.
    pub(super) fn has_tried_all(&self) -> bool {
        ShardId::all().all(|shard| self.last.contains_key(&shard) || self.failed.contains(&shard))
    }

    /// Returns the start of the last read that got an answer for any shard.
    pub(super) fn last_read(&self) -> Option<Instant> {
        self.seen_at
    }

    /// Returns the holdings of the shards that can be read, and the other shards.
    pub(super) fn split_known(&self) -> (Vec<&ShardOwnership>, BTreeSet<ShardId>) {
        let (mut known, mut unknown) = (Vec::new(), BTreeSet::new());
        for shard in ShardId::all() {
            let is_overdue = self.asked.get(&shard).is_some_and(|at| at.elapsed() > self.fresh_for);
            match self.last.get(&shard) {
                Some(holding) if !is_overdue && !self.failed.contains(&shard) => known.push(holding),
                _ => drop(unknown.insert(shard)),
            }
        }
        (known, unknown)
    }

    /// Returns the number of shards that were suspect when they were last read.
    pub(super) fn count_suspect(&self) -> usize {
        self.last.values().filter(|holding| holding.suspect.is_some()).count()
    }
}
