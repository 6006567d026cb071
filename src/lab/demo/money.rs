//! The people who handle money: accountants who issue invoices in the ERP, customers who pay them by card or by bank transfer, and the
//! payment provider that pays out. And the check that all of them agree to the cent.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use rust_decimal::Decimal;
use serde_json::{Value as Json, json};
use syncline_actors::value::Value;
use syncline_api::Operate;

use super::agree::SystemsAudit;
use super::stage::DemoStage;
use super::{Error, StallError};

/// The check at the end, over all invoices, payments and payouts.
pub(super) const AGREE: &str = "money agrees to the cent";

/// A due date far in the future.
pub(super) const IN_TIME: &str = "2099-12-31";

/// A due date in the past.
pub(super) const TOO_LATE: &str = "2026-01-30";

/// Returns the amount of the invoice with this number: some euros and cents, different for each.
pub(super) fn invoice_amount(number: u64) -> Decimal {
    Decimal::new(i64::try_from(5_000 + (number * 7_919) % 90_000).unwrap_or(5_000), 2)
}

impl DemoStage {
    /// Does something at a system's screen and returns the answer.
    pub(super) fn use_screen(
        &self,
        system: &'static str,
        screen: &str,
        what: &Json,
    ) -> Result<Json, StallError> {
        let (status, body) = self.sandbox.act(system, Method::POST, screen, what);
        match serde_json::from_str(&body) {
            Ok(answer) if matches!(status, 200..300) => Ok(answer),
            _ => {
                Err(StallError(format!("{system} does not take what is typed at {screen}: {status} {body}")))
            }
        }
    }

    /// Issues an invoice in the ERP, without an order. Returns its number.
    pub(super) fn issue_invoice(&self, number: u64, total: Decimal, due: &str) -> Result<String, StallError> {
        self.issue_invoice_with(number, total, due, |_| {})
    }

    /// Issues an invoice like [`DemoStage::issue_invoice`], after `edit` has added to the form.
    pub(super) fn issue_invoice_with(
        &self,
        number: u64,
        total: Decimal,
        due: &str,
        edit: impl FnOnce(&mut Json),
    ) -> Result<String, StallError> {
        let tax = (total * Decimal::new(19, 0) / Decimal::new(119, 0)).round_dp(2);
        let mut what = json!({
            "entity": {"id": format!("CUST-{number:06}"), "refName": format!("Customer {number}")},
            "email": format!("accounts-{number}@customer.example"),
            "currency": {"refName": "EUR"},
            "total": to_number(total),
            "taxTotal": to_number(tax),
            "dueDate": due,
        });
        edit(&mut what);
        read_text(&self.use_screen("erp", "screen/invoices", &what)?, "tranId")
    }

    /// Pays by card as a customer. Returns the provider's id of the payment.
    pub(super) fn pay_by_card(
        &self,
        invoice: &str,
        amount: Decimal,
        currency: &str,
    ) -> Result<String, StallError> {
        let what = json!({"invoice": invoice, "amount": amount.to_string(), "currency": currency, "name": "A. Buyer"});
        read_text(&self.use_screen("payments", "screen/charges", &what)?, "id")
    }

    /// Sends money to our bank account. Returns the bank's id of the line.
    pub(super) fn transfer(
        &self,
        name: &str,
        text: &str,
        amount: Decimal,
        currency: &str,
    ) -> Result<String, StallError> {
        let what = json!({"name": name, "text": text, "amount": amount.to_string(), "currency": currency});
        read_text(&self.use_screen("bank", "screen/lines", &what)?, "id")
    }

    /// Simulates a dispute of a payment by the customer's bank. Returns the provider's id of the dispute.
    pub(super) fn dispute_charge(&self, charge: &str) -> Result<String, StallError> {
        let what = json!({"charge": charge, "reason": "fraudulent"});
        read_text(&self.use_screen("payments", "screen/disputes", &what)?, "id")
    }

    /// Decides a dispute as the customer's bank.
    pub(super) fn decide_dispute(&self, dispute: &str, won: bool) -> Result<(), StallError> {
        let how = if won { "won" } else { "lost" };
        self.use_screen("payments", &format!("screen/disputes/{dispute}/{how}"), &json!({})).map(drop)
    }

