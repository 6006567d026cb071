//! Traces changed files to the processes and teams that they affect. In doubt, a change affects more.

use std::collections::BTreeSet;

use syncline_actors::process::{LetterContent, Process, SendTarget, check};
use syncline_actors::rights::ChangeScope;
use syncline_actors::view::ViewSource;
use syncline_model::document::{Reader, YamlNode};

use super::list_changed_files;
use crate::files::is_in_package;
use crate::{Files, Integration};

/// Returns the parts that change if `new` replaces `old`. Owners are those of `old`, unless a part is new.
pub fn find_scope(old: &Integration, new: &Integration) -> ChangeScope {
    let mut finder = ScopeFinder { both: [old, new], scope: ChangeScope::default() };
    for file in list_affected_files(&old.expanded, &new.expanded) {
        for text in [old, new].into_iter().filter_map(|one| one.expanded.get(file)) {
            finder.add_file(file, text);
        }
    }
    // The cases of a package are not among the expanded files, so it is not known whose they are.
    let is_cases = |file: &&str| is_in_package(file) && file.ends_with(".test.yaml");
    for file in list_changed_files(&old.files, &new.files).into_iter().filter(is_cases) {
        finder.scope.changes_access |= file.contains("/rights/");
        finder.list_processes().for_each(|process| finder.add_process(&process.name));
    }
    // A file with such an ending is left out if another one has errors.
    let is_fragile = |file: &String| {
        matches!(find_folder(file), "rights" | "people")
            && file.rsplit('.').next().is_some_and(|ending| ending.contains(char::is_uppercase))
    };
    finder.scope.changes_access |= old.files.keys().any(is_fragile);
    finder.scope
}

/// Returns the processes that the file of a connector or a source serves.
pub(crate) fn list_served(integration: &Integration, file: &str, text: &str) -> BTreeSet<String> {
    let mut finder = ScopeFinder { both: [integration; 2], scope: ChangeScope::default() };
    finder.add_file(file, text);
    finder.scope.processes
}

/// Returns the parts that a change of a connector's address or keys affects.
#[doc(hidden)]
pub fn find_connector_scope(integration: &Integration, connector: &str) -> ChangeScope {
    let mut finder = ScopeFinder { both: [integration; 2], scope: ChangeScope::default() };
    finder.add_connector(connector);
    finder.scope
}

fn find_folder(file: &str) -> &str {
    file.split('/').next().unwrap_or_default()
}

/// Returns the changed files, and those that use their definitions, directly or through others.
fn list_affected_files<'f>(old: &'f Files, new: &'f Files) -> BTreeSet<&'f str> {
    let mut affected = list_changed_files(old, new);
    let mut open: Vec<&str> = affected.iter().copied().collect();
    while let Some(file) = open.pop() {
        let texts = [old, new].into_iter().filter_map(|files| files.get(file));
        let names: BTreeSet<String> = texts.flat_map(|text| list_defined_names(file, text)).collect();
        for (user, text) in new.iter().filter(|(user, _)| find_folder(user) != "tables") {
            if names.iter().any(|name| mentions(text, name)) && affected.insert(user) {
                open.push(user);
            }
        }
    }
    affected
}

/// Returns the names by which other files use a file.
fn list_defined_names(file: &str, text: &str) -> Vec<String> {
    let (folder, path) = file.split_once('/').unwrap_or_default();
    let read_keys = |key: &str| list_keys(Reader::default().read(file, text).as_ref(), key);
    match folder {
        "tables" | "schemas" | "databases" => {
            let name = path.rsplit('/').next().unwrap_or(path);
            vec![name.rsplit_once('.').map_or(name, |(stem, _)| stem).to_owned()]
        }
        "types" => [read_keys(folder), read_keys("tables")].concat(),
        "expressions" | "functions" => read_keys(folder),
        "environments" => read_keys("tables"),
        _ => Vec::new(),
    }
}

/// Returns the keys of the map at `key`, without the parameters of named expressions.
fn list_keys(node: Option<&YamlNode>, key: &str) -> Vec<String> {
    let entries = node.and_then(|node| node.get(key)?.as_map()).unwrap_or_default();
    entries.iter().map(|(key, _)| key.text.split('(').next().unwrap_or_default().trim().to_owned()).collect()
}

/// Returns true if `text` has `name` as a whole word, outside comment lines.
fn mentions(text: &str, name: &str) -> bool {
    let is_letter = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.lines().filter(|line| !line.trim_start().starts_with('#')).any(|line| {
        let mut places = line.match_indices(name);
        places.any(|(at, _)| {
            // An escaped line break or tab ends with a letter or digit too.
            let is_after_escape =
                ["\\n", "\\t", "\\u000a", "\\u0009"].iter().any(|one| line[..at].ends_with(one));
            (is_after_escape || !line[..at].ends_with(is_letter))
                && !line[at + name.len()..].starts_with(is_letter)
        })
    })
}

struct ScopeFinder<'i> {
    /// The old integration, then the new one.
    both: [&'i Integration; 2],
    scope: ChangeScope,
}

