//! `syncline config edits`: lists what people have added in the console, and writes it into the files.

use std::path::Path;

use syncline_api::{ConsoleEdit, Page};
use syncline_integration::{edits, read_files};

use crate::cli::CliError;
use crate::cli::client::Client;
use crate::cli::output::{Printer, note};

pub(super) async fn run(client: &Client, write_to: Option<&Path>, out: Printer) -> Result<(), CliError> {
    let page: Page<ConsoleEdit> = client.get(&["v1", "edits"], &[]).await?;
    out.print_value(&page, |page| match &page.items[..] {
        [] => "Nothing was added in the console.".to_owned(),
        all => out.render_table(
            &["edit", "by", "at"],
            all.iter().map(|edit| [edit.describe(), edit.by.clone(), edit.at.clone()]),
        ),
    })?;
    let Some(directory) = write_to else { return Ok(()) };
    let files = read_files(directory).map_err(|error| CliError::input(error.to_string()))?;
    for (name, text) in
        edits::apply(&files, &page.items).into_iter().filter(|(name, text)| files.get(name) != Some(text))
    {
        let path = directory.join(&name);
        let is_inside = name
            .split_once('/')
            .is_some_and(|(part, rest)| matches!(part, "tables" | "banks") && !rest.contains(".."));
        let written = match path.parent().filter(|_| is_inside) {
            Some(folder) => std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, text)),
            None => Err(std::io::Error::other("it is neither a table nor a layout")),
        };
        written.map_err(|error| CliError::input(format!("cannot write {}: {error}", path.display())))?;
        note(format_args!("wrote {}", path.display()));
    }
    Ok(())
}
