//! Says how much of an order is due for invoicing while it leaves in parts.
//!
//! An order that is not paid gets an invoice for each day on which some of it is shipped. Each such invoice has a sales order of its own,
//! and a last one holds the rest, so that an edit or a cancellation never meets a sales order that is invoiced in part.
//! If the ERP ships, the order keeps its one sales order instead. A deal of a CRM is then invoiced in the same parts, and any
//! other order when all of it has left.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::SmolStr;

use super::books::{PostingKind, SalePosting};
use super::difference::{find_difference, take_goods};
use super::goods::STOCK;
use super::lines::{
    GoodsCount, SaleLine, count_goods, describe_goods, find_slack, intersect, subtract, sum_groups, unite,
};
use super::{QuestionTopic, SalePlan, SalePlanner};

/// Divides the edition of a part from its count of goods.
const PART: &str = "/part-";

/// The lines that the invoices of a sale must add up to.
#[derive(Debug)]
pub(super) struct DueLines {
    pub(super) lines: Vec<SaleLine>,
    pub(super) edition: SmolStr,
    /// The day of the payment or shipment that makes them due; `None` before it, and if only an edit has changed them.
    pub(super) day: Option<Date>,
    pub(super) is_part: bool,
}

impl SalePlanner<'_> {
    /// Returns each day of a shipment before `end`, with all goods that have left by then.
    pub(super) fn list_shipped_before(self, end: Option<Date>) -> Vec<(Date, GoodsCount)> {
        let shipments = &self.sale.shipments;
        let mut days: Vec<Date> = shipments.iter().map(|one| one.day).collect();
        days.retain(|day| end.is_none_or(|end| *day < end));
        days.sort_unstable();
        days.dedup();
        let count =
            |day| count_goods(shipments.iter().filter(|one| one.day <= day).flat_map(|one| &one.goods));
        days.into_iter().map(|day| (day, count(day))).collect()
    }

    /// Returns these goods with all lines that have no product, such as shipping; `None` if a discount among those outweighs the goods.
    fn take_part(self, goods: GoodsCount, day: Option<Date>) -> Option<DueLines> {
        let edition =
            format!("{}{PART}{}", self.sale.edition, goods.values().sum::<Decimal>().normalize()).into();
        let mut lines = take_goods(&self.sale.lines, goods, &self.sale.total);
        lines.extend(self.sale.lines.iter().filter(|line| line.sku.is_empty()).cloned());
        let is_possible = sum_groups(&lines).values().all(|sum| sum.gross() >= Decimal::ZERO);
        if self.edition > 1 && self.books.is_invoiced() {
            lines.extend(self.list_rounding(&lines));
        }
        is_possible.then_some(DueLines { lines, edition, day, is_part: true })
    }

    /// Returns the cents by which a part is invoiced differently, since its share of an edited line is rounded anew. The next shipment's
    /// invoice makes up for them.
    fn list_rounding(self, part: &[SaleLine]) -> Vec<SaleLine> {
        let mut lines = self.books.list_invoiced();
        lines.extend(part.iter().map(SaleLine::negate));
        let (rests, slack) = (sum_groups(&lines), find_slack(2 * part.len(), &self.sale.total));
        let is_rounding = count_goods(&lines).values().all(Decimal::is_zero)
            && rests.values().all(|rest| rest.gross().abs() <= slack);
        let rests = rests.into_iter().filter(|(_, rest)| is_rounding && !rest.gross().is_zero());
        rests.map(|(group, rest)| SaleLine::of_amount(group, rest)).collect()
    }

    /// Fits a sales order of which the ERP has shipped a part to the edited sale.
    pub(super) fn plan_amendment(self, order: &SalePosting) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        let (ordered, wanted) = (books.count_ordered(order), count_goods(&sale.lines));
        let (added, fact) = (subtract(&wanted, &ordered), format!("amended/{}", sale.edition));
        if !added.is_empty() && !books.has_note(&fact) {
            let other_way = if self.edition > 1 {
                ". If the ERP does not allow that, undo the edit and order them anew"
            } else {
                ""
            };
            let reason = format!(
                "was enlarged after a part had left: add {} to sales order {} in the ERP{other_way}",
                describe_goods(&added),
                order.number
            );
            let note = self.draft(PostingKind::Note, "", sale.changed).for_fact(&fact);
            return Some(SalePlan::ask(QuestionTopic::Stock, STOCK, reason, vec![note]));
        }
        let shipped = count_goods(sale.shipments.iter().flat_map(|one| &one.goods));
        self.reduce(order, subtract(&ordered, &unite(&wanted, &shipped)))
    }

    /// Returns the order as it was before its edits, if that has no invoice yet. So reading it late gives the same documents and days.
    fn find_first(self) -> Option<DueLines> {
        let Self { sale, books, erp, .. } = self;
        let first = sale.first.as_ref().filter(|_| sale.is_taxed && !erp.ships && !books.is_invoiced())?;
        find_difference(&sale.lines, &first.lines, &sale.total)?;
        (sale.find_billing_day() == Some(first.day)).then(|| DueLines {
            lines: first.lines.clone(),
            edition: "first".into(),
            day: Some(first.day),
            is_part: true,
        })
    }

    pub(super) fn find_due(self) -> DueLines {
        let Self { sale, books, .. } = self;
        if let Some(first) = self.find_first() {
            return first;
        }
        let whole =
            |day| DueLines { lines: sale.lines.clone(), edition: sale.edition.clone(), day, is_part: false };
        let whole_day = sale.find_whole_day();
        if self.erp.ships && !self.erp.bills_parts {
            let ended = sale.cancelled.filter(|_| !sale.shipments.is_empty());
            return whole(whole_day.or(ended).filter(|_| !books.is_invoiced()));
        }
        let shipped = if sale.is_taxed || self.erp.bills_parts {
            self.list_shipped_before(whole_day)
        } else {
            Vec::new()
        };
        let follows_part =
            books.list(PostingKind::Invoice).next_back().is_none_or(|one| one.fact.contains(PART));
        if shipped.is_empty() {
            return whole(whole_day.filter(|_| !books.is_invoiced() || self.erp.bills_parts && follows_part));
        }
        let (ordered, billed) = (count_goods(&sale.lines), count_goods(&books.list_invoiced()));
        let is_unbilled = |goods: &GoodsCount| !subtract(goods, &billed).is_empty();
        let (last, kept) = (shipped.len() - 1, intersect(&ordered, &billed));
        // Goods that come back get a credit note of their own before the next shipment is invoiced, as if each were reported alone.
        if sale.payments.is_empty()
            && kept != ordered
            && !subtract(&billed, &ordered).is_empty()
            && let Some(due) = self.take_part(kept, None)
        {
            return due;
        }
        let stages =
            shipped.into_iter().map(|(day, goods)| (day, intersect(&ordered, &unite(&goods, &billed))));
        for (place, (day, goods)) in stages.enumerate() {
            if !is_unbilled(&goods) && (place < last || whole_day.is_some()) {
                continue;
            }
            let day = (is_unbilled(&goods) || !books.is_invoiced()).then_some(day);
            if goods == ordered {
                return whole(day);
            }
            if let Some(due) = self.take_part(goods, day) {
                return due;
            }
        }
        whole(whole_day.filter(|_| follows_part || sale.payments.is_empty() && is_unbilled(&ordered)))
    }
}
