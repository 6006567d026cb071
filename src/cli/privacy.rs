//! `syncline erase` and `syncline person`: erase and export the data of one person.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;
use syncline_api::{
    ErasureReport, ErasureRequest, ErasureStatus, ErasureStep, Page, PersonItemFate, PersonSelection,
    SearchProgress,
};
use syncline_base::config::Settings;
use syncline_base::secret::private;

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::progress::ProgressLine;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  syncline erase customer/C-7
  syncline erase customer/C-7 --apply --pass-on --reason 'request 114'
  syncline erase customer/C-7 --approve --reason 'identity checked'")]
#[command(group = clap::ArgGroup::new("step").requires("reason"))]
#[expect(clippy::struct_excessive_bools, reason = "they are the flags of the command")]
pub(super) struct Args {
    /// The person's own record (`kind/key`).
    person: String,
    /// A further record of theirs that is not linked to it. May be repeated.
    #[arg(long, value_name = "RECORD")]
    with: Vec<String>,
    /// A record of somebody else to leave as it is. May be repeated.
    #[arg(long, value_name = "RECORD", conflicts_with_all = ["approve", "withdraw"])]
    without: Vec<String>,
    /// Erase. This cannot be undone.
    #[arg(long, group = "step")]
    apply: bool,
    /// Agree as the second person, and erase.
    #[arg(long, group = "step", conflicts_with_all = ["with", "pass_on"])]
    approve: bool,
    /// End an erasure that has not begun.
    #[arg(long, group = "step", conflicts_with_all = ["with", "pass_on"])]
    withdraw: bool,
    /// Also delete the person in the systems that subscribe to the record.
    #[arg(long)]
    pass_on: bool,
    /// The reason; saved in the audit trail.
    #[arg(long)]
    reason: Option<String>,
    #[command(flatten)]
    node: NodeOptions,
}

#[derive(Debug, clap::Subcommand)]
#[command(after_help = "\
Examples:
  syncline person export customer/C-7 --to person.zip
  syncline person receipt customer/C-7 --to receipt.zip
  syncline person erasures")]
pub(super) enum PersonCommand {
    /// Export all records of a person, unmasked, as a signed ZIP file.
    Export {
        #[command(flatten)]
        file: PersonFileArgs,
        /// A further record of theirs that is not linked. May be repeated.
        #[arg(long, value_name = "RECORD")]
        with: Vec<String>,
    },
    /// Write the signed receipt of a person's erasure.
    Receipt(PersonFileArgs),
    /// List all erasures.
    Erasures(NodeOptions),
}

#[derive(Debug, clap::Args)]
pub(super) struct PersonFileArgs {
    /// The person's own record (`kind/key`).
    person: String,
    /// The file to create.
    #[arg(long, value_name = "FILE")]
    to: PathBuf,
    #[command(flatten)]
    node: NodeOptions,
}

impl Args {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let Self { person, with, without, apply, approve, withdraw, pass_on, reason, node } = self;
        let steps =
            [(apply, ErasureStep::Apply), (approve, ErasureStep::Approve), (withdraw, ErasureStep::Withdraw)];
        let step =
            steps.into_iter().find_map(|(is_chosen, step)| is_chosen.then_some(step)).unwrap_or_default();
        let request =
            ErasureRequest { person, with, without, step, reason: reason.unwrap_or_default(), pass_on };
        let report: ErasureReport = serde_json::from_slice(&post(&node, "erasures", &request).await?)
            .map_err(|error| CliError::refusal(format!("cannot read the node's answer: {error}")))?;
        out.print_value(&report, |report| render_report(report, out))?;
        if report.status == ErasureStatus::Waiting { Err(CliError::Reported) } else { Ok(()) }
    }
}

impl PersonCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Export { file, with } => download("export", file, with, out).await,
            Self::Receipt(file) => download("receipt", file, Vec::new(), out).await,
            Self::Erasures(node) => {
                let page: Page<ErasureReport> =
                    Client::new(&node)?.get(&["v1", "privacy", "erasures"], &[]).await?;
                out.print_value(&page, |page| {
                    let rows = page.items.iter().map(|one| {
                        [
                            one.person.clone(),
                            to_word(one.status),
                            format!("{:.10}", one.requested_at),
                            one.requested_by.clone(),
                            one.reason.clone(),
                        ]
                    });
                    out.render_table(&["person", "status", "requested", "by", "reason"], rows)
                })
            }
        }
    }
}

