//! API types for deploying an integration to all nodes.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The integration that the nodes run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunningIntegration {
    /// Identifies the files that the answering node runs.
    pub hash: String,
    /// The integration that an admin has applied to all nodes; none if each runs the files of its own directory.
    pub applied: Option<AppliedIntegration>,
    /// The hash of the files that each node runs, by the node's name; none if the node has not reported one since the last change.
    pub nodes: BTreeMap<String, Option<String>>,
    /// The environment of the answering node, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// True if the answering node knows of a policy for deployments; none from a release without `/v1/deployments`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_policy: Option<bool>,
}

/// An integration that an admin has applied to all nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AppliedIntegration {
    /// The sequence number of this deployment.
    pub number: u64,
    /// The hash of its files; that of the previous integration after a rollback.
    pub hash: String,
    /// The admin who applied it.
    pub by: String,
    /// The reason given.
    pub reason: String,
    /// The time at which it was applied.
    pub at: String,
    /// The node that could not run it, and why; none if there was none.
    pub trouble: Option<String>,
}

/// The files of an integration, as JSON by path, compressed with gzip, in base64.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PackedFiles {
    /// The files.
    pub files: String,
}

/// A request to change the integration that all nodes run: the body of `POST /v1/integration`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, tag = "do", rename_all = "snake_case")]
pub enum DeployRequest {
    /// Applies files.
    Apply {
        /// The files: see [`PackedFiles`].
        files: String,
        /// Identifies the files that run now, as the admin has seen them. Refused if others run meanwhile.
        instead_of: String,
        /// The reason; kept in the journal.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Applies the files that ran before the last ones.
    Undo {
        /// The reason; kept in the journal.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Lets each node run the files of its own directory again, from its next start on.
    End {
        /// The reason; kept in the journal.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
}

impl DeployRequest {
    /// Returns the reason.
    pub fn reason(&self) -> &str {
        match self {
            Self::Apply { reason, .. } | Self::Undo { reason } | Self::End { reason } => reason,
        }
    }
}
