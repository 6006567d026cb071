//! The simulated ERP, modelled on NetSuite: programs sign in with a certificate, totals follow from lines, and the answer to a new
//! record has only its address.
//!
//! It refuses a second transaction with the same external id; if another effect has sent it, the ledger records a violation.
//! An invoice profile, by external id, needs a customer. It refuses totals above 1,000,000,000. Vendors are created and changed by
//! external id. It sends a webhook when a person edits an item or a customer's payment terms, or issues an invoice (`screen/invoices`).

mod profile;
mod query;
mod receivables;
mod screen;
mod vendor;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use http::Method;
use rust_decimal::Decimal;
use serde_json::json;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::{Tokens, is_bearer};
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};
use profile::Profiles;
use receivables::Receivables;
use screen::Screens;
use vendor::Vendors;

const BASE: &str = "/services/rest/record/v1";

/// The time that customers have to pay an invoice of an order.
const PAYMENT_TERM: Duration = Duration::from_hours(30 * 24);

/// Begins the reference of the webhook for an invoice that a person has issued.
const ISSUED: &str = "issued invoice ";

/// A sales order, an invoice or a credit memo.
#[derive(Debug)]
struct ErpRecord {
    id: String,
    number: String,
    external: String,
    /// The fields as received.
    fields: Value,
    closed: bool,
    /// The key of the effect that created it.
    key: Option<String>,
}

/// All records of one kind.
#[derive(Debug)]
struct ErpRecords {
    kind: &'static str,
    /// Prefix of its numbers.
    prefix: &'static str,
    first: usize,
    by_id: BTreeMap<String, ErpRecord>,
    /// The first id for each external id.
    by_external: BTreeMap<String, String>,
}

impl ErpRecords {
    fn new(kind: &'static str, prefix: &'static str, first: usize) -> Self {
        Self { kind, prefix, first, by_id: BTreeMap::new(), by_external: BTreeMap::new() }
    }

    fn next_id(&self) -> String {
        (self.first + self.by_id.len()).to_string()
    }

    /// Refuses a record whose external id is taken. Only a repetition of the same effect is no violation.
    fn refuse_duplicate(&self, call: &VendorCall) -> Option<VendorOutcome> {
        let external = call.text("externalId")?;
        let is_repetition = self.find(&external)?.key == call.key();
        let details = json!([{"detail": "This record already exists.", "o:errorCode": "USER_ERROR"}]);
        let reply = VendorReply::json(400, json!({"status": 400, "o:errorDetails": details}));
        let violation = (!is_repetition).then(|| format!("a second {} for {external}", self.kind));
        Some(VendorOutcome::with_change(reply, external).with_altered(false).with_violation(violation))
    }

    /// Creates a record and answers with its address.
    fn create(&mut self, external: &str, fields: &Value, call: &VendorCall) -> VendorOutcome {
        let id = self.next_id();
        let record = ErpRecord {
            number: format!("{}{id}", self.prefix),
            id,
            external: external.to_owned(),
            fields: fields.clone(),
            closed: false,
            key: call.key(),
        };
        let reply = VendorReply::empty(204).with("Location", format!("{BASE}/{}/{}", self.kind, record.id));
        self.by_external.insert(external.to_owned(), record.id.clone());
        self.by_id.insert(record.id.clone(), record);
        VendorOutcome::with_change(reply, external)
    }

    fn find(&self, external: &str) -> Option<&ErpRecord> {
        self.by_id.get(self.by_external.get(external)?)
    }
}

#[derive(Debug)]
pub(super) struct Erp {
    tokens: Tokens,
    /// Fields of customers, by external id.
    customers: BTreeMap<String, Value>,
    /// Customers that were read before.
    asked: BTreeSet<String>,
    profiles: Profiles,
    screens: Screens,
    vendors: Vendors,
    sales_orders: ErpRecords,
    invoices: ErpRecords,
    credit_memos: ErpRecords,
    receivables: Receivables,
}

impl Erp {
    pub(super) fn new() -> Self {
        Self {
            tokens: Tokens::new("erp"),
            customers: BTreeMap::new(),
            asked: BTreeSet::new(),
            profiles: Profiles::default(),
            screens: Screens::default(),
            vendors: Vendors::default(),
            sales_orders: ErpRecords::new("salesOrder", "SO", 10_001),
            invoices: ErpRecords::new("invoice", "INV", 70_001),
            credit_memos: ErpRecords::new("creditMemo", "CM", 80_001),
            receivables: Receivables::default(),
        }
    }

