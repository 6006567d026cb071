//! Business data: the types of JSON, with exact numbers.
//!
//! Money is exact: a JSON number becomes an integer or a decimal of at most 28 digits and keeps its scale (`1.10` stays `1.10`). A number
//! that does not fit, such as the `2.842170943040401e-14` left by a subtraction of doubles, keeps its digits as written: it can be
//! compared, rounded, stored and passed on, but not used in calculations. Nothing is rounded implicitly. Lists and maps are shared, so
//! cloning them only increments a counter. Text of up to 23 bytes, which includes most names and ids, is stored inline without an
//! allocation; longer text is shared too.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use rust_decimal::{Decimal, RoundingStrategy};
use serde::{Deserialize, Serialize};

mod digits;
mod json;
pub mod mask;
mod member;
mod tolerant;

use digits::Digits;
use member::MemberName;

pub use json::JsonError;
pub use smol_str::SmolStr;
pub use tolerant::{Oddity, ParsedBody};

/// Maximum nesting depth of JSON.
pub const DEPTH_MAX: usize = 64;

/// Maximum length of a text that is converted to a number, in bytes.
const NUMBER_BYTES: usize = 64;

/// Up to this many entries are inserted into a new map one by one. Collecting them would first sort them in a list.
const FEW_ENTRIES: usize = 11;

/// Business data. Its encoded form is not self-describing: decode it as a [`Value`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub enum Value {
    /// No value.
    #[default]
    Null,
    /// True or false.
    Bool(bool),
    /// A whole number.
    Int(i64),
    /// An exact decimal.
    Decimal(#[serde(with = "exact")] Decimal),
    /// Text.
    Text(SmolStr),
    /// A list.
    List(Arc<Vec<Value>>),
    /// A map, by key.
    Map(Arc<Entries>),
    /// A number that does not fit into a [`Decimal`], exactly as written in JSON.
    Digits(Arc<str>),
}

/// The entries of a map, by key.
pub type Entries = BTreeMap<SmolStr, Value>;

/// Encodes a decimal as its 16 bytes, which keeps the scale and needs no self-describing format.
pub(crate) mod exact {
    use rust_decimal::Decimal;
    use serde::{Deserialize as _, Deserializer, Serialize as _, Serializer};

    pub(crate) fn serialize<S: Serializer>(decimal: &Decimal, serializer: S) -> Result<S::Ok, S::Error> {
        decimal.serialize().serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Decimal, D::Error> {
        <[u8; 16]>::deserialize(deserializer).map(Decimal::deserialize)
    }
}

impl Value {
    /// Parses strict JSON of at most `bytes_max` bytes, as written by this program. O(bytes), one pass.
    ///
    /// # Errors
    /// [`JsonError`] with the byte offset of the mistake. Nothing is guessed, rounded or dropped.
    pub fn from_json(bytes: &[u8], bytes_max: usize) -> Result<Self, JsonError> {
        json::parse(bytes, bytes_max)
    }

    /// Parses JSON from another system, at most `bytes_max` bytes. Deviations from strict JSON are accepted if their meaning is clear, and
    /// listed in [`ParsedBody::oddities`]. `content_type` is that of the request; its `charset` is used if the text is not UTF-8. O(bytes), and
    /// as fast as [`Value::from_json`] for strict JSON.
    ///
    /// # Errors
    /// The mistake, with line and column.
    pub fn read_json(
        bytes: &[u8],
        bytes_max: usize,
        content_type: Option<&str>,
    ) -> Result<ParsedBody, JsonError> {
        match json::parse(bytes, bytes_max) {
            Ok(value) => Ok(ParsedBody { value, oddities: Vec::new() }),
            Err(error @ JsonError::TooLong { .. }) => Err(error),
            Err(_) => tolerant::read(bytes, content_type),
        }
    }

    /// Converts it to JSON on one line, with sorted keys.
    pub fn to_json(&self) -> String {
        let mut out = Vec::with_capacity(64);
        self.write_json(&mut out);
        String::from_utf8(out).expect("JSON is written as UTF-8")
    }

    /// Appends it as JSON to `out`.
    pub fn write_json(&self, out: &mut Vec<u8>) {
        json::write(self, out);
    }

    /// Converts it to a `serde_json` value, for JSON Schema. Decimals become the nearest double: sufficient for validation, not for money.
    pub fn to_serde_json(&self) -> serde_json::Value {
        json::to_serde(self)
    }

    /// Creates a map.
    pub fn map<K: Into<SmolStr>>(entries: impl IntoIterator<Item = (K, Self)>) -> Self {
        let entries = entries.into_iter().map(|(key, value)| (key.into(), value));
        if entries.size_hint().0 > FEW_ENTRIES {
            return Self::Map(Arc::new(entries.collect()));
        }
        let mut map = Entries::new();
        map.extend(entries);
        Self::Map(Arc::new(map))
    }

