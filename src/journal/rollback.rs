//! The times at which the store went back: a restore, or a loss that an admin has accepted.
//!
//! An idempotency key is made of an entity and a record number. A store that goes back gives these numbers out again, while other systems
//! remember the keys. So effects that are first due after a rollback get its time into their key, and until an admin confirms that senders
//! have repeated everything, each of them may be a call that was made before, in the lost time.
//!
//! Rollbacks are notes, under a prefix that earlier releases pass over.
//!
//! A rollback changes no stored row. A retry keeps the effect's `due`, so all attempts of a call still have the same key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use syncline_model::decision::Effect;
use syncline_model::id::{EntityId, ShardId};
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

use crate::Error;

/// Prefix of the notes of rollbacks; a running number follows.
const ROLLBACKS: &str = "clocks/back/";

/// The note that marks a backup or a salvaged store; see [`Rollback::make_mark`]. A node that finds it knows that the store went back.
pub const BACKUP_MARK: &str = "clocks/backup";

/// The note of a store on which no node may start, with the reason.
pub const CLOSED_MARK: &str = "clocks/closed";

/// The note of a Redis store that was filled from a backup or another store, with the time of that.
pub const FILLED_MARK: &str = "clocks/filled";

/// The note of a store that was moved, with the words for the audit trail, until a node has added them.
pub const MOVED_MARK: &str = "clocks/moved";

/// The length that is assumed of a lost time whose start is not known.
const LOST_IF_UNKNOWN: Duration = Duration::from_hours(24);

/// One time that the store went back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rollback {
    /// The start of the lost time, if it is known.
    pub from: Option<Timestamp>,
    /// The time from which the store worked again.
    pub at: Timestamp,
    /// The shards that went back; `None` for all, together.
    pub shards: Option<BTreeSet<u16>>,
    /// Those of them that nobody has opened again yet.
    #[serde(default)]
    pub closed: BTreeSet<u16>,
    /// The time at which an admin confirmed that nothing of the lost time will be repeated any more.
    pub confirmed: Option<Timestamp>,
    /// The entities that then had a timer due by [`Rollback::find_timers_end`]. Their calls stay in doubt until that time.
    #[serde(default)]
    pub timed: BTreeSet<String>,
}

impl Rollback {
    /// Reads the rollbacks among `notes`, the oldest first, each with its key.
    ///
    /// # Errors
    /// [`Error::Corrupt`] if one cannot be read: without it, keys would be used again.
    pub fn list(notes: &BTreeMap<String, String>) -> Result<Vec<(String, Self)>, Error> {
        let read = |(key, text): (&String, &String)| {
            let rollback = serde_json::from_str(text)
                .map_err(|error| Error::Corrupt(format!("note `{key}`: {error}")))?;
            Ok((key.clone(), rollback))
        };
        notes.iter().filter(|(key, _)| key.starts_with(ROLLBACKS)).map(read).collect()
    }

    /// Returns the key of the note that follows `count` earlier ones.
    pub fn make_note_key(count: usize) -> String {
        format!("{ROLLBACKS}{count:04}")
    }

    /// Returns the text of [`BACKUP_MARK`] for a file that is `made` now, and is complete up to `from`.
    pub fn make_mark(made: Timestamp, from: Option<Timestamp>) -> String {
        Self { at: made, from, ..Self::default() }.to_note()
    }

    /// Reads the mark among `notes`; `at` is the time at which it was made.
    pub fn read_mark(notes: &BTreeMap<String, String>) -> Option<Self> {
        let unreadable = Self { at: Timestamp(i64::MAX), ..Self::default() };
        notes.get(BACKUP_MARK).map(|text| serde_json::from_str(text).unwrap_or(unreadable))
    }

    /// Returns the text of its note.
    pub fn to_note(&self) -> String {
        serde_json::to_string(self).expect("numbers are written as JSON")
    }

