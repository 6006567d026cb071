//! Judges names by their spelling, where the values that they belong to are not known, or not all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_model::value::SmolStr;

/// Minimum length of a name that is compared with the others of its file.
const IN_FILE_MIN: usize = 4;
/// Minimum length of a name that is compared with those of all files.
const ANYWHERE_MIN: usize = 7;

#[derive(Debug, Default)]
struct NameUses {
    is_repeated: bool,
    files: BTreeSet<Arc<str>>,
    /// The files in which it is the key of a map that is built.
    key_files: BTreeSet<Arc<str>>,
}

/// All names in the expressions, mappings and types of an integration.
#[derive(Debug, Default)]
pub(super) struct Vocabulary(BTreeMap<SmolStr, NameUses>);

impl Vocabulary {
    /// Adds the names in an expression, also those within its texts, such as the columns of a query.
    pub(super) fn add_expression(&mut self, source: &str, file: &Arc<str>) {
        let is_between = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
        for name in source.split(is_between).filter(|name| name.len() >= IN_FILE_MIN) {
            let uses = self.0.entry(name.into()).or_default();
            uses.is_repeated |= !uses.files.is_empty();
            uses.files.insert(file.clone());
        }
    }

    /// Adds a member or word of a type.
    pub(super) fn add_declared(&mut self, name: &str) {
        self.0.entry(name.into()).or_default().is_repeated = true;
    }

    /// Adds a key of a map that a file builds.
    pub(super) fn add_key(&mut self, name: &str, file: &Arc<str>) {
        let uses = self.0.entry(name.into()).or_default();
        uses.is_repeated = true;
        uses.key_files.insert(file.clone());
    }

    pub(super) fn is_key_in(&self, name: &str, file: &str) -> bool {
        self.0.get(name).is_some_and(|uses| uses.key_files.contains(file))
    }

    /// Returns the name that was probably meant, if `name` occurs only once and nearly equals another. Forms of one word, such as `line`
    /// and `lines` or `close` and `closed`, are different on purpose, and so are codes in capitals. Each system has words of its own, so
    /// only a member is compared with the names of other files.
    pub(super) fn find_meant(&self, name: &str, file: &str, is_member: bool) -> Option<&str> {
        self.0.get(name).filter(|uses| !uses.is_repeated && name.contains(char::is_lowercase))?;
        let is_form = |one: &str, other: &str| matches!(one.strip_prefix(other), Some("s" | "d" | "r" | "_"));
        let is_meant = |other: &str, uses: &NameUses| {
            other.len() > name.len()
                && is_one_slip(name, other)
                && !is_form(other, name)
                && ((is_member && other.len() >= ANYWHERE_MIN)
                    || uses.files.contains(file)
                    || uses.key_files.contains(file))
        };
        self.0.iter().find(|(other, uses)| is_meant(other, uses)).map(|(other, _)| other.as_str())
    }
}

/// Returns true if one letter more or less, another letter, or two swapped ones make `name` of `other`. Numbered names, such as `street2`
/// beside `street`, are different on purpose, and so are short codes, such as `DE` beside `BE`.
pub(super) fn is_one_slip(name: &str, other: &str) -> bool {
    let (name, other) = (name.as_bytes(), other.as_bytes());
    let start = name.iter().zip(other).take_while(|(one, other)| one == other).count();
    let (name_rest, other_rest) = (&name[start..], &other[start..]);
    let end =
        name_rest.iter().rev().zip(other_rest.iter().rev()).take_while(|(one, other)| one == other).count();
    match (&name_rest[..name_rest.len() - end], &other_rest[..other_rest.len() - end]) {
        ([letter], []) | ([], [letter]) => !letter.is_ascii_digit(),
        ([one], [_]) => !one.is_ascii_digit() && name.len() > 4,
        ([a, b], [c, d]) => a == d && b == c && name.len() > 2,
        _ => false,
    }
}
