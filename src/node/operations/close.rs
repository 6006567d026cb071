//! Builds the close checklist of a month from the states of its records.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::close::{CloseEntry, CloseGroup, CloseSheet, CloseTotals, UnsettledRecord};
use syncline_actors::entity::State;
use syncline_actors::figures::{PeriodComparison, day_of};
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{CloseChecklist, CloseItem, ClosePart, CloseSum, DayRange, Refusal};
use syncline_journal::JournalHead;

use super::{OperationsService, store_refusal, to_refusal};

/// Number of heads read from the store at once.
const PAGE: usize = 5_000;

/// Number of records that are loaded at the same time.
const AT_ONCE: usize = 16;

/// Maximum number of cached entries, of about 400 bytes each. Further records are loaded for every request.
const CACHED_MAX: usize = 250_000;

/// Cache entries that were unused for this long are dropped by the next request.
const UNUSED_MAX: Duration = Duration::from_hours(24);

/// The entries that earlier requests have computed, also those that timed out. Each is valid until its record changes.
#[derive(Debug, Default)]
pub(crate) struct CloseCache(HashMap<EntityId, CachedCloseEntry>);

#[derive(Debug)]
struct CachedCloseEntry {
    /// The number and the time of the last record that it is known to include.
    version: (u64, Timestamp),
    used_at: Timestamp,
    entry: CloseEntry,
}

impl CloseCache {
    fn get(&mut self, head: &JournalHead, now: Timestamp) -> Option<&CloseEntry> {
        let cached =
            self.0.get_mut(&head.entity).filter(|cached| cached.version == (head.seq, head.updated_at))?;
        cached.used_at = now;
        Some(&cached.entry)
    }

    fn insert(&mut self, head: &JournalHead, entry: CloseEntry, now: Timestamp) {
        if self.0.len() < CACHED_MAX || self.0.contains_key(&head.entity) {
            let cached = CachedCloseEntry { version: (head.seq, head.updated_at), used_at: now, entry };
            self.0.insert(head.entity.clone(), cached);
        }
    }

    fn drop_unused(&mut self, now: Timestamp) {
        self.0.retain(|_, cached| cached.used_at.plus(UNUSED_MAX) > now);
    }
}

impl OperationsService {
    /// Returns the checklist of a month. Fails if a record cannot be read, because sums without it would look right and be wrong.
    pub(super) async fn build_checklist(&self, month: PeriodComparison) -> Result<CloseChecklist, Refusal> {
        // Requests take turns, so that the second one uses what the first has loaded.
        let mut cache = self.close_cache.lock().await;
        let _turn = self.readers.acquire().await;
        let (catalog, mut sheet) = (self.host().catalog(), CloseSheet::new(month.whole));
        // A record may be dated ahead, so those that last changed in the month before are read too.
        let (since, now) = (month.whole_before.first(), self.clock.now());
        for name in catalog.names() {
            let Some(rules) = catalog.newest(name).and_then(|process| process.close.as_ref()) else {
                continue;
            };
            self.check_sees_process(name)?;
            let needs_loading = |head: &JournalHead| {
                if day_of(head.updated_at) < since && !rules.is_unsettled(&head.status) {
                    return false;
                }
                let Some(entry) = cache.get(head, now) else { return true };
                sheet.add(name, rules, entry);
                false
            };
            let changed = self.filter_heads(name, needs_loading).await?;
            let add = |head: &JournalHead, state: &State| {
                let entry = CloseEntry::new(rules, &head.entity, state, head.updated_at);
                sheet.add(name, rules, &entry);
                cache.insert(head, entry, now);
            };
            self.visit_states(&changed, add).await?;
        }
        cache.drop_unused(now);
        let add = |head: &JournalHead, state: &State| {
            let why = "a message could not be read, and may be about money".to_owned();
            let source = state.field("source").and_then(Value::as_text);
            if !self.sees_source(source.unwrap_or_default()) {
                return;
            }
            sheet.add_unsettled(UnsettledRecord::without_amount(
                &head.entity,
                day_of(state.began_at),
                source,
                why,
            ));
        };
        let held = self.filter_heads("quarantine", |head| !head.ended).await?;
        self.visit_states(&held, add).await?;
        sheet.unsettled.sort_by_cached_key(|record| {
            (Reverse(record.amount.as_ref().map(|(amount, _)| amount.abs())), record.entity.clone())
        });
        Ok(CloseChecklist {
            period: DayRange { first: month.whole.first(), last: month.whole.last() },
            month_before: month.whole_before.months().concat(),
            items: sheet.unsettled.into_iter().map(show_item).collect(),
            sums: sheet.sums.into_iter().map(show_sum).collect(),
        })
    }

    async fn filter_heads(
        &self,
        kind: &str,
        mut is_wanted: impl FnMut(&JournalHead) -> bool + Send,
    ) -> Result<Vec<JournalHead>, Refusal> {
        let (mut wanted, mut after) = (Vec::new(), None::<String>);
        loop {
            let heads = self.journal.heads(kind, after.as_deref(), PAGE).await;
            let heads = heads.map_err(|error| store_refusal(&error))?;
            after = heads.last().filter(|_| heads.len() == PAGE).map(|last| last.entity.key().to_owned());
            wanted.extend(heads.into_iter().filter(&mut is_wanted));
            if after.is_none() {
                return Ok(wanted);
            }
        }
    }

    async fn visit_states(
        &self,
        heads: &[JournalHead],
        mut visit: impl FnMut(&JournalHead, &State) + Send,
    ) -> Result<(), Refusal> {
        for some in heads.chunks(AT_ONCE) {
            let loads: Vec<_> = some.iter().map(|head| self.router.state(&head.entity)).collect();
            let states = try_join_all(loads).await.map_err(|error| to_refusal(&error))?;
            for (head, state) in some.iter().zip(states) {
                if let Some(state) = state {
                    visit(head, &state);
                }
            }
        }
        Ok(())
    }
}

fn show_item(record: UnsettledRecord) -> CloseItem {
    let UnsettledRecord { entity, day, between, why, amount } = record;
    let (amount, currency) =
        amount.map(|(amount, currency)| (amount.to_string(), currency)).unwrap_or_default();
    CloseItem { entity: entity.to_string(), day, between, why, amount, currency }
}

fn show_sum((group, totals): (CloseGroup, CloseTotals)) -> CloseSum {
    let (CloseGroup { process, day, interface, currency }, difference) = (group, totals.difference());
    let parts = totals.parts.into_iter().map(|(name, amount)| ClosePart { name, amount: amount.to_string() });
    CloseSum {
        process,
        day,
        interface,
        currency,
        records: totals.records,
        unsettled: totals.unsettled,
        total: totals.total.to_string(),
        parts: parts.collect(),
        difference: if difference.is_zero() { "0".to_owned() } else { difference.to_string() },
    }
}
