//! `syncline schema`: writes JSON Schemas of the integration files. With them, editors complete keys, show their meaning and mark mistakes.
//!
//! They are generated from the `keys.rs` beside each parser, and so is `docs/reference.md`.

mod json;
mod reference;

use std::path::{Path, PathBuf};

use syncline_actors::process::keys::PROCESS;
use syncline_connector::contract::keys::CONNECTOR;
use syncline_ingress::keys::SOURCE;

use super::output::Printer;
use super::{CliError, config_dir};

/// The directory beside an integration's files. `lint` and nodes do not read it.
pub(super) const DIRECTORY: &str = ".schema";

const EXAMPLES: &str = "\
Examples:
  # write config/.schema/process.json, source.json and connector.json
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
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    if args.reference {
        return out.print_text(&reference::render_page());
    }
    let written = write_all(&args.directory.join(DIRECTORY))?;
    out.print_value(&written, |written| written.join("\n"))
}

/// Writes a schema for each kind of file. Returns their paths.
pub(super) fn write_all(directory: &Path) -> Result<Vec<String>, CliError> {
    let refused = |path: &Path, error: std::io::Error| {
        CliError::input(format!("cannot write {}: {error}", path.display()))
    };
    std::fs::create_dir_all(directory).map_err(|error| refused(directory, error))?;
    let mut written = Vec::new();
    for (name, table) in [("process", &PROCESS), ("source", &SOURCE), ("connector", &CONNECTOR)] {
        let path = directory.join(format!("{name}.json"));
        let text = serde_json::to_string_pretty(&json::build_schema(table)).expect("it is JSON");
        std::fs::write(&path, text + "\n").map_err(|error| refused(&path, error))?;
        written.push(path.display().to_string());
    }
    Ok(written)
}
