//! Parses types: a name, `word | word`, `[type]`, or `{member: type, optional?: type}`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{DataType, ShapeMember, SharedDefinitions, is_identifier, refuse_twice, suggest_among};
use crate::document::{Item, Spanned, YamlKind};

/// Maximum number of named types within each other.
const NESTED_MAX: usize = 16;

const WORDS: [(&str, DataType); 8] = [
    ("text", DataType::Text),
    ("number", DataType::Number),
    ("bool", DataType::Bool),
    ("date", DataType::Date),
    ("money", DataType::Money),
    ("price", DataType::Price),
    ("map", DataType::Map),
    ("any", DataType::Any),
];

pub(super) fn list_built_in<'w>() -> impl Iterator<Item = &'w str> + Clone {
    WORDS.map(|(word, _)| -> &'w str { word }).into_iter().chain(["list"])
}

pub(super) fn find_built_in(word: &str) -> Option<DataType> {
    let found = WORDS.iter().find(|(own, _)| *own == word).map(|(_, kind)| kind.clone());
    found.or_else(|| (word == "list").then(|| DataType::List(Arc::default())))
}

impl SharedDefinitions {
    /// Adds the types of all files in `types/`, which may refer to each other in any order.
    pub fn read_types(&mut self, files: &[Item<'_>]) {
        let (mut entries, mut unversioned, mut objects) = (Vec::new(), Vec::new(), Vec::new());
        for mut top in files.iter().filter_map(Item::fields) {
            entries.extend(top.optional_entries("types"));
            objects.extend(top.optional_entries("objects"));
            unversioned.extend(top.optional_list("unversioned"));
            self.read_table_types(&mut top);
            top.finish();
        }
        self.add_objects(&objects);
        for (name, item) in entries.iter().filter(|(name, _)| self.received.objects.contains_key(&name.value))
        {
            name.refuse(
                item.reader(),
                format!("`{}` is also an object", name.value),
                "give one of them another name",
            );
        }
        self.add_types(entries);
        for (_, object) in &objects {
            self.check_object(object, false);
        }
        for item in unversioned {
            let Some(Spanned { value: name, .. }) = item.text() else { continue };
            if !self.types.contains_key(&name) {
                let fix = suggest_among(&name, self.types.keys().map(String::as_str));
                item.refuse(format!("there is no type `{name}`"), fix);
            }
            self.unversioned_types.insert(name);
        }
    }

    /// Adds named types, in place of earlier ones with these names.
    pub(super) fn add_types(&mut self, entries: Vec<(Spanned<String>, Item<'_>)>) {
        let mut written: BTreeMap<String, Item<'_>> = BTreeMap::new();
        for (name, item) in entries {
            if !is_identifier(&name.value) || find_built_in(&name.value).is_some() {
                let fix = "use lower-case letters, digits and `_`, and no name of a built-in type";
                name.refuse(item.reader(), format!("`{}` is not a name for a type", name.value), fix);
            } else if let Some(first) = written.insert(name.value.clone(), item.clone()) {
                refuse_twice(&item, &format!("type `{}`", name.value), first.place());
            }
        }
        for (name, item) in &written {
            self.types.remove(name);
            self.written_types.insert(name.clone(), Arc::new(item.node().clone()));
        }
        let mut parser =
            TypeParser { known: &self.types, written: &written, parsed: BTreeMap::new(), open: Vec::new() };
        for (name, item) in &written {
            parser.resolve(name, item);
        }
        let parsed = parser.parsed;
        self.types.extend(parsed);
    }

    /// Parses a type. A mistake is reported, and counts as `any`.
    pub fn parse_type(&self, item: &Item<'_>) -> DataType {
        TypeParser {
            known: &self.types,
            written: &BTreeMap::new(),
            parsed: BTreeMap::new(),
            open: Vec::new(),
        }
        .parse(item)
    }
}

struct TypeParser<'p, 'n> {
    known: &'p BTreeMap<String, DataType>,
    /// The named types that are being read.
    written: &'p BTreeMap<String, Item<'n>>,
    parsed: BTreeMap<String, DataType>,
    /// The names whose definitions enclose the current one.
    open: Vec<String>,
}

impl TypeParser<'_, '_> {
    fn parse(&mut self, item: &Item<'_>) -> DataType {
        match &item.node().kind {
            // Only `lint` knows the words, since systems add values.
            YamlKind::Text(words) if words.contains('|') => DataType::Text,
            YamlKind::Text(name) => self.resolve(name, item),
            YamlKind::List(items) if items.len() == 1 => {
                DataType::List(Arc::new(item.list().map_or_default(|items| self.parse(&items[0]))))
            }
            YamlKind::Map(_) => {
                let mut shape = BTreeMap::new();
                for (key, part) in item.entries().unwrap_or_default() {
                    let name = key.value.trim_end_matches('?');
                    let member = ShapeMember { kind: self.parse(&part), is_optional: name != key.value };
                    if shape.insert(name.into(), member).is_some() {
                        key.refuse(
                            item.reader(),
                            format!("`{name}` is both required and optional"),
                            "delete one of them",
                        );
                    }
                }
                DataType::Shape(Arc::new(shape))
            }
            _ => {
                let fix = "write a type such as `text`, a list as `[text]`, or members as `{name: text, email?: text}`";
                item.refuse(format!("expected a type, found {}", item.node().describe()), fix);
                DataType::Any
            }
        }
    }

    fn resolve(&mut self, name: &str, at: &Item<'_>) -> DataType {
        if let Some(found) =
            find_built_in(name).or_else(|| self.known.get(name).or_else(|| self.parsed.get(name)).cloned())
        {
            return found;
        }
        let Some(item) = self.written.get(name) else {
            let named = self.known.keys().chain(self.written.keys()).map(String::as_str);
            let names = list_built_in().chain(named);
            at.refuse(format!("there is no type `{name}`"), suggest_among(name, names));
            return DataType::Any;
        };
        if self.open.iter().any(|open| open == name) || self.open.len() >= NESTED_MAX {
            at.refuse(
                format!("type `{name}` contains itself, or lies within more than {NESTED_MAX} others"),
                "write `map` or `any` here",
            );
            return DataType::Any;
        }
        self.open.push(name.to_owned());
        let found = self.parse(item);
        self.open.pop();
        self.parsed.insert(name.to_owned(), found.clone());
        found
    }
}
