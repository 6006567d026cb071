//! Loads the lookup tables, with the column types that `types/` declares for them.

use syncline_model::document::table::{Table, Tables};
use syncline_model::document::{ParsedDocuments, Reader, suggest};

use super::definitions::read_definitions;
use crate::environment::Overlay;
use crate::files::{Files, is_table};

/// Reads the lookup tables and the shared definitions. Returns a reader for the files whose expressions use them, with the problems so far.
pub(super) fn read_tables(
    files: &Files,
    named: &dyn Fn(&str) -> String,
    documents: &ParsedDocuments,
    overlay: &Overlay,
    reader: Reader,
) -> Reader {
    let definitions = read_definitions(files, named, documents, &reader);
    let tables = files.keys().filter(|name| is_table(name)).map(|file| {
        let name = file.trim_start_matches("tables/").trim_end_matches(".csv");
        let declared = definitions.tables.get(name).map_or_default(|columns| columns.value.as_slice());
        let file = overlay.tables.get(file).unwrap_or(file);
        Table::parse_typed(name, &named(file), &files[file], declared, &reader)
            .unwrap_or_else(|| Table::unreadable(name))
    });
    let tables: Tables = tables.collect();
    for (name, columns) in definitions.tables.iter().filter(|(name, _)| tables.get(name).is_none()) {
        let near = suggest(name, tables.names());
        let fix =
            near.map_or_else(|| format!("add tables/{name}.csv"), |near| format!("did you mean `{near}`?"));
        columns.refuse(&reader, format!("there is no table `{name}`"), fix);
    }
    let problems = reader.into_problems();
    let reader = Reader::with_tables(tables.with_definitions(definitions));
    problems.iter().cloned().for_each(|problem| reader.note(problem));
    reader
}
