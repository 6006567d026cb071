//! Roles: the contracts that processes call and connectors fill.
//!
//! A role is resolved when the files are compiled. An effect therefore names a plain connector, and the outbox knows nothing of roles.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{DataType, LeavingFields, SharedDefinitions, is_identifier, refuse_twice, suggest_among};
use crate::document::{Item, Place, Spanned, YamlNode};

/// The word in `company.yaml` for a role that nobody fills.
const NONE: &str = "none";

/// A role, such as `receivables`, and the connector that fills it.
#[derive(Debug, Clone)]
pub struct BusinessRole {
    /// The name that processes call.
    pub name: Arc<str>,
    /// Its operations, by name.
    pub operations: BTreeMap<Arc<str>, RoleOperation>,
    /// Its operations as they are written.
    pub written: Arc<YamlNode>,
    /// The connector that fills it, and the place that says so.
    pub filler: Option<Spanned<Arc<str>>>,
    /// The fields with text without which a central connector cannot fill it; `None` if none can.
    pub leaves: Option<Vec<String>>,
    /// Set if its connector is central: those fields, and the ones that the user has added.
    pub leaving: Option<LeavingFields>,
    /// Its test kit, which can only be parsed once the connectors are.
    pub kit: Option<Arc<YamlNode>>,
    /// The position of its definition.
    pub place: Place,
}

/// An operation of a role.
#[derive(Debug, Clone)]
pub struct RoleOperation {
    /// The type of its input.
    pub input: DataType,
    /// The type of its result.
    pub returns: DataType,
    /// True if a connector may leave it out.
    pub is_optional: bool,
    /// True if the connector that fills the role has it.
    pub is_offered: bool,
}

impl BusinessRole {
    /// Returns an operation.
    ///
    /// # Errors
    /// The mistake and its fix.
    pub fn find_operation(&self, name: &str) -> Result<&RoleOperation, (String, String)> {
        self.operations.get(name).ok_or_else(|| {
            let fix = suggest_among(name, self.operations.keys().map(|name| &**name));
            (format!("role `{}` has no operation `{name}`", self.name), fix)
        })
    }
}

impl SharedDefinitions {
    /// Adds the role of a file in `roles/`. Nobody fills it yet.
    pub fn read_role(&mut self, root: &Item<'_>) {
        let Some(mut top) = root.fields() else { return };
        let name = top.text("role");
        let entries = top.entries("operations").unwrap_or_default();
        let operations = entries
            .iter()
            .filter_map(|(name, item)| Some((name.value.as_str().into(), self.parse_operation(item)?)))
            .collect();
        let kit = top.optional("verify").map(|kit| Arc::new(kit.node().clone()));
        let leaves =
            top.node("leaves").map(|_| top.texts("leaves").into_iter().map(|one| one.value).collect());
        top.finish();
        let Some(name) = name else { return };
        if !is_identifier(&name.value) {
            let message = format!("`{}` is not a name for a role", name.value);
            return name.refuse(
                root.reader(),
                message,
                "use lower-case letters, digits and `_`, beginning with a letter",
            );
        }
        let role = BusinessRole {
            name: name.value.as_str().into(),
            operations,
            written: Arc::new(root.node().get("operations").unwrap_or_else(|| root.node()).clone()),
            filler: None,
            leaves,
            leaving: None,
            kit,
            place: name.place,
        };
        if let Some(first) = self.roles.insert(role.name.clone(), role) {
            refuse_twice(root, &format!("role `{}`", first.name), &first.place);
        }
    }

    fn parse_operation(&self, item: &Item<'_>) -> Option<RoleOperation> {
        let mut fields = item.fields()?;
        let input = fields.require("input").map_or_default(|item| self.parse_type(&item));
        let returns = fields.require("returns").map_or_default(|item| self.parse_type(&item));
        let is_optional = fields.boolean("optional", false);
        fields.finish();
        Some(RoleOperation { input, returns, is_optional, is_offered: false })
    }

