//! Tracks how recent a node's knowledge of a shared queue is. Reads no clock.
//!
//! The gate stays as it is while looks fail or the node is frozen. An open gate therefore counts only with recent knowledge.

use std::time::Duration;

use syncline_base::intake::IntakeDepth;
use tokio::time::Instant;

/// Requests at different nodes keep their order if this much time lies between them.
const ORDERED_AFTER: Duration = Duration::from_secs(1);

/// What the looks at one queue have shown.
#[derive(Debug, Default)]
pub(crate) struct QueueSight {
    /// All batches that were acknowledged before this time have left.
    drained_until: Option<Instant>,
    /// The time at which the last look began, and the newest position that it saw.
    last_look: Option<(Instant, u64)>,
}

impl QueueSight {
    /// Takes in a look, with the time at which it `began`.
    pub(crate) fn observe(&mut self, began: Instant, depth: &IntakeDepth) {
        let this = (began, depth.last);
        for (time, position) in self.last_look.replace(this).into_iter().chain([this]) {
            if !depth.has_up_to(position) {
                self.drained_until = self.drained_until.max(Some(time));
            }
        }
    }

    /// Returns true if nothing waits that must go before a request that `arrived` then.
    pub(crate) fn is_clear_for(&self, arrived: Instant) -> bool {
        self.drained_until.is_some_and(|until| arrived < until + ORDERED_AFTER)
    }
}
