//! Compares the quantities that shops have shipped and taken back with the ERP's stock moves, by sale and SKU.

use std::collections::{BTreeMap, HashMap};

use super::MonthInputs;
use super::group::{GroupExcuse, RecordGroup, RecordKey, RowKind};
use super::links::{DebtOwner, EntryLinks};
use super::sheet::TieOutSheet;
use crate::plan::SystemPart;
use crate::report::{FindingCause, FindingSubject};

pub(super) fn compare(links: &EntryLinks<'_>, sheet: &mut TieOutSheet<'_>) {
    let MonthInputs { facts, plan, .. } = links.inputs;
    let Some(moves) = &facts.stock_moves else { return };
    if moves.is_empty() {
        if facts.sales.iter().any(|sale| sale.goods.as_ref().is_some_and(|goods| !goods.is_empty())) {
            sheet.limits.insert(format!(
                "{} has no stock move at all for the days that were read, so goods are not compared.",
                plan.systems[0].title
            ));
        }
        return;
    }
    let create = || RecordGroup::new(FindingSubject::Shipment, RowKind::Goods);
    // Goods belong to other business if they have the reference of one of its invoices.
    let mut declared: HashMap<&str, String> = HashMap::new();
    for (place, entry) in facts
        .entries
        .iter()
        .enumerate()
        .filter(|(place, _)| links.owners[*place] == Some(DebtOwner::Document(*place)))
    {
        if let Some(name) = links.find_other_business(place) {
            declared.extend(entry.labels.references.iter().map(|text| (&**text, name.clone())));
        }
    }
    let mut of_sales: Vec<Vec<usize>> = vec![Vec::new(); facts.sales.len()];
    for (place, one) in moves.iter().enumerate() {
        if let Some(sale) = links.find_sale(&one.origin.number, &one.labels) {
            of_sales[sale].push(place);
            continue;
        }
        let mut group = create();
        group.records.push(RecordKey::StockMove(place));
        group.book(RowKind::Goods, one.day, one.quantity, "");
        let by_invoice =
            || one.labels.references.iter().find_map(|text| declared.get(&**text)).map(String::as_str);
        group.excuse = match (
            plan.rules.find_other_business(&one.origin.number, &one.labels).or_else(by_invoice),
            links.inputs.describe_unread_shops(),
        ) {
            (Some(name), _) => GroupExcuse::OtherBusiness(name.to_owned()),
            (None, Some(why)) => GroupExcuse::NotChecked(FindingCause::Unread, why),
            (None, None) => GroupExcuse::None,
        };
        sheet.add(group);
    }
    for (place, (sale, booked)) in facts.sales.iter().zip(of_sales).enumerate() {
        let system = &plan.systems[sale.origin.system];
        if links.summaries.has_sale(place) && booked.is_empty() {
            sheet.limits.insert(
                "Orders in a daily summary move no stock, so their goods are not compared.".to_owned(),
            );
            continue;
        }
        let Some(goods) = &sale.goods else {
            if !booked.is_empty() {
                sheet.limits.insert(format!(
                    "{} does not say what was shipped, so the stock moves of its orders are not compared.",
                    system.title
                ));
            }
            continue;
        };
        if system.part == SystemPart::SharedShop && booked.is_empty() && links.documents[place].is_empty() {
            continue;
        }
        let mut groups: BTreeMap<&str, RecordGroup> = BTreeMap::new();
        for (at, one) in goods
            .iter()
            .enumerate()
            .filter(|(_, one)| !facts.services.contains(&one.sku) && links.inputs.is_read(one.time.day))
        {
            let group = groups.entry(&one.sku).or_insert_with(create);
            group.records.push(RecordKey::Goods(place, at));
            group.state(RowKind::Goods, one.time.day, one.quantity, "");
            group.excuse = GroupExcuse::Until(one.time.at.plus(plan.rules.booked_within));
        }
        for at in booked {
            let group = groups.entry(&moves[at].sku).or_insert_with(create);
            group.records.push(RecordKey::StockMove(at));
            group.book(RowKind::Goods, moves[at].day, moves[at].quantity, "");
        }
        for group in groups.into_values() {
            sheet.add(group);
        }
    }
}
