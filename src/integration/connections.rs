//! The addresses and keys that admins enter in the console. They are deployed apart from the files, with the keys sealed, and take the
//! place of the machine's values for the same references.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde::{Deserialize, Serialize};
use syncline_api::{ConnectionField, ConnectionFieldKind};
use syncline_connector::auth::seal::SealingKeys;

use crate::Files;

mod fields;

pub use fields::{SEALING_KEY, list_fields};

/// The name under which connections travel as files.
const CONNECTIONS: &str = "connections.json";

/// Maximum length of a value, in bytes. A private key in PEM has a fifth of that.
const VALUE_MAX: usize = 16 * 1024;

/// Values by the references that name them, such as `env:TRYTON_KEY`.
pub type ReferenceValues = BTreeMap<String, String>;

/// The connections of all systems, by connector.
pub type StoredConnections = BTreeMap<String, StoredConnection>;

/// The connection of one system, as the store has it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredConnection {
    /// The values that are no secrets.
    pub values: ReferenceValues,
    /// The time at which each key was entered.
    pub keys_at: ReferenceValues,
    /// The keys, sealed for this system and these values, so that they do not open for another address.
    sealed: String,
}

impl StoredConnection {
    /// Seals those of `all` that `keys_at` names.
    pub fn seal(system: &str, all: ReferenceValues, keys_at: ReferenceValues, keys: &SealingKeys) -> Self {
        let (secrets, values): (ReferenceValues, ReferenceValues) =
            all.into_iter().partition(|(reference, _)| keys_at.contains_key(reference));
        let sealed = keys.seal(&name_purpose(system, &values), to_json(&secrets).as_bytes());
        Self { values, keys_at, sealed }
    }

    /// Returns all values; `None` if no key opens them.
    pub fn open(&self, system: &str, keys: &SealingKeys) -> Option<ReferenceValues> {
        let secrets = keys.open(&name_purpose(system, &self.values), &self.sealed)?;
        let secrets: ReferenceValues = serde_json::from_slice(&secrets).ok()?;
        Some(self.values.clone().into_iter().chain(secrets).collect())
    }
}

fn name_purpose(system: &str, values: &ReferenceValues) -> String {
    format!("connection of {system} {}", to_json(values))
}

fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("texts are written as JSON")
}

/// Returns the connections that travel as `files`.
pub fn read(files: &Files) -> StoredConnections {
    files.get(CONNECTIONS).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
}

/// Returns files that have only these connections.
pub fn write(connections: &StoredConnections) -> Files {
    Files::from([(CONNECTIONS.to_owned(), to_json(connections))])
}

/// Returns a text for each connection, for those who approve a change. It has no key, not even a sealed one.
pub fn describe(files: &Files) -> Files {
    let describe_one = |(system, stored): (String, StoredConnection)| {
        let mut text = String::new();
        for (reference, value) in &stored.values {
            let _ = writeln!(text, "{reference} is {value}");
        }
        for (reference, at) in &stored.keys_at {
            let _ = writeln!(text, "{reference} was entered at {at}");
        }
        (format!("connection of {system}"), text)
    };
    read(files).into_iter().map(describe_one).collect()
}

/// The values of a connection after a change.
#[derive(Clone, PartialEq, Eq)]
pub struct PlannedValues {
    /// All values, with the keys.
    pub all: ReferenceValues,
    /// The references of the keys that were entered now.
    pub entered: Vec<String>,
    /// The references of the addresses that differ.
    pub moved: Vec<String>,
}

impl std::fmt::Debug for PlannedValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PlannedValues").field("entered", &self.entered).finish_non_exhaustive()
    }
}

/// Applies a form to the `former` values of the console. `machine` looks up the values that count where those have none.
///
/// No key follows to another address: whoever changes one must enter all keys again.
///
/// # Errors
/// A text for the admin, which repeats no value.
pub fn plan_change(
    fields: &[ConnectionField],
    former: &ReferenceValues,
    machine: &dyn Fn(&str) -> Option<String>,
    form: &ReferenceValues,
) -> Result<PlannedValues, String> {
    let mut plan = PlannedValues { all: ReferenceValues::new(), entered: Vec::new(), moved: Vec::new() };
    let (mut missing, mut kept) = (Vec::new(), Vec::new());
    for field in fields {
        let reference = &field.reference;
        let typed = form.get(reference).map(|text| text.trim().replace("\r\n", "\n"));
        let typed = typed.filter(|text| !text.is_empty());
        if let Some(text) = &typed {
            check_value(field, text).map_err(|why| format!("{} {why}.", field.label))?;
        }
        let before = former.get(reference).cloned().or_else(|| machine(reference));
        if field.kind.is_secret() && typed.is_some() {
            plan.entered.push(reference.clone());
        } else if field.kind.is_secret() && before.is_some() {
            kept.push(field.label.as_str());
        }
        let own = typed.or_else(|| former.get(reference).filter(|_| field.kind.is_secret()).cloned());
        let after = own.clone().or_else(|| machine(reference));
        // A file may give any name to the address from which it gets its tokens.
        let is_address = field.kind == ConnectionFieldKind::Address
            || (field.kind != ConnectionFieldKind::ReturnAddress
                && after.as_ref().is_some_and(|text| text.contains("://")));
        if is_address && after != before {
            plan.moved.push(reference.clone());
        }
        if field.is_required && after.is_none() {
            missing.push(field.label.as_str());
        }
        plan.all.extend(own.map(|text| (reference.clone(), text)));
    }
    if !missing.is_empty() {
        return Err(format!("These are missing: {}.", missing.join(", ")));
    }
    if !plan.moved.is_empty() && !kept.is_empty() {
        return Err(format!("A new address needs these again: {}.", kept.join(", ")));
    }
    Ok(plan)
}

