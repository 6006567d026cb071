//! Each connector in config/vendors sends what the vendor's own library sends, and reads the same result from
//! a response. So does the demo's connector for the chat. The calls are in tests/vendors/calls.json;
//! scripts/vectors calls records them again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use crate::integration;
use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::{HeaderMap, HeaderName};
use reqwest::Url;
use serde::Deserialize;
use serde_json::{Value, json};
use syncline_actors::expr::Scope;
use syncline_actors::notice::{LastNotice, Notice, NoticeDecisions, NoticeKind, NoticeLine};
use syncline_base::clock::SystemClock;
use syncline_connector::classify::{AnsweredEffect, AttemptResult, classify, classify_probe};
use syncline_connector::contract::{
    self, ConnectorAuth, ConnectorDef, Detail, FormulaTree, Meaning, OperationDef, OutcomeRule, Setting,
};
use syncline_connector::http::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_connector::trial::{Trial, TrialDeps, try_operation};

/// The placeholder for the idempotency key in recorded calls.
const KEY: &str = "KEY";

/// How long idempotency keys may be, where vendors say so.
const KEY_LENGTHS: [(&str, usize); 3] = [("adyen", 64), ("quickbooks", 50), ("xero", 128)];

/// The connector for mails, which has no vendor and no recorded calls.
const SMTP: &str = "smtp";

/// The demo's connector for Slack.
const CHAT: &str = "chat";

/// Recordings without a connector of their own. Packages name them as the source of their requests.
const ONLY_CITED: [&str; 3] = ["bank_mollie", "revenue_certinia", "success_salesforce"];

#[derive(Debug, Default, Deserialize)]
struct Vendor {
    name: String,
    settings: BTreeMap<String, String>,
    sign_in: Option<SentRequest>,
    authorize_url: Option<String>,
    errors: Vec<Refusal>,
    calls: Vec<Call>,
}

/// A call of an operation or, with `probe`, of its probe.
#[derive(Debug, Deserialize)]
struct Call {
    operation: String,
    probe: bool,
    input: Value,
    request: SentRequest,
    answer: Answer,
    /// The result that the library read; null if a probe found nothing.
    result: Value,
    /// The meaning of the answer, if it is not a success.
    means: Option<String>,
}

/// An error that any operation may get.
#[derive(Debug, Deserialize)]
struct Refusal {
    means: String,
    answer: Answer,
    detail: String,
}

#[derive(Debug, Deserialize)]
struct SentRequest {
    method: String,
    url: String,
    headers: BTreeMap<String, String>,
    /// JSON; a form is a list of pairs.
    body: Value,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct Answer {
    status: Option<u16>,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    body: Option<Value>,
}

/// A vendor that gives one fixed answer, and a token on request.
#[derive(Debug)]
struct FakeVendor {
    answer: Answer,
    received: Mutex<ReceivedRequests>,
}

/// The last requests that a vendor received, with their secrets.
#[derive(Debug, Default)]
struct ReceivedRequests {
    sign_in: Option<WireRequest>,
    call: Option<WireRequest>,
}

#[async_trait]
impl Wire for FakeVendor {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let is_token = &*request.operation == "token";
        let answer = if is_token {
            self.received.lock().unwrap().sign_in = Some(request);
            // Personio has the token in `data`.
            let body = json!({"access_token": "token", "expires_in": 1800, "data": {"token": "token"}});
            Answer { body: Some(body), ..Answer::default() }
        } else if &*request.operation == "session" {
            Answer { headers: [("x-csrf-token".to_owned(), "token".to_owned())].into(), ..Answer::default() }
        } else {
            self.received.lock().unwrap().call = Some(request);
            self.answer.clone()
        };
        let headers = answer.headers.iter().map(|(name, value)| {
            (name.parse::<HeaderName>().unwrap(), value.parse::<http::HeaderValue>().unwrap())
        });
        let body = answer.body.map_or_default(|body| body.to_string());
        Ok(WireResponse {
            status: answer.status.unwrap_or(200),
            headers: headers.collect(),
            body: body.into(),
            cut: false,
        })
    }
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Returns the connectors of `config/vendors`, by the name of the vendor.
fn read_vendor_files() -> BTreeMap<String, String> {
    let paths = std::fs::read_dir(root().join("config/vendors")).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: PathBuf| {
        let name = path.file_name()?.to_str()?.strip_suffix(".yaml")?;
        Some((name.to_owned(), std::fs::read_to_string(&path).unwrap()))
    };
    paths.filter_map(read).collect()
}

/// Returns the process `customer` and its source, which many vendors' connectors subscribe to.
fn read_customer_files() -> integration::Files {
    let mut files = integration::read_files(&root().join("config/packages/customer-sync")).unwrap();
    files.retain(|path, _| path.starts_with("processes/") || path == "sources/customers.yaml");
    for shared in ["functions/sync.yaml", "types/sync.yaml"] {
        let text = std::fs::read_to_string(root().join("config/packages/sync").join(shared)).unwrap();
        files.insert(shared.into(), text);
    }
    // The packages write this type from `company.yaml`.
    files.insert("types/extra.yaml".into(), "types: {customer_extra: {}}".into());
    files
}

fn read_recordings() -> Vec<Vendor> {
    let text = std::fs::read_to_string(root().join("tests/vendors/calls.json")).unwrap();
    let all: Vec<Vendor> = serde_json::from_str(&text).unwrap();
    all.into_iter().filter(|vendor| !ONLY_CITED.contains(&&*vendor.name)).collect()
}

impl Vendor {
    fn read_file(&self) -> String {
        let folder = if self.name == CHAT { "src/shipped/demo/connectors" } else { "config/vendors" };
        std::fs::read_to_string(root().join(format!("{folder}/{}.yaml", self.name))).unwrap()
    }

