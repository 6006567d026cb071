//! The calls and letters of a payment, and their results.

use jiff::civil::Date;
use syncline_books::guess_numbers;

use super::Payment;
use super::PaymentStatus::{
    self, BookingOnAccount, Checking, Claiming, Finding, FindingPayout, Moving, Offering, Recalling,
    Releasing, Returning, Settling, Suggesting, TellingPayout,
};
use super::names::hash_customer;
use crate::commerce::{
    BankDebit, ClearingAdjustment, CreditRequest, InvoiceMatch, OrderClaim, PaymentOffer, PaymentToBook,
    ReleaseRequest, StatedPayout, TakenDebit, UNKNOWN_PAYER, keep_digits, name_meeting, to_key,
};
use crate::rules::{
    CallEnd, Data, Funds, Incoming, LetterReceipt, Outgoing, RuleResult, Text, Turn, require,
};

#[derive(Debug, Outgoing)]
pub(crate) enum PaymentCall {
    FindInvoices {
        numbers: Vec<Text>,
    },
    /// Looks for these bookings on the invoices with these numbers, and on their customers' accounts.
    FindLost {
        numbers: Vec<Text>,
        wanted: Vec<SoughtPayment>,
    },
    FindLostOnInvoices {
        numbers: Vec<Text>,
        wanted: Vec<SoughtPayment>,
    },
    SuggestInvoices {
        amount: Funds,
        endings: Vec<Text>,
    },
    Claim(Text, OrderClaim),
    /// Asks whose invoices a payer pays.
    Recall {
        #[data(receiver)]
        payer: Text,
    },
    Teach {
        #[data(receiver)]
        payer: Text,
        customer: Text,
    },
    Forget {
        #[data(receiver)]
        payer: Text,
    },
    Offer(Text, PaymentOffer),
    Release(Text, ReleaseRequest),
    BookOnAccount(PaymentToBook),
    /// Tells the order that has reported the payment that it is booked.
    TellOrder {
        #[data(receiver)]
        order: Text,
    },
    AskForCredit(Text, CreditRequest),
    MoveDisputed(ClearingAdjustment),
    OfferDebit(Text, BankDebit),
    PassDebit(Text, BankDebit),
    PassReturn(Text, BankDebit),
    AnswerDebit(Text, TakenDebit),
    AskReturn(Text, BankDebit),
    FindPayouts {
        amount: Funds,
        date: Date,
    },
    Meet {
        #[data(receiver)]
        meeting: Text,
        date: Date,
        digits: Text,
    },
    /// Begins the payout's record if there is none.
    TellPayout(Text, StatedPayout),
    /// Is ignored unless a shop has reported the payout.
    ConfirmPayout {
        #[data(receiver)]
        payout: Text,
        date: Date,
        /// True if a person has booked this line already, or has had it booked.
        #[data(sparse)]
        is_booked: bool,
    },
}

#[derive(Debug, Incoming)]
pub(crate) enum PaymentOutcome {
    FindInvoices(CallEnd<FoundInvoices>),
    FindLost(CallEnd<FoundLostBookings>),
    FindLostOnInvoices(CallEnd<FoundLostBookings>),
    SuggestInvoices(CallEnd<FoundInvoices>),
    Claim(CallEnd<LetterReceipt>),
    Recall(CallEnd<LetterReceipt>),
    Offer(CallEnd<LetterReceipt>),
    Release(CallEnd<LetterReceipt>),
    BookOnAccount(CallEnd),
    MoveDisputed(CallEnd),
    OfferDebit(CallEnd<LetterReceipt>),
    AskReturn(CallEnd<LetterReceipt>),
    FindPayouts(CallEnd<FoundPayouts>),
    TellPayout(CallEnd<LetterReceipt>),
    ConfirmPayout(CallEnd<LetterReceipt>),
}

impl PaymentOutcome {
    /// Returns the only state in which it counts.
    pub(super) const fn get_waiting_state(&self) -> PaymentStatus {
        match self {
            Self::FindInvoices(_) => Finding,
            Self::FindLost(_) | Self::FindLostOnInvoices(_) => Checking,
            Self::SuggestInvoices(_) => Suggesting,
            Self::Claim(_) => Claiming,
            Self::Recall(_) => Recalling,
            Self::Offer(_) => Offering,
            Self::Release(_) => Releasing,
            Self::BookOnAccount(_) => BookingOnAccount,
            Self::MoveDisputed(_) => Moving,
            Self::OfferDebit(_) => Settling,
            Self::AskReturn(_) => Returning,
            Self::FindPayouts(_) => FindingPayout,
            Self::TellPayout(_) | Self::ConfirmPayout(_) => TellingPayout,
        }
    }
}

#[derive(Debug, Data)]
pub(crate) struct FoundInvoices {
    pub(super) invoices: Vec<InvoiceMatch>,
}

