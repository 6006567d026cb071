//! Recovery after a change of server: looks for acknowledged appends, writes missing ones again where possible, and otherwise marks the
//! shard so that the loss does not go unnoticed.
//!
//! A promoted replica may lack the primary's last writes, even the last epochs, because replication is asynchronous. So every shard held
//! here is in doubt from the moment a changed server is noticed, and no call for it is answered. Then, for each shard:
//! - the lease must still be ours; if the store only knows an older epoch, the shard is acquired again above the one we know;
//! - the last append that this handle no longer keeps must be there, or the store has gone back further than can be repaired;
//! - the newest appends, which this handle keeps for a while, are sent again in order: each is found in the store or written now;
//! - if a gap remains, the shard is marked suspect in the store and accepts no messages until a person accepts the loss.
//!
//! A shard that was released or lost a moment ago is checked too, because only this handle knows what it acknowledged there. Its appends
//! are sent under the current holder's epoch. They precede everything that the holder writes, so each entity's chain accepts them in their
//! place, or not at all.
//!
//! [`RecoverableStore`] is the interface to the store. Implemented for Redis, and for the store in memory that the simulation uses.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Weak;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use parking_lot::MutexGuard;
use syncline_model::id::{Epoch, ShardId};
use tokio::sync::watch;
use tokio::time::Instant;

use super::{Error, Grant, ShardOwnership};

/// The time for which an append is kept so that it can be sent again.
const KEPT_FOR: Duration = Duration::from_secs(30);

/// Maximum age of appends that are checked for a shard no longer held here. Older ones were replicated long ago.
pub(crate) const GIVEN_FOR: Duration = Duration::from_mins(5);

/// Maximum size of the appends kept, in bytes.
const KEPT_BYTES_MAX: usize = 64 << 20;

/// Pause before a failed check is repeated.
const AGAIN: Duration = Duration::from_millis(200);

/// Number of times that an append that does not fit is sent: an earlier one may still be on its way from the shard's former holder.
const FITS_WITHIN: u32 = 10;

/// The newest acknowledged appends, in order.
#[derive(Debug)]
pub struct Tail<A> {
    kept: VecDeque<KeptAppends<A>>,
    bytes: usize,
    /// The newest append of each held shard that is no longer kept. A store loses its end first, so it has all earlier ones if it has this.
    dropped: BTreeMap<ShardId, A>,
}

#[derive(Debug)]
struct KeptAppends<A> {
    at: Instant,
    shard: ShardId,
    weight: usize,
    append: A,
}

impl<A> Default for Tail<A> {
    fn default() -> Self {
        Self { kept: VecDeque::new(), bytes: 0, dropped: BTreeMap::new() }
    }
}

impl<A: Clone> Tail<A> {
    /// Adds an acknowledged append of `weight` bytes, and drops those that are too old or too many.
    pub fn keep(&mut self, shard: ShardId, weight: usize, append: A) {
        let now = Instant::now();
        self.bytes += weight;
        self.kept.push_back(KeptAppends { at: now, shard, weight, append });
        let too_much =
            |tail: &Self, kept: &KeptAppends<A>| now - kept.at > KEPT_FOR || tail.bytes > KEPT_BYTES_MAX;
        while self.kept.front().is_some_and(|kept| too_much(self, kept)) {
            let Some(oldest) = self.kept.pop_front() else { break };
            self.bytes -= oldest.weight;
            self.dropped.insert(oldest.shard, oldest.append);
        }
        debug_assert!(
            !self.kept.is_empty() || self.bytes == 0,
            "{} bytes are counted of appends that are gone",
            self.bytes
        );
    }

    fn list_appends(&self, shard: ShardId) -> Vec<A> {
        self.kept.iter().filter(|kept| kept.shard == shard).map(|kept| kept.append.clone()).collect()
    }

    /// Returns the shards with recent appends that are no longer held here.
    fn list_released(&self, held: &BTreeMap<ShardId, Epoch>) -> BTreeSet<ShardId> {
        let recent = self.kept.iter().filter(|kept| kept.at.elapsed() <= GIVEN_FOR);
        recent.map(|kept| kept.shard).filter(|shard| !held.contains_key(shard)).collect()
    }

