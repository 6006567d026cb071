//! `syncline update`: shows what the program's packages would change, writes them, and moves running records to them.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use serde::Serialize;
use syncline_actors::whatif::WhatIfSummary;
use syncline_api::{DeployRequest, RunningIntegration};
use syncline_base::secret::SecretRef;
use syncline_integration::packages::OWN;
use syncline_integration::{Files, Integration, package};

use super::draft::{FolderDraft, SET_ASIDE};
use super::edits::{EditKind, EditedCopy};
use super::plan::{PackageStep, PackageUpdate};
use crate::cli::client::{Client, NodeOptions};
use crate::cli::config::review::render_diff;
use crate::cli::config::{COUNTED_MAX, deploy, run_tests};
use crate::cli::diff::{self, DiffReport};
use crate::cli::journals::JournalOrigin;
use crate::cli::migrate::{self, MigrationReport};
use crate::cli::output::{Printer, note, quote_for_shell, render_sections, wrap};
use crate::cli::paint::Style;
use crate::cli::{CliError, config_dir, whatif};

const REASON: &str = "package update";

const EXAMPLES: &str = "\
Examples:
  # show the notes, the difference, and its effect on past records
  syncline update --node http://127.0.0.1:7171

  # write the files
  syncline update --yes

  # write them, apply them to all nodes, and migrate running records
  syncline update --yes --node http://127.0.0.1:7171";

#[derive(Debug, Default, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(in crate::cli) struct Args {
    /// Write the files; without it, only show what would change.
    #[arg(long)]
    yes: bool,
    /// Replay this node's records. With --yes, also apply the folder to all nodes, and migrate.
    #[arg(long, value_name = "URL")]
    node: Option<String>,
    /// The node's access token, by reference: `env:NAME` or `file:/path`.
    #[arg(long, value_name = "REF", env = "SYNCLINE_TOKEN_REF")]
    token: Option<SecretRef>,
    /// The reason for applying and migrating; saved in the audit trail.
    #[arg(long, requires = "node")]
    reason: Option<String>,
    /// Replay the records in the store of a stopped node.
    #[arg(long, value_name = "DIR", conflicts_with = "node")]
    store: Option<PathBuf>,
    /// Replace edited copies by packages too, and keep them in set-aside/. Applies nothing to a node.
    #[arg(long)]
    set_aside: bool,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

/// An update, or its preview.
#[derive(Default, Serialize)]
struct UpdateReport {
    packages: Vec<PackageStep>,
    edits: Vec<EditedCopy>,
    difference: Option<DiffReport>,
    /// The replay of past records, by process and version; `None` without a node or a store.
    effect: Option<BTreeMap<String, WhatIfSummary>>,
    notes: Vec<String>,
    written: Vec<String>,
    deployed: bool,
    migrations: Vec<MigrationReport>,
    /// The commands to run next.
    next: Vec<String>,
}

pub(in crate::cli) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let (mut draft, mut report) = (FolderDraft::open(&args.config_dir, args.yes)?, UpdateReport::default());
    let done = Box::pin(update(&args, &mut draft, &mut report, out.to_commentary())).await;
    if out.is_json() && (done.is_ok() || !report.packages.is_empty() || report.deployed) {
        out.print_report(&report, |_| String::new())?;
    }
    done
}

/// Updates the files only, for `connectors update`. Returns them as they were and as they become.
pub(in crate::cli) async fn update_files(
    directory: &Path,
    yes: bool,
    out: Printer,
) -> Result<(Files, Files), CliError> {
    let args = Args { yes, config_dir: directory.to_owned(), ..Args::default() };
    let mut draft = FolderDraft::open(directory, yes)?;
    Box::pin(update(&args, &mut draft, &mut UpdateReport::default(), out.to_commentary())).await?;
    Ok((draft.before, draft.files))
}

