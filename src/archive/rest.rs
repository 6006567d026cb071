//! Lets idle entities rest in the archive, and brings them back before their timers are due.

use std::time::Duration;

use futures::future::{BoxFuture, join_all, try_join_all};
use syncline_journal::archive::{RestSummary, ScannedHead};
use syncline_journal::{Error, JournalHead};
use syncline_model::id::{EntityId, NodeId};
use syncline_model::outbox::TimerRow;
use syncline_model::time::Timestamp;

use crate::chain::{NOTE, READS_RESTING};
use crate::mover::{LeavingEntity, READS, SegmentBatch, ShardEpochs};
use crate::objects::access_error;
use crate::{ArchivePolicy, ArchivedJournal};

/// While the store is short of memory, an entity rests this long after its last record.
const IDLE_MIN: Duration = Duration::from_secs(2);

/// An entity with so many records that are not in the archive leaves although it is busy, and returns without most of them.
const RECORDS_MAX: u64 = 256;

/// Number of idle entities that are sorted at a time.
const SORTED_MAX: usize = 200_000;

/// Number of wake-ups that are listed at a time.
const WAKE_UPS_MAX: usize = 20_000;

/// The node's part in a round of resting.
#[doc(hidden)]
pub struct RestRound<'r> {
    /// Returns the epoch under which the node holds a shard.
    pub epoch_of: ShardEpochs<'r>,
    /// Returns the summary of an entity's state at this head; `None` if it must stay.
    pub summarize: &'r (dyn Fn(JournalHead) -> BoxFuture<'r, Option<RestSummary>> + Sync),
    /// Returns true while the store is short of memory.
    pub is_short: &'r (dyn Fn() -> bool + Sync),
    /// The nodes of the cluster, also those without shards.
    pub nodes: Vec<NodeId>,
}

impl std::fmt::Debug for RestRound<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RestRound").field("nodes", &self.nodes).finish_non_exhaustive()
    }
}

impl ArchivedJournal {
    /// Returns true if `archive.rest` is set.
    #[doc(hidden)]
    pub fn lets_rest(&self) -> bool {
        self.policy.rest_after().is_some()
    }

    /// Moves idle entities to the archive, longest idle first, and returns their number. It may be cancelled at any time.
    ///
    /// # Errors
    /// If the store or the archive fails, or a node cannot read resting entities. Whatever has not moved is still in the store.
    #[doc(hidden)]
    pub async fn rest_idle(&self, round: &RestRound<'_>) -> Result<u64, Error> {
        let Some(after) = self.policy.rest_after() else { return Ok(0) };
        self.check_readers([self.begin_round().await?, round.nodes.clone()].concat()).await?;
        let (now, mut batch) = (self.deps()?.clock.now(), SegmentBatch::default());
        let (mut idle, mut cursor) = (Vec::new(), Some(Vec::new()));
        let idle_min = if (round.is_short)() { IDLE_MIN.min(after) } else { after };
        while let Some(from) = cursor {
            let mut part = self.store.scan_stored(from).await?;
            part.items.retain(|found| (round.epoch_of)(found.head.entity.shard()).is_some());
            self.set_aside_unreported(&part.items, now).await?;
            let stored = part.items.into_iter().filter(|found| !found.is_archived).map(|found| found.head);
            for head in stored {
                let Some(after) = self.policy.find_rest_after(&head) else { continue };
                let is_due = now.since(head.updated_at) >= after || self.is_long(&head).await?;
                if is_due || now.since(head.updated_at) >= idle_min {
                    idle.push((head, is_due));
                }
            }
            cursor = part.next;
            if cursor.is_none() || idle.len() >= SORTED_MAX {
                self.rest_some(std::mem::take(&mut idle), &mut batch, round).await?;
            }
        }
        self.move_batch(&mut batch, round.epoch_of).await?;
        self.move_terms().await?;
        Ok(batch.moved)
    }

    /// Checks that these nodes would find a resting entity. Release 0.4 would begin it anew.
    async fn check_readers(&self, nodes: Vec<NodeId>) -> Result<(), Error> {
        let notes = self.store.notes().await?;
        let is_older = |node: &&NodeId| {
            notes.get(&format!("{NOTE}{node}")).is_some_and(|note| !note.starts_with(READS_RESTING))
        };
        match nodes.iter().find(is_older) {
            Some(node) => {
                Err(access_error(format!("no record rests until node `{node}` is upgraded to this release")))
            }
            None => self.check_nodes(nodes).await,
        }
    }

    async fn set_aside_unreported(&self, found: &[ScannedHead], now: Timestamp) -> Result<(), Error> {
        let old =
            found.iter().filter(|found| found.is_archived && ArchivePolicy::is_unreported(&found.head, now));
        let moves: Vec<_> = old.map(|found| self.store.set_aside(&found.head.entity)).collect();
        if !moves.is_empty() {
            self.store.allow_resting().await?;
        }
        try_join_all(moves).await.map(drop)
    }

