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
            if let Some(change) = new.sources.get(name).and_then(|after| compare_spools(before, after)) {
                self.add("source", name.to_string(), change, false, BTreeSet::from([name.to_string()]));
            }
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

fn compare_spools(before: &SourceDef, after: &SourceDef) -> Option<String> {
    let (was, is) = (ByteSize(before.spool as u64), ByteSize(after.spool as u64));
    (was != is).then(|| match (before.spool, after.spool) {
        (0, _) => format!(
            "gets a spool of {is}: while Redis is away, an acknowledged webhook is only on one node's disk"
        ),
        (_, 0) => "loses its spool: webhooks are refused while Redis is away".to_owned(),
        _ => format!("its spool was {was}, and is {is}"),
    })
}
