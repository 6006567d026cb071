//! The simulated shop for order to cash. `PUT /screen/orders/NUMBER` stores an order as an `order_report`, and its webhook follows.
//! `POST /v1/read_figures` states the totals of the orders that were placed or changed since a day, for the tie-out.

use std::collections::BTreeMap;
use std::ops::Bound;

use http::Method;
use serde_json::{Value as Json, json};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::is_bearer;
use super::accounts::{CustomerTable, PAGE, add_up_by_rate, list, read_money, read_number, read_text};
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

#[derive(Debug, Default)]
pub(super) struct Webshop {
    /// Every version of each order, by its number.
    orders: BTreeMap<String, Vec<Value>>,
    customers: CustomerTable,
}

impl Webshop {
    fn save(&mut self, call: &VendorCall) -> VendorOutcome {
        let number = call.path[2].clone();
        let versions = self.orders.entry(number.clone()).or_default();
        let last = versions.last().and_then(|last| Timestamp::parse(&read_text(last, "changed_at")));
        let mut report = call.body.clone();
        report.set_path(
            "changed_at",
            last.map_or(call.at, |last| call.at.max(Timestamp(last.0 + 1))).to_string().into(),
        );
        let mut outcome = VendorOutcome::with_change(VendorReply::empty(204), &number);
        if let Some(change) = &mut outcome.change {
            change.deferred = Some(format!("{number}/{}", versions.len()));
        }
        versions.push(report);
        outcome
    }

    fn read_figures(&self, input: &Value) -> Result<Json, String> {
        let (after, from) = (read_text(input, "cursor"), read_text(input, "from"));
        let is_recent =
            |report: &Value| ["order.date", "changed_at"].iter().any(|day| read_text(report, day) >= from);
        let later = self.orders.range((Bound::Excluded(after), Bound::Unbounded));
        let page: Vec<_> =
            later.filter(|(_, versions)| versions.last().is_some_and(is_recent)).take(PAGE).collect();
        let reports = page
            .iter()
            .filter_map(|(_, versions)| versions.last())
            .filter(|report| report.get("left_out").is_none());
        let sales = reports.map(state_sale).collect::<Result<Vec<_>, _>>()?;
        Ok(json!({"sales": sales, "next": page.get(PAGE - 1).map(|(number, _)| number)}))
    }
}

fn state_sale(report: &Value) -> Result<Json, String> {
    let (total, text) = (read_money(report, "order.total")?, |path| {
        Some(read_text(report, path)).filter(|text| !text.is_empty())
    });
    let state_taxes = |lines| -> Result<Vec<Json>, String> {
        let taxes = add_up_by_rate(lines)?.into_iter();
        Ok(taxes.map(|(rate, [_, tax])| json!({"rate": rate.to_string(), "tax": total.with_amount(tax).to_string()})).collect())
    };
    let (mut credits, mut payments, mut goods) = (Vec::new(), Vec::new(), Vec::new());
    for (name, sign) in [("payments", ""), ("refunds", "-")] {
        for one in list(report, name) {
            let (id, at, amount) = (read_text(one, "id"), read_text(one, "date"), read_money(one, "amount")?);
            payments
                .push(json!({"id": id, "at": at, "amount": format!("{sign}{amount}"), "via": "provider"}));
            if name == "refunds" {
                credits.push(json!({"id": id, "at": at, "amount": amount.to_string(), "taxes": state_taxes(list(one, "parts"))?}));
            }
        }
    }
    let sent = list(report, "shipments")
        .iter()
        .flat_map(|one| list(one, "goods").iter().map(move |line| (one, line, "")));
    let back = list(report, "withdrawn")
        .iter()
        .filter(|one| read_text(one, "fate") == "returned")
        .map(|one| (one, one, "-"));
    for (one, line, sign) in sent.chain(back) {
        goods.push(json!({"sku": read_text(line, "sku"), "quantity": format!("{sign}{}", read_number(line, "quantity")), "at": read_text(one, "date")}));
    }
    Ok(json!({
        "id": read_text(report, "order.number"), "number": text("order.number"), "customer": {"name": text("order.customer.name")},
        "country": text("order.customer.address.country"), "placed_at": text("order.date"), "shipped_at": text("shipped_on.date"),
        "cancelled_at": text("cancelled_on.date"), "total": total.to_string(), "taxes": state_taxes(list(report, "order.lines"))?,
        "credits": credits, "payments": payments, "goods": goods,
    }))
}

impl System for Webshop {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        match (&call.method, &call.parts()[..]) {
            (&Method::PUT, ["screen", "orders", _]) => {
                Some(VendorOperation { name: "save_order", kind: RepeatBehaviour::Natural })
            }
            (&Method::POST, ["v1", "read_figures"]) => {
                Some(VendorOperation { name: "read_figures", kind: RepeatBehaviour::Read })
            }
            _ => CustomerTable::find_operation(call),
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if is_bearer(call) { Ok(()) } else { Err(self.refuse(401, "the token is wrong")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        if let Some(outcome) = self.customers.perform(operation, call) {
            return outcome;
        }
        if operation == "save_order" {
            return self.save(call);
        }
        VendorOutcome::without_change(match self.read_figures(&call.body) {
            Ok(page) => VendorReply::json(200, json!({"result": page})),
            Err(why) => self.refuse(422, &why),
        })
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        VendorReply::json(status, json!({"error": why}))
    }

    fn all_records(&self) -> RecordSet {
        let newest = self
            .orders
            .iter()
            .filter_map(|(number, versions)| Some((number.clone(), versions.last()?.clone())));
        RecordSet::from([("order", newest.collect()), ("customer", self.customers.list_records())])
    }

    fn run_deferred(&mut self, reference: &str, at: Timestamp) -> Option<Json> {
        let (number, version) = reference.rsplit_once('/')?;
        let report: Json =
            serde_json::from_str(&self.orders.get(number)?.get(version.parse::<usize>().ok()?)?.to_json())
                .ok()?;
        Some(json!({"type": "order.changed", "timestamp": at.to_string(), "data": report}))
    }
}
