//! The role of the connectors that subscribe to one kind of master data: the type of a system's copy, and a test kit.
//!
//! Such a role lists no operations, because each subscription names its own.

mod kit;

use std::sync::Arc;

use syncline_actors::process::{FieldKind, Process};
use syncline_expr::reading;
use syncline_expr::subscription::IDS;
use syncline_model::definitions::{DataType, ShapeMember, ShapeMembers};
use syncline_model::document::{Item, Reader, Spanned, YamlNode};
use syncline_model::value::Value;

use crate::files::Files;

pub use kit::SubscriberKit;

/// The field that holds the user's own fields.
const EXTRA: &str = "extra";

/// The optional members that describe a copy, and need not be fields.
const DESCRIPTORS: [&str; 8] =
    ["archived", "changed_at", "deleted", "key", "left_out", "merged_into", "revision", "survivor"];

/// A file in `roles/` with the key `subscribers`.
#[derive(Debug)]
pub(crate) struct SubscriberRole {
    name: String,
    pub(crate) process: Spanned<String>,
    /// The fields whose type in a copy says more than that in the process.
    pub(crate) fields: Vec<(Spanned<String>, DataType)>,
    pub(crate) kit: Option<KitSamples>,
}

/// The values that a test kit writes.
#[derive(Debug)]
pub(crate) struct KitSamples {
    pub(crate) created: Spanned<Value>,
    pub(crate) changed: Spanned<Value>,
    pub(crate) emptied: Vec<Spanned<String>>,
    pub(crate) may_fail: Vec<Spanned<String>>,
}

impl SubscriberRole {
    /// Returns true if a file in `roles/` describes such a role.
    pub(crate) fn is_in(node: &YamlNode) -> bool {
        node.get("role").is_some() && node.get("subscribers").is_some()
    }

    /// Reads all such roles. A file that is no YAML is reported with the other definitions.
    pub(crate) fn read_all(files: &Files, named: &dyn Fn(&str) -> String, reader: &Reader) -> Vec<Self> {
        let is_one = |file: &str, text: &str| {
            file.starts_with("roles/")
                && text.contains("subscribers")
                && Reader::default().read(file, text).is_some_and(|node| Self::is_in(&node))
        };
        let found = files.iter().filter(|(file, text)| is_one(file, text));
        found
            .filter_map(|(file, text)| Self::read(&Item::root(&reader.read(&named(file), text)?, reader)))
            .collect()
    }

    fn read(root: &Item<'_>) -> Option<Self> {
        let mut top = root.fields()?;
        let (name, process) = (top.text("role"), top.text("subscribers"));
        let definitions = root.reader().tables().definitions();
        let fields = top.optional_entries("fields").into_iter();
        let fields = fields.map(|(name, item)| (name, definitions.parse_type(&item))).collect();
        let kit = top.optional_map("verify").and_then(|mut kit| {
            let [created, changed] = ["created", "changed"].map(|key| {
                let item = kit.require(key)?;
                item.entries()?;
                Some(item.with_span(reading::to_value(item.node())?))
            });
            let (emptied, may_fail) = (kit.texts("emptied"), kit.texts("may_fail"));
            kit.finish();
            Some(KitSamples { created: created?, changed: changed?, emptied, may_fail })
        });
        top.finish();
        Some(Self { name: name?.value, process: process?, fields, kit })
    }
}

/// Returns the type of the fields of a record, as a system's copy may have them.
pub(crate) fn build_fields_type(process: &Process, roles: &[SubscriberRole]) -> DataType {
    DataType::Shape(Arc::new(list_fields(process, roles)))
}

/// Returns the type of a system's copy: the fields of the process, and the members that describe it.
pub(crate) fn build_copy_type(process: &Process, roles: &[SubscriberRole]) -> DataType {
    let mut members = list_fields(process, roles);
    members.remove(IDS);
    // A system's package has hooks for them also if the process is from before there were any.
    let has_extra = process.tables.definitions().types.contains_key(&format!("{}_{EXTRA}", process.name));
    for name in DESCRIPTORS.into_iter().chain(has_extra.then_some(EXTRA)) {
        members.entry(name.into()).or_insert_with(|| make_optional(DataType::Any));
    }
    members.insert("id".into(), ShapeMember { kind: DataType::Any, is_optional: false });
    DataType::Shape(Arc::new(members))
}

fn list_fields(process: &Process, roles: &[SubscriberRole]) -> ShapeMembers {
    let own = roles.iter().filter(|role| role.process.value == *process.name);
    let refined = |name: &str| own.clone().flat_map(|role| &role.fields).find(|(own, _)| own.value == name);
    let describe = |(name, field): (&String, &syncline_actors::process::Field)| {
        let exact = refined(name).map(|(_, kind)| kind).or(field.declared.as_ref());
        let kind = match (exact, field.kind) {
            // A copy may say nothing about any member.
            (Some(DataType::Shape(members)), _) => {
                let loosen =
                    members.iter().map(|(name, one)| (name.clone(), make_optional(one.kind.clone())));
                DataType::Shape(Arc::new(loosen.collect()))
            }
            (Some(kind), _) => kind.clone(),
            (None, FieldKind::Text) => DataType::Text,
            (None, FieldKind::Number) => DataType::Number,
            (None, FieldKind::Bool) => DataType::Bool,
            (None, FieldKind::List) => DataType::List(Arc::default()),
            (None, FieldKind::Map) => DataType::Map,
            (None, FieldKind::Any) => DataType::Any,
        };
        (name.as_str().into(), make_optional(kind))
    };
    process.fields.iter().map(describe).collect()
}

pub(crate) fn make_optional(kind: DataType) -> ShapeMember {
    ShapeMember { kind, is_optional: true }
}
