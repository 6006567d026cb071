//! The JSON types of the operations API, shared by its server and its clients.
//!
//! ```text
//! GET  /v1/entities/{kind}                        ?after= &limit=        → Page<EntitySummary>
//! GET  /v1/entities/{kind}/{key}                                         → EntityInfo
//! GET  /v1/entities/{kind}/{key}/overview                                → RecordOverview
//! GET  /v1/entities/{kind}/{key}/timeline         ?from= &limit=         → Page<TimelineEntry>
//! GET  /v1/entities/{kind}/{key}/records          ?from= &limit=         → Page<String>   (base64 of stored frames)
//! GET  /v1/records                                ?process= &state= &owner= … &after= &limit= → RecordList
//! GET  /v1/search                                 ?correlation= | ?q=    → SearchResults
//! GET  /v1/exceptions                             ?kind= &class= &owner= … &after= &limit= → Page<ExceptionInfo>
//! GET  /v1/inbox                                  ?kind= &class= &owner= … &after= &limit= → Inbox
//! POST /v1/exceptions/triage                      TriageRequest          → MessageOutcome
//! POST /v1/exceptions/decide                      DecideRequest          → MessageOutcome
//! POST /v1/exceptions/retry | resolve             InterventionRequest    → MessageOutcome
//! GET  /v1/activity                               ?by= &process= &on= &verb= &since= &until= … → ActivityList
//! GET  /v1/approvals                              ?after= &limit=        → Approvals
//! GET  /v1/approvals/{id}                                                → Approval
//! POST /v1/approvals/approve | reject | withdraw  ApprovalRequest        → Approval
//! POST /v1/may                                    PermissionRequest      → Permission
//! POST /v1/migrations                             MigrationRequest       → MessageOutcome
//! GET  /v1/drift                                                         → DriftReport
//! GET  /v1/sources                                                       → Page<SourceDetails>
//! POST /v1/batches/{source}                       rows of a file         → BatchReport
//! GET  /v1/balance                                                       → Page<SourceBalance>
//! GET  /v1/reconciliations                        ?limit=                → Page<Reconciliation>
//! GET  /v1/reconciliations/{run}                                         → Reconciliation
//! POST /v1/reconciliations                        ReconcileRequest       → Page<String>   (entity ids)
//! GET  /v1/connectors                                                    → Page<ConnectorInfo>
//! POST /v1/connectors/{name}/pause                PauseRequest           → ConnectorInfo
//! POST /v1/connectors/{name}/resume               ResumeRequest          → ConnectorInfo
//! POST /v1/connectors/{name}/connect              null                   → SignInPage
//! GET  /v1/board                                                         → Board    (processes and objectives)
//! GET  /v1/close                                  ?month=                → CloseChecklist
//! GET  /v1/figures                                ?month= | ?week= &process= → FigureReport
//! GET  /v1/map/{process}                                                 → ProcessMap
//! GET  /v1/cluster                                                       → ClusterInfo
//! POST /v1/cluster/orders                         OverrideRequest        → ClusterInfo
//! POST /v1/cluster/accept                         AcceptLossRequest      → ClusterInfo
//! GET  /healthz  /readyz  /metrics
//! ```
//! Business data is JSON exactly as the journal holds it, digit for digit; times are RFC 3339 in UTC; ids are text.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use syncline_actors::blob::BlobRef;
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use crate::blobs::BlobStream;

use crate::config::Role;

mod activity;
mod approval;
mod board;
mod close;
mod deployment;
mod difference;
mod figures;
mod form;
mod inbox;
mod linked;
mod list;
mod overview;
mod rights;
mod search;
mod sheet;
mod store;

