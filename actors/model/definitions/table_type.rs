//! Parses the declared columns of lookup tables: `tables:` in a file of `types/`.

use std::collections::BTreeSet;

use super::{SharedDefinitions, refuse_twice, suggest_among};
use crate::document::table::{CellType, TypedColumn, fold_name};
use crate::document::{Fields, Item};

const WORDS: [(&str, CellType); 4] = [
    ("country", CellType::Country),
    ("rate", CellType::Rate),
    ("code", CellType::Code),
    ("text", CellType::Text),
];

impl SharedDefinitions {
    /// Adds the tables that one file declares.
    pub(super) fn read_table_types(&mut self, top: &mut Fields<'_>) {
        for (name, item) in top.optional_entries("tables") {
            let columns = name.clone().map(|_| parse_columns(&item));
            if let Some(first) = self.tables.insert(name.value.clone(), columns) {
                refuse_twice(&item, &format!("table `{}`", name.value), &first.place);
            }
        }
    }
}

fn parse_columns(item: &Item<'_>) -> Vec<TypedColumn> {
    let mut columns: Vec<TypedColumn> = Vec::new();
    for (key, part) in item.entries().unwrap_or_default() {
        let name = key.value.trim_end_matches('?');
        if columns.iter().any(|column| fold_name(&column.name) == fold_name(name)) {
            key.refuse(item.reader(), format!("column `{name}` is declared twice"), "delete one of them");
            continue;
        }
        let kind = parse_cell_type(&part).unwrap_or(CellType::Text);
        columns.push(TypedColumn { name: name.to_owned(), kind, is_optional: name != key.value });
    }
    columns
}

fn parse_cell_type(item: &Item<'_>) -> Option<CellType> {
    if item.node().as_list().is_some() {
        let read = |word: &Item<'_>| word.node().to_plain_text().or_else(|| Some(word.text()?.value));
        let words: Vec<String> = item.list()?.iter().map(read).collect::<Option<_>>()?;
        let distinct: BTreeSet<String> = words.iter().map(|word| word.to_lowercase()).collect();
        if words.is_empty() || distinct.len() < words.len() {
            item.refuse("expected choices that differ by more than case", "list each once: `[bank, shop]`");
            return None;
        }
        return Some(CellType::Choice(words));
    }
    let word = item.text()?.value;
    let found = WORDS.into_iter().find(|(own, _)| *own == word);
    if found.is_none() {
        let fix = suggest_among(&word, WORDS.iter().map(|(own, _)| *own).chain(["[a, list, of, choices]"]));
        item.refuse(format!("there is no column type `{word}`"), fix);
    }
    found.map(|(_, kind)| kind)
}
