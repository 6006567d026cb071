//! Composes the demo's integration: the order-to-cash package with simulated systems, and three templates.

use include_dir::{Dir, include_dir};
use syncline_integration::Files;
use syncline_integration::packages::{LOCK, PackageLock, UNPACKED};

use super::excerpt::extract_processes;
use super::packages::{ORDER_TO_CASH, list_packages};
use super::{default_files, read_built_in};

/// Its `company.yaml`, and the packages of its shop and its ERP.
static OWN_FILES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/src/shipped/demo");

const TEMPLATES: [&str; 3] = ["subscription", "employee", "supplier"];

/// The files by which teams are told of exceptions in the chat, and decide there.
const NOTICES: [&str; 3] = ["notices/notices.yaml", "connectors/chat.yaml", "sources/chat.yaml"];

/// Returns the files, with the built-in packages pinned as `syncline init` pins them.
pub(crate) fn demo_files() -> Files {
    let (mut files, mut lock) = (extract_processes(&TEMPLATES), PackageLock::default());
    files.extend(default_files().into_iter().filter(|(path, _)| NOTICES.contains(&path.as_str())));
    files.extend(read_built_in(&OWN_FILES));
    for name in ["commerce", "texts", ORDER_TO_CASH] {
        let package = &list_packages()[name];
        lock.pin(package);
        files.extend(
            package.files.iter().map(|(path, text)| (format!("{UNPACKED}/{name}/{path}"), text.clone())),
        );
    }
    files.insert(LOCK.to_owned(), lock.render());
    files
}
