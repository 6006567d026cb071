//! The simulated directory, desk, payables and billing. Like the simulated ERP, its API is the roles themselves.
//! `PUT /screen/KIND/ID` stores an invoice or a subscription of billing, or renames a vendor.

use std::collections::BTreeMap;

use http::Method;
use serde_json::{Value as Json, json};
use syncline_actors::value::Value;

use super::access::is_bearer;
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

const READS: [&str; 13] = [
    "find_accounts",
    "read_account",
    "list_accounts",
    "find_vendors",
    "read_vendor",
    "list_payable_vendors",
    "read_bills",
    "read_purchase",
    "list_billing_changes",
    "list_billed",
    "read_billed_invoice",
    "read_subscription",
    "read_figures",
];
const WRITES: [&str; 11] = [
    "create_account",
    "update_account",
    "set_active",
    "open_ticket",
    "close_ticket",
    "save_vendor",
    "set_bank_account",
    "block_items",
    "book_bill",
    "set_off_credit",
    "change_quantity",
];

/// Records by their ids, which are the references under which they were created.
type OfficeTable = BTreeMap<String, Json>;

#[derive(Debug, Default)]
pub(super) struct Office {
    accounts: OfficeTable,
    /// By their references.
    tickets: OfficeTable,
    vendors: OfficeTable,
    /// By vendor, then by id.
    bills: BTreeMap<String, OfficeTable>,
    invoices: OfficeTable,
    subscriptions: OfficeTable,
}

fn to_text(value: &Json) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn list(value: &Json) -> &[Json] {
    value.as_array().map_or_default(Vec::as_slice)
}

/// Writes the members of `values` that `changed` names.
fn update(record: &mut Json, values: &Json, changed: &Json) {
    for name in list(changed).iter().filter_map(Json::as_str) {
        record[name] = values[name].clone();
    }
}

impl Office {
    fn answer_directory(&mut self, operation: &str, input: &Json) -> Option<Json> {
        let id = to_text(&input["id"]);
        Some(match operation {
            "find_accounts" => {
                let found =
                    list(&input["external_ids"]).iter().filter_map(|id| self.accounts.get(id.as_str()?));
                json!({"accounts": found.collect::<Vec<_>>()})
            }
            "create_account" => {
                let (id, profile) = (to_text(&input["external_id"]), &input["profile"]);
                let new = json!({"id": id, "external_id": id, "user_name": input["user_name"], "active": false,
                    "addresses": [profile["email"]], "profile": profile});
                json!({"account": self.accounts.entry(id).or_insert(new)})
            }
            "update_account" => {
                update(&mut self.accounts.get_mut(&id)?["profile"], &input["profile"], &input["changed"]);
                json!({"taken": false, "lacks_manager": false})
            }
            "set_active" => {
                self.accounts.get_mut(&id)?["active"] = input["active"].clone();
                json!({"active": input["active"], "gone": false})
            }
            "read_account" => json!({"account": self.accounts.get(&id)}),
            "open_ticket" => {
                let new = json!({"id": format!("T-{}", self.tickets.len() + 1_001)});
                self.tickets.entry(to_text(&input["reference"])).or_insert(new).clone()
            }
            "close_ticket" => {
                self.tickets.values().find(|ticket| ticket["id"] == *id)?;
                json!({})
            }
            _ => return None,
        })
    }

    fn answer_payables(&mut self, operation: &str, input: &Json) -> Option<Json> {
        let (id, reference) = (to_text(&input["id"]), to_text(&input["reference"]));
        let list_bills = |vendor: &str| self.bills.get(vendor).into_iter().flat_map(OfficeTable::values);
        Some(match operation {
            "find_vendors" => {
                let found = self.vendors.get(&reference).map(|vendor| {
                    json!({"id": reference, "name": vendor["name"], "is_ours": true, "tax_ids": [], "accounts": vendor["accounts"]})
                });
                json!({"vendors": Vec::from_iter(found)})
            }
            "save_vendor" => {
                let new = json!({"name": input["values"]["name"], "accounts": []});
                update(self.vendors.entry(reference).or_insert(new), &input["values"], &input["changed"]);
                json!({"id": input["reference"]})
            }
            "read_vendor" => {
                let items = list_bills(&id)
                    .map(|bill| json!({"id": bill["id"], "bills": [bill["id"]], "blocked": bill["blocked"]}));
                let vendor = self.vendors.get(&id)?;
                json!({"name": vendor["name"], "accounts": vendor["accounts"], "items": items.collect::<Vec<_>>()})
            }
            "set_bank_account" => {
                let number = input["account"].get("account_number");
                let account = number.map(|number| json!({"account_number": number, "active": true}));
                self.vendors.get_mut(&id)?["accounts"] = json!(Vec::from_iter(account));
                json!({})
            }
            "block_items" => {
                for id in list(&input["ids"]).iter().filter_map(Json::as_str) {
                    self.bills.get_mut(id.split_once(' ')?.0)?.get_mut(id)?["blocked"] =
                        input["blocked"].clone();
                }
                json!({})
            }
            "read_bills" => {
                let is_wanted = |bill: &&Json| id.is_empty() || bill["id"] == *id;
                let bills = list_bills(&to_text(&input["vendor_id"])).filter(is_wanted).map(|bill| {
                    json!({"id": bill["id"], "is_ours": bill["reference"] == *reference, "number": bill["number"], "date": bill["date"],
                        "total": bill["total"], "is_open": true, "cancelled": false})
                });
                json!({"bills": bills.collect::<Vec<_>>()})
            }
            "book_bill" => {
                let (vendor, bill) = (to_text(&input["vendor_id"]), &input["bill"]);
                let id = format!("{vendor} {reference}");
                let new = json!({"id": id, "reference": reference, "number": bill["number"], "date": bill["date"],
                    "total": bill["total"], "blocked": true});
                json!({"id": self.bills.entry(vendor).or_default().entry(id).or_insert(new)["id"]})
            }
            _ => return None,
        })
    }

