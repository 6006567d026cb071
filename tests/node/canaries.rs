//! Sends sensitive canary values through everything that can fail. No log line or error may contain them, and
//! a viewer sees only the end of a bank account.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use http::HeaderMap;
use serde_json::{Value, json};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};

use super::{build_node, send, send_text};
use crate::support::delegate_to_own_process;
use crate::support::net::{client, client_builder};

const IBAN: &str = "DE89370400440532013000";

/// The IBAN in groups, as people write it.
const GROUPED: &str = "DE89 3704 0044 0532 0130 00";

const PROCESS: &str = r#"
process: payee
version: 1
title: Payee
owner: {team: treasury, escalate: treasury-desk}
initial: new
fields: {iban: {type: text, mask: true}, holder: text, amount: number}
messages:
  payee.seen: {is: event, starts: true}
  payee.pay: {is: command}
effects:
  pay: {call: bank.pay, with: {iban: "payee.iban", holder: "payee.holder"}, failure: exception}
states:
  new:
    on:
      payee.seen: {set: {iban: "data.iban", holder: "data.holder"}, to: known}
  known:
    on:
      payee.seen: {set: {amount: "dec(data.amount)"}}
      payee.pay: {set: {amount: "dec(data.amount)"}, call: [pay]}
      pay.ok: {to: paid}
  paid: {end: completed}
"#;

