//! Acquires the node's shards. Either it has all of them, or it is part of a cluster, or it shares a store with nodes with which it
//! does not communicate. Of the latter, one is active and holds all shards, and the others are on standby.
//!
//! The node that holds the first shard is the active one. It claims all other shards as they become free; a node without the first shard
//! gives up any others. So two nodes that start at the same time never split the shards.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::ShardId;
use syncline_actors::placement::Regions;
use syncline_base::deliver::DeliverError;
use syncline_host::Host;
use tokio::sync::watch;

use super::{ClusterMembership, Router};

/// Time between two tries to claim shards.
const EVERY: Duration = Duration::from_millis(250);

/// The shard whose holder is the active node.
const FIRST: ShardId = ShardId(0);

/// The way in which a node acquires its shards.
#[derive(Debug)]
pub enum ShardAcquisition {
    /// No other node has the store.
    All,
    /// It is active or on standby.
    Standby,
    /// The shards are distributed among the nodes of a cluster.
    Cluster(Arc<ClusterMembership>),
}

impl ShardAcquisition {
    /// Returns the router to the entities.
    pub fn router(&self, host: &Host, regions: Arc<Regions>) -> Router {
        self.cluster().map_or_else(|| Router::alone(host.clone(), regions), |cluster| cluster.router())
    }

    pub fn cluster(&self) -> Option<&Arc<ClusterMembership>> {
        if let Self::Cluster(cluster) = self { Some(cluster) } else { None }
    }

    /// Leaves the cluster.
    pub async fn leave(self, within: Duration) {
        if let Self::Cluster(cluster) = self {
            cluster.leave(within).await;
        }
    }

    /// Stops at once, like a crash.
    pub async fn crash(self) {
        if let Self::Cluster(cluster) = self {
            cluster.crash().await;
        }
    }
}

/// Runs as the active node or on standby, until `stop`. Calls `gained` after shards were acquired, so that the work waiting there starts.
pub async fn run_active_or_standby(
    host: Host,
    drain_for: Duration,
    gained: Arc<dyn Fn() + Send + Sync>,
    mut stop: watch::Receiver<bool>,
) {
    let mut waiting = false;
    loop {
        match claim_all_or_none(&host, drain_for).await {
            Ok(0) => {}
            Ok(taken) => {
                tracing::info!(shards = taken, "took shards");
                gained();
            }
            Err(error) => tracing::warn!(%error, "cannot claim shards"),
        }
        let waits = host.list_grants().is_empty();
        if waits && !waiting {
            tracing::info!("another node is active; this one is on standby");
        }
        waiting = waits;
        tokio::select! {
            () = tokio::time::sleep(EVERY) => {}
            _ = stop.wait_for(|stop| *stop) => return,
        }
    }
}

/// Claims or gives up shards. Returns the number of shards acquired.
async fn claim_all_or_none(host: &Host, drain_for: Duration) -> Result<usize, DeliverError> {
    let holds_first = || host.list_grants().iter().any(|grant| grant.shard == FIRST);
    let first = host.claim(&[FIRST]).await?.len();
    if holds_first() {
        let rest: Vec<ShardId> = ShardId::all().skip(1).collect();
        return Ok(first + host.claim(&rest).await?.len());
    }
    let held = host.list_grants();
    futures::future::join_all(held.iter().map(|grant| host.hand_over(grant.shard, drain_for))).await;
    Ok(0)
}
