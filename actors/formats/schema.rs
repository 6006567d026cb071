//! Schema compatibility: compares versions of message schemas and reports breaking changes.
//!
//! Supports a subset of [JSON Schema 2020-12](https://json-schema.org/draft/2020-12): `type`, `const`, `enum`, the limits of numbers, texts
//! and lists, `pattern`, `properties`, `required`, `additionalProperties`, `items`, and `$ref` into `$defs`. [`parse`] reads a schema and
//! lists its unsupported parts; [`compare`] lists what a reader with one schema would reject from a writer with another. The comparison is
//! sound: if it finds nothing, every document valid for the writer is valid for the reader. It is not complete: two equivalent patterns
//! written differently count as different.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;
use serde_json::Value as Json;

mod compare;
mod parse;

pub use compare::{BreakingChange, VersionPair, compare};
pub use parse::{UnsupportedPart, parse};

/// A schema, compiled for comparison.
#[derive(Debug, Clone, PartialEq)]
pub enum Schema {
    /// Every value is valid.
    Any,
    /// No value is valid.
    Never,
    /// A value is valid if it meets all these rules.
    Of(Box<SchemaRules>),
}

/// The rules of a schema.
#[derive(Debug, Clone, PartialEq)]
pub struct SchemaRules {
    /// Its place in its file, as a JSON pointer.
    pub at: String,
    /// The allowed types; all if the schema does not restrict them.
    pub types: BTreeSet<Type>,
    /// The only values allowed (`const`, `enum`).
    pub values: Option<Vec<Json>>,
    /// Known properties.
    pub properties: BTreeMap<String, Schema>,
    /// Required properties.
    pub required: BTreeSet<String>,
    /// The schema of unknown properties: [`Schema::Any`] for an open content model, [`Schema::Never`] for a closed one.
    pub rest: Schema,
    /// The schema of a list's items.
    pub items: Schema,
    /// The number of items in a list.
    pub count: Range<u64>,
    /// The length of a text in characters.
    pub length: Range<u64>,
    /// The range of a number.
    pub size: Range<Decimal>,
    /// The exclusive limits of a number (`exclusiveMinimum`, `exclusiveMaximum`).
    pub strict: Range<Decimal>,
    /// The number must be a multiple of this.
    pub multiple_of: Option<Decimal>,
    /// The text must match this pattern.
    pub pattern: Option<String>,
    /// True if the items of a list must differ.
    pub unique: bool,
}

/// A range; unbounded on a side without a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Range<T> {
    /// The minimum.
    pub min: Option<T>,
    /// The maximum.
    pub max: Option<T>,
}

impl<T> Default for Range<T> {
    fn default() -> Self {
        Self { min: None, max: None }
    }
}

/// The types of JSON, with integers separate: `number` is both [`Type::Integer`] and [`Type::Fraction`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Type {
    /// `null`.
    Null,
    /// `true` and `false`.
    Bool,
    /// Whole numbers.
    Integer,
    /// Numbers with a fraction.
    Fraction,
    /// Text.
    Text,
    /// A list.
    List,
    /// A map.
    Map,
}

impl Type {
    /// All types.
    pub const ALL: [Self; 7] =
        [Self::Null, Self::Bool, Self::Integer, Self::Fraction, Self::Text, Self::List, Self::Map];

    /// Returns the JSON Schema keyword for the type.
    pub fn word(self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool => "boolean",
            Self::Integer => "integer",
            Self::Fraction => "number",
            Self::Text => "string",
            Self::List => "array",
            Self::Map => "object",
        }
    }

    /// Returns the type of a value.
    pub fn of(value: &Json) -> Self {
        match value {
            Json::Null => Self::Null,
            Json::Bool(_) => Self::Bool,
            Json::Number(number) if to_decimal(number).is_some_and(|number| number.fract().is_zero()) => {
                Self::Integer
            }
            Json::Number(_) => Self::Fraction,
            Json::String(_) => Self::Text,
            Json::Array(_) => Self::List,
            Json::Object(_) => Self::Map,
        }
    }
}

impl SchemaRules {
    /// Creates rules that allow everything, for this place.
    pub fn none(at: &str) -> Self {
        Self {
            at: at.to_owned(),
            types: Type::ALL.into(),
            values: None,
            properties: BTreeMap::new(),
            required: BTreeSet::new(),
            rest: Schema::Any,
            items: Schema::Any,
            count: Range::default(),
            length: Range::default(),
            size: Range::default(),
            strict: Range::default(),
            multiple_of: None,
            pattern: None,
            unique: false,
        }
    }
}

impl Schema {
    /// Returns the rules, if there are any.
    pub fn rules(&self) -> Option<&SchemaRules> {
        if let Self::Of(rules) = self { Some(rules) } else { None }
    }

    /// Closes every content model, for senders that send only declared properties.
    #[must_use]
    pub fn forbid_undeclared(&self) -> Self {
        let Self::Of(rules) = self else { return self.clone() };
        let mut rules = rules.clone();
        if rules.rest == Self::Any {
            rules.rest = Self::Never;
        }
        rules.rest = rules.rest.forbid_undeclared();
        rules.items = rules.items.forbid_undeclared();
        rules.properties.values_mut().for_each(|property| *property = property.forbid_undeclared());
        Self::Of(rules)
    }
}

