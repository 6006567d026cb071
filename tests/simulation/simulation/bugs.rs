//! Bugs that the simulation must find. Each is planted in a wrapper around the real code. Bugs that must be
//! planted inside it are patches under `mutants/`, which `scripts/mutants` applies to a copy of the tree.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use syncline_actors::decision::{Answer, Change, Decision, Rejection, Verdict};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Intervention};
use syncline_actors::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::{AttemptProgress, OutboxRow, TimerRow};
use syncline_actors::time::Timestamp;
use syncline_base::codec;
use syncline_base::deliver::{DeliverError, Reply};
use syncline_host::HostConfig;
use syncline_journal::{
    Append, AppendResult, EntitySnapshot, EntityStore, Error, Grant, OutboxStore, QueueDepth, ShardOwnership,
    StoredHistory, TimerStore,
};
use syncline_outbox::wire::{Wire, WireError, WireRequest, WireResponse};

use super::chance;
use super::ground::Simulation;
use super::parts::HintForwarder;
use super::store::Store;

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    /// A message is acknowledged before its record is durable.
    AckBeforeAppend,
    /// Deduplication keys are forgotten when an entity leaves memory.
    DedupForgottenAtPassivation,
    /// Ids are remembered for two seconds only.
    DedupTooShort,
    /// Business keys are not stored.
    BusinessKeysForgotten,
    /// A duplicate gets a new answer instead of the first one.
    NewAnswerToDuplicate,
    /// An effect is sent before its record is durable.
    EffectBeforeAppend,
    /// Now and then effects are not written with their record.
    EffectsNotWritten,
    /// Now and then timers are not written with their record.
    TimersNotWritten,
    /// Every attempt uses a new idempotency key.
    KeyPerAttempt,
    /// An attempt is not recorded before it starts.
    NoClaim,
    /// A time-out counts as not sent.
    LostIsUnsent,
    /// A probe never finds anything.
    ProbeFindsNothing,
    /// Now and then an outcome is dropped.
    OutcomeDropped,
    /// Timers fire two seconds early.
    TimerEarly,
    /// A snapshot lacks the last record.
    SnapshotOffByOne,
    /// The store accepts appends from a former owner.
    NoEpochCheck,
    /// A message is acknowledged although the node is full.
    BusyIsAcked,
    /// A message is acknowledged although the journal is unavailable.
    UnavailableIsAcked,
    /// Mailboxes have no bound.
    UnboundedMailbox,
    /// One entity too many is loaded into memory.
    OneResidentTooMany,
    /// A person closes an exception, which leaves the entity stranded.
    StrandedByHand,
}

impl Bug {
    /// All planted bugs.
    pub(crate) const ALL: [Self; 21] = [
        Self::AckBeforeAppend,
        Self::DedupForgottenAtPassivation,
        Self::DedupTooShort,
        Self::BusinessKeysForgotten,
        Self::NewAnswerToDuplicate,
        Self::EffectBeforeAppend,
        Self::EffectsNotWritten,
        Self::TimersNotWritten,
        Self::KeyPerAttempt,
        Self::NoClaim,
        Self::LostIsUnsent,
        Self::ProbeFindsNothing,
        Self::OutcomeDropped,
        Self::TimerEarly,
        Self::SnapshotOffByOne,
        Self::NoEpochCheck,
        Self::BusyIsAcked,
        Self::UnavailableIsAcked,
        Self::UnboundedMailbox,
        Self::OneResidentTooMany,
        Self::StrandedByHand,
    ];

    /// Plants the bug in the host's settings.
    pub(crate) fn in_config(self, mut config: HostConfig) -> HostConfig {
        match self {
            Self::UnboundedMailbox => config.entity_in_flight_max = usize::MAX,
            Self::OneResidentTooMany => config.resident_max += 1,
            _ => {}
        }
        config
    }

    /// Plants the bug in an entity's decision.
    pub(crate) fn in_decision(
        self,
        state: &State,
        envelope: &Envelope,
        decided: Result<Decision, Rejection>,
    ) -> Result<Decision, Rejection> {
        match (self, &decided, &envelope.body) {
            (Self::StrandedByHand, Err(Rejection::Stranded { .. }), Body::Intervention(by)) => {
                let Intervention { by, reason, action } = by.clone();
                let closed = action.exception().map(|exception| Change::Closed { exception, by, reason });
                let (seq, status) = (state.seq + 1, state.status.clone());
                Ok(Decision {
                    changes: closed.into_iter().collect(),
                    business_keys: Vec::new(),
                    answer: Answer { seq, status, verdict: Verdict::Applied },
                })
            }
            _ => decided,
        }
    }

