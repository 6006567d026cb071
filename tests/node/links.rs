//! People decide from a notice, with a chat button or with a link whose page asks for confirmation. Approvers
//! are notified too.

use std::path::Path;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use http::HeaderMap;
use reqwest::Url;
use serde_json::{Value, json};
use syncline::clock::{Clock as _, SystemClock};
use syncline::ingress::preset::Presets;
use syncline::ingress::sign::Signer;
use syncline::ingress::verify::{self, Secret};
use syncline::integration::Files;
use syncline::node::Node;
use syncline::outbox::wire::{Wire, WireError, WireRequest, WireResponse};
use syncline_actors::id::EntityId;

use super::polls::until;
use super::{SECRET, build_node, send};
use crate::support::net::{client, client_builder};

const PROCESS: &str = r##"
process: credit
version: 1
title: Credit
owner: {team: sales, escalate: "#sales"}
initial: new
fields: {amount: number, note: text}
messages:
  credit.asked: {is: event, starts: true}
  credit.approve: {is: command}
  credit.reject: {is: command}
effects: {}
states:
  new:
    on:
      credit.asked: {set: {amount: "dec(data.amount)"}, to: review}
  review:
    hold:
      reason: "'a credit of ' + string(credit.amount) + ' needs a decision'"
      choices:
        Approve: {command: credit.approve}
        Reject: {command: credit.reject, ask: reason}
    on:
      credit.asked: {set: {amount: "dec(data.amount)"}}
      credit.approve: {to: open}
      credit.reject: {set: {note: data.reason}, to: refused}
  open: {end: completed}
  refused: {end: cancelled}
"##;

const SOURCE: &str = r#"
source: scanner
owner: {team: sales, escalate: desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send: [{event: credit.asked, to: {process: credit, key: "body.key"}, map: {amount: "body.amount"}}]
"#;

const SCHEMA: &str = r#"{"type": "object", "properties": {"key": {"type": "string"}, "amount": {"type": "string"}}, "required": ["key", "amount"]}"#;

const CLICKS: &str = r#"
source: chat
owner: {team: sales, escalate: desk}
preset: slack
format: form
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages: {}
"#;

const CONNECTOR: &str = r##"
connector: chat
owner: {team: sales, escalate: "#sales"}
base_url: http://127.0.0.1:7700
auth: {scheme: none}
retry: {base: 20ms, cap: 100ms, within: 1h, attempts_max: 1000}
operations:
  post: {method: POST, path: /post, body: {to: input.to, text: input.text, parts: input.parts}, idempotency: harmless}
  update: {method: POST, path: /update, body: {ts: input.ts, text: input.text}, idempotency: natural}
  tell: {method: POST, path: /tell, body: {user: input.user, text: input.text}, idempotency: harmless}
"##;

const NOTICES: &str = r##"
notices:
  call: chat.post
  with: {to: notice.to, text: notice.text, parts: notice.parts}
  page: "http://syncline.example"
  wait: 500ms
  remind: 1h
  teams: {board: {to: "#board"}}
  decide:
    key: "env:NOTICE_KEY"
    buttons:
      source: chat
      click: json(body.payload)
      value: default(click.actions[0].value, '')
      by: click.user.id
      answer: {call: chat.update, with: {ts: click.message.ts, text: answer.text}}
      refuse: {call: chat.tell, with: {user: click.user.id, text: answer.text}}
"##;

const RIGHTS: &str = "
rights:
  - name: large credits need two people
    processes: [credit]
    when: record.amount >= 10000
    second_person: {owner: board}
";

/// Names and tokens. Each has an id in the chat.
const PEOPLE: [(&str, &str); 2] =
    [("anna", "anna-0123456789abcdef0123456789ab"), ("boris", "boris-0123456789abcdef0123456789a")];

/// A fake chat that records its messages by path.
#[derive(Debug, Default)]
struct Chat(Mutex<Vec<(String, Value)>>);

#[async_trait]
impl Wire for Chat {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        let path = request.url.rsplit('/').next().unwrap_or_default().to_owned();
        let body = serde_json::from_slice(&request.body).unwrap_or_default();
        self.0.lock().unwrap().push((path, body));
        Ok(WireResponse { status: 200, headers: HeaderMap::new(), body: b"{}"[..].into(), cut: false })
    }
}

impl Chat {
    fn all(&self, path: &str) -> Vec<Value> {
        self.0.lock().unwrap().iter().filter(|(own, _)| own == path).map(|(_, body)| body.clone()).collect()
    }

    /// Waits for a message that contains a text.
    async fn wait_for(&self, path: &str, text: &str) -> Value {
        let has = |body: &Value| body["text"].as_str().is_some_and(|own| own.contains(text));
        until(text, async || self.all(path).into_iter().find(has)).await
    }

