//! Parses YAML text into nodes, using saphyr's event stream, without YAML's pitfalls.
//!
//! A syntax error stops the parser, because nothing after it can be trusted. Any other mistake is collected and parsing continues, so that
//! all of them are reported at once.

mod explain;

use std::collections::BTreeMap;
use std::sync::Arc;

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, Span, StrInput, Tag};

use self::explain::{ALIAS, ALIAS_FIX, explain};
use super::{Place, Problem, YamlKey, YamlKind, YamlNode, path_of_key, quote};

/// Maximum nesting depth of lists and maps.
pub const DEPTH_MAX: usize = 64;

const TOO_DEEP: &str = "lists and maps are nested more than 64 levels deep";
const TOO_DEEP_FIX: &str = "make the document flatter";

/// Maximum size of a document, in bytes: 1 MiB.
pub const SIZE_MAX: usize = 1024 * 1024;

/// Maximum length of a key, in bytes. Keeps paths in messages short; the longest in public descriptions of APIs has about 300.
const KEY_MAX: usize = 512;

/// Maximum number of problems reported for one document; the rest is then not checked.
const PROBLEMS_MAX: usize = 100;

/// Parses one YAML document of at most [`SIZE_MAX`] bytes.
///
/// # Errors
/// The first mistake in the file. [`Reader::read`](super::Reader::read) reports all of them.
pub fn parse(file: &str, text: &str) -> Result<YamlNode, Problem> {
    parse_up_to(file, text, SIZE_MAX)
}

/// Parses one YAML document of at most `bytes_max` bytes, e.g. the description of an API.
///
/// # Errors
/// The first mistake in the file.
pub fn parse_up_to(file: &str, text: &str, bytes_max: usize) -> Result<YamlNode, Problem> {
    let (node, problems) = read_up_to(file, text, bytes_max);
    match (node, problems.into_iter().min_by(|a, b| a.place.cmp(&b.place))) {
        (Some(node), None) => Ok(node),
        (_, Some(problem)) => Err(problem),
        (None, None) => unreachable!("a document is withheld only for a problem"),
    }
}

/// Parses one YAML document and collects all mistakes. Returns a node if the rest can still be checked.
pub(super) fn read(file: &str, text: &str) -> (Option<YamlNode>, Vec<Problem>) {
    read_up_to(file, text, SIZE_MAX)
}

fn read_up_to(file: &str, text: &str, bytes_max: usize) -> (Option<YamlNode>, Vec<Problem>) {
    let file: Arc<str> = file.into();
    if let Some(problem) = check_text(&file, text, bytes_max) {
        return (None, vec![problem]);
    }
    let mut builder = YamlBuilder {
        file,
        text,
        events: Parser::new_from_str(text),
        path: Vec::new(),
        problems: Vec::new(),
        spoiled: false,
    };
    let node = builder.parse_document().ok().filter(|_| !builder.spoiled);
    (node, builder.problems)
}

/// Checks for reasons not to parse a text at all: its size, or forbidden control characters.
fn check_text(file: &Arc<str>, text: &str, bytes_max: usize) -> Option<Problem> {
    if text.len() > bytes_max {
        let message = format!("the file has {} bytes, more than {bytes_max}", text.len());
        return Some(
            Problem::error(Place::start_of(file), "", message)
                .fix("split it into several files, one per document"),
        );
    }
    let mut place = Place::start_of(file);
    let mut before = '\0';
    for c in text.strip_prefix('\u{feff}').unwrap_or(text).chars() {
        match c {
            '\n' if before == '\r' => {}
            '\r' | '\n' => place = Place { line: place.line + 1, column: 1, ..place },
            c if c == '\t' || c == '\u{85}' || !c.is_control() => place.column += 1,
            c => {
                let message = format!("a file cannot contain the control character U+{:04X}", u32::from(c));
                let fix = format!(
                    r#"remove it, or write it as an escape in double quotes: "\x{:02x}""#,
                    u32::from(c)
                );
                return Some(Problem::error(place, "", message).fix(fix));
            }
        }
        before = c;
    }
    None
}

/// A signal that parsing cannot continue; the problem has been reported.
struct ParseAbort;

struct YamlBuilder<'t> {
    file: Arc<str>,
    text: &'t str,
    events: Parser<'t, StrInput<'t>>,
    /// The current path, for messages.
    path: Vec<PathSegment>,
    problems: Vec<Problem>,
    /// True if a rejected part leaves a value unknown. Checking the rest would then report mistakes that nobody made.
    spoiled: bool,
}

enum PathSegment {
    Key(String),
    Index(usize),
}

