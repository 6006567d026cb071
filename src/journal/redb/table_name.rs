//! The names of the tables of the store on disk.

use ::redb::TableDefinition;

/// Keys and values are plain bytes, so that no release of the database library can change the stored format.
pub(super) type Definition = TableDefinition<'static, &'static [u8], &'static [u8]>;

/// The tables. Keys are made in `journal::keys`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TableName {
    /// Name → properties of the store: format, number of shards, cluster; also operators' overrides.
    Meta,
    /// Shard → epoch and holder.
    Epochs,
    /// Owner, sequence number → frame.
    Records,
    /// Entity → last record, status and time.
    Heads,
    /// Owner → newest snapshot.
    Snapshots,
    /// Owner, scope, id → expiry time, first answer.
    Dedup,
    /// Time, key in `Dedup` → nothing.
    DedupExpiry,
    /// Owner, effect → waiting effect.
    Outbox,
    /// Connector, time, key in `Outbox` → nothing.
    OutboxDue,
    /// Owner, name → timer.
    Timers,
    /// Time, key in `Timers` → nothing.
    TimersDue,
    /// Id as text → exception.
    Exceptions,
    /// Term, entity → nothing. Also the search index: text, entity, field → nothing; entity → the list of its rows there.
    Terms,
    /// Time of its last record, entity → nothing, for entities that ended and have records.
    Ended,
    /// Kind, status → number of entities.
    Census,
    /// Connector → number of waiting effects.
    Depths,
    /// Kind, version → text.
    Definitions,
}

impl TableName {
    /// All tables.
    pub(super) const ALL: [Self; 17] = [
        Self::Meta,
        Self::Epochs,
        Self::Records,
        Self::Heads,
        Self::Snapshots,
        Self::Dedup,
        Self::DedupExpiry,
        Self::Outbox,
        Self::OutboxDue,
        Self::Timers,
        Self::TimersDue,
        Self::Exceptions,
        Self::Terms,
        Self::Ended,
        Self::Census,
        Self::Depths,
        Self::Definitions,
    ];

    /// Returns the table's definition.
    pub(super) const fn definition(self) -> Definition {
        TableDefinition::new(self.table_name())
    }

    /// Returns the table's name in the file.
    pub(super) const fn table_name(self) -> &'static str {
        match self {
            Self::Meta => "meta",
            Self::Epochs => "epochs",
            Self::Records => "records",
            Self::Heads => "heads",
            Self::Snapshots => "snapshots",
            Self::Dedup => "dedup",
            Self::DedupExpiry => "dedup_expiry",
            Self::Outbox => "outbox",
            Self::OutboxDue => "outbox_due",
            Self::Timers => "timers",
            Self::TimersDue => "timers_due",
            Self::Exceptions => "exceptions",
            Self::Terms => "terms",
            Self::Ended => "ended",
            Self::Census => "census",
            Self::Depths => "depths",
            Self::Definitions => "definitions",
        }
    }
}
