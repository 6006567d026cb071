//! The API of statements, mappings, fetches, receivables and checks of the set-up.

use axum::body::Body;
use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{
    AgeingTable, ConsoleEdit, DeploymentReview, EditRequest, FetchReport, FetchRequest, ImportRequest,
    MappingOffer, OperateFinance, OperateImports, Page, SetupFinding, StatementReport, StatementRequest,
    TableImport,
};
use syncline_base::problem::HttpProblem;

use super::evidence::read_upload;
use super::extractors::{JsonBody, NamePath, OperatorCaller, QueryParams, ViewerAccess};
use super::operations::to_problem;
use super::{Backend, ConsoleState};

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/statements", post(import))
        .route("/v1/imports", post(import_table))
        .route("/v1/mappings", get(offer))
        .route("/v1/edits", get(list_edits).post(edit))
        .route("/v1/fetch", post(fetch))
        .route("/v1/receivables", get(age))
        .route("/v1/connectors/{name}/check", post(check))
}

pub(crate) fn find_finance(backend: &Backend) -> Result<&dyn OperateFinance, HttpProblem> {
    backend.operate.finance().ok_or_else(|| HttpProblem::not_found("this node has no operations for finance"))
}

pub(crate) fn find_imports(backend: &Backend) -> Result<&dyn OperateImports, HttpProblem> {
    backend.operate.imports().ok_or_else(|| HttpProblem::not_found("this node imports no tables"))
}

async fn import_table(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    mut params: QueryParams,
    body: Body,
) -> Result<Json<TableImport>, HttpProblem> {
    let [choices, preview] = ["choices", "preview"].map(|name| params.take_text(name));
    params.finish("choices, preview")?;
    if preview.as_ref().is_some_and(|word| word != "yes") {
        return Err(HttpProblem::bad_request("write `preview=yes`, or leave it out"));
    }
    let choices = serde_json::from_str(choices.as_deref().unwrap_or("{}")).map_err(|_why| {
        HttpProblem::bad_request(r#"write `choices` as a JSON object of texts, such as {"currency": "EUR"}"#)
    })?;
    let ask = ImportRequest { content: read_upload(body).await?, choices, is_preview: preview.is_some() };
    find_imports(&backend)?.import_table(&who, ask).await.map(Json).map_err(to_problem)
}

async fn import(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    mut params: QueryParams,
    body: Body,
) -> Result<Json<StatementReport>, HttpProblem> {
    let [source, account, preview, layout] =
        ["source", "account", "preview", "layout"].map(|name| params.take_text(name));
    params.finish("source, account, preview, layout")?;
    if layout.is_some() && preview.is_none() {
        return Err(HttpProblem::bad_request(
            "`layout` needs `preview=yes`; to import with a layout, save it first",
        ));
    }
    if preview.as_ref().is_some_and(|word| word != "yes") {
        return Err(HttpProblem::bad_request("write `preview=yes`, or leave it out"));
    }
    let ask = StatementRequest {
        source,
        account,
        is_preview: preview.is_some(),
        content: read_upload(body).await?,
    };
    let finance = find_finance(&backend)?;
    let report = match layout {
        Some(layout) => finance.preview_layout(&who, ask, &layout).await,
        None => finance.import_statements(&who, ask).await,
    };
    report.map(Json).map_err(to_problem)
}

async fn offer(
    _: OperatorCaller,
    backend: Backend,
    mut params: QueryParams,
) -> Result<Json<MappingOffer>, HttpProblem> {
    let exception = params.take_text("exception");
    params.finish("exception")?;
    let exception = exception.ok_or_else(|| HttpProblem::bad_request("`exception` is missing"))?;
    let offer = find_finance(&backend)?.offer_mapping(&exception).await.map_err(to_problem)?;
    offer.map(Json).ok_or_else(|| HttpProblem::not_found(format!("{exception} waits for no row of a table")))
}

async fn list_edits(
    _: OperatorCaller,
    backend: Backend,
    params: QueryParams,
) -> Result<Json<Page<ConsoleEdit>>, HttpProblem> {
    params.finish("none")?;
    Ok(Json(Page { items: find_finance(&backend)?.list_edits().await.map_err(to_problem)?, next: None }))
}

async fn edit(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<EditRequest>,
) -> Result<Json<DeploymentReview>, HttpProblem> {
    find_finance(&backend)?.submit_edit(&who, ask).await.map(Json).map_err(to_problem)
}

async fn fetch(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<FetchRequest>,
) -> Result<Json<FetchReport>, HttpProblem> {
    find_finance(&backend)?.fetch_orders(&who, ask).await.map(Json).map_err(to_problem)
}

async fn age(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> Result<Json<Page<AgeingTable>>, HttpProblem> {
    params.finish("none")?;
    Ok(Json(Page { items: find_finance(&backend)?.age_receivables().await.map_err(to_problem)?, next: None }))
}

async fn check(
    _: OperatorCaller,
    backend: Backend,
    NamePath(name): NamePath,
) -> Result<Json<Page<SetupFinding>>, HttpProblem> {
    Ok(Json(Page {
        items: find_finance(&backend)?.check_setup(&name).await.map_err(to_problem)?,
        next: None,
    }))
}