pub use activity::{
    ActivityList, ActivityQuery, OperateActivity, PersonActivity, activity_csv_head, activity_csv_line,
};
pub use approval::{
    Approval, ApprovalRequest, ApprovalVerdict, Approvals, OperateApprovals, PROPOSED, ProposedValue,
};
pub use board::{Board, ProcessInfo, SloInfo, StateCountInfo};
pub use close::{CloseChecklist, CloseItem, ClosePart, CloseSum};
pub use deployment::{AppliedIntegration, DeployRequest, PackedFiles, RunningIntegration};
pub use difference::{
    ComparedSystem, FieldDifference, OperateDifferences, RecordDifference, Side, TakeSideOutcome,
    TakeSideRequest, render_difference_csv,
};
pub use figures::{
    DayCount, DayRange, FigureQuery, FigureReport, FigureUnit, MapState, NOW, OperateFigures, ProcessFigure,
    ProcessFigures, ProcessMap, ProcessMapStep,
};
pub use form::{DecideRequest, DecisionChoice, DecisionForm, InputField, InputItem, InputOption};
pub use inbox::{
    CauseGroup, CommentInfo, Inbox, InboxViews, ME, Money, NOBODY, OperateInbox, TriageInfo, TriageRequest,
};
pub use linked::{LinkedException, OperateLinks};
pub use list::{RecordList, RecordQuery};
pub use overview::{RecordOverview, RouteStepInfo, SystemRecord};
pub use rights::{Permission, PermissionRequest};
pub use search::{FoundRecord, SearchResults};
pub use sheet::{csv_head, csv_line};
pub use store::{ClockConfirmation, DamageInfo, StoreInfo};

/// One page of a list.
#[derive(Debug, Serialize, Deserialize)]
pub struct Page<T> {
    /// The items, in order.
    pub items: Vec<T>,
    /// The value of `after` (`from` for timelines) for the next page; none on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// An entity in a list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
#[derive(Debug, Serialize, Deserialize)]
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
#[derive(Debug, Serialize, Deserialize)]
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
#[derive(Debug, Serialize, Deserialize)]
pub struct SyncInfo {
    /// `in_sync`, `pending`, `failed` or `stale`.
    pub stand: String,
    /// The time at which this state began.
    pub since: String,
}

/// An effect that has no final answer yet.
#[derive(Debug, Serialize, Deserialize)]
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
#[derive(Debug, Serialize, Deserialize)]
pub struct StepInfo {
    /// Its name in the process.
    pub name: String,
    /// True if it was undone.
    pub undone: bool,
    /// The system's answer, as the connector's contract maps it.
    pub result: Box<RawValue>,
}

/// One record of the journal, in readable form.
#[derive(Debug, Serialize, Deserialize)]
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

/// A problem that needs a person's decision.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ExceptionInfo {
    /// `kind/key#number`.
    pub id: String,
    /// The entity.
    pub entity: String,
    /// `hold`, `dead_letter`, `failure`, `late`, `mapping`, `compensation`, `conflict`, `stalled`, `quarantine` or `poison`.
    pub class: String,
    /// One sentence.
    pub summary: String,
    /// Details, depending on the class.
    pub detail: Box<RawValue>,
    /// The team responsible for the next step; empty if none is named.
    pub owner: String,
    /// The time at which it was opened; none if an older version of the program opened it and only the entity was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opened_at: Option<String>,
    /// The time at which the first exception about the same problem was opened, if that was earlier: each failed retry opens a new one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_opened_at: Option<String>,
    /// Other possible decisions about its entity; only set if the entity was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub choices: Option<RecoveryInfo>,
    /// For a hold, its form and choices; only set if the entity was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub form: Option<DecisionForm>,
    /// Actions that the reader of the page may not take (`decide`, `retry`, `resolve`), with the reasons.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub forbidden: BTreeMap<String, String>,
    /// The state of the entity.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub state: String,
    /// Its cause, in words that others with the same cause share.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cause: String,
    /// The amount at stake, if the process names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// Its triage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub triage: Option<TriageInfo>,
    /// The correlation id of the entity.
    pub correlation_id: String,
}

