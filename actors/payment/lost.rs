//! Keeps a payment from being booked twice after a restore, which loses the memory of its bookings.
//!
//! Invoices change and people decide otherwise, so a repeat may book under another reference or on another invoice. Before a payment books,
//! it therefore asks for the references that it has not used yet. While the ERP has one of them, it books nothing new: it takes that
//! booking over, or asks a person. The rules know nothing of a restore. The connector asks the ERP only if the call may be a repeat.

use rust_decimal::Decimal;

use super::Payment;
use super::PaymentStatus::{BookingOnAccount, Checking, Unapplied};
use super::calls::{PaymentCall, SightedPayment, SoughtPayment};
use super::given::{self, PaymentTrouble};
use super::record::LostBooking;
use crate::commerce::InvoiceMatch;
use crate::rules::{Next, RuleResult, Ruled, Text, Turn};

/// Number of references that are looked for beyond one for each invoice, since a person may have tried other invoices.
const SPARE_REFERENCES: usize = 2;

/// Maximum number of references that are looked for. Each costs a request for each invoice.
const REFERENCES_MAX: usize = 10;

impl LostBooking {
    /// Returns `None` if it was cancelled.
    fn from_sighted(sighted: SightedPayment) -> Option<Self> {
        let SightedPayment { reference, standing, total, target_id, applied } = sighted;
        let invoice_id = target_id.filter(|_| applied.as_ref().unwrap_or(&total).is_positive());
        (standing.as_str() != "cancelled").then_some(Self { reference, amount: total, invoice_id })
    }

    fn pays(&self, invoice: &InvoiceMatch) -> bool {
        self.invoice_id.as_ref() == Some(&invoice.id)
    }

    /// Returns the number of the offer that has booked it.
    pub(super) fn find_offer(&self) -> Option<i64> {
        self.reference.rsplit_once('-')?.1.parse().ok()
    }
}

impl Payment {
    /// Returns the reference of the offer with this number.
    pub(super) fn name_offer(offer: i64, turn: &Turn<'_>) -> RuleResult<Text> {
        Ok(format!("{}{}-{offer}", given::prefix(turn)?, turn.key()).into())
    }

    /// Returns the reference of the next booking on account. It has what is on account already, so it is the same after a restore.
    pub(super) fn name_booking_on_account(&self, turn: &Turn<'_>) -> RuleResult<Text> {
        let before = self.on_account.times(Decimal::ONE_HUNDRED)?.amount.trunc();
        Ok(format!("{}{}-A{before}", given::prefix(turn)?, turn.key()).into())
    }

    /// Notes the invoices that it may have paid. Returns true if it must look for lost bookings before it books. A shop or a provider
    /// says itself which invoice is paid.
    pub(super) fn prepare_check(&mut self, turn: &Turn<'_>) -> RuleResult<bool> {
        if !(self.is_transfer() || self.checked) || !given::can_find_lost(turn)? {
            return Ok(false);
        }
        let known = self.found.iter().chain(&self.suggestions).map(|invoice| &invoice.number);
        for number in known.chain(&self.invoices) {
            if !self.candidates.contains(number) {
                self.candidates.push(number.clone());
            }
        }
        Ok(true)
    }

    /// Offers money to the invoices that were just found.
    pub(super) fn begin_offers(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        if self.prepare_check(turn)? && !self.found.is_empty() {
            return Ok(Next::Enter(Checking));
        }
        self.advance(turn)
    }

    /// Returns the bookings on invoices that it would make next, and those that are known to be lost.
    fn list_sought(&self, turn: &Turn<'_>) -> RuleResult<Vec<SoughtPayment>> {
        let count = (self.found.len().max(1) + SPARE_REFERENCES).min(REFERENCES_MAX);
        // A person may have deleted a lost booking since it was found.
        let mut offers: Vec<i64> = self.lost.iter().filter_map(LostBooking::find_offer).collect();
        offers.extend((1..=i64::MAX).take(count).map(|ahead| self.offers.saturating_add(ahead)));
        offers.sort_unstable();
        offers.dedup();
        offers.into_iter().map(|offer| Ok(self.seek("payment", Self::name_offer(offer, turn)?))).collect()
    }

    fn seek(&self, kind: &str, reference: Text) -> SoughtPayment {
        SoughtPayment { kind: kind.into(), reference, date: self.date }
    }

    pub(super) fn build_check(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        let mut wanted = vec![self.seek("on_account", self.name_booking_on_account(turn)?)];
        wanted.extend(self.list_sought(turn)?);
        Ok(PaymentCall::FindLost { numbers: self.candidates.clone(), wanted })
    }

    /// Looks again after a refusal, on the invoices alone. An ERP without payments on account may refuse to look for one, and then has
    /// none, since each booking begins with that search. Any other refusal is repeated, and opens an exception.
    pub(super) fn check_invoices(&self, turn: &mut Turn<'_>) -> Ruled<Self> {
        let wanted = self.list_sought(turn)?;
        turn.call(&PaymentCall::FindLostOnInvoices { numbers: self.candidates.clone(), wanted });
        Ok(Next::Stay)
    }

    /// Takes the lost bookings, and goes on to the invoices that were found. Without any, the money is meant for the customer's account.
    pub(super) fn take_lost(&mut self, sighted: Vec<SightedPayment>, turn: &mut Turn<'_>) -> Ruled<Self> {
        let mut lost: Vec<_> = sighted.into_iter().filter_map(LostBooking::from_sighted).collect();
        // An ERP that searches by reference returns a booking once for each invoice.
        lost.sort_by_key(|one| (one.reference.clone(), one.invoice_id.is_none()));
        lost.dedup_by(|one, other| one.reference == other.reference);
        self.lost = lost;
        if !self.found.is_empty() {
            return self.advance(turn);
        }
        let reference = self.name_booking_on_account(turn)?;
        let count = self.lost.len();
        self.lost.retain(|one| one.reference != reference);
        if count == 0 || self.lost.len() < count {
            return Ok(Next::Enter(BookingOnAccount));
        }
        self.ask_about_lost(turn)
    }

    /// Returns the lost booking that the next offer takes over.
    pub(super) fn find_next_lost(&self) -> Option<&LostBooking> {
        let invoice = self.found.first()?;
        self.lost.iter().find(|one| one.pays(invoice))
    }

    /// Makes sure that the next offer books no new money while a booking is lost, if need be by moving that booking's invoice to the
    /// front. Returns false if no invoice allows that.
    pub(super) fn choose_safe_invoice(&mut self) -> bool {
        if self.lost.is_empty() || self.found.first().is_some_and(|invoice| !invoice.open.is_positive()) {
            return true;
        }
        let paid = self.found.iter().position(|invoice| self.lost.iter().any(|one| one.pays(invoice)));
        let Some(place) = paid else { return false };
        let invoice = self.found.remove(place);
        self.found.insert(0, invoice);
        true
    }

    pub(super) fn ask_about_lost(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        let bookings: Vec<String> =
            self.lost.iter().map(|one| format!("{} as {}", one.amount.0, one.reference.as_str())).collect();
        self.explain(PaymentTrouble::BookedBeforeRestore, &bookings.join(" and "), turn)?;
        (self.found, self.shares, self.checked) = (Vec::new(), Vec::new(), true);
        Ok(Next::Enter(Unapplied))
    }
}
