//! Matches the money that a source has stated with the entries on its account.
//!
//! The surest evidence is used first: a reference, then the sale, then only amount and day.

use std::collections::{BTreeMap, HashMap};

use jiff::ToSpan as _;
use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::group::{RecordKey, RowKind};
use super::links::{EntryLinks, simplify, take_only};
use crate::facts::FactTime;
use crate::month::count_days;

/// Money that a source has stated; positive if it enters the account.
#[derive(Debug)]
pub(super) struct StatedMoney {
    pub(super) record: RecordKey,
    pub(super) row: RowKind,
    pub(super) time: FactTime,
    pub(super) amount: MoneyAmount,
    /// The sale that it pays, if the source knows it.
    pub(super) sale: Option<usize>,
    /// The sales whose invoices or orders its text names.
    pub(super) named: Vec<usize>,
    /// Its ids, of which the first is the one in findings.
    pub(super) ids: Vec<SmolStr>,
    pub(super) other_business: Option<String>,
    /// The day of the summary that must have it.
    pub(super) summary: Option<Date>,
}

impl StatedMoney {
    /// Returns the sale that it pays, or the only one that it names.
    pub(super) fn find_sale(&self) -> Option<usize> {
        self.sale.or_else(|| take_only(self.named.iter().copied()))
    }
}

/// An entry's amount on the account.
#[derive(Debug, Clone)]
pub(super) struct BookedMoney {
    pub(super) entry: usize,
    pub(super) day: Date,
    pub(super) amount: MoneyAmount,
}

/// Places in the two lists. One side is empty if the other has no counterpart.
#[derive(Debug, Default)]
pub(super) struct MoneyMatch {
    pub(super) stated: Vec<usize>,
    pub(super) booked: Vec<usize>,
    /// The day of the summary whose money it is.
    pub(super) summary: Option<Date>,
}

struct MoneyMatcher<'m> {
    links: &'m EntryLinks<'m>,
    stated: &'m [StatedMoney],
    booked: &'m [BookedMoney],
    /// One for each stated amount, which is empty if that has joined another.
    matches: Vec<MoneyMatch>,
    is_taken: Vec<bool>,
}

/// Returns matches in which each item of both lists occurs once.
pub(super) fn match_money(
    links: &EntryLinks<'_>,
    stated: &[StatedMoney],
    booked: &[BookedMoney],
) -> Vec<MoneyMatch> {
    let matches =
        (0..stated.len()).map(|place| MoneyMatch { stated: vec![place], ..MoneyMatch::default() }).collect();
    let mut matcher = MoneyMatcher { links, stated, booked, matches, is_taken: vec![false; booked.len()] };
    let mut by_sale: HashMap<usize, Vec<usize>> = HashMap::new();
    for (place, one) in booked.iter().enumerate() {
        links.list_sales(one.entry).for_each(|sale| by_sale.entry(sale).or_default().push(place));
    }
    let summaries = matcher.take_summaries();
    matcher.match_by_reference();
    matcher.match_by_sale(&by_sale);
    matcher.match_by_amount();
    matcher.match_rests(&by_sale);
    let MoneyMatcher { mut matches, is_taken, .. } = matcher;
    matches.retain(|one| !one.stated.is_empty());
    matches.extend(summaries);
    matches.extend(
        (0..booked.len())
            .filter(|place| !is_taken[*place])
            .map(|place| MoneyMatch { booked: vec![place], ..MoneyMatch::default() }),
    );
    matches
}

fn is_same_way(one: &MoneyAmount, other: &MoneyAmount) -> bool {
    one.amount.is_sign_negative() == other.amount.is_sign_negative()
}

