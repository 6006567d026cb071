//! The handlers of the operations API. Each calls a method of [`Operate`](syncline_api::Operate) and returns the result as JSON.

use axum::extract::DefaultBodyLimit;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use syncline_api::{
    AcceptLossRequest, Board, ClockConfirmation, ClusterInfo, ComparedSystem, ConnectorInfo, DecideRequest,
    DeployRequest, DriftReport, EntityInfo, EntitySummary, ExceptionInfo, InterventionRequest,
    MessageOutcome, MigrationRequest, OverrideRequest, PackedFiles, Page, PauseRequest, Permission,
    PermissionRequest, ReconcileRequest, Reconciliation, RecordList, RecordOverview, Refusal, ResumeRequest,
    RunningIntegration, ScrapeTarget, SignInPage, SourceBalance, SourceDetails, StoreInfo, TakeSideOutcome,
    TakeSideRequest, TimelineEntry,
};
use syncline_base::problem::HttpProblem;

use super::extractors::{
    AdminCaller, EntityPath, FILTER, JsonBody, NamePath, OperatorCaller, QueryParams, ViewerAccess,
    ViewerCaller,
};
use super::files::{FilePath, download};
use super::{Backend, ConsoleState};

type ApiResult<T> = Result<Json<T>, HttpProblem>;

/// The header that states a read's consistency. `strong`: it includes everything acknowledged before the request. `store`: it shows what
/// was in the store at the time of the request, whichever node holds the shards.
const READ: &str = "syncline-read";

/// An answer with the header [`READ`].
pub(super) type StrongRead<T> = Result<([(&'static str, &'static str); 1], Json<T>), HttpProblem>;

/// Maximum size of an integration that is applied, in bytes.
pub(super) const INTEGRATION_MAX: usize = 3 << 20;

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/entities/{kind}", get(list_entities))
        .route("/v1/entities/{kind}/{key}", get(get_entity))
        .route("/v1/entities/{kind}/{key}/overview", get(get_overview))
        .route("/v1/entities/{kind}/{key}/timeline", get(get_timeline))
        .route("/v1/entities/{kind}/{key}/records", get(get_journal))
        .route("/v1/entities/{kind}/{key}/files/{hash}", get(download_file))
        .route("/v1/records", get(list_records))
        .route("/v1/exceptions", get(list_exceptions))
        .route("/v1/exceptions/decide", post(decide))
        .route("/v1/exceptions/retry", post(retry))
        .route("/v1/exceptions/resolve", post(resolve))
        .route("/v1/watch", get(get_watch_report))
        .route("/v1/drift", get(get_drift))
        .route("/v1/may", post(check_permission))
        .route("/v1/migrations", post(migrate))
        .route("/v1/sources", get(list_sources))
        .route("/v1/balance", get(get_balance))
        .route("/v1/reconciliations", get(list_reconciliations).post(reconcile))
        .route("/v1/reconciliations/differences", get(list_differences))
        .route("/v1/reconciliations/take", post(take_side))
        .route("/v1/reconciliations/{run}", get(get_reconciliation))
        .route("/v1/connectors", get(list_connectors))
        .route("/v1/connectors/{name}/pause", post(pause))
        .route("/v1/connectors/{name}/resume", post(resume))
        .route("/v1/connectors/{name}/connect", post(connect))
        .route("/v1/board", get(get_board))
        .route("/v1/cluster", get(get_cluster))
        .route("/v1/cluster/accept", post(accept_data_loss))
        .route("/v1/cluster/orders", post(set_override))
        .route("/v1/cluster/targets", get(list_scrape_targets))
        .route(
            "/v1/integration",
            get(get_integration).post(deploy).layer(DefaultBodyLimit::max(INTEGRATION_MAX)),
        )
        .route("/v1/integration/files", get(get_integration_files))
        .route("/v1/store", get(get_store))
        .route("/v1/store/clock", post(confirm_clock))
        .route("/v1/store/restore", post(confirm_restore))
        .route("/v1/store/backup", post(stream_backup))
}

