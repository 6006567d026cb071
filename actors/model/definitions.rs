//! Definitions that all files of an integration share: types, functions, named expressions and roles.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::document::table::TypedColumn;
use crate::document::{Fields, Item, Place, Spanned, YamlNode, suggest_among};

mod data_type;
mod function;
pub mod keys;
mod leaving;
mod outline;
mod received;
mod role;
mod table_type;
mod type_parser;
mod written_type;

pub use data_type::{DataType, Misfit, ShapeMember, ShapeMembers};
pub use function::{FunctionBody, SignatureKind, SignatureType, TypedFunction};
pub use leaving::LeavingFields;
pub use outline::ValueOutline;
pub use received::{RECEIVES, ReceivedTypes};
pub use role::{BusinessRole, RoleOperation};
pub use written_type::{ANY_KEY, WrittenType};

/// The types, functions, named expressions and roles of an integration.
#[derive(Debug, Clone, Default)]
pub struct SharedDefinitions {
    /// The named types.
    pub types: BTreeMap<String, DataType>,
    /// The definition of each named type, as written.
    pub written_types: BTreeMap<String, Arc<YamlNode>>,
    /// The types that are no part of a process's version.
    pub unversioned_types: BTreeSet<String>,
    /// The objects of other systems, and where they come in.
    pub received: Arc<ReceivedTypes>,
    /// The functions.
    pub functions: BTreeMap<String, Arc<TypedFunction>>,
    /// The named expressions.
    pub expressions: BTreeMap<String, NamedExpression>,
    /// The declared columns of lookup tables, by table.
    pub tables: BTreeMap<String, Spanned<Vec<TypedColumn>>>,
    /// The roles.
    pub roles: BTreeMap<Arc<str>, BusinessRole>,
    /// The connectors outside their company's region.
    pub central: BTreeSet<String>,
    /// The integration's definitions, if a process's own lie over them. Functions without versions call these.
    pub underlying: Option<Arc<SharedDefinitions>>,
}

/// An expression that others call like a function. It is compiled into each of them.
#[derive(Debug, Clone)]
pub struct NamedExpression {
    /// The names of its parameters.
    pub parameters: Vec<String>,
    /// Its text.
    pub source: Spanned<String>,
}

impl SharedDefinitions {
    /// Adds the named expressions of a file in `expressions/`. They are not compiled here.
    pub fn read_expressions(&mut self, root: &Item<'_>) {
        let Some(mut top) = root.fields() else { return };
        for (head, item) in top.entries("expressions").unwrap_or_default() {
            let Some((name, named)) = parse_named(&head, &item) else { continue };
            if let Some(first) = self.expressions.insert(name.clone(), named) {
                refuse_twice(&item, &format!("expression `{name}`"), &first.source.place);
            }
        }
        top.finish();
    }

    /// Returns these definitions with the `types`, `expressions` and `functions` of a process's file laid over them; `None` if it has none.
    pub fn overlay_own(&self, top: &mut Fields<'_>) -> Option<Self> {
        let types = top.optional_entries("types");
        let expressions = top.optional_entries("expressions");
        let functions = top.optional_entries("functions");
        if types.is_empty() && expressions.is_empty() && functions.is_empty() {
            return None;
        }
        let mut all = Self { underlying: Some(Arc::new(self.clone())), ..self.clone() };
        let names: Vec<String> = types.iter().map(|(name, _)| name.value.clone()).collect();
        all.add_types(types);
        for name in &names {
            all.unversioned_types.remove(name);
            // Sources and connectors have no versions, so they send what the shared type has gained.
            if let Some((own, shared)) = all.types.get_mut(name).zip(self.types.get(name)) {
                own.allow_members_of(shared);
            }
        }
        for (name, named) in expressions.iter().filter_map(|(head, item)| parse_named(head, item)) {
            all.functions.remove(&name);
            all.expressions.insert(name, named);
        }
        for (name, item) in functions {
            let Some(function) = all.parse_function(&name, &item) else { continue };
            all.expressions.remove(&name.value);
            all.functions.insert(name.value, function);
        }
        Some(all)
    }

    /// Returns true if a connector fills `role`, or offers `role.operation`.
    ///
    /// # Errors
    /// The mistake and its fix, if there is no such role or operation.
    pub fn is_filled(&self, name: &str) -> Result<bool, (String, String)> {
        let (name, operation) =
            name.split_once('.').map_or((name, None), |(name, operation)| (name, Some(operation)));
        let Some(role) = self.roles.get(name) else {
            let fix = suggest_among(name, self.roles.keys().map(|name| &**name));
            return Err((format!("there is no role `{name}`"), fix));
        };
        let Some(operation) = operation else { return Ok(role.filler.is_some()) };
        Ok(role.find_operation(operation)?.is_offered)
    }
}

/// Returns a function's name as its package writes it: `tax_name` for `odoo__tax_name`.
pub fn strip_package(name: &str) -> &str {
    name.rsplit_once("__").map_or(name, |(_, own)| own)
}

fn parse_named(head: &Spanned<String>, item: &Item<'_>) -> Option<(String, NamedExpression)> {
    let Some((name, parameters)) = parse_head(&head.value) else {
        let fix = "write `name(first, second)`, or `name()`; each parameter has its own name";
        head.refuse(item.reader(), format!("`{}` is not a name with parameters", head.value), fix);
        return None;
    };
    Some((name, NamedExpression { parameters, source: item.text()? }))
}

/// Parses `name(first, second)`.
fn parse_head(head: &str) -> Option<(String, Vec<String>)> {
    let (name, list) = head.strip_suffix(')')?.split_once('(')?;
    let parameters: Vec<String> = match list.trim() {
        "" => Vec::new(),
        list => list.split(',').map(|name| name.trim().to_owned()).collect(),
    };
    let is_sound = |(at, name): (usize, &String)| is_identifier(name) && !parameters[..at].contains(name);
    (is_identifier(name) && parameters.iter().enumerate().all(is_sound))
        .then(|| (name.to_owned(), parameters))
}

fn is_identifier(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
}

fn refuse_twice(item: &Item<'_>, what: &str, first: &Place) {
    item.refuse(
        format!("{what} is defined twice, also at {first}"),
        "give one of them another name, or delete it",
    );
}

#[cfg(test)]
mod tests;
