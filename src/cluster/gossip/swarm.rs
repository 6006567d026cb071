//! The membership protocol of one node, without socket or clock. Takes datagrams and the time, and returns the datagrams to send.

use std::net::SocketAddr;
use std::num::{NonZeroU8, NonZeroUsize};
use std::sync::Arc;
use std::time::Duration;

use foca::{AccumulatingRuntime, Foca, OwnedNotification, PeriodicParams, State, Timer};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use syncline_base::intake::SpoolReport;
use syncline_model::id::{Epoch, NodeId, ShardId};
use tokio::time::Instant;

use super::card::{GossipMember, GossipMembers, NodeCard};
use super::peer::{Incarnation, SwimPeer};
use super::piggyback::{NewsHandler, NewsItem, SharedNews, VersionedCard};
use super::seal::{CONTENT_MAX, DropReason, Seal};
use super::timers::SwimTimers;
use super::window::SenderProcess;
use super::wire::Codec;
use super::{GossipConfig, GossipStats, KeyRing, Seed};

/// Interval for announcing this node to seeds that are not members. foca never heals a cluster that fell into single nodes
/// (caio/foca#15).
const ANNOUNCE_EVERY: Duration = Duration::from_secs(5);

/// The same while no other node is known: the first announcement may be lost.
const ANNOUNCE_ALONE_EVERY: Duration = Duration::from_secs(1);

/// Pause before a node that was declared down announces itself again.
const ANNOUNCE_AFTER_REJOIN: Duration = Duration::from_millis(50);

/// Interval for repeating the own card and some of the epochs, for nodes that missed them.
const REPEAT_EVERY: Duration = Duration::from_secs(5);

/// Number of epochs to repeat at a time: all 256 within 80 s, at about 400 bytes a second.
const EPOCHS_REPEATED: usize = 16;

/// An encrypted datagram to send.
#[derive(Debug)]
pub(super) struct OutgoingDatagram {
    pub(super) to: SocketAddr,
    pub(super) datagram: Vec<u8>,
}

/// The membership protocol of one node.
pub(super) struct Swarm {
    foca: Foca<SwimPeer, Codec, StdRng, NewsHandler>,
    runtime: AccumulatingRuntime<SwimPeer>,
    timers: SwimTimers,
    seal: Seal,
    news: SharedNews,
    own: VersionedCard,
    advertise: SocketAddr,
    seeds: Vec<Seed>,
    /// The addresses of the seeds' names, when last looked up.
    resolved: Vec<SocketAddr>,
    announce_at: Instant,
    repeat_at: Instant,
    /// The shard from which to continue repeating epochs.
    repeat_from: ShardId,
    outgoing: Vec<OutgoingDatagram>,
    wants_lookup: bool,
    changed: bool,
    is_leaving: bool,
    /// The value of `rejoins` when this node last announced itself to all members.
    rejoins_announced: u64,
    /// The number of times this node was declared down and came back.
    pub(super) rejoins: u64,
    pub(super) stats: GossipStats,
}

impl std::fmt::Debug for Swarm {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Swarm").field("own", self.foca.identity()).finish_non_exhaustive()
    }
}

impl Swarm {
    /// Returns a node without members. It contacts its seeds at the first [`Self::wake`].
    pub(super) fn new(config: GossipConfig, news: SharedNews, seed: u64, now: Instant) -> Self {
        let GossipConfig { card, cluster, advertise, seeds, keys, boot } = config;
        let mut rng = StdRng::seed_from_u64(seed);
        let node = card.node.clone();
        let process = SenderProcess { boot, salt: rng.random() };
        let peer = SwimPeer { node: node.clone(), addr: advertise, life: Incarnation { boot, rejoin: 0 } };
        let handler = NewsHandler { own: node.clone(), news: news.clone() };
        let codec = Codec { own: node.clone() };
        let mut swarm = Self {
            foca: Foca::with_custom_broadcast(peer, foca_config(), rng, codec, handler),
            runtime: AccumulatingRuntime::new(),
            timers: SwimTimers::default(),
            seal: Seal::new(node, cluster, keys, process),
            news,
            own: VersionedCard { boot, version: 0, card, spool: None },
            advertise,
            seeds,
            resolved: Vec::new(),
            announce_at: now,
            repeat_at: now + REPEAT_EVERY,
            repeat_from: ShardId(0),
            outgoing: Vec::new(),
            wants_lookup: false,
            changed: true,
            is_leaving: false,
            rejoins_announced: 0,
            rejoins: 0,
            stats: GossipStats::default(),
        };
        swarm.broadcast_card();
        swarm
    }

