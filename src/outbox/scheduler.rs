//! Decides which effects of a connector are loaded from the store, sent and settled, and when.
//!
//! A state machine without tasks, clock or I/O: [`super::worker`] reports every event through an `on_` method, and performs the actions that
//! [`Scheduler::next_action`] returns. The time, the switches of the connector and the shards of this node come with each call, as [`SchedulerContext`].
//!
//! ```text
//!  hint, page of the store ──► ready ──► running ──► settling ──► forgotten: the store no longer has it
//!                              ▲   │        │
//!      earlier effect settled  │   ▼        └──► forgotten: the store has it until its next attempt is due
//!                              parked
//! ```
//!
//! - An effect in memory is known by its key, so it is never loaded or sent twice at a time.
//! - An effect waits (parked) while the store has an earlier one of its entity, if the connector keeps their order. Events of streams
//!   always keep theirs.
//! - A call starts only if [`CallBudget`] allows it, the connector is not paused, and this node still holds the shard under the epoch in which
//!   the effect was read.
//! - Memory is bounded: a part of the effects is ready, the rest waits in the store. [`ReadyQueues`] decides which of them is next, [`RefillSchedule`] when
//!   the store is read, and [`LookAhead`] where it is read past a backlog.
//!
//! Because the scheduler is pure, ordering, retries, limits and lost shards are tested in milliseconds, also with random events.

mod ahead;
mod batches;
mod budget;
mod events;
mod reads;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use syncline_connector::contract::ConnectorDef;
use syncline_journal::share::ShareRequest;
use syncline_journal::stream::is_event;
use syncline_model::class::Latency;
use syncline_model::envelope::Outcome;
use syncline_model::id::{EntityId, Epoch, ShardId};
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

use self::batches::FormingBatch;
use self::budget::{CallBudget, WaitReason};
use super::control::WorkerStatus;
use super::daily::{DailyBudget, DayUsage};
use super::look_ahead::LookAhead;
use super::party::TurnParty;
use super::ready::{QUEUE_MAX, ReadyQueues, patient_slots};
use super::refill::{ByLatency, RefillSchedule};
use super::shards::ShardView;
use super::watch::begin_watching;
use super::work::{CallKind, EffectKey, EffectStep, PendingEffect, must_precede};
use crate::work::ConnectorRules as _;

/// Number of effects loaded from the store at once.
const PAGE: usize = 256;

/// Number of effects in memory above which no event of a stream is parked. It is above the limits of [`has_room`], so that no page brings
/// such an event back at once.
const KNOWN_MAX: usize = QUEUE_MAX * 16;

/// The time and the node's state, as the scheduler needs them for an event.
#[derive(Clone, Copy)]
pub(super) struct SchedulerContext<'a> {
    /// The time.
    pub(super) at: Timestamp,
    /// True if no further calls may start.
    pub(super) is_paused: bool,
    /// True if the connector stops after the calls under way and their outcomes.
    pub(super) is_draining: bool,
    /// The shards that this node holds.
    pub(super) shards: &'a dyn ShardView,
}

/// An action for the worker.
#[derive(Debug)]
pub(super) enum WorkerAction {
    /// Call the system. [`Scheduler::on_call_ended`] takes the report.
    Call(PendingEffect, CallKind),
    /// Call the system once for all these effects. [`Scheduler::on_batch_ended`] takes the reports.
    CallBatch(Vec<PendingEffect>, CallKind),
    /// Start the direct read that has waited longest. [`Scheduler::on_read_ended`] takes the report.
    StartRead,
    /// Write this node's count of calls, if there is news, and read those of all nodes. [`Scheduler::on_counts`] takes them.
    ExchangeCounts(Option<DayUsage>),
    /// Deliver the outcome to the entity, which ends the effect. [`Scheduler::on_settled`] takes the end.
    Settle(PendingEffect, Outcome),
    /// Read the store. The answer must come before any other event.
    Read(StoreRead),
    /// Ask the store for a share of the budget that all nodes have together. [`Scheduler::on_share`] takes it.
    RequestShare(ShareRequest),
}

