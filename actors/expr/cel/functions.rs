//! The functions of expressions. `a.f(b)` and `f(a, b)` are the same.
//!
//! Every function charges the budget for the text it reads and for what it makes.

use std::borrow::Cow;

use jiff::SignedDuration;
use jiff::tz::TimeZone;
use rust_decimal::Decimal;
use syncline_model::value::Value;

use super::fault::{EvalFault, spend_reading};
use super::operators::TOO_LONG;
use super::time::{self, FORMATS, Time, TimeFormat};
use super::types::{ParameterType, ValueType};
use super::val::{Elements, EvalResult, Val};

mod amounts;
mod books;
mod codes;
mod collections;
mod format;
mod markup;
mod numbers;
mod patterns;
mod text;
mod times;

/// A function.
#[derive(Debug)]
pub(super) struct Function {
    /// Its name; those of CEL's extensions have a prefix, as in `math.greatest`.
    pub(super) name: &'static str,
    /// The parameter types, a method's target first.
    pub(super) takes: &'static [ParameterType],
    /// The number of required arguments.
    pub(super) needs: usize,
    pub(super) gives: ValueType,
    run: for<'a> fn(&Args<'_, 'a>) -> EvalResult<'a>,
}

impl Function {
    const fn new(
        name: &'static str,
        takes: &'static [ParameterType],
        gives: ValueType,
        run: for<'a> fn(&Args<'_, 'a>) -> EvalResult<'a>,
    ) -> Self {
        Self { name, takes, needs: takes.len(), gives, run }
    }

    /// Makes the last arguments optional.
    const fn needs(self, needs: usize) -> Self {
        Self { needs, ..self }
    }

    /// Computes the function.
    pub(super) fn call<'a>(&self, given: &[Val<'a>]) -> EvalResult<'a> {
        (self.run)(&Args { name: self.name, given })
    }
}

/// Returns all functions.
pub(super) fn all() -> impl Iterator<Item = &'static Function> + Clone {
    [
        numbers::FUNCTIONS,
        text::FUNCTIONS,
        codes::FUNCTIONS,
        markup::FUNCTIONS,
        times::FUNCTIONS,
        amounts::FUNCTIONS,
        books::FUNCTIONS,
        collections::FUNCTIONS,
        patterns::FUNCTIONS,
    ]
    .into_iter()
    .flatten()
}

/// The arguments of a call.
pub(super) struct Args<'c, 'a> {
    name: &'static str,
    given: &'c [Val<'a>],
}

impl<'c, 'a> Args<'c, 'a> {
    fn get(&self, at: usize) -> Option<&'c Val<'a>> {
        self.given.get(at)
    }

    /// Returns the error for an argument of the wrong type.
    fn type_fault(&self, at: usize, wanted: &str) -> EvalFault {
        let given = self.given.get(at).map_or("nothing", Val::kind_name);
        EvalFault::wrong(format!("{}() wants {wanted}, and was given {given}", self.name))
    }

    fn fault(&self, problem: &str) -> EvalFault {
        EvalFault::wrong(format!("{}(): {problem}", self.name))
    }

