//! Request templates, and how a request is built for an effect.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use reqwest::Url;
use secrecy::ExposeSecret as _;
use syncline_expr::Scope;
use syncline_formats::{BodyFormat, FormatKind, MemberOrder};
use syncline_model::builtin::blob::BlobRef;
use syncline_model::definitions::{DataType, ValueOutline};
use syncline_model::value::{Entries, Value};

use super::body_secrets::{BodySecrets, insert_secrets};
use super::content::{CallContent, FolderTemplate, RouteTemplate, SqlTemplate};
use super::encoding::EncodedBody;
use super::formula::{Formula, to_json};
use super::mail::MailTemplate;
use crate::http::encode::{encode, encode_form};

/// A request template whose varying parts are expressions over `input`, `key` and `correlation_id`.
#[derive(Debug, Clone, Default)]
pub struct RequestTemplate {
    /// Method.
    pub method: Method,
    /// Path after the base URL.
    pub path: Vec<PathPiece>,
    /// The destination of a message, which has no path; `None` for other calls.
    pub route: Option<RouteTemplate>,
    /// An address that the system gave, such as that of the next page. If it has a value, it replaces path and query.
    pub follow: Option<Formula>,
    /// Query parameters. A list repeats its name.
    pub query: Vec<(String, FormulaTree)>,
    /// Headers.
    pub headers: Vec<(HeaderName, FormulaTree)>,
    /// Body.
    pub body: BodyTemplate,
    /// The format of the answer.
    pub answer: Arc<BodyFormat>,
    /// True if a file is written without a temporary name.
    pub is_in_place: bool,
}

/// A part of a path.
#[derive(Debug, Clone)]
pub enum PathPiece {
    /// Literal text.
    Text(String),
    /// A value, percent-encoded.
    Value(Formula),
}

/// A template for a request's body.
#[derive(Debug, Clone, Default)]
pub enum BodyTemplate {
    /// No body.
    #[default]
    None,
    /// JSON, or a text or a file as it is.
    Json(FormulaTree),
    /// A declared format.
    Formatted(Box<FormattedBody>),
    /// `application/x-www-form-urlencoded`. A list repeats its name.
    Form(Vec<(String, FormulaTree)>),
    /// A text in Base64, sent as the bytes that it stands for.
    Base64(FormulaTree),
    /// Avro or Protobuf. It is built as JSON, which the caller converts.
    Encoded(Box<EncodedBody>),
    /// A mail.
    Mail(Box<MailTemplate>),
    /// Statements for a database with their parameters.
    Sql(Box<SqlTemplate>),
    /// A look at a watched folder or mailbox.
    Folder(Box<FolderTemplate>),
}

/// A body in a declared format.
#[derive(Debug, Clone)]
pub struct FormattedBody {
    /// The format.
    pub format: BodyFormat,
    /// The content.
    pub tree: FormulaTree,
    /// The order of its members as written in the file.
    pub order: MemberOrder,
}

/// A tree of expressions that produces a body or a result.
#[derive(Debug, Clone)]
pub enum FormulaTree {
    /// A literal number, boolean or null.
    Literal(Value),
    /// The value of an expression.
    Leaf(Formula),
    /// A map.
    Map(Vec<(String, FormulaTree)>),
    /// A list.
    List(Vec<FormulaTree>),
    /// A member that is left out if something it needs is absent or null.
    Optional(Box<FormulaTree>),
}

/// A request without base URL and credentials.
#[derive(Debug, Clone)]
pub struct RelativeRequest {
    pub(crate) method: Method,
    /// Path and query after the base URL.
    pub target: String,
    /// The address that the system gave instead.
    pub(crate) follow: Option<String>,
    /// Headers.
    pub headers: HeaderMap,
    /// Body; empty for none.
    pub body: Bytes,
    /// The files of the body, each with the offset at which it is inserted.
    pub(crate) blobs: Vec<(usize, BlobRef)>,
    pub(crate) content: CallContent,
}

