//! Rules about `see` hide records from every page, list, sum and stream.

use std::collections::BTreeSet;
use std::path::Path;

use reqwest::{Client, RequestBuilder, redirect};
use serde_json::{Value, json};
use syncline::integration::Files;
use syncline::node::Node;

use super::{build_node, send};
use crate::support::delegate_to_own_process;
use crate::support::net::client_builder;

const PROCESS: &str = r##"
process: claim
version: 1
title: Claim
owner: {team: finance, escalate: "#finance"}
initial: new
amount: {field: total}
fields: {total: number, company: text, name: {type: text, search: true}}
messages:
  claim.made: {is: event, starts: true}
  claim.pay: {is: command}
effects: {}
states:
  new:
    on:
      claim.made: {set: {total: "dec(data.total)", company: data.company, name: data.name}, to: review}
  review:
    hold:
      reason: "'check ' + claim.name"
      choices:
        Pay: {command: claim.pay}
    on:
      retry: {to: review}
      claim.pay: {to: paid}
  paid: {end: completed}
"##;

const SOURCE: &str = r#"
source: scanner
owner: {team: finance, escalate: finance-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send: [{event: claim.made, to: {process: claim, key: body.key}, map: {total: body.total, company: body.company, name: body.name}}]
"#;

const SCHEMA: &str = r#"{"type": "object", "required": ["key", "total", "company", "name"], "properties": {"key": {"type": "string"},
    "total": {"type": "string"}, "company": {"enum": ["DE", "FR"]}, "name": {"type": "string"}}}"#;

const RIGHTS: &str = r#"
rights:
  - name: claims are for finance
    actions: [see]
    only: "'finance' in who.groups"
  - name: each company sees its own
    actions: [see]
    processes: [claim]
    only: "'audit' in who.groups || record.company in who.groups"
  - name: two people pay
    processes: [claim]
    when: what == 'claim.pay'
    second_person: true
"#;

