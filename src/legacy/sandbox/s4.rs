//! The simulated ERP of a second company, modelled on SAP S/4HANA (`OData` V2): business partners and sales orders.
//!
//! Changes need a CSRF token and its session cookie, fetched with `x-csrf-token: fetch`. Without them, or after the session has
//! expired, the answer is 403. There are no idempotency keys: the system accepts a second order for one purchase order number, but
//! the ledger records a violation. Numbers are text. It refuses totals above 1,000,000, and partners whose number ends in
//! `-REFUSED`.
//!
//! Edits at the screens (`screen/partners/{number}`) send a webhook with the ERP's own number of the partner, as its events do.

use std::collections::BTreeMap;
use std::time::Duration;

use http::Method;
use rust_decimal::Decimal;
use serde_json::json;
use syncline_actors::time::Timestamp;
use syncline_actors::value::{Entries, Value};

use super::access::is_basic;
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

/// Lifetime of a session.
const LIFE: Duration = Duration::from_mins(30);

/// Minimum time between two sessions that expire by a fault.
const GRACE: Duration = Duration::from_secs(2);

const COOKIE: &str = "SAP_SESSIONID_S4H_100";

/// A business partner or a sales order.
#[derive(Debug, Clone)]
struct S4Record {
    number: String,
    /// Our key: the id in an external system, or the purchase order number.
    external: String,
    fields: Entries,
}

/// Partners or orders, in the order of creation.
#[derive(Debug)]
struct S4Records {
    /// The number of the first record.
    first: usize,
    all: Vec<S4Record>,
    /// Indexes, by our key.
    by_external: BTreeMap<String, Vec<usize>>,
}

impl S4Records {
    fn from(first: usize) -> Self {
        Self { first, all: Vec::new(), by_external: BTreeMap::new() }
    }

    /// Adds a record. Returns its number, and true if there was one for this key already.
    fn push(&mut self, external: &str, fields: Entries) -> (String, bool) {
        let place = self.all.len();
        let number = (self.first + place).to_string();
        let places = self.by_external.entry(external.to_owned()).or_default();
        let second = !places.is_empty();
        places.push(place);
        self.all.push(S4Record { number: number.clone(), external: external.to_owned(), fields });
        (number, second)
    }

    fn get_mut(&mut self, number: &str) -> Option<&mut S4Record> {
        let place = number.parse::<usize>().ok()?.checked_sub(self.first)?;
        self.all.get_mut(place).filter(|record| record.number == number)
    }

    fn find(&self, external: &str) -> impl Iterator<Item = &S4Record> {
        self.by_external.get(external).into_iter().flatten().filter_map(|place| self.all.get(*place))
    }
}

#[derive(Debug)]
pub(super) struct S4 {
    /// End of each session, by token. The session cookie contains the token.
    sessions: BTreeMap<String, Timestamp>,
    begun: u64,
    expired: Option<Timestamp>,
    partners: S4Records,
    orders: S4Records,
}

impl S4 {
    pub(super) fn new() -> Self {
        let (sessions, expired) = (BTreeMap::new(), None);
        let (partners, orders) = (S4Records::from(1_000_001), S4Records::from(1));
        Self { sessions, begun: 0, expired, partners, orders }
    }

    fn begin_session(&mut self, call: &VendorCall) -> VendorReply {
        let body = json!({"d": {"EntitySets": ["A_BusinessPartner", "A_SalesOrder"]}});
        let reply = VendorReply::json(200, body);
        if call.header("x-csrf-token").is_none_or(|asked| !asked.eq_ignore_ascii_case("fetch")) {
            return reply;
        }
        self.begun += 1;
        let token = format!("csrf-{}", self.begun);
        self.sessions.insert(token.clone(), call.at.plus(LIFE));
        let cookie = format!("{COOKIE}={token}; path=/; HttpOnly");
        reply
            .with("x-csrf-token", token)
            .with("Set-Cookie", cookie)
            .with("Set-Cookie", "sap-usercontext=sap-client=100")
    }

    /// Returns true if token and cookie belong to the same live session.
    fn is_in_session(&self, call: &VendorCall) -> bool {
        let Some(token) = call.header("x-csrf-token") else { return false };
        let cookies = call.header("cookie").unwrap_or_default();
        let own = format!("{COOKIE}={token}");
        let lasts = self.sessions.get(token).is_some_and(|until| *until > call.at);
        lasts && cookies.split(';').any(|cookie| cookie.trim() == own)
    }

    fn create_partner(&mut self, call: &VendorCall) -> VendorOutcome {
        let Some(external) = call.text("BusinessPartnerIDByExtSystem") else {
            return VendorOutcome::without_change(self.refuse(400, "Enter a number of the external system"));
        };
        if call.text("OrganizationBPName1").is_none() {
            return VendorOutcome::without_change(self.refuse(400, "Enter a name for the organization"));
        }
        if call.text("to_BusinessPartnerAddress.0.Country").is_none() {
            return VendorOutcome::without_change(self.refuse(400, "A standard address is required"));
        }
        if external.ends_with("-REFUSED") {
            return VendorOutcome::without_change(
                self.refuse(400, &format!("Business partner {external} is blocked centrally")),
            );
        }
        let (number, second) = self.partners.push(&external, body_fields(call));
        let body = json!({"d": {"BusinessPartner": number, "BusinessPartnerIDByExtSystem": external}});
        let violation = second.then(|| format!("a second business partner for {external}"));
        VendorOutcome::with_change(VendorReply::json(201, body), external).with_violation(violation)
    }

