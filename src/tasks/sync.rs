//! The first sync of master data, the matching of new records, and the comparison of ids.
//!
//! The built-in entities `record_sync` and `record_list` hold all progress, and every step may be repeated, so a crash costs nothing.
//! Only the node that holds `record_sync/<process>` works for a process, one step after the other. So two records never become entities at
//! the same time without one seeing the other.

mod linking;
mod listing;
mod live;
mod planning;
mod review;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::Mutex;
use syncline_actors::blob::{Blob, BlobRef};
use syncline_actors::class::Latency;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::{EntityId, IdError};
use syncline_actors::matching::plan::list_targets;
use syncline_actors::matching::{RECORD_SYNC, to_text};
use syncline_actors::process::Process;
use syncline_actors::subscription::Subscription;
use syncline_actors::value::Value;
use syncline_base::blobs::{BlobError, BlobStore};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority, Reply};
use syncline_connector::contract::ConnectorDef;
use syncline_ingress::cursor::PageLoopDetector;
use syncline_integration::Integration;
use syncline_journal::{self as journal, SharedJournal};
use syncline_routing::{Router, blobs};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::refusal::{store_refusal, to_refusal};

use crate::upkeep::ProblemWatch;
pub use listing::ListPurpose;
pub(crate) use review::ReviewRows;
pub use review::{read_decisions, read_rows, write_decision};

/// Time between two looks at a process.
const LOOK: Duration = Duration::from_millis(500);

/// Longest pause after a look at records that must go on waiting.
const REST_MAX: Duration = Duration::from_secs(30);

/// Number of entities that are read or sent to at the same time, so that they share a flush.
const AT_ONCE: usize = 64;

