//! API types for what finance does without an engineer: statements, mappings, fetching orders, receivables and the set-up.

use std::collections::BTreeMap;

use async_trait::async_trait;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use syncline_formats::statement::{
    LayoutProposal, LineFate, ReportedLine, STATEMENT_BYTES_MAX, StatementReport,
};
use syncline_model::id::EntityId;

use crate::{DeploymentReview, Principal, Refusal};

/// A file of bank statements, and how to read it.
#[derive(Debug, Clone, Default)]
pub struct StatementRequest {
    /// The source; needed if several take statements.
    pub source: Option<String>,
    /// The declared account of a table that fits several.
    pub account: Option<String>,
    /// True to store nothing.
    pub is_preview: bool,
    /// The file.
    pub content: Bytes,
}

/// A value that an ERP offers for a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MappingChoice {
    /// What the table gets.
    pub value: String,
    /// Its name for people.
    pub label: String,
}

/// The row that a table lacks, and the values that an ERP has for it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MappingOffer {
    /// The question, such as `Tax code for 20 % in FR`.
    pub title: String,
    /// The table.
    pub table: String,
    /// The cells that tell the row from others.
    pub key: BTreeMap<String, String>,
    /// The column that gets the chosen value.
    pub column: String,
    /// The values.
    pub choices: Vec<MappingChoice>,
}

/// A row or a file that a person has added in the console, or a row that they have changed or removed. It is kept beside the
/// integration's files. These win if they have the new row too, or no longer have the cells that it replaces.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ConsoleEdit {
    /// The file, such as `tables/odoo_taxes.csv`.
    pub file: String,
    /// The cells that tell its row from others.
    pub key: BTreeMap<String, String>,
    /// The other cells.
    pub cells: BTreeMap<String, String>,
    /// The text of a file that is no table. For a row that is changed or removed: the cells that it replaces, as a JSON object. A
    /// removal has no `cells`.
    pub text: String,
    /// What the exceptions say that wait for it.
    pub answers: String,
    /// Who made it.
    pub by: String,
    /// When it was asked for.
    pub at: String,
}

impl ConsoleEdit {
    /// Returns what it does, for engineers.
    pub fn describe(&self) -> String {
        let list = |cells: &BTreeMap<String, String>| {
            let filled = cells.iter().filter(|(_, cell)| !cell.is_empty());
            filled.map(|(column, cell)| format!("{column} {cell}")).collect::<Vec<_>>().join(", ")
        };
        if self.key.is_empty() {
            self.file.clone()
        } else if let Ok(former) = serde_json::from_str(&self.text) {
            let or_nothing = |cells| {
                Some(list(cells)).filter(|text| !text.is_empty()).unwrap_or_else(|| "nothing".to_owned())
            };
            if self.cells.is_empty() {
                format!("{}: {} is removed, and had {}", self.file, list(&self.key), or_nothing(&former))
            } else {
                format!(
                    "{}: {} has {} instead of {}",
                    self.file,
                    list(&self.key),
                    or_nothing(&self.cells),
                    or_nothing(&former)
                )
            }
        } else {
            format!("{}: {} has {}", self.file, list(&self.key), list(&self.cells))
        }
    }
}

/// A request for an edit: the body of `POST /v1/edits`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, tag = "do", rename_all = "snake_case")]
pub enum EditRequest {
    /// Adds the row for which an exception waits.
    Map {
        /// The exception: `kind/key#number`.
        #[schemars(pattern(crate::patterns::EXCEPTION))]
        exception: String,
        /// One of the values that `GET /v1/mappings` offers for it.
        value: String,
    },
    /// Declares the layout of a bank's files.
    Layout {
        /// Its name.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        name: String,
        /// The layout, as an import has proposed it or a person has corrected it.
        layout: LayoutProposal,
    },
    /// Takes an earlier edit back. Only admins may.
    Remove {
        /// Its `at`.
        at: String,
    },
}

