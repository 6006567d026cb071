//! Finds the changes of intakes, and those that leave a backlog without its source.

use std::collections::BTreeSet;

use syncline_base::config::ByteSize;
use syncline_ingress::source::SourceDef;

use super::IntegrationDiff;
use crate::Integration;

const STRANDED: &str = "its backlog is stranded: acknowledged requests stay in the intake until a source has this name again; \
                        remove or rename it only when `syncline source list` shows none";

impl IntegrationDiff {
    /// Compares the intakes of the old sources. No change here counts as breaking, because the removal of a source already does.
    pub(super) fn compare_intakes(&mut self, old: &Integration, new: &Integration) {
        for (name, before) in &old.sources {
            let change = match (find_limit(before), new.sources.get(name).map(find_limit)) {
                (Some(_), None) => STRANDED.to_owned(),
                (None, Some(Some(limit))) => {
                    format!("gets an intake of {limit}: in a spike, webhooks are acknowledged before they are applied")
                }
                (Some(_), Some(None)) => {
                    "loses its intake: a spike is refused, and so is every webhook until the backlog is drained".to_owned()
                }
                (Some(was), Some(Some(is))) if was != is => format!("its intake was {was}, and is {is}"),
                _ => continue,
            };
            self.add("source", name.to_string(), change, false, BTreeSet::from([name.to_string()]));
        }
    }
}

fn find_limit(source: &SourceDef) -> Option<ByteSize> {
    source.intake.filter(|bytes| *bytes > 0).map(|bytes| ByteSize(bytes as u64))
}
