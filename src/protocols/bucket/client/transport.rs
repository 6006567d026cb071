//! Sends the requests of `object_store` with the node's own HTTP client, which follows no redirects and refuses private addresses.
//!
//! The library's errors quote addresses and answers, which may hold data and secrets. So a failure is described here, where it happens.

use std::error::Error;
use std::sync::Arc;

use async_trait::async_trait;
use futures::TryStreamExt as _;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use parking_lot::Mutex;

use crate::shared::files::store::{FileError, describe_change};

/// Maximum bytes of an answer: a part of an object, or a page of a list.
const ANSWER_MAX: usize = 16 << 20;

/// The codes by which the services refuse the credentials themselves, whatever their status.
const REFUSALS: [&str; 8] = [
    "AuthenticationFailed",
    "AuthorizationFailure",
    "ExpiredToken",
    "InvalidAccessKeyId",
    "InvalidToken",
    "RequestTimeTooSkewed",
    "SignatureDoesNotMatch",
    "TokenRefreshRequired",
];

/// The HTTP client of one call.
#[derive(Debug, Clone)]
pub(super) struct BucketTransport {
    client: reqwest::Client,
    /// The reason why the last request failed.
    failure: Arc<Mutex<Option<FileError>>>,
}

impl BucketTransport {
    pub(super) fn new(client: reqwest::Client) -> Self {
        Self { client, failure: Arc::default() }
    }

    /// Returns the reason for the error that the library has just returned.
    pub(super) fn take_failure(&self) -> FileError {
        let unreadable =
            || FileError::Failed("the server does not answer like a bucket: check `base_url`".to_owned());
        self.failure.lock().take().unwrap_or_else(unreadable)
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, FileError> {
        let answer = self.client.call(request).await.map_err(|error| describe_break(&error))?;
        let (parts, body) = answer.into_parts();
        let (mut chunks, mut body) = (body.bytes_stream(), Vec::new());
        while let Some(chunk) = chunks.try_next().await.map_err(|error| describe_break(&error))? {
            if body.len() + chunk.len() > ANSWER_MAX {
                return Err(FileError::Failed(format!("the answer is longer than {ANSWER_MAX} bytes")));
            }
            body.extend_from_slice(&chunk);
        }
        if parts.status.is_success() {
            return Ok(HttpResponse::from_parts(parts, body.into()));
        }
        let declared = parts.headers.get("x-ms-error-code").and_then(|code| code.to_str().ok());
        let text = String::from_utf8_lossy(&body);
        Err(describe_refusal(
            parts.status.as_u16(),
            declared.or_else(|| find_code(&text)).unwrap_or_default(),
        ))
    }
}

#[async_trait]
impl HttpService for BucketTransport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let answer = self.send(request).await;
        *self.failure.lock() = answer.as_ref().err().cloned();
        answer
            .map_err(|_failure| HttpError::new_boxed(HttpErrorKind::Unknown, "the request has failed".into()))
    }
}

impl HttpConnector for BucketTransport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

/// Describes a request without an answer by its innermost cause, which has no address.
fn describe_break(error: &HttpError) -> FileError {
    let mut cause: &dyn Error = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    if error.kind() == HttpErrorKind::Connect {
        FileError::Unsent(cause.to_string())
    } else {
        FileError::Lost(cause.to_string())
    }
}

/// Returns the code in an error document, e.g. `NoSuchBucket`.
fn find_code(text: &str) -> Option<&str> {
    let (code, _) = text.split_once("<Code>")?.1.split_once('<')?;
    (code.len() <= 64 && code.bytes().all(|byte| byte.is_ascii_alphanumeric())).then_some(code)
}

/// Returns the error for a request that the server does not implement.
pub(super) fn describe_unsupported() -> FileError {
    FileError::Invalid("the server does not implement this request".to_owned())
}

fn describe_refusal(status: u16, code: &str) -> FileError {
    let said = format!("{status} {code}");
    let said = said.trim_end();
    match status {
        _ if status == 401 || REFUSALS.contains(&code) => {
            FileError::Unauthorized(format!("the bucket refuses the credentials ({said})"))
        }
        300..=399 => FileError::Invalid(format!(
            "the bucket is somewhere else ({said}), and redirects are not followed: correct `base_url` or `auth.region`"
        )),
        403 => FileError::Denied(format!("the bucket does not permit it ({said}): ask its owner")),
        404 => FileError::Missing(format!(
            "there is no such bucket or file ({said}): create it, or correct `base_url`"
        )),
        412 | 416 => describe_change(),
        429 | 503 => FileError::Busy(format!("the bucket wants it later ({said})")),
        501 => describe_unsupported(),
        _ if matches!(status, 408 | 409 | 500..) || code == "RequestTimeout" => {
            FileError::Failed(format!("the bucket has failed ({said})"))
        }
        _ => FileError::Invalid(format!("the bucket refuses the request ({said})")),
    }
}
