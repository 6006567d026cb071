//! Journal records: one for each message that an entity processed.

use serde::{Deserialize, Serialize};

use crate::decision::{Answer, Change, Verdict};
use crate::envelope::{Action, Body, Envelope, Intervention};
pub use crate::hash::Hash;
use crate::id::Epoch;
use crate::people::sender;

/// A message and its effects: one entry in an entity's journal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Sequence number: 1, 2, 3, … without gaps.
    pub seq: u64,
    /// The epoch under which it was written; never smaller than that of the previous record.
    pub epoch: Epoch,
    /// Hash of the previous record; all zeros for the first.
    pub prev: Hash,
    /// The message.
    pub envelope: Envelope,
    /// The changes that the message caused.
    pub changes: Vec<Change>,
    /// The answer to the sender.
    pub answer: Answer,
}

/// The source of people's actions on the pages and on the command line.
const OPERATOR: &str = "operator";

/// Returns true if a person did something for the instance with this record: decided, corrected or retried something, or sent a command that
/// took effect. Neither the message that began it counts, nor notes in the inbox, nor a migration to another version.
pub fn is_manual_action(record: &Record) -> bool {
    let is_by_person = match &record.envelope.body {
        Body::Intervention(Intervention { action, .. }) => {
            !matches!(action, Action::Triage { .. } | Action::Migrate(_))
        }
        Body::Command(_) => {
            sender::is_person(&record.envelope.source) || &*record.envelope.source == OPERATOR
        }
        _ => false,
    };
    is_by_person
        && matches!(record.answer.verdict, Verdict::Applied | Verdict::Deferred)
        && !record.changes.iter().any(|change| matches!(change, Change::Began { .. }))
}
