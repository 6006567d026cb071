//! The calls to the simulated systems. Each operation takes an idempotency key, and returns only what later steps need.

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use reqwest::{Client, Method, RequestBuilder};
use restate_sdk::prelude::{HandlerResult, TerminalError};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use crate::read_variable;

/// The sandbox's fixed password.
const SECRET: &str = "sandbox-secret";
const ACCOUNT_FIELDS: &str =
    "Id,Name,IsActive__c,ParentId,Email__c,Phone,LegalEntity__c,BillingAddress,ShippingAddress,OwnerEmail__c";

// The numbers are `limits.concurrency` of the shipped connectors.
static CRM: LazyLock<System> =
    LazyLock::new(|| System::with_token("crm/services/data/v62.0/sobjects", 16, &read_variable("CRM_TOKEN")));
static ERP: LazyLock<System> =
    LazyLock::new(|| System::with_token("erp/services/rest/record/v1", 12, &read_variable("ERP_TOKEN")));
static SUPPORT: LazyLock<System> =
    LazyLock::new(|| System::with_token("support/api/v2", 8, &read_variable("SUPPORT_TOKEN")));
static NOTIFY: LazyLock<System> = LazyLock::new(|| System::with_token("notify/api", 8, SECRET));
static PAYMENTS: LazyLock<System> = LazyLock::new(|| System::with_token("payments/v1", 8, SECRET));
static WAREHOUSE: LazyLock<System> =
    LazyLock::new(|| System::new("warehouse/v1", 16, "x-api-key", SECRET.into()));
static TAX: LazyLock<System> = LazyLock::new(|| {
    let login = BASE64_STANDARD.encode(format!("syncline-sandbox:{SECRET}"));
    System::new("tax/api/v2", 8, "authorization", format!("Basic {login}"))
});

/// A pool of connections to one system.
struct System {
    client: Client,
    url: String,
    auth_header: &'static str,
    credential: String,
    permits: Semaphore,
}

impl System {
    fn new(path: &str, concurrency: usize, auth_header: &'static str, credential: String) -> Self {
        let client = Client::builder().no_proxy().build().expect("a client without TLS needs no setup");
        let url = format!("{}/{path}", read_variable("SANDBOX_URL"));
        Self { client, url, auth_header, credential, permits: Semaphore::new(concurrency) }
    }

    fn with_token(path: &str, concurrency: usize, token: &str) -> Self {
        Self::new(path, concurrency, "authorization", format!("Bearer {token}"))
    }

    fn build_request(&self, method: Method, path: &str, key: &str) -> RequestBuilder {
        self.client
            .request(method, format!("{}/{path}", self.url))
            .header(self.auth_header, &self.credential)
            .header("idempotency-key", key)
            .header("x-request-id", key)
    }

    /// Returns the answer's body or, if it has none, the id at the end of its `Location`. Restate retries after an error.
    async fn send(&self, request: RequestBuilder) -> HandlerResult<Value> {
        let _permit = self.permits.acquire().await?;
        let answer = request.send().await?.error_for_status()?;
        if answer.status() == 204 {
            return Ok(json!(
                answer.headers().get("location").and_then(|url| url.to_str().ok()?.rsplit('/').next())
            ));
        }
        Ok(answer.json().await?)
    }

    async fn read(&self, path: &str, key: &str) -> HandlerResult<Value> {
        self.send(self.build_request(Method::GET, path, key)).await
    }

    async fn write(&self, method: Method, path: &str, key: &str, body: Value) -> HandlerResult<Value> {
        self.send(self.build_request(method, path, key).json(&body)).await
    }
}

pub fn as_text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn to_number(value: &Value) -> f64 {
    value.as_f64().or_else(|| as_text(value).parse().ok()).unwrap_or_default()
}

fn require(is_true: bool, otherwise: &str) -> HandlerResult<()> {
    if is_true { Ok(()) } else { Err(TerminalError::new(otherwise).into()) }
}

fn get_number(order: &Value) -> &str {
    as_text(&order["OrderNumber__c"])
}

/// Maps each line of an order, given its number from 1 and its amount.
fn map_lines(order: &Value, map: impl Fn(&Value, u32, f64) -> Value) -> Vec<Value> {
    let lines = order["OpportunityLineItems"].as_array().into_iter().flatten().zip(1..);
    lines
        .map(|(line, number)| map(line, number, to_number(&line["Quantity"]) * to_number(&line["UnitPrice"])))
        .collect()
}

fn build_address(order: &Value) -> Value {
    let to = &order["ShippingAddress"];
    json!({"street": to["street"], "city": to["city"], "postal_code": to["postalCode"], "country": to["countryCode"]})
}

