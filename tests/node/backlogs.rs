//! A backlog in the intake is visible in metrics, commands and pages, and keeps its month from being closed.

use std::path::Path;
use std::sync::Arc;

use syncline::api::{Principal, SignOffRequest};
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::node::Node;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::intake::{IntakeBatch, IntakeQueue, IntakeStore as _, PushMark};
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;

use super::{SOURCE, build_node, files};
use crate::support::net::client;
use crate::support::program::syncline;

/// Starts a node in whose intake seven requests of `source` wait. They stay there, because no release can read their form.
async fn start_with_backlog(directory: &Path, source: &str, oldest: Timestamp) -> Node {
    let store = Redb::open(directory.join("journal.redb"), RedbOptions::default()).unwrap();
    let queue =
        IntakeQueue { home: EntityId::new("intake", "queues").unwrap().shard(), source: source.into() };
    let mark = PushMark { node: "earlier".into(), run: 1, after: 0, number: 1 };
    let batch = IntakeBatch { requests: 7, oldest, payload: vec![u8::MAX; 1 << 18].into() };
    store.push_batch(&queue, &mark, Some(&batch), u64::MAX).await.unwrap();
    let mut files = files();
    files.insert("sources/scanner.yaml".into(), format!("{SOURCE}intake: 1 MiB\n"));
    build_node(directory, &files).journal(Some(Arc::new(store))).start().await
}

async fn get(node: &Node, path: &str) -> String {
    let answer = client().get(format!("http://{}{path}", node.address())).send().await.unwrap();
    answer.error_for_status().unwrap().text().await.unwrap()
}

/// Returns the output of a command, with one space between its words.
async fn run(node: &Node, words: &str, code: i32) -> String {
    let words = format!("{words} --node http://{}", node.address());
    let ran = syncline(words.split(' ')).into_async().output().await.unwrap();
    assert_eq!(ran.status.code(), Some(code), "{ran:?}");
    String::from_utf8(ran.stdout).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part} is missing in\n{text}");
}

#[tokio::test]
async fn a_backlog_shows_everywhere_and_has_a_banner_if_it_is_old_or_its_source_is_gone() {
    for (source, hours, row, has_banner) in [
        ("scanner", 0, "scanner catching up 7", false),
        ("scanner", 3, "scanner late 7 3h unknown 25%", true),
        ("gone", 0, "gone source missing 7", true),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let oldest = Timestamp(SystemClock.now().0 - hours * 3_600_000);
        let node = start_with_backlog(directory.path(), source, oldest).await;
        let metrics = get(&node, "/metrics").await;
        assert_has(&metrics, &format!("syncline_intake_requests{{source=\"{source}\"}} 7\n"));
        assert_has(&metrics, "syncline_intake_limit_bytes{source=\"scanner\"} 1048576\n");
        assert_has(&metrics, "syncline_intake_total{source=\"scanner\",outcome=\"refused\"}");
        assert_has(&run(&node, "source list", 0).await, row);
        assert_has(&run(&node, "source balance", 0).await, &format!("{source} 0 0 0 0 0 0 0 0 7"));
        assert_has(&get(&node, "/integrations").await, "<td class=\"num\">7</td>");
        let inbox = get(&node, "/exceptions").await;
        assert_eq!(inbox.contains("7 webhooks waiting"), has_banner, "{inbox}");
        assert_eq!(inbox.contains("all caught up"), !has_banner, "{inbox}");
        assert!(node.stop().await);
    }
}

#[tokio::test]
async fn a_month_cannot_be_signed_while_a_request_from_before_its_end_may_wait() {
    let directory = tempfile::tempdir().unwrap();
    // A request from the last second of June may be queued behind this one.
    let oldest = Timestamp::parse("2025-07-01T00:00:02Z").unwrap();
    let node = start_with_backlog(directory.path(), "gone", oldest).await;
    for (month, is_complete) in [("2025-05", true), ("2025-06", false), ("2025-08", false)] {
        let printed = run(&node, &format!("close --month {month}"), i32::from(!is_complete)).await;
        assert_eq!(printed.contains("all in step"), is_complete, "{printed}");
        let page = get(&node, &format!("/close?month={month}")).await;
        assert_eq!(page.contains("own totals add up"), is_complete, "{page}");
        assert_eq!(page.contains("/close/sign"), is_complete, "{page}");
        let digest = node.operate().close_checklist(Some(month.into())).await.unwrap().digest;
        let ask = SignOffRequest { month: month.into(), digest, note: "anyway".into() };
        let signed = node.operate().sign_off(&Principal::from("anna"), ask).await;
        assert_eq!(signed.is_ok(), is_complete, "{signed:?}");
        if let Err(why) = signed {
            assert_has(&why.to_string(), "messages from gone are still waiting");
        }
    }
    assert!(node.stop().await);
}

