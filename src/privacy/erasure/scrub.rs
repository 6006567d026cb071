//! Computes the remains of data: all but a person. No I/O.

use std::collections::BTreeSet;

use syncline_actors::blob::BlobRef;
use syncline_actors::ownership::root;
use syncline_actors::process::personal::{ERASED, PersonalRules};
use syncline_actors::value::Value;

use super::person::PersonValues;
use super::walk::DataPart;

/// The names under which built-in processes keep who has acted. The audit trail stays, even if that is the person.
const ACTORS: [&str; 3] = ["by", "decided_by", "person"];

/// The names under which built-in processes keep the content of one message.
const CONTENTS: [&str; 3] = ["content", "data", "record"];

/// The members of a quarantined message that its sender has not written.
const LABELS: [&str; 8] = ["class", "content_type", "entity", "kind", "owner", "source", "subject", "type"];

const ERASED_MESSAGE: &str = "This message is for an erased record, and was erased with it. Handle it in its system, and discard it here";

/// Whole numbers from here on may be telephone or account numbers.
const LONG_NUMBER: u64 = 1_000_000;

/// The way in which the parts of one entity are erased.
#[derive(Clone, Copy)]
pub(super) enum Scrubber<'s> {
    /// The entity is the person's. Of its texts, only those stay that are values of fields which are not personal.
    Own { person: &'s PersonValues, rules: &'s PersonalRules, kept: &'s BTreeSet<String> },
    /// The entity only names the person. Everything else stays.
    Mentions(&'s PersonValues),
    /// The entity is a quarantined message for one of the person's entities. Only its sender, type and subject stay.
    Quarantined,
    /// The entity is a chunk of a file, or keeps the calls of one of the person's entities.
    File,
}

impl Scrubber<'_> {
    pub(super) fn scrub(self, part: DataPart<'_>) {
        match (self, part) {
            (Self::Mentions(person), DataPart::Evidence(evidence)) => {
                evidence.take_if(|evidence| person.is_named_in_bytes(&evidence.body.0));
            }
            (_, DataPart::Evidence(evidence)) => *evidence = None,
            (Self::File, _) => {}
            (Self::Quarantined, DataPart::Id(id)) => {
                if !LABELS.contains(&&**id)
                    && !["content", "drift", "headers", "message_id", "reason"].contains(&&**id)
                {
                    *id = ERASED.into();
                }
            }
            (Self::Quarantined, DataPart::Text(text)) => *text = ERASED_MESSAGE.into(),
            (Self::Quarantined, DataPart::Field(path, value)) => *value = keep_labels(path, value),
            (Self::Quarantined, DataPart::Data(value)) => *value = keep_labels("", value),
            (Self::Own { person, .. }, DataPart::Id(id)) if person.is_embedded_in(id) => *id = ERASED.into(),
            (Self::Own { .. }, DataPart::Text(text)) if !text.is_empty() => *text = ERASED.into(),
            (
                Self::Own { person, .. } | Self::Mentions(person),
                DataPart::Text(text) | DataPart::Id(text),
            ) => {
                if person.is_named_in(text) {
                    *text = ERASED.into();
                }
            }
            (Self::Mentions(person), DataPart::Field(path, value)) => {
                *value = clean_member(person, path, value, false);
            }
            (Self::Mentions(person), DataPart::Data(value)) => *value = remove_mentions(person, value, false),
            (Self::Own { person, rules, .. }, DataPart::Field(path, value)) => {
                let is_erased = |path: &str, leaf: &Value| {
                    rules.is_erased(path) || leaf.as_text().is_some_and(|text| person.is_embedded_in(text))
                };
                *value = erase_leaves(person, path, value, &is_erased);
            }
            (Self::Own { person, rules, kept }, DataPart::Data(value)) => {
                let is_erased = |path: &str, leaf: &Value| {
                    let text = leaf.to_plain_text();
                    if kept.contains(&text) {
                        return leaf.as_text().is_some_and(|text| person.is_embedded_in(text));
                    }
                    leaf.as_text().is_some()
                        || matches!(leaf, Value::Int(number) if number.unsigned_abs() >= LONG_NUMBER)
                        || person.has_part(&text)
                        || path.split('.').any(|name| rules.is_erased(name))
                };
                *value = erase_leaves(person, "", value, &is_erased);
            }
        }
    }
}

/// Empties all members of a quarantined message but its [`LABELS`]. Even the names in its content may be personal.
fn keep_labels(name: &str, value: &Value) -> Value {
    match value {
        _ if LABELS.contains(&name) => value.clone(),
        Value::Map(entries) if name.is_empty() => {
            Value::map(entries.iter().map(|(name, inner)| (name.clone(), keep_labels(name, inner))))
        }
        Value::Map(_) => Value::map::<&str>([]),
        Value::List(_) => Value::list([]),
        leaf => erase_leaf(leaf),
    }
}

