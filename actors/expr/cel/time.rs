//! Dates and times in expressions: parsing, formatting, time zones, the calendar.
//!
//! A time is kept as its date and time of day in UTC, so that it reaches to the end of the year 9999: ERP systems write `9999-12-31` for
//! "without end". Time zones come from the tables that are built into the program: every node computes the same.

use std::fmt;
use std::sync::LazyLock;

use jiff::civil::{Date, DateTime, Weekday};
use jiff::fmt::rfc2822;
use jiff::fmt::strtime::{self, BrokenDownTime};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone, TimeZoneDatabase};
use jiff::{SignedDuration, Span, Timestamp};

/// Maximum length of a text that is read as a time or duration, and of a pattern, in bytes.
const TEXT_MAX: usize = 100;
/// The longest duration, in seconds: 10,000 years, as in CEL.
const SECONDS_MAX: i128 = 315_576_000_000;
const NANOS: i128 = 1_000_000_000;
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

static ZONES: LazyLock<TimeZoneDatabase> = LazyLock::new(TimeZoneDatabase::bundled);

/// A point in time, from the year 1 to 9999.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Time(DateTime);

impl Time {
    /// The first point in time.
    pub(super) const MIN: Self = Self(DateTime::constant(1, 1, 1, 0, 0, 0, 0));

    fn new(utc: DateTime) -> Option<Self> {
        Some(Self(utc)).filter(|time| *time >= Self::MIN)
    }

    /// Parses RFC 3339. Without an offset the text is local time in `zone`; without a time of day it is the start of that day.
    pub(super) fn parse(text: &str, zone: &TimeZone) -> Option<Self> {
        let text = text.trim();
        if text.len() > TEXT_MAX {
            return None;
        }
        let pieces = Pieces::parse(text).ok()?;
        let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
        match pieces.to_numeric_offset() {
            Some(offset) => Self::with_offset(local, offset),
            None if pieces.time_zone_annotation().is_some() => None,
            None => Self::from_local(local, zone),
        }
    }

    fn with_offset(local: DateTime, offset: Offset) -> Option<Self> {
        local.checked_sub(SignedDuration::from_secs(offset.seconds().into())).ok().and_then(Self::new)
    }

    /// Returns the time at which clocks in `zone` show `local`. If they skip it in spring, the time that follows by as much; if they show it
    /// twice in autumn, the first.
    pub(super) fn from_local(local: DateTime, zone: &TimeZone) -> Option<Self> {
        match zone.to_ambiguous_timestamp(local).compatible() {
            Ok(at) => Self::new(Offset::UTC.to_datetime(at)),
            // The library ends a day before the year 9999 does.
            Err(_) => Self::with_offset(local, zone.to_offset(Timestamp::MAX)),
        }
    }

    /// Returns the local time in `zone`; `None` if it is beyond the year 9999.
    pub(super) fn to_local(self, zone: &TimeZone) -> Option<DateTime> {
        let offset = zone.to_offset(self.timestamp());
        self.0.checked_add(SignedDuration::from_secs(offset.seconds().into())).ok()
    }

    fn timestamp(self) -> Timestamp {
        Offset::UTC.to_timestamp(self.0).unwrap_or(Timestamp::MAX)
    }

    /// Returns the time this long after 1970; `None` if it is out of range.
    pub(super) fn from_epoch(since: SignedDuration) -> Option<Self> {
        EPOCH.checked_add(since).ok().and_then(Self::new)
    }

    /// Returns the time since 1970.
    pub(super) fn since_epoch(self) -> SignedDuration {
        self.0.duration_since(EPOCH)
    }

    /// Returns the whole seconds since 1970, rounded down.
    pub(super) fn epoch_seconds(self) -> i64 {
        let since = self.since_epoch();
        since.as_secs() - i64::from(since.subsec_nanos() < 0)
    }

    fn epoch_millis(self) -> i64 {
        i64::try_from(self.since_epoch().as_nanos().div_euclid(1_000_000)).expect("10,000 years fit")
    }

    pub(super) fn plus(self, duration: SignedDuration) -> Option<Self> {
        self.0.checked_add(duration).ok().and_then(Self::new)
    }

    pub(super) fn minus(self, duration: SignedDuration) -> Option<Self> {
        self.0.checked_sub(duration).ok().and_then(Self::new)
    }

    pub(super) fn since(self, earlier: Self) -> SignedDuration {
        self.0.duration_since(earlier.0)
    }

    /// Adds months and days on the calendar of `zone`: the time of day stays, and the 31st becomes the last day of a shorter month.
    pub(super) fn plus_calendar(self, months: i64, days: i64, zone: &TimeZone) -> Option<Self> {
        let span = Span::new().try_months(months).ok()?.try_days(days).ok()?;
        Self::from_local(self.to_local(zone)?.checked_add(span).ok()?, zone)
    }
}

