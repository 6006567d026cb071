//! Plans the moves of one node: which shards to acquire and to hand over now, given its current information.
//!
//! Every node plans for itself. It acts only on its own shards and on those without an owner; it never takes one from a live node, which
//! hands it over by itself once it has the same information. At worst, outdated information makes two nodes claim the same free shard: the
//! store grants it to one, and the other notices at its next look.
//!
//! ```text
//! a node appears       settle (1.5 s without interruption)   then it receives a quarter of its share every 2 s
//! a node disappears    settle                                then its shards are claimed; the store grants when the lease ends
//! a node drains        at once                               it hands over, 16 shards at a time
//! a shard is surplus   settle                                then it is handed over; the wait lets outdated information catch up
//! a shard is released  settle                                its receiver can claim it; then the node that should own it does
//! a lease has ended    at once, or twice settle              the node that should own the shard claims it, or else any that may
//! ```
//!
//! Each node is observed separately, so a flapping one delays no other and keeps its last stable status until the new one has lasted long
//! enough. Moves made in any order lead to the same placement ([`SpreadInput`]). So once all nodes have the same information, the number of
//! misplaced shards only falls: with at most 256 shards and 16 at a time, 16 rounds of handovers (after the warm-up) lead to an empty plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::id::{Epoch, NodeId, ShardId};
use crate::placement::region::can_own;
use crate::placement::spread::WARM;
use crate::placement::{Candidate, Error, Regions, SpreadInput};
use crate::time::Timestamp;

/// Timing and limits of a planner. Use the same on all nodes of a cluster; otherwise they plan against each other for a while.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlannerSettings {
    /// The time for which a node must be present or absent, or a shard misplaced, before the planner reacts. Longer than the delay of information, so that
    /// finished moves are not planned again; shorter than a lease, so that it does not delay takeovers.
    pub settle: Duration,
    /// Maximum number of shards that a node hands over, or receives, at the same time.
    pub moves_max: usize,
    /// Maximum number of shards that one plan claims.
    pub claims_max: usize,
    /// Time after which a new node takes another quarter of its share. Zero: all at once.
    pub warm_up_step: Duration,
    /// Time after which an unfinished move is forgotten; it is planned again if still needed.
    pub move_timeout: Duration,
}

impl Default for PlannerSettings {
    fn default() -> Self {
        Self {
            settle: Duration::from_millis(1_500),
            moves_max: 16,
            claims_max: 64,
            warm_up_step: Duration::from_secs(2),
            move_timeout: Duration::from_secs(10),
        }
    }
}

/// A node's current knowledge of the cluster, from which it plans. May be outdated about others, but should be correct about the node itself.
#[derive(Debug, Clone, Copy)]
pub struct PlannerInput<'a> {
    /// The members of the cluster, including this node, without duplicates.
    pub members: &'a [Candidate],
    /// The current owners. Released shards and those with an expired lease are missing.
    pub owned: &'a BTreeMap<ShardId, ShardOwner>,
    /// Shards being moved: those that this node hands over, from the start, and those that others report as released to this node.
    pub moving: &'a BTreeMap<ShardId, Move>,
    /// Shards whose lease has expired, or that remain from an earlier run of this node. They were released to nobody, so the node that
    /// should own them claims them at once.
    pub lapsed: &'a BTreeSet<ShardId>,
    /// The operators' overrides; must be the same on every node.
    pub overrides: &'a PlacementOverrides,
}

/// The owner of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardOwner {
    /// The holder of the lease.
    pub node: NodeId,
    /// The epoch of the lease.
    pub epoch: Epoch,
}

/// A shard being moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Move {
    /// The node that hands it over.
    pub from: NodeId,
    /// The node that receives it.
    pub to: NodeId,
    /// The time at which the move began, by the clock of the planning node.
    pub since: Timestamp,
}

/// The operator's overrides for placement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementOverrides {
    /// Shards pinned to nodes: moved there even while paused, and kept there as long as the node can own them.
    pub pins: BTreeMap<ShardId, NodeId>,
    /// True to stop moves for balance. Shards without an owner are still claimed, draining nodes hand over, and pins are followed.
    pub paused: bool,
}

/// The actions to take now, in any order, completely or in part: the next plan starts from the new situation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PlacementPlan {
    /// Shards to acquire, the most certain first. The store may refuse: another node was faster, or a lease has not expired.
    pub claims: Vec<ShardId>,
    /// Shards to hand over.
    pub releases: Vec<Release>,
    /// Shards that no node can own now, with the reason. Reject messages for them.
    pub unplaced: BTreeMap<ShardId, Error>,
    /// The time at which to plan again even if nothing else has changed.
    pub again_at: Option<Timestamp>,
}

