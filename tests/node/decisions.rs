//! People decide a hold on its page or through the API. A decision covers the data that they saw, not later
//! changes.

use reqwest::StatusCode;
use serde_json::{Value, json};
use syncline::integration::Files;
use syncline::node::Node;

use super::{build_node, send};
use crate::support::net::{client, client_builder};

const PROCESS: &str = r##"
process: payout
version: 1
title: Payout
owner: {team: treasury, escalate: "#treasury"}
initial: new
fields:
  account: {type: text, mask: true}
  asked_by: text
  note: text
  lines: list
  approved_by: text
messages:
  payout.told: {is: event, starts: true}
  payout.approve: {is: command}
effects: {}
states:
  new:
    on:
      payout.told:
        set: {account: "data.account", asked_by: "data.by", note: "data.note", lines: "data.lines"}
        to: lacking
  lacking:
    hold:
      reason: "'a line has no cost centre'"
      fix: {"lines[].centre": {label: Cost centre, of: "item.sku", where: "default(item.centre, '') == ''", choices: [C1, C2]}}
      choices:
        Save: {retry: true}
    on:
      retry:
        - {when: "payout.lines.all(line, default(line.centre, '') != '')", to: approval}
        - {to: lacking}
  approval:
    hold:
      reason: "'pay to ' + masked(payout.account)"
      choices:
        Approve: {command: payout.approve}
    on:
      payout.told: {set: {account: "data.account", asked_by: "data.by", note: "data.note"}}
      payout.approve: {second_person: payout.asked_by, set: {approved_by: "message.person"}, to: paid}
  paid: {end: completed}
"##;

const SOURCE: &str = r#"
source: scanner
owner: {team: treasury, escalate: treasury-desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - event: payout.told
        to: {process: payout, key: "body.key"}
        map: {account: "body.account", by: "body.by", note: "body.note", lines: "body.lines"}
"#;

const SCHEMA: &str = r#"{"type": "object", "properties": {
    "key": {"type": "string"}, "account": {"type": "string"}, "by": {"type": "string"}, "note": {"type": "string"},
    "lines": {"type": "array"}}, "required": ["key", "account", "by", "note", "lines"]}"#;

const PEOPLE: [(&str, &str); 2] =
    [("anna", "anna-0123456789abcdef0123456789ab"), ("boris", "boris-0123456789abcdef0123456789a")];

fn files(process: &str) -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/payout.yaml", process),
        file("sources/scanner.yaml", SOURCE),
        file("schemas/seen.json", SCHEMA),
        file("people/people.yaml", "people: {anna: [], boris: []}\n"),
    ])
}

/// A node with a payout that lacks a cost centre, and its people.
struct Fixture {
    node: Node,
    _files: Vec<tempfile::NamedTempFile>,
    _directory: tempfile::TempDir,
}

impl Fixture {
    async fn open() -> Self {
        Self::open_with(PROCESS).await
    }

    async fn open_with(process: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let tokens = PEOPLE.map(|(name, token)| {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), token).unwrap();
            let path = file.path().display().to_string();
            (file, format!(r#"{{name="{name}", role="operator", token="file:{path}"}}"#))
        });
        let settings = format!("auth.tokens=[{}, {}]", tokens[0].1, tokens[1].1);
        let node = build_node(directory.path(), &files(process)).set(&[&settings]).start().await;
        let desk = Self { node, _files: tokens.map(|(file, _)| file).into(), _directory: directory };
        desk.send_payout("m1", "DE00000000001111", "first").await;
        desk
    }

    /// Sends the payout's webhook.
    async fn send_payout(&self, id: &str, account: &str, note: &str) {
        let lines = json!([{"sku": "A", "centre": "C1"}, {"sku": "B"}]);
        let body = json!({"type": "seen", "key": "P1", "account": account, "by": "anna", "note": note, "lines": lines});
        assert_eq!(send(&self.node, id, &body).await, 200);
    }

    async fn ask(&self, who: usize, path: &str, body: Option<Value>) -> (u16, Value) {
        let url = format!("http://{}{path}", self.node.address());
        let request = match body {
            Some(body) => client().post(url).json(&body),
            None => client().get(url),
        };
        let answer = request.bearer_auth(PEOPLE[who].1).send().await.unwrap();
        (answer.status().as_u16(), answer.json().await.unwrap())
    }

