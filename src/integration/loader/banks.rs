//! Loads the layouts of banks' tables, for the sources that read statements.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_formats::statement::BankLayout;
use syncline_ingress::source::SourceDef;
use syncline_model::document::Item;

use super::Loader;

impl Loader<'_> {
    pub(super) fn add_banks(&self, sources: &mut BTreeMap<Arc<str>, SourceDef>) {
        let mut layouts: Vec<BankLayout> = Vec::new();
        for (file, text) in self.files_in("banks/") {
            let Some(node) = self.reader.read(&file, text) else { continue };
            let Some(layout) = BankLayout::read(&Item::root(&node, self.reader)) else { continue };
            if layouts.iter().any(|other| other.name() == layout.name()) {
                self.report_error(
                    &node,
                    "bank",
                    format!("another file has the name `{}`", layout.name()),
                    "rename one",
                );
            }
            layouts.push(layout);
        }
        let layouts: Arc<[BankLayout]> = layouts.into();
        for source in sources.values_mut().filter(|source| source.preset.format.has_statements()) {
            source.preset.format.set_banks(layouts.clone());
        }
    }
}
