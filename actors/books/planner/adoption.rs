//! Takes over the documents that the ERP has for a sale and the books do not know: a clerk's, or our own after a restore.

use jiff::ToSpan as _;
use jiff::civil::Date;
use syncline_model::value::SmolStr;

use super::books::{PostingKind, SaleBooks, SalePosting};
use super::difference::{OrderDifference, find_difference};
use super::lines::{SaleLine, add_up};
use super::sale::FoundDocument;
use super::{QuestionTopic, SalePlan, SalePlanner};

/// The note of a person who has released a sale from before the go-live.
const RELEASED: &str = "released";

/// The lines that the next invoice would have, and the goods that it would set off.
struct UnbilledLines {
    lines: Vec<SaleLine>,
    set_off: Vec<SaleLine>,
    edition: SmolStr,
}

impl SaleBooks {
    /// Returns true if a person has had all of a sale from before the go-live booked.
    pub fn is_released(&self) -> bool {
        self.has_note(RELEASED)
    }
}

impl FoundDocument {
    /// Returns the fact of the note that says that it is to be passed over.
    fn to_fact(&self) -> String {
        format!("{}/{}", if self.is_invoice { "invoice" } else { "sales_order" }, self.id)
    }

    fn to_kind(&self) -> PostingKind {
        if self.is_invoice { PostingKind::Invoice } else { PostingKind::SalesOrder }
    }
}

impl<'p> SalePlanner<'p> {
    /// Returns true if a fact of this day was booked before Syncline took over.
    pub(super) fn is_before_go_live(self, day: Date) -> bool {
        self.sale.since.is_some_and(|since| day < since) && !self.books.is_released()
    }

    /// Returns true for a sale from before the go-live to which nothing has happened since.
    pub(super) fn is_dormant(self) -> bool {
        let sale = self.sale;
        let money = sale.payments.iter().map(|one| one.day).chain(sale.refunds.iter().map(|one| one.day));
        let goods = sale.shipments.iter().map(|one| one.day).chain(sale.shipped);
        let mut days = money.chain(sale.prepaid).chain(goods).chain(sale.cancelled);
        sale.since.is_some() && self.books.0.is_empty() && days.all(|day| self.is_before_go_live(day))
    }

    /// Asks before a sale from before the go-live gets an invoice that it may have already.
    pub(super) fn ask_about_go_live(self) -> Option<SalePlan> {
        let (since, billed) = (self.sale.since?, self.sale.find_billing_day()?);
        let why = if self.is_before_go_live(billed) {
            "was paid or shipped"
        } else if self.erp.can_search || self.books.is_released() {
            return None;
        } else {
            "was placed"
        };
        let found = if self.erp.can_search {
            "has no invoice with its number"
        } else {
            "cannot be searched for its invoice"
        };
        let reason =
            format!("{why} before the go-live on {since} and has changed since, but the ERP {found}");
        let note = self.draft(PostingKind::Note, "", billed).for_fact(RELEASED);
        Some(SalePlan::ask(QuestionTopic::GoLive, "Order from before the go-live", reason, vec![note]))
    }

    /// Returns true if a reference is one that Syncline has made for this sale. Earlier versions wrote `-2` for `/2`.
    fn is_own(self, reference: &str) -> bool {
        reference.strip_prefix(&*self.sale.reference).is_some_and(|ending| {
            ending.is_empty()
                || ending.strip_prefix(['/', '-']).is_some_and(|count| count.parse::<u32>().is_ok())
        })
    }

