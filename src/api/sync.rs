//! The first sync of master data: its plan, the review, its progress, and the comparisons of ids.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Principal, Refusal, csv};

/// The number at which waiting records and creations are no longer counted.
pub const SYNC_COUNT_MAX: u64 = 10_000;

/// The sync of one process.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct FirstSync {
    /// The process.
    pub process: String,
    /// `idle`, `wanted` (polled records wait), `reading`, `failed`, `planned`, `running`, `incomplete` or `live`.
    pub status: String,
    /// True if the process has `match` rules; without them, ids are only compared.
    pub has_rules: bool,
    /// The time at which the systems were read for the plan.
    pub read_at: String,
    /// The reason why it has failed, or why a row was not carried out.
    pub trouble: String,
    /// The newest plan.
    pub plan: Option<SyncPlan>,
    /// Rows that need review and have no decision.
    pub undecided: u64,
    /// Rows of the plan that are carried out.
    pub sent: u64,
    /// Polled records that wait to be matched, up to [`SYNC_COUNT_MAX`].
    pub waiting: u64,
    /// Polled records that wait for a person in the inbox, likewise.
    pub doubtful: u64,
    /// By system, the records that are read so far, while it is `reading`.
    pub read: BTreeMap<String, u64>,
    /// By system, the records that wait to be created there, up to [`SYNC_COUNT_MAX`].
    pub creating: BTreeMap<String, u64>,
    /// The newest comparison of ids with each system.
    pub comparisons: Vec<IdComparison>,
}

/// The figures of a plan.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SyncPlan {
    /// All rows.
    pub rows: u64,
    /// Rows whose records are linked.
    pub link: u64,
    /// These, by the rule that linked them.
    pub linked_by: BTreeMap<String, u64>,
    /// Rows that need review.
    pub review: u64,
    /// Archived or merged records without a counterpart; they are not synced.
    pub skip: u64,
    /// The records that connectors leave out, by system and reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub left_out: BTreeMap<String, u64>,
    /// The systems.
    pub systems: Vec<PlannedSystem>,
    /// The fields in which linked records have different values.
    pub fields: Vec<DifferingField>,
    /// Warnings about data that the plan could not use.
    pub warnings: Vec<String>,
}

/// The part of one system in a plan. Rows that need review are not counted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlannedSystem {
    /// The connector.
    pub system: String,
    /// The records that it has listed.
    pub records: u64,
    /// Records to create there.
    pub create: u64,
    /// Records that may be changed there.
    pub update: u64,
    /// An estimate of the requests for both, with the reads around them.
    pub requests: u64,
    /// The requests that its limits allow the sync in a day; none without limits.
    pub requests_per_day: Option<u64>,
    /// The minutes that the requests take at these limits.
    pub minutes: Option<u64>,
}

impl PlannedSystem {
    /// Returns the duration in words.
    pub fn describe_duration(&self) -> String {
        match self.minutes {
            None => "no limit is set".to_owned(),
            Some(0..=1) => "about a minute".to_owned(),
            Some(minutes @ 2..120) => format!("about {minutes} minutes"),
            Some(minutes @ 120..2880) => format!("about {} hours", minutes.div_ceil(60)),
            Some(minutes) => format!("about {} days", minutes.div_ceil(1440)),
        }
    }
}

/// A field in which linked records have different values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DifferingField {
    /// Its dotted path.
    pub field: String,
    /// The number of such rows.
    pub rows: u64,
    /// The system that owns it; empty if none does.
    pub owner: String,
}

/// A comparison of the linked ids with those that a system lists.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct IdComparison {
    /// The connector.
    pub system: String,
    /// `new`, `listing`, `comparing`, `done`, `suspicious`, `incomplete` or `failed`.
    pub status: String,
    /// The time at which it began; empty before the first.
    pub began: String,
    /// The records that the system has listed.
    pub listed: u64,
    /// Linked ids that were not among them.
    pub missing: u64,
    /// The reason why it has stopped.
    pub trouble: String,
}

