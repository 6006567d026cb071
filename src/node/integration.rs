//! Reads and checks an integration: the directory of processes, sources, connectors and schemas. Checks each file, then the
//! references between files, and reports every mistake with its place and a fix.
//!
//! ```text
//! DIR/processes/*.yaml    state machines         DIR/processes/*.test.yaml   their given/when/then tests
//! DIR/sources/*.yaml      systems that call us   DIR/sources/presets/*.yaml  signature schemes by vendor
//! DIR/connectors/*.yaml   systems that we call   DIR/schemas/**.json         JSON Schemas of incoming messages
//! DIR/migrations/*.yaml   migrations of instances between process versions
//! DIR/slos/*.yaml         service level objectives, in the OpenSLO format
//! DIR/people/*.yaml       people, for steps that need a second person's approval
//! DIR/rights/*.yaml      who may do what             DIR/rights/*.test.yaml      their tests
//! DIR/notices/*.yaml      who is told about open exceptions, and when
//! DIR/streams/*.yaml      which business events are published  DIR/streams/*.test.yaml  their tests
//! DIR/tables/**.csv       lookup tables for expressions
//! DIR/schemas/**.avsc, **.proto   schemas of messages in Avro and Protobuf
//! DIR/databases/**.sql    the tables and columns of databases, for checking SQL
//! DIR/edi/**.yaml         guides: what X12 and EDIFACT documents look like
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use include_dir::{Dir, include_dir};
use sha2::{Digest as _, Sha256};
use syncline_actors::document::{Item, Place, Problem, Problems, Reader, Spanned, YamlNode, suggest};
use syncline_actors::expr::Expr;
use syncline_actors::format::edi::{Guide, Guides};
use syncline_actors::letter::{self, XREF};
use syncline_actors::mapping::Mapping;
use syncline_actors::migration::MigrationPlan;
use syncline_actors::notice::Notices;
use syncline_actors::ownership::{OPERATOR, PROCESS};
use syncline_actors::people::People;
use syncline_actors::process::{
    BUILTIN, Catalog, LetterContent, MessageDef, Process, SendTarget, check, parse,
};
use syncline_actors::rights::Rights;
use syncline_actors::slo::{self, Slo};
use syncline_actors::table::{Table, Tables};
use syncline_encodings::SchemaLanguage;
use syncline_host::stream::Streams;
use syncline_ingress::gate::Schemas;
use syncline_ingress::preset::Presets;
use syncline_ingress::source::{self, SourceDef};
use syncline_outbox::contract::{self, ConnectorDef, OperationDef, ReconcileRule};

mod aliases;
mod data_flow;
mod difference;
mod encodings;
mod exchanges;
mod loops;
mod migrations;
mod notices;
pub mod package;
mod queues;
mod reads;
mod schema_versions;
mod statements;
mod streams;
mod watches;

pub use difference::{IntegrationChange, IntegrationDiff, compare_integrations};
pub(crate) use encodings::compile_schema_file;
pub use schema_versions::find_incompatibilities;

/// A checked integration.
#[derive(Debug)]
pub struct Integration {
    /// All processes, in every version.
    pub catalog: Catalog,
    /// The sources, by name.
    pub sources: BTreeMap<Arc<str>, SourceDef>,
    /// The connectors, by name.
    pub connectors: BTreeMap<Arc<str>, ConnectorDef>,
    /// The schemas, by their path below `schemas/`.
    pub schemas: Schemas,
    /// Migrations between process versions, by file name without its extension, e.g. `order.1-2`.
    pub migrations: BTreeMap<String, MigrationPlan>,
    /// The service level objectives, by name.
    pub slos: Vec<Slo>,
    /// The rules that narrow the rights of the roles.
    pub rights: Rights,
    /// The rules for notices about open exceptions; `None` if the integration has none.
    pub notices: Option<Notices>,
    /// The streams of business events, by process.
    pub streams: Streams,
    /// The lookup tables, by their path below `tables/` without its ending.
    pub tables: Tables,
    /// Identifies this set of files: the first 6 bytes of a SHA-256 over all of them, in hex.
    pub hash: String,
    /// The files from which it was read.
    pub files: Arc<Files>,
}

/// The result of reading a directory: the integration if it has no errors, the problems, and the texts they refer to.
#[derive(Debug)]
pub struct LoadOutcome {
    /// The integration; `None` if a problem is an error.
    pub integration: Option<Integration>,
    /// Errors and warnings, by place.
    pub problems: Problems,
    /// The texts of all files, by the names used in the problems.
    pub texts: BTreeMap<String, String>,
}

/// The reasons why a directory cannot be read at all.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or directory could not be read. Nothing was loaded.
    #[error("cannot read {path}: {error}")]
    Unreadable {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        error: std::io::Error,
    },
    /// The directory does not exist.
    #[error(
        "there is no directory {0}: name the one that has processes/, sources/ and connectors/, e.g. `config`"
    )]
    Missing(PathBuf),
    /// The directory contains no part of an integration.
    #[error(
        "{0} holds no processes/, sources/ or connectors/: name the directory that has them, e.g. `config`"
    )]
    Empty(PathBuf),
}

/// The events that a process may send to the cross-reference.
const LINKING: [&str; 2] = [letter::LINKED, letter::UNLINKED];

