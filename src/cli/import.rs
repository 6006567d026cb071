//! `syncline connectors import`: makes a connector's file from the description of an API.

use std::path::{Path, PathBuf};

use serde_json::json;
use syncline_integration::Files;
use syncline_integration::import::{ApiDescription, ApiOperation, ConnectorNames, ImportError};

use super::CliError;
use super::add::{refuse_existing, to_changes, write_changes};
use super::output::{Printer, note};
use super::packages::draft::lock_folder;

const EXAMPLES: &str = "\
Examples:
  # list its operations
  syncline connectors import openapi.yaml

  syncline connectors import openapi.yaml --find invoice

  # of a SOAP service
  syncline connectors import accounting.wsdl

  syncline connectors import openapi.yaml --name books \\
      --operations createInvoice,getInvoice --config-dir config";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The description: `OpenAPI` 3 or Swagger 2 in YAML or JSON, or the WSDL of a SOAP service.
    file: PathBuf,
    /// The operations to import, separated by commas. Default: list all.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    operations: Vec<String>,
    /// List only operations that contain this text.
    #[arg(long, value_name = "TEXT", conflicts_with = "operations")]
    find: Option<String>,
    /// The connector's name. Default: the file's name.
    #[arg(long)]
    name: Option<String>,
    /// The team that is told when the system does not work.
    #[arg(long, default_value = "integration")]
    team: String,
    /// The address of the API. Default: the one in the description. If that has only a path, the path is added.
    #[arg(long, value_name = "URL")]
    base_url: Option<String>,
    /// Write the connector and its first test cases into this integration. Default: print the connector.
    #[arg(long, value_name = "DIR", requires = "operations")]
    config_dir: Option<PathBuf>,
    /// Accept only a WSDL. Default: the kind of description is detected.
    #[arg(long)]
    wsdl: bool,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let file = args.file.display().to_string();
    let text = std::fs::read_to_string(&args.file)
        .map_err(|error| CliError::input(format!("cannot read {file}: {error}")))?;
    if args.wsdl && !ApiDescription::is_xml(&text) {
        return Err(CliError::input(format!("{file} is no WSDL: it is not XML")).fix("leave out `--wsdl`"));
    }
    // A WSDL may have its types in files beside it. Files referenced by URL must be downloaded by hand.
    let beside = args.file.parent().unwrap_or_else(|| Path::new(""));
    let load = |place: &str| {
        let mut paths = ApiDescription::list_local_paths(place).into_iter();
        paths.find_map(|path| std::fs::read_to_string(beside.join(path)).ok())
    };
    let description = ApiDescription::read(&file, &text, &load).map_err(|error| to_failure(&error))?;
    let description = description.with_address(args.base_url.clone());
    if args.operations.is_empty() {
        return list(&description, args.find.as_deref(), out);
    }
    let stem = args.file.file_stem().map(|stem| stem.to_string_lossy().into_owned());
    let name = args.name.clone().or(stem).unwrap_or_default().to_lowercase().replace(['-', '.', ' '], "_");
    let names = ConnectorNames { name, team: args.team.clone() };
    let (written, test) =
        description.to_files(&names, &args.operations).map_err(|error| to_failure(&error))?;
    if let Some(directory) = &args.config_dir {
        let files = [("yaml", Some(written)), ("test.yaml", test)].into_iter();
        let files =
            files.filter_map(|(ending, text)| Some((format!("connectors/{}.{ending}", names.name), text?)));
        return write_files(directory, &names.name, &files.collect(), out);
    }
    if out.is_json() {
        return out.print_report(&json!({"connector": names.name, "file": written, "test": test}), |_| {
            String::new()
        });
    }
    out.print_text(&written)?;
    note(format_args!(
        "Save it as config/connectors/{}.yaml, or add `--config-dir config` to write it\nthere with its first test cases.",
        names.name
    ));
    Ok(())
}

fn write_files(directory: &Path, connector: &str, files: &Files, out: Printer) -> Result<(), CliError> {
    refuse_existing(directory, files, "delete it first, or choose another `--name`")?;
    write_changes(&lock_folder(directory)?, directory, &to_changes(files))?;
    let written: Vec<String> = files.keys().map(|name| directory.join(name).display().to_string()).collect();
    out.print_report(&json!({"connector": connector, "written": written}), |_| written.join("\n"))?;
    note("Read the connector's comments, run `syncline test`, and try a call.");
    Ok(())
}

fn list(description: &ApiDescription, find: Option<&str>, out: Printer) -> Result<(), CliError> {
    let find = find.unwrap_or_default().to_lowercase();
    let has_it = |one: &ApiOperation<'_>| {
        [&one.id, &one.summary, one.path].iter().any(|text| text.to_lowercase().contains(&find))
    };
    let found: Vec<_> = description.operations().into_iter().filter(has_it).collect();
    if found.is_empty() {
        let which = if find.is_empty() { String::new() } else { format!(" that contains `{find}`") };
        return Err(CliError::general(format!("the description has no operation{which}")));
    }
    let to_json = |one: &ApiOperation<'_>| json!({"operation": one.id, "name": one.name, "method": one.method, "path": one.path, "summary": one.summary});
    out.print_report(&found.iter().map(to_json).collect::<Vec<_>>(), |_| {
        let row = |one: &ApiOperation<'_>| {
            [one.id.clone(), format!("{} {}", one.method, one.path), one.summary.clone()]
        };
        out.render_table(&["operation", "call", "what it does"], found.iter().map(row))
    })
}

fn to_failure(error: &ImportError) -> CliError {
    let failure = CliError::input(error.to_string());
    match error {
        ImportError::NoOperation { .. } => failure.fix("run it without `--operations` to see all"),
        ImportError::SeveralServers(_) => {
            failure.fix("import them as separate connectors, or name one address with `--base-url`")
        }
        ImportError::Unusable(why) if why.contains("the URL") => {
            failure.fix("name another address with `--base-url`")
        }
        _ => failure,
    }
}