    /// Returns an item. Every item exists, unless its number ends in `-MISSING`. Fields that a person has edited replace the
    /// defaults.
    fn get_item(&self, external: &str) -> VendorReply {
        if let Some(item) = self.screens.item(external) {
            let text = |path: &str| item.path(path).map(Value::to_plain_text);
            return query::reply_with(&[
                json!({"id": text("id"), "name": text("displayName"), "unitprice": text("basePrice"),
                "symbol": text("currency.refName"), "custitem_tax_code": text("custitem_tax_code")}),
            ]);
        }
        if external.ends_with("-MISSING") {
            return query::reply_with(&[]);
        }
        query::reply_with(&[json!({"id": format!("ITEM-{external}"), "name": format!("Item {external}"),
            "unitprice": "19.90", "symbol": "EUR", "custitem_tax_code": "P0000000"})])
    }

    fn put_customer(&mut self, external: &str, call: &VendorCall) -> VendorOutcome {
        if call.text("companyName").is_none() {
            return VendorOutcome::without_change(
                self.refuse(400, "Please enter value(s) for: Company Name"),
            );
        }
        let before = self.customers.insert(external.to_owned(), call.body.clone());
        let altered = before.as_ref() != Some(&call.body);
        let location = format!("{BASE}/customer/{}", customer_id(external));
        VendorOutcome::with_change(VendorReply::empty(204).with("Location", location), external)
            .with_altered(altered)
    }

    /// Returns a customer. One whose id ends in `-BLOCKED` is inactive the first time.
    fn get_customer(&mut self, external: &str) -> VendorReply {
        let Some(found) = self.customers.get(external) else {
            return self.refuse(404, &format!("The record instance does not exist: customer eid:{external}"));
        };
        let name = found.get("companyName").map(Value::to_plain_text);
        let inactive = self.asked.insert(external.to_owned()) && external.ends_with("-BLOCKED");
        let id = customer_id(external);
        VendorReply::json(
            200,
            json!({"id": id, "externalId": external, "companyName": name, "isInactive": inactive}),
        )
    }

    fn perform_profile(&mut self, operation: &str, external: &str, call: &VendorCall) -> VendorOutcome {
        let of = call.text("custrecord_customer.id").unwrap_or_default();
        let known = of.strip_prefix("CUST-").is_some_and(|customer| self.customers.contains_key(customer));
        match self.profiles.perform(operation, external, known, call) {
            Ok(done) => done,
            Err((status, why)) => VendorOutcome::without_change(self.refuse(status, &why)),
        }
    }

    fn create_sales_order(&mut self, call: &VendorCall) -> VendorOutcome {
        let Some(external) = call.text("externalId") else {
            return VendorOutcome::without_change(self.refuse(400, "Please enter value(s) for: External ID"));
        };
        let entity = call.text("entity.id").unwrap_or_default();
        if entity.strip_prefix("CUST-").is_none_or(|external| !self.customers.contains_key(external)) {
            return VendorOutcome::without_change(
                self.refuse(400, &format!("Invalid Field Value {entity} for: entity")),
            );
        }
        if call.body.path("item.items").and_then(Value::as_list).is_none_or(<[Value]>::is_empty) {
            return VendorOutcome::without_change(
                self.refuse(400, "You must enter at least one line item for this transaction"),
            );
        }
        let fields = add_totals(&call.body);
        if let Some(why) = check_total(&fields) {
            return VendorOutcome::without_change(self.refuse(400, &why));
        }
        self.sales_orders.create(&external, &fields, call)
    }

