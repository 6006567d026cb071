//! Money for an invoice that is written off. A further invoice takes the write-off back, with its tax and on the day of the money, and
//! the payment is sent on to that one. The months of the sale and of the write-off stay as they are.

use syncline_model::hash::Hash;

use super::InvoiceStatus::{self, Recovering};
use super::credits::MARK_DIGITS;
use super::messages::{InvoiceCall, InvoiceCorrection, WrittenInvoice};
use super::{Invoice, given, parts};
use crate::commerce::{CreditPurpose, DecidedBooking, DecidedKind, InvoiceMatch, TaxPart};
use crate::rules::{Funds, RuleResult, Text, Turn, require};

impl Invoice {
    /// Returns the parts that are written off and not taken back. Release 0.4 kept only their sum.
    fn list_written_off(&self) -> RuleResult<Vec<TaxPart>> {
        let is_all = self.written_off == Some(parts::add_up(&self.credited, self.open()?)?);
        Ok(parts::list_left(if is_all { &self.credited } else { &self.write_offs }, &self.recovered)?)
    }

    /// Begins to take back as much of the write-off as is offered. A tax engine would not learn of that, so a person books it then.
    pub(super) fn begin_recovery(
        &mut self,
        offered: &Funds,
        turn: &Turn<'_>,
    ) -> RuleResult<Option<InvoiceStatus>> {
        if self.written_off.is_none() || self.erp()?.cancelled || self.tax_document.is_some() {
            return Ok(None);
        }
        let left = parts::add_up(&self.list_written_off()?, self.open()?)?;
        let fits = offered.currency() == left.currency() && offered.is_positive() && left.is_positive();
        if !fits || !given::can_recover(turn)? {
            return Ok(None);
        }
        self.taken = Some(offered.least(&left)?);
        Ok(Some(Recovering))
    }

    fn list_recovered_parts(&self) -> RuleResult<Vec<TaxPart>> {
        Ok(parts::divide_credit(self.list_written_off()?, require(self.taken.as_ref(), "taken")?, &[])?)
    }

    /// The reference is made of the payment's id, so it is the same after a restore.
    fn name_recovery(&self, turn: &Turn<'_>) -> RuleResult<Text> {
        let hash = Hash::of(self.offer()?.payment.as_bytes()).to_string();
        Ok(format!("{}{}-W{}", given::prefix(turn)?, turn.key(), &hash[..MARK_DIGITS]).into())
    }

    pub(super) fn build_recovery(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let erp = self.erp()?;
        Ok(InvoiceCall::Recover(InvoiceCorrection {
            reference: self.name_recovery(turn)?,
            invoice_id: self.id()?,
            customer_id: erp.customer_id.clone(),
            date: self.offer()?.date,
            reason: given::name_recovery(turn, &erp.number)?,
            parts: self.list_recovered_parts()?,
            total: require(self.taken.clone(), "taken")?,
            apply: None,
            goods: None,
            price_cuts: None,
            purpose: Some(CreditPurpose::WriteOff),
        }))
    }

    pub(super) fn finish_recovery(
        &mut self,
        WrittenInvoice { id, number }: WrittenInvoice,
        turn: &mut Turn<'_>,
    ) -> RuleResult<InvoiceStatus> {
        let (open, reference) = (require(self.taken.clone(), "taken")?, self.name_recovery(turn)?);
        // A payment that was unapplied finds its further invoice again.
        if self.decided.iter().all(|known| known.reference != reference) {
            let parts = self.list_recovered_parts()?;
            let net = open.zero().plus_all(parts.iter().map(|part| &part.net))?;
            self.recovered.extend(parts);
            let decided = DecidedBooking { reference, amount: open.clone(), kind: DecidedKind::Recovery };
            self.note_decision(decided, self.offer()?.date, net, turn);
        }
        self.redirect_offer(InvoiceMatch { id, number, customer: None, open }, turn);
        Ok(self.read_again())
    }

    /// Returns the sum of the invoices that have taken a write-off back.
    pub(super) fn sum_recovered(&self, like: &Funds) -> RuleResult<Funds> {
        Ok(parts::add_up(&self.recovered, like)?)
    }
}
