//! `syncline may`: checks a permission, and names the rule that denies it.

use syncline_api::{Permission, PermissionRequest};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;

const EXAMPLES: &str = "\
Examples:
  syncline may anna see employee/E-17
  syncline may ops pause erp
  syncline may anna decide 'supplier/4711#272' --what Approve
  syncline may boris@acme.example decide supplier/4711 \\
      --what supplier.approve_bank_change --group treasury
The exit code is 1 if it is not allowed.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The name of a token, or of a person.
    who: String,
    /// The action: `see`, `correct`, `decide`, `retry`, `resolve`, `send`, `pause`, `connect`, `reconcile`, `migrate` or `manage`.
    action: String,
    /// The entity (`kind/key`), the exception (`kind/key#number`) or the connector.
    #[arg(default_value = "", hide_default_value = true)]
    on: String,
    /// The command, the choice or the next state.
    #[arg(long, default_value = "", hide_default_value = true)]
    what: String,
    /// A group of a person who signs in with the identity provider. May be repeated.
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let Args { who, action, on, what, groups, to } = args;
    let ask = PermissionRequest { who, groups, action, on, what };
    let permission: Permission = Client::new(&to)?.post(&["v1", "may"], &ask).await?;
    out.print_value(&permission, |permission| {
        format!("{}: {}", if permission.allowed { "yes" } else { "no" }, permission.why)
    })?;
    if permission.allowed { Ok(()) } else { Err(CliError::Reported) }
}
