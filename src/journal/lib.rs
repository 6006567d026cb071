//! The journal: the traits that every store implements, one for each user, and the guarantees of each call.
//!
//! Correctness rests on fencing, not on a lock: an append is conditional on the shard's epoch, the entity's sequence number and the hash of
//! the previous record. One append writes the record with its deduplication keys, outbox rows, timers and exceptions, or nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_base::intake::IntakeStore;
use syncline_model::decision::Answer;
use syncline_model::entity::search::IndexEntry;
use syncline_model::envelope::Envelope;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
pub use syncline_model::outbox::ExceptionFilter;
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, RowChanges, TimerRow};
use syncline_model::people::sender;
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;
use tokio::sync::mpsc;

pub mod archive;
mod history;
mod index;
mod intake;
mod keys;
pub mod listed;
pub mod recovery;
pub mod redb;
pub mod redis;
pub mod rollback;
mod rows;
pub mod rules;
pub mod share;
pub mod stream;

pub use history::History;
pub use index::{INDEX, IndexRow};
pub use listed::next_page_start;

/// A shared handle to a journal.
pub type SharedJournal = Arc<dyn Journal>;

/// The bytes of a backup, part by part.
#[doc(hidden)]
pub type BackupParts = mpsc::Receiver<Result<Bytes, Error>>;

/// An error of the journal.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Another node owns the shard now. Nothing was written. Stop the shard; never retry.
    #[error("shard {shard} is fenced: held epoch {held}, current {current}")]
    Fenced {
        /// The shard.
        shard: ShardId,
        /// The epoch the caller holds.
        held: Epoch,
        /// The current epoch in the store.
        current: Epoch,
    },
    /// The entity's last record is not the one that the caller expected. Nothing was written. Drop the state in memory and replay.
    #[error("{entity} is at record {found}, not at {expected}")]
    Conflict {
        /// The entity.
        entity: EntityId,
        /// Sequence number after which the caller wanted to append.
        expected: u64,
        /// Sequence number of the last stored record.
        found: u64,
    },
    /// The store has lost acknowledged records of this shard, and they could not be written again. Nothing was written, and nothing will be
    /// until a person accepts the loss.
    #[error("shard {shard} is suspect, acknowledged records are lost: {why}; see `syncline cluster status`")]
    Suspect {
        /// The shard.
        shard: ShardId,
        /// Description of the loss.
        why: String,
    },
    /// The entity is in the archive. Nothing was written. A journal that is opened with its archive reads it there.
    #[error(
        "{entity} is in the archive, which is not open here: ask a node that has the settings of `[archive]`"
    )]
    Archived {
        /// The entity.
        entity: EntityId,
        /// The place of its data.
        place: Box<archive::BlockPlace>,
    },
    /// The store did not answer, or could not write. Whether anything was written is unknown: stop the actor and replay.
    #[error("{prefix}{0}", prefix = name_unavailable(.0))]
    Unavailable(String),
    /// Stored data is corrupt (checksum, chain or frame). Nothing was written. A person must look into it; the text says where.
    #[error("journal corrupt: {0}")]
    Corrupt(String),
    /// The store cannot be opened, or refuses a request; the text says why and what to do. Nothing was changed.
    #[error("cannot open the store: {0}")]
    Open(String),
}

/// Returns the words before the reason of [`Error::Unavailable`]. A store works without its archive, and is not blamed for it.
fn name_unavailable(why: &str) -> &'static str {
    if why.starts_with("the archive") { "" } else { "journal unavailable: " }
}

impl Error {
    /// Returns true if the same call may succeed later without anyone's intervention.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable(_))
    }
}

