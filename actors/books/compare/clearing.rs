//! Compares the provider's charges, refunds, fees, payouts and balance with the clearing account.
//!
//! A provider's own figure replaces the shop's. Where no provider is read, the shop's word counts for charges and refunds.

use std::collections::{BTreeMap, HashMap, HashSet};

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::MonthInputs;
use super::chargebacks::ChargebackEntries;
use super::disputes::list_doubled;
use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind, RowPost};
use super::links::EntryLinks;
use super::matching::StatedMoney;
use super::money::{MoneyAccount, list_booked};
use super::providers::{list_names, list_stated};
use super::sheet::TieOutSheet;
use crate::facts::{AccountKind, BookedEntry, ProviderLine, ProviderLineKind};
use crate::month::BookMonth;
use crate::plan::SystemPart;
use crate::report::{FindingCause, FindingSubject, write_amount};

const NO_PROVIDER: &str = "They may be payouts or fees of a payment provider that is not read.";

/// The booking that a fee is part of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FeeBatch {
    /// Its own line, or its payout.
    Line(usize),
    /// All fees of a month that are booked with nothing else.
    Month(BookMonth),
    /// Nothing yet, since it is not paid out; true if it should be by now.
    Waiting(BookMonth, bool),
}

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let MonthInputs { facts, month, .. } = links.inputs;
    let (stated, kind) = (list_stated(links), AccountKind::Clearing);
    let from_shops = || stated.iter().filter(|one| matches!(one.record, RecordKey::Payment(..)));
    let is_complete = facts.balances.is_some()
        && from_shops().next().is_none()
        && links.inputs.list_unread(|part| part == SystemPart::Provider).next().is_none();
    let has_balance = is_complete
        && facts.clearing_before.is_some()
        && !facts.provider_lines.iter().any(|line| line.is_converted || !line.filed_by.is_empty());
    match from_shops().filter(|one| month.has(one.time.day)).count() {
        0 if has_balance || stated.is_empty() => {}
        0 => drop(sheet.limits.insert("The clearing account's balance is not compared: the ERP does not state it, a provider converts currencies, or not all providers state their balance.".to_owned())),
        count => drop(sheet.limits.insert(format!(
            "Only the shop vouches for {count} of the month's charges and refunds, because neither their provider nor a settlement file has them. Their fees, payouts and balance are not compared."
        ))),
    }
    for group in list_doubled(links, &stated) {
        sheet.add(group);
    }
    let mut booked = list_booked(links, kind);
    let mut chargebacks = ChargebackEntries::take_from(links, &mut booked);
    let account = MoneyAccount { links, kind, stated, booked };
    let mut lines_of_entries: HashMap<usize, usize> = HashMap::new();
    for found in account.list_matches() {
        if found.stated.is_empty()
            && found.summary.is_none()
            && chargebacks.take_refund(&account.booked[found.booked[0]])
        {
            continue;
        }
        let first = found.booked.first().map(|place| &facts.entries[account.booked[*place].entry]);
        let is_payout = first.is_some_and(|entry| entry.has(AccountKind::Bank));
        let mut group =
            account.build_group(&found, if is_payout { RowKind::Payouts } else { RowKind::Charges });
        if let Some(&RecordKey::Provider(line)) = group.records.first() {
            lines_of_entries.extend(found.booked.iter().map(|place| (account.booked[*place].entry, line)));
        }
        if found.stated.is_empty() && first.is_some_and(|entry| !entry.has(AccountKind::Receivable)) {
            group.subject = if is_payout { FindingSubject::Payout } else { FindingSubject::Entry };
            match first.and_then(|entry| facts.find_decision(entry)) {
                Some(decision) => group.excuse = GroupExcuse::Decided(decision.to_string()),
                None => excuse_unknown(&mut group, is_complete),
            }
        }
        let entries = found.booked.iter().map(|place| &facts.entries[account.booked[*place].entry]);
        if let [only] = found.stated[..]
            && entries.into_iter().any(|entry| is_misplaced(links, &account.stated[only], entry))
        {
            group.flaw = group.flaw.or(Some(FindingCause::OtherAccount));
        }
        sheet.add(with_balance(group, has_balance));
    }
    chargebacks.list_groups().for_each(|group| sheet.add(with_balance(group, has_balance)));
    for mut group in list_fee_groups(links, &lines_of_entries) {
        if group.sum_main(false).is_none() {
            excuse_unknown(&mut group, is_complete);
        }
        sheet.add(with_balance(group, has_balance));
    }
    if has_balance {
        compare_openings(links.inputs, sheet);
    }
}

/// Returns true if an entry has the money on another provider's clearing account. A payment method may have an account of its own.
fn is_misplaced(links: &EntryLinks<'_>, stated: &StatedMoney, entry: &BookedEntry) -> bool {
    if entry.kept_for.is_empty() {
        return false;
    }
    let mut names = list_names(links, stated.record);
    let payments = stated.sale.iter().flat_map(|sale| &links.inputs.facts.sales[*sale].payments);
    let own = payments.filter(|one| stated.ids.contains(&one.id));
    names.extend(own.flat_map(|one| &one.known_as).map(|name| &**name));
    !names.is_empty() && !entry.kept_for.iter().any(|name| names.contains(&&**name))
}

fn excuse_unknown(group: &mut RecordGroup, is_complete: bool) {
    if !is_complete && !matches!(group.excuse, GroupExcuse::OtherBusiness(_)) {
        group.excuse = GroupExcuse::NotChecked(FindingCause::NoSource, NO_PROVIDER.to_owned());
    }
}