    /// Handles a received datagram.
    pub(super) fn receive(&mut self, datagram: &[u8], from: SocketAddr, now: Instant) {
        self.stats.received += 1;
        match self.seal.open(datagram) {
            Ok(content) => {
                let outcome = self.foca.handle_data(&content, &mut self.runtime);
                if outcome.is_err_and(|error| is_malformed(&error)) {
                    self.stats.malformed += 1;
                }
                self.collect_outputs(now);
            }
            Err(dropped) => self.count_dropped(dropped, from),
        }
    }

    fn count_dropped(&mut self, dropped: DropReason, from: SocketAddr) {
        let stats = &mut self.stats;
        let count = match dropped {
            DropReason::Malformed => &mut stats.malformed,
            DropReason::OtherCluster => &mut stats.other_cluster,
            DropReason::Unauthentic => &mut stats.unauthentic,
            DropReason::Replayed => &mut stats.replayed,
            DropReason::Own => &mut stats.own,
            DropReason::Namesake => &mut stats.namesakes,
        };
        *count += 1;
        if dropped == DropReason::Namesake && *count == 1 {
            let node = &self.own.card.node;
            tracing::error!(%node, %from, "another process uses this node's name; rename one of them");
        }
    }

    /// Returns when to call [`Self::wake`] next.
    pub(super) fn next_due(&self) -> Instant {
        let own = self.announce_at.min(self.repeat_at);
        self.timers.due().map_or(own, |due| due.min(own))
    }

    /// Does all work due at `now`.
    pub(super) fn wake(&mut self, now: Instant) {
        while let Some(timer) = self.timers.pop(now) {
            if self.is_outdated(&timer) {
                continue;
            }
            if let Err(error) = self.foca.handle_timer(timer, &mut self.runtime) {
                tracing::debug!(%error, "probe interrupted");
            }
            self.collect_outputs(now);
        }
        if self.announce_at <= now {
            let is_alone = self.foca.num_members() == 0;
            self.announce_at = now + if is_alone { ANNOUNCE_ALONE_EVERY } else { ANNOUNCE_EVERY };
            self.announce(now);
        }
        if self.repeat_at <= now {
            self.repeat_at = now + REPEAT_EVERY;
            self.repeat_news();
        }
    }

    /// Returns true if `timer` would declare a node down that has objected meanwhile. foca 2.0.0 leaves such a node up, but still
    /// tells it that it is down, so that it rejoins for nothing.
    fn is_outdated(&self, timer: &Timer<SwimPeer>) -> bool {
        let Timer::ChangeSuspectToDown { member_id, incarnation, .. } = timer else { return false };
        let is_suspect = |member: &foca::Member<SwimPeer>| {
            member.id() == member_id
                && member.incarnation() == *incarnation
                && member.state() == State::Suspect
        };
        !self.foca.iter_membership_state().any(is_suspect)
    }

    /// Announces this node to every seed that is not a member, and requests a new lookup of the seeds' names.
    fn announce(&mut self, now: Instant) {
        if std::mem::replace(&mut self.rejoins_announced, self.rejoins) < self.rejoins {
            // Members may have rejoined too; then they ignore messages addressed to their former life.
            let addrs: Vec<SocketAddr> = self.foca.iter_members().map(|member| member.id().addr).collect();
            self.announce_to(&addrs);
        }
        let addrs: Vec<SocketAddr> = self.seeds.iter().filter_map(Seed::addr).collect();
        let has_names = addrs.len() < self.seeds.len();
        let is_missing = self.announce_to_strangers(&addrs, now);
        let names_missing = self.resolved.is_empty() || !self.find_strangers(&self.resolved).is_empty();
        self.wants_lookup |= has_names && (is_missing || names_missing);
    }

