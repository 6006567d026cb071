//! Reads the rows of a streamed file: CSV (RFC 4180) and NDJSON. Holds one row in memory.
//!
//! Returns every row in order, with the line in which it begins and the reason if it cannot be read. An unclosed quote at the start of a
//! cell costs only the line in which it is; reading continues in the next line.

use std::collections::BTreeSet;

use bytes::{Buf as _, Bytes, BytesMut};
use csv_core::{ReadFieldResult, Reader, ReaderBuilder, Terminator};
use syncline_model::value::{SmolStr, Value};

use super::Dialect;

/// Maximum size of a row, in bytes.
pub const ROW_MAX: usize = 1 << 20;

/// Maximum size of a column's name, and of all names, in bytes. The data of each row repeat them.
const NAME_MAX: usize = 512;
const NAMES_MAX: usize = 64 << 10;

/// The fix for a row that does not fit the column names.
const ROW_FIX: &str =
    "correct the row, or declare `skip` in the format if lines come before the column names";

/// The byte order mark with which some programs begin UTF-8 files.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The format of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowFormat {
    /// Separated values with a header row.
    Csv {
        /// The character between cells.
        delimiter: u8,
    },
    /// One JSON value per line.
    Ndjson,
}

impl RowFormat {
    /// Returns CSV with this delimiter, or `None` if it is not a single character that can separate cells.
    pub fn csv(text: &str) -> Option<Self> {
        parse_delimiter(text).map(|delimiter| Self::Csv { delimiter })
    }

    /// Creates a parser for rows that end with `end`; while that is unknown, they may end with CR, LF or both.
    fn reader(self, end: Option<u8>) -> Reader {
        let mut builder = ReaderBuilder::new();
        builder.terminator(end.map_or(Terminator::CRLF, Terminator::Any));
        match self {
            Self::Csv { delimiter } => builder.delimiter(delimiter),
            // Reads a line as one cell: JSON cannot contain this character.
            Self::Ndjson => builder.delimiter(0).quoting(false),
        };
        builder.build()
    }
}

/// Returns the byte of a character that can separate cells.
pub(super) fn parse_delimiter(text: &str) -> Option<u8> {
    match text.as_bytes() {
        [one] if !matches!(*one, b'"' | b'\r' | b'\n') && !one.is_ascii_alphanumeric() => Some(*one),
        _ => None,
    }
}

/// A row of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// The line in which the row begins, from 1.
    pub line: u64,
    /// The bytes without the end of the line; empty if the row is too long.
    pub raw: Bytes,
    /// The cells of a CSV row; `None` for a cell that is empty and not quoted.
    pub cells: Vec<Option<String>>,
    /// The reason why the row cannot be read.
    pub fault: Option<String>,
}

/// A place in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FilePosition {
    /// The number of bytes before it.
    pub offset: u64,
    /// The line, from 1.
    pub line: u64,
}

/// An unclosed quote, followed by too much text to hold and read again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a quote in the row of line {line} is not closed: nothing was read from line {} on", next.line)]
pub struct UnclosedQuote {
    /// The line in which the row begins.
    pub line: u64,
    /// The line after the quote, where reading can continue, see [`RowSplitter::resume_at`].
    pub next: FilePosition,
}

/// Splits a stream of bytes into rows.
#[derive(Debug)]
pub struct RowSplitter {
    format: RowFormat,
    reader: Reader,
    /// The last byte of each line, LF or CR; known after the first line.
    end: Option<u8>,
    /// True if the first line ended with CR, so that LF may follow.
    is_after_cr: bool,
    /// True after the last byte has been pushed.
    is_whole: bool,
    /// The current row and the bytes after it.
    buffer: BytesMut,
    /// The place of the buffer in the file, and the line in which the current row begins.
    at: FilePosition,
    /// Bytes of the buffer that have been parsed.
    seen: usize,
    row: PartialRow,
}

/// The part of the current row that has been read.
#[derive(Debug, Default)]
struct PartialRow {
    cells: Vec<Option<String>>,
    cell: Cell,
    fault: Option<String>,
    /// Line breaks within quotes.
    lines: u64,
    /// True if the row is discarded up to its end.
    is_too_long: bool,
}

