//! The money in the ERP: payments of customers with the invoices that they are for, refunds, and payouts of the payment provider. Each is
//! put by its external id; from them follow the balances of the bank account and of the clearing account for cards.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use rust_decimal::Decimal;
use serde_json::json;
use syncline_actors::value::Value;

use super::super::call::{RepeatBehaviour, VendorCall, VendorOperation, VendorOutcome, VendorReply};
use super::BASE;
use super::query::reply_with;

/// The account on which payments by card are until they are paid out.
const CLEARING: &str = "card-clearing";

/// The records, by external id.
#[derive(Debug, Default)]
pub(super) struct Receivables {
    payments: BTreeMap<String, Value>,
    refunds: BTreeMap<String, Value>,
    payouts: BTreeMap<String, Value>,
}

/// Returns the operation of a call about money, from the part of the path that names the record.
pub(super) fn operation(call: &VendorCall, rest: &[&str]) -> Option<VendorOperation> {
    let name = match (&call.method, rest) {
        (&Method::PUT, ["customerPayment", _]) => "put_payment",
        (&Method::PUT, ["journalEntry", _]) if call.body.get("custbody_payment").is_some() => "put_refund",
        (&Method::PUT, ["journalEntry", _]) => "put_payout",
        (&Method::GET, ["customerPayment" | "journalEntry", _]) => {
            return Some(VendorOperation { name: "read_booking", kind: RepeatBehaviour::Read });
        }
        _ => return None,
    };
    Some(VendorOperation { name, kind: RepeatBehaviour::Natural })
}

fn amount(record: &Value, path: &str) -> Decimal {
    record.path(path).and_then(Value::as_decimal).unwrap_or_default()
}

fn text(record: &Value, path: &str) -> String {
    record.path(path).map_or_default(Value::to_plain_text)
}

impl Receivables {
    /// Writes a record. The error is the reason why it is wrong.
    pub(super) fn put(
        &mut self,
        operation: &str,
        external: &str,
        call: &VendorCall,
    ) -> Result<VendorOutcome, String> {
        let (records, kind) = match operation {
            "put_payment" => (&mut self.payments, "customerPayment"),
            "put_refund" => (&mut self.refunds, "journalEntry"),
            _ => (&mut self.payouts, "journalEntry"),
        };
        if let Some(why) = find_mistake(operation, &call.body) {
            return Err(why);
        }
        if kind == "journalEntry" && records.contains_key(external) && !call.query.contains_key("replace") {
            return Err("The lines would be added to those that the journal entry has".to_owned());
        }
        let altered = records.insert(external.to_owned(), call.body.clone()).as_ref() != Some(&call.body);
        let reply = VendorReply::empty(204).with("Location", format!("{BASE}/{kind}/{kind}-{external}"));
        Ok(VendorOutcome::with_change(reply, external).with_altered(altered))
    }

    /// Returns a record by the id that [`Self::put`] gave it.
    pub(super) fn find(&self, id: &str) -> Option<&Value> {
        match id.split_once('-')? {
            ("customerPayment", external) => self.payments.get(external),
            (_, external) => self.refunds.get(external).or_else(|| self.payouts.get(external)),
        }
    }

    /// Returns the amount on the clearing account for each record that a query names in quotes.
    pub(super) fn sum_clearing(&self, query: &str) -> VendorReply {
        let named: BTreeSet<&str> = query.split('\'').skip(1).step_by(2).collect();
        let mut rows = Vec::new();
        for external in named {
            let (record, account, total) = if let Some(payment) = self.payments.get(external) {
                (payment, "account.externalId", amount(payment, "payment"))
            } else if let Some(refund) = self.refunds.get(external) {
                let total = amount(refund, "line.items.1.debit") - amount(refund, "line.items.1.credit");
                (refund, "line.items.1.account.externalId", total)
            } else {
                continue;
            };
            if text(record, account) == CLEARING {
                let currency = text(record, "currency.refName");
                rows.push(json!({"externalid": external, "symbol": currency, "total": total.to_string()}));
            }
        }
        reply_with(&rows)
    }

    /// Returns the sum of the payments that are applied to each invoice, by its id.
    pub(super) fn sum_applied(&self) -> BTreeMap<String, Decimal> {
        let mut sums: BTreeMap<String, Decimal> = BTreeMap::new();
        for payment in self.payments.values() {
            for item in payment.path("apply.items").and_then(Value::as_list).unwrap_or_default() {
                *sums.entry(text(item, "doc.id")).or_default() += amount(item, "amount");
            }
        }
        sums
    }

    /// Returns the payments by their reference, which the external id may have only as a hash.
    pub(super) fn payments(&self) -> BTreeMap<String, Value> {
        self.payments.values().map(|payment| (text(payment, "memo"), payment.clone())).collect()
    }

    pub(super) fn refunds(&self) -> BTreeMap<String, Value> {
        self.refunds.clone()
    }

    pub(super) fn payouts(&self) -> BTreeMap<String, Value> {
        self.payouts.clone()
    }

    /// Returns the balance of each account and currency, e.g. `bank EUR`.
    pub(super) fn balances(&self) -> BTreeMap<String, Value> {
        let mut sums: BTreeMap<String, Decimal> = BTreeMap::new();
        let mut add = |account: &str, record: &Value, amount: Decimal| {
            *sums.entry(format!("{account} {}", text(record, "currency.refName"))).or_default() += amount;
        };
        for payment in self.payments.values() {
            add(&text(payment, "account.externalId"), payment, amount(payment, "payment"));
        }
        for entry in self.refunds.values().chain(self.payouts.values()) {
            for line in entry.path("line.items").and_then(Value::as_list).unwrap_or_default() {
                add(&text(line, "account.externalId"), entry, amount(line, "debit") - amount(line, "credit"));
            }
        }
        sums.into_iter().map(|(account, sum)| (account, Value::Decimal(sum))).collect()
    }
}

/// Returns the reason why a record is refused.
fn find_mistake(operation: &str, record: &Value) -> Option<String> {
    match operation {
        "put_payment" => {
            let items = record.path("apply.items").and_then(Value::as_list).unwrap_or_default();
            let applied: Decimal = items.iter().map(|item| amount(item, "amount")).sum();
            let (total, difference) = (amount(record, "payment"), amount(record, "custbody_difference"));
            (total <= Decimal::ZERO || applied + difference > total)
                .then(|| format!("Invalid Field Value {applied} for: apply (the payment has {total})"))
        }
        "put_payout" | "put_refund" => {
            let lines = record.path("line.items").and_then(Value::as_list).unwrap_or_default();
            let sum: Decimal = lines.iter().map(|line| amount(line, "debit") - amount(line, "credit")).sum();
            (!sum.is_zero()).then(|| format!("Please balance transaction: {sum} is left"))
        }
        _ => None,
    }
}