    fn list_unknown(self) -> Vec<&'p FoundDocument> {
        // A clerk cannot have booked an order before it was placed; a day is allowed for time zones.
        let earliest = self.sale.placed.saturating_sub(1.days());
        let is_known = |found: &FoundDocument| {
            let is_same = |one: &SalePosting| {
                one.id == found.id || !found.is_invoice && one.reference == found.reference
            };
            self.books.list(found.to_kind()).any(is_same) || self.books.has_note(&found.to_fact())
        };
        let may_be_ours = |found: &FoundDocument| {
            let is_alike = found.customer == self.erp.customer || found.total == self.sale.total;
            self.is_own(&found.reference)
                || !found.is_cancelled && found.day >= earliest && (is_alike || self.erp.customer.is_empty())
        };
        self.erp.found.iter().flatten().filter(|found| !is_known(found) && may_be_ours(found)).collect()
    }

    pub(super) fn adopt(self) -> Option<SalePlan> {
        let unknown = self.list_unknown();
        let to_note = |found: &&FoundDocument| {
            self.draft(PostingKind::Note, &found.reference, found.day).for_fact(&found.to_fact())
        };
        let closed: Vec<SalePosting> =
            unknown.iter().filter(|one| one.is_cancelled && !one.is_invoice).map(to_note).collect();
        if !closed.is_empty() {
            return Some(SalePlan::Record(closed));
        }
        if unknown.is_empty() {
            return self.adopt_old_money();
        }
        if self.erp.customer.is_empty() {
            return Some(SalePlan::Identify);
        }
        let (unknown, unbilled) = (self.select_part(&unknown))
            .unwrap_or_else(|| (unknown, self.find_unbilled_lines(&self.sale.lines, &self.sale.edition)));
        let (invoices, orders): (Vec<&FoundDocument>, Vec<&FoundDocument>) =
            unknown.iter().partition(|one| one.is_invoice);
        let (wanted, fits) = (add_up(&unbilled.lines), |found: &FoundDocument| self.fits(found, &unbilled));
        let answer = self.draft_adoption(&orders, &invoices, &unbilled);
        let is_customers = unknown.iter().all(|found| found.customer == self.erp.customer);
        match (&orders[..], &invoices[..]) {
            // Our own sales order is finished by posting it again, or is closed like any other that an edit has outdated.
            ([order], []) if is_customers && self.is_own(&order.reference) => {
                let edition = if fits(order) { &*unbilled.edition } else { "" };
                let posting = answer.into_iter().next()?.for_fact(edition);
                Some(if fits(order) { SalePlan::post(posting) } else { SalePlan::Record(vec![posting]) })
            }
            ([] | [_], [] | [_]) if is_customers && unknown.iter().all(|found| fits(found)) => {
                Some(SalePlan::Record(answer))
            }
            _ => {
                let describe = |found: &&FoundDocument| {
                    let kind = if found.is_invoice { "invoice" } else { "sales order" };
                    let whose =
                        if found.customer == self.erp.customer { "" } else { " for another customer" };
                    format!("{kind} {} of {}{whose}", found.number, found.total)
                };
                let reason = format!(
                    "has {} to invoice, and the ERP has {} with its number",
                    self.sale.to_money(wanted.gross()),
                    unknown.iter().map(describe).collect::<Vec<_>>().join(" and ")
                );
                Some(SalePlan::ask(QuestionTopic::Documents, "Documents found in the ERP", reason, answer))
            }
        }
    }

    fn fits(self, found: &FoundDocument, unbilled: &UnbilledLines) -> bool {
        let wanted = add_up(&unbilled.lines);
        let has_tax = !found.is_invoice || !self.sale.is_taxed || found.total.amount == wanted.gross();
        found.net == self.sale.to_money(wanted.net) && has_tax && !unbilled.lines.is_empty()
    }

    /// Returns the documents with our oldest reference, if they are those of the partial shipment that is due.
    fn select_part(self, unknown: &[&'p FoundDocument]) -> Option<(Vec<&'p FoundDocument>, UnbilledLines)> {
        let due = Some(self.find_due()).filter(|due| due.is_part)?;
        let own = unknown.iter().map(|found| &found.reference).filter(|reference| self.is_own(reference));
        let oldest = own.min_by_key(|reference| (reference.len(), *reference))?;
        let first: Vec<&FoundDocument> =
            unknown.iter().copied().filter(|found| found.reference == *oldest).collect();
        let unbilled = self.find_unbilled_lines(&due.lines, &due.edition);
        first.iter().all(|found| self.fits(found, &unbilled)).then_some((first, unbilled))
    }

    fn find_unbilled_lines(self, due: &[SaleLine], edition: &SmolStr) -> UnbilledLines {
        let (lines, set_off) = match find_difference(due, &self.books.list_invoiced(), &self.sale.total) {
            _ if !self.books.is_invoiced() => (due.to_vec(), Vec::new()),
            Some(OrderDifference::More { lines, set_off }) => (lines, set_off),
            _ => (Vec::new(), Vec::new()),
        };
        UnbilledLines { lines, set_off, edition: edition.clone() }
    }

    /// Returns the postings by which documents stand for the lines that are not invoiced yet. The first of each kind gets all of them.
    fn draft_adoption(
        self,
        orders: &[&FoundDocument],
        invoices: &[&FoundDocument],
        UnbilledLines { lines, set_off, edition }: &UnbilledLines,
    ) -> Vec<SalePosting> {
        // An invoice has the reference of its sales order.
        let own = orders.iter().chain(invoices).map(|found| &*found.reference).find(|one| self.is_own(one));
        let unbilled =
            self.books.find_unbilled().filter(|_| orders.is_empty()).map(|order| &*order.reference);
        let reference = unbilled.or(own).map_or_else(|| self.choose_reference(), str::to_owned);
        let to_posting = |(place, found): (usize, &&FoundDocument)| {
            let posting = SalePosting::new(found.to_kind(), &reference, found.day, found.total.clone());
            SalePosting {
                id: found.id.clone(),
                number: found.number.clone(),
                key: found.reference.clone(),
                lines: if place == 0 { lines.clone() } else { Vec::new() },
                goods: if place == 0 && found.is_invoice { set_off.clone() } else { Vec::new() },
                ..posting.for_fact(edition)
            }
        };
        orders.iter().enumerate().chain(invoices.iter().enumerate()).map(to_posting).collect()
    }

    /// Records the payments and refunds from before the go-live, which the ERP has already.
    fn adopt_old_money(self) -> Option<SalePlan> {
        let invoice = self.books.list(PostingKind::Invoice).next()?;
        let payments =
            self.sale.payments.iter().map(|one| (PostingKind::Payment, &one.id, one.day, one.amount));
        let refunds = self.sale.refunds.iter().map(|one| (PostingKind::Refund, &one.id, one.day, one.amount));
        let old: Vec<SalePosting> = (payments.chain(refunds))
            .filter(|(kind, id, day, _)| {
                self.is_before_go_live(*day) && self.books.list(*kind).all(|one| one.fact != **id)
            })
            .map(|(kind, id, day, amount)| {
                SalePosting::new(kind, "", day, self.sale.to_money(amount)).concerning(invoice).for_fact(id)
            })
            .collect();
        (!old.is_empty()).then_some(SalePlan::Record(old))
    }
}
