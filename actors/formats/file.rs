//! Files of rows as partners send them: in any encoding, with lines before the column names, and with any delimiter.

use std::borrow::Cow;

use bytes::BytesMut;
use encoding_rs::{Decoder, Encoding, UTF_8};

use super::rows::{FilePosition, ROW_MAX, Row, RowFormat, RowSplitter, UnclosedQuote};
use super::{BodyFormat, Dialect, charset};

/// Maximum bytes in which the column names must begin.
const BEGINNING_MAX: usize = 1 << 20;

/// Reads the rows of a file that arrives in parts.
#[derive(Debug)]
pub struct FileRows {
    dialect: Dialect,
    decoder: TextDecoder,
    /// The decoded text until the column names are found.
    beginning: BytesMut,
    is_whole: bool,
    rows: Option<RowSplitter>,
    read_as: String,
    delimiter: u8,
}

/// Decodes a text that arrives in parts. Without a declared encoding or a byte order mark, the bytes stay as they are.
#[derive(Debug)]
enum TextDecoder {
    /// The first bytes have not arrived; with the declared encoding.
    Waiting(Vec<u8>, Option<&'static Encoding>),
    Plain,
    Decoding(Box<Decoder>),
    /// An encoding with one byte for each character. Whole lines are decoded, since each may be UTF-8 instead.
    ByLine {
        encoding: &'static Encoding,
        /// The line that has not ended yet.
        begun: Vec<u8>,
        has_utf8: bool,
    },
}

impl FileRows {
    /// Creates a reader for a file in the declared format, or in one that is found.
    pub fn new(format: Option<&BodyFormat>) -> Self {
        let encoding = format.and_then(BodyFormat::encoding);
        Self {
            dialect: format.map_or_default(|format| format.dialect().clone()),
            decoder: TextDecoder::Waiting(Vec::new(), encoding),
            beginning: BytesMut::new(),
            is_whole: false,
            rows: None,
            read_as: String::new(),
            delimiter: b',',
        }
    }

    /// Creates a reader for UTF-8 or UTF-16 text that begins with its first row, in line `line`.
    pub fn plain(format: RowFormat, line: u64) -> Self {
        let delimiter = if let RowFormat::Csv { delimiter } = format { delimiter } else { b',' };
        let rows = Some(RowSplitter::new(format, line));
        Self { rows, delimiter, ..Self::new(None) }
    }

    /// Adds bytes of the file.
    pub fn push(&mut self, bytes: &[u8]) {
        let text = self.decoder.decode(bytes, false);
        match &mut self.rows {
            Some(rows) => rows.push(&text),
            None => self.beginning.extend_from_slice(&text),
        }
    }

    /// Marks the end of the file.
    pub fn end(&mut self) {
        self.is_whole = true;
        let text = self.decoder.decode(&[], true);
        match &mut self.rows {
            Some(rows) => {
                rows.push(&text);
                rows.end();
            }
            None => self.beginning.extend_from_slice(&text),
        }
    }

    /// Returns the next row, the column names first. See [`RowSplitter::next_row`].
    ///
    /// # Errors
    /// [`UnclosedQuote`]: continue with [`FileRows::resume_at`].
    pub fn next_row(&mut self) -> Result<Option<Row>, UnclosedQuote> {
        if self.rows.is_none() {
            self.begin();
        }
        self.rows.as_mut().map_or(Ok(None), RowSplitter::next_row)
    }

    /// Starts to split rows once enough of the file has arrived to find its column names and delimiter.
    fn begin(&mut self) {
        let is_whole = self.is_whole || self.beginning.len() > BEGINNING_MAX;
        let Some(start) = self.dialect.find_start(&self.beginning, is_whole) else { return };
        let format = RowFormat::Csv { delimiter: start.delimiter };
        let mut rows =
            RowSplitter::begin_at(format, FilePosition { offset: start.offset as u64, line: start.line });
        rows.push(&std::mem::take(&mut self.beginning)[start.offset..]);
        if self.is_whole {
            rows.end();
        }
        self.delimiter = start.delimiter;
        self.read_as = self.describe(start.line);
        self.rows = Some(rows);
    }

    /// Says how the file is read, if that is not UTF-8 with commas from the first line on.
    fn describe(&self, line: u64) -> String {
        let encoding = self.decoder.encoding().map(|encoding| encoding.name().to_owned());
        let delimiter = match self.delimiter {
            b',' => None,
            b'\t' => Some("tabs between cells".to_owned()),
            other => Some(format!("`{}` between cells", char::from(other))),
        };
        let names = (line > 1).then(|| format!("column names in line {line}"));
        encoding.into_iter().chain(delimiter).chain(names).collect::<Vec<_>>().join(", ")
    }

    /// Returns how the file is read, for people; empty if it is plain CSV.
    pub fn read_as(&self) -> &str {
        &self.read_as
    }

    /// Returns [`FileRows::read_as`], and says if lines so far were UTF-8 instead of the declared encoding.
    pub fn describe_reading(&self) -> String {
        match &self.decoder {
            TextDecoder::ByLine { encoding, has_utf8: true, .. } => self.read_as.replacen(
                encoding.name(),
                &format!("UTF-8 (not {} as declared)", encoding.name()),
                1,
            ),
            _ => self.read_as.clone(),
        }
    }

    /// Returns the character between cells, once the column names have been read.
    pub fn delimiter(&self) -> u8 {
        self.delimiter
    }

    /// Returns true if offsets in the text are not those in the file.
    pub fn is_decoded(&self) -> bool {
        self.decoder.encoding().is_some()
    }

