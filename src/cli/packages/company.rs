//! Writes a new `company.yaml`, and edits a user's.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::Value;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_integration::packages::{COMPANY, Package};

use super::draft::FolderDraft;
use super::yaml_edit::{read_value, render_lines, set_member, set_value};
use crate::cli::CliError;
use crate::shipped::{ORDER_TO_CASH, find_scenario, list_packages};

pub(super) const HEAD: &str = "\
# yaml-language-server: $schema=.schema/company.json
# Your systems, and the packages that work with them. `syncline add` adds more.
# The settings and hooks of each are in .packages/NAME/package.yaml.
";

pub(in crate::cli) const ZONE: &str =
    "# zone: Europe/Berlin   # in which your days and months end; default: UTC\n";

const ADAPTATION: &str = r#"    # settings: {remind_after: [14d, 14d]}
    # hooks: {hold_order: "order.total.amount > 10000 ? 'Large order' : null"}
"#;

/// Returns today's date in UTC.
pub(super) fn format_today() -> String {
    format!("{:.10}", SystemClock.now().to_string())
}

/// Returns the roles of a package of processes that `company.yaml` gives to systems. Those with shared operations are not among them.
pub(super) fn list_roles(package: &Package) -> Vec<&str> {
    let named = package.files.iter().filter(|(_, text)| !text.contains("\nshared:"));
    let named = named.filter(|(_, text)| !text.contains("\nsubscribers:"));
    named.filter_map(|(path, _)| path.strip_prefix("roles/")?.strip_suffix(".yaml")).collect()
}

/// Returns the file for a template and its systems, and the roles that these fill.
pub(in crate::cli) fn render_company(
    template: &str,
    systems: &[Package],
) -> (String, BTreeMap<String, String>) {
    let mut text = format!("{HEAD}\nsince: {}       # systems are read from this day on\n", format_today());
    let (mut roles, manifests) = (BTreeMap::new(), systems.iter().map(|one| &one.manifest));
    let base = find_scenario(template).and_then(|scenario| scenario.base);
    let used = || base.into_iter().chain([template]).map(|name| &list_packages()[name]);
    let open_roles: Vec<&str> = used().flat_map(list_roles).collect();
    if !open_roles.is_empty() {
        let _ = write!(
            text,
            "{ZONE}\n# Which system does what. The work of a role with `none` is left out.\nroles:\n"
        );
        for role in open_roles {
            let filler = manifests.clone().find(|one| one.fills.iter().any(|own| own == role));
            let _ = writeln!(text, "  {role}: {}", filler.map_or("none", |one| &one.system));
            roles.extend(filler.map(|one| (role.to_owned(), one.system.clone())));
        }
    }
    text.push_str("\nsystems:\n");
    for one in manifests.clone() {
        let package = if one.system == one.name { String::new() } else { format!("\n    is: {}", one.name) };
        let _ = writeln!(text, "  {}:{package}", one.system);
    }
    let names: Vec<&str> = manifests.map(|one| one.system.as_str()).collect();
    text.push_str("\nuses:\n");
    for package in used() {
        let (name, own_roles) = (&package.manifest.name, list_roles(package));
        // Only those with a role join the base, or a CRM that keeps entitlements would also bring its deals as orders.
        let is_member = |one: &&Package| {
            if name == template {
                one.has_part_in(package)
            } else {
                one.manifest.fills.iter().any(|role| own_roles.contains(&&**role))
            }
        };
        let members: Vec<&str> =
            systems.iter().filter(is_member).map(|one| one.manifest.system.as_str()).collect();
        let listed = format!("    systems: [{}]\n", members.join(", "));
        let _ = write!(text, "  {name}:\n{}", if template == ORDER_TO_CASH { ADAPTATION } else { &listed });
    }
    let example =
        roles.get("receivables").map(String::as_str).or_else(|| names.first().copied()).unwrap_or_default();
    text.push_str("\n# For a system in your own network:\n");
    let _ = writeln!(text, "# connectors: {{{example}: {{allow_private: true}}}}");
    (text, roles)
}

/// A `company.yaml` with the edits so far.
pub(super) struct CompanyEditor {
    /// The content with all edits.
    pub(super) value: Value,
    /// `None` once an edit could not be made.
    text: Option<String>,
    /// The edits, for a person to make.
    lines: String,
}

impl CompanyEditor {
    /// Reads the file of a draft, or begins one.
    pub(super) fn open(draft: &FolderDraft) -> Result<Self, CliError> {
        let text = draft.files.get(COMPANY).map_or(HEAD, String::as_str);
        draft.check_problems(&syncline_actors::document::parse(COMPANY, text).err().into_iter().collect())?;
        // The text has lost characters that were not UTF-8, so it must not replace the file.
        let whole = (!text.contains('\u{fffd}')).then(|| text.to_owned());
        Ok(Self { value: read_value(text).unwrap_or_default(), text: whole, lines: String::new() })
    }

    /// Returns the value at `path`, which is null for a key without one.
    pub(super) fn get(&self, path: &[&str]) -> Option<&Value> {
        path.iter().try_fold(&self.value, |value, key| value.get(key))
    }

    /// Returns the keys of a map at the top level.
    pub(super) fn list_names(&self, section: &str) -> Vec<String> {
        self.value[section].as_object().into_iter().flat_map(|map| map.keys().cloned()).collect()
    }

    /// Adds a key, replaces a scalar, or gives a list one more item.
    pub(super) fn set(&mut self, path: &[&str], value: impl Into<Value>) {
        let value = value.into();
        if self.get(path) != Some(&value) {
            self.text = self.text.take().and_then(|text| set_value(&text, path, &value));
            set_member(&mut self.value, path, &value);
            self.lines.push_str(&render_lines(path, &value, 2));
        }
    }

    /// Puts the file into the draft. Fails with the lines to add if its layout was not understood.
    pub(super) fn store(self, draft: &mut FolderDraft, fix: &str) -> Result<(), CliError> {
        if self.lines.is_empty() {
            return Ok(());
        }
        let mut text = self.text.ok_or_else(|| {
            let message = format!(
                "{COMPANY} cannot be edited safely; nothing was written. It needs:\n{}\n",
                self.lines
            );
            CliError::input(message).fix(fix)
        })?;
        if !text.starts_with('\u{feff}')
            && draft.read_bytes(COMPANY)?.is_some_and(|old| old.starts_with("\u{feff}".as_bytes()))
        {
            text.insert(0, '\u{feff}');
        }
        draft.files.insert(COMPANY.to_owned(), text);
        Ok(())
    }
}
