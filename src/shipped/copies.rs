//! The files that release 9902ab9d copied into a user's folder. Folders without packages are extended with them, and compared with them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use syncline_actors::time::Timestamp;
use syncline_base::unpack::unpack;
use syncline_integration::Files;

use super::blocks::{drop_blocks, read_name};
use super::packages::{ORDER_TO_CASH, SYNC_TEMPLATES, list_packages};
use super::{find_connector_name, select_folder, vendor_files};

/// The time that the built-in files have in the place of the start of today.
pub(crate) const FIRST_CURSOR: &str = "1999-12-31T00:00:00Z";

/// The line that sources of webhooks have gained since that release. A copy is unedited with it and without it.
pub(crate) const INTAKE_LINE: &str = "intake: 256 MiB\n";

/// `config/systems`, `config/templates` and `config/vendors` of that commit, as `tests/releases/copies.py` packs them.
static RELEASED: LazyLock<Files> = LazyLock::new(|| {
    let json = unpack("gzip", include_bytes!("9902ab9d.json.gz"), 4 << 20).expect("it is built in");
    let mut files: Files = serde_json::from_slice(&json).expect("it is built in");
    for source in ["shopify", "stripe", "camt", "mt940"].map(|name| format!("/sources/{name}.yaml")) {
        for (_, text) in files.iter_mut().filter(|(path, _)| path.ends_with(&source)) {
            *text = text.replacen("_SECRET\"}\n", &format!("_SECRET\"}}\n{INTAKE_LINE}"), 1);
        }
    }
    files
});

/// Returns the files of a template that do not depend on the systems.
pub(crate) fn read_common_copies(template: &str) -> Files {
    let mut files = select_folder(&RELEASED, &format!("templates/{template}"));
    files.retain(|path, _| !path.starts_with("systems/"));
    files
}

fn locate_systems(template: &str) -> String {
    if template == ORDER_TO_CASH { "systems/".to_owned() } else { format!("templates/{template}/systems/") }
}

/// Returns the systems that have files for a template.
pub(crate) fn list_copied_systems(template: &str) -> BTreeSet<&'static str> {
    let folder = locate_systems(template);
    RELEASED.keys().filter_map(|path| Some(path.strip_prefix(&folder)?.split_once('/')?.0)).collect()
}

/// Returns a system's connection, which subscribes to nothing, and its files for a template.
pub(crate) fn read_system_copies(template: &str, name: &str) -> Files {
    let mut files = select_folder(&RELEASED, &format!("systems/{name}"));
    files.retain(|path, _| path.strip_prefix("connectors/").is_some_and(|rest| !rest.contains('/')));
    let released =
        RELEASED.get(&format!("vendors/{name}.yaml")).filter(|_| list_packages().contains_key(name));
    if let Some(text) = released.cloned().or_else(|| vendor_files().remove(name)) {
        let path = format!("connectors/{}.yaml", find_connector_name(&text).unwrap_or(name));
        files.entry(path).or_insert_with(|| drop_blocks(&text, |block| block.section == "subscribes"));
    }
    files.extend(select_folder(&RELEASED, &format!("{}{name}", locate_systems(template))));
    files
}

/// Returns the files that a system or a vendor adds to an integration with copied roles; `None` if the name is unknown.
///
/// Its connector subscribes to nothing, and its polls begin at the start of the day of `now`, in UTC.
pub fn system_files(name: &str, now: Timestamp) -> Option<Files> {
    Some(set_first_cursors(read_system_copies(ORDER_TO_CASH, name), now)).filter(|files| !files.is_empty())
}

/// Returns the files that a system adds to a copy of one of [`SYNC_TEMPLATES`]; `None` if it has no such records, or the template is
/// another.
///
/// The connection is the one that order to cash uses. Polls begin at the start of the day of `now`, in UTC.
pub fn sync_system_files(template: &str, name: &str, now: Timestamp) -> Option<Files> {
    let is_sync = SYNC_TEMPLATES.iter().any(|(known, _)| *known == template);
    (is_sync && list_copied_systems(template).contains(name))
        .then(|| set_first_cursors(read_system_copies(template, name), now))
}

/// Returns the process `customer` and its source, by their path in an integration, for integrations that lack them.
pub fn customer_files() -> Files {
    let mut files = read_common_copies(SYNC_TEMPLATES[0].0);
    files.retain(|path, _| path.starts_with("processes/") || path == "sources/customers.yaml");
    files
}

/// Returns a template with its systems as copies.
pub(super) fn compose_copies(template: &str, systems: &[String], now: Timestamp) -> Files {
    let mut files = read_common_copies(template);
    files.extend(systems.iter().flat_map(|name| read_system_copies(template, name)));
    let roles = find_roles(&files);
    if let Some(company) = files.get_mut("company.yaml") {
        let fill = |line: &str| match line.strip_prefix("  ").map(read_name) {
            Some(role) => format!("  {role}: {}\n", roles.get(role).map_or("none", String::as_str)),
            None => format!("{line}\n"),
        };
        *company = company.lines().map(fill).collect();
    }
    set_first_cursors(files, now)
}

fn set_first_cursors(files: Files, now: Timestamp) -> Files {
    files.into_iter().map(|(path, text)| (path, set_first_cursor(&text, now))).collect()
}

pub(super) fn set_first_cursor(text: &str, now: Timestamp) -> String {
    text.replace(FIRST_CURSOR, &format!("{:.10}T00:00:00Z", now.to_string()))
}

/// Returns the roles of order to cash that `files` fill, each with its connector: `connectors/xero/receivables.yaml` fills `receivables`.
pub fn find_roles(files: &Files) -> BTreeMap<String, String> {
    let parts = files.keys().filter_map(|path| path.strip_prefix("connectors/")?.split_once('/'));
    let filled =
        parts.filter(|(_, file)| RELEASED.contains_key(&format!("templates/{ORDER_TO_CASH}/roles/{file}")));
    filled.map(|(connector, file)| (read_name(file).to_owned(), connector.to_owned())).collect()
}
