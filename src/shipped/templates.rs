//! Composes the integrations that `syncline init --template` writes.

use std::collections::BTreeMap;

use syncline_actors::document::suggest;
use syncline_actors::time::Timestamp;
use syncline_integration::Files;
use syncline_integration::packages::Package;

use super::copies::compose_copies;
use super::packages::{
    ORDER_TO_CASH, PACKAGED_TEMPLATES, SCENARIOS, SYNC_TEMPLATES, Scenario, find_package, list_systems_for,
};
use super::{TUTORIAL, demo_files, read_built_in, sample, vendor_files};

/// The role without which order to cash can book nothing.
const RECEIVABLES: &str = "receivables";

/// The templates of [`PACKAGED_TEMPLATES`], with their descriptions.
const FOR_REAL_SYSTEMS: [(&str, &str); 3] = [
    (ORDER_TO_CASH, "from an order to its paid invoice; name systems with --use"),
    (SYNC_TEMPLATES[0].0, "the same customers in the systems that --use names"),
    (SYNC_TEMPLATES[1].0, "the same items in the systems that --use names"),
];

/// The templates that call the simulated systems, with their descriptions.
const FOR_SIMULATED_SYSTEMS: [(&str, &str); 2] = [
    ("sandbox", "what `syncline demo` runs: order to cash and more, on simulated systems"),
    ("tutorial", "the finished files of the tutorial"),
];

/// The reasons why a template cannot be composed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// No template has this name.
    #[error("there is no template `{0}`")]
    UnknownTemplate(String),
    /// Systems were named for a template that has none to choose.
    #[error("the template `{0}` has no systems to choose")]
    FixedSystems(String),
    /// No system has this name.
    #[error("there is no system `{0}`")]
    UnknownSystem(String),
    /// The program has a connector for this system, but order to cash cannot use it.
    #[error("`{0}` has no part in order to cash")]
    NoPart(String),
    /// No system keeps the books; the list has those that can.
    #[error("order to cash needs an ERP or an accounting system")]
    NoReceivables(Vec<String>),
    /// A template other than order to cash cannot use this system.
    #[error("`{template}` has no system `{system}`")]
    NotSynced {
        /// The template.
        template: &'static str,
        /// The name that the user gave.
        system: String,
    },
    /// No system was named for a sync. One is enough, because the other may be the user's own.
    #[error("`{0}` needs two or more systems")]
    TooFewSystems(&'static str),
    /// Two systems fill the same role, or have a connector or a file of the same name.
    #[error("`{first}` and `{second}` both have {what}")]
    Conflict {
        /// The system that was named first.
        first: String,
        /// The other system.
        second: String,
        /// The role, connector or file, in words.
        what: String,
    },
}

impl TemplateError {
    /// Returns what the user can do about it.
    pub fn suggest_fix(&self) -> String {
        let offer = |word: &str, names: &[String]| {
            let near = suggest(word, names.iter().map(String::as_str));
            let question = near.map_or_default(|near| format!("did you mean `{near}`? Else "));
            format!("{question}choose from: {}", names.join(", "))
        };
        match self {
            Self::UnknownTemplate(name) => {
                offer(name, &list_templates().into_iter().map(|(name, _)| name).collect::<Vec<_>>())
            }
            Self::FixedSystems(_) => format!("leave out --use, or write `--template {ORDER_TO_CASH}`"),
            Self::UnknownSystem(name) => offer(name, &list_systems_for(ORDER_TO_CASH)),
            Self::NoPart(name) => {
                format!("leave it out; `syncline connectors add {name}` adds its connector later")
            }
            Self::NoReceivables(systems) => format!("name one of these with --use: {}", systems.join(", ")),
            Self::NotSynced { template, system } => offer(system, &list_systems_for(template)),
            Self::TooFewSystems(template) => {
                format!("name them with --use, from: {}", list_systems_for(template).join(", "))
            }
            Self::Conflict { .. } => "leave one of them out".to_owned(),
        }
    }
}