/// A read of the store that the scheduler requests.
#[derive(Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "it is passed on at once, and a box would cost an allocation for each call"
)]
pub(super) enum StoreRead {
    /// The effects of the entity, to find those that must be sent before this one. [`Scheduler::on_earlier`] takes them.
    Earlier(PendingEffect, CallKind),
    /// The effects of the entity, to find the one that it called off. [`Scheduler::on_called_off_read`] takes them.
    CalledOff(EffectKey, Epoch),
    /// Effects that are due. [`Scheduler::on_page`] takes them.
    Page(DuePage),
    /// Effects that are due at the time of the page or later. [`Scheduler::on_page_ahead`] takes them.
    PageAhead(DuePage),
    /// The time at which the next effect of this latency is due, after this time. [`Scheduler::on_next_due`] takes the answer.
    NextDue(Latency, Timestamp),
}

/// Says that the store did not answer a read.
#[derive(Debug, Clone, Copy)]
pub(super) struct NoAnswer;

/// A page of due effects to read from the store.
#[derive(Debug)]
pub(super) struct DuePage {
    pub(super) latency: Latency,
    /// The time at which they must be due; for a page ahead, the time at which it begins.
    pub(super) at: Timestamp,
    /// Maximum number of effects to read. It counts those in memory, which the store returns again.
    pub(super) limit: usize,
    /// The shards held before the read: another node may end an effect between the read and its answer.
    held: BTreeMap<ShardId, Epoch>,
}

/// The stage of an effect in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EffectStage {
    /// Waits for a turn of this party.
    Ready(TurnParty),
    /// Waits for an earlier effect of its entity.
    Parked,
    Running {
        called_off: bool,
        is_urgent: bool,
        /// False if another effect of its batch holds the slot.
        takes_slot: bool,
    },
    Settling,
}

/// The state machine behind the worker of one connector.
#[derive(Debug)]
pub(super) struct Scheduler {
    contract: Arc<ConnectorDef>,
    /// Every effect in memory.
    known: BTreeMap<EffectKey, EffectStage>,
    ready: ReadyQueues,
    parked: BTreeMap<EntityId, Vec<PendingEffect>>,
    /// Ready effects that the store or their entity has shown to be the first for their receiver.
    first_letters: BTreeSet<EffectKey>,
    /// Number of calls under way.
    running: usize,
    /// Number of calls under way that are not urgent.
    patient: usize,
    /// Number of direct reads that wait for a turn.
    reads_waiting: usize,
    /// True if a direct read has started since the last effect that is not urgent.
    was_read_last: bool,
    /// Number of outcomes being delivered.
    settling: usize,
    /// Effects whose last attempt could not be recorded, with the epoch of that attempt: they may have been applied, whatever the store says.
    doubtful: BTreeMap<EffectKey, Epoch>,
    budget: CallBudget,
    daily: Option<DailyBudget>,
    /// True if an operation can join calls.
    has_batches: bool,
    forming: Option<FormingBatch>,
    refill: RefillSchedule,
    ahead: ByLatency<LookAhead>,
    /// Effects called off that are not in memory: the store may have them.
    called_off: VecDeque<EffectKey>,
    /// The latency whose last page is in memory, so that the store can tell when its next effect is due, and the time of that page.
    exhausted: Option<(Latency, Timestamp)>,
    /// Calls and outcomes that [`Self::next_action`] has yet to return.
    decided: VecDeque<WorkerAction>,
}

impl Scheduler {
    /// Creates the state machine of a connector. `node` is the name under which this node shares budgets with others, if it does.
    pub(super) fn new(contract: Arc<ConnectorDef>, node: Option<String>, now: Timestamp) -> Self {
        // The budget for messages between entities is not shared between nodes.
        let node = node.filter(|_| contract.built_in.is_none());
        Self {
            budget: CallBudget::new(&contract, node, now),
            daily: contract.daily.clone().map(DailyBudget::new),
            has_batches: contract.operations.values().any(|operation| operation.has_batch()),
            forming: None,
            contract,
            known: BTreeMap::new(),
            ready: ReadyQueues::default(),
            parked: BTreeMap::new(),
            first_letters: BTreeSet::new(),
            running: 0,
            patient: 0,
            reads_waiting: 0,
            was_read_last: false,
            settling: 0,
            doubtful: BTreeMap::new(),
            refill: RefillSchedule::new(now),
            ahead: Default::default(),
            called_off: VecDeque::new(),
            exhausted: None,
            decided: VecDeque::new(),
        }
    }

