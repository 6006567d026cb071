//! The things that the intake needs from its node, and the shards to which queues belong.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_base::deliver::DeliverError;
use syncline_base::intake::IntakeStore;
use syncline_model::id::{EntityId, ShardId};
use syncline_model::time::Timestamp;

/// The dependencies of the intake.
#[derive(Debug, Clone)]
pub struct IntakeDeps {
    /// The store.
    pub store: Arc<dyn IntakeStore>,
    /// True if other nodes use the store too. Only such a store can lose its last writes, in a failover.
    pub is_shared: bool,
    /// The node.
    pub site: Arc<dyn IntakeSite>,
    /// The name of the node.
    pub node: Arc<str>,
    /// A number that differs for each start of the node.
    pub run: u64,
    /// The regions that the cluster serves.
    pub regions: Vec<Arc<str>>,
}

/// The node in which an intake runs.
#[async_trait]
pub trait IntakeSite: fmt::Debug + Send + Sync + 'static {
    /// Returns true if this node holds the shard.
    fn holds(&self, shard: ShardId) -> bool;
    /// Returns the bytes that all intakes may still take, so that the store keeps room for draining them.
    fn measure_room(&self) -> u64;
    /// Returns true while the store takes no new work.
    fn is_store_full(&self) -> bool {
        false
    }
    /// Tells people durably that acknowledged requests are lost. Reports with the same key count once.
    async fn report_loss(&self, key: &str, problem: &str) -> Result<(), DeliverError>;
    /// Returns the folder for the spools, if the node has a disk.
    fn find_spool_folder(&self) -> Option<PathBuf> {
        None
    }
    /// Returns the arrival of the oldest unprocessed request in the spools of all nodes, as far as they have told of it.
    fn find_oldest_spooled(&self) -> Option<Timestamp> {
        None
    }
}

/// Turns stored requests into messages.
#[async_trait]
pub trait IntakeReader: Send + Sync + 'static {
    /// Returns the steps for a request, the same each time. Stores nothing.
    ///
    /// # Errors
    /// The reason why this node cannot read the request. It stays in the queue, and so do all after it.
    async fn plan(
        self: Arc<Self>,
        source: &Arc<str>,
        request: Bytes,
    ) -> Result<Vec<Box<dyn IntakeStep>>, String>;
}

/// A part of a request that is delivered on its own.
#[async_trait]
pub trait IntakeStep: Send + Sync {
    /// Returns the entity that it goes to; `None` if it may reach any. Such a step runs alone, after all earlier ones.
    fn entity(&self) -> Option<&EntityId>;
    /// Makes the step durable. It may be repeated, and is after any error.
    async fn deliver(&self) -> Result<(), DeliverError>;
}

/// Returns the shard whose holder drains the queue of a source.
pub fn find_drain_shard(region: Option<&str>, source: &str) -> ShardId {
    let key = region.map_or_else(|| source.to_owned(), |region| format!("@{region}:{source}"));
    EntityId::new("intake", &key).map_or(ShardId(0), |id| id.shard())
}

/// Returns the shard with whose data the queues of a region are stored.
pub(crate) fn find_home(region: Option<&str>) -> ShardId {
    find_drain_shard(region, "queues")
}

/// Returns the shards that may have queues in a cluster with these regions.
pub fn list_homes(regions: &[Arc<str>]) -> Vec<ShardId> {
    let mut homes: Vec<_> =
        regions.iter().map(|region| find_home(Some(region))).chain([find_home(None)]).collect();
    homes.sort();
    homes.dedup();
    homes
}
