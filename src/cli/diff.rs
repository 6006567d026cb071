//! `syncline diff`: compares two versions of an integration, and finds the systems and running instances that are affected.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use serde::Serialize;
use syncline_integration::{Files, Integration, IntegrationDiff, compare_integrations};

use super::CliError;
use super::journals::{JournalOptions, JournalOrigin};
use super::output::Printer;
use super::paint::Style;
use super::progress::ProgressLine;
use crate::integration;

/// Example ids shown for each version and state.
const IDS_MAX: usize = 3;

const EXAMPLES: &str = "\
Examples:
  # show changes; exit code 1 if one is breaking
  syncline diff config new/config

  # also count the affected instances of a running node
  syncline diff config new/config --live

  syncline diff config new/config --live --store ./data --json";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The current integration.
    old: PathBuf,
    /// The new integration.
    new: PathBuf,
    /// Also count running instances that are affected.
    #[arg(long)]
    live: bool,
    /// Maximum number of running instances to check for each process.
    #[arg(long, default_value_t = 10_000)]
    limit: u64,
    #[command(flatten)]
    from: JournalOptions,
}

/// The changes between two integrations, and the running instances that they affect.
#[derive(Debug, Serialize)]
pub(super) struct DiffReport {
    breaking: bool,
    #[serde(flatten)]
    difference: IntegrationDiff,
    /// Running instances of the changed processes, by process, version and state.
    #[serde(skip_serializing_if = "Option::is_none")]
    live: Option<BTreeMap<String, LiveInstances>>,
    /// Processes that have more instances than were checked.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    more: BTreeSet<String>,
}

impl DiffReport {
    /// Returns a sentence if an edit applies to running entities without a migration.
    fn describe_reach(&self) -> Option<String> {
        let names: Vec<&str> = self.difference.running.iter().map(String::as_str).collect();
        (!names.is_empty()).then(|| {
            format!("This reaches running entities of {}, and may change their calls.", names.join(", "))
        })
    }

    pub(super) fn count_breaking(&self) -> usize {
        self.difference.changes.iter().filter(|change| change.breaking).count()
    }
}

#[derive(Debug, Default, Serialize)]
struct LiveInstances {
    count: u64,
    ids: Vec<String>,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let (old, new) = (load(&args.old)?, load(&args.new)?);
    let journals = args.live.then(|| JournalOrigin::open(&args.from)).transpose()?;
    let report = compare(&old, &new, journals.as_ref().map(|journals| (journals, args.limit))).await?;
    if let Some(journals) = journals {
        journals.close().await;
    }
    out.print_report(&report, |report| render_report(report, out))?;
    if report.breaking { Err(CliError::Reported) } else { Ok(()) }
}

/// Compares two integrations. With journals, also counts a limited number of running instances of each changed process.
pub(super) async fn compare(
    old: &Integration,
    new: &Integration,
    journals: Option<(&JournalOrigin, u64)>,
) -> Result<DiffReport, CliError> {
    let progress = ProgressLine::start("comparing");
    let difference = compare_integrations((old, &*old.files), (new, &*new.files));
    let mut report =
        DiffReport { breaking: difference.is_breaking(), difference, live: None, more: BTreeSet::new() };
    if let Some((journals, limit)) = journals {
        report.live = Some(
            count_live_instances(journals, &report.difference, limit, &mut report.more, &progress).await?,
        );
    }
    Ok(report)
}

/// Reads an integration, which must have no mistakes.
pub(super) fn load(directory: &Path) -> Result<Integration, CliError> {
    let files = integration::read_files(directory).map_err(|error| CliError::input(error.to_string()))?;
    read(&files, &directory.to_string_lossy())
}

/// Reads files, which must have no mistakes. `name` says in errors which they are.
pub(super) fn read(files: &Files, name: &str) -> Result<Integration, CliError> {
    let read = integration::read(files, name);
    let rendered = read.problems.render(&read.texts);
    read.integration.ok_or_else(|| CliError::input(format!("{name} has mistakes:\n\n{rendered}")))
}

/// Counts the running instances of the changed processes, on any version.
async fn count_live_instances(
    journals: &JournalOrigin,
    difference: &IntegrationDiff,
    limit: u64,
    more: &mut BTreeSet<String>,
    progress: &ProgressLine,
) -> Result<BTreeMap<String, LiveInstances>, CliError> {
    let mut found: BTreeMap<String, LiveInstances> = BTreeMap::new();
    for kind in difference.processes.keys() {
        let (mut after, mut seen) = (None::<String>, 0);
        loop {
            let (listed, next) = journals.list(kind, after.as_deref()).await?;
            for entity in listed.into_iter().filter(|entity| !entity.has_ended) {
                if seen == limit {
                    more.insert(kind.clone());
                    break;
                }
                seen += 1;
                progress.set_message(format!("{kind}: {seen} instances counted"));
                let Some(version) = journals.read_version(&entity.id).await? else { continue };
                let live = found.entry(format!("{kind} {version} {}", entity.status)).or_default();
                live.count += 1;
                if live.ids.len() < IDS_MAX {
                    live.ids.push(entity.id);
                }
            }
            after = next;
            if after.is_none() || more.contains(kind) {
                break;
            }
        }
    }
    Ok(found)
}

/// Shows a report to people.
pub(super) fn render_report(report: &DiffReport, out: Printer) -> String {
    if report.difference.changes.is_empty() {
        return out.paint(Style::Good, "No changes");
    }
    let mut text = String::new();
    for change in &report.difference.changes {
        let word = if change.breaking {
            out.paint(Style::Bad, "breaks ")
        } else {
            out.paint(Style::Good, "changes")
        };
        let name = out.paint(Style::Bold, &format!("{} {}", change.what, change.name));
        let _ = writeln!(text, "{word}  {name}: {}", change.change);
        if !change.systems.is_empty() {
            let systems = change.systems.iter().cloned().collect::<Vec<_>>().join(", ");
            let _ = writeln!(text, "         {}", out.paint(Style::Dim, &format!("systems: {systems}")));
        }
    }
    if let Some(live) = report.live.as_ref().filter(|_| !report.difference.processes.is_empty()) {
        text.push('\n');
        let rows = live.iter().map(|(what, live)| [what.clone(), live.count.to_string(), live.ids.join(" ")]);
        text.push_str(&out.render_table(&["running instances", "count", "e.g."], rows));
        text.push('\n');
    }
    for kind in &report.more {
        let _ = writeln!(text, "Not all instances of {kind} were checked; raise --limit");
    }
    if let Some(warning) = report.describe_reach() {
        let _ = writeln!(text, "\n{}", out.paint(Style::Bold, &warning));
    }
    let summary = match report.count_breaking() {
        0 => out.paint(Style::Good, "No breaking changes"),
        1 => out.paint(Style::Bad, "1 breaking change"),
        n => out.paint(Style::Bad, &format!("{n} breaking changes")),
    };
    format!("{text}\n{summary}")
}
