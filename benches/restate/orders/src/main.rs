//! The shipped integration's path from a confirmed order to its invoice, as a Restate service.
//!
//! An order is a workflow; customers and invoices are virtual objects. They make the HTTP calls that a node makes, with one durable step
//! for each operation of a connector. The SDK runs steps one at a time, so calls that a node makes concurrently follow each other here.
//!
//! It leaves out work that a node does: schemas, decimal arithmetic, credit limits, holds, compensation, probes after a lost answer,
//! timers, search indexes, reports and the audit chain. The benchmark signs in for it, and addresses each webhook to its workflow.

mod systems;

use std::env;
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use restate_sdk::context::HeaderMap;
use restate_sdk::prelude::*;
use serde_json::{Value, json};
use sha2::Sha256;

use systems::as_text;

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

/// Runs a function of [`systems`] as a durable step, with an idempotency key that is the same for every attempt.
macro_rules! step {
    ($context:ident, $operation:ident($($argument:expr),*)) => {{
        let key = format!("{}:{}", $context.invocation_id(), stringify!($operation));
        $context.run(|| async { systems::$operation(&key, $($argument),*).await.map(Json) }).await?.into_inner()
    }};
}

struct Order;

#[restate_sdk::workflow]
impl Order {
    /// Takes the CRM's webhook, and ends when the invoice is issued.
    #[handler]
    async fn run(&self, context: WorkflowContext<'_>, body: Vec<u8>) -> HandlerResult<()> {
        let order = verify(context.headers(), &body)?;
        let account = as_text(&order["AccountId"]);
        step!(context, read_account(account));
        let customer = context.object_client::<CustomerClient>(account).prepare().call().await?;
        let reservation = step!(context, reserve_stock(&order));
        let tax = step!(context, calculate_tax(&order));
        let sales_order = step!(context, create_sales_order(&order, &customer, &tax));
        step!(context, report_booked(&order, &sales_order));
        step!(context, request_shipment(&order, &reservation));

        let Json(shipment) = context.promise::<Json<Value>>("shipment").await?;
        let mut invoice = step!(context, create_invoice(&order, &sales_order));
        step!(context, report_shipped(&order, &sales_order, &shipment, &invoice));
        step!(context, notify_customer(&order, &shipment, &invoice));
        let ticket = step!(context, create_ticket(&order, &shipment, &invoice));
        step!(context, commit_tax(&order));

        invoice["ticket"] = ticket;
        invoice["account"] = json!(account);
        invoice["order"] = json!(context.key());
        context.object_client::<InvoiceClient>(as_text(&invoice["number"])).issue(Json(invoice)).send();
        Ok(())
    }

    /// Takes the warehouse's webhook.
    #[handler]
    async fn ship(&self, context: SharedWorkflowContext<'_>, body: Vec<u8>) -> HandlerResult<()> {
        context.resolve_promise("shipment", Json(verify(context.headers(), &body)?));
        Ok(())
    }
}

struct Customer;

#[restate_sdk::object]
impl Customer {
    /// Returns the ERP's id of the customer, and creates the customer there if it is new.
    #[handler]
    async fn prepare(&self, context: ObjectContext<'_>) -> HandlerResult<String> {
        if let Some(id) = context.get("erp_id").await? {
            return Ok(id);
        }
        let account = context.key();
        let name = step!(context, read_account(account));
        let id = step!(context, upsert_customer(account, &name));
        step!(context, update_account(account, &id));
        context.set("erp_id", id.clone());
        Ok(id)
    }

    /// Adds an invoice's total to the customer's open amount.
    #[handler]
    async fn owe(&self, context: ObjectContext<'_>, cents: i64) -> HandlerResult<()> {
        let owed = context.get::<i64>("owed_cents").await?.unwrap_or(0);
        context.set("owed_cents", owed + cents);
        Ok(())
    }

    /// Returns the open amount in cents.
    #[handler]
    async fn balance(&self, context: SharedObjectContext<'_>) -> HandlerResult<i64> {
        Ok(context.get("owed_cents").await?.unwrap_or(0))
    }
}

struct Invoice;

#[restate_sdk::object]
impl Invoice {
    /// Stores the invoice, and reports it to its customer, the CRM, the support desk and the payment provider.
    #[handler]
    async fn issue(&self, context: ObjectContext<'_>, invoice: Json<Value>) -> HandlerResult<()> {
        let Json(mut invoice) = invoice;
        let cents = (systems::to_number(&invoice["total"]) * 100.0).round() as i64;
        context.object_client::<CustomerClient>(as_text(&invoice["account"])).owe(cents).send();
        step!(context, report_invoice(&invoice));
        step!(context, update_ticket(&invoice));
        let payment = step!(context, request_payment(&invoice, cents));
        invoice["payment"] = payment;
        context.set("invoice", Json(invoice));
        Ok(())
    }
}

#[tokio::main]
async fn main() {
    let port: u16 = read_variable("PORT").parse().expect("PORT is a number");
    let endpoint = Endpoint::builder().bind(Order).bind(Customer).bind(Invoice).build();
    HttpServer::new(endpoint).listen_and_serve(([127, 0, 0, 1], port).into()).await;
}
