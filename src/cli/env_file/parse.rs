//! Parses a `.env` file.
//!
//! The crate dotenvy replaces `$word` within a secret by nothing, and its errors show the line instead of its number.

/// An assignment, or the reason why a line is none. A reason has no part of the line, which may be a secret.
type ParsedLine = Result<(String, String), &'static str>;

/// Returns the assignments of a file, each with its line from 1. A bad line does not affect those after it.
pub(super) fn parse_lines(text: &str) -> Vec<(usize, ParsedLine)> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let (mut rest, mut number, mut lines) = (text.as_str(), 1, Vec::new());
    while !rest.is_empty() {
        rest = rest.trim_start_matches('\u{feff}');
        let (line, mut after) = split_line(rest);
        if !is_comment(line) {
            let parsed = parse_assignment(rest).map(|(name, value, next)| {
                after = next;
                (name.to_owned(), value)
            });
            lines.push((number, parsed));
        }
        number += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    lines
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// Returns true for a comment or a blank line.
fn is_comment(line: &str) -> bool {
    line.trim_start().chars().next().is_none_or(|first| first == '#')
}

/// Parses the assignment at the beginning of `text`. Returns name, value and the lines after it.
fn parse_assignment(text: &str) -> Result<(&str, String, &str), &'static str> {
    let (line, after) = split_line(text);
    let (head, written) = line.split_once('=').ok_or("it has no `=`; write `NAME=value`")?;
    let name = match head.split_whitespace().collect::<Vec<_>>()[..] {
        [name] | ["export", name]
            if name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') =>
        {
            name
        }
        _ => return Err("it does not begin with a name; use only letters, digits and `_` before the `=`"),
    };
    let start = written.trim_start();
    let (value, after) = match start.chars().next() {
        Some(quote @ ('"' | '\'')) => parse_quoted(&text[line.len() - start.len() + 1..], quote)?,
        Some('“' | '”' | '„' | '‘' | '’') => {
            return Err("it has typographic quotes; write ' instead");
        }
        _ => {
            let mut marks = written.match_indices('#').map(|(at, _)| &written[..at]);
            (marks.find(|before| before.ends_with([' ', '\t'])).unwrap_or(written).trim().to_owned(), after)
        }
    };
    if value.contains(['\u{fffd}', '\0']) {
        return Err("it is not UTF-8; save the file as UTF-8");
    }
    if !start.starts_with('\'') && value.split_once("${").is_some_and(|(_, rest)| rest.contains('}')) {
        return Err(
            "`${…}` is not replaced; write the value out, or put it in single quotes if it is meant as it is",
        );
    }
    Ok((name, value, after))
}

/// Parses a value after its opening quote. Returns it and the lines after it.
fn parse_quoted(text: &str, quote: char) -> Result<(String, &str), &'static str> {
    let (mut letters, mut value) = (text.chars(), String::new());
    while let Some(letter) = letters.next() {
        if letter == quote {
            let (tail, after) = split_line(letters.as_str());
            if is_comment(tail) {
                return Ok((value, after));
            }
            break;
        }
        if letter == '\\' && quote == '"' && letters.as_str().starts_with(['n', '"', '\\', '$']) {
            value.extend(letters.next().map(|next| if next == 'n' { '\n' } else { next }));
        } else {
            value.push(letter);
        }
    }
    Err("the value does not end with its closing quote; close it, or use the other kind of quotes around it")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_arrives_as_it_is_meant() {
        for (text, value) in [
            ("\u{feff}A=x\r\n", "x"),
            ("  export\tA = two words  # note", "two words"),
            ("A=pa$$w0rd$HOME#1\\n==", "pa$$w0rd$HOME#1\\n=="),
            ("A=#x", "#x"),
            ("A= # to do", ""),
            ("A=it's", "it's"),
            (r#"A=' ${B} # \n" ' # note"#, r#" ${B} # \n" "#),
            (r#"A="$b \$ \"\\ \d\n""#, "$b $ \"\\ \\d\n"),
            ("A=\"one\r\ntwo==\r\n\"\r\n# end", "one\ntwo==\n"),
        ] {
            assert_eq!(parse_lines(text), [(1, Ok(("A".to_owned(), value.to_owned())))], "{text}");
        }
    }

    #[test]
    fn a_bad_line_has_its_number_and_costs_no_other() {
        for bad in ["secret", "A: b=c", "=x", "A=\"open", "A='it's'", "A=“x”", "A=${B}/x", "A=\u{fffd}"] {
            let lines = parse_lines(&format!("# note\nK='a\nb'\n\n{bad}\nZ=\"z\""));
            let lines: Vec<_> = lines.iter().map(|(number, line)| (*number, line.is_ok())).collect();
            assert_eq!(lines, [(2, true), (5, false), (6, true)], "{bad}");
        }
    }
}
