//! The schema gate: checks an authenticated message against its schema, then maps it to canonical messages.
//!
//! Nothing is dropped and nothing is guessed. A message that does not pass gets a reason, written for the person who will fix it, and the
//! caller keeps it whole.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use jsonschema::PatternOptions;
use syncline_base::opaque::Opaque;
use syncline_expr::rule::describe_breach;
use syncline_expr::{Expr, ExprError, LazyValue, LazyVariable, Scope};
use syncline_formats as format;
use syncline_formats::schema::{self, Schema, UnsupportedPart};
use syncline_model::builtin::letter::Letter;
use syncline_model::document::{Place, Problem, Reader};
use syncline_model::envelope::{Body, Command, Envelope, Event, Evidence};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::drift::{self, DriftLog, DriftPolicy, SchemaDrift, Shape};
use crate::source::versions::{self, describe_with_fix};
use crate::source::{MessageRule, SendRule, SourceDef};

mod instance;
mod items;
mod variables;

use items::{ItemExpansion, ItemTally};

/// Maximum bytes of evidence that the messages of one request store together.
const EVIDENCE_MAX: usize = 8 << 20;

/// Maximum backtracking steps of a schema's pattern in one text; beyond that, the text does not match. Only patterns with look-around or
/// back references backtrack.
const BACKTRACKS_MAX: usize = 10_000;

/// A message of a request, verified and identified.
#[derive(Clone)]
pub struct ReceivedMessage<'r> {
    /// The sender's id.
    pub id: &'r str,
    /// The deduplication key: equal for two deliveries of one message.
    pub dedupe: &'r str,
    /// The sender's type.
    pub event_type: &'r str,
    /// The sender's name, see [`sender`](syncline_model::people::sender): that of the source, or of a person who sends in its name.
    pub sender: &'r Arc<str>,
    /// The body.
    pub body: &'r Value,
    /// The request, with each list around the message replaced by the item that contains it. `None` if nothing surrounds the body.
    pub outer: Option<&'r dyn LazyValue>,
    /// The request's headers, lower-case, as a map.
    pub headers: &'r dyn LazyValue,
    /// The time of receipt.
    pub at: Timestamp,
    /// Trace context as received.
    pub traceparent: Option<Arc<str>>,
    /// True if the body's format has no types and cannot mark a list of one item, as XML. The body is then converted to fit its schema.
    pub is_untyped: bool,
    /// The bytes as received.
    pub evidence: Evidence,
}

impl std::fmt::Debug for ReceivedMessage<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ReceivedMessage")
            .field("id", &self.id)
            .field("event_type", &self.event_type)
            .finish_non_exhaustive()
    }
}

/// The reason why an authenticated message cannot be delivered. The message is kept whole in quarantine.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GateError {
    /// The type is not configured for the source.
    #[error(
        "source `{source_name}` has no message type `{event_type}`: add it to config/sources/{source_name}.yaml, under `messages`, or under `ignore` if nobody needs it"
    )]
    Type {
        /// The source.
        source_name: String,
        /// The type.
        event_type: String,
    },
    /// The version has no schema.
    #[error("`{event_type}` has no schema version {version}; known: {known}")]
    Version {
        /// The type.
        event_type: String,
        /// The version that the message has.
        version: String,
        /// The configured versions.
        known: String,
    },
    /// The message breaks its schema.
    #[error("`{event_type}` does not match its schema {schema}: {problems}")]
    Schema {
        /// The type.
        event_type: String,
        /// The schema's file.
        schema: String,
        /// The first five problems.
        problems: String,
        /// The differences from the schema.
        drift: Vec<SchemaDrift>,
    },
    /// The mapping failed.
    #[error("`{event_type}` cannot be mapped: {problem}")]
    Mapping {
        /// The type.
        event_type: String,
        /// The expression that failed, the reason, and the fix.
        problem: String,
    },
    /// Some items of the message's lists could not be mapped; the others were delivered.
    #[error("{failed} items of `{event_type}` cannot be mapped: {problems}")]
    Items {
        /// The type.
        event_type: String,
        /// The number of items that failed.
        failed: usize,
        /// The first five, each with the reason.
        problems: String,
    },
    /// The key does not name an entity.
    #[error("`{event_type}` cannot be assigned to an entity: {problem}")]
    Key {
        /// The type.
        event_type: String,
        /// The problem with the key.
        problem: String,
    },
}

impl GateError {
    /// Returns the problem without the type of the message.
    fn problem(&self) -> String {
        match self {
            Self::Mapping { problem, .. } | Self::Key { problem, .. } => problem.clone(),
            other => other.to_string(),
        }
    }
}

