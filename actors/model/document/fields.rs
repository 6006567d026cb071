//! Reads a map with known keys, key by key.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::item::join_words;
use super::{
    Item, Numeric, Problem, Reader, Spanned, YamlKey, YamlKind, YamlNode, path_of_key, quote, suggest,
};

/// A map that is read key by key, and reports missing, invalid and unknown keys.
///
/// Methods named after a type require the key; their `optional_` variants do not. All return `None` after reporting a problem, so read all
/// keys first and only then use `?` on the results. A key without a value (`key:`) is a mistake, because it looks like one. Finish with
/// [`Fields::finish`], which reports unknown keys.
#[derive(Debug)]
#[must_use = "call `finish`, or unknown keys pass unseen"]
pub struct Fields<'n> {
    node: &'n YamlNode,
    entries: &'n [(YamlKey, YamlNode)],
    path: String,
    reader: &'n Reader,
    known: Vec<String>,
}

impl<'n> Fields<'n> {
    /// Reads `node`, which must be a map.
    pub fn of(node: &'n YamlNode, path: impl Into<String>, reader: &'n Reader) -> Option<Self> {
        let item = Item::at(node, path, reader);
        let YamlKind::Map(entries) = &node.kind else {
            item.refuse(
                format!("expected a map, found {}", node.describe()),
                "write `key: value` lines, indented below the key",
            );
            return None;
        };
        Some(Self { node, entries, path: item.path, reader, known: Vec::new() })
    }