    fn read_connector(&self) -> ConnectorDef {
        let file = format!("{}.yaml", self.name);
        let connector = contract::read_with(&file, &self.read_file(), syncline_protocols::PROTOCOLS)
            .unwrap_or_else(|problems| panic!("{problems}"));
        assert!(
            self.name == CHAT || !connector.sandbox && !connector.insecure,
            "{file} is for the real system"
        );
        connector
    }

    /// Returns the connector, with a fixed token where a person would sign in.
    fn connector(&self) -> ConnectorDef {
        let mut connector = self.read_connector();
        if let ConnectorAuth::AuthorizationCode(_) = connector.auth {
            connector.auth = ConnectorAuth::Bearer { token: Setting::Plain("token".to_owned()) };
        }
        connector
    }

    /// Makes a call that gets `answer`. Returns it with the requests that the vendor received.
    async fn call(
        &self,
        connector: &ConnectorDef,
        operation: &str,
        input: &Value,
        answer: Answer,
    ) -> (Trial, ReceivedRequests) {
        let wire = FakeVendor { answer, received: Mutex::default() };
        let lookup = |name: &str| self.settings.get(name).cloned();
        let deps = TrialDeps { lookup, wire: &wire, clock: Arc::new(SystemClock), is_dry: false };
        let text = input.to_string();
        let input = syncline_actors::value::Value::from_json(text.as_bytes(), text.len()).unwrap();
        let trial = try_operation(connector, operation, &input, deps).await;
        let trial = trial.unwrap_or_else(|error| panic!("{}.{operation}: {error}", self.name));
        (trial, wire.received.into_inner().unwrap())
    }
}

/// Returns the probe of an operation as an operation of its own. It fails if the call was not applied.
fn probe_of(operation: &OperationDef) -> OperationDef {
    let probe = operation.probe.clone().unwrap_or_else(|| panic!("{} has no probe", operation.name));
    let rule = |when, is, result, detail| OutcomeRule { when, is, result, detail, wait: None };
    let absent = Some(Detail::Text("absent".into()));
    let outcomes = vec![
        rule(probe.found, Meaning::Ok, probe.result, None),
        rule(probe.absent, Meaning::Failed, None, absent),
    ];
    OperationDef { outcomes, ..OperationDef::new(operation.name.clone(), probe.request) }
}

/// Compares our value with the library's. Numbers are compared by value, and `KEY` matches any text.
fn is_same(ours: &Value, theirs: &Value) -> bool {
    match (ours, theirs) {
        (Value::Number(ours), Value::Number(theirs)) => ours.as_f64() == theirs.as_f64(),
        (Value::String(ours), Value::String(theirs)) => match theirs.split_once(KEY) {
            Some((before, after)) => ours
                .strip_prefix(before)
                .and_then(|rest| rest.strip_suffix(after))
                .is_some_and(|key| !key.is_empty()),
            None => ours == theirs,
        },
        (Value::Array(ours), Value::Array(theirs)) => {
            ours.len() == theirs.len() && ours.iter().zip(theirs).all(|(ours, theirs)| is_same(ours, theirs))
        }
        (Value::Object(ours), Value::Object(theirs)) => {
            ours.len() == theirs.len()
                && ours
                    .iter()
                    .all(|(name, value)| theirs.get(name).is_some_and(|other| is_same(value, other)))
        }
        (ours, theirs) => ours == theirs,
    }
}

#[track_caller]
fn assert_same(what: &str, ours: &Value, theirs: &Value) {
    assert!(is_same(ours, theirs), "{what}\n  ours:   {ours}\n  theirs: {theirs}");
}

/// Returns an address without its query, and its parameters by name.
fn split_url(url: &str) -> (String, Value) {
    let mut url = Url::parse(url).unwrap();
    let pairs = to_pairs(url.query().unwrap_or_default());
    url.set_query(None);
    (url.into(), pairs)
}

fn to_pairs(form: &str) -> Value {
    let url = Url::parse(&format!("https://form.example/?{form}")).unwrap();
    let mut pairs: Vec<_> = url.query_pairs().into_owned().collect();
    pairs.sort();
    json!(pairs)
}

/// Parses a body into the form used by the recorded calls.
fn parse_body(headers: &HeaderMap, body: &[u8]) -> Value {
    let is_form = headers.get("content-type").is_some_and(|kind| kind == "application/x-www-form-urlencoded");
    match body {
        [] => Value::Null,
        body if is_form => to_pairs(std::str::from_utf8(body).unwrap()),
        body => serde_json::from_slice(body).unwrap(),
    }
}

/// Returns the fields of a form or a JSON object by name.
fn to_fields(form: &Value) -> BTreeMap<String, Value> {
    if let Value::Object(fields) = form {
        return fields.clone().into_iter().collect();
    }
    let pairs = form.as_array().unwrap().iter();
    pairs.map(|pair| (pair[0].as_str().unwrap().to_owned(), pair[1].clone())).collect()
}

/// Sorts the pairs of a form; leaves other bodies as they are.
fn sort_form(headers: &HeaderMap, body: &Value) -> Value {
    let mut body = body.clone();
    let is_form = headers.get("content-type").is_some_and(|kind| kind == "application/x-www-form-urlencoded");
    if let (true, Value::Array(pairs)) = (is_form, &mut body) {
        pairs.sort_by_key(ToString::to_string);
    }
    body
}

#[tokio::test]
async fn every_operation_sends_what_the_vendors_library_sends_and_reads_what_it_reads() {
    for vendor in read_recordings() {
        let connector = vendor.connector();
        for call in &vendor.calls {
            let what =
                format!("{}.{}{}", vendor.name, call.operation, if call.probe { " probe" } else { "" });
            let mut connector = connector.clone();
            let operation = connector.operations.get_mut(&*call.operation);
            let operation = operation.unwrap_or_else(|| panic!("there is no {what}"));
            if call.probe {
                *operation = Arc::new(probe_of(operation));
            }
            let (trial, received) =
                vendor.call(&connector, &call.operation, &call.input, call.answer.clone()).await;
            let sent = received.call.unwrap();

            let ((ours, our_query), (theirs, their_query)) =
                (split_url(&sent.url), split_url(&call.request.url));
            assert_same(&what, &json!([trial.method, ours]), &json!([call.request.method, theirs]));
            assert_same(&format!("{what}: query"), &our_query, &their_query);
            for (name, value) in &call.request.headers {
                let ours = trial.headers.get(name).unwrap_or_else(|| panic!("{what} sends no {name}"));
                assert_same(&format!("{what}: {name}"), &json!(ours.to_str().unwrap()), &json!(value));
            }
            let body = parse_body(&trial.headers, &sent.body);
            assert_same(&format!("{what}: body"), &body, &sort_form(&trial.headers, &call.request.body));

            let answer = trial.answer.unwrap();
            if let Some(means) = &call.means {
                assert_eq!(answer.meaning, means, "{what}: {}", answer.detail);
                continue;
            }
            if call.result.is_null() {
                assert_eq!((answer.meaning, &*answer.detail), ("failed", "absent"), "{what}");
                continue;
            }
            assert_eq!(answer.meaning, "ok", "{what}: {}", answer.detail);
            let result = serde_json::from_str(&answer.result.unwrap().to_json()).unwrap();
            assert_same(&format!("{what}: result"), &result, &call.result);
        }
    }
}

#[tokio::test]
async fn every_operation_understands_the_vendors_errors() {
    for vendor in read_recordings() {
        let connector = vendor.connector();
        let calls: BTreeMap<_, _> =
            vendor.calls.iter().filter(|call| !call.probe).map(|call| (&call.operation, call)).collect();
        for (operation, call) in calls {
            for error in &vendor.errors {
                let (trial, _) = vendor.call(&connector, operation, &call.input, error.answer.clone()).await;
                let answer = trial.answer.unwrap();
                let what = format!("{}.{operation} on {:?}: {}", vendor.name, error.answer, answer.detail);
                assert_eq!(answer.meaning, error.means, "{what}");
                assert!(answer.detail.contains(&error.detail), "{what}");
                assert_eq!(error.detail.is_empty(), error.means != "failed", "a refusal says why: {what}");
            }
        }
    }
}

#[tokio::test]
async fn every_connector_signs_in_as_the_vendors_library_does() {
    for vendor in read_recordings() {
        let Some(theirs) = &vendor.sign_in else { continue };
        let real = vendor.read_connector();
        if let ConnectorAuth::AuthorizationCode(person) = &real.auth {
            assert_eq!(person.client.token_url, Setting::Plain(theirs.url.clone()), "{}", vendor.name);
            assert_eq!(
                Some(&person.authorize_url),
                vendor.authorize_url.clone().map(Setting::Plain).as_ref()
            );
            continue;
        }
        let call = &vendor.calls[0];
        let (_, ours) = vendor.call(&real, &call.operation, &call.input, call.answer.clone()).await;
        let ours = ours.sign_in.unwrap_or_else(|| panic!("{} does not sign in", vendor.name));
        assert_eq!(ours.url, theirs.url);
        for (name, value) in &theirs.headers {
            assert_eq!(ours.headers[name], value, "{}: {name}", vendor.name);
        }
        let (ours, theirs) = (to_fields(&parse_body(&ours.headers, &ours.body)), to_fields(&theirs.body));
        // Xero's library sends `scopes`, which its server does not know.
        for (name, value) in theirs.iter().filter(|(name, _)| *name != "scopes") {
            let ours = ours.get(name).unwrap_or_else(|| panic!("{} sends no {name}", vendor.name));
            if name.ends_with("assertion") {
                let claims = ours.as_str().unwrap().split('.').nth(1).unwrap();
                let claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).unwrap()).unwrap();
                for (claim, value) in value.as_object().unwrap() {
                    assert_eq!(&claims[claim], value, "{}: {claim}", vendor.name);
                }
            } else {
                assert_eq!(ours, value, "{}: {name}", vendor.name);
            }
        }
    }
}