/// The compiled schemas of all sources, by file, and the drift recorded against them.
#[derive(Debug, Default)]
pub struct Schemas {
    compiled: BTreeMap<String, CompiledSchema>,
    book: DriftLog,
}

/// A compiled schema: the validator for messages, the model to compare versions with, and the fields it declares.
#[derive(Debug)]
struct CompiledSchema {
    validator: Opaque<jsonschema::Validator<instance::BorrowedJson>>,
    model: Schema,
    outside: Vec<UnsupportedPart>,
    shape: Shape,
}

impl Schemas {
    /// Compiles a schema and stores it as `key`. Mistakes are reported to `reader`, with `file` as their place.
    pub fn add(&mut self, key: &str, text: &str, file: &str, reader: &Reader) {
        let schema = match serde_json::from_str(text) {
            Ok(schema) => schema,
            Err(error) => {
                let place = Place {
                    file: file.into(),
                    line: u32::try_from(error.line().max(1)).unwrap_or(u32::MAX),
                    column: u32::try_from(error.column().max(1)).unwrap_or(u32::MAX),
                };
                return reader
                    .note(Problem::error(place, "", format!("not JSON: {error}")).fix("correct the file"));
            }
        };
        let patterns = PatternOptions::fancy_regex().backtrack_limit(BACKTRACKS_MAX);
        match jsonschema::options_for::<instance::BorrowedJson>()
            .with_pattern_options(patterns)
            .build(&schema)
        {
            Ok(validator) => {
                let (model, outside) = schema::parse(&schema);
                // A part that is not understood may declare further properties, so no field can be called new.
                let is_understood = outside.iter().all(|outside| outside.is_slip);
                let shape = if is_understood { Shape::from_schema(&model) } else { Shape::default() };
                let compiled = CompiledSchema { validator: Opaque::new(validator), model, outside, shape };
                self.compiled.insert(key.to_owned(), compiled);
            }
            Err(error) => {
                let place = Place::start_of(file);
                let path = error.instance_path().to_string();
                let problem = Problem::error(place, path, format!("not a JSON Schema: {error}"));
                reader.note(problem.fix("see https://json-schema.org/draft/2020-12"));
            }
        }
    }

    /// Returns true if there is a schema with this path.
    pub fn has(&self, key: &str) -> bool {
        self.compiled.contains_key(key)
    }

    /// Returns all paths, in order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.compiled.keys().map(String::as_str)
    }

    /// Returns the comparable model of a schema, and the parts that cannot be compared.
    pub fn model(&self, key: &str) -> Option<(&Schema, &[UnsupportedPart])> {
        self.compiled.get(key).map(|compiled| (&compiled.model, compiled.outside.as_slice()))
    }

    /// Returns the drift recorded so far.
    pub fn drift(&self) -> &DriftLog {
        &self.book
    }

    /// Fits a body without types to the schemas of its message. Returns `None` if nothing changes.
    fn fit(&self, meaning: &MessageRule, body: &Value) -> Option<Value> {
        let models: Option<Vec<&Schema>> =
            meaning.schemas.values().map(|file| Some(&self.compiled.get(&file.value)?.model)).collect();
        format::fit(body, &models?)
    }

    /// Checks `body` against its schema. Returns the drift that the policy lets pass.
    ///
    /// # Errors
    /// The reasons why the message is held, and all of its drift.
    fn check(
        &self,
        file: &str,
        body: &Value,
        policy: DriftPolicy,
    ) -> Result<Vec<SchemaDrift>, (String, Vec<SchemaDrift>)> {
        let Some(compiled) = self.compiled.get(file) else {
            return Err(("the schema is not loaded".to_owned(), Vec::new()));
        };
        let new_fields = compiled.shape.find_new_fields(body, policy);
        if compiled.validator.is_valid(body) {
            if new_fields.iter().any(|drift| drift.is_held) {
                return Err((join_drift(&new_fields), new_fields));
            }
            return Ok(new_fields);
        }
        let drift = drift::from_errors(compiled.validator.iter_errors(body), new_fields, policy);
        if !drift.iter().any(|drift| drift.is_held) {
            return Ok(drift);
        }
        let mut all: Vec<String> =
            compiled.validator.iter_errors(body).take(5).map(|e| describe_error(&e)).collect();
        all.extend(
            drift.iter().filter(|drift| drift.said.contains("renamed")).map(|drift| drift.said.clone()),
        );
        Err((all.join("; "), drift))
    }
}

fn join_drift(drift: &[SchemaDrift]) -> String {
    drift.iter().take(5).map(|drift| drift.said.as_str()).collect::<Vec<_>>().join("; ")
}

