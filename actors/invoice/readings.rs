//! Reads the invoice in the ERP.

use super::Invoice;
use super::InvoiceStatus::{self, New, Reading, Settled};
use super::messages::InvoiceCall;
use crate::commerce::{ErpInvoice, InvoiceStanding};
use crate::rules::{Kept, Next, RuleResult, Text, Turn, require};

impl Invoice {
    /// Takes the ERP's report of a change. The first one after its order has paid the invoice is only that payment.
    pub(super) fn note_change(
        &mut self,
        status: InvoiceStatus,
        id: Text,
        is_paid: bool,
    ) -> Next<InvoiceStatus> {
        if self.is_other(&id) {
            return Next::Stay;
        }
        if status == Settled && self.unconfirmed && is_paid {
            self.unconfirmed = false;
            return Next::Stay;
        }
        if !status.rests() {
            self.stale = true;
            return Next::Stay;
        }
        self.id = Some(id);
        Next::Enter(self.read_again())
    }

    pub(super) fn read_again(&mut self) -> InvoiceStatus {
        (self.stale, self.unconfirmed, self.fresh_until) = (false, false, None);
        Reading
    }

    /// Names the booking that comes next, so that the ERP can say if it has it already.
    pub(super) fn build_reading(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let reference = match (&self.offer, &self.wanted) {
            (Some(offer), _) => Some(offer.reference.clone()),
            (None, Some(_)) => Some(self.name_credit_note(turn)?),
            (None, None) => None,
        };
        Ok(InvoiceCall::Read {
            id: self.id()?,
            reference,
            amount: self.offer.as_ref().map(|offer| offer.amount.clone()),
            expected: self.erp.as_ref().map(|_| self.find_open_by_us()).transpose()?,
        })
    }

    pub(super) fn take_reading(
        &mut self,
        erp: Kept<ErpInvoice>,
        turn: &mut Turn<'_>,
    ) -> RuleResult<InvoiceStatus> {
        self.number = Some(erp.number.clone());
        self.customer = erp.customer.clone().or_else(|| self.customer.take());
        self.open = Some(erp.open.clone());
        self.back.get_or_insert_with(|| erp.open.zero());
        self.standing = Some(self.judge_standing(&erp)?);
        self.erp = Some(erp);
        self.choose_next(turn)
    }

    /// Counts the invoice as cancelled. One that was never read begins anew, since another may still get its number.
    pub(super) fn take_deletion(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        (self.standing, self.wanted, self.stale) = (Some(InvoiceStanding::Cancelled), None, false);
        if let Some(erp) = &mut self.erp {
            erp.edit(|erp| erp.cancelled = true);
            self.open = Some(erp.open.zero());
            return self.choose_next(turn);
        }
        self.answer_offer(None, require(self.trouble.clone(), "trouble")?, turn);
        self.tell_order(turn)?;
        (self.order, self.told, self.collect, self.release) = (None, InvoiceStanding::Open, false, None);
        (self.payments, self.offered_by) = (Vec::new(), Vec::new());
        Ok(New)
    }
}