    // ---- actions ----

    /// Begins a round of actions, after events or when the time of [`Self::wake_at`] has come.
    pub(super) fn begin_round(&mut self, now: &SchedulerContext<'_>) {
        if self.refill.begin_round(now.at) {
            self.first_letters.clear();
            self.unpark_all(now);
        }
        if self.has_batches {
            self.ready.release_due(now.at);
        }
    }

    /// Returns the next action of this round; `None` if there is nothing to do until the next event.
    pub(super) fn next_action(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        loop {
            if let Some(action) = self.decided.pop_front() {
                return Some(action);
            }
            if now.is_draining {
                return None;
            }
            let action = self
                .next_member(now)
                .or_else(|| self.next_called_off(now))
                .or_else(|| self.next_page(now))
                .or_else(|| self.next_page_ahead(now))
                .or_else(|| self.next_read(now))
                .or_else(|| self.next_call(now))
                .or_else(|| self.next_share_request(now))
                .or_else(|| self.next_exchange(now));
            if action.is_some() || self.decided.is_empty() {
                return action;
            }
        }
    }

    fn next_called_off(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        while let Some(key) = self.called_off.pop_front() {
            if self.known.contains_key(&key) {
                self.on_called_off(key, now);
            } else if let Some(epoch) = now.shards.epoch(key.0.shard()) {
                return Some(WorkerAction::Read(StoreRead::CalledOff(key, epoch)));
            }
        }
        None
    }

    fn next_page(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        if let Some((latency, at)) = self.exhausted.take() {
            return Some(WorkerAction::Read(StoreRead::NextDue(latency, at)));
        }
        let (ready, known) = (&self.ready, self.known.len());
        let latency = self.refill.next_page(now.at, |latency| has_room(ready, known, latency))?;
        let held = now.shards.list_held();
        self.forget_outdated(&held);
        let limit = self.known.len() + PAGE;
        Some(WorkerAction::Read(StoreRead::Page(DuePage { latency, at: now.at, limit, held })))
    }

    fn next_call(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        while self.find_wait_reason(now).is_none() {
            let work = self.ready.next(self.has_patient_slot(now.at))?;
            let action =
                if work.group.is_some() { self.form_batch(work, now) } else { self.try_start(work, now) };
            if action.is_some() {
                return action;
            }
        }
        None
    }

    /// Returns the next action for an effect whose turn has come; `None` if it is forgotten, parked, or added to a batch.
    fn try_start(&mut self, work: PendingEffect, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        let is_first = !self.first_letters.is_empty() && self.first_letters.remove(&work.key());
        if !may_start(&work, now) {
            self.forget(&work.key(), work.epoch, now);
            return None;
        }
        match self.contract.plan(&work.row, now.shards, now.at) {
            EffectStep::Settle(outcome) => {
                self.settle(work, outcome);
                self.decided.pop_front()
            }
            // A write that is missing must not hide the later ones.
            EffectStep::Call(kind) if work.is_looking() => self.start(work, kind, now),
            EffectStep::Call(_) if self.is_behind_parked(&work) => {
                self.park(work);
                None
            }
            EffectStep::Call(kind)
                if (self.contract.ordered && !is_first) || is_event(work.row.effect.id) =>
            {
                Some(WorkerAction::Read(StoreRead::Earlier(work, kind)))
            }
            EffectStep::Call(kind) => self.start(work, kind, now),
        }
    }

    /// Starts a call, or adds it to the batch that is being formed.
    fn start(
        &mut self,
        mut work: PendingEffect,
        kind: CallKind,
        now: &SchedulerContext<'_>,
    ) -> Option<WorkerAction> {
        if self.forming.is_some() {
            self.join_batch(work, kind, now);
            return None;
        }
        self.mark_running(&mut work, true, now);
        Some(WorkerAction::Call(work, kind))
    }

    fn next_exchange(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        self.next_exchange_at(now).filter(|at| *at <= now.at)?;
        let demand = self.find_demand(now);
        Some(WorkerAction::ExchangeCounts(self.daily.as_mut()?.begin_exchange(now.at, demand)))
    }

    fn next_exchange_at(&self, now: &SchedulerContext<'_>) -> Option<Timestamp> {
        self.daily.as_ref()?.next_exchange_at(now.at, self.find_demand(now))
    }

