//! The lookup tables as people see them: the system and the purpose of each, its rows, and the edits that change them.

use std::collections::{BTreeMap, BTreeSet};

use syncline_api::{ConsoleEdit, LookupTable, RowCells, RowChange};
use syncline_model::document::table::{CellType, Table, TypedColumn};
use syncline_model::document::{Reader, Severity};
use syncline_model::value::Value;

use crate::edits::{self, fold_cell};
use crate::environment::Overlay;
use crate::{Files, Integration};

mod needs;
mod proposals;
#[cfg(test)]
mod tests;
mod view;
mod words;

pub use needs::{AnsweredRows, RowNeed, WaitingRecords, find_gap};
pub use view::judge_rows;

/// Maximum number of rows that are saved at once. All edits are stored as one deployment, whose size is limited.
pub const CHANGES_MAX: usize = 20_000;

/// Maximum length of a cell, in characters.
const CELL_MAX: usize = 1_000;

/// The column in which packages explain a row to engineers.
const MEANING: &str = "meaning";

/// The layouts of the tables that packages bring.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TableShape {
    /// `country`, `rate`, `supply` and `code`.
    Taxes,
    /// `name` and `value`.
    Named,
    /// `sku` and `erp_sku`.
    Products,
    Plain,
}

/// A table without its rows.
#[derive(Debug)]
struct TableOutline {
    name: String,
    /// The file that this node reads for it.
    file: String,
    shape: TableShape,
    /// The connector whose name it bears.
    owner: Option<String>,
    systems: Vec<String>,
    /// True if it has named values, of which some are accounts.
    has_accounts: bool,
    declared: Vec<TypedColumn>,
    keys: Vec<TypedColumn>,
    values: Vec<TypedColumn>,
}

/// The tables of an integration, without their rows.
#[derive(Debug, Default)]
pub struct TableCatalog {
    tables: BTreeMap<String, TableOutline>,
}

/// Returns true for a connector in which sales are booked.
pub(crate) fn is_erp(integration: &Integration, connector: &str) -> bool {
    integration.connectors.get(connector).is_some_and(|one| one.operations.contains_key("issue_invoice"))
}

/// Returns the number of first columns that tell the rows apart.
fn count_keys(table: &Table) -> usize {
    if table.find_duplicate_key().is_none() {
        return 1;
    }
    let is_unique = |count: &usize| {
        let mut seen = BTreeSet::new();
        let columns = &table.columns()[..*count];
        (0..).take(table.iter_rows().count()).all(|row| {
            seen.insert(columns.iter().map(|column| table.get_cell(row, column)).collect::<Vec<_>>())
        })
    };
    (2..table.columns().len()).find(is_unique).unwrap_or_else(|| table.columns().len())
}

/// Returns the connectors whose files name a table; else the ERPs, or all if there is none.
fn find_users(integration: &Integration, table: &str, shape: TableShape) -> Vec<String> {
    let (all, quoted) = (|| integration.connectors.keys().map(ToString::to_string), format!("('{table}'"));
    let uses = |name: &String| {
        let files = integration.expanded.iter().filter(|(_, text)| text.contains(&quoted));
        let mut files = files.filter_map(|(path, _)| path.split('/').nth(1));
        files.any(|file| file.trim_start_matches('@').split('.').next() == Some(name))
    };
    let users = all().filter(|name| shape == TableShape::Plain && uses(name)).collect();
    let erps = all().filter(|name| is_erp(integration, name)).collect();
    [users, erps].into_iter().find(|found: &Vec<_>| !found.is_empty()).unwrap_or_else(|| all().collect())
}

