//! Repeatedly reads which nodes are up and who holds which shard, and carries out the plan: claims shards and hands them over.
//!
//! ```text
//! gossip: who is there ─┐
//! store: who holds what ┼─► Planner ─► claims   ─► Host::claim ─► announced by gossip
//! operators' overrides ─┘          └─► releases ─► Host::hand_over ─► "take it" to the next holder ─► table
//! ```
//! A plan may be based on old data and be wrong, but the store grants a shard to one node only. Reads, claims and hand-overs run side by
//! side, so none of them waits for another's call to the store.
//!
//! A node whose leases have expired gets no shards, even if gossip says that it is up, because it may be unable to reach the store. Once
//! its leases are taken over, the store shows no sign of that trouble, so a node that cannot reach the store also announces the weight 0.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use syncline_actors::id::{NodeId, ShardId};
use syncline_actors::placement::planner::{
    Move, PlacementOverrides, PlacementPlan, Planner, PlannerInput, Release, ShardOwner,
};
use syncline_actors::placement::{Candidate, Error as Unplaced, Region, Regions, Zone};
use syncline_actors::time::Timestamp;
use syncline_base::telemetry;
use syncline_cluster::gossip::{Gossip, GossipMember, GossipMembers};
use syncline_cluster::transport::{Peer, Transport};
use syncline_host::Host;
use syncline_journal::{EntityStore, Grant, ShardOwnership};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::answers::ClaimRequest;
use super::holdings::{HoldingsReader, LOOK_EVERY, LOOK_PAUSE};
use super::table::HolderTable;
use super::wire::{PeerRequest, PeerResponse};
use super::{DriverProgress, HandOverHook, ShardsGainedHook};

/// Minimum time between two plans that only the passing of time triggers.
const PLAN_PAUSE: Duration = Duration::from_millis(20);

/// Timeout for the next holder to claim a shard.
const TAKE_FOR: Duration = Duration::from_secs(2);

/// The driver's dependencies.
#[derive(Clone)]
pub(super) struct DriverDeps {
    pub(super) host: Host,
    /// The number of this start of the node.
    pub(super) boot: u64,
    /// The weight in the node's settings.
    pub(super) weight: u16,
    pub(super) journal: Arc<dyn EntityStore>,
    pub(super) gossip: Gossip,
    pub(super) transport: Transport,
    pub(super) table: Arc<HolderTable>,
    pub(super) regions: Arc<Regions>,
    pub(super) gained: ShardsGainedHook,
    pub(super) leaving: HandOverHook,
    pub(super) overrides: watch::Receiver<Arc<PlacementOverrides>>,
    /// Time limit for finishing the work of a shard that is handed over.
    pub(super) drain_for: Duration,
    /// The time after which a shard for which the store does not answer is unknown.
    pub(super) fresh_for: Duration,
    /// Becomes true when the node is about to stop, and must hand over all its shards at once.
    pub(super) is_urgent: watch::Receiver<bool>,
}

pub(super) struct PlacementDriver {
    deps: DriverDeps,
    planner: Planner,
    takes: mpsc::UnboundedReceiver<ClaimRequest>,
    progress: watch::Sender<DriverProgress>,
    started_at: Instant,
    moving: BTreeMap<ShardId, Move>,
    moves: JoinSet<ShardId>,
    holdings: HoldingsReader,
    /// The shards that are being claimed. A second claim at the same time would start a shard twice.
    claiming: BTreeSet<ShardId>,
    /// Each claim returns the shards that it has asked for.
    claims: FuturesUnordered<BoxFuture<'static, Vec<ShardId>>>,
    /// The time from which the next plan may claim. The store can refuse the same shards for a whole lease.
    claim_from: Instant,
    /// Shards that other nodes have handed over to this one, and whose claim has not started.
    offered: Vec<ClaimRequest>,
    /// The members of the last plan.
    members: Arc<GossipMembers>,
}

