//! A debit on the bank statement that may be a refund which an invoice waits for. It is offered to the invoices that it names, and then
//! to those of the payment that it resembles. If none takes it, it is a payment that went back.

use super::PaymentStatus::{Settling, Withdrawn};
use super::calls::PaymentCall;
use super::names::name_invoice;
use super::{Payment, drop_first, given};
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

    pub(super) fn offer_debit(&self) -> Next<super::PaymentStatus> {
        Next::Enter(if self.creditors.is_empty() { Withdrawn } else { Settling })
    }

    pub(super) fn build_debit(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        let debit = BankDebit { debit: turn.id(), amount: -&self.amount, date: self.date };
        Ok(PaymentCall::OfferDebit(require(self.creditors.first(), "creditors")?.clone(), debit))
    }

    pub(super) fn skip_creditor(&mut self) -> Next<super::PaymentStatus> {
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
            None => PaymentCall::DeclineDebit(debit.debit, TakenDebit { is_taken: false }),
        });
        Ok(Next::Stay)
    }
}
