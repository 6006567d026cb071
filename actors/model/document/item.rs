//! Converts single values from nodes to types.

use std::any::Any;
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::num::{NonZeroU8, NonZeroU16, NonZeroU32, NonZeroU64, NonZeroUsize};
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use rust_decimal::Decimal;

use super::{
    Fields, Place, Problem, Problems, Spanned, YamlKind, YamlNode, duration, parse, path_of_key, quote,
    suggest,
};
use crate::document::table::Tables;

/// Reads documents and collects the problems of all files. All parsers share one.
#[derive(Debug, Default)]
pub struct Reader {
    problems: RefCell<Problems>,
    tables: Tables,
    /// The `Guides` of the crate `syncline-formats`, which depends on this one.
    guides: OnceCell<Box<dyn Any + Send>>,
    documents: ParsedDocuments,
}

/// Generated files by name, whose nodes have the places at which people wrote them.
pub type ParsedDocuments = Arc<BTreeMap<String, YamlNode>>;

impl Reader {
    /// Creates a reader of documents whose expressions may use `tables`.
    pub fn with_tables(tables: Tables) -> Self {
        Self { tables, ..Self::default() }
    }

    /// Makes [`Reader::read`] return these documents for their files, in place of parsing the text.
    #[must_use]
    pub fn with_documents(self, documents: ParsedDocuments) -> Self {
        Self { documents, ..self }
    }

    /// Adds the guides that formats may use.
    #[must_use]
    pub fn with_guides<G: Any + Send>(self, guides: G) -> Self {
        let guides: Box<dyn Any + Send> = Box::new(guides);
        Self { guides: guides.into(), ..self }
    }

    /// Returns the guides that formats may use; none if none were added.
    pub fn guides<G: Any + Send + Default>(&self) -> &G {
        let guides = self.guides.get_or_init(|| Box::new(G::default()));
        guides.downcast_ref().expect("guides are asked for in the type in which they were added")
    }

    /// Returns the tables that expressions may use.
    pub fn tables(&self) -> &Tables {
        &self.tables
    }

    /// Parses a YAML document and collects every mistake. Returns a node whenever the content can be checked further, even after mistakes
    /// such as a duplicate key. Use [`Problems::is_fatal`] to decide whether the document may be used.
    pub fn read(&self, file: &str, text: &str) -> Option<YamlNode> {
        if let Some(node) = self.documents.get(file) {
            return Some(node.clone());
        }
        let (node, problems) = parse::read(file, text);
        self.problems.borrow_mut().extend(problems);
        node
    }

    /// Parses a document like [`Reader::read`], from bytes that should be UTF-8.
    pub fn read_bytes(&self, file: &str, bytes: &[u8]) -> Option<YamlNode> {
        match std::str::from_utf8(bytes) {
            Ok(text) => self.read(file, text),
            Err(error) => {
                let valid = String::from_utf8_lossy(&bytes[..error.valid_up_to()]);
                let line = valid.lines().count() + usize::from(valid.is_empty() || valid.ends_with('\n'));
                let column = valid.rsplit('\n').next().map_or(0, |last| last.chars().count()) + 1;
                let number = |n| u32::try_from(n).unwrap_or(u32::MAX);
                let place = Place { file: file.into(), line: number(line), column: number(column) };
                let message = format!("the byte 0x{:02x} is not UTF-8", bytes[error.valid_up_to()]);
                self.note(Problem::error(place, "", message).fix("save the file as UTF-8"));
                None
            }
        }
    }

    /// Adds a problem.
    pub fn note(&self, problem: Problem) {
        self.problems.borrow_mut().push(problem);
    }

    /// Returns a copy of the problems found so far.
    pub fn problems(&self) -> Problems {
        self.problems.borrow().clone()
    }

    /// Returns the problems found.
    pub fn into_problems(self) -> Problems {
        self.problems.into_inner()
    }
}

/// A node with its path, and the reader that collects its problems.
///
/// Each conversion returns the value, or reports a problem and returns `None`.
#[derive(Debug, Clone)]
pub struct Item<'n> {
    pub(super) node: &'n YamlNode,
    pub(super) path: String,
    pub(super) reader: &'n Reader,
}

impl<'n> Item<'n> {
    /// Returns the root of a document.
    pub fn root(node: &'n YamlNode, reader: &'n Reader) -> Self {
        Self::at(node, "", reader)
    }

