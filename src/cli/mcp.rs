//! `syncline mcp`: offers a node, and the checks of an integration's folder, to an agent by the Model Context Protocol.

use std::path::PathBuf;

use super::CliError;
use super::client::{Client, NodeOptions};

#[cfg(feature = "protocols")]
mod backends;

const EXAMPLE: &str = "\
An MCP client starts this command, and talks to it on standard input and output.
It needs a token with the role `agent`, and never takes the node's own.
With --config-dir and no token, it offers only `lint` and `test`.

Examples:
  syncline mcp --token file:/run/secrets/assistant
  syncline mcp --token file:/run/secrets/assistant --config-dir config";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLE)]
pub(super) struct Args {
    /// For coding agents: also offer `lint` and `test` on this integration.
    #[arg(long, value_name = "DIR")]
    config_dir: Option<PathBuf>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args) -> Result<(), CliError> {
    if let Some(missing) = args.config_dir.as_ref().filter(|directory| !directory.is_dir()) {
        return Err(CliError::input(format!("there is no directory {}", missing.display())));
    }
    if !args.to.has_token() && args.config_dir.is_none() {
        return Err(CliError::input("an agent needs a token of its own")
            .fix("add one with the role `agent` to auth.tokens, and pass it with --token"));
    }
    serve(args.to.has_token().then(|| Client::new(&args.to)).transpose()?, args.config_dir).await
}

#[cfg(not(feature = "protocols"))]
fn serve(_: Option<Client>, _: Option<PathBuf>) -> impl Future<Output = Result<(), CliError>> {
    let missing = CliError::input("this program was built without MCP");
    std::future::ready(Err(missing.fix("build it with the feature `protocols`")))
}

#[cfg(feature = "protocols")]
async fn serve(client: Option<Client>, folder: Option<PathBuf>) -> Result<(), CliError> {
    let node = client.map(|client| Box::new(client) as Box<dyn syncline_mcp::ToolBackend>);
    let folder =
        folder.map(|path| Box::new(backends::CheckedFolder(path)) as Box<dyn syncline_mcp::FolderBackend>);
    let served = syncline_mcp::serve(node, folder).await;
    served.map_err(|error| CliError::input(format!("cannot talk to the MCP client: {error}")))
}
