//! The simulated tax engine, modelled on Avalara: one document per code, exact cents per line.
//!
//! The destination country sets the rate: DE 19 %, GB 20 %, FR 20 %, NL 21 %, ES 21 %, IT 22 %, CH 8.1 %, US 8.25 %, others 0 %. It
//! rejects a line with the tax code `REFUSED`, and a country that does not have two letters. A refund corrects a percentage of a
//! committed document's tax.

use std::collections::BTreeMap;

use http::Method;
use rust_decimal::{Decimal, RoundingStrategy};
use serde_json::json;
use syncline_actors::value::Value;

use super::access::is_basic;
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

#[derive(Debug)]
struct Document {
    /// The request, to detect a repetition with different content.
    asked: Value,
    voided: bool,
    committed: bool,
}

#[derive(Debug, Default)]
pub(super) struct Tax {
    documents: BTreeMap<String, Document>,
    /// Corrections, by their own code: the document's code, and the tax, which is negative.
    refunds: BTreeMap<String, Value>,
}

/// Returns the rate of a country, as a fraction.
fn rate(country: &str) -> Decimal {
    let (digits, scale) = match country {
        "DE" => (19, 2),
        "GB" | "FR" => (20, 2),
        "NL" | "ES" => (21, 2),
        "IT" => (22, 2),
        "CH" => (81, 3),
        "US" => (825, 4),
        _ => (0, 0),
    };
    Decimal::new(digits, scale)
}

impl Tax {
    fn calculate(&mut self, call: &VendorCall) -> VendorOutcome {
        let Some(model) = call.body.get("createTransactionModel") else {
            return VendorOutcome::without_change(self.refuse(400, "createTransactionModel is required"));
        };
        let code = model.get("code").map_or_default(Value::to_plain_text);
        if model.path("addresses.shipFrom.country").is_none() {
            return VendorOutcome::without_change(reject("MissingAddress", "The origin address is missing."));
        }
        match calculate_tax(model) {
            Err(why) => VendorOutcome::without_change(self.refuse(400, &why)),
            Ok(_) if code.is_empty() => {
                VendorOutcome::without_change(self.refuse(400, "Field 'code' is required"))
            }
            Ok((amount, tax, lines)) => {
                let document = Document { asked: model.clone(), voided: false, committed: false };
                let before = self.documents.insert(code.clone(), document);
                let altered = before.is_none_or(|before| before.asked != *model || before.voided);
                let body = Value::map([
                    ("code", Value::from(&*code)),
                    ("companyCode", model.get("companyCode").cloned().unwrap_or_default()),
                    ("currencyCode", model.get("currencyCode").cloned().unwrap_or_default()),
                    ("status", Value::from("Saved")),
                    ("totalAmount", Value::Decimal(amount)),
                    ("totalTax", Value::Decimal(tax)),
                    ("lines", Value::list(lines)),
                ]);
                VendorOutcome::with_change(VendorReply::exact(201, body), code).with_altered(altered)
            }
        }
    }

    fn commit(&mut self, code: &str) -> VendorOutcome {
        let Some(document) = self.documents.get_mut(code) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("Transaction {code} was not found")),
            );
        };
        if document.voided || std::mem::replace(&mut document.committed, true) {
            return VendorOutcome::without_change(reject(
                "InvalidDocumentStatus",
                "Only a saved document can be committed.",
            ));
        }
        VendorOutcome::with_change(VendorReply::json(200, json!({"code": code, "status": "Committed"})), code)
    }

    fn find_document(&self, code: &str) -> VendorReply {
        let status = match self.documents.get(code) {
            None => return self.refuse(404, &format!("Transaction {code} was not found")),
            Some(Document { voided: true, .. }) => "Cancelled",
            Some(Document { committed: true, .. }) => "Committed",
            Some(_) => "Saved",
        };
        VendorReply::json(200, json!({"code": code, "status": status}))
    }

    fn void(&mut self, code: &str) -> VendorOutcome {
        let Some(document) = self.documents.get_mut(code) else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("Transaction {code} was not found")),
            );
        };
        if std::mem::replace(&mut document.voided, true) {
            return VendorOutcome::without_change(reject(
                "TransactionAlreadyCancelled",
                "The transaction is cancelled.",
            ));
        }
        let reply = VendorReply::json(200, json!({"code": code, "status": "Cancelled"}));
        VendorOutcome::with_change(reply, code)
    }
}

