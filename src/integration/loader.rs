//! Parses the files of an integration in the order in which they refer to one another. Each module below loads or checks one part.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_connector::protocol::ProtocolList;
use syncline_formats::edi::{Guide, Guides};
use syncline_model::document::{Item, ParsedDocuments, Place, Problem, Problems, Reader, YamlNode, suggest};

use crate::Integration;
use crate::environment::{ENVIRONMENTS, Overlay};
use crate::files::{Files, hash_files};
use crate::suite::subscribers::SubscriberRole;

mod aliases;
mod banks;
mod connectors;
mod data_flow;
mod definitions;
mod encodings;
mod exchanges;
mod loops;
mod migrations;
mod names;
mod notices;
mod polls;
mod processes;
mod queues;
mod reads;
mod regions;
mod schema_versions;
mod slos;
mod sources;
mod statements;
pub(crate) mod streams;
mod subscribers;
mod tables;
mod two_way;
pub(crate) mod views;
mod watches;

pub use encodings::compile_schema_file;
pub use regions::{RegionCrossing, list_crossings};
pub use schema_versions::find_incompatibilities;
pub(crate) use schema_versions::version_pointers;

/// Parses and checks all files. Returns the integration, which is only usable if no problem is an error, and the problems.
pub(crate) fn load_files(
    files: &Files,
    documents: &ParsedDocuments,
    named: &dyn Fn(&str) -> String,
    protocols: ProtocolList,
    environment: Option<&str>,
) -> (Integration, Problems) {
    let reader = Reader::default().with_documents(documents.clone());
    let overlays = Overlay::read_all(files, named, &reader);
    let environments = overlays.keys().cloned().collect();
    let overlay = Overlay::choose(overlays, environment, &named(ENVIRONMENTS), &reader);
    let reader = read_guides(files, named, tables::read_tables(files, named, documents, &overlay, reader))
        .with_documents(documents.clone());
    let integration = Loader {
        reader: &reader,
        files,
        named,
        protocols,
        overlay,
        unread: BTreeSet::new(),
        documents: names::LoadedDocuments::default(),
        subscriber_roles: SubscriberRole::read_all(files, named, &reader),
    }
    .load_all(environment, environments);
    (integration, reader.into_problems())
}

/// Reads the guides, for the files whose formats use them.
fn read_guides(files: &Files, named: &dyn Fn(&str) -> String, reader: Reader) -> Reader {
    let guides = files.iter().filter_map(|(file, text)| {
        let name = file.strip_prefix("edi/")?;
        let node = reader.read(&named(file), text)?;
        Guide::read(name.trim_end_matches(".yml").trim_end_matches(".yaml"), &Item::root(&node, &reader))
    });
    let guides: Guides = guides.collect();
    reader.with_guides(guides)
}

struct Loader<'l> {
    reader: &'l Reader,
    files: &'l Files,
    named: &'l dyn Fn(&str) -> String,
    protocols: ProtocolList,
    overlay: Overlay,
    /// Kinds of files that could not be parsed. References to these kinds are not reported as unknown.
    unread: BTreeSet<&'static str>,
    documents: names::LoadedDocuments,
    subscriber_roles: Vec<SubscriberRole>,
}