    /// Returns the time until which timers may repeat what they did in the lost time, if it is `confirmed` at that time. A repeated message
    /// sets its timers anew, and only those that are shorter than the lost time can have fired in it.
    pub fn find_timers_end(&self, confirmed: Timestamp) -> Timestamp {
        confirmed.plus(self.from.map_or(LOST_IF_UNKNOWN, |from| self.at.since(from)))
    }

    fn is_open_for(&self, row: &OutboxRow) -> bool {
        self.confirmed.is_none_or(|confirmed| {
            row.since <= confirmed
                || (row.since <= self.find_timers_end(confirmed)
                    && self.timed.contains(&row.entity.to_string()))
        })
    }

    /// Returns true if `shard` went back.
    pub fn covers(&self, shard: ShardId) -> bool {
        self.shards.as_ref().is_none_or(|shards| shards.contains(&shard.0))
    }
}

/// The way in which a waiting effect may have been applied in a lost time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RollbackDoubt {
    /// It was waiting already, so it may have been sent under the same key.
    SameKey,
    /// It was decided afterwards, perhaps for a second time; the first call had another key.
    OtherKey {
        /// True if other shards have not gone back, so that their entities may have had its message.
        is_partial: bool,
    },
}

/// The rollbacks that a node knows. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct RollbackLog(Arc<RwLock<Vec<Rollback>>>);

impl RollbackLog {
    /// Takes the rollbacks from the store's notes.
    ///
    /// # Errors
    /// See [`Rollback::list`].
    pub fn refresh(&self, notes: &BTreeMap<String, String>) -> Result<(), Error> {
        let listed = Rollback::list(notes)?;
        let mut known = self.0.write();
        // An answer that was overtaken by a newer one must not take a rollback away.
        if listed.len() >= known.len() {
            *known = listed.into_iter().map(|(_, rollback)| rollback).collect();
        }
        Ok(())
    }

    /// Returns the end of the effect's key: empty, or the time of the last rollback before it was first due.
    pub fn find_suffix(&self, entity: &EntityId, effect: &Effect) -> String {
        let known = self.0.read();
        let last =
            known.iter().rfind(|rollback| rollback.at <= effect.due && rollback.covers(entity.shard()));
        last.map_or_else(String::new, |rollback| format!(":r{:x}", rollback.at.0))
    }

    /// Returns the idempotency key that every attempt of `effect` carries.
    pub fn make_key(&self, entity: &EntityId, effect: &Effect) -> String {
        effect.id.idempotency_key(entity) + &self.find_suffix(entity, effect)
    }

    /// Returns true if the entity's shard has gone back, and nobody had confirmed that by `at`, which may be before it went back.
    #[doc(hidden)]
    pub fn is_before_confirmation(&self, entity: &EntityId, at: Timestamp) -> bool {
        let was_open = |rollback: &Rollback| rollback.confirmed.is_none_or(|end| at <= end);
        self.0.read().iter().any(|rollback| rollback.covers(entity.shard()) && was_open(rollback))
    }

    /// Returns how the effect of `row` may have been applied in a lost time, if it may.
    pub fn find_doubt(&self, row: &OutboxRow) -> Option<RollbackDoubt> {
        let mut doubt = None;
        for rollback in self.0.read().iter().filter(|rollback| rollback.covers(row.entity.shard())) {
            match (row.since < rollback.at, row.effect.due < rollback.at) {
                (true, true) => doubt = doubt.or(Some(RollbackDoubt::SameKey)),
                (false, false) if rollback.is_open_for(row) => {
                    let was_partial = doubt == Some(RollbackDoubt::OtherKey { is_partial: true });
                    doubt = Some(RollbackDoubt::OtherKey {
                        is_partial: was_partial || rollback.shards.is_some(),
                    });
                }
                // It was not due in the lost time, or a person has retried it since.
                _ => {}
            }
        }
        doubt
    }
}