/// One append, written atomically.
///
/// Deduplication keys are scoped to the entity: two entities may accept the same (source, message id).
#[derive(Debug, Clone)]
pub struct Append {
    /// The entity.
    pub entity: EntityId,
    /// The epoch the caller holds for the entity's shard.
    pub epoch: Epoch,
    /// The record's sequence number, one above the last.
    pub seq: u64,
    /// Hash of the previous record.
    pub prev: Hash,
    /// Hash of this record.
    pub hash: Hash,
    /// The record as encoded by `codec`.
    pub frame: Bytes,
    /// The time at which the message was received. Deduplication entries that expired before this time are ignored.
    pub at: Timestamp,
    /// Keys under which the message must not be applied again. The first is its (source, message id).
    pub dedup: Vec<DedupKey>,
    /// The answer, which duplicates get too.
    pub answer: Answer,
    /// True if the entity has ended.
    pub ended: bool,
    /// Changes to the outbox, timers, exceptions and counters.
    pub rows: RowChanges,
    /// New search terms for the entity: [`FLOW`] or [`KEY`] followed by a text, e.g. `correlation:9f2c`.
    pub terms: Vec<Arc<str>>,
    /// The entity's entries in the search index, sorted, if the record changes them. They replace the former ones.
    pub index: Option<Vec<IndexEntry>>,
}

/// Prefix of the search term for a business flow.
pub const FLOW: &str = "correlation:";

/// Prefix of the search term for a business key.
pub const KEY: &str = "key:";

/// A deduplication key: a message with a known key is not applied again.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DedupKey {
    /// `source:<name>` for message ids, `business:<type>` for business keys.
    pub scope: Arc<str>,
    /// The id within the scope.
    pub id: Arc<str>,
    /// The expiry time; `None`: never, as long as the entity exists.
    pub expires: Option<Timestamp>,
}

impl DedupKey {
    /// Returns the key of a message: its id, scoped to the system on whose behalf it is sent.
    pub fn of(envelope: &Envelope) -> Self {
        Self {
            scope: format!("source:{}", sender::system(&envelope.source)).into(),
            id: envelope.id.clone(),
            expires: envelope.remember_ms.map(|ms| envelope.at.plus(Duration::from_millis(ms))),
        }
    }
}

/// The result of an append that was not refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AppendResult {
    /// The record is durable.
    Written,
    /// One of its keys is known, so no record was written. Holds the first answer.
    Duplicate(Answer),
}

/// A snapshot of an entity's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EntitySnapshot {
    /// The last record folded into it.
    pub seq: u64,
    /// Hash of that record.
    pub hash: Hash,
    /// The state as encoded by `codec`.
    pub frame: Bytes,
}

/// The stored data of an entity: the newest snapshot and the records after it, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredHistory {
    /// The newest snapshot, if there is one.
    pub snapshot: Option<EntitySnapshot>,
    /// Encoded records after the snapshot.
    pub tail: Vec<Bytes>,
}

/// A summary of an entity, without its records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JournalHead {
    /// The entity.
    pub entity: EntityId,
    /// Sequence number of its last record.
    pub seq: u64,
    /// Its status.
    pub status: Arc<str>,
    /// True if it has ended.
    pub ended: bool,
    /// The time at which its last record was written.
    pub updated_at: Timestamp,
}

/// A shard held under an epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Grant {
    /// The shard.
    pub shard: ShardId,
    /// The epoch under which it is held.
    pub epoch: Epoch,
}

/// The holder of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardOwnership {
    /// The shard.
    pub shard: ShardId,
    /// Its latest epoch.
    pub epoch: Epoch,
    /// The node that holds it; `None` if it was released or never held.
    pub node: Option<NodeId>,
    /// Identifies the run of that node.
    pub boot: u64,
    /// Remaining time of the lease by the store's clock; at zero any node may take the shard. `None` where leases do not expire.
    pub left: Option<Duration>,
    /// Set if the shard is suspect: it lost acknowledged records and accepts no messages.
    pub suspect: Option<String>,
}

/// Takes the holders of shards, a part at a time.
#[doc(hidden)]
pub type HoldingsSender = mpsc::UnboundedSender<Vec<ShardOwnership>>;

/// The queue length of one connector.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct QueueDepth {
    /// Number of waiting effects.
    pub waiting: u64,
    /// The due time of the oldest waiting effect.
    pub oldest: Option<Timestamp>,
}

/// The memory of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoreMemory {
    /// The bytes in use.
    pub used: u64,
    /// The bytes from which it refuses writes; `None` if it has no limit, or does not tell it.
    pub limit: Option<u64>,
}

