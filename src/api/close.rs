//! The close checklist of a month. Amounts are texts with all their digits.

use serde::{Deserialize, Serialize};

use super::DayRange;

/// The records of a month that are not in step yet, and the sums of all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CloseChecklist {
    /// The month.
    pub period: DayRange,
    /// The month before, e.g. `2026-11`.
    pub month_before: String,
    /// The records that are not in step, the largest amount first. Empty if the month can be closed.
    pub items: Vec<CloseItem>,
    /// The sums, by process, day, interface and currency.
    pub sums: Vec<CloseSum>,
}

/// A record that is not in step.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
}

/// The money that one interface reported to one process on one day, in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosePart {
    /// Its name in the process, e.g. `applied`.
    pub name: String,
    /// Its amount.
    pub amount: String,
}

impl CloseChecklist {
    /// The head of the table of items.
    pub const ITEM_HEAD: [&str; 6] = ["record", "day", "between", "amount", "currency", "why"];

    /// The head of the table of sums.
    pub const SUM_HEAD: [&str; 8] =
        ["process", "day", "interface", "currency", "records", "unsettled", "part", "amount"];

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
