//! `syncline config`: changes the integration that the nodes run, without starting a process again.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use syncline_api::{DeployRequest, PackedFiles, RunningIntegration};
use syncline_integration::{Integration, package};

use super::client::{Client, NodeOptions};
use super::diff::{self, DiffReport};
use super::journals::JournalOrigin;
use super::output::{Printer, note};
use super::paint::Style;
use super::progress::ProgressLine;
use super::{CliError, config_dir, test};

/// Interval for polling which integration the nodes run.
const LOOK: Duration = Duration::from_millis(500);

/// The longest wait for a restarting node to answer.
const PATIENCE: Duration = Duration::from_mins(1);

/// Maximum number of running instances of each process that are counted.
const COUNTED_MAX: u64 = 10_000;

const EXAMPLES: &str = "\
Examples:
  syncline config apply                                  show what would change, and how many running instances it touches
  syncline config apply --yes --reason 'new tax classes' apply the files in config/ to all nodes, one after the other
  syncline config undo --reason 'too many exceptions'    go back to the files before
  syncline config status";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum ConfigCommand {
    /// Check an integration and apply it to all nodes (only shows what would change unless --yes).
    Apply {
        /// The directory of the integration.
        #[arg(default_value_os_t = config_dir())]
        directory: PathBuf,
        /// Apply it; without it, only show what would change.
        #[arg(long, requires = "reason")]
        yes: bool,
        /// The reason; saved in the journal.
        #[arg(long)]
        reason: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Go back to the integration that ran before.
    Undo {
        /// The reason; saved in the journal.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Let each node run the files of its own directory again, from its next start on.
    End {
        /// The reason; saved in the journal.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Show which integration the nodes run, and who applied it.
    Status {
        #[command(flatten)]
        to: NodeOptions,
    },
}

impl ConfigCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Apply { directory, yes, reason, to } => {
                apply(&directory, reason.filter(|_| yes), &Client::new(&to)?, out).await
            }
            Self::Undo { reason, to } => {
                let client = Client::new(&to)?;
                let running = send(&client, &DeployRequest::Undo { reason }).await?;
                wait_for_rollout(&client, running, out).await
            }
            Self::End { reason, to } => {
                let running = send(&Client::new(&to)?, &DeployRequest::End { reason }).await?;
                out.print_value(&running, |_| {
                    "From its next start on, each node runs the files of its own directory.".to_owned()
                })
            }
            Self::Status { to } => {
                let running: RunningIntegration = Client::new(&to)?.get(&["v1", "integration"], &[]).await?;
                out.print_value(&running, |running| render(running, out))
            }
        }
    }
}

async fn send(client: &Client, ask: &DeployRequest) -> Result<RunningIntegration, CliError> {
    client.post(&["v1", "integration"], ask).await
}

/// Shows the changes that an integration makes, and applies it if a reason is given.
async fn apply(
    directory: &Path,
    reason: Option<String>,
    client: &Client,
    out: Printer,
) -> Result<(), CliError> {
    let new = diff::load(directory)?;
    run_tests(directory, &new, out)?;
    let running: RunningIntegration = client.get(&["v1", "integration"], &[]).await?;
    let packed: PackedFiles = client.get(&["v1", "integration", "files"], &[]).await?;
    let old = package::unpack(&packed.files).map_err(CliError::internal)?;
    let old = diff::read(&old, "what runs now")?;
    let journals = JournalOrigin::Node(client.clone());
    let report: DiffReport = diff::compare(&old, &new, Some((&journals, COUNTED_MAX))).await?;
    let Some(reason) = reason else {
        out.print_report(&report, |report| diff::render_report(report, out))?;
        note("Nothing was applied. Add `--yes --reason '…'` to apply it.");
        return Ok(());
    };
    note(diff::render_report(&report, out));
    let files = package::pack(&new.files).map_err(CliError::input)?;
    let ask = DeployRequest::Apply { files, instead_of: running.hash, reason };
    let running = send(client, &ask).await?;
    wait_for_rollout(client, running, out).await
}

/// Runs the tests of an integration that was read from `directory`.
fn run_tests(directory: &Path, integration: &Integration, out: Printer) -> Result<(), CliError> {
    let texts = integration.files.iter();
    let texts = texts.map(|(name, text)| (directory.join(name).display().to_string(), text.clone()));
    if test::report_failed(&texts.collect(), integration, out)? {
        return Err(CliError::general("some tests fail, so nothing was applied"));
    }
    Ok(())
}

/// Waits until every node runs the applied integration.
async fn wait_for_rollout(
    client: &Client,
    running: RunningIntegration,
    out: Printer,
) -> Result<(), CliError> {
    let Some(wanted) = running.applied.clone() else {
        return out.print_value(&running, |now| render(now, out));
    };
    let progress = ProgressLine::start("the nodes start with it, one after the other");
    let mut running = running;
    loop {
        let has_trouble = running.applied.as_ref().is_none_or(|now| now.trouble.is_some());
        if has_trouble || running.nodes.values().all(|hash| hash.as_ref() == Some(&wanted.hash)) {
            drop(progress);
            out.print_value(&running, |now| render(now, out))?;
            return if has_trouble { Err(CliError::Reported) } else { Ok(()) };
        }
        tokio::time::sleep(LOOK).await;
        running = client.get_with_retries(&["v1", "integration"], PATIENCE).await?;
    }
}

fn render(running: &RunningIntegration, out: Printer) -> String {
    let Some(applied) = &running.applied else {
        return format!(
            "This node runs `{}`, the files of its own directory. Nothing was applied to all nodes.",
            running.hash
        );
    };
    let mut text = format!(
        "{}  {}",
        out.paint(Style::Bold, &format!("Integration {}", applied.number)),
        out.paint(Style::Dim, &format!("`{}`", applied.hash))
    );
    let _ = write!(text, "\napplied by {} at {}: {}", applied.by, applied.at, applied.reason);
    if let Some(trouble) = &applied.trouble {
        let _ = write!(text, "\n{}", out.paint(Style::Bad, trouble));
    }
    let behind: Vec<_> =
        running.nodes.iter().filter(|(_, hash)| hash.as_ref() != Some(&applied.hash)).collect();
    if behind.is_empty() {
        let _ = write!(
            text,
            "\nAll nodes run it: {}",
            running.nodes.keys().cloned().collect::<Vec<_>>().join(", ")
        );
    }
    for (node, hash) in behind {
        let _ = match hash {
            Some(hash) => write!(text, "\n{node} still runs `{hash}`"),
            None => write!(text, "\n{node} still runs other files"),
        };
    }
    text
}