/// A booking for which the ERP is asked.
#[derive(Debug, Data)]
pub(crate) struct SoughtPayment {
    pub(super) kind: Text,
    pub(super) reference: Text,
    pub(super) date: Date,
}

/// A booking as the ERP has returned it.
#[derive(Debug, Data)]
pub(crate) struct SightedPayment {
    pub(super) reference: Text,
    pub(super) standing: Text,
    pub(super) total: Funds,
    /// The invoice on which it was looked for.
    pub(super) target_id: Option<Text>,
    /// The part that pays this invoice, if the ERP can tell.
    pub(super) applied: Option<Funds>,
}

#[derive(Debug, Data)]
pub(crate) struct FoundLostBookings {
    pub(super) payments: Vec<SightedPayment>,
}

#[derive(Debug, Data)]
pub(crate) struct FoundPayouts {
    pub(super) payouts: Vec<FoundPayout>,
}

#[derive(Debug, Data)]
pub(super) struct FoundPayout {
    pub(super) id: Text,
}

impl Payment {
    /// Sends the offer to the next invoice. If a person has chosen that invoice, the payer's record learns its customer.
    pub(super) fn send_offer(&self, turn: &mut Turn<'_>) -> RuleResult<()> {
        let invoice = self.get_next_invoice()?;
        let offer = PaymentOffer {
            id: invoice.id.clone(),
            reference: match self.find_next_lost() {
                Some(lost) => lost.reference.clone(),
                None => Self::name_offer(self.offers, turn)?,
            },
            channel: self.channel.clone(),
            account: self.account.clone(),
            provider: self.provider.clone(),
            date: self.date,
            amount: self.compute_offer()?,
            text: self.text.clone(),
        };
        turn.call(&PaymentCall::Offer(to_key(&invoice.number), offer));
        if self.checked
            && let (Some(payer), Some(customer)) = (&self.payer_key, &invoice.customer)
        {
            turn.call(&PaymentCall::Teach { payer: payer.clone(), customer: hash_customer(customer) });
        }
        Ok(())
    }

    pub(super) fn build_claim(&self) -> RuleResult<PaymentCall> {
        // A person may allow any payer.
        let payer = if self.checked { UNKNOWN_PAYER } else { self.payer.clone() };
        let claim = OrderClaim { amount: self.loose.clone(), payer, date: self.date };
        Ok(PaymentCall::Claim(require(self.orders.first(), "orders")?.clone(), claim))
    }

    pub(super) fn build_recall(&self) -> RuleResult<PaymentCall> {
        Ok(PaymentCall::Recall { payer: require(self.payer_key.clone(), "payer_key")? })
    }

    pub(super) fn build_second_look(&self) -> PaymentCall {
        let endings = if self.is_transfer() { guess_numbers(&self.text).endings } else { Vec::new() };
        PaymentCall::SuggestInvoices {
            amount: self.loose.clone(),
            endings: endings.into_iter().map(Text::from).collect(),
        }
    }

    pub(super) fn build_booking_on_account(&self, turn: &Turn<'_>) -> RuleResult<PaymentCall> {
        Ok(PaymentCall::BookOnAccount(PaymentToBook {
            reference: self.name_booking_on_account(turn)?,
            customer_id: require(self.customer_id.clone(), "customer_id")?,
            invoice_id: None,
            account: self.channel.choose_account(self.account.as_ref()),
            provider: self.provider.clone(),
            date: self.date,
            amount: self.loose.clone(),
            text: self.text.clone(),
            hint: None,
        }))
    }

    pub(super) fn build_release(&self) -> RuleResult<PaymentCall> {
        let invoice = require(self.releasing.first(), "releasing")?;
        let amount = require(self.applied.get(invoice), "applied")?.clone();
        Ok(PaymentCall::Release(invoice.clone(), ReleaseRequest { amount, returned: self.returned.clone() }))
    }

    pub(super) fn build_meeting(&self) -> RuleResult<PaymentCall> {
        let meeting = name_meeting(require(self.settled_by.as_ref(), "settled_by")?, &self.amount);
        Ok(PaymentCall::Meet { meeting, date: self.date, digits: keep_digits(&self.text) })
    }

    pub(super) fn build_payout_letter(&self) -> RuleResult<PaymentCall> {
        let Some(payout) = self.find_next_payout() else {
            let payout = require(self.shop_payouts.first(), "shop_payouts")?.clone();
            return Ok(PaymentCall::ConfirmPayout {
                payout,
                date: self.date,
                is_booked: self.is_booked_otherwise(),
            });
        };
        let stated = StatedPayout {
            amount: self.amount.clone(),
            date: self.date,
            provider: self.provider.clone(),
            fees: self.fees.clone(),
            other: None,
            settled: None,
        };
        Ok(PaymentCall::TellPayout(payout.clone(), stated))
    }
}
