//! The order-to-cash package's path of a paid and shipped order, as a Restate service.
//!
//! An order is a workflow; customers and invoices are virtual objects. They make the HTTP calls that a node makes, with one durable step
//! for each.
//!
//! It leaves out work that a node does: types, the planner, decimal arithmetic, holds, a record for each payment, timers, search indexes,
//! reports and the audit chain. The benchmark addresses each webhook to its workflow.

mod erp;

use std::env;
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use restate_sdk::context::HeaderMap;
use restate_sdk::prelude::*;
use serde_json::{Value, json};
use sha2::Sha256;

static WEBHOOK_KEY: LazyLock<Vec<u8>> = LazyLock::new(|| {
    BASE64_STANDARD
        .decode(read_variable("WEBHOOK_SECRET").trim_start_matches("whsec_"))
        .expect("the secret is base64")
});

fn read_variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("set the variable {name}"))
}

/// Checks the signature of a Standard Webhook, and returns its `data`.
fn verify(headers: &HeaderMap, body: &[u8]) -> HandlerResult<Value> {
    let header = |name| headers.get(name).map_or("", String::as_str);
    let signature =
        BASE64_STANDARD.decode(header("webhook-signature").trim_start_matches("v1,")).unwrap_or_default();
    Hmac::<Sha256>::new_from_slice(&WEBHOOK_KEY)?
        .chain_update(format!("{}.{}.", header("webhook-id"), header("webhook-timestamp")))
        .chain_update(body)
        .verify_slice(&signature)
        .map_err(|_| TerminalError::new_with_code(401, "the signature is wrong"))?;
    let mut message: Value =
        serde_json::from_slice(body).map_err(|error| TerminalError::new(error.to_string()))?;
    Ok(message["data"].take())
}

/// Calls an operation of the ERP as a durable step.
macro_rules! step {
    ($context:ident, $operation:literal, $input:tt) => {{
        let input = json!($input);
        $context.run(|| async { erp::call($operation, &input).await.map(Json) }).await?.into_inner()
    }};
}

fn as_text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

struct Order;

#[restate_sdk::workflow]
impl Order {
    /// Takes the shop's webhook, and ends when the goods are delivered.
    #[handler]
    async fn run(&self, context: WorkflowContext<'_>, body: Vec<u8>) -> HandlerResult<()> {
        let report = verify(context.headers(), &body)?;
        let (reference, order) = (context.key(), &report["order"]);
        let email = as_text(&order["customer"]["email"]);
        let buyer = json!({"reference": email, "customer": order["customer"], "currency": "EUR"});
        let mut found = step!(context, "find_documents", {
            "reference": reference, "number": order["number"], "sales_orders": true, "buyer": buyer,
        });
        if found["documents"] != json!([]) {
            return Err(TerminalError::new("the ERP has documents for it").into());
        }
        let mut customer = found["customer_id"].take();
        if customer.is_null() {
            let object = context.object_client::<CustomerClient>(email);
            Json(customer) = object.ensure(Json(order["customer"].clone())).call().await?;
        }
        let sale =
            step!(context, "book_order", {"reference": reference, "customer_id": customer, "order": order});
        let invoice = step!(context, "issue_invoice", {
            "reference": reference, "customer_id": customer, "date": order["date"], "order": order, "sales_order_id": sale["id"],
        });
        let payment = &report["payments"][0];
        step!(context, "book_payment", {
            "reference": payment["id"], "customer_id": customer, "invoice_id": invoice["id"], "account": "clearing",
            "date": payment["date"], "amount": payment["amount"],
        });
        context.object_client::<InvoiceClient>(as_text(&invoice["id"])).note(Json(payment.clone())).send();
        step!(context, "deliver_order", {"id": sale["id"], "reference": reference, "date": order["date"]});
        Ok(())
    }
}

struct Customer;

#[restate_sdk::object]
impl Customer {
    /// Returns the ERP's id of the customer, and creates the customer there if it is new.
    #[handler]
    async fn ensure(&self, context: ObjectContext<'_>, customer: Json<Value>) -> HandlerResult<Json<Value>> {
        let mut found = step!(context, "ensure_customer", {"reference": context.key(), "customer": customer.0, "currency": "EUR"});
        Ok(Json(found["id"].take()))
    }
}

struct Invoice;

#[restate_sdk::object]
impl Invoice {
    /// Stores the payment that has settled it.
    #[handler]
    async fn note(&self, context: ObjectContext<'_>, payment: Json<Value>) -> HandlerResult<()> {
        context.set("payment", payment);
        Ok(())
    }

    #[handler]
    async fn paid(&self, context: SharedObjectContext<'_>) -> HandlerResult<bool> {
        Ok(context.get::<Json<Value>>("payment").await?.is_some())
    }
}

#[tokio::main]
async fn main() {
    let port: u16 = read_variable("PORT").parse().expect("PORT is a number");
    let endpoint = Endpoint::builder().bind(Order).bind(Customer).bind(Invoice).build();
    HttpServer::new(endpoint).listen_and_serve(([127, 0, 0, 1], port).into()).await;
}
