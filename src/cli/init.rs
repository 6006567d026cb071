//! `syncline init`: writes an integration to begin with.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde_json::json;
use syncline_base::clock::{Clock as _, SystemClock};

use super::output::{Printer, note, wrap};
use super::{CliError, config_dir, schema};
use crate::integration::{self, EnvSetting, Files, ORDER_TO_CASH, SYNC_TEMPLATES};

const EXAMPLES: &str = "\
Examples:
  syncline init                 make ./config, with a small example
  syncline init returns         make ./returns
  syncline init --template      list the templates
  syncline init --template order-to-cash --use shopify,odoo,stripe
  syncline init --template customer-sync --use odoo,hubspot";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The directory to make. It must not exist, or be empty.
    #[arg(default_value_os_t = config_dir())]
    directory: PathBuf,
    /// The words after the first, if the list of `--use` has spaces and no quotes.
    #[arg(hide = true)]
    rest: Vec<String>,
    /// Write this template instead of the small example. Without a name, list them.
    #[arg(long, value_name = "NAME", num_args = 0..=1, default_missing_value = "")]
    template: Option<String>,
    /// The systems for `order-to-cash` or a sync, separated by commas. `syncline connectors add` lists them.
    #[arg(long = "use", value_name = "SYSTEMS")]
    systems: Vec<String>,
}

/// The files of a template that were written, and what is left to do.
#[derive(Debug, Serialize)]
struct InitReport {
    written: Vec<String>,
    /// The connector of each role that is filled.
    roles: BTreeMap<String, String>,
    settings: Vec<EnvSetting>,
    tables: Vec<String>,
    notes: Vec<String>,
    /// The commands to run next.
    next: Vec<String>,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let (systems, directory) = read_systems(args)?;
    let template = args.template.as_deref().map(|name| name.trim().to_lowercase());
    match template.as_deref() {
        None | Some("") if !args.systems.is_empty() => {
            Err(CliError::input("--use needs a template; nothing was written")
                .fix(format!("add `--template {ORDER_TO_CASH}`")))
        }
        Some("") => list_templates(out),
        Some(template) => {
            let files =
                integration::template_files(template, &systems, SystemClock.now()).map_err(|error| {
                    let fix = wrap(&error.suggest_fix(), "  fix: ".len());
                    CliError::input(format!("{error}; nothing was written")).fix(fix.trim_start())
                })?;
            let report = build_report(template, &files, &directory, write_integration(&directory, &files)?);
            super::add::update::keep_originals(&systems, &directory)?;
            out.print_report(&report, |report| render_report(report, &directory))
        }
        None => {
            let names = write_integration(&directory, &integration::starter_files())?;
            out.print_report(&names, |names| names.join("\n"))?;
            note(format_args!("Read {} for the next steps.", directory.join("README.md").display()));
            Ok(())
        }
    }
}

/// Returns the systems in lower case, and the directory. The shell splits `--use a, b DIR`, so that `b` arrives in the place of the directory.
fn read_systems(args: &Args) -> Result<(Vec<String>, PathBuf), CliError> {
    let first = (args.directory != config_dir() || !args.rest.is_empty()).then(|| args.directory.clone());
    let mut words = first.into_iter().chain(args.rest.iter().map(PathBuf::from));
    let mut list = args.systems.join(",");
    while list.ends_with(',')
        && let Some(word) = words.next()
    {
        list.push_str(&word.to_string_lossy());
    }
    let directory = words.next().unwrap_or_else(config_dir);
    if let Some(word) = words.next() {
        let message = format!(
            "both {} and {} would be the directory; nothing was written",
            directory.display(),
            word.display()
        );
        return Err(CliError::input(message)
            .fix("name one directory, and put commas between systems: `--use shopify,odoo`"));
    }
    let names = list.split([',', ' ']).filter(|name| !name.is_empty());
    Ok((names.map(str::to_lowercase).collect(), directory))
}

fn list_templates(out: Printer) -> Result<(), CliError> {
    let templates = integration::list_templates();
    let all: Vec<_> =
        templates.iter().map(|(name, about)| json!({"template": name, "about": about})).collect();
    let rows = templates.into_iter().map(|(name, about)| [name, about]);
    out.print_report(&all, |_| out.render_table(&["template", "what it writes"], rows))
}

