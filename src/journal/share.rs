//! Shares a connector's limits between all nodes of a shared store: the store leases parts of them to the nodes.
//!
//! A node asks for calls that it may start (tokens of a token bucket) and for concurrent calls (slots). Tokens are given once. Slots are
//! leased, so that those of a vanished node become free again; together they never exceed the connector's limit. A node that holds more
//! than its part gets less with each call that ends. Throttling and an open circuit breaker apply to all nodes, and a single node makes the
//! trial call.
//!
//! This module has the rules, in whole milliseconds and tokens; [`Shares`] is the state of one connector. `redis/lua/shared.lua` implements
//! the same rules for Redis, and a test compares the two.
//!
//! Nodes lease their parts ahead, so that a call to another system does not wait for the store.

use std::collections::BTreeMap;

/// Length of a node's turn, in milliseconds, when there are fewer slots than nodes.
const TURN: i64 = 1_000;

/// A node's report on a connector, and its request for a share.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ShareRequest {
    /// The connector.
    pub connector: String,
    /// The node and its run, e.g. `a#7`.
    pub node: String,
    /// The rate limit, if there is one.
    pub rate: Option<ShareRate>,
    /// Maximum number of concurrent calls on all nodes together.
    pub slots_max: u32,
    /// Number of tokens requested.
    pub tokens: u32,
    /// Number of tokens that are to stay in the bucket for other nodes. Less than the burst.
    #[doc(hidden)]
    pub spare: u32,
    /// Number of unused tokens returned.
    pub back: u32,
    /// Number of calls running on this node.
    pub using: u32,
    /// Number of concurrent calls that the node would like to run. If it is 0 and no call is running, the node returns its slots.
    pub want: u32,
    /// Time for which the other system asked for no calls, in milliseconds; 0: no new request.
    pub throttled_ms: u64,
    /// Time for which the node's circuit breaker has opened, in milliseconds; 0: no change.
    pub open_ms: u64,
    /// True if the trial call succeeded, so that the breaker closes.
    pub closed: bool,
    /// True if the node is ready to make the trial call.
    pub tries: bool,
    /// The time for which the share is valid without another request, in milliseconds.
    pub lease_ms: u64,
}

/// A rate as whole numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShareRate {
    /// Number of calls.
    pub calls: u32,
    /// Period in which they are allowed, in milliseconds.
    pub per_ms: u64,
    /// Maximum number of calls at once after a pause.
    pub burst: u32,
}

/// A node's share of a connector's limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Share {
    /// Number of new tokens.
    pub tokens: u32,
    /// Maximum number of concurrent calls on this node.
    pub slots: u32,
    /// Time during which no node may start a call, in milliseconds.
    pub closed_ms: u64,
    /// True if that is because of the circuit breaker.
    pub broken: bool,
    /// True if this node may make the trial call.
    pub trial: bool,
    /// Time until the next token, in milliseconds, if fewer were given than requested; otherwise 0.
    pub token_in_ms: u64,
}

/// The shared state of one connector.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Shares {
    /// Tokens times `per_ms`, and the time of that value; `None` before the first request.
    level: Option<(u64, i64)>,
    holders: BTreeMap<String, ShareHolder>,
    throttled_until: i64,
    /// 0: the breaker is closed.
    open_until: i64,
    trial: Option<(String, i64)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct ShareHolder {
    held: u32,
    want: u32,
    until: i64,
}

fn to_signed_ms(span: u64) -> i64 {
    i64::try_from(span).unwrap_or(i64::MAX / 4)
}

fn ms_between(from: i64, to: i64) -> u64 {
    u64::try_from(to.saturating_sub(from)).unwrap_or(0)
}

impl Shares {
    /// Computes a node's share at `now`, by the store's clock.
    pub fn allocate(&mut self, ask: &ShareRequest, now: i64) -> Share {
        let (closed_ms, broken, trial) = self.check_breaker(ask, now);
        debug_assert!(!broken || closed_ms > 0, "an open circuit breaker must make the node wait");
        let slots = self.assign_slots(ask, now);
        let tokens = if closed_ms > 0 { 0 } else { ask.tokens };
        let (tokens, token_in_ms) = self.take_tokens(ask, tokens, now);
        Share { tokens, slots, closed_ms, broken, trial, token_in_ms }
    }

