//! Loads the layouts of banks' and payment providers' tables, for the sources that read statements.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_formats::statement::{BankLayout, SettlementLayout};
use syncline_ingress::source::{SETTLED, SourceDef};
use syncline_model::document::Item;

use super::Loader;

impl Loader<'_> {
    pub(super) fn add_banks(&self, sources: &mut BTreeMap<Arc<str>, SourceDef>) {
        let (mut banks, mut providers, mut names) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (file, text) in self.files_in("banks/") {
            let Some(node) = self.reader.read(&file, text) else { continue };
            let item = Item::root(&node, self.reader);
            let (key, name) = if node.get("settlement").is_some() {
                let Some(layout) = SettlementLayout::read(&item) else { continue };
                ("settlement", providers.push_mut(layout).name().to_owned())
            } else {
                let Some(layout) = BankLayout::read(&item) else { continue };
                ("bank", banks.push_mut(layout).name().to_owned())
            };
            if !names.insert(name.clone()) {
                self.report_error(&node, key, format!("another file has the name `{name}`"), "rename one");
            }
        }
        let (banks, providers): (Arc<[BankLayout]>, Arc<[SettlementLayout]>) =
            (banks.into(), providers.into());
        for source in sources.values_mut().filter(|source| source.preset.format.has_statements()) {
            source.preset.format.set_banks(banks.clone());
            if source.messages.contains_key(SETTLED) {
                source.preset.format.set_settlements(providers.clone());
            }
        }
    }
}
