//! Finds revenue and providers' money on the wrong one of several accounts of a kind, which the sum of those accounts does not show.

use std::collections::{HashMap, HashSet};

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;

use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::links::{DebtOwner, EntryLinks};
use super::sheet::TieOutSheet;
use crate::facts::{AccountKind, BookedEntry, EntryKind, MisplacedRevenue};
use crate::report::{FindingSubject, write_amount};

/// The kinds of account that are compared one by one, with their rows and their names for people.
const KINDS: [(AccountKind, RowKind, &str); 2] = [
    (AccountKind::Clearing, RowKind::Charges, "money between clearing accounts"),
    (AccountKind::Revenue, RowKind::Revenue, "revenue between accounts"),
];

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    for (place, entry) in links.list_others() {
        for (kind, row, words) in &KINDS {
            if let Some(moved) = find_moved(entry, *kind) {
                sheet.add(build_group(links, place, row.clone(), moved, format!("moves {words}")));
            }
        }
    }
    if !links.inputs.facts.misplaced.is_empty() {
        add_misplaced(links, sheet);
    }
}

/// Returns the largest amount of an entry that only moves money among the accounts of one kind.
fn find_moved(entry: &BookedEntry, kind: AccountKind) -> Option<&MoneyAmount> {
    let is_move = entry.lines.iter().all(|line| line.account == kind) && entry.sum(kind).is_zero();
    let amounts = entry.lines.iter().filter(|_| is_move).map(|line| &line.amount);
    amounts.max_by_key(|money| money.amount).filter(|money| !money.amount.is_zero())
}

/// Adds the sales' documents whose revenue is misplaced, unless they are cancelled or their credit notes have taken it back.
fn add_misplaced(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let facts = links.inputs.facts;
    let cancellations = facts.entries.iter().filter(|entry| entry.kind == EntryKind::Cancellation);
    let cancelled: HashSet<_> = cancellations.flat_map(|entry| [&entry.origin.id, &entry.corrects]).collect();
    let (mut found, mut sums) = (Vec::new(), HashMap::<_, Decimal>::new());
    for (place, entry) in facts.entries.iter().enumerate() {
        let sale = match links.owners[place] {
            _ if entry.is_void || cancelled.contains(&entry.origin.id) => continue,
            Some(DebtOwner::Sale(sale)) => Some(sale),
            Some(DebtOwner::Summary) => None,
            _ => continue,
        };
        for one in facts.misplaced.get(&entry.origin.id).into_iter().flatten() {
            let key = (sale.ok_or(place), &one.account, &one.instead_of);
            *sums.entry(key).or_default() += one.amount.amount;
            found.push((place, key, one));
        }
    }
    for (place, _, one) in found.into_iter().filter(|(_, key, _)| !sums[key].is_zero()) {
        let MisplacedRevenue { amount, account, instead_of } = one;
        let (written, currency) = (write_amount(amount.amount.abs(), amount.currency()), amount.currency());
        let words = format!("has {written} {currency} on the account {account} instead of {instead_of}");
        sheet.add(build_group(links, place, RowKind::Revenue, amount, words));
    }
}

fn build_group(
    links: &EntryLinks<'_>,
    place: usize,
    row: RowKind,
    amount: &MoneyAmount,
    words: String,
) -> RecordGroup {
    let other = links.find_other_business(place).filter(|_| links.owners[place].is_none());
    RecordGroup {
        records: vec![RecordKey::Entry(place)],
        excuse: other.map_or(GroupExcuse::None, GroupExcuse::OtherBusiness),
        ..RecordGroup::of_other_account(
            FindingSubject::Entry,
            (row, links.inputs.facts.entries[place].day),
            amount,
            words,
        )
    }
}