impl<'t> YamlBuilder<'t> {
    fn parse_document(&mut self) -> Result<YamlNode, ParseAbort> {
        let empty = YamlNode { place: Place::start_of(&self.file), kind: YamlKind::Null };
        loop {
            match self.next()? {
                (Event::StreamEnd, _) => return Ok(empty),
                (Event::DocumentStart(_), _) => break,
                _ => {}
            }
        }
        let (event, span) = self.next()?;
        let root = self.parse_node(event, span, &empty.place)?;
        loop {
            match self.next()? {
                (Event::StreamEnd, _) => return Ok(root),
                (Event::DocumentStart(_), span) => {
                    self.note(
                        span.start,
                        "a second document begins here",
                        "put each document in a file of its own",
                    )?;
                    return Ok(root);
                }
                _ => {}
            }
        }
    }

    /// Reads the node that starts with `event`. An omitted value gets the position of `owner`, because its own is somewhere behind it.
    fn parse_node(&mut self, event: Event<'t>, span: Span, owner: &Place) -> Result<YamlNode, ParseAbort> {
        let place = self.place(span.start);
        if self.path.len() > DEPTH_MAX {
            self.note(span.start, TOO_DEEP, TOO_DEEP_FIX)?;
            return Err(ParseAbort);
        }
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                self.reject_anchor_and_tag(anchor, tag.as_deref(), span)?;
                let left_out = text.is_empty() && style == ScalarStyle::Plain;
                let place = if left_out { owner.clone() } else { place };
                Ok(YamlNode { place, kind: parse_scalar(&text, style) })
            }
            Event::SequenceStart(anchor, tag) => {
                self.reject_anchor_and_tag(anchor, tag.as_deref(), span)?;
                Ok(YamlNode { kind: YamlKind::List(self.parse_list(&place)?), place })
            }
            Event::MappingStart(anchor, tag) => {
                self.reject_anchor_and_tag(anchor, tag.as_deref(), span)?;
                Ok(YamlNode { kind: YamlKind::Map(self.parse_map()?), place })
            }
            Event::Alias(_) => {
                self.spoiled = true;
                self.note(span.start, ALIAS, ALIAS_FIX)?;
                Ok(YamlNode { place, kind: YamlKind::Null })
            }
            _ => unreachable!("the parser sends a node where a node must stand"),
        }
    }

    fn parse_list(&mut self, owner: &Place) -> Result<Vec<YamlNode>, ParseAbort> {
        let mut items = Vec::new();
        loop {
            let (event, span) = self.next()?;
            if event == Event::SequenceEnd {
                return Ok(items);
            }
            self.path.push(PathSegment::Index(items.len()));
            // The parser marks an omitted item (`-`) right after its dash, and rejects `[a,,b]`.
            let place = if span.is_empty() { self.place(span.start) } else { owner.clone() };
            items.push(self.parse_node(event, span, &place)?);
            self.path.pop();
        }
    }

    fn parse_map(&mut self) -> Result<Vec<(YamlKey, YamlNode)>, ParseAbort> {
        let mut entries = Vec::new();
        let mut lines: BTreeMap<String, u32> = BTreeMap::new();
        loop {
            let (event, span) = self.next()?;
            if event == Event::MappingEnd {
                return Ok(entries);
            }
            let key = self.parse_key(event, span)?;
            self.path.push(PathSegment::Key(key.text.clone()));
            let keep = self.check_key(&key, span, lines.get(&key.text).copied())?;
            let (event, value_span) = self.next()?;
            let value = self.parse_node(event, value_span, &key.place)?;
            self.path.pop();
            if keep {
                lines.insert(key.text.clone(), key.place.line);
                entries.push((key, value));
            }
        }
    }

    fn parse_key(&mut self, event: Event<'t>, span: Span) -> Result<YamlKey, ParseAbort> {
        let place = self.place(span.start);
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                self.reject_anchor_and_tag(anchor, tag.as_deref(), span)?;
                if text.is_empty() && style == ScalarStyle::Plain {
                    self.spoiled = true;
                    self.note(
                        span.start,
                        "a `:` has no key before it",
                        "write the key, or put the text in quotes",
                    )?;
                }
                // In braces, an entry without `: ` is a key without a value: `{a:1}` contains only the key `a:1`.
                if style == ScalarStyle::Plain && text.contains(':') {
                    let message = format!("the key {} holds a `:`", quote(&text));
                    self.note(span.start, message, "put a space after the `:`, or the key in quotes")?;
                }
                Ok(YamlKey { text: text.into_owned(), place })
            }
            other => {
                self.spoiled = true;
                let fix = "a key is text; `{` and `[` at the beginning of text need quotes around it";
                self.note(span.start, "a list or map cannot be a key", fix)?;
                self.parse_node(other, span, &place)?;
                Ok(YamlKey { text: String::new(), place })
            }
        }
    }

    /// Returns true if the entry of `key` is kept. `first` is the line of an earlier entry with the same key.
    fn check_key(&mut self, key: &YamlKey, span: Span, first: Option<u32>) -> Result<bool, ParseAbort> {
        if key.text == "<<" {
            let fix = "write the merged keys out; sharing hides what a reader of this place must know";
            self.note(span.start, "merge keys (`<<`) are not supported", fix)?;
            return Ok(false);
        }
        if key.text.len() > KEY_MAX {
            self.spoiled = true;
            let message = format!("a key has {} bytes, more than {KEY_MAX}", key.text.len());
            self.note(span.start, message, "use a shorter key")?;
        }
        if let Some(first) = first {
            let message =
                format!("the key {} is given again; the first is in line {first}", quote(&key.text));
            self.note(span.start, message, "keep one of the two")?;
            return Ok(false);
        }
        Ok(true)
    }

    fn reject_anchor_and_tag(
        &mut self,
        anchor: usize,
        tag: Option<&Tag>,
        span: Span,
    ) -> Result<(), ParseAbort> {
        if anchor != 0 {
            let fix = "remove the anchor; text that begins with `&` needs quotes";
            self.note(span.start, "anchors (`&name`) are not supported", fix)?;
        }
        if let Some(tag) = tag {
            self.spoiled = true;
            let message = format!("the tag {} is not supported", quote(&tag.to_string()));
            self.note(span.start, message, "remove it; text that begins with `!` needs quotes")?;
        }
        Ok(())
    }

    fn next(&mut self) -> Result<(Event<'t>, Span), ParseAbort> {
        match self.events.next_event() {
            Some(Ok(found)) => Ok(found),
            Some(Err(error)) => {
                let place = self.place(*error.marker());
                let (message, fix) = explain(&error, self.text);
                self.problems.push(Problem::error(place, format_path(&self.path), message).fix(fix));
                Err(ParseAbort)
            }
            None => unreachable!("the stream's end is not read past"),
        }
    }

    fn place(&self, at: Marker) -> Place {
        let number = |n: usize| u32::try_from(n).expect("a document has at most SIZE_MAX characters");
        Place { file: self.file.clone(), line: number(at.line()), column: number(at.col() + 1) }
    }

    fn note(
        &mut self,
        at: Marker,
        message: impl Into<String>,
        fix: impl Into<String>,
    ) -> Result<(), ParseAbort> {
        self.problems.push(Problem::error(self.place(at), format_path(&self.path), message).fix(fix));
        if self.problems.len() < PROBLEMS_MAX { Ok(()) } else { Err(ParseAbort) }
    }
}