/// The ways in which a person can continue an entity that has an exception.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryInfo {
    /// States in which it can continue.
    pub to: Vec<String>,
    /// True if it can be cancelled.
    pub cancel: bool,
}

/// A filter for exceptions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExceptionQuery {
    /// Only of this process.
    pub kind: Option<String>,
    /// Only of this class.
    pub class: Option<String>,
    /// Only quarantined messages from this source.
    pub source: Option<String>,
    /// Only quarantined messages of this type, as their source names it.
    #[serde(rename = "type")]
    pub event_type: Option<String>,
    /// Only for this team.
    pub owner: Option<String>,
    /// Only of entities in this state.
    pub state: Option<String>,
    /// Only with this cause: the key of a group, or some of its words.
    pub cause: Option<String>,
    /// Only problems that are older, e.g. than `3d`.
    pub older_than: Option<String>,
    /// Only with at least this amount, in whichever currency.
    pub amount_from: Option<String>,
    /// Only with at most this amount, in whichever currency.
    pub amount_to: Option<String>,
    /// Only those that this person works on; `none` for those that nobody works on.
    pub assignee: Option<String>,
    /// `yes` selects only snoozed exceptions, `all` includes them. By default they are left out.
    pub snoozed: Option<String>,
    /// Start after this exception id.
    pub after: Option<String>,
    /// Maximum number of results; 100 by default, at most 1000. A page of large exceptions has fewer.
    pub limit: Option<usize>,
}

/// A person's decision about an exception: the body of `POST /v1/exceptions/retry` and `/resolve`. A resolution is refused if the process
/// could not continue after it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InterventionRequest {
    /// The exception: `kind/key#number`.
    pub id: String,
    /// The reason; kept in the journal.
    pub reason: String,
    /// Fields to set before the retry: retry only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<Box<RawValue>>,
    /// The result of the step: resolve only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<Box<RawValue>>,
    /// The state in which the entity continues: resolve only, instead of a result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// True to cancel the entity: resolve only, instead of a result.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cancel: bool,
}

/// The body of `POST /v1/connectors/{name}/pause`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    /// The reason; shown to everybody, and written to the log.
    pub reason: String,
    /// The time at which the connector resumes by itself: a time (RFC 3339), a date, or a duration such as `2h`. None: when somebody resumes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// The body of `POST /v1/connectors/{name}/resume`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResumeRequest {
    /// The reason; written to the log.
    pub reason: String,
}

/// The answer to a command, an event or an intervention.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageOutcome {
    /// `kind/key`.
    pub entity: String,
    /// The record of the message.
    pub seq: u64,
    /// The entity's state after it.
    pub status: String,
    /// `applied`, `deferred`, `ignored` or `rejected`; `proposed` if nothing has happened yet, because a second person must approve it.
    pub verdict: String,
    /// The reason why it was rejected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The id of the proposed change that waits for a second person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<String>,
    /// True if the message was a duplicate; the rest is the answer to the first one.
    pub duplicate: bool,
    /// Only after a retry: the exception that it led to within two seconds, so that a person is needed again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again: Option<ReopenedException>,
    /// Only after a retry: true if a call that it made was not answered within two seconds.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub under_way: bool,
}

/// An exception that was opened right after a retry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReopenedException {
    /// The exception: `kind/key#number`.
    pub exception: String,
    /// Its summary.
    pub reason: String,
}

/// Moves an instance to another version of its process: the body of `POST /v1/migrations`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct MigrationRequest {
    /// The entity: `kind/key`.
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
    pub reason: String,
}

/// The ways in which messages differ from their schemas.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct DriftReport {
    /// The node that answers. It counts the messages that it received since it started; `waiting` covers the whole store.
    pub node: String,
    /// One item for each source, type, kind and path.
    pub items: Vec<DriftInfo>,
}

/// One way in which messages of one type differ from their schema.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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

/// The service class of an integration: its urgency and importance.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceClassInfo {
    /// `realtime`, `minutes` or `batch`.
    pub latency: String,
    /// `low`, `normal` or `high`.
    pub criticality: String,
    /// The time for which it may fail before a person is alerted.
    pub failure_tolerance: String,
}