async fn read_document(key: &str, path: &str) -> HandlerResult<Value> {
    let found = ERP.read(path, key).await?;
    Ok(json!({
        "id": found["id"], "number": found["tranId"], "total": found["total"],
        "currency": found["currency"]["refName"], "due_date": found["dueDate"],
    }))
}

async fn update_order(key: &str, order: &Value, mut body: Value) -> HandlerResult<()> {
    body["OpportunityId"] = order["Id"].clone();
    CRM.write(Method::PATCH, &format!("Order/OrderNumber__c/{}", get_number(order)), key, body)
        .await
        .map(drop)
}

pub async fn read_account(key: &str, account: &str) -> HandlerResult<Value> {
    let mut found = CRM.read(&format!("Account/{account}?fields={ACCOUNT_FIELDS}"), key).await?;
    require(found["IsActive__c"] == true, "the account is not active")?;
    Ok(found["Name"].take())
}

pub async fn upsert_customer(key: &str, account: &str, name: &Value) -> HandlerResult<String> {
    let currencies = ["EUR", "GBP", "USD"].map(|code| json!({"currency": {"refName": code}}));
    let body = json!({
        "companyName": name, "email": "", "isPerson": false, "parent": null, "subsidiary": {"id": "1"},
        "addressBook": {"items": []}, "currencyList": {"items": currencies},
    });
    Ok(as_text(&ERP.write(Method::PUT, &format!("customer/eid:{account}"), key, body).await?).into())
}

pub async fn update_account(key: &str, account: &str, customer: &str) -> HandlerResult<()> {
    let body = json!({"ErpNumber__c": customer, "CreditLimit__c": null, "PaymentTerms__c": null});
    CRM.write(Method::PATCH, &format!("Account/{account}"), key, body).await.map(drop)
}

pub async fn reserve_stock(key: &str, order: &Value) -> HandlerResult<Value> {
    let lines =
        map_lines(order, |line, _, _| json!({"sku": line["ProductCode"], "quantity": line["Quantity"]}));
    let body = json!({"order_number": get_number(order), "lines": lines, "ship_to": build_address(order)});
    let mut answer = WAREHOUSE.write(Method::POST, "reservations", key, body).await?;
    require(answer["result"]["status"] == "reserved", "the goods are not in stock")?;
    Ok(answer["result"]["reservation_id"].take())
}

pub async fn calculate_tax(key: &str, order: &Value) -> HandlerResult<Value> {
    let lines = map_lines(order, |line, number, amount| {
        json!({
            "number": number.to_string(), "itemCode": line["ProductCode"], "quantity": line["Quantity"],
            "amount": amount, "taxCode": line["TaxClass__c"],
        })
    });
    let to = &order["ShippingAddress"];
    let body = json!({"createTransactionModel": {
        "type": "SalesInvoice", "companyCode": "DEFAULT", "code": get_number(order), "commit": false, "lines": lines,
        "date": order["RequestedDate__c"], "customerCode": order["AccountId"], "currencyCode": order["CurrencyIsoCode"],
        "addresses": {
            "shipFrom": {"line1": "Hafenstr. 1", "city": "Hamburg", "postalCode": "20457", "country": "DE"},
            "shipTo": {"line1": to["street"], "city": to["city"], "postalCode": to["postalCode"], "country": to["countryCode"]},
        },
    }});
    Ok(TAX.write(Method::POST, "transactions/createoradjust", key, body).await?["totalTax"].take())
}

pub async fn create_sales_order(
    key: &str,
    order: &Value,
    customer: &str,
    tax: &Value,
) -> HandlerResult<Value> {
    let mut lines = map_lines(order, |line, _, amount| {
        json!({
            "item": {"externalId": line["ProductCode"]}, "price": {"id": "-1"}, "quantity": line["Quantity"],
            "rate": to_number(&line["UnitPrice"]), "amount": amount,
        })
    });
    lines.push(json!({"item": {"externalId": "sales-tax"}, "amount": tax}));
    let body = json!({
        "externalId": get_number(order), "entity": {"id": customer}, "otherRefNum": order["Id"], "orderStatus": {"id": "B"},
        "tranDate": order["RequestedDate__c"], "currency": {"refName": order["CurrencyIsoCode"]}, "item": {"items": lines},
    });
    ERP.write(Method::POST, "salesOrder", key, body).await?;
    read_document(key, &format!("salesOrder/eid:{}?expandSubResources=true", get_number(order))).await
}

