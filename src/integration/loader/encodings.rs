//! Checks the `encoding` of sources and operations, and compiles the schemas in Avro and Protobuf that they name.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_connector::contract::{BodyTemplate, ConnectorDef, OutgoingSchema};
use syncline_encodings::{BinarySchema, Error, SchemaLanguage, SchemaText};
use syncline_ingress::source::{EncodingRule, SourceDef};
use syncline_model::document::Spanned;

use super::Loader;
use crate::files::Files;

/// Returns the files with Avro or Protobuf, each with its path below `schemas/` and its language.
fn list_schema_files(files: &Files) -> impl Iterator<Item = (&str, SchemaLanguage, &String)> {
    files.iter().filter_map(|(name, text)| {
        Some((name.strip_prefix("schemas/")?, SchemaLanguage::of_file(name)?, text))
    })
}

/// Compiles the file at `path` below `schemas/`; `None` if there is none. Protobuf may import the other files by such paths.
pub fn compile_schema_file(files: &Files, path: &str) -> Option<Result<BinarySchema, Error>> {
    let (_, language, text) = list_schema_files(files).find(|(name, ..)| *name == path)?;
    let imports: Vec<_> = list_schema_files(files)
        .filter(|(_, other, _)| language == SchemaLanguage::Protobuf && *other == language)
        .map(|(name, _, text)| SchemaText { name: name.to_owned(), text: text.clone() })
        .collect();
    Some(BinarySchema::compile(language, &SchemaText { name: path.to_owned(), text: text.clone() }, &imports))
}

impl Loader<'_> {
    /// Checks each `encoding`, and gives operations the schemas of their files.
    pub(super) fn link_encodings(
        &self,
        sources: &BTreeMap<Arc<str>, SourceDef>,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        for rule in sources.values().filter_map(|source| source.encoding.as_ref()) {
            match rule {
                EncodingRule::Registry { connector, .. } => self.check_registry(connector, connectors),
                EncodingRule::File { path, message } => drop(self.load_schema_file(path, message.as_deref())),
            }
        }
        for operation in connectors.values().flat_map(|connector| connector.operations.values()) {
            let BodyTemplate::Encoded(body) = &operation.request.body else { continue };
            match &body.schema {
                OutgoingSchema::Subject { registry, .. } => self.check_registry(registry, connectors),
                OutgoingSchema::File { path, compiled } => {
                    if let Some(schema) = self.load_schema_file(path, body.message.as_deref()) {
                        let _ = compiled.set(Arc::new(schema));
                    }
                }
            }
        }
    }

    fn check_registry(&self, name: &Spanned<String>, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        let is_http = |connector: &ConnectorDef| {
            connector.base_url.as_written().is_none_or(|address| address.starts_with("http"))
        };
        match connectors.get(&*name.value) {
            Some(connector) if is_http(connector) => {}
            Some(_) => name.refuse(
                self.reader,
                format!("connector `{}` is not a schema registry", name.value),
                "name a connector with `base_url: https://HOST`",
            ),
            None => {
                let candidates = connectors.values().filter(|connector| is_http(connector));
                let names: Vec<&str> = candidates.map(|connector| &*connector.name).collect();
                self.report_unknown(&name.place, &name.path, "connector", &name.value, &names);
            }
        }
    }

    fn load_schema_file(&self, path: &Spanned<String>, message: Option<&str>) -> Option<BinarySchema> {
        let Some(compiled) = compile_schema_file(self.files, &path.value) else {
            let names: Vec<&str> = list_schema_files(self.files).map(|(name, ..)| name).collect();
            self.report_unknown(&path.place, &path.path, "Avro or Protobuf schema", &path.value, &names);
            return None;
        };
        let checked = compiled.and_then(|schema| schema.check_name(message).map(|()| schema));
        let refuse = |error| {
            let fix = format!("correct schemas/{} or `encoding`", path.value);
            path.refuse(self.reader, format!("the schema cannot be used: {error}"), fix);
        };
        checked.map_err(refuse).ok()
    }
}