impl From<syncline_actors::class::ServiceClass> for ServiceClassInfo {
    fn from(class: syncline_actors::class::ServiceClass) -> Self {
        Self {
            latency: class.latency.word().to_owned(),
            criticality: class.criticality.word().to_owned(),
            failure_tolerance: humantime::format_duration(class.tolerance()).to_string(),
        }
    }
}

/// The current state of a connector.
#[derive(Debug, Serialize, Deserialize)]
pub struct ConnectorInfo {
    /// Its name.
    pub name: String,
    /// Its display name.
    pub title: String,
    /// The team responsible for it.
    pub owner: String,
    /// The service class: urgency, importance and failure tolerance.
    #[serde(default)]
    pub class: ServiceClassInfo,
    /// True if an urgent call has waited longer than its class tolerates.
    #[serde(default)]
    pub late: bool,
    /// True if an operator has paused it.
    pub paused: bool,
    /// The id of the proposed change, if it is paused or resumed only when a second person approves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<String>,
    /// The operator who paused it, and the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_by: Option<String>,
    /// The time at which it resumes by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_until: Option<String>,
    /// The state of its circuit breaker: `closed`, `open` or `trying`.
    pub breaker: String,
    /// Calls in flight from this node.
    pub in_flight: usize,
    /// This node's share of the concurrent calls that all nodes together may make.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<u32>,
    /// Effects queued in the store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u64>,
    /// Queued effects that are not urgent: those of batches, polls and reconciliation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub patient: Option<u64>,
    /// The time at which the oldest urgent effect was first due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<String>,
    /// Until when the system has asked for no calls (`Retry-After`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub throttled_until: Option<String>,
    /// The sign-in, if the system needs a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<SignInStatus>,
}

/// The sign-in of a person to a system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInStatus {
    /// `missing`, `connected`, `ends_soon`, `refused`, or `unknown` if it cannot be read now.
    pub state: String,
    /// The person who signed in last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The number of sign-ins.
    pub sign_ins: u64,
    /// The time at which the sign-in ends, unless it is renewed before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_at: Option<String>,
    /// The reason why it does not work, and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trouble: Option<String>,
}

impl SignInStatus {
    /// Returns the status of a connector without a sign-in.
    pub fn missing() -> Self {
        Self { state: "missing".to_owned(), ..Self::default() }
    }

    /// Returns true if no call works until somebody signs in.
    pub fn needs_person(&self) -> bool {
        matches!(&*self.state, "missing" | "refused")
    }
}

/// The page at which a person signs in to a system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInPage {
    /// The address to open.
    pub url: String,
    /// Until when it works.
    pub until: String,
}

/// The current state of a source.
#[derive(Debug, Default, Serialize, Deserialize)]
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
    /// The declared format of its files, as in `batch.format`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<FileFormat>,
    /// The state of its polling, if it is polled or read from a queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll: Option<PollState>,
    /// Messages that the answering node has ignored since its start because the source's file says so, by type.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored: BTreeMap<String, u64>,
}

/// The format of the CSV files of a source.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// The state of a source that is polled, or whose queue is read.
#[derive(Debug, Default, Serialize, Deserialize)]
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
    /// The state of the entity `poll/<source>`; empty before the first poll. For a queue: `reading`, `not read` or `paused`.
    pub status: String,
    /// True if it has failed for longer than its class tolerates.
    pub late: bool,
    /// Cursor, run and counts of the last poll.
    pub fields: BTreeMap<String, String>,
}

