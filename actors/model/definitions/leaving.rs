//! Keeps from a central system all that is not declared to leave its region.
//!
//! Only text can name a person, so numbers, amounts, days and booleans always leave. A field is named by the end of its path, so
//! `address.country` is the country of every address.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::DataType;
use crate::value::Value;

/// The fields with text that may be sent to a central system.
#[derive(Debug, Clone, Default)]
pub struct LeavingFields(Arc<[String]>);

impl LeavingFields {
    /// Creates the list from the ends of paths.
    pub fn new(fields: impl IntoIterator<Item = String>) -> Self {
        Self(fields.into_iter().collect())
    }

    fn has(&self, path: &str) -> bool {
        self.0.iter().any(|field| path.strip_suffix(field).is_some_and(|rest| rest.ends_with('.')))
    }

    /// Returns a value that fits `kind` without the text that may not leave. An optional member is dropped. A required one becomes
    /// `withheld` with the nearest `reference`, so that two customers do not get one name. O(size).
    pub fn withhold_others(&self, kind: &DataType, value: &Value) -> Value {
        self.filter(kind, value, "", "")
    }

    fn filter(&self, kind: &DataType, value: &Value, path: &str, reference: &str) -> Value {
        match kind {
            _ if self.has(path) => value.clone(),
            DataType::Text => Value::from(format!("withheld {reference}").trim_end()),
            DataType::Map => Value::map::<&str>([]),
            DataType::Any => Value::Null,
            DataType::List(item) => {
                let items = value.as_list().unwrap_or_default().iter();
                Value::list(items.map(|one| self.filter(item, one, path, reference)))
            }
            DataType::Shape(shape) => {
                let own = value.get("reference").filter(|_| self.has(&format!("{path}.reference")));
                let reference = own.and_then(Value::as_text).unwrap_or(reference);
                Value::map(shape.iter().filter_map(|(name, member)| {
                    let (inner, path) = (value.get(name)?, format!("{path}.{name}"));
                    let is_dropped = member.is_optional && is_textual(&member.kind) && !self.has(&path);
                    (!is_dropped).then(|| (name.as_str(), self.filter(&member.kind, inner, &path, reference)))
                }))
            }
            DataType::Number | DataType::Bool | DataType::Date | DataType::Money | DataType::Price => {
                value.clone()
            }
        }
    }

    /// Adds the path of each field with text in `kind` to `sent` or `withheld`.
    pub fn sort_fields(&self, kind: &DataType, sent: &mut BTreeSet<String>, withheld: &mut BTreeSet<String>) {
        self.visit(kind, "", false, &mut |path, leaves| {
            // The last two names tell fields apart, and are how people declare them.
            let end = path.rmatch_indices('.').nth(1).map_or(0, |(at, _)| at);
            (if leaves { &mut *sent } else { &mut *withheld }).insert(path[end + 1..].to_owned());
        });
    }

    /// Returns true if one of the fields is in `kind`.
    pub fn concerns(&self, kind: &DataType) -> bool {
        let mut is_found = false;
        self.visit(kind, "", false, &mut |_, leaves| is_found |= leaves);
        is_found
    }

    fn visit(&self, kind: &DataType, path: &str, leaves: bool, note: &mut impl FnMut(&str, bool)) {
        let leaves = leaves || self.has(path);
        match kind {
            DataType::List(item) => self.visit(item, path, leaves, note),
            DataType::Shape(shape) => {
                for (name, member) in shape.iter() {
                    self.visit(&member.kind, &format!("{path}.{name}"), leaves, note);
                }
            }
            _ if is_textual(kind) && !path.is_empty() => note(path, leaves),
            _ => {}
        }
    }
}

fn is_textual(kind: &DataType) -> bool {
    match kind {
        DataType::List(item) => is_textual(item),
        kind => matches!(kind, DataType::Text | DataType::Map | DataType::Any),
    }
}
