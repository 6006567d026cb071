//! Recognizes the same record in several systems, by the `match` rules of a process (record linkage).
//!
//! [`group::group`] links what is certain and reports what is doubtful. [`plan`] turns that into the rows of a first sync, and [`index`]
//! has the texts by which a single new record finds its candidates in the store.

pub mod group;
pub mod index;
mod normalize;
pub mod plan;
mod profile;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::subscription::IDS;
use syncline_model::document::{Item, Spanned, suggest};
use syncline_model::ownership::root;
use syncline_model::value::Value;

use crate::process::{Field, FieldKind};
use normalize::Normalization;
pub use profile::MatchProfile;
pub use syncline_model::builtin::{RECORD_LIST, RECORD_SYNC};

/// The time between two comparisons of ids, unless the process sets another.
const COMPARE_IDS: Duration = Duration::from_hours(24);

/// The rules of a process, the strongest first.
#[derive(Debug, Clone, Default)]
pub struct MatchRules {
    /// The fields that the rules compare.
    fields: Vec<(String, Normalization)>,
    same: Vec<SameRule>,
    /// The field with the record's name.
    name: Option<String>,
    /// True if similar names are suggested.
    suggests: bool,
}

/// A rule by which equal values link records.
#[derive(Debug, Clone)]
struct SameRule {
    /// Its name for people: `name and billing.postal_code`.
    label: String,
    /// Positions in [`MatchRules::fields`]; empty for the stored key.
    fields: Vec<usize>,
    /// True if a record has one such value, and nobody else has it: different ones mean different records.
    identifies: bool,
}

/// A record of a system, or an entity.
#[derive(Debug, Clone, PartialEq)]
pub struct MatchMember {
    /// The system; `None` for an entity.
    pub system: Option<Arc<str>>,
    /// The id in that system, or the entity's key.
    pub id: String,
    /// The record, or the entity's fields.
    pub record: Value,
}

impl MatchMember {
    /// Returns the systems that have it, each with its id there.
    pub fn list_ids(&self) -> Vec<(&str, String)> {
        match &self.system {
            Some(system) => vec![(system, self.id.clone())],
            None => list_ids(&self.record).collect(),
        }
    }

    /// Returns true if it is archived, deleted or left out. It may then be linked, but is not created elsewhere.
    pub fn is_archived(&self) -> bool {
        ["archived", "deleted"].iter().any(|field| self.record.get(field) == Some(&Value::Bool(true)))
            || self.find_exclusion().is_some()
    }

    /// Returns the reason for which its connector leaves it out.
    pub fn find_exclusion(&self) -> Option<&str> {
        self.system.as_ref().and(self.record.get("left_out")?.as_text())
    }

    /// Returns true if another record has replaced it.
    pub fn is_merged(&self) -> bool {
        self.record.get("merged_into").and_then(to_text).is_some()
    }

    /// Converts it to `{system, id, record}`.
    pub fn to_value(&self) -> Value {
        Value::map([
            ("system", self.system.clone().map_or(Value::Null, Value::from)),
            ("id", Value::from(&*self.id)),
            ("record", self.record.clone()),
        ])
    }

    /// Reads the result of [`Self::to_value`].
    pub fn from_value(value: &Value) -> Option<Self> {
        Some(Self {
            system: value.get("system")?.as_text().map(Arc::from),
            id: value.get("id")?.as_text()?.to_owned(),
            record: value.get("record")?.clone(),
        })
    }
}

/// Returns the ids in the fields of an entity, by system.
pub fn list_ids(fields: &Value) -> impl Iterator<Item = (&str, String)> {
    let ids = fields.get(IDS).and_then(Value::as_map).into_iter().flatten();
    ids.filter_map(|(system, id)| Some((system.as_str(), to_text(id)?)))
}

/// Returns a text or a number as text, unless it is empty.
pub fn to_text(value: &Value) -> Option<String> {
    let is_scalar = value.is_number() || value.as_text().is_some_and(|text| !text.trim().is_empty());
    is_scalar.then(|| value.to_plain_text())
}

impl MatchRules {
    /// Returns the dotted paths of the fields that the rules compare, the record's name first.
    pub fn list_compared(&self) -> Vec<&str> {
        let mut paths: Vec<_> = self.fields.iter().map(|(path, _)| path.as_str()).collect();
        paths.sort_by_key(|path| (Some(*path) != self.name.as_deref(), *path));
        paths.dedup();
        paths
    }

