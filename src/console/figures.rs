//! The API of process figures, process maps and the month-end close.

use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{
    AcceptFindingsRequest, CloseBreakdown, CloseChecklist, CloseFigure, FigureQuery, FigureReport, Page,
    ProcessMap, SignOff, SignOffRequest, TieOutRequest, TieOutStatus,
};
use syncline_base::problem::HttpProblem;

use super::extractors::{JsonBody, NamePath, OperatorCaller, QueryParams, ViewerAccess};
use super::operations::to_problem;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/figures", get(get_figures))
        .route("/v1/map/{process}", get(get_map))
        .route("/v1/close", get(show_checklist))
        .route("/v1/close/records", get(break_down))
        .route("/v1/close/sign", post(sign_off))
        .route("/v1/close/tie-out", post(start_tie_out))
        .route("/v1/close/accept", post(accept_findings))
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

/// Takes the parameters that name a figure of the close.
///
/// # Errors
/// If one is missing, or there are others.
pub(super) fn read_figure(mut params: QueryParams) -> Result<CloseFigure, HttpProblem> {
    let [month, process, company, currency, part] =
        ["month", "process", "company", "currency", "part"].map(|name| params.take_text(name));
    params.finish("month, process, company, currency, part")?;
    let (process, currency) = process
        .zip(currency)
        .ok_or_else(|| HttpProblem::bad_request("send the parameters `process` and `currency`"))?;
    Ok(CloseFigure {
        month,
        process,
        company: company.unwrap_or_default(),
        currency,
        part: part.unwrap_or_else(|| "total".to_owned()),
    })
}

async fn break_down(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Json<CloseBreakdown>, HttpProblem> {
    backend.operate.break_down(&read_figure(params)?).await.map(Json).map_err(to_problem)
}

async fn sign_off(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<SignOffRequest>,
) -> Result<Json<SignOff>, HttpProblem> {
    backend.operate.sign_off(&who, ask).await.map(Json).map_err(to_problem)
}

async fn start_tie_out(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<TieOutRequest>,
) -> Result<Json<Page<TieOutStatus>>, HttpProblem> {
    let items = backend.operate.start_tie_out(&who, ask).await.map_err(to_problem)?;
    Ok(Json(Page { items, next: None }))
}

async fn accept_findings(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<AcceptFindingsRequest>,
) -> Result<Json<Page<TieOutStatus>>, HttpProblem> {
    let items = backend.operate.accept_findings(&who, ask).await.map_err(to_problem)?;
    Ok(Json(Page { items, next: None }))
}