    /// Returns true if an urgent effect is ready, false if only others are, and `None` if none is.
    fn find_demand(&self, now: &SchedulerContext<'_>) -> Option<bool> {
        (!now.is_paused && self.ready.len() + self.reads_waiting > 0).then(|| self.ready.has_turn(false))
    }

    fn next_share_request(&mut self, now: &SchedulerContext<'_>) -> Option<WorkerAction> {
        self.budget
            .next_request(now.at, self.running, self.count_startable(now), self.ready.has_credit())
            .map(WorkerAction::RequestShare)
    }

    /// Returns the reason why no call may start now, if there is one.
    fn find_wait_reason(&self, now: &SchedulerContext<'_>) -> Option<WaitReason> {
        if now.is_paused || self.settling >= QUEUE_MAX {
            return Some(WaitReason::ForNow);
        }
        if self.daily.as_ref().is_some_and(|daily| !daily.allows(now.at, true)) {
            return Some(WaitReason::ForNow);
        }
        match self.refill.pause_end(now.at) {
            Some(until) => Some(WaitReason::Until(until)),
            None => self.budget.find_wait_reason(now.at, self.running),
        }
    }

    /// Returns true if a call that is not urgent may start.
    fn has_patient_slot(&self, now: Timestamp) -> bool {
        let all = self.budget.slots(now).unwrap_or(self.contract.concurrency);
        self.patient < patient_slots(all as usize)
            && self.daily.as_ref().is_none_or(|daily| daily.allows(now, false))
    }

    /// Counts the effects that would start if the budget allowed it.
    fn count_startable(&self, now: &SchedulerContext<'_>) -> usize {
        match &self.daily {
            _ if now.is_paused => 0,
            Some(daily) if daily.is_spent(now.at, true) => 0,
            Some(daily) if daily.is_spent(now.at, false) => self.ready.len_of(Latency::Realtime),
            _ => self.ready.len() + self.reads_waiting,
        }
    }

    // ---- answers for the worker ----

    /// Returns true if a call or an outcome of the effect is under way. Its shard cannot be handed over yet.
    pub(super) fn is_under_way(&self, key: &EffectKey) -> bool {
        matches!(self.known.get(key), Some(EffectStage::Running { .. } | EffectStage::Settling))
    }

    /// Returns true if nothing is under way.
    pub(super) fn is_idle(&self) -> bool {
        self.running == 0 && self.settling == 0
    }

    /// Returns the request that gives back this node's share of the common budget, for when no further call will start.
    pub(super) fn request_to_return_share(&self) -> Option<ShareRequest> {
        self.budget.request_to_return_all()
    }

    /// Returns this node's count of calls without a claim, for when no further call will start.
    pub(super) fn to_last_count(&self) -> Option<DayUsage> {
        self.daily.as_ref()?.to_last_note()
    }

    /// Returns when the next round begins if no event comes before.
    pub(super) fn wake_at(&self, now: &SchedulerContext<'_>) -> Timestamp {
        let mut at = self.refill.wake_at(|latency| has_room(&self.ready, self.known.len(), latency));
        if self.ready.has_turn(self.has_patient_slot(now.at))
            && let Some(WaitReason::Until(until)) = self.find_wait_reason(now)
        {
            at = at.min(until);
        }
        let ask_at = self.budget.next_request_at(now.at, self.running, self.count_startable(now));
        [ask_at, self.ready.next_release_at(), self.next_exchange_at(now), self.next_read_at(now)]
            .into_iter()
            .chain([self.next_page_ahead_at(now.at)])
            .flatten()
            .fold(at, Timestamp::min)
    }

    /// Returns the status for operators.
    pub(super) fn status(&mut self, now: Timestamp) -> WorkerStatus {
        WorkerStatus {
            in_flight: self.running,
            queued: self.ready.len() + self.parked.values().map(Vec::len).sum::<usize>(),
            settling: self.settling,
            rate_left: self.budget.rate_left(now),
            slots: self.budget.slots(now),
            daily: self.daily.as_ref().and_then(|daily| daily.status(now)),
            breaker: self.budget.breaker(now),
            throttled_until: self.budget.throttle_end(now),
        }
    }

    // ---- effects in memory ----

