//! Reasons why an evaluation stops.

use std::borrow::Cow;

use syncline_model::budget::take_steps;

/// The reason why a part of an expression has no value. It never contains one: errors go to logs and to people who may not see the data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum EvalFault {
    /// The budget is used up.
    Spent,
    /// A member, item or row is not there; with its path, if the expression names it.
    Missing(Option<String>),
    /// Anything else: what is wrong and, where it is not obvious, what to write instead.
    Wrong(Cow<'static, str>),
}

impl EvalFault {
    pub(super) fn wrong(message: impl Into<Cow<'static, str>>) -> Self {
        Self::Wrong(message.into())
    }
}

/// Counts steps.
pub(super) fn spend(steps: usize) -> Result<(), EvalFault> {
    if take_steps(steps) { Ok(()) } else { Err(EvalFault::Spent) }
}

/// Counts the steps of reading `bytes` of text once.
pub(super) fn spend_reading(bytes: usize) -> Result<(), EvalFault> {
    spend(bytes / super::pattern::BYTES_A_STEP)
}