/// Records that are the same, or may be.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct SyncRow {
    /// Its id; the same in the next plan, if it has the same records.
    pub id: String,
    /// `link`, `create`, `review` or `skip`.
    pub action: String,
    /// The rule that linked the records, or the doubts.
    pub reason: String,
    /// False if it has two records of one system.
    pub can_link: bool,
    /// The records.
    pub records: Vec<SyncRowRecord>,
    /// The fields in which a link would overwrite a value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differing: Vec<String>,
}

/// A record of a row.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct SyncRowRecord {
    /// The connector, or `syncline`.
    pub system: String,
    /// Its id there.
    pub id: String,
    /// A person's decision; empty if there is none.
    pub decision: String,
    /// Its values as text, by dotted path; masked ones are masked.
    pub values: BTreeMap<String, String>,
}

/// The body of `POST /v1/sync/{process}/decide`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncDecisions {
    /// By the id of a row, a decision for each of its records: `link`, `link 2`, `separate` or `skip`.
    pub rows: BTreeMap<String, Vec<String>>,
}

/// A step of a sync: the body of `POST /v1/sync/{process}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
pub enum SyncStep {
    /// Reads all systems and makes a plan.
    Plan {},
    /// Carries the plan out.
    Start {
        /// The system whose value is kept where linked records differ, by field; `*` stands for all fields without an owner.
        #[serde(default)]
        keep: BTreeMap<String, String>,
    },
    /// Compares the ids now.
    Compare {
        /// Only with this connector.
        #[serde(default)]
        system: Option<String>,
    },
}

/// The operations of the first sync.
#[async_trait]
pub trait OperateSync: Debug + Send + Sync + 'static {
    /// Returns the sync of each process that has `match` rules or a subscriber with `list`.
    async fn list_syncs(&self) -> Result<Vec<FirstSync>, Refusal>;
    /// Returns the sync of one process.
    async fn load_sync(&self, process: &str) -> Result<FirstSync, Refusal>;
    /// Returns the rows of the plan that need review, or all.
    async fn list_sync_rows(&self, process: &str, all: bool) -> Result<Vec<SyncRow>, Refusal>;
    /// Begins a step. Repeating one that is under way does nothing.
    async fn begin_sync_step(&self, who: &Principal, process: &str, step: SyncStep) -> Result<(), Refusal>;
    /// Stores decisions about rows: all of them or none.
    async fn decide_sync(&self, who: &Principal, process: &str, ask: SyncDecisions) -> Result<(), Refusal>;
    /// Lists, in the next records of a process, the values that were overwritten. With a reason, it restores them.
    async fn undo_changes(
        &self,
        who: &Principal,
        process: &str,
        ask: super::UndoRequest,
    ) -> Result<super::Page<super::UndoneValue>, Refusal>;
}

/// Renders rows for a spreadsheet, a line for each record. Only `row` and `decision` are read back, so it may rewrite the other cells.
pub fn render_sync_csv(rows: &[SyncRow]) -> String {
    let records = rows.iter().flat_map(|row| &row.records);
    let fields: BTreeSet<_> = records.flat_map(|record| record.values.keys()).map(String::as_str).collect();
    let mut out = String::new();
    let head = ["row", "decision", "action", "reason", "system", "id"];
    csv::write_row(&mut out, head.into_iter().chain(fields.iter().copied()));
    for row in rows {
        for (record, place) in row.records.iter().zip(1..) {
            let name = format!("{}-{place}", row.id);
            let own = [&name, &record.decision, &row.action, &row.reason, &record.system, &record.id];
            let values = fields.iter().map(|field| record.values.get(*field).map_or("", String::as_str));
            csv::write_row(&mut out, own.into_iter().map(String::as_str).chain(values));
        }
    }
    out
}
