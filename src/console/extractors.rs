//! Extractors for requests: the caller, the entity, query parameters and the body. Every mistake gets a precise error.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection};
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use syncline_api::{ExceptionQuery, Principal, RecordQuery};
use syncline_base::config::Role;
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::ConsoleState;
use super::pages::Locale;

const LIMIT_MAX: usize = 1000;
const LIMIT_USUAL: usize = 100;

/// The parameters of a filter for exceptions, for error messages.
pub(super) const FILTER: &str = "kind, class, owner, state, cause, older_than, amount_from, amount_to, assignee, tag, snoozed, source, type, after, limit";

/// A caller with at least the role viewer.
pub(super) struct ViewerAccess;

impl FromRequestParts<ConsoleState> for ViewerAccess {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check(&parts.headers, Role::Viewer).map(|_| Self)
    }
}

/// The name of a caller with at least the role viewer.
pub(super) struct ViewerCaller(pub(super) Principal);

impl FromRequestParts<ConsoleState> for ViewerCaller {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check(&parts.headers, Role::Viewer).map(Self)
    }
}

/// The name of a caller with at least the role operator.
pub(super) struct OperatorCaller(pub(super) Principal);

impl FromRequestParts<ConsoleState> for OperatorCaller {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check(&parts.headers, Role::Operator).map(Self)
    }
}

/// The name of a caller with the role admin.
pub(super) struct AdminCaller(pub(super) Principal);

impl FromRequestParts<ConsoleState> for AdminCaller {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check(&parts.headers, Role::Admin).map(Self)
    }
}

/// The entity in a path `…/{kind}/{key}`. Keys may contain any characters, percent-encoded.
pub(super) struct EntityPath(pub(super) EntityId);

impl<S: Send + Sync> FromRequestParts<S> for EntityPath {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpProblem> {
        let path = Path::<(String, String)>::from_request_parts(parts, state).await;
        let Path((kind, key)) = path.map_err(|rejection| unreadable_path(&rejection))?;
        EntityId::new(&kind, &key).map(Self).map_err(|error| HttpProblem::bad_request(error.to_string()))
    }
}

/// The name in a path with a single parameter.
pub(super) struct NamePath(pub(super) String);

impl<S: Send + Sync> FromRequestParts<S> for NamePath {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpProblem> {
        let path = Path::<String>::from_request_parts(parts, state).await;
        path.map(|Path(name)| Self(name)).map_err(|rejection| unreadable_path(&rejection))
    }
}

fn unreadable_path(rejection: &PathRejection) -> HttpProblem {
    HttpProblem::bad_request(format!("the path cannot be read: {}", rejection.body_text()))
}

/// The query parameters. Take the supported ones, then call [`QueryParams::finish`], which rejects the others.
pub(super) struct QueryParams {
    values: BTreeMap<String, String>,
    /// The problem with a value that a visitor has typed.
    unreadable: Option<HttpProblem>,
}

impl<S: Send + Sync> FromRequestParts<S> for QueryParams {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpProblem> {
        let query = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
        let Query(pairs) = query.map_err(|rejection| HttpProblem::bad_request(rejection.body_text()))?;
        let (mut params, mut unreadable) = (BTreeMap::new(), None);
        for (name, value) in pairs {
            let value = read_localized(&name, value).unwrap_or_else(|problem| {
                unreadable = Some(problem);
                String::new()
            });
            if params.insert(name.clone(), value).is_some() {
                return Err(HttpProblem::bad_request(format!(
                    "the parameter `{name}` is given twice; send it once"
                )));
            }
        }
        Ok(Self { values: params, unreadable })
    }
}

/// Converts an amount or a day that a visitor has typed into a filter to the form of the API.
fn read_localized(name: &str, typed: String) -> Result<String, HttpProblem> {
    let Some(locale) = Locale::find_requested().filter(|_| !typed.trim().is_empty()) else {
        return Ok(typed);
    };
    match name {
        "amount_from" | "amount_to" => locale.read_limit(&typed).map_err(HttpProblem::bad_request),
        "since" | "until" => Ok(locale.read_day(&typed).unwrap_or(typed)),
        _ => Ok(typed),
    }
}

impl QueryParams {
    /// Takes the value of a parameter. An empty one counts as missing, since forms send empty fields.
    pub(super) fn take_text(&mut self, name: &str) -> Option<String> {
        self.values.remove(name).filter(|value| !value.is_empty())
    }

    /// Takes all parameters, for a route whose parameters the integration declares.
    pub(super) fn into_values(self) -> BTreeMap<String, String> {
        self.values
    }

