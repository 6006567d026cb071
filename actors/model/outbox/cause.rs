//! The cause of an open exception, by which lists group and filter it.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::decision::ExceptionClass;
use crate::entity::amount::Amount;
use crate::hash::Hash;
use crate::people::triage::Triage;

/// Number of characters of a cause's key.
pub const CAUSE_KEY: usize = 12;

/// The data of its entity that an open exception shows in lists.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ExceptionContext {
    /// The state of the entity.
    pub status: Arc<str>,
    /// The cause, in words that all exceptions with the same cause share. Without ids, numbers, quotations and masked values.
    pub cause: Arc<str>,
    /// The amount at stake.
    pub amount: Option<Amount>,
    /// Its triage; `None` if nobody has assigned, snoozed, tagged or commented on it.
    pub triage: Option<Box<Triage>>,
}

/// Returns the key under which people select a cause: 12 hexadecimal digits, the same on every node and after every restart.
pub fn cause_key(kind: &str, class: ExceptionClass, cause: &str) -> String {
    let mut key = Hash::of(format!("{kind}\0{}\0{cause}", class.word()).as_bytes()).to_string();
    key.truncate(CAUSE_KEY);
    key
}
