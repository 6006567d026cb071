//! Four-eyes approvals: nothing happens until a second person approves exactly this change, and then it
//! happens once.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use syncline::api::{
    ActivityQuery, Approval, ApprovalRequest, ApprovalVerdict, InterventionRequest, MessageOutcome,
    MigrationRequest, PauseRequest, Principal, Privileges, Refusal,
};
use syncline::config::Role;
use syncline::integration::Files;
use syncline::journal::SharedJournal;
use syncline::node::Node;
use syncline::outbox::wire::HttpWire;
use syncline_actors::id::EntityId;
use syncline_journal_memory::MemoryJournal;

use super::{build_node, send};
use crate::support::PATIENCE;
use crate::support::net::{client, client_builder};

const PROCESS: &str = r##"
process: credit
version: 1
title: Credit
owner: {team: sales, escalate: "#sales"}
initial: new
fields: {limit: number, note: text, opened: number, iban: {type: text, mask: true}}
messages:
  credit.asked: {is: event, starts: true}
  credit.noted: {is: event}
  credit.close: {is: command}
effects: {}
states:
  new:
    on:
      credit.asked: {set: {limit: "dec(data.amount)", opened: 0, iban: "'DE89370400440532013000'"}, to: review}
  review:
    hold:
      reason: "'a credit of ' + string(credit.limit) + ' needs a decision'"
      fix: {limit: {label: Limit}}
      choices: {Open: {retry: true}}
    on:
      retry: {set: {opened: "credit.opened + 1"}, to: open}
      credit.asked: {set: {limit: "dec(data.amount)"}}
      credit.noted: {set: {note: data.note}}
  open:
    waits_for: [credit.close]
    on:
      credit.close: {to: closed}
  closed: {end: completed}
"##;

const SOURCE: &str = r#"
source: scanner
owner: {team: sales, escalate: desk}
preset: standard-webhooks
secrets: [{id: current, ref: "env:SCANNER_SECRET"}]
messages:
  seen:
    schemas: {"1": seen.json}
    send:
      - {event: credit.asked, when: "has(body.amount)", to: {process: credit, key: "body.key"}, map: {amount: "body.amount"}}
      - {event: credit.noted, when: "has(body.note)", to: {process: credit, key: "body.key"}, map: {note: "body.note"}}
"#;

const SCHEMA: &str = r#"{"type": "object", "properties": {"key": {"type": "string"}, "amount": {"type": "string"}, "note": {"type": "string"}}, "required": ["key"]}"#;

const RIGHTS: &str = r#"
rights:
  - name: large credits need two people
    processes: [credit]
    when: record.limit >= 10000
    second_person: {who: "'board' in who.groups", within: 2d, owner: board}
"#;

const CONNECTOR: &str = r#"
connector: bank
owner: {team: sales, escalate: desk}
base_url: {ref: 'env:ERP_URL'}
auth: {scheme: none}
operations:
  list: {method: GET, path: /, idempotency: natural, outcomes: [{when: "status == 200", is: ok}]}
"#;

/// Names, groups and tokens.
const PEOPLE: [(&str, &str, &str); 4] = [
    ("anna", "board", "anna-0123456789abcdef0123456789ab"),
    ("boris", "board", "boris-0123456789abcdef0123456789a"),
    ("carla", "sales", "carla-0123456789abcdef0123456789a"),
    ("robot", "board", "robot-0123456789abcdef0123456789a"),
];
const ANNA: usize = 0;
const BORIS: usize = 1;
const CARLA: usize = 2;
const ROBOT: usize = 3;

fn files(rights: &str) -> Files {
    let file = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    Files::from([
        file("processes/credit.yaml", PROCESS),
        file("sources/scanner.yaml", SOURCE),
        file("schemas/seen.json", SCHEMA),
        file("connectors/bank.yaml", CONNECTOR),
        file("rights/rights.yaml", rights),
        file("people/people.yaml", "people: {anna: [anna.b], boris: [], carla: []}\n"),
    ])
}

