//! Compares two integrations: what changed, which systems it affects, and what is a breaking change.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use syncline_actors::process::{Catalog, Dependency, Process, VersionMatch, check};
use syncline_actors::slo::Slo;
use syncline_formats::schema::{VersionPair, compare, sort_versions};
use syncline_ingress::source::{MessageRule, SourceDef};
use syncline_model::document::table::Table;
use syncline_model::value::{SmolStr, Value};

use super::{Files, Integration};
use crate::loader::version_pointers;

mod contracts;
mod definitions;
mod fields;
mod intakes;
mod views;

use definitions::ReachFinder;

/// One change between two integrations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct IntegrationChange {
    /// `process`, `command`, `stream`, `view`, `mask`, `source`, `connector`, `schema`, `objective`, `table`, `guide`, `notices`,
    /// `package`, `definitions`, `type`, `role`, `setting`, `hook` or `file`.
    pub what: &'static str,
    /// Its name, e.g. `order 2` or `crm opportunity.confirmed 1`.
    pub name: String,
    /// The change, in words.
    pub change: String,
    /// True if it breaks a sender, a receiver or a live instance.
    pub breaking: bool,
    /// The sources and connectors affected.
    pub systems: BTreeSet<String>,
}

/// All changes, in order.
#[derive(Debug, Default, Serialize)]
pub struct IntegrationDiff {
    /// The changes.
    pub changes: Vec<IntegrationChange>,
    /// Processes with an added, removed or changed version, or in `running`, and their old versions.
    pub processes: BTreeMap<String, BTreeSet<u32>>,
    /// Processes whose running entities get a changed function, type, table or role at once.
    pub running: BTreeSet<String>,
}

impl IntegrationDiff {
    /// Returns true if any change is a breaking one.
    pub fn is_breaking(&self) -> bool {
        self.changes.iter().any(|change| change.breaking)
    }
}

/// Compares `old` with `new`, given the files of both. Packages count with the files that they bring.
pub fn compare_integrations(old: (&Integration, &Files), new: (&Integration, &Files)) -> IntegrationDiff {
    let [old, new] =
        [old, new].map(|(one, files)| (one, if one.packages.is_empty() { files } else { &*one.expanded }));
    let (mut found, reach) = (IntegrationDiff::default(), ReachFinder::new(old.0, new.0));
    found.compare_packages(old.0, new.0);
    found.compare_processes(old.0, new.0);
    found.compare_contracts(old.0, new.0);
    found.compare_views(old.0, new.0);
    found.compare_masks(old.0, new.0);
    found.compare_sources(old, new);
    found.compare_intakes(old.0, new.0);
    found.compare_connectors(old, new);
    found.compare_objectives(old.0, new.0);
    found.compare_tables(&reach, old, new);
    found.compare_notices(old.1, new.1);
    found.compare_guides(old.1, new.1);
    found.compare_definitions(&reach, old.1, new.1);
    found.compare_other_files(old.1, new.1);
    found
}

impl IntegrationDiff {
    fn add(
        &mut self,
        what: &'static str,
        name: String,
        change: impl Into<String>,
        breaking: bool,
        systems: BTreeSet<String>,
    ) {
        self.changes.push(IntegrationChange { what, name, change: change.into(), breaking, systems });
    }

    fn compare_processes(&mut self, old: &Integration, new: &Integration) {
        for process in old.catalog.iter() {
            let name = format!("{} {}", process.name, process.version);
            let systems = list_systems(process, &[old, new]);
            match new.catalog.version(&process.name, process.version) {
                Some(same) => {
                    let Some(cause) = describe_redefinition((&old.catalog, process), (&new.catalog, same))
                    else {
                        continue;
                    };
                    let change = format!(
                        "has changed{cause} under the same version: a node that knows the old text refuses to start; give it version {}",
                        process.version + 1
                    );
                    self.add("process", name, change, true, systems);
                }
                None if new.catalog.newest(&process.name).is_none() => {
                    let change = "is removed: messages to it go to quarantine; running instances continue with the definition in the store";
                    self.add("process", name, change, true, systems);
                }
                None => {
                    let change = "is removed: running instances continue with the definition in the store";
                    self.add("process", name, change, false, systems);
                }
            }
            self.processes.entry(process.name.to_string()).or_default().insert(process.version);
        }
        for process in new.catalog.iter() {
            if old.catalog.version(&process.name, process.version).is_none() {
                self.compare_new_version(process, &old.catalog, &[old, new]);
            }
        }
    }