/// The memory of a server, and the work in its shards. The work is counted only if the server has a limit.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerUsage {
    /// Its memory.
    pub memory: StoreMemory,
    /// The number of entities that do not rest, by (kind, status).
    pub census: BTreeMap<(String, String), u64>,
    /// The number of waiting messages between entities.
    pub letters: u64,
}

/// The result of a compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct CompactionCounts {
    /// Number of expired deduplication entries deleted.
    pub dedup: u64,
    /// Number of records deleted of entities that ended long ago; their snapshots remain.
    pub records: u64,
}

/// Damage found in the store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DamageFinding {
    /// The entity concerned; `None` if there is none or it is not known.
    pub entity: Option<EntityId>,
    /// A description that contains no message data.
    pub problem: String,
}

impl std::fmt::Display for DamageFinding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.entity {
            Some(entity) => write!(f, "{entity}: {}", self.problem),
            None => f.write_str(&self.problem),
        }
    }
}

/// The position in a check of a store. The default is the start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CheckCursor {
    table: usize,
    after: Vec<u8>,
}

impl CheckCursor {
    /// Returns the start of the next table, if there is one among `count` tables.
    fn next_table(&self, count: usize) -> Option<Self> {
        Some(Self { table: self.table + 1, after: Vec::new() }).filter(|next| next.table < count)
    }
}

/// The result of one part of a check.
#[derive(Debug, Default)]
pub struct CheckProgress {
    /// Number of entities checked.
    pub entities: u64,
    /// The damage found.
    pub damage: Vec<DamageFinding>,
    /// The start of the next part; `None` at the end.
    pub next: Option<CheckCursor>,
}

/// A store of records and all that belongs to them: the sum of the parts that its users need. Each user takes the handle of its own part, to
/// which an `Arc<dyn Journal>` converts.
///
/// | part | who uses it |
/// | --- | --- |
/// | [`EntityStore`] | the host, and the cluster around it |
/// | [`OutboxStore`] | the outbox |
/// | [`TimerStore`] | the driver of timers |
/// | [`OperationsStore`] | pages, command line, maintenance and overrides |
///
/// All methods may be called concurrently. When a writing call returns, its changes are durable to the degree that the store promises. If its
/// future is dropped, the changes may or may not have been written.
pub trait Journal: EntityStore + OutboxStore + TimerStore + OperationsStore {}

impl<S: EntityStore + OutboxStore + TimerStore + OperationsStore> Journal for S {}

