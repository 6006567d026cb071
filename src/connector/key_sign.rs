//! Finds the signs of a refused key in an answer that is no 401. Pure.
//!
//! A sign is only a suspicion: a 403 may as well mean that one operation lacks a right. The outbox decides, since it sees all calls.

use http::header::LOCATION;
use syncline_model::value::Value;

use crate::classify::AttemptResult;
use crate::contract::OutcomeRule;
use crate::http::wire::WireResponse;

/// The number of bytes of a body that are searched.
const SEARCHED_MAX: usize = 64 << 10;

/// An error in a 2xx answer begins within this many bytes. Ordinary answers are thus not parsed again.
const ERROR_WITHIN: usize = 200;

/// Words that are about nothing but the caller's key.
const CLEAR_WORDS: [&str; 12] = [
    "unauthenticated",
    "not authenticated",
    "not authed",
    "invalid auth",
    "invalid api key",
    "api key not valid",
    "invalid access token",
    "invalid credentials",
    "bad credentials",
    "invalid session id",
    "invalid login",
    "token revoked",
];

/// Words that may also be about a right, or about a customer's card.
const VAGUE_WORDS: [&str; 8] = [
    "unauthorized",
    "forbidden",
    "access denied",
    "invalid token",
    "token expired",
    "expired token",
    "session expired",
    "authentication failed",
];

/// Words in the address of a page for signing in.
const LOGIN_WORDS: [&str; 9] =
    ["login", "log in", "logon", "signin", "sign in", "sso", "auth", "authorize", "oauth"];

/// Texts of an outcome that name no particular error.
const GENERAL_TEXTS: [&str; 5] = ["error", "errors", "failed", "failure", "fault"];

/// How strongly an answer suggests that the key is refused, the weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum KeySign {
    /// The connector's outcomes provide for such an answer, as the failure of one call.
    Foreseen,
    /// The answer fits a refused key, and a missing right as well.
    Suspected,
    /// The answer says so.
    Stated,
}

/// Returns the sign in an answer that `rules` have classified as `result`.
pub fn find_key_sign(
    rules: &[OutcomeRule],
    answer: &WireResponse,
    result: &AttemptResult,
) -> Option<KeySign> {
    let (is_failed, is_ok) = match result {
        AttemptResult::Refused { .. } => return Some(KeySign::Stated),
        AttemptResult::Retry(advice) if advice.patience.is_none() => return None,
        AttemptResult::Failed { .. } => (true, false),
        AttemptResult::Ok { .. } | AttemptResult::Unconfirmed(_) => (false, true),
        AttemptResult::Retry(_) | AttemptResult::Unreadable { .. } => (false, false),
    };
    let sign = match answer.status {
        200..=299 => read_error_of_success(answer, is_failed)?,
        _ if is_ok => return None,
        300..=399 => {
            let to = answer.headers.get(LOCATION)?.to_str().ok()?.split('?').next()?;
            has_any(&to_words(to), &LOGIN_WORDS).then_some(KeySign::Stated)?
        }
        400 | 403 | 500 => {
            let words = to_words(&read_start(answer));
            match answer.status {
                _ if has_any(&words, &CLEAR_WORDS) => KeySign::Stated,
                403 if rules.iter().any(|rule| rule.when.source().contains("403")) => KeySign::Foreseen,
                403 => KeySign::Suspected,
                _ => (is_failed && has_any(&words, &VAGUE_WORDS)).then_some(KeySign::Foreseen)?,
            }
        }
        _ => return None,
    };
    let body = read_start(answer);
    (!rules.iter().any(|rule| names_error(rule.when.source(), &body))).then_some(sign)
}

/// Returns true if an answer is a web page that asks for a password.
pub fn is_login_page(answer: &WireResponse) -> bool {
    answer.body.trim_ascii_start().starts_with(b"<")
        && to_words(&read_start(answer)).contains(" type password ")
}

/// Reads a 2xx answer that has an error and no data, as GraphQL, JSON-RPC and Slack send it.
fn read_error_of_success(answer: &WireResponse, is_failed: bool) -> Option<KeySign> {
    let start = &answer.body[..answer.body.len().min(ERROR_WITHIN)];
    start.windows(6).find(|bytes| *bytes == b"\"error")?;
    let body = Value::from_json(&answer.body, SEARCHED_MAX).ok()?;
    let has_data = |data: &Value| {
        data.as_map().map_or_else(|| !data.is_null(), |all| all.values().any(|one| !one.is_null()))
    };
    if ["data", "result", "id"].into_iter().any(|name| {
        // The `id` of JSON-RPC is that of the request.
        body.get(name).is_some_and(has_data) && (name != "id" || body.get("jsonrpc").is_none())
    }) {
        return None;
    }
    let words = to_words(&body.get("error").or_else(|| body.get("errors"))?.to_json());
    match (has_any(&words, &CLEAR_WORDS), has_any(&words, &VAGUE_WORDS)) {
        (true, _) => Some(KeySign::Stated),
        (_, true) if is_failed => Some(KeySign::Foreseen),
        // GraphQL also reports `errors` without data if a change was made, and a part of its result is forbidden.
        (_, true) if body.get("error").is_some() => Some(KeySign::Suspected),
        _ => None,
    }
}

/// Returns true if a condition quotes a text that `body` has as a value. Its author then knows what this error means.
fn names_error(condition: &str, body: &str) -> bool {
    let mut texts = condition.split(['\'', '"']).skip(1).step_by(2);
    texts.any(|text| {
        text.len() > 3
            && !GENERAL_TEXTS.iter().any(|general| text.eq_ignore_ascii_case(general))
            && body.match_indices(text).any(|(at, _)| !body[at + text.len()..].starts_with("\":"))
    })
}

fn read_start(answer: &WireResponse) -> std::borrow::Cow<'_, str> {
    String::from_utf8_lossy(&answer.body[..answer.body.len().min(SEARCHED_MAX)])
}

/// Returns the words of a text in lower case, each between spaces. `AccessDenied` and `ACCESS_DENIED` give the same.
fn to_words(text: &str) -> String {
    let (mut words, mut before) = (" ".to_owned(), ' ');
    for letter in text.chars().chain([' ']) {
        let is_part = letter.is_ascii_alphabetic();
        if (!is_part || (letter.is_ascii_uppercase() && before.is_ascii_lowercase())) && !words.ends_with(' ')
        {
            words.push(' ');
        }
        words.extend(is_part.then(|| letter.to_ascii_lowercase()));
        before = letter;
    }
    words
}

fn has_any(words: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| words.contains(&format!(" {phrase} ")))
}
