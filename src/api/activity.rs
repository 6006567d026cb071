//! API types for the audit trail of people's actions, across all records and nodes.
//!
//! ```text
//! GET  /v1/activity   ?by= &process= &on= &verb= &since= &until= &after= &limit=  → ActivityList
//! ```

use std::fmt::Debug;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};

use super::Refusal;
use crate::csv;

/// A filter for people's actions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ActivityQuery {
    /// Only of this person, by the name of their token or sign-in.
    pub by: Option<String>,
    /// Only on records of this process.
    pub process: Option<String>,
    /// Only on this record (`kind/key`) or connector.
    pub on: Option<String>,
    /// Only of this kind, e.g. `approve`.
    pub verb: Option<String>,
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
            ("since", &self.since),
            ("until", &self.until),
        ];
        pairs.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?))).collect()
    }
}

/// One page of actions, the newest first.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ActivityList {
    /// The actions.
    pub items: Vec<PersonActivity>,
    /// The value of `after` for the next page; none on the last one. A page can be short, or empty, and still have a next one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// An action of a person.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// Returns the header line of a CSV file of actions.
pub fn activity_csv_head() -> String {
    let mut line = String::new();
    csv::write_row(&mut line, ["at", "by", "verb", "what", "on", "reason", "verdict", "record"]);
    line
}

/// Returns the line of an action in a CSV file.
pub fn activity_csv_line(act: &PersonActivity) -> String {
    let mut line = String::with_capacity(128);
    let PersonActivity { at, by, verb, what, reason, on, verdict, record } = act;
    csv::write_row(&mut line, [at, by, verb, what, on, reason, verdict, record]);
    line
}

/// The operation behind the activity of people. The node implements it; `console` serves it.
#[async_trait]
pub trait OperateActivity: Debug + Send + Sync + 'static {
    /// Lists people's actions, the newest first.
    async fn activity(&self, query: &ActivityQuery) -> Result<ActivityList, Refusal>;
}
