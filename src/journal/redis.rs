//! The journal of a cluster, in Redis: a single server, a primary with replicas, or a Redis Cluster.
//!
//! Each writing call runs one function inside Redis (`redis/lua`), which checks the epoch, deduplication keys, sequence number and
//! chain before it writes anything. All data of a shard is in one hash slot. Writing calls share a few connections and are sent in groups
//! (`writer`); reading calls share one connection. Each server is checked for the promised durability before it is used (`preflight`), and
//! again on every new connection.
//!
//! Due effects, timers and counts cover the shards acquired through this handle.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use parking_lot::Mutex;
use redis::{Cmd, Value};
use secrecy::SecretString;
use syncline_base::clock::{SharedClock, SystemClock};
use syncline_base::opaque::Opaque;
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, SHARDS, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_model::time::Timestamp;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::recovery::{self, RecoverableStore as _, Tail};
use super::share::{Share, ShareRequest};
use super::{
    Append, AppendResult, BackupParts, CompactionCounts, EntitySnapshot, EntityStore, Error, ExceptionFilter,
    Grant, IndexRow, JournalHead, NOTES_MAX, OperationsStore, OutboxStore, QueueDepth, ShardOwnership,
    StoreMemory, StoredHistory, TimerStore, keys,
};
use crate::archive::{CountedPart, ScanPart, ScannedHead};
use crate::index::encode_list;
use crate::rules::{check_note, definition_changed_error, too_many_notes_error};

mod across;
mod appends;
mod archive;
mod due;
mod export;
mod export_reads;
mod functions;
mod import;
mod intake;
mod line;
mod lists;
mod loader;
mod mark;
mod names;
mod preflight;
mod primaries;
mod recovers;
mod reply;
mod request;
mod rest;
mod servers;
mod shared;
mod usage;
mod writer;

use due::{DueIndex, TIMERS, name_effects};
use export::RedisExport;
use functions::FunctionCall;
pub use functions::Library;
use line::RedisErrorClass;
use reply::ScriptReply;
use servers::Servers;
use shared::{RedisContext, lock};
use writer::{RedisJob, RedisJobResult};

/// Pause before a call is tried again.
const PAUSE: Duration = Duration::from_millis(50);

/// Pause before a write to a frozen shard is tried again.
const FROZEN_PAUSE: Duration = Duration::from_millis(10);

/// The settings of a Redis store: its connection and its durability.
#[derive(Clone)]
pub struct RedisOptions {
    /// Addresses such as `redis://host:port` or `rediss://host:port`: the server, all servers of a group, or some members of a Redis
    /// Cluster.
    pub urls: Vec<String>,
    /// True for a Redis Cluster.
    pub cluster_mode: bool,
    /// The name of the Syncline cluster, with which every key begins.
    pub cluster: String,
    /// The promised durability.
    pub tier: DurabilityTier,
    /// The identity given to a new store: a text that no other store has.
    pub genesis: String,
    /// The number of this run of the node, larger after each start.
    pub boot: u64,
    /// Duration of a shard's lease, by the server's clock. Zero: no lease, so any node may take the shard.
    pub lease: Duration,
    /// Maximum number of writing connections to each server.
    pub writers: usize,
    /// Time limit for a server's answer.
    pub response_timeout: Duration,
    /// The time for which a call is retried while the store does not answer.
    pub patience: Duration,
    /// The Redis user.
    pub user: Option<String>,
    /// Its password.
    pub password: Option<SecretString>,
    /// Certificates to trust for `rediss://`, in PEM, if not the system's.
    pub ca: Option<Vec<u8>>,
    /// Accepts a server that does not report its durability settings.
    pub trust_store_durability: bool,
    /// False if durability does not rest on the server's append-only file, but on its replicas or on the provider's log.
    pub needs_file: bool,
    /// The functions installed in Redis: [`Library::default`], except in tests of future releases.
    pub library: Library,
    /// This machine's clock, with which the server's is compared.
    pub clock: SharedClock,
}