/// Returns the name and the description of each template, except those of the frozen sample.
pub fn list_templates() -> Vec<(String, String)> {
    let scenarios = SCENARIOS.map(|scenario| (scenario.name, scenario.about));
    let all = FOR_REAL_SYSTEMS.into_iter().chain(scenarios).chain(FOR_SIMULATED_SYSTEMS);
    all.map(|(name, about)| (name.to_owned(), about.to_owned())).collect()
}

/// Returns the files of a template, by their path in an integration. Polls begin at the start of the day of `now`, in UTC.
///
/// Order to cash and the syncs are the copies of release 9902ab9d, which `syncline update` turns into packages.
pub fn template_files(template: &str, systems: &[String], now: Timestamp) -> Result<Files, TemplateError> {
    if let Some(template) = PACKAGED_TEMPLATES.into_iter().find(|name| *name == template) {
        return choose_systems(template, systems).map(|_| compose_copies(template, systems, now));
    }
    let files = match template {
        "sandbox" => demo_files(),
        "tutorial" => read_built_in(&TUTORIAL),
        _ => sample::read_template(template)
            .ok_or_else(|| TemplateError::UnknownTemplate(template.to_owned()))?,
    };
    if systems.is_empty() { Ok(files) } else { Err(TemplateError::FixedSystems(template.to_owned())) }
}

/// Returns the packages of the systems for one of [`PACKAGED_TEMPLATES`]. A system that is named twice counts once.
pub(crate) fn choose_systems(
    template: &'static str,
    names: &[String],
) -> Result<Vec<Package>, TemplateError> {
    let (usable, has_roles) = (list_systems_for(template), template == ORDER_TO_CASH);
    let (mut chosen, mut owners) = (Vec::new(), BTreeMap::new());
    for (_, name) in names.iter().enumerate().filter(|(at, name)| !names[..*at].contains(name)) {
        let package = match find_package(name).filter(|_| usable.contains(name)) {
            Some(package) => package,
            None if !has_roles => return Err(TemplateError::NotSynced { template, system: name.clone() }),
            None if vendor_files().contains_key(name) => return Err(TemplateError::NoPart(name.clone())),
            None => return Err(TemplateError::UnknownSystem(name.clone())),
        };
        let roles =
            package.manifest.fills.iter().filter(|_| has_roles).map(|role| format!("the role `{role}`"));
        for what in roles.chain([format!("the connector `{}`", package.manifest.system)]) {
            if let Some(first) = owners.insert(what.clone(), name.clone()) {
                return Err(TemplateError::Conflict { first, second: name.clone(), what });
            }
        }
        chosen.push(package);
    }
    let keeps_books = |package: &Package| package.manifest.fills.iter().any(|role| role == RECEIVABLES);
    if has_roles && !chosen.iter().any(keeps_books) {
        let able = usable.iter().filter_map(|name| find_package(name)).filter(keeps_books);
        return Err(TemplateError::NoReceivables(able.map(|package| package.manifest.name).collect()));
    }
    if !has_roles && chosen.is_empty() {
        return Err(TemplateError::TooFewSystems(template));
    }
    Ok(chosen)
}

/// Returns the packages of the systems for a scenario, in the order in which they take its roles.
pub(crate) fn choose_scenario_systems(
    scenario: Scenario,
    names: &[String],
) -> Result<Vec<Package>, TemplateError> {
    let (usable, mut chosen) = (scenario.list_systems(), Vec::<Package>::new());
    for name in names {
        let package = find_package(name).filter(|_| usable.contains(name));
        let package = package
            .ok_or_else(|| TemplateError::NotSynced { template: scenario.name, system: name.clone() })?;
        if chosen.iter().all(|known| known.manifest.name != *name) {
            chosen.push(package);
        }
    }
    // A system with one role would be left without work if one with several came first.
    chosen.sort_by_key(|package| package.manifest.fills.len());
    Ok(chosen)
}