    /// Returns how long calls are blocked, whether the breaker is the cause, and whether this node may make the trial call.
    fn check_breaker(&mut self, ask: &ShareRequest, now: i64) -> (u64, bool, bool) {
        if ask.throttled_ms > 0 {
            self.throttled_until =
                self.throttled_until.max(now.saturating_add(to_signed_ms(ask.throttled_ms)));
        }
        if ask.closed {
            (self.open_until, self.trial) = (0, None);
        }
        if ask.open_ms > 0 {
            self.open_until = self.open_until.max(now.saturating_add(to_signed_ms(ask.open_ms)));
            if self.trial.as_ref().is_some_and(|(node, _)| *node == ask.node) {
                self.trial = None;
            }
        }
        let throttled = ms_between(now, self.throttled_until);
        if self.open_until == 0 {
            return (throttled, false, false);
        }
        if now < self.open_until {
            return (throttled.max(ms_between(now, self.open_until)), true, false);
        }
        let others = self.trial.as_ref().filter(|(node, until)| *until > now && *node != ask.node);
        match others {
            Some((_, until)) => (throttled.max(ms_between(now, *until)), true, false),
            None if ask.tries && throttled == 0 => {
                self.trial = Some((ask.node.clone(), now.saturating_add(to_signed_ms(ask.lease_ms))));
                (0, false, true)
            }
            None => (throttled.max(1), true, false),
        }
    }

    fn take_tokens(&mut self, ask: &ShareRequest, wanted: u32, now: i64) -> (u32, u64) {
        let Some(ShareRate { calls, per_ms, burst }) = ask.rate else { return (wanted, 0) };
        let token = per_ms.max(1);
        let full = token.saturating_mul(u64::from(burst.max(1)));
        let (level, at) = self.level.unwrap_or((full, now));
        let gained = ms_between(at, now).saturating_mul(u64::from(calls));
        let returned = token.saturating_mul(u64::from(ask.back));
        // Waits are whole milliseconds. Keep what they gained above a full bucket, up to less than a token.
        let remainder = u64::from(calls.saturating_sub(1)).min(token - 1);
        let level = level.saturating_add(gained).saturating_add(returned).min(full.saturating_add(remainder));
        let given = u32::try_from(level / token).unwrap_or(u32::MAX).saturating_sub(ask.spare).min(wanted);
        debug_assert!(given <= burst.max(1), "a node must not get more tokens than the burst");
        let left = level - token * u64::from(given);
        self.level = Some((left, at.max(now)));
        let needed = token.saturating_mul(1 + u64::from(ask.spare));
        let missing = needed.saturating_sub(left).div_ceil(u64::from(calls.max(1)));
        (given, if given < wanted { missing.max(1) } else { 0 })
    }

    fn assign_slots(&mut self, ask: &ShareRequest, now: i64) -> u32 {
        self.holders.retain(|_, holder| holder.until > now);
        let until = now.saturating_add(to_signed_ms(ask.lease_ms));
        let before = self.holders.remove(&ask.node).map_or(0, |holder| holder.held);
        let others: u32 = self.holders.values().map(|holder| holder.held).sum();
        let mut wants: BTreeMap<&str, u32> =
            self.holders.iter().map(|(node, holder)| (node.as_str(), holder.want)).collect();
        wants.insert(&ask.node, ask.want);
        let part = fair_part(&wants, &ask.node, ask.slots_max, now);
        debug_assert!(
            part <= ask.want.min(ask.slots_max),
            "a fair part must not exceed the demand or the limit"
        );
        let held = ask.using.min(before.max(part)).max(part.min(ask.slots_max.saturating_sub(others)));
        if held > 0 || ask.want > 0 {
            self.holders.insert(ask.node.clone(), ShareHolder { held, want: ask.want, until });
        }
        held
    }
}

