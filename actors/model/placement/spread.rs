//! Computes the target placement from the current one: how many shards each node gets, and which.
//!
//! *How many* is allotted like seats in a parliament, by the divisor method of Webster and Sainte-Laguë. It is exact in integers, differs
//! from the ideal share by less than one shard among nodes of equal weight, and is monotone: other nodes' numbers never grow when a node
//! joins and never shrink when one leaves (Balinski and Young, 1982). *Which*: nodes keep the shards they hold. A shard without an owner
//! goes to the node that its hash prefers among those with free capacity. Then nodes above their number give up shards: those for which
//! nodes with free capacity bid best.
//!
//! From this follow properties that the tests check: a leaving node moves only its own shards; a joining one only receives; moves made in
//! any order and number lead to the same placement; and there, nothing moves any more.

use std::collections::BTreeMap;

use crate::id::{NodeId, ShardId};
use crate::placement::hash::Bid;
use crate::placement::region::can_own;
use crate::placement::{Candidate, Region, Regions};

/// Number of steps of a node's warm-up: its share grows by a quarter each time.
pub const WARM: u16 = 4;

/// The input of the placement. Nodes missing in `nodes` count as gone.
#[derive(Debug, Clone, Copy)]
pub struct SpreadInput<'a> {
    /// The nodes of the cluster, in any order, without duplicates.
    pub nodes: &'a [Candidate],
    /// The shards bound to regions.
    pub regions: &'a Regions,
    /// The current owners, as far as known.
    pub held: &'a BTreeMap<ShardId, NodeId>,
    /// Shards that the operator has pinned to a node. They stay there as long as that node can own them.
    pub pins: &'a BTreeMap<ShardId, NodeId>,
    /// The warm-up of nodes, in quarters; nodes not listed are warm. A node that is warming up receives fewer shards, but never has to give
    /// back any because of that.
    pub warmth: &'a BTreeMap<NodeId, u16>,
    /// True if nodes above their number give up shards. If false, only shards without an owner are placed.
    pub balance: bool,
}

/// A node that can own the shards of a pool, with its numbers.
struct NodeQuota<'a> {
    candidate: &'a Candidate,
    /// The number up to which it receives shards, reduced during the warm-up.
    takes: usize,
    /// The number of shards that it may keep: without the reduction of the warm-up.
    keeps: usize,
    load: usize,
}

