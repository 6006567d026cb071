//! Orders of a shop, on the order-to-cash package: paid by card or by transfer, edited, shipped in parts, refunded, cancelled and held.

use std::sync::Arc;

use rust_decimal::Decimal;
use serde_json::{Value as Json, json};
use syncline_actors::money::MoneyAmount;
use syncline_actors::value::Value;

use super::agree::{EntitySample, SystemsAudit};
use super::basket::{BOOK, Basket, LAMP, MUG, find_today};
use super::stage::DemoStage;
use super::{Expectation, StallError};

pub(super) const KIND: &str = "order";
pub(super) const INVOICE: &str = "invoice";
pub(super) const PAYMENT: &str = "payment";

/// An order that is being played.
struct OrderPlay {
    stage: Arc<DemoStage>,
    key: String,
    basket: Basket,
    /// The keys of its transfers.
    transfers: Vec<String>,
}

/// Plays the order with this number.
pub(super) async fn play(stage: Arc<DemoStage>, number: u64) -> Result<Vec<Expectation>, StallError> {
    let (variant, mugs) = (number % 20, 2 + i64::try_from(number % 3).unwrap_or_default());
    // company.yaml holds large orders.
    let goods = [(MUG, mugs), (BOOK, 1), (LAMP, if matches!(variant, 15 | 16) { 150 } else { 1 })];
    let basket = Basket::new(100_000 + number, &goods);
    let mut play =
        OrderPlay { stage, key: format!("webshop-{}", basket.number), basket, transfers: Vec::new() };
    let end: &'static [&'static str] = match variant {
        8 | 17 => {
            play.save(|basket| basket.ship(&goods), "awaiting_payment").await?;
            if variant == 17 {
                return play.end(&["awaiting_payment"], &["open"]).await;
            }
            play.pay_last_invoice().await?;
            &["paid"]
        }
        9 => {
            play.save(|basket| basket.pay().ship(&goods), "paid").await?;
            play.save(|basket| basket.refund(&[(MUG, 1)], "returned"), "paid").await?;
            &["paid"]
        }
        10 => {
            play.save(Basket::pay, "awaiting_shipment").await?;
            play.save(|basket| basket.add(BOOK, 2), "awaiting_payment").await?;
            play.save(|basket| basket.pay().ship(&[&goods[..], &[(BOOK, 2)]].concat()), "paid").await?;
            &["paid"]
        }
        11 => {
            play.save(|basket| basket, "awaiting_shipment").await?;
            play.save(Basket::cancel, "withdrawn").await?;
            &["withdrawn"]
        }
        12 => {
            play.save(Basket::pay, "awaiting_shipment").await?;
            play.save(|basket| basket.refund(&goods, "unsent").cancel(), "reversed").await?;
            &["reversed"]
        }
        13 => {
            play.save(|basket| basket, "awaiting_shipment").await?;
            play.transfer(
                play.basket.report["order"]["total"].clone(),
                &format!("Order {}", play.basket.number),
                &[],
            )
            .await?;
            play.save(|basket| basket.ship(&goods), "paid").await?;
            &["paid"]
        }
        14 => {
            play.save(|basket| basket.ship_part(&goods[..1]), "awaiting_payment").await?;
            play.pay_last_invoice().await?;
            play.stage.wait_for_state(KIND, &play.key, &["awaiting_shipment"]).await?;
            play.save(|basket| basket.ship(&goods[1..]), "awaiting_payment").await?;
            play.pay_last_invoice().await?;
            &["paid"]
        }
        15 => {
            play.save(|basket| basket, "held").await?;
            let reason = "The customer has confirmed the 150 lamps.";
            play.stage.choose(KIND, &play.key, "held", ("Release it", reason)).await?;
            play.save(|basket| basket.pay().ship(&goods), "paid").await?;
            &["paid"]
        }
        16 => play.save(|basket| basket, "held").await.map(|()| &["held"])?,
        19 => {
            play.basket.report["left_out"] = json!("It is a test order.");
            play.save(Basket::pay, "skipped").await?;
            return Ok(vec![Expectation::new(KIND, &play.key, &["skipped"])]);
        }
        // Nothing waits in between, so the webhooks overtake each other.
        _ => {
            play.put()?;
            play.basket.pay();
            play.put()?;
            play.save(|basket| basket.ship(&goods), "paid").await?;
            &["paid"]
        }
    };
    play.end(end, &["settled"]).await
}

impl OrderPlay {
    fn put(&self) -> Result<(), StallError> {
        self.stage.edit_screen(
            "webshop",
            &format!("screen/orders/{}", self.basket.number),
            &self.basket.report,
        )
    }

