//! The host's notifications: tells workers about new work, and reports events for metrics.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use syncline_base::deliver::{DeliverError, Priority};
use syncline_model::decision::{Answer, Ending, Exception};
use syncline_model::entity::State;
use syncline_model::envelope::Envelope;
use syncline_model::id::{EffectId, EntityId, Epoch, ShardId};
use syncline_model::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_model::record::Record;

/// Receives new work as soon as it is durable, so that a worker need not wait for its next poll of the store. Must not block.
///
/// A hint may get lost; the store is authoritative.
pub trait WorkHints: Debug + Send + Sync + 'static {
    /// Announces effects that were stored under `epoch`.
    fn on_effects(&self, epoch: Epoch, rows: &[OutboxRow]) {
        let _ = (epoch, rows);
    }
    /// Announces effects that an outcome or a letter has caused, in place of [`Self::on_effects`].
    fn on_follow_ups(&self, epoch: Epoch, rows: &[OutboxRow]) {
        self.on_effects(epoch, rows);
    }
    /// Announces effects with the state to which their record has led, in place of the two above.
    #[doc(hidden)]
    fn on_emitted(&self, epoch: Epoch, rows: &[OutboxRow], is_follow_up: bool, _sender: &State) {
        if is_follow_up { self.on_follow_ups(epoch, rows) } else { self.on_effects(epoch, rows) }
    }
    /// Announces that effects of `entity` were called off.
    fn on_called_off(&self, entity: &EntityId, effects: &[EffectId]) {
        let _ = (entity, effects);
    }
    /// Announces timers that were set.
    fn on_timers(&self, rows: &[TimerRow]) {
        let _ = rows;
    }
    /// Announces that exceptions of `entity` were opened, changed, or closed (by number) under `epoch`.
    fn on_exceptions(&self, epoch: Epoch, entity: &EntityId, opened: &[ExceptionRow], closed: &[u64]) {
        let _ = (epoch, entity, opened, closed);
    }
    /// Announces that an entity was rebuilt from its records, and has these open exceptions.
    fn on_entity_rebuilt(&self, entity: &EntityId, exceptions: &BTreeMap<u64, Exception>) {
        let _ = (entity, exceptions);
    }
    /// Warns that a record of this shard may have been stored without further hints.
    fn on_missed_record(&self, shard: ShardId) {
        let _ = shard;
    }
}

/// Receives the host's events, e.g. to count them. Must not block; calls may come from any thread.
pub trait HostObserver: Debug + Send + Sync + 'static {
    /// A message was answered, `took` after its actor started to process it.
    fn on_answered(&self, message: &Envelope, answer: &Answer, duplicate: bool, took: Duration) {
        let _ = (message, answer, duplicate, took);
    }
    /// A record is durable. `from` is the entity's state before it; empty for the first record.
    fn on_recorded(&self, from: &str, record: &Record) {
        let _ = (from, record);
    }
    /// A milestone of an instance: `outcome` is one of `in_time`, `missed`, `reached_late`.
    fn on_milestone(&self, kind: &str, milestone: &str, outcome: &'static str) {
        let _ = (kind, milestone, outcome);
    }
    /// An instance left the state `step` after `lasted`.
    fn on_step_left(&self, kind: &str, step: &str, lasted: Duration) {
        let _ = (kind, step, lasted);
    }
    /// An instance ended, `lasted` after it began.
    fn on_ended(&self, kind: &str, ending: Ending, lasted: Duration) {
        let _ = (kind, ending, lasted);
    }
    /// A message was refused.
    fn on_refused(&self, kind: &str, priority: Priority, error: &DeliverError) {
        let _ = (kind, priority, error);
    }
    /// An entity was activated in memory.
    fn on_activated(&self, kind: &str) {
        let _ = kind;
    }
    /// An entity was rebuilt from the journal, with `records` records after its snapshot.
    fn on_rebuilt(&self, kind: &str, records: usize, took: Duration) {
        let _ = (kind, records, took);
    }
    /// An entity's actor panicked.
    fn on_panicked(&self, kind: &str) {
        let _ = kind;
    }
    /// A message went into quarantine because it made its actor panic repeatedly.
    fn on_poisoned(&self, entity: &EntityId) {
        let _ = entity;
    }
    /// An entity left memory.
    fn on_passivated(&self, kind: &str) {
        let _ = kind;
    }
    /// Reports that the stored records of an entity are damaged. This is an alarm.
    fn on_broken(&self, entity: &EntityId, problem: &str) {
        let _ = (entity, problem);
    }
    /// A call of the journal ended: `ok`, `fenced` (refused, as another node holds the shard), or `failed`.
    fn on_stored(&self, what: &'static str, outcome: &'static str, took: Duration) {
        let _ = (what, outcome, took);
    }
    /// A shard was lost to another owner.
    fn on_fenced(&self, shard: ShardId) {
        let _ = shard;
    }
}

/// Ignores all hints and events.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoopObserver;

impl WorkHints for NoopObserver {}
impl HostObserver for NoopObserver {}

/// Statistics of the host at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostStats {
    /// Entities in memory.
    pub resident: usize,
    /// Messages in flight.
    pub in_flight: usize,
    /// Approximate bytes of messages from outside in flight.
    pub bytes_in_flight: usize,
    /// Shards that this node holds.
    pub shards: usize,
    /// Statistics by kind of entity, since the start.
    pub kinds: BTreeMap<Arc<str>, KindStats>,
}

/// Statistics for the entities of one kind since the start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct KindStats {
    /// Messages journaled.
    pub recorded: u64,
    /// Duplicates, answered with the first delivery's answer.
    pub duplicates: u64,
    /// Rebuilds from the journal.
    pub rebuilt: u64,
    /// Panics of their actors.
    pub panics: u64,
    /// Entities that left memory.
    pub passivated: u64,
}

/// The counters behind [`KindStats`].
#[derive(Debug, Default)]
pub(super) struct KindCounters {
    pub(super) recorded: AtomicU64,
    pub(super) duplicates: AtomicU64,
    pub(super) rebuilt: AtomicU64,
    pub(super) panics: AtomicU64,
    pub(super) passivated: AtomicU64,
}

impl KindCounters {
    pub(super) fn to_stats(&self) -> KindStats {
        let read = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        KindStats {
            recorded: read(&self.recorded),
            duplicates: read(&self.duplicates),
            rebuilt: read(&self.rebuilt),
            panics: read(&self.panics),
            passivated: read(&self.passivated),
        }
    }
}

pub(super) fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}
