//! `syncline sync`: plans, reviews and starts the first sync of master data, and compares ids.

mod decisions;
mod undo;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use syncline_actors::format::{Dialect, FormatKind};
use syncline_api::{
    ExceptionInfo, FirstSync, Page, SYNC_COUNT_MAX, SyncDecisions, SyncPlan, SyncRow, SyncStep,
    render_sync_csv,
};
use syncline_ingress::unpack::{NamedFile, UNPACKED_MAX, Unpacker, WantedData, must_open};
use syncline_model::builtin::SYSTEM_CHANGE;

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::progress::ProgressLine;

/// Interval between two checks of the progress.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// How long a node that restarts is waited for.
const PATIENCE: Duration = Duration::from_mins(2);

/// Rows that are decided with one request.
const DECISIONS_MAX: usize = 500;

/// The steps of a first sync.
#[derive(Debug, clap::Subcommand)]
pub(super) enum SyncCommand {
    /// Read all systems and show what would be linked and created; writes nothing to them.
    Plan(StepArgs),
    /// List the records that may be the same; with -o csv as a file for `decide`.
    Review {
        /// The process, e.g. customer.
        process: String,
        /// List every row of the plan.
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Send the decisions in a reviewed file: `link`, `separate` or `skip` in its column `decision`.
    Decide {
        /// The process.
        process: String,
        /// The file of `sync review -o csv`.
        file: PathBuf,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Carry out the plan. It goes on without this command; run it again to follow it.
    Start {
        #[command(flatten)]
        step: StepArgs,
        /// The system whose value is kept where linked records differ; can be repeated for single fields.
        #[arg(long, value_name = "[FIELD=]SYSTEM")]
        keep: Vec<String>,
    },
    /// Show the plan, its progress, and the records that wait.
    Status {
        /// Only this process.
        process: Option<String>,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Find deleted records now, by comparing the linked ids with those that the systems list.
    Compare {
        #[command(flatten)]
        step: StepArgs,
        /// Only this system (the connector's name).
        #[arg(long)]
        system: Option<String>,
    },
    /// Take back what a source or a period overwrote, in all systems (preview unless --apply).
    Undo(undo::UndoArgs),
}

#[derive(Debug, clap::Args)]
pub(super) struct StepArgs {
    /// The process, e.g. customer.
    process: String,
    /// Begin, and do not wait for the end.
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    to: NodeOptions,
}

impl SyncCommand {
    /// Returns true if the result is one table.
    pub(super) fn has_csv(&self) -> bool {
        matches!(self, Self::Review { .. })
    }

    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Undo(args) => undo::run(args, out).await,
            Self::Plan(args) => take_step(&args, &SyncStep::Plan {}, out).await,
            Self::Start { step, keep } => {
                let split = |one: &String| {
                    one.split_once('=').map_or_else(
                        || ("*".to_owned(), one.clone()),
                        |(field, system)| (field.into(), system.into()),
                    )
                };
                take_step(&step, &SyncStep::Start { keep: keep.iter().map(split).collect() }, out).await
            }
            Self::Compare { step, system } => take_step(&step, &SyncStep::Compare { system }, out).await,
            Self::Review { process, all, to } => {
                let rows: Page<SyncRow> = Client::new(&to)?
                    .get(&["v1", "sync", &process, if all { "rows" } else { "review" }], &[])
                    .await?;
                if out.is_csv() {
                    return out.print_text(&render_sync_csv(&rows.items));
                }
                out.print_value(&rows, |rows| render_rows(&rows.items, out))
            }
            Self::Decide { process, file, to } => decide(&Client::new(&to)?, &process, &file, out).await,
            Self::Status { process: Some(process), to } => {
                let sync: FirstSync = Client::new(&to)?.get(&["v1", "sync", &process], &[]).await?;
                out.print_value(&sync, |sync| render_sync(sync, out))
            }
            Self::Status { process: None, to } => {
                let all: Page<FirstSync> = Client::new(&to)?.get(&["v1", "sync"], &[]).await?;
                out.print_value(&all, |all| match &all.items[..] {
                    [] => "No process has `match` rules".to_owned(),
                    all => all.iter().map(|sync| render_sync(sync, out)).collect::<Vec<_>>().join("\n\n"),
                })
            }
        }
    }
}

async fn take_step(args: &StepArgs, step: &SyncStep, out: Printer) -> Result<(), CliError> {
    let (client, path) = (Client::new(&args.to)?, ["v1", "sync", &args.process]);
    let mut sync: FirstSync = client.post(&path, step).await?;
    let (progress, mut is_told) = (ProgressLine::start("waiting"), false);
    while let Some(doing) = describe_progress(&sync, step).filter(|_| !args.no_wait) {
        // A listing that is held for a change of its system ends only when somebody has seen to that.
        let query = [("kind", SYSTEM_CHANGE)];
        if let Ok(Page::<ExceptionInfo> { items, .. }) = client.get(&["v1", "exceptions"], &query).await
            && let Some(change) = items.first().filter(|_| !std::mem::replace(&mut is_told, true))
        {
            super::output::note(format_args!("This may wait for {}: {}", change.entity, change.summary));
        }
        progress.set_message(doing);
        tokio::time::sleep(POLL_INTERVAL).await;
        sync = client.get_with_retries(&path, PATIENCE).await?;
    }
    drop(progress);
    let has_failed = if let SyncStep::Compare { system } = step {
        sync.comparisons.retain(|one| system.as_ref().is_none_or(|system| *system == one.system));
        out.print_value(&sync, |sync| render_comparisons(sync, out))?;
        sync.comparisons.iter().any(|one| !one.trouble.is_empty())
    } else {
        out.print_value(&sync, |sync| render_sync(sync, out))?;
        matches!(&*sync.status, "failed" | "incomplete")
    };
    if has_failed { Err(CliError::Reported) } else { Ok(()) }
}

/// Says what a step is doing; `None` once it has ended.
fn describe_progress(sync: &FirstSync, step: &SyncStep) -> Option<String> {
    match (step, &*sync.status) {
        (SyncStep::Plan {}, "reading") => Some(format!("reading: {}", list_counts(&sync.read))),
        (SyncStep::Start { .. }, "running") => {
            Some(format!("linking: {} of {} rows", sync.sent, sync.plan.as_ref()?.rows))
        }
        (SyncStep::Start { .. }, "live") if sync.creating.values().any(|count| *count > 0) => {
            Some(format!("still to create: {}", list_counts(&sync.creating)))
        }
        (SyncStep::Compare { .. }, _) => {
            let one = sync.comparisons.iter().find(|one| matches!(&*one.status, "listing" | "comparing"))?;
            Some(format!("{}: {} ids listed", one.system, one.listed))
        }
        _ => None,
    }
}

async fn decide(
    client: &Client,
    process: &str,
    file: &std::path::Path,
    out: Printer,
) -> Result<(), CliError> {
    let name = file.display();
    let bytes =
        std::fs::read(file).map_err(|error| CliError::input(format!("{name} cannot be read: {error}")))?;
    let bytes = open_workbook(bytes).map_err(|why| CliError::input(format!("{name}: {why}")))?;
    let review: Page<SyncRow> = client.get(&["v1", "sync", process, "review"], &[]).await?;
    let rows = decisions::read_decisions(&bytes, &review.items).map_err(|why| {
        CliError::input(format!("{name}: {why}"))
            .fix("correct the file and send it again; nothing was decided")
    })?;
    let rows: Vec<_> = rows.into_iter().collect();
    let mut sync = FirstSync::default();
    for some in rows.chunks(DECISIONS_MAX) {
        sync = client
            .post(&["v1", "sync", process, "decide"], &SyncDecisions { rows: some.iter().cloned().collect() })
            .await?;
    }
    out.print_value(&sync, |sync| format!("{} decided, {} left to review", rows.len(), sync.undecided))
}

fn format_count(count: u64) -> String {
    format!("{}{count}", if count == SYNC_COUNT_MAX { "at least " } else { "" })
}

fn list_counts(counts: &BTreeMap<String, u64>) -> String {
    let some = counts.iter().filter(|(_, count)| **count > 0);
    some.map(|(system, count)| format!("{} in {system}", format_count(*count))).collect::<Vec<_>>().join(", ")
}

fn render_sync(sync: &FirstSync, out: Printer) -> String {
    let process = &sync.process;
    let plan =
        sync.plan.as_ref().filter(|_| matches!(&*sync.status, "planned" | "running" | "incomplete" | "live"));
    let count = |count: u64| if count == 0 { String::new() } else { format_count(count) };
    let by_rule = |plan: &SyncPlan| {
        let rules: Vec<_> = plan.linked_by.iter().map(|(rule, count)| format!("{count} by {rule}")).collect();
        if rules.is_empty() { "0".to_owned() } else { format!("{} ({})", plan.link, rules.join(", ")) }
    };
    let mut text = out.render_facts([
        ("process", process.clone()),
        ("status", sync.status.clone()),
        ("problem", sync.trouble.clone()),
        ("read at", sync.read_at.clone()),
        ("read so far", list_counts(&sync.read)),
        ("link", plan.map_or_default(by_rule)),
        ("needs review", plan.map_or_default(|plan| format!("{} of {}", sync.undecided, plan.review))),
        ("archived, left out", count(plan.map_or(0, |plan| plan.skip))),
        ("rows carried out", count(sync.sent)),
        ("still to create", list_counts(&sync.creating)),
        ("new records waiting", count(sync.waiting)),
        ("new records in the inbox", count(sync.doubtful)),
    ]);
    if let Some(plan) = plan.filter(|_| sync.status == "planned") {
        let _ = write!(text, "\n{}", render_plan(plan, out));
    }
    if sync.comparisons.iter().any(|one| !one.began.is_empty()) {
        let _ = write!(text, "\n{}", render_comparisons(sync, out));
    }
    if plan.is_some() && sync.undecided > 0 {
        let _ =
            write!(text, "\nReview on the page Sync, or: syncline sync review {process} -o csv > review.csv");
    }
    let _ = match &*sync.status {
        "planned" => write!(text, "\nNothing was written. To carry it out: syncline sync start {process}"),
        "idle" | "wanted" | "failed" | "incomplete" if sync.has_rules => {
            write!(text, "\nNext: syncline sync plan {process}")
        }
        _ => Ok(()),
    };
    text
}

fn render_plan(plan: &SyncPlan, out: Printer) -> String {
    let systems = plan.systems.iter().map(|part| {
        let counts = [part.records, part.create, part.update, part.requests].map(|count| count.to_string());
        [part.system.clone()].into_iter().chain(counts).chain([part.describe_duration()])
    });
    let mut parts = vec![out.render_table(
        &["system", "records", "create", "change, at most", "requests, about", "duration"],
        systems,
    )];
    if !plan.fields.is_empty() {
        let kept = |owner: &str| {
            if owner.is_empty() {
                "by `conflict` (default: a person), or --keep".to_owned()
            } else {
                format!("{owner}, its owner")
            }
        };
        let fields =
            plan.fields.iter().map(|field| [field.field.clone(), field.rows.to_string(), kept(&field.owner)]);
        parts.push(out.render_table(&["differing field", "records", "value kept"], fields));
    }
    if !plan.left_out.is_empty() {
        let counts = plan.left_out.iter().map(|(why, count)| [why.clone(), count.to_string()]);
        parts.push(out.render_table(&["left out", "records"], counts));
    }
    if plan.review > 0 {
        parts.push(format!(
            "note: these figures leave out the {} rows to review, decided or not",
            plan.review
        ));
    }
    parts.extend(plan.warnings.iter().map(|warning| format!("note: {warning}")));
    parts.join("\n")
}

fn render_comparisons(sync: &FirstSync, out: Printer) -> String {
    let rows = sync.comparisons.iter().map(|one| {
        [
            one.system.clone(),
            one.began.clone(),
            one.status.clone(),
            one.listed.to_string(),
            one.missing.to_string(),
            one.trouble.clone(),
        ]
    });
    out.render_table(&["system", "ids compared", "status", "listed", "missing", "problem"], rows)
}

fn render_rows(rows: &[SyncRow], out: Printer) -> String {
    if rows.is_empty() {
        return "Nothing needs review".to_owned();
    }
    let lines = rows.iter().flat_map(|row| {
        row.records.iter().enumerate().map(move |(place, record)| {
            let values: Vec<_> =
                record.values.iter().map(|(field, value)| format!("{field}: {value}")).collect();
            let why = if row.reason.is_empty() { &row.action } else { &row.reason };
            let why = if place == 0 { why.clone() } else { String::new() };
            [why, record.system.clone(), record.id.clone(), values.join("\n"), record.decision.clone()]
        })
    });
    out.render_table(&["reason", "system", "id", "values", "decision"], lines)
}

/// Returns the rows of a workbook as CSV, and any other file as it is.
fn open_workbook(bytes: Vec<u8>) -> Result<Vec<u8>, String> {
    if !must_open(FormatKind::Csv, &bytes) {
        return Ok(bytes);
    }
    let wanted = WantedData { kind: FormatKind::Csv, dialect: Dialect::default() };
    let opened = Unpacker::new(UNPACKED_MAX)
        .open(NamedFile { name: String::new(), content: bytes.into() }, &wanted)?;
    opened.files.first().map(|file| file.content.to_vec()).ok_or_else(|| "it has no rows".to_owned())
}
