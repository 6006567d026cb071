//! The data that order, invoice and payment share. The package `commerce` and the roles of order to cash declare the same shapes.

mod letters;
mod payment_letters;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::value::Value;

pub(crate) use self::letters::{
    BankDebit, BookedRefund, CreditPurpose, CreditRequest, FirstReading, InvoiceStanding, IssuedInvoice,
    PaymentOffer, ReleaseRequest, ReleasedPayment, StandingChange, TakenDebit, TakenPayment,
};
pub(crate) use self::payment_letters::{
    ClaimedInvoices, OrderClaim, PaymentShare, ReceivedPayment, SettledPayout, StatedPayout, UNKNOWN_PAYER,
    keep_digits, name_meeting,
};
use crate::rules::{Data, Funds, Kept, Text};

/// An invoice as the ERP has it.
#[derive(Debug, Clone, Data)]
pub(crate) struct ErpInvoice {
    pub(crate) id: Text,
    pub(crate) number: Text,
    pub(crate) customer_id: Text,
    /// The customer's name.
    pub(crate) customer: Option<Text>,
    pub(crate) due: Option<Date>,
    pub(crate) total: Funds,
    pub(crate) tax: Funds,
    /// Zero if it is cancelled.
    pub(crate) open: Funds,
    /// By the credit notes that the ERP links to it.
    pub(crate) credited: Option<Funds>,
    /// Settled against an expense, without money and without a credit note.
    pub(crate) written_off: Option<Funds>,
    pub(crate) discount: Option<CashDiscount>,
    /// The amount that is booked on it under the reference that the reading has asked for.
    pub(crate) booked: Option<Funds>,
    /// The part of `booked` that is set against this invoice, if it is a credit note.
    pub(crate) applied: Option<Funds>,
    pub(crate) cancelled: bool,
    /// They add up to `total`.
    pub(crate) parts: Vec<TaxPart>,
    /// The connector's own notes on an invoice that is just issued, for its payment.
    pub(crate) hint: Option<Value>,
}

/// The amount that a customer may deduct when paying in time.
#[derive(Debug, Clone, Data)]
pub(crate) struct CashDiscount {
    pub(crate) until: Date,
    pub(crate) amount: Funds,
}

/// The share of a document that has one tax rate.
#[derive(Debug, Clone, PartialEq, Data)]
pub(crate) struct TaxPart {
    pub(crate) tax_rate: Option<Decimal>,
    pub(crate) net: Funds,
    pub(crate) tax: Funds,
    /// True if it has only shipping, and absent otherwise.
    pub(crate) shipping: Option<bool>,
    /// The ERP's own account and tax code, which it gets back for a credit note.
    pub(crate) booking: Option<Value>,
}

/// Goods on a credit note. With the quantity 0, only their price is cut.
#[derive(Debug, Clone, Data)]
pub(crate) struct CreditedGoods {
    pub(crate) sku: Text,
    pub(crate) quantity: Decimal,
    pub(crate) net: Funds,
}

/// A line of a posting. Its amounts are in the posting's currency.
#[derive(Debug, Clone, Data)]
pub(crate) struct PostedLine {
    pub(crate) sku: Option<Text>,
    pub(crate) quantity: Decimal,
    pub(crate) net: Option<Decimal>,
    pub(crate) tax: Option<Decimal>,
    pub(crate) tax_rate: Option<Decimal>,
    pub(crate) shipping: Option<bool>,
    /// The kind of a line that is no revenue, such as a tip.
    pub(crate) liability: Option<Text>,
}

/// The lines of a posting, which pass from record to record without a copy.
pub(crate) type PostedLines = Vec<Kept<PostedLine>>;

/// An invoice that a search of the ERP has found.
#[derive(Debug, Clone, PartialEq, Data)]
pub(crate) struct InvoiceMatch {
    pub(crate) id: Text,
    pub(crate) number: Text,
    pub(crate) customer: Option<Text>,
    pub(crate) open: Funds,
}

/// The way by which money has come. A user's source may name others than these, so it is no enum.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PaymentChannel(Text);