/// The subdirectories of an integration.
const PARTS: [&str; 13] = [
    "processes",
    "sources",
    "connectors",
    "schemas",
    "migrations",
    "slos",
    "people",
    "rights",
    "notices",
    "streams",
    "edi",
    statements::DATABASES,
    TABLES,
];

/// The subdirectory of the lookup tables, which are CSV files.
const TABLES: &str = "tables";

/// The folder of the files that `syncline init` writes.
const STARTER: &str = "examples/start";

/// Connectors for real systems, one file for each vendor.
const VENDORS: &str = "vendors";

/// The customers that many of these connectors subscribe to.
const CUSTOMERS: &str = "vendors/customers";

/// The files of an integration: text by path relative to its directory, sorted.
pub type Files = BTreeMap<String, String>;

/// The integration that is built into the program.
static SHIPPED: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../config");

/// Returns the files of the built-in integration: order to cash with the simulated systems.
pub fn default_files() -> Files {
    let mut files = Files::new();
    PARTS.iter().filter_map(|part| SHIPPED.get_dir(part)).for_each(|part| collect_built_in(part, &mut files));
    files
}

fn collect_built_in(directory: &Dir<'_>, files: &mut Files) {
    for file in directory.files() {
        if let (Some(path), Some(text)) = (file.path().to_str(), file.contents_utf8()) {
            files.insert(path.replace('\\', "/"), text.to_owned());
        }
    }
    directory.dirs().for_each(|directory| collect_built_in(directory, files));
}

/// Returns the files of a small integration to begin with, by their path in its directory.
pub fn starter_files() -> Files {
    read_built_in(STARTER)
}

/// Returns the shipped connectors for real systems, by the name of the vendor.
pub fn vendor_files() -> BTreeMap<String, String> {
    let files = read_built_in(VENDORS).into_iter();
    files
        .filter_map(|(path, text)| Some((path.strip_suffix(".yaml")?.to_owned(), text)))
        .filter(|(name, _)| !name.contains('/'))
        .collect()
}

/// Returns the name of the connector in a vendor's file. It is not the file's name if the file replaces a template.
pub fn find_connector_name(text: &str) -> Option<&str> {
    text.lines().find_map(|line| line.strip_prefix("connector: "))
}

/// Returns the process `customer` and its source, by their path in an integration, for integrations that lack them.
pub fn customer_files() -> Files {
    read_built_in(CUSTOMERS)
}

/// Returns the built-in files below `folder`, by their path in it.
fn read_built_in(folder: &str) -> Files {
    let mut files = Files::new();
    collect_built_in(SHIPPED.get_dir(folder).expect("it is built in"), &mut files);
    let name = |path: String| path.trim_start_matches(folder).trim_start_matches('/').to_owned();
    files.into_iter().map(|(path, text)| (name(path), text)).collect()
}

/// Reads the files of a directory into memory.
pub fn read_files(directory: &Path) -> Result<Files, Error> {
    if !directory.is_dir() {
        return Err(Error::Missing(directory.to_owned()));
    }
    let mut files = Files::new();
    for part in PARTS {
        let below = directory.join(part);
        if below.is_dir() {
            collect(&below, part, &mut files)?;
        }
    }
    if files.is_empty() { Err(Error::Empty(directory.to_owned())) } else { Ok(files) }
}

fn collect(directory: &Path, name: &str, files: &mut Files) -> Result<(), Error> {
    let unreadable = |path: &Path| {
        let path = path.to_owned();
        move |error| Error::Unreadable { path, error }
    };
    for entry in std::fs::read_dir(directory).map_err(unreadable(directory))? {
        let path = entry.map_err(unreadable(directory))?.path();
        let Some(file) = path.file_name().and_then(|file| file.to_str()) else { continue };
        let name = format!("{name}/{file}");
        let endings: &[&str] = match name.split('/').next() {
            Some(TABLES) => &[".csv"],
            Some(statements::DATABASES) => &[".sql"],
            _ => &[".yaml", ".yml", ".json"],
        };
        if path.is_dir() {
            collect(&path, &name, files)?;
        } else if endings.iter().any(|ending| file.ends_with(ending)) || is_binary_schema(&name) {
            // Reading a named pipe or a device might never end.
            if !std::fs::metadata(&path).map_err(unreadable(&path))?.is_file() {
                let error =
                    std::io::Error::other("it is not a regular file; remove it or put a file in its place");
                return Err(Error::Unreadable { path, error });
            }
            let text = std::fs::read(&path).map_err(unreadable(&path))?;
            files.insert(name, String::from_utf8_lossy(&text).into_owned());
        }
    }
    Ok(())
}

/// Returns true if a file is a schema in Avro or Protobuf.
fn is_binary_schema(name: &str) -> bool {
    name.starts_with("schemas/") && SchemaLanguage::of_file(name).is_some()
}

fn is_table(name: &str) -> bool {
    name.split('/').next() == Some(TABLES)
}

/// Reads and checks a directory.
pub fn load(directory: &Path) -> Result<LoadOutcome, Error> {
    Ok(read(&read_files(directory)?, &directory.to_string_lossy()))
}

