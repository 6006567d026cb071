//! Lookup tables: `tables/countries.csv` of an integration is `table('countries', key)` in its expressions.
//!
//! A table is read once and shared by all expressions that use it. The first row names the columns; every cell is text, so ids keep their
//! zeros. An empty cell is absent. The first column is the key, unless an expression names others.

mod column;
mod layout;
mod read;
#[cfg(test)]
mod typed_tests;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use crate::budget::take_steps;
use crate::definitions::SharedDefinitions;
use crate::document::{Reader, suggest};
use crate::value::{SmolStr, Value};

#[doc(hidden)]
pub use column::list_countries;
pub use column::{CellType, TypedColumn};
pub(crate) use layout::fold_name;

/// Maximum size of a table, in bytes.
pub const BYTES_MAX: usize = 16 << 20;

/// The tables of an integration by name, and the other definitions that its expressions can use. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Tables(Arc<BTreeMap<String, Arc<Table>>>, Arc<SharedDefinitions>);

impl FromIterator<Table> for Tables {
    fn from_iter<T: IntoIterator<Item = Table>>(tables: T) -> Self {
        Self(
            Arc::new(tables.into_iter().map(|table| (table.name.clone(), Arc::new(table))).collect()),
            Arc::default(),
        )
    }
}

impl Tables {
    /// Returns the same tables with these definitions.
    #[must_use]
    pub fn with_definitions(&self, definitions: SharedDefinitions) -> Self {
        Self(self.0.clone(), Arc::new(definitions))
    }

    /// Returns the types, named expressions and roles.
    pub fn definitions(&self) -> &SharedDefinitions {
        &self.1
    }

    /// Returns a table.
    pub fn get(&self, name: &str) -> Option<&Arc<Table>> {
        self.0.get(name)
    }

    /// Returns the names of all tables.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }
}

/// A table. Takes its text, and 8 bytes for each cell.
pub struct Table {
    name: String,
    /// Empty if the file cannot be read.
    columns: Vec<SmolStr>,
    cells: TableCells,
    /// For each column, the rows that have a cell, sorted by it.
    index: Vec<Box<[u32]>>,
    /// The rows as data, once an expression has asked for all of them.
    rows: OnceLock<Value>,
}

/// The cells of a table, row by row.
#[derive(Default)]
struct TableCells {
    text: String,
    /// The end of each cell in `text`.
    ends: Vec<u32>,
}

impl TableCells {
    fn push(&mut self, cell: &str) {
        self.text.push_str(cell);
        self.ends.push(u32::try_from(self.text.len()).expect("a table has at most `BYTES_MAX`"));
    }

    fn get(&self, place: usize) -> &str {
        let start = place.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.text[start as usize..self.ends[place] as usize]
    }
}

impl fmt::Debug for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Table({}, {} rows)", self.name, self.len())
    }
}

/// The result of looking for a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowMatch<'t> {
    /// No row fits.
    None,
    /// One row fits.
    One(&'t Value),
    /// Several rows fit, so that none of them can be chosen.
    Several,
}

/// The result of [`Table::look_up`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowLookup {
    /// No row fits.
    None,
    /// The row with this number fits, see [`Table::row`].
    One(u32),
    /// Several rows fit, so that none of them can be chosen.
    Several,
}

impl Table {
    /// Parses a CSV file with a header row, as batches are read. `file` is its name in problems, which go to `reader`. O(bytes × log rows).
    pub fn parse(name: &str, file: &str, text: &str, reader: &Reader) -> Option<Self> {
        Self::parse_typed(name, file, text, &[], reader)
    }

    /// Parses a file like [`Table::parse`], and checks and normalizes the `declared` columns. These come first, whatever their order in the file.
    pub fn parse_typed(
        name: &str,
        file: &str,
        text: &str,
        declared: &[TypedColumn],
        reader: &Reader,
    ) -> Option<Self> {
        let (columns, cells) = read::read_table(file, text, declared, reader)?;
        let mut table = Self { columns, cells, ..Self::unreadable(name) };
        table.index = (0..table.columns.len()).map(|column| table.sort_rows(column)).collect();
        Some(table)
    }

    /// Returns a stand-in for a table whose mistakes were reported, so that its users add no further ones.
    pub fn unreadable(name: &str) -> Self {
        let (columns, cells, index, rows) = Default::default();
        Self { name: name.to_owned(), columns, cells, index, rows }
    }

    fn sort_rows(&self, column: usize) -> Box<[u32]> {
        let mut rows: Vec<u32> = (0..self.len()).collect();
        rows.retain(|row| !self.cell(*row, column).is_empty());
        rows.sort_by_key(|row| self.cell(*row, column));
        rows.into()
    }

    fn cell(&self, row: u32, column: usize) -> &str {
        self.cells.get(row as usize * self.columns.len() + column)
    }

    /// Returns the name that expressions use.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns all rows: a list of maps from column to cell. The table keeps the list, which takes far more memory than its text.
    pub fn rows(&self) -> &Value {
        self.rows.get_or_init(|| Value::list(self.iter_rows()))
    }