    /// The demo sends its changes as webhooks, so the lists that are polled are empty.
    fn answer_billing(&self, operation: &str, input: &Json) -> Option<Json> {
        let id = to_text(&input["id"]);
        Some(match operation {
            "list_accounts" => json!({"accounts": [], "next": 1, "more": false}),
            "list_payable_vendors" => json!({"vendors": [], "next": 0, "more": false}),
            "list_billed" => json!({"records": [], "next": {}, "more": false}),
            "list_billing_changes" => json!({"changes": [], "more": false}),
            "read_billed_invoice" => json!({"invoice": self.invoices.get(&id)}),
            "read_subscription" => self.subscriptions.get(&id)?.clone(),
            "read_figures" => json!({"sales": self.invoices.values().map(state_sale).collect::<Vec<_>>()}),
            _ => return None,
        })
    }
}

fn state_sale(invoice: &Json) -> Json {
    let payments = list(&invoice["payments"]).iter();
    let payments = payments
        .map(|one| json!({"id": one["id"], "at": one["date"], "amount": one["amount"], "via": "provider"}));
    json!({"id": format!("billing-{}", to_text(&invoice["number"])), "number": invoice["number"], "total": invoice["total"],
        "customer": {"name": invoice["customer"]["name"]}, "country": "DE", "placed_at": invoice["date"], "shipped_at": invoice["date"],
        "payments": payments.collect::<Vec<_>>()})
}

impl System for Office {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let reads = READS.map(|name| (name, RepeatBehaviour::Read));
        let writes = WRITES.map(|name| (name, RepeatBehaviour::Natural));
        let (name, kind) = match (&call.method, &call.parts()[..]) {
            (&Method::PUT, ["screen", "invoices" | "subscriptions" | "vendors", _]) => {
                ("screen", RepeatBehaviour::Natural)
            }
            (&Method::POST, ["v1", wanted]) => {
                reads.into_iter().chain(writes).find(|(name, _)| name == wanted)?
            }
            _ => return None,
        };
        Some(VendorOperation { name, kind })
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        let is_allowed = call.method == Method::PUT || is_bearer(call);
        if is_allowed { Ok(()) } else { Err(self.refuse(401, "the token is wrong")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let input: Json = serde_json::from_str(&call.body.to_json()).unwrap_or_default();
        if let ["screen", kind, id] = call.parts()[..] {
            match (kind, self.vendors.get_mut(id)) {
                ("invoices", _) => drop(self.invoices.insert(id.to_owned(), input)),
                ("subscriptions", _) => drop(self.subscriptions.insert(id.to_owned(), input)),
                (_, Some(vendor)) => vendor["name"] = input["name"].clone(),
                (_, None) => {
                    return VendorOutcome::without_change(self.refuse(404, "there is no such vendor"));
                }
            }
            return VendorOutcome::with_change(VendorReply::empty(204), id);
        }
        let answer = (self.answer_directory(operation, &input))
            .or_else(|| self.answer_payables(operation, &input))
            .or_else(|| self.answer_billing(operation, &input));
        let Some(result) = answer else {
            return VendorOutcome::without_change(self.refuse(422, "the simulation has no such record"));
        };
        let reply = VendorReply::json(200, json!({"result": result}));
        if READS.contains(&operation) {
            return VendorOutcome::without_change(reply);
        }
        VendorOutcome::with_change(
            reply,
            call.text("reference").or_else(|| call.text("id")).unwrap_or_default(),
        )
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        VendorReply::json(status, json!({"error": why}))
    }

    fn all_records(&self) -> RecordSet {
        let convert = |(id, record): (&String, &Json)| {
            (id.clone(), Value::from_json(record.to_string().as_bytes(), usize::MAX).unwrap_or_default())
        };
        let tables =
            [("account", &self.accounts), ("vendor", &self.vendors), ("subscription", &self.subscriptions)];
        let bills = ("bill", self.bills.values().flatten().map(convert).collect());
        tables
            .into_iter()
            .map(|(kind, table)| (kind, table.iter().map(convert).collect()))
            .chain([bills])
            .collect()
    }
}
