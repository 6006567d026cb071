//! Counts the open exceptions of the whole store, for the metrics. Each node counts its own shards from memory, and counts a shard again
//! only after it has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use syncline_actors::decision::ExceptionClass;
use syncline_actors::id::ShardId;
use syncline_actors::outbox::ExceptionRow;
use syncline_actors::time::Timestamp;
use syncline_host::Host;
use syncline_journal::{Error, SharedJournal};

use super::{ExceptionCache, ShardContent, ShardCopy, read_rows};
use crate::Router;

/// The number of open exceptions, and the time at which the oldest was opened, by process and class.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ExceptionTotals(pub BTreeMap<(Arc<str>, ExceptionClass), (u64, Timestamp)>);

impl ExceptionTotals {
    fn add(&mut self, key: (Arc<str>, ExceptionClass), (count, oldest): (u64, Timestamp)) {
        let total = self.0.entry(key).or_insert((0, oldest));
        *total = (total.0 + count, total.1.min(oldest));
    }

    fn add_row(&mut self, row: &ExceptionRow) {
        self.add((row.entity.kind_arc().clone(), row.class()), (1, row.opened_at));
    }

    fn merge(&mut self, other: &Self) {
        for (key, total) in &other.0 {
            self.add(key.clone(), *total);
        }
    }
}

impl ExceptionCache {
    /// Returns those of `shards` that are in memory, and their totals.
    pub(crate) fn count(
        &self,
        host: &Host,
        shards: &BTreeSet<ShardId>,
    ) -> (BTreeSet<ShardId>, ExceptionTotals) {
        let (mut covered, mut all) = (BTreeSet::new(), ExceptionTotals::default());
        for shard in shards {
            let held = host.epoch(*shard);
            if let ShardCopy { epoch, content: ShardContent::Known(rows), totals } = &mut *self.shard(*shard)
                && held == Some(*epoch)
            {
                covered.insert(*shard);
                all.merge(totals.get_or_insert_with(|| {
                    let mut counted = ExceptionTotals::default();
                    rows.values().for_each(|row| counted.add_row(row));
                    counted
                }));
            }
        }
        (covered, all)
    }
}

/// Counts all open exceptions. Reads the store only for shards that no node answers for.
///
/// # Errors
/// If the store must be read and does not answer.
pub async fn read_totals(
    router: &Router,
    cache: &ExceptionCache,
    journal: &SharedJournal,
) -> Result<ExceptionTotals, Error> {
    let mut missing: BTreeSet<ShardId> = ShardId::all().collect();
    let (covered, mut totals) = cache.count(router.host(), &missing);
    missing.retain(|shard| !covered.contains(shard));
    for (covered, part) in router.fetch_totals(&missing).await {
        missing.retain(|shard| !covered.contains(shard));
        totals.merge(&part);
    }
    if !missing.is_empty() {
        read_rows(journal, &missing, |row| totals.add_row(&row)).await?;
    }
    Ok(totals)
}