/// Credentials for new connections, which may change while the node runs.
pub struct RedisCredentials {
    /// The password, if there is one.
    pub password: Option<SecretString>,
    /// Certificates to trust, in PEM, if not the system's.
    pub ca: Option<Vec<u8>>,
}

impl std::fmt::Debug for RedisCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RedisCredentials(..)")
    }
}

/// The durability that an answer of the store promises.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DurabilityTier {
    /// Written to the server's file and flushed.
    Single,
    /// Also in the memory of a number of replicas.
    Replicated {
        /// Number of replicas.
        replicas: u8,
        /// Time limit for them.
        wait: Duration,
        /// True if they must also have flushed it to their files. Needs Redis 7.2.
        flushed: bool,
    },
    /// Up to the last second may be lost.
    Relaxed,
}

impl Default for RedisOptions {
    fn default() -> Self {
        Self {
            urls: vec!["redis://127.0.0.1:6379".to_owned()],
            cluster_mode: false,
            cluster: "syncline".to_owned(),
            tier: DurabilityTier::Single,
            genesis: "new".to_owned(),
            boot: 0,
            lease: Duration::from_secs(4),
            writers: 4,
            response_timeout: Duration::from_secs(1),
            patience: Duration::from_millis(1_500),
            user: None,
            password: None,
            ca: None,
            trust_store_durability: false,
            needs_file: true,
            library: Library::default(),
            clock: Arc::new(SystemClock),
        }
    }
}

impl std::fmt::Debug for RedisOptions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RedisOptions")
            .field("urls", &self.urls)
            .field("cluster", &self.cluster)
            .field("tier", &self.tier)
            .finish_non_exhaustive()
    }
}

impl RedisOptions {
    /// Returns the time limit for an answer, including the wait for replicas.
    fn response_timeout_with_wait(&self) -> Duration {
        match self.tier {
            DurabilityTier::Replicated { wait, .. } => self.response_timeout + wait,
            DurabilityTier::Single | DurabilityTier::Relaxed => self.response_timeout,
        }
    }
}

/// The journal in Redis, which several nodes use at once.
#[derive(Debug)]
pub struct Redis {
    /// The handle itself, for a backup that outlives its call.
    this: Weak<Self>,
    shared: Opaque<Arc<RedisContext>>,
    servers: Opaque<Servers>,
    /// Epochs reported by other nodes.
    heard: Mutex<BTreeMap<ShardId, Epoch>>,
    /// The node that acquired shards through this handle.
    node: Mutex<Option<NodeId>>,
    /// The newest appends, to be sent again if the store loses them.
    tail: Mutex<Tail<Arc<FunctionCall>>>,
    /// The store's identity, given when it was created.
    genesis: OnceLock<String>,
    due: DueIndex,
    resting: tokio::sync::Mutex<rest::RestingTotals>,
    /// True once the server has refused a command for keys of several slots.
    refuses_cross_slot: AtomicBool,
}

impl Redis {
    /// Checks the servers and opens the store. Dropping the handle closes its connections and releases nothing.
    ///
    /// # Errors
    /// [`Error::Open`] if a server could lose acknowledged data, or has another program's library; the text says what to set.
    /// [`Error::Unavailable`] if no server can be reached.
    pub async fn open(options: RedisOptions) -> Result<Arc<Self>, Error> {
        // The Redis client uses the process's crypto provider. If one is already installed, it is the same.
        syncline_base::trust::install_provider();
        let shared = Arc::new(RedisContext::new(options));
        let servers = Servers::new(shared.clone())?;
        let redis = Arc::new_cyclic(|this| Self {
            this: this.clone(),
            shared: Opaque::new(shared),
            servers: Opaque::new(servers),
            heard: Mutex::default(),
            node: Mutex::default(),
            tail: Mutex::default(),
            genesis: OnceLock::new(),
            due: DueIndex::default(),
            resting: tokio::sync::Mutex::default(),
            refuses_cross_slot: AtomicBool::new(false),
        });
        redis.servers.renew().await?;
        let all = ShardId::all().map(|shard| redis.shared.names.slot(shard)).collect::<BTreeSet<_>>();
        for slot in all {
            redis.servers.find_for_slot(slot).await?.reader.open().await?;
        }
        redis.read_identity().await?;
        tokio::spawn(recovery::recover_on_change(Arc::downgrade(&redis), redis.shared.changes()));
        Ok(redis)
    }

