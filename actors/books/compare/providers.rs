//! Joins the providers' lines with the payments that the shops state, so that each sum of money counts once.

use std::collections::HashMap;

use rust_decimal::Decimal;
use syncline_model::value::SmolStr;

use super::MonthInputs;
use super::group::{RecordKey, RowKind};
use super::links::EntryLinks;
use super::matching::StatedMoney;
use super::money::list_payments;
use crate::facts::{ProviderLine, ProviderLineKind, Tender};
use crate::month::count_days;
use crate::plan::SystemPart;

/// The shops' payments that no line of a provider has taken yet.
struct ShopPayments<'l, 'f> {
    links: &'l EntryLinks<'f>,
    left: Vec<Option<StatedMoney>>,
    /// The place and the sale of each.
    by_id: HashMap<SmolStr, (usize, Option<usize>)>,
    by_sale: HashMap<usize, Vec<usize>>,
    /// Empty without settlement files.
    by_amount: HashMap<Decimal, Vec<usize>>,
}

/// Returns the names under which the ERP's table may have the clearing account for a source's money; none if they are not known.
pub(super) fn list_names<'f>(links: &EntryLinks<'f>, record: RecordKey) -> Vec<&'f str> {
    let MonthInputs { facts, plan, .. } = links.inputs;
    match record {
        RecordKey::Payment(sale, place) => {
            facts.sales[sale].payments[place].known_as.iter().map(|name| &**name).collect()
        }
        RecordKey::Provider(place) => match &facts.provider_lines[place] {
            line if line.filed_by.is_empty() => vec![&plan.systems[line.origin.system].kind],
            line => vec![&line.filed_by],
        },
        _ => Vec::new(),
    }
}

/// Returns the package of the provider that a shop names for a payment.
fn get_provider<'f>(links: &EntryLinks<'f>, one: &StatedMoney) -> &'f str {
    match one.record {
        RecordKey::Payment(sale, place) => &links.inputs.facts.sales[sale].payments[place].provider,
        _ => "",
    }
}

/// Returns true unless the shop names another provider than the line's.
pub(super) fn is_of_provider(links: &EntryLinks<'_>, one: &StatedMoney, line: &ProviderLine) -> bool {
    if line.filed_by.is_empty() {
        let own = &links.inputs.plan.systems[line.origin.system].kind;
        return ["", own].contains(&get_provider(links, one));
    }
    let names = list_names(links, one.record);
    names.is_empty() || names.contains(&&*line.filed_by)
}

impl<'l, 'f> ShopPayments<'l, 'f> {
    fn new(links: &'l EntryLinks<'f>) -> Self {
        let lines = &links.inputs.facts.provider_lines;
        let has_files = lines.iter().any(|line| !line.filed_by.is_empty());
        let left: Vec<_> =
            list_payments(links, Tender::Provider, &RowKind::Charges).into_iter().map(Some).collect();
        let (mut by_id, mut by_sale) = (HashMap::new(), HashMap::<_, Vec<_>>::new());
        let mut by_amount = HashMap::<_, Vec<_>>::new();
        for (place, one) in left.iter().flatten().enumerate().filter(|_| !lines.is_empty()) {
            by_id.extend(one.ids.iter().map(|id| (id.clone(), (place, one.sale))));
            one.sale.into_iter().for_each(|sale| by_sale.entry(sale).or_default().push(place));
            if has_files {
                by_amount.entry(one.amount.amount).or_default().push(place);
            }
        }
        Self { links, left, by_id, by_sale, by_amount }
    }

