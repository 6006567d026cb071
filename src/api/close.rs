//! The close checklist of a month. Amounts are texts with all their digits.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{BacklogInfo, DayRange, Money, RowStatus, TieOutReport, TieOutStatus};

mod sign_off;

pub use sign_off::{CloseChange, SignOff, SignOffRequest, SignedFigures};

/// The records of a month that are not in step yet, and the sums of all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CloseChecklist {
    /// Each company's sources against its ledger. Empty if the integration cannot read a ledger: all other figures are Syncline's own.
    pub tie_outs: Vec<TieOutStatus>,
    /// The month.
    pub period: DayRange,
    /// The company; empty for all together.
    pub company: String,
    /// The companies whose close the caller may read, with an empty name for all together.
    pub companies: Vec<String>,
    /// The month before, e.g. `2026-11`.
    pub month_before: String,
    /// The records that are not in step, the largest amount first. The month is settled if these and `backlogs` are empty.
    pub items: Vec<CloseItem>,
    /// The sums, by process, day, interface and currency.
    pub sums: Vec<CloseSum>,
    /// The time at which the figures were read.
    pub as_of: String,
    /// The month after; none while this one is not over.
    pub month_after: Option<String>,
    /// The processes with money, covered or not.
    pub coverage: Vec<CloseCoverage>,
    /// The sums of the whole month, by process, company and currency.
    pub totals: Vec<CloseTotal>,
    /// The numbers and amounts of the items by heading. The last heading is empty, for all other items.
    pub open: Vec<OpenItems>,
    /// The titles of the systems that the items name.
    pub systems: std::collections::BTreeMap<String, String>,
    /// Identifies these figures in a sign-off.
    pub digest: String,
    /// The month's newest sign-off.
    pub sign_off: Option<SignOff>,
    /// The figures that have changed since then.
    pub changes: Vec<CloseChange>,
    /// The backlogs of the intake that began before the month's end. The figures lack their requests, so a sign-off is refused.
    pub backlogs: Vec<BacklogInfo>,
}

/// A process with money.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseCoverage {
    /// Its name.
    pub process: String,
    /// The reason why the close leaves it out; none if it is covered.
    pub left_out: Option<String>,
}

/// The items under one heading.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenItems {
    /// The heading, e.g. `Unbilled shipments`.
    pub heading: String,
    /// Their number.
    pub count: u64,
    /// Their amounts, one sum for each currency.
    pub amounts: Vec<Money>,
}

/// The money of one process and company in a month, in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseTotal {
    /// The process.
    pub process: String,
    /// The company; empty if the process names none.
    pub company: String,
    /// The currency.
    pub currency: String,
    /// Number of records.
    pub records: u64,
    /// The money that was reported.
    pub total: String,
    /// The breakdown of the amount by where it is now.
    pub parts: Vec<ClosePart>,
    /// The total less all parts; `0` if they agree.
    pub difference: String,
}

/// Names one figure of a month's totals.
#[derive(Debug, Clone, Default, PartialEq, Eq, JsonSchema)]
pub struct CloseFigure {
    /// The month; by default the current one.
    pub month: Option<String>,
    /// The process.
    pub process: String,
    /// The company; empty if the process names none.
    #[schemars(with = "Option<String>")]
    pub company: String,
    /// The currency.
    pub currency: String,
    /// `total`, the name of a part, or `difference`.
    #[schemars(with = "Option<String>")]
    pub part: String,
}

/// The records behind a figure.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseBreakdown {
    /// The figure: the sum of the records' amounts.
    pub sum: String,
    /// The records: those that changed since the sign-off first, then the largest.
    pub items: Vec<CloseShare>,
}

/// A record's share of a figure.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseShare {
    /// The record, `kind/key`.
    pub entity: String,
    /// Its day.
    pub day: String,
    /// Its share.
    pub amount: String,
    /// True if the record has changed in any way since the month's sign-off.
    pub is_changed: bool,
}

/// A record that is not in step.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseItem {
    /// The record, `kind/key`.
    pub entity: String,
    /// Its day.
    pub day: String,
    /// The systems that differ.
    pub between: Vec<String>,
    /// The reason.
    pub why: String,
    /// The amount at stake; empty if it is not known.
    pub amount: String,
    /// Its currency.
    pub currency: String,
    /// The heading under which it is listed; empty if there is none.
    #[serde(default)]
    pub heading: String,
    /// The exception that holds the record up, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exception: Option<String>,
    /// The title of that exception's cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
}

/// The money that one interface reported to one process on one day, in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CloseSum {
    /// The process.
    pub process: String,
    /// The day.
    pub day: String,
    /// The system that reported the money.
    pub interface: String,
    /// The currency.
    pub currency: String,
    /// Number of records.
    pub records: u64,
    /// Number of these records that are not in step.
    pub unsettled: u64,
    /// The money that was reported.
    pub total: String,
    /// The breakdown of the amount by where it is now.
    pub parts: Vec<ClosePart>,
    /// The total less all parts; `0` if they agree.
    pub difference: String,
}

