//! Gives the processes of a company its region, and refuses systems that would carry its records out of it.

use syncline_model::document::{Problem, Reader, YamlKey, YamlKind, YamlNode};

use super::company::CompanyFile;
use super::manifest::PackageKind;
use super::plan::{InstanceFile, PackageInstance, SHARED};
use super::tree::{build_map, build_text};

/// Adds `region` to a process of a company that has one. Its sources take the region from it.
pub(super) fn bind_process(instance: &PackageInstance<'_>, file: InstanceFile<'_>, node: &mut YamlNode) {
    let region = instance.company.and_then(|company| company.region.as_ref());
    let is_own_process = file.inner.starts_with("processes/") && file.part != Some(SHARED);
    if let (Some(region), true, YamlKind::Map(entries)) = (region, is_own_process, &mut node.kind) {
        let key = YamlKey { text: "region".to_owned(), place: region.place.clone() };
        entries.push((key, build_text(&region.place, &region.value)));
    }
}

/// Returns the entry `central` of the plain `company.yaml`, if there is a central system.
pub(super) fn build_central(file: &CompanyFile) -> Option<(&'static str, YamlNode)> {
    let listed = file.systems.iter().filter_map(|one| Some((one.name.value.clone(), one.central.clone()?)));
    let listed: Vec<_> = listed.collect();
    (!listed.is_empty()).then(|| ("central", build_map(&file.place, listed)))
}

pub(super) fn check_systems(file: &CompanyFile, instances: &[PackageInstance<'_>], reader: &Reader) {
    let has_regions = file.companies.iter().any(|company| company.region.is_some());
    let is_of_all = |one: &&PackageInstance<'_>| {
        one.package.manifest.kind == PackageKind::Processes && !one.package.manifest.per_company
    };
    for system in &file.systems {
        let Some(instance) = instances.iter().find(|one| one.is_system() && one.name == system.name.value)
        else {
            continue;
        };
        let refuse = |message: String, fix: String| {
            reader.note(Problem::error(instance.place.clone(), &system.name.path, message).fix(fix));
        };
        let name = &instance.name;
        let region = instance.company.and_then(|company| company.region.as_ref());
        let mut packages = instances
            .iter()
            .filter(|one| !one.is_system() && instance.parts.contains(&*one.package.manifest.name));
        if let Some(region) = region {
            if let Some(shared) = packages.find(is_of_all) {
                refuse(
                    format!(
                        "`{name}` is in region `{}`, and `{}` would copy its records out of it",
                        region.value, shared.name
                    ),
                    format!("leave it out of `uses.{}.systems`", shared.name),
                );
            }
        } else if system.central.is_some() {
            refuse(
                format!("`{name}` is central, and its company has no region"),
                "add `region: eu` to the company".to_owned(),
            );
        } else if has_regions
            && instance.company.is_none()
            && packages.any(|one| one.package.manifest.per_company)
        {
            refuse(
                format!("`{name}` belongs to no company, so its records would be read outside their region"),
                "add `company: NAME`".to_owned(),
            );
        }
    }
}