    /// Changes the order in the shop, and waits until it is in this state.
    async fn save(
        &mut self,
        change: impl FnOnce(&mut Basket) -> &mut Basket,
        state: &str,
    ) -> Result<(), StallError> {
        change(&mut self.basket);
        self.put()?;
        self.stage.wait_for_state(KIND, &self.key, &[state]).await
    }

    async fn list_invoices(&self) -> Result<Vec<Value>, StallError> {
        Ok(list_invoices(&self.stage.read_fields(KIND, &self.key).await?).cloned().collect())
    }

    async fn pay_last_invoice(&mut self) -> Result<(), StallError> {
        let invoice = self
            .list_invoices()
            .await?
            .pop()
            .ok_or_else(|| StallError(format!("{} has no invoice", self.key)))?;
        let (number, amount) =
            (read_number(&invoice), invoice.get("amount").and_then(MoneyAmount::from_value));
        self.transfer(
            json!(amount.map(|amount| amount.to_string())),
            &format!("Invoice {number}"),
            &[&number],
        )
        .await
    }

    /// Reports a line of the bank statement, and waits until it is applied.
    async fn transfer(&mut self, amount: Json, text: &str, invoices: &[&str]) -> Result<(), StallError> {
        let key = format!("transfer-{}-{}", self.basket.number, self.transfers.len() + 1);
        let payer = &self.basket.report["order"]["customer"]["name"];
        let mut data = json!({"channel": "transfer", "payer": payer, "text": text, "date": find_today(), "invoices": invoices});
        data["amount"] = amount;
        self.stage
            .send("transfers", &json!({"type": "transfer.received", "id": key, "data": data}), &key)
            .await?;
        self.stage.wait_for_state(PAYMENT, &key, &["applied"]).await?;
        self.transfers.push(key);
        Ok(())
    }

    async fn end(
        self,
        order: &'static [&'static str],
        invoices: &'static [&'static str],
    ) -> Result<Vec<Expectation>, StallError> {
        let mut all = vec![self.stage.wait_for_end(KIND, &self.key, order).await?];
        all.extend(
            self.list_invoices()
                .await?
                .iter()
                .map(|one| Expectation::new(INVOICE, &read_number(one), invoices)),
        );
        let payments = self.basket.list_payments().chain(self.transfers.iter().map(String::as_str));
        all.extend(payments.map(|key| Expectation::new(PAYMENT, key, &["applied"])));
        Ok(all)
    }
}

/// Returns the invoices among an order's postings.
fn list_invoices(fields: &Value) -> impl Iterator<Item = &Value> {
    let books = fields.get("books").and_then(Value::as_list).unwrap_or_default();
    books.iter().filter(|one| one.get("kind").and_then(Value::as_text) == Some("invoice"))
}

fn read_number(posting: &Value) -> String {
    posting.get("number").map_or_default(Value::to_plain_text)
}

pub(super) fn check(audit: &mut SystemsAudit, seen: &EntitySample) {
    let total = MoneyAmount::from_value(&seen.field("total")).map_or_default(|total| total.to_string());
    let fields = [("order.total", total.into()), ("order.customer.name", seen.field("customer"))];
    if seen.key().starts_with("webshop-") {
        audit.check_record(seen, "webshop", "order", &seen.text("number"), &fields);
    }
    for invoice in list_invoices(&seen.fields) {
        let fields = [
            ("sale", seen.key().into()),
            ("total", invoice.path("amount.amount").cloned().unwrap_or_default()),
        ];
        audit.check_record(seen, "accounts", "document", &read_number(invoice), &fields);
    }
}

pub(super) fn check_invoice(audit: &mut SystemsAudit, seen: &EntitySample) {
    let fields = [("total", seen.field("erp.total.amount")), ("open", seen.field("open.amount"))];
    audit.check_record(seen, "accounts", "document", seen.key(), &fields);
}

/// A payment is booked once for each invoice that has taken some of it.
pub(super) fn check_payment(audit: &mut SystemsAudit, seen: &EntitySample) {
    let offers = 1..=seen.text("offers").parse().unwrap_or(0_u32);
    let booked: Decimal = offers
        .filter_map(|offer| {
            audit.record("accounts", "reference", &format!("{}-{offer}", seen.key()))?.as_decimal()
        })
        .sum();
    let is_whole = seen.field("amount.amount").as_decimal() == Some(booked);
    audit.check(seen, "is booked in full", is_whole, &format!("the ERP has {booked}"));
}
