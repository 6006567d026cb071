//! Finds the column names and the delimiter of a CSV file.

use super::count;

/// Characters that may separate cells, by preference.
const DELIMITERS: [u8; 4] = *b",;\t|";

/// The beginning of a table in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TableStart {
    /// The number of bytes before the column names.
    pub offset: usize,
    /// The line of the column names, from 1.
    pub line: u64,
    /// The character between cells.
    pub delimiter: u8,
}

impl TableStart {
    /// Finds the column names: after `skip` lines, and after a line such as `sep=;`, with which spreadsheets declare the delimiter. If it is
    /// not declared, the delimiter is the character that is most frequent between the names. Returns `None` if `beginning` ends before the names do
    /// and more follows.
    pub fn find(beginning: &[u8], is_whole: bool, mut delimiter: Option<u8>, mut skip: u32) -> Option<Self> {
        let mark = if beginning.starts_with(b"\xef\xbb\xbf") { 3 } else { 0 };
        let (mut offset, mut line) = (mark, 1);
        loop {
            let rest = &beginning[offset..];
            let end = rest.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            // The byte after a CR belongs to the line end.
            let is_complete = end.is_some_and(|end| rest[end] == b'\n' || rest.len() > end + 1);
            if !is_complete && !is_whole {
                return None;
            }
            let text = &rest[..end.unwrap_or(rest.len())];
            // Spreadsheets write it in the first line, which counts as one before the column names.
            let separator = if skip == 0 || line == 1 { read_separator(text) } else { None };
            let is_over = rest.is_empty();
            if is_over || (skip == 0 && separator.is_none() && !is_blank(text)) {
                let delimiter = delimiter.unwrap_or_else(|| find_delimiter(text));
                // Without the mark, the reader removes nothing more.
                let offset = if offset == mark { 0 } else { offset };
                return Some(Self { offset, line, delimiter });
            }
            delimiter = separator.or(delimiter);
            skip = skip.saturating_sub(1);
            let length =
                end.map_or(rest.len(), |end| end + 1 + usize::from(rest[end..].starts_with(b"\r\n")));
            offset += length;
            line += 1;
        }
    }
}

/// Returns true for an empty line, also as spreadsheets write it: with delimiters.
fn is_blank(line: &[u8]) -> bool {
    line.iter().all(|byte| byte.is_ascii_whitespace() || DELIMITERS.contains(byte))
}

/// Returns the delimiter in a line `sep=;`.
fn read_separator(line: &[u8]) -> Option<u8> {
    let line = line.strip_prefix(b"\"").and_then(|line| line.strip_suffix(b"\"")).unwrap_or(line);
    match line {
        [s, e, p, b'=', delimiter] if [s, e, p].map(u8::to_ascii_lowercase) == *b"sep" => Some(*delimiter),
        _ => None,
    }
}

fn find_delimiter(names: &[u8]) -> u8 {
    let mut is_quoted = false;
    let outside: Vec<u8> = names
        .iter()
        .filter(|byte| {
            is_quoted ^= **byte == b'"';
            !is_quoted
        })
        .copied()
        .collect();
    // The first of equals is the last that `max_by_key` sees.
    DELIMITERS.into_iter().rev().max_by_key(|delimiter| count(&outside, *delimiter)).unwrap_or(b',')
}