/// Describes a schema error without the value: payloads do not belong in logs.
fn describe_error(error: &jsonschema::ValidationError<'_>) -> String {
    let path = error.instance_path().to_string();
    let place = if path.is_empty() { "the body".to_owned() } else { path };
    format!("{place}: {}", error.masked())
}

/// Checks the rules under `must`. One that cannot be evaluated is not met. Figures come from the masked message, so that none reveals a
/// masked field.
fn check_rules(
    source: &SourceDef,
    meaning: &MessageRule,
    event_type: &str,
    about: &Scope<'_>,
) -> Result<(), GateError> {
    meaning.require.iter().try_for_each(|(rule, condition)| {
        let problem = match condition.eval_bool(about) {
            Ok(true) => return Ok(()),
            Ok(false) => {
                let mask = |name| about.get(name).map_or_default(|value| source.mask.redact(value));
                let (body, outer) = (mask("body"), mask("outer"));
                describe_breach(rule, condition, &about.clone().with("body", &body).with("outer", &outer))
            }
            Err(error) => format!("{rule}: {}", describe_with_fix(&error, error.hint().as_deref())),
        };
        Err(GateError::Mapping { event_type: event_type.to_owned(), problem })
    })
}

/// The result of [`check_and_map`].
#[derive(Debug)]
pub struct MappedMessages {
    /// The canonical messages. There are none if no `send` applies: the message is ignored, as the source's file says.
    pub envelopes: Vec<Envelope>,
    /// Set if some items of the message's lists could not be mapped. Keep the message and replay it after the mapping is fixed. The ids of
    /// the delivered items are then remembered as long as their entities, so that none is applied twice.
    pub left_out: Option<GateError>,
    /// The number of items that every `where` has left out, by their name in expressions.
    pub dropped: BTreeMap<String, u64>,
}

/// Checks a message against its schema and maps it to canonical messages.
///
/// # Errors
/// [`GateError`]: nothing was mapped; keep the message.
pub fn check_and_map(
    source: &SourceDef,
    schemas: &Schemas,
    received: &ReceivedMessage<'_>,
) -> Result<MappedMessages, GateError> {
    check_and_map_with(source, schemas, received, Some(&schemas.book))
}

/// Like [`check_and_map`], but records drift only if there is a `log`.
pub(super) fn check_and_map_with(
    source: &SourceDef,
    schemas: &Schemas,
    received: &ReceivedMessage<'_>,
    log: Option<&DriftLog>,
) -> Result<MappedMessages, GateError> {
    let Some(meaning) = source.messages.get(received.event_type) else {
        let (source_name, event_type) = (source.name.to_string(), received.event_type.to_owned());
        return Err(GateError::Type { source_name, event_type });
    };
    if received.is_untyped
        && let Some(body) = schemas.fit(meaning, received.body)
    {
        let fitted = ReceivedMessage { body: &body, is_untyped: false, ..received.clone() };
        return check_and_map_with(source, schemas, &fitted, log);
    }
    let identifiers = (received.id, received.event_type);
    let message = LazyVariable::new(&identifiers, |(id, event_type)| {
        Value::map([("id", Value::from(*id)), ("type", Value::from(*event_type))])
    });
    let now = LazyVariable::new(&received.at, |at| Value::from(at.to_string()));
    let outer = received.outer.unwrap_or(received.body);
    let about = Scope::new().with("headers", received.headers).with("message", &message).with("now", &now);
    let about = about.with("outer", outer);
    let version =
        check_schema(source, meaning, schemas, received, &about.clone().with("body", received.body), log)?;
    let lifted = apply_upcasts(meaning, schemas, received, version, &about)?;
    let body = lifted.as_ref().unwrap_or(received.body);
    syncline_shapes::note_document(body);
    let about = about.with("body", body);
    check_rules(source, meaning, received.event_type, &about)?;
    let mut envelopes = Vec::with_capacity(meaning.send.len());
    let mut items = ItemTally::default();
    for (index, send) in meaning.send.iter().enumerate() {
        if send.each.is_empty() {
            // A message of the source may become several: each needs its own id, the same at every delivery.
            let id = || {
                if index == 0 {
                    received.dedupe.into()
                } else {
                    format!("{}#{index}", received.dedupe).into()
                }
            };
            envelopes.extend(build_envelope(source, send, id, received, &about)?);
        } else {
            items.expand(&ItemExpansion { source, send, index, received }, &about, &mut envelopes)?;
        }
    }
    let (left_out, dropped) = (items.to_error(received.event_type), items.count_dropped());
    if envelopes.is_empty() {
        return left_out.map_or_else(|| Ok(MappedMessages { envelopes, left_out: None, dropped }), Err);
    }
    if left_out.is_some() {
        for envelope in &mut envelopes {
            envelope.remember_ms = None;
        }
    }
    // Each entity keeps the received bytes, unless that would store many times what was received.
    if envelopes.len().saturating_mul(received.evidence.body.0.len()) > EVIDENCE_MAX && items.all > 0 {
        envelopes.iter_mut().skip(1).for_each(|envelope| envelope.evidence = None);
    }
    Ok(MappedMessages { envelopes, left_out, dropped })
}

