//! The reasons why a task cannot be set up.

/// An error in setting up a task, which keeps the node from starting.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The store cannot be read or written.
    #[error(transparent)]
    Journal(#[from] syncline_journal::Error),
    /// A setting is wrong.
    #[error("`{key}`: {why}")]
    Setting {
        /// The key of the setting.
        key: &'static str,
        /// The cause.
        why: String,
    },
}