async fn list_entities(
    _: ViewerAccess,
    backend: Backend,
    NamePath(kind): NamePath,
    mut params: QueryParams,
) -> StrongRead<Page<EntitySummary>> {
    let (after, limit) = (params.take_text("after"), params.take_limit()?);
    params.finish("after, limit")?;
    answer_from_store(backend.operate.entities(&kind, after.as_deref(), limit).await)
}

async fn get_entity(
    _: ViewerAccess,
    backend: Backend,
    EntityPath(id): EntityPath,
    params: QueryParams,
) -> StrongRead<EntityInfo> {
    params.finish("none")?;
    Ok(([(READ, "strong")], answer(backend.operate.entity(&id).await)?))
}

async fn get_overview(
    _: ViewerAccess,
    backend: Backend,
    EntityPath(id): EntityPath,
    params: QueryParams,
) -> StrongRead<RecordOverview> {
    params.finish("none")?;
    Ok(([(READ, "strong")], answer(backend.operate.overview(&id).await)?))
}

async fn get_timeline(
    _: ViewerAccess,
    backend: Backend,
    EntityPath(id): EntityPath,
    mut params: QueryParams,
) -> StrongRead<Page<TimelineEntry>> {
    let (from, limit) = (params.take_from()?, params.take_limit()?);
    params.finish("from, limit")?;
    answer_from_store(backend.operate.timeline(&id, from, limit).await)
}

async fn download_file(_: ViewerAccess, backend: Backend, path: FilePath) -> Result<Response, HttpProblem> {
    download(&backend, path).await
}

/// Returns records as they are stored. Only for admins, since nothing is masked.
async fn get_journal(
    _: AdminCaller,
    backend: Backend,
    EntityPath(id): EntityPath,
    mut params: QueryParams,
) -> StrongRead<Page<String>> {
    let (from, limit) = (params.take_from()?, params.take_limit()?);
    params.finish("from, limit")?;
    answer_from_store(backend.operate.records(&id, from, limit).await)
}

async fn list_records(_: ViewerAccess, backend: Backend, mut params: QueryParams) -> StrongRead<RecordList> {
    let limit = params.take_limit()?;
    let query = params.take_record_query(limit)?;
    params.finish("process, state, older_than, owner, amount_from, amount_to, after, limit")?;
    answer_from_store(backend.operate.list(&query).await)
}

async fn list_exceptions(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    mut params: QueryParams,
) -> StrongRead<Page<ExceptionInfo>> {
    let limit = params.take_limit()?;
    let query = params.take_exception_query(limit).resolve_me(&who);
    params.finish(FILTER)?;
    answer_from_store(backend.operate.exceptions(&query).await)
}

async fn decide(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<DecideRequest>,
) -> ApiResult<MessageOutcome> {
    answer_outcome(backend.operate.decide(&who, ask).await)
}

async fn retry(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(intervention): JsonBody<InterventionRequest>,
) -> ApiResult<MessageOutcome> {
    check_reason(&intervention.reason)?;
    if intervention.result.is_some() || intervention.to.is_some() || intervention.cancel {
        let why = "`result`, `to` and `cancel` are for /v1/exceptions/resolve; a retry takes `set`";
        return Err(HttpProblem::bad_request(why));
    }
    answer_outcome(backend.operate.retry(&who, intervention).await)
}

async fn resolve(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(intervention): JsonBody<InterventionRequest>,
) -> ApiResult<MessageOutcome> {
    check_reason(&intervention.reason)?;
    if intervention.set.is_some() {
        let why = "`set` is for /v1/exceptions/retry; resolving takes `result`, `to` or `cancel`";
        return Err(HttpProblem::bad_request(why));
    }
    answer_outcome(backend.operate.resolve(&who, intervention).await)
}

