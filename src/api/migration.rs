//! Migrations of instances between versions of their process.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// Moves an instance to another version of its process: the body of `POST /v1/migrations`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct MigrationRequest {
    /// The entity: `kind/key`.
    #[schemars(pattern(crate::patterns::ENTITY))]
    pub entity: String,
    /// Its current version.
    pub from: u32,
    /// The new version.
    pub to: u32,
    /// The newest record when the migration was computed. It is rejected if there is a newer one.
    pub at: u64,
    /// The state in which it continues.
    pub state: String,
    /// All its fields.
    pub fields: Box<RawValue>,
    /// True to enter the state again, with its effects and guards.
    #[serde(default)]
    pub enter: bool,
    /// True to restart the timers of the state.
    #[serde(default)]
    pub restart_timers: bool,
    /// True to migrate it even if effects are pending.
    #[serde(default)]
    pub with_pending: bool,
    /// True to return the answer without changing anything.
    #[serde(default)]
    pub dry_run: bool,
    /// The reason; kept in the journal.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
}