impl MoneyMatcher<'_> {
    fn join(&mut self, stated: usize, booked: usize) {
        self.matches[stated].booked.push(booked);
        self.is_taken[booked] = true;
    }

    fn is_open(&self, stated: usize) -> bool {
        self.matches[stated].booked.is_empty() && !self.matches[stated].stated.is_empty()
    }

    /// Returns the free entries of the sales that stated money pays or names.
    fn list_free(&self, stated: &StatedMoney, by_sale: &HashMap<usize, Vec<usize>>) -> Vec<usize> {
        let all =
            stated.sale.iter().chain(&stated.named).filter_map(|sale| by_sale.get(sale)).flatten().copied();
        let mut free: Vec<usize> = all
            .filter(|place| {
                !self.is_taken[*place] && is_same_way(&self.booked[*place].amount, &stated.amount)
            })
            .collect();
        free.sort_unstable();
        free.dedup();
        free
    }

    /// Takes out the money of each summary, by its day and currency.
    fn take_summaries(&mut self) -> Vec<MoneyMatch> {
        let mut days: BTreeMap<(Date, &str), MoneyMatch> = BTreeMap::new();
        for (place, one) in self.stated.iter().enumerate() {
            let Some(day) = one.summary else { continue };
            days.entry((day, one.amount.currency()))
                .or_default()
                .stated
                .append(&mut self.matches[place].stated);
        }
        for (place, one) in self.booked.iter().enumerate() {
            let Some(day) = self.links.summaries.find_day(one.entry) else { continue };
            days.entry((day, one.amount.currency())).or_default().booked.push(place);
            self.is_taken[place] = true;
        }
        days.into_iter().map(|((day, _), found)| MoneyMatch { summary: Some(day), ..found }).collect()
    }

    fn match_by_reference(&mut self) {
        let (facts, by_hand) = (self.links.inputs.facts, self.links.inputs.by_hand);
        let mut by_id: HashMap<SmolStr, Vec<usize>> = HashMap::with_capacity(self.stated.len());
        for (place, one) in self.stated.iter().enumerate().filter(|(_, one)| one.summary.is_none()) {
            one.ids.iter().for_each(|id| by_id.entry(simplify(id)).or_default().push(place));
        }
        let chosen: HashMap<SmolStr, &str> =
            by_hand.iter().map(|link| (simplify(&link.document), &*link.id)).collect();
        for (place, one) in self.booked.iter().enumerate() {
            if self.is_taken[place] {
                continue;
            }
            let entry = &facts.entries[one.entry];
            let chosen = Some(&chosen)
                .filter(|all| !all.is_empty())
                .and_then(|all| all.get(&simplify(&entry.origin.number)).copied());
            let found = chosen
                .into_iter()
                .chain(entry.labels.references.iter().map(SmolStr::as_str))
                .find_map(|text| {
                    let fits = |stated: &usize| {
                        is_same_way(&self.stated[*stated].amount, &one.amount) != text.ends_with("-reversed")
                    };
                    self.links
                        .list_forms(text)
                        .find_map(|id| take_only(by_id.get(&id)?.iter().copied().filter(fits)))
                });
            if let Some(stated) = found {
                self.join(stated, place);
            }
        }
    }

    /// Joins an entry of the same sale and amount, or all entries of the named sales if they add up to the amount.
    fn match_by_sale(&mut self, by_sale: &HashMap<usize, Vec<usize>>) {
        for (place, one) in self.stated.iter().enumerate() {
            if !self.is_open(place) {
                continue;
            }
            let free = self.list_free(one, by_sale);
            let same = free.iter().copied().filter(|booked| self.booked[*booked].amount == one.amount);
            if let Some(nearest) =
                same.min_by_key(|booked| count_days(self.booked[*booked].day, one.time.day))
            {
                self.join(place, nearest);
            } else if free.iter().map(|booked| self.booked[*booked].amount.amount).sum::<Decimal>()
                == one.amount.amount
            {
                for booked in free {
                    self.join(place, booked);
                }
            }
        }
    }

    /// Joins equal amounts, those of the same day first. An entry of one sale is not taken for the money of another.
    fn match_by_amount(&mut self) {
        let mut free: BTreeMap<(&str, Decimal, Date, bool), Vec<usize>> = BTreeMap::new();
        for (place, one) in self.booked.iter().enumerate().rev().filter(|(place, _)| !self.is_taken[*place]) {
            let has_sale = self.links.list_sales(one.entry).next().is_some();
            free.entry((one.amount.currency(), one.amount.amount, one.day, has_sale))
                .or_default()
                .push(place);
        }
        let mut open: Vec<usize> = (0..self.stated.len()).filter(|place| self.is_open(*place)).collect();
        let days =
            (0..=self.links.inputs.plan.rules.count_transit_days()).flat_map(|days| [days, -days]).skip(1);
        for days in days.take_while(|_| !self.booked.is_empty()) {
            open.retain(|place| {
                let one = &self.stated[*place];
                let day = one.time.day.saturating_add(days.days());
                let mut kinds = [false].into_iter().chain(one.sale.is_none().then_some(true));
                let found = kinds.find_map(|has_sale| {
                    free.get_mut(&(one.amount.currency(), one.amount.amount, day, has_sale))?.pop()
                });
                found.inspect(|booked| self.join(*place, *booked)).is_none()
            });
        }
    }

    /// Joins all that is left of a sale, and adds an entry that repeats a matched amount.
    fn match_rests(&mut self, by_sale: &HashMap<usize, Vec<usize>>) {
        let mut first: HashMap<(usize, bool), usize> = HashMap::new();
        for (place, one) in self.stated.iter().enumerate() {
            let Some(sale) = one.find_sale().filter(|_| self.is_open(place)) else { continue };
            let key = (sale, one.amount.amount.is_sign_negative());
            if let Some(first) = first.get(&key) {
                self.matches[place].stated.clear();
                self.matches[*first].stated.push(place);
                continue;
            }
            for booked in self.list_free(one, by_sale) {
                self.join(place, booked);
                first.insert(key, place);
            }
        }
        for (place, one) in self.stated.iter().enumerate() {
            let repeats = self
                .list_free(one, by_sale)
                .into_iter()
                .filter(|booked| self.booked[*booked].amount == one.amount);
            for booked in repeats.filter(|_| !self.matches[place].booked.is_empty()).collect::<Vec<_>>() {
                self.join(place, booked);
            }
        }
    }
}