async fn check_permission(
    _: ViewerAccess,
    backend: Backend,
    JsonBody(ask): JsonBody<PermissionRequest>,
) -> ApiResult<Permission> {
    let Some(who) = backend.guard.find_principal(&ask.who, &ask.groups) else {
        let name = ask.who.escape_debug();
        let why = if ask.groups.is_empty() {
            format!(
                "there is no token called `{name}`, or it is limited to views and commands; for a person who signs in with the identity provider, name the groups too"
            )
        } else {
            format!("`{name}` could not sign in: no setting of `auth.oidc` gives a role to these groups")
        };
        return Err(HttpProblem::not_found(why));
    };
    answer(backend.operate.check_permission(&who, &ask).await)
}

async fn migrate(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(migration): JsonBody<MigrationRequest>,
) -> ApiResult<MessageOutcome> {
    check_reason(&migration.reason)?;
    answer_outcome(backend.operate.migrate(&who, migration).await)
}

async fn get_watch_report(
    _: ViewerAccess,
    backend: Backend,
    mut params: QueryParams,
) -> ApiResult<syncline_api::WatchReport> {
    let limit = params.take_limit()?;
    params.finish("`limit`")?;
    answer(backend.operate.build_watch_report(limit).await)
}

async fn get_drift(_: ViewerAccess, backend: Backend, params: QueryParams) -> ApiResult<DriftReport> {
    params.finish("none")?;
    answer(backend.operate.drift().await)
}