impl RelativeRequest {
    /// Returns the whole URL. An address that the system gave is followed only on the same server, because the credentials go with it.
    pub(crate) fn url(&self, base: &str) -> Result<String, String> {
        let own = format!("{base}{}", self.target);
        let Some(address) = &self.follow else { return Ok(own) };
        let wrong = |error| format!("follow: the address is not a URL: {error}");
        let own = Url::parse(&own).map_err(wrong)?;
        let followed = own.join(address).map_err(wrong)?;
        if followed.origin() != own.origin()
            || !followed.username().is_empty()
            || followed.password().is_some()
        {
            return Err(format!(
                "follow: the address leads away from {}",
                own.origin().ascii_serialization()
            ));
        }
        Ok(followed.into())
    }
}

impl RequestTemplate {
    /// Builds the request. The error says which part has no value, and why.
    pub fn build(&self, scope: &Scope<'_>, secrets: &BodySecrets) -> Result<RelativeRequest, String> {
        let mut headers = self.build_headers(scope)?;
        let mut blobs = Vec::new();
        let mut content = if self.is_in_place { CallContent::FileInPlace } else { CallContent::Request };
        let body = match &self.body {
            BodyTemplate::None => Bytes::new(),
            BodyTemplate::Json(tree) => {
                let mut value = tree.eval(scope).map_err(|why| format!("body: {why}"))?;
                insert_secrets(secrets, FormatKind::Json, &mut value, &mut MemberOrder::default())?;
                if let Value::Text(text) = value {
                    set_default_type(&mut headers, "text/plain; charset=utf-8");
                    Bytes::copy_from_slice(text.as_bytes())
                } else if let Some(file) = BlobRef::from_value(&value) {
                    set_default_type(&mut headers, file.content_type());
                    blobs.push((0, file));
                    Bytes::new()
                } else {
                    set_default_type(&mut headers, "application/json");
                    Bytes::from(to_json(&value))
                }
            }
            BodyTemplate::Formatted(body) => {
                let FormattedBody { format, tree, order } = &**body;
                let mut value = tree.eval(scope).map_err(|why| format!("body: {why}"))?;
                let mut order = Cow::Borrowed(order);
                if !secrets.is_empty() {
                    insert_secrets(secrets, format.kind, &mut value, order.to_mut())?;
                }
                let body = format.write_outline(&value, &order).map_err(|why| format!("body: {why}"))?;
                match &body.blobs[..] {
                    [(_, file)] if body.bytes.is_empty() => {
                        set_default_type(&mut headers, file.content_type());
                    }
                    _ => set_default_type(&mut headers, &format.content_type_of(&body.bytes)),
                }
                blobs = body.blobs;
                Bytes::from(body.bytes)
            }
            BodyTemplate::Form(fields) => {
                set_default_type(&mut headers, "application/x-www-form-urlencoded");
                Bytes::from(build_pairs(fields, secrets, scope, "form")?)
            }
            BodyTemplate::Base64(tree) => {
                let value = tree.eval(scope).map_err(|why| format!("base64: {why}"))?;
                set_default_type(&mut headers, "application/octet-stream");
                Bytes::from(decode_base64(&value)?)
            }
            BodyTemplate::Encoded(body) => {
                match body.tree.eval(scope).map_err(|why| format!("body: {why}"))? {
                    Value::Null => Bytes::new(),
                    value => Bytes::from(to_json(&value)),
                }
            }
            BodyTemplate::Sql(call) => {
                content = call.build(scope)?;
                Bytes::new()
            }
            BodyTemplate::Folder(folder) => {
                set_default_type(&mut headers, "application/json");
                content = folder.build(scope)?;
                Bytes::new()
            }
            BodyTemplate::Mail(mail) => {
                set_default_type(&mut headers, "application/json");
                content = CallContent::Mail(mail.build(scope)?);
                Bytes::new()
            }
        };
        if let Some(route) = &self.route {
            content = route.build(scope)?;
        }
        let (method, target) = (self.method.clone(), self.build_target(scope)?);
        Ok(RelativeRequest {
            method,
            target,
            follow: self.eval_follow_url(scope)?,
            headers,
            body,
            blobs,
            content,
        })
    }

