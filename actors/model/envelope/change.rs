//! Changes that wait for a second person, as messages carry them. [`approval`](crate::builtin::approval) has the rules.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Migration;
use crate::value::Value;

/// A change that needs a second person.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ProposedChange {
    /// Retry the subject of an exception.
    Retry {
        /// The exception's number.
        exception: u64,
        /// Corrected fields, as a map; null for none.
        set: Value,
    },
    /// Close an exception, with a result for the step.
    Resolve {
        /// The exception's number.
        exception: u64,
        /// The result; null to close only.
        result: Value,
    },
    /// Continue in another state.
    SendOn {
        /// The exception's number.
        exception: u64,
        /// The target state.
        to: Arc<str>,
    },
    /// Cancel the instance.
    Cancel {
        /// The exception's number.
        exception: u64,
    },
    /// Take a choice of a hold.
    Decide {
        /// The exception's number.
        exception: u64,
        /// The label of the button.
        choice: Arc<str>,
        /// Corrected data by path, as a map; null for none.
        set: Value,
        /// The values that the choice asks for, as a map; null for none.
        data: Value,
    },
    /// Send a command.
    Command {
        /// Its type, as the process names it.
        name: Arc<str>,
        /// Its data.
        data: Value,
    },
    /// Pause or resume a connector. It concerns no record, so the node itself does it.
    SetPaused {
        /// The connector.
        connector: Arc<str>,
        /// True to pause it.
        paused: bool,
        /// The time at which the pause ends by itself (RFC 3339); `None` if somebody must end it.
        until: Option<Arc<str>>,
    },
    /// Send an event in the name of a sender that a person has chosen.
    Event {
        /// Its type, as the process names it.
        name: Arc<str>,
        /// Its data.
        data: Value,
        /// The sender, as in [`sender`](crate::people::sender).
        source: Arc<str>,
    },
    /// Move the instance to another version of its process. Its `at` is that of the record on which it is carried out.
    Migrate(Migration),
    /// Correct the record here or in another system, after a reconciliation has found a difference. The node itself does it.
    TakeSide {
        /// The connector of the other system.
        system: Arc<str>,
        /// True if our values are right, false if those of the system are.
        ours: bool,
    },
}

/// A change that a second person has approved.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ApprovedChange {
    /// The second person.
    pub approved_by: Arc<str>,
    /// The change.
    pub change: ProposedChange,
    /// The data that it rests on, as written by `decide::capture_basis`.
    pub basis: Value,
}
