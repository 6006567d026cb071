//! Interprets a system's answer: the contract's rules first, then the HTTP status.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http::header::{CONTENT_ENCODING, CONTENT_TYPE, LOCATION};
use http::{HeaderMap, Method};
use syncline_expr::Scope;
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::definitions::DataType;
use syncline_model::time::Timestamp;
use syncline_model::value::{Oddity, Value};

use crate::contract::formula::{Formula, read_body};
use crate::contract::template::plain_text;
use crate::contract::{
    BodyTemplate, Detail, FormulaTree, Meaning, OperationDef, OutcomeRule, Probe, UNCLEAR_MAX,
};
use crate::http::blobs::choose_format;
use crate::http::wire::{WireResponse, parse_retry_after};
use crate::protocol::KEY_REUSED;

/// Maximum length of the text kept about an attempt, in characters.
const DETAIL_MAX: usize = 500;

const NO_ID: &str = "its `id` is null or empty";

/// The result of one attempt.
#[derive(Debug, Clone, PartialEq)]
pub enum AttemptResult {
    /// The system did it.
    Ok {
        /// The result for the process.
        result: Value,
        /// An explanation; may be empty.
        detail: Arc<str>,
    },
    /// The system rejected it.
    Failed {
        /// An explanation for people.
        detail: Arc<str>,
    },
    /// The system did it, but its answer cannot be read: another try would not help.
    Unreadable {
        /// An explanation for people.
        detail: Arc<str>,
    },
    /// The system did it, but not as the operation expects.
    Unconfirmed(UnconfirmedResult),
    /// The credentials were refused.
    Refused {
        /// An explanation for people.
        detail: Arc<str>,
    },
    /// Another attempt may succeed.
    Retry(RetryAdvice),
}

/// A result that does not meet its operation's `expect`.
#[derive(Debug, Clone, PartialEq)]
pub struct UnconfirmedResult {
    /// The result, which tells a person what exists.
    pub result: Value,
    /// The difference, for people.
    pub detail: Arc<str>,
}

/// The reason and the time for repeating an attempt.
#[derive(Debug, Clone, PartialEq)]
pub struct RetryAdvice {
    /// True if the call may have been applied.
    pub uncertain: bool,
    /// True if the whole connector must slow down.
    pub throttled: bool,
    /// The earliest time for the next attempt, if the system named one.
    pub not_before: Option<Timestamp>,
    /// The time after which a person is asked if all answers are like this one; `None` if the connector's `retry` decides.
    pub patience: Option<Duration>,
    /// An explanation for people.
    pub detail: Arc<str>,
}

/// The result of a probe.
#[derive(Debug, Clone, PartialEq)]
pub enum ProbeResult {
    /// The effect was applied.
    Found(Value),
    /// The effect was not applied.
    Absent,
    /// The effect was applied, but the answer cannot be read.
    Unreadable(Arc<str>),
    /// The credentials were refused.
    Refused(Arc<str>),
    /// The effect was applied, but not as the operation expects.
    Unconfirmed(UnconfirmedResult),
    /// The probe gave no clear answer yet.
    Unknown(RetryAdvice),
}

impl ProbeResult {
    /// Returns the result of an attempt that means the same; `None` if the effect was not applied, so that it is still to be sent.
    pub fn into_attempt(self) -> Option<AttemptResult> {
        Some(match self {
            Self::Found(result) => AttemptResult::Ok { result, detail: Arc::default() },
            Self::Absent => return None,
            Self::Unreadable(detail) => AttemptResult::Unreadable { detail },
            Self::Refused(detail) => AttemptResult::Refused { detail },
            Self::Unconfirmed(unconfirmed) => AttemptResult::Unconfirmed(unconfirmed),
            Self::Unknown(advice) => AttemptResult::Retry(RetryAdvice { uncertain: false, ..advice }),
        })
    }
}

/// The effect that an answer belongs to.
#[derive(Debug, Clone)]
pub struct AnsweredEffect<'a> {
    /// Its input.
    pub input: &'a Value,
    /// Its idempotency key.
    pub key: &'a str,
    /// The number of its attempts so far.
    pub attempts: u32,
    /// The time of the answer.
    pub now: Timestamp,
}