impl TableOutline {
    fn new(integration: &Integration, table: &Table, file: String) -> Self {
        let name = table.name();
        let declared =
            integration.tables.definitions().tables.get(name).map_or_default(|all| all.value.clone());
        let stem = name.rsplit('/').next().unwrap_or(name);
        let owners = integration.connectors.keys().filter(|connector| {
            stem.strip_prefix(&***connector).is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
        });
        let owner = owners.max_by_key(|connector| connector.len()).map(ToString::to_string);
        let has =
            |wanted: &[&str]| wanted.iter().all(|column| table.columns().iter().any(|own| own == column));
        let (shape, keys): (_, &[&str]) = if has(&["country", "rate", "code"]) {
            (TableShape::Taxes, &["country", "rate", "supply"])
        } else if has(&["name", "value"]) && owner.is_some() {
            (TableShape::Named, &["name"])
        } else if has(&["sku", "erp_sku"]) {
            (TableShape::Products, &["sku"])
        } else {
            (TableShape::Plain, &[])
        };
        let count = if keys.is_empty() { count_keys(table) } else { 0 };
        let (mut key_columns, mut values) = (Vec::new(), Vec::new());
        for (place, column) in table.columns().iter().enumerate() {
            let plain =
                TypedColumn { name: column.to_string(), kind: CellType::Text, is_optional: place > 0 };
            let typed = declared.iter().find(|one| one.name == plain.name).cloned().unwrap_or(plain);
            if place < count || keys.contains(&column.as_str()) { &mut key_columns } else { &mut values }
                .push(typed);
        }
        values.sort_by_key(|column| {
            shape != TableShape::Plain && !["code", "value", "erp_sku"].contains(&&*column.name)
        });
        let systems = owner.clone().map_or_else(|| find_users(integration, name, shape), |owner| vec![owner]);
        let is_account =
            |row: Value| row.get("name").and_then(Value::as_text).and_then(words::find_use).is_some();
        let has_accounts = shape == TableShape::Named && table.iter_rows().any(is_account);
        Self {
            name: name.to_owned(),
            file,
            shape,
            owner,
            systems,
            has_accounts,
            declared,
            keys: key_columns,
            values,
        }
    }

    /// Reads its rows from `files`. The error is the first mistake, with its fix.
    fn read_rows(&self, files: &Files) -> Result<Vec<RowCells>, String> {
        let (reader, text) = (Reader::default(), files.get(&self.file).map_or("", String::as_str));
        let Some(table) = Table::parse_typed(&self.name, &self.file, text, &self.declared, &reader) else {
            let problems = reader.into_problems();
            let first = problems.iter().find(|one| one.severity == Severity::Error);
            let said = first
                .map_or_default(|one| [&*one.message, one.fix.as_deref().unwrap_or_default()].join("; "));
            return Err(format!("{}: {said}", self.to_title()));
        };
        let to_cells = |row: u32| {
            let cells = table.columns().iter().filter_map(|name| Some((name, table.get_cell(row, name)?)));
            cells.map(|(name, cell)| (name.to_string(), cell.to_owned())).collect()
        };
        Ok((0..).take(table.iter_rows().count()).map(to_cells).collect())
    }

    /// Returns its rows by their keys. Of two with one key, the first counts.
    fn index_rows(&self, files: &Files) -> Result<BTreeMap<RowCells, RowCells>, String> {
        Ok(self.read_rows(files)?.into_iter().rev().map(|row| (self.to_key(&row), row)).collect())
    }

    /// Returns the key of a row, with its empty cells, as expressions see it.
    fn to_key(&self, cells: &RowCells) -> RowCells {
        let read = |column: &TypedColumn| {
            let cell = get(cells, &column.name).trim();
            let cell = match &column.kind {
                CellType::Country => cell.to_uppercase(),
                CellType::Rate => fold_cell(cell),
                CellType::Choice(words) => words
                    .iter()
                    .find(|word| word.eq_ignore_ascii_case(cell))
                    .map_or(cell, |word| word)
                    .to_owned(),
                CellType::Code | CellType::Text => cell.to_owned(),
            };
            (column.name.clone(), cell)
        };
        self.keys.iter().map(read).collect()
    }

