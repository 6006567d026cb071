//! Writes the credit notes of an invoice: for a refund, an edit or a cancellation, on a person's word, and for a transfer that falls short.

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::hash::Hash;

use super::InvoiceStatus::{self, CreditRefused, Crediting, Miscredited, OtherInvoice};
use super::given::{self, LineCredit};
use super::messages::{CreditCommand, DecisionNews, InvoiceCall, InvoiceCorrection, WrittenCreditNote};
use super::refunds::choose_refund;
use super::{Invoice, parts};
use crate::commerce::{
    BookedPayment, CashDiscount, CreditPurpose, CreditRequest, DecidedBooking, DecidedKind, PaymentChannel,
    TaxPart,
};
use crate::rules::{Data, Funds, Next, RuleResult, Ruled, Text, Turn, require};

/// The number of digits of a fact's hash in a reference.
pub(super) const MARK_DIGITS: usize = 8;

/// The fact for which the newest credit notes and refunds are booked.
#[derive(Debug, Data)]
pub(super) struct FactMark {
    /// The beginning of its hash.
    text: Text,
    /// The number of its first booking.
    from: i64,
}

// ---- requests ----

impl Invoice {
    /// Notes what an order or a payment asks for. While the customer is owed money, another credit note waits.
    pub(super) fn note_due_credit(&mut self, request: CreditRequest, turn: &Turn<'_>) -> Ruled<Self> {
        if request.keeps.is_none() && turn.sender() != self.order {
            return Ok(Next::Enter(OtherInvoice));
        }
        if !request.refunded && !self.back()?.is_zero() {
            return Ok(Next::Guarded);
        }
        let fact = request.fact.clone();
        Ok(Next::Enter(self.want(request, fact.as_deref())))
    }

    /// Notes a person's credit note. An amount that cannot be meant is refused, not adjusted: it may be a slip of the decimal point.
    pub(super) fn note_credit(&mut self, command: CreditCommand, turn: &Turn<'_>) -> Ruled<Self> {
        let left = self.find_creditable(self.erp()?)?;
        let (amount, parts, goods) = match (command.amount, command.line, command.quantity) {
            (amount, None, None) => (left.with(amount.unwrap_or(left.amount)), None, None),
            (None, Some(line), Some(quantity)) => match self.take_off_line(line, quantity, turn)? {
                Some(LineCredit { amount, parts, goods }) => (amount, Some(parts), goods),
                None => return Ok(Next::Guarded),
            },
            (Some(_), Some(_), Some(_)) | (_, Some(_), None) | (_, None, Some(_)) => {
                return Ok(Next::Guarded);
            }
        };
        if !self.back()?.is_zero() || !amount.is_positive() || amount.compare(&left)?.is_gt() {
            return Ok(Next::Guarded);
        }
        let reason = command.reason.map_or_else(|| given::name_credit(turn), Ok)?;
        let (amount, all) = (Some(Funds(amount.exact()?)), CreditRequest::new(given::today(turn)?, reason));
        self.dispute = None;
        let request = CreditRequest { amount, parts, goods, by_person: true, ..all };
        Ok(Next::Enter(self.want(request, Some(&turn.message_id()))))
    }

    /// Counts a quantity of a line as credited, and returns its figures; `None` if the line has not that much left.
    fn take_off_line(
        &mut self,
        line: Text,
        quantity: Decimal,
        turn: &Turn<'_>,
    ) -> RuleResult<Option<LineCredit>> {
        let place = line.parse::<usize>().ok().and_then(|place| place.checked_sub(1));
        let sold = place.and_then(|place| Some(self.lines.as_ref()?.get(place)?.quantity));
        let credited = quantity.checked_add(self.lines_credited.get(&line).copied().unwrap_or_default());
        let Some(credited) = credited.filter(|credited| quantity > Decimal::ZERO && Some(*credited) <= sold)
        else {
            return Ok(None);
        };
        let figures = given::price_line(turn, self, &line, quantity)?;
        self.lines_credited.insert(line, credited);
        Ok(figures)
    }

    pub(super) fn note_write_off(&mut self, reason: &Text, turn: &Turn<'_>) -> Ruled<Self> {
        if !self.back()?.is_zero() || !self.open()?.is_positive() {
            return Ok(Next::Guarded);
        }
        let all = CreditRequest::new(given::today(turn)?, given::name_write_off(turn, reason)?);
        let request = CreditRequest { purpose: Some(CreditPurpose::WriteOff), ..all };
        Ok(Next::Enter(self.want(request, Some(&turn.message_id()))))
    }

