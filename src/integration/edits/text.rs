//! Changes the rows of a table's text in the file's own dialect. Other lines keep their bytes, so that an export has a small diff.

use std::collections::BTreeMap;

use syncline_api::{ConsoleEdit, RowCells};
use syncline_formats::TableStart;
use syncline_formats::rows::{RowFormat, RowSplitter, simplify_name};

use super::{fold_cell, is_removal, read_former};

/// The columns of a key whose cells have several spellings.
const SPELT_FREELY: [&str; 3] = ["country", "rate", "supply"];

struct TextRow {
    /// The end of the line before it, with any empty lines.
    gap: String,
    raw: String,
    cells: Vec<String>,
    is_removed: bool,
}

/// The places of the rows, by the folded cells of their keys.
type KeyIndex = BTreeMap<Vec<String>, Vec<usize>>;

/// A table's text, split into rows. An edit takes O(log rows).
pub(super) struct TableText {
    /// Everything up to the end of the columns' names.
    head: String,
    rows: Vec<TextRow>,
    tail: String,
    names: Vec<String>,
    delimiter: u8,
    line_end: &'static str,
    /// An index for each set of columns that an edit has had as its key.
    indices: BTreeMap<Vec<String>, KeyIndex>,
}

fn get_cell<'r>(names: &[String], row: &'r TextRow, column: &str) -> &'r str {
    let place = names.iter().position(|name| *name == simplify_name(column));
    place.and_then(|place| row.cells.get(place)).map_or("", |cell| cell.trim())
}

fn fold_key(names: &[String], row: &TextRow, columns: &[String]) -> Vec<String> {
    columns.iter().map(|column| fold_cell(get_cell(names, row, column))).collect()
}

impl TableText {
    /// Splits a text. An empty one gets the columns of `first`.
    pub(super) fn split(text: &str, first: &ConsoleEdit) -> Option<Self> {
        let columns: Vec<&str> = first.key.keys().chain(first.cells.keys()).map(String::as_str).collect();
        let columns = columns.join(",");
        let text = if text.trim().is_empty() { &columns } else { text };
        let start = TableStart::find(text.as_bytes(), true, None, 0)?;
        let mut splitter = RowSplitter::new(RowFormat::Csv { delimiter: start.delimiter }, 1);
        splitter.push(&text.as_bytes()[start.offset..]);
        splitter.end();
        let (mut rows, mut done) = (Vec::new(), start.offset);
        while let Some(row) = splitter.next_row().ok()? {
            let raw = String::from_utf8(row.raw.to_vec()).ok()?;
            let gap = text[done..][..text[done..].find(&raw)?].to_owned();
            done += gap.len() + raw.len();
            let cells = row.cells.into_iter().map(Option::unwrap_or_default).collect();
            rows.push(TextRow { gap, raw, cells, is_removed: false });
        }
        let header = (!rows.is_empty()).then(|| rows.remove(0))?;
        Some(Self {
            head: [&text[..start.offset], &header.gap, &header.raw].concat(),
            rows,
            tail: text[done..].to_owned(),
            names: header.cells.iter().map(|name| simplify_name(name)).collect(),
            delimiter: start.delimiter,
            line_end: if text.contains("\r\n") { "\r\n" } else { "\n" },
            indices: BTreeMap::new(),
        })
    }

    /// Returns the places of the rows that have a key, in any spelling.
    fn find_alike(&mut self, key: &RowCells) -> Vec<usize> {
        let index = self.indices.entry(key.keys().cloned().collect()).or_insert_with_key(|columns| {
            let mut index = KeyIndex::new();
            for (place, row) in self.rows.iter().enumerate() {
                index.entry(fold_key(&self.names, row, columns)).or_default().push(place);
            }
            index
        });
        let folded: Vec<String> = key.values().map(|cell| fold_cell(cell)).collect();
        index
            .get(&folded)
            .into_iter()
            .flatten()
            .copied()
            .filter(|place| !self.rows[*place].is_removed)
            .collect()
    }

    /// Returns true if the row of an edit is as the edit would leave it.
    pub(super) fn has_result(&mut self, edit: &ConsoleEdit) -> bool {
        let Some(row) = self.find_alike(&edit.key).first().map(|place| &self.rows[*place]) else {
            return is_removal(edit);
        };
        let filled = edit.key.values().chain(edit.cells.values()).filter(|cell| !cell.is_empty()).count();
        !is_removal(edit)
            && edit.cells.iter().all(|(column, cell)| get_cell(&self.names, row, column) == cell)
            && (!edit.text.is_empty()
                || row.cells.iter().filter(|cell| !cell.trim().is_empty()).count() == filled)
    }

    /// Makes an edit, unless the table has its row already, or no longer has the cells that it replaces.
    pub(super) fn apply(&mut self, edit: &ConsoleEdit) {
        let lacks =
            |(name, cell): (&String, &String)| !cell.is_empty() && !self.names.contains(&simplify_name(name));
        // Without one of its columns, the row would say something else.
        if edit.key.iter().chain(&edit.cells).any(lacks) {
            return;
        }
        let alike = self.find_alike(&edit.key);
        let Some(former) = read_former(edit) else {
            if alike.is_empty() {
                self.add(edit);
            }
            return;
        };
        let is_meant = |place: &usize| {
            let get = |column: &str| get_cell(&self.names, &self.rows[*place], column);
            edit.key.iter().all(|(column, cell)| SPELT_FREELY.contains(&&**column) || get(column) == cell)
                && former.iter().all(|(column, cell)| fold_cell(get(column)) == fold_cell(cell))
        };
        let Some(place) = alike.into_iter().find(is_meant) else { return };
        if edit.cells.is_empty() {
            self.rows[place].is_removed = true;
        } else {
            self.set_cells(place, &edit.cells);
            self.indices.retain(|columns, _| !columns.iter().any(|column| edit.cells.contains_key(column)));
        }
    }

    fn add(&mut self, edit: &ConsoleEdit) {
        let (place, gap) = (self.rows.len(), self.line_end.to_owned());
        self.tail.clone_from(&gap);
        self.rows.push(TextRow { gap, raw: String::new(), cells: Vec::new(), is_removed: false });
        self.set_cells(place, &edit.key.clone().into_iter().chain(edit.cells.clone()).collect());
        for (columns, index) in &mut self.indices {
            index.entry(fold_key(&self.names, &self.rows[place], columns)).or_default().push(place);
        }
    }

    fn set_cells(&mut self, place: usize, cells: &RowCells) {
        let row = &mut self.rows[place];
        row.cells.resize(self.names.len(), String::new());
        for (column, cell) in cells {
            if let Some(at) = self.names.iter().position(|name| *name == simplify_name(column)) {
                row.cells[at].clone_from(cell);
            }
        }
        let quote = |cell: &String| {
            if cell.is_empty() { String::new() } else { format!("\"{}\"", cell.replace('"', "\"\"")) }
        };
        row.raw =
            row.cells.iter().map(quote).collect::<Vec<_>>().join(&char::from(self.delimiter).to_string());
    }

    pub(super) fn into_text(self) -> String {
        let rows = self.rows.iter().filter(|row| !row.is_removed);
        rows.fold(self.head, |text, row| text + &row.gap + &row.raw) + &self.tail
    }
}
