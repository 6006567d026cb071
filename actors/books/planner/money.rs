//! Plans the payments and refunds of a sale, and the credit notes for its cancellation.

use rust_decimal::Decimal;

use super::books::{PostingKind, SalePosting};
use super::documents::CHANGED;
use super::lines::{add_up, find_slack};
use super::sale::SaleRefund;
use super::{QuestionTopic, SalePlan, SalePlanner};

impl SalePlanner<'_> {
    /// Asks about a payment or refund that is booked and that the source has withdrawn, and about a cancellation that it has.
    pub(super) fn find_contradiction(self) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        let lacking = |kind: PostingKind, posting: &SalePosting, stated: Decimal| {
            let gone = books.sum_for_fact(kind, &posting.fact) - stated;
            let answer = SalePosting {
                amount: sale.to_money(-gone),
                ..self
                    .draft(kind, &posting.reference, sale.changed)
                    .concerning(posting)
                    .for_fact(&posting.fact)
            };
            (gone > Decimal::ZERO).then(|| (sale.to_money(gone), vec![answer]))
        };
        for payment in books.list(PostingKind::Payment) {
            if let Some((gone, answer)) =
                lacking(PostingKind::Payment, payment, self.sum_payments(&payment.fact))
            {
                let reason = format!(
                    "no longer has {gone} of the payment {} that is booked: reverse that in the ERP",
                    payment.fact
                );
                return Some(SalePlan::ask(
                    QuestionTopic::Change,
                    "Payment withdrawn by the shop",
                    reason,
                    answer,
                ));
            }
        }
        for refund in books.list(PostingKind::Refund) {
            if let Some((gone, answer)) = lacking(PostingKind::Refund, refund, self.sum_refunds(&refund.fact))
            {
                let reason = format!(
                    "has lost a refund of {gone} that is booked on invoice {}: reverse its credit note in the ERP",
                    refund.number
                );
                return Some(SalePlan::ask(
                    QuestionTopic::Change,
                    "Refund withdrawn by the shop",
                    reason,
                    answer,
                ));
            }
        }
        (sale.cancelled.is_none()
            && books.list(PostingKind::Rest).any(|rest| rest.fact == self.name_cancellation()))
        .then(|| {
            let reason =
                "was reopened after its invoice was credited: invoice it again in the ERP".to_owned();
            let note = self.draft(PostingKind::Note, "", sale.changed).for_fact("reopened");
            SalePlan::ask(QuestionTopic::Change, CHANGED, reason, vec![note])
        })
    }

    /// Asks about a refund that was credited in proportion, and whose source has since stated another tax.
    pub(super) fn find_restated_refund(self) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        // The refund of an edit has its rates from that edit's credit note.
        if books.list(PostingKind::Credit).next().is_some() {
            return None;
        }
        let mut stated =
            sale.refunds.iter().filter(|one| !one.parts.is_empty() && !self.is_before_go_live(one.day));
        stated.find_map(|refund| {
            let posting = books.list(PostingKind::Refund).find(|one| one.fact == refund.id)?;
            let (whole, tax) = (add_up(&sale.lines), add_up(&refund.parts).tax);
            let credited = whole.share(refund.amount.min(whole.gross()), whole.gross(), &sale.total).tax;
            let slack = find_slack(sale.lines.len(), &sale.total);
            let fact = format!("restated/{}", refund.id);
            (posting.lines.is_empty() && (tax - credited).abs() > slack && !books.has_note(&fact)).then(|| {
                let reason = format!(
                    "has a refund of {} that is credited in proportion to the rates of invoice {}, and now turns out to have {} of tax: \
                     correct its credit note in the ERP",
                    sale.to_money(refund.amount),
                    posting.number,
                    sale.to_money(tax)
                );
                let note = self.draft(PostingKind::Note, "", sale.changed).for_fact(&fact);
                SalePlan::ask(QuestionTopic::Change, "Tax of a refund to correct", reason, vec![note])
            })
        })
    }

    /// Returns a name for the present cancellation, which differs from those that were taken back.
    fn name_cancellation(self) -> String {
        format!(
            "cancelled/{}",
            self.books.list(PostingKind::Note).filter(|note| note.fact == "reopened").count()
        )
    }

    /// An assumed amount is right only when it is first seen, since the order may be edited later.
    fn sum_payments(self, id: &str) -> Decimal {
        let first = self.books.list(PostingKind::Payment).find(|posting| posting.fact == id);
        let stated = self.sale.payments.iter().filter(|payment| payment.id == id);
        stated
            .map(|one| first.filter(|_| one.is_assumed).map_or(one.amount, |first| first.amount.amount))
            .sum()
    }

    fn sum_refunds(self, id: &str) -> Decimal {
        self.sale.refunds.iter().filter(|refund| refund.id == id).map(|refund| refund.amount).sum()
    }

    pub(super) fn plan_money(self) -> Option<SalePlan> {
        if !self.books.is_invoiced() {
            return None;
        }
        self.plan_payment().or_else(|| self.plan_refunds()).or_else(|| self.plan_rest())
    }

    fn plan_payment(self) -> Option<SalePlan> {
        self.sale.payments.iter().find_map(|payment| {
            let amount =
                self.sum_payments(&payment.id) - self.books.sum_for_fact(PostingKind::Payment, &payment.id);
            (amount > Decimal::ZERO).then(|| {
                // If a booked payment has grown, the increase needs a key of its own.
                let key = match self
                    .books
                    .list(PostingKind::Payment)
                    .filter(|one| one.fact == payment.id)
                    .count()
                {
                    0 => payment.id.clone(),
                    earlier => format!("{}-{}", payment.id, earlier + 1).into(),
                };
                let posting = self.draft(PostingKind::Payment, "", payment.day).for_fact(&payment.id);
                SalePlan::post(SalePosting { key, amount: self.sale.to_money(amount), ..posting })
            })
        })
    }

    fn draft_refund(self, refund: &SaleRefund) -> Option<SalePosting> {
        let (booked, stated) =
            (self.books.sum_for_fact(PostingKind::Refund, &refund.id), self.sum_refunds(&refund.id));
        // A refund grows if it is paid in parts, and the tax of its growth is not known.
        let is_whole = booked.is_zero() && stated == refund.amount;
        let earlier = self.books.list(PostingKind::Refund).filter(|one| one.fact == refund.id).count();
        let invoiced_on = self.books.list(PostingKind::Invoice).next()?.day;
        (stated > booked).then(|| SalePosting {
            key: format!("{}/{earlier}", refund.id).into(),
            amount: self.sale.to_money(stated - booked),
            lines: if is_whole { refund.parts.clone() } else { Vec::new() },
            goods: if is_whole { refund.goods.clone() } else { Vec::new() },
            ..self.draft(PostingKind::Refund, "", refund.day.max(invoiced_on)).for_fact(&refund.id)
        })
    }

    fn plan_refunds(self) -> Option<SalePlan> {
        let is_first = |(place, refund): &(usize, &SaleRefund)| {
            self.sale.refunds[..*place].iter().all(|earlier| earlier.id != refund.id)
        };
        let refunds = self.sale.refunds.iter().enumerate().filter(is_first);
        let mut new = refunds.filter_map(|(_, refund)| Some((self.draft_refund(refund)?, refund.is_by_bank)));
        let (first, is_by_bank) = new.next()?;
        let mut invoices = self.books.list(PostingKind::Invoice);
        let (oldest, is_alone) = (invoices.next()?, invoices.next().is_none());
        let ask = |why: &str| {
            let reason = format!("has a refund of {} that {why}: book it in the ERP", first.amount);
            SalePlan::ask(QuestionTopic::Change, CHANGED, reason, vec![first.clone().concerning(oldest)])
        };
        Some(if self.books.list(PostingKind::Credit).next().is_some() && is_by_bank {
            ask("may be for an edit that is credited already")
        } else if is_alone {
            let alike = new.take_while(|(_, other)| *other == is_by_bank).map(|(refund, _)| refund);
            SalePlan::Post([first].into_iter().chain(alike).map(|refund| refund.concerning(oldest)).collect())
        } else {
            let shares = self.divide_credit(&first, !is_by_bank);
            shares.map_or_else(|| ask("does not fit what is left of its invoices"), SalePlan::Post)
        })
    }

    fn plan_rest(self) -> Option<SalePlan> {
        let (day, fact) = (self.follow_invoices(self.sale.cancelled?), self.name_cancellation());
        let is_due = |invoice: &&SalePosting| {
            !self.books.list_for(PostingKind::Rest, invoice).any(|rest| rest.fact == fact)
        };
        let rests: Vec<SalePosting> = (self.books.list(PostingKind::Invoice).filter(is_due))
            .map(|invoice| SalePosting {
                key: fact.as_str().into(),
                ..self.draft(PostingKind::Rest, "", day).concerning(invoice).for_fact(&fact)
            })
            .collect();
        (!rests.is_empty()).then_some(SalePlan::Post(rests))
    }
}