/// Parses and checks the files of an integration. Problems show their names with `prefix` in front.
pub fn read(files: &Files, prefix: &str) -> LoadOutcome {
    let named = |name: &str| {
        if prefix.is_empty() { name.to_owned() } else { format!("{}/{name}", prefix.trim_end_matches('/')) }
    };
    let reader = read_guides(files, &named, read_tables(files, &named));
    let mut loader = Loader { reader: &reader, files, named: &named, unread: BTreeSet::new() };
    let integration = loader.load_all();
    let problems = reader.into_problems();
    let integration = (!problems.is_fatal()).then_some(integration);
    let texts = files.iter().map(|(name, text)| (named(name), text.clone())).collect();
    LoadOutcome { integration, problems, texts }
}

/// Reads the lookup tables. Returns a reader for the files whose expressions use them, with the problems so far.
fn read_tables(files: &Files, named: &dyn Fn(&str) -> String) -> Reader {
    let reader = Reader::default();
    let tables = files.iter().filter(|(name, _)| is_table(name)).filter_map(|(file, text)| {
        let name = file.trim_start_matches("tables/").trim_end_matches(".csv");
        Table::parse(name, &named(file), text, &reader)
    });
    let tables: Tables = tables.collect();
    let problems = reader.into_problems();
    let reader = Reader::with_tables(tables);
    problems.iter().cloned().for_each(|problem| reader.note(problem));
    reader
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

/// Hashes the files: see [`Integration::hash`].
pub fn hash_files(files: &Files) -> String {
    let mut hash = Sha256::new();
    for part in files.iter().flat_map(|(name, text)| [name, text]) {
        hash.update(part.len().to_be_bytes());
        hash.update(part);
    }
    hex::encode(&hash.finalize()[..6])
}

struct Loader<'l> {
    reader: &'l Reader,
    files: &'l Files,
    named: &'l dyn Fn(&str) -> String,
    /// Kinds of files that could not be parsed. References to these kinds are not reported as unknown.
    unread: BTreeSet<&'static str>,
}

impl<'l> Loader<'l> {
    fn load_all(&mut self) -> Integration {
        let schemas = self.load_schemas();
        let mut connectors = self.load_connectors();
        let mut catalog = self.load_processes(&connectors);
        self.add_people(&mut catalog);
        self.add_subscriptions(&mut catalog, &connectors);
        catalog.iter().for_each(|process| self.check_sends(process, &catalog));
        self.check_loops(&catalog);
        let presets = self.load_presets();
        let sources = self.load_sources(&presets, &schemas);
        self.add_watches(&sources, &mut connectors);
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
        let (tables, hash) = (self.reader.tables().clone(), hash_files(self.files));
        let integration = Integration {
            catalog,
            sources,
            connectors,
            schemas,
            migrations,
            slos,
            rights,
            notices,
            streams,
            tables,
            hash,
            files: Arc::new(self.files.clone()),
        };
        self.check_notice_teams(&integration);
        integration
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

    fn load_schemas(&self) -> Schemas {
        let mut schemas = Schemas::default();
        for (name, text) in
            self.files.iter().filter(|(name, _)| name.starts_with("schemas/") && !is_binary_schema(name))
        {
            let key = name.trim_start_matches("schemas/");
            schemas.add(key, text, &(self.named)(name), self.reader);
        }
        schemas
    }

    fn load_connectors(&mut self) -> BTreeMap<Arc<str>, ConnectorDef> {
        let mut connectors = BTreeMap::new();
        for (file, text) in self.files_in("connectors/") {
            let node = self.reader.read(&file, text);
            let read = node.and_then(|node| Some((contract::parse(&Item::root(&node, self.reader))?, node)));
            let Some((connector, node)) = read else {
                self.unread.insert("connector");
                continue;
            };
            let owner = &connector.owner;
            self.check_owner(&node, &format!("connector `{}`", connector.name), &owner.team, &owner.escalate);
            self.check_client(&connector, &node);
            self.check_statements(&connector, &node, text);
            if connectors.contains_key(&connector.name) {
                let message = format!("connector `{}` is defined twice", connector.name);
                self.report_error(&node, "connector", message, "give one of them another name, or delete it");
                continue;
            }
            connectors.insert(connector.name.clone(), connector);
        }
        connectors
    }

    fn load_processes(&mut self, connectors: &BTreeMap<Arc<str>, ConnectorDef>) -> Catalog {
        let mut catalog = Catalog::default();
        catalog.tables = self.reader.tables().clone();
        for (file, text) in self.files_in("processes/") {
            let node = self.reader.read(&file, text);
            let Some((process, node)) =
                node.and_then(|node| Some((parse::parse(&node, text, self.reader)?, node)))
            else {
                self.unread.insert("process");
                continue;
            };
            for problem in check::check(&process) {
                self.reader.note(problem);
            }
            let owner = &process.owner;
            self.check_owner(&node, &format!("process `{}`", process.name), &owner.team, &owner.escalate);
            self.check_calls(&process, connectors);
            self.check_exchanges(&process, connectors);
            self.check_reserved(&process);
            let (name, version) = (process.name.clone(), process.version);
            if catalog.add(process).is_some() {
                let message = format!("version {version} of process `{name}` is defined twice");
                self.report_error(&node, "version", message, format!("write `version: {}`", version + 1));
            }
        }
        catalog
    }

    /// Adds the people to every process. Warns if a process needs a second person's approval and no people are known.
    fn add_people(&self, catalog: &mut Catalog) {
        let mut people = People::default();
        for (file, text) in self.files_in("people/") {
            if let Some(node) = self.reader.read(&file, text) {
                people.read(&Item::root(&node, self.reader));
            }
        }
        let waits = catalog.iter().filter(|process| process.protected.has_requesters());
        for process in waits.filter(|_| people.is_empty()) {
            let message = "this process needs the approval of a second person, but no people are listed";
            let problem = Problem::warning(process.place.clone(), "process", message);
            self.reader.note(problem.fix(
                "list who is who in people/people.yaml: `people: {anna: [anna@acme.example], boris: []}`",
            ));
        }
        catalog.set_people(people);
    }

    /// Loads the rules about who may do what, in the order of their files.
    fn load_rights(&self, catalog: &Catalog) -> Rights {
        let mut rights = Rights::default();
        // The rules for a process that cannot be read would only repeat its mistake.
        if self.unread.contains("process") {
            return rights;
        }
        for (file, text) in self.files_in("rights/") {
            if let Some(node) = self.reader.read(&file, text) {
                rights.read(&Item::root(&node, self.reader), catalog);
            }
        }
        rights
    }

    /// Checks that the messages sent to other entities exist there, with the right kind and data.
    fn check_sends(&self, process: &Process, catalog: &Catalog) {
        for (def, send) in check::list_sends(process) {
            let LetterContent::Named { name, is_command } = &send.message else { continue };
            let about = |what: &str| format!("effects.send.{what}");
            let SendTarget::Key { process: target, .. } = &send.to else {
                let known = |process: &&Arc<Process>| process.messages.contains_key(name);
                if !catalog.iter().any(|process| known(&process)) && self.unread.is_empty() {
                    let names = catalog.iter().flat_map(|p| p.messages.keys()).map(|name| &**name);
                    let names: BTreeSet<&str> = names.collect();
                    let names: Vec<&str> = names.into_iter().collect();
                    self.report_unknown(&send.place, &about("event"), "message of any process", name, &names);
                }
                continue;
            };
            if **target == *XREF {
                if *is_command || !LINKING.contains(&&**name) {
                    let message = format!("a cross-reference does not accept `{name}`");
                    let fix = "write `event: xref.linked` with `{entity: …}`, or `event: xref.unlinked`";
                    self.reader.note(Problem::error(send.place.clone(), about("event"), message).fix(fix));
                }
                continue;
            }
            let Some(receiver) = catalog.newest(target) else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                self.report_unknown(&send.place, &about("to"), "process", target, &names);
                continue;
            };
            let Some(message) = receiver.messages.get(name) else {
                let what = format!("message of process `{target}`");
                let names: Vec<_> = receiver.messages.keys().map(|name| &**name).collect();
                self.report_unknown(&send.place, &about("event"), &what, name, &names);
                continue;
            };
            self.check_kind_of_message(&send.place, &about("event"), (target, name), message, *is_command);
            self.check_message_data((&send.place, "effects.with"), &def.input, receiver, name);
        }
    }