    /// Uses `access` for new connections. Open connections stay open.
    ///
    /// # Errors
    /// If `access` cannot be used. The former credentials stay.
    pub fn replace_access(&self, access: RedisCredentials) -> Result<(), Error> {
        self.servers.replace_access(access)
    }

    /// Returns the store's identity, given when it was created. If it differs, this is another store, or the old one was wiped.
    pub fn genesis(&self) -> &str {
        self.genesis.get().map_or("", String::as_str)
    }

    /// Reads the store's properties, or initialises a new store.
    async fn read_identity(&self) -> Result<(), Error> {
        let shards = self.init_property("shards", &SHARDS.to_string()).await?;
        if shards.trim_end_matches(archive::WITH_ARCHIVE).trim_end_matches(archive::WITH_RESTING)
            != SHARDS.to_string()
        {
            return Err(Error::Open(format!(
                "the store of cluster `{}` has {shards} shards, and this program {SHARDS}: use the release that made it, or another \
                 `cluster.name`",
                self.shared.options.cluster
            )));
        }
        let genesis = self.init_property("genesis", &self.shared.options.genesis).await?;
        let _ = self.genesis.set(genesis);
        Ok(())
    }

    /// Returns the store's property `name`. In a new store, it is first set to `first`.
    async fn init_property(&self, name: &str, first: &str) -> Result<String, Error> {
        let call = FunctionCall::writing("keep_definition", self.shared.names.global_key("store"))
            .arg(name)
            .arg(first);
        let kept = self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await?;
        reply::read_text(name, kept)
    }

    /// Returns a counter of changed servers: restarts, promotions and moved slots.
    pub fn changes(&self) -> tokio::sync::watch::Receiver<u64> {
        self.shared.changes()
    }

    fn clone_handle(&self) -> Result<Arc<Self>, Error> {
        self.this.upgrade().ok_or_else(|| Error::Unavailable("the store is closed".to_owned()))
    }

    fn retry_until(&self) -> Instant {
        Instant::now() + self.shared.options.patience
    }