#[test]
fn every_operation_and_every_probe_has_a_recorded_call() {
    let vendors: Vec<_> = read_recordings().into_iter().filter(|vendor| vendor.name != CHAT).collect();
    let names: BTreeSet<_> = vendors.iter().map(|vendor| vendor.name.clone()).collect();
    assert_eq!(
        names,
        read_vendor_files().into_keys().filter(|name| name != SMTP).collect(),
        "scripts/vectors calls records the missing ones"
    );
    for vendor in vendors {
        let has = |operation: &str, probe| {
            vendor
                .calls
                .iter()
                .any(|call| call.operation == operation && call.probe == probe && !call.result.is_null())
        };
        for operation in vendor.connector().operations.values().filter(|operation| operation.steps.is_none())
        {
            let what = format!("{}.{}", vendor.name, operation.name);
            assert!(has(&operation.name, false), "{what} has no call");
            assert!(
                operation.probe.is_none() || has(&operation.name, true),
                "the probe of {what} has no call"
            );
        }
    }
}

fn find_vendor(name: &str) -> Vendor {
    read_recordings().into_iter().find(|vendor| vendor.name == name).unwrap()
}

/// Makes the first recorded call of an operation with other inputs and another answer.
async fn vary_call(vendor: &str, operation: &str, changes: Value, answer: Value) -> Trial {
    let vendor = find_vendor(vendor);
    let mut input = vendor.calls.iter().find(|call| call.operation == operation).unwrap().input.clone();
    input.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    vendor.call(&vendor.connector(), operation, &input, serde_json::from_value(answer).unwrap()).await.0
}