    /// Drops the appends of a shard whose loss is known.
    pub fn forget(&mut self, shard: ShardId) {
        self.dropped.remove(&shard);
        let bytes = &mut self.bytes;
        self.kept.retain(|kept| {
            let stays = kept.shard != shard;
            if !stays {
                *bytes -= kept.weight;
            }
            stays
        });
        debug_assert_eq!(
            self.bytes,
            self.kept.iter().map(|kept| kept.weight).sum::<usize>(),
            "the size of the tail must be the sum of its appends"
        );
    }
}

/// The store's answer to an append that is sent again.
#[derive(Debug)]
pub enum ResendResult {
    /// The append was lost, and has now been written.
    Written,
    /// The append was not lost.
    There,
    /// The append does not follow the stored records: there is a gap, or another record in its place.
    Misfit(String),
}

/// Looks for record `seq`, whose message the store knows. That alone proves nothing: the sender may have repeated the message to a node
/// that knew nothing of the lost record.
///
/// `read_from` returns the entity's first stored record from a number on. `has_reached` is that of [`RecoverableStore`].
pub async fn find_record<F: Future<Output = Result<Option<Bytes>, Error>>>(
    seq: u64,
    frame: &[u8],
    read_from: impl Fn(u64) -> F,
    has_reached: impl Future<Output = Result<bool, Error>>,
) -> Result<ResendResult, Error> {
    // A record that retention has removed cannot be compared, and counts as found.
    let is_there = match read_from(seq).await? {
        Some(first) => first == frame || read_from(seq + 1).await? == Some(first),
        None => has_reached.await?,
    };
    if is_there {
        return Ok(ResendResult::There);
    }
    Ok(ResendResult::Misfit(format!("record {seq} is gone, and its message has another record")))
}

/// A handle to a shared store, as recovery needs it. Its calls reach the store even if the shard is in doubt.
#[async_trait]
pub trait RecoverableStore: Send + Sync + 'static {
    /// An append in a form that can be sent again.
    type Append: Clone + Send + Sync;

    /// Returns the shards acquired through this handle and not released.
    fn lock_held(&self) -> MutexGuard<'_, BTreeMap<ShardId, Epoch>>;
    /// Returns the shards in doubt, for which no call is answered until they are checked.
    fn list_doubted(&self) -> Vec<ShardId>;
    /// Marks a shard as checked, so that its calls are answered again.
    fn trust(&self, shard: ShardId);
    /// Returns the newest acknowledged appends.
    fn tail(&self) -> MutexGuard<'_, Tail<Self::Append>>;
    /// Returns true if the holder known to the store is this run of this node.
    fn is_ours(&self, stored: &ShardOwnership) -> bool;
    /// Refuses calls under a lower epoch from now on; shards are acquired only above it.
    fn raise_epoch(&self, grant: Grant);

    /// Returns the holder of a shard.
    async fn holding(&self, shard: ShardId) -> Result<ShardOwnership, Error>;
    /// Acquires a shard above an epoch that the store has lost, as the node that held it.
    async fn retake(&self, shard: ShardId, above: Epoch) -> Result<Epoch, Error>;
    /// Sends an append again, under the epoch of the current holder.
    async fn append_again(
        &self,
        shard: ShardId,
        epoch: Epoch,
        append: &Self::Append,
    ) -> Result<ResendResult, Error>;
    /// Returns true if the entity of `append` has at least as many records as the append's number says.
    async fn has_reached(&self, shard: ShardId, append: &Self::Append) -> Result<bool, Error>;
    /// Releases a shard that was acquired only for its recovery.
    async fn give_back(&self, grant: Grant) -> Result<(), Error>;
    /// Marks a shard as suspect in the store.
    async fn record_suspicion(&self, shard: ShardId, why: &str) -> Result<(), Error>;
}

/// The result of recovering one shard.
#[derive(Debug, PartialEq, Eq)]
enum RecoveredShard {
    /// Nothing is missing any more; this many appends were written again.
    Whole(usize),
    /// Acknowledged records are missing.
    Gap(String),
    /// The shard was already marked as suspect.
    Marked,
}