/// A shard to hand over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Release {
    /// The shard.
    pub shard: ShardId,
    /// The epoch for which this was planned. If the shard is held under another one by now, leave it to the next plan.
    pub epoch: Epoch,
    /// The receiver. `None`: this node is outside the shard's region, and no node of that region is up.
    pub to: Option<NodeId>,
}

/// The planner of one node. Remembers only since when things have been as they are.
#[derive(Debug, Clone)]
pub struct Planner {
    me: NodeId,
    settings: PlannerSettings,
    regions: Regions,
    seen: BTreeMap<NodeId, NodeStatus>,
    /// The last owner of each shard.
    last: BTreeMap<ShardId, NodeId>,
    /// Since when a shard has had no owner.
    free_since: BTreeMap<ShardId, Timestamp>,
    /// Own shards that should be on another node, with that node and since when.
    surplus: BTreeMap<ShardId, (NodeId, Timestamp)>,
    /// Shards that are neither claimed nor handed over now.
    blocked: BTreeSet<ShardId>,
}

/// The observed status of a node.
#[derive(Debug, Clone)]
struct NodeStatus {
    candidate: Candidate,
    here: bool,
    /// Since when `here` has had its current value.
    since: Timestamp,
    /// True if the node counts as a member: the last value of `here` that lasted long enough.
    counts: bool,
    /// True if it has to warm up when it becomes a member.
    cold: bool,
    /// The time at which its warm-up began. `None`: it is warm.
    warming_since: Option<Timestamp>,
}

impl Planner {
    /// Creates the planner of node `me`.
    pub fn new(me: NodeId, settings: PlannerSettings, regions: Regions) -> Self {
        let (seen, last, free_since, surplus, blocked) = Default::default();
        Self { me, settings, regions, seen, last, free_since, surplus, blocked }
    }

    /// Leaves `shards` out of the claims and releases of the next plans, so that they do not use up the limits of the other shards.
    #[doc(hidden)]
    pub fn set_blocked(&mut self, shards: BTreeSet<ShardId>) {
        self.blocked = shards;
    }

    /// Plans any number of simultaneous moves from now on, for a node that is about to stop.
    #[doc(hidden)]
    pub fn lift_move_limit(&mut self) {
        self.settings.moves_max = usize::MAX;
    }

    /// Returns what this node should do at `now`. O(shards × nodes).
    pub fn plan(&mut self, now: Timestamp, view: &PlannerInput<'_>) -> PlacementPlan {
        self.observe_members(now, view);
        self.observe_shards(now, view);
        let moving: BTreeMap<_, _> =
            view.moving.iter().filter(|(_, one)| self.is_under_way(one, now)).map(|(s, m)| (*s, m)).collect();
        let nodes: Vec<_> =
            self.seen.values().filter(|seen| seen.counts).map(|seen| seen.candidate.clone()).collect();
        let target = self.compute_target(now, view, &moving, &nodes);
        self.observe_surplus(now, view, &target);
        let unplaced = ShardId::all().filter(|shard| !target.contains_key(shard));
        let unplaced =
            unplaced.filter_map(|shard| Some((shard, self.regions.list_eligible(shard, &nodes).err()?)));
        PlacementPlan {
            unplaced: unplaced.collect(),
            claims: self.find_claims(now, view, &moving, &target),
            releases: self.find_releases(now, view, &moving, &target),
            again_at: self.next_plan_at(now, view, &moving),
        }
    }

    /// Updates the members, and whether each has been present or absent for long enough.
    fn observe_members(&mut self, now: Timestamp, view: &PlannerInput<'_>) {
        let cold = !self.seen.is_empty(); // those seen first may have been here before this node
        for member in view.members {
            let new = || NodeStatus {
                candidate: member.clone(),
                here: true,
                since: now,
                counts: false,
                cold,
                warming_since: None,
            };
            let seen = self.seen.entry(member.node.clone()).or_insert_with(new);
            if seen.candidate.draining && !member.draining {
                seen.warming_since = Some(now); // back after a restart
            }
            seen.candidate = member.clone();
        }
        for ShardOwner { node, .. } in view.owned.values() {
            // An unknown owner may be a node that we have not heard of yet: wait for it like for any other.
            let candidate = || Candidate { weight: 0, ..Candidate::new(&node.0, 0) };
            let new = || NodeStatus {
                candidate: candidate(),
                here: false,
                since: now,
                counts: true,
                cold,
                warming_since: None,
            };
            self.seen.entry(node.clone()).or_insert_with(new);
        }
        for (node, seen) in &mut self.seen {
            let here = view.members.iter().any(|member| member.node == *node);
            if seen.here != here {
                (seen.here, seen.since) = (here, now);
            }
            if seen.counts != here && now.since(seen.since) >= self.settings.settle {
                seen.counts = here;
                seen.warming_since = (here && seen.cold).then_some(now);
                seen.cold = true;
            }
        }
        let holds = |node: &NodeId| view.owned.values().any(|owned| owned.node == *node);
        self.seen.retain(|node, seen| seen.here || seen.counts || holds(node));
    }