    /// Closes an order if the call closes every one of its lines.
    fn close_sales_order(&mut self, id: &str, call: &VendorCall) -> VendorOutcome {
        let Some(record) = self.sales_orders.by_id.get_mut(id) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("That record does not exist: salesOrder {id}")),
            );
        };
        let closes = |number: Value| {
            list_lines(&call.body).iter().any(|line| {
                line.get("line") == Some(&number) && line.get("isClosed") == Some(&Value::Bool(true))
            })
        };
        let altered = !record.closed && number_lines(&record.fields).all(closes);
        record.closed |= altered;
        let location = format!("{BASE}/salesOrder/{id}");
        VendorOutcome::with_change(
            VendorReply::empty(204).with("Location", location),
            record.external.clone(),
        )
        .with_altered(altered)
    }

    fn create_invoice(&mut self, sales_order: &str, call: &VendorCall) -> VendorOutcome {
        let Some(of) = self.sales_orders.by_id.get(sales_order) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("That record does not exist: {sales_order}")),
            );
        };
        if of.closed {
            return VendorOutcome::without_change(
                self.refuse(400, &format!("Sales order {} is closed", of.number)),
            );
        }
        let Some(external) = call.text("externalId") else {
            return VendorOutcome::without_change(self.refuse(400, "Please enter value(s) for: External ID"));
        };
        let mut fields = of.fields.clone();
        fields.set_path("externalId", Value::from(&*external));
        fields.set_path("dueDate", Value::from(&call.at.plus(PAYMENT_TERM).to_string()[..10]));
        self.invoices.create(&external, &fields, call)
    }

    /// Issues an invoice as a person: `entity`, `email`, `currency`, `total`, `taxTotal` and `dueDate`. Sends a webhook.
    fn issue_invoice(&mut self, call: &VendorCall) -> VendorOutcome {
        if let Some(why) = check_total(&call.body) {
            return VendorOutcome::without_change(self.refuse(400, &why));
        }
        let id = self.invoices.next_id();
        let mut done = self.invoices.create(&format!("BY-HAND-{id}"), &call.body, call);
        done.reply =
            VendorReply::json(201, json!({"id": id, "tranId": format!("{}{id}", self.invoices.prefix)}));
        if let Some(change) = &mut done.change {
            change.deferred = Some(format!("{ISSUED}{id}"));
        }
        done
    }

    /// Returns the webhook for an invoice that a person has issued.
    fn announce_invoice(&self, id: &str, at: Timestamp) -> Option<serde_json::Value> {
        let invoice = self.invoices.by_id.get(id)?;
        let mut data = invoice.fields.to_serde_json();
        data["id"] = json!(invoice.id);
        data["tranId"] = json!(invoice.number);
        Some(
            json!({"type": "invoice.created", "timestamp": at.to_string(), "schema_version": 1, "data": data}),
        )
    }

    /// Writes a credit note for an invoice. All credits together may not exceed the invoice's total.
    fn credit_invoice(&mut self, id: &str, call: &VendorCall) -> VendorOutcome {
        let Some(invoice) = self.invoices.by_id.get(id) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("That record does not exist: invoice {id}")),
            );
        };
        let credited = self.sum_credits().remove(id).unwrap_or_default();
        let mut fields = add_totals(&call.body);
        // Without `replace`, the credit note has the lines of the invoice too.
        if call.query.get("replace").is_none_or(|sublist| sublist != "item") {
            fields.set_path("total", Value::Decimal(total_of(&fields) + total_of(&invoice.fields)));
        }
        if credited + total_of(&fields) > total_of(&invoice.fields) {
            return VendorOutcome::without_change(
                self.refuse(400, &format!("Invoice {} is credited already", invoice.number)),
            );
        }
        fields.set_path("invoice", Value::from(id));
        let Some(external) = call.text("externalId") else {
            return VendorOutcome::without_change(self.refuse(400, "Please enter value(s) for: External ID"));
        };
        self.credit_memos.create(&external, &fields, call)
    }

    fn create_credit(&mut self, call: &VendorCall) -> VendorOutcome {
        let fields = add_totals(&call.body);
        if let Some(why) = check_total(&fields) {
            return VendorOutcome::without_change(self.refuse(400, &why));
        }
        match call.text("externalId") {
            Some(external) => self.credit_memos.create(&external, &fields, call),
            None => VendorOutcome::without_change(self.refuse(400, "Please enter value(s) for: External ID")),
        }
    }

    /// Returns the sum of the credit notes of each invoice, by its id.
    fn sum_credits(&self) -> BTreeMap<String, Decimal> {
        let mut sums: BTreeMap<String, Decimal> = BTreeMap::new();
        for memo in self.credit_memos.by_id.values() {
            let invoice = memo.fields.get("invoice").map_or_default(Value::to_plain_text);
            *sums.entry(invoice).or_default() += total_of(&memo.fields);
        }
        sums
    }

    /// Returns the five oldest invoices in the currency of a query whose open amount is in its range. Ignores the query's order.
    fn find_open_invoices(&self, call: &VendorCall) -> VendorReply {
        let sql = call.text("q").unwrap_or_default();
        let currency = sql.split('\'').nth(1).unwrap_or_default();
        let range = sql.split_once(" BETWEEN ").map_or("", |(_, rest)| rest);
        let bound =
            |word: usize| range.split(' ').nth(word).and_then(Value::parse_decimal).unwrap_or_default();
        let wanted = bound(0)..=bound(2);
        let (credits, payments) = (self.sum_credits(), self.receivables.sum_applied());
        let describe = |invoice: &ErpRecord| {
            let text = |path: &str| invoice.fields.path(path).map_or_default(Value::to_plain_text);
            let open = total_of(&invoice.fields)
                - credits.get(&invoice.id).copied().unwrap_or_default()
                - payments.get(&invoice.id).copied().unwrap_or_default();
            let is_wanted =
                open > Decimal::ZERO && wanted.contains(&open) && text("currency.refName") == currency;
            let (open, customer) = (open.to_string(), text("entity.refName"));
            is_wanted.then(
                || json!({"tranid": invoice.number, "foreignamountunpaid": open, "companyname": customer}),
            )
        };
        let rows: Vec<_> = self.invoices.by_id.values().filter_map(describe).take(5).collect();
        query::reply_with(&rows)
    }

    /// Returns the invoices by number, with their credited amounts.
    fn receivables_by_number(&self) -> BTreeMap<String, Value> {
        let credits = self.sum_credits();
        let receivable = |invoice: &ErpRecord| {
            let credited = credits.get(&invoice.id).copied().unwrap_or_default();
            let fields = [
                ("id", Value::from(&*invoice.id)),
                ("total", Value::Decimal(total_of(&invoice.fields))),
                ("credited", Value::Decimal(credited)),
            ];
            (invoice.number.clone(), Value::map(fields))
        };
        self.invoices.by_id.values().map(receivable).collect()
    }

    /// Returns sales orders for any query; only `limit` and `offset` are used.
    fn list_sales_orders(&self, call: &VendorCall) -> VendorReply {
        let number =
            |name: &str, usual| call.query.get(name).and_then(|text| text.parse().ok()).unwrap_or(usual);
        let (limit, offset) = (number("limit", 1000_usize).min(1000), number("offset", 0_usize));
        let all = &self.sales_orders.by_id;
        let page = all.values().skip(offset).take(limit);
        let items: Vec<_> = page
            .map(|record| json!({"links": [], "id": record.id, "externalid": record.external, "tranid": record.number}))
            .collect();
        let more = offset + items.len() < all.len();
        VendorReply::json(
            200,
            json!({"links": [], "count": items.len(), "hasMore": more, "offset": offset, "totalResults": all.len(), "items": items}),
        )
    }

    fn find(&self, records: &ErpRecords, external: &str) -> VendorReply {
        match records.find(external) {
            Some(record) => VendorReply::exact(
                200,
                Value::map([
                    ("id", Value::from(&*record.id)),
                    ("tranId", Value::from(&*record.number)),
                    ("externalId", Value::from(external)),
                    ("status", Value::map([("id", Value::from(if record.closed { "H" } else { "B" }))])),
                    ("item", show_lines(&record.fields)),
                    ("total", record.fields.get("total").cloned().unwrap_or_default()),
                    ("currency", record.fields.get("currency").cloned().unwrap_or_default()),
                    ("dueDate", record.fields.get("dueDate").cloned().unwrap_or_default()),
                ]),
            ),
            None => self
                .refuse(404, &format!("The record instance does not exist: {} eid:{external}", records.kind)),
        }
    }
}

