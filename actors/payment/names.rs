//! The names by which a payment knows invoices and customers.

use syncline_model::hash::Hash;

use crate::commerce::to_key;
use crate::rules::Text;

/// The digits of a hash that stand for a customer.
const CUSTOMER_KEY_DIGITS: usize = 16;

/// Returns the text under which a payer's record knows a customer. It has no personal data.
pub(super) fn hash_customer(name: &str) -> Text {
    Hash::of(name.as_bytes()).to_string().chars().take(CUSTOMER_KEY_DIGITS).collect()
}

/// Returns the id of the record of the invoice with this number.
pub(super) fn name_invoice(prefix: &str, number: &str) -> Text {
    format!("{prefix}{}", to_key(number)).into()
}

pub(super) fn is_same_number(one: &str, other: &str) -> bool {
    one.to_uppercase() == other.to_uppercase()
}
