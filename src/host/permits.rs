//! Permits: backpressure for the actors' mailboxes. ractor's mailboxes are unbounded, so nothing is sent to an actor without a permit.
//!
//! A message from outside gets a permit at once or is refused with a time to retry. Our own messages (outcomes, timers, operators) wait for
//! a permit of another pool, so that a flood from outside never blocks orders in progress. Work that can wait (batches, polls) has smaller
//! pools of its own on both sides, so that it never takes room from urgent work.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use syncline_base::deliver::{DeliverError, InFlightLimit, Priority, limit_room};
use syncline_model::class::Latency;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Divisor: the pools for work that can wait are this many times smaller.
const PATIENT_PART: u32 = 8;

/// The permit pools of a node.
#[derive(Debug)]
pub(super) struct Permits {
    bytes: Pool,
    patient_bytes: Pool,
    inside: Arc<Semaphore>,
    patient: Arc<Semaphore>,
    retry_after: Duration,
    in_flight: Arc<AtomicUsize>,
}

/// A pool that limits the bytes of messages from outside.
#[derive(Debug)]
struct Pool {
    free: Arc<Semaphore>,
    max: u32,
}

impl Pool {
    fn new(max: u32) -> Self {
        Self { free: Arc::new(Semaphore::new(max as usize)), max }
    }

    fn bytes_in_use(&self) -> usize {
        (self.max as usize).saturating_sub(self.free.available_permits())
    }

    /// Reserves `weight` bytes if at most `most` are in use afterwards. A larger message is accepted only when nothing else is in flight.
    fn take(&self, weight: usize, most: usize) -> Option<OwnedSemaphorePermit> {
        let weight = u32::try_from(weight).unwrap_or(u32::MAX).min(self.max);
        let taken = self.bytes_in_use();
        if taken > 0 && taken + weight as usize > most {
            return None;
        }
        self.free.clone().try_acquire_many_owned(weight).ok()
    }
}

