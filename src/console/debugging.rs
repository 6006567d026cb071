//! The API for engineers and their coding agents.

use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{
    Diagnosis, EvalRequest, Evaluation, MessageOutcome, NewestRetryRequest, OperateDebugging, RecordedCase,
};
use syncline_base::problem::HttpProblem;

use super::extractors::{AdminCaller, EntityPath, JsonBody, QueryParams};
use super::operations::{check_accepted, check_reason};
use super::proposals::AgentCaller;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/entities/{kind}/{key}/diagnosis", get(diagnose))
        .route("/v1/entities/{kind}/{key}/case", get(write_case))
        .route("/v1/eval", post(evaluate))
        .route("/v1/exceptions/retry-newest", post(retry_on_newest))
}

pub(super) fn find_debugging(backend: &Backend) -> Result<&dyn OperateDebugging, HttpProblem> {
    backend.operate.debugging().ok_or_else(|| HttpProblem::not_found("this node has no tools for engineers"))
}

async fn diagnose(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    EntityPath(id): EntityPath,
    mut params: QueryParams,
) -> Result<Json<Diagnosis>, HttpProblem> {
    let exception = params.take_number("exception")?;
    params.finish("exception")?;
    Ok(Json(find_debugging(&backend)?.diagnose(&who, &id, exception).await?))
}

async fn write_case(
    _: AgentCaller,
    backend: Backend,
    EntityPath(id): EntityPath,
    mut params: QueryParams,
) -> Result<Json<RecordedCase>, HttpProblem> {
    let name = params.take_text("name");
    params.finish("name")?;
    Ok(Json(find_debugging(&backend)?.write_case(&id, name).await?))
}

async fn evaluate(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<EvalRequest>,
) -> Result<Json<Evaluation>, HttpProblem> {
    Ok(Json(find_debugging(&backend)?.evaluate(&who, ask).await?))
}

async fn retry_on_newest(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<NewestRetryRequest>,
) -> Result<Json<MessageOutcome>, HttpProblem> {
    check_reason(&ask.reason)?;
    check_accepted(find_debugging(&backend)?.retry_on_newest(&who, ask).await).map(Json)
}
