//! Scans the held shards without their resting entities, and counts those. Neither costs more as more entities rest.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::try_join_all;
use syncline_model::id::{Epoch, ShardId};
use tokio::time::Instant;

use super::{Redis, names, reply, request};
use crate::archive::{
    CountedPart, RestingCount, ScanPart, ScannedHead, push_item, skip_other_kind, split_items,
};
use crate::{Error, JournalHead, rows};

/// Number of heads that the first part of a scan reads from each shard, and that each further part reads from one.
const FIRST_PAGE: usize = 16;
const PAGE: usize = 256;

/// Number of shards in one part of a count.
const COUNTED_SHARDS: usize = 16;

/// The pause before a shard is read again because one of its entities has moved, as a multiple of the time that the reading took.
const REST: u32 = 4;

/// Number of periods whose counters are read at once.
const READS: usize = 32;

const WHAT: &str = "a counter of resting entities";

/// The counters of one period in one shard.
type PeriodId = (ShardId, String);

/// The epoch of the shard, and the number of changes to the period's counters. A store that goes back gives a new epoch.
type PeriodVersion = (Epoch, u64);

type PeriodCounts = Vec<(Arc<str>, u64)>;

/// For each shard, the number of changes to the counters of each period.
type PeriodChanges = BTreeMap<ShardId, BTreeMap<Arc<str>, u64>>;

/// The counters of the held shards as they were last read.
#[derive(Debug, Default)]
pub(super) struct RestingTotals {
    periods: BTreeMap<PeriodId, (PeriodVersion, PeriodCounts)>,
    sums: BTreeMap<Arc<str>, u64>,
}

impl RestingTotals {
    fn remove(&mut self, period: &PeriodId) {
        for (name, count) in self.periods.remove(period).map_or_default(|(_, counts)| counts) {
            match self.sums.get_mut(&name).filter(|sum| **sum > count) {
                Some(sum) => *sum -= count,
                None => drop(self.sums.remove(&name)),
            }
        }
    }

    fn insert(&mut self, period: PeriodId, version: PeriodVersion, mut counts: PeriodCounts) {
        for (name, count) in &mut counts {
            // Most shards have the same names, and share one copy.
            let sum = self.sums.entry(name.clone());
            *name = sum.key().clone();
            *sum.or_default() += *count;
        }
        self.periods.insert(period, (version, counts));
    }
}

fn read_counts(value: redis::Value) -> Result<PeriodCounts, Error> {
    let read = |(name, count)| Ok((reply::read_text(WHAT, name)?.into(), reply::read_number(WHAT, count)?));
    reply::into_pairs(reply::read_list(WHAT, value)?).map(read).collect()
}

impl Redis {
    /// Runs a part of a scan. A cursor lists the shards that have more, each with the last entity read there.
    pub(super) async fn scan_held_heads(&self, cursor: &[u8]) -> Result<ScanPart<ScannedHead>, Error> {
        let mut open = split_items(&Bytes::copy_from_slice(cursor)).unwrap_or_default();
        let (shards, from, page) = match open.pop() {
            // The member of that entity has a zero after its name, and then perhaps a stub.
            Some(last) => {
                (vec![reply::read_entity("a scan", &last)?.shard()], [b"(", &last[..], &[1]].concat(), PAGE)
            }
            None => (self.list_held(), b"-".to_vec(), FIRST_PAGE),
        };
        let (limit, mut items) = (page.to_string(), Vec::new());
        for heads in
            self.read_across(shards, "stored_heads", &[&from, b"+", limit.as_bytes()]).await?.into_values()
        {
            let heads = request::read_heads(heads)?;
            open.extend(heads.get(page - 1).map(|last| names::entity(&last.head.entity).into()));
            items.extend(heads);
        }
        let mut next = Vec::new();
        for last in &open {
            push_item(&mut next, last);
        }
        Ok(ScanPart { items, next: (!next.is_empty()).then_some(next) })
    }

