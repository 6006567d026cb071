//! A debit on the bank statement that may be a refund which an invoice waits for. It is offered to the invoices that it names, and then
//! to those of the payment that it resembles. If none takes it, it is a payment that went back, and a person can have that
//! payment taken off its invoices.

use super::PaymentStatus::{self, Applied, Returning, Settling, Withdrawn};
use super::calls::PaymentCall;
use super::given::{self, PaymentTrouble};
use super::names::name_invoice;
use super::{Payment, drop_first};
use crate::commerce::{BankDebit, TakenDebit};
use crate::rules::{Next, RuleResult, Ruled, Text, Turn, require};

/// Maximum number of invoices that a debit is offered to. Each word with digits may be a number.
const CREDITORS_MAX: usize = 5;

impl Payment {
    pub(super) fn list_creditors(&self, turn: &Turn<'_>) -> RuleResult<Vec<Text>> {
        let prefix = given::invoice_prefix(turn)?;
        let named = self.invoices.iter().take(CREDITORS_MAX).map(|number| Ok(name_invoice(&prefix, number)));
        named.chain(self.taken_back.iter().map(|key| given::name_payment(turn, key))).collect()
    }

    pub(super) fn offer_debit(&self) -> Next<PaymentStatus> {
        Next::Enter(if self.creditors.is_empty() { Withdrawn } else { Settling })
    }

    pub(super) fn build_debit(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        Ok(PaymentCall::OfferDebit(
            require(self.creditors.first(), "creditors")?.clone(),
            self.to_debit(turn),
        ))
    }

    fn to_debit(&self, turn: &Turn<'_>) -> BankDebit {
        BankDebit { debit: turn.id(), amount: -&self.amount, date: self.date }
    }

    pub(super) fn skip_creditor(&mut self) -> Next<PaymentStatus> {
        drop_first(&mut self.creditors);
        self.offer_debit()
    }

    pub(super) fn take_debit_answer(&mut self, answer: &TakenDebit, turn: &mut Turn<'_>) -> Ruled<Self> {
        if !answer.is_taken {
            return Ok(self.skip_creditor());
        }
        self.note_asked(require(turn.sender(), "sender")?);
        self.creditors.clear();
        self.clear_rest();
        self.advance(turn)
    }

    /// Passes another line's debit on to the invoice that this payment has paid.
    pub(super) fn pass_debit(&self, debit: BankDebit, turn: &mut Turn<'_>) -> Ruled<Self> {
        let prefix = given::invoice_prefix(turn)?;
        // A refund that a person has confirmed is no longer among the applied money.
        let invoice = self.applied.keys().chain(&self.asked).find(|id| id.starts_with(&*prefix));
        turn.call(&match invoice {
            Some(invoice) => PaymentCall::PassDebit(invoice.clone(), debit),
            None => PaymentCall::AnswerDebit(debit.debit, TakenDebit { is_taken: false }),
        });
        Ok(Next::Stay)
    }

    pub(super) fn begin_return(&self) -> Next<PaymentStatus> {
        if self.taken_back.is_some() { Next::Enter(Returning) } else { Next::Guarded }
    }

    pub(super) fn build_return(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        let payment = given::name_payment(turn, require(self.taken_back.as_ref(), "taken_back")?)?;
        Ok(PaymentCall::AskReturn(payment, self.to_debit(turn)))
    }

    pub(super) fn refuse_return(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        self.explain(PaymentTrouble::NotReturned, "", turn)?;
        Ok(Next::Enter(Withdrawn))
    }

    /// Begins to take this payment off its invoices, if the debit is all of it and they have all of it.
    pub(super) fn take_return(
        &mut self,
        status: PaymentStatus,
        debit: BankDebit,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self> {
        // The invoice may have an equal payment. One that has passed the debit here is not asked again.
        let prefix = given::invoice_prefix(turn)?;
        let is_first = self.applied.is_empty() && turn.sender().as_ref() == Some(&debit.debit);
        if let Some(invoice) = self.asked.iter().find(|id| is_first && id.starts_with(&*prefix)) {
            turn.call(&PaymentCall::PassReturn(invoice.clone(), debit));
            return Ok(Next::Stay);
        }
        let is_whole = debit.amount == self.amount && self.on_account.is_zero() && self.by_hand.is_zero();
        if status != Applied || !self.is_transfer() || !is_whole || !self.can_unapply() {
            turn.call(&PaymentCall::AnswerDebit(debit.debit, TakenDebit { is_taken: false }));
            return Ok(Next::Stay);
        }
        (self.releasing, self.returned) = (self.applied.keys().cloned().collect(), Some(debit));
        self.advance(turn)
    }

    /// Tells the debit how its return has ended, once all invoices were asked.
    pub(super) fn end_return(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        if let Some(BankDebit { debit, .. }) = self.returned.take_if(|_| self.releasing.is_empty()) {
            turn.call(&PaymentCall::AnswerDebit(debit, TakenDebit { is_taken: self.applied.is_empty() }));
        }
        self.advance(turn)
    }
}
