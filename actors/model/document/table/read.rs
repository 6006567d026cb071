//! Reads the file of a lookup table, and reports its mistakes.

use std::borrow::Cow;

use super::column::TypedColumn;
use super::layout::{ColumnLayout, RowFinding};
use super::{BYTES_MAX, TableCells};
use crate::document::rows::{Row, RowFormat, RowSplitter, TableStart, count};
use crate::document::{Place, Problem, Reader};
use crate::value::SmolStr;

/// Bytes that are split at a time.
const PART: usize = 64 << 10;

/// Maximum number of rows with a mistake that are reported.
const PROBLEMS_MAX: usize = 100;

/// Returns the names of the columns and the cells; `None` if an error was reported.
pub(super) fn read_table(
    file: &str,
    text: &str,
    declared: &[TypedColumn],
    reader: &Reader,
) -> Option<(Vec<SmolStr>, TableCells)> {
    let mut table = TableFile { file, reader, problems: 0, is_sound: true, has_odd_cell: false };
    if text.len() > BYTES_MAX {
        let message = format!("the table has {} bytes, at most {BYTES_MAX} are allowed", text.len());
        return table.refuse(1, message, "split it, or ask the system that has the data");
    }
    if let Some((_, line)) = text.lines().zip(1..).find(|(row, _)| row.contains('\u{fffd}')) {
        return table.refuse(line, "the table is not UTF-8".to_owned(), "save it as CSV UTF-8");
    }
    let text = unify_line_ends(text);
    let start = TableStart::find(text.as_bytes(), true, None, 0).expect("the text is whole");
    let format = RowFormat::Csv { delimiter: start.delimiter };
    let mut rows = split_rows(&text.as_bytes()[start.offset..], format, start.line);
    let Some(header) = rows.next() else {
        let fix = "begin it with the names of the columns: `code,name`";
        return table.refuse(1, "the table is empty".to_owned(), fix);
    };
    let (line, raw, names) = (header.line, header.raw.clone(), table.read_cells(header, format, None));
    let columns = table.read_columns(line, &names)?;
    let mut findings = Vec::new();
    let mut layout = (!declared.is_empty()).then(|| ColumnLayout::find(declared, &columns, &mut findings));
    table.report(line, &locate_cells(&raw, start.delimiter), findings);
    if !table.is_sound {
        return None;
    }
    let (mut cells, mut has_stray_quote) = (TableCells::default(), false);
    // Growing would leave copies behind, as large as the result.
    cells.text.reserve_exact(text.len());
    cells.ends.reserve_exact(count(text.as_bytes(), start.delimiter) + count(text.as_bytes(), b'\n') + 1);
    for row in rows {
        has_stray_quote |= row.fault.is_some();
        let starts = if layout.is_some() { locate_cells(&row.raw, start.delimiter) } else { Vec::new() };
        let (line, row) = (row.line, table.read_cells(row, format, Some(names.len())));
        if (columns.len()..=names.len()).contains(&row.len())
            && row[columns.len()..].iter().all(String::is_empty)
        {
            let Some(layout) = &mut layout else {
                table.check_notation(line, &row);
                row[..columns.len()].iter().for_each(|cell| cells.push(cell));
                continue;
            };
            let mut findings = Vec::new();
            let is_quoted = |at: usize| starts.get(at).is_some_and(|cell| cell.is_quoted);
            if let Some(row) = layout.fit_row(line, &row, is_quoted, &mut findings) {
                table.check_notation(line, &row);
                for cell in &row {
                    cells.push(cell);
                }
            }
            table.report(line, &starts, findings);
            continue;
        }
        let may_be_split = start.delimiter == b',' && row.len() > columns.len();
        if let Some(split) =
            layout.as_ref().filter(|_| may_be_split).and_then(|layout| layout.find_split_rate(&row))
        {
            table.report(line, &starts, vec![split]);
            continue;
        }
        let message = format!("the row has {} cells, and there are {} columns", row.len(), columns.len());
        let fix = "put a cell that holds a separator or a quote in double quotes";
        if has_stray_quote {
            // The line may be the rest of that cell, and tables with such cells must keep loading.
            table.warn(line, format!("{message}; it is left out"), fix);
        } else {
            table.refuse::<()>(line, message, fix);
        }
    }
    table.is_sound.then(|| (layout.map_or(columns, |layout| layout.list_names()), cells))
}

/// The beginning of a cell in its line.
struct CellStart {
    /// In characters, from 1.
    column: u32,
    is_quoted: bool,
}

fn locate_cells(raw: &[u8], delimiter: u8) -> Vec<CellStart> {
    let (mut starts, mut is_within_quotes) = (Vec::new(), false);
    let mut current = CellStart { column: 1, is_quoted: false };
    for (letter, column) in String::from_utf8_lossy(raw).chars().zip(2..) {
        if letter == '"' {
            (current.is_quoted, is_within_quotes) = (true, !is_within_quotes);
        } else if letter == char::from(delimiter) && !is_within_quotes {
            starts.push(std::mem::replace(&mut current, CellStart { column, is_quoted: false }));
        }
    }
    starts.push(current);
    starts
}

/// The file of a table, and the mistakes found in it.
struct TableFile<'t> {
    file: &'t str,
    reader: &'t Reader,
    problems: usize,
    is_sound: bool,
    /// True once a cell in a spreadsheet's notation has been reported.
    has_odd_cell: bool,
}

