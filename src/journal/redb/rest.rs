//! Counts and lists the resting entities of the embedded store. Their stubs lie among all other heads, and have no index.

use std::sync::Arc;
use std::time::Duration;

use syncline_model::time::Timestamp;
use tokio::time::Instant;

use super::archive::scan;
use super::layers::StoreView;
use super::tables::{TableName, read_count};
use super::{Redb, TransactionFailure};
use crate::archive::{CountedPart, RestingCount, ScanPart, WakeUp, skip_other_kind};
use crate::rows::{self, StoredHead};
use crate::{Error, JournalHead, keys};

/// The time for which a scan's result is trusted. An eviction whose caller was cancelled has not lowered it.
const TRUSTED_FOR: Duration = Duration::from_hours(1);

/// A time before which no resting entity has a timer, and the start of the scan that found it. Locked during a scan.
#[derive(Debug, Default)]
pub(super) struct FirstWake(tokio::sync::Mutex<Option<(Timestamp, Instant)>>);

impl FirstWake {
    /// Notes the first timer of a stub that was written.
    pub(super) async fn lower(&self, wake_at: Option<Timestamp>) {
        let Some(wake_at) = wake_at else { return };
        if let Some((first, _)) = &mut *self.0.lock().await {
            *first = wake_at.min(*first);
        }
    }
}

pub(super) fn count_resting(view: &StoreView<'_>) -> Result<Vec<RestingCount>, TransactionFailure> {
    view.table(TableName::Census)?.scan_prefix(&keys::status(keys::RESTING, ""), usize::MAX, |name, value| {
        let count =
            std::str::from_utf8(name).ok().and_then(|name| RestingCount::read(name, read_count(value)));
        Ok(count.ok_or_else(|| rows::corruption_error("a counter of resting entities"))?)
    })
}

/// Reads a part of the heads. Resting entities are counted by their stubs, because the counters would be of another moment than the scan.
pub(super) fn scan_counted(
    view: &StoreView<'_>,
    kinds: &[Arc<str>],
    cursor: &[u8],
) -> Result<CountedPart, TransactionFailure> {
    let mut resting = Vec::new();
    let part = scan(view, TableName::Heads, cursor, |key, value| {
        // The daily check reports a damaged head.
        let (Some(entity), Ok(head)) = (keys::read_entity(key), StoredHead::read(value)) else {
            return Ok(None);
        };
        let counters = head.list_rest_counters(entity.kind());
        resting.extend(counters.iter().filter_map(|(_, name)| RestingCount::read(name, 1)));
        Ok(head.rest.is_none().then(|| head.into_head(entity)))
    })?;
    let skip = |next: Vec<u8>| {
        keys::read_entity(&next).and_then(|next| skip_other_kind(&next, kinds)).unwrap_or(next)
    };
    Ok(CountedPart { heads: part.items, resting, next: part.next.map(skip) })
}

impl Redb {
    /// Reads a part of the heads from `cursor` on. The daily check reports damaged ones.
    async fn scan_heads<T: Send + 'static>(
        &self,
        cursor: Vec<u8>,
        select: fn(&[u8], StoredHead) -> Option<T>,
    ) -> Result<ScanPart<T>, Error> {
        let read = move |key: &[u8], value: &[u8]| {
            Ok(StoredHead::read(value).ok().and_then(|head| select(key, head)))
        };
        self.read(move |view| scan(view, TableName::Heads, &cursor, read)).await
    }

    pub(super) async fn scan_waking(&self, until: Timestamp, limit: usize) -> Result<Vec<WakeUp>, Error> {
        let mut known = self.first_wake.0.lock().await;
        if known.is_some_and(|(first, scanned_at)| until < first && scanned_at.elapsed() < TRUSTED_FOR) {
            return Ok(Vec::new());
        }
        let (began, mut first, mut due) = (Instant::now(), Timestamp(i64::MAX), Vec::new());
        let mut cursor = (!self.read(count_resting).await?.is_empty()).then(Vec::new);
        while let Some(from) = cursor {
            let select = |key: &[u8], head: StoredHead| {
                Some(WakeUp { at: head.rest?.wake_at?, entity: keys::read_entity(key)? })
            };
            let part = self.scan_heads(from, select).await?;
            first = part.items.iter().map(|wake| wake.at).fold(first, Timestamp::min);
            due.extend(part.items.into_iter().filter(|wake| wake.at <= until));
            if due.len() >= limit {
                due.truncate(limit);
                return Ok(due);
            }
            cursor = part.next;
        }
        *known = Some((first, began));
        Ok(due)
    }

    /// Lists heads like [`crate::OperationsStore::heads`], without those of resting entities.
    pub(super) async fn list_awake(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        let (prefix, mut found) = (format!("{kind}/").into_bytes(), Vec::new());
        // The key of the entity `after` ends in zero, so one starts behind it.
        let mut cursor =
            Some(after.map_or_else(|| prefix.clone(), |after| [&prefix, after.as_bytes(), &[1]].concat()));
        while let Some(from) = cursor.filter(|from| from.starts_with(&prefix) && found.len() < limit) {
            let select = |key: &[u8], head: StoredHead| {
                keys::read_entity(key).filter(|_| head.rest.is_none()).map(|entity| head.into_head(entity))
            };
            let part = self.scan_heads(from, select).await?;
            found.extend(part.items.into_iter().filter(|head| head.entity.kind() == kind));
            cursor = part.next;
        }
        found.truncate(limit);
        Ok(found)
    }
}
