//! A fault that lasts longer than those of the seeds, alone in a quiet cluster.

use std::time::Duration;

use syncline_actors::id::{SHARDS, ShardId};

use super::chance::TraceLevel;
use super::ground::Simulation;
use super::net::Trouble;
use super::node::Running;
use super::world::keep;

/// Returns the number of shards that each node serves.
fn count_shares(ground: &Simulation) -> Vec<usize> {
    let count = |node: &Running| ShardId::all().filter(|shard| node.host().epoch(*shard).is_some()).count();
    ground.nodes().iter().map(|node| count(node)).collect()
}

async fn assert_even_shares_soon(ground: &Simulation) {
    tokio::time::sleep(Duration::from_secs(30)).await;
    let (shares, all) = (count_shares(ground), usize::from(SHARDS));
    assert_eq!(shares.iter().sum::<usize>(), all, "{shares:?}");
    assert!(shares.iter().all(|share| share.abs_diff(all / ground.temper.nodes) <= 1), "{shares:?}");
}

#[tokio::test(start_paused = true)]
#[ignore = "full: long"]
async fn others_serve_all_shards_for_as_long_as_a_node_is_cut_from_the_store() {
    let ground = Simulation::new(0, None, TraceLevel::Tail);
    ground.be_quiet();
    ground.repair();
    for index in 0..ground.temper.nodes {
        tokio::spawn(keep(ground.clone(), index));
    }
    assert_even_shares_soon(&ground).await;

    let cut = ground.net.begin(Trouble::Store(1));
    tokio::time::sleep(Duration::from_secs(15)).await;
    for second in 15..60 {
        let shares = count_shares(&ground);
        let served: usize = shares.iter().sum();
        assert_eq!((served, shares[1]), (usize::from(SHARDS), 0), "after {second} s: {shares:?}");
        tokio::time::sleep(Duration::from_secs(1)).await;
    }

    ground.net.end(cut);
    assert_even_shares_soon(&ground).await;
    assert_eq!(ground.violation(), None);
    ground.forget_nodes();
}
