//! Starts and controls the workers of all connectors.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::opaque::Opaque;
use syncline_base::secret::SecretLookup;
use syncline_base::secret::renew::Renewal;
use syncline_connector::api_end::ApiNotice;
use syncline_connector::contract::ConnectorDef;
use syncline_connector::http::wire::WireError;
use syncline_connector::queue::{QueueOptions, QueueReader};
use syncline_connector::registry::SchemaRegistry;
use syncline_connector::step_run::{StepCall, StepFailure};
use syncline_connector::{ConnectorClients, ConnectorDeps, Error, SignInAddress, SignInError};
use syncline_journal::OutboxStore;
use syncline_model::class::Latency;
use syncline_model::entity::State;
use syncline_model::id::{EffectId, EntityId, Epoch, ShardId};
use syncline_model::outbox::OutboxRow;
use syncline_model::value::Value;
use tokio::task::JoinSet;

use super::attempt::{post, renewal};
use super::context::{ConnectorContext, Signers};
use super::control::WorkerControl;
use super::daily::ledger::CallLedger;
use super::deps::DispatcherDeps;
use super::direct_read::{self, DirectReadError};
use super::key_health::KeyState;
use super::shards::HeldShards;
use super::status::ConnectorStatus;
use super::work::{PendingEffect, must_precede};
use super::worker::ConnectorWorker;

/// A new effect is compared with at most this many pending ones of its entity. With more, one read of the store serves all.
const COMPARED_MAX: usize = 16;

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

type ConnectorLane = (Arc<ConnectorContext>, Arc<WorkerControl>);

/// The workers of all connectors. Dropping it stops everything at once, as a crash would;
/// [`Dispatcher::drain`] lets calls under way finish.
#[derive(Debug)]
pub struct Dispatcher {
    connectors: Opaque<ConnectorClients>,
    lanes: Opaque<BTreeMap<Arc<str>, ConnectorLane>>,
    tasks: Opaque<Mutex<JoinSet<()>>>,
    journal: Arc<dyn OutboxStore>,
    shards: Arc<HeldShards>,
}

impl Dispatcher {
    /// Starts one worker per connector; each loads due effects from the store at once. `lookup` returns the value of a reference such as
    /// `env:NAME` (see [`read_reference`](syncline_connector::read_reference)).
    ///
    /// Must be called within a tokio runtime. Daily budgets are counted in memory; see [`Self::start_with_ledger`].
    pub fn start(
        connectors: Vec<ConnectorDef>,
        lookup: &dyn Fn(&str) -> Option<String>,
        deps: DispatcherDeps,
    ) -> Result<Self, Error> {
        Self::start_with_ledger(connectors, lookup, deps, None)
    }

