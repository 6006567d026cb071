//! Strict JSON: parsing and writing in one pass, exact and with limits. For deviations see `tolerant`.

use std::collections::btree_map::Entry;
use std::str::FromStr as _;
use std::sync::Arc;

use jiter::{Jiter, JiterError, JiterErrorType, JsonErrorType, Peek};
use rust_decimal::Decimal;

use super::digits::Digits;
use super::{DEPTH_MAX, Entries, SmolStr, Value};

/// The reason why bytes are not valid JSON. `at` is a byte offset. Never contains a value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JsonError {
    /// The input has more bytes than allowed.
    #[error("the JSON has {bytes} bytes, at most {max} are allowed")]
    TooLong {
        /// Its length in bytes.
        bytes: usize,
        /// The limit in bytes.
        max: usize,
    },
    /// The input is not strict JSON.
    #[error("not JSON at byte {at}: {what}")]
    Malformed {
        /// Byte offset of the mistake.
        at: usize,
        /// The mistake.
        what: String,
    },
    /// The input is neither JSON nor a known deviation.
    #[error("{what}, line {line} column {column}")]
    Unreadable {
        /// The mistake.
        what: &'static str,
        /// The line, from 1.
        line: usize,
        /// The column in characters, from 1.
        column: usize,
    },
    /// An object contains a key twice, so that its value is ambiguous.
    #[error("key `{key}` is given twice in one object, at byte {at}")]
    DuplicateKey {
        /// Byte offset of the second value.
        at: usize,
        /// The key.
        key: String,
    },
    /// The nesting is too deep.
    #[error("nested deeper than {DEPTH_MAX} levels at byte {at}")]
    TooDeep {
        /// Byte offset.
        at: usize,
    },
}

impl From<JiterError> for JsonError {
    fn from(error: JiterError) -> Self {
        match error.error_type {
            JiterErrorType::JsonError(JsonErrorType::RecursionLimitExceeded) => {
                Self::TooDeep { at: error.index }
            }
            other => Self::Malformed { at: error.index, what: other.to_string() },
        }
    }
}

pub(super) fn parse(bytes: &[u8], bytes_max: usize) -> Result<Value, JsonError> {
    if bytes.len() > bytes_max {
        return Err(JsonError::TooLong { bytes: bytes.len(), max: bytes_max });
    }
    let mut jiter = Jiter::new(bytes);
    let peek = jiter.peek()?;
    let value = parse_value(&mut jiter, peek, 0)?;
    jiter.finish()?;
    Ok(value)
}

fn parse_value(jiter: &mut Jiter<'_>, peek: Peek, depth: usize) -> Result<Value, JsonError> {
    if depth > DEPTH_MAX {
        return Err(JsonError::TooDeep { at: jiter.current_index() });
    }
    Ok(match peek {
        Peek::Null => {
            jiter.known_null()?;
            Value::Null
        }
        Peek::True | Peek::False => Value::Bool(jiter.known_bool(peek)?),
        Peek::String => Value::Text(jiter.known_str()?.into()),
        Peek::Array => Value::List(Arc::new(parse_items(jiter, depth)?)),
        Peek::Object => Value::Map(Arc::new(parse_entries(jiter, depth)?)),
        _ => to_number(jiter.known_number_bytes(peek)?),
    })
}

fn parse_items(jiter: &mut Jiter<'_>, depth: usize) -> Result<Vec<Value>, JsonError> {
    let mut items = Vec::new();
    let mut next = jiter.known_array()?;
    while let Some(peek) = next {
        items.push(parse_value(jiter, peek, depth + 1)?);
        next = jiter.array_step()?;
    }
    Ok(items)
}

fn parse_entries(jiter: &mut Jiter<'_>, depth: usize) -> Result<Entries, JsonError> {
    let mut entries = Entries::new();
    let mut next = jiter.known_object()?.map(SmolStr::new);
    while let Some(key) = next {
        let at = jiter.current_index();
        let peek = jiter.peek()?;
        let value = parse_value(jiter, peek, depth + 1)?;
        match entries.entry(key) {
            Entry::Vacant(place) => {
                place.insert(value);
            }
            Entry::Occupied(place) => {
                return Err(JsonError::DuplicateKey { at, key: place.key().to_string() });
            }
        }
        next = jiter.next_key()?.map(SmolStr::new);
    }
    Ok(entries)
}

