//! Parses JSON: exactly if Syncline has written it, tolerantly if another system has.

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use syncline_model::value::{JsonError, ParsedBody, Value};

/// Parses JSON that Syncline has written, exactly. Returns `None` if it is invalid.
pub(crate) fn from_json(bytes: &[u8]) -> Option<Value> {
    Value::from_json(bytes, bytes.len()).ok()
}

/// Parses another system's answer as JSON, and tolerates common irregularities.
pub(crate) fn read_json(bytes: &[u8], headers: &HeaderMap) -> Result<ParsedBody, JsonError> {
    let content_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    Value::read_json(bytes, bytes.len(), content_type)
}