#[tokio::test]
async fn an_invoice_that_xero_has_rounded_is_not_confirmed() {
    let lines =
        json!({"lines": [{"description": "kWh", "quantity": 7000, "unit_price": 0.1648, "account": "200"}]});
    for (total, currency, meaning, detail) in [
        (1153.6, "EUR", "ok", ""),
        (1120.0, "EUR", "unconfirmed", "sent 1153.60 EUR before tax, but INV-1 has 1120"),
        (1153.6, "NZD", "unconfirmed", "NZD"),
    ] {
        let invoice = json!({"InvoiceID": "1", "SubTotal": total, "Total": total, "CurrencyCode": currency});
        let trial =
            vary_call("xero", "save_invoice", lines.clone(), json!({"body": {"Invoices": [invoice]}})).await;
        let answer = trial.answer.unwrap();
        assert_eq!(answer.meaning, meaning, "{}", answer.detail);
        assert!(answer.detail.contains(detail), "{}", answer.detail);
    }
}

#[test]
fn a_fault_of_quickbooks_with_status_200_is_unclear_to_every_call_and_probe() {
    let fault = r#"{"Fault": {"Error": [{"Detail": "the query could not be run", "code": "10000"}], "type": "SystemFault"}}"#;
    let answer = WireResponse { status: 200, headers: HeaderMap::new(), body: fault.into(), cut: false };
    let input = syncline_actors::value::Value::Null;
    let about =
        AnsweredEffect { input: &input, key: KEY, attempts: 1, now: syncline_actors::time::Timestamp(0) };
    for operation in find_vendor("quickbooks").connector().operations.values() {
        let probed =
            operation.probe.iter().map(|probe| classify_probe(probe, &answer, &about).into_attempt());
        for result in probed.chain([Some(classify(operation, &answer, &about))]) {
            let Some(AttemptResult::Retry(advice)) = &result else {
                panic!("{}: {result:?}", operation.name)
            };
            assert!(advice.patience.is_some() && advice.detail.contains("could not be run"), "{advice:?}");
        }
    }
}

