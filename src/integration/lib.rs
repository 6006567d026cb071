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
//! DIR/views/*.yaml        what other teams can read            DIR/views/*.test.yaml    their tests
//! DIR/roles/*.yaml        contracts that connectors fill   DIR/company.yaml   which connector fills each
//! DIR/types/*.yaml        named types            DIR/expressions/*.yaml      named expressions
//! DIR/functions/*.yaml    typed functions
//! DIR/packages/*/         the user's packages    DIR/.packages/*/, DIR/syncline.lock   the pinned ones
//! DIR/tables/**.csv       lookup tables for expressions
//! DIR/schemas/**.avsc, **.proto   schemas of messages in Avro and Protobuf
//! DIR/databases/**.sql    the tables and columns of databases, for checking SQL
//! DIR/environments/*.yaml   what differs between test and production
//! DIR/banks/*.yaml        layouts of the banks' CSV and workbooks
//! DIR/edi/**.yaml         guides: what X12 and EDIFACT documents look like
//! ```

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use syncline_actors::migration::MigrationPlan;
use syncline_actors::notice::Notices;
use syncline_actors::process::Catalog;
use syncline_actors::rights::Rights;
use syncline_actors::slo::Slo;
use syncline_actors::view::Views;
use syncline_connector::contract::{ConnectorDef, RoleKit};
use syncline_connector::protocol::ProtocolList;
use syncline_host::stream::Streams;
use syncline_ingress::gate::Schemas;
use syncline_ingress::source::SourceDef;
use syncline_model::document::table::Tables;
use syncline_model::document::{ParsedDocuments, Problems};

#[doc(hidden)]
pub mod connections;
mod difference;
#[doc(hidden)]
pub mod dry_run;
pub mod edits;
mod environment;
mod files;
#[doc(hidden)]
pub mod first_run;
pub mod import;
mod loader;
pub mod package;
pub mod packages;
pub mod review;
mod saved;
pub mod suite;
#[doc(hidden)]
pub mod tables;
#[doc(hidden)]
pub mod variables;

pub use difference::{IntegrationChange, IntegrationDiff, compare_integrations};
pub use environment::keys as environment_keys;
pub use files::{Error, Files, PARTS, hash_files, read_files};
pub use loader::streams::keys as stream_keys;
pub use loader::views::keys as view_keys;
pub use loader::{RegionCrossing, compile_schema_file, find_incompatibilities, list_crossings};

