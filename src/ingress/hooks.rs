//! `POST /hooks/{source}`: receives webhooks. A request is verified, split into messages and stored before the sender gets its ack.

use std::fmt::Display;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, Request as HttpRequest, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::future::join_all;
use sha2::{Digest as _, Sha256};
use syncline_actors::blob::sanitize_content_type;
use syncline_actors::budget::Budget;
use syncline_actors::class::Criticality;
use syncline_actors::decision::Verdict;
use syncline_actors::envelope::{Envelope, Evidence, RawBytes};
use syncline_actors::expr::{LazyValue, LazyVariable};
use syncline_actors::format::{BodyFormat, CONVERTED, FormatError};
use syncline_actors::id::EntityId;
use syncline_actors::letter::check_external_id;
use syncline_actors::quarantine::QuarantinedMessage;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_actors::value::{Oddity, ParsedBody, Value};
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_base::guard::Principal;
use syncline_base::problem::{HttpProblem, Refusal as Denial};
use syncline_base::telemetry::{self, sample::sampled};
use syncline_base::unpack::{UnpackError, unpack};

use super::body::BufferedBody;
use super::drift::SchemaDrift;
use super::fate::Fate;
use super::gate::{GateError, ReceivedMessage, check_and_map, find_target};
use super::handshake::{HandshakeReply, HandshakeRequest};
use super::identify::{IdentifyError, ListElement, MessageIdentity, RawMessage};
use super::receiver::SourceReceiver;
use super::rejected::describe_unheard;
use super::verify::{KeyRequest, RawRequest, Verification, VerifyError, VerifyScheme};
use super::{Ingress, IngressState, to_problem, traceparent};

mod blobs;
mod documents;

/// The type given to messages that have none.
pub(super) const UNTYPED: &str = "message";

/// The `WWW-Authenticate` challenge of a 401, the same for all sources.
const AUTHENTICATE: &str = "Basic realm=\"syncline\"";

/// `Retry-After` when an address of the sender did not answer.
const RETRY_SECONDS: u64 = 60;

/// Messages of one request that are delivered concurrently. Must be less than an entity accepts at a time, or a long list for one entity
/// would always be refused.
const CONCURRENT_MAX: usize = 32;

/// Maximum weight of the content that is shown of a message in quarantine, so that its record always fits.
const CONTENT_MAX: usize = 4 << 20;

/// Maximum length of the content type that evidence keeps, in bytes.
const CONTENT_TYPE_MAX: usize = 128;

/// A refused webhook request.
pub(super) struct WebhookProblem(HttpProblem);

impl From<HttpProblem> for WebhookProblem {
    fn from(problem: HttpProblem) -> Self {
        Self(problem)
    }
}

/// Every 401 has the same `WWW-Authenticate` header for all sources: some senders (Zuora) send credentials only when asked.
impl IntoResponse for WebhookProblem {
    fn into_response(self) -> Response {
        let header = match self.0.status() {
            StatusCode::UNAUTHORIZED => Some((header::WWW_AUTHENTICATE, AUTHENTICATE)),
            StatusCode::METHOD_NOT_ALLOWED => Some((header::ALLOW, "POST")),
            _ => None,
        };
        let mut response = self.0.into_response();
        if let Some((name, value)) = header {
            response.headers_mut().insert(name, HeaderValue::from_static(value));
        }
        response
    }
}