    /// Waits for the notice about a credit and returns its choices.
    async fn wait_for_choices(&self, key: &str) -> Vec<Value> {
        let message = self.wait_for("post", &format!("credit {key}:")).await;
        let parts = message["parts"].as_array().unwrap().clone();
        let about = format!("credit/{key}#");
        let part = parts
            .into_iter()
            .find(|part| part["exception"].as_str().is_some_and(|id| id.starts_with(&about)));
        part.expect("it can be decided")["choices"].as_array().unwrap().clone()
    }
}

async fn start(directory: &Path, chat: &Arc<Chat>, notices: &str) -> (Node, Vec<tempfile::NamedTempFile>) {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let files = Files::from([
        file("processes/credit.yaml", PROCESS),
        file("sources/scanner.yaml", SOURCE),
        file("sources/chat.yaml", CLICKS),
        file("schemas/seen.json", SCHEMA),
        file("connectors/chat.yaml", CONNECTOR),
        file("notices/notices.yaml", notices),
        file("rights/rights.yaml", RIGHTS),
        file("people/people.yaml", "people: {anna: [U1], boris: [U2], carla: [U3]}\n"),
    ]);
    let tokens = PEOPLE.map(|(name, token)| {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), token).unwrap();
        let text = format!(r#"{{name="{name}", role="operator", token="file:{}"}}"#, file.path().display());
        (file, text)
    });
    let settings = format!("auth.tokens=[{}]", tokens.each_ref().map(|(_, text)| text.as_str()).join(", "));
    let node = build_node(directory, &files).set(&[&settings]).wire(chat.clone()).start().await;
    (node, tokens.map(|(file, _)| file).into())
}

async fn ask_credit(node: &Node, id: &str, key: &str, amount: &str) {
    assert_eq!(send(node, id, &json!({"type": "seen", "key": key, "amount": amount})).await, 200);
}

async fn status(node: &Node, key: &str) -> String {
    node.operate().entity(&EntityId::new("credit", key).unwrap()).await.unwrap().status
}

/// Sends what the chat sends when somebody clicks a button. Returns the status.
async fn click(node: &Node, user: &str, value: &Value, secret: &str) -> u16 {
    let payload = json!({
        "type": "block_actions", "user": {"id": user}, "message": {"ts": "17.1"}, "actions": [{"value": value}],
    });
    let form = Url::parse_with_params("http://x/", [("payload", payload.to_string())]).unwrap();
    let body = form.query().unwrap().to_owned();
    let presets = Presets::builtin();
    let signer =
        Signer::compile(&presets.get("slack").unwrap().verify, vec![Secret::new("current", secret)]).unwrap();
    let headers = HeaderMap::new();
    let request = verify::RawRequest {
        method: "POST",
        url: "/hooks/chat",
        host: "",
        headers: &headers,
        body: body.as_bytes(),
    };
    let signed = signer.sign(&request, SystemClock.now().0).unwrap().headers;
    let url = format!("http://{}/hooks/chat", node.address());
    let request =
        client().post(url).headers(signed).header("content-type", "application/x-www-form-urlencoded");
    request.body(body).send().await.unwrap().status().as_u16()
}

