//! Downloads of the files that an entity's fields refer to.

use axum::body::Body;
use axum::extract::Path;
use axum::extract::rejection::PathRejection;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use syncline_base::problem::HttpProblem;
use syncline_model::id::EntityId;

use super::Backend;

/// The kind and key of an entity, and the hash of one of its files.
pub(super) type FilePath = Result<Path<(String, String, String)>, PathRejection>;

/// Streams a file as a download. Its sender chose its content and type, so a browser must never show it as one of our pages.
pub(super) async fn download(backend: &Backend, path: FilePath) -> Result<Response, HttpProblem> {
    let Path((kind, key, hash)) =
        path.map_err(|rejection| HttpProblem::bad_request(rejection.body_text()))?;
    let id = EntityId::new(&kind, &key).map_err(|error| HttpProblem::bad_request(error.to_string()))?;
    let (file, content) = backend.operate.open_file(&id, &hash).await?;
    let name: String = file.filename.unwrap_or(hash).chars().take(200).collect();
    let name = utf8_percent_encode(&name, NON_ALPHANUMERIC);
    let described = [
        (header::CONTENT_DISPOSITION, format!("attachment; filename*=UTF-8''{name}")),
        (header::CONTENT_LENGTH, file.size.to_string()),
    ];
    let guarded = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((described, guarded, Body::from_stream(content)).into_response())
}