    /// Stores the seeds' resolved addresses, and announces this node to those that are not members.
    pub(super) fn set_resolved(&mut self, addrs: Vec<SocketAddr>, now: Instant) {
        self.announce_to_strangers(&addrs, now);
        self.resolved = addrs;
    }

    /// Announces this node to those of `addrs` that are not members. Returns true if there are any.
    fn announce_to_strangers(&mut self, addrs: &[SocketAddr], now: Instant) -> bool {
        let strangers = self.find_strangers(addrs);
        self.announce_to(&strangers);
        self.collect_outputs(now);
        !strangers.is_empty()
    }

    fn announce_to(&mut self, addrs: &[SocketAddr]) {
        for addr in addrs {
            let outcome = self.foca.announce(SwimPeer::anyone_at(*addr), &mut self.runtime);
            outcome.expect("an announcement fits a datagram");
        }
    }

    fn find_strangers(&self, addrs: &[SocketAddr]) -> Vec<SocketAddr> {
        let is_member = |addr: &SocketAddr| self.foca.iter_members().any(|member| member.id().addr == *addr);
        addrs.iter().copied().filter(|addr| *addr != self.advertise && !is_member(addr)).collect()
    }

    /// Broadcasts the own card and the next few epochs again.
    fn repeat_news(&mut self) {
        self.drop_forgotten_cards();
        self.broadcast(&NewsItem::Card(self.own.clone()));
        let next: Vec<(ShardId, Epoch)> = {
            let news = self.news.lock();
            let (before, after) =
                (news.epochs.range(..self.repeat_from), news.epochs.range(self.repeat_from..));
            after.chain(before).map(|(shard, epoch)| (*shard, *epoch)).take(EPOCHS_REPEATED).collect()
        };
        if let Some((last, _)) = next.last() {
            self.repeat_from = ShardId(last.0 + 1);
        }
        self.broadcast_epochs(&next);
    }

    /// Drops the cards of nodes that foca has forgotten.
    fn drop_forgotten_cards(&mut self) {
        let mut known: Vec<&NodeId> =
            self.foca.iter_membership_state().map(|member| &member.id().node).collect();
        known.push(&self.own.card.node);
        self.news.lock().cards.retain(|node, _| known.contains(&node));
    }

    /// Replaces this node's card and broadcasts it.
    pub(super) fn update_card(&mut self, card: NodeCard) {
        (self.own.version, self.own.card) = (self.own.version + 1, card);
        self.broadcast_card();
    }

    /// Replaces the report of this node's spools and broadcasts it.
    pub(super) fn update_spool(&mut self, spool: Option<SpoolReport>) {
        (self.own.version, self.own.spool) = (self.own.version + 1, spool);
        self.broadcast_card();
    }

    fn broadcast_card(&mut self) {
        self.broadcast(&NewsItem::Card(self.own.clone()));
        self.changed = true;
    }

    /// Broadcasts these epochs.
    pub(super) fn broadcast_epochs(&mut self, epochs: &[(ShardId, Epoch)]) {
        for (shard, epoch) in epochs {
            self.broadcast(&NewsItem::Epoch(*shard, *epoch));
        }
    }

    fn broadcast(&mut self, item: &NewsItem) {
        self.foca.add_broadcast(&item.encode()).expect("an item of ours is well formed and fits a datagram");
    }

    /// Replaces the keys.
    pub(super) fn replace_keys(&mut self, keys: KeyRing) {
        self.seal.replace_keys(keys);
    }

    /// Tells the peers that this node leaves. Call nothing afterwards.
    pub(super) fn leave(&mut self, now: Instant) {
        self.is_leaving = true;
        let left = self.foca.leave_cluster(&mut self.runtime);
        // Sent twice, for nodes that were not chosen or whose datagram is lost.
        let again = self.foca.gossip(&mut self.runtime);
        left.and(again).expect("a farewell fits a datagram");
        self.collect_outputs(now);
    }

