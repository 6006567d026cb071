//! The calls that protocols take, and the form in which connectors read their answers.
//!
//! Calls and logins are typed. Only answers are mapped to `status` and `body`, in one function, so that connector files judge the answers
//! of every protocol by the same rules.

use std::fmt;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue};
use syncline_base::folder::FolderRules;
use syncline_model::value::Value;

use super::mail::MailRequest;
use crate::http::wire::{WireError, WireResponse};

/// The status of [`RefusalKind::KeyReused`].
pub(crate) const KEY_REUSED: u16 = 409;

/// A call of a protocol other than HTTP.
pub enum ProtocolCall {
    /// Publishes a message.
    Publish(PublishCall),
    /// Runs statements in one transaction.
    Sql(SqlCall),
    /// Writes a file.
    Put(FileUpload),
    /// Takes the next part of the files of a folder, or of the mails of a mailbox.
    ReadFolder(FolderRead),
    /// Sends a mail.
    Mail(MailRequest),
    /// An operation that was written for HTTP. The protocol refuses it, and says what it takes.
    Request,
}

/// A message for a broker.
pub struct PublishCall {
    /// The exchange, topic, subject or queue; may be empty.
    pub destination: String,
    /// The routing key, or the key whose messages keep their order; empty for none.
    pub key: String,
    /// Its properties and headers.
    pub headers: HeaderMap,
    /// Its content.
    pub body: Bytes,
}

/// A call of a database.
#[derive(Clone)]
pub struct SqlCall {
    /// The statements, with named parameters.
    pub statements: Vec<String>,
    /// The values of the parameters, by name.
    pub parameters: Vec<(String, Value)>,
    /// True if the database must refuse changes.
    pub is_read_only: bool,
    /// Set if the call must be applied only once.
    pub once: Option<CallRecord>,
}

/// The row that records a call and its answer, in the same transaction as its changes.
#[derive(Debug, Clone)]
pub struct CallRecord {
    /// The name of the table, which comes from the connector's file.
    pub table: String,
    /// The idempotency key.
    pub key: String,
}

/// A file to write.
pub struct FileUpload {
    /// Its URL.
    pub url: String,
    /// Its media type.
    pub media_type: Option<String>,
    /// Its content.
    pub content: Bytes,
    /// True if it is written under its own name at once, instead of being renamed when it is complete.
    pub is_in_place: bool,
}

/// A look at a watched folder or mailbox.
#[derive(Debug)]
pub struct FolderRead {
    /// The URL of the folder.
    pub url: String,
    /// The rules for watching it.
    pub rules: FolderRules,
    /// The stored read position; `None` at the beginning of a run.
    pub cursor: Option<String>,
}

/// Omits the data, which must not be logged.
impl fmt::Debug for ProtocolCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProtocolCall").finish_non_exhaustive()
    }
}

/// Omits the data, which must not be logged.
impl fmt::Debug for PublishCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PublishCall").finish_non_exhaustive()
    }
}

/// Omits the data, which must not be logged.
impl fmt::Debug for SqlCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SqlCall").field("statements", &self.statements).finish_non_exhaustive()
    }
}

/// Omits the data, which must not be logged.
impl fmt::Debug for FileUpload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileUpload").finish_non_exhaustive()
    }
}

/// The reason why a call of a protocol did not succeed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallError {
    /// The call had no effect: the system was not reached.
    Unsent(String),
    /// The call may have had its effect.
    Lost(String),
    /// The system refused the call. The value is what the connector's rules see as `body`.
    Refused(RefusalKind, serde_json::Value),
}

/// The reason why a system refused a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalKind {
    /// It does not accept the credentials.
    Credentials,
    /// It denies the permission.
    Denied,
    /// The file or folder does not exist.
    Missing,
    /// It knows the idempotency key from another request.
    KeyReused,
    /// It would refuse the call again.
    Invalid,
    /// It did nothing and may do it later, while it is well.
    Busy,
    /// Anything else, e.g. a full disk. It may pass.
    Failed,
}

/// Converts the result of a call to the answer that the rules of a connector read: a `status` with the meaning that it has in HTTP, and a
/// `body` in JSON.
pub(crate) fn to_response(result: Result<String, CallError>) -> Result<WireResponse, WireError> {
    let (status, body) = match result {
        Ok(body) => (200, body),
        Err(CallError::Unsent(why)) => return Err(WireError::Unsent(why)),
        Err(CallError::Lost(why)) => return Err(WireError::Lost(why)),
        Err(CallError::Refused(kind, body)) => {
            let status = match kind {
                RefusalKind::Credentials => 401,
                RefusalKind::Denied => 403,
                RefusalKind::Missing => 404,
                RefusalKind::KeyReused => KEY_REUSED,
                RefusalKind::Invalid => 422,
                RefusalKind::Busy => 425,
                RefusalKind::Failed => 500,
            };
            (status, body.to_string())
        }
    };
    let headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    Ok(WireResponse { status, headers, body: body.into(), cut: false })
}
