//! The parts that the clients of message brokers share. The node decides which queues are read, and when a message counts as stored.

pub(crate) mod cluster;
pub(crate) mod headers;

use serde_json::json;
use syncline_connector::http::wire::WireError;
use syncline_connector::protocol::{CallError, ProtocolCall, PublishCall, RefusalKind};

/// The answer to a message that the broker has.
pub(crate) const PUBLISHED: &str = "{}";

/// The reason why a request to a broker failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Error {
    /// The broker cannot be reached; nothing was sent. Try again later.
    #[error("not connected: {0}")]
    Unreachable(String),
    /// The broker refused the user name or the password.
    #[error("the credentials were refused: {0}")]
    Credentials(String),
    /// The broker refused the request for good, e.g. because there is no such queue.
    #[error("{text}")]
    Refused {
        /// The code of the reason, as the protocol defines it.
        code: u16,
        /// The broker's error text.
        text: String,
    },
    /// The connection was lost. Whether a message was taken is unknown.
    #[error("the connection was lost: {0}")]
    Lost(String),
}

impl From<Error> for CallError {
    fn from(error: Error) -> Self {
        match error {
            Error::Unreachable(why) => Self::Unsent(why),
            Error::Lost(why) => Self::Lost(why),
            Error::Credentials(why) => Self::Refused(RefusalKind::Credentials, json!({"error": why})),
            Error::Refused { code, text } => {
                Self::Refused(RefusalKind::Invalid, json!({"error": text, "code": code}))
            }
        }
    }
}

impl From<Error> for WireError {
    fn from(error: Error) -> Self {
        match error {
            Error::Lost(why) => Self::Lost(why),
            other => Self::Unsent(other.to_string()),
        }
    }
}

/// Returns the message of a call, and refuses any other call.
pub(crate) fn take_message(call: ProtocolCall) -> Result<PublishCall, CallError> {
    let ProtocolCall::Publish(message) = call else {
        let why = "a message broker takes only operations with `publish`";
        return Err(CallError::Refused(RefusalKind::Invalid, json!({"error": why})));
    };
    Ok(message)
}
