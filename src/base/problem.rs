//! Problem documents (RFC 9457): the form of every error answer. The type URIs are stable and link to the documentation.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};

/// The documentation of the problem types. Each type is an anchor there.
pub const TYPES: &str = "https://syncline.dev/problems#";

/// A refused request to the API.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The object does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The request is invalid.
    #[error("{0}")]
    Malformed(String),
    /// The request is not possible in the object's current state.
    #[error("{0}")]
    Conflict(String),
    /// The rights of the integration do not allow it. Names the rule.
    #[error("{0}")]
    Forbidden(String),
    /// The node is full or something is unreachable; retry after some seconds.
    #[error("{what}")]
    Busy {
        /// The resource that is full or unreachable.
        what: String,
        /// Seconds to wait before a retry.
        retry_after: u64,
    },
    /// An internal error; see the log.
    #[error("{0}")]
    Broken(String),
}

/// An error answer.
#[derive(Debug, Clone)]
pub struct HttpProblem {
    status: StatusCode,
    kind: &'static str,
    title: &'static str,
    detail: String,
    retry_after: Option<u64>,
    challenge: Option<&'static str>,
    /// True if the connection is closed after the answer.
    closes: bool,
    /// True if the request had an unknown access token.
    wrong_token: bool,
    is_shed: bool,
    more: Map<String, Value>,
}

/// Marks the answer to an unknown token, which may be a guess. The listener delays and counts these answers.
#[derive(Debug, Clone, Copy)]
pub struct WrongToken;

/// Marks the refusal of a request for which the node has no room. The listener slows down senders that try again too early.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ShedRequest;

impl HttpProblem {
    /// Creates a problem. `kind` is the anchor in the documentation and never changes, `title` is a short summary of it, and `detail`
    /// describes this occurrence.
    pub fn new(
        status: StatusCode,
        kind: &'static str,
        title: &'static str,
        detail: impl Into<String>,
    ) -> Self {
        Self {
            status,
            kind,
            title,
            detail: detail.into(),
            retry_after: None,
            challenge: None,
            closes: false,
            wrong_token: false,
            is_shed: false,
            more: Map::new(),
        }
    }

    /// A request that cannot be read (400). Sending it again does not help.
    pub fn bad_request(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "malformed", "Invalid request", detail)
    }

    /// A request without a valid signature (401). An unknown source gets the same answer, so that nobody can find out which sources exist.
    pub fn not_authenticated() -> Self {
        Self::new(
            StatusCode::UNAUTHORIZED,
            "unauthenticated",
            "Not authenticated",
            "the request is not authentic",
        )
    }

    /// A request that is readable but cannot be processed (422).
    pub fn unprocessable(detail: impl Into<String>) -> Self {
        let title = "The request cannot be processed";
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, "unprocessable", title, detail)
    }

    /// A request for something that does not exist (404).
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not-found", "Not found", detail)
    }

    /// The node is full or too slow; the client should retry after `seconds`.
    pub fn busy(status: StatusCode, seconds: u64, detail: impl Into<String>) -> Self {
        Self::new(status, "busy", "Too busy", detail).retry_after(seconds)
    }

    /// The node is full, and the sender has used up its share (429).
    pub fn shed(seconds: u64, detail: impl Into<String>) -> Self {
        Self { is_shed: true, ..Self::busy(StatusCode::TOO_MANY_REQUESTS, seconds, detail) }
    }

    /// Another node is responsible; the client should retry after `seconds` on a new connection (503).
    pub fn wrong_node(seconds: u64, detail: impl Into<String>) -> Self {
        let title = "Another node is responsible";
        let problem =
            Self::new(StatusCode::SERVICE_UNAVAILABLE, "elsewhere", title, detail).retry_after(seconds);
        Self { closes: true, ..problem }
    }

    /// Adds `Retry-After`, in seconds.
    #[must_use]
    pub fn retry_after(mut self, seconds: u64) -> Self {
        self.retry_after = Some(seconds);
        self
    }

    /// Adds `WWW-Authenticate`, which names the authentication scheme.
    #[must_use]
    pub fn challenge(mut self, scheme: &'static str) -> Self {
        self.challenge = Some(scheme);
        self
    }

    /// Marks the answer with [`WrongToken`].
    #[must_use]
    pub fn mark_wrong_token(mut self) -> Self {
        self.wrong_token = true;
        self
    }

    /// Adds a member to the JSON object.
    #[must_use]
    pub fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.more.insert(key.to_owned(), value.into());
        self
    }

    /// The HTTP status code.
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// The description of this occurrence.
    pub fn detail(&self) -> &str {
        &self.detail
    }
}

/// Chooses the status for a refusal of the operations API.
impl From<Refusal> for HttpProblem {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NotFound(what) => Self::not_found(what),
            Refusal::Malformed(what) => Self::bad_request(what),
            Refusal::Conflict(what) => {
                Self::new(StatusCode::CONFLICT, "conflict", "Not possible in the current state", what)
            }
            Refusal::Forbidden(what) => Self::new(StatusCode::FORBIDDEN, "forbidden", "Not allowed", what),
            // The cause may be a store or an archive that is away, so the title names no load.
            Refusal::Busy { what, retry_after } => Self {
                title: "Not available now",
                ..Self::busy(StatusCode::SERVICE_UNAVAILABLE, retry_after, what)
            },
            Refusal::Broken(what) => {
                Self::new(StatusCode::INTERNAL_SERVER_ERROR, "broken", "Internal error", what)
            }
        }
    }
}

impl IntoResponse for HttpProblem {
    fn into_response(self) -> Response {
        let mut body = json!({
            "type": format!("{TYPES}{}", self.kind),
            "title": self.title,
            "status": self.status.as_u16(),
            "detail": self.detail,
        });
        if let Some(members) = body.as_object_mut() {
            members.extend(self.more);
        }
        let mut response = (self.status, body.to_string()).into_response();
        if self.wrong_token {
            response.extensions_mut().insert(WrongToken);
        }
        if self.is_shed {
            response.extensions_mut().insert(ShedRequest);
        }
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if let Some(seconds) = self.retry_after {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        if let Some(scheme) = self.challenge {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static(scheme));
        }
        if self.closes {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_answer_says_when_to_come_back() {
        let response =
            HttpProblem::busy(StatusCode::TOO_MANY_REQUESTS, 2, "64 messages in flight").into_response();
        assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
        assert_eq!(response.headers()[header::RETRY_AFTER], "2");
        assert_eq!(response.headers()[header::CONTENT_TYPE], "application/problem+json");
    }
}
