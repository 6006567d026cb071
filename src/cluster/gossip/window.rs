//! Replay protection: each datagram counts once, however often the network or an attacker delivers it.

use std::collections::BTreeMap;

use syncline_model::id::NodeId;

/// Number of datagrams to remember. One that is further behind the newest counts as a replay.
const WIDTH: u64 = 128;

/// A process of a sender. A restart has a greater boot number; the salt distinguishes two processes with the same one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SenderProcess {
    pub(super) boot: u64,
    pub(super) salt: u64,
}

/// The windows of all senders. Their number is bounded, because only holders of a key can add a name.
#[derive(Debug, Default)]
pub(super) struct ReplayWindows(BTreeMap<NodeId, ReplayWindow>);

/// The newest number of a process, and one bit for each of the [`WIDTH`] numbers up to it.
#[derive(Debug)]
struct ReplayWindow {
    process: SenderProcess,
    newest: u64,
    seen: u128,
}

impl ReplayWindows {
    /// Marks datagram `seq` of this process as received. Returns false if it was received before, is too old to tell, or belongs to
    /// a process that has been restarted since.
    pub(super) fn admit(&mut self, sender: &NodeId, process: SenderProcess, seq: u64) -> bool {
        match self.0.get_mut(sender) {
            Some(window) if window.process == process => window.admit(seq),
            Some(window) if window.process.boot >= process.boot => false,
            _ => {
                self.0.insert(sender.clone(), ReplayWindow { process, newest: seq, seen: 1 });
                true
            }
        }
    }
}

impl ReplayWindow {
    fn admit(&mut self, seq: u64) -> bool {
        if seq > self.newest {
            let ahead = seq - self.newest;
            self.seen = if ahead < WIDTH { self.seen << ahead | 1 } else { 1 };
            self.newest = seq;
            return true;
        }
        let behind = self.newest - seq;
        if behind >= WIDTH {
            return false;
        }
        let bit = 1 << behind;
        let is_new = self.seen & bit == 0;
        self.seen |= bit;
        is_new
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn node() -> NodeId {
        NodeId("n1".into())
    }

    proptest! {
        #[test]
        fn each_number_counts_once_in_whatever_order_it_comes(steps in prop::collection::vec(0..400_u64, 1..300)) {
            let (mut windows, mut seen) = (ReplayWindows::default(), BTreeSet::new());
            let process = SenderProcess { boot: 1, salt: 9 };
            for seq in steps {
                let newest = seen.last().copied().unwrap_or(seq);
                let expected = !seen.contains(&seq) && newest.saturating_sub(seq) < WIDTH;
                prop_assert_eq!(windows.admit(&node(), process, seq), expected);
                if expected { seen.insert(seq); }
            }
        }
    }

    #[test]
    fn a_restart_counts_anew_and_its_former_life_is_over() {
        let mut windows = ReplayWindows::default();
        let (first, second) = (SenderProcess { boot: 1, salt: 9 }, SenderProcess { boot: 2, salt: 4 });
        assert!(windows.admit(&node(), first, 500));
        assert!(windows.admit(&node(), second, 1));
        assert!(!windows.admit(&node(), first, 501));
        assert!(windows.admit(&node(), second, 2));
    }

    #[test]
    fn two_processes_cannot_share_a_boot_counter() {
        let mut windows = ReplayWindows::default();
        assert!(windows.admit(&node(), SenderProcess { boot: 1, salt: 9 }, 1));
        assert!(!windows.admit(&node(), SenderProcess { boot: 1, salt: 4 }, 1));
    }
}
