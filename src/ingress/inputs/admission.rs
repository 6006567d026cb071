//! Load shedding: limits the requests in progress, and shares the limit fairly between their senders.
//!
//! A request is counted after its sender is authenticated, so that strangers can neither use up a share nor learn about it. It is refused
//! before it is parsed and mapped, so that a refusal is cheap. While the node has room, any sender may use it. When it is full, only
//! senders below their share are admitted: the limit divided by the number of senders with requests in progress. A queue that goes away
//! by itself is tolerated, and one that stays is not (Nichols and Jacobson, "Controlling Queue Delay", 2012).
//!
//! While the cores are full, more requests in progress only lengthen the runtime's queues, in which all senders wait. So the limit is then
//! lowered for the senders that cause the overload. It stays high if requests wait for the store, where it decides the throughput.
//!
//! The number of requests in progress rises whenever the node falls behind, whereas a limit on their rate would have to be set for each
//! source and machine. Reading fewer sockets at a time would only move the queue into the kernel, where admission cannot see it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::problem::HttpProblem;
use syncline_base::{clock, telemetry};
use syncline_model::class::Criticality;
use tokio::runtime::Handle;
use tokio::time::Instant;

use crate::RETRY_SPREAD_SECONDS;

/// The time for which a burst may exceed the limit.
const BURST_TIME: Duration = Duration::from_millis(250);

/// A burst may have this many times the limit in progress.
const BURST_FACTOR: usize = 4;

/// An overload has ended when no sender has exceeded its share for this long. Only then is the next burst tolerated.
const CALM_TIME: Duration = Duration::from_secs(1);

/// The shortest time between two changes of the lowered limit.
const ADJUST_TIME: Duration = Duration::from_millis(100);

/// The cores count as full if the runtime's threads work for this part of the time.
const BUSY_PART: f64 = 0.85;

/// The limit is lowered to at most this fraction (1/n). Enough requests must remain to share the store's flushes.
const LOWEST_PART: usize = 6;

/// A request that can queue is refused at this fraction (1/n) of the limit. Processing takes five times the CPU of queueing, and at the
/// start of a spike the node needs that for the new connections.
const QUEUEING_PART: usize = 4;

/// Admits or refuses the requests of authenticated senders.
#[derive(Debug)]
pub(crate) struct AdmissionControl(Mutex<FairShares>);

/// A request in progress. Dropping it frees its place.
#[derive(Debug)]
pub(crate) struct AdmissionGuard<'a> {
    control: &'a AdmissionControl,
    sender: &'a Arc<str>,
}

impl AdmissionControl {
    pub(crate) fn new(requests_max: usize) -> Self {
        Self(Mutex::new(FairShares::new(requests_max)))
    }

    /// Counts a request of `sender` as in progress. Never waits.
    ///
    /// # Errors
    /// 429 with `Retry-After` if the node is full and the sender has used up its share. Nothing was done.
    pub(crate) fn admit<'a>(
        &'a self,
        sender: &'a Arc<str>,
        criticality: Criticality,
    ) -> Result<AdmissionGuard<'a>, HttpProblem> {
        self.admit_with(sender, criticality, false)
    }

    /// Like [`Self::admit`], but refuses early if the request `can_queue` in an intake.
    pub(crate) fn admit_with<'a>(
        &'a self,
        sender: &'a Arc<str>,
        criticality: Criticality,
        can_queue: bool,
    ) -> Result<AdmissionGuard<'a>, HttpProblem> {
        let now = Instant::now();
        if self.0.lock().try_admit(sender, criticality, can_queue, now, read_busy_time) {
            return Ok(AdmissionGuard { control: self, sender });
        }
        telemetry::count_limit_reached("messages");
        let seconds = 1 + clock::seed() % RETRY_SPREAD_SECONDS;
        let detail = "the node is full, and this sender has used up its share of `limits.in_flight_requests`";
        Err(HttpProblem::shed(seconds, detail))
    }
}

impl Drop for AdmissionGuard<'_> {
    fn drop(&mut self) {
        self.control.0.lock().release(self.sender);
    }
}

/// Returns how long a thread of the runtime has worked since its start, on average.
fn read_busy_time() -> Duration {
    let metrics = Handle::current().metrics();
    let workers = metrics.num_workers();
    let total: Duration = (0..workers).map(|worker| metrics.worker_total_busy_duration(worker)).sum();
    total / u32::try_from(workers).unwrap_or(u32::MAX)
}