    /// Returns the value of a parameter without taking it.
    pub(super) fn peek(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    pub(super) fn take_limit(&mut self) -> Result<usize, HttpProblem> {
        let Some(text) = self.take_text("limit") else { return Ok(LIMIT_USUAL) };
        let limit = text.parse().ok().filter(|limit| (1..=LIMIT_MAX).contains(limit));
        limit.ok_or_else(|| invalid_parameter("limit", &text, &format!("a number from 1 to {LIMIT_MAX}")))
    }

    /// Takes the filter for records, which the API and the pages share.
    pub(super) fn take_record_query(&mut self, limit: usize) -> Result<RecordQuery, HttpProblem> {
        let age = self.take_text("older_than");
        let unchanged_for = age.map(|text| {
            let read = RecordQuery::parse_age(&text);
            read.map_err(|_odd| invalid_parameter("older_than", &text, "a time, e.g. `2d` or `4h`"))
        });
        Ok(RecordQuery {
            process: self.take_text("process"),
            state: self.take_text("state"),
            unchanged_for: unchanged_for.transpose()?,
            owner: self.take_text("owner"),
            amount_from: self.take_text("amount_from"),
            amount_to: self.take_text("amount_to"),
            after: self.take_text("after"),
            limit,
        })
    }

    /// Takes the filter for exceptions, which the API and the pages share.
    pub(super) fn take_exception_query(&mut self, limit: usize) -> ExceptionQuery {
        ExceptionQuery {
            kind: self.take_text("kind"),
            class: self.take_text("class"),
            source: self.take_text("source"),
            event_type: self.take_text("type"),
            owner: self.take_text("owner"),
            state: self.take_text("state"),
            cause: self.take_text("cause"),
            older_than: self.take_text("older_than"),
            amount_from: self.take_text("amount_from"),
            amount_to: self.take_text("amount_to"),
            assignee: self.take_text("assignee"),
            tag: self.take_text("tag"),
            snoozed: self.take_text("snoozed"),
            after: self.take_text("after"),
            limit: Some(limit),
        }
    }

    /// Takes the number of the first record; 1 if missing.
    pub(super) fn take_from(&mut self) -> Result<u64, HttpProblem> {
        let Some(text) = self.take_text("from") else { return Ok(1) };
        let from = text.parse().ok().filter(|from| *from > 0);
        from.ok_or_else(|| invalid_parameter("from", &text, "the number of a record, 1 or more"))
    }

    /// Takes a number that counts from 1.
    pub(super) fn take_number(&mut self, name: &str) -> Result<Option<u64>, HttpProblem> {
        let read = |text: String| {
            let number = text.parse().ok().filter(|number| *number > 0);
            number.ok_or_else(|| invalid_parameter(name, &text, "a number, 1 or more"))
        };
        self.take_text(name).map(read).transpose()
    }

    /// Rejects parameters that no one has taken. `known` names the supported ones, for the error message.
    pub(super) fn finish(self, known: &str) -> Result<(), HttpProblem> {
        match self.values.keys().next() {
            Some(name) => {
                let name = name.escape_debug();
                Err(HttpProblem::bad_request(format!(
                    "there is no parameter `{name}` here; there are: {known}"
                )))
            }
            None => self.unreadable.map_or(Ok(()), Err),
        }
    }
}

fn invalid_parameter(name: &str, text: &str, wanted: &str) -> HttpProblem {
    HttpProblem::bad_request(format!("the parameter `{name}` is `{}`; write {wanted}", text.escape_debug()))
}

/// A JSON body. Unknown members are rejected.
pub(super) struct JsonBody<T>(pub(super) T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for JsonBody<T> {
    type Rejection = HttpProblem;

    async fn from_request(request: Request, state: &S) -> Result<Self, HttpProblem> {
        let bytes =
            Bytes::from_request(request, state).await.map_err(|rejection| unreadable_body(&rejection))?;
        if bytes.is_empty() {
            return Err(HttpProblem::bad_request("the body is empty; send a JSON object"));
        }
        // serde would fill the fields from a list, in the order of their declaration.
        if bytes.trim_ascii_start().starts_with(b"[") {
            return Err(HttpProblem::bad_request(
                "the body cannot be read: it is a list; send a JSON object",
            ));
        }
        let read =
            serde_json::from_slice(&bytes).or_else(|error| read_with_whole_numbers(&bytes).ok_or(error));
        read.map(Self).map_err(|error| HttpProblem::bad_request(format!("the body cannot be read: {error}")))
    }
}

/// Reads an object with a member such as `7.0`, which JSON Schema counts as an integer and serde does not. Nested data keeps its digits.
fn read_with_whole_numbers<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_slice(bytes).ok()?;
    let mut text = bytes.to_vec();
    for number in members.values().map(|value| value.get()).filter(|value| value.ends_with(".0")) {
        // Replaced in place, so that a member that is given twice stays an error.
        let end = number.as_ptr().addr() - bytes.as_ptr().addr() + number.len();
        text[end - 2..end].fill(b' ');
    }
    serde_json::from_slice(&text).ok()
}

fn unreadable_body(rejection: &BytesRejection) -> HttpProblem {
    match rejection.status() {
        StatusCode::PAYLOAD_TOO_LARGE => {
            let title = "Request too large";
            let detail = format!("the body is longer than {} bytes", super::BODY_MAX);
            HttpProblem::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", title, detail)
        }
        _ => HttpProblem::bad_request(format!("the body cannot be read: {}", rejection.body_text())),
    }
}
