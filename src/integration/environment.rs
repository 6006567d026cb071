//! Environments: overlays of addresses, limits and tables. An integration contains all of them, so its hash is the same in each.

use std::collections::BTreeMap;

use syncline_model::document::{Item, Place, Problem, Reader, Spanned, YamlKind, YamlNode};

use crate::{Files, Integration};

pub mod keys;

/// The folder of the overlays.
pub(crate) const ENVIRONMENTS: &str = "environments";

/// The keys that say what a connector or source is and does. They are the same everywhere, or a test would prove nothing.
const FIXED: [&str; 8] =
    ["connector", "source", "owner", "fills", "operations", "outcomes", "subscribes", "messages"];

/// Returns true if a file is meant as an overlay. Any other may belong to another program, since integrations can be older than the folder.
pub(crate) fn is_overlay(text: &str) -> bool {
    has_key(text, "environment")
}

/// Returns true if a line begins with this key, even in a file that cannot be parsed.
pub(crate) fn has_key(text: &str, key: &str) -> bool {
    text.split(['\n', '\r']).any(|line| {
        let rest = line.trim_start_matches(['\u{feff}', '{', ' ', '"', '\'']).strip_prefix(key);
        rest.is_some_and(|rest| rest.trim_start_matches([' ', '"', '\'']).starts_with(':'))
    })
}

/// The differences of one environment.
#[derive(Debug, Default)]
pub(crate) struct Overlay {
    pub(crate) connectors: Vec<(Spanned<String>, YamlNode)>,
    pub(crate) sources: Vec<(Spanned<String>, YamlNode)>,
    /// The file that is read instead, by the file of a table.
    pub(crate) tables: BTreeMap<String, String>,
}

impl Overlay {
    /// Reads all overlays, by name.
    pub(crate) fn read_all(
        files: &Files,
        named: &dyn Fn(&str) -> String,
        reader: &Reader,
    ) -> BTreeMap<String, Self> {
        let mut all = BTreeMap::new();
        for (file, text) in files.iter().filter(|(file, _)| file.split('/').next() == Some(ENVIRONMENTS)) {
            let node = reader.read(&named(file), text);
            if let Some((name, overlay)) =
                node.and_then(|node| Self::parse(&Item::root(&node, reader), files))
                && all.insert(name.value.clone(), overlay).is_some()
            {
                let message = format!("environment `{}` is defined twice", name.value);
                name.refuse(reader, message, "give one of them another name, or delete it");
            }
        }
        all
    }

    /// Returns the chosen overlay. An integration without environments is the same in each.
    pub(crate) fn choose(
        mut all: BTreeMap<String, Self>,
        name: Option<&str>,
        folder: &str,
        reader: &Reader,
    ) -> Self {
        let Some(name) = name.filter(|_| !all.is_empty()) else { return Self::default() };
        all.remove(name).unwrap_or_else(|| {
            let problem =
                Problem::error(Place::start_of(folder), "", format!("there is no environment `{name}`"));
            let names = all.into_keys().collect::<Vec<_>>().join(", ");
            reader
                .note(problem.fix(format!("add a file with `environment: {name}`, or use one of: {names}")));
            Self::default()
        })
    }

    fn parse(item: &Item<'_>, files: &Files) -> Option<(Spanned<String>, Self)> {
        let mut top = item.fields()?;
        let find_file = |table: &Spanned<String>| {
            let file = format!("tables/{}.csv", table.value);
            if !files.contains_key(&file) {
                table.refuse(
                    item.reader(),
                    format!("there is no table `{}`", table.value),
                    format!("add {file}"),
                );
                return None;
            }
            Some(file)
        };
        let (name, tables) = (top.text("environment"), top.optional_entries("tables"));
        let tables =
            tables.iter().filter_map(|(table, other)| find_file(table).zip(find_file(&other.text()?)));
        let overlay = Self {
            tables: tables.collect(),
            ..Self::parse_parts(["connectors", "sources"].map(|key| top.optional_entries(key)))
        };
        top.finish();
        Some((name?, overlay))
    }