    /// Returns true if the store has too many records of an entity.
    async fn is_long(&self, head: &JournalHead) -> Result<bool, Error> {
        if head.seq < RECORDS_MAX {
            return Ok(false);
        }
        match self.store.find_earlier(&head.entity).await {
            Err(Error::Archived { .. }) => Ok(false),
            earlier => Ok(head.seq >= earlier?.last_seq() + RECORDS_MAX),
        }
    }

    /// Adds entities to `batch`: those that are due, and the others while memory is short.
    async fn rest_some(
        &self,
        mut idle: Vec<(JournalHead, bool)>,
        batch: &mut SegmentBatch,
        round: &RestRound<'_>,
    ) -> Result<(), Error> {
        // An order thus lies beside its invoice and its payment, which are read with it.
        idle.sort_by_key(|(head, _)| head.updated_at);
        for some in idle.chunks(READS) {
            let (is_short, horizon) =
                ((round.is_short)(), self.deps()?.clock.now().plus(self.policy.timer_horizon()));
            let heads: Vec<_> =
                some.iter().filter(|(_, is_due)| *is_due || is_short).map(|(head, _)| head).collect();
            let summaries: Vec<_> = heads.iter().map(|head| (round.summarize)((*head).clone())).collect();
            let mut leaving = Vec::new();
            for (head, summary) in heads.into_iter().zip(join_all(summaries).await) {
                if let Some(summary) =
                    summary.filter(|summary| summary.wake_at().is_none_or(|at| at > horizon))
                {
                    leaving
                        .push(LeavingEntity { entity: head.entity.clone(), rest: Some((head.seq, summary)) });
                }
            }
            self.add_to_batch(batch, &leaving, round.epoch_of).await?;
        }
        Ok(())
    }

    /// Returns the time between two calls of [`Self::wake_due`].
    #[doc(hidden)]
    pub fn wake_every(&self) -> Duration {
        self.policy.wake_every()
    }

    /// Brings back the entities of this node's shards whose timers are near, and returns their number. `admit` gives a ticket for the
    /// memory of one, or `None` if the rest must wait.
    ///
    /// # Errors
    /// The first failure, after the other entities have returned.
    #[doc(hidden)]
    pub async fn wake_due<T, F>(&self, admit: impl Fn() -> F) -> Result<u64, Error>
    where
        F: Future<Output = Option<T>>,
    {
        let (now, (latest, earliest)) = (self.deps()?.clock.now(), self.policy.wake_leads());
        let (mut returned, mut failure) = (0, None);
        let mut has_more = !self.store.list_waking(now.plus(latest), 1, false).await?.is_empty();
        while has_more && failure.is_none() && admit().await.is_some() {
            let mut due = self.store.list_waking(now.plus(earliest), WAKE_UPS_MAX, false).await?;
            due.sort();
            has_more = due.len() == WAKE_UPS_MAX;
            for some in due.chunks(READS) {
                let wakes: Vec<_> = some.iter().map(|wake| self.wake(&wake.entity, admit())).collect();
                for outcome in join_all(wakes).await {
                    match outcome {
                        Ok(true) => returned += 1,
                        Ok(false) => return failure.map_or(Ok(returned), Err),
                        Err(error) => failure = failure.or(Some(error)),
                    }
                }
            }
        }
        failure.map_or(Ok(returned), Err)
    }

    /// Returns false if the entity gets no ticket.
    async fn wake<T>(
        &self,
        entity: &EntityId,
        ticket: impl Future<Output = Option<T>>,
    ) -> Result<bool, Error> {
        let Some(_ticket) = ticket.await else { return Ok(false) };
        if let Some(place) = self.store.find_place(entity).await? {
            self.reinstate(self.fetch(entity, place).await?, place).await?;
        }
        Ok(true)
    }

    /// Lists the timers of all shards that are due by `until`, also those of resting entities.
    pub(crate) async fn list_timers_in_both(
        &self,
        until: Timestamp,
        limit: usize,
    ) -> Result<Vec<TimerRow>, Error> {
        // The store is asked last, because an entity may return meanwhile.
        let mut timers = Vec::new();
        for wake in self.store.list_waking(until, limit, true).await? {
            if let Some(place) = self.store.find_place(&wake.entity).await? {
                timers.extend(self.fetch(&wake.entity, place).await?.list_timers()?);
            }
        }
        timers.retain(|timer| timer.due <= until);
        timers.extend(self.store.list_all_due_timers(until, limit).await?);
        timers.sort_by(|a, b| (a.due, &a.entity, &a.name).cmp(&(b.due, &b.entity, &b.name)));
        timers.dedup_by(|a, b| (&a.entity, &a.name) == (&b.entity, &b.name));
        timers.truncate(limit);
        Ok(timers)
    }
}