    /// Compares the objectives. A changed objective breaks nobody, but its owners should know.
    fn compare_objectives(&mut self, old: &Integration, new: &Integration) {
        let by_name = |integration: &'_ Integration| -> BTreeMap<String, String> {
            let promise = |slo: &Slo| {
                let (process, milestone) = (&slo.process.value, &slo.milestone.value);
                let days = slo.window.as_secs_f64() / 86_400.0;
                format!(
                    "{}% of `{process}` reach `{milestone}` in time, over {days} days",
                    slo.target * 100.0
                )
            };
            integration.slos.iter().map(|slo| (slo.name.to_string(), promise(slo))).collect()
        };
        let (before, now) = (by_name(old), by_name(new));
        let all: BTreeSet<&String> = before.keys().chain(now.keys()).collect();
        for name in all {
            let change = match (before.get(name), now.get(name)) {
                (None, Some(promise)) => format!("is new: {promise}"),
                (Some(promise), None) => format!("is gone: {promise}"),
                (Some(old), Some(new)) if old != new => format!("was {old}; is {new}"),
                _ => continue,
            };
            self.add("objective", name.clone(), change, false, BTreeSet::new());
        }
    }

    /// Compares the files of rights, people, streams, views and migrations by their text.
    fn compare_other_files(&mut self, old: &Files, new: &Files) {
        for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let effect = match name.split('/').next() {
                Some("rights" | "people") => ": check who may see and do what",
                Some("streams") if !name.ends_with(".test.yaml") => ": check what its subscribers get",
                Some("views") if !name.ends_with(".test.yaml") => ": check what its callers get",
                Some("environments") => ": check its addresses, limits and tables",
                Some("migrations") => "",
                _ if crate::files::is_binary_schema(name) => {
                    ": check that senders and receivers use the same schema"
                }
                _ => continue,
            };
            let change = match (old.get(name), new.get(name)) {
                (before, after) if before == after => continue,
                (None, _) => "is new",
                (_, None) => "is removed",
                _ => "has changed",
            };
            self.add("file", name.clone(), format!("{change}{effect}"), false, BTreeSet::new());
        }
    }

    /// Compares the notification rules.
    fn compare_notices(&mut self, old: &Files, new: &Files) {
        let text = |files: &Files| -> Vec<String> {
            let own = files.iter().filter(|(name, _)| name.starts_with("notices/"));
            own.map(|(_, text)| text.clone()).collect()
        };
        let change = match (text(old), text(new)) {
            (before, after) if before == after => return,
            (before, _) if before.is_empty() => "are new: teams are told about their open exceptions",
            (_, after) if after.is_empty() => "are removed: nobody is told about open exceptions",
            _ => "have changed",
        };
        self.add("notices", "notices".to_owned(), change, false, BTreeSet::new());
    }

    /// Compares the guides for documents of X12 and EDIFACT. Without its guide, a document is rejected.
    fn compare_guides(&mut self, old: &Files, new: &Files) {
        let names: BTreeSet<&str> =
            old.keys().chain(new.keys()).filter_map(|file| file.strip_prefix("edi/")).collect();
        for name in names {
            let text = |files: &Files| files.get(&format!("edi/{name}")).cloned();
            let (change, is_breaking) = match (text(old), text(new)) {
                (before, after) if before == after => continue,
                (None, _) => ("is new", false),
                (_, None) => {
                    ("is removed: its documents are rejected, unless the program has a guide for them", true)
                }
                _ => ("has changed", false),
            };
            let name = name.trim_end_matches(".yaml").to_owned();
            self.add("guide", name, change, is_breaking, BTreeSet::new());
        }
    }

    /// Adds the changes of lookup tables to the diff. Removing data from a table that is in use is a breaking change.
    fn compare_tables(
        &mut self,
        reach: &ReachFinder<'_>,
        (old, old_files): (&Integration, &Files),
        (new, new_files): (&Integration, &Files),
    ) {
        let names: BTreeSet<&str> = old.tables.names().chain(new.tables.names()).collect();
        for name in names {
            let users = list_users(name, old_files, new_files);
            let change = match (old.tables.get(name), new.tables.get(name)) {
                (Some(before), Some(after)) => match compare_rows(before, after) {
                    Some(change) => change,
                    None => continue,
                },
                (None, _) => ("is new".to_owned(), false),
                (Some(_), None) => ("is gone".to_owned(), true),
            };
            let (mut change, loses) = change;
            if !users.is_empty() {
                let users = users.iter().copied().collect::<Vec<_>>().join(", ");
                change = format!("{change}; used in {users}");
            }
            change += &self.note_reach(&reach.find_processes(&[Dependency::Table(name.to_owned())]), old);
            self.add("table", name.to_owned(), change, loses && !users.is_empty(), BTreeSet::new());
        }
    }

    fn compare_new_version(&mut self, process: &Process, before: &Catalog, all: &[&Integration]) {
        let name = format!("{} {}", process.name, process.version);
        let systems = list_systems(process, all);
        let Some(last) = before.newest(&process.name) else {
            return self.add("process", name, "is new", false, systems);
        };
        if all
            .last()
            .and_then(|new| new.catalog.newest(&process.name))
            .is_some_and(|newest| newest.version > process.version)
        {
            return self.add(
                "process",
                name,
                "is added as an older version: no instance begins under it",
                false,
                systems,
            );
        }
        let olds = before.iter().filter(|old| old.name == process.name).map(|old| old.version);
        self.processes.entry(process.name.to_string()).or_default().extend(olds);
        let gone: Vec<&str> = last
            .messages
            .keys()
            .filter(|name| !process.messages.contains_key(*name))
            .map(|name| &**name)
            .collect();
        let parts = [
            ("state", list_name_changes(&last.states, &process.states)),
            ("message", list_name_changes(&last.messages, &process.messages)),
            ("effect", list_name_changes(&last.effects, &process.effects)),
            ("field", list_name_changes(&last.fields, &process.fields)),
        ];
        let parts: Vec<String> = parts
            .iter()
            .filter(|(_, changes)| !changes.is_empty())
            .map(|(what, changes)| format!("{what}s {changes}"))
            .chain(fields::list_field_changes(last, process))
            .collect();
        let inner = if parts.is_empty() { "with the same parts".to_owned() } else { parts.join("; ") };
        let mut change = format!("is new, besides {}: {inner}; new instances begin under it", last.version);
        if !gone.is_empty() {
            change = format!("{change}; senders that still send {} are refused", gone.join(", "));
        }
        self.add("process", name, change, !gone.is_empty(), systems);
    }

    fn compare_sources(
        &mut self,
        (old, old_files): (&Integration, &Files),
        (new, new_files): (&Integration, &Files),
    ) {
        let own = |name: &str| BTreeSet::from([name.to_owned()]);
        for (name, before) in &old.sources {
            let Some(after) = new.sources.get(name) else {
                self.add(
                    "source",
                    name.to_string(),
                    "is removed: its messages are answered with 401",
                    true,
                    own(name),
                );
                continue;
            };
            self.compare_messages(before, after, old, new);
            if is_same_file(old_files, new_files, "sources/", &format!("source: {name}")) == Some(false) {
                self.add("source", name.to_string(), "its file has changed", false, own(name));
            }
        }
        for name in new.sources.keys().filter(|name| !old.sources.contains_key(*name)) {
            self.add("source", name.to_string(), "is new", false, own(name));
        }
    }

    fn compare_messages(
        &mut self,
        before: &SourceDef,
        after: &SourceDef,
        old: &Integration,
        new: &Integration,
    ) {
        let own = || BTreeSet::from([before.name.to_string()]);
        for (event_type, meaning) in &before.messages {
            let name = format!("{} {event_type}", before.name);
            let Some(now) = after.messages.get(event_type) else {
                self.add("source", name, "is removed: such messages go to quarantine", true, own());
                continue;
            };
            for version in sort_versions(meaning.schemas.keys()) {
                let (name, file) = (format!("{name} {version}"), &meaning.schemas[version]);
                let Some(other) = now.schemas.get(version) else {
                    self.add(
                        "schema",
                        name,
                        "is removed: messages of this version go to quarantine",
                        true,
                        own(),
                    );
                    continue;
                };
                let models = old.schemas.model(&file.value).zip(new.schemas.model(&other.value));
                let Some(((was, _), (is, outside))) = models else { continue };
                if was == is {
                    continue;
                }
                let sides = VersionPair { writer: version, reader: version, reader_is_newer: true };
                let found = compare(was, is, sides, &version_pointers(now));
                if let Some(first) = found.first() {
                    let more = if found.len() > 1 {
                        format!(" (and {} more)", found.len() - 1)
                    } else {
                        String::new()
                    };
                    let change = format!("refuses messages that were valid: {}{more}", first.message);
                    self.add("schema", name, change, true, own());
                } else if outside.iter().any(|outside| !outside.is_slip) {
                    self.add("schema", name, "has changed in a way that cannot be judged", true, own());
                } else {
                    self.add("schema", name, "has changed; all that was valid is valid", false, own());
                }
            }
            self.compare_new_schemas(&name, meaning, now, new, own());
        }
        for event_type in after.messages.keys().filter(|name| !before.messages.contains_key(*name)) {
            self.add("source", format!("{} {event_type}", before.name), "is new", false, own());
        }
    }

    #[expect(clippy::needless_pass_by_value, reason = "the names are made for this call alone")]
    fn compare_new_schemas(
        &mut self,
        name: &str,
        before: &MessageRule,
        now: &MessageRule,
        new: &Integration,
        own: BTreeSet<String>,
    ) {
        let verdicts = super::find_incompatibilities(now, &new.schemas);
        for version in
            sort_versions(now.schemas.keys().filter(|version| !before.schemas.contains_key(*version)))
        {
            let broken = verdicts.iter().find(|finding| finding.newer == version || finding.older == version);
            let change = match broken {
                Some(finding) => {
                    format!("is new: {}: {}", finding.describe_affected(), finding.found.message)
                }
                None => "is new and as compatible as was declared".to_owned(),
            };
            self.add("schema", format!("{name} {version}"), change, broken.is_some(), own.clone());
        }
    }

    fn compare_connectors(
        &mut self,
        (old, old_files): (&Integration, &Files),
        (new, new_files): (&Integration, &Files),
    ) {
        let own = |name: &str| BTreeSet::from([name.to_owned()]);
        let called: BTreeSet<(String, String)> = old
            .catalog
            .iter()
            .flat_map(|process| check::list_calls(process).into_keys())
            .map(|(c, o)| (c.to_string(), o.to_string()))
            .collect();
        for (name, before) in &old.connectors {
            let is_called = |operation: &str| called.contains(&(name.to_string(), operation.to_owned()));
            let Some(after) = new.connectors.get(name) else {
                let breaking = before.operations.keys().any(|operation| is_called(operation));
                let change = if breaking {
                    "is removed: calls of running instances will never be sent"
                } else {
                    "is removed"
                };
                self.add("connector", name.to_string(), change, breaking, own(name));
                continue;
            };
            for operation in
                before.operations.keys().filter(|operation| !after.operations.contains_key(*operation))
            {
                let breaking = is_called(operation);
                let change =
                    if breaking { "is removed, and running instances call it" } else { "is removed" };
                self.add("connector", format!("{name}.{operation}"), change, breaking, own(name));
            }
            for operation in
                after.operations.keys().filter(|operation| !before.operations.contains_key(*operation))
            {
                self.add("connector", format!("{name}.{operation}"), "is new", false, own(name));
            }
            if is_same_file(old_files, new_files, "connectors/", &format!("connector: {name}")) == Some(false)
                || !list_extensions(old_files, name).eq(list_extensions(new_files, name))
            {
                self.add("connector", name.to_string(), "its file has changed", false, own(name));
            }
        }
        for name in new.connectors.keys().filter(|name| !old.connectors.contains_key(*name)) {
            self.add("connector", name.to_string(), "is new", false, own(name));
        }
    }
}

