//! Values during an evaluation.
//!
//! Business data is borrowed as it is, not converted. Beside it there are types that only expressions know: times, durations, bytes. They
//! become data when the expression ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::SignedDuration;
use syncline_model::budget::take_bytes;
use syncline_model::value::{Entries, SmolStr, Value};

use super::fault::EvalFault;
use super::time::{Time, write_duration};
use crate::trace;

/// Approximate bytes per item of a list or map, in addition to its text.
pub(super) const ITEM: usize = size_of::<Value>() + 16;

/// The result of a part of an expression.
pub(super) type EvalResult<'a> = Result<Val<'a>, EvalFault>;

/// A value during an evaluation.
#[derive(Debug, Clone)]
pub(super) enum Val<'a> {
    /// Data that was there before.
    Lent(&'a Value),
    /// Data that the expression has made.
    Made(Value),
    /// A point in time.
    Time(Time),
    /// The time between two points.
    Duration(SignedDuration),
    /// Bytes that may be no text.
    Bytes(Arc<[u8]>),
    /// The name of a type.
    Type(&'static str),
    /// An optional value: the result of `a.?b`.
    Optional(Option<Arc<Val<'a>>>),
    /// A list with an item that is not data.
    List(Arc<Vec<Val<'a>>>),
    /// A map with a key that is not text or a value that is not data.
    Map(Arc<BTreeMap<MapKey, Val<'a>>>),
}

/// A key of a map that an expression writes. Keys of data are always text.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MapKey {
    Bool(bool),
    Int(i64),
    Text(SmolStr),
}

impl MapKey {
    /// Returns a value as a key; `None` if it cannot be one.
    pub(super) fn of(value: &Val<'_>) -> Option<Self> {
        let data = value.data()?;
        match data {
            Value::Bool(value) => Some(Self::Bool(*value)),
            Value::Text(text) => Some(Self::Text(text.clone())),
            _ => data.as_int().map(Self::Int),
        }
    }

    fn into_value(self) -> Value {
        match self {
            Self::Bool(value) => Value::Bool(value),
            Self::Int(int) => Value::Int(int),
            Self::Text(text) => Value::Text(text),
        }
    }

    pub(super) fn into_text(self) -> SmolStr {
        if let Self::Text(text) = self { text } else { self.into_value().to_plain_text().into() }
    }
}

impl From<MapKey> for Val<'_> {
    fn from(key: MapKey) -> Self {
        Self::Made(key.into_value())
    }
}

impl<'a> Val<'a> {
    /// Creates text. The caller has charged the budget for it.
    pub(super) fn text(text: impl Into<SmolStr>) -> Self {
        Self::Made(Value::Text(text.into()))
    }

    /// Returns the value as business data, unless it is of a type that only expressions know.
    pub(super) fn data(&self) -> Option<&Value> {
        match self {
            Self::Lent(value) => Some(value),
            Self::Made(value) => Some(value),
            _ => None,
        }
    }

    pub(super) fn as_text(&self) -> Option<&str> {
        self.data().and_then(Value::as_text)
    }

    pub(super) fn is_null(&self) -> bool {
        match self {
            Self::Optional(inner) => inner.as_ref().is_none_or(|inner| inner.is_null()),
            other => other.data().is_some_and(Value::is_null),
        }
    }

    /// Returns the name of its type, for people.
    pub(super) fn kind_name(&self) -> &'static str {
        match self {
            Self::Lent(value) => value.kind_name(),
            Self::Made(value) => value.kind_name(),
            Self::Time(_) => "time",
            Self::Duration(_) => "duration",
            Self::Bytes(_) => "bytes",
            Self::Type(_) => "type",
            Self::Optional(_) => "optional",
            Self::List(_) => "list",
            Self::Map(_) => "map",
        }
    }

    /// Returns the name that CEL gives its type.
    pub(super) fn type_name(&self) -> &'static str {
        match self.data() {
            Some(Value::Null) => "null_type",
            Some(Value::Bool(_)) => "bool",
            Some(Value::Int(_)) => "int",
            Some(Value::Decimal(_) | Value::Digits(_)) => "double",
            Some(Value::Text(_)) => "string",
            Some(Value::List(_)) => "list",
            Some(Value::Map(_)) => "map",
            None => match self {
                Self::Time(_) => "google.protobuf.Timestamp",
                Self::Duration(_) => "google.protobuf.Duration",
                Self::Optional(_) => "optional_type",
                other => other.kind_name(),
            },
        }
    }

    /// Converts it to data. Times become RFC 3339, durations seconds with an `s`.
    pub(super) fn into_value(self) -> Result<Value, EvalFault> {
        Ok(match self {
            Self::Lent(value) => value.clone(),
            Self::Made(value) => value,
            Self::Time(time) => Value::from(time.to_string()),
            Self::Duration(duration) => Value::from(write_duration(duration)),
            Self::Type(name) => Value::from(name),
            Self::Optional(None) => Value::Null,
            Self::Optional(Some(inner)) => Self::clone(&inner).into_value()?,
            Self::Bytes(_) => {
                return Err(EvalFault::wrong(
                    "bytes are not business data: write `base64_encode(…)`, or `string(…)` if they are text",
                ));
            }
            Self::List(items) => {
                Value::from(items.iter().cloned().map(Self::into_value).collect::<Result<Vec<_>, _>>()?)
            }
            Self::Map(entries) => {
                let entry = |(key, value): (&MapKey, &Self)| {
                    Ok((key.clone().into_text(), value.clone().into_value()?))
                };
                Value::Map(Arc::new(entries.iter().map(entry).collect::<Result<Entries, EvalFault>>()?))
            }
        })
    }

    /// Returns true for maps.
    pub(super) fn is_map(&self) -> bool {
        matches!(self, Self::Map(_)) || self.data().is_some_and(|data| data.as_map().is_some())
    }

    /// Returns the value of a key; `None` if it is absent or this is not a map.
    pub(super) fn member(&self, name: &str) -> Option<Self> {
        self.find_member(name, false)
    }

    fn find_member(&self, name: &str, is_computed: bool) -> Option<Self> {
        match self {
            Self::Lent(value) => trace::get_member(value, name, is_computed).map(Self::Lent),
            Self::Made(value) => trace::get_member(value, name, is_computed).cloned().map(Self::Made),
            Self::Map(entries) => entries.get(&MapKey::Text(name.into())).cloned(),
            _ => None,
        }
    }

    /// Returns an item of a list or the value of a key; `None` if there is none.
    pub(super) fn item(&self, key: &Val<'_>) -> Option<Self> {
        if let Self::Map(entries) = self {
            return entries.get(&MapKey::of(key)?).cloned();
        }
        if let Some(name) = key.as_text() {
            return self.find_member(name, true);
        }
        let index = usize::try_from(key.data()?.as_int()?).ok()?;
        match self {
            Self::Lent(value) => value.as_list()?.get(index).map(Self::Lent),
            Self::Made(value) => value.as_list()?.get(index).cloned().map(Self::Made),
            Self::List(items) => items.get(index).cloned(),
            _ => None,
        }
    }

    /// Returns the items of a list, or the keys of a map; `None` for anything else.
    pub(super) fn elements(&self) -> Option<Elements<'a>> {
        let keys = |entries: &Entries| {
            Elements::Own(Arc::new(entries.keys().map(|key| Self::text(key.clone())).collect()))
        };
        match self {
            Self::Lent(Value::List(items)) => Some(Elements::Lent(items)),
            Self::Made(Value::List(items)) => Some(Elements::Made(items.clone())),
            Self::Lent(Value::Map(entries)) | Self::Made(Value::Map(entries)) => Some(keys(entries)),
            Self::List(items) => Some(Elements::Own(items.clone())),
            Self::Map(entries) => {
                let keys = entries.keys().cloned().map(Self::from);
                Some(Elements::Own(Arc::new(keys.collect())))
            }
            _ => None,
        }
    }

    /// Returns the items of a list; `None` for anything else, also for a map.
    pub(super) fn items(&self) -> Option<Elements<'a>> {
        if self.is_map() { None } else { self.elements() }
    }

    /// Returns the number of items or entries.
    pub(super) fn len(&self) -> Option<usize> {
        match self {
            Self::List(items) => Some(items.len()),
            Self::Map(entries) => Some(entries.len()),
            other => match other.data()? {
                Value::List(items) => Some(items.len()),
                Value::Map(entries) => Some(entries.len()),
                _ => None,
            },
        }
    }
}

