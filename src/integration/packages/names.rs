//! Chooses the names that an instance of a package gives to all that its files define.

use std::collections::{BTreeMap, BTreeSet};

use syncline_connector::contract::SharingRole;
use syncline_model::document::{Problem, Reader, YamlNode};

use super::company::CompanyFile;
use super::manifest::PackageKind;
use super::plan::{InstanceFile, PackageInstance, SHARED};
use super::rename::{NameMap, Renaming, collect_values};
use super::senders::SendingSystem;
use super::tree::get_text;
use crate::files::Files;

/// The parsed files of an instance.
pub(super) type InstanceDocuments<'p> = Vec<(InstanceFile<'p>, YamlNode)>;

/// The processes and roles that each company has for itself.
#[derive(Default)]
pub(super) struct CompanyNames {
    pub(super) processes: BTreeSet<String>,
    pub(super) roles: BTreeSet<String>,
    routes: NameMap,
}

impl CompanyNames {
    /// Adds those of a package that is loaded for each company.
    pub(super) fn add(&mut self, instance: &PackageInstance<'_>, documents: &InstanceDocuments<'_>) {
        self.processes.extend(list_defined(documents, "processes/", "process"));
        self.roles.extend(list_defined(documents, "roles/", "role"));
        self.routes.extend(instance.package.manifest.routes.clone());
    }

    /// Describes a system that sends to these processes. Reports one that needs a company for that and has none.
    pub(super) fn describe_sender<'p>(
        &self,
        instance: &PackageInstance<'p>,
        documents: &InstanceDocuments<'p>,
        file: &'p CompanyFile,
        reader: &Reader,
    ) -> Option<SendingSystem> {
        let (mut receivers, mut since) = (BTreeSet::new(), None);
        for (source, node) in documents.iter().filter(|_| instance.is_system()) {
            let mut named = BTreeSet::new();
            collect_values(node, "process", &mut named);
            for process in named.into_iter().filter(|name| self.processes.contains(*name)) {
                receivers.insert(process);
                since = instance.find_since(source.part, file);
            }
        }
        if let Some(process) =
            receivers.iter().find(|name| instance.company.is_none() && !self.routes.contains_key(**name))
        {
            let message =
                format!("`{}` sends to `{process}`, and does not say of which company", instance.name);
            let problem =
                Problem::error(instance.place.clone(), format!("systems.{}", instance.name), message);
            reader.note(problem.fix("add `company: NAME`"));
        }
        let of_all =
            receivers.iter().flat_map(|name| file.companies.iter().map(|one| one.qualify(name, '_')));
        (!receivers.is_empty()).then(|| SendingSystem {
            name: instance.name.clone(),
            kind: instance.package.manifest.system.clone(),
            company: instance.company.map(|one| {
                let region = one.region.as_ref().map(|region| format!("@{}", region.value));
                format!("{}{}", if one.is_main { "" } else { &one.name }, region.unwrap_or_default())
            }),
            since: since.unwrap_or_default().to_owned(),
            receivers: of_all.collect(),
            variables: BTreeMap::new(),
        })
    }
}

fn list_defined(documents: &InstanceDocuments<'_>, folder: &str, key: &str) -> Vec<String> {
    let inside =
        documents.iter().filter(|(file, _)| file.inner.starts_with(folder) && file.part != Some(SHARED));
    let inside = inside.filter(|(_, node)| !SharingRole::is_in(node));
    inside.filter_map(|(_, node)| Some(get_text(node, key)?.to_owned())).collect()
}

fn map_names(names: impl IntoIterator<Item = String>, rename: impl Fn(&str) -> String) -> NameMap {
    let pairs = names.into_iter().map(|name| (rename(&name), name));
    pairs.filter(|(new, old)| new != old).map(|(new, old)| (old, new)).collect()
}

/// Returns the name of the table of which a file is the sample.
pub(super) fn name_table(path: &str) -> Option<&str> {
    path.strip_prefix("tables/")?.strip_suffix(".csv")
}

