//! The API of process figures, process maps and the month-end close.

use axum::routing::get;
use axum::{Json, Router};
use syncline_api::{CloseChecklist, FigureQuery, FigureReport, ProcessMap};
use syncline_base::problem::HttpProblem;

use super::extractors::{NamePath, QueryParams, ViewerAccess};
use super::operations::to_problem;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/figures", get(get_figures))
        .route("/v1/map/{process}", get(get_map))
        .route("/v1/close", get(show_checklist))
}

/// Takes the period and the process, which the API and the pages share.
///
/// # Errors
/// If there are other parameters.
pub(super) fn read_query(mut params: QueryParams) -> Result<FigureQuery, HttpProblem> {
    let query = FigureQuery {
        month: params.take_text("month"),
        week: params.take_text("week"),
        process: params.take_text("process"),
    };
    params.finish("month, week, process")?;
    Ok(query)
}

async fn get_figures(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Json<FigureReport>, HttpProblem> {
    let query = read_query(params)?;
    backend.operate.figures(&query).await.map(Json).map_err(to_problem)
}

async fn get_map(
    _: ViewerAccess,
    backend: Backend,
    NamePath(process): NamePath,
    params: QueryParams,
) -> Result<Json<ProcessMap>, HttpProblem> {
    params.finish("none")?;
    backend.operate.map(&process).await.map(Json).map_err(to_problem)
}

/// Returns the close checklist of the month that the parameters name.
///
/// # Errors
/// If there are other parameters, or the node refuses.
pub(super) async fn load_checklist(
    backend: &Backend,
    mut params: QueryParams,
) -> Result<CloseChecklist, HttpProblem> {
    let month = params.take_text("month");
    params.finish("month")?;
    backend.operate.close_checklist(month).await.map_err(to_problem)
}

async fn show_checklist(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Json<CloseChecklist>, HttpProblem> {
    load_checklist(&backend, params).await.map(Json)
}