/// Handles one webhook request.
pub(super) async fn receive(
    State(ingress): IngressState,
    Path(source): Path<String>,
    request: HttpRequest<Body>,
) -> Result<Response, WebhookProblem> {
    let (mut parts, body) = request.into_parts();
    let receiver = ingress.receivers.get(&*source);
    match parts.method {
        Method::POST => {}
        _ => return Ok(answer_unsigned(&ingress, receiver, &parts)?),
    }
    let body_max = receiver.map_or(ingress.limits.body_max, |receiver| ingress.body_max(receiver));
    let body = ingress.read(&parts, body, body_max, criticality(receiver)).await?;
    let Some(receiver) = receiver.filter(|receiver| receiver.source.sends) else {
        telemetry::count_ingress_event("unknown", "unknown", "bad_signature");
        sampled!(info, "", source = %source.escape_debug(), "unknown source");
        return Err(HttpProblem::not_authenticated().into());
    };
    let now = ingress.clock.now();
    let (verified, mut body) = match parts.headers.get(header::CONTENT_ENCODING) {
        Some(coding) if coding != "identity" => {
            verify_packed(&ingress, receiver, &parts, (coding, body), now)?
        }
        _ => (verify(receiver, &parts, &body.bytes, now), body),
    };
    let verified = match verified {
        // Boxed: a request's future is as large as its largest branch.
        Err(VerifyError::KeyNotLoaded(address)) => {
            Box::pin(receiver.load_key(&*ingress.sender, address, now.0)).await;
            verify(receiver, &parts, &body.bytes, now)
        }
        verified => verified,
    };
    let reply = receiver.answer_handshake(to_handshake_request(&parts, &body.bytes, verified.is_ok(), now));
    let verified = match (verified, reply) {
        (Err(refusal), Some(reply)) if !reply.status.is_success() => {
            // The source only chooses the form of its refusals.
            report_refusal(receiver, &refusal);
            return Ok(reply.into_response());
        }
        (_, Some(reply)) => return Ok(Box::pin(send_reply(&ingress, receiver, reply)).await?),
        (verified, None) => verified.map_err(|refusal| report_refusal(receiver, &refusal))?,
    };
    if let Some(clicks) = ingress.find_click_handler(receiver) {
        Box::pin(ingress.handle_click(receiver, &**clicks, (&parts, &body.bytes))).await?;
        return Ok(receiver.ack());
    }
    let _admitted = ingress
        .admission
        .admit(&receiver.source.name, receiver.source.class.criticality)
        .inspect_err(|_| telemetry::count_ingress_event(&receiver.source.name, "unknown", "throttled"))?;
    if receiver.source.preset.verify.scheme == VerifyScheme::BodyToken
        && let Some(clean) = receiver.verifier.get().remove_tokens(&body.bytes)
    {
        body.bytes = clean.into();
    }
    if telemetry::trace::is_on() && receiver.source.preset.verify.scheme == VerifyScheme::None {
        // Anybody can send here, and must not decide what is traced.
        parts.headers.remove("traceparent");
    }
    let (sender, priority) = (receiver.source.name.clone(), Priority::Outside(receiver.source.class));
    let format = &receiver.source.preset.format;
    let request = VerifiedRequest {
        ingress: &ingress,
        receiver,
        sender,
        parts: &parts,
        format,
        verified,
        now,
        priority,
        by: None,
    };
    request.store(&body.bytes).await?;
    Ok(receiver.ack())
}

/// Returns the criticality configured for the source. The request is not authenticated yet, so it must not claim a higher one.
fn criticality(receiver: Option<&SourceReceiver>) -> Criticality {
    receiver.map_or(Criticality::Low, |receiver| receiver.source.class.criticality)
}

fn method_not_allowed() -> HttpProblem {
    HttpProblem::new(
        StatusCode::METHOD_NOT_ALLOWED,
        "method-not-allowed",
        "The method is not allowed",
        "webhooks are sent by POST",
    )
}

/// Verifies and unpacks a compressed body. Senders sign either the compressed or the uncompressed bytes.
fn verify_packed(
    ingress: &Ingress,
    receiver: &SourceReceiver,
    parts: &Parts,
    (coding, packed): (&HeaderValue, BufferedBody),
    now: Timestamp,
) -> Result<(Result<Verification, VerifyError>, BufferedBody), HttpProblem> {
    let verified = verify(receiver, parts, &packed.bytes, now);
    let coding = coding.to_str().unwrap_or("unknown");
    let unpacked = unpack(coding, &packed.bytes, ingress.body_max(receiver));
    let body = match unpacked {
        Ok(bytes) => ingress.hold(bytes.into(), receiver.source.class.criticality)?,
        // An unauthenticated sender learns nothing about the limits.
        Err(_) if verified.is_err() => return Ok((verified, packed)),
        Err(error) => return Err(reject_packed(receiver, &error)),
    };
    let verified = verified.or_else(|_refusal| verify(receiver, parts, &body.bytes, now));
    Ok((verified, body))
}

/// Rejects a body that cannot be unpacked. It is not acknowledged, since nobody could read it later and the sender still has it.
fn reject_packed(receiver: &SourceReceiver, error: &UnpackError) -> HttpProblem {
    telemetry::count_ingress_event(&receiver.source.name, "unknown", "invalid");
    tracing::warn!(source = %receiver.source.name, "message refused: {error}");
    let (status, kind, title) = match error {
        UnpackError::TooLong { .. } => (StatusCode::PAYLOAD_TOO_LARGE, "too-large", "The body is too large"),
        _ => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "encoding", "The body cannot be unpacked"),
    };
    HttpProblem::new(status, kind, title, error.to_string())
}

