//! Reconciliation runs.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// Starts a reconciliation: the body of `POST /v1/reconciliations`.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ReconcileRequest {
    /// Only this connector.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub system: Option<String>,
    /// Only this process.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub process: Option<String>,
    /// True to compare without repairing.
    pub dry_run: bool,
}

/// A reconciliation run, finished or not.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Reconciliation {
    /// Its entity.
    pub id: String,
    /// The connector.
    pub system: String,
    /// The process.
    pub process: String,
    /// The user who started it.
    pub by: String,
    /// The time at which it began.
    pub began: String,
    /// Its state: `paging`, `reading`, `listing`, `drifted` (needs a decision) or `done`.
    pub status: String,
    /// True if it has ended.
    pub ended: bool,
    /// True if it only compares.
    pub dry_run: bool,
    /// Entities compared.
    pub checked: u64,
    /// Entities that do not belong in the system.
    pub skipped: u64,
    /// Entities that match.
    pub equal: u64,
    /// Entities with a field that differs.
    pub differs: u64,
    /// Entities that the system does not have.
    pub missing: u64,
    /// Entities with changes that are still being sent.
    pub stale: u64,
    /// Records in the system that belong to no entity.
    pub unknown: u64,
    /// Records that could not be read.
    pub unread: u64,
    /// Differences repaired in the system.
    pub repaired: u64,
    /// Values taken over from the system, which owns the field.
    pub taken: u64,
    /// Differences left as they are.
    pub unrepaired: u64,
    /// The number of occurrences of each field in `drift`.
    pub by_field: BTreeMap<String, u64>,
    /// The first two hundred differences. A list includes them only for the newest runs, up to a megabyte; the run's entity has them too.
    pub drift: Box<RawValue>,
}
