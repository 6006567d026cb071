//! Finds the sale that each document of the ledger belongs to, and the documents that each other entry settles.

use std::collections::{BTreeMap, HashMap};

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::MonthInputs;
use super::summary_days::SummaryDays;
use crate::facts::{AccountKind, BookedEntry, EntryKind, ProviderLine, ProviderLineKind};
use crate::labels::EntryLabels;
use crate::month::BookMonth;

/// The endings that Syncline gives a reference, besides a number.
const ENDINGS: [&str; 2] = ["-reversed", "-return"];

/// The sale or document whose debt an entry or a receivable line concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DebtOwner {
    Sale(usize),
    /// A document that belongs to no sale.
    Document(usize),
    /// A document from before the days that were read; with its place if it is open.
    Older(Option<usize>),
    /// A document of a daily summary.
    Summary,
    /// A receipt and its return, which settle each other.
    Returned,
}

pub(super) struct StatedChargeback {
    /// The places of the provider's lines.
    pub(super) lines: Vec<usize>,
    pub(super) sale: Option<usize>,
    /// The line that took the money, if the chargeback is lost.
    pub(super) lost: Option<usize>,
}

/// A part of an entry's receivable lines; without an owner if it is not applied.
pub(super) type DebtShare = (Option<DebtOwner>, MoneyAmount);

pub(super) struct EntryLinks<'f> {
    pub(super) inputs: MonthInputs<'f>,
    /// The owner of each entry that is an invoice, a credit note or the cancellation of one.
    pub(super) owners: Vec<Option<DebtOwner>>,
    /// The receivable lines of each other entry.
    pub(super) shares: Vec<Vec<DebtShare>>,
    /// The documents of each sale.
    pub(super) documents: Vec<Vec<usize>>,
    /// True for each other entry that is reversed within its month, and for its reversal.
    is_undone: Vec<bool>,
    sales_by_id: HashMap<SmolStr, usize>,
    pub(super) sales_by_number: HashMap<SmolStr, Vec<usize>>,
    /// The sale of each invoice, by the invoice's number.
    pub(super) sales_by_invoice: HashMap<SmolStr, usize>,
    pub(super) summaries: SummaryDays,
    /// By their simplified ids.
    pub(super) chargebacks: BTreeMap<SmolStr, StatedChargeback>,
}

/// Returns a reference in the form in which references are compared, which is that of a key in Syncline.
pub(super) fn simplify(text: &str) -> SmolStr {
    let text = text.replace('#', "").to_lowercase();
    let words =
        text.split(|c: char| !c.is_alphanumeric() && !"_.-".contains(c)).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").into()
}

impl<'f> EntryLinks<'f> {
    pub(super) fn new(inputs: MonthInputs<'f>) -> Self {
        let (sales, entries) = (&inputs.facts.sales, &inputs.facts.entries);
        let mut links = Self {
            inputs,
            owners: vec![None; entries.len()],
            shares: vec![Vec::new(); entries.len()],
            documents: vec![Vec::new(); sales.len()],
            is_undone: vec![false; entries.len()],
            sales_by_id: sales
                .iter()
                .enumerate()
                .map(|(place, sale)| (simplify(&sale.origin.id), place))
                .collect(),
            sales_by_number: HashMap::with_capacity(sales.len()),
            sales_by_invoice: HashMap::with_capacity(sales.len()),
            summaries: SummaryDays::read(inputs),
            chargebacks: BTreeMap::new(),
        };
        for (place, sale) in sales.iter().enumerate() {
            links.sales_by_number.entry(simplify(&sale.origin.number)).or_default().push(place);
        }
        let places: HashMap<&str, usize> =
            entries.iter().enumerate().map(|(place, entry)| (&*entry.origin.id, place)).collect();
        let mut groups: HashMap<&str, Vec<(usize, usize)>> = HashMap::new();
        for (place, entry) in entries.iter().enumerate() {
            for (at, line) in entry.lines.iter().enumerate().filter(|(_, line)| !line.group.is_empty()) {
                groups.entry(&line.group).or_default().push((place, at));
            }
        }
        links.link_documents(&places, &groups);
        links.summaries.add_sales(inputs, &links.documents);
        links.link_lines(&places, &groups);
        links.find_undone(&places);
        links.chargebacks = links.list_chargebacks();
        links
    }