    /// Takes an effect into memory. One that needs no call ends at once, even while no calls may start.
    fn admit(&mut self, mut work: PendingEffect, now: &SchedulerContext<'_>) {
        if !self.first_letters.is_empty() {
            // A letter that is issued again may have to go before the later ones of its sender.
            let later = self.first_letters.range(work.key()..).take_while(|key| key.0 == work.row.entity);
            for key in later.cloned().collect::<Vec<_>>() {
                self.first_letters.remove(&key);
            }
        }
        begin_watching(&self.contract, &mut work, now.at);
        work.apply_rollbacks(&self.contract, now.shards, now.at);
        let probes = self.contract.must_probe_first(&work);
        work.row.progress.uncertain |= probes || self.doubtful.contains_key(&work.key());
        if now.is_draining || !may_start(&work, now) {
            return self.forget(&work.key(), work.epoch, now);
        }
        match self.contract.plan(&work.row, now.shards, now.at) {
            EffectStep::Settle(outcome) => self.settle(work, outcome),
            EffectStep::Call(kind) => {
                // Under another party, it could overtake an effect of its own entity.
                work.party = self.find_older_ready(&work.row).unwrap_or(work.party);
                self.known.insert(work.key(), EffectStage::Ready(work.party));
                // An operation that has begun is finished first, since a restart would begin it again.
                let is_begun = work.refused || work.steps.is_some() || work.batch_max.is_some();
                if self.has_batches {
                    self.assign_group(&mut work, kind, now);
                }
                self.ready.add(work, is_begun, now.at);
            }
        }
    }

    /// Takes an effect into memory again that was called off while it waited there.
    fn readmit_called_off(&mut self, work: Option<PendingEffect>, now: &SchedulerContext<'_>) {
        if let Some(mut work) = work {
            work.row.progress.called_off = true;
            self.admit(work, now);
        }
    }

    /// Handles an effect that was called off and is not in memory. It ends now if no call is needed; otherwise it waits until it is due,
    /// because a recorded attempt may still be under way.
    fn admit_called_off(&mut self, work: PendingEffect, now: &SchedulerContext<'_>) {
        let (row, due) = (&work.row, work.row.progress.due);
        if due <= now.at || matches!(self.contract.plan(row, now.shards, now.at), EffectStep::Settle(_)) {
            self.admit(work, now);
        } else {
            self.refill.remember_due(due);
        }
    }

    fn settle(&mut self, work: PendingEffect, outcome: Outcome) {
        self.known.insert(work.key(), EffectStage::Settling);
        self.settling += 1;
        self.decided.push_back(WorkerAction::Settle(work, outcome));
    }

    /// Removes an effect whose call or outcome is no longer under way, and returns its stage.
    fn finish(&mut self, key: &EffectKey) -> Option<EffectStage> {
        let stage = self.known.remove(key);
        match stage {
            Some(EffectStage::Running { takes_slot: false, .. }) => {}
            Some(EffectStage::Running { is_urgent, .. }) => {
                self.running -= 1;
                self.patient -= usize::from(!is_urgent);
            }
            Some(EffectStage::Settling) => self.settling -= 1,
            Some(EffectStage::Ready(_) | EffectStage::Parked) | None => {
                debug_assert!(false, "{key:?} ended, but was not under way: {stage:?}");
            }
        }
        stage
    }

    /// Removes an effect that was read under `epoch` from memory. If this node has lost its shard since and holds it again, the store is read
    /// again: only it knows whether another node has ended the effect.
    fn forget(&mut self, key: &EffectKey, epoch: Epoch, now: &SchedulerContext<'_>) {
        self.known.remove(key);
        if now.shards.has_regained(key.0.shard(), epoch) {
            self.refill.expect_more_of_all();
        }
    }

    /// Drops the cached effects of shards that this node has lost and acquired again.
    fn forget_outdated(&mut self, held: &BTreeMap<ShardId, Epoch>) {
        let known = &mut self.known;
        let mut is_current = |work: &PendingEffect| {
            let current = held.get(&work.row.entity.shard()).is_none_or(|epoch| *epoch == work.epoch);
            if !current {
                known.remove(&work.key());
            }
            current
        };
        self.ready.retain(&mut is_current);
        self.parked.retain(|_, works| {
            works.retain(&mut is_current);
            !works.is_empty()
        });
        // Whether an earlier owner may have sent an effect, the shards know.
        self.doubtful.retain(|key, epoch| held.get(&key.0.shard()).is_none_or(|current| current == epoch));
    }

