//! API types for the overview of a record: its progress and its counterparts in other systems.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::EntityInfo;

/// A record with its path through the process, and its counterparts in other systems.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct RecordOverview {
    /// The title of its process.
    pub title: String,
    /// The usual steps of the process, and where the record is. Empty for master data, which has no end.
    pub route: Vec<RouteStepInfo>,
    /// The values that its process shows at the top of its page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub head: Vec<HeadInfo>,
    /// Its records in other systems.
    pub records: Vec<SystemRecord>,
    /// For master data, its own values and then what each system has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<RecordCopy>,
    /// The record.
    pub entity: EntityInfo,
}

/// A record of master data, as one system had it when it was last read or written.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct RecordCopy {
    /// The system's title.
    pub system: String,
    /// Its id there.
    pub id: String,
    /// `in_sync`, `pending`, `failed`, `stale`, `conflict` or `deleted`; empty for Syncline's own.
    pub status: String,
    /// The values of the fields that the system has, masked, by dotted path.
    pub values: BTreeMap<String, String>,
}

/// A labelled value at the top of a record's page.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct HeadInfo {
    /// Its label.
    pub label: String,
    /// Its value.
    pub value: Box<RawValue>,
    /// The records that the value names, if it is one id or a list of ids.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<String>,
}

/// A step on the path through a process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RouteStepInfo {
    /// The state of the process.
    pub state: String,
    /// `done`, `now`, `held` (needs a person), `ahead` or `stopped` (ended without success).
    pub progress: String,
    /// The time at which the record entered it last, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
}

/// The counterpart of a record in another system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SystemRecord {
    /// The title of the system.
    pub system: String,
    /// Its type there, e.g. `sales order`.
    pub record: String,
    /// Its number there.
    pub number: String,
    /// Its value, e.g. `87.86 EUR`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// Its state there, as far as the system has said it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    /// The address of its page there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}
