//! The holders of all shards as this node knows them: read from the store, and corrected by other nodes' answers.
//!
//! An entry with a higher epoch is newer, unless a failover of the store has lost that epoch. A wrong entry costs a hop, never a message.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use syncline_actors::id::{Epoch, NodeId, ShardId};
use syncline_actors::placement::planner::ShardOwner;
use syncline_journal::ShardOwnership;
use tokio::sync::Notify;
use tokio::time::Instant;

/// The time that a holder has to take its shard again, and to rewrite lost records, once the store shows a lower epoch than its own.
const RETAKEN_WITHIN: Duration = Duration::from_secs(3);

/// The last known holder of one shard.
#[derive(Debug, Clone)]
struct ShardHolder {
    epoch: Epoch,
    /// `None` if nobody holds it any more.
    node: Option<NodeId>,
    /// True if its last holder gave it up, rather than lost its lease.
    is_released: bool,
    /// The time at which this node learned of the holder.
    since: Instant,
    /// The time of the first later request that the store answered with a lower epoch.
    lost_since: Option<Instant>,
}

/// The known holders of all shards.
#[derive(Debug, Default)]
pub(super) struct HolderTable {
    entries: Mutex<BTreeMap<ShardId, ShardHolder>>,
    bell: Arc<ChangeNotifier>,
}

/// Notifies waiters of every change, in the order in which they started to wait: a message that waits for its shard is not overtaken by a
/// later one, and one seed gives one order.
#[derive(Debug, Default)]
struct ChangeNotifier {
    changes: AtomicU64,
    ring: Notify,
}

/// One waiter's view of the changes.
#[derive(Debug)]
pub(super) struct ChangeSubscription {
    bell: Arc<ChangeNotifier>,
    seen: u64,
}

impl ChangeSubscription {
    /// Ignores all changes until now.
    pub(super) fn mark_unchanged(&mut self) {
        self.seen = self.bell.changes.load(Ordering::Acquire);
    }

    fn has_changed(&self) -> bool {
        self.bell.changes.load(Ordering::Acquire) != self.seen
    }

    /// Waits for the next change.
    pub(super) async fn wait_for_change(&mut self) {
        while !self.has_changed() {
            let mut rung = std::pin::pin!(self.bell.ring.notified());
            rung.as_mut().enable();
            if !self.has_changed() {
                rung.await;
            }
        }
        self.mark_unchanged();
    }
}

impl HolderTable {
    /// Returns the holder of `shard`.
    pub(super) fn holder(&self, shard: ShardId) -> Option<ShardOwner> {
        let entries = self.lock();
        let entry = entries.get(&shard)?;
        Some(ShardOwner { node: entry.node.clone()?, epoch: entry.epoch })
    }

    /// Returns true if `shard` was released less than `time` ago, and its next holder is not known yet.
    pub(super) fn is_released_within(&self, shard: ShardId, time: Duration) -> bool {
        self.lock().get(&shard).is_some_and(|entry| entry.is_released && entry.since.elapsed() < time)
    }

    /// Subscribes to changes.
    pub(super) fn subscribe(&self) -> ChangeSubscription {
        let mut changes = ChangeSubscription { bell: self.bell.clone(), seen: 0 };
        changes.mark_unchanged();
        changes
    }

    /// Records a holder, as reported by the holder itself or by the node that handed the shard over to it.
    pub(super) fn learn(&self, shard: ShardId, owned: &ShardOwner) {
        self.set(shard, owned.epoch, Some(&owned.node), false, |known| owned.epoch > known.epoch);
    }

    /// Records that nobody holds `shard` under `epoch` or a lower one.
    pub(super) fn forget(&self, shard: ShardId, epoch: Epoch) {
        self.set(shard, epoch, None, true, |known| epoch >= known.epoch);
    }

    /// Records the store's answer to a request made at `asked_at`. Entries learned since then are newer.
    pub(super) fn update(&self, holdings: &[ShardOwnership], asked_at: Instant) {
        for holding in holdings {
            let over = holding.left.is_some_and(|left| left.is_zero());
            let node = holding.node.as_ref().filter(|_| !over);
            let is_released = holding.node.is_none() && holding.epoch > Epoch(0);
            self.set(holding.shard, holding.epoch, node, is_released, |known| {
                if holding.epoch < known.epoch && known.since < asked_at {
                    // Nobody claims a shard whose holder lives, so a grant that is gone must not be believed for ever.
                    return asked_at >= *known.lost_since.get_or_insert(asked_at) + RETAKEN_WITHIN;
                }
                holding.epoch > known.epoch || (holding.epoch == known.epoch && known.since < asked_at)
            });
        }
    }