    /// Returns a text, and charges for reading it. A time is given as its text.
    fn text(&self, at: usize) -> Result<Cow<'c, str>, EvalFault> {
        let text = match self.get(at) {
            Some(Val::Time(time)) => return Ok(Cow::Owned(time.to_string())),
            Some(other) => other.as_text().ok_or_else(|| self.type_fault(at, "text"))?,
            None => return Err(self.type_fault(at, "text")),
        };
        spend_reading(text.len())?;
        Ok(Cow::Borrowed(text))
    }

    /// Returns the bytes of a text, or bytes.
    fn bytes(&self, at: usize) -> Result<Cow<'c, [u8]>, EvalFault> {
        if let Some(Val::Bytes(bytes)) = self.get(at) {
            spend_reading(bytes.len())?;
            return Ok(Cow::Borrowed(bytes));
        }
        Ok(match self.text(at).map_err(|fault| self.budget_or_type_fault(fault, at, "text or bytes"))? {
            Cow::Borrowed(text) => Cow::Borrowed(text.as_bytes()),
            Cow::Owned(text) => Cow::Owned(text.into_bytes()),
        })
    }

    fn budget_or_type_fault(&self, fault: EvalFault, at: usize, wanted: &str) -> EvalFault {
        if fault == EvalFault::Spent { fault } else { self.type_fault(at, wanted) }
    }

    /// Returns a number that can be computed with, also from text.
    fn decimal(&self, at: usize) -> Result<Decimal, EvalFault> {
        let data = self.get(at).and_then(Val::data);
        let found = match data {
            Some(Value::Digits(_)) => return Err(self.fault(&format!("it was given {TOO_LONG}"))),
            Some(Value::Text(text)) => {
                spend_reading(text.len())?;
                Value::parse_decimal(text.trim())
            }
            other => other.and_then(Value::as_decimal),
        };
        found.ok_or_else(|| match data.and_then(Value::as_text) {
            Some(text) if text.contains(',') && Value::parse_decimal(text.replace([',', '.'], "").trim()).is_some() => {
                self.fault("the text has a comma: if it is a decimal comma in CSV, name the column in `comma_numbers` of the format")
            }
            _ => self.type_fault(at, "a number of at most 28 digits, or text that is one"),
        })
    }

    /// Returns a whole number.
    fn integer(&self, at: usize) -> Result<i64, EvalFault> {
        let data = self.get(at).and_then(Val::data);
        data.and_then(Value::as_int).ok_or_else(|| self.type_fault(at, "a whole number"))
    }

    /// Returns a whole number from 0.
    fn count(&self, at: usize) -> Result<usize, EvalFault> {
        usize::try_from(self.integer(at)?).map_err(|_negative| self.type_fault(at, "a whole number from 0"))
    }

    fn list(&self, at: usize) -> Result<Elements<'a>, EvalFault> {
        self.get(at).and_then(Val::items).ok_or_else(|| self.type_fault(at, "a list"))
    }

    /// Returns a time, also from text. A text without an offset is local time in `zone`.
    fn time(&self, at: usize, zone: &TimeZone) -> Result<Time, EvalFault> {
        let wanted = "a time, like 2026-12-31 or 2026-12-31T10:00:00Z";
        match self.get(at) {
            Some(Val::Time(time)) => Ok(*time),
            Some(other) => other.as_text().and_then(|text| Time::parse(text, zone)).ok_or_else(|| {
                let fix = if other.as_text().is_some() { " in another form: use parse_time()" } else { "" };
                let EvalFault::Wrong(message) = self.type_fault(at, wanted) else {
                    unreachable!("it is one")
                };
                EvalFault::wrong(message.into_owned() + fix)
            }),
            None => Err(self.type_fault(at, wanted)),
        }
    }

    fn duration(&self, at: usize) -> Result<SignedDuration, EvalFault> {
        match self.get(at) {
            Some(Val::Duration(duration)) => Ok(*duration),
            other => other
                .and_then(Val::as_text)
                .and_then(time::parse_duration)
                .ok_or_else(|| self.type_fault(at, "a duration, like '90m', '24h' or '2d'")),
        }
    }

    /// Returns a time zone; UTC if none is given.
    fn zone(&self, at: usize) -> Result<TimeZone, EvalFault> {
        let Some(given) = self.get(at) else { return Ok(TimeZone::UTC) };
        given.as_text().and_then(time::parse_zone).ok_or_else(|| self.type_fault(at, WANTED_ZONE))
    }

    fn format(&self, at: usize) -> Result<TimeFormat<'c>, EvalFault> {
        let text = self.get(at).and_then(Val::as_text);
        text.and_then(TimeFormat::parse).ok_or_else(|| self.type_fault(at, FORMATS))
    }
}

const WANTED_ZONE: &str = "a time zone, like 'Europe/Berlin' or '+05:30'";

/// Checks a text literal that is passed as an argument.
///
/// # Errors
/// What to write instead.
pub(super) fn check_literal(takes: ParameterType, text: &str) -> Result<(), String> {
    let (is_sound, wanted) = match takes {
        ParameterType::Zone => (time::parse_zone(text).is_some(), WANTED_ZONE),
        ParameterType::Format => (TimeFormat::parse(text).is_some_and(TimeFormat::is_valid), FORMATS),
        ParameterType::Pattern => return super::pattern::use_compiled(text, |_| ()),
        _ => return Ok(()),
    };
    if is_sound { Ok(()) } else { Err(format!("`{text}` is not {}: write {wanted}", takes.describe())) }
}
