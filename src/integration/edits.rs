//! The edits that people make in the console. They are stored apart from the files and added to whichever files run, so that no
//! deployment of files loses them, and the files keep their hash.
//!
//! A changed row is stored in the members that release 0.4 knows. A node of that release would drop others, compute another hash of
//! the edits, and restart for ever.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_api::{ConsoleEdit, RowCells};

use self::text::TableText;
use crate::{Files, Integration, hash_files};

mod text;

/// The name under which edits travel with files.
pub const EDITS: &str = "edits.json";

/// Returns the edits that travel with `files`.
pub fn read(files: &Files) -> Vec<ConsoleEdit> {
    files.get(EDITS).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
}

/// Returns files that have only these edits.
pub fn write(edits: &[ConsoleEdit]) -> Files {
    Files::from([(EDITS.to_owned(), serde_json::to_string(edits).expect("texts are written as JSON"))])
}

/// Returns the files with the edits in them. A row that the files have already, or have changed since, is left as it is.
pub fn apply(files: &Files, edits: &[ConsoleEdit]) -> Files {
    let (mut files, mut by_table) = (files.clone(), BTreeMap::<_, Vec<_>>::new());
    files.remove(EDITS);
    for edit in edits {
        if edit.key.is_empty() {
            files.entry(edit.file.clone()).or_insert_with(|| edit.text.clone());
        } else if edit.text.is_empty() || files.contains_key(&edit.file) {
            by_table.entry(&edit.file).or_default().push(edit);
        }
    }
    for (file, edits) in by_table {
        let text = files.entry(file.clone()).or_default();
        if let Some(mut table) = TableText::split(text, edits[0]) {
            for edit in drop_superseded(&mut table, edits) {
                table.apply(edit);
            }
            *text = table.into_text();
        }
    }
    files
}

/// Leaves out the edits before one whose result the file has. After an export, they could fit again, and the later one no longer.
fn drop_superseded<'e>(table: &mut TableText, mut edits: Vec<&'e ConsoleEdit>) -> Vec<&'e ConsoleEdit> {
    let is_change = |edit: &ConsoleEdit| !edit.text.is_empty() && !edit.cells.is_empty();
    let mut settled = BTreeMap::<&RowCells, Vec<&ConsoleEdit>>::new();
    edits.reverse();
    edits.retain(|&edit| {
        let covers = |later: &&ConsoleEdit| {
            !is_change(later)
                || is_change(edit) && edit.cells.keys().all(|column| later.cells.contains_key(column))
        };
        let later = settled.entry(&edit.key).or_default();
        let is_kept = !later.iter().any(covers);
        later.extend((is_kept && table.has_result(edit)).then_some(edit));
        is_kept
    });
    edits.reverse();
    edits
}

/// Returns the cells that an edit replaces; `None` if it adds something.
pub(crate) fn read_former(edit: &ConsoleEdit) -> Option<RowCells> {
    serde_json::from_str(&edit.text).ok().filter(|_| !edit.key.is_empty())
}

/// Returns true if an edit changes or removes a cell that had a value.
#[doc(hidden)]
pub fn replaces_value(edit: &ConsoleEdit) -> bool {
    read_former(edit).is_some_and(|former| former.values().any(|cell| !cell.is_empty()))
}

pub(crate) fn write_former(cells: &RowCells) -> String {
    serde_json::to_string(cells).expect("texts are written as JSON")
}

pub(crate) fn is_removal(edit: &ConsoleEdit) -> bool {
    edit.cells.is_empty() && read_former(edit).is_some()
}

/// Returns a cell without what a spreadsheet changes: `19,00 %` is `19`.
pub(crate) fn fold_cell(cell: &str) -> String {
    let text = cell.trim().to_lowercase();
    let number = text.trim_end_matches(['%', ' ']).replace(',', ".");
    match number.split_once('.') {
        _ if !number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') => text,
        Some(_) => number.trim_end_matches('0').trim_end_matches('.').to_owned(),
        None => number,
    }
}

impl Integration {
    /// Returns this integration, which was read from `files` with `edits` in them, as that of `files`.
    #[must_use]
    pub fn as_edited(self, files: Arc<Files>, edits: Vec<ConsoleEdit>) -> Self {
        Self { hash: hash_files(&files), files, edits, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(table: &str, rate: &str) -> String {
        let map = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(name, cell)| ((*name).to_owned(), (*cell).to_owned())).collect()
        };
        let (key, cells) =
            (map(&[("country", "FR"), ("rate", rate), ("supply", "")]), map(&[("code", "TVA \"A\"; 20")]));
        let edit = ConsoleEdit { file: "t.csv".to_owned(), key, cells, ..ConsoleEdit::default() };
        apply(&Files::from([("t.csv".to_owned(), table.to_owned())]), &[edit]).remove("t.csv").unwrap()
    }

    #[test]
    fn a_row_is_added_in_the_dialect_of_its_table_unless_the_file_has_it() {
        let table = "Code;Country;Rate;account\r\nA;fr;5,50 %;\r\n";
        assert_eq!(add(table, "20"), format!("{table}\"TVA \"\"A\"\"; 20\";\"FR\";\"20\";\r\n"));
        assert_eq!(add(table, "5.5"), table);
        assert_eq!(
            add("rate,code\n7,B", "20"),
            "rate,code\n7,B",
            "without the country, it would be a row for all"
        );
        assert_eq!(add("", "20"), "country,rate,supply,code\n\"FR\",\"20\",,\"TVA \"\"A\"\"; 20\"\n");
    }
}