/// The retention time of message ids.
const REMEMBER_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// The reason why a step was not finished.
#[derive(Debug, thiserror::Error)]
pub enum SyncError {
    /// It is tried again.
    #[error(transparent)]
    Entity(#[from] DeliverError),
    /// Likewise.
    #[error(transparent)]
    Store(#[from] journal::Error),
    /// A person must act; the text says how.
    #[error("{0}")]
    Stopped(String),
}

impl From<SyncError> for syncline_api::Refusal {
    fn from(error: SyncError) -> Self {
        match error {
            SyncError::Entity(error) => to_refusal(&error),
            SyncError::Store(error) => store_refusal(&error),
            SyncError::Stopped(why) => Self::Conflict(why),
        }
    }
}

impl From<IdError> for SyncError {
    fn from(error: IdError) -> Self {
        Self::Entity(error.into())
    }
}

impl From<BlobError> for SyncError {
    fn from(error: BlobError) -> Self {
        match error {
            BlobError::Missing(_) => {
                Self::Stopped("what was read is no longer stored; plan again".to_owned())
            }
            BlobError::Store(error) => Self::Entity(error),
        }
    }
}

/// A subscriber that keeps an id of each record.
#[derive(Debug, Clone)]
pub struct SyncSystem {
    pub subscription: Subscription,
    /// The calls that one request makes: to create, to update, to read.
    batches: [u64; 3],
    /// The requests of a day, by the connector's rate.
    rate_per_day: Option<u64>,
    /// The requests of a day that its budget leaves to work that can wait.
    budget: Option<u64>,
}

impl SyncSystem {
    fn new(subscription: &Subscription, connector: &ConnectorDef) -> Self {
        let per_day = |calls: u32, per: Duration| u128::from(calls) * 86_400_000 / per.as_millis().max(1);
        let batch = |name: Option<&Arc<str>>| {
            name.and_then(|name| connector.operations.get(name))
                .map_or(1, |operation| operation.batch_size() as u64)
        };
        Self {
            subscription: subscription.clone(),
            batches: [
                Some(subscription.operation(false)),
                Some(&subscription.operation),
                subscription.read.as_ref(),
            ]
            .map(batch),
            rate_per_day: connector.rate.and_then(|rate| u64::try_from(per_day(rate.calls, rate.per)).ok()),
            budget: connector.daily.as_ref().map(|daily| u64::from(daily.calls - daily.reserve)),
        }
    }

    pub fn name(&self) -> &str {
        &self.subscription.system
    }
}

/// A process with `match` rules, or with a subscriber whose records can be listed.
#[derive(Debug, Clone)]
pub struct SyncedProcess {
    pub process: Arc<Process>,
    pub systems: Vec<SyncSystem>,
    /// The polled sources whose records are matched: system and source.
    polls: Vec<(Arc<str>, Arc<str>)>,
}

impl SyncedProcess {
    /// Lists these processes of an integration.
    pub fn list(integration: &Integration) -> Vec<Self> {
        let catalog = &integration.catalog;
        let build = |process: &Arc<Process>| {
            let system = |target: &Subscription| {
                Some(SyncSystem::new(target, integration.connectors.get(&target.connector)?))
            };
            let mut polls = Vec::new();
            for source in integration.sources.values().filter(|source| source.poll.is_some()) {
                let sends = source.messages.values().flat_map(|rule| &rule.send);
                for send in sends.filter(|send| send.by_match && send.process.value == *process.name) {
                    polls.push((
                        send.system.clone().unwrap_or_else(|| source.name.clone()),
                        source.name.clone(),
                    ));
                }
            }
            Self {
                process: process.clone(),
                systems: list_targets(process).filter_map(system).collect(),
                polls,
            }
        };
        let all = catalog.names().into_iter().filter_map(|name| catalog.newest(name)).map(build);
        all.filter(|synced| synced.process.matching.is_some() || synced.list_listed().next().is_some())
            .collect()
    }

    pub fn kind(&self) -> &str {
        &self.process.name
    }

    /// Returns the systems whose records can be listed.
    pub fn list_listed(&self) -> impl Iterator<Item = &SyncSystem> {
        self.systems.iter().filter(|system| system.subscription.list.is_some())
    }

    /// Returns true if a list of names in the state of the sync has all of these systems.
    pub fn is_covered(&self, state: &State, field: &str) -> bool {
        let names = state.field(field).and_then(Value::as_list);
        names
            .is_some_and(|names| self.list_listed().all(|system| names.contains(&Value::from(system.name()))))
    }

    /// Returns the id of the entity of its sync.
    pub fn locate(&self) -> EntityId {
        EntityId::new(RECORD_SYNC, self.kind()).expect("the name of a process is a key")
    }
}

/// Plans and runs first syncs, matches new records, and compares ids.
#[derive(Debug)]
pub struct Syncer {
    router: Router,
    journal: SharedJournal,
    blobs: BlobStore,
    clock: SharedClock,
    pub processes: Vec<SyncedProcess>,
    /// The cursors that listings have passed.
    trails: PageLoopDetector,
    /// By process, the rows of its plan that need review.
    reviews: Mutex<BTreeMap<String, Arc<ReviewRows>>>,
}

impl Syncer {
    pub fn new(
        router: &Router,
        journal: &SharedJournal,
        clock: &SharedClock,
        processes: Vec<SyncedProcess>,
    ) -> Self {
        Self {
            router: router.clone(),
            journal: journal.clone(),
            blobs: blobs::open(router, clock),
            clock: clock.clone(),
            processes,
            trails: PageLoopDetector::default(),
            reviews: Mutex::default(),
        }
    }

    /// Works for the processes whose sync this node holds, until `stopping`.
    pub async fn run(self: Arc<Self>, mut stopping: watch::Receiver<bool>) {
        let work = self
            .processes
            .iter()
            .map(|synced| futures::future::join(self.keep_syncing(synced), self.keep_comparing(synced)));
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => {}
            _ = join_all(work) => {}
        }
    }

    async fn keep_syncing(&self, synced: &SyncedProcess) {
        let mut memory = live::MatcherMemory::default();
        let (kind, job) = (synced.kind(), format!("The sync of `{}`", synced.kind()));
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, &format!("sync:{kind}"));
        while synced.process.matching.is_some() {
            let began = Instant::now();
            let advanced = Box::pin(self.advance(synced, &mut memory)).await.map_err(|error| {
                tracing::debug!(process = kind, %error, "sync interrupted; trying again");
                error.to_string()
            });
            let has_advanced = advanced == Ok(true);
            watch.follow_job(&job, advanced.err()).await;
            let rest = (began.elapsed() * 4).clamp(LOOK, REST_MAX);
            tokio::time::sleep(if has_advanced { LOOK / 10 } else { rest }).await;
        }
    }

