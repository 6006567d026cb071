//! Composes the templates that keep one kind of record the same in several systems.

use syncline_actors::time::Timestamp;
use syncline_integration::Files;

use super::read_built_in;
use super::systems::{set_first_cursors, system_files};

/// The templates for a sync, each with the process of its records.
pub const SYNC_TEMPLATES: [(&str, &str); 2] = [("customer-sync", "customer"), ("item-sync", "item")];

/// The folder of such a template that has a folder for each system.
const SYSTEMS: &str = "systems/";

/// Returns the files of a template that do not depend on the systems.
pub(super) fn read_common_files(template: &str) -> Files {
    let mut files = read_built_in(&format!("templates/{template}"));
    files.retain(|path, _| !path.starts_with(SYSTEMS));
    files
}

/// Returns the names of the systems that one of [`SYNC_TEMPLATES`] can use, sorted.
pub(super) fn list_sync_systems(template: &str) -> Vec<String> {
    let files = read_built_in(&format!("templates/{template}/systems"));
    let mut names: Vec<String> =
        files.keys().filter_map(|path| Some(path.split_once('/')?.0.to_owned())).collect();
    names.dedup();
    names
}

/// Returns the files that a system adds to one of [`SYNC_TEMPLATES`]; `None` if it has no such records, or the template is another.
///
/// The connection is the one that order to cash uses. Polls begin at the start of the day of `now`, in UTC.
pub fn sync_system_files(template: &str, name: &str, now: Timestamp) -> Option<Files> {
    let is_sync = SYNC_TEMPLATES.iter().any(|(known, _)| *known == template);
    if !is_sync || !list_sync_systems(template).iter().any(|known| known == name) {
        return None;
    }
    let mut files = system_files(name, now)?;
    files.retain(|path, _| path.strip_prefix("connectors/").is_some_and(|rest| !rest.contains('/')));
    files.extend(read_built_in(&format!("templates/{template}/{SYSTEMS}{name}")));
    set_first_cursors(&mut files, now);
    Some(files)
}