/// The part of the current cell that has been read.
#[derive(Debug, Default)]
struct Cell {
    text: Vec<u8>,
    has_begun: bool,
    is_quoted: bool,
    /// Quotes in the file, and those in the parsed text.
    quotes: usize,
    quotes_in_text: usize,
    /// Bytes after the last quote.
    rest: usize,
    /// The start of the line after the one in which the cell begins.
    next: Option<FilePosition>,
}

impl Cell {
    /// Returns true if the cell follows RFC 4180: quotes around all of it, and each quote within doubled.
    fn is_well_formed(&self) -> bool {
        !self.is_quoted || (self.rest == 0 && self.quotes == 2 * self.quotes_in_text + 2)
    }
}

impl RowSplitter {
    /// Creates a reader for a file whose first line is `line`.
    pub fn new(format: RowFormat, line: u64) -> Self {
        Self::begin_at(format, FilePosition { offset: 0, line })
    }

    /// Creates a reader for the part of a file that begins at `at`.
    pub fn begin_at(format: RowFormat, at: FilePosition) -> Self {
        Self {
            format,
            reader: format.reader(None),
            end: None,
            is_after_cr: false,
            is_whole: false,
            buffer: BytesMut::new(),
            at,
            seen: 0,
            row: PartialRow::default(),
        }
    }

    /// Sets the line in which the next row begins.
    pub fn set_line(&mut self, line: u64) {
        self.at.line = line;
    }

    /// Returns the line in which the next row begins, or the one before it ends.
    pub fn line(&self) -> u64 {
        self.at.line
    }

    /// Discards the buffer and continues at `place`: push the file's bytes from there on.
    pub fn resume_at(&mut self, place: FilePosition) {
        self.buffer.clear();
        self.at = place;
        self.is_whole = false;
        self.begin_row();
    }

    /// Adds bytes of the file.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Marks the end of the file. Its last row need not end with a line break.
    pub fn end(&mut self) {
        self.is_whole = true;
    }

    /// Returns the next row, or `None` if more bytes are needed or the file has ended. Empty lines are skipped.
    ///
    /// # Errors
    /// [`UnclosedQuote`]: the caller decides where to continue.
    pub fn next_row(&mut self) -> Result<Option<Row>, UnclosedQuote> {
        let mut output = [0; 1024];
        loop {
            if self.seen == 0 && !self.row.is_too_long && !self.find_row() {
                return Ok(None);
            }
            if self.seen == self.buffer.len() && !self.is_whole {
                return Ok(None);
            }
            let (result, read, written) = self.reader.read_field(&self.buffer[self.seen..], &mut output);
            let ends_row = match result {
                ReadFieldResult::InputEmpty | ReadFieldResult::OutputFull => None,
                ReadFieldResult::Field { record_end } => Some(record_end),
                ReadFieldResult::End => Some(true),
            };
            // Exclude the separator after a cell. The last cell of a file may have none.
            let end = ends_row.and_then(|_| self.buffer[self.seen..self.seen + read].last().copied());
            self.scan_cell(read - usize::from(end.is_some()), &output[..written]);
            self.seen += read;
            if self.seen > ROW_MAX || self.row.is_too_long {
                self.discard_row();
            }
            let Some(ends_row) = ends_row else { continue };
            if let Some(next) = self.finish_cell(ends_row) {
                return self.skip_bad_line(next).map(Some);
            }
            if ends_row && let Some(row) = self.finish_row(end) {
                return Ok(Some(row));
            }
        }
    }

    /// Skips empty lines and detects how lines end. Returns false if no row has begun yet.
    fn find_row(&mut self) -> bool {
        loop {
            // Files that were joined have a mark at the beginning of each.
            let may_be_cut = self.buffer.len() < BYTE_ORDER_MARK.len() && !self.is_whole;
            if may_be_cut && BYTE_ORDER_MARK.starts_with(&self.buffer) {
                return false;
            }
            if self.buffer.starts_with(BYTE_ORDER_MARK) {
                self.skip(BYTE_ORDER_MARK.len());
                continue;
            }
            let Some(&byte) = self.buffer.first() else { return false };
            match self.end {
                None if self.is_after_cr => {
                    let end = if byte == b'\n' { b'\n' } else { b'\r' };
                    self.end = Some(end);
                    self.reader = self.format.reader(self.end);
                    self.skip(usize::from(byte == b'\n'));
                }
                None if matches!(byte, b'\r' | b'\n') => {
                    self.skip(1);
                    self.at.line += 1;
                    self.set_line_end(byte);
                }
                Some(end) if byte == end => {
                    self.skip(1);
                    self.at.line += 1;
                }
                _ => return true,
            }
        }
    }

