//! Converts the types of rules to and from values. `serde` cannot do it: the serialized form of a [`Value`] is the stored one, which does
//! not describe itself.
//!
//! `#[derive(Data)]` takes a struct, which is a map, or an enum without data, which is a word in snake case. Null counts as absent, and
//! members that a struct does not name are ignored. The options in `#[data(…)]` are:
//!
//! | option | absent is read as | is written |
//! | --- | --- | --- |
//! | none | `None`, or else an error | unless it is `None` |
//! | `null` | the same | always, `None` as null |
//! | `default` | its default | always |
//! | `sparse` | its default | unless it is its default |
//!
//! `name = "…"` gives a member or a variant another name.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use jiff::civil::Date;
use rust_decimal::Decimal;
pub(crate) use syncline_model::definitions::Misfit;
use syncline_model::time::Timestamp;
pub(crate) use syncline_model::value::SmolStr as Text;
use syncline_model::value::{Entries, Value};

/// A type that a value can hold.
pub(crate) trait Data: Sized {
    /// Reads it. The error has no part of the value.
    fn decode(value: &Value) -> Result<Self, Misfit>;

    /// Writes it.
    fn encode(&self) -> Value;
}

/// A struct or an enum with the names of its members or variants.
pub(crate) trait Named {
    /// The names in the data.
    const NAMES: &'static [&'static str];
}

/// An enum without data.
pub(crate) trait Word: Named + Copy {
    /// Returns the variant with this name.
    fn parse(word: &str) -> Option<Self>;

    /// Returns its name.
    fn word(self) -> &'static str;
}

/// An enum of inputs. A variant has no data, one value with all of it, or its members.
pub(crate) trait Incoming: Named + Sized {
    /// Reads the variant with this name, if there is one.
    fn decode(name: &str, value: &Value) -> Result<Option<Self>, Misfit>;
}

/// An enum of calls, with variants as in [`Incoming`]. A letter names its receiver, which the file knows as `item`, in the first of two
/// values or in a member with `#[data(receiver)]`.
pub(crate) trait Outgoing: Named {
    /// Writes it.
    fn encode(&self) -> EncodedCall;
}

/// A call as values.
#[derive(Debug)]
pub(crate) struct EncodedCall {
    pub(crate) name: &'static str,
    pub(crate) receiver: Value,
    pub(crate) input: Value,
}

/// A map whose members `T` names in part. The others pass through unchanged, and writing it back copies nothing.
#[derive(Debug, Clone)]
pub(crate) struct Kept<T> {
    value: Value,
    typed: T,
}

impl<T: Data + Named> Kept<T> {
    /// Returns the whole map.
    pub(crate) fn as_value(&self) -> &Value {
        &self.value
    }

    /// Changes members that `T` names.
    pub(crate) fn edit<R>(&mut self, change: impl FnOnce(&mut T) -> R) -> R {
        let result = change(&mut self.typed);
        let mut members = self.value.as_map().cloned().unwrap_or_default();
        members.retain(|name, _| !T::NAMES.contains(&name.as_str()));
        if let Value::Map(own) = self.typed.encode() {
            members.extend(Arc::unwrap_or_clone(own));
        }
        self.value = Value::Map(Arc::new(members));
        result
    }
}

impl<T> Deref for Kept<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.typed
    }
}

impl<T> PartialEq for Kept<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Data> Data for Kept<T> {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        Ok(Self { typed: T::decode(value)?, value: value.clone() })
    }

    fn encode(&self) -> Value {
        self.value.clone()
    }
}

/// Builds the map of a struct.
#[derive(Default)]
pub(crate) struct MemberWriter(Entries);

impl MemberWriter {
    pub(crate) fn put_null(mut self, name: &'static str, member: &impl Data) -> Self {
        self.0.insert(Text::new_static(name), member.encode());
        self
    }

    pub(crate) fn put_member(mut self, name: &'static str, member: &impl Data) -> Self {
        let value = member.encode();
        if !value.is_null() {
            self.0.insert(Text::new_static(name), value);
        }
        self
    }

