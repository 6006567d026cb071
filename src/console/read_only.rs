//! Refuses every request that would change something, on a node that only shows a backup.

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Response};
use syncline_base::problem::HttpProblem;

/// The routes that take a POST, and only sign in, read or check.
const READING: [&str; 11] = [
    "/login",
    "/logout",
    "/evidence.zip",
    "/evidence/check",
    "/evidence/verify",
    "/v1/audit/check",
    "/v1/audit/export",
    "/v1/eval",
    "/v1/may",
    "/v1/privacy/export",
    "/v1/privacy/receipt",
];

/// Lets only the requests that read reach `routes`.
pub fn refuse_changes(routes: Router) -> Router {
    routes.layer(from_fn(async |request: Request, next: Next| -> Response {
        if request.method().is_safe() || READING.contains(&request.uri().path()) {
            return next.run(request).await;
        }
        let detail = "this node only shows a backup (--read-only); make the change on a node of production";
        HttpProblem::new(StatusCode::FORBIDDEN, "read-only", "Read-only", detail.to_owned()).into_response()
    }))
}