    /// Creates a list.
    pub fn list(items: impl IntoIterator<Item = Self>) -> Self {
        Self::List(Arc::new(items.into_iter().collect()))
    }

    /// Returns the value of a key; `None` if it is absent or this is not a map.
    #[inline]
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.as_map()?.get(MemberName::new(key))
    }

    /// Returns the value at a dotted path of map keys and list indices.
    pub fn path(&self, path: &str) -> Option<&Self> {
        let (head, rest) = split_path(path);
        let part = match self {
            Self::List(list) => list.get(head.parse::<usize>().ok()?),
            other => other.get(head),
        };
        rest.map_or(part, |rest| part?.path(rest))
    }

    /// Sets the value at a dotted path. Creates missing maps, and replaces any other value in the way.
    pub fn set_path(&mut self, path: &str, value: Self) {
        let (head, rest) = split_path(path);
        if !matches!(self, Self::Map(_)) {
            *self = Self::Map(Arc::default());
        }
        let Self::Map(map) = self else { unreachable!("it was made a map") };
        let map = Arc::make_mut(map);
        match (rest, map.get_mut(MemberName::new(head))) {
            (None, Some(known)) => *known = value,
            (None, None) => drop(map.insert(head.into(), value)),
            (Some(rest), _) => map.entry(head.into()).or_default().set_path(rest, value),
        }
    }

    /// Replaces `removed` items from position `at` of the list under `key` by `items`. Does nothing if there is no such list.
    pub fn splice(&mut self, key: &str, at: usize, removed: usize, items: &Self) {
        if let Self::Map(map) = self
            && let Some(Self::List(list)) = Arc::make_mut(map).get_mut(key)
        {
            let part = at.min(list.len())..at.saturating_add(removed).min(list.len());
            Arc::make_mut(list).splice(part, items.as_list().unwrap_or_default().iter().cloned());
        }
    }

    /// Returns the text, if this is text.
    #[inline]
    pub fn as_text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    /// Returns the integer, if this is one or a decimal without a fraction that fits.
    #[inline]
    pub fn as_int(&self) -> Option<i64> {
        match self {
            Self::Int(int) => Some(*int),
            Self::Decimal(decimal) if decimal.fract().is_zero() => i64::try_from(*decimal).ok(),
            _ => None,
        }
    }

    /// Returns true for numbers of any size and precision.
    #[inline]
    pub fn is_number(&self) -> bool {
        matches!(self, Self::Int(_) | Self::Decimal(_) | Self::Digits(_))
    }

    /// Compares two numbers exactly, whatever their size; `None` if either is not a number.
    pub fn compare_numbers(&self, other: &Self) -> Option<Ordering> {
        match (self.as_decimal(), other.as_decimal()) {
            (Some(one), Some(other)) => Some(one.cmp(&other)),
            _ => Some(self.digits()?.cmp(&other.digits()?)),
        }
    }

    /// Rounds a number, or the number in a text, to `scale` digits after the decimal point, half away from zero. `None` if it is not a
    /// number or too large.
    pub fn round_to(&self, scale: u32) -> Option<Decimal> {
        let text = self.as_text().map(str::trim);
        let Some(exact) = self.as_decimal().or_else(|| json::parse_decimal(text?)) else {
            let digits = text.map_or_else(|| self.digits(), Digits::parse);
            return digits?.at_scale(scale, true);
        };
        let mut rounded = exact.round_dp_with_strategy(scale, RoundingStrategy::MidpointAwayFromZero);
        rounded.rescale(scale);
        Some(rounded)
    }

    fn digits(&self) -> Option<Digits> {
        self.is_number().then(|| Digits::parse(&self.to_json())).flatten()
    }

    /// Returns the number, if it fits into a [`Decimal`] and can be used in calculations.
    pub fn as_decimal(&self) -> Option<Decimal> {
        match self {
            Self::Int(int) => Some(Decimal::from(*int)),
            Self::Decimal(decimal) => Some(*decimal),
            _ => None,
        }
    }