    /// Returns the forms of a reference that Syncline may have made of an id: as it is, and without prefix and endings.
    pub(super) fn list_forms(&self, reference: &str) -> impl Iterator<Item = SmolStr> + use<> {
        // The later documents of a sale have its reference with `/2`, `/3` and so on.
        let sale = reference.split_once('/').filter(|(id, _)| id.contains('-')).map(|(id, _)| simplify(id));
        let sale =
            sale.map(|id| id.strip_prefix(&*self.inputs.plan.prefix).map_or_else(|| id.clone(), Into::into));
        let whole = simplify(reference);
        let bare = whole.strip_prefix(&*self.inputs.plan.prefix).unwrap_or(&whole);
        let plain = ENDINGS.iter().find_map(|ending| bare.strip_suffix(ending)).unwrap_or(bare);
        let uncounted = plain
            .rsplit_once('-')
            .filter(|(_, count)| {
                (count.len() <= 3 && count.parse::<u16>().is_ok())
                    || count.strip_prefix('a').is_some_and(|cents| cents.parse::<u64>().is_ok())
            })
            .map(|(id, _)| id.into());
        [sale, Some(whole.clone()), Some(plain.into()), uncounted].into_iter().flatten()
    }

    /// Returns the sale that a record names: by Syncline's reference, else by a declared rule, else by a reference that is its number.
    pub(super) fn find_sale(&self, number: &str, labels: &EntryLabels) -> Option<usize> {
        let (references, rules) = (|| labels.references.iter().map(SmolStr::as_str), &self.inputs.plan.rules);
        let by_id = references()
            .flat_map(|text| self.list_forms(text))
            .find_map(|id| self.sales_by_id.get(&id).copied());
        if by_id.is_some() || rules.find_other_business(number, labels).is_some() {
            return by_id;
        }
        let declared = rules.order_numbers.iter().flat_map(|pattern| {
            references()
                .chain([number])
                .filter_map(move |text| Some(pattern.captures(text)?.get(1)?.as_str()))
        });
        declared.chain(references()).find_map(|text| {
            match self.sales_by_number.get(&simplify(text))?.as_slice() {
                [only] => Some(*only),
                several => take_only(
                    several
                        .iter()
                        .copied()
                        .filter(|sale| self.inputs.facts.sales[*sale].customer.is_same(&labels.customer)),
                ),
            }
        })
    }

    /// Returns the sale whose invoice or order a provider's line names.
    pub(super) fn find_paid_sale(&self, line: &ProviderLine) -> Option<usize> {
        let mut ids = [&line.origin.id].into_iter().chain(&line.labels.references);
        let by_invoice = ids.find_map(|id| self.sales_by_invoice.get(&simplify(id)).copied());
        by_invoice.or_else(|| self.find_sale(&line.origin.id, &line.labels))
    }

    /// A chargeback belongs to the sale of the payment or the charge with which it shares a reference.
    fn list_chargebacks(&self) -> BTreeMap<SmolStr, StatedChargeback> {
        let (facts, mut all) = (self.inputs.facts, BTreeMap::new());
        let lines =
            || facts.provider_lines.iter().enumerate().filter(|(_, line)| !line.chargeback.is_empty());
        if lines().next().is_none() {
            return all;
        }
        let mut sales: HashMap<&SmolStr, Option<usize>> = lines()
            .flat_map(|(_, line)| &line.labels.references)
            .map(|reference| (reference, None))
            .collect();
        for charge in facts.provider_lines.iter().filter(|line| line.kind == ProviderLineKind::Charge) {
            for reference in &charge.labels.references {
                sales.entry(reference).and_modify(|sale| *sale = self.find_paid_sale(charge));
            }
        }
        for (place, sale) in facts.sales.iter().enumerate() {
            for payment in &sale.payments {
                sales.entry(&payment.id).and_modify(|sale| *sale = Some(place));
            }
        }
        for (place, line) in lines() {
            let empty = StatedChargeback { lines: Vec::new(), sale: None, lost: None };
            let own = all.entry(simplify(&line.chargeback)).or_insert(empty);
            own.lines.push(place);
            own.sale =
                own.sale.or_else(|| line.labels.references.iter().find_map(|reference| sales[reference]));
            own.lost = own.lost.or_else(|| line.is_lost.then_some(place));
        }
        for own in all.values_mut() {
            // Money can come back after a chargeback was lost.
            let sum: Decimal = own.lines.iter().map(|place| facts.provider_lines[*place].amount.amount).sum();
            own.lost = own.lost.filter(|_| sum < Decimal::ZERO);
        }
        all
    }

