//! `syncline sync undo`: shows, and takes back, what a source or a period has overwritten.

use std::collections::BTreeMap;

use syncline_api::{Page, UndoRequest, UndoneValue};

use super::super::CliError;
use super::super::client::{Client, NodeOptions};
use super::super::output::Printer;
use super::super::progress::ProgressLine;

/// Number of values that the table shows.
const SHOWN_MAX: usize = 20;

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct UndoArgs {
    /// The process, e.g. customer.
    process: String,
    /// Only what this source or system wrote; for a file, the source that read it.
    #[arg(long)]
    source: Option<String>,
    /// The start of the period: 2026-12-01T09:00:00Z, or back from now: 2h.
    #[arg(long, value_name = "TIME")]
    since: String,
    /// Its end [default: now].
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Restore the values in all systems.
    #[arg(long, requires = "reason")]
    apply: bool,
    /// The reason, for the audit trail.
    #[arg(long)]
    reason: Option<String>,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: UndoArgs, out: Printer) -> Result<(), CliError> {
    let UndoArgs { process, source, since, until, apply, reason, to } = args;
    let mut ask =
        UndoRequest { key: None, source, since, until, reason: reason.filter(|_| apply), after: None };
    let (client, progress) = (Client::new(&to)?, ProgressLine::start("reading the records"));
    let mut all = Page::<UndoneValue> { items: Vec::new(), next: None };
    loop {
        let page: Page<UndoneValue> = client.post_slow(&["v1", "sync", &process, "undo"], &ask).await?;
        all.items.extend(page.items);
        progress.set_message(format!("{} values", all.items.len()));
        ask.after = page.next;
        if ask.after.is_none() {
            break;
        }
    }
    drop(progress);
    out.print_value(&all, |all| render(&all.items, out))?;
    if all.items.iter().any(|value| value.status == "refused") { Err(CliError::Reported) } else { Ok(()) }
}

fn render(values: &[UndoneValue], out: Printer) -> String {
    if values.is_empty() {
        return "Nothing was overwritten, or it is restored already".to_owned();
    }
    let mut counts = BTreeMap::<_, usize>::new();
    for value in values {
        *counts.entry((value.status.as_str(), value.problem.as_str())).or_default() += 1;
    }
    let rows = values.iter().take(SHOWN_MAX).map(|value| {
        [&value.entity, &value.field, &value.written, &value.before, &value.status.replace('_', " ")]
            .map(String::clone)
    });
    let mut lines = vec![out.render_table(&["record", "field", "written", "back to", "status"], rows)];
    if values.len() > SHOWN_MAX {
        lines.push(format!("… and {} more; -o json lists all", values.len() - SHOWN_MAX));
    }
    lines.push(String::new());
    lines.extend(counts.into_iter().map(|((status, problem), count)| match status {
        "restorable" => format!("{count} can be restored: run it again with --apply --reason TEXT"),
        "proposed" => format!("{count} wait for a second person"),
        "edited_since" => format!("{count} stay, because they were edited again"),
        "history_gone" => format!("{count} stay, because their history is no longer kept"),
        "refused" => format!("{count} refused: {problem}"),
        _ => format!("{count} restored; the records now send them to their systems"),
    }));
    lines.join("\n")
}