    /// Returns a node at `path` in a document.
    pub fn at(node: &'n YamlNode, path: impl Into<String>, reader: &'n Reader) -> Self {
        Self { node, path: path.into(), reader }
    }

    /// Returns the node.
    pub fn node(&self) -> &'n YamlNode {
        self.node
    }

    /// Returns its position.
    pub fn place(&self) -> &'n Place {
        &self.node.place
    }

    /// Returns its path.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns the reader that collects the problems.
    pub fn reader(&self) -> &'n Reader {
        self.reader
    }

    /// Returns true if the value is null or omitted.
    pub fn is_null(&self) -> bool {
        self.node.kind == YamlKind::Null
    }

    /// Returns the value of a key, if this is a map that has it. Reports nothing.
    #[doc(hidden)]
    pub fn find(&self, key: &str) -> Option<Self> {
        Some(Self::at(self.node.get(key)?, path_of_key(&self.path, key), self.reader))
    }

    /// Returns the entries of the map under a key; none if there is no such map. Reports nothing.
    #[doc(hidden)]
    pub fn list_entries_of(&self, key: &str) -> Vec<(Spanned<String>, Self)> {
        self.find(key)
            .filter(|map| map.node.as_map().is_some())
            .and_then(|map| map.entries())
            .unwrap_or_default()
    }

    /// Reports an error at this position.
    pub fn refuse(&self, message: impl Into<String>, fix: impl Into<String>) {
        self.reader.note(Problem::error(self.place().clone(), self.path.clone(), message).fix(fix));
    }

    /// Reports a warning at this position.
    pub fn warn(&self, message: impl Into<String>, fix: impl Into<String>) {
        self.reader.note(Problem::warning(self.place().clone(), self.path.clone(), message).fix(fix));
    }

    /// Attaches this position and path to `value`.
    pub fn with_span<T>(&self, value: T) -> Spanned<T> {
        Spanned { value, place: self.place().clone(), path: self.path.clone() }
    }

    /// Reads a map with known keys.
    pub fn fields(&self) -> Option<Fields<'n>> {
        Fields::of(self.node, self.path.clone(), self.reader)
    }

    /// Reads the entries of a map whose keys the user chooses, in the order of the file.
    pub fn entries(&self) -> Option<Vec<(Spanned<String>, Item<'n>)>> {
        let Some(entries) = self.node.as_map() else {
            self.report_expected("a map", "write `key: value` lines, indented below the key");
            return None;
        };
        let entry = |(key, node): &'n (super::YamlKey, YamlNode)| {
            let path = path_of_key(&self.path, &key.text);
            let name = Spanned { value: key.text.clone(), place: key.place.clone(), path: path.clone() };
            (name, Self { node, path, reader: self.reader })
        };
        Some(entries.iter().map(entry).collect())
    }

    /// Reads the items of a list.
    pub fn list(&self) -> Option<Vec<Item<'n>>> {
        let Some(items) = self.node.as_list() else {
            self.report_expected("a list", "write `[a, b]`, or one `- item` a line below the key");
            return None;
        };
        let item =
            |(index, node)| Self { node, path: format!("{}[{index}]", self.path), reader: self.reader };
        Some(items.iter().enumerate().map(item).collect())
    }

    /// Reads a text that is not empty. Numbers and booleans must be quoted to be text, to avoid ambiguity.
    pub fn text(&self) -> Option<Spanned<String>> {
        match &self.node.kind {
            YamlKind::Text(text) if text.trim().is_empty() => {
                self.report_expected("text", "write a value");
                None
            }
            YamlKind::Text(text) => Some(self.with_span(text.clone())),
            YamlKind::Number(text) => {
                self.report_expected("text", format!("put it in quotes: \"{text}\""));
                None
            }
            YamlKind::Bool(value) => {
                self.report_expected("text", format!("put it in quotes: \"{value}\""));
                None
            }
            YamlKind::Null => {
                self.report_expected("text", "write a value; text that begins with `#` needs quotes");
                None
            }
            YamlKind::List(_) | YamlKind::Map(_) => {
                self.report_expected(
                    "text",
                    "write one value; text that begins with `[` or `{` needs quotes",
                );
                None
            }
        }
    }

    /// Reads a boolean.
    pub fn boolean(&self) -> Option<Spanned<bool>> {
        if let YamlKind::Bool(value) = self.node.kind {
            return Some(self.with_span(value));
        }
        let meant = match self.node.as_text().map(str::to_lowercase).as_deref() {
            Some("yes" | "on" | "y" | "true") => "write `true`, without quotes",
            Some("no" | "off" | "n" | "false") => "write `false`, without quotes",
            _ => "write `true` or `false`",
        };
        self.report_expected("`true` or `false`", meant);
        None
    }

    /// Reads a number, without rounding.
    pub fn number<T: Numeric>(&self) -> Option<Spanned<T>> {
        let wanted = T::describe_expected();
        match &self.node.kind {
            YamlKind::Number(text) => {
                let value = text.parse().ok();
                if value.is_none() {
                    self.report_expected(&wanted, format!("write {wanted}"));
                }
                value.map(|value| self.with_span(value))
            }
            YamlKind::Text(text) if text.parse::<T>().is_ok() => {
                self.report_expected(&wanted, "write it without quotes, leading zeros or `+`");
                None
            }
            _ => {
                self.report_expected(&wanted, format!("write {wanted}"));
                None
            }
        }
    }

    /// Reads a number within `range`.
    pub fn number_within<T>(&self, range: RangeInclusive<T>) -> Option<Spanned<T>>
    where
        T: Numeric + PartialOrd + Display,
    {
        let (least, most) = range.into_inner();
        let found = self.number::<T>()?;
        if found.value < least || found.value > most {
            self.refuse(
                format!("{} is outside of {least} to {most}", quote(&found.value.to_string())),
                format!("write a number from {least} to {most}"),
            );
            return None;
        }
        Some(found)
    }

    /// Reads a duration; see [`parse_duration`](super::parse_duration).
    pub fn duration(&self) -> Option<Spanned<Duration>> {
        let (YamlKind::Text(text) | YamlKind::Number(text)) = &self.node.kind else {
            self.report_expected("a duration", duration::EXAMPLES);
            return None;
        };
        match super::parse_duration(text) {
            Ok(value) => Some(self.with_span(value)),
            Err(message) => {
                self.refuse(message, duration::EXAMPLES);
                None
            }
        }
    }

    /// Reads one of the words in `choices` and returns the value assigned to it.
    pub fn choice<T: Clone>(&self, choices: &[(&str, T)]) -> Option<Spanned<T>> {
        let written = self.node.to_plain_text();
        if let Some((_, value)) = choices.iter().find(|(word, _)| written.as_deref() == Some(word)) {
            return Some(self.with_span(value.clone()));
        }
        let words = choices.iter().map(|(word, _)| *word);
        let fix = match written.as_deref().and_then(|word| suggest(word, words.clone())) {
            Some(meant) => format!("did you mean `{meant}`? Allowed: {}", join_words(words)),
            None => format!("write one of {}", join_words(words)),
        };
        let found = written.as_deref().map_or_else(|| self.node.describe(), quote);
        self.refuse(format!("{found} is not allowed here"), fix);
        None
    }

    fn report_expected(&self, wanted: &str, fix: impl Into<String>) {
        self.refuse(format!("expected {wanted}, found {}", self.node.describe()), fix);
    }
}

