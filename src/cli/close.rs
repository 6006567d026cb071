//! `syncline close`: the close checklist of a month.

use std::time::Duration;

use syncline_api::{
    AcceptFindingsRequest, CloseChecklist, CloseTotal, NOW, Page, RowStatus, SignOff, SignOffRequest,
    TieOutReport, TieOutRequest, TieOutStatus,
};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{Printer, note};
use super::progress::ProgressLine;
use super::tie_out::text::render_tie_out;

/// Time between two looks at a run.
const LOOK: Duration = Duration::from_secs(1);

const EXAMPLES: &str = "\
Examples:
  syncline close                                 this month's tie-out and items
  syncline close --month 2026-11 --run           read the systems again first
  syncline close --month 2026-11 --accept 5f0c2d91ab --note 'a goodwill credit'
  syncline close --month 2026-11 --totals        the totals, and their digest
  syncline close --month 2026-11 --sums -o csv   the sums by day, as a file
  syncline close --month 2026-11 --sign DIGEST --note 'accrued in the ERP'";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(super) struct Args {
    /// The month.
    #[arg(long, value_name = "YYYY-MM", default_value = NOW)]
    month: String,
    /// Show or sign only the close of this company.
    #[arg(long, value_name = "NAME")]
    company: Option<String>,
    /// Run the tie-out first, and wait for it.
    #[arg(long, conflicts_with_all = ["sign", "accept", "reopen"])]
    run: bool,
    /// Show each document of the tie-out's findings instead.
    #[arg(long, group = "view")]
    differences: bool,
    /// Accept these findings of the tie-out; --note says why.
    #[arg(long, value_name = "ID", num_args = 1.., value_delimiter = ',', groups = ["view", "noted"])]
    accept: Vec<String>,
    /// With --accept: it is booked by hand as this document; look that up.
    #[arg(long, value_name = "NUMBER", requires = "accept")]
    booked_as: Option<String>,
    /// Take back the acceptance of these findings.
    #[arg(long, value_name = "ID", num_args = 1.., value_delimiter = ',', groups = ["view", "noted"])]
    reopen: Vec<String>,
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
    #[arg(long, value_name = "DIGEST", groups = ["view", "noted"])]
    sign: Option<String>,
    /// The reason for an acceptance, or the note of a sign-off.
    #[arg(long, value_name = "TEXT", requires = "noted")]
    note: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let client = Client::new(&args.to)?;
    let month = CloseChecklist::join_name(&args.month, args.company.as_deref().unwrap_or_default());
    if let Some(digest) = args.sign {
        let ask = SignOffRequest { month, digest, note: args.note.unwrap_or_default() };
        let signed: SignOff = client.post_slow(&["v1", "close", "sign"], &ask).await?;
        return out.print_value(&signed, |signed| format!("Signed off by {} at {}\n", signed.by, signed.at));
    }
    if args.run {
        client
            .post::<_, Page<TieOutStatus>>(
                &["v1", "close", "tie-out"],
                &TieOutRequest { month: month.clone() },
            )
            .await?;
    }
    if !args.accept.is_empty() || !args.reopen.is_empty() {
        let [reason, document] = [&args.note, &args.booked_as].map(|text| text.clone().unwrap_or_default());
        let (findings, undo) = ([&*args.accept, &*args.reopen].concat(), args.accept.is_empty());
        let ask = AcceptFindingsRequest { month: month.clone(), findings, reason, document, undo };
        let stored: Page<TieOutStatus> = client.post(&["v1", "close", "accept"], &ask).await?;
        if args.booked_as.is_none() {
            return out.print_value(&stored, |_| if undo { "Open again." } else { "Accepted." }.to_owned());
        }
    }
    let list = load_checklist(&client, &month, args.run || args.booked_as.is_some()).await?;
    if args.totals && list.digest.is_empty() {
        return Err(CliError::input("this node computes no totals").fix("upgrade it, or use --sums"));
    }
    if args.changes && list.sign_off.is_none() {
        return Err(CliError::input(format!("{} is not signed off", list.to_name()))
            .fix("name another month with --month"));
    }
    out.print_value(&list, |list| {
        let table = render_view(&args, list, out);
        let is_bare = out.is_csv() || args.sums || args.differences || list.digest.is_empty();
        if is_bare {
            return table;
        }
        let has_view = args.totals || args.changes;
        let tie_outs = if has_view { String::new() } else { render_tie_outs(list, out) };
        format!("{tie_outs}{}\n\n{}", table.trim_end(), render_status(list, out))
    })?;
    if let Some(why) = list.describe_backlogs() {
        if !out.is_json() {
            note(format_args!("note: {why}; see `syncline source list`"));
        }
        return Err(CliError::Reported);
    }
    let is_tied_out = list.find_tie_out_status().is_none_or(RowStatus::is_good);
    let is_settled =
        if args.changes { list.changes.is_empty() } else { list.items.is_empty() && is_tied_out };
    if is_settled { Ok(()) } else { Err(CliError::Reported) }
}

/// Returns the checklist; if `waits`, once no run of its tie-outs is under way.
async fn load_checklist(client: &Client, month: &str, waits: bool) -> Result<CloseChecklist, CliError> {
    let progress = waits.then(|| ProgressLine::start("starting"));
    loop {
        let list: CloseChecklist = client.get_slow(&["v1", "close"], &[("month", month)]).await?;
        let Some((progress, run)) =
            progress.as_ref().zip(list.tie_outs.iter().find_map(|one| one.run.as_ref()))
        else {
            return Ok(list);
        };
        progress.set_message(format!("{}, after {} records", run.doing, run.records));
        tokio::time::sleep(LOOK).await;
    }
}

fn render_tie_outs(list: &CloseChecklist, out: Printer) -> String {
    let render = |one: &TieOutStatus| {
        render_tie_out(one, out)
            + "

"
    };
    if list.tie_outs.is_empty() {
        super::output::wrap(CloseChecklist::UNREAD, 0) + "\n\n"
    } else {
        list.tie_outs.iter().map(render).collect()
    }
}

fn render_view(args: &Args, list: &CloseChecklist, out: Printer) -> String {
    if args.differences && out.is_csv() {
        out.render_table(
            &TieOutReport::FINDING_HEAD,
            list.list_reports().flat_map(TieOutReport::list_finding_rows),
        )
    } else if args.differences {
        let rows = list.list_reports().flat_map(TieOutReport::list_finding_rows);
        let rows = rows.map(
            |[_, _, id, standing, cause, summary, _, currency, _, _, kind, number, _, amount, ..]| {
                let document = if number.is_empty() { summary } else { format!("{kind} {number}") };
                [id, standing, cause, document, format!("{amount} {currency}").trim().to_owned()]
            },
        );
        out.render_table(&["finding", "standing", "cause", "document", "amount"], rows)
    } else if args.sums {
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
