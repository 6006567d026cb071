//! The types that Kafka and NATS share. Both keep messages in a log, and remember how far each reader has come.

use std::net::SocketAddr;

use secrecy::SecretString;

/// A server of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterServer {
    /// The host's name, which its certificate must have.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// Its network addresses.
    pub sockets: Vec<SocketAddr>,
}

/// The way to sign in to a cluster.
#[derive(Debug, Clone)]
pub enum ClusterLogin {
    /// None is needed.
    Anonymous,
    /// A user name and a password.
    Password {
        /// The user name.
        username: String,
        /// The password.
        password: SecretString,
        /// Kafka's SASL mechanism, e.g. `SCRAM-SHA-512`.
        mechanism: String,
    },
    /// A token.
    Token(SecretString),
}

/// The address of a cluster of brokers, with credentials.
#[derive(Debug, Clone)]
pub struct ClusterAddress {
    /// The servers to ask first.
    pub servers: Vec<ClusterServer>,
    /// True for TLS.
    pub is_encrypted: bool,
    /// The credentials.
    pub login: ClusterLogin,
}

/// The settings for reading a topic or stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogOptions {
    /// The name of the topic or stream.
    pub name: String,
    /// The name under which the broker remembers the position.
    pub group: String,
    /// The subjects of a stream that are read; `None` for all.
    pub subject: Option<String>,
    /// Number of messages that are fetched ahead.
    pub prefetch: u16,
    /// True if a new group skips the messages that are there already.
    pub starts_at_end: bool,
    /// The position to go back to. One that is ahead of the group changes nothing.
    pub rewind: Option<LogPosition>,
}

/// A position in a topic or stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogPosition {
    /// The first message at or after a time, in milliseconds since 1970.
    Time(i64),
    /// An offset or sequence number.
    Offset {
        /// The partition; `None` for all.
        partition: Option<u16>,
        /// The offset of the first message to read.
        offset: u64,
    },
}
