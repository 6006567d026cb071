//! The API for agents. Their role is below that of operators, so every other route that changes anything refuses them.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{
    AgentProposal, Approval, CommandProposal, CorrectionProposal, DecisionProposal, OperateAgents, Principal,
    ResolutionProposal, WaitExplanation,
};
use syncline_base::config::Role;
use syncline_base::problem::HttpProblem;

use super::extractors::{EntityPath, JsonBody, QueryParams, ViewerCaller};
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/entities/{kind}/{key}/waiting", get(explain_wait))
        .route("/v1/proposals/correction", post(propose_correction))
        .route("/v1/proposals/decision", post(propose_decision))
        .route("/v1/proposals/resolution", post(propose_resolution))
        .route("/v1/proposals/command", post(propose_command))
}

/// A caller with at least the role agent.
pub(super) struct AgentCaller(pub(super) Principal);

impl FromRequestParts<ConsoleState> for AgentCaller {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check(&parts.headers, Role::Agent).map(Self)
    }
}

fn find_operations(backend: &Backend) -> Result<&dyn OperateAgents, HttpProblem> {
    backend.operate.agents().ok_or_else(|| HttpProblem::not_found("this node serves no agents"))
}

async fn explain_wait(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    EntityPath(id): EntityPath,
    params: QueryParams,
) -> Result<Json<WaitExplanation>, HttpProblem> {
    params.finish("none")?;
    Ok(Json(find_operations(&backend)?.explain_wait(&who, &id).await?))
}

async fn propose_correction(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<CorrectionProposal>,
) -> Result<Json<Approval>, HttpProblem> {
    Ok(Json(find_operations(&backend)?.propose_change(&who, AgentProposal::Correction(ask)).await?))
}

async fn propose_decision(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<DecisionProposal>,
) -> Result<Json<Approval>, HttpProblem> {
    Ok(Json(find_operations(&backend)?.propose_change(&who, AgentProposal::Decision(ask)).await?))
}

async fn propose_resolution(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<ResolutionProposal>,
) -> Result<Json<Approval>, HttpProblem> {
    Ok(Json(find_operations(&backend)?.propose_change(&who, AgentProposal::Resolution(ask)).await?))
}

async fn propose_command(
    AgentCaller(who): AgentCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<CommandProposal>,
) -> Result<Json<Approval>, HttpProblem> {
    Ok(Json(find_operations(&backend)?.propose_change(&who, AgentProposal::Command(ask)).await?))
}