    /// Returns the rows one by one, each a map from column to cell.
    pub fn iter_rows(&self) -> impl Iterator<Item = Value> {
        (0..self.len()).map(|row| self.row(row))
    }

    /// Returns a row that [`Table::look_up`] found, as a map from column to cell.
    pub fn row(&self, row: u32) -> Value {
        let cells = self.columns.iter().enumerate().map(|(column, name)| (name, self.cell(row, column)));
        let cells = cells.filter(|(_, cell)| !cell.is_empty());
        Value::map(cells.map(|(name, cell)| (name.clone(), Value::from(cell))))
    }

    /// Returns one cell of a row that [`Table::look_up`] found; `None` if it is empty.
    pub fn get_cell(&self, row: u32, column: &str) -> Option<&str> {
        let column = self.columns.iter().position(|own| own == column)?;
        Some(self.cell(row, column)).filter(|cell| !cell.is_empty())
    }

    fn len(&self) -> u32 {
        let rows = self.cells.ends.len().checked_div(self.columns.len()).unwrap_or_default();
        u32::try_from(rows).expect("a table has at most `BYTES_MAX`")
    }

    /// Returns the names of the columns.
    pub fn columns(&self) -> &[SmolStr] {
        &self.columns
    }

    /// Checks that a column exists.
    ///
    /// # Errors
    /// What is wrong, with the nearest name.
    pub fn check_column(&self, column: &str) -> Result<(), String> {
        if self.columns.is_empty() || self.columns.iter().any(|own| own == column) {
            return Ok(());
        }
        let names = self.columns.iter().map(SmolStr::as_str);
        let fix = match suggest(column, names.clone()) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("it has: {}", names.collect::<Vec<_>>().join(", ")),
        };
        Err(format!("table `{}` has no column `{column}`: {fix}", self.name))
    }

    /// Returns a cell of the first column that more than one row has.
    pub fn find_duplicate_key(&self) -> Option<&str> {
        let mut pairs =
            self.index.first()?.windows(2).map(|pair| (self.cell(pair[0], 0), self.cell(pair[1], 0)));
        pairs.find(|(one, next)| one == next).map(|(cell, _)| cell)
    }

    /// Finds a row like [`Table::look_up`], and returns it from [`Table::rows`].
    pub fn find(&self, wanted: &[(Option<&str>, &str)]) -> RowMatch<'_> {
        match self.look_up(wanted) {
            RowLookup::None => RowMatch::None,
            RowLookup::One(row) => RowMatch::One(&self.rows().as_list().unwrap_or_default()[row as usize]),
            RowLookup::Several => RowMatch::Several,
        }
    }

    /// Finds the row whose cells are those of `wanted`, column by column; without a column, the cell is the key. O(rows that share the
    /// rarest of the cells), charged to the budget.
    pub fn look_up(&self, wanted: &[(Option<&str>, &str)]) -> RowLookup {
        let mut candidates = Vec::with_capacity(wanted.len());
        for &(column, cell) in wanted {
            let column = column.map_or(Some(0), |name| self.columns.iter().position(|own| own == name));
            let Some(column) = column.filter(|column| *column < self.index.len()) else {
                return RowLookup::None;
            };
            let rows = &self.index[column];
            let rows = &rows[rows.partition_point(|row| self.cell(*row, column) < cell)..];
            let rows = &rows[..rows.partition_point(|row| self.cell(*row, column) == cell)];
            if rows.is_empty() {
                return RowLookup::None;
            }
            candidates.push(rows);
        }
        let Some(fewest) = candidates.iter().min_by_key(|rows| rows.len()) else { return RowLookup::None };
        if !take_steps(1 + fewest.len() / 8) {
            return RowLookup::None; // An evaluation with an exhausted budget returns no result.
        }
        // The sort is stable, so rows with equal cells are in order.
        let fits = |row: &&u32| candidates.iter().all(|rows| rows.binary_search(row).is_ok());
        let mut fitting = fewest.iter().filter(fits);
        match (fitting.next(), fitting.next()) {
            (None, _) => RowLookup::None,
            (Some(row), None) => RowLookup::One(*row),
            (Some(_), Some(_)) => RowLookup::Several,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Table, String> {
        let reader = Reader::default();
        let table = Table::parse("units", "tables/units.csv", text, &reader);
        table.ok_or_else(|| reader.into_problems().to_string())
    }

    #[test]
    fn a_row_is_found_by_its_key_or_by_any_columns() {
        let table =
            read("partner,code,ours\nacme,KG,kg\nacme,ST,piece\nglobex,KG,kilo\n").expect("it is a table");
        let ours = |wanted: &[(Option<&str>, &str)]| match table.find(wanted) {
            RowMatch::One(row) => {
                row.get("ours").and_then(Value::as_text).expect("every row has it").to_owned()
            }
            other => format!("{other:?}"),
        };
        assert_eq!(ours(&[(None, "globex")]), "kilo");
        assert_eq!(ours(&[(None, "acme")]), "Several");
        assert_eq!(ours(&[(Some("partner"), "acme"), (Some("code"), "ST")]), "piece");
        assert_eq!(ours(&[(Some("code"), "KG"), (Some("partner"), "acme")]), "kg");
        assert_eq!(ours(&[(Some("code"), "KG")]), "Several");
        for wanted in [&[(None, "initech")][..], &[(Some("code"), "M")], &[(Some("colour"), "KG")], &[]] {
            assert_eq!(ours(wanted), "None");
        }
        assert_eq!(table.find_duplicate_key(), Some("acme"));
    }

    #[test]
    fn cells_are_text_and_empty_ones_are_absent() {
        for text in [
            "code,name,note\n007,\"Bond, \"\"James\"\"\",\n",
            "\u{feff}code;name;note\r\n\r\n007;\"Bond, \"\"James\"\"\";\r\n",
            "code\tname\tnote\n 007 \tBond, \"James\"\t",
        ] {
            let table = read(text).expect(text);
            assert_eq!(table.rows().to_json(), r#"[{"code":"007","name":"Bond, \"James\""}]"#, "{text}");
        }
    }

    #[test]
    fn what_is_wrong_with_a_table_is_reported_with_its_line_and_a_fix() {
        for (text, problem) in [
            ("", "units.csv:1:1  the table is empty\n    fix: begin it with"),
            ("code,name,code\n", "units.csv:1:1  there are two columns `code`"),
            ("code,,name\n", "units.csv:1:1  a column has no name"),
            ("code,name\nA,\"x\ny\"\n\nB\n", "units.csv:5:1  the row has 1 cells, and there are 2 columns"),
            (
                "code,name\nA,M\u{fffd}ller\n",
                "units.csv:2:1  the table is not UTF-8\n    fix: save it as CSV UTF-8",
            ),
        ] {
            let told = read(text).expect_err(text);
            assert!(told.contains(problem), "{problem}\n---\n{told}");
        }
    }

    #[test]
    fn a_table_is_read_as_spreadsheets_save_it() {
        for text in [
            "sep=;\ncode;name\nA;x, y\nB;z\n",
            "code,name,\nA,\"x, y\",\n  \n,,\nB,z,\n",
            ",,\ncode, name\nA, \"x, y\"\nB, z",
            "code,name\r\r\nA,\"x, y\"\r\r\nB,z\r\r\n",
            "code|name\rA|x, y\rB|z\r",
        ] {
            let rows = read(text).expect(text).rows().to_json();
            assert_eq!(rows, r#"[{"code":"A","name":"x, y"},{"code":"B","name":"z"}]"#, "{text}");
        }
    }

    #[test]
    fn an_open_quote_is_a_warning_and_costs_no_row() {
        for line in ["2027-01-01,\"New Year", "\"2027-01-01,New Year"] {
            let text = format!(
                "date,name\n2026-12-25,Christmas\n{line}\n2027-03-26,Good Friday\n2027-03-29,Easter\n"
            );
            let reader = Reader::default();
            let table = Table::parse("days", "days.csv", &text, &reader).expect("it loads");
            let names: Vec<_> = (0..table.len()).filter_map(|row| table.get_cell(row, "name")).collect();
            assert_eq!(names, ["Christmas", "New Year", "Good Friday", "Easter"]);
            let problems = reader.into_problems().to_string();
            assert!(problems.starts_with("days.csv:3:1  warning: a quote is not closed"), "{problems}");
        }
    }

    #[test]
    fn cells_that_a_spreadsheet_has_rewritten_are_a_warning() {
        for (rows, warning) in [
            ("12/25/2026,a\n12/26/2026,b", "the key `12/25/2026` is not a date"),
            ("2026-12-25,4.00086E+12", "`4.00086E+12` looks like a long number"),
        ] {
            let reader = Reader::default();
            Table::parse("days", "days.csv", &format!("date,name\n{rows}"), &reader).expect("it loads");
            let problems = reader.into_problems();
            assert!(problems.len() == 1 && problems.to_string().contains(warning), "{problems}");
        }
    }

    #[test]
    fn a_table_of_short_cells_takes_at_most_five_times_its_size() {
        let text = format!("a,b,c\n{}", "1,2,3\n".repeat(10_000));
        let table = read(&text).expect("it is a table");
        assert_eq!(table.look_up(&[(Some("b"), "2")]), RowLookup::Several);
        assert!(table.rows.get().is_none(), "a lookup builds no list of all rows");
        let numbers = table.cells.ends.capacity() + table.index.iter().map(|rows| rows.len()).sum::<usize>();
        assert!(table.cells.text.capacity() + 4 * numbers <= 5 * text.len());
    }

    #[test]
    fn a_misspelt_column_is_reported_with_the_nearest() {
        let table = read("code,name\n").expect("it has no rows, which is fine");
        assert_eq!(table.check_column("code"), Ok(()));
        assert_eq!(
            table.check_column("nme"),
            Err("table `units` has no column `nme`: did you mean `name`?".to_owned())
        );
    }
}
