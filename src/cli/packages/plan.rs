//! Works out, in memory, what an integration's folder is after an update.

use std::collections::BTreeMap;

use serde::Serialize;
use syncline_actors::document::{Problems, Severity};
use syncline_integration::packages::{Expansion, FaultKind, OWN, expand, is_packaged};
use syncline_integration::review::compare_texts;
use syncline_integration::{Files, Integration};

use super::convert::{keep_called_expressions, list_copied_templates, replace_copies};
use super::draft::{FolderDraft, refuse};
use super::edits::{EditKind, EditedCopy};
use super::variables::extend_example;
use super::yaml_edit::read_value;
use crate::cli::{CliError, diff};
use crate::integration;
use crate::shipped::list_packages;

/// The version of every package that release 9902ab9d copied.
const COPIED_VERSION: u32 = 1;

/// A package of which the program has a later version.
#[derive(Debug, Serialize)]
pub(super) struct PackageStep {
    pub(super) package: String,
    pub(super) from: u32,
    pub(super) to: u32,
    /// True if it is in `packages/`, and so stays as it is.
    pub(super) own: bool,
    pub(super) notes: Vec<VersionNote>,
}

#[derive(Debug, Serialize)]
pub(super) struct VersionNote {
    version: u32,
    pub(super) note: String,
    pub(super) fixes: Option<&'static str>,
}

/// An update that is in a draft, and not yet written.
#[derive(Default)]
pub(super) struct PackageUpdate {
    pub(super) steps: Vec<PackageStep>,
    pub(super) edits: Vec<EditedCopy>,
    /// The integration before and after; `None` if nothing changes, or if edits are in the way.
    pub(super) change: Option<Box<(Integration, Integration)>>,
}

impl PackageStep {
    fn new(name: &str, from: u32, own: bool) -> Option<Self> {
        let manifest = &list_packages().get(name)?.manifest;
        let notes =
            manifest.changes.iter().filter(|change| change.version > from).map(|change| VersionNote {
                version: change.version,
                note: change.note.clone(),
                fixes: change.fixes.map(|kind| match kind {
                    FaultKind::Money => "money",
                    FaultKind::Access => "access",
                }),
            });
        Some(Self { package: name.to_owned(), from, to: manifest.version, own, notes: notes.collect() })
    }
}

impl PackageUpdate {
    /// Updates a draft. With `sets_aside`, edits that no package takes do not stop that.
    pub(super) fn prepare(draft: &mut FolderDraft, sets_aside: bool) -> Result<Self, CliError> {
        if is_packaged(&draft.files) {
            return Self::move_packages(draft);
        }
        let templates = list_copied_templates(&draft.files);
        if templates.is_empty() {
            let message = format!("{} has no packages, and no copy of one", draft.directory.display());
            return Err(refuse(&message, "`syncline connectors update` updates copied connectors"));
        }
        Self::convert(draft, &templates, sets_aside)
    }

    fn move_packages(draft: &mut FolderDraft) -> Result<Self, CliError> {
        let (present, mut steps) = (expand(&draft.files, ""), Vec::new());
        draft.check_problems(&present.problems)?;
        for used in &present.packages {
            let (name, step) = (&used.name, PackageStep::new(&used.name, used.version, used.is_own));
            if used.is_own {
                steps.extend(step.filter(|step| step.to > step.from));
            } else if step.as_ref().is_none_or(|step| step.to < step.from) {
                let message = format!("version {} of `{name}` is newer than this program", used.version);
                return Err(refuse(&message, "use the program that pinned it, or a later one"));
            } else if list_packages()[name].compute_digest() != draft.lock.packages[name].digest {
                draft.unpack(&list_packages()[name]);
                steps.extend(step);
            }
        }
        if draft.files == draft.before {
            return Ok(Self { steps, ..Self::default() });
        }
        let old = diff::read(&draft.before, &draft.directory.to_string_lossy())?;
        let expansion = draft.complete()?;
        keep_earlier_versions(draft, &old, &expansion);
        let loaded = draft.load();
        let new = finish(draft, loaded, &expansion)?;
        Ok(Self { steps, edits: Vec::new(), change: Some(Box::new((old, new))) })
    }

