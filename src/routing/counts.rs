//! The counts of this node's instances and its recent load, which other nodes ask for.
//!
//! Running instances are counted by scanning their states. That needs no writes, and is right after any restart or move of shards.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use syncline_actors::slo::{CountsByProcess, Slo};
use syncline_actors::time::Timestamp;

/// The last counts, and the time at which that round started.
#[derive(Debug, Clone, Default)]
pub struct BoardSnapshot {
    pub board: Arc<CountsByProcess>,
    pub as_of: Option<Timestamp>,
}

/// Number of samples of its load that a node keeps.
const SAMPLES_MAX: usize = 161;

/// A node's work since its process started.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct LoadSample {
    pub at: Timestamp,
    /// Messages from other systems.
    pub arrived: u64,
    /// Number of them that were processed.
    pub processed: u64,
    /// Webhooks that wait in the intake of the whole cluster; none if the store did not answer.
    pub backlog: Option<u64>,
    pub cpu_ms: u64,
    pub memory_bytes: Option<u64>,
}

/// The service level objectives, the last counts, and the last samples of the load.
#[derive(Debug, Default)]
pub struct BoardCounts {
    slos: Vec<Slo>,
    counted: Mutex<BoardSnapshot>,
    samples: Mutex<VecDeque<LoadSample>>,
}

impl BoardCounts {
    /// Creates empty counts for these objectives.
    pub fn new(slos: Vec<Slo>) -> Self {
        Self { slos, ..Self::default() }
    }

    /// Returns the objectives, by name.
    pub fn slos(&self) -> &[Slo] {
        &self.slos
    }

    pub fn read(&self) -> BoardSnapshot {
        self.counted.lock().clone()
    }

    /// Returns the samples of the load, the oldest first.
    pub fn list_samples(&self) -> Vec<LoadSample> {
        self.samples.lock().iter().copied().collect()
    }

    /// Adds a sample, and drops the oldest if there are too many.
    pub fn add_sample(&self, sample: LoadSample) {
        let mut samples = self.samples.lock();
        if samples.len() == SAMPLES_MAX {
            samples.pop_front();
        }
        samples.push_back(sample);
    }

    pub fn write(&self, board: CountsByProcess, as_of: Timestamp) {
        let counted = BoardSnapshot { board: Arc::new(board), as_of: Some(as_of) };
        *self.counted.lock() = counted;
    }
}