    /// Runs a writing call and retries it until the deadline. `of` is its shard, or `None` for a call without a shard or for one in doubt.
    async fn write(
        &self,
        slot: u16,
        lane: usize,
        of: Option<ShardId>,
        call: Arc<FunctionCall>,
        mut again: bool,
    ) -> Result<Value, Error> {
        let mut until = self.retry_until();
        loop {
            let why = match self.servers.find_for_slot(slot).await {
                Err(error) => error_text(&error),
                Ok(server) => {
                    let (reply, answer) = oneshot::channel();
                    server.writers.send(lane, RedisJob { call: call.clone(), until, again, of, reply }).await;
                    match answer.await {
                        Ok(RedisJobResult::Answered(value)) => return Ok(value),
                        Ok(RedisJobResult::Failed(error)) => return Err(error),
                        // This is no failure, and ends by itself. The call waits here, not in its connection's queue, where it would
                        // hold up the renewal of leases and the thaw.
                        Ok(RedisJobResult::Frozen { again: was_sent }) => {
                            tokio::time::sleep(FROZEN_PAUSE).await;
                            (again, until) = (was_sent, self.retry_until());
                            continue;
                        }
                        Ok(RedisJobResult::Elsewhere(why)) => self.renew_servers().await.unwrap_or(why),
                        Err(_dropped) => "the store is closed".to_owned(),
                    }
                }
            };
            if Instant::now() >= until {
                return Err(Error::Unavailable(why));
            }
            again = true;
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn write_shard(&self, shard: ShardId, call: FunctionCall) -> Result<Value, Error> {
        self.write_trusted(shard, Arc::new(call)).await
    }

    async fn write_trusted(&self, shard: ShardId, call: Arc<FunctionCall>) -> Result<Value, Error> {
        self.check_trusted(shard)?;
        self.write(self.shared.names.slot(shard), usize::from(shard.0), Some(shard), call, false).await
    }

    /// Like [`Self::write_trusted`], but also for a shard in doubt. Only for its recovery. The call may be a repetition.
    async fn write_in_doubt(&self, shard: ShardId, call: Arc<FunctionCall>) -> Result<Value, Error> {
        self.write(self.shared.names.slot(shard), usize::from(shard.0), None, call, true).await
    }

    /// Returns the command for a call that only reads.
    fn read_command(&self, call: &FunctionCall) -> Cmd {
        call.to_command(&self.shared.options.library, false)
    }

    /// Runs a reading command and retries it until the deadline.
    async fn read(&self, slot: u16, command: &Cmd) -> Result<Value, Error> {
        self.read_until(slot, command, self.retry_until()).await
    }

    async fn read_until(&self, slot: u16, command: &Cmd, until: Instant) -> Result<Value, Error> {
        loop {
            let why = match self.try_read(slot, command).await {
                Ok(outcome) => return outcome,
                Err(why) => why,
            };
            if Instant::now() >= until {
                return Err(Error::Unavailable(why));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Runs a reading command once. After an outer error, a retry may succeed.
    async fn try_read(&self, slot: u16, command: &Cmd) -> Result<Result<Value, Error>, String> {
        let server = self.servers.find_for_slot(slot).await.map_err(|error| error_text(&error))?;
        let mut open = match server.reader.open().await {
            Ok(open) => open,
            Err(error) => return Err(self.renew_servers().await.unwrap_or_else(|| error_text(&error))),
        };
        match line::send_command(&mut open.connection, command).await {
            Ok(value) => Ok(Ok(value)),
            Err((RedisErrorClass::Refused(text), _)) => {
                Ok(Err(Error::Unavailable(format!("redis at {}: {text}", server.place.address))))
            }
            Err((RedisErrorClass::Broken, error)) => {
                server.reader.drop_connection(open.number).await;
                Err(server.place.unavailable_error(&error).to_string())
            }
            Err((RedisErrorClass::Elsewhere, error)) => {
                server.reader.drop_connection(open.number).await;
                Err(self.renew_servers().await.unwrap_or_else(|| error.to_string()))
            }
        }
    }

    /// Looks up again which server holds which slots. Returns the reason if that fails.
    async fn renew_servers(&self) -> Option<String> {
        self.servers.renew().await.err().map(|error| error_text(&error))
    }

    async fn read_shard(&self, shard: ShardId, command: &Cmd) -> Result<Value, Error> {
        self.read(self.shared.names.slot(shard), command).await
    }

    /// Like [`Self::read_shard`], but fails if the shard is in doubt.
    async fn read_trusted(&self, shard: ShardId, command: &Cmd) -> Result<Value, Error> {
        let value = self.read_shard(shard, command).await?;
        // Check afterwards: the connection may be new, and the server another one.
        self.check_trusted(shard)?;
        Ok(value)
    }

    /// Like [`Self::read_trusted`], but the first attempt shares a round trip with other loads.
    async fn read_in_group(&self, shard: ShardId, call: &FunctionCall) -> Result<Value, Error> {
        let (slot, until) = (self.shared.names.slot(shard), self.retry_until());
        let attempt =
            async { self.servers.find_for_slot(slot).await.ok()?.loads.send(self.read_command(call)).await };
        let value =
            match tokio::time::timeout(self.shared.options.response_timeout_with_wait(), attempt).await {
                Ok(Some(value)) => value,
                _ => self.read_until(slot, &self.read_command(call), until).await?,
            };
        self.check_trusted(shard).map(|()| value)
    }

    /// Fails if the shard is in doubt.
    fn check_trusted(&self, shard: ShardId) -> Result<(), Error> {
        if self.shared.is_doubted(shard) {
            return Err(Error::Unavailable(writer::IN_DOUBT.to_owned()));
        }
        Ok(())
    }

    fn list_held(&self) -> Vec<ShardId> {
        self.shared.lock_held().keys().copied().collect()
    }

    fn lease_ms(&self) -> u64 {
        u64::try_from(self.shared.options.lease.as_millis()).unwrap_or(u64::MAX)
    }

    async fn acquire_one(&self, shard: ShardId, node: &NodeId) -> Result<Option<Grant>, Error> {
        let above = lock(&self.heard).get(&shard).copied().unwrap_or_default();
        let mut call = FunctionCall::writing("acquire", self.shared.names.lease(shard));
        call.push(node.0.as_bytes())
            .push_number(self.shared.options.boot)
            .push_number(self.lease_ms())
            .push_number(above.0);
        let value = self.write_shard(shard, call).await?;
        match self.check_answer("acquire", shard, Epoch(0), value)? {
            ScriptReply::Done(Some(epoch)) => {
                let epoch = Epoch(reply::read_number("acquire", epoch)?);
                debug_assert!(
                    epoch > above,
                    "shard {shard} was known under {above} and is granted under {epoch}"
                );
                self.shared.lock_held().insert(shard, epoch);
                self.raise_epochs(&[Grant { shard, epoch }]);
                Ok(Some(Grant { shard, epoch }))
            }
            ScriptReply::HeldBy { epoch, node, left_ms } => {
                tracing::debug!(%shard, %epoch, node, left_ms, "shard held by another node");
                Ok(None)
            }
            other => Err(Error::Corrupt(format!("redis answered acquire with {other:?}"))),
        }
    }

    async fn release_one(&self, grant: Grant) -> Result<(), Error> {
        recovery::forget_grant(self, grant);
        if self.check_known_epoch(grant.shard, grant.epoch).is_err() {
            return Ok(());
        }
        let call =
            FunctionCall::writing_fenced("release", self.shared.names.lease(grant.shard), grant.epoch.0);
        let value = self.write_shard(grant.shard, call).await?;
        reply::read_reply("release", grant.shard, grant.epoch, value).map(drop)
    }

    /// Reads a function's answer. A store that only knows an earlier epoch of a shard held here has lost its last writes, even if the
    /// server is the same: all shards held are then in doubt until they are checked.
    fn check_answer(
        &self,
        what: &str,
        shard: ShardId,
        held: Epoch,
        value: Value,
    ) -> Result<ScriptReply, Error> {
        match reply::read_reply(what, shard, held, value) {
            Err(Error::Fenced { current, .. })
                if current < held && self.shared.lock_held().get(&shard) == Some(&held) =>
            {
                tracing::error!(alarm = true, %shard, %held, %current, "store has lost an epoch");
                self.shared.doubt_held();
                Err(Error::Unavailable(writer::IN_DOUBT.to_owned()))
            }
            said => said,
        }
    }

    /// Refuses a call under an epoch that is known to be outdated, without asking the store.
    fn check_known_epoch(&self, shard: ShardId, held: Epoch) -> Result<(), Error> {
        match lock(&self.heard).get(&shard) {
            Some(&current) if current > held => Err(Error::Fenced { shard, held, current }),
            _ => Ok(()),
        }
    }
}

/// Returns an error's text without the prefix that names its kind.
fn error_text(error: &Error) -> String {
    match error {
        Error::Unavailable(text) | Error::Open(text) => text.clone(),
        other => other.to_string(),
    }
}

#[async_trait]
impl EntityStore for Redis {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        *lock(&self.node) = Some(node.clone());
        let grants = try_join_all(shards.iter().map(|shard| self.acquire_one(*shard, node))).await?;
        Ok(grants.into_iter().flatten().collect())
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        self.renew_leases(grants).await
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        // One shard that fails must not cancel the release of the others.
        join_all(grants.iter().map(|grant| self.release_one(*grant))).await.into_iter().collect()
    }

    fn raise_epochs(&self, epochs: &[Grant]) {
        let mut heard = lock(&self.heard);
        for Grant { shard, epoch } in epochs {
            let known = heard.entry(*shard).or_default();
            *known = (*known).max(*epoch);
        }
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        let found = self.read_across(ShardId::all().collect(), "holder", &[]).await?;
        found.into_iter().map(|(shard, value)| request::read_holding(shard, value)).collect()
    }

    async fn send_holdings(&self, shards: &[ShardId], found: &crate::HoldingsSender) -> Result<(), Error> {
        self.send_holdings_in_parts(shards, found).await
    }

    fn is_partitioned(&self) -> bool {
        !self.spans_slots()
    }

    async fn mark_suspect(&self, shard: ShardId, why: &str) -> Result<(), Error> {
        self.record_suspicion(shard, why).await
    }

    async fn append(&self, append: Append) -> Result<AppendResult, Error> {
        self.write_append(&append).await
    }

    fn can_append_runs(&self) -> bool {
        true
    }

    async fn append_run(&self, appends: Vec<Append>) -> Result<Vec<AppendResult>, Error> {
        self.write_run(&appends).await
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        let shard = entity.shard();
        let call = FunctionCall::reading("load", self.shared.names.lease(shard)).arg(names::entity(entity));
        request::read_loaded(entity, self.read_in_group(shard, &call).await?)
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        let shard = entity.shard();
        let mut call =
            FunctionCall::reading("records", self.shared.names.lease(shard)).arg(names::entity(entity));
        // Lua counts to 2^53.
        call.push_number(from.clamp(1, 1 << 52)).push_number(limit.min(1 << 52));
        let frames = match self.read_trusted(shard, &self.read_command(&call)).await? {
            Value::BulkString(stub) => return Err(reply::to_archived_error(entity, &stub)),
            frames => reply::read_list("records", frames)?,
        };
        frames.into_iter().map(|frame| reply::read_frame("records", frame)).collect()
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        let shard = entity.shard();
        self.check_known_epoch(shard, epoch)?;
        let call = FunctionCall::writing_fenced("save_snapshot", self.shared.names.lease(shard), epoch.0)
            .arg(names::entity(entity))
            .arg(snapshot.seq.to_be_bytes())
            .arg(snapshot.hash.0)
            .arg(super::rows::encode_snapshot(&snapshot));
        match self.check_answer("save_snapshot", shard, epoch, self.write_shard(shard, call).await?)? {
            ScriptReply::Done(_) => Ok(()),
            ScriptReply::Elsewhere(found) => {
                Err(Error::Conflict { entity: entity.clone(), expected: snapshot.seq, found })
            }
            other => Err(Error::Corrupt(format!("redis answered save_snapshot with {other:?}"))),
        }
    }

    async fn trim(&self, epoch: Epoch, entity: &EntityId, keep: u64) -> Result<u64, Error> {
        let shard = entity.shard();
        self.check_known_epoch(shard, epoch)?;
        let mut call = FunctionCall::writing_fenced("trim", self.shared.names.lease(shard), epoch.0)
            .arg(names::entity(entity));
        call.push_number(keep.min(1 << 52));
        match self.check_answer("trim", shard, epoch, self.write_shard(shard, call).await?)? {
            ScriptReply::Done(Some(trimmed)) => reply::read_number("trim", trimmed),
            other => Err(Error::Corrupt(format!("redis answered trim with {other:?}"))),
        }
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        let mut command = redis::cmd("HGETALL");
        command.arg(self.shared.names.global_key("definitions"));
        let value = self.read(self.shared.names.global_slot(), &command).await?;
        request::read_definitions(value)
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        let call = FunctionCall::writing("keep_definition", self.shared.names.global_key("definitions"))
            .arg(keys::definition(kind, version))
            .arg(text);
        match self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await? {
            Value::BulkString(kept) if kept == text.as_bytes() => Ok(()),
            _ => Err(definition_changed_error(kind, version)),
        }
    }
}

impl Redis {
    async fn add_depths(&self, shards: Vec<ShardId>) -> Result<BTreeMap<String, QueueDepth>, Error> {
        let shards = self.read_across(shards, "depths", &[]).await?;
        let shards = shards.into_values().map(request::read_depths).collect::<Result<Vec<_>, _>>()?;
        let mut depths: BTreeMap<String, QueueDepth> = BTreeMap::new();
        for (connector, depth) in shards.into_iter().flatten() {
            let all = depths.entry(connector).or_default();
            all.waiting += depth.waiting;
            all.oldest = all.oldest.into_iter().chain(depth.oldest).min();
        }
        Ok(depths)
    }
}

#[async_trait]
impl OutboxStore for Redis {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let due = self.list_due(&name_effects(connector), now, limit).await?;
        self.read_rows("o", due, request::read_effect).await
    }

    async fn list_effects_from(
        &self,
        lane: &str,
        from: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        let due = self.list_due_from(&name_effects(lane), from, limit).await?;
        self.read_rows("o", due, request::read_effect).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.find_next_due(&name_effects(connector), now).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        let shard = entity.shard();
        let call = FunctionCall::reading("outbox", self.shared.names.lease(shard)).arg(names::entity(entity));
        request::read_outbox(self.read_trusted(shard, &self.read_command(&call)).await?)
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        let shard = entity.shard();
        self.check_known_epoch(shard, epoch)?;
        let call =
            request::build_save_progress(self.shared.names.lease(shard), epoch, entity, effect, &progress)?;
        let said = self.check_answer("progress", shard, epoch, self.write_shard(shard, call).await?)?;
        Ok(matches!(said, ScriptReply::Done(_)))
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        let shard = entity.shard();
        self.check_known_epoch(shard, epoch)?;
        let call = FunctionCall::writing_fenced("remove_event", self.shared.names.lease(shard), epoch.0)
            .arg(names::entity(entity))
            .arg(names::effect(event));
        self.check_answer("remove_event", shard, epoch, self.write_shard(shard, call).await?).map(drop)
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.add_depths(self.list_held()).await
    }

    async fn read_all_depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.add_depths(ShardId::all().collect()).await
    }

    async fn share(&self, ask: &ShareRequest) -> Result<Share, Error> {
        let call =
            request::build_share(self.shared.names.global_key(&format!("share:{}", ask.connector)), ask);
        let given = self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await?;
        request::read_share(given)
    }
}

#[async_trait]
impl TimerStore for Redis {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        let due = self.list_due(TIMERS, now, limit).await?;
        self.read_rows("t", due, super::rows::read_timer).await
    }

    async fn list_all_due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        let due = self.list_due_in(ShardId::all().collect(), TIMERS, now, limit).await?;
        self.read_rows("t", due, super::rows::read_timer).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.find_next_due(TIMERS, now).await
    }
}

