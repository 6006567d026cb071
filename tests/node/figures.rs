//! Figures on a whole node: each event is counted once, despite duplicates and crashes.

use std::collections::BTreeMap;

use serde_json::json;
use syncline::api::{ExceptionQuery, FigureQuery, InterventionRequest, Principal, Refusal};
use syncline::integration::Files;
use syncline::node::Node;

use super::{files, send, start};

/// Parcels that move, are seen again and are home. Heavy ones wait for a person.
const PARCEL: &str = r#"
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: post-desk}
initial: new
fields: {weight: number}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.drop: {is: command}
effects: {}
states:
  new:
    on:
      parcel.seen:
        - when: "dec(data.weight) > 30"
          to: too_heavy
        - to: moving
  too_heavy:
    hold: {reason: "'too heavy'", owner: post}
    on: {retry: {to: moving}}
  moving:
    waits_for: [parcel.seen, parcel.drop]
    on:
      parcel.seen: {to: home}
      parcel.drop: {to: dropped}
  home: {end: completed}
  dropped: {end: cancelled}
milestones:
  moved: {reached_in: [moving], within: 1h}
"#;

pub(super) fn files_with_goal(goal: &str) -> Files {
    let mut files = files();
    files.insert("processes/parcel.yaml".to_owned(), format!("{PARCEL}{goal}"));
    files
}

async fn see(node: &Node, message: &str, parcel: &str, weight: &str) {
    let body = json!({"type": "seen", "parcel": parcel, "at": "depot", "weight": weight});
    assert_eq!(send(node, message, &body).await, 200);
}

/// Returns the parcel figures by name and subject. Times without a value are left out.
async fn figures(node: &Node, query: FigureQuery) -> BTreeMap<String, String> {
    let report = node.operate().figures(&query).await.unwrap();
    let [parcel] = &report.processes[..] else { panic!("{report:?}") };
    assert_eq!((&*parcel.process, &*parcel.title), ("parcel", "Parcel"));
    let named = parcel.figures.iter().filter(|figure| figure.value.is_some());
    named
        .map(|figure| {
            let name = format!("{} {}", figure.name, figure.of);
            (name.trim().to_owned(), figure.unit.format(figure.value.as_ref()))
        })
        .collect()
}