/// An answer as the contract's expressions see it.
struct AnswerView {
    status: Value,
    headers: Value,
    /// The parsed data; text if they cannot be read in the declared format; null if it is empty or was cut, because half an answer must not be read as a whole one.
    body: Value,
    /// The reason why the body is not data; reported when an expression that reads the body fails.
    flaw: Option<String>,
    /// Irregularities in the JSON text, as a sentence; usually empty.
    note: String,
    /// True if the body is a web page although the status reports success: a proxy or a sign-in page answered, not the system.
    is_page: bool,
    /// True if the body is a SOAP fault.
    is_fault: bool,
    /// True if the body should be data and cannot be read.
    is_broken: bool,
    key: Value,
    attempts: Value,
}

impl AnswerView {
    fn new(answer: &WireResponse, format: &BodyFormat, about: &AnsweredEffect<'_>) -> Self {
        let (mut body, mut flaw, mut note) = (Value::Null, None, String::new());
        let mut is_file = false;
        let format = choose_format(format, answer);
        if answer.cut {
            flaw = Some("the answer is longer than `response_max` of its connector".to_owned());
        } else if answer.body.trim_ascii().is_empty() && format.kind != FormatKind::Blob {
            flaw = Some("the answer is empty".to_owned());
        } else {
            match read_body(format, &answer.body, &answer.headers) {
                Ok(read) => {
                    is_file =
                        format.kind == FormatKind::Text && !read.oddities.is_empty() && is_binary(answer);
                    note = read.oddities.iter().map(Oddity::describe).collect::<Vec<_>>().join("; ");
                    body = read.value;
                }
                Err(error) => {
                    is_file = is_binary(answer);
                    flaw = Some(format!("the answer is not {}: {error}", format.kind.name()));
                    body = Value::Text(String::from_utf8_lossy(&answer.body).into());
                }
            }
        }
        if is_file {
            flaw = Some("the answer is a file: write `answer: blob` in the operation to keep it".to_owned());
        }
        syncline_shapes::note_document(&body);
        Self {
            status: Value::Int(i64::from(answer.status)),
            headers: headers_to_value(&answer.headers),
            is_page: is_success(answer.status)
                && format.kind != FormatKind::Text
                && is_web_page(&answer.body),
            is_broken: flaw.is_some()
                && !answer.body.trim_ascii().is_empty()
                && (answer.cut || is_file || !format.is_json() || format.has_blobs() || claims_json(answer)),
            is_fault: format.kind == FormatKind::Soap && body.get("Fault").is_some(),
            body,
            flaw,
            note,
            key: Value::Text(about.key.into()),
            attempts: Value::Int(i64::from(about.attempts)),
        }
    }

    /// Evaluates a condition of the contract. If a web page or a fault came instead of data although the status reports success, only
    /// conditions that read the body or the headers can be true.
    fn meets(&self, when: &Formula, scope: &Scope<'_>) -> Result<bool, String> {
        let looks = |path: &Vec<String>| path.first().is_some_and(|root| root == "body" || root == "headers");
        let is_misleading = self.is_page || (self.is_fault && self.status.as_int().is_some_and(|s| s < 300));
        if is_misleading && !when.expr().references().iter().any(looks) {
            return Ok(false);
        }
        when.holds(scope).map_err(|error| self.explain(error))
    }

    /// Returns the result that `tree` takes from the answer; the whole body without one.
    fn extract_result(&self, tree: Option<&FormulaTree>, scope: &Scope<'_>) -> Result<Value, String> {
        let mut reads_body = tree.is_none();
        if let Some(tree) = tree {
            tree.visit_formulas(&mut |formula, _| {
                let paths = formula.expr().references();
                reads_body |= paths.iter().any(|path| path.first().is_some_and(|root| root == "body"));
            });
        }
        match (&self.flaw, tree) {
            (Some(flaw), _) if self.is_broken && reads_body => Err(flaw.clone()),
            (_, None) => Ok(self.body.clone()),
            (_, Some(tree)) => tree.eval(scope).map_err(|why| self.explain(why)),
        }
    }

    /// Returns the reason why an expression failed: the body's flaw if it has one, otherwise `error`.
    fn explain(&self, error: String) -> String {
        self.flaw.clone().unwrap_or(error)
    }

    fn scope<'a>(&'a self, about: &'a AnsweredEffect<'a>) -> Scope<'a> {
        Scope::new()
            .with("status", &self.status)
            .with("headers", &self.headers)
            .with("body", &self.body)
            .with("input", about.input)
            .with("key", &self.key)
            .with("attempts", &self.attempts)
    }
}

