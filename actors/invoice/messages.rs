//! The inputs and calls of an invoice, by the names in its file.

use jiff::civil::Date;
use rust_decimal::Decimal;

use super::InvoiceStatus::{
    self, CreditRefused, Disputed, Miscredited, NoLink, NotReversed, OtherInvoice, PaymentRefused, RefundDue,
    Unpaid, Unreadable,
};
use crate::commerce::{
    BankDebit, BookedRefund, CreditPurpose, CreditRequest, CreditedGoods, DecidedKind, ErpInvoice,
    IssuedInvoice, PaymentOffer, PaymentToBook, ReleaseRequest, ReleasedPayment, StandingChange, TakenDebit,
    TakenPayment, TaxPart,
};
use crate::rules::{CallEnd, Data, Funds, Incoming, Kept, LetterReceipt, Outgoing, Text};

#[derive(Debug, Incoming)]
#[expect(clippy::large_enum_variant, reason = "there is one at a time, on the stack")]
pub(crate) enum InvoiceMessage {
    #[data(name = "invoice.issued")]
    Issued(IssuedInvoice),
    /// From the ERP.
    #[data(name = "invoice.changed")]
    Changed {
        id: Text,
        #[data(default)]
        paid: bool,
    },
    #[data(name = "invoice.pay")]
    Pay(PaymentOffer),
    #[data(name = "invoice.release")]
    Release(ReleaseRequest),
    #[data(name = "bank.debited")]
    Debited(BankDebit),
    #[data(name = "bank.debit_passed")]
    DebitPassed(BankDebit),
    #[data(name = "bank.returned")]
    Returned(BankDebit),
    #[data(name = "invoice.credit_due")]
    CreditDue(CreditRequest),
    #[data(name = "invoice.credit")]
    Credit(CreditCommand),
    #[data(name = "invoice.write_off")]
    WriteOff { reason: Text },
    #[data(name = "invoice.dispute")]
    Dispute { reason: Text },
    #[data(name = "invoice.debit_failed")]
    DebitFailed,
    /// From an escalated case that names it.
    #[data(name = "account.identify")]
    Identify,
}

/// A person's credit note: of an amount, of a quantity of one line, or else of all that is left.
#[derive(Debug, Data)]
pub(crate) struct CreditCommand {
    pub(super) amount: Option<Decimal>,
    pub(super) reason: Option<Text>,
    /// Counts from 1.
    pub(super) line: Option<Text>,
    pub(super) quantity: Option<Decimal>,
}

#[derive(Debug, Outgoing)]
pub(crate) enum InvoiceCall {
    Read {
        id: Text,
        reference: Option<Text>,
        amount: Option<Funds>,
        expected: Option<Funds>,
    },
    TellOrder(Text, StandingChange),
    BookPayment(PaymentToBook),
    AnswerPayment(Text, TakenPayment),
    DeclinePayment(Text, TakenPayment),
    ReversePayment {
        reference: Text,
        invoice_id: Text,
        date: Date,
        amount: Funds,
    },
    BookReturn {
        reference: Text,
        payment: Text,
        invoice_id: Text,
        customer_id: Text,
        date: Date,
        amount: Funds,
    },
    AnswerRelease(Text, ReleasedPayment),
    WriteCredit(InvoiceCorrection),
    Recover(InvoiceCorrection),
    TellDecision(Text, DecisionNews),
    TellListener(Text, StandingChange),
    RefundTax {
        reference: Text,
        document: Text,
        date: Date,
        amount: Funds,
        total: Funds,
    },
    PayBack {
        reference: Text,
        payment: Text,
        amount: Funds,
    },
    BookRefund {
        reference: Text,
        credit_note_id: Text,
        customer_id: Text,
        account: Text,
        provider: Option<Text>,
        date: Date,
        amount: Funds,
    },
    ExplainRefund(Text, BookedRefund),
    AnswerDebit(Text, TakenDebit),
    PassReturn(Text, BankDebit),
    CreateLink {
        reference: Text,
        invoice: Text,
        amount: Funds,
    },
    ShowLink {
        invoice_id: Text,
        url: Text,
    },
    CloseLink {
        id: Text,
    },
    Collect {
        reference: Text,
        invoice: Text,
        amount: Funds,
        mandate: Text,
    },
    AskForPayment {
        to: Text,
        subject: Text,
        text: Text,
    },
    /// Asks whether a customer's reminders are paused. Only a pause that is in force takes the letter.
    AskPause {
        #[data(receiver)]
        customer_id: Text,
    },
    AskPauseForLink {
        #[data(receiver)]
        customer_id: Text,
    },
    NameOrder {
        #[data(receiver)]
        asker: Text,
        order: Option<Text>,
    },
}

