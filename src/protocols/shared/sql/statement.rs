//! Finds the named parameters (`:sku`) in a statement, and replaces them by the placeholders of its database.

use std::collections::BTreeMap;
use std::ops::Range;

use serde_json::value::RawValue;

use super::SqlDialect;

/// The values of parameters by name, as JSON. A name that is missing has the value null.
pub(crate) type SqlParameters = BTreeMap<String, Box<RawValue>>;

/// One use of a parameter in a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ParameterUse<'s> {
    /// Its name; empty for a placeholder without one (`?`, `$1`).
    pub(crate) name: &'s str,
    /// Its bytes in the statement.
    pub(crate) range: Range<usize>,
}

/// Returns the JSON text of a parameter.
pub(crate) fn get_json<'p>(parameters: &'p SqlParameters, name: &str) -> &'p str {
    parameters.get(name).map_or("null", |value| value.get())
}

/// Returns the parameters of `sql` in order. Texts, quoted names, comments and casts (`::`) have none.
pub(crate) fn find_parameters(sql: &str, dialect: SqlDialect) -> Vec<ParameterUse<'_>> {
    let (bytes, is_mysql) = (sql.as_bytes(), dialect == SqlDialect::MySql);
    let mut found = Vec::new();
    let mut at = 0;
    while at < bytes.len() {
        let rest = &bytes[at..];
        let follows_word = at > 0 && is_word(bytes[at - 1]);
        at += match rest {
            [b'\'' | b'"', ..] if is_mysql => measure_quoted(rest, true),
            [b'e' | b'E', b'\'', ..] if !follows_word => 1 + measure_quoted(&rest[1..], true),
            [b'\'' | b'"' | b'`', ..] => measure_quoted(rest, false),
            [b'-', b'-', next, ..] if !is_mysql || next.is_ascii_whitespace() => measure_until(rest, b"\n"),
            [b'#', ..] if is_mysql => measure_until(rest, b"\n"),
            [b'/', b'*', ..] => measure_comment(rest, !is_mysql),
            [b':', b':', ..] => 2,
            // After a word or a number it is a slice of an array: `list[1:n]`.
            [b':', first, ..] if !follows_word && (first.is_ascii_alphabetic() || *first == b'_') => {
                let end = at + 1 + measure_word(&rest[1..]);
                found.push(ParameterUse { name: &sql[at + 1..end], range: at..end });
                end - at
            }
            [b'?', ..] if is_mysql => {
                found.push(ParameterUse { name: "", range: at..at + 1 });
                1
            }
            [b'$', b'0'..=b'9', ..] if !is_mysql && !follows_word => {
                found.push(ParameterUse { name: "", range: at..at + 2 });
                2
            }
            [b'$', ..] if !is_mysql && !follows_word => measure_dollar_quoted(rest),
            _ => 1,
        };
    }
    found
}

/// Returns `sql` with each of its parameters replaced by what `write` returns for it.
pub(crate) fn replace_parameters(
    sql: &str,
    uses: &[ParameterUse<'_>],
    mut write: impl FnMut(&ParameterUse<'_>) -> String,
) -> String {
    let mut text = String::with_capacity(sql.len());
    let mut from = 0;
    for parameter in uses {
        text.push_str(&sql[from..parameter.range.start]);
        text.push_str(&write(parameter));
        from = parameter.range.end;
    }
    text + &sql[from..]
}

fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii()
}

fn measure_word(bytes: &[u8]) -> usize {
    bytes.iter().take_while(|byte| is_word(**byte)).count()
}

/// Returns the length of `bytes` up to and with `end`.
fn measure_until(bytes: &[u8], end: &[u8]) -> usize {
    bytes.windows(end.len()).position(|window| window == end).map_or(bytes.len(), |at| at + end.len())
}

/// Returns the length of the quoted text at the start of `bytes`.
fn measure_quoted(bytes: &[u8], has_escapes: bool) -> usize {
    let quote = bytes[0];
    let mut at = 1;
    while at < bytes.len() {
        match bytes[at] {
            b'\\' if has_escapes => at += 2,
            byte if byte == quote && bytes.get(at + 1) == Some(&quote) => at += 2,
            byte if byte == quote => return at + 1,
            _ => at += 1,
        }
    }
    bytes.len()
}

fn measure_comment(bytes: &[u8], can_nest: bool) -> usize {
    let (mut at, mut depth) = (2, 1_usize);
    while depth > 0 && at < bytes.len() {
        (at, depth) = match &bytes[at..] {
            [b'*', b'/', ..] => (at + 2, depth - 1),
            [b'/', b'*', ..] if can_nest => (at + 2, depth + 1),
            _ => (at + 1, depth),
        };
    }
    at
}

/// Returns the length of `$tag$…$tag$` at the start of `bytes`, or 1 if there is none.
fn measure_dollar_quoted(bytes: &[u8]) -> usize {
    let length = measure_word(&bytes[1..]) + 2;
    match bytes.get(..length) {
        Some(tag) if tag.ends_with(b"$") => length + measure_until(&bytes[length..], tag),
        _ => 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_names(sql: &str, dialect: SqlDialect) -> Vec<&str> {
        find_parameters(sql, dialect).into_iter().map(|found| found.name).collect()
    }

    #[test]
    fn texts_comments_and_casts_have_no_parameters() {
        let sql = r#"SELECT :a::text, ':x', 'it''s :x', E'\' :x', '\', ":x", $f$ :x $f$, l[1:n], j ? 'ü' /* /* :x */ :x */ -- :x
                     FROM t WHERE b=:b AND c IN (:a,:c_1)"#;
        assert_eq!(find_names(sql, SqlDialect::Postgres), ["a", "b", "a", "c_1"]);
        let sql = "SELECT '\\' :x', `:x`, \":x\", @v := 1--:a /* /* */ :b # :x\n, ?";
        assert_eq!(find_names(sql, SqlDialect::MySql), ["a", "b", ""]);
    }

    #[test]
    fn a_statement_may_end_anywhere() {
        let sql = "SELECT :ä, E'a\\'', $q$ $q$, /* ü */ $1, \"a\"\"\" -- x";
        for end in (0..=sql.len()).filter(|end| sql.is_char_boundary(*end)) {
            for dialect in [SqlDialect::Postgres, SqlDialect::MySql] {
                let uses = find_parameters(&sql[..end], dialect);
                let same =
                    replace_parameters(&sql[..end], &uses, |found| sql[found.range.clone()].to_owned());
                assert_eq!(same, sql[..end]);
            }
        }
    }
}
