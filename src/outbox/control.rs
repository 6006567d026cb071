//! The inbox and switches of a connector's worker, shared with the rest of the program. Nobody waits here: the inbox is bounded, and effects that
//! do not fit are read from the store later.

mod retries;

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, MutexGuard};
use syncline_model::time::Timestamp;
use tokio::sync::Notify;

use self::retries::OldestRetries;
use super::direct_read::WaitingRead;
use super::ready::QUEUE_MAX;
use super::refill::{ALL_LATENCIES, ByLatency};
use super::status::{BreakerState, DailyStatus};
use super::work::{EffectKey, PendingEffect};

/// The inbox and switches of a connector's worker.
#[derive(Debug, Default)]
pub(super) struct WorkerControl {
    inbox: Mutex<WorkerInbox>,
    bell: Notify,
    paused: AtomicBool,
    draining: AtomicBool,
    status: Mutex<WorkerStatus>,
    pub(super) retries: OldestRetries,
}

/// News for a worker.
#[derive(Debug, Default)]
pub(super) struct WorkerInbox {
    /// New effects.
    pub(super) works: ByLatency<VecDeque<PendingEffect>>,
    /// Effects that their entities called off.
    pub(super) called_off: VecDeque<EffectKey>,
    /// True if the store has new effects that are not in the inbox.
    pub(super) overflow: ByLatency<bool>,
    /// Reads whose callers wait.
    pub(super) reads: Vec<WaitingRead>,
}

/// The state of a worker, for operators.
#[derive(Debug, Clone, Default)]
pub(super) struct WorkerStatus {
    pub(super) in_flight: usize,
    pub(super) queued: usize,
    pub(super) settling: usize,
    pub(super) rate_left: Option<u32>,
    pub(super) slots: Option<u32>,
    pub(super) daily: Option<DailyStatus>,
    pub(super) breaker: BreakerState,
    pub(super) throttled_until: Option<Timestamp>,
}

impl WorkerControl {
    /// Announces an effect that was just stored.
    pub(super) fn hint(&self, work: PendingEffect) {
        let mut inbox = lock(&self.inbox);
        let lane = work.row.latency as usize;
        if inbox.works[lane].len() < QUEUE_MAX {
            inbox.works[lane].push_back(work);
        } else {
            inbox.overflow[lane] = true;
        }
        drop(inbox);
        self.bell.notify_one();
    }

    /// Queues a read. One that cannot get a turn is dropped, which tells its caller.
    pub(super) fn add_read(&self, read: WaitingRead) {
        let mut inbox = lock(&self.inbox);
        if inbox.reads.len() < QUEUE_MAX && !self.is_paused() && !self.is_draining() {
            inbox.reads.push(read);
        }
        drop(inbox);
        self.bell.notify_one();
    }

    /// Makes the worker read the store.
    pub(super) fn request_refill(&self) {
        lock(&self.inbox).overflow = ALL_LATENCIES;
        self.bell.notify_one();
    }

    /// Announces that an entity called off an effect.
    pub(super) fn call_off(&self, key: EffectKey) {
        let mut inbox = lock(&self.inbox);
        if inbox.called_off.len() < QUEUE_MAX {
            inbox.called_off.push_back(key);
        } else {
            inbox.overflow = ALL_LATENCIES;
        }
        drop(inbox);
        self.bell.notify_one();
    }

    /// Stops the start of calls, or allows it again.
    pub(super) fn pause(&self, paused: bool) {
        self.paused.store(paused, Ordering::Release);
        self.bell.notify_one();
    }

    /// Makes the worker end after the calls under way and their outcomes.
    pub(super) fn drain(&self) {
        self.draining.store(true, Ordering::Release);
        self.bell.notify_one();
    }

    pub(super) fn is_paused(&self) -> bool {
        self.paused.load(Ordering::Acquire)
    }

    pub(super) fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Acquire)
    }

    /// Waits until something has changed here.
    pub(super) async fn wait(&self) {
        self.bell.notified().await;
    }

    /// Empties the inbox.
    pub(super) fn take_inbox(&self) -> WorkerInbox {
        std::mem::take(&mut *lock(&self.inbox))
    }

    /// Returns the status that the worker published last.
    pub(super) fn status(&self) -> WorkerStatus {
        lock(&self.status).clone()
    }

    /// Publishes the worker's status.
    pub(super) fn publish(&self, status: WorkerStatus) {
        *lock(&self.status) = status;
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
