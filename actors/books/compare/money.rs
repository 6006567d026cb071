//! Makes groups of matched money, with what it does to the customers' debts. The clearing account, the bank and gift cards share this.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;

use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::links::{DebtOwner, EntryLinks, take_only};
use super::matching::{BookedMoney, MoneyMatch, StatedMoney, match_money};
use super::sheet::TieOutSheet;
use super::{MonthInputs, summaries};
use crate::facts::{AccountKind, BookedEntry, Tender};
use crate::month::count_days;
use crate::plan::SystemPart;
use crate::report::{FindingCause, FindingSubject};

/// The accounts of money. An entry's revenue, tax and receivables count with the first of them on which it has an amount.
const MONEY_ACCOUNTS: [AccountKind; 3] = [AccountKind::Clearing, AccountKind::Bank, AccountKind::GiftCards];

/// Returns an entry's amount on an account of money. On the clearing account, it is the amount before fees.
fn sum_money(entry: &BookedEntry, account: AccountKind) -> Decimal {
    let has_fees = account == AccountKind::Clearing && entry.has(account);
    entry.sum(account) + if has_fees { entry.sum(AccountKind::Fees) } else { Decimal::ZERO }
}

pub(super) fn find_money_account(entry: &BookedEntry) -> Option<AccountKind> {
    MONEY_ACCOUNTS.into_iter().find(|account| !sum_money(entry, *account).is_zero())
}

pub(super) fn list_booked(links: &EntryLinks<'_>, account: AccountKind) -> Vec<BookedMoney> {
    let to_money = |(place, entry): (usize, &BookedEntry)| {
        let amount = entry.list_lines(account).next()?.amount.with_amount(sum_money(entry, account));
        (!amount.amount.is_zero()).then_some(BookedMoney { entry: place, day: entry.day, amount })
    };
    let mut all = Vec::with_capacity(links.list_others().filter(|(_, entry)| entry.has(account)).count());
    all.extend(links.list_others().filter_map(to_money));
    all
}

/// Returns the payments of one tender as the shops state them. Those of a sale that another company has booked, or that was trashed
/// unbooked, are left out.
pub(super) fn list_payments(links: &EntryLinks<'_>, via: Tender, row: &RowKind) -> Vec<StatedMoney> {
    let MonthInputs { facts, plan, .. } = links.inputs;
    // A list that grows is copied, which for a large month is the peak of memory.
    let count = facts.sales.iter().flat_map(|sale| &sale.payments).filter(|one| one.via == via).count();
    let mut all = Vec::with_capacity(count);
    for (sale, stated) in facts.sales.iter().enumerate() {
        let is_shared = plan.systems[stated.origin.system].part == SystemPart::SharedShop;
        if (is_shared || stated.is_trashed) && links.documents[sale].is_empty() {
            continue;
        }
        let payments = stated
            .payments
            .iter()
            .enumerate()
            .filter(|(_, one)| one.via == via && !one.amount.amount.is_zero());
        all.extend(payments.map(|(place, one)| StatedMoney {
            record: RecordKey::Payment(sale, place),
            row: row.clone(),
            time: one.time,
            amount: one.amount.clone(),
            sale: Some(sale),
            named: Vec::new(),
            ids: if one.reference.is_empty() {
                vec![one.id.clone()]
            } else {
                vec![one.id.clone(), one.reference.clone()]
            },
            other_business: None,
            summary: links.summaries.has_sale(sale).then_some(one.time.day).filter(|_| via != Tender::Bank),
        }));
    }
    all
}

/// Adds an entry's revenue and tax, and its receivable lines that are not applied or belong to a sale. The others count with their documents.
pub(super) fn book_rest(links: &EntryLinks<'_>, group: &mut RecordGroup, place: usize) {
    let entry = &links.inputs.facts.entries[place];
    group.book_income(entry);
    for (owner, amount) in &links.shares[place] {
        if owner.is_none() || is_of_whole_sale(links.inputs, *owner) {
            group.book_money(RowKind::Receivables, entry.day, amount);
        }
    }
}

