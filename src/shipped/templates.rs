//! Composes the integrations that `syncline init --template` writes.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use syncline_actors::document::suggest;
use syncline_actors::time::Timestamp;
use syncline_integration::Files;

use super::blocks::read_name;
use super::excerpt::{extract_process, list_processes};
use super::sync::{SYNC_TEMPLATES, list_sync_systems, read_common_files, sync_system_files};
use super::systems::{find_roles, list_system_names, set_first_cursors, system_files};
use super::{default_files, read_built_in, vendor_files};

/// The template whose systems fill roles.
pub const ORDER_TO_CASH: &str = "order-to-cash";

/// The role without which order to cash can book nothing.
const RECEIVABLES: &str = "receivables";

/// The file that says which connector fills which role.
const COMPANY: &str = "company.yaml";

/// The connector that the tutorial shares with the demo.
const NOTIFY: &str = "connectors/notify.yaml";

/// The templates that are more than one process of the demo, with their descriptions.
const WHOLE_TEMPLATES: [(&str, &str); 5] = [
    (ORDER_TO_CASH, "from an order to its paid invoice; name systems with --use"),
    (SYNC_TEMPLATES[0].0, "the same customers in the systems that --use names"),
    (SYNC_TEMPLATES[1].0, "the same items in the systems that --use names"),
    ("demo", "all processes of `syncline demo`, with simulated systems"),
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
    /// A template for a sync cannot use this system.
    #[error("`{template}` has no system `{system}`")]
    NotSynced {
        /// One of [`SYNC_TEMPLATES`].
        template: &'static str,
        /// The name that the user gave.
        system: String,
    },
    /// Fewer than two systems were named for this template.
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
            let question = near.map(|near| format!("did you mean `{near}`? Else ")).unwrap_or_default();
            format!("{question}choose from: {}", names.join(", "))
        };
        match self {
            Self::UnknownTemplate(name) => {
                offer(name, &list_templates().into_iter().map(|(name, _)| name).collect::<Vec<_>>())
            }
            Self::FixedSystems(_) => format!("leave out --use, or write `--template {ORDER_TO_CASH}`"),
            Self::UnknownSystem(name) => offer(name, &list_system_names().into_iter().collect::<Vec<_>>()),
            Self::NoPart(name) => {
                format!("leave it out; `syncline connectors add {name}` adds its connector later")
            }
            Self::NoReceivables(systems) => format!("name one of these with --use: {}", systems.join(", ")),
            Self::NotSynced { template, system } => offer(system, &list_sync_systems(template)),
            Self::TooFewSystems(template) => {
                format!("name them with --use, from: {}", list_sync_systems(template).join(", "))
            }
            Self::Conflict { .. } => "leave one of them out".to_owned(),
        }
    }
}

/// Returns the name and the description of each template.
pub fn list_templates() -> Vec<(String, String)> {
    let whole = WHOLE_TEMPLATES.into_iter().map(|(name, about)| (name.to_owned(), about.to_owned()));
    let about = "this process of the demo, with all that it needs";
    whole.chain(list_processes().into_iter().map(|name| (name, about.to_owned()))).collect()
}

/// Returns the files of a template, by their path in an integration. Polls begin at the start of the day of `now`, in UTC.
pub fn template_files(template: &str, systems: &[String], now: Timestamp) -> Result<Files, TemplateError> {
    if let Some((template, _)) = SYNC_TEMPLATES.into_iter().find(|(name, _)| *name == template) {
        return compose_sync(template, systems, now);
    }
    let files = match template {
        ORDER_TO_CASH => return compose_order_to_cash(systems, now),
        "demo" => default_files(),
        "tutorial" => {
            let mut files = read_built_in("examples/rma");
            files.extend(default_files().remove_entry(NOTIFY));
            files
        }
        _ if list_processes().iter().any(|name| name == template) => extract_process(template),
        _ => return Err(TemplateError::UnknownTemplate(template.to_owned())),
    };
    if systems.is_empty() { Ok(files) } else { Err(TemplateError::FixedSystems(template.to_owned())) }
}

