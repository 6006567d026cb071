//! Counts the open exceptions of the whole store, for the metrics. Each node counts its own shards from memory, and counts a shard again
//! only after it has changed.

use std::collections::BTreeSet;

use syncline_actors::id::ShardId;
use syncline_host::Host;
use syncline_journal::{Error, SharedJournal};

use super::{ExceptionCache, ShardContent, ShardCopy, read_rows};
use crate::Router;
use crate::totals::ExceptionTotals;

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