fn verify(
    receiver: &SourceReceiver,
    parts: &Parts,
    body: &[u8],
    now: Timestamp,
) -> Result<Verification, VerifyError> {
    let host = parts.headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let request = RawRequest {
        method: parts.method.as_str(),
        url: parts.uri.path_and_query().map_or("/", |url| url.as_str()),
        host: host.or_else(|| parts.uri.host()).unwrap_or_default(),
        headers: &parts.headers,
        body,
    };
    receiver.verifier.get().verify(&request, now.0)
}

/// Logs which step of the verification failed. The sender, who may be anyone, learns nothing.
fn report_refusal(receiver: &SourceReceiver, refusal: &VerifyError) -> HttpProblem {
    let stale = matches!(refusal, VerifyError::TooOld { .. } | VerifyError::InTheFuture { .. });
    telemetry::count_ingress_event(
        &receiver.source.name,
        "unknown",
        if stale { "stale" } else { "bad_signature" },
    );
    let (source, step) = (&receiver.source.name, refusal.step());
    sampled!(warn, source, %source, step, reason = refusal.reason(), "request not authentic: {refusal}");
    if let VerifyError::KeyUnavailable(_) = refusal {
        // Some senders never retry after a 4xx.
        let detail = "the signature cannot be checked at the moment";
        return HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, RETRY_SECONDS, detail);
    }
    HttpProblem::not_authenticated()
}

fn to_handshake_request<'r>(
    parts: &'r Parts,
    body: &'r [u8],
    is_authentic: bool,
    now: Timestamp,
) -> HandshakeRequest<'r> {
    let query = parts.uri.query().unwrap_or_default();
    HandshakeRequest { method: &parts.method, query, headers: &parts.headers, body, is_authentic, now: now.0 }
}

/// Answers the requests by which some senders ask for permission to send. Messages always come by POST.
fn answer_unsigned(
    ingress: &Ingress,
    receiver: Option<&SourceReceiver>,
    parts: &Parts,
) -> Result<Response, HttpProblem> {
    let receiver = receiver.filter(|receiver| receiver.source.sends).ok_or_else(method_not_allowed)?;
    let asked = to_handshake_request(parts, &[], false, ingress.clock.now());
    let reply = receiver.answer_handshake(asked).ok_or_else(method_not_allowed)?;
    telemetry::count_ingress_event(&receiver.source.name, "unknown", "ignored");
    Ok(reply.into_response())
}

/// Answers a handshake. If the sender wants its subscription confirmed, its address is called first.
async fn send_reply(
    ingress: &Ingress,
    receiver: &SourceReceiver,
    mut reply: HandshakeReply,
) -> Result<Response, HttpProblem> {
    if let Some(url) = reply.confirm.take() {
        let source = &receiver.source.name;
        if let Err(why) = ingress.sender.ask(KeyRequest { url, body: None }).await {
            tracing::warn!(%source, "the subscription could not be confirmed: {why}");
            let detail = "the subscription could not be confirmed; send the request again";
            return Err(HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, RETRY_SECONDS, detail));
        }
        tracing::info!(%source, "subscription confirmed");
    }
    telemetry::count_ingress_event(&receiver.source.name, "unknown", "ignored");
    Ok(reply.into_response())
}

impl IntoResponse for HandshakeReply {
    fn into_response(self) -> Response {
        let mut response = (self.status, self.headers, Body::from(self.body)).into_response();
        if self.status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(header::WWW_AUTHENTICATE, HeaderValue::from_static(AUTHENTICATE));
        }
        response
    }
}

impl SourceReceiver {
    /// Returns the ack that the source expects once its messages are stored.
    fn ack(&self) -> Response {
        let ack = &self.source.preset.ack;
        let status = StatusCode::from_u16(ack.status).unwrap_or(StatusCode::OK);
        let xml = [(header::CONTENT_TYPE, "text/xml; charset=utf-8")];
        match &ack.body {
            Some(body) if self.source.preset.acknowledges_with_xml() => {
                (status, xml, body.clone()).into_response()
            }
            Some(body) => (status, body.clone()).into_response(),
            None => status.into_response(),
        }
    }
}

