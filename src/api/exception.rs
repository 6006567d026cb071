//! Exceptions, their filter, and people's decisions about them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{DecisionForm, Money, TriageInfo};

/// A problem that needs a person's decision.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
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
    /// For a failed call, the form for its result; only set if the entity was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result_form: Option<ResultFormInfo>,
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

impl ExceptionInfo {
    /// Returns the names of the two decisions about a conflict: for the proposed value, and for the current one.
    pub fn name_sides(&self) -> [String; 2] {
        let detail: serde_json::Value = serde_json::from_str(self.detail.get()).unwrap_or_default();
        match (detail["kind"].as_str(), detail["by"].as_str(), detail["owner"].as_str()) {
            (Some("two_edits"), Some(new), Some(current)) if new != current => {
                [format!("Take the value from {new}"), format!("Keep the value from {current}")]
            }
            _ => ["Take the new value", "Keep the current value"].map(str::to_owned),
        }
    }
}

/// The parts of the summary of a failed call: `erp.create_invoice (invoice): answered 400`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FailedCall<'s> {
    /// The connector.
    pub connector: &'s str,
    /// The name of the call in its process.
    pub effect: &'s str,
    /// The reason.
    pub detail: &'s str,
}

impl<'s> FailedCall<'s> {
    /// Splits a summary; `None` if it is about anything else.
    pub fn parse(summary: &'s str) -> Option<Self> {
        let (head, detail) = summary.split_once("): ")?;
        let (call, effect) = head.split_once(" (").filter(|(call, _)| !call.contains(' '))?;
        Some(Self { connector: call.split_once('.')?.0, effect, detail })
    }
}

/// The members of [`InterventionRequest::result`] for one failed call.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResultFormInfo {
    /// True if the process cannot continue without a result, even an empty one.
    pub is_awaited: bool,
    /// The members.
    pub inputs: Vec<ResultInput>,
}

/// A member of a call's result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResultInput {
    /// Its dotted path in the result.
    pub path: String,
    /// Its label.
    pub label: String,
    /// `text`, `number`, `bool`, `date`, `money`, `json` for a list or a map, or `any`.
    #[serde(rename = "type")]
    pub kind: String,
    /// True if a result must have it.
    pub is_required: bool,
}

/// The ways in which a person can continue an entity that has an exception.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryInfo {
    /// States in which it can continue.
    pub to: Vec<String>,
    /// True if it can be cancelled.
    pub cancel: bool,
}

/// A filter for exceptions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// Only with this tag.
    pub tag: Option<String>,
    /// `yes` selects only snoozed exceptions, `all` includes them. By default they are left out.
    pub snoozed: Option<String>,
    /// Start after this exception id.
    pub after: Option<String>,
    /// Maximum number of results; 100 by default, at most 1000. A page of large exceptions has fewer.
    pub limit: Option<usize>,
}

/// A person's decision about an exception: the body of `POST /v1/exceptions/retry` and `/resolve`. A resolution is refused if the process
/// could not continue after it.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InterventionRequest {
    /// The exception: `kind/key#number`.
    #[schemars(pattern(crate::patterns::EXCEPTION))]
    pub id: String,
    /// The reason; kept in the journal.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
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