    /// Reports a command that is sent as an event, or an event sent as a command.
    fn check_kind_of_message(
        &self,
        place: &Place,
        path: &str,
        (process, name): (&str, &str),
        message: &MessageDef,
        is_command: bool,
    ) {
        if message.is_command == is_command {
            return;
        }
        let (is, right) = if message.is_command { ("a command", "command") } else { ("an event", "event") };
        let message = format!("`{name}` is {is} of process `{process}`");
        self.reader
            .note(Problem::error(place.clone(), path, message).fix(format!("write `{right}: {name}`")));
    }

    /// Reports a process that uses a reserved name or chooses an operation by expression; only built-in processes may.
    fn check_reserved(&self, process: &Process) {
        if BUILTIN.contains(&&*process.name) {
            let message = format!("`{}` is a process that is part of the program", process.name);
            self.reader.note(
                Problem::error(process.place.clone(), "process", message)
                    .fix("give the process another name"),
            );
        }
        for (name, def) in process.effects.iter().filter(|(_, def)| def.by.is_some()) {
            let message = "a call that an expression names cannot be checked before it is made".to_owned();
            let path = format!("effects.{name}.call");
            let fix = "write `call: connector.operation`";
            self.reader.note(Problem::error(def.place.clone(), path, message).fix(fix));
        }
    }

    fn check_calls(&self, process: &Process, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        for ((connector, operation), place) in check::list_calls(process) {
            let path = format!("call: {connector}.{operation}");
            self.find_operation((&place, &path), (&connector, &operation), connectors);
        }
    }

    /// Adds the subscriptions of connectors to the master data that they follow.
    fn add_subscriptions(&self, catalog: &mut Catalog, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        let all = connectors.values().flat_map(|connector| &connector.subscribes);
        for (kind, subscription) in all {
            let Some(process) = catalog.newest(kind).cloned() else {
                let path = format!("subscribes.{kind}");
                let names: Vec<_> =
                    catalog.iter().filter(|p| p.is_master_data).map(|p| p.name.clone()).collect();
                let names: Vec<&str> = names.iter().map(|name| &**name).collect();
                self.report_unknown(&subscription.place, &path, "process", kind, &names);
                continue;
            };
            for problem in check::check_subscription(&process, subscription) {
                self.reader.note(problem);
            }
            if let Some(connector) = connectors.get(&subscription.system) {
                self.check_subscription_calls(kind, subscription, connector);
            }
            catalog.subscribe(kind, subscription);
        }
    }

