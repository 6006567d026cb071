//! A line of the bank statement that is a provider's payout. It is told to one payout after another until one takes it; a payout that has
//! its line refuses a second one.

use jiff::ToSpan as _;
use rust_decimal::Decimal;

use super::PaymentStatus::{
    self, Applied, Finding, FindingPayout, Meeting, PaidOut, TellingPayout, Unapplied,
};
use super::calls::FoundPayouts;
use super::{Payment, drop_first, given};
use crate::rules::{Funds, Next, Ruled, Text, Turn};

/// Maximum number of days between a shop's report of a payout and its arrival at the bank.
const TRANSIT_DAYS_MAX: i64 = 7;

impl Payment {
    pub(super) fn look_for_payout(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        let days = (0..=TRANSIT_DAYS_MAX).map(|days| self.date.saturating_sub(days.days())).collect();
        self.shop_payouts = given::list_payout_keys(turn, &self.amount, &days)?;
        if given::can_find_payouts(turn)? {
            Ok(Next::Enter(FindingPayout))
        } else {
            self.try_next_payout(turn)
        }
    }

    pub(super) fn take_payouts(&mut self, found: FoundPayouts, turn: &Turn<'_>) -> Ruled<Self> {
        self.payouts = Some(found.payouts.into_iter().map(|payout| payout.id).collect());
        self.try_next_payout(turn)
    }

    /// Takes the payouts that settlement files have for it: at first, and again whenever a file brings another. Until one has it, it is a
    /// transfer like any other, since a customer may have a provider's name.
    pub(super) fn take_met_payouts(
        &mut self,
        status: PaymentStatus,
        payouts: Vec<Text>,
        turn: &mut Turn<'_>,
    ) -> Ruled<Self> {
        if status == Meeting && payouts.is_empty() {
            return self.begin_search(turn);
        }
        let is_free = (status == Unapplied && self.loose == self.amount)
            || (matches!(status, Applied | PaidOut)
                && self.is_booked_otherwise()
                && self.settled_by.is_some());
        if status == Meeting || (is_free && !payouts.is_empty()) {
            (self.payouts, self.shop_payouts) = (Some(Vec::new()), payouts);
            return Ok(Next::Enter(TellingPayout));
        }
        Ok(if status.is_at_rest() { Next::Stay } else { Next::Guarded })
    }

    /// Takes a person's word that the whole transfer is a payout that nobody has reported.
    pub(super) fn declare_payout(
        &mut self,
        provider: Option<&str>,
        fees: Decimal,
        turn: &Turn<'_>,
    ) -> Ruled<Self> {
        if !self.is_transfer() || self.loose != self.amount || fees < Decimal::ZERO {
            return Ok(Next::Guarded);
        }
        (self.payouts, self.shop_payouts) = (Some(vec![turn.key().into()]), Vec::new());
        self.fees = Some(Funds(self.amount.with(fees).exact()?));
        self.provider =
            provider.map(str::trim).filter(|name| !name.is_empty()).map(|name| name.to_lowercase().into());
        Ok(Next::Enter(TellingPayout))
    }

    pub(super) fn skip_payout(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        drop_first(self.payouts.get_or_insert_default());
        self.try_next_payout(turn)
    }

    pub(super) fn skip_shop_payout(&mut self, turn: &Turn<'_>) -> Ruled<Self> {
        drop_first(&mut self.shop_payouts);
        self.try_next_payout(turn)
    }

    /// Returns the next of the provider's payouts, which are asked before a shop's.
    pub(super) fn find_next_payout(&self) -> Option<&Text> {
        self.payouts.as_ref()?.first()
    }

    /// Without a provider that lists its payouts, a line that fits none may still pay the invoices that it names.
    fn try_next_payout(&self, turn: &Turn<'_>) -> Ruled<Self> {
        Ok(Next::Enter(if self.find_next_payout().is_some() || !self.shop_payouts.is_empty() {
            TellingPayout
        } else if self.is_booked_otherwise() {
            if self.fees.is_some() { PaidOut } else { Applied }
        } else if self.invoices.is_empty() || given::can_find_payouts(turn)? {
            Unapplied
        } else {
            Finding
        }))
    }

    /// Returns true if a person or a payout has booked all of it.
    pub(super) fn is_booked_otherwise(&self) -> bool {
        self.by_hand == self.amount
    }

    /// Leaves the booking to the payout that has taken the line. One that a person has declared may still come in a settlement file.
    pub(super) fn end_as_payout(&mut self) -> Next<PaymentStatus> {
        if self.fees.is_none() || self.is_booked_otherwise() {
            self.settled_by = None;
        }
        self.by_hand = self.amount.clone();
        self.clear_rest();
        Next::Enter(PaidOut)
    }
}
