//! State shared by all actors of a host.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use ractor::ActorRef;
use syncline_actors::process::Catalog;
use syncline_base::clock::{Moment, SharedClock};
use syncline_base::deliver::DeliverError;
use syncline_base::telemetry::trace::{self, SpanRole};
use syncline_journal::{self as journal, EntityStore};
use syncline_model::entity::State;
use syncline_model::entity::search::SearchFields;
use syncline_model::id::{EntityId, Epoch, SHARDS, ShardId};
use syncline_model::placement::lease;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::definitions::UnreadableVersions;
use super::entity_table::{CountGuard, Route};
use super::message::ShardMessage;
use super::observer::{HostObserver, HostStats, KindCounters, WorkHints};
use super::permits::Permits;
use super::{HostConfig, HostDeps};

/// The time that an entity waits for room before the shards are asked again to evict one. Entities also leave by themselves while others wait; asking again
/// finds one that became idle just before.
const ROOM_PATIENCE: Duration = Duration::from_millis(100);

/// Maximum number of shards that one request for room visits.
pub(super) const ASKED_MAX: u16 = 16;

/// The part of each state that [`HostConfig::resident_max`] allows for.
const SMALL_STATE_BYTES: usize = 2_048;

/// State shared by all actors of a host.
#[derive(Debug)]
pub(super) struct Core {
    pub(super) config: HostConfig,
    pub(super) catalog: Catalog,
    pub(super) unreadable: UnreadableVersions,
    pub(super) journal: Arc<dyn EntityStore>,
    pub(super) clock: SharedClock,
    pub(super) hints: Arc<dyn WorkHints>,
    pub(super) observer: Arc<dyn HostObserver>,
    pub(super) permits: Permits,
    /// One permit for each entity in memory. The limit holds over all shards, however uneven they are.
    pub(super) room: Arc<Semaphore>,
    /// Number of entities waiting for room.
    wanting: Arc<AtomicUsize>,
    /// Number of entities leaving memory.
    leaving: Arc<AtomicUsize>,
    /// The bytes that count against [`HostConfig::resident_bytes_max`].
    resting_bytes: Arc<AtomicUsize>,
    /// Number of entities in memory, by shard.
    hot: Vec<AtomicUsize>,
    pub(super) stopping: AtomicBool,
    routes: Vec<RwLock<Option<Route>>>,
    /// The start time of the last successful renewal of each shard's lease.
    renewed_at: Vec<Mutex<Moment>>,
    /// The shards that are being handed over: they have no route any more, but still a lease.
    pub(super) unreleased: Mutex<BTreeMap<ShardId, Epoch>>,
    kinds: BTreeMap<Arc<str>, KindCounters>,
    /// The fields by which people find entities, by process; only processes that have any.
    pub(super) search_fields: BTreeMap<Arc<str>, SearchFields>,
}

impl Core {
    pub(super) fn new(config: HostConfig, deps: HostDeps, unreadable: UnreadableVersions) -> Self {
        let HostDeps { catalog, journal, clock, hints, observer } = deps;
        let kinds = catalog.iter().map(|process| (process.name.clone(), KindCounters::default())).collect();
        let names = catalog.names().into_iter().map(Arc::<str>::from);
        let searched = names.map(|name| (name.clone(), catalog.search_fields(&name)));
        let search_fields = searched.filter(|(_, fields)| !fields.is_empty()).collect();
        Self {
            search_fields,
            permits: Permits::new(
                config.bytes_in_flight_max,
                config.inside_in_flight_max,
                config.retry_after,
            ),
            room: Arc::new(Semaphore::new(config.resident_max)),
            wanting: Arc::default(),
            leaving: Arc::default(),
            resting_bytes: Arc::default(),
            hot: (0..SHARDS).map(|_| AtomicUsize::new(0)).collect(),
            stopping: AtomicBool::new(false),
            routes: (0..SHARDS).map(|_| RwLock::new(None)).collect(),
            renewed_at: (0..SHARDS).map(|_| Mutex::new(Moment::now(&*clock))).collect(),
            unreleased: Mutex::default(),
            kinds,
            config,
            catalog,
            unreadable,
            journal,
            clock,
            hints,
            observer,
        }
    }