    /// Plants the bug in the answer to a sender.
    pub(crate) fn in_answer(self, answer: Result<Reply, DeliverError>) -> Result<Reply, DeliverError> {
        let well = || {
            let answer = Answer { seq: 1, status: "".into(), verdict: Verdict::Applied };
            Ok(Reply { answer, duplicate: false })
        };
        match (self, &answer) {
            (Self::BusyIsAcked, Err(DeliverError::Busy { .. }))
            | (Self::UnavailableIsAcked, Err(DeliverError::Unavailable(_))) => well(),
            _ => answer,
        }
    }

    /// True if the bug drops this outcome.
    pub(crate) fn drops_outcome(self, ground: &Simulation, entity: &EntityId, id: &str) -> bool {
        self == Self::OutcomeDropped && chance::of(ground.seed, &format!("{entity}{id}")).is_multiple_of(10)
    }
}

/// The store with a bug.
#[derive(Debug)]
pub(crate) struct BuggyStore {
    pub(crate) bug: Bug,
    pub(crate) store: Store,
    pub(crate) hints: Arc<HintForwarder>,
    /// Appends that are acknowledged but not yet written.
    pub(crate) unwritten: Arc<Mutex<VecDeque<Append>>>,
    /// How often each entity was loaded.
    pub(crate) loads: Mutex<BTreeMap<EntityId, u64>>,
}

impl BuggyStore {
    fn ground(&self) -> &Arc<Simulation> {
        &self.store.ground
    }

    async fn write_all(store: &Store, unwritten: &Mutex<VecDeque<Append>>) {
        loop {
            let next = unwritten.lock().unwrap().pop_front();
            let Some(append) = next else { return };
            let _ = store.append(append).await;
        }
    }

    /// Acknowledges an append now and writes it later.
    fn write_behind(&self, append: Append) -> AppendResult {
        self.unwritten.lock().unwrap().push_back(append);
        let (store, unwritten) = (self.store.clone(), self.unwritten.clone());
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(40)).await;
            Self::write_all(&store, &unwritten).await;
        });
        AppendResult::Written
    }

    fn is_known(&self, append: &Append) -> bool {
        let Ok(record) = codec::decode_record(&append.frame) else { return true };
        let book = self.ground().book();
        let kept = book.entities.get(&append.entity);
        kept.is_some_and(|kept| kept.message(&record.envelope.source, &record.envelope.id).is_some())
    }

    fn now_and_then(&self, append: &Append) -> bool {
        chance::of(self.ground().seed, &format!("{}#{}", append.entity, append.seq)).is_multiple_of(8)
    }

    /// Plants the bug in an append.
    async fn spoil(&self, append: &mut Append) {
        match self.bug {
            Bug::DedupForgottenAtPassivation => {
                let loads = self.loads.lock().unwrap().get(&append.entity).copied().unwrap_or_default();
                let epoch = append.epoch;
                for key in &mut append.dedup {
                    key.scope = format!("{} {epoch} {loads}", key.scope).into();
                }
            }
            Bug::DedupTooShort => append.dedup[0].expires = Some(append.at.plus(Duration::from_secs(2))),
            Bug::BusinessKeysForgotten => append.dedup.truncate(1),
            Bug::EffectBeforeAppend => {
                if let Some(delivery) = self.hints.delivery() {
                    delivery.hint(append.epoch, &append.rows.emitted);
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            Bug::EffectsNotWritten if self.now_and_then(append) => append.rows.emitted.clear(),
            Bug::TimersNotWritten if self.now_and_then(append) => append.rows.timers_set.clear(),
            Bug::NoEpochCheck => {
                let current = self.ground().book().epochs.get(&append.entity.shard()).copied();
                append.epoch = current.unwrap_or(append.epoch);
            }
            _ => {}
        }
    }

    /// Encodes the state before the last record, under the last record's sequence number.
    fn one_short(&self, entity: &EntityId, seq: u64) -> Bytes {
        let mut state = State::default();
        let book = self.ground().book();
        let records = book.entities.get(entity).map_or(&[][..], |kept| &kept.records);
        records.iter().take_while(|record| record.seq < seq).for_each(|record| state.fold(record));
        state.seq = seq;
        codec::encode_state(&state).expect("states of the simulation are small")
    }

    fn early(&self, now: Timestamp) -> Timestamp {
        if self.bug == Bug::TimerEarly { now.plus(Duration::from_secs(2)) } else { now }
    }
}

#[async_trait]
impl EntityStore for BuggyStore {
    async fn acquire(&self, shards: &[ShardId], node: &NodeId) -> Result<Vec<Grant>, Error> {
        self.store.acquire(shards, node).await
    }

    async fn renew(&self, grants: &[Grant]) -> Vec<Result<(), Error>> {
        self.store.renew(grants).await
    }

    async fn release(&self, grants: &[Grant]) -> Result<(), Error> {
        self.store.release(grants).await
    }

    async fn holdings(&self) -> Result<Vec<ShardOwnership>, Error> {
        self.store.holdings().await
    }

    async fn append(&self, mut append: Append) -> Result<AppendResult, Error> {
        self.spoil(&mut append).await;
        if self.bug == Bug::AckBeforeAppend {
            Self::write_all(&self.store, &self.unwritten).await;
            if !self.is_known(&append) {
                return Ok(self.write_behind(append));
            }
        }
        let (seq, answer) = (append.seq, append.answer.clone());
        match self.store.append(append).await {
            Ok(AppendResult::Duplicate(_)) if self.bug == Bug::NewAnswerToDuplicate => {
                Ok(AppendResult::Duplicate(Answer { seq, ..answer }))
            }
            other => other,
        }
    }

    async fn load(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        *self.loads.lock().unwrap().entry(entity.clone()).or_default() += 1;
        Self::write_all(&self.store, &self.unwritten).await;
        self.store.load(entity).await
    }

    async fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Result<Vec<Bytes>, Error> {
        self.store.records(entity, from, limit).await
    }

    async fn save_snapshot(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        mut snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        if self.bug == Bug::SnapshotOffByOne {
            snapshot.frame = self.one_short(entity, snapshot.seq);
        }
        self.store.save_snapshot(epoch, entity, snapshot).await
    }

    async fn definitions(&self) -> Result<BTreeMap<(String, u32), String>, Error> {
        self.store.definitions().await
    }

    async fn keep_definition(&self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        self.store.keep_definition(kind, version, text).await
    }
}

#[async_trait]
impl OutboxStore for BuggyStore {
    async fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
    ) -> Result<Vec<OutboxRow>, Error> {
        self.store.due_effects(connector, now, limit).await
    }

    async fn next_effect(&self, connector: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.store.next_effect(connector, now).await
    }

    async fn outbox_of(&self, entity: &EntityId) -> Result<Vec<OutboxRow>, Error> {
        self.store.outbox_of(entity).await
    }

    async fn save_progress(
        &self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        if self.bug == Bug::NoClaim && progress.last.ends_with("has begun") {
            return Ok(true);
        }
        self.store.save_progress(epoch, entity, effect, progress).await
    }

    async fn remove_event(&self, epoch: Epoch, entity: &EntityId, event: EffectId) -> Result<(), Error> {
        self.store.remove_event(epoch, entity, event).await
    }

    async fn depths(&self) -> Result<BTreeMap<String, QueueDepth>, Error> {
        self.store.depths().await
    }
}