    fn skip(&mut self, bytes: usize) {
        self.buffer.advance(bytes);
        self.at.offset += bytes as u64;
    }

    /// Sets how lines end, after the first line.
    fn set_line_end(&mut self, byte: u8) {
        self.is_after_cr = byte == b'\r';
        if !self.is_after_cr {
            self.end = Some(b'\n');
            self.reader = self.format.reader(self.end);
        }
    }

    /// Adds the next `length` bytes to the current cell, and tracks quotes and line breaks.
    fn scan_cell(&mut self, length: usize, text: &[u8]) {
        let PartialRow { cell, lines, is_too_long, .. } = &mut self.row;
        let bytes = &self.buffer[self.seen..self.seen + length];
        if let (false, Some(first)) = (cell.has_begun, bytes.first()) {
            cell.has_begun = true;
            cell.is_quoted = *first == b'"' && self.format != RowFormat::Ndjson;
        }
        if cell.is_quoted {
            let end = self.end.unwrap_or(b'\n');
            for (place, &byte) in bytes.iter().enumerate() {
                cell.rest += 1;
                if byte == b'"' {
                    cell.quotes += 1;
                    cell.rest = 0;
                } else if byte == end {
                    *lines += 1;
                    let offset = self.at.offset + (self.seen + place + 1) as u64;
                    cell.next.get_or_insert(FilePosition { offset, line: self.at.line + *lines });
                }
            }
            cell.quotes_in_text += count(text, b'"');
        }
        if !*is_too_long && self.format != RowFormat::Ndjson {
            cell.text.extend_from_slice(text);
        } else if let Some(last) = text.last() {
            cell.text.clear();
            cell.text.push(*last);
        }
    }

    /// Discards the content of a row that is too long.
    fn discard_row(&mut self) {
        self.row.is_too_long = true;
        self.row.cells.clear();
        let last = self.row.cell.text.pop();
        self.row.cell.text = last.into_iter().collect();
        self.skip(self.seen);
        self.seen = 0;
    }

    /// Finishes a cell. Returns the place to continue at if it has an unclosed quote and spans several lines.
    fn finish_cell(&mut self, ends_row: bool) -> Option<FilePosition> {
        let mut cell = std::mem::take(&mut self.row.cell);
        // For CR LF, the parser splits at LF.
        let has_cr = ends_row && self.end == Some(b'\n') && cell.text.last() == Some(&b'\r');
        if has_cr && (!cell.is_quoted || cell.rest == 1) {
            cell.text.pop();
            cell.rest = 0;
        }
        let number = self.row.cells.len() + 1;
        if !cell.is_well_formed() {
            if cell.next.is_some() {
                return cell.next;
            }
            let why = "is quoted, but a quote within it is not doubled, or the closing one is missing";
            self.row.fault.get_or_insert_with(|| format!("cell {number} {why}"));
        }
        if self.row.is_too_long {
            return None;
        }
        let text = String::from_utf8(cell.text).unwrap_or_else(|_error| {
            self.row
                .fault
                .get_or_insert_with(|| format!("cell {number} is not UTF-8: declare the encoding of such files in `batch.format` of the source, e.g. `windows-1252`, or save the file as UTF-8"));
            String::new()
        });
        self.row.cells.push((cell.is_quoted || !text.is_empty()).then_some(text));
        None
    }

    /// Returns the text up to `next` as an unreadable row, and continues at `next`.
    fn skip_bad_line(&mut self, next: FilePosition) -> Result<Row, UnclosedQuote> {
        let line = self.at.line;
        if self.row.is_too_long {
            return Err(UnclosedQuote { line, next });
        }
        let length = usize::try_from(next.offset - self.at.offset).unwrap_or(usize::MAX);
        let raw = self.buffer.split_to(length).freeze();
        self.at = next;
        self.begin_row();
        let fault = format!("a quote is not closed; reading continued at line {}", next.line);
        Ok(Row { line, raw: self.strip_line_end(raw, true), cells: Vec::new(), fault: Some(fault) })
    }

    fn begin_row(&mut self) {
        self.seen = 0;
        self.row = PartialRow::default();
        self.reader.reset();
    }