impl PaymentChannel {
    /// A shop has taken it at checkout.
    pub(crate) const SHOP: Self = Self(Text::new_static("shop"));
    /// A payment provider has reported it.
    pub(crate) const PROVIDER: Self = Self(Text::new_static("provider"));
    /// It is on a bank statement.
    pub(crate) const TRANSFER: Self = Self(Text::new_static("transfer"));
    /// A shop has taken it before the go-live.
    pub(crate) const EARLIER: Self = Self(Text::new_static("earlier"));

    /// Returns the account of the role `receivables` for its money: the one that the payment names, or else the usual one.
    pub(crate) fn choose_account(&self, named: Option<&Text>) -> Text {
        named.cloned().unwrap_or(if *self == Self::TRANSFER { BANK } else { CLEARING })
    }
}

impl Data for PaymentChannel {
    fn decode(value: &Value) -> Result<Self, crate::rules::data::Misfit> {
        Text::decode(value).map(Self)
    }

    fn encode(&self) -> Value {
        self.0.encode()
    }
}

/// The account for money at the bank.
pub(crate) const BANK: Text = Text::new_static("bank");
/// The account for money that a payment provider holds.
pub(crate) const CLEARING: Text = Text::new_static("clearing");

/// The account for money that a provider holds back during a chargeback.
pub(crate) const DISPUTES: Text = Text::new_static("disputes");
/// The account for gains and losses by a provider's exchange rates.
pub(crate) const EXCHANGE: Text = Text::new_static("exchange");

/// The input of `receivables.book_adjustment`.
#[derive(Debug, Data)]
pub(crate) struct ClearingAdjustment {
    pub(crate) reference: Text,
    pub(crate) date: Date,
    /// Positive if it leaves the clearing account.
    pub(crate) amount: Funds,
    pub(crate) account: Text,
    pub(crate) provider: Option<Text>,
}

/// A booking that no shop or provider reports, because it was decided here. The tie-out reads it.
#[derive(Debug, PartialEq, Data)]
pub(crate) struct DecidedBooking {
    pub(crate) reference: Text,
    pub(crate) amount: Funds,
    pub(crate) kind: DecidedKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(crate) enum DecidedKind {
    #[data(name = "credit note")]
    CreditNote,
    Discount,
    #[data(name = "write-off")]
    WriteOff,
    Recovery,
    #[data(name = "exchange difference")]
    ExchangeDifference,
}

/// The input of `receivables.book_payment`.
#[derive(Debug, Data)]
pub(crate) struct PaymentToBook {
    pub(crate) reference: Text,
    pub(crate) customer_id: Text,
    /// Without an invoice, the money is booked on the customer's account.
    pub(crate) invoice_id: Option<Text>,
    pub(crate) account: Text,
    pub(crate) provider: Option<Text>,
    pub(crate) date: Date,
    pub(crate) amount: Funds,
    pub(crate) text: Text,
    /// The connector's own notes from an earlier call.
    pub(crate) hint: Option<Value>,
}

/// One booking of a payment on an invoice.
#[derive(Debug, Clone, Data)]
pub(crate) struct BookedPayment {
    /// The id of the payment's record.
    pub(crate) payment: Text,
    pub(crate) channel: PaymentChannel,
    pub(crate) amount: Funds,
    pub(crate) reference: Text,
    pub(crate) date: Date,
    pub(crate) account: Option<Text>,
    pub(crate) provider: Option<Text>,
}

/// Returns the key of a record for a document's number, as the function `to_key` of the package `texts` does.
pub(crate) fn to_key(number: &str) -> Text {
    let (mut key, mut is_in_gap) = (String::new(), false);
    for letter in number.trim().chars().filter(|letter| *letter != '#') {
        let is_kept = letter.is_ascii_alphanumeric() || matches!(letter, '_' | '.' | '-');
        if is_kept || !is_in_gap {
            key.push(if is_kept { letter } else { '-' });
        }
        is_in_gap = !is_kept;
    }
    key.into()
}

#[cfg(test)]
mod tests {
    use super::to_key;

    #[test]
    fn a_key_has_one_dash_for_each_run_of_other_characters() {
        let keys = [" #INV/2026/1", "A /#/ä1", "A-/1"].map(to_key);
        assert_eq!(keys, ["INV-2026-1", "A-1", "A--1"]);
    }
}
