//! Compares the records of the systems with the entities, field by field.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;

use crate::sandbox::Sandbox;

/// An entity as read from the node.
#[derive(Debug)]
pub(super) struct EntitySample {
    pub(super) id: EntityId,
    pub(super) state: String,
    pub(super) fields: Value,
    /// Number of messages waiting in its mailbox.
    pub(super) waiting: u64,
    /// Values that must be masked but that the API shows in full.
    pub(super) shown: Vec<String>,
}

impl EntitySample {
    pub(super) fn key(&self) -> &str {
        self.id.key()
    }

    /// Returns the field at a path; null if there is none.
    pub(super) fn field(&self, path: &str) -> Value {
        self.fields.path(path).cloned().unwrap_or_default()
    }

    pub(super) fn text(&self, path: &str) -> String {
        self.field(path).to_plain_text()
    }
}

type SystemRecords = BTreeMap<&'static str, BTreeMap<String, Value>>;

/// The comparison of one kind: the number of fields, and the differences.
#[derive(Debug, Default)]
pub(super) struct KindComparison {
    pub(super) fields: u64,
    pub(super) wrong: Vec<String>,
}

/// The records of all systems, and the mistakes found in them.
#[derive(Debug)]
pub(super) struct SystemsAudit {
    held: BTreeMap<&'static str, SystemRecords>,
    /// By kind of entity.
    pub(super) compared: BTreeMap<String, KindComparison>,
}

impl SystemsAudit {
    pub(super) fn new(sandbox: &Sandbox) -> Self {
        Self {
            held: Sandbox::list_all_systems().map(|system| (system, sandbox.list_records(system))).collect(),
            compared: BTreeMap::new(),
        }
    }

    /// Returns a record of a system, if it exists.
    pub(super) fn record(&self, system: &str, kind: &str, key: &str) -> Option<Value> {
        self.held.get(system)?.get(kind)?.get(key).cloned()
    }

    /// Returns all records of one kind in a system.
    pub(super) fn records(&self, system: &str, kind: &str) -> impl Iterator<Item = &Value> {
        self.held.get(system).and_then(|held| held.get(kind)).into_iter().flat_map(BTreeMap::values)
    }

    /// Counts a comparison, and reports it if it failed.
    pub(super) fn check(&mut self, seen: &EntitySample, what: &str, holds: bool, detail: &str) {
        let compared = self.compared.entry(seen.id.kind().to_owned()).or_default();
        compared.fields += 1;
        if !holds {
            compared.wrong.push(format!("{} ({}) {what}: {detail}", seen.id, seen.state));
        }
    }

    /// Checks that a record has these values, by path. An empty path is the record itself.
    pub(super) fn check_record(
        &mut self,
        seen: &EntitySample,
        system: &str,
        kind: &str,
        key: &str,
        fields: &[(&str, Value)],
    ) {
        let what = format!("{system} {kind} {key}");
        let Some(record) = self.record(system, kind, key) else {
            return self.check(seen, &what, false, "is not there");
        };
        for (path, want) in fields {
            let found = if path.is_empty() { Some(&record) } else { record.path(path) };
            let found = found.cloned().unwrap_or_default();
            let detail = format!("entity {}, system {}", want.to_json(), found.to_json());
            self.check(seen, format!("{what} {path}").trim_end(), is_equal(want, &found), &detail);
        }
    }
}

/// Compares two values. Numbers are equal if their amounts are, even if a system writes them as text.
fn is_equal(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::List(one), Value::List(other)) => {
            one.len() == other.len() && one.iter().zip(other.iter()).all(|(one, other)| is_equal(one, other))
        }
        (Value::Map(one), Value::Map(other)) => {
            one.len() == other.len()
                && one.iter().all(|(key, one)| other.get(key).is_some_and(|other| is_equal(one, other)))
        }
        (Value::Text(_) | Value::Null | Value::Bool(_), _) => one == other,
        _ => match (one.as_decimal(), to_decimal(other)) {
            (Some(one), Some(other)) => one == other,
            _ => one == other,
        },
    }
}

fn to_decimal(value: &Value) -> Option<Decimal> {
    value.as_text().map_or_else(|| value.as_decimal(), Value::parse_decimal)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_equal_by_what_they_are_worth_and_texts_as_they_are_written() {
        let decimal = |text| Value::Decimal(Value::parse_decimal(text).unwrap());
        assert!(
            is_equal(&decimal("1.50"), &Value::from("1.5")) && is_equal(&Value::Int(2), &decimal("2.00"))
        );
        assert!(!is_equal(&Value::from("1.50"), &Value::from("1.5")));
        assert!(!is_equal(&decimal("1.50"), &Value::Null));
        let line = |price| Value::list([Value::map([("price", price)])]);
        assert!(is_equal(&line(decimal("3")), &line(Value::from("3.00"))));
        assert!(!is_equal(&line(decimal("3")), &line(Value::from("3.01"))));
    }
}
