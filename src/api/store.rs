//! The state of the store: damage found by checks, and whether old data is deleted.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of the store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreInfo {
    /// The reason why expired data is not deleted: clocks disagree. None while they agree.
    pub deletion_paused: Option<String>,
    /// The time at which this node last finished a full check of its store; none before the first one, and for stores that check themselves.
    pub checked_at: Option<String>,
    /// Entities checked since then, or since the start.
    pub entities_checked: u64,
    /// The damage found; at most a thousand entries.
    pub damage: Vec<DamageInfo>,
    /// The time and reason of each salvage of the store, the newest last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub salvaged: Vec<String>,
    /// The times at which the store went back, the newest last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restored: Vec<RestoreInfo>,
    /// The reason why new messages are refused: Redis is nearly full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full: Option<String>,
    /// The archive's newest head, in words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<String>,
    /// The reason why the archive cannot be used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive_problem: Option<String>,
}

/// A restore of the store, or an accepted loss.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreInfo {
    /// The start of the lost time, if it is known.
    pub lost_from: Option<String>,
    /// The time from which the store worked again.
    pub at: String,
    /// The shards concerned; none if all are.
    pub shards: Option<Vec<u16>>,
    /// The time at which an admin confirmed it. Until then, calls that may be repeats are probed or wait for a person.
    pub confirmed_at: Option<String>,
}

/// Confirms that senders have repeated what a restore has lost: the body of `POST /v1/store/restore`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RestoreConfirmation {
    /// The reason; written to the log.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
    /// Confirms although calls still wait for a person. The calls that follow them are then not checked.
    #[serde(default)]
    pub anyway: bool,
}

/// Damaged data in the store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DamageInfo {
    /// The affected entity, if there is one.
    pub entity: Option<String>,
    /// The problem.
    pub problem: String,
}

/// Confirms the date, so that old data is deleted again: the body of `POST /v1/store/clock`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClockConfirmation {
    /// Today's date, taken from another clock, e.g. `2026-12-17`.
    pub today: String,
    /// The reason; written to the log.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
}