    /// Sets the line in which the next row begins.
    pub fn set_line(&mut self, line: u64) {
        if let Some(rows) = &mut self.rows {
            rows.set_line(line);
        }
    }

    /// Returns the line in which the next row begins, or the one before it ends.
    pub fn line(&self) -> u64 {
        self.rows.as_ref().map_or(1, RowSplitter::line)
    }

    /// Discards the buffered input and continues at `place`: push the file from there on, or from its beginning if it [is
    /// decoded](Self::is_decoded), after [`FileRows::restart`].
    pub fn resume_at(&mut self, place: FilePosition) {
        self.is_whole = false;
        if let Some(rows) = &mut self.rows {
            rows.resume_at(place);
        }
    }

    /// Decodes the file again from its beginning, and drops the first `offset` bytes of the text. `read` returns the next part of the file; an
    /// empty one at its end.
    ///
    /// # Errors
    /// Those of `read`.
    pub fn restart<E>(&mut self, offset: u64, mut read: impl FnMut() -> Result<Vec<u8>, E>) -> Result<(), E> {
        let Some(encoding) = self.decoder.encoding() else { return Ok(()) };
        self.decoder = TextDecoder::Waiting(Vec::new(), Some(encoding));
        let mut left = usize::try_from(offset).unwrap_or(usize::MAX);
        loop {
            let part = read()?;
            let text = self.decoder.decode(&part, part.is_empty());
            if text.len() >= left || part.is_empty() {
                if let Some(rows) = &mut self.rows {
                    rows.push(&text[left.min(text.len())..]);
                }
                return Ok(());
            }
            left -= text.len();
        }
    }
}

impl TextDecoder {
    fn encoding(&self) -> Option<&'static Encoding> {
        match self {
            Self::Decoding(decoder) => Some(decoder.encoding()),
            Self::ByLine { encoding, .. } => Some(encoding),
            Self::Waiting(..) | Self::Plain => None,
        }
    }

    fn decode<'p>(&mut self, part: &'p [u8], is_last: bool) -> Cow<'p, [u8]> {
        if let Self::Waiting(start, declared) = self {
            start.extend_from_slice(part);
            // UTF-16 without a byte order mark shows in two characters.
            if start.len() < 4 && !is_last {
                return Cow::Borrowed(&[]);
            }
            let (start, declared) = (std::mem::take(start), *declared);
            let encoding = charset::find_in_beginning(&start).or(declared);
            *self = match encoding.filter(|encoding| *encoding != UTF_8) {
                Some(encoding) if encoding.is_single_byte() => {
                    Self::ByLine { encoding, begun: Vec::new(), has_utf8: false }
                }
                Some(encoding) => Self::Decoding(Box::new(encoding.new_decoder_with_bom_removal())),
                None => Self::Plain,
            };
            return Cow::Owned(self.decode(&start, is_last).into_owned());
        }
        if let Self::ByLine { encoding, begun, has_utf8 } = self {
            let last_end = part.iter().rposition(|byte| matches!(byte, b'\r' | b'\n'));
            let complete = last_end.map_or(0, |end| begun.len() + end + 1);
            begun.extend_from_slice(part);
            let rest = begun.split_off(if is_last || begun.len() - complete > ROW_MAX {
                begun.len()
            } else {
                complete
            });
            let lines = std::mem::replace(begun, rest);
            *has_utf8 = *has_utf8
                || charset::split_lines(&lines).any(|line| charset::is_utf8_instead(encoding, line));
            return Cow::Owned(charset::decode_as(encoding, &lines).0.into_owned().into_bytes());
        }
        let Self::Decoding(decoder) = self else { return Cow::Borrowed(part) };
        let mut text =
            String::with_capacity(decoder.max_utf8_buffer_length(part.len()).unwrap_or(part.len()));
        let _ = decoder.decode_to_string(part, &mut text, is_last);
        if is_last {
            // A decoder that has finished must not be used again, but a reader may ask for more at the end of its file.
            **decoder = decoder.encoding().new_decoder_without_bom_handling();
        }
        Cow::Owned(text.into_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_last_cell(mut rows: FileRows, bytes: &[u8], part: usize) -> (String, FileRows) {
        bytes.chunks(part).for_each(|part| rows.push(part));
        rows.end();
        let row = std::iter::from_fn(|| rows.next_row().unwrap()).last().unwrap();
        (row.cells.last().cloned().flatten().unwrap(), rows)
    }

    #[test]
    fn a_file_in_utf_8_is_read_as_such_however_it_is_cut() {
        let format = BodyFormat::csv(None, Some("windows-1252".to_owned()), 0).unwrap();
        for part in 1..8 {
            let (cell, rows) =
                read_last_cell(FileRows::new(Some(&format)), "a;b\n1;Stühle für 5 €".as_bytes(), part);
            assert_eq!(cell, "Stühle für 5 €");
            assert_eq!(rows.describe_reading(), "UTF-8 (not windows-1252 as declared), `;` between cells");
            let (cell, rows) = read_last_cell(FileRows::new(Some(&format)), b"a;b\n1;St\xfchle\n", part);
            assert_eq!((&*cell, &*rows.describe_reading()), ("Stühle", "windows-1252, `;` between cells"));
        }
    }

    #[test]
    fn utf_16_needs_no_byte_order_mark() {
        let bytes: Vec<u8> = "a,b\r\n1,Stühle\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(read_last_cell(FileRows::new(None), &bytes, 3).0, "Stühle");
    }
}
