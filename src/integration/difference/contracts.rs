//! Finds the changes that break the callers of a command or the subscribers of a stream.

use std::collections::BTreeSet;

use syncline_actors::process::{Process, check};
use syncline_host::stream::ProcessStream;
use syncline_model::definitions::DataType;

use super::IntegrationDiff;
use crate::Integration;

impl IntegrationDiff {
    /// Compares the newest versions of each process. Types are shared, so a contract can change while its process does not.
    pub(super) fn compare_contracts(&mut self, old: &Integration, new: &Integration) {
        for before in old.catalog.names().into_iter().filter_map(|name| old.catalog.newest(name)) {
            let Some(after) = new.catalog.newest(&before.name) else { continue };
            // A new version reports the messages that it removes.
            let is_new = old.catalog.version(&after.name, after.version).is_none();
            for (name, _) in before.messages.iter().filter(|(_, message)| message.is_command) {
                if !is_new || after.messages.contains_key(name) {
                    self.add_breaks("command", name.to_string(), &compare_command(name, before, after));
                }
            }
            if is_new {
                self.report_wider_commands(before, after);
            }
            for was in old.streams.get(&before.name).into_iter().flatten() {
                let is = new.streams.get(&before.name).into_iter().flatten().find(|is| is.name == was.name);
                let breaks = match is {
                    Some(is) => [
                        compare_events((was, before), (is, after)),
                        compare_fields((was, before), (is, after)),
                    ]
                    .concat(),
                    None => vec!["is no longer published".to_owned()],
                };
                self.add_breaks("stream", format!("{} {}", was.name, before.name), &breaks);
            }
        }
    }

    /// Names the commands that a client of the new version can send in a form that instances of the old one refuse.
    fn report_wider_commands(&mut self, before: &Process, after: &Process) {
        for (name, _) in after.messages.iter().filter(|(_, message)| message.is_command) {
            if before.messages.contains_key(name) && !compare_command(name, after, before).is_empty() {
                let version = before.version;
                let change = format!(
                    "accepts more, but not for instances of version {version}: migrate them before callers rely on it"
                );
                self.add("command", name.to_string(), change, false, BTreeSet::new());
            }
        }
    }

    pub(super) fn add_breaks(&mut self, what: &'static str, name: String, breaks: &[String]) {
        if !breaks.is_empty() {
            self.add(what, name, breaks.join("; "), true, BTreeSet::new());
        }
    }
}

fn compare_command(name: &str, before: &Process, after: &Process) -> Vec<String> {
    let was = &before.messages[name];
    let Some(is) = after.messages.get(name).filter(|is| is.is_command) else {
        return vec!["is no longer a command".to_owned()];
    };
    let mut breaks = Vec::new();
    if was.starts && !is.starts {
        breaks.push("no longer starts an instance".to_owned());
    }
    if let Some(kind) = &is.data {
        let given = was.data.clone().unwrap_or(DataType::Map);
        compare_types(TypeUser::Caller, "data", (&given, kind), &mut breaks);
    } else if let Some(read) = check::list_data_reads(after, name) {
        let known = check::list_data_reads(before, name).unwrap_or_default();
        let added =
            read.iter().filter(|(member, is_needed)| **is_needed && known.get(*member) != Some(&true));
        breaks.extend(added.map(|(member, _)| format!("`data.{member}` is now required")));
    }
    breaks
}

/// A stream with the newest version of its process.
type PublishedProcess<'a> = (&'a ProcessStream, &'a Process);

fn is_chosen(names: Option<&BTreeSet<String>>, name: &str) -> bool {
    names.is_none_or(|names| names.contains(name))
}

fn compare_events((was, before): PublishedProcess<'_>, (is, after): PublishedProcess<'_>) -> Vec<String> {
    let gone = before.states.keys().filter(|state| {
        is_chosen(was.states.as_ref(), state)
            && !(is_chosen(is.states.as_ref(), state) && after.states.contains_key(*state))
    });
    let others = [
        (was.has_updates && !is.has_updates).then(|| "updates are no longer published".to_owned()),
        (was.source != is.source).then(|| format!("`source` becomes `{}`", is.source)),
        ((&was.connector, &was.operation) != (&is.connector, &is.operation))
            .then(|| format!("goes to `{}.{}` instead", is.connector, is.operation)),
    ];
    gone.map(|state| format!("state `{state}` is no longer published"))
        .chain(others.into_iter().flatten())
        .collect()
}

fn compare_fields((was, before): PublishedProcess<'_>, (is, after): PublishedProcess<'_>) -> Vec<String> {
    let mut breaks = Vec::new();
    for (name, old) in before.fields.iter().filter(|(name, _)| is_chosen(was.fields.as_ref(), name)) {
        let Some(new) = after.fields.get(name).filter(|_| is_chosen(is.fields.as_ref(), name)) else {
            breaks.push(format!("`{name}` is removed"));
            continue;
        };
        if is.mask.covers(name) && !was.mask.covers(name) {
            breaks.push(format!("`{name}` is now masked"));
        } else if let Some(types) = old.declared.as_ref().zip(new.declared.as_ref()) {
            compare_types(TypeUser::Subscriber, name, types, &mut breaks);
        } else if old.kind != new.kind {
            breaks.push(format!("`{name}` was {}, and is {}", old.kind.describe(), new.kind.describe()));
        }
    }
    breaks
}

/// The party that still relies on the old type.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TypeUser {
    /// Sends values, so the new type must accept all that the old one did.
    Caller,
    /// Reads values, and ignores members that it does not know.
    Subscriber,
}

pub(super) fn compare_types(
    user: TypeUser,
    path: &str,
    (old, new): (&DataType, &DataType),
    breaks: &mut Vec<String>,
) {
    use DataType::{Any, Date, List, Map, Money, Number, Price, Shape, Text};
    let is_caller = user == TypeUser::Caller;
    match (old, new) {
        _ if old == new => {}
        (List(old), List(new)) => compare_types(user, &format!("{path}[]"), (old, new), breaks),
        (Shape(old), Shape(new)) => {
            for (name, was) in old.iter() {
                let path = format!("{path}.{name}");
                match new.get(name) {
                    None => breaks.push(format!("`{path}` is removed")),
                    Some(is) if !is_caller && is.is_optional && !was.is_optional => {
                        breaks.push(format!("`{path}` may now be absent"));
                    }
                    Some(is) => compare_types(user, &path, (&was.kind, &is.kind), breaks),
                }
            }
            let required = new.iter().filter(|(name, is)| {
                is_caller && !is.is_optional && old.get(*name).is_none_or(|was| was.is_optional)
            });
            breaks.extend(required.map(|(name, _)| format!("`{path}.{name}` is now required")));
        }
        (Map, Shape(_)) if is_caller => breaks.push(format!("`{path}` now refuses undeclared members")),
        (_, Any) | (Number | Date, Text) | (Money, Price) | (Shape(_), Map) if is_caller => {}
        (Any, _) | (Text, Date) | (Price, Money) | (Map, Shape(_)) if !is_caller => {}
        _ => breaks.push(format!("`{path}` was {}, and is {}", old.describe(), new.describe())),
    }
}
