//! Parses JSON from other systems that is not strictly valid.
//!
//! One odd detail must not make a whole document unreadable: a byte order mark, half an emoji, a duplicate key, `NaN`. Deviations with only
//! one possible meaning are accepted and reported as an [`Oddity`]. If a quote, bracket or comma is missing, the meaning is ambiguous, and
//! the error says where. Only input rejected by the strict parser gets here, so valid messages cost nothing extra.

use std::borrow::Cow;
use std::collections::btree_map::Entry;

use encoding_rs::Encoding;

use super::digits::Digits;
use super::{DEPTH_MAX, Entries, JsonError, SmolStr, Value, json};

/// Maximum number of reported oddities. After `FOUND_MAX` occurrences, no further ones are recorded.
const REPORTED_MAX: usize = 32;
const FOUND_MAX: usize = 1000;

/// Maximum length of a name in a reported path, in characters: the sender chooses the names.
const NAME_MAX: usize = 64;

/// A prefix that some systems put before JSON to prevent its execution in a browser.
const GUARD: &str = ")]}'";

/// A parsed document and its oddities.
#[derive(Debug, Clone, PartialEq)]
pub struct ParsedBody {
    /// The content.
    pub value: Value,
    /// Deviations from strict JSON, at most 32; usually none.
    pub oddities: Vec<Oddity>,
}

/// A deviation from strict JSON that was accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Oddity {
    /// Its place, as a JSON pointer; `*` stands for any item of a list.
    pub path: String,
    /// The deviation and how it was interpreted, without any value.
    pub said: &'static str,
}

impl Oddity {
    /// Describes place and deviation in a sentence.
    pub fn describe(&self) -> String {
        format!("{} {}", if self.path.is_empty() { "the text" } else { &self.path }, self.said)
    }
}

/// Parses input that the strict parser has rejected.
pub(super) fn read(bytes: &[u8], content_type: Option<&str>) -> Result<ParsedBody, JsonError> {
    let (text, said) = decode(bytes, content_type);
    let mut reader = TolerantReader { text: &text, at: 0, path: Vec::new(), oddities: Vec::new(), found: 0 };
    if let Some(said) = said {
        reader.note(said);
    }
    let value = reader.parse_document().map_err(|what| reader.to_error(what))?;
    Ok(ParsedBody { value, oddities: reader.oddities })
}

/// Decodes the text and removes a byte order mark. JSON is written in UTF-8, so a declared charset is used only if the bytes are not valid
/// UTF-8.
fn decode<'b>(bytes: &'b [u8], content_type: Option<&str>) -> (Cow<'b, str>, Option<&'static str>) {
    let utf_16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let units = bytes.as_chunks::<2>().0.iter().map(|pair| unit([pair[0], pair[1]]));
        let text = char::decode_utf16(units).map(|char| char.unwrap_or(char::REPLACEMENT_CHARACTER));
        (Cow::Owned(text.collect()), Some("is UTF-16, not UTF-8"))
    };
    match bytes {
        [0xef, 0xbb, 0xbf, rest @ ..] => {
            return (String::from_utf8_lossy(rest), Some("begins with a byte order mark"));
        }
        [0xff, 0xfe, rest @ ..] => return utf_16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => return utf_16(rest, u16::from_be_bytes),
        [1..=255, 0, ..] => return utf_16(bytes, u16::from_le_bytes),
        [0, 1..=255, ..] => return utf_16(bytes, u16::from_be_bytes),
        _ => {}
    }
    if let Ok(text) = std::str::from_utf8(bytes) {
        return (Cow::Borrowed(text), None);
    }
    let declared = content_type.and_then(find_charset).filter(|encoding| *encoding != encoding_rs::UTF_8);
    match declared {
        Some(encoding) => {
            (encoding.decode(bytes).0, Some("is not UTF-8; it was read in its declared charset"))
        }
        None => {
            (String::from_utf8_lossy(bytes), Some("has bytes that are not UTF-8; they were read as U+FFFD"))
        }
    }
}

/// Returns the `charset` of a content type, if it is supported.
fn find_charset(content_type: &str) -> Option<&'static Encoding> {
    let mut parameters = content_type.split(';').skip(1).filter_map(|one| one.split_once('='));
    let (_, label) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Encoding::for_label(label.trim().trim_matches('"').as_bytes())
}

struct TolerantReader<'t> {
    text: &'t str,
    at: usize,
    path: Vec<SmolStr>,
    oddities: Vec<Oddity>,
    found: usize,
}

/// The mistake at the reader's current position.
type ReaderMistake = &'static str;

