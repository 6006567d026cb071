//! A month of the books.

use std::fmt;

use jiff::ToSpan as _;
use jiff::civil::Date;

/// A calendar month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BookMonth(Date);

impl BookMonth {
    /// Parses `2026-11`. Years before 1970 and after 2999 are taken for slips.
    pub fn parse(text: &str) -> Option<Self> {
        let first: Date = format!("{text}-01").parse().ok()?;
        (text.len() == 7 && (1970..3000).contains(&first.year())).then_some(Self(first))
    }

    pub(crate) fn of(day: Date) -> Self {
        Self(day.first_of_month())
    }

    /// Returns the month that is `months` later, or earlier if that is negative.
    #[must_use]
    pub fn plus(self, months: i16) -> Self {
        Self(self.0.saturating_add(months.months()))
    }

    pub(crate) fn first(self) -> Date {
        self.0
    }

    pub(crate) fn last(self) -> Date {
        self.0.last_of_month()
    }

    pub(crate) fn has(self, day: Date) -> bool {
        Self::of(day) == self
    }
}

impl fmt::Display for BookMonth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.strftime("%Y-%m"))
    }
}

/// Returns the number of days between two days, whichever is first.
pub(crate) fn count_days(one: Date, other: Date) -> i64 {
    one.duration_since(other).as_hours().abs() / 24
}
