//! Reads the rows of a streamed file: CSV (RFC 4180) and NDJSON. Holds one row in memory. Batches, bodies and lookup tables all use it.
//!
//! Returns every row in order, with the line in which it begins and the reason if it cannot be read. An unclosed quote at the start of a
//! cell costs only the line in which it is; reading continues in the next line.

use bytes::{Buf as _, Bytes, BytesMut};
use csv_core::{ReadFieldResult, Reader, ReaderBuilder, Terminator};

mod start;

pub use start::TableStart;

/// Maximum size of a row, in bytes.
pub const ROW_MAX: usize = 1 << 20;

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
pub fn parse_delimiter(text: &str) -> Option<u8> {
    match text.as_bytes() {
        [one] if !matches!(*one, b'"' | b'\r' | b'\n') && !one.is_ascii_alphanumeric() => Some(*one),
        _ => None,
    }
}

/// The errors that spreadsheets show in a cell, in English, German and French.
const ERROR_CELLS: [&str; 17] = [
    "#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!", "#CALC!", "#ERROR!",
    "#NV", "#BEZUG!", "#WERT!", "#ZAHL!", "#VALEUR!", "#NOM?", "#NOMBRE!",
];

/// Returns the cause if a spreadsheet has put an error into a cell, or has rounded a long number to one such as `4.93511E+12`.
pub fn describe_spoiled(column: &str, cell: &str) -> Option<String> {
    let cell = cell.trim();
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let why = match cell.as_bytes().first()? {
        b'#' if ERROR_CELLS.contains(&cell) || (cell.len() >= 3 && cell.bytes().all(|byte| byte == b'#')) => {
            "a spreadsheet's error: correct the cell"
        }
        b'E' if cell.len() == 7 && cell.strip_prefix("Err:").is_some_and(is_digits) => {
            "a spreadsheet's error: correct the cell"
        }
        b'1'..=b'9' => {
            let (digits, exponent) = cell.split_once("E+")?;
            let decimals =
                digits[1..].strip_prefix(['.', ',']).unwrap_or(if digits.len() == 1 { "0" } else { "" });
            // Spreadsheets write numbers of up to 11 digits in full.
            let is_long = exponent.parse::<u16>().is_ok_and(|exponent| exponent >= 11);
            (is_long && is_digits(decimals)).then_some(
                "a number that a spreadsheet has rounded: format the column as text, and enter it again",
            )?
        }
        _ => return None,
    };
    Some(format!("`{cell}` in the column `{column:.80}` is {why}"))
}

/// A row of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// The line in which the row begins, from 1.
    pub line: u64,
    /// The bytes without the end of the line; empty if the row is too long.
    pub raw: Bytes,
    /// The cells of a CSV row; `None` for a cell that is empty and not quoted. Spaces around a cell count only within quotes.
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
    /// Maximum size of a row, in bytes.
    row_max: usize,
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
    /// Removes white space after the closing quote.
    fn drop_padding(&mut self) {
        let Some(end) = self.text.len().checked_sub(self.rest) else { return };
        if self.quotes == 2 * self.quotes_in_text + 2 && self.text[end..].trim_ascii().is_empty() {
            self.text.truncate(end);
            self.rest = 0;
        }
    }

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
            row_max: ROW_MAX,
        }
    }

    /// Allows rows of `row_max` bytes instead of [`ROW_MAX`].
    #[must_use]
    pub(super) fn with_row_max(self, row_max: usize) -> Self {
        Self { row_max, ..self }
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
            self.skip_spaces();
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
            if self.seen > self.row_max || self.row.is_too_long {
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

    /// Skips spaces after a delimiter, so that a quote behind them begins a quoted cell.
    fn skip_spaces(&mut self) {
        let has_padding = matches!(self.format, RowFormat::Csv { delimiter } if delimiter != b' ');
        if has_padding && !self.row.cells.is_empty() && !self.row.cell.has_begun {
            let rest = self.buffer[self.seen..].iter().take(self.row_max.saturating_sub(self.seen));
            self.seen += rest.take_while(|byte| **byte == b' ').count();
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
        if cell.is_quoted {
            cell.drop_padding();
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
        let is_padded = !cell.is_quoted && text.trim().len() < text.len();
        let text = if is_padded { text.trim().to_owned() } else { text };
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
            let fault = format!("the row is longer than {} bytes", self.row_max);
            return Some(Row { line, raw: Bytes::new(), cells: Vec::new(), fault: Some(fault) });
        }
        let raw = self.strip_line_end(raw, end.is_some());
        let is_delimiter = |byte: &u8| self.format == RowFormat::Csv { delimiter: *byte };
        // Spreadsheets write an empty row as its delimiters.
        let is_empty = raw.iter().all(|byte| byte.is_ascii_whitespace() || is_delimiter(byte));
        (!is_empty).then_some(Row { line, raw, cells, fault })
    }

    fn strip_line_end(&self, raw: Bytes, has_end: bool) -> Bytes {
        let raw = if has_end { raw.slice(..raw.len() - 1) } else { raw };
        if self.end == Some(b'\n') && raw.ends_with(b"\r") { raw.slice(..raw.len() - 1) } else { raw }
    }
}

/// Counts a byte. Rows are short, so a crate for it would gain nothing.
pub fn count(text: &[u8], wanted: u8) -> usize {
    text.iter().map(|byte| usize::from(*byte == wanted)).sum()
}

#[cfg(test)]
mod tests;
