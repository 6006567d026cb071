//! The simulated revenue recognition: how to recognise the amount of a contract. A change starts a job (202 with `Location`), which
//! is posted a moment later. It rejects a contract with a product that begins with `REFUSED`.

use std::collections::BTreeMap;
use std::time::Duration;

use http::Method;
use serde_json::json;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::SECRET;
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

/// Duration of a job.
const JOB: Duration = Duration::from_millis(40);

#[derive(Debug, Default)]
pub(super) struct Revenue {
    /// By contract.
    treatments: BTreeMap<String, Value>,
    /// Contract and posting time of every request.
    jobs: BTreeMap<String, (String, Timestamp)>,
}

impl Revenue {
    fn set(&mut self, contract: &str, call: &VendorCall) -> VendorOutcome {
        let products = call.body.get("lines").and_then(Value::as_list).unwrap_or_default();
        let refused = |line: &&Value| {
            line.get("product").and_then(Value::as_text).is_some_and(|product| product.starts_with("REFUSED"))
        };
        if products.is_empty() || call.body.get("amount").and_then(Value::as_decimal).is_none() {
            return VendorOutcome::without_change(self.refuse(422, "amount and lines are required"));
        }
        if let Some(line) = products.iter().find(refused) {
            let product = line.get("product").map_or_default(Value::to_plain_text);
            return VendorOutcome::without_change(
                self.refuse(422, &format!("no revenue rule fits product {product}")),
            );
        }
        let before = self.treatments.insert(contract.to_owned(), call.body.clone());
        let altered = before.as_ref() != Some(&call.body);
        let job = call.key().unwrap_or_default();
        let posted = self.jobs.entry(job.clone()).or_insert_with(|| (contract.to_owned(), call.at.plus(JOB)));
        let body = json!({"request": job, "status": if posted.1 <= call.at { "posted" } else { "queued" }});
        let reply = VendorReply::json(202, body)
            .with("Location", format!("/api/v1/treatments/{contract}?request={job}"));
        VendorOutcome::with_change(reply, contract).with_altered(altered)
    }

    fn withdraw(&mut self, contract: &str) -> VendorOutcome {
        let altered = self.treatments.remove(contract).is_some();
        VendorOutcome::with_change(VendorReply::empty(204), contract).with_altered(altered)
    }

    /// Returns a treatment, or the status of the request that set it.
    fn read(&self, contract: &str, call: &VendorCall) -> VendorReply {
        if let Some(request) = call.query.get("request") {
            return match self.jobs.get(request) {
                Some((of, posted)) if of == contract => {
                    let status = if *posted <= call.at { "posted" } else { "queued" };
                    let amount = self.treatments.get(contract).and_then(|found| found.get("amount"));
                    VendorReply::json(
                        200,
                        json!({"contract": contract, "request": request, "status": status, "amount": amount.map(Value::to_plain_text)}),
                    )
                }
                _ => self.refuse(404, &format!("there is no request {request}")),
            };
        }
        match self.treatments.get(contract) {
            Some(found) => VendorReply::exact(200, found.clone()),
            None => self.refuse(404, &format!("there is no contract {contract}")),
        }
    }
}

impl System for Revenue {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let of = |name, kind| Some(VendorOperation { name, kind });
        match (&call.method, &call.parts()[..]) {
            (&Method::PUT, ["api", "v1", "treatments", _]) => of("set_treatment", RepeatBehaviour::Natural),
            (&Method::DELETE, ["api", "v1", "treatments", _]) => {
                of("withdraw_treatment", RepeatBehaviour::Natural)
            }
            (&Method::GET, ["api", "v1", "treatments", _]) => of("read_treatment", RepeatBehaviour::Read),
            _ => None,
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if call.header("x-api-key") == Some(SECRET) {
            Ok(())
        } else {
            Err(self.refuse(401, "unknown API key"))
        }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let contract = call.path.last().cloned().unwrap_or_default();
        match operation {
            "set_treatment" => self.set(&contract, call),
            "withdraw_treatment" => self.withdraw(&contract),
            _ => VendorOutcome::without_change(self.read(&contract, call)),
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        VendorReply::json(status, json!({"error": {"status": status, "message": why}}))
    }

    fn all_records(&self) -> RecordSet {
        RecordSet::from([("treatment", self.treatments.clone())])
    }
}
