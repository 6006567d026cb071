//! Finds, in the journal of a record, the values that a source or a period has overwritten.

use std::collections::BTreeMap;
use std::ops::Range;

use syncline_expr::subscription::IDS;
use syncline_model::decision::Change;
use syncline_model::ownership::root;
use syncline_model::people::sender;
use syncline_model::record::Record;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use super::likeness::is_same;
use super::paths::{look_up, split};
use crate::process::Process;

/// A value that the chosen writes have replaced.
#[derive(Debug, Clone, PartialEq)]
pub struct ReplacedValue {
    /// The value before them; `None` if the journal no longer has it.
    pub before: Option<Value>,
    /// The value that they left.
    pub written: Value,
}

/// Reads a record's journal, oldest entry first.
#[derive(Debug)]
pub struct UndoSearch<'p> {
    process: &'p Process,
    /// A source or a system; any writer if absent.
    source: Option<&'p str>,
    period: Range<Timestamp>,
    fields: Value,
    /// True if the first entry was read, so that a value which is absent was empty.
    is_whole: bool,
    found: BTreeMap<SmolStr, ReplacedValue>,
}

impl<'p> UndoSearch<'p> {
    /// Begins the search for what `source` has written in `period`.
    pub fn new(process: &'p Process, source: Option<&'p str>, period: Range<Timestamp>) -> Self {
        Self { process, source, period, fields: Value::Null, is_whole: false, found: BTreeMap::new() }
    }

    /// Takes the next entry. The values with which a record begins have overwritten nothing.
    pub fn add(&mut self, record: &Record) {
        let begins = record.changes.iter().any(|change| matches!(change, Change::Began { .. }));
        self.is_whole |= begins;
        for change in &record.changes {
            let (field, value, writer) = match change {
                Change::Assigned { field, value } => (field, value, &record.envelope.source),
                Change::Written { field, value, by, .. } => (field, value, by),
                Change::Spliced { field, at, removed, value } => {
                    self.fields.splice(field, *at, *removed, value);
                    continue;
                }
                Change::Migrated { fields, .. } => {
                    (self.fields, self.is_whole) = (fields.clone(), true);
                    continue;
                }
                _ => continue,
            };
            if !begins
                && root(field) != IDS
                && self.period.contains(&record.envelope.at)
                && self.is_chosen(writer)
            {
                self.note_write(field, value);
            }
            self.fields.set_path(field, value.clone());
        }
    }

    fn is_chosen(&self, writer: &str) -> bool {
        let to_system = |name| self.process.find_subscriber_of(name).map_or(name, |known| &*known.system);
        self.source.is_none_or(|source| to_system(source) == to_system(sender::system(writer)))
    }

    fn note_write(&mut self, field: &str, value: &Value) {
        let mut parts = split(self.process, field, &look_up(&self.fields, field));
        for gone in parts.values_mut() {
            *gone = Value::Null;
        }
        parts.extend(split(self.process, field, value));
        for (path, written) in parts {
            let before = self.fields.path(&path).cloned().or_else(|| self.is_whole.then_some(Value::Null));
            let is_sent = self.process.subscribers.iter().any(|known| known.is_sent(&path));
            if !is_sent || before.as_ref().is_some_and(|before| is_same(before, &written)) {
                continue;
            }
            // Another writer's edit in between is the value to go back to.
            let follows = |known: &&ReplacedValue| {
                before.as_ref().is_some_and(|before| is_same(before, &known.written))
            };
            let first = self.found.get(&path).filter(follows).map(|known| known.before.clone());
            self.found.insert(path, ReplacedValue { before: first.unwrap_or(before), written });
        }
    }

    /// Returns the replaced values that the record does not have again, by path, each with true if nobody has edited it since.
    pub fn finish(self) -> impl Iterator<Item = (SmolStr, ReplacedValue, bool)> {
        self.found.into_iter().filter_map(move |(path, replaced)| {
            let now = look_up(&self.fields, &path);
            let is_untouched = is_same(&now, &replaced.written);
            let is_back = replaced.before.as_ref().is_some_and(|before| is_same(before, &now));
            (!is_back).then_some((path, replaced, is_untouched))
        })
    }
}
