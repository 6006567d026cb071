//! The files that are built into the program: the shipped integration, the templates, and the connectors for real systems.
//!
//! They are in the program's crate, so that an edit of one builds no other crate again.

use std::collections::BTreeMap;

use include_dir::{Dir, include_dir};
use syncline_integration::{Files, PARTS};

mod blocks;
mod excerpt;
mod settings;
mod sync;
mod systems;
mod templates;
mod update;

pub use settings::{EnvSetting, list_settings};
pub use sync::{SYNC_TEMPLATES, sync_system_files};
pub use systems::{PROOF_LEVELS, ShippedSystem, find_roles, list_systems, system_files};
pub use templates::{ORDER_TO_CASH, TemplateError, list_templates, template_files};
pub use update::{MergedCopy, UNDATED, merge_copy};

/// The folder of the files that `syncline init` writes.
const STARTER: &str = "examples/start";

/// Connectors for real systems, one file for each vendor.
const VENDORS: &str = "vendors";

/// The template with the customers that many of these connectors subscribe to.
const CUSTOMERS: &str = "customer-sync";

/// The integration that is built into the program.
static SHIPPED: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/config");

/// Returns the files of the built-in integration: order to cash with the simulated systems.
pub fn default_files() -> Files {
    let mut files = Files::new();
    PARTS.iter().filter_map(|part| SHIPPED.get_dir(part)).for_each(|part| collect_built_in(part, &mut files));
    files
}

fn collect_built_in(directory: &Dir<'_>, files: &mut Files) {
    for file in directory.files() {
        if let (Some(path), Some(text)) = (file.path().to_str(), file.contents_utf8()) {
            files.insert(path.replace('\\', "/"), text.to_owned());
        }
    }
    directory.dirs().for_each(|directory| collect_built_in(directory, files));
}

/// Returns the files of a small integration to begin with, by their path in its directory.
pub fn starter_files() -> Files {
    read_built_in(STARTER)
}

/// Returns the shipped connectors for real systems, by the name of the vendor.
pub fn vendor_files() -> BTreeMap<String, String> {
    let files = read_built_in(VENDORS).into_iter();
    files
        .filter_map(|(path, text)| Some((path.strip_suffix(".yaml")?.to_owned(), text)))
        .filter(|(name, _)| !name.contains('/'))
        .collect()
}

/// Returns the name of the connector in a vendor's file. It is not the file's name if the file replaces a template.
pub fn find_connector_name(text: &str) -> Option<&str> {
    text.lines().find_map(|line| line.strip_prefix("connector: "))
}

/// Returns the process `customer` and its source, by their path in an integration, for integrations that lack them.
pub fn customer_files() -> Files {
    let mut files = sync::read_common_files(CUSTOMERS);
    files.retain(|path, _| path.starts_with("processes/") || path == "sources/customers.yaml");
    files
}

/// Returns the built-in files below `folder`, by their path in it.
fn read_built_in(folder: &str) -> Files {
    let mut files = Files::new();
    collect_built_in(SHIPPED.get_dir(folder).expect("it is built in"), &mut files);
    let name = |path: String| path.trim_start_matches(folder).trim_start_matches('/').to_owned();
    files.into_iter().map(|(path, text)| (name(path), text)).collect()
}