/// Returns the words for the definitions in which a version has changed; `None` if a node would accept it.
fn describe_redefinition(
    (old, was): (&Catalog, &Process),
    (new, is): (&Catalog, &Process),
) -> Option<String> {
    let found = new.match_stored(is, &was.text);
    let VersionMatch::Changed(definitions) = &found else { return None };
    // Only the store knows the shared definitions with which an older version runs.
    let is_unknown = old.newest(&was.name).is_some_and(|newest| newest.version > was.version)
        && !definitions.is_empty()
        && !definitions.iter().any(|one| was.own_definitions.contains(one));
    (!is_unknown).then(|| found.describe_cause())
}

/// Returns true if the file containing the line `says` is the same in both, or `None` if one of them has no such file.
fn is_same_file(old: &Files, new: &Files, part: &str, says: &str) -> Option<bool> {
    let of = |files: &Files| {
        let mut files = files.iter().filter(|(name, _)| name.starts_with(part));
        files.find(|(_, text)| text.lines().any(|line| line.trim_end() == says)).map(|(_, text)| text.clone())
    };
    Some(of(old)? == of(new)?)
}

/// Returns the texts of the files that extend a connector.
fn list_extensions<'f>(files: &'f Files, connector: &'f str) -> impl Iterator<Item = &'f String> {
    let extends = move |text: &&String| {
        text.lines().any(|line| line.trim_end().strip_prefix("extends: ") == Some(connector))
    };
    files.iter().filter(|(name, _)| name.starts_with("connectors/")).map(|(_, text)| text).filter(extends)
}

