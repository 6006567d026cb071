//! Compares functions, types and roles, and finds the processes whose running entities an edit reaches.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use syncline_actors::process::{Dependency, Process};
use syncline_connector::contract::SharingRole;
use syncline_expr::{Expr, Names, Scope};
use syncline_model::definitions::strip_package;
use syncline_model::document::parse;

use super::IntegrationDiff;
use super::contracts::{TypeUser, compare_types};
use crate::files::COMPANY;
use crate::review::{list_changed_files, list_served};
use crate::{Files, Integration};

/// Finds the users of definitions and tables. It reads the files once, and only if something has changed.
pub(super) struct ReachFinder<'i> {
    old: &'i Integration,
    new: &'i Integration,
    /// Each old version of a process, with what it uses and does not include.
    versions: OnceCell<Vec<(&'i Process, BTreeSet<Dependency>)>>,
    /// Each old file of a connector or source, with what it uses.
    systems: OnceCell<Vec<(&'i str, BTreeSet<Dependency>)>>,
}

impl<'i> ReachFinder<'i> {
    pub(super) fn new(old: &'i Integration, new: &'i Integration) -> Self {
        Self { old, new, versions: OnceCell::new(), systems: OnceCell::new() }
    }

    /// Returns the old versions that would run with the new state of `edited`.
    fn list_versions(&self, edited: &Dependency) -> Vec<&'i Process> {
        let list = || self.old.catalog.iter().map(|one| (&**one, one.list_live_dependencies())).collect();
        let keeps_it = |was: &Process| {
            self.new.catalog.version(&was.name, was.version).is_some_and(|is| {
                is.own_definitions.contains(edited)
                    && !was.own_definitions.contains(edited)
                    && !edited.differs(was.tables.definitions(), is.tables.definitions())
            })
        };
        let users = self
            .versions
            .get_or_init(list)
            .iter()
            .filter(|(one, live)| live.contains(edited) && !keeps_it(one));
        users.map(|(one, _)| *one).collect()
    }

    /// Returns the processes that use any of `edited` outside their versions: themselves, or through a connector or a source.
    pub(super) fn find_processes(&self, edited: &[Dependency]) -> BTreeSet<String> {
        if edited.is_empty() {
            return BTreeSet::new();
        }
        let old = self.old;
        let systems = self.systems.get_or_init(|| {
            let is_system = |file: &str| {
                (file.starts_with("connectors/") || file.starts_with("sources/"))
                    && !file.ends_with(".test.yaml")
            };
            let files = old.expanded.iter().filter(|(file, _)| is_system(file));
            let read = files.filter_map(|(file, text)| Some((&**file, parse(file, text).ok()?)));
            read.map(|(file, root)| (file, Dependency::list_called(&root, old.tables.definitions())))
                .collect()
        });
        let users = systems.iter().filter(|(_, used)| edited.iter().any(|one| used.contains(one)));
        let served = users.flat_map(|(file, _)| list_served(old, file, &old.expanded[*file]));
        let direct = edited.iter().flat_map(|one| self.list_versions(one));
        direct.map(|process| process.name.to_string()).chain(served).collect()
    }

    /// Returns true if a version that only the store will have needs one of `edited`, which is gone.
    fn is_stranding(&self, edited: &[Dependency]) -> bool {
        let gone = edited.iter().filter(|one| !one.is_in(self.new.tables.definitions()));
        gone.flat_map(|one| self.list_versions(one))
            .any(|was| self.new.catalog.version(&was.name, was.version).is_none())
    }

    fn find_callers(&self, role: &str) -> BTreeSet<String> {
        let calls = |process: &Process| {
            process.effects.values().filter_map(|one| one.role.as_ref()).any(|one| *one.name == *role)
        };
        self.old
            .catalog
            .iter()
            .filter(|process| calls(process))
            .map(|process| process.name.to_string())
            .collect()
    }
}

