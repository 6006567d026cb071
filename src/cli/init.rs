//! `syncline init`: writes a small integration to begin with.

use std::path::{Path, PathBuf};

use syncline_integration::{self as integration, Files};

use super::output::{Printer, note};
use super::{CliError, config_dir, schema};

const EXAMPLES: &str = "\
Examples:
  syncline init                 make ./config
  syncline init returns         make ./returns";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The directory to make. It must not exist, or be empty.
    #[arg(default_value_os_t = config_dir())]
    directory: PathBuf,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let directory = &args.directory;
    let is_used = std::fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some());
    if is_used || directory.is_file() {
        let message = format!("{} exists already", directory.display());
        return Err(CliError::input(message).fix("name another directory: `syncline init NAME`"));
    }
    let mut names = write_files(directory, &integration::starter_files())?;
    names.extend(schema::write_all(&directory.join(schema::DIRECTORY))?);
    out.print_report(&names, |names| names.join("\n"))?;
    note(format_args!("Read {} for the next steps.", directory.join("README.md").display()));
    Ok(())
}

/// Writes files below `directory`. Returns their paths.
pub(super) fn write_files(directory: &Path, files: &Files) -> Result<Vec<String>, CliError> {
    let write = |(name, text): (&String, &String)| {
        let path = directory.join(name);
        let parent = path.parent().unwrap_or(directory);
        std::fs::create_dir_all(parent)
            .and_then(|()| std::fs::write(&path, text))
            .map_err(|error| CliError::input(format!("cannot write {}: {error}", path.display())))?;
        Ok(path.display().to_string())
    };
    files.iter().map(write).collect()
}