/// The store as the host uses it: to hold shards, and to write and read the records of their entities. The cluster around the host learns here
/// who holds which shard.
///
/// Promises that a record is written whole or not at all, with everything that belongs to it; never under an old epoch, out of sequence, or a
/// second time for the same message.
#[async_trait]
pub trait EntityStore: std::fmt::Debug + Send + Sync + 'static {
    /// Acquires for `node` those of `shards` that are free: never held, released, held by an earlier run of the same node, or with an
    /// expired lease. Each gets an epoch higher than any earlier or reported one. In a store that only one process opens, every shard is
    /// free.
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error>;
    /// Renews the leases of `grants` and returns a result for each, in order: [`Error::Fenced`] for a shard that is no longer held.
    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>>;
    /// Releases `grants`. Their epochs are never used again.
    async fn release(&self, grants: &[Grant]) -> Result<(), Error>;
    /// Notes epochs reported by other nodes, which a store that lost its latest writes may no longer know. Lower epochs are refused from
    /// now on.
    fn raise_epochs(&self, _epochs: &[Grant]) {}
    /// Returns the holder of every shard, in order.
    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error>;
    /// Sends the holders of `shards` to `found`, each part as soon as it is read. Fails if any of them could not be read.
    #[doc(hidden)]
    async fn send_holdings(&self, shards: &[ShardId], found: &HoldingsSender) -> Result<(), Error> {
        let mut holdings = self.holdings().await?;
        holdings.retain(|holding| shards.contains(&holding.shard));
        let _ = found.send(holdings);
        Ok(())
    }
    /// Returns true if some shards can fail while others work, as in a Redis Cluster. A call for several shards then waits for the slowest.
    #[doc(hidden)]
    fn is_partitioned(&self) -> bool {
        false
    }
    /// Marks a shard as suspect because acknowledged records are missing. The shard accepts no messages from now on, until a person accepts
    /// the loss ([`OperationsStore::accept_data_loss`]).
    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        Err(Error::Corrupt(format!("shard {shard}: {why}")))
    }

    /// Writes a record with everything that belongs to it. Checks, in this order: the epoch, the deduplication keys, sequence number and
    /// hash. If a business key is known but the message's own id is not, the id is stored with the known answer, so that the same message
    /// gets the same answer for as long as its id is remembered, even if the entity changes or ends.
    async fn append(&self, append: Append) -> Result<AppendResult, Error>;
    /// Returns true if the store offers [`Self::append_run`].
    fn can_append_runs(&self) -> bool {
        false
    }
    /// Writes consecutive records of one entity with one flush, each as [`Self::append`] does. Stops after the first duplicate, and before a
    /// later append that would be refused: the rest leaves no trace. Returns the results up to there, in order. [`Error::Fenced`] and
    /// [`Error::Conflict`] concern the first append, so nothing was written.
    async fn append_run(&self, _appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        Err(Error::Open("this store appends one record of an entity at a time".to_owned()))
    }
    /// Returns everything needed to rebuild an entity; empty if it has no record.
    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error>;
    /// Returns up to `limit` encoded records of an entity in order, starting with number `from`.
    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error>;
    /// Saves a snapshot. Refused under an old epoch; ignored if a newer snapshot exists. [`Error::Conflict`] if it is ahead of the entity's
    /// records or belongs to another history.
    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error>;
    /// Deletes the oldest records of an entity so that `keep` remain, but only records covered by its snapshot. Returns the number deleted.
    /// Refused under an old epoch.
    async fn trim(&self, _epoch: Epoch, _entity: &EntityId, _keep: u64) -> Result<u64, Error> {
        Ok(0)
    }

    /// Returns every process definition ever used, as YAML text by (kind, version).
    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error>;
    /// Stores a process definition before its first use. The text of a version never changes: a different one is refused with
    /// [`Error::Open`].
    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error>;
    /// Replaces the text of a version, for a node in development. Returns false if the store cannot, because others may rely on that text.
    #[doc(hidden)]
    async fn replace_definition(&self, _kind: &str, _version: u32, _text: &str) -> Result<bool, Error> {
        Ok(false)
    }
}

/// The store as the outbox uses it: the effects that wait to be sent, the progress of their attempts, and this node's share of a connector's
/// limits.
///
/// Due effects and queue lengths cover the shards acquired through this handle; in a store that only one process opens, all shards. Promises
/// that an effect waits here until a record of its entity settles it, and that progress is durable before the next attempt.
#[async_trait]
pub trait OutboxStore: std::fmt::Debug + Send + Sync + 'static {
    /// Returns up to `limit` effects in `lane` ([`OutboxRow::lane`]) that are due at `now`, longest due first. An effect that was called
    /// off is due at once, or, if an attempt may still be running, after its retry delay.
    async fn due_effects(&self, lane: &str, now: Timestamp, limit: usize) -> Result<Vec<OutboxRow>, Error>;
    /// Returns the first effects in `lane` that are due at `from` or later, in that order: at most `limit`, and none only if there are none.
    #[doc(hidden)]
    async fn list_effects_from(
        &self,
        lane: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let mut rows = self.due_effects(lane, Timestamp(i64::MAX), usize::MAX).await?;
        rows.retain(|row| row.progress.due >= from);
        rows.truncate(limit);
        Ok(rows)
    }
    /// Returns when the next effect in `lane` becomes due after `now`.
    async fn next_effect(&self, lane: &str, now: Timestamp) -> Result<Option<Timestamp>, Error>;
    /// Returns the waiting effects of `entity`, in order of their ids.
    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error>;
    /// Stores the progress of an effect after an attempt. Returns false and writes nothing if the effect is no longer waiting. Once
    /// `called_off` is set in the store, it stays set.
    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error>;
    /// Removes an event of a [`stream`] that was published, if it is still there. Refused under an old epoch.
    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error>;
    /// Returns the queue length of each lane.
    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error>;
    /// Like [`Self::depths`], but of all shards, whichever node holds them.
    async fn read_all_depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.depths().await
    }
    /// Returns a node's share of a connector's limits, by the store's clock. Only for a shared store ([`OperationsStore::is_shared`]).
    async fn share(&self, _ask: &share::ShareRequest) -> Result<share::Share, Error> {
        Err(Error::Unavailable("this store belongs to one node, which has all of every budget".to_owned()))
    }
}