/// Returns the ERP's id of a customer, which never changes.
fn customer_id(external: &str) -> String {
    format!("CUST-{external}")
}

fn total_of(fields: &Value) -> Decimal {
    fields.get("total").and_then(Value::as_decimal).unwrap_or_default()
}

fn list_lines(fields: &Value) -> &[Value] {
    fields.path("item.items").and_then(Value::as_list).unwrap_or_default()
}

/// Returns the numbers of a transaction's lines. As in NetSuite, they have gaps.
fn number_lines(fields: &Value) -> impl Iterator<Item = Value> {
    (1..).step_by(3).take(list_lines(fields).len()).map(Value::Int)
}

/// Returns the sublist of lines, each with only its number.
fn show_lines(fields: &Value) -> Value {
    Value::map([("items", Value::list(number_lines(fields).map(|number| Value::map([("line", number)]))))])
}

/// Returns a transaction with the sum of its lines, and that of its lines for tax.
fn add_totals(body: &Value) -> Value {
    let amount = |line: &Value| line.get("amount").and_then(Value::as_decimal);
    let is_tax = |line: &&Value| line.path("item.externalId").and_then(Value::as_text) == Some("sales-tax");
    let (mut fields, lines) = (body.clone(), list_lines(body));
    fields.set_path("total", Value::Decimal(lines.iter().filter_map(amount).sum()));
    fields.set_path("taxTotal", Value::Decimal(lines.iter().filter(is_tax).filter_map(amount).sum()));
    fields
}

