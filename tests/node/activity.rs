//! The activity log of who did what, across all records. It comes from an index in the store and survives a
//! restart.

use serde_json::json;
use syncline::api::{ActivityQuery, ExceptionQuery, InterventionRequest, Principal, Refusal, TriageRequest};
use syncline::node::Node;
use syncline_actors::id::EntityId;

use super::{files, scan_event, send, start};
use crate::support::net::client;

async fn list(node: &Node, query: ActivityQuery) -> Vec<String> {
    let query = ActivityQuery { limit: if query.limit == 0 { 100 } else { query.limit }, ..query };
    let found = node.operate().activity(&query).await.unwrap();
    found.items.iter().map(|act| format!("{} {} on {}: {}", act.by, act.what, act.on, act.reason)).collect()
}

async fn command(node: &Node, parcel: &str) {
    let body = json!({"entity": format!("parcel/{parcel}"), "command": "parcel.drop"});
    let url = format!("http://{}/v1/commands", node.address());
    let request = client().post(url).header("idempotency-key", parcel).json(&body);
    assert_eq!(request.send().await.unwrap().status(), 200);
}

#[tokio::test]
async fn actions_of_people_are_found_by_person_record_verb_and_time() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files()).await;
    for parcel in ["P1", "P2", "P3"] {
        assert_eq!(send(&node, parcel, &scan_event(parcel, "depot")).await, 200);
    }
    assert_eq!(list(&node, ActivityQuery::default()).await, Vec::<String>::new(), "no person did that");
    command(&node, "P1").await;
    command(&node, "P2").await;
    // A message that is not understood, and what a person does about it.
    let odd = json!({"type": "seen", "parcel": "P4", "at": "depot", "grams": "1"});
    assert_eq!(send(&node, "odd", &odd).await, 200);
    let operate = node.operate();
    let open = operate.exceptions(&ExceptionQuery::default()).await.unwrap().items.remove(0);
    let anna = Principal::from("anna");
    let ask =
        TriageRequest { id: open.id.clone(), assignee: Some("boris".into()), ..TriageRequest::default() };
    operate.triage(&anna, ask).await.unwrap();
    let ask = InterventionRequest {
        id: open.id.clone(),
        reason: "a test message".into(),
        ..InterventionRequest::default()
    };
    operate.resolve(&anna, ask).await.unwrap();

    let quarantined = &open.entity;
    let all = [
        format!("anna sent `discard` on {quarantined}: a test message"),
        format!("anna assigned to boris on {quarantined}: "),
        "local sent `parcel.drop` on parcel/P2: ".to_owned(),
        "local sent `parcel.drop` on parcel/P1: ".to_owned(),
    ];
    assert_eq!(list(&node, ActivityQuery::default()).await, all);
    assert!(node.stop().await);

    let node = start(directory.path(), files()).await;
    let query = ActivityQuery::default;
    let some = |text: &str| Some(text.to_owned());
    for (filter, expected) in [
        (query(), &all[..]),
        (ActivityQuery { by: some("local"), ..query() }, &all[2..]),
        (ActivityQuery { process: some("parcel"), ..query() }, &all[2..]),
        (ActivityQuery { on: some("parcel/P1"), ..query() }, &all[3..]),
        (ActivityQuery { verb: some("triage"), ..query() }, &all[1..2]),
        (ActivityQuery { since: some("1h"), ..query() }, &all[..]),
        (ActivityQuery { until: some("9999-01-01"), ..query() }, &all[..]),
        (ActivityQuery { after: Some(format!("{}:~#0", i64::MAX)), ..query() }, &all[..]),
        (ActivityQuery { after: Some(format!("{}:~#0", i64::MIN)), ..query() }, &[]),
        (ActivityQuery { until: some("2020-01-01"), since: some("2019-12-31"), ..query() }, &[]),
    ] {
        assert_eq!(list(&node, filter.clone()).await, expected, "{filter:?}");
    }
    // Paging gives the same result.
    let (mut paged, mut after) = (Vec::new(), None);
    loop {
        let page = node.operate().activity(&ActivityQuery { limit: 1, after, ..query() }).await.unwrap();
        paged.extend(page.items.into_iter().map(|act| act.record));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    let whole = node.operate().activity(&ActivityQuery { limit: 100, ..query() }).await.unwrap();
    assert_eq!(paged, whole.items.into_iter().map(|act| act.record).collect::<Vec<_>>());

    for (filter, told) in [
        (ActivityQuery { verb: some("steal"), ..query() }, "there is no kind of act `steal`"),
        (ActivityQuery { process: some("parsel"), ..query() }, "there is no process `parsel`"),
        (ActivityQuery { since: some("soon"), ..query() }, "`since` is `soon`"),
        (ActivityQuery { after: some("x"), ..query() }, "send the `next` of a page"),
    ] {
        let refused = node.operate().activity(&filter).await.unwrap_err();
        assert!(matches!(&refused, Refusal::Malformed(why) if why.contains(told)), "{refused}");
    }
    let id = EntityId::parse("parcel/P3").unwrap();
    assert!(node.operate().entity(&id).await.is_ok());
    assert!(node.stop().await);
}
