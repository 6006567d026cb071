//! `POST /hooks/{source}`: receives webhooks. A request is verified, split into messages and stored before the sender gets its ack.

mod ask_sender;
mod backlog;
mod clicks;
mod intake;
mod kept;

use axum::body::Body;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, Request as HttpRequest, StatusCode, header};
use axum::response::{IntoResponse, Response};
use syncline_base::deliver::Priority;
use syncline_base::problem::HttpProblem;
use syncline_base::telemetry::{self, sample::sampled};
use syncline_base::unpack::{UnpackError, unpack};
use syncline_model::class::Criticality;
use syncline_model::time::Timestamp;

use super::body::BufferedBody;
use crate::pipeline::receiver::SourceReceiver;
use crate::pipeline::{IntakeStage, VerifiedRequest};
use crate::source::handshake::{HandshakeReply, HandshakeRequest};
use crate::verify::{KeyRequest, RawRequest, Verification, VerifyError, VerifyScheme};
use crate::{Ingress, IngressState};
use intake::KeptIn;

pub use ask_sender::SenderApi;
pub use clicks::ClickHandler;

/// The `WWW-Authenticate` challenge of a 401, the same for all sources.
const AUTHENTICATE: &str = "Basic realm=\"syncline\"";

/// `Retry-After` when an address of the sender did not answer.
const RETRY_SECONDS: u64 = 60;

/// A refused webhook request.
pub(crate) struct WebhookProblem(HttpProblem);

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
pub(crate) async fn receive(
    State(ingress): IngressState,
    source: Result<Path<String>, PathRejection>,
    request: HttpRequest<Body>,
) -> Result<Response, WebhookProblem> {
    let Path(source) = source.map_err(|rejection| HttpProblem::bad_request(rejection.body_text()))?;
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
        return Ok(receiver.ack(KeptIn::Entities));
    }
    receiver.identifier.mark_arrival(&mut parts.headers);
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
        headers: &parts.headers,
        format,
        verified,
        now,
        priority,
        by: None,
        stage: if receiver.intake.get().is_some() { IntakeStage::Arriving } else { IntakeStage::Bypassing },
    };
    Ok(receiver.ack(request.keep(&body.bytes).await?))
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
        Err(error) if verified.is_err() => {
            let source = &receiver.source.name;
            sampled!(warn, source, %source, "only the compressed bytes of a request were verified: {error}");
            return Ok((verified, packed));
        }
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
    fn ack(&self, kept: KeptIn) -> Response {
        let ack = &self.source.preset.ack;
        let status = ack.queued.filter(|_| kept == KeptIn::Intake).unwrap_or(ack.status);
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::OK);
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