#[tokio::test]
async fn an_error_that_stripe_replays_is_explained() {
    for headers in [json!({"idempotent-replayed": "true"}), json!({"stripe-should-retry": "false"})] {
        let trial =
            vary_call("stripe", "refund_payment", json!({}), json!({"status": 500, "headers": headers}))
                .await;
        assert!(trial.answer.unwrap().detail.contains("repeats that answer for 24 hours"));
    }
}

#[test]
fn every_shipped_operation_that_reads_answers_is_strict() {
    for name in read_vendor_files().into_keys().chain([CHAT.to_owned()]) {
        let connector = Vendor { name, ..Vendor::default() }.read_connector();
        for operation in connector.operations.values() {
            let has_success =
                operation.probe.is_some() || operation.outcomes.iter().any(|rule| rule.is == Meaning::Ok);
            assert_eq!(operation.is_strict, has_success, "{}.{}", connector.name, operation.name);
        }
    }
}

#[tokio::test]
async fn a_secret_in_the_query_or_the_body_is_sent_but_not_shown() {
    for (name, setting) in [("teams", "env:TEAMS_SIGNATURE"), ("pagerduty", "env:PAGERDUTY_ROUTING_KEY")] {
        let vendor = find_vendor(name);
        let (call, secret) = (&vendor.calls[0], &vendor.settings[setting]);
        let (trial, received) =
            vendor.call(&vendor.connector(), &call.operation, &call.input, call.answer.clone()).await;
        let sent = received.call.unwrap();
        assert!(format!("{} {:?}", sent.url, sent.body).contains(secret), "{name}");
        assert!(!format!("{trial:?} {sent:?}").contains(secret), "{name}");
    }
}

