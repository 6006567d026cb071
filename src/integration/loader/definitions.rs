//! Loads what all other files may use: types, functions, named expressions, and roles with the connectors that fill them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_connector::contract::{self, ConnectorDef, RoleKit, SharingRole};
use syncline_model::definitions::{RECEIVES, SharedDefinitions};
use syncline_model::document::{Item, ParsedDocuments, Place, Problem, Reader, YamlNode};

use super::Loader;
use crate::files::{COMPANY, Files};
use crate::suite::subscribers::SubscriberRole;

/// Reads the definitions. Their expressions are checked later, by [`syncline_expr::function::check_definitions`].
pub(super) fn read_definitions(
    files: &Files,
    named: &dyn Fn(&str) -> String,
    documents: &ParsedDocuments,
    reader: &Reader,
) -> SharedDefinitions {
    let read = |part: &str, keys: &[&str]| -> Vec<YamlNode> {
        let of_part = files.iter().filter(|(file, _)| file.starts_with(part));
        of_part.filter_map(|(file, text)| read_if_meant(reader, &named(file), text, keys)).collect()
    };
    let mut all = SharedDefinitions::default();
    let receivers = read_receivers(files, named, documents);
    for node in receivers.iter().filter(|node| node.get("connector").is_some()) {
        all.add_objects(&Item::root(node, reader).list_entries_of("objects"));
    }
    let types = read("types/", &["types", "objects", "tables", "unversioned"]);
    all.read_types(&types.iter().map(|node| Item::root(node, reader)).collect::<Vec<_>>());
    for node in &receivers {
        all.read_received(&Item::root(node, reader));
    }
    for node in read("expressions/", &["expressions"]) {
        all.read_expressions(&Item::root(&node, reader));
    }
    for (file, text) in files.iter().filter(|(file, _)| file.starts_with("functions/")) {
        if let Some(node) = read_functions_if_meant(reader, &named(file), text) {
            all.read_functions(&Item::root(&node, reader));
        }
    }
    let is_plain = |node: &&YamlNode| !SharingRole::is_in(node) && !SubscriberRole::is_in(node);
    for node in read("roles/", &["role"]).iter().filter(is_plain) {
        all.read_role(&Item::root(node, reader));
    }
    for node in read(COMPANY, &["roles"]) {
        all.read_company(&Item::root(&node, reader), &list_operations(files));
    }
    all
}

/// Parses the connectors and sources that may declare what they receive. A file that is no YAML is reported when it is loaded.
fn read_receivers(
    files: &Files,
    named: &dyn Fn(&str) -> String,
    documents: &ParsedDocuments,
) -> Vec<YamlNode> {
    let quiet = Reader::default().with_documents(documents.clone());
    let may_declare = |file: &str, text: &str| {
        (file.starts_with("connectors/") || file.starts_with("sources/"))
            && !file.ends_with(".test.yaml")
            && (text.contains(RECEIVES) || has_key(text, "objects"))
    };
    let declaring = files.iter().filter(|(file, text)| may_declare(file, text));
    declaring.filter_map(|(file, text)| quiet.read(&named(file), text)).collect()
}

/// Reads the roles that have shared operations. A file that is no YAML is reported with the other definitions.
pub(super) fn read_sharing_roles(
    files: &Files,
    named: &dyn Fn(&str) -> String,
    reader: &Reader,
) -> Vec<SharingRole> {
    let is_sharing = |file: &str, text: &str| {
        file.starts_with("roles/")
            && text.contains("shared")
            && Reader::default().read(file, text).is_some_and(|node| SharingRole::is_in(&node))
    };
    let sharing = files.iter().filter(|(file, text)| is_sharing(file, text));
    sharing
        .filter_map(|(file, text)| SharingRole::read(&Item::root(&reader.read(&named(file), text)?, reader)))
        .collect()
}