    /// Checks that each owner of a field is a source, a connector, `operator` or `process`.
    fn check_owners(
        &self,
        process: &Process,
        sources: &BTreeMap<Arc<str>, SourceDef>,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        let names: BTreeSet<&str> =
            sources.keys().chain(connectors.keys()).map(|name| &**name).chain([OPERATOR, PROCESS]).collect();
        let unread = ["source", "connector"].iter().any(|part| self.unread.contains(part));
        for (owner, (place, path)) in check::owners(process) {
            if !unread && !names.contains(&*owner) {
                let names: Vec<&str> = names.iter().copied().collect();
                self.report_unknown(&place, &path, "source or connector", &owner, &names);
            }
        }
    }

    fn load_presets(&self) -> Presets {
        let mut presets = Presets::builtin();
        for (name, text) in self.files.iter().filter(|(name, _)| name.starts_with("sources/presets/")) {
            presets.read(&(self.named)(name), text, self.reader);
        }
        presets
    }

    fn load_sources(&mut self, presets: &Presets, schemas: &Schemas) -> BTreeMap<Arc<str>, SourceDef> {
        let mut sources = BTreeMap::new();
        for (file, text) in self.files_in("sources/") {
            let Some(node) = self.reader.read(&file, text) else {
                self.unread.insert("source");
                continue;
            };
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
            sources.insert(source.name.clone(), source);
        }
        sources
    }

    /// Checks the operation that a polled source calls, and the message type of its items.
    fn check_poll(&self, source: &SourceDef, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        if let Some(batch) = &source.batch {
            self.check_message(source, &batch.message);
        }
        let Some(poll) = &source.poll else { return };
        let call = &poll.call;
        if let Some(called) = self.find_operation((&call.place, &call.path), poll.target(), connectors) {
            let has_more =
                poll.more.is_some() || called.list_outputs().is_none_or(|given| given.contains("more"));
            if poll.cursor.is_some() && !has_more {
                let message = "`more` is missing, so each poll reads only one page";
                let fix = "add `more`, e.g. `more: \"size(result.items) == 200\"` for pages of 200";
                self.reader.note(Problem::warning(call.place.clone(), &call.path, message).fix(fix));
            }
        }
        self.check_message(source, &poll.message);
    }

    /// Checks the references of a reconciliation: process, fields, operations and event.
    fn check_reconcile(&self, connector: &ConnectorDef, catalog: &Catalog) {
        for how in &connector.reconcile {
            let calls = [
                Some(&how.read),
                how.repair.as_ref().map(|repair| &repair.call),
                how.list.as_ref().map(|list| &list.call),
            ];
            for call in
                calls.into_iter().flatten().filter(|call| !connector.operations.contains_key(&*call.value))
            {
                let names: Vec<_> = connector.operations.keys().map(|name| &**name).collect();
                self.report_unknown(
                    &call.place,
                    &call.path,
                    "operation of the connector",
                    &call.value,
                    &names,
                );
            }
            let Some(process) = catalog.newest(&how.kind.value) else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                self.report_unknown(&how.kind.place, &how.kind.path, "process", &how.kind.value, &names);
                continue;
            };
            self.check_masks(process, how);
            self.check_entity_reads(process, how);
            self.check_reconcile_calls(process, how, connector);
            let Some(take) = &how.take else { continue };
            if process.messages.get(&*take.event.value).is_none_or(|message| message.is_command) {
                let what = format!("event of process `{}`", process.name);
                let names: Vec<_> = process.messages.keys().map(|name| &**name).collect();
                self.report_unknown(&take.event.place, &take.event.path, &what, &take.event.value, &names);
            }
        }
    }

    /// Reports masked fields that a reconciliation would show unmasked.
    fn check_masks(&self, process: &Process, how: &ReconcileRule) {
        let part = |part: &str, at: &Spanned<String>, mapping: &Mapping| {
            for (key, expr) in mapping.leaves(part) {
                self.report_unmasked(
                    process,
                    &at.place,
                    &format!("{}.{part}.{key}", how.kind.path),
                    key,
                    expr,
                );
            }
        };
        part("with", &how.read, &how.with);
        if let Some(repair) = &how.repair {
            part("repair.with", &repair.call, &repair.with);
        }
        if let Some(take) = &how.take {
            part("take.map", &take.event, &take.map);
        }
        for field in &how.fields {
            for (side, expr) in [("ours", &field.ours), ("theirs", &field.theirs)] {
                let name = &field.name;
                self.report_unmasked(
                    process,
                    &name.place,
                    &format!("{}.{side}", name.path),
                    &name.value,
                    expr,
                );
            }
        }
    }

    fn report_unmasked(&self, process: &Process, place: &Place, path: &str, key: &str, expr: &Expr) {
        for (message, fix) in check::find_unmasked_copies(process, key, expr) {
            self.reader.note(Problem::error(place.clone(), path, message).fix(fix));
        }
    }

    fn check_message(&self, source: &SourceDef, message: &Spanned<String>) {
        if !source.messages.contains_key(&message.value) {
            let names: Vec<_> = source.messages.keys().map(String::as_str).collect();
            let what = format!("message of source `{}`", source.name);
            self.report_unknown(&message.place, &message.path, &what, &message.value, &names);
        }
    }

    /// Loads the service level objectives and checks their processes and milestones.
    fn load_slos(&self, catalog: &Catalog) -> Vec<Slo> {
        let mut slos: BTreeMap<Arc<str>, Slo> = BTreeMap::new();
        for (file, text) in self.files_in("slos/") {
            let Some(node) = self.reader.read(&file, text) else { continue };
            let Some(slo) = slo::parse(&Item::root(&node, self.reader)) else { continue };
            if let Some(process) = catalog.newest(&slo.process.value) {
                if !slo::has_milestone(process, &slo) {
                    let limited =
                        process.milestones.iter().filter(|(_, milestone)| milestone.within.is_some());
                    let names: Vec<_> = limited.map(|(name, _)| &**name).collect();
                    let (at, what) = (&slo.milestone, format!("milestone of process `{}`", process.name));
                    self.report_unknown(&at.place, &at.path, &what, &at.value, &names);
                }
            } else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                let at = &slo.process;
                self.report_unknown(&at.place, &at.path, "process", &at.value, &names);
            }
            if slos.contains_key(&slo.name) {
                let message = format!("objective `{}` is defined twice", slo.name);
                self.report_error(&node, "metadata", message, "give one of them another name, or delete it");
                continue;
            }
            slos.insert(slo.name.clone(), slo);
        }
        slos.into_values().collect()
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

    /// Checks that the schemas of a source exist and that the target processes accept its messages.
    fn check_source(&self, source: &SourceDef, catalog: &Catalog, schemas: &Schemas) {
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

    /// Returns the operation that a definition calls. If it does not exist, reports the unknown name.
    fn find_operation<'c>(
        &self,
        (place, path): (&Place, &str),
        (connector, operation): (&str, &str),
        connectors: &'c BTreeMap<Arc<str>, ConnectorDef>,
    ) -> Option<&'c OperationDef> {
        let Some(found) = connectors.get(connector) else {
            let names: Vec<&str> = connectors.keys().map(|name| &**name).collect();
            self.report_unknown(place, path, "connector", connector, &names);
            return None;
        };
        let called = found.operations.get(operation);
        if called.is_none() {
            let what = format!("operation of connector `{connector}`");
            let names: Vec<&str> = found.operations.keys().map(|name| &**name).collect();
            self.report_unknown(place, path, &what, operation, &names);
        }
        called.map(|called| &**called)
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
mod tests {
    use super::*;