    /// Refuses an entity that is bound to another region. Placement should never send one here; this is the last check, in case nodes are
    /// configured with different regions.
    pub(super) fn check_region(&self, entity: &EntityId) -> Result<(), DeliverError> {
        self.config.regions.admit(entity).map_err(|error| DeliverError::Region(error.to_string()))?;
        let own = self.config.region.as_ref().map(|region| &*region.0);
        match entity.region() {
            Some(region) if Some(region) != own => Err(DeliverError::NotOwner { shard: entity.shard() }),
            _ => Ok(()),
        }
    }

    // ---- ownership ----

    pub(super) fn route(&self, shard: ShardId) -> Option<Route> {
        self.slot(shard).read().clone()
    }

    pub(super) fn set_route(&self, shard: ShardId, route: Option<Route>) {
        *self.slot(shard).write() = route;
    }

    fn slot(&self, shard: ShardId) -> &RwLock<Option<Route>> {
        &self.routes[usize::from(shard.0)]
    }

    pub(super) fn routes(&self) -> impl Iterator<Item = (ShardId, Route)> {
        ShardId::all().filter_map(|shard| Some((shard, self.route(shard)?)))
    }

    /// Returns the route of a shard, or an error if this node does not hold it or can no longer be sure of its lease.
    pub(super) fn find_leased_route(&self, shard: ShardId) -> Result<Route, DeliverError> {
        let route = self.route(shard).ok_or(DeliverError::NotOwner { shard })?;
        let age = self.lease_age(shard);
        if !lease::is_certain(age, self.config.lease) {
            let age_ms = u64::try_from(age.as_millis()).unwrap_or(u64::MAX);
            return Err(DeliverError::InDoubt { shard, age_ms });
        }
        Ok(route)
    }

    /// Returns the time since a shard's lease was granted or last renewed, including time during which the machine was suspended.
    pub(super) fn lease_age(&self, shard: ShardId) -> Duration {
        let at = self.renewed_at[usize::from(shard.0)].lock();
        at.age(&*self.clock)
    }

    /// Notes that a call started at `at` granted or renewed the lease of a shard.
    pub(super) fn set_renewed_at(&self, shard: ShardId, at: Moment) {
        *self.renewed_at[usize::from(shard.0)].lock() = at;
    }