/// Converts headers to a map with lower-case names; several values of one name are joined by `, `.
pub(crate) fn headers_to_value(headers: &HeaderMap) -> Value {
    let mut map: BTreeMap<String, String> = BTreeMap::new();
    for (name, value) in headers {
        let value = String::from_utf8_lossy(value.as_bytes());
        map.entry(name.as_str().to_owned())
            .and_modify(|all| {
                all.push_str(", ");
                all.push_str(&value);
            })
            .or_insert_with(|| value.to_string());
    }
    Value::map(map.into_iter().map(|(name, value)| (name, Value::from(value))))
}

/// Returns true if a body is meant as JSON, unlike the `OK` or `[accepted]` with which some systems confirm a call.
fn claims_json(answer: &WireResponse) -> bool {
    let is_text = answer.headers.get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/"));
    let body = answer.body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&answer.body);
    match body.trim_ascii_start().first() {
        Some(b'{') => true,
        Some(b'[' | b'"') => !is_text,
        // The header is still there only if the body could not be unpacked.
        _ => answer.headers.contains_key(CONTENT_ENCODING),
    }
}

/// Returns true if a body is a file, such as a PDF or an image, which would be damaged as text.
fn is_binary(answer: &WireResponse) -> bool {
    let is_text = answer.headers.get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/"));
    let is_control = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    let has_controls = !is_text && answer.body.iter().any(is_control);
    !answer.headers.contains_key(CONTENT_ENCODING) && (has_controls || answer.body.starts_with(b"%PDF-"))
}

fn is_web_page(body: &[u8]) -> bool {
    let start = body.trim_ascii_start();
    let start = String::from_utf8_lossy(&start[..start.len().min(14)]).to_ascii_lowercase();
    start.starts_with("<!doctype html") || start.starts_with("<html")
}

/// Interprets `answer` for an effect of `operation`.
pub fn classify(
    operation: &OperationDef,
    answer: &WireResponse,
    about: &AnsweredEffect<'_>,
) -> AttemptResult {
    let view = AnswerView::new(answer, &operation.request.answer, about);
    // No outcome may take this for a success, or for a refusal that the process deals with.
    if answer.status == KEY_REUSED && matches!(operation.request.body, BodyTemplate::Sql(_)) {
        let why = view.body.get("error").map_or_default(plain_text);
        let advice = advise_retry(answer, about, &why);
        return AttemptResult::Retry(RetryAdvice {
            uncertain: false,
            patience: Some(Duration::ZERO),
            ..advice
        });
    }
    let (result, detail) = match apply_rules(operation, answer, about, &view) {
        AttemptResult::Ok { result, detail } => (result, detail),
        other => return other,
    };
    let result = match fit_result(operation.returns.as_ref(), result) {
        Ok(result) => result,
        Err(why) => return AttemptResult::Unreadable { detail: describe_unreadable(answer, &why) },
    };
    match find_unmet(&operation.expect, &result, &view, about) {
        None => AttemptResult::Ok { result, detail },
        Some(detail) if operation.is_read => AttemptResult::Failed { detail },
        Some(detail) => AttemptResult::Unconfirmed(UnconfirmedResult { result, detail }),
    }
}

/// Returns the sentence of the first expectation that does not hold, or that the answer has too little to decide.
fn find_unmet(
    expect: &[(Formula, Formula)],
    result: &Value,
    view: &AnswerView,
    about: &AnsweredEffect<'_>,
) -> Option<Arc<str>> {
    expect.iter().find_map(|(that, otherwise)| {
        let scope = view.scope(about).with("result", result);
        Some(clip(&match that.holds(&scope) {
            Ok(true) => return None,
            Ok(false) => that.describe_unmet(otherwise, &scope),
            Err(why) => format!("the answer does not confirm it: {why}"),
        }))
    })
}

/// Converts a result to its type, if it has one. The error says where it does not fit.
pub(crate) fn fit_result(returns: Option<&DataType>, result: Value) -> Result<Value, String> {
    match returns {
        Some(kind) => {
            syncline_shapes::note_declared(&result, kind);
            kind.fit(&result).map_err(|misfit| misfit.below("result").to_string())
        }
        None => Ok(result),
    }
}

