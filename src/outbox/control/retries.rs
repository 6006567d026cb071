//! Finds out since when a connector's oldest urgent effect has waited, over all its attempts.
//!
//! The store orders effects by the time of their next attempt, so there an effect that is retried looks young. The worker remembers the
//! oldest effects that it has put off, and the store confirms that they still wait.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use syncline_model::class::Latency;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

use crate::context::ConnectorContext;
use crate::shards::ShardView as _;
use crate::work::{EffectKey, first_due};

/// Number of effects that are remembered, and that are read from the head of the queue.
const EFFECTS_MAX: usize = 32;

/// The oldest urgent effects that had to be retried, by the time at which they were first due.
#[derive(Debug, Default)]
pub(crate) struct OldestRetries(Mutex<BTreeSet<(Timestamp, EffectKey)>>);

impl OldestRetries {
    /// Remembers an effect whose attempt has failed. One that is too young now is remembered at a later attempt.
    pub(crate) fn insert(&self, row: &OutboxRow) {
        if row.latency == Latency::Realtime {
            let mut oldest = self.0.lock();
            oldest.insert(to_entry(row));
            if oldest.len() > EFFECTS_MAX {
                oldest.pop_last();
            }
        }
    }

    /// Forgets an effect that has ended.
    pub(crate) fn remove(&self, row: &OutboxRow) {
        let mut oldest = self.0.lock();
        if !oldest.is_empty() {
            oldest.remove(&to_entry(row));
        }
    }

    /// Returns when the oldest urgent effect was first due, given the time of the queue's next attempt.
    pub(crate) async fn find_oldest(&self, site: &ConnectorContext, next_due: Timestamp) -> Timestamp {
        // After a restart or a move of shards, nothing is remembered until the next attempt.
        let lane = Latency::Realtime.lane(&site.contract.name);
        let head =
            site.deps.journal.due_effects(&lane, next_due.plus(site.contract.retry.within), EFFECTS_MAX);
        let head = head.await.unwrap_or_default().iter().map(first_due).fold(next_due, Timestamp::min);
        loop {
            let first = self.0.lock().first().cloned();
            let Some(entry) = first.filter(|(since, _)| *since < head) else { return head };
            let (since, (entity, _)) = &entry;
            // A person may have ended the effect, or its shard may have moved.
            if site.shards.epoch(entity.shard()).is_some() {
                let Ok(rows) = site.deps.journal.outbox_of(entity).await else { return head };
                if rows.iter().any(|row| row.latency == Latency::Realtime && to_entry(row) == entry) {
                    return *since;
                }
            }
            self.0.lock().remove(&entry);
        }
    }
}

fn to_entry(row: &OutboxRow) -> (Timestamp, EffectKey) {
    (first_due(row), (row.entity.clone(), row.effect.id))
}
