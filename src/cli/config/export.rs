//! `syncline config export`: writes the integration that a node runs as files, with the edits from the console.

use std::path::{Component, Path};

use syncline_api::{ConsoleEdit, PackedFiles, Page};
use syncline_integration::packages::{expand, is_packaged};
use syncline_integration::{edits, package};

use crate::cli::CliError;
use crate::cli::client::Client;
use crate::cli::output::Printer;
use crate::cli::packages::draft::{FolderDraft, refuse};
use crate::cli::packages::variables::extend_example;

pub(super) async fn run(client: &Client, directory: &Path, out: Printer) -> Result<(), CliError> {
    if std::fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some()) {
        let fix = "name a new directory, or add the later edits to this one with `syncline config edits --write DIR`";
        return Err(refuse(&format!("{} is not empty", directory.display()), fix));
    }
    let packed: PackedFiles = client.get(&["v1", "integration", "files"], &[]).await?;
    let made: Page<ConsoleEdit> = client.get(&["v1", "edits"], &[]).await?;
    let files = edits::apply(&package::unpack(&packed.files).map_err(CliError::internal)?, &made.items);
    let is_inside =
        |name: &str| Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
    if let Some(name) = files.keys().find(|name| !is_inside(name)) {
        return Err(refuse(
            &format!("the node has a file `{name}`, which is outside the directory"),
            "apply files without it",
        ));
    }
    let mut draft = FolderDraft::create(directory)?;
    draft.files = files;
    if is_packaged(&draft.files) {
        let expansion = expand(&draft.files, "");
        extend_example(&mut draft, &expansion)?;
    }
    out.print_report(&draft.commit()?, |written| {
        format!(
            "Wrote {} files to {}. Addresses and keys are not among them.",
            written.len(),
            directory.display()
        )
    })
}