    fn link_documents(&mut self, places: &HashMap<&str, usize>, groups: &HashMap<&str, Vec<(usize, usize)>>) {
        let (facts, by_hand) = (self.inputs.facts, self.inputs.by_hand);
        let by_hand: HashMap<SmolStr, usize> = by_hand
            .iter()
            .filter_map(|link| Some((simplify(&link.document), *self.sales_by_id.get(&simplify(&link.id))?)))
            .collect();
        let find_named = |links: &Self, entry: &BookedEntry| {
            let chosen = Some(&by_hand)
                .filter(|all| !all.is_empty())
                .and_then(|all| all.get(&simplify(&entry.origin.number)));
            chosen
                .copied()
                .or_else(|| links.find_sale(&entry.origin.number, &entry.labels))
                .map(DebtOwner::Sale)
        };
        let mut refunded: HashMap<Decimal, Vec<usize>> = HashMap::new();
        for (place, sale) in facts.sales.iter().enumerate() {
            sale.credits
                .iter()
                .for_each(|credit| refunded.entry(credit.amount.total.amount).or_default().push(place));
        }
        for kind in [EntryKind::Invoice, EntryKind::CreditNote, EntryKind::Cancellation] {
            let own = || facts.entries.iter().enumerate().filter(move |(_, entry)| entry.kind == kind);
            // A recovery names another invoice, which the ledger may list after it.
            let recoveries = own().filter(|(_, entry)| is_recovery(entry));
            for (place, entry) in own().filter(|(_, entry)| !is_recovery(entry)).chain(recoveries) {
                if kind != EntryKind::Cancellation && self.summaries.find_day(place).is_some() {
                    self.owners[place] = Some(DebtOwner::Summary);
                    continue;
                }
                let target = places.get(&*entry.corrects);
                let corrected = target.and_then(|target| self.owners[*target]);
                let is_document = target.map_or_else(
                    || entry.has(AccountKind::Revenue) && entry.has(AccountKind::Receivable),
                    |_| corrected.is_some(),
                );
                if kind == EntryKind::Cancellation && !is_document {
                    continue;
                }
                let of_sale = corrected.filter(|owner| matches!(owner, DebtOwner::Sale(_)));
                let mut owner = of_sale.or_else(|| find_named(self, entry)).or(corrected);
                if owner.is_none() && (kind == EntryKind::CreditNote || is_recovery(entry)) {
                    owner = self.find_credited(entry).map(DebtOwner::Sale);
                }
                if owner.is_none() && kind == EntryKind::CreditNote {
                    let sales =
                        refunded.get(&-entry.sum(AccountKind::Receivable)).into_iter().flatten().copied();
                    let mut sales =
                        sales.filter(|sale| facts.sales[*sale].customer.is_same(&entry.labels.customer));
                    owner = take_only(sales.clone())
                        .map(DebtOwner::Sale)
                        .or_else(|| self.find_settled(entry, places, groups))
                        .or_else(|| sales.find(|sale| self.lacks_note(*sale, entry)).map(DebtOwner::Sale));
                }
                // Whatever else corrects a summary has no source.
                let owner = owner.filter(|owner| *owner != DebtOwner::Summary);
                self.owners[place] = Some(owner.unwrap_or(DebtOwner::Document(place)));
                if let Some(DebtOwner::Sale(sale)) = owner {
                    self.documents[sale].push(place);
                    if kind == EntryKind::Invoice {
                        self.sales_by_invoice.insert(simplify(&entry.origin.number), sale);
                    }
                }
            }
        }
    }