/// Parses a file that names one of `keys`. Any other may belong to another program, since integrations can be older than these folders.
fn read_if_meant(reader: &Reader, file: &str, text: &str, keys: &[&str]) -> Option<YamlNode> {
    let key = keys[0];
    // Other programs' files have `tables` too, but not by itself.
    let has_only_keys = |node: YamlNode| {
        node.as_map().is_some_and(|entries| entries.iter().all(|(own, _)| keys.contains(&own.text.as_str())))
    };
    let has_other = keys[1..].iter().any(|key| has_key(text, key));
    if has_key(text, key) || (has_other && Reader::default().read(file, text).is_none_or(has_only_keys)) {
        return reader.read(file, text);
    }
    let problem =
        Problem::warning(Place::start_of(file), "", format!("the file has no `{key}`, so it is not read"));
    reader.note(problem.fix(format!("begin it with `{key}:`, or move it elsewhere")));
    None
}

/// Parses a file in `functions/`, unless it describes another program's functions, as a `serverless.yaml` does.
fn read_functions_if_meant(reader: &Reader, file: &str, text: &str) -> Option<YamlNode> {
    if !has_key(text, "functions") {
        return read_if_meant(reader, file, text, &["functions"]);
    }
    let parts = text.replace(['{', ','], "\n");
    if ["is", "takes", "returns", "returns?"].iter().any(|key| has_key(&parts, key))
        || text.trim_end().ends_with("functions: {}")
    {
        return reader.read(file, text);
    }
    let problem = Problem::warning(
        Place::start_of(file),
        "",
        "no function has `returns` or `is`, so the file is not read",
    );
    reader.note(problem.fix("give each function both keys, or move the file elsewhere"));
    None
}

/// Returns true if a line begins with `key`. The text need not be valid YAML.
fn has_key(text: &str, key: &str) -> bool {
    text.lines().any(|line| {
        let rest = line.trim_start_matches(['\u{feff}', '{', ' ', '"']).strip_prefix(key);
        rest.is_some_and(|rest| rest.starts_with([':', '"']))
    })
}

/// Returns the names of each connector's operations. Mistakes in these files are reported when the connectors are loaded.
fn list_operations(files: &Files) -> BTreeMap<String, BTreeSet<String>> {
    let reader = Reader::default();
    let mut all: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut fillers = Vec::new();
    for node in files
        .iter()
        .filter(|(file, _)| file.starts_with("connectors/"))
        .filter_map(|(file, text)| reader.read(file, text))
    {
        let Some(name) = node.get("connector").or_else(|| node.get("extends")).and_then(YamlNode::as_text)
        else {
            continue;
        };
        let operations = node.get("operations").and_then(YamlNode::as_map).unwrap_or_default();
        all.entry(name.to_owned()).or_default().extend(operations.iter().map(|(key, _)| key.text.clone()));
        fillers.extend(node.get("fills").map(|fills| (name.to_owned(), fills.clone())));
    }
    for role in read_sharing_roles(files, &str::to_owned, &reader) {
        for (name, fills) in &fillers {
            let own = all.entry(name.clone()).or_default();
            own.extend(role.list_given(fills, |operation| own.contains(operation)));
        }
    }
    all
}

impl Loader<'_> {
    /// Loads the test kits of the roles that are filled, by role. Reports a role whose name would hide a connector.
    pub(super) fn load_kits(
        &self,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) -> BTreeMap<Arc<str>, RoleKit> {
        let mut kits = BTreeMap::new();
        for role in self.reader.tables().definitions().roles.values() {
            if connectors.contains_key(&role.name)
                && role.filler.as_ref().is_none_or(|filler| filler.value != role.name)
            {
                let message =
                    format!("`{0}` is also a connector, which `call: {0}.…` would never reach", role.name);
                let fix = format!("rename one of them, or write `{0}: {0}` in {COMPANY}", role.name);
                self.reader.note(Problem::error(role.place.clone(), "role", message).fix(fix));
            }
            let kit = role.kit.as_ref().filter(|_| role.filler.is_some());
            let kit = kit
                .and_then(|kit| contract::parse_kit(&Item::at(kit, "verify", self.reader), role, connectors));
            kits.extend(kit.map(|kit| (role.name.clone(), kit)));
        }
        kits
    }
}
