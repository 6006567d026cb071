//! Composes the demo's integration: four packages with simulated systems.

use include_dir::{Dir, include_dir};
use syncline_integration::Files;
use syncline_integration::packages::{LOCK, PackageLock, UNPACKED};

use super::packages::{ORDER_TO_CASH, list_packages};
use super::{default_files, read_built_in};

/// Its `company.yaml`, and the packages of its simulated systems.
static OWN_FILES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/src/shipped/demo");

/// The files by which teams are told of exceptions in the chat, and decide there.
const NOTICES: [&str; 3] = ["notices/notices.yaml", "connectors/chat.yaml", "sources/chat.yaml"];

/// Returns the files, with the built-in packages pinned as `syncline init` pins them.
pub(crate) fn demo_files() -> Files {
    let (mut files, mut lock) = (Files::new(), PackageLock::default());
    files.extend(default_files().into_iter().filter(|(path, _)| NOTICES.contains(&path.as_str())));
    if let Some(notices) = files.get_mut(NOTICES[0]) {
        // The packages have no such team.
        *notices = notices.replace("  teams:\n    tax-desk: {remind: 4h}\n", "");
    }
    files.extend(read_built_in(&OWN_FILES));
    for name in ["commerce", "texts", "sync", ORDER_TO_CASH, "subscription", "employee", "supplier"] {
        let package = &list_packages()[name];
        lock.pin(package);
        files.extend(
            package.files.iter().map(|(path, text)| (format!("{UNPACKED}/{name}/{path}"), text.clone())),
        );
    }
    files.insert(LOCK.to_owned(), lock.render());
    files
}
