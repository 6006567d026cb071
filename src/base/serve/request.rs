//! Handles one request: timeout, panics of its handler, metrics and its span.

use std::convert::Infallible;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::time::Duration;

use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::Route;
use axum::routing::future::RouteFuture;
use futures::FutureExt as _;
use tokio::time::{Instant, timeout};
use tower::layer::layer_fn;
use tower::{Service as _, service_fn};

use super::guesses;
use crate::problem::HttpProblem;
use crate::telemetry::{self, trace};

/// `Retry-After` of a request that timed out, in seconds.
const RETRY_AFTER: u64 = 2;

/// Routes that accept or build large files, wait for another system, or do work that grows with the store. They have their own timeouts.
const LONG: &[&str] = &[
    "/v1/privacy/erasures",
    "/v1/privacy/export",
    "/v1/privacy/receipt",
    "/v1/sync/{process}/undo",
    "/v1/store/backup",
    "/v1/store/restore",
    "/v1/migrations",
    "/v1/deployments/check",
    "/v1/activity",
    "/edits",
    "/setup",
    "/systems/{name}",
    "/systems/{name}/connection",
    "/systems/{name}/connection/test",
    "/start",
    "/start/systems",
    "/start/connect",
    "/start/taxes",
    "/start/orders",
    "/records/counted",
    "/receivables",
    "/receivables.csv",
    "/v1/receivables",
    "/v1/close",
    "/v1/close/records",
    "/v1/close/sign",
    "/close",
    "/close.csv",
    "/close/sums.csv",
    "/close/totals.csv",
    "/close/records",
    "/close/records.csv",
    "/close/tie-out.csv",
    "/close/differences.csv",
    "/close/sign",
    "/v1/fetch",
    "/v1/connectors/{name}/check",
    "/v1/statements",
    "/statements",
    "/v1/imports",
    "/import",
    "/v1/batches/{source}",
    "/v1/audit/export",
    "/v1/audit/check",
    "/evidence.zip",
    "/evidence/verify",
    "/evidence/check",
];

/// The route whose requests get more time for a large body, since one file may hold thousands of messages. It refuses a body that is
/// too long or too slow by itself.
const HOOKS: &str = "/hooks/{source}";

/// Adds a timeout and metrics to every request of `router`, matched or not.
pub(super) fn add_limits(router: Router, request_timeout: Duration) -> Router {
    // A plain service: axum's `middleware::from_fn` would copy and box the route and its future again for each request.
    router.layer(layer_fn(move |mut next: Route| {
        service_fn(move |request: Request| {
            let route = request.extensions().get::<MatchedPath>().cloned();
            let method = request.method().clone();
            let times = if route.as_ref().is_some_and(|route| route.as_str() == HOOKS) {
                count_timeouts(request.headers())
            } else {
                1
            };
            answer(route, method, request_timeout.saturating_mul(times), next.call(request))
        })
    }))
}

/// Returns the number of timeouts that a webhook gets: one, and one more for each 256 KiB of its announced body beyond the first MiB.
fn count_timeouts(headers: &HeaderMap) -> u32 {
    let length = headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse::<u32>().ok());
    1 + length.unwrap_or_default().saturating_sub(1 << 20).div_ceil(256 << 10)
}

/// Runs `handler`, which does nothing before it is polled.
async fn answer(
    route: Option<MatchedPath>,
    method: Method,
    request_timeout: Duration,
    handler: RouteFuture<Infallible>,
) -> Result<Response, Infallible> {
    let route = route.as_ref().map_or("unmatched", MatchedPath::as_str);
    let began = Instant::now();
    // Nothing of a request that panicked is used again, so no inconsistent state can be seen.
    let answering = AssertUnwindSafe(handler).catch_unwind();
    let time = if LONG.contains(&route) { Duration::from_hours(24) } else { request_timeout };
    let answering = pin!(timeout(time, answering));
    let (answered, span) =
        if trace::is_on() { trace::follow_request(began, answering).await } else { (answering.await, None) };
    let mut response = match answered {
        Ok(Ok(Ok(response))) => response,
        Ok(Ok(Err(never))) => match never {},
        Ok(Err(_panic)) => panic_response(route),
        Err(_elapsed) => timeout_problem(time).into_response(),
    };
    forbid_caching(&mut response);
    let status = response.status().as_u16();
    let record = || telemetry::record_http_request(route, method.as_str(), status, began.elapsed());
    match span {
        Some(span) => {
            span.describe_request(method.as_str(), route, status);
            span.call(record);
        }
        None => record(),
    }
    Ok(if response.status() == StatusCode::UNAUTHORIZED { guesses::delay(response).await } else { response })
}

/// Forbids caching and content sniffing of JSON answers, which contain business data. Handlers can set other values.
fn forbid_caching(response: &mut Response) {
    let headers = response.headers_mut();
    let is_json = headers.get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().ends_with(b"json"));
    if is_json {
        headers.entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
        headers.entry(X_CONTENT_TYPE_OPTIONS).or_insert(HeaderValue::from_static("nosniff"));
    }
}

fn timeout_problem(request_timeout: Duration) -> HttpProblem {
    let detail = format!("no answer after {request_timeout:?}; send the request again");
    HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, RETRY_AFTER, detail)
}

fn panic_response(route: &str) -> Response {
    tracing::error!(route, "request handler panicked; this is a bug");
    let title = "Internal error";
    let detail = "this is a bug; see the log for details";
    HttpProblem::new(StatusCode::INTERNAL_SERVER_ERROR, "broken", title, detail).into_response()
}
