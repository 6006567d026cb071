//! A scheduler with a store, shards and a clock that a test controls. Whatever the scheduler decides is performed at once, as its worker does,
//! and held against the rules that it must keep at any time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_connector::contract::{self, ConnectorDef};
use syncline_journal::share::ShareRequest;
use syncline_journal::stream::{FIRST_EVENT, is_event};
use syncline_model::class::Latency;
use syncline_model::decision::Effect;
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::id::{EffectId, EntityId, Epoch, ShardId};
use syncline_model::outbox::{AttemptProgress, OutboxRow};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::super::{NoAnswer, Scheduler, SchedulerContext, StoreRead, WorkerAction};
use crate::shards::ShardView;
use crate::work::{
    CallKind, EffectKey, PendingEffect, StepReport, StepResult, Throttle, build_outcome, must_precede,
};

/// `put` may be sent again; `create` must be probed if it may have been applied.
const ERP: &str = r#"
connector: erp
owner: {team: erp-team}
base_url: http://127.0.0.1:7700/erp/
auth: {scheme: none}
ordered: true
limits: {concurrency: 4}
breaker: {failures: 2, open_for: 5s}
operations:
  put:
    method: PUT
    path: "/orders/{input.id}"
    headers: {Idempotency-Key: key}
    idempotency: header
    uncertain: resend
  create:
    method: POST
    path: /orders
    headers: {Idempotency-Key: key}
    idempotency: header
    uncertain: probe
    probe:
      method: GET
      path: /orders
      query: {external: input.id}
      found: "status == 200"
      absent: "status == 404"
"#;

/// The shards of a node, and what surrounds its scheduler.
#[derive(Debug)]
pub(super) struct Surroundings {
    pub(super) at: Timestamp,
    pub(super) is_paused: bool,
    pub(super) is_draining: bool,
    pub(super) held: BTreeMap<ShardId, Epoch>,
    pub(super) since: BTreeMap<ShardId, Timestamp>,
    pub(super) leaving: BTreeMap<ShardId, Epoch>,
}

impl ShardView for Surroundings {
    fn epoch(&self, shard: ShardId) -> Option<Epoch> {
        self.held.get(&shard).copied()
    }

    fn tenure_start(&self, shard: ShardId) -> Option<Timestamp> {
        self.since.get(&shard).copied()
    }

    fn leaving(&self, shard: ShardId) -> Option<Epoch> {
        self.leaving.get(&shard).copied()
    }
}

impl Surroundings {
    pub(super) fn now(&self) -> SchedulerContext<'_> {
        SchedulerContext {
            at: self.at,
            is_paused: self.is_paused,
            is_draining: self.is_draining,
            shards: self,
        }
    }
}

pub(super) struct Bench {
    pub(super) scheduler: Scheduler,
    pub(super) around: Surroundings,
    pub(super) contract: Arc<ConnectorDef>,
    pub(super) store: BTreeMap<EffectKey, OutboxRow>,
    pub(super) store_is_down: bool,
    /// How often the store was asked for the earlier effects of an entity.
    pub(super) order_checks: usize,
    /// Calls under way.
    pub(super) calls: BTreeMap<EffectKey, (PendingEffect, CallKind)>,
    /// Outcomes on their way to their entities.
    pub(super) outcomes: BTreeMap<EffectKey, (PendingEffect, Outcome)>,
    /// Requests for a share of a common budget, each with its time.
    pub(super) requests: Vec<(Timestamp, ShareRequest)>,
}

/// Names effect number `n` of an entity.
pub(super) fn key(entity: &str, n: u64) -> EffectKey {
    (EntityId::new("order", entity).expect("a legal key"), EffectId { seq: n, n: 0 })
}

/// Names the first event of record number `seq` of an entity.
pub(super) fn event_key(entity: &str, seq: u64) -> EffectKey {
    (key(entity, seq).0, EffectId { seq, n: FIRST_EVENT })
}

impl Bench {
    /// A connector that no other node uses. `change` edits its contract.
    pub(super) fn new(change: impl FnOnce(&mut ConnectorDef)) -> Self {
        Self::shared_as(None, change)
    }

    pub(super) fn shared_as(node: Option<&str>, change: impl FnOnce(&mut ConnectorDef)) -> Self {
        let mut contract = contract::read("erp.yaml", ERP).expect("the contract is valid");
        change(&mut contract);
        let (contract, at) = (Arc::new(contract), Timestamp(1_000_000));
        let around = Surroundings {
            at,
            is_paused: false,
            is_draining: false,
            held: ShardId::all().map(|shard| (shard, Epoch(1))).collect(),
            since: ShardId::all().map(|shard| (shard, Timestamp(0))).collect(),
            leaving: BTreeMap::new(),
        };
        Self {
            scheduler: Scheduler::new(contract.clone(), node.map(str::to_owned), at),
            around,
            contract,
            store: BTreeMap::new(),
            store_is_down: false,
            order_checks: 0,
            calls: BTreeMap::new(),
            outcomes: BTreeMap::new(),
            requests: Vec::new(),
        }
    }

