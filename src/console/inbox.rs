//! The API of the inbox: open exceptions by cause, and their triage.

use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{Inbox, MessageOutcome, TriageRequest};
use syncline_base::problem::HttpProblem;

use super::extractors::{FILTER, JsonBody, OperatorCaller, QueryParams, ViewerCaller};
use super::operations::{check_accepted, to_problem};
use super::{Backend, ConsoleState};

/// Maximum number of exceptions shown of each cause, if several causes are asked for.
const OF_EACH: usize = 10;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/v1/inbox", get(get_inbox)).route("/v1/exceptions/triage", post(triage))
}

async fn get_inbox(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    mut params: QueryParams,
) -> Result<Json<Inbox>, HttpProblem> {
    let limit = params.take_limit()?;
    let query = params.take_exception_query(limit);
    params.finish(FILTER)?;
    let rows = if query.cause.is_some() { limit } else { limit.min(OF_EACH) };
    backend.operate.inbox(&who, &query, rows).await.map(Json).map_err(to_problem)
}

async fn triage(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<TriageRequest>,
) -> Result<Json<MessageOutcome>, HttpProblem> {
    check_accepted(backend.operate.triage(&who, ask).await).map(Json)
}
