//! Decides whether a node's new requests of a source must queue behind its backlog. Reads no clock.
//!
//! They must while a batch of this node waits, and while the backlog *stands*: while a batch that one look at the store saw is still there
//! at the next. So a request never overtakes one that this node has acknowledged, nor one that another node acknowledged two looks ago.
//!
//! With steady traffic that rule alone would never end, because the latest request always waits. Once the drain has caught up, new
//! requests are therefore held back for a moment, in which the last batches leave.

use syncline_base::intake::IntakeDepth;

/// The number of looks for which requests queue before they are held back, or held back again.
const LOOKS_BEFORE_HOLD: u32 = 4;

/// The way that a new request takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Passage {
    /// It goes to its entities.
    Direct,
    /// It queues.
    Queued,
    /// It waits for one of the other two.
    Held,
}

/// A node's knowledge of the backlog of one source.
#[derive(Debug)]
pub(crate) struct BacklogGate {
    pub(crate) passage: Passage,
    /// True while requests are on their way into the store.
    is_writing: bool,
    /// The number of times that writing has begun.
    writes: u64,
    /// The position of this node's last batch.
    own_last: u64,
    /// The newest position at the last regular look.
    seen_last: u64,
    /// The regular looks since requests began to queue.
    looks: u32,
}

impl BacklogGate {
    /// Creates the gate of a node that starts. Whatever waits may stem from its former run.
    pub(crate) fn new(depth: &IntakeDepth) -> Self {
        let passage = if depth.first.is_some() { Passage::Queued } else { Passage::Direct };
        Self { passage, is_writing: false, writes: 0, own_last: depth.last, seen_last: depth.last, looks: 0 }
    }

    /// Notes that a request is to be stored. Returns true if no writer runs, so that one must be started.
    pub(crate) fn begin_writing(&mut self) -> bool {
        if self.passage == Passage::Direct {
            self.queue();
        }
        self.writes += 1;
        !std::mem::replace(&mut self.is_writing, true)
    }

    /// Notes that the writer has ended, with the position of its last batch if it has stored one.
    pub(crate) fn end_writing(&mut self, position: Option<u64>) {
        self.is_writing = false;
        self.own_last = position.unwrap_or(self.own_last);
    }

    /// Notes that a batch from the spool is stored at `position`.
    pub(crate) fn note_replayed(&mut self, position: u64) {
        if self.passage == Passage::Direct {
            self.queue();
        }
        (self.writes, self.own_last) = (self.writes + 1, position);
    }

    /// Returns the stamp to take before the store is read. It shows afterwards whether the reading has all batches of this node.
    pub(crate) fn stamp(&self) -> Option<u64> {
        (!self.is_writing).then_some(self.writes)
    }

    /// Takes in a regular look at the store.
    pub(crate) fn observe(&mut self, stamp: Option<u64>, depth: &IntakeDepth) {
        let is_standing = depth.has_up_to(std::mem::replace(&mut self.seen_last, depth.last));
        self.looks = self.looks.saturating_add(1);
        if is_standing {
            self.passage = Passage::Queued;
        } else if self.is_clear(stamp, depth) {
            self.passage = Passage::Direct;
        } else if self.passage == Passage::Queued && self.looks >= LOOKS_BEFORE_HOLD {
            self.passage = Passage::Held;
        }
    }

    /// Takes in one of the frequent looks that are made while requests are held back.
    pub(crate) fn observe_held(&mut self, stamp: Option<u64>, depth: &IntakeDepth) {
        if self.passage == Passage::Held && self.is_clear(stamp, depth) {
            self.passage = Passage::Direct;
        }
    }

    /// Lets requests queue again that were held back in vain.
    pub(crate) fn end_hold(&mut self) {
        if self.passage == Passage::Held {
            self.queue();
        }
    }

    /// Returns true if this reading may end the queueing.
    pub(crate) fn may_open(&self, stamp: Option<u64>, depth: &IntakeDepth) -> bool {
        self.passage != Passage::Direct && self.is_clear(stamp, depth)
    }

    fn queue(&mut self) {
        (self.passage, self.looks) = (Passage::Queued, 0);
    }

    fn is_clear(&self, stamp: Option<u64>, depth: &IntakeDepth) -> bool {
        stamp == Some(self.writes) && !depth.has_up_to(self.own_last)
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::time::Timestamp;

    use super::*;

    fn waiting(first: u64, last: u64) -> IntakeDepth {
        IntakeDepth {
            first: (first <= last).then_some((first, Timestamp(0))),
            last,
            ..IntakeDepth::default()
        }
    }

    fn write(gate: &mut BacklogGate, position: u64) {
        assert!(gate.begin_writing());
        gate.end_writing(Some(position));
    }

    fn look(gate: &mut BacklogGate, first: u64, last: u64) -> Passage {
        gate.observe(gate.stamp(), &waiting(first, last));
        gate.passage
    }

    #[test]
    fn a_node_that_starts_queues_behind_what_waits() {
        let mut gate = BacklogGate::new(&waiting(3, 4));
        assert_eq!(gate.passage, Passage::Queued);
        assert_eq!([look(&mut gate, 4, 4), look(&mut gate, 5, 4)], [Passage::Queued, Passage::Direct]);
    }

    #[test]
    fn the_backlog_of_another_node_counts_from_the_second_look() {
        let mut gate = BacklogGate::new(&waiting(1, 0));
        assert_eq!([look(&mut gate, 1, 2), look(&mut gate, 2, 2)], [Passage::Direct, Passage::Queued]);
    }

    #[test]
    fn a_look_that_began_before_a_write_opens_nothing() {
        let mut gate = BacklogGate::new(&waiting(1, 0));
        let stamp = gate.stamp();
        write(&mut gate, 1);
        gate.observe(stamp, &waiting(1, 0));
        assert_eq!(gate.passage, Passage::Queued);
    }

    #[test]
    fn steady_traffic_is_held_back_until_the_last_own_batch_has_left() {
        let mut gate = BacklogGate::new(&waiting(1, 0));
        let passages = [1, 2, 3, 4].map(|position| {
            write(&mut gate, position);
            look(&mut gate, position, position)
        });
        assert_eq!(passages, [Passage::Queued, Passage::Queued, Passage::Queued, Passage::Held]);
        gate.observe_held(gate.stamp(), &waiting(4, 5));
        assert_eq!(gate.passage, Passage::Held);
        gate.observe_held(gate.stamp(), &waiting(5, 5));
        assert_eq!(gate.passage, Passage::Direct);
    }
}