#[tokio::test]
async fn a_chat_button_decides_once_in_the_name_of_the_person_who_clicks() {
    let (directory, chat) = (tempfile::tempdir().unwrap(), Arc::new(Chat::default()));
    let (node, _files) = start(directory.path(), &chat, NOTICES).await;
    ask_credit(&node, "m1", "K1", "100").await;
    ask_credit(&node, "m2", "K2", "200").await;
    let choices = chat.wait_for_choices("K1").await;
    assert_eq!((&choices[0]["name"], &choices[1]["name"]), (&json!("Approve"), &json!("Reject")));
    assert!(choices[1]["button"].is_null(), "a reason is needed, and a click has none");
    let approve = &choices[0]["button"];

    assert_eq!(click(&node, "U1", approve, "another secret").await, 401);
    let link = choices[0]["url"].as_str().unwrap().rsplit('/').next().unwrap();
    assert_eq!(click(&node, "U1", &json!(link), SECRET).await, 400, "a link is no button");
    assert_eq!(click(&node, "U1", &Value::Null, SECRET).await, 200, "it has only opened a page");
    for (user, told) in [("U9", "`U9` is not on the list of people"), ("U3", "`carla` has no token")] {
        assert_eq!(click(&node, user, approve, SECRET).await, 200);
        assert_eq!(chat.wait_for("tell", told).await["user"], user);
    }
    assert_eq!(status(&node, "K1").await, "review");

    assert_eq!(click(&node, "U1", approve, SECRET).await, 200);
    assert_eq!(status(&node, "K1").await, "open");
    assert_eq!(chat.wait_for("update", "anna chose “Approve”").await["ts"], "17.1");
    assert_eq!(click(&node, "U2", approve, SECRET).await, 200);
    assert_eq!(chat.wait_for("tell", "anna has decided this already").await["user"], "U2");

    // The message showed 200.
    let approve = &chat.wait_for_choices("K2").await[0]["button"];
    ask_credit(&node, "m3", "K2", "900").await;
    assert_eq!(click(&node, "U1", approve, SECRET).await, 200);
    chat.wait_for("tell", "This has changed since you looked").await;
    assert_eq!(status(&node, "K2").await, "review");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_second_person_is_notified_and_linked_to_the_approvals() {
    let (directory, chat) = (tempfile::tempdir().unwrap(), Arc::new(Chat::default()));
    let (node, _files) = start(directory.path(), &chat, NOTICES).await;
    ask_credit(&node, "m1", "K1", "20000").await;
    let approve = &chat.wait_for_choices("K1").await[0]["button"];
    assert_eq!(click(&node, "U1", approve, SECRET).await, 200);
    chat.wait_for("update", "anna proposed “Approve”: a second person must approve it").await;
    let told = chat.wait_for("post", "needs approval: “Approve” for credit/K1").await;
    assert_eq!(told["to"], "#board", "the rule names that team");
    assert!(told["text"].as_str().unwrap().contains("\n  http://syncline.example/approvals#"), "{told}");
    assert_eq!(status(&node, "K1").await, "review");
    assert!(node.stop().await);
}

/// Opens a page or sends its form, as somebody who has followed a link.
async fn visit(node: &Node, path: &str, form: Option<&[(&str, &str)]>, token: Option<&str>) -> (u16, String) {
    let browser = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let url = |path: &str| format!("http://{}{path}", node.address());
    let mut headers =
        HeaderMap::from_iter([(http::header::HOST, node.address().to_string().parse().unwrap())]);
    if let Some(token) = token {
        let answer = browser.post(url("/login")).form(&[("token", token)]).send().await.unwrap();
        let cookie = answer.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
        headers.insert("cookie", cookie.parse().unwrap());
    }
    let request = match form {
        Some(form) => browser.post(url(path)).form(form),
        None => browser.get(url(path)),
    };
    let answer = request.headers(headers).send().await.unwrap();
    (answer.status().as_u16(), answer.text().await.unwrap())
}

#[tokio::test]
async fn a_link_shows_the_decision_and_only_its_form_decides() {
    let (directory, chat) = (tempfile::tempdir().unwrap(), Arc::new(Chat::default()));
    let (node, _files) = start(directory.path(), &chat, NOTICES).await;
    ask_credit(&node, "m1", "K1", "100").await;
    let choices = chat.wait_for_choices("K1").await;
    let path = |choice: &Value| choice["url"].as_str().unwrap().replace("http://syncline.example", "");
    let (approve, reject) = (path(&choices[0]), path(&choices[1]));
    let (code, page) = visit(&node, &approve, None, None).await;
    assert!(code == 401 && page.contains("Your access token") && !page.contains("credit of 100"), "{page}");
    let (code, page) = visit(&node, &reject, None, Some(PEOPLE[0].1)).await;
    assert!(code == 200 && page.contains("a credit of 100 needs a decision"), "{page}");
    assert!(page.contains("value=\"Reject\"") && !page.contains("value=\"Approve\""), "{page}");
    assert_eq!(status(&node, "K1").await, "review", "whoever opens a link has not decided");
    assert!(node.stop().await);

    // Once signed in, the form makes the decision that the link is for.
    let (node, _files) = start(directory.path(), &chat, NOTICES).await;
    let token = Some(PEOPLE[0].1);
    let (code, page) = visit(&node, &reject, None, token).await;
    assert!(code == 200, "{page}");
    let seen = page.split("name=\"seen\" value=\"").nth(1).unwrap().split('"').next().unwrap().to_owned();
    let form = |choice| vec![("seen", &*seen), ("choice", choice), ("reason", "they never pay")];
    let (code, page) = visit(&node, &reject, Some(&form("Approve")), token).await;
    assert!(code == 400 && page.contains("this link is only for “Reject”"), "{page}");
    let other = reject.replace("/decide/", "/decide/x");
    assert_eq!(visit(&node, &other, Some(&form("Reject")), token).await.0, 400);
    assert_eq!(status(&node, "K1").await, "review");
    let (code, page) = visit(&node, &reject, Some(&form("Reject")), token).await;
    assert!(code == 200 && page.contains("is decided and has moved on"), "{page}");
    assert_eq!(status(&node, "K1").await, "refused");
    let id = EntityId::parse("credit/K1").unwrap();
    let last = node.operate().timeline(&id, 1, 100).await.unwrap().items.pop().unwrap();
    assert_eq!(last.name, format!("“Reject” by {}: they never pay", PEOPLE[0].0));
    assert_eq!(visit(&node, &reject, Some(&form("Reject")), token).await.0, 409, "it works once");
    assert!(node.stop().await);
}
