//! The reasons why a node does not start.

use std::path::PathBuf;

use syncline_base::serve;
use syncline_host as host;
use syncline_outbox as outbox;
use syncline_routing as cluster;

/// An error in starting a node. Nothing was acknowledged.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The store cannot be opened.
    #[error(transparent)]
    Journal(#[from] syncline_journal::Error),
    /// The host cannot start.
    #[error(transparent)]
    Host(#[from] host::Error),
    /// Connectors or sources lack settings that this machine should have, e.g. secrets.
    #[error("{}", lacking.join("\n"))]
    Lacking {
        /// The problems of the connectors, and those of the sources.
        lacking: Vec<String>,
    },
    /// The listening address cannot be used.
    #[error(transparent)]
    Serve(#[from] serve::Error),
    /// A token cannot be read.
    #[error("`auth.tokens`: the token of `{name}`: {error}")]
    Token {
        /// The name of the token.
        name: String,
        /// The cause.
        #[source]
        error: syncline_base::secret::Error,
    },
    /// Two names have the same token.
    #[error(
        "`auth.tokens`: `{name}` has the same token as `{other}`, so nobody could tell them apart; make a new one with `openssl rand -hex 32`"
    )]
    SharedToken {
        /// The later name.
        name: String,
        /// The earlier one.
        other: String,
    },
    /// Outgoing HTTPS cannot be set up.
    #[error(transparent)]
    Wire(#[from] outbox::wire::WireSetupError),
    /// Another process uses the node's directory.
    #[error("{} is in use by another process: stop it, or give this node its own `node.data_dir` (and `node.name`)", .0.display())]
    InUse(PathBuf),
    /// The start counter cannot be written, or gossip cannot start.
    #[error(transparent)]
    Gossip(#[from] syncline_cluster::gossip::Error),
    /// The node cannot be part of a cluster.
    #[error(transparent)]
    Cluster(#[from] cluster::Error),
    /// A setting refers to something that does not exist.
    #[error("`{key}`: {why}")]
    Setting {
        /// The key of the setting.
        key: &'static str,
        /// The cause.
        why: String,
    },
    /// A store is not restored or moved.
    #[error("{0}")]
    Transfer(String),
    /// A directory cannot be created.
    #[error("cannot create {path}: {error}; set `node.data_dir` to a directory that this user may write")]
    Directory {
        /// The directory.
        path: PathBuf,
        /// The cause.
        #[source]
        error: std::io::Error,
    },
}

impl From<syncline_tasks::Error> for Error {
    fn from(error: syncline_tasks::Error) -> Self {
        match error {
            syncline_tasks::Error::Journal(error) => Self::Journal(error),
            syncline_tasks::Error::Setting { key, why } => Self::Setting { key, why },
        }
    }
}

impl Error {
    /// Returns true if a process has changed although the store knows its version with another text.
    pub fn is_changed_process(&self) -> bool {
        matches!(self, Self::Host(host::Error::Start(_)))
    }

    /// Returns true if the same start may succeed later without any change, e.g. because the store does not answer yet.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Journal(error) => error.is_transient(),
            Self::Host(error) => error.is_transient(),
            _ => false,
        }
    }

    /// Returns true if the settings or the environment must be corrected, rather than the machine.
    pub fn is_input(&self) -> bool {
        matches!(
            self,
            Self::Lacking { .. }
                | Self::Token { .. }
                | Self::SharedToken { .. }
                | Self::Setting { .. }
                | Self::Transfer(_)
        )
    }
}