    /// Returns false if the body has no place for the secrets of `auth.body`. `are_items`: all their paths begin with an index.
    pub(crate) fn accepts_secrets(&self, are_items: bool) -> bool {
        use FormatKind::{Form, Json, Multipart, Soap, Xml};
        match &self.body {
            BodyTemplate::None | BodyTemplate::Form(_) => true,
            BodyTemplate::Json(FormulaTree::List(_)) => are_items,
            BodyTemplate::Json(tree) => !matches!(tree, FormulaTree::Literal(_)),
            BodyTemplate::Formatted(body) => matches!(body.format.kind, Json | Form | Multipart | Xml | Soap),
            BodyTemplate::Base64(_)
            | BodyTemplate::Encoded(_)
            | BodyTemplate::Mail(_)
            | BodyTemplate::Folder(_)
            | BodyTemplate::Sql(_) => false,
        }
    }

    /// Returns true if an expression may read the member `base64` of a file, which must then be loaded first.
    pub(crate) fn reads_base64(&self) -> bool {
        let mut reads = false;
        self.visit_formulas(&mut |formula, _| reads |= formula.source().contains("base64"));
        reads
    }

    fn eval_follow_url(&self, scope: &Scope<'_>) -> Result<Option<String>, String> {
        let Some(expr) = &self.follow else { return Ok(None) };
        if expr.expr().references().iter().any(|path| scope.lacks(path)) {
            return Ok(None);
        }
        match expr.eval(scope).map_err(|why| format!("follow: {why}"))? {
            Value::Null => Ok(None),
            Value::Text(address) => Ok(Some(address.to_string()).filter(|address| !address.is_empty())),
            _ => Err(format!("follow: `{}` gives no text", expr.source())),
        }
    }

    /// Calls `see` for every expression in the template, with true if it is optional.
    pub fn visit_formulas(&self, see: &mut dyn FnMut(&Formula, bool)) {
        let route = self.route.iter().flat_map(|route| route.destination.iter().chain(&route.key));
        for piece in self.path.iter().chain(route) {
            if let PathPiece::Value(formula) = piece {
                see(formula, false);
            }
        }
        self.follow.iter().for_each(|address| see(address, true));
        self.query.iter().for_each(|(_, value)| value.visit_formulas(see));
        self.headers.iter().for_each(|(_, value)| value.visit_formulas(see));
        match &self.body {
            BodyTemplate::None => {}
            BodyTemplate::Json(tree) | BodyTemplate::Base64(tree) => {
                tree.visit_formulas(see);
            }
            BodyTemplate::Formatted(body) => body.tree.visit_formulas(see),
            BodyTemplate::Form(fields) => fields.iter().for_each(|(_, value)| value.visit_formulas(see)),
            BodyTemplate::Encoded(body) => body.tree.visit_formulas(see),
            BodyTemplate::Mail(mail) => mail.visit_formulas(see),
            BodyTemplate::Sql(call) => call.visit_formulas(see),
            BodyTemplate::Folder(folder) => see(&folder.cursor, false),
        }
    }

    fn build_target(&self, scope: &Scope<'_>) -> Result<String, String> {
        let mut target = join_pieces(&self.path, scope, encode)?;
        if !self.query.is_empty() {
            let query = build_pairs(&self.query, &[], scope, "query")?;
            if !query.is_empty() {
                let _ = write!(target, "?{query}");
            }
        }
        Ok(target)
    }

    fn build_headers(&self, scope: &Scope<'_>) -> Result<HeaderMap, String> {
        let mut headers = HeaderMap::new();
        for (name, value) in &self.headers {
            let value = value.eval_entry(scope).map_err(|why| format!("header {name}: {why}"))?;
            let Some(value) = value else { continue };
            let text = to_text(&value).ok_or_else(|| format!("header {name}: {NO_TEXT}"))?;
            let Ok(value) = HeaderValue::from_str(&text) else {
                return Err(format!("header {name}: the value has a character that headers may not have"));
            };
            headers.insert(HeaderName::clone(name), value);
        }
        Ok(headers)
    }
}

