//! Keeps the open exceptions of this node's shards in memory, so that the inbox is fast however many there are.
//!
//! The store has the truth: a shard is read from it when this node acquires the shard, and again if a change may have been missed. In
//! between, each record that opens, changes or closes an exception updates the copy before its sender is answered. For an overview, each
//! node counts its own shards; those that no node answers for are read from the store.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use syncline_actors::decision::Exception;
use syncline_actors::id::{EntityId, Epoch, ShardId};
use syncline_actors::inbox::{InboxOverview, OverviewQuery};
use syncline_actors::outbox::{ExceptionFilter, ExceptionRow, QUARANTINE};
use syncline_actors::value::Value;
use syncline_host::Host;
use syncline_journal::{Error, SharedJournal, next_page_start};

use super::Router;

mod totals;

#[doc(hidden)]
pub use totals::read_totals;

#[doc(hidden)]
pub use crate::totals::ExceptionTotals;

/// Number of exceptions read from the store at once, and their size in bytes.
const PAGE: usize = 5_000;
const PAGE_BYTES: usize = 16 << 20;

/// Interval for checking whether there are shards that are not in memory yet.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Number of texts that are shared before the collection starts again.
const SHARED_MAX: usize = 10_000;

/// The open exceptions of the shards that this node holds.
#[derive(Debug)]
pub struct ExceptionCache {
    shards: Vec<Mutex<ShardCopy>>,
    /// Held while exceptions are read from the store.
    loading: tokio::sync::Mutex<()>,
    /// Texts that many exceptions repeat, such as their owner and cause.
    texts: Mutex<HashSet<Arc<str>>>,
}

/// The exceptions of a shard, by entity and number. Shared with readers, and copied if it changes meanwhile.
pub type ShardRows = Arc<BTreeMap<(EntityId, u64), ExceptionRow>>;

#[derive(Debug, Default)]
struct ShardCopy {
    /// The epoch under which this node holds the shard. Under another one, the copy is worthless.
    epoch: Epoch,
    content: ShardContent,
    /// The totals of the content, if they were counted since its last change.
    totals: Option<ExceptionTotals>,
}

#[derive(Debug, Default)]
enum ShardContent {
    /// The store must be read first.
    #[default]
    Unknown,
    /// The store is being read. Changes since the start of that are kept.
    Loading(Vec<CachedRowChange>),
    Known(ShardRows),
}

#[derive(Debug)]
enum CachedRowChange {
    Put(ExceptionRow),
    Remove(EntityId, u64),
}

impl Default for ExceptionCache {
    fn default() -> Self {
        let (loading, texts) = Default::default();
        Self { shards: ShardId::all().map(|_| Mutex::default()).collect(), loading, texts }
    }
}