#[async_trait]
impl OperationsStore for Redis {
    async fn exceptions(&self, filter: &ExceptionFilter) -> Result<Vec<ExceptionRow>, Error> {
        self.list_open_exceptions(filter).await
    }

    async fn find(&self, term: &str, limit: usize) -> Result<Vec<EntityId>, Error> {
        self.find_entities(term, limit).await
    }

    async fn search(
        &self,
        prefix: &str,
        after: Option<&IndexRow>,
        limit: usize,
    ) -> Result<Vec<IndexRow>, Error> {
        self.search_index(prefix, after, limit).await
    }

    async fn index(&self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> Result<bool, Error> {
        let shard = entity.shard();
        let call = FunctionCall::writing("index", self.shared.names.lease(shard))
            .arg(names::entity(entity))
            .arg(seq.to_be_bytes())
            .arg(encode_list(entity, entries));
        match self.check_answer("index", shard, Epoch(0), self.write_shard(shard, call).await?)? {
            ScriptReply::Archived(stub) => Err(reply::to_archived_error(entity, &stub)),
            said => Ok(matches!(said, ScriptReply::Done(_))),
        }
    }

    async fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Result<Vec<JournalHead>, Error> {
        self.list_heads("heads", kind, after, limit).await
    }

    async fn list_stored_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Error> {
        self.list_heads("stored_heads", kind, after, limit).await
    }

    async fn scan_stored(&self, cursor: Vec<u8>) -> Result<ScanPart<ScannedHead>, Error> {
        self.scan_held_heads(&cursor).await
    }

    async fn scan_counted(&self, kinds: &[Arc<str>], cursor: Vec<u8>) -> Result<CountedPart, Error> {
        self.count_held(kinds, &cursor).await
    }

    async fn find_newest_resting(&self, kind: Option<&str>) -> Result<Option<Timestamp>, Error> {
        let all = self.list_due_in(ShardId::all().collect(), "N", Timestamp(i64::MAX), 1 << 31).await?;
        let wanted = all.into_iter().filter(|(.., name)| kind.is_none_or(|kind| name == kind.as_bytes()));
        Ok(wanted.map(|(at, ..)| at).max())
    }

    async fn read_whole_census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.count_entities(ShardId::all().collect()).await
    }