    fn check_change(&self, change: &RowChange, key: &RowCells) -> Result<(), String> {
        let title = self.to_title();
        for (column, cell) in &change.cells {
            if !self.keys.iter().chain(&self.values).any(|own| own.name == *column) {
                return Err(format!("{title} has no column “{column:.60}”"));
            }
            if cell.chars().count() > CELL_MAX || cell.trim().contains(char::is_control) {
                return Err(format!("{title}: a cell takes one line of at most {CELL_MAX} characters"));
            }
        }
        let is_placeless = get(key, "country").is_empty() && get(key, "supply").is_empty();
        if self.shape == TableShape::Taxes && is_placeless && !change.is_removed {
            return Err(format!("{title}: choose a country, or a kind of sale"));
        }
        let rate = get(key, "rate");
        if self.shape == TableShape::Taxes
            && !["", "*"].contains(&rate)
            && !rate.parse().is_ok_and(|rate: f64| (0.0..=100.0).contains(&rate))
        {
            return Err(format!(
                "{title}: “{rate:.40}” is not a rate. Write a percentage, such as 19 or 5.5"
            ));
        }
        match self.keys.iter().find(|column| !column.is_optional && get(key, &column.name).is_empty()) {
            Some(column) => Err(format!("{title}: fill in “{}”", words::name_column(&column.name))),
            None => Ok(()),
        }
    }

    /// Returns the edit that makes a change to the row `known`; `None` if it has no effect.
    fn to_edit(&self, change: &RowChange, key: RowCells, known: Option<&RowCells>) -> Option<ConsoleEdit> {
        let own = |name: &str| known.map_or("", |row| get(row, name));
        let given = change.cells.iter().filter(|(name, cell)| {
            !change.is_removed && !key.contains_key(*name) && cell.trim() != own(name)
        });
        let cells: RowCells = given.map(|(name, cell)| (name.clone(), cell.trim().to_owned())).collect();
        let is_replaced =
            |name: &&String| cells.contains_key(*name) || change.is_removed && !own(name).is_empty();
        let former = self.values.iter().map(|column| &column.name).filter(is_replaced);
        let former: RowCells = former.map(|name| (name.clone(), own(name).to_owned())).collect();
        let has_effect =
            if change.is_removed { known.is_some() } else { known.is_none() || !cells.is_empty() };
        let text = known.map_or_default(|_| edits::write_former(&former));
        has_effect.then(|| ConsoleEdit {
            file: self.file.clone(),
            key,
            cells,
            text,
            ..ConsoleEdit::default()
        })
    }

    /// Returns the edits for changes of this table, which `files` has with all edits in force.
    fn plan(&self, files: &Files, changes: &[&RowChange]) -> Result<Vec<ConsoleEdit>, String> {
        let (known, mut seen, mut planned) = (self.index_rows(files)?, BTreeMap::new(), Vec::new());
        for change in changes {
            let key = self.to_key(&change.cells);
            self.check_change(change, &key)?;
            let edit = self.to_edit(change, key.clone(), known.get(&key));
            match seen.insert(key.clone(), edit.clone()) {
                None => planned.extend(edit),
                Some(first) if first == edit => {}
                Some(_) => {
                    return Err(format!("“{}” is given twice, with different values", self.name_row(&key)));
                }
            }
        }
        let text = files.get_key_value(&self.file).map(|(file, text)| (file.clone(), text.clone()));
        let edited = self.index_rows(&edits::apply(&text.into_iter().collect(), &planned))?;
        let has_failed = |edit: &&ConsoleEdit| match edited.get(&edit.key) {
            Some(row) => {
                edits::is_removal(edit)
                    || edit.cells.iter().any(|(name, cell)| fold_cell(get(row, name)) != fold_cell(cell))
            }
            None => !edits::is_removal(edit),
        };
        match planned.iter().find(has_failed) {
            Some(edit) => Err(format!(
                "“{}” cannot be saved here: the table has it twice or in another spelling, or lacks one of its columns. Ask an engineer to correct the table",
                self.name_row(&edit.key)
            )),
            None => Ok(planned),
        }
    }
}

/// Returns a cell; empty if the row has none.
fn get<'r>(cells: &'r RowCells, column: &str) -> &'r str {
    cells.get(column).map_or("", String::as_str)
}

