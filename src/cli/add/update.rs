//! `syncline connectors update`: brings the copied files of a system up to the shipped ones, and keeps the user's edits.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::Serialize;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_integration::review::compare_texts;
use syncline_integration::{Files, read_files};

use super::collect_files;
use crate::cli::config::review::render_diff;
use crate::cli::output::{Printer, note};
use crate::cli::{CliError, config_dir, init};
use crate::shipped::{UNDATED, list_systems, merge_copy};

/// The folder that keeps the files of each system as they were shipped, by which edits are told from updates.
const ORIGINALS: &str = ".shipped";

const EXAMPLES: &str = "\
Examples:
  syncline connectors update                   show what would change
  syncline connectors update stripe --yes      write it
  syncline connectors update stripe --base old for a copy without .shipped/";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(in crate::cli) struct Args {
    /// The systems, as for `connectors add`. Default: all in `.shipped/`.
    #[arg(value_name = "SYSTEM")]
    names: Vec<String>,
    /// Write the files; without it, only show what would change.
    #[arg(long)]
    yes: bool,
    /// The integration as it was before you edited the copies, e.g. an old checkout.
    #[arg(long, value_name = "DIR", requires = "names")]
    base: Option<PathBuf>,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum UpdateKind {
    Added,
    Merged,
    Conflict,
    /// It differs, and its original is not known.
    Unknown,
    /// The program no longer has it.
    Dropped,
}

#[derive(Debug, Serialize)]
struct FileUpdate {
    file: String,
    kind: UpdateKind,
    diff: String,
}

/// The changes of all systems, before anything is written.
#[derive(Debug, Default)]
struct UpdatePlan {
    updates: Vec<FileUpdate>,
    texts: Files,
}

pub(in crate::cli) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let (names, mut plan) = (choose_systems(args)?, UpdatePlan::default());
    for name in &names {
        plan.add_system(name, args)?;
    }
    out.print_report(&plan.updates, |updates| render(updates, out))?;
    let has = |kind: UpdateKind| plan.updates.iter().any(|update| update.kind == kind);
    if has(UpdateKind::Unknown) {
        return Err(CliError::general("your edits cannot be told from updates; nothing was written")
            .fix("name the unedited files with --base DIR, e.g. an old checkout;\n       if you edited nothing, name the integration itself"));
    }
    if !args.yes {
        if !plan.updates.is_empty() {
            note("Nothing was written. Add --yes to write it.");
        }
        return Ok(());
    }
    init::write_files(&args.config_dir, &plan.texts)?;
    keep_originals(&names, &args.config_dir)?;
    if has(UpdateKind::Conflict) {
        return Err(CliError::general("the files were written, with conflicts")
            .fix("choose between the lines from <<<<<<< to >>>>>>>"));
    }
    if !plan.texts.is_empty() {
        note("Written. Run `syncline lint` and `syncline test`, then deploy.");
    }
    Ok(())
}

/// Stores the shipped files of systems that were just copied or updated.
pub(in crate::cli) fn keep_originals(names: &[String], directory: &Path) -> Result<(), CliError> {
    for name in names {
        let shipped = collect_files(std::slice::from_ref(name), directory, UNDATED)?;
        let folder = directory.join(ORIGINALS).join(name);
        for file in list_dropped(&folder, &shipped) {
            // If it stays, it is only reported again.
            let _ = std::fs::remove_file(folder.join(file));
        }
        init::write_files(&folder, &shipped)?;
    }
    Ok(())
}

/// Returns whether a connector differs from what was copied of `system`; `None` if it is no known copy of it.
pub(in crate::cli) fn is_edited(directory: &Path, system: &str, connector: &str) -> Option<bool> {
    let mut originals = read_files(&directory.join(ORIGINALS).join(system)).ok()?;
    let (main, folder) = (format!("connectors/{connector}.yaml"), format!("connectors/{connector}/"));
    originals.retain(|file, _| *file == main || file.starts_with(&folder));
    let differs = |(file, original): (&String, &String)| {
        let own = std::fs::read_to_string(directory.join(file)).unwrap_or_default();
        merge_copy(&own, &own, original, UNDATED).text != own
    };
    (!originals.is_empty()).then(|| originals.iter().any(differs))
}

