//! Times, durations and the calendar.

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use syncline_model::value::Value;

use super::super::fault::{EvalFault, spend};
use super::super::time::{FormattedTime, Holidays, Time};
use super::super::types::{ParameterType, ValueType};
use super::super::val::{EvalResult, Val};
use super::{Args, Function};

const GET: &[ParameterType] = &[ParameterType::Anything, ParameterType::Zone];
const ADD: &[ParameterType] = &[ParameterType::Time, ParameterType::Number, ParameterType::Zone];

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new(
        "timestamp",
        &[ParameterType::Anything, ParameterType::Zone],
        ValueType::Time,
        to_timestamp,
    )
    .needs(1),
    Function::new("duration", &[ParameterType::Anything], ValueType::Duration, |args| {
        Ok(Val::Duration(args.duration(0)?))
    }),
    Function::new("getFullYear", GET, ValueType::Number, |args| extract_part(args, |at| at.year().into()))
        .needs(1),
    Function::new("getMonth", GET, ValueType::Number, |args| {
        extract_part(args, |at| i64::from(at.month()) - 1)
    })
    .needs(1),
    Function::new("getDate", GET, ValueType::Number, |args| extract_part(args, |at| at.day().into()))
        .needs(1),
    Function::new("getDayOfMonth", GET, ValueType::Number, |args| {
        extract_part(args, |at| i64::from(at.day()) - 1)
    })
    .needs(1),
    Function::new("getDayOfWeek", GET, ValueType::Number, |args| {
        extract_part(args, |at| at.weekday().to_sunday_zero_offset().into())
    })
    .needs(1),
    Function::new("getDayOfYear", GET, ValueType::Number, |args| {
        extract_part(args, |at| i64::from(at.day_of_year()) - 1)
    })
    .needs(1),
    Function::new("getHours", GET, ValueType::Number, |args| {
        extract_part_or_duration(args, |at| at.hour().into(), |duration| duration.as_hours())
    })
    .needs(1),
    Function::new("getMinutes", GET, ValueType::Number, |args| {
        extract_part_or_duration(args, |at| at.minute().into(), |duration| duration.as_mins())
    })
    .needs(1),
    Function::new("getSeconds", GET, ValueType::Number, |args| {
        extract_part_or_duration(args, |at| at.second().into(), |duration| duration.as_secs())
    })
    .needs(1),
    Function::new("getMilliseconds", GET, ValueType::Number, |args| {
        extract_part_or_duration(
            args,
            |at| at.millisecond().into(),
            |duration| duration.subsec_millis().into(),
        )
    })
    .needs(1),
    Function::new("date", &[ParameterType::Time, ParameterType::Zone], ValueType::Text, format_date).needs(1),
    Function::new(
        "parse_time",
        &[ParameterType::Anything, ParameterType::Format, ParameterType::Zone],
        ValueType::Time,
        parse_time,
    )
    .needs(2),
    Function::new(
        "format_time",
        &[ParameterType::Time, ParameterType::Format, ParameterType::Zone],
        ValueType::Any,
        format_time,
    )
    .needs(2),
    Function::new("add_days", ADD, ValueType::Time, |args| add_calendar(args, |days| (0, days))).needs(2),
    Function::new("add_months", ADD, ValueType::Time, |args| add_calendar(args, |months| (months, 0)))
        .needs(2),
    Function::new(
        "is_workday",
        &[ParameterType::Time, ParameterType::List, ParameterType::Zone],
        ValueType::Bool,
        is_workday,
    )
    .needs(1),
    Function::new(
        "add_workdays",
        &[ParameterType::Time, ParameterType::Number, ParameterType::List, ParameterType::Zone],
        ValueType::Time,
        add_workdays,
    )
    .needs(2),
    Function::new(
        "workdays_between",
        &[ParameterType::Time, ParameterType::Time, ParameterType::List, ParameterType::Zone],
        ValueType::Number,
        workdays_between,
    )
    .needs(2),
];

fn out_of_range(args: &Args<'_, '_>) -> EvalFault {
    args.fault("the time is out of range: times reach from the year 1 to 9999")
}

/// Converts seconds since 1970, or RFC 3339, to a time.
fn to_timestamp<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let seconds = args.get(0).and_then(Val::data).filter(|data| data.is_number());
    let time = match seconds {
        Some(_) => {
            let since = SignedDuration::from_secs(args.integer(0)?);
            Time::from_epoch(since).ok_or_else(|| out_of_range(args))?
        }
        None => args.time(0, &args.zone(1)?)?,
    };
    Ok(Val::Time(time))
}

fn read_local_time(args: &Args<'_, '_>, at: usize, zone: &TimeZone) -> Result<DateTime, EvalFault> {
    args.time(at, zone)?.to_local(zone).ok_or_else(|| out_of_range(args))
}

