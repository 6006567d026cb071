//! Finds due effects and timers, and asks only the shards that may have some.
//!
//! A shard's holder writes all its effects and timers. So it surveys a shard once after acquiring it, and notes each row before writing it.
//! The survey is repeated now and then, to forget finished work. Only the recovery after a failover writes to the shards of other nodes,
//! so all shards are asked for a while after a change of servers.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use parking_lot::Mutex;
use redis::Value;
use syncline_model::id::{Epoch, ShardId};
use syncline_model::outbox::RowChanges;
use syncline_model::time::Timestamp;
use tokio::time::Instant;

use super::{Redis, reply, request};
use crate::{Error, recovery, rows};

/// Time between two surveys of a shard.
const SURVEY_EVERY: Duration = Duration::from_secs(15);

/// The bound of a list whose items may be due at any time. Effects have it, because they can become due earlier than they were.
const ANY_TIME: Timestamp = Timestamp(i64::MIN);

/// The name of a shard's list of timers.
pub(super) const TIMERS: &str = "t";

/// Returns the name of a shard's list of the effects in `lane`.
pub(super) fn name_effects(lane: &str) -> String {
    format!("o:{lane}")
}

/// Something due: its time, its shard, and its name there, `entity\0name`.
pub(super) type DueItem = (Timestamp, ShardId, Vec<u8>);

/// The lists of a shard that may have items, each with a time before which none is due.
type DueBounds = BTreeMap<String, Timestamp>;

/// A holder's knowledge of the work that waits in its shards. It may name work that is finished.
#[derive(Debug, Default)]
pub(super) struct DueIndex {
    shards: Mutex<BTreeMap<ShardId, ShardBounds>>,
    /// Held during a survey.
    surveying: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct ShardBounds {
    /// The epoch and the end of the last survey.
    surveyed: Option<(Epoch, Instant)>,
    found: DueBounds,
    /// The rows sent since then. They outlast one survey, which may overtake their write.
    sent: DueBounds,
}

fn lower_bound(bounds: &mut DueBounds, list: String, due: Timestamp) {
    bounds.entry(list).and_modify(|bound| *bound = due.min(*bound)).or_insert(due);
}

impl DueIndex {
    /// Notes the effects and timers of a record that is about to be sent.
    pub(super) fn note_rows(&self, shard: ShardId, rows: &RowChanges) {
        let effects = rows.emitted.iter().map(|row| (name_effects(&row.lane()), ANY_TIME));
        for (list, due) in effects.chain(rows.timers_set.iter().map(|row| (TIMERS.to_owned(), row.due))) {
            lower_bound(&mut self.shards.lock().entry(shard).or_default().sent, list, due);
        }
    }

    /// Notes the first timer of an entity that is about to return from the archive.
    pub(super) fn note_timer(&self, shard: ShardId, due: Timestamp) {
        lower_bound(&mut self.shards.lock().entry(shard).or_default().sent, TIMERS.to_owned(), due);
    }

    fn note_survey(&self, shard: ShardId, epoch: Epoch, mut found: DueBounds) {
        let mut shards = self.shards.lock();
        let known = shards.entry(shard).or_default();
        for (list, due) in std::mem::take(&mut known.sent) {
            lower_bound(&mut found, list, due);
        }
        (known.surveyed, known.found) = (Some((epoch, Instant::now())), found);
    }

    fn needs_survey(&self, shard: ShardId, epoch: Epoch) -> bool {
        let surveyed = self.shards.lock().get(&shard).and_then(|known| known.surveyed);
        surveyed.is_none_or(|(under, at)| under != epoch || at.elapsed() >= SURVEY_EVERY)
    }

    /// Returns a time before which nothing in a shard's `list` is due; `None` if the list is empty.
    fn find_bound(&self, shard: ShardId, epoch: Epoch, list: &str) -> Option<Timestamp> {
        match self.shards.lock().get(&shard) {
            Some(ShardBounds { surveyed: Some((under, _)), found, sent }) if *under == epoch => {
                found.get(list).into_iter().chain(sent.get(list)).min().copied()
            }
            _ => Some(ANY_TIME),
        }
    }
}

impl Redis {
    /// Lists the due items of `list` in all held shards, longest due first.
    pub(super) async fn list_due(
        &self,
        list: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        let due = self.list_bounds(list).await?.into_iter().filter(|(bound, _)| *bound <= now);
        self.list_due_in(due.map(|(_, shard)| shard).collect(), list, now, limit).await
    }

    pub(super) async fn list_due_in(
        &self,
        shards: Vec<ShardId>,
        list: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        let mut due = self.read_due(shards, list, ("-inf", &now.0.to_string()), limit).await?;
        due.truncate(limit);
        Ok(due)
    }

    /// Lists the first items of `list` that are due at `from` or later, in all held shards. It may return fewer than `limit` although there
    /// are more: each shard is asked only for about twice its part.
    pub(super) async fn list_due_from(
        &self,
        list: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        let shards: Vec<_> = self.list_bounds(list).await?.into_iter().map(|(_, shard)| shard).collect();
        let each = (limit / shards.len().max(1)).saturating_mul(2).max(8);
        let mut items = self.read_due(shards, list, (&from.0.to_string(), "+inf"), each).await?;
        // After the last item of a full shard, others of that shard may be missing.
        let mut counts = BTreeMap::<ShardId, usize>::new();
        let last = items.iter().position(|(_, shard, _)| {
            *counts.entry(*shard).and_modify(|count| *count += 1).or_insert(1) == each
        });
        items.truncate(last.map_or(limit, |last| limit.min(last + 1)));
        Ok(items)
    }