pub async fn report_booked(key: &str, order: &Value, sales_order: &Value) -> HandlerResult<()> {
    let body = json!({"Status": "Booked", "ErpNumber__c": sales_order["number"], "TotalAmount__c": sales_order["total"]});
    update_order(key, order, body).await
}

pub async fn request_shipment(key: &str, order: &Value, reservation: &Value) -> HandlerResult<()> {
    let body = json!({"order_number": get_number(order), "reservation_id": reservation, "ship_to": build_address(order)});
    let answer = WAREHOUSE.write(Method::POST, "shipments", key, body).await?;
    require(answer["status"] == "ok", "the warehouse refused the shipment")
}

pub async fn create_invoice(key: &str, order: &Value, sales_order: &Value) -> HandlerResult<Value> {
    let id = format!("{}-INV", get_number(order));
    let path = format!("salesOrder/{}/!transform/invoice", as_text(&sales_order["id"]));
    ERP.write(Method::POST, &path, key, json!({"externalId": id})).await?;
    read_document(key, &format!("invoice/eid:{id}")).await
}

pub async fn report_shipped(
    key: &str,
    order: &Value,
    sales_order: &Value,
    shipment: &Value,
    invoice: &Value,
) -> HandlerResult<()> {
    let body = json!({
        "Status": "Shipped", "ErpNumber__c": sales_order["number"], "InvoiceNumber__c": invoice["number"],
        "TrackingNumber__c": shipment["tracking_number"],
    });
    update_order(key, order, body).await
}

fn describe_shipment(shipment: &Value, invoice: &Value) -> String {
    let [carrier, tracking, number] =
        [&shipment["carrier"], &shipment["tracking_number"], &invoice["number"]].map(as_text);
    format!("Shipped with {carrier} ({tracking}). Invoice {number}.")
}

pub async fn notify_customer(
    key: &str,
    order: &Value,
    shipment: &Value,
    invoice: &Value,
) -> HandlerResult<()> {
    let subject = format!("Your order {} is on its way", get_number(order));
    let body = json!({"channel": order["ContactEmail__c"], "subject": subject, "text": describe_shipment(shipment, invoice)});
    let answer = NOTIFY.write(Method::POST, "chat.postMessage", key, body).await?;
    require(answer["ok"] == true, "the notification was refused")
}

pub async fn create_ticket(
    key: &str,
    order: &Value,
    shipment: &Value,
    invoice: &Value,
) -> HandlerResult<Value> {
    let (number, email) = (get_number(order), as_text(&order["ContactEmail__c"]));
    let body = json!({"ticket": {
        "subject": format!("Order {number}"), "comment": {"body": describe_shipment(shipment, invoice)},
        "external_id": number, "priority": "low", "requester": {"name": email.split('@').next(), "email": email},
    }});
    Ok(SUPPORT.write(Method::POST, "tickets", key, body).await?["ticket"]["id"].take())
}

pub async fn commit_tax(key: &str, order: &Value) -> HandlerResult<()> {
    let path = format!("companies/DEFAULT/transactions/{}/commit", get_number(order));
    TAX.write(Method::POST, &path, key, json!({"commit": true})).await.map(drop)
}

pub async fn report_invoice(key: &str, invoice: &Value) -> HandlerResult<()> {
    let body = json!({
        "Account__c": invoice["account"], "OrderNumber__c": invoice["order"], "CurrencyIsoCode": invoice["currency"],
        "DueDate__c": invoice["due_date"], "Total__c": invoice["total"], "Open__c": invoice["total"], "Status__c": "open",
    });
    CRM.write(Method::PATCH, &format!("Invoice__c/Number__c/{}", as_text(&invoice["number"])), key, body)
        .await
        .map(drop)
}

pub async fn update_ticket(key: &str, invoice: &Value) -> HandlerResult<()> {
    let status = format!("{}: open", as_text(&invoice["number"]));
    let body = json!({"ticket": {"custom_fields": [{"id": 360_001, "value": status}]}});
    SUPPORT.write(Method::PUT, &format!("tickets/{}", invoice["ticket"]), key, body).await.map(drop)
}

pub async fn request_payment(key: &str, invoice: &Value, cents: i64) -> HandlerResult<Value> {
    let number = as_text(&invoice["number"]);
    let request = PAYMENTS.build_request(Method::POST, "payment_intents", key).form(&[
        ("amount", cents.to_string()),
        ("currency", as_text(&invoice["currency"]).to_lowercase()),
        ("metadata[invoice]", number.into()),
        ("description", format!("Invoice {number}")),
    ]);
    Ok(PAYMENTS.send(request).await?["id"].take())
}