fn check_value(field: &ConnectionField, text: &str) -> Result<(), &'static str> {
    let may_break = field.kind == ConnectionFieldKind::LongKey;
    if text.len() > VALUE_MAX {
        return Err("is longer than 16 KiB");
    }
    if text.contains(|letter: char| letter.is_control() && !(may_break && letter == '\n')) {
        return Err("has a line break or another invisible character");
    }
    if field.kind == ConnectionFieldKind::Address && text.contains(['@', '?', '#']) {
        return Err("is shown to others, so it must have no password, @, ? or #");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "env:ERP_URL";
    const KEY: &str = "env:ERP_KEY";
    const USER: &str = "env:ERP_USER";

    fn to_values(pairs: &[(&str, &str)]) -> ReferenceValues {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn plan(
        former: &[(&str, &str)],
        machine: &[(&str, &str)],
        form: &[(&str, &str)],
    ) -> Result<ReferenceValues, String> {
        let kinds = [
            (URL, "Address", ConnectionFieldKind::Address),
            (USER, "User", ConnectionFieldKind::Plain),
            (KEY, "Key", ConnectionFieldKind::Key),
        ];
        let fields = kinds.map(|(reference, label, kind)| ConnectionField {
            reference: reference.to_owned(),
            label: label.to_owned(),
            kind,
            is_required: kind != ConnectionFieldKind::Plain,
            ..ConnectionField::default()
        });
        let machine = to_values(machine);
        let look_up = |reference: &str| machine.get(reference).cloned();
        plan_change(&fields, &to_values(former), &look_up, &to_values(form)).map(|plan| plan.all)
    }

    #[test]
    fn no_key_follows_to_another_address() {
        let (old, again) =
            ([(URL, "https://a.example"), (KEY, "k-1")], "A new address needs these again: Key.");
        let moved = [(URL, "https://b.example")];
        assert_eq!(plan(&old, &[], &moved).unwrap_err(), again);
        assert_eq!(plan(&[], &old, &moved).unwrap_err(), again, "nor does the machine's");
        assert_eq!(plan(&old, &moved, &[(URL, "")]).unwrap_err(), again, "an empty one is the machine's");
        assert_eq!(plan(&old, &[], &[old[0], (USER, "https://b.example")]).unwrap_err(), again);
        let both = [moved[0], (KEY, "k-2")];
        assert_eq!(plan(&old, &[], &both), Ok(to_values(&both)));
    }

    #[test]
    fn an_empty_key_stays_and_the_machines_values_are_not_copied() {
        let old = [(URL, "https://a.example"), (KEY, "k-1")];
        let form = [old[0], (USER, " books\n"), (KEY, ""), ("env:PATH", "/tmp")];
        assert_eq!(plan(&old, &[], &form), Ok(to_values(&[old[0], old[1], (USER, "books")])));
        assert_eq!(plan(&[], &old, &[(KEY, "k-2")]), Ok(to_values(&[(KEY, "k-2")])));
    }

    #[test]
    fn a_bad_value_is_refused_without_being_repeated() {
        assert_eq!(plan(&[], &[], &[(USER, "books")]).unwrap_err(), "These are missing: Address, Key.");
        let long = "s3cret".repeat(VALUE_MAX);
        for bad in [(URL, "https://me:s3cret@a.example"), (KEY, "s3cret\nmore"), (KEY, &long)] {
            let why = plan(&[], &[(URL, "https://a.example"), (KEY, "k-1")], &[bad]).unwrap_err();
            assert!(!why.contains("s3cret") && !why.contains("again"), "{why}");
        }
    }

    #[test]
    fn keys_open_only_for_their_system_and_their_address() {
        let keys = SealingKeys::parse("0f9d1c5b5b1e09b1c7c2d3e4f5a6b7c8d9").unwrap();
        let all = to_values(&[(URL, "https://a.example"), (KEY, "s3cret")]);
        let stored = StoredConnection::seal("erp", all.clone(), to_values(&[(KEY, "today")]), &keys);
        let files = write(&[("erp".to_owned(), stored.clone())].into());
        assert!(!files[CONNECTIONS].contains("s3cret"));
        assert_eq!(read(&files)["erp"].open("erp", &keys), Some(all));
        let shown = format!("{URL} is https://a.example\n{KEY} was entered at today\n");
        assert_eq!(describe(&files)["connection of erp"], shown);
        assert_eq!(stored.open("shop", &keys), None);
        let moved = StoredConnection { values: to_values(&[(URL, "https://b.example")]), ..stored };
        assert_eq!(moved.open("erp", &keys), None);
    }
}