    /// Returns when the next item of `list` becomes due after `now`, in all shards held.
    pub(super) async fn find_next_due(&self, list: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        let bounds = self.list_bounds(list).await?;
        // The first shard with a bound in the future usually has the answer.
        let likely = bounds.len().min(bounds.partition_point(|(bound, _)| *bound <= now) + 1);
        let (after, mut next) = (format!("({}", now.0), None::<Timestamp>);
        for part in [&bounds[..likely], &bounds[likely..]] {
            let earlier = part.iter().filter(|(bound, _)| next.is_none_or(|next| *bound < next));
            let shards = earlier.map(|(_, shard)| *shard).collect();
            let found = self.read_due(shards, list, (&after, "+inf"), 1).await?;
            next = found.into_iter().map(|(due, ..)| due).chain(next).min();
        }
        Ok(next)
    }

    /// Returns the held shards that may have items in `list`, in the order of their bounds.
    async fn list_bounds(&self, list: &str) -> Result<Vec<(Timestamp, ShardId)>, Error> {
        let held = self.shared.lock_held().clone();
        self.survey(&held).await?;
        held.keys().try_for_each(|shard| self.check_trusted(*shard))?;
        if self.shared.has_changed_within(recovery::GIVEN_FOR) {
            return Ok(held.into_keys().map(|shard| (ANY_TIME, shard)).collect());
        }
        let find = |(shard, epoch)| Some((self.due.find_bound(shard, epoch, list)?, shard));
        let mut bounds: Vec<_> = held.into_iter().filter_map(find).collect();
        bounds.sort();
        Ok(bounds)
    }

    /// Surveys the shards that need it, unless another caller is doing so.
    async fn survey(&self, held: &BTreeMap<ShardId, Epoch>) -> Result<(), Error> {
        let Ok(_alone) = self.due.surveying.try_lock() else { return Ok(()) };
        let shards: Vec<_> =
            held.keys().copied().filter(|shard| self.due.needs_survey(*shard, held[shard])).collect();
        let timers = self.read_due(shards.clone(), TIMERS, ("-inf", "+inf"), 1).await?;
        let timers: BTreeMap<_, _> = timers.into_iter().map(|(due, shard, _)| (shard, due)).collect();
        for (shard, depths) in self.read_across(shards, "depths", &[]).await? {
            let effects =
                request::read_depths(depths)?.into_iter().map(|(lane, _)| (name_effects(&lane), ANY_TIME));
            let timer = timers.get(&shard).map(|due| (TIMERS.to_owned(), *due));
            self.due.note_survey(shard, held[&shard], effects.chain(timer).collect());
        }
        Ok(())
    }

    /// Reads up to `limit` items from each shard, between two times in the notation of Redis, and sorts them.
    async fn read_due(
        &self,
        shards: Vec<ShardId>,
        list: &str,
        (from, to): (&str, &str),
        limit: usize,
    ) -> Result<Vec<DueItem>, Error> {
        const WHAT: &str = "what is due";
        let (limit, mut items) = (limit.min(1 << 31).to_string(), Vec::new());
        let arguments = [list, from, to, &limit].map(str::as_bytes);
        for (shard, found) in self.read_across(shards, "due", &arguments).await? {
            self.check_trusted(shard)?;
            for (member, due) in reply::into_pairs(reply::read_list(WHAT, found)?) {
                items.push((request::read_score(due)?, shard, reply::read_bytes(WHAT, member)?));
            }
        }
        items.sort();
        Ok(items)
    }

    /// Reads the rows of due items, and skips those that no longer exist.
    pub(super) async fn read_rows<T>(
        &self,
        kind: &str,
        due: Vec<DueItem>,
        read: impl Fn(&[u8]) -> Result<T, Error>,
    ) -> Result<Vec<T>, Error> {
        let asked = due.iter().map(|(_, shard, member)| async move {
            let zero = member
                .iter()
                .position(|byte| *byte == 0)
                .ok_or_else(|| rows::corruption_error("what is due"))?;
            let (entity, name) = (&member[..zero], &member[zero + 1..]);
            let key = [self.shared.names.shard_key(*shard, "e:").as_bytes(), entity].concat();
            let mut command = redis::cmd("HGET");
            command.arg(key).arg([kind.as_bytes(), name].concat());
            self.read_trusted(*shard, &command).await
        });
        let found = try_join_all(asked).await?.into_iter().filter(|value| *value != Value::Nil);
        found.map(|value| read(&reply::read_bytes("what is due", value)?)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_outlasts_the_survey_that_may_have_overtaken_it() {
        let (index, shard, epoch) = (DueIndex::default(), ShardId(7), Epoch(1));
        index.shards.lock().entry(shard).or_default().sent.insert(TIMERS.to_owned(), Timestamp(5));
        for expected in [Some(Timestamp(5)), None] {
            index.note_survey(shard, epoch, DueBounds::new());
            assert_eq!(index.find_bound(shard, epoch, TIMERS), expected);
        }
        assert_eq!(index.find_bound(shard, Epoch(3), TIMERS), Some(ANY_TIME), "another node has held it");
    }
}
