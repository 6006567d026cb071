//! Books the payments of an invoice, and takes them back when a person unapplies one or the bank returns it.

use jiff::civil::Date;

use super::InvoiceStatus::{self, NotReversed, Paying, Reversing};
use super::messages::InvoiceCall;
use super::{Invoice, given};
use crate::commerce::{
    BankDebit, BookedPayment, ErpInvoice, InvoiceMatch, PaymentChannel, PaymentOffer, PaymentToBook,
    ReleaseRequest, ReleasedPayment, TakenDebit, TakenPayment,
};
use crate::rules::{Data, Funds, Next, RuleResult, Ruled, Text, Turn, require};

/// The money that a payment offers, until the invoice has answered.
#[derive(Debug, Data)]
pub(super) struct OfferedPayment {
    /// The id of the payment's record.
    pub(super) payment: Text,
    pub(super) reference: Text,
    channel: PaymentChannel,
    account: Option<Text>,
    provider: Option<Text>,
    pub(super) date: Date,
    pub(super) amount: Funds,
    text: Text,
}

/// A payment that is unapplied or returned. It gets back only what the ERP has taken off the invoice.
#[derive(Debug, Data)]
pub(super) struct PaymentRelease {
    payment: Text,
    amount: Funds,
    /// The part that is reversed.
    done: Funds,
    returned: Option<BankDebit>,
}

/// Answers a payment that is meant for another invoice with the same number.
pub(super) fn decline_other_invoice(turn: &mut Turn<'_>) -> Ruled<Invoice> {
    let why = given::describe_duplicate(turn)?;
    let answer = TakenPayment { amount: None, customer_id: None, why, instead: None };
    let payment = require(turn.sender(), "offer.payment")?;
    turn.call(&InvoiceCall::DeclinePayment(payment, answer));
    Ok(Next::Stay)
}

impl Invoice {
    pub(super) fn offer(&self) -> RuleResult<&OfferedPayment> {
        require(self.offer.as_ref(), "offer")
    }

    pub(super) fn note_offer(
        &mut self,
        offer: PaymentOffer,
        turn: &mut Turn<'_>,
    ) -> RuleResult<InvoiceStatus> {
        let PaymentOffer { id, reference, channel, account, provider, date, amount, text } = offer;
        let payment = require(turn.sender(), "offer.payment")?;
        if !self.offered_by.contains(&payment) {
            self.offered_by.push(payment.clone());
        }
        self.id = Some(id);
        self.offer =
            Some(OfferedPayment { payment, reference, channel, account, provider, date, amount, text });
        if self.fresh_until.is_some_and(|until| turn.now() < until) {
            return self.choose_next(turn);
        }
        Ok(self.read_again())
    }

    /// Takes of an offer what is open, or what the ERP has under its reference since before a restore. `None` if nothing is to be booked.
    pub(super) fn serve_offer(&mut self, turn: &mut Turn<'_>) -> RuleResult<Option<InvoiceStatus>> {
        let Some(offered) = self.offer.as_ref().map(|offer| offer.amount.clone()) else { return Ok(None) };
        let most = self.find_payable()?;
        if offered.currency() == most.currency() && offered.is_positive() && most.is_positive() {
            self.taken = Some(offered.least(most)?);
            return Ok(Some(Paying));
        }
        if let Some(status) = self.begin_recovery(&offered, turn)? {
            return Ok(Some(status));
        }
        self.answer_offer(Some(offered.zero()), self.describe_rest(turn)?, turn);
        Ok(None)
    }

    pub(super) fn find_payable(&self) -> RuleResult<&Funds> {
        Ok(self.erp()?.booked.as_ref().unwrap_or(self.open()?))
    }

    pub(super) fn build_payment(&self) -> RuleResult<InvoiceCall> {
        let offer = self.offer()?;
        Ok(InvoiceCall::BookPayment(PaymentToBook {
            reference: offer.reference.clone(),
            customer_id: self.erp()?.customer_id.clone(),
            invoice_id: Some(self.id()?),
            account: offer.channel.choose_account(offer.account.as_ref()),
            provider: offer.provider.clone(),
            date: offer.date,
            amount: require(self.taken.clone(), "taken")?,
            text: offer.text.clone(),
            hint: None,
        }))
    }

    pub(super) fn finish_payment(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        let (offer, taken) = (self.offer()?, require(self.taken.clone(), "taken")?);
        self.payments.push(BookedPayment {
            payment: offer.payment.clone(),
            channel: offer.channel.clone(),
            amount: taken.clone(),
            reference: offer.reference.clone(),
            date: offer.date,
            account: offer.account.clone(),
            provider: offer.provider.clone(),
        });
        self.answer_offer(Some(taken), self.describe_rest(turn)?, turn);
        Ok(self.read_again())
    }

    /// Hands back an offer that the ERP has refused.
    pub(super) fn leave_unapplied(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        self.answer_offer(Some(self.offer()?.amount.zero()), require(self.trouble.clone(), "trouble")?, turn);
        self.choose_next(turn)
    }

    fn describe_rest(&self, turn: &Turn<'_>) -> RuleResult<Text> {
        given::describe_rest(turn, &self.erp()?.number, self.standing()?, self.open()?, &self.offer()?.amount)
    }

    /// Tells the payment what was taken of its offer, which ends the offer.
    pub(super) fn answer_offer(&mut self, amount: Option<Funds>, why: Text, turn: &mut Turn<'_>) {
        let customer_id = self.erp.as_ref().map(|erp| erp.customer_id.clone());
        self.end_offer(TakenPayment { amount, customer_id, why, instead: None }, turn);
    }

