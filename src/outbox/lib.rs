//! Calls other systems: sends the effects that wait in the outbox and returns the outcomes to their entities.
//!
//! Each connector has its own task, so that a slow or dead system never slows another, and keeps to its contract: concurrency, rate,
//! circuit breaker, pauses. Effects wait in the store; memory holds a bounded part of them. An effect is sent at least once, always with
//! the same idempotency key, and never twice at a time; if a call may have been applied, the system is asked before it is repeated. The
//! outcome reaches the entity the same way as every message, and the effect stays in the store until the entity has recorded
//! it, so a crash in between loses nothing.

pub mod contract;
#[doc(hidden)]
pub mod fuzz;
pub mod import;
pub mod limits;
pub mod queue;
pub mod registry;
pub mod results;
pub mod trial;
pub mod wire;

mod attempt;
mod auth;
mod aws;
pub mod blobs;
mod body_secrets;
pub mod broker;
mod budget;
mod classify;
mod cloud;
mod connection;
mod control;
pub mod database;
mod digest;
mod encoding;
mod formula;
mod jwt;
mod mail;
mod oauth1;
mod openid;
pub mod place;
mod post;
mod ready;
mod refill;
mod renewal;
mod resolve;
mod retries;
mod scheduler;
mod seal;
mod session;
mod settle;
mod shards;
mod sign_in;
mod spans;
mod stream;
mod template;
mod token;
mod work;
mod worker;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use syncline_actors::class::{Latency, ServiceClass};
use syncline_actors::entity::State;
use syncline_actors::envelope::OutcomeClass;
use syncline_actors::id::{EffectId, EntityId, Epoch, ShardId};
use syncline_actors::outbox::OutboxRow;
use syncline_actors::time::Timestamp;
use syncline_base::blobs::BlobStore;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver, DeliverError, ReadState};
use syncline_base::secret::renew::Renewal;
use syncline_base::secret::{self, SecretLookup};
use syncline_journal::OutboxStore;
use tokio::task::JoinSet;

use attempt::ConnectorContext;
use connection::ConnectionStore;
use contract::ConnectorDef;
use control::WorkerControl;
pub use openid::OpenIdProvider;
pub use resolve::read_reference;
use results::ResultSink;
use shards::HeldShards;
pub use sign_in::{SignInAddress, SignInError};
use wire::Wire;
use worker::ConnectorWorker;

/// The reason why the connectors cannot start. Nothing was started; correct the listed problems.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Connector settings are missing or invalid.
    #[error("connectors cannot be used:\n{}", problems.join("\n"))]
    Unusable {
        /// Every problem, with its connector and the fix.
        problems: Vec<String>,
    },
}

/// Receives events about calls, for metrics.
pub trait OutboxObserver: fmt::Debug + Send + Sync + 'static {
    /// Reports a finished call. `outcome` is one of `ok`, `failed`, `unreadable`, `refused`, `throttled`, `uncertain`, `busy`, `lost`,
    /// `unsent`, and for probes `found`, `absent`, `unknown`.
    fn on_attempt(&self, connector: &str, operation: &str, outcome: &'static str, took: Duration) {
        let _ = (connector, operation, outcome, took);
    }
    /// Reports a finished effect and its age since it was journaled.
    fn on_settled(&self, connector: &str, operation: &str, class: OutcomeClass, age: Duration) {
        let _ = (connector, operation, class, age);
    }
}

/// An observer that ignores all events.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoopOutboxObserver;

impl OutboxObserver for NoopOutboxObserver {}

/// A state reader that finds nothing, for dispatchers whose connectors need no sign-in by a person.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoStates;

#[async_trait::async_trait]
impl ReadState for NoStates {
    async fn read_state(&self, _entity: &EntityId) -> Result<Option<State>, DeliverError> {
        Ok(None)
    }
}

/// Returns the epoch under which this node holds a shard; `None` if it does not hold it or is not sure.
pub type EpochLookup = Arc<dyn Fn(ShardId) -> Option<Epoch> + Send + Sync>;

