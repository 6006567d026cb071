//! Sources: their state, and the balance of their messages.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ServiceClassInfo;

/// The current state of a source.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct SourceDetails {
    /// Its name.
    pub name: String,
    /// Its display name.
    pub title: String,
    /// The team responsible for it.
    pub owner: String,
    /// The team's contact for urgent cases.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub escalate: String,
    /// The service class: urgency, importance and failure tolerance.
    #[serde(default)]
    pub class: ServiceClassInfo,
    /// True if it sends webhooks to `/hooks/<name>`.
    pub sends: bool,
    /// True if all that it gets are the bank statements that people upload.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub takes_statements: bool,
    /// The declared format of its files, as in `batch.format`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<FileFormat>,
    /// The state of its polling, if it is polled or read from a queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll: Option<PollState>,
    /// Messages that the answering node has ignored since its start because the source's file says so, by type.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored: BTreeMap<String, u64>,
    /// The backlog of its intake, if it has one. A source that is not served is listed only while requests of it wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub intake: Option<BacklogInfo>,
}

/// The acknowledged requests of a source that wait in the intake, in the whole cluster.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BacklogInfo {
    /// The name of the source.
    pub source: String,
    /// Its display name.
    pub title: String,
    /// The number of waiting requests.
    pub requests: u64,
    /// Their size in the store.
    pub bytes: u64,
    /// The most bytes that may wait; 0 if the source no longer has an intake.
    pub bytes_max: u64,
    /// The time at which the oldest arrived; none if no request waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<String>,
    /// The age of the oldest.
    pub oldest_seconds: u64,
    /// The time that they take at the recent pace, without new arrivals; none if some wait and none has left lately.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain_seconds: Option<u64>,
    /// True if the oldest has waited for more than five minutes.
    pub is_late: bool,
    /// True if the answering node does not serve the source. The requests wait until the source is back.
    pub is_stranded: bool,
}

impl BacklogInfo {
    /// Returns the share of the limit that is used, rounded down; `None` without a limit.
    pub fn to_percent_full(&self) -> Option<u64> {
        self.bytes.saturating_mul(100).checked_div(self.bytes_max)
    }

    /// Returns true if it is stranded, late or nearly full.
    pub fn needs_attention(&self) -> bool {
        self.is_stranded || self.is_late || self.is_nearly_full()
    }

    /// Returns the state of a backlog that is not empty, in words.
    pub fn describe_state(&self) -> &'static str {
        if self.is_stranded {
            "source missing"
        } else if self.is_nearly_full() {
            "nearly full"
        } else if self.is_late {
            "late"
        } else {
            "catching up"
        }
    }

    /// The alert `SynclineIntakeFull` has the same threshold.
    fn is_nearly_full(&self) -> bool {
        self.to_percent_full() >= Some(80)
    }
}

/// The format of the CSV files of a source.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FileFormat {
    /// The character between cells, if it is declared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delimiter: Option<char>,
    /// The encoding, if it is declared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encoding: Option<String>,
    /// Lines before the column names.
    #[serde(default)]
    pub skip: u32,
    /// Columns with numbers that have a decimal comma.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub comma_numbers: Vec<String>,
}

/// The state of a source that is polled, or whose queue is read.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct PollState {
    /// The operation that is called, `connector.operation`, or the queue that is read, `connector: queue`.
    pub call: String,
    /// The polling schedule; `always` for a queue.
    pub schedule: String,
    /// The connector whose queue is read, if it is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broker: Option<String>,
    /// The broker's word for the queue: `queue`, `topic`, `stream`, `subscription` or `replication slot`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub queue_kind: Option<String>,
    /// The region whose nodes read it, if its processes have one. Its entity is then `poll/@<region>:<source>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// The state of the entity `poll/<source>`; empty before the first poll. For a queue: `reading`, `not read` or `paused`.
    pub status: String,
    /// True if it has failed for longer than its class tolerates.
    pub late: bool,
    /// Cursor, run and counts of the last poll.
    pub fields: BTreeMap<String, String>,
}

/// The message counts of one source over all nodes. When nothing is missing and no sender waits for an answer,
/// received = applied + ignored + rejected + quarantined + open + duplicate.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SourceBalance {
    /// The source; `api` and `events` for clients of the API.
    pub source: String,
    /// Messages answered with success.
    pub received: u64,
    /// Journaled, and applied.
    pub applied: u64,
    /// Journaled, but ignored by their entity.
    pub ignored: u64,
    /// Journaled, but rejected by their entity.
    pub rejected: u64,
    /// Not understood, and kept in quarantine.
    pub quarantined: u64,
    /// Deferred by their entity.
    pub open: u64,
    /// Received before.
    pub duplicate: u64,
    /// Answered with success but not in the journal: lost.
    pub missing: u64,
    /// Journaled but not answered: the sender was gone, or gets the answer when it retries.
    pub unanswered: u64,
    /// Acknowledged requests that wait in the intake. Their messages count as received once they reach their entities.
    #[serde(default)]
    pub in_intake: u64,
}