impl FormulaTree {
    /// Calls `see` for every expression, with true if it is optional.
    pub(crate) fn visit_formulas(&self, see: &mut dyn FnMut(&Formula, bool)) {
        match self {
            Self::Literal(_) => {}
            Self::Leaf(formula) => see(formula, false),
            Self::Map(parts) => parts.iter().for_each(|(_, part)| part.visit_formulas(see)),
            Self::List(parts) => parts.iter().for_each(|part| part.visit_formulas(see)),
            Self::Optional(part) => part.visit_formulas(&mut |formula, _| see(formula, true)),
        }
    }

    /// Returns the order of all members as written.
    pub(crate) fn order(&self) -> MemberOrder {
        match self {
            Self::Literal(_) | Self::Leaf(_) => MemberOrder::default(),
            Self::Map(parts) => {
                MemberOrder(parts.iter().map(|(name, part)| (name.as_str().into(), part.order())).collect())
            }
            // The items are elements of one name, so the first one with members stands for all.
            Self::List(parts) => {
                parts.iter().map(Self::order).find(|order| !order.0.is_empty()).unwrap_or_default()
            }
            Self::Optional(part) => part.order(),
        }
    }

    /// Returns the structure of its value, as far as it is known without data.
    pub(crate) fn outline(&self) -> ValueOutline {
        match self {
            Self::Literal(value) => ValueOutline::Of(DataType::of(value).unwrap_or_default()),
            Self::Leaf(formula) => ValueOutline::Of(formula.expr().data_type()),
            Self::Map(parts) => ValueOutline::Map(
                parts
                    .iter()
                    .map(|(name, part)| (name.clone(), matches!(part, Self::Optional(_)), part.outline()))
                    .collect(),
            ),
            Self::List(parts) => ValueOutline::List(parts.iter().map(Self::outline).collect()),
            Self::Optional(part) => part.outline(),
        }
    }

    /// Returns the names of the tree's members; `None` if an expression produces the whole value.
    pub fn names(&self) -> Option<impl Iterator<Item = &str>> {
        let Self::Map(parts) = self else { return None };
        Some(parts.iter().map(|(name, _)| name.as_str()))
    }

    /// Evaluates the tree. The error says which part has no value, and why.
    pub(crate) fn eval(&self, scope: &Scope<'_>) -> Result<Value, String> {
        match self {
            Self::Literal(value) => Ok(value.clone()),
            Self::Leaf(expr) => expr.eval(scope),
            Self::Map(parts) => {
                let mut made = Entries::new();
                for (name, part) in parts {
                    if let Some(value) = part.eval_entry(scope).map_err(|why| format!("{name}: {why}"))? {
                        made.insert(name.as_str().into(), value);
                    }
                }
                Ok(Value::Map(Arc::new(made)))
            }
            Self::List(parts) => {
                let made: Result<_, String> = parts.iter().map(|part| part.eval(scope)).collect();
                Ok(Value::List(Arc::new(made?)))
            }
            Self::Optional(part) => part.eval(scope),
        }
    }

    /// Evaluates a member; `None` if it is left out.
    pub(crate) fn eval_entry(&self, scope: &Scope<'_>) -> Result<Option<Value>, String> {
        let Self::Optional(part) = self else { return self.eval(scope).map(Some) };
        let mut is_absent = false;
        part.visit_formulas(&mut |formula, _| {
            syncline_expr::trace::note_reader(formula.expr());
            is_absent |= formula.expr().references().iter().any(|path| scope.lacks(path));
        });
        if is_absent {
            return Ok(None);
        }
        part.eval(scope).map(|value| (!value.is_null()).then_some(value))
    }
}