impl PlacementDriver {
    pub(super) fn new(
        deps: DriverDeps,
        planner: Planner,
        takes: mpsc::UnboundedReceiver<ClaimRequest>,
        progress: watch::Sender<DriverProgress>,
    ) -> Self {
        Self {
            holdings: HoldingsReader::new(deps.journal.clone(), deps.table.clone(), deps.fresh_for),
            deps,
            planner,
            takes,
            progress,
            started_at: Instant::now(),
            moving: BTreeMap::new(),
            moves: JoinSet::new(),
            claiming: BTreeSet::new(),
            claims: FuturesUnordered::new(),
            claim_from: Instant::now(),
            offered: Vec::new(),
            members: Arc::default(),
        }
    }

    /// Runs until `stop`. Shards being handed over at that moment arrive, or are claimed by other nodes later.
    pub(super) async fn run(mut self, stop: watch::Receiver<bool>) {
        let mut stop = std::pin::pin!(super::wait_for_stop(stop));
        let mut members = self.deps.gossip.members();
        let mut rejoins = self.deps.gossip.rejoins();
        let mut overrides = self.deps.overrides.clone();
        let mut urgency = self.deps.is_urgent.clone();
        loop {
            self.raise_epochs();
            self.claim_offered();
            let again =
                if self.holdings.has_tried_all() { self.plan_and_start(&mut members) } else { LOOK_EVERY };
            // Biased, so that one seed gives one order.
            tokio::select! {
                biased;
                () = &mut stop => break,
                Some(shards) = self.claims.next() => self.finish_claim(&shards),
                () = self.holdings.wait_for_answer() => self.publish_holdings(),
                Some(take) = self.takes.recv() => self.offered.push(take),
                Some(moved) = self.moves.join_next(), if !self.moves.is_empty() => self.finish_moves(moved.ok()),
                Ok(()) = members.changed() => {}
                Ok(()) = rejoins.changed() => self.holdings.mark_outdated(),
                Ok(()) = overrides.changed() => {}
                Ok(()) = urgency.changed() => self.planner.lift_move_limit(),
                () = tokio::time::sleep(again) => self.holdings.mark_outdated(),
            }
        }
        // The host can release only the grants that it knows.
        while self.claims.next().await.is_some() {}
    }

    /// Passes the epochs that gossip has heard of to the store.
    fn raise_epochs(&self) {
        let heard = self.deps.gossip.epochs();
        let heard: Vec<_> = heard.into_iter().map(|(shard, epoch)| Grant { shard, epoch }).collect();
        self.deps.journal.raise_epochs(&heard);
    }

    fn publish_holdings(&self) {
        let suspect = self.holdings.count_suspect();
        self.progress.send_modify(|progress| {
            if suspect > progress.suspect {
                tracing::error!(
                    alarm = true,
                    suspect,
                    "acknowledged records are lost; shards accept no messages until an admin accepts the loss, see `syncline cluster status`"
                );
            }
            (progress.seen, progress.suspect) = (self.holdings.last_read(), suspect);
        });
    }