    /// Updates the last owners, and the shards without one.
    fn observe_shards(&mut self, now: Timestamp, view: &PlannerInput<'_>) {
        self.last.extend(view.owned.iter().map(|(shard, owned)| (*shard, owned.node.clone())));
        self.free_since.retain(|shard, _| !view.owned.contains_key(shard));
        for shard in ShardId::all().filter(|shard| !view.owned.contains_key(shard)) {
            self.free_since.entry(shard).or_insert(now);
        }
    }

    /// Updates the own shards that should be on another node.
    fn observe_surplus(&mut self, now: Timestamp, view: &PlannerInput<'_>, target: &ShardTargets) {
        let ours = view.owned.iter().filter(|(_, owned)| owned.node == self.me);
        let elsewhere = ours.filter_map(|(shard, _)| Some((*shard, target.get(shard)?)));
        let elsewhere = elsewhere.filter(|(_, to)| **to != self.me).map(|(shard, to)| {
            let before = self.surplus.get(&shard).filter(|(before, _)| before == to);
            (shard, (to.clone(), before.map_or(now, |(_, since)| *since)))
        });
        self.surplus = elsewhere.collect();
    }

    /// Returns the target placement; moving shards count as arrived.
    fn compute_target(
        &self,
        now: Timestamp,
        view: &PlannerInput<'_>,
        moving: &ActiveMoves<'_>,
        nodes: &[Candidate],
    ) -> ShardTargets {
        let owned = view.owned.iter().map(|(shard, owned)| (*shard, &owned.node));
        let arriving = moving.iter().map(|(shard, one)| (*shard, &one.to));
        let held = owned.chain(arriving).map(|(shard, node)| (shard, node.clone())).collect();
        let warming = self.seen.iter().filter_map(|(node, seen)| Some((node, seen.warming_since?)));
        let warmth = warming.map(|(node, since)| (node.clone(), self.warm_quarters(now, since))).collect();
        let (regions, pins, balance) = (&self.regions, &view.overrides.pins, !view.overrides.paused);
        SpreadInput { nodes, regions, held: &held, pins, warmth: &warmth, balance }.compute_targets()
    }

    /// Returns the shards without an owner that this node should acquire. Those just released to it come first, even if they should be
    /// elsewhere by now: until someone serves them, their senders wait.
    fn find_claims(
        &self,
        now: Timestamp,
        view: &PlannerInput<'_>,
        moving: &ActiveMoves<'_>,
        target: &ShardTargets,
    ) -> Vec<ShardId> {
        let gone = |node: &NodeId| !self.seen.get(node).is_some_and(|seen| seen.counts || seen.here);
        let waited = |shard| {
            self.free_since.get(&shard).is_some_and(|since| now.since(*since) >= self.settings.settle)
        };
        let is_abandoned = |shard| self.find_claim_deadline(view, shard).is_some_and(|at| at <= now);
        let rank = |shard: ShardId| {
            let given = moving.get(&shard).is_some_and(|one| one.to == self.me) && self.may_own(shard);
            let ours = target.get(&shard) == Some(&self.me);
            match view.owned.get(&shard) {
                _ if self.blocked.contains(&shard) => None,
                Some(owned) if owned.node == self.me => None,
                _ if given => Some(0),
                None if ours
                    && (view.lapsed.contains(&shard)
                        || waited(shard)
                        || self.last.get(&shard).is_none_or(gone)) =>
                {
                    Some(1)
                }
                None if is_abandoned(shard) && self.may_own(shard) => Some(1),
                Some(owned) if ours && gone(&owned.node) => Some(2),
                _ => None,
            }
        };
        let mut claims: Vec<_> =
            ShardId::all().filter_map(|shard| rank(shard).map(|rank| (rank, shard))).collect();
        claims.sort_unstable();
        debug_assert!(
            claims.iter().all(|(_, shard)| self.may_own(*shard)),
            "a node must not claim shards while it drains, or those of another region"
        );
        claims.into_iter().map(|(_, shard)| shard).take(self.settings.claims_max).collect()
    }

    /// Returns the time from which any node claims a lapsed shard. Nodes that disagree about a warm-up would each leave it to the other.
    fn find_claim_deadline(&self, view: &PlannerInput<'_>, shard: ShardId) -> Option<Timestamp> {
        let since = self.free_since.get(&shard).filter(|_| view.lapsed.contains(&shard))?;
        Some(since.plus(2 * self.settings.settle))
    }

