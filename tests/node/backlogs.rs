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
        assert_eq!(page.contains("All totals add up"), is_complete, "{page}");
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
