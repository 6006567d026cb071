//! The call budget of a connector: concurrency, rate, throttling and circuit breaker, either this node's own or its share of a budget
//! that all nodes use together.
//!
//! If nodes share a store, they also share each budget: this node only starts calls for which the store has leased it a token and a slot
//! ([`syncline_journal::share`]). It asks ahead for as many as are ready, and rarely: never once per effect. If the store does not answer,
//! it starts nothing beyond what it holds.

use std::time::Duration;

use syncline_connector::contract::ConnectorDef;
use syncline_journal::share::{Share, ShareRate, ShareRequest};
use syncline_model::time::Timestamp;
use syncline_model::time::retry::RetryPolicy;

use crate::limits::{Breaker, BreakerGate, Bucket};
use crate::status::BreakerState;
use crate::work::Throttle;

/// The time for which tokens and slots are leased without a renewal. A call under way counts for as long as it runs.
const LEASE: Duration = Duration::from_secs(6);

/// The margin by which this node ends its lease early, to allow for the round trip to the store and for clock drift.
const MARGIN: Duration = Duration::from_millis(500);

/// Minimum time between two requests to the store.
const ASK_PAUSE: Duration = Duration::from_millis(50);

/// Time between two requests that only renew the lease.
const RENEW: Duration = Duration::from_secs(2);

/// Limits the tokens requested at once to what the rate yields in this time, so that none lie idle here while other nodes need them.
const AHEAD: Duration = Duration::from_millis(200);

/// The number of ready calls from which a node leaves a token for the quiet parties of other nodes.
const BACKLOG: usize = 16;

/// The reason why no call may start now, and when one may.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WaitReason {
    Until(Timestamp),
    /// Until an event wakes the worker.
    ForNow,
}

/// The call budget of one connector.
#[derive(Debug)]
pub(super) struct CallBudget {
    connector: String,
    concurrency: u32,
    bucket: Option<Bucket>,
    breaker: Option<Breaker>,
    retry: RetryPolicy,
    throttled_until: Option<Timestamp>,
    throttles: u32,
    leased: Option<BudgetLease>,
}

/// The lease that this node has from the store, and the news that it has yet to send there.
#[derive(Debug)]
struct BudgetLease {
    node: String,
    rate: Option<ShareRate>,
    tokens: u32,
    slots: u32,
    /// The time at which tokens and slots expire.
    until: Timestamp,
    /// The time at which the right to make the breaker's trial call expires.
    trial_until: Timestamp,
    asked_at: Option<Timestamp>,
    /// The time at which the next token can be available.
    token_at: Timestamp,
    asking: bool,
    /// News for the store: throttled until, breaker open until, breaker closed again.
    tell_throttled: Option<Timestamp>,
    tell_open: Option<Timestamp>,
    tell_closed: bool,
}

impl CallBudget {
    /// Creates a full budget; with `node`, one that is shared between nodes.
    pub(super) fn new(contract: &ConnectorDef, node: Option<String>, now: Timestamp) -> Self {
        let rate = contract.rate.map(|rate| ShareRate {
            calls: rate.calls,
            per_ms: u64::try_from(rate.per.as_millis()).unwrap_or(u64::MAX),
            burst: rate.burst,
        });
        let leased = node.map(|node| BudgetLease::new(node, rate, now));
        Self {
            connector: contract.name.to_string(),
            concurrency: contract.concurrency,
            bucket: contract.rate.filter(|_| leased.is_none()).map(|rate| Bucket::new(rate, now)),
            breaker: contract.breaker.map(Breaker::new),
            retry: contract.retry,
            throttled_until: None,
            throttles: 0,
            leased,
        }
    }

    /// Returns the reason why no call may start now beside `running` others, if there is one.
    pub(super) fn find_wait_reason(&self, now: Timestamp, running: usize) -> Option<WaitReason> {
        if running >= self.concurrency as usize {
            return Some(WaitReason::ForNow);
        }
        if let Some(until) = self.throttled_until.filter(|until| *until > now) {
            return Some(WaitReason::Until(until));
        }
        match self.gate(now) {
            BreakerGate::Until(at) => return Some(WaitReason::Until(at)),
            BreakerGate::Waiting => return Some(WaitReason::ForNow),
            BreakerGate::Trial if self.leased.as_ref().is_some_and(|leased| leased.trial_until <= now) => {
                return Some(WaitReason::ForNow);
            }
            BreakerGate::Open | BreakerGate::Trial => {}
        }
        if let Some(leased) = &self.leased {
            return (!leased.allows(now, running)).then_some(WaitReason::ForNow);
        }
        self.bucket.clone().and_then(|mut bucket| bucket.take(now).err()).map(WaitReason::Until)
    }

    fn gate(&self, now: Timestamp) -> BreakerGate {
        self.breaker.as_ref().map_or(BreakerGate::Open, |breaker| breaker.gate(now))
    }