fn who(index: usize) -> Principal {
    let (name, group, _) = PEOPLE[index];
    Principal(name.to_owned(), Privileges { role: Role::Operator, groups: [group.to_owned()].into() })
}

async fn open(
    directory: &Path,
    rights: &str,
    journal: Option<SharedJournal>,
) -> (Node, Vec<tempfile::NamedTempFile>) {
    let tokens = PEOPLE.map(|(name, group, token)| {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), token).unwrap();
        let path = file.path().display().to_string();
        (file, format!(r#"{{name="{name}", role="operator", groups=["{group}"], token="file:{path}"}}"#))
    });
    let settings = format!("auth.tokens=[{}]", tokens.each_ref().map(|(_, text)| text.as_str()).join(", "));
    let wire = Arc::new(HttpWire::new().unwrap());
    // A shared store needs leases; an embedded one belongs to this node alone.
    let store =
        if journal.as_ref().is_some_and(|journal| journal.is_shared()) { "redis" } else { "embedded" };
    let store = format!("journal.store={store}");
    let node = build_node(directory, &files(rights))
        .set(&[&settings, &store])
        .wire(wire)
        .journal(journal)
        .start()
        .await;
    (node, tokens.map(|(file, _)| file).into())
}

async fn send_event(node: &Node, id: &str, mut body: Value) {
    body["type"] = json!("seen");
    body["key"] = json!("K1");
    let mut status = send(node, id, &body).await;
    while status == 503 {
        // The node does not hold its shards yet.
        tokio::time::sleep(Duration::from_millis(50)).await;
        status = send(node, id, &body).await;
    }
    assert_eq!(status, 200);
}

async fn credit(node: &Node) -> (String, Value, String) {
    let entity = node.operate().entity(&EntityId::parse("credit/K1").unwrap()).await.unwrap();
    let hold = entity.exceptions.first().map_or_default(|open| open.id.clone());
    (entity.status, serde_json::from_str(entity.fields.get()).unwrap(), hold)
}

async fn retry(node: &Node, by: usize, set: Option<&str>) -> Result<MessageOutcome, Refusal> {
    let set = set.map(|json| serde_json::value::RawValue::from_string(json.to_owned()).unwrap());
    let ask = InterventionRequest {
        id: credit(node).await.2,
        reason: "they pay".into(),
        set,
        ..InterventionRequest::default()
    };
    node.operate().retry(&who(by), ask).await
}

async fn decide(
    node: &Node,
    by: usize,
    verdict: ApprovalVerdict,
    of: &Approval,
) -> Result<Approval, Refusal> {
    let ask = ApprovalRequest { id: of.id.clone(), hash: of.hash.clone(), reason: "checked".into() };
    node.operate().decide_approval(&who(by), verdict, ask).await
}

/// Proposes to open the credit and returns the pending approval.
async fn propose(node: &Node, set: Option<&str>) -> Approval {
    let outcome = retry(node, ANNA, set).await.unwrap();
    assert_eq!(outcome.verdict, "proposed", "{outcome:?}");
    let id = outcome.approval.unwrap();
    let found = node.operate().approvals(&who(BORIS), None, 100).await.unwrap().items;
    found.into_iter().find(|approval| approval.id == id).expect("it is listed")
}

/// Returns the verbs of the acts on a record or a connector, in alphabetical order.
async fn list_verbs(node: &Node, on: &str) -> Vec<String> {
    let query = ActivityQuery { on: Some(on.to_owned()), limit: 100, ..ActivityQuery::default() };
    let acts = node.operate().activity(&query).await.unwrap().items;
    let mut verbs: Vec<String> = acts.into_iter().map(|act| act.verb).collect();
    verbs.sort();
    verbs
}

#[track_caller]
fn is_refused<T: std::fmt::Debug>(outcome: Result<T, Refusal>, why: &str) {
    let refusal = outcome.expect_err(why).to_string();
    assert!(refusal.contains(why), "{refusal}");
}

