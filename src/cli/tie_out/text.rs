//! Writes the report of a tie-out for a terminal of 80 columns.

use std::fmt::Write as _;

use syncline_api::{FindingStanding, RowStatus, TieOutFinding, TieOutReport, TieOutRow, TieOutStatus};

use crate::cli::output::{Printer, wrap};
use crate::cli::paint::Style;

/// Maximum number of findings under one heading.
const LISTED_MAX: usize = 5;

/// Maximum number of findings that are prepared for printing.
const PREPARED_MAX: usize = 5_000;

/// Drops what is not printed anyway, so that a report with many findings is not copied as a whole.
pub(super) fn cut_for_terminal(report: &mut TieOutReport) {
    let limits = report.limits.clone();
    report.shorten(PREPARED_MAX);
    report.limits = limits;
}

/// Wraps a text. Its first line begins with `first`, and the others with as many blanks.
fn wrap_after(first: &str, text: &str) -> String {
    first.to_owned() + wrap(text, first.chars().count()).trim_start()
}

/// Puts commas between the thousands of an amount.
pub(in crate::cli) fn group_digits(amount: &str) -> String {
    let (whole, fraction) = amount.split_at(amount.find('.').unwrap_or(amount.len()));
    let mut text = String::new();
    for (place, digit) in whole.char_indices() {
        let is_break =
            (whole.len() - place).is_multiple_of(3) && text.ends_with(|last: char| last.is_ascii_digit());
        text.extend(is_break.then_some(',').into_iter().chain([digit]));
    }
    text + fraction
}

fn paint(out: Printer, status: RowStatus, text: &str) -> String {
    let style = match status {
        RowStatus::Equal | RowStatus::Explained => Style::Good,
        RowStatus::NotChecked => Style::Odd,
        RowStatus::Different => Style::Bad,
    };
    out.paint(style, text)
}

fn render_rows(rows: &[TieOutRow], out: Printer) -> String {
    let line = |title: &str, [stated, booked, difference]: [&str; 3]| {
        format!("{title:<21}{stated:>15}{booked:>15}{difference:>15}")
    };
    let title = if rows[0].currency.is_empty() { "Quantities" } else { &rows[0].currency };
    let mut text = out.paint(Style::Bold, &line(title, ["source says", "ledger says", "difference"]));
    for row in rows {
        let amounts = [&row.stated, &row.booked, &row.difference].map(|amount| group_digits(amount));
        let _ = write!(
            text,
            "\n{}  {}",
            line(&row.title, amounts.each_ref().map(String::as_str)),
            paint(out, row.status, row.status.name())
        );
    }
    text
}

/// Returns what a finding's only document says of itself.
fn quote_lone(finding: &TieOutFinding) -> String {
    match &finding.documents[..] {
        [only] if !only.text.is_empty() => format!("It says \"{:.120}\".", only.text),
        _ => String::new(),
    }
}

/// Renders the newest result that a node has, and what its run is doing.
pub(in crate::cli) fn render_tie_out(status: &TieOutStatus, out: Printer) -> String {
    let TieOutStatus { month, ledger, report, run, .. } = status;
    let unread = || {
        wrap_after(
            "",
            &format!(
                "{month}: not checked, since {ledger} has not been read for it. Run `syncline close --month {month} --run`."
            ),
        )
    };
    let running = run.as_ref().map(|run| format!("\nA run is {}, after {} records.", run.doing, run.records));
    report.as_ref().map_or_else(unread, |report| render_report(report, out)) + &running.unwrap_or_default()
}

pub(super) fn render_report(report: &TieOutReport, out: Printer) -> String {
    let of = if report.company.is_empty() { String::new() } else { format!(" of {}", report.company) };
    let title = format!("{}{of}: the sources against {}", report.month, report.ledger);
    let mut parts = vec![format!(
        "{}, read at {:.16} UTC",
        out.paint(Style::Bold, &title),
        report.read_at.replace('T', " ")
    )];
    parts.extend(
        report.rows.chunk_by(|one, next| one.currency == next.currency).map(|rows| render_rows(rows, out)),
    );
    for group in report.group_findings() {
        let first = group.findings[0];
        let worth = if first.currency.is_empty() {
            String::new()
        } else {
            format!(", {} {}", group_digits(&group.amount), first.currency)
        };
        let standing = paint(out, first.standing.to_status(), first.standing.name());
        let mut text =
            format!("{} ({standing})", out.paint(Style::Bold, &format!("{}{worth}", group.describe())));
        for finding in group.findings.iter().take(LISTED_MAX) {
            let stake = if group.findings.len() > 1 && !finding.amount.is_empty() {
                format!("{} {}:", group_digits(&finding.amount), finding.currency)
            } else {
                String::new()
            };
            let sentence = format!(
                "{} {} {} {}",
                stake.replace(" :", ":"),
                finding.summary,
                quote_lone(finding),
                finding.note
            );
            let _ = write!(text, "\n{}", wrap_after(&format!("  {:<10.10}  ", finding.id), &sentence));
        }
        let listed: u64 = group.findings.iter().take(LISTED_MAX).map(|finding| finding.count).sum();
        if group.count > listed {
            let _ = write!(text, "\n  and {} more", group.count - listed);
        }
        parts.push(text);
    }
    if !report.limits.is_empty() {
        let limits: Vec<String> = report.limits.iter().map(|limit| wrap_after("  - ", limit)).collect();
        parts.push(format!("{}\n{}", out.paint(Style::Bold, "What this cannot show"), limits.join("\n")));
    }
    let verdict = match (report.find_status(), report.count(FindingStanding::Open)) {
        (RowStatus::Different, 1) => "1 difference is open.".to_owned(),
        (RowStatus::Different, count) => format!("{count} differences are open."),
        (RowStatus::NotChecked, _) if report.rows.is_empty() => "Nothing could be checked.".to_owned(),
        (RowStatus::NotChecked, _) => {
            "No difference was found, but not everything could be checked.".to_owned()
        }
        _ => "The month ties out.".to_owned(),
    };
    parts.push(paint(out, report.find_status(), &verdict));
    parts.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thousands_are_grouped_and_lines_are_wrapped() {
        assert_eq!(
            ["-1234567.50", "-123.00", "1000", "0.125"].map(group_digits),
            ["-1,234,567.50", "-123.00", "1,000", "0.125"]
        );
        let wrapped = wrap_after("  - ", &"word ".repeat(20));
        assert_eq!(wrapped.lines().map(str::len).collect::<Vec<_>>(), [78, 28]);
    }
}