    /// Starts the workers like [`Self::start`], and counts calls against daily budgets in `ledger`.
    pub fn start_with_ledger(
        connectors: Vec<ConnectorDef>,
        lookup: &dyn Fn(&str) -> Option<String>,
        deps: DispatcherDeps,
        ledger: Option<&CallLedger>,
    ) -> Result<Self, Error> {
        let connector_deps = ConnectorDeps {
            wire: deps.wire.clone(),
            clock: deps.clock.clone(),
            entities: deps.all_entities.clone(),
            states: deps.states.clone(),
        };
        let connectors = Opaque::new(ConnectorClients::open(connectors, lookup, connector_deps)?);
        let deps = Arc::new(deps);
        let shards =
            Arc::new(HeldShards::new(deps.epochs.clone(), deps.rollbacks.clone(), deps.clock.clone()));
        let signers: Signers = connectors
            .clients()
            .filter(|client| client.authority.person_grant().is_some())
            .map(|client| (client.contract.name.clone(), client.authority.clone()))
            .collect();
        let built_in = [Some(post::contract()), (!signers.is_empty()).then(renewal::contract)];
        let built_in = built_in.into_iter().flatten().map(|contract| connectors.open_built_in(contract));
        let mut sites: Vec<_> = (0_u64..)
            .zip(connectors.clients().cloned().chain(built_in))
            .map(|(place, client)| ConnectorContext {
                ledger: ledger.cloned(),
                ..ConnectorContext::new(client, connectors.registries(), &deps, &shards, place)
            })
            .collect();
        if !signers.is_empty() {
            sites.last_mut().expect("the connector for renewals is the last").signers = Some(signers);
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
        Ok(Self {
            connectors,
            lanes: Opaque::new(lanes),
            tasks: Opaque::new(Mutex::new(tasks)),
            journal: deps.journal.clone(),
            shards,
        })
    }

    /// Makes every connector read the store now, because it may hold work for which no hint was sent.
    pub fn request_refill(&self) {
        self.lanes.values().for_each(|(_, control)| control.request_refill());
    }

    /// Announces effects that were stored under `epoch`. Never waits: effects that do not fit into memory are found in the store.
    pub fn hint(&self, epoch: Epoch, rows: &[OutboxRow]) {
        self.announce(epoch, rows, false, None);
    }

    /// Like [`Self::hint`], for effects that an outcome or a letter has caused. They go before others of their latency.
    pub fn hint_follow_ups(&self, epoch: Epoch, rows: &[OutboxRow]) {
        self.announce(epoch, rows, true, None);
    }

    /// Like [`Self::hint`]. With the state of their entity, an effect that has no other before it is sent without a read of the store.
    #[doc(hidden)]
    pub fn announce(&self, epoch: Epoch, rows: &[OutboxRow], is_follow_up: bool, sender: Option<&State>) {
        let pending = sender.map(|state| &state.pending).filter(|pending| pending.len() <= COMPARED_MAX);
        for row in rows {
            if let Some((_, control)) = self.lanes.get(&row.effect.connector) {
                let is_first =
                    pending.is_some_and(|all| !all.values().any(|other| must_precede(other, &row.effect)));
                control.hint(PendingEffect {
                    is_follow_up,
                    is_first,
                    ..PendingEffect::new(row.clone(), epoch)
                });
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

    /// Runs a read operation for a caller who waits, under the limits that the connector's effects have. Refuses any other operation.
    pub async fn read(
        &self,
        connector: &str,
        operation: &str,
        input: &Value,
    ) -> Result<Value, DirectReadError> {
        let unknown =
            || DirectReadError::Unavailable(format!("`{connector}.{operation}` is not a read operation"));
        let (site, control) = self.lanes.get(connector).ok_or_else(unknown)?;
        let operation =
            site.contract.operations.get(operation).filter(|found| found.is_read).ok_or_else(unknown)?;
        direct_read::read(site, control, operation, input).await
    }

    /// Like [`Dispatcher::read`], with an operation of a draft of the integration.
    #[doc(hidden)]
    pub async fn read_drafted(&self, call: &StepCall) -> Result<Value, DirectReadError> {
        let lane = self.lanes.get(&*call.connector).filter(|_| call.operation.is_read);
        let unknown =
            || DirectReadError::Unavailable(format!("`{}` is not a read operation", call.operation.name));
        let (site, control) = lane.ok_or_else(unknown)?;
        direct_read::read(site, control, &call.operation, &call.input).await
    }

    /// Runs a connector's checks, under the limits that its effects have.
    pub async fn check(&self, connector: &str) -> Result<Vec<StepFailure>, DirectReadError> {
        let (site, control) = self
            .lanes
            .get(connector)
            .ok_or_else(|| DirectReadError::Unavailable(format!("there is no connector `{connector}`")))?;
        direct_read::check(site, control).await
    }

    /// Returns the contracts of all connectors.
    pub fn list_contracts(&self) -> impl Iterator<Item = &ConnectorDef> {
        self.lanes.values().map(|(site, _)| -> &ConnectorDef { &site.contract })
    }

    /// Returns those that have an operation.
    pub fn list_offering<'d>(&'d self, operation: &'d str) -> impl Iterator<Item = &'d ConnectorDef> {
        self.list_contracts().filter(move |contract| contract.operations.contains_key(operation))
    }

    /// Pauses a connector: no further calls start. Returns false if there is no such connector.
    pub fn pause(&self, connector: &str) -> bool {
        self.set_paused(connector, true)
    }

    /// Resumes a connector. Returns false if there is no such connector.
    pub fn resume(&self, connector: &str) -> bool {
        self.set_paused(connector, false)
    }

    /// Returns true if an operator has paused the connector.
    pub fn is_paused(&self, connector: &str) -> bool {
        self.lanes.get(connector).is_some_and(|(_, control)| control.is_paused())
    }

    fn set_paused(&self, connector: &str, paused: bool) -> bool {
        let Some((_, control)) = self.lanes.get(connector) else { return false };
        control.pause(paused);
        tracing::info!(connector, paused, "connector paused or resumed");
        true
    }

    /// Returns whether a connector's system accepts this node's key, and the references of its secrets.
    #[doc(hidden)]
    pub fn read_key_state(&self, connector: &str) -> (KeyState, Vec<String>) {
        self.lanes.get(connector).map_or((KeyState::Unknown, Vec::new()), |(site, _)| {
            (site.key_health.lock().to_state(site.deps.clock.now()), site.authority.list_references())
        })
    }

    /// Returns the operations that were answered since the last call, each with the system's notice about its end, if it sent one.
    #[doc(hidden)]
    pub fn take_api_notices(&self, connector: &str) -> BTreeMap<Arc<str>, Option<ApiNotice>> {
        self.lanes.get(connector).map_or_default(|(site, _)| std::mem::take(&mut *site.api_notices.lock()))
    }

    /// Returns the status of every connector, by name, with the queues of this node's shards.
    pub async fn status(&self) -> Vec<ConnectorStatus> {
        self.describe(self.journal.depths().await.ok()).await
    }

    /// Like [`Self::status`], without the queues, so that it does not ask the store.
    #[doc(hidden)]
    pub async fn list_states(&self) -> Vec<ConnectorStatus> {
        self.describe(None).await
    }

    /// Like [`Self::status`], with the queues of all nodes.
    pub async fn read_cluster_status(&self) -> Vec<ConnectorStatus> {
        self.describe(self.journal.read_all_depths().await.ok()).await
    }

    async fn describe(
        &self,
        depths: Option<BTreeMap<String, syncline_journal::QueueDepth>>,
    ) -> Vec<ConnectorStatus> {
        let of = |(name, (site, control)): (&Arc<str>, &ConnectorLane)| {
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
                is_watching: site.contract.watch.is_some(),
                paused: control.is_paused(),
                breaker: status.breaker,
                throttled_until: status.throttled_until,
                in_flight: status.in_flight,
                queued: status.queued,
                settling: status.settling,
                rate_left: status.rate_left,
                slots: status.slots,
                daily: status.daily,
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

/// Shortcuts to the [`ConnectorClients`].
impl Dispatcher {
    /// Returns the clients of the connectors.
    pub fn connectors(&self) -> &Opaque<ConnectorClients> {
        &self.connectors
    }

    /// See [`ConnectorClients::renewals`].
    pub fn renewals(&self, lookup: &SecretLookup) -> Vec<Renewal> {
        self.connectors.renewals(lookup)
    }

    /// See [`ConnectorClients::find_registry`].
    pub fn find_registry(&self, connector: &str) -> Option<Arc<SchemaRegistry>> {
        self.connectors.find_registry(connector)
    }

    /// See [`ConnectorClients::subscribe`].
    pub async fn subscribe(
        &self,
        connector: &str,
        queue: &QueueOptions,
    ) -> Result<Box<dyn QueueReader>, WireError> {
        self.connectors.subscribe(connector, queue).await
    }

    /// See [`ConnectorClients::can_rewind`].
    pub fn can_rewind(&self, connector: &str) -> bool {
        self.connectors.can_rewind(connector)
    }

    /// See [`ConnectorClients::begin_sign_in`].
    pub fn begin_sign_in(&self, connector: &str, who: &str) -> Result<SignInAddress, SignInError> {
        self.connectors.begin_sign_in(connector, who)
    }

    /// See [`ConnectorClients::finish_sign_in`].
    pub async fn finish_sign_in(&self, answer: &BTreeMap<String, String>) -> Result<String, SignInError> {
        self.connectors.finish_sign_in(answer).await
    }
}
