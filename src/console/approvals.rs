//! The API of approvals: changes that wait for a second person.

use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{Approval, ApprovalRequest, ApprovalVerdict, Approvals, Refusal};
use syncline_base::problem::HttpProblem;

use super::extractors::{JsonBody, NamePath, OperatorCaller, QueryParams, ViewerCaller};
use super::operations::{check_reason, to_problem};
use super::proposals::AgentCaller;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/approvals", get(list))
        .route("/v1/approvals/{id}", get(show))
        .route("/v1/approvals/approve", post(approve))
        .route("/v1/approvals/reject", post(reject))
        .route("/v1/approvals/withdraw", post(withdraw))
}

async fn list(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    mut params: QueryParams,
) -> Result<Json<Approvals>, HttpProblem> {
    let (after, limit) = (params.take_text("after"), params.take_limit()?);
    params.finish("after, limit")?;
    answer(backend.operate.approvals(&who, after.as_deref(), limit).await)
}

async fn show(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    NamePath(id): NamePath,
    params: QueryParams,
) -> Result<Json<Approval>, HttpProblem> {
    params.finish("none")?;
    answer(backend.operate.approval(&who, &id).await)
}

async fn approve(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<ApprovalRequest>,
) -> Result<Json<Approval>, HttpProblem> {
    if ask.hash.is_empty() {
        let why = "`hash` is missing: send the one that came with the proposed change, so that you approve what you saw";
        return Err(HttpProblem::bad_request(why));
    }
    answer(backend.operate.decide_approval(&who, ApprovalVerdict::Approve, ask).await)
}

async fn reject(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<ApprovalRequest>,
) -> Result<Json<Approval>, HttpProblem> {
    check_reason(&ask.reason)?;
    answer(backend.operate.decide_approval(&who, ApprovalVerdict::Reject, ask).await)
}

async fn withdraw(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<ApprovalRequest>,
) -> Result<Json<Approval>, HttpProblem> {
    answer(backend.operate.decide_approval(&who, ApprovalVerdict::Withdraw, ask).await)
}

fn answer<T>(result: Result<T, Refusal>) -> Result<Json<T>, HttpProblem> {
    result.map(Json).map_err(to_problem)
}
