//! `syncline connectors report`: what the present integration has done differently from what Syncline would have done.

use syncline_api::{Money, WatchGroup, WatchReport, WatchedSystem};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::{Printer, wrap};
use super::paint::Style;
use super::tie_out::text::{group_digits, render_tie_out};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  syncline connectors report\n  syncline connectors report erp --limit 1000 --json"
)]
pub(super) struct ReportArgs {
    /// Only this connector.
    name: Option<String>,
    /// Maximum number of records for each kind of difference.
    #[arg(long, default_value_t = 5)]
    limit: usize,
    #[command(flatten)]
    to: NodeOptions,
}

impl ReportArgs {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let limit = self.limit.to_string();
        let mut report: WatchReport =
            Client::new(&self.to)?.get(&["v1", "watch"], &[("limit", &limit)]).await?;
        if let Some(name) = &self.name {
            report.systems.retain(|system| system.name == *name);
            if report.systems.is_empty() {
                return Err(CliError::input(format!("no connector `{name}` is in watch mode")).fix(
                    "`syncline connectors list` shows the connectors; `mode: watch` is in their files",
                ));
            }
        }
        out.print_value(&report, |report| {
            if report.systems.is_empty() {
                return "No connector has `mode: watch`".to_owned();
            }
            report.systems.iter().map(|system| render_system(system, out)).collect::<Vec<_>>().join("\n\n")
        })
    }
}

fn render_system(system: &WatchedSystem, out: Printer) -> String {
    let mut lines = vec![out.paint(Style::Bold, &system.title)];
    lines.extend(system.list_remarks().iter().map(|remark| wrap(remark, 2)));
    lines.extend(system.groups.iter().map(|group| format!("\n{}", render_group(group, out))));
    lines.extend(system.tie_outs.iter().map(|status| format!("\n{}", render_tie_out(status, out))));
    lines.join("\n")
}

fn render_group(group: &WatchGroup, out: Printer) -> String {
    let head = wrap(&format!("{} ({})", group_thousands(&group.summary), group.operation), 2);
    let mut lines = vec![out.paint(Style::Bold, &head)];
    for item in &group.items {
        let amount =
            item.amount.as_ref().map(Money::to_text).map(|text| format!("  {}", group_thousands(&text)));
        let due = item.due.get(..16).unwrap_or(&item.due).replace('T', " ");
        lines.push(format!("    {}  {due} UTC{}", item.id, amount.unwrap_or_default()));
        if group.verdict != "blocked" && item.detail != "not found" {
            lines.push(out.paint(Style::Dim, &wrap(&item.detail, 6)));
        }
    }
    if let Some(more @ 1..) = group.records.checked_sub(group.items.len() as u64) {
        lines.push(format!("    and {more} more (--limit)"));
    }
    lines.join("\n")
}

/// Writes `31,000.00` for each word such as `31000.00`.
fn group_thousands(text: &str) -> String {
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let words: Vec<_> = text.split(' ').collect();
    let is_amount = |at: usize| {
        words
            .get(at + 1)
            .is_some_and(|next| next.trim_end_matches(',').len() == 3 && next.starts_with(char::is_uppercase))
    };
    words
        .iter()
        .enumerate()
        .map(
            |(at, word)| {
                if is_amount(at) && is_number(word) { group_digits(word) } else { (*word).to_owned() }
            },
        )
        .collect::<Vec<_>>()
        .join(" ")
}
