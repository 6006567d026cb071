//! The function `format`, as in CEL: `'%s: %d'.format([name, count])`.

use rust_decimal::prelude::ToPrimitive as _;
use rust_decimal::{Decimal, RoundingStrategy};
use syncline_model::value::Value;

use super::super::fault::{EvalFault, spend};
use super::super::val::{EvalResult, Val, reserve};
use super::Args;

/// Digits after the point unless the template says otherwise.
const PRECISION: u32 = 6;
/// Maximum number of digits after the point: those of a decimal.
const PRECISION_MAX: u32 = 28;

pub(super) fn format<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (template, values) = (args.text(0)?, args.list(1)?);
    let (mut made, mut rest, mut next) = (String::new(), &*template, 0);
    while let Some(at) = rest.find('%') {
        reserve(at)?;
        made.push_str(&rest[..at]);
        rest = &rest[at + 1..];
        if let Some(after) = rest.strip_prefix('%') {
            made.push('%');
            rest = after;
            continue;
        }
        let (precision, after) = read_precision(rest, args)?;
        let verb = after
            .chars()
            .next()
            .ok_or_else(|| args.fault("the text ends after a `%`: write `%%` for one"))?;
        rest = &after[verb.len_utf8()..];
        if next >= values.len() {
            return Err(args.fault("the text has more `%` than the list has values"));
        }
        let written = write(verb, precision, &values.get(next)).map_err(|problem| match problem {
            FormatProblem::Fault(fault) => fault,
            FormatProblem::Wants(wanted) => args
                .fault(&format!("`%{verb}` wants {wanted}, and was given {}", values.get(next).kind_name())),
            FormatProblem::Unknown => {
                args.fault("a `%` is followed by s, d, f, e, x, X, o, b or another `%`")
            }
        })?;
        reserve(written.len())?;
        made.push_str(&written);
        next += 1;
    }
    reserve(rest.len())?;
    made.push_str(rest);
    Ok(Val::text(made))
}

/// Reads `.2` in `%.2f`.
fn read_precision<'t>(text: &'t str, args: &Args<'_, '_>) -> Result<(Option<u32>, &'t str), EvalFault> {
    let Some(digits) = text.strip_prefix('.') else { return Ok((None, text)) };
    let end = digits.find(|c: char| !c.is_ascii_digit()).unwrap_or(digits.len());
    let precision = digits[..end].parse().ok().filter(|precision| *precision <= PRECISION_MAX);
    let precision =
        precision.ok_or_else(|| args.fault("a precision is a number from 0 to 28, as in `%.2f`"))?;
    Ok((Some(precision), &digits[end..]))
}

enum FormatProblem {
    Fault(EvalFault),
    Wants(&'static str),
    Unknown,
}

fn write(verb: char, precision: Option<u32>, value: &Val<'_>) -> Result<String, FormatProblem> {
    let data = value.data();
    let number = || data.and_then(Value::as_decimal).ok_or(FormatProblem::Wants("a number"));
    let whole = || data.and_then(Value::as_int).ok_or(FormatProblem::Wants("a whole number"));
    let digits = precision.unwrap_or(PRECISION);
    Ok(match verb {
        's' => {
            let mut made = String::new();
            write_plain(value, &mut made).map_err(FormatProblem::Fault)?;
            made
        }
        'd' => whole()?.to_string(),
        'f' => {
            // Half to even, as in CEL; `round()` rounds as on invoices.
            let mut rounded = number()?.round_dp_with_strategy(digits, RoundingStrategy::MidpointNearestEven);
            rounded.rescale(digits);
            rounded.to_string()
        }
        'e' => write_scientific(number()?, digits).ok_or(FormatProblem::Wants("a number"))?,
        'b' => match data {
            Some(Value::Bool(value)) => u8::from(*value).to_string(),
            _ => write_radix(
                whole().map_err(|_not_whole| FormatProblem::Wants("a whole number, true or false"))?,
                |n| format!("{n:b}"),
            ),
        },
        'o' => write_radix(whole()?, |n| format!("{n:o}")),
        'x' | 'X' => {
            let hex = match (value, value.as_text()) {
                (Val::Bytes(bytes), _) => write_hex(bytes),
                (_, Some(text)) => write_hex(text.as_bytes()),
                _ => {
                    let wanted = FormatProblem::Wants("a whole number, text or bytes");
                    Ok(write_radix(whole().map_err(|_not_whole| wanted)?, |n| format!("{n:x}")))
                }
            };
            let hex = hex.map_err(FormatProblem::Fault)?;
            if verb == 'X' { hex.to_uppercase() } else { hex }
        }
        _ => return Err(FormatProblem::Unknown),
    })
}

fn write_radix(number: i64, write: impl FnOnce(u64) -> String) -> String {
    let digits = write(number.unsigned_abs());
    if number < 0 { format!("-{digits}") } else { digits }
}

/// Writes bytes as hexadecimal digits.
pub(super) fn write_hex(bytes: &[u8]) -> Result<String, EvalFault> {
    reserve(2 * bytes.len())?;
    let digit = |half: u8| char::from(b"0123456789abcdef"[usize::from(half)]);
    Ok(bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect())
}

/// Writes `1.052033e+03`.
fn write_scientific(number: Decimal, digits: u32) -> Option<String> {
    let written = format!("{:.*e}", digits as usize, number.to_f64()?);
    let (mantissa, exponent) = written.split_once('e')?;
    let exponent: i32 = exponent.parse().ok()?;
    let sign = if exponent < 0 { '-' } else { '+' };
    Some(format!("{mantissa}e{sign}{:02}", exponent.unsigned_abs()))
}

/// Writes a value as people read it: text without quotes, maps in the order of their keys.
fn write_plain(value: &Val<'_>, made: &mut String) -> Result<(), EvalFault> {
    spend(1)?;
    if let Some(text) = value.as_text() {
        reserve(text.len())?;
        made.push_str(text);
    } else if value.is_map() {
        let keys = value.elements().map_or_default(|keys| keys.iter().collect::<Vec<_>>());
        let mut keys: Vec<(String, Val<'_>)> = keys
            .into_iter()
            .map(|key| Ok((key.clone().into_value()?.to_plain_text(), key)))
            .collect::<Result<_, EvalFault>>()?;
        keys.sort_by(|(one, _), (other, _)| one.cmp(other));
        made.push('{');
        for (index, (written, key)) in keys.iter().enumerate() {
            made.push_str(if index == 0 { "" } else { ", " });
            reserve(written.len())?;
            made.push_str(written);
            made.push_str(": ");
            value.item(key).map_or(Ok(()), |value| write_plain(&value, made))?;
        }
        made.push('}');
    } else if let Some(items) = value.items() {
        made.push('[');
        for (index, item) in items.iter().enumerate() {
            made.push_str(if index == 0 { "" } else { ", " });
            write_plain(&item, made)?;
        }
        made.push(']');
    } else if let Val::Bytes(bytes) = value {
        reserve(bytes.len())?;
        made.push_str(&String::from_utf8_lossy(bytes));
    } else {
        made.push_str(&value.clone().into_value()?.to_plain_text());
    }
    Ok(())
}
