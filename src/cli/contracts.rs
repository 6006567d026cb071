//! `syncline contracts`: prints a description of an integration's interfaces, as a node with these files would serve it.

use std::path::PathBuf;

use super::output::Printer;
use super::{CliError, config_dir, diff};

const EXAMPLES: &str = "\
Examples:
  syncline contracts openapi config >openapi.json
  syncline contracts asyncapi config >asyncapi.json";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// `openapi` has routes, commands and views; `asyncapi` has messages.
    standard: ContractStandard,
    /// The directory of the integration.
    #[arg(default_value_os_t = config_dir())]
    directory: PathBuf,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum ContractStandard {
    Openapi,
    Asyncapi,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let integration = diff::load(&args.directory)?;
    let description = match args.standard {
        ContractStandard::Openapi => syncline_contracts::describe_api(&integration),
        ContractStandard::Asyncapi => syncline_contracts::describe_messages(&integration),
    };
    out.print_report(&description, |description| format!("{description:#}"))
}
