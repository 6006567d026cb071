//! The calls on a record's timeline.

use std::collections::BTreeMap;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use syncline_model::id::EntityId;

use super::{Principal, Refusal};

/// The operations about the calls of records.
#[async_trait]
pub trait OperateCalls: Send + Sync {
    /// Returns the calls of a record that were kept, with personal data masked.
    async fn list_calls(&self, id: &EntityId) -> Result<RecordCalls, Refusal>;
    /// Returns the same with personal data, and notes that in the audit trail. Masked fields stay masked.
    async fn reveal_calls(&self, who: &Principal, id: &EntityId) -> Result<RecordCalls, Refusal>;
    /// Has successful calls kept for some time, or no longer.
    async fn keep_calls(&self, who: &Principal, ask: &KeepCallsRequest) -> Result<CallKeeping, Refusal>;
}

/// The newest calls of a record that were kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecordCalls {
    /// The calls, the oldest first.
    pub items: Vec<CallInfo>,
    /// True if older ones were left out.
    pub is_partial: bool,
    /// Until when its successful calls are kept, if somebody has asked for those of this record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keeps_until: Option<String>,
}

/// One call to another system. It has no keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CallInfo {
    /// Its start.
    pub at: String,
    /// Its duration, in milliseconds.
    pub took_ms: u64,
    /// The effect that it belongs to: `seq.n`.
    pub effect: String,
    /// The name of that effect in the process.
    pub name: String,
    /// The number of the effect's attempt.
    pub attempt: u32,
    /// The connector.
    pub connector: String,
    /// The connector's display name.
    pub system: String,
    /// The operation that was called or probed.
    pub operation: String,
    /// The path of its step, if the effect's operation has steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// True if it asked whether an earlier call was applied.
    pub is_probe: bool,
    /// True if it went in a batch. `request` is then the one that it would have been alone.
    pub is_batched: bool,
    /// `ok`, `failed`, `unreadable`, `unconfirmed`, `refused`, `throttled`, `uncertain`, `busy`, `lost`, `unsent` or `held`; for a
    /// probe also `found`, `absent` or `unknown`.
    pub outcome: String,
    /// The status of the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The reason why it did not succeed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
    /// The request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<CallMessage>,
    /// The answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<CallMessage>,
}

/// A request or an answer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CallMessage {
    /// The method of a request, and its path below the connector's address.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub line: String,
    /// The headers.
    pub headers: BTreeMap<String, String>,
    /// At most 16 KiB of the body, as text.
    pub body: String,
    /// True if the body was longer.
    pub is_cut: bool,
}

impl CallInfo {
    /// Returns true if it did what it should.
    pub fn is_success(&self) -> bool {
        matches!(&*self.outcome, "ok" | "found" | "absent")
    }

    /// Says what it was for: `Tryton: create sale`.
    pub fn describe(&self) -> String {
        let (system, operation) = (&self.system, self.operation.replace('_', " "));
        let step = self.step.as_ref().map(|step| format!("{}, step {step}", self.name.replace('_', " ")));
        let subject = step.unwrap_or(operation);
        match &*self.outcome {
            "found" => format!("{system}: was “{subject}” done? Yes, so it is not sent again"),
            "absent" => format!("{system}: was “{subject}” done? No"),
            _ if self.is_probe => format!("{system}: was “{subject}” done?"),
            _ => format!("{system}: {subject}"),
        }
    }

    /// Returns its status, or the reason why it has none.
    pub fn describe_status(&self) -> String {
        match self.status {
            Some(status) => status.to_string(),
            None if self.outcome == "unsent" => "Not sent".to_owned(),
            None => "No answer".to_owned(),
        }
    }

    /// Returns its duration: `61 ms`, `5.0 s`.
    pub fn describe_duration(&self) -> String {
        match self.took_ms {
            ms @ ..1_000 => format!("{ms} ms"),
            ms => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
        }
    }
}

/// The body of `POST /v1/calls/keep`. It names a connector or a record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeepCallsRequest {
    /// The connector whose calls are kept, for all records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connector: Option<String>,
    /// The record whose calls are kept: `kind/key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(pattern(crate::patterns::ENTITY))]
    pub record: Option<String>,
    /// A duration such as `1h` or a time, at most a day ahead; `now` ends it.
    pub until: String,
}

/// The answer to `POST /v1/calls/keep`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CallKeeping {
    /// Until when successful calls are kept; none if they no longer are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// The body of `POST /v1/calls/reveal`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RevealCallsRequest {
    /// `kind/key`.
    #[schemars(pattern(crate::patterns::ENTITY))]
    pub record: String,
}