impl Tax {
    /// Corrects a part of a document's tax.
    fn refund(&mut self, code: &str, call: &VendorCall) -> VendorOutcome {
        let Some((_, tax, _)) = self.documents.get(code).and_then(|found| calculate_tax(&found.asked).ok())
        else {
            return VendorOutcome::without_change(
                self.refuse(404, &format!("Transaction {code} was not found")),
            );
        };
        if !self.documents[code].committed {
            return VendorOutcome::without_change(reject(
                "DocumentNotCommitted",
                "The document is not committed.",
            ));
        }
        let percentage = call.body.get("refundPercentage").and_then(Value::as_decimal).unwrap_or_default();
        if percentage <= Decimal::ZERO || percentage > Decimal::ONE_HUNDRED {
            return VendorOutcome::without_change(
                self.refuse(400, "Field 'refundPercentage' is not between 0 and 100"),
            );
        }
        let part = tax * percentage / Decimal::ONE_HUNDRED;
        let mut part = part.round_dp_with_strategy(tax.scale(), RoundingStrategy::MidpointAwayFromZero);
        part.rescale(tax.scale());
        let refund = call.text("refundTransactionCode").unwrap_or_default();
        if self.refunds.contains_key(&refund) {
            return VendorOutcome::without_change(reject(
                "DocumentCodeConflict",
                "A document with this code exists.",
            ));
        }
        let body = Value::map([("code", Value::from(&*refund)), ("totalTax", Value::Decimal(-part))]);
        let record = Value::map([("of", Value::from(code)), ("totalTax", Value::Decimal(-part))]);
        self.refunds.insert(refund.clone(), record);
        VendorOutcome::with_change(VendorReply::exact(201, body), refund)
    }

    fn find_refund(&self, code: &str) -> VendorReply {
        match self.refunds.get(code).and_then(|refund| refund.get("totalTax")) {
            Some(tax) => {
                VendorReply::exact(200, Value::map([("code", Value::from(code)), ("totalTax", tax.clone())]))
            }
            None => self.refuse(404, &format!("Transaction {code} was not found")),
        }
    }
}

/// Returns a refusal with one of Avalara's error codes.
fn reject(code: &str, message: &str) -> VendorReply {
    VendorReply::json(400, json!({"error": {"code": code, "message": message}}))
}

/// Returns amount, tax and lines of a document.
fn calculate_tax(model: &Value) -> Result<(Decimal, Decimal, Vec<Value>), String> {
    let country = model.path("addresses.shipTo.country").and_then(Value::as_text).unwrap_or_default();
    if country.len() != 2 {
        return Err(format!("Country '{country}' is unknown"));
    }
    let lines = model.get("lines").and_then(Value::as_list).unwrap_or_default();
    if lines.is_empty() {
        return Err("Field 'lines' is required".to_owned());
    }
    let decimals = match model.get("currencyCode").and_then(Value::as_text) {
        Some("JPY") => 0,
        Some("KWD") => 3,
        _ => 2,
    };
    let (mut amount, mut tax, mut priced) = (Decimal::ZERO, Decimal::ZERO, Vec::new());
    for line in lines {
        let number = line.get("number").cloned().unwrap_or_default();
        let named = number.to_plain_text();
        match line.get("taxCode").and_then(Value::as_text).unwrap_or_default() {
            "" => return Err(format!("Tax code is missing on line {named}")),
            "REFUSED" => return Err(format!("Tax code 'REFUSED' is invalid on line {named}")),
            _ => {}
        }
        let Some(of) = line.get("amount").and_then(Value::as_decimal) else {
            return Err(format!("Amount is missing on line {named}"));
        };
        let mut of_line =
            (of * rate(country)).round_dp_with_strategy(decimals, RoundingStrategy::MidpointAwayFromZero);
        of_line.rescale(decimals);
        amount += of;
        tax += of_line;
        priced.push(Value::map([
            ("lineNumber", number),
            ("lineAmount", Value::Decimal(of)),
            ("tax", Value::Decimal(of_line)),
        ]));
    }
    Ok((amount, tax, priced))
}

