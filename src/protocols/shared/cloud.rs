//! The parts that the queues of cloud providers share, which are reached by HTTP APIs. Every call is signed like any other call of
//! its connector.
//!
//! The few requests to SQS, SNS and Pub/Sub are our own. The providers' SDKs would bring many crates, and their own sign-in, renewal and
//! handling of addresses instead of those that all connectors share.

pub(crate) mod reader;
#[cfg(test)]
mod tests;

use std::time::Duration;

use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue};
use serde_json::{Value as Json, json};
use syncline_connector::http::wire::{WireError, WireResponse};
use syncline_connector::protocol::{ApiCall, ApiCaller, PublishCall};

/// A message to publish.
pub(crate) struct OutgoingMessage<'a> {
    /// The queue or topic.
    pub(crate) destination: String,
    /// Messages with one key keep their order; empty for none.
    pub(crate) key: String,
    pub(crate) attributes: Vec<(String, String)>,
    pub(crate) body: &'a [u8],
}

impl<'a> From<&'a PublishCall> for OutgoingMessage<'a> {
    fn from(message: &'a PublishCall) -> Self {
        // AWS refuses attributes without a value.
        let headers = message.headers.iter().filter(|(_, value)| !value.is_empty());
        let attributes = headers
            .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
        let (destination, key) = (message.destination.clone(), message.key.clone());
        Self { destination, key, attributes: attributes.collect(), body: &message.body }
    }
}

/// An error of a provider's API.
pub(crate) struct ApiRefusal {
    /// 401 if the connector lacks a right, 429 if it must slow down, else as answered.
    pub(crate) status: u16,
    /// The provider's name for the error.
    pub(crate) code: String,
    /// The provider's explanation. It may repeat data, so it is never logged.
    pub(crate) text: String,
}

/// Reads the errors of one provider.
type ReadRefusal = fn(&WireResponse) -> ApiRefusal;

/// Rewrites the answer to a message, in which the provider has named its `id`, so that its status means what it means elsewhere.
pub(crate) fn rewrite_answer(
    answer: WireResponse,
    id: Option<String>,
    read_refusal: ReadRefusal,
) -> WireResponse {
    let (status, body) = match (answer.status, id) {
        (200..=299, Some(id)) => (200, json!({"id": id})),
        (200..=299, None) => (502, json!({"error": "the answer has no id of the message"})),
        _ => {
            let refusal = read_refusal(&answer);
            (refusal.status, json!({"code": refusal.code, "error": refusal.text}))
        }
    };
    let mut headers = answer.headers;
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    WireResponse { status, headers, body: body.to_string().into(), cut: false }
}

/// Makes the calls that read a queue.
#[derive(Debug)]
pub(crate) struct ApiClient {
    /// The address of the connector.
    pub(crate) base: String,
    pub(crate) caller: ApiCaller,
    pub(crate) read_refusal: ReadRefusal,
}

impl ApiClient {
    /// Makes a call that may take `wait` longer than others.
    pub(crate) async fn call(&self, call: ApiCall, wait: Duration) -> Result<Json, WireError> {
        let answer = self.caller.send(&call, wait).await?;
        match answer.status {
            200..=299 if answer.body.is_empty() => Ok(Json::Null),
            200..=299 => {
                let unreadable = |_error| WireError::Lost("the answer is not JSON".to_owned());
                serde_json::from_slice(&answer.body).map_err(unreadable)
            }
            status => {
                Err(WireError::Unsent(format!("answered {status} {}", (self.read_refusal)(&answer).code)))
            }
        }
    }
}

/// Parses JSON; null if it is none.
pub(crate) fn parse_json(bytes: &[u8]) -> Json {
    serde_json::from_slice(bytes).unwrap_or_default()
}

/// Adds an attribute as a header unless there is one of that name. Its name is in lower case, with `-` for characters that headers lack.
pub(crate) fn add_header(headers: &mut HeaderMap, name: &str, value: &Json) {
    let fit =
        |c: char| if c.is_ascii_alphanumeric() || "_.".contains(c) { c.to_ascii_lowercase() } else { '-' };
    let name = HeaderName::try_from(name.chars().map(fit).collect::<String>());
    let value =
        value.as_str().filter(|text| !text.is_empty()).map(|text| HeaderValue::from_bytes(text.as_bytes()));
    if let (Ok(name), Some(Ok(value))) = (name, value)
        && !headers.contains_key(&name)
    {
        // Fails only if there are tens of thousands.
        let _ = headers.try_insert(name, value);
    }
}
