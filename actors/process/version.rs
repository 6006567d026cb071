//! What a version of a process includes, and whether a stored text is the same version.
//!
//! A process that uses a function is *sealed*: its stored text carries the functions, named expressions and types that it uses, so an edit
//! of those cannot change a running entity. A process with named expressions only is stored as its file has it, as older releases expect.

use std::collections::BTreeSet;

use syncline_expr::function::check_definitions;
use syncline_model::definitions::SharedDefinitions;
use syncline_model::document::{self, Item, Reader, YamlKey, YamlKind, YamlNode};

use super::dependency::{Dependency, SECTIONS, WrittenDefinition, follow, list_direct, omit_keys};
use super::{Catalog, Process};

/// The relation of a process to the text that is stored under its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VersionMatch {
    /// It says the same.
    Same,
    /// It is an older version whose shared definitions have changed since. It runs with those of the stored text.
    Superseded,
    /// It needs a new version, because of these definitions; without any, because of the process itself.
    Changed(Vec<Dependency>),
}

impl VersionMatch {
    /// Returns words that can follow "has changed", such as " in type `order`"; empty if no definition has.
    pub fn describe_cause(&self) -> String {
        match self {
            Self::Changed(all) if !all.is_empty() => {
                format!(" in {}", all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
            }
            _ => String::new(),
        }
    }
}

impl Catalog {
    /// Compares one of its processes with the text that is stored under its version.
    pub fn match_stored(&self, process: &Process, text: &str) -> VersionMatch {
        let Some(mut changed) = process.list_changed_since(text) else {
            return VersionMatch::Changed(Vec::new());
        };
        if changed.is_empty() {
            return VersionMatch::Same;
        }
        if self.newest(&process.name).is_some_and(|newest| newest.version > process.version) {
            changed.retain(|one| process.own_definitions.contains(one));
        }
        if changed.is_empty() { VersionMatch::Superseded } else { VersionMatch::Changed(changed) }
    }

    /// Adds a definition in place of the one with its name and version.
    pub fn replace(&mut self, process: Process) {
        if let Some(versions) = self.processes.get_mut(&process.name) {
            versions.remove(&process.version);
        }
        self.add(process);
    }
}

impl Process {
    /// Returns true if `text` differs from its own at most in comments, layout and line ends, or in carrying fewer definitions.
    pub fn is_defined_by(&self, text: &str) -> bool {
        self.list_changed_since(text).is_some_and(|changed| changed.is_empty())
    }

    /// Returns the definitions of `text` that are no longer the same; `None` if the process itself differs.
    fn list_changed_since(&self, text: &str) -> Option<Vec<Dependency>> {
        if *self.text == *text {
            return Some(Vec::new());
        }
        let (own, other) = (self.read_text()?, document::parse(&self.name, text).ok()?);
        if omit_keys(&own, &SECTIONS).to_json() != omit_keys(&other, &SECTIONS).to_json() {
            return None;
        }
        let all = self.tables.definitions();
        let changed = WrittenDefinition::list_in(&other).filter_map(|was| {
            let one = was.to_dependency();
            let is = one.find_written(all).filter(|_| one.is_versioned(all));
            is.is_none_or(|is| is.normalize() != was.normalize()).then_some(one)
        });
        Some(changed.collect())
    }

    /// Returns a file of this version that carries all versioned definitions which it uses, also if it calls named expressions only.
    pub fn to_sealed_text(&self) -> String {
        let all = self.tables.definitions();
        let seal = |root: YamlNode| attach(&root, &list_used(&root, all), all).to_yaml();
        self.read_text().map_or_else(|| self.text.to_string(), seal)
    }

    /// Returns what it uses without including it in its version. An edit of these reaches its running entities.
    pub fn list_live_dependencies(&self) -> BTreeSet<Dependency> {
        let Some(root) = self.read_text() else { return BTreeSet::new() };
        let all = self.tables.definitions();
        let outside = &list_used(&root, all) - &Dependency::list_defined(&root);
        let shared = all.underlying.as_deref().unwrap_or(all);
        follow(outside.into_iter().collect(), |one, next| one.add_direct(shared, next))
    }

    fn read_text(&self) -> Option<YamlNode> {
        document::parse(&self.name, &self.text).ok()
    }
}

/// Returns the reader's definitions with those of a process's file laid over them; `None` if the file has none.
pub(super) fn read_own(root: &YamlNode, reader: &Reader) -> Option<SharedDefinitions> {
    let shared = reader.tables().definitions();
    let overlay =
        |root: &YamlNode, reader: &Reader| shared.overlay_own(&mut Item::root(root, reader).fields()?);
    root.as_map()?;
    let mut all = overlay(root, reader)?;
    let own = Dependency::list_defined(root);
    // A shared type may contain one of the file's. It is read again, as it will be from the store.
    let mut types = list_used(root, &all);
    types.retain(|one| matches!(one, Dependency::Type(_)) && one.is_versioned(&all));
    if !types.is_subset(&own) {
        all.types = overlay(&attach(root, &types, &all), &Reader::default())?.types;
    }
    Some(all)
}

/// Reports the mistakes in the functions and named expressions of a process's file, which `reader` has already.
pub(super) fn check_own(root: &YamlNode, reader: &Reader) {
    check_definitions(reader);
    for (name, _) in root.get("functions").and_then(YamlNode::as_map).unwrap_or_default() {
        let function = reader.tables().definitions().functions.get(&name.text);
        if let Some(function) = function.filter(|function| !function.is_versioned) {
            let message = "a function in the file of a process is part of its version";
            function.written.refuse(reader, message, "delete `versioned`, or move it to functions/");
        }
    }
}

/// Returns the text to store for a process; `None` if that is the text of its file.
pub(super) fn seal(root: &YamlNode, all: &SharedDefinitions) -> Option<String> {
    let has_own = all.underlying.is_some();
    if !has_own && all.functions.is_empty() {
        return None;
    }
    let used = list_used(root, all);
    let is_typed =
        |one: &Dependency| matches!(one, Dependency::Function(name) if all.functions.contains_key(name));
    (has_own || used.iter().any(is_typed)).then(|| attach(root, &used, all).to_yaml())
}

/// Returns what a process defines or uses, without looking into unversioned definitions.
fn list_used(root: &YamlNode, all: &SharedDefinitions) -> BTreeSet<Dependency> {
    let mut direct = list_direct(root);
    direct.extend(Dependency::list_defined(root));
    follow(direct, |one, next| {
        if one.is_versioned(all) {
            one.add_direct(all, next);
            one.add_signature(all, next);
        }
    })
}

/// Returns the file of a process with the versioned ones of `used` as its definitions, sorted by name.
fn attach(root: &YamlNode, used: &BTreeSet<Dependency>, all: &SharedDefinitions) -> YamlNode {
    let mut sealed = omit_keys(root, &SECTIONS);
    let YamlKind::Map(top) = &mut sealed.kind else { return sealed };
    let mut written: Vec<_> =
        used.iter().filter(|one| one.is_versioned(all)).filter_map(|one| one.find_written(all)).collect();
    for section in SECTIONS {
        let entries: Vec<_> =
            written.extract_if(.., |one| one.section == section).map(|one| (one.key, one.node)).collect();
        if !entries.is_empty() {
            let key = YamlKey { text: section.to_owned(), place: root.place.clone() };
            top.push((key, YamlNode { place: root.place.clone(), kind: YamlKind::Map(entries) }));
        }
    }
    sealed
}
