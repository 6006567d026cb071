//! The files that are built into the program: the shipped integration, the packages, and the connectors for real systems.
//!
//! They are in the program's crate, so that an edit of one builds no other crate again.

use std::collections::BTreeMap;

use include_dir::{Dir, include_dir};
use syncline_integration::Files;

mod blocks;
mod copies;
mod demo;
mod excerpt;
mod packages;
mod settings;
mod systems;
mod templates;
mod update;

pub(crate) use copies::{
    FIRST_CURSOR, INTAKE_LINE, list_copied_systems, read_common_copies, read_system_copies,
};
pub use copies::{customer_files, find_roles, sync_system_files, system_files};
pub(crate) use demo::demo_files;
pub use packages::{ORDER_TO_CASH, SYNC_TEMPLATES, list_packages};
pub(crate) use packages::{PACKAGED_TEMPLATES, SCENARIOS, find_package, find_scenario, list_systems_for};
pub use settings::{EnvSetting, list_settings};
pub use systems::{PROOF_LEVELS, ShippedSystem, list_systems};
pub use templates::{TemplateError, list_templates, template_files};
pub(crate) use templates::{choose_scenario_systems, choose_systems};
pub use update::{MergedCopy, UNDATED, merge_copy};
pub(crate) use update::{ORIGINALS, split_head};

/// The files that `syncline init` writes.
static STARTER: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/config/examples/start");

/// The finished files of the tutorial.
static TUTORIAL: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/config/examples/rma");

/// Connectors for real systems, one file for each vendor.
static VENDORS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/config/vendors");

/// The folders of the built-in integration. All of `config` would have the packages three times, through its links.
static SHIPPED: [(&str, Dir<'_>); 11] = [
    ("connectors", include_dir!("$CARGO_MANIFEST_DIR/config/connectors")),
    ("expressions", include_dir!("$CARGO_MANIFEST_DIR/config/expressions")),
    ("notices", include_dir!("$CARGO_MANIFEST_DIR/config/notices")),
    ("people", include_dir!("$CARGO_MANIFEST_DIR/config/people")),
    ("processes", include_dir!("$CARGO_MANIFEST_DIR/config/processes")),
    ("rights", include_dir!("$CARGO_MANIFEST_DIR/config/rights")),
    ("schemas", include_dir!("$CARGO_MANIFEST_DIR/config/schemas")),
    ("slos", include_dir!("$CARGO_MANIFEST_DIR/config/slos")),
    ("sources", include_dir!("$CARGO_MANIFEST_DIR/config/sources")),
    ("tables", include_dir!("$CARGO_MANIFEST_DIR/config/tables")),
    ("views", include_dir!("$CARGO_MANIFEST_DIR/config/views")),
];

/// Returns the files of the integration of the first releases, which calls the simulated systems.
pub fn default_files() -> Files {
    let parts = SHIPPED.iter().map(|(part, folder)| (part, read_built_in(folder).into_iter()));
    parts.flat_map(|(part, files)| files.map(move |(path, text)| (format!("{part}/{path}"), text))).collect()
}

/// Returns the files of a small integration to begin with, by their path in its directory.
pub fn starter_files() -> Files {
    read_built_in(&STARTER)
}

/// Returns the shipped connectors for real systems, by the name of the vendor.
pub fn vendor_files() -> BTreeMap<String, String> {
    let files = read_built_in(&VENDORS).into_iter();
    files
        .filter_map(|(path, text)| Some((path.strip_suffix(".yaml")?.to_owned(), text)))
        .filter(|(name, _)| !name.contains('/'))
        .collect()
}

/// Returns the name of the connector in a vendor's file. It is not the file's name if the file replaces a template.
pub fn find_connector_name(text: &str) -> Option<&str> {
    text.lines().find_map(|line| line.strip_prefix("connector: "))
}

/// Returns the built-in files below `root`, by their path in it.
fn read_built_in(root: &Dir<'_>) -> Files {
    let (mut files, mut folders) = (Files::new(), vec![root]);
    while let Some(folder) = folders.pop() {
        folders.extend(folder.dirs());
        files.extend(folder.files().filter_map(|file| {
            let path = file.path().strip_prefix(root.path()).ok()?.to_str()?;
            Some((path.replace('\\', "/"), file.contents_utf8()?.to_owned()))
        }));
    }
    files
}

/// Returns the files below `folder`, by their path in it.
pub(crate) fn select_folder(files: &Files, folder: &str) -> Files {
    let below =
        files.iter().filter_map(|(path, text)| Some((path.strip_prefix(folder)?.strip_prefix('/')?, text)));
    below.map(|(path, text)| (path.to_owned(), text.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_folder_of_the_shipped_integration_is_built_in() {
        let config = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("config");
        for part in syncline_integration::PARTS {
            assert_eq!(SHIPPED.iter().any(|(name, _)| *name == part), config.join(part).is_dir(), "{part}");
        }
    }
}