    /// Tells the payment to pay a further invoice.
    pub(super) fn redirect_offer(&mut self, further: InvoiceMatch, turn: &mut Turn<'_>) {
        let answer =
            TakenPayment { amount: None, customer_id: None, why: Text::default(), instead: Some(further) };
        self.end_offer(answer, turn);
    }

    fn end_offer(&mut self, answer: TakenPayment, turn: &mut Turn<'_>) {
        let Some(offer) = self.offer.take() else { return };
        self.has_leftover = false;
        turn.call(&InvoiceCall::AnswerPayment(offer.payment, answer));
    }

    /// Passes a return on to the newest transfer of its amount. The one that it resembled is returned already, or has found the invoice paid.
    pub(super) fn pass_return(&self, debit: BankDebit, turn: &mut Turn<'_>) -> Next<InvoiceStatus> {
        let fits = |one: &&BookedPayment| {
            one.channel == PaymentChannel::TRANSFER && one.amount == debit.amount && one.date <= debit.date
        };
        turn.call(&match self.payments.iter().rfind(fits) {
            Some(other) => InvoiceCall::PassReturn(other.payment.clone(), debit),
            None => InvoiceCall::AnswerDebit(debit.debit, TakenDebit { is_taken: false }),
        });
        Next::Stay
    }

    pub(super) fn note_release(
        &mut self,
        request: ReleaseRequest,
        turn: &Turn<'_>,
    ) -> RuleResult<InvoiceStatus> {
        let ReleaseRequest { amount, returned } = request;
        let payment = require(turn.sender(), "release.payment")?;
        self.release = Some(PaymentRelease { payment, done: amount.zero(), amount, returned });
        Ok(self.read_again())
    }

    /// Reverses the bookings of a payment that is unapplied, one at a time. `None` if nothing is left to reverse, or may be.
    pub(super) fn serve_release(&mut self, turn: &mut Turn<'_>) -> RuleResult<Option<InvoiceStatus>> {
        let Some(release) = &self.release else { return Ok(None) };
        let can_undo = if release.returned.is_some() { given::can_book_return } else { given::can_reverse };
        let why = if release.done == release.amount {
            Text::default()
        } else if self.is_bound(release)? {
            given::describe_bound_payment(turn)?
        } else if can_undo(turn)? {
            return Ok(Some(Reversing));
        } else {
            return Ok(Some(self.hold(NotReversed, given::describe_no_reversal(turn)?)));
        };
        self.answer_release(why, turn);
        Ok(None)
    }

    /// Returns true if a refund, a credit note or a cancellation has claimed the money.
    fn is_bound(&self, release: &PaymentRelease) -> RuleResult<bool> {
        let own = self.sum_payments(|one| one.payment == release.payment)?;
        Ok(own != release.amount.minus(&release.done)?
            || self.sum_payments(|_| true)?.compare(&self.find_creditable(self.erp()?)?)?.is_gt())
    }

    /// Returns the newest booking of the payment that is being unapplied.
    pub(super) fn find_next_reversal(&self) -> RuleResult<&BookedPayment> {
        let release = require(self.release.as_ref(), "release")?;
        require(self.payments.iter().rfind(|one| one.payment == release.payment), "payments")
    }

    /// A return has the key of its line on the statement, and the count of the booking that it takes back.
    pub(super) fn build_reversal(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let BookedPayment { reference, date, amount, .. } = self.find_next_reversal()?.clone();
        let Some(debit) = self.release.as_ref().and_then(|release| release.returned.as_ref()) else {
            return Ok(InvoiceCall::ReversePayment { reference, invoice_id: self.id()?, date, amount });
        };
        let key = debit.debit.split_once('/').map_or("", |(_, key)| key);
        let count = reference.rsplit('-').next().unwrap_or_default();
        Ok(InvoiceCall::BookReturn {
            reference: format!("{}{key}-{count}", given::prefix(turn)?).into(),
            payment: reference,
            invoice_id: self.id()?,
            customer_id: self.erp()?.customer_id.clone(),
            date: debit.date,
            amount,
        })
    }

    /// Believes a person's reversal once the ERP shows it. It may also have been made before the payment was unapplied here.
    pub(super) fn check_reversal(&mut self, erp: &ErpInvoice, turn: &Turn<'_>) -> RuleResult<InvoiceStatus> {
        let unpaid = self.find_creditable(erp)?.minus(&self.sum_payments(|_| true)?)?;
        let expected = self.open()?.least(&unpaid)?.plus(&self.find_next_reversal()?.amount)?;
        if erp.open.compare(&expected)?.is_ge() {
            return self.finish_reversal();
        }
        Ok(self.hold(NotReversed, given::describe_missing_reversal(turn, &erp.open)?))
    }

    pub(super) fn finish_reversal(&mut self) -> RuleResult<InvoiceStatus> {
        let reversed = self.find_next_reversal()?.clone();
        let release = require(self.release.as_mut(), "release")?;
        release.done = release.done.plus(&reversed.amount)?;
        self.payments.retain(|one| one.reference != reversed.reference);
        Ok(self.read_again())
    }

    /// Gives up a reversal. The invoice is read again, because the person may have changed it in the ERP.
    pub(super) fn leave_applied(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        self.stale = true;
        self.answer_release(Text::default(), turn);
        self.choose_next(turn)
    }

    fn answer_release(&mut self, why: Text, turn: &mut Turn<'_>) {
        let Some(PaymentRelease { payment, done, .. }) = self.release.take() else { return };
        turn.call(&InvoiceCall::AnswerRelease(payment, ReleasedPayment { amount: done, why }));
    }
}