/// An authenticated webhook request.
pub(super) struct VerifiedRequest<'d> {
    pub(super) ingress: &'d Ingress,
    pub(super) receiver: &'d SourceReceiver,
    /// The name of the source, or of the person who uploaded the messages.
    pub(super) sender: Arc<str>,
    pub(super) parts: &'d Parts,
    /// The format of its body.
    pub(super) format: &'d BodyFormat,
    pub(super) verified: Verification,
    pub(super) now: Timestamp,
    /// The priority of its messages.
    pub(super) priority: Priority,
    /// The person who uploaded the messages, and whose rights are checked for each; `None` for those of a system.
    pub(super) by: Option<&'d Principal>,
}

/// The next step for a message: deliver it to an entity, keep it in quarantine, or only count it because the source's file says so.
#[derive(Debug, Clone)]
pub(super) enum IngressStep {
    Deliver(Envelope),
    Keep(QuarantinedMessage),
    Ignore,
}

impl VerifiedRequest<'_> {
    /// Stores every message of the request, up to [`CONCURRENT_MAX`] at a time so that they share a flush of the store. Messages for one
    /// entity keep their order: each is in its queue before the next is delivered.
    ///
    /// # Errors
    /// At least one message was not stored; the sender must send the request again.
    async fn store(&self, body: &Bytes) -> Result<(), HttpProblem> {
        let mut steps = self.prepare(body).await.map_err(|error| to_problem(&error))?;
        if steps.len() == 1
            && let Some((event_type, step)) = steps.pop()
        {
            return self
                .store_message(event_type, step, None)
                .await
                .map(drop)
                .map_err(|error| to_problem(&error));
        }
        let mut steps = steps.into_iter();
        while steps.len() > 0 {
            let some = steps
                .by_ref()
                .take(CONCURRENT_MAX)
                .map(|(event_type, step)| self.store_message(event_type, step, None));
            // Boxed, like the quarantine calls below: a request's future is as large as its largest branch.
            let stored = Box::pin(join_all(some)).await;
            if let Some(error) = stored.into_iter().find_map(Result::err) {
                return Err(to_problem(&error));
            }
        }
        Ok(())
    }

    /// Plans the steps for the messages of a body, each with its type. The files that they refer to are durable when this returns.
    pub(super) async fn prepare(&self, body: &Bytes) -> Result<Vec<(Arc<str>, IngressStep)>, DeliverError> {
        if self.format.has_blobs() || body.len() > self.ingress.limits.body_max {
            return Box::pin(self.prepare_with_blobs(body)).await;
        }
        let mut steps = self.receiver.turns.run(|| self.plan(body)).await;
        self.hold_foreign_references(&mut steps, &[]);
        Ok(steps)
    }

    /// Splits a body into messages and returns the steps for each, with its type.
    fn plan(&self, body: &Bytes) -> Vec<(Arc<str>, IngressStep)> {
        let headers = (self.receiver, &self.parts.headers);
        let context = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: traceparent(&self.parts.headers),
            content_type: self.content_type(),
        };
        if let Some(identity) = self.receiver.source.identify_tombstone(&self.parts.headers) {
            return self.plan_message(&RawMessage::whole(&[], Ok(identity)), Some(&Value::Null), &context);
        }
        if self.format.has_documents() {
            return self.plan_documents(body, &context);
        }
        // Fast path: most requests hold one message, and the data parsed for the mapping are enough to identify it.
        let read = self.parse(body);
        if let Ok(ParsedBody { value, oddities }) = &read
            && oddities.is_empty()
            && let Some(identity) = self.receiver.identifier.identify_parsed(&self.parts.headers, body, value)
        {
            return self.plan_message(&RawMessage::whole(body, Ok(identity)), Some(value), &context);
        }
        self.plan_each(body, &read, &context)
    }

    /// Plans the steps for a request with several messages, or with one that needs the raw text to be identified.
    fn plan_each(
        &self,
        body: &Bytes,
        read: &Result<ParsedBody, FormatError>,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        // Pointers are resolved in the text, so it must be strict JSON.
        let mended = read.as_ref().ok().filter(|read| !read.oddities.is_empty() || !self.format.is_json());
        let mended = mended.map(|read| read.value.to_json());
        let json = mended.as_deref().map_or(&**body, str::as_bytes);
        let steps: Vec<_> = match self.receiver.identifier.find_messages_in(&self.parts.headers, body, json) {
            Ok(messages) => {
                let value = |message: &RawMessage<'_>| {
                    read.as_ref().ok().filter(|_| message.element.is_none()).map(|read| &read.value)
                };
                messages
                    .iter()
                    .flat_map(|message| self.plan_message(message, value(message), context))
                    .collect()
            }
            Err(unidentified) => {
                let unidentified = match (read, unidentified) {
                    (Err(error), IdentifyError::NotJson(_)) => {
                        IdentifyError::Unreadable(self.describe_unreadable("the body", error))
                    }
                    (_, unidentified) => unidentified,
                };
                self.plan_message(&RawMessage::whole(body, Err(unidentified)), None, context)
            }
        };
        if let (Ok(read), Some((event_type, _))) = (read, steps.first()) {
            self.record_oddities(event_type, &read.oddities);
        }
        steps
    }

    fn parse(&self, raw: &[u8]) -> Result<ParsedBody, FormatError> {
        let content_type = self.parts.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        self.format.read(raw, raw.len(), content_type)
    }

    /// Parses a message. An element of a list is JSON, whatever the format of the request.
    fn parse_message(&self, message: &RawMessage<'_>) -> Result<ParsedBody, FormatError> {
        if message.element.is_some() && !self.format.is_json() {
            return BodyFormat::json().read(message.raw, message.raw.len(), None);
        }
        self.parse(message.raw)
    }

    /// Says why a message cannot be read. Ends with the fix, which is the format that its content type names if the source's file has another.
    fn describe_unreadable(&self, what: &str, error: &FormatError) -> String {
        let name = self.format.kind.name();
        // SOAP is usually declared as XML.
        let is_alike = |key| key == self.format.kind.key() || (key == "xml" && name == "SOAP");
        let hint = self.content_format().filter(|(_, key)| !is_alike(*key)).map(|(declared, key)| {
            let source = &self.receiver.source.name;
            format!("; the sender declares {declared}: write `format: {key}` in config/sources/{source}.yaml, then retry it")
        });
        match hint {
            Some(hint) => format!("{what} is not {name}: {error}{hint}"),
            None => self.describe_damage(what, error),
        }
    }

    /// Describes a mistake in a message that has the expected format, and ends with the fix.
    fn describe_damage(&self, what: &str, mistake: &dyn Display) -> String {
        let (name, source) = (self.format.kind.name(), &self.receiver.source.name);
        format!(
            "{what} is not {name}: {mistake}; ask the sender for a corrected one, \
             or correct `format` in config/sources/{source}.yaml and retry it"
        )
    }

    /// Says why a message has no id or type, and ends with the fix.
    fn describe_unidentified(&self, error: &IdentifyError) -> String {
        if let IdentifyError::Unreadable(with_fix) = error {
            return with_fix.clone();
        }
        let source = &self.receiver.source.name;
        format!(
            "{error}; ask the sender for a corrected message, \
             or correct `identify` in config/sources/{source}.yaml and retry it"
        )
    }

    /// Records oddities of a message's text as schema drift. The message is accepted all the same.
    fn record_oddities(&self, event_type: &str, oddities: &[Oddity]) {
        let source = &self.receiver.source.name;
        self.ingress.schemas.drift().record_oddities(
            source,
            self.metric_label(event_type),
            oddities,
            self.now,
        );
    }

    /// Returns the format that the request's content type names, unless it is JSON, and its key in a source's file.
    fn content_format(&self) -> Option<(&'static str, &'static str)> {
        let declared = self.parts.headers.get(header::CONTENT_TYPE)?.to_str().ok()?.to_ascii_lowercase();
        let media_type = declared.split(';').next().unwrap_or_default().trim();
        match media_type {
            "application/x-www-form-urlencoded" => Some(("a form", "form")),
            "text/csv" => Some(("CSV", "csv")),
            "application/soap+xml" => Some(("SOAP", "soap")),
            "application/edi-x12" => Some(("X12", "x12")),
            "application/edifact" => Some(("EDIFACT", "edifact")),
            other if other.starts_with("multipart/") => Some(("a body in parts", "multipart")),
            other if other.ends_with("/xml") || other.ends_with("+xml") => Some(("XML", "xml")),
            _ => None,
        }
    }

    /// Stores one message and returns its fate, with the reason if it was not accepted. `id` replaces the envelope's id in quarantine, for
    /// messages that do not carry their own.
    pub(super) async fn store_message(
        &self,
        event_type: Arc<str>,
        step: IngressStep,
        id: Option<&str>,
    ) -> Result<(Fate, Option<String>), DeliverError> {
        let why;
        let (outcome, reply) = match step {
            IngressStep::Ignore => {
                telemetry::count_ingress_event(
                    &self.receiver.source.name,
                    self.metric_label(&event_type),
                    "ignored",
                );
                self.ingress.ignored.count(&self.receiver.source.name, &event_type);
                return Ok((Fate::Ignored, None));
            }
            IngressStep::Keep(message) => {
                why = Some(message.reason.to_string());
                ("quarantined", Box::pin(self.quarantine(message, self.priority)).await)
            }
            IngressStep::Deliver(envelope) => {
                if let Some(refused) = self.find_denial(&envelope).await? {
                    return Ok((Fate::Rejected, Some(refused)));
                }
                // Cheap: the clone shares its parts.
                let spare = envelope.clone();
                let delivered = match check_external_id(&envelope.id) {
                    Ok(()) => self.ingress.entities.deliver(envelope, self.priority).await,
                    Err(reserved) => Err(reserved.into()),
                };
                why = match &delivered {
                    // Also for a duplicate: the node may have crashed between the rejection and the quarantine.
                    Ok(reply) => describe_unheard(&spare, &reply.answer),
                    Err(error) => must_quarantine(error).then(|| error.to_string()),
                };
                match &why {
                    Some(reason) => {
                        let message = self.build_undeliverable(spare, &event_type, reason, id);
                        // The balance has counted a rejected message already.
                        let priority = if delivered.is_ok() { Priority::INSIDE } else { self.priority };
                        ("quarantined", Box::pin(self.quarantine(message, priority)).await)
                    }
                    None => ("accepted", delivered),
                }
            }
        };
        let outcome = match &reply {
            Ok(Reply { duplicate: true, .. }) => "duplicate",
            Ok(_) => outcome,
            Err(DeliverError::Region(why)) => {
                let source = &self.receiver.source.name;
                sampled!(warn, source, %source, "message refused and not kept: {why}");
                "invalid"
            }
            Err(_) => "throttled",
        };
        telemetry::count_ingress_event(&self.receiver.source.name, self.metric_label(&event_type), outcome);
        reply.map(|reply| match (&reply.answer.verdict, outcome) {
            (_, "duplicate") => (Fate::Duplicate, None),
            (_, "quarantined") => (Fate::Quarantined, why),
            (Verdict::Rejected(rejection), _) => (Fate::Rejected, Some(rejection.to_string())),
            _ => (Fate::Accepted, None),
        })
    }

    /// Returns why the person who uploaded a message may not send it, if the rights forbid it.
    async fn find_denial(&self, message: &Envelope) -> Result<Option<String>, DeliverError> {
        let Some(who) = self.by else { return Ok(None) };
        let name = message.body.name();
        match self.ingress.rights.check(who, ActionKind::Send, name, Some(&message.subject)).await {
            Ok(()) => Ok(None),
            Err(busy @ Denial::Busy { .. }) => Err(DeliverError::Unavailable(busy.to_string())),
            Err(refusal) => Ok(Some(refusal.to_string())),
        }
    }

    async fn quarantine(
        &self,
        message: QuarantinedMessage,
        priority: Priority,
    ) -> Result<Reply, DeliverError> {
        tracing::warn!(source = %message.source, message_id = %message.message_id, class = message.class, "kept in quarantine: {}", message.reason);
        self.ingress.entities.deliver(message.into_envelope()?, priority).await
    }

    /// Returns the event type as a metric label; `unknown` for types that are not configured, so that a sender cannot inflate the metrics.
    fn metric_label<'t>(&self, event_type: &'t str) -> &'t str {
        if self.receiver.source.messages.contains_key(event_type) { event_type } else { "unknown" }
    }

    /// Returns the steps for a message, each with its type. `json` is the parsed message, if it was parsed already.
    pub(super) fn plan_message(
        &self,
        message: &RawMessage<'_>,
        json: Option<&Value>,
        context: &WebhookContext<'_>,
    ) -> Vec<(Arc<str>, IngressStep)> {
        let identity = match &message.identity {
            Ok(identity) => identity,
            Err(unidentified) => {
                let id = self.hash_unidentified(message.raw);
                let reason = self.describe_unidentified(unidentified);
                let kept = self.build_quarantined(&id, UNTYPED, "identity", &reason, message, context);
                return vec![(UNTYPED.into(), IngressStep::Keep(kept))];
            }
        };
        let event_type: Arc<str> = identity.event_type.as_deref().unwrap_or(UNTYPED).into();
        if self.receiver.source.ignores(&event_type) {
            return vec![(event_type, IngressStep::Ignore)];
        }
        let keep = |QuarantineReason { class, reason, drift, meant_for }| {
            let kept =
                self.build_quarantined(&identity.dedupe, &event_type, class, &reason, message, context);
            (event_type.clone(), IngressStep::Keep(QuarantinedMessage { meant_for, drift, ..kept }))
        };
        match self.interpret(identity, &event_type, (message, json), context) {
            Ok((envelopes, None)) if envelopes.is_empty() => vec![(event_type, IngressStep::Ignore)],
            Ok((envelopes, left_out)) => {
                let deliver = |envelope| (event_type.clone(), IngressStep::Deliver(envelope));
                envelopes.into_iter().map(deliver).chain(left_out.map(keep)).collect()
            }
            Err(unread) => vec![keep(unread)],
        }
    }

    /// Returns the id in quarantine of a message that cannot be identified. In a queue, messages with equal bodies may be different ones.
    pub(super) fn hash_unidentified(&self, raw: &[u8]) -> String {
        let mut hash = Sha256::new();
        if let Some(id) =
            self.parts.headers.get("message-id").filter(|_| self.receiver.source.consume.is_some())
        {
            hash.update(Sha256::digest(id.as_bytes()));
        }
        hex::encode(hash.chain_update(raw).finalize())
    }

    /// Checks and maps a message. Returns its envelopes, and the reason if some of its items were left out.
    fn interpret(
        &self,
        identity: &MessageIdentity,
        event_type: &str,
        (message, json): (&RawMessage<'_>, Option<&Value>),
        context: &WebhookContext<'_>,
    ) -> Result<(Vec<Envelope>, Option<QuarantineReason>), QuarantineReason> {
        let read = || match self.parse_message(message) {
            Ok(read) => {
                self.record_oddities(event_type, &read.oddities);
                Ok(read.value)
            }
            // An empty body is valid: the headers may hold all the data.
            Err(_) if message.raw.trim_ascii().is_empty() => Ok(Value::Null),
            Err(error) => Err(QuarantineReason::schema(self.describe_unreadable("the message", &error))),
        };
        let outer =
            message.element.as_ref().map(|element| LazyVariable::new(element, ListElement::read_outer));
        let received = ReceivedMessage {
            id: &identity.id,
            dedupe: &identity.dedupe,
            event_type,
            sender: &self.sender,
            body: &json.map_or_else(read, |json| Ok(json.clone()))?,
            outer: outer.as_ref().map(|outer| outer as &dyn LazyValue),
            headers: &context.headers,
            at: self.now,
            traceparent: context.traceparent.clone(),
            is_untyped: !self.format.is_json() || context.content_type.as_deref() == Some(CONVERTED),
            evidence: self.build_evidence(message, context),
        };
        let unread = |why: &GateError| {
            QuarantineReason::from_gate_error(why, find_target(&self.receiver.source, &received))
        };
        let understood = Budget::MESSAGE
            .enforce(|| check_and_map(&self.receiver.source, &self.ingress.schemas, &received));
        let understood = understood.map_err(|why| unread(&why))?;
        Ok((understood.envelopes, understood.left_out.as_ref().map(unread)))
    }

    fn content_type(&self) -> Option<Arc<str>> {
        let text = self.parts.headers.get(header::CONTENT_TYPE)?.to_str().ok()?;
        let text = sanitize_content_type(text);
        // The text of a header is ASCII, so it can be cut anywhere.
        Some(text.get(..CONTENT_TYPE_MAX).unwrap_or(text).into())
    }

    fn build_evidence(&self, message: &RawMessage<'_>, context: &WebhookContext<'_>) -> Evidence {
        let is_converted = message.element.is_some() && !self.format.is_json();
        let content_type = if is_converted { Some(CONVERTED.into()) } else { context.content_type.clone() };
        let body = RawBytes((&*message.evidence).into());
        Evidence { content_type, key_id: self.verified.key_id.clone(), body }
    }

    pub(super) fn build_quarantined(
        &self,
        id: &str,
        event_type: &str,
        class: &'static str,
        reason: &str,
        message: &RawMessage<'_>,
        context: &WebhookContext<'_>,
    ) -> QuarantinedMessage {
        let source = &self.receiver.source;
        QuarantinedMessage {
            source: self.sender.clone(),
            message_id: id.into(),
            class,
            reason: reason.into(),
            owner: source.owner.team.clone(),
            kind: event_type.into(),
            region: source.region.clone(),
            subject: "".into(),
            meant_for: "".into(),
            drift: Value::Null,
            headers: context.headers.get().clone(),
            content: self
                .mask_content(&self.parse_message(message).map(|read| read.value).unwrap_or_default()),
            evidence: Some(self.build_evidence(message, context)),
            correlation_id: "".into(),
            traceparent: context.traceparent.clone(),
            at: self.now,
            remember_ms: Some(u64::try_from(source.retention.as_millis()).unwrap_or(u64::MAX)),
        }
    }

    /// Masks the content that people see of a message in quarantine. The evidence has all of it.
    fn mask_content(&self, content: &Value) -> Value {
        if content.weight() > CONTENT_MAX {
            return Value::Null;
        }
        self.receiver.source.mask.redact(content)
    }

    /// Builds the quarantine entry for a message that its entity will never accept. It may be one of several made from one message of the
    /// source; when that is replayed, the others are recognized as duplicates.
    fn build_undeliverable(
        &self,
        envelope: Envelope,
        event_type: &str,
        reason: &str,
        id: Option<&str>,
    ) -> QuarantinedMessage {
        let region = envelope.subject.region().map(Arc::from);
        let nothing = || Evidence { content_type: None, key_id: None, body: RawBytes([].into()) };
        QuarantinedMessage {
            source: envelope.source,
            message_id: id.map_or(envelope.id, Arc::from),
            class: "undeliverable",
            reason: reason.into(),
            owner: self.receiver.source.owner.team.clone(),
            kind: event_type.into(),
            region: region.or_else(|| self.receiver.source.region.clone()),
            subject: "".into(),
            meant_for: envelope.subject.to_string().into(),
            drift: Value::Null,
            headers: self.receiver.headers(&self.parts.headers),
            content: self.mask_content(envelope.body.data().unwrap_or(&Value::Null)),
            evidence: Some(envelope.evidence.unwrap_or_else(nothing)),
            correlation_id: "".into(),
            traceparent: envelope.traceparent,
            at: self.now,
            remember_ms: Some(envelope.remember_ms.unwrap_or(u64::MAX)),
        }
    }
}

