//! Fits the rows of a file to the declared columns of its table.

use std::collections::BTreeMap;

use super::column::{CellFault, CellType, TypedColumn, is_whole_number};
use crate::document::suggest::suggest;
use smol_str::SmolStr;

/// A problem in one row of a file.
pub(super) struct RowFinding {
    pub(super) is_error: bool,
    /// The position of the cell in the row, from 0.
    pub(super) position: usize,
    /// The name of its column; empty if the whole row is meant.
    pub(super) column: String,
    pub(super) fault: CellFault,
}

impl RowFinding {
    fn new(is_error: bool, position: usize, message: String, fix: String) -> Self {
        Self { is_error, position, column: String::new(), fault: CellFault { message, fix } }
    }
}

/// The first row that had a key.
struct KeyedRow {
    line: u64,
    /// The key as the file spells it.
    written: Vec<String>,
    cells: Vec<String>,
}

/// The columns of a typed table: the declared ones in their order, then the file's others as text.
pub(super) struct ColumnLayout {
    /// Each column, with its position in the file.
    columns: Vec<(TypedColumn, Option<usize>)>,
    /// The number of leading columns that have several spellings for one value. Rows are compared by them.
    key_width: usize,
    seen: BTreeMap<Vec<String>, KeyedRow>,
}

impl ColumnLayout {
    /// Finds the declared columns among the names in a file's first row.
    pub(super) fn find(declared: &[TypedColumn], names: &[SmolStr], findings: &mut Vec<RowFinding>) -> Self {
        let folded: Vec<String> = names.iter().map(|name| fold_name(name)).collect();
        let is_declared = |at: &usize| declared.iter().any(|column| fold_name(&column.name) == folded[*at]);
        let others: Vec<usize> = (0..names.len()).filter(|at| !is_declared(at)).collect();
        let mut columns = Vec::new();
        for column in declared {
            let (name, wanted) = (&column.name, fold_name(&column.name));
            let mut positions = (0..names.len()).filter(|at| folded[*at] == wanted);
            let position = positions.next();
            if let Some(second) = positions.next() {
                let fix = "delete one of them, or give it another name".to_owned();
                findings.push(RowFinding::new(true, second, format!("there are two columns `{name}`"), fix));
            }
            if position.is_none() {
                let message = format!("the table has no column `{name}`");
                let is_near = |at: &&usize| {
                    suggest(&folded[**at], [&*wanted]).is_some() || folded[**at].contains(&wanted)
                };
                if let Some(&near) = others.iter().find(is_near) {
                    let fix = format!("rename `{}` to `{name}`, or add the column", names[near]);
                    findings.push(RowFinding::new(!column.is_optional, near, message, fix));
                } else if !column.is_optional {
                    let all: Vec<&str> = declared.iter().map(|column| &*column.name).collect();
                    let fix = format!("name the columns in the first row: `{}`", all.join(","));
                    findings.push(RowFinding::new(true, 0, message, fix));
                }
            }
            columns.push((column.clone(), position));
        }
        let to_text =
            |at: usize| TypedColumn { name: names[at].to_string(), kind: CellType::Text, is_optional: true };
        columns.extend(others.into_iter().map(|at| (to_text(at), Some(at))));
        let key =
            declared.iter().take_while(|column| !matches!(column.kind, CellType::Code | CellType::Text));
        Self { columns, key_width: key.count(), seen: BTreeMap::new() }
    }

    pub(super) fn list_names(&self) -> Vec<SmolStr> {
        self.columns.iter().map(|(column, _)| column.name.as_str().into()).collect()
    }

    /// Returns the normalized cells of a row, in the order of the columns; `None` if the row is wrong or repeats another.
    pub(super) fn fit_row(
        &mut self,
        line: u64,
        row: &[String],
        is_quoted: impl Fn(usize) -> bool,
        findings: &mut Vec<RowFinding>,
    ) -> Option<Vec<String>> {
        let read = |position: &Option<usize>| position.map_or("", |at| &row[at]);
        let mut cells = Vec::with_capacity(self.columns.len());
        for (column, position) in &self.columns {
            let (cell, position) = (read(position), position.unwrap_or_default());
            let normal = match cell {
                "" if column.is_optional => Ok(String::new()),
                "" => Err(CellFault {
                    message: "the cell is empty".to_owned(),
                    fix: column.kind.describe_fix(),
                }),
                _ => column.kind.normalize(cell),
            };
            let (is_error, fault) = match normal {
                Ok(normal) => {
                    cells.push(normal);
                    (false, column.kind.find_doubt(cell, is_quoted(position)))
                }
                Err(fault) => (true, Some(fault)),
            };
            findings.extend(fault.map(|fault| RowFinding {
                is_error,
                position,
                column: column.name.clone(),
                fault,
            }));
        }
        let written = self.columns[..self.key_width].iter().map(|(_, at)| read(at).to_owned()).collect();
        (cells.len() == self.columns.len() && self.admit_key(line, written, &cells, findings))
            .then_some(cells)
    }

    /// Reports a row whose key an earlier row has. Returns false if the row is left out.
    fn admit_key(
        &mut self,
        line: u64,
        written: Vec<String>,
        cells: &[String],
        findings: &mut Vec<RowFinding>,
    ) -> bool {
        let key = &cells[..self.key_width];
        if key.is_empty() {
            return true;
        }
        let Some(first) = self.seen.get(key) else {
            self.seen.insert(key.to_vec(), KeyedRow { line, written, cells: cells.to_vec() });
            return true;
        };
        if first.cells == cells {
            let message = format!("the row repeats line {}, and is left out", first.line);
            findings.push(RowFinding::new(false, 0, message, "delete it".to_owned()));
            return false;
        }
        // One country may well have several rows, whereas a rate selects one.
        let has_rate = self.columns[..key.len()].iter().any(|(column, _)| column.kind == CellType::Rate);
        let is_hidden = first.written != written;
        if has_rate || is_hidden {
            let message = format!("line {} is also for `{}`, with other values", first.line, key.join(", "));
            let other = if has_rate { "" } else { ", or spell them alike if both are meant" };
            findings.push(RowFinding::new(
                is_hidden,
                0,
                message,
                format!("delete one of the two rows{other}"),
            ));
        }
        true
    }

    /// Returns the mistake in a row with too many cells, if the decimal comma of a rate explains it.
    pub(super) fn find_split_rate(&self, row: &[String]) -> Option<RowFinding> {
        self.columns.iter().filter(|(column, _)| column.kind == CellType::Rate).find_map(
            |(column, position)| {
                let position = (*position)?;
                let [whole, decimals, ..] = row.get(position..)? else { return None };
                let fault = CellFault {
                    message: format!(
                        "the row has too many cells: the comma in `{whole},{decimals}` begins a new one"
                    ),
                    fix: format!("if that is the rate, write `{whole}.{decimals}`"),
                };
                (is_whole_number(whole) && is_whole_number(decimals.trim_end_matches(['%', ' '])))
                    .then(|| RowFinding { is_error: true, position, column: column.name.clone(), fault })
            },
        )
    }
}

/// Returns a column's name without case, spaces and punctuation, so that `Paid to` is `paid_to`.
pub(crate) fn fold_name(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