/// Joins words in backticks with commas.
pub(super) fn join_words<'w>(words: impl IntoIterator<Item = &'w str>) -> String {
    let all: Vec<String> = words.into_iter().map(|word| format!("`{word}`")).collect();
    if all.is_empty() { "none".to_owned() } else { all.join(", ") }
}

/// A number type that documents can contain.
pub trait Numeric: FromStr {
    /// Describes the expected number for people, with article and limits: "a whole number from 0 to 255".
    fn describe_expected() -> String;
}

macro_rules! whole_numbers {
    ($($number:ty),*) => {$(
        impl Numeric for $number {
            fn describe_expected() -> String {
                format!("a whole number from {} to {}", Self::MIN, Self::MAX)
            }
        }
    )*};
}
whole_numbers!(
    u8,
    u16,
    u32,
    u64,
    usize,
    i32,
    i64,
    NonZeroU8,
    NonZeroU16,
    NonZeroU32,
    NonZeroU64,
    NonZeroUsize
);

impl Numeric for Decimal {
    fn describe_expected() -> String {
        "a number of at most 28 digits, without exponent".to_owned()
    }
}

/// For ratios and weights; money is a [`Decimal`].
impl Numeric for f64 {
    fn describe_expected() -> String {
        "a number".to_owned()
    }
}
