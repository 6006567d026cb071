//! `syncline connectors add`: copies the connector of a known system into an integration, or adds its package if the integration has some.

use std::path::{Path, PathBuf};

use serde_json::json;
use syncline_actors::document::suggest;
use syncline_actors::time::Timestamp;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_integration::packages::is_packaged;
use syncline_integration::packages::undo::{FileChanges, FolderWriter};

use super::output::{Printer, note};
use super::packages::add::{PackageChoice, add_packages};
use super::packages::draft::{FolderDraft, lock_folder};
use super::{CliError, config_dir};
use crate::integration::{self, Files, ORDER_TO_CASH, PROOF_LEVELS, SYNC_TEMPLATES};
use crate::shipped::{ORIGINALS, UNDATED, list_packages};
use crate::shipped::{SCENARIOS, describe_frozen_connector, list_systems_for};

pub(super) mod update;

const EXAMPLES: &str = "\
Examples:
  # list the systems, and how each was tested
  syncline connectors add

  # write config/connectors/stripe.yaml and xero.yaml
  syncline connectors add stripe xero

They call the real systems. docs/systems/vendors.md leads from the credentials to the first record.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The systems. Default: list all.
    #[arg(value_name = "SYSTEM")]
    names: Vec<String>,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    if args.names.is_empty() {
        return list(out);
    }
    let directory = &args.config_dir;
    let (packages, copied): (Vec<String>, Vec<String>) = args
        .names
        .iter()
        .cloned()
        .partition(|name| list_packages().contains_key(name) && has_packages(directory));
    let writer = (directory.is_dir() && packages.is_empty()).then(|| lock_folder(directory)).transpose()?;
    let mut files = collect_files(&copied, directory, SystemClock.now())?;
    // Two systems may share a file, e.g. of named expressions.
    files.retain(|name, text| {
        name.starts_with("connectors/")
            || !std::fs::read(directory.join(name)).is_ok_and(|old| old == text.as_bytes())
    });
    refuse_existing(directory, &files, "delete it first, or leave out its name")?;
    let mut changes = list_originals(&copied, directory)?;
    if !packages.is_empty() {
        let mut draft = FolderDraft::open(directory, true)?;
        draft.files.extend(files);
        draft.others = changes;
        return add_packages(draft, &PackageChoice::new(packages), out);
    }
    let required = integration::list_settings(&files).into_iter().filter(|setting| setting.required);
    let mut settings: Vec<String> = required.map(|setting| setting.name).collect();
    settings.sort();
    if files.values().any(|text| text.contains("\nsubscribes:\n  customer:")) && !has_customers(directory)? {
        files.extend(integration::customer_files());
    }
    let written: Vec<String> = files.keys().map(|name| directory.join(name).display().to_string()).collect();
    changes.extend(to_changes(&files));
    write_changes(&writer.map_or_else(|| lock_folder(directory), Ok)?, directory, &changes)?;
    let roles = integration::find_roles(&files);
    out.print_report(&json!({"written": written, "settings": settings, "roles": roles}), |_| {
        written.join("\n")
    })?;
    if !settings.is_empty() {
        note(format_args!("Set {}. The comments of the files say where to find them.", settings.join(", ")));
    }
    for (role, connector) in &roles {
        let company = directory.join("company.yaml");
        note(format_args!("To use it, write `{role}: {connector}` in {}.", company.display()));
    }
    copied.iter().filter_map(|name| describe_frozen_connector(name)).for_each(note);
    note("A node that runs reads the files when it starts again.");
    Ok(())
}

fn has_packages(directory: &Path) -> bool {
    integration::read_files(directory).is_ok_and(|files| is_packaged(&files))
}

pub(super) fn refuse_existing(directory: &Path, files: &Files, fix: &str) -> Result<(), CliError> {
    let Some(path) = files.keys().map(|name| directory.join(name)).find(|path| path.exists()) else {
        return Ok(());
    };
    Err(CliError::input(format!("{} exists already; nothing was written", path.display())).fix(fix))
}

pub(super) fn to_changes(files: &Files) -> FileChanges {
    files.iter().map(|(name, text)| (name.clone(), Some(text.clone().into_bytes()))).collect()
}

pub(super) fn write_changes(
    writer: &FolderWriter,
    directory: &Path,
    changes: &FileChanges,
) -> Result<(), CliError> {
    let before = integration::read_files(directory).unwrap_or_default();
    writer
        .write(&before, changes)
        .map_err(|error| CliError::input(format!("cannot write {error}; nothing was written")))
}

