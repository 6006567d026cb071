//! Lists of records with filters and totals.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{EntitySummary, Money};

/// A filter for records.
#[derive(Debug, Clone, Default, PartialEq, Eq, JsonSchema)]
pub struct RecordQuery {
    /// Only of this process; none: of all.
    pub process: Option<String>,
    /// Only in this state.
    pub state: Option<String>,
    /// Only running records that have not changed for this long, e.g. `2d`.
    #[schemars(rename = "older_than", with = "Option<String>")]
    pub unchanged_for: Option<Duration>,
    /// Only of the processes that this team owns.
    pub owner: Option<String>,
    /// Only with at least this amount, in whichever currency.
    pub amount_from: Option<String>,
    /// Only with at most this amount, in whichever currency.
    pub amount_to: Option<String>,
    /// Continue after this place: [`RecordList::next`] of the page before.
    pub after: Option<String>,
    /// Maximum number of records.
    pub limit: usize,
}

impl RecordQuery {
    /// Parses a time such as `2d` or `4h 30m`.
    ///
    /// # Errors
    /// The text is not a time.
    pub fn parse_age(text: &str) -> Result<Duration, humantime::DurationError> {
        humantime::parse_duration(text)
    }
}

/// One page of records, the last changed first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RecordList {
    /// The records.
    pub items: Vec<EntitySummary>,
    /// Number of records that match the filter, on all pages.
    pub total: u64,
    /// True if there are too many records to count them all, so that `total` is only a part and older records may be missing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
    /// Number of records that match the rest of the filter, by state. Under a filter by age or amount, only the chosen state is sure to be complete.
    pub states: BTreeMap<String, u64>,
    /// The titles of all processes, by name.
    pub processes: BTreeMap<String, String>,
    /// The teams that own processes.
    #[serde(default)]
    pub owners: BTreeSet<String>,
    /// The amounts of the records on this page, by id; only with a filter by amount.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub amounts: BTreeMap<String, Money>,
    /// The value of `after` for the next page; none on the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// The business values of a record, for its row in a list.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordColumns {
    /// The customer, payer or other name; empty if there is none.
    pub name: String,
    /// Its main amount.
    pub amount: Option<Money>,
    /// The values of its process's `head` with their labels, in order.
    pub head: Vec<(String, ColumnValue)>,
}

/// A value in a list.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum ColumnValue {
    /// The record has none.
    #[default]
    Empty,
    /// Text, or a day.
    Text(String),
    /// Money, or a number without a currency.
    Amount(Money),
}
