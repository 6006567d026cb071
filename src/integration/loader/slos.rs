//! Loads the service level objectives.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::process::Catalog;
use syncline_actors::slo::{self, Slo};
use syncline_model::document::Item;

use super::Loader;

impl Loader<'_> {
    /// Loads the service level objectives and checks their processes and milestones.
    pub(super) fn load_slos(&self, catalog: &Catalog) -> Vec<Slo> {
        let mut slos: BTreeMap<Arc<str>, Slo> = BTreeMap::new();
        for (file, text) in self.files_in("slos/") {
            let Some(node) = self.reader.read(&file, text) else { continue };
            let Some(slo) = slo::parse(&Item::root(&node, self.reader)) else { continue };
            if let Some(process) = catalog.newest(&slo.process.value) {
                if !slo::has_milestone(process, &slo) {
                    let limited =
                        process.milestones.iter().filter(|(_, milestone)| milestone.within.is_some());
                    let names: Vec<_> = limited.map(|(name, _)| &**name).collect();
                    let (at, what) = (&slo.milestone, format!("milestone of process `{}`", process.name));
                    self.report_unknown(&at.place, &at.path, &what, &at.value, &names);
                }
            } else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                let at = &slo.process;
                self.report_unknown(&at.place, &at.path, "process", &at.value, &names);
            }
            if slos.contains_key(&slo.name) {
                let message = format!("objective `{}` is defined twice", slo.name);
                self.report_error(&node, "metadata", message, "give one of them another name, or delete it");
                continue;
            }
            slos.insert(slo.name.clone(), slo);
        }
        slos.into_values().collect()
    }
}