    /// Runs a part of a count. A cursor is the next shard. The counters of a shard are read together with its heads, and the last part has
    /// their sums.
    pub(super) async fn count_held(&self, kinds: &[Arc<str>], cursor: &[u8]) -> Result<CountedPart, Error> {
        let mut totals = self.resting.lock().await;
        let held = self.shared.lock_held().clone();
        let first = ShardId(cursor.first_chunk().copied().map_or(0, u16::from_be_bytes));
        let mut shards: Vec<_> = held.range(first..).map(|(shard, _)| *shard).collect();
        let next = shards.get(COUNTED_SHARDS).map(|shard| shard.0.to_be_bytes().to_vec());
        shards.truncate(COUNTED_SHARDS);
        let (mut unsettled, mut heads) = (self.read_changes(shards).await?, BTreeMap::new());
        loop {
            let began = Instant::now();
            let shards: Vec<_> = unsettled.keys().copied().collect();
            heads.extend(self.read_stored(shards.clone(), kinds).await?);
            self.update_totals(&mut totals, &held, &unsettled).await?;
            let after = self.read_changes(shards).await?;
            unsettled.retain(|shard, before| after.get(shard) != Some(before));
            if unsettled.is_empty() {
                break;
            }
            tokio::time::sleep(began.elapsed() * REST).await;
            unsettled = self.read_changes(unsettled.into_keys().collect()).await?;
        }
        let sums = totals.sums.iter().filter(|_| next.is_none());
        let resting: Option<_> = sums.map(|(name, count)| RestingCount::read(name, *count)).collect();
        let resting = resting.ok_or_else(|| rows::corruption_error(WHAT))?;
        Ok(CountedPart { heads: heads.into_values().flatten().collect(), resting, next })
    }

    async fn read_changes(&self, shards: Vec<ShardId>) -> Result<PeriodChanges, Error> {
        let found = self.read_across(shards, "counters", &[b"p"]).await?.into_iter();
        found.map(|(shard, periods)| Ok((shard, read_counts(periods)?.into_iter().collect()))).collect()
    }

    /// Reads all heads of `kinds` in the store's own lists of `shards`, and at most a page of each other kind.
    async fn read_stored(
        &self,
        shards: Vec<ShardId>,
        kinds: &[Arc<str>],
    ) -> Result<BTreeMap<ShardId, Vec<JournalHead>>, Error> {
        let (limit, mut found) = (PAGE.to_string(), BTreeMap::<_, Vec<_>>::new());
        let mut reads = vec![(shards, b"-".to_vec())];
        while let Some((shards, from)) = reads.pop() {
            for (shard, page) in
                self.read_across(shards, "stored_heads", &[&from, b"+", limit.as_bytes()]).await?
            {
                let page: Vec<_> = request::read_heads(page)?.into_iter().map(|found| found.head).collect();
                if let Some(JournalHead { entity, .. }) = page.get(PAGE - 1) {
                    let behind = || [&names::entity(entity)[..], &[1]].concat();
                    let from = skip_other_kind(entity, kinds).unwrap_or_else(behind);
                    reads.push((vec![shard], [b"[", &from[..]].concat()));
                }
                found.entry(shard).or_default().extend(page);
            }
        }
        Ok(found)
    }

    /// Reads the periods that have changed in the shards of `changes`, and forgets the shards that are no longer held.
    async fn update_totals(
        &self,
        totals: &mut RestingTotals,
        held: &BTreeMap<ShardId, Epoch>,
        changes: &PeriodChanges,
    ) -> Result<(), Error> {
        let mut current = BTreeMap::new();
        for (shard, periods) in changes {
            for (period, count) in periods {
                current.insert((*shard, period.to_string()), (held[shard], *count));
            }
        }
        let outdated = totals.periods.iter().filter(|(period, (version, _))| {
            !held.contains_key(&period.0)
                || (changes.contains_key(&period.0) && current.get(*period) != Some(version))
        });
        for period in outdated.map(|(period, _)| period.clone()).collect::<Vec<_>>() {
            totals.remove(&period);
        }
        let unread: Vec<_> =
            current.into_iter().filter(|(period, _)| !totals.periods.contains_key(period)).collect();
        for some in unread.chunks(READS) {
            let reads: Vec<_> = some.iter().map(|(period, _)| self.read_period(period)).collect();
            for ((period, version), counts) in some.iter().zip(try_join_all(reads).await?) {
                totals.insert(period.clone(), *version, counts);
            }
        }
        Ok(())
    }

    async fn read_period(&self, (shard, period): &PeriodId) -> Result<PeriodCounts, Error> {
        let mut command = redis::cmd("HGETALL");
        command.arg(self.shared.names.shard_key(*shard, &format!("p:{period}")));
        read_counts(self.read_shard(*shard, &command).await?)
    }
}