impl<'i> ScopeFinder<'i> {
    fn list_processes(&self) -> impl Iterator<Item = &'i Process> + use<'i> {
        self.both.into_iter().flat_map(|one| one.catalog.iter()).map(|process| &**process)
    }

    fn add_file(&mut self, file: &str, text: &str) {
        let folder = find_folder(file);
        if matches!(
            folder,
            "tables" | "schemas" | "databases" | "types" | "expressions" | "functions" | "slos"
        ) {
            return;
        }
        let node = Reader::default().read(file, text);
        let read = |key: &str| node.as_ref()?.get(key)?.to_plain_text();
        let subject = match folder {
            "connectors" => read("extends").or_else(|| read("connector")),
            "sources" if !file.contains("/presets/") => read("source"),
            _ => read("process"),
        };
        match (folder, subject) {
            // Notices carry links with which people decide.
            ("rights" | "people" | "notices", _) => self.scope.changes_access = true,
            ("processes", Some(name)) if !file.ends_with(".test.yaml") => self.add_definition(&name),
            ("processes" | "migrations", Some(name)) => self.add_process(&name),
            ("connectors", Some(name)) => self.add_connector(&name),
            ("sources", Some(name)) => self.add_source(&name),
            ("streams", _) => {
                for name in &list_keys(node.as_ref(), "processes") {
                    self.add_process(name);
                }
            }
            ("views", _) => self.add_view(&read("view").unwrap_or_default()),
            ("environments", _) => {
                for name in &list_keys(node.as_ref(), "connectors") {
                    self.add_connector(name);
                }
                for name in &list_keys(node.as_ref(), "sources") {
                    self.add_source(name);
                }
            }
            _ => self.list_processes().for_each(|process| self.add_process(&process.name)),
        }
    }

    fn add_owner(&mut self, team: Option<&str>, part: String) {
        if let Some(team) = team.filter(|team| !team.is_empty()) {
            self.scope.owners.entry(team.to_owned()).or_default().insert(part);
        }
    }

    fn add_process(&mut self, name: &str) {
        let team = self.both.into_iter().find_map(|one| Some(&*one.catalog.newest(name)?.owner.team));
        self.add_owner(team, format!("process {name}"));
        self.scope.processes.insert(name.to_owned());
    }

    /// Adds a process whose definition changes, and those that it sends to.
    fn add_definition(&mut self, name: &str) {
        self.add_process(name);
        self.scope.redefined.insert(name.to_owned());
        let versions = self.list_processes().filter(|process| *process.name == *name);
        for (_, send) in versions.flat_map(check::list_sends) {
            let receivers = self.list_processes().filter(|other| match (&send.to, &send.message) {
                (SendTarget::Key { process, .. }, _) => *process == other.name,
                (_, LetterContent::Named { name, .. }) => other.messages.contains_key(name),
                (_, LetterContent::Forward(_)) => true,
            });
            self.scope.processes.extend(receivers.map(|other| other.name.to_string()));
        }
    }

    /// Adds the parts whose data any version of a view shows.
    fn add_view(&mut self, name: &str) {
        for view in self.both.into_iter().flat_map(|one| one.views.values()).filter(|view| view.name == name)
        {
            match &view.source {
                ViewSource::Records(source) => {
                    self.add_process(&source.process);
                    source.related.keys().for_each(|process| self.add_process(process));
                }
                ViewSource::Call(source) => self.add_connector(&source.connector),
            }
        }
    }

    fn add_source(&mut self, name: &str) {
        let team = self.both.into_iter().find_map(|one| Some(&*one.sources.get(name)?.owner.team));
        self.add_owner(team, format!("source {name}"));
        self.add_receivers(name);
    }

    fn add_receivers(&mut self, source: &str) {
        let versions = self.both.into_iter().filter_map(|one| one.sources.get(source));
        let sends = versions.flat_map(|source| source.messages.values()).flat_map(|rule| &rule.send);
        self.scope.processes.extend(sends.map(|send| send.process.value.clone()));
    }

    fn add_connector(&mut self, name: &str) {
        let team = self.both.into_iter().find_map(|one| Some(&*one.connectors.get(name)?.owner.team));
        self.add_owner(team, format!("connector {name}"));
        let users = self.list_processes().filter(|process| {
            process.effects.values().any(|effect| *effect.connector == *name)
                || process.subscribers.iter().any(|one| *one.connector == *name)
        });
        self.scope.processes.extend(users.map(|process| process.name.to_string()));
        for one in self.both {
            let streamed =
                one.streams.iter().filter(|(_, all)| all.iter().any(|one| *one.connector == *name));
            self.scope.processes.extend(streamed.map(|(process, _)| process.to_string()));
            let compared = one.connectors.get(name).into_iter().flat_map(|connector| &connector.reconcile);
            self.scope.processes.extend(compared.map(|rule| rule.kind.value.clone()));
            // Sources poll, watch and consume through connectors.
            let sources = one
                .expanded
                .iter()
                .filter(|(file, text)| find_folder(file) == "sources" && mentions(text, name));
            for node in sources.filter_map(|(file, text)| Reader::default().read(file, text)) {
                self.add_receivers(node.get("source").and_then(YamlNode::as_text).unwrap_or_default());
            }
        }
    }
}