/// The numbers of requests in progress, and the decision about the next one. Reads no clock.
#[derive(Debug)]
struct FairShares {
    requests_max: usize,
    total: usize,
    /// Only senders with requests in progress have an entry.
    by_sender: BTreeMap<Arc<str>, usize>,
    overload: Option<OverloadPeriod>,
}

/// A time in which senders exceed their shares, without a pause of [`CALM_TIME`].
#[derive(Debug)]
struct OverloadPeriod {
    /// The time of the first request that exceeded a share.
    started_at: Instant,
    /// The time of the last one.
    last_at: Instant,
    /// The senders that were refused after the burst.
    flooders: BTreeSet<Arc<str>>,
    /// The limit for these senders.
    limit: usize,
    /// The time at which `limit` was set.
    adjusted_at: Instant,
    /// The runtime's busy time at `adjusted_at`.
    busy_time: Duration,
}

impl OverloadPeriod {
    fn new(limit: usize, now: Instant, busy_time: Duration) -> Self {
        Self { started_at: now, last_at: now, flooders: BTreeSet::new(), limit, adjusted_at: now, busy_time }
    }

    /// Halves the limit if the cores were full since it was set, and doubles it otherwise.
    fn adjust_limit(&mut self, requests_max: usize, now: Instant, busy_time: Duration) {
        let elapsed = now.duration_since(self.adjusted_at);
        let is_busy = busy_time.saturating_sub(self.busy_time) >= elapsed.mul_f64(BUSY_PART);
        let limit = if is_busy { self.limit / 2 } else { self.limit.saturating_mul(2) };
        self.limit = limit.clamp(requests_max.div_ceil(LOWEST_PART), requests_max);
        (self.adjusted_at, self.busy_time) = (now, busy_time);
    }
}

impl FairShares {
    fn new(requests_max: usize) -> Self {
        Self { requests_max, total: 0, by_sender: BTreeMap::new(), overload: None }
    }

    /// Counts a request and returns true, or returns false if it must be refused. Calls `read_busy_time` only in an overload.
    fn try_admit(
        &mut self,
        sender: &Arc<str>,
        criticality: Criticality,
        can_queue: bool,
        now: Instant,
        read_busy_time: impl Fn() -> Duration,
    ) -> bool {
        if self.overload.as_ref().is_some_and(|overload| now.duration_since(overload.last_at) >= CALM_TIME) {
            self.overload = None;
        }
        let limit = criticality.share_of(if can_queue {
            self.requests_max.div_ceil(QUEUEING_PART)
        } else {
            self.find_limit(sender)
        });
        if self.total >= limit && !self.is_below_share(sender, limit) {
            if can_queue {
                return false;
            }
            let requests_max = self.requests_max;
            let overload =
                self.overload.get_or_insert_with(|| OverloadPeriod::new(requests_max, now, read_busy_time()));
            overload.last_at = now;
            if now.duration_since(overload.started_at) >= BURST_TIME {
                overload.flooders.insert(sender.clone());
                if now.duration_since(overload.adjusted_at) >= ADJUST_TIME {
                    overload.adjust_limit(requests_max, now, read_busy_time());
                }
                return false;
            }
            if self.total >= limit.saturating_mul(BURST_FACTOR) {
                return false;
            }
        }
        self.total += 1;
        *self.by_sender.entry(sender.clone()).or_default() += 1;
        true
    }

    /// Returns the number of requests in progress at which the node is full for `sender`.
    fn find_limit(&self, sender: &str) -> usize {
        match &self.overload {
            Some(overload) if overload.flooders.contains(sender) => overload.limit,
            _ => self.requests_max,
        }
    }

    /// Returns true if the sender has less than an equal part of `limit` in progress. Its first request is always within its share.
    fn is_below_share(&self, sender: &str, limit: usize) -> bool {
        self.by_sender.get(sender).is_none_or(|own| *own < limit / self.by_sender.len())
    }

