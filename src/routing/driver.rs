//! Repeatedly reads which nodes are up and who holds which shard, and carries out the plan: claims shards and hands them over.
//!
//! ```text
//! gossip: who is there ─┐
//! store: who holds what ┼─► Planner ─► claims   ─► Host::claim ─► announced by gossip
//! operators' overrides ─┘          └─► releases ─► Host::hand_over ─► "take it" to the next holder ─► table
//! ```
//! A plan may be based on old data and be wrong, but the store grants a shard to one node only.
//!
//! A node whose leases have expired gets no shards, even if gossip says that it is up, because it may be unable to reach the store. Once
//! its leases are taken over, the store shows no sign of that trouble, so a node that cannot reach the store also announces the weight 0.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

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
use super::table::HolderTable;
use super::wire::{PeerRequest, PeerResponse};
use super::{DriverProgress, HandOverHook, ShardsGainedHook};

/// Time between two reads of the store if nothing else happens.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Minimum time between two reads of the store: each reads every shard.
const LOOK_PAUSE: Duration = Duration::from_millis(100);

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
}

pub(super) struct PlacementDriver {
    deps: DriverDeps,
    planner: Planner,
    takes: mpsc::UnboundedReceiver<ClaimRequest>,
    progress: watch::Sender<DriverProgress>,
    started_at: Instant,
    moving: BTreeMap<ShardId, Move>,
    moves: JoinSet<ShardId>,
    holdings: Vec<ShardOwnership>,
    /// True if `holdings` are known to be outdated.
    stale: bool,
    /// The time of the last store read.
    looked_at: Option<Instant>,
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
            deps,
            planner,
            takes,
            progress,
            started_at: Instant::now(),
            moving: BTreeMap::new(),
            moves: JoinSet::new(),
            holdings: Vec::new(),
            stale: true,
            looked_at: None,
            members: Arc::default(),
        }
    }

    /// Runs until `stop`. Shards being handed over at that moment arrive, or are claimed by other nodes later.
    pub(super) async fn run(mut self, stop: watch::Receiver<bool>) {
        let mut stop = std::pin::pin!(super::wait_for_stop(stop));
        let mut members = self.deps.gossip.members();
        let mut rejoins = self.deps.gossip.rejoins();
        let mut overrides = self.deps.overrides.clone();
        loop {
            self.read_holdings().await;
            let again = self.plan_and_start(&mut members).await;
            // Biased, so that one seed gives one order.
            tokio::select! {
                biased;
                () = &mut stop => return,
                Some(take) = self.takes.recv() => self.claim_handed_over(take).await,
                Some(moved) = self.moves.join_next(), if !self.moves.is_empty() => self.finish_moves(moved.ok()),
                Ok(()) = members.changed() => {}
                Ok(()) = rejoins.changed() => self.stale = true,
                Ok(()) = overrides.changed() => {}
                () = tokio::time::sleep(again) => self.stale = true,
            }
        }
    }

    /// Reads who holds which shard, and exchanges epochs with gossip.
    async fn read_holdings(&mut self) {
        let heard = self.deps.gossip.epochs();
        let heard: Vec<_> = heard.into_iter().map(|(shard, epoch)| Grant { shard, epoch }).collect();
        self.deps.journal.raise_epochs(&heard);
        // Events that follow each other closely must not put off the regular read.
        self.stale |= self.looked_at.is_some_and(|at| at.elapsed() >= LOOK_EVERY);
        if !self.stale || self.next_read_in() > Duration::ZERO {
            return;
        }
        let started_at = Instant::now();
        (self.stale, self.looked_at) = (false, Some(started_at));
        match self.deps.journal.holdings().await {
            Ok(holdings) => {
                self.deps.table.update(&holdings, started_at);
                self.holdings = holdings;
                let suspect = self.holdings.iter().filter(|holding| holding.suspect.is_some()).count();
                self.progress.send_modify(|progress| {
                    if suspect > progress.suspect {
                        tracing::error!(
                            alarm = true,
                            suspect,
                            "acknowledged records are lost; shards accept no messages until an admin accepts the loss, see `syncline cluster status`"
                        );
                    }
                    (progress.seen, progress.suspect) = (Some(started_at), suspect);
                });
            }
            Err(error) => tracing::warn!(%error, "holders of shards unknown"),
        }
    }

    /// Returns how long to wait before the store is read again.
    fn next_read_in(&self) -> Duration {
        self.looked_at.map_or(Duration::ZERO, |at| LOOK_PAUSE.saturating_sub(at.elapsed()))
    }

    /// Makes a plan and starts to carry it out. Returns how long nothing needs to be done.
    async fn plan_and_start(&mut self, members: &mut watch::Receiver<Arc<GossipMembers>>) -> Duration {
        let now = self.now();
        let members = members.borrow_and_update().clone();
        self.note_members(&members);
        let overrides = self.deps.overrides.borrow().clone();
        let observed = PlacementInput::of(&self.deps, &self.holdings, &members);
        let view = PlannerInput {
            members: &observed.candidates,
            owned: &observed.owned,
            moving: &self.moving,
            lapsed: &observed.lapsed,
            overrides: &overrides,
        };
        let mut plan = self.planner.plan(now, &view);
        let delayed = take_delayed(&mut plan.unplaced, &self.deps.regions, &observed.candidates);
        let awaits_taker = delayed.iter().any(|shard| self.deps.host.epoch(*shard).is_some());
        let draining = members.get(self.deps.host.node()).is_some_and(|own| own.card.draining);
        self.release(&plan, &members);
        let settled = draining && plan.releases.is_empty() && self.moving.is_empty() && !awaits_taker;
        // A region without nodes must not keep nodes elsewhere from becoming ready.
        let barred = |shard: &ShardId| matches!(plan.unplaced.get(shard), Some(Unplaced::NoNodeOf(_)));
        // Messages only reach a holder that is a known member.
        let up = |node: &NodeId| members.get(node).is_some();
        let complete = !self.holdings.is_empty()
            && self.holdings.iter().all(|holding| holder(holding).is_some_and(up) || barred(&holding.shard));
        self.progress.send_modify(|progress| {
            progress.complete |= complete;
            progress.moving = self.moving.len();
            progress.drained = settled;
            progress.unplaced = plan.unplaced.clone();
        });
        if !plan.claims.is_empty() {
            self.claim(&plan.claims).await;
        }
        let planned = plan.again_at.map_or(LOOK_EVERY, |at| at.since(now).max(PLAN_PAUSE));
        let look = if self.stale { self.next_read_in().max(PLAN_PAUSE) } else { LOOK_EVERY };
        planned.min(look)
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

    async fn claim(&mut self, shards: &[ShardId]) -> Vec<Grant> {
        let claimed = self.deps.host.claim(shards).await;
        self.stale = true;
        match claimed {
            Ok(grants) if grants.is_empty() => Vec::new(),
            Ok(grants) => {
                tracing::info!(shards = grants.len(), "took shards");
                let epochs: Vec<_> = grants.iter().map(|grant| (grant.shard, grant.epoch)).collect();
                self.deps.gossip.broadcast_epochs(&epochs);
                let node = self.deps.host.node();
                for grant in &grants {
                    self.deps
                        .table
                        .learn(grant.shard, &ShardOwner { node: node.clone(), epoch: grant.epoch });
                }
                telemetry::count_shard_moves("taken", grants.len());
                (self.deps.gained)();
                grants
            }
            Err(error) => {
                tracing::warn!(%error, "cannot claim shards");
                Vec::new()
            }
        }
    }

    /// Claims the shards that other nodes have handed over to this one, all waiting ones at once.
    async fn claim_handed_over(&mut self, first: ClaimRequest) {
        let mut takes = vec![first];
        while let Ok(more) = self.takes.try_recv() {
            takes.push(more);
        }
        let shards: Vec<_> = takes.iter().map(|take| take.shard).collect();
        let grants = self.claim(&shards).await;
        for take in takes {
            // If the shard was not granted, dropping the sender tells the other node.
            if let Some(grant) = grants.iter().find(|grant| grant.shard == take.shard) {
                let _ = take.taken.send(grant.epoch);
            }
        }
    }

    /// Starts to hand over shards.
    fn release(&mut self, plan: &PlacementPlan, members: &GossipMembers) {
        for Release { shard, epoch, to } in &plan.releases {
            if self.deps.host.epoch(*shard) != Some(*epoch) || self.moving.contains_key(shard) {
                continue;
            }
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
    /// Combines the last reading of the store, later updates (`table`), and this node's own shards.
    fn of(deps: &DriverDeps, holdings: &[ShardOwnership], members: &GossipMembers) -> Self {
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
