//! Leases: which node may take a shard, under which epoch, and how long it may rely on it.
//!
//! The epoch is the fencing token that makes a split brain harmless.
//! It decides who may write; the lease only decides who should try (Kleppmann, "How to do distributed locking", 2016: a lock that
//! expires needs a token that the resource checks). A store keeps one [`Lease`] for each shard and provides the time. For Redis,
//! `leases.lua` implements the same rules, and a test compares the two.

use std::time::Duration;

use crate::id::{Epoch, NodeId};
use crate::time::Timestamp;

/// The lease of one shard, as kept by a store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lease {
    /// The latest epoch; each is larger than all before.
    pub epoch: Epoch,
    /// The current holder; `None` if the shard was released or never taken.
    pub holder: Option<Holder>,
}

/// The holder of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The node.
    pub node: NodeId,
    /// The start of the node that took it: each restart has a larger number.
    pub boot: u64,
    /// Expiry by the store's clock. From then on any node may take the shard.
    pub until: Timestamp,
}

impl Lease {
    /// Takes the shard for `node` during `ttl`. Succeeds if nobody holds it, the lease has expired, or the holder is this or an earlier
    /// start of the same node. The new epoch is larger than the last one and than `heard`, the largest epoch known to exist: a store that
    /// lost its latest writes may not know it.
    ///
    /// # Errors
    /// The current holder. Nothing has changed.
    pub fn take(
        &mut self,
        (node, boot): (&NodeId, u64),
        now: Timestamp,
        ttl: Duration,
        heard: Epoch,
    ) -> Result<Epoch, Holder> {
        if let Some(holder) = &self.holder
            && holder.until > now
            && !(holder.node == *node && boot >= holder.boot)
        {
            return Err(holder.clone());
        }
        self.epoch = Epoch(self.epoch.max(heard).0 + 1);
        self.holder = Some(Holder { node: node.clone(), boot, until: now.plus(ttl) });
        Ok(self.epoch)
    }

    /// Extends the lease held under `epoch` to `ttl` from now, even after its expiry if no other node has taken the shard.
    ///
    /// # Errors
    /// The current epoch: the caller has lost the shard.
    pub fn renew(&mut self, epoch: Epoch, now: Timestamp, ttl: Duration) -> Result<(), Epoch> {
        self.admit(epoch)?;
        if let Some(holder) = &mut self.holder {
            holder.until = now.plus(ttl);
        }
        Ok(())
    }

    /// Releases the shard held under `epoch`, and uses up the next epoch number, so that nobody can guess a valid one. Does nothing under
    /// any other epoch.
    pub fn release(&mut self, epoch: Epoch) {
        if self.admit(epoch).is_ok() {
            *self = Self { epoch: Epoch(epoch.0 + 1), holder: None };
        }
    }

    /// Checks that a write under `epoch` is allowed.
    ///
    /// # Errors
    /// The current epoch.
    pub fn admit(&self, epoch: Epoch) -> Result<(), Epoch> {
        if self.epoch == epoch && self.holder.is_some() { Ok(()) } else { Err(self.epoch) }
    }
}

/// Returns true if the holder may still rely on a lease that it last requested `age` ago: answer messages, trust its memory, start calls.
/// `give_up` is shorter than the lease by the store's clock, and `age` counts from before the request was sent, so this node stops before
/// another can take the shard.
pub fn is_certain(age: Duration, give_up: Duration) -> bool {
    age <= give_up
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const TTL: Duration = Duration::from_secs(4);

    fn node(name: &str) -> NodeId {
        NodeId(name.into())
    }

    #[test]
    fn a_shard_changes_hands_when_it_is_given_back_when_its_time_is_over_and_when_its_node_starts_again() {
        let (a, b) = (node("a"), node("b"));
        let at = |seconds: i64| Timestamp(seconds * 1_000);
        let mut lease = Lease::default();
        assert_eq!(lease.take((&a, 1), at(0), TTL, Epoch(0)), Ok(Epoch(1)));
        assert_eq!(lease.take((&b, 9), at(3), TTL, Epoch(0)).unwrap_err().node, a);
        assert_eq!(lease.renew(Epoch(1), at(3), TTL), Ok(()));
        assert!(lease.take((&b, 9), at(6), TTL, Epoch(0)).is_err(), "it was renewed");
        assert_eq!(lease.take((&b, 9), at(7), TTL, Epoch(0)), Ok(Epoch(2)), "at the end of its time");
        assert_eq!(lease.renew(Epoch(1), at(7), TTL), Err(Epoch(2)));
        lease.release(Epoch(1));
        assert_eq!(lease.admit(Epoch(2)), Ok(()), "a former holder gives nothing back");
        lease.release(Epoch(2));
        assert_eq!(lease.admit(Epoch(3)), Err(Epoch(3)), "nobody has it");
        assert_eq!(lease.take((&a, 2), at(8), TTL, Epoch(40)), Ok(Epoch(41)), "above what was heard of");
        assert!(lease.take((&a, 1), at(8), TTL, Epoch(0)).is_err(), "an earlier start of the node");
        assert_eq!(lease.take((&a, 3), at(8), TTL, Epoch(0)), Ok(Epoch(42)));
    }

    #[test]
    fn a_holder_stops_before_another_may_begin() {
        let give_up = Duration::from_millis(2_500);
        assert!(is_certain(give_up, give_up) && !is_certain(Duration::from_millis(2_501), give_up));
    }

    proptest! {
        /// Of all epochs ever granted, only the latest may write, whatever the nodes do.
        #[test]
        fn epochs_only_grow_and_one_admits(steps in prop::collection::vec((0..3_u8, 0..4_u8, 0..3_u64, 0..9_i64), 1..60)) {
            let (mut lease, mut given, mut now) = (Lease::default(), vec![Epoch(0)], Timestamp(0));
            for (who, what, boot, passed) in steps {
                now = now.plus(Duration::from_secs(passed.unsigned_abs()));
                let last = *given.last().expect("it begins with one");
                match what {
                    0 | 1 => {
                        if let Ok(epoch) = lease.take((&node(&who.to_string()), boot), now, TTL, Epoch(boot)) {
                            prop_assert!(epoch > last);
                            given.push(epoch);
                        }
                    }
                    2 => drop(lease.renew(last, now, TTL)),
                    _ => lease.release(last),
                }
                for former in &given[..given.len() - 1] {
                    prop_assert!(lease.admit(*former).is_err(), "{former:?} of {given:?}");
                }
            }
        }
    }
}
