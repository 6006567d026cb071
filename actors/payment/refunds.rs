//! Money that goes back. The provider reports refunds and chargebacks, the invoices report what they have booked, and the two must agree.

use super::Payment;
use super::PaymentStatus::{AwaitingCredit, Uncovered};
use super::calls::PaymentCall;
use super::given;
use super::inputs::ReturnedMoney;
use crate::commerce::{BookedRefund, CreditRequest};
use crate::rules::{Next, RuleResult, Ruled, Text, Turn, require};

impl Payment {
    /// Works out how much of the rest is still there, and how much has gone back without a booking. Money that goes back before it was
    /// booked needs none.
    pub(super) fn count_refunds(&mut self) -> RuleResult<()> {
        let zero = self.amount.zero();
        let unexplained =
            zero.plus_all(self.returns.iter().map(|one| &one.amount))?.minus(&self.explained)?;
        self.loose = self.rest.minus(&unexplained.greatest(&zero)?)?.greatest(&zero)?;
        let uncovered = unexplained.minus(&self.rest.minus(&self.loose)?)?;
        self.uncovered = Some(uncovered).filter(|uncovered| !uncovered.is_zero());
        Ok(())
    }

    /// Returns true if a refund or a chargeback is counted already, or is known to have failed.
    pub(super) fn has_heard_of(&self, id: &Text) -> bool {
        self.revoked.contains(id) || self.returns.iter().any(|one| one.id == *id)
    }

    pub(super) fn add_refund(&mut self, refund: ReturnedMoney, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.returns.push(refund);
        self.advance(turn)
    }

    /// Notes that money has not gone back after all, also if its first report is still to come.
    pub(super) fn revoke_refund(&mut self, id: Text, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.returns.retain(|one| one.id != id);
        self.revoked.push(id);
        self.advance(turn)
    }

    pub(super) fn take_booked_refund(&mut self, booked: &BookedRefund, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.add_applied(&require(turn.sender(), "sender")?, &-&booked.amount)?;
        if booked.by_bank {
            self.transferred = Some(booked.amount.plus_all(&self.transferred)?);
            return Ok(Next::Stay);
        }
        self.explained = self.explained.plus(&booked.amount)?;
        self.advance(turn)
    }

    /// Asks the last invoice for a credit note. The request says what the invoice keeps, so that asking twice credits once.
    pub(super) fn ask_for_credit(&self, turn: &mut Turn<'_>) -> Ruled<Self> {
        let Some((invoice, applied)) = self.applied.last_key_value() else {
            return Ok(Next::Enter(Uncovered));
        };
        let (refund, uncovered) =
            (require(self.returns.last(), "returns")?, require(self.uncovered.as_ref(), "uncovered")?);
        let request = CreditRequest {
            payment: Some(turn.id()),
            keeps: Some(applied.minus(uncovered)?.greatest(&applied.zero())?),
            fact: Some(format!("{}/{}/{}", turn.key(), refund.id, self.explained).into()),
            refunded: true,
            ..CreditRequest::new(refund.date, given::describe_refund(turn)?)
        };
        turn.call(&PaymentCall::AskForCredit(invoice.clone(), request));
        Ok(Next::Enter(AwaitingCredit))
    }

    /// Takes a person's word that the books now agree with the provider.
    pub(super) fn explain_by_hand(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.explained = self.explained.plus_all(&self.uncovered)?;
        self.advance(turn)
    }
}
