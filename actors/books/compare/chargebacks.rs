//! Compares each chargeback as a whole: the money that the provider took and gave back, with the entries that moved it.
//!
//! Only a lost one changes a customer's debt. It is then a refund that no shop reports, and needs a credit note.

use std::collections::HashMap;

use syncline_model::value::SmolStr;

use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::links::{EntryLinks, StatedChargeback};
use super::matching::BookedMoney;
use super::money::{book_rest, state_applied};
use crate::facts::ProviderLine;
use crate::report::FindingSubject;

/// The entries on the clearing account that belong to each chargeback.
pub(super) struct ChargebackEntries<'a> {
    links: &'a EntryLinks<'a>,
    booked: HashMap<&'a SmolStr, Vec<BookedMoney>>,
}

impl<'a> ChargebackEntries<'a> {
    /// Takes out the entries that name a chargeback.
    pub(super) fn take_from(links: &'a EntryLinks<'a>, all: &mut Vec<BookedMoney>) -> Self {
        let mut booked: HashMap<_, Vec<_>> = HashMap::new();
        all.retain(|one| {
            let references = &links.inputs.facts.entries[one.entry].labels.references;
            let asked = references.iter().filter(|_| !links.chargebacks.is_empty());
            let named = asked
                .flat_map(|text| links.list_forms(text))
                .find_map(|id| links.chargebacks.get_key_value(&id));
            named.map(|(id, _)| booked.entry(id).or_default().push(one.clone())).is_none()
        });
        Self { links, booked }
    }

    /// Takes an entry without a source if it is the refund of a lost chargeback.
    pub(super) fn take_refund(&mut self, refund: &BookedMoney) -> bool {
        let links = self.links;
        let is_refund = |one: &BookedMoney| links.list_sales(one.entry).next().is_some();
        let found = links.chargebacks.iter().find(|(id, own)| {
            own.lost.is_some_and(|line| links.inputs.facts.provider_lines[line].amount == refund.amount)
                && links.list_sales(refund.entry).any(|sale| Some(sale) == own.sale)
                && !self.booked.get(id).is_some_and(|booked| booked.iter().any(is_refund))
        });
        found.map(|(id, _)| self.booked.entry(id).or_default().push(refund.clone())).is_some()
    }

    pub(super) fn list_groups(&self) -> impl Iterator<Item = RecordGroup> {
        let all = self.links.chargebacks.iter();
        all.map(|(id, own)| self.build_group(own, self.booked.get(id).map_or(&[], Vec::as_slice)))
    }

    fn build_group(&self, own: &StatedChargeback, booked: &[BookedMoney]) -> RecordGroup {
        let (links, inputs) = (self.links, self.links.inputs);
        let mut group = RecordGroup::new(FindingSubject::Payment, RowKind::Charges);
        for place in &own.lines {
            let ProviderLine { time, amount, .. } = &inputs.facts.provider_lines[*place];
            group.records.push(RecordKey::Provider(*place));
            group.state(RowKind::Charges, time.day, amount.amount, amount.currency());
            group.excuse = GroupExcuse::Until(time.at.plus(inputs.plan.rules.booked_within));
        }
        for one in booked {
            group.records.push(RecordKey::Entry(one.entry));
            group.book_money(RowKind::Charges, one.day, &one.amount);
            book_rest(links, &mut group, one.entry);
            if own.lost.is_some() {
                state_applied(links, &mut group, &[one.entry], one.day, &one.amount);
            }
        }
        RecordGroup { sale: own.sale, ..group }
    }
}