/// Writes RFC 3339 in UTC with milliseconds, or with more digits if there are any, so that times line up and sort as text.
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let has_more = self.0.subsec_nanosecond() % 1_000_000 != 0;
        if has_more { write!(f, "{:.9}Z", self.0) } else { write!(f, "{:.3}Z", self.0) }
    }
}

/// Returns a time zone by its name (`Europe/Berlin`) or its offset (`+05:30`).
pub fn parse_zone(name: &str) -> Option<TimeZone> {
    if name.len() > TEXT_MAX {
        return None;
    }
    parse_offset(name).map(Offset::to_time_zone).or_else(|| ZONES.get(name).ok())
}

/// Parses `+05:30`, `-02:00` or `02:00`.
fn parse_offset(text: &str) -> Option<Offset> {
    let (sign, digits) = match text.as_bytes().first()? {
        b'-' => (-1, &text[1..]),
        b'+' => (1, &text[1..]),
        _ => (1, text),
    };
    let (hours, minutes) = digits.split_once(':')?;
    let number = |part: &str| {
        let is_plain = part.len() == 2 && part.bytes().all(|byte| byte.is_ascii_digit());
        is_plain.then(|| part.parse::<i32>().ok()).flatten()
    };
    let (hours, minutes) =
        (number(hours).filter(|hours| *hours < 24)?, number(minutes).filter(|minutes| *minutes < 60)?);
    Offset::from_seconds(sign * (hours * 3600 + minutes * 60)).ok()
}

/// Parses a duration: numbers with units, `1h30m`, `-1.5s`, `2d`. A day has 24 hours.
pub(super) fn parse_duration(text: &str) -> Option<SignedDuration> {
    const UNITS: [(&str, i128); 8] = [
        ("ns", 1),
        ("us", 1_000),
        ("µs", 1_000),
        ("ms", 1_000_000),
        ("s", NANOS),
        ("m", 60 * NANOS),
        ("h", 3_600 * NANOS),
        ("d", 86_400 * NANOS),
    ];
    let text = text.trim();
    let (sign, mut rest) = match text.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    if rest.is_empty() || rest.len() > TEXT_MAX {
        return None;
    }
    let mut total = 0_i128;
    while !rest.is_empty() && rest != "0" {
        let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.')?;
        let (number, after) = rest.split_at(end);
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if (whole.is_empty() && fraction.is_empty()) || fraction.contains('.') || number.len() > 18 {
            return None;
        }
        let unit_end = after.find(|c: char| c.is_ascii_digit() || c == '.').unwrap_or(after.len());
        let (unit, next) = after.split_at(unit_end);
        let nanos = UNITS.iter().find(|(name, _)| *name == unit)?.1;
        let digits = format!("{whole}{fraction}").parse::<i128>().ok()?;
        total += digits * nanos / 10_i128.pow(u32::try_from(fraction.len()).ok()?);
        rest = next;
    }
    duration_from_nanos(sign * total)
}

/// Returns a duration of this many nanoseconds; `None` if it is too long.
fn duration_from_nanos(nanos: i128) -> Option<SignedDuration> {
    let fits = nanos.abs() <= SECONDS_MAX * NANOS;
    fits.then(|| {
        let seconds = i64::try_from(nanos / NANOS).expect("it is within the limit");
        SignedDuration::new(seconds, i32::try_from(nanos % NANOS).expect("it is below a second"))
    })
}

/// Adds two durations; `None` if the sum is too long.
pub(super) fn add_durations(one: SignedDuration, other: SignedDuration) -> Option<SignedDuration> {
    duration_from_nanos(one.as_nanos() + other.as_nanos())
}

/// Writes a duration as seconds: `5400s`, `-0.5s`.
pub(super) fn write_duration(duration: SignedDuration) -> String {
    let (sign, nanos) =
        if duration.is_negative() { ("-", -duration.as_nanos()) } else { ("", duration.as_nanos()) };
    let fraction = format!(".{:09}", nanos % NANOS);
    format!("{sign}{}{}s", nanos / NANOS, fraction.trim_end_matches('0').trim_end_matches('.'))
}

/// A way to write times other than RFC 3339.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TimeFormat<'f> {
    /// Seconds since 1970, a number.
    Epoch,
    /// Milliseconds since 1970, a number.
    EpochMs,
    /// `/Date(1700000000000)/`, as `OData` version 2 writes times in JSON.
    Odata,
    /// `Tue, 14 Nov 2023 22:13:20 +0000`, as in e-mail.
    Rfc2822,
    /// A pattern of `strftime`: `%d.%m.%Y`.
    Pattern(&'f str),
}

/// The accepted formats, for error messages.
pub(super) const FORMATS: &str = "'epoch', 'epoch_ms', 'odata', 'rfc2822' or a pattern like '%d.%m.%Y %H:%M'";