    /// Returns the boolean, if this is one.
    #[inline]
    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(value) = self { Some(*value) } else { None }
    }

    /// Returns the items, if this is a list.
    #[inline]
    pub fn as_list(&self) -> Option<&[Self]> {
        if let Self::List(list) = self { Some(list) } else { None }
    }

    /// Returns the entries, if this is a map.
    #[inline]
    pub fn as_map(&self) -> Option<&Entries> {
        if let Self::Map(map) = self { Some(map) } else { None }
    }

    /// Returns true if this is null.
    #[inline]
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns true for null, for an empty text or list, and for a map of such values: systems do not tell these apart.
    #[doc(hidden)]
    pub fn is_blank(&self) -> bool {
        match self {
            Self::Null => true,
            Self::Text(text) => text.is_empty(),
            Self::List(items) => items.is_empty(),
            Self::Map(entries) => entries.values().all(Self::is_blank),
            _ => false,
        }
    }

    /// Returns the name of its type, for people.
    pub fn kind_name(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Int(_) => "int",
            Self::Decimal(_) | Self::Digits(_) => "decimal",
            Self::Text(_) => "text",
            Self::List(_) => "list",
            Self::Map(_) => "map",
        }
    }

    /// Returns text unchanged and anything else as JSON, for ids, keys and sentences.
    pub fn to_plain_text(&self) -> String {
        match self {
            Self::Text(text) => text.to_string(),
            other => other.to_json(),
        }
    }

    /// Returns its JSON for use in messages, shortened to `chars` characters.
    pub fn preview(&self, chars: usize) -> String {
        let json = self.to_json();
        if json.chars().count() <= chars {
            return json;
        }
        json.chars().take(chars.saturating_sub(1)).chain(['…']).collect()
    }

    /// Returns its approximate size in memory, in bytes; limits use it.
    pub fn weight(&self) -> usize {
        let own = size_of::<Self>();
        match self {
            Self::Text(text) => own + heap_size(text),
            Self::Digits(text) => own + 16 + text.len(),
            Self::List(list) => own + 40 + list.iter().map(Self::weight).sum::<usize>(),
            Self::Map(map) => {
                own + 40 + map.iter().map(|(key, value)| 40 + heap_size(key) + value.weight()).sum::<usize>()
            }
            _ => own,
        }
    }

    /// Parses a text in JSON's format for numbers, without blanks around it.
    pub fn parse_number(text: &str) -> Option<Self> {
        let read = Self::from_json(text.as_bytes(), NUMBER_BYTES).ok()?;
        (read.is_number() && text.trim() == text).then_some(read)
    }

    /// Parses a decimal such as `12.50` or `1e3`; `None` if it cannot be represented exactly.
    pub fn parse_decimal(text: &str) -> Option<Decimal> {
        json::parse_decimal(text)
    }
}

/// Returns the first part of a dotted path, and the rest.
fn split_path(path: &str) -> (&str, Option<&str>) {
    path.bytes()
        .position(|byte| byte == b'.')
        .map_or((path, None), |dot| (&path[..dot], Some(&path[dot + 1..])))
}

/// Returns the bytes that a text allocates outside its own struct.
fn heap_size(text: &SmolStr) -> usize {
    if text.is_heap_allocated() { 16 + text.len() } else { 0 }
}

/// Numbers are equal if their values are: `1`, `1.0` and `1.00`.
impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Bool(a), Self::Bool(b)) => a == b,
            (Self::Int(a), Self::Int(b)) => a == b,
            (Self::Text(a), Self::Text(b)) => a == b,
            (Self::List(a), Self::List(b)) => Arc::ptr_eq(a, b) || a == b,
            (Self::Map(a), Self::Map(b)) => Arc::ptr_eq(a, b) || a == b,
            (Self::Int(_) | Self::Decimal(_), Self::Int(_) | Self::Decimal(_)) => {
                self.as_decimal() == other.as_decimal()
            }
            (Self::Digits(a), Self::Digits(b)) => a == b || Digits::parse(a) == Digits::parse(b),
            _ => false,
        }
    }
}

impl Eq for Value {}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text.into())
    }
}

impl From<Arc<str>> for Value {
    fn from(text: Arc<str>) -> Self {
        Self::Text(text.into())
    }
}

impl From<SmolStr> for Value {
    fn from(text: SmolStr) -> Self {
        Self::Text(text)
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i64> for Value {
    fn from(int: i64) -> Self {
        Self::Int(int)
    }
}

impl From<Decimal> for Value {
    fn from(decimal: Decimal) -> Self {
        Self::Decimal(decimal)
    }
}

impl From<Vec<Value>> for Value {
    fn from(items: Vec<Value>) -> Self {
        Self::List(Arc::new(items))
    }
}

/// Converts `serde_json` data. Doubles become the decimal that they are written as.
impl From<&serde_json::Value> for Value {
    fn from(value: &serde_json::Value) -> Self {
        match value {
            serde_json::Value::Null => Self::Null,
            serde_json::Value::Bool(value) => Self::Bool(*value),
            serde_json::Value::Number(number) => json::parse_number(&number.to_string()),
            serde_json::Value::String(text) => Self::from(text.as_str()),
            serde_json::Value::Array(items) => Self::list(items.iter().map(Self::from)),
            serde_json::Value::Object(entries) => {
                Self::map(entries.iter().map(|(k, v)| (k.as_str(), Self::from(v))))
            }
        }
    }
}

#[cfg(test)]
mod tests;
