//! The web console and the operations API, served by the node itself. [`syncline_api`] has the types of the JSON.

mod activity;
mod approvals;
mod backend;
mod calls;
mod contracts;
mod debugging;
mod deployments;
mod evidence;
mod extractors;
mod figures;
mod files;
mod finance;
mod inbox;
mod operations;
mod pages;
mod privacy;
mod proposals;
mod read_only;
mod search;
mod sync;
mod views;

use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use syncline_api::Operate;
use syncline_base::guard::Guard;
use syncline_base::problem::HttpProblem;
use syncline_base::telemetry::exemplars::{OPEN_METRICS, is_open_metrics_accepted, to_open_metrics};

use backend::{Backend, ConsoleState};
use extractors::ViewerAccess;
pub use pages::close::report::render_tie_out_file;
pub use pages::evidence::report::{render_evidence_part, render_evidence_report};

/// Maximum size of a request body, in bytes. The largest is an intervention with the fields it sets.
const BODY_MAX: usize = 256 * 1024;

/// `Retry-After` of a node that is not ready, in seconds.
const NOT_READY_RETRY: u64 = 2;

/// The settings of the console and the API.
#[derive(Debug, Default)]
pub struct ConsoleOptions {
    /// The callers to whom a search answers with ids unless they ask for records; `*` stands for all.
    pub search_ids_for: Vec<String>,
}

/// Returns the routes of the console and the API, with answers for unknown routes and wrong methods. The routes of other modules are
/// merged into it.
pub fn router(operate: Arc<dyn Operate>, guard: Guard) -> Router {
    router_with(operate, guard, ConsoleOptions::default())
}

pub use read_only::refuse_changes;

/// Like [`router`], with other options than the defaults.
pub fn router_with(operate: Arc<dyn Operate>, guard: Guard, options: ConsoleOptions) -> Router {
    let state = ConsoleState::new(operate, guard, options);
    Router::new()
        .route("/healthz", get(async || "ok"))
        .route("/readyz", get(check_ready))
        .route("/metrics", get(get_metrics))
        .merge(operations::routes())
        .merge(calls::routes())
        .merge(search::routes())
        .merge(inbox::routes())
        .merge(activity::routes())
        .merge(approvals::routes())
        .merge(proposals::routes())
        .merge(debugging::routes())
        .merge(evidence::routes())
        .merge(finance::routes())
        .merge(privacy::routes())
        .merge(deployments::routes())
        .merge(contracts::routes())
        .merge(figures::routes())
        .merge(sync::routes())
        .merge(views::routes())
        .merge(pages::routes(&state))
        .method_not_allowed_fallback(reject_wrong_method)
        .fallback(reject_unknown_route)
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .with_state(state)
}

async fn check_ready(State(state): State<ConsoleState>) -> Result<&'static str, HttpProblem> {
    let not_ready = |reason: String| {
        HttpProblem::new(StatusCode::SERVICE_UNAVAILABLE, "not-ready", "The node is not ready", reason)
            .retry_after(NOT_READY_RETRY)
    };
    state.check_ready().await.map(|()| "ready").map_err(not_ready)
}

async fn get_metrics(_: ViewerAccess, backend: Backend, headers: HeaderMap) -> Response {
    let text = backend.operate.metrics().await;
    let accept = headers.get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    let (format, text) = if accept.is_some_and(is_open_metrics_accepted) {
        (OPEN_METRICS, to_open_metrics(&text))
    } else {
        ("text/plain; version=0.0.4", text)
    };
    ([(header::CONTENT_TYPE, HeaderValue::from_static(format))], text).into_response()
}

async fn reject_wrong_method(method: Method, uri: Uri) -> HttpProblem {
    let detail = format!("{} does not support {method}; see the header `Allow`", uri.path());
    HttpProblem::new(StatusCode::METHOD_NOT_ALLOWED, "method-not-allowed", "Method not allowed", detail)
}

async fn reject_unknown_route(State(state): State<ConsoleState>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    let problem =
        HttpProblem::not_found(format!("there is nothing at {} {}", parts.method, parts.uri.path()));
    if pages::is_browser_request(&parts) {
        return pages::explain(&state, parts, Bytes::new(), &problem).await;
    }
    problem.into_response()
}