impl IntegrationDiff {
    /// Records that an edit reaches the running entities of `processes`. Returns the words that say so; none if there are none.
    pub(super) fn note_reach(&mut self, processes: &BTreeSet<String>, old: &Integration) -> String {
        for process in old.catalog.iter().filter(|process| processes.contains(&*process.name)) {
            self.processes.entry(process.name.to_string()).or_default().insert(process.version);
            self.running.insert(process.name.to_string());
        }
        let names: Vec<&str> = processes.iter().map(String::as_str).collect();
        if names.is_empty() {
            String::new()
        } else {
            format!(", also for running entities of {}", names.join(", "))
        }
    }

    /// Compares types, functions, named expressions, roles and `company.yaml`.
    pub(super) fn compare_definitions(&mut self, reach: &ReachFinder<'_>, old: &Files, new: &Files) {
        let has_packages = !reach.old.packages.is_empty() || !reach.new.packages.is_empty();
        let (was, is) = (reach.old.tables.definitions(), reach.new.tables.definitions());
        for file in list_changed_files(old, new) {
            let is_shared =
                ["types/", "functions/", "expressions/", "roles/"].iter().any(|part| file.starts_with(part));
            if !is_shared && (file != COMPANY || has_packages) {
                continue;
            }
            let Some(text) = old.get(file) else {
                // The line of a package stands for the files that it brings, and for the copies that it replaces.
                if !file.contains("/@") {
                    self.add("definitions", file.to_owned(), "is new", false, BTreeSet::new());
                }
                continue;
            };
            let root = parse(file, text).ok();
            let edited: Vec<_> =
                root.iter().flat_map(Dependency::list_defined).filter(|one| one.differs(was, is)).collect();
            if let Some(part) = split_configured(file) {
                for one in &edited {
                    self.compare_configured(reach, part, one);
                }
                continue;
            }
            let mut reached = reach.find_processes(&edited);
            let role = root
                .as_ref()
                .filter(|root| !SharingRole::is_in(root))
                .and_then(|root| root.get("role")?.as_text());
            let shared = root.as_ref().and_then(|root| root.get("shared")?.as_map()).unwrap_or_default();
            let served = was
                .roles
                .values()
                .filter(|one| shared.iter().any(|(name, _)| one.operations.contains_key(name.text.as_str())));
            reached.extend(served.flat_map(|one| reach.find_callers(&one.name)));
            reached.extend(role.into_iter().flat_map(|role| reach.find_callers(role)));
            let also = self.note_reach(&reached, reach.old);
            let is_stranding =
                reach.is_stranding(&edited) || role.is_some_and(|role| !is.roles.contains_key(role));
            // A version that only the store has may need the file too, unless it is sealed.
            let may_strand = is_stranding || !(has_packages || file.starts_with("functions/"));
            let names: Vec<String> = edited.iter().map(ToString::to_string).collect();
            let names = if names.is_empty() { String::new() } else { format!(" ({})", names.join(", ")) };
            let (change, is_breaking) = match new.get(file) {
                None if may_strand => {
                    ("is removed: entities on versions that use it cannot continue".to_owned(), true)
                }
                None if has_packages && reach.old.packages.is_empty() => continue,
                None => (format!("is removed{also}"), false),
                _ if file == COMPANY => (format!("has changed: {OTHER_CONNECTORS}"), true),
                _ if is_stranding => (format!("has changed{also}{names}: they need what is removed"), true),
                _ => (format!("has changed{also}{names}"), false),
            };
            self.add("definitions", file.to_owned(), change, is_breaking, BTreeSet::new());
        }
        self.compare_unversioned_types(reach);
        self.compare_roles(reach);
    }

    /// Finds the types without versions, such as extra fields, that refuse values which running entities may hold.
    fn compare_unversioned_types(&mut self, reach: &ReachFinder<'_>) {
        let (was, is) = (reach.old.tables.definitions(), reach.new.tables.definitions());
        for name in &was.unversioned_types {
            let Some(types) = was.types.get(name).zip(is.types.get(name)) else { continue };
            let mut breaks = Vec::new();
            compare_types(TypeUser::Caller, name, types, &mut breaks);
            if !breaks.is_empty() {
                let effect = "running entities with such a value cannot pass it on; keep the declaration until they have ended";
                self.add(
                    "type",
                    name.clone(),
                    format!("{}: {effect}", breaks.join(", ")),
                    true,
                    BTreeSet::new(),
                );
            }
        }
    }