/// The dependencies of [`Dispatcher`].
pub struct DispatcherDeps {
    /// The store in which effects wait.
    pub journal: Arc<dyn OutboxStore>,
    /// Delivers outcomes to the entities of this node; entities of other nodes get theirs from the node that holds them.
    pub own_entities: Arc<dyn Deliver>,
    /// Takes messages between entities to their receivers, on whichever node they are.
    pub all_entities: Arc<dyn Deliver>,
    /// Reads the states of all entities.
    pub states: Arc<dyn ReadState>,
    /// Keeps the files that calls send and fetch.
    pub blobs: BlobStore,
    /// Makes the calls.
    pub wire: Arc<dyn Wire>,
    /// Processes the results of some calls before their entities get them.
    pub results: Arc<dyn ResultSink>,
    /// The clock.
    pub clock: SharedClock,
    /// Returns the epochs of the shards that this node holds.
    pub epochs: EpochLookup,
    /// The name under which this node shares connectors' budgets with others; `None` if it shares none.
    pub shared_as: Option<String>,
    /// Receives events for metrics.
    pub observer: Arc<dyn OutboxObserver>,
    /// Connectors that start paused.
    pub paused: BTreeSet<String>,
    /// Seed for the random part of pauses between attempts.
    pub seed: u64,
}

impl fmt::Debug for DispatcherDeps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outside").field("seed", &self.seed).finish_non_exhaustive()
    }
}

/// A connector as operators see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConnectorStatus {
    /// Its name.
    pub name: Arc<str>,
    /// Its name for people.
    pub title: Arc<str>,
    /// The responsible team.
    pub owner: contract::Owner,
    /// True if a person must sign in for it.
    pub needs_person: bool,
    /// Its urgency and criticality.
    pub class: ServiceClass,
    /// True if an operator has paused it.
    pub paused: bool,
    /// State of its circuit breaker.
    pub breaker: BreakerState,
    /// The end of the pause that the system asked for, if any.
    pub throttled_until: Option<Timestamp>,
    /// Calls under way.
    pub in_flight: usize,
    /// Effects in memory that wait for their turn.
    pub queued: usize,
    /// Outcomes being delivered to their entities.
    pub settling: usize,
    /// Calls that its rate allows at once; `None` without a rate.
    pub rate_left: Option<u32>,
    /// Concurrent calls that this node may make from a budget shared between nodes; `None` if the budget is not shared.
    pub slots: Option<u32>,
    /// Effects in the store; `None` when the store does not answer.
    pub waiting: Option<u64>,
    /// Effects in the store that are not urgent.
    pub patient: Option<u64>,
    /// The time at which the oldest urgent effect was first due, however often it has been tried since.
    pub oldest: Option<Timestamp>,
}

impl ConnectorStatus {
    /// Returns true if an urgent effect has waited longer than the connector's class tolerates.
    pub fn is_late(&self, now: Timestamp) -> bool {
        self.oldest.is_some_and(|oldest| now.since(oldest) > self.class.tolerance())
    }
}

/// State of a circuit breaker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum BreakerState {
    /// Calls go through.
    #[default]
    Closed,
    /// No call goes through until then.
    Open {
        /// The time at which the next call is allowed.
        until: Timestamp,
    },
    /// One trial call checks whether the system works again.
    Trying,
}

impl ConnectorContext {
    fn new(
        contract: ConnectorDef,
        found: resolve::ResolvedSettings,
        deps: &Arc<DispatcherDeps>,
        shards: &Arc<HeldShards>,
        place: u64,
    ) -> Self {
        let connections = ConnectionStore {
            entities: deps.all_entities.clone(),
            states: deps.states.clone(),
            clock: deps.clock.clone(),
        };
        let (name, session) = (contract.name.clone(), contract.session.clone());
        let authority = auth::ConnectorCredentials::new(
            name,
            (found.scheme, found.extras),
            contract.timeout,
            contract.allow_private,
            connections,
        )
        .with_session(&found.base, session);
        Self {
            base: found.base,
            authority: Arc::new(authority),
            signers: None,
            registries: Arc::default(),
            deps: deps.clone(),
            shards: shards.clone(),
            rng: Mutex::new(StdRng::seed_from_u64(deps.seed.wrapping_add(place))),
            contract: Arc::new(contract),
        }
    }
}

