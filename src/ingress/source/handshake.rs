//! Answers the handshakes by which senders verify an endpoint before their first message, as declared in the preset or source.
//!
//! Handshakes may be unauthenticated. The caller gets no more than the file declares: every condition must match, and any echoed part of the
//! request is short, is text or JSON, and is never a page that a browser would run.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderName, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use serde::{Deserialize, Deserializer};
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;
use syncline_base::braces::{TemplatePiece, split_template};
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::value::Value;

mod named;

pub(crate) use named::{NamedHandshake, SOAP_ACK};

use crate::identify::pointer::Pointer;
use crate::verify::{AllowedAddress, Verifier};

/// Maximum length of a body that is read for a handshake, in bytes.
const BODY_MAX: usize = 16 << 10;

/// Maximum length of a value that is sent back, in bytes.
const ECHO_MAX: usize = 1_024;

/// Stands for a secret in a condition.
const SECRET: &str = "{secret}";

/// A handshake: the request to recognise, and its answer.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `when` and `answer`")]
pub struct HandshakeRule {
    /// The requests that ask this.
    pub when: HandshakeQuestion,
    /// The answer.
    #[serde(default)]
    pub answer: HandshakeAnswer,
}

/// Conditions for a request, all of which must hold. A value is a text, `"*"` for any, or `"{secret}"` for a secret with `only: handshake`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `method`, `signed`, `query`, `headers` or `body`")]
pub struct HandshakeQuestion {
    /// The method.
    #[serde(default)]
    pub method: HandshakeMethod,
    /// The required authentication.
    #[serde(default)]
    pub signed: Signedness,
    /// Parameters of the query.
    #[serde(default)]
    pub query: BTreeMap<String, String>,
    /// Headers.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// Values of a JSON body or a form, by pointer.
    #[serde(default)]
    pub body: BTreeMap<String, String>,
}

impl HandshakeRule {
    /// Returns true if the sender proves with a secret that it may ask.
    pub fn needs_secret(&self) -> bool {
        let HandshakeQuestion { query, headers, body, .. } = &self.when;
        [query, headers, body].into_iter().flat_map(BTreeMap::values).any(|value| value == SECRET)
    }
}

/// The HTTP methods of handshakes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum HandshakeMethod {
    /// GET. Such a request is never signed.
    Get,
    /// OPTIONS. Such a request is never signed.
    Options,
    /// POST, like messages.
    #[default]
    Post,
}

/// The authentication that a handshake requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Signedness {
    /// The request must be signed: `true`.
    #[default]
    Required,
    /// The request is not signed: `false`. Authentic requests are messages.
    Missing,
    /// The request may be signed or not: `any`.
    Any,
}

impl<'de> Deserialize<'de> for Signedness {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Written {
            Is(bool),
            Word(String),
        }
        match Written::deserialize(from) {
            Ok(Written::Is(true)) => Ok(Self::Required),
            Ok(Written::Is(false)) => Ok(Self::Missing),
            Ok(Written::Word(word)) if word == "any" => Ok(Self::Any),
            _ => Err(serde::de::Error::custom("this is not known, expected `true`, `false` or `any`")),
        }
    }
}

/// The configured answer to a handshake. Texts may have `{query:NAME}`, `{header:NAME}` and `{json:/POINTER}`, and a header `{challenge:NAME}`: the answer
/// of Standard Webhooks to the challenge in that header.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `status`, `headers`, `body` or `confirm`")]
pub struct HandshakeAnswer {
    /// The status.
    #[serde(default = "ok")]
    pub status: u16,
    /// Headers.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// A text is sent as `text/plain`, a map as JSON.
    #[serde(default)]
    pub body: Option<AnswerBody>,
    /// An address to call before the answer, for authentic requests only.
    #[serde(default)]
    pub confirm: Option<ConfirmRule>,
}

impl Default for HandshakeAnswer {
    fn default() -> Self {
        Self { status: ok(), headers: BTreeMap::new(), body: None, confirm: None }
    }
}