    fn release(&mut self, sender: &str) {
        let Some(own) = self.by_sender.get_mut(sender) else { return };
        *own -= 1;
        self.total -= 1;
        if *own == 0 {
            self.by_sender.remove(sender);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends requests until one is refused, and returns the number admitted. The cores are idle.
    fn flood(shares: &mut FairShares, sender: &str, criticality: Criticality, now: Instant) -> usize {
        let sender: Arc<str> = sender.into();
        (0..10_000)
            .take_while(|_| shares.try_admit(&sender, criticality, false, now, || Duration::ZERO))
            .count()
    }

    #[test]
    fn a_sender_that_can_queue_stops_at_a_quarter_of_the_limit_and_begins_no_overload() {
        let (mut shares, sender, now) = (FairShares::new(8), Arc::from("shop"), Instant::now());
        let admit = |_: &u8| shares.try_admit(&sender, Criticality::High, true, now, || Duration::ZERO);
        assert_eq!((0..99).take_while(admit).count(), 2);
        assert!(shares.overload.is_none());
    }

    /// Floods once in each [`ADJUST_TIME`], in which the cores work for the given milliseconds. Returns the numbers admitted.
    fn flood_in_rounds(shares: &mut FairShares, now: &mut Instant, busy_ms: &[u64]) -> Vec<usize> {
        let (sender, mut busy_time, mut counts) = (Arc::<str>::from("shop"), BURST_TIME, Vec::new());
        for ms in busy_ms {
            *now += ADJUST_TIME;
            busy_time += Duration::from_millis(*ms);
            let mut admitted = 0;
            while shares.try_admit(&sender, Criticality::High, false, *now, || busy_time) {
                admitted += 1;
            }
            for _ in 0..admitted {
                shares.release("shop");
            }
            counts.push(admitted);
        }
        counts
    }

    /// Returns empty shares, and a time at which they tolerate no burst.
    fn build_overloaded(requests_max: usize) -> (FairShares, Instant) {
        let (mut shares, started_at) = (FairShares::new(requests_max), Instant::now());
        shares.overload = Some(OverloadPeriod::new(requests_max, started_at, Duration::ZERO));
        (shares, started_at + BURST_TIME)
    }

    #[test]
    fn a_lone_sender_may_use_all_that_its_criticality_allows() {
        for (criticality, most) in
            [(Criticality::Low, 40), (Criticality::Normal, 70), (Criticality::High, 80)]
        {
            let (mut shares, now) = build_overloaded(80);
            assert_eq!(flood(&mut shares, "shop", criticality, now), most);
        }
    }

    #[test]
    fn a_full_node_admits_each_sender_up_to_its_share() {
        let (mut shares, now) = build_overloaded(60);
        assert_eq!(flood(&mut shares, "shop", Criticality::High, now), 60);
        assert_eq!(flood(&mut shares, "crm", Criticality::High, now), 30);
        assert_eq!(flood(&mut shares, "survey", Criticality::Low, now), 10);
        for _ in 0..40 {
            shares.release("shop");
        }
        assert_eq!(flood(&mut shares, "shop", Criticality::High, now), 0, "it still has a third");
        shares.release("shop");
        assert_eq!(flood(&mut shares, "shop", Criticality::High, now), 1);
    }

    #[test]
    fn the_first_request_of_a_sender_is_always_admitted() {
        let (mut shares, now) = build_overloaded(1);
        for sender in ["shop", "crm", "survey"] {
            assert_eq!(flood(&mut shares, sender, Criticality::Low, now), 1);
        }
        for sender in ["shop", "crm", "survey"] {
            shares.release(sender);
        }
        assert_eq!((shares.total, shares.by_sender.len()), (0, 0));
    }

    #[test]
    fn the_limit_of_a_flood_falls_while_the_cores_are_full_and_rises_when_they_are_not() {
        let (mut shares, mut now) = build_overloaded(384);
        let admitted = flood_in_rounds(&mut shares, &mut now, &[100, 100, 100, 100, 50, 50, 50, 50, 50]);
        assert_eq!(admitted, [384, 192, 96, 64, 64, 128, 256, 384, 384]);
    }

    #[test]
    fn a_lowered_limit_spares_other_senders_and_ends_with_the_overload() {
        let (mut shares, mut now) = build_overloaded(384);
        flood_in_rounds(&mut shares, &mut now, &[100; 4]);
        assert_eq!(flood(&mut shares, "shop", Criticality::High, now), 64);
        assert_eq!(flood(&mut shares, "crm", Criticality::High, now), 384 - 64);
        assert_eq!(flood(&mut shares, "shop", Criticality::High, now + CALM_TIME), 384 * (BURST_FACTOR - 1));
    }

    #[test]
    fn a_burst_is_tolerated_again_only_after_a_calm() {
        let (mut shares, mut now) = (FairShares::new(10), Instant::now());
        let mut send_after = |pause: Duration| {
            now += pause;
            let admitted = flood(&mut shares, "shop", Criticality::High, now);
            for _ in 0..admitted {
                shares.release("shop");
            }
            admitted
        };
        assert_eq!(send_after(Duration::ZERO), 10 * BURST_FACTOR);
        for _ in 0..10 {
            assert_eq!(send_after(BURST_TIME), 10);
        }
        assert_eq!(send_after(CALM_TIME), 10 * BURST_FACTOR);
    }
}
