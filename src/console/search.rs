//! `GET /v1/search`: answers with records, or with their ids.

use axum::Router;
use axum::extract::State;
use axum::routing::get;
use syncline_api::SearchAnswer;
use syncline_base::problem::HttpProblem;

use super::extractors::{QueryParams, ViewerCaller};
use super::operations::{StrongRead, answer_from_store};
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/v1/search", get(search))
}

async fn search(
    ViewerCaller(who): ViewerCaller,
    State(state): State<ConsoleState>,
    backend: Backend,
    mut params: QueryParams,
) -> StrongRead<SearchAnswer> {
    let (correlation, q, limit) =
        (params.take_text("correlation"), params.take_text("q"), params.take_limit()?);
    let wants_ids = match params.take_text("items").as_deref() {
        Some("ids") => true,
        Some("records") => false,
        Some(_) => return Err(HttpProblem::bad_request("the parameter `items` is `records` or `ids`")),
        None => state.options.search_ids_for.iter().any(|name| name == "*" || *name == who.0),
    };
    params.finish("correlation, q, items, limit")?;
    let ((Some(term), None) | (None, Some(term))) = (correlation, q) else {
        return Err(HttpProblem::bad_request("send one of the parameters `correlation` and `q`"));
    };
    answer_from_store(if wants_ids {
        backend.operate.search_ids(&term, limit).await.map(SearchAnswer::Ids)
    } else {
        backend.operate.search(&term, limit).await.map(SearchAnswer::Records)
    })
}