/// Returns the changes that keep the shipped files of systems that are being copied or updated.
fn list_originals(names: &[String], directory: &Path) -> Result<FileChanges, CliError> {
    let mut changes = FileChanges::new();
    for name in names {
        let folder = format!("{ORIGINALS}/{name}");
        let old = integration::read_files(&directory.join(&folder)).unwrap_or_default().into_keys();
        let new = to_changes(&collect_files(std::slice::from_ref(name), directory, UNDATED)?);
        changes.extend(
            old.map(|file| (file, None))
                .chain(new)
                .map(|(file, content)| (format!("{folder}/{file}"), content)),
        );
    }
    Ok(changes)
}

/// Returns the files of the systems. Only an integration with roles or from a template for a sync gets more than their connections.
fn collect_files(names: &[String], directory: &Path, now: Timestamp) -> Result<Files, CliError> {
    let has_roles = directory.join("roles").is_dir();
    let is_beside_packages = has_packages(directory);
    let vendors = integration::vendor_files();
    let mut files = Files::new();
    for name in names {
        let synced: Files = SYNC_TEMPLATES
            .iter()
            .filter(|(_, process)| directory.join(format!("types/{process}_sync.yaml")).is_file())
            .filter_map(|(template, _)| integration::sync_system_files(template, name, now))
            .flatten()
            .collect();
        let own = if is_beside_packages && vendors.contains_key(name) && !has_customers(directory)? {
            let mut own = integration::system_files(name, now).unwrap_or_default();
            own.retain(|path, _| path.strip_prefix("connectors/").is_some_and(|rest| !rest.contains('/')));
            Some(own)
        } else if has_roles {
            integration::system_files(name, now)
        } else if !synced.is_empty() {
            Some(synced)
        } else {
            vendors.get(name).map(|text| {
                let connector = integration::find_connector_name(text).unwrap_or(name.as_str());
                Files::from([(format!("connectors/{connector}.yaml"), text.clone())])
            })
        };
        for (path, text) in own.ok_or_else(|| refuse_unknown(name))? {
            if files.get(&path).is_some_and(|other| *other != text) {
                let message =
                    format!("`{name}` and another of these systems both have {path}; nothing was written");
                return Err(CliError::input(message).fix("leave one of them out"));
            }
            files.insert(path, text);
        }
    }
    Ok(files)
}

fn list(out: Printer) -> Result<(), CliError> {
    out.print_report(&integration::list_systems(), |systems| {
        let rows = systems.iter().map(|one| [one.system.clone(), one.about.clone(), one.proof.clone()]);
        let table = out.render_table(&["system", "what it does", "proof"], rows);
        let legend = out.render_facts(PROOF_LEVELS.map(|(level, meaning)| (level, meaning.to_owned())));
        let mut parts = vec![table, legend];
        for template in std::iter::once(ORDER_TO_CASH).chain(SYNC_TEMPLATES.map(|(template, _)| template)) {
            let usable = systems
                .iter()
                .filter(|one| one.sync.contains(&template) || one.order_to_cash && template == ORDER_TO_CASH);
            let names: Vec<&str> = usable.map(|one| one.system.as_str()).collect();
            let line = format!("For `syncline init --template {template} --use`: {}.", names.join(", "));
            parts.push(super::output::wrap(&line, 0));
        }
        for scenario in SCENARIOS {
            let name = scenario.name;
            let line = format!(
                "For `syncline init --template {name} --use`: {}.",
                scenario.list_systems().join(", ")
            );
            parts.push(super::output::wrap(&line, 0));
        }
        parts.join("\n\n")
    })
}

fn refuse_unknown(name: &str) -> CliError {
    let systems = integration::list_systems();
    if systems.iter().any(|one| one.system == name) {
        let message = format!("`{name}` needs an integration with roles; nothing was written");
        let mut templates = std::iter::once(ORDER_TO_CASH).chain(SCENARIOS.map(|scenario| scenario.name));
        let template = templates.find(|template| list_systems_for(template).iter().any(|one| one == name));
        let template = template.unwrap_or(ORDER_TO_CASH);
        return CliError::input(message)
            .fix(format!("make one: `syncline init --template {template} --use {name},…`"));
    }
    let failure = CliError::input(format!("there is no connector for `{name}` to add; nothing was written"));
    match suggest(name, systems.iter().map(|one| one.system.as_str())) {
        Some(near) => failure.fix(format!("did you mean `{near}`?")),
        None => failure
            .fix("`syncline connectors add` lists all; for others there is `syncline connectors import`"),
    }
}

/// Returns true if the integration has a process for customers.
fn has_customers(directory: &Path) -> Result<bool, CliError> {
    let files = match integration::read_files(directory) {
        Ok(files) => files,
        Err(integration::Error::Missing(_) | integration::Error::Empty(_)) => return Ok(false),
        Err(error) => return Err(CliError::input(error.to_string())),
    };
    let mut processes = files.iter().filter(|(name, _)| name.starts_with("processes/"));
    Ok(processes.any(|(_, text)| text.lines().any(|line| line.trim_end() == "process: customer")))
}
