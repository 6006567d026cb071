//! Speaks the protocols of message brokers: reads queues and publishes messages.
//!
//! This crate depends on no other crate of Syncline, so it builds in parallel with them. The node decides which queues are read and when a message
//! counts as stored; see `src/node/queues.rs`.

pub mod amqp;
mod headers;
#[cfg(feature = "kafka")]
pub mod kafka;
pub mod log;
pub mod nats;

use std::fmt;
use std::net::SocketAddr;

use bytes::Bytes;
use http::HeaderMap;
use secrecy::SecretString;

/// The address of a broker, with credentials.
#[derive(Clone)]
pub struct BrokerAddress {
    /// The host's name, which its certificate must have.
    pub host: String,
    /// Its network addresses, which are tried one after the other.
    pub sockets: Vec<SocketAddr>,
    /// True for TLS.
    pub is_encrypted: bool,
    /// The virtual host.
    pub vhost: String,
    /// The user name.
    pub username: String,
    /// The password.
    pub password: SecretString,
}

/// Omits the password.
impl fmt::Debug for BrokerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BrokerAddress")
            .field("host", &self.host)
            .field("vhost", &self.vhost)
            .finish_non_exhaustive()
    }
}

/// A message as a broker delivers it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerMessage {
    /// Its properties and headers, by names in lower case.
    pub headers: HeaderMap,
    /// Its content.
    pub body: Bytes,
}

/// The reason why a request to a broker failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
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
