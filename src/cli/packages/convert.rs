//! Replaces the files that release 9902ab9d copied into a folder by entries in its `company.yaml`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::Value;
use syncline_actors::document::parse;
use syncline_formats::content::decode_text;
use syncline_integration::packages::{COMPANY, Expansion, is_packaged};
use syncline_integration::{Files, read_files};

use super::company::{CompanyEditor, HEAD};
use super::draft::{FolderDraft, refuse};
use super::edits::{EditedCopy, compare_copy, has_call};
use super::yaml_edit::list_entries;
use crate::cli::CliError;
use crate::shipped::{
    FIRST_CURSOR, ORDER_TO_CASH, ORIGINALS, PACKAGED_TEMPLATES, SYNC_TEMPLATES, find_package,
    list_copied_systems, read_common_copies, read_system_copies, split_head,
};

const README: &str = "README.md";

/// The file for the named expressions that a user's own files call, and that are private in the packages.
const KEPT: &str = "expressions/kept_from_copies.yaml";

/// A system whose files were copied.
struct CopiedSystem {
    package: &'static str,
    templates: Vec<&'static str>,
    originals: Files,
}

/// The result of taking the copies out of a draft.
#[derive(Default)]
pub(super) struct Conversion {
    pub(super) edits: Vec<EditedCopy>,
    /// The copied files as they were shipped, with the folder's start days.
    pub(super) originals: Files,
}

/// Returns the templates of which an integration without packages has copies.
pub(in crate::cli) fn list_copied_templates(files: &Files) -> Vec<&'static str> {
    let orders = (ORDER_TO_CASH, "roles/receivables.yaml".to_owned(), "types/commerce.yaml".to_owned());
    let syncs = SYNC_TEMPLATES
        .map(|(name, kind)| (name, format!("types/{kind}_sync.yaml"), format!("expressions/{kind}s.yaml")));
    let copied = [orders]
        .into_iter()
        .chain(syncs)
        .filter(|(_, one, other)| files.contains_key(one) && files.contains_key(other));
    copied.map(|(name, ..)| name).filter(|_| !is_packaged(files)).collect()
}