fn check_total(fields: &Value) -> Option<String> {
    match fields.get("total").and_then(Value::as_decimal) {
        None => Some("Please enter value(s) for: Total".to_owned()),
        Some(total) if total < Decimal::ZERO || total > Decimal::from(1_000_000_000) => {
            Some(format!("Invalid Field Value {total} for: total"))
        }
        Some(_) => None,
    }
}

impl System for Erp {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let of = |name, kind| Some(VendorOperation { name, kind });
        let parts = call.parts();
        if (&call.method, &parts[..])
            == (&Method::POST, &["services", "rest", "auth", "oauth2", "v1", "token"])
        {
            return of("token", RepeatBehaviour::Token);
        }
        match (&call.method, &parts[..]) {
            (&Method::PUT, ["screen", "items", _]) => return of("edit_item", RepeatBehaviour::Natural),
            (&Method::PUT, ["screen", "customers", _]) => {
                return of("edit_customer", RepeatBehaviour::Natural);
            }
            (&Method::POST, ["screen", "invoices"]) => return of("issue_invoice", RepeatBehaviour::Natural),
            (&Method::POST, ["services", "rest", "query", "v1", "suiteql"]) => {
                return query::find_operation(call);
            }
            _ => {}
        }
        let ["services", "rest", "record", "v1", rest @ ..] = &parts[..] else { return None };
        match (&call.method, rest) {
            (&Method::PUT, ["customer", id]) if id.starts_with("eid:") => {
                of("upsert_customer", RepeatBehaviour::Natural)
            }
            (&Method::POST, ["salesOrder"]) => of("create_sales_order", RepeatBehaviour::Natural),
            (&Method::PATCH, ["salesOrder", _]) => of("close_sales_order", RepeatBehaviour::Natural),
            (&Method::POST, ["salesOrder", _, "!transform", "invoice"]) => {
                of("create_invoice", RepeatBehaviour::Natural)
            }
            (&Method::GET, ["salesOrder", id]) if id.starts_with("eid:") => {
                of("find_sales_order", RepeatBehaviour::Read)
            }
            (&Method::GET, ["invoice", id]) if id.starts_with("eid:") => {
                of("find_invoice", RepeatBehaviour::Read)
            }
            (&Method::POST, ["invoice", _, "!transform", "creditMemo"]) => {
                of("credit_invoice", RepeatBehaviour::Natural)
            }
            (&Method::POST, ["creditMemo"]) => of("create_credit", RepeatBehaviour::Natural),
            (&Method::GET, ["creditMemo", id]) if id.starts_with("eid:") => {
                of("find_credit", RepeatBehaviour::Read)
            }
            (&Method::GET, ["customer", id]) if id.starts_with("eid:") => {
                of("get_customer", RepeatBehaviour::Read)
            }
            _ => profile::operation(call, rest)
                .or_else(|| receivables::operation(call, rest))
                .or_else(|| vendor::operation(call, rest)),
        }
    }

    /// People at the screens use a bearer secret, programs a token.
    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        let person = call.path.first().is_some_and(|part| part == "screen");
        let allowed = if person { is_bearer(call) } else { self.tokens.allow(call) };
        if allowed { Ok(()) } else { Err(self.refuse(401, "Invalid login attempt.")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let id = call.path.get(5).cloned().unwrap_or_default();
        let external = id.strip_prefix("eid:").unwrap_or_default();
        if !external.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-') {
            return VendorOutcome::without_change(
                self.refuse(400, &format!("Invalid external id {external}")),
            );
        }
        let transactions = [&self.sales_orders, &self.invoices, &self.credit_memos];
        if let Some(refusal) = transactions.iter().find_map(|records| records.refuse_duplicate(call)) {
            return refusal;
        }
        match operation {
            "token" => {
                VendorOutcome::without_change(self.tokens.issue_for_assertion(call, "rest_webservices"))
            }
            "upsert_customer" => self.put_customer(external, call),
            "get_item" => VendorOutcome::without_change(self.get_item(&query::read_literal(call))),
            "create_sales_order" => self.create_sales_order(call),
            "close_sales_order" => self.close_sales_order(&id, call),
            "list_sales_orders" => VendorOutcome::without_change(self.list_sales_orders(call)),
            "create_invoice" => self.create_invoice(&id, call),
            "find_sales_order" => VendorOutcome::without_change(self.find(&self.sales_orders, external)),
            "create_credit" => self.create_credit(call),
            "credit_invoice" => self.credit_invoice(&id, call),
            "issue_invoice" => self.issue_invoice(call),
            "clearing_total" => VendorOutcome::without_change(
                self.receivables.sum_clearing(&call.text("q").unwrap_or_default()),
            ),
            "find_open_invoices" => VendorOutcome::without_change(self.find_open_invoices(call)),
            "put_payment" | "put_refund" | "put_payout" => {
                match self.receivables.put(operation, external, call) {
                    Ok(done) => done,
                    Err(why) => VendorOutcome::without_change(self.refuse(400, &why)),
                }
            }
            "read_booking" => VendorOutcome::without_change(match self.receivables.find(&id) {
                Some(record) => VendorReply::exact(200, record.clone()),
                None => self.refuse(404, &format!("That record does not exist: {id}")),
            }),
            "find_credit" => VendorOutcome::without_change(self.find(&self.credit_memos, external)),
            "find_invoice" => VendorOutcome::without_change(self.find(&self.invoices, external)),
            "get_customer" => VendorOutcome::without_change(self.get_customer(external)),
            "edit_item" => self.screens.edit_item(&call.path[2], call),
            "edit_customer" if self.customers.contains_key(&call.path[2]) => {
                self.screens.edit_customer(&call.path[2], call)
            }
            "edit_customer" => {
                VendorOutcome::without_change(self.refuse(404, "The record instance does not exist"))
            }
            "upsert_invoice_profile" | "close_invoice_profile" | "get_invoice_profile" => {
                self.perform_profile(operation, external, call)
            }
            _ => match self.vendors.perform(operation, external, call) {
                Ok(done) => done,
                Err((status, why)) => VendorOutcome::without_change(self.refuse(status, &why)),
            },
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let (title, code) = match status {
            400 => ("Bad Request", "INVALID_CONTENT"),
            401 => ("Unauthorized", "INVALID_LOGIN"),
            403 => ("Forbidden", "INSUFFICIENT_PERMISSION"),
            404 => ("Not Found", "NONEXISTENT_ID"),
            409 => ("Conflict", "IDEMPOTENCY_ERROR"),
            429 => ("Too Many Requests", "CONCURRENCY_LIMIT_EXCEEDED"),
            503 => ("Service Unavailable", "SERVICE_UNAVAILABLE"),
            _ => ("Internal Server Error", "UNEXPECTED_ERROR"),
        };
        let kind = "https://www.rfc-editor.org/rfc/rfc9110.html#section-15";
        let details = json!([{"detail": why, "o:errorCode": code}]);
        VendorReply::json(
            status,
            json!({"type": kind, "title": title, "status": status, "o:errorDetails": details}),
        )
    }

    fn all_records(&self) -> RecordSet {
        let shown = |records: &ErpRecords| {
            let record = |found: &ErpRecord| {
                let fields = [
                    ("id", Value::from(&*found.id)),
                    ("number", Value::from(&*found.number)),
                    ("closed", Value::Bool(found.closed)),
                    ("fields", found.fields.clone()),
                ];
                (found.external.clone(), Value::map(fields))
            };
            records.by_id.values().map(record).collect()
        };
        RecordSet::from([
            ("customer", self.customers.iter().map(|found| self.screens.with_terms(found)).collect()),
            ("item", self.screens.items()),
            ("invoice_profile", self.profiles.all_records()),
            ("sales_order", shown(&self.sales_orders)),
            ("invoice", shown(&self.invoices)),
            ("credit_memo", shown(&self.credit_memos)),
            ("receivable", self.receivables_by_number()),
            ("payment", self.receivables.payments()),
            ("refund", self.receivables.refunds()),
            ("payout", self.receivables.payouts()),
            ("account", self.receivables.balances()),
            ("vendor", self.vendors.records().collect()),
        ])
    }

    fn revoke_token(&mut self, call: &VendorCall) {
        self.tokens.revoke_token(call);
    }

    fn run_deferred(&mut self, reference: &str, at: Timestamp) -> Option<serde_json::Value> {
        match reference.strip_prefix(ISSUED) {
            Some(invoice) => self.announce_invoice(invoice, at),
            None => self.screens.build_webhook(reference, at),
        }
    }
}