async fn update(
    args: &Args,
    draft: &mut FolderDraft,
    report: &mut UpdateReport,
    out: Printer,
) -> Result<(), CliError> {
    let PackageUpdate { steps, edits, change } = PackageUpdate::prepare(draft, args.set_aside)?;
    (report.packages, report.edits) = (steps, edits);
    let node = args.node.as_ref().map(|url| NodeOptions::new(url, args.token.clone()));
    if let Some((old, new)) = change.as_deref() {
        report.notes.clone_from(&draft.notes);
        assess(old, new, args.store.as_deref(), node.as_ref(), report).await?;
    }
    out.print_text(&render_report(report, out))?;
    let has_lost_edits = report.edits.iter().any(|edit| edit.kind == EditKind::NotCarried);
    if has_lost_edits && !args.set_aside {
        let fix = format!(
            "run `syncline update --set-aside`. It takes the packages with all their fixes, and keeps your files in {SET_ASIDE}/. \
             Then make the edits that you still need with settings and hooks, or after `syncline eject`"
        );
        return Err(CliError::general("the packages would undo edits of yours; nothing was written")
            .fix(wrap(&fix, 7).trim_start()));
    }
    if !args.yes {
        if change.is_some() {
            note("\nNothing was written. Add --yes to write it.");
        } else if node.is_some() {
            note("That is about the files. Add --yes to apply them and to migrate older records.");
        }
        return Ok(());
    }
    let new = match change {
        Some(change) => change.1,
        None if node.is_some() => diff::load(&args.config_dir)?,
        None => return Ok(()),
    };
    // The accounts of a sample are not the user's, and edits that were set aside may be needed.
    let is_ready = !args.set_aside && draft.list_new_tables().is_empty();
    let node = node.filter(|_| is_ready);
    if node.is_some() {
        run_tests(&args.config_dir, &new, out)?;
    }
    report.written = draft.commit()?;
    if !report.written.is_empty() {
        out.print_text(&format!("\nWrote {} files to {}.", report.written.len(), args.config_dir.display()))?;
    }
    if let Some(node) = node {
        return roll_out(args, &new, &node, report, out).await;
    }
    report.next = list_commands(args, &new);
    let title = if is_ready {
        "No node was changed. Run:"
    } else {
        "No node was changed. When your files are ready, run:"
    };
    out.print_text(&render_sections([(title, report.next.clone())]).concat())
}

/// Compares the integrations, and replays past records if there is a store or a node.
async fn assess(
    old: &Integration,
    new: &Integration,
    store: Option<&Path>,
    node: Option<&NodeOptions>,
    report: &mut UpdateReport,
) -> Result<(), CliError> {
    let journals = match (store, node) {
        (Some(path), _) => Some(JournalOrigin::open_store(path)?),
        (None, Some(node)) => Some(JournalOrigin::Node(Client::new(node)?)),
        (None, None) => None,
    };
    let difference =
        diff::compare(old, new, journals.as_ref().map(|journals| (journals, COUNTED_MAX))).await?;
    report.difference = Some(difference);
    if let Some(journals) = journals {
        report.effect = Some(whatif::replay(new, None, &journals, COUNTED_MAX).await?);
        journals.close().await;
    }
    Ok(())
}

/// Returns the names of the packages' migrations, each before the one that continues it.
fn list_migrations(integration: &Integration) -> Vec<&str> {
    let plans = integration.migrations.iter();
    let mut plans: Vec<_> = plans
        .filter(|(name, _)| !integration.files.contains_key(&format!("migrations/{name}.yaml")))
        .collect();
    plans.sort_by_key(|(_, plan)| plan.from.value);
    plans.into_iter().map(|(name, _)| name.as_str()).collect()
}

fn list_commands(args: &Args, new: &Integration) -> Vec<String> {
    let place = quote_for_shell(&args.config_dir.to_string_lossy());
    let mut rest = format!("--reason {}", quote_for_shell(args.reason.as_deref().unwrap_or(REASON)));
    if let Some(node) = &args.node {
        let _ = write!(rest, " --node {}", quote_for_shell(node));
    }
    let config = if args.config_dir == config_dir() { String::new() } else { format!(" --config {place}") };
    let migrations = list_migrations(new)
        .into_iter()
        .map(|name| format!("syncline migrate {name}{config} --apply {rest}"));
    [format!("syncline config apply {place} --yes {rest}")].into_iter().chain(migrations).collect()
}

