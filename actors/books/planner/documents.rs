//! Plans the sales orders and invoices of a sale, and the credit notes for its edits.

use std::collections::BTreeMap;

use jiff::civil::Date;
use rust_decimal::Decimal;

use super::books::{PostingKind, SalePosting};
use super::difference::{OrderDifference, find_difference};
use super::lines::{NetAndTax, SaleLine, add_up, count_goods, find_slack};
use super::shipments::DueLines;
use super::{QuestionTopic, SalePlan, SalePlanner};

pub(super) const CHANGED: &str = "Order changed after booking";

impl SalePlanner<'_> {
    pub(super) fn plan_documents(self) -> Option<SalePlan> {
        let (Self { sale, books, .. }, due) = (self, self.find_due());
        let is_part_due =
            due.is_part && find_difference(&due.lines, &books.list_invoiced(), &sale.total).is_some();
        let edition = if is_part_due && !self.erp.ships { &due.edition } else { &sale.edition };
        let is_stale =
            |order: &&SalePosting| order.fact != *edition || sale.is_withdrawn() || books.is_overtaken(order);
        if let Some(order) = books.find_unbilled().filter(is_stale) {
            let is_leaving = self.erp.ships && !sale.shipments.is_empty() && !books.is_invoiced();
            if !is_leaving {
                return Some(SalePlan::post(
                    self.draft(PostingKind::Closing, "", sale.changed).concerning(order),
                ));
            }
            if let Some(plan) = self.plan_amendment(order) {
                return Some(plan);
            }
        }
        if sale.is_withdrawn() {
            return None;
        }
        if books.is_invoiced() {
            return self.plan_edit(&due).or_else(|| due.is_part.then(|| self.plan_remainder())?);
        }
        let ordered_on = due.day.filter(|_| due.is_part).unwrap_or(sale.placed);
        self.ask_about_go_live()
            .or_else(|| self.plan_sales_order(&due.lines, &due.edition, ordered_on))
            .or_else(|| Some(self.plan_invoice(due.lines.clone(), Vec::new(), &due.edition, due.day?)))
    }

    /// Books a sales order for the goods that wait after a partial shipment.
    fn plan_remainder(self) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        if self.erp.ships {
            return self
                .plan_amendment(books.list_sales_orders().next().filter(|_| sale.cancelled.is_none())?);
        }
        match find_difference(&sale.lines, &books.list_invoiced(), &sale.total)? {
            OrderDifference::More { lines, .. } if sale.cancelled.is_none() => {
                self.plan_sales_order(&lines, &sale.edition, self.follow_invoices(sale.placed))
            }
            _ => None,
        }
    }

    /// Returns the reference for a new document: the sale's own, and then that with `/2`, `/3` and so on.
    pub(super) fn choose_reference(self) -> String {
        let own = &*self.sale.reference;
        let count = |reference: &str| match reference.strip_prefix(own)? {
            "" => Some(1),
            ending => ending.strip_prefix('/')?.parse::<u32>().ok(),
        };
        match self.books.0.iter().filter_map(|posting| count(&posting.reference)).max() {
            Some(last) => format!("{own}/{}", last.saturating_add(1)),
            None => own.to_owned(),
        }
    }

    fn plan_sales_order(self, lines: &[SaleLine], edition: &str, day: Date) -> Option<SalePlan> {
        (self.erp.has_sales_orders && self.books.find_unbilled().is_none()).then(|| {
            let order = self.draft(PostingKind::SalesOrder, &self.choose_reference(), day);
            SalePlan::post(order.for_fact(edition).with_lines(lines.to_vec()))
        })
    }

    fn plan_invoice(self, lines: Vec<SaleLine>, goods: Vec<SaleLine>, edition: &str, day: Date) -> SalePlan {
        let invoice = self.draft(PostingKind::Invoice, &self.choose_reference(), day);
        let invoice = SalePosting { goods, ..invoice.for_fact(edition).with_lines(lines) };
        SalePlan::post(match self.books.find_unbilled() {
            Some(order) => invoice.concerning(order),
            None => invoice,
        })
    }

    /// Returns a day that is not before any invoice.
    pub(super) fn follow_invoices(self, day: Date) -> Date {
        self.books.list(PostingKind::Invoice).map(|invoice| invoice.day).fold(day, Date::max)
    }

    /// Invoices further goods that have left of a sales order which the ERP ships in parts.
    fn plan_further_part(self, due: &DueLines, invoiced: &[SaleLine], day: Date) -> Option<SalePlan> {
        let order =
            self.books.list_sales_orders().next().filter(|_| self.erp.bills_parts && due.day.is_some())?;
        let OrderDifference::More { lines, set_off } =
            find_difference(&due.lines, invoiced, &self.sale.total)?
        else {
            return None;
        };
        let invoice = self.draft(PostingKind::Invoice, &self.choose_reference(), day).for_fact(&due.edition);
        Some(SalePlan::post(SalePosting {
            id: order.id.clone(),
            goods: set_off,
            ..invoice.with_lines(lines)
        }))
    }

    /// Returns the net amounts by which goods that stay are invoiced too high. Their lines have the quantity 0.
    fn list_price_cuts(self, due: &[SaleLine], removed: &[SaleLine]) -> Vec<SaleLine> {
        let billing = || self.books.list_billing();
        let billed = billing().filter(|one| one.kind != PostingKind::Credit).flat_map(|one| &one.lines);
        let taken_off = billing().flat_map(|one| &one.goods).chain(due).chain(removed);
        let added = billed.map(|line| (line.sku.clone(), line.amount.net));
        let subtracted = taken_off.map(|line| (line.sku.clone(), -line.amount.net));
        let mut excess = BTreeMap::<_, Decimal>::new();
        for (sku, net) in added.chain(subtracted).filter(|(sku, _)| !sku.is_empty()) {
            *excess.entry(sku).or_default() += net;
        }
        let slack = find_slack(1, &self.sale.total);
        let to_line = |(sku, net)| SaleLine {
            sku,
            amount: NetAndTax { net, tax: Decimal::ZERO },
            ..SaleLine::default()
        };
        excess.into_iter().filter(|(_, net)| *net > slack).map(to_line).collect()
    }

    fn plan_edit(self, due: &DueLines) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        let (invoiced, day) = (books.list_invoiced(), self.follow_invoices(due.day.unwrap_or(sale.edited)));
        let by_hand = |why: &str| {
            let lines = due.lines.iter().cloned().chain(invoiced.iter().map(SaleLine::negate)).collect();
            let reason =
                format!("was edited, and has {} now; {why}: book the difference in the ERP", sale.total);
            let edit = self.draft(PostingKind::Edit, "", day).for_fact(&due.edition).with_lines(lines);
            Some(SalePlan::ask(QuestionTopic::Change, CHANGED, reason, vec![edit]))
        };
        let last =
            books.0.iter().rfind(|one| matches!(one.kind, PostingKind::Invoice | PostingKind::Edit))?;
        if last.amount.currency() != sale.total.currency() {
            return by_hand(&format!("it is invoiced in {}", last.amount.currency()));
        }
        if let Some(plan) = self.plan_further_part(due, &invoiced, day) {
            return Some(plan);
        }
        if !sale.is_taxed {
            let is_same = add_up(&invoiced).net == add_up(&due.lines).net
                && count_goods(&invoiced)
                    .into_iter()
                    .filter(|(_, has)| !has.is_zero())
                    .eq(count_goods(&due.lines));
            return if is_same { None } else { by_hand("its system states no tax") };
        }
        match find_difference(&due.lines, &invoiced, &sale.total)? {
            OrderDifference::More { .. } if self.owes_money() => {
                by_hand("an earlier credit note is not paid back yet")
            }
            OrderDifference::More { lines, set_off } => {
                let has_goods = lines.iter().any(|line| !line.sku.is_empty());
                let order = has_goods.then(|| self.plan_sales_order(&lines, &due.edition, day)).flatten();
                order.or_else(|| Some(self.plan_invoice(lines, set_off, &due.edition, day)))
            }
            OrderDifference::Less { lines, goods } if lines.is_empty() => {
                Some(SalePlan::Record(vec![SalePosting { goods, ..self.draft(PostingKind::Edit, "", day) }]))
            }
            OrderDifference::Less { .. } if books.list(PostingKind::Refund).next().is_some() => {
                by_hand("a refund is credited already, which may be for the same goods")
            }
            OrderDifference::Less { lines, mut goods } => {
                if self.edition > 1 {
                    goods.extend(self.list_price_cuts(&due.lines, &goods));
                }
                let credit =
                    self.draft(PostingKind::Credit, "", day).for_fact(&due.edition).with_lines(lines);
                // An order can return to an earlier edition, whose credit note must not stand for this one.
                let key = format!("{}/{}", due.edition, books.list(PostingKind::Invoice).count()).into();
                let credits = self.divide_credit(&SalePosting { key, goods, ..credit }, false);
                credits
                    .map(SalePlan::Post)
                    .or_else(|| by_hand("its invoices have too little left at these tax rates"))
            }
        }
    }
}
