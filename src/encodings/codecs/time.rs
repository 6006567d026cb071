//! Dates and times, between a count of days or parts of a second and their text in RFC 3339.

use std::ops::RangeInclusive;

use prost_reflect::prost_types::Timestamp;

use crate::Error;

const SECONDS_A_DAY: i64 = 86_400;
const NANOS_A_SECOND: i64 = 1_000_000_000;

/// The seconds of the years 1 to 9999, for which RFC 3339 has a text.
const SECONDS: RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

/// The meaning of a number that stands for a time. All but `Date` hold their units a second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimeScale {
    /// Days since 1970.
    Date,
    /// The time since midnight.
    OfDay(i64),
    /// The time since 1970 in UTC.
    Instant(i64),
    /// The time since 1970 in an unknown zone.
    Local(i64),
}

/// Returns the text of an instant; `None` if it has none.
pub(crate) fn format_instant(seconds: i64, nanos: i64) -> Option<String> {
    let is_valid = SECONDS.contains(&seconds) && (0..NANOS_A_SECOND).contains(&nanos);
    let nanos = i32::try_from(nanos).ok()?;
    is_valid.then(|| Timestamp { seconds, nanos }.to_string())
}

/// Parses a time that has no zone, as if it were in UTC.
fn parse_local(text: &str) -> Option<Timestamp> {
    format!("{text}Z").parse().ok()
}

/// Parses a time with a zone.
pub(crate) fn parse_instant(text: &str) -> Result<Timestamp, Error> {
    let instant =
        text.parse().ok().filter(|_| text.len() > "2026-03-01".len() && parse_local(text).is_none());
    instant.ok_or_else(|| Error::mismatch("a time with a zone, such as 2026-03-01T12:00:00Z"))
}

impl TimeScale {
    /// Returns the text for a number; `None` if it is out of range.
    pub(crate) fn format(self, count: i64) -> Option<String> {
        let format = |units: i64| {
            format_instant(count.div_euclid(units), count.rem_euclid(units) * (NANOS_A_SECOND / units))
        };
        Some(match self {
            Self::Date => format_instant(count.checked_mul(SECONDS_A_DAY)?, 0)?.split_once('T')?.0.to_owned(),
            Self::OfDay(units) => format(units)?.strip_prefix("1970-01-01T")?.strip_suffix('Z')?.to_owned(),
            Self::Instant(units) => format(units)?,
            Self::Local(units) => format(units)?.strip_suffix('Z')?.to_owned(),
        })
    }

    /// Returns the number for a text. Nothing is rounded.
    pub(crate) fn parse(self, text: &str) -> Result<i64, Error> {
        let parse = |text: &str, expected| parse_local(text).ok_or_else(|| Error::mismatch(expected));
        let (time, units) = match self {
            Self::Date => {
                let midnight = parse(&format!("{text}T00:00:00"), "a date, such as 2026-03-01")?;
                return Ok(midnight.seconds / SECONDS_A_DAY);
            }
            Self::OfDay(units) => (parse(&format!("1970-01-01T{text}"), "a time, such as 12:00:00")?, units),
            Self::Instant(units) => (parse_instant(text)?, units),
            Self::Local(units) => (parse(text, "a time without a zone, such as 2026-03-01T12:00:00")?, units),
        };
        let (nanos, step) = (i64::from(time.nanos), NANOS_A_SECOND / units);
        if nanos % step != 0 {
            return Err(Error::new("it has more digits after the second than the schema keeps"));
        }
        let count = i128::from(time.seconds) * i128::from(units) + i128::from(nanos / step);
        i64::try_from(count).map_err(|_large| Error::new("the time is out of the schema's range"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_and_its_text_stand_for_each_other() {
        for (scale, count, text) in [
            (TimeScale::Date, -1, "1969-12-31"),
            (TimeScale::Date, 2_932_896, "9999-12-31"),
            (TimeScale::OfDay(1000), 45_296_007, "12:34:56.007"),
            (TimeScale::Instant(1000), -1, "1969-12-31T23:59:59.999Z"),
            (TimeScale::Instant(NANOS_A_SECOND), i64::MIN, "1677-09-21T00:12:43.145224192Z"),
            (TimeScale::Local(1_000_000), 1_000_001, "1970-01-01T00:00:01.000001"),
        ] {
            assert_eq!(scale.format(count).as_deref(), Some(text));
            assert_eq!(scale.parse(text), Ok(count));
        }
        assert_eq!(TimeScale::Instant(1000).parse("1970-01-01T01:00:01+01:00"), Ok(1000));
        assert_eq!(TimeScale::Instant(1000).format(i64::MAX), None);
        assert_eq!(TimeScale::OfDay(1000).format(-1), None);
    }

    #[test]
    fn no_zone_is_guessed_and_no_digit_dropped() {
        for (scale, text) in [
            (TimeScale::Instant(1000), "2026-03-01T12:00:00"),
            (TimeScale::Instant(1000), "2026-03-01"),
            (TimeScale::Instant(1000), "2026-03-01T12:00:00.0001Z"),
            (TimeScale::Local(1000), "2026-03-01T12:00:00+01:00"),
            (TimeScale::Date, "2026-03-01T12:00:00Z"),
            (TimeScale::Date, "2026-02-30"),
            (TimeScale::Date, "äöü€äöü€äöü€"),
        ] {
            assert!(scale.parse(text).is_err(), "{text}");
        }
    }
}
