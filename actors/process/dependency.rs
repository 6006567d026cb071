//! Finds the functions, types and tables that a file uses, and compares their definitions. It reads the written text, so it compiles nothing.

use std::collections::BTreeSet;
use std::fmt;

use syncline_model::definitions::{SharedDefinitions, strip_package};
use syncline_model::document::{YamlKey, YamlKind, YamlNode};

/// The keys under which a file has definitions.
pub(super) const SECTIONS: [&str; 3] = ["types", "expressions", "functions"];

/// Something that files use by its name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dependency {
    /// A function or a named expression.
    Function(String),
    /// A named type.
    Type(String),
    /// A lookup table.
    Table(String),
}

impl fmt::Display for Dependency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Function(name) => write!(f, "function `{}`", strip_package(name)),
            Self::Type(name) => write!(f, "type `{name}`"),
            Self::Table(name) => write!(f, "table `{name}`"),
        }
    }
}

/// A definition as a file has it.
#[derive(Debug)]
pub(super) struct WrittenDefinition {
    /// One of [`SECTIONS`].
    pub(super) section: &'static str,
    pub(super) key: YamlKey,
    /// Its content, without examples.
    pub(super) node: YamlNode,
}

impl WrittenDefinition {
    fn new(section: &'static str, key: String, node: &YamlNode) -> Self {
        let key = YamlKey { text: key, place: node.place.clone() };
        let unused: &[&str] = if section == "functions" { &["examples", "versioned"] } else { &[] };
        Self { section, key, node: omit_keys(node, unused) }
    }

    /// Lists the definitions of a file.
    pub(super) fn list_in(root: &YamlNode) -> impl Iterator<Item = Self> {
        SECTIONS.into_iter().flat_map(|section| {
            let entries = root.get(section).and_then(YamlNode::as_map).unwrap_or_default();
            entries.iter().map(move |(key, node)| Self::new(section, key.text.clone(), node))
        })
    }

    pub(super) fn to_dependency(&self) -> Dependency {
        let name = self.key.text.split('(').next().unwrap_or_default().to_owned();
        if self.section == "types" { Dependency::Type(name) } else { Dependency::Function(name) }
    }

    /// Returns a text that is equal for definitions which differ only in layout.
    pub(super) fn normalize(&self) -> String {
        let head = split_tokens(&self.key.text).concat();
        format!("{} {head} {}", self.section, normalize_node(&self.node, false))
    }
}

impl Dependency {
    /// Returns the functions, named expressions and types that a file defines.
    pub fn list_defined(root: &YamlNode) -> BTreeSet<Self> {
        WrittenDefinition::list_in(root).map(|written| written.to_dependency()).collect()
    }

    /// Returns the functions and tables that the expressions of a file use, directly or through others. Built-in functions are included.
    pub fn list_called(root: &YamlNode, all: &SharedDefinitions) -> BTreeSet<Self> {
        let mut direct = Vec::new();
        add_calls(root, true, &mut direct);
        follow(direct, |one, next| one.add_direct(all, next))
    }

    /// Returns true if `all` has this function or type.
    pub fn is_in(&self, all: &SharedDefinitions) -> bool {
        match self {
            Self::Function(name) => all.functions.contains_key(name) || all.expressions.contains_key(name),
            Self::Type(name) => all.types.contains_key(name),
            Self::Table(_) => false,
        }
    }

    /// Returns true if this function or type differs between the two in more than layout and examples, or only one has it.
    pub fn differs(&self, old: &SharedDefinitions, new: &SharedDefinitions) -> bool {
        let normalize = |all| self.find_written(all).map(|written| written.normalize());
        normalize(old) != normalize(new)
    }

    /// Returns true if it can be part of a process's version.
    pub(super) fn is_versioned(&self, all: &SharedDefinitions) -> bool {
        self.is_in(all)
            && match self {
                Self::Function(name) => all.functions.get(name).is_none_or(|function| function.is_versioned),
                Self::Type(name) | Self::Table(name) => !all.unversioned_types.contains(name),
            }
    }

    pub(super) fn find_written(&self, all: &SharedDefinitions) -> Option<WrittenDefinition> {
        Some(match self {
            Self::Function(name) => {
                if let Some(function) = all.functions.get(name) {
                    return Some(WrittenDefinition::new("functions", name.clone(), &function.written.value));
                }
                let named = all.expressions.get(name)?;
                let node = YamlNode {
                    place: named.source.place.clone(),
                    kind: YamlKind::Text(named.source.value.clone()),
                };
                WrittenDefinition::new(
                    "expressions",
                    format!("{name}({})", named.parameters.join(", ")),
                    &node,
                )
            }
            Self::Type(name) => WrittenDefinition::new("types", name.clone(), all.written_types.get(name)?),
            Self::Table(_) => return None,
        })
    }

    /// Adds what its definition uses at run time.
    pub(super) fn add_direct(&self, all: &SharedDefinitions, found: &mut Vec<Self>) {
        match (self, self.find_written(all)) {
            (Self::Type(_), Some(written)) => add_types(&written.node, found),
            (_, Some(written)) => add_calls(&written.node, false, found),
            (_, None) => {}
        }
    }

    /// Adds the types of a function's parameters and result.
    pub(super) fn add_signature(&self, all: &SharedDefinitions, found: &mut Vec<Self>) {
        let Self::Function(name) = self else { return };
        for key in ["takes", "returns", "returns?"] {
            if let Some(node) = all.functions.get(name).and_then(|function| function.written.value.get(key)) {
                add_types(node, found);
            }
        }
    }
}

