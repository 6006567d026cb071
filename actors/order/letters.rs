//! The letters by which an order hands its invoices, payments and credits to their own records, or to a daily summary.

use jiff::civil::Date;
use syncline_books::{LineKind, PostingKind, SaleLine, SalePosting};

use super::calls::find_issued_invoice;
use super::fields::{Order, OrderStep, PlannedAction};
use super::given::{self, OrderTurn};
use super::report::ReportedPayment;
use super::vocabulary::OrderCall;
use crate::commerce::{
    BookedPayment, BookedRefund, ClaimedInvoices, CreditRequest, CreditedGoods, FirstReading, InvoiceMatch,
    IssuedInvoice, PaymentChannel, ReceivedPayment, TaxPart, to_key,
};
use crate::rules::{Data, Funds, RuleError, RuleResult, Text, Turn, require};

/// The account for money that is taken from a gift card.
const GIFT_CARD: Text = Text::new_static("gift_card");

/// The members of a posting's share of a summary that the order reads.
#[derive(Debug, Data)]
struct ShareOfDay {
    date: Date,
    money: Vec<SharedMoney>,
}

#[derive(Debug, Data)]
struct SharedMoney {
    payment: Text,
    provider: Option<Text>,
    /// Negative if it went back.
    amount: Funds,
}

impl ReportedPayment {
    fn find_account(&self) -> Option<Text> {
        (self.gift_card == Some(true)).then_some(GIFT_CARD)
    }
}

impl Order {
    // ---- invoices ----

    /// Starts a record for each invoice of the plan.
    pub(super) fn open_invoices(&self, turn: &mut OrderTurn<'_, '_>) -> RuleResult<()> {
        let is_adopted = self.plan.next != PlannedAction::Invoice;
        for invoice in self.plan.postings.iter().filter(|posting| posting.kind == PostingKind::Invoice) {
            let lines = invoice.lines.iter().map(|line| Data::decode(&line.write()));
            let lines = Some(lines.collect::<Result<Vec<_>, _>>()?).filter(|lines| !lines.is_empty());
            let since = self.report.since.as_deref().filter(|_| is_adopted && lines.is_some());
            let letter = IssuedInvoice {
                id: invoice.id.clone(),
                date: Some(invoice.day),
                email: self.sale.customer.email.clone(),
                collect: !self.report.is_collected() && self.is_unpaid(),
                remind: self.report.collect,
                class: given::find_class(turn, &self.sale)?,
                mandate: given::find_mandate(turn, &self.sale)?,
                tax_document: (turn.has_tax && self.report.order.tax.is_none())
                    .then(|| invoice.reference.clone()),
                earlier: since.map(|since| self.list_earlier_payments(since, turn)).transpose()?,
                paid: self.paying.as_ref().map(|payment| self.to_booked(payment, turn)).transpose()?,
                read: self.find_first_reading(turn)?,
                lines,
                listener: self.report.listener.clone(),
            };
            turn.call(&OrderCall::OpenInvoice(to_key(&invoice.number), letter));
        }
        Ok(())
    }

    /// Returns the invoice as it stands in the ERP, if the order has just issued it and knows of all that was booked on it.
    fn find_first_reading(&self, turn: &Turn<'_>) -> RuleResult<Option<FirstReading>> {
        let is_issued = matches!(self.step, OrderStep::Invoice | OrderStep::OwnPayment);
        if !is_issued || self.plan.next != PlannedAction::Invoice {
            return Ok(None);
        }
        let Some(mut erp) = find_issued_invoice(turn)?.filter(|erp| erp.open == erp.total) else {
            return Ok(None);
        };
        erp.edit(|erp| {
            erp.hint = None;
            if self.paying.is_some() {
                erp.open = erp.open.zero();
            }
        });
        Ok(Some(FirstReading { erp, at: turn.now() }))
    }