fn format_path(path: &[PathSegment]) -> String {
    path.iter().fold(String::new(), |path, segment| match segment {
        PathSegment::Key(key) => path_of_key(&path, key),
        PathSegment::Index(index) => format!("{path}[{index}]"),
    })
}

fn parse_scalar(text: &str, style: ScalarStyle) -> YamlKind {
    if style != ScalarStyle::Plain {
        return YamlKind::Text(text.to_owned());
    }
    match text {
        "" | "~" | "null" | "Null" | "NULL" => YamlKind::Null,
        "true" | "True" | "TRUE" => YamlKind::Bool(true),
        "false" | "False" | "FALSE" => YamlKind::Bool(false),
        text if is_json_number(text) => YamlKind::Number(text.to_owned()),
        text => YamlKind::Text(text.to_owned()),
    }
}

/// Checks the number syntax of RFC 8259, section 6. `007` is not a number there, which is right for ids.
fn is_json_number(text: &str) -> bool {
    fn skip_digits(text: &str) -> Option<&str> {
        let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
        (rest.len() < text.len()).then_some(rest)
    }
    fn skip_number(text: &str) -> Option<&str> {
        let text = text.strip_prefix('-').unwrap_or(text);
        let mut rest = text.strip_prefix('0').or_else(|| skip_digits(text))?;
        if let Some(fraction) = rest.strip_prefix('.') {
            rest = skip_digits(fraction)?;
        }
        if let Some(exponent) = rest.strip_prefix(['e', 'E']) {
            rest = skip_digits(exponent.strip_prefix(['+', '-']).unwrap_or(exponent))?;
        }
        Some(rest)
    }
    skip_number(text) == Some("")
}

#[cfg(test)]
mod tests;