/// Returns the instance's name for a connector, source or variable: `shop_us_poll` for `shopify_poll`, or `bank_us` for `bank`.
fn qualify(instance: &PackageInstance<'_>, name: &str) -> String {
    let system = &instance.package.manifest.system;
    if !instance.is_system() {
        return instance.company.map_or_else(|| name.to_owned(), |company| company.qualify(name, '_'));
    }
    match name.strip_prefix(system).filter(|rest| rest.is_empty() || rest.starts_with('_')) {
        Some(rest) => format!("{}{rest}", instance.name),
        None if instance.name == *system => name.to_owned(),
        None => format!("{}_{name}", instance.name),
    }
}

/// Returns the renaming for a user's hooks, which see the functions in `given` and the tables of their company.
pub(super) fn choose_user_names(
    instance: &PackageInstance<'_>,
    given: Vec<String>,
    files: &Files,
) -> Renaming {
    let folder = instance.company.map(|company| format!("{}/", company.name));
    let tables = files.keys().filter_map(|path| name_table(path));
    let tables =
        tables.filter_map(|name| Some((name.strip_prefix(folder.as_ref()?)?.to_owned(), name.to_owned())));
    let functions = map_names(given, |name| instance.to_scope() + name);
    Renaming { functions, tables: tables.collect(), ..Renaming::default() }
}

/// Returns the renaming for the files of an instance.
pub(super) fn choose_names(
    instance: &PackageInstance<'_>,
    documents: &InstanceDocuments<'_>,
    of_companies: &CompanyNames,
    for_user: &Renaming,
) -> Renaming {
    let (manifest, mut names) = (&instance.package.manifest, for_user.clone());
    let rename = |name: &str| qualify(instance, name);
    let mut references = BTreeSet::new();
    for (_, node) in documents {
        collect_values(node, "ref", &mut references);
        if manifest.kind != PackageKind::Library {
            let heads =
                ["functions", "expressions"].into_iter().filter_map(|key| node.get(key)?.as_map()).flatten();
            let own = heads.filter_map(|(head, _)| Some(head.text.split('(').next()?.to_owned()));
            names.functions.extend(map_names(own, |name| instance.to_scope() + name));
        }
    }
    // A system shares the variables of the node, such as its sealing key.
    let variables = references.into_iter().filter_map(|reference| reference.strip_prefix("env:"));
    for variable in variables.filter(|name| !(instance.is_system() && name.starts_with("SYNCLINE_"))) {
        let new = rename(&variable.to_lowercase()).to_uppercase();
        if !new.eq_ignore_ascii_case(variable) {
            names.variables.insert(format!("env:{variable}"), format!("env:{new}"));
        }
    }
    names.callees = map_names(list_defined(documents, "connectors/", "connector"), rename);
    names.sources = map_names(list_defined(documents, "sources/", "source"), rename);
    names.views = map_names(list_defined(documents, "views/", "view"), rename);
    if instance.is_system() {
        for table in instance.list_files().filter_map(|file| name_table(file.inner)) {
            let own = rename(table);
            names.tables.insert(table.to_owned(), for_user.tables.get(&own).cloned().unwrap_or(own));
        }
        names.label = Some(instance.name.clone()).filter(|name| *name != manifest.system);
    } else {
        names.label = instance.company.filter(|company| !company.is_main).map(|company| company.name.clone());
    }
    let tables = names.tables.iter().filter(|(old, new)| old != new);
    names.phrases =
        tables.map(|(old, new)| (format!("tables/{old}.csv"), format!("tables/{new}.csv"))).collect();
    if let Some(company) = instance.company {
        names.processes = map_names(of_companies.processes.clone(), |name| company.qualify(name, '_'));
        if !instance.is_system() {
            names.entities.clone_from(&names.processes);
        }
        names.callees.extend(map_names(of_companies.roles.clone(), |name| company.qualify(name, '_')));
    } else if instance.is_system() {
        names.processes.clone_from(&of_companies.routes);
    }
    names
}
