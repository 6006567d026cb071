//! The simulated accounting service: a person signs in, and each renewal replaces the refresh token.
//!
//! The page to sign in at lets everybody in, and sends them back at once. The old refresh token is revoked with the answer that has the new
//! one; if it comes again, all tokens are revoked, because somebody may have stolen it. The scope changes that: with `forgiving`, the token
//! before the last one works until the last is used, as with Xero and `QuickBooks`; with `brief`, access tokens last two seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::Method;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

use super::access::{SECRET, USER, is_basic, read_form};
use super::call::{
    RecordSet, RepeatBehaviour, System, VendorCall, VendorOperation, VendorOutcome, VendorReply,
};

/// Lifetime of an access token, usually and with the scope `brief`.
const LIFE: Duration = Duration::from_hours(1);
const LIFE_BRIEF: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct Accounting {
    /// Issued codes, by name, with the challenge of PKCE and the scope.
    codes: BTreeMap<String, (String, String)>,
    scope: String,
    /// Number of codes and tokens issued.
    issued: u64,
    /// Refresh tokens that may be used.
    refreshes: Vec<String>,
    /// The newest access token, and when it ends.
    access: Option<(String, Timestamp)>,
    invoices: BTreeMap<String, Value>,
}

impl Accounting {
    fn authorize_person(&mut self, call: &VendorCall) -> VendorReply {
        let text = |name: &str| call.query.get(name).cloned().unwrap_or_default();
        if text("client_id") != USER
            || text("response_type") != "code"
            || text("code_challenge_method") != "S256"
        {
            return self.refuse(400, "client_id, response_type and code_challenge_method are needed");
        }
        self.issued += 1;
        let code = format!("code-{}", self.issued);
        self.codes.insert(code.clone(), (text("code_challenge"), text("scope")));
        let back = format!("{}?code={code}&state={}&realmId=4620816365", text("redirect_uri"), text("state"));
        VendorReply::empty(302).with("Location", back)
    }

    fn issue_tokens(&mut self, call: &VendorCall) -> VendorReply {
        let form = read_form(call);
        let text = |name: &str| form.get(name).map_or_default(String::as_str);
        if !is_basic(call) && (text("client_id"), text("client_secret")) != (USER, SECRET) {
            return VendorReply::json(401, json!({"error": "invalid_client"}));
        }
        let invalid = || VendorReply::json(400, json!({"error": "invalid_grant"}));
        match text("grant_type") {
            "authorization_code" => {
                let Some((challenge, scope)) = self.codes.remove(text("code")) else { return invalid() };
                if URL_SAFE_NO_PAD.encode(Sha256::digest(text("code_verifier"))) != challenge {
                    return invalid();
                }
                self.scope = scope;
                self.refreshes.clear();
            }
            "refresh_token" => {
                let used = text("refresh_token").to_owned();
                if !self.refreshes.contains(&used) {
                    self.refreshes.clear();
                    self.access = None;
                    return invalid();
                }
                let is_forgiving = self.scope.contains("forgiving");
                self.refreshes.retain(|token| is_forgiving && *token == used);
            }
            _ => return VendorReply::json(400, json!({"error": "unsupported_grant_type"})),
        }
        self.issued += 1;
        let (access, refresh) = (format!("access-{}", self.issued), format!("refresh-{}", self.issued));
        let life = if self.scope.contains("brief") { LIFE_BRIEF } else { LIFE };
        self.access = Some((access.clone(), call.at.plus(life)));
        self.refreshes.push(refresh.clone());
        VendorReply::json(
            200,
            json!({"access_token": access, "token_type": "bearer", "expires_in": life.as_secs(),
                "refresh_token": refresh, "x_refresh_token_expires_in": 8_726_400}),
        )
    }
}

impl System for Accounting {
    fn operation(&self, call: &VendorCall) -> Option<VendorOperation> {
        let (name, kind) = match (&call.method, &call.parts()[..]) {
            (&Method::GET, ["authorize"]) => ("authorize", RepeatBehaviour::Token),
            (&Method::POST, ["oauth2", "token"]) => ("token", RepeatBehaviour::Token),
            (&Method::PUT, ["v3", "invoices", _]) => ("save_invoice", RepeatBehaviour::Natural),
            (&Method::GET, ["v3", "invoices", _]) => ("get_invoice", RepeatBehaviour::Read),
            _ => return None,
        };
        Some(VendorOperation { name, kind })
    }

    fn authorize(&mut self, call: &VendorCall) -> Result<(), VendorReply> {
        let given = call.header("authorization").and_then(|value| value.strip_prefix("Bearer "));
        let is_valid = |(token, end): &(String, Timestamp)| given == Some(token) && call.at < *end;
        if self.access.as_ref().is_some_and(is_valid) {
            Ok(())
        } else {
            Err(self.refuse(401, "the token is not valid"))
        }
    }

    fn perform(&mut self, operation: &'static str, call: &VendorCall) -> VendorOutcome {
        let number = call.path.get(2).cloned().unwrap_or_default();
        match operation {
            "authorize" => VendorOutcome::without_change(self.authorize_person(call)),
            "token" => VendorOutcome::without_change(self.issue_tokens(call)),
            "save_invoice" => {
                let before = self.invoices.insert(number.clone(), call.body.clone());
                let reply = VendorReply::json(
                    200,
                    json!({"id": number, "amount": call.body.get("amount").map(Value::to_serde_json)}),
                );
                VendorOutcome::with_change(reply, number).with_altered(before.as_ref() != Some(&call.body))
            }
            _ => VendorOutcome::without_change(match self.invoices.get(&number) {
                Some(invoice) => VendorReply::exact(200, invoice.clone()),
                None => self.refuse(404, "there is no such invoice"),
            }),
        }
    }

    fn refuse(&self, status: u16, why: &str) -> VendorReply {
        VendorReply::json(status, json!({"fault": {"error": [{"message": why}]}}))
    }

    fn all_records(&self) -> RecordSet {
        RecordSet::from([("invoice", self.invoices.clone())])
    }
}
