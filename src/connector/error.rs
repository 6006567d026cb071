//! The reasons why connectors cannot start, and why a call has no answer.

/// The reason why the connectors cannot start. Nothing was started; correct the listed problems.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Connector settings are missing or invalid.
    #[error("connectors cannot be used:\n{}", problems.join("\n"))]
    Unusable {
        /// Every problem, with its connector and the fix.
        problems: Vec<String>,
    },
}

/// The reason why a call has no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The call certainly had no effect: the connection never came up. Safe to try again.
    #[error("not sent: {0}")]
    Unsent(String),
    /// The call may have had its effect: it timed out, or the connection was cut. Ask before trying again.
    #[error("no answer: {0}")]
    Lost(String),
}
