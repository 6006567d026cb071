//! Scans the held shards without their resting entities, and counts those. Neither costs more as more entities rest.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::try_join_all;
use syncline_model::id::{Epoch, ShardId};

use super::{Redis, names, reply, request};
use crate::archive::{RestingCount, ScanPart, ScannedHead, push_item, split_items};
use crate::{Error, rows};

/// Number of heads that the first part of a scan reads from each shard, and that each further part reads from one.
const FIRST_PAGE: usize = 16;
const PAGE: usize = 256;

/// Number of periods whose counters are read at once.
const READS: usize = 32;

const WHAT: &str = "a counter of resting entities";

/// The counters of one period in one shard.
type PeriodId = (ShardId, String);

/// The epoch of the shard, and the number of changes to the period's counters. A store that goes back gives a new epoch.
type PeriodVersion = (Epoch, u64);

type PeriodCounts = Vec<(Arc<str>, u64)>;

/// The counters of the held shards as they were last read.
#[derive(Debug, Default)]
pub(super) struct RestingTotals {
    periods: BTreeMap<PeriodId, (PeriodVersion, PeriodCounts)>,
    sums: BTreeMap<Arc<str>, u64>,
}

impl RestingTotals {
    fn remove(&mut self, period: &PeriodId) {
        for (name, count) in self.periods.remove(period).map(|(_, counts)| counts).unwrap_or_default() {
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

    /// Adds up the counters of the held shards, and reads only the periods that have changed.
    pub(super) async fn sum_resting(&self) -> Result<Vec<RestingCount>, Error> {
        let mut totals = self.resting.lock().await;
        let (held, mut current) = (self.shared.lock_held().clone(), BTreeMap::new());
        for (shard, periods) in self.read_across(held.keys().copied().collect(), "counters", &[b"p"]).await? {
            for (period, changes) in read_counts(periods)? {
                current.insert((shard, period.to_string()), (held[&shard], changes));
            }
        }
        let outdated =
            totals.periods.iter().filter(|(period, (version, _))| current.get(*period) != Some(version));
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
        let counts: Option<_> =
            totals.sums.iter().map(|(name, count)| RestingCount::read(name, *count)).collect();
        counts.ok_or_else(|| rows::corruption_error(WHAT))
    }

    async fn read_period(&self, (shard, period): &PeriodId) -> Result<PeriodCounts, Error> {
        let mut command = redis::cmd("HGETALL");
        command.arg(self.shared.names.shard_key(*shard, &format!("p:{period}")));
        read_counts(self.read_shard(*shard, &command).await?)
    }
}
