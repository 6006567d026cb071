//! The addresses and keys of systems, as admins enter them in the console.

use std::collections::BTreeMap;
use std::fmt;

use async_trait::async_trait;

use crate::{DeploymentReview, Principal, Refusal, SetupFinding, SignInStatus};

/// The operations about the connections of systems. None of them returns a key.
#[async_trait]
pub trait OperateConnections: Send + Sync {
    /// Returns the connection of a system.
    async fn show_connection(&self, system: &str) -> Result<SystemConnection, Refusal>;
    /// Runs a system's checks, which only read. Returns `None` while they run; ask again then.
    async fn test_connection(&self, who: &Principal, system: &str)
    -> Result<Option<ConnectionTest>, Refusal>;
    /// Tests a change and deploys it, or lets it wait for the approvals of the policy. Send it again while its status is `checking`.
    async fn change_connection(
        &self,
        who: &Principal,
        system: &str,
        change: ConnectionChange,
    ) -> Result<DeploymentReview, Refusal>;
    /// Returns whether this node runs all that was deployed.
    async fn read_rollout(&self) -> Result<RolloutState, Refusal>;
}

/// How far a node has come with the latest deployments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RolloutState {
    /// It runs them.
    Done,
    /// It is about to start again with them.
    Pending,
    /// One has failed lately, or this node does not follow it, for this reason.
    Failed(String),
}

/// The connection of a system.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SystemConnection {
    /// The connector.
    pub system: String,
    /// Its name for people.
    pub title: String,
    /// Its settings, the address first.
    pub fields: Vec<ConnectionField>,
    /// True if it has all settings that it needs.
    pub is_complete: bool,
    /// True if it was set in the console, and the machine has all settings too.
    pub can_reset: bool,
    /// True if keys are stored that this node cannot decrypt.
    pub is_locked: bool,
    /// The state of a person's sign-in, if the system needs one.
    pub sign_in: Option<SignInStatus>,
    /// The time at which its keys passed the test before they were saved.
    pub accepted_at: Option<String>,
    /// The last test on this node since it started.
    pub test: Option<ConnectionTest>,
}

impl SystemConnection {
    /// Returns true if calls can be made.
    pub fn is_ready(&self) -> bool {
        self.is_complete && !self.sign_in.as_ref().is_some_and(SignInStatus::needs_person)
    }
}

/// One setting of a connection.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConnectionField {
    /// The reference by which the files name it, such as `env:TRYTON_KEY`.
    pub reference: String,
    /// Its name for people.
    pub label: String,
    /// Its description in the connector's file.
    pub about: String,
    /// The kind of its value.
    pub kind: ConnectionFieldKind,
    /// False if the system works without it.
    pub is_required: bool,
    /// The origin of its value.
    pub value: ConnectionValue,
}

/// The kind of a setting's value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ConnectionFieldKind {
    /// An address to which keys are sent.
    Address,
    /// The address at which people return to the console after a sign-in.
    ReturnAddress,
    /// A name or an id, which may be shown.
    Plain,
    /// A secret.
    #[default]
    Key,
    /// A secret of several lines.
    LongKey,
}

impl ConnectionFieldKind {
    /// Returns true if the value is never shown.
    pub fn is_secret(self) -> bool {
        matches!(self, Self::Key | Self::LongKey)
    }
}

/// The origin of a setting's value, with as much of it as may be shown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum ConnectionValue {
    /// It has none.
    #[default]
    Unset,
    /// The machine has it. Of an address, this is the host; the rest may be a secret.
    OnServer(String),
    /// An admin has entered it.
    Entered(String),
    /// An admin has entered this secret at this time.
    SealedAt(String),
}

/// A change of a connection.
#[derive(Clone, PartialEq, Eq)]
pub enum ConnectionChange {
    /// The form's values by reference. An empty key stays as it is.
    Set(BTreeMap<String, String>),
    /// Goes back to the machine's settings.
    Reset,
}

/// Leaves out the values, which may be secret.
impl fmt::Debug for ConnectionChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Reset { "Reset" } else { "Set(..)" })
    }
}

/// The result of a system's checks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConnectionTest {
    /// The time of the test.
    pub at: String,
    /// The reason why the system cannot be used; `None` if it can.
    pub failure: Option<String>,
    /// False if no call was made, because the connector has no checks or nobody has signed in yet.
    pub has_called: bool,
    /// The things that the system lacks.
    pub findings: Vec<SetupFinding>,
}