/// A checked integration.
#[derive(Debug)]
pub struct Integration {
    /// All processes, in every version.
    pub catalog: Catalog,
    /// The sources, by name.
    pub sources: BTreeMap<Arc<str>, SourceDef>,
    /// The connectors, by name.
    pub connectors: BTreeMap<Arc<str>, ConnectorDef>,
    /// The test kits of the roles that are filled, by role.
    pub kits: BTreeMap<Arc<str>, RoleKit>,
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
    /// The views for other teams.
    pub views: Views,
    /// The lookup tables, by their path below `tables/` without its ending.
    pub tables: Tables,
    /// Identifies this set of files: the first 6 bytes of a SHA-256 over all of them, in hex.
    pub hash: String,
    /// The files from which it was read.
    pub files: Arc<Files>,
    /// The edits from the console that were added to them.
    pub edits: Vec<syncline_api::ConsoleEdit>,
    /// The same with its packages as plain files.
    pub expanded: Arc<Files>,
    /// Its packages.
    pub packages: Vec<packages::PackageInUse>,
    /// The systems whose names and companies a store remembers.
    pub senders: Vec<packages::SendingSystem>,
    /// The `since` of each source of a package that begins to read then, by the source's name.
    pub starts: BTreeMap<String, String>,
    /// The tie-out of each company whose ledger can be read.
    pub tie_outs: Vec<syncline_books::TieOutPlan>,
    /// The protocols with which it was read.
    pub protocols: ProtocolList,
    /// The environment for which it was read, if any.
    pub environment: Option<String>,
    /// The names of its environments.
    pub environments: Vec<String>,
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

/// Reads and checks a directory.
pub fn load(directory: &Path, protocols: ProtocolList) -> Result<LoadOutcome, Error> {
    load_in(directory, protocols, None)
}

/// Like [`load`], with the overlay of an environment.
pub fn load_in(
    directory: &Path,
    protocols: ProtocolList,
    environment: Option<&str>,
) -> Result<LoadOutcome, Error> {
    let mut read = read_owned(read_files(directory)?, &directory.to_string_lossy(), protocols, environment);
    read.problems.extend(saved::find_unread_files(directory, &read.texts));
    Ok(read)
}

/// Parses and checks an integration whose connectors all speak HTTP. See [`read_with`].
pub fn read(files: &Files, prefix: &str) -> LoadOutcome {
    read_with(files, prefix, ProtocolList::HTTP_ONLY)
}

/// Parses and checks the files of an integration. Problems show their names with `prefix` in front.
pub fn read_with(files: &Files, prefix: &str, protocols: ProtocolList) -> LoadOutcome {
    read_in(files, prefix, protocols, None)
}

/// Like [`read_with`], with the overlay of an environment.
pub fn read_in(
    files: &Files,
    prefix: &str,
    protocols: ProtocolList,
    environment: Option<&str>,
) -> LoadOutcome {
    read_owned(files.clone(), prefix, protocols, environment)
}

/// The files become the result's `texts`, so that a large table is not copied once more.
fn read_owned(files: Files, prefix: &str, protocols: ProtocolList, environment: Option<&str>) -> LoadOutcome {
    let named = |name: &str| files::name_in(prefix, name);
    let (integration, mut problems) = if packages::is_packaged(&files) {
        let (loaded, problems) =
            load_expansion(&mut packages::expand(&files, prefix), prefix, protocols, environment);
        let as_written =
            |loaded| Integration { hash: hash_files(&files), files: Arc::new(files.clone()), ..loaded };
        (loaded.map(as_written), problems)
    } else {
        let (loaded, problems) =
            saved::load_in_any_case(&files, &ParsedDocuments::default(), &named, protocols, environment);
        ((!problems.is_fatal()).then_some(loaded), problems)
    };
    problems.extend(saved::find_lost_characters(&files, &named));
    let texts = files.into_iter().map(|(name, text)| (named(&name), text)).collect();
    LoadOutcome { integration, problems, texts }
}

/// Loads the plain files of an expansion, and takes its documents and packages.
fn load_expansion(
    expansion: &mut packages::Expansion,
    prefix: &str,
    protocols: ProtocolList,
    environment: Option<&str>,
) -> (Option<Integration>, Problems) {
    if expansion.problems.is_fatal() {
        return (None, expansion.problems.clone());
    }
    let named = |name: &str| files::name_in(prefix, name);
    let documents =
        std::mem::take(&mut expansion.documents).into_iter().map(|(name, node)| (named(&name), node));
    let (loaded, mut problems) = saved::load_in_any_case(
        &expansion.files,
        &Arc::new(documents.collect()),
        &named,
        protocols,
        environment,
    );
    problems.extend(expansion.problems.clone());
    problems.extend(packages::check_rows(expansion, &loaded.tables, prefix));
    if !problems.is_fatal() {
        problems.extend(packages::check_settings(&loaded.tables, prefix));
    }
    let loaded = Integration {
        packages: std::mem::take(&mut expansion.packages),
        senders: expansion.senders.clone(),
        starts: expansion.starts.clone(),
        tie_outs: packages::complete_plans(
            std::mem::take(&mut expansion.tie_outs),
            &loaded.connectors,
            &loaded.tables,
        ),
        ..loaded
    };
    ((!problems.is_fatal()).then_some(loaded), expansion.reword(problems))
}
