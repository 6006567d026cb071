//! `syncline mcp`: offers a node to an agent, by the Model Context Protocol.

use super::CliError;
use super::client::{Client, NodeOptions};

const EXAMPLE: &str = "\
An MCP client starts this command, and talks to it on standard input and output.
It needs a token with the role `agent`, and never takes the node's own.

Example:
  syncline mcp --token file:/run/secrets/assistant";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLE)]
pub(super) struct Args {
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args) -> Result<(), CliError> {
    if !args.to.has_token() {
        return Err(CliError::input("an agent needs a token of its own")
            .fix("add one with the role `agent` to auth.tokens, and pass it with --token"));
    }
    serve(Client::new(&args.to)?).await
}

#[cfg(not(feature = "protocols"))]
fn serve(_: Client) -> impl Future<Output = Result<(), CliError>> {
    let missing = CliError::input("this program was built without MCP");
    std::future::ready(Err(missing.fix("build it with the feature `protocols`")))
}

#[cfg(feature = "protocols")]
async fn serve(client: Client) -> Result<(), CliError> {
    let served = syncline_mcp::serve(Box::new(client)).await;
    served.map_err(|error| CliError::input(format!("cannot talk to the MCP client: {error}")))
}

#[cfg(feature = "protocols")]
impl syncline_mcp::ToolBackend for Client {
    fn send(
        &self,
        request: syncline_mcp::ToolRequest,
    ) -> futures::future::BoxFuture<'_, Result<String, String>> {
        Box::pin(async move {
            let path: Vec<_> = request.path.iter().map(String::as_str).collect();
            let query: Vec<_> = request.query.iter().map(|(name, value)| (&**name, &**value)).collect();
            let answer: Result<Box<serde_json::value::RawValue>, _> = match &request.body {
                Some(body) => self.post(&path, body).await,
                None => self.get(&path, &query).await,
            };
            // Without the fix, which tells people where to find the node's own token.
            let explain =
                |error: CliError| error.explanation().map(|why| why.message.clone()).unwrap_or_default();
            answer.map(|json| json.get().to_owned()).map_err(explain)
        })
    }
}
