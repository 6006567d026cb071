//! Counts what a process will read of a document that a mapping passes on whole, as with `map: body`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_expr::Expr;
use syncline_expr::trace::{note_path, note_reader};
use syncline_model::value::Value;

use crate::names::FileWords;

/// The paths that processes read, by process and by message or effect.
#[derive(Debug, Default)]
pub struct ProcessReads {
    paths: BTreeMap<String, BTreeMap<String, Vec<ProcessRead>>>,
    /// True if one of those processes passes its fields on to other systems.
    pub has_master_data: bool,
    /// For each operation that reads one record of a sync, the others whose results have such records.
    pub record_operations: BTreeMap<String, BTreeSet<String>>,
    /// The words of the integration's files.
    pub vocabulary: Arc<FileWords>,
}

#[derive(Debug)]
struct ProcessRead {
    path: Vec<String>,
    reader: Option<Expr>,
}

impl ProcessReads {
    fn find_or_add(&mut self, (process, name): (&str, &str)) -> &mut Vec<ProcessRead> {
        self.paths.entry(process.to_owned()).or_default().entry(name.to_owned()).or_default()
    }

    /// Adds what expressions read of the variable `root`, for a process and its message or effect.
    pub fn add_expressions(&mut self, place: (&str, &str), root: &str, readers: &[Expr]) {
        let reads = self.find_or_add(place);
        for reader in readers {
            for path in reader.references().iter().filter(|path| path[0] == root && path.len() > 1) {
                if reads.iter().all(|known| known.path != path[1..]) {
                    reads.push(ProcessRead { path: path[1..].to_vec(), reader: Some(reader.clone()) });
                }
            }
        }
    }

    /// Adds the fields that a sync takes from the member `record`.
    pub fn add_record<'f>(&mut self, place: (&str, &str), fields: impl Iterator<Item = &'f str>) {
        let read =
            |field: &str| ProcessRead { path: vec!["record".to_owned(), field.to_owned()], reader: None };
        self.find_or_add(place).extend(fields.map(read));
    }

    pub(crate) fn note(&self, process: &str, name: &str, value: &Value) {
        for ProcessRead { path, reader } in
            self.paths.get(process).and_then(|all| all.get(name)).into_iter().flatten()
        {
            note_path(value, path, || reader.iter().for_each(note_reader));
        }
    }
}
