//! Chooses the month and the processes of a close: of all companies (`2026-11`), or of one (`2026-11:us`).

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::close::CloseRules;
use syncline_actors::figures::PeriodComparison;
use syncline_actors::time::Timestamp;
use syncline_api::{CloseChecklist, NOW, Refusal};

use crate::OperationsService;
use crate::query_checks::unknown_name_error;

/// The rules of processes, by their names.
type CoveredProcesses<'c> = BTreeMap<&'c str, &'c CloseRules>;

/// The extent of one close.
pub(super) struct CloseScope<'c> {
    pub(super) month: PeriodComparison,
    /// Empty for all companies together.
    pub(super) company: &'c str,
    pub(super) covered: CoveredProcesses<'c>,
    /// The processes of other companies.
    pub(super) foreign: BTreeSet<&'c str>,
}

impl CloseScope<'_> {
    /// Returns its name, which is the key of its sign-off.
    pub(super) fn to_name(&self) -> String {
        CloseChecklist::join_name(&self.month.whole.months().concat(), self.company)
    }

    /// Returns the local time in the zone whose month ends last.
    pub(super) fn to_local(&self, at: Timestamp) -> Timestamp {
        find_local_time(&self.covered, at)
    }
}

fn find_local_time(covered: &CoveredProcesses<'_>, at: Timestamp) -> Timestamp {
    covered.values().map(|rules| rules.to_local(at)).min().unwrap_or(at)
}

impl OperationsService {
    /// Returns the close of that name. Without one, it is this month's: of all companies, or else of the first that the caller sees.
    pub(super) fn find_close<'c>(&'c self, name: Option<&'c str>) -> Result<CloseScope<'c>, Refusal> {
        let (mut covered, mut foreign) = (self.list_covered(), BTreeSet::new());
        let visible = self.list_companies();
        let (month, company) = name
            .map_or_else(|| (NOW, visible.first().copied().unwrap_or_default()), CloseChecklist::split_name);
        if !company.is_empty() {
            let others =
                covered.iter().filter(|(_, rules)| rules.sole_company().is_some_and(|own| own != company));
            foreign.extend(others.map(|(name, _)| *name));
            covered.retain(|_, rules| rules.sole_company() == Some(company));
            if covered.is_empty() {
                return Err(unknown_name_error(
                    "company with a close",
                    company,
                    visible.into_iter().filter(|name| !name.is_empty()),
                ));
            }
        }
        let now = find_local_time(&covered, self.clock.now());
        let month = PeriodComparison::of_month(Some(month).filter(|month| *month != NOW), now);
        Ok(CloseScope {
            month: month.map_err(|why| Refusal::Malformed(why.to_string()))?,
            company,
            covered,
            foreign,
        })
    }

    /// Returns the companies whose close the caller may read; the empty name stands for all together.
    pub(crate) fn list_companies(&self) -> BTreeSet<&str> {
        let covered = self.list_covered();
        let mut names: BTreeSet<&str> =
            covered.values().filter_map(|rules| rules.sole_company()).chain([""]).collect();
        for (_, rules) in covered.iter().filter(|(process, _)| !self.sees_process(process)) {
            names.retain(|name| !name.is_empty() && rules.sole_company() != Some(*name));
        }
        names
    }

    /// Returns true if a source sends to other companies and not to this one.
    pub(super) fn is_foreign_source(&self, scope: &CloseScope<'_>, name: &str) -> bool {
        let rules = self
            .ingress
            .sources()
            .filter(|source| *source.name == *name)
            .flat_map(|source| source.messages.values());
        let receivers: Vec<&str> =
            rules.flat_map(|rule| &rule.send).map(|send| &*send.process.value).collect();
        receivers.iter().any(|one| scope.foreign.contains(one))
            && !receivers.iter().any(|one| scope.covered.contains_key(one))
    }
}