    fn set(
        &self,
        shard: ShardId,
        epoch: Epoch,
        node: Option<&NodeId>,
        is_released: bool,
        newer: impl FnOnce(&mut ShardHolder) -> bool,
    ) {
        let mut entries = self.lock();
        if !entries.get_mut(&shard).is_none_or(newer) {
            return;
        }
        let known = entries.get(&shard);
        let changed = known.is_none_or(|known| known.epoch != epoch || known.node.as_ref() != node);
        if changed {
            entries.insert(
                shard,
                ShardHolder {
                    epoch,
                    node: node.cloned(),
                    is_released,
                    since: Instant::now(),
                    lost_since: None,
                },
            );
            drop(entries);
            self.bell.changes.fetch_add(1, Ordering::AcqRel);
            self.bell.ring.notify_waiters();
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<ShardId, ShardHolder>> {
        self.entries.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARD: ShardId = ShardId(7);

    fn owned(node: &str, epoch: u64) -> ShardOwner {
        ShardOwner { node: NodeId(node.into()), epoch: Epoch(epoch) }
    }

    fn holding(node: Option<&str>, epoch: u64, left_ms: u64) -> ShardOwnership {
        ShardOwnership {
            shard: SHARD,
            epoch: Epoch(epoch),
            node: node.map(|node| NodeId(node.into())),
            boot: 1,
            left: Some(Duration::from_millis(left_ms)),
            suspect: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_released_shard_is_on_its_way_and_one_with_an_expired_lease_is_not() {
        let (table, time) = (HolderTable::default(), Duration::from_secs(8));
        for (node, epoch, is_released) in [(None, 0, false), (Some("a"), 1, false), (None, 2, true)] {
            table.update(&[holding(node, epoch, 0)], Instant::now());
            assert_eq!(table.is_released_within(SHARD, time), is_released);
        }
        tokio::time::advance(time).await;
        assert!(!table.is_released_within(SHARD, time));
    }

    #[tokio::test(start_paused = true)]
    async fn a_higher_epoch_is_newer_whoever_tells_it() {
        let table = HolderTable::default();
        table.learn(SHARD, &owned("b", 5));
        table.learn(SHARD, &owned("a", 4));
        assert_eq!(table.holder(SHARD), Some(owned("b", 5)), "a late word changes nothing");
        table.forget(SHARD, Epoch(4));
        assert_eq!(table.holder(SHARD), Some(owned("b", 5)));
        table.forget(SHARD, Epoch(5));
        assert_eq!(table.holder(SHARD), None);
        table.learn(SHARD, &owned("b", 5));
        assert_eq!(table.holder(SHARD), None, "it was let go under that epoch");
    }

    #[tokio::test(start_paused = true)]
    async fn what_was_learned_while_the_store_was_asked_stays() {
        let table = HolderTable::default();
        let asked = Instant::now();
        tokio::time::advance(Duration::from_millis(1)).await;
        table.learn(SHARD, &owned("a", 5));
        table.forget(SHARD, Epoch(5));
        table.update(&[holding(Some("a"), 5, 900)], asked);
        assert_eq!(table.holder(SHARD), None);
        tokio::time::advance(Duration::from_millis(1)).await;
        table.update(&[holding(Some("a"), 5, 900)], Instant::now());
        assert_eq!(table.holder(SHARD), Some(owned("a", 5)), "the word that it was let go was wrong");
        table.update(&[holding(Some("b"), 6, 900)], asked);
        assert_eq!(table.holder(SHARD), Some(owned("b", 6)), "a higher epoch is newer at any time");
    }

    #[tokio::test(start_paused = true)]
    async fn a_holder_whose_epoch_the_store_has_lost_is_forgotten_unless_it_takes_the_shard_again() {
        for (stored, right) in [
            (holding(Some("a"), 4, 0), None),
            (holding(None, 4, 0), None),
            (holding(Some("c"), 5, 900), Some(owned("c", 5))),
            (holding(Some("b"), 8, 900), Some(owned("b", 8))),
        ] {
            let table = HolderTable::default();
            table.learn(SHARD, &owned("b", 7));
            tokio::time::advance(Duration::from_mins(1)).await;
            table.update(&[holding(Some("a"), 4, 0)], Instant::now());
            assert_eq!(table.holder(SHARD), Some(owned("b", 7)), "it may have lost records to write again");
            tokio::time::advance(Duration::from_secs(3)).await;
            table.update(&[stored], Instant::now());
            assert_eq!(table.holder(SHARD), right);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn who_waits_is_woken_by_a_change_and_by_nothing_else() {
        let table = HolderTable::default();
        let mut changes = table.subscribe();
        table.update(&[holding(Some("a"), 5, 900)], Instant::now());
        assert!(changes.has_changed());
        changes.mark_unchanged();
        tokio::time::advance(Duration::from_millis(1)).await;
        table.update(&[holding(Some("a"), 5, 400)], Instant::now());
        assert!(!changes.has_changed());
        tokio::time::advance(Duration::from_millis(1)).await;
        table.update(&[holding(Some("a"), 5, 0)], Instant::now());
        assert!(changes.has_changed(), "its lease ran out");
        assert_eq!(table.holder(SHARD), None);
    }

    #[tokio::test(start_paused = true)]
    async fn those_who_wait_go_on_in_the_order_in_which_they_came() {
        let table = HolderTable::default();
        let order = Arc::new(Mutex::new(Vec::new()));
        let mut waiting = tokio::task::JoinSet::new();
        for n in 0..32 {
            let (mut changes, order) = (table.subscribe(), order.clone());
            waiting.spawn(async move {
                changes.wait_for_change().await;
                order.lock().push(n);
            });
            tokio::task::yield_now().await;
        }
        table.learn(SHARD, &owned("a", 1));
        while waiting.join_next().await.is_some() {}
        assert!(order.lock().is_sorted(), "{order:?}");
    }
}
