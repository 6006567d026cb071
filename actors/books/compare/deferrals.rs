//! Compares the month's change of deferred revenue, sale by sale, with the days of service that the billing system states.

use std::collections::BTreeMap;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::SmolStr;

use super::MonthInputs;
use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::links::{EntryLinks, simplify};
use super::sheet::TieOutSheet;
use crate::facts::{BookedDeferral, ServicePeriod};
use crate::month::{BookMonth, count_days};
use crate::report::{FindingCause, FindingSubject};

/// The periods and the deferrals of one sale, with their places.
#[derive(Default)]
struct SaleDeferrals<'f> {
    periods: Vec<(usize, &'f ServicePeriod)>,
    booked: Vec<(usize, &'f BookedDeferral)>,
    /// Those of documents that were decided in Syncline.
    decided: Vec<(usize, &'f BookedDeferral)>,
}

impl ServicePeriod {
    /// Returns the part that is not earned at the end of `day`. A credit comes off what is not earned on its own day, as far as that goes.
    fn find_unearned(&self, day: Date) -> Decimal {
        let start = self.from.max(self.day);
        if day < self.day || day >= self.until || start > self.until {
            return Decimal::ZERO;
        }
        let count = |first: Date| Decimal::from(count_days(first, self.until) + 1);
        let deferred = self.net.amount.abs().min(self.of.abs() * count(start) / count(self.from));
        let left = if day < start { count(start) } else { count(day) - Decimal::ONE };
        let unearned = deferred * left / count(start);
        if self.net.amount.is_sign_negative() { -unearned } else { unearned }
    }

    /// Returns by how much a ledger may differ: it rounds each month, and the last takes what that has left.
    fn find_slack(&self) -> Decimal {
        Decimal::new(count_days(self.from, self.until) / 56 + 2, self.net.decimals())
    }
}

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let MonthInputs { facts, plan, month, .. } = links.inputs;
    let Some(deferrals) = &facts.deferrals else {
        if !facts.periods.is_empty() {
            let ledger = &plan.systems[0].title;
            sheet
                .limits
                .insert(format!("Deferred revenue is not compared, because {ledger} does not defer it."));
        }
        return;
    };
    if deferrals.iter().any(|one| month.has(one.day)) {
        let limit =
            "Deferred revenue is compared for each sale, but not by the account on which it is earned.";
        sheet.limits.insert(limit.to_owned());
    }
    let mut sales = BTreeMap::<SmolStr, SaleDeferrals<'_>>::new();
    for (place, period) in facts.periods.iter().enumerate() {
        sales.entry(simplify(&period.origin.id)).or_default().periods.push((place, period));
    }
    let mut unstated = Vec::new();
    for (place, one) in deferrals.iter().enumerate() {
        let mut ids = one.labels.references.iter().flat_map(|text| links.list_forms(text));
        let list = match ids.find(|id| sales.contains_key(id)).and_then(|id| sales.get_mut(&id)) {
            Some(sale) if find_decision(links.inputs, one).is_some() => &mut sale.decided,
            Some(sale) => &mut sale.booked,
            None => &mut unstated,
        };
        list.push((place, one));
    }
    for mut sale in sales.into_values() {
        // Billing may have written its own credit note for a refund that a person had credited.
        let (before, after) = (sum(&sale.booked, month), sum(&sale.decided, month));
        if !sale.agrees(before, month) && sale.agrees(before + after, month) {
            sale.booked.append(&mut sale.decided);
        }
        sale.build_group(links.inputs).into_iter().for_each(|group| sheet.add(group));
        unstated.extend(sale.decided);
    }
    for (place, one) in unstated.into_iter().filter(|(_, one)| month.has(one.day)) {
        let mut group = RecordGroup::new(FindingSubject::Entry, RowKind::Deferred);
        group.records.push(RecordKey::Deferral(place));
        group.book_money(RowKind::Deferred, one.day, &one.amount);
        let other = plan.rules.find_other_business(&one.origin.number, &one.labels);
        group.excuse = match (find_decision(links.inputs, one), other, links.inputs.describe_unread_shops()) {
            (Some(kind), ..) => GroupExcuse::Decided(kind),
            (None, Some(name), _) => GroupExcuse::OtherBusiness(name.to_owned()),
            (None, None, Some(why)) => GroupExcuse::NotChecked(FindingCause::Unread, why),
            (None, None, None) => GroupExcuse::None,
        };
        sheet.add(group);
    }
}

fn find_decision(inputs: MonthInputs<'_>, deferral: &BookedDeferral) -> Option<String> {
    let mut decisions = deferral.labels.references.iter().filter_map(|text| inputs.facts.decisions.get(text));
    decisions.next().map(|(_, kind)| kind.to_string())
}

fn sum(deferrals: &[(usize, &BookedDeferral)], month: BookMonth) -> Decimal {
    deferrals.iter().filter(|(_, one)| month.has(one.day)).map(|(_, one)| one.amount.amount).sum()
}

impl SaleDeferrals<'_> {
    fn find_change(&self, month: BookMonth) -> Decimal {
        let (before, end) = (month.plus(-1).last(), month.last());
        self.periods.iter().map(|(_, one)| one.find_unearned(end) - one.find_unearned(before)).sum()
    }

    fn agrees(&self, booked: Decimal, month: BookMonth) -> bool {
        (self.find_change(month) - booked).abs() <= self.periods.iter().map(|(_, one)| one.find_slack()).sum()
    }

    /// Returns `None` for a sale from before Syncline began to defer, unless the ledger defers it.
    fn build_group(&self, inputs: MonthInputs<'_>) -> Option<RecordGroup> {
        let (month, periods) = (inputs.month, || self.periods.iter().map(|(_, period)| *period));
        let (first, last) = (periods().min_by_key(|one| one.day)?, periods().map(|one| one.day).max()?);
        if self.booked.is_empty() && inputs.facts.deferred_since.is_some_and(|since| first.day < since) {
            return None;
        }
        let mut group = RecordGroup::new(FindingSubject::Entry, RowKind::Deferred);
        group.records.extend(self.periods.iter().map(|(place, _)| RecordKey::Period(*place)));
        for (place, one) in self.booked.iter().filter(|(_, one)| month.has(one.day)) {
            group.records.push(RecordKey::Deferral(*place));
            group.book_money(RowKind::Deferred, one.day, &one.amount);
        }
        let (booked, change) = (sum(&self.booked, month), first.net.with_amount(self.find_change(month)));
        let stated = if self.agrees(booked, month) { booked } else { change.round().amount };
        group.state(RowKind::Deferred, month.last(), stated, change.currency());
        // A document of today may wait for its deferral.
        if last >= inputs.plan.find_day(inputs.period.began_at.minus(inputs.plan.rules.booked_within)) {
            group.excuse = GroupExcuse::Until(inputs.period.began_at.plus(inputs.plan.rules.booked_within));
        }
        Some(group)
    }
}