/// Recovers shards in doubt after each change of server, as long as the journal exists.
pub async fn recover_on_change<S: RecoverableStore>(store: Weak<S>, mut changes: watch::Receiver<u64>) {
    while changes.changed().await.is_ok() {
        let Some(store) = store.upgrade() else { return };
        // A further change may lose what was just written again, so the recovery then begins anew.
        loop {
            tokio::select! {
                biased;
                Ok(()) = changes.changed() => {}
                () = recover_all(&*store) => break,
            }
        }
    }
}

async fn recover_all<S: RecoverableStore>(store: &S) {
    let mut given = store.tail().list_released(&store.lock_held());
    loop {
        let shards: BTreeSet<_> = store.list_doubted().into_iter().chain(given).collect();
        if shards.is_empty() {
            return;
        }
        tracing::warn!(shards = shards.len(), "store changed: looking for acknowledged records");
        let began = Instant::now();
        let found =
            join_all(shards.into_iter().map(async |shard| (shard, recover_shard(store, shard).await))).await;
        let written = |found: &Result<RecoveredShard, Error>| match found {
            Ok(RecoveredShard::Whole(written)) => *written,
            Ok(RecoveredShard::Gap(_) | RecoveredShard::Marked) | Err(_) => 0,
        };
        let again: usize = found.iter().map(|(_, found)| written(found)).sum();
        let left: BTreeSet<_> =
            found.into_iter().filter(|(_, found)| found.is_err()).map(|(shard, _)| shard).collect();
        let took = began.elapsed().as_millis();
        tracing::warn!(
            written_again = again,
            left = left.len(),
            took_ms = took,
            "recovery after a change of store ended"
        );
        if !left.is_empty() {
            tokio::time::sleep(AGAIN).await;
        }
        given = left;
    }
}

/// Recovers one shard. After an error it stays in doubt.
async fn recover_shard<S: RecoverableStore>(store: &S, shard: ShardId) -> Result<RecoveredShard, Error> {
    let held = store.lock_held().get(&shard).copied();
    let found = match try_recover(store, shard, held).await {
        Err(Error::Suspect { .. }) => Ok(RecoveredShard::Marked),
        found => found,
    };
    match &found {
        Ok(RecoveredShard::Whole(_)) => store.trust(shard),
        Ok(RecoveredShard::Marked) => {
            store.tail().forget(shard);
            store.trust(shard);
        }
        Ok(RecoveredShard::Gap(why)) => {
            store.record_suspicion(shard, why).await?;
            store.tail().forget(shard);
            store.trust(shard);
        }
        Err(error) => tracing::warn!(%shard, %error, "shard in doubt not checked"),
    }
    found
}

async fn try_recover<S: RecoverableStore>(
    store: &S,
    shard: ShardId,
    held: Option<Epoch>,
) -> Result<RecoveredShard, Error> {
    let stored = store.holding(shard).await?;
    match held {
        Some(held) if is_taken_over(store, &stored, held) => {
            forget_grant(store, Grant { shard, epoch: held });
            // This also covers the case in which the other node has the same epoch, which the store cannot tell apart.
            store.raise_epoch(Grant { shard, epoch: Epoch(held.0 + 1) });
            recover_released(store, shard, &stored).await
        }
        Some(held) => recover_own(store, shard, &stored, held).await,
        None => recover_released(store, shard, &stored).await,
    }
}

/// Returns true if another node, or another run of this one, has taken the shard that was held here under `held`. It may have got the same epoch: from a
/// store that had lost the first grant.
fn is_taken_over<S: RecoverableStore>(store: &S, stored: &ShardOwnership, held: Epoch) -> bool {
    stored.epoch > held || (stored.epoch == held && stored.node.is_some() && !store.is_ours(stored))
}

/// Notes that a shard is not held here any more.
pub fn forget_grant<S: RecoverableStore>(store: &S, grant: Grant) {
    let mut held = store.lock_held();
    if held.get(&grant.shard) == Some(&grant.epoch) {
        held.remove(&grant.shard);
    }
}

