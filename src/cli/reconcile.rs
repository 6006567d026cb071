//! `syncline reconcile`: starts a reconciliation, waits for its end and prints the differences.

use std::time::Duration;

use serde_json::value::RawValue;
use syncline_api::{
    ComparedSystem, Page, ReconcileRequest, Reconciliation, RecordDifference, Side, TakeSideOutcome,
    TakeSideRequest, render_difference_csv,
};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::progress::ProgressLine;
use super::{CliError, show};

/// Interval between two checks of a run.
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// Number of runs shown by `--list`.
const LISTED: &str = "30";

const EXAMPLES: &str = "\
Examples:
  # compare everything, repair nothing
  syncline reconcile --dry-run

  syncline reconcile --process order --system erp

  # show the results of earlier runs
  syncline reconcile --list

  # show what still differs; with -o csv as a file
  syncline reconcile --differences

  syncline reconcile --take ours --process order --system crm --key SO-1001 \\
      --reason 'changed by mistake'

The exit code is 1 if a difference was not repaired.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of the command line")]
pub(super) struct Args {
    /// Only records of this process.
    #[arg(long)]
    process: Option<String>,
    /// Only this system (the connector's name).
    #[arg(long)]
    system: Option<String>,
    /// Only compare; repair nothing, whatever the policy.
    #[arg(long)]
    dry_run: bool,
    /// Start the run and do not wait for its end.
    #[arg(long)]
    no_wait: bool,
    /// List the newest runs instead of starting one.
    #[arg(long, conflicts_with_all = ["process", "system", "dry_run", "no_wait"])]
    list: bool,
    /// Show what the newest runs have found and nobody has settled.
    #[arg(long, conflicts_with_all = ["process", "system", "dry_run", "no_wait", "list"])]
    differences: bool,
    /// Settle differences: `ours` corrects the system, `theirs` the record here.
    #[arg(long, value_name = "SIDE", requires = "process", requires = "system", requires = "key", requires = "reason", conflicts_with_all = ["dry_run", "list", "differences"])]
    take: Option<SideOption>,
    /// The key of a record that differs; can be repeated.
    #[arg(long, requires = "take")]
    key: Vec<String>,
    /// Reason, kept in the audit trail.
    #[arg(long, requires = "take")]
    reason: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum SideOption {
    Ours,
    Theirs,
}

/// Settles differences, and waits for the runs that do it.
impl Args {
    /// Returns true if the result is one table.
    pub(super) fn has_csv(&self) -> bool {
        self.differences && self.take.is_none()
    }
}

async fn take_side(client: &Client, side: SideOption, args: Args, out: Printer) -> Result<(), CliError> {
    let side = match side {
        SideOption::Ours => Side::Ours,
        SideOption::Theirs => Side::Theirs,
    };
    let (system, process) = (args.system.unwrap_or_default(), args.process.unwrap_or_default());
    let reason = args.reason.unwrap_or_default();
    let ask = TakeSideRequest { system, process, keys: args.key, side, reason };
    let outcome: TakeSideOutcome = client.post(&["v1", "reconciliations", "take"], &ask).await?;
    let progress = ProgressLine::start("correcting");
    let mut is_done = true;
    for run in outcome.runs.iter().filter(|_| !args.no_wait) {
        let run = wait_until_over(client, run, &progress).await?;
        is_done &= run.unrepaired + run.unread == 0;
    }
    drop(progress);
    out.print_value(&outcome, |outcome| match outcome.proposed.len() {
        0 if is_done => "corrected".to_owned(),
        0 => "not everything was corrected; see `syncline reconcile --differences`".to_owned(),
        count => format!("{count} wait for a second person: syncline approvals list"),
    })?;
    if is_done { Ok(()) } else { Err(CliError::Reported) }
}

fn render_differences(compared: &[ComparedSystem], out: Printer) -> String {
    let row = |of: &ComparedSystem, item: &RecordDifference| {
        let record = format!("{}/{}", of.process, item.key);
        let fields = item.fields.iter().map(|field| {
            let show = |value: &RawValue| value.get().to_owned();
            [record.clone(), of.system.clone(), field.field.clone(), show(&field.ours), show(&field.theirs)]
        });
        let mut rows: Vec<_> = fields.collect();
        if rows.is_empty() {
            rows.push([record, of.system.clone(), item.class.clone(), String::new(), String::new()]);
        }
        rows
    };
    let open = |item: &&RecordDifference| item.state != "done";
    let rows =
        compared.iter().flat_map(|of| of.items.iter().filter(open).flat_map(move |item| row(of, item)));
    let rows: Vec<_> = rows.collect();
    if rows.is_empty() {
        return "Everything that was compared agrees".to_owned();
    }
    out.render_table(&["record", "system", "field", "ours", "theirs"], rows)
}

/// Waits for the end of a run. Asks for this run alone: in a list, newer ones would take its place.
async fn wait_until_over(
    client: &Client,
    id: &str,
    progress: &ProgressLine,
) -> Result<Reconciliation, CliError> {
    let key = id.split_once('/').map_or(id, |(_, key)| key);
    loop {
        let run: Reconciliation = client.get(&["v1", "reconciliations", key], &[]).await?;
        if run.ended || run.status == "drifted" {
            return Ok(run);
        }
        progress.set_message(format!("{}: {} records compared", run.system, run.checked));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let client = Client::new(&args.to)?;
    let path = ["v1", "reconciliations"];
    if let Some(side) = args.take {
        return take_side(&client, side, args, out).await;
    }
    if args.differences {
        let page: Page<ComparedSystem> = client.get(&["v1", "reconciliations", "differences"], &[]).await?;
        if out.is_csv() {
            return out.print_text(&render_difference_csv(&page.items));
        }
        return out.print_value(&page, |page| render_differences(&page.items, out));
    }
    if args.list {
        let page: Page<Reconciliation> = client.get(&path, &[("limit", LISTED)]).await?;
        return out.print_value(&page, |page| show::render_reconciliations(&page.items, out));
    }
    let ask = ReconcileRequest { system: args.system, process: args.process, dry_run: args.dry_run };
    let begun: Page<String> = client.post(&path, &ask).await?;
    if args.no_wait {
        return out.print_value(&begun, |begun| begun.items.join("\n"));
    }
    let progress = ProgressLine::start("comparing");
    let mut runs = Page { items: Vec::with_capacity(begun.items.len()), next: None };
    for id in &begun.items {
        runs.items.push(wait_until_over(&client, id, &progress).await?);
    }
    drop(progress);
    out.print_value(&runs, |page| show::render_reconciliations(&page.items, out))?;
    let clean = |run: &Reconciliation| run.unrepaired + run.unread == 0;
    if runs.items.iter().all(clean) { Ok(()) } else { Err(CliError::Reported) }
}
