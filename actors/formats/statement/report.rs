//! What became of the lines of a file of statements.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::LayoutProposal;

/// What became of one line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LineFate {
    /// It cannot be read, and is stored nowhere.
    Refused,
    /// It waits for a person.
    Held,
    /// It is stored, and is still being matched or booked. In a preview, it is new.
    #[default]
    UnderWay,
    /// Its process has done all that it needs.
    Booked,
    /// An earlier file had it.
    Known,
    /// The source has no use for it, as for most money that leaves the account.
    Ignored,
}

/// One line of a statement, or a row that cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReportedLine {
    /// What became of it.
    pub fate: LineFate,
    /// The booking day; empty if it cannot be read.
    pub date: String,
    /// The amount and its currency, as in `-119.00 EUR`; empty if it cannot be read.
    pub amount: String,
    /// The other party.
    pub name: String,
    /// The remittance text.
    pub text: String,
    /// The record that it has become, such as `payment/4711`; empty if there is none.
    pub record: String,
    /// Why it is held or refused.
    pub why: String,
}

/// The result of importing a file of statements, or of a preview.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StatementReport {
    /// The format or the layout by which the file was read.
    pub read_as: String,
    /// Each account with its currency and days.
    pub accounts: Vec<String>,
    /// Lines whose process has done all that it needs.
    pub booked: u64,
    /// Lines that are stored, and still being matched or booked. In a preview, the new ones.
    pub under_way: u64,
    /// Lines that an earlier file had.
    pub known: u64,
    /// Lines that wait for a person.
    pub held: u64,
    /// Lines for which the source has no use.
    pub ignored: u64,
    /// Rows that are pending or have failed at the bank.
    pub not_booked: u64,
    /// Rows, sheets and files that cannot be read.
    pub refused: u64,
    /// What else a person should know of the file.
    pub notes: Vec<String>,
    /// Up to 200 lines, those that need a person first.
    pub lines: Vec<ReportedLine>,
    /// A layout to confirm, if none fits the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proposal: Option<LayoutProposal>,
    /// The declared accounts of which one must be named, if the file fits several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<String>,
}

impl StatementReport {
    /// Maximum number of lines and of notes that a report lists.
    pub const LINES_MAX: usize = 200;

    /// Counts its lines, and keeps those that it lists.
    #[must_use]
    pub fn sum_up(mut self) -> Self {
        for line in &self.lines {
            *match line.fate {
                LineFate::Refused => &mut self.refused,
                LineFate::Held => &mut self.held,
                LineFate::UnderWay => &mut self.under_way,
                LineFate::Booked => &mut self.booked,
                LineFate::Known => &mut self.known,
                LineFate::Ignored => &mut self.ignored,
            } += 1;
        }
        self.lines.sort_by_key(|line| line.fate);
        self.lines.truncate(Self::LINES_MAX);
        self.notes.truncate(Self::LINES_MAX);
        self
    }
}
