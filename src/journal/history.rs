//! Rebuilds an entity's state from stored data, checking that each record follows the one before.

use syncline_base::codec;
use syncline_model::entity::State;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::record::{Hash, Record};

use super::{EntitySnapshot, StoredHistory};

/// An entity's state and the end of its chain of records.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// The state after the last record.
    pub state: State,
    /// Hash of the last record.
    pub hash: Hash,
    /// Epoch of the last record that was read; zero if only a snapshot was.
    pub epoch: Epoch,
}

impl History {
    /// Rebuilds the state of `entity` from its snapshot and records.
    ///
    /// # Errors
    /// A text that names the snapshot or record that does not fit. A person must look into it.
    pub fn rebuild(entity: &EntityId, loaded: &StoredHistory) -> Result<Self, String> {
        let mut history =
            loaded.snapshot.as_ref().map_or_else(|| Ok(Self::default()), Self::from_snapshot)?;
        for frame in &loaded.tail {
            history.follow(entity, frame)?;
        }
        Ok(history)
    }

    /// Starts from a snapshot.
    ///
    /// # Errors
    /// See [`History::rebuild`].
    pub fn from_snapshot(snapshot: &EntitySnapshot) -> Result<Self, String> {
        let state: State = codec::decode_state(&snapshot.frame)
            .map_err(|error| format!("snapshot {}: {error}", snapshot.seq))?;
        if state.seq != snapshot.seq {
            return Err(format!("snapshot {} holds the state after record {}", snapshot.seq, state.seq));
        }
        Ok(Self { state, hash: snapshot.hash, epoch: Epoch::default() })
    }

    /// Decodes the record in `frame`, folds it into the state if it follows the last one, and returns it.
    ///
    /// # Errors
    /// See [`History::rebuild`]. Nothing was folded.
    pub fn follow(&mut self, entity: &EntityId, frame: &[u8]) -> Result<Record, String> {
        let record = self.link(entity, frame)?;
        self.state.fold(&record);
        Ok(record)
    }

    /// Like [`History::follow`], but folds nothing: the state before the record is not known.
    pub(crate) fn pass(&mut self, entity: &EntityId, frame: &[u8]) -> Result<Record, String> {
        let record = self.link(entity, frame)?;
        self.state.seq = record.seq;
        Ok(record)
    }

    /// Decodes the record in `frame` and makes it the last one, if it follows the one before. Its epoch may be lower: a restore takes the
    /// epochs back, but not the entities in the archive.
    fn link(&mut self, entity: &EntityId, frame: &[u8]) -> Result<Record, String> {
        let next = self.state.seq + 1;
        let record = codec::decode_record(frame).map_err(|error| format!("record {next}: {error}"))?;
        if record.seq != next {
            return Err(format!("record {} stands where record {next} should be", record.seq));
        }
        if record.prev != self.hash {
            return Err(format!(
                "record {next} follows on {}, but the one before is {}",
                record.prev, self.hash
            ));
        }
        if record.envelope.subject != *entity {
            return Err(format!("record {next} is one of {}", record.envelope.subject));
        }
        self.hash = codec::record_hash(frame).map_err(|error| format!("record {next}: {error}"))?;
        self.epoch = record.epoch;
        Ok(record)
    }
}