    async fn census(&self) -> Result<BTreeMap<(String, String), u64>, Error> {
        self.count_entities(self.list_held()).await
    }

    async fn tallies(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.sum_counters("b").await
    }

    async fn counts(&self, month: &str) -> Result<BTreeMap<String, u64>, Error> {
        self.sum_counters(&format!("d:{month}")).await
    }

    async fn notes(&self) -> Result<BTreeMap<String, String>, Error> {
        let mut command = redis::cmd("HGETALL");
        command.arg(self.shared.names.global_key("orders"));
        let value = self.read(self.shared.names.global_slot(), &command).await?;
        request::read_notes(value)
    }

    async fn set_note(&self, key: &str, value: Option<&str>) -> Result<(), Error> {
        check_note(key, value)?;
        let mut call = FunctionCall::writing("order", self.shared.names.global_key("orders")).arg(key);
        call.push_number(NOTES_MAX);
        if let Some(value) = value {
            call.push(value);
        }
        match self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await? {
            Value::Int(1) => Ok(()),
            Value::Int(0) => Err(too_many_notes_error()),
            other => Err(reply::reply_error("order", &other)),
        }
    }

    async fn set_note_once(&self, key: &str, value: &str) -> Result<(), Error> {
        check_note(key, Some(value))?;
        let call = FunctionCall::writing("keep_definition", self.shared.names.global_key("orders"))
            .arg(key)
            .arg(value);
        self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await.map(drop)
    }