fn list_dropped(originals: &Path, shipped: &Files) -> Vec<String> {
    read_files(originals).unwrap_or_default().into_keys().filter(|file| !shipped.contains_key(file)).collect()
}

fn choose_systems(args: &Args) -> Result<Vec<String>, CliError> {
    if let Some(base) = args.base.as_ref().filter(|base| !base.is_dir()) {
        return Err(CliError::input(format!("there is no directory {}", base.display())));
    }
    if !args.names.is_empty() {
        return Ok(args.names.clone());
    }
    let folder = args.config_dir.join(ORIGINALS);
    let names: Vec<_> =
        list_systems().into_iter().map(|one| one.system).filter(|name| folder.join(name).is_dir()).collect();
    if names.is_empty() {
        return Err(CliError::input(format!("{} names no system", folder.display()))
            .fix("name those that you copied: `syncline connectors update stripe`"));
    }
    Ok(names)
}

impl UpdatePlan {
    fn add_system(&mut self, name: &str, args: &Args) -> Result<(), CliError> {
        let (directory, kept) = (&args.config_dir, args.config_dir.join(ORIGINALS).join(name));
        let shipped = collect_files(&[name.to_owned()], directory, UNDATED)?;
        if !shipped.keys().any(|file| directory.join(file).exists()) {
            return Err(CliError::input(format!("{} has no file of `{name}`", directory.display()))
                .fix(format!("use `syncline connectors add {name}`, or delete {}", kept.display())));
        }
        for (file, text) in &shipped {
            let original = read_text(&args.base.as_ref().unwrap_or(&kept).join(file))?;
            // Two systems may share a file.
            let own = self.texts.get(file).cloned().or(read_text(&directory.join(file))?);
            self.add_file(file, original.as_deref(), own.as_deref(), text);
        }
        let dropped = list_dropped(&kept, &shipped).into_iter().filter(|file| directory.join(file).exists());
        self.updates.extend(dropped.map(|file| FileUpdate {
            file,
            kind: UpdateKind::Dropped,
            diff: String::new(),
        }));
        Ok(())
    }

    fn add_file(&mut self, file: &str, original: Option<&str>, own: Option<&str>, shipped: &str) {
        let before = own.unwrap_or_default();
        let merged = merge_copy(original.unwrap_or(before), before, shipped, SystemClock.now());
        let kind = match (original, own) {
            _ if merged.text == before => return,
            // To delete a file is an edit too.
            (Some(_), None) => return,
            (None, None) => UpdateKind::Added,
            (None, Some(_)) => UpdateKind::Unknown,
            _ if merged.conflicts > 0 => UpdateKind::Conflict,
            _ => UpdateKind::Merged,
        };
        self.updates.push(FileUpdate {
            file: file.to_owned(),
            kind,
            diff: compare_texts(before, &merged.text),
        });
        self.texts.insert(file.to_owned(), merged.text);
    }
}

/// Returns `None` if there is no such file.
fn read_text(path: &Path) -> Result<Option<String>, CliError> {
    match std::fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) if error.kind() == ErrorKind::InvalidData => {
            Err(CliError::input(format!("{} is not UTF-8; nothing was written", path.display()))
                .fix("save it as UTF-8"))
        }
        Err(error) => Err(CliError::input(format!("cannot read {}: {error}", path.display()))),
    }
}

fn render(updates: &[FileUpdate], out: Printer) -> String {
    if updates.is_empty() {
        return "Up to date.".to_owned();
    }
    let parts = updates.iter().map(|update| {
        let words = match update.kind {
            UpdateKind::Added => "new",
            UpdateKind::Merged => "updated, with your edits kept",
            UpdateKind::Conflict => "the update changes lines that you have edited",
            UpdateKind::Unknown => "differs from the shipped file (- yours, + shipped)",
            UpdateKind::Dropped => "no longer shipped; delete it unless you use it",
        };
        render_diff(&format!("{}: {words}", update.file), &update.diff, out)
    });
    parts.collect::<Vec<_>>().join("\n\n")
}