/// Returns what entries have put on the debts of these owners.
pub(super) fn sum_shares(
    links: &EntryLinks<'_>,
    entries: &[usize],
    is_wanted: impl Fn(Option<DebtOwner>) -> bool,
) -> Decimal {
    entries
        .iter()
        .flat_map(|entry| &links.shares[*entry])
        .filter(|(owner, _)| is_wanted(*owner))
        .map(|(_, amount)| amount.amount)
        .sum()
}

/// Lets the sources agree with how entries have applied money to sales, up to the amount that has moved. For a debt in another currency,
/// the ledger's rate counts.
pub(super) fn state_applied(
    links: &EntryLinks<'_>,
    group: &mut RecordGroup,
    entries: &[usize],
    day: Date,
    moved: &MoneyAmount,
) {
    let shares = entries.iter().flat_map(|entry| &links.shares[*entry]);
    let mut applied = Decimal::ZERO;
    for (_, share) in shares.filter(|(owner, _)| is_of_whole_sale(links.inputs, *owner)) {
        if share.currency() == moved.currency() {
            applied += share.amount;
        } else {
            group.state(RowKind::Receivables, day, share.amount, share.currency());
        }
    }
    if !applied.is_zero() {
        group.state(
            RowKind::Receivables,
            day,
            applied.clamp(-moved.amount.abs(), moved.amount.abs()),
            moved.currency(),
        );
    }
}

fn is_of_whole_sale(inputs: MonthInputs<'_>, owner: Option<DebtOwner>) -> bool {
    matches!(owner, Some(DebtOwner::Summary | DebtOwner::Returned))
        || matches!(owner, Some(DebtOwner::Sale(sale)) if inputs.is_whole(sale))
}

/// The two sides of one account.
pub(super) struct MoneyAccount<'a> {
    pub(super) links: &'a EntryLinks<'a>,
    pub(super) kind: AccountKind,
    pub(super) stated: Vec<StatedMoney>,
    pub(super) booked: Vec<BookedMoney>,
}

