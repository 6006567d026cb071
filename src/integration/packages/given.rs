//! Writes what `company.yaml` gives a package as functions and types: settings, hooks, extra fields, and facts about its company.
//!
//! They are no part of a process version, so users can edit them without numbering anything. Each keeps its place in `company.yaml`.

use std::collections::BTreeMap;

use serde_json::json;
use syncline_actors::reading::to_value;
use syncline_model::definitions::DataType;
use syncline_model::document::{Item, Reader, Spanned, YamlKey, YamlKind, YamlNode};
use syncline_model::money::MoneyAmount;

use super::company::{Adaptation, CompanyFile, NamedNodes};
use super::plan::PackageInstance;
use super::rename::Renaming;
use super::switches::write_times;
use super::tree::{build_map, build_text, check_name, edit_entries, refuse_unknown, remove_key};
use crate::files::Files;

/// The definitions of functions, by their plain names.
pub(super) type GivenFunctions = Vec<(String, YamlNode)>;

/// The types of settings; `None` for a duration, which only expressions know.
const SETTING_TYPES: [(&str, Option<DataType>); 6] = [
    ("text", Some(DataType::Text)),
    ("number", Some(DataType::Number)),
    ("bool", Some(DataType::Bool)),
    ("date", Some(DataType::Date)),
    ("money", Some(DataType::Money)),
    ("duration", None),
];

fn build_function(takes: YamlNode, returns: YamlNode, is_optional: bool, body: YamlNode) -> YamlNode {
    let place = body.place.clone();
    let no = YamlNode { place: place.clone(), kind: YamlKind::Bool(false) };
    let returns = (if is_optional { "returns?" } else { "returns" }, returns);
    build_map(&place, [("takes", takes), returns, ("is", body), ("versioned", no)])
}

/// Returns the functions by which an instance knows its system, its company and the other packages.
pub(super) fn build_context(
    instance: &PackageInstance<'_>,
    all: &[PackageInstance<'_>],
    file: &CompanyFile,
    files: &Files,
) -> GivenFunctions {
    let (place, mut functions) = (instance.place, Vec::new());
    let mut add = |name: &str, takes: &[&str], returns: &str, body: String| {
        let takes = build_map(place, takes.iter().map(|name| (*name, build_text(place, "text"))));
        let kind = build_text(place, returns.trim_end_matches('?'));
        let function = build_function(takes, kind, returns.ends_with('?'), build_text(place, body));
        functions.push((name.to_owned(), function));
    };
    if instance.is_system() {
        add("system_name", &[], "text", json!(instance.name).to_string());
    }
    if instance.is_system() || instance.company.is_some() {
        let currency = instance.company.map(|company| &company.currency);
        add("company_currency", &[], "text?", json!(currency).to_string());
    }
    if let Some(company) = instance.company {
        let prefix = if company.is_main { String::new() } else { format!("{}-", company.name) };
        let roles = company.roles.iter().filter(|(_, filler)| filler.value != "none");
        let roles: BTreeMap<_, _> = roles.map(|(role, filler)| (&role.value, &filler.value)).collect();
        add("company_name", &[], "text", json!(company.name).to_string());
        add("company_zone", &[], "text", json!(company.zone).to_string());
        add("company_prefix", &[], "text", json!(prefix).to_string());
        add("system_for", &["role"], "text?", format!("default({}[role], null)", json!(roles)));
    }
    let list_systems = |used: &str| -> Vec<&String> {
        all.iter().filter(|one| one.is_system() && one.parts.contains(used)).map(|one| &one.name).collect()
    };
    let systems: BTreeMap<_, _> =
        file.uses.iter().map(|used| (&used.name.value, list_systems(&used.name.value))).collect();
    let endings: BTreeMap<_, _> =
        file.companies.iter().map(|one| (&one.name, one.qualify("", '_'))).collect();
    add("switched_on", &["name"], "time", write_times(instance, all, file, files));
    add("systems_of", &["used"], "list", format!("default({}[used], [])", json!(systems)));
    add("company_names", &[], "list", json!(endings.keys().collect::<Vec<_>>()).to_string());
    add("process_of", &["process", "company"], "text", format!("process + {}[company]", json!(endings)));
    functions
}

/// Returns what the user has written for the settings or hooks of an instance, and reports those that the package lacks.
fn collect_written<'p>(
    instance: &PackageInstance<'p>,
    what: &str,
    select: fn(&Adaptation) -> &NamedNodes,
    parts: &BTreeMap<&str, Option<&str>>,
    reader: &Reader,
) -> BTreeMap<&'p str, (&'p Spanned<String>, &'p YamlNode)> {
    let mut written = BTreeMap::new();
    for (name, node) in instance.adaptations.iter().flat_map(|adaptation| select(adaptation)) {
        match parts.get(name.value.as_str()) {
            None => {
                let lack = format!("package `{}` has no {what}", instance.package.manifest.name);
                refuse_unknown(reader, name, &lack, parts.keys().copied());
            }
            Some(Some(part)) if !instance.parts.contains(part) => {
                let message =
                    format!("this {what} is for `{part}`, in which `{}` takes no part", instance.name);
                name.refuse(reader, message, format!("remove it, or add `{part}` to `uses`"));
            }
            Some(_) => drop(written.entry(name.value.as_str()).or_insert((name, node))),
        }
    }
    written
}