/// Runs the whole approval flow on one store.
async fn happens_once(journal: Option<SharedJournal>) {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, journal).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    let approval = propose(&node, Some(r#"{"limit": 15000}"#)).await;
    assert_eq!(credit(&node).await.0, "review", "nothing has happened yet");
    assert_eq!((&*approval.summary, &*approval.owner), ("Correct credit/K1 and try it again", "board"));
    let changes: Vec<_> = approval.changes.iter().map(|c| (&*c.field, c.old.get(), c.new.get())).collect();
    let expected = [("limit", "20000", "15000"), ("opened", "0", "1"), ("state", "\"review\"", "\"open\"")];
    assert_eq!(changes, expected);
    assert_eq!(propose(&node, Some(r#"{"limit": 15000}"#)).await.id, approval.id, "once is enough");

    is_refused(decide(&node, ANNA, ApprovalVerdict::Approve, &approval).await, "somebody else must decide");
    let (first, second) = tokio::join!(
        decide(&node, BORIS, ApprovalVerdict::Approve, &approval),
        decide(&node, BORIS, ApprovalVerdict::Approve, &approval)
    );
    let done: Vec<_> = [first, second].into_iter().map(|of| of.map(|of| of.status)).collect();
    assert_eq!(done.iter().filter(|status| status.as_deref() == Ok("done")).count(), 1, "{done:?}");
    is_refused(
        decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await,
        "boris has approved this already",
    );
    is_refused(
        decide(&node, BORIS, ApprovalVerdict::Reject, &approval).await,
        "boris has approved this already",
    );
    let (status, fields, _) = credit(&node).await;
    assert_eq!((&*status, &fields["limit"], &fields["opened"]), ("open", &json!(15000), &json!(1)));
    let id = EntityId::parse("credit/K1").unwrap();
    let timeline = node.operate().timeline(&id, 1, 100).await.unwrap().items;
    let last = timeline.last().unwrap();
    assert_eq!(last.name, "retried by anna: they pay; approved by boris");
    assert!(node.operate().approvals(&who(BORIS), None, 100).await.unwrap().items.is_empty());
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_approved_change_happens_once_on_the_embedded_store() {
    happens_once(None).await;
}

#[tokio::test]
async fn an_approved_change_happens_once_in_memory() {
    happens_once(Some(Arc::new(MemoryJournal::new()))).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn an_approved_change_happens_once_on_redis() {
    let server = crate::server::Server::start();
    let options = syncline::journal::redis::RedisOptions { patience: PATIENCE, ..server.options() };
    let redis = syncline::journal::redis::Redis::open(options).await.unwrap();
    happens_once(Some(redis)).await;
}

#[tokio::test]
async fn a_crash_between_approval_and_change_neither_loses_nor_repeats_it() {
    for pause in [0, 1, 2, 4, 8, 16, 32] {
        let directory = tempfile::tempdir().unwrap();
        let (node, _files) = open(directory.path(), RIGHTS, None).await;
        send_event(&node, "m1", json!({"amount": "20000"})).await;
        let approval = propose(&node, None).await;
        let cut = Duration::from_millis(pause);
        let _cut = tokio::time::timeout(cut, decide(&node, BORIS, ApprovalVerdict::Approve, &approval)).await;
        node.crash().await;

        let (node, _files) = open(directory.path(), RIGHTS, None).await;
        if node.operate().approval(&who(BORIS), &approval.id).await.unwrap().status == "waiting" {
            decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap();
        }
        let until = tokio::time::Instant::now() + PATIENCE;
        while credit(&node).await.0 != "open" && tokio::time::Instant::now() < until {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let (status, fields, _) = credit(&node).await;
        assert_eq!((&*status, &fields["opened"]), ("open", &json!(1)), "after {pause} ms");
        assert!(node.stop().await);
    }
}

#[tokio::test]
async fn an_approval_covers_only_the_data_that_was_shown() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    let approval = propose(&node, None).await;
    let other = Approval { hash: "0123456789ab".into(), ..approval.clone() };
    is_refused(
        decide(&node, BORIS, ApprovalVerdict::Approve, &other).await,
        "`hash` is not that of this change",
    );

    // Fields that the proposal does not touch may change.
    send_event(&node, "m2", json!({"note": "called them"})).await;
    let again = node.operate().approval(&who(BORIS), &approval.id).await.unwrap();
    assert_eq!((again.outdated, &again.hash), (None, &approval.hash));

    send_event(&node, "m3", json!({"amount": "90000"})).await;
    let outdated = node.operate().approval(&who(BORIS), &approval.id).await.unwrap().outdated;
    assert!(outdated.is_some(), "the hold is another one");
    is_refused(decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await, "Nothing was done");
    assert_eq!(credit(&node).await.0, "review");

    // The proposal can still be rejected, and made again.
    let rejected = decide(&node, BORIS, ApprovalVerdict::Reject, &approval).await.unwrap();
    assert_eq!((&*rejected.status, &*rejected.decided_by), ("rejected", "boris"));
    let again = propose(&node, None).await;
    assert_ne!(again.id, approval.id);
    is_refused(decide(&node, BORIS, ApprovalVerdict::Withdraw, &again).await, "only anna, who proposed it");
    assert_eq!(decide(&node, ANNA, ApprovalVerdict::Withdraw, &again).await.unwrap().status, "withdrawn");
    assert_eq!(
        propose(&node, None).await.status,
        "waiting",
        "after it was withdrawn, it can be proposed again"
    );
    assert_eq!(list_verbs(&node, "credit/K1").await, ["propose", "propose", "propose", "reject", "withdraw"]);
    assert!(node.stop().await);
}

#[tokio::test]
async fn nobody_gets_around_the_second_person() {
    let directory = tempfile::tempdir().unwrap();
    let (node, files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    is_refused(retry(&node, ROBOT, None).await, "`robot` is not on the list of people");
    let approval = propose(&node, None).await;
    is_refused(decide(&node, ROBOT, ApprovalVerdict::Approve, &approval).await, "not on the list of people");
    is_refused(
        decide(&node, CARLA, ApprovalVerdict::Approve, &approval).await,
        "`carla` cannot be the second person",
    );
    // The same person under another name.
    let alias = Principal("anna.b".into(), who(ANNA).1);
    let ask = ApprovalRequest { id: approval.id.clone(), hash: approval.hash.clone(), reason: String::new() };
    is_refused(
        node.operate().decide_approval(&alias, ApprovalVerdict::Approve, ask).await,
        "somebody else must decide",
    );

    let url = |path: &str| format!("http://{}{path}", node.address());
    let post = async |by: usize, path: &str, body: Value| {
        let request = client().post(url(path)).header("idempotency-key", body.to_string().replace('"', ""));
        let answer = request.bearer_auth(PEOPLE[by].2).json(&body).send().await.unwrap();
        (answer.status().as_u16(), answer.json::<Value>().await.unwrap())
    };
    // The entity that stores the approval accepts no decision by another route.
    let own = format!("approval/{}", approval.id);
    let entity = node.operate().entity(&EntityId::parse(&own).unwrap()).await.unwrap();
    let exception = entity.exceptions[0].id.clone();
    for (path, body) in [
        ("/v1/exceptions/retry", json!({"id": exception, "reason": "x"})),
        ("/v1/exceptions/resolve", json!({"id": exception, "reason": "x", "to": "approved"})),
        ("/v1/exceptions/resolve", json!({"id": exception, "reason": "x", "cancel": true})),
        ("/v1/commands", json!({"entity": own, "command": "approval.approved", "data": {"person": "x"}})),
    ] {
        let (status, problem) = post(ANNA, path, body).await;
        assert_eq!(status, 409, "{path}: {problem}");
    }
    let event = json!({"specversion": "1.0", "id": "e1", "source": "/x", "type": "approval.approved", "subject": own, "data": {"person": "x"}});
    let request = client().post(url("/v1/events")).header("content-type", "application/cloudevents+json");
    let answer = request.bearer_auth(PEOPLE[ANNA].2).body(event.to_string()).send().await.unwrap();
    assert!(answer.status().is_client_error());
    // A person's event does not change the record either: it waits for approval too.
    let event = json!({"specversion": "1.0", "id": "e2", "source": "/x", "type": "credit.asked", "subject": "credit/K1", "data": {"amount": "1"}});
    let request = client().post(url("/v1/events")).header("content-type", "application/cloudevents+json");
    let answer = request.bearer_auth(PEOPLE[ANNA].2).body(event.to_string()).send().await.unwrap();
    let proposed = answer.json::<Value>().await.unwrap();
    assert_eq!(proposed["verdict"], "proposed", "{proposed}");
    assert_eq!(credit(&node).await.1["limit"], json!(20000));
    let (status, problem) = post(BORIS, "/v1/approvals/approve", json!({"id": approval.id})).await;
    assert!(status == 400 && problem["detail"].as_str().unwrap().contains("`hash` is missing"), "{problem}");
    assert_eq!(credit(&node).await.0, "review");

    // The current rules decide who may approve.
    assert!(node.stop().await);
    drop(files);
    let (node, _files) = open(directory.path(), &RIGHTS.replace("'board' in", "'audit' in"), None).await;
    is_refused(
        decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await,
        "cannot be the second person",
    );
    assert!(node.stop().await);
    let forbids =
        format!("{RIGHTS}\n  - {{name: not anna, processes: [credit], only: \"who.name != 'anna'\"}}\n");
    let (node, _files) = open(directory.path(), &forbids, None).await;
    is_refused(decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await, "`anna` may not retry");
    assert!(node.stop().await);
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    assert_eq!(decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap().status, "done");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_command_waits_too_and_its_key_gives_the_same_answer() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    let approval = propose(&node, None).await;
    decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap();
    let send = async || {
        let body = json!({"entity": "credit/K1", "command": "credit.close"});
        let url = format!("http://{}/v1/commands", node.address());
        let request = client().post(url).header("idempotency-key", "k1").bearer_auth(PEOPLE[ANNA].2);
        request.json(&body).send().await.unwrap().json::<Value>().await.unwrap()
    };
    let proposed = send().await;
    assert_eq!(
        (&proposed["verdict"], &proposed["status"]),
        (&json!("proposed"), &json!("open")),
        "{proposed}"
    );
    let id = proposed["approval"].as_str().unwrap();
    let approval = node.operate().approval(&who(BORIS), id).await.unwrap();
    assert_eq!(approval.summary, "“close” for credit/K1");
    assert_eq!(decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap().status, "done");
    assert_eq!(credit(&node).await.0, "closed");
    assert_eq!(send().await["approval"], id);
    assert!(node.stop().await);
}

#[tokio::test]
async fn an_event_waits_and_a_row_of_a_file_is_refused_with_the_reason() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    let url = |path: &str| format!("http://{}{path}", node.address());
    let send = async || {
        let event = json!({"specversion": "1.0", "id": "e1", "source": "/shop", "type": "credit.noted", "subject": "credit/K1", "data": {"note": "good"}});
        let request = client().post(url("/v1/events")).header("content-type", "application/cloudevents+json");
        let answer = request.bearer_auth(PEOPLE[ANNA].2).body(event.to_string()).send().await.unwrap();
        answer.json::<Value>().await.unwrap()
    };
    let proposed = send().await;
    let id = proposed["approval"].as_str().unwrap_or_else(|| panic!("{proposed}"));
    let approval = node.operate().approval(&who(BORIS), id).await.unwrap();
    assert_eq!((&*approval.summary, approval.changes[0].new.get()), ("“noted” for credit/K1", "\"good\""));
    assert_eq!(decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap().status, "done");
    assert_eq!(credit(&node).await.1["note"], "good");
    assert_eq!(send().await["approval"], id, "the same event gets the same answer");

    // Rows are checked one by one.
    let rows = [json!({"key": "K1", "note": "bad"}), json!({"key": "K2", "note": "new"})];
    let rows = rows.map(|row| row.to_string()).join("\n");
    let request = client().post(url("/v1/batches/scanner?format=ndjson&file=f1&message=seen"));
    let report = request.bearer_auth(PEOPLE[ANNA].2).body(rows).send().await.unwrap();
    let report = report.json::<Value>().await.unwrap();
    let why = report["lines"][0]["why"].as_str().unwrap_or_else(|| panic!("{report}"));
    assert!(why.contains("“large credits need two people” asks for a second person"), "{report}");
    assert_eq!((&report["lines"][0]["line"], &report["rejected"]), (&json!(1), &json!(2)), "{report}");
    assert_eq!(credit(&node).await.1["note"], "good");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_migration_waits_for_a_second_person() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    assert!(node.stop().await);

    let mut newer = files(RIGHTS);
    newer.insert("processes/credit.2.yaml".into(), PROCESS.replace("version: 1", "version: 2"));
    let node = build_node(directory.path(), &newer).start().await;
    let id = EntityId::parse("credit/K1").unwrap();
    let entity = node.operate().entity(&id).await.unwrap();
    // Masked values are not sent; the node already has them.
    let ask = || MigrationRequest {
        entity: "credit/K1".into(),
        from: 1,
        to: 2,
        at: entity.seq,
        state: "review".into(),
        fields: entity.fields.clone(),
        enter: false,
        restart_timers: false,
        with_pending: false,
        dry_run: false,
        reason: "the new form".into(),
    };
    let outcome = node.operate().migrate(&who(ANNA), ask()).await.unwrap();
    assert_eq!(outcome.verdict, "proposed", "{outcome:?}");
    assert_eq!(node.operate().entity(&id).await.unwrap().version, 1);
    let approval = node.operate().approval(&who(BORIS), &outcome.approval.unwrap()).await.unwrap();
    assert_eq!(approval.summary, "Move credit/K1 to version 2");
    let done = decide(&node, BORIS, ApprovalVerdict::Approve, &approval).await.unwrap();
    assert_eq!((&*done.status, &*done.trouble), ("done", ""));
    assert_eq!(node.operate().entity(&id).await.unwrap().version, 2);
    assert!(node.stop().await);
}

#[tokio::test]
async fn the_page_shows_old_and_new_values_and_refuses_cross_site_forms() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    let url = |path: &str| format!("http://{}{path}", node.address());
    let browser = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let mut cookies = Vec::new();
    for (_, _, token) in PEOPLE {
        let answer = browser.post(url("/login")).form(&[("token", token)]).send().await.unwrap();
        let cookie = answer.headers()["set-cookie"].to_str().unwrap();
        cookies.push(cookie.split(';').next().unwrap().to_owned());
    }
    let post = async |by: usize, path: &str, form: &[(&str, &str)], site: &str| {
        let request = browser.post(url(path)).header("cookie", &cookies[by]).header("sec-fetch-site", site);
        let answer = request.form(form).send().await.unwrap();
        let to = answer.headers().get("location").map(|to| to.to_str().unwrap().to_owned());
        (answer.status().as_u16(), to.unwrap_or_default(), answer.text().await.unwrap())
    };
    let page = async |by: usize, path: &str| {
        let request = browser.get(url(path)).header("cookie", &cookies[by]);
        request.send().await.unwrap().text().await.unwrap()
    };
    let hold = credit(&node).await.2;
    let form = [("id", &*hold), ("reason", "they pay"), ("json", r#"{"limit": 15000}"#)];
    let (status, to, _) = post(ANNA, "/exceptions/retry", &form, "same-origin").await;
    assert!(status == 303 && to.contains("done=proposed"), "{to}");
    assert!(page(ANNA, &to).await.contains("a second person must approve this"));

    let own = page(ANNA, "/approvals").await;
    assert!(own.contains("value=\"withdraw\"") && !own.contains("value=\"approve\""), "{own}");
    let shown = page(BORIS, "/approvals").await;
    let holds = [
        "<th scope=\"row\">limit</th>",
        "<td>20000</td>",
        "<strong>15000</strong>",
        "value=\"approve\"",
        "they pay",
    ];
    assert!(holds.iter().all(|text| shown.contains(text)), "{shown}");
    assert!(!page(CARLA, "/approvals").await.contains("value=\"approve\""));

    let found = node.operate().approvals(&who(BORIS), None, 1).await.unwrap().items.remove(0);
    let form = [("id", &*found.id), ("hash", &*found.hash), ("verdict", "approve")];
    assert_eq!(post(BORIS, "/approvals/decide", &form, "cross-site").await.0, 403);
    let (status, _, said) = post(ANNA, "/approvals/decide", &form, "same-origin").await;
    assert!(status == 403 && said.contains("somebody else must decide"), "{said}");
    let reject = [("id", &*found.id), ("verdict", "reject"), ("reason", " ")];
    assert_eq!(post(BORIS, "/approvals/decide", &reject, "same-origin").await.0, 400);
    assert_eq!(credit(&node).await.0, "review", "nothing has happened yet");
    let (status, to, said) = post(BORIS, "/approvals/decide", &form, "same-origin").await;
    assert_eq!(status, 303, "{said}");
    assert!(page(BORIS, &to).await.contains("was approved and is done"));
    // The same form once more.
    let (status, _, said) = post(BORIS, "/approvals/decide", &form, "same-origin").await;
    assert!(status == 409 && said.contains("boris has approved this already"), "{said}");
    assert_eq!(credit(&node).await.1["opened"], json!(1));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_connector_is_paused_when_a_second_person_approves_it() {
    let directory = tempfile::tempdir().unwrap();
    let rule = "  - {name: two people pause, actions: [pause], when: what == 'bank', second_person: true}\n";
    let (node, _files) = open(directory.path(), &format!("{RIGHTS}{rule}"), None).await;
    let operate = node.operate();
    let asked = operate
        .pause(&who(ANNA), "bank", &PauseRequest { reason: "upgrade".to_owned(), until: None })
        .await
        .unwrap();
    assert!(!asked.paused, "nothing has happened yet");
    let approval = operate.approval(&who(BORIS), &asked.approval.unwrap()).await.unwrap();
    assert_eq!((&*approval.summary, &*approval.owner), ("Pause bank", "sales"));
    is_refused(decide(&node, ANNA, ApprovalVerdict::Approve, &approval).await, "somebody else must decide");
    assert_eq!(decide(&node, CARLA, ApprovalVerdict::Approve, &approval).await.unwrap().status, "done");
    let connectors = operate.connectors().await.unwrap().items;
    let told = connectors[0].paused_by.as_deref();
    assert_eq!((connectors[0].paused, told), (true, Some("anna: upgrade (approved by carla)")));
    assert_eq!(list_verbs(&node, "bank").await, ["approve", "pause", "propose"]);
    assert!(node.stop().await);
}

#[tokio::test]
async fn the_oldest_proposal_is_listed_first() {
    let directory = tempfile::tempdir().unwrap();
    let (node, _files) = open(directory.path(), RIGHTS, None).await;
    send_event(&node, "m1", json!({"amount": "20000"})).await;
    for limit in 15_000..15_005 {
        let set = json!({"limit": limit}).to_string();
        propose(&node, Some(set.as_str())).await;
    }
    let found = node.operate().approvals(&who(BORIS), None, 100).await.unwrap().items;
    assert_eq!(found.len(), 5);
    assert!(found.iter().map(|approval| &approval.at).is_sorted());
    assert!(node.stop().await);
}
