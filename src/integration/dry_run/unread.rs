//! Finds the members of a system's documents that have values, and that no expression has read.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use syncline_expr::trace::{ITEMS, ReadLog, ValueKinds};
use syncline_model::envelope::Envelope;
use syncline_model::money::MoneyAmount;
use syncline_model::value::Value;

/// A member that a system sends, and that nothing reads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct UnreadMember {
    /// The operation and the steps whose answer has it.
    pub answer: String,
    /// Its path in that answer, with `*` for the items of a list.
    pub member: String,
    /// How often it had a value.
    pub count: usize,
}

/// The use that mappings have made of some documents.
#[derive(Default)]
pub(super) struct MemberUse {
    /// The names that were read within each member, by its stream and its path.
    read: BTreeMap<(String, String), BTreeSet<String>>,
    /// The names and values in the resulting messages. A part that is passed on whole is used without being read.
    passed: BTreeSet<(String, String)>,
}

impl MemberUse {
    pub(super) fn add_reads(&mut self, log: &ReadLog) {
        for document in &log.documents {
            let mut paths = vec![String::new()];
            for member in &document.members[1..] {
                let outer = paths[member.parent].clone();
                paths.push(join_path(&outer, &member.name));
                self.read
                    .entry((document.stream.to_string(), outer))
                    .or_default()
                    .insert(member.name.to_string());
            }
        }
    }

    pub(super) fn add_messages(&mut self, messages: &[Envelope]) {
        let mut open: Vec<_> = messages.iter().filter_map(|message| message.body.data()).collect();
        while let Some(value) = open.pop() {
            open.extend(value.as_list().unwrap_or_default());
            for (name, member) in value.as_map().into_iter().flat_map(|members| members.iter()) {
                self.passed.insert((name.to_string(), member.to_json()));
                open.push(member);
            }
        }
    }

    pub(super) fn list_unread(&self, log: &ReadLog) -> Vec<UnreadMember> {
        let mut counts = BTreeMap::<_, usize>::new();
        for document in &log.documents {
            self.keep_used(&document.stream, "", &document.body, &mut |member| {
                *counts.entry((document.stream.to_string(), member)).or_default() += 1;
            });
        }
        counts.into_iter().map(|((answer, member), count)| UnreadMember { answer, member, count }).collect()
    }

    /// Returns a value without its unused members, and passes the paths of those with a value to `see`. A map of which nothing was read
    /// by name was taken whole. Names such as `__typename` are the protocol's own.
    pub(super) fn keep_used(
        &self,
        stream: &str,
        path: &str,
        value: &Value,
        see: &mut dyn FnMut(String),
    ) -> Value {
        match (value, self.read.get(&(stream.to_owned(), path.to_owned()))) {
            (Value::List(items), Some(_)) => {
                let path = join_path(path, ITEMS);
                Value::list(items.iter().map(|item| self.keep_used(stream, &path, item, see)))
            }
            (Value::Map(members), Some(read)) if MoneyAmount::from_value(value).is_none() => {
                let mut kept = Vec::new();
                for (name, member) in members.iter() {
                    let path = join_path(path, name);
                    if read.contains(name.as_str()) {
                        kept.push((name.clone(), self.keep_used(stream, &path, member, see)));
                    } else if self.passed.contains(&(name.to_string(), member.to_json())) {
                        kept.push((name.clone(), member.clone()));
                    } else if has_value(member) && !name.starts_with("__") {
                        see(path);
                    }
                }
                Value::map(kept)
            }
            _ => value.clone(),
        }
    }
}

/// Systems also write false, zero and `"0.00"` for nothing.
fn has_value(value: &Value) -> bool {
    match value {
        Value::Map(members) => members.values().any(has_value),
        Value::List(items) => items.iter().any(has_value),
        Value::Text(text) if Value::parse_decimal(text).is_some_and(|number| number.is_zero()) => false,
        _ => ValueKinds::of(value) != ValueKinds::EMPTY,
    }
}

pub(super) fn join_path(outer: &str, name: &str) -> String {
    if outer.is_empty() { name.to_owned() } else { format!("{outer}.{name}") }
}