/// Applies the folder unless the nodes run it, and then migrates. It can be repeated.
async fn roll_out(
    args: &Args,
    new: &Integration,
    node: &NodeOptions,
    report: &mut UpdateReport,
    out: Printer,
) -> Result<(), CliError> {
    let (client, reason) = (Client::new(node)?, args.reason.as_deref().unwrap_or(REASON));
    let mut running: RunningIntegration = client.get(&["v1", "integration"], &[]).await?;
    if running.hash != new.hash {
        let files = package::pack(&new.files).map_err(CliError::input)?;
        let ask = DeployRequest::Apply { files, instead_of: running.hash.clone(), reason: reason.to_owned() };
        Box::pin(deploy(&client, &running, &ask, out))
            .await
            .inspect_err(|_| note("The folder is updated. Run this command again to apply it."))?;
        running = client.get(&["v1", "integration"], &[]).await?;
    }
    report.deployed =
        running.hash == new.hash && running.nodes.values().all(|hash| hash.as_ref() == Some(&new.hash));
    if !report.deployed {
        return out.print_text("\nOnce all nodes run it, run this command again to migrate.");
    }
    for name in list_migrations(new) {
        let moved = migrate::apply_plan(new, name, reason, node).await?;
        out.print_text(&format!("\n{}", migrate::render_report(&moved, out)))?;
        report.migrations.push(moved);
    }
    if report.migrations.iter().any(MigrationReport::is_stuck) {
        return Err(CliError::general("some records could not move yet, and go on with their version")
            .fix("run this command again later"));
    }
    Ok(())
}

fn render_report(report: &UpdateReport, out: Printer) -> String {
    if report.packages.is_empty() && report.edits.is_empty() {
        return "Up to date.".to_owned();
    }
    let mut parts: Vec<String> = report.packages.iter().map(|step| render_step(step, out)).collect();
    parts.extend(report.edits.iter().map(|edit| {
        let words = match edit.kind {
            EditKind::Harmless => "only comments, layout or test cases differ",
            EditKind::Carried => "your edit moves to company.yaml",
            EditKind::NotCarried if edit.diff.is_empty() => "you deleted it, and the package has it",
            EditKind::NotCarried => "edited, or from before a fix (- ours, + yours)",
        };
        render_diff(&format!("{}: {words}", edit.file), &edit.diff, out)
    }));
    if let Some(difference) = &report.difference {
        if !report.edits.is_empty() {
            parts.push(format!("The files that you edited are kept in {SET_ASIDE}/."));
        }
        parts.push(fold_lines(&diff::render_report(difference, out)));
        parts.push(match &report.effect {
            Some(tallies) => {
                format!("Your records, replayed with the update:\n\n{}", whatif::render_tallies(tallies, out))
            }
            None => "The effect on your records was not computed: add --node URL or --store DIR.".to_owned(),
        });
    }
    parts.extend(report.notes.iter().map(|text| wrap(text, 0)));
    parts.join("\n\n")
}

/// Wraps the sentences of a difference, those of a change beside its label. The indented lines and the table stay.
fn fold_lines(text: &str) -> String {
    let fold = |line: &str| match line.split_once("  ") {
        _ if line.starts_with(' ') => line.to_owned(),
        Some((label, rest)) => format!("{label:7}  {}", wrap(rest, 9).trim_start()),
        None => wrap(line, 0),
    };
    text.lines().map(fold).collect::<Vec<_>>().join("\n")
}

fn render_step(step: &PackageStep, out: Printer) -> String {
    let PackageStep { package, from, to, .. } = step;
    let title = match (step.own, from == to) {
        (true, _) => format!("{OWN}/{package} is yours, and stays at version {from}. It misses:"),
        (false, true) => format!("{package} {to}: this program has other files for this version"),
        (false, false) => format!("{package} {from} → {to}"),
    };
    let notes = step.notes.iter().map(|one| {
        let mark = one.fixes.map_or_default(|kind| format!("Fixes a fault with {kind}. "));
        let text = format!("  - {}", wrap(&format!("{mark}{}", one.note), 4).trim_start());
        if one.fixes.is_some() { out.paint(Style::Odd, &text) } else { text }
    });
    [out.paint(Style::Bold, &title)].into_iter().chain(notes).collect::<Vec<_>>().join("\n")
}
