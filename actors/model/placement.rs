//! Shard placement: which node should own which shard. Every node with the same information computes the same answer, without coordination.
//!
//! It has three parts. **Preference**: each shard ranks the nodes by weighted rendezvous hashing (Thaler and Ravishankar, 1998; weights by
//! the logarithmic method of Schindelhauer and Schomaker, 2005), in integers, so that all machines and versions agree: [`owner`] and
//! [`rank_nodes`]. **Number**: 256 shards hashed over three nodes are often 10 % off an even split, so the number of shards per node does not
//! depend on the hash, but is allotted by weight like seats in a parliament: [`SpreadInput`]. Nodes keep the shards they hold; only shards above
//! a node's number move, to the node that the hash prefers. So a leaving node moves only its own shards, and a joining one only receives.
//! **Time**: [`Planner`] waits until the membership is stable, moves few shards at a time, and warms up new nodes.
//!
//! Placement decides which node *should* own a shard. Which one *may* write is decided only by the store's epoch, so outdated information
//! here can cost a move but never a message.

mod hash;
pub mod lease;

pub mod planner;
pub mod region;
pub mod spread;

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use planner::Planner;
pub use region::Regions;
pub use spread::SpreadInput;

use crate::id::{NodeId, ShardId};
use hash::Bid;

/// A region in which data must stay, as named by the integration, e.g. `eu`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Region(pub Arc<str>);

impl fmt::Display for Region {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A node's failure domain within its region, e.g. `eu-1a`. Only a label for operators: a shard has one owner, so there is nothing to
/// spread over zones.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Zone(pub Arc<str>);

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A node that can own shards, as it describes itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidate {
    /// Its name.
    pub node: NodeId,
    /// Its share relative to other nodes; 0 means none.
    pub weight: u16,
    /// Its region. A node without one cannot own shards bound to a region.
    pub region: Option<Region>,
    /// Its failure domain.
    pub zone: Option<Zone>,
    /// True if it is about to stop: it hands over its shards and receives none.
    pub draining: bool,
}

impl Candidate {
    /// Creates a node without labels.
    pub fn new(node: &str, weight: u16) -> Self {
        Self { node: NodeId(node.into()), weight, region: None, zone: None, draining: false }
    }

    /// Sets the region.
    #[must_use]
    pub fn in_region(self, region: &str) -> Self {
        Self { region: Some(Region(region.into())), ..self }
    }

    /// Returns true if the node can receive shards.
    pub fn accepts_shards(&self) -> bool {
        self.weight > 0 && !self.draining
    }
}

/// The reason why a shard has no owner. Nothing was placed; reject messages for the shard with a time to retry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The shard is bound to a region in which no node can receive it now. It is never placed elsewhere.
    #[error("no node of region `{0}` is up and takes shards; start one there, or wait for it")]
    NoNodeOf(Region),
    /// No node can receive shards.
    #[error("no node takes shards; start one with a weight above 0 that is not draining")]
    NoNode,
    /// The entity is bound to a region that the cluster does not serve.
    #[error(
        "region `{0}` is not served here; list it in `cluster.regions` and start a node with `cluster.region` of that name"
    )]
    UnknownRegion(Region),
}

/// Returns the node that `shard` prefers among those that can receive shards: the one with the lowest `-log2(u) / weight`, where `u` is a
/// hash of both. Independent of the order of `nodes`. O(nodes).
///
/// Ignores regions ([`Regions::list_eligible`]) and current owners ([`SpreadInput`]).
pub fn owner(shard: ShardId, nodes: &[Candidate]) -> Option<&NodeId> {
    let taking = nodes.iter().filter(|node| node.accepts_shards());
    taking.min_by_key(|node| Bid::of(shard, node)).map(|node| &node.node)
}

/// Returns the nodes that can receive shards, in the order in which `shard` prefers them. The relative order of two nodes does not depend
/// on the other ones.
pub fn rank_nodes(shard: ShardId, nodes: &[Candidate]) -> Vec<&NodeId> {
    let mut taking: Vec<_> = nodes.iter().filter(|node| node.accepts_shards()).collect();
    taking.sort_by_cached_key(|node| Bid::of(shard, node));
    taking.into_iter().map(|node| &node.node).collect()
}

#[cfg(test)]
mod tests;
