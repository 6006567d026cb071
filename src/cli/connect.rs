//! `syncline connect`: signs a person in to an external system.

use std::time::Duration;

use reqwest::Url;
use syncline_api::{ConnectorInfo, Page, SignInPage, SignInStatus};
use syncline_base::clock::{Clock as _, SystemClock};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{Printer, note};
use super::progress::ProgressLine;

const EXAMPLES: &str = "\
Examples:
  syncline connect quickbooks
  syncline connect quickbooks \\
      --answer 'http://127.0.0.1:7171/connect/callback?code=…&state=…'
If your browser cannot reach the node, it ends at an address that does not open. Pass that address with --answer.";

/// Interval for polling whether the person has signed in.
const LOOK: Duration = Duration::from_millis(500);

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The connector's name.
    name: String,
    /// The address to which the system sent your browser back.
    #[arg(long, value_name = "URL")]
    answer: Option<String>,
    /// Print the address and end, without waiting until you have signed in.
    #[arg(long, conflicts_with = "answer")]
    no_wait: bool,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let Args { name, answer, no_wait, to } = args;
    let client = Client::new(&to)?;
    let before = read_status(&client, &name).await?;
    if let Some(answer) = answer {
        let answer = Url::parse(&answer).map_err(|error| {
            CliError::input(format!("the address cannot be read: {error}"))
                .fix("copy all of it from the browser")
        })?;
        let query: Vec<_> = answer.query_pairs().into_owned().collect();
        let query: Vec<_> = query.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        client.visit(&["connect", "callback"], &query).await?;
        return confirm(&client, &name, out).await;
    }
    let page: SignInPage = client.post(&["v1", "connectors", &name, "connect"], &()).await?;
    if no_wait || out.is_json() {
        return out.print_value(&page, |page| page.url.clone());
    }
    note(format_args!("Open this address and sign in as somebody who may use the system for this purpose:"));
    out.print_text(&page.url)?;
    let until = syncline_actors::time::Timestamp::parse(&page.until);
    let waiting = ProgressLine::start("waiting until you have signed in");
    while read_status(&client, &name).await?.sign_ins <= before.sign_ins {
        if until.is_none_or(|until| SystemClock.now() >= until) {
            return Err(CliError::general("nobody has signed in in time").fix("run the command again"));
        }
        tokio::time::sleep(LOOK).await;
    }
    drop(waiting);
    confirm(&client, &name, out).await
}

async fn confirm(client: &Client, name: &str, out: Printer) -> Result<(), CliError> {
    let status = read_status(client, name).await?;
    out.print_value(&status, |status| match &status.ends_at {
        Some(ends_at) => format!(
            "{name} is connected. The sign-in is renewed by itself; unused, it would end at {ends_at}."
        ),
        None => format!("{name} is connected. The sign-in is renewed by itself."),
    })
}

async fn read_status(client: &Client, name: &str) -> Result<SignInStatus, CliError> {
    let page: Page<ConnectorInfo> = client.get(&["v1", "connectors"], &[]).await?;
    let needing = || {
        let names = page.items.iter().filter(|connector| connector.sign_in.is_some());
        names.map(|connector| connector.name.as_str()).collect::<Vec<_>>().join(", ")
    };
    match page.items.iter().find(|connector| connector.name == name) {
        Some(ConnectorInfo { sign_in: Some(status), .. }) => Ok(status.clone()),
        Some(_) => Err(CliError::input(format!(
            "`{name}` signs in by itself; a person is needed for: {}",
            needing()
        ))),
        None => Err(CliError::input(format!(
            "there is no connector `{name}`; a person is needed for: {}",
            needing()
        ))),
    }
}