#[derive(Debug, Incoming)]
#[expect(clippy::large_enum_variant, reason = "there is one at a time, on the stack")]
pub(crate) enum InvoiceOutcome {
    Read(CallEnd<Kept<ErpInvoice>>),
    BookPayment(CallEnd),
    ReversePayment(CallEnd),
    BookReturn(CallEnd),
    Recover(CallEnd<WrittenInvoice>),
    WriteCredit(CallEnd<WrittenCreditNote>),
    PayBack(CallEnd),
    BookRefund(CallEnd),
    CreateLink(CallEnd<CreatedLink>),
    Collect(CallEnd),
    AskPause(CallEnd<LetterReceipt>),
    AskPauseForLink(CallEnd<LetterReceipt>),
}

/// A credit note, or a further invoice that takes one back.
#[derive(Debug, Data)]
pub(crate) struct InvoiceCorrection {
    pub(super) reference: Text,
    pub(super) invoice_id: Text,
    pub(super) customer_id: Text,
    pub(super) date: Date,
    pub(super) reason: Text,
    pub(super) parts: Vec<TaxPart>,
    pub(super) total: Funds,
    /// Of a credit note, the amount that is set against the invoice.
    pub(super) apply: Option<Funds>,
    pub(super) goods: Option<Vec<CreditedGoods>>,
    /// The goods whose price is cut. They are apart from `goods`, because older connectors cannot book a quantity of 0.
    pub(super) price_cuts: Option<Vec<CreditedGoods>>,
    pub(super) purpose: Option<CreditPurpose>,
}

/// `invoice.decided`: a document that the invoice's source does not know of.
#[derive(Debug, Data)]
pub(crate) struct DecisionNews {
    pub(super) reference: Text,
    pub(super) kind: DecidedKind,
    pub(super) date: Date,
    /// Negative for a credit.
    pub(super) net: Funds,
}

/// A credit note as the ERP has booked it.
#[derive(Debug, Data)]
pub(crate) struct WrittenCreditNote {
    pub(super) id: Text,
    pub(super) total: Funds,
    pub(super) tax: Funds,
}

#[derive(Debug, Data)]
pub(crate) struct WrittenInvoice {
    pub(super) id: Text,
    pub(super) number: Text,
}

#[derive(Debug, Data)]
pub(crate) struct CreatedLink {
    pub(super) id: Text,
    pub(super) url: Text,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum InvoiceDue {
    Debit,
    /// The debit should have brought a payment by now.
    DebitResult,
    Reminder,
    End,
}

#[derive(Debug, Clone, Copy, Data)]
pub(crate) enum InvoiceAnswer {
    Retry,
    Deleted,
    SecondSettled,
    LeaveUnapplied,
    Reversed,
    ReverseAgain,
    LeaveApplied,
    ConfirmCredit,
    CreditedByHand,
    Corrected,
    Transferred,
    LeaveOnAccount,
    LinkAgain,
}

impl InvoiceAnswer {
    /// Returns the states whose holds take it.
    pub(super) const fn list_holds(self) -> &'static [InvoiceStatus] {
        match self {
            Self::Retry => &[Unreadable, PaymentRefused, CreditRefused, NoLink, Disputed, Unpaid],
            Self::Deleted => &[Unreadable],
            Self::SecondSettled => &[OtherInvoice],
            Self::LeaveUnapplied => &[PaymentRefused],
            Self::Reversed | Self::ReverseAgain | Self::LeaveApplied => &[NotReversed],
            Self::ConfirmCredit | Self::CreditedByHand => &[CreditRefused],
            Self::Corrected => &[Miscredited],
            Self::Transferred | Self::LeaveOnAccount => &[RefundDue],
            Self::LinkAgain => &[NoLink],
        }
    }
}