    /// Makes a plan and starts to carry it out. Returns how long nothing needs to be done.
    fn plan_and_start(&mut self, members: &mut watch::Receiver<Arc<GossipMembers>>) -> Duration {
        let now = self.now();
        let members = members.borrow_and_update().clone();
        self.note_members(&members);
        let overrides = self.deps.overrides.borrow().clone();
        let (known, unknown) = self.holdings.split_known();
        let observed = PlacementInput::of(&self.deps, &known, &members);
        let view = PlannerInput {
            members: &observed.candidates,
            owned: &observed.owned,
            moving: &self.moving,
            lapsed: &observed.lapsed,
            overrides: &overrides,
        };
        let blocked = self.list_blocked(&unknown);
        self.planner.set_blocked(blocked.clone());
        let mut plan = self.planner.plan(now, &view);
        let delayed = take_delayed(&mut plan.unplaced, &self.deps.regions, &observed.candidates);
        let moves_later = |shard| {
            (delayed.contains(&shard) || blocked.contains(&shard)) && !plan.unplaced.contains_key(&shard)
        };
        let keeps_some = self.deps.host.list_grants().iter().any(|grant| moves_later(grant.shard));
        // A region without nodes must not keep nodes elsewhere from becoming ready.
        let barred = |shard: &ShardId| matches!(plan.unplaced.get(shard), Some(Unplaced::NoNodeOf(_)));
        // Messages only reach a holder that is a known member.
        let up = |node: &NodeId| members.get(node).is_some();
        let complete = !known.is_empty()
            && known.iter().all(|holding| holder(holding).is_some_and(up) || barred(&holding.shard));
        self.release(&plan, &members);
        let draining = members.get(self.deps.host.node()).is_some_and(|own| own.card.draining);
        self.progress.send_modify(|progress| {
            progress.complete |= complete;
            progress.moving = self.moving.len();
            progress.drained = draining && self.moving.is_empty() && self.claiming.is_empty() && !keeps_some;
            progress.unplaced = plan.unplaced;
            progress.unknown = unknown;
        });
        // Each answer of the store brings a plan, so only a store that hangs needs the limit.
        let again = plan.again_at.map_or(Duration::MAX, |at| at.since(now)).clamp(PLAN_PAUSE, 2 * LOOK_EVERY);
        if plan.claims.is_empty() {
            return again;
        }
        if self.claim_from <= Instant::now() {
            self.claim_from = Instant::now() + LOOK_PAUSE;
            self.start_claim(plan.claims, Vec::new());
        }
        again.min(self.claim_from.saturating_duration_since(Instant::now()))
    }

    /// Returns the shards that must not begin to move now: they are moving already, or the store would probably not answer for them.
    fn list_blocked(&self, unknown: &BTreeSet<ShardId>) -> BTreeSet<ShardId> {
        let mut blocked: BTreeSet<_> = self.claiming.iter().chain(self.moving.keys()).copied().collect();
        if !*self.deps.is_urgent.borrow() {
            let held = self.deps.host.list_grants().into_iter().map(|grant| grant.shard);
            blocked.extend(held.filter(|shard| self.deps.host.epoch(*shard).is_none()));
            blocked.extend(unknown);
        }
        blocked
    }

    /// Lets calls reach the nodes that have come up since the last plan, however often they could not be reached before.
    fn note_members(&mut self, members: &Arc<GossipMembers>) {
        for member in members.iter() {
            if self.members.get(&member.card.node).is_none_or(|known| known.boot != member.boot) {
                self.deps.transport.end_backoff(&member.card.node);
            }
        }
        self.members = members.clone();
    }

    /// Starts to claim `shards`, and answers `takes` when that has ended.
    fn start_claim(&mut self, shards: Vec<ShardId>, takes: Vec<ClaimRequest>) {
        self.claiming.extend(&shards);
        self.claims.push(claim(self.deps.clone(), shards, takes).boxed());
    }

    fn finish_claim(&mut self, shards: &[ShardId]) {
        self.claiming.retain(|shard| !shards.contains(shard));
        self.holdings.mark_outdated();
    }

    /// Starts to claim the shards that other nodes have handed over to this one. One that is being claimed waits for the end of that,
    /// because the store may have seen that claim before the release.
    fn claim_offered(&mut self) {
        while let Ok(more) = self.takes.try_recv() {
            self.offered.push(more);
        }
        let takes: Vec<_> =
            self.offered.extract_if(.., |take| !self.claiming.contains(&take.shard)).collect();
        let shards: BTreeSet<_> = takes.iter().map(|take| take.shard).collect();
        if !shards.is_empty() {
            self.start_claim(shards.into_iter().collect(), takes);
        }
    }

    /// Starts to hand over shards.
    fn release(&mut self, plan: &PlacementPlan, members: &GossipMembers) {
        for Release { shard, epoch, to } in &plan.releases {
            let from = self.deps.host.node().clone();
            let taker = to.as_ref().and_then(|to| find_peer(members, to));
            let to = to.clone().unwrap_or_else(|| from.clone());
            self.moving.insert(*shard, Move { from, to, since: self.now() });
            self.moves.spawn(hand_over(self.deps.clone(), Grant { shard: *shard, epoch: *epoch }, taker));
        }
    }