fn to_number(bytes: &[u8]) -> Value {
    parse_number(std::str::from_utf8(bytes).expect("a JSON number is ASCII"))
}

/// Parses a JSON number: an integer, an exact decimal, or otherwise its digits as written.
pub(super) fn parse_number(text: &str) -> Value {
    if let Ok(int) = text.parse::<i64>()
        && text != "-0"
    {
        return Value::Int(int);
    }
    let exact = parse_decimal(text).or_else(|| Digits::parse(text)?.to_decimal());
    exact.map_or_else(|| Value::Digits(text.into()), Value::Decimal)
}

/// Parses a decimal; `None` if it is not exact. `from_str_exact` rejects numbers that would need rounding and does not support exponents.
pub(super) fn parse_decimal(text: &str) -> Option<Decimal> {
    let Some((mantissa, exponent)) = text.split_once(['e', 'E']) else {
        return Decimal::from_str_exact(text).ok();
    };
    let mantissa = Decimal::from_str_exact(mantissa).ok()?;
    let exponent = i32::from_str(exponent).ok()?;
    if mantissa.is_zero() {
        return Some(Decimal::ZERO);
    }
    if !(-28..=28).contains(&exponent) {
        return None;
    }
    let power = Decimal::from_i128_with_scale(10_i128.pow(exponent.unsigned_abs()), 0);
    if exponent >= 0 {
        return mantissa.checked_mul(power).map(|decimal| decimal.normalize());
    }
    let mut shifted = mantissa;
    shifted.set_scale(mantissa.scale() + exponent.unsigned_abs()).ok()?;
    Some(shifted)
}

pub(super) fn write(value: &Value, out: &mut Vec<u8>) {
    match value {
        Value::Null => out.extend_from_slice(b"null"),
        Value::Bool(true) => out.extend_from_slice(b"true"),
        Value::Bool(false) => out.extend_from_slice(b"false"),
        Value::Int(int) => out.extend_from_slice(int.to_string().as_bytes()),
        Value::Decimal(decimal) => out.extend_from_slice(decimal.to_string().as_bytes()),
        Value::Digits(text) => out.extend_from_slice(text.as_bytes()),
        Value::Text(text) => write_text(text, out),
        Value::List(items) => write_all(b'[', b']', items.iter(), out, write),
        Value::Map(entries) => write_all(b'{', b'}', entries.iter(), out, |(key, value), out| {
            write_text(key, out);
            out.push(b':');
            write(value, out);
        }),
    }
}

fn write_all<T>(
    open: u8,
    close: u8,
    items: impl Iterator<Item = T>,
    out: &mut Vec<u8>,
    mut item: impl FnMut(T, &mut Vec<u8>),
) {
    out.push(open);
    for (index, each) in items.enumerate() {
        if index > 0 {
            out.push(b',');
        }
        item(each, out);
    }
    out.push(close);
}

fn write_text(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("text is written to memory");
}

pub(super) fn to_serde(value: &Value) -> serde_json::Value {
    match value {
        Value::Null => serde_json::Value::Null,
        Value::Bool(value) => (*value).into(),
        Value::Int(int) => (*int).into(),
        Value::Decimal(decimal) => {
            serde_json::from_str(&decimal.to_string()).unwrap_or(serde_json::Value::Null)
        }
        // Numbers beyond the range of a double become its largest value, which is enough for the bounds of a schema.
        Value::Digits(text) => serde_json::from_str(text)
            .unwrap_or_else(|_| if text.starts_with('-') { f64::MIN.into() } else { f64::MAX.into() }),
        Value::Text(text) => serde_json::Value::String(text.to_string()),
        Value::List(items) => items.iter().map(to_serde).collect(),
        Value::Map(entries) => {
            entries.iter().map(|(key, value)| (key.to_string(), to_serde(value))).collect()
        }
    }
}
