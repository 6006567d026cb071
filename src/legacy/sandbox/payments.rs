//! The simulated payment provider, modelled on Stripe: payment intents, refunds, disputes, and payouts with the lines of which they
//! consist. Amounts are whole cents, requests are forms.
//!
//! Customers pay at `screen/charges`, whatever amount they like. `screen/refunds`, `screen/refunds/{id}/failed`, `screen/disputes`,
//! `screen/disputes/{id}/{won|lost}` and `screen/payouts` are what people do in the provider's dashboard, or what happens there. Each
//! sends a webhook. It keeps 1.4 % and 25 cents of a charge, and 15.00 for a dispute.
//!
//! An intent that is confirmed with a payment method is a direct debit. It fails if the id of the method ends in `-EMPTY`.

use std::collections::BTreeMap;

use http::Method;
use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive as _;
use serde_json::{Value as Json, json};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::{is_bearer, read_form};
use super::call::{
    KeyRetention, RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

/// The fee for a dispute, in cents.
const DISPUTE_FEE: i64 = 1_500;

/// The type of payment method of a direct debit.
const DEBIT: &str = "sepa_debit";

/// The most lines of a payout in one answer.
const PAGE_MAX: usize = 100;

/// A payment that a customer can make on a hosted page.
#[derive(Debug)]
struct PaymentIntent {
    amount: i64,
    currency: String,
    invoice: String,
    status: &'static str,
}

#[derive(Debug)]
struct Charge {
    amount: i64,
    currency: String,
    /// The amount returned to the customer.
    returned: i64,
}

#[derive(Debug)]
struct Dispute {
    charge: String,
    amount: i64,
    reason: String,
    status: &'static str,
}

/// A line of the provider's balance.
#[derive(Debug)]
struct BalanceLine {
    kind: &'static str,
    /// The charge, refund, dispute or payout.
    source: String,
    /// The charge that it is about; empty for a payout.
    charge: String,
    amount: i64,
    fee: i64,
    currency: String,
    /// The payout that it is in.
    payout: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Payments {
    intents: BTreeMap<String, PaymentIntent>,
    charges: BTreeMap<String, Charge>,
    refunds: usize,
    disputes: BTreeMap<String, Dispute>,
    lines: Vec<BalanceLine>,
    payouts: usize,
    /// Type and object of each event that is to be sent.
    events: Vec<(&'static str, Json)>,
}

/// Returns an amount in cents as the decimal that people write.
fn to_decimal(cents: i64) -> Value {
    Value::Decimal(Decimal::new(cents, 2))
}

impl Payments {
    /// Adds an event to a result. Its webhook follows.
    fn announce(&mut self, mut done: VendorOutcome, kind: &'static str, object: Json) -> VendorOutcome {
        self.events.push((kind, object));
        if let Some(change) = &mut done.change {
            change.deferred = Some((self.events.len() - 1).to_string());
        }
        done
    }

    fn reject(&self, why: &str) -> VendorOutcome {
        VendorOutcome::without_change(self.refuse(400, why))
    }

    fn create_intent(&mut self, call: &VendorCall) -> VendorOutcome {
        let form = read_form(call);
        let text = |name: &str| form.get(name).cloned().unwrap_or_default();
        let Some(amount) = text("amount").parse().ok().filter(|amount| *amount > 0) else {
            return self.reject("Invalid integer: amount");
        };
        let (currency, invoice) = (text("currency"), text("metadata[invoice]"));
        if text("confirm") == "true" {
            if text("customer").is_empty() || text("allowed_payment_method_types[0]") != DEBIT {
                return self.reject("The PaymentMethod needs its customer and its type");
            }
            return self.collect(&invoice, (amount, &currency), &text("customer"), &text("payment_method"));
        }
        let id = format!("pi_{:08}", self.intents.len() + 1);
        let reply = VendorReply::json(
            200,
            json!({"id": id, "amount": amount, "currency": currency, "status": "requires_payment_method"}),
        );
        let intent =
            PaymentIntent { amount, currency, invoice: invoice.clone(), status: "requires_payment_method" };
        self.intents.insert(id, intent);
        VendorOutcome::with_change(reply, invoice)
    }

    /// Collects an amount by direct debit. A webhook brings the result.
    fn collect(&mut self, invoice: &str, money: (i64, &str), customer: &str, method: &str) -> VendorOutcome {
        let number = self.events.len() + 1;
        let reply = VendorReply::json(
            200,
            json!({"id": format!("pi_debit_{number:08}"), "amount": money.0, "currency": money.1, "status": "processing"}),
        );
        let done = VendorOutcome::with_change(reply, format!("debit {invoice}"));
        if method.ends_with("-EMPTY") {
            let object = json!({"id": format!("py_{number:08}"), "failure_message": "The account has insufficient funds.",
                "payment_method_details": {"type": DEBIT}, "metadata": {"invoice": invoice}});
            return self.announce(done, "charge.failed", object);
        }
        let object = self.add_charge(invoice, money, customer, DEBIT);
        self.announce(done, "charge.succeeded", object)
    }

    /// Changes the amount of an intent, or cancels it.
    fn update_intent(&mut self, id: &str, cancel: bool, call: &VendorCall) -> VendorOutcome {
        let amount = read_form(call).get("amount").and_then(|amount| amount.parse().ok());
        let Some(intent) = self.intents.get_mut(id) else {
            return self.reject(&format!("No such payment_intent: '{id}'"));
        };
        if intent.status != "requires_payment_method" {
            let why = format!("This PaymentIntent's status is {}", intent.status);
            let body = json!({"error": {"code": "payment_intent_unexpected_state", "message": why}});
            return VendorOutcome::without_change(VendorReply::json(400, body));
        }
        match amount {
            _ if cancel => intent.status = "canceled",
            Some(amount) if amount > 0 => intent.amount = amount,
            _ => return self.reject("Invalid integer: amount"),
        }
        let reply =
            VendorReply::json(200, json!({"id": id, "amount": intent.amount, "status": intent.status}));
        VendorOutcome::with_change(reply, intent.invoice.clone())
    }

    /// Pays as a customer: `invoice` (several are separated by commas), `amount`, `currency` and `name`.
    fn charge(&mut self, call: &VendorCall) -> VendorOutcome {
        let text = |path: &str| call.text(path).unwrap_or_default();
        let amount = call.body.get("amount").and_then(cents).filter(|amount| *amount > 0);
        let Some(amount) = amount else { return self.reject("Invalid amount") };
        let (invoice, currency) = (text("invoice"), text("currency").to_lowercase());
        if let Some(intent) = self.intents.values_mut().rfind(|intent| intent.invoice == invoice)
            && intent.amount == amount
            && intent.status == "requires_payment_method"
        {
            intent.status = "succeeded";
        }
        let object = self.add_charge(&invoice, (amount, &currency), &text("name"), "card");
        let reply = VendorReply::json(200, json!({"id": object["id"]}));
        self.announce(VendorOutcome::with_change(reply, invoice), "charge.succeeded", object)
    }

    /// Books a charge, and returns it as its webhook shows it.
    fn add_charge(
        &mut self,
        invoice: &str,
        (amount, currency): (i64, &str),
        name: &str,
        method: &str,
    ) -> Json {
        let id = format!("ch_{:08}", self.charges.len() + 1);
        self.charges.insert(id.clone(), Charge { amount, currency: currency.to_owned(), returned: 0 });
        self.add_line("charge", &id, &id, amount, amount * 14 / 1000 + 25);
        json!({
            "id": id, "object": "charge", "amount": amount, "currency": currency, "status": "succeeded",
            "description": format!("Invoice {invoice}"), "billing_details": {"name": name},
            "payment_method_details": {"type": method},
            "metadata": {"invoice": invoice},
        })
    }

    fn add_line(&mut self, kind: &'static str, source: &str, charge: &str, amount: i64, fee: i64) {
        let currency = self.charges.get(charge).map_or_default(|charge| charge.currency.clone());
        let (source, charge) = (source.to_owned(), charge.to_owned());
        self.lines.push(BalanceLine { kind, source, charge, amount, fee, currency, payout: None });
    }

    fn refund(&mut self, id: &str, amount: i64) -> VendorOutcome {
        let Some(charge) = self.charges.get_mut(id) else {
            return self.reject(&format!("No such charge: '{id}'"));
        };
        let left = charge.amount - charge.returned;
        if amount <= 0 || amount > left {
            let why =
                format!("Refund amount ({amount}) is greater than unrefunded amount on charge ({left})");
            return self.reject(&why);
        }
        charge.returned += amount;
        let currency = charge.currency.clone();
        self.refunds += 1;
        let refund = format!("re_{:08}", self.refunds);
        self.add_line("refund", &refund, id, -amount, 0);
        let object = json!({"id": refund, "object": "refund", "charge": id, "amount": amount, "currency": currency,
            "status": "succeeded"});
        self.announce(
            VendorOutcome::with_change(VendorReply::json(200, object.clone()), id),
            "refund.created",
            object,
        )
    }

    /// Corrects a refund that had succeeded: its money is back in our balance.
    fn fail_refund(&mut self, id: &str) -> VendorOutcome {
        let Some(line) =
            self.lines.iter().rfind(|line| line.source == id).filter(|line| line.kind == "refund")
        else {
            return self.reject(&format!("refund '{id}' cannot fail"));
        };
        let (charge, amount) = (line.charge.clone(), -line.amount);
        let object = json!({"id": id, "object": "refund", "charge": charge, "amount": amount, "currency": line.currency,
            "status": "failed"});
        if let Some(charge) = self.charges.get_mut(&charge) {
            charge.returned -= amount;
        }
        self.add_line("refund_failure", id, &charge, amount, 0);
        self.announce(
            VendorOutcome::with_change(VendorReply::json(200, object.clone()), charge),
            "refund.updated",
            object,
        )
    }

    /// Opens a dispute, which withdraws the rest of a charge from our balance.
    fn open_dispute(&mut self, call: &VendorCall) -> VendorOutcome {
        let (id, reason) = (call.text("charge").unwrap_or_default(), call.text("reason").unwrap_or_default());
        let left = self.charges.get(&id).map_or(0, |charge| charge.amount - charge.returned);
        if left == 0 {
            return self.reject(&format!("nothing is left of charge '{id}'"));
        }
        let dispute = format!("dp_{:08}", self.disputes.len() + 1);
        let new = Dispute { charge: id.clone(), amount: left, reason, status: "needs_response" };
        self.disputes.insert(dispute.clone(), new);
        self.add_line("adjustment", &dispute, &id, -left, DISPUTE_FEE);
        let object = self.describe_dispute(&dispute);
        let reply = VendorReply::json(200, json!({"id": dispute}));
        self.announce(VendorOutcome::with_change(reply, id), "charge.dispute.created", object)
    }

    fn close_dispute(&mut self, id: &str, status: &'static str) -> VendorOutcome {
        let Some(dispute) = self.disputes.get_mut(id).filter(|dispute| dispute.status == "needs_response")
        else {
            return self.reject(&format!("dispute '{id}' cannot be closed"));
        };
        dispute.status = status;
        let (charge, amount) = (dispute.charge.clone(), dispute.amount);
        if status == "won" {
            self.add_line("adjustment", id, &charge, amount, 0);
        } else if let Some(charge) = self.charges.get_mut(&charge) {
            charge.returned += amount;
        }
        let object = self.describe_dispute(id);
        self.announce(
            VendorOutcome::with_change(VendorReply::json(200, object.clone()), charge),
            "charge.dispute.closed",
            object,
        )
    }

    fn describe_dispute(&self, id: &str) -> Json {
        let dispute = &self.disputes[id];
        let currency = self.charges.get(&dispute.charge).map(|charge| charge.currency.clone());
        json!({"id": id, "object": "dispute", "charge": dispute.charge, "amount": dispute.amount,
            "currency": currency, "reason": dispute.reason, "status": dispute.status})
    }

    /// Pays out the remaining amounts of these charges (`charges`, a list), less fees. Returns the payout's reference and its amount.
    fn pay_out(&mut self, call: &VendorCall) -> VendorOutcome {
        let charges = call.body.get("charges").and_then(Value::as_list).unwrap_or_default();
        let charges: Vec<String> = charges.iter().map(Value::to_plain_text).collect();
        self.payouts += 1;
        let (id, reference) = (format!("po_{:08}", self.payouts), format!("STR{:08}", self.payouts));
        let (mut net, mut currency) = (0, String::new());
        for line in &mut self.lines {
            if line.payout.is_none() && charges.contains(&line.charge) {
                line.payout = Some(id.clone());
                net += line.amount - line.fee;
                currency.clone_from(&line.currency);
            }
        }
        self.lines.push(BalanceLine {
            kind: "payout",
            source: id.clone(),
            charge: String::new(),
            amount: -net,
            fee: 0,
            currency: currency.clone(),
            payout: Some(id.clone()),
        });
        let object = json!({"id": id, "object": "payout", "amount": net, "currency": currency, "status": "paid",
            "trace_id": {"status": "supported", "value": reference}});
        let reply = json!({"id": id, "reference": reference, "amount": Decimal::new(net, 2).to_string()});
        self.announce(
            VendorOutcome::with_change(VendorReply::json(200, reply), reference),
            "payout.paid",
            object,
        )
    }

    fn list_lines(&self, call: &VendorCall) -> VendorReply {
        let text = |name: &str| call.query.get(name).map_or_default(String::as_str);
        let limit = text("limit").parse().unwrap_or(10).min(PAGE_MAX);
        let after = text("starting_after").strip_prefix("txn_").and_then(|number| number.parse().ok());
        let mut found = self.lines.iter().enumerate().filter(|(place, line)| {
            line.payout.as_deref() == Some(text("payout")) && after.is_none_or(|after: usize| *place > after)
        });
        let describe = |(place, line): (usize, &BalanceLine)| {
            json!({"id": format!("txn_{place}"), "object": "balance_transaction", "type": line.kind,
                "source": line.source, "amount": line.amount, "fee": line.fee, "net": line.amount - line.fee,
                "currency": line.currency})
        };
        let page: Vec<_> = found.by_ref().take(limit).map(describe).collect();
        VendorReply::json(200, json!({"object": "list", "has_more": found.next().is_some(), "data": page}))
    }

    /// Returns our balance at the provider before fees, by currency.
    fn balances(&self) -> BTreeMap<String, Value> {
        let mut sums: BTreeMap<String, i64> = BTreeMap::new();
        for line in self.lines.iter().filter(|line| line.payout.is_none()) {
            *sums.entry(line.currency.to_uppercase()).or_default() += line.amount;
        }
        sums.into_iter().map(|(currency, cents)| (currency, to_decimal(cents))).collect()
    }
}

/// Returns an amount in cents.
fn cents(amount: &Value) -> Option<i64> {
    let amount = amount.as_text().map_or_else(|| amount.as_decimal(), Value::parse_decimal)?;
    (amount * Decimal::ONE_HUNDRED).to_i64()
}

impl System for Payments {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let (name, kind) = match (&call.method, &call.parts()[..]) {
            (&Method::POST, ["v1", "payment_intents"]) => ("create_intent", RepeatBehaviour::Keyed),
            (&Method::POST, ["v1", "payment_intents", _] | ["v1", "payment_intents", _, "cancel"]) => {
                ("update_intent", RepeatBehaviour::Keyed)
            }
            (&Method::POST, ["v1", "refunds"]) => ("refund", RepeatBehaviour::Keyed),
            (&Method::POST, ["v1", "disputes", _, "close"]) => ("close_dispute", RepeatBehaviour::Keyed),
            (&Method::GET, ["v1", "balance_transactions"]) => ("list_payout", RepeatBehaviour::Read),
            (&Method::POST, ["screen", "charges"]) => ("pay", RepeatBehaviour::Natural),
            (&Method::POST, ["screen", "refunds"]) => ("refund_by_hand", RepeatBehaviour::Natural),
            (&Method::POST, ["screen", "refunds", _, "failed"]) => ("fail_refund", RepeatBehaviour::Natural),
            (&Method::POST, ["screen", "disputes"]) => ("dispute", RepeatBehaviour::Natural),
            (&Method::POST, ["screen", "disputes", _, "won" | "lost"]) => {
                ("decide_dispute", RepeatBehaviour::Natural)
            }
            (&Method::POST, ["screen", "payouts"]) => ("pay_out", RepeatBehaviour::Natural),
            _ => return None,
        };
        Some(VendorOperation { name, kind })
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if is_bearer(call) { Ok(()) } else { Err(self.refuse(401, "Invalid API Key provided")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let id = call.path.get(2).cloned().unwrap_or_default();
        match operation {
            "create_intent" => self.create_intent(call),
            "update_intent" => self.update_intent(&id, call.path.len() > 3, call),
            "refund" => {
                let form = read_form(call);
                let text = |name: &str| form.get(name).map_or_default(String::as_str);
                self.refund(text("charge"), text("amount").parse().unwrap_or_default())
            }
            "close_dispute" => self.close_dispute(&id, "lost"),
            "pay" => self.charge(call),
            "refund_by_hand" => {
                let amount = call.body.get("amount").and_then(cents).unwrap_or_default();
                self.refund(&call.text("charge").unwrap_or_default(), amount)
            }
            "fail_refund" => self.fail_refund(&id),
            "dispute" => self.open_dispute(call),
            "decide_dispute" => self.close_dispute(&id, if call.path[3] == "won" { "won" } else { "lost" }),
            "pay_out" => self.pay_out(call),
            _ => VendorOutcome::without_change(self.list_lines(call)),
        }
    }

    fn memory(&self) -> KeyRetention {
        KeyRetention { busy: true, ..KeyRetention::default() }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let kind = match status {
            429 => "rate_limit_error",
            500.. => "api_error",
            _ => "invalid_request_error",
        };
        VendorReply::json(
            status,
            json!({"error": {"type": kind, "code": "parameter_invalid", "message": why}}),
        )
    }

    fn all_records(&self) -> RecordSet {
        let charge = |(id, charge): (&String, &Charge)| {
            let fields = [("amount", to_decimal(charge.amount)), ("returned", to_decimal(charge.returned))];
            (id.clone(), Value::map(fields))
        };
        let intent = |intent: &PaymentIntent| {
            let fields = [
                ("amount", to_decimal(intent.amount)),
                ("currency", Value::from(intent.currency.to_uppercase())),
                ("status", Value::from(intent.status)),
            ];
            (intent.invoice.clone(), Value::map(fields))
        };
        RecordSet::from([
            ("charge", self.charges.iter().map(charge).collect()),
            ("intent", self.intents.values().map(intent).collect()),
            ("balance", self.balances()),
        ])
    }

    fn run_deferred(&mut self, reference: &str, at: Timestamp) -> Option<Json> {
        let (kind, object) = self.events.get(reference.parse::<usize>().ok()?)?;
        // The sender fills in the id, which every attempt has in common.
        Some(json!({"id": null, "object": "event", "api_version": "2025-03-31.basil", "created": at.0 / 1000,
            "livemode": false, "type": kind, "data": {"object": object}}))
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

    use super::*;

    fn act(payments: &mut Payments, path: &str, body: &Json) -> Json {
        let raw = body.to_string().into_bytes();
        let call = VendorCall::new(Method::POST, path, "", HeaderMap::new(), raw, Timestamp(0));
        let operation = payments.operation(&call).unwrap();
        serde_json::from_str(&payments.perform(operation.name, &call).reply.body).unwrap()
    }

    #[test]
    fn a_payout_is_what_was_charged_less_fees_and_what_went_back() {
        let mut payments = Payments::default();
        let paid = json!({"invoice": "INV1", "amount": "119.00", "currency": "EUR", "name": "ACME"});
        let one = act(&mut payments, "screen/charges", &paid)["id"].clone();
        let other = act(&mut payments, "screen/charges", &paid)["id"].clone();
        act(&mut payments, "screen/refunds", &json!({"charge": one, "amount": "19.00"}));
        assert_eq!(payments.balances()["EUR"].to_plain_text(), "219.00");
        let payout = act(&mut payments, "screen/payouts", &json!({"charges": [one]}));
        assert_eq!(payout["amount"], "98.09", "119.00 - 19.00 - 1.91");
        assert_eq!(payments.balances()["EUR"].to_plain_text(), "119.00", "the other charge is left");
        let dispute =
            act(&mut payments, "screen/disputes", &json!({"charge": other, "reason": "fraudulent"}));
        assert_eq!(payments.balances()["EUR"].to_plain_text(), "0.00");
        let id = dispute["id"].as_str().unwrap();
        act(&mut payments, &format!("screen/disputes/{id}/won"), &json!({}));
        assert_eq!(payments.balances()["EUR"].to_plain_text(), "119.00");
    }
}
