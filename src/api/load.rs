//! The recent load of the nodes and of their store.

use std::collections::BTreeMap;

use super::BacklogInfo;

/// The load of all nodes that have answered.
#[derive(Debug, Clone, Default)]
pub struct ClusterLoad {
    /// The latest load of each node, by its name.
    pub nodes: BTreeMap<String, NodeLoad>,
    /// The load of all nodes together, the oldest first.
    pub history: Vec<LoadPoint>,
    /// The webhooks that wait in the intake now.
    pub backlogs: Vec<BacklogInfo>,
    /// The bytes that the fullest server of Redis uses; none for the embedded store.
    pub memory_bytes: Option<u64>,
    /// The committed bytes from which it refuses new work, if it has a limit.
    pub memory_bytes_max: Option<u64>,
    /// Redis on each of the last days, the oldest first.
    pub memory_days: Vec<MemoryDay>,
    /// The records of each process that the caller sees, the most first.
    pub kinds: Vec<KindCount>,
}

/// The load of a node between its last two samples.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct NodeLoad {
    /// Messages from other systems that it has processed.
    pub per_second: f64,
    /// Its CPU time, in cores.
    pub cores: f64,
    /// Its resident memory, if the system reports that.
    pub memory_bytes: Option<u64>,
}

/// The load of all nodes at one time.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct LoadPoint {
    /// The time, in milliseconds since 1970.
    pub at_ms: i64,
    /// Messages from other systems.
    pub arrived_per_second: f64,
    /// Messages that were processed.
    pub processed_per_second: f64,
    /// Webhooks that waited in the intake; none if the store did not answer.
    pub backlog: Option<u64>,
}

/// The highest hourly readings of Redis on one day.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemoryDay {
    /// The day in UTC.
    pub day: String,
    /// The bytes of its fullest server.
    pub bytes: u64,
    /// The records that did not rest in the archive.
    pub records: u64,
}

/// The records of one process.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KindCount {
    /// The name of the process.
    pub process: String,
    /// Its display name.
    pub title: String,
    /// All its records.
    pub records: u64,
    /// Number of them that rest in the archive; none if the store does not count those.
    pub resting: Option<u64>,
}