    /// Records that a call starts. Call it only after [`Self::find_wait_reason`] returned `None`.
    pub(super) fn record_start(&mut self, now: Timestamp) {
        if let Some(bucket) = &mut self.bucket {
            let _ = bucket.take(now);
        }
        if let Some(leased) = &mut self.leased {
            leased.tokens = leased.tokens.saturating_sub(u32::from(leased.rate.is_some()));
        }
        if let Some(breaker) = &mut self.breaker {
            breaker.record_start();
        }
    }

    /// Records that a call ended. `sound` is true if the system answered normally and `None` if nothing was learned; `throttled` is set
    /// if the system asked for fewer calls.
    pub(super) fn record_end(&mut self, sound: Option<bool>, throttled: Option<&Throttle>, now: Timestamp) {
        if let Some(breaker) = &mut self.breaker {
            let before = breaker.open_until();
            match sound {
                Some(sound) => breaker.record_end(sound, now),
                None => breaker.record_abandoned(),
            }
            if let Some(leased) = &mut self.leased {
                leased.note_breaker(before, breaker.open_until());
            }
        }
        match throttled {
            Some(throttle) => {
                self.throttles = self.throttles.saturating_add(1);
                let until = throttle.until.unwrap_or_else(|| now.plus(self.retry.max_pause(self.throttles)));
                self.throttled_until = self.throttled_until.max(Some(until));
                if let Some(leased) = &mut self.leased {
                    leased.tell_throttled = self.throttled_until;
                }
            }
            None if sound == Some(true) => self.throttles = 0,
            None => {}
        }
    }

    /// Records that an attempt panicked, which says nothing about the system.
    pub(super) fn record_abandoned(&mut self) {
        if let Some(breaker) = &mut self.breaker {
            breaker.record_abandoned();
        }
    }

    // ---- the budget shared by all nodes ----

    /// Returns the request to send to the store now, if one is due, with `running` calls under way and `ready` calls that could start.
    /// `has_credit` is true if one of those is of a party that has been quiet. The answer goes to [`Self::take_share`] or
    /// [`Self::forget_request`].
    pub(super) fn next_request(
        &mut self,
        now: Timestamp,
        running: usize,
        ready: usize,
        has_credit: bool,
    ) -> Option<ShareRequest> {
        let at = self.next_request_at(now, running, ready)?;
        if at > now {
            return None;
        }
        let gate = self.gate(now);
        let leased = self.leased.as_mut()?;
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let using = count(running);
        let want = using.saturating_add(count(ready)).min(self.concurrency);
        let tokens = leased.count_wanted_tokens(count(ready));
        // Return tokens that nobody here waits for, so that other nodes can use them.
        let back = leased.tokens.saturating_sub(count(ready));
        leased.tokens -= back;
        leased.asking = true;
        leased.asked_at = Some(now);
        let left = |until: Option<Timestamp>| {
            until.map_or(0, |until| u64::try_from(until.since(now).as_millis()).unwrap_or(u64::MAX))
        };
        Some(ShareRequest {
            connector: self.connector.clone(),
            node: leased.node.clone(),
            rate: leased.rate,
            slots_max: self.concurrency,
            tokens,
            spare: u32::from(ready >= BACKLOG && !has_credit && leased.rate.is_some_and(can_spare_token)),
            back,
            using,
            want,
            throttled_ms: left(leased.tell_throttled.take()),
            open_ms: left(leased.tell_open.take()),
            closed: std::mem::take(&mut leased.tell_closed),
            tries: ready > 0 && gate == BreakerGate::Trial,
            lease_ms: u64::try_from(LEASE.as_millis()).unwrap_or(u64::MAX),
        })
    }

    /// Returns when the next request to the store is due; `None` while an answer is awaited or if the budget is not shared.
    pub(super) fn next_request_at(&self, now: Timestamp, running: usize, ready: usize) -> Option<Timestamp> {
        let leased = self.leased.as_ref().filter(|leased| !leased.asking)?;
        let Some(asked_at) = leased.asked_at else { return (running + ready > 0).then_some(now) };
        let soon = asked_at.plus(ASK_PAUSE);
        if leased.has_news() {
            return Some(soon);
        }
        let blocked = self.throttled_until.filter(|until| *until > now);
        let open_until = if let BreakerGate::Until(until) = self.gate(now) { Some(until) } else { None };
        if ready > 0 && leased.is_short(now, running) {
            return Some(soon.max(leased.token_at).max(blocked.max(open_until).unwrap_or(soon)));
        }
        if ready > 0 && self.gate(now) == BreakerGate::Trial && leased.trial_until <= now {
            return Some(soon);
        }
        (running > 0 || leased.slots > 0).then(|| asked_at.plus(RENEW))
    }