fn ok() -> u16 {
    200
}

/// The body of an answer.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(untagged, expecting = "this is not the body of an answer, expected a text, or a map of texts")]
pub enum AnswerBody {
    /// Plain text.
    Text(String),
    /// A JSON object.
    Members(BTreeMap<String, String>),
}

/// An address by whose call a subscription is confirmed.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map with `address` and `allowed`")]
pub struct ConfirmRule {
    /// The address, e.g. `{json:/SubscribeURL}`.
    pub address: String,
    /// The beginnings that it may have, e.g. `https://sns.*.amazonaws.com/`.
    pub allowed: Vec<String>,
}

/// Deserializes rules, or the name of a handshake; `none` is an empty list.
pub(crate) fn rules<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<HandshakeRule>, D::Error> {
    struct Rules;

    impl<'de> serde::de::Visitor<'de> for Rules {
        type Value = Vec<HandshakeRule>;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("a list of `{when: …, answer: …}`, or `none`; a preset such as `cloudevents` has those of its sender")
        }

        fn visit_str<E: serde::de::Error>(self, word: &str) -> Result<Self::Value, E> {
            if word == "none" {
                Ok(Vec::new())
            } else if let Some(named) = NamedHandshake::find(word) {
                Ok(named.to_rules())
            } else {
                Err(E::invalid_value(serde::de::Unexpected::Str(word), &self))
            }
        }

        fn visit_seq<A: serde::de::SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
            let mut rules = Vec::new();
            while let Some(rule) = items.next_element()? {
                rules.push(rule);
            }
            Ok(rules)
        }
    }

    from.deserialize_any(Rules)
}

/// A request that may be a handshake.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HandshakeRequest<'r> {
    pub(crate) method: &'r Method,
    pub(crate) query: &'r str,
    pub(crate) headers: &'r HeaderMap,
    pub(crate) body: &'r [u8],
    pub(crate) is_authentic: bool,
    /// In milliseconds since the Unix epoch.
    pub(crate) now: i64,
}

/// The answer to a handshake.
#[derive(Debug)]
pub(crate) struct HandshakeReply {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
    /// The address to call first.
    pub(crate) confirm: Option<String>,
}

/// The compiled handshakes of a source.
#[derive(Debug, Clone, Default)]
pub(crate) struct Handshakes(Vec<CompiledRule>);

#[derive(Debug, Clone)]
struct CompiledRule {
    method: Method,
    signed: Signedness,
    conditions: Vec<(HandshakeField, ExpectedValue)>,
    status: StatusCode,
    headers: Vec<(HeaderName, AnswerText)>,
    body: CompiledBody,
    confirm: Option<(AnswerText, Vec<AllowedAddress>)>,
}

#[derive(Debug, Clone)]
enum CompiledBody {
    Empty,
    Text(AnswerText),
    Members(Vec<(String, AnswerText)>),
}

#[derive(Debug, Clone)]
enum HandshakeField {
    Query(String),
    Header(HeaderName),
    Body(Pointer),
}

#[derive(Debug, Clone)]
enum ExpectedValue {
    Any,
    Exactly(String),
    Secret,
}

type AnswerText = Vec<AnswerPart>;

#[derive(Debug, Clone)]
enum AnswerPart {
    Text(String),
    Value(HandshakeField),
    Challenge(HeaderName),
}

impl Handshakes {
    /// Compiles rules and reports every mistake.
    pub(crate) fn compile(rules: &[HandshakeRule], mistakes: &mut Vec<String>) -> Self {
        let compile = |(index, rule): (usize, &HandshakeRule)| {
            let mut found = Vec::new();
            let compiled = CompiledRule::compile(rule, &mut found);
            mistakes.extend(
                found
                    .iter()
                    .map(|mistake| mistake.replacen("`handshake`", &format!("`handshake.{index}`"), 1)),
            );
            compiled
        };
        Self(rules.iter().enumerate().filter_map(compile).collect())
    }

