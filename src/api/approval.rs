//! API types for changes that a second person must approve.
//!
//! ```text
//! GET  /v1/approvals                              ?after= &limit= → Approvals
//! GET  /v1/approvals/{id}                                         → Approval
//! POST /v1/approvals/approve | reject | withdraw  ApprovalRequest → Approval
//! ```

use std::fmt::Debug;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{ChangedValue, ExceptionInfo, Money, Principal, Refusal};

/// The verdict of a [`MessageOutcome`](super::MessageOutcome) whose change waits for a second person.
pub const PROPOSED: &str = "proposed";

/// Changes and decisions that wait for a second person.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Approvals {
    /// Proposed changes that wait, in the order of their ids.
    pub items: Vec<Approval>,
    /// The value of `after` for the next page; none on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// Decisions for which a process itself asks a second person, e.g. about new bank details. Only on the first page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub decisions: Vec<ExceptionInfo>,
}

/// A change that somebody has proposed.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Approval {
    /// Its id.
    pub id: String,
    /// A hash of exactly this change and of the data that it rests on. Send it back to approve it.
    pub hash: String,
    /// The record that it is for: `kind/key`.
    pub entity: String,
    /// The change, in a sentence.
    pub summary: String,
    /// The current amount of the record, if its process names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// The money that the change itself moves, if its process says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moves: Option<Money>,
    /// The values that it changes.
    pub changes: Vec<ProposedValue>,
    /// The person who proposed it.
    pub by: String,
    /// The reason.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The time at which it was proposed.
    pub at: String,
    /// The time at which it expires.
    pub until: String,
    /// The rules that ask for a second person.
    pub rule: String,
    /// The team to notify.
    pub owner: String,
    /// `waiting`, `approved` (it is being carried out), `done`, `failed`, `rejected`, `withdrawn` or `expired`.
    pub status: String,
    /// The person who approved, rejected or withdrew it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub decided_by: String,
    /// Their reason.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub decided_reason: String,
    /// The reason why it was approved but could not be carried out.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub trouble: String,
    /// The reason why it can no longer be approved: what has changed since it was proposed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outdated: Option<String>,
    /// The reason why the reader cannot approve or reject it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub forbidden: Option<String>,
    /// True if the reader proposed it, and can withdraw it.
    #[serde(default)]
    pub own: bool,
}

/// A change that a process asks a second person to approve.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct RequestedChange {
    /// The person who asked for it.
    pub asked_by: String,
    /// The values that change if it is approved.
    pub changes: Vec<ChangedValue>,
    /// The results of checking the new values.
    pub checks: Vec<ChangedValue>,
    /// True if the reader asked for it, and so cannot approve it. Only on pages and in the list of approvals.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own: bool,
}

/// A value before and after a proposed change.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct ProposedValue {
    /// The part of the record: `payment_terms`, `lines.0.tax_class`, or `state`.
    pub field: String,
    /// The current value; null if there is none.
    pub old: Box<RawValue>,
    /// The new value.
    pub new: Box<RawValue>,
}

/// A decision about a proposed change: the body of `POST /v1/approvals/approve`, `/reject` and `/withdraw`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ApprovalRequest {
    /// The id of the proposed change.
    #[schemars(pattern(crate::patterns::KEY))]
    pub id: String,
    /// [`Approval::hash`], as the person saw it. Needed to approve.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub hash: String,
    /// The reason; kept in the journal. Needed to reject.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// A decision about a proposed change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApprovalVerdict {
    /// A second person approves it, and it is carried out.
    Approve,
    /// A second person rejects it.
    Reject,
    /// The person who proposed it takes it back.
    Withdraw,
}

impl ApprovalVerdict {
    /// Returns the verb, as in the path of its request.
    pub fn word(self) -> &'static str {
        match self {
            Self::Approve => "approve",
            Self::Reject => "reject",
            Self::Withdraw => "withdraw",
        }
    }
}

/// The operations behind approvals. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateApprovals: Debug + Send + Sync + 'static {
    /// Lists the changes that wait for a second person, starting after `after`.
    async fn approvals(
        &self,
        who: &Principal,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Approvals, Refusal>;
    /// Returns one proposed change, whether it waits or not.
    async fn approval(&self, who: &Principal, id: &str) -> Result<Approval, Refusal>;
    /// Decides about a proposed change. An approved one is carried out at once, unless its record cannot be reached now.
    async fn decide_approval(
        &self,
        who: &Principal,
        verdict: ApprovalVerdict,
        ask: ApprovalRequest,
    ) -> Result<Approval, Refusal>;
}