    fn shipped() -> Files {
        read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config")).expect("it can be read")
    }

    /// Returns the problems of the shipped integration after `change`, one a line.
    pub(super) fn problems(change: impl FnOnce(&mut Files)) -> String {
        let mut files = shipped();
        change(&mut files);
        read(&files, "config").problems.to_string()
    }

    /// Returns the problems after replacing the first `from` by `to` in one file.
    pub(super) fn problems_with(file: &str, from: &str, to: &str) -> String {
        problems(|files| {
            let text = files.get_mut(file).expect("it is shipped");
            assert!(text.contains(from), "{file} has no {from}");
            *text = text.replacen(from, to, 1);
        })
    }

    #[test]
    fn an_id_of_a_sources_own_must_lead_somewhere() {
        let sent = |from: &str, to: &str| problems_with("sources/crm.yaml", from, to);
        let both = sent("to: {process: order, key:", "to: {process: order, alias: \"body.data.Id\", key:");
        assert!(both.contains("`key` and `alias` exclude each other"), "{both}");
        let nowhere = sent("to: {process: order, key:", "to: {process: order, alias:");
        assert!(nowhere.contains("nothing maps the ids of `crm` to `order`"), "{nowhere}");
        assert_eq!(
            sent("to: {process: customer, key:", "to: {process: customer, alias:"),
            "",
            "a record is linked"
        );

        let linking = |event: &str| {
            problems(|files| {
                let link = format!(
                    "effects:\n  link:\n    send: {{to: {{process: xref, key: \"'crm:order:' + order.opportunity_id\"}}, event: {event}}}\n    \
                     with: {{entity: \"'order/' + entity.key\"}}\n    failure: exception\n"
                );
                let order = files.get_mut("processes/order.yaml").expect("it is shipped");
                *order = order.replacen("effects:\n", &link, 1).replacen(
                    "call: [check_account]",
                    "call: [check_account, link]",
                    1,
                );
                let crm = files.get_mut("sources/crm.yaml").expect("it is shipped");
                *crm = crm.replacen("to: {process: order, key:", "to: {process: order, alias:", 1);
            })
        };
        assert_eq!(linking("xref.linked"), "");
        assert!(linking("xref.linkd").contains("a cross-reference does not accept `xref.linkd`"));
    }

