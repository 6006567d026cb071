//! Rewrites CSV files for spreadsheets that expect a decimal comma: those read `12.50` as text or as a date, and split rows at semicolons.

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::Response;
use futures::TryStreamExt as _;

/// The columns with numbers. A key may look like a number too, and stays as it is.
const NUMBERS: [&str; 3] = ["amount", "value", "before"];

/// Rewrites an answer if it is a CSV file. Each part of its body must consist of whole rows.
pub(super) fn use_decimal_comma(response: Response) -> Response {
    let kind = response.headers().get(header::CONTENT_TYPE);
    if !kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/csv")) {
        return response;
    }
    let (mut head, body) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    let mut sheet = CommaRewriter::default();
    let parts = body
        .into_data_stream()
        .map_ok(move |rows| Bytes::from(sheet.rewrite(&String::from_utf8_lossy(&rows))));
    Response::from_parts(head, Body::from_stream(parts))
}

/// A file that is being rewritten.
#[derive(Default)]
struct CommaRewriter {
    /// For each column, true if it has numbers.
    is_number: Vec<bool>,
    is_past_head: bool,
}

impl CommaRewriter {
    fn rewrite(&mut self, rows: &str) -> String {
        // The byte order mark makes Excel read UTF-8.
        let mut out = String::from(if self.is_past_head { "" } else { "\u{feff}" });
        let (mut start, mut column, mut is_quoted) = (0, 0, false);
        for (at, sign) in rows.match_indices(['"', ',', '\n']) {
            is_quoted ^= sign == "\"";
            if is_quoted || sign == "\"" {
                continue;
            }
            self.write_cell(&mut out, column, &rows[start..at]);
            start = at + 1;
            out.push(if sign == "," { ';' } else { '\n' });
            column = if sign == "," { column + 1 } else { 0 };
            self.is_past_head |= column == 0;
        }
        out + &rows[start..]
    }

    fn write_cell(&mut self, out: &mut String, column: usize, cell: &str) {
        if !self.is_past_head {
            self.is_number.push(NUMBERS.contains(&cell) || cell.trim_end_matches('"').ends_with(" (amount)"));
        }
        let is_number = cell.trim_start_matches('-').split_once('.').is_some_and(|(whole, fraction)| {
            [whole, fraction]
                .iter()
                .all(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()))
        });
        if is_number && self.is_number.get(column) == Some(&true) {
            out.push_str(&cell.replace('.', ","));
        } else if cell.contains(';') && !cell.starts_with('"') {
            out.extend(["\"", cell, "\""]);
        } else {
            out.push_str(cell);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_get_a_comma_and_text_stays_in_its_cell() {
        let mut sheet = CommaRewriter::default();
        assert_eq!(
            sheet.rewrite("key,why,amount\n1.10,a;=1+1,-5.00\n"),
            "\u{feff}key;why;amount\n1.10;\"a;=1+1\";-5,00\n"
        );
        assert_eq!(
            sheet.rewrite("A,\"b, \"\"c\"\"\nd\",1200\nB,,1.2.3\n"),
            "A;\"b, \"\"c\"\"\nd\";1200\nB;;1.2.3\n"
        );
    }
}