    /// Finishes the current row. Returns `None` for an empty line.
    fn finish_row(&mut self, end: Option<u8>) -> Option<Row> {
        let raw = self.buffer.split_to(self.seen).freeze();
        let PartialRow { cells, fault, lines, is_too_long, .. } = std::mem::take(&mut self.row);
        let line = self.at.line;
        self.at.offset += self.seen as u64;
        self.at.line += lines + 1;
        self.seen = 0;
        if let (None, Some(end)) = (self.end, end) {
            self.set_line_end(end);
        }
        if is_too_long {
            let fault = format!("the row is longer than {ROW_MAX} bytes");
            return Some(Row { line, raw: Bytes::new(), cells: Vec::new(), fault: Some(fault) });
        }
        let raw = self.strip_line_end(raw, end.is_some());
        let is_delimiter = |byte: &u8| self.format == RowFormat::Csv { delimiter: *byte };
        let is_blank = |byte: &u8| byte.is_ascii_whitespace() && !is_delimiter(byte);
        // Spreadsheets write an empty row as its delimiters.
        let is_empty = raw.iter().all(is_blank) || raw.iter().all(is_delimiter);
        (!is_empty).then_some(Row { line, raw, cells, fault })
    }

    fn strip_line_end(&self, raw: Bytes, has_end: bool) -> Bytes {
        let raw = if has_end { raw.slice(..raw.len() - 1) } else { raw };
        if self.end == Some(b'\n') && raw.ends_with(b"\r") { raw.slice(..raw.len() - 1) } else { raw }
    }
}

/// The header of a CSV file: the names of its columns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Header {
    names: Vec<SmolStr>,
    /// The number of columns, with the unnamed ones that spreadsheets leave at the end.
    width: usize,
    /// The columns whose numbers have a decimal comma.
    comma_numbers: BTreeSet<usize>,
}

impl Header {
    /// Reads the header from the first row.
    ///
    /// # Errors
    /// A name is missing, too long or repeated, or the file seems to have another delimiter.
    pub fn read(row: &Row) -> Result<Self, String> {
        let wrong = |why: &str| Err(format!("line {}, the column names: {why}", row.line));
        if let Some(fault) = &row.fault {
            return wrong(fault);
        }
        let mut names: Vec<SmolStr> =
            row.cells.iter().map(|cell| cell.as_deref().unwrap_or_default().trim().into()).collect();
        let width = names.len();
        names.truncate(names.iter().rposition(|name| !name.is_empty()).unwrap_or_default() + 1);
        let mut known = BTreeSet::new();
        for name in &names {
            if name.is_empty() {
                return wrong("a column has no name: the first row must have one for each");
            }
            if !known.insert(name) {
                return wrong(&format!("the column `{name}` is given twice"));
            }
        }
        // With the wrong delimiter, every row would have a single, meaningless cell.
        if let [one] = &names[..]
            && width == 1
            && !row.raw.starts_with(b"\"")
            && let Some(other) = one.chars().find(|character| matches!(character, ',' | ';' | '\t' | '|'))
        {
            return wrong(&format!("there is only one; is the delimiter {other:?}?"));
        }
        if row.raw.len() > NAMES_MAX || names.iter().any(|name| name.len() > NAME_MAX) {
            return wrong(&format!("they are too long: each may have {NAME_MAX} bytes, and all {NAMES_MAX}"));
        }
        Ok(Self { names, width, comma_numbers: BTreeSet::new() })
    }

    /// Reads numbers with a decimal comma in the columns that `dialect` names.
    ///
    /// # Errors
    /// A column is not in the file.
    pub fn with_comma_numbers(mut self, dialect: &Dialect) -> Result<Self, String> {
        for column in &dialect.comma_numbers {
            let place = self.names.iter().position(|name| name == column).ok_or_else(|| {
                format!(
                    "the file has no column `{column}`, which `comma_numbers` names; it has: {}",
                    self.names.join(", ")
                )
            })?;
            self.comma_numbers.insert(place);
        }
        Ok(self)
    }

    /// Returns a row as JSON, see [`Header::row_to_value`].
    ///
    /// # Errors
    /// The problem with the row.
    pub fn row_to_json(&self, row: &Row) -> Result<Bytes, String> {
        self.row_to_value(row).map(|value| value.to_json().into())
    }

