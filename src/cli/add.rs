//! `syncline connectors add`: copies the connector of a known system into an integration.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::json;
use syncline_actors::document::suggest;
use syncline_integration::{self as integration, Files};

use super::output::{Printer, note};
use super::{CliError, config_dir, init};

const EXAMPLES: &str = "\
Examples:
  syncline connectors add                   list the systems
  syncline connectors add stripe xero       write config/connectors/stripe.yaml and xero.yaml
  syncline connectors add bank_mollie       write config/connectors/bank.yaml; delete the template first
They call the real systems. docs/shipped.md leads from the credentials to the first record.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The systems. Default: list all.
    #[arg(value_name = "SYSTEM")]
    names: Vec<String>,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let vendors = integration::vendor_files();
    if args.names.is_empty() {
        return list(&vendors, out);
    }
    let mut files = Files::new();
    for name in &args.names {
        let text = vendors.get(name).ok_or_else(|| refuse_unknown(name, &vendors))?;
        let connector = integration::find_connector_name(text).unwrap_or(name.as_str());
        files.insert(format!("connectors/{connector}.yaml"), text.clone());
    }
    let directory = &args.config_dir;
    if let Some(name) = files.keys().find(|name| directory.join(name).exists()) {
        let message = format!("{} exists already; nothing was written", directory.join(name).display());
        return Err(CliError::input(message).fix("delete it first, or leave out its name"));
    }
    let settings: BTreeSet<&str> = files.values().flat_map(|text| list_settings(text)).collect();
    let settings: Vec<String> = settings.into_iter().map(str::to_owned).collect();
    if files.values().any(|text| text.contains("\nsubscribes:\n  customer:")) && !has_customers(directory)? {
        files.extend(integration::customer_files());
    }
    let written = init::write_files(directory, &files)?;
    out.print_report(&json!({"written": written, "settings": settings}), |_| written.join("\n"))?;
    note(format_args!("Set {}. The comments of the files say where to find them.", settings.join(", ")));
    note("A node that runs reads the files when it starts again.");
    Ok(())
}

fn list(vendors: &Files, out: Printer) -> Result<(), CliError> {
    // The first comment of a file begins with the vendor's name and says what the connector can do.
    let about = |text: &str| text.lines().next().unwrap_or_default().trim_start_matches("# ").to_owned();
    let rows: Vec<_> = vendors.iter().map(|(name, text)| [name.clone(), about(text)]).collect();
    let all: Vec<_> = rows.iter().map(|[name, about]| json!({"system": name, "about": about})).collect();
    out.print_report(&all, |_| out.render_table(&["system", "what it does"], rows))
}

fn refuse_unknown(name: &str, vendors: &Files) -> CliError {
    let failure = CliError::input(format!("there is no connector for `{name}` to add; nothing was written"));
    match suggest(name, vendors.keys().map(String::as_str)) {
        Some(near) => failure.fix(format!("did you mean `{near}`?")),
        None => failure
            .fix("`syncline connectors add` lists all; for others there is `syncline connectors import`"),
    }
}

/// Returns the variables that a file needs: those to which it refers without a default.
fn list_settings(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let references = lines.flat_map(|line| line.split("{ref: \"env:").skip(1));
    references
        .filter_map(|rest| rest.split_once('"'))
        .filter(|(_, rest)| rest.starts_with('}'))
        .map(|(name, _)| name)
}

/// Returns true if the integration has a process for customers.
fn has_customers(directory: &Path) -> Result<bool, CliError> {
    let files = match integration::read_files(directory) {
        Ok(files) => files,
        Err(integration::Error::Missing(_) | integration::Error::Empty(_)) => return Ok(false),
        Err(error) => return Err(CliError::input(error.to_string())),
    };
    let mut processes = files.iter().filter(|(name, _)| name.starts_with("processes/"));
    Ok(processes.any(|(_, text)| text.lines().any(|line| line.trim_end() == "process: customer")))
}