    /// Reads the entries of `connectors` and `sources`, which `company.yaml` has too.
    pub(crate) fn parse_parts(parts: [Vec<(Spanned<String>, Item<'_>)>; 2]) -> Self {
        let [connectors, sources] = parts.map(|entries| entries.into_iter().filter_map(parse_part).collect());
        Self { connectors, sources, tables: BTreeMap::new() }
    }

    /// Lays the differences over the document of a connector or a source. Values keep their places, so errors name the right file.
    pub(crate) fn apply(&self, mut document: YamlNode) -> YamlNode {
        for (key, parts) in [("connector", &self.connectors), ("source", &self.sources)] {
            let own = document.get(key).and_then(YamlNode::as_text);
            if let Some((_, part)) = parts.iter().find(|(name, _)| Some(name.value.as_str()) == own) {
                merge(&mut document, part);
            }
        }
        document
    }
}

fn parse_part((name, item): (Spanned<String>, Item<'_>)) -> Option<(Spanned<String>, YamlNode)> {
    if let Some((key, _)) = item.entries()?.iter().find(|(key, _)| FIXED.contains(&key.value.as_str())) {
        let message = format!("`{}` is the same in every environment", key.value);
        key.refuse(item.reader(), message, "change it in its own file; put values that differ into a table");
        return None;
    }
    Some((name, item.node().clone()))
}

fn merge(base: &mut YamlNode, over: &YamlNode) {
    // Merged, production would inherit the default address or the credentials of a test system.
    let is_whole = over.get("ref").or_else(|| over.get("scheme")).is_some();
    let (YamlKind::Map(entries), YamlKind::Map(changes), false) = (&mut base.kind, &over.kind, is_whole)
    else {
        return base.clone_from(over);
    };
    for (key, value) in changes {
        match entries.iter().position(|(own, _)| own.text == key.text) {
            Some(place) if value.kind == YamlKind::Null => drop(entries.remove(place)),
            Some(place) => merge(&mut entries[place].1, value),
            None => entries.push((key.clone(), value.clone())),
        }
    }
}

impl Integration {
    /// Checks that a node can run it.
    ///
    /// # Errors
    /// A text if it has environments, and was read for none.
    pub fn check_environment(&self) -> Result<(), String> {
        if self.environment.is_some() || self.environments.is_empty() {
            return Ok(());
        }
        Err(format!(
            "the integration has environments, and this node has none: start it with --environment or SYNCLINE_ENVIRONMENT, one of: {}",
            self.environments.join(", ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use syncline_connector::protocol::ProtocolList;

    use super::*;
    use crate::{LoadOutcome, read_files, read_in};

    fn read_live(overlay: &str, environment: Option<&str>) -> LoadOutcome {
        let mut files =
            read_files(concat!(env!("CARGO_MANIFEST_DIR"), "/../../config/examples/start").as_ref()).unwrap();
        files.insert("environments/live.yaml".to_owned(), format!("environment: live\n{overlay}\n"));
        files.insert("tables/accounts.csv".to_owned(), "code\nT1\n".to_owned());
        files.insert("tables/live/accounts.csv".to_owned(), "code\nL1\n".to_owned());
        read_in(&files, "", ProtocolList::HTTP_ONLY, environment)
    }

    #[test]
    fn an_environment_has_its_own_tables_and_the_same_hash() {
        let [plain, live] = [None, Some("live")]
            .map(|name| read_live("tables: {accounts: live/accounts}", name).integration.unwrap());
        let rows = [&plain, &live]
            .map(|one| one.tables.get("accounts").unwrap().iter_rows().next().unwrap().to_json());
        assert_eq!(rows, [r#"{"code":"T1"}"#, r#"{"code":"L1"}"#]);
        assert_eq!(plain.hash, live.hash);
    }

    #[test]
    fn maps_are_merged_but_references_inherit_no_default() {
        let parse = |text: &str| Reader::default().read("f", text).unwrap();
        let mut base = parse("{url: {ref: a, default: test}, limits: {a: 1, b: 2}, sandbox: true}");
        merge(&mut base, &parse("{url: {ref: b}, limits: {b: 3}, sandbox: null, more: 1}"));
        assert_eq!(base.to_json(), r#"{"url":{"ref":"b"},"limits":{"a":1,"b":3},"more":1}"#);
    }

    #[test]
    fn mistakes_are_reported_in_the_overlay() {
        for (overlay, expected) in [
            ("connectors: {deks: {strict: false}}", "did you mean `desk`?"),
            ("connectors: {desk: {limit: {}}}", "did you mean `limits`?"),
            ("sources: {website: {messages: {}}}", "`messages` is the same in every environment"),
            ("sources: {website: {preset: nobody}}", "nobody"),
            ("tables: {accounts: other}", "there is no table `other`"),
        ] {
            let problems = read_live(overlay, Some("live")).problems.to_string();
            assert!(
                problems.contains("environments/live.yaml:2:") && problems.contains(expected),
                "{problems}"
            );
        }
        assert!(read_live("", Some("life")).problems.to_string().contains("there is no environment `life`"));
    }
}
