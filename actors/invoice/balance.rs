//! The amounts of an invoice, and the fields that it has from its first reading on.

use super::Invoice;
use super::parts::add_up;
use crate::commerce::{BookedPayment, ErpInvoice, InvoiceStanding};
use crate::rules::{Data, Funds, RuleResult, Text, require};

/// The figures for its page, its buttons and its holds.
#[derive(Debug, Data)]
pub(super) struct InvoiceFigures {
    /// True if no booking is under way, so that a person's command is taken.
    rests: bool,
    creditable: Funds,
    /// By us and in the ERP.
    written_off: Funds,
    owed_to_customer: Funds,
    open_by_us: Funds,
    /// The booking that is being reversed.
    next_release: Option<BookedPayment>,
}

impl Invoice {
    pub(super) fn id(&self) -> RuleResult<Text> {
        require(self.id.clone(), "id")
    }

    pub(super) fn erp(&self) -> RuleResult<&ErpInvoice> {
        require(self.erp.as_deref(), "erp")
    }

    pub(super) fn open(&self) -> RuleResult<&Funds> {
        require(self.open.as_ref(), "open")
    }

    pub(super) fn back(&self) -> RuleResult<&Funds> {
        require(self.back.as_ref(), "back")
    }

    pub(super) fn standing(&self) -> RuleResult<InvoiceStanding> {
        require(self.standing, "status")
    }

    pub(super) fn list_figures(&self, rests: bool) -> RuleResult<InvoiceFigures> {
        let erp = self.erp()?;
        Ok(InvoiceFigures {
            rests,
            creditable: self.find_creditable(erp)?,
            written_off: self.find_written_off(erp)?,
            owed_to_customer: self.find_owed_to_customer()?,
            open_by_us: self.find_open_by_us()?,
            next_release: self.find_next_reversal().ok().cloned(),
        })
    }

    fn find_written_off(&self, erp: &ErpInvoice) -> RuleResult<Funds> {
        Ok(erp.open.zero().plus_all(self.written_off.iter().chain(&erp.written_off))?)
    }

    fn find_owed_to_customer(&self) -> RuleResult<Funds> {
        Ok(self.back()?.plus_all(&self.on_account)?)
    }

    /// Returns how the invoice stands by a reading.
    pub(super) fn judge_standing(&self, erp: &ErpInvoice) -> RuleResult<InvoiceStanding> {
        Ok(if erp.cancelled {
            InvoiceStanding::Cancelled
        } else if erp.open.is_positive() {
            InvoiceStanding::Open
        } else if self.find_written_off(erp)?.compare(&self.sum_recovered(&erp.total)?)?.is_gt() {
            InvoiceStanding::WrittenOff
        } else if !self.recovered.is_empty() {
            InvoiceStanding::Paid
        } else if erp.total.is_positive() && self.find_credited(erp)?.compare(&erp.total)?.is_ge() {
            InvoiceStanding::Credited
        } else {
            InvoiceStanding::Paid
        })
    }

    /// Returns the sum of the payments that `counts` takes.
    pub(super) fn sum_payments(&self, counts: impl Fn(&BookedPayment) -> bool) -> RuleResult<Funds> {
        let counted = self.payments.iter().filter(|one| counts(one));
        Ok(self.open()?.zero().plus_all(counted.map(|one| &one.amount))?)
    }

    /// Returns what our credit notes and those of the ERP have credited. Not every ERP links ours to the invoice.
    fn find_credited(&self, erp: &ErpInvoice) -> RuleResult<Funds> {
        let by_erp = erp.total.zero().plus_all(&erp.credited)?;
        Ok(add_up(&self.credited, &erp.total)?.greatest(&by_erp)?)
    }

    /// Returns what is left to credit by a reading.
    pub(super) fn find_creditable(&self, erp: &ErpInvoice) -> RuleResult<Funds> {
        if erp.cancelled {
            return Ok(erp.total.zero());
        }
        Ok(erp.total.minus(&self.find_credited(erp)?.plus_all(&erp.written_off)?)?)
    }

    /// Returns what is open by our bookings alone. The ERP may have less, since people book there too.
    pub(super) fn find_open_by_us(&self) -> RuleResult<Funds> {
        let total = &self.erp()?.total;
        let settled = self.sum_payments(|_| true)?.plus(&add_up(&self.credited, total)?)?;
        Ok(total.minus(&settled)?.plus(&self.find_owed_to_customer()?)?.greatest(&total.zero())?)
    }
}
