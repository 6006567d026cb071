//! The counts of this node's instances, which other nodes ask for.
//!
//! Running instances are counted by scanning their states. That needs no writes, and is right after any restart or move of shards.

use std::sync::Arc;

use parking_lot::Mutex;
use syncline_actors::slo::{CountsByProcess, Slo};
use syncline_actors::time::Timestamp;

/// The last counts, and the time at which that round started.
#[derive(Debug, Clone, Default)]
pub struct BoardSnapshot {
    pub board: Arc<CountsByProcess>,
    pub as_of: Option<Timestamp>,
}

/// The service level objectives, and the last counts.
#[derive(Debug, Default)]
pub struct BoardCounts {
    slos: Vec<Slo>,
    counted: Mutex<BoardSnapshot>,
}

impl BoardCounts {
    /// Creates empty counts for these objectives.
    pub fn new(slos: Vec<Slo>) -> Self {
        Self { slos, counted: Mutex::default() }
    }

    /// Returns the objectives, by name.
    pub fn slos(&self) -> &[Slo] {
        &self.slos
    }

    pub fn read(&self) -> BoardSnapshot {
        self.counted.lock().clone()
    }

    pub fn write(&self, board: CountsByProcess, as_of: Timestamp) {
        let counted = BoardSnapshot { board: Arc::new(board), as_of: Some(as_of) };
        *self.counted.lock() = counted;
    }
}
