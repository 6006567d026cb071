//! Chooses the earlier process versions and the migrations that an expansion loads.

use std::collections::{BTreeMap, BTreeSet};

use syncline_model::document::{Problem, YamlNode};

use crate::files::Files;

fn read_key(node: &YamlNode, key: &str) -> Option<String> {
    node.get(key)?.to_plain_text()
}

/// Returns the name and the version of the process in a file, if it has one.
fn read_version(file: &str, node: &YamlNode) -> Option<(String, String)> {
    read_key(node, "process").zip(read_key(node, "version")).filter(|_| file.starts_with("processes/"))
}

/// Drops the kept versions that a package still has, as it does from `eject` until its first edit.
pub(super) fn drop_repeated_versions(documents: &mut BTreeMap<String, YamlNode>) {
    let is_kept = |file: &str| file.starts_with("processes/@earlier.");
    let current = documents.iter().filter(|(file, _)| !is_kept(file));
    let current: BTreeSet<_> = current.filter_map(|(file, node)| read_version(file, node)).collect();
    documents.retain(|file, node| {
        !is_kept(file) || read_version(file, node).is_none_or(|one| !current.contains(&one))
    });
}

/// Keeps the migrations between versions that the integration has, under the names that the loader expects, unless the user's `files`
/// have that name. Returns a warning for each whose versions no company has.
pub(super) fn drop_needless_migrations(
    documents: &mut BTreeMap<String, YamlNode>,
    files: &Files,
) -> Vec<Problem> {
    let versions: BTreeSet<_> =
        documents.iter().filter_map(|(file, node)| read_version(file, node)).collect();
    let migrations: Vec<_> = documents.extract_if(.., |name, _| name.starts_with("migrations/")).collect();
    let mut warnings = BTreeMap::new();
    for (name, node) in migrations {
        let [Some(process), Some(from), Some(to)] = ["process", "from", "to"].map(|key| read_key(&node, key))
        else {
            documents.insert(name, node);
            continue;
        };
        let name = format!("migrations/{process}.{from}-{to}.yaml");
        if let Some(lacking) =
            [from, to].into_iter().find(|one| !versions.contains(&(process.clone(), one.clone())))
        {
            let message =
                format!("the migration is not loaded: there is no version {lacking} of `{process}`");
            let fix = "keep the file of that version in the package's processes/, or delete the migration";
            warnings
                .entry(node.place.clone())
                .or_insert_with(|| Some(Problem::warning(node.place, "", message).fix(fix)));
        } else {
            warnings.insert(node.place.clone(), None);
            if !files.contains_key(&name) {
                documents.insert(name, node);
            }
        }
    }
    warnings.into_values().flatten().collect()
}
