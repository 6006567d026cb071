//! The Redis of a test cluster: one server, a primary and its replica, or a Redis Cluster.

use std::time::Duration;

use syncline::journal::redis::RedisOptions;

use crate::server::{Server, pair, three_masters, three_masters_with_replicas};

/// How long to wait for replicas; enough for a slow machine.
const WAIT: &str = "500ms";

#[derive(Debug)]
pub(crate) struct Store {
    /// The server; the primary and its replica; or the masters.
    pub(crate) servers: Vec<Server>,
    /// The nodes' settings, apart from the addresses.
    settings: Vec<String>,
    cluster_mode: bool,
}

impl Store {
    /// Starts a single server.
    pub(crate) fn single() -> Self {
        Self::of(Server::start())
    }

    /// Wraps a running server.
    pub(crate) fn of(server: Server) -> Self {
        Self { servers: vec![server], settings: Vec::new(), cluster_mode: false }
    }

    /// Starts a primary and a synchronized replica. The tier `redis-replicated` acknowledges writes that both
    /// have, `redis` those that the primary has.
    pub(crate) fn group(tier: &str) -> Self {
        let (primary, replica) = pair();
        let settings =
            vec![format!("journal.redis.tier={tier}"), format!("journal.redis.replicas_wait={WAIT}")];
        Self { servers: vec![primary, replica], settings, cluster_mode: false }
    }

    /// Starts a Redis Cluster of three masters.
    pub(crate) fn cluster() -> Self {
        let settings = vec!["journal.redis.cluster_mode=true".to_owned()];
        Self { servers: three_masters(), settings, cluster_mode: true }
    }

    /// Starts three masters, each with a replica that must have a write before it is acknowledged.
    pub(crate) fn cluster_with_replicas() -> Self {
        let settings = [
            "journal.redis.cluster_mode=true".to_owned(),
            "journal.redis.tier=redis-replicated".to_owned(),
            format!("journal.redis.replicas_wait={WAIT}"),
        ];
        Self { servers: three_masters_with_replicas(), settings: settings.into(), cluster_mode: true }
    }

    /// Kills a master of the Redis Cluster and waits until its replica has taken over.
    pub(crate) fn kill_a_master(&mut self) -> usize {
        let is_master = |server: &Server| server.say(&["ROLE"]).starts_with("master");
        let masters = |servers: &[Server]| servers.iter().filter(|server| is_master(server)).count();
        let killed = self.servers.iter().position(is_master).expect("there is one");
        let others = usize::from(killed == 0);
        self.servers[killed].kill();
        self.servers[others].until("CLUSTER INFO", |_| masters(&self.servers) == 3);
        killed
    }

    /// Restarts the killed master and waits until it replicates its successor.
    pub(crate) fn bring_back_to_cluster(&mut self, killed: usize) {
        self.servers[killed].restart();
        self.servers[killed].until("ROLE", |role| role.starts_with("slave") && role.contains("connected"));
    }

    /// Returns the settings for nodes on this store.
    pub(crate) fn settings(&self) -> Vec<String> {
        let urls: Vec<_> = self.servers.iter().map(Server::url).collect();
        let own = ["journal.store=redis".to_owned(), format!("journal.redis.urls={urls:?}")];
        own.into_iter().chain(self.settings.iter().cloned()).collect()
    }

    /// Returns the options with which a test reads the store.
    pub(crate) fn options(&self) -> RedisOptions {
        RedisOptions {
            urls: self.servers.iter().map(Server::url).collect(),
            cluster_mode: self.cluster_mode,
            patience: Duration::from_secs(10),
            ..RedisOptions::default()
        }
    }

    /// Kills the primary and promotes its replica.
    pub(crate) fn promote(&mut self) {
        self.servers[0].kill();
        self.servers[1].say(&["REPLICAOF", "NO", "ONE"]);
        self.servers.swap(0, 1);
    }

    /// Restarts the former primary as a replica of the new one, and waits until it is in sync.
    pub(crate) fn bring_back(&mut self) {
        let (primary, replica) = self.servers.split_at_mut(1);
        replica[0].restart_behind(&primary[0]);
        primary[0].until("INFO", |info| info.contains("state=online"));
    }

    /// Disconnects the replica from the primary without promoting it.
    pub(crate) fn part(&self) {
        self.servers[1].cut_off();
    }
}