    /// Divides the shards or grants of one call into calls that fail independently, so that no part of the store delays another.
    pub(super) fn split<'a, T>(&self, items: &'a [T]) -> std::slice::Chunks<'a, T> {
        items.chunks(if self.journal.is_partitioned() { 1 } else { usize::from(SHARDS) })
    }

    // ---- bounds ----

    /// Waits for room for `entity`, then notifies its shard. Meanwhile asks one group of shards after the other to evict an entity.
    pub(super) fn find_room(
        self: &Arc<Self>,
        shard: ShardId,
        owner: ActorRef<ShardMessage>,
        entity: EntityId,
    ) {
        let wanting = CountGuard::new(&self.wanting);
        let core = self.clone();
        tokio::spawn(async move {
            let mut room = std::pin::pin!(core.room.clone().acquire_owned());
            let mut asked = shard;
            loop {
                match tokio::time::timeout(ROOM_PATIENCE, &mut room).await {
                    Ok(Ok(room)) => {
                        drop(wanting);
                        let _ = owner.send_message(ShardMessage::Room { entity, room });
                        return;
                    }
                    Ok(Err(_closed)) => return,
                    Err(_elapsed) => {
                        asked = ShardId((asked.0 + ASKED_MAX) % SHARDS);
                        core.make_room(asked, ASKED_MAX);
                    }
                }
            }
        });
    }

    /// Asks the next shard after `shard` that has entities in memory to evict one or to pass the request on, to at most `asked_max` shards.
    pub(super) fn make_room(&self, shard: ShardId, asked_max: u16) {
        if asked_max == 0 {
            return;
        }
        let after = (1..=SHARDS).map(|n| ShardId((shard.0 + n) % SHARDS));
        for next in after.filter(|next| self.hot[usize::from(next.0)].load(Ordering::Relaxed) > 0) {
            let asking = ShardMessage::MakeRoom { asked_max: asked_max - 1 };
            if self.route(next).is_some_and(|route| route.shard.send_message(asking).is_ok()) {
                return;
            }
        }
    }

    /// Returns true if any entity waits for room.
    pub(super) fn is_room_awaited(&self) -> bool {
        self.wanting.load(Ordering::Acquire) > 0
    }

    /// Returns true if more entities wait for room than are leaving memory.
    pub(super) fn is_short_of_room(&self) -> bool {
        self.wanting.load(Ordering::Acquire) > self.leaving.load(Ordering::Acquire)
    }

    /// Counts an entity as leaving memory until the returned guard is dropped.
    pub(super) fn count_leaving(&self) -> CountGuard {
        CountGuard::new(&self.leaving)
    }

    /// Counts the memory of a state at rest until the returned guard is dropped.
    pub(super) fn count_resting(&self, state: &State) -> CountGuard {
        // The nodes of small maps are about half empty.
        CountGuard::add(&self.resting_bytes, (2 * state.weight()).saturating_sub(SMALL_STATE_BYTES))
    }

    /// Returns true if the entities at rest take too much memory.
    pub(super) fn is_short_of_memory(&self) -> bool {
        self.resting_bytes.load(Ordering::Acquire) > self.config.resident_bytes_max
    }

    /// Returns true if the entities at rest take most of the memory that they may.
    pub(super) fn is_memory_tight(&self) -> bool {
        self.resting_bytes.load(Ordering::Acquire) > self.config.resident_bytes_max / 4 * 3
    }

    pub(super) fn set_in_memory(&self, shard: ShardId, hot: usize) {
        self.hot[usize::from(shard.0)].store(hot, Ordering::Relaxed);
    }

    /// Runs a journal call with a time limit, so that it cannot block an actor forever. After a timeout its outcome is unknown.
    pub(super) async fn call_journal<T>(
        &self,
        what: &'static str,
        call: impl Future<Output = Result<T, journal::Error>>,
    ) -> Result<T, journal::Error> {
        let span = trace::begin_nested(SpanRole::Internal, format_args!("journal {what}"));
        let (time, began) = (self.config.journal_timeout, Instant::now());
        let outcome = tokio::time::timeout(time, call).await.unwrap_or_else(|_elapsed| {
            Err(journal::Error::Unavailable(format!("`{what}` took more than {} ms", time.as_millis())))
        });
        if let (Some(span), Err(error)) = (span, &outcome) {
            span.fail(if matches!(error, journal::Error::Fenced { .. }) { "fenced" } else { "failed" });
        }
        self.report_journal_call(what, outcome.as_ref().err(), began.elapsed());
        outcome
    }

    /// Reports the outcome and duration of a journal call to the observer.
    pub(super) fn report_journal_call(
        &self,
        what: &'static str,
        error: Option<&journal::Error>,
        took: Duration,
    ) {
        let outcome = match error {
            None => "ok",
            Some(journal::Error::Fenced { .. }) => "fenced",
            Some(_) => "failed",
        };
        self.observer.on_stored(what, outcome, took);
    }

    // ---- numbers ----

    pub(super) fn count(&self, kind: &str, count: impl FnOnce(&KindCounters)) {
        if let Some(counters) = self.kinds.get(kind) {
            count(counters);
        }
    }

    pub(super) fn stats(&self) -> HostStats {
        HostStats {
            resident: self.config.resident_max.saturating_sub(self.room.available_permits()),
            in_flight: self.permits.in_flight(),
            bytes_in_flight: self.permits.bytes(),
            shards: self.routes().count(),
            kinds: self.kinds.iter().map(|(kind, counters)| (kind.clone(), counters.to_stats())).collect(),
        }
    }

    /// Refuses new messages from now on.
    pub(super) fn refuse_new(&self) {
        self.stopping.store(true, Ordering::Release);
        self.permits.close();
    }
}