/// Marks a request as a structured `CloudEvent` if its body is the whole event, unless the operation names a type itself.
pub(crate) fn mark_structured(template: &RequestTemplate, request: &mut RelativeRequest) {
    let is_whole =
        matches!(&template.body, BodyTemplate::Json(FormulaTree::Leaf(body)) if body.source() == "input");
    if is_whole && !template.headers.iter().any(|(name, _)| name == CONTENT_TYPE) {
        request.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/cloudevents+json"));
    }
}

/// Joins the pieces of a path or a name. `write` converts each value.
pub(super) fn join_pieces(
    pieces: &[PathPiece],
    scope: &Scope<'_>,
    write: fn(&str) -> String,
) -> Result<String, String> {
    let mut target = String::new();
    for piece in pieces {
        match piece {
            PathPiece::Text(text) => target.push_str(text),
            PathPiece::Value(expr) => {
                let text = eval_text(expr, scope).map_err(|why| format!("path: {why}"))?;
                // An empty segment would address the whole collection, and dots a parent path.
                if text.is_empty() || text == "." || text == ".." {
                    return Err(format!(
                        "path: `{}` is {text:?}, which is not a valid path segment",
                        expr.source()
                    ));
                }
                target.push_str(&write(&text));
            }
        }
    }
    Ok(target)
}

fn decode_base64(value: &Value) -> Result<Vec<u8>, String> {
    let text = value.as_text().ok_or("base64: it is no text")?;
    let text: Vec<u8> = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
    STANDARD.decode(text).map_err(|_error| "base64: it is not Base64".to_owned())
}

fn set_default_type(headers: &mut HeaderMap, media: &str) {
    let value = || HeaderValue::from_str(media).expect("a content type is visible ASCII");
    headers.entry(CONTENT_TYPE).or_insert_with(value);
}

fn build_pairs(
    fields: &[(String, FormulaTree)],
    secrets: &BodySecrets,
    scope: &Scope<'_>,
    what: &str,
) -> Result<String, String> {
    let mut made = Vec::with_capacity(fields.len());
    for (name, value) in fields {
        let value = value.eval_entry(scope).map_err(|why| format!("{what} {name}: {why}"))?;
        if let Some(value) = value {
            add_pairs(name, &value, &mut made).ok_or_else(|| format!("{what} {name}: {NO_TEXT}"))?;
        }
    }
    made.retain(|(name, _)| secrets.iter().all(|(secret, _)| secret != name));
    let secrets = secrets.iter().map(|(name, secret)| (name.as_str(), secret.expose_secret()));
    Ok(encode_form(made.iter().map(|(name, text)| (name.as_str(), text.as_str())).chain(secrets)))
}

/// Adds a value under its name: a list repeats it, and members of a map get brackets. Returns `None` if a part is no text.
fn add_pairs(name: &str, value: &Value, pairs: &mut Vec<(String, String)>) -> Option<()> {
    match value {
        Value::Map(members) => {
            for (member, value) in &**members {
                add_pairs(&format!("{name}[{member}]"), value, pairs)?;
            }
        }
        Value::List(items) => {
            for item in &**items {
                pairs.push((name.to_owned(), to_text(item)?));
            }
        }
        value => pairs.push((name.to_owned(), to_text(value)?)),
    }
    Some(())
}

/// The reason why a value has no place in a path, a query or a header.
const NO_TEXT: &str = "it is no text, number or truth value";

/// Evaluates an expression as text for a path.
fn eval_text(expr: &Formula, scope: &Scope<'_>) -> Result<String, String> {
    to_text(&expr.eval(scope)?).ok_or_else(|| format!("`{}`: {NO_TEXT}", expr.source()))
}

/// Converts a value to text for a path, a query or a header. Returns `None` for null, lists and maps.
fn to_text(value: &Value) -> Option<String> {
    let is_plain = !matches!(value, Value::Null | Value::List(_) | Value::Map(_));
    is_plain.then(|| plain_text(value))
}

/// Converts a value to text: text without quotes, everything else as JSON.
pub(crate) fn plain_text(value: &Value) -> String {
    match value {
        Value::Text(text) => text.to_string(),
        value => to_json(value),
    }
}

#[cfg(test)]
mod tests;