    /// The payout's hold, as the API shows it.
    async fn hold(&self) -> Value {
        let (_, entity) = self.ask(1, "/v1/entities/payout/P1", None).await;
        entity["exceptions"][0].clone()
    }

    async fn decide(&self, who: usize, hold: &Value, choice: &str, set: Value) -> (u16, Value) {
        let ask = json!({"id": hold["id"], "choice": choice, "seen": hold["form"]["seen"], "set": set});
        self.ask(who, "/v1/exceptions/decide", Some(ask)).await
    }

    /// Fills in the missing cost centre, which moves the payout to approval.
    async fn fill_in(&self) {
        let (status, outcome) =
            self.decide(1, &self.hold().await, "Save", json!({"lines[1].centre": "C2"})).await;
        assert_eq!((status, &outcome["status"]), (200, &json!("approval")), "{outcome}");
    }
}

#[tokio::test]
async fn one_value_of_a_list_is_corrected_by_the_api() {
    let desk = Fixture::open().await;
    let hold = desk.hold().await;
    let row = json!([{"path": "lines[1].centre", "of": "B", "value": null}]);
    assert_eq!(
        (&hold["form"]["fields"][0]["items"], &hold["form"]["choices"][0]["name"]),
        (&row, &json!("Save"))
    );
    for (set, why) in [
        (json!({"lines[1].centre": "C9"}), "choose one of those that its form offers"),
        (json!({"lines[7].centre": "C1"}), "there are 2 elements"),
        (json!({"asked_by": "boris"}), "`asked_by` cannot be changed by hand"),
    ] {
        let (status, problem) = desk.decide(1, &desk.hold().await, "Save", set).await;
        assert!(status == 409 && problem["detail"].as_str().unwrap().contains(why), "{problem}");
    }
    let (status, outcome) = desk.decide(1, &desk.hold().await, "Save", json!({})).await;
    let again = outcome["again"]["reason"].as_str().unwrap();
    assert_eq!((status, again), (200, "a line has no cost centre"), "nothing was corrected");
    desk.fill_in().await;
    let (_, entity) = desk.ask(0, "/v1/entities/payout/P1", None).await;
    assert_eq!(
        entity["fields"]["lines"],
        json!([{"sku": "A", "centre": "C1"}, {"sku": "B", "centre": "C2"}])
    );
    assert!(desk.node.stop().await);
}

#[tokio::test]
async fn a_choice_that_leaves_its_hold_open_is_taken_once_however_often_it_is_sent() {
    let process = PROCESS
        .replace("  approved_by: text", "  approved_by: text\n  reminders: number")
        .replace(
            "  payout.approve: {is: command}",
            "  payout.approve: {is: command}\n  payout.remind: {is: command}",
        )
        .replace("Save: {retry: true}", "Save: {retry: true}\n        Remind: {command: payout.remind}")
        .replace(
            "      retry:\n",
            "      payout.remind: {set: {reminders: \"default(payout.reminders, 0) + 1\"}}\n      retry:\n",
        );
    let desk = Fixture::open_with(&process).await;
    let seen = desk.hold().await;
    assert_eq!(desk.decide(1, &seen, "Remind", json!({})).await.0, 200);
    assert_eq!(desk.hold().await["id"], seen["id"]);
    let (status, problem) = desk.decide(1, &seen, "Remind", json!({})).await;
    assert!(status == 409 && problem["detail"].as_str().unwrap().contains("boris has decided"), "{problem}");
    assert_eq!(desk.decide(1, &desk.hold().await, "Remind", json!({})).await.0, 200, "after a new look");
    let (_, entity) = desk.ask(0, "/v1/entities/payout/P1", None).await;
    assert_eq!(entity["fields"]["reminders"], 2);
    assert!(desk.node.stop().await);
}