impl ExceptionCache {
    fn shard(&self, shard: ShardId) -> MutexGuard<'_, ShardCopy> {
        self.shards[usize::from(shard.0)].lock()
    }

    /// Applies the changes that a record has made under `epoch`.
    pub fn update(&self, epoch: Epoch, entity: &EntityId, opened: &[ExceptionRow], closed: &[u64]) {
        let mut copy = self.shard(entity.shard());
        if matches!(copy.content, ShardContent::Unknown) {
            return;
        }
        if copy.epoch != epoch {
            copy.content = ShardContent::Unknown;
            return;
        }
        copy.totals = None;
        let closed = closed.iter().map(|number| CachedRowChange::Remove(entity.clone(), *number));
        let opened = opened.iter().map(|row| CachedRowChange::Put(self.compact_row(row.clone())));
        let changes = closed.chain(opened);
        match &mut copy.content {
            ShardContent::Unknown => {}
            ShardContent::Loading(since) => since.extend(changes),
            ShardContent::Known(rows) => changes.for_each(|change| change.apply(Arc::make_mut(rows))),
        }
    }

    /// Notes that a change of this shard may have been missed.
    pub fn invalidate(&self, shard: ShardId) {
        self.shard(shard).content = ShardContent::Unknown;
    }

    /// Compares the copy with the exceptions that an entity has by its records.
    pub fn compare(&self, entity: &EntityId, exceptions: &BTreeMap<u64, Exception>) {
        let mut copy = self.shard(entity.shard());
        let ShardContent::Known(rows) = &copy.content else { return };
        let all = (entity.clone(), 0)..=(entity.clone(), u64::MAX);
        if !rows.range(all).map(|((_, number), _)| number).eq(exceptions.keys()) {
            copy.content = ShardContent::Unknown;
        }
    }

    /// Reads the shards that this node holds and that are not in memory yet, again and again.
    pub async fn run(self: Arc<Self>, host: Host, journal: SharedJournal) {
        loop {
            if let Err(error) = self.load(&host, &journal).await {
                tracing::debug!(%error, "open exceptions not read; trying again");
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Reads the shards that this node holds and that are not in memory yet.
    async fn load(&self, host: &Host, journal: &SharedJournal) -> Result<(), Error> {
        let _one = self.loading.lock().await;
        let wanted: BTreeSet<ShardId> =
            ShardId::all().filter(|shard| self.begin_load(host, *shard)).collect();
        if wanted.is_empty() {
            return Ok(());
        }
        let mut found: BTreeMap<ShardId, Vec<ExceptionRow>> = BTreeMap::new();
        let read = read_rows(journal, &wanted, |row| {
            found.entry(row.entity.shard()).or_default().push(self.compact_row(row));
        });
        let outcome = read.await;
        for shard in wanted {
            let rows = outcome.is_ok().then(|| found.remove(&shard).unwrap_or_default());
            self.shard(shard).finish_load(rows);
        }
        outcome
    }

    /// Marks a shard as being read, if this node holds it and its copy is not valid. Returns true if so.
    fn begin_load(&self, host: &Host, shard: ShardId) -> bool {
        let Some(epoch) = host.epoch(shard) else { return false };
        let mut copy = self.shard(shard);
        let is_known = copy.epoch == epoch && matches!(copy.content, ShardContent::Known(_));
        if !is_known {
            *copy = ShardCopy { epoch, content: ShardContent::Loading(Vec::new()), totals: None };
        }
        !is_known
    }

    /// Removes the data that no overview shows, and shares texts that many exceptions repeat.
    fn compact_row(&self, mut row: ExceptionRow) -> ExceptionRow {
        row.exception.detail = match row.exception.detail.get("missing") {
            Some(about) if row.entity.kind() == QUARANTINE => {
                let named =
                    ["source", "type"].map(|name| (name, about.get(name).cloned().unwrap_or_default()));
                Value::map([("missing", Value::map(named))])
            }
            _ => Value::Null,
        };
        row.correlation_id = Arc::default();
        let mut texts = self.texts.lock();
        if texts.len() > SHARED_MAX {
            texts.clear();
        }
        for text in [&mut row.exception.owner, &mut row.context.status, &mut row.context.cause] {
            match texts.get(&**text) {
                Some(known) => *text = known.clone(),
                None => drop(texts.insert(text.clone())),
            }
        }
        row
    }

    /// Returns those of `shards` that are in memory, and their exceptions.
    fn share_rows(&self, host: &Host, shards: &BTreeSet<ShardId>) -> (BTreeSet<ShardId>, Vec<ShardRows>) {
        let known = |shard: &ShardId| {
            let epoch = host.epoch(*shard)?;
            match &*self.shard(*shard) {
                ShardCopy { epoch: own, content: ShardContent::Known(rows), .. } if *own == epoch => {
                    Some((*shard, rows.clone()))
                }
                _ => None,
            }
        };
        shards.iter().filter_map(known).unzip()
    }

    /// Computes the overview of those of `shards` that are in memory, and returns them with it.
    pub(crate) async fn overview(
        &self,
        host: &Host,
        shards: &BTreeSet<ShardId>,
        query: &OverviewQuery,
    ) -> (BTreeSet<ShardId>, InboxOverview) {
        let (covered, rows) = self.share_rows(host, shards);
        match count_rows(&rows, query).await {
            Ok(overview) => (covered, overview),
            Err(_ended) => Default::default(),
        }
    }
}

impl ShardCopy {
    /// Installs the rows read from the store; `read` is `None` if reading failed. Discards it if a change was missed meanwhile.
    fn finish_load(&mut self, read: Option<Vec<ExceptionRow>>) {
        let ShardContent::Loading(since) = std::mem::take(&mut self.content) else { return };
        let Some(read) = read else { return };
        let mut rows = BTreeMap::new();
        read.into_iter().map(CachedRowChange::Put).chain(since).for_each(|change| change.apply(&mut rows));
        self.content = ShardContent::Known(Arc::new(rows));
    }
}

impl CachedRowChange {
    fn apply(self, rows: &mut BTreeMap<(EntityId, u64), ExceptionRow>) {
        match self {
            Self::Put(row) => drop(rows.insert((row.entity.clone(), row.exception.number), row)),
            Self::Remove(entity, number) => drop(rows.remove(&(entity, number))),
        }
    }
}

/// Passes each open exception of `shards` in the store to `see`. Only a part of them is in memory at a time.
async fn read_rows(
    journal: &SharedJournal,
    shards: &BTreeSet<ShardId>,
    mut see: impl FnMut(ExceptionRow) + Send,
) -> Result<(), Error> {
    let mut filter = ExceptionFilter {
        shards: Some(shards.clone()),
        limit: PAGE,
        bytes: Some(PAGE_BYTES),
        ..ExceptionFilter::default()
    };
    loop {
        let rows = journal.exceptions(&filter).await?;
        let next = next_page_start(&filter, &rows);
        rows.into_iter().for_each(&mut see);
        if next.is_none() {
            return Ok(());
        }
        filter.after = next;
    }
}

/// Returns all open exceptions: from memory as far as this node has them, the others from the store.
///
/// # Errors
/// If the store must be read and does not answer.
pub async fn collect_rows(
    host: &Host,
    board: &ExceptionCache,
    journal: &SharedJournal,
) -> Result<Vec<ShardRows>, Error> {
    let mut missing: BTreeSet<ShardId> = ShardId::all().collect();
    let (covered, mut parts) = board.share_rows(host, &missing);
    missing.retain(|shard| !covered.contains(shard));
    if !missing.is_empty() {
        let mut rows = BTreeMap::new();
        read_rows(journal, &missing, |row| CachedRowChange::Put(board.compact_row(row)).apply(&mut rows))
            .await?;
        parts.push(Arc::new(rows));
    }
    Ok(parts)
}

/// Computes the overview of the whole store, including everything acknowledged.
///
/// # Errors
/// If the store must be read and does not answer.
pub async fn read_overview(
    router: &Router,
    board: &Arc<ExceptionCache>,
    journal: &SharedJournal,
    query: &OverviewQuery,
) -> Result<InboxOverview, Error> {
    let mut missing: BTreeSet<ShardId> = ShardId::all().collect();
    // A task of its own, so that a request that ends early does not end it too.
    let (own, host, store) = (board.clone(), router.host().clone(), journal.clone());
    if let Ok(loaded) = tokio::spawn(async move { own.load(&host, &store).await }).await {
        loaded?;
    }
    let (covered, mut overview) = board.overview(router.host(), &missing, query).await;
    missing.retain(|shard| !covered.contains(shard));
    for (covered, part) in router.fetch_overviews(&missing, query).await {
        missing.retain(|shard| !covered.contains(shard));
        overview.merge(part, query.rows);
    }
    if !missing.is_empty() {
        // No node holds them now, or it did not answer.
        let mut rows = Vec::new();
        read_rows(journal, &missing, |mut row| {
            row.exception.detail = Value::Null;
            rows.push(row);
        })
        .await?;
        overview.merge(InboxOverview::of(&rows, query), query.rows);
    }
    Ok(overview)
}

/// Number of exceptions from which two threads count them. Most of that time is spent waiting for memory.
const SPLIT_MIN: usize = 10_000;

/// Counts outside the runtime's threads, so that no message waits for it.
async fn count_rows(
    shards: &[ShardRows],
    query: &OverviewQuery,
) -> Result<InboxOverview, tokio::task::JoinError> {
    let count = |shards: &[ShardRows]| {
        let (shards, query) = (shards.to_vec(), query.clone());
        tokio::task::spawn_blocking(move || {
            InboxOverview::of(shards.iter().flat_map(|rows| rows.values()), &query)
        })
    };
    if shards.iter().map(|rows| rows.len()).sum::<usize>() >= SPLIT_MIN {
        let (first, second) = shards.split_at(shards.len() / 2);
        let (mut first, second) = futures::future::try_join(count(first), count(second)).await?;
        // A cause that one half has left out would get too low a count.
        if first.more_groups + second.more_groups == 0 {
            first.merge(second, query.rows);
            return Ok(first);
        }
    }
    count(shards).await
}

#[cfg(test)]
mod tests;
