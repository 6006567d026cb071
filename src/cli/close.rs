//! `syncline close`: the close checklist of a month.

use syncline_api::{CloseChecklist, CloseTotal, NOW, SignOff, SignOffRequest};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{Printer, note};

const EXAMPLES: &str = "\
Examples:
  syncline close                                 the open items of this month
  syncline close --month 2026-11 --totals        the totals, and their digest
  syncline close --month 2026-11 --sums -o csv   the sums by day, as a file
  syncline close --month 2026-11 --sign DIGEST --note 'accrued in the ERP'";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The month.
    #[arg(long, value_name = "YYYY-MM", default_value = NOW)]
    month: String,
    /// Show or sign only the close of this company.
    #[arg(long, value_name = "NAME")]
    company: Option<String>,
    /// Show the sums by day, interface and currency instead.
    #[arg(long, group = "view")]
    sums: bool,
    /// Show the month's totals by company and currency instead.
    #[arg(long, group = "view")]
    totals: bool,
    /// Show what has changed since the sign-off; exit code 1 if anything has.
    #[arg(long, group = "view")]
    changes: bool,
    /// Sign the month off, if its figures still have this digest.
    #[arg(long, value_name = "DIGEST", group = "view")]
    sign: Option<String>,
    /// The note of the sign-off, which explains the open items.
    #[arg(long, value_name = "TEXT", requires = "sign")]
    note: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let client = Client::new(&args.to)?;
    let month = CloseChecklist::join_name(&args.month, args.company.as_deref().unwrap_or_default());
    if let Some(digest) = args.sign {
        let ask = SignOffRequest { month, digest, note: args.note.unwrap_or_default() };
        let signed: SignOff = client.post(&["v1", "close", "sign"], &ask).await?;
        return out.print_value(&signed, |signed| format!("Signed off by {} at {}\n", signed.by, signed.at));
    }
    let list: CloseChecklist = client.get(&["v1", "close"], &[("month", &*month)]).await?;
    if args.totals && list.digest.is_empty() {
        return Err(CliError::input("this node computes no totals").fix("upgrade it, or use --sums"));
    }
    if args.changes && list.sign_off.is_none() {
        return Err(CliError::input(format!("{} is not signed off", list.to_name()))
            .fix("name another month with --month"));
    }
    out.print_value(&list, |list| {
        let table = render_view(&args, list, out);
        let is_bare = out.is_csv() || args.sums || list.digest.is_empty();
        if is_bare { table } else { format!("{}\n\n{}", table.trim_end(), render_status(list, out)) }
    })?;
    if let Some(why) = list.describe_backlogs() {
        if !out.is_json() {
            note(format_args!("note: {why}; see `syncline source list`"));
        }
        return Err(CliError::Reported);
    }
    let is_settled = if args.changes { list.changes.is_empty() } else { list.items.is_empty() };
    if is_settled { Ok(()) } else { Err(CliError::Reported) }
}

fn render_view(args: &Args, list: &CloseChecklist, out: Printer) -> String {
    if args.sums {
        out.render_table(&CloseChecklist::SUM_HEAD, list.sum_rows())
    } else if args.totals {
        out.render_table(&CloseChecklist::TOTAL_HEAD, list.totals.iter().flat_map(CloseTotal::rows))
    } else if args.changes {
        let rows = list.changes.iter().cloned().map(|change| {
            let absent = if change.part.is_empty() { "not open" } else { "" };
            let [signed, now] =
                [change.signed, change.now].map(|value| value.unwrap_or_else(|| absent.to_owned()));
            [change.of, change.company, change.currency, change.part, signed, now]
        });
        out.render_table(&["of", "company", "currency", "part", "signed", "now"], rows)
    } else if list.items.is_empty() && !out.is_csv() {
        let records: u64 = list.sums.iter().map(|sum| sum.records).sum();
        let state = if list.backlogs.is_empty() { "all in step" } else { "incomplete" };
        format!("{} to {}: {records} records, {state}\n", list.period.first, list.period.last)
    } else {
        out.render_table(&CloseChecklist::ITEM_HEAD, list.item_rows())
    }
}

fn render_status(list: &CloseChecklist, out: Printer) -> String {
    let name = |is_covered: bool| {
        let processes = list.coverage.iter().filter(|one| one.left_out.is_none() == is_covered);
        processes.map(|one| &*one.process).collect::<Vec<_>>().join(", ")
    };
    let signed = list.sign_off.as_ref().map_or_else(
        || "not yet".to_owned(),
        |signed| format!("by {} at {}; changes since: {}", signed.by, signed.at, list.changes.len()),
    );
    out.render_facts([
        ("covered", name(true)),
        ("not covered", name(false)),
        ("signed off", signed),
        ("digest", list.digest.clone()),
    ])
}
