//! The variables that a view's expressions can read, and the check that they exist.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::process::{Catalog, FieldKind, Process};
use syncline_actors::view::ENTITY_MEMBERS;
use syncline_expr::mapping::Mapping;
use syncline_expr::{Expr, Names};
use syncline_model::definitions::{DataType, ShapeMember, ShapeMembers};
use syncline_model::document::Item;

/// Parts of an expression that can deal with an absent field.
const GUARDS: [&str; 4] = ["has(", "default(", "coalesce(", "entity.version"];

/// The variables of one view.
pub(super) struct ViewVariables<'c> {
    pub(super) names: Names,
    catalog: &'c Catalog,
    types: BTreeMap<String, DataType>,
}

impl<'c> ViewVariables<'c> {
    pub(super) fn new(catalog: &'c Catalog) -> Self {
        Self { names: Names::new([]), catalog, types: BTreeMap::new() }
    }

    pub(super) fn add_value(&mut self, name: &str, kind: DataType) {
        self.names = self.names.and(name).with_declared(name, &kind);
        self.types.insert(name.to_owned(), kind);
    }

    pub(super) fn add_entity(&mut self) {
        let members = ENTITY_MEMBERS.map(|name| {
            let kind = if name == "version" { DataType::Number } else { DataType::Text };
            (name.into(), ShapeMember { kind, is_optional: name == "ended" })
        });
        self.add_value("entity", DataType::Shape(Arc::new(members.into())));
    }

    /// Adds the fields of all versions of a process. A field has a type if they agree on it.
    pub(super) fn add_process(&mut self, name: &str) {
        let mut members = ShapeMembers::new();
        for (name, field) in self.list_versions(name).into_iter().flat_map(|process| &process.fields) {
            let kind = field.declared.clone().unwrap_or_else(|| to_data_type(field.kind));
            let is_agreed = members.get(name.as_str()).is_none_or(|other| other.kind == kind);
            let kind = if is_agreed { kind } else { DataType::Any };
            members.insert(name.as_str().into(), ShapeMember { kind, is_optional: true });
        }
        self.add_value(name, DataType::Shape(Arc::new(members)));
        for process in self.list_versions(name) {
            self.names = self.names.clone().with_alias(process.alias.as_deref(), name);
        }
    }

    /// Returns the versions of a process, the newest last.
    fn list_versions(&self, name: &str) -> Vec<&'c Arc<Process>> {
        self.catalog.iter().filter(|process| *process.name == *name).collect()
    }

    /// Reports what a mapping reads in vain. Returns true if it reads masked data.
    pub(super) fn check_reads(&self, item: &Item<'_>, mapping: &Mapping) -> bool {
        let (mask, mut is_masked) = (self.catalog.mask(), false);
        mapping.visit_exprs(&mut |expr, is_optional| {
            for path in expr.references() {
                let [root, members @ ..] = &path[..] else { continue };
                is_masked |= !matches!(root.as_str(), "entity" | "input") && mask.covers(&members.join("."));
                match (self.types.get(root).map(|kind| kind.find_part(members)), members.first()) {
                    (Some(Err(misfit)), _) => {
                        item.refuse(misfit.below(root).to_string(), "read what its type has");
                    }
                    (Some(Ok(_)), Some(field)) => self.check_versions(item, (root, field), expr, is_optional),
                    _ => {}
                }
            }
        });
        is_masked
    }

    /// Reports a field that a version of its process lacks. An optional value may be absent for older entities, but not for all new ones.
    fn check_versions(
        &self,
        item: &Item<'_>,
        (process, field): (&str, &str),
        expr: &Expr,
        is_optional: bool,
    ) {
        if GUARDS.iter().any(|guard| expr.source().contains(guard)) {
            return;
        }
        let mut needed =
            self.list_versions(process).into_iter().rev().take(if is_optional { 1 } else { usize::MAX });
        if let Some(lacking) = needed.find(|version| !version.fields.contains_key(field)) {
            item.refuse(
                format!("version {} of `{process}` has no field `{field}`", lacking.version),
                format!("say what its entities show: `default({process}.{field}, …)`"),
            );
        }
    }
}

fn to_data_type(kind: FieldKind) -> DataType {
    match kind {
        FieldKind::Text => DataType::Text,
        FieldKind::Number => DataType::Number,
        FieldKind::Bool => DataType::Bool,
        FieldKind::List => DataType::List(Arc::default()),
        FieldKind::Map => DataType::Map,
        FieldKind::Any => DataType::Any,
    }
}