    /// Applies the store's answer to a request made at `asked_at`.
    pub(super) fn take_share(&mut self, share: &Share, asked_at: Timestamp, now: Timestamp) {
        let Some(leased) = &mut self.leased else { return };
        leased.asking = false;
        leased.tokens = leased.tokens.saturating_add(share.tokens);
        leased.slots = share.slots;
        leased.until = asked_at.plus(LEASE.saturating_sub(MARGIN));
        leased.token_at = now.plus(Duration::from_millis(share.token_in_ms));
        if share.trial {
            leased.trial_until = leased.until;
        }
        let until = (share.closed_ms > 0).then(|| now.plus(Duration::from_millis(share.closed_ms)));
        if let Some(breaker) = &mut self.breaker
            && leased.tell_open.is_none()
        {
            match until.filter(|_| share.broken) {
                Some(until) => breaker.hold_open(until),
                None if !share.trial => breaker.close(),
                None => {}
            }
        }
        if !share.broken {
            self.throttled_until = self.throttled_until.max(until);
        }
    }

    /// Records that no answer came. The current lease stays valid until it expires.
    pub(super) fn forget_request(&mut self) {
        if let Some(leased) = &mut self.leased {
            leased.asking = false;
        }
    }

    /// Returns the request that gives everything back, for when no further call will start.
    pub(super) fn request_to_return_all(&self) -> Option<ShareRequest> {
        let leased = self.leased.as_ref().filter(|leased| leased.asked_at.is_some())?;
        Some(ShareRequest {
            connector: self.connector.clone(),
            node: leased.node.clone(),
            rate: leased.rate,
            slots_max: self.concurrency,
            back: leased.tokens,
            ..ShareRequest::default()
        })
    }

    // ---- status for operators ----

    pub(super) fn breaker(&self, now: Timestamp) -> BreakerState {
        match self.gate(now) {
            BreakerGate::Open => BreakerState::Closed,
            BreakerGate::Until(until) => BreakerState::Open { until },
            BreakerGate::Trial | BreakerGate::Waiting => BreakerState::Trying,
        }
    }

    pub(super) fn throttle_end(&self, now: Timestamp) -> Option<Timestamp> {
        self.throttled_until.filter(|until| *until > now)
    }

    /// Returns the calls that the rate allows at once; with a shared budget, the tokens that this node holds.
    pub(super) fn rate_left(&mut self, now: Timestamp) -> Option<u32> {
        match &self.leased {
            Some(leased) => leased.rate.map(|_| if leased.until > now { leased.tokens } else { 0 }),
            None => self.bucket.as_mut().map(|bucket| bucket.tokens_left(now)),
        }
    }

    /// Returns the concurrent calls that this node may make from a shared budget.
    pub(super) fn slots(&self, now: Timestamp) -> Option<u32> {
        self.leased.as_ref().map(|leased| if leased.until > now { leased.slots } else { 0 })
    }
}

/// Returns the tokens that a rate yields in [`AHEAD`].
fn count_tokens_ahead(rate: ShareRate) -> u32 {
    let ahead = u64::from(rate.calls) * u64::try_from(AHEAD.as_millis()).unwrap_or(0) / rate.per_ms.max(1);
    u32::try_from(ahead).unwrap_or(u32::MAX)
}

/// Returns true if a bucket that keeps one token still does not overflow between two requests, so that the rate stays the same.
fn can_spare_token(rate: ShareRate) -> bool {
    rate.burst > count_tokens_ahead(rate).max(2)
}

impl BudgetLease {
    fn new(node: String, rate: Option<ShareRate>, now: Timestamp) -> Self {
        Self {
            node,
            rate,
            tokens: 0,
            slots: 0,
            until: now,
            trial_until: now,
            asked_at: None,
            token_at: now,
            asking: false,
            tell_throttled: None,
            tell_open: None,
            tell_closed: false,
        }
    }

    fn allows(&self, now: Timestamp, running: usize) -> bool {
        self.until > now && running < self.slots as usize && (self.rate.is_none() || self.tokens > 0)
    }

    /// Returns true if a call that is ready has to wait for the store.
    fn is_short(&self, now: Timestamp, running: usize) -> bool {
        !self.allows(now, running)
    }

    fn has_news(&self) -> bool {
        self.tell_throttled.is_some() || self.tell_open.is_some() || self.tell_closed
    }

    /// Returns the number of tokens to request so that `ready` calls may start.
    fn count_wanted_tokens(&self, ready: u32) -> u32 {
        let Some(rate) = self.rate else { return 0 };
        let most = count_tokens_ahead(rate).max(rate.burst).max(1);
        ready.saturating_sub(self.tokens).min(most)
    }

    fn note_breaker(&mut self, before: Option<Timestamp>, after: Option<Timestamp>) {
        match (before, after) {
            (Some(_), None) => {
                self.tell_closed = true;
                self.trial_until = Timestamp(0);
            }
            (before, Some(until)) if before != Some(until) => {
                self.tell_open = Some(until);
                self.trial_until = Timestamp(0);
            }
            _ => {}
        }
    }
}