/// A source that uses its own name for the masked field.
const SOURCE: &str = r#"
source: scanner
owner: {team: treasury, escalate: treasury-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: payee.seen
        to: {process: payee, key: "body.key"}
        map: {iban: "body.bank.AccountNo", holder: "trim(body.holder)", amount: "default(body.amount, 0)"}
"#;

const SCHEMA: &str =
    r#"{"type": "object", "required": ["key"], "properties": {"key": {"type": "string", "enum": ["P1"]}}}"#;

const CONNECTOR: &str = r"
connector: bank
owner: {team: treasury, escalate: treasury-desk}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
operations:
  pay: {method: POST, path: /payments, body: {account: input.iban}, idempotency: natural}
";

/// Refuses every call and echoes its input, both in a field and in a sentence.
#[derive(Debug)]
struct Bank;

#[async_trait]
impl Wire for Bank {
    async fn send(&self, _request: WireRequest) -> Result<WireResponse, WireError> {
        let said = format!("the account {IBAN} of Canary is closed");
        let body = json!({"Iban": IBAN, "message": said}).to_string();
        Ok(WireResponse { status: 422, headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

/// Captures the log of this thread, on which the whole node runs.
#[derive(Debug, Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Tokens of a viewer and of an admin, as settings and as they are sent.
struct Tokens {
    settings: String,
    _files: [tempfile::NamedTempFile; 2],
}

const EYES: &str = "eyes-0123456789abcdef0123456789abcdef";
const ROOT: &str = "root-0123456789abcdef0123456789abcdef";

impl Tokens {
    fn new() -> Self {
        let files = [EYES, ROOT].map(|token| {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), token).unwrap();
            file
        });
        let [eyes, root] = files.each_ref().map(|file| file.path().display().to_string());
        let settings = format!(
            r#"auth.tokens=[{{name="eyes", role="viewer", token="file:{eyes}"}}, {{name="root", role="admin", token="file:{root}"}}]"#
        );
        Self { settings, _files: files }
    }
}

/// Sends a GET request to the API.
async fn get(node: &Node, path: &str, token: &str) -> (u16, HeaderMap, String) {
    ask(client().get(format!("http://{}{path}", node.address())).bearer_auth(token)).await
}

/// Signs in to the console and returns the session cookie.
async fn sign_in(node: &Node, token: &str) -> String {
    let client = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let form = client.post(format!("http://{}/login", node.address()));
    let form = form.header("content-type", "application/x-www-form-urlencoded");
    let (_, headers, _) = ask(form.body(format!("token={token}&to=%2F"))).await;
    headers["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned()
}

async fn ask(request: reqwest::RequestBuilder) -> (u16, HeaderMap, String) {
    let answer = request.send().await.unwrap();
    (answer.status().as_u16(), answer.headers().clone(), answer.text().await.unwrap())
}

async fn pay(node: &Node, key: &str, amount: &str) -> (u16, String) {
    let body = json!({"entity": "payee/P1", "command": "payee.pay", "data": {"amount": amount}}).to_string();
    let request = client().post(format!("http://{}/v1/commands", node.address()));
    let answer = request.bearer_auth(ROOT).header("idempotency-key", key).body(body).send().await.unwrap();
    (answer.status().as_u16(), answer.text().await.unwrap())
}

#[tokio::test]
async fn sensitive_values_are_in_no_log_or_error_and_are_masked_for_viewers() {
    if delegate_to_own_process() {
        return;
    }
    let log = Log::default();
    let writer = log.clone();
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter("warn,syncline=trace,syncline_actors=trace")
        .with_writer(move || writer.clone())
        .finish();
    let _logging = tracing::subscriber::set_default(subscriber);
    let (directory, tokens) = (tempfile::tempdir().unwrap(), Tokens::new());
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let files = Files::from([
        file("processes/payee.yaml", PROCESS),
        file("sources/scanner.yaml", SOURCE),
        file("connectors/bank.yaml", CONNECTOR),
        file("schemas/seen.json", SCHEMA),
    ]);
    let node =
        build_node(directory.path(), &files).set(&[&tokens.settings]).wire(Arc::new(Bank)).start().await;

    // One valid message, then failures in a process expression, the schema, the mapping and the JSON parser.
    let body = |key: &str, holder: Value, amount: &str| {
        json!({
            "type": "seen", "key": key, "holder": holder, "amount": amount, "bank": {"AccountNo": IBAN},
            "more": [{"name": "iban", "value": IBAN}, {"ibanNumber": IBAN}, format!("pay to {GROUPED}, not to {IBAN}")],
        })
    };
    assert_eq!(send(&node, "m1", &body("P1", "Canary".into(), "1")).await, 200);
    assert_eq!(send(&node, "m2", &body("P1", "Canary".into(), "canary")).await, 200);
    assert_eq!(send(&node, "m3", &body("canary", "Canary".into(), "1")).await, 200);
    assert_eq!(send(&node, "m4", &body("P1", json!({"canary": 1}), "1")).await, 200);
    let broken = format!(r#"{{"type": "seen", "bank": {{"AccountNo": "{IBAN}"}}, "holder": "canary" "#);
    assert_eq!(send_text(&node, "m5", broken).await, 200);
    // A command that fails in an expression gets an error; one that succeeds makes the bank echo its input.
    let (status, problem) = pay(&node, "k1", "canary").await;
    assert!(
        status == 409 && problem.contains("dec(data.amount)") && !problem.contains("canary"),
        "{problem}"
    );
    assert_eq!(pay(&node, "k2", "1").await.0, 200);

    let listed = loop {
        let (status, headers, listed) = get(&node, "/v1/exceptions", EYES).await;
        assert_eq!(
            (status, &headers["cache-control"], &headers["x-content-type-options"]),
            (200, &"no-store".parse().unwrap(), &"nosniff".parse().unwrap())
        );
        let listed: Value = serde_json::from_str(&listed).unwrap();
        if listed["items"].as_array().unwrap().len() == 5 {
            break listed["items"].as_array().unwrap().clone();
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    let mut paths: Vec<String> = [
        "/",
        "/drift",
        "/v1/drift",
        "/v1/exceptions",
        "/v1/search?q=P1",
        "/search?q=P1",
        "/integrations",
        "/v1/connectors",
    ]
    .map(ToOwned::to_owned)
    .into();
    for exception in &listed {
        let summary = exception["summary"].as_str().unwrap();
        let is_of_bank = exception["class"] == "failure";
        assert_eq!(
            summary.contains("of Canary is closed"),
            is_of_bank,
            "the bank's own words stay: {summary}"
        );
        assert!(is_of_bank || !summary.to_lowercase().contains("canary"), "{summary}");
        let entity = exception["entity"].as_str().unwrap().replace(':', "%3A");
        paths.extend([
            format!("/entities/{entity}"),
            format!("/entities/{entity}/data"),
            format!("/v1/entities/{entity}"),
            format!("/v1/entities/{entity}/timeline"),
        ]);
        assert_eq!(get(&node, &format!("/v1/entities/{entity}/records"), EYES).await.0, 403);
        assert_eq!(get(&node, &format!("/v1/entities/{entity}/records"), ROOT).await.0, 200);
    }
    let (mut shown, cookie) = (0, sign_in(&node, EYES).await);
    for path in paths {
        let request = client().get(format!("http://{}{path}", node.address()));
        let (status, _, text) = ask(request.bearer_auth(EYES).header("cookie", &cookie)).await;
        let is_hidden = !text.contains(&IBAN[..18]) && !text.contains(&GROUPED[..18]);
        assert!(status == 200 && is_hidden, "{path}: {status} {text}");
        shown += text.matches("•••• 3000").count();
    }
    assert!(shown > 5, "masked, not left out: {shown}");
    assert!(node.stop().await);

    let log = String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
    assert!(log.contains("an exception was opened") && log.contains("kept in quarantine"), "{log}");
    for line in log.lines() {
        assert!(!line.contains(&IBAN[4..]) && !line.to_lowercase().contains("canary"), "{line}");
    }
}