fn compose_order_to_cash(systems: &[String], now: Timestamp) -> Result<Files, TemplateError> {
    let usable = list_system_names();
    let chosen = merge_systems(systems, |name| {
        let refuse = if vendor_files().contains_key(name) {
            TemplateError::NoPart
        } else {
            TemplateError::UnknownSystem
        };
        system_files(name, now).filter(|_| usable.contains(name)).ok_or_else(|| refuse(name.to_owned()))
    })?;
    let roles = find_roles(&chosen);
    if !roles.contains_key(RECEIVABLES) {
        let keeps_books = |name: &String| {
            system_files(name, now).is_some_and(|files| find_roles(&files).contains_key(RECEIVABLES))
        };
        return Err(TemplateError::NoReceivables(
            list_system_names().into_iter().filter(keeps_books).collect(),
        ));
    }
    let mut files = read_built_in(&format!("templates/{ORDER_TO_CASH}"));
    set_first_cursors(&mut files, now);
    files.extend(chosen);
    let company = render_company(&files, &roles);
    files.insert(COMPANY.to_owned(), company);
    name_editor_schemas(&mut files);
    Ok(files)
}

fn compose_sync(template: &'static str, systems: &[String], now: Timestamp) -> Result<Files, TemplateError> {
    let chosen = merge_systems(systems, |name| {
        sync_system_files(template, name, now)
            .ok_or_else(|| TemplateError::NotSynced { template, system: name.to_owned() })
    })?;
    if systems.iter().all(|name| Some(name) == systems.first()) {
        return Err(TemplateError::TooFewSystems(template));
    }
    let mut files = read_common_files(template);
    files.extend(chosen);
    name_editor_schemas(&mut files);
    Ok(files)
}

fn name_editor_schemas(files: &mut Files) {
    for (path, text) in files {
        if let Some(kind) = find_editor_schema(path) {
            text.insert_str(0, &format!("# yaml-language-server: $schema=../.schema/{kind}.json\n"));
        }
    }
}

/// Returns the files of all `systems`. A system that is named twice counts once.
fn merge_systems(
    systems: &[String],
    read_system: impl Fn(&str) -> Result<Files, TemplateError>,
) -> Result<Files, TemplateError> {
    let mut merged = Files::new();
    let mut owners: BTreeMap<String, &str> = BTreeMap::new();
    for name in systems {
        let files = read_system(name)?;
        let roles = find_roles(&files).into_keys().map(|role| format!("the role `{role}`"));
        let connectors = files.keys().filter_map(|path| path.strip_prefix("connectors/"));
        let connectors = connectors.map(|path| format!("the connector `{}`", read_name(path)));
        // Two systems may share a file, e.g. of named expressions.
        let own = files.iter().filter(|(path, text)| merged.get(*path) != Some(*text));
        for what in roles.chain(connectors).chain(own.map(|(path, _)| format!("the file {path}"))) {
            if let Some(first) = owners.insert(what.clone(), name).filter(|first| *first != name.as_str()) {
                return Err(TemplateError::Conflict { first: first.to_owned(), second: name.clone(), what });
            }
        }
        merged.extend(files);
    }
    Ok(merged)
}

/// Returns the template's `company.yaml` with a line for each file in `roles/`. Each line keeps its comment.
fn render_company(files: &Files, connectors: &BTreeMap<String, String>) -> String {
    let template = files.get(COMPANY).map(String::as_str).unwrap_or_default();
    let (head, lines) = template.split_once("\nroles:\n").unwrap_or_default();
    let mut text = format!("{head}\nroles:\n");
    for role in files.keys().filter_map(|path| path.strip_prefix("roles/")?.strip_suffix(".yaml")) {
        let line = lines.lines().find(|line| read_name(line.trim_start()) == role);
        let comment = line.and_then(|line| line.split_once("# "));
        let comment =
            comment.map_or_else(|| format!("see roles/{role}.yaml"), |(_, comment)| comment.to_owned());
        let choice = format!("{role}: {}", connectors.get(role).map_or("none", String::as_str));
        let _ = writeln!(text, "  {choice:<28} # {comment}");
    }
    text
}

/// Returns the name of the schema with which editors check a file, if there is one.
fn find_editor_schema(path: &str) -> Option<&'static str> {
    let (folder, _) =
        path.strip_suffix(".yaml")?.split_once('/').filter(|(_, name)| !name.contains(['/', '.']))?;
    match folder {
        "processes" => Some("process"),
        "sources" => Some("source"),
        "connectors" => Some("connector"),
        _ => None,
    }
}