    /// Takes the next step. Returns true if more can be done at once.
    async fn advance(
        &self,
        synced: &SyncedProcess,
        memory: &mut live::MatcherMemory,
    ) -> Result<bool, SyncError> {
        if self.check_holds(synced).is_err() {
            return Ok(false);
        }
        let (id, state) = (synced.locate(), self.load(&synced.locate()).await?);
        let stepped = match &*state.status {
            "reading" => self.make_plan(synced, &state).await,
            "running" => self.carry_out(synced, &state).await,
            _ => Ok(false),
        };
        match stepped {
            Err(SyncError::Stopped(trouble)) => {
                let data = Value::map([("trouble", Value::from(trouble))]);
                self.send(&id, "record_sync.failed", format!("failed:{}", state.seq), data)
                    .await
                    .map(|_| true)
            }
            Ok(false) if &*state.status != "running" => self.match_waiting(synced, &state, memory).await,
            stepped => stepped,
        }
    }

    /// Refuses to go on if another node has taken the sync over.
    fn check_holds(&self, synced: &SyncedProcess) -> Result<(), DeliverError> {
        let (host, shard) = (self.router.host(), synced.locate().shard());
        host.epoch(shard).ok_or(DeliverError::NotOwner { shard })?;
        host.check_leases()
    }

    /// Returns the state of an entity; an empty one if it has no record.
    pub async fn load(&self, entity: &EntityId) -> Result<State, SyncError> {
        Ok(self.router.state(entity).await?.unwrap_or_default())
    }

    /// Returns the states of those entities that have begun.
    async fn load_all(&self, entities: Vec<EntityId>) -> Result<Vec<(EntityId, State)>, SyncError> {
        let load = |entity: EntityId| async move { self.load(&entity).await.map(|state| (entity, state)) };
        let mut all: Vec<_> = stream::iter(entities).map(load).buffered(AT_ONCE).try_collect().await?;
        all.retain(|(_, state)| state.has_begun());
        Ok(all)
    }

    /// Returns the next entities of a process, and moves `after` behind them; `None` at the end.
    async fn load_page(
        &self,
        kind: &str,
        after: &mut Option<String>,
    ) -> Result<Option<Vec<(EntityId, State)>>, SyncError> {
        let heads = self.journal.heads(kind, after.as_deref(), 500).await?;
        let Some(last) = heads.last() else { return Ok(None) };
        *after = Some(last.entity.key().to_owned());
        self.load_all(heads.into_iter().map(|head| head.entity).collect()).await.map(Some)
    }

    /// Returns up to `limit` entities that have a text in the index.
    pub async fn find(&self, text: &str, limit: usize) -> Result<Vec<EntityId>, SyncError> {
        Ok(self.journal.search(text, None, limit).await?.into_iter().map(|row| row.entity).collect())
    }

    /// Sends an event at low urgency, which the calls that follow from it inherit.
    pub async fn send(&self, to: &EntityId, name: &str, id: String, data: Value) -> Result<Reply, SyncError> {
        let body = Body::Event(Event { name: name.into(), data });
        let envelope = Envelope::from_schedule(to.clone(), id, body, self.clock.now());
        let envelope = Envelope { remember_ms: Some(REMEMBER_MS), ..envelope };
        Ok(self.router.deliver(envelope, Priority::Inside(Latency::Batch)).await?)
    }

    /// Stores a file, and returns its name. That is plain text: a reference would let people download it without masks.
    async fn write_file(&self, content: impl Into<Bytes>) -> Result<String, SyncError> {
        let blob = Blob::new(content.into(), None, None);
        self.blobs.write(None, &blob).await?;
        Ok(format!("{}:{}", blob.reference.size, blob.reference.hash))
    }

    /// Reads a file of [`Self::write_file`].
    pub async fn read_file(&self, name: &str) -> Result<Bytes, SyncError> {
        let (size, hash) = name.split_once(':').unwrap_or_default();
        let size = size.parse().unwrap_or_default();
        Ok(self
            .blobs
            .read(None, &BlobRef { hash: hash.to_owned(), size, media_type: None, filename: None })
            .await?)
    }
}

/// Returns a text field of a built-in entity; empty if it is not set.
pub fn read_text(state: &State, field: &str) -> String {
    state.field(field).and_then(to_text).unwrap_or_default()
}

/// Returns a counter of a built-in entity; 0 if it is not set.
pub fn read_count(state: &State, field: &str) -> usize {
    state.field(field).and_then(Value::as_int).and_then(|count| usize::try_from(count).ok()).unwrap_or(0)
}

fn write_count(count: usize) -> Value {
    Value::Int(i64::try_from(count).unwrap_or(i64::MAX))
}