    /// Records finished hand-overs, all at once: reading the store for each would make a drain take as many reads.
    fn finish_moves(&mut self, first: Option<ShardId>) {
        let mut moved = vec![first];
        while let Some(more) = self.moves.try_join_next() {
            moved.push(more.ok());
        }
        for shard in moved {
            match shard {
                Some(shard) => {
                    self.moving.remove(&shard);
                }
                // A task panicked, and its shard is unknown: forget all moves, and let the next plan start from the store.
                None => self.moving.clear(),
            }
        }
    }

    /// Returns the time since the start, which no clock change can set back.
    fn now(&self) -> Timestamp {
        Timestamp(0).plus(self.started_at.elapsed())
    }
}

/// Removes from `unplaced` the shards that one of `members` can hold, and returns them. They are only delayed: a planner counts a node
/// when it has known it for a while, so right after its own start it counts none.
fn take_delayed(
    unplaced: &mut BTreeMap<ShardId, Unplaced>,
    regions: &Regions,
    members: &[Candidate],
) -> BTreeSet<ShardId> {
    let delayed: BTreeSet<ShardId> =
        unplaced.keys().copied().filter(|shard| regions.list_eligible(*shard, members).is_ok()).collect();
    unplaced.retain(|shard, _| !delayed.contains(shard));
    delayed
}

/// Claims `shards`, announces those that were granted, and answers `takes`. Returns `shards`.
async fn claim(deps: DriverDeps, shards: Vec<ShardId>, takes: Vec<ClaimRequest>) -> Vec<ShardId> {
    match deps.host.claim(&shards).await {
        Ok(grants) if grants.is_empty() => {}
        Ok(grants) => {
            tracing::info!(shards = grants.len(), "took shards");
            let epochs: Vec<_> = grants.iter().map(|grant| (grant.shard, grant.epoch)).collect();
            deps.gossip.broadcast_epochs(&epochs);
            for (shard, epoch) in epochs {
                deps.table.learn(shard, &ShardOwner { node: deps.host.node().clone(), epoch });
            }
            telemetry::count_shard_moves("taken", grants.len());
            (deps.gained)();
        }
        Err(error) => tracing::warn!(%error, "cannot claim shards"),
    }
    for take in takes {
        // If the shard was not granted, dropping the sender tells the other node.
        if let Some(epoch) = deps.host.epoch(take.shard) {
            let _ = take.taken.send(epoch);
        }
    }
    shards
}

/// Hands over a shard and makes the next holder claim it at once.
async fn hand_over(deps: DriverDeps, grant: Grant, taker: Option<Peer>) -> ShardId {
    let Grant { shard, epoch } = grant;
    (deps.leaving)(shard).await;
    let in_time = deps.host.hand_over(shard, deps.drain_for).await;
    telemetry::count_shard_moves("given", 1);
    let taken = match &taker {
        Some(taker) => ask_to_claim(&deps, shard, taker).await,
        None => None,
    };
    match (taken, taker) {
        (Some(epoch), Some(taker)) => deps.table.learn(shard, &ShardOwner { node: taker.node, epoch }),
        _ => deps.table.forget(shard, epoch),
    }
    if !in_time {
        tracing::warn!(%shard, "shard handed over before its work had finished");
    }
    shard
}

async fn ask_to_claim(deps: &DriverDeps, shard: ShardId, taker: &Peer) -> Option<syncline_actors::id::Epoch> {
    let ask = PeerRequest::Take(shard).encode().ok()?;
    match deps.transport.call(taker, ask, TAKE_FOR).await.map(|response| PeerResponse::decode(&response)) {
        Ok(Ok(PeerResponse::Taken(epoch))) => Some(epoch),
        other => {
            tracing::warn!(%shard, to = %taker.node, ?other, "shard handed over but not claimed at once");
            None
        }
    }
}

fn find_peer(members: &GossipMembers, node: &NodeId) -> Option<Peer> {
    let card = &members.get(node)?.card;
    Some(Peer { node: node.clone(), address: card.transport })
}

