//! The letters to and from an invoice. Sender and receiver use the same type.

use jiff::civil::Date;
use syncline_model::time::Timestamp;

use super::{BookedPayment, CreditedGoods, ErpInvoice, InvoiceMatch, PaymentChannel, PostedLines, TaxPart};
use crate::rules::{Data, Funds, Kept, Text};

/// `invoice.issued`: an order has issued or adopted an invoice.
#[derive(Debug, Data)]
pub(crate) struct IssuedInvoice {
    pub(crate) id: Text,
    pub(crate) date: Option<Date>,
    pub(crate) email: Option<Text>,
    /// True if the customer is asked to pay it.
    pub(crate) collect: bool,
    /// False if somebody else collects it.
    pub(crate) remind: Option<bool>,
    /// The class of its reminders.
    #[data(null)]
    pub(crate) class: Option<Text>,
    /// The mandate by which it is debited.
    #[data(null)]
    pub(crate) mandate: Option<Text>,
    /// Its reference at the tax engine.
    #[data(null)]
    pub(crate) tax_document: Option<Text>,
    /// Its payments from before the go-live.
    #[data(null)]
    pub(crate) earlier: Option<Vec<BookedPayment>>,
    /// The payment that the order has booked on it.
    #[data(null)]
    pub(crate) paid: Option<BookedPayment>,
    #[data(null)]
    pub(crate) read: Option<FirstReading>,
    pub(crate) lines: Option<PostedLines>,
    /// The id of a further record that wants to hear of it.
    pub(crate) listener: Option<Text>,
}

/// The ERP's answer to the issue of an invoice, which saves its first reading.
#[derive(Debug, Data)]
pub(crate) struct FirstReading {
    pub(crate) erp: Kept<ErpInvoice>,
    pub(crate) at: Timestamp,
}

/// `invoice.status_changed`: an invoice tells its order how it stands.
#[derive(Debug, Data)]
pub(crate) struct StandingChange {
    pub(crate) status: InvoiceStanding,
}

/// How an invoice stands.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Data)]
pub(crate) enum InvoiceStanding {
    #[default]
    Open,
    Paid,
    Credited,
    /// Its order is told `Paid` or `Credited` instead.
    #[data(name = "written off")]
    WrittenOff,
    Cancelled,
}

/// `invoice.pay`: a payment offers money to an invoice.
#[derive(Debug, Data)]
pub(crate) struct PaymentOffer {
    /// The invoice's id in the ERP.
    pub(crate) id: Text,
    pub(crate) reference: Text,
    pub(crate) channel: PaymentChannel,
    pub(crate) account: Option<Text>,
    pub(crate) provider: Option<Text>,
    pub(crate) date: Date,
    pub(crate) amount: Funds,
    pub(crate) text: Text,
}

/// `invoice.taken`: the answer to a [`PaymentOffer`].
#[derive(Debug, Data)]
pub(crate) struct TakenPayment {
    /// Absent or zero if it is declined.
    pub(crate) amount: Option<Funds>,
    pub(crate) customer_id: Option<Text>,
    /// The reason why the invoice takes no more.
    pub(crate) why: Text,
    /// A further invoice that was written for this money.
    pub(crate) instead: Option<InvoiceMatch>,
}

/// `bank.debited`: money has left the bank account, and may be a refund that the receiver waits for.
#[derive(Debug, Clone, Data)]
pub(crate) struct BankDebit {
    /// The id of its line's record, which gets the answer.
    pub(crate) debit: Text,
    /// Positive.
    pub(crate) amount: Funds,
    pub(crate) date: Date,
}

/// `bank.debit_taken`: the answer to a [`BankDebit`].
#[derive(Debug, Data)]
pub(crate) struct TakenDebit {
    pub(crate) is_taken: bool,
}

/// `invoice.release`: a payment asks for its money back, because a person unapplies it or the bank has returned it.
#[derive(Debug, Data)]
pub(crate) struct ReleaseRequest {
    pub(crate) amount: Funds,
    pub(crate) returned: Option<BankDebit>,
}

/// `invoice.released`: the answer to a [`ReleaseRequest`].
#[derive(Debug, Data)]
pub(crate) struct ReleasedPayment {
    /// The amount that the ERP has taken off the invoice.
    pub(crate) amount: Funds,
    /// The reason why the rest stays; empty if there is none, or if a person has decided so.
    pub(crate) why: Text,
}

/// `invoice.credit_due`: asks for a credit note of `amount`; or of all of a payment but what the invoice `keeps`; or else of what is open.
#[derive(Debug, Clone, Data)]
pub(crate) struct CreditRequest {
    pub(crate) amount: Option<Funds>,
    pub(crate) keeps: Option<Funds>,
    /// The shop's own figures by tax rate.
    pub(crate) parts: Option<Vec<TaxPart>>,
    pub(crate) goods: Option<Vec<CreditedGoods>>,
    pub(crate) date: Date,
    pub(crate) reason: Text,
    /// True if the money has gone back already.
    pub(crate) refunded: bool,
    /// The id of the payment that was paid back.
    pub(crate) payment: Option<Text>,
    /// A text that stands for the refund, the edit or the cancellation, also after a restore.
    pub(crate) fact: Option<Text>,
    #[data(sparse)]
    pub(crate) by_person: bool,
    /// True if nobody need be asked about a doubt.
    #[data(sparse)]
    pub(crate) confirmed: bool,
    pub(crate) purpose: Option<CreditPurpose>,
}

impl CreditRequest {
    /// Creates a request for what is open.
    pub(crate) const fn new(date: Date, reason: Text) -> Self {
        Self {
            amount: None,
            keeps: None,
            parts: None,
            goods: None,
            date,
            reason,
            refunded: false,
            payment: None,
            fact: None,
            by_person: false,
            confirmed: false,
            purpose: None,
        }
    }
}

/// The purpose of a credit note for which an ERP may have an account of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum CreditPurpose {
    Discount,
    WriteOff,
}

/// `payment.refund_booked`: an invoice has booked that a part of this payment went back.
#[derive(Debug, Data)]
pub(crate) struct BookedRefund {
    pub(crate) amount: Funds,
    /// True if a person has transferred it.
    #[data(default)]
    pub(crate) by_bank: bool,
}