/// Returns true for counts that need not be written.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The outcomes of the rows of a file, or of a part of it.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchReport {
    /// Rows processed.
    pub rows: u64,
    /// Rows journaled now.
    pub accepted: u64,
    /// Rows that were imported before.
    pub duplicate: u64,
    /// Rows without effect, because the source's file says so.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub ignored: u64,
    /// Rows that were not understood, and are kept in quarantine.
    pub quarantined: u64,
    /// Rows that were malformed, or that their entity rejected. Malformed rows are not kept.
    pub rejected: u64,
    /// Rows that were not accepted, by line; at most [`BatchReport::LINES_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<UnacceptedRow>,
    /// Number of rows left out of `lines`.
    #[serde(default)]
    pub untold: u64,
    /// A description of the CSV file's format, for people; empty if it is UTF-8 with commas from the first line on.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub read_as: String,
}

/// A row that was not accepted.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnacceptedRow {
    /// The line in which it begins.
    pub line: u64,
    /// `quarantined` or `rejected`.
    pub fate: String,
    /// The reason.
    pub why: String,
}

impl BatchReport {
    /// Maximum number of rows in `lines`.
    pub const LINES_MAX: usize = 1_000;

    /// Adds a row that was not accepted to `lines`, or only counts it if `lines` is full.
    pub fn note_row(&mut self, line: u64, fate: &str, why: String) {
        if self.lines.len() < Self::LINES_MAX {
            self.lines.push(UnacceptedRow { line, fate: fate.to_owned(), why });
        } else {
            self.untold += 1;
        }
    }

    /// Counts a row that was rejected.
    pub fn reject(&mut self, line: u64, why: String) {
        self.rows += 1;
        self.rejected += 1;
        self.note_row(line, "rejected", why);
    }

    /// Returns true if every row has exactly one outcome, and each row that was not accepted is listed or counted in `untold`.
    pub fn adds_up(&self) -> bool {
        let refused = self.quarantined + self.rejected;
        self.rows == self.accepted + self.duplicate + self.ignored + refused
            && refused == self.lines.len() as u64 + self.untold
    }

    /// Adds the report of another part.
    pub fn add(&mut self, part: Self) {
        self.rows += part.rows;
        self.accepted += part.accepted;
        self.duplicate += part.duplicate;
        self.ignored += part.ignored;
        self.quarantined += part.quarantined;
        self.rejected += part.rejected;
        let room = Self::LINES_MAX.saturating_sub(self.lines.len());
        self.untold += part.untold + part.lines.len().saturating_sub(room) as u64;
        self.lines.extend(part.lines.into_iter().take(room));
    }
}

/// The message counts of one source over all nodes. When nothing is missing and no sender waits for an answer,
/// received = applied + ignored + rejected + quarantined + open + duplicate.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// Starts a reconciliation: the body of `POST /v1/reconciliations`.
#[derive(Debug, Default, Serialize, Deserialize)]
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
#[derive(Debug, Serialize, Deserialize)]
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

/// A refused request to the API.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The object does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The request is invalid.
    #[error("{0}")]
    Malformed(String),
    /// The request is not possible in the object's current state.
    #[error("{0}")]
    Conflict(String),
    /// The rights of the integration do not allow it. Names the rule.
    #[error("{0}")]
    Forbidden(String),
    /// The node is full or something is unreachable; retry after some seconds.
    #[error("{what}")]
    Busy {
        /// The resource that is full or unreachable.
        what: String,
        /// Seconds to wait before a retry.
        retry_after: u64,
    },
    /// An internal error; see the log.
    #[error("{0}")]
    Broken(String),
}

/// The nodes that share the store, and their shards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterInfo {
    /// The node that answers.
    pub node: String,
    /// The reason why it accepts no messages; none if it does.
    pub not_ready: Option<String>,
    /// Nodes that are up, as seen by the node that answers; empty if the nodes do not communicate with each other.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<MemberInfo>,
    /// The nodes that hold shards.
    pub holders: Vec<HolderInfo>,
    /// Number of shards that no node holds.
    pub free: u64,
    /// Shards that accept no messages, because acknowledged data was lost.
    pub suspect: Vec<SuspectShard>,
    /// Number of shards that no node may hold now, by reason, e.g. that no node of their region is up.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unplaced: BTreeMap<String, u64>,
    /// Shards that are moving away from the node that answers.
    #[serde(default)]
    pub moving: u64,
    /// The active overrides.
    #[serde(rename = "orders", default, skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<ActiveOverride>,
}