/// Restarts a connector's worker after a panic. The store still has its effects.
async fn supervise(site: Arc<ConnectorContext>, control: Arc<WorkerControl>) {
    loop {
        let mut lane = JoinSet::new();
        lane.spawn(ConnectorWorker::new(site.clone(), control.clone()).run());
        match lane.join_next().await {
            Some(Err(error)) if error.is_panic() => {
                tracing::error!(connector = %site.contract.name, "connector worker panicked; restarting");
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            _ => return,
        }
    }
}

fn build_renewal(site: &Arc<ConnectorContext>, lookup: SecretLookup) -> Renewal {
    let asked = RefCell::new(Vec::new());
    let _ = resolve::resolve(&site.contract, &|reference| {
        asked.borrow_mut().push(reference.to_owned());
        lookup(reference)
    });
    let files = secret::files(asked.take().iter().map(String::as_str));
    Renewal::new(format!("connector {}", site.contract.name), files, site, move |site| {
        let found = resolve::resolve(&site.contract, &*lookup).map_err(|problems| problems.join("; "))?;
        if found.base != site.base {
            return Err("its address has changed, which needs a restart".to_owned());
        }
        site.authority.replace(found.scheme, found.extras);
        Ok(())
    })
}

/// The workers of all connectors. Dropping it stops everything at once, as a crash would;
/// [`Dispatcher::drain`] lets calls under way finish.
#[derive(Debug)]
pub struct Dispatcher {
    lanes: BTreeMap<Arc<str>, (Arc<ConnectorContext>, Arc<WorkerControl>)>,
    tasks: Mutex<JoinSet<()>>,
    journal: Arc<dyn OutboxStore>,
    shards: Arc<HeldShards>,
}

impl Dispatcher {
    /// Starts one worker per connector; each loads due effects from the store at once. `lookup` returns the value of a reference such as
    /// `env:NAME` (see [`read_reference`]).
    ///
    /// Must be called within a tokio runtime.
    pub fn start(
        connectors: Vec<ConnectorDef>,
        lookup: &dyn Fn(&str) -> Option<String>,
        deps: DispatcherDeps,
    ) -> Result<Self, Error> {
        let mut problems = Vec::new();
        let mut resolved = BTreeMap::new();
        for connector in connectors {
            match resolve::resolve(&connector, lookup) {
                Ok(found) => {
                    resolved.insert(connector.name.clone(), (connector, found));
                }
                Err(found) => problems.extend(found),
            }
        }
        if !problems.is_empty() {
            return Err(Error::Unusable { problems });
        }
        let deps = Arc::new(deps);
        let shards = Arc::new(HeldShards::new(deps.epochs.clone(), deps.clock.clone()));
        let mut sites: Vec<_> = (0_u64..)
            .zip(resolved.into_values())
            .map(|(place, (contract, found))| ConnectorContext::new(contract, found, &deps, &shards, place))
            .collect();
        let signers: renewal::Signers = sites
            .iter()
            .filter(|site| site.authority.person_grant().is_some())
            .map(|site| (site.contract.name.clone(), site.authority.clone()))
            .collect();
        let registries = registry::open_all(&sites);
        for site in &mut sites {
            site.registries.clone_from(&registries);
        }
        let mut add_builtin = |contract| {
            let (found, place) = (resolve::ResolvedSettings::without_network(), sites.len() as u64);
            sites.push(ConnectorContext::new(contract, found, &deps, &shards, place));
        };
        add_builtin(post::contract());
        if !signers.is_empty() {
            add_builtin(renewal::contract());
            sites.last_mut().expect("it was just added").signers = Some(signers);
        }
        let mut tasks = JoinSet::new();
        let mut lanes = BTreeMap::new();
        for site in sites {
            let (name, site) = (site.contract.name.clone(), Arc::new(site));
            let control = Arc::new(WorkerControl::default());
            control.pause(deps.paused.contains(&*name));
            tasks.spawn(supervise(site.clone(), control.clone()));
            lanes.insert(name, (site, control));
        }
        Ok(Self { lanes, tasks: Mutex::new(tasks), journal: deps.journal.clone(), shards })
    }

    /// Returns the renewals for connectors whose credentials are in files.
    pub fn renewals(&self, lookup: &SecretLookup) -> Vec<Renewal> {
        self.lanes.values().map(|(site, _)| build_renewal(site, lookup.clone())).collect()
    }

    /// Makes every connector read the store now, because it may hold work for which no hint was sent.
    pub fn request_refill(&self) {
        self.lanes.values().for_each(|(_, control)| control.request_refill());
    }

    /// Announces effects that were stored under `epoch`. Never waits: effects that do not fit into memory are found in the store.
    pub fn hint(&self, epoch: Epoch, rows: &[OutboxRow]) {
        for row in rows {
            if let Some((_, control)) = self.lanes.get(&row.effect.connector) {
                control.hint(row, epoch);
            } else {
                tracing::error!(
                    connector = %row.effect.connector,
                    entity = %row.entity,
                    effect = %row.effect.id,
                    "unknown connector; its effect waits in the store"
                );
            }
        }
    }

    /// Calls off an effect at its entity's request. Never waits. The outcome tells whether it was still possible.
    pub fn call_off(&self, entity: &EntityId, effect: EffectId) {
        // The effect's connector is not known here; the others ignore an effect that is not theirs.
        for (_, control) in self.lanes.values() {
            control.call_off((entity.clone(), effect));
        }
    }

    /// Pauses a connector: no further calls start. Returns false if there is no such connector.
    pub fn pause(&self, connector: &str) -> bool {
        self.set_paused(connector, true)
    }

    /// Resumes a connector. Returns false if there is no such connector.
    pub fn resume(&self, connector: &str) -> bool {
        self.set_paused(connector, false)
    }

    fn set_paused(&self, connector: &str, paused: bool) -> bool {
        let Some((_, control)) = self.lanes.get(connector) else { return false };
        control.pause(paused);
        tracing::info!(connector, paused, "connector paused or resumed");
        true
    }

    /// Returns the status of every connector, by name.
    pub async fn status(&self) -> Vec<ConnectorStatus> {
        let depths = self.journal.depths().await.ok();
        let of = |(name, (site, control)): (&Arc<str>, &(Arc<ConnectorContext>, Arc<WorkerControl>))| {
            let status = control.status();
            let depth = |latency: Latency| {
                Some(depths.as_ref()?.get(&latency.lane(name)).copied().unwrap_or_default())
            };
            let [urgent, minutes, batch] = Latency::ALL.map(depth);
            let patient = minutes.zip(batch).map(|(minutes, batch)| minutes.waiting + batch.waiting);
            ConnectorStatus {
                name: name.clone(),
                title: site.contract.title.clone(),
                owner: site.contract.owner.clone(),
                needs_person: site.authority.person_grant().is_some(),
                paused: control.is_paused(),
                breaker: status.breaker,
                throttled_until: status.throttled_until,
                in_flight: status.in_flight,
                queued: status.queued,
                settling: status.settling,
                rate_left: status.rate_left,
                slots: status.slots,
                class: site.contract.class,
                waiting: urgent.zip(patient).map(|(urgent, patient)| urgent.waiting + patient),
                patient,
                oldest: urgent.and_then(|depth| depth.oldest),
            }
        };
        let mut all: Vec<ConnectorStatus> = self.lanes.iter().map(of).collect();
        let finding = all.iter_mut().zip(self.lanes.values()).map(|(status, (site, control))| async move {
            if let Some(next_due) = status.oldest {
                status.oldest = Some(control.retries.find_oldest(site, next_due).await);
            }
        });
        futures::future::join_all(finding.collect::<Vec<_>>()).await;
        all
    }

    /// Prepares a shard for its hand-over: starts no further call for it under this epoch, and waits at most `within` for calls under way
    /// and their outcomes. The next holder probes or repeats the rest under the same key.
    pub async fn leave(&self, shard: ShardId, within: Duration) {
        let _ = tokio::time::timeout(within, self.shards.leave(shard)).await;
    }

    /// Stops starting calls, and waits for those under way and their outcomes. Returns false if some did not finish `within`: they are
    /// cut off, and the next node to start finds them in the store.
    pub async fn drain(&self, within: Duration) -> bool {
        for (_, control) in self.lanes.values() {
            control.drain();
        }
        let mut tasks = std::mem::take(&mut *self.tasks.lock());
        let all = async { while tasks.join_next().await.is_some() {} };
        tokio::time::timeout(within, all).await.is_ok()
    }
}