    /// Returns a row as a map. Every cell is text, digit for digit; an empty one is left out unless it is quoted.
    ///
    /// # Errors
    /// The problem with the row.
    pub fn row_to_value(&self, row: &Row) -> Result<Value, String> {
        let (cells, columns) = (row.cells.len(), self.names.len());
        if !(columns..=self.width).contains(&cells) {
            let more = count(&row.raw, b'\n') as u64;
            let hint = if more == 0 {
                format!("; {ROW_FIX}")
            } else {
                format!("; it extends to line {}: is a quote missing?", row.line + more)
            };
            return Err(format!("it has {cells} cells, but there are {columns} columns{hint}"));
        }
        if row.cells[columns..].iter().flatten().any(|cell| !cell.trim().is_empty()) {
            return Err(format!("it has a value in a column without a name; {ROW_FIX}"));
        }
        let mut pairs = Vec::with_capacity(columns);
        for (place, (name, cell)) in self.names.iter().zip(&row.cells).enumerate() {
            let Some(cell) = cell.as_deref() else { continue };
            let value = if self.comma_numbers.contains(&place) && !cell.trim().is_empty() {
                let wrong = || format!("`{name}` is not a number with a decimal comma, such as 1.234,50");
                Value::from(read_comma_number(cell).ok_or_else(wrong)?)
            } else {
                Value::from(cell)
            };
            pairs.push((name.clone(), value));
        }
        Ok(Value::map(pairs))
    }
}

/// Writes a number such as `1.234,50`, `1 234,50` or `1.234,50-` with a decimal point. `None` if it is not a number.
fn read_comma_number(cell: &str) -> Option<String> {
    let cell = cell.trim();
    let (sign, size) = match (cell.strip_suffix('-'), cell.strip_prefix('-')) {
        (Some(size), None) | (None, Some(size)) => ("-", size),
        (None, None) => ("", cell.strip_prefix('+').unwrap_or(cell)),
        _ => return None,
    };
    let (whole, fraction) = size.split_once(',').map_or((size, None), |(whole, rest)| (whole, Some(rest)));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let mut groups = whole.split(['.', ' ', '\'', '\u{a0}', '\u{202f}']);
    let mut digits = groups.next().filter(|first| is_digits(first))?.to_owned();
    let may_be_grouped = digits.len() <= 3 && !digits.starts_with('0');
    for group in groups {
        // Otherwise it would be another notation: `1.5` is not 15, and `0.335` is not 335.
        if !may_be_grouped || group.len() != 3 || !is_digits(group) {
            return None;
        }
        digits.push_str(group);
    }
    match fraction {
        Some(fraction) if is_digits(fraction) => Some(format!("{sign}{digits}.{fraction}")),
        Some(_) => None,
        None => Some(format!("{sign}{digits}")),
    }
}