/// A node that is up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberInfo {
    /// Its name.
    pub node: String,
    /// The number of its start: grows with each restart.
    pub boot: u64,
    /// The address of its API.
    pub http: String,
    /// Its address for other nodes.
    pub address: String,
    /// Its share of the shards, relative to other nodes.
    pub weight: u16,
    /// Its legal region, for data residency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Its availability zone: nodes in the same one can fail together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// True if it hands over its shards and takes none.
    pub draining: bool,
}

/// A node that holds shards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HolderInfo {
    /// Its name.
    pub node: String,
    /// The number of its start: grows with each restart.
    pub boot: u64,
    /// Number of shards.
    pub shards: u64,
    /// The numbers of the shards, e.g. `0-4,9,200-255`.
    #[serde(default)]
    pub which: String,
    /// Milliseconds until its first lease expires; none if its leases never expire.
    pub lease_ms: Option<u64>,
}

/// A shard that accepts no messages, because acknowledged data was lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuspectShard {
    /// The shard.
    pub shard: u16,
    /// The missing data.
    pub why: String,
}

/// An admin's override for the cluster: the body of `POST /v1/cluster/orders`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum OverrideRequest {
    /// Moves all shards away from a node. It gets none until it is restarted, or until `Undrain`.
    Drain {
        /// The node.
        node: String,
        /// The reason.
        reason: String,
    },
    /// Lets a drained node hold shards again.
    Undrain {
        /// The node.
        node: String,
        /// The reason.
        reason: String,
    },
    /// Moves a shard to a node and keeps it there as long as the node may hold it.
    Move {
        /// The shard.
        shard: u16,
        /// The node.
        node: String,
        /// The reason.
        reason: String,
    },
    /// Undoes `Move`: any node may hold the shard again.
    Unpin {
        /// The shard.
        shard: u16,
        /// The reason.
        reason: String,
    },
    /// Stops rebalancing. Shards without a node are still taken over, and draining nodes still hand over theirs.
    Pause {
        /// The reason.
        reason: String,
    },
    /// Resumes rebalancing.
    Resume {
        /// The reason.
        reason: String,
    },
}

impl OverrideRequest {
    /// Returns the reason for the override.
    pub fn reason(&self) -> &str {
        match self {
            Self::Drain { reason, .. }
            | Self::Undrain { reason, .. }
            | Self::Move { reason, .. }
            | Self::Unpin { reason, .. }
            | Self::Pause { reason }
            | Self::Resume { reason } => reason,
        }
    }
}

/// An override in force.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActiveOverride {
    /// A description, e.g. `shard 7 stays on b`.
    pub order: String,
    /// The admin who gave it.
    pub by: String,
    /// The reason.
    pub reason: String,
    /// The time at which it was set.
    pub at: String,
}

/// Accepts the data loss of a suspect shard: the body of `POST /v1/cluster/accept`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AcceptLossRequest {
    /// The shard.
    pub shard: u16,
    /// The reason; written to the log.
    pub reason: String,
}

/// An authenticated caller: the name, which is journaled with every decision, and the role and groups.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Principal(pub String, pub Privileges);

/// A caller's role and groups, which decide about their rights.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Privileges {
    /// The role.
    pub role: Role,
    /// The groups: those of `auth.tokens`, or those that the identity provider names.
    pub groups: Arc<[String]>,
}

/// A role without groups.
impl From<Role> for Privileges {
    fn from(role: Role) -> Self {
        Self { role, groups: Arc::default() }
    }
}

/// A caller inside the program, or in a test, who may do everything.
impl From<&str> for Principal {
    fn from(name: &str) -> Self {
        Self(name.to_owned(), Role::Admin.into())
    }
}

