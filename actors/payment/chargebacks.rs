//! Chargebacks. The provider takes the money when one is opened, so it leaves the clearing account for that of disputes. It returns when
//! the chargeback is won. A lost one is a refund, and returns once that is booked.

use super::Payment;
use super::calls::PaymentCall;
use super::given;
use super::inputs::{Chargeback, ChargebackStatus, ReturnedMoney};
use super::record::DisputedMoney;
use crate::commerce::{ClearingAdjustment, DISPUTES};
use crate::rules::data::Word as _;
use crate::rules::{Funds, Next, RuleResult, Ruled, Text, Turn, require};

impl Payment {
    /// Returns true if a report of a chargeback is no news. One that is won stays so, while a lost one can still be won.
    pub(super) fn is_known_dispute(&self, Chargeback { id, status, .. }: &Chargeback) -> bool {
        match ChargebackStatus::parse(status) {
            Some(ChargebackStatus::Won) => self.revoked.contains(id),
            Some(ChargebackStatus::Open) => self.has_heard_of(id) || self.disputes.contains(id),
            Some(ChargebackStatus::Lost) | None => self.has_heard_of(id),
        }
    }

    pub(super) fn take_dispute(&mut self, dispute: Chargeback, turn: &mut Turn<'_>) -> Ruled<Self> {
        let Chargeback { id, amount, status, reason, date } = dispute;
        let date = date.map_or_else(|| given::today(turn), Ok)?;
        self.dispute = None;
        if let Some(held) = self.held.iter_mut().find(|held| held.id == id) {
            held.date = held.date.max(date);
        }
        match ChargebackStatus::parse(&status) {
            Some(ChargebackStatus::Won) => self.revoke_refund(id, turn),
            Some(ChargebackStatus::Lost) => self.add_refund(ReturnedMoney { id, amount, date }, turn),
            status @ (Some(ChargebackStatus::Open) | None) => {
                if status.is_some() && given::can_adjust(turn)? {
                    self.held.push(DisputedMoney {
                        id: id.clone(),
                        amount,
                        date,
                        is_booked: false,
                        refusal: None,
                    });
                }
                self.dispute = Some(reason);
                self.disputes.push(id);
                self.advance(turn)
            }
        }
    }

    /// Returns true while a chargeback is open, or is lost and has no credit note yet.
    fn is_held_back(&self, held: &DisputedMoney) -> bool {
        let is_uncovered = self.uncovered.as_ref().is_some_and(Funds::is_positive);
        !self.has_heard_of(&held.id) || is_uncovered && !self.revoked.contains(&held.id)
    }

    /// Returns the place of the first money that the ERP has on the wrong account.
    pub(super) fn find_misplaced(&self) -> Option<usize> {
        self.held.iter().position(|held| held.is_booked != self.is_held_back(held) && held.refusal.is_none())
    }

    /// Forgets the decided chargebacks whose money is on the clearing account.
    pub(super) fn forget_decided(&mut self) {
        let mut held = std::mem::take(&mut self.held);
        held.retain(|one| one.is_booked || self.is_held_back(one));
        self.held = held;
    }

    pub(super) fn build_move(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        let held = &self.held[require(self.find_misplaced(), "held")?];
        let (count, amount) = if held.is_booked { (2, -&held.amount) } else { (1, held.amount.clone()) };
        Ok(PaymentCall::MoveDisputed(ClearingAdjustment {
            reference: format!("{}{}-{count}", given::prefix(turn)?, held.id).into(),
            date: held.date,
            amount,
            account: DISPUTES,
            provider: self.provider.clone(),
        }))
    }

    pub(super) fn finish_move(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        let place = require(self.find_misplaced(), "held")?;
        self.held[place].is_booked ^= true;
        self.advance(turn)
    }

    /// Leaves money on the clearing account, where the chargeback's own question names it. Any other refusal opens an exception.
    pub(super) fn take_refused_move(&mut self, why: Text, turn: &mut Turn<'_>) -> Ruled<Self> {
        let place = require(self.find_misplaced(), "held")?;
        if self.held[place].is_booked || turn.has_leftover {
            return Ok(Next::OutOfTurn);
        }
        self.held[place].refusal = Some(why);
        self.advance(turn)
    }

    pub(super) fn move_again(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.held.iter_mut().for_each(|held| held.refusal = None);
        self.advance(turn)
    }
}