    /// Returns the answer of the first rule that fits, if the request is a handshake.
    pub(crate) fn answer(
        &self,
        asked: HandshakeRequest<'_>,
        verifier: &Verifier,
        tokens: &[[u8; 32]],
    ) -> Option<HandshakeReply> {
        if self.0.is_empty() {
            return None;
        }
        let values = HandshakeValues { asked, body: OnceCell::new() };
        self.0
            .iter()
            .filter(|rule| rule.fits(&values, tokens))
            .find_map(|rule| rule.build_reply(&values, verifier))
    }
}

impl CompiledRule {
    fn compile(rule: &HandshakeRule, mistakes: &mut Vec<String>) -> Option<Self> {
        let before = mistakes.len();
        check(rule, mistakes);
        let when = &rule.when;
        let mut places: Vec<_> =
            when.query.iter().map(|(name, value)| (HandshakeField::Query(name.clone()), value)).collect();
        for (name, value) in &when.headers {
            places.extend(parse_header(name, mistakes).map(|name| (HandshakeField::Header(name), value)));
        }
        for (pointer, value) in &when.body {
            match pointer.parse() {
                Ok(pointer) => places.push((HandshakeField::Body(pointer), value)),
                Err(mistake) => mistakes.push(format!("`handshake`: {mistake}")),
            }
        }
        let conditions =
            places.into_iter().map(|(place, value)| (place, ExpectedValue::parse(value))).collect();
        let answer = &rule.answer;
        let body = match &answer.body {
            None => CompiledBody::Empty,
            Some(AnswerBody::Text(body)) => CompiledBody::Text(parse_answer(body, mistakes)),
            Some(AnswerBody::Members(members)) => {
                let member =
                    |(name, value): (&String, &String)| (name.clone(), parse_answer(value, mistakes));
                CompiledBody::Members(members.iter().map(member).collect())
            }
        };
        let mut headers = Vec::new();
        for (name, value) in &answer.headers {
            let value = parse_answer(value, mistakes);
            headers.extend(parse_header(name, mistakes).map(|name| (name, value)));
        }
        let confirm = answer
            .confirm
            .as_ref()
            .map(|rule| (parse_answer(&rule.address, mistakes), compile_allowed(rule, mistakes)));
        let status = StatusCode::from_u16(answer.status).ok()?;
        let method = match when.method {
            HandshakeMethod::Get => Method::GET,
            HandshakeMethod::Options => Method::OPTIONS,
            HandshakeMethod::Post => Method::POST,
        };
        (mistakes.len() == before).then_some(Self {
            method,
            signed: when.signed,
            conditions,
            status,
            headers,
            body,
            confirm,
        })
    }

    fn fits(&self, values: &HandshakeValues<'_>, tokens: &[[u8; 32]]) -> bool {
        let is_authentic = values.asked.is_authentic;
        let is_signed = match self.signed {
            Signedness::Required => is_authentic,
            Signedness::Missing => !is_authentic,
            Signedness::Any => true,
        };
        is_signed
            && *values.asked.method == self.method
            && self.conditions.iter().all(|(place, expected)| values.may_have(place, expected))
            && self.conditions.iter().all(|(place, expected)| {
                values.get(place).is_some_and(|value| match expected {
                    ExpectedValue::Any => !value.is_empty(),
                    ExpectedValue::Exactly(text) => value == *text,
                    ExpectedValue::Secret => {
                        let hash: [u8; 32] = Sha256::digest(&value).into();
                        tokens.iter().fold(false, |found, token| found | bool::from(token.ct_eq(&hash)))
                    }
                })
            })
    }