#[async_trait]
impl TimerStore for BuggyStore {
    async fn due_timers(&self, now: Timestamp, limit: usize) -> Result<Vec<TimerRow>, Error> {
        self.store.due_timers(self.early(now), limit).await
    }

    async fn next_timer(&self, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.store.next_timer(now).await
    }
}

/// The wire with a bug.
#[derive(Debug)]
pub(crate) struct BuggyWire<W> {
    pub(crate) bug: Bug,
    pub(crate) wire: W,
    /// Calls made under each key.
    pub(crate) calls: Mutex<BTreeMap<String, u64>>,
}

#[async_trait]
impl<W: Wire> Wire for BuggyWire<W> {
    async fn send(&self, mut request: WireRequest) -> Result<WireResponse, WireError> {
        let is_probe = request.operation.ends_with(" probe");
        let key = request.headers.get("idempotency-key").map(|key| key.to_str().unwrap().to_owned());
        if let Some(key) = key.filter(|_| self.bug == Bug::KeyPerAttempt && !is_probe) {
            let attempt = {
                let mut calls = self.calls.lock().unwrap();
                let attempt = calls.entry(key.clone()).or_default();
                *attempt += 1;
                *attempt
            };
            if attempt > 1 {
                request.headers.insert("idempotency-key", format!("{key}-{attempt}").parse().unwrap());
            }
        }
        match (self.bug, self.wire.send(request).await) {
            (Bug::LostIsUnsent, Err(WireError::Lost(why))) => Err(WireError::Unsent(why)),
            (Bug::ProbeFindsNothing, Ok(response)) if is_probe && response.status == 200 => {
                Ok(WireResponse { body: Bytes::from_static(b"{\"items\":[]}"), ..response })
            }
            (_, answer) => answer,
        }
    }
}
