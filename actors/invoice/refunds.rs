//! Pays back what a credit note owes the customer, and books that the money has gone.

use jiff::civil::Date;

use super::InvoiceStatus::{self, BookingRefund, PayingBack};
use super::messages::InvoiceCall;
use super::{Invoice, given};
use crate::commerce::{BANK, BankDebit, BookedPayment, BookedRefund, PaymentChannel, TakenDebit};
use crate::rules::{Data, Funds, Next, RuleError, RuleResult, Ruled, Text, Turn, require};

/// Money that goes back to the customer.
#[derive(Debug, Clone, Data)]
pub(super) struct RefundBooking {
    amount: Funds,
    account: Text,
    provider: Option<Text>,
    /// The id of the payment that it pays back; `None` if a person has transferred it.
    payment: Option<Text>,
}

impl Invoice {
    fn refund(&self) -> RuleResult<&RefundBooking> {
        require(self.refund.as_ref(), "refund")
    }

    /// Goes on after a credit note or a refund. Only a person's credit note moves money by itself, the newest payment first: a shop pays
    /// back on its own.
    pub(super) fn continue_refunds(&mut self, turn: &Turn<'_>) -> RuleResult<InvoiceStatus> {
        if self.wanted.as_ref().is_some_and(|wanted| wanted.refunded) {
            return self.serve_credit(turn);
        }
        if let Some(last) = self.payments.last().filter(|last| last.channel == PaymentChannel::PROVIDER)
            && self.wanted.as_ref().is_some_and(|wanted| wanted.by_person)
            && self.back()?.is_positive()
            && given::can_pay_back(turn)?
        {
            self.refund = Some(choose_refund(&self.payments, self.back()?, Some(&last.payment))?);
            return Ok(PayingBack);
        }
        Ok(self.finish_credit())
    }

    pub(super) fn build_pay_back(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let refund = self.refund()?;
        let key = refund.payment.as_ref().and_then(|id| id.split('/').nth(1));
        Ok(InvoiceCall::PayBack {
            reference: self.name_booking('R', turn)?,
            payment: require(key, "refund.payment")?.into(),
            amount: refund.amount.clone(),
        })
    }

    pub(super) fn refund_by_transfer(&mut self, turn: &Turn<'_>) -> RuleResult<InvoiceStatus> {
        self.refund = Some(RefundBooking {
            amount: self.back()?.clone(),
            account: BANK,
            provider: None,
            payment: None,
        });
        self.begin_refund_booking(turn)
    }

    /// Takes a debit of exactly the amount that a person has said to have transferred, or that the customer is owed.
    pub(super) fn take_debit(&mut self, debit: BankDebit, turn: &mut Turn<'_>) -> Ruled<Self> {
        let said = self.transfers.iter().position(|amount| *amount == debit.amount);
        if said.is_none() && self.back.as_ref() == Some(&debit.amount) {
            (self.transferred_on, self.bank_debit) = (Some(debit.date), Some(debit));
            return self.refund_by_transfer(turn).map(Next::Enter);
        }
        let is_taken = said.map(|place| self.transfers.remove(place)).is_some();
        turn.call(&InvoiceCall::AnswerDebit(debit.debit, TakenDebit { is_taken }));
        Ok(Next::Stay)
    }

    pub(super) fn leave_on_account(&mut self) -> RuleResult<InvoiceStatus> {
        let back = self.back()?;
        (self.on_account, self.back) = (Some(back.plus_all(&self.on_account)?), Some(back.zero()));
        self.transferred_on = None;
        Ok(self.read_again())
    }

    pub(super) fn begin_refund_booking(&mut self, turn: &Turn<'_>) -> RuleResult<InvoiceStatus> {
        (self.refunded_on, self.transferred_on) = (Some(self.choose_refund_day(turn)?), None);
        Ok(BookingRefund)
    }

    fn choose_refund_day(&self, turn: &Turn<'_>) -> RuleResult<Date> {
        let reported = self.wanted.as_ref().filter(|wanted| wanted.refunded).map(|wanted| wanted.date);
        reported.or(self.transferred_on).map_or_else(|| given::today(turn), Ok)
    }

    pub(super) fn build_refund(&self, turn: &Turn<'_>) -> RuleResult<InvoiceCall> {
        let RefundBooking { amount, account, provider, .. } = self.refund()?.clone();
        Ok(InvoiceCall::BookRefund {
            reference: self.name_booking('R', turn)?,
            credit_note_id: require(self.credit_note_id.clone(), "credit_note_id")?,
            customer_id: self.erp()?.customer_id.clone(),
            account,
            provider,
            // Version 1 of the process did not store the day.
            date: self.refunded_on.map_or_else(|| self.choose_refund_day(turn), Ok)?,
            amount,
        })
    }

