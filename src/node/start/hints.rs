//! Passes on the host's hints about new work.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use syncline_actors::decision::Exception;
use syncline_actors::entity::State;
use syncline_actors::id::{EffectId, EntityId, Epoch, ShardId};
use syncline_actors::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_host::WorkHints;
use syncline_host::timer;
use syncline_outbox::Dispatcher;
use syncline_routing::{self as cluster, inbox};

/// The longest time a shard's hand-over waits for calls in flight. The next holder probes those that take longer.
const CALLS_END_WITHIN: Duration = Duration::from_secs(2);

/// Forwards the host's hints to outbox and timers. These are created after the host, so they are set later.
#[derive(Debug, Default)]
pub(super) struct HintForwarder {
    pub(super) dispatcher: OnceLock<Arc<Dispatcher>>,
    pub(super) timers: timer::TimerWaker,
    pub(super) exceptions: Arc<inbox::ExceptionCache>,
}

impl HintForwarder {
    /// Returns the callback for newly acquired shards.
    pub(super) fn shards_gained_hook(self: &Arc<Self>) -> cluster::ShardsGainedHook {
        let switchboard = self.clone();
        Arc::new(move || switchboard.rescan_store())
    }

    /// Returns the callback that waits for the calls of a shard before its hand-over.
    pub(super) fn hand_over_hook(self: &Arc<Self>) -> cluster::HandOverHook {
        let switchboard = self.clone();
        Arc::new(move |shard| {
            let dispatcher = switchboard.dispatcher.get().cloned();
            Box::pin(async move {
                if let Some(dispatcher) = dispatcher {
                    dispatcher.leave(shard, CALLS_END_WITHIN).await;
                }
            })
        })
    }

    /// Makes outbox and timers read the store, because newly acquired shards may hold work that is not known yet.
    fn rescan_store(&self) {
        if let Some(dispatcher) = self.dispatcher.get() {
            dispatcher.request_refill();
        }
        self.timers.wake();
    }
}

impl WorkHints for HintForwarder {
    fn on_emitted(&self, epoch: Epoch, rows: &[OutboxRow], is_follow_up: bool, sender: &State) {
        if let Some(dispatcher) = self.dispatcher.get() {
            dispatcher.announce(epoch, rows, is_follow_up, Some(sender));
        }
    }

    fn on_called_off(&self, entity: &EntityId, effects: &[EffectId]) {
        for effect in effects {
            self.dispatcher.get().into_iter().for_each(|dispatcher| dispatcher.call_off(entity, *effect));
        }
    }

    fn on_timers(&self, rows: &[TimerRow]) {
        self.timers.hint(rows);
    }

    fn on_exceptions(&self, epoch: Epoch, entity: &EntityId, opened: &[ExceptionRow], closed: &[u64]) {
        self.exceptions.update(epoch, entity, opened, closed);
    }

    fn on_entity_rebuilt(&self, entity: &EntityId, exceptions: &BTreeMap<u64, Exception>) {
        self.exceptions.compare(entity, exceptions);
    }

    fn on_missed_record(&self, shard: ShardId) {
        self.exceptions.invalidate(shard);
    }
}