    #[test]
    fn what_files_say_of_one_another_is_checked() {
        for (file, from, to, expected) in [
            (
                "sources/crm.yaml",
                "event: order.confirmed",
                "event: order.confirmd",
                "config/sources/crm.yaml:19:16  messages[\"opportunity.confirmed\"].send[0].event: there is no message of process `order` `order.confirmd`\n    fix: did you mean `order.confirmed`?",
            ),
            (
                "sources/crm.yaml",
                "command: order.cancel",
                "event: order.cancel",
                "`order.cancel` is a command of process `order`\n    fix: write `command: order.cancel`",
            ),
            (
                "sources/crm.yaml",
                "process: order,",
                "process: ordr,",
                "there is no process `ordr`\n    fix: did you mean `order`?",
            ),
            (
                "sources/crm.yaml",
                "opportunity.cancelled.v1.json",
                "gone.json",
                "there is no schema `crm/gone.json`",
            ),
            (
                "sources/crm.yaml",
                "preset: standard-webhooks",
                "preset: standard-webhook",
                "there is no preset `standard-webhook`\n    fix: did you mean `standard-webhooks`?",
            ),
            (
                "sources/crm.yaml",
                "owner:",
                "retention: 1h\nowner:",
                "would be forgotten earlier\n    fix: write `retention: 76h` or more",
            ),
        ] {
            let seen = problems_with(file, from, to);
            assert!(seen.contains(expected), "{expected}\n---\n{seen}");
        }
    }

    /// Returns the problems after adding version 2 of a schema, edited by `change`, and `says` to the source.
    fn second(says: &str, change: impl FnOnce(&mut serde_json::Value)) -> String {
        problems(|files| {
            let old = &files["schemas/crm/opportunity.cancelled.v1.json"];
            let mut new: serde_json::Value = serde_json::from_str(old).expect("it is JSON");
            new["properties"]["schema_version"]["const"] = 2.into();
            change(&mut new);
            let new = serde_json::to_string_pretty(&new).expect("it is JSON");
            files.insert("schemas/crm/opportunity.cancelled.v2.json".into(), new);
            let text = files.get_mut("sources/crm.yaml").expect("it is shipped");
            let one = "schemas: {\"1\": crm/opportunity.cancelled.v1.json}";
            let two = "schemas: {\"1\": crm/opportunity.cancelled.v1.json, \"2\": crm/opportunity.cancelled.v2.json}";
            assert!(text.contains(one), "{text}");
            *text = text.replacen(one, &format!("{two}\n    {says}"), 1);
        })
    }

    #[test]
    fn what_a_new_version_breaks_is_reported_with_file_pointer_whom_and_fix() {
        let require = |new: &mut serde_json::Value| {
            new["properties"]["data"]["required"] = serde_json::json!(["OrderNumber__c", "Reason__c"]);
        };
        assert_eq!(second("", |_| {}), "", "nothing but the version's own number has changed");
        let found = second("", require);
        for part in [
            "config/schemas/crm/opportunity.cancelled.v2.json:",
            "/properties/data/required: opportunity.cancelled: a sender that still sends version 1 is refused by version 2: \
             `/data/Reason__c` is required in version 2, but may be absent in version 1",
            "fix: in version 2: take it out of `required`, or require it in both versions; or lift version 1 by an `upcast`",
        ] {
            assert!(found.contains(part), "{part}\n---\n{found}");
        }
        assert!(!found.contains(".v2.json:1:1 "), "the place is the line of `required`: {found}");
        for says in [
            "compatibility: none",
            "compatibility: forward",
            "upcast: {\"1\": {set: {schema_version: \"2\", data.Reason__c: \"'none'\"}}}",
        ] {
            assert_eq!(second(says, require), "", "{says}");
        }
        let new = |new: &mut serde_json::Value| {
            new["properties"]["data"]["properties"]["Code__c"] = serde_json::json!({"type": "string"});
        };
        assert!(
            second("", new)
                .contains("version 1 has an open content model, so anything may be sent as `Code__c`")
        );
        assert_eq!(second("compatibility: {mode: backward, undeclared: absent}", new), "");
    }

    #[test]
    fn slips_around_versions_are_reported() {
        for (says, expected) in [
            ("compatibility: backwards", "backward"),
            ("compatibility: {mode: full, undeclared: gone}", "absent"),
            ("upcast: {\"2\": {remove: [data.x]}}", "version 2 is the newest"),
            ("upcast: {\"7\": {remove: [data.x]}}", "there is no schema version 7 to lift"),
            ("upcast: {\"1\": {}}", "the upcast does nothing"),
            ("upcast: {\"1\": {map: {a: \"1\"}, remove: [b]}}", "`map` writes the whole body"),
            ("upcast: {\"1\": {set: {a: \"bdy.x\"}}}", "bdy"),
            ("drift: {new_fields: hold}", "did you mean `new_field`?"),
            ("drift: {new_field: keep}", "accept"),
        ] {
            let seen = second(says, |_| {});
            assert!(seen.contains(expected), "{says}: {expected}\n---\n{seen}");
        }
        let seen = second("", |new| new["properties"]["data"]["requird"] = serde_json::json!([]));
        assert!(
            seen.contains("`requird` is not a keyword") && seen.contains("did you mean `required`?"),
            "{seen}"
        );
        let seen = second("", |new| new["properties"]["data"]["oneOf"] = serde_json::json!([{}]));
        assert!(seen.contains("a change of `oneOf` cannot be judged"), "{seen}");
    }

