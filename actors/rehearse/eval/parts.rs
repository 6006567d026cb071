//! Splits the text of an expression into its parts. The compiler's tree has no positions, and people want to see what they wrote.
//!
//! Each part is compiled and evaluated by itself, so a wrong cut can lose a part, but cannot show a wrong value.

use std::ops::Range;

use syncline_expr::SOURCE_BYTES_MAX;

/// The operators, those that bind least first.
const LEVELS: [&[&str]; 6] = [
    &[",", "?", ":"],
    &["||"],
    &["&&"],
    &["==", "!=", "<=", ">=", "<", ">", " in "],
    &["+", "-"],
    &["*", "/", "%"],
];

/// Maximum depth to which parts are split.
const DEPTH_MAX: usize = 24;

/// Maximum number of parts that are listed.
const LISTED_MAX: usize = 200;

/// Returns the distinct parts of an expression, each after its own parts, without the whole.
pub(super) fn list_parts(source: &str) -> Vec<&str> {
    if source.len() > SOURCE_BYTES_MAX {
        return Vec::new();
    }
    let mut splitter = PartSplitter { source, code: blank_texts(source), parts: Vec::new() };
    splitter.split(0..source.len(), 0);
    let whole = splitter.trim(0..source.len());
    splitter.parts.retain(|part| **part != source[whole.clone()]);
    splitter.parts
}

/// Replaces the name of each called function for which `find` returns another.
pub(super) fn replace_calls<'n>(
    source: &str,
    find: impl Fn(&str) -> Result<Option<&'n str>, String>,
) -> Result<String, String> {
    let (code, mut replaced, mut done) = (blank_texts(source), String::new(), 0);
    for open in (0..code.len()).filter(|at| code[*at] == b'(') {
        let start = open - code[..open].iter().rev().take_while(|byte| is_in_name(**byte)).count();
        if start < open
            && !code[..start].trim_ascii_end().ends_with(b".")
            && let Some(name) = find(&source[start..open])?
        {
            replaced.extend([&source[done..start], name]);
            done = open;
        }
    }
    Ok(replaced + &source[done..])
}

fn is_in_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// Returns the bytes of an expression with `'` for each of a quoted text, and a space for each of a comment or of white space.
fn blank_texts(source: &str) -> Vec<u8> {
    let (bytes, mut code) = (source.as_bytes(), Vec::with_capacity(source.len()));
    while let Some(&byte) = bytes.get(code.len()) {
        let rest = &bytes[code.len()..];
        let (fill, length) = match byte {
            b'\'' | b'"' | b'`' => (b'\'', measure_text(rest, matches!(code.last(), Some(b'r' | b'R')))),
            b'/' if rest.starts_with(b"//") => (b' ', rest.iter().take_while(|byte| **byte != b'\n').count()),
            _ if byte.is_ascii_whitespace() => (b' ', 1),
            _ => (byte, 1),
        };
        code.resize(code.len() + length, fill);
    }
    code
}

/// Returns the length of the quoted text with which `rest` begins.
fn measure_text(rest: &[u8], is_raw: bool) -> usize {
    let quote = &rest[..if rest.starts_with(&[rest[0]; 3]) { 3 } else { 1 }];
    let mut at = quote.len();
    while at < rest.len() && !rest[at..].starts_with(quote) {
        at += if rest[at] == b'\\' && !is_raw { 2 } else { 1 };
    }
    rest.len().min(at + quote.len())
}

struct PartSplitter<'s> {
    source: &'s str,
    code: Vec<u8>,
    parts: Vec<&'s str>,
}

impl PartSplitter<'_> {
    fn split(&mut self, range: Range<usize>, depth: usize) {
        let range = self.trim(range);
        if range.is_empty() || depth > DEPTH_MAX {
            return;
        }
        let outer = self.list_outer(range.clone());
        let mut cuts = LEVELS.iter().map(|operators| self.find_operators(&range, &outer, operators));
        if let Some(cuts) = cuts.find(|cuts| !cuts.is_empty()) {
            let mut start = range.start;
            for cut in cuts.into_iter().chain(std::iter::once(range.end..range.end)) {
                self.split(start..cut.start.max(start), depth + 1);
                start = cut.end;
            }
        } else if matches!(self.code[range.start], b'!' | b'-') {
            self.split(range.start + 1..range.end, depth + 1);
        } else {
            self.split_chain(range.start, &outer, depth);
        }
        self.add(range);
    }

    /// Splits a value with its members, items and calls, such as `a.b[0].f(c)`.
    fn split_chain(&mut self, start: usize, outer: &[usize], depth: usize) {
        for (index, &at) in outer.iter().enumerate() {
            if matches!(self.code[at], b'.' | b'[') {
                self.add(self.trim(start..at));
            }
            if let (b'(' | b'[' | b'{', Some(&close)) = (self.code[at], outer.get(index + 1))
                && !self.binds_name(at, close)
            {
                self.split(at + 1..close, depth + 1);
            }
        }
    }

    /// Returns true for the arguments of a call like `list.map(item, …)`, whose variable may hide another of its name.
    fn binds_name(&self, open: usize, close: usize) -> bool {
        let before = self.code[..open].iter().rev().find(|byte| !is_in_name(**byte) && **byte != b' ');
        let after = self.code[open + 1..close].iter().find(|byte| !is_in_name(**byte) && **byte != b' ');
        self.code[open] == b'(' && before == Some(&b'.') && after == Some(&b',')
    }

    /// Returns the positions that are in no brackets, including those of the outermost brackets.
    fn list_outer(&self, range: Range<usize>) -> Vec<usize> {
        let mut depth = 0_usize;
        let is_outer = |at: &usize| {
            depth = depth.saturating_sub(usize::from(matches!(self.code[*at], b')' | b']' | b'}')));
            let is_outer = depth == 0;
            depth += usize::from(matches!(self.code[*at], b'(' | b'[' | b'{'));
            is_outer
        };
        range.filter(is_outer).collect()
    }

    fn find_operators(&self, range: &Range<usize>, outer: &[usize], operators: &[&str]) -> Vec<Range<usize>> {
        // A sign, and the `?` of `a.?b`, follow no operand.
        let follows_operand = |at: usize| {
            let last = self.code[range.start..at].trim_ascii_end().last();
            last.is_some_and(|last| is_in_name(*last) || b")]}'".contains(last))
        };
        let find = |at: &usize| {
            let found =
                operators.iter().find(|operator| self.code[*at..range.end].starts_with(operator.as_bytes()));
            found.filter(|_| follows_operand(*at)).map(|operator| *at..at + operator.len())
        };
        outer.iter().filter_map(find).collect()
    }

    fn trim(&self, range: Range<usize>) -> Range<usize> {
        let code = &self.code[range.clone()];
        let start = range.end - code.trim_ascii_start().len();
        start..start + code.trim_ascii().len()
    }

    fn add(&mut self, range: Range<usize>) {
        let Some(part) = self.source.get(range).filter(|part| !part.is_empty()) else { return };
        let inner = part.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')).map_or(part, str::trim);
        if self.parts.len() < LISTED_MAX && !self.parts.contains(&inner) && !self.parts.contains(&part) {
            self.parts.push(part);
        }
    }
}
