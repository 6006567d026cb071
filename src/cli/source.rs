//! `syncline source`: lists sources and controls their polling.

use std::time::Duration;

use syncline_api::{self as api, Page};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::{CliError, show};

const LOOK: Duration = Duration::from_millis(200);
/// So a command that begins a poll waits about a minute for the end of one that is under way.
const LOOKS_MAX: usize = 300;

const EXAMPLES: &str = "\
Examples:
  syncline source list
  syncline source poll accounts
  syncline source rewind webshop --to 2026-11-01T08:00:00Z
  syncline source rewind accounts --cursor '2026-11-01T00:00:00Z'
  syncline source rewind accounts --cursor \\
      '{\"since\": \"2026-11-01T00:00:00Z\"}'";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum SourceCommand {
    /// List all sources, with their backlogs and the state of polls and queues.
    List {
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Count the messages of each source by outcome; exit code 1 if any is missing.
    Balance {
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Poll a source now. If a poll is under way, wait up to a minute for its end.
    Poll {
        /// The source's name.
        name: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Read a source again: a polled one from a cursor or the beginning, a topic or stream from a position. Known messages count as duplicates.
    Rewind {
        /// The source's name.
        name: String,
        /// The cursor to start from. Write one with several parts as JSON; missing parts come from the source's file.
        #[arg(long)]
        cursor: Option<String>,
        /// For Kafka and NATS: `start`, an offset, PARTITION:OFFSET, or a time such as 2026-11-01T08:00:00Z. For Pub/Sub: `start` or a time.
        #[arg(long = "to", value_name = "POSITION", conflicts_with = "cursor")]
        position: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Stop polling a source, or reading its queue, until you resume it.
    Pause {
        /// The source's name.
        name: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Resume polling a source, or reading its queue.
    Resume {
        /// The source's name.
        name: String,
        #[command(flatten)]
        to: NodeOptions,
    },
}

impl SourceCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let (name, command, data, to) = match self {
            Self::List { to } => {
                let page: Page<api::SourceDetails> = Client::new(&to)?.get(&["v1", "sources"], &[]).await?;
                return out.print_value(&page, |page| show::render_sources(&page.items, out));
            }
            Self::Balance { to } => {
                let page: Page<api::SourceBalance> = Client::new(&to)?.get(&["v1", "balance"], &[]).await?;
                out.print_value(&page, |page| show::render_balance(&page.items, out))?;
                let whole = page.items.iter().all(|line| line.missing == 0);
                return if whole { Ok(()) } else { Err(CliError::Reported) };
            }
            Self::Poll { name, to } => (name, "poll.now", serde_json::json!({}), to),
            Self::Rewind { name, position: Some(position), to, .. } => {
                (name, "poll.rewind", serde_json::json!({"to": position}), to)
            }
            Self::Rewind { name, cursor: Some(cursor), to, .. } => {
                (name, "poll.rewind", serde_json::json!({"cursor": cursor}), to)
            }
            Self::Rewind { name, cursor: None, to, .. } => (name, "poll.rewind", serde_json::json!({}), to),
            Self::Pause { name, to } => (name, "poll.pause", serde_json::json!({}), to),
            Self::Resume { name, to } => (name, "poll.resume", serde_json::json!({}), to),
        };
        let client = Client::new(&to)?;
        let poll = read_poll(&client, &name).await?;
        if command == "poll.now" && poll.broker.is_some() {
            let why = format!("source `{name}` reads a queue: its messages arrive by themselves");
            return Err(
                CliError::input(why).fix("to get one again, publish it again, or rewind a topic or stream")
            );
        }
        let outcome = send_in_turn(&client, &name, poll.status, command, &data).await?;
        out.print_value(&outcome, |outcome| show::render_outcome(outcome, out))
    }
}

async fn send_in_turn(
    client: &Client,
    name: &str,
    mut status: String,
    command: &str,
    data: &serde_json::Value,
) -> Result<api::MessageOutcome, CliError> {
    let (entity, mut looks) = (format!("poll/{name}"), 0..LOOKS_MAX);
    let begins_poll = matches!(command, "poll.now" | "poll.rewind");
    let mut was_rejected = false;
    loop {
        while begins_poll && status == "asking" && looks.next().is_some() {
            tokio::time::sleep(LOOK).await;
            status = read_poll(client, name).await?.status;
        }
        match client.send_command(&entity, command, data).await {
            Err(CliError::Failed(why)) if why.problem.as_deref() == Some("rejected") => {
                // The schedule may have begun a poll between the look and the command.
                status = read_poll(client, name).await?.status;
                if was_rejected || !begins_poll || !matches!(&*status, "asking" | "idle") {
                    return Err(CliError::Failed(why).fix(
                        "`syncline source list` shows what it is doing. Wait until a poll under way has ended, or resume a paused source",
                    ));
                }
                was_rejected = true;
            }
            other => return other,
        }
    }
}

async fn read_poll(client: &Client, name: &str) -> Result<api::PollState, CliError> {
    let known: Page<api::SourceDetails> = client.get(&["v1", "sources"], &[]).await?;
    let polled = known.items.iter().filter(|source| source.poll.is_some()).map(|source| &*source.name);
    let polled = polled.collect::<Vec<_>>().join(", ");
    let Some(source) = known.items.into_iter().find(|source| source.name == name) else {
        let polled = if polled.is_empty() { "none" } else { &polled };
        return Err(CliError::input(format!("there is no source `{name}`; these are polled: {polled}")));
    };
    source.poll.ok_or_else(|| {
        CliError::input(format!("source `{name}` is not polled: its file has neither `poll` nor `consume`"))
    })
}
