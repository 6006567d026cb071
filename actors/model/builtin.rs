//! The names of the processes that are part of the program.

pub mod approval;
pub mod blob;
#[doc(hidden)]
pub mod calls;
pub mod letter;
pub mod quarantine;

use crate::builtin::approval::APPROVAL;
use crate::builtin::blob::BLOB;
use crate::builtin::letter::XREF;

/// The processes that are part of the program. Their events come from the program itself, never from a caller.
pub const BUILTIN: [&str; 26] = [
    CLOSE_SIGN_OFF,
    "quarantine",
    "poll",
    "reconcile",
    "balance",
    "upkeep",
    "notice",
    "deployment",
    "deployment_review",
    "watch_finding",
    APPROVAL,
    OPERATION,
    CONNECTION,
    XREF,
    BLOB,
    calls::KEPT_CALLS,
    STATEMENT_CHAIN,
    STATEMENT_DAY,
    RECORD_SYNC,
    RECORD_LIST,
    RECORD_BRAKE,
    TIE_OUT_RUN,
    TIE_OUT_MONTH,
    TIE_OUT_CAUSE,
    SYSTEM_SHAPE,
    SYSTEM_CHANGE,
];

/// The kind of the entities that keep the shapes of systems' documents. No user's process is likely to have this name.
#[doc(hidden)]
pub const SYSTEM_SHAPE: &str = "syncline_shape";

/// The kind of the entities that report a change in what a system sends: `syncline_change/<system>:<number>`.
#[doc(hidden)]
pub const SYSTEM_CHANGE: &str = "syncline_change";

/// The kind of the entities that read a company's systems for its tie-out.
pub const TIE_OUT_RUN: &str = "tie_out_run";

/// The kind of the entities that keep the tie-out of a month: `tie_out_month/<month>`.
pub const TIE_OUT_MONTH: &str = "tie_out_month";

/// The kind of the entities that report the open findings of a tie-out that have one cause.
pub const TIE_OUT_CAUSE: &str = "tie_out_cause";

/// The kind of the entities that keep the plan and the progress of a first sync: `record_sync/<process>`.
pub const RECORD_SYNC: &str = "record_sync";

/// The kind of the entities that count the changes of a system to master data: `record_brake/<process>:<system>`.
pub const RECORD_BRAKE: &str = "record_brake";

/// The kind of the entities that keep the sign-offs of a month's close: `close_sign_off/<month>`.
pub const CLOSE_SIGN_OFF: &str = "close_sign_off";

/// The kind of the entities that read all records of a system: `record_list/<process>:<system>:<purpose>`.
pub const RECORD_LIST: &str = "record_list";

/// The kind of the entities that check that the statements of a bank account follow each other.
pub const STATEMENT_CHAIN: &str = "statement_chain";

/// The kind of the entities that keep the entries of a bank account on one day.
pub const STATEMENT_DAY: &str = "statement_day";

/// The kind of the entities that keep the sign-in of a person to a system, and the connector that their effects name.
pub const CONNECTION: &str = "connection";

/// The kind of the entities that keep the audit trail of operations on the node.
pub const OPERATION: &str = "operation";