impl TableFile<'_> {
    fn place(&self, line: u64) -> Place {
        Place { file: self.file.into(), line: u32::try_from(line).unwrap_or(u32::MAX), column: 1 }
    }

    fn refuse<T>(&mut self, line: u64, message: String, fix: &str) -> Option<T> {
        if self.is_sound || self.problems < PROBLEMS_MAX {
            self.reader.note(Problem::error(self.place(line), "", message).fix(fix));
        }
        (self.problems, self.is_sound) = (self.problems + 1, false);
        None
    }

    fn warn(&mut self, line: u64, message: String, fix: &str) {
        if self.problems < PROBLEMS_MAX {
            self.reader.note(Problem::warning(self.place(line), "", message).fix(fix));
        }
        self.problems += 1;
    }

    /// Reports the findings of one row, each at its cell.
    fn report(&mut self, line: u64, starts: &[CellStart], findings: Vec<RowFinding>) {
        for RowFinding { is_error, position, column, fault } in findings {
            if self.problems < PROBLEMS_MAX || (is_error && self.is_sound) {
                let place =
                    Place { column: starts.get(position).map_or(1, |cell| cell.column), ..self.place(line) };
                let create = if is_error { Problem::error } else { Problem::warning };
                self.reader.note(create(place, column, fault.message).fix(fault.fix));
            }
            self.problems += 1;
            self.is_sound &= !is_error;
        }
    }

    /// Warns of the first cell that a spreadsheet seems to have rewritten, so that no lookup finds it.
    fn check_notation(&mut self, line: u64, row: &[String]) {
        if self.has_odd_cell {
            return;
        }
        if let Some(date) = row.first().filter(|key| is_local_date(key)) {
            self.warn(
                line,
                format!("the key `{date}` is not a date as expressions write it"),
                "write it as 2027-01-31",
            );
        } else if let Some(number) = row.iter().find(|cell| is_rounded_number(cell)) {
            let fix = "format the column as text in the spreadsheet, and enter it again";
            self.warn(line, format!("`{number}` looks like a long number that has lost digits"), fix);
        } else {
            return;
        }
        self.has_odd_cell = true;
    }

    /// Returns the names of the columns, without the unnamed ones that spreadsheets leave at the end.
    fn read_columns(&mut self, line: u64, names: &[String]) -> Option<Vec<SmolStr>> {
        let last = names.iter().rposition(|name| !name.is_empty()).unwrap_or_default();
        let fix = "give every column a name of its own in the first row";
        let mut columns = Vec::new();
        for place in 0..=last {
            let name = SmolStr::from(names.get(place).map_or("", String::as_str));
            if name.is_empty() {
                return self.refuse(line, "a column has no name".to_owned(), fix);
            }
            if columns.contains(&name) {
                return self.refuse(line, format!("there are two columns `{name}`"), fix);
            }
            columns.push(name);
        }
        Some(columns)
    }

    /// Returns the cells of a row. An open quote ends with its line, or is left out if the row then has `width` cells.
    fn read_cells(&mut self, row: Row, format: RowFormat, width: Option<usize>) -> Vec<String> {
        if let Some(fault) = &row.fault {
            let fix = "close the quote, and double each quote within the cell; or delete it";
            self.warn(row.line, fault.clone(), fix);
        }
        let mut cells = row.cells;
        if cells.is_empty() {
            let split = |line: &[u8]| split_rows(line, format, 1).next().map_or_default(|row| row.cells);
            cells = split(&[&row.raw[..], b"\""].concat());
            if width != Some(cells.len()) {
                cells = split(&row.raw.iter().copied().filter(|byte| *byte != b'"').collect::<Vec<_>>());
            }
        }
        cells.into_iter().map(|cell| cell.unwrap_or_default().trim().to_owned()).collect()
    }
}

fn is_digits(text: &str, lengths: std::ops::RangeInclusive<usize>) -> bool {
    lengths.contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns true for `12/25/2026` and `25.12.2026`.
fn is_local_date(cell: &str) -> bool {
    let mut parts = cell.split(['/', '.']);
    let mut has_next = |lengths| parts.next().is_some_and(|part| is_digits(part, lengths));
    has_next(1..=2) && has_next(1..=2) && has_next(4..=4) && parts.next().is_none()
}

/// Returns true for `4.00086E+12`.
fn is_rounded_number(cell: &str) -> bool {
    let Some((digits, power)) = cell.split_once("E+") else { return false };
    // Spreadsheets write numbers of up to eleven digits in full.
    is_digits(power, 2..=2) && power >= "11" && digits.split(['.', ',']).all(|part| is_digits(part, 1..=5))
}

/// Returns the rows of a whole text, and holds only a part of it twice.
fn split_rows(text: &[u8], format: RowFormat, line: u64) -> impl Iterator<Item = Row> {
    let mut rows = RowSplitter::new(format, line).with_row_max(usize::MAX);
    let (mut parts, mut has_ended) = (text.chunks(PART), false);
    std::iter::from_fn(move || {
        loop {
            let row = rows.next_row().expect("no row is too long to be read again");
            if row.is_some() || has_ended {
                return row;
            }
            if let Some(part) = parts.next() {
                rows.push(part);
            } else {
                rows.end();
                has_ended = true;
            }
        }
    })
}

/// Replaces CR by LF where it ends a line by itself. Tables that were edited on several systems mix them.
fn unify_line_ends(text: &str) -> Cow<'_, str> {
    if text.split('\r').skip(1).all(|after| after.starts_with('\n')) {
        return text.into();
    }
    text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace('\r', "\n").into()
}