/// Sends a notice as the vendor's example in docs/guides/exceptions.md says. Returns the body of the request.
async fn send_notice(vendor: &Vendor, kind: NoticeKind) -> String {
    let page = std::fs::read_to_string(root().join("docs/guides/exceptions.md")).unwrap();
    let start = format!("yaml\nnotices:\n  call: {}.", vendor.name);
    let example = page.split("```").find(|block| block.starts_with(&start)).unwrap();
    let mut files = read_customer_files();
    files.insert("notices/notices.yaml".into(), example.trim_start_matches("yaml").into());
    files.insert(format!("connectors/{}.yaml", vendor.name), vendor.read_file());
    let read = integration::read(&files, "config");
    assert_eq!(read.problems.to_string(), "");
    let notices = read.integration.unwrap().notices.unwrap();

    let lines = ["New for tax", "<!channel> is blocked", "https://syncline.example/exceptions"];
    let lines = lines.map(|text| NoticeLine { text: text.into(), exception: None }).into();
    let notice = Notice { kind, to: "#tax".into(), lines, last: LastNotice::default() };
    let input = notices.build_input("tax", &notice, &NoticeDecisions::new()).unwrap().to_serde_json();
    let (_, operation) = notices.call.value.split_once('.').unwrap();
    let (trial, _) = vendor.call(&vendor.connector(), operation, &input, Answer::default()).await;
    String::from_utf8(trial.body.to_vec()).unwrap()
}

#[tokio::test]
async fn the_examples_of_notices_make_a_message_for_each_channel() {
    let settings = [("URL", "smtps://smtp.acme.example"), ("USER", "sync"), ("PASSWORD", "secret")];
    let settings = settings.map(|(name, value)| (format!("env:SMTP_{name}"), value.to_owned())).into();
    let smtp = Vendor { name: SMTP.into(), settings, ..Vendor::default() };
    for (vendor, parts) in [
        (find_vendor("slack"), ["#tax", "&lt;!channel&gt; is blocked"]),
        (find_vendor("teams"), ["New for tax", r#""url":"https://syncline.example/exceptions""#]),
        (smtp, [r#""to":"operations@acme.example""#, "<!channel> is blocked"]),
    ] {
        let body = send_notice(&vendor, NoticeKind::Opened).await;
        assert!(parts.iter().all(|part| body.contains(part)), "{body}");
    }
}

#[tokio::test]
async fn the_notice_that_all_is_solved_resolves_the_alert_that_the_first_one_triggered() {
    let vendor = find_vendor("pagerduty");
    for (kind, action) in
        [(NoticeKind::Opened, "trigger"), (NoticeKind::Raised, "trigger"), (NoticeKind::Solved, "resolve")]
    {
        let event: Value = serde_json::from_str(&send_notice(&vendor, kind).await).unwrap();
        assert_eq!([&event["event_action"], &event["dedup_key"]], [action, "syncline/tax"]);
    }
}

#[test]
fn no_idempotency_key_is_longer_than_the_vendor_allows() {
    let long = syncline_actors::value::Value::from("k".repeat(400).as_str());
    for (name, max) in KEY_LENGTHS {
        let vendor = find_vendor(name);
        let mut count = 0;
        for operation in vendor.connector().operations.values() {
            let headers = operation.request.headers.iter().map(|(_, value)| value);
            let query = operation.request.query.iter().map(|(_, value)| value);
            for value in headers.chain(query) {
                let FormulaTree::Leaf(formula) = value else { continue };
                if !formula.source().contains("key") {
                    continue;
                }
                let sent = formula.eval(&Scope::new().with("key", &long)).unwrap();
                assert!(sent.as_text().unwrap().len() <= max, "{name}.{}", operation.name);
                count += 1;
            }
        }
        assert!(count > 0, "{name} sends no key");
    }
}

#[test]
fn the_connectors_fit_the_customers_that_come_with_them() {
    let mut files = read_customer_files();
    for (name, text) in read_vendor_files() {
        files.insert(format!("connectors/{name}.yaml"), text);
    }
    assert_eq!(integration::read(&files, "config").problems.to_string(), "");
}

#[test]
fn the_catalog_lists_every_vendor() {
    let catalog = std::fs::read_to_string(root().join("config/packages/catalog.csv")).unwrap();
    for name in read_vendor_files().keys() {
        assert!(catalog.contains(&format!("\n{name},")), "{name} is not in the catalog");
    }
}
