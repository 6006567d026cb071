//! `syncline eject`: moves a pinned package into the user's own `packages/`, to be edited there.

use std::path::PathBuf;

use serde_json::json;
use syncline_integration::packages::{OWN, UNPACKED};

use super::draft::{FolderDraft, refuse};
use crate::cli::output::{Printer, wrap};
use crate::cli::{CliError, config_dir};
use crate::integration::{self, Integration};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  syncline eject order-to-cash      write config/packages/order-to-cash")]
pub(in crate::cli) struct Args {
    /// A package that the integration uses.
    package: String,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

pub(in crate::cli) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let (mut draft, name) = (FolderDraft::open(&args.config_dir, true)?, args.package.trim().to_lowercase());
    let (from, to) = (format!("{UNPACKED}/{name}"), format!("{OWN}/{name}"));
    if args.config_dir.join(&to).exists() {
        return Err(refuse(&format!("{} exists already", draft.locate(&to)), "edit the files there"));
    }
    if draft.lock.packages.remove(&name).is_none() {
        let pinned: Vec<&str> = draft.lock.packages.keys().map(String::as_str).collect();
        let fix = if pinned.is_empty() {
            "all its files are yours to edit already".to_owned()
        } else {
            format!("choose from: {}", pinned.join(", "))
        };
        return Err(refuse(&format!("the integration pins no package `{name}`"), &fix));
    }
    let package = draft.read_package(UNPACKED, &name);
    let package = package.ok_or_else(|| {
        refuse(&format!("{from} is missing or damaged"), "restore it, or run `syncline add`")
    })?;
    // A copy that was edited in place does not load, and is moved whole.
    let has_processes = package.files.keys().any(|path| path.contains("processes/"));
    let loaded = has_processes.then(|| integration::read(&draft.files, "").integration).flatten();
    for (path, text) in package.files {
        let old = format!("{from}/{path}");
        draft.files.remove(&old);
        let is_unused =
            |loaded: &Integration| loaded.migrations.values().all(|plan| *plan.process.place.file != *old);
        if !path.contains("migrations/") || !loaded.as_ref().is_some_and(is_unused) {
            draft.files.insert(format!("{to}/{path}"), text);
        }
        // A migration to the user's first version will need today's.
        for process in
            loaded.iter().flat_map(|loaded| loaded.catalog.iter()).filter(|one| *one.place.file == *old)
        {
            draft.keep_version(process);
        }
    }
    draft.store_lock();
    let (written, folder) = (draft.commit()?, draft.locate(&to));
    out.print_report(&json!({"package": name, "folder": folder, "written": written}), |_| {
        wrap(&format!("{folder} is yours to edit. `syncline update` no longer changes it, but shows the notes of later versions."), 0)
    })
}
