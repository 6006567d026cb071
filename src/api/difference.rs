//! API types for the differences that reconciliations found, and for resolving them in favour of one side.
//!
//! ```text
//! GET  /v1/reconciliations/differences                  → Page<ComparedSystem>
//! POST /v1/reconciliations/take         TakeSideRequest → TakeSideOutcome
//! ```

use std::fmt::Debug;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use syncline_model::value::Value;

use super::{Principal, Refusal, to_raw_json};
use crate::csv;

/// The side of a difference that is right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Side {
    /// Ours: the other system is corrected.
    Ours,
    /// Theirs: the record here is corrected.
    Theirs,
}

/// The newest comparison of the records of a process with a system.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct ComparedSystem {
    /// The connector.
    pub system: String,
    /// The process.
    pub process: String,
    /// The run, an entity; empty if there was none yet. The rest is about this run.
    pub run: String,
    /// Its state, as in [`Reconciliation::status`](super::Reconciliation::status).
    pub status: String,
    /// The time at which it began.
    pub began: String,
    /// The person who started it.
    pub by: String,
    /// Records compared.
    pub checked: u64,
    /// Records that differ, are missing there, or are unknown here.
    pub different: u64,
    /// Records that were corrected in the run.
    pub corrected: u64,
    /// Records that could not be read.
    pub unread: u64,
    /// The sides that can be taken: those for which the connector's file defines a correction.
    pub sides: Vec<Side>,
    /// Records that still differ; at most two hundred.
    pub items: Vec<RecordDifference>,
}

/// A record that differs.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct RecordDifference {
    /// Its key.
    pub key: String,
    /// `differs`, `missing` in the system, or `unknown` here.
    pub class: String,
    /// The fields that differ.
    pub fields: Vec<FieldDifference>,
    /// `open`, `working` while a chosen side is carried out, `done`, or `failed`.
    pub state: String,
    /// The person who chose a side.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub by: String,
}

/// A field that differs.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct FieldDifference {
    /// Its name.
    pub field: String,
    /// The value here.
    pub ours: Box<RawValue>,
    /// The value there.
    pub theirs: Box<RawValue>,
}

/// Chooses a side for records that differ: the body of `POST /v1/reconciliations/take`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TakeSideRequest {
    /// The connector.
    pub system: String,
    /// The process.
    pub process: String,
    /// The keys of the records.
    #[schemars(length(min = 1))]
    pub keys: Vec<String>,
    /// The side that is right.
    pub side: Side,
    /// The reason; kept in the audit trail.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
}

/// The result of choosing a side.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TakeSideOutcome {
    /// The runs that carry it out.
    pub runs: Vec<String>,
    /// The ids of proposed changes that wait for a second person.
    pub proposed: Vec<String>,
}

impl RecordDifference {
    /// Parses a difference from the data that a run has stored. `None` if the entry is not a difference between two records.
    pub fn read(kept: &Value) -> Option<Self> {
        let text = |of: &Value, name: &str| of.get(name).map_or_default(Value::to_plain_text);
        let class = text(kept, "class");
        let field = |field: &Value| FieldDifference {
            field: text(field, "field"),
            ours: to_raw_json(field.get("ours").unwrap_or(&Value::Null)),
            theirs: to_raw_json(field.get("theirs").unwrap_or(&Value::Null)),
        };
        let fields = kept.get("fields").and_then(Value::as_list).unwrap_or_default();
        ["differs", "missing", "unknown"].contains(&&*class).then(|| Self {
            key: text(kept, "key"),
            class,
            fields: fields.iter().map(field).collect(),
            state: if matches!(&*text(kept, "done"), "repair" | "taken") { "done" } else { "open" }
                .to_owned(),
            by: String::new(),
        })
    }
}

/// Returns differences as a CSV file: a line for each field, and one for a record that is missing or unknown.
pub fn render_difference_csv(compared: &[ComparedSystem]) -> String {
    let mut text = String::new();
    let head =
        ["system", "process", "key", "difference", "field", "ours", "theirs", "state", "by", "compared_at"];
    csv::write_row(&mut text, head);
    let plain = |json: &RawValue| match json.get() {
        "null" => String::new(),
        other => serde_json::from_str(other).unwrap_or_else(|_no_text| other.to_owned()),
    };
    for of in compared {
        for record in &of.items {
            let mut line = |field: &str, ours: &str, theirs: &str| {
                let RecordDifference { key, class, state, by, .. } = record;
                let row = [&of.system, &of.process, key, class, field, ours, theirs, state, by, &of.began];
                csv::write_row(&mut text, row);
            };
            for field in &record.fields {
                line(&field.field, &plain(&field.ours), &plain(&field.theirs));
            }
            if record.fields.is_empty() {
                line("", "", "");
            }
        }
    }
    text
}

/// The operations behind differences. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateDifferences: Debug + Send + Sync + 'static {
    /// Returns the differences found by the newest comparison of each process with each system.
    async fn differences(&self) -> Result<Vec<ComparedSystem>, Refusal>;
    /// Corrects records that differ, here or in the other system.
    async fn take_side(&self, who: &Principal, ask: TakeSideRequest) -> Result<TakeSideOutcome, Refusal>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_a_line_for_each_field() {
        let read = |json: &str| RecordDifference::read(&Value::from_json(json.as_bytes(), 1_000).unwrap());
        let differs = r#"{"key":"SO-1","class":"differs","done":"none","fields":[{"field":"total","ours":10.50,"theirs":null},{"field":"status","ours":"B","theirs":"H"}]}"#;
        let items =
            [differs, r#"{"key":"SO-2","class":"missing","done":"repair"}"#].map(|json| read(json).unwrap());
        assert!(read(r#"{"class":"unread","what":"503"}"#).is_none());
        let compared = ComparedSystem {
            system: "erp".into(),
            process: "order".into(),
            run: String::new(),
            status: "drifted".into(),
            began: "now".into(),
            by: "schedule".into(),
            checked: 2,
            different: 2,
            corrected: 1,
            unread: 0,
            sides: vec![Side::Ours],
            items: items.into(),
        };
        let lines = render_difference_csv(&[compared]);
        let lines: Vec<&str> = lines.lines().skip(1).collect();
        assert_eq!(
            lines,
            [
                "erp,order,SO-1,differs,total,10.50,,open,,now",
                "erp,order,SO-1,differs,status,B,H,open,,now",
                "erp,order,SO-2,missing,,,,done,,now"
            ]
        );
    }
}