/// Names and groups: anna sees everything, boris the claims of one company, carla none.
const PEOPLE: [(&str, &str); 3] =
    [("anna", r#""finance", "audit""#), ("boris", r#""finance", "DE""#), ("carla", r#""DE""#)];

/// The key, the name and the amount of the French claim.
const HIDDEN: [&str; 3] = ["B-FRENCH", "Zorro", "777.77"];

fn make_token(name: &str) -> String {
    format!("{name}-0123456789abcdef0123456789abcdef")
}

async fn claim(node: &Node, [key, name, total]: [&str; 3], company: &str) {
    let body =
        json!({"type": "seen", "key": key, "name": format!("Mr {name}"), "total": total, "company": company});
    assert_eq!(send(node, &format!("{key}{company}"), &body).await, 200);
}

/// Starts a node with two German claims, a French one between them, and a message in quarantine.
async fn open(directory: &Path) -> Node {
    let tokens = PEOPLE.map(|(name, groups)| {
        let file = directory.join(name);
        std::fs::write(&file, make_token(name)).unwrap();
        format!(r#"{{name="{name}", role="admin", groups=[{groups}], token="file:{}"}}"#, file.display())
    });
    let files = [
        ("processes/claim.yaml", PROCESS),
        ("sources/scanner.yaml", SOURCE),
        ("schemas/seen.json", SCHEMA),
        ("rights/rights.yaml", RIGHTS),
        ("people/people.yaml", "people: {anna: [], boris: [], carla: []}"),
    ];
    let files = Files::from(files.map(|(name, text)| (name.to_owned(), text.to_owned())));
    let node =
        build_node(directory, &files).set(&[&format!("auth.tokens=[{}]", tokens.join(", "))]).start().await;
    claim(&node, ["A", "Adam", "10"], "DE").await;
    claim(&node, HIDDEN, "FR").await;
    claim(&node, ["C", "Carl", "20"], "DE").await;
    claim(&node, HIDDEN, "Zorro").await;
    node
}

/// A person with a token for the API and a session for the pages.
struct Person {
    http: Client,
    home: String,
    token: String,
    cookie: String,
}

impl Person {
    async fn sign_in(node: &Node, name: &str) -> Self {
        let http = client_builder().redirect(redirect::Policy::none()).build().unwrap();
        let (home, token) = (format!("http://{}", node.address()), make_token(name));
        let answer = http.post(format!("{home}/login")).form(&[("token", &token)]).send().await.unwrap();
        let cookie = answer.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
        Self { http, home, token, cookie }
    }

    fn get(&self, path: &str) -> RequestBuilder {
        let request = self.http.get(format!("{}{path}", self.home));
        if path.starts_with("/v1") || path == "/metrics" {
            request.bearer_auth(&self.token)
        } else {
            request.header("cookie", &self.cookie)
        }
    }

    async fn read(&self, path: &str) -> (u16, String) {
        let answer = self.get(path).send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    }

    async fn read_json(&self, path: &str) -> Value {
        self.get(path).send().await.unwrap().error_for_status().unwrap().json().await.unwrap()
    }

    async fn post(&self, path: &str, body: Value) -> (u16, Value) {
        let request = self.http.post(format!("{}{path}", self.home)).header("idempotency-key", "one");
        let answer = request.bearer_auth(&self.token).json(&body).send().await.unwrap();
        (answer.status().as_u16(), answer.json().await.unwrap())
    }
}

/// Finds the routes that answer GET in the console's source, so that a new one is tried too.
fn find_routes(folder: &Path, routes: &mut BTreeSet<String>) {
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            find_routes(&path, routes);
            continue;
        }
        let text = std::fs::read_to_string(path).unwrap();
        let found = text.split(".route(").skip(1).filter(|rest| rest.contains("get("));
        routes.extend(found.map(|rest| rest.split('"').nth(1).unwrap().to_owned()));
    }
}

#[tokio::test]
async fn no_route_shows_anything_of_a_hidden_record() {
    if delegate_to_own_process() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let anna = Person::sign_in(&node, "anna").await;
    let limited = [Person::sign_in(&node, "boris").await, Person::sign_in(&node, "carla").await];
    let comment = json!({"id": "claim/B-FRENCH#16", "comment": "called Zorro"});
    assert_eq!(anna.post("/v1/exceptions/triage", comment).await.0, 200);
    let (_, proposed) =
        anna.post("/v1/commands", json!({"entity": "claim/B-FRENCH", "command": "claim.pay"})).await;
    let approval = proposed["approval"].as_str().unwrap();
    assert!(anna.read("/approvals").await.1.contains("777.77"), "an approver sees the amount");
    let held = anna.read_json("/v1/exceptions?kind=quarantine").await;
    let held = held["items"][0]["entity"].as_str().unwrap().split_once('/').unwrap();

    let queries = [
        "/search?q=mr",
        "/v1/search?q=mr",
        "/v1/search?q=B-FRENCH",
        "/records?amount_from=1",
        "/v1/activity?on=claim/B-FRENCH",
        "/exceptions?open=claim/B-FRENCH%2316",
        "/exceptions?done=again&id=claim/B-FRENCH%2316",
    ];
    let mut routes = BTreeSet::from(queries.map(str::to_owned));
    find_routes(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/console"), &mut routes);
    let mut paths = BTreeSet::new();
    for (kind, key) in [("claim", "B-FRENCH"), ("approval", approval), held] {
        let parts = [
            ("{kind}", kind),
            ("{key}", key),
            ("{number}", "16"),
            ("{hash}", "0"),
            ("{id}", approval),
            ("{process}", "claim"),
        ];
        let fill = |route: &String| {
            parts.iter().fold(route.clone(), |path, (name, value)| path.replace(name, value))
        };
        paths.extend(routes.iter().map(fill));
    }
    let mut revealing = 0;
    for path in &paths {
        // A response may echo the request.
        let reveals = |text: &str| HIDDEN.iter().any(|value| text.contains(value) && !path.contains(value));
        let (full_status, full) = anna.read(path).await;
        revealing += usize::from(reveals(&full));
        for person in &limited {
            let (status, text) = person.read(path).await;
            assert!(!reveals(&text) && status < 500, "{path}: {status} {text}");
            let names_it =
                ["B-FRENCH", approval, held.1].iter().any(|key| path.contains(key)) && !path.contains('?');
            assert!(!names_it || full_status != 200 || status == 404, "{path}: {status}");
        }
    }
    assert!(revealing >= 30, "anna finds it on {revealing} of {} paths", paths.len());
    assert!(node.stop().await);
}

#[tokio::test]
async fn lists_and_sums_have_exactly_what_their_reader_may_see() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    for (name, exceptions, records, sum, figures) in [
        ("anna", 4, 3, json!("807.77"), 200),
        ("boris", 2, 2, json!("30"), 403),
        ("carla", 0, 0, Value::Null, 403),
    ] {
        let person = Person::sign_in(&node, name).await;
        let inbox = person.read_json("/v1/inbox").await;
        assert_eq!((&inbox["matched"], &inbox["amounts"][0]["value"]), (&json!(exceptions), &sum), "{name}");
        assert_eq!(person.read_json("/v1/records").await["total"], records, "{name}");
        assert_eq!(person.read_json("/v1/search?q=mr").await["items"].as_array().unwrap().len(), records);
        for path in ["/v1/figures?process=claim", "/v1/map/claim"] {
            assert_eq!(person.read(path).await.0, figures, "{name} {path}");
        }
    }
    let boris = Person::sign_in(&node, "boris").await;
    for list in ["/v1/exceptions", "/v1/entities/claim", "/v1/records"] {
        let (mut after, mut count) = (Some(String::new()), 0);
        while let Some(place) = after {
            let page = boris.read_json(&format!("{list}?limit=1&after={place}")).await;
            assert!(!page.to_string().contains("FRENCH"), "{page}");
            count += page["items"].as_array().unwrap().len();
            after = page["next"].as_str().map(|next| next.replace('#', "%23"));
        }
        assert_eq!(count, 2, "{list}");
    }
    assert!(node.stop().await);
}

#[tokio::test]
async fn nobody_changes_what_they_cannot_see() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let (anna, boris) = (Person::sign_in(&node, "anna").await, Person::sign_in(&node, "boris").await);
    let held = anna.read_json("/v1/exceptions?kind=quarantine").await;
    for (path, body, status) in [
        ("/v1/commands", json!({"entity": held["items"][0]["entity"], "command": "discard"}), 403),
        ("/v1/exceptions/retry", json!({"id": "claim/B-FRENCH#16", "reason": "x"}), 404),
        ("/v1/exceptions/triage", json!({"id": "claim/B-FRENCH#16", "snooze": "2d"}), 404),
        ("/v1/commands", json!({"entity": "claim/B-FRENCH", "command": "claim.pay"}), 403),
        ("/v1/may", json!({"who": "anna", "action": "see", "on": "claim/B-FRENCH"}), 404),
        ("/v1/reconciliations", json!({}), 403),
        ("/v1/exceptions/retry", json!({"id": "claim/A#16", "reason": "x", "set": {"company": "FR"}}), 403),
        ("/v1/exceptions/retry", json!({"id": "claim/A#16", "reason": "x"}), 200),
    ] {
        let answer = boris.post(path, body).await;
        assert_eq!(answer.0, status, "{path}: {answer:?}");
    }
    for (on, why) in [
        ("claim/A", "no rule forbids"),
        ("claim/B-FRENCH", "each company sees its own"),
        ("claim", "hide some"),
    ] {
        let (_, answer) = anna.post("/v1/may", json!({"who": "boris", "action": "see", "on": on})).await;
        assert!(answer["why"].as_str().unwrap().contains(why), "{answer}");
    }
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_open_page_gets_the_changes_that_its_reader_may_see_until_the_node_stops() {
    let directory = tempfile::tempdir().unwrap();
    let node = open(directory.path()).await;
    let mut boris = Person::sign_in(&node, "boris").await;
    let follow = |person: &Person| person.get("/exceptions").header("accept", "text/event-stream").send();
    let mut stream = follow(&boris).await.unwrap();
    assert_eq!(stream.headers()["content-type"], "text/event-stream");
    claim(&node, ["D", "Dora", "5"], "DE").await;
    let mut events = String::new();
    while !(events.contains("Dora") && events.ends_with("\n\n")) {
        events += &String::from_utf8_lossy(&stream.chunk().await.unwrap().expect("the stream goes on"));
    }
    assert!(!events.contains("Zorro"), "{events}");
    boris.cookie.push('0');
    assert_eq!(follow(&boris).await.unwrap().status(), 401);
    assert!(node.stop().await, "the stream does not hold the node up");
    assert!(stream.text().await.is_ok(), "it ends in good order");
}
