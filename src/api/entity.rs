//! Entities: their state, and the records of their journal.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::ExceptionInfo;

/// An entity in a list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EntitySummary {
    /// `kind/key`.
    pub id: String,
    /// Its state in the process.
    pub status: String,
    /// Records in its journal.
    pub seq: u64,
    /// True if it has ended.
    pub ended: bool,
    /// The time at which it last changed.
    pub updated_at: String,
}

/// The current state of an entity.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct EntityInfo {
    /// `kind/key`.
    pub id: String,
    /// Its state in the process.
    pub status: String,
    /// The time at which it entered this state.
    pub since: String,
    /// The version of its process.
    pub version: u32,
    /// Records in its journal.
    pub seq: u64,
    /// The time at which it began.
    pub began_at: String,
    /// The ending: `completed`, `cancelled` or `failed`; none while it is running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<String>,
    /// The id that it shares with related entities.
    pub correlation_id: String,
    /// Its fields.
    pub fields: Box<RawValue>,
    /// The owners of its fields, by field. Only fields that a system owns.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub owners: BTreeMap<String, OwnedField>,
    /// The state of synchronization with each system that receives updates, by system.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub systems: BTreeMap<String, SyncInfo>,
    /// Effects that have no final answer yet.
    pub pending: Vec<PendingEffectInfo>,
    /// Completed steps, in order.
    pub steps: Vec<StepInfo>,
    /// Running timers: name and due time.
    pub timers: BTreeMap<String, String>,
    /// Milestones reached.
    pub reached: Vec<String>,
    /// Milestones missed.
    pub missed: Vec<String>,
    /// The types of deferred messages.
    pub waiting: Vec<String>,
    /// Exceptions that need a decision.
    pub exceptions: Vec<ExceptionInfo>,
}

/// A field that a system owns.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct OwnedField {
    /// The system of record.
    pub owner: String,
    /// The policy for writes by other systems: `reject`, `hold` or `accept`.
    pub conflict: String,
    /// The system that wrote the current value; none while there is no value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The time at which the current value was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The revision at its source, where it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
}

/// The state of synchronization with one system.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct SyncInfo {
    /// `in_sync`, `pending`, `failed` or `stale`.
    pub stand: String,
    /// The time at which this state began.
    pub since: String,
}

/// An effect that has no final answer yet.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct PendingEffectInfo {
    /// `seq.n`: unique within the entity.
    pub effect: String,
    /// Its name in the process.
    pub name: String,
    /// The connector that is called.
    pub connector: String,
    /// The operation that is called.
    pub operation: String,
    /// The idempotency key that is sent to the other system.
    pub idempotency_key: String,
    /// The time at which it was journaled or is next due; none if it is not in the outbox.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<String>,
    /// Attempts so far.
    pub attempts: u32,
    /// The result of the last attempt.
    pub last: String,
}

/// A completed step.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct StepInfo {
    /// Its name in the process.
    pub name: String,
    /// True if it was undone.
    pub undone: bool,
    /// The system's answer, as the connector's contract maps it.
    pub result: Box<RawValue>,
}

/// One record of the journal, in readable form.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct TimelineEntry {
    /// Its number.
    pub seq: u64,
    /// The time at which it was journaled.
    pub at: String,
    /// The sender of the message.
    pub source: String,
    /// The message's id at its sender.
    pub message_id: String,
    /// `command`, `event`, `outcome`, `timer` or `intervention`.
    pub kind: String,
    /// The message's type.
    pub name: String,
    /// The verdict on the message: `applied`, `deferred`, `ignored` or `rejected`.
    pub verdict: String,
    /// The reason why it was rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The state after it.
    pub status: String,
    /// The changes, one sentence each.
    pub changes: Vec<String>,
    /// The content of the message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Box<RawValue>>,
    /// The id that related messages share.
    pub correlation_id: String,
    /// The message that caused this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub causation_id: Option<String>,
    /// Size of the stored original message, in bytes.
    pub evidence_bytes: usize,
    /// The hash of the previous record, which chains the records.
    pub prev: String,
}
