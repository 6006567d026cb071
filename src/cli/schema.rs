//! `syncline schema`: writes JSON Schemas of the integration files. With them, editors complete keys, show their meaning and mark mistakes.
//!
//! They are generated from the `keys.rs` beside each parser, and so is `docs/reference/configuration.md`.

mod json;
mod packages;
mod reference;

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use syncline_actors::process::keys::PROCESS;
use syncline_actors::rehearse::cases::keys::TEST_FILE;
use syncline_connector::contract::keys::{CONNECTOR, EXTENSION};
use syncline_ingress::keys::SOURCE;
use syncline_ingress::preset::Presets;
use syncline_integration::packages::keys::MANIFEST;
use syncline_integration::suite::keys::CONNECTOR_TESTS;
use syncline_integration::{Files, read_files};
use syncline_model::definitions::keys::{FUNCTIONS, TYPES};
use syncline_model::document::Reader;

use super::output::Printer;
use super::{CliError, config_dir};

/// The directory beside an integration's files. `lint` and nodes do not read it.
pub(super) const DIRECTORY: &str = ".schema";

const EXAMPLES: &str = "\
Examples:
  # write config/.schema/company.json, process.json and the others
  syncline schema

Then begin a file with a line such as this one, which most editors know (VS Code: with the extension YAML):
  # yaml-language-server: $schema=../.schema/process.json";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The directory of the integration.
    #[arg(default_value_os_t = config_dir())]
    directory: PathBuf,
    /// Print the reference of all keys in Markdown instead.
    #[arg(long)]
    reference: bool,
    /// Print the schema of a node's settings instead, as the Helm chart has it.
    #[arg(long, conflicts_with = "reference")]
    settings: bool,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    if args.settings {
        return out.print_text(&format!("{:#}", syncline_base::config::describe_settings()));
    }
    if args.reference {
        return out.print_text(&reference::render_page());
    }
    let written = write_all(&args.directory.join(DIRECTORY))?;
    out.print_value(&written, |written| written.join("\n"))
}

/// Writes a schema for each kind of file into `directory`, which lies in an integration's folder. Returns their paths.
pub(super) fn write_all(directory: &Path) -> Result<Vec<String>, CliError> {
    let refused = |path: &Path, error: std::io::Error| {
        CliError::input(format!("cannot write {}: {error}", path.display()))
    };
    std::fs::create_dir_all(directory).map_err(|error| refused(directory, error))?;
    let mut written = Vec::new();
    // A folder that is no integration yet gets the schema of the built-in packages.
    let files = read_files(&directory.with_file_name(".")).unwrap_or_default();
    for (name, schema) in [
        ("process", build_process_schema()),
        ("process-test", json::build_schema(&TEST_FILE)),
        ("source", build_source_schema(&files)),
        ("connector", build_connector_schema()),
        ("connector-test", json::build_schema(&CONNECTOR_TESTS)),
        ("company", packages::build_company_schema(&files)),
        ("package", json::build_schema(&MANIFEST)),
        ("functions", json::build_schema(&FUNCTIONS)),
        ("types", build_types_schema()),
    ] {
        let path = directory.join(format!("{name}.json"));
        let text = serde_json::to_string_pretty(&schema).expect("it is JSON");
        std::fs::write(&path, text + "\n").map_err(|error| refused(&path, error))?;
        written.push(path.display().to_string());
    }
    Ok(written)
}

fn build_process_schema() -> Value {
    let mut schema = json::build_schema(&PROCESS);
    json::limit_words(&mut schema, "failure", &["transition", "exception", "ignore"]);
    schema
}

/// Returns the schema of a source, with the built-in presets and those among `files`.
fn build_source_schema(files: &Files) -> Value {
    let (mut schema, mut presets) = (json::build_schema(&SOURCE), Presets::builtin());
    for (name, text) in files.iter().filter(|(name, _)| name.contains("sources/presets/")) {
        presets.read(name, text, &Reader::default());
    }
    schema["properties"]["preset"]["enum"] = presets.names().collect();
    schema
}

/// Returns the schema of the files in `connectors/`: a connector, or a file that extends one.
fn build_connector_schema() -> Value {
    let mut schema = json::build_either(("extends", &EXTENSION), &CONNECTOR);
    json::limit_words(&mut schema, "idempotency", &["header", "natural", "harmless", "read", "none"]);
    json::limit_words(&mut schema, "uncertain", &["probe", "resend", "hold"]);
    json::limit_words(&mut schema, "deleted", &["ask", "follow", "recreate", "unlink"]);
    schema
}

fn build_types_schema() -> Value {
    let mut schema = json::build_schema(&TYPES);
    let column =
        json!({"anyOf": [{"enum": ["country", "rate", "code", "text"]}, {"type": "array", "minItems": 1}]});
    schema["properties"]["tables"]["additionalProperties"] =
        json!({"type": "object", "additionalProperties": column});
    schema
}