/// Returns the part of `slots_max` that `node` may have. If there are enough, each node gets what it wants. Otherwise small requests are
/// met and the rest is divided evenly; nodes take turns at the remainder.
fn fair_part(wants: &BTreeMap<&str, u32>, node: &str, slots_max: u32, now: i64) -> u32 {
    let mut by_want: Vec<(u32, &str)> =
        wants.iter().filter(|(_, want)| **want > 0).map(|(node, want)| (*want, *node)).collect();
    by_want.sort_unstable();
    let (mut left, mut count) = (slots_max, u32::try_from(by_want.len()).unwrap_or(u32::MAX));
    let (mut parts, mut level) = (Vec::new(), None);
    for (want, name) in by_want {
        // Nodes are sorted by what they want: once one wants more than its fair part, so do all that follow.
        let fair = level.unwrap_or(left / count);
        if want > fair {
            level = Some(fair);
        }
        let given = want.min(fair);
        parts.push((name, want, given));
        (left, count) = (left - given, count - 1);
    }
    // Nodes that want more take turns at the remainder.
    let short: Vec<&str> =
        parts.iter().filter(|(_, want, given)| given < want).map(|(name, ..)| *name).collect();
    let more = u32::try_from(short.len()).unwrap_or(u32::MAX).max(1);
    debug_assert!(short.is_empty() || left < more, "slots must not stay unused while nodes want more");
    let turn = u32::try_from((now / TURN).rem_euclid(i64::from(more))).unwrap_or(0);
    let place = short.iter().position(|name| *name == node).map(|at| u32::try_from(at).unwrap_or(0));
    let given = parts.iter().find(|(name, ..)| *name == node).map_or(0, |(_, _, given)| *given);
    let extra = place.is_some_and(|at| (at + more - turn) % more < left);
    given + u32::from(extra)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn ask(node: &str) -> ShareRequest {
        ShareRequest {
            connector: "erp".to_owned(),
            node: node.to_owned(),
            slots_max: 4,
            lease_ms: 6_000,
            ..ShareRequest::default()
        }
    }

    fn wanting(node: &str, want: u32, using: u32) -> ShareRequest {
        ShareRequest { using, want, ..ask(node) }
    }

    #[test]
    fn one_node_alone_has_all_it_wants_and_two_have_half_each() {
        let mut shares = Shares::default();
        assert_eq!(shares.allocate(&wanting("a", 9, 0), 0).slots, 4);
        assert_eq!(shares.allocate(&wanting("b", 9, 0), 1).slots, 0, "a has them all");
        assert_eq!(shares.allocate(&wanting("a", 9, 4), 2).slots, 4, "what is under way goes on");
        assert_eq!(shares.allocate(&wanting("a", 9, 3), 3).slots, 3);
        assert_eq!(shares.allocate(&wanting("b", 9, 0), 4).slots, 1);
        assert_eq!(shares.allocate(&wanting("a", 9, 1), 5).slots, 2);
        assert_eq!(shares.allocate(&wanting("b", 9, 1), 6).slots, 2);
        assert_eq!(shares.allocate(&wanting("b", 1, 1), 7).slots, 1, "b wants less");
        assert_eq!(shares.allocate(&wanting("a", 9, 2), 8).slots, 3, "and a has the rest");
    }

    #[test]
    fn the_slots_of_a_node_that_is_gone_come_back() {
        let mut shares = Shares::default();
        assert_eq!(shares.allocate(&wanting("a", 4, 4), 0).slots, 4);
        assert_eq!(shares.allocate(&wanting("b", 4, 0), 5_999).slots, 0);
        assert_eq!(shares.allocate(&wanting("b", 4, 0), 6_000).slots, 4);
        assert_eq!(shares.allocate(&wanting("b", 0, 0), 6_001).slots, 0);
        assert_eq!(shares.holders.len(), 0, "nothing is kept of who wants nothing");
    }

    #[test]
    fn one_slot_goes_round() {
        let one = |node: &str| ShareRequest { slots_max: 1, ..wanting(node, 1, 0) };
        let mut shares = Shares::default();
        let mut had = BTreeMap::new();
        for at in 0..120_i64 {
            let node = ["a", "b", "c"][usize::try_from(at % 3).unwrap()];
            if shares.allocate(&one(node), at * 100).slots > 0 {
                *had.entry(node).or_insert(0) += 1;
            }
        }
        assert!(had.len() == 3 && had.values().all(|count| *count >= 8), "{had:?}");
    }

    #[test]
    fn a_burst_then_the_rate_for_all_together() {
        let rate = Some(ShareRate { calls: 10, per_ms: 1_000, burst: 5 });
        let tokens = |node: &str, tokens| ShareRequest { rate, tokens, ..wanting(node, 1, 0) };
        let mut shares = Shares::default();
        assert_eq!(shares.allocate(&tokens("a", 3), 0).tokens, 3);
        let share = shares.allocate(&tokens("b", 3), 0);
        assert_eq!((share.tokens, share.token_in_ms), (2, 100));
        assert_eq!(shares.allocate(&tokens("c", 1), 99).tokens, 0);
        assert_eq!(shares.allocate(&tokens("c", 1), 100).tokens, 1);
        assert_eq!(
            shares.allocate(&ShareRequest { back: 2, ..tokens("a", 2) }, 100).tokens,
            2,
            "what was given back"
        );
        let share = shares.allocate(&ShareRequest { spare: 1, ..tokens("a", 9) }, 400);
        assert_eq!((share.tokens, share.token_in_ms), (2, 100), "one of three is spared");
        assert_eq!(shares.allocate(&tokens("b", 1), 400).tokens, 1);
    }

    #[test]
    fn throttling_and_an_open_breaker_hold_for_all_and_one_tries() {
        let tries = |node: &str| ShareRequest { tries: true, tokens: 1, ..wanting(node, 1, 0) };
        let mut shares = Shares::default();
        shares.allocate(&ShareRequest { throttled_ms: 50, ..tries("a") }, 0);
        assert_eq!(shares.allocate(&tries("b"), 10).closed_ms, 40);
        assert_eq!(shares.allocate(&tries("b"), 50).closed_ms, 0);
        shares.allocate(&ShareRequest { open_ms: 1_000, ..tries("a") }, 100);
        let told = shares.allocate(&tries("b"), 600);
        assert_eq!((told.closed_ms, told.broken, told.tokens), (500, true, 0));
        assert!(shares.allocate(&tries("b"), 1_100).trial);
        let told = shares.allocate(&tries("c"), 1_100);
        assert_eq!((told.trial, told.closed_ms), (false, 6_000), "b tries");
        assert!(shares.allocate(&ShareRequest { open_ms: 1_000, ..tries("b") }, 1_200).broken, "and fails");
        assert!(shares.allocate(&tries("c"), 2_200).trial);
        assert!(!shares.allocate(&ShareRequest { closed: true, ..tries("c") }, 2_300).broken);
        let told = shares.allocate(&tries("a"), 2_300);
        assert_eq!((told.closed_ms, told.broken, told.trial), (0, false, false));
    }

    #[test]
    fn a_trial_whose_node_is_gone_is_made_by_another() {
        let tries = |node: &str| ShareRequest { tries: true, ..ask(node) };
        let mut shares = Shares::default();
        shares.allocate(&ShareRequest { open_ms: 10, ..tries("a") }, 0);
        assert!(shares.allocate(&tries("a"), 10).trial);
        assert!(!shares.allocate(&tries("b"), 6_009).trial);
        assert!(shares.allocate(&tries("b"), 6_010).trial);
    }

    /// A step of a node that respects its share. Calls end at random.
    #[derive(Debug, Clone)]
    struct Step {
        node: usize,
        after: i64,
        want: u32,
        ends: u32,
        vanishes: bool,
    }

    fn steps() -> impl Strategy<Value = Vec<Step>> {
        let step = (0..4_usize, 0..400_i64, 0..6_u32, 0..4_u32, prop::bool::weighted(0.05))
            .prop_map(|(node, after, want, ends, vanishes)| Step { node, after, want, ends, vanishes });
        prop::collection::vec(step, 1..120)
    }

    proptest! {
        #[test]
        fn together_they_never_have_more_than_there_is(steps in steps(), slots_max in 1..6_u32, burst in 1..5_u32) {
            let rate = ShareRate { calls: 20, per_ms: 1_000, burst };
            let mut shares = Shares::default();
            // Running calls of each node, and until when its lease is valid. After that its slots are free again and it has no calls.
            let mut under_way = [(0_u32, 0_i64); 4];
            let (mut now, mut started) = (0_i64, 0_u64);
            for step in steps {
                now += step.after;
                if step.vanishes {
                    now += 6_000;
                    continue;
                }
                let (had, until) = under_way[step.node];
                let using = if now < until { had.saturating_sub(step.ends) } else { 0 };
                let name = ["a", "b", "c", "d"][step.node];
                let ask = ShareRequest {
                    rate: Some(rate), slots_max, tokens: step.want, using, want: step.want.max(using), ..ask(name)
                };
                let share = shares.allocate(&ask, now);
                under_way[step.node] = (share.slots, now + 6_000);
                started += u64::from(share.tokens);
                prop_assert!(share.slots >= using);
                let held: u32 = shares.holders.values().map(|holder| holder.held).sum();
                prop_assert!(held <= slots_max, "{held} of {slots_max}: {shares:?}");
                let allowed = u64::from(burst) + u64::try_from(now).unwrap() * 20 / 1_000 + 1;
                prop_assert!(started <= allowed, "{started} started, {allowed} allowed");
            }
        }
    }
}
