//! The systems for which the program has files, and how well each is proven.

use std::collections::{BTreeMap, BTreeSet};

use include_dir::{Dir, File};
use serde::Serialize;
use syncline_actors::time::Timestamp;
use syncline_integration::Files;

use super::blocks::{drop_blocks, read_name};
use super::sync::{SYNC_TEMPLATES, list_sync_systems};
use super::{SHIPPED, find_connector_name, read_built_in, vendor_files};

/// The folder that has a folder for each system of order to cash.
const SYSTEMS: &str = "systems";

/// The table with the columns `system`, `about` and `proof`.
const CATALOG: &str = "systems/catalog.csv";

/// The roles that systems can fill.
const ROLES: &str = "templates/order-to-cash/roles";

/// The time that the built-in files have in the place of the start of today.
pub(super) const FIRST_CURSOR: &str = "1999-12-31T00:00:00Z";

/// The levels of proof with their meanings, the strongest first.
pub const PROOF_LEVELS: [(&str, &str); 3] = [
    ("real", "run against the real system"),
    ("description", "validated against the vendor's description or library"),
    ("documentation", "written from its documentation"),
];

/// A system for which the program has a connector, a source or both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ShippedSystem {
    /// The name by which users choose it.
    pub system: String,
    /// Its vendor's name, and what the files can do.
    pub about: String,
    /// One of [`PROOF_LEVELS`]; empty if the catalog lacks the system.
    pub proof: String,
    /// True if order to cash can use it.
    pub order_to_cash: bool,
    /// Those of [`SYNC_TEMPLATES`] that can use it.
    pub sync: Vec<&'static str>,
}

/// Returns all vendors and systems, by name.
pub fn list_systems() -> Vec<ShippedSystem> {
    let catalog = SHIPPED.get_file(CATALOG).and_then(File::contents_utf8).unwrap_or_default();
    let usable = list_system_names();
    let names: BTreeSet<String> = vendor_files().into_keys().chain(usable.iter().cloned()).collect();
    let synced = SYNC_TEMPLATES.map(|(template, _)| (template, list_sync_systems(template)));
    let describe = |system: String| {
        let row = catalog.lines().find_map(|line| line.strip_prefix(system.as_str())?.strip_prefix(','));
        let (about, proof) = row.and_then(|row| row.rsplit_once(',')).unwrap_or_default();
        let order_to_cash = usable.contains(&system);
        let sync = synced
            .iter()
            .filter(|(_, names)| names.contains(&system))
            .map(|(template, _)| *template)
            .collect();
        ShippedSystem {
            system,
            about: about.trim_matches('"').to_owned(),
            proof: proof.to_owned(),
            order_to_cash,
            sync,
        }
    };
    names.into_iter().map(describe).collect()
}

/// Returns the names of the systems that order to cash can use.
pub(super) fn list_system_names() -> BTreeSet<String> {
    let folders = SHIPPED.get_dir(SYSTEMS).into_iter().flat_map(Dir::dirs);
    folders.filter_map(|folder| Some(folder.path().file_name()?.to_str()?.to_owned())).collect()
}

/// Returns the files that a system or a vendor adds to an integration with roles; `None` if the name is unknown.
///
/// Its connector subscribes to nothing, and its polls begin at the start of the day of `now`, in UTC.
pub fn system_files(name: &str, now: Timestamp) -> Option<Files> {
    let mut files = Files::new();
    if let Some(text) = vendor_files().get(name) {
        let connector = find_connector_name(text).unwrap_or(name);
        let text = drop_blocks(text, |block| block.section == "subscribes");
        files.insert(format!("connectors/{connector}.yaml"), text);
    }
    if list_system_names().contains(name) {
        files.extend(read_built_in(&format!("{SYSTEMS}/{name}")));
    }
    set_first_cursors(&mut files, now);
    (!files.is_empty()).then_some(files)
}

pub(super) fn set_first_cursors(files: &mut Files, now: Timestamp) {
    for text in files.values_mut() {
        *text = set_first_cursor(text, now);
    }
}

pub(super) fn set_first_cursor(text: &str, now: Timestamp) -> String {
    text.replace(FIRST_CURSOR, &format!("{:.10}T00:00:00Z", now.to_string()))
}

/// Returns the roles of order to cash that `files` fill, each with its connector: `connectors/xero/receivables.yaml` fills `receivables`.
pub fn find_roles(files: &Files) -> BTreeMap<String, String> {
    let roles = read_built_in(ROLES);
    let parts = files.keys().filter_map(|path| path.strip_prefix("connectors/")?.split_once('/'));
    let filled = parts.filter(|(_, file)| roles.contains_key(*file));
    filled.map(|(connector, file)| (read_name(file).to_owned(), connector.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_system_has_a_description_and_a_level_of_proof() {
        for one in list_systems() {
            let is_level = PROOF_LEVELS.iter().any(|(level, _)| *level == one.proof);
            assert!(is_level && !one.about.is_empty(), "correct its row in config/{CATALOG}: {one:?}");
        }
    }
}