/// Checks the message against the schema of its version and records drift. Returns the version, or `None` if the type has no schemas.
fn check_schema(
    source: &SourceDef,
    meaning: &MessageRule,
    schemas: &Schemas,
    received: &ReceivedMessage<'_>,
    scope: &Scope<'_>,
    log: Option<&DriftLog>,
) -> Result<Option<String>, GateError> {
    if meaning.schemas.is_empty() {
        return Ok(None);
    }
    let event_type = || received.event_type.to_owned();
    let version = match &meaning.version {
        Some(version) => evaluate(version, scope, received.event_type)?.to_plain_text(),
        None => "1".to_owned(),
    };
    let Some(file) = meaning.schemas.get(&version) else {
        let known = schema::sort_versions(meaning.schemas.keys()).join(", ");
        return Err(GateError::Version { event_type: event_type(), version, known });
    };
    let checked = schemas.check(&file.value, received.body, meaning.versions.drift);
    let (Ok(drift) | Err((_, drift))) = &checked;
    if let Some(log) = log {
        log.record_message(&source.name, received.event_type, drift, received.at);
    }
    match checked {
        Ok(_) => Ok(Some(version)),
        Err((problems, drift)) => {
            let (event_type, schema) = (event_type(), file.value.clone());
            Err(GateError::Schema { event_type, schema, problems, drift })
        }
    }
}

/// Upgrades the body through all up-casters from its version on. Returns `None` if there are none.
fn apply_upcasts(
    meaning: &MessageRule,
    schemas: &Schemas,
    received: &ReceivedMessage<'_>,
    version: Option<String>,
    about: &Scope<'_>,
) -> Result<Option<Value>, GateError> {
    let Some(mut version) = version else { return Ok(None) };
    let mut lifted: Option<Value> = None;
    while let Some(upcast) = meaning.versions.upcasts.get(&version) {
        let Some(next) = versions::next(&version, meaning.schemas.keys()) else { break };
        let body = lifted.as_ref().unwrap_or(received.body);
        let upcast_error = |problem: String| GateError::Mapping {
            event_type: received.event_type.to_owned(),
            problem: format!("upcast from version {version} to {next}: {problem}"),
        };
        let further = upcast.apply(body, &about.clone().with("body", body)).map_err(&upcast_error)?;
        let checked = schemas.check(&meaning.schemas[next].value, &further, meaning.versions.drift);
        checked.map_err(|(problems, _)| {
            upcast_error(format!("the result does not match its schema: {problems}"))
        })?;
        (lifted, version) = (Some(further), next.clone());
    }
    Ok(lifted)
}

/// Returns the entity that a message was meant for, as far as its key can be evaluated although the message was not understood.
pub fn find_target(source: &SourceDef, received: &ReceivedMessage<'_>) -> Option<EntityId> {
    let send = source.messages.get(received.event_type)?.send.first()?;
    let message = Value::map([("id", Value::from(received.id)), ("type", Value::from(received.event_type))]);
    let now = Value::from(received.at.to_string());
    let scope = Scope::new().with("body", received.body).with("headers", received.headers);
    let key = send.key.eval(&scope.with("message", &message).with("now", &now)).ok()?;
    send.subject(&source.name, &key.to_plain_text()).ok()
}

/// Returns the message of one `send`; `None` if its `when` is false. An error names the line at which the `send` begins.
fn build_envelope(
    source: &SourceDef,
    send: &SendRule,
    id: impl FnOnce() -> Arc<str>,
    received: &ReceivedMessage<'_>,
    scope: &Scope<'_>,
) -> Result<Option<Envelope>, GateError> {
    evaluate_send(source, send, id, received, scope).map_err(|mut error| {
        if let GateError::Mapping { problem, .. } | GateError::Key { problem, .. } = &mut error {
            *problem = locate_problem(problem, &send.name.place);
        }
        error
    })
}