    async fn measure_servers(&self) -> Result<Vec<crate::ServerUsage>, Error> {
        self.measure_primaries().await
    }

    async fn memory(&self) -> Result<Option<StoreMemory>, Error> {
        let mut all = Vec::new();
        for slot in self.servers.list_one_slot_each() {
            let info = reply::read_text("INFO", self.read(slot, redis::cmd("INFO").arg("memory")).await?)?;
            all.extend(preflight::read_memory(&info));
        }
        let per_mille = |memory: &StoreMemory| memory.limit.map(|limit| memory.used / (limit / 1_000).max(1));
        Ok(all.into_iter().max_by_key(|memory| (per_mille(memory), memory.used)))
    }

    async fn backup(&self) -> Result<BackupParts, Error> {
        RedisExport::start_unmarked(self.clone_handle()?).await
    }

    async fn back_up_moment(&self) -> Result<Option<BackupParts>, Error> {
        RedisExport::start_marked(self.clone_handle()?).await
    }

    async fn accept_data_loss(&self, shard: ShardId) -> Result<(), Error> {
        lock(&self.tail).forget(shard);
        let call = FunctionCall::writing("suspect", self.shared.names.lease(shard)).arg("");
        self.write_in_doubt(shard, Arc::new(call)).await.map(drop)
    }

    fn open_intake(self: Arc<Self>) -> Option<Arc<dyn syncline_base::intake::IntakeStore>> {
        Some(self)
    }

    fn is_shared(&self) -> bool {
        true
    }

    async fn time(&self) -> Result<Option<Timestamp>, Error> {
        // If the command is forbidden, the time is unknown.
        let answer = self.read(self.shared.names.global_slot(), &redis::cmd("TIME")).await.ok();
        let seconds = answer.and_then(|time| redis::from_redis_value::<Vec<String>>(time).ok());
        Ok(seconds
            .and_then(|time| time.first()?.parse::<i64>().ok())
            .map(|seconds| Timestamp(seconds * 1_000)))
    }

    async fn compact(&self, now: Timestamp, ended_before: Timestamp) -> Result<CompactionCounts, Error> {
        self.compact_held(now, ended_before, None).await
    }
}
