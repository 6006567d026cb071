//! The search index: the texts by which people find a record, e.g. an invoice number or a customer's name.
//!
//! A text is stored as its words in lower case, once for each word with which a search may begin: "Acme Tools Berlin" as `acme tools
//! berlin`, `tools berlin acme` and `berlin acme tools`. So one look-up by prefix finds it by any of its words. Letters and digits are
//! separate words: `INV-70065`, `INV 70065` and `inv70065` are the same. An amount, and a member such as an email address, is stored once,
//! and found only from its beginning.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::decision::Change;
use crate::entity::{State, apply};
use crate::id::EntityId;
use crate::money::MoneyAmount;
use crate::ownership::root;
use crate::record::Record;
use crate::value::Value;

/// Maximum length of a text in the index, in bytes; the rest of a longer one is not searched.
const TEXT_MAX: usize = 96;

/// Maximum number of words of one text with which a search may begin.
const BEGINNINGS_MAX: usize = 8;

/// Minimum length of such a word, in characters, except for the first one.
const BEGINNING_MIN: usize = 2;

/// Maximum number of entries of one record.
pub const ENTRIES_MAX: usize = 64;

/// A text in the search index.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexEntry {
    /// Words in lower case, separated by spaces.
    pub text: String,
    /// The field that holds it, as a dotted path; empty for the record's own key.
    pub field: String,
}

/// Computes further texts of the index from an entity's state, for the program's own look-ups. They begin with `#`, so no search of a
/// person finds them.
pub trait DeriveTexts: std::fmt::Debug + Send + Sync {
    /// Returns a text that changes whenever the same state would give other texts.
    fn describe(&self) -> String;
    /// Returns the texts of an entity that has begun.
    fn derive(&self, entity: &EntityId, state: &State) -> Vec<String>;
}

/// The fields of a process that can be searched, and the texts that are derived from its states.
#[derive(Debug, Clone, Default)]
pub struct SearchFields(BTreeSet<Arc<str>>, Option<Arc<dyn DeriveTexts>>);

impl PartialEq for SearchFields {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0 && self.describe_derived() == other.describe_derived()
    }
}

impl Eq for SearchFields {}

impl SearchFields {
    /// Creates the set of these fields.
    pub fn new(fields: impl IntoIterator<Item = Arc<str>>) -> Self {
        Self(fields.into_iter().collect(), None)
    }

    /// Adds texts that are derived from an entity's state.
    #[must_use]
    pub fn with_derived(self, derived: Arc<dyn DeriveTexts>) -> Self {
        Self(self.0, Some(derived))
    }

    /// Returns [`DeriveTexts::describe`], if texts are derived.
    pub fn describe_derived(&self) -> Option<String> {
        self.1.as_ref().map(|derived| derived.describe())
    }

    /// Returns all entries of an entity, sorted: those of its fields, and the derived ones.
    pub fn list_all(&self, entity: &EntityId, state: &State) -> Vec<IndexEntry> {
        if !state.has_begun() {
            return Vec::new();
        }
        let mut entries =
            if self.0.is_empty() { Vec::new() } else { self.list_entries(entity, &state.fields) };
        let derived = self.1.iter().flat_map(|derived| derived.derive(entity, state));
        entries.extend(derived.map(|text| IndexEntry { text, field: String::new() }));
        entries.sort();
        entries.dedup();
        entries
    }