    // ---- events ----

    /// Stores an effect and tells nobody.
    pub(super) fn store(&mut self, key: &EffectKey, operation: &str, latency: Latency) -> OutboxRow {
        let now = self.around.at;
        let effect = Effect {
            id: key.1,
            name: operation.into(),
            connector: "erp".into(),
            operation: operation.into(),
            input: Value::Null,
            undoes: None,
            due: now,
        };
        let progress =
            AttemptProgress { due: now, attempts: 0, uncertain: false, called_off: false, last: "".into() };
        let row = OutboxRow {
            entity: key.0.clone(),
            effect,
            correlation_id: "".into(),
            traceparent: None,
            since: now,
            progress,
            latency,
        };
        self.store.insert(key.clone(), row.clone());
        row
    }

    /// Stores an effect and tells the scheduler.
    pub(super) fn emit_as(&mut self, key: &EffectKey, operation: &str, latency: Latency) {
        let row = self.store(key, operation, latency);
        if let Some(epoch) = self.around.epoch(row.entity.shard()) {
            self.scheduler.on_hint(PendingEffect::new(row, epoch), &self.around.now());
        }
        self.perform_round();
    }

    /// Stores urgent effects that may be sent again, and tells the scheduler.
    pub(super) fn emit(&mut self, keys: &[EffectKey]) {
        for key in keys {
            self.emit_as(key, "put", Latency::Realtime);
        }
    }

    pub(super) fn call_off(&mut self, key: &EffectKey) {
        if let Some(row) = self.store.get_mut(key) {
            row.progress.called_off = true;
        }
        self.scheduler.on_called_off(key.clone(), &self.around.now());
        self.perform_round();
    }

    pub(super) fn wait(&mut self, ms: u64) {
        self.around.at = self.around.at.plus(Duration::from_millis(ms));
        self.perform_round();
    }

    /// Ends a call. `sound` is true if the system answered normally, and `None` if it was not called.
    pub(super) fn end(
        &mut self,
        key: &EffectKey,
        sound: Option<bool>,
        ended: impl FnOnce(&PendingEffect) -> StepResult,
    ) {
        self.end_throttled(key, sound, None, ended);
    }

    pub(super) fn end_throttled(
        &mut self,
        key: &EffectKey,
        sound: Option<bool>,
        throttled: Option<Throttle>,
        ended: impl FnOnce(&PendingEffect) -> StepResult,
    ) {
        let (work, _) = self.calls.remove(key).unwrap_or_else(|| panic!("no call of {key:?} is under way"));
        let ended = ended(&work);
        if let StepResult::Later(progress) = &ended {
            self.store.get_mut(key).expect("only an effect in the store is tried again").progress =
                progress.clone();
        }
        self.scheduler.on_call_ended(StepReport { work, ended, sound, throttled }, &self.around.now());
        self.perform_round();
    }

    /// Ends a call that the system did not answer. The next attempt is due after `ms`.
    pub(super) fn retry_after(&mut self, key: &EffectKey, ms: u64) {
        let due = self.around.at.plus(Duration::from_millis(ms));
        self.end(key, Some(false), |work| StepResult::Later(progress_until(work, due)));
    }

    /// Ends a call with success, and delivers the outcome.
    pub(super) fn succeed(&mut self, key: &EffectKey) {
        self.end(key, Some(true), |work| {
            StepResult::Settled(build_outcome(&work.row, OutcomeClass::Ok, Value::Null, "", None))
        });
        self.deliver(key);
    }

    /// Delivers an outcome. Its entity takes it unless another node may know better.
    pub(super) fn deliver(&mut self, key: &EffectKey) -> OutcomeClass {
        let (work, outcome) = self.outcomes.remove(key).unwrap_or_else(|| panic!("{key:?} has no outcome"));
        let current = self.around.epoch(key.0.shard());
        if current == Some(work.epoch) || (current.is_some() && outcome.class == OutcomeClass::Ok) {
            self.store.remove(key);
        }
        self.scheduler.on_settled(key, work.epoch, &self.around.now());
        self.perform_round();
        outcome.class
    }

    /// Another node holds the entity's shard for a while and ends the effects in `ended`. Then this node has it again.
    pub(super) fn lose_and_regain(&mut self, entity: &EntityId, ended: &[EffectKey]) {
        let (shard, at) = (entity.shard(), self.around.at);
        let last = self.around.held.get(&shard).map_or(1, |epoch| epoch.0);
        self.around.held.insert(shard, Epoch(last + 2));
        self.around.since.insert(shard, at);
        for key in ended {
            self.store.remove(key);
        }
        self.look();
    }

    /// Makes the scheduler read the store, as a node does after it got a shard.
    pub(super) fn look(&mut self) {
        for latency in Latency::ALL {
            self.scheduler.on_overflow(latency);
        }
        self.perform_round();
    }

