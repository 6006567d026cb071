//! `POST /v1/events`: CloudEvents from senders that hold a token.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Request};
use axum::response::{IntoResponse as _, Response};
use futures::future::join_all;
use serde_json::json;
use syncline_base::deliver::{DeliverError, Priority};
use syncline_base::outcome::MessageOutcome;
use syncline_base::problem::HttpProblem;
use syncline_base::telemetry;
use syncline_model::builtin::blob::sanitize_content_type;
use syncline_model::builtin::letter::check_external_id;
use syncline_model::class::Criticality;
use syncline_model::envelope::{Body as MessageBody, Envelope, Event, Evidence, RawBytes};
use syncline_model::people::sender;

use super::cloudevents::{self, CloudEvent};
use super::{render_outcome, sender_name};
use crate::{Ingress, IngressState, to_problem, traceparent};

/// The source name in metrics.
const SOURCE: &str = "events";

/// Handles a request with events. A single event is answered like a command; for several there is one answer each, and success only if all
/// are stored.
pub(crate) async fn receive(State(ingress): IngressState, request: Request<Body>) -> Response {
    match serve(&ingress, request).await {
        Ok(mut outcomes) if outcomes.len() == 1 => render_outcome(outcomes.remove(0)),
        Ok(outcomes) => Json(json!({ "items": outcomes })).into_response(),
        Err(problem) => problem.into_response(),
    }
}

/// Authenticates a request, delivers its events, and returns their outcomes.
async fn serve(ingress: &Ingress, request: Request<Body>) -> Result<Vec<MessageOutcome>, HttpProblem> {
    let (parts, body) = request.into_parts();
    let who = (ingress.admit)(&parts.headers)?;
    let body = ingress.read(&parts, body, ingress.limits.body_max, Criticality::default()).await?;
    let caller: Arc<str> = sender_name(&who).into();
    let _admitted = ingress
        .admission
        .admit(&caller, Criticality::default())
        .inspect_err(|_| telemetry::count_ingress_event(SOURCE, "unknown", "throttled"))?;
    let json = |body: &[u8]| ingress.read_json(SOURCE, &parts.headers, body);
    let events = cloudevents::read(&parts.headers, &body.bytes, &json).map_err(|problem| {
        telemetry::count_ingress_event(SOURCE, "unknown", "invalid");
        HttpProblem::bad_request(problem)
    })?;
    let evidence = Evidence {
        content_type: parts
            .headers
            .get("content-type")
            .and_then(|text| Some(sanitize_content_type(text.to_str().ok()?).into())),
        key_id: Some(who.0.as_str().into()),
        body: RawBytes(if events.len() == 1 { body.bytes[..].into() } else { [].into() }),
    };
    let envelopes = events.into_iter().map(|event| build_envelope(ingress, event, &parts.headers, &evidence));
    let mut admitted = Vec::new();
    for envelope in envelopes {
        // All are checked before the first is delivered. An event that needs a second person is not delivered now.
        let proposed = ingress.rights.admit(&who, &envelope).await?;
        admitted.push((envelope, proposed));
    }
    let outcomes = admitted.into_iter().map(|(envelope, proposed)| async move {
        match proposed {
            Some(proposed) => Ok(proposed),
            None => deliver(ingress, envelope).await,
        }
    });
    let outcomes = join_all(outcomes).await;
    for outcome in &outcomes {
        telemetry::count_ingress_event(SOURCE, "unknown", outcome_label(outcome));
    }
    outcomes.into_iter().collect::<Result<_, _>>().map_err(|error| to_problem(&error))
}

async fn deliver(ingress: &Ingress, event: Envelope) -> Result<MessageOutcome, DeliverError> {
    check_external_id(&event.id)?;
    let entity = event.subject.clone();
    let reply = ingress.entities.deliver(event, Priority::OUTSIDE).await?;
    Ok(reply.to_outcome(&entity))
}

fn outcome_label(outcome: &Result<MessageOutcome, DeliverError>) -> &'static str {
    match outcome {
        Ok(MessageOutcome { duplicate: true, .. }) => "duplicate",
        Ok(_) => "accepted",
        Err(error) if error.is_transient() => "throttled",
        Err(_) => "invalid",
    }
}

fn build_envelope(
    ingress: &Ingress,
    event: CloudEvent,
    headers: &HeaderMap,
    evidence: &Evidence,
) -> Envelope {
    let correlation_id = event.correlation_id.unwrap_or_else(|| event.subject.to_string().into());
    Envelope {
        id: event.id,
        // Prefixed, so that the name that a sender chooses cannot impersonate a system or a person.
        source: sender::name(sender::EVENT, &event.source).into(),
        subject: event.subject,
        correlation_id,
        causation_id: event.causation_id,
        traceparent: event.traceparent.or_else(|| traceparent(headers)),
        time: event.time,
        at: ingress.clock.now(),
        remember_ms: Some(ingress.remember_ms()),
        body: MessageBody::Event(Event { name: event.name, data: event.data }),
        evidence: Some(evidence.clone()),
    }
}