    fn change_partner(&mut self, number: &str, call: &VendorCall) -> VendorOutcome {
        let Some(partner) = self.partners.get_mut(number) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("Business partner {number} does not exist")),
            );
        };
        let before = partner.fields.clone();
        partner.fields.extend(body_fields(call));
        let altered = partner.fields != before;
        VendorOutcome::with_change(VendorReply::empty(204), partner.external.clone()).with_altered(altered)
    }

    /// Changes a partner as a person, which sends a webhook.
    fn edit_partner(&mut self, number: &str, call: &VendorCall) -> VendorOutcome {
        let mut done = self.change_partner(number, call);
        if let Some(change) = done.change.as_mut().filter(|change| change.altered) {
            change.deferred = Some(format!("{number}:{}", call.at.0));
        }
        done
    }

    fn create_order(&mut self, call: &VendorCall) -> VendorOutcome {
        let sold_to = call.text("SoldToParty").unwrap_or_default();
        let known = self.partners.get_mut(&sold_to).is_some_and(|partner| {
            let area = partner
                .fields
                .get("to_Customer")
                .and_then(|customer| customer.path("to_CustomerSalesArea.0.SalesOrganization"));
            area.is_some() && area == call.body.get("SalesOrganization")
        });
        let refused = |why: String| VendorOutcome::without_change(self.refuse(400, &why));
        let Some(external) = call.text("PurchaseOrderByCustomer") else {
            return refused("Enter a customer reference".to_owned());
        };
        if !known {
            return refused(format!("Sold-to party {sold_to} not maintained for sales area"));
        }
        let items = call.body.get("to_Item").and_then(Value::as_list).unwrap_or_default();
        if items.is_empty() {
            return refused("Enter at least one item".to_owned());
        }
        let Some((priced, total)) = price_order(items, &call.body) else {
            return refused("Malformed numeric literal in the request body".to_owned());
        };
        if total > Decimal::from(1_000_000) {
            return refused(format!("Net value {total} exceeds the credit limit"));
        }
        let mut fields = body_fields(call);
        fields.insert("to_Item".into(), Value::map([("results", Value::list(priced))]));
        fields.insert("TotalNetAmount".into(), Value::from(total.to_string()));
        let (number, second) = self.orders.push(&external, fields);
        let body = json!({"d": {"SalesOrder": number, "PurchaseOrderByCustomer": external,
            "TotalNetAmount": total.to_string(), "TransactionCurrency": call.text("TransactionCurrency")}});
        let violation = second.then(|| format!("a second sales order for {external}"));
        VendorOutcome::with_change(VendorReply::json(201, body), external).with_violation(violation)
    }

    fn close_order(&mut self, number: &str, call: &VendorCall) -> VendorOutcome {
        let Some(order) = self.orders.get_mut(number) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("Sales document {number} does not exist")),
            );
        };
        let before = order.fields.clone();
        order.fields.extend(body_fields(call));
        let altered = order.fields != before;
        VendorOutcome::with_change(VendorReply::empty(204), order.external.clone()).with_altered(altered)
    }

    /// Answers `$filter=Name eq 'value'`, the only supported filter.
    fn search(&self, records: &S4Records, key: &'static str, call: &VendorCall) -> VendorReply {
        let filter = call.query.get("$filter").map_or_default(String::as_str);
        let wanted = filter.split_once(" eq '").and_then(|(_, rest)| rest.strip_suffix('\''));
        let Some(wanted) = wanted.map(|wanted| wanted.replace("''", "'")) else {
            return self.refuse(400, &format!("Invalid expression: {filter}"));
        };
        let describe = |record: &S4Record| {
            let mut found = json!({key: record.number});
            for name in ["TotalNetAmount", "TransactionCurrency"] {
                if let Some(value) = record.fields.get(name) {
                    found[name] = value.to_serde_json();
                }
            }
            found
        };
        let results: Vec<_> = records.find(&wanted).map(describe).collect();
        VendorReply::json(200, json!({"d": {"results": results}}))
    }
}

/// Computes the net amounts of the items and of the order from their conditions. Returns `None` if a decimal is not written as text.
fn price_order(items: &[Value], order: &Value) -> Option<(Vec<Value>, Decimal)> {
    let read = |value: &Value, name: &str| Value::parse_decimal(value.get(name)?.as_text()?);
    let discount = order.path("to_PricingElement.0");
    let mut total =
        discount.map_or(Some(Decimal::ZERO), |condition| read(condition, "ConditionRateValue"))?;
    let mut priced = Vec::new();
    for item in items {
        let (quantity, condition) = (read(item, "RequestedQuantity")?, item.path("to_PricingElement.0")?);
        let net = read(condition, "ConditionRateValue")?
            * quantity.checked_div(read(condition, "ConditionQuantity")?)?;
        total += net;
        priced.push(Value::map([
            ("Material", item.get("Material").cloned().unwrap_or_default()),
            ("RequestedQuantity", Value::from(quantity.to_string())),
            ("NetAmount", Value::from(net.to_string())),
        ]));
    }
    Some((priced, total))
}

