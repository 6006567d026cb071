//! The API of signed evidence.

use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody as _};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::StreamExt as _;
use syncline_api::{AuditStatus, EVIDENCE_BYTES_MAX, EvidenceCheck, EvidenceScope};
use syncline_base::problem::HttpProblem;
use tokio::sync::Semaphore;

use super::extractors::{QueryParams, ViewerAccess, ViewerCaller};
use super::operations::to_problem;
use super::{Backend, ConsoleState};

/// The longest time for an upload, and for a pause in it.
const UPLOAD_MAX: Duration = Duration::from_mins(15);
const STALL_MAX: Duration = Duration::from_secs(30);

/// Limits the uploads that are in memory at once.
static UPLOADS: Semaphore = Semaphore::const_new(2);

pub(super) fn routes() -> Router<ConsoleState> {
    Router::new()
        .route("/v1/audit/export", post(export))
        .route("/v1/audit/key", get(show_key))
        .route("/v1/audit/check", post(check))
}

/// Reads what to export, which the API and the page share.
pub(super) fn read_scope(mut params: QueryParams) -> Result<EvidenceScope, HttpProblem> {
    let given = ["record", "heads", "since", "until", "process"].map(|name| params.take_text(name));
    params.finish("record, heads, since, until, process")?;
    match given {
        [Some(record), None, None, None, None] => Ok(EvidenceScope::Record(record.trim().to_owned())),
        [None, Some(heads), None, None, None] if heads == "yes" => Ok(EvidenceScope::Heads),
        [None, None, Some(since), until, process] => Ok(EvidenceScope::Period { since, until, process }),
        _ => Err(HttpProblem::bad_request("choose one of `record`, a period with `since`, and `heads=yes`")),
    }
}

/// Returns a file that browsers save.
pub(super) fn to_download(name: &str, kind: &str, content: Bytes) -> Response {
    let disposition = format!("attachment; filename=\"{name}\"");
    let headers = [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_DISPOSITION, &disposition),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, content).into_response()
}

/// Reads a request with a file, of a caller who is known.
pub(super) async fn read_upload(body: Body) -> Result<Bytes, HttpProblem> {
    let too_large = || {
        HttpProblem::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", "Too large", "a file may have 256 MiB")
    };
    let incomplete = || HttpProblem::bad_request("the file did not arrive completely; send it again");
    if body.size_hint().lower() > EVIDENCE_BYTES_MAX as u64 {
        return Err(too_large());
    }
    let read = async {
        let (_turn, mut parts, mut file) = (UPLOADS.acquire().await, body.into_data_stream(), Vec::new());
        while let Some(part) =
            tokio::time::timeout(STALL_MAX, parts.next()).await.map_err(|_late| incomplete())?
        {
            file.extend_from_slice(&part.map_err(|_broken| incomplete())?);
            if file.len() > EVIDENCE_BYTES_MAX {
                return Err(too_large());
            }
        }
        Ok(file.into())
    };
    tokio::time::timeout(UPLOAD_MAX, read).await.map_err(|_late| incomplete())?
}

async fn export(
    ViewerCaller(who): ViewerCaller,
    backend: Backend,
    params: QueryParams,
) -> Result<Response, HttpProblem> {
    let file = backend.operate.export_evidence(&who, &read_scope(params)?).await.map_err(to_problem)?;
    Ok(to_download(&file.name, "application/zip", file.content))
}

async fn show_key(_: ViewerAccess, backend: Backend) -> Result<Json<AuditStatus>, HttpProblem> {
    backend.operate.read_audit_status().await.map(Json).map_err(to_problem)
}

async fn check(
    _: ViewerAccess,
    backend: Backend,
    mut params: QueryParams,
    body: Body,
) -> Result<Json<EvidenceCheck>, HttpProblem> {
    let is_folder = params.take_text("heads").is_some_and(|heads| heads == "yes");
    params.finish("heads")?;
    let file = if is_folder { None } else { Some(read_upload(body).await?) };
    backend.operate.check_evidence(file).await.map(Json).map_err(to_problem)
}
