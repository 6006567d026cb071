//! The rows of a file, CSV or NDJSON, and their conversion to data by the names of the columns.

use std::collections::BTreeSet;

use bytes::Bytes;
use syncline_model::document::rows::describe_spoiled;
pub use syncline_model::document::rows::{FilePosition, ROW_MAX, Row, RowFormat, RowSplitter, UnclosedQuote};
pub(super) use syncline_model::document::rows::{count, parse_delimiter};
use syncline_model::value::{SmolStr, Value};

use super::Dialect;

/// Maximum size of a column's name, and of all names, in bytes. The data of each row repeat them.
const NAME_MAX: usize = 512;
const NAMES_MAX: usize = 64 << 10;

/// The fix for a row that does not fit the column names.
const ROW_FIX: &str =
    "correct the row, or declare `skip` in the format if lines come before the column names";

/// The header of a CSV file: the names of its columns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Header {
    names: Vec<SmolStr>,
    /// The number of columns, with the unnamed ones that spreadsheets leave at the end.
    width: usize,
    /// The columns whose numbers have a decimal comma.
    comma_numbers: BTreeSet<usize>,
    /// The columns that nobody reads, so that their cells may be spoiled.
    unread: BTreeSet<usize>,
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
        Ok(Self { names, width, comma_numbers: BTreeSet::new(), unread: BTreeSet::new() })
    }

    /// Returns the names of the columns.
    pub fn names(&self) -> &[SmolStr] {
        &self.names
    }

    /// Gives a column the name in `wanted` from which it differs only in letter case, spaces, `_` or `-`, unless that is ambiguous.
    pub fn adopt_names(&mut self, wanted: &BTreeSet<String>) {
        for name in wanted {
            let plain = simplify_name(name);
            let mut alike = self.names.iter_mut().filter(|own| simplify_name(own) == plain);
            if let (Some(own), None) = (alike.next(), alike.next())
                && !wanted.contains(own.as_str())
            {
                *own = name.into();
            }
        }
    }

    /// Says that no other columns than `wanted` are read.
    pub fn limit_to(&mut self, wanted: &BTreeSet<String>) {
        self.unread =
            (0..self.names.len()).filter(|place| !wanted.contains(self.names[*place].as_str())).collect();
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
            if let Some(why) = describe_spoiled(name, cell).filter(|_| !self.unread.contains(&place)) {
                return Err(why);
            }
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

/// Returns the name of a column without what people type differently: letter case, spaces, `_` and `-`.
pub fn simplify_name(name: &str) -> String {
    let letters = name.chars().filter(|letter| !letter.is_whitespace() && !matches!(letter, '_' | '-'));
    letters.flat_map(char::to_lowercase).collect()
}

/// Returns true for a row that begins with a word such as `Total`, and otherwise has only numbers and empty cells.
pub fn is_totals(row: &Row) -> bool {
    const LABELS: [&str; 8] =
        ["total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt"];
    let is_label =
        |cell: &str| LABELS.iter().any(|label| cell.trim_end_matches(':').eq_ignore_ascii_case(label));
    let is_number =
        |cell: &str| !cell.trim_matches('-').contains(|c: char| c.is_alphabetic() || matches!(c, '-' | '/'));
    let mut cells =
        row.cells.iter().filter_map(|cell| cell.as_deref()).map(str::trim).filter(|cell| !cell.is_empty());
    cells.next().is_some_and(is_label) && cells.all(is_number)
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const COMMA: RowFormat = RowFormat::Csv { delimiter: b',' };

    fn read_all(format: RowFormat, parts: &[&[u8]]) -> Vec<Row> {
        let mut rows = RowSplitter::new(format, 1);
        rows.push(&parts.concat());
        rows.end();
        std::iter::from_fn(|| rows.next_row().expect("short rows")).collect()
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
    fn a_column_takes_the_wanted_spelling_unless_that_is_ambiguous() {
        let row = read_all(COMMA, &[b"Text,Order No,id,ID,Qty,QTY,other"]).remove(0);
        let mut header = Header::read(&row).expect("a header");
        header.adopt_names(&["text", "order_no", "id", "qty"].map(str::to_owned).into());
        assert_eq!(header.names(), ["text", "order_no", "id", "ID", "Qty", "QTY", "other"]);
    }

    proptest! {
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