/// A part of a total.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClosePart {
    /// Its name in the process, e.g. `applied`.
    pub name: String,
    /// Its amount.
    pub amount: String,
}

impl CloseTotal {
    /// The name of the number of records, where it is listed among the amounts.
    pub const RECORDS: &str = "records";

    /// Returns the total, each part and the difference, with their names.
    pub fn amounts(&self) -> impl Iterator<Item = (&str, &str)> {
        let parts = self.parts.iter().map(|part| (&*part.name, &*part.amount));
        [("total", &*self.total)].into_iter().chain(parts).chain([("difference", &*self.difference)])
    }

    /// Returns a row for each of its amounts; see [`CloseChecklist::TOTAL_HEAD`].
    pub fn rows(&self) -> impl Iterator<Item = [String; 6]> {
        self.amounts().map(|(name, amount)| {
            [&*self.process, &*self.company, &*self.currency, &*self.records.to_string(), name, amount]
                .map(str::to_owned)
        })
    }
}

impl CloseChecklist {
    /// What a close without a tie-out says.
    pub const UNREAD: &str = "This close has not read the ledger: it adds up only Syncline's own records. What somebody has changed in the ERP, or what never reached Syncline, does not show.";

    /// The head of the table of totals.
    pub const TOTAL_HEAD: [&str; 6] = ["process", "company", "currency", "records", "part", "amount"];

    /// The head of the table of items.
    pub const ITEM_HEAD: [&str; 6] = ["record", "day", "between", "amount", "currency", "why"];

    /// The head of the table of sums.
    pub const SUM_HEAD: [&str; 8] =
        ["process", "day", "interface", "currency", "records", "unsettled", "part", "amount"];

    /// Returns the month, e.g. `2026-12`.
    pub fn month(&self) -> &str {
        self.period.first.get(..7).unwrap_or_default()
    }

    /// Returns the name by which this close is read and signed: its month, and after a colon its company, as in `2026-12:us`.
    pub fn to_name(&self) -> String {
        Self::join_name(self.month(), &self.company)
    }

    /// Returns the name of a close. The company is empty for all together.
    pub fn join_name(month: &str, company: &str) -> String {
        if company.is_empty() { month.to_owned() } else { format!("{month}:{company}") }
    }

    /// Returns the month and the company in the name of a close.
    pub fn split_name(name: &str) -> (&str, &str) {
        name.split_once(':').unwrap_or((name, ""))
    }

    /// Returns the reports of its tie-outs.
    pub fn list_reports(&self) -> impl Iterator<Item = &TieOutReport> {
        self.tie_outs.iter().filter_map(|one| one.report.as_ref())
    }

    /// Returns the worst status of its tie-outs; `None` if it has none.
    pub fn find_tie_out_status(&self) -> Option<RowStatus> {
        self.tie_outs.iter().map(TieOutStatus::find_status).max()
    }

    /// Returns what the note of a sign-off must explain; `None` if it needs no note.
    pub fn find_note_topic(&self) -> Option<&'static str> {
        if self.sign_off.is_some() {
            Some("the changes")
        } else if self.find_tie_out_status() == Some(RowStatus::Different) {
            Some("the open differences")
        } else if self.find_tie_out_status() == Some(RowStatus::NotChecked) {
            Some("what is not checked")
        } else if self.items.is_empty() {
            self.month_after.is_none().then_some("signing before the month is over")
        } else {
            Some("the open items")
        }
    }

    /// Returns the reason why the figures are incomplete; `None` if no request of the month waits in the intake.
    pub fn describe_backlogs(&self) -> Option<String> {
        let titles: Vec<&str> = self.backlogs.iter().map(|backlog| &*backlog.title).collect();
        (!titles.is_empty()).then(|| {
            format!(
                "the figures are incomplete: messages from {} are still waiting to be processed",
                titles.join(", ")
            )
        })
    }

    /// Returns a row for each item.
    pub fn item_rows(&self) -> impl Iterator<Item = [String; 6]> {
        self.items.iter().map(|item| {
            [&item.entity, &item.day, &item.between.join(", "), &item.amount, &item.currency, &item.why]
                .map(String::clone)
        })
    }

    /// Returns a row for the total, each part and the difference of each sum, as a pivot table wants them.
    pub fn sum_rows(&self) -> impl Iterator<Item = [String; 8]> {
        self.sums.iter().flat_map(|sum| {
            let parts = sum.parts.iter().map(|part| (&*part.name, &*part.amount));
            let all = std::iter::once(("total", &*sum.total))
                .chain(parts)
                .chain([("difference", &*sum.difference)]);
            all.map(move |(name, amount)| {
                let (records, unsettled) = (sum.records.to_string(), sum.unsettled.to_string());
                [
                    &*sum.process,
                    &*sum.day,
                    &*sum.interface,
                    &*sum.currency,
                    &*records,
                    &*unsettled,
                    name,
                    amount,
                ]
                .map(str::to_owned)
            })
        })
    }
}
