//! The settings, hooks and sentences that a payment takes from its file.

use std::collections::BTreeMap;

use jiff::civil::Date;
use syncline_macros::Data;

use crate::commerce::InvoiceMatch;
use crate::rules::{Funds, Text, given};

/// The reason why money is left, or stays on an invoice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Data)]
pub(super) enum PaymentTrouble {
    NoReference,
    NoPayout,
    /// No settlement file of this provider has it.
    NotSettled,
    /// The ERP lacks the invoices with these numbers.
    UnknownInvoices,
    /// The payer's own shares add up to less.
    AboveStated,
    /// A person's shares add up to less.
    LeftOver,
    /// The order with this key has not answered.
    NotInvoiced,
    /// The invoice with this number takes no more messages.
    EndedBeforeOffer,
    EndedBeforeRelease,
    NoCustomer,
    /// The ERP has refused the booking on account, for this reason.
    RefusedOnAccount,
    /// The ERP has these bookings, which a restore has lost.
    BookedBeforeRestore,
    Unapplied,
    Reopened,
    /// The payment that this debit resembles was not taken back.
    NotReturned,
}

given! {
    /// Returns the text with which the company's references begin.
    fn prefix() -> Text;
    /// Returns the text with which the ids of the company's invoices begin.
    fn invoice_prefix() -> Text;
    fn today() -> Date;
    fn can_suggest() -> bool;
    fn can_find_lost() -> bool;
    fn can_find_payouts() -> bool;
    fn can_adjust() -> bool;
    /// Returns the id of the company's payment with this key.
    fn name_payment(key: &Text) -> Text;
    /// Returns the keys of the orders that a transfer's text may name.
    fn list_order_keys(text: &Text) -> Vec<Text>;
    /// Returns the keys under which a shop would have reported a payout on these days.
    fn list_payout_keys(amount: &Funds, days: &Vec<Date>) -> Vec<Text>;
    /// Returns the ids of the invoices that a person means, as the confirmation has shown them.
    fn choose_invoices(applied: &BTreeMap<Text, Funds>, key: &Text) -> Vec<Text>;
    fn describe_trouble(trouble: PaymentTrouble, about: &Text) -> Text;
    fn describe_doubt(invoices: &Vec<InvoiceMatch>) -> Text;
    /// Describes a second report. `booked_in` is empty unless it is booked already.
    fn describe_report(amount: &Funds, day: Date, booked_in: &Text) -> Text;
    /// Returns the reason on a credit note for a refund that only the provider has reported.
    fn describe_refund() -> Text;
}