    /// Collects foca's outputs: datagrams, timers and notifications.
    fn collect_outputs(&mut self, now: Instant) {
        while let Some((peer, content)) = self.runtime.to_send() {
            self.outgoing.push(OutgoingDatagram { to: peer.addr, datagram: self.seal.seal(&content) });
        }
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.timers.set(now + after, timer);
        }
        while let Some(notification) = self.runtime.to_notify() {
            self.handle_notification(notification, now);
        }
    }

    fn handle_notification(&mut self, notification: OwnedNotification<SwimPeer>, now: Instant) {
        self.changed = true;
        match notification {
            OwnedNotification::MemberUp(peer) | OwnedNotification::Rename(_, peer) => {
                tracing::info!(node = %peer.node, addr = %peer.addr, "node up");
                self.broadcast_all();
            }
            OwnedNotification::MemberDown(peer) => {
                tracing::warn!(node = %peer.node, addr = %peer.addr, "node down");
            }
            OwnedNotification::Rejoin(_) | OwnedNotification::Defunct if !self.is_leaving => {
                self.rejoins += 1;
                self.announce_at = self.announce_at.min(now + ANNOUNCE_AFTER_REJOIN);
                tracing::warn!(rejoins = self.rejoins, "this node was declared down; rejoining");
            }
            _ => {}
        }
    }

    /// Broadcasts this node's card and all epochs, which a new node cannot know.
    fn broadcast_all(&mut self) {
        let epochs: Vec<(ShardId, Epoch)> =
            self.news.lock().epochs.iter().map(|(shard, epoch)| (*shard, *epoch)).collect();
        self.broadcast(&NewsItem::Card(self.own.clone()));
        self.broadcast_epochs(&epochs);
    }

    /// Takes the datagrams to send.
    pub(super) fn take_outgoing(&mut self) -> Vec<OutgoingDatagram> {
        std::mem::take(&mut self.outgoing)
    }

    /// Takes the names to look up now; pass the result to [`Self::set_resolved`].
    pub(super) fn take_lookup(&mut self) -> Option<Vec<String>> {
        let names = || self.seeds.iter().filter_map(Seed::name).map(str::to_owned).collect();
        std::mem::take(&mut self.wants_lookup).then(names)
    }

    /// Returns the members that are up, if they or their cards may have changed.
    pub(super) fn take_members(&mut self) -> Option<Arc<GossipMembers>> {
        let mut news = self.news.lock();
        let changed = std::mem::take(&mut news.changed) | std::mem::take(&mut self.changed);
        if !changed {
            return None;
        }
        let own = GossipMember { card: self.own.card.clone(), boot: self.own.boot };
        let others = self.foca.iter_members().filter_map(|member| {
            let SwimPeer { node, life, .. } = member.id();
            // The card of a former process may be outdated.
            let versioned = news.cards.get(node).filter(|versioned| versioned.boot == life.boot)?;
            Some(GossipMember { card: versioned.card.clone(), boot: versioned.boot })
        });
        Some(Arc::new(GossipMembers::new(others.chain([own]).collect())))
    }
}

/// Returns the settings of SWIM. Measured with three nodes: a dead one is noticed after 3.8 s (p50) to 4.7 s (p99), and with 1 %
/// packet loss no node is declared dead.
fn foca_config() -> foca::Config {
    let every = |frequency, members| {
        Some(PeriodicParams { frequency, num_members: NonZeroUsize::new(members).expect("not zero") })
    };
    foca::Config {
        probe_period: Duration::from_millis(500),
        probe_rtt: Duration::from_millis(200),
        suspect_to_down_after: Duration::from_secs(3),
        // foca computes 2 for three nodes. With few transmissions, all copies of a suspicion take a short cut, and the suspected
        // node never learns that it must object: after a total network failure of 2.5 s, live nodes were declared dead in 30 of 30
        // clusters with 10, in none with 30. It costs 2.4 kB/s a node instead of 1.1.
        max_transmissions: NonZeroU8::new(30).expect("not zero"),
        remove_down_after: Some(Duration::from_hours(24)),
        max_packet_size: NonZeroUsize::new(CONTENT_MAX).expect("not zero"),
        notify_down_members: true,
        periodic_announce: every(Duration::from_secs(30), 1),
        periodic_announce_to_down_members: every(Duration::from_secs(15), 2),
        periodic_gossip: every(Duration::from_millis(200), 3),
        ..foca::Config::simple()
    }
}

