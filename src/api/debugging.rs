//! API types for engineers: why a record has stopped, the values of an expression, a test case, and the retry on the newest version.

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use crate::{MessageOutcome, Principal, Refusal, to_raw_json};

/// Maximum size of the value of a whole expression that is returned, in bytes.
const RESULT_MAX: usize = 256 << 10;

/// Maximum size of the value of a part that is returned, in bytes.
const PART_MAX: usize = 2 << 10;

/// Maximum length of a summary that is the value itself, in characters.
const SUMMARY_MAX: usize = 72;

/// Maximum number of members that the summary of a map names.
const NAMED_MAX: usize = 24;

/// The operations for engineers.
#[async_trait]
pub trait OperateDebugging: Send + Sync {
    /// Explains an exception of a record; without a number, the one that stops it.
    async fn diagnose(
        &self,
        who: &Principal,
        id: &EntityId,
        exception: Option<u64>,
    ) -> Result<Diagnosis, Refusal>;
    /// Evaluates an expression on a record or a quarantined message.
    async fn evaluate(&self, who: &Principal, ask: EvalRequest) -> Result<Evaluation, Refusal>;
    /// Turns the history of a record into a test case.
    async fn write_case(&self, id: &EntityId, name: Option<String>) -> Result<RecordedCase, Refusal>;
    /// Returns what the newest version would do about an exception (`kind/key#number`); `None` if its record is on that version.
    async fn offer_newest(&self, who: &Principal, exception: &str) -> Result<Option<VersionOffer>, Refusal>;
    /// Moves a record to the newest version of its process, and retries an exception there.
    async fn retry_on_newest(
        &self,
        who: &Principal,
        ask: NewestRetryRequest,
    ) -> Result<MessageOutcome, Refusal>;
}

/// A retry on the newest version: the body of `POST /v1/exceptions/retry-newest`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewestRetryRequest {
    /// The exception: `kind/key#number`.
    #[schemars(pattern(crate::patterns::EXCEPTION))]
    pub id: String,
    /// The reason; kept in the journal.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
    /// The version that you take for the newest. The retry is refused if another one is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u32>,
}

/// The result that a retry on the newest version would have.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct VersionOffer {
    /// The exception: `kind/key#number`.
    pub exception: String,
    /// The key of its cause, which selects all exceptions with that cause.
    pub cause: String,
    /// The version that the record is on.
    pub version: u32,
    /// The newest version.
    pub newest: u32,
    /// The reasons why the record cannot be retried on it; empty if it can.
    pub obstacles: Vec<String>,
    /// True if the problem would be gone. False also if only another system can tell.
    pub is_fixed: bool,
    /// The state in which the record would be.
    pub status: String,
    /// The calls that it would make at once.
    pub calls: Vec<String>,
    /// The calls that it would send again unchanged, under their keys.
    pub repeats: Vec<String>,
}

impl VersionOffer {
    /// Returns its heading.
    pub fn title(&self) -> String {
        let verdict = match self {
            Self { is_fixed: true, .. } => "fixes this",
            Self { obstacles, .. } if obstacles.is_empty() => "is newer",
            _ => "is newer, but cannot take over",
        };
        format!("Version {} {verdict}", self.newest)
    }

    /// Says what follows the retry.
    pub fn describe_next(&self) -> String {
        let quote =
            |names: &[String]| names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let calls =
            Some(&self.calls).filter(|all| !all.is_empty()).map(|all| format!(" It calls {}.", quote(all)));
        let repeats = Some(&self.repeats).filter(|all| !all.is_empty());
        let repeats = repeats.map(|all| format!(" It sends {} again as it was.", quote(all)));
        let (calls, repeats) = (calls.unwrap_or_default(), repeats.unwrap_or_default());
        format!("The record is then in `{}`.{calls}{repeats}", self.status)
    }
}

