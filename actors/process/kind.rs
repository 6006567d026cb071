//! Types of fields, and conversion of values to them.

use syncline_expr::ValueType;
use syncline_model::definitions::{DataType, Misfit};
use syncline_model::value::Value;

use super::Process;

/// The type of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldKind {
    /// Text, including ids.
    Text,
    /// An exact decimal or integer.
    Number,
    /// True or false.
    Bool,
    /// A list.
    List,
    /// A map.
    Map,
    /// Any value.
    Any,
}

/// The reason why a field does not accept a value. Contains no part of the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TypeMismatch {
    /// The value has another type.
    #[error("it holds {}, not {got}", .expected.describe())]
    Kind {
        /// The field's type.
        expected: FieldKind,
        /// The value's type, in words.
        got: &'static str,
    },
    /// The path leads into a field that has no parts.
    #[error("it holds {}, so it can only be written as a whole", .0.describe())]
    Part(FieldKind),
}

impl FieldKind {
    /// Converts a value to this type. Null is always accepted. Numbers become text digit by digit, and text in JSON number format becomes a
    /// number, because ids often arrive as numbers and amounts as text.
    ///
    /// # Errors
    /// [`TypeMismatch::Kind`] if the value has any other type.
    pub fn fit(self, value: Value) -> Result<Value, TypeMismatch> {
        let fits = match (self, &value) {
            (Self::Any, _)
            | (_, Value::Null)
            | (Self::Text, Value::Text(_))
            | (Self::Number, Value::Int(_) | Value::Decimal(_) | Value::Digits(_))
            | (Self::Bool, Value::Bool(_))
            | (Self::List, Value::List(_))
            | (Self::Map, Value::Map(_)) => return Ok(value),
            (Self::Text, Value::Int(_) | Value::Decimal(_) | Value::Digits(_)) => {
                Some(Value::from(value.to_plain_text()))
            }
            (Self::Number, Value::Text(text)) => Value::parse_number(text),
            _ => None,
        };
        let got = match value {
            Value::Text(_) => "text",
            Value::Int(_) | Value::Decimal(_) | Value::Digits(_) => "a number",
            Value::Bool(_) => "true or false",
            Value::List(_) => "a list",
            Value::Map(_) => "a map",
            Value::Null => "nothing",
        };
        fits.ok_or(TypeMismatch::Kind { expected: self, got })
    }

    /// Returns the type of a value; [`FieldKind::Any`] for null.
    pub fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::Any,
            Value::Bool(_) => Self::Bool,
            Value::Int(_) | Value::Decimal(_) | Value::Digits(_) => Self::Number,
            Value::Text(_) => Self::Text,
            Value::List(_) => Self::List,
            Value::Map(_) => Self::Map,
        }
    }

    /// Returns the word for it in definitions.
    pub fn word(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Number => "number",
            Self::Bool => "bool",
            Self::List => "list",
            Self::Map => "map",
            Self::Any => "any",
        }
    }

    /// Returns the type that expressions know a field of this kind by.
    pub fn value_type(self) -> ValueType {
        match self {
            Self::Text => ValueType::Text,
            Self::Number => ValueType::Number,
            Self::Bool => ValueType::Bool,
            Self::List => ValueType::List,
            Self::Map => ValueType::Map,
            Self::Any => ValueType::Any,
        }
    }

    /// Describes a value of this type, with its article.
    pub fn describe(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Number => "a number",
            Self::Bool => "true or false",
            Self::List => "a list",
            Self::Map => "a map",
            Self::Any => "anything",
        }
    }
}

impl From<&DataType> for FieldKind {
    fn from(kind: &DataType) -> Self {
        match kind {
            DataType::Any => Self::Any,
            DataType::Text | DataType::Date => Self::Text,
            DataType::Number => Self::Number,
            DataType::Bool => Self::Bool,
            DataType::List(_) => Self::List,
            DataType::Money | DataType::Price | DataType::Map | DataType::Shape(_) => Self::Map,
        }
    }
}

impl Process {
    /// Converts a value to the exact type of the field at a dotted path; `None` if the field declares none. Null is always accepted.
    pub fn fit_declared(&self, path: &str, value: &Value) -> Option<Result<Value, Misfit>> {
        let mut parts = path.split('.');
        let declared = self.fields.get(parts.next()?)?.declared.as_ref()?;
        let parts: Vec<&str> = parts.collect();
        if let Some((_, within)) = parts.split_last()
            && matches!(declared.find_part(within), Ok(DataType::Money | DataType::Price))
        {
            return Some(Err(Misfit {
                path: String::new(),
                reason: "money can only be written as a whole: set its field to a value such as `119.00 EUR`"
                    .to_owned(),
            }));
        }
        Some(
            declared
                .find_part(&parts)
                .and_then(|kind| if value.is_null() { Ok(Value::Null) } else { kind.fit(value) }),
        )
    }

    /// Converts a value to the type of the field at a dotted path, as [`FieldKind::fit`] does. Costs one look-up.
    ///
    /// # Errors
    /// [`TypeMismatch`] if the declared type does not accept it.
    pub fn fit(&self, path: &str, value: Value) -> Result<Value, TypeMismatch> {
        let (root, part) = path.split_once('.').map_or((path, None), |(root, part)| (root, Some(part)));
        match self.fields.get(root).map_or(FieldKind::Any, |field| field.kind) {
            FieldKind::Any => Ok(value),
            FieldKind::Map if part.is_some() => Ok(value),
            kind if part.is_some() => Err(TypeMismatch::Part(kind)),
            kind => kind.fit(value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_of_another_kind_is_kept_only_if_nothing_of_it_is_lost() {
        let read = |json: &str| Value::from_json(json.as_bytes(), 100).expect("it is JSON");
        for (kind, given, kept) in [
            (FieldKind::Number, "12.50", Some("12.50")),
            (FieldKind::Number, "\"12.50\"", Some("12.50")),
            (FieldKind::Number, "\"-7\"", Some("-7")),
            (FieldKind::Number, "\"abc\"", None),
            (FieldKind::Number, "\"007\"", None),
            (FieldKind::Number, "\"1e3\"", Some("1000")),
            (
                FieldKind::Number,
                "\"2.8421709430404012345678901234567e-14\"",
                Some("2.8421709430404012345678901234567e-14"),
            ),
            (FieldKind::Number, "\" 5\"", None),
            (FieldKind::Number, "\"\"", None),
            (FieldKind::Number, "\"true\"", None),
            (FieldKind::Number, "true", None),
            (FieldKind::Number, "null", Some("null")),
            (FieldKind::Text, "4711", Some("\"4711\"")),
            (FieldKind::Text, "1.10", Some("\"1.10\"")),
            (FieldKind::Text, "false", None),
            (FieldKind::Text, "[\"a\"]", None),
            (FieldKind::Bool, "\"true\"", None),
            (FieldKind::List, "{}", None),
            (FieldKind::Map, "[]", None),
            (FieldKind::Any, "[1]", Some("[1]")),
        ] {
            let found = kind.fit(read(given)).ok().map(|value| value.to_json());
            assert_eq!(found.as_deref(), kept, "{given} for {kind:?}");
        }
    }

    #[test]
    fn a_misfit_names_both_types_and_not_the_value() {
        let error = FieldKind::Number.fit(Value::from("secret")).expect_err("it is not a number");
        assert_eq!(error.to_string(), "it holds a number, not text");
    }
}