/// Returns a map without some of its keys.
pub(super) fn omit_keys(node: &YamlNode, keys: &[&str]) -> YamlNode {
    let Some(entries) = node.as_map() else { return node.clone() };
    let kept = entries.iter().filter(|(key, _)| !keys.contains(&&*key.text));
    YamlNode { place: node.place.clone(), kind: YamlKind::Map(kept.cloned().collect()) }
}

/// Returns `open` with everything that `expand` adds for any member, repeatedly.
pub(super) fn follow(
    mut open: Vec<Dependency>,
    expand: impl Fn(&Dependency, &mut Vec<Dependency>),
) -> BTreeSet<Dependency> {
    let mut seen = BTreeSet::new();
    while let Some(one) = open.pop() {
        if !seen.contains(&one) {
            expand(&one, &mut open);
            seen.insert(one);
        }
    }
    seen
}

/// Returns what the file of a process names itself.
pub(super) fn list_direct(root: &YamlNode) -> Vec<Dependency> {
    let mut found = Vec::new();
    for (key, part) in
        root.as_map().unwrap_or_default().iter().filter(|(key, _)| !SECTIONS.contains(&&*key.text))
    {
        add_calls(part, false, &mut found);
        let typed = part.as_map().unwrap_or_default().iter().filter_map(|(_, node)| match &*key.text {
            "fields" => node.get("type").or(Some(node)),
            "messages" => node.get("data"),
            _ => None,
        });
        typed.for_each(|node| add_types(node, &mut found));
    }
    found
}

fn visit_texts(node: &YamlNode, visit: &mut dyn FnMut(&str)) {
    match &node.kind {
        YamlKind::Text(text) => visit(text),
        YamlKind::List(items) => items.iter().for_each(|item| visit_texts(item, visit)),
        YamlKind::Map(entries) => entries.iter().for_each(|(_, value)| visit_texts(value, visit)),
        YamlKind::Null | YamlKind::Bool(_) | YamlKind::Number(_) => {}
    }
}

fn add_types(node: &YamlNode, found: &mut Vec<Dependency>) {
    visit_texts(node, &mut |name| found.push(Dependency::Type(name.to_owned())));
}

/// Adds the functions and tables in the texts of `node`. In a template, an expression begins after any brace, also within quotes.
fn add_calls(node: &YamlNode, has_templates: bool, found: &mut Vec<Dependency>) {
    visit_texts(node, &mut |text| {
        let inner = text.split('{').skip(1).take_while(|_| has_templates);
        for part in [text].into_iter().chain(inner).filter(|part| part.contains('(')) {
            for window in split_tokens(part).windows(3) {
                match *window {
                    ["table" | "lookup", "(", name] => {
                        found.push(Dependency::Table(name.trim_matches(['\'', '"']).to_owned()));
                    }
                    [name, "(", _] if name.starts_with(is_in_word) => {
                        found.push(Dependency::Function(name.to_owned()));
                    }
                    _ => {}
                }
            }
        }
    });
}

/// Writes a tree with sorted keys, except where their order has a meaning.
fn normalize_node(node: &YamlNode, keeps_order: bool) -> String {
    match &node.kind {
        YamlKind::List(items) => format!(
            "[{}]",
            items.iter().map(|item| normalize_node(item, false)).collect::<Vec<_>>().join(",")
        ),
        YamlKind::Map(entries) => {
            let write = |(key, value): &(YamlKey, YamlNode)| {
                format!("{:?}:{}", key.text, normalize_node(value, matches!(&*key.text, "takes" | "let")))
            };
            let mut entries: Vec<String> = entries.iter().map(write).collect();
            if !keeps_order {
                entries.sort_unstable();
            }
            format!("{{{}}}", entries.join(","))
        }
        _ => format!("{:?}", split_tokens(node.to_plain_text().as_deref().unwrap_or("null")).join(" ")),
    }
}

fn is_in_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// Splits an expression into words, quoted texts and single signs. Leaves out spaces and comments.
fn split_tokens(text: &str) -> Vec<&str> {
    let (mut tokens, mut rest) = (Vec::<&str>::new(), text.trim_start());
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '/' if rest.starts_with("//") => rest.find('\n'),
            '\'' | '"' => {
                let is_raw =
                    |prefix: &&str| ["r", "br", "rb"].iter().any(|raw| prefix.eq_ignore_ascii_case(raw));
                measure_quoted(rest, tokens.last().is_some_and(is_raw))
            }
            _ if is_in_word(first) => rest.find(|letter| !is_in_word(letter)),
            _ => Some(first.len_utf8()),
        };
        let (token, after) = rest.split_at(length.unwrap_or(rest.len()));
        if !token.starts_with("//") {
            tokens.push(token);
        }
        rest = after.trim_start();
    }
    tokens
}

/// Returns the length of the quoted text with which `text` begins; `None` if it is not closed.
fn measure_quoted(text: &str, is_raw: bool) -> Option<usize> {
    let bytes = text.as_bytes();
    let quote = &bytes[..if bytes.starts_with(&[bytes[0]; 3]) { 3 } else { 1 }];
    let mut at = quote.len();
    while !bytes.get(at..)?.starts_with(quote) {
        at += if !is_raw && bytes.get(at) == Some(&b'\\') { 2 } else { 1 };
    }
    Some(at + quote.len())
}