    /// Takes a booked refund off what the customer is owed and off the payments, and tells those.
    pub(super) fn finish_refund(&mut self, turn: &mut Turn<'_>) -> RuleResult<InvoiceStatus> {
        let refund = self.refund()?.clone();
        self.back = Some(self.back()?.minus(&refund.amount)?);
        for (payment, amount) in take_refund(&mut self.payments, &refund)? {
            if self.earlier.as_ref().is_none_or(|earlier| !earlier.contains(&payment)) {
                let booked = BookedRefund { amount, by_bank: refund.payment.is_none() };
                turn.call(&InvoiceCall::ExplainRefund(payment, booked));
            }
        }
        match self.bank_debit.take() {
            Some(BankDebit { debit, .. }) => {
                turn.call(&InvoiceCall::AnswerDebit(debit, TakenDebit { is_taken: true }));
            }
            None if refund.payment.is_none() => self.transfers.push(refund.amount.clone()),
            None => {}
        }
        if self.wanted.as_ref().is_some_and(|wanted| wanted.keeps.is_some()) {
            self.foreseen = Some(refund.amount.plus_all(&self.foreseen)?);
        }
        self.reduce_wanted(&refund.amount)?;
        self.bookings = self.bookings.saturating_add(1);
        self.continue_refunds(turn)
    }
}

/// Returns a refund of at most one payment that is no transfer: the one that is named, else one of this amount, else the newest.
pub(super) fn choose_refund(
    payments: &[BookedPayment],
    amount: &Funds,
    named: Option<&Text>,
) -> RuleResult<RefundBooking> {
    let cards = || payments.iter().rev().filter(|one| one.channel != PaymentChannel::TRANSFER);
    let from = cards()
        .find(|one| Some(&one.payment) == named)
        .or_else(|| cards().find(|one| one.amount == *amount))
        .or_else(|| cards().next())
        .ok_or_else(|| RuleError("the invoice has no payment that a provider could pay back".into()))?;
    Ok(RefundBooking {
        amount: amount.least(&from.amount)?,
        account: from.channel.choose_account(from.account.as_ref()),
        provider: from.provider.clone(),
        payment: Some(from.payment.clone()),
    })
}

/// Takes a refund off the payments, the newest first, and returns what each has lost. A refund that names a payment takes only from that.
fn take_refund(payments: &mut Vec<BookedPayment>, refund: &RefundBooking) -> RuleResult<Vec<(Text, Funds)>> {
    let (mut rest, mut losses) = (refund.amount.clone(), Vec::new());
    for one in payments.iter_mut().rev() {
        let loss = one.amount.least(&rest)?;
        if loss.is_positive() && refund.payment.as_ref().is_none_or(|named| *named == one.payment) {
            (one.amount, rest) = (one.amount.minus(&loss)?, rest.minus(&loss)?);
            losses.push((one.payment.clone(), loss));
        }
    }
    payments.retain(|one| one.amount.is_positive());
    losses.reverse();
    Ok(losses)
}

#[cfg(test)]
mod tests {
    use syncline_model::money::MoneyAmount;

    use super::*;

    fn euros(amount: u8) -> Funds {
        Funds(MoneyAmount::new(amount.into(), "EUR").unwrap())
    }

    fn two_payments() -> Vec<BookedPayment> {
        let pay = |(id, amount): (&str, u8)| BookedPayment {
            payment: id.into(),
            channel: PaymentChannel::SHOP,
            amount: euros(amount),
            reference: id.into(),
            date: Date::ZERO,
            account: None,
            provider: None,
        };
        [("a", 5), ("b", 7)].map(pay).into()
    }

    #[test]
    fn a_refund_is_of_the_named_payment_or_one_of_its_amount_or_the_newest() {
        let choose = |amount, named: Option<&str>| {
            let refund =
                choose_refund(&two_payments(), &euros(amount), named.map(Text::from).as_ref()).unwrap();
            format!("{} of {}", refund.amount, refund.payment.unwrap())
        };
        let chosen = [choose(7, Some("a")), choose(5, None), choose(6, None)];
        assert_eq!(chosen, ["5.00 EUR of a", "5.00 EUR of a", "6.00 EUR of b"]);
    }

    #[test]
    fn a_transfer_takes_from_the_newest_payment_first() {
        let mut payments = two_payments();
        let refund = RefundBooking { amount: euros(8), account: BANK, provider: None, payment: None };
        let losses = take_refund(&mut payments, &refund).unwrap();
        assert_eq!(losses, [("a".into(), euros(1)), ("b".into(), euros(7))]);
        assert_eq!(payments.into_iter().map(|one| one.amount).collect::<Vec<_>>(), [euros(4)]);
    }
}