/// Held while a message is in flight.
#[derive(Debug)]
pub(super) struct Permit {
    _held: Option<OwnedSemaphorePermit>,
    in_flight: Arc<AtomicUsize>,
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Permits {
    pub(super) fn new(bytes_max: u32, inside_max: usize, retry_after: Duration) -> Self {
        Self {
            bytes: Pool::new(bytes_max),
            patient_bytes: Pool::new((bytes_max / PATIENT_PART).max(1)),
            inside: Arc::new(Semaphore::new(inside_max)),
            patient: Arc::new(Semaphore::new((inside_max / PATIENT_PART as usize).max(1))),
            retry_after,
            in_flight: Arc::default(),
        }
    }

    /// Returns a permit for a message of `weight` bytes. From outside: at once or [`DeliverError::Busy`]. From inside: waits for a free one.
    pub(super) async fn take(&self, priority: Priority, weight: usize) -> Result<Permit, DeliverError> {
        let class = priority.class();
        let patient = class.latency > Latency::Realtime;
        if priority.is_external() {
            let pool = if patient { &self.patient_bytes } else { &self.bytes };
            let held = pool.take(weight, limit_room(class.criticality.share_of(pool.max as usize), weight));
            let busy = DeliverError::Busy { limit: InFlightLimit::Node, retry_after: self.retry_after };
            return held.map(|held| self.issue(Some(held))).ok_or(busy);
        }
        let pool = if patient { &self.patient } else { &self.inside };
        let held = pool.clone().acquire_owned().await;
        held.map(|held| self.issue(Some(held))).map_err(|_closed| DeliverError::Stopping)
    }

    /// Returns a permit that uses no pool, for a message sent on behalf of one that already has a permit.
    pub(super) fn issue_unpooled(&self) -> Permit {
        self.issue(None)
    }

    fn issue(&self, held: Option<OwnedSemaphorePermit>) -> Permit {
        self.in_flight.fetch_add(1, Ordering::Relaxed);
        Permit { _held: held, in_flight: self.in_flight.clone() }
    }

    /// Ends all waiting with [`DeliverError::Stopping`].
    pub(super) fn close(&self) {
        self.inside.close();
        self.patient.close();
    }

    /// Returns the number of messages in flight.
    pub(super) fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Returns the approximate bytes of messages from outside in flight.
    pub(super) fn bytes(&self) -> usize {
        self.bytes.bytes_in_use() + self.patient_bytes.bytes_in_use()
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::class::{Criticality, ServiceClass};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn from_outside_nobody_waits_and_from_inside_nobody_is_refused() {
        let permits = Permits::new(1000, 1, Duration::from_secs(2));
        let held = permits.take(Priority::OUTSIDE, 900).await.expect("there is room");
        let refused = permits.take(Priority::OUTSIDE, 200).await.expect_err("there is none left");
        assert_eq!(refused.retry_after(), Some(Duration::from_secs(2)));
        let inside = permits.take(Priority::INSIDE, 5000).await.expect("another pool");
        assert_eq!((permits.in_flight(), permits.bytes()), (2, 900));
        let waiting = permits.take(Priority::INSIDE, 1);
        assert!(tokio::time::timeout(Duration::from_mins(1), waiting).await.is_err(), "it waits");
        drop((held, inside));
        permits.take(Priority::INSIDE, 1).await.expect("one came free");
        permits
            .take(Priority::OUTSIDE, 1 << 40)
            .await
            .expect("a message larger than the budget travels alone");
    }

    fn classed(latency: Latency, criticality: Criticality) -> Priority {
        Priority::Outside(ServiceClass { latency, criticality, tolerates: None })
    }

    #[tokio::test(start_paused = true)]
    async fn what_matters_less_is_turned_away_first() {
        let permits = Permits::new(800, 1, Duration::from_secs(2));
        let low = classed(Latency::Realtime, Criticality::Low);
        let high = classed(Latency::Realtime, Criticality::High);
        let _first = permits.take(high, 400).await.expect("there is room");
        permits.take(low, 10).await.expect_err("half of the room is taken");
        let _second = permits.take(Priority::OUTSIDE, 300).await.expect("there is room for what is usual");
        permits.take(Priority::OUTSIDE, 10).await.expect_err("the last eighth is for what matters most");
        permits.take(high, 100).await.expect("it is");
    }

    #[tokio::test(start_paused = true)]
    async fn large_messages_leave_room_for_small_ones() {
        let permits = Permits::new(64 << 20, 1, Duration::from_secs(2));
        let mut held = Vec::new();
        while let Ok(permit) = permits.take(Priority::OUTSIDE, 1 << 20).await {
            held.push(permit);
        }
        assert_eq!(held.len(), 49, "seven eighths of the 56 MiB for normal criticality");
        permits.take(Priority::OUTSIDE, 1000).await.expect("a small message fits");
    }

    #[tokio::test(start_paused = true)]
    async fn what_can_wait_takes_no_room_of_what_cannot() {
        let permits = Permits::new(800, 8, Duration::from_secs(2));
        let batch = classed(Latency::Batch, Criticality::High);
        let mut held = Vec::new();
        while let Ok(permit) = permits.take(batch, 10).await {
            held.push(permit);
        }
        assert_eq!(held.len(), 10, "an eighth of the room");
        let _urgent = permits
            .take(classed(Latency::Realtime, Criticality::High), 800)
            .await
            .expect("all of it is free");
        let _outcome = permits.take(Priority::Inside(Latency::Batch), 1).await.expect("one of eight");
        let second = permits.take(Priority::Inside(Latency::Batch), 1);
        assert!(tokio::time::timeout(Duration::from_mins(1), second).await.is_err(), "it waits for its like");
        permits.take(Priority::INSIDE, 1).await.expect("nothing keeps an order from going on");
    }
}
