//! `syncline demo`: plays the demo and prints its books.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_lab::demo::{Books, DemoPlan, DemoProgress, DemoStage, EntityCounts, ProgressCallback};

use super::CliError;
use super::output::{Printer, note};
use super::run::wait_for_stop;
use crate::demo::play;

/// Maximum number of places listed for a failed check.
const NAMED_MAX: usize = 5;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Exit after the checks; exit code 0 only if all passed.
    #[arg(long)]
    once: bool,
    /// Number of orders. By default every other process gets an eighth of it, and at least one instance of each variant.
    #[arg(long, value_name = "COUNT", default_value_t = 300, value_parser = clap::value_parser!(u64).range(20..=100_000))]
    orders: u64,
    /// Number of instances of every other process, instead of an eighth of the orders.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(16..=100_000))]
    others: Option<u64>,
    /// Random seed: decides which messages are repeated and which calls fail.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The node's data directory. Default: a new temporary directory.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The node's address. Default: 127.0.0.1:7171, and with `--once` any free port.
    #[arg(long)]
    listen: Option<SocketAddr>,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let (directory, ours) = match &args.data {
        Some(directory) => (directory.clone(), false),
        None => (
            std::env::temp_dir().join(format!(
                "syncline-demo-{:x}-{}",
                SystemClock.now().0,
                std::process::id()
            )),
            true,
        ),
    };
    // With `--once` any free port will do: it must not fail because 7171 is in use.
    let usual = SocketAddr::from(([127, 0, 0, 1], if args.once { 0 } else { 7171 }));
    let listen = args.listen.unwrap_or(usual);
    let plan = DemoPlan {
        orders: args.orders,
        others: args.others.unwrap_or_else(|| DemoPlan::count_other_instances(args.orders)),
        kinds: Vec::new(),
        seed: args.seed,
        directory: directory.clone(),
        listen,
    };
    let (tell, bar) = start_progress();
    let played = play(&plan, tell).await;
    bar.finish_and_clear();
    let (stage, books) = played.map_err(|error| CliError::internal(error.to_string()))?;
    show(&books, out)?;
    if !args.once {
        print_endpoints(&stage, &directory);
        wait_for_stop().await?;
    }
    stage.stop().await;
    if ours {
        remove(&directory);
    }
    match (books.is_balanced(), books.timed_out) {
        (true, _) => Ok(()),
        (false, true) => Err(CliError::general("timed out: the demo made no more progress")),
        (false, false) => Err(CliError::general("some checks failed")),
    }
}

fn remove(directory: &Path) {
    if let Err(error) = std::fs::remove_dir_all(directory) {
        note(format_args!("{} could not be removed: {error}", directory.display()));
    }
}

/// Returns a callback that prints the demo's progress, and its progress bar. Without a terminal, each tenth is a line instead.
fn start_progress() -> (ProgressCallback, ProgressBar) {
    let is_watched = std::io::stderr().is_terminal();
    let bar = if is_watched { ProgressBar::new(1) } else { ProgressBar::hidden() };
    let style = ProgressStyle::with_template("{msg:30} {bar:40} {pos}/{len}").expect("the template is right");
    bar.set_style(style);
    let display = bar.clone();
    let tell: ProgressCallback = Arc::new(move |progress| match progress {
        DemoProgress::Scene(text) => display.suspend(|| note(format_args!("· {text}"))),
        DemoProgress::Played(ended, all) if !is_watched => {
            if ended * 10 / all > (ended - 1) * 10 / all {
                note(format_args!("· {ended} of {all} instances completed"));
            }
        }
        DemoProgress::Played(ended, all) => {
            display.set_message("instances completed");
            display.set_length(all);
            display.set_position(ended);
        }
    });
    (tell, bar)
}

fn show(books: &Books, out: Printer) -> Result<(), CliError> {
    if out.is_json() {
        return out.print_value(&to_json(books), |_| String::new());
    }
    let standing = out.render_table(
        &["process", "count", "states"],
        books.standing.iter().map(|standing| {
            [standing.kind.to_owned(), format!("{:>6}", standing.entities()), render_states(standing)]
        }),
    );
    let counts = out.render_table(
        &["counted", ""],
        books.counts.iter().map(|(what, count)| [(*what).to_owned(), format!("{count:>6}")]),
    );
    let checks = out.render_table(
        &["check", "result", "detail"],
        books
            .checks
            .iter()
            .map(|check| [check.what.to_owned(), books.judge(check).to_owned(), check.summarize()]),
    );
    let wrong = list_failed_checks(books).join("\n");
    out.print_text(format!("{standing}\n\n{counts}\n\n{checks}\n{wrong}").trim_end())
}

/// Lists states with their counts, the most frequent first.
fn render_states(standing: &EntityCounts) -> String {
    let mut states: Vec<_> = standing.states.iter().collect();
    states.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    let states = states.into_iter().map(|(state, count)| format!("{count} {state}"));
    states.collect::<Vec<_>>().join(" · ")
}

/// Lists each failed check with the first places where it failed.
fn list_failed_checks(books: &Books) -> Vec<String> {
    let mut lines = Vec::new();
    for check in books.checks.iter().filter(|check| !check.holds()) {
        lines.push(format!("\n{}: {}", check.what, books.judge(check)));
        lines.extend(check.wrong.iter().take(NAMED_MAX).map(|place| format!("  {place}")));
        if check.wrong.len() > NAMED_MAX {
            lines.push(format!("  and {} more", check.wrong.len() - NAMED_MAX));
        }
    }
    lines
}

fn to_json(books: &Books) -> serde_json::Value {
    let standing = books.standing.iter().map(|standing| (standing.kind, &standing.states));
    let counts = books.counts.iter().map(|(what, count)| (what.trim(), count));
    let checks = books.checks.iter().map(|check| {
        json!({"what": check.what, "holds": check.holds(), "detail": check.detail, "wrong": check.wrong})
    });
    json!({
        "standing": standing.collect::<BTreeMap<_, _>>(),
        "counts": counts.collect::<BTreeMap<_, _>>(),
        "checks": checks.collect::<Vec<_>>(),
        "balance": books.is_balanced(),
        "timed_out": books.timed_out,
    })
}

fn print_endpoints(stage: &DemoStage, directory: &Path) {
    let (node, sandbox) = (stage.node_address(), stage.sandbox_address());
    let to = if node.port() == 7171 { String::new() } else { format!(" --node http://{node}") };
    note(format_args!(
        "\nStill running; press Ctrl-C to stop.\n\
         \x20 exceptions   http://{node}/\n\
         \x20 processes    http://{node}/processes\n\
         \x20 an order     http://{node}/entities/order/webshop-100001\n\
         \x20 a supplier   http://{node}/entities/supplier/SUP-00011\n\
         \x20 the close    http://{node}/close\n\
         \x20 an employee  http://{node}/entities/employee/W-000004\n\
         \x20 metrics      http://{node}/metrics\n\
         \x20 ledger       http://{sandbox}/ledger/summary\n\
         \x20 faults       http://{sandbox}/faults\n\
         \x20 store        {}\n\
         \n  Try: syncline exceptions list{to}\n\
         \x20      syncline entity timeline order/webshop-100001{to}",
        directory.display()
    ));
}