    /// Returns the sale of the invoice that a document names. Syncline's reference is that number with hexadecimal digits after `-C` for a
    /// credit note, or after `-W` for an invoice that takes a write-off back.
    fn find_credited(&self, note: &BookedEntry) -> Option<usize> {
        let letter = if note.kind == EntryKind::Invoice { "-w" } else { "-c" };
        note.labels.references.iter().flat_map(|text| self.list_forms(text)).find_map(|form| {
            let uncounted = form.rsplit_once(letter).filter(|(_, mark)| is_mark(mark));
            self.sales_by_invoice.get(uncounted.map_or(&*form, |(number, _)| number)).copied()
        })
    }

    /// Returns true if a sale's invoice was not read, and it has a refund of the note's day and amount that no other note has taken.
    fn lacks_note(&self, sale: usize, note: &BookedEntry) -> bool {
        let (facts, wanted) = (self.inputs.facts, (note.day, -note.sum(AccountKind::Receivable)));
        let mut documents = self.documents[sale].iter().map(|place| &facts.entries[*place]);
        let notes = documents.clone().filter(|one| (one.day, -one.sum(AccountKind::Receivable)) == wanted);
        let refunds =
            facts.sales[sale].credits.iter().filter(|one| (one.time.day, one.amount.total.amount) == wanted);
        notes.count() < refunds.count() && documents.all(|one| one.kind != EntryKind::Invoice)
    }

    /// Returns the one owner of the documents that a credit note is applied to.
    fn find_settled(
        &self,
        note: &BookedEntry,
        places: &HashMap<&str, usize>,
        groups: &HashMap<&str, Vec<(usize, usize)>>,
    ) -> Option<DebtOwner> {
        let settled = note.lines.iter().flat_map(|line| {
            let together = groups.get(&*line.group).into_iter().flatten().map(|(place, _)| place);
            places.get(&*line.settles).into_iter().chain(together)
        });
        take_only(settled.filter_map(|place| self.owners[*place]))
    }

    fn link_lines(&mut self, places: &HashMap<&str, usize>, groups: &HashMap<&str, Vec<(usize, usize)>>) {
        let facts = self.inputs.facts;
        let older: HashMap<&str, usize> =
            facts.open_items.iter().enumerate().map(|(place, item)| (&*item.origin.id, place)).collect();
        let find_owner = |place: usize, at: usize| {
            let settles = &*facts.entries[place].lines[at].settles;
            self.owners[place].or_else(|| match places.get(settles) {
                Some(settled) => self.owners[*settled],
                None => (!settles.is_empty()).then(|| DebtOwner::Older(older.get(settles).copied())),
            })
        };
        // What each owner's lines leave open within a reconciliation, for its other lines to fill.
        let mut open: HashMap<&str, BTreeMap<DebtOwner, Decimal>> = HashMap::new();
        let mut shares = std::mem::take(&mut self.shares);
        for (place, entry) in
            facts.entries.iter().enumerate().filter(|(place, _)| self.owners[*place].is_none())
        {
            shares[place].reserve_exact(entry.list_lines(AccountKind::Receivable).count());
            for (at, line) in
                entry.lines.iter().enumerate().filter(|(_, line)| line.account == AccountKind::Receivable)
            {
                let (owner, Some(members)) = (find_owner(place, at), groups.get(&*line.group)) else {
                    shares[place].push((find_owner(place, at), line.amount.clone()));
                    continue;
                };
                if owner.is_some() {
                    shares[place].push((owner, line.amount.clone()));
                    continue;
                }
                let debts = open.entry(&line.group).or_insert_with(|| {
                    let (mut debts, mut sum) = (BTreeMap::new(), Decimal::ZERO);
                    for (place, at) in members {
                        let amount = facts.entries[*place].lines[*at].amount.amount;
                        sum += amount;
                        if let Some(owner) = find_owner(*place, *at) {
                            *debts.entry(owner).or_default() += amount;
                        }
                    }
                    // A reconciliation adds up to zero, so the rest is of lines that were not read.
                    debts.extend((!sum.is_zero()).then_some((DebtOwner::Older(None), -sum)));
                    if debts.is_empty()
                        && members.iter().all(|(place, _)| facts.entries[*place].has(AccountKind::Bank))
                    {
                        debts.insert(DebtOwner::Returned, Decimal::ZERO);
                    }
                    debts
                });
                shares[place].extend(divide(&line.amount, debts));
            }
        }
        self.shares = shares;
    }