/// Adds a group's amounts to the balance too.
fn with_balance(mut group: RecordGroup, has_balance: bool) -> RecordGroup {
    let sign = if group.main == RowKind::Charges { Decimal::ONE } else { Decimal::NEGATIVE_ONE };
    let to_balance = |post: &RowPost| RowPost {
        row: (post.row.0.clone(), RowKind::Clearing),
        amount: post.amount * sign,
        ..*post
    };
    let posts: Vec<RowPost> =
        group.posts.iter().filter(|post| has_balance && post.row.1 == group.main).map(to_balance).collect();
    group.posts.extend(posts);
    group
}

fn find_fee(line: &ProviderLine) -> Option<MoneyAmount> {
    let own = line.fee.as_ref().map_or(Decimal::ZERO, |fee| fee.amount);
    let fee = if line.kind == ProviderLineKind::Fee {
        line.amount.with_amount(own - line.amount.amount)
    } else {
        line.fee.clone()?
    };
    (!fee.amount.is_zero()).then_some(fee)
}

/// Compares the fees in the batches in which the ledger has them. `lines_of_entries` has the provider's line that each entry books.
fn list_fee_groups(links: &EntryLinks<'_>, lines_of_entries: &HashMap<usize, usize>) -> Vec<RecordGroup> {
    let MonthInputs { facts, plan, period, .. } = links.inputs;
    let (mut groups, lines) = (BTreeMap::<FeeBatch, RecordGroup>::new(), &facts.provider_lines);
    let create = || RecordGroup::new(FindingSubject::Fee, RowKind::Fees);
    for (place, entry) in links
        .list_others()
        .filter(|(_, entry)| entry.has(AccountKind::Clearing) && entry.has(AccountKind::Fees))
    {
        let line = lines_of_entries.get(&place).copied();
        let group = groups
            .entry(line.map_or_else(|| FeeBatch::Month(BookMonth::of(entry.day)), FeeBatch::Line))
            .or_insert_with(create);
        group.records.push(RecordKey::Entry(place));
        entry
            .list_lines(AccountKind::Fees)
            .for_each(|line| group.book_money(RowKind::Fees, entry.day, &line.amount));
        // The fees of a payout arose before it.
        if line.is_some_and(|line| lines[line].kind == ProviderLineKind::Payout) {
            group.excuse = GroupExcuse::Transit;
        }
    }
    let booked: HashSet<usize> = lines_of_entries.values().copied().collect();
    let payouts = lines.iter().enumerate().filter(|(_, line)| line.kind == ProviderLineKind::Payout);
    let payouts: HashMap<&str, usize> = payouts.map(|(place, line)| (&*line.origin.id, place)).collect();
    for (place, line, fee) in
        lines.iter().enumerate().filter_map(|(place, line)| Some((place, line, find_fee(line)?)))
    {
        let (payout, month) = (payouts.get(&*line.payout).copied(), BookMonth::of(line.time.day));
        let due = payout.map_or(line.time, |payout| lines[payout].time).at.plus(plan.rules.in_transit);
        // The month's other fees must not make those of a payout due that is still on its way.
        let is_waiting = !line.filed_by.is_empty() && payout.is_some_and(|payout| !booked.contains(&payout));
        let of_month = (!is_waiting).then_some(FeeBatch::Month(month));
        let batches = [Some(FeeBatch::Line(place)), payout.map(FeeBatch::Line), of_month];
        let waiting = FeeBatch::Waiting(month, due <= period.began_at);
        let unbooked = payout.map_or(waiting, FeeBatch::Line);
        let batch =
            batches.into_iter().flatten().find(|batch| groups.contains_key(batch)).unwrap_or(unbooked);
        let group = groups
            .entry(batch)
            .or_insert_with(|| RecordGroup { excuse: GroupExcuse::Until(due), ..create() });
        let record = RecordKey::Provider(if let FeeBatch::Line(line) = batch { line } else { place });
        if group.records.last() != Some(&record) {
            group.records.push(record);
        }
        group.state(RowKind::Fees, line.time.day, fee.amount, fee.currency());
    }
    let mut groups: Vec<RecordGroup> = groups.into_values().collect();
    for group in &mut groups {
        group.records.sort_by_key(|record| matches!(record, RecordKey::Entry(_)));
    }
    groups
}

/// Compares the balances at the month's beginning. The provider's is its present one, less all that it has stated.
fn compare_openings(inputs: MonthInputs<'_>, sheet: &mut TieOutSheet<'_>) {
    let mut openings: BTreeMap<SmolStr, [Decimal; 2]> = sheet
        .stated_clearing
        .iter()
        .map(|(currency, sum)| (currency.clone(), [-*sum, Decimal::ZERO]))
        .collect();
    for (side, balances) in [&inputs.facts.balances, &inputs.facts.clearing_before].into_iter().enumerate() {
        for balance in balances.iter().flatten() {
            openings.entry(balance.currency().into()).or_default()[side] += balance.amount;
        }
    }
    for currency in sheet.brought_forward.keys() {
        openings.entry(currency.clone()).or_default();
    }
    for (currency, [stated, booked]) in openings {
        let row = (currency.clone(), RowKind::Clearing);
        sheet.add_to_row(&row, false, stated);
        sheet.add_to_row(&row, true, booked);
        let difference = stated - booked + sheet.brought_forward.get(&currency).copied().unwrap_or_default();
        if !difference.is_zero() {
            let (amount, way) = (
                write_amount(difference.abs(), &currency),
                if difference.is_sign_positive() { "more" } else { "less" },
            );
            let summary = format!(
                "When the month began, the provider held {amount} {currency} {way} than the clearing account. Tie out the months before it."
            );
            sheet.add_general(
                FindingCause::Earlier,
                summary,
                Some((difference, &currency)),
                [(row, difference)].into(),
            );
        }
    }
}
