//! Lists what the ledger has without a sale: documents, entries without money, and open items from before the days that were read.

use std::collections::BTreeMap;

use super::MonthInputs;
use super::documents::book_document;
use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::is_shop;
use super::links::{DebtOwner, EntryLinks, take_only};
use super::money::{book_rest, find_money_account, sum_shares};
use super::sheet::TieOutSheet;
use crate::facts::{AccountKind, EntryKind};
use crate::plan::TieOutSystem;
use crate::report::{FindingCause, FindingSubject};

const HINT: &str = "If such documents are usual, an engineer can add a rule that finds their order (`order_numbers`) or sets them apart (`other_business`).";

const UNLISTED: &str = "Syncline has booked it for an order that the shop does not list. If that was deleted, credit the invoice on its page.";

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let MonthInputs { facts, plan, month, period, .. } = links.inputs;
    let mut groups: BTreeMap<DebtOwner, RecordGroup> = BTreeMap::new();
    for (place, (entry, owner)) in
        facts.entries.iter().zip(&links.owners).enumerate().filter(|(_, (entry, _))| !entry.is_void)
    {
        let Some(owner @ DebtOwner::Document(first)) = *owner else { continue };
        let group = groups.entry(owner).or_insert_with(|| build_unsourced(links, first));
        book_document(group, entry, place, true);
    }
    for (place, item) in facts.open_items.iter().enumerate() {
        let mut group = RecordGroup::new(FindingSubject::Entry, RowKind::Receivables);
        group.records.push(RecordKey::OlderItem(place));
        group.book_money(RowKind::Receivables, item.day, &item.open);
        let why = || {
            format!(
                "They are open since before {}, and their orders were not compared. An engineer can have more months read (`look_back`).",
                period.from
            )
        };
        group.excuse = match plan.rules.find_other_business(&item.origin.number, &item.labels) {
            Some(name) => GroupExcuse::OtherBusiness(name.to_owned()),
            None => GroupExcuse::NotChecked(FindingCause::Earlier, why()),
        };
        groups.insert(DebtOwner::Older(Some(place)), group);
    }
    for (place, entry) in links.list_others() {
        for (owner, share) in &links.shares[place] {
            match (owner, owner.and_then(|owner| groups.get_mut(&owner))) {
                (Some(DebtOwner::Document(_)), Some(group)) => {
                    group.book_money(RowKind::Receivables, entry.day, share);
                }
                // The ERP states what is open now, so what was paid after the month was still open at its end.
                (_, Some(group)) if entry.day > month.last() => {
                    group.book(RowKind::Receivables, month.last(), -share.amount, share.currency());
                }
                _ => {}
            }
        }
        if find_money_account(entry).is_none() {
            sheet.add(build_moneyless(links, place));
        }
    }
    for group in groups.into_values() {
        sheet.add(group);
    }
}

/// Returns an empty group for a document of no sale, and for those that correct it.
fn build_unsourced(links: &EntryLinks<'_>, first: usize) -> RecordGroup {
    let entry = &links.inputs.facts.entries[first];
    let subject =
        if entry.kind == EntryKind::Invoice { FindingSubject::Order } else { FindingSubject::Credit };
    let decision = links.inputs.facts.find_decision(entry);
    let excuse = match (decision, links.find_other_business(first), links.inputs.describe_unread_shops()) {
        (Some(decision), ..) => GroupExcuse::Decided(decision.to_string()),
        (None, Some(name), _) => GroupExcuse::OtherBusiness(name),
        (None, None, Some(why)) => GroupExcuse::NotChecked(FindingCause::Unread, why),
        (None, None, None) => GroupExcuse::None,
    };
    let mut shops = links.inputs.plan.systems.iter().filter(|system| is_shop(system.part));
    let names_order = |shop: &TieOutSystem| {
        let start = format!("{}{}-", links.inputs.plan.prefix, shop.name);
        entry.labels.references.iter().any(|text| text.starts_with(&start))
    };
    let hint = if entry.kind == EntryKind::Invoice && shops.any(names_order) { UNLISTED } else { HINT };
    RecordGroup {
        hint: (excuse == GroupExcuse::None).then_some(hint),
        excuse,
        ..RecordGroup::new(subject, RowKind::Orders)
    }
}

/// Returns the group of an entry that moves no money: a write-off, a reclassification, or a credit note that is set against an invoice.
fn build_moneyless(links: &EntryLinks<'_>, place: usize) -> RecordGroup {
    let entry = &links.inputs.facts.entries[place];
    let is_debt = !entry.sum(AccountKind::Receivable).is_zero();
    let mut group = RecordGroup::new(
        FindingSubject::Entry,
        if is_debt { RowKind::Receivables } else { RowKind::Revenue },
    );
    group.sale = take_only(links.list_sales(place));
    group.records.extend(group.sale.map(RecordKey::Sale).into_iter().chain([RecordKey::Entry(place)]));
    book_rest(links, &mut group, place);
    if is_debt {
        group.cause = Some(FindingCause::WrittenOff);
    } else if links
        .list_sales(place)
        .any(|sale| !sum_shares(links, &[place], |owner| owner == Some(DebtOwner::Sale(sale))).is_zero())
    {
        group.flaw = Some(FindingCause::Unapplied);
    }
    if let Some(name) = links.find_other_business(place) {
        group.excuse = GroupExcuse::OtherBusiness(name);
    }
    group
}