/// Writes `files` and the editors' schemas into a new or empty directory. Returns their paths.
fn write_integration(directory: &Path, files: &Files) -> Result<Vec<String>, CliError> {
    let is_used = std::fs::read_dir(directory).is_ok_and(|mut entries| entries.next().is_some());
    if is_used || directory.is_file() {
        let message = format!("{} exists already", directory.display());
        return Err(CliError::input(message).fix("name another directory: `syncline init NAME`"));
    }
    let mut names = write_files(directory, files)?;
    names.extend(schema::write_all(&directory.join(schema::DIRECTORY))?);
    Ok(names)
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

fn build_report(template: &str, files: &Files, directory: &Path, written: Vec<String>) -> InitReport {
    let has_text = |folder: &str, words: &str| {
        files.iter().any(|(path, text)| path.starts_with(folder) && text.contains(words))
    };
    let place = quote_for_shell(&directory.to_string_lossy());
    let mut notes = Vec::new();
    let mut next = vec![format!("syncline lint {place}"), format!("syncline test {place}")];
    if template == ORDER_TO_CASH && !has_text("sources/", "event: order.reported") {
        notes.push("None of these systems sends orders. Add a shop or a CRM with `syncline connectors add`, or write a source that sends `order.reported`.".to_owned());
    }
    let synced = SYNC_TEMPLATES.iter().find(|(name, _)| *name == template).map(|(_, process)| process);
    if let Some(process) = synced {
        notes.push(format!(
            "Read the top of each connectors/*/{process}s.yaml: it names the rights that a sync needs, and what travels."
        ));
    }
    let processes = files.keys().filter_map(|path| path.strip_prefix("processes/")?.strip_suffix(".yaml"));
    let (own, others): (Vec<&str>, Vec<&str>) =
        processes.filter(|name| !name.contains('.')).partition(|name| *name == template);
    if !own.is_empty() && !others.is_empty() {
        notes.push(format!(
            "`{template}` needs these processes, so they are there too: {}.",
            others.join(", ")
        ));
    }
    if has_text("connectors/", "\nsandbox: true") {
        notes.push("The connectors call the simulated systems of `syncline sandbox` until you change their addresses and credentials.".to_owned());
        next.push("syncline sandbox &".to_owned());
    }
    let with_checks = files.iter().filter(|(_, text)| text.contains("\nchecks:"));
    let checked: BTreeSet<&str> = with_checks
        .filter_map(|(path, _)| Some(path.strip_prefix("connectors/")?.split_once('/')?.0))
        .collect();
    next.extend(checked.iter().map(|name| format!("syncline connectors check {name} --config-dir {place}")));
    next.push(format!("syncline run --set node.config_dir={place}"));
    if let Some(process) = synced {
        next.push(format!("syncline sync plan {process}"));
    }
    let tables = files.keys().filter(|path| path.starts_with("tables/"));
    InitReport {
        written,
        roles: integration::find_roles(files),
        settings: integration::list_settings(files),
        tables: tables.map(|path| directory.join(path).display().to_string()).collect(),
        notes,
        next,
    }
}

fn render_report(report: &InitReport, directory: &Path) -> String {
    let mut parts = vec![format!("Wrote {} files to {}.", report.written.len(), directory.display())];
    parts.extend(report.notes.iter().map(|text| wrap(text, 0)));
    let roles = report.roles.iter().map(|(role, connector)| format!("{role}: {connector}"));
    let settings = |required: bool| -> Vec<String> {
        let chosen: Vec<_> = report.settings.iter().filter(|one| one.required == required).collect();
        chosen
            .chunk_by(|one, next| one.about == next.about && one.file == next.file)
            .map(render_settings)
            .collect()
    };
    let sections: [(&str, Vec<String>); 5] = [
        ("Roles, in company.yaml:", roles.collect()),
        ("Set these environment variables:", settings(true)),
        ("Optional:", settings(false)),
        ("Check the values in these tables:", report.tables.clone()),
        ("Then run:", report.next.clone()),
    ];
    let filled = sections.into_iter().filter(|(_, lines)| !lines.is_empty());
    parts.extend(filled.map(|(title, lines)| format!("{title}\n  {}", lines.join("\n  "))));
    parts.join("\n\n")
}

/// Renders variables that share a description: a line for each name, and the description below.
fn render_settings(settings: &[&EnvSetting]) -> String {
    let names: Vec<&str> = settings.iter().map(|one| one.name.as_str()).collect();
    let describe = |one: &&EnvSetting| {
        if one.about.is_empty() { format!("see {}", one.file) } else { one.about.clone() }
    };
    format!("{}\n{}", names.join("\n  "), wrap(&settings.first().map(describe).unwrap_or_default(), 6))
}

pub(super) fn quote_for_shell(word: &str) -> String {
    let is_plain = word.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}