#[tokio::test]
async fn an_approval_covers_only_the_data_shown_and_needs_a_second_person() {
    let desk = Fixture::open().await;
    desk.fill_in().await;
    let seen = desk.hold().await;
    let refused = async |who, hold: &Value, why: &str| {
        let (status, problem) = desk.decide(who, hold, "Approve", json!({})).await;
        let said = problem["detail"].as_str().unwrap_or_default();
        assert!(status == 409 && said.contains(why), "{status} {problem}");
    };
    refused(0, &seen, "the person who asked for a change cannot approve it").await;
    // Another account with the same last digits: the summary is the same, but the payee is not.
    desk.send_payout("m2", "DE99999999991111", "first").await;
    assert_eq!(desk.hold().await["id"], seen["id"]);
    refused(1, &seen, "This has changed since you looked: account").await;
    let seen = desk.hold().await;
    let ahead = json!({"id": seen["id"], "choice": "Approve", "seen": 99});
    assert_eq!(desk.ask(1, "/v1/exceptions/decide", Some(ahead)).await.0, 400);
    let (status, outcome) = desk.decide(1, &seen, "Approve", json!({})).await;
    assert_eq!((status, &outcome["status"]), (200, &json!("paid")), "{outcome}");
    refused(0, &seen, "boris has decided this already").await;
    let (_, timeline) = desk.ask(0, "/v1/entities/payout/P1/timeline", None).await;
    let last = timeline["items"].as_array().unwrap().iter().rev().find(|entry| entry["verdict"] == "applied");
    assert_eq!(last.unwrap()["name"], "“Approve” by boris");
    assert!(desk.node.stop().await);
}

#[tokio::test]
async fn the_page_of_a_hold_decides_it_without_a_script() {
    let desk = Fixture::open().await;
    let url = |path: &str| format!("http://{}{path}", desk.node.address());
    let client = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let form = |path: &str, pairs: &[(&str, &str)]| {
        let body = pairs.iter().map(|(name, value)| {
            let encode =
                |text: &str| text.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat();
            format!("{}={}", encode(name), encode(value))
        });
        let request = client.post(url(path)).header("content-type", "application/x-www-form-urlencoded");
        request.body(body.collect::<Vec<_>>().join("&"))
    };
    let mut cookies = Vec::new();
    for (_, token) in PEOPLE {
        let answer = form("/login", &[("token", token)]).send().await.unwrap();
        let cookie = answer.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
        cookies.push(cookie);
    }
    let page = async |id: &str| {
        let path = id.replacen("payout/", "/exceptions/payout/", 1).replace('#', "/");
        client.get(url(&path)).header("cookie", &cookies[1]).send().await.unwrap().text().await.unwrap()
    };
    let hold = desk.hold().await;
    let (id, seen) = (hold["id"].as_str().unwrap(), hold["form"]["seen"].to_string());
    let shown = page(id).await;
    assert!(shown.contains("Cost centre for B") && shown.contains("name=\"set.lines[1].centre\""), "{shown}");
    let sent = [
        ("id", id),
        ("seen", &*seen),
        ("choice", "Save"),
        ("was.lines[1].centre", ""),
        ("set.lines[1].centre", "C2"),
    ];
    let answer = form("/exceptions/decide", &sent).header("cookie", &cookies[1]).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{}", answer.text().await.unwrap());

    let hold = desk.hold().await;
    let (id, seen) = (hold["id"].as_str().unwrap(), hold["form"]["seen"].to_string());
    assert!(page(id).await.contains("value=\"Approve\""));
    let sent = [("id", id), ("seen", &*seen), ("choice", "Approve"), ("reason", "looks right")];
    let answer = form("/exceptions/decide", &sent).header("cookie", &cookies[0]).send().await.unwrap();
    let (status, said) = (answer.status(), answer.text().await.unwrap());
    assert!(
        status == StatusCode::CONFLICT && said.contains("cannot approve it") && said.contains("looks right"),
        "{said}"
    );
    let answer = form("/exceptions/decide", &sent).header("cookie", &cookies[1]).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::SEE_OTHER);
    let (_, entity) = desk.ask(0, "/v1/entities/payout/P1", None).await;
    assert_eq!((&entity["status"], &entity["fields"]["approved_by"]), (&json!("paid"), &json!("boris")));
    assert!(desk.node.stop().await);
}