    /// Returns the last payment if it is a transfer that has left a rest, about which nothing is decided.
    pub(super) fn find_short_payment(&self) -> RuleResult<Option<&BookedPayment>> {
        let has_rest = self.open()?.is_positive() && self.back()?.is_zero();
        Ok(self.payments.last().filter(|last| {
            has_rest
                && last.channel == PaymentChannel::TRANSFER
                && self.judged.as_ref() != Some(&last.reference)
        }))
    }

    /// Credits the rest that a transfer has left, if the terms allow that without a person.
    pub(super) fn grant_allowance(&mut self, turn: &Turn<'_>) -> RuleResult<Option<InvoiceStatus>> {
        let Some(payment) = self.find_short_payment()? else { return Ok(None) };
        let Some(reason) = self.name_allowance(payment, turn)? else { return Ok(None) };
        let request = CreditRequest {
            amount: self.open.clone(),
            confirmed: true,
            purpose: Some(CreditPurpose::Discount),
            ..CreditRequest::new(payment.date, reason)
        };
        let reference = payment.reference.clone();
        let status = self.want(request, Some(&reference));
        self.judged = Some(reference);
        Ok(Some(status))
    }

    /// Returns the reason for which the rest may be credited. A payer may round a discount by a cent.
    fn name_allowance(&self, payment: &BookedPayment, turn: &Turn<'_>) -> RuleResult<Option<Text>> {
        let open = self.open()?;
        let cent = Decimal::new(1, open.decimals());
        let discount = self.find_discount(turn)?.filter(|discount| payment.date <= discount.until);
        let excess = discount.map(|discount| open.minus(&discount.amount)).transpose()?;
        let excess = excess.map(|excess| excess.amount).filter(|excess| *excess <= cent);
        let is_whole_discount = excess.is_some_and(|excess| excess >= -cent);
        let covers = |most: &Funds| most.currency() == open.currency() && open.amount <= most.amount;
        if !is_whole_discount && given::small_amounts(turn)?.iter().any(covers) {
            return given::name_small_difference(turn).map(Some);
        }
        excess.map(|_| given::name_discount(turn)).transpose()
    }

    /// Returns the invoice's own terms, or else those of the company.
    fn find_discount(&self, turn: &Turn<'_>) -> RuleResult<Option<CashDiscount>> {
        let erp = self.erp()?;
        let (None, Some(issued_on)) = (&erp.discount, self.issued_on) else {
            return Ok(erp.discount.clone());
        };
        let percent = given::discount_percent(turn)?;
        if percent <= Decimal::ZERO {
            return Ok(None);
        }
        let amount = parts::scale(&erp.total, percent, Decimal::ONE_HUNDRED)?;
        Ok(Some(CashDiscount { until: given::last_discount_day(turn, issued_on)?, amount }))
    }

    fn want(&mut self, request: CreditRequest, fact: Option<&str>) -> InvoiceStatus {
        self.bookings = self.bookings.saturating_add(1);
        self.mark = fact.map(|fact| FactMark {
            text: Hash::of(fact.as_bytes()).to_string().chars().take(MARK_DIGITS).collect(),
            from: self.bookings,
        });
        self.wanted = Some(request);
        self.read_again()
    }

    /// Returns the reference of a credit note (`C`) or a refund (`R`). It is made of its fact, so that after a restore the same refund
    /// finds its booking, and a new one does not. Only orders of release 0.3 name no fact, and get a plain count.
    pub(super) fn name_booking(&self, kind: char, turn: &Turn<'_>) -> RuleResult<Text> {
        let (mark, count) = match &self.mark {
            Some(mark) => (mark.text.as_str(), self.bookings.saturating_sub(mark.from).saturating_add(1)),
            None => ("", self.bookings),
        };
        Ok(format!("{}{}-{kind}{mark}{count}", given::prefix(turn)?, turn.key()).into())
    }

    pub(super) fn name_credit_note(&self, turn: &Turn<'_>) -> RuleResult<Text> {
        self.name_booking('C', turn)
    }
}

// ---- bookings ----

impl Invoice {
    fn request(&self) -> RuleResult<&CreditRequest> {
        require(self.wanted.as_ref(), "wanted")
    }

    fn credit(&self) -> RuleResult<&Funds> {
        require(self.credit.as_ref(), "credit")
    }

    fn credit_parts(&self) -> RuleResult<&[TaxPart]> {
        require(self.credit_parts.as_deref(), "credit_parts")
    }