impl TableCatalog {
    /// Describes the tables that a node of this integration reads.
    pub fn new(integration: &Integration) -> Self {
        let overlays = Overlay::read_all(&integration.expanded, &str::to_owned, &Reader::default());
        let own = integration.environment.as_ref().and_then(|name| overlays.get(name));
        let stands_in = |file: &String| {
            overlays.values().any(|overlay| overlay.tables.values().any(|other| other == file))
        };
        let outline = |name: &str| {
            let file = Some(format!("tables/{name}.csv")).filter(|file| !stands_in(file))?;
            let file = own.and_then(|overlay| overlay.tables.get(&file)).unwrap_or(&file).clone();
            // The tables that a package keeps to itself are not the user's.
            let table = integration.tables.get(name).filter(|_| integration.files.contains_key(&file))?;
            Some((name.to_owned(), TableOutline::new(integration, table, file)))
        };
        Self { tables: integration.tables.names().filter_map(outline).collect() }
    }

    fn find(&self, table: &str) -> Result<&TableOutline, String> {
        self.tables.get(table).ok_or_else(|| format!("there is no table “{table:.80}”"))
    }

    fn find_by_file(&self, file: &str) -> Option<&TableOutline> {
        self.tables.values().find(|table| table.file == file)
    }

    /// Lists the tables with their columns, and without rows.
    pub fn list(&self) -> Vec<LookupTable> {
        let describe = |table: &TableOutline| LookupTable {
            title: table.to_title(),
            ..table.describe(table.find_kind(&RowCells::new()))
        };
        self.tables.values().map(describe).collect()
    }

    /// Returns the rows that `files` have of a table.
    pub fn read_rows(&self, files: &Files, table: &str) -> Result<Vec<RowCells>, String> {
        self.find(table)?.read_rows(files)
    }

    /// Returns the edits that make `changes` in `files`, without their author. Refuses all if a table cannot hold one of them.
    pub fn plan(&self, files: &Files, changes: &[RowChange]) -> Result<Vec<ConsoleEdit>, String> {
        let mut planned = Vec::new();
        for name in changes.iter().map(|change| &change.table).collect::<BTreeSet<_>>() {
            let own: Vec<_> = changes.iter().filter(|change| change.table == *name).collect();
            planned.extend(self.find(name)?.plan(files, &own)?);
        }
        if planned.len() > CHANGES_MAX {
            return Err(format!(
                "{} rows would change, and at most {CHANGES_MAX} are saved at once",
                planned.len()
            ));
        }
        Ok(planned)
    }

    /// Returns the changes that take edits back, apart from those whose rows have changed since. `files` have all edits in them.
    pub fn plan_undo<'e>(
        &self,
        files: &Files,
        edits: impl Iterator<Item = &'e ConsoleEdit>,
    ) -> Vec<RowChange> {
        let mut known = BTreeMap::new();
        let undo = |edit: &ConsoleEdit| {
            let table = self.find_by_file(&edit.file)?;
            let rows =
                known.entry(&table.name).or_insert_with(|| table.index_rows(files).unwrap_or_default());
            table.to_undo(edit, rows)
        };
        edits.filter_map(undo).collect()
    }

    /// Returns true if an edit is of a table whose purpose only its users know.
    pub fn is_plain(&self, edit: &ConsoleEdit) -> bool {
        self.find_by_file(&edit.file)
            .is_none_or(|table| table.shape == TableShape::Plain && table.owner.is_none())
    }

    /// Returns the connector whose name an edit's table bears.
    pub fn find_owner(&self, edit: &ConsoleEdit) -> Option<&str> {
        self.find_by_file(&edit.file)?.owner.as_deref()
    }
}

impl TableOutline {
    fn to_undo(&self, edit: &ConsoleEdit, rows: &BTreeMap<RowCells, RowCells>) -> Option<RowChange> {
        let (mut cells, former) = (self.to_key(&edit.key), edits::read_former(edit));
        let was_removed = edits::is_removal(edit);
        let is_as_left = rows.get(&cells).map_or(was_removed, |row| {
            !was_removed && edit.cells.iter().all(|(name, cell)| fold_cell(get(row, name)) == fold_cell(cell))
        });
        let is_removed = former.is_none();
        cells.extend(former.unwrap_or_default());
        is_as_left.then(|| RowChange { table: self.name.clone(), cells, is_removed })
    }
}