/// The store as the driver of timers uses it: the timers that are set.
///
/// Covers the shards acquired through this handle; in a store that only one process opens, all shards. Promises that a timer stays here until a
/// record of its entity clears or replaces it.
#[async_trait]
pub trait TimerStore: std::fmt::Debug + Send + Sync + 'static {
    /// Returns up to `limit` timers that are due at `now`, longest due first.
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error>;
    /// Like [`TimerStore::due_timers`], but also of the shards that other nodes hold.
    async fn list_all_due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.due_timers(now, limit).await
    }
    /// Returns when the next timer becomes due after `now`.
    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error>;
}

/// The store as operations use it: the lists and counts behind pages and command line, operators' overrides, and maintenance.
///
/// Exceptions, terms, heads, tallies and counts always cover the whole store; the census covers the shards acquired through this handle, or all if only
/// one process opens the store. Promises that nothing here changes an entity: decisions about one go to the host, as messages.
#[async_trait]
pub trait OperationsStore: std::fmt::Debug + Send + Sync + 'static {
    /// Returns open exceptions, sorted by their ids as text.
    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error>;
    /// Returns up to `limit` entities with the search term `term`.
    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error>;
    /// Returns up to `limit` rows of the search index whose text begins with `prefix`, in order, after the row `after`.
    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error>;
    /// Returns up to `limit` rows of the search index with exactly this text, in any order.
    async fn search_exact(&self, text: &str, limit: usize) -> Result<Vec<IndexRow>, Error> {
        let mut found = Vec::new();
        loop {
            // They sort before longer texts, and most texts have few.
            let page = found.len().clamp(8, 512).min(limit - found.len());
            let (rows, full) = (self.search(text, found.last(), page).await?, found.len() + page);
            found.extend(rows.into_iter().take_while(|row| row.text == text));
            if found.len() < full || full == limit {
                return Ok(found);
            }
        }
    }
    /// Replaces an entity's entries in the search index, which are sorted, if its last record is number `seq`. Otherwise returns false and
    /// writes nothing. For entities that were stored before their fields could be searched; else [`Append::index`] keeps them right.
    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error>;
    /// Returns up to `limit` heads of entities of `kind` with keys after `after`, in order of their keys.
    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error>;
    /// Like [`Self::heads`], but without resting entities.
    #[doc(hidden)]
    async fn list_stored_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        self.heads(kind, after, limit).await
    }
    /// Scans the entities that do not rest, in any order: at least those of the shards acquired through this handle. Those that were
    /// archived long ago may be left out.
    #[doc(hidden)]
    async fn scan_stored(&self, cursor: Vec<u8>) -> Result<archive::ScanPart<archive::ScannedHead>, Error> {
        archive::scan_by_kind(self, &cursor).await
    }
    /// Scans like [`Self::scan_stored`], and counts the resting entities too. An entity of `kinds` that leaves or returns meanwhile is
    /// still found once. Other kinds may be left out. A handle runs one such scan at a time.
    #[doc(hidden)]
    async fn scan_counted(
        &self,
        _kinds: &[Arc<str>],
        cursor: Vec<u8>,
    ) -> Result<archive::CountedPart, Error> {
        let part = self.scan_stored(cursor).await?;
        let heads = part.items.into_iter().map(|found| found.head).collect();
        Ok(archive::CountedPart { heads, resting: Vec::new(), next: part.next })
    }
    /// Returns a time after which no entity that [`Self::list_stored_heads`] leaves out has a record, of one kind or of all. `None` if
    /// there is no reason to prefer that list to [`Self::heads`].
    #[doc(hidden)]
    async fn find_newest_resting(&self, _kind: Option<&str>) -> Result<Option<Timestamp>, Error> {
        Ok(None)
    }
    /// Like [`Self::census`], but for all shards, whichever node holds them.
    #[doc(hidden)]
    async fn read_whole_census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.census().await
    }
    /// Returns the number of entities by (kind, status).
    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error>;
    /// Returns the counters of the balance of received messages, for the whole store ([`RowChanges::tallies`]).
    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error>;
    /// Returns the daily counters of processes in a month, e.g. `2026-12`, for the whole store ([`RowChanges::counts`]).
    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error>;

    /// Returns the short texts that all nodes share, by key: operators' overrides, such as a paused connector, and the state that nodes share.
    async fn notes(&self) -> Result<BTreeMap<String, String>, Error>;
    /// Stores a short text for all nodes, or removes it if `value` is `None`. [`Error::Open`] if it is too long ([`NOTE_KEY_MAX`], [`NOTE_MAX`])
    /// or there are too many ([`NOTES_MAX`]); nothing was stored then.
    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error>;
    /// Stores a note unless its key has one, so that of two nodes only one succeeds.
    async fn set_note_once(&self, key: &str, value: &str) -> Result<(), Error> {
        if self.notes().await?.contains_key(key) { Ok(()) } else { self.set_note(key, Some(value)).await }
    }
    /// Accepts the loss in a suspect shard, at an operator's request. The shard accepts messages again and continues from what is left.
    async fn accept_data_loss(&self, _shard: ShardId) -> Result<(), Error> {
        Ok(())
    }

    /// Returns the part that keeps the requests of a spike, if the store has one.
    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn IntakeStore>> {
        None
    }

    /// Returns true if nodes on other machines may use the same store.
    fn is_shared(&self) -> bool {
        false
    }
    /// Returns the store's clock, if the store may run on another machine and reports its time.
    async fn time(&self) -> Result<Option<Timestamp>, Error> {
        Ok(None)
    }
    /// Returns the memory of the fullest server, if the store keeps everything in memory.
    async fn memory(&self) -> Result<Option<StoreMemory>, Error> {
        Ok(None)
    }
    /// Measures each server that answers, if the store keeps everything in memory.
    #[doc(hidden)]
    async fn measure_servers(&self) -> Result<Vec<ServerUsage>, Error> {
        let to_usage = |memory| ServerUsage { memory, census: BTreeMap::new(), letters: 0 };
        Ok(self.memory().await?.into_iter().map(to_usage).collect())
    }
    /// Streams a backup of the whole store, while other calls continue. [`redb::BackupFile`] turns it into a store. It is of one moment
    /// between this call and its return; in a shared store, each entity is of a moment of its own after this call.
    async fn backup(&self) -> Result<mpsc::Receiver<Result<Bytes, Error>>, Error> {
        Err(Error::Open("this store has backups of its own: see docs/operating/store.md".to_owned()))
    }
    /// Like [`Self::backup`], but of one moment in a shared store too. Returns `None` if the store cannot give that now.
    #[doc(hidden)]
    async fn back_up_moment(&self) -> Result<Option<BackupParts>, Error> {
        if self.is_shared() { Ok(None) } else { self.backup().await.map(Some) }
    }

    /// Returns true if damage is known in the store, also from before this start.
    fn is_damaged(&self) -> bool {
        false
    }

    /// Checks one part of the store for consistency. A store that checks itself has no parts.
    async fn check(&self, _place: CheckCursor) -> Result<CheckProgress, Error> {
        Ok(CheckProgress::default())
    }
    /// Deletes expired data: deduplication entries that expired before `now`, and records of entities that ended before `ended_before`.
    /// Their snapshots remain; an entity whose last record is in no snapshot keeps its records.
    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error>;
    /// Finishes waiting writes and closes the store; later calls return [`Error::Unavailable`]. Nothing is lost without this call: it only
    /// lets the store be opened again at once.
    async fn close(&self) -> Result<(), Error> {
        Ok(())
    }
}

/// Maximum length of a note's key, in bytes.
pub const NOTE_KEY_MAX: usize = 200;

/// Maximum length of a note, in bytes.
pub const NOTE_MAX: usize = 4 << 10;

/// Maximum number of notes stored at the same time.
pub const NOTES_MAX: usize = 1_024;