/// The elements of a list or map, without a copy of all of them where possible.
pub(super) enum Elements<'a> {
    Lent(&'a [Value]),
    Made(Arc<Vec<Value>>),
    Own(Arc<Vec<Val<'a>>>),
}

impl<'a> Elements<'a> {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Lent(items) => items.len(),
            Self::Made(items) => items.len(),
            Self::Own(items) => items.len(),
        }
    }

    pub(super) fn get(&self, index: usize) -> Val<'a> {
        match self {
            Self::Lent(items) => Val::Lent(&items[index]),
            Self::Made(items) => Val::Made(items[index].clone()),
            Self::Own(items) => items[index].clone(),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Val<'a>> {
        (0..self.len()).map(|index| self.get(index))
    }
}

/// A list under construction: data as long as every item is.
#[derive(Default)]
pub(super) struct ListBuilder<'a> {
    data: Vec<Value>,
    mixed: Vec<Val<'a>>,
}

impl<'a> ListBuilder<'a> {
    /// Adds an item and charges the budget for it.
    pub(super) fn push(&mut self, item: Val<'a>) -> Result<(), EvalFault> {
        charge_item(&item)?;
        match item {
            Val::Lent(value) if self.mixed.is_empty() => self.data.push(value.clone()),
            Val::Made(value) if self.mixed.is_empty() => self.data.push(value),
            other => {
                self.mixed.extend(self.data.drain(..).map(Val::Made));
                self.mixed.push(other);
            }
        }
        Ok(())
    }