    #[test]
    fn a_reconciliation_shows_nothing_that_is_masked() {
        let with = |fields: &str, repair: &str| {
            problems(|files| {
                let text = files.get_mut("connectors/erp.yaml").expect("it is shipped");
                let supplier = format!(
                    "reconcile:\n  supplier:\n    read: read_sales_order\n    with: {{external_id: entity.key}}\n    fields: {{{fields}}}\n    repair: {{call: set_vendor_bank, with: {{external_id: entity.key, holder: supplier.name, {repair}}}}}\n"
                );
                *text = text.replacen("reconcile:\n", &supplier, 1);
            })
        };
        let (fields, repair) = ("iban: {ours: supplier.iban, theirs: result.status}", "iban: supplier.iban");
        assert_eq!(with(fields, repair), "", "what is kept under a masked name is shown by its end");
        for (fields, repair, path) in [
            (
                "account: {ours: supplier.iban, theirs: result.status}",
                repair,
                "reconcile.supplier.fields.account.ours",
            ),
            (fields, "account: supplier.iban", "reconcile.supplier.repair.with.account"),
        ] {
            let expected = format!(
                "{path}: `supplier.iban` is masked, but would be shown in full here\n    fix: write `masked(supplier.iban)`"
            );
            let seen = with(fields, repair);
            assert!(seen.contains(&expected), "{expected}\n---\n{seen}");
        }
    }

    #[test]
    fn what_processes_send_to_one_another_is_checked() {
        const SEND: &str = "send: {to: {process: order, key: \"'SO-1'\"}, event: order.amended}";
        let with = |send: &str| {
            problems(|files| {
                let text = files.get_mut("processes/order.yaml").expect("it is shipped");
                *text = text.replacen("call: notify.send", send, 1);
            })
        };
        assert_eq!(with(SEND), "");
        for (from, to, expected) in [
            ("process: order", "process: ordr", "there is no process `ordr`\n    fix: did you mean `order`?"),
            (
                "order.amended",
                "order.amnded",
                "message of process `order` `order.amnded`\n    fix: did you mean",
            ),
            (
                "event:",
                "command:",
                "`order.amended` is an event of process `order`\n    fix: write `event: order.amended`",
            ),
            ("{process: order, key: \"'SO-1'\"}", "{entity: order.currency}", ""),
            (
                "{process: order, key: \"'SO-1'\"}, event: order.amended",
                "{entity: order.currency}, event: order.amnded",
                "there is no message of any process `order.amnded`\n    fix: did you mean `order.amended`?",
            ),
        ] {
            let seen = with(&SEND.replacen(from, to, 1));
            assert!(
                if expected.is_empty() { seen.is_empty() } else { seen.contains(expected) },
                "{expected}\n---\n{seen}"
            );
        }
        let taken = problems(|files| {
            let text = files.get_mut("connectors/erp.yaml").expect("it is shipped");
            *text = text.replacen("connector: erp", "connector: entity", 1);
        });
        assert!(taken.contains("`entity` is the way to other entities, which needs no connector"), "{taken}");
    }

    #[test]
    fn objectives_name_what_is_there_and_owners_say_where_it_is_escalated_to() {
        let order = "slos/order-booked.yaml";
        for (file, from, to, expected) in [
            (
                order,
                "milestone: booked",
                "milestone: boked",
                "there is no milestone of process `order` `boked`\n    fix: did you mean `booked`?",
            ),
            (
                order,
                "service: order",
                "service: ordr",
                "there is no process `ordr`\n    fix: did you mean `order`?",
            ),
            (
                order,
                "name: order-booked\n",
                "name: order-shipped\n",
                "objective `order-shipped` is defined twice",
            ),
            (
                "processes/order.yaml",
                ", escalate: \"#order-desk\"",
                "",
                "owner.escalate: process `order` has no `escalate` in `owner`\n    fix: write `owner: {team: order-management, escalate:",
            ),
            (
                "connectors/erp.yaml",
                ", escalate: \"#erp\"",
                "",
                "owner.escalate: connector `erp` has no `escalate` in `owner`",
            ),
            (
                "sources/crm.yaml",
                ", escalate: \"#sales-ops\"",
                "",
                "owner.escalate: source `crm` has no `escalate` in `owner`",
            ),
        ] {
            let seen = problems_with(file, from, to);
            assert!(seen.contains(expected), "{expected}\n---\n{seen}");
        }
    }

    #[test]
    fn a_file_that_cannot_be_understood_is_the_only_thing_reported() {
        for (file, from, to) in [
            ("processes/order.yaml", "initial: received", "initial: [received"),
            ("connectors/erp.yaml", "\ntitle:", "\ntitle: ["),
        ] {
            let mut files = shipped();
            let text = files.get_mut(file).expect("it is shipped");
            assert!(text.contains(from), "{file} has no {from}");
            *text = text.replacen(from, to, 1);
            let found = read(&files, "").problems;
            assert!(found.len() == 1 && found.to_string().contains("this is not YAML"), "{found}");
        }
    }

    #[test]
    fn builtin_presets_can_be_named_and_their_files_are_sound() {
        assert!(Presets::builtin().names().count() >= 20);
        let seen = problems(|files| {
            let text = "preset: mine\ntitle: Mine\ndocs: x\nverify: {scheme: hmac}\nidentify: {id: here}\nretry_span: 2h\nretention: 1h\n";
            files.insert("sources/presets/my.yaml".into(), text.into());
        });
        for expected in ["is called `mine` but its file `my`", "identify.id", "retention", "verify"] {
            assert!(seen.contains(expected), "{expected}\n---\n{seen}");
        }
    }
}
