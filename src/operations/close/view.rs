//! Converts the sums of a close to the types of the operations API.

use std::time::Duration;

use syncline_actors::close::{CloseGroup, CloseTotals, PeriodGroup, UnsettledRecord};
use syncline_actors::entity::amount::{Amounts, ExactDecimal, add_amount};
use syncline_actors::figures::{Period, day_of};
use syncline_actors::process::Catalog;
use syncline_actors::time::Timestamp;
use syncline_api::{CloseChange, CloseCoverage, ClosePart, CloseSum, CloseTotal, OpenItems};
use syncline_journal::JournalHead;

use super::CloseScope;
use crate::view::to_api_money;

/// Returns the next month, if it has begun.
pub(super) fn find_month_after(month: Period, now: Timestamp) -> Option<String> {
    let next = Timestamp::parse_date(&month.last())?.plus(Duration::from_hours(24));
    (next <= now).then(|| format!("{:.7}", day_of(next)))
}

pub(super) fn list_coverage(catalog: &Catalog, scope: &CloseScope<'_>) -> Vec<CloseCoverage> {
    let describe = |name: &str| {
        let process = catalog.newest(name)?;
        let left_out = match (&process.close, &process.outside_close) {
            _ if scope.foreign.contains(name) => return None,
            (Some(_), _) if scope.covered.contains_key(name) => None,
            (Some(_), _) => Some("only in the close of all companies".to_owned()),
            (None, Some(reason)) => Some(reason.value.clone()),
            (None, None) if process.has_money() => Some("not set up for the close".to_owned()),
            (None, None) => return None,
        };
        Some(CloseCoverage { process: name.to_owned(), left_out })
    };
    catalog.names().into_iter().filter_map(describe).collect()
}

/// Counts and adds up the records under each heading, and last those without one.
pub(super) fn sum_open_items<'h>(
    headings: impl Iterator<Item = &'h str>,
    records: &[UnsettledRecord],
) -> Vec<OpenItems> {
    let mut all = Vec::<OpenItems>::new();
    for heading in headings.chain([""]) {
        if all.iter().any(|known| known.heading == heading) {
            continue;
        }
        let (listed, mut sums) = (records.iter().filter(|record| record.heading == heading), Amounts::new());
        for (amount, currency) in listed.clone().filter_map(|record| record.amount.as_ref()) {
            add_amount(&mut sums, &currency.as_str().into(), ExactDecimal(*amount));
        }
        let amounts = sums.iter().map(|(currency, sum)| to_api_money(currency, *sum)).collect();
        all.push(OpenItems { heading: heading.to_owned(), count: listed.count() as u64, amounts });
    }
    all
}

pub(super) fn show_update(head: &JournalHead) -> CloseChange {
    let (of, now) = (head.entity.to_string(), Some(head.updated_at.to_string()));
    CloseChange { of, part: CloseChange::UPDATED.to_owned(), now, ..CloseChange::default() }
}

pub(super) fn show_sum((group, totals): (CloseGroup, CloseTotals)) -> CloseSum {
    let (CloseGroup { process, day, interface, currency }, unsettled) = (group, totals.unsettled);
    let CloseTotal { records, total, parts, difference, .. } = show_amounts(totals);
    CloseSum { process, day, interface, currency, records, unsettled, total, parts, difference }
}

pub(super) fn show_total((group, totals): (PeriodGroup, CloseTotals)) -> CloseTotal {
    let [process, company, currency] = [group.process, group.company, group.currency].map(String::from);
    CloseTotal { process, company, currency, ..show_amounts(totals) }
}

fn show_amounts(totals: CloseTotals) -> CloseTotal {
    let difference = totals.difference();
    let parts = totals.parts.into_iter().map(|(name, amount)| ClosePart { name, amount: amount.to_string() });
    CloseTotal {
        records: totals.records,
        total: totals.total.to_string(),
        parts: parts.collect(),
        difference: if difference.is_zero() { "0".to_owned() } else { difference.to_string() },
        ..CloseTotal::default()
    }
}
