//! The answers to senders: the outcome of a message, and those of the rows of a file.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The answer to a command, an event or an intervention.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MessageOutcome {
    /// `kind/key`.
    pub entity: String,
    /// The record of the message.
    pub seq: u64,
    /// The entity's state after it.
    pub status: String,
    /// `applied`, `deferred`, `ignored` or `rejected`; `proposed` if nothing has happened yet, because a second person must approve it.
    pub verdict: String,
    /// The reason why it was rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The id of the proposed change that waits for a second person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<String>,
    /// True if the message was a duplicate; the rest is the answer to the first one.
    pub duplicate: bool,
    /// Only after a retry: the exception that it led to within two seconds, so that a person is needed again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again: Option<ReopenedException>,
    /// Only after a retry: true if a call that it made was not answered within two seconds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub under_way: bool,
}

/// An exception that was opened right after a retry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReopenedException {
    /// The exception: `kind/key#number`.
    pub exception: String,
    /// Its summary.
    pub reason: String,
}

/// Returns true for counts that need not be written.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The outcomes of the rows of a file, or of a part of it.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BatchReport {
    /// Rows processed.
    pub rows: u64,
    /// Rows journaled now.
    pub accepted: u64,
    /// Rows that were imported before.
    pub duplicate: u64,
    /// Rows without effect, because the source's file says so.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub ignored: u64,
    /// Rows that were not understood, and are kept in quarantine.
    pub quarantined: u64,
    /// Rows that were malformed, or that their entity rejected. Malformed rows are not kept.
    pub rejected: u64,
    /// Rows that were not accepted, by line; at most [`BatchReport::LINES_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<UnacceptedRow>,
    /// Number of rows left out of `lines`.
    #[serde(default)]
    pub untold: u64,
    /// A description of the CSV file's format, for people; empty if it is UTF-8 with commas from the first line on.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub read_as: String,
    /// The columns, sheets and files that the source does not read, for people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread: Vec<String>,
}

/// A row that was not accepted.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnacceptedRow {
    /// The line in which it begins.
    pub line: u64,
    /// `quarantined` or `rejected`.
    pub fate: String,
    /// The reason.
    pub why: String,
}

impl BatchReport {
    /// Maximum number of rows in `lines`.
    pub const LINES_MAX: usize = 1_000;

    /// Adds a row that was not accepted to `lines`, or only counts it if `lines` is full.
    pub fn note_row(&mut self, line: u64, fate: &str, why: String) {
        if self.lines.len() < Self::LINES_MAX {
            self.lines.push(UnacceptedRow { line, fate: fate.to_owned(), why });
        } else {
            self.untold += 1;
        }
    }

    /// Counts a row that was rejected.
    pub fn reject(&mut self, line: u64, why: String) {
        self.rows += 1;
        self.rejected += 1;
        self.note_row(line, "rejected", why);
    }

    /// Returns true if every row has exactly one outcome, and each row that was not accepted is listed or counted in `untold`.
    pub fn adds_up(&self) -> bool {
        let refused = self.quarantined + self.rejected;
        self.rows == self.accepted + self.duplicate + self.ignored + refused
            && refused == self.lines.len() as u64 + self.untold
    }

    /// Adds the report of another part.
    pub fn add(&mut self, part: Self) {
        self.rows += part.rows;
        self.accepted += part.accepted;
        self.duplicate += part.duplicate;
        self.ignored += part.ignored;
        self.quarantined += part.quarantined;
        self.rejected += part.rejected;
        let room = Self::LINES_MAX.saturating_sub(self.lines.len());
        self.untold += part.untold + part.lines.len().saturating_sub(room) as u64;
        self.lines.extend(part.lines.into_iter().take(room));
        for name in part.unread {
            if !self.unread.contains(&name) {
                self.unread.push(name);
            }
        }
    }
}