    /// Returns true if nothing can be searched.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty() && self.1.is_none()
    }

    /// Returns the names of the fields, in order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|field| &**field)
    }

    /// Returns the entries of a record with these fields, sorted; at most [`ENTRIES_MAX`].
    pub fn list_entries(&self, entity: &EntityId, fields: &Value) -> Vec<IndexEntry> {
        let mut found = BTreeSet::new();
        add_text(entity.key(), "", &mut found);
        for field in &self.0 {
            let Some(value) = fields.path(field) else { continue };
            match MoneyAmount::from_value(value) {
                Some(money) => {
                    let text = money.to_string();
                    add_whole(
                        text.trim_end_matches(money.currency()),
                        &format!("{field}.amount"),
                        &mut found,
                    );
                }
                None if field.contains('.') => {
                    add_whole(value.as_text().unwrap_or_default(), field, &mut found);
                }
                None => add_value(value, field, &mut found),
            }
        }
        found.into_iter().collect()
    }

    fn is_searched(&self, change: &Change) -> bool {
        match change {
            Change::Assigned { field, .. }
            | Change::Spliced { field, .. }
            | Change::Written { field, .. } => self.0.iter().any(|own| root(own) == root(field)),
            Change::Began { .. } | Change::Migrated { .. } => true,
            _ => false,
        }
    }

    /// Returns the index entries of an entity after `record`, if they differ from those of `state`, the state before it.
    pub fn list_changed(&self, state: &State, record: &Record) -> Option<Vec<IndexEntry>> {
        if let Some(derived) = &self.1 {
            let (entity, mut after) = (&record.envelope.subject, state.clone());
            record
                .changes
                .iter()
                .for_each(|change| apply(&mut after, change, record.seq, record.envelope.at));
            if state.has_begun()
                && !record.changes.iter().any(|change| self.is_searched(change))
                && derived.derive(entity, state) == derived.derive(entity, &after)
            {
                return None;
            }
            let entries = self.list_all(entity, &after);
            return (entries != self.list_all(entity, state)).then_some(entries);
        }
        let mut changes = record.changes.iter().filter(|change| self.is_searched(change)).peekable();
        changes.peek()?;
        let mut after = State { fields: state.fields.clone(), version: state.version, ..State::default() };
        changes.for_each(|change| apply(&mut after, change, record.seq, record.envelope.at));
        let entity = &record.envelope.subject;
        let entries = self.list_entries(entity, &after.fields);
        (!state.has_begun() || entries != self.list_entries(entity, &state.fields)).then_some(entries)
    }
}

/// Adds the texts and numbers in a field: its own, or those directly in its list or map.
fn add_value(value: &Value, field: &str, found: &mut BTreeSet<IndexEntry>) {
    let mut add = |value: &Value, field: &str| {
        if value.as_text().is_some() || value.is_number() {
            add_text(&value.to_plain_text(), field, found);
        }
    };
    match value {
        Value::List(items) => items.iter().take(ENTRIES_MAX).for_each(|item| add(item, field)),
        Value::Map(entries) => {
            entries.iter().take(ENTRIES_MAX).for_each(|(name, value)| add(value, &format!("{field}.{name}")));
        }
        value => add(value, field),
    }
}

fn add_whole(text: &str, field: &str, found: &mut BTreeSet<IndexEntry>) {
    let words = split_words(text);
    if !words.is_empty() && found.len() < ENTRIES_MAX {
        found.insert(IndexEntry { text: words.join(" "), field: field.to_owned() });
    }
}

fn add_text(text: &str, field: &str, found: &mut BTreeSet<IndexEntry>) {
    let words = split_words(text);
    let begins = |(at, word): &(usize, &String)| *at == 0 || word.chars().count() >= BEGINNING_MIN;
    for (at, _) in words.iter().enumerate().filter(begins).take(BEGINNINGS_MAX) {
        if found.len() == ENTRIES_MAX {
            return;
        }
        let (before, rest) = words.split_at(at);
        let turned: Vec<&str> = rest.iter().chain(before).map(String::as_str).collect();
        found.insert(IndexEntry { text: turned.join(" "), field: field.to_owned() });
    }
}

/// Returns the words of a text in lower case, up to [`TEXT_MAX`] bytes with the spaces between them.
fn split_words(text: &str) -> Vec<String> {
    let (mut words, mut bytes, mut before) = (Vec::<String>::new(), 0, None::<char>);
    for c in text.chars() {
        if !c.is_alphanumeric() {
            before = None;
            continue;
        }
        let begins = before.is_none_or(|before| before.is_numeric() != c.is_numeric());
        bytes += c.to_lowercase().map(char::len_utf8).sum::<usize>() + usize::from(begins);
        if bytes > TEXT_MAX {
            break;
        }
        if begins {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut() {
            word.extend(c.to_lowercase());
        }
        before = Some(c);
    }
    words
}

/// The words of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchQuery {
    words: Vec<String>,
}

impl SearchQuery {
    /// Parses what was typed; `None` if it has neither letters nor digits.
    pub fn parse(text: &str) -> Option<Self> {
        let words = split_words(text);
        (!words.is_empty()).then_some(Self { words })
    }