/// Returns the node that holds the shard now.
fn holder(holding: &ShardOwnership) -> Option<&NodeId> {
    holding.node.as_ref().filter(|_| !holding.left.is_some_and(|left| left.is_zero()))
}

/// The input for a plan.
struct PlacementInput {
    candidates: Vec<Candidate>,
    owned: BTreeMap<ShardId, ShardOwner>,
    lapsed: BTreeSet<ShardId>,
}

impl PlacementInput {
    /// Combines the holdings that can be read, later updates (`table`), and this node's own shards.
    fn of(deps: &DriverDeps, holdings: &[&ShardOwnership], members: &GossipMembers) -> Self {
        let me = deps.host.node();
        let (mut owned, mut lapsed) = (BTreeMap::new(), BTreeSet::new());
        let (mut over, mut alive) = (BTreeSet::new(), BTreeSet::new());
        for holding in holdings {
            let Some(node) = &holding.node else { continue };
            let known = deps.table.holder(holding.shard).filter(|known| known.node != *me);
            let run = (node.clone(), holding.boot);
            if holder(holding).is_none() {
                over.insert(run);
                lapsed.extend(known.is_none().then_some(holding.shard));
            } else {
                alive.insert(run);
                // Leases of an earlier run of this node are free for it to claim.
                lapsed.extend((node == me && holding.boot != deps.boot).then_some(holding.shard));
            }
        }
        for shard in ShardId::all() {
            if let Some(known) = deps.table.holder(shard).filter(|known| known.node != *me) {
                owned.insert(shard, known);
            }
        }
        for grant in deps.host.list_grants() {
            lapsed.remove(&grant.shard);
            owned.insert(grant.shard, ShardOwner { node: me.clone(), epoch: grant.epoch });
        }
        let failed = |member: &GossipMember| {
            let run = (member.card.node.clone(), member.boot);
            over.contains(&run) && !alive.contains(&run)
        };
        // The weight 0 that this node announces without the store is only for others: it must not make the node hand over its shards to
        // one that was a moment faster after a failover.
        let weigh =
            |member: &GossipMember| if member.card.node == *me { deps.weight } else { member.card.weight };
        let candidates =
            members.iter().map(|member| to_candidate(member, weigh(member), failed(member))).collect();
        Self { candidates, owned, lapsed }
    }
}

/// Converts a member to a candidate for shards. One that could not renew its leases gets none, whatever it announces.
fn to_candidate(member: &GossipMember, weight: u16, failed: bool) -> Candidate {
    let card = &member.card;
    Candidate {
        node: card.node.clone(),
        weight,
        region: card.region.as_deref().map(|region| Region(region.into())),
        zone: card.zone.as_deref().map(|zone| Zone(zone.into())),
        // The planner warms up a node that stops draining, so one that is back at the store gets its share step by step.
        draining: card.draining || failed || weight == 0,
    }
}

#[cfg(test)]
mod tests {
    use syncline_actors::placement::planner::PlannerSettings;

    use super::*;

    /// Returns the shards that node `a` reports as unplaced in its first plan.
    fn list_unplaced_at_start(members: &[Candidate]) -> BTreeMap<ShardId, Unplaced> {
        let view = PlannerInput {
            members,
            owned: &BTreeMap::new(),
            moving: &BTreeMap::new(),
            lapsed: &BTreeSet::new(),
            overrides: &PlacementOverrides::default(),
        };
        let mut planner = Planner::new(NodeId("a".into()), PlannerSettings::default(), Regions::default());
        let mut unplaced = planner.plan(Timestamp(0), &view).unplaced;
        take_delayed(&mut unplaced, &Regions::default(), members);
        unplaced
    }

    #[test]
    fn a_node_that_has_just_started_bars_no_shard_that_a_member_can_hold() {
        assert!(list_unplaced_at_start(&[Candidate::new("a", 0), Candidate::new("b", 1)]).is_empty());
        assert_eq!(list_unplaced_at_start(&[Candidate::new("a", 0)]).len(), ShardId::all().count());
    }
}
