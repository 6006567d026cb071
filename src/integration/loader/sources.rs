//! Loads the sources with their presets and schemas, and checks what they poll and send.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::process::Catalog;
use syncline_connector::contract::ConnectorDef;
use syncline_ingress::gate::Schemas;
use syncline_ingress::preset::Presets;
use syncline_ingress::source::{self, SourceDef};
use syncline_model::document::{Item, Spanned};

use super::Loader;
use crate::files::is_binary_schema;

impl Loader<'_> {
    pub(super) fn load_schemas(&self) -> Schemas {
        let mut schemas = Schemas::default();
        for (name, text) in
            self.files.iter().filter(|(name, _)| name.starts_with("schemas/") && !is_binary_schema(name))
        {
            let key = name.trim_start_matches("schemas/");
            schemas.add(key, text, &(self.named)(name), self.reader);
        }
        schemas
    }

    pub(super) fn load_presets(&self) -> Presets {
        let mut presets = Presets::builtin();
        for (name, text) in self.files.iter().filter(|(name, _)| name.starts_with("sources/presets/")) {
            presets.read(&(self.named)(name), text, self.reader);
        }
        presets
    }

    pub(super) fn load_sources(
        &mut self,
        presets: &Presets,
        schemas: &Schemas,
    ) -> BTreeMap<Arc<str>, SourceDef> {
        let mut sources = BTreeMap::new();
        for (file, text) in self.files_in("sources/") {
            let Some(node) = self.reader.read(&file, text) else {
                self.unread.insert("source");
                continue;
            };
            let node = self.overlay.apply(node);
            let Some(source) = source::parse(&Item::root(&node, self.reader), presets) else {
                self.unread.insert("source");
                continue;
            };
            let owner = &source.owner;
            self.check_owner(&node, &format!("source `{}`", source.name), &owner.team, &owner.escalate);
            if sources.contains_key(&source.name) {
                let message = format!("source `{}` is defined twice", source.name);
                self.report_error(&node, "source", message, "give one of them another name, or delete it");
                continue;
            }
            self.check_reads(&node, &source, schemas);
            self.documents.sources.push(node);
            sources.insert(source.name.clone(), source);
        }
        sources
    }

    /// Checks the operation that a polled source calls, and the message type of its items.
    pub(super) fn check_poll(&self, source: &SourceDef, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        if let Some(batch) = &source.batch {
            self.check_message(source, &batch.message);
        }
        let Some(poll) = &source.poll else { return };
        let call = &poll.call;
        if let Some(called) = self.find_operation((&call.place, &call.path), poll.target(), connectors) {
            self.check_paging(poll, called);
        }
        self.check_message(source, &poll.message);
    }

    pub(super) fn check_message(&self, source: &SourceDef, message: &Spanned<String>) {
        if !source.messages.contains_key(&message.value) {
            let names: Vec<_> = source.messages.keys().map(String::as_str).collect();
            let what = format!("message of source `{}`", source.name);
            self.report_unknown(&message.place, &message.path, &what, &message.value, &names);
        }
    }

    /// Checks that the schemas of a source exist and that the target processes accept its messages.
    pub(super) fn check_source(&self, source: &SourceDef, catalog: &Catalog, schemas: &Schemas) {
        for meaning in source.messages.values() {
            for schema in meaning.schemas.values().filter(|schema| !schemas.has(&schema.value)) {
                self.report_unknown(
                    &schema.place,
                    &schema.path,
                    "schema",
                    &schema.value,
                    &schemas.names().collect::<Vec<_>>(),
                );
            }
            for send in &meaning.send {
                let Some(process) = catalog.newest(&send.process.value) else {
                    let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                    self.report_unknown(
                        &send.process.place,
                        &send.process.path,
                        "process",
                        &send.process.value,
                        &names,
                    );
                    continue;
                };
                let Some(message) = process.messages.get(&*send.name.value) else {
                    let what = format!("message of process `{}`", process.name);
                    let names: Vec<_> = process.messages.keys().map(|name| &**name).collect();
                    self.report_unknown(&send.name.place, &send.name.path, &what, &send.name.value, &names);
                    continue;
                };
                let at = (&send.name.place, &*send.name.path);
                let names = (&*process.name, &*send.name.value);
                self.check_kind_of_message(at.0, at.1, names, message, send.is_command);
                self.check_message_data(at, &send.map, process, &send.name.value);
            }
        }
    }
}

/// Gives each message that a source sends the type that its process declares. Data that does not fit then waits in quarantine, where it
/// is mapped again once the source's file is corrected.
pub(super) fn add_data_types(sources: &mut BTreeMap<Arc<str>, SourceDef>, catalog: &Catalog) {
    for send in
        sources.values_mut().flat_map(|source| source.messages.values_mut()).flat_map(|rule| &mut rule.send)
    {
        send.data_type = catalog
            .newest(&send.process.value)
            .and_then(|process| process.messages.get(&*send.name.value)?.data.clone());
    }
}
