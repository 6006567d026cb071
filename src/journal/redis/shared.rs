//! State shared by all connections of a journal: options, key names, and the servers seen so far.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use syncline_base::secret::renew::Renewable;
use syncline_model::id::{Epoch, ShardId};
use tokio::sync::watch;
use tokio::time::Instant;

use super::names::KeyNames;
use super::preflight::ServerFacts;
use super::{RedisCredentials, RedisOptions};

/// State shared by all connections of a journal.
#[derive(Debug)]
pub(super) struct RedisContext {
    pub(super) options: RedisOptions,
    /// Starts with the values from the options, and changes with the files from which they were read.
    pub(super) access: Renewable<RedisCredentials>,
    pub(super) names: KeyNames,
    connections: AtomicU64,
    warned: Mutex<BTreeSet<String>>,
    met: Mutex<BTreeMap<String, ServerIdentity>>,
    /// Shards acquired through this handle and not released.
    held: Mutex<BTreeMap<ShardId, Epoch>>,
    /// Shards in doubt, for which no call is answered until they are checked.
    doubted: Mutex<BTreeSet<ShardId>>,
    /// Counts how often a server was replaced or restarted.
    changes: watch::Sender<u64>,
    changed_at: Mutex<Option<Instant>>,
}

/// Identifies a server's process and its replication history.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ServerIdentity {
    run: String,
    history: String,
}

impl RedisContext {
    pub(super) fn new(options: RedisOptions) -> Self {
        Self {
            names: KeyNames::new(&options.cluster),
            access: Renewable::new(RedisCredentials {
                password: options.password.clone(),
                ca: options.ca.clone(),
            }),
            options,
            connections: AtomicU64::new(0),
            warned: Mutex::default(),
            met: Mutex::default(),
            held: Mutex::default(),
            doubted: Mutex::default(),
            changes: watch::Sender::new(0),
            changed_at: Mutex::default(),
        }
    }

    /// Returns a number that no other connection of this process has.
    pub(super) fn next_connection(&self) -> u64 {
        self.connections.fetch_add(1, Ordering::Relaxed)
    }

    pub(super) fn warn_once(&self, address: &str, warning: &str) {
        if lock(&self.warned).insert(format!("{address} {warning}")) {
            tracing::warn!(address, "redis: {warning}");
        }
    }

    /// Notes a server that passed its checks. If it was restarted, or promoted in another's place, acknowledged data may be lost, so all
    /// shards held are in doubt. Behind a proxy that does not name its replication history, any connection that `is_renewed` may mean that.
    pub(super) fn note_server(&self, address: &str, facts: &ServerFacts, is_renewed: bool) {
        // In a group, the primary is the store, wherever it is.
        let name = if self.options.cluster_mode { address } else { "primary" };
        let identity = ServerIdentity { run: facts.run_id.clone(), history: facts.replication_id.clone() };
        let before = lock(&self.met).insert(name.to_owned(), identity.clone());
        if before.is_some_and(|before| before != identity) || (is_renewed && identity.history.is_empty()) {
            tracing::warn!(
                address,
                run = identity.run,
                "redis server was restarted or replaced: checking for lost records"
            );
            self.doubt_held();
        }
    }

    /// Marks all held shards as in doubt, after a change of servers.
    pub(super) fn doubt_held(&self) {
        let held: Vec<ShardId> = lock(&self.held).keys().copied().collect();
        lock(&self.doubted).extend(held);
        *lock(&self.changed_at) = Some(Instant::now());
        self.changes.send_modify(|changes| *changes += 1);
    }

    /// Locks and returns the shards acquired through this handle and not released.
    pub(super) fn lock_held(&self) -> MutexGuard<'_, BTreeMap<ShardId, Epoch>> {
        lock(&self.held)
    }

    /// Returns the shards in doubt.
    pub(super) fn list_doubted(&self) -> Vec<ShardId> {
        lock(&self.doubted).iter().copied().collect()
    }

    pub(super) fn is_doubted(&self, shard: ShardId) -> bool {
        lock(&self.doubted).contains(&shard)
    }

    /// Marks a shard as checked, so that its calls are answered again.
    pub(super) fn trust(&self, shard: ShardId) {
        lock(&self.doubted).remove(&shard);
    }

    /// Returns how often a server was replaced or restarted so far.
    pub(super) fn changes_so_far(&self) -> u64 {
        *self.changes.borrow()
    }

    /// Returns true if a server was replaced or restarted at most `time` ago.
    pub(super) fn has_changed_within(&self, time: Duration) -> bool {
        lock(&self.changed_at).is_some_and(|at| at.elapsed() <= time)
    }

    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