/// Describes how the rows of a table differ, by the first column, and whether anything was removed; `None` if they are the same.
fn compare_rows(before: &Table, after: &Table) -> Option<(String, bool)> {
    let by_key = |table: &Table| {
        let mut rows: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let key = table.columns().first().map_or_default(SmolStr::as_str);
        for row in table.iter_rows() {
            let key = row.get(key).map_or_default(Value::to_plain_text);
            rows.entry(key).or_default().push(row.to_json());
        }
        rows
    };
    let columns = |table: &Table| table.columns().iter().map(|name| (name.clone(), ())).collect();
    let columns = list_name_changes(&columns(before), &columns(after));
    let (old, new) = (by_key(before), by_key(after));
    let added = new.keys().filter(|key| !old.contains_key(*key)).count();
    let gone = old.keys().filter(|key| !new.contains_key(*key)).count();
    let changed = old.iter().filter(|(key, rows)| new.get(*key).is_some_and(|new| new != *rows)).count();
    let mut parts = Vec::new();
    if !columns.is_empty() {
        parts.push(format!("columns {columns}"));
    }
    for (count, what) in [(added, "new"), (gone, "gone"), (changed, "changed")] {
        if count > 0 {
            parts.push(format!("{count} {} {what}", if count == 1 { "key" } else { "keys" }));
        }
    }
    let loses = gone > 0 || before.columns().iter().any(|column| !after.columns().contains(column));
    (!parts.is_empty()).then(|| (parts.join(", "), loses))
}

