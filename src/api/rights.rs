//! API types for permission checks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Asks whether somebody may do something: the body of `POST /v1/may`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PermissionRequest {
    /// The name of a token, or of a person.
    pub who: String,
    /// The groups of a person who signs in with the identity provider. Without them, `who` must be the name of a token.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// The kind of action, as rules name it: `decide`, `pause`.
    pub action: String,
    /// The entity, the exception or the connector.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub on: String,
    /// The command, the choice or the next state.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub what: String,
}

/// The answer to a question about rights.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Permission {
    /// True if it is allowed.
    pub allowed: bool,
    /// The reason; for a refusal, the rule.
    pub why: String,
}