    /// Reads `company.yaml`, which says who fills each role. `connectors` has the names of each connector's operations.
    pub fn read_company(&mut self, root: &Item<'_>, connectors: &BTreeMap<String, BTreeSet<String>>) {
        let Some(mut top) = root.fields() else { return };
        for (name, item) in top.entries("roles").unwrap_or_default() {
            if let Err((message, fix)) = self.is_filled(&name.value) {
                name.refuse(root.reader(), message, fix);
            }
            let filler = item.text().filter(|filler| filler.value != NONE);
            let (Some(role), Some(filler)) = (self.roles.get_mut(name.value.as_str()), filler) else {
                continue;
            };
            let offered = connectors.get(&filler.value);
            if offered.is_none() {
                let fix = suggest_among(&filler.value, connectors.keys().map(String::as_str).chain([NONE]));
                item.refuse(format!("there is no connector `{}`", filler.value), fix);
            }
            let mut missing = Vec::new();
            for (name, operation) in &mut role.operations {
                operation.is_offered = offered.is_none_or(|offered| offered.contains(&**name));
                missing
                    .extend((!operation.is_offered && !operation.is_optional).then(|| format!("`{name}`")));
                // It is reported here, and not by every process that calls it.
                operation.is_offered |= !operation.is_optional;
            }
            if !missing.is_empty() {
                let message = format!(
                    "connector `{}` cannot fill this role: it lacks {}",
                    filler.value,
                    missing.join(", ")
                );
                item.refuse(
                    message,
                    format!("add them as {} describes them, or name another connector", role.place.file),
                );
            }
            role.filler = Some(filler.map(Arc::from));
        }
        for (name, item) in top.optional_entries("central") {
            self.add_central(&name, &item);
        }
        top.finish();
    }

    /// Limits the roles of a central connector to the fields that may leave. `item` lists those that the user adds.
    fn add_central(&mut self, name: &Spanned<String>, item: &Item<'_>) {
        let added: Vec<_> = item.list().unwrap_or_default().iter().filter_map(Item::text).collect();
        let is_filler =
            |role: &&mut BusinessRole| role.filler.as_ref().is_some_and(|one| *one.value == name.value);
        let mut inputs = Vec::new();
        for role in self.roles.values_mut().filter(is_filler) {
            let Some(own) = &role.leaves else {
                let message = format!("role `{}` does not say what a central system must get", role.name);
                name.refuse(
                    item.reader(),
                    message,
                    "keep this system in the region, or give that role to another",
                );
                continue;
            };
            let added = added.iter().map(|field| field.value.clone());
            role.leaving = Some(LeavingFields::new(own.iter().cloned().chain(added)));
            inputs.extend(role.operations.values().map(|operation| operation.input.clone()));
        }
        for field in &added {
            let only = LeavingFields::new([field.value.clone()]);
            if !inputs.iter().any(|input| only.concerns(input)) {
                let (mut all, none) = (BTreeSet::new(), LeavingFields::default());
                for input in &inputs {
                    none.sort_fields(input, &mut BTreeSet::new(), &mut all);
                }
                let fix = suggest_among(&field.value, all.iter().map(String::as_str));
                field.refuse(
                    item.reader(),
                    format!("no call to `{}` has `{}`", name.value, field.value),
                    fix,
                );
            }
        }
        self.central.insert(name.value.clone());
    }

    /// Makes a role, or one `role.operation`, count as filled or not, for a test case. Unknown names change nothing.
    pub fn assume(&mut self, name: &str, is_filled: bool) {
        let (name, only) =
            name.split_once('.').map_or((name, None), |(name, operation)| (name, Some(operation)));
        let Some(role) = self.roles.get_mut(name) else { return };
        if only.is_none() {
            role.filler = is_filled.then(|| Spanned {
                value: role.name.clone(),
                place: role.place.clone(),
                path: String::new(),
            });
        }
        for (_, operation) in
            role.operations.iter_mut().filter(|(name, _)| only.is_none_or(|only| only == &***name))
        {
            operation.is_offered = is_filled && role.filler.is_some();
        }
    }
}