/// The required compatibility between versions of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a question of its own")]
pub struct Compatibility {
    /// True if documents valid under an older version must be valid under a newer one, because senders may be outdated.
    pub backward: bool,
    /// True if documents valid under a newer version must be valid under an older one, because readers may be outdated.
    pub forward: bool,
    /// True if this must hold between all versions, not only between successive ones.
    pub transitive: bool,
    /// True if senders are assumed to send only what their schema declares.
    pub declared_only: bool,
}

/// The compatibility modes, by their names in configurations.
pub const MODES: [(&str, Compatibility); 7] = {
    const fn mode(backward: bool, forward: bool, transitive: bool) -> Compatibility {
        Compatibility { backward, forward, transitive, declared_only: false }
    }
    [
        ("backward", mode(true, false, false)),
        ("forward", mode(false, true, false)),
        ("full", mode(true, true, false)),
        ("backward_transitive", mode(true, false, true)),
        ("forward_transitive", mode(false, true, true)),
        ("full_transitive", mode(true, true, true)),
        ("none", mode(false, false, false)),
    ]
};

/// An incompatibility between two versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The older version.
    pub older: String,
    /// The newer version.
    pub newer: String,
    /// True if the newer version rejects documents of the older one; false for the opposite.
    pub is_backward: bool,
    /// The rejected part.
    pub found: BreakingChange,
}

impl Finding {
    /// Describes who is affected.
    pub fn describe_affected(&self) -> String {
        let Self { older, newer, .. } = self;
        if self.is_backward {
            format!("a sender that still sends version {older} is refused by version {newer}")
        } else {
            format!("a reader that still expects version {older} refuses messages of version {newer}")
        }
    }
}

/// Returns everything between `versions`, given in order, that `mode` forbids. `exempt` lists properties that differ on purpose, such as
/// the version number, as pointers into the message. Versions in `lifted` are converted to a newer one before they are read, so they need
/// not be valid there.
pub fn check_compatibility(
    versions: &[(String, Schema)],
    mode: Compatibility,
    exempt: &[String],
    lifted: &BTreeSet<String>,
) -> Vec<Finding> {
    let view = |schema: &Schema| if mode.declared_only { schema.forbid_undeclared() } else { schema.clone() };
    let mut all = Vec::new();
    for (index, (newer, new)) in versions.iter().enumerate() {
        let from = if mode.transitive { 0 } else { index.saturating_sub(1) };
        for (older, old) in &versions[from..index] {
            let mut ask =
                |is_backward: bool, writer: &Schema, reader: &Schema, sides: VersionPair<'_>| {
                    all.extend(compare(&view(writer), reader, sides, exempt).into_iter().map(|found| {
                        Finding { older: older.clone(), newer: newer.clone(), is_backward, found }
                    }));
                };
            if mode.backward && !lifted.contains(older) {
                ask(true, old, new, VersionPair { writer: older, reader: newer, reader_is_newer: true });
            }
            if mode.forward {
                ask(false, new, old, VersionPair { writer: newer, reader: older, reader_is_newer: false });
            }
        }
    }
    all
}

/// Compares version names as people do: `9`, `v10` and `2026-11` by their numbers, everything else as text. Never returns `Equal` for two
/// different names.
pub fn compare_versions(a: &str, b: &str) -> std::cmp::Ordering {
    split_version(a).cmp(&split_version(b)).then_with(|| a.cmp(b))
}

/// Returns version names in order.
pub fn sort_versions<'v>(versions: impl IntoIterator<Item = &'v String>) -> Vec<&'v str> {
    let mut all: Vec<&str> = versions.into_iter().map(String::as_str).collect();
    all.sort_by(|a, b| compare_versions(a, b));
    all
}

/// A part of a version name. Numbers come before words, as in `2` and `beta`.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum VersionPart<'v> {
    /// The number of its digits, and the digits: so it may be of any length.
    Number(usize, &'v str),
    Word(&'v str),
}

/// Splits a version name into numbers and words. A `v` before a number says nothing.
fn split_version(version: &str) -> Vec<VersionPart<'_>> {
    let mut found = Vec::new();
    for piece in version.split(|c: char| !c.is_alphanumeric()) {
        let mut rest = piece;
        while let Some(first) = rest.chars().next() {
            let is_number = first.is_ascii_digit();
            let end = rest.find(|c: char| c.is_ascii_digit() != is_number).unwrap_or(rest.len());
            let (part, after) = rest.split_at(end);
            rest = after;
            if is_number {
                let digits = part.trim_start_matches('0');
                found.push(VersionPart::Number(digits.len(), digits));
            } else if after.is_empty() || !part.eq_ignore_ascii_case("v") {
                found.push(VersionPart::Word(part));
            }
        }
    }
    found
}

fn to_decimal(number: &serde_json::Number) -> Option<Decimal> {
    syncline_model::value::Value::parse_decimal(&number.to_string())
}

#[cfg(test)]
mod tests;
