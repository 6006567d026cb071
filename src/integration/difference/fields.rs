//! Describes the changes of fields that keep their names: of their types, and of who can read or write them.

use std::collections::BTreeSet;

use syncline_actors::process::{Field, Process};
use syncline_model::definitions::DataType;

use super::IntegrationDiff;
use crate::Integration;

impl IntegrationDiff {
    /// Lists the names that nothing masks any more. A mask holds for all processes while any version in a file has it.
    pub(super) fn compare_masks(&mut self, old: &Integration, new: &Integration) {
        let (before, after) = (old.catalog.mask(), new.catalog.mask());
        let names: BTreeSet<&String> = old.catalog.iter().flat_map(|process| process.fields.keys()).collect();
        for name in names.into_iter().filter(|name| before.covers(name) && !after.covers(name)) {
            let change = "is removed: pages, the API, views and streams show values of this name in full";
            self.add("mask", name.clone(), change, false, BTreeSet::new());
        }
    }
}

/// Returns the changes of the fields that both versions have.
pub(super) fn list_field_changes(old: &Process, new: &Process) -> Vec<String> {
    let describe =
        |field: &Field| field.declared.as_ref().map_or_else(|| field.kind.describe(), DataType::describe);
    let mut changes = Vec::new();
    for (name, was) in &old.fields {
        let Some(is) = new.fields.get(name) else { continue };
        if describe(was) != describe(is) {
            changes.push(format!("`{name}` was {}, and is {}", describe(was), describe(is)));
        } else if was.declared != is.declared {
            changes.push(format!("`{name}` has another type"));
        }
        for (what, was, is) in [
            ("masked", old.mask.covers(name), new.mask.covers(name)),
            ("searchable", was.search, is.search),
            ("searchable by its members", !was.search_by.is_empty(), !is.search_by.is_empty()),
            ("owned by a system", was.ownership.is_some(), is.ownership.is_some()),
            ("closed to changes by hand", was.by_hand == Some(false), is.by_hand == Some(false)),
        ] {
            if was != is {
                changes.push(format!("`{name}` is {} {what}", if is { "now" } else { "no longer" }));
            }
        }
    }
    changes
}
