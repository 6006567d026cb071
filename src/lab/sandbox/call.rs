//! The requests that a simulated system receives, and its answers.

use std::collections::BTreeMap;
use std::time::Duration;

use http::{HeaderMap, Method};
use percent_encoding::percent_decode_str;
use sha2::{Digest as _, Sha256};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

/// Headers that may contain an idempotency key. The last one belongs to no vendor: connectors send it where the vendor has none, so
/// that the ledger can detect repetitions.
const KEY_HEADERS: [&str; 2] = ["idempotency-key", "x-request-id"];

/// Returns the SHA-256 of `bytes` in hexadecimal digits.
pub fn digest(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

/// A request to a simulated system.
#[derive(Debug, Clone)]
pub struct VendorCall {
    /// The method.
    pub method: Method,
    /// The path below the system, split and decoded.
    pub path: Vec<String>,
    /// The parameters of the query, decoded.
    pub query: BTreeMap<String, String>,
    /// The headers.
    pub headers: HeaderMap,
    /// The body; null if there is none or it is not JSON.
    pub body: Value,
    /// The body as received.
    pub raw: Vec<u8>,
    /// When it arrived.
    pub at: Timestamp,
}

impl VendorCall {
    /// Takes `path` and `query` as received, still encoded.
    pub fn new(
        method: Method,
        path: &str,
        query: &str,
        headers: HeaderMap,
        raw: Vec<u8>,
        at: Timestamp,
    ) -> Self {
        let decode =
            |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
        let path = path.split('/').filter(|part| !part.is_empty());
        let path = path.map(|part| percent_decode_str(part).decode_utf8_lossy().into_owned()).collect();
        let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        let query = pairs.map(|(name, value)| (decode(name), decode(value))).collect();
        let body = Value::from_json(&raw, raw.len()).unwrap_or_default();
        Self { method, path, query, headers, body, raw, at }
    }

    /// Returns the parts of the path, for pattern matching.
    pub fn parts(&self) -> Vec<&str> {
        self.path.iter().map(String::as_str).collect()
    }

    /// Returns the idempotency key.
    pub fn key(&self) -> Option<String> {
        KEY_HEADERS.iter().find_map(|name| self.header(name)).map(str::to_owned)
    }

    /// Returns the value of a header, if it is text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Returns the text at a dotted path of the body; a number counts as text. `None` if it is missing or empty.
    pub fn text(&self, path: &str) -> Option<String> {
        let found = self.body.path(path).filter(|value| !value.is_null())?;
        Some(found.to_plain_text()).filter(|text| !text.is_empty())
    }
}

/// An answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VendorReply {
    /// The HTTP status.
    pub status: u16,
    /// The headers.
    pub headers: Vec<(&'static str, String)>,
    /// JSON, or empty.
    pub body: String,
}

impl VendorReply {
    /// Returns an answer without a body.
    pub fn empty(status: u16) -> Self {
        Self { status, headers: Vec::new(), body: String::new() }
    }

    /// Returns an answer with a JSON body.
    #[expect(clippy::needless_pass_by_value, reason = "called with `json!(..)`")]
    pub fn json(status: u16, body: serde_json::Value) -> Self {
        Self { status, headers: Vec::new(), body: body.to_string() }
    }

    /// Returns an answer with a JSON body whose numbers are exact.
    #[expect(clippy::needless_pass_by_value, reason = "called with a value made on the spot")]
    pub fn exact(status: u16, body: Value) -> Self {
        Self { status, headers: Vec::new(), body: body.to_json() }
    }

    /// Adds a header.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }
}

/// An operation of a simulated system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VendorOperation {
    /// Its name, as connectors use it.
    pub name: &'static str,
    /// The effect of a repetition.
    pub kind: RepeatBehaviour,
}

/// The effect of repeating a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepeatBehaviour {
    /// Changes nothing.
    Read,
    /// Idempotent by nature: the request states the desired result.
    Natural,
    /// Idempotent by key: a repeated key gets the first answer. Without a key it is applied again.
    Keyed,
    /// Not idempotent: it is applied again, because the system ignores keys.
    Blind,
    /// Issues a token.
    Token,
}

/// The result of a request.
#[derive(Debug)]
pub struct VendorOutcome {
    /// The answer.
    pub reply: VendorReply,
    /// The change, if the request made one.
    pub change: Option<VendorChange>,
}

/// An applied change.
#[derive(Debug, Default)]
pub struct VendorChange {
    /// The subject, e.g. an order number.
    pub reference: String,
    /// True if the state is different from before.
    pub altered: bool,
    /// A description of what went wrong, if the change breaks a business rule.
    pub violation: Option<String>,
    /// The reference of a deferred action. The sandbox passes it to [`System::run_deferred`] after the usual delay.
    pub deferred: Option<String>,
}

impl VendorOutcome {
    /// Returns a result without a change.
    pub fn without_change(reply: VendorReply) -> Self {
        Self { reply, change: None }
    }

    /// Returns a result with an applied change.
    pub fn with_change(reply: VendorReply, reference: impl Into<String>) -> Self {
        let change = VendorChange { reference: reference.into(), altered: true, ..VendorChange::default() };
        Self { reply, change: Some(change) }
    }

    /// Sets whether the state is different from before.
    #[must_use]
    pub fn with_altered(mut self, altered: bool) -> Self {
        if let Some(change) = &mut self.change {
            change.altered = altered;
        }
        self
    }

    /// Adds a violation, if any.
    #[must_use]
    pub fn with_violation(mut self, what: Option<String>) -> Self {
        if let Some(change) = &mut self.change {
            change.violation = what;
        }
        self
    }
}

/// How a system remembers idempotency keys.
#[derive(Debug, Clone, Copy, Default)]
pub struct KeyRetention {
    /// How long it remembers them; `None` for ever.
    pub kept: Option<Duration>,
    /// True if it also remembers rejections and repeats them.
    pub refusals: bool,
    /// True if it answers 409 while another request with the same key is in progress.
    pub busy: bool,
}

/// The records of a system: fields by kind of record and external id.
pub type RecordSet = BTreeMap<&'static str, BTreeMap<String, Value>>;

/// A simulated system: its state and its API.
pub trait System: std::fmt::Debug + Send {
    /// Returns the operation of a call, or `None` if there is no such operation.
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation>;
    /// Checks the credentials. The error is the answer to send.
    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply>;
    /// Performs an operation.
    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome;
    /// Returns an error in the vendor's format.
    fn refuse(&self, status: u16, why: &str) -> VendorReply;
    /// Returns how the system remembers idempotency keys.
    fn memory(&self) -> KeyRetention {
        KeyRetention::default()
    }
    /// Returns all records, to compare them with the expected ones.
    fn all_records(&self) -> RecordSet;
    /// Revokes the access token of this call.
    fn revoke_token(&mut self, _call: &VendorCall) {}
    /// Changes the first record of the page that this call has listed.
    fn shift_pages(&mut self, _call: &VendorCall) {}
    /// Runs a deferred action. Returns the body of its webhook, if it sends one.
    fn run_deferred(&mut self, _reference: &str, _at: Timestamp) -> Option<serde_json::Value> {
        None
    }
}

/// Simulated systems by name, each with the function that creates it.
pub type SystemList = &'static [(&'static str, fn() -> Box<dyn System>)];