impl<'f> TimeFormat<'f> {
    /// Returns a format by its name, or a pattern; `None` if it is neither.
    pub(super) fn parse(text: &'f str) -> Option<Self> {
        match text {
            "epoch" => Some(Self::Epoch),
            "epoch_ms" => Some(Self::EpochMs),
            "odata" => Some(Self::Odata),
            "rfc2822" => Some(Self::Rfc2822),
            pattern if pattern.len() <= TEXT_MAX && pattern.contains('%') => Some(Self::Pattern(pattern)),
            _ => None,
        }
    }

    /// Returns true if times can be written in this form.
    pub(super) fn is_valid(self) -> bool {
        const SAMPLE: Time = Time(DateTime::constant(2000, 1, 1, 0, 0, 0, 0));
        SAMPLE.write(self, &TimeZone::UTC).is_some()
    }
}

impl Time {
    /// Writes the time as a number or a text; `None` if it has no such form.
    pub(super) fn write(self, format: TimeFormat<'_>, zone: &TimeZone) -> Option<FormattedTime> {
        Some(match format {
            TimeFormat::Epoch => FormattedTime::Number(self.epoch_seconds()),
            TimeFormat::EpochMs => FormattedTime::Number(self.epoch_millis()),
            TimeFormat::Odata => FormattedTime::Text(format!("/Date({})/", self.epoch_millis())),
            TimeFormat::Rfc2822 => FormattedTime::Text(self.write_pattern("%a, %d %b %Y %H:%M:%S %z", zone)?),
            TimeFormat::Pattern(pattern) => FormattedTime::Text(self.write_pattern(pattern, zone)?),
        })
    }

    fn write_pattern(self, pattern: &str, zone: &TimeZone) -> Option<String> {
        let broken_down = match Offset::UTC.to_timestamp(self.0) {
            Ok(at) => BrokenDownTime::from(&at.to_zoned_datetime(zone.clone())),
            Err(_) => BrokenDownTime::from(self.to_local(zone)?),
        };
        broken_down.to_string(pattern).ok()
    }

    /// Parses a text in a form other than RFC 3339. Without an offset it is local time in `zone`.
    pub(super) fn read(text: &str, format: TimeFormat<'_>, zone: &TimeZone) -> Option<Self> {
        let text = text.trim();
        if text.len() > TEXT_MAX {
            return None;
        }
        match format {
            TimeFormat::Epoch => Self::from_units(text, 1),
            TimeFormat::EpochMs => Self::from_units(text, 1_000),
            TimeFormat::Odata => {
                let inner = text.trim_matches('/').strip_prefix("Date(")?.strip_suffix(')')?;
                // An offset may follow; the milliseconds are in UTC whatever it says.
                let end = inner.get(1..)?.find(['+', '-']).map_or(inner.len(), |end| end + 1);
                Self::from_units(&inner[..end], 1_000)
            }
            TimeFormat::Rfc2822 => {
                let at = rfc2822::DateTimeParser::new().parse_timestamp(text).ok()?;
                Self::new(Offset::UTC.to_datetime(at))
            }
            TimeFormat::Pattern(pattern) => {
                // `%Y` also accepts `26`, which is never meant as the year 26.
                let read = strtime::parse(pattern, text).ok().filter(|read| !has_short_year(read))?;
                if let Some(at) = read.timestamp() {
                    return Self::new(Offset::UTC.to_datetime(at));
                }
                let local = read.to_datetime().ok()?;
                match (read.offset(), read.iana_time_zone()) {
                    (Some(offset), _) => Self::with_offset(local, offset),
                    (None, Some(name)) => Self::from_local(local, &self::parse_zone(name)?),
                    (None, None) => Self::from_local(local, zone),
                }
            }
        }
    }

    /// Parses a time given as a number of units since 1970; a second has `parts` units.
    fn from_units(text: &str, parts: i128) -> Option<Self> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        if fraction.len() > 9 || whole.len() > 18 || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let sign = if whole.starts_with('-') { -1 } else { 1 };
        let fraction = format!("{fraction:0<9}").parse::<i128>().ok()?;
        let nanos = whole.parse::<i128>().ok()? * NANOS + sign * fraction;
        Self::from_epoch(duration_from_nanos(nanos / parts)?)
    }
}

fn has_short_year(read: &BrokenDownTime) -> bool {
    read.year().is_some_and(|year| (0..1000).contains(&year))
}

/// A time formatted as a number or a text.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FormattedTime {
    Number(i64),
    Text(String),
}

/// The days on which nobody works besides Saturdays and Sundays, in order.
#[derive(Debug, Default)]
pub(super) struct Holidays(Vec<Date>);

impl Holidays {
    pub(super) fn new(mut days: Vec<Date>) -> Self {
        days.sort_unstable();
        Self(days)
    }

    /// Returns true if people work on this day.
    pub(super) fn is_workday(&self, day: Date) -> bool {
        !matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday) && self.0.binary_search(&day).is_err()
    }
}