    pub(crate) fn put_sparse<T: Data + Default + PartialEq>(self, name: &'static str, member: &T) -> Self {
        if *member == T::default() { self } else { self.put_member(name, member) }
    }

    pub(crate) fn finish(self) -> Value {
        Value::Map(Arc::new(self.0))
    }
}

pub(super) fn expect(wanted: &str, value: &Value) -> Misfit {
    Misfit { path: String::new(), reason: format!("it must be {wanted}, and is {}", value.kind_name()) }
}

pub(crate) fn require_map(value: &Value) -> Result<(), Misfit> {
    if matches!(value, Value::Map(_) | Value::Null) { Ok(()) } else { Err(expect("a map", value)) }
}

/// Returns the members of a map, each at the place that `locate` gives its name. An absent one is null.
pub(crate) fn find_members<const N: usize>(
    map: &Value,
    locate: impl Fn(&str) -> Option<usize>,
) -> [&Value; N] {
    let mut found = [&Value::Null; N];
    for (name, member) in map.as_map().into_iter().flatten() {
        if let Some(place) = locate(name) {
            found[place] = member;
        }
    }
    found
}

pub(crate) fn decode_member<T: Data>(member: &Value, name: &str) -> Result<T, Misfit> {
    T::decode(member).map_err(|misfit| misfit.below(name))
}

pub(crate) fn decode_word<W: Word>(value: &Value) -> Result<W, Misfit> {
    value
        .as_text()
        .and_then(W::parse)
        .ok_or_else(|| expect(&format!("one of {}", W::NAMES.join(", ")), value))
}

/// Implements [`Data`] for a type without parts.
macro_rules! plain_data {
    ($kind:ty, $wanted:literal, |$value:ident| $decode:expr, |$own:ident| $encode:expr) => {
        impl Data for $kind {
            fn decode($value: &Value) -> Result<Self, Misfit> {
                $decode.ok_or_else(|| expect($wanted, $value))
            }

            fn encode(&self) -> Value {
                let $own = self;
                $encode
            }
        }
    };
}

plain_data!((), "anything", |value| Some(()), |_own| Value::Null);
plain_data!(Value, "anything", |value| Some(value.clone()), |own| own.clone());
plain_data!(bool, "true or false", |value| value.as_bool(), |own| Value::Bool(*own));
plain_data!(i64, "a whole number", |value| value.as_int(), |own| Value::Int(*own));
plain_data!(Decimal, "a number", |value| value.as_decimal(), |own| Value::Decimal(*own));
plain_data!(Text, "text", |value| to_text(value), |own| Value::Text(own.clone()));
plain_data!(Date, "a date", |value| value.as_text().and_then(|text| text.parse().ok()), |own| own
    .to_string()
    .into());
plain_data!(Timestamp, "a time", |value| value.as_text().and_then(Timestamp::parse_date), |own| own
    .to_string()
    .into());

/// Takes a number too, as declared types do.
fn to_text(value: &Value) -> Option<Text> {
    if let Value::Text(text) = value {
        return Some(text.clone());
    }
    value.is_number().then(|| value.to_plain_text().into())
}

impl<T: Data> Data for Option<T> {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        if value.is_null() { Ok(None) } else { T::decode(value).map(Some) }
    }

    fn encode(&self) -> Value {
        self.as_ref().map_or(Value::Null, T::encode)
    }
}

impl<T: Data> Data for Vec<T> {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        let items = value.as_list().ok_or_else(|| expect("a list", value))?.iter().enumerate();
        items
            .map(|(place, item)| T::decode(item).map_err(|misfit| misfit.below(&format!("[{place}]"))))
            .collect()
    }

    fn encode(&self) -> Value {
        Value::list(self.iter().map(T::encode))
    }
}

impl<T: Data> Data for BTreeMap<Text, T> {
    fn decode(value: &Value) -> Result<Self, Misfit> {
        let entries = value.as_map().ok_or_else(|| expect("a map", value))?.iter();
        entries.map(|(key, entry)| Ok((key.clone(), T::decode(entry)?))).collect()
    }

    fn encode(&self) -> Value {
        Value::map(self.iter().map(|(key, entry)| (key.clone(), entry.encode())))
    }
}