    /// Raises the urgency of effects that an urgent one has to wait for. `rows` were read after `urgent`.
    fn raise_urgency(&mut self, rows: Vec<OutboxRow>, urgent: &PendingEffect, now: &SchedulerContext<'_>) {
        let latency = urgent.row.latency;
        for mut row in rows.into_iter().filter(|row| row.latency > latency) {
            let key = (row.entity.clone(), row.effect.id);
            match self.known.get(&key) {
                Some(EffectStage::Ready(_)) => {
                    if let Some(mut work) = self.ready.remove(&key) {
                        work.row.latency = latency;
                        self.ready.push_back(work);
                    }
                }
                Some(EffectStage::Parked) => {
                    let parked = self.parked.get_mut(&row.entity).into_iter().flatten();
                    parked.filter(|work| work.key() == key).for_each(|work| work.row.latency = latency);
                }
                None if row.progress.due <= now.at => {
                    row.latency = latency;
                    self.admit(PendingEffect::new(row, urgent.epoch), now);
                }
                Some(EffectStage::Running { .. } | EffectStage::Settling) | None => {}
            }
        }
    }

    /// Returns true if `work` waits for a parked effect, so that the store need not be asked.
    fn is_behind_parked(&self, work: &PendingEffect) -> bool {
        self.parked.get(&work.row.entity).into_iter().flatten().any(|parked| is_behind(work, parked))
    }

    /// Keeps `work` in memory until an earlier effect has ended. An event that does not fit waits in the store: events are never given up,
    /// so those behind a refused one have no other limit.
    fn park(&mut self, work: PendingEffect) {
        if is_event(work.row.effect.id) && self.known.len() > KNOWN_MAX {
            self.known.remove(&work.key());
            return self.refill.expect_more(work.row.latency);
        }
        self.known.insert(work.key(), EffectStage::Parked);
        self.parked.entry(work.row.entity.clone()).or_default().push(work);
    }

    /// Takes the effects of `entity` that are next in line out of their place, to check again whether they may start. Those behind them stay
    /// parked, because each check reads all effects of the entity from the store.
    fn unpark(&mut self, entity: &EntityId, now: &SchedulerContext<'_>) {
        let Some(mut works) = self.parked.remove(entity) else { return };
        works.sort_by_key(|work| work.row.effect.id);
        let (mut next, mut behind) = (Vec::new(), Vec::new());
        for work in works {
            if next.iter().any(|earlier| is_behind(&work, earlier)) {
                behind.push(work);
                continue;
            }
            self.admit(work.clone(), now);
            // An effect that is forgotten never ends here, so none may wait for it.
            if self.known.contains_key(&work.key()) {
                next.push(work);
            }
        }
        if !behind.is_empty() {
            self.parked.insert(entity.clone(), behind);
        }
    }

    fn unpark_all(&mut self, now: &SchedulerContext<'_>) {
        let entities: Vec<_> = self.parked.keys().cloned().collect();
        for entity in &entities {
            self.unpark(entity, now);
        }
    }
}

/// Returns true if `work` must wait for `earlier`, an effect of the same entity, and need not raise its urgency.
fn is_behind(work: &PendingEffect, earlier: &PendingEffect) -> bool {
    earlier.epoch == work.epoch
        && earlier.row.latency <= work.row.latency
        && must_precede(&earlier.row.effect, &work.row.effect)
}

/// Returns true if a call of the effect may start here, as far as its shard is concerned.
fn may_start(work: &PendingEffect, now: &SchedulerContext<'_>) -> bool {
    now.shards.may_start(work.row.entity.shard(), work.epoch)
}

/// Returns true if more effects of `latency` fit into memory, beside `known` ones.
fn has_room(ready: &ReadyQueues, known: usize, latency: Latency) -> bool {
    ready.count_kind(latency, false) < QUEUE_MAX / 2 && known < limit_known(latency)
}

/// Returns the number of effects in memory from which no more of `latency` are read. Half of the room is reserved for urgent ones.
fn limit_known(latency: Latency) -> usize {
    if latency == Latency::Realtime { QUEUE_MAX * 8 } else { QUEUE_MAX * 4 }
}

#[cfg(test)]
mod tests;