    /// Returns the beginnings of texts to look up, one after the other until enough is found: all words as they were typed, then the longest
    /// one, for words in another order or with others between them.
    pub fn prefixes(&self) -> Vec<String> {
        let longest = self.words.iter().max_by_key(|word| word.len());
        let longest = longest.filter(|_| self.words.len() > 1).cloned();
        std::iter::once(self.words.join(" ")).chain(longest).collect()
    }

    /// Returns true if each word of the query begins a word of `text`, a text from the index.
    pub fn matches(&self, text: &str) -> bool {
        self.words.iter().all(|word| text.split(' ').any(|other| other.starts_with(&**word)))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn id() -> EntityId {
        EntityId::new("order", "SO-0007").expect("it is an id")
    }

    fn texts(value: Value) -> Vec<String> {
        let fields = SearchFields::new(["name".into()]);
        let entries =
            fields.list_entries(&id(), &Value::map([("name", value), ("other", Value::from("hidden"))]));
        entries.into_iter().filter(|entry| !entry.field.is_empty()).map(|entry| entry.text).collect()
    }

    #[test]
    fn a_name_is_found_by_each_of_its_words() {
        let acme = ["acme industrial gmbh", "gmbh acme industrial", "industrial gmbh acme"];
        assert_eq!(texts(Value::from("Acme  Industrial, GmbH")), acme);
        assert_eq!(texts(Value::from("INV-70065")), ["70065 inv", "inv 70065"]);
        assert_eq!(texts(Value::from("inv70065")), texts(Value::from("INV 70065")));
        assert_eq!(texts(Value::from(70_065)), ["70065"]);
        assert_eq!(texts(Value::list([Value::from("A1"), Value::Null, Value::from(true)])), ["a 1"]);
        assert_eq!(texts(Value::from("—")), [""; 0]);
    }

    #[test]
    fn the_ids_in_a_map_say_whose_they_are() {
        let fields = SearchFields::new(["ids".into()]);
        let ids =
            Value::map([("ids", Value::map([("erp", Value::from("4711")), ("crm", Value::from("ACC"))]))]);
        let found = fields.list_entries(&id(), &ids);
        let found: Vec<_> = found.iter().map(|entry| (&*entry.text, &*entry.field)).collect();
        assert_eq!(found, [("0007 so", ""), ("4711", "ids.erp"), ("acc", "ids.crm"), ("so 0007", "")]);
    }

    #[test]
    fn an_amount_and_a_member_have_one_entry_each() {
        let fields = SearchFields::new(["total".into(), "sale.email".into()]);
        let total = MoneyAmount::parse("1190 EUR").expect("it is money").into();
        let sale = Value::map([("email", Value::from("Ada@example.com")), ("note", Value::from("hidden"))]);
        let found = fields.list_entries(&id(), &Value::map([("total", total), ("sale", sale)]));
        let found = found.iter().filter(|entry| !entry.field.is_empty());
        let found: Vec<_> = found.map(|entry| (&*entry.text, &*entry.field)).collect();
        assert_eq!(found, [("1190 00", "total.amount"), ("ada example com", "sale.email")]);
    }

    #[test]
    fn a_query_finds_words_in_any_order_by_their_beginnings() {
        let query = |text| SearchQuery::parse(text).expect("it has words");
        assert_eq!(query("GMBH ac").prefixes(), ["gmbh ac", "gmbh"]);
        assert!(query("GMBH ac").matches("gmbh acme industrial"));
        assert!(!query("GMBH corp").matches("gmbh acme industrial"));
        assert_eq!(query("4711").prefixes(), ["4711"]);
        assert_eq!(SearchQuery::parse(" -/#"), None);
    }

    proptest! {
        #[test]
        fn whatever_is_stored_is_found_by_the_whole_of_it(text in "\\PC{1,200}") {
            let entries = texts(Value::from(text.as_str()));
            if let Some(query) = SearchQuery::parse(&text) {
                let prefix = &query.prefixes()[0];
                prop_assert!(entries.iter().any(|entry| entry.starts_with(&**prefix) && query.matches(entry)));
            }
            prop_assert!(entries.len() <= BEGINNINGS_MAX);
            prop_assert!(entries.iter().all(|entry| entry.len() <= TEXT_MAX && !entry.contains('\0')));
        }
    }
}