impl TolerantReader<'_> {
    fn parse_document(&mut self) -> Result<Value, ReaderMistake> {
        self.skip(&[b' ', b'\t', b'\r', b'\n', 0]);
        if self.rest().starts_with(GUARD) {
            self.at += GUARD.len();
            self.note("begins with the guard )]}'");
            self.skip(b" \t\r\n,");
        }
        match self.peek() {
            None => return Err("it is empty"),
            Some(b'<') => return Err("it is HTML or XML"),
            Some(_) if self.text.starts_with("\u{1f}\u{fffd}") => return Err("it is compressed"),
            Some(_) => {}
        }
        let value = self.parse_value()?;
        self.skip(&[b' ', b'\t', b'\r', b'\n', 0]);
        if self.peek().is_some() { Err("more follows where it should end") } else { Ok(value) }
    }

    fn parse_value(&mut self) -> Result<Value, ReaderMistake> {
        self.skip_space();
        match self.peek() {
            Some(b'{' | b'[') if self.path.len() >= DEPTH_MAX => self.read_as_text(),
            Some(b'{') => self.parse_object(),
            Some(b'[') => self.parse_array(),
            Some(b'"') => self.parse_string().map(Value::from),
            Some(_) => self.parse_word(),
            None => Err("it ends where a value should be"),
        }
    }

    fn parse_object(&mut self) -> Result<Value, ReaderMistake> {
        let mut entries = Entries::new();
        self.at += 1;
        while !self.advance_or_close(b'}', entries.is_empty())? {
            if self.peek() != Some(b'"') {
                return Err("a key in double quotes should be here");
            }
            let key = SmolStr::from(self.parse_string()?);
            self.skip_space();
            if self.peek() != Some(b':') {
                return Err("a `:` should be here");
            }
            self.at += 1;
            self.path.push(key.clone());
            let value = self.parse_value()?;
            match entries.entry(key) {
                Entry::Vacant(place) => {
                    place.insert(value);
                }
                Entry::Occupied(mut place) => {
                    place.insert(value);
                    self.note("is there more than once; the last one counts");
                }
            }
            self.path.pop();
        }
        Ok(Value::Map(entries.into()))
    }

    fn parse_array(&mut self) -> Result<Value, ReaderMistake> {
        let mut items = Vec::new();
        self.at += 1;
        while !self.advance_or_close(b']', items.is_empty())? {
            self.path.push(SmolStr::new_static("*"));
            items.push(self.parse_value()?);
            self.path.pop();
        }
        Ok(Value::from(items))
    }

    /// Moves to the next item. Returns true if there is none and `close` follows.
    fn advance_or_close(&mut self, close: u8, is_first: bool) -> Result<bool, ReaderMistake> {
        self.skip_space();
        if !is_first && self.peek() == Some(b',') {
            self.at += 1;
            self.skip_space();
            if self.peek() == Some(close) {
                self.note("ends with a comma too many");
            }
        } else if !is_first && self.peek().is_some_and(|byte| byte != close) {
            return Err("a comma or a closing bracket should be here");
        }
        match self.peek() {
            None => Err("it ends within a list or an object"),
            Some(byte) => {
                let ends = byte == close;
                self.at += usize::from(ends);
                Ok(ends)
            }
        }
    }

    /// Reads a value that is nested too deeply as plain text.
    fn read_as_text(&mut self) -> Result<Value, ReaderMistake> {
        let (start, mut open, mut is_quoted, mut is_escaped) = (self.at, 0_usize, false, false);
        while let Some(byte) = self.peek() {
            self.at += 1;
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' if is_quoted => is_escaped = true,
                b'"' => is_quoted = !is_quoted,
                b'{' | b'[' if !is_quoted => open += 1,
                b'}' | b']' if !is_quoted => open -= 1,
                _ => {}
            }
            if open == 0 {
                self.note("is nested deeper than 64 levels; what is there was read as text");
                return Ok(Value::from(&self.text[start..self.at]));
            }
        }
        Err("it ends within a list or an object")
    }

    fn parse_string(&mut self) -> Result<String, ReaderMistake> {
        let mut read = String::new();
        self.at += 1;
        loop {
            let plain = self.rest().bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..0x20));
            let Some(plain) = plain else {
                self.at = self.text.len();
                return Err("it ends within a text");
            };
            read.push_str(&self.rest()[..plain]);
            self.at += plain + 1;
            match self.text.as_bytes()[self.at - 1] {
                b'"' => return Ok(read),
                b'\\' => self.parse_escape(&mut read),
                control => {
                    self.note("has a control character that is not escaped");
                    read.push(char::from(control));
                }
            }
        }
    }

    /// Reads the character after a backslash.
    fn parse_escape(&mut self, read: &mut String) {
        let plain = match self.peek() {
            Some(byte @ (b'"' | b'\\' | b'/')) => char::from(byte),
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            Some(b'u') if self.parse_unit(self.at).is_some() => return read.push(self.parse_unicode()),
            Some(b'\'') => {
                self.note("has a single quote that is escaped");
                '\''
            }
            _ => {
                // As in a Windows file path: the backslash was intended.
                self.note("has an escape that JSON does not know; its backslash was kept");
                return read.push('\\');
            }
        };
        self.at += 1;
        read.push(plain);
    }

    /// Reads an escape `uXXXX`, or a surrogate pair of two.
    fn parse_unicode(&mut self) -> char {
        let unit = |at: usize| self.parse_unit(at);
        let units = [unit(self.at), self.rest()[5..].starts_with("\\u").then(|| unit(self.at + 6)).flatten()];
        let first = char::decode_utf16(units.into_iter().flatten()).next().and_then(Result::ok);
        let char = first.unwrap_or_else(|| {
            self.note("has half a character; it was read as U+FFFD");
            char::REPLACEMENT_CHARACTER
        });
        self.at += if char.len_utf16() == 2 { 11 } else { 5 };
        char
    }

    /// Returns the number in the `uXXXX` that starts at `at`.
    fn parse_unit(&self, at: usize) -> Option<u16> {
        let digits = self.text.get(at + 1..at + 5)?;
        digits.bytes().all(|byte| byte.is_ascii_hexdigit()).then(|| u16::from_str_radix(digits, 16).ok())?
    }

    /// Reads a number, `true`, `false`, `null`, or a variant of these.
    fn parse_word(&mut self) -> Result<Value, ReaderMistake> {
        let is_part = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.' | b'_');
        let end = self.rest().bytes().position(|byte| !is_part(byte)).unwrap_or_else(|| self.rest().len());
        let word = &self.text[self.at..self.at + end];
        let value = match word {
            "null" => Value::Null,
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            _ if Digits::parse(word).is_some() => json::parse_number(word),
            _ => {
                let (value, said) = interpret_word(word).ok_or("a value should be here")?;
                self.note(said);
                value
            }
        };
        self.at += end;
        Ok(value)
    }

    fn rest(&self) -> &str {
        &self.text[self.at..]
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn skip_space(&mut self) {
        self.skip(b" \t\r\n");
    }

    fn skip(&mut self, bytes: &[u8]) {
        self.at += self.rest().bytes().take_while(|byte| bytes.contains(byte)).count();
    }

    fn note(&mut self, said: &'static str) {
        self.found += 1;
        if self.oddities.len() >= REPORTED_MAX || self.found > FOUND_MAX {
            return;
        }
        let part = |part: &SmolStr| {
            let name: String = part.chars().take(NAME_MAX).collect();
            format!("/{}", name.replace('~', "~0").replace('/', "~1"))
        };
        let oddity = Oddity { path: self.path.iter().map(part).collect(), said };
        if !self.oddities.contains(&oddity) {
            self.oddities.push(oddity);
        }
    }

    fn to_error(&self, what: ReaderMistake) -> JsonError {
        let before = &self.text[..self.at];
        let line = before.rsplit('\n').next().unwrap_or_default();
        let column = line.chars().count() + 1;
        JsonError::Unreadable { what, line: before.matches('\n').count() + 1, column }
    }
}

/// Interprets a word that is not valid JSON but has a clear meaning.
fn interpret_word(word: &str) -> Option<(Value, &'static str)> {
    let (sign, size) = word.split_at(usize::from(word.starts_with(['+', '-'])));
    if ["nan", "inf", "infinity"].contains(&&*size.to_ascii_lowercase()) {
        return Some((Value::Null, "is not a number (NaN or infinite); it was read as null"));
    }
    // Oracle writes `.5`, others `5.` or `+5`.
    let sign = if sign == "+" { "" } else { sign };
    let zero = if size.starts_with('.') { "0" } else { "" };
    let number = format!("{sign}{zero}{}", size.strip_suffix('.').unwrap_or(size));
    if Digits::parse(&number).is_some() {
        return Some((json::parse_number(&number), "is a number that is not written as in JSON"));
    }
    let is_padded = size.len() > 1 && size.bytes().all(|byte| byte.is_ascii_digit());
    is_padded.then(|| (Value::from(word), "is a number that begins with 0; it was read as text"))
}
