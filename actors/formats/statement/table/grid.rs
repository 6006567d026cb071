//! The rows of a CSV, and their cells by the roles that a layout gives its columns.

use std::collections::BTreeMap;

use syncline_model::document::rows::{Row, describe_spoiled};

use crate::sheet::cells::fold_word;
pub(in crate::statement) use crate::sheet::{get_cell, name_columns, split_rows};
use crate::shorten;

/// The columns of one row of names, by their roles.
pub(in crate::statement) struct RoleColumns<'r, R> {
    header: &'r Row,
    /// Has only the roles that the file has.
    places: BTreeMap<R, Vec<usize>>,
}

/// Returns the rows below `header`, after it has shown them all to `learn`.
///
/// # Errors
/// A quote is open, or there are more than `most` rows.
pub(in crate::statement) fn list_data_rows<'h>(
    text: &str,
    (delimiter, header): (u8, &'h Row),
    most: usize,
    mut learn: impl FnMut(&Row),
) -> Result<Box<dyn Iterator<Item = Row> + 'h>, String> {
    // Files that were joined repeat the column names.
    let is_data = move |row: &Row| row.line > header.line && row.cells != header.cells;
    let list =
        || split_rows(text.as_bytes(), delimiter).filter(move |row| row.as_ref().map_or(true, is_data));
    for (count, row) in list().enumerate() {
        if count == most {
            return Err(format!("it has more than {most} rows: export shorter periods"));
        }
        learn(&row?);
    }
    Ok(Box::new(list().flatten()))
}

impl<'r, R: Ord + Copy> RoleColumns<'r, R> {
    /// `columns` has the folded names of each role's columns.
    pub(in crate::statement) fn new(header: &'r Row, columns: &BTreeMap<R, Vec<String>>) -> Self {
        let names: Vec<String> = name_columns(header).iter().map(|name| fold_word(name)).collect();
        let locate = |own: &Vec<String>| -> Vec<usize> {
            own.iter().filter_map(|name| names.iter().position(|other| other == name)).collect()
        };
        let places = columns.iter().map(|(role, own)| (*role, locate(own)));
        Self { header, places: places.filter(|(_, places)| !places.is_empty()).collect() }
    }

    pub(in crate::statement) fn has(&self, role: R) -> bool {
        self.places.contains_key(&role)
    }

    /// Returns the name and the content of the role's cells that are not empty.
    pub(in crate::statement) fn list<'c>(
        &self,
        row: &'c Row,
        role: R,
    ) -> impl Iterator<Item = (&str, &'c str)> {
        let places = self.places.get(&role).into_iter().flatten();
        places
            .map(|place| (get_cell(self.header, *place), get_cell(row, *place)))
            .filter(|(_, cell)| !cell.is_empty())
    }

    pub(in crate::statement) fn get<'c>(&self, row: &'c Row, role: R) -> &'c str {
        self.list(row, role).next().map_or("", |(_, cell)| cell)
    }

    /// Says what is wrong with the role's cell. `why` continues its content.
    pub(in crate::statement) fn refuse(&self, row: &Row, role: R, why: &str) -> String {
        let first = self.places.get(&role).map_or("", |places| get_cell(self.header, places[0]));
        match self.list(row, role).next() {
            Some((name, cell)) => format!("`{}` in the column `{}` {why}", shorten(cell), shorten(name)),
            None => format!("the column `{}` is empty", shorten(first)),
        }
    }

    /// Refuses a row whose cells have moved, or that a spreadsheet has spoiled.
    pub(in crate::statement) fn check(&self, row: &Row) -> Result<(), String> {
        if let Some(fault) = &row.fault {
            return Err(fault.clone());
        }
        let is_named = |place: &usize| !get_cell(self.header, *place).is_empty();
        let width = (0..self.header.cells.len()).rfind(is_named).map_or(0, |last| last + 1);
        let needed = self.places.values().flatten().max().map_or(0, |last| last + 1);
        if row.cells.len() < needed
            || (width.max(needed)..row.cells.len()).any(|place| !get_cell(row, place).is_empty())
        {
            return Err(format!(
                "it has {} cells, but there are {width} columns: is a quote missing?",
                row.cells.len()
            ));
        }
        let mut cells = self.places.keys().flat_map(|role| self.list(row, *role));
        cells.find_map(|(name, cell)| describe_spoiled(name, cell)).map_or(Ok(()), Err)
    }
}