/// Counts a byte. Rows are short, so a crate for it would gain nothing.
pub(super) fn count(text: &[u8], wanted: u8) -> usize {
    text.iter().map(|byte| usize::from(*byte == wanted)).sum()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const COMMA: RowFormat = RowFormat::Csv { delimiter: b',' };

    fn read_all(format: RowFormat, parts: &[&[u8]]) -> Vec<Row> {
        let mut rows = RowSplitter::new(format, 1);
        let mut found = Vec::new();
        for part in parts {
            rows.push(part);
            while let Some(row) = rows.next_row().expect("short rows") {
                found.push(row);
            }
        }
        rows.end();
        while let Some(row) = rows.next_row().expect("short rows") {
            found.push(row);
        }
        found
    }

    /// Returns the line of each row, its text, and true if it can be read.
    fn summarize(format: RowFormat, text: &str) -> Vec<(u64, String, bool)> {
        let rows = read_all(format, &[text.as_bytes()]).into_iter();
        rows.map(|row| (row.line, String::from_utf8_lossy(&row.raw).into_owned(), row.fault.is_none()))
            .collect()
    }

    fn texts(row: &Row) -> Vec<&str> {
        row.cells.iter().map(|cell| cell.as_deref().unwrap_or("-")).collect()
    }

    #[test]
    fn rows_tell_the_line_they_begin_in_however_lines_end() {
        let text = "id,note\n1,\"two\nlines\"\n\n2,end";
        let rows = [(1, "id,note"), (2, "1,\"two\nlines\""), (5, "2,end")];
        let rows = rows.map(|(line, text)| (line, text.to_owned(), true));
        assert_eq!(summarize(COMMA, text), rows);
        assert_eq!(summarize(COMMA, &format!("{text}\n")), rows);
        assert_eq!(summarize(COMMA, &format!("\u{feff}{text}")), rows);
        for (end, name) in [("\r\n", "CR LF"), ("\r", "CR")] {
            let rows = rows.clone().map(|(line, text, sound)| (line, text.replace('\n', end), sound));
            assert_eq!(summarize(COMMA, &text.replace('\n', end)), rows, "{name}");
            let last = format!("{}{end}", text.replace('\n', end));
            assert_eq!(summarize(COMMA, &last), rows, "{name} at the end");
        }
        assert_eq!(texts(&read_all(COMMA, &[b"a,b\r\n\"x\",\"y\r\n\"\r\n"])[1]), ["x", "y\r\n"]);
        assert_eq!(texts(&read_all(COMMA, &[b"a,b\nx\ry,z\n"])[1]), ["x\ry", "z"], "a lone CR is text");
    }

    #[test]
    fn a_stray_quote_costs_no_row_but_its_own() {
        let bolts = |middle: &str| format!("item;kg\n{middle}\nBOLT;2\nNUT;3\nPIPE 2\" LONG;4\n");
        let read = |middle: &str| {
            let text = bolts(middle);
            let rows = read_all(RowFormat::Csv { delimiter: b';' }, &[text.as_bytes()]);
            assert_eq!(rows.iter().map(|row| row.line).collect::<Vec<_>>(), [1, 2, 3, 4, 5], "{middle}");
            assert!(rows[2..].iter().all(|row| row.fault.is_none() && row.cells.len() == 2), "{rows:?}");
            assert_eq!(texts(&rows[4]), ["PIPE 2\" LONG", "4"]);
            rows[1].fault.clone().ok_or_else(|| texts(&rows[1]).join("|"))
        };
        // Within an unquoted cell, a quote is plain text: inches.
        assert_eq!(read("PIPE 1/2\" STEEL;1.1"), Err("PIPE 1/2\" STEEL|1.1".to_owned()));
        assert_eq!(read("5\";1"), Err("5\"|1".to_owned()));
        // A quote at the start of a cell must be closed; the following rows are still read.
        assert!(read("\"PIPE;1.1").expect("it is refused").contains("reading continued at line 3"));
        assert!(read("PIPE;\"1.1").expect("it is refused").contains("reading continued at line 3"));
        assert!(read("\"5\" PIPE;1.1").expect("it is refused").contains("cell 1"));
        assert!(read("\"5\" \"PIPE\";1.1").expect("it is refused").contains("cell 1"));
        let last = summarize(COMMA, "a,b\n1,\"x\n2,y\n3,\"z");
        assert_eq!(
            last[1..],
            [(2, "1,\"x".to_owned(), false), (3, "2,y".to_owned(), true), (4, "3,\"z".to_owned(), false)]
        );
    }

    #[test]
    fn cells_are_text_digit_for_digit() {
        let row = |line, raw: &str| Row { line, ..read_all(COMMA, &[raw.as_bytes()]).remove(0) };
        let header = Header::read(&row(1, "\u{feff}order,amount,note,empty")).expect("a header");
        let json =
            header.row_to_json(&row(2, r#"SO-1,1000000000000000.10,"say ""hi"", then",""#)).expect("a row");
        assert_eq!(
            json,
            r#"{"amount":"1000000000000000.10","empty":"","note":"say \"hi\", then","order":"SO-1"}"#
        );
        assert_eq!(header.row_to_json(&row(3, "SO-2,,,")).expect("a row"), r#"{"order":"SO-2"}"#);
        assert_eq!(
            header.row_to_json(&row(4, "SO-3,1")),
            Err(format!("it has 2 cells, but there are 4 columns; {ROW_FIX}"))
        );
        let over = header.row_to_json(&row(5, "SO-4,\"1\n2\"")).expect_err("two cells");
        assert!(over.ends_with("it extends to line 6: is a quote missing?"), "{over}");
        let rows = read_all(COMMA, &[b"a\ncaf\xe9\n"]);
        assert!(rows[1].fault.as_ref().expect("Latin-1").contains("UTF-8"), "{rows:?}");
        for (names, why) in
            [("a,b,a", "twice"), ("a,,b", "no name"), ("a;b", "is the delimiter ';'?"), ("\"a", "cell 1")]
        {
            assert!(Header::read(&row(1, names)).expect_err(names).contains(why), "{names}");
        }
    }

    #[test]
    fn a_row_that_is_too_long_is_named_and_the_next_one_read() {
        let long = "x".repeat(ROW_MAX + 1);
        for (format, text) in [
            (COMMA, format!("a,b\r\n1,{long}\r\n2,y\r\n")),
            (COMMA, format!("a,b\r\n1,\"{long}\"\r\n2,y\r\n")),
            (RowFormat::Ndjson, format!("{{}}\r\n\"{long}\"\r\n2,y\r\n")),
        ] {
            let parts: Vec<&[u8]> = text.as_bytes().chunks(60_000).collect();
            let rows = read_all(format, &parts);
            assert_eq!(rows.iter().map(|row| row.line).collect::<Vec<_>>(), [1, 2, 3]);
            assert!(
                rows[1].fault.as_ref().expect("it is long").contains("longer than") && rows[1].raw.is_empty()
            );
            assert_eq!((&rows[2].raw[..], &rows[2].fault), (&b"2,y"[..], &None));
        }
    }

    #[test]
    fn a_quote_that_stays_open_for_long_is_told_with_the_place_to_go_on() {
        let text = format!("a,b\n1,\"x\n{}", "2,y\n".repeat(ROW_MAX / 3));
        let mut rows = RowSplitter::new(COMMA, 1);
        rows.push(text.as_bytes());
        rows.end();
        assert_eq!(rows.next_row().expect("a row").expect("a row").line, 1);
        let unclosed = rows.next_row().expect_err("too much follows");
        assert_eq!(unclosed, UnclosedQuote { line: 2, next: FilePosition { offset: 9, line: 3 } });
        rows.resume_at(unclosed.next);
        rows.push(&text.as_bytes()[9..]);
        let next = rows.next_row().expect("a row").expect("a row");
        assert_eq!((next.line, texts(&next)), (3, vec!["2", "y"]));
    }

    proptest! {
        /// The rows do not depend on how the file is split.
        #[test]
        fn parts_do_not_matter(text in "[ab,\"\n\r]{0,60}", cut in 0_usize..60) {
            let bytes = text.as_bytes();
            let (left, right) = bytes.split_at(cut.min(bytes.len()));
            for format in [COMMA, RowFormat::Ndjson] {
                prop_assert_eq!(read_all(format, &[left, right]), read_all(format, &[bytes]));
            }
        }

        /// Every line is part of one row, or empty.
        #[test]
        fn no_line_is_swallowed(parts in proptest::collection::vec("[ab,\" ]|\n|\r\n", 0..60), whole in any::<bool>()) {
            let text = format!("a\n{}", parts.concat());
            let lines: Vec<&str> = text.split('\n').map(|line| line.strip_suffix('\r').unwrap_or(line)).collect();
            let is_empty = |line: &str| line.trim().is_empty() || (whole && line.chars().all(|char| char == ','));
            let mut left: Vec<bool> = lines.iter().map(|line| !is_empty(line)).collect();
            for row in read_all(if whole { COMMA } else { RowFormat::Ndjson }, &[text.as_bytes()]) {
                let raw = String::from_utf8_lossy(&row.raw).into_owned();
                for (n, line) in raw.split('\n').enumerate() {
                    let at = usize::try_from(row.line).unwrap() - 1 + n;
                    prop_assert_eq!(line.strip_suffix('\r').unwrap_or(line), lines[at], "line {}", at + 1);
                    prop_assert!(left[at] || is_empty(lines[at]), "line {} is given twice", at + 1);
                    left[at] = false;
                }
            }
            prop_assert!(!left.contains(&true), "{:?} of {:?}", left, text);
        }

        /// A quoted cell is read back unchanged.
        #[test]
        fn quoted_cells_come_back(cells in proptest::collection::vec("[a-z,\"\n\r;]{0,8}", 1..5)) {
            let names: Vec<String> = (0..cells.len()).map(|n| format!("c{n}")).collect();
            let line: Vec<String> = cells.iter().map(|cell| format!("\"{}\"", cell.replace('"', "\"\""))).collect();
            let text = format!("{}\n{}\n", names.join(","), line.join(","));
            let rows = read_all(COMMA, &[text.as_bytes()]);
            let json = Header::read(&rows[0]).unwrap().row_to_json(&rows[1]).unwrap();
            let value = Value::from_json(&json, 1 << 20).unwrap();
            for (name, cell) in names.iter().zip(&cells) {
                prop_assert_eq!(value.get(name).and_then(Value::as_text), Some(cell.as_str()));
            }
        }
    }
}
