//! The results of a search.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Page;

/// The answer to a search, in one of its two forms. An empty one is read as records.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum SearchAnswer {
    /// `items=records`, the default.
    Records(SearchResults),
    /// `items=ids`, the default for the callers in `http.search_ids_for`.
    Ids(Page<String>),
}

/// The records that a search found.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct SearchResults {
    /// The records; those with exactly the text first.
    pub items: Vec<FoundRecord>,
    /// True if there are more than were asked for.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
    /// The processes whose search index is still being built, so that older records may be missing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete: Vec<String>,
}

/// A record that a search found.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FoundRecord {
    /// `kind/key`.
    pub id: String,
    /// The title of its process.
    pub title: String,
    /// Its state in the process.
    pub status: String,
    /// The ending: `completed`, `cancelled` or `failed`; none while it is running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<String>,
    /// The field in which the text was found; none if it is the record's own id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// The value of that field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// The exception that was searched for, if it is open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exception: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_an_answer_are_read_and_written_unchanged() {
        let records = r#"{"items":[{"id":"order/A","title":"Order","status":"new"}],"more":true}"#;
        for (text, has_ids) in
            [(records, false), (r#"{"items":["order/A"]}"#, true), (r#"{"items":[]}"#, false)]
        {
            let answer: SearchAnswer = serde_json::from_str(text).unwrap();
            assert_eq!(matches!(answer, SearchAnswer::Ids(_)), has_ids, "{text}");
            assert_eq!(serde_json::to_string(&answer).unwrap(), text);
        }
    }
}
