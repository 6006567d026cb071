//! Schema drift: the ways in which messages differ from their schemas.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The ways in which messages differ from their schemas.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct DriftReport {
    /// The node that answers. It counts the messages that it received since it started; `waiting` covers the whole store.
    pub node: String,
    /// One item for each source, type, kind and path.
    pub items: Vec<DriftInfo>,
}

/// One way in which messages of one type differ from their schema.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DriftInfo {
    /// The source.
    pub source: String,
    /// The type of the messages, as the source names it.
    #[serde(rename = "type")]
    pub event_type: String,
    /// `new_field`, `missing_field`, `type_change`, `new_enum_value`, `other` or `notation`.
    pub kind: String,
    /// The place in the message as a JSON pointer; `*` stands for all items of a list.
    pub path: String,
    /// A description of the newest difference.
    pub said: String,
    /// Messages with this difference, on this node since it started.
    pub count: u64,
    /// Number of these messages that were held back.
    pub held: u64,
    /// The time at which the first of them arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first: Option<String>,
    /// The time at which the last of them arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<String>,
    /// Messages with this difference that are in quarantine now.
    pub waiting: u64,
    /// The entities that these messages are for, if known; only some of them if there are many.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entities: Vec<String>,
}
