//! Lists of exceptions as CSV, for spreadsheets.

use super::ExceptionInfo;
use crate::csv;

/// The columns of a list of exceptions.
const COLUMNS: [&str; 15] = [
    "exception",
    "process",
    "key",
    "state",
    "class",
    "cause",
    "summary",
    "owner",
    "amount",
    "currency",
    "opened_at",
    "first_opened_at",
    "assignee",
    "tags",
    "snoozed_until",
];

/// Returns the first line: the names of the columns.
pub fn csv_head() -> String {
    to_line(COLUMNS)
}

/// Returns the line of an exception.
pub fn csv_line(exception: &ExceptionInfo) -> String {
    let (process, key) = exception.entity.split_once('/').unwrap_or((&exception.entity, ""));
    let amount = exception.amount.as_ref().map_or(("", ""), |amount| (&*amount.value, &*amount.currency));
    let triage = exception.triage.clone().unwrap_or_default();
    let opened = exception.opened_at.as_deref().unwrap_or_default();
    to_line([
        &exception.id,
        process,
        key,
        &exception.state,
        &exception.class,
        &exception.cause,
        &exception.summary,
        &exception.owner,
        amount.0,
        amount.1,
        opened,
        exception.first_opened_at.as_deref().unwrap_or(opened),
        &triage.assignee,
        &triage.tags.join(", "),
        triage.snoozed_until.as_deref().unwrap_or_default(),
    ])
}

fn to_line(cells: [&str; COLUMNS.len()]) -> String {
    let mut line = String::with_capacity(256);
    csv::write_row(&mut line, cells);
    line
}