    /// Builds the answer. Returns `None` if a value that it needs is missing or must not be sent back.
    fn build_reply(&self, values: &HandshakeValues<'_>, verifier: &Verifier) -> Option<HandshakeReply> {
        let text = |parts: &AnswerText| values.write(parts, verifier);
        let mut headers = HeaderMap::new();
        for (name, value) in &self.headers {
            headers.insert(name, HeaderValue::from_str(&text(value)?).ok()?);
        }
        let (content_type, body) = match &self.body {
            CompiledBody::Empty => (None, Vec::new()),
            CompiledBody::Text(parts) => (Some("text/plain; charset=utf-8"), text(parts)?.into_bytes()),
            CompiledBody::Members(members) => {
                let members = members.iter().map(|(name, value)| Some((name.clone(), text(value)?.into())));
                let object: serde_json::Map<_, _> = members.collect::<Option<_>>()?;
                (Some("application/json"), serde_json::Value::Object(object).to_string().into_bytes())
            }
        };
        if let Some(content_type) = content_type {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
            headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
            headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        }
        let confirm = match &self.confirm {
            None => None,
            Some((address, allowed)) => {
                let url = text(address)?;
                Some(url).filter(|url| allowed.iter().any(|allowed| allowed.covers(url))).map(Some)?
            }
        };
        Some(HandshakeReply { status: self.status, headers, body, confirm })
    }
}

/// The values of a request. The body is parsed only if a rule reads it.
struct HandshakeValues<'r> {
    asked: HandshakeRequest<'r>,
    body: OnceCell<Value>,
}

impl HandshakeValues<'_> {
    /// Returns false if a body surely lacks an expected value. Most messages are no handshakes, and need not be parsed to know it.
    fn may_have(&self, place: &HandshakeField, expected: &ExpectedValue) -> bool {
        match (place, expected) {
            (HandshakeField::Body(_), _) if self.asked.body.len() > BODY_MAX => false,
            (HandshakeField::Body(_), ExpectedValue::Exactly(text))
                if text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') =>
            {
                std::str::from_utf8(self.asked.body).is_ok_and(|body| body.contains(text.as_str()))
            }
            _ => true,
        }
    }

    fn get(&self, place: &HandshakeField) -> Option<String> {
        match place {
            HandshakeField::Query(name) => find_parameter(self.asked.query, name),
            HandshakeField::Header(name) => {
                let mut values = self.asked.headers.get_all(name).iter();
                let value = values.next()?.to_str().ok()?.to_owned();
                values.next().is_none().then_some(value)
            }
            HandshakeField::Body(pointer) => {
                pointer.find_parsed_scalar(self.body.get_or_init(|| self.read_body()))
            }
        }
    }

    fn read_body(&self) -> Value {
        let body = self.asked.body;
        if body.len() > BODY_MAX {
            return Value::Null;
        }
        let content_type = self.asked.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let is_form = content_type.is_some_and(|text| text.starts_with("application/x-www-form-urlencoded"));
        let read = if is_form {
            BodyFormat::of(FormatKind::Form).read(body, BODY_MAX, None).ok().map(|read| read.value)
        } else {
            Value::from_json(body, BODY_MAX).ok()
        };
        read.unwrap_or_default()
    }

    fn write(&self, parts: &AnswerText, verifier: &Verifier) -> Option<String> {
        let mut text = String::new();
        for part in parts {
            match part {
                AnswerPart::Text(own) => text.push_str(own),
                AnswerPart::Value(place) => {
                    let value = self.get(place)?;
                    if value.len() > ECHO_MAX || value.chars().any(char::is_control) {
                        return None;
                    }
                    text.push_str(&value);
                }
                AnswerPart::Challenge(name) => {
                    let challenge = self
                        .get(&HandshakeField::Header(name.clone()))
                        .filter(|text| text.len() <= ECHO_MAX)?;
                    text.push_str(&verifier.answer_challenge(&challenge, self.asked.now)?);
                }
            }
        }
        Some(text)
    }
}

impl ExpectedValue {
    fn parse(text: &str) -> Self {
        match text {
            "*" => Self::Any,
            SECRET => Self::Secret,
            text => Self::Exactly(text.to_owned()),
        }
    }
}