/// Takes the copies out of a draft, sets the edited ones aside, and names their packages in `company.yaml`. Tables stay.
pub(super) fn replace_copies(
    draft: &mut FolderDraft,
    templates: &[&'static str],
) -> Result<Conversion, CliError> {
    let systems = find_systems(&draft.files, templates);
    let common: Files = templates.iter().flat_map(|template| read_common_copies(template)).collect();
    replace_introductions(draft, &common)?;
    let mut file = CompanyEditor::open(draft)?;
    let mut all = [&common].into_iter().chain(systems.values().map(|system| &system.originals));
    let since = all.find_map(|originals| find_start_day(originals, &draft.files)).ok_or_else(|| {
        refuse(
            "no source says from which day it reads",
            "restore a line such as `start: \"2027-01-31T00:00:00Z\"` in one that polls",
        )
    })?;
    file.set(&["since"], since.as_str());
    let mut originals = set_start_day(&common, &since);
    for (name, system) in &systems {
        let day = find_start_day(&system.originals, &draft.files).unwrap_or_else(|| since.clone());
        file.set(&["systems", name], Value::Null);
        for (key, value, usual) in [("is", system.package, name), ("since", day.as_str(), &since)] {
            if value != usual {
                file.set(&["systems", name, key], value);
            }
        }
        originals.extend(set_start_day(&system.originals, &day));
        let folder = format!("{ORIGINALS}/{}", system.package);
        let kept = read_files(&draft.directory.join(&folder)).unwrap_or_default();
        draft.others.extend(kept.into_keys().map(|path| (format!("{folder}/{path}"), None)));
    }
    for template in templates {
        let members = systems.iter().filter(|(_, system)| system.templates.contains(template));
        let members: Vec<&str> = members.map(|(name, _)| name.as_str()).collect();
        file.set(&["uses", template], Value::Null);
        if *template != ORDER_TO_CASH || members.len() < systems.len() {
            file.set(&["uses", template, "systems"], members);
        }
    }
    originals.retain(|path, _| path.contains('/') && !path.starts_with("tables/"));
    let edits = remove_copies(draft, &originals)?;
    for (section, name, keys) in edits.iter().filter_map(|edit| edit.overlay.as_ref()) {
        for (key, value) in keys {
            file.set(&[section, name, key], value.clone());
        }
    }
    file.store(draft, "save it as UTF-8, with only `roles:` and a line for each role")?;
    Ok(Conversion { edits, originals })
}

/// Removes the README and the opening comment of `company.yaml`, which describe copies, unless they were edited.
fn replace_introductions(draft: &mut FolderDraft, common: &Files) -> Result<(), CliError> {
    if draft.read_bytes(README)?.map(|text| split_head(&decode_text(&text)).1).as_ref() == common.get(README)
    {
        draft.others.insert(README.to_owned(), None);
    }
    let old = common.get(COMPANY).and_then(|text| text.split_once("\nroles:"));
    if let (Some((old, _)), Some(text)) = (old, draft.files.get_mut(COMPANY)) {
        *text = text.replace(old, HEAD).replace(&old.replace('\n', "\r\n"), &HEAD.replace('\n', "\r\n"));
    }
    Ok(())
}

fn remove_copies(draft: &mut FolderDraft, originals: &Files) -> Result<Vec<EditedCopy>, CliError> {
    let definitions = list_definitions(originals.iter());
    let private: Vec<&str> = definitions.keys().map(String::as_str).collect();
    let mut edits = Vec::new();
    for (path, original) in originals {
        let own = draft.files.remove(path);
        if let Some(edit) = compare_copy(path, original, own.as_deref(), &private) {
            draft.set_aside(path)?;
            edits.push(edit);
        }
    }
    Ok(edits)
}

/// Returns the copied systems by the names of their connectors. Of two versions of a system, it takes the one with more equal files.
fn find_systems(files: &Files, templates: &[&'static str]) -> BTreeMap<String, CopiedSystem> {
    let packages: BTreeSet<_> = templates.iter().flat_map(|template| list_copied_systems(template)).collect();
    let find = |package: &'static str| {
        let copies = PACKAGED_TEMPLATES.map(|template| (template, read_system_copies(template, package)));
        let is_telling = |path: &String| {
            path.starts_with("connectors/")
                && copies.iter().filter(|(_, one)| one.contains_key(path)).count() == 1
        };
        let found = copies.iter().filter(|(template, one)| {
            templates.contains(template)
                && one.keys().any(|path| is_telling(path) && files.contains_key(path))
        });
        let (templates, originals): (Vec<_>, Vec<_>) = found.cloned().unzip();
        let originals: Files = originals.into_iter().flatten().collect();
        (!originals.is_empty()).then_some(CopiedSystem { package, templates, originals })
    };
    let mut found: Vec<_> = packages.into_iter().filter_map(find).collect();
    found.sort_by_cached_key(|system| {
        let is_equal = |(path, text): &(&String, &String)| {
            files.get(*path).is_some_and(|own| split_head(own).1 == **text)
        };
        system.originals.iter().filter(is_equal).count()
    });
    found
        .into_iter()
        .filter_map(|system| Some((find_package(system.package)?.manifest.system, system)))
        .collect()
}

/// Returns the first day that the copies have in the place of [`FIRST_CURSOR`]. Any other day in them then counts as an edit.
fn find_start_day(originals: &Files, files: &Files) -> Option<String> {
    originals.iter().find_map(|(path, original)| {
        let lead =
            original.split_once(FIRST_CURSOR)?.0.rsplit('\n').next()?.trim_start().trim_end_matches('"');
        let day =
            files.get(path)?.split_once(lead)?.1.trim_start_matches(['"', '\'']).get(.."2027-01-31".len())?;
        day.chars().all(|letter| letter.is_ascii_digit() || letter == '-').then(|| day.to_owned())
    })
}

fn set_start_day(originals: &Files, day: &str) -> Files {
    let time = format!("{day}T00:00:00Z");
    originals.iter().map(|(path, text)| (path.clone(), text.replace(FIRST_CURSOR, &time))).collect()
}

/// Returns the named expressions and functions of some files, each as a line of YAML.
fn list_definitions<'f>(files: impl Iterator<Item = (&'f String, &'f String)>) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    for (path, text) in files {
        let Some((folder @ ("expressions" | "functions"), _)) = path.split_once('/') else { continue };
        let Ok(node) = parse(path, text) else { continue };
        for (head, body) in list_entries(&node, folder) {
            all.insert(
                head.split('(').next().unwrap_or(head).trim().to_owned(),
                format!("{head}: {}", body.to_json()),
            );
        }
    }
    all
}

/// Gives the user the named expressions of the copies that their own files call, unless a library has them.
pub(super) fn keep_called_expressions(draft: &mut FolderDraft, expansion: &Expansion) {
    let mut lost = list_definitions(draft.before.iter());
    let present = list_definitions(expansion.files.iter());
    lost.retain(|name, _| !present.contains_key(name));
    let own = draft
        .before
        .keys()
        .filter(|path| !path.starts_with("tables/"))
        .filter_map(|path| draft.files.get(path));
    let (mut callers, mut lines) = (own.cloned().collect::<Vec<_>>(), String::new());
    while let Some(caller) = callers.pop() {
        for (_, line) in lost.extract_if(.., |name, _| has_call(&caller, name)) {
            let _ = writeln!(lines, "  {line}");
            callers.push(line);
        }
    }
    if !lines.is_empty() {
        let text = format!(
            "# Your own files call these. The packages have theirs under private names.\n\nexpressions:\n{lines}"
        );
        draft.files.entry(KEPT.to_owned()).or_insert(text);
        draft.notes.push(format!("{KEPT} keeps the named expressions that your own files call."));
    }
}