const SALE: &str = "
process: sale
version: 1
title: Sales
owner: {team: post, escalate: post-desk}
initial: new
fields: {}
messages:
  sale.placed: {is: event, starts: true}
  sale.paid: {is: event, out_of_turn: ignore}
effects: {}
states:
  new:
    on: {sale.placed: {to: open}}
  open:
    on: {sale.paid: {to: shipped}}
    after: {10s: {to: released}}
  shipped: {end: completed}
  released: {end: completed}
";

const SHOP: &str = "
source: shop
owner: {team: post, escalate: post-desk}
preset: standard-webhooks
secrets: [{id: current, ref: 'env:SCANNER_SECRET'}]
intake: 1 MiB
messages:
  placed: {send: [{event: sale.placed, to: {process: sale, key: body.key}, map: {}}]}
  paid: {send: [{event: sale.paid, to: {process: sale, key: body.key}, map: {}}]}
";

/// Returns a batch of one request, in the form in which it is stored.
fn build_batch(at: Timestamp, kind: &str, key: &str) -> IntakeBatch {
    let prefix = |part: &[u8]| [&u32::try_from(part.len()).unwrap().to_be_bytes(), part].concat();
    let body = format!(r#"{{"type":"{kind}","key":"{key}"}}"#);
    let parts = ["current", &body, "webhook-id", kind].map(|part| prefix(part.as_bytes()));
    let plain = prefix(&[&at.0.to_be_bytes()[..], &parts.concat()].concat());
    let length = u8::try_from(plain.len()).unwrap();
    IntakeBatch {
        requests: 1,
        oldest: at,
        payload: [&[1, length, 0, 0, 0, 0xf0, length - 15][..], &plain].concat().into(),
    }
}

#[tokio::test]
async fn a_deadline_is_judged_by_the_arrival_of_a_message_however_long_that_waits() {
    let directory = tempfile::tempdir().unwrap();
    let store = Redb::open(directory.path().join("journal.redb"), RedbOptions::default()).unwrap();
    let queue =
        IntakeQueue { home: EntityId::new("intake", "queues").unwrap().shard(), source: "shop".into() };
    let (mark, start) =
        (PushMark { node: "earlier".into(), run: 1, after: 0, number: 1 }, SystemClock.now().0 - 3_600_000);
    let placed = ["punctual", "late", "never"].map(|key| (0, "placed", key));
    // The repetitions leave the overdue timer time to fire.
    let between = std::iter::repeat_n((0, "placed", "punctual"), 20);
    for (second, kind, key) in
        placed.into_iter().chain(between).chain([(9, "paid", "punctual"), (11, "paid", "late")])
    {
        let batch = build_batch(Timestamp(start + second * 1_000), kind, key);
        store.push_batch(&queue, &mark, Some(&batch), u64::MAX).await.unwrap();
    }
    let files =
        [("processes/sale.yaml".into(), SALE.into()), ("sources/shop.yaml".into(), SHOP.into())].into();
    let node = build_node(directory.path(), &files).journal(Some(Arc::new(store))).start().await;
    for (key, end) in [("punctual", "shipped"), ("late", "released"), ("never", "released")] {
        let id = EntityId::new("sale", key).unwrap();
        let ended = async {
            loop {
                match node.operate().entity(&id).await {
                    Ok(sale) if sale.status != "open" => return sale.status,
                    _ => tokio::time::sleep(std::time::Duration::from_millis(20)).await,
                }
            }
        };
        assert_eq!(tokio::time::timeout(crate::support::PATIENCE, ended).await.unwrap(), end, "{key}");
    }
    assert!(node.stop().await);
}