    /// Returns what the shop had taken and not paid back at the go-live. An invoice that is taken over has it already.
    fn list_earlier_payments(&self, since: &str, turn: &OrderTurn<'_, '_>) -> RuleResult<Vec<BookedPayment>> {
        let (calendar, first_day) = (&turn.calendar, turn.calendar.parse_day(since)?);
        let is_earlier = |date, at: &Option<Text>| {
            calendar.plan_day(date, at.as_deref(), self.find_go_live()).map(|day| day < first_day)
        };
        let mut paid_back = self.sale.total.zero();
        for refund in self.report.list_refunds() {
            if is_earlier(refund.date, &refund.at)? {
                paid_back = paid_back.plus(&refund.amount)?;
            }
        }
        let mut earlier = Vec::new();
        for payment in self.report.list_payments() {
            if !is_earlier(payment.date, &payment.at)? {
                continue;
            }
            let taken = payment.amount.least(&paid_back)?.greatest(&paid_back.zero())?;
            paid_back = paid_back.minus(&taken)?;
            earlier.push(BookedPayment {
                payment: given::name_payment(turn, &to_key(&payment.id))?,
                channel: PaymentChannel::EARLIER,
                amount: payment.amount.minus(&taken)?,
                reference: Text::default(),
                date: calendar.find_day(payment.date, payment.at.as_deref())?,
                account: payment.find_account(),
                provider: payment.provider.clone(),
            });
        }
        earlier.retain(|payment| payment.amount.is_positive());
        Ok(earlier)
    }

    // ---- payments ----

    fn find_payment(&self, posting: &SalePosting) -> Option<&ReportedPayment> {
        self.report.list_payments().iter().map(|one| &**one).find(|one| one.id.trim() == posting.fact)
    }

    /// Returns a payment as its invoice keeps it, under the reference that the payment's own record would give it.
    pub(super) fn to_booked(&self, posting: &SalePosting, turn: &Turn<'_>) -> RuleResult<BookedPayment> {
        let (key, stated) = (to_key(&posting.key), self.find_payment(posting));
        Ok(BookedPayment {
            payment: given::name_payment(turn, &key)?,
            channel: PaymentChannel::SHOP,
            amount: Funds(posting.amount.clone()),
            reference: format!("{}{key}-1", given::prefix(turn)?).into(),
            date: posting.day,
            account: stated.and_then(ReportedPayment::find_account),
            provider: stated.and_then(|stated| stated.provider.clone()),
        })
    }

    fn report_money(&self, date: Date, amount: Funds, turn: &Turn<'_>) -> RuleResult<ReceivedPayment> {
        Ok(ReceivedPayment::from_shop(
            self.customer.clone(),
            given::describe_payment(turn, &self.number)?,
            date,
            amount,
        ))
    }

    fn report_payment(&self, posting: &SalePosting, turn: &Turn<'_>) -> RuleResult<ReceivedPayment> {
        let stated = self.find_payment(posting);
        Ok(ReceivedPayment {
            account: stated.and_then(ReportedPayment::find_account),
            provider: stated.and_then(|stated| stated.provider.clone()),
            ..self.report_money(posting.day, Funds(posting.amount.clone()), turn)?
        })
    }

    /// Returns the letter that has a payment booked on the order's invoices.
    pub(super) fn pass_payment(&self, posting: &SalePosting, turn: &Turn<'_>) -> RuleResult<OrderCall> {
        let to_match = |invoice: &SalePosting| InvoiceMatch {
            id: invoice.id.clone(),
            number: invoice.number.clone(),
            customer: None,
            open: Funds(invoice.amount.clone()),
        };
        let (invoices, found) =
            (self.list_invoice_numbers(), Some(self.books.list_invoices().map(to_match).collect()));
        Ok(OrderCall::PassPayment(
            to_key(&posting.key),
            ReceivedPayment { invoices, found, ..self.report_payment(posting, turn)? },
        ))
    }

    /// Tells a payment's record that the order has booked it.
    pub(super) fn note_own_payment(&self, posting: &SalePosting, turn: &mut Turn<'_>) -> RuleResult<()> {
        let booked_in = Some(given::name_invoice(turn, &to_key(require(self.invoice.as_ref(), "invoice")?))?);
        let letter = ReceivedPayment { booked_in, ..self.report_payment(posting, turn)? };
        turn.call(&OrderCall::NoteOwnPayment(to_key(&posting.key), letter));
        Ok(())
    }

    pub(super) fn answer_claim(&self, payment: Text, turn: &mut Turn<'_>) {
        let answer = ClaimedInvoices {
            numbers: self.list_invoice_numbers(),
            is_collected: self.report.is_collected(),
        };
        turn.call(&OrderCall::AnswerClaims(payment, answer));
    }

    fn list_invoice_numbers(&self) -> Vec<Text> {
        self.books.list_invoices().map(|invoice| invoice.number.clone()).collect()
    }

    // ---- credits ----