    /// Takes the next step of a request. Money that has gone back is set against what the customer is owed, and the rest of it gets a
    /// credit note first.
    pub(super) fn serve_credit(&mut self, turn: &Turn<'_>) -> RuleResult<InvoiceStatus> {
        self.set_off_foreseen()?;
        let credit = self.find_uncredited()?;
        if credit.is_zero() {
            return Ok(self.finish_credit());
        }
        self.credit = Some(credit.clone());
        if let Some(trouble) = self.find_credit_trouble(&credit, turn)? {
            return Ok(self.hold(CreditRefused, trouble));
        }
        let (erp, wanted) = (self.erp()?, self.request()?);
        if self.back()?.is_positive() {
            let owed = credit.least(self.back()?)?;
            self.refund = Some(choose_refund(&self.payments, &owed, wanted.payment.as_ref())?);
            return self.begin_refund_booking(turn);
        }
        let left = parts::list_left(&erp.parts, &self.credited)?;
        let parts = parts::divide_credit(left, &credit, wanted.parts.as_deref().unwrap_or_default())?;
        let applied = if wanted.refunded {
            credit.zero()
        } else {
            credit.least(&self.open()?.plus_all(&erp.applied)?)?
        };
        (self.credit_parts, self.applied) = (Some(parts), Some(applied));
        Ok(Crediting)
    }

    /// Takes off a shop's refund what was booked on the provider's word before.
    fn set_off_foreseen(&mut self) -> RuleResult<()> {
        let wanted = self.request()?;
        let (Some(amount), Some(foreseen)) = (&wanted.amount, &self.foreseen) else { return Ok(()) };
        if !wanted.refunded || amount.is_zero() || !foreseen.is_positive() {
            return Ok(());
        }
        let booked = amount.least(foreseen)?;
        self.foreseen = Some(foreseen.minus(&booked)?);
        self.reduce_wanted(&booked)
    }

    /// Takes an amount off the request. Its goods then no longer fit it.
    pub(super) fn reduce_wanted(&mut self, booked: &Funds) -> RuleResult<()> {
        if let Some(CreditRequest { amount: Some(amount), goods, .. }) = &mut self.wanted {
            (*amount, *goods) = (amount.minus(booked)?, Some(Vec::new()));
        }
        Ok(())
    }

    /// Returns what is still to be credited. A payment says how much of it the invoice keeps, so that a refund that is booked meanwhile counts.
    fn find_uncredited(&self) -> RuleResult<Funds> {
        let wanted = self.request()?;
        let Some(keeps) = &wanted.keeps else {
            return Ok(wanted.amount.as_ref().unwrap_or(self.open()?).clone());
        };
        let payment = require(wanted.payment.as_ref(), "wanted.payment")?;
        Ok(self.sum_payments(|one| one.payment == *payment)?.minus(keeps)?.greatest(&keeps.zero())?)
    }

    /// Says why `credit` needs a person.
    fn find_credit_trouble(&self, credit: &Funds, turn: &Turn<'_>) -> RuleResult<Option<Text>> {
        let (erp, wanted, open) = (self.erp()?, self.request()?, self.open()?);
        if credit.currency() != open.currency() {
            return given::describe_other_currency(turn, open).map(Some);
        }
        if credit.is_negative() {
            return given::describe_negative_credit(turn).map(Some);
        }
        let paid = self.sum_payments(|one| match &wanted.payment {
            Some(payment) => one.payment == *payment,
            None => one.channel != PaymentChannel::TRANSFER,
        })?;
        if wanted.refunded && credit.compare(&paid)?.is_gt() {
            return given::describe_unpaid_refund(turn, &paid).map(Some);
        }
        // The ERP has it under its reference, so it is only taken over.
        if erp.booked.as_ref() == Some(credit) {
            return Ok(None);
        }
        // A refund of what the customer is owed needs no further credit note.
        let left = self.find_creditable(erp)?;
        if credit.minus(self.back()?)?.compare(&left)?.is_gt() {
            return given::describe_excess_credit(turn, &left).map(Some);
        }
        self.find_doubt(credit, turn)
    }

    /// Says why a new credit note that a system has asked for may be wrong.
    fn find_doubt(&self, credit: &Funds, turn: &Turn<'_>) -> RuleResult<Option<Text>> {
        let (erp, wanted) = (self.erp()?, self.request()?);
        let is_stated = !wanted.by_person && (wanted.amount.is_some() || wanted.keeps.is_some());
        if !is_stated || wanted.confirmed || !self.back()?.is_zero() {
            return Ok(None);
        }
        if credit.zero().plus_all(&erp.credited)?.compare(&parts::add_up(&self.credited, credit)?)?.is_gt() {
            return given::describe_credit_in_erp(turn).map(Some);
        }
        let left = parts::list_left(&erp.parts, &self.credited)?;
        let lacks_rates = parts::lacks_rates(&left, credit, wanted.parts.as_deref().unwrap_or_default())?;
        lacks_rates.then(|| given::describe_lacking_rates(turn)).transpose()
    }

