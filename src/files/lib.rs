//! Folders, SFTP servers, buckets and mail servers: carries out the calls of connectors that are not made over HTTP.
//!
//! Their operations are requests and answers like all others, so that queues, limits, retries and pauses work as for every system: a `PUT`
//! writes a file, a `POST` to a folder or a mailbox takes the next part of its files or mails, a `POST` by SMTP sends a mail.

mod bucket;
mod credentials;
mod local;
mod location;
mod mail;
mod mailbox;
mod put;
mod sftp;
mod store;
mod watch;

use std::net::SocketAddr;

use http::Method;

pub use bucket::BucketService;
use bucket::ObjectBucket;
use local::LocalFolders;
pub use location::{PlaceAddress, Protocol};
use mailbox::ImapSessions;
use sftp::{SftpServer, SftpSessions};
use store::{FileError, FileStore};
use watch::SeenFiles;

/// A call of a folder or a server.
#[derive(Clone, Copy)]
pub struct PlaceCall<'c> {
    /// The method: which operation to carry out.
    pub method: &'c Method,
    /// The address of the file, folder or mail server.
    pub location: &'c PlaceAddress,
    /// The addresses of its server, which the caller has checked; none for a folder of this machine.
    pub addresses: &'c [SocketAddr],
    /// The credentials, as in the header `Authorization`.
    pub authorization: Option<&'c str>,
    /// The user name and the password in `authorization`, if its scheme is `basic`.
    pub login: Option<&'c (String, String)>,
    /// The client for buckets. It must follow no redirects, and refuse the addresses that the connector may not call.
    pub http: &'c reqwest::Client,
    /// The media type of the body.
    pub media_type: Option<&'c str>,
    /// The body.
    pub body: &'c [u8],
}

/// Omits the credentials and the body.
impl std::fmt::Debug for PlaceCall<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PlaceCall").field("method", &self.method).finish_non_exhaustive()
    }
}

/// The answer to a call, as an HTTP server would give it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlaceAnswer {
    /// The equivalent HTTP status.
    pub status: u16,
    /// The body, in JSON.
    pub body: String,
}

/// The reason why a call has no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlaceError {
    /// The call had no effect.
    #[error("{0}")]
    Unsent(String),
    /// The call may have had its effect.
    #[error("{0}")]
    Lost(String),
}

/// Calls folders and servers. Keeps connections for a while, and remembers which files are still being written.
#[derive(Debug, Default)]
pub struct PlaceClient {
    sessions: SftpSessions,
    mailboxes: ImapSessions,
    seen: SeenFiles,
}

impl PlaceClient {
    /// Makes one call. A refusal is an answer.
    ///
    /// # Errors
    /// See [`PlaceError`].
    pub async fn call(&self, call: PlaceCall<'_>) -> Result<PlaceAnswer, PlaceError> {
        let result = match call.location.protocol {
            Protocol::Mail(security) => mail::send(&call, security).await,
            Protocol::Mailbox(security) => Box::pin(self.mailboxes.take(&call, security)).await,
            Protocol::Bucket(service) => Box::pin(self.call_bucket(&call, service)).await,
            Protocol::Folder => self.serve(&call, &LocalFolders).await,
            Protocol::Sftp => Box::pin(self.call_sftp(&call)).await,
        };
        match result {
            Ok(body) => Ok(PlaceAnswer { status: 200, body }),
            Err(error) => error.into_answer(),
        }
    }

    /// Makes a call over SFTP. A connection that was kept may have ended meanwhile. Each of these calls can be repeated.
    async fn call_sftp(&self, call: &PlaceCall<'_>) -> Result<String, FileError> {
        let (session, is_kept) = self.sessions.open(call).await?;
        match self.serve_sftp(call, &session).await {
            Err(FileError::Lost(_)) if is_kept => {
                let (session, _) = self.sessions.open(call).await?;
                self.serve_sftp(call, &session).await
            }
            result => result,
        }
    }

    /// Makes a call over one connection. The connection is not used again if the call is lost, or dropped by a timeout.
    async fn serve_sftp(&self, call: &PlaceCall<'_>, session: &SftpServer) -> Result<String, FileError> {
        let mut guard = self.sessions.guard(call);
        let result = self.serve(call, session).await;
        guard.has_answered = !matches!(result, Err(FileError::Lost(_)));
        result
    }

    async fn call_bucket(&self, call: &PlaceCall<'_>, service: BucketService) -> Result<String, FileError> {
        let bucket = ObjectBucket::open(call, service)?;
        match *call.method {
            Method::PUT => bucket.put(call.body, call.media_type).await,
            Method::POST => {
                watch::take(&bucket, &call.location.address, bucket.path(), call.body, &self.seen).await
            }
            _ => Err(refuse_method()),
        }
    }

    async fn serve(&self, call: &PlaceCall<'_>, store: &impl FileStore) -> Result<String, FileError> {
        let path = &call.location.path;
        match *call.method {
            Method::PUT => put::write(store, path, call.body).await,
            Method::POST => watch::take(store, &call.location.address, path, call.body, &self.seen).await,
            _ => Err(refuse_method()),
        }
    }
}

fn refuse_method() -> FileError {
    FileError::Invalid(
        "a folder takes files with `put`, and gives them to sources that `watch` it".to_owned(),
    )
}