    /// Simulates the provider's payout of these payments. Returns the reference, and the amount that arrives.
    pub(super) fn pay_out(&self, charges: &[String]) -> Result<(String, Decimal), StallError> {
        let answer = self.use_screen("payments", "screen/payouts", &json!({"charges": charges}))?;
        let amount = read_text(&answer, "amount")?;
        let odd = || StallError(format!("a payout of `{amount}`"));
        Ok((read_text(&answer, "reference")?, Value::parse_decimal(&amount).ok_or_else(odd)?))
    }
}

fn to_number(amount: Decimal) -> Json {
    serde_json::from_str(&amount.to_string()).expect("a decimal is a number in JSON")
}

pub(super) fn read_text(answer: &Json, name: &str) -> Result<String, StallError> {
    let text = answer[name].as_str().map(str::to_owned);
    text.ok_or_else(|| StallError(format!("an answer without {name}: {answer}")))
}

/// Compares bank, payment provider, ERP and entities, by currency. Returns the figures, and the differences.
pub(super) fn compare_balances(audit: &SystemsAudit) -> (String, Vec<String>) {
    let mut bank: BTreeMap<String, Decimal> = BTreeMap::new();
    for line in audit.records("bank", "line") {
        let of = |name: &str| line.get(name).map(Value::to_plain_text).unwrap_or_default();
        *bank.entry(of("currency")).or_default() += Value::parse_decimal(&of("amount")).unwrap_or_default();
    }
    let recorded = |system: &str, kind: &str, key: &str| {
        audit.record(system, kind, key).and_then(|balance| balance.as_decimal()).unwrap_or_default()
    };
    let currencies: BTreeSet<String> = bank.keys().cloned().chain(audit.currencies()).collect();
    let (mut told, mut wrong) = (Vec::new(), Vec::new());
    for currency in currencies {
        let at_bank = bank.get(&currency).copied().unwrap_or_default();
        let at_provider = recorded("payments", "balance", &currency);
        for (what, one, other) in [
            ("bank and ERP", at_bank, recorded("erp", "account", &format!("bank {currency}"))),
            (
                "payment provider and ERP",
                at_provider,
                recorded("erp", "account", &format!("card-clearing {currency}")),
            ),
            ("invoices and payments", audit.sum("invoices", &currency), audit.sum("payments", &currency)),
        ] {
            if one != other {
                wrong.push(format!("{what}: {one} and {other} {currency}"));
            }
        }
        told.push(format!("{at_bank} {currency} in the bank, {at_provider} at the payment provider"));
    }
    (told.join("; "), wrong)
}

/// Compares the close checklist with the ERP: it must have the money of all payments, add up, and list exactly the `unapplied` payments.
pub(super) async fn check_close(
    operate: &dyn Operate,
    audit: &SystemsAudit,
    unapplied: u64,
) -> Result<(String, Vec<String>), Error> {
    let now = operate.close_checklist(None).await?;
    // The month may have changed during the demo.
    let before = operate.close_checklist(Some(now.month_before)).await?;
    let (sums, mut items) = ([now.sums, before.sums].concat(), now.items);
    let uneven = sums.iter().filter(|sum| sum.difference != "0");
    let mut wrong: Vec<String> = uneven.map(|sum| format!("does not add up: {sum:?}")).collect();
    let mut gaps: BTreeMap<String, Decimal> = BTreeMap::new();
    for sum in sums.iter().filter(|sum| sum.process == "payment") {
        *gaps.entry(sum.currency.clone()).or_default() +=
            Value::parse_decimal(&sum.total).unwrap_or_default();
    }
    for payment in audit.records("erp", "payment") {
        let text = |path: &str| payment.path(path).map(Value::to_plain_text).unwrap_or_default();
        *gaps.entry(text("currency.refName")).or_default() -=
            Value::parse_decimal(&text("payment")).unwrap_or_default();
    }
    gaps.retain(|_, gap| !gap.is_zero());
    wrong.extend(
        gaps.iter().map(|(currency, gap)| format!("the close has {gap} {currency} more than the ERP")),
    );
    items.retain(|item| !item.entity.starts_with("quarantine/"));
    if items.len() as u64 != unapplied {
        wrong.push(format!("{unapplied} payments are unapplied, but the close lists {items:?}"));
    }
    Ok((format!("{} sums agree, {unapplied} unapplied payments are listed", sums.len()), wrong))
}
