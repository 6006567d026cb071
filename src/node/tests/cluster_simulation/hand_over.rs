//! A node stops while the store is slow or fails for a moment. It must hand over all its shards, and leave no lease behind.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use syncline_actors::id::ShardId;
use tokio::time::{Instant, sleep};

use super::chance::TraceLevel;
use super::ground::Simulation;
use super::net::Trouble;
use super::node::{Running, name};
use super::parts::DRAIN;
use super::rolling::start_all;

/// The time of a call to a slow store. It is below the time limit for an answer of Redis.
const ROUND_TRIP: Duration = Duration::from_millis(800);

/// Starts a quiet cluster, and waits until its shards are at rest.
async fn start_cluster() -> (Arc<Simulation>, Vec<Arc<Running>>) {
    let ground = Simulation::new(0, None, TraceLevel::Tail);
    ground.be_quiet();
    ground.repair();
    let nodes = start_all(&ground, 1).await;
    sleep(Duration::from_secs(10)).await;
    assert!(nodes[0].host().list_grants().len() > 48, "it has several rounds of shards to move");
    (ground, nodes)
}

/// Stops the first node, and checks that no lease has its name, and that the others then serve every shard.
async fn assert_clean_stop(ground: &Simulation, nodes: &[Arc<Running>]) {
    assert!(nodes[0].drain().await, "it stops in time");
    let kept = ShardId::all().filter(|shard| ground.group().holding(*shard).node == Some(name(0)));
    assert_eq!(kept.collect::<Vec<_>>(), [], "leases that stay");
    sleep(Duration::from_secs(5)).await;
    assert_eq!(list_unserved(nodes), []);
    assert_eq!(ground.violation(), None);
    ground.forget_nodes();
}

fn list_unserved(nodes: &[Arc<Running>]) -> Vec<ShardId> {
    ShardId::all().filter(|shard| nodes.iter().all(|node| node.host().epoch(*shard).is_none())).collect()
}

/// Fails if any shard is without a node for longer than `limit`. Never returns.
async fn forbid_gaps(nodes: &[Arc<Running>], limit: Duration) {
    let mut gaps = std::collections::BTreeMap::new();
    loop {
        let unserved = list_unserved(nodes);
        gaps.retain(|shard, _| unserved.contains(shard));
        for shard in unserved {
            let gap = gaps.entry(shard).or_insert_with(Instant::now).elapsed();
            assert!(gap <= limit, "shard {shard} has had no node for {gap:?}");
        }
        sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_store_puts_no_lease_in_doubt() {
    let (ground, nodes) = start_cluster().await;
    ground.net.begin(Trouble::StoreSlow(ROUND_TRIP / 2));
    let _ = tokio::time::timeout(Duration::from_secs(6), forbid_gaps(&nodes, Duration::ZERO)).await;
    assert_clean_stop(&ground, &nodes).await;
}

#[tokio::test(start_paused = true)]
async fn a_shard_that_moves_waits_only_for_its_release_and_its_claim() {
    let (ground, nodes) = start_cluster().await;
    ground.net.begin(Trouble::StoreSlow(ROUND_TRIP / 2));
    tokio::select! {
        biased;
        is_drained = nodes[0].cluster().drain(DRAIN) => assert!(is_drained),
        () = forbid_gaps(&nodes, 2 * ROUND_TRIP + Duration::from_millis(100)) => {}
    }
    assert_clean_stop(&ground, &nodes).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_runs_out_of_time_moves_the_rest_of_its_shards_at_once() {
    let (ground, nodes) = start_cluster().await;
    ground.net.begin(Trouble::StoreSlow(ROUND_TRIP / 2));
    // Enough for three rounds of 16 shards.
    assert!(nodes[0].cluster().drain(6 * ROUND_TRIP).await, "{:?}", nodes[0].host().list_grants());
    assert_eq!(list_unserved(&nodes[1..]), []);
    assert_clean_stop(&ground, &nodes).await;
}

#[tokio::test(start_paused = true)]
async fn a_release_that_fails_is_repeated() {
    let (ground, nodes) = start_cluster().await;
    let refusal = ground.net.begin(Trouble::StoreRefuses);
    let repair = async {
        sleep(Duration::from_millis(300)).await;
        ground.net.end(refusal);
    };
    tokio::join!(assert_clean_stop(&ground, &nodes), repair);
}

#[tokio::test(start_paused = true)]
async fn a_hand_over_that_the_stop_cuts_off_leaves_no_lease() {
    let (ground, nodes) = start_cluster().await;
    let host = nodes[0].host();
    assert_eq!(host.hand_over(host.list_grants()[0].shard, DRAIN).now_or_never(), None);
    nodes[0].cluster().leave(DRAIN).await;
    assert!(host.drain(DRAIN).await);
    let kept = ShardId::all().filter(|shard| ground.group().holding(*shard).node == Some(name(0)));
    assert_eq!(kept.collect::<Vec<_>>(), [], "leases that stay");
    ground.forget_nodes();
}
