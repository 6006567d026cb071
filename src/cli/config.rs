//! `syncline config`: changes the integration that the nodes run, without starting a process again.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;
use syncline_api::{
    ApprovalRequest, ApprovalVerdict, DeployRequest, DeploymentReview, DeploymentStatus, PackedFiles, Page,
    RunningIntegration,
};
use syncline_integration::review::find_scope;
use syncline_integration::{Integration, package};

use super::client::{Client, NodeOptions};
use super::diff::{self, DiffReport};
use super::journals::JournalOrigin;
use super::output::{Printer, note};
use super::paint::Style;
use super::progress::ProgressLine;
use super::{CliError, config_dir, test};

mod edits;
mod export;
pub(super) mod review;
mod stuck;
mod writes;

use writes::WriteForecast;

/// Interval for polling which integration the nodes run.
const LOOK: Duration = Duration::from_millis(500);

/// The longest wait for a restarting node to answer.
const PATIENCE: Duration = Duration::from_mins(1);

/// Maximum number of running instances of each process that are counted.
pub(super) const COUNTED_MAX: u64 = 10_000;

const EXAMPLES: &str = "\
Examples:
  # show what would change, and how many writes it would cause
  syncline config apply

  # apply the files in config/ to all nodes, one after the other
  syncline config apply --yes --reason 'new tax classes'

  # go back to the files before
  syncline config undo --reason 'too many exceptions'

  # a deployment that waits for approval, with its effect
  syncline config show 3f2a9c01b7de-1

  syncline config status";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum ConfigCommand {
    /// Check an integration and apply it to all nodes (only shows what would change unless --yes).
    Apply {
        /// The directory of the integration.
        #[arg(default_value_os_t = config_dir())]
        directory: PathBuf,
        /// Refuse other files than those with this hash.
        #[arg(long, value_name = "HASH")]
        expect: Option<String>,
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
        /// Exit with 1 unless all nodes run the files with this hash.
        #[arg(long, value_name = "HASH")]
        expect: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Print the hash of an integration's files, which is the same in every environment.
    Hash {
        /// The directory of the integration.
        #[arg(default_value_os_t = config_dir())]
        directory: PathBuf,
    },
    /// Show a deployment that waits for approval; without an id, list them.
    Show {
        /// The deployment.
        id: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// List the mappings and layouts that people have added in the console.
    Edits {
        /// Write them into the files of this directory, for commands that need no node.
        #[arg(long, value_name = "DIR")]
        write: Option<PathBuf>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Write the files that the nodes run, with the edits from the console and without keys.
    Export {
        /// The directory to make. It must not exist, or be empty.
        #[arg(default_value_os_t = config_dir())]
        directory: PathBuf,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Approve a deployment; the last approval applies it.
    Approve(DeploymentDecision),
    /// Reject a deployment.
    Reject(DeploymentDecision),
    /// Withdraw a deployment that you proposed.
    Withdraw(DeploymentDecision),
}

#[derive(Debug, clap::Args)]
pub(super) struct DeploymentDecision {
    /// The deployment, as `syncline config show` lists it.
    id: String,
    /// The reason; saved in the audit trail. Needed to reject.
    #[arg(long)]
    reason: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

impl DeploymentDecision {
    async fn send(self, verdict: ApprovalVerdict, out: Printer) -> Result<(), CliError> {
        let client = Client::new(&self.to)?;
        let ask =
            ApprovalRequest { id: self.id, hash: String::new(), reason: self.reason.unwrap_or_default() };
        let review = client.post(&["v1", "deployments", verdict.word()], &ask).await?;
        follow(&client, &review, out).await
    }
}

/// The result of `apply` without `--yes`.
#[derive(Debug, Serialize)]
struct ApplyPreview {
    #[serde(flatten)]
    report: DiffReport,
    /// The node's findings; none if it has not checked the files.
    #[serde(skip_serializing_if = "Option::is_none")]
    review: Option<DeploymentReview>,
    writes: WriteForecast,
}

impl ConfigCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Apply { directory, expect, yes, reason, to } => {
                let new = diff::load(&directory)?;
                if let Some(expected) = expect.filter(|expected| *expected != new.hash) {
                    return Err(CliError::general(format!(
                        "the files are `{}`, not `{expected}`; nothing was applied",
                        new.hash
                    )));
                }
                run_tests(&directory, &new, out)?;
                apply(&new, reason.filter(|_| yes), &Client::new(&to)?, out).await
            }
            Self::Undo { reason, to } => {
                let client = Client::new(&to)?;
                let running: RunningIntegration = client.get(&["v1", "integration"], &[]).await?;
                deploy(&client, &running, &DeployRequest::Undo { reason }, out).await
            }
            Self::End { reason, to } => {
                let running = send(&Client::new(&to)?, &DeployRequest::End { reason }).await?;
                out.print_value(&running, |_| {
                    "From its next start on, each node runs the files of its own directory.".to_owned()
                })
            }
            Self::Edits { write, to } => edits::run(&Client::new(&to)?, write.as_deref(), out).await,
            Self::Export { directory, to } => export::run(&Client::new(&to)?, &directory, out).await,
            Self::Hash { directory } => out.print_value(&diff::load(&directory)?.hash, String::clone),
            Self::Status { expect, to } => {
                let running: RunningIntegration = Client::new(&to)?.get(&["v1", "integration"], &[]).await?;
                out.print_value(&running, |running| match &running.environment {
                    Some(name) => format!("{}\nEnvironment: {name}", render(running, out)),
                    None => render(running, out),
                })?;
                match expect.filter(|hash| running.nodes.values().any(|own| own.as_ref() != Some(hash))) {
                    Some(hash) => Err(CliError::general(format!("not all nodes run `{hash}`"))),
                    None => Ok(()),
                }
            }
            Self::Show { id: Some(id), to } => {
                let found: DeploymentReview = Client::new(&to)?.get(&["v1", "deployments", &id], &[]).await?;
                for file in found.files.iter().filter(|_| !out.is_json()) {
                    out.print_text(&review::render_diff(&file.name, &file.diff, out))?;
                }
                out.print_value(&found, |found| review::render(found, out))
            }
            Self::Show { id: None, to } => {
                let page: Page<DeploymentReview> = Client::new(&to)?.get(&["v1", "deployments"], &[]).await?;
                out.print_value(&page, |page| review::render_list(&page.items, out))
            }
            Self::Approve(decision) => decision.send(ApprovalVerdict::Approve, out).await,
            Self::Reject(decision) => decision.send(ApprovalVerdict::Reject, out).await,
            Self::Withdraw(decision) => decision.send(ApprovalVerdict::Withdraw, out).await,
        }
    }
}

async fn send(client: &Client, ask: &DeployRequest) -> Result<RunningIntegration, CliError> {
    client.post(&["v1", "integration"], ask).await
}

/// Shows the changes that an integration makes, and applies it if a reason is given.
async fn apply(
    new: &Integration,
    reason: Option<String>,
    client: &Client,
    out: Printer,
) -> Result<(), CliError> {
    let running: RunningIntegration = client.get(&["v1", "integration"], &[]).await?;
    let packed: PackedFiles = client.get(&["v1", "integration", "files"], &[]).await?;
    let old = package::unpack(&packed.files).map_err(CliError::internal)?;
    let old = diff::read(&old, "what runs now")?;
    let journals = JournalOrigin::Node(client.clone());
    let report: DiffReport = diff::compare(&old, new, Some((&journals, COUNTED_MAX))).await?;
    let reached = find_scope(&old, new).processes;
    let writes = Box::pin(WriteForecast::make((&old, new), &reached, &journals)).await?;
    let (is_preview, instead_of) = (reason.is_none(), running.hash.clone());
    let ask = package::pack(&new.files).map_err(CliError::input);
    let ask = ask.map(|files| DeployRequest::Apply { files, instead_of, reason: reason.unwrap_or_default() });
    if is_preview {
        let shown = ApplyPreview { report, review: None, writes };
        return preview(client, ask.ok().filter(|_| running.has_policy.is_some()), shown, out).await;
    }
    note(format!("{} in the files themselves\n\n{}", diff::render_report(&report, out), writes.render(out)));
    deploy(client, &running, &ask?, out).await?;
    stuck::suggest_retries(client, &old, new).await;
    Ok(())
}

/// Prints the differences, and the node's findings about `ask`. Fails if the policy would refuse it.
async fn preview(
    client: &Client,
    ask: Option<DeployRequest>,
    mut shown: ApplyPreview,
    out: Printer,
) -> Result<(), CliError> {
    if let Some(ask) = ask {
        match review::post(client, &["v1", "deployments", "check"], &ask).await {
            Ok(review) => shown.review = Some(review),
            // For example, the same files or a missing new version. The differences are still worth seeing.
            Err(CliError::Failed(why)) => note(why),
            Err(error) => return Err(error),
        }
    }
    out.print_report(&shown, |shown| {
        let changes = match &shown.review {
            Some(found) => review::render_preview(&shown.report, found, out),
            None => diff::render_report(&shown.report, out),
        };
        format!("{changes}\n\n{}", shown.writes.render(out))
    })?;
    if shown.review.is_some_and(|review| !review.refusals.is_empty()) {
        return Err(CliError::Reported);
    }
    note("Nothing was applied. Add `--yes --reason '…'` to apply it.");
    Ok(())
}

/// Applies or proposes files. Without a policy, an undo does not wait for their effect to be measured.
pub(super) async fn deploy(
    client: &Client,
    running: &RunningIntegration,
    ask: &DeployRequest,
    out: Printer,
) -> Result<(), CliError> {
    if let (None, _) | (Some(false), DeployRequest::Undo { .. }) = (running.has_policy, ask) {
        return wait_for_rollout(client, send(client, ask).await?, out).await;
    }
    follow(client, &review::post(client, &["v1", "deployments"], ask).await?, out).await
}

/// Waits for the rollout of a deployment that was applied, and prints any other.
async fn follow(client: &Client, found: &DeploymentReview, out: Printer) -> Result<(), CliError> {
    if found.status != DeploymentStatus::Deployed {
        return out.print_value(found, |found| review::render(found, out));
    }
    note(review::render_findings(found, out));
    wait_for_rollout(client, client.get_with_retries(&["v1", "integration"], PATIENCE).await?, out).await
}

/// Runs the tests of an integration that was read from `directory`.
pub(super) fn run_tests(directory: &Path, integration: &Integration, out: Printer) -> Result<(), CliError> {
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
        let what = if applied.trouble.is_some() { "the one before" } else { "it" };
        let _ = write!(
            text,
            "\nAll nodes run {what}: {}",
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