impl System for Tax {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let of = |name| Some(VendorOperation { name, kind: RepeatBehaviour::Natural });
        match (&call.method, &call.parts()[..]) {
            (&Method::POST, ["api", "v2", "transactions", "createoradjust"]) => of("calculate"),
            (&Method::POST, ["api", "v2", "companies", _, "transactions", _, "void"]) => of("void"),
            (&Method::POST, ["api", "v2", "companies", _, "transactions", _, "commit"]) => of("commit"),
            (&Method::POST, ["api", "v2", "companies", _, "transactions", _, "refund"]) => of("refund"),
            (&Method::GET, ["api", "v2", "companies", _, "transactions", _]) => {
                let name =
                    if call.query.contains_key("documentType") { "find_refund" } else { "find_document" };
                Some(VendorOperation { name, kind: RepeatBehaviour::Read })
            }
            _ => None,
        }
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        if is_basic(call) { Ok(()) } else { Err(self.refuse(401, "Authentication failed.")) }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        match operation {
            "find_refund" => VendorOutcome::without_change(self.find_refund(&call.path[5])),
            "find_document" => VendorOutcome::without_change(self.find_document(&call.path[5])),
            "commit" => self.commit(&call.path[5]),
            "calculate" => self.calculate(call),
            "refund" => self.refund(&call.path.get(5).cloned().unwrap_or_default(), call),
            _ => self.void(&call.path.get(5).cloned().unwrap_or_default()),
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        let (code, fault) = match status {
            400 => ("ValueRequiredError", "Client"),
            401 => ("AuthenticationException", "Client"),
            403 => ("PermissionRequired", "Client"),
            404 => ("EntityNotFoundError", "Client"),
            429 => ("TooManyRequests", "Client"),
            _ => ("ServerError", "Server"),
        };
        let details = json!([{"code": code, "description": why, "faultCode": fault, "severity": "Error"}]);
        VendorReply::json(status, json!({"error": {"code": code, "message": why, "details": details}}))
    }

    fn all_records(&self) -> RecordSet {
        let document = |(code, found): (&String, &Document)| {
            let mut fields = found.asked.clone();
            fields.set_path("voided", Value::Bool(found.voided));
            fields.set_path("committed", Value::Bool(found.committed));
            (code.clone(), fields)
        };
        RecordSet::from([
            ("document", self.documents.iter().map(document).collect()),
            ("refund", self.refunds.clone()),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn model(country: &str, amounts: &[&str]) -> Value {
        let lines = amounts
            .iter()
            .map(|amount| format!(r#"{{"number":"A","amount":{amount},"taxCode":"P0"}}"#))
            .collect::<Vec<_>>();
        let text = format!(
            r#"{{"addresses":{{"shipTo":{{"country":"{country}"}}}},"lines":[{}]}}"#,
            lines.join(",")
        );
        Value::from_json(text.as_bytes(), text.len()).unwrap()
    }

    #[test]
    fn tax_is_rounded_to_cents_on_every_line() {
        let total =
            |country, amounts: &[&str]| calculate_tax(&model(country, amounts)).unwrap().1.to_string();
        assert_eq!(total("DE", &["100.00", "50.00"]), "28.50");
        assert_eq!(total("DE", &["0.03", "0.03"]), "0.02", "0.0057 each, not 0.0114 together");
        assert_eq!(total("US", &["10.00"]), "0.83", "half a cent goes up");
        assert_eq!(total("JP", &["10.00"]), "0.00");
    }
}