/// Runs `syncline store seal`.
pub(super) async fn seal_store(settings: &Settings, out: Printer) -> Result<(), CliError> {
    let progress = ProgressLine::start("encrypting the store");
    let sealed =
        syncline_node::seal_store(settings).await.map_err(|error| CliError::input(error.to_string()))?;
    drop(progress);
    let former = sealed.set_aside.unwrap_or_default().display().to_string();
    out.print_report(&serde_json::json!({"entities": sealed.entities, "set_aside": former}), |_| {
        format!(
            "Encrypted {} records. Back up the key folder now.\nNo erasure reaches earlier backups, or the former files in\n  {former}\nDelete them once you have a new backup.",
            sealed.entities
        )
    })
}

async fn download(
    route: &str,
    args: PersonFileArgs,
    with: Vec<String>,
    out: Printer,
) -> Result<(), CliError> {
    let PersonFileArgs { person, to, node } = args;
    if to.exists() {
        return Err(CliError::input(format!("{}: the file exists", to.display())).fix("choose another name"));
    }
    let content = post(&node, route, &PersonSelection { person, with }).await?;
    let write = |path: &Path| private::create(path)?.write_all(&content);
    write(&to).map_err(|error| CliError::input(format!("{}: {error}", to.display())))?;
    let written = serde_json::json!({"file": to.to_string_lossy(), "bytes": content.len()});
    out.print_report(&written, |_| format!("Wrote {} ({} bytes)", to.display(), content.len()))
}

async fn post(node: &NodeOptions, route: &str, body: &impl Serialize) -> Result<Vec<u8>, CliError> {
    let (client, line) = (Client::new(node)?, ProgressLine::start("searching the store"));
    let body = serde_json::to_vec(body).map_err(|error| CliError::internal(error.to_string()))?;
    let mut answered = Box::pin(async {
        let (mut stream, mut answer) =
            (client.stream_with(&["v1", "privacy", route], &[], body).await?, Vec::new());
        while let Some(part) = stream.next().await? {
            answer.extend_from_slice(&part);
        }
        Ok(answer)
    });
    loop {
        if let Ok(answer) = tokio::time::timeout(Duration::from_secs(1), &mut answered).await {
            return answer;
        }
        if let Ok(SearchProgress { checked, total }) = client.get(&["v1", "privacy", "progress"], &[]).await {
            line.set_message(format!("searching the store: {checked} of {total} records"));
        }
    }
}

fn to_word(variant: impl std::fmt::Debug) -> String {
    format!("{variant:?}").to_lowercase()
}

fn render_report(report: &ErasureReport, out: Printer) -> String {
    let verdict = match report.status {
        ErasureStatus::Preview => "A preview: nothing was changed. To erase, add --apply and --reason.",
        ErasureStatus::Proposed => "Nothing is erased yet. A second admin must run this with --approve.",
        ErasureStatus::Withdrawn => "The erasure was withdrawn.",
        ErasureStatus::Waiting => {
            "The erasure waits for the open records. It is tried daily, or with --apply."
        }
        ErasureStatus::Running => "The erasure has begun, and continues by itself.",
        ErasureStatus::Retained => "Erased, except for the retained records. They follow by themselves.",
        ErasureStatus::Done => "Erased.",
    };
    let mut parts = vec![verdict.to_owned()];
    let mut groups = std::collections::BTreeMap::<_, Vec<&str>>::new();
    for item in &report.items {
        groups.entry((item.fate, &item.note)).or_default().push(&item.record);
    }
    for ((fate, note), records) in groups {
        let head = out.render_facts([(to_word(fate), note.clone())]);
        parts.push(format!("{}\n   {}", head.trim_end(), records.join("\n   ")));
    }
    let list_systems = |has_deleted: bool| {
        let systems = report.systems.iter().filter(|(_, deleted)| **deleted == has_deleted);
        systems.map(|(system, _)| system.as_str()).collect::<Vec<_>>().join(", ")
    };
    let mut facts = vec![("deleted in", list_systems(true)), ("may still be in", list_systems(false))];
    if report.status == ErasureStatus::Proposed {
        let pass_on = if report.pass_on { ", with deletion in subscribers" } else { "" };
        facts.push(("asked by", format!("{}{pass_on}: {}", report.requested_by, report.reason)));
    }
    if report.items.iter().any(|item| item.fate == PersonItemFate::Stays) {
        facts.push(("to check", "If a record that stays is theirs, add it with --with.".to_owned()));
    }
    if report.erased_at.is_none() && !report.items.is_empty() {
        facts.push(("to check", "If a record is a namesake's, leave it out with --without.".to_owned()));
    }
    facts.extend(report.limits.iter().map(|limit| ("not reached", limit.clone())));
    if report.erased_at.is_some() {
        facts.push(("next", "Back up the key folder, and run `syncline person receipt`.".to_owned()));
    }
    facts.retain(|(_, text)| !text.is_empty());
    parts.extend((!facts.is_empty()).then(|| out.render_facts(facts)));
    parts.join("\n\n")
}
