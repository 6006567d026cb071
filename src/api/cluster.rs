//! The nodes of a cluster, their shards, and admins' overrides.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The nodes that share the store, and their shards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClusterInfo {
    /// The node that answers.
    pub node: String,
    /// The reason why it accepts no messages; none if it does.
    pub not_ready: Option<String>,
    /// Nodes that are up, as seen by the node that answers; empty if the nodes do not communicate with each other.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<MemberInfo>,
    /// Nodes that have crashed or cannot be reached. One that stopped in order is not listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub down: Vec<String>,
    /// The settings in which other nodes differ from the one that answers, although they must not.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mismatches: Vec<String>,
    /// The nodes that hold shards.
    pub holders: Vec<HolderInfo>,
    /// Number of shards that no node holds.
    pub free: u64,
    /// Number of shards for which the store does not answer. Their holders are not listed, and they do not count as free.
    #[serde(default)]
    pub unknown: u64,
    /// Shards that accept no messages, because acknowledged data was lost.
    pub suspect: Vec<SuspectShard>,
    /// Number of shards that no node may hold now, by reason, e.g. that no node of their region is up.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unplaced: BTreeMap<String, u64>,
    /// Shards that are moving away from the node that answers.
    #[serde(default)]
    pub moving: u64,
    /// The active overrides.
    #[serde(rename = "orders", default, skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<ActiveOverride>,
    /// The nodes that have webhooks on their own disks, because the store was away.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spools: Vec<SpoolInfo>,
}

/// The spools of a node that has webhooks on its disk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SpoolInfo {
    /// The name of the node.
    pub node: String,
    /// The number of webhooks that are not processed yet. The others are only kept against a failover of the store.
    pub requests: u64,
    /// The arrival of the oldest of those; none if all are processed.
    pub oldest: Option<String>,
    /// True if the node went down with them.
    pub is_gone: bool,
}

/// A node that is up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MemberInfo {
    /// Its name.
    pub node: String,
    /// The number of its start: grows with each restart.
    pub boot: u64,
    /// The address of its API.
    pub http: String,
    /// Its address for other nodes.
    pub address: String,
    /// Its share of the shards, relative to other nodes.
    pub weight: u16,
    /// Its legal region, for data residency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Its availability zone: nodes in the same one can fail together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// True if it hands over its shards and takes none.
    pub draining: bool,
}

/// A node for Prometheus to scrape, in the format of its HTTP service discovery.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScrapeTarget {
    /// The address of its API, as the only element.
    pub targets: Vec<String>,
    /// Its name, as `__meta_syncline_node`.
    pub labels: BTreeMap<String, String>,
}

/// A node that holds shards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HolderInfo {
    /// Its name.
    pub node: String,
    /// The number of its start: grows with each restart.
    pub boot: u64,
    /// Number of shards.
    pub shards: u64,
    /// The numbers of the shards, e.g. `0-4,9,200-255`.
    #[serde(default)]
    pub which: String,
    /// Milliseconds until its first lease expires; none if its leases never expire.
    pub lease_ms: Option<u64>,
}

/// A shard that accepts no messages, because acknowledged data was lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SuspectShard {
    /// The shard.
    pub shard: u16,
    /// The missing data.
    pub why: String,
}

/// An admin's override for the cluster: the body of `POST /v1/cluster/orders`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "order", rename_all = "snake_case", deny_unknown_fields)]
pub enum OverrideRequest {
    /// Moves all shards away from a node. It gets none until it is restarted, or until `Undrain`.
    Drain {
        /// The node.
        node: String,
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Lets a drained node hold shards again.
    Undrain {
        /// The node.
        node: String,
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Stops listing a node that is down and will not come back.
    Forget {
        /// The node.
        node: String,
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Moves a shard to a node and keeps it there as long as the node may hold it.
    Move {
        /// The shard.
        shard: u16,
        /// The node.
        node: String,
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Undoes `Move`: any node may hold the shard again.
    Unpin {
        /// The shard.
        shard: u16,
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Stops rebalancing. Shards without a node are still taken over, and draining nodes still hand over theirs.
    Pause {
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
    /// Resumes rebalancing.
    Resume {
        /// The reason.
        #[schemars(pattern(crate::patterns::NOT_BLANK))]
        reason: String,
    },
}

impl OverrideRequest {
    /// Returns the reason for the override.
    pub fn reason(&self) -> &str {
        match self {
            Self::Drain { reason, .. }
            | Self::Undrain { reason, .. }
            | Self::Forget { reason, .. }
            | Self::Move { reason, .. }
            | Self::Unpin { reason, .. }
            | Self::Pause { reason }
            | Self::Resume { reason } => reason,
        }
    }
}

/// An override in force.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ActiveOverride {
    /// A description, e.g. `shard 7 stays on b`.
    pub order: String,
    /// The admin who gave it.
    pub by: String,
    /// The reason.
    pub reason: String,
    /// The time at which it was set.
    pub at: String,
}

/// Accepts the data loss of a suspect shard: the body of `POST /v1/cluster/accept`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptLossRequest {
    /// The shard.
    pub shard: u16,
    /// The reason; written to the log.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
}