impl SpreadInput<'_> {
    /// Returns the target node of each shard. Shards that no node can own are missing. O(shards × nodes) if nothing has to move, with an
    /// additional logarithmic factor if everything has.
    pub fn compute_targets(&self) -> BTreeMap<ShardId, NodeId> {
        let mut pools: BTreeMap<Option<&Region>, Vec<ShardId>> = BTreeMap::new();
        for shard in ShardId::all() {
            pools.entry(self.regions.of(shard)).or_default().push(shard);
        }
        pools.into_iter().flat_map(|(region, shards)| self.place_pool(region, &shards)).collect()
    }

    /// Places the shards of one region, or the unbound ones, on the nodes that can own them.
    fn place_pool(&self, region: Option<&Region>, shards: &[ShardId]) -> BTreeMap<ShardId, NodeId> {
        let mut seats = self.compute_quotas(region, shards.len());
        let find = |node: &NodeId| {
            let at = seats.binary_search_by(|seat| seat.candidate.node.cmp(node));
            at.ok()
        };
        let mut placed: BTreeMap<ShardId, usize> = BTreeMap::new();
        let mut pinned = Vec::new();
        for shard in shards {
            let pin = self.pins.get(shard).and_then(find);
            pinned.extend(pin.map(|_| *shard));
            if let Some(at) = pin.or_else(|| self.held.get(shard).and_then(find)) {
                placed.insert(*shard, at);
            }
        }
        for at in placed.values() {
            seats[*at].load += 1;
        }
        let homeless: Vec<_> = shards.iter().copied().filter(|shard| !placed.contains_key(shard)).collect();
        assign_shards(&mut seats, &mut placed, &homeless);
        if self.balance {
            let over = |(shard, at): (&ShardId, &usize)| {
                let loose = seats[*at].load > seats[*at].keeps && !pinned.contains(shard);
                loose.then_some(*shard)
            };
            let surplus: Vec<_> = placed.iter().filter_map(over).collect();
            assign_shards(&mut seats, &mut placed, &surplus);
        }
        debug_assert!(
            pinned.iter().all(|shard| seats[placed[shard]].candidate.node == self.pins[shard]),
            "balancing must not move a pinned shard"
        );
        let load: usize = seats.iter().map(|seat| seat.load).sum();
        debug_assert_eq!(load, placed.len(), "a shard counts for a node that does not get it");
        debug_assert!(
            seats.is_empty() || load == shards.len(),
            "nodes take shards, and one is left without an owner"
        );
        placed.into_iter().map(|(shard, at)| (shard, seats[at].candidate.node.clone())).collect()
    }

    /// Returns the nodes of the pool, sorted by name, with the number of the `shards` shards that each gets.
    fn compute_quotas(&self, region: Option<&Region>, shards: usize) -> Vec<NodeQuota<'_>> {
        let mut nodes: Vec<_> =
            self.nodes.iter().filter(|node| node.accepts_shards() && can_own(node, region)).collect();
        nodes.sort_by(|a, b| a.node.cmp(&b.node));
        let warmth =
            |node: &Candidate| self.warmth.get(&node.node).map_or(WARM, |warmth| (*warmth).clamp(1, WARM));
        let full: Vec<u64> = nodes.iter().map(|node| u64::from(node.weight)).collect();
        let warm: Vec<u64> =
            nodes.iter().map(|node| u64::from(node.weight) * u64::from(warmth(node))).collect();
        let dealt = nodes.iter().zip(allot_seats(shards, &full)).zip(allot_seats(shards, &warm));
        dealt
            .map(|((candidate, full), takes)| NodeQuota { candidate, takes, keeps: full.max(takes), load: 0 })
            .collect()
    }
}

/// Allots shards by weight (Webster, Sainte-Laguë): the next one goes to the greatest `weight / (2 * seats + 1)`; the first node wins a
/// tie.
fn allot_seats(shards: usize, weights: &[u64]) -> Vec<usize> {
    let mut seats = vec![0_usize; weights.len()];
    let divisor = |seats: usize| u64::try_from(2 * seats + 1).expect("there are few shards");
    for _ in 0..shards {
        let next = (0..weights.len()).reduce(|best, at| {
            let better = weights[at] * divisor(seats[best]) > weights[best] * divisor(seats[at]);
            if better { at } else { best }
        });
        let Some(next) = next else { break };
        seats[next] += 1;
    }
    debug_assert!(
        weights.is_empty() || seats.iter().sum::<usize>() == shards,
        "the shares of the nodes must add up to all shards"
    );
    seats
}

/// Moves `loose` shards to nodes with free capacity, the best bids first. A shard leaves its current node only while that one is above its
/// number.
fn assign_shards(seats: &mut [NodeQuota<'_>], placed: &mut BTreeMap<ShardId, usize>, loose: &[ShardId]) {
    let free = |seat: &NodeQuota<'_>| seat.load < seat.takes;
    let takers: Vec<usize> = (0..seats.len()).filter(|at| free(&seats[*at])).collect();
    let bid = |shard: ShardId, at: usize| (Bid::of(shard, seats[at].candidate), shard, at);
    let mut bids: Vec<_> =
        loose.iter().flat_map(|shard| takers.iter().map(move |at| bid(*shard, *at))).collect();
    bids.sort_unstable();
    let mut moved = std::collections::BTreeSet::new();
    for (_, shard, at) in bids {
        let from = placed.get(&shard).copied();
        let may_leave = from.is_none_or(|from| seats[from].load > seats[from].keeps);
        if !free(&seats[at]) || !may_leave || !moved.insert(shard) {
            continue;
        }
        if let Some(from) = from {
            seats[from].load -= 1;
        }
        seats[at].load += 1;
        placed.insert(shard, at);
    }
}