/// Adds a place to a problem, without the folders above the integration, which are no business of a sender.
fn locate_problem(problem: &str, Place { file, line, .. }: &Place) -> String {
    let (above, own) = file.split_at(file.rfind("sources/").unwrap_or_default());
    let folders: Vec<_> = above.split_terminator('/').collect();
    let depth = match folders[..] {
        [.., ".packages" | "packages", _, "with", _] => 4,
        [.., ".packages" | "packages", _, "shared"] => 3,
        [.., ".packages" | "packages", _] => 2,
        _ => return format!("{problem} ({own}:{line})"),
    };
    let is_extra = problem.starts_with("`map.") && problem.contains(".extra.");
    let fix = if is_extra {
        "; in company.yaml, correct its type under `extra`, or the hook that fills it"
    } else {
        ""
    };
    format!("{problem}{fix} ({}/{own}:{line})", folders[folders.len() - depth..].join("/"))
}

fn evaluate_send(
    source: &SourceDef,
    send: &SendRule,
    id: impl FnOnce() -> Arc<str>,
    received: &ReceivedMessage<'_>,
    scope: &Scope<'_>,
) -> Result<Option<Envelope>, GateError> {
    let event_type = received.event_type;
    if let Some(when) = &send.when
        && !when.eval_bool(scope).map_err(|error| mapping_error(event_type, &error))?
    {
        return Ok(None);
    }
    let key = evaluate(&send.key, scope, event_type)?;
    if !(key.is_number() || key.as_text().is_some()) {
        let problem =
            format!("`{}` gives {}, but a key must be text or a number", send.key.source(), key.kind_name());
        return Err(GateError::Key { event_type: event_type.to_owned(), problem });
    }
    let subject = send
        .subject(&source.name, &borrow_text(&key))
        .map_err(|error| GateError::Key { event_type: event_type.to_owned(), problem: error.to_string() })?;
    let data = send.map.eval(scope).map_err(|error| GateError::Mapping {
        event_type: event_type.to_owned(),
        problem: describe_with_fix(&error, error.hint.as_deref()),
    })?;
    match &send.data_type {
        Some(kind) => syncline_shapes::note_declared(&data, kind),
        None => source.shapes.note_passed(&send.process.value, &send.name.value, &data),
    }
    let data = match &send.data_type {
        Some(kind) => kind.fit(&data).map_err(|misfit| GateError::Mapping {
            event_type: event_type.to_owned(),
            problem: misfit.below("map").to_string(),
        })?,
        None => data,
    };
    let time = match &send.time {
        Some(time) => Timestamp::parse(&borrow_text(&evaluate(time, scope, event_type)?)),
        None => None,
    };
    let correlation_id = match &send.correlation {
        Some(correlation) => evaluate(correlation, scope, event_type)?.to_plain_text(),
        None => subject.to_string(),
    };
    let name: Arc<str> = send.name.value.as_str().into();
    let body = if send.is_command {
        Body::Command(Command { name, data })
    } else {
        Body::Event(Event { name, data })
    };
    let body = if send.by_alias {
        if send.by_match && subject.region().is_some() {
            let problem = "a record that is bound to a region cannot be matched; use `alias`".to_owned();
            return Err(GateError::Key { event_type: event_type.to_owned(), problem });
        }
        let mut wrapped =
            Letter::wrap_for_forwarding(subject.clone(), body, received.sender, &correlation_id);
        if let (true, Body::Event(event)) = (send.by_match, &mut wrapped) {
            event.data.set_path("match", Value::Bool(true));
        }
        wrapped
    } else {
        body
    };
    Ok(Some(Envelope {
        id: id(),
        source: received.sender.clone(),
        subject,
        correlation_id: correlation_id.into(),
        causation_id: None,
        traceparent: received.traceparent.clone(),
        time,
        at: received.at,
        remember_ms: Some(u64::try_from(source.retention.as_millis()).unwrap_or(u64::MAX)),
        body,
        evidence: Some(received.evidence.clone()),
    }))
}

/// Returns [`Value::to_plain_text`], without a copy if the value is text.
fn borrow_text(value: &Value) -> Cow<'_, str> {
    value.as_text().map_or_else(|| Cow::Owned(value.to_plain_text()), Cow::Borrowed)
}

fn evaluate(expr: &Expr, scope: &Scope<'_>, event_type: &str) -> Result<Value, GateError> {
    expr.eval(scope).map_err(|error| mapping_error(event_type, &error))
}

fn mapping_error(event_type: &str, error: &ExprError) -> GateError {
    let problem = describe_with_fix(error, error.hint().as_deref());
    GateError::Mapping { event_type: event_type.to_owned(), problem }
}