    /// Compares the versions of the packages in use.
    pub(super) fn compare_packages(&mut self, old: &Integration, new: &Integration) {
        let names: BTreeSet<&String> =
            old.packages.iter().chain(&new.packages).map(|one| &one.name).collect();
        for name in names {
            let find =
                |all: &Integration| all.packages.iter().find(|one| one.name == *name).map(|one| one.version);
            let change = match (find(old), find(new)) {
                (was, is) if was == is => continue,
                (Some(was), Some(is)) => format!("had version {was}, and has version {is}"),
                (None, _) => "is new".to_owned(),
                (_, None) => "is removed".to_owned(),
            };
            self.add("package", name.clone(), change, false, BTreeSet::new());
        }
    }

    /// Describes the edit of a setting, a hook or a fact that `company.yaml` gives a package.
    fn compare_configured(
        &mut self,
        reach: &ReachFinder<'_>,
        (what, owner): (&'static str, &str),
        edited: &Dependency,
    ) {
        let Dependency::Function(function) = edited else { return };
        let (name, one) = (strip_package(function), std::slice::from_ref(edited));
        let reached = reach.find_processes(one);
        let also = self.note_reach(&reached, reach.old);
        let (change, is_breaking) =
            match (name, eval_text(reach.old, function), eval_text(reach.new, function)) {
                _ if reach.is_stranding(one) => (format!("is removed{also}: they need it"), true),
                _ if !edited.is_in(reach.new.tables.definitions()) => ("is removed".to_owned(), false),
                ("company_prefix", Some(was), Some(is)) => (
                    format!("was `{was}`, and is `{is}`{also}: what is booked would not be found again"),
                    true,
                ),
                ("company_name", Some(was), Some(is)) if !was.is_empty() && !is.is_empty() => (
                    format!("was `{was}`, and is `{is}`{also}: its records would belong to another company"),
                    true,
                ),
                _ => (format!("has changed{also}"), false),
            };
        self.add(what, format!("{name} of {owner}"), change, is_breaking, BTreeSet::new());
    }

    /// Compares the connector that fills each role, and the types of its operations.
    fn compare_roles(&mut self, reach: &ReachFinder<'_>) {
        for (name, before) in &reach.old.tables.definitions().roles {
            let Some(after) = reach.new.tables.definitions().roles.get(name) else { continue };
            let [was, is] = [before, after].map(|role| role.filler.as_ref().map(|filler| &*filler.value));
            let has_other_types = before.operations.iter().any(|(name, was)| {
                after
                    .operations
                    .get(name)
                    .is_some_and(|is| (&was.input, &was.returns) != (&is.input, &is.returns))
            });
            if was == is && (is.is_none() || !has_other_types) {
                continue;
            }
            let also = self.note_reach(&reach.find_callers(name), reach.old);
            let (change, is_breaking) = match (was, is) {
                (Some(was), Some(is)) if was != is => {
                    (format!("moves from {was} to {is}: {OTHER_CONNECTORS}"), true)
                }
                (Some(was), None) => (format!("is no longer filled by {was}{also}"), true),
                (None, Some(is)) => (format!("is now filled by {is}{also}"), false),
                _ => (format!("has other types{also}"), false),
            };
            self.add(
                "role",
                name.to_string(),
                change,
                is_breaking,
                was.into_iter().chain(is).map(str::to_owned).collect(),
            );
        }
    }
}

const OTHER_CONNECTORS: &str = "running entities call the new connectors, with the ids of the old ones";

/// Returns the kind of the functions in a file that is made from `company.yaml`, and the package or system that has them.
fn split_configured(file: &str) -> Option<(&'static str, &str)> {
    match file.strip_prefix("functions/@")?.strip_suffix(".yaml")?.rsplit_once('.')? {
        (owner, "hooks") => Some(("hook", owner)),
        (owner, "settings" | "context") => Some(("setting", owner)),
        _ => None,
    }
}

/// Returns the text that a function without parameters gives.
fn eval_text(integration: &Integration, function: &str) -> Option<String> {
    let call = Expr::compile_with(&format!("{function}()"), &Names::default(), &integration.tables).ok()?;
    call.eval(&Scope::new()).ok()?.as_text().map(str::to_owned)
}