/// Returns the files whose expressions use a table, before or after.
fn list_users<'f>(table: &str, old: &'f Files, new: &'f Files) -> BTreeSet<&'f str> {
    let calls: Vec<String> = ["table", "lookup"]
        .iter()
        .flat_map(|function| ["'", "\"", "\\\""].map(|quote| format!("{function}({quote}{table}{quote}")))
        .collect();
    let uses = |text: &str| calls.iter().any(|call| text.contains(call));
    old.iter().chain(new).filter(|(_, text)| uses(text)).map(|(name, _)| name.as_str()).collect()
}

/// Returns the systems that send to a process, and those that it calls.
fn list_systems(process: &Process, integrations: &[&Integration]) -> BTreeSet<String> {
    let called = check::list_calls(process).into_keys().map(|(connector, _)| connector.to_string());
    let sends = |source: &&SourceDef| {
        let mut all = source.messages.values().flat_map(|meaning| &meaning.send);
        all.any(|send| *send.process.value == *process.name)
    };
    let senders = integrations.iter().flat_map(|integration| integration.sources.values());
    senders.filter(sends).map(|source| source.name.to_string()).chain(called).collect()
}

/// Lists the added and removed names, e.g. `+new, -gone`.
fn list_name_changes<K: AsRef<str> + Ord, V>(old: &BTreeMap<K, V>, new: &BTreeMap<K, V>) -> String {
    let more = new.keys().filter(|key| !old.contains_key(*key)).map(|key| format!("+{}", key.as_ref()));
    let less = old.keys().filter(|key| !new.contains_key(*key)).map(|key| format!("-{}", key.as_ref()));
    more.chain(less).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