/// Returns a function for each setting.
pub(super) fn build_settings(instance: &PackageInstance<'_>, reader: &Reader) -> GivenFunctions {
    let settings = &instance.package.manifest.settings;
    let parts = settings.iter().map(|(name, setting)| (name.as_str(), setting.with.as_deref())).collect();
    let written = collect_written(instance, "setting", |one| &one.settings, &parts, reader);
    let loaded = settings.iter().filter(|(_, setting)| instance.has_part(setting.with.as_deref()));
    let functions = loaded.filter_map(|(name, setting)| {
        let value = match written.get(name.as_str()) {
            Some((key, node)) => Item::at(node, &key.path, reader),
            None => Item::at(&setting.default, format!("settings.{name}.default"), reader),
        };
        let literal =
            write_literal(&Item::at(&setting.kind, format!("settings.{name}.type"), reader), &value)?;
        let (place, kind) = (value.place(), setting.kind.clone());
        Some((
            name.clone(),
            build_function(build_map::<String>(place, []), kind, false, build_text(place, literal)),
        ))
    });
    functions.collect()
}

/// Adds the names in each setting with `members_of` to that type, so that `lint` finds a field that a hook reads and nothing fetches.
pub(super) fn add_named_members(instance: &PackageInstance<'_>, documents: &mut BTreeMap<String, YamlNode>) {
    for (name, setting) in &instance.package.manifest.settings {
        let Some(target) = &setting.members_of else { continue };
        let value = instance.find_setting(name).unwrap_or(&setting.default);
        let mut types = documents.values_mut().flat_map(|node| edit_entries(node, "types"));
        let Some((_, YamlNode { kind: YamlKind::Map(members), .. })) =
            types.find(|(key, _)| key.text == *target)
        else {
            continue;
        };
        for item in value.as_list().unwrap_or_default() {
            // `Owner.Name` arrives within `Owner`.
            let field = item.as_text().unwrap_or_default();
            for field in [field, field.split('.').next().unwrap_or(field)] {
                if members.iter().all(|(key, _)| key.text.trim_end_matches('?') != field) {
                    let key = YamlKey { text: format!("{field}?"), place: item.place.clone() };
                    members.push((key, build_text(&item.place, "any")));
                }
            }
        }
    }
}

/// Returns the value of a setting as an expression. Text is quoted, and so stays text.
fn write_literal(kind: &Item<'_>, value: &Item<'_>) -> Option<String> {
    if let Some([inner]) = kind.node().as_list() {
        let inner = Item::at(inner, kind.path(), kind.reader());
        let items: Vec<_> = value.list()?.iter().filter_map(|item| write_literal(&inner, item)).collect();
        return Some(format!("[{}]", items.join(", ")));
    }
    let Some(data_type) = kind.choice(&SETTING_TYPES)?.value else {
        return Some(format!("duration('{}ms')", value.duration()?.value.as_millis()));
    };
    let Ok(fitted) = data_type.fit(&to_value(value.node()).unwrap_or_default()) else {
        let example = match data_type {
            DataType::Number => "a number such as 1250.50",
            DataType::Date => "a day such as 2027-01-31",
            DataType::Money => "an amount with its currency, such as 1250.50 EUR",
            DataType::Bool => "`true` or `false`",
            _ => "it in quotes",
        };
        let message = format!("expected {}, found {}", data_type.describe(), value.node().describe());
        value.refuse(message, format!("write {example}"));
        return None;
    };
    Some(match MoneyAmount::from_value(&fitted) {
        Some(money) => format!("money({}, '{}')", money.amount, money.currency()),
        None => fitted.to_json(),
    })
}