    pub(super) fn finish(self) -> Val<'a> {
        if self.mixed.is_empty() {
            Val::Made(Value::from(self.data))
        } else {
            Val::List(Arc::new(self.mixed))
        }
    }
}

/// A map under construction: data as long as all keys are text and all values data.
#[derive(Default)]
pub(super) struct MapBuilder<'a> {
    data: Entries,
    mixed: BTreeMap<MapKey, Val<'a>>,
}

impl<'a> MapBuilder<'a> {
    /// Adds an entry and charges the budget for it. Returns false if the map had that key.
    pub(super) fn insert(&mut self, key: MapKey, value: Val<'a>) -> Result<bool, EvalFault> {
        charge_item(&value)?;
        Ok(match (key, value) {
            (MapKey::Text(key), Val::Lent(value)) if self.mixed.is_empty() => {
                self.data.insert(key, value.clone()).is_none()
            }
            (MapKey::Text(key), Val::Made(value)) if self.mixed.is_empty() => {
                self.data.insert(key, value).is_none()
            }
            (key, value) => {
                let data = std::mem::take(&mut self.data).into_iter();
                self.mixed.extend(data.map(|(key, value)| (MapKey::Text(key), Val::Made(value))));
                self.mixed.insert(key, value).is_none()
            }
        })
    }

    pub(super) fn finish(self) -> Val<'a> {
        if self.mixed.is_empty() {
            Val::Made(Value::Map(Arc::new(self.data)))
        } else {
            Val::Map(Arc::new(self.mixed))
        }
    }
}

/// Charges the budget for an item that is put into a list or map. Its text counts although it is shared: the result may be written out.
fn charge_item(item: &Val<'_>) -> Result<(), EvalFault> {
    reserve(ITEM + item.as_text().map_or(0, str::len))
}

/// Charges the budget for a text or list that is about to be created.
pub(super) fn reserve(bytes: usize) -> Result<(), EvalFault> {
    if take_bytes(bytes) { Ok(()) } else { Err(EvalFault::Spent) }
}

/// Creates a text from another of about the same length.
pub(super) fn map_text<'a>(text: &str, make: impl FnOnce(&str) -> String) -> EvalResult<'a> {
    reserve(text.len())?;
    Ok(Val::text(make(text)))
}
