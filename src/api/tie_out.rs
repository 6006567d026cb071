//! The tie-out of a month: its newest result, its run, and what people say about its findings.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use syncline_books::{
    FindingCause, FindingDocument, FindingEffect, FindingGroup, FindingStanding, FindingSubject, RowStatus,
    TieOutFinding, TieOutReport, TieOutRow,
};

use crate::csv;

/// The tie-out of one company in one month.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TieOutStatus {
    /// The month, e.g. `2026-11`.
    pub month: String,
    /// The company; empty if it has no name.
    pub company: String,
    /// The title of its ERP.
    pub ledger: String,
    /// The newest result; none if the month has not been read.
    pub report: Option<TieOutReport>,
    /// The run that is under way or asked for.
    pub run: Option<TieOutProgress>,
}

/// A run that has not ended.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TieOutProgress {
    /// What it does, e.g. `reading Odoo`.
    pub doing: String,
    /// The pages that it has read.
    pub pages: u64,
    /// Their records.
    pub records: u64,
}

/// The body of `POST /v1/close/tie-out`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TieOutRequest {
    /// The month, e.g. `2026-11`, or `2026-11:us` for one company.
    pub month: String,
}

/// The body of `POST /v1/close/accept`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptFindingsRequest {
    /// The month, e.g. `2026-11`, or `2026-11:us` for one company.
    pub month: String,
    /// The ids of the findings.
    pub findings: Vec<String>,
    /// Why they may stay.
    #[serde(default)]
    pub reason: String,
    /// In place of a reason, for one record that is missing: the number of the ERP's document as which it is booked by hand. A new run
    /// looks that up, and compares the two.
    #[serde(default)]
    pub document: String,
    /// True to take an acceptance back.
    #[serde(default)]
    pub undo: bool,
}

impl TieOutStatus {
    /// Returns the worst standing of its findings. A month that was never read is not checked.
    pub fn find_status(&self) -> RowStatus {
        self.report.as_ref().map_or(RowStatus::NotChecked, TieOutReport::find_status)
    }
}

/// Returns the CSV files of reports: their rows, and their findings.
pub fn write_tie_out_tables<'r>(reports: impl IntoIterator<Item = &'r TieOutReport>) -> [String; 2] {
    let [mut rows, mut findings] = [String::new(), String::new()];
    csv::write_row(&mut rows, TieOutReport::ROW_HEAD);
    csv::write_row(&mut findings, TieOutReport::FINDING_HEAD);
    for report in reports {
        report.list_rows().for_each(|row| csv::write_row(&mut rows, row));
        report.list_finding_rows().for_each(|row| csv::write_row(&mut findings, row));
    }
    [rows, findings]
}