/// Returns a component of a time, such as its hour, in UTC or the given time zone.
fn extract_part<'a>(args: &Args<'_, 'a>, get: impl FnOnce(DateTime) -> i64) -> EvalResult<'a> {
    Ok(Val::Made(Value::Int(get(read_local_time(args, 0, &args.zone(1)?)?))))
}

/// Returns a component of a time, or a whole duration in that unit.
fn extract_part_or_duration<'a>(
    args: &Args<'_, 'a>,
    get: impl FnOnce(DateTime) -> i64,
    convert: impl FnOnce(SignedDuration) -> i64,
) -> EvalResult<'a> {
    match args.get(0) {
        Some(Val::Duration(duration)) => Ok(Val::Made(Value::Int(convert(*duration)))),
        _ => extract_part(args, get),
    }
}

/// Returns the day as `2026-12-31`.
fn format_date<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    Ok(Val::text(read_local_time(args, 0, &args.zone(1)?)?.date().to_string()))
}

fn parse_time<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (format, zone) = (args.format(1)?, args.zone(2)?);
    let text = match args.get(0).and_then(Val::data) {
        Some(number) if number.is_number() => number.to_plain_text().into(),
        _ => args.text(0)?,
    };
    let time = Time::read(&text, format, &zone);
    time.map(Val::Time).ok_or_else(|| args.fault("the value does not have this format"))
}

fn format_time<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (format, zone) = (args.format(1)?, args.zone(2)?);
    let written = args.time(0, &zone)?.write(format, &zone);
    match written.ok_or_else(|| args.fault("the time cannot be written in this format"))? {
        FormattedTime::Number(number) => Ok(Val::Made(Value::Int(number))),
        FormattedTime::Text(text) => Ok(Val::text(text)),
    }
}

/// Adds calendar months and days to a time; `amounts` converts the numeric argument to both.
fn add_calendar<'a>(args: &Args<'_, 'a>, amounts: impl FnOnce(i64) -> (i64, i64)) -> EvalResult<'a> {
    let ((months, days), zone) = (amounts(args.integer(1)?), args.zone(2)?);
    let time = args.time(0, &zone)?.plus_calendar(months, days, &zone);
    time.map(Val::Time).ok_or_else(|| out_of_range(args))
}

/// Returns the holidays: a list of dates.
fn read_holidays(args: &Args<'_, '_>, at: usize, zone: &TimeZone) -> Result<Holidays, EvalFault> {
    if args.get(at).is_none() {
        return Ok(Holidays::default());
    }
    let days = args.list(at)?;
    spend(4 * days.len())?;
    let day = |day: Val<'_>| {
        let time = match &day {
            Val::Time(time) => Some(*time),
            other => other.as_text().and_then(|text| Time::parse(text, zone)),
        };
        let wanted = || args.fault("the holidays are a list of dates, like ['2026-12-25', '2026-12-26']");
        time.and_then(|time| time.to_local(zone)).map(DateTime::date).ok_or_else(wanted)
    };
    days.iter().map(day).collect::<Result<_, _>>().map(Holidays::new)
}

fn is_workday<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let zone = args.zone(2)?;
    let is_workday = read_holidays(args, 1, &zone)?.is_workday(read_local_time(args, 0, &zone)?.date());
    Ok(Val::Made(Value::Bool(is_workday)))
}

fn next_day(args: &Args<'_, '_>, day: Date, is_later: bool) -> Result<Date, EvalFault> {
    spend(1)?;
    let next = if is_later { day.tomorrow() } else { day.yesterday() };
    next.map_err(|_end_of_calendar| out_of_range(args))
}

/// Goes to the nth working day after a day, or before it. None from a day without work goes to the next with work.
fn add_workdays<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (days, zone) = (args.integer(1)?, args.zone(3)?);
    let (holidays, from) = (read_holidays(args, 2, &zone)?, read_local_time(args, 0, &zone)?);
    let mut day = from.date();
    let mut left = days.unsigned_abs();
    if left == 0 && !holidays.is_workday(day) {
        left = 1;
    }
    while left > 0 {
        day = next_day(args, day, days >= 0)?;
        left -= u64::from(holidays.is_workday(day));
    }
    let time = Time::from_local(day.to_datetime(from.time()), &zone);
    time.map(Val::Time).ok_or_else(|| out_of_range(args))
}

/// Counts the working days after the first day up to and with the second; negative if the second is earlier. It is the inverse of
/// `add_workdays`.
fn workdays_between<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let zone = args.zone(3)?;
    let holidays = read_holidays(args, 2, &zone)?;
    let (mut day, until) = (read_local_time(args, 0, &zone)?.date(), read_local_time(args, 1, &zone)?.date());
    let is_later = until >= day;
    let mut count = 0;
    while day != until {
        day = next_day(args, day, is_later)?;
        count += i64::from(holidays.is_workday(day));
    }
    Ok(Val::Made(Value::Int(if is_later { count } else { -count })))
}