    /// Returns those at these places that are left, and move money the same way as the line.
    fn list_open<'s>(
        &'s self,
        places: impl IntoIterator<Item = usize>,
        line: &ProviderLine,
    ) -> impl Iterator<Item = (usize, &'s StatedMoney)> {
        let open = places.into_iter().filter_map(|place| Some((place, self.left[place].as_ref()?)));
        open.filter(|(_, one)| one.amount.amount.is_sign_negative() == line.amount.amount.is_sign_negative())
    }

    fn find_of_sale(&self, line: &ProviderLine, sale: usize) -> Option<usize> {
        let open = self.list_open(self.by_sale.get(&sale)?.iter().copied(), line);
        let own = open.filter(|(_, one)| is_of_provider(self.links, one, line));
        own.min_by_key(|(_, one)| one.amount != line.amount).map(|(place, _)| place)
    }

    /// Finds the nearest payment of a file's amount, since its text may name no order, as that of a refund.
    fn find_of_amount(&self, line: &ProviderLine) -> Option<usize> {
        let is_of_order = !matches!(line.kind, ProviderLineKind::Payout | ProviderLineKind::Disputed);
        let equal =
            self.by_amount.get(&line.amount.amount).filter(|_| is_of_order && !line.filed_by.is_empty())?;
        let open = self.list_open(equal.iter().copied(), line);
        let own = open.filter(|(_, one)| is_of_provider(self.links, one, line) && one.amount == line.amount);
        let (gap, place) = own.map(|(place, one)| (count_days(one.time.day, line.time.day), place)).min()?;
        (gap <= self.links.inputs.plan.rules.count_transit_days()).then_some(place)
    }

    /// Returns the money of a provider's line, and takes out the shop's payment that it stands for.
    fn take_line(&mut self, place: usize, line: &ProviderLine) -> StatedMoney {
        let mut ids: Vec<SmolStr> =
            [&line.origin.id].into_iter().chain(&line.labels.references).cloned().collect();
        let known = || ids.iter().filter_map(|id| self.by_id.get(id).copied());
        let sale = known().find_map(|(_, sale)| sale).or_else(|| self.links.find_paid_sale(line));
        let by_id = self.list_open(known().map(|(place, _)| place), line).next().map(|(place, _)| place);
        let same = by_id
            .or_else(|| sale.map_or_else(|| self.find_of_amount(line), |sale| self.find_of_sale(line, sale)));
        let same = same.and_then(|place| self.left[place].take());
        // A file has the day of the settlement, in the time zone of its download.
        let filed = same.as_ref().filter(|_| !line.filed_by.is_empty());
        let (time, sale) = filed.map_or((line.time, sale), |one| (one.time, one.sale));
        let summary = same.as_ref().and_then(|one| one.summary);
        ids.extend(same.into_iter().flat_map(|one| one.ids));
        let rules = &self.links.inputs.plan.rules;
        StatedMoney {
            record: RecordKey::Provider(place),
            row: if line.kind == ProviderLineKind::Payout { RowKind::Payouts } else { RowKind::Charges },
            time,
            amount: line.amount.clone(),
            sale,
            named: Vec::new(),
            ids,
            summary,
            other_business: rules.find_other_business(&line.origin.id, &line.labels).map(str::to_owned),
        }
    }
}

/// Returns the providers' lines, and the shops' payments that none of them stands for.
pub(super) fn list_stated(links: &EntryLinks<'_>) -> Vec<StatedMoney> {
    let (MonthInputs { facts, plan, .. }, mut payments) = (links.inputs, ShopPayments::new(links));
    let is_money = |line: &ProviderLine| {
        line.kind != ProviderLineKind::Fee && !line.amount.amount.is_zero() && line.chargeback.is_empty()
    };
    let mut all = Vec::with_capacity(facts.provider_lines.len());
    let lines = facts.provider_lines.iter().enumerate().filter(|(_, line)| is_money(line));
    all.extend(lines.map(|(place, line)| payments.take_line(place, line)));
    // A payment that its provider does not know was never made.
    let providers =
        || plan.systems.iter().enumerate().filter(|(_, system)| system.part == SystemPart::Provider);
    let is_denied = |one: &StatedMoney| {
        let mut own = providers().filter(|(_, system)| system.kind == get_provider(links, one)).peekable();
        own.peek().is_some() && own.all(|(place, _)| !facts.unread.contains_key(&place))
    };
    let is_left = |one: &StatedMoney| !is_denied(one) && links.inputs.is_read(one.time.day);
    // `filter_map` collects in place.
    let mut stated: Vec<StatedMoney> =
        payments.left.into_iter().filter_map(|one| one.filter(is_left)).collect();
    stated.splice(..0, all);
    stated
}