/// A request to read orders from a shop now: the body of `POST /v1/fetch`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FetchRequest {
    /// The source.
    pub source: String,
    /// The number of one order.
    #[serde(default)]
    pub number: Option<String>,
    /// Instead: the first day on which the orders were placed, in UTC.
    #[serde(default)]
    pub from: Option<String>,
    /// The last such day; the first by default.
    #[serde(default)]
    pub to: Option<String>,
}

/// What a fetch has found.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FetchReport {
    /// Orders that were new or had changed.
    pub new: u64,
    /// Orders that were known as they are.
    pub known: u64,
    /// Orders that the source leaves out, such as those from before the go-live.
    pub left_out: u64,
    /// Orders that were not understood, and wait in quarantine or were rejected.
    pub held: u64,
}

/// Something that a system lacks.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SetupFinding {
    /// The check.
    pub check: String,
    /// What it has found.
    pub reason: String,
    /// What to do; may be empty.
    pub fix: String,
}

/// What a company's customers owe in one currency, by the days since their invoices were due.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AgeingTable {
    /// The ERP.
    pub system: String,
    /// The currency.
    pub currency: String,
    /// The sum of all customers.
    pub total: AgeingRow,
    /// The customers, the largest debt first.
    pub customers: Vec<AgeingRow>,
}

/// What one customer owes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AgeingRow {
    /// The name.
    pub customer: String,
    /// The numbers of the open invoices, the oldest first.
    pub invoices: Vec<String>,
    /// The amounts that are not due; due for up to 30, 60 and 90 days; due for longer; and their sum.
    pub amounts: Vec<String>,
}

/// The operations for finance.
#[async_trait]
pub trait OperateFinance: Send + Sync {
    /// Returns the name and the title of each source to which statements are uploaded.
    fn list_statement_sources(&self) -> Vec<(String, String)>;
    /// Imports or previews a file, and waits a few seconds for its lines to be booked.
    async fn import_statements(
        &self,
        who: &Principal,
        ask: StatementRequest,
    ) -> Result<StatementReport, Refusal>;
    /// Previews a file as `layout` would read it, which is the text of a file for `banks/`. The first notes have the totals.
    async fn preview_layout(
        &self,
        _who: &Principal,
        _ask: StatementRequest,
        _layout: &str,
    ) -> Result<StatementReport, Refusal> {
        Err(Refusal::NotFound("this node cannot preview a layout".to_owned()))
    }
    /// Asks the ERP for the values of the row for which an exception waits; `None` if it waits for no row.
    async fn offer_mapping(&self, exception: &str) -> Result<Option<MappingOffer>, Refusal>;
    /// Deploys an edit, or lets it wait for the approvals of the policy. Send it again while its status is `checking`.
    async fn submit_edit(&self, who: &Principal, ask: EditRequest) -> Result<DeploymentReview, Refusal>;
    /// Lists the edits in force.
    async fn list_edits(&self) -> Result<Vec<ConsoleEdit>, Refusal>;
    /// Returns the name and the title of each source from which orders can be fetched.
    fn list_fetchable_sources(&self) -> Vec<(String, String)>;
    /// Reads orders from a shop, and passes them on as its poll does.
    async fn fetch_orders(&self, who: &Principal, ask: FetchRequest) -> Result<FetchReport, Refusal>;
    /// Returns what a customer owes in each ERP that has them; at most a minute old.
    async fn read_balance(&self, customer: &EntityId) -> Result<Vec<AgeingTable>, Refusal>;
    /// Returns the name and the title of each connector that has checks.
    fn list_checked_systems(&self) -> Vec<(String, String)>;
    /// Runs a connector's checks, which only read.
    async fn check_setup(&self, connector: &str) -> Result<Vec<SetupFinding>, Refusal>;
    /// Reads the open invoices of each ERP that can list them.
    async fn age_receivables(&self) -> Result<Vec<AgeingTable>, Refusal>;
}