    /// Returns the own shards to hand over, limited by the number of simultaneous moves. Shards that must not be here at all come first and
    /// have no limit.
    fn find_releases(
        &self,
        now: Timestamp,
        view: &PlannerInput<'_>,
        moving: &ActiveMoves<'_>,
        target: &ShardTargets,
    ) -> Vec<Release> {
        let ours =
            view.owned.iter().filter(|(shard, owned)| owned.node == self.me && !moving.contains_key(shard));
        let count = |is: &dyn Fn(&Move) -> bool| moving.values().filter(|one| is(one)).count();
        let draining = self.seen.get(&self.me).is_some_and(|me| !me.candidate.accepts_shards());
        let due = |shard: &ShardId| {
            let waited = |(_, since): &(_, Timestamp)| now.since(*since) >= self.settings.settle;
            draining || view.overrides.pins.contains_key(shard) || self.surplus.get(shard).is_some_and(waited)
        };
        let mut leaving = count(&|one| one.from == self.me);
        let mut arriving: BTreeMap<&NodeId, usize> = BTreeMap::new();
        let mut releases = Vec::new();
        for (shard, owned) in ours.filter(|(shard, _)| !self.blocked.contains(shard)) {
            let to = target.get(shard).filter(|to| **to != self.me);
            debug_assert!(
                to.and_then(|to| self.seen.get(to))
                    .is_none_or(|to| can_own(&to.candidate, self.regions.of(*shard))),
                "a shard must not be handed to another region"
            );
            let forbidden = !self.region_allows(*shard);
            let taker = to.filter(|to| self.seen.get(*to).is_some_and(|seen| seen.here));
            let release =
                |to: Option<&NodeId>| Release { shard: *shard, epoch: owned.epoch, to: to.cloned() };
            if forbidden {
                releases.push(release(taker));
            } else if let Some(to) = taker.filter(|_| due(shard)) {
                let arriving = arriving.entry(to).or_insert_with(|| count(&|one| one.to == *to));
                if leaving < self.settings.moves_max && *arriving < self.settings.moves_max {
                    (leaving, *arriving) = (leaving + 1, *arriving + 1);
                    releases.push(release(Some(to)));
                }
            }
        }
        releases
    }

    /// Returns the next time at which the plan changes without any new information.
    fn next_plan_at(
        &self,
        now: Timestamp,
        view: &PlannerInput<'_>,
        moving: &ActiveMoves<'_>,
    ) -> Option<Timestamp> {
        let settling = self.seen.values().filter(|seen| seen.counts != seen.here);
        let settled = settling.map(|seen| seen.since.plus(self.settings.settle));
        let warming = self.seen.values().filter_map(|seen| seen.warming_since);
        let steps = warming
            .flat_map(|since| (1..WARM).map(move |n| since.plus(self.settings.warm_up_step * u32::from(n))));
        let ends = moving.values().map(|one| one.since.plus(self.settings.move_timeout));
        let waits = self.free_since.values().chain(self.surplus.values().map(|(_, since)| since));
        let waited = waits.map(|since| since.plus(self.settings.settle));
        let abandoned = view.lapsed.iter().filter_map(|shard| self.find_claim_deadline(view, *shard));
        settled.chain(steps).chain(ends).chain(waited).chain(abandoned).filter(|at| *at > now).min()
    }

    /// Returns the number of quarters of its share that a node takes if its warm-up began at `since`.
    fn warm_quarters(&self, now: Timestamp, since: Timestamp) -> u16 {
        let steps =
            (1..WARM).filter(|n| now.since(since) >= self.settings.warm_up_step * u32::from(*n)).count();
        1 + u16::try_from(steps).expect("at most three")
    }

    fn is_under_way(&self, one: &Move, now: Timestamp) -> bool {
        let taker = self.seen.get(&one.to).is_some_and(|seen| seen.here && seen.candidate.accepts_shards());
        taker && now.since(one.since) < self.settings.move_timeout
    }

    fn region_allows(&self, shard: ShardId) -> bool {
        let region = self.regions.of(shard);
        region.is_none() || self.seen.get(&self.me).is_some_and(|me| can_own(&me.candidate, region))
    }

    fn may_own(&self, shard: ShardId) -> bool {
        self.region_allows(shard) && self.seen.get(&self.me).is_some_and(|me| me.candidate.accepts_shards())
    }
}

/// The target node of each shard.
type ShardTargets = BTreeMap<ShardId, NodeId>;

/// Moving shards whose move has not timed out.
type ActiveMoves<'a> = BTreeMap<ShardId, &'a Move>;

#[cfg(test)]
mod tests;
