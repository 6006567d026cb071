//! The letters to and from a payment, except those of its invoices. Sender and receiver use the same type.

use jiff::civil::Date;
use rust_decimal::Decimal;

use super::{InvoiceMatch, PaymentChannel};
use crate::rules::{Data, Funds, Text};

/// Stands for the name of a payer whom the bank does not name, or who does not matter.
pub(crate) const UNKNOWN_PAYER: Text = Text::new_static("unknown");

/// `payment.received`: money has come in, or with a minus has gone back.
#[derive(Debug, Data)]
pub(crate) struct ReceivedPayment {
    pub(crate) channel: PaymentChannel,
    pub(crate) payer: Text,
    pub(crate) text: Text,
    pub(crate) date: Date,
    pub(crate) amount: Funds,
    /// The numbers that it may name.
    pub(crate) invoices: Vec<Text>,
    /// True if the payer is a payment provider.
    #[data(sparse)]
    pub(crate) payout: bool,
    /// The invoices of the order that reports it.
    pub(crate) found: Option<Vec<InvoiceMatch>>,
    /// The payer's own division.
    pub(crate) shares: Option<Vec<PaymentShare>>,
    pub(crate) account: Option<Text>,
    pub(crate) provider: Option<Text>,
    /// The id of the invoice or order that has it already.
    pub(crate) booked_in: Option<Text>,
    /// Stands for the payer's account.
    pub(crate) payer_key: Option<Text>,
    /// The reason why it pays nothing until a person says so.
    pub(crate) doubt: Option<Text>,
    /// The key of the payment that it takes back.
    pub(crate) returns: Option<Text>,
    /// True for a debit that may be a refund which an invoice waits for.
    #[data(sparse)]
    pub(crate) may_be_refund: bool,
    /// The provider whose settlement files may have it as a payout.
    pub(crate) settled_by: Option<Text>,
}

impl ReceivedPayment {
    /// Creates the report of a shop's payment that names no invoice.
    pub(crate) const fn from_shop(payer: Text, text: Text, date: Date, amount: Funds) -> Self {
        Self {
            channel: PaymentChannel::SHOP,
            payer,
            text,
            date,
            amount,
            invoices: Vec::new(),
            payout: false,
            found: None,
            shares: None,
            account: None,
            provider: None,
            booked_in: None,
            payer_key: None,
            doubt: None,
            returns: None,
            may_be_refund: false,
            settled_by: None,
        }
    }
}

/// The most that one invoice is offered, in the payment's currency.
#[derive(Debug, Clone, PartialEq, Data)]
pub(crate) struct PaymentShare {
    pub(crate) number: Text,
    pub(crate) amount: Decimal,
}

/// `order.claim`: a transfer names an order, and asks for its invoices.
#[derive(Debug, Data)]
pub(crate) struct OrderClaim {
    pub(crate) amount: Funds,
    pub(crate) payer: Text,
    pub(crate) date: Date,
}

/// `order.invoiced`: the answer to an [`OrderClaim`].
#[derive(Debug, Data)]
pub(crate) struct ClaimedInvoices {
    pub(crate) numbers: Vec<Text>,
    /// True if the shop or a carrier collects the money, so that the payer is not the customer.
    #[data(default)]
    pub(crate) is_collected: bool,
}

/// `payout.paid` and `payout.received`: a payout as its provider, a shop or the bank states it.
#[derive(Debug, Data)]
pub(crate) struct StatedPayout {
    pub(crate) amount: Funds,
    pub(crate) date: Date,
    pub(crate) provider: Option<Text>,
    pub(crate) fees: Option<Funds>,
    pub(crate) other: Option<Funds>,
    /// Only if a settlement file states it.
    pub(crate) settled: Option<SettledPayout>,
}

/// The further facts that a settlement file has of a payout.
#[derive(Debug, Clone, Data)]
pub(crate) struct SettledPayout {
    /// The provider's name for it, which the bank's line may have in its text.
    pub(crate) number: Text,
    /// The number of its lines.
    pub(crate) lines: i64,
    /// The last day on which the bank may get it.
    pub(crate) until: Date,
    pub(crate) converted: Option<Funds>,
}

/// Returns the digits of a text. A bank may break a reference anywhere, or drop its points.
pub(crate) fn keep_digits(text: &str) -> Text {
    text.chars().filter(char::is_ascii_digit).collect()
}

/// Returns the key of the record at which a provider's payouts of one amount meet the bank's lines.
pub(crate) fn name_meeting(provider: &str, amount: &Funds) -> Text {
    super::to_key(&format!("{provider}-{}-{}", amount.currency(), amount.amount.normalize()))
}