    fn convert(
        draft: &mut FolderDraft,
        templates: &[&'static str],
        sets_aside: bool,
    ) -> Result<Self, CliError> {
        let conversion = replace_copies(draft, templates)?;
        let (mut edits, shipped) = (conversion.edits, list_versions(&conversion.originals));
        edits.extend(remove_own_versions(draft, &shipped)?);
        let expansion = draft.complete()?;
        let steps =
            expansion.packages.iter().filter_map(|used| PackageStep::new(&used.name, COPIED_VERSION, false));
        let steps = steps.collect();
        if !sets_aside && edits.iter().any(|edit| edit.kind == EditKind::NotCarried) {
            return Ok(Self { steps, edits, change: None });
        }
        let old = diff::read(&draft.before, &draft.directory.to_string_lossy())?;
        let (mut with_shipped, packaged) = (draft.before.clone(), list_versions(&expansion.files));
        for (path, process @ (name, version)) in &shipped {
            let ahead = old.catalog.newest(name).map_or(0, |newest| newest.version.saturating_sub(*version));
            if ahead > 0 {
                draft.lock.raised.insert(name.clone(), ahead);
            }
            // Entities may still run on the version that was edited in place, and its stored text needs its named expressions.
            if ahead > 0 && old.catalog.version(name, *version).is_none() {
                with_shipped
                    .insert(format!("processes/{name}.shipped.yaml"), conversion.originals[path].clone());
            }
            let is_edited =
                ahead > 0 || edits.iter().any(|edit| edit.file == *path && edit.kind == EditKind::NotCarried);
            if is_edited && packaged.values().any(|same| same == process) {
                skip_version(draft, name);
            }
        }
        let fuller = (with_shipped != draft.before)
            .then(|| integration::read(&with_shipped, "").integration)
            .flatten();
        keep_called_expressions(draft, &expansion);
        let load = |draft: &mut FolderDraft| {
            draft.store_lock();
            let expansion = expand(&draft.files, "");
            keep_earlier_versions(draft, fuller.as_ref().unwrap_or(&old), &expansion);
            draft.load()
        };
        let mut loaded = load(draft);
        if sets_aside
            && loaded.as_ref().is_err_and(|problems| leave_out_migrations(draft, &shipped, problems))
        {
            loaded = load(draft);
        }
        let new = finish(draft, loaded, &expansion)?;
        Ok(Self { steps, edits, change: Some(Box::new((old, new))) })
    }
}

/// The name and version of processes, by their files.
type ProcessVersions = BTreeMap<String, (String, u32)>;

fn list_versions(files: &Files) -> ProcessVersions {
    let processes =
        files.iter().filter(|(path, _)| path.starts_with("processes/") && !path.ends_with(".test.yaml"));
    let read = |(path, text): (&String, &String)| {
        let value = read_value(text)?;
        Some((
            path.clone(),
            (value["process"].as_str()?.to_owned(), u32::try_from(value["version"].as_u64()?).ok()?),
        ))
    };
    processes.filter_map(read).collect()
}

/// Sets aside the user's further files of shipped processes. Returns those with a later version, which are edits.
fn remove_own_versions(
    draft: &mut FolderDraft,
    shipped: &ProcessVersions,
) -> Result<Vec<EditedCopy>, CliError> {
    let mut edits = Vec::new();
    for (file, (name, version)) in list_versions(&draft.files) {
        let Some((path, (_, first))) = shipped.iter().find(|(_, (own, _))| *own == name) else { continue };
        let text = draft.files.remove(&file).unwrap_or_default();
        draft.set_aside(&file)?;
        if version > *first {
            let diff = compare_texts(draft.before.get(path).map_or("", String::as_str), &text);
            edits.push(EditedCopy { file, kind: EditKind::NotCarried, diff, overlay: None });
        }
    }
    Ok(edits)
}

/// Skips a version of each edited process that the package's migration does not fit. Returns true if there is one.
fn leave_out_migrations(draft: &mut FolderDraft, shipped: &ProcessVersions, problems: &Problems) -> bool {
    let count = draft.notes.len();
    for (name, _) in shipped.values() {
        let file = format!("/migrations/{name}.");
        if problems
            .iter()
            .any(|problem| problem.severity == Severity::Error && problem.place.file.contains(&file))
        {
            skip_version(draft, name);
        }
    }
    draft.notes.len() > count
}

/// Gives a package's process the next number, to which no migration leads from the user's version.
fn skip_version(draft: &mut FolderDraft, name: &str) {
    *draft.lock.raised.entry(name.to_owned()).or_default() += 1;
    draft.notes.push(format!("No migration fits your `{name}`, so running records stay on your version."));
}

/// Keeps each process version that the update takes away.
fn keep_earlier_versions(draft: &mut FolderDraft, old: &Integration, new: &Expansion) {
    let present: Vec<(String, u32)> = list_versions(&new.files).into_values().collect();
    for process in old.catalog.iter().filter(|one| !present.contains(&(one.name.to_string(), one.version))) {
        draft.keep_version(process);
    }
}

/// Refuses a result with mistakes, and notes what the user must fill in.
fn finish(
    draft: &mut FolderDraft,
    loaded: Result<Integration, Problems>,
    expansion: &Expansion,
) -> Result<Integration, CliError> {
    let new = loaded.map_err(|problems| {
        let rendered = problems.render(&draft.files);
        CliError::general(format!(
            "the update would leave these mistakes; nothing was written:\n\n{}\n",
            rendered.trim_end()
        ))
        .fix(format!("adapt company.yaml, your own files or those in {OWN}/, and try again"))
    })?;
    let variables = extend_example(draft, expansion)?;
    let is_new = |name: &&str| !draft.before.values().any(|text| text.contains(name));
    let names = variables.iter().filter(|one| one.required).map(|one| one.name.as_str()).filter(is_new);
    let names = names.collect::<Vec<_>>().join(", ");
    for (what, list) in [
        ("Set these new variables", names),
        ("Check the values in these new tables", draft.list_new_tables().join(", ")),
    ] {
        if !list.is_empty() {
            draft.notes.push(format!("{what}: {list}."));
        }
    }
    Ok(new)
}
