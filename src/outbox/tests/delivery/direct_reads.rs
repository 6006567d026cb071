//! Reads for waiting callers: they share a connector's limits with its effects, and cannot harm those.

use std::time::Duration;

use futures::future::join_all;
use syncline_model::class::Latency;
use syncline_model::value::Value;
use syncline_outbox::{DirectReadError, Dispatcher};
use tokio::time::sleep;

use super::world::{World, answer, answer_with, ms};

fn write_connector(limits: &str) -> String {
    format!(
        r"
connector: books
owner: {{team: finance}}
base_url: http://127.0.0.1:7700/
auth: {{scheme: none}}
limits: {{{limits}}}
breaker: {{failures: 2, open_for: 1m}}
operations:
  put: {{method: PUT, path: /contacts, idempotency: natural}}
  get: {{method: GET, path: /contacts}}
"
    )
}

async fn read(node: &Dispatcher) -> Result<Value, DirectReadError> {
    node.read("books", "get", &Value::Null).await
}

/// Makes `count` reads at once, and returns how many have a result.
async fn count_results(node: &Dispatcher, count: usize) -> usize {
    join_all((0..count).map(|_| read(node))).await.into_iter().flatten().count()
}

#[tokio::test(start_paused = true)]
async fn reads_wait_for_urgent_effects_and_alternate_with_others_at_the_common_rate() {
    let world = World::running(&[&write_connector("rate: 10/s, burst: 1")]).await;
    for (n, latency) in [[Latency::Realtime; 3], [Latency::Batch; 3]].concat().into_iter().enumerate() {
        world.emit_as(&format!("C-{n}"), &[("books", "put")], latency).await;
    }
    assert_eq!(count_results(world.delivery(), 4).await, 4);
    assert_eq!(world.vendor.operations().join(" "), "put put put get put get put get put get");
    assert!(world.vendor.calls().windows(2).all(|pair| pair[1].at - pair[0].at >= 99));
}

#[tokio::test(start_paused = true)]
async fn reads_leave_the_reserves_to_urgent_effects_and_are_not_made_for_callers_who_left() {
    let world = World::running(&[&write_connector("concurrency: 4, daily: {calls: 10, reserve: 2}")]).await;
    world.vendor.behave(|_| (ms(1_500), answer(200, "{}")));
    assert_eq!(count_results(world.delivery(), 20).await, 6);
    sleep(ms(10_000)).await;
    assert_eq!((world.vendor.calls().len(), world.vendor.in_flight_max("books")), (6, 3));
    assert_eq!(count_results(world.delivery(), 20).await, 2);
    world.emit("C-1", &[("books", "put")]).await;
    world.outcome().await;
    assert!(world.now() < 60_000);
}

#[tokio::test(start_paused = true)]
async fn the_reads_of_all_nodes_share_one_rate() {
    let world = World::new(&[&write_connector("rate: 5/h, burst: 5")]);
    let nodes = world.start_nodes(3).await;
    let results: usize = join_all(nodes.iter().map(|node| count_results(node, 10))).await.into_iter().sum();
    assert_eq!((results, world.vendor.calls().len()), (5, 5));
}

#[tokio::test(start_paused = true)]
async fn failed_reads_leave_the_breaker_closed_but_a_request_for_a_pause_is_kept() {
    let world = World::running(&[&write_connector("concurrency: 4")]).await;
    world.vendor.behave(|_| (ms(1), answer(500, "{}")));
    for _ in 0..5 {
        assert!(matches!(read(world.delivery()).await, Err(DirectReadError::Unavailable(_))));
    }
    world.vendor.behave(|_| (ms(1), answer_with(429, &[("retry-after", "30")], "{}")));
    assert_eq!(read(world.delivery()).await, Err(DirectReadError::NoTurn(Duration::from_secs(30))));
    world.emit("C-1", &[("books", "put")]).await;
    world.vendor.wait_for_calls(7).await;
    assert!((30_000..40_000).contains(&world.vendor.calls()[6].at));
}

#[tokio::test(start_paused = true)]
async fn neither_a_write_nor_a_paused_connector_is_called() {
    let world = World::running(&[&write_connector("concurrency: 4")]).await;
    assert!(world.delivery().read("books", "put", &Value::Null).await.is_err());
    world.delivery().pause("books");
    assert!(matches!(read(world.delivery()).await, Err(DirectReadError::NoTurn(_))));
    assert!(world.vendor.calls().is_empty());
}