/// Returns true if the sender caused the error.
fn is_malformed(error: &foca::Error) -> bool {
    use foca::Error;
    matches!(
        error,
        Error::DataTooBig
            | Error::IndirectForOurselves
            | Error::MalformedPacket
            | Error::Decode(_)
            | Error::CustomBroadcast(_)
    )
}

#[cfg(test)]
mod tests {
    use super::super::GossipKey;
    use super::super::card::tests::card;
    use super::*;

    fn addr(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    fn swarm(node: &str, port: u16, boot: u64, draining: bool, now: Instant) -> Swarm {
        let config = GossipConfig {
            card: NodeCard { draining, ..card(node) },
            cluster: "prod".to_owned(),
            advertise: addr(port),
            seeds: vec![Seed::Addr(addr(1))],
            keys: KeyRing::new(vec![GossipKey::new([7; 32])]).unwrap(),
            boot,
        };
        Swarm::new(config, SharedNews::default(), boot, now)
    }

    /// Exchanges datagrams until both nodes are silent.
    fn exchange(a: &mut Swarm, b: &mut Swarm, now: Instant) {
        loop {
            let (from_a, from_b) = (a.take_outgoing(), b.take_outgoing());
            if from_a.is_empty() && from_b.is_empty() {
                return;
            }
            for sent in from_a {
                b.receive(&sent.datagram, addr(1), now);
            }
            for sent in from_b {
                a.receive(&sent.datagram, addr(2), now);
            }
        }
    }

    #[test]
    fn the_card_of_a_former_life_is_not_shown() {
        let now = Instant::now();
        let (mut a, mut b) = (swarm("a", 1, 1, false, now), swarm("b", 2, 1, true, now));
        b.wake(now);
        exchange(&mut a, &mut b, now);
        let later = now + Duration::from_secs(1);
        a.wake(later);
        b.wake(later);
        exchange(&mut a, &mut b, later);
        let b_of = |a: &mut Swarm| a.take_members().unwrap().get(&NodeId("b".into())).cloned();
        assert!(b_of(&mut a).unwrap().card.draining);

        let mut again = swarm("b", 2, 2, false, later);
        again.wake(later);
        for sent in again.take_outgoing() {
            a.receive(&sent.datagram, addr(2), later);
        }
        assert_eq!(b_of(&mut a), None, "it is up, but nothing is known of it");
        exchange(&mut a, &mut again, later);
        let last = later + Duration::from_secs(1);
        a.wake(last);
        again.wake(last);
        exchange(&mut a, &mut again, last);
        let member = b_of(&mut a).unwrap();
        assert_eq!((member.boot, member.card.draining), (2, false));
    }

    #[test]
    fn hostile_datagrams_are_counted_and_change_nothing() {
        let now = Instant::now();
        let mut a = swarm("a", 1, 1, false, now);
        a.take_members();
        for datagram in
            [&b""[..], b"SG", &[0; 1_300], b"SG\x01 and so on and so forth, for a while more than a header"]
        {
            a.receive(datagram, addr(9), now);
        }
        let mut peer = swarm("b", 2, 1, false, now);
        let not_gossip = peer.seal.seal(b"sealed, but no gossip");
        a.receive(&not_gossip, addr(2), now);
        assert_eq!(a.stats, GossipStats { received: 5, malformed: 5, ..GossipStats::default() });
        assert!(a.take_outgoing().is_empty() && a.take_members().is_none());
    }
}