/// Returns a function for each hook. A default is renamed as the package is; a user's expression by `for_user`, so it sees nothing private.
pub(super) fn build_hooks(
    instance: &PackageInstance<'_>,
    for_package: &Renaming,
    for_user: &Renaming,
    reader: &Reader,
) -> GivenFunctions {
    let hooks = &instance.package.manifest.hooks;
    let parts = hooks.iter().map(|(name, hook)| (name.as_str(), hook.with.as_deref())).collect();
    let written = collect_written(instance, "hook", |one| &one.hooks, &parts, reader);
    let functions =
        hooks.iter().filter(|(_, hook)| instance.has_part(hook.with.as_deref())).map(|(name, hook)| {
            let own = written.get(name.as_str());
            if let Some((key, _)) = own.filter(|(_, node)| node.kind == YamlKind::Null) {
                key.refuse(reader, "the hook is empty", "write an expression in quotes, or remove the line");
            }
            let (body, renaming) = own.map_or((&hook.default, for_package), |(_, node)| (node, for_user));
            let mut body = match body.kind {
                YamlKind::Null | YamlKind::Bool(_) | YamlKind::Number(_) => {
                    build_text(&body.place, body.to_json())
                }
                _ => body.clone(),
            };
            renaming.rename_value("", &mut body);
            (name.clone(), build_function(hook.takes.clone(), hook.returns.clone(), hook.is_optional, body))
        });
    functions.collect()
}

/// Returns a file with the types of a package's extra fields, if it takes any.
pub(super) fn build_extra(
    instance: &PackageInstance<'_>,
    file: &CompanyFile,
    reader: &Reader,
) -> Option<YamlNode> {
    let (manifest, place) = (&instance.package.manifest, instance.place);
    let mut shapes: BTreeMap<&str, _> =
        manifest.extra.keys().map(|name| (name.as_str(), Vec::new())).collect();
    let written =
        file.uses.iter().filter(|used| used.name.value == manifest.name).flat_map(|used| &used.extra);
    for (name, node) in written {
        let Some(members) = shapes.get_mut(name.value.as_str()) else {
            refuse_unknown(reader, name, "there are no extra fields for", shapes.keys().copied());
            continue;
        };
        for (field, kind) in Item::at(node, &name.path, reader).entries().unwrap_or_default() {
            let field = field.map(|name| name.trim_end_matches('?').to_owned());
            check_name(reader, &field, &['_']);
            members.push((format!("{}?", field.value), kind.node().clone()));
        }
    }
    let types: Vec<_> = shapes
        .into_iter()
        .map(|(name, members)| (format!("{name}_extra"), build_map(place, members)))
        .collect();
    let names = YamlKind::List(types.iter().map(|(name, _)| build_text(place, name)).collect());
    let names = YamlNode { place: place.clone(), kind: names };
    (!types.is_empty())
        .then(|| build_map(place, [("types", build_map(place, types)), ("unversioned", names)]))
}

/// Lets a system's subscription work with a package that takes no extra fields, because it was ejected before it did: the type of those
/// fields is empty, and the subscription does not send them.
pub(super) fn drop_missing_extra(instance: &PackageInstance<'_>, documents: &mut BTreeMap<String, YamlNode>) {
    let hooks =
        instance.package.manifest.hooks.values().filter(|hook| instance.has_part(hook.with.as_deref()));
    for name in hooks.filter_map(|hook| hook.returns.as_text()) {
        let is_defined = |node: &YamlNode| node.get("types").is_some_and(|types| types.get(name).is_some());
        let Some(kind) = name.strip_suffix("_extra").filter(|_| !documents.values().any(is_defined)) else {
            continue;
        };
        let (read, mut is_subscribed) = (format!("{kind}.extra"), false);
        let subscriptions = documents.values_mut().flat_map(|node| edit_entries(node, "subscribes"));
        for (_, subscription) in subscriptions.filter(|(key, _)| key.text == kind) {
            let given = edit_entries(subscription, "with").iter_mut();
            let reading = given.filter(|(_, value)| value.as_text().is_some_and(|text| text.contains(&read)));
            let names: Vec<String> = reading.map(|(key, _)| key.text.clone()).collect();
            if let YamlKind::Map(entries) = &mut subscription.kind {
                for (_, with) in entries.iter_mut().filter(|(key, _)| key.text == "with") {
                    for name in &names {
                        remove_key(with, name);
                    }
                }
            }
            is_subscribed = true;
        }
        if is_subscribed {
            let place = instance.place;
            let types = build_map(place, [(name, build_map::<String>(place, []))]);
            documents.insert(format!("types/@{name}.yaml"), build_map(place, [("types", types)]));
        }
    }
}