/// The reason why a record has stopped, for an engineer.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Diagnosis {
    /// `kind/key`.
    pub entity: String,
    /// The version of its process.
    pub version: u32,
    /// The newest version of that process.
    pub newest: u32,
    /// The exception: `kind/key#number`; none if no exception is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exception: Option<String>,
    /// Its sentence.
    pub summary: String,
    /// The place of the expression that has failed, if it was found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<SourceExcerpt>,
    /// The values of that expression's parts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<Evaluation>,
    /// The result of a retry with the newest version, if the record is on an older one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offer: Option<VersionOffer>,
    /// The first lines in which that version differs, each after `-` or `+`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<String>,
}

/// Some lines of a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct SourceExcerpt {
    /// The file, or a description of the stored text if no file has this version any more.
    pub file: String,
    /// The line of the expression, from 1.
    pub line: u32,
    /// The number of the first of `lines`.
    pub first: u32,
    /// The lines around the expression.
    pub lines: Vec<String>,
}

/// An expression to evaluate: the body of `POST /v1/eval`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EvalRequest {
    /// The record or the quarantined message: `kind/key`.
    #[schemars(pattern(crate::patterns::ENTITY))]
    pub entity: String,
    /// The expression, in CEL.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub expression: String,
    /// The number of an exception, for the message that waits behind it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exception: Option<u64>,
    /// The number of a journal entry, for its message and the record as it was then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<u64>,
    /// A reason to evaluate on unmasked data. Only for admins, and kept in the audit trail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reveal: Option<String>,
}

/// The values of an expression and of its parts.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Evaluation {
    /// The data that it was evaluated on, in words.
    pub about: String,
    /// The names of the variables that have a value.
    pub variables: Vec<String>,
    /// At most 40 parts, the inner ones first. Each was evaluated by itself, also if the whole did not need it.
    pub parts: Vec<EvaluatedPart>,
    /// The whole expression.
    pub result: EvaluatedPart,
}

/// An expression with its value.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct EvaluatedPart {
    /// Its text.
    pub expression: String,
    /// True if it has no value.
    pub has_failed: bool,
    /// The value in one line, or the reason why it has none.
    pub summary: String,
    /// The value, unless it is null or too large: over 2 KiB for a part, and over 256 KiB for the whole.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<Box<RawValue>>,
}

impl EvaluatedPart {
    /// Describes a part of an expression.
    pub fn of_part(expression: String, value: Result<Value, String>) -> Self {
        Self::new(expression, value, PART_MAX)
    }

    /// Describes a whole expression.
    pub fn of_whole(expression: String, value: Result<Value, String>) -> Self {
        Self::new(expression, value, RESULT_MAX)
    }

    fn new(expression: String, value: Result<Value, String>, bytes_max: usize) -> Self {
        match value {
            Err(summary) => Self { expression, has_failed: true, summary, value: None },
            Ok(value) => {
                // A value weighs more in memory than its JSON, so this spares writing a large one.
                let json = (value.weight() <= 64 * bytes_max).then(|| to_raw_json(&value));
                let json = json.filter(|json| json.get().len() <= bytes_max);
                let short =
                    json.as_ref().map(|json| json.get()).filter(|json| json.chars().count() <= SUMMARY_MAX);
                let summary = short.map_or_else(|| summarize(&value), str::to_owned);
                Self { expression, has_failed: false, summary, value: json.filter(|_| !value.is_null()) }
            }
        }
    }
}

fn summarize(value: &Value) -> String {
    match value {
        Value::List(items) => format!("a list of {}", items.len()),
        Value::Map(members) => {
            let names =
                members.keys().take(NAMED_MAX).map(|name| name.chars().take(SUMMARY_MAX).collect::<String>());
            let more = (members.len() > NAMED_MAX).then(|| format!("and {} more", members.len() - NAMED_MAX));
            format!("a map with {}", names.chain(more).collect::<Vec<_>>().join(", "))
        }
        other => other.preview(SUMMARY_MAX),
    }
}

/// A test file that was made from a record's history, with made-up personal data.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct RecordedCase {
    /// A name for the file, in the folder `processes/`.
    pub file: String,
    /// Its text.
    pub text: String,
    /// The version on which the case fails: the newest, or else the record's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fails_on: Option<u32>,
    /// The newest version, if the case passes on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passes_on: Option<u32>,
    /// The ways in which the case differs from the history.
    pub notes: Vec<String>,
}