#[tokio::test]
async fn each_event_is_counted_once_despite_duplicates_and_crashes() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files_with_goal("")).await;
    for (message, parcel, weight) in [
        ("m1", "P-1", "1"),
        ("m2", "P-1", "1"),
        ("m3", "P-2", "31"),
        ("m4", "P-3", "1"),
        // Send them all again, like a sender that missed the responses.
        ("m1", "P-1", "1"),
        ("m2", "P-1", "1"),
        ("m3", "P-2", "31"),
    ] {
        see(&node, message, parcel, weight).await;
    }
    let hold = node.operate().exceptions(&ExceptionQuery::default()).await.unwrap().items.remove(0);
    let ask =
        InterventionRequest { id: hold.id, reason: "two carry it".into(), ..InterventionRequest::default() };
    assert_eq!(node.operate().retry(&Principal::from("ana"), ask).await.unwrap().status, "moving");
    see(&node, "m5", "P-2", "31").await;

    let told = figures(&node, FigureQuery::default()).await;
    let holds = |name: &str| told.get(name).map(String::as_str);
    for (name, value) in [
        ("begun", "3"),
        ("done", "2"),
        ("touch_free", "0.5000"),
        ("in_time moved", "1.0000"),
        ("problems", "1"),
        ("problems_by_cause hold too_heavy", "1"),
        ("cancelled", "0"),
    ] {
        assert_eq!(holds(name), Some(value), "{name} in {told:?}");
    }
    assert!(holds("time_to_done").is_some() && holds("time_to_solve").is_some(), "{told:?}");

    // Counts are stored with their records: a crash loses neither, and duplicates are not counted.
    node.crash().await;
    let node = start(directory.path(), files_with_goal("")).await;
    assert_eq!(figures(&node, FigureQuery::default()).await, told);
    see(&node, "m5", "P-2", "31").await;
    let week = FigureQuery { week: Some("now".to_owned()), ..FigureQuery::default() };
    assert_eq!(figures(&node, week).await, told);
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_process_declares_when_it_is_done_also_for_earlier_counts() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files_with_goal("")).await;
    see(&node, "m1", "P-1", "1").await;
    assert_eq!(figures(&node, FigureQuery::default()).await["done"], "0");
    assert!(node.stop().await);

    let mut files = files_with_goal("goal: moved\n");
    let parcel = files.get_mut("processes/parcel.yaml").unwrap();
    *parcel = parcel.replacen("version: 1", "version: 2", 1);
    let node = start(directory.path(), files).await;
    assert_eq!(figures(&node, FigureQuery::default()).await["done moved"], "1");

    let report = node.operate().figures(&FigureQuery::default()).await.unwrap();
    let today = report.period.last.clone();
    let days = &report.processes[0].days;
    assert_eq!(days.iter().find(|day| day.day == today).map(|day| day.done), Some(1), "{days:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_map_shows_the_counts_by_state_and_a_wrong_query_is_answered_with_a_fix() {
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files_with_goal("")).await;
    see(&node, "m1", "P-1", "31").await;
    assert!(node.stop().await);
    let node = start(directory.path(), files_with_goal("")).await;
    let map = loop {
        let map = node.operate().map("parcel").await.unwrap();
        if map.open > 0 {
            break map;
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    };
    let steps: Vec<&str> = map.steps.iter().map(|step| &*step.state.state).collect();
    assert_eq!(steps, ["new", "moving", "home"]);
    let [hold] = &map.steps[1].below[..] else { panic!("{map:?}") };
    assert_eq!((&*hold.state, hold.open, hold.hold), ("too_heavy", 1, true));

    let refused = async |query: FigureQuery| node.operate().figures(&query).await.unwrap_err().to_string();
    let some = |text: &str| Some(text.to_owned());
    let query = FigureQuery { month: some("december"), ..FigureQuery::default() };
    assert!(refused(query).await.starts_with("`december` is not a month; write e.g. `20"));
    let query = FigureQuery { month: some("now"), week: some("now"), ..FigureQuery::default() };
    assert_eq!(refused(query).await, "choose one of `month` and `week`");
    let query = FigureQuery { process: some("parsel"), ..FigureQuery::default() };
    assert!(refused(query).await.starts_with("there is no process `parsel`; there are: "));
    assert!(matches!(node.operate().map("quarantine").await, Err(Refusal::NotFound(_))));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_milestone_without_a_limit_is_counted_and_never_late() {
    let directory = tempfile::tempdir().unwrap();
    let milestone = "  home: {reached_in: [home], counts: At home, saves: Walks saved}\n";
    let node = start(directory.path(), files_with_goal(milestone)).await;
    for (message, parcel) in [("m1", "P-1"), ("m2", "P-1"), ("m3", "P-2")] {
        see(&node, message, parcel, "1").await;
    }
    let all = figures(&node, FigureQuery::default()).await;
    assert_eq!((&*all["reached home"], &*all["saved home"]), ("1", "1"));
    assert!(all.contains_key("time_to home") && !all.contains_key("in_time home"), "{all:?}");
    assert!(node.stop().await);
}

#[tokio::test]
async fn the_close_adds_up_exactly_and_lists_records_out_of_step_by_amount() {
    const CLOSE: &str = r#"
close:
  interface: "'depot'"
  currency: "'EUR'"
  total: parcel.weight
  parts: {carried: "math.least(parcel.weight, 20)"}
  unsettled: {too_heavy: {with: van, why: nobody lifts it}}
"#;
    let mut files = files_with_goal(CLOSE);
    let parcel = files.get_mut("processes/parcel.yaml").unwrap();
    *parcel = parcel
        .replace("to: too_heavy", "to: too_heavy\n          set: {weight: dec(data.weight)}")
        .replace("- to: moving", "- {when: dec(data.weight) > 0, set: {weight: dec(data.weight)}, to: moving}\n        - to: moving");
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files).await;
    for (parcel, weight) in [("P-0", "0"), ("P-1", "0.1"), ("P-2", "20.2"), ("P-3", "31")] {
        see(&node, parcel, parcel, weight).await;
    }
    let list = node.operate().close_checklist(None).await.unwrap();
    let items: Vec<_> = list
        .item_rows()
        .map(|[id, _, between, amount, _, why]| format!("{id} {between} {amount}: {why}"))
        .collect();
    assert_eq!(items.len(), 3, "{items:?}");
    assert_eq!(items[0], "parcel/P-3 depot, van 31: nobody lifts it");
    assert_eq!(items[1], "parcel/P-2 depot, syncline 0.2: its parts do not add up to its total");
    assert!(items[2].starts_with("parcel/P-0 syncline : its sums cannot be computed"), "{items:?}");
    let sums: Vec<_> = list.sum_rows().map(|row| row[4..].join(" ")).collect();
    assert_eq!(sums, ["3 2 total 51.3", "3 2 carried 40.1", "3 2 difference 11.2"]);
    let before = node.operate().close_checklist(Some(list.month_before)).await.unwrap();
    assert!(before.items.is_empty() && before.sums.is_empty());
    assert!(node.stop().await);
}

#[tokio::test]
async fn the_close_follows_every_change_and_lists_what_is_left_from_earlier_months() {
    const CLOSE: &str = r#"
close:
  day: "'2020-01-15'"
  interface: "'depot'"
  currency: "'EUR'"
  total: "1"
  parts: {carried: "1"}
  unsettled: {moving: {with: van, why: it is on its way}}
"#;
    let directory = tempfile::tempdir().unwrap();
    let node = start(directory.path(), files_with_goal(CLOSE)).await;
    let close = async |month: &str| node.operate().close_checklist(Some(month.to_owned())).await.unwrap();
    see(&node, "m1", "P-1", "1").await;
    let first = close("2020-01").await;
    assert_eq!((first.items.len(), first.sums[0].unsettled), (1, 1));
    assert_eq!(close("2020-01").await.digest, first.digest);
    let later = close("2020-06").await;
    assert_eq!((later.items, later.sums.len()), (first.items, 0));
    see(&node, "m2", "P-1", "1").await;
    let changed = close("2020-01").await;
    assert_eq!((changed.items.len(), changed.sums[0].records), (0, 1));
    assert!(node.stop().await);
}
