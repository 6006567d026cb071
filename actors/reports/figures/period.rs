//! Periods of days, and the preceding periods with which they are compared.

use std::fmt;

use jiff::civil::Date;
use jiff::{Span, ToSpan as _};
use syncline_model::time::Timestamp;

use super::day_of;

/// A range of consecutive days, in UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    first: Date,
    last: Date,
}

/// A period up to today, and as many days of the one before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PeriodComparison {
    /// The period, up to today.
    pub now: Period,
    /// The same days of the period before.
    pub before: Period,
    /// The whole period, including its future days.
    pub whole: Period,
    /// The whole period before.
    pub whole_before: Period,
}

/// A period that cannot be compared.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnknownPeriod {
    /// The text is no period.
    #[error("`{text}` is not a {what}; write e.g. `{example}`")]
    Unreadable {
        /// The text.
        text: String,
        /// The expected kind of period.
        what: &'static str,
        /// An example of the expected form.
        example: String,
    },
    /// The period has not begun.
    #[error("{0} is still to come")]
    Future(Date),
}

impl PeriodComparison {
    /// Compares a month with the one before. `text` is the month, e.g. `2026-12`; none for the current one.
    ///
    /// # Errors
    /// If `text` is not a month, or is in the future.
    pub fn of_month(text: Option<&str>, now: Timestamp) -> Result<Self, UnknownPeriod> {
        let today = date_of(now);
        let chosen = match text {
            None => today,
            Some(text) => format!("{text}-01").parse().map_err(|_odd| UnknownPeriod::Unreadable {
                text: text.to_owned(),
                what: "month",
                example: day_of(now)[..7].to_owned(),
            })?,
        };
        Self::new(chosen.first_of_month(), today, 1.month())
    }

    /// Compares a week, which begins on Monday, with the one before. `text` is one of its days, e.g. `2026-12-23`; none for the current week.
    ///
    /// # Errors
    /// If `text` is not a day, or its week is in the future.
    pub fn of_week(text: Option<&str>, now: Timestamp) -> Result<Self, UnknownPeriod> {
        let today = date_of(now);
        let chosen: Date = match text {
            None => today,
            Some(text) => text.parse().map_err(|_odd| UnknownPeriod::Unreadable {
                text: text.to_owned(),
                what: "day",
                example: day_of(now),
            })?,
        };
        let since_monday = i64::from(chosen.weekday().to_monday_zero_offset());
        Self::new(chosen.saturating_sub(since_monday.days()), today, 1.week())
    }

    fn new(first: Date, today: Date, length: Span) -> Result<Self, UnknownPeriod> {
        if first > today {
            return Err(UnknownPeriod::Future(first));
        }
        let end = first.saturating_add(length).saturating_sub(1.day());
        let start_before = first.saturating_sub(length);
        let end_before = first.saturating_sub(1.day());
        let before = if today >= end {
            end_before
        } else {
            let days = today.since(first).map_or(0, |span| span.get_days());
            start_before.saturating_add(days.days()).min(end_before)
        };
        Ok(Self {
            now: Period { first, last: end.min(today) },
            before: Period { first: start_before, last: before },
            whole: Period { first, last: end },
            whole_before: Period { first: start_before, last: end_before },
        })
    }
}

impl Period {
    /// Returns its first day, e.g. `2026-12-01`.
    pub fn first(&self) -> String {
        self.first.to_string()
    }

    /// Returns its last day.
    pub fn last(&self) -> String {
        self.last.to_string()
    }

    /// Returns true if it has this day.
    pub fn has(&self, day: &str) -> bool {
        day.parse().is_ok_and(|day: Date| self.first <= day && day <= self.last)
    }

    /// Returns its days, in order.
    pub fn days(&self) -> impl Iterator<Item = String> + use<> {
        let last = self.last;
        self.first.series(1.day()).take_while(move |day| *day <= last).map(|day| day.to_string())
    }

    /// Returns the months in which it has days, in order: `2026-12`.
    pub fn months(&self) -> Vec<String> {
        let mut months: Vec<String> = self.days().map(|day| day[..7].to_owned()).collect();
        months.dedup();
        months
    }
}

/// Writes the days: `2026-12-01 to 2026-12-23`.
impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} to {}", self.first, self.last)
    }
}

fn date_of(at: Timestamp) -> Date {
    let at = jiff::Timestamp::from_millisecond(at.0).unwrap_or(jiff::Timestamp::MAX);
    jiff::tz::Offset::UTC.to_datetime(at).date()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Timestamp {
        Timestamp::parse_date(text).expect("it is a time")
    }

    fn show(compared: Result<PeriodComparison, UnknownPeriod>) -> String {
        compared.map_or_else(|error| error.to_string(), |both| format!("{}, {}", both.now, both.before))
    }

    #[test]
    fn a_month_so_far_is_compared_with_as_many_days_of_the_last_one() {
        let month = |text, now| show(PeriodComparison::of_month(text, at(now)));
        assert_eq!(month(None, "2026-12-23T23:59:59Z"), "2026-12-01 to 2026-12-23, 2026-11-01 to 2026-11-23");
        assert_eq!(month(None, "2026-01-01"), "2026-01-01 to 2026-01-01, 2025-12-01 to 2025-12-01");
        assert_eq!(month(None, "2026-03-30"), "2026-03-01 to 2026-03-30, 2026-02-01 to 2026-02-28");
        // A whole month is compared with a whole one.
        assert_eq!(month(None, "2026-04-30"), "2026-04-01 to 2026-04-30, 2026-03-01 to 2026-03-31");
        assert_eq!(
            month(Some("2026-02"), "2026-12-23"),
            "2026-02-01 to 2026-02-28, 2026-01-01 to 2026-01-31"
        );
        assert_eq!(month(Some("2027-01"), "2026-12-23"), "2027-01-01 is still to come");
        assert_eq!(month(Some("12"), "2026-12-23"), "`12` is not a month; write e.g. `2026-12`");
    }

    #[test]
    fn a_week_begins_on_monday() {
        let week = |text, now| show(PeriodComparison::of_week(text, at(now)));
        assert_eq!(week(None, "2026-12-23"), "2026-12-21 to 2026-12-23, 2026-12-14 to 2026-12-16");
        assert_eq!(week(None, "2026-12-27"), "2026-12-21 to 2026-12-27, 2026-12-14 to 2026-12-20");
        assert_eq!(
            week(Some("2026-12-06"), "2026-12-23"),
            "2026-11-30 to 2026-12-06, 2026-11-23 to 2026-11-29"
        );
        assert_eq!(week(Some("soon"), "2026-12-23"), "`soon` is not a day; write e.g. `2026-12-23`");
        assert_eq!(week(Some("2026-12-28"), "2026-12-23"), "2026-12-28 is still to come");
    }

    #[test]
    fn a_period_knows_its_days_and_months() {
        let week = PeriodComparison::of_week(Some("2026-12-06"), at("2026-12-23")).expect("it is a week").now;
        assert_eq!(week.days().count(), 7);
        assert_eq!(week.months(), ["2026-11", "2026-12"]);
        assert!(week.has("2026-11-30") && week.has("2026-12-06") && !week.has("2026-12-07") && !week.has(""));
    }
}