fn body_fields(call: &VendorCall) -> Entries {
    call.body.as_map().cloned().unwrap_or_default()
}

/// Splits `A_SalesOrder('17')` into entity set and key.
fn split_key(part: &str) -> (&str, Option<&str>) {
    match part.split_once("('") {
        Some((set, key)) => (set, key.strip_suffix("')")),
        None => (part, None),
    }
}

impl System for S4 {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let of = |name, kind| Some(VendorOperation { name, kind });
        let parts = call.parts();
        if let (&Method::PUT, ["screen", "partners", _]) = (&call.method, &parts[..]) {
            return of("edit_partner", RepeatBehaviour::Natural);
        }
        let ["sap", "opu", "odata", "sap", _, rest @ ..] = &parts[..] else { return None };
        let Some(last) = rest.first() else { return of("session", RepeatBehaviour::Read) };
        match (&call.method, split_key(last)) {
            (&Method::POST, ("A_BusinessPartner", None)) => of("create_partner", RepeatBehaviour::Natural),
            (&Method::PATCH, ("A_BusinessPartner", Some(_))) => {
                of("change_partner", RepeatBehaviour::Natural)
            }
            (&Method::GET, ("A_BusinessPartner", None)) => of("find_partner", RepeatBehaviour::Read),
            (&Method::POST, ("A_SalesOrder", None)) => of("create_sales_order", RepeatBehaviour::Natural),
            (&Method::PATCH, ("A_SalesOrder", Some(_))) => of("close_sales_order", RepeatBehaviour::Natural),
            (&Method::GET, ("A_SalesOrder", None)) => of("find_sales_order", RepeatBehaviour::Read),
            _ => None,
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if call.path.first().is_some_and(|part| part == "screen") {
            return Ok(()); // no check for people at the screens
        }
        if !is_basic(call) {
            return Err(self.refuse(401, "Logon failed"));
        }
        if call.method == Method::GET || self.is_in_session(call) {
            return Ok(());
        }
        let text = json!("CSRF token validation failed");
        Err(VendorReply::json(403, text).with("x-csrf-token", "Required"))
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let key = call.path.last().and_then(|last| split_key(last).1).unwrap_or_default().to_owned();
        match operation {
            "session" => VendorOutcome::without_change(self.begin_session(call)),
            "create_partner" => self.create_partner(call),
            "change_partner" => self.change_partner(&key, call),
            "edit_partner" => self.edit_partner(&call.path[2], call),
            "find_partner" => {
                VendorOutcome::without_change(self.search(&self.partners, "BusinessPartner", call))
            }
            "create_sales_order" => self.create_order(call),
            "close_sales_order" => self.close_order(&key, call),
            _ => VendorOutcome::without_change(self.search(&self.orders, "SalesOrder", call)),
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let code = match status {
            400 => "SD/318",
            401 => "SY/002",
            404 => "/IWBEP/CM_MGW_RT/020",
            _ => "/IWFND/CM_MGW/096",
        };
        let error = json!({"error": {"code": code, "message": {"lang": "en", "value": why}}});
        VendorReply::json(status, error)
    }

    fn run_deferred(&mut self, reference: &str, at: Timestamp) -> Option<serde_json::Value> {
        let (number, changed) = reference.split_once(':')?;
        let partner = self.partners.get_mut(number)?;
        let field = |name: &str| partner.fields.get(name).map(Value::to_serde_json);
        let changed = Timestamp(changed.parse().ok()?);
        Some(json!({
            "type": "sap.s4.beh.businesspartner.v1.BusinessPartner.Changed.v1",
            "timestamp": at.to_string(),
            "data": {
                "BusinessPartner": number,
                "OrganizationBPName1": field("OrganizationBPName1"),
                "OrganizationBPName2": field("OrganizationBPName2").unwrap_or_else(|| json!("")),
                "EmailAddress": field("YY1_ContactEmail_bus"),
                "LastChangeDateTime": changed.to_string(),
            },
        }))
    }

    fn all_records(&self) -> RecordSet {
        let all = |records: &S4Records, key: &str| {
            let held = |record: &S4Record| {
                let mut fields = record.fields.clone();
                fields.insert(key.into(), Value::from(record.number.as_str()));
                (record.external.clone(), Value::map(fields))
            };
            records.all.iter().map(held).collect()
        };
        RecordSet::from([
            ("partner", all(&self.partners, "BusinessPartner")),
            ("order", all(&self.orders, "SalesOrder")),
        ])
    }

    /// Ends the session of this call.
    fn revoke_token(&mut self, call: &VendorCall) {
        if self.expired.is_none_or(|at| call.at.since(at) >= GRACE)
            && let Some(token) = call.header("x-csrf-token")
            && self.sessions.remove(token).is_some()
        {
            self.expired = Some(call.at);
        }
    }
}
