//! Fires timers: sleeps until the next one is due and sends its message to its entity, perhaps late, never early.
//!
//! The store holds the timers. An entity clears or resets a timer in the same append that journals its firing, so only the time of the next
//! check is kept here.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver, Priority};
use syncline_base::telemetry::trace;
use syncline_journal::TimerStore;
use syncline_model::envelope::{Body, Envelope, TimerFired};
use syncline_model::id::EntityId;
use syncline_model::outbox::TimerRow;
use syncline_model::time::Timestamp;
use tokio::sync::Notify;

/// The source of timers' messages.
pub const SOURCE: &str = "timer";

/// The settings of the timer driver.
#[derive(Debug, Clone)]
pub struct TimerConfig {
    /// Number of timers read from the store at a time.
    pub page: usize,
    /// Maximum number of timers fired at the same time.
    pub concurrency: usize,
    /// Maximum sleep between two checks, because a hint may get lost.
    pub patience: Duration,
    /// Pause before a timer is fired again that is still in the store or could not be delivered.
    pub again_after: Duration,
}

impl Default for TimerConfig {
    fn default() -> Self {
        Self {
            page: 256,
            concurrency: 64,
            patience: Duration::from_secs(1),
            again_after: Duration::from_secs(1),
        }
    }
}

/// Wakes the driver before its next scheduled check.
#[derive(Debug, Clone, Default)]
pub struct TimerWaker {
    earlier: Arc<WakeSignal>,
}

#[derive(Debug, Default)]
struct WakeSignal {
    at: parking_lot::Mutex<Option<Timestamp>>,
    notify: Notify,
}

impl TimerWaker {
    /// Reports timers that were just set. Does not block.
    pub fn hint(&self, rows: &[TimerRow]) {
        let Some(first) = rows.iter().map(|row| row.due).min() else { return };
        let mut at = self.lock();
        if at.is_none_or(|known| first < known) {
            *at = Some(first);
            drop(at);
            self.earlier.notify.notify_one();
        }
    }

    /// Makes the driver check the store now. Does not block.
    pub fn wake(&self) {
        *self.lock() = Some(Timestamp(i64::MIN));
        self.earlier.notify.notify_one();
    }

    fn take(&self) -> Option<Timestamp> {
        self.lock().take()
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, Option<Timestamp>> {
        self.earlier.at.lock()
    }
}

/// Timers not to be fired again before a given time, because they are still in the store or could not be delivered.
type TimerBackoffs = BTreeMap<(EntityId, Arc<str>, u64), Timestamp>;

/// The driver of timers.
#[derive(Debug)]
pub struct TimerDriver {
    config: TimerConfig,
    journal: Arc<dyn TimerStore>,
    entities: Arc<dyn Deliver>,
    clock: SharedClock,
    waker: TimerWaker,
    resting: TimerBackoffs,
}

impl TimerDriver {
    /// Creates a driver for the timers in `journal` that sends their messages to `entities`.
    pub fn new(
        config: TimerConfig,
        journal: Arc<dyn TimerStore>,
        entities: Arc<dyn Deliver>,
        clock: SharedClock,
        waker: TimerWaker,
    ) -> Self {
        Self { config, journal, entities, clock, waker, resting: TimerBackoffs::new() }
    }

    /// Fires timers until `shutdown`. Timers interrupted by it are fired again after the next start.
    pub async fn run(mut self, shutdown: impl Future<Output = ()>) {
        tokio::select! {
            biased;
            () = shutdown => {}
            () = self.fire_forever() => {}
        }
    }

    async fn fire_forever(&mut self) {
        loop {
            let more = self.fire_due().await;
            if !more {
                self.sleep().await;
            }
        }
    }

    /// Fires one page of due timers. Returns true if more may be due.
    async fn fire_due(&mut self) -> bool {
        let now = self.clock.now();
        self.resting.retain(|_, until| *until > now);
        // Resting timers come first in the store's order, so read past them.
        let limit = self.config.page + self.resting.len();
        let due = match self.journal.due_timers(now, limit).await {
            Ok(due) => due,
            Err(error) => {
                tracing::warn!(%error, "due timers not read");
                return false;
            }
        };
        let full = due.len() == limit;
        let due: Vec<_> = due.into_iter().filter(|row| !self.resting.contains_key(&key(row))).collect();
        let any = !due.is_empty();
        let firing =
            futures::stream::iter(due).map(|row| self.fire(row)).buffer_unordered(self.config.concurrency);
        // A fired timer normally disappears from the store. One that is still there must rest, or it would be fired in an endless loop.
        let until = now.plus(self.config.again_after);
        let rested: Vec<_> = firing.collect().await;
        self.resting.extend(rested.into_iter().map(|key| (key, until)));
        full && any
    }

    async fn fire(&self, row: TimerRow) -> (EntityId, Arc<str>, u64) {
        let mut envelope = build_firing(&row, self.clock.now());
        let span = trace::begin_delivery(&mut envelope);
        if let Err(error) = self.entities.deliver(envelope, Priority::INSIDE).await {
            if let Some(span) = &span {
                span.fail(error.word());
            }
            tracing::warn!(entity = %row.entity, timer = %row.name, %error, "timer not delivered; it will be fired again");
        }
        key(&row)
    }

    /// Sleeps until the next timer is due, a hint announces an earlier one, or `patience` has passed.
    async fn sleep(&self) {
        let now = self.clock.now();
        let wake = now.plus(self.config.patience);
        let next = self.journal.next_timer(now).await.ok().flatten();
        let mut wake = next.map_or(wake, |next| next.min(wake));
        loop {
            if let Some(hinted) = self.waker.take() {
                wake = wake.min(hinted);
            }
            let wait = wake.since(self.clock.now());
            if wait.is_zero() {
                return;
            }
            if tokio::time::timeout(wait, self.waker.earlier.notify.notified()).await.is_err() {
                return;
            }
        }
    }
}

/// Returns the message by which a timer fires `at` a time.
pub fn build_firing(row: &TimerRow, at: Timestamp) -> Envelope {
    Envelope {
        id: format!("{}/{}", row.name, row.token).into(),
        source: SOURCE.into(),
        subject: row.entity.clone(),
        correlation_id: row.correlation_id.clone(),
        causation_id: Some(format!("{}#{}", row.entity, row.token).into()),
        traceparent: None,
        time: Some(row.due),
        at,
        remember_ms: None,
        body: Body::Timer(TimerFired { name: row.name.clone(), token: row.token }),
        evidence: None,
    }
}

fn key(row: &TimerRow) -> (EntityId, Arc<str>, u64) {
    (row.entity.clone(), row.name.clone(), row.token)
}
