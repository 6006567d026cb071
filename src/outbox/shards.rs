//! The shards that this node holds, and since when: only their effects may be sent, and only under the epoch in which they were read.
//!
//! The epoch matters because a node may lose a shard and get it back, and another node may have sent or ended the effect meanwhile.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use syncline_base::clock::SharedClock;
use syncline_journal::rollback::{RollbackDoubt, RollbackLog};
use syncline_model::decision::Effect;
use syncline_model::id::{EntityId, Epoch, ShardId};
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;
use tokio::sync::watch;

use super::deps::EpochLookup;

/// Answers questions about the shards of this node, as of now: a lease may end at any time. [`HeldShards`] in a node, a map in tests.
pub(super) trait ShardView: Sync {
    /// Returns the epoch under which this node holds `shard`; `None` if it does not hold it or is not sure.
    fn epoch(&self, shard: ShardId) -> Option<Epoch>;

    /// Returns when this node first saw that it holds `shard` under its latest epoch.
    fn tenure_start(&self, shard: ShardId) -> Option<Timestamp>;

    /// Returns the latest epoch under which this node began to hand `shard` over.
    fn leaving(&self, shard: ShardId) -> Option<Epoch>;

    /// Returns how the effect may have been applied in a time that its shard has lost.
    fn find_doubt(&self, _row: &OutboxRow) -> Option<RollbackDoubt> {
        None
    }

    /// Returns the idempotency key of an effect.
    fn make_key(&self, entity: &EntityId, effect: &Effect) -> String {
        effect.id.idempotency_key(entity)
    }

    /// Returns the shards that this node holds, with their epochs.
    fn list_held(&self) -> BTreeMap<ShardId, Epoch> {
        ShardId::all().filter_map(|shard| Some((shard, self.epoch(shard)?))).collect()
    }

    /// Returns true if this node holds `shard`, and no other node has held it since `epoch`.
    fn still_holds(&self, shard: ShardId, epoch: Epoch) -> bool {
        self.epoch(shard) == Some(epoch)
    }

    /// Returns true if this node holds `shard` again, and another node may have held it since `epoch`.
    fn has_regained(&self, shard: ShardId, epoch: Epoch) -> bool {
        self.epoch(shard).is_some_and(|current| current != epoch)
    }

    /// Returns true if a call may start for an effect that was read under `epoch`: this node still holds `shard` and is not about to hand
    /// it over.
    fn may_start(&self, shard: ShardId, epoch: Epoch) -> bool {
        self.leaving(shard) != Some(epoch) && self.still_holds(shard, epoch)
    }

    /// Returns true if an earlier owner of the shard may have handled the effect.
    fn had_earlier_owner(&self, row: &OutboxRow) -> bool {
        self.tenure_start(row.entity.shard()).is_none_or(|since| row.since <= since)
    }
}

/// The shards that this node holds, and the calls under way for each.
pub(super) struct HeldShards {
    epochs: EpochLookup,
    rollbacks: RollbackLog,
    clock: SharedClock,
    since: Mutex<BTreeMap<ShardId, (Epoch, Timestamp)>>,
    /// Shards about to be handed over, with their epoch: no further call starts for them.
    leaving: Mutex<BTreeMap<ShardId, Epoch>>,
    /// Number of calls under way and outcomes being delivered, by shard.
    busy: watch::Sender<BTreeMap<ShardId, usize>>,
}

/// Guard that counts a call as under way until it is dropped.
#[derive(Debug)]
pub(super) struct ShardCallGuard {
    shards: Arc<HeldShards>,
    shard: ShardId,
}

impl Drop for ShardCallGuard {
    fn drop(&mut self) {
        self.shards.busy.send_modify(|busy| {
            if let Some(count) = busy.get_mut(&self.shard) {
                *count -= 1;
                if *count == 0 {
                    busy.remove(&self.shard);
                }
            }
        });
    }
}

impl fmt::Debug for HeldShards {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HeldShards").finish_non_exhaustive()
    }
}

impl ShardView for HeldShards {
    fn epoch(&self, shard: ShardId) -> Option<Epoch> {
        let epoch = (self.epochs)(shard)?;
        let mut since = self.since.lock();
        let known = since.entry(shard).or_insert_with(|| (epoch, self.clock.now()));
        if known.0 != epoch {
            *known = (epoch, self.clock.now());
        }
        Some(epoch)
    }

    fn tenure_start(&self, shard: ShardId) -> Option<Timestamp> {
        // Records when a new epoch is first seen.
        self.epoch(shard);
        self.since.lock().get(&shard).map(|(_, since)| *since)
    }

    fn leaving(&self, shard: ShardId) -> Option<Epoch> {
        self.leaving.lock().get(&shard).copied()
    }

    fn find_doubt(&self, row: &OutboxRow) -> Option<RollbackDoubt> {
        self.rollbacks.find_doubt(row)
    }

    fn make_key(&self, entity: &EntityId, effect: &Effect) -> String {
        self.rollbacks.make_key(entity, effect)
    }
}

impl HeldShards {
    pub(super) fn new(epochs: EpochLookup, rollbacks: RollbackLog, clock: SharedClock) -> Self {
        let busy = watch::Sender::new(BTreeMap::new());
        let held =
            Self { epochs, rollbacks, clock, since: Mutex::default(), leaving: Mutex::default(), busy };
        for shard in ShardId::all() {
            held.epoch(shard);
        }
        held
    }

    /// Stops starting calls for `shard`, and waits for those under way and their outcomes.
    pub(super) async fn leave(&self, shard: ShardId) {
        let Some(epoch) = self.epoch(shard) else { return };
        self.leaving.lock().insert(shard, epoch);
        let _ = self.busy.subscribe().wait_for(|busy| !busy.contains_key(&shard)).await;
    }

    /// Counts a call for `shard` as under way until the guard is dropped.
    pub(super) fn enter(self: &Arc<Self>, shard: ShardId) -> ShardCallGuard {
        self.busy.send_modify(|busy| *busy.entry(shard).or_default() += 1);
        ShardCallGuard { shards: self.clone(), shard }
    }
}