fn apply_rules(
    operation: &OperationDef,
    answer: &WireResponse,
    about: &AnsweredEffect<'_>,
    view: &AnswerView,
) -> AttemptResult {
    let scope = view.scope(about);
    for (place, rule) in operation.outcomes.iter().enumerate() {
        match view.meets(&rule.when, &scope) {
            Ok(true) => {
                return match apply_rule(rule, answer, about, view, &scope) {
                    AttemptResult::Unreadable { .. } if operation.is_strict && !view.is_broken => {
                        let why = view.extract_result(rule.result.as_ref(), &scope).err().unwrap_or_default();
                        doubt_answer(answer, about, view, &why)
                    }
                    AttemptResult::Ok { result, .. }
                        if operation.is_strict && lacks_id(rule.result.as_ref(), &result) =>
                    {
                        doubt_answer(answer, about, view, NO_ID)
                    }
                    result => result,
                };
            }
            // With a status of success, a rule that cannot be evaluated might be the one that reports a failure.
            Err(error) if is_success(answer.status) => {
                let text = format!(
                    "answered {}, but outcome {} of the contract cannot be applied{}: {error} ({})",
                    answer.status,
                    place + 1,
                    describe_truncation(answer),
                    plain_text(&view.body),
                );
                let patience = (!view.is_page).then_some(UNCLEAR_MAX);
                return AttemptResult::Retry(RetryAdvice { patience, ..advise_retry(answer, about, &text) });
            }
            Ok(false) | Err(_) => {}
        }
    }
    if view.is_page {
        let text = format!(
            "answered {} with a web page instead of data: is there a proxy, a sign-in or maintenance in between?",
            answer.status
        );
        return retry_after_answer(answer, about, &text, true, false);
    }
    if view.is_fault && matches!(answer.status, 200..=299 | 500) {
        return apply_fault(answer, about, view);
    }
    if operation.is_strict && is_success(answer.status) && !view.is_broken {
        return doubt_answer(answer, about, view, "no outcome matches it");
    }
    let request = &operation.request;
    let needs_body = request.method == Method::GET || !request.answer.is_json() || request.answer.has_blobs();
    if answer.cut && is_success(answer.status) && !needs_body {
        // The status confirms a change, and no outcome asks for more.
        return AttemptResult::Ok {
            result: Value::Null,
            detail: clip(&format!("done{}", describe_truncation(answer))),
        };
    }
    apply_status(answer, about, view)
}

/// Returns true if the `id` of a result is null or empty, and its expression does not provide for that.
fn lacks_id(tree: Option<&FormulaTree>, result: &Value) -> bool {
    let Some(FormulaTree::Map(members)) = tree else { return false };
    let is_demanded = |(name, member): &(String, FormulaTree)| {
        let allows_none =
            |id: &Formula| ["null", "''", "default("].iter().any(|word| id.source().contains(word));
        name == "id" && matches!(member, FormulaTree::Leaf(id) if !allows_none(id))
    };
    let is_none = |id: &Value| id.is_null() || matches!(id.as_text(), Some("" | "null"));
    result.get("id").is_some_and(is_none) && members.iter().any(is_demanded)
}

/// Interprets a 2xx answer that does not have the declared shape. It may be an error, so nobody knows whether the call was applied.
fn doubt_answer(
    answer: &WireResponse,
    about: &AnsweredEffect<'_>,
    view: &AnswerView,
    why: &str,
) -> AttemptResult {
    let text = format!("an unexpected answer ({why}): {}", describe_answer(answer, &view.body));
    AttemptResult::Retry(RetryAdvice { patience: Some(UNCLEAR_MAX), ..advise_retry(answer, about, &text) })
}

/// Interprets a SOAP fault. Only a fault of the server may pass by itself (SOAP 1.1, 4.4.1; SOAP 1.2, 5.4.6); whether anything was applied
/// is then uncertain.
fn apply_fault(answer: &WireResponse, about: &AnsweredEffect<'_>, view: &AnswerView) -> AttemptResult {
    let description = describe_answer(answer, &view.body);
    let code = view.body.path("Fault.code").and_then(Value::as_text).unwrap_or_default();
    if matches!(code, "Server" | "Receiver") {
        return retry_after_answer(answer, about, &description, true, false);
    }
    AttemptResult::Failed { detail: description }
}