/// Returns true if the message can never be delivered, but may be stored. Nothing may be stored of one for a region that is not served.
fn must_quarantine(error: &DeliverError) -> bool {
    !error.is_transient() && !matches!(error, DeliverError::Region(_))
}

/// The context shared by the messages of one request.
pub(super) struct WebhookContext<'c> {
    pub(super) headers: LazyVariable<'c, (&'c SourceReceiver, &'c HeaderMap)>,
    pub(super) traceparent: Option<Arc<str>>,
    pub(super) content_type: Option<Arc<str>>,
}

/// The reason why a message goes to quarantine.
struct QuarantineReason {
    class: &'static str,
    reason: String,
    drift: Value,
    meant_for: Arc<str>,
}

impl QuarantineReason {
    fn schema(reason: String) -> Self {
        Self { class: "schema", reason, drift: Value::Null, meant_for: "".into() }
    }

    fn from_gate_error(why: &GateError, meant_for: Option<EntityId>) -> Self {
        let drift = match why {
            GateError::Schema { drift, .. } => Value::list(drift.iter().map(SchemaDrift::to_value)),
            _ => Value::Null,
        };
        let meant_for = meant_for.map(|entity| entity.to_string().into()).unwrap_or_default();
        Self { class: quarantine_class(why), reason: why.to_string(), drift, meant_for }
    }
}

fn quarantine_class(not_understood: &GateError) -> &'static str {
    match not_understood {
        GateError::Type { .. } | GateError::Version { .. } | GateError::Schema { .. } => "schema",
        GateError::Mapping { .. } | GateError::Items { .. } | GateError::Key { .. } => "mapping",
    }
}
