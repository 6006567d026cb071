//! Taking back what a source or a period has overwritten in master data.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The body of `POST /v1/sync/{process}/undo`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct UndoRequest {
    /// Only what this source or system has written.
    #[serde(default)]
    pub source: Option<String>,
    /// The start of the period: a date, a time, or a span back from now such as `2h`.
    pub since: String,
    /// Its end; now if absent.
    #[serde(default)]
    pub until: Option<String>,
    /// The reason for the audit trail. Without one, nothing is changed.
    #[serde(default)]
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: Option<String>,
    /// Only the record with this key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The `next` of the previous answer.
    #[serde(default)]
    pub after: Option<String>,
}

/// A value that was overwritten.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct UndoneValue {
    /// The record: `customer/C-7`.
    pub entity: String,
    /// The field, or its member.
    pub field: String,
    /// The earlier value, masked.
    pub before: String,
    /// The value that replaced it, masked.
    pub written: String,
    /// `restorable`, `restored`, `proposed` to a second person, `edited_since`, `history_gone`, or `refused`.
    pub status: String,
    /// The reason for `refused`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub problem: String,
}