/// Recovers a shard that is held here.
async fn recover_own<S: RecoverableStore>(
    store: &S,
    shard: ShardId,
    stored: &ShardOwnership,
    held: Epoch,
) -> Result<RecoveredShard, Error> {
    let mut epoch = held;
    if stored.epoch < held || stored.node.is_none() {
        let name = stored.node.as_ref().map_or("nobody", |node| &*node.0).to_owned();
        let stored = stored.epoch;
        tracing::error!(alarm = true, %shard, %stored, %held, holder = name, "the store has lost an epoch");
        epoch = store.retake(shard, held).await?;
        debug_assert!(epoch > held, "shard {shard} was held under {held} and is taken again under {epoch}");
    }
    if stored.epoch == Epoch(0) {
        return Ok(RecoveredShard::Gap(format!(
            "nothing of the shard is left, though it was held under epoch {held}"
        )));
    }
    let found = match has_dropped_appends(store, shard).await {
        Ok(true) => send_again(store, shard, epoch).await,
        Ok(false) => {
            Ok(RecoveredShard::Gap("the store has gone back further than its node remembers".to_owned()))
        }
        Err(error) => Err(error),
    };
    if epoch != held {
        // The host finds out when its own epoch is refused, and acquires the shard again.
        store.lock_held().remove(&shard);
    }
    found
}

/// Returns true if the store has the appends of a shard that are too old to be sent again.
async fn has_dropped_appends<S: RecoverableStore>(store: &S, shard: ShardId) -> Result<bool, Error> {
    let newest = store.tail().dropped.get(&shard).cloned();
    match newest {
        Some(append) => store.has_reached(shard, &append).await,
        None => Ok(true),
    }
}

/// Recovers a shard that was held here until a moment ago.
async fn recover_released<S: RecoverableStore>(
    store: &S,
    shard: ShardId,
    stored: &ShardOwnership,
) -> Result<RecoveredShard, Error> {
    if store.tail().list_appends(shard).is_empty() {
        return Ok(RecoveredShard::Whole(0));
    }
    if stored.epoch == Epoch(0) {
        return Ok(RecoveredShard::Gap(
            "nothing of the shard is left, though it was held a moment ago".to_owned(),
        ));
    }
    if stored.node.is_some() {
        return send_again(store, shard, stored.epoch).await;
    }
    // Nobody holds it, so hold it during the recovery.
    let epoch = store.retake(shard, stored.epoch).await?;
    debug_assert!(
        epoch > stored.epoch,
        "shard {shard} was at epoch {} and is taken again under {epoch}",
        stored.epoch
    );
    let found = send_again(store, shard, epoch).await;
    store.give_back(Grant { shard, epoch }).await?;
    found
}

async fn send_again<S: RecoverableStore>(
    store: &S,
    shard: ShardId,
    epoch: Epoch,
) -> Result<RecoveredShard, Error> {
    let tail = store.tail().list_appends(shard);
    let mut written = 0;
    for append in tail {
        match send_until_it_fits(store, shard, epoch, &append).await? {
            ResendResult::Written => written += 1,
            ResendResult::There => {}
            ResendResult::Misfit(found) => {
                return Ok(RecoveredShard::Gap(format!(
                    "an acknowledged record does not fit any more: {found}"
                )));
            }
        }
    }
    if written > 0 {
        tracing::error!(alarm = true, %shard, written, "store had lost acknowledged records; written again");
    }
    Ok(RecoveredShard::Whole(written))
}

async fn send_until_it_fits<S: RecoverableStore>(
    store: &S,
    shard: ShardId,
    epoch: Epoch,
    append: &S::Append,
) -> Result<ResendResult, Error> {
    let mut tries = 1;
    loop {
        let again = store.append_again(shard, epoch, append).await?;
        if !matches!(again, ResendResult::Misfit(_)) || tries == FITS_WITHIN {
            return Ok(again);
        }
        tries += 1;
        tokio::time::sleep(AGAIN).await;
    }
}