    fn find_undone(&mut self, places: &HashMap<&str, usize>) {
        let entries = &self.inputs.facts.entries;
        for (place, entry) in entries.iter().enumerate().filter(|(place, _)| self.owners[*place].is_none()) {
            let Some(&target) = places
                .get(&*entry.corrects)
                .filter(|target| self.owners[**target].is_none() && !self.is_undone[**target])
            else {
                continue;
            };
            let undoes = |line: &crate::facts::BookedLine| {
                entry.sum(line.account) == -entries[target].sum(line.account)
            };
            if BookMonth::of(entry.day).has(entries[target].day)
                && entry.lines.iter().chain(&entries[target].lines).all(undoes)
            {
                (self.is_undone[place], self.is_undone[target]) = (true, true);
            }
        }
    }

    /// Returns the entries that are no documents, with their places.
    pub(super) fn list_others(&self) -> impl Iterator<Item = (usize, &'f BookedEntry)> {
        self.inputs
            .facts
            .entries
            .iter()
            .enumerate()
            .filter(|(place, _)| self.owners[*place].is_none() && !self.is_undone[*place])
    }

    /// Returns the sales whose debt an entry changes.
    pub(super) fn list_sales(&self, entry: usize) -> impl Iterator<Item = usize> {
        self.shares[entry]
            .iter()
            .filter_map(|(owner, _)| if let Some(DebtOwner::Sale(sale)) = owner { Some(*sale) } else { None })
    }

    /// Returns the name of the other business of an entry, or of the document that it settles.
    pub(super) fn find_other_business(&self, entry: usize) -> Option<String> {
        let MonthInputs { facts, plan, .. } = self.inputs;
        let of_entry = |place: usize| {
            plan.rules.find_other_business(&facts.entries[place].origin.number, &facts.entries[place].labels)
        };
        let of_owner = |owner: Option<DebtOwner>| match owner? {
            DebtOwner::Document(place) => of_entry(place),
            DebtOwner::Older(Some(place)) => plan
                .rules
                .find_other_business(&facts.open_items[place].origin.number, &facts.open_items[place].labels),
            DebtOwner::Sale(_) | DebtOwner::Older(None) | DebtOwner::Summary | DebtOwner::Returned => None,
        };
        let of_shares = || self.shares[entry].iter().find_map(|(owner, _)| of_owner(*owner));
        of_entry(entry)
            .or_else(of_shares)
            .filter(|_| self.list_sales(entry).next().is_none())
            .map(str::to_owned)
    }
}

/// Returns true for an invoice with which Syncline has taken a write-off back.
fn is_recovery(entry: &BookedEntry) -> bool {
    let is_marked = |text: &SmolStr| text.rsplit_once("-W").is_some_and(|(_, mark)| is_mark(mark));
    entry.kind == EntryKind::Invoice && entry.labels.references.iter().any(is_marked)
}

fn is_mark(text: &str) -> bool {
    u64::from_str_radix(text, 16).is_ok()
}

/// Divides a line among the debts that it reduces. What is left has no owner.
fn divide(line: &MoneyAmount, debts: &mut BTreeMap<DebtOwner, Decimal>) -> Vec<DebtShare> {
    if let (1, Some(owner)) = (debts.len(), debts.keys().next()) {
        return vec![(Some(*owner), line.clone())];
    }
    let (mut shares, mut left) = (Vec::new(), line.amount);
    for (owner, debt) in
        debts.iter_mut().filter(|(_, debt)| debt.is_sign_positive() != line.amount.is_sign_positive())
    {
        let share = if debt.abs() < left.abs() { -*debt } else { left };
        (*debt, left) = (*debt + share, left - share);
        shares.extend((!share.is_zero()).then(|| (Some(*owner), line.with_amount(share))));
    }
    shares.extend((!left.is_zero()).then(|| (None, line.with_amount(left))));
    shares
}

/// Returns the item if all are the same.
pub(super) fn take_only<T: PartialEq>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.all(|item| item == first).then_some(first)
}