/// Returns the decoded value of a query parameter that is there once.
fn find_parameter(query: &str, name: &str) -> Option<String> {
    let decode = |text: &str| {
        let spaced = text.replace('+', " ");
        percent_encoding::percent_decode_str(&spaced).decode_utf8().ok().map(String::from)
    };
    let pairs = query.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut found = pairs.filter(|(key, _)| decode(key).as_deref() == Some(name));
    let (_, value) = found.next()?;
    if found.next().is_some() { None } else { decode(value) }
}

fn parse_header(name: &str, mistakes: &mut Vec<String>) -> Option<HeaderName> {
    let header = name.parse().ok();
    if header.is_none() {
        mistakes.push(format!("`handshake`: {name:?} is not a header's name; correct it"));
    }
    header
}

fn compile_allowed(rule: &ConfirmRule, mistakes: &mut Vec<String>) -> Vec<AllowedAddress> {
    if rule.allowed.is_empty() {
        mistakes.push("`handshake`: `confirm.allowed` is empty; list the sender's addresses, e.g. https://api.vendor.example/".to_owned());
    }
    let compile = |text: &String| {
        AllowedAddress::compile(text)
            .map_err(|mistake| mistakes.push(format!("`handshake`: `confirm.allowed`: {mistake}")))
            .ok()
    };
    rule.allowed.iter().filter_map(compile).collect()
}

/// Checks that a rule cannot acknowledge messages that were not stored.
fn check(rule: &HandshakeRule, mistakes: &mut Vec<String>) {
    let (when, answer) = (&rule.when, &rule.answer);
    let mut wrong = |mistake: &str| mistakes.push(format!("`handshake`: {mistake}"));
    let is_success = (200..300).contains(&answer.status);
    if when.method != HandshakeMethod::Post && when.signed != Signedness::Missing {
        wrong("only POST is ever signed, so nobody would be answered; write `signed: false`");
    }
    if is_success && when.query.is_empty() && when.headers.is_empty() && when.body.is_empty() {
        wrong(
            "a rule without conditions would acknowledge every request, and its messages would be lost; say what the sender asks by, e.g. `when: {headers: {x-challenge: \"*\"}}`",
        );
    }
    if !is_success && !(400..600).contains(&answer.status) {
        wrong("the status of an answer is 200 to 299, or an error from 400 on; senders follow no redirects");
    }
    if answer.confirm.as_ref().is_some_and(|confirm| !confirm.address.contains('{')) {
        wrong(
            "the address to confirm is not a value of the request; write e.g. `address: \"{json:/SubscribeURL}\"`",
        );
    }
    if answer.confirm.is_some() && when.signed != Signedness::Required {
        wrong("strangers must not make this node call an address; remove `confirm`, or `signed`");
    }
}

/// Parses a text of an answer.
fn parse_answer(text: &str, mistakes: &mut Vec<String>) -> AnswerText {
    let Some(pieces) = split_template(text) else {
        mistakes
            .push(format!("`handshake`: a brace in {text:?} has no partner; write {{{{ or }}}} for a brace"));
        return Vec::new();
    };
    let parse_field = |field: &str| match field.split_once(':')? {
        ("query", name) if !name.is_empty() => {
            Some(AnswerPart::Value(HandshakeField::Query(name.to_owned())))
        }
        ("header", name) => name.parse().ok().map(|name| AnswerPart::Value(HandshakeField::Header(name))),
        ("json", pointer) => {
            pointer.parse().ok().map(|pointer| AnswerPart::Value(HandshakeField::Body(pointer)))
        }
        ("challenge", name) => name.parse().ok().map(AnswerPart::Challenge),
        _ => None,
    };
    let parts = pieces.into_iter().filter_map(|piece| match piece {
        TemplatePiece::Text(text) => Some(AnswerPart::Text(text)),
        TemplatePiece::Field(field) => parse_field(field).or_else(|| {
            mistakes.push(format!("`handshake`: the field {{{field}}} is not known; there are {{query:NAME}}, {{header:NAME}}, {{json:/POINTER}} and {{challenge:HEADER}}"));
            None
        }),
    });
    parts.collect()
}