    // ---- actions ----

    pub(super) fn perform_round(&mut self) {
        self.scheduler.begin_round(&self.around.now());
        for _ in 0..100_000 {
            let Some(action) = self.scheduler.next_action(&self.around.now()) else { return };
            match action {
                WorkerAction::Call(work, kind) => self.call(work, kind),
                WorkerAction::Settle(work, outcome) => {
                    let key = work.key();
                    assert!(!self.calls.contains_key(&key), "{key:?} ends while it is called");
                    assert!(self.outcomes.insert(key, (work, outcome)).is_none(), "two outcomes at a time");
                }
                action @ (WorkerAction::CallBatch(..)
                | WorkerAction::ExchangeCounts(_)
                | WorkerAction::StartRead) => {
                    panic!("{action:?}, though the connector has neither batches nor a daily budget");
                }
                WorkerAction::Read(read) => self.read(read),
                WorkerAction::RequestShare(ask) => self.requests.push((self.around.at, ask)),
            }
        }
        panic!("a round does not end");
    }

    fn call(&mut self, work: PendingEffect, kind: CallKind) {
        let (key, around) = (work.key(), &self.around);
        assert!(!self.outcomes.contains_key(&key), "{key:?} is called though it has an outcome");
        assert!(
            !around.is_paused && !around.is_draining,
            "{key:?} is called though the connector stands still"
        );
        assert!(around.may_start(key.0.shard(), work.epoch), "{key:?} is called by a node that may not");
        let row = self.store.get(&key).unwrap_or_else(|| panic!("{key:?} is called though it has ended"));
        assert!(row.progress.due <= around.at, "{key:?} is called before it is due");
        let earlier = self
            .store
            .values()
            .find(|earlier| earlier.entity == row.entity && must_precede(&earlier.effect, &row.effect));
        if self.contract.ordered || is_event(key.1) {
            assert!(earlier.is_none(), "{key:?} is called before {earlier:?}");
        }
        assert!(self.calls.insert(key, (work, kind)).is_none(), "two calls of one effect at a time");
        assert!(self.calls.len() <= self.contract.concurrency as usize, "too many calls at a time");
    }

    fn read(&mut self, read: StoreRead) {
        let now = self.around.now();
        let answered = if self.store_is_down { Err(NoAnswer) } else { Ok(()) };
        let of_entity = |entity: &EntityId| {
            let rows = self.store.values().filter(|row| row.entity == *entity);
            answered.map(|()| rows.cloned().collect())
        };
        match read {
            StoreRead::Earlier(work, kind) => {
                self.order_checks += 1;
                let rows = of_entity(&work.row.entity);
                self.scheduler.on_earlier(work, kind, rows, &now);
            }
            StoreRead::CalledOff(key, epoch) => {
                self.scheduler.on_called_off_read(&key, epoch, of_entity(&key.0), &now);
            }
            StoreRead::Page(page) => {
                let is_due = |row: &&OutboxRow| row.latency == page.latency && row.progress.due <= page.at;
                let mut rows: Vec<_> = self.store.values().filter(is_due).cloned().collect();
                rows.sort_by_key(|row| row.progress.due);
                rows.truncate(page.limit);
                self.scheduler.on_page(page, answered.map(|()| rows), &now);
            }
            StoreRead::PageAhead(page) => {
                let is_ahead = |row: &&OutboxRow| row.latency == page.latency && row.progress.due >= page.at;
                let mut rows: Vec<_> = self.store.values().filter(is_ahead).collect();
                rows.sort_by_key(|row| row.progress.due);
                let rows = rows.into_iter().take(page.limit).cloned().collect();
                self.scheduler.on_page_ahead(&page, answered.map(|()| rows), &now);
            }
            StoreRead::NextDue(latency, after) => {
                let rows = self.store.values().filter(|row| row.latency == latency);
                let due = rows.map(|row| row.progress.due).filter(|due| *due > after).min();
                self.scheduler.on_next_due(answered.map(|()| due), &now);
            }
        }
    }

    // ---- questions ----

    /// The effects that are called now, such as `A1 B1`.
    pub(super) fn calling(&self) -> String {
        let names = self.calls.keys().map(|(entity, effect)| format!("{}{}", entity.key(), effect.seq));
        names.collect::<Vec<_>>().join(" ")
    }

    /// Milliseconds until the scheduler wants to go on by itself.
    pub(super) fn wakes_in(&self) -> u128 {
        self.scheduler.wake_at(&self.around.now()).since(self.around.at).as_millis()
    }
}

/// The progress of an effect whose attempt failed without a doubt.
pub(super) fn progress_until(work: &PendingEffect, due: Timestamp) -> AttemptProgress {
    AttemptProgress { due, attempts: work.row.progress.attempts + 1, ..work.row.progress.clone() }
}
