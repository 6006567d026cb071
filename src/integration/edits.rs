//! The edits that people make in the console. They are stored apart from the files and added to whichever files run, so that no
//! deployment of files loses them, and the files keep their hash.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_api::ConsoleEdit;
use syncline_formats::TableStart;
use syncline_formats::rows::{RowFormat, RowSplitter, simplify_name};

use crate::{Files, Integration, hash_files};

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

/// Returns the files with the edits in them. What the files have already is left as it is.
pub fn apply(files: &Files, edits: &[ConsoleEdit]) -> Files {
    let mut files = files.clone();
    files.remove(EDITS);
    for edit in edits {
        if edit.key.is_empty() {
            files.entry(edit.file.clone()).or_insert_with(|| edit.text.clone());
        } else {
            add_row(files.entry(edit.file.clone()).or_default(), edit);
        }
    }
    files
}

/// Returns a cell without what a spreadsheet changes: `19,00 %` is `19`.
fn fold_cell(cell: &str) -> String {
    let text = cell.trim().to_lowercase();
    let number = text.trim_end_matches(['%', ' ']).replace(',', ".");
    match number.split_once('.') {
        _ if !number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') => text,
        Some(_) => number.trim_end_matches('0').trim_end_matches('.').to_owned(),
        None => number,
    }
}

fn add_row(table: &mut String, edit: &ConsoleEdit) {
    let cells: BTreeMap<String, &String> =
        edit.key.iter().chain(&edit.cells).map(|(name, cell)| (simplify_name(name), cell)).collect();
    if table.trim().is_empty() {
        *table = edit.key.keys().chain(edit.cells.keys()).map(String::as_str).collect::<Vec<_>>().join(",");
    }
    let Some(start) = TableStart::find(table.as_bytes(), true, None, 0) else { return };
    let mut rows = RowSplitter::new(RowFormat::Csv { delimiter: start.delimiter }, 1);
    rows.push(&table.as_bytes()[start.offset..]);
    rows.end();
    let mut rows = std::iter::from_fn(|| rows.next_row().ok().flatten())
        .map(|row| row.cells.into_iter().map(Option::unwrap_or_default).collect::<Vec<_>>());
    let names: Vec<String> = rows.next().unwrap_or_default().iter().map(|name| simplify_name(name)).collect();
    let has_key = |row: Vec<String>| {
        let get = |column: &str| {
            row.get(names.iter().position(|name| *name == simplify_name(column))?).map(|cell| fold_cell(cell))
        };
        edit.key.iter().all(|(column, cell)| get(column).unwrap_or_default() == fold_cell(cell))
    };
    // Without one of its columns, the row would say something else.
    if rows.any(has_key) || cells.iter().any(|(name, cell)| !cell.is_empty() && !names.contains(name)) {
        return;
    }
    let quote = |name: &String| {
        cells
            .get(name)
            .filter(|cell| !cell.is_empty())
            .map(|cell| format!("\"{}\"", cell.replace('"', "\"\"")))
    };
    let row: Vec<String> = names.iter().map(|name| quote(name).unwrap_or_default()).collect();
    let end = if table.contains("\r\n") { "\r\n" } else { "\n" };
    *table = format!(
        "{}{end}{}{end}",
        table.trim_end_matches(['\r', '\n']),
        row.join(&char::from(start.delimiter).to_string())
    );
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