    /// Asks the invoices for the plan's credit notes.
    pub(super) fn pass_credits(&self, turn: &mut Turn<'_>) -> RuleResult<()> {
        for posting in &self.plan.postings {
            turn.call(&OrderCall::PassCredit(to_key(&posting.number), self.request_credit(posting, turn)?));
        }
        Ok(())
    }

    fn request_credit(&self, posting: &SalePosting, turn: &Turn<'_>) -> RuleResult<CreditRequest> {
        let (kind, is_rest) = (posting.kind.word(), posting.kind == PostingKind::Rest);
        let mut refunds = self.report.list_refunds().iter().filter(|_| posting.kind == PostingKind::Refund);
        let refund = refunds.find(|refund| refund.id.trim() == posting.fact);
        let reason = match refund.and_then(|refund| refund.reason.clone()) {
            Some(reason) => reason,
            None => given::describe_credit(turn, &kind.into(), &self.number)?,
        };
        let goods = if is_rest {
            &require(self.books.list_invoices().find(|invoice| invoice.id == posting.id), "books")?.lines
        } else {
            &posting.goods
        };
        let to_money = |amount| Funds(posting.amount.with_amount(amount));
        let to_part = |line: &SaleLine| TaxPart {
            tax_rate: line.group.rate,
            net: to_money(line.amount.net),
            tax: to_money(line.amount.tax),
            shipping: (line.group.kind == LineKind::Shipping).then_some(true),
            booking: None,
        };
        let to_goods = |line: &SaleLine| CreditedGoods {
            sku: line.sku.clone(),
            quantity: line.quantity,
            net: to_money(line.amount.net),
        };
        let payment = refund
            .and_then(|refund| refund.payment.as_ref())
            .filter(|_| self.books.list_invoices().count() == 1);
        Ok(CreditRequest {
            fact: Some(format!("{kind}/{}", posting.key).into()),
            amount: (!is_rest).then(|| Funds(posting.amount.round())),
            parts: Some(posting.lines.iter().map(to_part).collect()),
            goods: Some(goods.iter().filter(|line| !line.sku.is_empty()).map(to_goods).collect()),
            refunded: refund.is_some_and(|refund| refund.by_bank != Some(true)),
            payment: payment.map(|id| given::name_payment(turn, &to_key(id))).transpose()?,
            ..CreditRequest::new(posting.day, reason)
        })
    }

    // ---- summaries ----

    /// Adds the plan's postings to the summaries of their days. An invoice gets its summary's key as its number.
    pub(super) fn add_to_summaries(&mut self, turn: &mut OrderTurn<'_, '_>) -> RuleResult<()> {
        let (shop, first) = (given::shop(turn)?, self.plan.get_posting()?.clone());
        let name_summary = |day: Date, currency: &str| Text::from(format!("{day}-{shop}-{currency}"));
        if first.kind == PostingKind::Invoice {
            self.plan.name_document(&first.reference, &name_summary(first.day, first.amount.currency()));
        }
        let shares =
            self.list_facts(turn)?.summarize(turn.edition(), self.books.as_planned(), &self.plan.postings);
        let (currency, country) = (Text::from(self.total.currency()), given::find_country(turn, &self.sale)?);
        let mut days = Vec::new();
        for share in shares.map_err(RuleError)? {
            let day = ShareOfDay::decode(&share)?;
            let key = name_summary(day.date, &currency);
            if !self.summaries.contains(&key) {
                self.summaries.push(key.clone());
            }
            let (shop, currency, country, number) =
                (shop.clone(), currency.clone(), country.clone(), self.number.clone());
            turn.call(&OrderCall::AddToSummary { key, share, shop, currency, country, number });
            days.push(day);
        }
        days.into_iter().try_for_each(|day| self.note_summed_money(day, &first.key, turn))
    }

    /// The provider reports the same money, and must find it booked. The increase of a payment has another `key`, and no such report.
    fn note_summed_money(&self, day: ShareOfDay, key: &str, turn: &mut Turn<'_>) -> RuleResult<()> {
        for SharedMoney { payment, provider, amount } in day.money {
            if amount.is_negative() {
                turn.call(&OrderCall::NoteRefund(
                    to_key(&payment),
                    BookedRefund { amount: -&amount, by_bank: false },
                ));
            } else if amount.is_positive() && payment == key {
                let letter = ReceivedPayment {
                    provider,
                    booked_in: Some(turn.id()),
                    ..self.report_money(day.date, amount, turn)?
                };
                turn.call(&OrderCall::NotePayment(to_key(&payment), letter));
            }
        }
        Ok(())
    }
}