    /// Returns the map as a whole.
    pub fn item(&self) -> Item<'n> {
        Item::at(self.node, self.path.clone(), self.reader)
    }

    /// Returns the value of an optional key, of any type including null.
    pub fn node(&mut self, key: &str) -> Option<&'n YamlNode> {
        self.optional(key).map(|item| item.node)
    }

    /// Returns the value of an optional key, with its path.
    pub fn optional(&mut self, key: &str) -> Option<Item<'n>> {
        if !self.known.iter().any(|known| known == key) {
            self.known.push(key.to_owned());
        }
        let (_, node) = self.entries.iter().find(|(own, _)| own.text == key)?;
        Some(Item::at(node, path_of_key(&self.path, key), self.reader))
    }

    /// Returns the value of a required key.
    pub fn require(&mut self, key: &str) -> Option<Item<'n>> {
        let found = self.optional(key);
        if found.is_none() {
            let mut fix = format!("add `{key}: …`");
            if let Some(near) = self.find_misspelling(key) {
                fix = format!("{fix}; is {} meant as it?", quote(near));
            }
            self.item().refuse(format!("the key `{key}` is missing"), fix);
        }
        found
    }

    /// Reads a required text.
    pub fn text(&mut self, key: &str) -> Option<Spanned<String>> {
        self.require(key)?.text()
    }

    /// Reads an optional text.
    pub fn optional_text(&mut self, key: &str) -> Option<Spanned<String>> {
        self.optional(key)?.text()
    }

    /// Reads a boolean; `default` if the key is absent.
    pub fn boolean(&mut self, key: &str, default: bool) -> bool {
        self.optional(key).and_then(|item| item.boolean()).map_or(default, |found| found.value)
    }

    /// Reads a required number, without rounding.
    pub fn number<T: Numeric>(&mut self, key: &str) -> Option<Spanned<T>> {
        self.require(key)?.number()
    }

    /// Reads an optional number.
    pub fn optional_number<T: Numeric>(&mut self, key: &str) -> Option<Spanned<T>> {
        self.optional(key)?.number()
    }

    /// Reads an optional number within `range`.
    pub fn optional_number_within<T>(&mut self, key: &str, range: RangeInclusive<T>) -> Option<Spanned<T>>
    where
        T: Numeric + PartialOrd + Display,
    {
        self.optional(key)?.number_within(range)
    }

    /// Reads a required duration.
    pub fn duration(&mut self, key: &str) -> Option<Spanned<Duration>> {
        self.require(key)?.duration()
    }

    /// Reads an optional duration.
    pub fn optional_duration(&mut self, key: &str) -> Option<Spanned<Duration>> {
        self.optional(key)?.duration()
    }

    /// Reads one of several words and returns the value assigned to it.
    pub fn choice<T: Clone>(&mut self, key: &str, choices: &[(&str, T)]) -> Option<Spanned<T>> {
        self.require(key)?.choice(choices)
    }

    /// Reads an optional word out of several, as [`Fields::choice`] does.
    pub fn optional_choice<T: Clone>(&mut self, key: &str, choices: &[(&str, T)]) -> Option<Spanned<T>> {
        self.optional(key)?.choice(choices)
    }

    /// Reads the items of a required list.
    pub fn list(&mut self, key: &str) -> Option<Vec<Item<'n>>> {
        self.require(key)?.list()
    }

    /// Reads the items of a list; empty if the key is absent.
    pub fn optional_list(&mut self, key: &str) -> Vec<Item<'n>> {
        self.optional(key).and_then(|item| item.list()).unwrap_or_default()
    }

    /// Reads the texts of a list; empty if the key is absent.
    pub fn texts(&mut self, key: &str) -> Vec<Spanned<String>> {
        self.optional_list(key).iter().filter_map(Item::text).collect()
    }

    /// Reads a required map with known keys.
    pub fn map(&mut self, key: &str) -> Option<Fields<'n>> {
        self.require(key)?.fields()
    }

    /// Reads an optional map with known keys.
    pub fn optional_map(&mut self, key: &str) -> Option<Fields<'n>> {
        self.optional(key)?.fields()
    }

    /// Reads the entries of a required map whose keys the user chooses.
    pub fn entries(&mut self, key: &str) -> Option<Vec<(Spanned<String>, Item<'n>)>> {
        self.require(key)?.entries()
    }

    /// Reads the entries of a map whose keys the user chooses; empty if the key is absent.
    pub fn optional_entries(&mut self, key: &str) -> Vec<(Spanned<String>, Item<'n>)> {
        self.optional(key).and_then(|item| item.entries()).unwrap_or_default()
    }

    /// Returns the entries that have not been read yet, and marks them as known.
    pub fn rest(&mut self) -> Vec<(Spanned<String>, Item<'n>)> {
        let asked: BTreeSet<String> = self.known.iter().cloned().collect();
        let all = self.item().entries().unwrap_or_default();
        let rest: Vec<_> = all.into_iter().filter(|(name, _)| !asked.contains(&name.value)).collect();
        self.known.extend(rest.iter().map(|(name, _)| name.value.clone()));
        rest
    }

    /// Reports every key that has not been read.
    pub fn finish(self) {
        let present: BTreeSet<&str> = self.entries.iter().map(|(key, _)| key.text.as_str()).collect();
        let known: BTreeSet<&str> = self.known.iter().map(String::as_str).collect();
        for (key, _) in self.entries.iter().filter(|(key, _)| !known.contains(key.text.as_str())) {
            let free = known.iter().copied().filter(|known| !present.contains(known));
            let fix = match suggest(&key.text, free) {
                Some(meant) => {
                    format!("did you mean `{meant}`? Known keys: {}", join_words(known.iter().copied()))
                }
                None => format!("remove it. Known keys: {}", join_words(known.iter().copied())),
            };
            let path = path_of_key(&self.path, &key.text);
            let message = format!("the key {} is unknown", quote(&key.text));
            self.reader.note(Problem::error(key.place.clone(), path, message).fix(fix));
        }
    }

    /// Returns a present but unknown key that resembles the missing one.
    fn find_misspelling(&self, missing: &str) -> Option<&'n str> {
        let strangers = self.entries.iter().map(|(key, _)| key.text.as_str());
        suggest(missing, strangers.filter(|key| !self.known.iter().any(|known| known == key)))
    }
}

#[cfg(test)]
mod tests;
