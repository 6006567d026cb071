//! Declared types, and the conversion of values to them.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::definitions::suggest_among;
use crate::money::MoneyAmount;
use crate::value::{Entries, SmolStr, Value};

/// The declared type of a field, a message's data, or an operation's input or result.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum DataType {
    /// Any value.
    #[default]
    Any,
    /// Text, including ids.
    Text,
    /// An exact decimal or integer.
    Number,
    /// True or false.
    Bool,
    /// A day, as `2026-12-31`.
    Date,
    /// An amount with a currency and that currency's decimals.
    Money,
    /// An amount with a currency and any decimals.
    Price,
    /// A map with any members.
    Map,
    /// A list of items of one type.
    List(Arc<DataType>),
    /// A map with these members and no others.
    Shape(Arc<ShapeMembers>),
}

/// The members of a map, by name.
pub type ShapeMembers = BTreeMap<SmolStr, ShapeMember>;

/// A member of a shape.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShapeMember {
    /// Its type.
    pub kind: DataType,
    /// True if it may be absent. Null counts as absent.
    pub is_optional: bool,
}

/// The place where a value does not fit its type, and the reason. It contains no part of the value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Misfit {
    /// The path in the value, e.g. `lines[2].net`; empty for the whole.
    pub path: String,
    /// The reason.
    pub reason: String,
}

impl Misfit {
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self { path: String::new(), reason: reason.into() }
    }

    /// Puts a member's name, or an index in brackets, in front of the path.
    #[must_use]
    pub fn below(self, part: &str) -> Self {
        let dot = if self.path.is_empty() || self.path.starts_with('[') { "" } else { "." };
        Self { path: format!("{part}{dot}{}", self.path), ..self }
    }
}

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() {
            f.write_str(&self.reason)
        } else {
            write!(f, "`{}`: {}", self.path, self.reason)
        }
    }
}

impl DataType {
    /// Converts a value to this type, if that loses nothing: a number becomes text, text that is a JSON number or money (`119.00 EUR`)
    /// becomes that, and optional members that are null are dropped. Parts that fit as they are stay shared with `value`. O(size).
    ///
    /// # Errors
    /// The first part that does not fit.
    pub fn fit(&self, value: &Value) -> Result<Value, Misfit> {
        Ok(self.convert(value)?.unwrap_or_else(|| value.clone()))
    }

    /// Returns `None` if the value fits as it is.
    fn convert(&self, value: &Value) -> Result<Option<Value>, Misfit> {
        match (self, value) {
            (Self::Any, _)
            | (Self::Text, Value::Text(_))
            | (Self::Bool, Value::Bool(_))
            | (Self::Map, Value::Map(_)) => Ok(None),
            (Self::Number, _) if value.is_number() => Ok(None),
            (Self::Text, _) if value.is_number() => Ok(Some(Value::from(value.to_plain_text()))),
            (Self::Number, Value::Text(text)) => Value::parse_number(text)
                .map(Some)
                .ok_or_else(|| Misfit::new("the text is not a number such as 12.50")),
            (Self::Date, Value::Text(text)) => {
                let is_date = text.len() == 10 && text.parse::<jiff::civil::Date>().is_ok();
                if is_date { Ok(None) } else { Err(Misfit::new("the text is not a date such as 2026-12-31")) }
            }
            (Self::Money | Self::Price, Value::Map(_)) if MoneyAmount::is_written_exactly(value) => Ok(None),
            (Self::Money, Value::Map(_) | Value::Text(_)) => {
                let exact = read_money(value)?.exact().map_err(|error| Misfit::new(error.to_string()))?;
                Ok(Some(exact.into()))
            }
            (Self::Price, Value::Map(_) | Value::Text(_)) => Ok(Some(read_money(value)?.into())),
            (Self::List(kind), Value::List(_)) if **kind == Self::Any => Ok(None),
            (Self::List(kind), Value::List(items)) => convert_list(kind, items),
            (Self::Shape(shape), Value::Map(entries)) => convert_shape(shape, entries),
            (Self::Shape(_), Value::Null) => self.fit(&Value::Map(Arc::default())).map(Some),
            _ => Err(self.report_other(Self::of(value).as_ref())),
        }
    }

    /// Adds the members that only `other` has, at any depth, as optional ones.
    pub(super) fn allow_members_of(&mut self, other: &Self) {
        match (self, other) {
            (Self::List(own), Self::List(other)) => Arc::make_mut(own).allow_members_of(other),
            (Self::Shape(own), Self::Shape(other)) if **own != **other => {
                for (name, member) in other.iter() {
                    Arc::make_mut(own)
                        .entry(name.clone())
                        .and_modify(|own| own.kind.allow_members_of(&member.kind))
                        .or_insert_with(|| ShapeMember { kind: member.kind.clone(), is_optional: true });
                }
            }
            _ => {}
        }
    }