async fn list_sources(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<Page<SourceDetails>> {
    params.finish("none")?;
    answer(backend.operate.sources().await)
}

async fn get_balance(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<Page<SourceBalance>> {
    params.finish("none")?;
    answer(backend.operate.balance().await)
}

async fn list_reconciliations(
    _: ViewerAccess,
    backend: Backend,
    mut params: QueryParams,
) -> ApiResult<Page<Reconciliation>> {
    let limit = params.take_limit()?;
    params.finish("limit")?;
    answer(backend.operate.reconciliations(limit).await)
}

async fn get_reconciliation(
    _: ViewerAccess,
    backend: Backend,
    NamePath(run): NamePath,
    params: QueryParams,
) -> ApiResult<Reconciliation> {
    params.finish("none")?;
    answer(backend.operate.reconciliation(&run).await)
}

async fn list_differences(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<Page<ComparedSystem>> {
    params.finish("none")?;
    answer(backend.operate.differences().await.map(|items| Page { items, next: None }))
}

async fn take_side(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<TakeSideRequest>,
) -> ApiResult<TakeSideOutcome> {
    check_reason(&ask.reason)?;
    if ask.keys.is_empty() {
        return Err(HttpProblem::bad_request("`keys` is empty: name the records"));
    }
    answer(backend.operate.take_side(&who, ask).await)
}

async fn reconcile(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<ReconcileRequest>,
) -> ApiResult<Page<String>> {
    answer(backend.operate.reconcile(&who, ask).await)
}

async fn get_board(_: ViewerAccess, backend: Backend, params: QueryParams) -> ApiResult<Board> {
    params.finish("none")?;
    answer(backend.operate.board().await)
}

async fn list_connectors(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<Page<syncline_api::SystemStatus>> {
    params.finish("none")?;
    answer(backend.operate.list_systems().await)
}

async fn pause(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    NamePath(name): NamePath,
    JsonBody(ask): JsonBody<PauseRequest>,
) -> ApiResult<ConnectorInfo> {
    check_reason(&ask.reason)?;
    answer(backend.operate.pause(&who, &name, &ask).await)
}

async fn resume(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    NamePath(name): NamePath,
    JsonBody(ResumeRequest { reason }): JsonBody<ResumeRequest>,
) -> ApiResult<ConnectorInfo> {
    check_reason(&reason)?;
    answer(backend.operate.resume(&who, &name, &reason).await)
}

async fn connect(
    OperatorCaller(who): OperatorCaller,
    backend: Backend,
    NamePath(name): NamePath,
) -> ApiResult<SignInPage> {
    answer(backend.operate.begin_sign_in(&who, &name).await)
}

async fn get_cluster(_: ViewerAccess, backend: Backend, params: QueryParams) -> ApiResult<ClusterInfo> {
    params.finish("none")?;
    answer(backend.operate.cluster().await)
}

async fn list_scrape_targets(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<Vec<ScrapeTarget>> {
    params.finish("none")?;
    answer(backend.operate.list_scrape_targets())
}

async fn set_override(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(order): JsonBody<OverrideRequest>,
) -> ApiResult<ClusterInfo> {
    check_reason(order.reason())?;
    answer(backend.operate.set_override(&who, order).await)
}

async fn accept_data_loss(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(acceptance): JsonBody<AcceptLossRequest>,
) -> ApiResult<ClusterInfo> {
    check_reason(&acceptance.reason)?;
    answer(backend.operate.accept_data_loss(&who, acceptance).await)
}

async fn get_integration(
    _: ViewerAccess,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<RunningIntegration> {
    params.finish("none")?;
    answer(backend.operate.integration().await)
}

async fn get_integration_files(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    params: QueryParams,
) -> ApiResult<PackedFiles> {
    params.finish("none")?;
    answer(backend.operate.integration_files(&who).await)
}

async fn deploy(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(ask): JsonBody<DeployRequest>,
) -> ApiResult<RunningIntegration> {
    check_reason(ask.reason())?;
    answer(backend.operate.deploy(&who, ask).await)
}

async fn get_store(_: ViewerAccess, backend: Backend, params: QueryParams) -> ApiResult<StoreInfo> {
    params.finish("none")?;
    answer(backend.operate.store().await)
}

async fn confirm_restore(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(confirmation): JsonBody<syncline_api::RestoreConfirmation>,
) -> ApiResult<StoreInfo> {
    check_reason(&confirmation.reason)?;
    answer(backend.operate.confirm_restore(&who, confirmation).await)
}

async fn confirm_clock(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    JsonBody(confirmation): JsonBody<ClockConfirmation>,
) -> ApiResult<StoreInfo> {
    check_reason(&confirmation.reason)?;
    answer(backend.operate.confirm_clock(&who, confirmation).await)
}

/// Streams a backup while it is made. If the backup fails, the connection is cut.
async fn stream_backup(
    AdminCaller(who): AdminCaller,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    params.finish("none")?;
    let backup = backend.operate.backup(&who).await.map_err(to_problem)?;
    let kind = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, "no-store")];
    Ok((kind, axum::body::Body::from_stream(backup)).into_response())
}

/// # Errors
/// If `reason` is blank. The audit trail must say why something was done.
pub(super) fn check_reason(reason: &str) -> Result<(), HttpProblem> {
    if reason.trim().is_empty() {
        Err(HttpProblem::bad_request("`reason` is empty; say why"))
    } else {
        Ok(())
    }
}

pub(super) fn answer_from_store<T>(said: Result<T, Refusal>) -> StrongRead<T> {
    Ok(([(READ, "store")], answer(said)?))
}

fn answer<T>(result: Result<T, Refusal>) -> ApiResult<T> {
    result.map(Json).map_err(to_problem)
}

fn answer_outcome(result: Result<MessageOutcome, Refusal>) -> ApiResult<MessageOutcome> {
    check_accepted(result).map(Json)
}

/// Returns the outcome of an intervention, or an error if the entity rejected it. A rejection has a record in the journal too.
pub(super) fn check_accepted(result: Result<MessageOutcome, Refusal>) -> Result<MessageOutcome, HttpProblem> {
    let outcome = result.map_err(to_problem)?;
    if outcome.verdict != "rejected" {
        return Ok(outcome);
    }
    let why = outcome.problem.clone().unwrap_or_else(|| "the entity rejected it".to_owned());
    // Nested, because `status` is the entity's state in an outcome, and a number in a problem document.
    let outcome = serde_json::to_value(outcome).expect("an outcome is text and numbers");
    Err(HttpProblem::new(StatusCode::CONFLICT, "rejected", "The entity rejected it", why)
        .with("outcome", outcome))
}

pub(super) fn to_problem(refusal: Refusal) -> HttpProblem {
    refusal.into()
}
