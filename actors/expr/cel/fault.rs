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

    /// Names the members that an operator was given.
    #[cold]
    pub(super) fn name_operands<'n>(self, names: impl IntoIterator<Item = &'n str>) -> Self {
        let names: Vec<_> = names.into_iter().map(|name| format!("`{name}`")).collect();
        match self {
            Self::Wrong(message) if !names.is_empty() => {
                Self::wrong(format!("{message} (from {})", names.join(" and ")))
            }
            other => other,
        }
    }

    /// Puts `lead`, which names a function and its place, before the reason.
    #[cold]
    pub(super) fn put_within(self, lead: &str) -> Self {
        match self {
            Self::Spent => Self::Spent,
            Self::Missing(None) => Self::wrong(format!("{lead}: the map does not have that key")),
            Self::Missing(Some(name)) => Self::wrong(format!(
                "{lead}: there is no `{name}`; if it may be absent, write `default(…, null)` around it"
            )),
            Self::Wrong(message) => Self::wrong(format!("{lead}: {message}")),
        }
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
