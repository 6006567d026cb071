//! Finds the faults with money or access that an integration's packages have, and that the packages in this program have fixed.

use syncline_api::KnownFault;
use syncline_integration::packages::{FaultKind, PackageInUse, PackageKind, PackageManifest};
use syncline_integration::{Files, Integration};
use syncline_model::document::Place;

use crate::shipped::{
    PACKAGED_TEMPLATES, list_copied_systems, list_packages, read_common_copies, read_system_copies,
};

/// The version of the files that `init` copied before there were packages.
const COPIED_VERSION: u32 = 1;

/// Returns each fault with the line that names the version. Copied files have no such line.
pub(super) fn find_faults(integration: &Integration) -> Vec<(KnownFault, Option<Place>)> {
    let mut found: Vec<(KnownFault, Option<Place>)> = Vec::new();
    for newest in list_packages().values().map(|package| &package.manifest) {
        let used = integration.packages.iter().find(|used| used.name == newest.name && is_shipped(used));
        let version = used.map_or(COPIED_VERSION, |used| used.version);
        for change in newest.changes.iter().filter(|change| change.version > version) {
            let Some(kind) = change.fixes else { continue };
            let is_in_use =
                used.is_some() || (integration.packages.is_empty() && is_copied(newest, &integration.files));
            let base = newest.based_on.as_ref().map(|base| &base.value);
            if !is_in_use
                || found.iter().any(|(fault, _)| Some(&fault.package) == base && fault.note == change.note)
            {
                continue;
            }
            let fix = match used {
                Some(own) if own.is_own => format!(
                    "make the change in your copy and write `version: {}`, or delete packages/{} and run `syncline add`",
                    change.version, own.name
                ),
                _ => "run `syncline update`".to_owned(),
            };
            let concerns = match kind {
                FaultKind::Money => "money",
                FaultKind::Access => "access",
            };
            let (package, note) = (newest.name.clone(), change.note.clone());
            let fault = KnownFault { package, version, concerns, fixed_in: change.version, note, fix };
            found.push((fault, used.map(|used| used.place.clone())));
        }
    }
    found
}

/// Returns true for a package of this program, pinned or ejected; false for a user's package that only has its name.
pub(super) fn is_shipped(used: &PackageInUse) -> bool {
    let own = &used.package.manifest;
    list_packages().get(&used.name).map(|package| &package.manifest).is_some_and(|ours| {
        !used.is_own
            || own.about == ours.about
            || own.changes.iter().any(|change| ours.changes.contains(change))
    })
}

/// Returns true if an integration has most of the files that were copied for a package, edited or not.
fn is_copied(manifest: &PackageManifest, files: &Files) -> bool {
    // The demo has processes and sources of the same names, and no company.
    let has_most = |copies: Files| {
        2 * copies.keys().filter(|path| files.contains_key(*path)).count() > copies.len()
            && (files.contains_key("company.yaml") || !copies.contains_key("company.yaml"))
    };
    let name = manifest.name.as_str();
    let mut templates = PACKAGED_TEMPLATES.into_iter();
    if manifest.kind != PackageKind::System {
        let needs_it =
            |template: &str| list_packages()[template].manifest.needs.iter().any(|need| need.value == name);
        return templates.any(|template| {
            (template == name || needs_it(template)) && has_most(read_common_copies(template))
        });
    }
    // Most integrations have no file of the system, and need not unpack the copies.
    let system = manifest.based_on.as_ref().map_or(name, |base| &base.value);
    files.keys().any(|path| path.contains(system))
        && templates.any(|template| {
            list_copied_systems(template).contains(name) && has_most(read_system_copies(template, name))
        })
}