fn apply_rule(
    rule: &OutcomeRule,
    answer: &WireResponse,
    about: &AnsweredEffect<'_>,
    view: &AnswerView,
    scope: &Scope<'_>,
) -> AttemptResult {
    let detail = match &rule.detail {
        None => None,
        Some(Detail::Text(text)) => Some(text.clone()),
        Some(Detail::Value(expr)) => {
            expr.eval(scope).ok().filter(|v| *v != Value::Null).map(|v| clip(&plain_text(&v)))
        }
    };
    let description = detail.clone().unwrap_or_else(|| describe_answer(answer, &view.body));
    match rule.is {
        Meaning::Ok => match view.extract_result(rule.result.as_ref(), scope) {
            Ok(result) => AttemptResult::Ok { result, detail: detail.unwrap_or_else(|| clip(&view.note)) },
            Err(why) => AttemptResult::Unreadable { detail: describe_unreadable(answer, &why) },
        },
        Meaning::Failed => AttemptResult::Failed { detail: description },
        Meaning::Reauthenticate => AttemptResult::Refused { detail: description },
        Meaning::Retry => {
            add_wait(rule, retry_after_answer(answer, about, &description, true, false), about, scope)
        }
        Meaning::Unclear | Meaning::Hold => {
            let patience = Some(if rule.is == Meaning::Hold { Duration::ZERO } else { UNCLEAR_MAX });
            let advice = RetryAdvice { patience, ..advise_retry(answer, about, &description) };
            add_wait(rule, AttemptResult::Retry(advice), about, scope)
        }
        Meaning::Busy => {
            add_wait(rule, retry_after_answer(answer, about, &description, false, false), about, scope)
        }
        Meaning::Throttled => {
            add_wait(rule, retry_after_answer(answer, about, &description, false, true), about, scope)
        }
    }
}

fn describe_unreadable(answer: &WireResponse, why: &str) -> Arc<str> {
    clip(&format!(
        "the system did it (status {}), but its answer{} has no result: {why}",
        answer.status,
        describe_truncation(answer)
    ))
}

/// Adds the wait that a rule reads from the answer, unless `Retry-After` gives one.
fn add_wait(
    rule: &OutcomeRule,
    result: AttemptResult,
    about: &AnsweredEffect<'_>,
    scope: &Scope<'_>,
) -> AttemptResult {
    let AttemptResult::Retry(mut retry) = result else { return result };
    if retry.not_before.is_none()
        && let Some(expr) = &rule.wait
        && let Ok(value) = expr.eval(scope)
        && let Ok(seconds) = plain_text(&value).parse::<u64>()
    {
        retry.not_before = Some(about.now.plus(Duration::from_secs(seconds)));
    }
    AttemptResult::Retry(retry)
}

/// Interprets the status if no rule of the contract matched (RFC 9110, 15).
fn apply_status(answer: &WireResponse, about: &AnsweredEffect<'_>, view: &AnswerView) -> AttemptResult {
    let description = describe_answer(answer, &view.body);
    match answer.status {
        200..=299 if view.is_broken => {
            let why = view.flaw.as_deref().unwrap_or_default();
            AttemptResult::Unreadable { detail: describe_unreadable(answer, why) }
        }
        200..=299 => AttemptResult::Ok { result: view.body.clone(), detail: clip(&view.note) },
        300..=399 => {
            let to = answer.headers.get(LOCATION).and_then(|v| v.to_str().ok()).unwrap_or("nowhere");
            // Leave out the query: it may contain secrets.
            let to = to.split('?').next().unwrap_or_default();
            AttemptResult::Failed {
                detail: clip(&format!("answered {} to {to}: redirects are not followed", answer.status)),
            }
        }
        401 => AttemptResult::Refused { detail: description },
        425 => retry_after_answer(answer, about, &description, false, false),
        429 => retry_after_answer(answer, about, &description, false, true),
        408 | 500..=599 => retry_after_answer(answer, about, &description, true, false),
        _ => AttemptResult::Failed { detail: description },
    }
}

fn retry_after_answer(
    answer: &WireResponse,
    about: &AnsweredEffect<'_>,
    description: &str,
    uncertain: bool,
    throttled: bool,
) -> AttemptResult {
    AttemptResult::Retry(RetryAdvice { uncertain, throttled, ..advise_retry(answer, about, description) })
}

/// Returns the advice for a call that may have been applied.
fn advise_retry(answer: &WireResponse, about: &AnsweredEffect<'_>, description: &str) -> RetryAdvice {
    RetryAdvice {
        uncertain: true,
        throttled: false,
        not_before: parse_retry_after(answer, about.now),
        patience: None,
        detail: clip(description),
    }
}