impl MoneyAccount<'_> {
    /// Returns the matches, without what a source has stated for days on which the ledger was not read.
    pub(super) fn list_matches(&self) -> Vec<MoneyMatch> {
        let mut matches = match_money(self.links, &self.stated, &self.booked);
        matches.retain(|one| {
            !one.booked.is_empty() || self.links.inputs.is_read(self.stated[one.stated[0]].time.day)
        });
        matches
    }

    /// Makes the group of a match. `row` is for entries without a source.
    pub(super) fn build_group(&self, found: &MoneyMatch, row: RowKind) -> RecordGroup {
        let (links, rules) = (self.links, &self.links.inputs.plan.rules);
        let stated: Vec<&StatedMoney> = found.stated.iter().map(|place| &self.stated[*place]).collect();
        let booked: Vec<&BookedMoney> = found.booked.iter().map(|place| &self.booked[*place]).collect();
        let row = stated.first().map_or(row, |first| first.row.clone());
        let is_payout = row == RowKind::Payouts;
        let sign = if is_payout || row == RowKind::GiftCards { Decimal::NEGATIVE_ONE } else { Decimal::ONE };
        let mut group = RecordGroup::new(
            if is_payout { FindingSubject::Payout } else { FindingSubject::Payment },
            row.clone(),
        );
        for one in &stated {
            group.records.push(one.record);
            group.state(row.clone(), one.time.day, one.amount.amount * sign, one.amount.currency());
        }
        let mut own = Vec::new();
        for one in &booked {
            group.records.push(RecordKey::Entry(one.entry));
            group.book(row.clone(), one.day, one.amount.amount * sign, one.amount.currency());
            if find_money_account(&links.inputs.facts.entries[one.entry]) == Some(self.kind) {
                book_rest(links, &mut group, one.entry);
                own.push(one.entry);
            }
        }
        if let Some(day) = found.summary {
            for one in &stated {
                group.state(RowKind::Receivables, one.time.day, -one.amount.amount, one.amount.currency());
            }
            return summaries::finish_group(links.inputs, group, day, day);
        }
        let sales = || {
            stated
                .iter()
                .filter_map(|one| one.sale)
                .chain(own.iter().flat_map(|entry| links.list_sales(*entry)))
        };
        group.sale = take_only(sales());
        self.state_debts(&mut group, &stated, &own);
        if let [only] = stated[..] {
            group.cause = (booked.len() > 1 && booked.iter().all(|one| one.amount == only.amount))
                .then_some(FindingCause::Twice);
        }
        let declared = || {
            stated
                .iter()
                .find_map(|one| one.other_business.clone())
                .or_else(|| booked.iter().find_map(|one| links.find_other_business(one.entry)))
        };
        group.excuse =
            match (stated.last(), booked.first(), sales().next().is_none().then(declared).flatten()) {
                (_, _, Some(name)) => GroupExcuse::OtherBusiness(name),
                (Some(one), None, _) => GroupExcuse::Until(one.time.at.plus(if is_payout {
                    rules.in_transit
                } else {
                    rules.booked_within
                })),
                (Some(one), Some(entry), _)
                    if is_payout && count_days(one.time.day, entry.day) <= rules.count_transit_days() =>
                {
                    GroupExcuse::Transit
                }
                (None, ..) if group.sale.is_none() && self.kind != AccountKind::Bank => links
                    .inputs
                    .describe_unread_shops()
                    .map_or(GroupExcuse::None, |why| GroupExcuse::NotChecked(FindingCause::Unread, why)),
                _ => GroupExcuse::None,
            };
        group
    }

    /// Adds what the stated money takes off the customers' debts, and notes if the ledger has applied it otherwise.
    fn state_debts(&self, group: &mut RecordGroup, stated: &[&StatedMoney], entries: &[usize]) {
        let (links, inputs) = (self.links, self.links.inputs);
        let Some(first) = stated.first() else { return };
        let paid = || entries.iter().flat_map(|entry| links.list_sales(*entry));
        group.stated_sale = first.find_sale();
        group.paid_instead =
            take_only(paid()).filter(|sale| group.stated_sale.is_some_and(|own| own != *sale));
        let is_misapplied = if let Some(sale) = first.sale {
            for one in stated.iter().filter(|_| inputs.is_whole(sale)) {
                group.state(RowKind::Receivables, one.time.day, -one.amount.amount, one.amount.currency());
            }
            let has_invoice = links.documents[sale].iter().any(|place| !inputs.facts.entries[*place].is_void);
            let is_elsewhere = |owner: Option<DebtOwner>| {
                owner != Some(DebtOwner::Sale(sale)) && (inputs.is_whole(sale) || owner.is_none())
            };
            let is_wrong = |owner: Option<DebtOwner>| is_elsewhere(owner) && (has_invoice || owner.is_some());
            !sum_shares(links, entries, is_wrong).is_zero()
        } else {
            // The source does not know the sale, so the ledger's choice counts.
            state_applied(links, group, entries, first.time.day, &first.amount);
            let is_other = !first.named.is_empty()
                && paid().next().is_some()
                && !paid().any(|sale| first.named.contains(&sale));
            is_other || !sum_shares(links, entries, |owner| owner.is_none()).is_zero()
        };
        let shares = || entries.iter().flat_map(|entry| &links.shares[*entry]);
        if is_misapplied
            && group.paid_instead.is_none()
            && shares().all(|(_, share)| share.currency() == first.amount.currency())
        {
            group.misapplied = sum_shares(links, entries, |owner| owner.is_none());
        }
        group.flaw = is_misapplied.then_some(FindingCause::Unapplied);
    }
}

/// Compares what was paid with gift cards. Those that were sold count with their invoices.
pub(super) fn compare_gift_cards(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let (kind, row) = (AccountKind::GiftCards, RowKind::GiftCards);
    let account = MoneyAccount {
        links,
        kind,
        stated: list_payments(links, Tender::GiftCard, &row),
        booked: list_booked(links, kind),
    };
    for found in account.list_matches() {
        sheet.add(account.build_group(&found, row.clone()));
    }
}