/// The places of mentions on which no process acts.
pub(super) const IN_TEXTS: &str = "comments or reasons";
pub(super) const IN_REQUESTS: &str = "raw requests";

/// Returns the name of a part if [`Scrubber::Mentions`] would change it.
pub(super) fn locate_mention(person: &PersonValues, part: DataPart<'_>) -> Option<String> {
    let (is_named, place) = match part {
        DataPart::Field(path, value) => {
            let place = if path.is_empty() { "current data" } else { root(path) };
            (clean_member(person, path, value, false) != *value, place)
        }
        DataPart::Data(value) => (remove_mentions(person, value, false) != *value, "messages"),
        DataPart::Text(text) => (person.is_named_in(text), IN_TEXTS),
        DataPart::Id(id) => (person.is_named_in(id), "ids"),
        DataPart::Evidence(raw) => {
            (raw.as_ref().is_some_and(|raw| person.is_named_in_bytes(&raw.body.0)), IN_REQUESTS)
        }
    };
    is_named.then(|| place.to_owned())
}

fn join(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

/// Calls `see` for each text and number outside references to files. The items of a list have its path.
pub(super) fn visit_leaves(path: &str, value: &Value, see: &mut dyn FnMut(&str, &Value)) {
    match value {
        Value::Map(entries) if BlobRef::from_value(value).is_none() => {
            entries.iter().for_each(|(name, inner)| visit_leaves(&join(path, name), inner, see));
        }
        Value::List(items) => items.iter().for_each(|item| visit_leaves(path, item, see)),
        Value::Map(_) | Value::Null | Value::Bool(_) => {}
        leaf => see(path, leaf),
    }
}

fn erase_leaf(leaf: &Value) -> Value {
    match leaf.as_text() {
        Some("") => leaf.clone(),
        Some(_) => Value::from(ERASED),
        None => Value::Null,
    }
}

/// Erases the selected values, all references to files, and the members whose key names the person.
fn erase_leaves(
    person: &PersonValues,
    path: &str,
    value: &Value,
    is_erased: &dyn Fn(&str, &Value) -> bool,
) -> Value {
    match value {
        Value::Map(_) if BlobRef::from_value(value).is_some() => Value::Null,
        Value::Map(entries) => {
            let kept = entries.iter().filter(|(name, _)| !person.is_named_in(name));
            Value::map(kept.map(|(name, inner)| {
                (name.clone(), erase_leaves(person, &join(path, name), inner, is_erased))
            }))
        }
        Value::List(items) => {
            Value::list(items.iter().map(|item| erase_leaves(person, path, item, is_erased)))
        }
        leaf if is_erased(path, leaf) => erase_leaf(leaf),
        leaf => leaf.clone(),
    }
}

/// Erases the texts that name the person. Within a map that has one (`is_near`), their other values go too, such as the city.
fn remove_mentions(person: &PersonValues, value: &Value, is_near: bool) -> Value {
    match value {
        Value::Map(entries) => {
            let is_actor = |name: &str| ACTORS.contains(&name);
            let mut texts =
                entries.iter().filter(|(name, _)| !is_actor(name)).filter_map(|(_, inner)| inner.as_text());
            let is_near = is_near || texts.any(|text| person.is_named_in(text));
            Value::map(
                entries
                    .iter()
                    .filter(|(name, _)| !person.is_named_in(name))
                    .map(|(name, inner)| (name.clone(), clean_member(person, name, inner, is_near))),
            )
        }
        Value::List(items) => Value::list(items.iter().map(|item| remove_mentions(person, item, is_near))),
        Value::Text(text) if person.is_named_in(text) => {
            // Built-in processes read some of their texts as JSON.
            let json = Value::from_json(text.as_bytes(), text.len()).ok();
            let json = json.map(|json| remove_mentions(person, &json, false).to_json());
            json.filter(|json| !person.is_named_in(json)).map_or_else(|| Value::from(ERASED), Value::from)
        }
        Value::Text(text) if is_near && person.has_part(text) => Value::from(ERASED),
        other => other.clone(),
    }
}

/// Cleans a member of a map. A message about the person goes whole: it may have values that no field ever got.
fn clean_member(person: &PersonValues, name: &str, value: &Value, is_near: bool) -> Value {
    if ACTORS.contains(&name) && value.as_text().is_some() {
        return value.clone();
    }
    let clean = remove_mentions(person, value, is_near);
    if clean != *value && CONTENTS.contains(&name) {
        erase_leaves(person, "", value, &|_, _| true)
    } else {
        clean
    }
}