impl<'l> Loader<'l> {
    fn load_all(&mut self, environment: Option<&str>, environments: Vec<String>) -> Integration {
        syncline_expr::function::check_definitions(self.reader);
        let schemas = self.load_schemas();
        let mut connectors = self.load_connectors();
        let kits = self.load_kits(&connectors);
        let mut catalog = self.load_processes(&connectors);
        self.add_people(&mut catalog);
        self.add_subscriptions(&mut catalog, &connectors);
        self.check_subscribers(&catalog, &connectors);
        catalog.iter().for_each(|process| self.check_sends(process, &catalog));
        self.check_loops(&catalog);
        let presets = self.load_presets();
        let mut sources = self.load_sources(&presets, &schemas);
        sources::add_data_types(&mut sources, &catalog);
        self.add_banks(&mut sources);
        self.bind_sources(&mut sources, &catalog);
        self.add_watches(&sources, &mut connectors);
        self.link_systems(&mut catalog, &sources, &connectors);
        aliases::add_systems(&mut sources, &catalog);
        self.link_aliases(&mut catalog, &sources);
        let migrations = self.load_migrations(&catalog);
        self.check_keywords(&schemas);
        self.link_encodings(&sources, &connectors);
        for connector in connectors.values() {
            self.check_reconcile(connector, &catalog);
        }
        for source in sources.values() {
            self.check_source(source, &catalog, &schemas);
            self.check_versions(source, &schemas);
            self.check_poll(source, &connectors);
            self.check_queue(source, &sources, &connectors);
        }
        for process in catalog.iter() {
            self.check_owners(process, &sources, &connectors);
        }
        let slos = self.load_slos(&catalog);
        let rights = self.load_rights(&catalog);
        let notices = self.load_notices(&connectors, &sources);
        let streams = self.load_streams(&catalog, &connectors);
        let views = self.load_views(&catalog, &connectors);
        let (tables, hash) = (self.reader.tables().clone(), hash_files(self.files));
        let files = Arc::new(self.files.clone());
        let integration = Integration {
            catalog,
            sources,
            connectors,
            kits,
            schemas,
            migrations,
            slos,
            rights,
            notices,
            streams,
            views,
            tables,
            hash,
            expanded: files.clone(),
            files,
            edits: Vec::new(),
            packages: Vec::new(),
            senders: Vec::new(),
            starts: BTreeMap::new(),
            tie_outs: Vec::new(),
            protocols: self.protocols,
            environment: environment.map(str::to_owned),
            environments,
        };
        self.check_notice_teams(&integration);
        self.check_overlay(&integration);
        self.check_crossings(&integration);
        self.check_names(&integration.catalog);
        integration
    }

    /// Reports the connectors and sources that only the overlay has.
    fn check_overlay(&self, integration: &Integration) {
        let connectors: Vec<&str> = integration.connectors.keys().map(|name| &**name).collect();
        let sources: Vec<&str> = integration.sources.keys().map(|name| &**name).collect();
        for (what, parts, known) in
            [("connector", &self.overlay.connectors, connectors), ("source", &self.overlay.sources, sources)]
        {
            for (name, _) in parts.iter().filter(|(name, _)| !known.contains(&name.value.as_str())) {
                self.report_unknown(&name.place, &name.path, what, &name.value, &known);
            }
        }
    }

    /// Returns the files of one part, with the names used in problems. Leaves out tests and presets.
    fn files_in(&self, part: &'static str) -> impl Iterator<Item = (String, &'l str)> + use<'l> {
        let (named, files) = (self.named, self.files);
        let of_part = move |name: &str| {
            name.starts_with(part) && !name.contains("/presets/") && !name.ends_with(".test.yaml")
        };
        files
            .iter()
            .filter(move |(name, _)| of_part(name))
            .map(move |(name, text)| (named(name), text.as_str()))
    }

    /// Reports an owner without an escalation channel.
    fn check_owner(&self, node: &YamlNode, what: &str, team: &str, escalate: &str) {
        let owner = node.get("owner");
        if !team.is_empty() && escalate.is_empty() {
            let place = owner.map_or(&node.place, |owner| &owner.place);
            let message = format!("{what} has no `escalate` in `owner`");
            let fix = format!("write `owner: {{team: {team}, escalate: \"#channel\"}}`");
            self.reader.note(Problem::error(place.clone(), "owner.escalate", message).fix(fix));
        }
    }

    fn report_unknown(&self, place: &Place, path: &str, what: &str, name: &str, names: &[&str]) {
        if self.unread.contains(what) {
            return;
        }
        let fix = match suggest(name, names.iter().copied()) {
            Some(near) => format!("did you mean `{near}`?"),
            None if names.is_empty() => format!("add it: there is no {what} yet"),
            None => format!("add it, or use one of: {}", names.join(", ")),
        };
        self.reader
            .note(Problem::error(place.clone(), path, format!("there is no {what} `{name}`")).fix(fix));
    }

    fn report_error(&self, node: &YamlNode, key: &str, message: String, fix: impl Into<String>) {
        let place = node.get(key).map_or(&node.place, |node| &node.place);
        self.reader.note(Problem::error(place.clone(), key, message).fix(fix));
    }
}

#[cfg(test)]
mod tests;