    /// Returns true if a system's record may hold the key of its entity.
    pub fn has_key(&self) -> bool {
        self.same.iter().any(|rule| rule.fields.is_empty())
    }

    fn add_same(&mut self, paths: &[String], how: Normalization) {
        let mut fields = Vec::new();
        for (place, path) in paths.iter().enumerate() {
            // Only a name has a legal form: `1234 AB` is a postal code.
            let how = if how == Normalization::Name && place > 0 { Normalization::Code } else { how };
            fields.push(self.fields.len());
            self.fields.push((path.clone(), how));
        }
        if how == Normalization::Name && self.name.is_none() {
            self.name = paths.first().cloned();
        }
        let identifies = how == Normalization::Code && paths.len() == 1;
        self.same.push(SameRule { label: paths.join(" and "), fields, identifies });
    }

    fn parse_rule(&mut self, item: &Item<'_>, declared: &BTreeMap<String, Field>) -> Option<()> {
        const FIX: &str = "write `key`, `{same: tax_id, as: code}` or `{similar: name}`";
        if item.node().as_map().is_none() {
            let word = item.text()?.value;
            if word == "key" {
                self.same.push(SameRule { label: word, fields: Vec::new(), identifies: false });
            } else {
                item.refuse(format!("`{word}` is not a rule"), FIX);
            }
            return Some(());
        }
        let mut fields = item.fields()?;
        let same = match fields.optional("same") {
            Some(same) if same.node().as_list().is_some() => {
                same.list()?.iter().filter_map(Item::text).collect()
            }
            same => Vec::from_iter(same.and_then(|same| same.text())),
        };
        let similar = fields.optional_text("similar");
        let how = fields.optional_choice("as", &Normalization::WORDS);
        fields.finish();
        same.iter().chain(&similar).for_each(|path| check_path(item, path, declared));
        match (similar, how) {
            (None, how) if !same.is_empty() => {
                let paths: Vec<_> = same.into_iter().map(|path| path.value).collect();
                self.add_same(&paths, how.map_or(Normalization::Text, |how| how.value));
            }
            (Some(_), _) if self.suggests => item.refuse("there is one `similar` rule already", "delete one"),
            (Some(path), None) if same.is_empty() => (self.name, self.suggests) = (Some(path.value), true),
            _ => item.refuse("a rule has `same` with an optional `as`, or `similar` alone", FIX),
        }
        Some(())
    }
}

fn check_path(item: &Item<'_>, path: &Spanned<String>, declared: &BTreeMap<String, Field>) {
    let (name, reader) = (root(&path.value), item.reader());
    let Some(field) = declared.get(name) else {
        let near = suggest(name, declared.keys().map(String::as_str));
        let fix =
            near.map_or_else(|| "add it to `fields`".to_owned(), |near| format!("did you mean `{near}`?"));
        return path.refuse(reader, format!("there is no field `{name}`"), fix);
    };
    let is_member = name != path.value;
    let fits = match field.kind {
        FieldKind::Any => true,
        FieldKind::Map => is_member,
        FieldKind::Text | FieldKind::Number => !is_member,
        _ => false,
    };
    if !fits {
        let message = format!("`{}` is not a text or a number", path.value);
        path.refuse(reader, message, "name such a field, or the member of a map: `billing.postal_code`");
    }
}

/// Parses `match`. Mistakes go to the item's reader.
pub(crate) fn parse(
    item: &Item<'_>,
    declared: &BTreeMap<String, Field>,
    is_record: bool,
) -> Option<Arc<MatchRules>> {
    if !is_record || !declared.contains_key(IDS) {
        item.refuse(
            "only master data with ids is matched",
            "write `record: true`, and add the field `ids: map`",
        );
    }
    let mut rules = MatchRules::default();
    for rule in item.list()? {
        rules.parse_rule(&rule, declared);
    }
    Some(Arc::new(rules))
}

/// Parses `compare_ids`; `None` for never.
pub(crate) fn parse_interval(item: Option<Item<'_>>) -> Option<Duration> {
    let Some(item) = item else { return Some(COMPARE_IDS) };
    if item.text()?.value == "never" {
        return None;
    }
    let interval = item.duration()?.value;
    if interval < Duration::from_mins(1) {
        item.refuse("each comparison reads all records of every system", "write `1m` or more, or `never`");
    }
    Some(interval)
}

#[cfg(test)]
mod tests;
