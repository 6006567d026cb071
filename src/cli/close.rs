//! `syncline close`: the close checklist of a month.

use syncline_api::{CloseChecklist, NOW};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;

const EXAMPLES: &str = "\
Examples:
  syncline close                                  what is not in step this month, the largest amount first
  syncline close --month 2026-11 --sums -o csv    the sums of a month, for a spreadsheet";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The month.
    #[arg(long, value_name = "YYYY-MM", default_value = NOW)]
    month: String,
    /// Show the sums by day, interface and currency instead.
    #[arg(long)]
    sums: bool,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let list: CloseChecklist =
        Client::new(&args.to)?.get(&["v1", "close"], &[("month", &*args.month)]).await?;
    out.print_value(&list, |list| {
        if args.sums {
            out.render_table(&CloseChecklist::SUM_HEAD, list.sum_rows())
        } else if list.items.is_empty() && !out.is_csv() {
            let records: u64 = list.sums.iter().map(|sum| sum.records).sum();
            format!("{} to {}: {records} records, all in step\n", list.period.first, list.period.last)
        } else {
            out.render_table(&CloseChecklist::ITEM_HEAD, list.item_rows())
        }
    })?;
    if list.items.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}
