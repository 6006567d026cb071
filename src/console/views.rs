//! `GET /v1/views/{view}/{version}`: the projections that other teams read.

use axum::Router;
use axum::extract::rejection::PathRejection;
use axum::extract::{FromRequestParts, Path, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use syncline_base::config::Role;
use syncline_base::guard::ScopedCaller;
use syncline_base::problem::HttpProblem;

use super::ConsoleState;
use super::extractors::QueryParams;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/v1/views/{view}/{version}", get(read_view))
}

/// A caller with at least the role viewer, who may be limited to views and commands.
pub(super) struct ScopedViewer(pub(super) ScopedCaller);

impl FromRequestParts<ConsoleState> for ScopedViewer {
    type Rejection = HttpProblem;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, HttpProblem> {
        state.guard.check_scoped(parts, Role::Viewer).map(Self)
    }
}

async fn read_view(
    ScopedViewer(caller): ScopedViewer,
    State(state): State<ConsoleState>,
    path: Result<Path<(String, u32)>, PathRejection>,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    let Ok(Path((name, version))) = path else {
        return Err(HttpProblem::not_found("a view has a name and a number, as in /v1/views/order-status/1"));
    };
    if !caller.may_read_view(&name, version) {
        return Err(caller.refuse());
    }
    let operate = state.limit_to(&caller.who);
    let answer = operate.read_view(&caller.who, (&name, version), params.into_values()).await?;
    Ok(([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], answer.to_json()).into_response())
}