/// The operations behind the API. The node implements them; `console` serves them.
#[async_trait]
pub trait Operate:
    OperateInbox + OperateApprovals + OperateActivity + OperateFigures + OperateLinks + OperateDifferences
{
    /// Returns the same operations, limited to the records that `who` may see; `None` if the rights hide nothing from them. A caller who is
    /// not known sees no records.
    fn as_seen_by(&self, who: Option<&Principal>) -> Option<Arc<dyn Operate>>;
    /// Returns an entity's current state, including every acknowledged message.
    async fn entity(&self, id: &EntityId) -> Result<EntityInfo, Refusal>;
    /// Opens the file with this hash, if a field of the entity refers to it and is not masked.
    async fn open_file(&self, id: &EntityId, hash: &str) -> Result<(BlobRef, BlobStream), Refusal>;
    /// Returns an entity with its path through the process and its counterparts in other systems.
    async fn overview(&self, id: &EntityId) -> Result<RecordOverview, Refusal>;
    /// Returns at most `limit` records of an entity, starting at `from` (the first is 1). Returns fewer if they are large; see `next`.
    async fn timeline(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<TimelineEntry>, Refusal>;
    /// Returns the same records as stored frames in base64, for programs that replay them. Nothing in them is masked.
    async fn records(&self, id: &EntityId, from: u64, limit: usize) -> Result<Page<String>, Refusal>;
    /// Lists the entities of a kind by key, starting after `after`.
    async fn entities(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<EntitySummary>, Refusal>;
    /// Lists records by process, state and age, the last changed first, with their total.
    async fn list(&self, query: &RecordQuery) -> Result<RecordList, Refusal>;
    /// Finds entities by a number, a name or an id, from the fields that their processes mark with `search: true`.
    async fn search(&self, text: &str, limit: usize) -> Result<SearchResults, Refusal>;
    /// Lists open exceptions. Returns fewer than requested if they are large; see `next`.
    async fn exceptions(&self, query: &ExceptionQuery) -> Result<Page<ExceptionInfo>, Refusal>;
    /// Takes one of the choices that a hold offers.
    async fn decide(&self, who: &Principal, ask: DecideRequest) -> Result<MessageOutcome, Refusal>;
    /// Retries an exception.
    async fn retry(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal>;
    /// Marks an exception as done.
    async fn resolve(
        &self,
        who: &Principal,
        intervention: InterventionRequest,
    ) -> Result<MessageOutcome, Refusal>;
    /// Moves an instance to another version of its process.
    async fn migrate(&self, who: &Principal, migration: MigrationRequest) -> Result<MessageOutcome, Refusal>;
    /// Checks whether `who` may perform an action, and explains why.
    async fn check_permission(&self, who: &Principal, ask: &PermissionRequest)
    -> Result<Permission, Refusal>;
    /// Removes from `exceptions` the choices that `who` may not take, so that pages do not offer them.
    async fn hide_forbidden_choices(&self, who: &Principal, exceptions: &mut [ExceptionInfo]);
    /// Returns the ways in which messages differ from their schemas.
    async fn drift(&self) -> Result<DriftReport, Refusal>;
    /// Lists all sources.
    async fn sources(&self) -> Result<Page<SourceDetails>, Refusal>;
    /// Returns the message counts of each source.
    async fn balance(&self) -> Result<Page<SourceBalance>, Refusal>;
    /// Starts a reconciliation, and returns the ids of its runs.
    async fn reconcile(&self, who: &Principal, ask: ReconcileRequest) -> Result<Page<String>, Refusal>;
    /// Lists the newest reconciliation runs.
    async fn reconciliations(&self, limit: usize) -> Result<Page<Reconciliation>, Refusal>;
    /// Returns one run, however many are newer. `run` is the key of its entity, `reconcile/<run>`.
    async fn reconciliation(&self, run: &str) -> Result<Reconciliation, Refusal>;
    /// Lists all connectors.
    async fn connectors(&self) -> Result<Page<ConnectorInfo>, Refusal>;
    /// Pauses a connector. Meanwhile its calls queue in the store.
    async fn pause(
        &self,
        who: &Principal,
        connector: &str,
        ask: &PauseRequest,
    ) -> Result<ConnectorInfo, Refusal>;
    /// Resumes a connector.
    async fn resume(&self, who: &Principal, connector: &str, reason: &str) -> Result<ConnectorInfo, Refusal>;
    /// Returns the address at which a person signs in to the system of a connector.
    async fn begin_sign_in(&self, who: &Principal, connector: &str) -> Result<SignInPage, Refusal>;
    /// Completes a sign-in with the parameters that the system sent back, and returns the system's name. Anybody may call it: a sign-in that
    /// was not begun here changes nothing.
    async fn finish_sign_in(&self, answer: &BTreeMap<String, String>) -> Result<String, Refusal>;
    /// Stores that a person has signed out, so that all nodes refuse the session until it would have ended anyway.
    async fn revoke_session(&self, id: &str, until: Timestamp) -> Result<(), Refusal>;
    /// Returns the counts of all processes, and their remaining error budgets.
    async fn board(&self) -> Result<Board, Refusal>;
    /// Returns the nodes that share the store.
    async fn cluster(&self) -> Result<ClusterInfo, Refusal>;
    /// Stores an admin's override for the cluster.
    async fn set_override(&self, who: &Principal, order: OverrideRequest) -> Result<ClusterInfo, Refusal>;
    /// Lets a suspect shard accept messages again, with the data that is left.
    async fn accept_data_loss(
        &self,
        who: &Principal,
        acceptance: AcceptLossRequest,
    ) -> Result<ClusterInfo, Refusal>;
    /// Returns the state of the store: its damage, and whether old data is deleted.
    async fn store(&self) -> Result<StoreInfo, Refusal>;
    /// Resumes the deletion of old data, after an admin has confirmed the date.
    async fn confirm_clock(
        &self,
        who: &Principal,
        confirmation: ClockConfirmation,
    ) -> Result<StoreInfo, Refusal>;
    /// Streams a consistent copy of the whole store, which `syncline store backup` makes a store of again.
    async fn backup(&self, who: &Principal) -> Result<Backup, Refusal>;
    /// Returns which integration the nodes run.
    async fn integration(&self) -> Result<RunningIntegration, Refusal>;
    /// Returns the files of the integration that this node runs.
    async fn integration_files(&self, who: &Principal) -> Result<PackedFiles, Refusal>;
    /// Changes which integration all nodes run. They follow one after the other, after this returns.
    async fn deploy(&self, who: &Principal, ask: DeployRequest) -> Result<RunningIntegration, Refusal>;
    /// Returns an error with the reason if the node could not acknowledge a message now.
    async fn ready(&self) -> Result<(), String>;
    /// Returns the metrics in the text format of Prometheus.
    async fn metrics(&self) -> String;
}

/// The parts of a backup, as they are made.
pub type Backup =
    futures::stream::BoxStream<'static, Result<bytes::Bytes, Box<dyn std::error::Error + Send + Sync>>>;

/// Converts a value to JSON, digit for digit.
pub fn to_raw_json(value: &Value) -> Box<RawValue> {
    RawValue::from_string(value.to_json()).expect("a value is written as JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_digits_on_the_way_through() {
        let value = Value::from_json(br#"{"amount": 1000000000000000.10}"#, 100).expect("it is JSON");
        let text = serde_json::to_string(&Page { items: vec![to_raw_json(&value)], next: None })
            .expect("it is written");
        assert_eq!(text, r#"{"items":[{"amount":1000000000000000.10}]}"#);
        let page: Page<Box<RawValue>> = serde_json::from_str(&text).expect("it is read");
        assert_eq!(page.items[0].get(), r#"{"amount":1000000000000000.10}"#);
    }
}