    /// Returns the plain type of a value; `None` for null.
    pub fn of(value: &Value) -> Option<Self> {
        Some(match value {
            Value::Null => return None,
            Value::Bool(_) => Self::Bool,
            Value::Int(_) | Value::Decimal(_) | Value::Digits(_) => Self::Number,
            Value::Text(_) => Self::Text,
            Value::List(_) => Self::List(Arc::default()),
            Value::Map(_) => MoneyAmount::from_value(value).map_or(Self::Map, |_| Self::Price),
        })
    }

    /// Returns the type of the part at a path of members.
    ///
    /// # Errors
    /// The first member that the type does not have.
    pub fn find_part<S: AsRef<str>>(&self, path: &[S]) -> Result<&Self, Misfit> {
        let Some((name, rest)) = path.split_first() else { return Ok(self) };
        let name = name.as_ref();
        let part = match (self, name) {
            (Self::Any | Self::Map, _) => &Self::Any,
            (Self::Money | Self::Price, "amount") => &Self::Number,
            (Self::Money | Self::Price, "currency") => &Self::Text,
            (Self::Shape(shape), _) => &shape.get(name).ok_or_else(|| report_unknown(shape, name))?.kind,
            _ => return Err(Misfit::new(format!("it is {}, which has no `{name}`", self.describe()))),
        };
        part.find_part(rest).map_err(|misfit| misfit.below(name))
    }

    /// Describes a value of this type, with its article.
    pub fn describe(&self) -> &'static str {
        match self {
            Self::Any => "anything",
            Self::Text => "text",
            Self::Number => "a number",
            Self::Bool => "true or false",
            Self::Date => "a date",
            Self::Money | Self::Price => "money",
            Self::Map | Self::Shape(_) => "a map",
            Self::List(_) => "a list",
        }
    }

    pub(super) fn report_other(&self, given: Option<&Self>) -> Misfit {
        let fix = match (self, given) {
            (Self::Money, Some(Self::Number)) => ": write `money(amount, currency)`",
            (Self::Price, Some(Self::Number)) => ": write `price(amount, currency)`",
            (Self::Number, Some(Self::Money | Self::Price)) => ": take its `.amount`",
            _ => "",
        };
        Misfit::new(format!(
            "it must be {}, and is {}{fix}",
            self.describe(),
            given.map_or("null", Self::describe)
        ))
    }
}

fn read_money(value: &Value) -> Result<MoneyAmount, Misfit> {
    let wrong = || Misfit::new("it is not money, such as `119.00 EUR` or `{amount: 119.00, currency: EUR}`");
    let Value::Map(map) = value else {
        return value.as_text().and_then(MoneyAmount::parse).ok_or_else(wrong);
    };
    let amount = map.get("amount").and_then(|amount| DataType::Number.fit(amount).ok()?.as_decimal());
    match (amount, map.get("currency").and_then(Value::as_text)) {
        (Some(amount), Some(currency)) if map.len() == 2 => {
            MoneyAmount::new(amount, currency).map_err(|error| Misfit::new(error.to_string()))
        }
        _ => Err(wrong()),
    }
}

fn convert_list(kind: &DataType, items: &[Value]) -> Result<Option<Value>, Misfit> {
    let mut changed: Option<Vec<Value>> = None;
    for (index, item) in items.iter().enumerate() {
        if let Some(item) = kind.convert(item).map_err(|misfit| misfit.below(&format!("[{index}]")))? {
            changed.get_or_insert_with(|| items.to_vec())[index] = item;
        }
    }
    Ok(changed.map(Value::from))
}

fn convert_shape(shape: &ShapeMembers, entries: &Entries) -> Result<Option<Value>, Misfit> {
    // A misspelt member also leaves the right one missing, and is the better thing to report.
    let find_unknown =
        || entries.keys().find(|name| !shape.contains_key(*name)).map(|name| report_unknown(shape, name));
    let refuse = |misfit: Misfit, name: &str| find_unknown().unwrap_or_else(|| misfit.below(name));
    // Both are sorted by name, so one pass pairs them.
    let (mut given, mut changed) = (entries.iter().peekable(), None::<Entries>);
    for (name, member) in shape {
        match given.next_if(|(key, _)| *key == name).map(|(_, value)| value) {
            None if member.is_optional => {}
            Some(Value::Null) if member.is_optional => {
                changed.get_or_insert_with(|| entries.clone()).remove(name);
            }
            None | Some(Value::Null) => return Err(refuse(Misfit::new("it is missing"), name)),
            Some(value) => {
                if let Some(value) = member.kind.convert(value).map_err(|misfit| refuse(misfit, name))? {
                    changed.get_or_insert_with(|| entries.clone()).insert(name.clone(), value);
                }
            }
        }
    }
    match given.next() {
        Some((name, _)) => Err(report_unknown(shape, name)),
        None => Ok(changed.map(|entries| Value::Map(Arc::new(entries)))),
    }
}

pub(super) fn report_unknown(shape: &ShapeMembers, name: &str) -> Misfit {
    let fix = suggest_among(name, shape.keys().map(SmolStr::as_str));
    Misfit::new(format!("its type has no such member; {fix}")).below(name)
}
