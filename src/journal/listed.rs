//! Builds a list of exceptions: rows that match a filter, up to its limits in number and bytes.

use syncline_model::outbox::ExceptionRow;

use super::ExceptionFilter;

/// A list of exceptions being built.
#[derive(Debug)]
pub struct ExceptionListBuilder<'f> {
    filter: &'f ExceptionFilter,
    rows: Vec<ExceptionRow>,
    bytes: usize,
}

impl<'f> ExceptionListBuilder<'f> {
    /// Begins a list of the rows that match `filter`.
    pub fn new(filter: &'f ExceptionFilter) -> Self {
        Self { filter, rows: Vec::new(), bytes: 0 }
    }

    /// Returns true if the list has reached one of its limits.
    pub fn is_full(&self) -> bool {
        self.rows.len() >= self.filter.limit || self.filter.bytes.is_some_and(|most| self.bytes >= most)
    }

    /// Adds a row if it matches the filter and there is room.
    pub fn add(&mut self, row: ExceptionRow) {
        if !self.is_full() && self.filter.matches(&row) {
            self.bytes += weight(&row);
            self.rows.push(row);
        }
    }

    /// Returns the rows of the list.
    pub fn into_rows(self) -> Vec<ExceptionRow> {
        self.rows
    }
}

/// Returns the approximate size of a row in memory, in bytes.
fn weight(row: &ExceptionRow) -> usize {
    row.exception.detail.weight() + row.exception.summary.len()
}

/// Returns the filter for the rest of a list of which `rows` were already read.
pub(crate) fn narrow_to_rest(filter: &ExceptionFilter, rows: &[ExceptionRow]) -> ExceptionFilter {
    let bytes = rows.iter().map(weight).sum();
    ExceptionFilter {
        limit: filter.limit.saturating_sub(rows.len()),
        bytes: filter.bytes.map(|most| most.saturating_sub(bytes)),
        ..filter.clone()
    }
}

/// Returns where the next page of a list starts, to be passed as `after`, when `rows` were the answer to `filter`; `None` if they are the
/// last.
pub fn next_page_start(filter: &ExceptionFilter, rows: &[ExceptionRow]) -> Option<String> {
    let rest = narrow_to_rest(filter, rows);
    let is_full = rest.limit == 0 || rest.bytes == Some(0);
    rows.last().filter(|_| is_full).map(ExceptionRow::id)
}