/// Interprets the answer to a probe.
pub fn classify_probe(probe: &Probe, answer: &WireResponse, about: &AnsweredEffect<'_>) -> ProbeResult {
    let view = AnswerView::new(answer, &probe.request.answer, about);
    let scope = view.scope(about);
    let holds = |expr: &Formula| view.meets(expr, &scope).unwrap_or(false);
    if let Some(rule) = probe.refusals.iter().find(|rule| is_success(answer.status) && holds(&rule.when)) {
        let advice = match apply_rule(rule, answer, about, &view, &scope) {
            AttemptResult::Refused { detail } => return ProbeResult::Refused(detail),
            AttemptResult::Retry(advice) => advice,
            AttemptResult::Failed { detail } => advise_retry(answer, about, &detail),
            _ => unreachable!("a refusal is no success"),
        };
        return ProbeResult::Unknown(RetryAdvice {
            detail: clip(&format!("the probe was answered with an error: {}", advice.detail)),
            patience: advice.patience.or_else(|| advice.uncertain.then_some(UNCLEAR_MAX)),
            ..advice
        });
    }
    if holds(&probe.found) {
        let result = view.extract_result(probe.result.as_ref(), &scope);
        if probe.is_strict && result.as_ref().is_ok_and(|result| lacks_id(probe.result.as_ref(), result)) {
            let text = format!(
                "an unexpected answer to the probe ({NO_ID}): {}",
                describe_answer(answer, &view.body)
            );
            return ProbeResult::Unknown(RetryAdvice {
                patience: Some(UNCLEAR_MAX),
                ..advise_retry(answer, about, &text)
            });
        }
        return match result.and_then(|result| fit_result(probe.returns.as_ref(), result)) {
            Ok(result) => match find_unmet(&probe.expect, &result, &view, about) {
                None => ProbeResult::Found(result),
                Some(detail) => ProbeResult::Unconfirmed(UnconfirmedResult { result, detail }),
            },
            Err(why) => ProbeResult::Unreadable(describe_unreadable(answer, &why)),
        };
    }
    if holds(&probe.absent) {
        return ProbeResult::Absent;
    }
    let description = describe_answer(answer, &view.body);
    if answer.status == 401 {
        return ProbeResult::Refused(description);
    }
    if probe.pending.as_ref().is_some_and(holds) {
        let text = format!("the system is still working on it: {description}");
        return ProbeResult::Unknown(advise_retry(answer, about, &text));
    }
    let is_outage = view.is_page || matches!(answer.status, 408 | 425 | 429 | 500..=599);
    let text = format!("the answer to the probe means neither found nor absent: {description}");
    ProbeResult::Unknown(RetryAdvice {
        throttled: answer.status == 429,
        patience: (!is_outage).then_some(UNCLEAR_MAX),
        ..advise_retry(answer, about, &text)
    })
}

/// Describes an answer: its status and the start of its body.
fn describe_answer(answer: &WireResponse, body: &Value) -> Arc<str> {
    let fault = |part: &str| body.get("Fault")?.get(part)?.as_text();
    let text = match body {
        Value::Null => String::new(),
        _ if fault("code").is_some() && fault("text").is_some() => {
            format!(": {}: {}", fault("code").unwrap_or_default(), fault("text").unwrap_or_default())
        }
        body => format!(": {}", plain_text(body)),
    };
    clip(&format!("answered {}{}{text}", answer.status, describe_truncation(answer)))
}

fn describe_truncation(answer: &WireResponse) -> &'static str {
    if answer.cut { " (cut at `response_max`)" } else { "" }
}

fn is_success(status: u16) -> bool {
    (200..300).contains(&status)
}

/// Returns at most `DETAIL_MAX` characters of `text`, on one line.
pub fn clip(text: &str) -> Arc<str> {
    let mut chars = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let mut kept: String = chars.by_ref().take(DETAIL_MAX).collect();
    if chars.next().is_some() {
        kept.push('…');
    }
    kept.into()
}

/// Returns the word for the result of an attempt.
pub fn outcome_label(attempt_result: &AttemptResult) -> &'static str {
    match attempt_result {
        AttemptResult::Ok { .. } => "ok",
        AttemptResult::Failed { .. } => "failed",
        AttemptResult::Unreadable { .. } => "unreadable",
        AttemptResult::Unconfirmed(_) => "unconfirmed",
        AttemptResult::Refused { .. } => "refused",
        AttemptResult::Retry(retry) if retry.throttled => "throttled",
        AttemptResult::Retry(retry) if retry.uncertain => "uncertain",
        AttemptResult::Retry(_) => "busy",
    }
}
