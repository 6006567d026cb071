//! API types for the audit trail of people's actions, across all records and nodes.
//!
//! ```text
//! GET  /v1/activity   ?by= &process= &on= &verb= &field= &since= &until= &after= &limit=  → ActivityList
//! ```

use std::fmt::{self, Debug};

use async_trait::async_trait;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{AuditStatus, EvidenceCheck, EvidenceFile, EvidenceScope, Money, Principal, Refusal};
use crate::csv;

/// A filter for people's actions.
#[derive(Debug, Clone, Default, PartialEq, Eq, JsonSchema)]
pub struct ActivityQuery {
    /// Only of this person, by the name of their token or sign-in.
    pub by: Option<String>,
    /// Only on records of this process.
    pub process: Option<String>,
    /// Only on this record (`kind/key`) or connector.
    pub on: Option<String>,
    /// Only of this kind, e.g. `approve`.
    pub verb: Option<String>,
    /// Only about a field with these words in its name; `bank` for all bank details.
    pub field: Option<String>,
    /// From this date or time on, or for this long, e.g. `7d`. Without it, 30 days before `until`, or the whole life of the record `on`.
    pub since: Option<String>,
    /// Until this date or time.
    pub until: Option<String>,
    /// Continue after this place: [`ActivityList::next`] of the page before.
    pub after: Option<String>,
    /// Maximum number of actions.
    pub limit: usize,
}

impl ActivityQuery {
    /// Returns the filter as query parameters, without `after` and `limit`.
    pub fn to_pairs(&self) -> Vec<(&'static str, &str)> {
        let pairs = [
            ("by", &self.by),
            ("process", &self.process),
            ("on", &self.on),
            ("verb", &self.verb),
            ("field", &self.field),
            ("since", &self.since),
            ("until", &self.until),
        ];
        pairs.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?))).collect()
    }
}

/// One page of actions, the newest first.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct ActivityList {
    /// The actions.
    pub items: Vec<PersonActivity>,
    /// The value of `after` for the next page; none on the last one. A page can be short, or empty, and still have a next one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// An action of a person.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PersonActivity {
    /// The time of the action.
    pub at: String,
    /// The person, by the name of their token or sign-in.
    pub by: String,
    /// The kind of action, e.g. `retry` or `approve`.
    pub verb: String,
    /// The action, in words that follow the name: `chose “Approve”`.
    pub what: String,
    /// The reason, if the person gave one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The record that it was about (`kind/key`), or the connector.
    pub on: String,
    /// `applied`, `deferred`, `ignored` or `rejected`.
    pub verdict: String,
    /// The journal record that proves it: `kind/key#seq`.
    pub record: String,
    /// The money that it moves, if its process says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount: Option<Money>,
    /// The values that it changes, or would have changed. Those that the person gave or approved are first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<ChangedValue>,
    /// The person who asked, if it takes two.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub asked_by: String,
    /// The second person, if they agreed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub approved_by: String,
    /// The person who turned it down.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub rejected_by: String,
}

impl PersonActivity {
    /// Names both people of a change that takes two: `asked by anna, approved by boris`.
    pub fn describe_people(&self) -> String {
        let people =
            [("asked", &self.asked_by), ("approved", &self.approved_by), ("rejected", &self.rejected_by)];
        let known = people.into_iter().filter(|(_, name)| !name.is_empty());
        known.map(|(did, name)| format!("{did} by {name}")).collect::<Vec<_>>().join(", ")
    }
}

/// A value before and after an action, masked and as text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ChangedValue {
    /// The part of the record: `iban`, `lines.0.tax_class`, or `state`.
    pub field: String,
    /// The value before, which may be empty; none for a value that was only entered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old: Option<String>,
    /// The value after.
    pub new: String,
    /// True if the values are numbers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub numeric: bool,
}

impl fmt::Display for ChangedValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values =
            self.old.iter().chain([&self.new]).map(|text| if text.is_empty() { "none" } else { text });
        write!(f, "{}: {}", self.field, values.collect::<Vec<_>>().join(" -> "))
    }
}

/// Returns the header line of a CSV file of actions.
pub fn activity_csv_head() -> String {
    "at,by,verb,what,on,reason,verdict,record,amount,currency,changes,asked by,approved by,rejected by\n"
        .to_owned()
}

/// Returns the line of an action in a CSV file.
pub fn activity_csv_line(act: &PersonActivity) -> String {
    let mut line = String::with_capacity(128);
    let PersonActivity { at, by, verb, what, reason, on, verdict, record, .. } = act;
    let Money { value, currency } = act.amount.clone().unwrap_or_default();
    let changes = act.changes.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
    let substance = [&value, &currency, &changes, &act.asked_by, &act.approved_by, &act.rejected_by];
    csv::write_row(&mut line, [at, by, verb, what, on, reason, verdict, record].into_iter().chain(substance));
    line
}

/// The operations behind the audit trail. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateActivity: Debug + Send + Sync + 'static {
    /// Lists people's actions, the newest first.
    async fn activity(&self, query: &ActivityQuery) -> Result<ActivityList, Refusal>;
    /// Adds to the audit trail that a person has signed in or out. `words` follow their name.
    async fn audit_session(&self, _who: &Principal, _words: &str) {}
    /// Exports signed evidence of the records that the caller may see.
    async fn export_evidence(
        &self,
        _who: &Principal,
        _scope: &EvidenceScope,
    ) -> Result<EvidenceFile, Refusal> {
        Err(refuse_evidence())
    }
    /// Verifies a signed file, or else all heads that this node has written, and compares the store with them.
    async fn check_evidence(&self, _file: Option<Bytes>) -> Result<EvidenceCheck, Refusal> {
        Err(refuse_evidence())
    }
    /// Returns the public key of this node's evidence.
    async fn read_audit_status(&self) -> Result<AuditStatus, Refusal> {
        Err(refuse_evidence())
    }
}

fn refuse_evidence() -> Refusal {
    Refusal::NotFound("this node signs no evidence".to_owned())
}
