//! The API of the calls on a record's timeline.

use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{CallKeeping, KeepCallsRequest, OperateCalls, RecordCalls, Refusal, RevealCallsRequest};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::extractors::{EntityPath, JsonBody, OperatorCaller, QueryParams, ViewerAccess};
use super::operations::to_problem;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/entities/{kind}/{key}/calls", get(list))
        .route("/v1/calls/reveal", post(reveal))
        .route("/v1/calls/keep", post(keep))
}

pub(super) fn find_calls(backend: &Backend) -> Result<&dyn OperateCalls, HttpProblem> {
    backend
        .operate
        .calls()
        .ok_or_else(|| to_problem(Refusal::NotFound("this node keeps no calls".to_owned())))
}

async fn list(
    _: ViewerAccess,
    backend: Backend,
    EntityPath(id): EntityPath,
    params: QueryParams,
) -> Result<Json<RecordCalls>, HttpProblem> {
    params.finish("none")?;
    find_calls(&backend)?.list_calls(&id).await.map(Json).map_err(to_problem)
}

async fn reveal(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<RevealCallsRequest>,
) -> Result<Json<RecordCalls>, HttpProblem> {
    let id = EntityId::parse(&ask.record)
        .map_err(|error| HttpProblem::bad_request(format!("`record`: {error}")))?;
    find_calls(&backend)?.reveal_calls(&who, &id).await.map(Json).map_err(to_problem)
}

async fn keep(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<KeepCallsRequest>,
) -> Result<Json<CallKeeping>, HttpProblem> {
    find_calls(&backend)?.keep_calls(&who, &ask).await.map(Json).map_err(to_problem)
}
