//! `syncline add`: adds packages and systems to an integration, or completes its folder after `company.yaml` was edited.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Serialize;
use syncline_integration::packages::{COMPANY, PackageInUse, PackageKind, is_packaged, read_own_packages};
use syncline_integration::{Error, read_files};

use super::convert::list_copied_templates;
use super::draft::{FolderDraft, refuse};
use super::variables::{extend_example, render_variables};
use super::yaml_edit::read_value;
use crate::cli::output::{Printer, render_sections, wrap};
use crate::cli::{CliError, config_dir};
use crate::shipped::{EnvSetting, list_packages};

mod choice;

pub(in crate::cli) use choice::PackageChoice;

const EXAMPLES: &str = "\
Examples:
  syncline add                  list the packages; write what company.yaml needs
  syncline add stripe
  syncline add customer-sync --use shopify,odoo
  syncline add shopify --as shop_us --company us";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(in crate::cli) struct Args {
    #[command(flatten)]
    choice: PackageChoice,
    /// The integration's directory.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
}

/// The files that were written, and what is left to do.
#[derive(Debug, Default, Serialize)]
struct AdditionReport {
    written: Vec<String>,
    /// The names of the new variables that are required.
    settings: Vec<String>,
    variables: Vec<EnvSetting>,
    /// The roles that were filled, each with its system.
    roles: BTreeMap<String, String>,
    tables: Vec<String>,
    notes: Vec<String>,
    packages: Vec<PackageRow>,
}

/// A package that the program or the integration has.
#[derive(Debug, Serialize)]
struct PackageRow {
    package: String,
    about: String,
    /// The version in the program.
    version: Option<u32>,
    /// The version in the integration.
    in_use: Option<u32>,
    own: bool,
}

pub(in crate::cli) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let has_no_packages = match read_files(&args.config_dir) {
        Ok(files) => {
            let company = files.get(COMPANY).and_then(|text| read_value(text)).unwrap_or_default();
            !is_packaged(&files) && company["uses"].is_null() && company["systems"].is_null()
        }
        Err(error) => matches!(error, Error::Missing(_) | Error::Empty(_)) && args.config_dir == config_dir(),
    };
    if args.choice.names.is_empty() && has_no_packages {
        let report = AdditionReport { packages: list_rows(&[]), ..AdditionReport::default() };
        return out.print_report(&report, |report| render_rows(&report.packages, out));
    }
    add_packages(FolderDraft::open(&args.config_dir, true)?, &args.choice, out)
}

/// Adds the chosen packages to a draft, and writes it.
pub(in crate::cli) fn add_packages(
    mut draft: FolderDraft,
    choice: &PackageChoice,
    out: Printer,
) -> Result<(), CliError> {
    if let Some(template) = list_copied_templates(&draft.files).first() {
        let message = format!("{} has a copy of `{template}` instead of packages", draft.directory.display());
        return Err(refuse(
            &message,
            "run `syncline update` first, or copy a system with `syncline connectors add`",
        ));
    }
    if !choice.names.is_empty() {
        // They are not read until company.yaml names a package.
        let own = read_own_packages(&draft.directory).map_err(|error| CliError::input(error.to_string()))?;
        draft.files.extend(own);
    }
    draft.repair()?;
    let roles = choice.apply(&mut draft)?;
    let expansion = draft.complete()?;
    draft.check_problems(&expansion.problems)?;
    let packages = list_rows(&expansion.packages);
    if !choice.names.is_empty() {
        let is_behind =
            packages.iter().any(|row| !row.own && row.in_use.is_some() && row.in_use < row.version);
        draft.check_problems(&draft.load().err().unwrap_or_default()).map_err(|error| {
            if is_behind {
                error.fix("run `syncline update` first: the other packages are older")
            } else {
                error
            }
        })?;
    }
    let variables = extend_example(&mut draft, &expansion)?;
    let mut settings: Vec<String> =
        variables.iter().filter(|one| one.required).map(|one| one.name.clone()).collect();
    settings.sort();
    let (written, tables) = (draft.commit()?, draft.list_new_tables());
    let report =
        AdditionReport { written, settings, variables, roles, tables, notes: draft.notes.clone(), packages };
    out.print_report(&report, |report| {
        let text = render_report(report, &draft);
        if choice.names.is_empty() {
            format!("{}\n\n{text}", render_rows(&report.packages, out))
        } else {
            text
        }
    })
}

fn list_rows(used: &[PackageInUse]) -> Vec<PackageRow> {
    let all = list_packages().values().chain(used.iter().map(|one| &one.package)).map(|one| &one.manifest);
    let all: BTreeMap<_, _> = all.map(|one| ((one.kind != PackageKind::Processes, &one.name), one)).collect();
    let rows = all.into_values().filter_map(|manifest| {
        let used = used.iter().find(|one| one.name == manifest.name);
        (used.is_some() || manifest.kind != PackageKind::Library).then(|| PackageRow {
            package: manifest.name.clone(),
            about: manifest.about.clone(),
            version: list_packages().get(&manifest.name).map(|one| one.manifest.version),
            in_use: used.map(|one| one.version),
            own: used.is_some_and(|one| one.is_own),
        })
    });
    rows.collect()
}

fn render_rows(rows: &[PackageRow], out: Printer) -> String {
    let rows = rows.iter().map(|row| {
        let in_use =
            row.in_use.map(|version| format!("{} {version}", if row.own { "your own" } else { "version" }));
        [row.package.clone(), in_use.unwrap_or_default(), row.about.clone()]
    });
    out.render_table(&["package", "in use", "what it does"], rows)
}

fn render_report(report: &AdditionReport, draft: &FolderDraft) -> String {
    let mut parts = vec![match report.written.len() {
        0 => format!("{} has all that its company.yaml needs.", draft.directory.display()),
        count => format!("Wrote {count} files to {}.", draft.directory.display()),
    }];
    parts.extend(report.notes.iter().map(|text| wrap(text, 0)));
    parts.extend(render_sections([
        (
            "Roles, in company.yaml:",
            report.roles.iter().map(|(role, system)| format!("{role}: {system}")).collect(),
        ),
        ("Set these variables, in .env or in the environment:", render_variables(&report.variables, true)),
        ("Optional:", render_variables(&report.variables, false)),
        ("Check the values in these tables:", report.tables.clone()),
    ]));
    if !report.written.is_empty() {
        let next = "A running node gets the files from `syncline config apply`. A restart reads them only if none were ever applied.";
        parts.push(wrap(next, 0));
    }
    parts.join("\n\n")
}
