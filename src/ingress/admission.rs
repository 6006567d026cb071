//! Load shedding: limits the requests in progress, and shares the limit fairly between their senders.
//!
//! A request is counted after its sender is authenticated, so that strangers can neither use up a share nor learn about it. It is refused
//! before it is parsed and mapped, so that a refusal is cheap. While the node has room, any sender may use it. When it is full, only
//! senders below their share are admitted: the limit divided by the number of senders with requests in progress. A queue that goes away
//! by itself is tolerated, and one that stays is not (Nichols and Jacobson, "Controlling Queue Delay", 2012).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use parking_lot::Mutex;
use syncline_actors::class::Criticality;
use syncline_base::problem::HttpProblem;
use syncline_base::{clock, telemetry};
use tokio::time::Instant;

use super::RETRY_SPREAD_SECONDS;

/// The time for which a burst may exceed the limit.
const BURST_TIME: Duration = Duration::from_millis(250);

/// A burst may have this many times the limit in progress.
const BURST_FACTOR: usize = 4;

/// An overload has ended when no sender has exceeded its share for this long. Only then is the next burst tolerated.
const CALM_TIME: Duration = Duration::from_secs(1);

/// Admits or refuses the requests of authenticated senders.
#[derive(Debug)]
pub(super) struct AdmissionControl(Mutex<FairShares>);

/// A request in progress. Dropping it frees its place.
#[derive(Debug)]
pub(super) struct AdmissionGuard<'a> {
    control: &'a AdmissionControl,
    sender: &'a Arc<str>,
}

impl AdmissionControl {
    pub(super) fn new(requests_max: usize) -> Self {
        Self(Mutex::new(FairShares::new(requests_max)))
    }

    /// Counts a request of `sender` as in progress. Never waits.
    ///
    /// # Errors
    /// 429 with `Retry-After` if the node is full and the sender has used up its share. Nothing was done.
    pub(super) fn admit<'a>(
        &'a self,
        sender: &'a Arc<str>,
        criticality: Criticality,
    ) -> Result<AdmissionGuard<'a>, HttpProblem> {
        let now = Instant::now();
        if self.0.lock().try_admit(sender, criticality, now) {
            return Ok(AdmissionGuard { control: self, sender });
        }
        telemetry::count_limit_reached("messages");
        let seconds = 1 + clock::seed() % RETRY_SPREAD_SECONDS;
        let detail = "the node is full, and this sender has used up its share of `limits.in_flight_requests`";
        Err(HttpProblem::busy(StatusCode::TOO_MANY_REQUESTS, seconds, detail))
    }
}

impl Drop for AdmissionGuard<'_> {
    fn drop(&mut self) {
        self.control.0.lock().release(self.sender);
    }
}

/// The numbers of requests in progress, and the decision about the next one. Reads no clock.
#[derive(Debug)]
struct FairShares {
    requests_max: usize,
    total: usize,
    /// Only senders with requests in progress have an entry.
    by_sender: BTreeMap<Arc<str>, usize>,
    /// The times of the first and the last request that exceeded a share, in the latest overload.
    overload: Option<(Instant, Instant)>,
}

impl FairShares {
    fn new(requests_max: usize) -> Self {
        Self { requests_max, total: 0, by_sender: BTreeMap::new(), overload: None }
    }

    /// Counts a request and returns true, or returns false if it must be refused.
    fn try_admit(&mut self, sender: &Arc<str>, criticality: Criticality, now: Instant) -> bool {
        let limit = criticality.share_of(self.requests_max);
        if self.total >= limit && !self.is_below_share(sender, limit) {
            let is_burst = self.record_overload(now) < BURST_TIME;
            if !is_burst || self.total >= limit.saturating_mul(BURST_FACTOR) {
                return false;
            }
        }
        self.total += 1;
        *self.by_sender.entry(sender.clone()).or_default() += 1;
        true
    }

    /// Returns true if the sender has less than an equal part of `limit` in progress. Its first request is always within its share.
    fn is_below_share(&self, sender: &str, limit: usize) -> bool {
        self.by_sender.get(sender).is_none_or(|own| *own < limit / self.by_sender.len())
    }

    /// Records that a sender exceeds its share, and returns how long the overload has lasted.
    fn record_overload(&mut self, now: Instant) -> Duration {
        let current = self.overload.filter(|(_, last_at)| now.duration_since(*last_at) < CALM_TIME);
        let started_at = current.map_or(now, |(started_at, _)| started_at);
        self.overload = Some((started_at, now));
        now.duration_since(started_at)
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

    /// Sends requests until one is refused, and returns the number admitted.
    fn flood(shares: &mut FairShares, sender: &str, criticality: Criticality, now: Instant) -> usize {
        let sender: Arc<str> = sender.into();
        (0..10_000).take_while(|_| shares.try_admit(&sender, criticality, now)).count()
    }

    /// Returns empty shares, and a time at which they tolerate no burst.
    fn build_overloaded(requests_max: usize) -> (FairShares, Instant) {
        let (mut shares, started_at) = (FairShares::new(requests_max), Instant::now());
        shares.record_overload(started_at);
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
