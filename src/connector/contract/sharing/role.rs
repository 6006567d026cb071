//! Reads the file of a role with shared operations. Its keys are declared with those of all roles.

use syncline_model::document::{Item, Spanned, YamlKey};

use super::{SharingRole, WantedOperation, build_entry};

impl SharingRole {
    /// Reads the document of such a role. Its types and steps are checked in each connector that gets them.
    pub fn read(root: &Item<'_>) -> Option<Self> {
        let mut top = root.fields()?;
        let name = top.text("role");
        let declarations =
            top.optional_entries("declarations").into_iter().map(|(word, _)| word.value).collect();
        let read_operation = |(name, item): (Spanned<String>, Item<'_>)| {
            let mut fields = item.fields()?;
            let types = ["input", "returns"]
                .map(|key| fields.require(key).map(|item| build_entry(key, item.node().clone())));
            let (is_optional, is_guarded) =
                (fields.boolean("optional", false), fields.boolean("guarded", false));
            fields.finish();
            Some(WantedOperation {
                name: name.value,
                is_optional,
                is_guarded,
                types: types.into_iter().flatten().collect(),
            })
        };
        let operations =
            top.entries("operations").unwrap_or_default().into_iter().filter_map(read_operation).collect();
        let shared = top.entries("shared").unwrap_or_default().into_iter();
        let shared = shared
            .map(|(name, item)| (YamlKey { text: name.value, place: name.place }, item.node().clone()))
            .collect();
        top.finish();
        Some(Self { name: name?, declarations, operations, shared })
    }
}
