//! `syncline whatif`: replays past instances under new process definitions; systems answer as they did then, and nothing is sent.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;

use syncline_actors::process::{Catalog, Process};
use syncline_actors::whatif::{self, DifferenceGroup, WhatIfSummary};
use syncline_api::RunningIntegration;

use super::CliError;
use super::journals::{JournalOptions, JournalOrigin};
use super::lint::plural;
use super::output::Printer;
use super::paint::Style;
use super::progress::ProgressLine;
use crate::integration;

const EXAMPLES: &str = "\
Examples:
  # replay the instances of a running node
  syncline whatif --definitions new/config

  syncline whatif --definitions new/config --process order --store ./data \\
      --limit 5000 --json";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The changed integration; the newest version of each process is used.
    #[arg(long, value_name = "DIR")]
    definitions: PathBuf,
    /// Only this process.
    #[arg(long)]
    process: Option<String>,
    /// Maximum number of instances of each process, in order of their keys.
    #[arg(long, default_value_t = 10_000)]
    limit: u64,
    #[command(flatten)]
    from: JournalOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let read = integration::load(&args.definitions).map_err(|error| CliError::input(error.to_string()))?;
    let Some(integration) = read.integration else {
        let rendered = read.problems.render(&read.texts);
        return Err(CliError::input(format!(
            "the definitions have mistakes, so nothing was replayed:\n\n{rendered}"
        )));
    };
    let journals = JournalOrigin::open(&args.from)?;
    let tallies = replay(&integration, args.process.as_deref(), &journals, args.limit).await?;
    journals.close().await;
    out.print_report(&tallies, |tallies| render_tallies(tallies, out))?;
    if tallies.values().any(|tally| tally.different > 0) { Err(CliError::Reported) } else { Ok(()) }
}

/// Replays up to `limit` instances of each process, or `only` of one. Returns the results by process and version.
pub(super) async fn replay(
    integration: &integration::Integration,
    only: Option<&str>,
    journals: &JournalOrigin,
    limit: u64,
) -> Result<BTreeMap<String, WhatIfSummary>, CliError> {
    let processes = select_newest(&integration.catalog, only)?;
    if !integration.environments.is_empty() && integration.environment.is_none() {
        check_no_environment(journals).await?;
    }
    let progress = ProgressLine::start("replaying");
    let mut tallies = BTreeMap::new();
    for process in processes {
        tallies.insert(
            format!("{} {}", process.name, process.version),
            replay_instances(journals, process, limit, &progress).await?,
        );
    }
    Ok(tallies)
}

/// Refuses to compare files without an overlay with a node that runs one: the overlay's values would show as differences.
async fn check_no_environment(journals: &JournalOrigin) -> Result<(), CliError> {
    let JournalOrigin::Node(client) = journals else { return Ok(()) };
    let running: RunningIntegration = client.get(&["v1", "integration"], &[]).await?;
    let Some(name) = running.environment else { return Ok(()) };
    Err(CliError::input(format!("the node runs the environment `{name}`, but none is chosen here"))
        .fix(format!("add `--environment {name}`")))
}

/// Returns the newest version of each process, or only of the process `name`.
fn select_newest<'c>(catalog: &'c Catalog, name: Option<&str>) -> Result<Vec<&'c Process>, CliError> {
    let mut names: Vec<&str> = catalog.iter().map(|process| &*process.name).collect();
    names.dedup();
    if let Some(name) = name {
        if !names.contains(&name) {
            return Err(CliError::input(format!(
                "there is no process `{name}`; there are: {}",
                names.join(", ")
            )));
        }
        names = vec![name];
    }
    Ok(names.into_iter().filter_map(|name| catalog.newest(name)).map(|process| &**process).collect())
}

async fn replay_instances(
    journals: &JournalOrigin,
    process: &Process,
    limit: u64,
    progress: &ProgressLine,
) -> Result<WhatIfSummary, CliError> {
    let (mut tally, mut after, mut seen) = (WhatIfSummary::default(), None::<String>, 0);
    loop {
        let (listed, next) = journals.list(&process.name, after.as_deref()).await?;
        for entity in listed {
            if seen == limit {
                break;
            }
            seen += 1;
            progress.set_message(format!("{}: {seen} instances replayed", process.name));
            match journals.read_records(&entity.id).await? {
                Some(records) => tally.add(&entity.id, whatif::run(process, &records)),
                None => tally.skip("it has too many records"),
            }
        }
        after = next;
        if after.is_none() || seen == limit {
            tally.sort();
            return Ok(tally);
        }
    }
}

pub(super) fn render_tallies(tallies: &BTreeMap<String, WhatIfSummary>, out: Printer) -> String {
    tallies.iter().map(|(name, tally)| render_tally(name, tally, out)).collect::<Vec<_>>().join("\n\n")
}

fn render_tally(name: &str, tally: &WhatIfSummary, out: Printer) -> String {
    let count = usize::try_from(tally.run).unwrap_or(usize::MAX);
    let instances = plural(count, "instance");
    let verdict = format!("{instances}: {} end as before, {} differently", tally.same, tally.different);
    let style = if tally.different == 0 { Style::Good } else { Style::Odd };
    let mut text = format!("{}  {}", out.paint(Style::Bold, name), out.paint(style, &verdict));
    for (why, count) in &tally.skipped {
        let _ = write!(
            text,
            "\n  {} not replayed: {why}",
            plural(usize::try_from(*count).unwrap_or(0), "instance")
        );
    }
    for group in &tally.groups {
        text.push_str("\n\n");
        text.push_str(&render_group(group, out));
    }
    if tally.ungrouped > 0 {
        let _ = write!(text, "\n\n{} more with other causes", tally.ungrouped);
    }
    text
}

fn render_group(group: &DifferenceGroup, out: Printer) -> String {
    let count = out.paint(Style::Bold, &format!("{:>6}", group.count));
    let mut text = format!("{count}  at {}", group.cause);
    for effect in &group.effect {
        let _ = write!(text, "\n          {effect}");
    }
    for (field, (old, new)) in group.example.fields.iter().take(3) {
        let _ =
            write!(text, "\n          {}", out.paint(Style::Dim, &format!("e.g. {field}: {old} → {new}")));
    }
    let more = if group.count > group.entities.len() as u64 { " …" } else { "" };
    let _ = write!(text, "\n          {}{more}", out.paint(Style::Dim, &group.entities.join(" ")));
    text
}
