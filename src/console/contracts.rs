//! Serves the descriptions of the API and of the messages.

use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use syncline_base::problem::HttpProblem;

use super::extractors::{QueryParams, ViewerAccess};
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new().route("/v1/openapi.json", get(get_openapi)).route("/v1/asyncapi.json", get(get_asyncapi))
}

async fn get_openapi(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    params.finish("none")?;
    Ok(Json(&backend.operate.load_contracts().await?.openapi).into_response())
}

async fn get_asyncapi(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    params.finish("none")?;
    Ok(Json(&backend.operate.load_contracts().await?.asyncapi).into_response())
}