    pub(super) fn confirm_credit(&mut self) -> RuleResult<InvoiceStatus> {
        require(self.wanted.as_mut(), "wanted")?.confirmed = true;
        Ok(self.read_again())
    }

    pub(super) fn build_credit_note(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let (erp, wanted, credit) = (self.erp()?, self.request()?, self.credit()?);
        let is_whole = wanted.amount.as_ref().unwrap_or(&erp.total) == credit;
        let select_goods = |is_cut: bool| {
            let all = wanted.goods.as_ref().filter(|_| is_whole)?;
            Some(all.iter().filter(|one| one.quantity.is_zero() == is_cut).cloned().collect::<Vec<_>>())
        };
        Ok(InvoiceCall::WriteCredit(InvoiceCorrection {
            reference: self.name_credit_note(turn)?,
            invoice_id: self.id()?,
            customer_id: erp.customer_id.clone(),
            date: wanted.date,
            reason: wanted.reason.clone(),
            parts: self.credit_parts()?.to_vec(),
            total: credit.clone(),
            apply: Some(require(self.applied.clone(), "applied")?),
            goods: select_goods(false),
            price_cuts: select_goods(true).filter(|cuts| !cuts.is_empty()),
            purpose: wanted.purpose,
        }))
    }

    pub(super) fn record_credit_note(
        &mut self,
        note: &WrittenCreditNote,
        turn: &mut Turn<'_>,
    ) -> RuleResult<()> {
        let parts = require(self.credit_parts.as_deref(), "credit_parts")?;
        let kind = self.wanted.as_ref().and_then(|wanted| match wanted.purpose {
            Some(CreditPurpose::WriteOff) => Some(DecidedKind::WriteOff),
            Some(CreditPurpose::Discount) => Some(DecidedKind::Discount),
            None => (wanted.by_person || wanted.keeps.is_some()).then_some(DecidedKind::CreditNote),
        });
        if kind == Some(DecidedKind::WriteOff) {
            self.written_off = Some(self.credit()?.plus_all(&self.written_off)?);
            self.write_offs.extend_from_slice(parts);
        }
        self.credited.extend_from_slice(parts);
        if let Some(kind) = kind {
            let (reference, amount) = (self.name_credit_note(turn)?, self.credit()?.clone());
            let net = -&amount.zero().plus_all(parts.iter().map(|part| &part.net))?;
            self.note_decision(DecidedBooking { reference, amount, kind }, self.request()?.date, net, turn);
        }
        self.credit_note_id = Some(note.id.clone());
        Ok(())
    }

    /// Keeps a decided document for the tie-out, and tells the listener, which may have deferred that revenue.
    pub(super) fn note_decision(
        &mut self,
        decided: DecidedBooking,
        date: Date,
        net: Funds,
        turn: &mut Turn<'_>,
    ) {
        if let Some(listener) = self.listener.clone() {
            let news = DecisionNews { reference: decided.reference.clone(), kind: decided.kind, date, net };
            turn.call(&InvoiceCall::TellDecision(listener, news));
        }
        self.decided.push(decided);
    }

    /// Goes on only if the ERP has booked the total and the tax that it was given.
    pub(super) fn check_credit_note(
        &mut self,
        note: &WrittenCreditNote,
        turn: &mut Turn<'_>,
    ) -> RuleResult<InvoiceStatus> {
        self.record_credit_note(note, turn)?;
        let credit = self.credit()?;
        let tax = credit.zero().plus_all(self.credit_parts()?.iter().map(|part| &part.tax))?;
        if note.total == *credit && note.tax == tax { self.settle_credit_note(turn) } else { Ok(Miscredited) }
    }

    /// Tells the tax engine of a credit note, and pays back what it has not taken off the invoice.
    pub(super) fn settle_credit_note(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        self.back = Some(self.credit()?.minus(require(self.applied.as_ref(), "applied")?)?);
        self.refusal = None;
        if let Some(document) = self.tax_document.clone().filter(|document| !document.is_empty())
            && given::can_refund_tax(turn)?
        {
            turn.call(&InvoiceCall::RefundTax {
                reference: self.name_credit_note(turn)?,
                document,
                date: self.request()?.date,
                amount: self.credit()?.clone(),
                total: self.erp()?.total.clone(),
            });
        }
        self.continue_refunds(turn)
    }

    pub(super) fn finish_credit(&mut self) -> InvoiceStatus {
        self.wanted = None;
        self.read_again()
    }
}
